//! Late rows: those that clients write after a data statement has run, and that it would have changed.
//!
//! When the old release is gone, one step lists them in a table, and another migrates them. A row that the new release may have
//! written needs an operator's answer first. Where a statement cannot be repeated for single rows, its tables are only [watched](watch).

mod combined;
mod earlier_rows;
mod inserted;
mod later_writes;
mod updated;
mod upgrade;
mod watch;
mod witness;
mod writers;

pub(super) use upgrade::Upgrade;

use super::steps::{Tables, creating, discarding};
use super::table::{Journal, STATE};
use super::{Journaled, Writer, runs_once, scripted, unbatched};
use crate::bookkeeping::is_of_framework;
use crate::draft::{Draft, Drafts, Role, assertion, one_by_one, together};
use crate::name::joined;
use crate::script::Moment;
use crate::wording::{Hazard, Notice};
use inserted::Inserted;
use lockstep_core::Engine;
use lockstep_core::late_rows::Question;
use lockstep_core::step::{Action, Assertion, Backfill, ClientRequirement, Phase, RowWrite};
use lockstep_core::tenant_schema::Part;
use lockstep_core::text::cut;
use lockstep_sql::{Write, guard, is_mysql, literal};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use updated::Updated;
use watch::{Start, Watch};
use witness::Witness;
use writers::WriterNotes;

/// The states of a late row: either release may have written it; only the old one can have; the statement cannot be repeated for it.
const UNKNOWN: u8 = 0;
const SURE: u8 = 1;
const UNREPEATABLE: u8 = 2;

/// How much of a statement a question shows.
const SHOWN_CHARS_MAX: usize = 120;

/// How the late rows of one statement are found and migrated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Follower {
    way: Way,
    /// The statement and its place, for messages.
    shown: String,
    /// Set if it is a job.
    job: Option<String>,
    /// True when the author has said that it is repeated, whoever wrote the row.
    needs_no_answer: bool,
    /// True when it may use what an earlier statement, or an operator in its place, writes for late rows.
    is_dependent: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Way {
    Updated(Updated),
    Inserted(Inserted),
    Watched(Vec<Watch>),
    /// A job that does not list its tables. Any write may matter to it.
    Unseen,
}

/// The work of the two steps for one statement.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Repetition {
    /// Lists the late rows.
    list: Journal,
    /// The statements that fill it.
    search: Vec<String>,
    /// The statements that migrate those of a batch: all that can be, and only the [`SURE`] ones.
    migrate: [Vec<String>; 2],
    /// The tables of which it notices every write that matters.
    covered: BTreeSet<String>,
    /// True when those are all that it reads.
    is_complete: bool,
    /// Set if a second run on a row gives another result.
    witness: Option<Witness>,
    /// Set if database users tell the releases apart.
    writers: Option<WriterNotes>,
}

impl Follower {
    /// Unless it `may_repeat` the statement, it only watches.
    pub(super) fn of(upgrade: &Upgrade<'_, '_>, may_repeat: bool) -> Option<Self> {
        let data = upgrade.data();
        if runs_once(data) || data.statement.only_converts || data.sets_defaults {
            return None;
        }
        let is_followed = |(table, write): &(String, Write)| *write != Write::Delete && !is_of_framework(table);
        let repeated = match (&upgrade.journaled[upgrade.position].writer, data.write().map(|(_, write)| write)) {
            _ if data.writes.is_none() => {
                upgrade.catalogs[0].schema.tables.keys().find(|table| !is_of_framework(table))?;
                Some(Way::Unseen)
            }
            _ if !data.writes.as_ref()?.iter().any(is_followed) => return None,
            _ if !(may_repeat && upgrade.can_run_again()) => None,
            (Some(Writer::Update(update, change)), _) => Updated::of(upgrade, update, change).map(Way::Updated),
            (_, Some(Write::Insert { .. })) => {
                Inserted::of(upgrade).or_else(|| combined::of(upgrade)).map(Way::Inserted)
            }
            _ => None,
        };
        let way =
            repeated.or_else(|| Some(Watch::all(upgrade)).filter(|all| !all.is_empty()).map(Way::Watched))?;

        let earlier = upgrade.all.iter().zip(upgrade.journaled).take(upgrade.position);
        let is_followed = |one: &Journaled| one.follower.as_ref().is_some_and(|own| own.way != Way::Unseen);
        let (line, words) = (&data.statement.line, Vec::from_iter(data.statement.sql.split_whitespace()));
        let job = data.statement.job().map(|(name, _)| name.to_owned());
        let text = job.as_ref().map_or_else(|| words.join(" "), |name| format!("job {name}"));
        Some(Self {
            way,
            shown: format!("line {line} ({})", cut(&text, SHOWN_CHARS_MAX)),
            job,
            needs_no_answer: data.statement.moment() == Some(Moment::BeforeAndAfter),
            is_dependent: earlier.filter(|(_, one)| is_followed(one)).any(|(other, _)| other.affects(data)),
        })
    }

    /// False when it relies on one of these `later` statements, which has no journal or is not repeated.
    pub(super) fn can_rely_on(&self, later: &[Journaled]) -> bool {
        let Way::Updated(Updated { reliance, .. }) = &self.way else { return true };
        later.iter().all(|one| {
            (one.needs_journal() || !reliance.journaled.contains(&one.at))
                && (one.follower.as_ref().is_some_and(Self::needs_journal) || !reliance.repeated.contains(&one.at))
        })
    }

    fn carrying(&self) -> Option<&(Journal, Vec<String>)> {
        if let Way::Updated(updated) = &self.way { updated.carrying.as_ref() } else { None }
    }

    fn repetition(&self) -> Option<&Repetition> {
        match &self.way {
            Way::Updated(Updated { repetition, .. }) | Way::Inserted(Inserted { repetition, .. }) => {
                Some(repetition)
            }
            Way::Watched(_) | Way::Unseen => None,
        }
    }

    fn writers(&self) -> Option<&WriterNotes> {
        self.repetition()?.writers.as_ref()
    }

    pub(super) fn covers(&self, table: &str) -> bool {
        self.repetition().is_some_and(|repetition| repetition.covered.contains(table))
    }

    pub(super) fn needs_journal(&self) -> bool {
        matches!(&self.way, Way::Updated(_))
    }

    /// Prepares the statement's own step, and returns the steps that must run before it.
    pub(super) fn begin(&self, draft: &mut Draft, drafts: &mut Drafts, tables: &mut Tables) -> Vec<Draft> {
        tables.late.extend(self.repetition().map(|repetition| repetition.list.clone()));
        // Without its journal, only a search of new columns finds no row that the statement has written.
        tables.guards_rollback |=
            self.needs_no_answer || !matches!(&self.way, Way::Updated(updated) if updated.only_fills);
        if self.repetition().is_some_and(|repetition| repetition.is_complete) {
            drafts.hazards.retain(|hazard| {
                !matches!(
                    hazard,
                    Hazard::UpdatesNotFollowed { .. }
                        | Hazard::OldRowsKeepDefault { .. }
                        | Hazard::BatchesMissWrites
                        | Hazard::InsertMissesWrites
                        | Hazard::UpdateMissesWrites
                )
            });
        }
        drafts.notices.push(match self.way {
            Way::Updated(_) | Way::Inserted(_) => Notice::LateRowsFollow,
            Way::Watched(_) => Notice::LateRowsAsk,
            Way::Unseen => Notice::JobAsks,
        });
        let witness = self.repetition().and_then(|repetition| repetition.witness.as_ref());
        tables.working.extend(witness.map(|witness| witness.table.clone()));
        tables.working.extend(self.carrying().map(|(list, _)| list.clone()));
        let before = |step: Draft, draft: &Draft| Draft { journaled: draft.journaled.clone(), ..step };
        let mut steps = Vec::new();
        if let Some(writers) = self.writers() {
            tables.working.push(writers.journal.clone());
            drafts.helpers.extend(writers.function().map(|function| function.key()));
            let [start, _] = writers.trigger_steps();
            steps.push(before(beside(draft, start), draft));
        }
        match &self.way {
            Way::Updated(_) => steps.extend(witness.map(|witness| {
                let name = format!("begin the journal: {}", draft.step.name);
                let step = Draft::traceless(name, Phase::Backfill, together(witness.insertion())).why(
                    "Without this note, the statement is not repeated on a node: it may have run there already.",
                );
                before(beside(draft, step), draft)
            })),
            Way::Inserted(inserted) => {
                tables.working.extend_from_slice(&inserted.notes);
                draft.step.forward = together(unbatched(&inserted.first_run));
            }
            Way::Watched(watches) => {
                tables.working.extend(watches.iter().map(|watch| watch.journal.clone()));
                steps.extend(self.watching(draft, Start::Statement).map(|step| before(step, draft)));
            }
            Way::Unseen => {}
        }
        steps
    }

    /// The steps that note the watched rows at this moment.
    fn watching(&self, first: &Draft, start: Start) -> impl Iterator<Item = Draft> {
        let watches = if let Way::Watched(watches) = &self.way { &watches[..] } else { &[] };
        watches.iter().filter(move |watch| watch.start == start).map(|watch| beside(first, watch.step()))
    }

    /// The steps after the last one that the new release needs.
    pub(super) fn at_end_of_prepare(&self, first: &Draft) -> impl Iterator<Item = Draft> {
        let carrying = self.carrying().map(|(list, statements)| {
            let (name, revert) = (format!("prepare a rollback: {}", first.step.name), self.through_rows(first, list, statements));
            let why = "A rollback notes the rows that were written since, so that the next attempt does not convert them twice.";
            beside(first, Draft::new(name, Phase::Backfill, Action::Nothing, Some(revert)).why(why))
        });
        self.watching(first, Start::EndOfPrepare).chain(carrying)
    }

    /// Runs the statements of a search, which fill `list`, in the batches of the `first` step if that is cheap.
    fn through_rows(&self, first: &Draft, list: &Journal, statements: &[String]) -> Action {
        match &first.step.forward {
            Action::Backfill(batches) if matches!(&self.way, Way::Updated(updated) if updated.is_row_by_row) => {
                scripted(
                    Backfill { write: list.described(), only_where: None, ..batches.clone() },
                    statements,
                    false,
                )
            }
            _ => together(unbatched(statements)),
        }
    }

    /// The steps that list the late rows. `first` is the statement's own step.
    fn search(&self, first: &Draft) -> Vec<Draft> {
        let Some(Repetition { list, search, writers, .. }) = self.repetition() else { return Vec::new() };
        let forward = self.through_rows(first, list, search);
        let name = format!("look for late rows: {}", first.step.name);
        let draft = Draft::traceless(name, Phase::Backfill, forward)
            .goes_through(first.impact.rows_estimate)
            .why("Clients have written rows since the statement ran. No row is locked or changed.");
        let by_writers = writers.iter().flat_map(|writers| {
            let [_, stop] = writers.trigger_steps();
            [writers.judgement(format!("sort late rows by release: {}", first.step.name), list), stop]
        });
        [draft].into_iter().chain(by_writers).map(|draft| beside(first, draft)).collect()
    }

    /// The step that migrates them. `asks` is false where the new release has not started yet.
    fn migration(&self, first: &Draft, asks: bool) -> Option<Draft> {
        let Repetition { list, migrate, .. } = self.repetition()?;
        let [forward, if_kept] =
            migrate.each_ref().map(|statements| scripted(list.batches(RowWrite::Delete), statements, true));
        let mut draft = Draft::traceless(
            format!("migrate late rows: {}", first.step.name),
            Phase::Backfill,
            forward,
        )
        .goes_through(Some(0))
        .why(
            "Each gets the values that the statement would have given it, unless a client has changed them since.",
        );
        draft.add_targets(&first.step.targets);
        draft.impact.locks.clone_from(&first.impact.locks);
        let rows = format!("SELECT {} FROM {} WHERE {STATE} = {UNKNOWN}", list.key_list(), list.sql());
        let remedy =
            format!("answer with `release finish --late-rows`. As the agent's user, find the rows with: {rows}");
        let claim = format!("{} has missed no row that either release may have written", self.shown);
        let check = assertion(claim, counted(list.engine, &rows, "", &remedy));
        draft.step.question = (asks && !self.needs_no_answer)
            .then(|| Question { check, if_kept, is_repeatable: true, is_about_return: false, job: None }.into());
        Some(beside(first, draft))
    }

    /// The step that waits while the tables of a statement that cannot be repeated have changed, or may have.
    fn comparison(&self, engine: Engine, first: &Draft) -> Option<Draft> {
        let report = |watches: &[Watch]| {
            let rows = joined(watches, " UNION ", Watch::written_rows);
            counted(engine, &rows, &format!(" of {}", watches[0].table), &self.remedy(&rows))
        };
        let (query, why) = match &self.way {
            Way::Watched(watches) => (
                joined(watches.chunk_by(|one, next| one.table == next.table), " UNION ALL ", report),
                "Lockstep cannot repeat the statement for single rows, so it only notices such rows.",
            ),
            Way::Unseen => {
                let [problem, remedy] =
                    ["the job does not list its tables", &self.remedy("")].map(|text| literal(engine, text));
                let query = guard::Query {
                    problem: &problem,
                    remedy: &remedy,
                    rows: "FROM (SELECT 1 AS one) AS lockstep_once",
                };
                (
                    query.to_string(),
                    "The job does not list its tables, so only you know whether it has missed rows.",
                )
            }
            Way::Updated(_) | Way::Inserted(_) => return None,
        };
        let check = assertion(format!("no row was written that {} may have missed", self.shown), query);
        let mut draft = unrepeatable(format!("look for late rows: {}", first.step.name), check).why(why);
        draft.step.question.iter_mut().for_each(|question| question.job.clone_from(&self.job));
        Some(beside(first, draft))
    }

    /// What an operator does about the rows that this query finds.
    fn remedy(&self, keys: &str) -> String {
        let Some(job) = &self.job else { return by_hand(keys) };
        format!(
            "have run `lockstep change job {job} --again`, or answer `release finish --late-rows keep` if there is no need"
        )
    }
}

/// Gives a step the statement and the part of the `first` one.
fn beside(first: &Draft, mut draft: Draft) -> Draft {
    draft.step.part.clone_from(&first.step.part);
    Draft { statements: first.statements.clone(), ..draft }.role(Role::RowWrite)
}

/// A guard's query that reports the number of these `rows`, unless there are none. `what` follows that number.
pub(super) fn counted(engine: Engine, rows: &str, what: &str, remedy: &str) -> String {
    let [one, several] = ["row", "rows"].map(|unit| literal(engine, &format!(" {unit}{what}")));
    let unit = format!("CASE late_rows WHEN 1 THEN {one} ELSE {several} END");
    let problem =
        if is_mysql(engine) { format!("CONCAT(late_rows, {unit})") } else { format!("late_rows || {unit}") };
    let rows = format!(
        "FROM (SELECT count(*) AS late_rows FROM ({rows}) AS lockstep_rows) AS lockstep_count WHERE late_rows > 0"
    );
    guard::Query { problem: &problem, remedy: &literal(engine, remedy), rows: &rows }.to_string()
}

/// What an operator does about rows that Lockstep cannot migrate.
fn by_hand(keys: &str) -> String {
    format!(
        "have corrected them, and answer `release finish --late-rows keep`. As the agent's user, find them with: {keys}"
    )
}

/// A step that waits until the check holds, or an operator keeps the rows as they are.
fn unrepeatable(name: String, check: Assertion) -> Draft {
    // One answer serves all its findings, so each must be shown.
    let check = Assertion { names_remedies: true, ..check };
    let mut draft = Draft::traceless(name, Phase::Backfill, Action::Nothing);
    draft.step.question = Some(
        Question { check, if_kept: Action::Nothing, is_repeatable: false, is_about_return: false, job: None }
            .into(),
    );
    draft
}

/// The steps between the deployment and the `later` ones. `followed` has each statement with its own step.
pub(super) fn steps(
    engine: Engine,
    followed: &[(Arc<Journaled>, Draft)],
    parts: &BTreeMap<Option<Part>, Tables>,
    later: &[Draft],
) -> Vec<Draft> {
    // The new release starts only after the old one has stopped, so it has written no row. Jobs wait for that, too.
    let has_gap = later.iter().any(|draft| draft.step.is_needed_by_new_release());
    let mut followed =
        Vec::from_iter(followed.iter().filter_map(|(one, first)| Some((one.follower.as_ref()?, first))));
    followed.retain(|(follower, _)| !(has_gap && matches!(follower.way, Way::Unseen)));
    let of_part =
        |part: &Option<Part>| Vec::from_iter(followed.iter().filter(|(_, first)| first.step.part == *part));

    let mut steps = Vec::new();
    for (part, tables) in parts.iter().filter(|(part, _)| !of_part(part).is_empty()) {
        // After an abandoned rollback, the journals may be gone.
        let forward = creating(engine, tables.late.iter().chain(tables.early()));
        let revert = discarding(engine, tables.late.iter()).map_or(Action::Nothing, one_by_one);
        let mut draft =
            Draft::new("wait until no older release writes rows", Phase::Backfill, forward, Some(revert))
                .role(Role::RowWrite)
                .why("From this step on, every write is the new release's.");
        let step = &mut draft.step;
        step.part.clone_from(part);
        step.requires = if has_gap { later[0].step.requires } else { ClientRequirement::Upgraded };
        if !has_gap {
            (step.needs_approval, step.follows_deployment) = (true, true);
            "`lockstep release deployed` approves it".clone_into(&mut step.approval_reason);
        }
        steps.push(Draft { statements: tables.statements.clone(), ..draft });
    }

    // A question may stay open for hours, while the new release writes. So each search runs as early as it can.
    let independent = followed.iter().filter(|(follower, _)| !follower.is_dependent);
    steps.extend(independent.flat_map(|(follower, first)| follower.search(first)));
    steps.extend(followed.iter().filter_map(|(follower, first)| follower.comparison(engine, first)));
    for (follower, first) in &followed {
        if follower.is_dependent {
            steps.extend(follower.search(first));
        }
        steps.extend(follower.migration(first, !has_gap));
    }
    steps.extend(parts.keys().filter_map(|part| left_over(&of_part(part))));
    steps.into_iter().map(|draft| if has_gap { draft } else { draft.can_follow_release() }).collect()
}

/// The step that waits while a late row is not migrated.
fn left_over(followed: &[&(&Follower, &Draft)]) -> Option<Draft> {
    let lists =
        Vec::from_iter(followed.iter().filter_map(|(one, first)| Some((one, &one.repetition()?.list, *first))));
    let report = |(follower, list, _): &(&&Follower, &Journal, &Draft)| {
        let rows = format!("SELECT {} FROM {}", list.key_list(), list.sql());
        counted(list.engine, &rows, &format!(" for {}", follower.shown), &by_hand(&rows))
    };
    let claim = "no late row has a changed source, a value that may be converted already, or a write that the server rejects";
    let check = assertion(claim, joined(&lists, " UNION ALL ", report));
    let draft = unrepeatable("check that no late row is left".to_owned(), check)
        .why("A late row may violate a key, have been copied before it changed, or hold a value that is converted already.");
    let statements = lists.iter().flat_map(|(.., first)| first.statements.clone()).collect();
    Some(Draft { statements, ..beside(lists.first()?.2, draft) })
}

/// Conditions on a late row: that a migration writes it, and that it is done with it. One pair for each of [`Repetition::migrate`].
fn answers(list: &Journal) -> [[String; 2]; 2] {
    let state = format!("{}.{STATE}", list.row());
    let is_repeatable = format!("{state} <> {UNREPEATABLE}");
    [[is_repeatable.clone(), is_repeatable.clone()], [format!("{state} = {SURE}"), is_repeatable]]
}
