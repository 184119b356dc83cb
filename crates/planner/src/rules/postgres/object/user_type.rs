//! Types and domains.

use crate::rules::postgres::column::types;
use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::prelude::*;
use sqlparser::ast::{AlterType, AlterTypeOperation, CreateDomain, UserDefinedTypeRepresentation};

pub(crate) fn create(
    rule: &mut Rule<'_>,
    written: &ObjectName,
    representation: Option<&UserDefinedTypeRepresentation>,
) -> Planned {
    let name = Name::of(written)?;
    let key = name.key();
    object::refuse_known(rule, "type", &key)?;
    let definition = match representation {
        Some(UserDefinedTypeRepresentation::Enum { labels }) => {
            format!("enum {}", joined(labels, ", ", |label| literal(&label.value)))
        }
        Some(other) => format!("composite {other}"),
        None => "shell".to_owned(),
    };
    let sql = object::qualified(&rule.statement.sql, "TYPE", written, &name)?;
    object::put(rule, "type", &key, definition);
    Ok(object::creating("type", &key, &name.sql(), sql))
}

pub(crate) fn create_domain(rule: &mut Rule<'_>, create: &CreateDomain) -> Planned {
    let name = Name::of(&create.name)?;
    let key = name.key();
    object::refuse_known(rule, "type", &key)?;
    let sql = object::qualified(&rule.statement.sql, "DOMAIN", &create.name, &name)?;
    let constraints = create.constraints.iter().map(|constraint| format!(" {constraint}")).collect::<String>();
    let default = create.default.as_ref().map(|default| format!(" default {default}")).unwrap_or_default();
    let definition = format!("domain {}{default}{constraints}", types::printed(rule.catalog, &create.data_type));
    object::put(rule, "type", &key, definition);
    Ok(object::creating("domain", &key, &name.sql(), sql))
}

pub(crate) fn alter(rule: &mut Rule<'_>, alter: &AlterType) -> Planned {
    let name = Name::of(&alter.name)?;
    let key = name.key();
    match &alter.operation {
        AlterTypeOperation::AddValue(add) => {
            let old = rule.object("type", &key);
            let value = literal(&add.value.value);
            if rule.catalog.labels(&key).is_some_and(|labels| labels.contains(&&*value)) && add.if_not_exists {
                return Ok(nothing_at_all(hazard!(HasValue(key, value))));
            }
            // The server cannot take a value out of an enum again.
            let reverts = rule.statement.directed_revert();
            let sql = object::qualified(&rule.statement.sql, "TYPE", &alter.name, &name)?;
            if let Some(old) = old {
                // Where it stands among the others does not matter to any rule.
                object::put(rule, "type", &key, format!("{old}, {value}"));
            }
            let step = Draft::autocommit(format!("value {value} of {key}"), Phase::Expand, sql, None)
                .why("A value that nobody writes yet. It counts from its commit on, so it stands alone.")
                .reverted_by(reverts.map(together));
            Ok(anywhere(vec![step]))
        }
        AlterTypeOperation::RenameValue(rename) if rule.catalog.is_object_created_here("type", &key) => {
            let (from, to) = (literal(&rename.from.value), literal(&rename.to.value));
            if let Some(labels) = rule.object("type", &key) {
                object::put(rule, "type", &key, labels.replacen(&from, &to, 1));
            }
            let say = |from: &str, to: &str| format!("ALTER TYPE {} RENAME VALUE {from} TO {to}", name.sql());
            let step = step(format!("value {to} of {key}"), Phase::Expand, say(&from, &to), say(&to, &from));
            Ok(anywhere(vec![object::at_once(step)]))
        }
        AlterTypeOperation::RenameValue(rename) => Err(refusal!(RenameEnumValue(rename.from, key, rename.to))),
        AlterTypeOperation::Rename(rename) => renamed(rule, &name, &name::meant(&rename.new_name)),
    }
}

/// A domain under the old name, whose values are those of the type, until every client says the new one.
fn renamed(rule: &mut Rule<'_>, name: &Name, to: &str) -> Planned {
    let after = name.beside(to);
    object::refuse_known(rule, "type", &after.key())?;
    let (key, is_new) = (name.key(), rule.catalog.is_object_created_here("type", &name.key()));
    let rename = |from: &Name, to: &str| format!("ALTER TYPE {} RENAME TO {}", from.sql(), q(to));
    let make = format!("CREATE DOMAIN {} AS {}", name.sql(), after.sql());
    let unmake = format!("DROP DOMAIN {}", name.sql());
    let (forward, back) = (rename(name, to), rename(&after, &name.name));
    rename_in_catalog(rule, &key, &after.key(), is_new);
    if is_new {
        let step = step(format!("rename type {key}"), Phase::Expand, forward, back);
        return Ok(anywhere(vec![object::at_once(step)]));
    }
    let both = expand(
        format!("rename type {key}, and keep the old name"),
        vec![forward, make.clone()],
        vec![unmake.clone(), back],
        "Columns follow by themselves; whoever casts to the old name casts to a domain over the same values.",
    );
    let dropped = step(format!("drop the old name of type {key}"), Phase::Contract, unmake, make)
        .why("No client is left that says the old name.")
        .restored_at_once();
    Ok(anywhere(vec![both, switch(Phase::SwitchReads, format!("say type {after}")), dropped])
        .with_hazards([hazard!(ArrayNeedsCast(key, after)), hazard!(RollbackDropsTypeName(key))]))
}

/// Columns and their defaults follow a type to its new name.
pub(crate) fn rename_in_catalog(rule: &mut Rule<'_>, from: &str, to: &str, is_new: bool) {
    if let Some(definition) = rule.catalog.drop_object("type", from) {
        rule.catalog.put_object("type", to, definition);
    }
    if is_new {
        rule.catalog.create_object("type", to);
    }
    for column in rule.catalog.schema.tables.values_mut().flat_map(|table| &mut table.columns) {
        let head = column.data_type.strip_suffix("[]").unwrap_or(&column.data_type);
        if head == from {
            column.data_type = column.data_type.replacen(from, to, 1);
        }
        if let Some(default) = &mut column.default {
            *default = default.replace(&format!("::{from}"), &format!("::{to}"));
        }
    }
}

pub(crate) fn drop(rule: &mut Rule<'_>, written: &ObjectName, if_exists: bool, word: &str) -> Planned {
    let name = Name::of(written)?;
    let (key, sql) = (name.key(), name.sql());
    object::drop_if_there(rule, ("type", &key), if_exists, |rule, _| {
        let labels = rule.catalog.labels(&key).map(|labels| labels.join(", "));
        let back = labels.map(|labels| vec![format!("CREATE TYPE {sql} AS ENUM ({labels})")]);
        Ok(object::dropping_known(rule, "type", &key, format!("DROP {word} {sql}"), back))
    })
}
