//! What only one of two columns can be at a time goes from the one to the other in one short transaction: the primary key with the
//! foreign keys that point at it, and what numbers the column.
//!
//! Everything that takes long is built before: a unique index on the new form, foreign keys that point at it, and a unique index on
//! the old form for the way back. A foreign key keeps the index by which it was made, so those that point at the primary key have to
//! go in the very transaction that exchanges it; at no moment is a child without one.

use crate::catalog::postgres::Checking;
use crate::draft::{Draft, one_by_one, statements_of, together};
use crate::name::quote;
use crate::rules::postgres::column::conversion::family;
use crate::rules::postgres::column::move_sequence;
use crate::rules::postgres::constraint::foreign_key::{self, IncomingKey};
use crate::rules::postgres::constraint::{self, drop_constraint};
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext, TableInfo, literal, regclass};
use crate::rules::postgres::index::build;
use crate::rules::postgres::{dependents, references, sync};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::Column;

/// A primary key over the column, and the foreign keys that point at it.
pub(crate) struct Key {
    name: String,
    pub(crate) definition: String,
    pub(crate) pointing: Vec<IncomingKey>,
}

/// The primary key, if the column is part of it.
pub(crate) fn key(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Option<Key> {
    let (name, known) = found.primary_key_over(column)?;
    let pointing = foreign_key::pointing_at(rule.catalog, &found.name, |columns| {
        columns == constraint::list(&known.columns) && references::mentions(columns, column)
    });
    Some(Key { name: name.clone(), definition: known.definition.clone(), pointing })
}

impl Key {
    /// A unique index like that of the key, over `other` instead of `column`: its name, and the statement that builds it.
    pub(crate) fn index(&self, found: &TableInfo, purpose: &str, column: &str, other: &str) -> (String, String) {
        let (name, definition) =
            (found.name.own(purpose, &self.name), references::with_column(&self.definition, column, other));
        let [build, _] = constraint::key_statements(found, &name, &name, &definition);
        (name, build)
    }
}

/// The steps that hand the key and the numbering over from `old` to `new`, in the transaction of the step `also`.
pub(crate) fn steps(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    [old, new]: [&Column; 2],
    mut also: Draft,
) -> Vec<Draft> {
    // Forward before `also` renames the columns, back after it has restored their names.
    let mut forward = Vec::from_iter(move_sequence::moved(&found.name, old, [old, new]));
    forward.extend(statements_of(&also.step.forward).to_vec());
    let mut revert = also.step.revert.as_ref().map_or(&[][..], statements_of).to_vec();
    revert.extend(move_sequence::moved(&found.name, old, [new, old]));
    let Some(key) = &key(rule, found, &old.name) else {
        let is_needed = !forward.is_empty();
        (also.step.forward, also.step.revert) = (together(forward), Some(together(revert)));
        return Vec::from_iter(is_needed.then_some(also));
    };
    let (going, build_going) = key.index(found, "old_key", &old.name, &old.name);
    let (coming, build_coming) = key.index(found, "new_key", &old.name, &new.name);
    let spare = build::build(&found.name, build_going.clone(), &found.name.beside(&going))
        .why("A unique index on the old form, by which a rollback makes it the primary key again.")
        .in_contract();

    // Each way is one statement, and so one transaction. Run again, it finds no index to exchange and does nothing.
    let (is_coming, is_going) = (regclass(found, &coming), regclass(found, &going));
    let dropped: Vec<String> = key.pointing.iter().map(|key| key.of.drop_constraint(&key.name)).collect();
    let renamed = key.pointing.iter().map(|key| key.of.rename_constraint(&key.own(), &key.name)).collect();
    let [note, restore] = attributes(found, key).map(|statement| vec![statement]);
    let exchange = vec![taken_over(found, key, &coming)];
    let forward = [note.clone(), dropped.clone(), exchange, renamed, restore.clone(), forward].concat();
    also.step.forward = one_by_one(sync::unless(&format!("{is_coming} IS NULL"), &forward));
    let unproven = |key: &IncomingKey| format!("{} NOT VALID", Checking::of(&key.constraint.definition).validated);
    let added = key.pointing.iter().map(|key| key.of.add_constraint(&key.name, unproven(key)));
    let back = [note, dropped, revert, vec![taken_over(found, key, &going)], added.collect(), restore].concat();
    let mut revert = vec![sync::unless(&format!("{is_coming} IS NOT NULL OR {is_going} IS NULL"), &back)];
    let or_there = |build: String| build.replacen("INDEX CONCURRENTLY ", "INDEX CONCURRENTLY IF NOT EXISTS ", 1);
    revert.extend([build_coming, build_going].map(or_there));
    for pointing in &key.pointing {
        let twin = pointing.at(&found.name, &old.name, &new.name, &pointing.own());
        // Left by work that stopped half-way.
        revert.push(twin.of.alter_part("DROP CONSTRAINT IF EXISTS", &twin.name));
        revert.extend(drop_constraint::back(&TableInfo::unknown(twin.of), &twin.name, &twin.constraint));
        if Checking::of(&pointing.constraint.definition).is_valid {
            revert.push(pointing.of.alter_part("VALIDATE CONSTRAINT", &pointing.name));
        }
    }
    let others = key.pointing.iter().map(|pointing| &pointing.of).filter(|table| **table != found.name);
    vec![spare, also.reverted_by(one_by_one(revert)).holds_all(others, ACCESS_EXCLUSIVE)]
}

/// Two PL/pgSQL statements around the exchange: one notes CLUSTER ON and the comments of all that is dropped, one restores them.
fn attributes(found: &TableInfo, key: &Key) -> [String; 2] {
    let note = format!(
        "PERFORM pg_catalog.set_config('lockstep.restore', pg_catalog.concat(pg_catalog.string_agg(command, ';')), true) \
         FROM pg_catalog.pg_index AS known, LATERAL (\n    \
         SELECT pg_catalog.format('ALTER TABLE %s CLUSTER ON %I', known.indrelid::pg_catalog.regclass, {}) WHERE known.indisclustered\n    \
         UNION ALL SELECT pg_catalog.format('COMMENT ON INDEX %s IS %L', known.indexrelid::pg_catalog.regclass, \
         pg_catalog.obj_description(known.indexrelid, 'pg_class'))\n    \
         UNION ALL SELECT pg_catalog.format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, conrelid::pg_catalog.regclass, \
         pg_catalog.obj_description(oid, 'pg_constraint')) FROM pg_catalog.pg_constraint WHERE conindid = known.indexrelid\n  \
         ) AS commands (command) WHERE known.indexrelid = {}",
        literal(&key.name),
        regclass(found, &key.name)
    );
    [note, "EXECUTE pg_catalog.current_setting('lockstep.restore')".to_owned()]
}

fn taken_over(found: &TableInfo, key: &Key, index: &str) -> String {
    let (key, index) = (quote(&key.name), quote(index));
    found.name.alter(format!("DROP CONSTRAINT {key}, ADD CONSTRAINT {key} PRIMARY KEY USING INDEX {index}"))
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
        if rule.assumed(key.of.clone()).table.is_partitioned() {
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
