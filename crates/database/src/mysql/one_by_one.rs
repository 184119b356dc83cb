//! Statements that commit by themselves: claim, note what the schema is, run, note that it is done.
//!
//! The claimed row says how many statements are done, and, while one that commits by itself is running, the fingerprint of the
//! schema before it. After a crash the schema tells: it is still that one, so the statement had no effect (a server undoes or
//! finishes what it was at when it died), or it is another, so the statement is done. What the agent left running is over before
//! anybody looks ([`super::claim::run_alone`]). Statements of which the schema does not tell are harmless when done twice (`ANALYZE`,
//! a comment, a column's place) or refused ([`super::statement::check`]). A [`Section`] counts as one statement, and finds out by itself what is
//! left of it. Guards count as a part of the statement that follows them.

mod guarded;

use super::definer;
use super::doubt;
use super::gap::run_or_queue;
use super::introspect;
use super::kept;
use super::ledger;
use super::log_copy;
use super::statement;
use super::transaction::{Here, Run, Work, refuse_several};
use super::under_lock::Section;
use super::zero_dates;
use crate::decision::Begin;
use crate::error::Error;
use crate::job::Kind;
use crate::ledger::{Reached, Row, State};
use crate::ledger_update::{ClaimRow, Confirm};
use guarded::Snapshot;
use lockstep_core::Engine;
use lockstep_core::in_flight::Measurement;
use lockstep_sql::log_copy::Call;
use lockstep_sql::session::begins_with_any;
use mysql_async::prelude::Queryable as _;

/// In the place of a fingerprint, and equal to none.
const UNKNOWN: &str = "unknown";

/// Where a list of statements stands, as the ledger keeps it: `2`, or `2 <fingerprint>` while the third is running.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Cursor {
    done: usize,
    before: Option<String>,
}

impl Cursor {
    fn parse(text: Option<&str>) -> Option<Self> {
        let Some(text) = text else { return Some(Self::default()) };
        let (done, before) = match text.split_once(' ') {
            Some((done, before)) => (done, Some(before.to_owned())),
            None => (text, None),
        };
        Some(Self { done: done.parse().ok()?, before })
    }

    fn reached(&self) -> Reached {
        let cursor = match &self.before {
            Some(before) => format!("{} {before}", self.done),
            None => self.done.to_string(),
        };
        Reached { cursor: Some(cursor), ..Reached::default() }
    }
}

pub(super) async fn run(run: &mut Run<'_>, statements: &[String]) -> Result<Measurement, Error> {
    let Some(begin) = run.write(&ClaimRow).await? else {
        return Ok(run.measurement(0, 0));
    };
    let Begin { reached, undoes_unfinished_work, .. } = begin;
    let mut cursor = Cursor::parse(reached.cursor.as_deref()).ok_or_else(|| Error::DamagedLedger {
        database: run.server.place.clone(),
        reason: format!("the cursor of version {} is not readable", run.job.version),
    })?;
    let alters_table = |sql: &String| begins_with_any(Engine::Mysql, sql, &["alter table"]);
    if run.server.engine == Engine::Mysql && statements.iter().skip(cursor.done).any(alters_table) {
        run.await_older_snapshots().await?;
    }
    let section_at = |position: usize| Section::at(statements.get(position..)?);
    let interrupted_at = cursor.before.is_some().then_some(cursor.done);
    let guards_at = |position: usize| statement::leading_guards(statements.get(position..).unwrap_or_default());
    let running = cursor.done + guards_at(cursor.done).len();
    if let Some(before) = cursor.before.take()
        && before != UNKNOWN
        && section_at(running).is_none()
        && fingerprint(run).await? != before
    {
        if let Some(left) = statements.get(running).and_then(|sql| statement::drop_what_is_left(sql)) {
            run_one(run, &left, None, true).await?;
        }
        tracing::info!(database = run.server.place, statement = running + 1, "done before the agent stopped");
        cursor.done = running + 1;
    }
    // The session of the earlier attempt is gone, and its settings with it.
    for sql in statements.iter().take(cursor.done).filter(|sql| statement::is_session_setting(sql)) {
        run.alone(sql).await?;
    }
    let mut next = cursor.done;
    loop {
        let (position, guards) = (next, guards_at(next));
        // A call runs its guard itself, unless it is done already.
        let call = statements.get(next + guards.len()).and_then(|sql| Call::parse(sql));
        if interrupted_at.is_some() && !guards.is_empty() && call.is_none() {
            // Whoever fixes what a guard finds changes the schema: that must not look as if the interrupted statement had been done.
            let reached = Cursor { done: position, before: None }.reached();
            run.write(&Confirm { state: State::Claimed, reached }).await?;
        }
        for guard in guards.iter().filter(|_| call.is_none()) {
            run.pass(guard).await?;
        }
        next += guards.len();
        let Some(sql) = statements.get(next) else { break };
        let section = section_at(next);
        next += section.as_ref().map_or(1, Section::len);
        run.attempts.next_transaction();
        if let Some(call) = call {
            // It finds out by itself what is left to do, and its revert must always run.
            let reached = Cursor { done: position, before: Some(UNKNOWN.to_owned()) }.reached();
            run.write(&Confirm { state: State::Claimed, reached }).await?;
            Box::pin(log_copy::run(run, &call, guards.last())).await?;
            continue;
        }
        if let Some(call) = kept_call(sql) {
            kept::run(run, &call).await?;
            run.write(&Confirm { state: State::Claimed, reached: Cursor { done: next, before: None }.reached() })
                .await?;
            continue;
        }
        if statement::is_transactional(sql) {
            run.write(&OneStatement { sql, position: next - 1, undoes_unfinished_work }).await?;
            continue;
        }
        let before = Some(fingerprint(run).await?);
        let claimed = Cursor { done: position, before };
        run.write(&Confirm { state: State::Claimed, reached: claimed.reached() }).await?;
        // No schema shows a table whose rows are being kept, so none tells whether its drop is done.
        let follows_call = statements[..position].last().and_then(|sql| kept_call(sql)).is_some();
        let may_be_done = undoes_unfinished_work || (follows_call && interrupted_at == Some(position));
        let result = match &section {
            Some(section) => section.run(run, undoes_unfinished_work || interrupted_at == Some(position)).await,
            None => run_one(run, sql, guards.last(), may_be_done).await,
        };
        if let Err(error) = &result
            && section.is_none()
            && had_no_effect(sql, error)
        {
            // Whoever fixes what it failed on changes the schema: that must not look as if the statement had been done. The
            // statement's own error is what counts.
            let reached = Cursor { done: position, before: None }.reached();
            let _ = run.write_once(&Confirm { state: State::Claimed, reached }).await;
        }
        result?;
        let done = Cursor { done: next, before: None };
        run.write(&Confirm { state: State::Claimed, reached: done.reached() }).await?;
    }
    run.write(&Confirm { state: run.job.kind.done(), reached: Reached::default() }).await?;
    Ok(run.measurement(0, 0))
}

fn kept_call(sql: &str) -> Option<lockstep_sql::kept::Call> {
    lockstep_sql::kept::Call::parse(Engine::Mysql, sql)
}

/// Finds out whether a step that was interrupted at its first statement had any effect, and records it as reverted if not.
/// Its revert must not run then: one that exchanges two names would succeed all the same.
pub(super) async fn revert_if_untouched(run: &mut Run<'_>, row: &Row) -> Result<bool, Error> {
    let cursor = Cursor::parse(row.cursor.as_deref()).filter(|_| row.kind == Kind::Forward && row.batches == 0);
    let Some(Cursor { done: 0, before }) = cursor else { return Ok(false) };
    if before.is_some() && before != Some(fingerprint(run).await?) {
        return Ok(false);
    }
    run.write(&Confirm { state: State::Reverted, reached: Reached::default() }).await?;
    Ok(true)
}

/// True when a guard has stopped the statement, or the server itself said that it failed. A DROP of a list may have dropped a part of it.
fn had_no_effect(sql: &str, error: &Error) -> bool {
    let is_answer = !matches!(error, Error::ConnectionLost { .. } | Error::Unknown { .. });
    matches!(error, Error::Blocked { .. }) || (is_answer && statement::drop_what_is_left(sql).is_none())
}

/// Of the job's own objects: what other jobs change meanwhile must not look as if this one's statement had been done.
async fn fingerprint(run: &Run<'_>) -> Result<String, Error> {
    Ok(introspect::schema_within(run.server, &run.job.scope)
        .await?
        .hashed()
        .within(&run.job.scope)
        .fingerprint()
        .0)
}

/// Runs one statement until it had its locks. One that was interrupted had no effect. Its `guard` is checked again before each attempt.
async fn run_one(
    run: &mut Run<'_>,
    sql: &str,
    guard: Option<&String>,
    undoes_unfinished_work: bool,
) -> Result<(), Error> {
    run.go_on().await?;
    if undoes_unfinished_work && definer::is_created(run.server, &mut run.connection, sql).await? {
        return Ok(());
    }
    refuse_several(&run.server.place, &mut run.connection, sql).await?;
    definer::note(run.server, &mut run.connection, sql).await?;
    let sql = &definer::put_in(run.server, &mut run.connection, sql).await?;
    loop {
        run.wait_for_holders().await?;
        match attempt(run, sql, guard).await {
            Err(Error::Busy { .. }) => run.pause().await?,
            Err(error) if undoes_unfinished_work && doubt::is_undone(sql, &error) => {
                tracing::info!(database = run.server.place, statement = sql, "nothing to undo");
                return Ok(());
            }
            result => return result.map(drop),
        }
    }
}

async fn attempt(run: &mut Run<'_>, sql: &str, guard: Option<&String>) -> Result<u64, Error> {
    let mut checked = None;
    if let Some(guard) = guard {
        if let Some(table) = guarded::lockable_table(sql) {
            checked = Some(Snapshot::take(run, table).await?);
        }
        run.pass(guard).await?;
    }
    run.attempts.begin();
    if run.server.engine == Engine::Mysql
        && let Some(mode) = zero_dates::mode_for(sql)
    {
        run.alone(&format!("SET @lockstep_dates = @@sql_mode, SESSION sql_mode = {mode}")).await?;
        let result = send(run, sql, checked).await;
        // When that fails, the connection is gone, and so is the mode.
        let _ = run.connection.query_drop("SET SESSION sql_mode = @lockstep_dates").await;
        return result;
    }
    send(run, sql, checked).await
}

/// `checked` is the statement's table as its guard saw it.
async fn send(run: &mut Run<'_>, sql: &str, checked: Option<Snapshot<'_>>) -> Result<u64, Error> {
    match checked {
        Some(table) => table.alter_if_unchanged(run, sql).await,
        None => run_or_queue(run, sql).await,
    }
}

/// A statement together with the note that it is done.
struct OneStatement<'a> {
    sql: &'a str,
    position: usize,
    undoes_unfinished_work: bool,
}

#[async_trait::async_trait]
impl Work for OneStatement<'_> {
    type Output = ();

    async fn run(&self, here: &mut Here<'_>) -> Result<(), Error> {
        ledger::check_fence(here).await?;
        doubt::run(here, self.sql, self.undoes_unfinished_work).await?;
        let done = Cursor { done: self.position + 1, before: None };
        ledger::write(here, State::Claimed, &done.reached()).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_go_to_the_ledger_and_back() {
        for cursor in [Cursor { done: 2, before: None }, Cursor { done: 0, before: Some("abc".to_owned()) }] {
            assert_eq!(Cursor::parse(cursor.reached().cursor.as_deref()), Some(cursor));
        }
        assert_eq!(Cursor::parse(None), Some(Cursor::default()));
        assert_eq!(Cursor::parse(Some("two")), None);
    }
}
