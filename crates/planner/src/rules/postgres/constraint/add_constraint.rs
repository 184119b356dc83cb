//! ADD CONSTRAINT: checks and foreign keys first for new rows only, then validated online; keys by an index that
//! was built concurrently.

use crate::rules::postgres::column::not_null;
use crate::rules::postgres::constraint::foreign_key::ForeignKey;
use crate::rules::postgres::constraint::replace_key::{self, Incoming, Key};
use crate::rules::postgres::constraint::{self, New, columns_of, drop_constraint};
use crate::rules::postgres::dialect;
use crate::rules::postgres::index::{build, partition_index};
use crate::rules::postgres::prelude::*;
use sqlparser::ast::ConstraintUsingIndex;

/// Where a statement has a constraint.
#[derive(Clone, Copy)]
pub(crate) enum Place<'a> {
    /// Behind ADD.
    Alone {
        not_valid: bool,
    },
    BesideColumn(&'a str),
}

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, written: &TableConstraint, place: Place<'_>) -> Planned {
    let (outgoing, found) = &replace_key::take(rule, found, written);
    if let TableConstraint::UniqueUsingIndex(using) | TableConstraint::PrimaryKeyUsingIndex(using) = written {
        return using_index(rule, found, written, using, outgoing);
    }
    let of_column = if let Place::BesideColumn(column) = place { Some(column) } else { None };
    let mut new = constraint::read(rule.catalog, &found.name, &found.table, written, of_column)?;
    if found.table.constraints.contains_key(&new.name) {
        return Err(refusal!(ConstraintExists(new.name, found)));
    }
    let mut drafts = match new.kind {
        _ if found.is_new => on(found, vec![at_once(found, &new)]),
        ConstraintKind::Check => {
            let broken = format!("NOT ({})", new.condition.as_deref().unwrap_or("true"));
            let holds = found.no_row(format!("every row of {found} fulfils {}", new.name), broken);
            validated_later(found, &new, ACCESS_EXCLUSIVE, holds)
        }
        ConstraintKind::ForeignKey => foreign_key(found, &new)?,
        ConstraintKind::Unique | ConstraintKind::PrimaryKey => key(rule, found, &new, outgoing)?,
        ConstraintKind::Exclusion if found.is_empty_here() => {
            let why = "Its index would be built while writes wait, and is built only where the table is empty: then there is nothing to build.";
            let step = at_once(found, &new).with_precondition(found.without_rows()).why(why);
            on(found, vec![step]).with_hazard(Hazard::OverlapsFail)
        }
        ConstraintKind::Exclusion => return Err(refusal!(ExclusionBlocks(new.name, found))),
    };
    if let Place::Alone { not_valid: true } = place {
        drafts.steps.retain(|draft| draft.role != Some(Role::Validation));
        drafts.as_written = None;
        new.definition.push_str(" NOT VALID");
    }
    constraint::put(rule.table_mut(found), &new.name, new.in_catalog());
    Ok(drafts)
}

fn at_once(found: &Found, new: &New) -> Draft {
    let add = found.name.add_constraint(&new.name, &new.definition);
    let parent = new.refers_to.iter().map(|(target, _)| target).filter(|target| **target != found.name);
    let drop = found.name.drop_constraint(&new.name);
    let step = found.ddl(format!("add {} of {found}", new.name), Phase::Expand, add, drop);
    step.holds_all(parent, SHARE_ROW_EXCLUSIVE).why("The table is new: nobody waits for it.")
}

/// Adds a check or foreign key as NOT VALID, and then validates it.
fn validated_later(found: &Found, new: &New, lock: Mode, holds: Assertion) -> Drafts {
    let parent = new.refers_to.as_ref().map(|(target, _)| target);
    let add = found.name.add_constraint(&new.name, format!("{} NOT VALID", new.definition));
    let drop = found.name.drop_constraint(&new.name);
    let add = step(format!("check {} for new rows", new.name), Phase::Validate, add, drop)
        .holds(found, lock)
        .holds_all(parent, lock)
        .with_precondition(holds)
        .makes("constraint", &new.name, Some(&found.name.key()))
        .why("From here on the server checks rows as they are written; it looks at no other row.");
    let add = Draft { parent: parent.map(ToString::to_string), ..add.can_follow_release() };
    let drafts = on(found, vec![add, validation(found, &new.name, &new.definition)]).touching(parent);
    drafts.instead_of(lock.scanning(found, found.rows)).with_hazard(hazard!(ViolationsFail(new.name)))
}

fn foreign_key(found: &Found, new: &New) -> Planned {
    let (target, there) = new.refers_to.as_ref().ok_or(Refused::ForeignKeyWithoutTable)?;
    if found.table.is_partitioned() {
        return Err(refusal!(ForeignKeyOverPartitions(found)));
    }
    let pairs = new.columns.iter().zip(there);
    let equal = joined(pairs, " AND ", |(here, there)| format!("there.{} = here.{}", q(there), q(here)));
    let filled = joined(&new.columns, " AND ", |column| format!("here.{} IS NOT NULL", q(column)));
    let (table, target) = (found.sql(), target.sql());
    let orphans = format!(
        "SELECT here.* FROM {table} AS here WHERE {filled} AND NOT EXISTS (SELECT FROM {target} AS there WHERE {equal})"
    );
    let name = format!("every row of {found} has what {} points at", new.name);
    Ok(validated_later(found, new, SHARE_ROW_EXCLUSIVE, assertion(name, orphans)))
}

fn validation(found: &Found, constraint: &str, definition: &str) -> Draft {
    let forward = found.name.alter_part("VALIDATE CONSTRAINT", constraint);
    let not_valid = found.name.add_constraint(constraint, format!("{definition} NOT VALID"));
    let revert = vec![found.name.drop_constraint(constraint), not_valid];
    let mut step = step(format!("validate {constraint}"), Phase::Validate, forward, revert)
        .holds(found, SHARE_UPDATE_EXCLUSIVE)
        .scans(found.rows)
        .role(Role::Validation)
        .can_follow_release()
        .why("Reads every row online.");
    // What going back locks.
    let target = ForeignKey::read(definition).map(|key| key.target);
    step.step.targets.extend(target.filter(|target| *target != found.name.key()).map(str::to_owned));
    step
}

/// VALIDATE CONSTRAINT as a person writes it.
pub(crate) fn validate(rule: &mut Rule<'_>, found: &Found, constraint: &Ident) -> Planned {
    let name = name::meant(constraint);
    let known = found.constraint(&name)?;
    let Checking { is_valid: false, validated, .. } = Checking::of(&known.definition) else {
        return Ok(nothing(found, hazard!(Already(name, "valid"))));
    };
    rule.redefine_constraint(found, &name, validated.to_owned());
    Ok(on(found, vec![validation(found, &name, validated)]))
}

fn key(rule: &Rule<'_>, found: &Found, new: &New, outgoing: &[Key]) -> Planned {
    let (mut steps, partitions) = (Vec::new(), partition_index::partitions(rule, found)?);
    if new.kind == ConstraintKind::PrimaryKey {
        if let Some((name, _)) = dialect::primary_key(&found.table) {
            return Err(refusal!(SecondPrimaryKey(found, name)));
        }
        for column in &new.columns {
            if found.column(column)?.nullable {
                let keeping = if rule.target.version >= 18 { &partitions[..] } else { &[] };
                steps.push(not_null::step_over(found, keeping, column));
            }
        }
    }
    let keys: Vec<String> = new.columns.iter().map(|column| q(column)).collect();
    (!keys.is_empty()).then_some(()).ok_or_else(|| refusal!(KeyWithoutColumns(new.name)))?;
    let duplicates = build::duplicates_of(&found.name, &keys, None, new.nulls_distinct);
    let (built, swap) = match outgoing {
        _ if found.table.is_partitioned() => (partition_index::key(found, &partitions, new), None),
        [] => {
            // One step, so that its revert leaves what was there before: the constraint takes its index along.
            let why = "The index is built concurrently; then the constraint takes it over, which looks at no row.";
            let step = drop_constraint::added_online(found, &new.name, &new.in_catalog()).why(why);
            (step.makes("constraint", &new.name, Some(&found.name.key())), None)
        }
        _ => by_swap(found, new, outgoing),
    };
    steps.push(built.with_precondition(assertion(format!("no two rows are equal by {}", new.name), duplicates)));
    steps.extend(swap);
    let is_plain = new.kind == ConstraintKind::Unique && outgoing.is_empty() && partitions.is_empty();
    Ok(on(found, steps)
        .of_index(found.building(&new.name, true).filter(|_| is_plain))
        .instead_of(ACCESS_EXCLUSIVE.scanning(found, found.rows))
        .with_hazard(Hazard::DuplicatesFail))
}

/// The index is built while the old keys are in force.
fn by_swap(found: &Found, new: &New, outgoing: &[Key]) -> (Draft, Option<Draft>) {
    let over = |index: &str| constraint::key_statements(found, &new.name, index, &new.definition);
    let index = &found.name.own("new_key", &new.name);
    let [create, add] = over(index);
    let mut built = build::build(&found.name, create, &found.name.beside(index))
        .scans(found.rows)
        .scaffolding()
        .why("The index of the new key is built concurrently, while the old key is in force.");
    built.step.phase = Phase::Validate;
    let incoming = Incoming { name: &new.name, index, build: &|other| over(other)[0].clone(), add };
    (built, Some(replace_key::swap(found, outgoing, incoming)))
}

/// A key over an index that is there.
fn using_index(
    rule: &mut Rule<'_>,
    found: &Found,
    written: &TableConstraint,
    using: &ConstraintUsingIndex,
    outgoing: &[Key],
) -> Planned {
    let index = name::meant(&using.index_name);
    let known = found.table.indexes.get(&index).ok_or_else(|| refusal!(NoIndexForKey(found, index)))?;
    let name = using.name.as_ref().map_or_else(|| index.clone(), name::meant);
    let columns = columns_of(known, found);
    let is_primary = matches!(written, TableConstraint::PrimaryKeyUsingIndex(_));
    let is_nullable =
        |column: &&String| is_primary && !found.is_new && found.column(column).is_ok_and(|known| known.nullable);
    let mut steps: Vec<Draft> =
        columns.iter().filter(is_nullable).map(|column| not_null::step(found, column)).collect();
    let add = found.name.alter(format!("ADD {written}"));
    steps.push(if outgoing.is_empty() {
        let revert = vec![found.name.drop_constraint(&name), build::concurrently(&known.definition)];
        Draft::autocommit(format!("add {name} of {found}"), Phase::Validate, add, revert)
            .holds(found, ACCESS_EXCLUSIVE)
            .why("The constraint takes the index over, which looks at no row.")
    } else {
        let build = |other: &str| build::again_as(known, other);
        replace_key::swap(found, outgoing, Incoming { name: &name, index: &index, build: &build, add })
    });
    let kind = if is_primary { ConstraintKind::PrimaryKey } else { ConstraintKind::Unique };
    let head = if is_primary { "PRIMARY KEY" } else { "UNIQUE" };
    let definition = format!("{head} ({})", constraint::list(&columns));
    rule.table_mut(found).indexes.remove(&index);
    constraint::put(rule.table_mut(found), &name, Constraint { kind, columns, definition });
    Ok(on(found, steps))
}
