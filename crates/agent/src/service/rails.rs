//! Finds a Rails application that does not name its columns, so that a plan can warn of it.

use super::Context;
use lockstep_core::footprint::Object;
use lockstep_core::{Engine, Schema};
use lockstep_database::statistics::{Statement, table_of};
use std::collections::BTreeSet;

/// Only Rails creates this table. Other tools have a `schema_migrations` too.
const TABLE_OF_RAILS: &str = "ar_internal_metadata";

/// The tables that Rails reads with `SELECT "table".*`. Empty if the statistics cannot be read: a plan does not depend on them.
pub(super) async fn tables_selected_whole(context: &Context, schema: &Schema) -> Vec<String> {
    let Ok((_, database)) = context.planning_node() else { return Vec::new() };
    if database.engine() != Engine::Postgres || tables_named(schema, &[TABLE_OF_RAILS].into()).is_empty() {
        return Vec::new();
    }
    let statements = database.statements(&[r#"".*"#.to_owned()]).await.unwrap_or_default();

    // The statistics keep the statements of releases that left long ago.
    let users: BTreeSet<String> = context.consensus.with_state(|state| {
        let present = state.connections().iter().filter(|connections| !connections.is_quiet());
        present.map(|connections| connections.login.user.clone()).collect()
    });
    let is_current = |statement: &&Statement| statement.user.as_ref().is_some_and(|user| users.contains(user));
    let names = statements.iter().filter(is_current).filter_map(Statement::table_selected_whole);
    tables_named(schema, &names.collect())
}

/// The tables with one of these names, in any schema.
fn tables_named(schema: &Schema, names: &BTreeSet<&str>) -> Vec<String> {
    let is_named = |table: &&String| names.contains(table_of(&Object::whole("table", table)).trim_matches('"'));
    schema.tables.keys().filter(is_named).cloned().collect()
}
