//! ANALYZE.

use crate::draft::{Draft, together};
use crate::fold::sqlite::lookup::find_index;
use crate::rules::rule::{Planned, anywhere, on};
use crate::rules::sqlite::dialect::{LOCK, RuleContext};
use lockstep_core::step::Phase;

/// An index is analysed with its table: it may have a helper's name when the step runs.
pub(super) fn plan(rule: &RuleContext<'_>, name: Option<&str>) -> Planned {
    let step = |name: String, sql: String| {
        Draft::traceless(name, Phase::Validate, together(sql))
            .why("Writes are blocked while SQLite reads the indexes; reads are not.")
            .can_follow_release()
    };
    let Some(name) = name.filter(|name| !name.eq_ignore_ascii_case("main")) else {
        return Ok(anywhere(vec![step("analyze all tables".to_owned(), "ANALYZE".to_owned()).scans(None)]));
    };
    let found = rule.table(find_index(rule.catalog, name).map_or(name, |(table, ..)| table))?;
    let step = step(format!("analyze {found}"), format!("ANALYZE {}", found.sql()));
    Ok(on(&found, vec![step.holds(&found, LOCK).scans(found.rows)]))
}
