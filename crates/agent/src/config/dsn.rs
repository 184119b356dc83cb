//! The data source names of a configuration: the adapters that they give, and what is wrong with them.

use super::{Config, Database};
use lockstep_core::Engine;
use lockstep_database::{DataSource, Error, HostSchemas, Options, Pooler, ignored_libpq_variables};
use std::sync::Arc;

impl Config {
    /// The adapter of one of its databases. Opens nothing yet.
    ///
    /// # Errors
    ///
    /// [`Error`]: the data source name is not valid.
    pub fn connect(&self, database: &Database) -> Result<Arc<dyn lockstep_database::Database>, Error> {
        lockstep_database::connect_with(database.engine, &database.dsn, &self.database_options(database))
    }

    pub(crate) fn database_options(&self, database: &Database) -> Options {
        Options {
            ignored_standbys: self.throttle.ignore_standbys.clone(),
            allows_cluster_stall: self.locks.allow_cluster_stall,
            copies_by_triggers: !self.copy.by_log,
            always_copies: self.copy.always,
            ignored: self.ignored(),
            subscription: database.subscription.clone(),
            is_partial_subscriber: database.partial,
            host_schemas: database
                .template_schema
                .clone()
                .map(|template| HostSchemas { template, shared: database.shared_schemas.clone() }),
        }
    }

    /// Checks every data source name. Opens no connection.
    ///
    /// # Errors
    ///
    /// [`crate::Error::Database`], which names the setting and the database.
    pub fn check_data_sources(&self) -> Result<(), crate::Error> {
        self.check_data_sources_of(&self.database)
    }

    /// As [`Config::check_data_sources`], for some of the databases.
    pub(crate) fn check_data_sources_of(&self, databases: &[Database]) -> Result<(), crate::Error> {
        for database in databases {
            let setting = |key: &str| format!("`database.{key}` of `{}`", self.node_name(database));
            self.connect(database).map_err(|error| in_setting(error, &setting("dsn")))?;
            database.pooler().map_err(|error| in_setting(error, &setting("pooler_dsn")))?;
        }
        if let Some(shadow) = &self.shadow.dsn {
            let checked = lockstep_database::connect(self.database[0].engine, shadow.reveal());
            checked.map_err(|error| in_setting(error, "`shadow.dsn`"))?;
        }
        Ok(())
    }

    /// About the first database to which variables of libpq do not apply.
    pub(super) fn libpq_warning(&self) -> Option<String> {
        self.database.iter().filter(|database| database.engine == Engine::Postgres).find_map(|database| {
            let variables = ignored_libpq_variables(database.dsn.reveal());
            (!variables.is_empty()).then(|| {
                format!(
                    "the data source name of `{}` names its host, so the agent ignores {}; write these settings into it",
                    self.node_name(database),
                    variables.join(", ")
                )
            })
        })
    }
}

impl Database {
    /// Opens nothing yet.
    pub(crate) fn pooler(&self) -> Result<Option<Pooler>, Error> {
        let pooler = |console: &DataSource| Pooler::new(console, self.dsn.reveal());
        self.pooler_dsn.as_ref().map(pooler).transpose()
    }
}

fn in_setting(error: Error, setting: &str) -> Error {
    match error {
        Error::InvalidDsn { engine, reason } => {
            Error::InvalidDsn { engine, reason: format!("{reason} (in {setting})") }
        }
        other => other,
    }
}
