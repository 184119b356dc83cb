//! Views and materialised views.

use crate::rules::postgres::object::{self, Object, expand};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;
use lockstep_core::schema::Schema;

/// The query of the statement, as the catalog has it.
fn query(rule: &Rule<'_>) -> Result<String, Refused> {
    let (tokens, view) = (lex(&rule.statement.sql), syntax::tree(rule.statement)?);
    // The parser does not know every option of a view.
    let mut words = Reader::new(&tokens);
    let without_options = || {
        words.skip_past("AS");
        let query = words.take_until(&[
            "WITH CHECK",
            "WITH LOCAL CHECK",
            "WITH CASCADED CHECK",
            "WITH DATA",
            "WITH NO DATA",
        ]);
        syntax::statement(&format!("CREATE VIEW v AS {}", query.text()))?.parsed().cloned()
    };
    match view.or_else(without_options) {
        Some(Ast::CreateView(create)) => Ok(create.query.to_string()),
        _ => Err(Unreadable),
    }
}

pub(crate) fn create(rule: &mut Rule<'_>, new: &Object, replaces: bool) -> Planned {
    let (key, query, old) = (new.key(), query(rule)?, new.replaced(rule, replaces)?);
    let (mut forward, revert) = match &old {
        Some(old) => {
            let (keep, restore) = undo_log::keeping(rule, &new.drop());
            (keep, Some([new.drop()].into_iter().chain(restored(rule, &new.name, old)).chain(restore).collect()))
        }
        None => (Vec::new(), new.unmade(rule, replaces)?),
    };
    object::put(rule, "view", &key, query);
    forward.push(syntax::qualified(&rule.statement.sql, "VIEW")?);
    let why = "A view holds no rows. Columns that were there stay: the server sees to it.";
    let made = expand(new, forward, revert, why).makes("view", &key, None);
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
    let query = [definition.find("SELECT"), definition.find("WITH ")].into_iter().flatten().min().unwrap_or(0);
    let (options, query) = definition.split_at(query);
    let options: Vec<&str> = options.split_whitespace().collect();
    let options = if options.is_empty() { String::new() } else { format!(" WITH ({})", options.join(", ")) };
    let create = format!("CREATE VIEW {}{options} AS {query}", name.sql());
    let attached = attached(rule, name).into_iter().map(|(_, _, text)| text);
    [create].into_iter().chain(attached).map(|text| text.trim_end_matches(';').to_owned()).collect()
}

pub(crate) fn materialized(rule: &mut Rule<'_>, new: &Object) -> Planned {
    object::put_table(rule, new, query(rule)?);
    let why = "Its query blocks neither reads nor writes; all in one transaction.";
    let drafts = object::one_step(new, syntax::qualified(&rule.statement.sql, "VIEW")?, new.drop(), why)?;
    Ok(drafts.with_hazard(Hazard::LongTransaction))
}

pub(crate) fn drop(rule: &mut Rule<'_>, together: &[Object], cascade: bool) -> Planned {
    let (mut all, mut gone) = (Drafts::default(), Vec::new());
    for old in together {
        if gone.contains(&old.name) {
            continue;
        } else if let Some(skipped) = old.skipped(rule) {
            all.append(skipped);
            continue;
        }
        let users = users_of(rule, &old.name);
        if let Some(user) = users.iter().find(|user| !cascade && together.iter().all(|one| one.name != **user)) {
            return Err(refusal!(ViewUsed(user, old.name)));
        }
        if cascade && !rule.catalog.is_complete {
            return Err(refusal!(Cascade(old.name)));
        }
        users.iter().rev().for_each(|user| all.append(drop_one(rule, user, false)));
        all.append(drop_one(rule, &old.name, old.kind == "table"));
        gone.extend(users);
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
        for (user, _) in
            all.iter().filter(|(user, text)| *user != read && references::mentions_relation(text, &read))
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
        let drafts = object::dropping(rule, format!("view {key}"), format!("DROP MATERIALIZED VIEW {sql}"), back);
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

/// REFRESH MATERIALIZED VIEW.
pub(crate) fn refresh(rule: &mut Rule<'_>, words: Reader<'_>) -> Planned {
    let view = rule.assumed(words.after("CONCURRENTLY").unwrap_or(words).full_name()?);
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
