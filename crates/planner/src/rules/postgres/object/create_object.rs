//! CREATE of objects that the parser does not know, and whose names say all that undoes it.

use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::table::create_table;
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::words::Words;
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::wording::Refused::Unreadable;
use crate::wording::hazard;

/// How an object is named behind what it is.
#[derive(Clone, Copy)]
enum Naming {
    /// By its name, within a schema.
    Plain,
    /// By its name and the types of its arguments.
    WithArguments,
    /// By what stands in brackets.
    Bracketed,
}

const KINDS: [(&[&str], Naming); 9] = [
    (&["COLLATION"], Naming::Plain),
    (&["TEXT", "SEARCH", "CONFIGURATION"], Naming::Plain),
    (&["TEXT", "SEARCH", "DICTIONARY"], Naming::Plain),
    (&["TEXT", "SEARCH", "PARSER"], Naming::Plain),
    (&["TEXT", "SEARCH", "TEMPLATE"], Naming::Plain),
    (&["AGGREGATE"], Naming::WithArguments),
    (&["PROCEDURE"], Naming::WithArguments),
    (&["CAST"], Naming::Bracketed),
    (&["FUNCTION"], Naming::WithArguments),
];

/// The words behind CREATE.
pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let replaces = words.words(&["OR", "REPLACE"]);
    words.word("UNLOGGED");
    if words.word("TABLE") {
        return table(rule, words);
    }
    let (keyword, naming) = KINDS.into_iter().find(|(keyword, _)| words.words(keyword)).ok_or(Unreadable)?;
    let if_not_exists = words.words(&["IF", "NOT", "EXISTS"]);
    if if_not_exists && !rule.catalog.is_complete {
        return Err(Unreadable);
    }
    let keyword = keyword.join(" ");
    let shown = match naming {
        Naming::Bracketed => words.arguments(),
        _ => words.name()?.sql(),
    };
    let of_type = match naming {
        Naming::WithArguments => words.arguments(),
        _ => String::new(),
    };
    // What was there before is not known, and neither is what a default of an argument says.
    if replaces || of_type.to_uppercase().contains(" DEFAULT ") || of_type.contains('=') {
        return Err(Unreadable);
    }
    let revert = vec![format!("DROP {keyword} {shown}{of_type}")];
    let name = format!("{} {shown}", keyword.to_lowercase());
    let step = expand(&name, rule.statement.sql.clone(), revert, "Nobody uses what was not there.");
    object::put(rule, &keyword.to_lowercase(), &shown, String::new());
    Ok(anywhere(vec![step]))
}

/// A table in a form that the parser does not know: nothing is known of its columns.
fn table(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_not_exists = words.words(&["IF", "NOT", "EXISTS"]);
    let name: Name = words.name().or(Err(Unreadable))?;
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
