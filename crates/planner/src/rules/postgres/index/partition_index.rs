//! Indexes and keys over a partitioned table in use: an empty one over the whole first, one for each partition online, then
//! the whole takes them in. The server has no way to do so in one statement, nor to take one partition's out again: what undoes it
//! drops the whole, which takes a moment.

use crate::catalog::Catalog;
use crate::catalog::postgres::IndexDefinition;
use crate::draft::{Draft, Drafts, Lock, Mode, Role, one_by_one, step, together};
use crate::name::{self, quote as q};
use crate::rules::postgres::dialect::{Found, Rule, literal};
use crate::rules::postgres::index::build;
use crate::rules::postgres::lock::{ACCESS_EXCLUSIVE, SHARE, SHARE_UPDATE_EXCLUSIVE};
use crate::rules::postgres::table_name::{Name, as_printed, quoted};
use crate::rules::postgres::{constraint, default_name, sync};
use crate::rules::rule::{Planned, anywhere, on};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::{ConstraintKind, Index, Table};
use lockstep_core::step::Phase;
use sqlparser::ast::{CreateIndex, ObjectName, ObjectNamePart};

/// The partitions, all of which must be known; none of a plain table.
pub(crate) fn partitions(rule: &Rule<'_>, whole: &Found) -> Result<Vec<Found>, Refused> {
    if !whole.table.is_partitioned() {
        return Ok(Vec::new());
    }
    let mine = |table: &&Table| table.is_partition() && table.parents().any(|parent| parent == whole.name.key());
    let keys = rule.catalog.schema.tables.iter().filter(|(_, table)| mine(table)).map(|(key, _)| key);
    let names: Vec<Name> = keys.filter_map(|key| Name::from_key(key)).collect();
    let found = names.into_iter().map(|name| rule.found_named(name)).collect::<Result<Vec<_>, _>>()?;
    if !rule.catalog.is_complete && !whole.is_new {
        return Err(refusal!(UnknownPartitions(whole)));
    }
    match found.iter().find(|partition| partition.table.is_partitioned()) {
        Some(nested) if !whole.is_new => Err(refusal!(NestedPartitions(nested, whole))),
        _ => Ok(found),
    }
}

/// What is done to a whole is done to its parts, and locks them, unless a rule says which of them.
pub(crate) fn lock_partitions(catalog: &Catalog, draft: &mut Draft) {
    let parts = |whole: &str| {
        let mine = |table: &Table| table.parents().any(|parent| parent == whole);
        let tables = catalog.schema.tables.iter().filter(move |(_, table)| mine(table));
        let keys = tables.map(|(key, _)| key.clone());
        keys.filter(|key| !catalog.is_created_here(key)).collect::<Vec<_>>()
    };
    let mut wholes = draft.impact.locks.clone();
    while let Some(lock) = wholes.pop() {
        let parts = parts(&lock.table);
        if draft.role == Some(Role::RowWrite) || parts.iter().any(|part| draft.step.targets.contains(part)) {
            continue;
        }
        for table in parts {
            draft.step.targets.push(table.clone());
            draft.impact.locks.push(Lock { table: table.clone(), ..lock.clone() });
            wholes.push(Lock { table, ..lock.clone() });
        }
    }
}

/// What is made for each partition.
struct Part {
    table: Name,
    index: Name,
    /// Statements that make it.
    make: Vec<String>,
    /// True: a constraint takes the index over.
    is_key: bool,
    /// It was there before: what makes another one that takes its place on the way back, and is called so.
    kept: Option<(Name, String)>,
}

impl Part {
    fn of(partition: &Found, index: Name, make: Vec<String>) -> Self {
        Self { table: partition.name.clone(), index, make, is_key: false, kept: None }
    }
}

/// One step for all.
fn built(name: &str, whole: &Found, index: &Name, head: (String, Mode), parts: &[Part], unmake: String) -> Draft {
    let attach = |part: &Part| format!("ALTER INDEX {} ATTACH PARTITION {}", index.sql(), part.index.sql());
    let mut forward = vec![head.0];
    // The whole takes those along that were there before it.
    let kept = || parts.iter().filter_map(|part| Some((&part.index, part.kept.as_ref()?)));
    let mut revert: Vec<String> = kept().map(|(_, (_, build))| build.clone()).collect();
    revert.push(unmake);
    revert.extend(kept().map(|(index, (again, _))| in_place_of(index, again)));
    for part in parts {
        forward.extend(part.make.iter().cloned());
        forward.push(attach(part));
        // Left by work that stopped half-way.
        if part.is_key {
            revert.push(part.table.alter_part("DROP CONSTRAINT IF EXISTS", &part.index.name));
        }
        if part.kept.is_none() {
            revert.push(format!("DROP INDEX CONCURRENTLY IF EXISTS {}", part.index.sql()));
        }
    }
    let step = Draft::autocommit(name, Phase::Expand, forward, revert).holds(&whole.name, head.1).why(
        "Over the whole it is made without the partitions, which takes a moment; for each partition it is built online, and \
         taken in.",
    );
    let mode = if parts.iter().any(|part| part.is_key) { ACCESS_EXCLUSIVE } else { SHARE_UPDATE_EXCLUSIVE };
    parts.iter().fold(step, |step, part| step.holds(&part.table, mode))
}

/// The one that was rebuilt gets the name of the one that went with the whole; where that did not go, it is not needed.
fn in_place_of(index: &Name, again: &Name) -> String {
    let there = literal(&index.sql());
    let body = format!(
        "\nBEGIN\n  IF pg_catalog.to_regclass({there}) IS NULL THEN\n    ALTER INDEX {} RENAME TO {};\n  ELSE\n    \
         DROP INDEX IF EXISTS {};\n  END IF;\nEND ",
        again.sql(),
        q(&index.name),
        again.sql(),
    );
    sync::do_block(&body)
}

/// An index over all partitions; one that a partition has already is taken in, as the server does it. `written` says the name of the index and of the whole.
pub(crate) fn create(
    whole: &Found,
    partitions: &[Found],
    (index, made): (&Name, &Index),
    written: &CreateIndex,
    columns_in_name: &str,
) -> Draft {
    let mut parts = Vec::new();
    // Another index of the whole has taken in what the partitions have.
    let others = whole.table.indexes.iter().filter(|(name, _)| **name != index.name);
    let is_taken = others.into_iter().any(|(_, other)| IndexDefinition::are_alike(other, made));
    for partition in partitions {
        if let Some((own, there)) = part_of(partition, made).filter(|_| !is_taken) {
            let own = partition.name.beside(&own);
            let again = partition.name.beside(&name::own("again", &[&own.schema, &own.name]));
            let renamed = IndexDefinition::edited(&there, |index| index.name = q(&again.name));
            let build = build::concurrently(&renamed.definition);
            parts.push(Part { kept: Some((again, build)), ..Part::of(partition, own, Vec::new()) });
            continue;
        }
        let own = partition.name.beside(&own_name(partition, columns_in_name, "idx"));
        let mut build = written.clone();
        build.name = Some(ObjectName(vec![ObjectNamePart::Identifier(quoted(&own.name))]));
        build.table_name = partition.name.object();
        build.concurrently = true;
        parts.push(Part::of(partition, own, vec![build.to_string()]));
    }
    let name = format!("index {index}");
    let only = (on_only(index, written), SHARE);
    built(&name, whole, index, only, &parts, format!("DROP INDEX IF EXISTS {}", index.sql()))
}

/// The index of the whole, without those of its partitions.
fn on_only(index: &Name, written: &CreateIndex) -> String {
    let plain = CreateIndex { concurrently: false, ..written.clone() };
    let head = format!("INDEX {} ON ", q(&index.name));
    plain.to_string().replacen(&head, &format!("{head}ONLY "), 1)
}

/// `CREATE INDEX ... ON ONLY`: the file goes on with the partitions by itself.
pub(crate) fn create_only(whole: &Found, index: &Name, written: &CreateIndex) -> Drafts {
    let revert = vec![format!("DROP INDEX {}", index.sql())];
    let step = step(format!("index {index}"), Phase::Expand, on_only(index, written), revert)
        .holds(&whole.name, SHARE)
        .why("Over the whole alone it reads no row.");
    let hazard = hazard!(IndexIncomplete(index));
    on(&whole.name, vec![step]).with_hazard(hazard)
}

/// `ALTER INDEX ... ATTACH PARTITION`. Nothing but dropping the whole takes it out again.
pub(crate) fn attach(rule: &Rule<'_>, whole: &Name, part: &Name) -> Planned {
    let revert = rule.statement.revert_or(refusal!(AttachIndex(part, whole)))?;
    let forward = vec![format!("ALTER INDEX {} ATTACH PARTITION {}", whole.sql(), part.sql())];
    let step = step(format!("attach {part} to {whole}"), Phase::Validate, forward, revert)
        .why("The server compares the two definitions, and reads no row.");
    let tables = [whole, part].into_iter().filter_map(|index| build::find(rule, index)).map(|(table, _)| table);
    Ok(anywhere(vec![step.holds_all(tables, SHARE_UPDATE_EXCLUSIVE)]))
}

/// What the server calls it on a partition.
fn own_name(partition: &Found, columns: &str, label: &str) -> String {
    let table = &partition.table;
    let is_taken = |name: &str| table.indexes.contains_key(name) || table.constraints.contains_key(name);
    default_name::choose(&partition.name.name, columns, label, is_taken)
}

/// Notes the index of each partition.
pub(crate) fn put(rule: &mut Rule<'_>, partitions: &[Found], made: &Index, columns_in_name: &str) {
    for partition in partitions.iter().filter(|partition| part_of(partition, made).is_none()) {
        let own = own_name(partition, columns_in_name, "idx");
        let (name, table) = (as_printed(&own), partition.name.key());
        let index =
            IndexDefinition::edited(made, |index| (index.name, index.table, index.is_only) = (name, table, false));
        rule.table_mut(partition).indexes.insert(own, index);
    }
}

/// A key over all partitions.
pub(crate) fn key(
    whole: &Found,
    partitions: &[Found],
    (name, definition, kind): (&str, &str, ConstraintKind),
    columns: &[String],
) -> Draft {
    let (in_name, label) =
        if kind == ConstraintKind::PrimaryKey { (String::new(), "pkey") } else { (columns.join("_"), "key") };
    let mut parts = Vec::new();
    for partition in partitions {
        let own = own_name(partition, &in_name, label);
        let make = constraint::key_statements(partition, &own, definition, kind).to_vec();
        parts.push(Part { is_key: true, ..Part::of(partition, partition.name.beside(&own), make) });
    }
    let table = whole.name.sql();
    let only = format!("ALTER TABLE ONLY {table} ADD CONSTRAINT {} {definition}", q(name));
    let unmake = format!("ALTER TABLE {table} DROP CONSTRAINT IF EXISTS {}", q(name));
    let step = format!("add {name} of {whole}");
    let mut step = built(&step, whole, &whole.name.beside(name), (only, ACCESS_EXCLUSIVE), &parts, unmake);
    step.step.phase = Phase::Validate;
    step
}

/// The index of a partition that belongs to an index of the whole: what follows the table's name is the same.
fn part_of(partition: &Found, whole: &Index) -> Option<(String, Index)> {
    let (name, index) =
        partition.table.indexes.iter().find(|(_, index)| IndexDefinition::are_alike(index, whole))?;
    Some((name.clone(), index.clone()))
}

/// DROP INDEX over all partitions: the server cannot do it online, and it reads no row.
pub(crate) fn drop(whole: &Found, partitions: &[Found], index: &Name, known: &Index) -> Result<Draft, Refused> {
    let mut revert = vec![known.definition.clone()];
    for partition in partitions {
        let (own, part) =
            part_of(partition, known).ok_or_else(|| refusal!(UnknownPartitionIndex(partition, index)))?;
        revert.push(build::concurrently(&part.definition));
        revert.push(format!("ALTER INDEX {} ATTACH PARTITION {}", index.sql(), partition.name.beside(&own).sql()));
    }
    let forward = together(vec![format!("DROP INDEX {}", index.sql())]);
    let revert = one_by_one(revert);
    let step = Draft::new(&format!("drop index {index}"), Phase::Contract, forward, Some(revert))
        .holds(&whole.name, ACCESS_EXCLUSIVE)
        .why("The server drops it from all partitions at once, and reads no row. A rollback builds it again, online.");
    Ok(step.holds_all(partitions, ACCESS_EXCLUSIVE))
}

/// Forgets the indexes of the partitions.
pub(crate) fn forget(rule: &mut Rule<'_>, partitions: &[Found], known: &Index) {
    for partition in partitions {
        if let Some((own, _)) = part_of(partition, known) {
            rule.table_mut(&partition.name).indexes.remove(&own);
        }
    }
}

/// Refuses an index of a partition that belongs to one of the whole.
pub(crate) fn refuse_part(rule: &Rule<'_>, table: &Name, index: &Name) -> Result<(), Refused> {
    let found = rule.found_named(table.clone())?;
    let whole = found.table.parents().next().filter(|_| found.table.is_partition());
    let Some(whole) = whole.and_then(Name::from_key) else { return Ok(()) };
    let whole = rule.found_named(whole)?;
    let owner = whole
        .table
        .indexes
        .iter()
        .find(|(_, over)| part_of(&found, over).is_some_and(|(name, _)| name == index.name));
    match owner {
        Some((name, _)) => Err(refusal!(PartOfIndex(index, name, whole))),
        None => Ok(()),
    }
}
