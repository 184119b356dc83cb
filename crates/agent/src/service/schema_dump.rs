//! A dump of this agent's database for `lockstep change capture`: the schema, and the rows of the framework's own tables.

use super::Context;
use super::caller::Caller;
use super::catalog::status_of;
use lockstep_core::command::Role;
use lockstep_database::{Database, Error, dump};
use lockstep_planner::bookkeeping::{BUILT_IN, PERMISSION_TABLES, tables_named};
use lockstep_proto::limits::{self, RESPONSE_BYTES_MAX};
use lockstep_proto::{status, v1};
use std::collections::BTreeSet;
use tonic::{Request, Status};

/// Reads it now. One caller after the other: it is work for the database.
pub(super) async fn read(
    context: &Context,
    request: &Request<v1::GetSchemaDumpRequest>,
) -> Result<v1::GetSchemaDumpResponse, Status> {
    let named = request.get_ref().history_table.as_deref();
    // A pull request can edit the name in lockstep.toml.
    if let Some(table) = named
        && !Caller::of(request)?.actor.role.includes(Role::Admin)
    {
        return Err(status::denied(&format!("only an administrator may read {table} as a history table")));
    }
    let _turn = context.catalog.lock().await;
    let response = dump_of(&*context.planning_node()?.1, named).await.map_err(|error| status_of(&error))?;
    match limits::bytes(&response) {
        ..=RESPONSE_BYTES_MAX => Ok(response),
        bytes => Err(status::too_large(&format!(
            "the schema has {bytes} bytes, more than the {RESPONSE_BYTES_MAX} of a response; capture with a file of the schema"
        ))),
    }
}

async fn dump_of(database: &dyn Database, named: Option<&str>) -> Result<v1::GetSchemaDumpResponse, Error> {
    let (mut scripts, schema) = (dump::definitions(database).await?, database.schema().await?);
    let histories =
        BUILT_IN.iter().flat_map(|history| history.tables_in(&schema).chain(history.head_tables_in(&schema)));
    let metadata = BUILT_IN.iter().filter_map(|history| history.metadata_table.as_deref());
    let others = metadata.chain(PERMISSION_TABLES).chain(named).flat_map(|name| tables_named(&schema, name));
    let (mut seen, mut tables) = (BTreeSet::new(), Vec::from_iter(histories.chain(others)));
    tables.retain(|(name, _)| seen.insert(*name));
    for (name, table) in tables {
        scripts.extend(dump::rows(database, name, table).await?);
    }
    let engine_version = database.sizes(Some(&[])).await?.engine_version;
    Ok(v1::GetSchemaDumpResponse {
        engine: v1::Engine::from(database.engine()).into(),
        engine_version,
        scripts,
        template_schema: schema.template().map(str::to_owned),
    })
}
