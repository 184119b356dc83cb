//! CREATE INDEX and DROP INDEX.

use crate::catalog::Catalog;
use crate::draft::{Draft, Drafts, assertion};
use crate::name::{joined, own};
use crate::rules::rule::{Planned, on};
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo};
use crate::rules::sqlite::object::{drop_steps, drop_unknown, name_taken};
use crate::rules::sqlite::table::definition;
use crate::wording::Hazard;
use lockstep_core::schema::Index;
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::sqlite::object::{CreateIndex, IndexKey, Object};
use lockstep_sql::sqlite::text::{self, render};

/// `CREATE [UNIQUE] INDEX [IF NOT EXISTS] name ON table (...) [WHERE ...]`.
pub(crate) fn create(rule: &mut RuleContext<'_>, index: &CreateIndex) -> Planned {
    let CreateIndex { object, is_unique, table, key, sql } = index;
    let (name, is_unique) = (&object.name, *is_unique);
    let found = rule.table(table)?;
    if let Some((owner, ..)) = find(rule.catalog, name) {
        return name_taken(object, *owner == found.name);
    }
    if found.is_known {
        definition::add_index(rule.table_mut(&found), index);
    }
    let build = found.step(format!("build index {name}"), Phase::Expand, sql.clone(), object.drop_sql());
    let why = "SQLite builds an index in one go: writes wait while it reads the table, reads go on.";
    let mut build = if found.is_new { build.why("The table is new.") } else { build.scans(found.rows).why(why) };
    let is_twin = found.table.indexes.keys().any(|original| twin_name(original) == *name);
    let restricts = is_unique && !found.is_new && !is_twin;
    build.require(restricts.then(|| no_duplicates(&found, key)));
    let drafts = drafts(&found, name, vec![build], is_unique).of_index(found.building(name, restricts));
    Ok(if restricts { found.with_unique_key(drafts, name, key) } else { drafts })
}

/// `DROP INDEX [IF EXISTS] name`.
pub(crate) fn drop(rule: &mut RuleContext<'_>, object: &Object) -> Planned {
    let name = &object.name;
    let Some((owner, known, index)) = find(rule.catalog, name) else { return drop_unknown(rule, object, None) };
    let (found, revert) = (rule.table(owner)?, text::definition_of(known, &index.definition));
    // An upsert that names the columns of a unique index fails without it.
    let is_unique = index.unique;
    let is_relied_on = is_unique && !found.is_new && !found.table.indexes.contains_key(&twin_name(known));
    rule.table_mut(&found).indexes.retain(|known, _| !known.eq_ignore_ascii_case(name));
    let steps = drop_steps(object, Some(&found), is_relied_on.then_some(Phase::SwitchWrites), revert);
    let drafts = drafts(&found, name, steps, is_unique).of_index(found.dropping(name, is_relied_on));
    let drafts = drafts.instead_of(is_relied_on.then(|| LOCK.on(&found)));
    Ok(drafts.with_hazards((!found.is_new).then_some(Hazard::QueriesScan)))
}

/// The name of an equal index that stands in for this one.
pub(crate) fn twin_name(index: &str) -> String {
    own("twin", &[index])
}

/// They touch its table, and its name, which an index of another table may take next.
fn drafts(found: &TableInfo, name: &str, steps: Vec<Draft>, is_unique: bool) -> Drafts {
    on(found, steps).touching([format!("index {}", name.to_lowercase())]).can_follow_release_if(!is_unique)
}

/// Asserts that a unique index takes all rows.
fn no_duplicates(found: &TableInfo, key: &IndexKey) -> Assertion {
    let list = joined(&key.terms, ", ", |term| render(term));
    let rows =
        format!("{} WHERE {}", found.sql(), key.rows_where(|term| format!("({}) IS NOT NULL", render(term))));
    let query = format!("SELECT {list}, count(*) AS \"rows\" FROM {rows} GROUP BY {list} HAVING count(*) > 1");
    assertion(format!("no two rows of {found} are equal in {list}"), query)
}

/// The table of an index, its name, and the index.
pub(crate) fn find<'a>(catalog: &'a Catalog, name: &str) -> Option<(&'a String, &'a String, &'a Index)> {
    let tables = catalog.schema.tables.iter();
    let mut all =
        tables.flat_map(|(table, known)| known.indexes.iter().map(move |(name, index)| (table, name, index)));
    all.find(|(_, known, _)| known.eq_ignore_ascii_case(name))
}
