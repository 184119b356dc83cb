//! Logging in with a data source name that may have changed since the last time.
//!
//! Passwords and TLS settings may change. Server, database and user may not: the claim is held on an open connection, and steps must not run
//! elsewhere. While the source has no usable text, the last usable one is tried, and an error says so.

use super::DataSource;
use crate::error::Error;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Health includes a login that is at most this old.
const SUCCESS_AGE_MAX: Duration = Duration::from_secs(30);

/// A failed login is repeated sooner, but not for each reading.
const FAILURE_AGE_MAX: Duration = Duration::from_secs(2);

/// A data source name, as an engine has read it.
pub(crate) trait Parsed: Sized {
    /// An error does not repeat the text.
    fn parse(text: &str) -> Result<Self, String>;

    /// Host, port and database name.
    fn place(&self) -> String;

    /// The user, if it names one.
    fn user(&self) -> Option<&str>;
}

/// A failed login.
pub(crate) struct Failure {
    pub(crate) error: Error,
    /// True: the server has no free connection. The agent's own work may hold them all, and must be able to finish.
    pub(crate) is_server_full: bool,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self { error, is_server_full: false }
    }
}

pub(crate) struct Logins<T> {
    source: DataSource,
    state: Mutex<State<T>>,
}

struct State<T> {
    usable: Arc<T>,
    /// Why the source's present text is not used.
    source_problem: Option<String>,
    last_login_at: Option<Instant>,
    last_failure: Option<String>,
}

impl<T: Parsed> Logins<T> {
    pub(crate) fn new(source: &DataSource) -> Result<Self, String> {
        let usable = Arc::new(T::parse(source.reveal())?);
        let state = State { usable, source_problem: None, last_login_at: None, last_failure: None };
        Ok(Self { source: source.clone(), state: Mutex::new(state) })
    }

    fn state(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The data source name of the last login.
    pub(crate) fn current(&self) -> Arc<T> {
        Arc::clone(&self.state().usable)
    }

    /// Opens a connection. After a refusal it tries once more, if the source has another text by then.
    pub(crate) async fn log_in<C, F>(&self, open: impl Fn(Arc<T>) -> F) -> Result<C, Error>
    where
        F: Future<Output = Result<C, Failure>>,
    {
        let began_at = std::time::Instant::now();
        let text = self.source.read(None).await;
        let mut opened = open(self.adopt(&text)).await;
        if matches!(opened, Err(Failure { error: Error::Refused { .. }, .. })) {
            let renewed = self.source.read(Some(began_at)).await;
            let parsed = self.adopt(&renewed);
            if renewed.is_ok() && renewed != text {
                opened = open(parsed).await;
            }
        }
        self.record(opened)
    }

    fn adopt(&self, text: &Result<String, String>) -> Arc<T> {
        let current = self.current();
        let parsed = text.as_ref().map_err(String::clone).and_then(|text| T::parse(text)).and_then(|parsed| {
            if parsed.place() == current.place() && parsed.user() == current.user() {
                Ok(parsed)
            } else {
                Err("it names another server, database or user; restart the agent to use it".to_owned())
            }
        });
        let mut state = self.state();
        match parsed {
            Ok(parsed) => (state.usable, state.source_problem) = (Arc::new(parsed), None),
            Err(problem) if state.source_problem.as_ref() == Some(&problem) => {}
            Err(problem) => {
                tracing::warn!(database = current.place(), problem, "keeping the previous data source name");
                state.source_problem = Some(problem);
            }
        }
        Arc::clone(&state.usable)
    }

    fn record<C>(&self, mut opened: Result<C, Failure>) -> Result<C, Error> {
        let mut state = self.state();
        if let Err(Failure { error: Error::Refused { reason, .. } | Error::Unreachable { reason, .. }, .. }) =
            &mut opened
            && let Some(problem) = &state.source_problem
        {
            reason.push_str(&format!(" (the agent kept its previous data source name, because {problem})"));
        }
        let failure = opened.as_ref().err().filter(|failure| !failure.is_server_full);
        state.last_failure = failure.map(|failure| failure.error.to_string());
        state.last_login_at = Some(Instant::now());
        opened.map_err(|failure| failure.error)
    }

    /// Why new connections fail. Awaits `fresh_login` unless there was a login recently: open connections outlive their password.
    pub(crate) async fn problem(&self, fresh_login: impl Future<Output = ()>) -> Option<String> {
        let is_recent = {
            let state = self.state();
            let age_max = if state.last_failure.is_some() { FAILURE_AGE_MAX } else { SUCCESS_AGE_MAX };
            state.last_login_at.is_some_and(|at| at.elapsed() < age_max)
        };
        if !is_recent {
            fresh_login.await;
        }
        self.state().last_failure.clone()
    }
}
