//! CONVERT TO CHARACTER SET: at once where every value stays unchanged.

use crate::catalog::column::set_collation;
use crate::catalog::table::Options;
use crate::fold::mysql::{clause, schema};
use crate::rules::mysql::column::{self, as_restored, charset_of, conversion, types};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::lock::{Algorithm, ONLINE};
use crate::rules::mysql::revert_clause;
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{hazard, notice, refusal};
use lockstep_core::schema::{Column, Index, Table};
use lockstep_core::step::Phase;
use lockstep_sql::mysql::key::Key;
use lockstep_sql::mysql::table_option::OptionKind;
use lockstep_sql::mysql::text::{includes, mentions};

pub(crate) fn convert(rule: &mut RuleContext<'_>, found: &TableInfo, wanted: &str) -> Planned {
    let table = &found.table;
    let texts = || table.columns.iter().filter(|column| types::is_text(&column.data_type));
    let others = || texts().filter(|column| schema::collation(table, column) != Some(wanted));
    if Options::of(table).collation == Some(wanted) && others().next().is_none() {
        return Ok(nothing(found, notice!(AlreadySet { name: found, state: format!("in {wanted}") })));
    }
    let mut after = table.clone();
    clause::convert(&mut after, wanted);
    let stays = |column: &Column| {
        let (from, data_type) = (schema::collation(table, column).unwrap_or_default(), &column.data_type);
        let keeps_type = schema::column(&after, &column.name).is_some_and(|made| made.data_type == *data_type);
        keeps_bytes(data_type, from, wanted) && keeps_type && in_place(table, column).is_some()
    };
    if rule.is_mysql() || !others().all(stays) {
        return Err(refusal!(ConvertCopies { table: found, table_sql: found.sql() }));
    }
    let restore = |column: &Column| {
        let mut explicit = column.clone();
        set_collation(&mut explicit, schema::collation(table, column));
        as_restored(&explicit).modifying()
    };
    let back =
        Vec::from_iter(texts().map(restore).chain(revert_clause::option(table, OptionKind::Charset))).join(", ");
    let clauses = [format!("CONVERT TO {}", column::with_charset(wanted)), back];
    let mut step = rule
        .altering(
            found,
            format!("convert the character set of {found}"),
            Phase::Expand,
            clauses,
            [Algorithm::NoCopy, Algorithm::Copy],
        )
        .why("No value changes: the server updates its catalog, and rebuilds indexes on text columns online.");
    let mut hazards =
        Vec::from_iter(texts().filter_map(|column| conversion::keys_merge(found, column, Some(wanted))));
    if !hazards.is_empty() {
        step = step.requires_understanding().can_follow_release();
    }
    hazards.push(hazard!(RollbackCopiesCharset { table: found }));
    *rule.table_mut(found) = after;
    Ok(on(found, vec![step]).instead_of(ONLINE.on(found)).with_hazards(hazards))
}

/// How MariaDB gives a column another collation: in place, and with a new index where the column is indexed. `None`: it copies the table,
/// or writes wait while an index on words is built.
pub(crate) fn in_place(table: &Table, column: &Column) -> Option<Algorithm> {
    let orders_rows = schema::clustered_by(table).is_some_and(|key| includes(&key, &column.name));
    let indexes = Vec::from_iter(table.indexes.values().filter(|index| mentions(&index.definition, &column.name)));
    let is_of_words = |index: &&Index| Key::of(index).is_none_or(|key| key.blocks());
    let is_pointing = schema::foreign_keys_on(table, &column.name).next().is_some();
    match types::parts(&column.data_type).0 {
        "enum" | "set" => None,
        _ if orders_rows || is_pointing || indexes.iter().any(is_of_words) => None,
        _ if indexes.is_empty() => Some(Algorithm::Instant),
        "char" | "varchar" => Some(Algorithm::NoCopy),
        _ => None,
    }
}

/// True when values are stored alike in two collations. From utf8mb3 to utf8mb4, their length must take as many bytes to note.
pub(crate) fn keeps_bytes(data_type: &str, from: &str, to: &str) -> bool {
    let ((name, length, _), charsets) = (types::parts(data_type), [from, to].map(charset_of));
    let is_short = |bytes: u32| length.parse::<u32>().unwrap_or(0).saturating_mul(bytes) <= 255;
    let widens = charsets == ["utf8mb3", "utf8mb4"] && (name != "varchar" || is_short(3) == is_short(4));
    charsets[0] == charsets[1] || widens
}
