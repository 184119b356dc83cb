//! Foreign keys that go with a dropped table or column, and must go sooner or later than the files say.

use super::{alter_table, replaced, single_action};
use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::lex;
use crate::name::has_word;
use crate::rules::outline::KeyOutline;
use crate::rules::postgres::constraint::foreign_key;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind};
use lockstep_sql::postgres::{self as sql, ObjectKind, TableAction, quote_if_needed};
use lockstep_sql::token::Reader;

/// For a DROP TABLE of an upgrade: drops the foreign keys that would make the new release's deletes fail, since that release does not
/// know the table. A table that may have other keys by then keeps them.
pub(super) fn key_drops(
    statement: &ScriptStatement,
    all: &[ScriptStatement],
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let Some(sql::Statement::DropObjects(drop)) = statement.parsed() else { return Vec::new() };
    if drop.kind != ObjectKind::Table || !statement.is_of_upgrade() || !statement.directives.is_empty() {
        return Vec::new();
    }
    let dropped = Vec::from_iter(drop.objects.iter().map(|table| Name::of(&table.name)));
    let may_have_other_keys = |table: &Name| {
        let own = all.iter().filter_map(alter_table).filter(|alter| Name::of(&alter.table) == *table);
        own.flat_map(|alter| &alter.actions)
            .any(|action| !matches!(action, TableAction::AddColumn { .. } | TableAction::AlterColumn { .. }))
    };

    let mut drops = Vec::new();
    for table in dropped.iter().filter(|table| !may_have_other_keys(table)) {
        let known = catalog.schema.tables.get(&table.key()).filter(|known| !known.is_partition());
        for (name, constraint) in known.into_iter().flat_map(|known| &known.constraints) {
            let key = KeyOutline::of(Engine::Postgres, constraint);
            if key.is_some_and(|key| !key.follows_deletes && dropped.iter().all(|one| one.key() != key.parent)) {
                drops.extend(dropping_key(statement, table, name));
            }
        }
    }
    drops
}

/// The same for a DROP COLUMN: the new release does not clear that column before it deletes a parent, so the key would reject its DELETE,
/// or delete rows that stay.
pub(super) fn key_drops_of_column(
    statement: &ScriptStatement,
    all: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<Vec<ScriptStatement>> {
    let (table, TableAction::DropColumn { column, .. }) =
        single_action(statement).filter(|_| statement.is_of_upgrade())?
    else {
        return None;
    };
    let known = catalog.schema.tables.get(&table.key()).filter(|known| !known.is_partition())?;
    let is_named = |name: &str| all.iter().any(|other| lex(&other.sql).iter().any(|token| token.names(name)));
    let rejects = |(name, constraint): &(&String, &Constraint)| {
        constraint.kind == ConstraintKind::ForeignKey
            && constraint.columns.contains(column)
            && !only_clears(constraint)
            && !is_named(name)
    };
    let drop = |(name, _): (&String, _)| replaced(statement, &table.alter_part("DROP CONSTRAINT IF EXISTS", name));
    known.constraints.iter().filter(rejects).map(drop).collect()
}

/// For a DROP TABLE ... CASCADE of an upgrade: drops the foreign keys that point at the table, as the server would. A key that an
/// earlier statement names may be another one by then.
pub(super) fn cascaded_key_drops(
    statement: &ScriptStatement,
    all: &[ScriptStatement],
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let Some(sql::Statement::DropObjects(drop)) = statement.parsed() else { return Vec::new() };
    if drop.kind != ObjectKind::Table
        || !drop.cascade
        || !statement.is_of_upgrade()
        || !statement.directives.is_empty()
    {
        return Vec::new();
    }
    let dropped = Vec::from_iter(drop.objects.iter().map(|table| Name::of(&table.name)));
    let earlier = Vec::from_iter(all.iter().take_while(|other| !std::ptr::eq(*other, statement)));
    let is_renamed = |table: &Name| {
        let mut own =
            earlier.iter().filter_map(|one| alter_table(one)).filter(|alter| Name::of(&alter.table) == *table);
        own.any(|alter| matches!(alter.actions[..], [TableAction::Rename(_) | TableAction::SetSchema(_)]))
    };
    let keys = dropped
        .iter()
        .filter(|table| !is_renamed(table))
        .flat_map(|table| foreign_key::pointing_at(catalog, table, |_| true));
    let keys =
        keys.filter(|key| !dropped.contains(&key.of) && !earlier.iter().any(|one| has_word(&one.sql, &key.name)));
    keys.filter_map(|key| dropping_key(statement, &key.of, &key.name)).collect()
}

/// Tools drop a foreign key before its table or column. A key that rejects nothing of the new release stays until then instead, because
/// the old release relies on its action.
pub(super) fn kept_until_drop(statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let is_needed =
        Vec::from_iter((0..statements.len()).map(|at| can_stay(&statements, at, catalog) != Some(true)));
    statements
        .into_iter()
        .zip(is_needed)
        .filter_map(|(statement, is_needed)| is_needed.then_some(statement))
        .collect()
}

fn can_stay(statements: &[ScriptStatement], at: usize, catalog: &Catalog) -> Option<bool> {
    let (table, TableAction::DropConstraint { name, .. }) = single_action(&statements[at])? else { return None };
    let constraint = catalog.schema.tables.get(&table.key())?.constraints.get(name)?;
    let key = KeyOutline::of(Engine::Postgres, constraint).filter(|key| key.follows_deletes)?;
    let parent = Name::from_key(&key.parent).filter(|_| statements[at].is_of_upgrade())?;

    let takes_it_along = |statement: &ScriptStatement| match (statement.parsed(), single_action(statement)) {
        (Some(sql::Statement::DropObjects(drop)), _) => {
            drop.kind == ObjectKind::Table && matches!(&drop.objects[..], [only] if Name::of(&only.name) == table)
        }
        (_, Some((own, TableAction::DropColumn { column, .. }))) => {
            own == table && constraint.columns == [column.clone()] && only_clears(constraint)
        }
        _ => false,
    };
    let is_of_key = |column: &String| constraint.columns.contains(column) || key.parent_columns.contains(column);
    let is_indifferent = |statement: &ScriptStatement| match (statement.parsed(), single_action(statement)) {
        _ if has_word(&statement.sql, name) => false,
        (Some(sql::Statement::CreateTable(_) | sql::Statement::CreateIndex(_)), _)
        | (_, Some((_, TableAction::AddColumn { .. } | TableAction::AddConstraint(_)))) => true,
        (_, Some((own, TableAction::DropConstraint { .. }))) => own != parent,
        (_, Some((_, TableAction::AlterColumn { column, .. } | TableAction::DropColumn { column, .. })))
            if !is_of_key(column) =>
        {
            true
        }
        (Some(sql::Statement::DropObjects(drop)), _) if drop.kind == ObjectKind::Index => {
            let indexes = catalog.schema.tables.get(&key.parent).map(|known| &known.indexes);
            indexes.is_some_and(|indexes| !drop.objects.iter().any(|index| indexes.contains_key(&index.name.name)))
        }
        (Some(sql::Statement::Delete(_)), _) => false,
        _ => {
            statement.job().is_none()
                && !has_word(&statement.sql, &parent.name)
                && !has_word(&statement.sql, &table.name)
        }
    };
    let end = at + statements[at..].iter().position(takes_it_along)?;
    let mut others = statements.iter().enumerate().filter(|(other, _)| ![at, end].contains(other));
    Some(statements[end].directives.is_empty() && others.all(|(_, statement)| is_indifferent(statement)))
}

/// True for `ON DELETE SET NULL` and `SET DEFAULT`.
fn only_clears(key: &Constraint) -> bool {
    Reader::new(&lex(&key.definition)).find(&["on delete set"]).is_some()
}

fn dropping_key(origin: &ScriptStatement, table: &Name, key: &str) -> Option<ScriptStatement> {
    replaced(
        origin,
        &format!("ALTER TABLE IF EXISTS {} DROP CONSTRAINT IF EXISTS {}", table.sql(), quote_if_needed(key)),
    )
}
