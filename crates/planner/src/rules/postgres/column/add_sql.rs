//! Statements that add a column without writing a row.

use crate::catalog::column::generated_clause;
use crate::draft::Draft;
use crate::name::quote as q;
use crate::rules::postgres::column::{self, New};
use crate::rules::postgres::dialect::Found;
use crate::rules::postgres::table_name::Name;
use lockstep_core::step::Phase;

/// The sequence, the column, and numbers for rows to come; and the expression that gives a number.
pub(crate) fn numbering(sequence: &Name, found: &Found, new: &New, options: &str) -> (Vec<String>, String) {
    let (create, next, own) = column::numbers(sequence, found, new, options);
    let set_default = found.name.set_default(&new.name, &next);
    (vec![create, add(found, new, ""), set_default, own], next)
}

/// The step that adds the column.
pub(crate) fn expand(found: &Found, new: &New, forward: Vec<String>) -> Draft {
    let drop = found.name.alter_part("DROP COLUMN", &new.name);
    found.ddl(format!("add {}", found.shown(&new.name)), Phase::Expand, forward, drop)
}

pub(crate) fn add(found: &Found, new: &New, rest: &str) -> String {
    let collation = new.collation.as_ref().map(|collation| format!(" COLLATE {collation}")).unwrap_or_default();
    let generated = new.generated.clone().map(|from| format!(" {}", generated_clause(from))).unwrap_or_default();
    found.name.alter(format!("ADD COLUMN {} {}{collation}{generated}{rest}", q(&new.name), new.data_type))
}
