//! The connections that come to a port of an agent.

use crate::credentials::expires_at;
use crate::gate::{Gate, Gone, Place};
use crate::verifier::{AnyHolder, Verifier};
use crate::{Credentials, Current, Identity};
use futures_util::stream::{self, BoxStream, StreamExt};
use rustls::ServerConfig;
use rustls::pki_types::{CertificateDer, DnsName, ServerName};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{ClientHello, NoServerSessionStorage, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use sha2::{Digest, Sha256};
use std::future::Future;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{Sleep, sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tonic::transport::server::Connected;
use webpki::{EndEntityCert, KeyUsage};

/// gRPC is always HTTP/2.
pub(crate) const ALPN: &[u8] = b"h2";
/// What browsers are offered.
const HTTP_1: &[u8] = b"http/1.1";
/// With this byte every TLS connection begins.
const TLS_HANDSHAKE: u8 = 0x16;
/// With these bytes every HTTP/2 connection begins.
const PREFACE: &[u8; 24] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// Pause after the system refused to accept a connection, usually for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// For whom a port is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Port {
    /// Agents of one cluster, and those who want to join: callers must name the cluster before they are shown a certificate. Always
    /// TLS. A member whose certificate has expired is let in as [`Certificate::Expired`].
    Peers,
    /// Browsers and monitoring: HTTP/1, with or without TLS. What may be told without, others decide. Certificates as on
    /// [`Port::Clients`].
    Web,
    /// People and programs. They may show a certificate of any authority, which comes as [`Certificate::Client`].
    Clients {
        /// Who may do without TLS.
        plaintext: Plaintext,
    },
}

/// Who may connect without TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Plaintext {
    /// Callers on the same machine.
    Loopback,
    Everywhere,
}

/// What callers can take up of a port. No caller gets more than a quarter of anything: one that shows a certificate counts by its
/// identity, every other by its address.
///
/// Strangers cannot block others by keeping connections open: a new one replaces the oldest, and each is closed after a while. Callers who have
/// proved who they are, by a certificate or to the service behind the port ([`ConnectInfo::recognise`]), have as many places
/// again, for themselves, and keep them.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub connections_max: usize,
    /// Connections that are being made.
    pub handshakes_max: usize,
    /// How long that may take, up to the first bytes of HTTP/2.
    pub handshake_timeout: Duration,
    /// How long a stranger's connection may last.
    pub stranger_timeout: Duration,
}

impl Port {
    fn accepts_plaintext(self, from: IpAddr) -> bool {
        match self {
            Self::Peers => false,
            Self::Web => true,
            Self::Clients { plaintext: Plaintext::Loopback } => from.to_canonical().is_loopback(),
            Self::Clients { plaintext: Plaintext::Everywhere } => true,
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections_max: 8_192,
            handshakes_max: 1_024,
            handshake_timeout: Duration::from_secs(5),
            stranger_timeout: Duration::from_secs(60),
        }
    }
}

/// What is known of a connection. In the extensions of every request that comes through it.
#[derive(Clone, Debug)]
pub struct ConnectInfo {
    /// Where the caller is.
    pub remote_address: SocketAddr,
    /// Whether the connection is encrypted.
    pub is_tls: bool,
    /// Who the caller has proved to be.
    pub certificate: Certificate,
    standing: Arc<Standing>,
}

impl ConnectInfo {
    /// The caller has proved who it is by something else than a certificate. Its connection is a stranger's no more, unless known
    /// callers at its address have all their places already.
    pub fn recognise(&self) {
        if !self.standing.is_known()
            && let Some(place) = self.standing.known.enter(Caller::at(self.remote_address))
        {
            self.standing.settle(place);
        }
    }
}

/// Whether a connection is a stranger's.
struct Standing {
    is_known: AtomicBool,
    place: Mutex<Place<Caller>>,
    /// Places for callers who are none.
    known: Gate<Caller>,
}

impl Standing {
    fn is_known(&self) -> bool {
        self.is_known.load(Ordering::SeqCst)
    }

    /// From now on the connection has this place.
    fn settle(&self, place: Place<Caller>) {
        // First: giving up the other place ends a stranger's connection.
        self.is_known.store(true, Ordering::SeqCst);
        *self.place.lock().unwrap_or_else(PoisonError::into_inner) = place;
    }
}

impl std::fmt::Debug for Standing {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Standing").field("is_known", &self.is_known()).finish_non_exhaustive()
    }
}

/// What a caller's certificate says. It was judged when the connection was made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Certificate {
    /// The caller has shown none.
    None,
    /// On [`Port::Clients`]: the caller has the private key. Who it is, others know.
    Client {
        /// As DER.
        public_key: Arc<[u8]>,
        /// Whether the certificate had expired when the connection was made. A connection ends with its certificate.
        has_expired: bool,
    },
    /// Issued by this cluster's authority, and valid.
    Valid(Identity),
    /// The same, but it has expired: good for renewal, and for nothing else. Only on [`Port::Peers`].
    Expired(Identity),
}

impl Certificate {
    /// Which agent the caller is, by a valid certificate.
    #[must_use]
    pub fn identity(&self) -> Option<&Identity> {
        match self {
            Self::Valid(identity) => Some(identity),
            Self::None | Self::Client { .. } | Self::Expired(_) => None,
        }
    }
}

/// An accepted connection, for tonic's `serve_with_incoming`.
pub struct Connection {
    stream: Either,
    /// What has been read of the preface and is to be read again.
    unread: &'static [u8],
    info: ConnectInfo,
    /// `None` for a caller who is known.
    stay: Option<Stay>,
    /// When a client's certificate expires.
    expiry: Option<Pin<Box<Sleep>>>,
}

/// How long a stranger's connection lasts.
struct Stay {
    end: Pin<Box<Sleep>>,
    gone: Gone,
}

impl Connection {
    /// Whether it is a stranger's, and has lasted long enough.
    fn is_over(&mut self, context: &mut Context<'_>) -> bool {
        if self.expiry.as_mut().is_some_and(|expiry| expiry.as_mut().poll(context).is_ready()) {
            return true;
        }
        if self.info.standing.is_known() {
            self.stay = None;
        }
        let Some(stay) = &mut self.stay else { return false };
        let is_over =
            stay.end.as_mut().poll(context).is_ready() || Pin::new(&mut stay.gone).poll(context).is_ready();
        // It may have become known in between.
        is_over && !self.info.standing.is_known()
    }
}

enum Either {
    Plain(TcpStream),
    Tls(Box<TlsStream<TcpStream>>),
}

/// Whose connections are counted together.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Caller {
    Address(IpAddr),
    Identity(Identity),
}

impl Caller {
    /// Whoever has one IPv6 address has its whole /64.
    fn at(address: SocketAddr) -> Self {
        Self::Address(match address.ip().to_canonical() {
            IpAddr::V6(ip) => IpAddr::V6(Ipv6Addr::from_bits(ip.to_bits() & !u128::from(u64::MAX))),
            ip => ip,
        })
    }
}

struct Door {
    port: Port,
    current: Arc<Current>,
    limits: Limits,
    handshakes: Gate<Caller>,
    strangers: Gate<Caller>,
    known: Gate<Caller>,
}

/// A port with what goes on at it.
struct Accepting {
    listener: TcpListener,
    door: Arc<Door>,
    handshakes: JoinSet<Option<Connection>>,
}

/// Accepts connections until the stream is dropped; the port is free again then. Each connection has finished its handshake and begun
/// to speak HTTP/2: a slow caller holds up nobody else.
pub fn incoming(
    listener: TcpListener,
    port: Port,
    current: Arc<Current>,
    limits: Limits,
) -> BoxStream<'static, io::Result<Connection>> {
    let door = Door {
        port,
        current,
        limits,
        handshakes: Gate::new(limits.handshakes_max),
        strangers: Gate::new(limits.connections_max),
        known: Gate::new(limits.connections_max),
    };
    let accepting = Accepting { listener, door: Arc::new(door), handshakes: JoinSet::new() };
    let next = |mut accepting: Accepting| async move { Some((Ok(accepting.next().await), accepting)) };
    stream::unfold(accepting, next).boxed()
}

impl Accepting {
    async fn next(&mut self) -> Connection {
        loop {
            tokio::select! {
                accepted = self.listener.accept() => match accepted {
                    Ok((stream, address)) => self.begin(stream, address),
                    Err(error) => {
                        tracing::warn!(%error, "cannot accept a connection");
                        sleep(ACCEPT_PAUSE).await;
                    }
                },
                Some(done) = self.handshakes.join_next() => if let Ok(Some(connection)) = done {
                    return connection;
                },
            }
        }
    }

    fn begin(&mut self, stream: TcpStream, address: SocketAddr) {
        let (place, gone) = self.door.handshakes.push_in(Caller::at(address));
        let door = Arc::clone(&self.door);
        self.handshakes.spawn(async move {
            let admitted = tokio::select! {
                admitted = timeout(door.limits.handshake_timeout, door.admit(stream, address)) => {
                    admitted.unwrap_or_else(|_| Err(io::Error::other("the handshake took too long")))
                }
                _ = gone => Err(io::Error::other("too many connections are being made")),
            };
            drop(place);
            admitted.inspect_err(|error| tracing::debug!(%address, %error, "connection refused")).ok()
        });
    }
}

impl Door {
    async fn admit(&self, stream: TcpStream, address: SocketAddr) -> io::Result<Connection> {
        stream.set_nodelay(true)?;
        let mut first = [0];
        if stream.peek(&mut first).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        if first[0] == TLS_HANDSHAKE {
            return self.admit_tls(stream, address).await;
        }
        if !self.port.accepts_plaintext(address.ip()) {
            refuse_plaintext(stream).await?;
            return Err(io::Error::other("plain text is not accepted from there"));
        }
        self.connection(Either::Plain(stream), address, Certificate::None, None).await
    }

    async fn admit_tls(&self, stream: TcpStream, address: SocketAddr) -> io::Result<Connection> {
        let credentials = self.current.credentials().ok_or_else(|| io::Error::other("no certificate yet"))?;
        let acceptor = TlsAcceptor::from(Arc::new(self.config(&credentials)));
        let stream = acceptor.accept(stream).await?;
        let (certificate, valid_for) = match stream.get_ref().1.peer_certificates() {
            None => (Certificate::None, None),
            Some(chain) => self.who(&credentials, chain)?,
        };
        self.connection(Either::Tls(Box::new(stream)), address, certificate, valid_for).await
    }

    async fn connection(
        &self,
        mut stream: Either,
        remote_address: SocketAddr,
        certificate: Certificate,
        valid_for: Option<Duration>,
    ) -> io::Result<Connection> {
        let is_tls = matches!(stream, Either::Tls(_));
        let mut unread: &[u8] = &[];
        if self.port != Port::Web {
            let mut begun = [0; PREFACE.len()];
            match &mut stream {
                Either::Plain(stream) => stream.read_exact(&mut begun).await,
                Either::Tls(stream) => stream.read_exact(&mut begun).await,
            }?;
            if begun != *PREFACE {
                return Err(io::Error::other("it does not speak HTTP/2"));
            }
            unread = PREFACE;
        }
        let (place, stay) = match certificate.identity() {
            Some(identity) => (self.known.enter(Caller::Identity(identity.clone())), None),
            None => {
                let (place, gone) = self.strangers.push_in(Caller::at(remote_address));
                (Some(place), Some(Stay { end: Box::pin(sleep(self.limits.stranger_timeout)), gone }))
            }
        };
        let place = place.ok_or_else(|| io::Error::other("too many connections"))?;
        let standing = Standing {
            is_known: AtomicBool::new(stay.is_none()),
            place: Mutex::new(place),
            known: self.known.clone(),
        };
        let info = ConnectInfo { remote_address, is_tls, certificate, standing: Arc::new(standing) };
        let expiry = valid_for.map(|valid_for| Box::pin(sleep(valid_for)));
        Ok(Connection { stream, unread, info, stay, expiry })
    }

    fn config(&self, credentials: &Credentials) -> ServerConfig {
        let (verifier, asked_for): (Arc<dyn ClientCertVerifier>, _) = match self.port {
            Port::Peers => {
                let verifier = Verifier { trust: credentials.fellows(), admits_expired: true, node: None };
                (Arc::new(verifier), Some(peer_name(&credentials.identity().cluster_id)))
            }
            Port::Clients { .. } | Port::Web => (Arc::new(AnyHolder), None),
        };
        let mut config = ServerConfig::builder_with_details(crate::provider(), self.current.time())
            .with_safe_default_protocol_versions()
            .expect("the provider speaks all versions")
            .with_client_cert_verifier(verifier)
            .with_cert_resolver(Arc::new(Shown { certified: credentials.certified(), asked_for }));
        config.alpn_protocols = vec![if self.port == Port::Web { HTTP_1.to_vec() } else { ALPN.to_vec() }];
        // A resumed connection would not be asked for its certificate again.
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        config
    }

    /// The handshake has checked the certificate; this is what it says, and how long the connection may last because of it.
    fn who(
        &self,
        credentials: &Credentials,
        chain: &[CertificateDer<'_>],
    ) -> io::Result<(Certificate, Option<Duration>)> {
        let now = self.current.now().ok_or_else(|| io::Error::other("the clock cannot be read"))?;
        if self.port != Port::Peers {
            let holder = EndEntityCert::try_from(&chain[0]).map_err(io::Error::other)?;
            let public_key = holder.subject_public_key_info().as_ref().into();
            let ends = expires_at(&holder).map_err(io::Error::other)?.as_secs();
            let left = Duration::from_secs(ends.saturating_sub(now.as_secs()));
            let has_expired = left.is_zero();
            // The caller of one that has expired is told so.
            return Ok((Certificate::Client { public_key, has_expired }, (!has_expired).then_some(left)));
        }
        let verified = credentials.fellows().verify(chain, now, KeyUsage::client_auth());
        let verified = verified.map_err(|error| io::Error::other(rustls::Error::from(error)))?;
        let certificate = match verified.has_expired {
            true => Certificate::Expired(verified.identity),
            false => Certificate::Valid(verified.identity),
        };
        Ok((certificate, None))
    }
}

/// Shows the certificate to those who ask for the right name.
#[derive(Debug)]
struct Shown {
    certified: Arc<CertifiedKey>,
    asked_for: Option<ServerName<'static>>,
}

impl ResolvesServerCert for Shown {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let is_right = match &self.asked_for {
            None => true,
            Some(name) => hello.server_name().is_some_and(|asked| name.to_str() == asked),
        };
        is_right.then(|| Arc::clone(&self.certified))
    }
}

/// What callers of a peer port ask for. It travels unencrypted, so it does not tell the cluster id.
pub(crate) fn peer_name(cluster_id: &str) -> ServerName<'static> {
    let digest = Sha256::digest(cluster_id.as_bytes());
    let digits: String = digest.iter().take(16).map(|byte| format!("{byte:02x}")).collect();
    let name = DnsName::try_from(format!("{digits}.lockstep")).expect("digits and letters are a name");
    ServerName::DnsName(name)
}

/// HTTP/2 for "inadequate security": gRPC clients report a refusal instead of a broken connection.
async fn refuse_plaintext(mut stream: TcpStream) -> io::Result<()> {
    const SETTINGS: [u8; 9] = [0, 0, 0, 4, 0, 0, 0, 0, 0];
    const GO_AWAY: [u8; 17] = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xc];
    /// What the caller may still send while it is being told.
    const READ_BYTES_MAX: u64 = 64 * 1024;
    stream.write_all(&[&SETTINGS[..], &GO_AWAY[..]].concat()).await?;
    stream.shutdown().await?;
    // Closing with something unread would make the system throw the answer away.
    tokio::io::copy(&mut stream.take(READ_BYTES_MAX), &mut tokio::io::sink()).await.map(|_| ())
}

impl Connected for Connection {
    type ConnectInfo = ConnectInfo;

    fn connect_info(&self) -> ConnectInfo {
        self.info.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.is_over(context) {
            return Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, "a stranger's connection has ended")));
        }
        if !self.unread.is_empty() {
            let (next, rest) = self.unread.split_at(self.unread.len().min(buffer.remaining()));
            buffer.put_slice(next);
            self.unread = rest;
            return Poll::Ready(Ok(()));
        }
        match &mut self.stream {
            Either::Plain(stream) => Pin::new(stream).poll_read(context, buffer),
            Either::Tls(stream) => Pin::new(stream).poll_read(context, buffer),
        }
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match &mut self.stream {
            Either::Plain(stream) => Pin::new(stream).poll_write(context, bytes),
            Either::Tls(stream) => Pin::new(stream).poll_write(context, bytes),
        }
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        match &mut self.stream {
            Either::Plain(stream) => Pin::new(stream).poll_write_vectored(context, parts),
            Either::Tls(stream) => Pin::new(stream).poll_write_vectored(context, parts),
        }
    }

    fn is_write_vectored(&self) -> bool {
        match &self.stream {
            Either::Plain(stream) => stream.is_write_vectored(),
            Either::Tls(stream) => stream.is_write_vectored(),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.stream {
            Either::Plain(stream) => Pin::new(stream).poll_flush(context),
            Either::Tls(stream) => Pin::new(stream).poll_flush(context),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.stream {
            Either::Plain(stream) => Pin::new(stream).poll_shutdown(context),
            Either::Tls(stream) => Pin::new(stream).poll_shutdown(context),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_text_is_for_this_machine_unless_it_is_allowed_everywhere() {
        let [near, mapped, far] =
            ["127.0.0.9", "::ffff:127.0.0.1", "192.0.2.1"].map(|ip| ip.parse().expect("an address"));
        let port = |plaintext| Port::Clients { plaintext };
        for from in [near, mapped] {
            assert!(port(Plaintext::Loopback).accepts_plaintext(from));
            assert!(!Port::Peers.accepts_plaintext(from));
        }
        assert!(!port(Plaintext::Loopback).accepts_plaintext(far));
        assert!(port(Plaintext::Everywhere).accepts_plaintext(far));
    }

    #[test]
    fn neighbours_in_one_ipv6_network_count_as_one_caller() {
        let caller = |address: &str| Caller::at(address.parse().expect("an address"));
        assert!(caller("[2001:db8::1]:1") == caller("[2001:db8::2:3]:9"));
        assert!(caller("[2001:db8::1]:1") != caller("[2001:db8:0:1::1]:1"));
        assert!(caller("[::ffff:192.0.2.1]:1") == caller("192.0.2.1:2"));
        assert!(caller("192.0.2.1:1") != caller("192.0.2.2:1"));
    }
}
