//! `lockstep node repair`

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render;
use lockstep_client::view::Catalog;
use lockstep_core::Drift;
use lockstep_core::advice::RemedyKind;
use lockstep_core::footprint::Object;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the node, or of a database that could not join
    #[arg(value_name = "NODE")]
    name: String,
}

/// Says what to do and changes nothing: what an object is worth that somebody made by hand, only a person knows.
pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let client = context.client().await?;
    let member = client.node(&arguments.name).await;
    let repair = RemedyKind::RepairNode.of(&arguments.name);
    if member.is_err()
        && let Some(warning) =
            client.status().await?.warnings.iter().find(|warning| warning.remedies.contains(&repair))
    {
        context.output.print(warning, |_| render::repair_to_join(warning))?;
        return Ok(Exit::Blocked);
    }
    let member = member?;
    let lacks_any = |drift: &&Drift| drift.differences.iter().any(|difference| difference.found.is_none());
    let statements = match member.node.drift.as_ref().filter(lacks_any).filter(|_| context.output.is_table()) {
        // The differences are worth showing even if the catalog cannot be read.
        Some(drift) => client.catalog().await.map(|catalog| statements(drift, &catalog)).unwrap_or_default(),
        None => Vec::new(),
    };
    context.output.print(&member.node, |_| render::repair(&member.node, &statements))?;
    Ok(if member.node.is_active() && member.node.drift.is_none() { Exit::Ok } else { Exit::Blocked })
}

/// The statements for the missing parts of tables. None if the catalog's database does not have these parts as expected.
fn statements(drift: &Drift, catalog: &Catalog) -> Vec<String> {
    let mut found = catalog.schema.clone();
    for (name, table) in &mut found.tables {
        let exists = |kind: &str, part: &str| {
            let object = Object::part(kind, name, part).to_string();
            !drift.differences.iter().any(|difference| difference.object == object && difference.found.is_none())
        };
        table.columns.retain(|column| exists("column", &column.name));
        table.indexes.retain(|index, _| exists("index", index));
        table.constraints.retain(|constraint, _| exists("constraint", constraint));
    }

    let missing = Drift::of(&found, &catalog.schema).differences;
    if !missing.iter().all(|difference| drift.differences.contains(difference)) {
        return Vec::new();
    }
    lockstep_planner::repair_statements(catalog.engine, &found, &catalog.schema)
}
