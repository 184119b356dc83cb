//! A column's definition in the catalog, and what follows the column when it is renamed or dropped.

use crate::catalog::table::Options;
use crate::fold::mysql::schema::is_of_key;
use crate::fold::mysql::types;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_sql::mysql::column::{NewColumn, Position, charset_of, default_collation};
use lockstep_sql::mysql::key::{ForeignKey, Key, KeyKind, PRIMARY};
use lockstep_sql::mysql::text::{self, includes, quote, same};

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

fn place_of(table: &Table, name: &str) -> Option<usize> {
    table.columns.iter().position(|known| same(&known.name, name))
}

/// Notes a column at its position; without one, in the place of the column of its name, or at the end.
pub(crate) fn put_column(table: &mut Table, engine: Engine, new: &NewColumn) {
    let mut made = in_catalog(new, engine, Options::of(table).collation);
    // A column of the primary key is never NULL.
    made.nullable &= !is_of_key(table, &new.name);
    let old = place_of(table, &new.name).inspect(|at| _ = table.columns.remove(*at));
    let at = match &new.position {
        Some(Position::First) => Some(0),
        Some(Position::After(before)) => place_of(table, before).map(|at| at + 1),
        None => old,
    };
    table.columns.insert(at.unwrap_or(table.columns.len()), made);
}

/// Puts another definition in the place of a column's, under the name that it gives.
pub(crate) fn change_column(table: &mut Table, engine: Engine, from: &str, new: &NewColumn) {
    rename_column(table, from, &new.name);
    put_column(table, engine, new);
}

/// The column, and what the server drops with it.
pub(crate) fn drop_column(table: &mut Table, name: &str) {
    table.columns.retain(|known| !same(&known.name, name));
    table.indexes.retain(|_, known| {
        let Some(mut key) = Key::of(known) else { return false };
        if includes(&key.columns(), name) {
            key.parts.retain(|(column, _)| !column.as_ref().is_some_and(|column| same(column, name)));
            known.definition = key.definition();
        }
        !key.parts.is_empty()
    });
    table.constraints.retain(|_, known| match known.kind {
        ConstraintKind::PrimaryKey if includes(&known.columns, name) => {
            known.columns.retain(|column| !same(column, name));
            known.definition = Key::on(KeyKind::Primary, PRIMARY, &known.columns).definition();
            !known.columns.is_empty()
        }
        // The server rejects the statement if such a check uses other columns too.
        ConstraintKind::Check => !uses(&known.definition, name),
        _ => true,
    });
}

/// Unlike [`text::mentions`], it does not take a function or a keyword for the column.
fn uses(expression: &str, column: &str) -> bool {
    text::with_column(expression, column, "0") != text::with_column(expression, column, "1")
}

/// The column's new name everywhere in the table.
pub(crate) fn rename_column(table: &mut Table, from: &str, to: &str) {
    if from == to {
        return;
    }
    let renamed = |sql: &str| text::with_column(sql, from, &quote(to));
    for column in &mut table.columns {
        if same(&column.name, from) {
            to.clone_into(&mut column.name);
        }
        for option in column.options.iter_mut().filter(|option| option.starts_with("check ")) {
            *option = format!("check {}", renamed(&option["check ".len()..]));
        }
        column.generated = column.generated.as_deref().map(renamed);
        column.default = column.default.as_deref().map(renamed);
    }
    for index in table.indexes.values_mut() {
        if let Some(key) = Key::of(index) {
            index.definition = key.with_column(from, to).written();
        }
    }
    for (name, known) in &mut table.constraints {
        known.columns.iter_mut().filter(|column| same(column, from)).for_each(|column| to.clone_into(column));
        let foreign = ForeignKey::of(name, known).map(|key| key.with_column(from, to).definition());
        known.definition = foreign.unwrap_or_else(|| renamed(&known.definition));
    }
}

pub(crate) fn set_default(engine: Engine, table: &mut Table, name: &str, value: Option<&str>) {
    if let Some(column) = table.columns.iter_mut().find(|known| same(&known.name, name)) {
        column.default = value.and_then(|value| types::printed_default(engine, &column.data_type, value));
    }
}

pub(crate) fn set_visibility(table: &mut Table, name: &str, is_visible: bool) {
    if let Some(Column { options, .. }) = table.columns.iter_mut().find(|known| same(&known.name, name)) {
        options.retain(|option| option != "invisible");
        let at = options.partition_point(|option| !option.starts_with("srid ") && !option.starts_with("check "));
        options.splice(at..at, (!is_visible).then(|| "invisible".to_owned()));
    }
}
