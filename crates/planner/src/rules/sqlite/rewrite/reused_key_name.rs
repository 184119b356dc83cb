//! A unique index is replaced under its name, while the old release's upserts need it. SQLite renames no index, so a twin stands in.

use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::find_index as find;
use crate::name::quote;
use crate::rules::sqlite::index::twin_name;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::sqlite;
use lockstep_sql::sqlite::object::{CreateIndex, Object, ObjectKind};
use lockstep_sql::sqlite::table::{AlterTable, Alteration};
use lockstep_sql::sqlite::text::uses;

/// The statements, with a twin around the drop of each such index.
pub(super) fn freed(statements: &[ScriptStatement], catalog: &Catalog) -> Vec<ScriptStatement> {
    (0..statements.len())
        .flat_map(|at| with_twin(statements, at, catalog).unwrap_or_else(|| vec![statements[at].clone()]))
        .collect()
}

fn with_twin(statements: &[ScriptStatement], at: usize, catalog: &Catalog) -> Option<Vec<ScriptStatement>> {
    let (earlier, [drop, later @ ..]) = statements.split_at(at) else { return None };
    let sqlite::Statement::Drop(Object { kind: ObjectKind::Index, name, .. }) = drop.sqlite()? else {
        return None;
    };
    let (table, name, index) =
        find(catalog, name).filter(|(.., index)| index.unique && drop.directives.is_empty())?;
    let takes_name = |statement: &ScriptStatement| match statement.sqlite() {
        Some(sqlite::Statement::CreateIndex(new)) => new.object.name.eq_ignore_ascii_case(name),
        _ => false,
    };
    // The catalog's definition must still hold.
    let may_change_it = |statement: &ScriptStatement| match statement.sqlite() {
        _ if uses(&statement.sql, name) => true,
        Some(sqlite::Statement::AlterTable(AlterTable { action: Alteration::AddColumn(_), .. })) => false,
        Some(sqlite::Statement::AlterTable(_) | sqlite::Statement::Drop(_)) | None => uses(&statement.sql, table),
        Some(_) => false,
    };
    if !later.iter().any(takes_name) || earlier.iter().any(may_change_it) {
        return None;
    }

    let (twin, key) = (quote(&twin_name(name)), CreateIndex::of(&index.definition)?.key);
    Some(vec![
        drop.with_sql(Engine::Sqlite, &format!("CREATE UNIQUE INDEX {twin} ON {}{}", quote(table), key.text)),
        drop.clone(),
        drop.with_sql(Engine::Sqlite, &format!("DROP INDEX {twin}")),
    ])
}
