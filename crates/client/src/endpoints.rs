//! The agents that a client knows: one lazily connected channel each, and which of them to ask next.

use crate::encryption::{Address, connector};
use crate::{Error, Options};
use lockstep_proto::limits;
use lockstep_tls::Connector;
use std::sync::Mutex;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http;
use tonic::transport::Endpoint;
use tower::ServiceExt as _;

/// What carries calls to one agent: usually an HTTP/2 connection.
pub type Transport = tower::util::BoxCloneSyncService<http::Request<Body>, http::Response<Body>, Status>;

/// Addresses learned from hints, at most: a cluster's members change, and a client may live for years.
const LEARNED_MAX: usize = 64;

/// The known agents.
pub(crate) struct Endpoints {
    options: Options,
    /// For encrypted connections; `None` when nothing says whom to trust.
    connector: Option<Connector>,
    known: Mutex<Known>,
}

struct Known {
    agents: Vec<Agent>,
    preferred: usize,
}

/// One agent, as picked for an attempt.
#[derive(Clone)]
pub(crate) struct Agent {
    pub(crate) address: String,
    pub(crate) is_encrypted: bool,
    pub(crate) channel: Transport,
}

impl Endpoints {
    pub(crate) fn new(options: Options, transports: impl IntoIterator<Item = Transport>) -> Result<Self, Error> {
        options.check()?;
        let connector = connector(&options)?;
        let agent = |address: &String| Agent::new(address, &options, connector.as_ref());
        let mut agents: Vec<Agent> = options.endpoints.iter().map(agent).collect::<Result<_, _>>()?;
        agents.iter_mut().zip(transports).for_each(|(agent, transport)| agent.channel = transport);
        Ok(Self { options, connector, known: Mutex::new(Known { agents, preferred: 0 }) })
    }

    /// The agent to ask next.
    pub(crate) fn pick(&self) -> Agent {
        let known = self.lock();
        known.agents[known.preferred].clone()
    }

    pub(crate) fn len(&self) -> usize {
        self.lock().agents.len()
    }

    /// `address` did not answer: ask the one after it from now on.
    pub(crate) fn rotate_from(&self, address: &str) {
        let mut known = self.lock();
        // Others may have rotated meanwhile; going on from there would skip an agent that nobody has asked.
        if known.agents[known.preferred].address == address {
            known.preferred = (known.preferred + 1) % known.agents.len();
        }
    }

    /// The agent asked last gave an answer that is of no use: ask the one after it from now on.
    pub(crate) fn rotate(&self) {
        let mut known = self.lock();
        known.preferred = (known.preferred + 1) % known.agents.len();
    }

    /// `address` leads: ask it from now on. False when that cannot be an address.
    pub(crate) fn follow(&self, address: &str) -> bool {
        let Ok(agent) = Agent::new(address, &self.options, self.connector.as_ref()) else {
            return false;
        };
        let mut known = self.lock();
        known.preferred = match known.agents.iter().position(|known| known.address == agent.address) {
            Some(index) => index,
            None => known.learn(agent, self.options.endpoints.len()),
        };
        true
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

impl Known {
    /// Keeps what was configured, and forgets the oldest of what was learned.
    fn learn(&mut self, agent: Agent, configured: usize) -> usize {
        if self.agents.len() >= configured + LEARNED_MAX {
            self.agents.remove(configured);
        }
        self.agents.push(agent);
        self.agents.len() - 1
    }
}

impl Agent {
    fn new(text: &str, options: &Options, connector: Option<&Connector>) -> Result<Self, Error> {
        let address: Address = text.parse()?;
        let connector = address.choose(connector, options.certificate_file.is_some())?;
        let endpoint = Endpoint::from_shared(format!("http://{}", address.bare))
            .map_err(|error| Error::options(format!("`{text}` is not an agent's address: {error}")))?
            .connect_timeout(options.connect_timeout)
            .http2_keep_alive_interval(limits::KEEPALIVE_INTERVAL)
            .keep_alive_timeout(limits::KEEPALIVE_TIMEOUT)
            .keep_alive_while_idle(true)
            .http2_max_header_list_size(limits::HEADER_LIST_BYTES_MAX)
            .tcp_nodelay(true);
        let channel = match connector {
            Some(connector) => endpoint.connect_with_connector_lazy(connector.clone()),
            None => endpoint.connect_lazy(),
        };
        let channel = Transport::new(channel.map_err(|error| Status::from_error(error.into())));
        Ok(Self { address: address.bare, is_encrypted: connector.is_some(), channel })
    }
}
