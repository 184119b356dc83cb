//! PostgreSQL's session for [a file as written](crate::as_written). The ledger is written in the file's own transactions.

use super::connect::{Reusable, Server, meaning, still_answers};
use super::execute::script;
use super::here::Here;
use super::lock_mode::LockMode;
use super::logical::publisher::Publisher;
use super::transaction::{Run, Work};
use super::{doubt, one_by_one, pipeline};
use crate::as_written::{Code, Cursor, File, FileSession, Repeat, Uncommitted};
use crate::control::Control;
use crate::decision::Begin;
use crate::error::{Error, beginning};
use crate::job::{Job, Subscribers};
use crate::ledger_update::{ClaimRow, LedgerUpdate, OpenLedger as _};
use crate::retry::milliseconds;
use crate::statement::literal;
use futures_util::TryFutureExt as _;
use lockstep_core::Engine;
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use lockstep_sql::session::{TABLE_OWNER, begins_with_any, hand_over, is_concurrent, needs_autocommit};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::watch;
use tokio_postgres::error::SqlState;

const AGENT_ROLE: &str = "SET LOCAL role TO DEFAULT";

/// The file's deferred triggers fire under its own role. That role returns when the transaction ends.
const AS_AGENT: &str = "SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL role TO DEFAULT";

/// The name and text of each [`Code`].
const CODE: &str = r"
    SELECT DISTINCT proname::text, coalesce(nullif(prosrc, ''), pg_catalog.pg_get_functiondef(oid)) FROM pg_catalog.pg_proc
    WHERE oid >= 16384 AND prokind IN ('f', 'p') AND proname NOT LIKE 'lockstep\_%' AND pronamespace::regnamespace::text <> 'lockstep'
    UNION SELECT relname::text, proname::text FROM pg_catalog.pg_trigger
    JOIN pg_catalog.pg_class ON pg_class.oid = tgrelid JOIN pg_catalog.pg_proc ON pg_proc.oid = tgfoid WHERE NOT tgisinternal";

/// Errors of a statement that needs an earlier one committed, or no transaction around it.
const NEEDS_AUTOCOMMIT: [SqlState; 4] = [
    SqlState::ACTIVE_SQL_TRANSACTION,
    SqlState::INVALID_TRANSACTION_TERMINATION,
    SqlState::UNSAFE_NEW_ENUM_VALUE_USAGE,
    SqlState::OBJECT_IN_USE,
];

/// The session is closed afterwards, so that no later step meets the file's settings.
pub(super) async fn execute(
    server: &Server,
    job: &Job,
    progress: &watch::Sender<Progress>,
    control: &Control,
) -> Result<Measurement, Error> {
    let (run, has_state) = match control.kept_session.take::<Reusable>(job) {
        Some(kept) if still_answers(&kept.client).await => {
            (Run::on(server, (kept, ""), job, progress, control).await?, true)
        }
        _ => (Run::new(server, job, progress, control).await?, false),
    };
    let owner = run.client.query_typed_opt(TABLE_OWNER, &[]).await;
    let owner = owner.map_err(|error| meaning(&server.place, "looking for the owner of the tables", &error))?;
    let mut session = PostgresFileSession {
        run,
        owner: literal(owner.as_ref().map_or("none", |row| row.get(0))),
        is_resumed: false,
    };
    let mut file = File::new(Engine::Postgres, &server.place, job, has_state);
    let outcome = file.run(&mut session).await;
    let measurement = session.run.measurement(0, 0);
    if file.needs_session() {
        control.kept_session.keep(job, session.run.into_connection());
    }
    outcome.map(|()| measurement)
}

struct PostgresFileSession<'a> {
    run: Run<'a>,
    /// See [`TABLE_OWNER`]. A literal.
    owner: String,
    /// True: an earlier attempt may have begun to build an index.
    is_resumed: bool,
}

impl PostgresFileSession<'_> {
    /// Takes back what a statement may have set of the agent's time limits. Unless the file has chosen a role, the owner's holds until
    /// the transaction ends, or with `is_lasting` for the session.
    fn settings(&self, is_lasting: bool) -> String {
        format!(
            "SELECT pg_catalog.set_config('lock_timeout', '{}', false), pg_catalog.set_config('statement_timeout', '0', false),
                pg_catalog.set_config('idle_in_transaction_session_timeout', '3s', false),
                CASE pg_catalog.current_setting('role') WHEN 'none' THEN pg_catalog.set_config('role', {}, NOT {is_lasting}) END",
            milliseconds(self.run.job.patience.lock_timeout),
            self.owner
        )
    }

    /// The statements of one transaction, with the agent's own between them.
    fn script(&self, publisher: Option<Publisher<'_>>, statements: &[String]) -> Vec<String> {
        let (of_file, settings) = (BTreeSet::from_iter(statements), self.settings(false));
        let before = |sql: &String| if of_file.contains(sql) { settings.clone() } else { AGENT_ROLE.to_owned() };
        let script =
            hand_over(statements).into_iter().chain(script(self.run.server, publisher, statements, false));
        script.flat_map(|sql| [before(&sql), sql]).chain([settings.clone()]).collect()
    }

    fn has_subscribers(&self) -> bool {
        self.run.job.subscribers != Subscribers::None
    }
}

#[async_trait::async_trait]
impl FileSession for PostgresFileSession<'_> {
    async fn claim(&mut self) -> Result<Option<Begin>, Error> {
        let begin = self.run.write(&AsAgent(ClaimRow)).await?;
        self.is_resumed = begin.as_ref().is_some_and(|begin| begin.resumed);
        Ok(begin)
    }

    async fn go_on(&mut self) -> Result<(), Error> {
        self.run.go_on().await
    }

    async fn record(&mut self, cursor: Cursor) -> Result<(), Error> {
        self.run.attempts.next_transaction();
        self.run.write(&AsAgent(cursor.row())).await
    }

    async fn code(&mut self) -> Result<Vec<Code>, Error> {
        let rows = self.run.client.query_typed(CODE, &[]).await;
        let rows = rows.map_err(|error| meaning(&self.run.server.place, "reading the routines", &error))?;
        Ok(rows.iter().map(|row| Code { name: row.get(0), text: row.get(1) }).collect())
    }

    fn can_join(&self, sql: &str) -> bool {
        !needs_autocommit(Engine::Postgres, sql)
    }

    fn repeat(&self, sql: &str) -> Repeat {
        let begins = |verbs| begins_with_any(Engine::Postgres, sql, verbs);
        match doubt::concurrent_index(sql) {
            Some(_) => Repeat::Always,
            // A failed build leaves an invalid index, which only a name would find.
            None if begins(&["do", "call"]) || (begins(&["create"]) && is_concurrent(sql)) => Repeat::Never,
            None => Repeat::AfterError,
        }
    }

    async fn run_together(
        &mut self,
        statements: Vec<String>,
        from: Cursor,
        to: Cursor,
    ) -> Result<(), Uncommitted> {
        let publisher = Publisher::prepare(&self.run, &statements).await.map_err(Uncommitted::Failed)?;
        let transaction = Transaction {
            lock_mode: LockMode::of(&Vec::from_iter(statements.iter().map(String::as_str))),
            script: self.script(publisher, &statements),
            from,
            to,
            needs_autocommit: AtomicBool::new(false),
        };
        self.run.attempts.next_transaction();
        let outcome = self.run.write(&transaction).await;
        // Only within one transaction does a publisher know which tables are temporary.
        match transaction.needs_autocommit.into_inner() && !self.has_subscribers() {
            true => outcome.map_err(Uncommitted::NeedsAutocommit),
            false => outcome.map_err(Uncommitted::Failed),
        }
    }

    async fn run_alone(&mut self, sql: &str) -> Result<(), Error> {
        if self.has_subscribers() {
            let reason = format!("`{}` runs outside a transaction, so subscribers would miss it", beginning(sql));
            return Err(Error::InvalidAction { step: self.run.job.step_name.clone(), reason });
        }
        let (place, repeat) = (&self.run.server.place, self.repeat(sql));
        self.run.attempts.next_transaction();
        if repeat == Repeat::Never && !is_concurrent(sql) {
            let settings = self.settings(true);
            let sent = async {
                self.run.client.batch_execute(&settings).await?;
                self.run.client.batch_execute(sql).await
            };
            let sent = sent.map_err(|error| meaning(place, sql, &error));
            self.run.alone(sent).await?;
        } else {
            one_by_one::run_one(&mut self.run, sql, self.is_resumed && repeat == Repeat::Always).await?;
        }
        // If the connection is gone, the next call says so.
        let _ = self.run.client.batch_execute(&self.settings(false)).await;
        Ok(())
    }
}

/// An update of the ledger, in a session whose role the file may have set.
struct AsAgent<U>(U);

#[async_trait::async_trait]
impl<U: LedgerUpdate> Work for AsAgent<U> {
    type Output = U::Output;

    fn is_of_the_ledger_only(&self) -> bool {
        true
    }

    async fn run(&self, mut here: &Here<'_>) -> Result<U::Output, Error> {
        here.begin(AS_AGENT).await?;
        self.0.apply(&mut here).await
    }
}

/// Statements of the file, together with the note that they are done.
struct Transaction {
    script: Vec<String>,
    lock_mode: Option<LockMode>,
    from: Cursor,
    to: Cursor,
    needs_autocommit: AtomicBool,
}

#[async_trait::async_trait]
impl Work for Transaction {
    type Output = ();

    fn lock_mode(&self) -> Option<LockMode> {
        self.lock_mode
    }

    async fn run(&self, mut here: &Here<'_>) -> Result<(), Error> {
        let send = async |sql: &String| {
            here.client.execute_typed(sql, &[]).await.map_err(|error| {
                let needs_autocommit = error.code().is_some_and(|code| NEEDS_AUTOCOMMIT.contains(code));
                self.needs_autocommit.fetch_or(needs_autocommit, Ordering::Relaxed);
                here.meaning(sql, &error)
            })
        };
        let mut answers = Vec::new();
        for sql in &self.script {
            answers.push(send(sql));
        }
        pipeline::all(answers).await?;
        here.begin(AS_AGENT).await?;
        // The commit of an agent that has died may have arrived since the claim.
        self.from.require(&here.server.place, here.job, here.decide().await?)?;
        self.to.row().apply(&mut here).await
    }
}
