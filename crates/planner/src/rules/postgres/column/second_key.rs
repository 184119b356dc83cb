//! The unique index that a second column gets beside that of the first, and the legal writes that it could reject.
//!
//! An index is only deferred once it is attached to its constraint. So the twin of a deferrable key is built while the second column
//! has nothing but NULL. No such way exists for upserts: `ON CONFLICT` waits for a concurrent insert on the index that it names, and
//! fails on the other one. Where writes can fail, an operator decides when the index is built.

use crate::catalog::postgres::{Checking, typed_key};
use crate::draft::{Draft, statements_of};
use crate::fold::postgres::lookup::is_key;
use crate::fold::postgres::references;
use crate::name::joined;
use crate::rules::postgres::column::conversion::is_citext;
use crate::rules::postgres::column::move_sequence::is_numbered;
use crate::rules::postgres::dialect::TableInfo;
use crate::rules::strategy::shadow_column::ShadowColumn;
use crate::wording::{Hazard, hazard};
use lockstep_core::schema::{Column, Constraint};
use lockstep_sql::postgres::{self as sql, Deferral, Statement};

/// True for a deferrable key that can be built on the empty column `new`: no two NULLs collide in it. Under `citext` other values
/// are equal, so that key must wait for older releases to leave.
pub(crate) fn comes_first(key: &Constraint, new: &Column) -> bool {
    is_deferrable(key)
        && key.columns.contains(&new.name)
        && typed_key(key).is_some_and(|key| key.nulls_distinct)
        && !is_citext(&new.data_type)
}

/// The hazard of racing upserts, if a key that `ON CONFLICT` can name is on the column.
pub(crate) fn racing_upserts(found: &TableInfo, column: &str) -> Option<Hazard> {
    let keys = found.table.constraints.values().filter(|key| is_key(key) && !is_deferrable(key));
    let indexes = found.table.indexes.values().filter(|index| index.unique).map(|index| &index.definition);
    let is_unique = keys.map(|key| &key.definition).chain(indexes).any(|key| references::mentions(key, column));
    is_unique.then(|| hazard!(UpsertsRace { column: found.display_name(column) }))
}

/// The same, if it needs an approval. Sessions do not race for one new value of a column that the server numbers, unless they choose it.
pub(crate) fn likely_racing_upserts(found: &TableInfo, column: &Column) -> Option<Hazard> {
    racing_upserts(found, &column.name).filter(|_| !is_numbered(column))
}

/// The hazards of the deferrable keys of a column that is replaced by one like `wanted`.
pub(crate) fn undeferred(found: &TableInfo, column: &str, wanted: &Column) -> Vec<Hazard> {
    let new = Column { name: column.to_owned(), ..wanted.clone() };
    let mut hazards = Vec::new();
    for (name, key) in &found.table.constraints {
        if is_deferrable(key) && references::mentions(&key.definition, column) {
            hazards.extend((!comes_first(key, &new)).then(|| hazard!(KeyNotDeferred { name })));
            let is_immediate = Checking::of(&key.definition).deferral == Some(Deferral::InitiallyImmediate.sql());
            hazards.extend(is_immediate.then(|| hazard!(TwinNotDeferred { name })));
        }
    }
    hazards
}

/// Makes the first step that builds a unique index wait for approval, if there are `hazards`.
pub(crate) fn await_decision(built: &mut ShadowColumn, hazards: impl IntoIterator<Item = Hazard>) {
    let hazards = Vec::from_iter(hazards);
    let builds_one = |draft: &&mut Draft| {
        statements_of(&draft.step.forward).iter().any(|statement| may_build_unique_index(statement))
    };
    let first = std::iter::once(&mut built.add).chain(&mut built.attach).find(builds_one);
    if let Some(draft) = first.filter(|_| !hazards.is_empty()) {
        draft.step.approval_reason = joined(&hazards, "; ", |hazard| hazard.to_string());
        hazards.into_iter().for_each(|hazard| draft.await_decision(hazard));
    }
}

fn may_build_unique_index(statement: &str) -> bool {
    match sql::parse(statement) {
        Ok(Statement::CreateIndex(create)) => create.is_unique,
        Ok(_) => false,
        Err(_) => true,
    }
}

fn is_deferrable(key: &Constraint) -> bool {
    is_key(key) && Checking::of(&key.definition).deferral.is_some()
}
