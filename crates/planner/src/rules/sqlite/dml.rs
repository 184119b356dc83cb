//! INSERT, UPDATE and DELETE.

use crate::rules::batchable;
use crate::rules::dialect::Dialect as _;
use crate::rules::reader::{Lexeme, items};
use crate::rules::sqlite::dialect::{Sqlite, table, touched};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::with_whole_key;
use crate::rules::sqlite::table::definition::{References, primary_key};
use crate::rules::sqlite::text::{Reader, Token, mentions, names_of};

/// `UPDATE ...`.
pub(crate) fn update(rule: &Rule<'_>, mut reader: Reader<'_>, tokens: &[Token]) -> Planned {
    let has_conflict_clause = reader.word("or");
    if has_conflict_clause {
        reader.skip();
    }
    let found = table(rule, &reader.object().ok_or(Unreadable)?)?;
    let is_plain = !has_conflict_clause
        && reader.word("set")
        && reader.find(&["from", "order", "limit", "returning"]).is_none();
    let set = reader.take_until(&["where"]).rest;
    let (columns, condition) = (names_of(set), reader.word("where").then_some(reader.rest));
    // A second run on the same row could give something else.
    let builds_on_itself = |item: &&[Token]| {
        item.split_first().is_some_and(|(first, value)| {
            first.is_symbol("(") || columns.iter().any(|column| mentions(value, column))
        })
    };
    if !is_plain || !is_row_by_row(rule, &found, &columns) || items(set).iter().any(builds_on_itself) {
        return Ok(whole(rule, &found, "update", tokens));
    }
    let is_new = |column: &String| rule.catalog.is_column_created_here(&found.name, &column.to_lowercase());
    let is_traceless = columns.iter().all(is_new) && !rule.statement.says(&Directive::Irreversible);
    let drafts =
        in_batches(&found, RowWrite::Set(render(set)), condition, row_writes::revert(rule, is_traceless))?;
    Ok(drafts.touching(touched(rule.catalog, tokens)).with_hazard(Hazard::BatchesMissWrites))
}

fn in_batches(found: &Found, write: RowWrite, condition: Option<&[Token]>, revert: Option<Action>) -> Planned {
    let (key, verb) = (found.batch_key()?, if write == RowWrite::Delete { "delete from" } else { "update" });
    let batches = found.batches(key.clone(), write, condition.map(render));
    let step = Draft::new(format!("{verb} {found}"), Phase::Backfill, batches, revert)
        .goes_through(found.rows)
        .why("In small batches, between which others write; it goes on where it stopped.");
    Ok(drafts(vec![with_whole_key(step, found, &key)], Vec::new()).instead_of(cost(found, true, false)))
}

/// True when batches are needed and do the same; `assigned` is empty for a DELETE.
fn is_row_by_row(rule: &Rule<'_>, found: &Found, assigned: &[String]) -> bool {
    !found.is_new && found.batch_key().is_ok() && batchable::whole_because(rule, found, assigned).is_none()
}

/// The statement as written, in one transaction.
fn whole(rule: &Rule<'_>, found: &Found, verb: &str, tokens: &[Token]) -> Drafts {
    let (name, sql) = (format!("{verb} {found}"), rule.statement.sql.clone());
    let step = if found.is_new {
        let mut step = Draft::traceless(name, Phase::Expand, together(sql));
        step.impact.scans = tokens.iter().any(|token| token.is_word("select"));
        step.why("The rows go with the table when this is undone.")
    } else {
        let step = found.step(name, Phase::Backfill, sql, rule.statement.directed_revert());
        step.scans(found.rows).why("It cannot be cut into batches: writes wait until it is through.")
    };
    drafts(vec![step], touched(rule.catalog, tokens))
}

/// `DELETE FROM ...`.
pub(crate) fn delete(rule: &mut Rule<'_>, mut reader: Reader<'_>, tokens: &[Token]) -> Planned {
    let found = table(rule, &reader.object().ok_or(Unreadable)?)?;
    let has_more = reader.find(&["order", "limit", "returning"]).is_some();
    let is_plain = reader.is_empty() || (reader.is_word("where") && !has_more);
    let condition = (is_plain && reader.word("where")).then_some(reader.rest);
    let mut drafts = if is_plain && is_row_by_row(rule, &found, &[]) {
        in_batches(&found, RowWrite::Delete, condition, row_writes::revert(rule, false))?
            .touching(touched(rule.catalog, tokens))
    } else {
        whole(rule, &found, "delete from", tokens)
    };
    if let Some(step) = drafts.steps.first_mut().filter(|_| !found.is_new) {
        // Of a statement with more than a WHERE, any row may be deleted.
        step.require(no_orphans(rule, &found, &condition.map_or_else(|| "1".to_owned(), render)));
    }
    Ok(drafts)
}

/// Steps run with foreign keys off, so `ON DELETE` neither refuses nor cascades. A table that the file later updates, empties or
/// drops is the file's to repair.
fn no_orphans(rule: &Rule<'_>, found: &Found, condition: &str) -> Vec<Assertion> {
    let is_written_later = |child: &str| {
        let child = child.to_lowercase();
        let repairs = |words: Vec<String>| match &Vec::from_iter(words.iter().map(String::as_str))[..] {
            ["update", table, ..] | ["delete", "from", table, ..] | ["drop", "table", .., table] => {
                *table == child
            }
            _ => false,
        };
        rule.later.iter().any(|statement| repairs(crate::tokens::plain_words(Engine::Sqlite, &statement.sql)))
    };
    let children = rule.catalog.schema.tables.iter().filter(|(child, _)| !is_written_later(child));
    let keys = children.flat_map(|(child, table)| table.constraints.values().map(move |key| (child, key)));
    keys.filter_map(|(child, key)| {
        let parent = References::of(key).filter(|parent| parent.is_at(&found.name))?;
        let referred =
            quoted_list(if parent.columns.is_empty() { primary_key(&found.table)? } else { &parent.columns });
        let stays = if parent.is_at(child) { format!(" AND ({condition}) IS NOT TRUE") } else { String::new() };
        let deleted = format!("SELECT {referred} FROM {} WHERE {condition}", found.sql());
        let query =
            format!("SELECT * FROM {} WHERE ({}) IN ({deleted}){stays}", quote(child), quoted_list(&key.columns));
        Some(assertion(format!("no row of {child} points at a deleted row (delete or update it first)"), query))
    })
    .collect()
}

/// `INSERT ...` and `REPLACE ...`.
pub(crate) fn insert(rule: &Rule<'_>, mut reader: Reader<'_>, tokens: &[Token]) -> Planned {
    let has_conflict_clause = reader.word("or");
    if has_conflict_clause {
        reader.skip();
    }
    reader.expect(&["into"])?;
    let found = table(rule, &reader.object().ok_or(Unreadable)?)?;
    let is_directed = rule.statement.directed_revert().is_some() || rule.statement.says(&Directive::Irreversible);
    let needs_undo = tokens[0].is_word("insert") && !has_conflict_clause && !found.is_new && !is_directed;
    let drafts = match undo(&found, reader).filter(|_| needs_undo) {
        None => whole(rule, &found, "insert into", tokens),
        Some(undo) => {
            let step =
                found.step(format!("insert into {found}"), Phase::Backfill, rule.statement.sql.clone(), undo);
            let step = step.why("A few rows, which their key finds again when this is undone.");
            drafts(vec![step], touched(rule.catalog, tokens))
        }
    };
    let reads = tokens.iter().any(|token| token.is_word("select"));
    Ok(drafts.with_hazards(reads.then_some(Hazard::InsertMissesWrites)))
}

fn is_literal(item: &[Token]) -> bool {
    match item {
        [Token::Literal(_)] => true,
        [Token::Word(word)] => word.starts_with(|c: char| c.is_ascii_digit()),
        [sign, Token::Word(word)] => sign.is_symbol("-") && word.starts_with(|c: char| c.is_ascii_digit()),
        _ => false,
    }
}

/// The statement that deletes the rows of `(columns) VALUES ...` again, by their key.
fn undo(found: &Found, mut reader: Reader<'_>) -> Option<String> {
    let columns = names_of(reader.bracketed()?);
    reader.word("values").then_some(())?;
    let rows = row_writes::rows(reader, |item| is_literal(item).then(|| render(item)))?;
    let keys = row_writes::Keys::of(found, &found.batch_key().ok()?, Some(columns), &rows)?;
    let equals = |(column, value): (&String, &String)| format!("{} = {value}", quote(column));
    let of_row = |row| format!("({})", joined(keys.columns.iter().zip(row), " AND ", equals));
    Some(format!("DELETE FROM {} WHERE {}", found.sql(), joined(&keys.rows, " OR ", of_row)))
}
