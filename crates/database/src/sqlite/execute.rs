//! Executing and reverting.

use super::analyze::Unanalysed;
use super::ledger;
use super::session::{Here, Session};
use super::{Sqlite, backfill, kept, preflight, qualified_columns};
use crate::as_written::File;
use crate::control::Control;
use crate::decision::{self, Begin, Decision, decide};
use crate::error::{Error, beginning};
use crate::guard;
use crate::job::Job;
use crate::ledger::{Reached, State};
use crate::retry::Attempts;
use crate::statement::{self, check_statements};
use lockstep_core::Engine;
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use lockstep_core::step::{Action, Assertion};
use lockstep_sql::guard::Form;
use lockstep_sql::kept::Call;
use lockstep_sql::token::tokens;
use rusqlite::OptionalExtension as _;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// What one job works with.
pub(super) struct Run<'a> {
    pub(super) session: Session,
    pub(super) job: Arc<Job>,
    pub(super) attempts: Attempts<'a>,
    pub(super) progress: &'a watch::Sender<Progress>,
    pub(super) cancel: &'a CancellationToken,
}

impl Run<'_> {
    /// One write transaction.
    pub(super) async fn write<T: Send + 'static>(
        &mut self,
        work: impl Fn(&Here<'_>, &Job) -> Result<T, Error> + Clone + Send + 'static,
    ) -> Result<T, Error> {
        let job = Arc::clone(&self.job);
        self.session
            .write(&mut self.attempts, &self.job.step_name, self.cancel, move |here| work(here, &job))
            .await
    }

    /// Waits while the job is held.
    pub(super) async fn go_on(&mut self) -> Result<(), Error> {
        self.attempts.go_on(self.session.place(), &self.job.step_name).await
    }

    pub(super) fn measurement(&self, rows: u64, batches: u64) -> Measurement {
        self.attempts.measurement(rows, batches)
    }
}

pub(super) async fn execute(
    database: &Sqlite,
    job: &Job,
    progress: &watch::Sender<Progress>,
    control: &Control,
) -> Result<Measurement, Error> {
    let kept = control.kept_session.take(job);
    let has_state = kept.is_some();
    let mut run = Run {
        session: if let Some(session) = kept { session } else { database.session().await? },
        attempts: Attempts::new(&job.patience, control, progress),
        job: Arc::new(job.clone()),
        progress,
        cancel: &control.cancel,
    };
    if job.runs_as_written() {
        let mut file = File::new(Engine::Sqlite, &database.place, job, has_state);
        let outcome = file.run(&mut run).await.map(|()| run.measurement(0, 0));
        if file.needs_session() {
            control.kept_session.keep(job, run.session);
        }
        return outcome;
    }
    if decision::may_need_nothing(job) && !run.write(decide_and_record).await?.is_due() {
        return Ok(run.measurement(0, 0));
    }
    match &job.action {
        Action::Nothing => one_transaction(&mut run, Vec::new()).await,
        Action::Statements { statements, transactional: true } => {
            one_transaction(&mut run, statements.clone()).await
        }
        Action::Statements { statements, transactional: false } => one_by_one(&mut run, statements).await,
        Action::Backfill(backfill) => backfill::run(&mut run, backfill).await,
        Action::Assert { assertions } => {
            preflight::assert_all(&mut run.session, assertions, run.cancel).await?;
            one_transaction(&mut run, Vec::new()).await
        }
    }
}

/// Writes the row at once if there is nothing to run.
fn decide_and_record(here: &Here<'_>, job: &Job) -> Result<Decision, Error> {
    let decision = decide(here.place, job, ledger::found(here, job)?)?;
    if decision == Decision::RecordOnly {
        ledger::write(here, job, job.kind.done(), &Reached::default())?;
    }
    Ok(decision)
}

/// Statements, ledger row and fence check together.
pub(super) async fn one_transaction(run: &mut Run<'_>, statements: Vec<String>) -> Result<Measurement, Error> {
    check_statements(&run.job.step_name, &statements, Engine::Sqlite)?;
    if !statements.is_empty() {
        run.go_on().await?;
    }
    let cancel = run.cancel.clone();
    let rows = run
        .write(move |here, job| {
            let decision = decide(here.place, job, ledger::found(here, job)?)?;
            let rows = match &decision {
                Decision::AlreadyDone => return Ok(0),
                Decision::RecordOnly => 0,
                Decision::Run | Decision::Resume(_) => {
                    run_all(here, &statements, &cancel, decision.undoes_unfinished_work(job))?
                }
            };
            let reached = Reached { rows_done: rows, rows_written: rows, ..Reached::default() };
            ledger::write(here, job, job.kind.done(), &reached).map(|()| rows)
        })
        .await?;
    Ok(run.measurement(rows, 0))
}

fn run_all(
    here: &Here<'_>,
    statements: &[String],
    cancel: &CancellationToken,
    undoes_unfinished_work: bool,
) -> Result<u64, Error> {
    let is_long = statements.iter().any(|statement| drops_a_table(statement) || builds_an_index(statement));
    let unanalysed = is_long.then(|| Unanalysed::find(here)).flatten();
    let mut rows = 0;
    for statement in statements {
        if cancel.is_cancelled() {
            return Err(Error::Cancelled { database: here.place.to_owned(), what: beginning(statement) });
        }
        if !qualified_columns::rename(here.connection, statement)
            .map_err(|error| here.meaning(statement, &error))?
        {
            rows += run_unless_undone(here, statement, undoes_unfinished_work)?;
        }
        if here.connection.is_autocommit() {
            return Err(Error::Engine {
                database: here.place.to_owned(),
                reason: format!("`{}` ended the transaction", beginning(statement)),
            });
        }
    }
    if statements.iter().any(|statement| drops_a_table(statement)) {
        check_foreign_keys(here, statements)?;
    }
    if let Some(unanalysed) = unanalysed {
        unanalysed.analyze_new(here)?;
    }
    Ok(rows)
}

/// A revert of work that did not get to its end may be asked to drop what was never made: that is done already.
fn run_unless_undone(here: &Here<'_>, statement: &str, undoes_unfinished_work: bool) -> Result<u64, Error> {
    match run_one(here, statement) {
        Err(Error::Statement { message, .. }) if undoes_unfinished_work && is_undone(statement, &message) => {
            tracing::info!(database = here.place, statement, "nothing to do for a statement in doubt");
            Ok(0)
        }
        result => result,
    }
}

/// The engine has no code of its own for a missing object, only this text.
fn is_undone(statement: &str, message: &str) -> bool {
    let drops = tokens(Engine::Sqlite, statement).iter().any(|token| token.is_word("drop"));
    drops && message.contains("no such ")
}

/// Runs one statement to its end; the number of rows that it changed.
pub(super) fn run_one(here: &Here<'_>, statement: &str) -> Result<u64, Error> {
    if Form::of(Engine::Sqlite, statement) == Some(Form::Query) {
        let row = here.connection.query_row(statement, (), |row| Ok((row.get(0)?, row.get(1)?))).optional();
        return guard::verdict(here.place, row.map_err(|error| here.meaning(statement, &error))?).map(|()| 0);
    }
    if let Some(call) = Call::parse(Engine::Sqlite, statement) {
        return kept::run_here(here, &call).map(|()| 0);
    }
    let run = || -> rusqlite::Result<u64> {
        let changes_before = here.connection.total_changes();
        let mut prepared = here.connection.prepare(statement)?;
        let mut rows = prepared.raw_query();
        while rows.next()?.is_some() {}
        Ok(here.connection.total_changes() - changes_before)
    };
    run().map_err(|error| here.meaning(statement, &error))
}

fn drops_a_table(statement: &str) -> bool {
    statement::begins(&tokens(Engine::Sqlite, statement), &["drop", "table"])
}

fn builds_an_index(statement: &str) -> bool {
    let tokens = tokens(Engine::Sqlite, statement);
    statement::begins(&tokens, &["create", "index"]) || statement::begins(&tokens, &["create", "unique", "index"])
}

/// Foreign keys are off while a table is rebuilt, so what they promise is checked before the commit. Only the keys from and to the
/// tables that the statements name count: any other orphan was there before.
fn check_foreign_keys(here: &Here<'_>, statements: &[String]) -> Result<(), Error> {
    let words = statements.iter().flat_map(|statement| tokens(Engine::Sqlite, statement));
    let names = BTreeSet::from_iter(
        words.map(|word| lockstep_sql::literal(Engine::Sqlite, &lockstep_sql::unquoted(&word.text))),
    );
    let names = Vec::from_iter(names).join(", ");
    let assertion = Assertion {
        name: "every foreign key points at a row".to_owned(),
        violations_query: format!(
            "SELECT * FROM pragma_foreign_key_check WHERE \"table\" COLLATE NOCASE IN ({names}) OR parent COLLATE NOCASE IN ({names})"
        ),
        names_remedies: false,
    };
    let violation = preflight::violation(here, &assertion)?;
    violation.map_or(Ok(()), |violation| Err(violation.into_error(here.place)))
}

/// Claim, run each statement alone, confirm.
async fn one_by_one(run: &mut Run<'_>, statements: &[String]) -> Result<Measurement, Error> {
    check_statements(&run.job.step_name, statements, Engine::Sqlite)?;
    let Some(Begin { reached, undoes_unfinished_work, .. }) = claim_row(run).await? else {
        return Ok(run.measurement(0, 0));
    };
    let done = reached.cursor.and_then(|cursor| cursor.parse().ok()).unwrap_or(0);
    for (position, statement) in statements.iter().enumerate().skip(done) {
        let reached = Reached { cursor: Some((position + 1).to_string()), ..Reached::default() };
        run.attempts.next_transaction();
        run.go_on().await?;
        if let Some(call) = Call::parse(Engine::Sqlite, statement) {
            Box::pin(crate::kept::run(run, &call)).await?;
            confirm(run, None, reached, State::Claimed).await?;
        } else if refuses_transactions(statement) {
            run_alone(run, statement.clone()).await?;
            confirm(run, None, reached, State::Claimed).await?;
        } else {
            let recorded = Recorded { statement: statement.clone(), undoes_unfinished_work };
            confirm(run, Some(recorded), reached, State::Claimed).await?;
        }
    }
    let state = run.job.kind.done();
    confirm(run, None, Reached::default(), state).await?;
    Ok(run.measurement(0, 0))
}

/// Nearly every statement of SQLite can stand in the transaction that records it. These cannot, and may be run twice.
fn refuses_transactions(statement: &str) -> bool {
    let tokens = tokens(Engine::Sqlite, statement);
    ["vacuum", "pragma", "attach", "detach"].iter().any(|word| statement::begins(&tokens, &[word]))
}

pub(super) async fn run_alone(run: &mut Run<'_>, statement: String) -> Result<(), Error> {
    run.write(ledger::check_fence).await?;
    loop {
        run.attempts.begin();
        let alone = statement.clone();
        let result = run
            .session
            .run(run.cancel, move |connection, place| run_one(&Here { place, connection }, &alone).map(|_| ()))
            .await;
        match result {
            Err(Error::Busy { database, .. }) => run.attempts.pause(&database, &run.job.step_name).await?,
            result => return result,
        }
    }
}

/// A statement that stands in the transaction that records it.
#[derive(Clone)]
struct Recorded {
    statement: String,
    undoes_unfinished_work: bool,
}

/// Records how far the job is, together with the statement that got it there, if that can stand in a transaction.
async fn confirm(
    run: &mut Run<'_>,
    recorded: Option<Recorded>,
    reached: Reached,
    state: State,
) -> Result<(), Error> {
    run.write(move |here, job| {
        ledger::check_fence(here, job)?;
        if let Some(Recorded { statement, undoes_unfinished_work }) = &recorded {
            run_unless_undone(here, statement, *undoes_unfinished_work)?;
        }
        ledger::write(here, job, state, &reached)
    })
    .await
}

/// Writes the claimed row; where earlier work in the same direction stopped. `None`: nothing is left to do.
pub(super) async fn claim_row(run: &mut Run<'_>) -> Result<Option<Begin>, Error> {
    run.write(|here, job| {
        let begin = decide_and_record(here, job)?.begin(job);
        if let Some(begin) = &begin {
            ledger::write(here, job, State::Claimed, &begin.reached)?;
        }
        Ok(begin)
    })
    .await
}
