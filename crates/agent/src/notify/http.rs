//! One POST, through the proxy that the environment names. Redirects are not followed and the answer's body is not read. No error
//! names any part of the URL.

use crate::config::{Headers, Url};
use lockstep_core::notice::Channel;
use reqwest::header::{CONTENT_TYPE, RETRY_AFTER};
use reqwest::{Client, Response, StatusCode, redirect};
use rustls::{ClientConfig, RootCertStore};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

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
    /// False when the receiver would answer the same request in the same way.
    pub(super) fn retryable(&self, channel: Channel) -> bool {
        let Self::Status { status, .. } = self else { return true };
        match channel {
            Channel::Webhook => !matches!(status.as_u16(), 400 | 413 | 422),
            // The OTLP specification, "Retryable Response Codes".
            Channel::Traces => matches!(status.as_u16(), 429 | 502 | 503 | 504),
        }
    }

    /// How long the receiver asks to be left alone.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::Status { retry_after, .. } => *retry_after,
            Self::Connection(_) | Self::Timeout(_) => None,
        }
    }
}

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
        let answer = tokio::time::timeout(self.timeout, self.exchange(headers, body)).await;
        let answer = answer.map_err(|_| Error::Timeout(self.timeout))?;
        let answer = answer.map_err(|error| Error::Connection(format!("{error:#}").replace(host, "(host)")))?;
        if answer.status().is_success() {
            return Ok(());
        }
        let retry_after = answer.headers().get(RETRY_AFTER).and_then(|value| pause_of(value.to_str().ok()?));
        Err(Error::Status { status: answer.status(), retry_after })
    }

    async fn exchange(self, headers: Vec<(&str, String)>, body: String) -> anyhow::Result<Response> {
        let needs_roots = self.url.0.scheme_str() == Some("https");
        let client = tokio::task::spawn_blocking(move || client(needs_roots)).await??;
        let request = client.post(self.url.0.to_string()).header(CONTENT_TYPE, "application/json").body(body);
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        let own_headers = self.headers.as_ref().map(|own| own.0.clone()).unwrap_or_default();
        Ok(request.headers(own_headers).send().await.map_err(reqwest::Error::without_url)?)
    }
}

/// The value of `Retry-After`: seconds, or a date.
fn pause_of(text: &str) -> Option<Duration> {
    let until_date =
        || Some(httpdate::parse_http_date(text).ok()?.duration_since(SystemTime::now()).unwrap_or_default());
    text.parse().ok().map(Duration::from_secs).or_else(until_date)
}

/// A client that trusts the authorities that this machine trusts now.
#[allow(
    deprecated,
    reason = "ring offers no post-quantum key exchange; the alternative needs a C toolchain and cmake"
)]
fn client(needs_roots: bool) -> anyhow::Result<Client> {
    let mut roots = RootCertStore::empty();
    if needs_roots {
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        anyhow::ensure!(!roots.is_empty(), "this machine trusts no CA: install the package ca-certificates");
    }
    let tls = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let builder = Client::builder().tls_backend_preconfigured(tls).redirect(redirect::Policy::none());
    Ok(builder.user_agent(format!("lockstep/{}", crate::PROGRAM_VERSION)).build()?)
}
