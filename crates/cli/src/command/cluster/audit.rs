//! `lockstep cluster audit`

use crate::command::ListArguments;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render;

pub(crate) async fn run(arguments: &ListArguments, context: &Context) -> Result<Exit, Failure> {
    let client = &context.client().await?;
    let page = |page| async move { client.list_audit(&page).await };
    arguments.print(context, page, render::audit).await
}
