//! CREATE INDEX and DROP INDEX.

use crate::rules::sqlite::object::{drop_steps, drop_unknown};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::definition::IndexKey;

/// `CREATE [UNIQUE] INDEX [IF NOT EXISTS] name ON table (...) [WHERE ...]`.
pub(crate) fn create(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let (name, key) = (&head.name, IndexKey::read(head.reader()).ok_or(Unreadable)?);
    let found = rule.table(&head.table)?;
    if let Some((owner, ..)) = find(rule.catalog, name) {
        return head.name_taken(*owner == found.name);
    }
    if found.is_known {
        head.add_to(rule.table_mut(&found));
    }
    let build = found.step(format!("build index {name}"), Phase::Expand, head.sql.clone(), head.drop_sql());
    let why = "SQLite builds an index in one go: writes wait while it reads the table, reads go on.";
    let mut build = if found.is_new { build.why("The table is new.") } else { build.scans(found.rows).why(why) };
    let is_unique = head.verb == "create unique";
    let restricts = is_unique && !found.is_new;
    build.require(restricts.then(|| no_duplicates(&found, &key)));
    let drafts = drafts(&found, name, vec![build], is_unique).of_index(found.building(name, is_unique));
    Ok(drafts.with_hazards(restricts.then_some(Hazard::DuplicatesFail)))
}

/// `DROP INDEX [IF EXISTS] name`.
pub(crate) fn drop(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let name = &head.name;
    let Some((owner, known, index)) = find(rule.catalog, name) else { return drop_unknown(rule, head, None) };
    let (found, revert) = (rule.table(owner)?, text::definition_of(known, &index.definition));
    // An upsert that names the columns of a unique index fails without it.
    let (is_unique, is_relied_on) = (index.unique, index.unique && !found.is_new);
    rule.table_mut(&found).indexes.retain(|known, _| !known.eq_ignore_ascii_case(name));
    let steps = drop_steps(head, Some(&found), is_relied_on.then_some(Phase::SwitchWrites), revert);
    let drafts = drafts(&found, name, steps, is_unique).of_index(found.dropping(name, is_unique));
    let drafts = drafts.instead_of(is_relied_on.then(|| LOCK.on(&found)));
    Ok(drafts.with_hazards((!found.is_new).then_some(Hazard::QueriesScan)))
}

/// They touch its table, and its name, which an index of another table may take next.
fn drafts(found: &Found, name: &str, steps: Vec<Draft>, is_unique: bool) -> Drafts {
    on(found, steps).touching([format!("index {}", name.to_lowercase())]).can_follow_release_if(!is_unique)
}

/// Asserts that a unique index takes all rows.
fn no_duplicates(found: &Found, key: &IndexKey<'_>) -> Assertion {
    let list = joined(&key.terms, ", ", |term| render(term));
    let rows =
        format!("{} WHERE {}", found.sql(), key.rows_where(|term| format!("({}) IS NOT NULL", render(term))));
    let query = format!("SELECT {list}, count(*) AS \"rows\" FROM {rows} GROUP BY {list} HAVING count(*) > 1");
    assertion(format!("no two rows of {found} are equal in {list}"), query)
}

/// The table of an index, its name, and the index.
fn find<'a>(catalog: &'a Catalog, name: &str) -> Option<(&'a String, &'a String, &'a Index)> {
    let mut tables = catalog.schema.tables.iter();
    tables.find_map(|(table, known)| named(&known.indexes, name).map(|(name, index)| (table, name, index)))
}
