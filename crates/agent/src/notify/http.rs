//! One POST over HTTP/1.1, on a connection of its own. Redirects are not followed and the answer's body is not read. No error
//! names any part of the URL.

use crate::config::{Headers, Url};
use hyper::header::{CONTENT_TYPE, HOST, RETRY_AFTER, USER_AGENT};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, RootCertStore};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// Why a request was not delivered.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error("the connection failed: {0}")]
    Connection(String),
    #[error("there was no answer within {}", crate::view::spoken(*.0))]
    Timeout(Duration),
    #[error("the receiver answered {status}")]
    Status { status: StatusCode, retry_after: Option<Duration> },
}

impl Error {
    /// True when this request is wrong, and the next one may not be.
    pub(super) fn rejects_content(&self) -> bool {
        matches!(self, Self::Status { status, .. } if matches!(status.as_u16(), 400 | 413 | 422))
    }

    /// How long the receiver asks to be left alone.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::Status { retry_after, .. } => *retry_after,
            Self::Connection(_) | Self::Timeout(_) => None,
        }
    }
}

/// Where requests go.
#[derive(Clone, Copy)]
pub(super) struct Target<'a> {
    url: &'a Url,
    headers: &'a Option<Headers>,
    timeout: Duration,
}

impl<'a> Target<'a> {
    pub(super) fn new(url: &'a Url, headers: &'a Option<Headers>, timeout: Duration) -> Self {
        Self { url, headers, timeout }
    }

    /// Sends JSON. Any status from 200 to 299 is a success.
    pub(super) async fn post(self, headers: Vec<(&str, String)>, body: String) -> Result<(), Error> {
        let host = self.url.0.host().unwrap_or_default().trim_matches(['[', ']']);
        let answer = tokio::time::timeout(self.timeout, self.exchange(host, headers, body)).await;
        let answer = answer.map_err(|_| Error::Timeout(self.timeout))?;
        let answer = answer.map_err(|error| Error::Connection(format!("{error:#}").replace(host, "(host)")))?;
        if answer.status.is_success() {
            return Ok(());
        }
        let seconds = answer.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
        Err(Error::Status { status: answer.status, retry_after: seconds.map(Duration::from_secs) })
    }

    async fn exchange(self, host: &str, headers: Vec<(&str, String)>, body: String) -> anyhow::Result<Answer> {
        let url = &self.url.0;
        let query = url.query().map(|query| format!("?{query}")).unwrap_or_default();
        let request = Request::post(format!("{}{query}", url.path()))
            .header(HOST, url.authority().map_or(host, |authority| authority.as_str()))
            .header(CONTENT_TYPE, "application/json")
            .header(USER_AGENT, format!("lockstep/{}", crate::PROGRAM_VERSION));
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        let mut request = request.body(body)?;
        if let Some(own) = self.headers {
            request.headers_mut().extend(own.0.clone());
        }
        if url.scheme_str() == Some("http") {
            return send(TcpStream::connect((host, url.port_u16().unwrap_or(80))).await?, request).await;
        }
        let tls = tokio::task::spawn_blocking(connector).await??;
        let stream = TcpStream::connect((host, url.port_u16().unwrap_or(443))).await?;
        send(tls.connect(ServerName::try_from(host.to_owned())?, stream).await?, request).await
    }
}

type Answer = hyper::http::response::Parts;

async fn send(stream: impl AsyncRead + AsyncWrite + Unpin, request: Request<String>) -> anyhow::Result<Answer> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    let mut answer = std::pin::pin!(sender.send_request(request));
    let answer = tokio::select! {
        answer = &mut answer => answer,
        // The answer may have come with the end of the connection.
        _ = connection => answer.await,
    };
    Ok(answer?.into_parts().0)
}

/// Trusts the authorities that this machine trusts now.
#[allow(
    deprecated,
    reason = "ring offers no post-quantum key exchange; the alternative needs a C toolchain and cmake"
)]
fn connector() -> anyhow::Result<TlsConnector> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    anyhow::ensure!(!roots.is_empty(), "this machine trusts no CA: install the package ca-certificates");
    let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(Arc::new(config).into())
}
