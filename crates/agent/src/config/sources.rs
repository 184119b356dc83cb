//! Collects what file, environment and flags set, each value with its origin. The highest source wins.

use super::Config;
use super::error::{Error, Origin};
use super::section::{Setting, variable};
use super::value::Value;
use lockstep_database::{DataSource, DsnCommand};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use toml::de::{DeTable, DeValue};

/// What was set, by key.
#[derive(Debug)]
pub(super) struct Values {
    /// File names are relative to this directory.
    directory: PathBuf,
    given: BTreeMap<&'static str, Given>,
    /// What each `[[database]]` of the file sets.
    databases: Vec<Values>,
}

/// What one source set.
#[derive(Clone, Debug)]
struct Given {
    text: String,
    kind: Kind,
    origin: Origin,
}

/// What the text of a key is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Value,
    /// The name of a file that holds the secret.
    File,
    /// A command that prints the secret.
    Command,
}

impl Kind {
    fn of(setting: &Setting, key: &str) -> Self {
        match Some(key) {
            key if key == setting.file_key => Self::File,
            key if key == setting.command_key => Self::Command,
            _ => Self::Value,
        }
    }

    /// The key of this kind, for the setting with that key.
    fn key(self, setting: &str) -> String {
        match self {
            Self::Value => setting.to_owned(),
            Self::File => format!("{setting}_file"),
            Self::Command => format!("{setting}_command"),
        }
    }
}

/// All settings of an agent.
pub(super) fn settings() -> impl Iterator<Item = &'static Setting> {
    Config::SECTIONS.iter().flat_map(|section| section.settings)
}

fn keys() -> impl Iterator<Item = &'static str> {
    settings().flat_map(Setting::keys)
}

fn find(key: &str) -> Option<&'static Setting> {
    settings().find(|setting| setting.keys().any(|known| known == key))
}

impl Values {
    pub(super) fn new(directory: &Path) -> Self {
        Self { directory: directory.to_owned(), given: BTreeMap::new(), databases: Vec::new() }
    }

    /// The values of each database.
    pub(super) fn databases(&self) -> Result<&[Self], Error> {
        if self.databases.is_empty() {
            return Ok(std::slice::from_ref(self));
        }
        match self.given.keys().find(|key| key.starts_with("database.")) {
            Some(key) => Err(self.invalid(key, "set in each `[[database]]` of the file instead")),
            None => Ok(&self.databases),
        }
    }

    /// Sets a value. Sources are added from the lowest to the highest.
    fn set(&mut self, key: &str, text: String, origin: Origin) -> Result<(), Error> {
        let Some(setting) = find(key) else {
            return Err(Error::UnknownKey { origin, key: key.to_owned(), nearest: nearest(key).to_owned() });
        };
        let given = Given { text, kind: Kind::of(setting, key), origin };
        let contradicts = |other: &&Given| other.kind != given.kind && other.origin.is_same_source(&given.origin);
        if let Some(other) = self.given.get(setting.key).filter(contradicts) {
            let (first, second) =
                (given.kind.min(other.kind).key(setting.key), given.kind.max(other.kind).key(setting.key));
            let problem = format!("`{first}` and `{second}` are both set by the same source; keep one of them");
            return Err(Error::Contradiction { problem });
        }
        self.given.insert(setting.key, given);
        Ok(())
    }

    pub(super) fn add_file(&mut self, path: &Path, text: &str) -> Result<(), Error> {
        let at = |offset: usize| Origin::File { path: path.to_owned(), line: line_of(text, offset) };
        let table = DeTable::parse(text).map_err(|error| Error::Syntax {
            origin: at(error.span().map_or(0, |span| span.start)),
            reason: error.message().to_owned(),
        })?;
        self.add_table("", table.get_ref(), &at)
    }

    fn add_table(&mut self, prefix: &str, table: &DeTable<'_>, at: &dyn Fn(usize) -> Origin) -> Result<(), Error> {
        for (name, value) in table {
            let key = format!("{prefix}{}", name.get_ref());
            let inner_prefix = format!("{key}.");
            match value.get_ref() {
                DeValue::Table(inner) if keys().any(|key| key.starts_with(&inner_prefix)) => {
                    self.add_table(&inner_prefix, inner, at)?;
                }
                DeValue::Array(tables) if key == "database" => {
                    for table in tables.iter() {
                        let mut values = Self::new(&self.directory);
                        if let DeValue::Table(table) = table.get_ref() {
                            values.add_table(&inner_prefix, table, at)?;
                        }
                        self.databases.push(values);
                    }
                }
                DeValue::Table(_) if find(&key).is_some() => {
                    let problem = "must be a value, not a table".to_owned();
                    return Err(Error::InvalidValue { origin: at(name.span().start), key, problem });
                }
                value => self.set(&key, text_of(value), at(name.span().start))?,
            }
        }
        Ok(())
    }

    /// Takes the variables that are settings. Returns warnings about variables that look like misspelt settings.
    pub(super) fn add_environment(
        &mut self,
        variables: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Vec<String>, Error> {
        let mut warnings = Vec::new();
        for (name, text) in variables {
            if let Some(key) = keys().find(|key| variable(key) == name) {
                self.set(key, text, Origin::Environment { variable: name })?;
            } else if name.starts_with("LOCKSTEP_") {
                warnings.extend(near_miss(&name));
            }
        }
        Ok(warnings)
    }

    pub(super) fn add_flag(&mut self, key: &str, text: String) -> Result<(), Error> {
        self.set(key, text, Origin::Flag)
    }

    /// What holds for a key: what was set, or its default.
    fn get(&self, key: &str) -> Option<Given> {
        let default =
            || Some(Given { text: find(key)?.default?.to_owned(), kind: Kind::Value, origin: Origin::Default });
        self.given.get(key).cloned().or_else(default)
    }

    /// The value of a key.
    pub(super) fn read<T: Value>(&self, key: &str) -> Result<T, Error> {
        let Some(Given { text, kind, origin }) = self.get(key) else {
            return T::unset().ok_or_else(|| Error::Missing { key: key.to_owned() });
        };
        let failed = |problem| Error::InvalidValue { origin: origin.clone(), key: kind.key(key), problem };
        let value = match kind {
            Kind::Value => T::read(&text, key, &self.directory),
            Kind::File => {
                let path = self.directory.join(&text);
                // The name is not repeated: it may be the secret itself, under the wrong key.
                let content = std::fs::read_to_string(&path).map_err(|error| {
                    failed(format!(
                        "names a file that cannot be read ({error}); the secret itself goes into `{key}`"
                    ))
                })?;
                T::read_source(DataSource::of_file(path, content.trim().to_owned()), key, &self.directory)
            }
            Kind::Command => {
                let timeout = self.read("database.dsn_command_timeout")?;
                let command = DsnCommand { line: text, directory: self.directory.clone(), timeout };
                let source = DataSource::of_command(command)
                    .map_err(|problem| failed(format!("{problem}; run it by hand to see why")))?;
                T::read_source(source, key, &self.directory)
            }
        };
        value.map_err(|wanted| self.invalid(key, &wanted))
    }

    /// The error for a value that is not what it must be.
    pub(super) fn invalid(&self, key: &str, wanted: &str) -> Error {
        let unset = Given { text: String::new(), kind: Kind::Value, origin: Origin::Default };
        let Given { text, kind, origin } = self.get(key).unwrap_or(unset);
        let is_secret = find(key).is_some_and(|setting| setting.file_key.is_some());
        let problem = match kind {
            Kind::File => format!("names {text}; its content must be {wanted}"),
            Kind::Command => format!("must print {wanted}"),
            Kind::Value if is_secret || may_hold_secret(&text) => format!("must be {wanted}"),
            Kind::Value => format!("is \"{text}\"; it must be {wanted}"),
        };
        Error::InvalidValue { origin, key: kind.key(key), problem }
    }
}

/// True for what looks like a data source name, or a part of one: it is not repeated in a message.
fn may_hold_secret(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    text.contains("://") || text.contains('@') || text.contains("password") || text.contains("pwd=")
}

/// The known key that somebody may have meant by an unknown one.
fn nearest(unknown: &str) -> &'static str {
    let last = |key: &str| key.rsplit('.').next().unwrap_or_default().to_owned();
    let distance = |key: &str| edits(key, unknown).min(edits(&last(key), &last(unknown)) + 1);
    keys().min_by_key(|key| distance(key)).unwrap_or_default()
}

fn near_miss(name: &str) -> Option<String> {
    const EDITS_MAX: usize = 2;
    let nearest = keys().map(variable).min_by_key(|known| edits(known, name))?;
    (edits(&nearest, name) <= EDITS_MAX).then(|| {
        format!("environment variable {name} is ignored: the agent has no such setting; did you mean {nearest}?")
    })
}

/// How many letters must be added, removed or replaced to turn one text into the other (Levenshtein).
fn edits(left: &str, right: &str) -> usize {
    let mut row: Vec<usize> = (0..=right.chars().count()).collect();
    for (i, a) in left.chars().enumerate() {
        let mut diagonal = row[0];
        row[0] = i + 1;
        for (j, b) in right.chars().enumerate() {
            let replaced = diagonal + usize::from(a != b);
            diagonal = row[j + 1];
            row[j + 1] = replaced.min(diagonal + 1).min(row[j] + 1);
        }
    }
    row[right.chars().count()]
}

fn line_of(text: &str, offset: usize) -> usize {
    let end = offset.min(text.len());
    text.as_bytes()[..end].iter().filter(|byte| **byte == b'\n').count() + 1
}

/// A value of the file as the environment would have it.
fn text_of(value: &DeValue<'_>) -> String {
    match value {
        DeValue::String(text) => text.to_string(),
        DeValue::Boolean(yes) => yes.to_string(),
        DeValue::Integer(number) => {
            let digits = number.as_str().replace('_', "");
            i64::from_str_radix(&digits, number.radix()).map_or(digits, |number| number.to_string())
        }
        DeValue::Array(values) => {
            values.iter().map(|value| text_of(value.get_ref())).collect::<Vec<_>>().join(",")
        }
        DeValue::Float(number) => number.as_str().to_owned(),
        DeValue::Datetime(time) => time.to_string(),
        DeValue::Table(_) => "a table".to_owned(),
    }
}
