//! The values that tools derive from a file.

use crate::name::joined;
use crate::source::{FolderTool, SourceChange, layout};
use lockstep_core::{Engine, Source};
use sha2::{Digest as _, Sha384};
use std::time::UNIX_EPOCH;

/// A value in a tool's table.
#[derive(Clone, Copy)]
pub(super) enum Field {
    /// The same for every file.
    Sql(&'static str),
    Null,
    /// Within the folder of migrations.
    Path,
    /// The name of the migration's own folder.
    Folder,
    /// The digits that its name begins with, as text.
    Digits,
    /// The number in `NUMBER_name.sql`. Its tool skips a file with any other name, and may reject a row for that file.
    Number,
    /// The name of its folder up to the first underscore, without dashes.
    DieselVersion,
    /// Flyway's version, with dots.
    Version,
    /// The rest of its name, with spaces.
    Description,
    /// Of its bytes, as hexadecimal text.
    Sha256,
    /// Of its text without the characters that sqlx ignores, as bytes.
    Sha384,
    /// Of its text without line endings and byte order mark, as a signed number.
    Crc32,
    /// Derived from its path, so that the same files give the same plan.
    Uuid,
    /// See [`drizzle_time`].
    DrizzleTime,
    /// The same, or NULL.
    DrizzleTimeIfAny,
    /// One more than Flyway's highest `installed_rank`.
    NextRank,
}

impl Field {
    /// `None` if the file has no such value.
    pub(super) fn sql(self, engine: Engine, table: &str, change: &SourceChange) -> Option<String> {
        let (path, text) = (&change.file.path, |text: &str| lockstep_sql::literal(engine, text));
        let (stem, _) = layout::kind(layout::file_name(path))?;
        let separator = if layout::is_of_flyway(path) { "__" } else { "_" };
        let (version, description) = stem.split_once(separator).unwrap_or((stem, ""));
        Some(match self {
            Self::Sql(sql) => sql.to_owned(),
            Self::Null => "NULL".to_owned(),
            Self::Path => text(path),
            Self::Folder => text(path.split_once('/')?.0),
            Self::Digits => text(path.split(|one: char| !one.is_ascii_digit()).next()?),
            Self::Number => path.strip_suffix(".sql")?.split_once('_')?.0.parse::<i64>().ok()?.to_string(),
            Self::DieselVersion => text(&layout::diesel_version(path)),
            Self::Version => text(&version.strip_prefix('V')?.replace('_', ".")),
            Self::Description => text(&description.replace('_', " ")),
            Self::Sha256 => text(&change.source.sha256),
            Self::Sha384 => {
                let hashed = change.content.replace(&change.in_folder.unhashed_characters[..], "");
                let hex = joined(Sha384::digest(hashed), "", |byte| format!("{byte:02x}"));
                if engine == Engine::Postgres {
                    format!("pg_catalog.decode('{hex}', 'hex')")
                } else {
                    format!("X'{hex}'")
                }
            }
            Self::Crc32 => {
                let lines = change.content.trim_start_matches('\u{feff}').replace(['\r', '\n'], "");
                crc32fast::hash(lines.as_bytes()).cast_signed().to_string()
            }
            Self::Uuid => {
                let hash = Source::of("", path.as_bytes()).sha256;
                text(&[0..8, 8..12, 12..16, 16..20, 20..32].map(|group| &hash[group]).join("-"))
            }
            Self::DrizzleTime => drizzle_time(change)?.to_string(),
            Self::DrizzleTimeIfAny => {
                drizzle_time(change).map_or_else(|| "NULL".to_owned(), |time| time.to_string())
            }
            Self::NextRank => format!("(SELECT COALESCE(MAX(installed_rank), 0) + 1 FROM {table})"),
        })
    }
}

/// The name of a `migration.sql`, unless its folder belongs to the other tool.
pub(super) fn folder_name(change: &SourceChange, tool: FolderTool) -> Option<&str> {
    change.file.path.strip_suffix("/migration.sql").filter(|_| change.in_folder.tool.is_none_or(|own| own == tool))
}

/// In milliseconds: from the journal, or since Drizzle 1.0 from the stamp of the migration's folder, which is in UTC.
pub(super) fn drizzle_time(change: &SourceChange) -> Option<u128> {
    if let Some(time) = change.in_folder.journal_time {
        return Some(time.into());
    }
    let stamp = folder_name(change, FolderTool::Drizzle)?.get(..14).filter(|stamp| stamp.is_ascii())?;
    let [year, month, day, hour, minute, second] =
        [0..4, 4..6, 6..8, 8..10, 10..12, 12..14].map(|part| &stamp[part]);
    let time = humantime::parse_rfc3339(&format!("{year}-{month}-{day}T{hour}:{minute}:{second}Z")).ok()?;
    Some(time.duration_since(UNIX_EPOCH).ok()?.as_millis())
}
