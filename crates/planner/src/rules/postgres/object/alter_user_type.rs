//! ALTER DOMAIN and ALTER TYPE of composite types. What the server would prove of the rows of all tables that use a domain it proves
//! while writes wait: that is done only where no table uses it.

use crate::draft::{Drafts, step};
use crate::name::quote as q;
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::references;
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::words::Words;
use crate::rules::rule::{Planned, anywhere};
use crate::rules::strategy::removal;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{hazard, refusal};
use lockstep_core::step::Phase;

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

fn one(name: &str, forward: String, revert: Option<Vec<String>>) -> Drafts {
    anywhere(vec![expand(name, forward, revert, NOTES)])
}

/// The words behind ALTER DOMAIN and its name.
pub(crate) fn domain(rule: &mut Rule<'_>, name: &Name, mut words: Words) -> Planned {
    let key = name.key();
    let alter = |change: &str| format!("ALTER DOMAIN {} {change}", name.sql());
    let not_null = |verb: &str| alter(&format!("{verb} NOT NULL"));
    let step = format!("domain {key}");
    if words.words(&["ADD", "CONSTRAINT"]) {
        return added(rule, name, words);
    }
    if words.words(&["DROP", "CONSTRAINT"]) {
        words.words(&["IF", "EXISTS"]);
        let constraint = words.ident()?;
        let back = rule.statement.revert_or(refusal!(UnknownDomainConstraint(constraint)))?;
        return Ok(one(&step, alter(&format!("DROP CONSTRAINT {}", q(&constraint))), back));
    }
    if words.words(&["RENAME", "CONSTRAINT"]) {
        let from = words.ident()?;
        words.word("TO");
        let to = words.ident()?;
        let rename = |from: &str, to: &str| alter(&format!("RENAME CONSTRAINT {} TO {}", q(from), q(to)));
        return Ok(one(&step, rename(&from, &to), Some(vec![rename(&to, &from)])));
    }
    if words.words(&["VALIDATE", "CONSTRAINT"]) {
        refuse_used(rule, name, |user| refusal!(ValidateUsedDomain(user, name)))?;
        let constraint = words.ident()?;
        let back = rule.statement.revert_or(refusal!(UnknownDomainConstraint(constraint)))?;
        return Ok(one(&step, alter(&format!("VALIDATE CONSTRAINT {}", q(&constraint))), back));
    }
    if words.words(&["SET", "NOT", "NULL"]) {
        refuse_used(rule, name, |user| refusal!(NotNullOnUsedDomain(user, name)))?;
        return Ok(one(&step, not_null("SET"), Some(vec![not_null("DROP")])));
    }
    let is_drop = words.words(&["DROP", "NOT", "NULL"]);
    if is_drop && rule.catalog.is_complete && user(rule, name).is_none() {
        return Ok(one(&step, not_null("DROP"), Some(vec![not_null("SET")])));
    }
    let rest = if is_drop { "DROP NOT NULL".to_owned() } else { words.text() };
    let upper = rest.to_uppercase();
    if is_drop || upper.starts_with("SET DEFAULT ") || upper == "DROP DEFAULT" {
        let back = rule.statement.revert_or(Refused::UnknownDomain)?;
        return Ok(one(&step, alter(&rest), back));
    }
    Err(Unreadable)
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
    Ok(one(&format!("{constraint} of domain {name}"), forward, Some(vec![alter("DROP")]))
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
        return Ok(one(&format!("attribute {attribute} of {key}"), forward, Some(back))
            .with_hazard(hazard!(RowNeedsAttribute(key)))
            .with_hazard(hazard!(RollbackDropsAttribute(attribute))));
    }
    if words.words(&["RENAME", "ATTRIBUTE"]) {
        let from = words.ident()?;
        words.word("TO");
        let to = words.ident()?;
        let rename = |from: &str, to: &str| alter(&format!("RENAME ATTRIBUTE {} TO {}", q(from), q(to)));
        let step = step(
            format!("rename attribute {from} of {key}"),
            Phase::Contract,
            rename(&from, &to),
            rename(&to, &from),
        )
        .why("No client is left that says the old name.")
        .restored_at_once();
        let told = removal::do_without(format!("attribute {from} of {key}"));
        return Ok(anywhere(vec![told, step]));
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
