//! Foreign tables. Where their rows are is a matter of each node: servers and mappings of users are made by hand.

use crate::plan::Refusal;
use crate::rules::postgres::table_name::Name;
use lockstep_core::schema::Table;

/// True for what the catalog knows as a foreign table.
pub(crate) fn is_foreign(table: &Table) -> bool {
    table.options.get("definition").is_some_and(|definition| definition == "foreign")
}

/// What is not planned about one.
pub(crate) fn refusal(name: &Name) -> Refusal {
    Refusal::new(
        format!("{name} is a foreign table: its rows are another server's, which no step can fill or prove"),
        "drop it and create it again, or accept the statement with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    )
}
