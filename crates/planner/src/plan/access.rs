//! What one statement reads and writes: the edges of the dependency graph come from this.

use super::outer_names::{AbsentColumn, absent_columns};
use crate::catalog::Catalog;
use crate::draft::{Drafts, EVERYTHING};
use crate::fold::mysql::schema::has_index_for;
use crate::footprint::{self, Created};
use crate::name;
use crate::rules::outline::{Outline, Rights};
use crate::rules::usage;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::footprint::{Claim, Footprint, Object};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_sql::Write;
use lockstep_sql::is_mysql;
use lockstep_sql::sqlite::{self, table::Alteration};
use lockstep_sql::token::plain_words;
use std::collections::BTreeSet;
use std::slice;

/// What a statement reads and writes.
#[derive(Clone, Debug, Default)]
pub(super) struct Access {
    /// `None`: anything.
    pub(super) footprint: Option<Footprint>,
    /// True: the footprint has whole tables only, and not the names of their indexes.
    pub(super) is_by_tables: bool,
    /// How it changes the columns of tables that stay.
    pub(super) edits: Vec<ColumnEdit>,
    /// The columns of the indexes, constraints and triggers that it drops or changes. The footprint reads them.
    pub(super) constrained: Vec<Object>,
    /// MariaDB, MySQL: the columns that it leaves without an index that begins with them.
    pub(super) unindexed: Vec<Object>,
    pub(super) absent: Vec<AbsentColumn>,
    /// The table of SQLite that it replaces by a copy of the same name.
    pub(super) rebuilt: Option<String>,
    /// True: it only renames a table of SQLite, or its columns.
    pub(super) is_sqlite_rename: bool,
    /// True: it deletes rows, and writes no others.
    pub(super) only_deletes: bool,
    pub(super) changes_primary_key: bool,
    pub(super) adds_foreign_key: bool,
    /// True: it has the keyword DEFAULT, as in `SET column = DEFAULT`.
    pub(super) says_default: bool,
    /// True: it has the keyword IGNORE, with which the nullability of a column decides what is stored.
    pub(super) says_ignore: bool,
    /// True: it both deletes and writes rows, as REPLACE does.
    pub(super) replaces_rows: bool,
    /// True: it reads columns without naming them, as `*` does.
    pub(super) takes_all_columns: bool,
    /// A footprint does not follow rights.
    pub(super) rights: Rights,
}

/// A change of one column.
#[derive(Clone, Debug)]
pub(super) struct ColumnEdit {
    pub(super) table: String,
    pub(super) column: String,
    pub(super) kind: Edit,
}

/// What changes about a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Edit {
    Added,
    Dropped,
    /// Listed for both names.
    Renamed,
    Default,
    AllowsNull,
    ForbidsNull,
    /// Its type, or anything else.
    Redefined,
}

impl Access {
    /// Of the statements that a rule has taken together, and that move the catalog from `before` to `after`.
    pub(super) fn of(
        engine: Engine,
        statements: &[ScriptStatement],
        drafts: &Drafts,
        [before, after]: [&Catalog; 2],
    ) -> Self {
        let drafted = Vec::from_iter(statements.iter().map(|statement| (statement, drafts.clone())));
        let outlines = Vec::from_iter(statements.iter().map(|statement| Outline::of(engine, statement)));
        let mut access = Self {
            footprint: footprint::of(engine, &drafted, before, after, Created::default(), BTreeSet::new()),
            absent: statements.iter().flat_map(|one| absent_columns(engine, &one.sql, before)).collect(),
            adds_foreign_key: outlines.iter().any(|outline| outline.adds_foreign_key),
            is_sqlite_rename: statements.iter().all(is_sqlite_rename),
            only_deletes: outlines.iter().all(|outline| {
                !outline.is_block && matches!(&outline.writes[..], [one] if one.write == Write::Delete)
            }),
            says_default: statements.iter().any(|statement| name::has_word(&statement.sql, "default")),
            says_ignore: statements.iter().any(|statement| name::has_word(&statement.sql, "ignore")),
            replaces_rows: outlines.iter().any(|outline| {
                outline.writes.len() > 1 && outline.writes.iter().any(|one| one.write == Write::Delete)
            }),
            takes_all_columns: statements
                .iter()
                .any(|one| usage::reads_all_columns(&usage::code(engine, &one.sql))),
            rights: outlines.iter().map(|outline| outline.rights).max().unwrap_or_default(),
            ..Self::default()
        };
        let is_rebuilt = |table: &&String| {
            let stays = [before, after].iter().all(|catalog| catalog.schema.tables.contains_key(*table));
            let is_whole = |claim: &Claim| claim.writes && claim.object == Object::whole("table", table);
            stays && (drafts.is_rebuild() || access.claims().iter().any(is_whole))
        };
        access.rebuilt = drafts.subject().filter(|_| engine == Engine::Sqlite).filter(is_rebuilt).cloned();
        for (name, old) in &before.schema.tables {
            let Some(new) = after.schema.tables.get(name).filter(|new| *new != old) else { continue };
            let has_renames = old.columns.iter().zip(&new.columns).any(|(one, other)| one.name != other.name);
            access.changes_primary_key |= match (primary_key(old), primary_key(new)) {
                (Some(old), Some(new)) => old.columns != new.columns && !has_renames,
                (old, new) => old.is_some() != new.is_some(),
            };
            let edit =
                |(column, kind): (&String, Edit)| ColumnEdit { table: name.clone(), column: column.clone(), kind };
            access.edits.extend(edits(old, new).into_iter().map(edit));
            let columns =
                constrained_columns(engine, old, new).chain(columns_of_dropped_triggers(engine, before, old, new));
            access.constrained.extend(columns.map(|column| Object::part("column", name, &column.name)));
            if is_mysql(engine) {
                let is_first = |table, column: &Column| has_index_for(table, slice::from_ref(&column.name), None);
                let columns = new.columns.iter().filter(|column| is_first(old, column) && !is_first(new, column));
                access.unindexed.extend(columns.map(|column| Object::part("column", name, &column.name)));
            }
        }
        // No schema has the names of NOT NULL constraints.
        let named = after.not_null_names.iter().filter(|(name, _)| !before.not_null_names.contains_key(name));
        access.constrained.extend(named.map(|((table, _), column)| Object::part("column", table, column)));
        if let Some(footprint) = &mut access.footprint {
            let read = Footprint::of(BTreeSet::new(), access.constrained.iter().cloned().collect());
            footprint.claims.extend(read.claims);
            leave_out_unneeded(footprint, statements, &outlines, drafts, before);
        }
        access
    }

    /// Claims as a whole each of these tables that the statements name. The catalog has no columns of them to compare.
    pub(super) fn add_formless<'t>(
        &mut self,
        statements: &[ScriptStatement],
        tables: impl Iterator<Item = &'t String>,
    ) {
        let named =
            tables.filter(|table| statements.iter().any(|one| name::has_word(&one.sql, name::bare(table))));
        let claims =
            Footprint::of(named.map(|table| Object::whole("table", table)).collect(), BTreeSet::new()).claims;
        self.footprint.iter_mut().for_each(|footprint| footprint.claims.extend_from_slice(&claims));
    }

    /// As if the statement wrote every table that it touches.
    pub(super) fn of_whole_tables(drafts: &Drafts) -> Self {
        let is_bounded = drafts.touches.iter().all(|table| table != EVERYTHING);
        let tables = drafts.touches.iter().map(|table| Object::whole("table", table));
        Self {
            is_by_tables: true,
            footprint: is_bounded.then(|| Footprint::of(tables.collect(), BTreeSet::new())),
            ..Self::default()
        }
    }

    /// Adds what another statement does in the same steps.
    pub(super) fn add(&mut self, other: &Self) {
        self.footprint = self.footprint.take().zip(other.footprint.as_ref()).map(|(mut own, other)| {
            own.claims.extend(other.claims.iter().cloned());
            own
        });
        self.edits.extend(other.edits.iter().cloned());
        self.constrained.extend(other.constrained.iter().cloned());
        self.unindexed.extend(other.unindexed.iter().cloned());
        self.absent.extend(other.absent.iter().cloned());
        self.changes_primary_key |= other.changes_primary_key;
        self.says_default |= other.says_default;
        self.says_ignore |= other.says_ignore;
        self.replaces_rows |= other.replaces_rows;
        self.rights = self.rights.max(other.rights);
        self.adds_foreign_key |= other.adds_foreign_key;
    }

    /// True when `other` adds, drops or renames a column that would give one of its names another meaning.
    pub(super) fn is_shadowed_by(&self, other: &Self) -> bool {
        let is_edited = |AbsentColumn { table, column }: &AbsentColumn| {
            other.edits.iter().any(|edit| edit.table == *table && edit.column.eq_ignore_ascii_case(column))
        };
        self.absent.iter().any(is_edited)
    }

    /// None if it may touch anything.
    pub(super) fn claims(&self) -> &[Claim] {
        self.footprint.as_ref().map_or(&[], |footprint| &footprint.claims)
    }
}

/// Takes out the claims of SQLite's statements that keep other changes away, but need not order the statements of one change.
fn leave_out_unneeded(
    footprint: &mut Footprint,
    statements: &[ScriptStatement],
    outlines: &[Outline],
    drafts: &Drafts,
    before: &Catalog,
) {
    if outlines.iter().any(|outline| outline.rereads_views_and_triggers) {
        // That only needs every view to be valid, which each is between two steps of one change.
        let is_related = |view: &str| {
            let reads =
                |table: &String| before.object("view", view).is_none_or(|query| name::has_word(query, table));
            drafts.touches.iter().any(reads) || statements.iter().any(|one| name::has_word(&one.sql, view))
        };
        footprint
            .claims
            .retain(|claim| claim.writes || claim.object.kind != "view" || is_related(&claim.object.name));
    }
    if drafts.is_rebuild() {
        // It fires no trigger and no cascade, so it needs the rows of only those tables that its INSERTs name.
        let inserts =
            Vec::from_iter(statements.iter().zip(outlines).filter(|(_, outline)| !outline.writes.is_empty()));
        footprint.claims.retain(|Claim { object, .. }| {
            !["table", "rows", "data"].contains(&object.kind.as_str())
                || drafts.subject().is_some_and(|table| table == object.owner())
                || inserts.iter().any(|(insert, _)| name::has_word(&insert.sql, object.owner()))
        });
    }
}

fn is_sqlite_rename(statement: &ScriptStatement) -> bool {
    let Some(sqlite::Statement::AlterTable(alter)) = statement.sqlite() else { return false };
    matches!(alter.action, Alteration::RenameTo(_) | Alteration::RenameColumn(_))
}

fn primary_key(table: &Table) -> Option<&Constraint> {
    table.constraints.values().find(|constraint| constraint.kind == ConstraintKind::PrimaryKey)
}

fn constrained_columns<'a>(engine: Engine, old: &'a Table, new: &Table) -> impl Iterator<Item = &'a Column> {
    let indexes = old.indexes.iter().filter(|(name, index)| new.indexes.get(*name) != Some(index));
    let constraints = old.constraints.iter().filter(|(name, known)| new.constraints.get(*name) != Some(known));
    let mut words = Vec::from_iter(indexes.flat_map(|(_, index)| plain_words(engine, &index.definition)));
    for (_, constraint) in constraints {
        words.extend(plain_words(engine, &constraint.definition));
        words.extend(constraint.columns.iter().map(|column| column.to_lowercase()));
    }
    old.columns.iter().filter(move |column| words.contains(&column.name.to_lowercase()))
}

/// Those that the functions of these triggers name.
fn columns_of_dropped_triggers<'a>(
    engine: Engine,
    catalog: &Catalog,
    old: &'a Table,
    new: &Table,
) -> Vec<&'a Column> {
    let dropped = Vec::from_iter(old.triggers.iter().filter(|(name, _)| !new.triggers.contains_key(*name)));
    let is_called =
        |function: &str| dropped.iter().any(|(_, trigger)| name::has_word(trigger, name::bare(function)));
    let functions = catalog.objects("function").filter(|(function, _)| is_called(function));
    let words = Vec::from_iter(functions.flat_map(|(_, definition)| plain_words(engine, definition)));
    old.columns.iter().filter(|column| words.contains(&column.name.to_lowercase())).collect()
}

fn edits<'a>(old: &'a Table, new: &'a Table) -> Vec<(&'a String, Edit)> {
    let find = |table: &'a Table, column: &Column| table.columns.iter().find(|other| other.name == column.name);
    let dropped = Vec::from_iter(old.columns.iter().filter(|column| find(new, column).is_none()));
    let added = Vec::from_iter(new.columns.iter().filter(|column| find(old, column).is_none()));
    let may_be_rename = !dropped.is_empty() && !added.is_empty();

    let mut edits = Vec::new();
    for (columns, kind) in [(dropped, Edit::Dropped), (added, Edit::Added)] {
        edits.extend(
            columns.into_iter().map(|column| (&column.name, if may_be_rename { Edit::Renamed } else { kind })),
        );
    }
    for (before, after) in old.columns.iter().filter_map(|column| Some((column, find(new, column)?))) {
        let rest = Column { default: before.default.clone(), nullable: before.nullable, ..after.clone() };
        let changes = [
            (Edit::Default, before.default != after.default),
            (Edit::AllowsNull, !before.nullable && after.nullable),
            (Edit::ForbidsNull, before.nullable && !after.nullable),
            (Edit::Redefined, rest != *before),
        ];
        edits.extend(changes.into_iter().filter(|(_, is_so)| *is_so).map(|(kind, _)| (&before.name, kind)));
    }
    edits
}
