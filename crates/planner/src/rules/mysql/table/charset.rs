//! CONVERT TO CHARACTER SET: at once where every value stays as it stands.

use crate::catalog::column::{Attributes, set_collation};
use crate::catalog::table::Options;
use crate::name::backquote as q;
use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::clause::Clause;
use crate::rules::mysql::column::{self, charset_of, default_collation, types};
use crate::rules::mysql::dialect::{Found, Rule, step};
use crate::rules::mysql::index::key;
use crate::rules::mysql::text::{includes, mentions};
use crate::rules::mysql::{apply_clause, lock, schema};
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Index, Table};
use lockstep_core::step::Phase;

pub(crate) fn convert(
    rule: &mut Rule<'_>,
    found: &Found,
    charset: Option<&str>,
    collation: Option<&str>,
) -> Planned {
    let wanted = wanted(charset, collation);
    let own = Options::of(&found.table).collation.map(str::to_owned);
    let texts: Vec<_> = found.table.columns.iter().filter(|column| types::is_text(&column.data_type)).collect();
    let of = |column: &Column| Attributes::of(column).collation.map(str::to_owned).or_else(|| own.clone());
    if own.as_deref() == Some(&wanted) && texts.iter().all(|column| of(column).as_deref() == Some(&wanted)) {
        return Ok(nothing(found, hazard!(AlreadyConverted(found, wanted))));
    }
    let is_free =
        |column: &&Column| of(column).as_deref() == Some(&wanted) || in_place(&found.table, column).is_some();
    let keeps = |column: &&Column| {
        let from = of(column);
        let from = from.as_deref().map(charset_of);
        from == Some(charset_of(&wanted))
            || (from == Some("utf8mb3") && charset_of(&wanted) == "utf8mb4" && stays(&column.data_type))
    };
    if rule.target.engine != Engine::Mariadb || !texts.iter().all(|column| keeps(column) && is_free(column)) {
        return Err(refusal!(ConvertCopies(found, found.sql())));
    }
    let clause = Clause::Convert { charset: charset.map(str::to_owned), collation: collation.map(str::to_owned) };
    let back = back(&found.table).join(", ");
    let written = format!("CONVERT TO CHARACTER SET {} COLLATE {wanted}", charset_of(&wanted));
    let forward = vec![rule.alter(found, written, Algorithm::NoCopy)];
    let revert = vec![rule.alter(found, back, Algorithm::Copy)];
    let step = step(format!("convert {found}"), Phase::Expand, forward, revert)
        .holds(found, Algorithm::NoCopy.mode())
        .goes_through(found.rows)
        .why("Every value stays as it stands: the server notes it, and rebuilds indexes on text online.");
    apply_clause::clause(rule.target.engine, &found.name, rule.table_mut(found), &clause);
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
    let filled = |name: &String| schema::column(table, name).is_some_and(|column| !column.nullable);
    let unique = table.indexes.values().filter(|index| index.unique).map(schema::columns_of);
    let primary = schema::primary_key(table).map(<[String]>::to_vec);
    primary.or_else(|| unique.into_iter().find(|columns| !columns.is_empty() && columns.iter().all(filled)))
}

/// The collation that is meant.
pub(crate) fn wanted(charset: Option<&str>, collation: Option<&str>) -> String {
    collation.map(str::to_owned).or_else(|| charset.map(default_collation)).unwrap_or_default()
}

/// The clauses that bring a table's texts back to what they are.
pub(crate) fn back(table: &Table) -> Vec<String> {
    let own = Options::of(table).collation;
    let texts = table.columns.iter().filter(|column| types::is_text(&column.data_type));
    let column = |column: &Column| format!("MODIFY COLUMN {} {}", q(&column.name), in_full(column, own));
    let default = own.map(|own| format!("DEFAULT CHARACTER SET {} COLLATE {own}", charset_of(own)));
    texts.map(column).chain(default).collect()
}

/// The column's definition, with a collation that the table would otherwise give it.
fn in_full(column: &Column, own: Option<&str>) -> String {
    let mut full = column.clone();
    set_collation(&mut full, Attributes::of(column).collation.or(own));
    column::definition_of(&full)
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
