//! Turns the URLs that frameworks use into data source names. No error repeats a URL: it may hold a password.

use lockstep_core::Engine;
use std::path::Path;

/// A data source name. `engine` is [`Engine::Mariadb`] for MySQL too: only the server can tell.
#[derive(PartialEq, Eq)]
pub(super) struct Source {
    pub(super) engine: Engine,
    pub(super) dsn: String,
}

impl Source {
    /// The error says what is wrong, to follow the words "URL 2".
    pub(super) fn parse(url: &str) -> Result<Self, &'static str> {
        let url = url.trim();
        if let Some(path) = ["sqlite3:", "sqlite:", "file:"].iter().find_map(|scheme| url.strip_prefix(scheme)) {
            return Self::sqlite_url(path);
        }
        let Some((scheme, rest)) = url.split_once("://").filter(|(scheme, _)| !scheme.contains('=')) else {
            let has_pairs = || url.contains('=').then(|| Self { engine: Engine::Postgres, dsn: url.to_owned() });
            return Self::sqlite_file(url)
                .or_else(has_pairs)
                .ok_or("is neither a database's URL nor an existing file");
        };
        // SQLAlchemy names its driver behind a plus sign.
        match scheme.split('+').next() {
            Some("postgres" | "postgresql") => {
                Ok(Self { engine: Engine::Postgres, dsn: format!("postgres://{}", without_default_schema(rest)) })
            }
            Some("mysql" | "mysql2" | "mariadb") => {
                Ok(Self { engine: Engine::Mariadb, dsn: format!("mysql://{rest}") })
            }
            _ => Err("must begin with postgres://, mysql:// or sqlite:"),
        }
    }

    /// After three slashes, SQLAlchemy and Django read a relative path, and others an absolute one.
    fn sqlite_url(path: &str) -> Result<Self, &'static str> {
        let paths = [path.strip_prefix("///"), path.strip_prefix("//"), Some(path)];
        paths.into_iter().flatten().find_map(Self::sqlite_file).ok_or("names no existing file")
    }

    /// With an absolute path, so that the agent can run in any directory.
    fn sqlite_file(path: &str) -> Option<Self> {
        let path = Path::new(path).canonicalize().ok().filter(|path| path.is_file())?;
        Some(Self { engine: Engine::Sqlite, dsn: path.to_str()?.to_owned() })
    }

    /// The same login, in another database of the server.
    pub(super) fn in_database(&self, name: &str) -> String {
        let dsn = &self.dsn;
        let Some((scheme @ ("postgres" | "mysql"), rest)) = dsn.split_once("://") else {
            return format!("{dsn} dbname='{}'", name.replace('\\', "\\\\").replace('\'', "\\'"));
        };
        let (address, query) = rest.split_at(rest.find('?').unwrap_or(rest.len()));
        let server = address.split('/').next().unwrap_or_default();
        let encoded = |byte: u8| {
            if byte.is_ascii_alphanumeric() { char::from(byte).to_string() } else { format!("%{byte:02X}") }
        };
        format!("{scheme}://{server}/{}{query}", name.bytes().map(encoded).collect::<String>())
    }
}

/// Prisma adds `schema=public` to its URLs. PostgreSQL has no such key.
fn without_default_schema(url: &str) -> String {
    let Some((address, query)) = url.rsplit_once('?') else { return url.to_owned() };
    match Vec::from_iter(query.split('&').filter(|setting| *setting != "schema=public")).join("&").as_str() {
        "" => address.to_owned(),
        query => format!("{address}?{query}"),
    }
}

#[cfg(test)]
mod tests {
    use super::Source;

    fn parsed(url: &str) -> String {
        Source::parse(url).map_or_else(str::to_owned, |source| format!("{} {}", source.engine.name(), source.dsn))
    }

    #[test]
    fn urls_are_read_as_frameworks_write_them() {
        for (url, expected) in [
            ("postgresql+psycopg2://u:p@db/shop", "postgres postgres://u:p@db/shop"),
            ("postgres://db/shop?schema=public", "postgres postgres://db/shop"),
            ("postgres://db/shop?schema=public&port=1", "postgres postgres://db/shop?port=1"),
            ("host=db password=a://b", "postgres host=db password=a://b"),
            ("mysql2://u@db/shop", "mariadb mysql://u@db/shop"),
            ("oracle://u:secret@db", "must begin with postgres://, mysql:// or sqlite:"),
            ("u:secret@db/shop", "is neither a database's URL nor an existing file"),
            ("sqlite:///missing.db", "names no existing file"),
        ] {
            assert_eq!(parsed(url), expected);
        }
        let file = tempfile::NamedTempFile::new().unwrap();
        let path = file.path().canonicalize().unwrap().display().to_string();
        for prefix in ["", "file:", "sqlite:", "sqlite://", "sqlite:///"] {
            assert_eq!(parsed(&format!("{prefix}{path}")), format!("sqlite {path}"));
        }
    }

    #[test]
    fn an_administrator_is_led_to_each_database() {
        for (url, expected) in [
            ("postgres://root@db", "postgres://root@db/a%27b"),
            ("mysql://root@db:3307/mysql?ssl-ca=/ca", "mysql://root@db:3307/a%27b?ssl-ca=/ca"),
            ("host=db dbname=postgres", r"host=db dbname=postgres dbname='a\'b'"),
        ] {
            assert_eq!(Source::parse(url).unwrap().in_database("a'b"), expected);
        }
    }
}
