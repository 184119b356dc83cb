//! A dump of this agent's database for `lockstep change capture`: the schema, and the rows of the framework's own tables.

use super::Context;
use super::catalog::status_of;
use lockstep_database::{Database, Error, dump};
use lockstep_planner::bookkeeping::{PERMISSION_TABLES, recording_tables, tables_named};
use lockstep_proto::limits::{self, RESPONSE_BYTES_MAX};
use lockstep_proto::{status, v1};
use tonic::Status;

/// Reads it now. One caller after the other: it is work for the database.
pub(super) async fn read(context: &Context) -> Result<v1::GetSchemaDumpResponse, Status> {
    let _turn = context.catalog.lock().await;
    let response = dump_of(&*context.planning_node()?.1).await.map_err(|error| status_of(&error))?;
    match limits::bytes(&response) {
        ..=RESPONSE_BYTES_MAX => Ok(response),
        bytes => Err(status::too_large(&format!(
            "the schema has {bytes} bytes, more than the {RESPONSE_BYTES_MAX} of a response; capture with a file of the schema"
        ))),
    }
}

async fn dump_of(database: &dyn Database) -> Result<v1::GetSchemaDumpResponse, Error> {
    let (mut scripts, schema) = (dump::definitions(database).await?, database.schema().await?);
    for wanted in recording_tables().map(|(table, _)| table).chain(PERMISSION_TABLES) {
        for (name, table) in tables_named(&schema, wanted) {
            scripts.extend(dump::rows(database, name, table).await?);
        }
    }
    let engine_version = database.sizes(Some(&[])).await?.engine_version;
    Ok(v1::GetSchemaDumpResponse {
        engine: v1::Engine::from(database.engine()).into(),
        engine_version,
        scripts,
        template_schema: schema.template().map(str::to_owned),
    })
}
