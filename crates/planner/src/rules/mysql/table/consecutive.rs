//! Consecutive statements on one table that share a copy by the log.

use crate::draft::Drafts;
use crate::rules::mysql::dialect::RuleContext;
use crate::rules::mysql::table::alter_table;
use crate::rules::mysql::table::one_copy::copies_by_log;
use crate::script::ScriptStatement;
use lockstep_sql::mysql::Statement;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::table::AlterTable;
use lockstep_sql::mysql::text::same;

/// One copy by the log for this statement and the following ones on its table, and how many statements that covers.
pub(crate) fn plan(rule: &mut RuleContext<'_>) -> Option<(usize, Drafts)> {
    if !rule.catalog.mysql.copies_by_log {
        return None;
    }
    let read = |statement: &ScriptStatement| match statement.mysql() {
        Some(Statement::AlterTable(alter))
            if statement.directives.is_empty() && alter.clauses.iter().all(can_be_merged) =>
        {
            Some(alter.clone())
        }
        _ => None,
    };
    let (mut all, mut taken): (AlterTable, _) = (read(rule.statement)?, 1);
    for next in rule.later.iter().map_while(read) {
        let is_changed =
            |column: &str| all.clauses.iter().filter_map(changed_column).any(|earlier| same(earlier, column));
        if next.name != all.name || next.clauses.iter().filter_map(changed_column).any(is_changed) {
            break;
        }
        all.clauses.extend(next.clauses);
        taken += 1;
    }
    let before = (taken > 1).then(|| rule.catalog.clone())?;
    let drafts = alter_table::plan(
        &mut RuleContext { later: &rule.later[taken - 1..], catalog: rule.catalog, ..*rule },
        all,
    )
    .ok()
    .filter(copies_by_log);
    if drafts.is_none() {
        *rule.catalog = before;
    }
    Some((taken, drafts?))
}

/// Such clauses mean the same in one statement as in several, if each column is changed once.
fn can_be_merged(clause: &Clause) -> bool {
    changed_column(clause).is_some()
        || matches!(clause, Clause::AddKey(key) if key.kind != KeyKind::Primary && !key.if_not_exists)
}

fn changed_column(clause: &Clause) -> Option<&str> {
    match clause {
        Clause::Change { from, new, .. } if same(from, &new.name) && new.position.is_none() => Some(from),
        _ => None,
    }
}
