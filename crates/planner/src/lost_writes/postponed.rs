//! A DELETE of an upgrade runs after the old release has left: that release may still need the rows.
//!
//! By then both releases have written rows that the statement was never meant for. So the rows are noted in its place before the
//! deployment, and it waits for an operator if it finds any other.

use super::Copies;
use super::deletes::{Clauses, cascade, refers, restrict};
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, Drafts, Finish, Role, assertion};
use crate::name::joined;
use crate::rules::copied_rows::CopiedRows;
use crate::rules::outline::Outline;
use crate::rules::strategy::removal;
use crate::script::{Line, ScriptStatement};
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::token::plain_words;
use lockstep_sql::{Write, quote};
use std::collections::BTreeMap;

/// A DELETE that reaches more tables by cascades, or one table again and again, is not postponed.
const TABLES_MAX: usize = 16;

/// A DELETE that waits for the old release.
pub(super) struct Postponed {
    /// The position of the statement.
    pub(super) at: usize,
    target: Reached,
}

/// A table that loses rows to the DELETE.
struct Reached {
    name: String,
    /// Unique within the DELETE.
    number: usize,
    columns: Vec<String>,
    /// The tables that its cascades reach, each with the columns of its key.
    children: Vec<(Vec<(String, String)>, Self)>,
}

impl Reached {
    /// `None` when more tables are reached than are `left`.
    fn find(
        engine: Engine,
        catalog: &Catalog,
        (name, table): (&String, &Table),
        left: &mut usize,
    ) -> Option<Self> {
        *left = left.checked_sub(1)?;
        let (number, mut children) = (*left, Vec::new());
        for child in &catalog.schema.tables {
            for key in child.1.constraints.values().filter_map(|key| cascade(engine, key, (name, table))) {
                children.push((key, Self::find(engine, catalog, child, left)?));
            }
        }
        let columns = table.columns.iter().map(|column| column.name.clone()).collect();
        Some(Self { name: name.clone(), number, columns, children })
    }

    fn alias(&self) -> String {
        format!("lockstep_child_{}", self.number)
    }

    /// Of the table, and of a row: all tables share one helper table.
    fn digests(&self, rows: &CopiedRows<'_>, row: &str) -> (String, String) {
        let columns = self.columns.iter().map(|column| format!("{row}.{}", quote(rows.engine, column)));
        (rows.digest([self.number.to_string()].into_iter()), rows.digest(columns))
    }

    /// A condition that the row, or one that goes with it, was written since it was noted.
    fn was_written(&self, rows: &CopiedRows<'_>, row: &str) -> String {
        let of_children = joined(&self.children, "", |(key, child)| {
            let alias = child.alias();
            let (table, refers) = (rows.table_sql(&child.name), refers(rows.engine, key, &alias, row));
            let was_written = child.was_written(rows, &alias);
            format!(" OR EXISTS (SELECT 1 FROM {table} AS {alias} WHERE {refers} AND {was_written})")
        });
        format!("({}{of_children})", rows.is_not_noted(self.digests(rows, row)))
    }

    /// Adds the queries for the digests of its rows that go, and of their children. `select` makes a query of those rows from a list.
    fn note(&self, rows: &CopiedRows<'_>, row: &str, select: &dyn Fn(&str) -> String, queries: &mut Vec<String>) {
        let (key, value) = self.digests(rows, row);
        queries.push(select(&format!("{key}, {value}")));
        for (key, child) in &self.children {
            let alias = child.alias();
            let has_parent = format!("EXISTS ({} AND {})", select("1"), refers(rows.engine, key, &alias, row));
            let table = rows.table_sql(&child.name);
            child.note(
                rows,
                &alias,
                &|list| format!("SELECT {list} FROM {table} AS {alias} WHERE {has_parent}"),
                queries,
            );
        }
    }
}

impl Copies {
    /// Names the tables in use from which the statements of one rule delete, and notes a DELETE that is postponed.
    pub(crate) fn note_lost_rows(
        &mut self,
        (at, statements): (usize, &[ScriptStatement]),
        catalog: &Catalog,
        drafts: &mut Drafts,
    ) {
        let engine = self.engine;
        // REPLACE and MERGE count as deletes in an outline.
        let says_delete =
            |one: &&ScriptStatement| plain_words(engine, &one.sql).iter().any(|word| word == "delete");
        let deleting = statements.iter().filter(|one| one.is_of_upgrade()).filter(says_delete);
        let writes = Vec::from_iter(deleting.flat_map(|statement| Outline::of(engine, statement).writes));
        let is_plain = matches!(
            (statements, &writes[..], &drafts.steps[..]),
            ([_], [_], [step]) if Clauses::of(engine, &step.step.forward).is_some()
        );

        for delete in writes.iter().filter(|written| written.write == Write::Delete) {
            let Some((name, table)) = catalog.schema.tables.iter().find(|(name, _)| delete.is_of(engine, name))
            else {
                continue;
            };
            if catalog.is_created_here(name) {
                continue;
            }
            let size =
                catalog.rows(name).map(|rows| format!(", a table of about {rows} rows")).unwrap_or_default();
            let cascades = cascades(engine, catalog, (name, table), drafts);
            let reached = || Reached::find(engine, catalog, (name, table), &mut { TABLES_MAX });
            if let Some(target) = (is_plain && statements[0].deletes_late).then(reached).flatten() {
                self.postponed.push(Postponed { at, target });
                drafts.warn(hazard!(RowsDeletedLate { table: name, size, cascades }));
            } else {
                drafts.warn(hazard!(RowsDeletedEarly { table: name, size, cascades }));
            }
        }
    }

    /// Moves each such DELETE behind a switch. `originals` are their steps before any guard has restricted them.
    pub(super) fn postpone(&self, drafted: &mut Drafted<'_>, originals: Vec<Draft>) {
        for (index, (Postponed { at, target }, original)) in self.postponed.iter().zip(originals).enumerate() {
            let rows = CopiedRows {
                filled: Vec::new(),
                engine: self.engine,
                number: self.sources.len() + self.deletions.len() + index + 1,
                names: [&target.name, &target.name],
                destination: None,
                // `Reached` has the digests.
                table: &Table::default(),
                renamed: &BTreeMap::new(),
                columns: Vec::new(),
                is_whole_table: false,
                misses_inserts: true,
                has_own_deletes: true,
            };
            let (steps, mut delete) = (&mut drafted[*at].1.steps, original.clone());
            // The note takes the DELETE's place and its restrictions, so a row that an earlier statement has missed is not noted.
            let in_place = Clauses::of(self.engine, &steps[0].step.forward);
            let written = restrict(self.engine, &original, &mut delete, |row| target.was_written(&rows, row));
            let Some((in_place, written)) = in_place.zip(written) else { continue };
            let mut queries = Vec::new();
            target.note(&rows, &in_place.row, &|list| in_place.select(list), &mut queries);
            steps.splice(..1, rows.note_by(Phase::Backfill, rows.fill_by(&queries.join(" UNION "))));

            delete.require([check(&rows, &written, self.line_saving_rows_of(*at))]);
            // `release finish` approves it.
            delete.step.needs_approval = true;
            let late = [delete, rows.discard(Phase::Backfill).role(Role::RowWrite)];
            steps.push(removal::do_without(format!("the rows to be deleted from {}", target.name)));
            steps.extend(late.map(|draft| draft.can_follow_release().finishes(Finish::DeleteRows)));
        }
    }
}

/// The part of a hazard that names the other tables which a DELETE from this one changes.
fn cascades(engine: Engine, catalog: &Catalog, table: (&String, &Table), drafts: &Drafts) -> String {
    let (mut reached, mut next) = (vec![table], 0);
    while let Some(parent) = reached.get(next).copied() {
        let follows = |child: &Table| child.constraints.values().any(|key| cascade(engine, key, parent).is_some());
        let is_new = |name: &String| reached.iter().all(|(known, _)| *known != name);
        let children =
            Vec::from_iter(catalog.schema.tables.iter().filter(|(name, child)| is_new(name) && follows(child)));
        reached.extend(children);
        next += 1;
    }
    let acts_on = |name: &String| {
        engine != Engine::Sqlite || drafts.cascade.as_ref().is_some_and(|cascade| cascade.children.contains(name))
    };
    let (changed, kept): (Vec<String>, _) =
        reached[1..].iter().map(|(name, _)| (*name).clone()).partition(acts_on);
    let lists = [("its cascades reach", changed), ("ON DELETE does not act on", kept)];
    let lists = lists.iter().filter(|(_, tables)| !tables.is_empty());
    joined(lists, "", |(heading, tables)| format!(" ({heading} {})", tables.join(", ")))
}

/// The DELETE waits while the query finds a `written` row, until an operator says what becomes of such rows. `saved_by` is the line
/// that has copied or updated the other rows.
fn check(rows: &CopiedRows<'_>, written: &str, saved_by: Option<&Line>) -> Assertion {
    let (keep, is_kept) = rows.keep_written();
    let repeat =
        saved_by.map(|line| format!("line {line} may have missed such rows: unless the finish has repeated it for them, do that first; then, "));
    let claim = format!(
        "the DELETE removes no row that was written since the upgrade began ({}as the agent's user, keep such rows: {keep}; or delete them too: DELETE FROM {})",
        repeat.unwrap_or_default(),
        rows.helper()
    );
    assertion(claim, format!("{written} AND NOT {is_kept}"))
}
