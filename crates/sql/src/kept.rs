//! The statements that keep what clients wrote during a rolled-back release. The agent carries them out; no server has these procedures.
//!
//! As with a [guard](crate::guard), the SQL itself is the mark, and never changes. Tables are named as in any other statement, so that
//! a tenant's schema replaces the template's.

use crate::name::joined;
use crate::token::{Reader, tokens};
use crate::{quote, unquoted};
use lockstep_core::kept::RestoreMode;
use lockstep_core::{Engine, Source};

/// Begins the name of each table of kept data. No such table is part of a schema.
pub const PREFIX: &str = "lockstep_kept_";

/// Begins the name of each table that belongs to the journal of a data statement.
pub const JOURNAL_PREFIX: &str = "lockstep_kept_journal_";

/// Ends the statement by which a journal notes all keys of a table on MariaDB and MySQL. No row may appear until the commit.
pub const LOCKS_ALL_KEYS: &str = " AS lockstep_all LOCK IN SHARE MODE";

/// A table, or one of its columns.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Object {
    /// As SQL, with quotes.
    pub table: String,
    /// Without quotes.
    pub column: Option<String>,
}

/// Copies the values of an object into a table of their own. Repeating it adds only the rows that the table lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keep {
    /// The name of that table.
    pub kept: String,
    /// As the release knew it.
    pub object: Object,
    /// Where the values are now.
    pub source: Object,
    /// True: the migration has filled the column beside the [`Self::fills`], so any default in it may be a client's own value.
    pub keeps_defaults: bool,
    /// MariaDB, MySQL: only the rows of these partitions are kept. The call moves them, and drops the partitions.
    pub partitions: Vec<String>,
    /// These have the rows that the migration has filled.
    pub fills: Vec<Fill>,
}

/// The journal of a statement that has filled a new column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fill {
    pub journal: String,
    /// The journal's column, if the next attempt computes these values again. They are then not kept.
    pub values: Option<String>,
    /// PostgreSQL: the value that the next attempt gives a row whose column has its default. Such values are not kept either: a trigger
    /// may have computed them from the old release's writes, of which the journal knows nothing.
    pub expression: Option<String>,
}

/// Moves kept values back into their object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restore {
    /// As [`Keep::kept`].
    pub kept: String,
    pub object: Object,
    /// `None`: the values stay kept. They are named because others of the same rollback may depend on them.
    pub mode: Option<RestoreMode>,
    /// True: where the application's triggers cannot be turned off, they fire. False: the values then stay kept.
    pub fires_triggers: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    Keep(Keep),
    /// Together, because their rows may refer to each other.
    Restore(Vec<Restore>),
    /// Drops these tables of kept data.
    Discard(Vec<String>),
    /// Drops those of these journals that are empty, because a rollback has restored all their rows. Each comes with its table, as SQL.
    Close(Vec<(String, String)>),
    /// Drops the journals that have filled these new columns.
    Forget(Vec<(Fill, Object)>),
}

impl Keep {
    /// What a rollback has left in one of the journals of [`Call::Close`].
    #[must_use]
    pub fn of_journal((kept, table): (String, String)) -> Self {
        let object = Object { table, column: None };
        Self {
            kept,
            source: object.clone(),
            object,
            keeps_defaults: false,
            partitions: Vec::new(),
            fills: Vec::new(),
        }
    }

    /// The hash at the end of [`Keep::kept`], by which people name the data.
    #[must_use]
    pub fn id(&self) -> &str {
        self.kept.rsplit('_').next().unwrap_or_default()
    }

    /// PostgreSQL: the triggers that reject inserts and updates of the source, from the call until the statements of [`Keep::unfence`].
    #[must_use]
    pub fn fences(&self) -> [String; 2] {
        // A partition has its parent's triggers too. A tenant has another schema.
        let table = tokens(Engine::Postgres, &self.source.table).pop().map(|name| name.value).unwrap_or_default();
        let hash = &Source::of("", format!("{} {table}", self.kept).as_bytes()).sha256[..16];
        // The first in the order of names: they must see the client's own values.
        ["insert", "update"].map(|event| quote(Engine::Postgres, &format!("!lockstep_fence_{event}_{hash}")))
    }

    /// Drops the [`Keep::fences`].
    #[must_use]
    pub fn unfence(&self) -> [String; 2] {
        self.fences().map(|fence| format!("DROP TRIGGER IF EXISTS {fence} ON {}", self.source.table))
    }
}

impl Call {
    #[must_use]
    pub fn sql(&self, engine: Engine) -> String {
        let name = |name: &str| quote(engine, name);
        let name_or_null = |column: &Option<String>| column.as_deref().map_or_else(|| "NULL".to_owned(), name);
        let object = |Object { table, column }: &Object| format!("{table}, {}", name_or_null(column));
        let fill = |Fill { journal, values, expression }: &Fill| {
            let expression = joined(expression, "", |expression| format!(", {expression}"));
            format!("({}, {}{expression})", name(journal), name_or_null(values))
        };
        let (verb, arguments) = match self {
            Self::Keep(Keep { kept, object: known, source, keeps_defaults, partitions, fills }) => {
                let fills = joined(fills, "", |one| format!(", {}", fill(one)));
                let partitions = joined(partitions, "", |partition| format!(", {}", name(partition)));
                (
                    "keep",
                    format!(
                        "{}, {}, {}, {keeps_defaults}{partitions}{fills}",
                        name(kept),
                        object(known),
                        object(source)
                    ),
                )
            }
            Self::Restore(all) => {
                let one = |Restore { kept, object: known, mode, fires_triggers }: &Restore| {
                    format!("({}, {}, {}, {fires_triggers})", name(kept), object(known), word_of(*mode))
                };
                ("restore", joined(all, ", ", one))
            }
            Self::Forget(all) => {
                ("forget", joined(all, ", ", |(one, column)| format!("({}, {})", fill(one), object(column))))
            }
            Self::Discard(all) => ("discard", joined(all, ", ", |kept| name(kept))),
            Self::Close(all) => ("close", joined(all, ", ", |(kept, table)| format!("({}, {table})", name(kept)))),
        };
        format!("CALL lockstep.{verb}_data({arguments})")
    }

    /// `None` for any other statement, also for one that names another table than one of kept data.
    #[must_use]
    pub fn parse(engine: Engine, sql: &str) -> Option<Self> {
        let (verb, _) = sql.strip_prefix("CALL lockstep.")?.split_once("_data(")?;
        let tokens = tokens(engine, sql);
        let arguments = Reader::new(tokens.get(4..)?).group()?.items();
        let call = match (verb, &arguments[..]) {
            ("keep", [kept, table, column, source_table, source_column, keeps_defaults, more @ ..]) => {
                let (fills, partitions): (Vec<_>, Vec<_>) =
                    more.iter().copied().partition(|one| one.is_symbol("("));
                Self::Keep(Keep {
                    kept: read_kept(*kept)?,
                    object: read_object(*table, *column)?,
                    source: read_object(*source_table, *source_column)?,
                    keeps_defaults: keeps_defaults.is_word("true"),
                    partitions: partitions.iter().map(|partition| unquoted(&partition.text())).collect(),
                    fills: fills.into_iter().map(read_fill).collect::<Option<_>>()?,
                })
            }
            ("restore", all) => Self::Restore(all.iter().copied().map(read_restore).collect::<Option<_>>()?),
            ("discard", all) => Self::Discard(all.iter().copied().map(read_kept).collect::<Option<_>>()?),
            ("close", all) => Self::Close(all.iter().copied().map(read_journal).collect::<Option<_>>()?),
            ("forget", all) => Self::Forget(all.iter().copied().map(read_filled).collect::<Option<_>>()?),
            _ => return None,
        };
        (call.sql(engine) == sql).then_some(call)
    }
}

/// True for two values that print alike, whatever their collation, and for two NULLs. Never NULL.
#[must_use]
pub fn is_same(engine: Engine, one: &str, other: &str) -> String {
    match engine {
        Engine::Postgres => {
            format!(r#"(CAST({one} AS text) COLLATE "C" IS NOT DISTINCT FROM CAST({other} AS text))"#)
        }
        Engine::Mariadb | Engine::Mysql => format!("(CAST({one} AS BINARY) <=> CAST({other} AS BINARY))"),
        Engine::Sqlite => format!("({one} COLLATE BINARY IS {other})"),
    }
}

fn word_of(mode: Option<RestoreMode>) -> &'static str {
    match mode {
        None => "stays",
        Some(RestoreMode::Defaults) => "defaults",
        Some(RestoreMode::Columns) => "columns",
        Some(RestoreMode::Overwrite) => "overwrite",
    }
}

fn read_kept(argument: Reader<'_>) -> Option<String> {
    Some(unquoted(&argument.text())).filter(|name| name.starts_with(PREFIX))
}

fn read_object(table: Reader<'_>, column: Reader<'_>) -> Option<Object> {
    let is_name = table.rest.iter().all(|token| token.is_name() || token.is_symbol("."));
    is_name.then(|| Object {
        table: table.text(),
        column: (!column.is_word("null")).then(|| unquoted(&column.text())),
    })
}

fn read_journal(mut argument: Reader<'_>) -> Option<(String, String)> {
    let [kept, table] = argument.group()?.items().try_into().ok()?;
    Some((read_kept(kept)?, table.text()))
}

fn read_fill(mut argument: Reader<'_>) -> Option<Fill> {
    let items = argument.group()?.items();
    let [journal, values, expression @ ..] = &items[..] else { return None };
    Some(Fill {
        journal: read_kept(*journal)?,
        expression: expression.first().map(|expression| expression.text()),
        values: (!values.is_word("null")).then(|| unquoted(&values.text())),
    })
}

fn read_filled(mut argument: Reader<'_>) -> Option<(Fill, Object)> {
    let [fill, table, column] = argument.group()?.items().try_into().ok()?;
    Some((read_fill(fill)?, read_object(table, column)?))
}

fn read_restore(mut argument: Reader<'_>) -> Option<Restore> {
    let [kept, table, column, mode, fires_triggers] = argument.group()?.items().try_into().ok()?;
    let mut modes = [RestoreMode::Defaults, RestoreMode::Columns, RestoreMode::Overwrite].into_iter();
    Some(Restore {
        kept: read_kept(kept)?,
        object: read_object(table, column)?,
        mode: modes.find(|one| mode.is_word(word_of(Some(*one)))),
        fires_triggers: fires_triggers.is_word("true"),
    })
}

#[cfg(test)]
mod tests {
    use super::{Call, Keep, Object};
    use lockstep_core::Engine::{Mysql, Postgres};

    #[test]
    fn a_stored_call_stays_readable() {
        let sql = r#"CALL lockstep.keep_data("lockstep_kept_7_a", app."T, (", "NULL", app.t, NULL, true)"#;
        let object = |table: &str, column: Option<&str>| Object {
            table: table.to_owned(),
            column: column.map(str::to_owned),
        };
        let keep = Keep {
            kept: "lockstep_kept_7_a".to_owned(),
            object: object(r#"app."T, (""#, Some("NULL")),
            source: object("app.t", None),
            keeps_defaults: true,
            partitions: Vec::new(),
            fills: Vec::new(),
        };
        assert_eq!(Call::parse(Postgres, sql), Some(Call::Keep(keep)));

        for sql in [
            "CALL lockstep.keep_data(`lockstep_kept_a`, `t`, NULL, `t`, NULL, false, `p1`, `p2`)",
            "CALL lockstep.restore_data((`lockstep_kept_a`, `t`, `o``k`, columns, false), (`lockstep_kept_b`, `u`, NULL, stays, true))",
            "CALL lockstep.discard_data(`lockstep_kept_a`, `lockstep_kept_b`)",
            "CALL lockstep.keep_data(`lockstep_kept_a`, `t`, `c`, `t`, `c`, true, (`lockstep_kept_journal_a`, `v`))",
            "CALL lockstep.keep_data(`lockstep_kept_a`, `t`, `c`, `t`, `c`, false, (`lockstep_kept_journal_a`, `v`, f(a, ',')))",
            "CALL lockstep.forget_data(((`lockstep_kept_journal_a`, `v`), `t`, `c`))",
            "CALL lockstep.close_data((`lockstep_kept_journal_a`, `t`))",
        ] {
            assert!(Call::parse(Mysql, sql).is_some(), "{sql}");
            assert_eq!(Call::parse(Mysql, &format!("{sql}; DROP TABLE t")), None);
        }
    }

    #[test]
    fn only_kept_data_can_be_discarded() {
        assert_eq!(Call::parse(Mysql, "CALL lockstep.discard_data(`users`)"), None);
    }
}
