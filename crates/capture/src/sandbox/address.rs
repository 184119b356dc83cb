//! Where a sandbox is, in the forms that frameworks read.

use super::USER;
use crate::Error;
use lockstep_core::Engine;
use lockstep_database::plain::{self, Connection};
use std::ffi::OsString;
use std::path::PathBuf;

const HOST: &str = "127.0.0.1";

pub(crate) struct Address {
    pub(crate) engine: Engine,
    pub(super) port: u16,
    /// On SQLite, the path of the file.
    pub(super) database: String,
    pub(super) password: String,
    /// On SQLite, the folder of the module that logs Python's statements.
    pub(super) hook_folder: Option<PathBuf>,
}

impl Address {
    fn url(&self) -> String {
        let scheme = match self.engine {
            Engine::Sqlite => return format!("sqlite:///{}", self.database),
            Engine::Postgres => "postgresql",
            Engine::Mariadb | Engine::Mysql => "mysql",
        };
        format!("{scheme}://{USER}:{}@{HOST}:{}/{}", self.password, self.port, self.database)
    }

    pub(super) fn dsn(&self) -> String {
        if self.engine == Engine::Sqlite { self.database.clone() } else { self.url() }
    }

    pub(super) async fn connect(&self) -> Result<Connection, Error> {
        let connection = plain::connect_confined(self.engine, &self.dsn()).await?;
        if self.engine == Engine::Sqlite {
            // As in the steps of an agent that rebuild a table.
            connection.batch("PRAGMA foreign_keys = OFF").await?;
        }
        Ok(connection)
    }

    /// For the arguments of the command.
    pub(crate) fn placeholders(&self) -> [(&'static str, String); 6] {
        [
            ("{url}", self.url()),
            ("{host}", HOST.to_owned()),
            ("{port}", self.port.to_string()),
            ("{user}", USER.to_owned()),
            ("{password}", self.password.clone()),
            ("{database}", self.database.clone()),
        ]
    }

    /// For the environment of the command.
    pub(crate) fn variables(&self) -> Vec<(&'static str, OsString)> {
        let mut variables = vec![("DATABASE_URL", self.url().into())];
        if self.engine == Engine::Postgres {
            variables.extend([
                ("PGHOST", HOST.into()),
                ("PGPORT", self.port.to_string().into()),
                ("PGUSER", USER.into()),
                ("PGPASSWORD", self.password.clone().into()),
                ("PGDATABASE", self.database.clone().into()),
                ("PGSSLMODE", "disable".into()),
            ]);
        }
        if let Some(folder) = &self.hook_folder {
            let mut path = folder.clone().into_os_string();
            if let Some(rest) = std::env::var_os("PYTHONPATH") {
                path.push(":");
                path.push(rest);
            }
            variables.push(("PYTHONPATH", path));
        }
        variables
    }
}
