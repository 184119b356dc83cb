//! What is common to objects that are no tables: views, functions, types, sequences, schemas, extensions.

pub(crate) mod alter_object;
pub(crate) mod alter_user_type;
pub(crate) mod comment;
pub(crate) mod create_object;
pub(crate) mod function;
pub(crate) mod owner;
pub(crate) mod policy;
pub(crate) mod publication;
pub(crate) mod rewrite_rule;
pub(crate) mod rights;
pub(crate) mod schema;
pub(crate) mod sequence;
pub(crate) mod statistics;
pub(crate) mod user_type;
pub(crate) mod view;

use crate::draft::Revert;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;

/// One step that changes the server's catalog only.
pub(crate) fn expand(name: impl Display, forward: impl Sql, revert: impl Revert, why: &str) -> Draft {
    step(name, Phase::Expand, forward, revert).why(why)
}

/// The same as a whole plan, for an object that any table may use.
pub(crate) fn one_step(name: impl Display, forward: impl Sql, revert: impl Revert, why: &str) -> Planned {
    Ok(anywhere(vec![expand(name, forward, revert, why)]))
}

/// Creates an object that `DROP kind name` takes away again.
pub(crate) fn creating(kind: &str, key: &str, name: &str, forward: String) -> Drafts {
    let article = if kind.starts_with(['a', 'e', 'i', 'o']) { "an" } else { "a" };
    let why = format!("Nobody uses {article} {kind} that was not there.");
    anywhere(vec![expand(format!("{kind} {key}"), forward, format!("DROP {} {name}", kind.to_uppercase()), &why)])
}

/// Drops an object of the catalog, unless IF EXISTS passes over it. `plan` gets its definition, if that is known.
pub(crate) fn drop_if_there(
    rule: &mut Rule<'_>,
    (kind, key): (&str, &str),
    if_exists: bool,
    plan: impl FnOnce(&mut Rule<'_>, Option<String>) -> Planned,
) -> Planned {
    match rule.catalog.object(kind, key).cloned() {
        None if if_exists && rule.catalog.is_complete => Ok(nothing_at_all(hazard!(Absent(kind, key)))),
        definition => plan(rule, definition).inspect(|_| drop(rule.catalog.drop_object(kind, key))),
    }
}

/// Nobody must need it, then it goes. `back` makes it again; without one nothing does.
pub(crate) fn dropping(rule: &mut Rule<'_>, what: &str, forward: String, back: Option<Vec<String>>) -> Drafts {
    match (rule.statement.directed_revert(), back) {
        (None, Some(mut back)) => {
            let (keep, restore) = undo_log::keeping(rule, &forward);
            back.extend(restore);
            dropping_by(what, [keep, vec![forward]].concat(), Some(back))
        }
        (directed, _) => dropping_by(what, vec![forward], directed),
    }
}

/// As [`dropping`], with exactly these statements.
pub(crate) fn dropping_by(what: &str, forward: Vec<String>, back: Option<Vec<String>>) -> Drafts {
    let is_lost = back.is_none();
    let dropped =
        step(format!("drop {what}"), Phase::Contract, forward, back).why("No client is left that needs it.");
    anywhere(vec![removal::do_without(what), dropped]).with_hazards(is_lost.then_some(Hazard::ObjectLost))
}

/// As [`dropping`], for an object of the catalog: one that this change made goes at once.
pub(crate) fn dropping_known(
    rule: &mut Rule<'_>,
    kind: &str,
    key: &str,
    sql: String,
    back: Option<Vec<String>>,
) -> Drafts {
    let mut drafts = dropping(rule, &format!("{kind} {key}"), sql, back);
    if rule.catalog.is_object_created_here(kind, key) {
        drafts.steps = drafts.steps.pop().into_iter().map(at_once).collect();
    }
    drafts
}

/// Adds a lock to the last step, which is the one that drops an object.
pub(crate) fn locking(mut dropping: Drafts, table: &Name) -> Drafts {
    let drop = dropping.steps.pop().map(|drop| drop.holds(table, ACCESS_EXCLUSIVE));
    dropping.steps.extend(drop);
    dropping
}

/// Nobody uses it: no client has to know.
pub(crate) fn at_once(mut draft: Draft) -> Draft {
    (draft.step.phase, draft.step.requires) = (Phase::Expand, ClientRequirement::Nothing);
    draft.of_own().why("This change made it: nobody uses it yet.")
}

/// Another name for an object of which clients say the name, unless this change itself made it.
pub(crate) fn renaming(rule: &Rule<'_>, kind: &str, from: &str, to: &str, [forward, back]: [String; 2]) -> Drafts {
    let what = format!("{kind} {from}");
    let renamed = step(format!("rename {what}"), Phase::Contract, forward, back)
        .why("No client is left that says the old name.")
        .restored_at_once();
    if rule.catalog.is_object_created_here(kind, from) {
        return anywhere(vec![at_once(renamed)]);
    }
    anywhere(vec![removal::do_without(format!("the name of {what}")), renamed])
        .with_hazard(hazard!(NeitherName(from, to)))
}

/// Notes an object.
pub(crate) fn put(rule: &mut Rule<'_>, kind: &str, key: &str, definition: String) {
    if rule.catalog.is_complete && rule.object(kind, key).is_none() {
        rule.catalog.create_object(kind, key);
    }
    rule.catalog.put_object(kind, key, definition);
}

/// Refuses what the catalog has already.
pub(crate) fn refuse_known(rule: &Rule<'_>, kind: &str, key: &str) -> Result<(), Refused> {
    rule.object(kind, key).map_or(Ok(()), |_| Err(refusal!(ObjectExists(kind, key))))
}

/// The statement as written, with the object's name after `keyword` qualified and quoted.
pub(crate) fn qualified(sql: &str, keyword: &str, written: &ObjectName, name: &Name) -> Result<String, Refused> {
    let upper = sql.to_ascii_uppercase();
    let after = upper.find(keyword).map(|at| at + keyword.len());
    let text = written.to_string();
    let at = after
        .and_then(|after| Some(after + sql[after..].find(&text)?))
        .ok_or_else(|| refusal!(NameNotFound(text)))?;
    Ok(format!("{}{}{}", &sql[..at], name.sql(), &sql[at + text.len()..]))
}
