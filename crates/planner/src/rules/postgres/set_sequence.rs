//! `SELECT setval(...)`. Where a sequence stands is no part of the schema, and no number that was given is given back.

use crate::draft::{Draft, Drafts, together};
use crate::fold::postgres::syntax::lex;
use crate::name;
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::rule::anywhere;
use crate::script::ScriptStatement;
use crate::wording::hazard;
use lockstep_core::schema::ConstraintKind;
use lockstep_core::step::Phase;
use lockstep_sql::token::{Reader, Token};

/// A query that only calls `setval`.
struct SetValue<'a> {
    call: String,
    sequence: Reader<'a>,
    value: Reader<'a>,
    /// `FROM table`, or nothing.
    source: Reader<'a>,
    reads_highest: bool,
}

impl<'a> SetValue<'a> {
    fn read(tokens: &'a [Token]) -> Option<Self> {
        let mut reader = Reader::new(tokens).after("select")?;
        if reader.word("pg_catalog") {
            reader.symbol(".");
        }
        let start = reader;
        let arguments = reader.word("setval").then(|| reader.group())??.items();
        let call = Reader::new(&start.rest[..start.rest.len() - reader.rest.len()]).text();
        let [sequence, value, ..] = arguments[..] else { return None };
        let reads_highest = value.rest.iter().any(|token| token.is_word("max"));
        let is_table = |from: Reader<'_>| {
            matches!(from.rest, [_] | [_, _, _])
                && from.rest.iter().all(|token| token.is_name() || token.is_symbol("."))
        };
        (reader.is_empty() || (reads_highest && reader.after("from").is_some_and(is_table))).then_some(Self {
            call,
            sequence,
            value,
            source: reader,
            reads_highest,
        })
    }

    /// True when its value comes from the highest one of this column.
    fn follows(&self, table: &str, column: &str) -> bool {
        let names = |name: &str| self.value.rest.iter().chain(self.source.rest).any(|token| token.names(name));
        self.reads_highest && names(table) && names(column)
    }
}

/// A query that makes the `call` of `setval` only if its `value` is ahead of the sequence.
fn only_forward(sequence: &str, value: &str, call: &str, source: &str) -> String {
    format!("SELECT CASE WHEN ({value}) > pg_catalog.nextval({sequence}) THEN pg_catalog.{call} END {source}")
}

/// `None` for any other query.
pub(super) fn plan(rule: &RuleContext<'_>) -> Option<Drafts> {
    let tokens = lex(&rule.statement.sql);
    let SetValue { call, sequence, value, source, reads_highest } = SetValue::read(&tokens)?;

    // The highest stored number lags behind those of open transactions, and behind deleted rows.
    let is_read = |table: &str| tokens.iter().any(|token| token.names(name::bare(table)));
    let is_in_use =
        rule.catalog.schema.tables.keys().any(|table| is_read(table) && !rule.catalog.is_created_here(table));
    let (sql, why) = match reads_highest && is_in_use {
        true => (
            only_forward(&sequence.text(), &value.text(), &call, &source.text()),
            "The sequence only moves forward: clients may hold higher values than the table shows.",
        ),
        false => (rule.statement.sql.clone(), "The sequence continues from the new value."),
    };
    let shown = match sequence.rest {
        [Token { kind: lockstep_sql::Kind::Text, text, .. }] => lockstep_sql::unquoted(text),
        _ => sequence.text(),
    };
    let step =
        Draft::traceless(format!("set sequence {shown}"), Phase::Backfill, together(sql.trim_end().to_owned()))
            .why(why);
    Some(anywhere(vec![step]).with_hazard(hazard!(RollbackKeepsSequence { sequence: shown })))
}

/// The statement that moves the sequence of a key's new `default` past the key's values, if a later statement does that. Clients would
/// draw numbers that rows have until that statement runs.
pub(super) fn catch_up(rule: &RuleContext<'_>, found: &TableInfo, column: &str, default: &str) -> Option<String> {
    let default = lex(default);
    let sequence = Reader::new(&default).after("nextval")?.group()?.text();
    let moves_it = |later: &ScriptStatement| {
        SetValue::read(&lex(&later.sql)).is_some_and(|query| query.follows(&found.name.name, column))
    };
    // Its index has the highest value at once.
    let is_key = found.table.constraints.values().any(|key| {
        matches!(key.kind, ConstraintKind::PrimaryKey | ConstraintKind::Unique) && key.columns == [column]
    });
    let (highest, source) = (format!("max({})", name::quote(column)), format!("FROM {}", found.name.sql()));
    (is_key && !found.is_new && rule.later.iter().any(moves_it))
        .then(|| only_forward(&sequence, &highest, &format!("setval({sequence}, {highest})"), &source))
}
