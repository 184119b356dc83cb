//! A copy must not give out the `AUTO_INCREMENT` values of rows that its table has deleted.

use super::sql::tokens;
use super::transaction::Run;
use crate::error::Error;

/// The statement that lets `copy` go on counting where `table` is, if it is behind. Both names are SQL.
pub(super) async fn raising(run: &mut Run<'_>, table: &str, copy: &str) -> Result<Option<String>, Error> {
    let Some(reached) = next_value(run, table).await? else { return Ok(None) };
    let is_behind = next_value(run, copy).await?.is_some_and(|own| own < reached);
    Ok(is_behind.then(|| format!("ALTER TABLE {copy} AUTO_INCREMENT = {reached}")))
}

/// `None` for a table without a counter. MySQL's `information_schema` has yesterday's value.
async fn next_value(run: &mut Run<'_>, table: &str) -> Result<Option<u64>, Error> {
    let row = run.first_row(&format!("SHOW CREATE TABLE {table}")).await?;
    let definition = row.and_then(|row| row.get_opt::<Vec<u8>, _>(1)?.ok()).unwrap_or_default();
    let definition = String::from_utf8_lossy(&definition);
    let tokens = tokens(&definition);
    let mentions = tokens.windows(3).filter(|three| three[0].is_word("auto_increment"));
    Ok(mentions.map(|three| three[2].text().parse().ok().filter(|_| three[1].text() == "=").unwrap_or(1)).max())
}
