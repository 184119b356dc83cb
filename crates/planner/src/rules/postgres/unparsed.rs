//! Statements that the parser does not know, by their first words.

use crate::rules::postgres::index::{self, alter_index};
use crate::rules::postgres::object::{
    alter_object, comment, create_object, policy, publication, rewrite_rule, rights, statistics, view,
};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::refused;
use crate::rules::postgres::table::{alter_table_unparsed, foreign_table};
use crate::rules::postgres::words::{Words, significant};

/// Plans what follows the first words; [`Unreadable`] for a form that it does not know.
type Plan = fn(&mut Rule<'_>, Words) -> Planned;

/// First words, and the rules for what follows them. The first that knows the form counts.
const RULES: &[(&[&str], Plan)] = &[
    (&["ALTER", "DEFAULT", "PRIVILEGES"], |rule, _| rights::to_come(rule)),
    (&["ALTER", "INDEX"], alter_index::plan),
    (&["ALTER", "POLICY"], policy::alter),
    (&["ALTER", "PUBLICATION"], publication::alter),
    (&["ALTER", "TABLE"], alter_table_unparsed::plan),
    (&["ALTER"], alter_object::plan),
    (&["ANALYZE"], statistics::analyze_each),
    (&["COMMENT", "ON"], |rule, _| comment::remark(rule, None)),
    (&["CREATE", "FOREIGN", "TABLE"], foreign_table::create),
    (&["CREATE", "OR", "REPLACE", "RULE"], rewrite_rule::create),
    (&["CREATE", "PUBLICATION"], publication::create),
    (&["CREATE", "RULE"], rewrite_rule::create),
    (&["CREATE", "STATISTICS"], statistics::create),
    (&["CREATE"], create_object::plan),
    (&["DROP", "FOREIGN", "TABLE"], foreign_table::drop),
    (&["DROP", "INDEX", "CONCURRENTLY"], drop_index),
    (&["DROP", "INDEX"], drop_index),
    (&["DROP", "PUBLICATION"], publication::drop),
    (&["DROP", "RULE"], rewrite_rule::drop),
    (&["DROP", "STATISTICS"], statistics::drop),
    (&["GRANT"], |rule, _| rights::grant_unparsed(rule)),
    (&["REFRESH", "MATERIALIZED", "VIEW", "CONCURRENTLY"], view::refresh),
    (&["REFRESH", "MATERIALIZED", "VIEW"], view::refresh),
    (&["REINDEX"], alter_index::reindex),
    (&["REVOKE"], |rule, _| rights::revoke_unparsed(rule)),
];

/// The plan for a statement that the parser does not know, or for which it has no rule; `reason` says which.
pub(crate) fn plan(rule: &mut Rule<'_>, reason: &str) -> Planned {
    let tokens = significant(&rule.statement.sql);
    if let Some(refusal) = refused::refusal(&rule.statement.sql) {
        return Err(refusal);
    }
    for (first, plan) in RULES {
        let mut words = Words::new(&tokens);
        if words.words(first)
            && let planned = plan(rule, words)
            && planned != Err(Unreadable)
        {
            return planned;
        }
    }
    Err(refusal!(NotUnderstood(reason)))
}

fn drop_index(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_exists = words.words(&["IF", "EXISTS"]);
    let name = words.name().or(Err(Unreadable))?;
    words.expect_end()?;
    index::drop(rule, &[name.object()], if_exists)
}
