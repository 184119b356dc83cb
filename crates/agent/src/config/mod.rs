//! The configuration of an agent: a TOML file, environment variables and flags.
//!
//! `settings.rs` is the table of settings: look there to read or add one. Flags win over the environment, the environment over the
//! file, and the file over defaults. A secret has a second key that ends in `_file` and names a file that holds it. A data source
//! name has a third, which ends in `_command`. `data_dir`, these file names and commands are relative to the directory of the
//! configuration file, whichever source sets them.
//!
//! Errors name the key and the line, variable or flag that set it, which is why values are not read with serde.

mod check;
mod databases;
mod derived;
mod dsn;
mod error;
mod receiver;
#[cfg(test)]
mod reference;
mod secret;
mod section;
mod settings;
mod sources;
#[cfg(test)]
mod tests;
mod value;

pub use databases::Databases;
pub use error::{Error, Origin};
pub(crate) use receiver::section_of;
pub use receiver::{Events, Headers, SigningKey, Template, Url};
pub use secret::Secret;
pub use section::{Section, Setting, flag, variable};
pub use settings::*;
pub use value::{Form, Limit, LogFormat, WebhookFormat};

use std::fmt::Write as _;
use std::path::Path;

/// A configuration and what is suspicious about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loaded {
    pub config: Config,
    /// Probable mistakes, for people.
    pub warnings: Vec<String>,
}

impl Config {
    /// Reads file, environment and flags, and checks the result. Flags are pairs of key and value, e.g. `listen.client` and
    /// `127.0.0.1:7500`.
    ///
    /// # Errors
    ///
    /// [`Error`]; it names the key, where its value comes from, and what to write instead.
    pub fn load(
        file: Option<&Path>,
        environment: impl IntoIterator<Item = (String, String)>,
        flags: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Loaded, Error> {
        let directory = file.and_then(Path::parent).unwrap_or(Path::new(""));
        let mut values = sources::Values::new(directory);
        if let Some(path) = file {
            let text = std::fs::read_to_string(path).map_err(|error| Error::Unreadable {
                what: "the configuration".to_owned(),
                path: path.to_owned(),
                reason: error.to_string(),
            })?;
            values.add_file(path, &text)?;
        }
        let mut warnings = values.add_environment(environment)?;
        for (key, value) in flags {
            values.add_flag(&key, value)?;
        }
        let config = Self::read(&values)?;
        check::together(&config, &values)?;
        warnings.extend(config.libpq_warning());
        Ok(Loaded { config, warnings })
    }

    /// The configuration as TOML, with all defaults. Secrets are replaced by `(secret)`.
    #[must_use]
    pub fn to_toml(&self) -> String {
        let (mut text, mut table) = (String::new(), "");
        for (key, value) in self.write() {
            let Some(value) = value else { continue };
            let (its_table, name) = key.split_once('.').unwrap_or(("", key));
            if key == "database.name" && self.database.len() > 1 {
                table = its_table;
                let _ = writeln!(text, "\n[[{table}]]");
            } else if its_table != table {
                table = its_table;
                let _ = writeln!(text, "\n[{table}]");
            }
            let _ = writeln!(text, "{name} = {value}");
        }
        text
    }
}
