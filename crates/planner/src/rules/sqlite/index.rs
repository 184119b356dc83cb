//! CREATE INDEX and DROP INDEX.

use crate::catalog::Catalog;
use crate::draft::{Draft, assertion, step, switch};
use crate::name::quote;
use crate::rules::reader::{Lexeme, items};
use crate::rules::rule::{Planned, nothing_at_all};
use crate::rules::sqlite::dialect::{Found, Rule, cost, drafts, table};
use crate::rules::sqlite::table::create_table::surely;
use crate::rules::sqlite::text::{Reader, Token, definition_of, render};
use crate::wording::Refused::Unreadable;
use crate::wording::{Hazard, hazard, refusal};
use lockstep_core::schema::Index;
use lockstep_core::step::Phase;

/// `CREATE [UNIQUE] INDEX [IF NOT EXISTS] name ON table (...) [WHERE ...]`.
pub(crate) fn create(rule: &mut Rule<'_>, mut reader: Reader<'_>, unique: bool) -> Planned {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = reader.object().ok_or(Unreadable)?;
    reader.expect(&["on"])?;
    let on_table = reader.name().ok_or(Unreadable)?;
    let terms = reader.bracketed().ok_or(Unreadable)?;
    let condition = if reader.word("where") { Some(reader.rest) } else { None };
    if condition.is_none() && !reader.is_empty() {
        return Err(Unreadable);
    }
    let found = table(rule, &on_table)?;
    if let Some((owner, _, _)) = find_index(rule.catalog, &name) {
        let is_same = if_not_exists && owner.eq_ignore_ascii_case(&found.name);
        return if is_same {
            Ok(nothing_at_all(hazard!(IndexKept(name))))
        } else {
            Err(refusal!(NameTaken(name)))
        };
    }
    let sql = surely(&rule.statement.sql, if_not_exists);
    if let Some(known) = rule.catalog.schema.tables.get_mut(&found.name) {
        known.indexes.insert(name.clone(), Index { unique, valid: true, definition: sql.clone() });
    }
    let (mut draft, restricts) = (build(&found, &name, sql), unique && !found.is_new);
    let distinct = format!("no two rows of {found} are equal in {}", render(terms).trim());
    draft.require(restricts.then(|| assertion(distinct, duplicates(&found.name, terms, condition))));
    Ok(drafts(vec![draft], touches(&found, &name)).with_hazards(restricts.then_some(Hazard::DuplicateFails)))
}

/// Its table; and its name, which an index of another table may take next.
fn touches(found: &Found, name: &str) -> Vec<String> {
    vec![found.name.clone(), format!("index {}", name.to_lowercase())]
}

fn build(found: &Found, name: &str, sql: String) -> Draft {
    let revert = Some(vec![format!("DROP INDEX {}", quote(name))]);
    let draft = found.step(format!("build index {name}"), Phase::Expand, sql, revert);
    if found.is_new {
        draft.why("The table is new.")
    } else {
        draft
            .scans(found.rows)
            .why("SQLite builds an index in one go: writes wait while it reads the table, reads go on.")
    }
}

/// Rows that a unique index would not take.
pub(crate) fn duplicates(table: &str, terms: &[Token], condition: Option<&[Token]>) -> String {
    let terms: Vec<String> = items(terms)
        .into_iter()
        .map(|term| {
            let is_direction = term.last().is_some_and(|last| last.is_word("asc") || last.is_word("desc"));
            render(&term[..term.len() - usize::from(is_direction)])
        })
        .collect();
    let list = terms.join(", ");
    let mut conditions: Vec<String> = terms.iter().map(|term| format!("({term}) IS NOT NULL")).collect();
    conditions.extend(condition.map(|condition| format!("({})", render(condition))));
    format!(
        "SELECT {list}, count(*) AS \"rows\" FROM {} WHERE {} GROUP BY {list} HAVING count(*) > 1",
        quote(table),
        conditions.join(" AND ")
    )
}

/// The table of an index, its name, and the index.
pub(crate) fn find_index<'a>(catalog: &'a Catalog, name: &str) -> Option<(&'a String, &'a String, &'a Index)> {
    catalog.schema.tables.iter().find_map(|(table, known)| {
        let (name, index) = known.indexes.iter().find(|(known, _)| known.eq_ignore_ascii_case(name))?;
        Some((table, name, index))
    })
}

/// `DROP INDEX [IF EXISTS] name`.
pub(crate) fn drop_index(rule: &mut Rule<'_>, name: &str, if_exists: bool) -> Planned {
    let Some((owner, known, index)) = find_index(rule.catalog, name) else {
        return not_found(rule, name, if_exists);
    };
    let definition = definition_of(known, &index.definition);
    let (found, index) = (table(rule, owner)?, index.clone());
    if let Some(known) = rule.catalog.schema.tables.get_mut(&found.name) {
        known.indexes.retain(|known, _| !known.eq_ignore_ascii_case(name));
    }
    let revert = vec![definition];
    let phase = if index.unique && !found.is_new { Phase::Contract } else { Phase::Expand };
    let forward = vec![format!("DROP INDEX {}", quote(name))];
    let draft = found
        .step(format!("drop index {name}"), phase, forward, revert)
        .why("Only the list of definitions is written; to undo it rebuilds the index.");
    let mut steps = Vec::new();
    if phase == Phase::Contract {
        let why = "An upsert that names the columns of a unique index fails without it: clients leave it first.";
        steps.push(switch(Phase::SwitchWrites, format!("do without index {name}")).why(why));
    }
    steps.push(draft);
    let hazards = if found.is_new { Vec::new() } else { vec![Hazard::QueriesScan] };
    let as_written = if phase == Phase::Contract { cost(&found, false, false) } else { None };
    Ok(drafts(steps, touches(&found, name)).instead_of(as_written).with_hazards(hazards))
}

fn not_found(rule: &Rule<'_>, name: &str, if_exists: bool) -> Planned {
    if rule.catalog.is_complete && if_exists {
        return Ok(nothing_at_all(hazard!(NoObject("index", name))));
    }
    if rule.catalog.is_complete {
        return Err(refusal!(NotAnIndex(name)));
    }
    let revert = rule
        .statement
        .revert_or(refusal!(NotInCatalog(format!("index `{name}`"), "what undoes this is its definition")))?;
    let sql = format!("DROP INDEX {}", quote(name));
    let draft = step(format!("drop index {name}"), Phase::Expand, sql, revert)
        .why("Only the list of definitions is written.");
    // Which table it belongs to is not known: nothing that follows may overtake it.
    Ok(drafts(vec![draft], rule.catalog.schema.tables.keys().cloned().collect()))
}
