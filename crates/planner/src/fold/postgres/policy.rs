//! Policies of row security.

use crate::catalog::policy::{Policy, option};
use crate::catalog::{Catalog, derive};
use crate::fold::postgres::lookup::table_mut;
use crate::fold::postgres::name::Name;
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_sql::postgres::{AlterPolicy, CreatePolicy};

fn reference(table: &Name, policy: &str) -> ObjectRef {
    ObjectRef::part(ObjectKind::Policy, &table.key(), policy)
}

pub(crate) fn create(catalog: &mut Catalog, table: &Name, create: &CreatePolicy) {
    table_mut(catalog, table).options.insert(option(&create.policy.name), create.clauses.clone());
    catalog.bind(reference(table, &create.policy.name));
}

/// False if the table has no such policy.
pub(crate) fn drop(catalog: &mut Catalog, table: &Name, policy: &str) -> bool {
    table_mut(catalog, table).options.remove(&option(policy)).is_some()
}

pub(crate) fn alter(catalog: &mut Catalog, table: &Name, alter: &AlterPolicy) {
    let policy = &alter.policy.name;
    let Some(to) = &alter.new_name else {
        return replace_conditions(catalog, table, policy, Policy::of(&alter.change_sql));
    };
    catalog.renaming(&reference(table, policy), &reference(table, to), |catalog| {
        let options = &mut table_mut(catalog, table).options;
        options.remove(&option(policy)).map(|definition| options.insert(option(to), definition));
    });
}

/// Gives a policy of the catalog the conditions that ALTER POLICY has.
fn replace_conditions(catalog: &mut Catalog, table: &Name, policy: &str, given: Policy) {
    let (object, known) =
        (reference(table, policy), table_mut(catalog, table).options.get(&option(policy)).cloned());
    let Some(old) = known.filter(|_| given.conditions().next().is_some()) else { return };
    let derived = |definition: &str| derive::uses(catalog, &object, definition);

    let Policy { head, using, check } = Policy::of(&old);
    let new = Policy { head, using: given.using.or(using), check: given.check.or(check) }.to_string();
    let mut uses = derived(&new);
    // The old text may have names from before a rename. What it does not explain may belong to a condition that stays.
    uses.extend(catalog.uses(&object).difference(&derived(&old)).cloned());

    table_mut(catalog, table).options.insert(option(policy), new);
    catalog.bind_to(object, uses);
}
