//! A statement as a node of the dependency graph, and when one may overtake another.
//!
//! An operation has *early* steps, which break no running release, and *late* ones, which wait until older releases have left. It was
//! planned as if all operations before it were complete. To overtake one is to run beside the leftovers of its early steps.

use super::access::{Access, ColumnEdit, Edit};
use super::arrange::{self, Placed};
use crate::draft::{Begins, Draft, Drafted, Drafts, Effect, Finish, Role, Swap};
use crate::rules::outline::Rights;
use crate::wording::Hazard;
use lockstep_core::footprint::{Claim, Footprint, Object};
use lockstep_core::step::{Action, ClientRequirement, Phase};

/// A statement's steps, and what they read and write.
pub(super) struct Operation<'a> {
    pub(super) drafts: &'a Drafts,
    pub(super) access: Access,
    pub(super) early: Vec<Placed>,
    pub(super) late: Vec<Placed>,
}

impl<'a> Operation<'a> {
    /// One for each statement. `accesses` are in the same order.
    pub(super) fn all(drafted: &'a Drafted<'_>, accesses: &[Access]) -> Vec<Self> {
        let of = |(at, (_, drafts)): (usize, &'a (_, Drafts))| {
            let mut access = accesses[at].clone();
            let joined = drafts.steps.iter().flat_map(|draft| &draft.statements).filter(|other| **other != at);
            joined.for_each(|other| access.add(&accesses[*other]));
            // What the new release needs is early if nothing before it waits, whatever its phase: SQLite's swaps are Contract steps.
            let free = drafts.steps.iter().take_while(|draft| !waits_for_clients(draft)).count();
            let needed = drafts.steps[..free].iter().rposition(arrange::is_needed).map_or(0, |last| last + 1);
            let (mut early, mut late) = (Vec::new(), Vec::new());
            let mut waits = false;
            for (position, placed) in arrange::placed(&drafts.steps).enumerate() {
                // A step builds on the one before it, unless it begins an independent clause.
                waits &= !matches!(placed.draft.begins, Some(Begins::Beside));
                waits |= waits_for_clients(&placed.draft);
                let is_late = waits || placed.reached >= Phase::SwitchWrites;
                if position >= needed && is_late { &mut late } else { &mut early }.push(placed);
            }
            Self { drafts, access, early, late }
        };
        drafted.iter().enumerate().map(of).collect()
    }

    pub(super) fn has_steps(&self) -> bool {
        !self.drafts.steps.is_empty()
    }

    pub(super) fn is_job(&self) -> bool {
        self.drafts.job_tables().is_some()
    }

    /// True when it fills a column for the old release's rows until that release has left.
    pub(super) fn keeps_filling(&self) -> bool {
        self.late.iter().any(|placed| matches!(placed.draft.finish, Some(Finish::Fill { .. })))
    }

    pub(super) fn is_postponed_delete(&self) -> bool {
        self.late.iter().any(|placed| placed.draft.finish == Some(Finish::DeleteRows))
    }

    /// True when it only takes something away once older releases have left, or does nothing.
    pub(super) fn only_removes(&self) -> bool {
        let removes = |Placed { draft, .. }: &Placed| {
            arrange::is_switch(draft) || draft.step.phase == Phase::Contract || draft.role == Some(Role::Hiding)
        };
        self.early.is_empty() && self.late.iter().all(removes)
    }

    /// True when its late steps are late only by preference, as the drop of a plain index is.
    pub(super) fn can_be_early(&self) -> bool {
        !self.late.iter().any(|placed| waits_for_clients(&placed.draft))
    }

    /// True when the order of the two matters.
    pub(super) fn meets(&self, other: &Self) -> bool {
        let governs = |one: &Self, writer: &Self| {
            let is_rule = |object: &&Object| ["constraint", "trigger", "options"].contains(&object.kind.as_str());
            let is_written = |rule: &Object| writer.written_rows().any(|rows| rows.owner() == rule.owner());
            one.access.rights == Rights::OfAnyObject || one.written().filter(is_rule).any(is_written)
        };
        self.shares_objects(other)
            || self.shares_names(other)
            || self.shares_rights(other)
            || governs(self, other)
            || governs(other, self)
    }

    fn shares_objects(&self, other: &Self) -> bool {
        !Footprint::are_apart(self.access.footprint.as_ref(), other.access.footprint.as_ref())
            || (self.access.is_by_tables
                && (self.drafts.frees_name_for(other.drafts) || other.drafts.frees_name_for(self.drafts)))
    }

    fn shares_names(&self, other: &Self) -> bool {
        self.access.is_shadowed_by(&other.access) || other.access.is_shadowed_by(&self.access)
    }

    fn shares_rights(&self, other: &Self) -> bool {
        self.access.rights.min(other.access.rights) != Rights::Unchanged
    }

    /// The function that it replaces, if that uses a name which `earlier` takes away: it must be replaced before the switch.
    pub(super) fn updated_function_of(&self, earlier: &Self) -> Option<&str> {
        let mut made = self.drafts.steps.iter().filter_map(Draft::made);
        Some(&made.find(|made| made.kind == "function" && earlier.drafts.outdates.contains(&made.name))?.name)
    }

    /// True when the two are about different columns, and can run side by side whatever else they read.
    pub(super) fn is_beside(&self, other: &Self) -> bool {
        let is_shared = |own: &Object| other.written().any(|written| written == own && own.kind != "options");
        self.drafts.is_apart_from(other.drafts) && !self.written().any(is_shared)
    }

    /// True when its late steps, too, can run before those of `earlier`.
    pub(super) fn is_independent_of(&self, earlier: &Self) -> bool {
        self.is_beside(earlier)
            || self.ends_access_beside(earlier)
            || (!self.meets(earlier) && self.can_overtake(earlier))
    }

    /// True when it revokes rights on a whole schema, and `earlier` has only names left to remove. No object can appear that it misses.
    fn ends_access_beside(&self, earlier: &Self) -> bool {
        let revokes = |draft: &Draft| draft.ends_access.is_some() && draft.role == Some(Role::SchemaRights);
        let only_removes_name = |Placed { draft, .. }: &Placed| {
            arrange::is_switch(draft)
                || draft.step.is_housekeeping
                || draft.role == Some(Role::Hiding)
                || matches!(draft.effect, Some(Effect::Drops(_)))
                || matches!(draft.finish, Some(Finish::OldColumnName | Finish::OldTableName { .. }))
        };
        self.drafts.steps.iter().any(revokes) && earlier.late.iter().all(only_removes_name)
    }

    /// True when it can run before the late steps of `earlier`, with the same result.
    pub(super) fn can_overtake(&self, earlier: &Self) -> bool {
        if earlier.late.is_empty()
            || self.updated_function_of(earlier).is_some()
            || self.ends_access_beside(earlier)
        {
            return true;
        }
        if self.shares_names(earlier)
            || self.depends_on_update_clause_of(earlier)
            || self.copies_without_column_of(earlier)
            || self.takes_key_from_swap_of(earlier)
        {
            return false;
        }
        if self.is_beside(earlier) || self.only_adds_label_beside(earlier) {
            return true;
        }
        if earlier.is_postponed_delete() {
            return self.can_precede_delete(earlier);
        }
        // A job is code of the new release, which runs before those steps too.
        if self.is_job() {
            return earlier.is_usable_early();
        }
        let is_unknown = self.access.footprint.is_none() || earlier.access.footprint.is_none();
        let changes_its_rights = earlier.access.rights == Rights::OfAnyObject || self.shares_rights(earlier);
        if is_unknown || changes_its_rights || self.may_rely_on_key_of(earlier) {
            return false;
        }

        if self.access.is_by_tables {
            return !self.shares_objects(earlier);
        }
        if self.only_adds_name_beside(earlier)
            || self.only_shows_new_name_of(earlier)
            || self.only_refers_across_rebuild(earlier)
            || self.copies_other_table_than(earlier)
        {
            return true;
        }

        let finishes = earlier.finishes().filter(|finishes| !finishes.is_empty());
        // A rebuild that breaks no release keeps every column, so an UPDATE can be repeated after it.
        let only_fills =
            finishes.as_ref().is_some_and(|all| all.iter().all(|one| matches!(one, Finish::Fill { .. })));
        let keeps_columns = self.drafts.is_rebuild() && self.late.is_empty();
        if only_fills && (keeps_columns || self.renames_other_columns_than(earlier)) {
            return true;
        }
        let removes = finishes.as_ref().is_none_or(|finishes| finishes.contains(&&Finish::DropIndex));
        if removes && self.writes_rows_of(earlier) {
            return false;
        }
        let writes_rows = self.written_rows().next().is_some();
        if !self.shares_objects(earlier) && (removes || !writes_rows) {
            return true;
        }
        (!writes_rows && self.only_loosens_for(earlier))
            || finishes.is_some_and(|finishes| finishes.iter().all(|finish| self.suits(finish, earlier)))
    }

    /// True when it adds a label to an enum that `earlier` leaves as it is. No stored value has that label.
    fn only_adds_label_beside(&self, earlier: &Self) -> bool {
        self.drafts.steps.iter().all(|draft| draft.role == Some(Role::NewLabel))
            && !self.access.is_by_tables
            && [self, earlier].iter().all(|one| one.access.footprint.is_some())
            && !self.written().any(|own| earlier.written().any(|other| own.overlaps(other)))
    }

    /// True when `earlier` replaces a key, and this only gives its sequence or a reference to it another type. The hidden columns of
    /// `earlier` can then stay until both are done.
    pub(super) fn follows_type_of(&self, earlier: &Self) -> bool {
        let swaps = |one: &Self| one.drafts.steps.iter().any(|draft| draft.swap.is_some());
        let housekeeping = earlier.drafts.steps.iter().filter(|draft| draft.step.is_housekeeping);
        let retypes_other_table = swaps(self)
            && self.drafts.subject() != earlier.drafts.subject()
            && self.access.edits.iter().all(|edit| edit.kind == Edit::Redefined)
            && housekeeping
                .flat_map(|draft| &draft.step.targets)
                .all(|table| Some(table) != self.drafts.subject());
        let retypes_sequence = self.drafts.steps.iter().all(|draft| draft.role == Some(Role::SequenceType));
        swaps(earlier) && (retypes_other_table || retypes_sequence)
    }

    /// The swap of a primary key names the foreign keys that point at it, and this drops or renames one of them.
    fn takes_key_from_swap_of(&self, earlier: &Self) -> bool {
        let mut removed =
            self.access.claims().iter().filter(|claim| claim.removes && claim.object.kind == "constraint");
        let swaps = || earlier.late.iter().filter_map(|placed| placed.draft.swap.as_ref());
        removed.any(|key| {
            swaps().any(|swap| matches!(swap, Swap::WithKey { keys, .. } if keys.contains(&key.object.name)))
        })
    }

    /// The copy of its table would lack a column that `earlier` has yet to drop or rename.
    fn copies_without_column_of(&self, earlier: &Self) -> bool {
        let is_lacking = |edit: &ColumnEdit| {
            self.access.rebuilt.as_ref() == Some(&edit.table) && matches!(edit.kind, Edit::Dropped | Edit::Renamed)
        };
        !self.early.is_empty() && earlier.access.edits.iter().any(is_lacking)
    }

    /// Its writes would set a timestamp that the files keep, or keep one that the files set.
    fn depends_on_update_clause_of(&self, earlier: &Self) -> bool {
        let writes = self.drafts.steps.iter().filter(|draft| draft.step.phase == Phase::Backfill);
        writes.flat_map(|draft| &draft.step.targets).any(|table| earlier.drafts.changes_on_update.contains(table))
    }

    /// True when it works with the rows that `earlier` has yet to delete. Another postponed DELETE only notes its own rows meanwhile,
    /// which must not depend on those of another table.
    fn can_precede_delete(&self, earlier: &Self) -> bool {
        let loses_rows = |table: &str| earlier.written_rows().any(|rows| rows.owner() == table);
        if self.is_postponed_delete() {
            let is_own = |table: &str| self.written_rows().any(|rows| rows.owner() == table);
            let mut used = self.access.claims().iter().map(|claim| claim.object.owner());
            return !used.any(|table| loses_rows(table) && !is_own(table));
        }
        let depends_on_rows = |edit: &ColumnEdit| {
            loses_rows(&edit.table) && matches!(edit.kind, Edit::ForbidsNull | Edit::Redefined | Edit::Renamed)
        };
        let is_plain_index = |draft: &Draft| draft.index.as_ref().is_some_and(|work| !work.is_unique);
        let may_add_key = self.written().any(|own| own.kind == "index" && loses_rows(own.owner()))
            && !self.drafts.steps.iter().all(is_plain_index);
        // The DELETE would not know of a new cascade.
        let may_refer_to_rows = self.access.adds_foreign_key
            && self.access.claims().iter().any(|claim| loses_rows(claim.object.owner()));
        let needs_rows_gone = may_add_key || may_refer_to_rows || self.access.edits.iter().any(depends_on_rows);
        !(self.is_job() || self.meets(earlier) || needs_rows_gone)
    }

    /// The object that `earlier` removes, and whose name this operation takes.
    pub(super) fn reused_name<'e>(&self, earlier: &'e Self) -> Option<&'e Object> {
        let removed = earlier.access.claims().iter().filter(|claim| claim.removes).map(|claim| &claim.object);
        let is_taken = |removed: &&Object| {
            self.access.claims().iter().any(|claim| claim.writes && !claim.removes && claim.object == **removed)
        };
        removed.filter(is_taken).min_by_key(|object| object.table.is_some())
    }

    fn written(&self) -> impl Iterator<Item = &Object> {
        self.access.footprint.iter().flat_map(Footprint::written)
    }

    fn written_rows(&self) -> impl Iterator<Item = &Object> {
        self.written().filter(|object| ["rows", "data"].contains(&object.kind.as_str()))
    }

    /// True when it creates, drops, renames or copies the table or view, or changes what the catalog does not follow.
    fn replaces(&self, table: &str) -> bool {
        self.written().any(|own| own.owner() == table && (own.table.is_none() || own.kind == "options"))
    }

    fn replaces_any_of(&self, earlier: &Self) -> bool {
        earlier.access.claims().iter().any(|claim| self.replaces(claim.object.owner()))
    }

    /// True when it gives a table of MariaDB or MySQL a second name. That view finds the columns by name, as the new release does.
    fn only_adds_name_beside(&self, earlier: &Self) -> bool {
        let renames_table = |one: &Self| one.drafts.hazards.contains(&Hazard::NewNameIsView);
        if renames_table(self) && renames_table(earlier) {
            return !self.drafts.touches.iter().any(|name| earlier.drafts.touches.contains(name));
        }
        renames_table(self)
            && self.early.len() == 1
            && earlier.is_usable_early()
            // The swap of a column waits for views that its plan does not know.
            && !earlier.access.edits.iter().any(|edit| edit.kind == Edit::Redefined)
            && !self.written().any(|own| earlier.replaces(own.owner()))
    }

    /// True when it creates a view of MariaDB or MySQL, and `earlier` is a rename. There, what has the new name keeps it.
    fn only_shows_new_name_of(&self, earlier: &Self) -> bool {
        let keeps_new_name =
            |hazard: &Hazard| matches!(hazard, Hazard::NewNameIsView | Hazard::TwoFormsBreakInsert { .. });
        let only_renames = earlier.access.edits.iter().all(|edit| edit.kind == Edit::Renamed)
            && earlier.drafts.hazards.iter().any(keeps_new_name)
            && !earlier.access.is_sqlite_rename
            && earlier.is_usable_early();
        let creates_view = |draft: &Draft| draft.made().is_some_and(|made| made.kind == "view");
        only_renames
            && self.drafts.steps.iter().all(creates_view)
            && !self.access.claims().iter().any(|claim| claim.object.kind == "table" && claim.writes)
            && !self.access.takes_all_columns
    }

    /// True when it renames columns of SQLite that `earlier` does not name.
    fn renames_other_columns_than(&self, earlier: &Self) -> bool {
        let edits = &self.access.edits;
        self.access.is_sqlite_rename
            && !edits.is_empty()
            && !edits.iter().any(|edit| earlier.drafts.mentions(&edit.column))
    }

    /// True when the new release needs none of its late steps.
    fn is_usable_early(&self) -> bool {
        !self.late.iter().any(|placed| arrange::is_needed(&placed.draft))
    }

    /// True when the two meet only where one refers to a table that the other rebuilds. That table serves both releases meanwhile.
    fn only_refers_across_rebuild(&self, earlier: &Self) -> bool {
        earlier.is_usable_early()
            && self.access.rebuilt != earlier.access.rebuilt
            && self.only_refers_to(earlier)
            && earlier.only_refers_to(self)
    }

    /// True when it copies a table of SQLite, which fires no trigger and no cascade, and `earlier` only drops or renames in other tables.
    fn copies_other_table_than(&self, earlier: &Self) -> bool {
        let is_independent = match self.access.is_sqlite_rename {
            true => earlier.only_removes() || earlier.access.is_sqlite_rename,
            false => self.access.rebuilt.is_some() && earlier.only_removes(),
        };
        // All tables share the names of indexes and triggers.
        let takes_name = |own: &Object| {
            ["index", "trigger"].contains(&own.kind.as_str())
                && earlier.written().any(|other| other.name.eq_ignore_ascii_case(&own.name))
        };
        is_independent
            && earlier.is_usable_early()
            && !arrange::meet(earlier.drafts, self.drafts)
            && !self.written().any(takes_name)
    }

    /// True when it uses nothing that `other` writes, except that its foreign keys may point at the table which `other` rebuilds.
    fn only_refers_to(&self, other: &Self) -> bool {
        let rebuilds = |one: &Self, object: &Object| one.access.rebuilt.as_deref() == Some(object.owner());
        // A copy names all its own columns, and some have namesakes in the parent.
        let is_edited = |object: &Object| {
            self.access.rebuilt.is_none() && other.access.edits.iter().any(|edit| edit.column == object.name)
        };
        let is_reference = |Claim { object, writes, .. }: &Claim| {
            rebuilds(other, object) && object.table.is_some() && !writes && !is_edited(object)
        };
        let is_written = |claim: &&Claim| other.written().any(|written| written.overlaps(&claim.object));
        let may_read_rows = |own: &Object| {
            ["view", "trigger", "rows", "data"].contains(&own.kind.as_str()) && !rebuilds(self, own)
        };
        self.access.claims().iter().filter(is_written).all(is_reference) && !self.written().any(may_read_rows)
    }

    /// What its late steps do; `None` if one of them does not say.
    fn finishes(&self) -> Option<Vec<&Finish>> {
        let acting = self.late.iter().map(|placed| &placed.draft).filter(|draft| !arrange::is_switch(draft));
        acting.map(|draft| draft.finish.as_ref()).collect()
    }

    /// The server may bind a new foreign key to a unique index that is about to be dropped.
    fn may_rely_on_key_of(&self, earlier: &Self) -> bool {
        let drops_key = earlier.access.changes_primary_key
            || earlier.late.iter().any(|placed| placed.draft.index.as_ref().is_some_and(|work| work.is_unique));
        let columns = &earlier.access.constrained;
        let is_used = |column: &Object| self.access.claims().iter().any(|own| own.object == *column);
        let has_all = !columns.is_empty() && columns.iter().all(is_used);
        self.access.adds_foreign_key && drops_key && (has_all || earlier.access.unindexed.iter().any(is_used))
    }

    /// Keys, triggers and constraints that `earlier` has yet to remove would act on these rows.
    fn writes_rows_of(&self, earlier: &Self) -> bool {
        self.written().any(|written| {
            let table = written.owner();
            let column = Object::part("column", table, &written.name);
            let acts_on_all =
                |object: &Object| object.owner() == table && (object.table.is_none() || object.kind == "trigger");
            match written.kind.as_str() {
                "rows" => {
                    earlier.access.claims().iter().any(|claim| claim.object.owner() == table)
                        && !self.ignores_drops_of(earlier)
                }
                "data" => {
                    let may_break_key =
                        earlier.access.constrained.contains(&column) && !self.ignores_key_drop_of(earlier);
                    may_break_key || earlier.written().any(acts_on_all)
                }
                _ => false,
            }
        })
    }

    /// No unique key rejects a DELETE.
    fn ignores_key_drop_of(&self, earlier: &Self) -> bool {
        self.access.only_deletes && self.ignores_drops_of(earlier)
    }

    /// True when `earlier` only drops columns and indexes that cannot change which rows it inserts or deletes.
    fn ignores_drops_of(&self, earlier: &Self) -> bool {
        let is_harmless = |claim: &Claim| {
            match claim.object.kind.as_str() {
                "column" => claim.removes,
                "index" => claim.removes && self.access.only_deletes,
                // On PostgreSQL, an index shares its name with tables.
                "name" => self.access.only_deletes,
                _ => false,
            }
        };
        earlier.access.claims().iter().filter(|claim| claim.writes).all(is_harmless)
            && !self.access.replaces_rows
            && !earlier.access.edits.iter().any(|edit| edit.kind != Edit::Dropped)
            // The guard of a copied column would take these rows for late writes.
            && earlier.drafts.guarded_copies.is_empty()
    }

    /// Before its own late steps, it only allows NULL in columns that `earlier` does not change.
    fn only_loosens_for(&self, earlier: &Self) -> bool {
        let edits = &self.access.edits;
        let is_in_the_way = |object: &Object| {
            let is_edited =
                |edit: &ColumnEdit| object.overlaps(&Object::part("column", &edit.table, &edit.column));
            // The drop of a column first checks that no trigger uses it.
            ["trigger", "function"].contains(&object.kind.as_str()) || edits.iter().any(is_edited)
        };
        !edits.is_empty()
            && edits.iter().all(|edit| matches!(edit.kind, Edit::Dropped | Edit::AllowsNull))
            && self.early.iter().all(|placed| placed.draft.index.is_none() && placed.draft.made().is_none())
            && !self.replaces_any_of(earlier)
            && !earlier.access.changes_primary_key
            && !earlier.written().any(is_in_the_way)
            && earlier
                .finishes()
                .is_none_or(|finishes| !finishes.iter().any(|one| matches!(one, Finish::Fill { .. })))
    }

    /// True when it does not depend on this late step of `earlier`, and leaves it working.
    fn suits(&self, finish: &Finish, earlier: &Self) -> bool {
        let edits_only = |is_meant: &dyn Fn(&ColumnEdit) -> bool, allowed: &[Edit]| {
            self.access.edits.iter().filter(|edit| is_meant(edit)).all(|edit| allowed.contains(&edit.kind))
        };
        let claims = |kind: &str, table: &str, name: &str| {
            self.access.claims().iter().find(|claim| claim.object == Object::part(kind, table, name))
        };
        let writes =
            |kind: &str, table: &str, name: &str| claims(kind, table, name).is_some_and(|claim| claim.writes);
        let sets_default = |table: &str, column: &str| self.access.says_default && writes("data", table, column);
        // `LIKE` would copy the default or the nullability that the column has for now.
        let copies = |table: &str| {
            self.drafts.steps.iter().any(|draft| draft.creates.is_some())
                && self.access.claims().iter().any(|claim| claim.object == Object::whole("table", table))
        };
        let is_used_by_earlier = |edit: &ColumnEdit| {
            let column = Object::part("column", &edit.table, &edit.column);
            earlier.access.claims().iter().any(|claim| claim.object.overlaps(&column))
        };
        const ATTRIBUTES: &[Edit] = &[Edit::Default, Edit::AllowsNull, Edit::ForbidsNull];

        match finish {
            Finish::NotNull { table, column } | Finish::ModifyNotNull { table, column } => {
                let is_modify = matches!(finish, Finish::ModifyNotNull { .. });
                let is_batch_key = |draft: &Draft| matches!(&draft.step.forward, Action::Backfill(batches) if batches.key.contains(column));
                let allowed: &[Edit] = if is_modify { &[] } else { &[Edit::Default] };
                let needs_modify = is_modify && (self.access.adds_foreign_key || self.access.says_ignore);
                edits_only(&|edit| edit.table == *table && edit.column == *column, allowed)
                    && !needs_modify
                    && !self.access.changes_primary_key
                    && !self.drafts.steps.iter().any(is_batch_key)
                    && !copies(table)
                    && !self.replaces(table)
            }
            Finish::NoDefault { table, column, is_nullable } => {
                let may_use_default = *is_nullable && (writes("rows", table, "") || sets_default(table, column));
                let nullability = &[Edit::AllowsNull, Edit::ForbidsNull];
                edits_only(&|edit| edit.table == *table && edit.column == *column, nullability)
                    && !may_use_default
                    && !self.replaces(table)
                    && !copies(table)
            }
            Finish::Placeholder { table, column } => {
                // A key or check of the column could reject every insert of the old release.
                let rejects =
                    |hazard| matches!(hazard, &Hazard::DuplicatesFail { .. } | &Hazard::ViolationsFail { .. });
                let constrains = self.drafts.hazards.iter().any(rejects) && self.drafts.mentions(column);
                edits_only(&|edit| edit.table == *table && edit.column == *column, &[])
                    && !constrains
                    && !sets_default(table, column)
                    && !self.replaces(table)
                    && !copies(table)
            }
            // Unless a trigger fills each row from its own values, the DELETE would meet rows that are not filled yet.
            Finish::Fill { table, .. } if self.access.only_deletes && writes("rows", table, "") => {
                earlier.early.iter().any(|placed| placed.draft.step.is_scaffolding)
                    && earlier.drafts.touches.iter().all(|touched| touched == table)
                    && !earlier.late.iter().any(|placed| placed.draft.step.phase == Phase::Backfill)
            }
            Finish::Fill { table, columns } => {
                let is_of_rows = |claim: &&Claim| ["rows", "data"].contains(&claim.object.kind.as_str());
                let shares_values = |claim: &Claim| {
                    let mut own = self.access.claims().iter().filter(is_of_rows);
                    // Its second fill follows that of `earlier`, but its trigger could fire before the other one.
                    let has_trigger = self.early.iter().any(|placed| placed.draft.step.is_scaffolding);
                    let reads_too_early = !self.late.is_empty() && (has_trigger || !self.keeps_filling());
                    own.any(|own| own.conflicts_with(claim) && (own.writes || reads_too_early))
                };
                let of_source = &[Edit::Default, Edit::AllowsNull, Edit::ForbidsNull, Edit::Dropped];
                edits_only(&|edit| edit.table == *table && columns.contains(&edit.column), ATTRIBUTES)
                    && edits_only(&is_used_by_earlier, of_source)
                    && !self.replaces_any_of(earlier)
                    && !writes("rows", table, "")
                    && !columns.iter().any(|column| writes("data", table, column))
                    && !earlier.access.claims().iter().filter(is_of_rows).any(shares_values)
            }
            Finish::OldTableName { old, new } => {
                // The view depends on the type of each column, and its revert names them as they are when it runs.
                let alters_table = self.drafts.steps.iter().any(|draft| draft.step.targets.contains(new));
                let is_of_view = |edit: &&ColumnEdit| alters_table && edit.table == *new;
                let breaks_view = |edit: &ColumnEdit| {
                    edit.kind == Edit::Redefined || (edit.kind == Edit::Renamed && self.late.is_empty())
                };
                !self.replaces(old)
                    && !self.replaces(new)
                    && !self.access.edits.iter().filter(is_of_view).any(breaks_view)
            }
            Finish::OldTypeName { old, new } => !self.replaces(old) && !self.replaces(new),
            Finish::RetiredTable => true,
            Finish::DeleteRows => self.can_precede_delete(earlier),
            Finish::OldColumnName => {
                let is_like_client =
                    |draft: &Draft| draft.role == Some(Role::RowWrite) || arrange::is_switch(draft);
                let takes_all_columns = |claim: &Claim| claim.object.kind == "table";
                let is_client = self.drafts.steps.iter().all(is_like_client)
                    && !self.access.claims().iter().any(takes_all_columns);
                is_client || !self.shares_objects(earlier)
            }
            Finish::DropIndex => {
                // The server keeps the indexes of a column that only gets more room.
                let only_widens = self.late.is_empty()
                    && self.drafts.steps.iter().any(|draft| draft.swap == Some(Swap::InPlace));
                (only_widens || edits_only(&is_used_by_earlier, ATTRIBUTES))
                    && !self.replaces_any_of(earlier)
                    && !self.written().any(|own| earlier.written().any(|other| own.overlaps(other)))
            }
        }
    }
}

pub(super) fn waits_for_clients(draft: &Draft) -> bool {
    draft.step.requires != ClientRequirement::Nothing
}
