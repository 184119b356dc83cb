//! A table gets another definition: a copy that has it is filled beside it, and takes its place in one transaction.

use crate::draft::{Draft, assertion, switch};
use crate::fold::sqlite::constraint::is_same_constraint;
use crate::fold::sqlite::lookup::column_of;
use crate::name::{is_helper, own, quote, quoted_list};
use crate::rules::sqlite::dialect::TableInfo;
use crate::rules::sqlite::table::copy::{self, Copy, Value};
use crate::rules::sqlite::table::definition::{
    self, Affinity, belongings, can_stand_in, collation, has_default, has_key, is_mandatory, is_row_id,
    unique_columns, write_table,
};
use crate::rules::sqlite::table::implication::is_implied;
use crate::rules::sqlite::table::interim::{acts_on_delete, only_clears};
use crate::rules::sqlite::table::key_clauses;
use crate::rules::strategy::shadow_column;
use crate::wording::{Hazard, Refused, constraint, hazard, refusal};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Table};
use lockstep_core::step::{Assertion, ClientRequirement, Phase};
use lockstep_sql::sqlite::object::CreateIndex;
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::text::{self, tokens};
use lockstep_sql::token::{Reader, Token};

/// What a table becomes.
pub(crate) struct Redefinition<'a> {
    pub(crate) found: &'a TableInfo,
    /// The table that takes its place, with its indexes and triggers.
    pub(crate) becomes: &'a Table,
    /// What its rows are made of.
    pub(crate) values: Vec<Value>,
    /// The columns that the same change has added, which the old release does not know.
    pub(crate) added: Vec<String>,
    /// What it is for; the steps are named after it.
    pub(crate) purpose: String,
}

/// The name of the copy.
pub(crate) fn copy_name(table: &str) -> String {
    own("new", &[table])
}

impl Redefinition<'_> {
    /// The steps, with definitions that are written from the catalog.
    pub(crate) fn steps(&self) -> Result<Vec<Draft>, Refused> {
        self.steps_as_written(write_table(&copy_name(&self.found.name), self.becomes)?, belongings(self.becomes))
    }

    /// The steps; `create` makes the copy under [`copy_name`], and `attach` its indexes and triggers once it is in place.
    pub(crate) fn steps_as_written(&self, create: String, attach: Vec<String>) -> Result<Vec<Draft>, Refused> {
        // Without a primary key, rows keep their numbers.
        let by_number = |refused| self.is_copied("rowid").then(|| vec!["rowid".to_owned()]).ok_or(refused);
        let (name, key) = (&self.found.name, self.found.batch_key().or_else(by_number)?);
        if !key.iter().all(|column| self.is_copied(column)) {
            return Err(refusal!(CopyChangesKey { table: name, columns: key.join(", ") }));
        }
        let replaces = copy::replaceable(&self.found.table, &key);
        let copy = Copy { replaces, ..Copy::new(name, &copy_name(name), &key, self.values.clone(), "forth") };
        let (tighter, mut steps) = (self.tighter(), Vec::new());
        if !tighter.is_empty() {
            let why =
                format!("Clients write only values that the new definition accepts: {}.", tighter.join(", "));
            steps.push(
                switch(Phase::SwitchWrites, format!("wait until all writes fit the new definition of {name}"))
                    .why(why),
            );
        }
        let mut made = copy.steps(self.found, vec![create.clone()]);
        for (column, value) in self.must_be_filled() {
            let query = format!("SELECT {} FROM {} WHERE ({value}) IS NULL", quoted_list(&key), quote(name));
            made.make.require([assertion(format!("no row of {name} would have NULL in {column}"), query)]);
        }
        made.make.require(self.checks_hold(&key));
        steps.extend(made.steps());
        if !self.is_harmless() {
            let why = "Clients must work with both definitions when the copy replaces the table.";
            steps.push(
                switch(Phase::SwitchReads, format!("wait until no client needs the old definition of {name}"))
                    .why(why),
            );
        }
        steps.push(self.swap(&copy, create, attach));
        if self.is_needed() {
            steps.push(shadow_column::in_effect(name));
        } else {
            steps.iter_mut().for_each(|draft| draft.step.can_follow_release = true);
        }
        Ok(steps)
    }

    /// What the keys of one definition mean for the release that knows the other.
    pub(crate) fn hazards(&self) -> Vec<Hazard> {
        let (old, new) = (&self.found.table, self.becomes);
        let lost = self.lost_keys();
        let may_be_late = !(self.is_harmless() && self.is_needed());
        let stays = (may_be_late && !lost.is_empty()).then_some(Hazard::UniqueUntilDropped);
        if !self.is_harmless() {
            return stays.into_iter().chain(self.late_types()).collect();
        }
        let started = Vec::from_iter(self.new_actions().filter(|key| !self.spares_old_release(key)));
        let is_replaced = |key: &Constraint| started.iter().any(|new| new.columns == key.columns);
        let stopped = new_constraints(new, old)
            .filter(|key| acts_on_delete(key) && !is_replaced(key))
            .map(constraint::unnamed);
        let start = |key: &&Constraint| {
            let References { parent, on_delete, .. } = References::of(key)?;
            Some(hazard!(KeyActionStarts {
                name: constraint::unnamed(key),
                table: self.found,
                parent,
                action: on_delete.to_uppercase()
            }))
        };
        let is_unique = |column: &&Column| {
            let mut keys = definition::keys(new, ConstraintKind::PrimaryKey)
                .chain(definition::keys(new, ConstraintKind::Unique));
            keys.any(|key| text::includes(key, &column.name))
                || new.indexes.values().any(|index| index.unique && text::uses(&index.definition, &column.name))
        };
        (lost.iter().map(|name| hazard!(OnConflictFails { name })))
            .chain(stopped.map(|name| hazard!(KeyActionsStop { name })))
            .chain(started.iter().filter_map(start))
            .chain(self.values.iter().filter_map(|value| self.missed_rows(value)))
            .chain(
                self.recollated()
                    .filter(is_unique)
                    .map(|column| hazard!(DuplicatesFail { key: self.found.display_name(&column.name) })),
            )
            .chain(stays)
            .collect()
    }

    /// The unique keys and indexes that the new definition has in no form.
    fn lost_keys(&self) -> Vec<String> {
        let (old, new) = (&self.found.table, self.becomes);
        let declared =
            definition::keys(old, ConstraintKind::PrimaryKey).chain(definition::keys(old, ConstraintKind::Unique));
        let is_lost = |(name, index): &(&String, &Index)| {
            let stays = new.indexes.get(*name).is_some_and(|now| now.unique)
                || unique_columns(index).is_some_and(|key| has_key(new, &key));
            index.unique && !is_helper(name) && !stays
        };
        let keys = declared.filter(|key| !has_key(new, key)).map(|key| format!("UNIQUE ({})", key.join(", ")));
        keys.chain(old.indexes.iter().filter(is_lost).map(|(name, _)| name.clone())).collect()
    }

    /// The copy gives a new column a value that the old release's later rows do not get.
    fn missed_rows(&self, Value { column, expression }: &Value) -> Option<Hazard> {
        let new = column_of(self.becomes, column).filter(|_| self.found.column(column).is_err())?;
        let column = self.found.display_name(column);
        match definition::is_literal(expression) {
            _ if is_same_value(expression, &definition::default_of(new)) => None,
            true => Some(hazard!(OldRowsKeepDefault { column })),
            false => Some(hazard!(UpdatesNotFollowed { column })),
        }
    }

    /// Some drivers decode a value by its column's declared type.
    fn late_types(&self) -> impl Iterator<Item = Hazard> {
        self.found.table.columns.iter().filter_map(|old| {
            let new = column_of(self.becomes, &old.name)?;
            let column = self.found.display_name(&old.name);
            (Affinity::of(old) != Affinity::of(new) && !self.is_needed())
                .then(|| hazard!(DeclaredTypeStays { column, from: old.data_type, to: new.data_type }))
        })
    }

    /// The new unique indexes that also bind the old release.
    pub(crate) fn early_unique_indexes(&self) -> impl Iterator<Item = (&String, CreateIndex)> {
        let early = self.new_unique_indexes().filter(|_| self.is_harmless());
        early.filter_map(|(name, index)| Some((name, CreateIndex::of(&index.definition)?)))
    }

    /// The foreign keys that the old table lacks, on columns that stay as they are.
    pub(crate) fn new_foreign_keys(&self) -> impl Iterator<Item = &Constraint> {
        self.becomes.constraints.values().filter(|key| {
            key.kind == ConstraintKind::ForeignKey
                && !is_implied(key, &self.found.table)
                && key.columns.iter().all(|column| self.is_copied(column))
        })
    }

    /// The new foreign keys that bind nobody until the old release has left.
    pub(crate) fn late_keys(&self) -> impl Iterator<Item = Hazard> {
        let late = self.new_foreign_keys().filter(|_| !self.is_harmless() && !self.found.is_new);
        late.map(|key| hazard!(KeyComesLate { name: format!("{} of {}", constraint::unnamed(key), self.found) }))
    }

    /// The old release may leave a column NULL that becomes NOT NULL here.
    pub(crate) fn late_nulls(&self, is_of_upgrade: bool) -> impl Iterator<Item = Hazard> {
        self.must_be_filled().filter_map(move |(name, _)| {
            let old = self.found.column(name).ok().filter(|old| old.nullable)?;
            let (column, is_added) = (self.found.display_name(name), text::includes(&self.added, name));
            let may_hold_null = if is_added { !has_default(old) } else { is_of_upgrade && !self.found.is_new };
            if self.is_copied(name) {
                may_hold_null.then(|| hazard!(RequiredLater { column }))
            } else {
                (may_hold_null && is_added).then(|| hazard!(NullUntilRefilled { column }))
            }
        })
    }

    /// The columns whose values the copy neither takes over nor converts in place.
    pub(crate) fn lost_columns(&self) -> impl Iterator<Item = &Column> {
        self.found.table.columns.iter().filter(|Column { name, .. }| {
            !self.values.iter().any(|value| text::is_column(&value.expression, name))
                && self.value_of(name).is_none_or(|value| !text::uses(value, name))
        })
    }

    fn swap(&self, copy: &Copy, create: String, attach: Vec<String>) -> Draft {
        let forward = [copy.stop(), [replace(copy, self.becomes), attach].concat()];
        let mut draft = copy.last_step(self.found, &self.purpose, forward, self.back(copy, create));
        copy::guard_rebuild(self.found, self.becomes, &mut draft);
        if self.is_harmless() {
            let looser = self.looser().join(", ");
            draft.step.needs_approval = draft.step.revert.is_none() || !looser.is_empty();
            if draft.step.revert.is_some() && !looser.is_empty() {
                draft.step.approval_reason = format!(
                    "the rebuilt table no longer enforces {looser}. Rows that violate that may surprise the old release, and block a rollback"
                );
            }
            draft.step.requires = ClientRequirement::Nothing;
        }
        let why = "The copy replaces the table in one transaction";
        if self.becomes.indexes.is_empty() {
            return draft.why(format!("{why}; readers see either the old or the new table."));
        }
        draft.scans(self.found.rows).why(format!("{why}, which also builds its indexes under their final names."))
    }

    /// The way back from the new definition to the old one; `None` if values are lost. It fails on a row that violates a [former
    /// rule](Self::looser).
    fn back(&self, copy: &Copy, create_copy: String) -> Option<Vec<String>> {
        let old = &self.found.table;
        let is_whole = old.columns.iter().all(|column| self.is_kept(column));
        let create = write_table(&copy.to, old).ok().filter(|_| is_whole)?;
        let keeps_rowids = self.value_of("rowid").is_some();
        let values = if keeps_rowids { copy::values_with_rowid(old) } else { copy::plain_values(old) };
        let again = Copy::new(&self.found.name, &copy.to, &copy.key, values, "back");
        let table_again = [vec![create, again.insert("")], replace(&again, old), belongings(old)].concat();
        // The copy is restored too.
        Some([table_again, vec![create_copy, copy.insert("")], copy.start()].concat())
    }

    /// The rules that only the old definition has.
    fn looser(&self) -> Vec<String> {
        let (old, new) = (&self.found.table, self.becomes);
        let allows_null = |column: &&Column| {
            !column.nullable
                && column_of(new, &column.name).is_some_and(|now| now.nullable && !is_row_id(new, now))
        };
        let columns = old.columns.iter().filter(allows_null).map(|column| format!("{} NOT NULL", column.name));
        let constraints = old.constraints.values().filter(|one| !is_implied(one, new)).map(constraint::unnamed);
        let options = key_clauses::effective_options(old).into_keys();
        let options = options.filter(|option| !key_clauses::effective_options(new).contains_key(option));
        columns.chain(constraints).chain(options).collect()
    }

    /// The expression that a column is filled with.
    fn value_of(&self, column: &str) -> Option<&str> {
        Some(&self.values.iter().find(|value| value.column.eq_ignore_ascii_case(column))?.expression)
    }

    /// True when the column gets its old value as it is.
    fn is_copied(&self, column: &str) -> bool {
        self.value_of(column).is_some_and(|value| text::is_column(value, column))
    }

    fn is_kept(&self, column: &Column) -> bool {
        column.generated.is_some() || self.is_copied(&column.name)
    }

    /// True when a release that knows the old definition only lives with the new one.
    fn is_harmless(&self) -> bool {
        let is_same = |column: &Column| {
            let now = column_of(self.becomes, &column.name).filter(|now| now.data_type == column.data_type);
            let keeps_default = |now: &&Column| !has_default(column) || self.has_default_at_once(now);
            now.filter(keeps_default).is_some_and(|now| now.generated.is_some() == column.generated.is_some())
                && self.is_kept(column)
        };
        let is_optional = |column: &Column| self.found.column(&column.name).is_ok() || !is_mandatory(column);
        self.tighter().is_empty()
            && self.found.table.columns.iter().all(is_same)
            && self.becomes.columns.iter().all(is_optional)
    }

    /// True when the new release cannot work with the old definition, not even for a while.
    fn is_needed(&self) -> bool {
        let is_other = |old: &Column| {
            let Some(new) = column_of(self.becomes, &old.name) else { return is_mandatory(old) };
            let is_converted = self.value_of(&old.name).is_some_and(|value| !keeps_values(value, &old.name));
            let is_looser = (new.nullable && !old.nullable) || (is_mandatory(old) && !is_mandatory(new));
            !can_stand_in(old, new)
                || (is_row_id(self.becomes, new) && Affinity::of(old) != Affinity::Integer)
                || is_converted
                || (is_looser && !is_row_id(&self.found.table, old))
        };
        let is_of_dropped = |constraint: &Constraint| {
            let mut dropped =
                self.found.table.columns.iter().filter(|old| column_of(self.becomes, &old.name).is_none());
            dropped.any(|old| {
                text::includes(&constraint.columns, &old.name) || text::uses(&constraint.definition, &old.name)
            })
        };
        let rejects_more = |old: &Constraint| {
            let acts = match old.kind {
                ConstraintKind::Check => !is_of_dropped(old),
                ConstraintKind::ForeignKey => !(is_of_dropped(old) && only_clears(old)),
                _ => false,
            };
            acts && !is_implied(old, self.becomes)
        };
        self.found.table.columns.iter().any(is_other)
            || self.found.table.constraints.values().any(rejects_more)
            || self.becomes.columns.iter().any(|new| self.found.column(&new.name).is_err())
            || self.new_unique_indexes().next().is_some()
            || self.changes_collation()
            || self.changes_default()
            || self.new_actions().next().is_some()
    }

    /// The foreign keys that act on a parent's DELETE in another way than before. The new release relies on them.
    fn new_actions(&self) -> impl Iterator<Item = &Constraint> {
        let action = |key: &Constraint| References::of(key).map(|key| (key.parent.to_lowercase(), key.on_delete));
        let is_known = move |new: &Constraint| {
            self.found
                .table
                .constraints
                .values()
                .any(|old| old.columns == new.columns && action(old) == action(new))
        };
        self.becomes.constraints.values().filter(move |key| acts_on_delete(key) && !is_known(key))
    }

    /// True for a key over a new column that old releases leave NULL, which no key rejects.
    fn spares_old_release(&self, key: &Constraint) -> bool {
        let is_bare = |column: &Column| column.nullable && !has_default(column) && column.generated.is_none();
        let stays_null = |name: &String| {
            self.found.column(name).is_err()
                && self
                    .value_of(name)
                    .is_none_or(|value| value.trim_matches(['(', ')']).eq_ignore_ascii_case("null"))
                && column_of(self.becomes, name).is_some_and(is_bare)
        };
        matches!(key.kind, ConstraintKind::Unique | ConstraintKind::ForeignKey)
            && key.columns.iter().any(stays_null)
    }

    /// False for a column without a default whose former one the old release may need.
    fn has_default_at_once(&self, new: &Column) -> bool {
        new.default.is_some() || (new.nullable && text::includes(&self.added, &new.name))
    }

    fn changes_default(&self) -> bool {
        let is_other = |new: &Column| {
            self.found
                .column(&new.name)
                .is_ok_and(|old| !is_same_value(&definition::default_of(old), &definition::default_of(new)))
        };
        self.becomes.columns.iter().filter(|new| self.has_default_at_once(new)).any(is_other)
    }

    fn new_unique_indexes(&self) -> impl Iterator<Item = (&String, &Index)> {
        let old = &self.found.table.indexes;
        self.becomes.indexes.iter().filter(|(name, index)| index.unique && !old.contains_key(*name))
    }

    fn changes_collation(&self) -> bool {
        self.recollated().next().is_some()
    }

    fn recollated(&self) -> impl Iterator<Item = &Column> {
        self.found.table.columns.iter().filter(move |old| {
            column_of(self.becomes, &old.name).is_some_and(|new| collation(new) != collation(old))
        })
    }

    /// Asserts of each new check on columns that stay as they are that the stored rows pass it.
    fn checks_hold(&self, key: &[String]) -> impl Iterator<Item = Assertion> {
        let (name, old) = (&self.found.name, &self.found.table);
        let stays = |new: &Column| {
            let is_alike = |known: &Column| Affinity::of(known) == Affinity::of(new);
            self.is_copied(&new.name) && column_of(old, &new.name).is_some_and(is_alike)
        };
        let can_be_asked = move |check: &&Constraint| {
            let mut used =
                self.becomes.columns.iter().filter(|column| text::uses(&check.definition, &column.name));
            check.kind == ConstraintKind::Check && !is_implied(check, old) && used.all(stays)
        };
        let checks = self.becomes.constraints.values().filter(|_| !self.changes_collation());
        checks.filter(can_be_asked).map(move |check| {
            let condition = text::executable(&check.definition);
            let query = format!("SELECT {} FROM {} WHERE NOT ({condition})", quoted_list(key), quote(name));
            assertion(format!("every row of {name} satisfies {}", constraint::unnamed(check)), query)
        })
    }

    /// What old releases may write and the new definition does not take. A [new action](Self::new_actions) cannot wait for them.
    fn tighter(&self) -> Vec<String> {
        let binds_them =
            |constraint: &&Constraint| !self.spares_old_release(constraint) && !acts_on_delete(constraint);
        let constraints =
            self.becomes.constraints.values().filter(|one| !is_implied(one, &self.found.table)).filter(binds_them);
        let mut tighter = Vec::from_iter(constraints.map(constraint::unnamed));
        tighter.extend(self.must_be_filled().map(|(column, _)| format!("{column} NOT NULL")));
        let is_strict = |table: &Table| table.options.contains_key("strict");
        tighter.extend((is_strict(self.becomes) && !is_strict(&self.found.table)).then(|| "strict".to_owned()));
        tighter
    }

    /// Columns that must have a value, with their expressions, where those may give NULL.
    fn must_be_filled(&self) -> impl Iterator<Item = (&str, &str)> {
        let old = &self.found.table;
        let must = self.becomes.columns.iter().filter(|column| !column.nullable && column.generated.is_none());
        must.filter_map(|column| {
            let value = self.value_of(&column.name)?;
            let is_default = column.default.is_some() && value == format!("({})", definition::default_of(column));
            let source = old.columns.iter().find(|source| text::is_column(value, &source.name));
            let may_be_null = source.is_none_or(|source| source.nullable && !is_row_id(old, source));
            (may_be_null && !is_default && !definition::is_literal(value)).then_some((column.name.as_str(), value))
        })
    }
}

/// True when two expressions differ at most in brackets, in the case of words, and in how they write a boolean.
fn is_same_value(one: &str, other: &str) -> bool {
    let word = |token: Token| match token.text.to_lowercase().as_str() {
        "(" | ")" => None,
        "false" => Some("0".to_owned()),
        "true" => Some("1".to_owned()),
        _ if token.is_name() => Some(token.value.to_lowercase()),
        _ => Some(token.value),
    };
    tokens(one).into_iter().filter_map(word).eq(tokens(other).into_iter().filter_map(word))
}

/// The statements by which a copy with the definition `table` replaces its original.
fn replace(Copy { from, to, .. }: &Copy, table: &Table) -> Vec<String> {
    let drop = vec![format!("DROP TABLE {}", quote(from))];
    [copy::same_sequence(table, from, to), drop, copy::rename_silently(&[(to, from)])].concat()
}

/// Constraints of `after` that `before` has not.
fn new_constraints<'a>(before: &'a Table, after: &'a Table) -> impl Iterator<Item = &'a Constraint> {
    after
        .constraints
        .values()
        .filter(move |one| !before.constraints.values().any(|known| is_same_constraint(known, one)))
}

/// True when the expression is the column as it is, or only replaces its NULL.
pub(crate) fn keeps_values(expression: &str, column: &str) -> bool {
    let tokens = tokens(expression);
    let mut reader = Reader::new(&tokens);
    let arguments = reader.one_of(&["coalesce", "ifnull"]).and_then(|_| reader.group()).unwrap_or(reader);
    arguments.items().first().is_some_and(|first| text::is_column(&first.text(), column))
}
