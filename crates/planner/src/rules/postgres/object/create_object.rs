//! CREATE of objects that the parser does not know, and whose names say all that undoes it.

use crate::rules::postgres::object;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::create_table;
use crate::rules::postgres::words::Words;

const KINDS: [&str; 9] = [
    "aggregate",
    "cast",
    "collation",
    "function",
    "procedure",
    "text search configuration",
    "text search dictionary",
    "text search parser",
    "text search template",
];

/// The words behind CREATE.
pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let replaces = words.words(&["OR", "REPLACE"]);
    words.word("UNLOGGED");
    if words.word("TABLE") {
        return table(rule, words);
    }
    let kind = KINDS.into_iter().find(|kind| words.words(&name::words_in(kind))).ok_or(Unreadable)?;
    let if_not_exists = words.words(&["IF", "NOT", "EXISTS"]);
    if if_not_exists && !rule.catalog.is_complete {
        return Err(Unreadable);
    }
    let (shown, of_type) = match kind {
        "cast" => (words.arguments(), String::new()),
        "aggregate" | "function" | "procedure" => (words.name()?.sql(), words.arguments()),
        _ => (words.name()?.sql(), String::new()),
    };
    // What was there before is not known, and neither is what a default of an argument says.
    if replaces || of_type.to_uppercase().contains(" DEFAULT ") || of_type.contains('=') {
        return Err(Unreadable);
    }
    object::put(rule, kind, &shown, String::new());
    let revert = format!("DROP {} {shown}{of_type}", kind.to_uppercase());
    object::one_step(
        format!("{kind} {shown}"),
        rule.statement.sql.clone(),
        revert,
        "Nobody uses what was not there.",
    )
}

/// A table in a form that the parser does not know: nothing is known of its columns.
fn table(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_not_exists = words.words(&["IF", "NOT", "EXISTS"]);
    let name = words.name().or(Err(Unreadable))?;
    let rest = words.text().to_uppercase();
    // What it points at, or belongs to, would be locked.
    if rest.contains("REFERENCES") || rest.starts_with("PARTITION OF") || rest.contains("INHERITS") {
        return Err(Unreadable);
    }
    if if_not_exists && rule.has_table(&name) {
        return Ok(nothing_at_all(hazard!(Present("table", name))));
    }
    create_table::as_written(rule, &name, false)
}
