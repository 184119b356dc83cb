//! CREATE INDEX and DROP INDEX.

use crate::rules::sqlite::dialect::{named, table};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::create_table::surely;
use crate::rules::sqlite::text::{Reader, Token, definition_of, index_terms};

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
    match find_index(rule.catalog, &name) {
        Some((owner, ..)) if if_not_exists && *owner == found.name => {
            return Ok(nothing_at_all(hazard!(IndexKept(name))));
        }
        Some(_) => return Err(refusal!(NameTaken(name))),
        None => {}
    }
    let sql = surely(&rule.statement.sql, if_not_exists);
    if let Some(known) = rule.catalog.schema.tables.get_mut(&found.name) {
        known.indexes.insert(name.clone(), Index { unique, valid: true, definition: sql.clone() });
    }
    let build =
        found.step(format!("build index {name}"), Phase::Expand, sql, format!("DROP INDEX {}", quote(&name)));
    let why = "SQLite builds an index in one go: writes wait while it reads the table, reads go on.";
    let mut draft = if found.is_new { build.why("The table is new.") } else { build.scans(found.rows).why(why) };
    draft.step.can_follow_release = !unique;
    let restricts = unique && !found.is_new;
    draft.require(restricts.then(|| no_duplicates(&found, terms, condition)));
    Ok(drafts(vec![draft], touches(&found, &name))
        .of_index(found.building(&name, unique))
        .with_hazards(restricts.then_some(Hazard::DuplicateFails)))
}

/// Its table; and its name, which an index of another table may take next.
fn touches(found: &Found, name: &str) -> Vec<String> {
    vec![found.name.clone(), format!("index {}", name.to_lowercase())]
}

/// Asserts that a unique index takes all rows.
fn no_duplicates(found: &Found, terms: &[Token], condition: Option<&[Token]>) -> Assertion {
    let list = joined(index_terms(terms), ", ", render);
    let mut conditions = Vec::from_iter(index_terms(terms).map(|term| format!("({}) IS NOT NULL", render(term))));
    conditions.extend(condition.map(|condition| format!("({})", render(condition))));
    let rows = format!("{} WHERE {}", found.sql(), conditions.join(" AND "));
    let query = format!("SELECT {list}, count(*) AS \"rows\" FROM {rows} GROUP BY {list} HAVING count(*) > 1");
    assertion(format!("no two rows of {found} are equal in {}", render(terms)), query)
}

/// The table of an index, its name, and the index.
fn find_index<'a>(catalog: &'a Catalog, name: &str) -> Option<(&'a String, &'a String, &'a Index)> {
    catalog.schema.tables.iter().find_map(|(table, known)| {
        let (name, index) = named(&known.indexes, name)?;
        Some((table, name, index))
    })
}

/// `DROP INDEX [IF EXISTS] name`.
pub(crate) fn drop_index(rule: &mut Rule<'_>, name: &str, if_exists: bool) -> Planned {
    let Some((owner, known, index)) = find_index(rule.catalog, name) else {
        return not_found(rule, name, if_exists);
    };
    let (found, revert) = (table(rule, owner)?, definition_of(known, &index.definition));
    let (is_unique, is_relied_on) = (index.unique, index.unique && !found.is_new);
    rule.table_mut(&found).indexes.retain(|known, _| !known.eq_ignore_ascii_case(name));
    let why = "An upsert that names the columns of a unique index fails without it: clients leave it first.";
    let leave = is_relied_on.then(|| switch(Phase::SwitchWrites, format!("do without index {name}")).why(why));
    let phase = if is_relied_on { Phase::Contract } else { Phase::Expand };
    let drop = found
        .step(format!("drop index {name}"), phase, format!("DROP INDEX {}", quote(name)), revert)
        .why("Only the list of definitions is written; to undo it rebuilds the index.");
    let drop = if is_unique { drop } else { drop.can_follow_release() };
    Ok(drafts(leave.into_iter().chain([drop]).collect(), touches(&found, name))
        .of_index(found.dropping(name, is_unique))
        .instead_of(is_relied_on.then(|| cost(&found, false, false)))
        .with_hazards((!found.is_new).then_some(Hazard::QueriesScan)))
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
