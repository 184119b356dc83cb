//! Views and materialised views.

use crate::catalog::table::DEFINITION;
use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::Words;
use crate::rules::postgres::{references, undo_log};
use lockstep_core::schema::Schema;
use sqlparser::ast::CreateView;

pub(crate) fn create(rule: &mut Rule<'_>, create: &CreateView) -> Planned {
    if create.temporary {
        return Err(refusal!(Temporary("view")));
    }
    let name = Name::of(&create.name)?;
    let sql = object::qualified(&rule.statement.sql, "VIEW", &create.name, &name)?;
    let key = name.key();
    if create.materialized {
        return materialized(rule, &name, create, sql);
    }
    let drop = format!("DROP VIEW {}", name.sql());
    let old = rule.object("view", &key);
    let mut forward = Vec::new();
    let revert = match &old {
        Some(_) if !create.or_replace => return Err(refusal!(NeedsReplace("view", key))),
        Some(old) => {
            let (keep, restore) = undo_log::keeping(rule, &drop);
            forward = keep;
            Some([drop].into_iter().chain(restored(rule, &name, old)).chain(restore).collect())
        }
        None if create.or_replace && !rule.catalog.is_complete => {
            rule.statement.revert_or(refusal!(UnknownPrevious("view", key)))?
        }
        None => Some(vec![drop]),
    };
    object::put(rule, "view", &key, create.query.to_string());
    let why = "A view holds no rows. Columns that were there stay: the server sees to it.";
    forward.push(sql);
    let made = expand(format!("view {key}"), forward, revert, why).makes("view", &key, None);
    Ok(anywhere(vec![made]).with_hazards(old.map(|_| hazard!(RollbackRecreatesView(key)))))
}

/// The triggers and rules of a view, which are dropped with it: kind, key and definition.
fn attached(rule: &Rule<'_>, view: &Name) -> Vec<(&'static str, String, String)> {
    let suffix = format!(" of {view}");
    let of_kind = |kind| rule.catalog.objects(kind).map(move |(key, text)| (kind, key.clone(), text.clone()));
    ["trigger", "rule"].into_iter().flat_map(of_kind).filter(|(_, key, _)| key.ends_with(&suffix)).collect()
}

/// The statements that make a view of the catalog, with its triggers and rules.
fn restored(rule: &Rule<'_>, name: &Name, definition: &str) -> Vec<String> {
    let attached = attached(rule, name).into_iter().map(|(_, _, text)| text.trim_end_matches(';').to_owned());
    [as_statement(name, definition)].into_iter().chain(attached).collect()
}

/// The statement that makes a view of the catalog.
fn as_statement(name: &Name, definition: &str) -> String {
    let query = [definition.find("SELECT"), definition.find("WITH ")].into_iter().flatten().min().unwrap_or(0);
    let (options, query) = definition.split_at(query);
    let options: Vec<&str> = options.split_whitespace().collect();
    let options = if options.is_empty() { String::new() } else { format!(" WITH ({})", options.join(", ")) };
    format!("CREATE VIEW {}{options} AS {}", name.sql(), query.trim_end_matches(';'))
}

fn materialized(rule: &mut Rule<'_>, name: &Name, create: &CreateView, sql: String) -> Planned {
    let key = name.key();
    if rule.has_table(&key) {
        if create.if_not_exists {
            return Ok(nothing_at_all(hazard!(Present("materialized view", key))));
        }
        return Err(refusal!(MaterializedViewExists(key)));
    }
    let mut table = Table::default();
    table.options.insert(DEFINITION.to_owned(), create.query.to_string());
    rule.catalog.create_table(&key, table);
    let revert = Some(vec![format!("DROP MATERIALIZED VIEW {}", name.sql())]);
    let why = "Its query blocks neither reads nor writes; all in one transaction.";
    Ok(anywhere(vec![expand(format!("materialized view {key}"), sql, revert, why)])
        .with_hazard(Hazard::LongTransaction))
}

pub(crate) fn drop(
    rule: &mut Rule<'_>,
    names: &[ObjectName],
    if_exists: bool,
    cascade: bool,
    materialized: bool,
) -> Planned {
    let mut all = Drafts::default();
    let together = names.iter().map(Name::of).collect::<Result<Vec<_>, _>>()?;
    let mut gone: Vec<Name> = Vec::new();
    for name in &together {
        let key = name.key();
        if gone.contains(name) {
            continue;
        }
        let is_there = if materialized { rule.has_table(name) } else { rule.object("view", &key).is_some() };
        if if_exists && !is_there && rule.catalog.is_complete {
            all.append(nothing_at_all(hazard!(Absent("view", key))));
            continue;
        }
        let users = users_of(rule, name);
        if let Some(user) = users.iter().find(|user| !cascade && !together.contains(user)) {
            return Err(refusal!(ViewUsed(user, key)));
        }
        if cascade && !rule.catalog.is_complete {
            return Err(refusal!(Cascade(key)));
        }
        for user in users.iter().rev().chain([name]) {
            all.append(drop_one(rule, user, materialized && user == name));
            gone.push(user.clone());
        }
    }
    Ok(all)
}

/// All views, plain and materialised: what kind each is, its name and its query.
pub(crate) fn all(schema: &Schema) -> impl Iterator<Item = (&'static str, &str, &str)> {
    let views = schema.objects.get("view").into_iter().flatten();
    let materialized = schema.tables.iter().filter_map(|(key, table)| Some((key, Options::of(table).query?)));
    views
        .map(|(key, text)| ("view", key.as_str(), text.as_str()))
        .chain(materialized.map(|(key, text)| ("materialized view", key.as_str(), text)))
}

/// Views that read a view, and those that read these: each after those that it reads.
fn users_of(rule: &Rule<'_>, name: &Name) -> Vec<Name> {
    let all: Vec<(Name, &str)> =
        all(&rule.catalog.schema).filter_map(|(_, key, text)| Some((Name::from_key(key)?, text))).collect();
    let mut found: Vec<Name> = Vec::new();
    let mut reached = vec![name.clone()];
    while let Some(read) = reached.pop() {
        for (user, _) in all.iter().filter(|(user, text)| *user != read && references::mentions(text, &read.name))
        {
            // Found once more: it reads what was found meanwhile.
            found.retain(|known| known != user);
            found.push(user.clone());
            if found.len() > all.len() * all.len() {
                return found;
            }
            reached.push(user.clone());
        }
    }
    found
}

fn drop_one(rule: &mut Rule<'_>, name: &Name, materialized: bool) -> Drafts {
    let (key, sql, table) = (name.key(), name.sql(), rule.assumed(name.clone()).table);
    let query = Options::of(&table).query.map(|text| text.trim_end().trim_end_matches(';'));
    let drafts = if materialized || query.is_some() {
        let indexes = table.indexes.values().map(|index| index.definition.clone());
        let made = query.map(|query| format!("CREATE MATERIALIZED VIEW {sql} AS {query}"));
        let back = made.map(|made| [made].into_iter().chain(indexes).collect());
        let drafts = object::dropping(rule, &format!("view {key}"), format!("DROP MATERIALIZED VIEW {sql}"), back);
        object::locking(drafts, name)
    } else {
        let back = rule.object("view", &key).map(|old| restored(rule, name, &old));
        object::dropping_known(rule, "view", &key, format!("DROP VIEW {sql}"), back)
            .drop_object("view", &key, None)
    };
    for (kind, key, _) in attached(rule, name) {
        rule.catalog.drop_object(kind, &key);
    }
    rule.catalog.drop_object("view", &key);
    rule.catalog.drop_table(&key);
    drafts
}

/// REFRESH MATERIALIZED VIEW, which the parser does not know.
pub(crate) fn refresh(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let view = rule.assumed(words.name()?);
    let (label, sql) = (format!("refresh {view}"), view.sql());
    let step = if view.is_new {
        // One without data cannot be refreshed concurrently.
        expand(&label, format!("REFRESH MATERIALIZED VIEW {sql}"), None, "Nobody reads a view that was not there.")
    } else if view.table.indexes.values().any(|index| index.unique) {
        let forward = format!("REFRESH MATERIALIZED VIEW CONCURRENTLY {sql}");
        Draft::autocommit(&label, Phase::Backfill, forward, None).why("Refreshed beside readers.")
    } else {
        return Err(refusal!(RefreshBlocks(view)));
    };
    Ok(anywhere(vec![step.reverted_by(Action::Nothing)]))
}
