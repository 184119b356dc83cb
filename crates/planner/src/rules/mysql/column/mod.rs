//! Column definitions: as the catalog has them, and as steps write them.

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

use crate::catalog::column::Attributes;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::mysql::column::{NewColumn, default_collation};
use lockstep_sql::mysql::text::{self, quote};
use lockstep_sql::token::Reader;

/// A column of the catalog as a statement writes it. Its comment is not known.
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

/// The same with the default as the server printed it, and no NOT NULL where it is computed: for a statement that restores it.
pub(crate) fn as_restored(column: &Column) -> NewColumn {
    let not_null = !column.nullable && column.generated.is_none();
    NewColumn { not_null, default: column.default.clone(), ..as_written(column) }
}

/// As the catalog has it. `table_collation` is not repeated.
pub(crate) fn in_catalog(new: &NewColumn, engine: Engine, table_collation: Option<&str>) -> Column {
    let printed = |value: &str| types::printed_default(engine, &new.data_type, value);
    let (collation, check) = match new.is_json && engine == Engine::Mariadb {
        true => (Some("utf8mb4_bin".to_owned()), Some(format!("json_valid({})", quote(&new.name)))),
        false => (chosen_collation(new, engine, table_collation), new.check.clone()),
    };
    let on_update = new.on_update.as_deref().map(|value| printed(value).unwrap_or_default().to_lowercase());
    let options = [
        new.auto_increment.then(|| "auto_increment".to_owned()),
        on_update.map(|value| format!("on update {value}")),
        collation.filter(|name| Some(name.as_str()) != table_collation).map(|name| format!("collate {name}")),
        new.invisible.then(|| "invisible".to_owned()),
        new.srid.as_ref().map(|srid| format!("srid {srid}")),
        check.map(|check| format!("check ({check})")),
    ];
    let kept = |stored: bool| if stored { "stored" } else { "virtual" };
    Column {
        name: new.name.clone(),
        data_type: new.data_type.clone(),
        nullable: !new.not_null,
        default: new.default.as_deref().and_then(printed),
        generated: new.generated.as_ref().map(|(text, stored)| format!("{text} {}", kept(*stored))),
        options: options.into_iter().flatten().collect(),
    }
}

/// The collation that is written, or that of the character set that is.
fn chosen_collation(new: &NewColumn, engine: Engine, table_collation: Option<&str>) -> Option<String> {
    let charset = new.charset.as_deref();
    let binary = || format!("{}_bin", charset_of(charset.or(table_collation).unwrap_or("utf8mb4")));
    let written = new.collation.clone().or_else(|| new.is_binary.then(binary));
    let chosen = written.or_else(|| charset.map(|name| default_collation(engine, name)));
    chosen.filter(|_| types::is_text(&new.data_type))
}

/// A collation and its character set, as a statement writes them.
pub(crate) fn with_charset(collation: &str) -> String {
    format!("CHARACTER SET {} COLLATE {collation}", charset_of(collation))
}

/// Bytes of a character, at most.
pub(crate) fn bytes_max(charset: &str) -> u32 {
    match charset {
        "latin1" | "ascii" | "binary" | "latin2" | "cp1251" | "cp1250" | "koi8r" => 1,
        "utf8" | "utf8mb3" => 3,
        "ucs2" | "gbk" | "sjis" | "big5" => 2,
        _ => 4,
    }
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

/// The present time as MySQL prints it.
pub(crate) const MYSQL_NOW: &str = "CURRENT_TIMESTAMP";

/// An expression stands in brackets; a literal need not, and the present time must not.
pub(crate) fn in_brackets(default: &str) -> String {
    let is_now = default.starts_with(MYSQL_NOW) || default.starts_with("current_timestamp(");
    let is_expression = default.contains('(') && !default.starts_with(['\'', '(']) && !is_now;
    if is_expression { format!("({default})") } else { default.to_owned() }
}
