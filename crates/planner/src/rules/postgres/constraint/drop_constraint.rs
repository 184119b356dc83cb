//! DROP CONSTRAINT: quick, and it asks nothing of anybody; taking it back goes the careful way.

use crate::catalog::Catalog;
use crate::catalog::postgres::{Checking, is_temporal_key};
use crate::draft::{Draft, one_by_one};
use crate::fold::postgres::foreign_key::{ForeignKey, target_of};
use crate::fold::postgres::lookup::is_key;
use crate::fold::postgres::partitioned::{self, Part};
use crate::fold::postgres::{self as fold};
use crate::rules::postgres::constraint::{self, foreign_key, not_null_constraint, replace_key};
use crate::rules::postgres::dependents;
use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, NOTED_REACH, RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo,
};
use crate::rules::postgres::index::build::concurrently;
use crate::rules::postgres::node_partitions::Parts;
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::removal;
use crate::wording::{Hazard, hazard, refusal};
use lockstep_core::schema::{Constraint, ConstraintKind};
use lockstep_core::step::Phase;

pub(crate) fn plan(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    name: &str,
    if_exists: bool,
    cascade: bool,
) -> Planned {
    if fold::not_null::may_be(rule.target, rule.catalog, &found.name, name) {
        return Ok(not_null_constraint::drop(rule, found, name, if_exists));
    }
    let known = found.constraint(name)?.clone();
    // No step says CASCADE. Nothing can depend on a check or a foreign key.
    if cascade && is_key(&known) {
        return Err(refusal!(Cascade { name }));
    }
    dependents::refuse_identity(found, name)?;
    let is_replaced = replace_key::postpone(rule, found, &(name.to_owned(), known.clone()));
    // `explain` names it for the step of a unique constraint.
    let stays = (is_replaced || known.kind == ConstraintKind::PrimaryKey)
        && !found.is_new
        && replace_key::rejects_more(rule, found, &known);
    let steps = if is_replaced {
        Vec::new()
    } else {
        let step = dropped(rule.catalog, found, name, &known);
        fold::constraint::drop(rule.catalog, &found.name, NOTED_REACH, name, false)?;
        vec![if found.is_new { step.at_once() } else { step }]
    };

    // A foreign key needs this key, unless another one has the same columns.
    let alike = found.table.constraints.values().filter(|other| is_key(other) && other.columns == known.columns);
    if is_key(&known) && alike.count() == 1 {
        foreign_key::refuse_relying(rule, found, &known.columns, name)?;
    }
    let acts = ForeignKey::of(&known).is_some_and(|key| key.has_actions()) && !found.is_new;
    Ok(on(found, steps)
        .freeing([name.to_owned()])
        .with_hazards(acts.then(|| hazard!(KeyActionsStop { name })))
        .of_index(found.dropping(name, true).filter(|_| known.kind == ConstraintKind::Unique))
        .with_hazards(stays.then_some(Hazard::UniqueUntilDropped))
        .with_hazard(hazard!(ViolationsBlockRollback { name }))
        .with_hazards((is_key(&known) && !found.is_new).then(|| hazard!(OnConflictFails { name }))))
}

/// The step that drops it.
pub(crate) fn dropped(catalog: &Catalog, found: &TableInfo, name: &str, known: &Constraint) -> Draft {
    let forward = vec![found.name.drop_constraint(name)];
    let phase = if is_key(known) { Phase::Contract } else { Phase::Expand };
    let mut step = found
        .ddl(format!("drop constraint {name} of {found}"), phase, forward, None)
        .drops_object("constraint", name, Some(&found.name.key()))
        .why("Dropping a constraint does not scan the table.");
    step.parent = target_of(known).map(|target| target.key());
    step.key_rules = foreign_key::rules(&known.definition);
    if known.kind == ConstraintKind::PrimaryKey && !found.is_new {
        step.require([dependents::key_is_unpublished(found)]);
    }
    step.reverted_by(one_by_one(back(catalog, found, name, known))).holds_all(target_of(known), ACCESS_EXCLUSIVE)
}

/// See [`removal::detach`]. What a rollback could not restore online stays.
pub(crate) fn before_hiding(rule: &RuleContext<'_>, found: &mut TableInfo, column: Option<&str>) -> Vec<Draft> {
    if found.is_in_partition_tree() {
        return Vec::new();
    }
    removal::detach(rule, found, column, |found, name| {
        dependents::refuse_identity(found, name).ok()?;
        if let Some(known) = found.table.constraints.get(name) {
            let has_target = target_of(known).is_none_or(|target| rule.has_table(target));
            let is_built_online = known.kind != ConstraintKind::Exclusion && !is_temporal_key(&known.definition);
            return (has_target && is_built_online).then(|| dropped(rule.catalog, found, name, known));
        }
        let drop = format!("DROP INDEX CONCURRENTLY {}", found.name.beside(name).sql());
        let build = concurrently(&found.table.indexes.get(name)?.definition);
        Some(Draft::autocommit(name, Phase::Contract, drop, build).holds(found, SHARE_UPDATE_EXCLUSIVE))
    })
}

/// The step that adds a constraint by [`back`].
pub(crate) fn added_online(catalog: &Catalog, found: &TableInfo, name: &str, constraint: &Constraint) -> Draft {
    let (add, mut revert) = (back(catalog, found, name, constraint), vec![found.name.drop_constraint(name)]);
    // Left by work that stopped half-way.
    let mut parts = match Parts::of_constraint(catalog, &found.name, name, constraint) {
        Some(of_node) => {
            revert.extend(of_node.drop_unattached());
            Vec::new()
        }
        None => partitioned::all_parts(catalog, &found.name, name, constraint),
    };
    revert.extend(parts.iter().map(|part| part.table.alter_part("DROP CONSTRAINT IF EXISTS", &part.name)));
    if is_key(constraint) {
        parts.push(Part { table: found.name.clone(), name: name.to_owned() });
        revert.extend(
            parts
                .iter()
                .map(|part| format!("DROP INDEX CONCURRENTLY IF EXISTS {}", part.table.beside(&part.name).sql())),
        );
    }
    let step = Draft::autocommit(format!("add constraint {name} to {found}"), Phase::Validate, add, revert)
        .adding(format!("constraint {name} of {found}"));
    // Made or dropped, a foreign key comes and goes with triggers on the table that it points at.
    step.holds(found, ACCESS_EXCLUSIVE).holds_all(target_of(constraint), ACCESS_EXCLUSIVE)
}

/// The statements that bring a constraint back without a lock across a scan.
pub(crate) fn back(catalog: &Catalog, found: &TableInfo, name: &str, known: &Constraint) -> Vec<String> {
    match known.kind {
        _ if partitioned::has_parts(catalog, &found.name, known) && Checking::of(&known.definition).is_valid => {
            if let Some(of_node) = Parts::of_constraint(catalog, &found.name, name, known) {
                return vec![of_node.add(known), found.name.add_constraint(name, &known.definition)];
            }
            let parts = partitioned::parts(catalog, &found.name, name, known).into_iter();
            let of_parts =
                parts.flat_map(|part| back(catalog, &TableInfo::unknown(part.table), &part.name, known));
            of_parts.chain([found.name.add_constraint(name, &known.definition)]).collect()
        }
        ConstraintKind::Check | ConstraintKind::ForeignKey if Checking::of(&known.definition).is_valid => vec![
            found.name.add_constraint(name, format!("{} NOT VALID", known.definition)),
            found.name.alter_part("VALIDATE CONSTRAINT", name),
        ],
        ConstraintKind::PrimaryKey | ConstraintKind::Unique if !is_temporal_key(&known.definition) => {
            constraint::key_statements(found, name, name, &known.definition).to_vec()
        }
        _ => vec![found.name.add_constraint(name, &known.definition)],
    }
}
