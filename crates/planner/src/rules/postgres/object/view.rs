//! Views and materialised views.

use crate::catalog::table::Options;
use crate::draft::{Draft, Drafts, Role, catalog_assertion};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::fold::postgres::syntax::literal;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::undo_log;
use crate::rules::rule::{Planned, anywhere};
use crate::wording::{Hazard, hazard, refusal};
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_core::step::{Action, Assertion, Phase};
use lockstep_sql::postgres::{CreateObject, QualifiedName};
use std::collections::BTreeSet;

pub(crate) fn create(rule: &mut RuleContext<'_>, new: &Object, create: &CreateObject) -> Planned {
    let (key, old) = (new.key(), new.replaced(rule, create.or_replace)?);
    let (mut forward, mut revert) = (Vec::new(), Vec::new());
    // The server takes no column away from a view, and drops no view that another one reads.
    let directed = rule.revert_of("view", &key).ok();
    let recreated = if old.is_some() && directed.is_none() { with_users(rule, &new.name) } else { Vec::new() };
    for name in &recreated {
        let (drop, back) = drop_and_back(rule, name, false);
        let (keep, back) = undo_log::keeping(rule, &drop, back.unwrap_or_default());
        forward.extend(keep);
        revert = [vec![drop], revert, back].concat();
    }
    let revert =
        if old.is_some() { directed.unwrap_or(Some(revert)) } else { new.unmade(rule, create.or_replace)? };
    forward.push(create.sql.clone());
    let why = "A view holds no rows. The server ensures that a replaced view keeps its existing columns.";
    let mut made =
        new.made_by(expand(format!("create {new}"), forward, revert, why)).defining_view(create.sql.clone());
    made.require(recreated.iter().skip(1).map(may_recreate));
    Ok(anywhere(vec![made])
        .with_hazards(recreated.first().map(|view| hazard!(RollbackRecreatesView { name: view }))))
}

/// Fails on a node where the agent may not act as the owner of the view.
fn may_recreate(view: &Name) -> Assertion {
    let query = format!(
        "SELECT 'it belongs to ' || relowner::regrole AS problem, format('GRANT %s TO %I, or write `-- lockstep: revert STATEMENT` \
         or `-- lockstep: irreversible` above the statement', relowner::regrole, current_user) AS remedy FROM pg_catalog.pg_class \
         WHERE format('%s.%I', relnamespace::regnamespace, relname) = {} AND NOT pg_has_role(relowner, 'USAGE')",
        literal(&view.key())
    );
    catalog_assertion(format!("a rollback may recreate view {view}"), query)
}

pub(crate) fn materialized(rule: &mut RuleContext<'_>, new: &Object, create: &CreateObject) -> Planned {
    let why = "The view is populated in one transaction; its query blocks neither reads nor writes.";
    let made = new
        .made_by(expand(format!("create {new}"), create.sql.clone(), new.drop(), why))
        .defining_view(create.sql.clone());
    let waiting = rule.catalog.dropped.contains(&new.drop()).then(|| hazard!(ReadersWait { view: new.name }));
    Ok(anywhere(vec![made]).with_hazard(waiting.unwrap_or(Hazard::LongTransaction)))
}

pub(crate) fn drop(rule: &mut RuleContext<'_>, together: &[Object], cascade: bool) -> Planned {
    let (mut all, mut gone) = (Drafts::default(), Vec::new());
    for old in together {
        if gone.contains(&old.name) {
            continue;
        } else if let Some(skipped) = old.skipped(rule) {
            all.append(skipped);
            continue;
        }
        if !old.is_table() && Options::of(&rule.assumed(old.name.clone()).table).query.is_some() {
            return Err(refusal!(ViewIsMaterialized { name: old.name }));
        }
        let users = with_users(rule, &old.name).split_off(1);
        if let Some(user) = users.iter().find(|user| !cascade && together.iter().all(|one| one.name != **user)) {
            return Err(refusal!(ViewUsed { user, name: old.name }));
        }
        if cascade && !rule.catalog.is_complete {
            return Err(refusal!(Cascade { name: old.name }));
        }
        users.iter().rev().for_each(|user| all.append(drop_one(rule, user, false)));
        all.append(drop_one(rule, &old.name, old.is_table()));
        gone.extend(users);
    }
    Ok(all)
}

/// A view, those that read it, and those that read these: each after those that it reads.
fn with_users(rule: &RuleContext<'_>, name: &Name) -> Vec<Name> {
    let readers = |read: &Name| rule.catalog.users(&[ObjectKind::Relation], &reference(read));
    let (mut found, mut level) = (vec![name.clone()], vec![name.clone()]);
    let mut depth = 0;
    // No chain is longer than the number of its views, unless it is a cycle.
    while !level.is_empty() && depth < found.len() {
        let users = level.iter().flat_map(readers).filter_map(|user| Name::from_key(&user.name));
        level = Vec::from_iter(BTreeSet::from_iter(users.filter(|user| user != name)));
        found.retain(|known| !level.contains(known));
        found.extend(level.clone());
        depth += 1;
    }
    found
}

fn reference(view: &Name) -> ObjectRef {
    ObjectRef::whole(ObjectKind::Relation, &view.key())
}

/// The statement that drops a view, and those that create it again if it is known. The catalog may not know that it is `materialized`.
fn drop_and_back(rule: &RuleContext<'_>, name: &Name, materialized: bool) -> (String, Option<Vec<String>>) {
    let table = rule.assumed(name.clone()).table;
    let is_stored = Options::of(&table).query.is_some();
    let drop = format!("DROP {}VIEW {}", if materialized || is_stored { "MATERIALIZED " } else { "" }, name.sql());
    let indexes = table.indexes.into_values().map(|index| index.definition);
    let attached = fold::drop::attached(rule.catalog, name)
        .into_iter()
        .map(|(_, _, text)| text.trim_end_matches(';').to_owned());
    let back = [undo_log::view_before(&drop)].into_iter().chain(indexes).chain(attached).collect();
    let is_known = is_stored || (!materialized && rule.object("view", &name.key()).is_some());
    (drop, is_known.then_some(back))
}

fn drop_one(rule: &mut RuleContext<'_>, name: &Name, materialized: bool) -> Drafts {
    let (key, (drop, back)) = (name.key(), drop_and_back(rule, name, materialized));
    if !rule.catalog.is_object_created_here("view", &key) && !rule.catalog.is_created_here(&key) {
        rule.catalog.names_in_use.insert(key.clone());
    }
    let drafts = object::dropping_known(rule, "view", &key, drop, back);
    let drafts = if materialized || rule.has_table(name) { object::locking(drafts, name) } else { drafts };
    fold::drop::relation(rule.catalog, name);
    drafts.drop_object("view", &key, None)
}

/// REFRESH MATERIALIZED VIEW.
pub(crate) fn refresh(rule: &mut RuleContext<'_>, name: &QualifiedName) -> Planned {
    let view = rule.assumed(Name::of(name));
    let (label, sql) = (format!("refresh {view}"), view.sql());
    let step = if view.is_new {
        // One without data cannot be refreshed concurrently.
        expand(&label, format!("REFRESH MATERIALIZED VIEW {sql}"), None, "No client reads a new view yet.")
            .role(Role::Attribute)
    } else if view.table.indexes.values().any(|index| index.unique) {
        let forward = format!("REFRESH MATERIALIZED VIEW CONCURRENTLY {sql}");
        Draft::autocommit(&label, Phase::Backfill, forward, None)
            .why("The view is refreshed concurrently, without blocking reads.")
    } else {
        return Err(refusal!(RefreshBlocks { name: view }));
    };
    Ok(anywhere(vec![step.reverted_by(Action::Nothing)]))
}
