//! Where a database is, in the forms that frameworks read.

use crate::Error;
use lockstep_core::Engine;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use std::ffi::OsString;
use std::path::PathBuf;

/// What a part of a URL must not hold as it is.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'_').remove(b'-').remove(b'.');

/// In the query of a URL, it overrides the password before the host.
const PASSWORD_OPTION: &str = "password=";

/// The module with which Lockstep's Python files patch frameworks and drivers.
pub(crate) const PYTHON_IMPORTS: (&str, &str) = ("lockstep_imports.py", include_str!("lockstep_imports.py"));

/// A database, and how to log in. It has no `Debug`, for its password.
#[derive(Clone)]
pub struct Address {
    pub(crate) engine: Engine,
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) user: String,
    pub(crate) password: String,
    /// On SQLite, the path of the file.
    pub(crate) database: String,
    /// The query of its URL, with the question mark.
    pub(crate) options: String,
    /// They come first on Python's path.
    pub(crate) python_folders: Vec<PathBuf>,
    /// Ruby loads them first.
    pub(crate) ruby_files: Vec<PathBuf>,
    /// Node.js loads them first.
    pub(crate) node_files: Vec<PathBuf>,
    /// For the command, beside those that every address has.
    pub(crate) variables: Vec<(&'static str, OsString)>,
}

/// The values, and then what a variable of this process holds.
fn before_inherited(variable: &str, values: impl IntoIterator<Item = OsString>, separator: &str) -> OsString {
    Vec::from_iter(values.into_iter().chain(std::env::var_os(variable))).join(separator.as_ref())
}

impl Address {
    pub(crate) fn of(engine: Engine, database: &str) -> Self {
        Self {
            engine,
            host: String::new(),
            port: 0,
            user: String::new(),
            password: String::new(),
            database: database.to_owned(),
            options: String::new(),
            python_folders: Vec::new(),
            ruby_files: Vec::new(),
            node_files: Vec::new(),
            variables: Vec::new(),
        }
    }

    /// Of a node, for a job. `dsn` is a URL, or on SQLite a path.
    ///
    /// # Errors
    ///
    /// [`Error::NoUrl`], [`Error::UrlNotUtf8`].
    pub fn of_node(engine: Engine, dsn: &str) -> Result<Self, Error> {
        if engine == Engine::Sqlite {
            return Ok(Self::of(engine, dsn));
        }
        let url = url::Url::parse(dsn).map_err(|_| Error::NoUrl)?;
        let decoded =
            |part: &str| percent_decode_str(part).decode_utf8().map(String::from).map_err(|_| Error::UrlNotUtf8);
        let database = url.path().strip_prefix('/').filter(|name| !name.is_empty()).ok_or(Error::NoUrl)?;
        let mut options = url.query().unwrap_or_default().split('&');
        let password = options.find_map(|option| option.strip_prefix(PASSWORD_OPTION)).or(url.password());
        Ok(Self {
            host: url.host_str().unwrap_or_default().to_owned(),
            port: url.port().unwrap_or(if engine == Engine::Postgres { 5432 } else { 3306 }),
            user: decoded(url.username())?,
            password: decoded(password.unwrap_or_default())?,
            options: url.query().map(|query| format!("?{query}")).unwrap_or_default(),
            variables: vec![("PGAPPNAME", lockstep_database::JOB_APPLICATION_NAME.into())],
            ..Self::of(engine, &decoded(database)?)
        })
    }

    /// Replaces the password, unless there is none: then the driver looks for it in a file of its own.
    pub(crate) fn hide_password(&mut self, stand_in: &str) {
        if self.password.is_empty() {
            return;
        }
        stand_in.clone_into(&mut self.password);
        let hidden = |option: &str| match option.trim_start_matches('?').strip_prefix(PASSWORD_OPTION) {
            Some(password) => format!("{}{stand_in}", &option[..option.len() - password.len()]),
            None => option.to_owned(),
        };
        self.options = Vec::from_iter(self.options.split('&').map(hidden)).join("&");
    }

    fn url(&self) -> String {
        let scheme = match self.engine {
            Engine::Sqlite => return format!("sqlite:///{}", self.database),
            Engine::Postgres => "postgresql",
            Engine::Mariadb | Engine::Mysql => "mysql",
        };
        let [user, password, database] =
            [&self.user, &self.password, &self.database].map(|part| utf8_percent_encode(part, RESERVED));
        let server = match self.host.as_str() {
            "" => String::new(),
            host => format!("{user}:{password}@{host}:{}", self.port),
        };
        format!("{scheme}://{server}/{database}{}", self.options)
    }

    pub(crate) fn dsn(&self) -> String {
        if self.engine == Engine::Sqlite { self.database.clone() } else { self.url() }
    }

    /// For the arguments of the command.
    pub(crate) fn placeholders(&self) -> [(&'static str, String); 6] {
        [
            ("{url}", self.url()),
            ("{host}", self.host.clone()),
            ("{port}", self.port.to_string()),
            ("{user}", self.user.clone()),
            ("{password}", self.password.clone()),
            ("{database}", self.database.clone()),
        ]
    }

    /// For the environment of the command.
    pub(crate) fn environment(&self) -> Vec<(&'static str, OsString)> {
        let mut variables = vec![("DATABASE_URL", self.url().into())];
        if self.engine == Engine::Postgres {
            let parts = [
                ("PGHOST", self.host.clone()),
                ("PGPORT", self.port.to_string()),
                ("PGUSER", self.user.clone()),
                ("PGPASSWORD", self.password.clone()),
                ("PGDATABASE", self.database.clone()),
            ];
            variables.extend(parts.map(|(name, value)| (name, value.into())));
        }
        if !self.python_folders.is_empty() {
            let folders = self.python_folders.iter().map(OsString::from);
            variables.push(("PYTHONPATH", before_inherited("PYTHONPATH", folders, ":")));
        }
        if !self.ruby_files.is_empty() {
            let options = self.ruby_files.iter().map(|file| format!("-r{}", file.display()).into());
            variables.push(("RUBYOPT", before_inherited("RUBYOPT", options, " ")));
        }
        if !self.node_files.is_empty() {
            let options = self.node_files.iter().map(|file| format!("--require \"{}\"", file.display()).into());
            variables.push(("NODE_OPTIONS", before_inherited("NODE_OPTIONS", options, " ")));
        }
        [variables, self.variables.clone()].concat()
    }
}

#[cfg(test)]
mod tests {
    use super::Address;
    use lockstep_core::Engine::Postgres;

    #[test]
    fn a_url_keeps_its_meaning() {
        let address = Address::of_node(Postgres, "postgres://ann:p%40ss%2F@db/my%20shop?sslmode=require").unwrap();
        assert_eq!(address.url(), "postgresql://ann:p%40ss%2F@db:5432/my%20shop?sslmode=require");
        assert_eq!((address.password.as_str(), address.database.as_str()), ("p@ss/", "my shop"));
        for dsn in ["host=db dbname=shop", "postgres://ann@db", "postgres://ann:p%E4ss@db/shop"] {
            assert!(Address::of_node(Postgres, dsn).is_err(), "{dsn}");
        }
    }

    #[test]
    fn a_hidden_password_is_in_no_placeholder() {
        for dsn in ["ann:secret@db/shop", "ann@db/shop?password=secret", "/shop?host=/run&password=secret&a=b"] {
            let mut address = Address::of_node(Postgres, &format!("postgres://{dsn}")).unwrap();
            assert_eq!(address.password, "secret");
            address.hide_password("hidden");
            let filled = String::from_iter(address.placeholders().map(|(_, value)| value));
            assert!(!filled.contains("secret") && address.url().contains("hidden"), "{filled}");
        }
    }
}
