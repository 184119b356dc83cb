//! Statements that the parser does not know, by their first words.

use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::index::{self, alter_index, reindex};
use crate::rules::postgres::object::{
    alter_object, analyze, create_object, policy, publication, rewriting, rights, simple, statistics, view,
};
use crate::rules::postgres::refused;
use crate::rules::postgres::table::{alter_table_unparsed, foreign_table};
use crate::rules::postgres::words::{Words, significant};
use crate::rules::rule::Planned;
use crate::wording::refusal;

/// Plans what follows the first words; `None` for a form that it does not know.
type ByWords = fn(&mut Rule<'_>, Words) -> Option<Planned>;

/// First words, and the rules for what follows them. The first that knows the form counts.
const RULES: [(&[&str], ByWords); 25] = [
    (&["ALTER", "DEFAULT", "PRIVILEGES"], |rule, _| Some(rights::to_come(rule))),
    (&["ALTER", "INDEX"], alter_index::by_words),
    (&["ALTER", "POLICY"], |rule, words| Some(policy::alter(rule, words))),
    (&["ALTER", "PUBLICATION"], |rule, words| publication::alter(rule, words)),
    (&["ALTER", "TABLE"], |rule, words| Some(alter_table_unparsed::plan(rule, words))),
    (&["ALTER"], alter_object::plan),
    (&["ANALYZE"], analyze::each),
    (&["COMMENT", "ON"], |rule, _| Some(simple::remark(rule, None))),
    (&["CREATE", "FOREIGN", "TABLE"], |rule, words| Some(foreign_table::create(rule, words))),
    (&["CREATE", "OR", "REPLACE", "RULE"], |rule, words| Some(rewriting::create(rule, words))),
    (&["CREATE", "PUBLICATION"], |rule, words| Some(publication::create(rule, words))),
    (&["CREATE", "RULE"], |rule, words| Some(rewriting::create(rule, words))),
    (&["CREATE", "STATISTICS"], |rule, words| Some(statistics::create(rule, words))),
    (&["CREATE"], create_object::plan),
    (&["DROP", "FOREIGN", "TABLE"], |rule, words| Some(foreign_table::drop(rule, words))),
    (&["DROP", "INDEX", "CONCURRENTLY"], drop_index),
    (&["DROP", "INDEX"], drop_index),
    (&["DROP", "PUBLICATION"], |rule, words| Some(publication::drop(rule, words))),
    (&["DROP", "RULE"], |rule, words| Some(rewriting::drop(rule, words))),
    (&["DROP", "STATISTICS"], |rule, words| Some(statistics::drop(rule, words))),
    (&["GRANT"], |rule, _| Some(rights::granted_by_words(rule))),
    (&["REFRESH", "MATERIALIZED", "VIEW", "CONCURRENTLY"], refresh),
    (&["REFRESH", "MATERIALIZED", "VIEW"], refresh),
    (&["REINDEX"], |rule, words| Some(reindex::plan(rule, words))),
    (&["REVOKE"], |rule, _| Some(rights::revoked_by_words(rule))),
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
            && let Some(planned) = plan(rule, words)
        {
            return planned;
        }
    }
    Err(refusal!(NotUnderstood(reason)))
}

fn drop_index(rule: &mut Rule<'_>, mut words: Words) -> Option<Planned> {
    let if_exists = words.words(&["IF", "EXISTS"]);
    let name = words.name().ok()?;
    words.is_empty().then(|| index::drop(rule, &[name.object()], if_exists))
}

fn refresh(rule: &mut Rule<'_>, mut words: Words) -> Option<Planned> {
    Some(words.name().and_then(|name| view::refresh(rule, &name)))
}
