//! ALTER INDEX and REINDEX.

use crate::rules::postgres::index::partition_index;
use crate::rules::postgres::object::expand;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;

pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (if_exists, name, change) = (words.word("IF EXISTS"), words.full_name()?, words.text());
    let table = rule.table_of_index(&name);
    if table.is_none() && if_exists && rule.catalog.is_complete {
        return Ok(nothing_at_all(hazard!(Absent("index", name))));
    }
    let online = |step: Draft| vec![step.holds_all(&table, SHARE_UPDATE_EXCLUSIVE).can_follow_release()];
    match words.one_of(&["RENAME TO", "ATTACH PARTITION", "SET TABLESPACE", "SET", "RESET"]).ok_or(Unreadable)? {
        "RENAME TO" => {
            let to = words.last_name()?;
            // The index of a key has its name, and the key gets the new one with it.
            table.iter().for_each(|table| rule.rename_index_or_constraint(table, &name.name, &to));
            let (forward, revert) = (name.rename_index(&to), name.beside(&to).rename_index(&name.name));
            let why = "No statement of a client says an index's name.";
            let steps = online(expand(format!("rename index {name}"), forward, revert, why));
            Ok(on(table.map_or(EVERYTHING.to_owned(), |table| table.name.key()), steps))
        }
        "ATTACH PARTITION" => partition_index::attach(rule, &name, &words.full_name()?),
        "SET TABLESPACE" => Err(refusal!(RewritesTable("SET TABLESPACE"))),
        _ => {
            words.group().ok_or(Unreadable)?;
            let (forward, revert) = undo_log::settings(rule, "INDEX", &name, &change);
            let why = "It counts for what is written from here on.";
            Ok(anywhere(online(expand(format!("settings of index {name}"), forward, revert, why))))
        }
    }
}

/// REINDEX, always online.
pub(crate) fn reindex(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let what = words.one_of(&["INDEX", "TABLE"]).ok_or(Refused::ReindexMany)?;
    let name = words.after("CONCURRENTLY").unwrap_or(words).full_name()?;
    let found =
        rule.table_of_index(&name).filter(|_| what == "INDEX").unwrap_or_else(|| rule.assumed(name.clone()));
    let parts = partition_index::partitions(rule, &found)?;
    if found.table.is_partitioned() && rule.target.version < 14 {
        return Err(refusal!(ReindexPartitioned(found)));
    }
    let forward = format!("REINDEX {what} CONCURRENTLY {}", name.sql());
    let step = Draft::traceless(format!("reindex {name}"), Phase::Validate, one_by_one(forward))
        .holds_all([&found].into_iter().chain(&parts), SHARE_UPDATE_EXCLUSIVE)
        .can_follow_release()
        .why("Rebuilt online; a build that stopped half-way leaves an invalid index named *_ccnew.");
    Ok(anywhere(vec![step]))
}
