//! Partitions: taken in with a proof of their bounds that was made before, let go online.

use crate::catalog::postgres::IndexDefinition;
use crate::catalog::table::Options;
use crate::draft::{Draft, assertion};
use crate::fold::postgres as fold;
use crate::fold::postgres::lookup::children;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{clause, literal};
use crate::name::{self, joined, quote};
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo};
use crate::rules::postgres::sync;
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::removal;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Constraint, ConstraintKind};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{
    self as sql, BoundValues, Expression, ExpressionKind, Literal, PartitionBound, QualifiedName,
};

/// ATTACH PARTITION.
pub(crate) fn attach(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    partition: &QualifiedName,
    bound: &PartitionBound,
) -> Planned {
    let child = rule.found(Name::of(partition))?;
    let attaching =
        |forward, revert| Draft::autocommit(format!("attach partition {child}"), Phase::Validate, forward, revert);
    let step = if child.is_new || child.is_empty_here() {
        let step = attaching(vec![attached(found, &child, &bound.sql)], vec![detached(found, &child)])
            .why("The partition is empty, so no row has to be checked against its bounds.");
        if child.is_new { step } else { step.with_precondition(child.without_rows()) }
    } else {
        refuse_without_indexes(found, &child)?;
        let condition = condition(found, bound).ok_or_else(|| refusal!(UnprovableBound { bound: bound.sql }))?;
        let name = format!("every row of {child} is within its bounds");
        attaching(
            proven(found, &child, &bound.sql, &condition),
            vec![detached(found, &child), without_check(&child)],
        )
        .with_precondition(child.no_row(name, format!("({condition}) IS NOT TRUE")))
        .why("The bounds are validated online first, so that ATTACH PARTITION does not scan the partition.")
    };
    let step =
        with_default(rule, found, step.holds(found, SHARE_UPDATE_EXCLUSIVE).holds(&child, ACCESS_EXCLUSIVE));
    fold::table::attach(rule.catalog, &found.name, &child.name, bound)?;
    if !child.is_new {
        rule.catalog.put_in_use(&found.name.key());
    }
    Ok(on(found, vec![step]).touching([&child]))
}

fn attached(parent: &TableInfo, child: &TableInfo, bound: &str) -> String {
    parent.name.alter(format!("ATTACH PARTITION {} {bound}", child.name.sql()))
}

fn detached(parent: &TableInfo, child: &TableInfo) -> String {
    parent.name.alter(format!("DETACH PARTITION {}", child.name.sql()))
}

fn check_of(child: &TableInfo) -> String {
    quote(&name::own("bounds", &[&child.name.schema, &child.name.name]))
}

fn without_check(child: &TableInfo) -> String {
    child.name.alter(format!("DROP CONSTRAINT IF EXISTS {}", check_of(child)))
}

/// A check of the bounds, its proof, the partition taken in, and the check away again.
fn proven(parent: &TableInfo, child: &TableInfo, bound: &str, condition: &str) -> Vec<String> {
    let (table, check) = (child.name.sql(), check_of(child));
    vec![
        format!("ALTER TABLE {table} ADD CONSTRAINT {check} CHECK ({condition}) NOT VALID"),
        format!("ALTER TABLE {table} VALIDATE CONSTRAINT {check}"),
        attached(parent, child, bound),
        without_check(child),
    ]
}

/// The default partition must have no row that belongs elsewhere, and the server reads it to see.
pub(crate) fn with_default(rule: &RuleContext<'_>, parent: &TableInfo, step: Draft) -> Draft {
    let Some(name) = default_of(rule, parent) else { return step };
    let is_empty =
        assertion(format!("the default partition {name} is empty"), format!("SELECT * FROM {}", name.sql()));
    step.with_precondition(is_empty).holds(&name, ACCESS_EXCLUSIVE)
}

fn default_of(rule: &RuleContext<'_>, parent: &TableInfo) -> Option<Name> {
    let mut parts = children(rule.catalog, &parent.name.key()).into_iter();
    Name::from_key(parts.find(|(_, table)| Options::of(table).is_default_partition)?.0)
}

/// An index that the partition lacks would be built while it is locked.
fn refuse_without_indexes(parent: &TableInfo, child: &TableInfo) -> Result<(), Refused> {
    let has = |index| child.table.indexes.values().any(|other| IndexDefinition::are_alike(index, other));
    let lacks_index = parent.table.indexes.iter().find(|(_, index)| !has(index));
    let is_same = |one: &Constraint, other: &Constraint| one.kind == other.kind && one.columns == other.columns;
    let mut keys = parent.table.constraints.iter().filter(|(_, key)| key.kind != ConstraintKind::Check);
    let lacks_key = keys.find(|(_, key)| !child.table.constraints.values().any(|other| is_same(key, other)));
    let lacking = lacks_index.map(|(name, _)| name).or(lacks_key.map(|(name, _)| name));
    lacking.map_or(Ok(()), |name| Err(refusal!(PartitionLacksIndex { child, name, parent })))
}

/// What holds of the rows within the bounds: of one column, by list or range.
fn condition(parent: &TableInfo, bound: &PartitionBound) -> Option<String> {
    let key = sql::fold(Options::of(&parent.table).partitioning?.key?);
    let column = quote(&parent.column(&key).ok()?.name);
    let is_null = |value: &Expression| value.kind == ExpressionKind::Literal(Literal::Null);
    let limits = match &bound.values {
        BoundValues::List(values) if values.iter().any(is_null) => {
            let others = joined(values.iter().filter(|value| !is_null(value)), ", ", ToString::to_string);
            let or_listed = if others.is_empty() { others } else { format!(" OR {column} IN ({others})") };
            return Some(format!("{column} IS NULL{or_listed}"));
        }
        BoundValues::List(values) => format!(" AND {column} IN ({})", joined(values, ", ", ToString::to_string)),
        BoundValues::Range { from, to } => {
            clause(&format!("AND {column} >="), from.as_ref()) + &clause(&format!("AND {column} <"), to.as_ref())
        }
        BoundValues::Other => return None,
    };
    Some(format!("{column} IS NOT NULL{limits}"))
}

/// DETACH PARTITION.
pub(crate) fn detach(rule: &mut RuleContext<'_>, found: &TableInfo, partition: &QualifiedName) -> Planned {
    let child = rule.found(Name::of(partition))?;
    let bound = Options::of(&child.table).bound.ok_or_else(|| refusal!(NotAPartition { child }))?;
    let mut back = match PartitionBound::parse(bound).ok().and_then(|bound| condition(found, &bound)) {
        Some(condition) => proven(found, &child, bound, &condition),
        None => vec![attached(found, &child, bound)],
    };
    // Concurrently from PostgreSQL 14 on, unless there is a default partition; it leaves a check of the bounds behind.
    let is_concurrent = rule.target.version >= 14 && default_of(rule, found).is_none();
    let forward = if is_concurrent {
        let key = Options::of(&found.table).partitioning.and_then(|by| by.key);
        let column = key.map_or("", |column| column.trim_end_matches(')').trim_matches('"'));
        let left = child.name.default_name(column, "check", |name| child.table.constraints.contains_key(name));
        let drop_left = child.name.alter_part("DROP CONSTRAINT IF EXISTS", &left);
        // A detach that was interrupted can only be completed.
        let complete = sync::do_block(&format!(
            "BEGIN IF EXISTS (SELECT FROM pg_catalog.pg_inherits WHERE inhdetachpending AND inhrelid = {}::pg_catalog.regclass) \
             THEN {} FINALIZE; END IF; END",
            literal(&child.sql()),
            detached(found, &child)
        ));
        back.splice(0..0, [complete, drop_left.clone()]);
        vec![format!("{} CONCURRENTLY", detached(found, &child)), drop_left]
    } else {
        vec![detached(found, &child)]
    };
    let mode = if is_concurrent { SHARE_UPDATE_EXCLUSIVE } else { ACCESS_EXCLUSIVE };
    let step = Draft::autocommit(format!("detach partition {child}"), Phase::Contract, forward, back)
        .holds(found, mode)
        .holds(&child.name, ACCESS_EXCLUSIVE)
        .why(
            "No remaining client reads these rows through the partitioned table. \
            A rollback validates the bounds before it attaches the partition again.",
        );
    fold::table::detach(rule.catalog, &child.name)?;
    let told = removal::do_without(format!("{child} in {found}"));
    Ok(on(found, vec![told, step]).touching([&child]))
}
