//! The words in which the stories are told.

use crate::clock::{Clock, SystemClock};
use crate::{Committed, Config, Consensus, Error, JoinToken, Proof, Proposal, Status};
use futures_util::future::BoxFuture;
use lockstep_core::command::{Actor, Role};
use lockstep_core::node::{Addresses, Candidate};
use lockstep_core::session::Compatibility;
use lockstep_core::token;
use lockstep_core::{AgentId, Command, Engine, LogIndex, RequestId, State, Timestamp, Version};
use lockstep_proto::v1::PeerHeader;
use lockstep_proto::v1::peer_service_client::PeerServiceClient;
use lockstep_storage::{OpenOptions, Store};
use lockstep_tls::{Connector, Credentials, Fingerprint as Authority};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tonic::transport::{Channel, Endpoint};

pub(super) const CLUSTER: &str = "cluster-under-test";
pub(super) const SECRET: &str = "join secret";
pub(super) const ADMIN_SECRET: &str = "admin secret";
/// Far more than anything here takes on a busy machine: it only turns a hang into a failure that says what it waited for.
pub(super) const PATIENCE: Duration = Duration::from_secs(60);

pub(super) struct Cluster {
    pub(super) agents: Vec<Agent>,
    authority: Arc<OnceLock<Authority>>,
    config: Config,
    directory: tempfile::TempDir,
}

/// The machine's clock, and how many days it is ahead.
#[derive(Default)]
pub(super) struct TestClock {
    machine: SystemClock,
    days_ahead: AtomicU64,
}

impl TestClock {
    pub(super) fn set(&self, days_ahead: u64) {
        self.days_ahead.store(days_ahead, Ordering::SeqCst);
    }
}

impl Clock for TestClock {
    fn wall_ms(&self) -> u64 {
        self.machine.wall_ms() + self.days_ahead.load(Ordering::SeqCst) * 24 * 60 * 60 * 1_000
    }

    fn monotonic(&self) -> Duration {
        self.machine.monotonic()
    }
}

pub(super) struct Agent {
    pub(super) name: String,
    pub(super) address: String,
    pub(super) directory: PathBuf,
    config: Config,
    pub(super) clock: Arc<TestClock>,
    /// Of the cluster, once it has been made.
    authority: Arc<OnceLock<Authority>>,
    life: Option<Life>,
    /// The number of voters that it knew when its last start returned.
    pub(super) voters_at_start: Option<usize>,
}

struct Life {
    runtime: Runtime,
    consensus: Consensus,
}

pub(super) fn config() -> Config {
    Config {
        heartbeat_interval: Duration::from_millis(100),
        election_timeout_min: Duration::from_millis(600),
        election_timeout_max: Duration::from_millis(1_200),
        dead_voter_after: Duration::from_secs(2),
        request_timeout: Duration::from_secs(20),
        ..Config::default()
    }
}

/// Waits until the condition holds.
#[track_caller]
pub(super) fn eventually(what: &str, mut condition: impl FnMut() -> bool) -> impl Future<Output = ()> {
    let (caller, started) = (std::panic::Location::caller(), Instant::now());
    async move {
        let mut tick = tokio::time::interval(Duration::from_millis(10));
        while !condition() {
            assert!(started.elapsed() < PATIENCE, "waited in vain until {what}, at {caller}");
            tick.tick().await;
        }
    }
}

impl Cluster {
    /// Agents `node-1` to `node-n`; the first has bootstrapped, the others have joined through it, and the Raft group has settled.
    pub(super) async fn of(count: usize) -> Self {
        Self::with(count, config()).await
    }

    pub(super) async fn with(count: usize, config: Config) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let authority = Arc::default();
        let mut cluster = Self { agents: Vec::new(), authority, config, directory };
        let first = cluster.add_agent().await;
        first.bootstrap().await.expect("bootstrap");
        first.propose(admin(issue_token())).await.expect("a join token");
        for _ in 1..count {
            let via = cluster.agents[0].address.clone();
            cluster.add_agent().await.join(&via).await.expect("join");
        }
        cluster.settled(count).await;
        cluster
    }

    /// Sets the clocks of all agents.
    pub(super) fn set_clocks(&self, days_ahead: u64) {
        self.agents.iter().for_each(|agent| agent.clock.set(days_ahead));
    }

    /// A new agent, running, not a member.
    pub(super) async fn add_agent(&mut self) -> &mut Agent {
        let name = format!("node-{}", self.agents.len() + 1);
        let directory = self.directory.path().join(&name);
        let (clock, authority) = (Arc::default(), Arc::clone(&self.authority));
        let config = self.config.clone();
        let mut agent = Agent {
            name,
            address: String::new(),
            directory,
            config,
            clock,
            authority,
            life: None,
            voters_at_start: None,
        };
        agent.start_elsewhere().await;
        self.agents.push(agent);
        self.agents.last_mut().expect("just pushed")
    }

    /// Waits until all live agents know a leader, and the group has as many voters as it should among `members`.
    pub(super) async fn settled(&self, members: usize) {
        let voters = crate::membership::voters_wanted(members, self.config.voters_target);
        eventually(&format!("{members} members have {voters} voters"), || {
            self.live().all(|agent| {
                let Ok(status) = agent.consensus().status() else { return false };
                let leader_is_live = self.live().any(|agent| agent.id() == status.leader);
                leader_is_live
                    && !status.changing
                    && status.voters.len() == voters
                    && status.voters.len() + status.learners.len() == members
            })
        })
        .await;
    }

    /// Has every node counted by the gates, so that the last active one is not in the way of a removal.
    pub(super) async fn active(&self) {
        for agent in &self.agents {
            let command = Command::ReportCaughtUp {
                node: lockstep_core::NodeId(agent.id().expect("a member").0),
                position: Default::default(),
                drift: Default::default(),
            };
            agent
                .propose(Proposal::of_agent(&agent.name, command))
                .await
                .expect("committed")
                .result
                .expect("active");
        }
    }

    pub(super) fn live(&self) -> impl Iterator<Item = &Agent> {
        self.agents.iter().filter(|agent| agent.life.is_some())
    }

    /// The agent that leads and has applied an entry of its own term; waits for it.
    pub(super) async fn leader(&self) -> usize {
        eventually("some agent leads", || self.leader_now().is_some()).await;
        self.leader_now().expect("just seen")
    }

    fn leader_now(&self) -> Option<usize> {
        let leads = |agent: &Agent| agent.life.is_some() && agent.consensus().leadership().borrow().is_some();
        self.agents.iter().position(leads)
    }

    pub(super) async fn follower(&self) -> usize {
        let leader = self.leader().await;
        let follows = |(position, agent): &(usize, &Agent)| *position != leader && agent.life.is_some();
        self.agents.iter().enumerate().find(follows).expect("a cluster of several agents").0
    }

    /// Waits until all live agents have applied the same log, and returns the digest that they share.
    pub(super) async fn equal_digests(&self) -> String {
        let digests = || -> Vec<(u64, String)> {
            self.live().map(|agent| agent.state(|state| (state.applied().0, state.digest()))).collect()
        };
        eventually("all agents have the same digest", || {
            let digests = digests();
            digests.iter().all(|digest| *digest == digests[0])
        })
        .await;
        digests().remove(0).1
    }
}

impl Agent {
    /// Comes back after [`Agent::kill`] or [`Agent::stop`], at another address, with the same data.
    pub(super) async fn start_elsewhere(&mut self) {
        let listener = self.listener_elsewhere();
        self.start_at(listener, Vec::new()).await;
    }

    /// Listens at another address, where this agent is going to start.
    pub(super) fn listener_elsewhere(&mut self) -> std::net::TcpListener {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
        self.address = listener.local_addr().expect("its address").to_string();
        listener
    }

    /// Comes back with other agents' addresses in its configuration.
    pub(super) async fn start_at(&mut self, listener: std::net::TcpListener, known_addresses: Vec<String>) {
        self.config.known_addresses = known_addresses;
        listener.set_nonblocking(true).expect("a setting of the socket");
        self.begin(listener).await;
    }

    /// Comes back after [`Agent::kill`] or [`Agent::stop`], at the same address, with the same data.
    pub(super) async fn restart(&mut self) {
        let listener = self.listener().await;
        listener.set_nonblocking(true).expect("a setting of the socket");
        self.begin(listener).await;
    }

    /// Stops, and comes back as a program that reads formats up to this one.
    pub(super) async fn restart_with_format(&mut self, format_max: u32) {
        self.stop().await;
        self.config.format_max = format_max;
        self.restart().await;
    }

    /// Listens where this agent did before it was killed.
    pub(super) async fn listener(&self) -> std::net::TcpListener {
        let mut listener = None;
        eventually("the killed agent's port is free", || {
            listener = std::net::TcpListener::bind(&self.address).ok();
            listener.is_some()
        })
        .await;
        listener.expect("just bound")
    }

    async fn begin(&mut self, listener: std::net::TcpListener) {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime");
        let mut store = None;
        eventually("the killed agent's store is free", || {
            store = Store::open(&self.directory, OpenOptions::default()).ok();
            store.is_some()
        })
        .await;
        let (config, store) = (self.config.clone(), store.expect("just opened"));
        let clock: Arc<dyn Clock> = Arc::<TestClock>::clone(&self.clock);
        let starting = runtime.spawn(async move {
            let listener = TcpListener::from_std(listener).expect("a listener");
            let consensus = Consensus::start(config, store, listener, clock).await.expect("consensus starts");
            (consensus.status().ok().map(|status| status.voters.len()), consensus)
        });
        let consensus;
        (self.voters_at_start, consensus) = starting.await.expect("no panic");
        self.life = Some(Life { runtime, consensus });
    }

    /// Loses the data of an agent that is down.
    pub(super) fn wipe(&self) {
        assert!(self.life.is_none(), "only of an agent that is down");
        std::fs::remove_dir_all(&self.directory).expect("its data");
    }

    /// Copies the data of an agent that is down.
    pub(super) fn back_up(&self) {
        copy(&self.directory, &self.directory.with_extension("copy"));
    }

    /// Puts the copy in place of the data of an agent that is down.
    pub(super) fn put_back(&self) {
        self.wipe();
        copy(&self.directory.with_extension("copy"), &self.directory);
    }

    /// Ends the agent without a chance to say goodbye.
    pub(super) fn kill(&mut self) {
        let Life { runtime, consensus } = self.life.take().expect("a live agent");
        drop(consensus);
        // Until its threads have ended, it could still answer a request. Tokio refuses to wait for them within another runtime.
        std::thread::spawn(|| runtime.shutdown_timeout(Duration::from_secs(5))).join().expect("no panic");
    }

    pub(super) async fn stop(&mut self) {
        let Life { runtime, consensus } = self.life.take().expect("a live agent");
        runtime
            .spawn(async move { consensus.shutdown().await })
            .await
            .expect("no panic")
            .expect("a clean shutdown");
        runtime.shutdown_background();
    }

    pub(super) fn consensus(&self) -> &Consensus {
        &self.life.as_ref().expect("a live agent").consensus
    }

    /// Runs on the agent's own runtime; an answer that dies with the agent is unknown.
    pub(super) fn run<Value: Send + 'static, Running: Future<Output = Result<Value, Error>> + Send + 'static>(
        &self,
        call: impl FnOnce(Consensus) -> Running,
    ) -> BoxFuture<'static, Result<Value, Error>> {
        let running = self.life.as_ref().expect("a live agent").runtime.spawn(call(self.consensus().clone()));
        let killed = || Error::Unknown { reason: "the agent was killed".to_owned() };
        Box::pin(async move { running.await.unwrap_or_else(|_| Err(killed())) })
    }

    pub(super) fn propose(&self, proposal: Proposal) -> BoxFuture<'static, Result<Committed, Error>> {
        self.run(|consensus| async move { consensus.propose(proposal).await })
    }

    /// Tells the cluster where it is now.
    pub(super) async fn tells_its_address(&self) -> Result<Committed, Error> {
        let addresses = self.candidate().addresses;
        self.run(|consensus| async move { consensus.move_to(addresses).await }).await
    }

    pub(super) async fn read_barrier(&self) -> Result<LogIndex, Error> {
        self.run(|consensus| async move { consensus.read_barrier().await }).await
    }

    pub(super) async fn confirm_leadership(&self) -> Result<LogIndex, Error> {
        self.run(|consensus| async move { consensus.confirm_leadership().await }).await
    }

    pub(super) async fn bootstrap(&self) -> Result<AgentId, Error> {
        let candidate = self.candidate();
        let admin = token::hash(ADMIN_SECRET);
        let node =
            self.run(|consensus| async move { consensus.bootstrap(CLUSTER, candidate, &admin).await }).await?;
        self.authority.get_or_init(|| self.credentials().authority());
        Ok(node)
    }

    /// What an operator would give it.
    pub(super) fn token(&self, secret: &str) -> JoinToken {
        let authority = *self.authority.get().expect("the cluster has been made");
        JoinToken { cluster_id: CLUSTER.to_owned(), secret: secret.to_owned(), authority }
    }

    pub(super) fn credentials(&self) -> Credentials {
        self.consensus().credentials().credentials().expect("a member")
    }

    /// Calls another agent as this one does.
    pub(super) fn calls(&self, address: &str) -> PeerServiceClient<Channel> {
        call(address, Connector::to_members(self.consensus().credentials(), CLUSTER))
    }

    pub(super) fn join(&self, via: &str) -> BoxFuture<'static, Result<AgentId, Error>> {
        let (candidate, via, token) = (self.candidate(), vec![via.to_owned()], self.token(SECRET));
        self.run(|consensus| async move { consensus.join(&via, candidate, &token, false).await })
    }

    pub(super) fn candidate(&self) -> Candidate {
        Candidate {
            agent: self.name.clone(),
            name: self.name.clone(),
            engine: Engine::Sqlite,
            role: lockstep_core::node::Role::Primary,
            addresses: Addresses { peer: self.address.clone(), client: format!("{}-client:1", self.name) },
            database_id: format!("database of {}", self.name),
            version: Version::BASELINE,
            version_hash: String::new(),
            gaps: [].into(),
            claimed: Vec::new(),
            objects: Default::default(),
            command_format: self.config.format_max,
            subscriber: None,
        }
    }

    pub(super) fn id(&self) -> Option<AgentId> {
        self.consensus().identity().map(|identity| AgentId(identity.node_id))
    }

    pub(super) fn status(&self) -> Status {
        self.consensus().status().expect("a member")
    }

    pub(super) fn state<Value>(&self, look: impl FnOnce(&State) -> Value) -> Value {
        self.consensus().with_state(look)
    }

    /// How many sessions each instance holds here.
    pub(super) fn sessions(&self) -> BTreeMap<String, usize> {
        self.state(|state| {
            let mut sessions = BTreeMap::new();
            for session in state.sessions().values() {
                *sessions.entry(session.instance.clone()).or_default() += 1;
            }
            sessions
        })
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        // A runtime must not be dropped where futures run.
        if let Some(Life { runtime, .. }) = self.life.take() {
            runtime.shutdown_background();
        }
    }
}

pub(super) fn call(address: &str, connector: Connector) -> PeerServiceClient<Channel> {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("an address");
    PeerServiceClient::new(endpoint.connect_with_connector_lazy(connector))
}

pub(super) fn header(target: u64) -> Option<PeerHeader> {
    Some(PeerHeader { target_node_id: target, format: crate::peers::FORMAT, ..PeerHeader::default() })
}

fn copy(from: &std::path::Path, to: &std::path::Path) {
    let copied = std::process::Command::new("cp").arg("-r").args([from, to]).status().expect("cp runs");
    assert!(copied.success(), "{} is not copied", from.display());
}

/// What the first administrator asks.
pub(super) fn admin(command: Command) -> Proposal {
    let actor = Actor { name: token::FIRST_ADMIN.to_owned(), role: Role::Admin };
    Proposal { request: None, actor, proof: Proof::Secret(ADMIN_SECRET.to_owned()), command }
}

pub(super) fn issue_token() -> Command {
    Command::IssueJoinToken { token_hash: token::hash(SECRET), expires_at: Timestamp(u64::MAX) }
}

pub(super) fn remove(node: &str) -> Proposal {
    admin(Command::RemoveNode { node: node.to_owned(), reason: "the test wants it".to_owned(), force: true })
}

/// A command that would take effect twice when applied twice.
pub(super) fn open_session(instance: &str) -> Proposal {
    let command = Command::OpenSession {
        app: "app".to_owned(),
        instance: instance.to_owned(),
        compatibility: Compatibility::default(),
        ttl_ms: 10_000,
        carries_on: false,
        release: None,
    };
    let request = Some(RequestId(format!("request of {instance}")));
    Proposal { request, ..admin(command) }
}
