//! Triggers that are exchanged while their table is locked, so that no client sees a state in between.
//!
//! Only the wait for the lock is watched and can be cancelled. What follows is sent in one piece, which the server finishes although the agent
//! has died or hangs. The ledger cannot be written meanwhile, so after a failure the table's triggers tell what is left to do.
//!
//! The last `CREATE TRIGGER` must end its piece: MySQL would keep the semicolon in the body, and a dump with it cannot be restored. So the
//! rest is a second piece, and a [`Deputy`] has it too.

use super::connect::{code, meaning};
use super::definer::{self, TriggerStatement};
use super::lookout::GONE_ALREADY;
use super::sessions;
use super::sql::{literal, tokens};
use super::statement::is_session_setting;
use super::transaction::{self, Run};
use crate::error::Error;
use lockstep_sql::{Kind, Piece};
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;

/// With a connection's id, a named lock that is held as long as the table is.
const MARK: &str = "lockstep.under_lock.";

/// Changes nothing, but waits for a running backup, as any DDL statement does. `LOCK TABLES` does not, and clients would wait with the agent.
pub(super) const AFTER_BACKUP: &str = "DROP TABLE IF EXISTS lockstep_no_such_table";

/// An interruption that was meant for the wait can arrive after it.
const TRIES: u32 = 3;

/// How long clients may wait for the deputy to queue up.
const DEPUTY_WAIT_MAX: Duration = Duration::from_millis(250);

/// `LOCK TABLES name WRITE`, statements that create or drop its triggers or set the session, and `UNLOCK TABLES`.
pub(super) struct Section<'a> {
    lock: &'a str,
    table: String,
    inside: &'a [String],
}

impl<'a> Section<'a> {
    /// The section that `statements` begin with.
    pub(super) fn at(statements: &'a [String]) -> Option<Self> {
        let (lock, rest) = statements.split_first()?;
        let table = match tokens(lock)[..] {
            [verb, tables, Piece { kind: Kind::Name, text: name, .. }, write]
                if verb.is_word("lock") && tables.is_word("tables") && write.is_word("write") =>
            {
                lockstep_sql::unquoted(name)
            }
            _ => return None,
        };
        let end = rest.iter().position(|sql| TriggerStatement::of(sql).is_none() && !is_session_setting(sql))?;
        rest[end].eq_ignore_ascii_case("UNLOCK TABLES").then_some(Self { lock, table, inside: &rest[..end] })
    }

    /// The number of its statements, the first and the last included.
    pub(super) fn len(&self) -> usize {
        self.inside.len() + 2
    }

    /// Tries until it had the lock. `is_repeated`: any part of it may be done already.
    pub(super) async fn run(&self, run: &mut Run<'_>, mut is_repeated: bool) -> Result<(), Error> {
        run.go_on().await?;
        let mut with_definers = Vec::new();
        for sql in self.inside {
            definer::note(run.server, &mut run.connection, sql).await?;
            with_definers.push(definer::put_in(run.server, &mut run.connection, sql).await?);
        }
        run.alone("SET @lockstep_unlocked_mode = @@sql_mode").await?;
        loop {
            run.wait_for_holders().await?;
            run.attempts.begin();
            let result = self.attempt(run, &with_definers, &mut is_repeated).await;
            let released = release(run, &unlock()).await;
            match result {
                Err(Error::Busy { .. }) => released?,
                result => return result.and(released),
            }
            run.pause().await?;
        }
    }

    async fn attempt(
        &self,
        run: &mut Run<'_>,
        with_definers: &[String],
        is_repeated: &mut bool,
    ) -> Result<(), Error> {
        run.alone(AFTER_BACKUP).await?;
        let (connection, _) = run.server.connect().await?;
        // The server ends the session of an agent that hangs with the lock.
        run.alone(&format!("SET SESSION wait_timeout = 3; {}", self.lock)).await?;
        let deputy = Deputy::start(connection, self);
        let mut tries = 1;
        let result = loop {
            match self.send(run, with_definers, &deputy, std::mem::replace(is_repeated, true)).await {
                Err(Error::Cancelled { .. }) if tries < TRIES => tries += 1,
                result => break result,
            }
        };
        if result.is_err() {
            // It may be gone already.
            let _ = run.connection.query_drop(format!("KILL {}", deputy.id)).await;
        }
        result
    }

    /// How many statements the first piece has.
    fn first_piece(&self) -> usize {
        let creates = |sql: &String| TriggerStatement::of(sql).is_some_and(|statement| statement.body.is_some());
        self.inside.iter().rposition(creates).map_or(0, |last| last + 1)
    }

    async fn send(
        &self,
        run: &mut Run<'_>,
        with_definers: &[String],
        deputy: &Deputy,
        is_repeated: bool,
    ) -> Result<(), Error> {
        let settings: Vec<_> = with_definers.iter().map(|sql| definer::collation_setting(sql)).collect();
        let mut existing = if is_repeated { Some(self.triggers(run).await?) } else { None };
        let mark = format!("DO GET_LOCK(CONCAT('{MARK}', CONNECTION_ID()), 0)");
        let (mut first, mut second) = (vec![&mark[..], "SET SESSION sql_mode = @lockstep_unlocked_mode"], vec![]);
        let first_piece = self.first_piece();
        for (at, (sql, with_definer)) in self.inside.iter().zip(with_definers).enumerate() {
            if existing.as_mut().is_none_or(|existing| is_left(sql, existing)) {
                let piece = if at < first_piece { &mut first } else { &mut second };
                piece.extend(settings[at].as_deref());
                piece.push(with_definer.trim_end().trim_end_matches(';'));
            }
        }
        let end = format!("KILL {}; {}", deputy.id, unlock());
        second.push(&end);
        deputy.is_next(run).await?;
        for piece in [first, second] {
            match run.connection.query_drop(piece.join("\n;")).await {
                // After a long pause the deputy has given up. All before its KILL is done.
                Err(error) if code(&error) == Some(GONE_ALREADY) => {}
                sent => sent.map_err(|error| meaning(&run.server.place, self.lock, &error))?,
            }
        }
        Ok(())
    }

    async fn triggers(&self, run: &mut Run<'_>) -> Result<BTreeSet<String>, Error> {
        let sql = triggers_query("TRIGGER_NAME", &self.table);
        let names: Vec<String> =
            run.connection.query(&sql).await.map_err(|error| meaning(&run.server.place, &sql, &error))?;
        Ok(names.into_iter().collect())
    }
}

/// A second session that waits for the same lock, ahead of all clients. If the agent dies after the first piece, the server gives it the
/// lock, and it runs the second piece. Otherwise it is ended while it waits.
struct Deputy {
    id: u32,
    waiting: JoinHandle<()>,
}

impl Deputy {
    fn start(mut connection: Conn, section: &Section<'_>) -> Self {
        let (first, second) = section.inside.split_at(section.first_piece());
        let created =
            first.last().and_then(|sql| TriggerStatement::of(sql)).map(|last| last.name).unwrap_or_default();
        // Two rows are an error, which skips the rest.
        let only_if_created = format!(
            "SET @lockstep_created = (SELECT 1 UNION ALL SELECT 2 FROM DUAL WHERE {} NOT IN ({}))",
            literal(&created),
            triggers_query("TRIGGER_NAME", &section.table)
        );
        let mut all = vec!["SET SESSION wait_timeout = 1, lock_wait_timeout = 10", section.lock, &only_if_created];
        all.push("SET SESSION lock_wait_timeout = 1");
        all.extend(second.iter().filter(|sql| !is_session_setting(sql)).map(String::as_str));
        all.push("UNLOCK TABLES");
        let (id, all) = (connection.id(), all.join("\n;"));
        let waiting = tokio::spawn(async move {
            let _ = connection.query_drop(all).await;
            let _ = connection.disconnect().await;
        });
        Self { id, waiting }
    }

    /// Returns when it waits for the lock.
    async fn is_next(&self, run: &mut Run<'_>) -> Result<(), Error> {
        let (place, began) = (&run.server.place, Instant::now());
        while !self.waiting.is_finished() && began.elapsed() < DEPUTY_WAIT_MAX {
            let sessions = sessions::list(&mut run.connection)
                .await
                .map_err(|error| meaning(place, "listing sessions", &error))?;
            if sessions.iter().any(|session| session.id == u64::from(self.id) && session.waits_for_table()) {
                return Ok(());
            }
        }
        Err(Error::Busy { database: place.clone(), what: run.job.step_name.clone(), attempts: 1, waited_ms: 0 })
    }
}

/// True when the statement has yet to run on a table with the `existing` triggers, which it then changes. A trigger is not created behind one
/// that is gone: that exchange is finished, or never began.
fn is_left(sql: &str, existing: &mut BTreeSet<String>) -> bool {
    match TriggerStatement::of(sql) {
        None => true,
        Some(TriggerStatement { name, body: None, .. }) => existing.remove(&name),
        Some(TriggerStatement { name, follows, .. }) => {
            follows.is_none_or(|other| existing.contains(&other)) && existing.insert(name)
        }
    }
}

/// Selects `columns` for each trigger of a table.
pub(super) fn triggers_query(columns: &str, table: &str) -> String {
    format!(
        "SELECT {columns} FROM information_schema.TRIGGERS
         WHERE EVENT_OBJECT_SCHEMA = DATABASE() AND EVENT_OBJECT_TABLE = _utf8mb4{}",
        literal(table)
    )
}

fn unlock() -> String {
    format!(
        "UNLOCK TABLES; DO RELEASE_LOCK(CONCAT('{MARK}', CONNECTION_ID())); {};
         SET SESSION wait_timeout = 31536000, sql_mode = @lockstep_unlocked_mode",
        definer::OWN_COLLATION
    )
}

/// Runs the statements `unlock`. After a statement that fails, the server skips the rest and keeps the lock.
pub(super) async fn release(run: &mut Run<'_>, unlock: &str) -> Result<(), Error> {
    let mut tries = 1;
    loop {
        match transaction::run(&run.server.place, &mut run.connection, unlock).await {
            Err(Error::Cancelled { .. }) if tries < TRIES => tries += 1,
            result => return result.map(drop),
        }
    }
}

/// The statement that ends a connection of an agent, unless it is inside a section: then it fails, as for one that is gone.
pub(super) fn kill_unless_inside(id: u64) -> String {
    format!("KILL IF(IS_USED_LOCK('{MARK}{id}') IS NULL, {id}, 0)")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exchange_goes_on_from_any_point() {
        let exchange = [
            "CREATE TRIGGER bridge BEFORE INSERT ON t FOR EACH ROW FOLLOWS `old` DO 0",
            "DROP TRIGGER old",
            "CREATE TRIGGER new BEFORE INSERT ON t FOR EACH ROW FOLLOWS bridge DO 0",
            "DROP TRIGGER bridge",
        ];
        for (done, triggers) in ["old", "old bridge", "bridge", "bridge new", "new"].iter().enumerate() {
            let mut existing = triggers.split(' ').map(str::to_owned).collect();
            let left: Vec<_> = exchange.into_iter().filter(|sql| is_left(sql, &mut existing)).collect();
            assert_eq!(left, exchange[done..], "{triggers}");
        }
    }

    #[test]
    fn a_table_is_locked_only_for_its_triggers() {
        for (statements, length) in [
            ("LOCK TABLES `t` WRITE; SET @a = 1; DROP TRIGGER a; UNLOCK TABLES; DO 0", Some(4)),
            ("LOCK TABLES `t` WRITE; DROP TRIGGER a", None),
            ("LOCK TABLES `t` WRITE; DELETE FROM t; UNLOCK TABLES", None),
        ] {
            let statements: Vec<_> = statements.split("; ").map(str::to_owned).collect();
            assert_eq!(Section::at(&statements).map(|section| section.len()), length, "{statements:?}");
        }
    }
}
