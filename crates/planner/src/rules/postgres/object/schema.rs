//! CREATE and DROP of schemas and extensions.

use crate::rules::postgres::object;
use crate::rules::postgres::prelude::*;
use sqlparser::ast::{CreateExtension, DropExtension, SchemaName};

pub(crate) fn create(rule: &mut Rule<'_>, written: &SchemaName, if_not_exists: bool) -> Planned {
    let SchemaName::Simple(written) = written else { return Err(Refused::SchemaOfRole) };
    let schema = name::parts(written).pop().unwrap_or_default();
    let key = as_printed(&schema);
    if if_not_exists && rule.object("schema", &key).is_some() {
        return Ok(nothing_at_all(hazard!(Present("schema", key))));
    }
    object::refuse_known(rule, "schema", &key)?;
    object::put(rule, "schema", &key, String::new());
    Ok(object::creating("schema", &key, &q(&schema), format!("CREATE SCHEMA {}", q(&schema))))
}

pub(crate) fn drop(rule: &mut Rule<'_>, written: &ObjectName, if_exists: bool, cascade: bool) -> Planned {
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
    let plain = CreateExtension { if_not_exists: false, ..create.clone() };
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
