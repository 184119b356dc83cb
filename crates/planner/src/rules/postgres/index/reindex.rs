//! REINDEX, always online.

use crate::draft::{Draft, one_by_one};
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::index::{build, partition_index};
use crate::rules::postgres::lock::SHARE_UPDATE_EXCLUSIVE;
use crate::rules::postgres::words::Words;
use crate::rules::rule::{Planned, anywhere};
use crate::wording::{Refused, refusal};
use lockstep_core::step::Phase;

pub(crate) fn plan(rule: &Rule<'_>, mut words: Words) -> Planned {
    let Some(what) = ["INDEX", "TABLE"].into_iter().find(|what| words.word(what)) else {
        return Err(Refused::ReindexMany);
    };
    words.word("CONCURRENTLY");
    let name = words.name()?;
    let table =
        if what == "INDEX" { build::find(rule, &name).map(|(table, _)| table) } else { Some(name.clone()) };
    let table = table.unwrap_or_else(|| name.clone());
    let found = rule.found_named(table.clone()).ok().filter(|found| found.table.is_partitioned());
    let parts =
        found.as_ref().map(|found| partition_index::partitions(rule, found)).transpose()?.unwrap_or_default();
    if found.is_some() && rule.target.version < 14 {
        return Err(refusal!(ReindexPartitioned(table)));
    }
    let forward = format!("REINDEX {what} CONCURRENTLY {}", name.sql());
    let step = Draft::traceless(format!("reindex {name}"), Phase::Validate, one_by_one(forward))
        .holds(&table, SHARE_UPDATE_EXCLUSIVE)
        .holds_all(&parts, SHARE_UPDATE_EXCLUSIVE)
        .why("Rebuilt online; a build that stopped half-way leaves an invalid index named *_ccnew.");
    Ok(anywhere(vec![step]))
}
