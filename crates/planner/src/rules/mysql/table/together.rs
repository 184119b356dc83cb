//! The table is the unit of work: neighbouring statements share one copy of it by the log, or one swap of its widened columns.

use crate::draft::Drafts;
use crate::rules::mysql::column::change_column::only_widens;
use crate::rules::mysql::dialect::RuleContext;
use crate::rules::mysql::table::alter_table;
use crate::rules::mysql::table::one_copy::copies_by_log;
use crate::script::ScriptStatement;
use lockstep_sql::mysql::Statement;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::table::AlterTable;
use lockstep_sql::mysql::text::same;

/// How many statements belong together, and their steps. `None`, with the catalog unchanged, if they are planned one by one.
pub(crate) fn plan(rule: &mut RuleContext<'_>) -> Option<(usize, Drafts)> {
    let Statement::AlterTable(first) = rule.statement.mysql()? else { return None };
    if rule.catalog.mysql.copies_by_log
        && let Some(run) = run_of(rule, |_, clause| can_be_merged(clause))
        && let Some(copy) = as_one(rule, run, copies_by_log)
    {
        return Some(copy);
    }
    let found = rule.found(&first.name).ok().filter(|found| !found.is_new)?;
    let run = run_of(rule, |statement, clause| !statement.widens_early && only_widens(rule, &found, clause))?;
    as_one(rule, run, |_| true)
}

/// The number of statements, from this one on, whose clauses all belong, and one ALTER TABLE for them. `None` unless there are several.
fn run_of(
    rule: &RuleContext<'_>,
    belongs: impl Fn(&ScriptStatement, &Clause) -> bool,
) -> Option<(usize, AlterTable)> {
    let read = |statement: &ScriptStatement| match statement.mysql()? {
        Statement::AlterTable(alter)
            if statement.directives.is_empty()
                && !alter.ignores_errors
                && statement.allowed == rule.statement.allowed =>
        {
            alter.clauses.iter().all(|clause| belongs(statement, clause)).then(|| alter.clone())
        }
        _ => None,
    };
    let (mut all, mut taken) = (read(rule.statement)?, 1);
    for next in rule.later.iter().map_while(read) {
        let is_changed =
            |column: &str| all.clauses.iter().filter_map(changed_column).any(|earlier| same(earlier, column));
        if next.name != all.name || next.clauses.iter().filter_map(changed_column).any(is_changed) {
            break;
        }
        all.clauses.extend(next.clauses);
        taken += 1;
    }
    (taken > 1).then_some((taken, all))
}

fn as_one(
    rule: &mut RuleContext<'_>,
    (taken, all): (usize, AlterTable),
    suits: fn(&Drafts) -> bool,
) -> Option<(usize, Drafts)> {
    let mut catalog = rule.catalog.clone();
    let trial = &mut RuleContext { later: &rule.later[taken - 1..], catalog: &mut catalog, ..*rule };
    let drafts = alter_table::plan(trial, all).ok().filter(suits)?;
    *rule.catalog = catalog;
    Some((taken, drafts))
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
