//! How a statement of the statistics reaches rows. The statistics have every kind of statement, not only queries.

use super::Word;
use lockstep_sql::Kind;
use std::ops::Range;

const QUERIES: &str = "select insert update delete with replace merge table values";

/// The first words of definitions, maintenance and session control.
const WITHOUT_ROWS: &str = "alter analyze check checksum close cluster comment create deallocate desc describe drop explain fetch flush \
    grant listen lock move notify optimize reassign refresh reindex release rename repair reset revoke rollback savepoint security \
    show truncate unlisten use vacuum";

/// The kinds of statements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// These of its words are a query or a write: all, or those inside `DECLARE`, `PREPARE`, `COPY (...)` or `CREATE TABLE ... AS`.
    Query(Range<usize>),
    /// `COPY` of a table, `LOAD DATA`, `LOAD XML` or `HANDLER`.
    Transfer,
    /// It exchanges no rows with its client.
    WithoutRows,
    /// Any other, such as `DO`, with its text in lower case: its strings may hold statements.
    NotUnderstood(String),
}

impl Word {
    /// True when it is one of these keywords, which have spaces between them.
    pub(super) fn is_any(&self, keywords: &str) -> bool {
        self.kind != Kind::Name && keywords.split(' ').any(|keyword| self.text.eq_ignore_ascii_case(keyword))
    }
}

impl Form {
    pub(super) fn of(words: &[Word], text: &str) -> Self {
        let is = |at: usize, keywords: &str| words.get(at).is_some_and(|word| word.is_any(keywords));
        let query = |range: Range<usize>| {
            let first = range.clone().find(|at| !is(*at, "("))?;
            is(first, QUERIES).then_some(Self::Query(range))
        };
        let query_after =
            |keyword: &str| query(words.iter().position(|word| word.is_any(keyword))? + 1..words.len());

        let form = if is(0, "declare") {
            query_after("for")
        } else if is(0, "prepare") {
            query_after("as")
        } else if is(0, "copy") && is(1, "(") {
            (2..words.len()).rfind(|at| is(*at, ")") && is(at + 1, "to")).and_then(|end| query(2..end))
        } else if is(0, "copy load handler") {
            Some(Self::Transfer)
        } else if is(0, "create") && (1..4).any(|at| is(at, "table")) {
            let select = words.iter().position(|word| word.is_any("select"));
            query_after("as").or_else(|| query(select?..words.len())).or(Some(Self::WithoutRows))
        } else if is(0, WITHOUT_ROWS) {
            Some(Self::WithoutRows)
        } else {
            query(0..words.len())
        };
        form.unwrap_or_else(|| Self::NotUnderstood(text.to_lowercase()))
    }
}
