//! Finding and opening the file, and what the driver's errors mean.

use crate::error::{Error, beginning};
use crate::row_values::only_said;
use lockstep_core::Engine;
use lockstep_sql::session::excludes_other_connections;
use rusqlite::hooks::{AuthAction, AuthContext, Authorization};
use rusqlite::{Connection, ErrorCode, OpenFlags, ffi};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long an application's connection waits for another writer.
const PLAIN_BUSY_TIMEOUT: Duration = Duration::from_secs(10);

/// The file that a data source name means.
pub(crate) fn file_of(dsn: &str) -> Result<PathBuf, Error> {
    let path = dsn.strip_prefix("sqlite://").or_else(|| dsn.strip_prefix("sqlite:")).unwrap_or(dsn);
    let problem = match path {
        "" => "it is empty; write the path of a file",
        ":memory:" => "a database in memory has no second connection; write the path of a file",
        _ if path.starts_with("file:") => "URIs are not supported; write the path of a file",
        _ => return Ok(PathBuf::from(path)),
    };
    Err(Error::InvalidDsn { engine: Engine::Sqlite, reason: problem.to_owned() })
}

/// Opens an existing file for an agent.
pub(super) fn open(file: &Path, place: &str) -> Result<Connection, Error> {
    check_file(file, place)?;
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let mut connection =
        Connection::open_with_flags(file, flags).map_err(|error| meaning(place, "opening", &error))?;
    prepare(&mut connection).map_err(|error| meaning(place, "opening", &error))?;
    Ok(connection)
}

fn prepare(connection: &mut Connection) -> rusqlite::Result<()> {
    // Rebuilding a table drops the old one, which with foreign keys on would delete what points at it.
    connection.pragma_update(None, "foreign_keys", false)?;
    connection.set_prepared_statement_cache_capacity(64);
    connection.busy_timeout(Duration::from_millis(100))?;
    confine(connection)
}

/// Lets a connection use no file but its own.
pub(crate) fn confine(connection: &mut Connection) -> rusqlite::Result<()> {
    connection.authorizer(Some(|context: AuthContext<'_>| authorize(&context.action)))
}

/// Settings of the whole process, as a limit of its memory or where it writes; and what lets a step write the schema as rows.
const REFUSED_PRAGMAS: [&str; 5] =
    ["data_store_directory", "hard_heap_limit", "soft_heap_limit", "temp_store_directory", "writable_schema"];

/// An agent may read and write more files than the one that it looks after. Steps do not get at them: ATTACH would, and so would VACUUM
/// INTO, which attaches its copy. VACUUM itself attaches a nameless temporary file.
fn authorize(action: &AuthAction<'_>) -> Authorization {
    let is_allowed = match action {
        AuthAction::Attach { filename } => filename.is_empty(),
        // A file name that is an expression is not known yet.
        AuthAction::Detach { .. } | AuthAction::Unknown { code: ffi::SQLITE_ATTACH | ffi::SQLITE_DETACH, .. } => {
            false
        }
        AuthAction::Pragma { pragma_name, pragma_value } => {
            !REFUSED_PRAGMAS.iter().any(|name| name.eq_ignore_ascii_case(pragma_name))
                && !excludes_other_connections(pragma_name, pragma_value.unwrap_or_default())
        }
        _ => true,
    };
    if is_allowed { Authorization::Allow } else { Authorization::Deny }
}

fn check_file(file: &Path, place: &str) -> Result<(), Error> {
    let reason = match file.metadata() {
        Ok(metadata) if metadata.is_file() => return Ok(()),
        Ok(_) => "it is not a file".to_owned(),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => match file.parent() {
            Some(directory) if !directory.is_empty() && !directory.exists() => {
                format!("the directory {} does not exist", directory.display())
            }
            _ => "the file does not exist (an agent makes no database)".to_owned(),
        },
        Err(error) => error.to_string(),
    };
    Err(Error::Unreachable { database: place.to_owned(), reason })
}

/// Opens, or makes, a file for a program that is not an agent.
pub(crate) fn open_plain(file: &Path) -> Result<Connection, Error> {
    let place = file.display().to_string();
    let open = || -> rusqlite::Result<Connection> {
        let connection = Connection::open(file)?;
        connection.busy_timeout(PLAIN_BUSY_TIMEOUT)?;
        connection.pragma_update_and_check(None, "journal_mode", "wal", |_| Ok(()))?;
        connection.pragma_update(None, "synchronous", "normal")?;
        connection.set_prepared_statement_cache_capacity(256);
        Ok(connection)
    };
    open().map_err(|error| meaning(&place, "opening", &error))
}

/// What a driver's error means for the caller.
pub(crate) fn meaning(place: &str, statement: &str, error: &rusqlite::Error) -> Error {
    let database = place.to_owned();
    let reason = error.to_string();
    match error.sqlite_error_code() {
        Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked) => {
            Error::Busy { database, what: beginning(statement), attempts: 1, waited_ms: 0 }
        }
        Some(ErrorCode::OperationInterrupted) => Error::Cancelled { database, what: beginning(statement) },
        Some(ErrorCode::ReadOnly) => Error::ReadOnly { database, reason, remedy: WRITABLE.to_owned() },
        Some(ErrorCode::PermissionDenied) => Error::NoPermission { database, reason, remedy: WRITABLE.to_owned() },
        Some(ErrorCode::CannotOpen) => Error::Unreachable { database, reason },
        Some(ErrorCode::NotADatabase | ErrorCode::DatabaseCorrupt | ErrorCode::SystemIoFailure) => {
            Error::Engine { database, reason }
        }
        Some(ErrorCode::AuthorizationForStatementDenied) => {
            let message = format!(
                "{reason}: a step uses no file but the database itself, sets nothing of the agent's process, and locks no other connection out: ATTACH, DETACH and VACUUM INTO are refused, \
                 and such PRAGMAs"
            );
            Error::Statement { database, statement: beginning(statement), message }
        }
        Some(ErrorCode::DiskFull) => Error::DiskFull { database, statement: beginning(statement), reason },
        _ if error.sqlite_extended_error_code() == Some(rusqlite::ffi::SQLITE_CONSTRAINT_FOREIGNKEY) => {
            Error::ForeignKey { database, statement: beginning(statement), message: reason }
        }
        _ => {
            Error::Statement { database, statement: beginning(statement), message: only_said(&reason, statement) }
        }
    }
}

/// What to do about a file that cannot be written.
pub(super) const WRITABLE: &str =
    "let the agent's user write the file and its directory (SQLite keeps its log beside the file)";
