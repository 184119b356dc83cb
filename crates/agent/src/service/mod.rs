//! The public gRPC services, one file each, and what they share.
//!
//! Limits are set on purpose: calls at once and watches at once are bounded here, what keeps leases apart from all else, and more
//! are shed, because a bound without shedding is a queue without an end; sizes, streams a connection and keepalive are set in [`server`].
//!
//! Deliberately absent: decisions. A command is checked and decided at apply; here it only gets its actor.

mod access;
pub(crate) mod caller;
mod catalog;
mod change;
mod cluster;
mod failure;
mod guard;
pub(crate) mod health;
mod history;
mod host;
mod hub;
mod intake;
mod kept;
mod log_copy;
mod pages;
mod rails;
#[cfg(test)]
mod reference;
mod rehearsal;
mod rehearsed;
mod release;
mod revocation;
mod rights;
pub(crate) mod rollback;
mod schema_dump;
pub(crate) mod server;
mod session;
mod survey;
mod tenant;
mod upgrade;
pub(crate) mod usage;
mod watch;

use caller::Caller;
pub(crate) use hub::Hub;
pub(crate) use rights::may_call;

use crate::config::Config;
use crate::leases::Leases;
use crate::node::Fleet;
use crate::view::Surroundings;
use lockstep_consensus::{Committed, Consensus, Proposal};
use lockstep_core::command::KEPT_DATA_FORMAT;
use lockstep_core::{ChangeId, Command, LogIndex, Reply, RequestId, State};
use lockstep_database::{DataSource, Database};
use lockstep_proto::{convert, limits, status};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::sync::CancellationToken;
use tonic::Status;

/// What the services need of this agent's configuration.
pub(crate) struct Own {
    pub(crate) agent_name: String,
    /// With the names of their nodes. They are only read, never claimed.
    databases: tokio::sync::watch::Sender<Vec<(String, Arc<dyn Database>)>>,
    /// Data source name of a server for rehearsals.
    pub(crate) shadow: Option<DataSource>,
    /// The setting `rehearsal.required`.
    requires_rehearsal: bool,
    /// The setting `locks.queue_wait_max`.
    queue_wait_max: std::time::Duration,
    /// The setting `copy.by_log`.
    copies_by_log: bool,
    /// The patterns of `drift.ignore`.
    ignored: Vec<String>,
    /// Set where each tenant has a schema.
    template_schema: Option<String>,
    /// For the changes that this agent receives.
    pub(crate) defaults: lockstep_core::change::Defaults,
}

impl Own {
    pub(crate) fn new(config: &Config) -> Self {
        let own = Self {
            agent_name: config.name.clone(),
            databases: Default::default(),
            shadow: config.shadow.dsn.clone(),
            requires_rehearsal: config.rehearsal.required,
            queue_wait_max: config.locks.queue_wait_max,
            copies_by_log: config.copy.by_log,
            ignored: config.drift.ignore.clone(),
            template_schema: config.database[0].template_schema.clone(),
            defaults: config.change_defaults(),
        };
        own.set_databases(config);
        own
    }

    /// Takes over the databases of a configuration, except those whose data source names are not valid.
    pub(crate) fn set_databases(&self, config: &Config) {
        let usable = |database| Some((config.node_name(database).to_owned(), config.connect(database).ok()?));
        self.databases.send_replace(config.database.iter().filter_map(usable).collect());
    }
}

/// What all services work with.
pub(crate) struct Context {
    pub(crate) own: Own,
    fleet: Arc<Fleet>,
    /// Held while the schema is read for somebody: one at a time.
    catalog: Arc<tokio::sync::Mutex<Option<catalog::Kept>>>,
    /// Held while a thread plans.
    planner: Arc<tokio::sync::Mutex<()>>,
    pub(crate) consensus: Consensus,
    pub(crate) leases: Leases,
    pub(crate) hub: Arc<Hub>,
    /// Callers with unknown tokens that this agent looks into at once.
    strangers: Semaphore,
    uses: caller::Uses,
    shown: revocation::Shown,
    intake: intake::Intake,
    rehearsed: rehearsed::Rehearsed,
    /// The nodes in which the last [`survey`] found drift. They may not have reported it yet.
    seen_differing: std::sync::Mutex<std::collections::BTreeSet<String>>,
    /// Cancelled when the agent stops: watches end.
    pub(crate) stop: CancellationToken,
    calls: Arc<Semaphore>,
    renewals: Arc<Semaphore>,
    catalogs: Arc<Semaphore>,
    rehearsals: Arc<Semaphore>,
    upgrades: Arc<Semaphore>,
    /// Plans for viewers, who must not use up the room of operators.
    previews: Arc<Semaphore>,
    watches: Arc<Semaphore>,
}

impl Context {
    /// All of this agent, by the names of their nodes. They are only to be read.
    fn databases(&self) -> std::collections::BTreeMap<String, Arc<dyn Database>> {
        let listed = self.own.databases.borrow().clone();
        listed.into_iter().chain(self.fleet.tenants()).collect()
    }

    pub(crate) fn new(
        own: Own,
        fleet: Arc<Fleet>,
        consensus: Consensus,
        leases: Leases,
        hub: Arc<Hub>,
        stop: CancellationToken,
    ) -> Self {
        Self {
            own,
            fleet,
            catalog: Arc::default(),
            planner: Arc::default(),
            consensus,
            leases,
            hub,
            strangers: Semaphore::new(STRANGERS_MAX),
            uses: caller::Uses::default(),
            shown: revocation::Shown::default(),
            intake: intake::Intake::default(),
            rehearsed: rehearsed::Rehearsed::default(),
            seen_differing: Default::default(),
            stop,
            calls: Arc::new(Semaphore::new(limits::CALLS_IN_FLIGHT_MAX)),
            renewals: Arc::new(Semaphore::new(limits::RENEWALS_IN_FLIGHT_MAX)),
            catalogs: Arc::new(Semaphore::new(limits::CATALOGS_IN_FLIGHT_MAX)),
            rehearsals: Arc::new(Semaphore::new(1)),
            upgrades: Arc::new(Semaphore::new(UPGRADES_MAX)),
            previews: Arc::new(Semaphore::new(1)),
            watches: Arc::new(Semaphore::new(limits::WATCHES_MAX)),
        }
    }

    /// The node that changes are planned and rehearsed on: the first of this agent's that is in good order.
    fn planning_node(&self) -> Result<(String, Arc<dyn Database>), Status> {
        let differing = self.seen_differing.lock().unwrap_or_else(std::sync::PoisonError::into_inner).clone();
        self.look(|state, around| {
            let rank = |(name, _): &&(String, _)| {
                let node = state
                    .node_named(name)
                    .filter(|node| state.agents()[&node.agent_id].name == self.own.agent_name);
                let is_down =
                    node.and_then(|node| around.told_of(node)).is_some_and(|told| told.database_problem.is_some());
                (
                    !node.is_some_and(|node| node.is_active()),
                    is_down,
                    differing.contains(name),
                    node.is_none_or(|node| node.drift.is_some() || !node.own_indexes.is_empty()),
                )
            };
            let has_schema =
                |(name, _): &&(String, _)| state.node_named(name).is_none_or(|node| !node.is_partial());
            let mut databases = self.own.databases.borrow().clone();
            if databases.iter().all(|(name, _)| differing.contains(name)) {
                let is_database =
                    |name: &str| state.node_named(name).is_some_and(|node| node.tenant_schema.is_none());
                databases.extend(self.fleet.tenants().into_iter().filter(|(name, _)| is_database(name)));
            }
            databases.iter().filter(has_schema).min_by_key(rank).cloned().ok_or_else(|| {
                status::database_unavailable("a partial subscriber lacks the schema; connect to another agent")
            })
        })
    }

    /// Leave to work on a call; held until it is answered.
    pub(crate) fn admit_call(&self) -> Result<OwnedSemaphorePermit, Status> {
        self.admit(&self.calls, "calls")
    }

    /// Leave to work on a call that keeps or ends a lease; held until it is answered. No other call can take it away.
    fn admit_renewal(&self) -> Result<OwnedSemaphorePermit, Status> {
        self.admit(&self.renewals, "renewals")
    }

    /// Leave to wait for the schema of this agent's database; held until it is answered.
    fn admit_catalog(&self) -> Result<OwnedSemaphorePermit, Status> {
        self.admit(&self.catalogs, "readers of its schema")
    }

    /// Leave to rehearse changes; held until it is over. Each takes a server of its own.
    fn admit_rehearsal(&self) -> Result<OwnedSemaphorePermit, Status> {
        self.admit(&self.rehearsals, "rehearsals")
    }

    /// Leave to plan or submit the files of a release; held until the call is answered.
    fn admit_upgrade(&self) -> Result<OwnedSemaphorePermit, Status> {
        self.admit(&self.upgrades, "upgrades to plan")
    }

    /// Leave to serve a watch; held until it ends.
    fn admit_watch(&self) -> Result<OwnedSemaphorePermit, Status> {
        self.admit(&self.watches, "watches")
    }

    fn admit(&self, semaphore: &Arc<Semaphore>, what: &str) -> Result<OwnedSemaphorePermit, Status> {
        if self.stop.is_cancelled() {
            return Err(status::stopping());
        }
        let permit = Arc::clone(semaphore).try_acquire_owned();
        permit.map_err(|_| {
            status::overloaded(&format!("this agent has as many {what} as it takes on; try another one"))
        })
    }

    /// What `work` gives, or that the agent stops.
    async fn until_stopping<T>(&self, work: impl Future<Output = Result<T, Status>>) -> Result<T, Status> {
        tokio::select! {
            done = work => done,
            () = self.stop.cancelled() => Err(status::stopping()),
        }
    }

    /// Everything that was committed anywhere before the call is applied here.
    pub(crate) async fn read(&self) -> Result<(), Status> {
        self.consensus.read_barrier().await.map(|_| ()).map_err(|error| failure::status_of(&error))
    }

    /// Proposes a command; when this returns, this agent's own state shows it.
    pub(crate) async fn propose(
        &self,
        request_id: String,
        caller: Caller,
        command: Command,
    ) -> Result<Committed, Status> {
        let committed = self.commit(request_id, caller, command).await?;
        if let Err(error) = self.consensus.wait_applied(committed.index).await {
            // It is decided; only this agent's picture of it is late.
            tracing::debug!(%error, log_index = %committed.index, "answering before it is applied here");
        }
        Ok(committed)
    }

    /// Proposes a submission; returns the new change and the log index.
    async fn submit(
        &self,
        request_id: String,
        caller: Caller,
        command: Command,
    ) -> Result<(ChangeId, LogIndex), Status> {
        let committed = self.propose(request_id, caller, command).await?;
        match committed.result {
            Ok(Reply::Submitted { change }) => Ok((change, committed.index)),
            Ok(other) => Err(unexpected(&other)),
            Err(refusal) => Err(status::from_refusal(&refusal)),
        }
    }

    /// Proposes a command; when this returns, it took effect, which this agent's own state may not show yet.
    async fn commit(&self, request_id: String, caller: Caller, mut command: Command) -> Result<Committed, Status> {
        let request = Some(request(request_id)?);
        let submits = matches!(command, Command::SubmitChange { .. } | Command::SubmitUpgrade { .. });
        if submits || command.format() == KEPT_DATA_FORMAT {
            self.consensus.require_format(KEPT_DATA_FORMAT).await.map_err(|error| failure::status_of(&error))?;
        }
        if let Command::SubmitUpgrade { spec, plain_schemas, .. } = &mut command {
            *plain_schemas = self.rehearsed.plain_schemas(spec);
        }
        let proposed =
            self.consensus.propose(Proposal { request, actor: caller.actor, proof: caller.proof, command }).await;
        let committed = proposed.map_err(|error| failure::status_of(&error))?;
        match &committed.result {
            Ok(_) => Ok(committed),
            Err(refusal) => Err(status::from_refusal(refusal)),
        }
    }

    /// Shows something of the state together with what is known beside it.
    pub(crate) fn look<T>(&self, look: impl FnOnce(&State, &Surroundings) -> T) -> T {
        let around = Surroundings::gather(&self.consensus, &self.leases);
        self.consensus.with_state(|state| look(state, &around))
    }
}

/// Each costs the leader a round of heartbeats, which they share.
const STRANGERS_MAX: usize = 64;

/// Each holds a folder of migrations and the schema in memory.
const UPGRADES_MAX: usize = 4;

/// An older command plans or judges by itself, and would get round the agent's checks.
fn check_command_format(format: u32) -> Result<(), Status> {
    if format < KEPT_DATA_FORMAT { Err(status::old_command()) } else { Ok(()) }
}

/// Refuses a secret that could be guessed.
fn check_secret(secret: &str) -> Result<(), Status> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
    if secret.len() < limits::JOIN_SECRET_CHARS_MIN || !secret.bytes().all(is_plain) {
        let problem = format!("must be random, at least {} of [0-9a-zA-Z_-]", limits::JOIN_SECRET_CHARS_MIN);
        return Err(status::invalid(&convert::Error::new("secret", problem)));
    }
    Ok(())
}

/// The longest request id, in bytes: it is kept for a day.
const REQUEST_ID_BYTES_MAX: usize = 128;

fn request(id: String) -> Result<RequestId, Status> {
    if id.is_empty() || id.len() > REQUEST_ID_BYTES_MAX || id.contains(lockstep_core::text::is_hidden) {
        let problem = format!(
            "must have 1 to {REQUEST_ID_BYTES_MAX} bytes without control characters, chosen by the caller and unique"
        );
        return Err(status::invalid(&convert::Error::new("request_id", problem)));
    }
    Ok(RequestId(id))
}

/// A reply of another kind than the command has: two releases that do not understand each other.
fn unexpected(reply: &Reply) -> Status {
    status::internal(&format!("the cluster answered with {reply:?}, which does not belong to this request"))
}

#[cfg(test)]
mod tests {
    use super::{REQUEST_ID_BYTES_MAX, request};

    #[test]
    fn a_request_id_is_short_and_plain() {
        for (id, is_taken) in [
            ("01980e", true),
            ("", false),
            ("a\nb", false),
            ("\u{1b}[2J", false),
            (&"x".repeat(REQUEST_ID_BYTES_MAX + 1), false),
        ] {
            assert_eq!(request(id.to_owned()).is_ok(), is_taken, "{id:?}");
        }
    }
}
