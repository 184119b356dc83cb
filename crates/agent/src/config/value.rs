//! The types that a setting can have: how each is written, in the file as in the environment and on the command line.

use super::secret::Secret;
use lockstep_core::Engine;
use lockstep_core::limits::{self, Kind};
use lockstep_core::node::Role;
use lockstep_database::DataSource;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// What stands for a secret when settings are printed.
const REDACTED: &str = "(secret)";

/// What a value looks like, for help and documentation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// Text; with its placeholder, e.g. `DURATION`, or its choices, e.g. `text|json`.
    Text(&'static str),
    /// `true` or `false`. As a flag it needs no value.
    Switch,
    /// Text that is never shown.
    Secret,
}

/// A type that a setting can have.
pub(super) trait Value: Sized {
    const FORM: Form;
    const IS_REQUIRED: bool = true;
    /// True: a command can print it, and its file is read again while the agent runs.
    const IS_RENEWABLE: bool = false;

    /// The value of a setting that is not set and has no default; `None` if it must be set.
    fn unset() -> Option<Self> {
        None
    }

    /// Reads what was set for `key`. File names are relative to `directory`. An error completes "it must be ...".
    fn read(text: &str, key: &str, directory: &Path) -> Result<Self, String>;

    /// Reads the text of a file or a command. A renewable type keeps the source itself.
    fn read_source(source: DataSource, key: &str, directory: &Path) -> Result<Self, String> {
        Self::read(source.reveal(), key, directory)
    }

    /// The value as in a configuration file; `None` if it is not set.
    fn write(&self) -> Option<toml::Value>;
}

impl<T: Value> Value for Option<T> {
    const FORM: Form = T::FORM;
    const IS_REQUIRED: bool = false;
    const IS_RENEWABLE: bool = T::IS_RENEWABLE;

    fn unset() -> Option<Self> {
        Some(None)
    }

    fn read(text: &str, key: &str, directory: &Path) -> Result<Self, String> {
        T::read(text, key, directory).map(Some)
    }

    fn read_source(source: DataSource, key: &str, directory: &Path) -> Result<Self, String> {
        T::read_source(source, key, directory).map(Some)
    }

    fn write(&self) -> Option<toml::Value> {
        self.as_ref().and_then(T::write)
    }
}

/// Types that are written as text: placeholder, what a value must be, how it is read and how it is written.
macro_rules! text {
    ($($type:ty, $placeholder:literal, $wanted:literal, $read:expr, $write:expr;)+) => {$(
        impl Value for $type {
            const FORM: Form = Form::Text($placeholder);

            fn read(text: &str, _key: &str, _directory: &Path) -> Result<Self, String> {
                let read: fn(&str) -> Option<Self> = $read;
                read(text).ok_or_else(|| $wanted.to_owned())
            }

            fn write(&self) -> Option<toml::Value> {
                let write: fn(&Self) -> String = $write;
                Some(write(self).into())
            }
        }
    )+};
}

text! {
    String, "TEXT", "a text that is not empty",
        |text| (!text.trim().is_empty()).then(|| text.to_owned()), Self::clone;
    SocketAddr, "IP:PORT", "an IP address with a port, e.g. \"127.0.0.1:7400\"",
        |text| text.parse().ok(), Self::to_string;
    Duration, "DURATION", "a duration with its unit, e.g. \"500ms\" or \"10s\"",
        |text| humantime::parse_duration(text).ok(), |value| humantime::format_duration(*value).to_string();
}

/// Types with a few named values.
macro_rules! choice {
    ($type:ty, $first:literal = $first_value:path $(, $name:literal = $value:path)+) => {
        impl Value for $type {
            const FORM: Form = Form::Text(concat!($first $(, "|", $name)+));

            fn read(text: &str, _key: &str, _directory: &Path) -> Result<Self, String> {
                match text {
                    $first => Ok($first_value),
                    $($name => Ok($value),)+
                    _ => Err(one_of(&[$first $(, $name)+])),
                }
            }

            fn write(&self) -> Option<toml::Value> {
                Some(match self {
                    $first_value => $first.into(),
                    $($value => $name.into(),)+
                })
            }
        }
    };
}

fn one_of(names: &[&str]) -> String {
    let (last, others) = names.split_last().unwrap_or((&"", &[]));
    format!("{} or {last}", others.join(", "))
}

/// What a log line looks like.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LogFormat {
    /// For people.
    #[default]
    Text,
    /// One JSON object per line, for machines.
    Json,
}

/// What the body of a webhook looks like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WebhookFormat {
    /// All fields of the event, for programs.
    Json,
    /// A message for Slack.
    Slack,
    /// A message for Mattermost.
    Mattermost,
    /// A message for Discord.
    Discord,
    /// An Adaptive Card for Microsoft Teams.
    Teams,
}

choice!(
    WebhookFormat,
    "json" = WebhookFormat::Json,
    "slack" = WebhookFormat::Slack,
    "mattermost" = WebhookFormat::Mattermost,
    "discord" = WebhookFormat::Discord,
    "teams" = WebhookFormat::Teams
);
choice!(LogFormat, "text" = LogFormat::Text, "json" = LogFormat::Json);
choice!(Role, "primary" = Role::Primary, "replica" = Role::Replica);
choice!(
    Engine,
    "sqlite" = Engine::Sqlite,
    "postgres" = Engine::Postgres,
    "mariadb" = Engine::Mariadb,
    "mysql" = Engine::Mysql
);

macro_rules! number {
    ($($type:ty),+) => {$(
        impl Value for $type {
            const FORM: Form = Form::Text("NUMBER");

            fn read(text: &str, _key: &str, _directory: &Path) -> Result<Self, String> {
                text.parse().map_err(|_| format!("a whole number from 0 to {}", Self::MAX))
            }

            fn write(&self) -> Option<toml::Value> {
                i64::try_from(*self).ok().map(toml::Value::Integer)
            }
        }
    )+};
}

number!(u32, u64, usize);

impl Value for bool {
    const FORM: Form = Form::Switch;

    fn read(text: &str, _key: &str, _directory: &Path) -> Result<Self, String> {
        text.parse().map_err(|_| "true or false".to_owned())
    }

    fn write(&self) -> Option<toml::Value> {
        Some((*self).into())
    }
}

/// An array in the file; separated by commas elsewhere.
impl Value for Vec<String> {
    const FORM: Form = Form::Text("LIST");

    fn read(text: &str, _key: &str, _directory: &Path) -> Result<Self, String> {
        Ok(text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect())
    }

    fn write(&self) -> Option<toml::Value> {
        Some(self.clone().into())
    }
}

impl Value for PathBuf {
    const FORM: Form = Form::Text("PATH");

    fn read(text: &str, _key: &str, directory: &Path) -> Result<Self, String> {
        if text.is_empty() {
            return Err("a path".to_owned());
        }
        // Absolute, so that what `config print` shows holds in any directory.
        std::path::absolute(directory.join(text)).map_err(|error| format!("a path that can be found ({error})"))
    }

    fn write(&self) -> Option<toml::Value> {
        Some(self.display().to_string().into())
    }
}

impl Value for Secret {
    const FORM: Form = Form::Secret;

    fn read(text: &str, _key: &str, _directory: &Path) -> Result<Self, String> {
        if text.is_empty() { Err("a text that is not empty".to_owned()) } else { Ok(Self::new(text)) }
    }

    fn write(&self) -> Option<toml::Value> {
        Some(REDACTED.into())
    }
}

impl Value for DataSource {
    const FORM: Form = Form::Secret;
    const IS_RENEWABLE: bool = true;

    fn read(text: &str, key: &str, directory: &Path) -> Result<Self, String> {
        Self::read_source(Self::fixed(text), key, directory)
    }

    fn read_source(source: DataSource, key: &str, directory: &Path) -> Result<Self, String> {
        Secret::read(source.reveal(), key, directory).map(|_| source)
    }

    fn write(&self) -> Option<toml::Value> {
        Some(REDACTED.into())
    }
}

/// The limit of a reading. The setting has the name of the reading, which decides the unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limit {
    pub reading: Kind,
    /// The limit in the reading's unit; `None` for `off`.
    pub value: Option<u64>,
}

impl Limit {
    /// Limits as the rest of the agent has them.
    pub(super) fn table<const N: usize>(limits: [Self; N]) -> limits::Table {
        limits.into_iter().map(|limit| (limit.reading, limit.value)).collect()
    }
}

impl Value for Limit {
    const FORM: Form = Form::Text("LIMIT|off");

    fn read(text: &str, key: &str, _directory: &Path) -> Result<Self, String> {
        let name = key.rsplit('.').next().unwrap_or(key);
        let reading = Kind::from_name(name).ok_or_else(|| format!("the limit of a reading; {name} is none"))?;
        let value =
            reading.read(text).map_err(|_| format!("a value such as {}, or \"off\"", reading.unit().example()))?;
        Ok(Self { reading, value })
    }

    fn write(&self) -> Option<toml::Value> {
        Some(self.reading.write(self.value).into())
    }
}
