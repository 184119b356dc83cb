//! Writes the project file and the agent's settings, and compares a repeated command with them.

use super::Arguments;
use super::databases::{self, Node};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::local_agent::{DATA, LocalAgent};
use crate::project::{self, Project};
use lockstep_agent::Config;
use lockstep_core::drift::Ignored;
use lockstep_presentation::wording;
use std::collections::BTreeSet;
use std::fs::{self, Permissions};
use std::io::{self, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

/// The name of the cluster's first agent.
const AGENT_NAME: &str = "agent-1";

/// The keys of the table `listen`, with the ports that an agent takes by default.
const PORTS: [(&str, u16); 3] = [("client", 7400), ("peer", 7401), ("management", 7402)];

/// The agent's addresses, with the flags and variables of `lockstep agent`.
#[derive(clap::Args, Debug)]
pub(super) struct Listen {
    /// The agent's address for clients [default: 127.0.0.1:7400]
    #[arg(long, value_name = "IP:PORT", env = "LOCKSTEP_LISTEN_CLIENT")]
    listen_client: Option<SocketAddr>,
    /// The agent's address for other agents [default: 127.0.0.1:7401]
    #[arg(long, value_name = "IP:PORT", env = "LOCKSTEP_LISTEN_PEER")]
    listen_peer: Option<SocketAddr>,
    /// The agent's address for metrics and the dashboard [default: 127.0.0.1:7402]
    #[arg(long, value_name = "IP:PORT", env = "LOCKSTEP_LISTEN_MANAGEMENT")]
    listen_management: Option<SocketAddr>,
}

impl Listen {
    /// In the order of [`PORTS`].
    fn given(&self) -> [Option<SocketAddr>; 3] {
        [self.listen_client, self.listen_peer, self.listen_management]
    }

    /// The table `listen`, if an agent can take these addresses now.
    pub(super) fn available(&self) -> Result<toml::Table, Failure> {
        let (mut table, mut taken) = (toml::Table::new(), Vec::new());
        for ((key, port), given) in PORTS.into_iter().zip(self.given()) {
            let address = given.unwrap_or((Ipv4Addr::LOCALHOST, port).into());
            if address.port() == 0 || (address.ip().is_unspecified() && key != "management") {
                return Err(Failure::usage(format!(
                    "--listen-{key} needs the address and port at which others reach the agent"
                )));
            }
            taken.push(TcpListener::bind(address).map_err(|error| {
                Failure::usage(format!("the agent cannot listen on {address}: {error}"))
                    .hint(format!("choose another address with --listen-{key} IP:PORT"))
            })?);
            table.insert(key.to_owned(), address.to_string().into());
        }
        Ok(table)
    }
}

/// The settings that depend on the machine and the databases.
pub(super) struct Chosen {
    pub(super) listen: toml::Table,
    pub(super) ignored: Ignored,
    pub(super) copies_by_log: bool,
}

/// Writes the agent's settings. They come last, so that their presence means that the rest is complete.
pub(super) fn write(
    local: &LocalAgent,
    nodes: &[Node],
    Chosen { listen, ignored, copies_by_log }: Chosen,
    arguments: &Arguments,
) -> Result<Config, Failure> {
    let directory = &local.directory;
    let created =
        fs::create_dir_all(directory).and_then(|()| fs::set_permissions(directory, Permissions::from_mode(0o700)));
    created.map_err(|error| unwritable(directory, &error))?;
    write_private(&directory.join(".gitignore"), "*\n")?;

    let mut databases = Vec::new();
    for node in nodes {
        let (name, engine, file) =
            (node.name.clone(), node.database.engine().name(), format!("{}.dsn", node.name));
        write_private(&directory.join(&file), &format!("{}\n", node.source.dsn))?;
        let mut database = toml::toml! { name = name engine = engine dsn_file = file };
        database.extend(arguments.schemas.settings());
        databases.push(database);
    }
    let mut settings = toml::toml! { name = AGENT_NAME data_dir = DATA [cluster] bootstrap = true };
    settings.insert("listen".to_owned(), listen.into());
    settings.insert("database".to_owned(), databases.into());
    if copies_by_log {
        settings.insert("copy".to_owned(), toml::toml! { by_log = true }.into());
    }
    if !ignored.patterns.is_empty() {
        let ignored = ignored.patterns;
        settings.insert("drift".to_owned(), toml::toml! { ignore = ignored }.into());
    }
    write_private(&local.settings(), &settings.to_string())?;
    // Settings that the agent refuses would make every later run fail.
    load(local).inspect_err(|_| drop(fs::remove_file(local.settings())))
}

/// Writes the project file, and creates the folder of migrations if it is missing.
pub(super) fn write_project(project: &Project) -> Result<(), Failure> {
    let folder = &project.folder;
    if !folder.exists() {
        // Git keeps no empty folder.
        let created = fs::create_dir_all(folder).and_then(|()| fs::write(folder.join(".gitkeep"), ""));
        created.map_err(|error| unwritable(folder, &error))?;
    }
    fs::write(project::FILE, project.to_toml()?).map_err(|error| unwritable(Path::new(project::FILE), &error))
}

/// The settings as the agent reads them. It is started without Lockstep's variables.
fn load(local: &LocalAgent) -> Result<Config, Failure> {
    let loaded =
        Config::load(Some(&local.settings()), [], []).map_err(|error| Failure::usage(error.to_string()))?;
    Ok(loaded.config)
}

/// The settings of an earlier run, unless the command line contradicts them.
pub(super) async fn reuse(local: &LocalAgent, arguments: &Arguments) -> Result<Config, Failure> {
    let (config, path) = (load(local)?, local.settings());
    let addresses = [config.listen.client, config.listen.peer, config.listen.management];
    for (((key, _), given), address) in PORTS.into_iter().zip(arguments.listen.given()).zip(addresses) {
        if given.is_some_and(|given| given != address) {
            return Err(contradiction(&path, &format!("listen.{key}")));
        }
    }
    if arguments.ignore.iter().any(|pattern| !config.drift.ignore.contains(pattern)) {
        return Err(contradiction(&path, "drift.ignore"));
    }
    if let Some(key) = arguments.schemas.contradicted_key(&config) {
        return Err(contradiction(&path, key));
    }

    let nodes = databases::open(&arguments.urls, &arguments.schemas.options()).await?;
    let given = BTreeSet::from_iter(nodes.iter().map(|node| node.source.dsn.as_str()));
    if !given.is_empty() && given != config.database.iter().map(|database| database.dsn.reveal()).collect() {
        return Err(Failure::new(Exit::Conflict, format!("{} has other databases or logins", path.display()))
            .hint(wording::INIT_WITHOUT_URLS)
            .hint("to change a login, edit its `dsn_file`; to add a database, add a [[database]] and send the agent SIGHUP"));
    }
    Ok(config)
}

/// A flag differs from a key in a file that is not rewritten.
pub(super) fn contradiction(file: &Path, key: &str) -> Failure {
    Failure::new(Exit::Conflict, format!("{} has no value or another value for `{key}`", file.display()))
        .hint("edit that file, or repeat the command without the value")
}

/// Whole or not at all, and readable by its owner only.
pub(super) fn write_private(path: &Path, text: &str) -> Result<(), Failure> {
    let write = || -> io::Result<()> {
        let mut file = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(Path::new(".")))?;
        file.write_all(text.as_bytes())?;
        file.as_file().sync_all()?;
        file.persist(path)?;
        Ok(())
    };
    write().map_err(|error| unwritable(path, &error))
}

pub(super) fn unwritable(path: &Path, error: &io::Error) -> Failure {
    Failure::new(Exit::Failed, format!("cannot write {}: {error}", path.display()))
}
