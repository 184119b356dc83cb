//! CREATE INDEX and DROP INDEX.

use crate::draft::{Draft, Drafts, assertion};
use crate::fold::sqlite::lookup::find_index;
use crate::fold::sqlite::object as fold;
use crate::name::{joined, own};
use crate::rules::rule::{Planned, nothing_at_all, on};
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo};
use crate::rules::sqlite::object::{drop_steps, drop_unknown};
use crate::wording::Hazard;
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::sqlite::object::{CreateIndex, IndexKey, Object};
use lockstep_sql::sqlite::text::{self, render};

/// `CREATE [UNIQUE] INDEX [IF NOT EXISTS] name ON table (...) [WHERE ...]`.
pub(crate) fn create(rule: &mut RuleContext<'_>, index: &CreateIndex) -> Planned {
    let CreateIndex { object, is_unique, table, key, sql } = index;
    let (name, is_unique) = (&object.name, *is_unique);
    let found = rule.table(table)?;
    if let Some(notice) = fold::create_index(rule.catalog, index)? {
        return Ok(nothing_at_all(notice));
    }
    let build = found.step(format!("create index {name}"), Phase::Expand, sql.clone(), object.drop_sql());
    let why =
        "SQLite builds an index in one transaction: writes are blocked while it scans the table, reads are not.";
    let mut build = if found.is_new {
        build.why("The table is new, so no client is blocked.")
    } else {
        build.scans(found.rows).why(why)
    };
    let is_twin = found.table.indexes.keys().any(|original| twin_name(original) == *name);
    let restricts = is_unique && !found.is_new && !is_twin;
    build.require(restricts.then(|| no_duplicates(&found, key)));
    let drafts = drafts(&found, name, vec![build], is_unique).of_index(found.building(name, restricts));
    Ok(if restricts { found.with_unique_key(drafts, name, key) } else { drafts })
}

/// `DROP INDEX [IF EXISTS] name`.
pub(crate) fn drop(rule: &mut RuleContext<'_>, object: &Object) -> Planned {
    let name = &object.name;
    let Some((owner, known, index)) = find_index(rule.catalog, name) else {
        return drop_unknown(rule, object, None);
    };
    let (found, revert) = (rule.table(owner)?, text::definition_of(known, &index.definition));
    // An upsert that names the columns of a unique index fails without it.
    let is_unique = index.unique;
    let is_relied_on = is_unique && !found.is_new && !found.table.indexes.contains_key(&twin_name(known));
    fold::drop(rule.catalog, object)?;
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
    assertion(format!("no two rows of {found} have the same {list}"), query)
}
