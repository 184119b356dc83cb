//! `lockstep node create`

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_core::node::Node;
use serde::Serialize;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the database or schema, and of its node
    #[arg(value_name = "NODE")]
    name: String,
    /// The template database, or the database that holds the template schema [default: the agent's template with the fewest tenants]
    #[arg(long, value_name = "NODE")]
    template: Option<String>,
}

/// A tenant that is active.
#[derive(Serialize)]
struct Tenant {
    node: Node,
    /// False when its database already existed.
    is_new: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { name, template } = arguments;
    let (member, is_new) = context.client().await?.create_node(name, template.as_deref()).await?;
    let tenant = Tenant { node: member.node, is_new };
    let outcome = if is_new { "was created" } else { "already exists" };
    context
        .output
        .print(&tenant, |_| format!("{name} {outcome}, and is active at version {}", tenant.node.position))?;
    Ok(Exit::Ok)
}
