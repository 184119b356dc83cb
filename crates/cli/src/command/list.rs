//! Lists with a `--limit`.

use crate::context::{Context, collect};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render::Look;
use lockstep_client::PageRequest;
use lockstep_client::view::Page;
use serde::Serialize;

/// Options of commands that list.
#[derive(clap::Args, Debug)]
pub(crate) struct ListArguments {
    /// Maximum number of rows
    #[arg(long, value_name = "COUNT", default_value_t = 100)]
    limit: usize,
}

impl ListArguments {
    /// Prints the first rows. After a table, says on stderr if there are more.
    pub(super) async fn print<T: Serialize, F>(
        &self,
        context: &Context,
        page: impl Fn(PageRequest) -> F,
        table: impl FnOnce(&[T], Look) -> String,
    ) -> Result<Exit, Failure>
    where
        F: Future<Output = Result<Page<T>, lockstep_client::Error>>,
    {
        let mut rows = collect(self.limit.saturating_add(1), page).await?;
        let has_more = rows.len() > self.limit;
        rows.truncate(self.limit);
        context.output.print(&rows, |look| table(&rows, look))?;
        if has_more && context.output.is_table() {
            context.output.say(&format!("more rows exist; raise --limit (now {}) to see them", self.limit));
        }
        Ok(Exit::Ok)
    }
}
