//! Policies of row security.

use crate::fold::postgres as fold;
use crate::name::quote;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::object::{self, NOTED};
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::wording::{Hazard, notice};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{AlterPolicy, CreatePolicy, TableObject};

pub(crate) fn create(rule: &mut RuleContext<'_>, create: &CreatePolicy) -> Planned {
    let (policy, found) = (&create.policy.name, rule.table_of(&create.policy)?);
    fold::policy::create(rule.catalog, &found.name, create);

    let forward = create.sql.clone();
    let revert = found.name.on_table("DROP POLICY", policy);
    let step = found.ddl(format!("create policy {policy} on {found}"), Phase::Expand, forward, revert).why(NOTED);
    Ok(anywhere(vec![step.makes("policy", policy, Some(&found.name.key()))]).with_hazard(Hazard::OtherRowsVisible))
}

pub(crate) fn drop(rule: &mut RuleContext<'_>, dropped: &TableObject, if_exists: bool) -> Planned {
    let (policy, found) = (&dropped.name, rule.table_of(dropped)?);
    if !fold::policy::drop(rule.catalog, &found.name, policy) && if_exists {
        return Ok(nothing_at_all(notice!(Absent { kind: "policy", name: format!("{policy} of {found}") })));
    }
    let drop = found.name.on_table("DROP POLICY", policy);
    let drafts = object::dropping(rule, format!("policy {policy} of {found}"), drop, None);
    Ok(object::locking(drafts, &found.name).drop_object("policy", policy, Some(&found.name.key())))
}

pub(crate) fn alter(rule: &mut RuleContext<'_>, alter: &AlterPolicy) -> Planned {
    let (policy, found) = (&alter.policy.name, rule.table_of(&alter.policy)?);
    fold::policy::alter(rule.catalog, &found.name, alter);
    let forward = found.name.on_table("ALTER POLICY", policy) + &alter.change_sql;
    let revert = if let Some(to) = &alter.new_name {
        Some(vec![format!("{} RENAME TO {}", found.name.on_table("ALTER POLICY", to), quote(policy))])
    } else {
        rule.revert_of("policy", policy)?
    };
    let step = found.ddl(format!("alter policy {policy} of {found}"), Phase::Expand, forward, revert).why(NOTED);
    Ok(anywhere(vec![step]).with_hazard(Hazard::OtherRowsVisible))
}
