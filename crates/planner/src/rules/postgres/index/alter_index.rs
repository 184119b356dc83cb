//! ALTER INDEX and REINDEX.

use crate::catalog::postgres::IndexDefinition;
use crate::draft::EVERYTHING;
use crate::rules::postgres::index::{build, partition_index};
use crate::rules::postgres::object::expand;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;
use crate::rules::postgres::words::{Words, significant};
use sqlparser::ast::AlterIndexOperation;

pub(crate) fn rename(rule: &mut Rule<'_>, written: &ObjectName, operation: &AlterIndexOperation) -> Planned {
    let AlterIndexOperation::RenameIndex { index_name } = operation;
    let (from, to) = (Name::of(written)?, name::parts(index_name).pop().unwrap_or_default());
    let owner = rule.catalog.schema.tables.iter_mut().find(|(key, table)| {
        (table.indexes.contains_key(&from.name) || table.constraints.contains_key(&from.name))
            && Name::from_key(key).is_some_and(|name| name.schema == from.schema)
    });
    let touches = owner.as_ref().map(|(key, _)| (*key).clone());
    let may_be_absent = Words::new(&significant(&rule.statement.sql)).words(&["ALTER", "INDEX", "IF", "EXISTS"]);
    if owner.is_none() && may_be_absent && rule.catalog.is_complete {
        return Ok(nothing_at_all(hazard!(Absent("index", from))));
    }
    if let Some((_, table)) = owner {
        // The index of a key has its name, and the key gets the new one with it.
        if let Some(key) = table.constraints.remove(&from.name) {
            table.constraints.insert(to.clone(), key);
        }
        if let Some(index) = table.indexes.remove(&from.name) {
            let renamed = IndexDefinition::edited(&index, |index| index.name = as_printed(&to));
            table.indexes.insert(to.clone(), renamed);
        }
    }
    let (forward, revert) = (from.rename_index(&to), from.beside(&to).rename_index(&from.name));
    let why = "No statement of a client says an index's name.";
    let step =
        expand(format!("rename index {from}"), forward, revert, why).holds_all(&touches, SHARE_UPDATE_EXCLUSIVE);
    Ok(on(touches.as_deref().unwrap_or(EVERYTHING), vec![step.can_follow_release()]))
}

/// SET and RESET of what an index is kept with, and indexes of partitions.
pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    words.words(&["IF", "EXISTS"]);
    let name = words.name().or(Err(Unreadable))?;
    let change = words.text();
    if words.words(&["ATTACH", "PARTITION"]) {
        return words.name().and_then(|part| partition_index::attach(rule, &name, &part));
    }
    if !(words.word("SET") || words.word("RESET")) || words.bracketed().is_none() {
        return Err(Unreadable);
    }

    let (forward, revert) = undo_log::settings(rule, &format!("ALTER INDEX {}", name.sql()), &name, &change);
    let why = "It counts for what is written from here on.";
    let step = expand(format!("settings of index {name}"), forward, revert, why);
    let table = build::find(rule, &name).map(|(table, _)| table);
    Ok(anywhere(vec![step.holds_all(table, SHARE_UPDATE_EXCLUSIVE).can_follow_release()]))
}

/// REINDEX, always online.
pub(crate) fn reindex(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let what = ["INDEX", "TABLE"].into_iter().find(|what| words.word(what)).ok_or(Refused::ReindexMany)?;
    words.word("CONCURRENTLY");
    let name = words.name()?;
    let table =
        build::find(rule, &name).filter(|_| what == "INDEX").map_or_else(|| name.clone(), |(table, _)| table);
    let found = rule.assumed(table.clone());
    let parts = partition_index::partitions(rule, &found)?;
    if found.table.is_partitioned() && rule.target.version < 14 {
        return Err(refusal!(ReindexPartitioned(table)));
    }
    let forward = format!("REINDEX {what} CONCURRENTLY {}", name.sql());
    let step = Draft::traceless(format!("reindex {name}"), Phase::Validate, one_by_one(forward))
        .holds(&table, SHARE_UPDATE_EXCLUSIVE)
        .holds_all(&parts, SHARE_UPDATE_EXCLUSIVE)
        .can_follow_release()
        .why("Rebuilt online; a build that stopped half-way leaves an invalid index named *_ccnew.");
    Ok(anywhere(vec![step]))
}
