//! Policies of row security.

use crate::catalog::derive;
use crate::catalog::policy::{Policy, option};
use crate::name::quote;
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::object::{self, NOTED};
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::wording::{Hazard, notice};
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{AlterPolicy, CreatePolicy, TableObject};

fn reference(found: &TableInfo, policy: &str) -> ObjectRef {
    ObjectRef::part(ObjectKind::Policy, &found.name.key(), policy)
}

pub(crate) fn create(rule: &mut RuleContext<'_>, create: &CreatePolicy) -> Planned {
    let (policy, found) = (&create.policy.name, rule.table_of(&create.policy)?);
    rule.table_mut(&found).options.insert(option(policy), create.clauses.clone());
    rule.catalog.bind(reference(&found, policy));

    let forward = create.sql.clone();
    let revert = found.name.on_table("DROP POLICY", policy);
    let step = found.ddl(format!("policy {policy} of {found}"), Phase::Expand, forward, revert).why(NOTED);
    Ok(anywhere(vec![step.makes("policy", policy, Some(&found.name.key()))]).with_hazard(Hazard::OtherRowsVisible))
}

pub(crate) fn drop(rule: &mut RuleContext<'_>, dropped: &TableObject, if_exists: bool) -> Planned {
    let (policy, found) = (&dropped.name, rule.table_of(dropped)?);
    if rule.table_mut(&found).options.remove(&option(policy)).is_none() && if_exists {
        return Ok(nothing_at_all(notice!(Absent { kind: "policy", name: format!("{policy} of {found}") })));
    }
    let drop = found.name.on_table("DROP POLICY", policy);
    let drafts = object::dropping(rule, format!("policy {policy} of {found}"), drop, None);
    Ok(object::locking(drafts, &found.name).drop_object("policy", policy, Some(&found.name.key())))
}

pub(crate) fn alter(rule: &mut RuleContext<'_>, alter: &AlterPolicy) -> Planned {
    let (policy, found) = (&alter.policy.name, rule.table_of(&alter.policy)?);
    let forward = found.name.on_table("ALTER POLICY", policy) + &alter.change_sql;
    let revert = if let Some(to) = &alter.new_name {
        rule.catalog.renaming(&reference(&found, policy), &reference(&found, to), |catalog| {
            let options = &mut catalog.schema.tables.entry(found.name.key()).or_default().options;
            options.remove(&option(policy)).map(|definition| options.insert(option(to), definition));
        });
        Some(vec![format!("{} RENAME TO {}", found.name.on_table("ALTER POLICY", to), quote(policy))])
    } else {
        replace_conditions(rule, &found, policy, Policy::of(&alter.change_sql));
        rule.revert_of("policy", policy)?
    };
    let step = found.ddl(format!("policy {policy} of {found}"), Phase::Expand, forward, revert).why(NOTED);
    Ok(anywhere(vec![step]).with_hazard(Hazard::OtherRowsVisible))
}

/// Gives a policy of the catalog the conditions that ALTER POLICY has.
fn replace_conditions(rule: &mut RuleContext<'_>, found: &TableInfo, policy: &str, given: Policy) {
    let (object, known) = (reference(found, policy), found.table.options.get(&option(policy)));
    let Some(old) = known.filter(|_| given.conditions().next().is_some()) else { return };
    let derived = |definition: &str| derive::uses(rule.catalog, &object, definition);

    let Policy { head, using, check } = Policy::of(old);
    let new = Policy { head, using: given.using.or(using), check: given.check.or(check) }.to_string();
    let mut uses = derived(&new);
    // The old text may have names from before a rename. What it does not explain may belong to a condition that stays.
    uses.extend(rule.catalog.uses(&object).difference(&derived(old)).cloned());

    rule.table_mut(found).options.insert(option(policy), new);
    rule.catalog.bind_to(object, uses);
}
