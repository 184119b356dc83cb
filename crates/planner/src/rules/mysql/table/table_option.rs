//! Options of a table, and partitions.

use crate::catalog::table::{Method, Options};
use crate::fold::mysql::{clause, refused};
use crate::rules::mysql::dialect::{RuleContext, TableInfo, step};
use crate::rules::mysql::lock::{Algorithm, ONLINE};
use crate::rules::mysql::revert_clause;
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{hazard, notice, refusal};
use lockstep_core::step::{Action, Phase};
use lockstep_sql::mysql::clause::{PartitionAction, PartitionClause};
use lockstep_sql::mysql::table_option::{OptionKind, TableOption};
use lockstep_sql::mysql::text::{quoted_list, same};

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, option: &TableOption) -> Planned {
    let (name, value, plain) = (option.kind.name(), &option.value, option.unquoted());
    let undone = revert_clause::option(&found.table, option.kind).join(", ");
    let alter = |clause: String| rule.alter(found, clause, rule.catalog_only());
    let noted = |clause: String, revert: Option<Vec<String>>| {
        let step = found.ddl(format!("set the options of {found}"), Phase::Expand, alter(clause), revert);
        step.why("Only the catalog changes.")
    };
    let drafts = match option.kind {
        OptionKind::Engine if same(Options::of(&found.table).engine.unwrap_or("InnoDB"), plain) => {
            nothing(found, notice!(AlreadySet { name: format!("{name} of {found}"), state: value }))
        }
        OptionKind::Engine => return Err(refusal!(EngineCopies { table: found })),
        // Neither is part of the schema, so there is nothing to revert.
        OptionKind::Comment | OptionKind::AutoIncrement => {
            let step = noted(format!("{} = {value}", name.to_uppercase()), None).reverted_by(Action::Nothing);
            on(found, vec![step.unmerged()]).with_hazard(hazard!(RollbackKeepsOption { name, table: found }))
        }
        OptionKind::Charset | OptionKind::Collation if undone.is_empty() => {
            return Err(refusal!(UnknownCharset { table: found }));
        }
        OptionKind::Charset | OptionKind::Collation => {
            let keywords = if option.kind == OptionKind::Charset { "CHARACTER SET" } else { "COLLATE" };
            let clause = format!("DEFAULT {keywords} {}", plain.to_lowercase());
            on(found, vec![noted(clause, Some(vec![alter(undone)]))])
        }
        OptionKind::RowFormat | OptionKind::KeyBlockSize => {
            let clauses = [format!("{name}={value}"), undone];
            let step = rule.rewrite(found, format!("set the {name} of {found}"), Phase::Expand, clauses);
            on(found, vec![step.why("The table is rebuilt online.")])
        }
        OptionKind::Other(_) => return Err(refused::unknown_clause(&format!("{name} = {value}"))),
    };
    clause::option(rule.target.engine, rule.table_mut(found), option);
    Ok(drafts)
}

/// FORCE: the table is rewritten as it is. MySQL forgets the row versions of columns that came and went.
pub(crate) fn rebuilt(rule: &RuleContext<'_>, found: &TableInfo) -> Planned {
    rule.refuse_blocking_rewrite(found)?;
    let step =
        step(format!("rewrite {found}"), Phase::Expand, rule.alter(found, "FORCE", Algorithm::Inplace), None);
    let step = step.holds(found, ONLINE).goes_through(found.rows).reverted_by(Action::Nothing);
    Ok(on(found, vec![step.why("The table is rebuilt online; its rows do not change.")]))
}

/// Partitions are added at an end without a row being moved; what moves rows or takes them away is refused.
pub(crate) fn partition(
    found: &TableInfo,
    PartitionClause { action, keywords, text }: &PartitionClause,
) -> Planned {
    let has_ranges = Options::of(&found.table).partitioning.is_some_and(|by| by.method != Method::Hash);
    let names = match action {
        PartitionAction::Add(names) if has_ranges => names,
        PartitionAction::Add(_) | PartitionAction::MoveRows => {
            return Err(refusal!(PartitionMovesRows { clause: keywords }));
        }
        PartitionAction::Drop(_) | PartitionAction::Truncate => {
            return Err(refusal!(PartitionLosesRows { clause: keywords }));
        }
        PartitionAction::Maintain => return Err(refusal!(PartitionMaintenance { clause: keywords })),
    };
    if names.is_empty() {
        return Err(refused::unknown_clause(text));
    }
    let forward = format!("ALTER TABLE {} {text}", found.sql());
    let revert = format!("ALTER TABLE {} DROP PARTITION {}", found.sql(), quoted_list(names));
    let added =
        found.ddl(format!("add partition {} to {found}", names.join(", ")), Phase::Expand, forward, revert);
    let added = added.why("A new partition is empty: no row is moved.");
    Ok(on(found, vec![added]))
}
