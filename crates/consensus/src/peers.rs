//! Calls to other agents: one channel a peer, kept open, with deadlines and bounded messages.

use crate::acknowledged::Acknowledged;
use crate::outages::Outages;
use crate::{Config, Error, vouching};
use lockstep_proto::v1::PeerHeader;
use lockstep_proto::v1::peer_service_client::PeerServiceClient;
use lockstep_storage::Identity;
use lockstep_tls::{Connector, Current};
use std::collections::{HashMap, HashSet};
use std::future::Future;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Response, Status};

/// The newest format of peer payloads that this program speaks.
pub(crate) const FORMAT: u32 = 1;
/// Longest peer message. Entries are cut to 1 MiB a message; a single one may have 960 KiB.
pub(crate) const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Metadata key under which a refused call says which rule refused it.
pub(crate) const REFUSED_KEY: &str = "lockstep-refused";
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(5);

/// Stands for a node id where nobody knows who is there.
pub(crate) const WHOEVER: u64 = 0;

pub(crate) type Client = PeerServiceClient<Channel>;

/// Why the called agent refused a call before it looked at the content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refused {
    /// It has another node id than the one that was meant.
    WrongNode,
    /// It has no node id yet.
    NotMember,
    /// The caller was removed from the cluster.
    SenderRemoved,
    /// The caller's certificate has expired.
    CertificateExpired,
}

impl Refused {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::WrongNode => "wrong-node",
            Self::NotMember => "not-a-member",
            Self::SenderRemoved => "sender-removed",
            Self::CertificateExpired => "certificate-expired",
        }
    }

    fn parse(name: &str) -> Option<Self> {
        let all = [Self::WrongNode, Self::NotMember, Self::SenderRemoved, Self::CertificateExpired];
        all.into_iter().find(|refused| refused.name() == name)
    }
}

/// Why a call gave no answer.
#[derive(Clone, Debug)]
pub(crate) enum CallError {
    /// The call had no effect: no connection, or refused at the door.
    NotDone(String),
    /// The deadline passed; the call may have had its effect.
    Deadline(Duration),
    /// The connection broke or the agent failed; the call may have had its effect.
    Unknown(String),
}

impl std::fmt::Display for CallError {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::NotDone(reason) | Self::Unknown(reason) => formatter.write_str(reason),
            Self::Deadline(deadline) => write!(formatter, "no answer within {deadline:?}"),
        }
    }
}

impl std::error::Error for CallError {}

/// What a member says of its peer address before the cluster has agreed on it.
struct Moved {
    /// What the cluster believes when the member says so.
    from: String,
    to: String,
    /// Whether it is called where the cluster believes that it is.
    back: bool,
}

impl Moved {
    fn address(&self) -> &str {
        if self.back { &self.from } else { &self.to }
    }
}

/// The way to all other agents.
pub(crate) struct Peers {
    connect_timeout: Duration,
    identity: OnceLock<(Identity, Arc<Current>)>,
    connections: Mutex<Connections>,
    moved: Mutex<HashMap<u64, Moved>>,
    /// Where this agent listens, once it has told that it moved.
    own_address: Mutex<Option<String>>,
    outages: Outages,
    removed: watch::Sender<bool>,
    pub(crate) acknowledged: Acknowledged,
    /// Members that do not keep the key of the authority, by their own account.
    keyless: Mutex<HashSet<u64>>,
    #[cfg(test)]
    pub(crate) cut_off: std::sync::atomic::AtomicBool,
}

#[derive(Default)]
struct Connections {
    /// How they are made; `None` while this agent has nothing to show and nobody to trust.
    connector: Option<Connector>,
    /// By address and node: another node at the same address is never taken for this one.
    channels: HashMap<(String, u64), Channel>,
}

impl Peers {
    pub(crate) fn new(config: &Config) -> Self {
        Self {
            connect_timeout: config.connect_timeout,
            identity: OnceLock::new(),
            connections: Mutex::default(),
            moved: Mutex::default(),
            own_address: Mutex::default(),
            outages: Outages::default(),
            removed: watch::Sender::new(false),
            acknowledged: Acknowledged::default(),
            keyless: Mutex::default(),
            #[cfg(test)]
            cut_off: std::sync::atomic::AtomicBool::new(false),
        }
    }

    /// Who this agent is, and what it shows; called once, before it takes part.
    pub(crate) fn identify(&self, identity: Identity, current: &Arc<Current>) {
        self.connect_with(Connector::to_members(Arc::clone(current), &identity.cluster_id));
        // A second call brings the same identity: the store refuses another one.
        let _ = self.identity.set((identity, Arc::clone(current)));
    }

    pub(crate) fn identity(&self) -> Option<&Identity> {
        self.identity.get().map(|(identity, _)| identity)
    }

    /// From now on, calls go over new connections, made in this way. Those under way go on.
    pub(crate) fn connect_with(&self, connector: Connector) {
        *self.connections() = Connections { connector: Some(connector), channels: HashMap::new() };
    }

    /// From now on, calls go over new connections, which show this agent's newest certificate. Those under way go on.
    pub(crate) fn reconnect(&self) {
        self.connections().channels.clear();
    }

    fn connections(&self) -> std::sync::MutexGuard<'_, Connections> {
        // Only whole channels are inserted: a panic elsewhere leaves the map good.
        self.connections.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes whether a member keeps the key of the authority. An earlier release does not say, and is not waited for.
    pub(crate) fn note_keeper(&self, node: u64, keeps: Option<bool>) {
        let mut keyless = self.keyless.lock().unwrap_or_else(PoisonError::into_inner);
        if keeps == Some(false) {
            keyless.insert(node)
        } else {
            keyless.remove(&node)
        };
    }

    pub(crate) fn is_keyless(&self, node: u64) -> bool {
        self.keyless.lock().unwrap_or_else(PoisonError::into_inner).contains(&node)
    }

    /// Turns true once this node has been removed from the cluster.
    pub(crate) fn removed(&self) -> &watch::Sender<bool> {
        &self.removed
    }

    /// A member says that it has moved. It is called there at once: its own vote may be needed to agree on that. Should another
    /// agent be there, that one refuses the calls.
    pub(crate) fn moved(&self, node: u64, from: String, to: String) {
        self.moves().insert(node, Moved { from, to, back: false });
    }

    /// Where a member says that it is, when the cluster believes something else.
    pub(crate) fn moved_to(&self, node: u64, agreed: &str) -> Option<String> {
        let moves = self.moves();
        moves.get(&node).filter(|moved| moved.from == agreed && moved.to != agreed).map(|moved| moved.to.clone())
    }

    /// Notes that this agent has moved, for members that it asks for each other.
    pub(crate) fn move_to(&self, address: &str) {
        *self.own_address.lock().unwrap_or_else(PoisonError::into_inner) = Some(address.to_owned());
    }

    /// Where this agent is, when it has moved.
    pub(crate) fn own_address(&self) -> Option<String> {
        self.own_address.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Where a member is to be called; `agreed` is where the cluster believes that it is.
    pub(crate) fn address_of(&self, node: u64, agreed: String) -> String {
        // Once the cluster has agreed on something else, that is newer.
        self.moves()
            .get(&node)
            .filter(|moved| moved.from == agreed)
            .map_or(agreed, |moved| moved.address().to_owned())
    }

    /// A call failed. A member that has moved is called at its other address next: it may have gone back before the cluster
    /// agreed, or only be slow. A call that was made to the other address before tells nothing.
    pub(crate) fn call_failed(&self, address: &str, error: &CallError) {
        self.outages.failed(address, error);
        for moved in self.moves().values_mut().filter(|moved| moved.address() == address) {
            moved.back = !moved.back;
        }
    }

    /// A call was answered.
    pub(crate) fn call_answered(&self, address: &str) {
        self.outages.answered(address);
    }

    fn moves(&self) -> std::sync::MutexGuard<'_, HashMap<u64, Moved>> {
        self.moved.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn header(&self, target: u64) -> PeerHeader {
        PeerHeader { target_node_id: target, format: FORMAT, voter_proof: bytes::Bytes::new() }
    }

    /// Makes one call, within `deadline` altogether. Nobody but node `target` can answer it; [`WHOEVER`]: any member.
    pub(crate) async fn call<Answer, Calling>(
        &self,
        target: u64,
        address: &str,
        deadline: Duration,
        call: impl FnOnce(Client) -> Calling,
    ) -> Result<Answer, CallError>
    where
        Calling: Future<Output = Result<Response<Answer>, Status>>,
    {
        let client = self.client(target, address)?;
        let answer = match tokio::time::timeout(deadline, call(client)).await {
            Err(_) => Err(CallError::Deadline(deadline)),
            Ok(Ok(response)) => Ok(response.into_inner()),
            Ok(Err(status)) => Err(self.classify(&status)),
        };
        match &answer {
            Ok(_) => self.call_answered(address),
            Err(error) => self.call_failed(address, error),
        }
        answer
    }

    /// For calls that are streams; whoever makes one keeps its deadlines, asks [`Peers::check_reachable`] again, and says when it
    /// failed ([`Peers::call_failed`]) or was answered ([`Peers::call_answered`]).
    pub(crate) fn client(&self, target: u64, address: &str) -> Result<Client, CallError> {
        self.check_reachable()?;
        let channel = self.channel(target, address).map_err(|error| CallError::NotDone(error.to_string()))?;
        Ok(PeerServiceClient::new(channel)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX))
    }

    fn channel(&self, target: u64, address: &str) -> Result<Channel, Error> {
        let mut connections = self.connections();
        let called = (address.to_owned(), target);
        if let Some(channel) = connections.channels.get(&called) {
            return Ok(channel.clone());
        }
        let connector = connections.connector.clone().ok_or(Error::NotMember)?;
        let connector = if target == WHOEVER { connector } else { connector.only_node(target) };
        let endpoint = Endpoint::from_shared(format!("http://{address}")).map_err(|error| Error::Peer {
            address: address.to_owned(),
            reason: format!("not an address of the form host:port: {error}"),
        })?;
        let channel = endpoint
            .connect_timeout(self.connect_timeout)
            .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
            .keep_alive_timeout(KEEPALIVE_TIMEOUT)
            .keep_alive_while_idle(true)
            .connect_with_connector_lazy(connector);
        connections.channels.insert(called, channel.clone());
        Ok(channel)
    }

    #[cfg(test)]
    pub(crate) fn check_reachable(&self) -> Result<(), CallError> {
        if self.cut_off.load(std::sync::atomic::Ordering::SeqCst) {
            return Err(CallError::NotDone("cut off by the test".to_owned()));
        }
        Ok(())
    }

    #[cfg(not(test))]
    #[allow(clippy::unnecessary_wraps, clippy::unused_self, reason = "tests cut agents off here")]
    pub(crate) fn check_reachable(&self) -> Result<(), CallError> {
        Ok(())
    }

    pub(crate) fn classify(&self, status: &Status) -> CallError {
        let refused =
            status.metadata().get(REFUSED_KEY).and_then(|name| name.to_str().ok()).and_then(Refused::parse);
        if refused == Some(Refused::SenderRemoved) && self.is_removal_proved(status) {
            self.removed.send_replace(true);
        }
        if refused.is_some() || never_connected(status) {
            return CallError::NotDone(describe(status));
        }
        match status.code() {
            // Said by the called agent in so many words, before it did anything.
            Code::InvalidArgument
            | Code::NotFound
            | Code::PermissionDenied
            | Code::ResourceExhausted
            | Code::Unauthenticated
            | Code::Unimplemented => CallError::NotDone(describe(status)),
            _ => CallError::Unknown(describe(status)),
        }
    }
}

impl Peers {
    /// One member alone must not be able to end the others by this.
    fn is_removal_proved(&self, refusal: &Status) -> bool {
        let me = self.identity.get();
        me.is_some_and(|(me, current)| vouching::is_removal_proved(current, me.node_id, refusal))
    }
}

fn describe(status: &Status) -> String {
    match std::error::Error::source(status) {
        Some(source) => format!("{}: {source}", status.message()),
        None => status.message().to_owned(),
    }
}

/// True when no byte of the call left this machine.
fn never_connected(status: &Status) -> bool {
    let mut source = std::error::Error::source(status);
    while let Some(error) = source {
        if error.is::<tonic::ConnectError>() {
            return true;
        }
        source = error.source();
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_that_moved_is_called_at_both_addresses_in_turn() {
        let peers = Peers::new(&Config::default());
        let called = |agreed: &str| peers.address_of(2, agreed.to_owned());
        peers.moved(2, "old:1".to_owned(), "new:1".to_owned());
        assert_eq!(called("old:1"), "new:1");
        peers.call_failed("old:1", &CallError::NotDone("refused".to_owned()));
        assert_eq!(called("old:1"), "new:1", "that call had been made before it moved");
        peers.call_failed("new:1", &CallError::NotDone("refused".to_owned()));
        assert_eq!(called("old:1"), "old:1");
        peers.call_failed("old:1", &CallError::NotDone("refused".to_owned()));
        assert_eq!(called("old:1"), "new:1");
        assert_eq!(called("agreed:1"), "agreed:1");
    }
}
