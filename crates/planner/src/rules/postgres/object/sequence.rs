//! CREATE, ALTER and DROP SEQUENCE.

use crate::catalog::postgres::Sequence;
use crate::rules::postgres::column::types;
use crate::rules::postgres::object;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::{Words, significant};
use sqlparser::ast::DataType;

pub(crate) fn create(
    rule: &mut Rule<'_>,
    written: &ObjectName,
    of: Option<&DataType>,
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
    let data_type = of.map_or_else(|| "bigint".to_owned(), |of| types::printed(rule.catalog, of));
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
    let key = name.key();
    // Only one that this change made can be restored: of others it is not known where they stand.
    let was = rule.catalog.sequence(&key).filter(|_| rule.catalog.is_object_created_here("sequence", &key));
    let back =
        was.map(|was| vec![format!("CREATE SEQUENCE {} AS {} {}", name.sql(), was.data_type, was.options())]);
    object::drop_if_there(rule, ("sequence", &key), if_exists, |rule, _| {
        Ok(object::dropping_known(rule, "sequence", &key, format!("DROP SEQUENCE {}", name.sql()), back))
    })
}

/// What a sequence counts by, and to whom it belongs.
pub(crate) fn alter(rule: &mut Rule<'_>, name: &Name, change: &str) -> Planned {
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
    let is_type_only = matches!(upper.split_whitespace().collect::<Vec<_>>()[..], ["AS", _]);
    Ok(anywhere(vec![step])
        .can_follow_release_if(is_type_only)
        .with_hazards(is_restart.then(|| hazard!(SequenceRestarts(key)))))
}
