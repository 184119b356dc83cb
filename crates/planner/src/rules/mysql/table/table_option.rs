//! Options of a table, and partitions.

use crate::catalog::table::Method;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::{apply_clause, refused, revert_clause};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, name: &str, value: &str) -> Planned {
    let plain = value.trim_matches(['\'', '"', '`']);
    let undone = revert_clause::option(&found.table, name).join(", ");
    let alter = |clause: String| rule.alter(found, clause, rule.catalog_only());
    let noted = |clause: String, revert: Option<Vec<String>>| {
        let step = found.ddl(format!("options of {found}"), Phase::Expand, alter(clause), revert);
        step.why("Changes the server's catalog only.")
    };
    let drafts = match name {
        "engine" if same(Options::of(&found.table).engine.unwrap_or("InnoDB"), plain) => {
            nothing(found, hazard!(Already(format!("{name} of {found}"), value)))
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
    if let Some(key) = schema::keys(&found.table).find(|key| key.kind == KeyKind::Fulltext) {
        return Err(refusal!(RewriteWithFulltext(found, key.written())));
    }
    let step =
        step(format!("rewrite {found}"), Phase::Expand, rule.alter(found, "FORCE", Algorithm::Inplace), None);
    let step = step.holds(found, ONLINE).goes_through(found.rows).reverted_by(Action::Nothing);
    Ok(on(found, vec![step.why("The table is rewritten online; it holds the same as before.")]))
}

/// Partitions are added at an end without a row being moved; what moves rows or takes them away is refused.
pub(crate) fn partition(found: &Found, text: &str) -> Planned {
    let tokens = text::tokens(text);
    let mut reader = Reader::new(&tokens);
    let clause = joined(tokens.iter().take(2), " ", |token| token.text.to_uppercase());
    let is_ranges = Options::of(&found.table).partitioning.is_some_and(|by| by.method != Method::Hash);
    match text::keyword(&mut reader).unwrap_or_default().as_str() {
        "add" if is_ranges && reader.word("partition") => {}
        "drop" | "truncate" => return Err(refusal!(PartitionLosesRows(clause))),
        "analyze" | "check" | "optimize" | "repair" | "rebuild" => {
            return Err(refusal!(PartitionMaintenance(clause)));
        }
        _ => return Err(refusal!(PartitionMovesRows(clause))),
    }
    let items = reader.group().into_iter().flat_map(Reader::items);
    let names: Vec<String> = items.filter_map(|item| item.after("partition")?.name()).collect();
    if names.is_empty() {
        return Err(refused::clause(text));
    }
    let forward = format!("ALTER TABLE {} {text}", found.sql());
    let revert = format!("ALTER TABLE {} DROP PARTITION {}", found.sql(), q_list(&names));
    let added = found.ddl(format!("partition {} of {found}", names.join(", ")), Phase::Expand, forward, revert);
    let added = added.why("A new partition is empty: no row is moved.");
    Ok(on(found, vec![added]).with_hazard(Hazard::RollbackDropsPartitions))
}
