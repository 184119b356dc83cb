//! The SQL of each engine for the results of reductions.

use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::types;
use crate::name::own;
use crate::net::key::{Key, KeyKind};
use crate::rules::mysql::column::as_written;
use crate::rules::postgres::column::{alter_type, altered};
use crate::rules::sqlite::index::twin_name;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::postgres::{self, BaseType, ColumnChange, ColumnDefinition, DataType, TableAction};
use lockstep_sql::sqlite::object::CreateIndex;
use lockstep_sql::token::{Reader, tokens, verbatim};
use lockstep_sql::{is_mysql, mysql, quote};

/// One statement for two that change the same column. It has the names of the first. `catalog` has the types.
pub(super) fn joined(
    engine: Engine,
    first: &ScriptStatement,
    second: &ScriptStatement,
    catalog: &Catalog,
) -> Option<String> {
    match engine {
        Engine::Postgres => joined_on_postgres(first, second, catalog),
        Engine::Mariadb | Engine::Mysql => joined_on_mysql(engine, first, second),
        Engine::Sqlite => None,
    }
}

fn joined_on_postgres(first: &ScriptStatement, second: &ScriptStatement, catalog: &Catalog) -> Option<String> {
    use ColumnChange::{DropDefault, DropNotNull, SetDefault, SetType};
    let (postgres::Statement::AlterTable(one), postgres::Statement::AlterTable(other)) =
        (first.parsed()?, second.parsed()?)
    else {
        return None;
    };
    let [TableAction::AlterColumn { change, .. }] = &other.actions[..] else { return None };
    let is_plain = first.directives.is_empty() && second.directives.is_empty();

    if let [TableAction::AddColumn { column: added, if_not_exists: false, .. }] = &one.actions[..] {
        return match change {
            DropNotNull if is_plain => {
                let mut words = tokens(Engine::Postgres, &first.sql);
                let not_null = Reader::new(&words).find(&["not null default"])?;
                words.drain(not_null..not_null + 2);
                Some(verbatim(&words))
            }
            SetType { data_type, using } if is_plain && is_bare(added) && is_built_in(data_type) => {
                let stays_null = using.as_ref().is_none_or(|using| alter_type::is_cast(&added.name, using));
                let column =
                    format!("{} {}", quote(Engine::Postgres, &added.name), types::printed(catalog, data_type));
                stays_null.then(|| Name::of(&one.table).alter(format!("ADD COLUMN {column}")))
            }
            _ => None,
        };
    }

    let changes: Vec<_> = one.actions.iter().map(altered).collect::<Option<_>>()?;
    let (column, _) = changes.first()?;
    let is_retyped = changes.iter().any(|(_, change)| matches!(change, SetType { .. }));
    let is_of_type =
        changes.iter().all(|(_, change)| matches!(change, SetType { .. } | SetDefault(_) | DropDefault));
    let action = match change {
        // A default before the type is one of the old type.
        SetType { .. } if changes.iter().all(|(_, change)| **change == DropDefault) => other.actions_sql.clone(),
        SetDefault(value) if is_retyped => {
            format!("ALTER {} SET DEFAULT {value}", quote(Engine::Postgres, column))
        }
        DropDefault if is_retyped && !changes.iter().any(|(_, change)| matches!(change, SetDefault(_))) => {
            format!("ALTER {} DROP DEFAULT", quote(Engine::Postgres, column))
        }
        _ => return None,
    };
    (is_of_type && one.is_only == other.is_only).then(|| format!("{}\n, {action}", first.sql))
}

/// True for a name and a type, with nothing behind them.
fn is_bare(column: &ColumnDefinition) -> bool {
    matches!(
        column,
        ColumnDefinition { collation: None, not_null: false, default: None, generated: None, identity: None, .. }
    ) && column.storage.is_empty()
        && column.constraints.is_empty()
        && column.data_type.as_ref().is_some_and(is_built_in)
}

/// A domain may have a default.
fn is_built_in(data_type: &DataType) -> bool {
    matches!(data_type.base, BaseType::BuiltIn(_))
}

fn joined_on_mysql(engine: Engine, first: &ScriptStatement, second: &ScriptStatement) -> Option<String> {
    let (mysql::Statement::AlterTable(one), mysql::Statement::AlterTable(other)) =
        (first.mysql()?, second.mysql()?)
    else {
        return None;
    };
    let [Clause::Change { from, new, .. }] = &one.clauses[..] else { return None };
    let both = match &other.clauses[..] {
        [Clause::Default { value: Some(value), .. }] => NewColumn { default: Some(value.clone()), ..new.clone() },
        [Clause::Change { new: next, .. }]
            if new.not_null && *next == (NewColumn { not_null: false, ..new.clone() }) =>
        {
            next.clone()
        }
        _ => return None,
    };
    let is_plain = first.directives.is_empty() && second.directives.is_empty();
    (is_plain && *from == new.name && *new == new.without_keys())
        .then(|| format!("ALTER TABLE {} {}", quote(engine, &one.name), both.moving()))
}

/// The statements that give a column the default and the nullability of `new`. SQLite has none.
pub(super) fn redefining(engine: Engine, table: &str, [old, new]: [&Column; 2]) -> Option<Vec<String>> {
    if is_mysql(engine) {
        let modify = format!("ALTER TABLE {} {}", quote(engine, table), as_written(new).modifying());
        // A MODIFY would be refused for the default that it leaves out.
        let loses_default = old.default.is_some() && new.default.is_none() && !new.nullable;
        return (!loses_default).then(|| Vec::from_iter((old != new).then_some(modify)));
    }
    let table = Name::from_key(table).filter(|_| engine == Engine::Postgres)?;
    let default = match &new.default {
        Some(default) => table.set_default(&new.name, default),
        None => table.drop_default(&new.name),
    };
    let nullability = table.alter_column(&new.name, if new.nullable { "DROP NOT NULL" } else { "SET NOT NULL" });
    let changes = [(old.default != new.default, default), (old.nullable != new.nullable, nullability)];
    Some(changes.into_iter().filter_map(|(is_needed, sql)| is_needed.then_some(sql)).collect())
}

/// One statement that makes `new` of `old`. `present` has the table's name at its place, and `adding` adds `new`.
pub(super) fn taking_over(
    engine: Engine,
    [old, new]: [&Key; 2],
    present: &Key,
    adding: &ScriptStatement,
) -> Option<String> {
    match (engine, adding.mysql()) {
        (Engine::Postgres, _) if old.is_same(new) && old.name != new.name => {
            renaming(engine, present, [&old.name, &new.name])
        }
        (_, Some(mysql::Statement::AlterTable(alter))) if old.kind == KeyKind::Primary => {
            let [Clause::AddKey(key)] = &alter.clauses[..] else { return None };
            Some(format!("ALTER TABLE {} DROP PRIMARY KEY, {}", quote(engine, &alter.name), key.adding()))
        }
        _ => None,
    }
}

/// `key` has the table's present name.
fn renaming(engine: Engine, key: &Key, [from, to]: [&str; 2]) -> Option<String> {
    if is_mysql(engine) {
        let [table, from, to] = [&key.table_name, from, to].map(|name| quote(engine, name));
        return Some(format!("ALTER TABLE {table} RENAME INDEX {from} TO {to}"));
    }
    let table = Name::from_key(&key.table_name)?;
    Some(match key.index {
        Some(_) => table.beside(from).rename_index(to),
        None => table.rename_constraint(from, to),
    })
}

/// The statement that creates an index with the definition of `key`. Not for PostgreSQL.
pub(super) fn index_like(engine: Engine, key: &Key, name: &str) -> Option<String> {
    let (index, table) = (key.index.as_ref()?, quote(engine, &key.table_name));
    Some(match engine {
        Engine::Sqlite => {
            format!(
                "CREATE UNIQUE INDEX {} ON {table}{}",
                quote(engine, name),
                CreateIndex::of(&index.definition)?.key.text
            )
        }
        _ => format!("ALTER TABLE {table} {}", mysql::key::Key::of(index)?.named(name).adding()),
    })
}

/// Statements in the place of `dropping`, which free the names of these keys at once, and drop the keys under other names.
pub(super) fn dropping_aside(engine: Engine, keys: &[&Key], dropping: &ScriptStatement) -> Option<Vec<String>> {
    if is_mysql(engine) {
        return dropping_aside_on_mysql(engine, keys, dropping);
    }
    let [key] = keys else { return None };
    if engine == Engine::Sqlite {
        // SQLite renames no index, so a twin stands in.
        let twin = twin_name(&key.name);
        let drop_twin = format!("DROP INDEX {}", quote(engine, &twin));
        return Some(vec![index_like(engine, key, &twin)?, dropping.sql.clone(), drop_twin]);
    }
    let table = Name::from_key(&key.table_name)?;
    let (aside, drop) = match (&key.index, dropping.parsed()?) {
        (Some(_), postgres::Statement::DropObjects(drop)) if drop.objects.len() == 1 => {
            let aside = table.beside(&key.name).own("old", "");
            (aside.clone(), format!("DROP INDEX {}", table.beside(&aside).sql()))
        }
        (None, postgres::Statement::AlterTable(alter))
            if matches!(alter.actions[..], [TableAction::DropConstraint { cascade: false, .. }]) =>
        {
            (table.own("old", &key.name), table.drop_constraint(&table.own("old", &key.name)))
        }
        _ => return None,
    };
    Some(vec![renaming(engine, key, [&key.name, &aside])?, drop])
}

fn dropping_aside_on_mysql(engine: Engine, keys: &[&Key], dropping: &ScriptStatement) -> Option<Vec<String>> {
    let (mut texts, mut words) = (Vec::new(), tokens(engine, &dropping.sql));
    for key in keys {
        let aside = own("old", &[&key.table_name, &key.name]);
        // `DROP INDEX [IF EXISTS] name`, or with `KEY` or `CONSTRAINT`.
        let is_dropped = |at: &usize| {
            let mut before =
                words[..*at].iter().rev().filter(|word| !word.is_word("if") && !word.is_word("exists"));
            let is_of_index = before.next().is_some_and(|kind| !kind.is_word("column"));
            words[*at].names(&key.name) && is_of_index && before.next().is_some_and(|verb| verb.is_word("drop"))
        };
        let at = (0..words.len()).find(is_dropped)?;
        words[at] = words[at].renamed(&aside);
        texts.push(renaming(engine, key, [&key.name, &aside])?);
    }
    texts.push(verbatim(&words));
    Some(texts)
}
