//! Transactions with short lock timeouts that are tried again, and statements that can be cancelled.

use super::connect::{Reusable, Server, SessionState, meaning};
use super::here::Here;
use super::lock_mode::LockMode;
use super::lookout::{self, TableHolders};
use super::pipeline;
use super::schemas::shared_writes;
use super::watchdog::{Alarm, Watchdog};
use crate::batches::Around;
use crate::control::Control;
use crate::error::Error;
use crate::holders;
use crate::job::Job;
use crate::ledger_update::LedgerUpdate;
use crate::retry::{Attempts, milliseconds};
use futures_util::TryFutureExt as _;
use lockstep_core::Engine;
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use lockstep_core::step::{Action, Backfill, RowWrite};
use lockstep_sql::guard::Form;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio_postgres::error::SqlState;
use tokio_postgres::{CancelToken, Client};
use tokio_util::sync::CancellationToken;

/// A cancellation that comes between two statements has no effect, so it is repeated at this rhythm until the work ends.
const CANCEL_RHYTHM: Duration = Duration::from_millis(20);

/// Between two looks at whom a running statement waits for.
const BLOCKERS_INTERVAL: Duration = Duration::from_secs(1);

/// What one job works with.
pub(super) struct Run<'a> {
    pub(super) server: &'a Server,
    pub(super) client: Client,
    session: SessionState,
    pub(super) job: &'a Job,
    pub(super) attempts: Attempts<'a>,
    pub(super) progress: &'a watch::Sender<Progress>,
    control: &'a Control,
    watchdog: Watchdog,
}

/// What it takes to work on the same job with another connection.
pub(super) struct Again<'a> {
    server: &'a Server,
    job: &'a Job,
    progress: &'a watch::Sender<Progress>,
    control: &'a Control,
}

impl<'a> Again<'a> {
    /// `None` when none is to be had: that is not the job's trouble.
    pub(super) async fn connect(&self) -> Option<Run<'a>> {
        let run = Run::new(self.server, self.job, self.progress, self.control).await;
        run.inspect_err(|error| tracing::debug!(%error, "a backfill goes on without another session")).ok()
    }
}

/// Work that one transaction does. It may be done several times, and counts once.
#[async_trait::async_trait]
pub(super) trait Work: Sync {
    type Output: Send;

    /// True when its first round trip calls [`Here::begin`], as `decide` does.
    const BEGINS_ITSELF: bool = false;

    /// True when no application can wait for it.
    fn is_of_the_ledger_only(&self) -> bool {
        false
    }

    /// The lock that it takes of the job's targets and whose holders are waited out before; `None` for row locks alone.
    fn lock_mode(&self) -> Option<LockMode> {
        None
    }

    /// False when it needs no look for [`shared_writes`].
    fn may_write_shared(&self, _here: &Here<'_>) -> bool {
        !self.is_of_the_ledger_only()
    }

    /// Does it; the transaction is committed when it succeeds.
    async fn run(&self, here: &Here<'_>) -> Result<Self::Output, Error>;
}

#[async_trait::async_trait]
impl<U: LedgerUpdate> Work for U {
    type Output = U::Output;

    fn is_of_the_ledger_only(&self) -> bool {
        true
    }

    async fn run(&self, mut here: &Here<'_>) -> Result<U::Output, Error> {
        self.apply(&mut here).await
    }
}

/// No timeout of the server runs while it waits for the rest of a statement. So it must notice by itself, within 5 s, that the network is
/// cut: until then the session keeps its locks.
const END_WHEN_CUT_OFF: &str = "SET tcp_keepalives_idle = 2; SET tcp_keepalives_interval = 1; SET tcp_keepalives_count = 3; SET tcp_user_timeout = 5000";

/// A guard must see what was committed while it waited for its lock, whatever the database's default is.
const SEE_LATEST_COMMITS: &str = "SET default_transaction_isolation = 'read committed'";

impl<'a> Run<'a> {
    pub(super) async fn new(
        server: &'a Server,
        job: &'a Job,
        progress: &'a watch::Sender<Progress>,
        control: &'a Control,
    ) -> Result<Self, Error> {
        let (connection, set_path) = server.acquire_for_job().await?;
        Self::on(server, (connection, &set_path), job, progress, control).await
    }

    /// On a connection that is there, with the statement that sets its search path.
    pub(super) async fn on(
        server: &'a Server,
        (Reusable { client, session }, set_path): (Reusable, &str),
        job: &'a Job,
        progress: &'a watch::Sender<Progress>,
        control: &'a Control,
    ) -> Result<Self, Error> {
        let settings = format!(
            "{set_path}; SET lock_timeout = {}; {END_WHEN_CUT_OFF}",
            milliseconds(job.patience.lock_timeout)
        );
        let set = client.batch_execute(&settings).map_err(|error| meaning(&server.place, "SET", &error));
        let ((), watchdog) = pipeline::both(set, Watchdog::start(server, &client, job)).await?;
        if let Action::Backfill(Backfill { table, write: RowWrite::Copy(_), .. }) = &job.action {
            silence_triggers(&client, &server.place, table).await?;
        }
        if let Action::Statements { statements, .. } = &job.action
            && statements.iter().any(|sql| Form::of(Engine::Postgres, sql) == Some(Form::Block))
        {
            let set = client.batch_execute(SEE_LATEST_COMMITS).await;
            set.map_err(|error| meaning(&server.place, "SET", &error))?;
        }
        let attempts = Attempts::new(&job.patience, control, progress);
        Ok(Self { server, client, session, job, attempts, progress, control, watchdog })
    }

    /// Leaves its connection to the next step.
    pub(super) async fn release(self) {
        self.server.release(self.into_connection()).await;
    }

    pub(super) fn into_connection(self) -> Reusable {
        Reusable { client: self.client, session: self.session }
    }

    pub(super) fn again(&self) -> Again<'a> {
        Again { server: self.server, job: self.job, progress: self.progress, control: self.control }
    }

    /// One transaction, tried again while others hold what it needs.
    pub(super) async fn write<W: Work>(&mut self, work: &W) -> Result<W::Output, Error> {
        if !work.is_of_the_ledger_only() {
            self.go_on().await?;
        }
        loop {
            self.wait_for_holders(work.lock_mode()).await?;
            match self.try_write(work).await {
                Err(Error::Busy { .. }) => self.pause().await?,
                result => return result,
            }
        }
    }

    /// One transaction, tried once.
    pub(super) async fn try_write<W: Work>(&mut self, work: &W) -> Result<W::Output, Error> {
        self.attempts.begin();
        let stop = self.stop();
        cancellable(stop, attempt(Here::new(self.server, &self.client, &self.session.queries, self.job), work))
            .await
    }

    /// Work outside of a transaction; cancelled on request. It may wait long for others, who are shown.
    pub(super) async fn alone<T>(&self, work: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        let (watcher, process) = self.watchdog.watching();
        let show_blockers = async {
            loop {
                tokio::time::sleep(BLOCKERS_INTERVAL).await;
                self.attempts.show_blockers(lookout::awaited_by(&watcher, process).await);
            }
        };
        let result = tokio::select! {
            result = cancellable(self.stop(), work) => result,
            never = show_blockers => never,
        };
        self.attempts.show_blockers(Vec::new());
        result
    }

    fn stop(&self) -> Stop<'a> {
        let (place, what) = (self.server.place.as_str(), self.job.step_name.as_str());
        let (watcher, pid) = self.watchdog.watching();
        let token = Canceller { watcher, pid, token: self.client.cancel_token(), tls: self.server.tls() };
        Stop { token, cancel: &self.control.cancel, alarm: self.watchdog.begin(), place, what }
    }

    /// After an attempt that ended because a lock was not to be had.
    pub(super) async fn pause(&mut self) -> Result<(), Error> {
        self.attempts.pause(&self.server.place, &self.job.step_name).await
    }

    /// Waits until nobody has been holding a target for long that cannot be held beside `mode`.
    pub(super) async fn wait_for_holders(&mut self, mode: Option<LockMode>) -> Result<(), Error> {
        self.wait_for_holders_of(&self.job.targets, mode).await
    }

    /// As [`Run::wait_for_holders`], for some of the targets.
    pub(super) async fn wait_for_holders_of(
        &mut self,
        tables: &[String],
        mode: Option<LockMode>,
    ) -> Result<(), Error> {
        let Some(mode) = mode.filter(|_| !tables.is_empty() && !self.server.free_tables.include(tables)) else {
            return Ok(());
        };
        let (place, job) = (self.server.place.as_str(), self.job);
        let mut lookout = TableHolders::new(place, &self.client, tables, mode);
        holders::wait_out(&mut self.attempts, &job.patience, place, &job.step_name, &mut lookout).await.map(drop)
    }

    /// Waits while the job is held.
    pub(super) async fn go_on(&mut self) -> Result<(), Error> {
        self.attempts.go_on(&self.server.place, &self.job.step_name).await
    }

    /// What the loop of a backfill needs of it.
    pub(super) fn around(&mut self) -> Around<'_, 'a> {
        let Self { server, job, progress, attempts, .. } = self;
        Around { job, place: &server.place, progress, attempts }
    }

    pub(super) fn measurement(&self, rows: u64, batches: u64) -> Measurement {
        let blocked_sessions_max = self.watchdog.blocked_sessions_max();
        Measurement { blocked_sessions_max, ..self.attempts.measurement(rows, batches) }
    }
}

/// Nobody changes a row by a copy: triggers that note who did do not fire, if the role may say so. Where some fire for replicas only, these would.
async fn silence_triggers(client: &Client, place: &str, table: &str) -> Result<(), Error> {
    const SQL: &str = "SELECT set_config('session_replication_role', 'replica', false) WHERE NOT EXISTS \
                       (SELECT FROM pg_trigger WHERE tgrelid = $1::text::regclass::oid AND tgenabled = 'R')";
    match client.query(SQL, &[&table]).await {
        Err(error) if error.code() != Some(&SqlState::INSUFFICIENT_PRIVILEGE) => Err(meaning(place, SQL, &error)),
        _ => Ok(()),
    }
}

/// How long the statements of a connection wait for one lock.
pub(super) async fn set_lock_timeout(client: &Client, place: &str, timeout: Duration) -> Result<(), Error> {
    let set = format!("SET lock_timeout = {}", milliseconds(timeout));
    client.batch_execute(&set).await.map_err(|error| meaning(place, &set, &error))
}

async fn attempt<W: Work>(here: Here<'_>, work: &W) -> Result<W::Output, Error> {
    if !W::BEGINS_ITSELF {
        here.begin("").await?;
    }
    let output = work.run(&here).await?;
    if here.is_open() {
        if work.may_write_shared(&here) {
            shared_writes::refuse(&here).await?;
        }
        here.commit().await?;
    }
    Ok(output)
}

/// Cancels what the server runs for a client, over connections as secure as the client's own.
#[derive(Clone)]
struct Canceller {
    watcher: Arc<Client>,
    pid: i32,
    token: CancelToken,
    tls: crate::tls::Settings,
}

impl Canceller {
    async fn cancel(&self) {
        // What matters is the statement's own answer; a cancellation that does not get through is repeated. The protocol's own way
        // comes second: the driver hangs up without waiting, which ends PgBouncer 1.18 for everybody.
        if self.watcher.execute("SELECT pg_cancel_backend($1)", &[&self.pid]).await.is_err()
            && let Ok(connector) = super::tls::connector(&self.tls)
        {
            let _ = self.token.cancel_query(connector).await;
        }
    }
}

/// What stops work at the server.
struct Stop<'a> {
    token: Canceller,
    cancel: &'a CancellationToken,
    /// Rings when it must give way to others.
    alarm: Alarm,
    place: &'a str,
    what: &'a str,
}

/// Waits for `work`. When it is cancelled or must give way, makes the server give up the statement and waits for its answer, which
/// may still be success.
async fn cancellable<T>(mut stop: Stop<'_>, work: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    let (database, what) = (stop.place.to_owned(), stop.what.to_owned());
    if stop.cancel.is_cancelled() {
        return Err(Error::Cancelled { database, what });
    }
    let mut on_drop = CancelOnDrop { token: Some(stop.token.clone()) };
    let mut work = pin!(work);
    let result = tokio::select! {
        result = &mut work => result,
        () = stop.cancel.cancelled() => end(&stop.token, work).await,
        () = stop.alarm.rings() => match end(&stop.token, work).await {
            // It gave way, and is tried again.
            Err(Error::Cancelled { .. }) if !stop.cancel.is_cancelled() => {
                Err(Error::Busy { database, what, attempts: 1, waited_ms: 0 })
            }
            result => result,
        },
    };
    on_drop.token = None;
    result
}

async fn end<T>(
    token: &Canceller,
    mut work: Pin<&mut impl Future<Output = Result<T, Error>>>,
) -> Result<T, Error> {
    loop {
        token.cancel().await;
        tokio::select! {
            result = &mut work => return result,
            () = tokio::time::sleep(CANCEL_RHYTHM) => {}
        }
    }
}

/// Dropping a future of the driver does not stop its statement: whoever drops an execution wants it stopped.
struct CancelOnDrop {
    token: Option<Canceller>,
}

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        if let (Some(token), Ok(runtime)) = (self.token.take(), tokio::runtime::Handle::try_current()) {
            runtime.spawn(async move { token.cancel().await });
        }
    }
}
