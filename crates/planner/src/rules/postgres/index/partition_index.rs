//! Indexes and keys over a partitioned table in use: an empty one over the whole first, one for each partition online, then
//! the whole takes them in. The server has no way to do so in one statement, nor to take one partition's out again: what undoes it
//! drops the whole, which takes a moment.

use crate::catalog::Catalog;
use crate::catalog::postgres::IndexDefinition;
use crate::draft::{Draft, Drafts, Lock, Role, one_by_one, step};
use crate::fold::postgres::index::columns_in_name;
use crate::fold::postgres::lookup::children;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_constraint::NewConstraint;
use crate::fold::postgres::partitioned;
use crate::fold::postgres::syntax::literal;
use crate::name::{self, quote};
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext, SHARE, SHARE_UPDATE_EXCLUSIVE, TableInfo};
use crate::rules::postgres::index::build::{self, Manner};
use crate::rules::postgres::index::own_partitions::OwnPartitions;
use crate::rules::postgres::node_partitions::{self, PART, Parts};
use crate::rules::postgres::sync;
use crate::rules::rule::{Planned, anywhere, on};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::{ConstraintKind, Index};
use lockstep_core::step::{Action, Phase};
use lockstep_sql::postgres::CreateIndex;

/// The partitions, all of which must be known; none of a plain table.
pub(crate) fn partitions(rule: &RuleContext<'_>, whole: &TableInfo) -> Result<Vec<TableInfo>, Refused> {
    if !whole.table.is_partitioned() {
        return Ok(Vec::new());
    }
    let parts = children(rule.catalog, &whole.name.key()).into_iter().filter(|(_, table)| table.is_partition());
    let names = parts.filter_map(|(key, _)| Name::from_key(key));
    let found = names.map(|name| rule.found(name)).collect::<Result<Vec<_>, _>>()?;
    if !rule.catalog.is_complete && !whole.is_new {
        return Err(refusal!(UnknownPartitions { whole }));
    }
    match found.iter().find(|partition| partition.table.is_partitioned()) {
        Some(nested) if !whole.is_new => Err(refusal!(NestedPartitions { nested, whole })),
        _ => Ok(found),
    }
}

/// What is done to a whole is done to its parts, and locks them, unless a rule says which of them.
pub(crate) fn lock_partitions(catalog: &Catalog, draft: &mut Draft) {
    let mut wholes = draft.impact.locks.clone();
    while let Some(lock) = wholes.pop() {
        let parts = children(catalog, &lock.table).into_iter().map(|(key, _)| key.clone());
        let parts: Vec<String> = parts.filter(|key| !catalog.is_created_here(key)).collect();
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
    /// Of an existing index: the name and the build of the copy that takes its place in a revert.
    kept: Option<(Name, String)>,
}

/// The step that builds an index, or with `is_key` a key, over all partitions. `head` makes it over the whole alone.
fn built(whole: &TableInfo, index: &Name, is_key: bool, head: String, parts: &[Part]) -> Draft {
    let (name, phase, unmake, [of_whole, of_parts]) = if is_key {
        let unmake = whole.name.alter_part("DROP CONSTRAINT IF EXISTS", &index.name);
        (format!("add constraint {} to {whole}", index.name), Phase::Validate, unmake, [ACCESS_EXCLUSIVE; 2])
    } else {
        let unmake = format!("DROP INDEX IF EXISTS {}", index.sql());
        (format!("create index {index}"), Phase::Expand, unmake, [SHARE, SHARE_UPDATE_EXCLUSIVE])
    };
    let mut forward = vec![head];
    // The whole takes those along that were there before it.
    let kept = || parts.iter().filter_map(|part| Some((&part.index, part.kept.as_ref()?)));
    let mut revert: Vec<String> = kept().map(|(_, (_, build))| build.clone()).collect();
    revert.push(unmake);
    revert.extend(kept().map(|(index, (again, _))| in_place_of(index, again)));
    for part in parts {
        forward.extend(part.make.iter().cloned());
        forward.push(attaching(index, &part.index));
        // Left by work that stopped half-way.
        if is_key {
            revert.push(part.table.alter_part("DROP CONSTRAINT IF EXISTS", &part.index.name));
        }
        if part.kept.is_none() {
            revert.push(format!("DROP INDEX CONCURRENTLY IF EXISTS {}", part.index.sql()));
        }
    }
    let why = "The index is created on the partitioned table alone, which is quick; \
        each partition's index is then built online and attached.";
    let step =
        Draft::autocommit(name, phase, forward, revert).adding(format!("index {index}")).holds(whole, of_whole);
    step.holds_all(parts.iter().map(|part| &part.table), of_parts).why(why)
}

/// Appends the statements that build and attach the parts on whatever partitions a node has.
fn on_each_node(mut draft: Draft, parts: &Parts, build: String) -> Draft {
    if let (Action::Statements { statements: forward, .. }, Some(Action::Statements { statements: revert, .. })) =
        (&mut draft.step.forward, &mut draft.step.revert)
    {
        forward.extend([build, parts.attach()]);
        revert.extend(parts.drop_unattached());
    }
    draft
}

fn attaching(whole: &Name, part: &Name) -> String {
    format!("ALTER INDEX {} ATTACH PARTITION {}", whole.sql(), part.sql())
}

/// The one that was rebuilt gets the name of the one that went with the whole; where that did not go, it is not needed.
fn in_place_of(index: &Name, again: &Name) -> String {
    let (there, rename, again) = (literal(&index.sql()), again.rename_index(&index.name), again.sql());
    sync::do_block(&format!(
        "\nBEGIN\n  IF pg_catalog.to_regclass({there}) IS NULL THEN\n    {rename};\n  ELSE\n    DROP INDEX IF EXISTS {again};\n  END IF;\nEND "
    ))
}

/// An index over all partitions; one that a partition has already is taken in, as the server does it.
pub(crate) fn create(
    catalog: &Catalog,
    whole: &TableInfo,
    partitions: &[TableInfo],
    (index, made): (&Name, &Index),
    written: &CreateIndex,
) -> Draft {
    // Another index of the whole has taken in what the partitions have.
    let mut others = whole.table.indexes.iter().filter(|(name, _)| **name != index.name);
    let is_taken = others.any(|(_, other)| IndexDefinition::are_alike(other, made));
    let part = |partition: &TableInfo| {
        let table = partition.name.clone();
        if let Some((own, there)) = part_of(partition, made).filter(|_| !is_taken) {
            let again = table.beside(&name::own("again", &[&table.schema, own]));
            let build = build::again_as(there, &again.name);
            return Part { index: table.beside(own), table, make: Vec::new(), kept: Some((again, build)) };
        }
        let index =
            table.beside(&table.default_index_name(catalog, &partition.table, &columns_in_name(written), "idx"));
        Part {
            make: vec![build::statement(written, &index, &table, Manner::Concurrent)],
            index,
            table,
            kept: None,
        }
    };
    let head = build::statement(written, index, &whole.name, Manner::Only);
    let mut draft = built(whole, index, false, head, &Vec::from_iter(partitions.iter().map(part)));
    let own = OwnPartitions { whole: &whole.name, index, is_unique: made.unique, body: &written.definition };
    if let (Action::Statements { statements: forward, .. }, Some(Action::Statements { statements: revert, .. })) =
        (&mut draft.step.forward, &mut draft.step.revert)
    {
        forward.push(own.build());
        revert.push(own.drop_unattached());
    }
    draft
}

/// The name of a partition's part of an index. It is a name of our own unless the partition has that part.
pub(crate) fn name_in(partition: &TableInfo, whole: &TableInfo, index: &str) -> Name {
    let existing = whole.table.indexes.get(index).and_then(|over| part_of(partition, over));
    partition.name.beside(&existing.map_or_else(|| partition.name.own("part", index), |(name, _)| name.clone()))
}

/// The parts of an index, on whatever partitions a node has.
pub(crate) fn node_parts(whole: &TableInfo, partitions: &[TableInfo], index: &str) -> Parts {
    let planned = |partition: &TableInfo| partitioned::Part {
        table: partition.name.clone(),
        name: name_in(partition, whole, index).name,
    };
    Parts::of_index(&whole.name, index, &Vec::from_iter(partitions.iter().map(planned)))
}

/// The index that `concurrent_build` would make of a plain table.
pub(crate) fn like(
    catalog: &Catalog,
    whole: &TableInfo,
    partitions: &[TableInfo],
    name: &str,
    concurrent_build: &str,
) -> Draft {
    let target = format!("CONCURRENTLY {} ON {}", quote(name), whole.sql());
    let build = |partition: &TableInfo, index: &str| {
        concurrent_build.replacen(&target, &format!("CONCURRENTLY {} ON {}", quote(index), partition.sql()), 1)
    };
    let part = |partition: &TableInfo| {
        let index = name_in(partition, whole, name);
        Part { table: partition.name.clone(), make: vec![build(partition, &index.name)], index, kept: None }
    };
    let head = concurrent_build.replacen(&target, &format!("{} ON ONLY {}", quote(name), whole.sql()), 1);
    let index = whole.name.beside(name);
    let step = if node_partitions::may_differ(catalog, &whole.name) {
        let parts = node_parts(whole, partitions, name);
        on_each_node(
            built(whole, &index, false, head, &[]),
            &parts,
            parts.online(&[build(&node_partitions::partition(), PART)]),
        )
    } else {
        built(whole, &index, false, head, &Vec::from_iter(partitions.iter().map(part)))
    };
    // Its reverse is a step too, and the drop takes these locks for a moment.
    step.holds(whole, ACCESS_EXCLUSIVE).holds_all(partitions, ACCESS_EXCLUSIVE)
}

/// `CREATE INDEX ... ON ONLY`: the file goes on with the partitions by itself.
pub(crate) fn create_only(whole: &TableInfo, index: &Name, written: &CreateIndex) -> Drafts {
    let revert = vec![format!("DROP INDEX {}", index.sql())];
    let step = step(
        format!("create index {index}"),
        Phase::Expand,
        build::statement(written, index, &whole.name, Manner::Only),
        revert,
    )
    .holds(&whole.name, SHARE)
    .why("An index on ONLY the partitioned table scans no rows.");
    on(whole, vec![step]).with_hazard(hazard!(IndexIncomplete { index }))
}

/// `ALTER INDEX ... ATTACH PARTITION`. Nothing but dropping the whole takes it out again.
pub(crate) fn attach(rule: &RuleContext<'_>, whole: &Name, part: &Name) -> Planned {
    let revert = rule.statement.revert_or(refusal!(AttachIndex { part, whole }))?;
    let step = step(format!("attach index {part} to {whole}"), Phase::Validate, attaching(whole, part), revert)
        .why("The server compares the two definitions, and scans no rows.");
    let tables = [whole, part].into_iter().filter_map(|index| rule.table_of_index(index));
    Ok(anywhere(vec![step.holds_all(tables, SHARE_UPDATE_EXCLUSIVE)]))
}

/// A key over all partitions.
pub(crate) fn key(catalog: &Catalog, whole: &TableInfo, partitions: &[TableInfo], new: &NewConstraint) -> Draft {
    let is_primary = new.kind == ConstraintKind::PrimaryKey;
    let (columns, label) = if is_primary { (String::new(), "pkey") } else { (new.columns.join("_"), "key") };
    let part = |partition: &TableInfo| {
        let own = partition.name.default_index_name(catalog, &partition.table, &columns, label);
        let make = new.key_statements(partition, &own, &own).to_vec();
        Part { table: partition.name.clone(), index: partition.name.beside(&own), make, kept: None }
    };
    let only = format!("ALTER TABLE ONLY {} ADD CONSTRAINT {} {}", whole.sql(), quote(&new.name), new.sql());
    let (index, known) = (whole.name.beside(&new.name), Vec::from_iter(partitions.iter().map(part)));
    if !node_partitions::may_differ(catalog, &whole.name) {
        return built(whole, &index, true, only, &known);
    }
    let planned = known.into_iter().map(|part| partitioned::Part { table: part.table, name: part.index.name });
    let parts = Parts::of_index(&whole.name, &new.name, &Vec::from_iter(planned));
    let build = parts.add_key(&new.key_statements(&node_partitions::partition(), PART, PART));
    on_each_node(built(whole, &index, true, only, &[]), &parts, build)
}

/// The index of a partition that belongs to an index of the whole: what follows the table's name is the same.
pub(crate) fn part_of<'a>(partition: &'a TableInfo, whole: &Index) -> Option<(&'a String, &'a Index)> {
    partition.table.indexes.iter().find(|(_, index)| IndexDefinition::are_alike(index, whole))
}

/// DROP INDEX over all partitions: the server cannot do it online, and it reads no row.
pub(crate) fn drop(
    whole: &TableInfo,
    partitions: &[TableInfo],
    index: &Name,
    known: &Index,
) -> Result<Draft, Refused> {
    let mut revert = vec![known.definition.clone()];
    for partition in partitions {
        let (own, part) =
            part_of(partition, known).ok_or_else(|| refusal!(UnknownPartitionIndex { partition, index }))?;
        revert.push(build::concurrently(&part.definition));
        revert.push(attaching(index, &partition.name.beside(own)));
    }
    if let Some(IndexDefinition { body, .. }) = IndexDefinition::of(known) {
        revert.push(
            OwnPartitions { whole: &whole.name, index, is_unique: known.unique, body: &format!("USING {body}") }
                .build(),
        );
    }
    let why =
        "The server drops the index from all partitions at once, without a scan. A rollback rebuilds it online.";
    let step =
        whole.ddl(format!("drop index {index}"), Phase::Contract, format!("DROP INDEX {}", index.sql()), None);
    Ok(step.reverted_by(one_by_one(revert)).holds_all(partitions, ACCESS_EXCLUSIVE).why(why))
}

/// Refuses an index of a partition that belongs to one of the whole.
pub(crate) fn refuse_part(rule: &RuleContext<'_>, found: &TableInfo, index: &Name) -> Result<(), Refused> {
    let whole = found.table.parents().next().filter(|_| found.table.is_partition());
    let Some(whole) = whole.and_then(Name::from_key) else { return Ok(()) };
    let whole = rule.found(whole)?;
    let owns = |over: &Index| part_of(found, over).is_some_and(|(name, _)| *name == index.name);
    let owner = whole.table.indexes.iter().find(|(_, over)| owns(over));
    owner.map_or(Ok(()), |(name, _)| Err(refusal!(PartOfIndex { index, name, whole })))
}
