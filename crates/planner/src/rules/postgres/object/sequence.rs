//! CREATE SEQUENCE and DROP SEQUENCE.

use crate::catalog::postgres::Sequence;
use crate::rules::postgres::column::types;
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::object;
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::words::{Words, significant};
use crate::rules::rule::{Planned, nothing_at_all};
use crate::wording::hazard;
use sqlparser::ast::{DataType, ObjectName};

pub(crate) fn create(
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

pub(crate) fn drop(rule: &mut Rule<'_>, written: &ObjectName, if_exists: bool) -> Planned {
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
