//! A table's definition in the catalog: what it says, and the statement that creates it.

pub(crate) use lockstep_sql::sqlite::affinity::Affinity;
pub(crate) use lockstep_sql::sqlite::column::primary_key;

use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::fold::sqlite::constraint::is_same_constraint;
use crate::name::{joined, quote, quoted_list};
use crate::rules::sqlite::table::key_clauses;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::ConstraintKind::{Check, ForeignKey, PrimaryKey, Unique};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Spelling, Table};
use lockstep_sql::sqlite::column::read_value;
use lockstep_sql::sqlite::object::{CreateIndex, IndexKey};
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::text::{self, includes};
use lockstep_sql::token::{Reader, verbatim};

/// True when `ALTER TABLE ADD COLUMN` takes it as a default for rows that are there.
pub(crate) fn is_constant(default: &str) -> bool {
    let tokens = text::tokens(default);
    let mut reader = Reader::new(&tokens);
    let mut value = reader.group().filter(|_| reader.is_empty()).unwrap_or(Reader::new(&tokens));
    read_value(&mut value).is_some_and(|value| !is_clock(&value)) && value.is_empty()
}

/// True for a string, a number or a boolean.
pub(crate) fn is_literal(expression: &str) -> bool {
    matches!(&text::tokens(expression)[..], [only] if only.is_literal())
}

/// True for CURRENT_TIMESTAMP and its kin.
pub(crate) fn is_clock(default: &str) -> bool {
    default.to_lowercase().starts_with("current_")
}

/// False for `DEFAULT NULL` too, which Doctrine writes for every optional column.
pub(crate) fn has_default(column: &Column) -> bool {
    default_of(column) != "NULL"
}

/// In lower case. `None` for BINARY, the default, which Doctrine spells out.
pub(crate) fn collation(column: &Column) -> Option<String> {
    Attributes::of(column).collation.map(str::to_lowercase).filter(|name| name.trim_matches('"') != "binary")
}

/// True when an INSERT must give the column a value.
pub(crate) fn is_mandatory(column: &Column) -> bool {
    !column.nullable && column.default.is_none() && column.generated.is_none()
}

/// What a required column gets from a release that no longer knows it, if its type has an empty value.
pub(crate) fn placeholder(column: &Column) -> Option<&'static str> {
    match Affinity::of(column) {
        Affinity::Integer | Affinity::Real => Some("0"),
        Affinity::Text => Some("''"),
        Affinity::Numeric if column.data_type.starts_with("bool") => Some("0"),
        Affinity::Numeric | Affinity::Blob => None,
    }
}

/// True for an `INTEGER PRIMARY KEY`, which is never NULL.
pub(crate) fn is_row_id(table: &Table, column: &Column) -> bool {
    column.data_type == "integer"
        && primary_key(table).is_some_and(|key| key.len() == 1 && includes(key, &column.name))
}

/// The columns that the change has added to a table.
pub(crate) fn added_columns(catalog: &Catalog, table: &str) -> Vec<String> {
    catalog.created_columns().filter(|(of, _)| of == table).map(|(_, column)| column.clone()).collect()
}

/// The columns of each constraint of a kind.
pub(crate) fn keys(table: &Table, kind: ConstraintKind) -> impl Iterator<Item = &Vec<String>> {
    table.constraints.values().filter(move |key| key.kind == kind).map(|key| &key.columns)
}

/// The columns of an index's key, unless it has an expression or a collation.
pub(crate) fn plain_columns(key: &IndexKey) -> Option<Vec<String>> {
    key.terms.iter().map(|term| if let [column] = &term[..] { column.name() } else { None }).collect()
}

/// The columns of a unique index that does what a UNIQUE constraint does.
pub(crate) fn unique_columns(index: &Index) -> Option<Vec<String>> {
    let key = CreateIndex::of(&index.definition)?.key;
    plain_columns(&key).filter(|_| index.unique && key.condition.is_none())
}

/// True when a constraint or an index makes exactly these columns unique.
pub(crate) fn has_key(table: &Table, columns: &[String]) -> bool {
    keys_within(table, columns).any(|key| key.len() == columns.len())
}

/// True when a constraint or an index makes some of these columns unique, and so all of them.
pub(crate) fn implies_key(table: &Table, columns: &[String]) -> bool {
    keys_within(table, columns).next().is_some()
}

fn keys_within(table: &Table, columns: &[String]) -> impl Iterator<Item = Vec<String>> {
    let declared = keys(table, PrimaryKey).chain(keys(table, Unique)).cloned();
    let all = declared.chain(table.indexes.values().filter_map(unique_columns));
    all.filter(|key| !key.is_empty() && key.iter().all(|column| includes(columns, column)))
}

/// Writes a CREATE TABLE.
pub(crate) fn write_table(name: &str, table: &Table) -> Result<String, Refused> {
    // Keys and checks of one column are written with that column: otherwise SQLite could not drop it.
    let is_inline = |key: &&Constraint| match (key.kind, &key.columns[..]) {
        (PrimaryKey, [own]) => table.columns.iter().any(|column| column.name == *own),
        (Check, _) => table.columns.iter().filter(|column| text::uses(&key.definition, &column.name)).count() == 1,
        (kind, columns) => kind == ForeignKey && columns.len() == 1,
    };
    if let Some(text) = table.options.get("virtual") {
        return Err(refusal!(Unwritable { what: text::executable(text) }));
    }
    let (spelled, clauses): (Vec<_>, Vec<_>) = key_clauses::spelled_keys(table)?.into_iter().unzip();
    let plain = table.constraints.values().filter(|key| !spelled.contains(key));
    let (inline, others): (Vec<_>, Vec<_>) = plain.partition(is_inline);
    let columns = table.columns.iter().map(|column| write_column(column, &inline, &table.spelling));
    let others = others.into_iter().map(|key| Ok(with_name(&table.spelling, key, write_constraint(key)?)));
    let parts: Vec<String> = columns.chain(others).collect::<Result<_, Refused>>()?;
    let options = Vec::from_iter(key_clauses::effective_options(table).into_keys());
    let parts = joined([parts, clauses].concat(), ", ", |part| text::for_table(&part, name));
    Ok(format!("CREATE TABLE {} ({parts}) {}", quote(name), options.join(", ")).trim_end().to_owned())
}

/// What a column gets unless it is given a value, as it can stand after DEFAULT.
pub(crate) fn default_of(column: &Column) -> String {
    let text = text::executable(column.default.as_deref().unwrap_or("NULL"));
    match is_constant(&text) {
        // Introspection has them in lower case, and tools compare the text.
        _ if ["null", "current_date", "current_time", "current_timestamp"].contains(&text.as_str()) => {
            text.to_uppercase()
        }
        true if text.starts_with(['-', '+']) => text.replacen(' ', "", 1),
        false if !is_clock(&text) && !text.starts_with('(') => format!("({text})"),
        _ => text,
    }
}

/// `f(x)` for `f (x)`: SQLite keeps a default as text, which tools compare with their own.
fn with_tight_calls(expression: &str) -> String {
    let (mut tokens, mut follows_name) = (text::tokens(expression), false);
    for token in &mut tokens {
        if follows_name && token.is_symbol("(") {
            token.gap.clear();
        }
        follows_name = token.is_name();
    }
    verbatim(&tokens)
}

/// A column's definition, with those of the `keys` that are on it.
pub(crate) fn write_column(column: &Column, keys: &[&Constraint], spelling: &Spelling) -> Result<String, Refused> {
    let own = |kind| keys.iter().filter(move |key| key.kind == kind && includes(&key.columns, &column.name));
    let is_deferrable = |option: &String| option.contains("deferrable") || option.contains("initially");
    let (mut deferrable, others): (Vec<_>, Vec<_>) = column.options.iter().cloned().partition(is_deferrable);
    let mut parts = vec![quote(&column.name)];
    parts.extend((!column.data_type.is_empty()).then(|| write_type(column, spelling)));
    parts.extend(own(PrimaryKey).map(|key| with_name(spelling, key, "PRIMARY KEY".to_owned())));
    parts.extend(others.iter().find(|option| *option == "autoincrement").map(|option| option.to_uppercase()));
    parts.extend((!column.nullable).then(|| "NOT NULL".to_owned()));
    parts.extend(column.default.as_ref().map(|_| format!("DEFAULT {}", with_tight_calls(&default_of(column)))));
    parts.extend(column.generated.as_ref().map(|text| format!("GENERATED ALWAYS AS {}", text::executable(text))));
    for option in others.into_iter().filter(|option| option != "autoincrement" && option != "null") {
        if !option.starts_with("collate ") {
            return Err(refusal!(Unwritable { what: format!("{} {option}", column.name) }));
        }
        parts.push(option);
    }
    for check in keys.iter().filter(|key| key.kind == Check && text::uses(&key.definition, &column.name)) {
        parts.push(with_name(spelling, check, write_constraint(check)?));
    }
    for key in own(ForeignKey) {
        parts.push(with_name(spelling, key, write_references(key)?));
    }
    // Introspection has them in alphabetical order, which is the order in which SQL wants them.
    deferrable.sort_unstable();
    Ok([parts, deferrable].concat().join(" "))
}

/// The type in the table's own spelling, unless the column's type has changed.
fn write_type(column: &Column, spelling: &Spelling) -> String {
    let tight = |data_type: &str| text::executable(data_type).replace(" (", "(").replace(", ", ",");
    let (own, written) = (tight(&column.data_type), spelling.types.get(&column.name.to_ascii_lowercase()));
    written.filter(|written| tight(written).eq_ignore_ascii_case(&own)).cloned().unwrap_or(own)
}

/// The text of a constraint, behind its name if it has one.
fn with_name(spelling: &Spelling, constraint: &Constraint, sql: String) -> String {
    match spelling.constraints.iter().find(|(_, named)| is_same_constraint(named, constraint)) {
        Some((name, _)) => format!("CONSTRAINT {} {sql}", quote(name)),
        None => sql,
    }
}

fn write_constraint(constraint: &Constraint) -> Result<String, Refused> {
    let columns = quoted_list(&constraint.columns);
    Ok(match constraint.kind {
        PrimaryKey => format!("PRIMARY KEY ({columns})"),
        Unique => format!("UNIQUE ({columns})"),
        Check => format!("CHECK {}", text::executable(&constraint.definition)),
        _ => format!("FOREIGN KEY ({columns}) {}", write_references(constraint)?),
    })
}

fn write_references(constraint: &Constraint) -> Result<String, Refused> {
    let key = References::of(constraint).ok_or_else(|| refusal!(Unwritable { what: constraint.definition }))?;
    let columns = if key.columns.is_empty() { String::new() } else { format!(" ({})", quoted_list(&key.columns)) };
    let (on_update, on_delete) = (key.on_update.to_uppercase(), key.on_delete.to_uppercase());
    Ok(format!("REFERENCES {}{columns} ON UPDATE {on_update} ON DELETE {on_delete}", quote(&key.parent)))
}

/// True when the old column stores the values of the new one unchanged. INTEGER and NUMERIC differ only in a CAST, and TEXT converts
/// nothing but numbers.
pub(crate) fn can_stand_in(old: &Column, new: &Column) -> bool {
    match (Affinity::of(old), Affinity::of(new)) {
        (Affinity::Integer, Affinity::Numeric) | (Affinity::Numeric, Affinity::Integer) => true,
        (Affinity::Text, Affinity::Blob) => !new.data_type.is_empty(),
        (old, new) => old == new,
    }
}

/// What makes a table's indexes and triggers.
pub(crate) fn belongings(table: &Table) -> Vec<String> {
    let indexes = table.indexes.iter().map(|(name, index)| text::definition_of(name, &index.definition));
    indexes.chain(table.triggers.iter().map(|(name, trigger)| text::definition_of(name, trigger))).collect()
}
