//! Column definitions as steps write them.

pub(crate) mod add_column;
pub(crate) mod change_column;
pub(crate) mod change_type;
pub(crate) mod conversion;
pub(crate) mod defaults;
pub(crate) mod drop_column;
pub(crate) mod fill;
pub(crate) mod misfits;
pub(crate) mod redefinition;
pub(crate) mod rename_column;
mod second_key;
pub(crate) mod shadow;
pub(crate) mod types;

pub(crate) use lockstep_sql::mysql::column::charset_of;

use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::rules::mysql::dialect::TableInfo;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::text::{self, quote};
use lockstep_sql::token::Reader;

/// A column of the catalog as a statement writes it. Its comment is left out.
pub(crate) fn as_written(column: &Column) -> NewColumn {
    let (attributes, is_json) = (Attributes::of(column), is_json(column));
    let inner = |check: &str| Reader::new(&text::tokens(check)).group().map_or(check.to_owned(), Reader::text);
    NewColumn {
        is_json,
        name: column.name.clone(),
        data_type: column.data_type.clone(),
        collation: attributes.collation.filter(|_| !is_json).map(str::to_owned),
        not_null: !column.nullable,
        default: column.default.as_deref().map(in_brackets),
        on_update: attributes.on_update.map(str::to_owned),
        auto_increment: attributes.auto_increment,
        generated: attributes.generated.map(|(expression, stored)| (expression.to_owned(), stored)),
        check: attributes.check.filter(|_| !is_json).map(inner),
        invisible: attributes.invisible,
        srid: attributes.srid.map(str::to_owned),
        ..NewColumn::default()
    }
}

/// Gives a column of the table the comment that it has there.
pub(crate) fn with_comment(catalog: &Catalog, found: &TableInfo, column: NewColumn) -> NewColumn {
    NewColumn { comment: catalog.column_comment(&found.name, &column.name).cloned(), ..column }
}

/// As [`as_written`], with the default as the server printed it, and no NOT NULL where it is computed: for a statement that restores it.
pub(crate) fn as_restored(column: &Column) -> NewColumn {
    let not_null = !column.nullable && column.generated.is_none();
    NewColumn { not_null, default: column.default.clone(), ..as_written(column) }
}

/// A collation and its character set, as a statement writes them.
pub(crate) fn with_charset(collation: &str) -> String {
    format!("CHARACTER SET {} COLLATE {collation}", charset_of(collation))
}

/// The clause that gives a column its default. MySQL takes the present time in a column's definition only; in brackets it would be another
/// default.
pub(crate) fn set_default(engine: Engine, new: &NewColumn, default: &str) -> String {
    if engine == Engine::Mysql && (types::is_now(default) || is_blob(&new.data_type)) {
        return NewColumn { default: Some(default.to_owned()), ..new.clone() }.modifying();
    }
    defaulting(&new.name, Some(&in_brackets(default)))
}

/// MySQL's SET DEFAULT gives such a type neither a literal, even in brackets, nor NULL.
pub(crate) fn is_blob(data_type: &str) -> bool {
    data_type.ends_with("text") || data_type.ends_with("blob") || data_type == "json"
}

/// The clause that sets a default as it is written, or drops it.
pub(crate) fn defaulting(column: &str, default: Option<&str>) -> String {
    let change = default.map_or("DROP DEFAULT".to_owned(), |default| format!("SET DEFAULT {default}"));
    format!("ALTER COLUMN {} {change}", quote(column))
}

/// True for what MariaDB makes of `json`. Said in other words it is another type to the server.
pub(crate) fn is_json(column: &Column) -> bool {
    column.data_type == "longtext"
        && Attributes::of(column).collation == Some("utf8mb4_bin")
        && Attributes::of(column)
            .check
            .is_some_and(|check| check == format!("(json_valid({}))", quote(&column.name)))
}

/// A default for a required column that a release does not know.
pub(crate) fn placeholder(engine: Engine, column: &Column) -> Option<String> {
    if is_json(column) { Some("'null'".to_owned()) } else { types::implicit(engine, &column.data_type) }
}

/// What a trigger puts into a required text, blob or JSON column, to which MySQL adds no default without a copy of the table.
pub(crate) fn blob_placeholder(data_type: &str) -> Option<&'static str> {
    is_blob(data_type).then_some(if data_type == "json" { "'null'" } else { "''" })
}

/// The present time as MySQL prints it.
pub(crate) const MYSQL_NOW: &str = "CURRENT_TIMESTAMP";

/// An expression stands in brackets; a literal need not, and the present time must not.
pub(crate) fn in_brackets(default: &str) -> String {
    let is_now = default.starts_with(MYSQL_NOW) || default.starts_with("current_timestamp(");
    let is_expression = default.contains('(') && !default.starts_with(['\'', '(']) && !is_now;
    if is_expression { format!("({default})") } else { default.to_owned() }
}
