//! `lockstep version list`

use crate::command::ListArguments;
use crate::context::{Context, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render;

pub(crate) async fn run(arguments: &ListArguments, context: &Context) -> Result<Exit, Failure> {
    let client = &context.client().await?;
    let page = |page| async move { client.list_versions(&page).await };
    arguments.print(context, page, |versions, look| render::versions(versions, look, now())).await
}
