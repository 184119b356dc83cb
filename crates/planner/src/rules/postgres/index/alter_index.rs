//! ALTER INDEX and REINDEX.

use crate::draft::{Draft, EVERYTHING, one_by_one};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::rules::postgres::dialect::{RuleContext, SHARE_UPDATE_EXCLUSIVE};
use crate::rules::postgres::index::partition_index;
use crate::rules::postgres::object::expand;
use crate::rules::postgres::undo_log;
use crate::rules::rule::{Planned, anywhere, nothing_at_all, on};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{notice, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{AlterObject, ObjectChange, ReindexTarget};

pub(crate) fn plan(rule: &mut RuleContext<'_>, alter: &AlterObject) -> Planned {
    let name = Name::of(&alter.object.name);
    let table = rule.table_of_index(&name);
    if table.is_none() && alter.if_exists && rule.catalog.is_complete {
        return Ok(nothing_at_all(notice!(Absent { kind: "index", name })));
    }
    let online = |step: Draft| vec![step.holds_all(&table, SHARE_UPDATE_EXCLUSIVE).can_follow_release()];
    match &alter.change {
        ObjectChange::Rename(to) => {
            table.iter().for_each(|table| fold::index::rename(rule.catalog, &table.name, &name.name, to));
            let (forward, revert) = (name.rename_index(to), name.beside(to).rename_index(&name.name));
            let why = "No client statement names an index.";
            let steps = online(expand(format!("rename index {name}"), forward, revert, why));
            Ok(on(table.map_or(EVERYTHING.to_owned(), |table| table.name.key()), steps))
        }
        ObjectChange::AttachIndex(partition) => partition_index::attach(rule, &name, &Name::of(partition)),
        ObjectChange::SetTablespace => Err(refusal!(RewritesTable { form: "SET TABLESPACE" })),
        ObjectChange::Parameters { .. } => {
            let (forward, revert) = undo_log::settings(rule, "INDEX", &name, &alter.change_sql);
            let why = "The setting applies to new writes.";
            Ok(anywhere(online(expand(format!("set the options of index {name}"), forward, revert, why))))
        }
        _ => Err(Unreadable),
    }
}

/// REINDEX, always online.
pub(crate) fn reindex(rule: &mut RuleContext<'_>, target: &ReindexTarget) -> Planned {
    let (what, name) = match target {
        ReindexTarget::Index(index) => ("INDEX", Name::of(index)),
        ReindexTarget::Table(table) => ("TABLE", Name::of(table)),
        ReindexTarget::Many => return Err(Refused::ReindexMany),
    };
    let found =
        rule.table_of_index(&name).filter(|_| what == "INDEX").unwrap_or_else(|| rule.assumed(name.clone()));
    let parts = partition_index::partitions(rule, &found)?;
    if found.table.is_partitioned() && rule.target.version < 14 {
        return Err(refusal!(ReindexPartitioned { table: found }));
    }
    let forward = format!("REINDEX {what} CONCURRENTLY {}", name.sql());
    let step = Draft::traceless(format!("reindex {name}"), Phase::Validate, one_by_one(forward))
        .holds_all([&found].into_iter().chain(&parts), SHARE_UPDATE_EXCLUSIVE)
        .can_follow_release()
        .why("The index is rebuilt online; an interrupted build leaves an invalid index named *_ccnew.");
    Ok(anywhere(vec![step]))
}
