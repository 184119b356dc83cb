//! Sequences, schemas, extensions, comments, policies.

use crate::catalog::postgres::Sequence;
use crate::draft::step;
use crate::name::{self, quote as q};
use crate::rules::postgres::column::types;
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::lock::SHARE_UPDATE_EXCLUSIVE;
use crate::rules::postgres::table_name::{Name, as_printed};
use crate::rules::postgres::words::{Words, significant};
use crate::rules::postgres::{notes, object};
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::step::{Action, Phase};
use sqlparser::ast::{CommentObject, CreateExtension, DataType, DropExtension, ObjectName, SchemaName};

pub(crate) fn create_sequence(
    rule: &mut Rule<'_>,
    written: &ObjectName,
    data_type: Option<&DataType>,
    if_not_exists: bool,
) -> Planned {
    let name = Name::of(written)?;
    let key = name.key();
    if if_not_exists && rule.object("sequence", &key).is_some() {
        return Ok(nothing_at_all(hazard!(Present("sequence", key))));
    }
    object::refuse_known(rule, "sequence", &key)?;
    let sql =
        object::qualified(&rule.statement.sql, "SEQUENCE", written, &name)?.replacen("IF NOT EXISTS ", "", 1);
    let data_type =
        data_type.map_or_else(|| "bigint".to_owned(), |data_type| types::printed(rule.catalog, data_type));
    let tokens = significant(&sql);
    let mut options = Words::new(&tokens);
    options.words(&["CREATE", "SEQUENCE"]);
    options.name()?;
    // What is not understood is not known.
    let definition = Sequence::plain(&data_type).altered(&options.text()).unwrap_or_default();
    object::put(rule, "sequence", &key, definition);
    Ok(object::creating("sequence", &key, &name.sql(), sql))
}

pub(crate) fn drop_sequence(rule: &mut Rule<'_>, written: &ObjectName, if_exists: bool) -> Planned {
    let name = Name::of(written)?;
    let (key, back) = (name.key(), made_again(rule, &name));
    object::drop_if_there(rule, ("sequence", &key), if_exists, |rule, _| {
        let forward = format!("DROP SEQUENCE {}", name.sql());
        Ok(object::dropping_known(rule, ("sequence", &key), &format!("sequence {key}"), forward, back))
    })
}

/// A sequence that the same change made, once more: of others it is not known where they stand.
fn made_again(rule: &Rule<'_>, name: &Name) -> Option<Vec<String>> {
    let key = name.key();
    let was = rule.catalog.sequence(&key).filter(|_| rule.catalog.is_object_created_here("sequence", &key))?;
    Some(vec![format!("CREATE SEQUENCE {} AS {} {}", name.sql(), was.data_type, was.options())])
}

pub(crate) fn create_schema(rule: &mut Rule<'_>, written: &SchemaName, if_not_exists: bool) -> Planned {
    let SchemaName::Simple(written) = written else {
        return Err(Refused::SchemaOfRole);
    };
    let schema = name::parts(written).pop().unwrap_or_default();
    let key = as_printed(&schema);
    if if_not_exists && rule.object("schema", &key).is_some() {
        return Ok(nothing_at_all(hazard!(Present("schema", key))));
    }
    object::refuse_known(rule, "schema", &key)?;
    object::put(rule, "schema", &key, String::new());
    Ok(object::creating("schema", &key, &q(&schema), format!("CREATE SCHEMA {}", q(&schema))))
}

pub(crate) fn drop_schema(rule: &mut Rule<'_>, written: &ObjectName, if_exists: bool, cascade: bool) -> Planned {
    let schema = name::parts(written).pop().unwrap_or_default();
    let key = as_printed(&schema);
    if cascade {
        return Err(refusal!(CascadeOfSchema(key)));
    }
    object::drop_if_there(rule, ("schema", &key), if_exists, |rule, _| {
        let back = Some(vec![format!("CREATE SCHEMA {}", q(&schema))]);
        Ok(object::dropping(rule, &format!("schema {key}"), format!("DROP SCHEMA {}", q(&schema)), back))
    })
}

pub(crate) fn create_extension(rule: &mut Rule<'_>, create: &CreateExtension) -> Planned {
    let name = name::meant(&create.name);
    if create.if_not_exists && rule.object("extension", &name).is_some() {
        return Ok(nothing_at_all(hazard!(Present("extension", name))));
    }
    object::refuse_known(rule, "extension", &name)?;
    let schema = create.schema.as_ref().map_or_else(|| "public".to_owned(), name::meant);
    let mut plain = create.clone();
    plain.if_not_exists = false;
    object::put(rule, "extension", &name, schema);
    Ok(object::creating("extension", &name, &q(&name), plain.to_string()).with_hazard(Hazard::ExtensionFiles))
}

pub(crate) fn drop_extension(rule: &mut Rule<'_>, dropped: &DropExtension) -> Planned {
    let one = |name: String| {
        object::drop_if_there(rule, ("extension", &name), dropped.if_exists, |rule, schema| {
            let back = schema.map(|schema| vec![format!("CREATE EXTENSION {} WITH SCHEMA {schema}", q(&name))]);
            Ok(object::dropping(rule, &format!("extension {name}"), format!("DROP EXTENSION {}", q(&name)), back))
        })
    };
    dropped.names.iter().map(name::meant).map(one).collect()
}

/// COMMENT ON a table, or what the parser knows beside it.
pub(crate) fn comment(rule: &mut Rule<'_>, kind: CommentObject, on: &ObjectName) -> Planned {
    let mut table = on.clone();
    if kind == CommentObject::Column {
        table.0.pop();
    }
    let is_of_table = matches!(kind, CommentObject::Table | CommentObject::Column);
    remark(rule, if is_of_table { Some(Name::of(&table)?) } else { None })
}

/// A remark for people: nothing depends on it.
pub(crate) fn remark(rule: &mut Rule<'_>, table: Option<Name>) -> Planned {
    let sql = rule.statement.sql.clone();
    let kind = sql.split_whitespace().nth(2).unwrap_or_default();
    // What belongs to the whole server is not noted in one of its databases.
    let is_shared = ["database", "role", "tablespace"].iter().any(|shared| kind.eq_ignore_ascii_case(shared));
    let is_new = table.as_ref().is_some_and(|table| rule.catalog.is_created_here(&table.key()));
    let (forward, revert) = match (is_new || is_shared, rule.statement.directed_revert()) {
        (_, Some(reverts)) => (vec![sql], Some(reverts)),
        (true, None) => (vec![sql], None),
        (false, None) => {
            let (forward, revert) = notes::comment(rule, &sql);
            (forward, Some(revert))
        }
    };
    let is_left = revert.is_none() && is_shared;
    let mut step =
        step("comment", Phase::Expand, forward, revert).why("A remark for people: it changes nothing else.");
    step.step.revert.get_or_insert(Action::Nothing);
    Ok(anywhere(vec![step.holds_all(table, SHARE_UPDATE_EXCLUSIVE)])
        .with_hazards(is_left.then_some(Hazard::RollbackKeepsComment)))
}
