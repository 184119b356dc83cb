//! CONVERT TO CHARACTER SET: at once where every value stays unchanged.

use crate::catalog::column::set_collation;
use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::column::{self, charset_of, default_collation, types};
use crate::rules::mysql::index::key;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::table::copy;
use crate::rules::mysql::{apply_clause, lock, revert_clause, schema};

pub(crate) fn convert(
    rule: &mut Rule<'_>,
    found: &Found,
    charset: Option<&str>,
    collation: Option<&str>,
) -> Planned {
    let wanted = wanted(rule.target.engine, charset, collation);
    let texts: Vec<_> = found.table.columns.iter().filter(|column| types::is_text(&column.data_type)).collect();
    let is_done = |column: &&Column| copy::collation(&found.table, column) == Some(&wanted);
    if Options::of(&found.table).collation == Some(&wanted) && texts.iter().all(is_done) {
        return Ok(nothing(found, hazard!(AlreadyConverted(found, wanted))));
    }
    let is_free = |column: &&Column| is_done(column) || in_place(&found.table, column).is_some();
    let keeps = |column: &&Column| {
        let (from, to) = (copy::collation(&found.table, column).map(charset_of), charset_of(&wanted));
        from == Some(to) || (from == Some("utf8mb3") && to == "utf8mb4" && stays(&column.data_type))
    };
    if rule.target.engine != Engine::Mariadb || !texts.iter().all(|column| keeps(column) && is_free(column)) {
        return Err(refusal!(ConvertCopies(found, found.sql())));
    }
    let clauses =
        [format!("CONVERT TO CHARACTER SET {} COLLATE {wanted}", charset_of(&wanted)), back(&found.table)];
    let step = rule
        .altering(found, format!("convert {found}"), Phase::Expand, clauses, [Algorithm::NoCopy, Algorithm::Copy])
        .why("Every value stays unchanged: the server notes it, and rebuilds indexes on text online.");
    apply_clause::convert(rule.target.engine, rule.table_mut(found), charset, collation);
    Ok(on(found, vec![step]).instead_of(lock::ONLINE.on(found)).with_hazard(hazard!(RollbackCopiesCharset(found))))
}

/// How MariaDB gives a column another collation: in place, and with a new index where the column is indexed. `None`: it copies the table,
/// or writes wait while an index on words is built.
pub(crate) fn in_place(table: &Table, column: &Column) -> Option<Algorithm> {
    let kind = types::parts(&column.data_type).0;
    let orders_rows = clustered_by(table).is_some_and(|key| includes(&key, &column.name));
    let indexes: Vec<&Index> =
        table.indexes.values().filter(|index| mentions(&index.definition, &column.name)).collect();
    let is_of_words =
        |index: &&Index| key::of_index(&index.definition).is_none_or(|key| algorithm::blocks(key.kind));
    let is_pointing = schema::foreign_keys_on(table, &column.name).next().is_some();
    match kind {
        "enum" | "set" => None,
        _ if orders_rows || is_pointing || indexes.iter().any(is_of_words) => None,
        _ if indexes.is_empty() => Some(Algorithm::Instant),
        "char" | "varchar" => Some(Algorithm::NoCopy),
        _ => None,
    }
}

/// The key in whose order InnoDB keeps the rows: the primary key, or the first unique one that admits no NULL.
fn clustered_by(table: &Table) -> Option<Vec<String>> {
    let mut unique = table.indexes.values().filter(|index| index.unique).map(schema::columns_of);
    let primary = schema::primary_key(table).map(<[String]>::to_vec);
    primary.or_else(|| unique.find(|columns| schema::may_order_rows(table, columns)))
}

/// The collation that is meant.
pub(crate) fn wanted(engine: Engine, charset: Option<&str>, collation: Option<&str>) -> String {
    collation
        .map(str::to_owned)
        .or_else(|| charset.map(|name| default_collation(engine, name)))
        .unwrap_or_default()
}

/// The clauses that restore the collations of a table and its columns.
fn back(table: &Table) -> String {
    let texts = table.columns.iter().filter(|column| types::is_text(&column.data_type));
    let modify = |column: &Column| {
        let mut explicit = column.clone();
        set_collation(&mut explicit, copy::collation(table, column));
        column::modify(&explicit)
    };
    texts.map(modify).chain(revert_clause::option(table, "charset")).collect::<Vec<_>>().join(", ")
}

/// True when a length in characters takes as many bytes to note in utf8mb3 and in utf8mb4.
pub(crate) fn same_length_bytes(data_type: &str) -> bool {
    let (name, arguments, _) = types::parts(data_type);
    let length: u32 = arguments.parse().unwrap_or(0);
    name != "varchar" || (length.saturating_mul(3) <= 255) == (length.saturating_mul(4) <= 255)
}

/// True when values are stored as before. Of a text type, CONVERT makes the next larger one.
fn stays(data_type: &str) -> bool {
    same_length_bytes(data_type) && !matches!(types::parts(data_type).0, "text" | "tinytext" | "mediumtext")
}
