//! Triggers that keep two forms of a row in step while clients of two releases write it.

use crate::name;
use crate::rules::mysql::column::types;
use crate::rules::mysql::dialect::TableInfo;
use lockstep_core::Engine;
use lockstep_sql::mysql::text::{self, quote};

/// The statements that create and drop the triggers of a column.
pub(crate) struct Triggers {
    pub(crate) create: Vec<String>,
    pub(crate) drop: Vec<String>,
}

/// A declaration for the block of a trigger that is dropped after a column that it uses: meanwhile it does nothing. Were it dropped
/// first, it would miss the last writes of that column. 1054 is "unknown column".
pub(crate) const OUTLIVES_COLUMN: &str = "DECLARE EXIT HANDLER FOR 1054 BEGIN END; ";

/// Row triggers before UPDATE and INSERT. Each body is one statement, perhaps a block. They fire after the table's existing triggers.
pub(crate) fn triggers(
    found: &TableInfo,
    purpose: &str,
    column: &str,
    on_update: &str,
    on_insert: &str,
) -> Triggers {
    let (table, mut create, mut drop) = (found.sql(), Vec::new(), Vec::new());
    // UPDATE first: a row that one trigger has filled must not be updated before the other exists, because batches only fill rows
    // that have no value.
    for (event, body) in [("UPDATE", on_update), ("INSERT", on_insert)] {
        let name = quote(&name::own(&format!("{purpose}_{}", event.to_lowercase()), &[&found.name, column]));
        create.push(format!("CREATE TRIGGER {name} BEFORE {event} ON {table} FOR EACH ROW {body}"));
        drop.insert(0, format!("DROP TRIGGER {name}"));
    }
    Triggers { create, drop }
}

/// An expression over the columns of the row `NEW` or `OLD`. The table's own name may stand before a column.
pub(crate) fn over_row(row: &str, found: &TableInfo, expression: &str) -> String {
    let of_row = |name: &str| found.column(name).ok().map(|known| format!("{row}.{}", quote(&known.name)));
    format!("({})", text::with_columns(expression, &found.name, of_row))
}

/// A block that runs `body`, and `instead` if that fails to give a column of this type its value. SQLEXCEPTION does not cover 1265,
/// "data truncated", which for other types is also the note that a value was rounded.
pub(crate) fn attempt(data_type: &str, body: &str, instead: &str) -> String {
    let is_exact = ["int", "enum", "set", "float", "double"].iter().any(|name| data_type.contains(name));
    let errors = if is_exact { "SQLEXCEPTION, 1265" } else { "SQLEXCEPTION" };
    format!("BEGIN DECLARE EXIT HANDLER FOR {errors} {instead}; {body}; END")
}

/// True when a value can change on its way from one column to another. MySQL passes a timestamp on as the session's local time, so
/// in the hour that daylight saving time repeats, the later moment becomes the earlier one.
pub(crate) fn can_shift(engine: Engine, from: &str, to: &str) -> bool {
    engine == Engine::Mysql && types::is_timestamp(from) && types::is_timestamp(to)
}

/// Statements of a trigger that set a column. A value that has shifted ([`can_shift`]) is set again in UTC.
pub(crate) fn assign(column: &str, value: &str, can_shift: bool) -> String {
    let set = format!("SET {column} = {value}");
    if !can_shift {
        return set;
    }
    format!(
        "{set}; IF ABS(UNIX_TIMESTAMP({column}) - UNIX_TIMESTAMP({value})) > 1 THEN SET @lockstep_zone = @@time_zone; \
         SET time_zone = '+00:00'; {set}; SET time_zone = @lockstep_zone; END IF"
    )
}

/// A column of a row, to compare it. One that [`can_shift`] is a number, which is the same in every time zone.
pub(crate) fn of_row(row: &str, column: &str, can_shift: bool) -> String {
    if can_shift { format!("UNIX_TIMESTAMP({row}.{})", quote(column)) } else { format!("{row}.{}", quote(column)) }
}
