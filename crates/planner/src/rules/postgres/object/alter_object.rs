//! ALTER of what is no table, and what the parser does not know of it: new names, owners, sequences.

use crate::rules::postgres::object::{self, alter_user_type, one_step, sequence, user_type};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::Words;

/// The words behind ALTER.
pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    if words.word("TRIGGER") {
        return trigger(rule, words);
    }
    let kinds = ["sequence", "materialized view", "view", "function", "procedure", "domain", "schema", "type"];
    let kind = kinds.into_iter().find(|kind| words.words(&name::words_in(kind))).ok_or(Unreadable)?;
    let if_exists = words.words(&["IF", "EXISTS"]);
    let name = if kind == "schema" { Name::new("", &words.ident()?) } else { words.name()? };
    let key_of = |name: &Name| if kind == "schema" { as_printed(&name.name) } else { name.key() };
    let key = key_of(&name);
    // The catalog has domains among the types.
    let held = if kind == "domain" { "type" } else { kind };
    let is_known = rule.object(held, &key).is_some();
    if if_exists && !is_known && rule.catalog.is_complete && !kind.ends_with("view") {
        return Ok(nothing_at_all(hazard!(Absent(kind, key))));
    }
    let arguments = words.arguments();
    let alter = |name: &Name, change: String| {
        let sql = if kind == "schema" { q(&name.name) } else { name.sql() + &arguments };
        format!("ALTER {} {sql} {change}", kind.to_uppercase())
    };
    if words.words(&["OWNER", "TO"]) {
        let (forward, revert) =
            (alter(&name, format!("OWNER TO {}", words.text())), rule.statement.directed_revert());
        return one_step(format!("owner of {kind} {key}"), forward, revert, "The server notes it in its catalog.");
    }
    if words.words(&["RENAME", "TO"]) {
        let after = name.beside(&words.ident()?);
        let rename = |from: &Name, to: &Name| alter(from, format!("RENAME TO {}", q(&to.name)));
        let mut drafts =
            object::renaming(rule, held, &key, &key_of(&after), [rename(&name, &after), rename(&after, &name)]);
        if kind == "sequence" && numbers_a_column(rule, &name) {
            drafts.steps = drafts.steps.into_iter().map(Draft::can_follow_release).collect();
        }
        rename_in_catalog(rule, held, &key, &key_of(&after));
        return Ok(drafts);
    }
    // Clients name the schema, or find it by their search path: a move is like a rename.
    if words.words(&["SET", "SCHEMA"]) && !matches!(kind, "materialized view" | "schema") {
        let after = Name::new(&words.ident()?, &name.name);
        let moved = |from: &Name, to: &Name| alter(from, format!("SET SCHEMA {}", q(&to.schema)));
        let drafts =
            object::renaming(rule, held, &key, &after.key(), [moved(&name, &after), moved(&after, &name)]);
        if let Some(definition) = rule.catalog.drop_object(held, &key) {
            object::put(rule, held, &after.key(), definition);
        }
        renumber(rule, kind, &key, &after.key());
        return Ok(drafts);
    }
    let forward = alter(&name, words.text());
    match kind {
        "domain" => alter_user_type::domain(rule, &name, words),
        "type" => alter_user_type::composite(rule, &name, words),
        "view" => of_view(rule, &key, forward, words),
        "sequence" => sequence::alter(rule, &name, &words.text()),
        _ => Err(Unreadable),
    }
}

/// Defaults of columns that are written through a view, and its options.
fn of_view(rule: &Rule<'_>, key: &str, forward: String, mut words: Words) -> Planned {
    if words.word("RENAME") {
        return Err(refusal!(RenameViewColumn(key)));
    }
    ["ALTER", "SET", "RESET"].into_iter().find(|verb| words.word(verb)).ok_or(Unreadable)?;
    let revert = rule.statement.revert_or(Refused::UnknownSetting)?;
    let why = "The server notes it in its catalog. It counts for what is written through the view from here on.";
    one_step(format!("settings of view {key}"), forward, revert, why)
}

/// True for the sequence of a serial or identity column: inserts use it without naming it.
fn numbers_a_column(rule: &Rule<'_>, sequence: &Name) -> bool {
    let call = format!("nextval('{sequence}'::");
    rule.catalog.schema.tables.values().flat_map(|table| &table.columns).any(|column| match &column.default {
        Some(default) => default.contains(&call),
        None => {
            Attributes::of(column).identity.is_some() && sequence.name.ends_with(&format!("_{}_seq", column.name))
        }
    })
}

fn rename_in_catalog(rule: &mut Rule<'_>, kind: &str, from: &str, to: &str) {
    if kind == "type" {
        let is_new = rule.catalog.is_object_created_here(kind, from);
        return user_type::rename_in_catalog(rule, from, to, is_new);
    }
    let is_meant =
        |known: &&String| *known == from || (kind == "function" && known.starts_with(&format!("{from}(")));
    let keys: Vec<String> = rule.catalog.objects(kind).map(|(key, _)| key).filter(is_meant).cloned().collect();
    for key in keys {
        let definition = rule.catalog.drop_object(kind, &key).unwrap_or_default();
        rule.catalog.put_object(kind, &key.replacen(from, to, 1), definition);
    }
    if rule.catalog.is_object_created_here(kind, from) {
        rule.catalog.create_object(kind, to);
    }
    renumber(rule, kind, from, to);
}

/// Defaults follow a sequence to its new name.
fn renumber(rule: &mut Rule<'_>, kind: &str, from: &str, to: &str) {
    let columns = rule.catalog.schema.tables.values_mut().flat_map(|table| &mut table.columns);
    for default in columns.filter_map(|column| column.default.as_mut()).filter(|_| kind == "sequence") {
        *default = default.replace(&format!("nextval('{from}'::"), &format!("nextval('{to}'::"));
    }
}

/// No client says a trigger's name.
fn trigger(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let from = words.ident()?;
    let found = rule.table_behind_on(&mut words, "trigger", "ALTER TRIGGER ... ON")?;
    words.expect(&["RENAME", "TO"]).or(Err(Refused::UnknownAlterTrigger))?;
    let to = words.ident()?;
    let rename =
        |from: &str, to: &str| format!("ALTER TRIGGER {} ON {} RENAME TO {}", q(from), found.sql(), q(to));
    let triggers = &mut rule.table_mut(&found).triggers;
    if let Some(definition) = triggers.remove(&from) {
        let head = format!("TRIGGER {} ", as_printed(&from));
        triggers.insert(to.clone(), definition.replacen(&head, &format!("TRIGGER {} ", as_printed(&to)), 1));
    }
    let step =
        step(format!("rename trigger {from} of {found}"), Phase::Expand, rename(&from, &to), rename(&to, &from))
            .holds(&found, if found.is_new { SHARE_ROW_EXCLUSIVE } else { ACCESS_EXCLUSIVE })
            .why("No client says a trigger's name. Triggers fire in the order of their names.");
    Ok(anywhere(vec![step.can_follow_release()]).touching([&found]))
}
