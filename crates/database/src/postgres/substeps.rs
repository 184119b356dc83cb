//! Executes a [merged step](lockstep_core::substep). Each substep commits together with its note in the ledger, so a restart repeats
//! nothing, and a revert skips the substeps that have not begun.

use super::execute::{only_define, run_all, script};
use super::here::Here;
use super::lock_mode::LockMode;
use super::logical::publisher::Publisher;
use super::one_by_one::{self, Note};
use super::schemas::shared_writes;
use super::transaction::{Run, Work};
use super::{analyze, commits, doubt, index_name, kept, ledger, lookout, pipeline, small_index};
use crate::decision::Decision;
use crate::error::Error;
use crate::job::Job;
use crate::ledger::{Reached, State};
use crate::ledger_update::OpenLedger as _;
use lockstep_core::Engine;
use lockstep_core::in_flight::Measurement;
use lockstep_sql::kept::Call;
use lockstep_sql::session::is_concurrent;

/// The step's last commit waits for the disk and for standbys, and so covers the earlier ones.
const COMMIT_LAZILY: &str = "SET LOCAL synchronous_commit = off";

pub(super) async fn run(run: &mut Run<'_>, statements: &[String]) -> Result<Measurement, Error> {
    commits::check(&run.server.place, &run.client, &run.job.step_name, statements).await?;
    let publisher = Publisher::prepare(run, statements).await?;
    let substeps = split(run.job, statements).ok_or_else(|| Error::InvalidAction {
        step: run.job.step_name.clone(),
        reason: "its substeps do not match its statements".to_owned(),
    })?;

    let mut waited_for = None;
    loop {
        run.go_on().await?;
        match run.try_write(&Chain { substeps: &substeps, publisher, waited_for: waited_for.take() }).await {
            Ok(Stop::Done) => break,
            Ok(Stop::TableInUse { at }) => {
                run.wait_for_holders_of(&substeps[at].targets, substeps[at].lock_mode()).await?;
                waited_for = Some(at);
            }
            Ok(Stop::Concurrent(position)) => {
                run_concurrently(run, &substeps[position.done].statements[0], position, publisher).await?;
            }
            Ok(Stop::Call { at, call }) => {
                // Without the claim, the triggers that an interrupted call leaves would count as drift.
                run.write(&Note { message: Vec::new(), reached: Position::after(at).reached() }).await?;
                kept::run(run, &call, publisher).await?;
                run.write(&Note { message: Vec::new(), reached: Position::after(at + 1).reached() }).await?;
            }
            Err(Error::Busy { .. }) => run.pause().await?,
            Err(error) => return Err(error),
        }
    }
    analyze::retyped(run, statements).await;
    Ok(run.measurement(0, 0))
}

async fn run_concurrently(
    run: &mut Run<'_>,
    sql: &str,
    Position { done, is_in_doubt }: Position,
    publisher: Option<Publisher<'_>>,
) -> Result<(), Error> {
    if !is_in_doubt && let Some(taken) = index_name::taken(run, &[sql.to_owned()]).await? {
        return Err(taken);
    }
    let (index, begun) = (doubt::concurrent_index(sql), Position { done, is_in_doubt: true });
    let message = publisher.map(|publisher| publisher.message(sql, is_in_doubt)).unwrap_or_default();
    // A unique index stops rejecting rows before its drop ends, so subscribers lose it first.
    let early_message = if index.is_none() { message.clone() } else { Vec::new() };
    run.write(&Note { message: early_message, reached: begun.reached() }).await?;
    let note = Note { message, reached: Position::after(done + 1).reached() };
    one_by_one::run_and_note(run, sql, is_in_doubt, Position::after(done).reached(), note).await
}

struct Substep<'a> {
    statements: &'a [String],
    targets: Vec<String>,
}

impl Substep<'_> {
    fn lock_mode(&self) -> Option<LockMode> {
        LockMode::of(&Vec::from_iter(self.statements.iter().map(String::as_str)))
    }
}

fn split<'a>(job: &Job, mut statements: &'a [String]) -> Option<Vec<Substep<'a>>> {
    let mut substeps = Vec::new();
    for counted in &job.substeps {
        let targets = counted.targets.iter().filter_map(|at| job.targets.get(*at as usize).cloned());
        substeps.push(Substep {
            statements: statements.split_off(..counted.forward as usize)?,
            // A rehearsal's job has none.
            targets: targets.collect(),
        });
    }
    statements.is_empty().then_some(substeps)
}

/// How far a job is. The ledger has it as `3` or `3 begun`.
#[derive(Clone, Copy)]
struct Position {
    done: usize,
    /// True: the next substep runs outside a transaction, and may have had its effect.
    is_in_doubt: bool,
}

impl Position {
    const BEGUN: &str = " begun";

    fn after(done: usize) -> Self {
        Self { done, is_in_doubt: false }
    }

    /// `None` when there is nothing to run.
    async fn read(mut here: &Here<'_>) -> Result<Option<Self>, Error> {
        let row = match here.decide().await? {
            Decision::AlreadyDone | Decision::RecordOnly => return Ok(None),
            Decision::Run => return Ok(Some(Self::after(0))),
            Decision::Resume(row) => row,
        };
        let cursor = row.cursor.unwrap_or_default();
        let is_in_doubt = cursor.ends_with(Self::BEGUN);
        let done = cursor.trim_end_matches(Self::BEGUN).parse::<usize>().ok();
        let untouched =
            done.and_then(|done| here.job.substeps.len().checked_sub(done)?.checked_sub(is_in_doubt.into()));
        let (done, untouched) = done.zip(untouched).ok_or_else(|| Error::DamagedLedger {
            database: here.server.place.clone(),
            reason: format!("version {} has no substep `{cursor}`", row.version),
        })?;
        // A revert runs backwards, so the untouched substeps are its first ones.
        Ok(Some(Self { done: if row.kind == here.job.kind { done } else { untouched }, is_in_doubt }))
    }

    fn reached(self) -> Reached {
        let suffix = if self.is_in_doubt { Self::BEGUN } else { "" };
        Reached { cursor: Some(format!("{}{suffix}", self.done)), ..Reached::default() }
    }
}

/// Runs substeps from the ledger's position on, until one has to wait. Each commit opens the next transaction, so a substep
/// costs two round trips.
struct Chain<'a> {
    substeps: &'a [Substep<'a>],
    publisher: Option<Publisher<'a>>,
    /// The substep whose tables have just been found free of long transactions.
    waited_for: Option<usize>,
}

/// Why a chain has ended.
enum Stop {
    Done,
    TableInUse { at: usize },
    Concurrent(Position),
    Call { at: usize, call: Call },
}

#[async_trait::async_trait]
impl Work for Chain<'_> {
    type Output = Stop;

    const BEGINS_ITSELF: bool = true;

    fn may_write_shared(&self, _here: &Here<'_>) -> bool {
        false
    }

    async fn run(&self, here: &Here<'_>) -> Result<Stop, Error> {
        let Some(mut position) = Position::read(here).await? else { return Ok(Stop::Done) };
        let _prepared = ledger::PreparedWrite::for_now(here).await?;
        while position.done < self.substeps.len() {
            if let Some(stop) = self.try_substep(here, position).await? {
                let discard_note = "ROLLBACK; BEGIN";
                let discarded = here.client.batch_execute(discard_note).await;
                return discarded.map(|()| stop).map_err(|error| here.meaning(discard_note, &error));
            }
            position = Position::after(position.done + 1);
        }
        ledger::finish_with(here, &[]).await.map(|_| Stop::Done)
    }
}

impl Chain<'_> {
    /// Commits the next substep, or returns why it cannot run yet.
    async fn try_substep(&self, here: &Here<'_>, position: Position) -> Result<Option<Stop>, Error> {
        let (at, next) = (position.done, Position::after(position.done + 1).reached());
        let Substep { statements, targets } = &self.substeps[at];
        if let [sql] = statements
            && let Some(call) = Call::parse(Engine::Postgres, sql)
        {
            return Ok(Some(Stop::Call { at, call }));
        }
        let note = ledger::write(here, State::Claimed, &next);
        let lazily = |statements: &[String]| [&[COMMIT_LAZILY.to_owned()], statements].concat();

        if let [sql] = statements
            && is_concurrent(sql)
        {
            let may_be_direct = here.server.is_tenant() && self.publisher.is_none() && !position.is_in_doubt;
            if let Some(index) = doubt::concurrent_index(sql).filter(|_| may_be_direct)
                && let (true, ()) = pipeline::both(small_index::is_tiny(here, &index.table), note).await?
                && here.run_and_commit(&lazily(&small_index::statements(here, sql, &index.table))).await.is_ok()
            {
                return Ok(None);
            }
            return Ok(Some(Stop::Concurrent(position)));
        }

        let is_in_use = async {
            Ok(!here.server.free_tables.include(targets)
                && lookout::is_any_held(&here.server.place, here.client, targets).await?)
        };
        if pipeline::both(is_in_use, note).await?.0 && self.waited_for != Some(at) {
            return Ok(Some(Stop::TableInUse { at }));
        }
        let script = lazily(&script(here.server, self.publisher, statements, false));
        if only_define(statements) && !statements.iter().any(|sql| shared_writes::are_possible(here, sql)) {
            here.run_and_commit(&script).await?;
        } else {
            run_all(here, &script, false).await?;
            shared_writes::refuse(here).await?;
            here.run_and_commit(&[]).await?;
        }
        Ok(None)
    }
}
