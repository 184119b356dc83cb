//! The project file, `lockstep.toml`: what the commands of one application need not be told each time. It is meant to be committed.
//!
//! Deliberately absent: secrets, and the names of files that hold any. A pull request can edit this file.

use crate::failure::Failure;
use crate::history;
use lockstep_planner::bookkeeping::HistoryTable;
use lockstep_proto::view::Driver;
use serde::{Deserialize, Serialize};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The name of the project file.
pub(crate) const FILE: &str = "lockstep.toml";

/// An application, as its project file describes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Project {
    /// The directory of the file, relative to the working directory: empty if they are the same. The migrate command runs there.
    pub(crate) root: PathBuf,
    /// The name of the application in releases.
    pub(crate) app: String,
    /// The folder of SQL migrations, relative to the working directory. It may be empty or missing.
    pub(crate) folder: PathBuf,
    /// The framework's own migrate command with its arguments. Empty if the migrations are written in SQL.
    pub(crate) migrate: Vec<String>,
    /// A command that connects as `migrate` does, and only reads. May be empty.
    pub(crate) probe: Vec<String>,
    /// True: `migrate` uses no database but the one that it is given, and needs no probe.
    pub(crate) migrate_is_safe: bool,
    /// The files and folders of the framework's migrations, relative to `root`. Empty: Lockstep searches the project for them.
    pub(crate) sources: Vec<PathBuf>,
    /// The tables whose rows from the hooks of `migrate` its databases do not need.
    pub(crate) skip_hook_writes: Vec<String>,
    /// Set if its history table is not a built-in tool's under the default name.
    pub(crate) history: Option<HistoryTable>,
    /// A command that prints one migration a line. May be empty.
    pub(crate) list: Vec<String>,
    /// Client addresses of agents. May be empty.
    pub(crate) endpoints: Vec<String>,
    /// Codes of the decisions that `release prepare` accepts for every release.
    pub(crate) allow: Vec<String>,
    /// The database users of its releases. May be empty.
    pub(crate) users: Vec<String>,
    /// The answers about its driver.
    pub(crate) driver: Driver,
    /// True: the file has a `names_columns = true` that may be no person's answer, and `driver` lacks it.
    pub(crate) has_unconfirmed_answer: bool,
}

/// The file as it is written. An agent's settings may have the same file name, and have no table `project`.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Document {
    project: Keys,
    #[serde(default, skip_serializing_if = "DriverKeys::is_empty")]
    driver: DriverKeys,
    history: Option<history::Keys>,
}

#[derive(Default, Deserialize, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
struct DriverKeys {
    names_columns: Option<bool>,
    /// True: a person has given `names_columns`, for every program that uses the databases.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    confirmed: bool,
    prepares_statements: Option<bool>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Keys {
    app: String,
    folder: PathBuf,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    migrate: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    probe: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    migrate_is_safe: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    sources: Vec<PathBuf>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    skip_hook_writes: Vec<String>,
    #[serde(default)]
    endpoints: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    allow: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    users: Vec<String>,
}

impl DriverKeys {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The working directory, and those above it up to the top of its git repository.
pub(crate) fn directories_upwards() -> impl Iterator<Item = PathBuf> {
    let here = std::env::current_dir().unwrap_or_default();
    // Outside a repository, the directories above may be somebody else's.
    let levels = here.ancestors().position(|directory| directory.join(".git").exists()).unwrap_or(0);
    (0..=levels).map(|level| PathBuf::from_iter(std::iter::repeat_n("..", level)))
}

impl Project {
    /// The nearest project among [`directories_upwards`].
    pub(crate) fn find() -> Result<Option<Self>, Failure> {
        directories_upwards().map(|root| Self::read(&root)).find_map(Result::transpose).transpose()
    }

    /// The project in exactly this directory.
    pub(crate) fn read(root: &Path) -> Result<Option<Self>, Failure> {
        let path = root.join(FILE);
        let text = match std::fs::read_to_string(&path) {
            Ok(text) => text,
            // An agent's settings are often private.
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::PermissionDenied) => {
                return Ok(None);
            }
            Err(error) => return Err(Failure::usage(format!("cannot read {}: {error}", path.display()))),
        };
        let is_project = match text.parse::<toml::Table>() {
            Ok(table) => table.contains_key("project"),
            Err(_) => text.lines().any(|line| line.trim_start().starts_with("[project]")),
        };
        if !is_project {
            return Ok(None);
        }

        let Document { project: keys, driver, history } = toml::from_str(&text).map_err(|error| {
            let line = error.span().map_or(0, |span| text[..span.start].matches('\n').count()) + 1;
            Failure::usage(format!("{}: line {line}: {}", path.display(), error.message()))
        })?;
        let described = history.as_ref().map(history::Keys::table).transpose();
        let described =
            described.map_err(|problem| Failure::usage(format!("{}: [history]: {problem}", path.display())))?;
        let list = history.map(|keys| keys.list).unwrap_or_default();
        let mut project = Self {
            root: root.to_owned(),
            app: keys.app,
            folder: root.join(keys.folder),
            migrate: keys.migrate,
            probe: if keys.probe.is_empty() { list.clone() } else { keys.probe },
            history: described,
            list,
            migrate_is_safe: keys.migrate_is_safe,
            sources: keys.sources,
            skip_hook_writes: keys.skip_hook_writes,
            endpoints: keys.endpoints,
            allow: keys.allow,
            users: keys.users,
            driver: Driver {
                names_columns: driver.names_columns,
                prepares_statements: driver.prepares_statements,
            },
            has_unconfirmed_answer: false,
        };
        if driver.names_columns == Some(true) && !driver.confirmed && project.has_orm() {
            (project.driver.names_columns, project.has_unconfirmed_answer) = (None, true);
        }
        Ok(Some(project))
    }

    /// True when this path leads to its folder of SQL files.
    pub(crate) fn has_folder(&self, folder: &Path) -> bool {
        let resolved = |folder: &Path| folder.canonicalize().or_else(|_| std::path::absolute(folder)).ok();
        resolved(&self.folder) == resolved(folder)
    }

    /// An ORM names its columns, but a loader beside it may not. Some versions of `init` wrote `names_columns` for it without asking.
    fn has_orm(&self) -> bool {
        let in_root = ["prisma", "drizzle", "drizzle.config.ts"].map(|name| self.root.join(name));
        let in_folder = ["migration_lock.toml", "meta"].map(|name| self.folder.join(name));
        !self.migrate.is_empty() || in_root.iter().chain(&in_folder).any(|path| path.exists())
    }

    /// The text of the file, for a project in the working directory.
    pub(crate) fn to_toml(&self) -> Result<String, Failure> {
        let Self {
            app,
            folder,
            migrate,
            probe,
            migrate_is_safe,
            sources,
            skip_hook_writes,
            endpoints,
            allow,
            users,
            ..
        } = self.clone();
        let project = Keys {
            app,
            folder,
            migrate,
            probe,
            migrate_is_safe,
            sources,
            skip_hook_writes,
            endpoints,
            allow,
            users,
        };
        let Driver { names_columns, prepares_statements } = self.driver;
        let driver = DriverKeys { names_columns, confirmed: names_columns == Some(true), prepares_statements };
        let text = toml::to_string(&Document { project, driver, history: None })
            .map_err(|error| Failure::usage(format!("cannot write {FILE}: {error}")))?;
        Ok(format!("# Defaults for the `lockstep` command. Commit this file: it holds no secrets.\n{text}"))
    }
}

#[cfg(test)]
mod tests {
    use super::{FILE, Project};

    fn read(text: &str) -> Result<Option<Project>, String> {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join(FILE), text).unwrap();
        Project::read(root.path()).map_err(|failure| failure.message)
    }

    #[test]
    fn the_settings_of_an_agent_are_no_project() {
        assert_eq!(read("name = 'shard-1'\n[database]\nengine = 'sqlite'"), Ok(None));
        assert_eq!(read("name = "), Ok(None));
    }

    #[test]
    fn beside_an_orm_names_columns_counts_once_it_is_confirmed() {
        for (project, driver, expected) in [
            ("", "", Some(true)),
            ("migrate = ['alembic']", "", None),
            ("migrate = ['alembic']", "confirmed = true", Some(true)),
        ] {
            let text =
                format!("[project]\napp = 'a'\nfolder = 'm'\n{project}\n[driver]\nnames_columns = true\n{driver}");
            assert_eq!(read(&text).unwrap().unwrap().driver.names_columns, expected, "{text}");
        }
    }

    #[test]
    fn a_mistake_is_named_with_its_line() {
        for (text, expected) in [
            ("[project]\napp = 'shop'\nfolder = 'm'\ntoken = 'x'", "line 4: unknown field `token`"),
            ("[project]\napp = 'shop'", "missing field `folder`"),
            ("[project]\napp = 'shop'\nfolder = 'm'\nmigrate = 'rake'", "line 4: invalid type"),
            ("[project]\napp = shop", "line 2: "),
            ("[project]\napp = 'a'\nfolder = 'm'\n[history]\ntable = 'done'", "[history]: it needs `key`"),
            ("[project]\napp = 'a'\nfolder = 'm'\n[history]\ntable = 'done'\ntool = 'x'", "no built-in tool"),
            ("[project]\napp = 'a'\nfolder = 'm'\n[history]\ntable = 's.done'\nkey = ['a']", "without its schema"),
        ] {
            let message = read(text).unwrap_err();
            assert!(message.contains(expected), "{message}");
        }
    }
}
