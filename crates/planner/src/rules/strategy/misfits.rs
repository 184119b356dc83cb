//! Misfits: values that clients write into the old column, and that the new column cannot hold.
//!
//! While older releases run, a trigger accepts a misfit and leaves NULL in the new column. Before the old column goes, it is *sealed*:
//! under the table's lock, which waits for every open write, the triggers begin to reject misfits. A scan after that needs no lock,
//! and what it proves stays true.

use crate::draft::assertion;
use crate::name::{first_word, is_listed, joined};
use crate::rules::dialect::Dialect;
use crate::rules::rule::TableInfo;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_core::step::Assertion;
use lockstep_sql::guard::Query;

/// Keys of these types are reported. Others, such as an e-mail address, are the application's data and stay in the database.
const SURROGATE_TYPES: &str = "tinyint smallint mediumint int integer bigint uuid";

/// Asserts that no row meets the condition `is_misfit`, and names those that do by their keys.
pub(crate) fn none<D: Dialect>(found: &TableInfo<D>, [old, new]: [&Column; 2], is_misfit: &str) -> Assertion {
    let literal = |text: &str| lockstep_sql::literal(D::ENGINE, text);
    let (shown, rows) = (found.display_name(&old.name), format!("FROM {} WHERE {is_misfit}", found.sql()));
    let problem = match surrogate_key(found) {
        None => literal(&format!("a value of {shown} does not fit")),
        Some(key) => {
            let concat = if D::ENGINE == Engine::Postgres { "pg_catalog.concat" } else { "CONCAT" };
            let names = joined(&key, ", ", |column| D::display_name(column));
            let values = joined(&key, ", ', ', ", |column| D::quote(column));
            format!("{concat}({}, {values}, ') does not fit')", literal(&format!("{shown} of row ({names})=(")))
        }
    };
    let remedy = literal(&format!("correct the rows that this query finds there: SELECT * {rows}"));
    assertion(
        format!("every value of {shown} fits {}", new.data_type),
        Query { problem: &problem, remedy: &remedy, rows: &rows }.to_string(),
    )
}

fn surrogate_key<D: Dialect>(found: &TableInfo<D>) -> Option<Vec<String>> {
    let is_surrogate = |name: &String| {
        found.column(name).is_ok_and(|column| is_listed(SURROGATE_TYPES, &first_word(&column.data_type)))
    };
    D::batch_key(&found.table).filter(|key| key.iter().all(is_surrogate))
}
