//! A checksum that is the same for a table and for its copy, whose columns may have wider types.

use crate::fold::mysql::schema::{self, collation};
use crate::name::joined;
use crate::rules::mysql::column::{as_written, types};
use lockstep_core::schema::{Column, Table};
use lockstep_sql::mysql::text::quote;

/// A sum over the rows of either table. It covers the columns that are copied.
pub(super) fn sum(table: &Table, copy: &Table) -> String {
    let terms = joined(copied_columns(table, copy), ", ", |(old, new)| {
        let name = quote(&old.name);
        let term = if are_plain_integers(old, new) {
            name
        } else if prints_alike((table, old), (copy, new)) {
            format!("CRC32({name})")
        } else {
            format!("CRC32({})", common_form(&name, old, new))
        };
        if old.nullable || new.nullable { format!("IFNULL({term}, '')") } else { term }
    });
    format!("SUM(CRC32(CONCAT_WS(' ', {terms})))")
}

/// True when the [`sum`] converts no value.
pub(super) fn is_exact(table: &Table, copy: &Table) -> bool {
    copied_columns(table, copy)
        .all(|(old, new)| are_plain_integers(old, new) || prints_alike((table, old), (copy, new)))
}

/// Columns that are written in both, as each has them.
pub(super) fn copied_columns<'a>(
    table: &'a Table,
    copy: &'a Table,
) -> impl Iterator<Item = (&'a Column, &'a Column)> {
    let written = copy.columns.iter().filter(|column| column.generated.is_none());
    written.filter_map(|new| Some((schema::column(table, &new.name)?, new)))
}

fn are_plain_integers(old: &Column, new: &Column) -> bool {
    [old, new].iter().all(|column| types::is_integer(&column.data_type) && !column.data_type.contains("zerofill"))
}

/// The server prints a `float` with fewer digits than it has.
fn prints_alike((table, old): (&Table, &Column), (copy, new): (&Table, &Column)) -> bool {
    old.data_type == new.data_type
        && collation(table, old) == collation(copy, new)
        && !types::is_float(&old.data_type)
}

/// The column's value in a form that prints alike in both types. It has the precision of the new one, unless a rollback may round it.
fn common_form(column: &str, old: &Column, new: &Column) -> String {
    let (kind, arguments, _) = types::parts(if is_set_by_server(new) { &old.data_type } else { &new.data_type });
    let (old, new) = (&old.data_type, &new.data_type);
    let digits = if arguments.is_empty() { "0" } else { arguments };
    match kind {
        // A set lists its members in the order of its type.
        "set" if old != new => {
            let members = joined(&types::enum_values(arguments), ", ", |label| {
                format!("FIND_IN_SET({label}, {column}) > 0")
            });
            format!("CONCAT({members})")
        }
        _ if types::is_text(new) => format!("CONVERT({column} USING utf8mb4)"),
        _ if types::is_float(new) => format!("{column} + 0e0"),
        _ if types::is_number(new) || kind == "bit" => {
            let scale = arguments.split_once(',').map_or("0", |(_, scale)| scale);
            format!("CAST({column} + 0 AS DECIMAL(65, {scale}))")
        }
        "date" => format!("CAST({column} AS DATE)"),
        "datetime" | "timestamp" => format!("CAST({column} AS DATETIME({digits}))"),
        "time" => format!("CAST({column} AS TIME({digits}))"),
        _ => column.to_owned(),
    }
}

/// Nobody wrote the fractions of a second that the server itself puts in.
pub(super) fn is_set_by_server(column: &Column) -> bool {
    as_written(column).on_update.is_some() || column.default.as_deref().is_some_and(types::is_now)
}
