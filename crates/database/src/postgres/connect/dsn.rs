//! A data source name of PostgreSQL, as the driver needs it: one configuration for each host.
//!
//! The agent tries the hosts itself, because the driver knows neither a password per host nor all of `target_session_attrs`.

use super::keys::{Key, Support};
use super::libpq::{Environment, PasswordFile, Values, host_name};
use crate::dsn::{Parsed, quoted};
use crate::postgres::tls;
use crate::tls::{Mode, Settings};
use std::time::Duration;
use tokio_postgres::Config;
use tokio_postgres::config::{Host, TargetSessionAttrs};

const DEFAULT_PORT: u16 = 5432;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

const KEEPALIVE: Duration = Duration::from_secs(10);

/// A connection is given up when the server's machine has acknowledged nothing for this long.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// Which server is wanted, beyond what the driver checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wanted {
    Any,
    Primary,
    Standby,
    PreferablyStandby,
}

pub(super) struct Dsn {
    /// At least one. Each has one host and one port.
    pub(super) hosts: Vec<Config>,
    pub(super) tls: Settings,
    pub(super) wanted: Wanted,
}

impl Parsed for Dsn {
    fn parse(text: &str) -> Result<Self, String> {
        Self::read(text, &process_environment)
    }

    fn place(&self) -> String {
        let address = |config: &Config| format!("{}:{}", host_name(&config.get_hosts()[0]), config.get_ports()[0]);
        let addresses: Vec<String> = self.hosts.iter().map(address).collect();
        format!("{}/{}", addresses.join(","), self.hosts[0].get_dbname().or(self.user()).unwrap_or_default())
    }

    fn user(&self) -> Option<&str> {
        self.hosts[0].get_user()
    }
}

fn process_environment(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// The variables of libpq that are set and do not apply to this data source name of PostgreSQL, because it names its host.
#[must_use]
pub fn ignored_libpq_variables(dsn: &str) -> Vec<&'static str> {
    Values::read(dsn, &process_environment).map(|values| values.ignored_variables).unwrap_or_default()
}

impl Dsn {
    fn read(text: &str, environment: Environment<'_>) -> Result<Self, String> {
        let mut values = Values::read(text, environment)?;
        if values.get("sslmode") == Some("allow") {
            values.by_key.insert("sslmode".to_owned(), "prefer".to_owned());
        }
        let mut common = driver_config(&values)?;
        let (of_driver, wanted) = session_attributes(&values)?;
        common.target_session_attrs(of_driver);
        set_timeouts(&mut common);
        let mut hosts = with_each_host(&common, &values)?;

        let mut tls = Settings::read(&values.by_key, &tls::NAMES)?;
        if hosts.iter().all(|config| matches!(config.get_hosts(), [Host::Unix(_)])) {
            tls.mode = Mode::Off;
        }
        for config in &mut hosts {
            config.ssl_mode(tls::driver_mode(tls.mode));
        }
        set_passwords(&mut hosts, &values, environment)?;
        Ok(Self { hosts, tls, wanted })
    }
}

/// The keys that the driver reads. Refuses those that ask for something that the agent cannot do.
fn driver_config(values: &Values) -> Result<Config, String> {
    let mut pairs = Vec::new();
    for (key, value) in values.by_key.iter().filter_map(|(name, value)| Some((Key::named(name)?, value))) {
        let name = match key.support {
            Support::Driver => key.name,
            Support::DriverAs(name) => name,
            Support::Only(allowed) if !value.is_empty() && !allowed.contains(&value.as_str()) => {
                return Err(format!("the agent supports {} only as {}", described(key), allowed.join(" or ")));
            }
            Support::Missing if !value.is_empty() => {
                return Err(format!("the agent does not support {}; remove it", described(key)));
            }
            _ => continue,
        };
        let pair = format!("{name}={}", quoted(value));
        pair.parse::<Config>().map_err(|_| format!("{} has an invalid value", described(key)))?;
        pairs.push(pair);
    }
    Ok(pairs.join(" ").parse().expect("each pair was parsed"))
}

fn described(key: &Key) -> String {
    let variable = key.variable.map(|variable| format!(" ({variable})")).unwrap_or_default();
    format!("`{}`{variable}", key.name)
}

fn session_attributes(values: &Values) -> Result<(TargetSessionAttrs, Wanted), String> {
    Ok(match values.get("target_session_attrs").unwrap_or("any") {
        "any" => (TargetSessionAttrs::Any, Wanted::Any),
        "read-write" => (TargetSessionAttrs::ReadWrite, Wanted::Any),
        "read-only" => (TargetSessionAttrs::ReadOnly, Wanted::Any),
        "primary" => (TargetSessionAttrs::Any, Wanted::Primary),
        "standby" => (TargetSessionAttrs::Any, Wanted::Standby),
        "prefer-standby" => (TargetSessionAttrs::Any, Wanted::PreferablyStandby),
        _ => {
            let choices = "any, read-write, read-only, primary, standby, prefer-standby";
            return Err(format!("`target_session_attrs` must be one of {choices}"));
        }
    })
}

fn set_timeouts(config: &mut Config) {
    if config.get_connect_timeout().is_none() {
        config.connect_timeout(CONNECT_TIMEOUT);
    }
    if config.get_keepalives_interval().is_none() {
        // The driver would wait two hours before it asks whether a silent server is still there.
        config.keepalives_idle(config.get_keepalives_idle().min(KEEPALIVE)).keepalives_interval(KEEPALIVE);
    }
    if config.get_tcp_user_timeout().is_none() {
        config.tcp_user_timeout(SILENCE_MAX);
    }
}

fn with_each_host(common: &Config, values: &Values) -> Result<Vec<Config>, String> {
    let list = |key: &str| values.get(key).map_or_else(Vec::new, |text| text.split(',').collect::<Vec<_>>());
    let (addresses, ports) = (list("hostaddr"), list("port"));
    let names = if values.get("host").is_some() { list("host") } else { addresses.clone() };
    if names.is_empty() {
        return Err("it names no host".to_owned());
    }
    if !addresses.is_empty() && addresses.len() != names.len() {
        return Err("`hostaddr` must have one address for each host".to_owned());
    }
    if ports.len() > 1 && ports.len() != names.len() {
        return Err("`port` must have one number, or one for each host".to_owned());
    }
    let with_host = |(index, name): (usize, &&str)| {
        let mut config = common.clone();
        let port = ports.get(index).or(ports.first()).filter(|port| !port.is_empty());
        let port = port.map_or(Ok(DEFAULT_PORT), |port| port.parse()).map_err(|_| "`port` must be a number")?;
        config.host(*name).port(port);
        if let Some(address) = addresses.get(index) {
            config.hostaddr(address.parse().map_err(|_| "`hostaddr` must be an IP address")?);
        }
        Ok(config)
    };
    names.iter().enumerate().map(with_host).collect()
}

fn set_passwords(hosts: &mut [Config], values: &Values, environment: Environment<'_>) -> Result<(), String> {
    if let Some(password) = values.password() {
        for config in hosts {
            config.password(&password);
        }
        return Ok(());
    }
    let file = PasswordFile::read(values, environment)?;
    let user = values.get("user").map(str::to_owned).or_else(|| environment("USER")).unwrap_or_default();
    let database = values.get("dbname").unwrap_or(&user);
    for config in hosts {
        if let Some(password) =
            file.find(&host_name(&config.get_hosts()[0]), config.get_ports()[0], database, &user)
        {
            config.password(password);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SERVICES: &str =
        "# Shops\n[other]\nhost=wrong\n\n[shop]\nhost=s\nport=7\n# Ours\nuser=u\n[broken]\nhost s\n";
    const PASSWORDS: &str =
        "#a:*:*:*:no\na:5432:other:u:no\na:5432:d:u:of\\:a\nlocalhost:*:*:u:socket\n*:7:*:*:any\n";

    /// `USER@PLACE` and the password of each host, or the error. `~` is a home directory with the two files above.
    fn read(dsn: &str, variables: &str) -> String {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join(".pg_service.conf"), SERVICES).unwrap();
        std::fs::write(home.path().join(".pgpass"), PASSWORDS).unwrap();
        let home = home.path().to_str().unwrap();
        let variables = format!("{variables} HOME=~ PGSYSCONFDIR=~").replace('~', home);
        let environment = |name: &str| {
            variables.split(' ').find_map(|pair| Some(pair.strip_prefix(name)?.strip_prefix('=')?.to_owned()))
        };
        match Dsn::read(&dsn.replace('~', home), &environment) {
            Ok(dsn) => {
                let password = |host: &Config| host.get_password().unwrap_or(b"-").escape_ascii().to_string();
                let passwords: Vec<String> = dsn.hosts.iter().map(password).collect();
                format!("{}@{} {}", dsn.user().unwrap_or_default(), dsn.place(), passwords.join(","))
            }
            Err(error) => error.replace(home, "~"),
        }
    }

    #[test]
    fn values_come_from_where_libpq_finds_them() {
        for (dsn, variables, wanted) in [
            (r"host = h user=x user=u password='it\'s a=b'", "", r"u@h:5432/u it\'s a=b"),
            ("host=h host=i port=1,2 user=u", "", "u@h:1,i:2/u -,-"),
            ("postgres://u:p%2F%FF@h:1,[::1]/d", "", r"u@h:1,::1:5432/d p/\xff,p/\xff"),
            ("postgres://u:pa?ss@h/d?port=1", "", "u@h:1/d pa?ss"),
            ("postgresql://u:old@h/d?port=1&password=new", "", "u@h:1/d new"),
            ("postgres:///d?host=%2Frun&user=u", "", "u@/run:5432/d socket"),
            ("hostaddr=127.0.0.1 user=u", "", "u@127.0.0.1:5432/u -"),
            ("host=a,b,c port=,,7 user=u dbname=d", "", "u@a:5432,b:5432,c:7/d of:a,-,any"),
            ("host=a user=u dbname=d", "PGPASSWORD=p", "u@a:5432/d p"),
            ("host=a user=u dbname=d password=own", "PGPASSWORD=p", "u@a:5432/d own"),
            ("host=a user=u dbname=d", "PGPASSFILE=~/none", "u@a:5432/d -"),
            ("host=a user=u dbname=d passfile=~/.pgpass", "PGPASSFILE=~/none", "u@a:5432/d of:a"),
            ("service=shop user=v", "PGPORT=1 PGDATABASE=d", "v@s:7/d any"),
            ("dbname=d", "PGSERVICE=shop", "u@s:7/d any"),
            ("postgresql://", "PGHOST=h PGPORT=1 PGUSER=u PGDATABASE=d PGPASSWORD=p", "u@h:1/d p"),
            ("host=h user=u", "PGPORT=1 PGDATABASE=d PGSERVICE=shop PGSSLCRL=x", "u@h:5432/u -"),
            ("host=h user=u client_encoding=LATIN1 gssencmode=disable sslmode=allow", "", "u@h:5432/u -"),
            ("host=h user=u keepalives_count=3 target_session_attrs=primary sslcrl=''", "", "u@h:5432/u -"),
        ] {
            assert_eq!(read(dsn, variables), wanted, "{dsn}");
        }
    }

    #[test]
    fn an_error_names_the_key_and_no_secret() {
        for (dsn, variables, wanted) in [
            ("host=h sslmod=require", "", "no connection key `sslmod`"),
            ("postgres://h/d?schema=secret", "", "no connection key `schema`"),
            ("host=h password=my secret=word", "", "follows the password"),
            ("postgres://u:1/?secret=word@h/d", "", "follows the password"),
            ("host=h password='secret", "", "neither a URL"),
            ("secret", "", "neither a URL"),
            ("host=h gssencmode=require", "", "`gssencmode` (PGGSSENCMODE) only as disable or prefer"),
            ("host=h sslpassword=secret", "", "does not support `sslpassword`"),
            ("dbname=d", "PGHOST=h PGSSLCRL=secret", "does not support `sslcrl` (PGSSLCRL)"),
            ("host=h connect_timeout=secret", "", "`connect_timeout` (PGCONNECT_TIMEOUT) has an invalid value"),
            ("host=h target_session_attrs=secret", "", "`target_session_attrs` must be one of"),
            ("host=h port=secret", "", "`port` must be a number"),
            ("host=h port=1,2", "", "`port` must have one number"),
            ("host=h passfile=~/secret", "", "`passfile` cannot be read"),
            ("service=secret", "", "not defined in ~/.pg_service.conf or ~/pg_service.conf"),
            ("service=broken", "", "line 11 of ~/.pg_service.conf"),
            ("user=u password=secret", "", "names no host"),
        ] {
            let error = read(dsn, variables);
            assert!(error.contains(wanted) && !error.contains("secret"), "{dsn}: {error}");
        }
    }

    #[test]
    fn variables_that_do_not_apply_are_listed() {
        let environment = |name: &str| ["PGUSER", "PGPORT", "PGPASSWORD"].contains(&name).then(|| "1".to_owned());
        assert_eq!(Values::read("host=h port=2", &environment).unwrap().ignored_variables, ["PGUSER"]);
        assert!(Values::read("port=2", &environment).unwrap().ignored_variables.is_empty());
    }
}
