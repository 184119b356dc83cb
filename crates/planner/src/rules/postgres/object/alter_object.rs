//! ALTER of what is no table, and what the parser does not know of it: new names, owners, sequences.

use crate::draft::{Drafts, step};
use crate::name::{self, quote as q};
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::lock::{ACCESS_EXCLUSIVE, SHARE_ROW_EXCLUSIVE};
use crate::rules::postgres::object::{self, alter_user_type, expand};
use crate::rules::postgres::table_name::{Name, as_printed};
use crate::rules::postgres::words::Words;
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{hazard, refusal};
use lockstep_core::step::Phase;
use std::collections::BTreeMap;

/// The words behind ALTER.
pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    if words.word("TRIGGER") {
        return trigger(rule, words);
    }
    let kinds = ["sequence", "materialized view", "view", "function", "procedure", "domain", "schema", "type"];
    let kind = kinds.into_iter().find(|kind| words.words(&name::words_in(kind))).ok_or(Unreadable)?;
    let if_exists = words.words(&["IF", "EXISTS"]);
    let name = if kind == "schema" { Name::new(&words.ident()?, "") } else { words.name()? };
    let key = if kind == "schema" { as_printed(&name.schema) } else { name.key() };
    let is_known = rule.object(kind, &key).is_some();
    if if_exists && !is_known && rule.catalog.is_complete && !kind.ends_with("view") {
        return Ok(nothing_at_all(hazard!(Absent(kind, key))));
    }
    let arguments = words.arguments();
    let sql = if kind == "schema" { q(&name.schema) } else { format!("{}{arguments}", name.sql()) };
    let keyword = kind.to_uppercase();
    let alter = |sql: &str, change: &str| format!("ALTER {keyword} {sql} {change}");
    if words.words(&["OWNER", "TO"]) {
        let revert = rule.statement.directed_revert();
        let step = expand(
            format!("owner of {kind} {key}"),
            alter(&sql, &format!("OWNER TO {}", words.text())),
            revert,
            "The server notes it in its catalog.",
        );
        return Ok(anywhere(vec![step]));
    }
    if words.words(&["RENAME", "TO"]) {
        let to = words.ident()?;
        return Ok(renamed(rule, kind, &name, &to, &arguments));
    }
    if words.words(&["SET", "SCHEMA"])
        && matches!(kind, "function" | "procedure" | "sequence" | "type" | "domain" | "view")
    {
        let to = words.ident()?;
        return Ok(moved(rule, kind, &name, &to, &arguments));
    }
    if kind == "function"
        && let Some(again) =
            rule.object(kind, &format!("{key}{arguments}")).filter(|text| text.starts_with("CREATE"))
    {
        let step = expand(
            format!("function {key}"),
            alter(&sql, &words.text()),
            again,
            "The server notes it in its catalog. A rollback puts the function in its place that was there.",
        );
        return Ok(anywhere(vec![step]));
    }
    match kind {
        "domain" => alter_user_type::domain(rule, &name, words),
        "type" => alter_user_type::composite(rule, &name, words),
        "view" => of_view(rule, &key, &sql, words),
        "sequence" => sequence(rule, &name, &words.text()),
        _ => Err(Unreadable),
    }
}

/// Defaults of columns that are written through a view, and its options.
fn of_view(rule: &Rule<'_>, key: &str, sql: &str, mut words: Words) -> Planned {
    let change = words.text();
    if words.word("RENAME") {
        return Err(refusal!(RenameViewColumn(key)));
    }
    let is_default = words.word("ALTER");
    if !is_default && !words.word("SET") && !words.word("RESET") {
        return Err(Unreadable);
    }
    let revert = rule.statement.revert_or(Refused::UnknownSetting)?;
    let why = "The server notes it in its catalog. It counts for what is written through the view from here on.";
    let step = expand(format!("settings of view {key}"), format!("ALTER VIEW {sql} {change}"), revert, why);
    Ok(anywhere(vec![step]))
}

fn renamed(rule: &mut Rule<'_>, kind: &str, name: &Name, to: &str, arguments: &str) -> Drafts {
    let keyword = kind.to_uppercase();
    let (from_sql, to_sql, from_key, to_key) = if kind == "schema" {
        (q(&name.schema), q(to), as_printed(&name.schema), as_printed(to))
    } else {
        let after = name.beside(to);
        (format!("{}{arguments}", name.sql()), format!("{}{arguments}", after.sql()), name.key(), after.key())
    };
    let old = if kind == "schema" { &name.schema } else { &name.name };
    let forward = format!("ALTER {keyword} {from_sql} RENAME TO {}", q(to));
    let back = format!("ALTER {keyword} {to_sql} RENAME TO {}", q(old));
    let drafts = object::renaming(rule, kind, &from_key, &to_key, forward, back);
    let is_new = rule.catalog.is_object_created_here(kind, &from_key);
    if let Some(objects) = rule.catalog.schema.objects.get_mut(kind) {
        let is_meant =
            |known: &str| known == from_key || (kind == "function" && known.starts_with(&format!("{from_key}(")));
        let (moved, kept): (BTreeMap<_, _>, _) =
            std::mem::take(objects).into_iter().partition(|(known, _)| is_meant(known));
        *objects = kept;
        objects.extend(moved.into_iter().map(|(known, text)| (known.replacen(&from_key, &to_key, 1), text)));
    }
    if is_new {
        rule.catalog.create_object(kind, &to_key);
    }
    if kind == "sequence" {
        renumber(rule, &from_key, &to_key);
    }
    drafts
}

/// Clients say the schema, or find it by their search path: as with another name.
fn moved(rule: &mut Rule<'_>, kind: &str, name: &Name, schema: &str, arguments: &str) -> Drafts {
    let keyword = kind.to_uppercase();
    let after = Name::new(schema, &name.name);
    let alter = |name: &Name, to: &str| format!("ALTER {keyword} {}{arguments} SET SCHEMA {}", name.sql(), q(to));
    let (forward, back) = (alter(name, schema), alter(&after, &name.schema));
    let drafts = object::renaming(rule, kind, &name.key(), &after.key(), forward, back);
    let held = if kind == "domain" { "type" } else { kind };
    if let Some(definition) = rule.catalog.drop_object(held, &name.key()) {
        object::put(rule, held, &after.key(), definition);
    }
    if kind == "sequence" {
        renumber(rule, &name.key(), &after.key());
    }
    drafts
}

/// Defaults say the sequence by what it is now called.
fn renumber(rule: &mut Rule<'_>, from: &str, to: &str) {
    let (from, to) = (format!("nextval('{from}'::"), format!("nextval('{to}'::"));
    for table in rule.catalog.schema.tables.values_mut() {
        for default in table.columns.iter_mut().filter_map(|column| column.default.as_mut()) {
            *default = default.replace(&from, &to);
        }
    }
}

/// What a sequence counts by, and to whom it belongs.
fn sequence(rule: &mut Rule<'_>, name: &Name, change: &str) -> Planned {
    let key = name.key();
    let forward = format!("ALTER SEQUENCE {} {change}", name.sql());
    let upper = format!(" {} ", change.to_uppercase());
    let is_restart = upper.contains(" RESTART ");
    // Where it stands and to whom it belongs is not known.
    let is_by_definition = [" RESTART ", " OWNED ", " SET "].iter().all(|word| !upper.contains(word));
    let known = rule.catalog.sequence(&key).filter(|_| is_by_definition);
    let back =
        known.map(|was| vec![format!("ALTER SEQUENCE {} AS {} {}", name.sql(), was.data_type, was.options())]);
    if let Some(after) = known.and_then(|was| was.altered(change)) {
        object::put(rule, "sequence", &key, after);
    }
    let revert = rule.statement.directed_revert().or(back);
    let phase = if is_restart { Phase::Backfill } else { Phase::Expand };
    let step = step(format!("sequence {key}"), phase, forward, revert)
        .why("It counts for the numbers that are given from here on.");
    Ok(anywhere(vec![step]).with_hazards(is_restart.then(|| hazard!(SequenceRestarts(key)))))
}

/// No client says a trigger's name.
fn trigger(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let from = words.ident()?;
    if !words.word("ON") {
        return Err(refusal!(TableOmitted("trigger", "ALTER TRIGGER ... ON")));
    }
    let found = rule.found_named(words.name()?)?;
    if !words.words(&["RENAME", "TO"]) {
        return Err(Refused::UnknownAlterTrigger);
    }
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
    Ok(anywhere(vec![step]).touching([&found]))
}
