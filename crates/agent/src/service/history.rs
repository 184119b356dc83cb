//! The tables of migration tools in this agent's own database. The queries are fixed: a caller cannot name a table.

use super::Context;
use super::catalog::status_of;
use lockstep_planner::bookkeeping::history::{self, History};
use lockstep_proto::v1;
use tonic::Status;

/// Reads them now, in turn with those who read the schema.
pub(super) async fn read(context: &Context) -> Result<v1::ListToolHistoriesResponse, Status> {
    let _turn = context.catalog.lock().await;
    let (_, database) = &context.planning_node()?;
    let schema = database.schema().await.map_err(|error| status_of(&error))?;
    let mut histories = Vec::new();
    for query in history::queries(database.engine(), &schema, &[]) {
        let rows = database.text_rows(&query.sql()).await.map_err(|error| status_of(&error))?;
        let History { tool, table, applied, applied_up_to, failed } = query.history(&rows);
        let (applied, failed) = (Vec::from_iter(applied), Vec::from_iter(failed));
        histories.push(v1::ToolHistory { tool, table, applied, applied_up_to, failed });
    }
    Ok(v1::ListToolHistoriesResponse { histories })
}
