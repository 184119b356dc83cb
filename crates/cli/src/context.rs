//! What every command is given: how to reach the cluster, as whom, and where output goes.

use crate::arguments::Global;
use crate::failure::Failure;
use crate::local_agent::LocalAgent;
use crate::output::Output;
use crate::project::Project;
use lockstep_client::{Client, Options, PageRequest, view};
use lockstep_core::{RequestId, Timestamp};
use lockstep_proto::limits::{CALL_TIMEOUT, RETRY_TIMEOUT};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::Instant;

/// Items that are asked for at once.
const PAGE_SIZE: u32 = 1_000;

/// The variables for a token, and for a file that holds it.
const VARIABLES: [&str; 2] = ["LOCKSTEP_TOKEN", "LOCKSTEP_TOKEN_FILE"];

/// What every command is given.
#[derive(Debug)]
pub(crate) struct Context {
    global: Global,
    started: Instant,
    /// Read when a command first needs it.
    project: OnceLock<Result<Option<Project>, Failure>>,
    pub(crate) output: Output,
}

impl Context {
    pub(crate) fn new(global: Global) -> Self {
        let output = Output::new(global.output, global.quiet);
        Self { global, started: Instant::now(), project: OnceLock::new(), output }
    }

    /// A quiet context for one agent, whatever the command line says about endpoints and tokens.
    pub(crate) fn for_agent(&self, endpoint: String, token_file: PathBuf) -> Self {
        Self::new(Global {
            endpoints: vec![endpoint],
            has_default_endpoints: false,
            token: None,
            token_file: Some(token_file),
            certificate_file: None,
            ca_file: None,
            quiet: true,
            ..self.global.clone()
        })
    }

    /// The project that the working directory belongs to, if any.
    pub(crate) fn project(&self) -> Result<Option<&Project>, Failure> {
        self.project.get_or_init(Project::find).as_ref().map(Option::as_ref).map_err(Failure::clone)
    }

    /// Flags before environment before the project file.
    pub(crate) fn endpoints(&self) -> Result<&[String], Failure> {
        let project = if self.global.has_default_endpoints { self.project()? } else { None };
        let of_project = project.map(|project| &project.endpoints).filter(|endpoints| !endpoints.is_empty());
        Ok(of_project.unwrap_or(&self.global.endpoints))
    }

    /// How long a command that waits may wait; `None`: for ever.
    pub(crate) fn patience(&self) -> Option<Duration> {
        self.global.timeout
    }

    /// Returns when `--timeout` has passed since the command started, and never without that flag.
    pub(crate) async fn timed_out(&self) {
        match self.global.timeout {
            Some(timeout) => tokio::time::sleep(timeout.saturating_sub(self.started.elapsed())).await,
            None => std::future::pending().await,
        }
    }

    /// The project's answers about its application; none outside a project.
    pub(crate) fn driver(&self) -> Result<lockstep_proto::view::Driver, Failure> {
        Ok(self.project()?.map(|project| project.driver).unwrap_or_default())
    }

    /// True when the command line asks for more details.
    pub(crate) fn is_verbose(&self) -> bool {
        self.global.verbose > 0
    }

    /// True when the command line names the request id of the one mutating call.
    pub(crate) fn has_request_id(&self) -> bool {
        self.global.request_id.is_some()
    }

    /// How to reach the cluster, and as whom.
    pub(crate) fn options(&self) -> Result<Options, Failure> {
        let mut options = Options::new(self.endpoints()?);
        options.ca_file.clone_from(&self.global.ca_file);
        options.certificate_file.clone_from(&self.global.certificate_file);
        if let Some(token) = self.token()? {
            options = options.with_token(&token)?;
        }
        if let Some(timeout) = self.global.timeout {
            options.retry_timeout = timeout;
            options.call_timeout = options.call_timeout.min(timeout);
        }
        Ok(options)
    }

    /// A client. Its next mutating call has the request id of the command line, if there is one.
    pub(crate) async fn client(&self) -> Result<Client, Failure> {
        self.connect(self.options()?).await
    }

    /// A client for waiting. A short `--timeout` does not cut an agent's answer short, and a long one does not hide an outage.
    pub(crate) async fn watching_client(&self) -> Result<Client, Failure> {
        self.client_that_retries(self.global.timeout.map_or(RETRY_TIMEOUT, |timeout| timeout.min(RETRY_TIMEOUT)))
            .await
    }

    /// A client for the last question after `--timeout` has passed: it asks no agent twice.
    pub(crate) async fn last_client(&self) -> Result<Client, Failure> {
        self.client_that_retries(Duration::ZERO).await
    }

    async fn client_that_retries(&self, retry_timeout: Duration) -> Result<Client, Failure> {
        self.connect(Options { retry_timeout, call_timeout: CALL_TIMEOUT, ..self.options()? }).await
    }

    async fn connect(&self, options: Options) -> Result<Client, Failure> {
        let client = Client::connect(options).await?;
        Ok(match &self.global.request_id {
            Some(id) => client.with_request_id(RequestId(id.clone())),
            None => client,
        })
    }

    /// True when the command line, the environment or a usual file has a token.
    pub(crate) fn has_token(&self) -> Result<bool, Failure> {
        Ok(self.token()?.is_some())
    }

    /// Flags come before the environment, and that before the usual files.
    fn token(&self) -> Result<Option<String>, Failure> {
        match (&self.global.token, &self.global.token_file) {
            (Some(token), _) => return Ok(Some(token.clone())),
            (None, Some(file)) => return read_token(file).map(Some),
            (None, None) => {}
        }
        let [token, file] = VARIABLES.map(|name| std::env::var(name).ok());
        if let Some(token) = token_of_environment(token, file)? {
            return Ok(Some(token));
        }
        if self.global.certificate_file.is_some() {
            return Ok(None);
        }
        let (local, endpoints) = (self.project()?.map(|project| LocalAgent::of(&project.root)), self.endpoints()?);
        if let Some(Err(failure)) = local.as_ref().map(LocalAgent::read_settings) {
            self.output.say(&format!("warning: the local agent's token is not used, because {}", failure.message));
        }
        let of_project = local.filter(|local| local.is_among(endpoints)).map(|local| local.admin_token());
        Ok(of_project.into_iter().chain(usual_files()).find_map(|file| read_token(&file).ok()))
    }
}

/// A person's own token, and that which the first agent leaves to whoever may read its data directory.
fn usual_files() -> Vec<PathBuf> {
    let own = std::env::var_os("HOME").map(|home| Path::new(&home).join(".config/lockstep/token"));
    own.into_iter().chain([PathBuf::from("/var/lib/lockstep/admin-token")]).collect()
}

fn token_of_environment(token: Option<String>, file: Option<String>) -> Result<Option<String>, Failure> {
    match (token, file) {
        (Some(_), Some(_)) => {
            Err(Failure::usage(format!("{} are both set; keep one of them", VARIABLES.join(" and "))))
        }
        (Some(token), None) => Ok(Some(token)),
        (None, Some(file)) => read_token(Path::new(&file)).map(Some),
        (None, None) => Ok(None),
    }
}

fn read_token(file: &Path) -> Result<String, Failure> {
    // The name is not repeated: it may be the token itself, given in the wrong place.
    let text = std::fs::read_to_string(file).map_err(|error| {
        Failure::usage(format!("cannot read the file that --token-file or LOCKSTEP_TOKEN_FILE names: {error}"))
    })?;
    Ok(text.trim().to_owned())
}

/// Now, by the clock of this machine.
pub(crate) fn now() -> Timestamp {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

/// Collects pages until there are `limit` items, or no more.
pub(crate) async fn collect<T, F>(limit: usize, page: impl Fn(PageRequest) -> F) -> Result<Vec<T>, Failure>
where
    F: Future<Output = Result<view::Page<T>, lockstep_client::Error>>,
{
    let mut items = Vec::new();
    let mut token = None;
    while items.len() < limit {
        let wanted = u32::try_from(limit - items.len()).unwrap_or(PAGE_SIZE).min(PAGE_SIZE);
        let page = page(PageRequest { size: wanted, token }).await?;
        items.extend(page.items);
        token = page.next_page_token;
        if token.is_none() {
            break;
        }
    }
    items.truncate(limit);
    Ok(items)
}

#[cfg(test)]
mod tests {
    use super::{collect, token_of_environment};
    use lockstep_client::{PageRequest, view::Page};

    #[tokio::test]
    async fn pages_are_collected_up_to_the_limit() {
        for (limit, expected) in [(0, 0), (1, 1), (3, 3), (4, 4), (100, 7)] {
            let page = |request: PageRequest| async move {
                let first = request.token.map_or(0, |token| token.parse::<u32>().unwrap());
                let next = (first + 2).min(7);
                let next_page_token = (next < 7).then(|| next.to_string());
                Ok(Page { items: (first..next).collect(), next_page_token })
            };
            assert_eq!(collect(limit, page).await.unwrap(), (0..expected).collect::<Vec<u32>>());
        }
    }

    #[test]
    fn a_token_has_one_source() {
        let set = |text: &str| Some(text.to_owned());
        assert_eq!(token_of_environment(None, None).unwrap(), None);
        assert_eq!(token_of_environment(set("t"), None).unwrap(), set("t"));
        assert!(token_of_environment(set("t"), set("f")).is_err());
        // Somebody gives the token itself.
        let error = token_of_environment(None, set("lockstep_secret")).unwrap_err().message;
        assert!(error.contains("LOCKSTEP_TOKEN_FILE") && !error.contains("secret"), "{error}");
    }
}
