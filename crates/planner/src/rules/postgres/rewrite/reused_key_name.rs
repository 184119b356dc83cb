//! A unique key is dropped, and another takes its name, while the old release's upserts need it. It stays in force under another name.

use super::{dropped_index, replaced, single_action};
use crate::catalog::Catalog;
use crate::fold::postgres::lookup::table_of_index;
use crate::script::ScriptStatement;
use lockstep_core::schema::ConstraintKind;
use lockstep_sql::postgres::{self as sql, ConstraintRule, TableAction};

/// The statements, with a rename before the drop of each such key.
pub(super) fn freed(statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut all = Vec::with_capacity(statements.len());
    for (at, statement) in statements.iter().enumerate() {
        let is_first_drop = |name: &str| !statements[..at].iter().any(|earlier| creates(earlier, name));
        let is_reused =
            |name: &str| statements[at..].iter().any(|later| creates(later, name)) && is_first_drop(name);
        let texts = set_aside(statement, catalog, is_reused);
        let both = texts.and_then(|texts| texts.iter().map(|text| replaced(statement, text)).collect());
        all.extend(both.unwrap_or_else(|| vec![statement.clone()]));
    }
    all
}

/// True when the statement gives this name to an index or a unique constraint.
fn creates(statement: &ScriptStatement, name: &str) -> bool {
    let given = match (statement.parsed(), single_action(statement)) {
        (Some(sql::Statement::CreateIndex(create)), _) => &create.name,
        (
            _,
            Some((_, TableAction::AddConstraint(sql::Constraint { name, rule: ConstraintRule::Key(key), .. }))),
        ) if !key.is_primary => name,
        _ => return false,
    };
    given.as_deref() == Some(name)
}

/// The rename of the key that the statement drops, and its drop under that name.
fn set_aside(drop: &ScriptStatement, catalog: &Catalog, is_reused: impl Fn(&str) -> bool) -> Option<[String; 2]> {
    let tables = &catalog.schema.tables;
    if let Some((index, _)) = dropped_index(drop) {
        let is_unique = tables.get(&table_of_index(catalog, &index)?.key())?.indexes.get(&index.name)?.unique;
        let aside = index.beside(&index.own("old", ""));
        return (is_unique && is_reused(&index.name))
            .then(|| [index.rename_index(&aside.name), format!("DROP INDEX {}", aside.sql())]);
    }
    let (table, TableAction::DropConstraint { name, cascade: false, .. }) = single_action(drop)? else {
        return None;
    };
    let mut known = tables.values().filter_map(|known| known.constraints.get(name));
    let aside = table.own("old", name);
    (known.any(|key| key.kind == ConstraintKind::Unique) && is_reused(name))
        .then(|| [table.rename_constraint(name, &aside), table.drop_constraint(&aside)])
}
