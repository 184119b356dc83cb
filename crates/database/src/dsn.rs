//! Data source names: settings that a driver does not know, taken out before it reads the rest; and names for others on the same server.

mod logins;
mod source;

use lockstep_core::Engine;
pub(crate) use logins::{Failure, Logins, Parsed};
pub use source::{DataSource, DsnCommand};
use std::collections::BTreeMap;

/// What was taken out, by name.
pub(crate) type Taken = BTreeMap<String, String>;

/// Takes the settings with these names out of the query of a URL.
pub(crate) fn take_from_url(url: &str, names: &[&str]) -> Result<(String, Taken), String> {
    let Some((address, query)) = url.split_once('?') else { return Ok((url.to_owned(), Taken::new())) };
    let (ours, others): (Vec<_>, Vec<_>) = query
        .split('&')
        .map(|setting| setting.split_once('=').unwrap_or((setting, "")))
        .partition(|(name, _)| names.contains(name));
    let taken = ours.into_iter().map(|(name, value)| Ok((name.to_owned(), decoded(value)?)));
    let taken = taken.collect::<Result<_, String>>()?;
    let others: Vec<String> = others.into_iter().map(|(name, value)| format!("{name}={value}")).collect();
    let rest = if others.is_empty() { address.to_owned() } else { format!("{address}?{}", others.join("&")) };
    Ok((rest, taken))
}

/// Takes them out of a list `name=value name='a value'`, in which a backslash takes the next character as it is.
pub(crate) fn take_from_pairs(text: &str, names: &[&str]) -> (String, Taken) {
    let (mut rest, mut taken) = (String::new(), Taken::new());
    let mut remaining = text.trim_start();
    while !remaining.is_empty() {
        let (name, after) = remaining.split_once('=').unwrap_or((remaining, ""));
        let after = after.trim_start();
        let (length, value) = pair_value(after);
        let name = name.trim();
        if names.contains(&name) {
            taken.insert(name.to_owned(), value);
        } else {
            rest.push_str(&format!("{name}={} ", &after[..length]));
        }
        remaining = after[length..].trim_start();
    }
    (rest, taken)
}

/// The data source name of another database on the same server; and of another user, with a password, if one is given.
#[must_use]
pub fn redirected(dsn: &str, database: &str, login: Option<(&str, &str)>) -> String {
    let Some((scheme, rest)) = dsn.split_once("://") else {
        let replaced: &[&str] = if login.is_some() { &["dbname", "user", "password"] } else { &["dbname"] };
        let login = login.map(|(user, password)| format!("user={} password={} ", quoted(user), quoted(password)));
        let (rest, _) = take_from_pairs(dsn, replaced);
        return format!("{rest}{}dbname={}", login.unwrap_or_default(), quoted(database));
    };
    let (rest, settings) = rest.split_once('?').map_or((rest, None), |(rest, settings)| (rest, Some(settings)));
    let (authority, _) = rest.split_once('/').unwrap_or((rest, ""));
    let (_, hosts) = authority.rsplit_once('@').unwrap_or(("", authority));
    let authority = login.map_or_else(
        || authority.to_owned(),
        |(user, password)| format!("{}:{}@{hosts}", percent_encoded(user), percent_encoded(password)),
    );
    let settings = settings.map(|settings| format!("?{settings}")).unwrap_or_default();
    format!("{scheme}://{authority}/{}{settings}", percent_encoded(database))
}

/// As the value of a pair.
pub(crate) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\\', "\\\\").replace('\'', "\\'"))
}

/// For a URL.
fn percent_encoded(name: &str) -> String {
    let byte = |byte: u8| match byte {
        _ if byte.is_ascii_alphanumeric() || b"_-.".contains(&byte) => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    name.bytes().map(byte).collect()
}

/// The length of the value at the start of the text, as written, and what it means.
pub(crate) fn pair_value(text: &str) -> (usize, String) {
    let is_quoted = text.starts_with('\'');
    let mut value = String::new();
    let mut characters = text.char_indices().skip(usize::from(is_quoted));
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' => value.extend(characters.next().map(|(_, escaped)| escaped)),
            '\'' if is_quoted => return (at + 1, value),
            _ if !is_quoted && character.is_whitespace() => return (at, value),
            _ => value.push(character),
        }
    }
    (text.len(), value)
}

/// `%2F` is a slash. What is no such code stays as it is. The error does not repeat the value, which may be a password.
pub(crate) fn decoded(value: &str) -> Result<String, String> {
    let mut bytes = Vec::with_capacity(value.len());
    let mut rest = value.as_bytes();
    while let Some((first, after)) = rest.split_first() {
        let code = after.get(..2).filter(|_| *first == b'%').and_then(|code| std::str::from_utf8(code).ok());
        let byte = code.and_then(|code| u8::from_str_radix(code, 16).ok());
        bytes.push(byte.unwrap_or(*first));
        rest = if byte.is_some() { &after[2..] } else { after };
    }
    String::from_utf8(bytes).map_err(|_| "it has a percent-encoded part that is not UTF-8".to_owned())
}

/// The database on a server that a data source name names.
#[must_use]
pub fn database_name(engine: Engine, dsn: &str) -> Option<String> {
    match engine {
        Engine::Postgres => crate::postgres::Server::new(dsn, "").ok().map(|server| server.database().to_owned()),
        _ => crate::mysql::Server::new(engine, dsn).ok().map(|server| server.database().to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check((rest, taken): (String, Taken), wanted_rest: &str, wanted: &[(&str, &str)]) {
        assert_eq!(rest.trim_end(), wanted_rest);
        let taken: Vec<(&str, &str)> = taken.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        assert_eq!(taken, wanted);
    }

    #[test]
    fn ours_are_taken_and_others_stay_as_written() {
        let names = ["mode", "ca"];
        check(take_from_url("x://u:p@h/d", &names).unwrap(), "x://u:p@h/d", &[]);
        check(
            take_from_url("x://h/d?mode=a&other=%20&ca=%2Fetc%2Fca", &names).unwrap(),
            "x://h/d?other=%20",
            &[("ca", "/etc/ca"), ("mode", "a")],
        );
        check(take_from_url("x://h/d?mode=a%", &names).unwrap(), "x://h/d", &[("mode", "a%")]);
        assert!(take_from_url("x://h/d?ca=%E4", &names).unwrap_err().contains("not UTF-8"));
        check(
            take_from_pairs(r"host = h mode=a password='it\'s a=b mode=c' ca='/a b/c'", &names),
            r"host=h password='it\'s a=b mode=c'",
            &[("ca", "/a b/c"), ("mode", "a")],
        );
        check(take_from_pairs("secret", &names), "secret=", &[]);
    }

    #[test]
    fn others_on_the_same_server_are_named() {
        let login = Some(("a b", "p'w"));
        for (dsn, login, wanted) in [
            ("host=h user=u dbname=d sslmode=require", None, "host=h user=u sslmode=require dbname='x y'"),
            ("host=h user=u password=p dbname='d'", login, r"host=h user='a b' password='p\'w' dbname='x y'"),
            ("postgres://u:p@h:1,i:2/d?sslmode=require", None, "postgres://u:p@h:1,i:2/x%20y?sslmode=require"),
            ("mysql://u:p@h/d", login, "mysql://a%20b:p%27w@h/x%20y"),
        ] {
            assert_eq!(redirected(dsn, "x y", login), wanted);
        }
    }
}
