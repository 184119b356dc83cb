//! ALTER DOMAIN and ALTER TYPE of composite types. What the server would prove of the rows of all tables that use a domain it proves
//! while writes wait: that is done only where no table uses it.

use crate::rules::postgres::object::{self, one_step};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::references;
use crate::rules::postgres::words::Words;

const NOTES: &str = "The server notes it in its catalog only.";

/// A table that has a column of the type, or of one made of it.
fn user(rule: &Rule<'_>, name: &Name) -> Option<String> {
    let tables = &rule.catalog.schema.tables;
    let of_table = tables.iter().find(|(_, table)| {
        table.columns.iter().any(|column| references::mentions_type(&column.data_type, &name.name))
    });
    let mut others = rule.catalog.objects("type").filter(|(key, _)| **key != name.key());
    let other = others.find(|(_, text)| references::mentions_type(text, &name.name));
    of_table.map(|(key, _)| format!("table {key}")).or_else(|| other.map(|(key, _)| format!("type {key}")))
}

fn refuse_used(rule: &Rule<'_>, name: &Name, refusal: impl Fn(String) -> Refused) -> Result<(), Refused> {
    if !rule.catalog.is_complete {
        return Err(refusal!(UnknownTypeUsers(name)));
    }
    user(rule, name).map(refusal).map_or(Ok(()), Err)
}

/// The words behind ALTER DOMAIN and its name.
pub(crate) fn domain(rule: &mut Rule<'_>, name: &Name, mut words: Words) -> Planned {
    if words.words(&["ADD", "CONSTRAINT"]) {
        return added(rule, name, words);
    }
    let of_constraint = |verb: &str, constraint: String| {
        let back = rule.statement.revert_or(refusal!(UnknownDomainConstraint(constraint)))?;
        Ok::<_, Refused>((format!("{verb} CONSTRAINT {}", q(&constraint)), back))
    };
    let alter = |change: &str| format!("ALTER DOMAIN {} {change}", name.sql());
    let upper = words.text().to_uppercase();
    let (change, back) = if words.words(&["DROP", "CONSTRAINT"]) {
        words.words(&["IF", "EXISTS"]);
        of_constraint("DROP", words.ident()?)?
    } else if words.words(&["RENAME", "CONSTRAINT"]) {
        let (from, to) = words.renaming()?;
        let rename = |from: &str, to: &str| format!("RENAME CONSTRAINT {} TO {}", q(from), q(to));
        (rename(&from, &to), Some(vec![alter(&rename(&to, &from))]))
    } else if words.words(&["VALIDATE", "CONSTRAINT"]) {
        refuse_used(rule, name, |user| refusal!(ValidateUsedDomain(user, name)))?;
        of_constraint("VALIDATE", words.ident()?)?
    } else if words.words(&["SET", "NOT", "NULL"]) {
        refuse_used(rule, name, |user| refusal!(NotNullOnUsedDomain(user, name)))?;
        ("SET NOT NULL".to_owned(), Some(vec![alter("DROP NOT NULL")]))
    } else if words.words(&["DROP", "NOT", "NULL"]) {
        let is_unused = rule.catalog.is_complete && user(rule, name).is_none();
        let back = if is_unused {
            Some(vec![alter("SET NOT NULL")])
        } else {
            rule.statement.revert_or(Refused::UnknownDomain)?
        };
        ("DROP NOT NULL".to_owned(), back)
    } else if upper.starts_with("SET DEFAULT ") || upper == "DROP DEFAULT" {
        (words.text(), rule.statement.revert_or(Refused::UnknownDomain)?)
    } else {
        return Err(Unreadable);
    };
    one_step(format!("domain {name}"), alter(&change), back, NOTES)
}

fn added(rule: &mut Rule<'_>, name: &Name, mut words: Words) -> Planned {
    let constraint = words.ident()?;
    let definition = words.text();
    let is_not_valid = definition.to_uppercase().ends_with(" NOT VALID");
    if !is_not_valid {
        refuse_used(rule, name, |user| refusal!(CheckOnUsedDomain(user, name)))?;
    }
    if let Some(known) = rule.object("type", &name.key()) {
        object::put(rule, "type", &name.key(), format!("{known} {constraint} {definition}"));
    }
    let alter = |change: &str| format!("ALTER DOMAIN {} {change} CONSTRAINT {}", name.sql(), q(&constraint));
    let forward = format!("{} {definition}", alter("ADD"));
    Ok(one_step(format!("{constraint} of domain {name}"), forward, alter("DROP"), NOTES)?
        .with_hazards(is_not_valid.then(|| hazard!(ViolationsFail(constraint)))))
}

/// The words behind ALTER TYPE and its name.
pub(crate) fn composite(rule: &mut Rule<'_>, name: &Name, mut words: Words) -> Planned {
    let key = name.key();
    let alter = |change: &str| format!("ALTER TYPE {} {change}", name.sql());
    if words.words(&["ADD", "ATTRIBUTE"]) {
        let attribute = words.ident()?;
        let definition = words.text();
        if definition.contains(',') && !definition.contains('(') {
            return Err(Unreadable);
        }
        let forward = alter(&format!("ADD ATTRIBUTE {} {definition}", q(&attribute)));
        let back = vec![alter(&format!("DROP ATTRIBUTE {}", q(&attribute)))];
        return Ok(one_step(format!("attribute {attribute} of {key}"), forward, back, NOTES)?
            .with_hazard(hazard!(RowNeedsAttribute(key)))
            .with_hazard(hazard!(RollbackDropsAttribute(attribute))));
    }
    if words.words(&["RENAME", "ATTRIBUTE"]) {
        let (from, to) = words.renaming()?;
        let rename = |from: &str, to: &str| alter(&format!("RENAME ATTRIBUTE {} TO {}", q(from), q(to)));
        let what = format!("attribute {from} of {key}");
        let step = step(format!("rename {what}"), Phase::Contract, rename(&from, &to), rename(&to, &from))
            .why("No client is left that says the old name.");
        return Ok(anywhere(vec![removal::do_without(what), step.restored_at_once()]));
    }
    if words.words(&["DROP", "ATTRIBUTE"]) {
        words.words(&["IF", "EXISTS"]);
        let attribute = words.ident()?;
        let forward = alter(&format!("DROP ATTRIBUTE {}", q(&attribute)));
        return Ok(object::dropping(rule, &format!("attribute {attribute} of {key}"), forward, None));
    }
    if words.words(&["ALTER", "ATTRIBUTE"]) {
        return Err(refusal!(AlterAttribute(key)));
    }
    Err(Unreadable)
}
