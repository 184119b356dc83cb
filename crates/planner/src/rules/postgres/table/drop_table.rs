//! DROP TABLE: first nobody must need it, then it is hidden, then it goes.

use crate::catalog::Known;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::name;
use crate::rules::postgres::constraint::{drop_constraint, foreign_key};
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::{dependents, users};
use crate::rules::rule::{Planned, nothing};
use crate::rules::strategy::removal;
use crate::wording::{Refused, notice, refusal};

/// One of the tables that a statement drops `together`.
pub(crate) fn plan(rule: &mut RuleContext<'_>, old: &Object, together: &[Name], cascade: bool) -> Planned {
    let name = &old.name;
    if old.is_optional && rule.lacks_table(name) {
        return Ok(nothing(name, notice!(Absent { kind: "table", name })));
    }
    let mut found = match rule.catalog.table(&name.key()) {
        // What is dropped need not be known: nothing of it stays.
        Known::Unknown => rule.assumed(name.clone()),
        _ => rule.found(name.clone())?,
    };
    refuse_dependents(rule, name, together, cascade)?;
    let hazards = dependents::functions_on(rule, name, together)?;
    let hidden = name.beside(&name::own("dropped", &[&name.schema, &name.name]));
    let (hide, show) = (name.alter_part("RENAME TO", &hidden.name), hidden.alter_part("RENAME TO", &name.name));
    let (parents, precondition) =
        (foreign_key::targets(&found.table), Some(dependents::tables_are_free(together, name)));
    let names_on_it = Vec::from_iter(found.table.indexes.keys().chain(found.table.constraints.keys()).cloned());
    let detach = drop_constraint::before_hiding(rule, &mut found, None);
    Ok(removal::DropTable { hidden, hide, show, parents, precondition, detach, hazards }
        .plan(rule, &found)
        .freeing(names_on_it))
}

fn refuse_dependents(
    rule: &RuleContext<'_>,
    name: &Name,
    together: &[Name],
    cascade: bool,
) -> Result<(), Refused> {
    let keys = foreign_key::pointing_at(rule.catalog, name, |_| true);
    if let Some(key) = keys.iter().find(|key| !together.contains(&key.of)) {
        return Err(refusal!(DropParent {
            key: key.name,
            child: key.of,
            table: name,
            statement: key.of.drop_constraint(&key.name)
        }));
    }
    if let Some(user) = users::of_relation(rule.catalog, name, together) {
        return Err(refusal!(DropUsed { user, name }));
    }
    if cascade && !rule.catalog.is_complete {
        return Err(refusal!(Cascade { name }));
    }
    Ok(())
}
