//! Options of a table, and partitions.

use crate::catalog::table::Method;
use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::index::key::{self, KeyKind};
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::{apply_clause, refused, revert_clause, text};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, name: &str, value: &str) -> Planned {
    let plain = value.trim_matches(['\'', '"', '`']);
    let undone = revert_clause::option(&found.table, name).join(", ");
    let alter = |clause: String| rule.alter(found, clause, algorithm::catalog_only(rule.target));
    let noted = |clause: String, revert: Option<Vec<String>>| {
        let step = found.ddl(format!("options of {found}"), Phase::Expand, alter(clause), revert);
        step.why("Changes the server's catalog only.")
    };
    let drafts = match name {
        "engine" if same(Options::of(&found.table).engine.unwrap_or("InnoDB"), plain) => {
            nothing(found, hazard!(OptionAlreadySet(name, found, value)))
        }
        "engine" => return Err(refusal!(EngineCopies(found))),
        // Neither is part of the schema, so there is nothing to revert.
        "comment" | "auto_increment" => {
            let step = noted(format!("{} = {value}", name.to_uppercase()), None).reverted_by(Action::Nothing);
            on(found, vec![step.unmerged()]).with_hazard(hazard!(RollbackKeepsOption(name, found)))
        }
        "charset" | "collate" if undone.is_empty() => return Err(refusal!(UnknownCharset(found))),
        "charset" | "collate" => {
            let option = if name == "charset" { "CHARACTER SET" } else { "COLLATE" };
            let clause = format!("DEFAULT {option} {}", plain.to_lowercase());
            on(found, vec![noted(clause, Some(vec![alter(undone)]))])
        }
        "row_format" | "key_block_size" => {
            let clauses = [format!("{name}={value}"), undone];
            let step = rule.rewrite(found, format!("{name} of {found}"), Phase::Expand, clauses);
            on(found, vec![step.why("The table is rewritten online.")])
        }
        _ => return Err(refused::clause(&format!("{name} = {value}"))),
    };
    apply_clause::option(rule.target.engine, rule.table_mut(found), name, value);
    Ok(drafts)
}

/// FORCE: the table is rewritten as it is. MySQL forgets the row versions of columns that came and went.
pub(crate) fn rebuilt(rule: &Rule<'_>, found: &Found) -> Planned {
    let is_words =
        |index: &&Index| key::of_index(&index.definition).is_some_and(|key| key.kind == KeyKind::Fulltext);
    if let Some(index) = found.table.indexes.values().find(is_words) {
        return Err(refusal!(RewriteWithFulltext(found, index.definition)));
    }
    let forward = vec![rule.alter(found, "FORCE", Algorithm::Inplace)];
    let draft = step(format!("rewrite {found}"), Phase::Expand, forward, None)
        .holds(found, ONLINE)
        .goes_through(found.rows)
        .why("The table is rewritten online; it holds the same as before.")
        .reverted_by(Action::Nothing);
    Ok(on(found, vec![draft]))
}

/// Partitions are added at an end without a row being moved; what moves rows or takes them away is refused.
pub(crate) fn partition(found: &Found, text: &str) -> Planned {
    let lower = text.to_lowercase();
    let words: Vec<&str> = lower.split_whitespace().collect();
    let is_ranges = Options::of(&found.table).partitioning.is_some_and(|by| by.method != Method::Hash);
    if words.starts_with(&["add", "partition"]) && is_ranges {
        let names = partitions(text);
        if names.is_empty() {
            return Err(refused::clause(text));
        }
        let forward = format!("ALTER TABLE {} {text}", found.sql());
        let revert = format!("ALTER TABLE {} DROP PARTITION {}", found.sql(), q_list(&names));
        let added = found
            .ddl(format!("partition {} of {found}", names.join(", ")), Phase::Expand, forward, revert)
            .why("A new partition is empty: no row is moved.");
        return Ok(on(found, vec![added]).with_hazard(Hazard::RollbackDropsPartitions));
    }
    let clause = joined(words.iter().take(2), " ", |word| word.to_uppercase());
    Err(match words[..] {
        ["drop" | "truncate", "partition", ..] => refusal!(PartitionLosesRows(clause)),
        ["analyze" | "check" | "optimize" | "repair" | "rebuild", ..] => refusal!(PartitionMaintenance(clause)),
        _ => refusal!(PartitionMovesRows(clause)),
    })
}

/// Names of the partitions in `ADD PARTITION (PARTITION a ..., PARTITION b ...)`.
fn partitions(text: &str) -> Vec<String> {
    let tokens = text::tokens(text);
    let mut reader = text::Reader::over(text, &tokens);
    reader.words(&["add", "partition"]);
    let name = |mut item: text::Reader<'_>| item.word("partition").then(|| item.name()).flatten();
    reader.group().map(|group| group.items().into_iter().filter_map(name).collect()).unwrap_or_default()
}
