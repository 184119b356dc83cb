//! INSERT, UPDATE and DELETE.

use crate::rules::batchable;
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::whole_key;
use crate::rules::sqlite::text::{mentions, names_of};
use lockstep_sql::Kind;

/// In batches where they do the same, and else as written.
pub(crate) fn plan(rule: &Rule<'_>, head: &Head) -> Planned {
    let found = rule.table(&head.name)?;
    let drafts = match head.verb {
        "update" => update(rule, &found, head)?,
        "delete" => delete(rule, &found, head)?,
        _ => insert(rule, &found, head),
    };
    // The table that it writes stays the first.
    Ok(drafts.touching(touched(rule.catalog, &head.sql).into_iter().filter(|table| *table != found.name)))
}

fn update(rule: &Rule<'_>, found: &Found, head: &Head) -> Planned {
    let mut reader = head.reader();
    let has_more = reader.find(&["from", "order", "limit", "returning"]).is_some();
    let is_plain = !head.is_conditional && !has_more && reader.word("set");
    let set = reader.take_until(&["where"]);
    let (columns, condition) = (names_of(set), reader.after("where").map(|condition| render(condition.rest)));
    // A second run on the same row could give something else.
    let builds_on_itself =
        |mut item: Reader<'_>| item.name().is_none() || columns.iter().any(|column| mentions(item.rest, column));
    if !is_plain || !is_row_by_row(rule, found, &columns) || set.items().into_iter().any(builds_on_itself) {
        return Ok(whole(rule, found, "update", head));
    }
    let is_new = |column: &String| rule.catalog.is_column_created_here(&found.name, &column.to_lowercase());
    let is_traceless = columns.iter().all(is_new) && !rule.statement.says(&Directive::Irreversible);
    let (write, revert) = (RowWrite::Set(render(set.rest)), row_writes::revert(rule, is_traceless));
    let mut drafts = row_writes::in_batches(found, write, condition, revert)?;
    drafts.steps[0].require(whole_key(found));
    Ok(drafts.with_hazard(Hazard::BatchesMissWrites))
}

fn delete(rule: &Rule<'_>, found: &Found, head: &Head) -> Planned {
    let reader = head.reader();
    let has_more = reader.find(&["order", "limit", "returning"]).is_some();
    let condition = reader.after("where").filter(|_| !has_more).map(|condition| render(condition.rest));
    // Of a statement with more than a WHERE, any row may be deleted.
    let mut checks =
        if found.is_new { Vec::new() } else { no_orphans(rule, found, condition.as_deref().unwrap_or("1")) };
    let mut drafts = if (reader.is_empty() || condition.is_some()) && is_row_by_row(rule, found, &[]) {
        checks.splice(..0, whole_key(found));
        row_writes::in_batches(found, RowWrite::Delete, condition, row_writes::revert(rule, false))?
    } else {
        whole(rule, found, "delete from", head)
    };
    drafts.steps[0].require(checks);
    Ok(drafts)
}

/// True when batches are needed and do the same; `assigned` is empty for a DELETE.
fn is_row_by_row(rule: &Rule<'_>, found: &Found, assigned: &[String]) -> bool {
    !found.is_new && found.batch_key().is_ok() && batchable::whole_because(rule, found, assigned).is_none()
}

/// The statement as written, in one transaction.
fn whole(rule: &Rule<'_>, found: &Found, verb: &str, head: &Head) -> Drafts {
    let (name, sql) = (format!("{verb} {found}"), head.sql.clone());
    if found.is_new {
        let mut step = Draft::traceless(name, Phase::Expand, together(sql));
        step.impact.scans = has_query(head);
        return on(found, vec![step.why("The rows go with the table when this is undone.")]);
    }
    let step = found.ddl(name, Phase::Backfill, sql, rule.statement.directed_revert()).scans(found.rows);
    on(found, vec![step.why("It cannot be cut into batches: writes wait until it is through.")])
}

fn has_query(head: &Head) -> bool {
    head.reader().rest.iter().any(|token| token.is_word("select"))
}

/// Steps run with foreign keys off, so `ON DELETE` neither refuses nor cascades. A table that the file later updates, empties or
/// drops is the file's to repair.
fn no_orphans(rule: &Rule<'_>, found: &Found, condition: &str) -> Vec<Assertion> {
    let later = rule.later.iter().filter_map(|statement| Head::read(&statement.sql));
    let repairs = later.filter(|head| head.kind == "table" && ["update", "delete", "drop"].contains(&head.verb));
    let repaired: Vec<String> = repairs.map(|head| head.name).collect();
    let check = |(child, key, parent): (&String, &Constraint, References)| {
        let referred =
            if parent.columns.is_empty() { definition::primary_key(&found.table)? } else { &parent.columns };
        let stays = if *child == found.name { format!(" AND ({condition}) IS NOT TRUE") } else { String::new() };
        let deleted = format!("SELECT {} FROM {} WHERE {condition}", quoted_list(referred), found.sql());
        let query =
            format!("SELECT * FROM {} WHERE ({}) IN ({deleted}){stays}", quote(child), quoted_list(&key.columns));
        Some(assertion(format!("no row of {child} points at a deleted row (delete or update it first)"), query))
    };
    let keys = References::to(rule.catalog, &found.name);
    keys.filter(|(child, ..)| !includes(&repaired, child)).filter_map(check).collect()
}

fn insert(rule: &Rule<'_>, found: &Found, head: &Head) -> Drafts {
    let is_directed = rule.statement.directed_revert().is_some() || rule.statement.says(&Directive::Irreversible);
    let needs_undo = head.verb == "insert" && !head.is_conditional && !found.is_new && !is_directed;
    let drafts = if let Some(undo) = undo(found, head.reader()).filter(|_| needs_undo) {
        let step = found.ddl(format!("insert into {found}"), Phase::Backfill, head.sql.clone(), undo);
        on(found, vec![step.why("A few rows, which their key finds again when this is undone.")])
    } else {
        whole(rule, found, "insert into", head)
    };
    drafts.with_hazards(has_query(head).then_some(Hazard::InsertMissesWrites))
}

/// The statement that deletes the rows of `(columns) VALUES ...` again, by their key. `(a, b) IN ((1, 2))` would need SQLite 3.39.
fn undo(found: &Found, mut reader: Reader<'_>) -> Option<String> {
    let columns = names_of(reader.group()?);
    let rows = row_writes::values(reader.after("values")?, |item| match item {
        [value] if matches!(value.kind, Kind::Text | Kind::Number) => Some(render(item)),
        [sign, value] if sign.is_symbol("-") && value.kind == Kind::Number => Some(render(item)),
        _ => None,
    })?;
    let keys = row_writes::Keys::of(found, &found.batch_key().ok()?, Some(columns), &rows)?;
    let equals = |(column, value): (&String, &String)| format!("{} = {value}", quote(column));
    let of_row = |row| format!("({})", joined(keys.columns.iter().zip(row), " AND ", equals));
    Some(format!("DELETE FROM {} WHERE {}", found.sql(), joined(&keys.rows, " OR ", of_row)))
}
