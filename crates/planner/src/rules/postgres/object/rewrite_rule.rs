//! CREATE RULE and DROP RULE: what the server makes of clients' statements before it runs them.

use crate::fold::postgres as fold;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::object;
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::wording::{notice, refusal};
use lockstep_core::facts::ObjectKind;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::TableObject;

pub(crate) fn create(rule: &mut RuleContext<'_>, created: &TableObject) -> Planned {
    let (name, found) = (&created.name, rule.table_of(created)?);
    if !found.is_new {
        return Err(refusal!(RuleOnUsedTable { name, table: found }));
    }
    fold::trigger::attach(rule.catalog, ObjectKind::Rule, created, &rule.statement.sql);
    let drop = found.name.on_table("DROP RULE", name);
    let step = found.ddl(format!("create rule {name} on {found}"), Phase::Expand, rule.sql(), drop);
    Ok(anywhere(vec![step.why("The table is new, so no client is blocked.")]))
}

pub(crate) fn drop(rule: &mut RuleContext<'_>, dropped: &TableObject, if_exists: bool) -> Planned {
    let (name, found) = (&dropped.name, rule.table_of(dropped)?);
    let (key, drop) = (format!("{name} of {found}"), found.name.on_table("DROP RULE", name));
    let back = match fold::trigger::drop_rule(rule.catalog, dropped) {
        Some(definition) => Some(vec![definition.trim_end().trim_end_matches(';').to_owned()]),
        None if if_exists && rule.catalog.is_complete => {
            return Ok(nothing_at_all(notice!(Absent { kind: "rule", name: key })));
        }
        None => rule.revert_of("rule", &key)?,
    };
    Ok(object::locking(object::dropping_known(rule, "rule", &key, drop, back), &found.name))
}
