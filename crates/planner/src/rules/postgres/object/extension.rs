//! CREATE EXTENSION and DROP EXTENSION.

use crate::name::{self, quote as q};
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::object;
use crate::rules::rule::{Planned, nothing_at_all};
use crate::wording::{Hazard, hazard};
use sqlparser::ast::{CreateExtension, DropExtension};

pub(crate) fn create(rule: &mut Rule<'_>, create: &CreateExtension) -> Planned {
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

pub(crate) fn drop(rule: &mut Rule<'_>, dropped: &DropExtension) -> Planned {
    let one = |name: String| {
        object::drop_if_there(rule, ("extension", &name), dropped.if_exists, |rule, schema| {
            let back = schema.map(|schema| vec![format!("CREATE EXTENSION {} WITH SCHEMA {schema}", q(&name))]);
            Ok(object::dropping(rule, &format!("extension {name}"), format!("DROP EXTENSION {}", q(&name)), back))
        })
    };
    dropped.names.iter().map(name::meant).map(one).collect()
}
