//! ADD CONSTRAINT: checks and foreign keys first for new rows only, then validated online; keys by an index that
//! was built concurrently.

use crate::catalog::postgres::Checking;
use crate::draft::{Draft, Drafts, Mode, Role, assertion, one_by_one, step};
use crate::fold::postgres as fold;
use crate::fold::postgres::foreign_key::ForeignKey;
use crate::fold::postgres::index::columns_of;
use crate::fold::postgres::lookup::{Reach, primary_key};
use crate::fold::postgres::new_constraint::{NewConstraint, key_keywords};
use crate::fold::postgres::syntax::clause;
use crate::name::{joined, quote};
use crate::rules::postgres::column::not_null;
use crate::rules::postgres::constraint::replace_key::{self, Incoming, Key};
use crate::rules::postgres::constraint::{add_not_null, drop_constraint, foreign_key, not_null_constraint};
use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, NOTED_REACH, RuleContext, SHARE_ROW_EXCLUSIVE, SHARE_UPDATE_EXCLUSIVE, TableInfo,
};
use crate::rules::postgres::index::{build, partition_index, uniqueness};
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{Hazard, hazard, notice, refusal};
use lockstep_core::schema::ConstraintKind;
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::postgres::{self as sql, ConstraintRule, Deferral};

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, written: &sql::Constraint) -> Planned {
    let (outgoing, found) = &replace_key::take(rule, found, written);
    match &written.rule {
        ConstraintRule::KeyUsingIndex { is_primary, index } => {
            let name = written.name.as_ref().unwrap_or(index);
            let key = IndexAsKey { name, index, is_primary: *is_primary, deferral: written.deferral };
            let drafts = using_index(rule, found, key, outgoing)?;
            return fold::constraint::add(rule.catalog, &found.name, NOTED_REACH, written).map(|()| drafts);
        }
        ConstraintRule::NotNull { column } => return add_not_null::plan(rule, found, column, written),
        _ => {}
    }

    let new = fold::constraint::read_new(rule.catalog, &found.name, &found.table, written)?;
    let not_valid = if written.not_valid && !written.not_enforced { " NOT VALID" } else { "" };
    let mut drafts = match new.kind {
        _ if found.is_new => on(
            found,
            vec![at_once(found, &NewConstraint { definition: new.definition.clone() + not_valid, ..new.clone() })],
        ),
        _ if written.not_enforced => on(
            found,
            vec![at_once(found, &new).why("The constraint is not enforced, so the table is not scanned.")],
        ),
        ConstraintKind::Check => validated_later(found, &new, ACCESS_EXCLUSIVE, holds(found, &new)?),
        ConstraintKind::ForeignKey if found.table.is_partitioned() => {
            partitioned_foreign_key(rule, found, &new, written)?
        }
        ConstraintKind::ForeignKey => validated_later(found, &new, SHARE_ROW_EXCLUSIVE, no_orphans(found, &new)?),
        ConstraintKind::Unique | ConstraintKind::PrimaryKey if !new.is_temporal => {
            key(rule, found, &new, outgoing)?
        }
        // An exclusion constraint, or a temporal key, which the server builds like one.
        _ if found.is_empty_here() => {
            let why =
                "Building the constraint's index blocks writes, so the step runs only where the table is empty.";
            let step = at_once(found, &new).with_precondition(found.without_rows()).why(why);
            on(found, vec![step]).with_hazard(Hazard::OverlapsFail)
        }
        _ => return Err(refusal!(ExclusionBlocks { name: new.name, table: found })),
    };
    if !not_valid.is_empty() {
        drafts.steps.retain(|draft| draft.role != Some(Role::Validation));
        drafts.as_written = None;
    }
    // Later steps name the parts of a foreign key.
    let reach = if new.kind == ConstraintKind::ForeignKey { Reach::Descendants } else { NOTED_REACH };
    fold::constraint::add(rule.catalog, &found.name, reach, written)?;
    Ok(drafts)
}

fn at_once(found: &TableInfo, new: &NewConstraint) -> Draft {
    let add = found.name.add_constraint(&new.name, new.sql());
    let parent = new.refers_to.iter().map(|(target, _)| target).filter(|target| **target != found.name);
    let mut drop = vec![found.name.drop_constraint(&new.name)];
    if new.kind == ConstraintKind::PrimaryKey && !found.is_new {
        let nullable =
            found.table.columns.iter().filter(|column| column.nullable && new.columns.contains(&column.name));
        drop.extend(nullable.map(|column| found.name.alter_column(&column.name, "DROP NOT NULL")));
    }
    let step = found.ddl(format!("add constraint {} to {found}", new.name), Phase::Expand, add, drop);
    step.holds_all(parent, SHARE_ROW_EXCLUSIVE).why("The table is new, so no client is blocked.")
}

/// Adds a check or foreign key as NOT VALID, and then validates it.
fn validated_later(found: &TableInfo, new: &NewConstraint, lock: Mode, holds: Assertion) -> Drafts {
    let parent = new.refers_to.as_ref().map(|(target, _)| target);
    let add = found.name.add_constraint(&new.name, format!("{} NOT VALID", new.definition));
    let drop = found.name.drop_constraint(&new.name);
    let add = step(format!("add constraint {} as NOT VALID", new.name), Phase::Validate, add, drop)
        .holds(found, lock)
        .holds_all(parent, lock)
        .with_precondition(holds)
        .makes("constraint", &new.name, Some(&found.name.key()))
        .why("From this step on, the server checks new writes; it does not scan existing rows.");
    let key_rules = foreign_key::rules(&new.definition);
    let add = Draft { parent: parent.map(ToString::to_string), key_rules, ..add.can_follow_release() };
    let drafts = on(found, vec![add, validation(found, &new.name, &new.definition)]).touching(parent);
    drafts.instead_of(lock.scanning(found, found.rows)).with_new_rule(
        hazard!(ViolationsFail { name: new.name }),
        found,
        key_columns(new),
    )
}

fn partitioned_foreign_key(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    new: &NewConstraint,
    written: &sql::Constraint,
) -> Planned {
    let (key, partitions) = (new.in_catalog(), partition_index::partitions(rule, found)?);
    // The server would adopt a partition's own key, and a revert would drop it.
    let mut existing = partitions.iter().flat_map(|partition| &partition.table.constraints);
    if written.not_valid
        || existing.any(|(name, own)| *name == new.name || (own.kind == key.kind && own.columns == key.columns))
    {
        return Err(refusal!(ForeignKeyOverPartitions { table: found }));
    }
    let step = drop_constraint::added_online(rule.catalog, found, &new.name, &key)
        .with_precondition(no_orphans(found, new)?)
        .can_follow_release()
        .why(
            "The key is validated online on each partition; \
            the partitioned table then adopts those keys without a scan.",
        );
    Ok(on(found, vec![step])
        .touching(new.refers_to.iter().map(|(parent, _)| parent))
        .touching(partitions)
        .instead_of(SHARE_ROW_EXCLUSIVE.scanning(found, found.rows))
        .with_new_rule(hazard!(ViolationsFail { name: new.name }), found, key_columns(new)))
}

/// The columns of a key that any number of rows of NULLs satisfy. None for another constraint.
fn key_columns(new: &NewConstraint) -> Vec<String> {
    let passes_null =
        new.kind == ConstraintKind::ForeignKey || (new.kind == ConstraintKind::Unique && new.nulls_distinct);
    if passes_null { new.columns.clone() } else { Vec::new() }
}

/// Asserts that every row satisfies a check or a foreign key.
pub(crate) fn holds(found: &TableInfo, new: &NewConstraint) -> Result<Assertion, Refused> {
    let Some(condition) = &new.condition else { return no_orphans(found, new) };
    Ok(found.no_row(format!("every row of {found} satisfies {}", new.name), format!("NOT ({condition})")))
}

/// Asserts that every row has its parent. A period may be covered by several rows of the parent together.
pub(crate) fn no_orphans(found: &TableInfo, key: &NewConstraint) -> Result<Assertion, Refused> {
    let (parent, parent_columns) = key.refers_to.as_ref().ok_or(Unreadable)?;
    let mut pairs: Vec<(String, String)> =
        key.columns.iter().zip(parent_columns).map(|(own, referenced)| (quote(own), quote(referenced))).collect();
    let filled = joined(&pairs, " AND ", |(own, _)| format!("here.{own} IS NOT NULL"));
    let period = pairs.pop_if(|_| key.is_temporal);

    let equal = joined(&pairs, " AND ", |(own, referenced)| format!("there.{referenced} = here.{own}"));
    let covers = period.map(|(own, referenced)| format!("pg_catalog.range_agg(there.{referenced}) @> here.{own}"));
    let (table, parent, covers) = (found.sql(), parent.sql(), clause("HAVING", covers));
    let orphans = format!(
        "SELECT here.* FROM {table} AS here WHERE {filled} AND NOT EXISTS (SELECT FROM {parent} AS there WHERE {equal}{covers})"
    );
    Ok(assertion(format!("every row of {found} has a parent row for {}", key.name), orphans))
}

/// The step that validates a constraint. Its revert adds the constraint again as NOT VALID.
pub(crate) fn validation(found: &TableInfo, constraint: &str, definition: &str) -> Draft {
    let forward = found.name.alter_part("VALIDATE CONSTRAINT", constraint);
    let not_valid = found.name.add_constraint(constraint, format!("{definition} NOT VALID"));
    let revert = vec![found.name.drop_constraint(constraint), not_valid];
    let mut step = step(format!("validate constraint {constraint}"), Phase::Validate, forward, revert)
        .holds(found, SHARE_UPDATE_EXCLUSIVE)
        .scans(found.rows)
        .role(Role::Validation)
        .can_follow_release()
        .why("The table is scanned without blocking reads or writes.");
    // What going back locks.
    let target = ForeignKey::read(definition).map(|key| key.target);
    step.step.targets.extend(target.filter(|target| *target != found.name.key()).map(str::to_owned));
    step
}

/// VALIDATE CONSTRAINT as a person writes it.
pub(crate) fn validate(rule: &mut RuleContext<'_>, found: &TableInfo, name: &str) -> Planned {
    if fold::not_null::may_be(rule.target, rule.catalog, &found.name, name) {
        return Ok(not_null_constraint::validate(found, name));
    }
    let checking = Checking::of(&found.constraint(name)?.definition);
    if !checking.is_enforced {
        return Err(refusal!(ValidateUnenforced { name, table: found.sql(), quoted: quote(name) }));
    }
    if checking.is_valid {
        return Ok(nothing(found, notice!(AlreadySet { name, state: "valid" })));
    }

    fold::constraint::validate(rule.catalog, &found.name, name)?;
    Ok(on(found, vec![validation(found, name, checking.validated)]))
}

fn key(rule: &RuleContext<'_>, found: &TableInfo, new: &NewConstraint, outgoing: &[Key]) -> Planned {
    let (mut steps, partitions) = (Vec::new(), partition_index::partitions(rule, found)?);
    if new.kind == ConstraintKind::PrimaryKey {
        if let Some((name, _)) = primary_key(&found.table) {
            return Err(refusal!(SecondPrimaryKey { table: found, name }));
        }
        for column in &new.columns {
            if found.column(column)?.nullable {
                let keeps = |partition: &&TableInfo| {
                    rule.target.version >= 18 && !rule.catalog.ignored.has(&partition.name.key())
                };
                let keeping = Vec::from_iter(partitions.iter().filter(keeps).cloned());
                steps.push(not_null::step_over(rule.target, found, &keeping, column));
            }
        }
    }
    let keys: Vec<String> = new.columns.iter().map(|column| quote(column)).collect();

    let duplicates = build::duplicates_of(&found.name, &keys, None, new.nulls_distinct);
    let (built, swap) = match outgoing {
        _ if found.table.is_partitioned() => (partition_index::key(rule.catalog, found, &partitions, new), None),
        [] => {
            // One step, so that its revert leaves what was there before: the constraint takes its index along.
            let why = "The index is built concurrently; the constraint then adopts it without scanning the table.";
            let mut step =
                drop_constraint::added_online(rule.catalog, found, &new.name, &new.in_catalog()).why(why);
            step.step.forward = one_by_one(new.key_statements(found, &new.name, &new.name).to_vec());
            (step.makes("constraint", &new.name, Some(&found.name.key())), None)
        }
        _ => by_swap(found, new, outgoing),
    };
    steps.push(
        built.with_precondition(assertion(format!("no two rows are duplicates in {}", new.name), duplicates)),
    );
    steps.extend(swap);
    let is_plain = new.kind == ConstraintKind::Unique && outgoing.is_empty() && partitions.is_empty();
    let drafts = on(found, steps)
        .of_index(found.building(&new.name, true).filter(|_| is_plain))
        .instead_of(ACCESS_EXCLUSIVE.scanning(found, found.rows));
    let is_required = |column: &String| found.column(column).is_ok_and(|known| !known.nullable);
    let ignores_null = !key_columns(new).is_empty() || new.columns.iter().all(is_required);
    // A deferrable key on the same columns makes upserts fail.
    let is_immediate = Checking::of(&new.definition).deferral.is_none();
    if ignores_null && is_immediate && uniqueness::implies_key(&found.table, &new.columns) {
        let is_wider = !uniqueness::has_key(&found.table, &new.columns);
        return Ok(drafts.with_hazards(is_wider.then(|| hazard!(WiderKeyRaces { key: new.name }))));
    }
    Ok(drafts.with_new_rule(hazard!(DuplicatesFail { key: new.name }), found, key_columns(new)))
}

/// The index is built while the old keys are in force.
fn by_swap(found: &TableInfo, new: &NewConstraint, outgoing: &[Key]) -> (Draft, Option<Draft>) {
    let over = |index: &str| new.key_statements(found, &new.name, index);
    let index = &found.name.own("new_key", &new.name);
    let [create, add] = over(index);
    let mut built = build::build(&found.name, create, &found.name.beside(index))
        .scans(found.rows)
        .scaffolding()
        .why("The index of the new key is built concurrently, while the old key is still enforced.");
    built.step.phase = Phase::Validate;
    let incoming = Incoming { name: &new.name, index, build: &|other| over(other)[0].clone(), add };
    (built, Some(replace_key::swap(found, outgoing, incoming)))
}

/// `ADD CONSTRAINT ... USING INDEX`.
struct IndexAsKey<'a> {
    name: &'a str,
    index: &'a str,
    is_primary: bool,
    deferral: Deferral,
}

fn using_index(rule: &RuleContext<'_>, found: &TableInfo, key: IndexAsKey<'_>, outgoing: &[Key]) -> Planned {
    let IndexAsKey { name, index, is_primary, deferral } = key;
    let known = found.table.indexes.get(index).ok_or_else(|| refusal!(NoIndexForKey { table: found, index }))?;
    let (columns, head, deferral) = (columns_of(known, &found.table), key_keywords(is_primary), deferral.sql());

    let is_nullable =
        |column: &&String| is_primary && !found.is_new && found.column(column).is_ok_and(|known| known.nullable);
    let mut steps: Vec<Draft> =
        columns.iter().filter(is_nullable).map(|column| not_null::step(rule.target, found, column)).collect();
    let add = found.name.add_constraint(name, format!("{head} USING INDEX {}{deferral}", quote(index)));
    steps.push(if outgoing.is_empty() {
        let revert = vec![found.name.drop_constraint(name), build::concurrently(&known.definition)];
        Draft::autocommit(format!("add constraint {name} to {found}"), Phase::Validate, add, revert)
            .holds(found, ACCESS_EXCLUSIVE)
            .why("The constraint adopts the index without scanning the table.")
    } else {
        let build = |other: &str| build::again_as(known, other);
        replace_key::swap(found, outgoing, Incoming { name, index, build: &build, add })
    });
    Ok(on(found, steps))
}
