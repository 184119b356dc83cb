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

/// `None` for any other query.
pub(super) fn plan(rule: &RuleContext<'_>) -> Option<Drafts> {
    let tokens = lex(&rule.statement.sql);
    let mut reader = Reader::new(&tokens).after("select")?;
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
    if !(reader.is_empty() || (reads_highest && reader.after("from").is_some_and(is_table))) {
        return None;
    }

    // The highest stored number lags behind those of open transactions, and behind deleted rows.
    let is_read = |table: &str| tokens.iter().any(|token| token.names(name::bare(table)));
    let is_in_use =
        rule.catalog.schema.tables.keys().any(|table| is_read(table) && !rule.catalog.is_created_here(table));
    let (sql, why) = match reads_highest && is_in_use {
        true => (
            format!(
                "SELECT CASE WHEN ({}) > pg_catalog.nextval({}) THEN pg_catalog.{call} END {}",
                value.text(),
                sequence.text(),
                reader.text()
            ),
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
        let tokens = lex(&later.sql);
        ["setval", "max", column, &found.name.name].iter().all(|name| tokens.iter().any(|token| token.names(name)))
    };
    // Its index has the highest value at once.
    let is_key = found.table.constraints.values().any(|key| {
        matches!(key.kind, ConstraintKind::PrimaryKey | ConstraintKind::Unique) && key.columns == [column]
    });
    let highest = format!("max({})", name::quote(column));
    (is_key && !found.is_new && rule.later.iter().any(moves_it)).then(|| {
        format!(
            "SELECT CASE WHEN {highest} > pg_catalog.nextval({sequence}) THEN pg_catalog.setval({sequence}, {highest}) END FROM {}",
            found.name.sql()
        )
    })
}
