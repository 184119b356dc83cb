//! Journals make the data statements of an upgrade reversible, and let [`late`] repeat them for the rows that they have missed.
//!
//! A journal is a table of kept data. The transaction that writes a row also notes its key and values there. The rules plan a
//! statement without it; once all steps have their places, [`add`] puts the journals around them.

mod clauses;
mod delete;
mod insert;
mod late;
mod statement;
mod steps;
mod table;
mod triggers;
mod update;
mod volatile;

pub(crate) use statement::DataStatement;
pub(crate) use steps::add;

use crate::catalog::Catalog;
use crate::draft::{Drafted, statements_of};
use crate::script::{Directive, Moment};
use crate::wording::Hazard;
use clauses::Change;
use delete::Delete;
use insert::Insert;
use late::Follower;
use lockstep_core::Engine;
use lockstep_core::step::{Action, Backfill, RowWrite};
use lockstep_sql::Write;
use statement::Because;
use std::sync::Arc;
use table::Journal;
use triggers::Triggers;
use update::Update;

/// An upgrade with more such statements gets no journals: their steps would not fit into one change.
const STATEMENTS_MAX: usize = 60;

/// What a rollback does with a batch of a journal's rows.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Undo {
    /// What a person is shown.
    described: RowWrite,
    /// They restore the application's rows.
    writes: Vec<String>,
    /// They delete the rows of the journals that have done their work.
    cleanup: Vec<String>,
    triggers: Triggers,
}

/// How a statement notes what it writes.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Writer {
    Update(Update, Change),
    Insert(Insert),
    /// The clauses are known once all guards have restricted the statement.
    Delete(Delete, Option<Change>),
}

impl Writer {
    /// Each with its table, as SQL. A rollback goes through the first.
    fn journals(&self) -> Vec<(&Journal, &String)> {
        match self {
            Self::Update(update, _) => vec![(&update.journal, &update.table_sql)],
            Self::Insert(insert) => vec![(&insert.journal, &insert.table_sql)],
            Self::Delete(delete, _) => delete.journals().collect(),
        }
    }
}

/// What a data statement gets beside its own steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Journaled {
    engine: Engine,
    /// Its position among the drafted statements.
    at: usize,
    writer: Option<Writer>,
    /// `None`: it needs no revert, or its author has said what to do.
    undo: Option<Result<Undo, Because>>,
    /// True when its journals have columns that only the old release's tables have.
    needs_old_tables: bool,
    follower: Option<Follower>,
}

/// The journals of an upgrade's data statements.
pub(crate) struct Journals(Vec<Journaled>);

impl Journals {
    /// `catalogs` are those before and after the upgrade.
    pub(crate) fn of(all: &[DataStatement<'_>], drafted: &Drafted<'_>, catalogs: [&Catalog; 2]) -> Self {
        let names_old_table = |data: &DataStatement<'_>| data.named.len() > data.new_named();
        let is_seed = |data: &DataStatement<'_>| !names_old_table(data) || literal_keys(data, drafted).is_some();
        let of_tables_in_use =
            Vec::from_iter(all.iter().filter(|data| names_old_table(data) || !data.referring.is_empty()));
        let others = of_tables_in_use.iter().filter(|data| !is_seed(data)).count();
        if others > STATEMENTS_MAX || !catalogs[0].is_complete || catalogs[0].has_no_journals {
            return Self(Vec::new());
        }

        let has_room_for_seeds = of_tables_in_use.len() <= STATEMENTS_MAX;
        let of = |(position, data): (usize, &DataStatement<'_>)| match has_room_for_seeds || !is_seed(data) {
            true => Journaled::of(data, &data.origin(&all[..position]), drafted, catalogs),
            false => Journaled::without_journal(data),
        };
        let mut journaled = Vec::from_iter(all.iter().enumerate().map(of));
        for position in 0..all.len() {
            let upgrade = late::Upgrade { all, journaled: &journaled, position, drafted, catalogs };
            journaled[position].follower = Follower::of(&upgrade, true);
        }
        for position in (0..all.len()).rev() {
            let (follower, later) = (&journaled[position].follower, &journaled[position + 1..]);
            if follower.as_ref().is_some_and(|follower| !follower.can_rely_on(later)) {
                let upgrade = late::Upgrade { all, journaled: &journaled, position, drafted, catalogs };
                journaled[position].follower = Follower::of(&upgrade, false);
            }
        }
        journaled.iter_mut().filter(|one| !one.needs_journal()).for_each(|one| one.writer = None);
        Self(journaled)
    }

    /// True when every write to this table that the statement at a position misses is repeated, or asked about.
    pub(crate) fn covers(&self, at: usize, table: &str) -> bool {
        let follower = self.0.iter().find(|one| one.at == at).and_then(|one| one.follower.as_ref());
        follower.is_some_and(|follower| follower.covers(table))
    }

    /// Marks the step of each statement. The guards against lost writes must have restricted it by now.
    pub(crate) fn attach(self, all: &[DataStatement<'_>], drafted: &mut Drafted<'_>) {
        for (mut journaled, data) in self.0.into_iter().zip(all) {
            let drafts = &mut drafted[data.at].1;
            let own = data.step_in(drafts).filter(|_| data.is_plain);
            // Any other statement is only watched, from its first step.
            let Some(at) = own.or((!drafts.steps.is_empty()).then_some(0)).filter(|_| journaled.has_work()) else {
                continue;
            };
            let draft = &mut drafts.steps[at];
            if let (Some(Writer::Delete(_, clauses)), Some((table, _))) = (&mut journaled.writer, data.write()) {
                let sql = match &draft.step.forward {
                    Action::Backfill(batches) => batches.statement(None),
                    action => statements_of(action).concat(),
                };
                *clauses = Change::parse(data.engine, &sql, table);
            }
            draft.journaled = Some(Arc::new(journaled));
        }
    }
}

impl Journaled {
    fn without_journal(data: &DataStatement<'_>) -> Self {
        Self {
            engine: data.engine,
            at: data.at,
            writer: None,
            undo: None,
            needs_old_tables: false,
            follower: None,
        }
    }

    fn of(data: &DataStatement<'_>, origin: &str, drafted: &Drafted<'_>, [before, after]: [&Catalog; 2]) -> Self {
        let (mut journaled, drafts, statement) =
            (Self::without_journal(data), &drafted[data.at].1, data.statement);
        let Some(((table, write), at)) = data.write().zip(data.step_in(drafts)) else {
            let is_compound =
                !data.is_plain && drafts.hazards.iter().any(|one| matches!(one, Hazard::Irreversible { .. }));
            journaled.undo = is_compound.then(|| Err("it is code, or writes in several ways".to_owned()));
            return journaled;
        };
        let must_let_go = !data.referring.is_empty();
        if (data.new_tables.contains(table) && !must_let_go) || statement.only_converts {
            return journaled;
        }
        let keeps_old = !statement.says(&Directive::Irreversible);
        let by_key = literal_keys(data, drafted);
        let needs_undo = keeps_old
            && statement.reverts().is_empty()
            && (drafts.steps[at].step.revert.is_none() || by_key.is_some() || must_let_go);

        let clauses =
            || Change::parse(data.engine, &statement.sql, table).ok_or("its rows cannot be noted one by one");
        let planned = || -> Result<(Writer, Result<Undo, Because>), Because> {
            if drafts.hazards.iter().any(|hazard| matches!(hazard, Hazard::CallMayWrite { .. })) {
                return Err("it calls a function that may write other rows".to_owned());
            }
            Ok(match write {
                Write::Update { .. } => {
                    let change = clauses()?;
                    let (update, undo) = Update::of(data, before, origin, (&change, keeps_old))?;
                    (Writer::Update(update, change), undo)
                }
                Write::Insert { .. } => {
                    let (insert, undo) = Insert::of(data, before, origin, by_key.clone())?;
                    (Writer::Insert(insert), Ok(undo))
                }
                Write::Delete | Write::Truncate => {
                    clauses()?;
                    let (delete, undo) = Delete::of(data, before, origin)?;
                    (Writer::Delete(delete, None), Ok(undo))
                }
            })
        };
        let (writer, undo) =
            planned().map_or_else(|because| (None, Err(because)), |(one, undo)| (Some(one), undo));
        (journaled.writer, journaled.undo) = (writer, needs_undo.then_some(undo));

        let keeps_columns = |name: &String| {
            let [old, new] = [before, after].map(|catalog| catalog.schema.tables.get(name));
            let has = |one: &_| new.is_some_and(|new| new.columns.iter().any(|other| data.is_alike(one, other)));
            old.is_none_or(|old| old.columns.iter().all(has))
        };
        journaled.needs_old_tables =
            !matches!(write, Write::Update { .. }) && !data.tables.keys().all(keeps_columns);
        journaled
    }

    fn restores(&self) -> bool {
        matches!(self.undo, Some(Ok(_)))
    }

    fn needs_journal(&self) -> bool {
        self.restores() || self.follower.as_ref().is_some_and(Follower::needs_journal)
    }

    fn has_work(&self) -> bool {
        self.writer.is_some() || self.undo.is_some() || self.follower.is_some()
    }
}

/// For an INSERT that has its keys as literals, the condition by which its rule would delete the rows again.
fn literal_keys(data: &DataStatement<'_>, drafted: &Drafted<'_>) -> Option<String> {
    let (drafts, (table, write)) = (&drafted[data.at].1, data.write()?);
    let is_derived = matches!(write, Write::Insert { .. }) && data.statement.reverts().is_empty();
    let revert = drafts.steps[data.step_in(drafts)?].step.revert.as_ref().filter(|_| is_derived)?;
    let [delete] = statements_of(revert) else { return None };
    Change::parse(data.engine, delete, table)
        .filter(|_| !data.new_tables.contains(table))
        .map(|one| one.filter.condition)
}

/// True when the author has said that the statement runs only once.
fn runs_once(data: &DataStatement<'_>) -> bool {
    matches!(data.statement.moment(), Some(Moment::Before | Moment::After))
}

/// Batches that run a script. Its statements have [`table::BATCH`] for the condition on the keys.
fn scripted(batches: Backfill, statements: &[String], is_work_list: bool) -> Action {
    let parts = |sql: &String| sql.split(table::BATCH).map(str::to_owned).collect();
    let script =
        lockstep_core::step::BatchScript { statements: statements.iter().map(parts).collect(), is_work_list };
    Action::Backfill(Backfill { script: Some(script), ..batches })
}

/// The same statements for all rows at once.
fn unbatched(statements: &[String]) -> Vec<String> {
    statements.iter().map(|sql| sql.replace(table::BATCH, clauses::Filter::ALL_ROWS)).collect()
}
