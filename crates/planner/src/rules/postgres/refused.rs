//! What has no safe form, with the reason and what to do instead.

use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words;
use crate::wording::statements;

/// Forms of ALTER TABLE that rewrite a table, wherever they stand.
const REWRITES: [&str; 4] = ["SET TABLESPACE", "SET LOGGED", "SET UNLOGGED", "SET ACCESS METHOD"];

/// The refusal, if the statement is one of these.
pub(crate) fn refusal(sql: &str) -> Option<Refused> {
    let words = words::normalized(sql).to_uppercase();
    let begins =
        |head: &str| words.strip_prefix(head).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '));
    if let Some(refusal) = statements::refusal(statements::POSTGRES, begins) {
        return Some(refusal);
    }
    if !begins("ALTER TABLE") && !begins("ALTER INDEX") {
        return None;
    }
    let form = REWRITES.iter().find(|form| words.contains(&format!(" {form}")))?;
    Some(refusal!(RewritesTable(form)))
}

/// What the parser knows, and no rule: refused, with what to do instead.
pub(crate) fn without_rule(rule: &Rule<'_>) -> Planned {
    Err(refusal(&rule.statement.sql).unwrap_or(Refused::NoRule))
}
