//! Options of a table, and partitions.

use crate::catalog::table::{Method, Options};
use crate::draft::Draft;
use crate::name::{backquote as q, joined};
use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::clause::Clause;
use crate::rules::mysql::column::charset_of;
use crate::rules::mysql::dialect::{Found, Rule, step};
use crate::rules::mysql::index::key::{self, KeyKind};
use crate::rules::mysql::lock::ONLINE;
use crate::rules::mysql::text::{self, same};
use crate::rules::mysql::{apply_clause, refused, revert_clause};
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::Index;
use lockstep_core::step::{Action, Phase};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, name: &str, value: &str) -> Planned {
    let clause = Clause::Option { name: name.to_owned(), value: value.to_owned() };
    let planned = match name {
        "engine" => engine(found, value)?,
        "comment" => noted(rule, found, &format!("COMMENT = {value}"), None),
        "auto_increment" => noted(rule, found, &format!("AUTO_INCREMENT = {value}"), None),
        "charset" | "collate" => default_charset(rule, found, name, value)?,
        "row_format" | "key_block_size" => {
            let undone =
                revert_clause::clause(rule.target.engine, &found.name, &found.table, &clause).unwrap_or_default();
            let clauses = [format!("{name}={value}"), undone.join(", ")];
            let step = rule.rewrite(found, format!("{name} of {found}"), Phase::Expand, clauses);
            Some(step.why("The table is rewritten online."))
        }
        _ => return Err(refused::clause(&format!("{name} = {value}"))),
    };
    apply_clause::clause(rule.target.engine, &found.name, rule.table_mut(found), &clause);
    match planned {
        Some(draft) => {
            let mut drafts = on(found, vec![draft]);
            if matches!(name, "comment" | "auto_increment") {
                drafts.warn(hazard!(RollbackKeepsOption(name, found)));
            }
            Ok(drafts)
        }
        None => Ok(nothing(found, hazard!(OptionAlreadySet(name, found, value)))),
    }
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

/// A change of the catalog only. `back` undoes it; without one nothing is to be undone.
fn noted(rule: &Rule<'_>, found: &Found, clause: &str, back: Option<&str>) -> Option<Draft> {
    let alter = |clause: &str| vec![rule.alter(found, clause, algorithm::catalog_only(rule.target))];
    let mut draft = found
        .ddl(format!("options of {found}"), Phase::Expand, alter(clause), back.map(alter))
        .why("Changes the server's catalog only.");
    if back.is_none() {
        // Neither a comment nor where counting goes on belongs to the schema.
        draft.step.revert = Some(Action::Nothing);
        draft.joins = false;
    }
    Some(draft)
}

fn engine(found: &Found, value: &str) -> Result<Option<Draft>, Refused> {
    let now = Options::of(&found.table).engine.unwrap_or("InnoDB");
    if same(now, value.trim_matches(['\'', '"', '`'])) {
        return Ok(None);
    }
    Err(refusal!(EngineCopies(found)))
}

fn default_charset(rule: &Rule<'_>, found: &Found, name: &str, value: &str) -> Result<Option<Draft>, Refused> {
    let plain = value.trim_matches(['\'', '"', '`']).to_lowercase();
    let clause = if name == "charset" {
        format!("DEFAULT CHARACTER SET {plain}")
    } else {
        format!("DEFAULT COLLATE {plain}")
    };
    let Some(own) = Options::of(&found.table).collation else {
        return Err(refusal!(UnknownCharset(found)));
    };
    let back = format!("DEFAULT CHARACTER SET {} COLLATE {own}", charset_of(own));
    Ok(noted(rule, found, &clause, Some(&back)))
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
        let table = found.sql();
        let forward = vec![format!("ALTER TABLE {table} {text}")];
        let dropped = joined(names.iter(), ", ", |name| q(name));
        let revert = vec![format!("ALTER TABLE {table} DROP PARTITION {dropped}")];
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
