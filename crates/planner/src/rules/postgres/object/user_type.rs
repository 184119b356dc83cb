//! ALTER TYPE and ALTER DOMAIN. What the server would prove of the rows of all tables that use a domain it proves while writes wait:
//! that is done only where no table uses it.

use crate::rules::postgres::object::{self, NOTED, Object, one_step};
use crate::rules::postgres::prelude::*;

/// Refuses a type that a column has, or that another type is made of.
fn refuse_used(rule: &Rule<'_>, name: &Name, refusal: impl Fn(String) -> Refused) -> Result<(), Refused> {
    if !rule.catalog.is_complete {
        return Err(refusal!(UnknownTypeUsers(name)));
    }
    let uses = |text: &str| references::mentions_type(text, &name.name);
    let table =
        rule.catalog.schema.tables.iter().find(|(_, table)| table.columns.iter().any(|one| uses(&one.data_type)));
    let other = rule.catalog.objects("type").find(|(key, text)| **key != name.key() && uses(text));
    let user = table.map(|(key, _)| format!("table {key}")).or(other.map(|(key, _)| format!("type {key}")));
    user.map(refusal).map_or(Ok(()), Err)
}

/// The words behind ALTER DOMAIN and its name.
pub(crate) fn domain(rule: &mut Rule<'_>, domain: &Object, mut words: Reader<'_>) -> Planned {
    let (name, forward) = (&domain.name, domain.alter(words.text()));
    let back = |change: &str| Some(vec![domain.alter(change)]);
    let revert = if words.word("ADD CONSTRAINT") {
        return constraint_added(rule, domain, forward, words);
    } else if words.word("RENAME CONSTRAINT") {
        let (from, to) = words.old_and_new_name()?;
        back(&format!("RENAME CONSTRAINT {} TO {}", q(&to), q(&from)))
    } else if words.word("SET NOT NULL") {
        refuse_used(rule, name, |user| refusal!(NotNullOnUsedDomain(user, name)))?;
        back("DROP NOT NULL")
    } else if words.is_word("DROP NOT NULL") && refuse_used(rule, name, |_| Unreadable).is_ok() {
        back("SET NOT NULL")
    } else {
        if words.one_of(&["VALIDATE", "DROP", "SET DEFAULT"]).ok_or(Unreadable)? == "VALIDATE" {
            refuse_used(rule, name, |user| refusal!(ValidateUsedDomain(user, name)))?;
        }
        rule.revert_of("domain", name)?
    };
    one_step(domain, forward, revert, NOTED)
}

fn constraint_added(rule: &mut Rule<'_>, domain: &Object, forward: String, mut words: Reader<'_>) -> Planned {
    let (name, constraint) = (&domain.name, words.bare_name()?);
    let is_valid = words.find(&["NOT VALID"]).is_none();
    if is_valid {
        refuse_used(rule, name, |user| refusal!(CheckOnUsedDomain(user, name)))?;
    }
    if let Some(known) = domain.definition(rule) {
        object::put(rule, "type", &name.key(), format!("{known} {constraint} {}", words.on_one_line()));
    }
    let revert = domain.alter(format!("DROP CONSTRAINT {}", q(&constraint)));
    Ok(one_step(format!("{constraint} of {domain}"), forward, revert, NOTED)?
        .with_hazards((!is_valid).then(|| hazard!(ViolationsFail(constraint)))))
}

/// The words behind ALTER TYPE and its name.
pub(crate) fn alter(rule: &mut Rule<'_>, of: &Object, mut words: Reader<'_>) -> Planned {
    let (key, forward) = (of.key(), of.alter(words.text()));
    let forms =
        ["ADD VALUE", "RENAME VALUE", "ADD ATTRIBUTE", "RENAME ATTRIBUTE", "DROP ATTRIBUTE", "ALTER ATTRIBUTE"];
    match words.one_of(&forms).filter(|_| words.items().len() == 1).ok_or(Unreadable)? {
        "ADD VALUE" => value_added(rule, of, forward, words),
        "RENAME VALUE" => value_renamed(rule, of, words),
        "ADD ATTRIBUTE" => {
            let attribute = words.bare_name()?;
            let back = of.alter(format!("DROP ATTRIBUTE {}", q(&attribute)));
            Ok(one_step(format!("attribute {attribute} of {key}"), forward, back, NOTED)?
                .with_hazards([hazard!(RowNeedsAttribute(key)), hazard!(RollbackDropsAttribute(attribute))]))
        }
        "RENAME ATTRIBUTE" => {
            let (from, to) = words.old_and_new_name()?;
            let back = of.alter(format!("RENAME ATTRIBUTE {} TO {}", q(&to), q(&from)));
            let what = format!("attribute {from} of {key}");
            let step = step(format!("rename {what}"), Phase::Contract, forward, back).restored_at_once();
            Ok(anywhere(vec![removal::do_without(what), step.why("No client is left that says the old name.")]))
        }
        "DROP ATTRIBUTE" => {
            let attribute = words.after("IF EXISTS").unwrap_or(words).last_name()?;
            let forward = of.alter(format!("DROP ATTRIBUTE {}", q(&attribute)));
            Ok(object::dropping(rule, format!("attribute {attribute} of {key}"), forward, None))
        }
        _ => Err(refusal!(AlterAttribute(key))),
    }
}

/// The server cannot take a value out of an enum again.
fn value_added(rule: &mut Rule<'_>, of: &Object, forward: String, mut words: Reader<'_>) -> Planned {
    let (key, if_not_exists, value) = (of.key(), words.word("IF NOT EXISTS"), words.literal().ok_or(Unreadable)?);
    if if_not_exists && rule.catalog.labels(&key).is_some_and(|labels| labels.contains(&&*value)) {
        return Ok(nothing_at_all(hazard!(HasValue(key, value))));
    }
    if let Some(old) = of.definition(rule) {
        // Where it stands among the others does not matter to any rule.
        object::put(rule, "type", &key, format!("{old}, {value}"));
    }
    let step = Draft::autocommit(format!("value {value} of {key}"), Phase::Expand, forward, None)
        .why("A value that nobody writes yet. It counts from its commit on, so it stands alone.");
    Ok(anywhere(vec![step.reverted_by(rule.statement.directed_revert().map(together))]))
}

/// No client can say both labels at once: the rename waits until older releases have left.
fn value_renamed(rule: &mut Rule<'_>, of: &Object, mut words: Reader<'_>) -> Planned {
    let from = words.literal().ok_or(Unreadable)?;
    let to = words.after("TO").filter(|rest| rest.rest.len() == 1).ok_or(Unreadable)?.text();
    let (key, what) = (of.key(), format!("value {from} of {}", of.key()));
    if let Some(labels) = of.definition(rule) {
        object::put(rule, "type", &key, labels.replacen(&from, &to, 1));
    }
    for table in rule.catalog.schema.tables.values_mut() {
        let defaults = table.columns.iter_mut().filter_map(|column| column.default.as_mut());
        let checks = table.constraints.values_mut().map(|known| &mut known.definition);
        for text in defaults.chain(checks).chain(table.indexes.values_mut().map(|known| &mut known.definition)) {
            *text = text.replace(&format!("{from}::{key}"), &format!("{to}::{key}"));
        }
    }
    let rename = |from: &str, to: &str| of.alter(format!("RENAME VALUE {from} TO {to}"));
    let step = step(format!("value {to} of {key}"), Phase::Contract, rename(&from, &to), rename(&to, &from));
    if of.is_new(rule) {
        return Ok(anywhere(vec![object::at_once(step)]));
    }
    let step = step.why("No older release is left. Rows keep their values: only the label changes.");
    let functions = rule.catalog.objects("function").filter(|(_, text)| text.contains(&from));
    Ok(anywhere(vec![removal::do_without(&what), step, shadow_column::in_effect(&format!("type {key}"))])
        .with_hazards([hazard!(BreaksClients(from)), hazard!(LabelChangesLater(key, from, to))])
        .with_hazards(functions.map(|(function, _)| hazard!(FunctionUsesOldName(function, from)))))
}
