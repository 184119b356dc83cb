//! INSERT, UPDATE and DELETE.

use crate::draft::{Draft, Drafts, assertion, together};
use crate::name::{joined, quote};
use crate::rules::batchable;
use crate::rules::dialect::Dialect as _;
use crate::rules::reader::{Lexeme, find_word, items};
use crate::rules::rule::Planned;
use crate::rules::sqlite::dialect::{Found, Rule, Sqlite, cost, drafts, table, touched};
use crate::rules::sqlite::table::copy::with_whole_key;
use crate::rules::sqlite::table::definition::References;
use crate::rules::sqlite::text::{Reader, Token, mentions, names_of, quoted_list, render};
use crate::rules::strategy::row_writes;
use crate::script::Directive;
use crate::wording::Hazard;
use crate::wording::Refused::Unreadable;
use lockstep_core::schema::ConstraintKind;
use lockstep_core::step::{Action, Assertion, Phase, RowWrite};

/// An UPDATE, taken apart.
struct Update<'a> {
    table: String,
    set: &'a [Token],
    condition: Option<&'a [Token]>,
}

/// `None`: it has more than a table, SET and WHERE.
fn read_update(tokens: &[Token]) -> Option<Update<'_>> {
    let mut reader = Reader::new(tokens);
    reader.word("update").then_some(())?;
    let table = reader.object()?;
    reader.word("set").then_some(())?;
    let more = find_word(reader.rest, &["from", "order", "limit", "returning"]);
    if more.is_some() {
        return None;
    }
    let end = find_word(reader.rest, &["where"]).unwrap_or(reader.rest.len());
    let condition = reader.rest.get(end + 1..);
    Some(Update { table, set: &reader.rest[..end], condition })
}

impl Update<'_> {
    /// The columns that it assigns.
    fn columns(&self) -> Vec<String> {
        items(self.set).iter().filter_map(|item| Reader::new(item).name()).collect()
    }

    /// True when a second run on the same row could give something else.
    fn builds_on_itself(&self) -> bool {
        let columns = self.columns();
        items(self.set).iter().any(|item| columns.iter().any(|column| mentions(&item[1..], column)))
            || items(self.set).iter().any(|item| item.first().is_some_and(|first| first.is_symbol("(")))
    }
}

/// `UPDATE ...`.
pub(crate) fn update(rule: &Rule<'_>, tokens: &[Token]) -> Planned {
    let Some(update) = read_update(tokens) else {
        let mut reader = Reader::new(&tokens[1..]);
        if reader.word("or") {
            reader.skip();
        }
        return table(rule, &reader.object().ok_or(Unreadable)?)
            .map(|found| whole(rule, &found, "update", tokens));
    };
    let (found, columns) = (table(rule, &update.table)?, update.columns());
    if !is_row_by_row(rule, &found, &columns) || update.builds_on_itself() {
        return Ok(whole(rule, &found, "update", tokens));
    }
    let is_new = |column: &String| rule.catalog.is_column_created_here(&found.name, &column.to_lowercase());
    let is_traceless = columns.iter().all(is_new) && !rule.statement.says(&Directive::Irreversible);
    let write = RowWrite::Set(render(update.set));
    let drafts = in_batches(&found, write, update.condition, row_writes::revert(rule, is_traceless))?;
    Ok(drafts.touching(touched(rule.catalog, tokens)).with_hazard(Hazard::BatchesMissWrites))
}

fn in_batches(found: &Found, write: RowWrite, condition: Option<&[Token]>, revert: Option<Action>) -> Planned {
    let (key, verb) = (found.batch_key()?, if write == RowWrite::Delete { "delete from" } else { "update" });
    let batches = found.batches(key.clone(), write, condition.map(render));
    let step = Draft::new(&format!("{verb} {found}"), Phase::Backfill, batches, revert)
        .goes_through(found.rows)
        .why("In small batches, between which others write; it goes on where it stopped.");
    Ok(drafts(vec![with_whole_key(step, found, &key)], Vec::new()).instead_of(cost(found, true, false)))
}

/// True when batches are needed and do the same; `assigned` is empty for a DELETE.
fn is_row_by_row(rule: &Rule<'_>, found: &Found, assigned: &[String]) -> bool {
    !found.is_new && found.batch_key().is_ok() && batchable::whole_because(rule, found, assigned).is_none()
}

/// The statement as it stands, in one transaction.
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
    let name = reader.object().ok_or(Unreadable)?;
    let condition = match reader.rest {
        [] => Some(None),
        [first, condition @ ..] => first.is_word("where").then_some(Some(condition)),
    };
    let is_plain = find_word(reader.rest, &["order", "limit", "returning"]).is_none();
    let found = table(rule, &name)?;
    let condition = condition.filter(|_| is_plain);
    let mut drafts = match condition.filter(|_| is_row_by_row(rule, &found, &[])) {
        Some(condition) => in_batches(&found, RowWrite::Delete, condition, row_writes::revert(rule, false))?
            .touching(touched(rule.catalog, tokens)),
        None => whole(rule, &found, "delete from", tokens),
    };
    if let Some(step) = drafts.steps.first_mut().filter(|_| !found.is_new) {
        // Of a statement with more than a WHERE, any row may be deleted.
        step.require(no_orphans(rule, &found, &condition.flatten().map_or_else(|| "1".to_owned(), render)));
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
        rule.later.iter().any(|statement| repairs(Sqlite::words(&statement.sql)))
    };
    let children = rule.catalog.schema.tables.iter().filter(|(child, _)| !is_written_later(child));
    let keys = children.flat_map(|(child, table)| table.constraints.values().map(move |key| (child, key)));
    keys.filter_map(|(child, key)| {
        let parent = References::of(key).filter(|parent| parent.is_at(&found.name))?;
        let primary = found.table.constraints.values().find(|key| key.kind == ConstraintKind::PrimaryKey);
        let referred = quoted_list(if parent.columns.is_empty() { &primary?.columns } else { &parent.columns });
        let stays = if parent.is_at(child) { format!(" AND ({condition}) IS NOT TRUE") } else { String::new() };
        let query = format!(
            "SELECT * FROM {} WHERE ({}) IN (SELECT {referred} FROM {} WHERE {condition}){stays}",
            quote(child),
            quoted_list(&key.columns),
            found.sql()
        );
        Some(assertion(format!("no row of {child} points at a deleted row (delete or update it first)"), query))
    })
    .collect()
}

/// `INSERT ...` and `REPLACE ...`.
pub(crate) fn insert(rule: &mut Rule<'_>, tokens: &[Token]) -> Planned {
    let mut reader = Reader::new(tokens);
    let mut is_plain = reader.word("insert");
    if !is_plain {
        reader.skip();
    }
    if reader.word("or") {
        is_plain = false;
        reader.skip();
    }
    reader.expect(&["into"])?;
    let found = table(rule, &reader.object().ok_or(Unreadable)?)?;
    let columns = reader.bracketed().map(names_of);
    let rows = if reader.word("values") { literal_rows(reader) } else { None };
    let is_directed = rule.statement.directed_revert().is_some() || rule.statement.says(&Directive::Irreversible);
    let needs_undo = is_plain && !found.is_new && !is_directed;
    let drafts =
        match columns.zip(rows).filter(|_| needs_undo).and_then(|(columns, rows)| undo(&found, columns, &rows)) {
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

/// The rows after VALUES, if that is all there is.
fn literal_rows(mut reader: Reader<'_>) -> Option<row_writes::Rows> {
    let mut rows = Vec::new();
    loop {
        let row = items(reader.bracketed()?);
        rows.push(row.iter().map(|item| is_literal(item).then(|| render(item).trim().to_owned())).collect());
        if !reader.symbol(",") {
            return reader.is_empty().then_some(rows);
        }
    }
}

fn is_literal(item: &[Token]) -> bool {
    match item {
        [Token::Literal(_)] => true,
        [Token::Word(word)] => word.starts_with(|c: char| c.is_ascii_digit()),
        [sign, Token::Word(word)] => sign.is_symbol("-") && word.starts_with(|c: char| c.is_ascii_digit()),
        _ => false,
    }
}

/// What deletes the rows again, by their key.
fn undo(found: &Found, columns: Vec<String>, rows: &row_writes::Rows) -> Option<String> {
    let keys = row_writes::Keys::of(found, &found.batch_key().ok()?, Some(columns), rows)?;
    let equals = |(column, value): (&String, &String)| format!("{} = {value}", quote(column));
    let of_row = |row| format!("({})", joined(keys.columns.iter().zip(row), " AND ", equals));
    Some(format!("DELETE FROM {} WHERE {}", found.sql(), joined(&keys.rows, " OR ", of_row)))
}
