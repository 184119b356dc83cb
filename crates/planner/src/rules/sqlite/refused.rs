//! What is never planned, and what a person takes upon themselves.

use crate::rules::sqlite::dialect::touched;
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::text::{Reader, Token};

/// A statement that is none of those that have rules.
pub(crate) fn other(statement: &Statement, tokens: &[Token]) -> Planned {
    let Some(Token::Word(first)) = tokens.first() else { return Err(Unreadable) };
    Err(match first.to_lowercase().as_str() {
        "pragma" => return pragma(statement, tokens),
        "vacuum" => Refused::Vacuum,
        "attach" | "detach" => Refused::Attach,
        "begin" | "commit" | "end" | "rollback" | "savepoint" | "release" => Refused::Transaction,
        "reindex" => Refused::Reindex,
        "analyze" => Refused::Analyze,
        "select" | "values" | "explain" => Refused::Query,
        "with" => Refused::With,
        _ => Unreadable,
    })
}

/// Pragmas that matter to one connection only are left out; the executor's own has foreign keys off, and checks them.
fn pragma(statement: &Statement, tokens: &[Token]) -> Planned {
    const OF_THE_CONNECTION: [&str; 9] = [
        "foreign_keys",
        "defer_foreign_keys",
        "foreign_key_check",
        "legacy_alter_table",
        "integrity_check",
        "quick_check",
        "busy_timeout",
        "recursive_triggers",
        "ignore_check_constraints",
    ];
    let name = Reader::new(&tokens[1..]).object().unwrap_or_default().to_lowercase();
    if OF_THE_CONNECTION.contains(&name.as_str()) {
        return Ok(nothing_at_all(hazard!(PragmaIgnored(statement.sql))));
    }
    Err(refusal!(Pragma(name)))
}

/// A statement that a person accepts as written.
pub(crate) fn opaque(rule: &Rule<'_>, tokens: &[Token]) -> Planned {
    let revert = rule.statement.revert_or(Refused::OpaqueWithoutRevert)?;
    let draft = step("run a statement as written", Phase::Expand, rule.statement.sql.clone(), revert)
        .why("It was accepted as it is: nothing is known of what it does to others.");
    Ok(drafts(vec![draft], touched(rule.catalog, tokens)).with_hazard(Hazard::UnknownEffect))
}
