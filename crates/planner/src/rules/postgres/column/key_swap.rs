//! What only one of two columns can be at a time goes from the one to the other in one short transaction: the primary key with the
//! foreign keys that point at it, and what numbers the column.
//!
//! Everything that takes long is built before: a unique index on the new form, foreign keys that point at it, and a unique index on
//! the old form for the way back. A foreign key keeps the index by which it was made, so those that point at the primary key have to
//! go in the very transaction that exchanges it; at no moment is a child without one.
//!
//! A partitioned table has these indexes on each partition. Its new key then adopts those of the partitions, and builds nothing.

use crate::catalog::postgres::Checking;
use crate::draft::{Draft, Swap, one_by_one, statements_of, together};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_constraint::list;
use crate::fold::postgres::syntax::literal;
use crate::fold::postgres::{partitioned, references};
use crate::name::quote;
use crate::rules::postgres::column::conversion::family;
use crate::rules::postgres::column::move_sequence;
use crate::rules::postgres::constraint::foreign_key::{self, IncomingKey};
use crate::rules::postgres::constraint::{self, drop_constraint};
use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo, regclass,
};
use crate::rules::postgres::index::{build, partition_index};
use crate::rules::postgres::node_partitions::{self, PART, Parts};
use crate::rules::postgres::{dependents, sync};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Phase};

/// Leaves out the constraints of partitioned tables, which a revert adds only after its exchange.
const OF_PLAIN_TABLES: &str = " AND conrelid NOT IN (SELECT partrelid FROM pg_catalog.pg_partitioned_table)";

/// A primary key over the column, and the foreign keys that point at it.
#[derive(Clone)]
pub(crate) struct Key {
    name: String,
    pub(crate) definition: String,
    pub(crate) pointing: Vec<IncomingKey>,
    /// The table, or its partitions, each with the name of its key.
    holders: Vec<(TableInfo, String)>,
    /// True: the table is the only holder, and stands for the partitions that each node has.
    has_node_partitions: bool,
}

/// A unique index that can become a primary key.
#[derive(Clone, Debug)]
pub(crate) struct KeyIndex {
    table: Name,
    name: String,
    /// The statement that builds it.
    build: String,
    /// Set if it stands for an index on each partition that a node has. `build` is a generator then.
    parts: Option<Parts>,
}

impl KeyIndex {
    pub(crate) fn step(&self) -> Draft {
        let step = build::build(&self.table, self.build.clone(), &self.table.beside(&self.name));
        match &self.parts {
            Some(parts) => step.reverted_by(one_by_one(parts.drop_unattached())),
            None => step,
        }
    }

    fn regclass(&self) -> String {
        regclass(&TableInfo::unknown(self.table.clone()), &self.name)
    }
}

/// The primary key, if the column is part of it.
pub(crate) fn key(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Option<Key> {
    let (name, known) = found.primary_key_over(column)?;
    let pointing = foreign_key::pointing_at(rule.catalog, &found.name, |columns| {
        columns == list(&known.columns) && references::mentions(columns, column)
    });
    let has_node_partitions = node_partitions::may_differ(rule.catalog, &found.name);
    let tables = if found.table.is_partitioned() && !has_node_partitions {
        partition_index::partitions(rule, found).unwrap_or_default()
    } else {
        vec![found.clone()]
    };
    let with_key = |table: TableInfo| Some((table.clone(), table.primary_key_over(column)?.0.clone()));
    let holders = tables.into_iter().map(with_key).collect::<Option<_>>().unwrap_or_default();
    Some(Key {
        name: name.clone(),
        definition: known.definition.clone(),
        pointing: foreign_key::without_parts(pointing),
        holders,
        has_node_partitions,
    })
}

impl Key {
    /// A unique index like that of the key, over `other` instead of `column`: its name, and the statement that builds it.
    pub(crate) fn index(&self, found: &TableInfo, purpose: &str, column: &str, other: &str) -> (String, String) {
        let (name, definition) =
            (found.name.own(purpose, &self.name), references::with_column(&self.definition, column, other));
        let [build, _] = constraint::key_statements(found, &name, &name, &definition);
        (name, build)
    }

    /// The same for each table that holds rows.
    pub(crate) fn indexes(&self, purpose: &str, column: &str, other: &str) -> Vec<KeyIndex> {
        let of_holder = |(table, _): &(TableInfo, String)| {
            let (name, build) = self.index(table, purpose, column, other);
            if !self.has_node_partitions {
                return KeyIndex { table: table.name.clone(), name, build, parts: None };
            }
            let definition = references::with_column(&self.definition, column, other);
            let [build, _] = constraint::key_statements(&node_partitions::partition(), PART, PART, &definition);
            let parts = Parts::of_spare_index(&table.name, &name);
            KeyIndex { table: table.name.clone(), name, build: parts.online(&[build]), parts: Some(parts) }
        };
        self.holders.iter().map(of_holder).collect()
    }
}

/// The steps that hand the key and the numbering over from each old column to its new one, in the transaction of the step `also`.
pub(crate) fn steps(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    columns: &[[&Column; 2]],
    mut also: Draft,
) -> Vec<Draft> {
    // Forward before `also` renames the columns, back after it has restored their names.
    let mut forward =
        Vec::from_iter(columns.iter().filter_map(|[old, new]| move_sequence::moved(&found.name, old, [old, new])));
    forward.extend(statements_of(&also.step.forward).to_vec());
    let mut revert = also.step.revert.as_ref().map_or(&[][..], statements_of).to_vec();
    revert.extend(columns.iter().filter_map(|[old, new]| move_sequence::moved(&found.name, old, [new, old])));
    let Some(([old, new], key)) = &columns.iter().find_map(|pair| Some((*pair, key(rule, found, &pair[0].name)?)))
    else {
        let is_needed = !forward.is_empty();
        (also.step.forward, also.step.revert) = (together(forward), Some(together(revert)));
        return Vec::from_iter(is_needed.then_some(also));
    };
    let with_new = |text: String, [old, new]: &[&Column; 2]| references::with_column(&text, &old.name, &new.name);
    let new_key = Key { definition: columns.iter().fold(key.definition.clone(), with_new), ..key.clone() };
    let (going, coming) =
        (key.indexes("old_key", &old.name, &old.name), new_key.indexes("new_key", &old.name, &new.name));
    let why = "A rollback needs this unique index to make the old column the primary key again.";
    let spares = going.iter().map(|index| index.step().why(why).in_contract());

    // Each way is one statement, and so one transaction. Run again, it finds no index to exchange and does nothing.
    let (is_exchanged, is_reverted) = if key.has_node_partitions {
        // A node may have no partition, and so no such index.
        let waits = is_outside_key(found, &new.name);
        (format!("NOT {waits}"), waits)
    } else {
        let (is_coming, is_going) = (coming[0].regclass(), going[0].regclass());
        (format!("{is_coming} IS NULL"), format!("{is_coming} IS NOT NULL OR {is_going} IS NULL"))
    };
    let of_nodes = Vec::from_iter(
        key.pointing.iter().filter_map(|key| Some((key, key.node_parts(rule.catalog, &key.name)?))),
    );
    let partition = node_partitions::partition().name;
    let dropped: Vec<String> = key.pointing.iter().map(|key| key.of.drop_constraint(&key.name)).collect();
    let renamed = key
        .pointing
        .iter()
        .flat_map(|key| {
            key.with_common_parts(rule.catalog).map(|part| part.table.rename_constraint(&key.own(), &part.name))
        })
        .chain(of_nodes.iter().map(|(_, parts)| parts.rename()))
        .collect();
    let [note, restore] = attributes(found, key, "").map(|statement| vec![statement]);
    let exchange = taken_over(found, key, &coming, [&old.name, &new.name]);
    let forward = [note, dropped.clone(), exchange, renamed, restore.clone(), forward].concat();
    also.step.forward = one_by_one(sync::unless(&is_exchanged, &forward));
    let unproven = |key: &IncomingKey| format!("{} NOT VALID", Checking::of(&key.constraint.definition).validated);
    // A partitioned table cannot have a foreign key that is NOT VALID, but its partitions can.
    let is_whole = |key: &IncomingKey, table: &Name| partitioned::has_parts(rule.catalog, table, &key.constraint);
    let leaves = |key: &IncomingKey| {
        Vec::from_iter(key.with_common_parts(rule.catalog).filter(|part| !is_whole(key, &part.table)))
    };
    let added = key
        .pointing
        .iter()
        .flat_map(|key| leaves(key).into_iter().map(|part| part.table.add_constraint(&part.name, unproven(key))))
        .chain(of_nodes.iter().map(|(key, parts)| parts.at_once(&partition.add_constraint(PART, unproven(key)))));
    let has_whole = key.pointing.iter().any(|key| is_whole(key, &key.of));
    let [note, _] =
        attributes(found, key, if has_whole { OF_PLAIN_TABLES } else { "" }).map(|statement| vec![statement]);
    let back =
        [note, dropped, revert, taken_over(found, key, &going, [&old.name; 2]), added.collect(), restore].concat();
    let mut revert = vec![sync::unless(&is_reverted, &back)];
    let pointing = key.pointing.iter().map(|pointing| pointing.name.clone());
    also.swap =
        also.swap.map(|_| Swap::WithKey { is_reverted, keys: pointing.chain([key.name.clone()]).collect() });
    let or_there =
        |index: &KeyIndex| index.build.replacen("INDEX CONCURRENTLY ", "INDEX CONCURRENTLY IF NOT EXISTS ", 1);
    let builds = coming.iter().chain(&going).map(or_there);
    revert
        .extend(builds.map(|build| if of_nodes.is_empty() { build } else { node_partitions::generated(&build) }));
    for pointing in &key.pointing {
        let twin = pointing.at(&found.name, &old.name, &new.name, &pointing.own());
        // Left by work that stopped half-way.
        revert.extend(
            twin.with_common_parts(rule.catalog)
                .map(|part| part.table.alter_part("DROP CONSTRAINT IF EXISTS", &twin.name)),
        );
        revert.extend(drop_constraint::back(
            rule.catalog,
            &TableInfo::unknown(twin.of),
            &twin.name,
            &twin.constraint,
        ));
        if Checking::of(&pointing.constraint.definition).is_valid {
            revert.extend(
                leaves(pointing).iter().map(|part| part.table.alter_part("VALIDATE CONSTRAINT", &part.name)),
            );
        }
        if is_whole(pointing, &pointing.of) {
            revert.extend(
                pointing.node_parts(rule.catalog, &pointing.name).map(|parts| parts.add(&pointing.constraint)),
            );
            let [table, name] = [&pointing.of.sql(), &pointing.name].map(|text| literal(text));
            let exists = format!(
                "EXISTS (SELECT FROM pg_catalog.pg_constraint WHERE conrelid = {table}::pg_catalog.regclass AND conname = {name})"
            );
            revert.push(sync::unless(
                &exists,
                &[pointing.of.add_constraint(&pointing.name, &pointing.constraint.definition)],
            ));
        }
    }
    let others = key.pointing.iter().map(|pointing| &pointing.of).filter(|table| **table != found.name);
    let old_afterwards = if also.swap.is_some() { found.name.own("old", &old.name) } else { old.name.clone() };
    let exchange = also.reverted_by(one_by_one(revert)).holds_all(others, ACCESS_EXCLUSIVE);
    if !key.has_node_partitions {
        return spares.chain([exchange]).collect();
    }
    let before = on_new_partitions(found, &coming[0]);
    let after = on_new_partitions(found, &key.indexes("old_key", &old.name, &old_afterwards)[0]).reversed();
    let after = after.why("No-op; a rollback builds the old key's index on newer partitions here.");
    spares.chain([before, exchange, after.restored_at_once()]).collect()
}

/// Days may pass between the build of an index and the exchange, which would build the missing ones under its lock.
fn on_new_partitions(found: &TableInfo, index: &KeyIndex) -> Draft {
    let name = format!("create index {} on new partitions", index.name);
    Draft::new(name, Phase::Contract, one_by_one(index.build.clone()), Some(Action::Nothing))
        .holds(found, SHARE_UPDATE_EXCLUSIVE)
        .why("Partitions that were created in the meantime get the index too, online.")
        .in_contract()
}

/// A condition that the table has this column, and its primary key has not.
fn is_outside_key(found: &TableInfo, column: &str) -> String {
    let [table, column] = [&found.sql(), column].map(literal);
    format!(
        "EXISTS (SELECT FROM pg_catalog.pg_attribute JOIN pg_catalog.pg_constraint ON conrelid = attrelid AND contype = 'p' \
         WHERE attrelid = {table}::pg_catalog.regclass AND attname = {column} AND attnum <> ALL (conkey))"
    )
}

/// Two PL/pgSQL statements around the exchange: one notes CLUSTER ON and the comments of all that is dropped, one restores them.
/// `filter` narrows the constraints.
fn attributes(found: &TableInfo, key: &Key, filter: &str) -> [String; 2] {
    let note = format!(
        "PERFORM pg_catalog.set_config('lockstep.restore', pg_catalog.concat(pg_catalog.string_agg(command, ';')), true) \
         FROM pg_catalog.pg_index AS known, LATERAL (\n    \
         SELECT pg_catalog.format('ALTER TABLE %s CLUSTER ON %I', known.indrelid::pg_catalog.regclass, {}) WHERE known.indisclustered\n    \
         UNION ALL SELECT pg_catalog.format('COMMENT ON INDEX %s IS %L', known.indexrelid::pg_catalog.regclass, \
         pg_catalog.obj_description(known.indexrelid, 'pg_class'))\n    \
         UNION ALL SELECT pg_catalog.format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, conrelid::pg_catalog.regclass, \
         pg_catalog.obj_description(oid, 'pg_constraint')) FROM pg_catalog.pg_constraint WHERE conindid = known.indexrelid{filter}\n  \
         ) AS commands (command) WHERE known.indexrelid = {}",
        literal(&key.name),
        regclass(found, &key.name)
    );
    [note, "EXECUTE pg_catalog.current_setting('lockstep.restore')".to_owned()]
}

/// Makes the `indexes` the primary key, which then has the column `other` in the place of `column`.
fn taken_over(found: &TableInfo, key: &Key, indexes: &[KeyIndex], [column, other]: [&str; 2]) -> Vec<String> {
    let add = |name: &str, index: &KeyIndex| {
        format!("ADD CONSTRAINT {} PRIMARY KEY USING INDEX {}", quote(name), quote(&index.name))
    };
    if !found.table.is_partitioned() {
        return vec![found.name.alter(format!(
            "DROP CONSTRAINT {}, {}",
            quote(&key.name),
            add(&key.name, &indexes[0])
        ))];
    }
    let of_partitions =
        key.holders.iter().zip(indexes).map(|((table, name), index)| table.name.alter(add(name, index)));
    let whole = found.name.add_constraint(&key.name, references::with_column(&key.definition, column, other));
    if let Some(parts) = &indexes[0].parts {
        return vec![parts.replace_primary_key(&key.name), whole];
    }
    [found.name.drop_constraint(&key.name)].into_iter().chain(of_partitions).chain([whole]).collect()
}

/// Refuses the primary key of a partitioned table unless the keys of its partitions are known.
pub(crate) fn check_partitions(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Result<(), Refused> {
    if key(rule, found, column).is_some_and(|key| key.holders.is_empty()) {
        partition_index::partitions(rule, found)?;
        return Err(refusal!(IndexedOverPartitions { column: found.display_name(column) }));
    }
    Ok(())
}

/// Refuses a primary key that cannot be exchanged, and foreign keys that cannot point at both forms of the column.
pub(crate) fn check(rule: &RuleContext<'_>, found: &TableInfo, column: &Column, to: &str) -> Result<(), Refused> {
    if let Some((name, key)) = found.primary_key_over(&column.name) {
        if Checking::of(&key.definition).deferral.is_some() {
            return Err(refusal!(DeferrablePrimaryKey { column: found.display_name(&column.name) }));
        }
        dependents::refuse_identity(found, name)?;
    }
    for key in foreign_key::pointing_at_column(rule.catalog, &found.name, &column.name) {
        let shown = format!("foreign key {} of {}", key.name, key.of);
        let child = rule.assumed(key.of.clone());
        partition_index::partitions(rule, &child)?;
        if child.table.is_partitioned() && !Checking::of(&key.constraint.definition).is_valid {
            return Err(refusal!(PartitionedChild { key: shown }));
        }
        if key.of == found.name && key.constraint.columns.contains(&column.name) {
            return Err(refusal!(SelfReference { key: shown, column: found.display_name(&column.name) }));
        }
        if family(&column.data_type) != family(to) {
            return Err(refusal!(ForeignKeyCannotCompare { key: shown, from: column.data_type, to }));
        }
    }
    Ok(())
}
