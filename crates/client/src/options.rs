//! How to reach a cluster, and as whom.

use crate::Error;
use lockstep_proto::limits;
use lockstep_proto::token::Token;
use std::path::PathBuf;
use std::time::Duration;

/// How to reach a cluster, and as whom. Time-outs have sensible defaults; see [`Options::new`].
#[derive(Clone, Debug)]
pub struct Options {
    /// Client addresses of agents: `host:port`. At least one; several survive the loss of one.
    ///
    /// Connections to other machines are encrypted if the token or `ca_file` says whom to trust. `https://host:port` is always
    /// encrypted, for instance behind a forwarded port, and `http://host:port` never.
    pub endpoints: Vec<String>,
    /// Who asks: a token, as `lockstep token create` printed it. An application's has the role *client*. `None`: nobody, and
    /// nearly every call is refused.
    pub token: Option<Token>,
    /// The certificate of the cluster's authority, in PEM format. Not needed with a token, which names the authority.
    pub ca_file: Option<PathBuf>,
    /// Your certificate and its private key, in PEM format, if you prove who you are by it instead of a token. All connections are
    /// encrypted then, and `ca_file` is needed.
    pub certificate_file: Option<PathBuf>,
    /// How long to wait for a connection before the next endpoint is tried.
    pub connect_timeout: Duration,
    /// How long one attempt of a call may take.
    pub call_timeout: Duration,
    /// How long a call with all its attempts may take, and how long a watch tries to resume. A call asks up to three endpoints
    /// even if that takes longer.
    pub retry_timeout: Duration,
}

impl Options {
    /// Options with the default time-outs and no token.
    pub fn new(endpoints: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self {
            endpoints: endpoints.into_iter().map(Into::into).collect(),
            token: None,
            ca_file: None,
            certificate_file: None,
            connect_timeout: limits::CONNECT_TIMEOUT,
            call_timeout: limits::CALL_TIMEOUT,
            retry_timeout: limits::RETRY_TIMEOUT,
        }
    }

    /// The same, as the holder of a token.
    ///
    /// # Errors
    ///
    /// When the text is no token. Not retryable.
    pub fn with_token(mut self, token: &str) -> Result<Self, Error> {
        self.token = Some(token.parse().map_err(|error| Error::options(format!("{error}")))?);
        Ok(self)
    }

    pub(crate) fn check(&self) -> Result<(), Error> {
        if self.endpoints.is_empty() {
            return Err(Error::options("no endpoint is given: name at least one agent as `host:port`"));
        }
        Ok(())
    }
}
