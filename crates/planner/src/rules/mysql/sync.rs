//! Triggers that keep two forms of a row in step while clients of two releases write it.

use crate::name::{self, backquote as q};
use crate::rules::mysql::dialect::Found;
use crate::rules::mysql::text::with_columns;

/// The statements that create and drop the triggers of a column.
pub(crate) struct Triggers {
    pub(crate) create: Vec<String>,
    pub(crate) drop: Vec<String>,
}

/// Row triggers before UPDATE and INSERT. Each body is one statement, perhaps a block. They fire after the table's existing triggers.
pub(crate) fn triggers(found: &Found, purpose: &str, column: &str, on_update: &str, on_insert: &str) -> Triggers {
    let (table, mut create, mut drop) = (found.sql(), Vec::new(), Vec::new());
    // UPDATE first: a row that one trigger has filled must not be updated before the other exists, because batches only fill rows
    // that have no value.
    for (event, body) in [("UPDATE", on_update), ("INSERT", on_insert)] {
        let name = q(&name::own(&format!("{purpose}_{}", event.to_lowercase()), &[&found.name, column]));
        create.push(format!("CREATE TRIGGER {name} BEFORE {event} ON {table} FOR EACH ROW {body}"));
        drop.insert(0, format!("DROP TRIGGER {name}"));
    }
    Triggers { create, drop }
}

/// An expression over the columns of the row NEW. The table's own name may stand before a column.
pub(crate) fn over_new(found: &Found, expression: &str) -> String {
    let of_new = |name: &str| found.column(name).ok().map(|known| format!("NEW.{}", q(&known.name)));
    format!("({})", with_columns(expression, &found.name, of_new))
}
