//! Where libpq finds the values of its keys: the data source name, the service file, the environment, and the password file.
//!
//! One difference: a data source name that names its host is complete, and takes only a password from the environment. Variables that were
//! set for `psql` must not lead an agent elsewhere.

use super::keys::{KEYS, Key};
use crate::dsn::{Taken, decoded, pair_value};
use std::path::{Path, PathBuf};
use tokio_postgres::Config;
use tokio_postgres::config::Host;

/// The value of an environment variable.
pub(super) type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

const MALFORMED: &str = "it is neither a URL (postgres://user@host:port/database) nor a list of key=value pairs";

/// The keys whose values add up when they are repeated.
const LIST_KEYS: [&str; 3] = ["host", "hostaddr", "port"];

/// The keys of a data source name with their values.
#[derive(Default)]
pub(super) struct Values {
    pub(super) by_key: Taken,
    /// Before the host of a URL, where it can be any bytes.
    url_password: Option<Vec<u8>>,
    /// Variables that are set, and that libpq would use.
    pub(super) ignored_variables: Vec<&'static str>,
}

impl Values {
    /// An error names keys, and repeats no value.
    pub(super) fn read(dsn: &str, environment: Environment<'_>) -> Result<Self, String> {
        let is_url = ["postgres://", "postgresql://"].iter().any(|scheme| dsn.starts_with(scheme));
        let mut values = if is_url { Self::of_url(dsn)? } else { Self::of_pairs(dsn)? };
        let is_complete = values.get("host").is_some() && values.get("service").is_none();

        let service = values.get("service").map(str::to_owned);
        if let Some(service) = service.or_else(|| environment("PGSERVICE").filter(|_| !is_complete)) {
            for (key, value) in service_values(&service, environment)? {
                values.by_key.entry(key).or_insert(value);
            }
        }

        for key in KEYS {
            let Some(variable) = key.variable.filter(|_| !values.by_key.contains_key(key.name)) else { continue };
            let Some(value) = environment(variable) else { continue };
            if is_complete && key.name != "password" {
                values.ignored_variables.push(variable);
            } else {
                values.by_key.insert(key.name.to_owned(), value);
            }
        }
        Ok(values)
    }

    /// An empty value is none.
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.by_key.get(key).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// The password, unless it is to come from the password file.
    pub(super) fn password(&self) -> Option<Vec<u8>> {
        self.url_password.clone().or_else(|| self.by_key.get("password").map(|text| text.clone().into_bytes()))
    }

    fn of_pairs(text: &str) -> Result<Self, String> {
        let (mut values, mut rest, mut follows_password) = (Self::default(), text.trim_start(), false);
        while !rest.is_empty() {
            let (key, after) = rest.split_once('=').ok_or(MALFORMED)?;
            let (key, after) = (key.trim_end(), after.trim_start());
            let (length, value) = pair_value(after);
            let is_closed = !after.starts_with('\'') || (length > 1 && after[..length].ends_with('\''));
            if length == 0 || !is_closed {
                return Err(MALFORMED.to_owned());
            }
            values.set(key, value, follows_password)?;
            (rest, follows_password) = (after[length..].trim_start(), key == "password");
        }
        Ok(values)
    }

    fn of_url(url: &str) -> Result<Self, String> {
        let (address, query) = split_query(url);
        // The parser's own error may repeat a part of the text.
        let config: Config = address.parse().map_err(|_| MALFORMED)?;
        let mut values = Self { url_password: config.get_password().map(<[u8]>::to_vec), ..Self::default() };
        for (host, port) in config.get_hosts().iter().zip(config.get_ports()) {
            values.set("host", host_name(host), false)?;
            values.set("port", port.to_string(), false)?;
        }
        for (key, value) in [("user", config.get_user()), ("dbname", config.get_dbname())] {
            values.by_key.extend(value.map(|value| (key.to_owned(), value.to_owned())));
        }

        let settings = query.split('&').filter(|setting| !setting.is_empty());
        let settings = settings.map(|setting| setting.split_once('=').ok_or(MALFORMED));
        let settings: Vec<(&str, &str)> = settings.collect::<Result<_, _>>()?;
        let has = |wanted: &str| settings.iter().any(|(key, _)| *key == wanted);
        if has("port") && !has("host") {
            values.by_key.remove("port");
        }
        if has("password") {
            values.url_password = None;
        }
        // With an `@` behind it, the question mark may have been a part of the password.
        let mut follows_password = query.contains('@');
        for (key, value) in settings {
            values.set(&decoded(key)?, decoded(value)?, follows_password)?;
            follows_password |= key == "password";
        }
        Ok(values)
    }

    /// What follows a password may be a part of it, for want of quotes, and is not repeated.
    fn set(&mut self, key: &str, value: String, follows_password: bool) -> Result<(), String> {
        if Key::named(key).is_none() {
            let is_word = !key.is_empty() && key.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_');
            return Err(match (follows_password, is_word) {
                (true, _) => "an unknown key follows the password; correct the key, or escape the password".into(),
                (false, true) => format!("PostgreSQL has no connection key `{key}`"),
                (false, false) => MALFORMED.to_owned(),
            });
        }
        let earlier = self.by_key.get(key).filter(|_| LIST_KEYS.contains(&key));
        let value = earlier.map_or_else(|| value.clone(), |earlier| format!("{earlier},{value}"));
        self.by_key.insert(key.to_owned(), value);
        Ok(())
    }
}

/// A URL without its query, and the query. A password may contain a question mark: it ends at an `@` before the first slash.
fn split_query(url: &str) -> (&str, &str) {
    let start = url.find("://").map_or(0, |at| at + 3);
    let login_end = url[start..].find(['@', '/']).map(|at| start + at).filter(|at| url[*at..].starts_with('@'));
    let login_end = login_end.unwrap_or(start);
    url[login_end..].find('?').map_or((url, ""), |at| (&url[..login_end + at], &url[login_end + at + 1..]))
}

/// A host's name, or the directory of its socket.
pub(super) fn host_name(host: &Host) -> String {
    match host {
        Host::Tcp(name) => name.clone(),
        Host::Unix(path) => path.display().to_string(),
    }
}

fn in_home(name: &str, environment: Environment<'_>) -> Option<PathBuf> {
    environment("HOME").map(|home| Path::new(&home).join(name))
}

/// The section of the first service file that has the service.
fn service_values(service: &str, environment: Environment<'_>) -> Result<Taken, String> {
    let own = environment("PGSERVICEFILE").map(PathBuf::from).or_else(|| in_home(".pg_service.conf", environment));
    let directory = environment("PGSYSCONFDIR").unwrap_or_else(|| "/etc/postgresql-common".to_owned());
    let files: Vec<PathBuf> = own.into_iter().chain([Path::new(&directory).join("pg_service.conf")]).collect();
    let header = format!("[{service}]");
    for file in &files {
        let text = match std::fs::read_to_string(file) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => continue,
            text => text.map_err(|error| format!("cannot read the service file {}: {error}", file.display()))?,
        };
        let mut lines = text.lines().map(str::trim).zip(1..);
        if !lines.any(|(line, _)| line == header) {
            continue;
        }
        let section = lines.take_while(|(line, _)| !line.starts_with('['));
        let mut values = Taken::new();
        for (line, number) in section.filter(|(line, _)| !line.is_empty() && !line.starts_with('#')) {
            let setting = line.split_once('=').filter(|(key, _)| *key != "service" && Key::named(key).is_some());
            let malformed =
                || format!("line {number} of {} is not a connection key with its value", file.display());
            let (key, value) = setting.ok_or_else(malformed)?;
            values.entry(key.to_owned()).or_insert_with(|| value.to_owned());
        }
        return Ok(values);
    }
    let files: Vec<String> = files.iter().map(|file| file.display().to_string()).collect();
    Err(format!("its `service` is not defined in {}", files.join(" or ")))
}

/// The lines of a password file: `host:port:database:user:password`.
pub(super) struct PasswordFile(String);

impl PasswordFile {
    /// Empty if there is none. Only a file that the key `passfile` names must be readable.
    pub(super) fn read(values: &Values, environment: Environment<'_>) -> Result<Self, String> {
        if let Some(path) = values.get("passfile") {
            let unreadable = |error| format!("the file in `passfile` cannot be read: {error}");
            return std::fs::read_to_string(path).map(Self).map_err(unreadable);
        }
        let path = environment("PGPASSFILE").map(PathBuf::from).or_else(|| in_home(".pgpass", environment));
        Ok(Self(path.and_then(|path| std::fs::read_to_string(path).ok()).unwrap_or_default()))
    }

    /// The password of the first line that fits. `localhost` also stands for a socket.
    pub(super) fn find(&self, host: &str, port: u16, database: &str, user: &str) -> Option<String> {
        let port = port.to_string();
        self.0.lines().filter(|line| !line.starts_with('#')).find_map(|line| {
            let fields = fields(line);
            let [its_host, its_port, its_database, its_user, password, ..] = fields.as_slice() else {
                return None;
            };
            let fits = |field: &str, value: &str| field == "*" || field == value;
            let is_host = fits(its_host, host) || (host.starts_with('/') && its_host == "localhost");
            let is_login = fits(its_port, &port) && fits(its_database, database) && fits(its_user, user);
            (is_host && is_login).then(|| password.clone())
        })
    }
}

/// Split at colons; a backslash escapes the next character.
fn fields(line: &str) -> Vec<String> {
    let (mut fields, mut field, mut characters) = (Vec::new(), String::new(), line.chars());
    while let Some(character) = characters.next() {
        match character {
            '\\' => field.push(characters.next().unwrap_or('\\')),
            ':' => fields.push(std::mem::take(&mut field)),
            _ => field.push(character),
        }
    }
    fields.push(field);
    fields
}
