//! Steps with a statement that refuses to run in a transaction: claim, run each statement, look, confirm.
//!
//! Whatever can run in a transaction does, together with the note that it is done. What remains is recognised as done by what the
//! server says ([`super::doubt`]), or harmless when it is done twice.

use super::analyze;
use super::commits;
use super::connect::meaning;
use super::doubt::{self, ConcurrentIndex};
use super::execute::{run_all, script};
use super::here::Here;
use super::index_name;
use super::kept;
use super::ledger;
use super::lock_mode::LockMode;
use super::logical::publisher::Publisher;
use super::partitions;
use super::small_index;
use super::transaction::{Run, Work, set_lock_timeout};
use crate::decision::{Begin, Decision};
use crate::error::Error;
use crate::ledger::{Reached, State};
use crate::ledger_update::{ClaimRow, Confirm, Decide};
use crate::statement;
use lockstep_core::Engine;
use lockstep_core::in_flight::Measurement;
use lockstep_sql::generator::is_generator;
use lockstep_sql::kept::Call;
use lockstep_sql::session::{is_concurrent, may_need_autocommit};
use lockstep_sql::token::tokens;
use tokio_postgres::error::SqlState;

pub(super) async fn run(run: &mut Run<'_>, statements: &[String]) -> Result<Measurement, Error> {
    commits::check(&run.server.place, &run.client, &run.job.step_name, statements).await?;
    let publisher = Publisher::prepare(run, statements).await?;
    if publisher.is_none() && small_index::try_build(run, statements).await? {
        return Ok(run.measurement(0, 0));
    }
    if let Some(taken) = index_name::taken(run, statements).await?
        && run.write(&Decide).await? == Decision::Run
    {
        return Err(taken);
    }
    let Some(begin) = run.write(&ClaimRow).await? else {
        return Ok(run.measurement(0, 0));
    };
    let Begin { reached, resumed, undoes_unfinished_work } = begin;
    if !resumed && statements.first().is_some_and(|first| !refuses_transactions(first)) {
        // Until the first statement commits, there is nothing to revert.
        let reached = Reached { cursor: Some("0".to_owned()), ..Reached::default() };
        run.write(&Confirm { state: State::Claimed, reached }).await?;
    }
    let done = reached.cursor.and_then(|cursor| cursor.parse().ok()).unwrap_or(0);
    let has_generator = statements.iter().any(|statement| is_generator(statement));
    for (position, statement) in statements.iter().enumerate().skip(done) {
        let in_doubt = undoes_unfinished_work || (resumed && position == done);
        run.attempts.next_transaction();
        let reached = Reached { cursor: Some((position + 1).to_string()), ..Reached::default() };
        let message = publisher.map(|publisher| publisher.message(statement, in_doubt)).unwrap_or_default();
        if let Some(call) = Call::parse(Engine::Postgres, statement) {
            kept::run(run, &call, publisher).await?;
            run.write(&Confirm { state: State::Claimed, reached }).await?;
        } else if is_generator(statement) {
            for generated in partitions::generated(run, statement).await? {
                run.attempts.next_transaction();
                run_one(run, &generated, true).await?;
            }
            run.write(&Note { message, reached }).await?;
        } else if has_generator && partitions::is_for_absent_one(run, statement).await? {
            run.write(&Confirm { state: State::Claimed, reached }).await?;
        } else if refuses_transactions(statement) && !(publisher.is_some() && is_atomic_block(statement)) {
            if !message.is_empty() && statement::begins(&tokens(Engine::Postgres, statement), &["drop"]) {
                // A unique index stops rejecting rows before its drop ends, so subscribers lose it first.
                let reached =
                    Reached { cursor: (position > 0).then(|| position.to_string()), ..Reached::default() };
                run.write(&Note { message: message.clone(), reached }).await?;
            }
            let untouched = Reached { cursor: Some(position.to_string()), ..Reached::default() };
            run_and_note(run, statement, in_doubt, untouched, Note { message, reached }).await?;
        } else {
            // The message commits with the note, so a restart alone puts no subscriber in doubt.
            let script = script(run.server, publisher, std::slice::from_ref(statement), undoes_unfinished_work);
            run.write(&OneStatement { sql: statement, script, reached, in_doubt }).await?;
        }
    }
    run.write(&Confirm { state: run.job.kind.done(), reached: Reached::default() }).await?;
    Ok(run.measurement(0, 0))
}

/// Notes how far the step is, in one transaction with a message to subscribers.
pub(super) struct Note {
    pub(super) message: Vec<String>,
    pub(super) reached: Reached,
}

#[async_trait::async_trait]
impl Work for Note {
    type Output = ();

    fn is_of_the_ledger_only(&self) -> bool {
        true
    }

    async fn run(&self, here: &Here<'_>) -> Result<(), Error> {
        here.run_together(&self.message).await?;
        ledger::write(here, State::Claimed, &self.reached).await
    }
}

/// A statement together with the note that it is done.
struct OneStatement<'a> {
    sql: &'a str,
    /// The statement within its [`script`].
    script: Vec<String>,
    reached: Reached,
    in_doubt: bool,
}

#[async_trait::async_trait]
impl Work for OneStatement<'_> {
    type Output = ();

    fn lock_mode(&self) -> Option<LockMode> {
        LockMode::of(&[self.sql])
    }

    async fn run(&self, here: &Here<'_>) -> Result<(), Error> {
        run_all(here, &self.script, self.in_doubt).await?;
        // Refuses a stale fence. The ledger stays free while the statement runs, which may take long.
        ledger::write(here, State::Claimed, &self.reached).await
    }
}

/// True for a block of the planner that does not commit. It may swap columns, so a publisher sends it in the same transaction.
fn is_atomic_block(sql: &str) -> bool {
    let tokens = tokens(Engine::Postgres, sql);
    commits::is_planned_loop(&tokens) && !tokens.iter().any(commits::literal_commits)
}

/// True for what the server may run outside of transactions only.
fn refuses_transactions(sql: &str) -> bool {
    may_need_autocommit(sql) || commits::is_planned_loop(&tokens(Engine::Postgres, sql))
}

/// Runs a statement outside a transaction, and notes that it is `done`.
///
/// If the name of an index was taken while the statement waited, the ledger goes back to `untouched`. See [`index_name`].
pub(super) async fn run_and_note(
    run: &mut Run<'_>,
    sql: &str,
    in_doubt: bool,
    untouched: Reached,
    done: Note,
) -> Result<(), Error> {
    let index = doubt::concurrent_index(sql);
    let result = run_one(run, sql, in_doubt).await;
    run.attempts.next_transaction();
    if let (Err(Error::Statement { .. }), Some(index)) = (&result, &index)
        && index_name::is_taken(run, index).await?
    {
        run.write(&Confirm { state: State::Claimed, reached: untouched }).await?;
    }
    result?;

    run.write(&done).await?;
    if let Some(index) = index {
        analyze::index(run, &index).await;
    }
    Ok(())
}

/// Runs one statement until it had its locks. From the second attempt on, the one before may have left something.
pub(super) async fn run_one(run: &mut Run<'_>, sql: &str, in_doubt: bool) -> Result<(), Error> {
    let is_concurrent = is_concurrent(sql);
    if is_concurrent {
        // The short timeout would only throw the work of the build away again and again: it counts each wait for an old transaction.
        set_lock_timeout(&run.client, &run.server.place, run.job.patience.concurrent_wait_max).await?;
    }
    let done = until_done(run, sql, is_concurrent, in_doubt).await;
    if is_concurrent && done.is_ok() {
        set_lock_timeout(&run.client, &run.server.place, run.job.patience.lock_timeout).await?;
    }
    done
}

async fn until_done(run: &mut Run<'_>, sql: &str, is_concurrent: bool, mut in_doubt: bool) -> Result<(), Error> {
    let lock_mode = if is_concurrent { None } else { LockMode::of(&[sql]) };
    run.go_on().await?;
    loop {
        run.wait_for_holders(lock_mode).await?;
        run.attempts.begin();
        match run.alone(attempt(run, sql, in_doubt)).await {
            Err(Error::Busy { .. }) => run.pause().await?,
            result => return result,
        }
        in_doubt = true;
    }
}

async fn attempt(run: &Run<'_>, sql: &str, in_doubt: bool) -> Result<(), Error> {
    if in_doubt
        && let Some(index) = doubt::concurrent_index(sql)
        && is_built(run, &index).await?
    {
        return Ok(());
    }
    match run.client.execute(sql, &[]).await {
        Ok(_) => Ok(()),
        Err(error) if in_doubt && doubt::is_done(sql, &error) => {
            tracing::info!(database = run.server.place, statement = sql, "nothing to do for a statement in doubt");
            Ok(())
        }
        Err(error) => match doubt::rest_of_detach(sql, &error).filter(|_| in_doubt) {
            Some(rest) => {
                run.client.batch_execute(&rest).await.map_err(|error| meaning(&run.server.place, &rest, &error))
            }
            None => Err(clean_up_after(run, sql, &error).await),
        },
    }
}

/// What the error means. A build that failed leaves an invalid index, which can reject writes and which no revert expects: it is dropped.
async fn clean_up_after(run: &Run<'_>, sql: &str, error: &tokio_postgres::Error) -> Error {
    let failure = meaning(&run.server.place, sql, error);
    // An index that had the name before is not ours.
    let has_built = matches!(failure, Error::Statement { .. }) && error.code() != Some(&SqlState::DUPLICATE_TABLE);
    match doubt::concurrent_index(sql).filter(|_| has_built) {
        Some(index) => is_built(run, &index).await.err().unwrap_or(failure),
        None => failure,
    }
}

/// True when the index is there and valid. One whose build stopped half-way is dropped, so that it can be built again.
async fn is_built(run: &Run<'_>, index: &ConcurrentIndex) -> Result<bool, Error> {
    let sql = "SELECT format('%I.%I', n.nspname, c.relname), i.indisvalid FROM pg_index i
               JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_namespace n ON n.oid = c.relnamespace
               WHERE c.relname = $1 AND i.indrelid = to_regclass($2)";
    let found = run.client.query_opt(sql, &[&index.name, &index.table]).await;
    let Some(row) = found.map_err(|error| meaning(&run.server.place, sql, &error))? else {
        return Ok(false);
    };
    let (name, valid): (String, bool) = (row.get(0), row.get(1));
    if !valid {
        let drop = format!("DROP INDEX CONCURRENTLY {name}");
        run.client.execute(&drop, &[]).await.map_err(|error| meaning(&run.server.place, &drop, &error))?;
    }
    Ok(valid)
}

#[cfg(test)]
mod tests {
    use super::refuses_transactions;

    #[test]
    fn what_can_run_in_a_transaction_does() {
        for (sql, refuses) in [
            ("CREATE INDEX CONCURRENTLY a ON t (b)", true),
            ("alter table t detach partition p concurrently", true),
            ("VACUUM t", true),
            ("ALTER TABLE t VALIDATE CONSTRAINT c", false),
            ("UPDATE t SET a = a + 1", false),
            ("CALL p()", false),
            ("DO 'BEGIN COMMIT; END'", false),
            ("DO $lockstep$BEGIN COMMIT; END$lockstep$", true),
            ("ALTER TYPE mood ADD VALUE 'x'", false),
        ] {
            assert_eq!(refuses_transactions(sql), refuses, "{sql}");
        }
    }
}
