//! Puts [guards](lockstep_sql::guard) among the statements of a step, or of its revert.

use crate::draft::Draft;
use crate::rules::dialect::Dialect;
use crate::rules::postgres::sync::do_block;
use lockstep_core::Engine;
use lockstep_core::step::{Action, Assertion};
use lockstep_sql::guard::block_body;

/// Makes the check a precondition of the step, and its first statement.
pub(crate) fn protect<D: Dialect>(draft: &mut Draft, table: &D::Name, check: Assertion) {
    prepend(draft, vec![under_lock::<D>(table, &check)]);
    draft.require([check]);
}

/// Begins the revert with a guard from [`under_lock`]. Where each statement commits by itself, the last one gets the guard too.
pub(crate) fn protect_revert(draft: &mut Draft, guard: String) {
    if let Some(Action::Statements { statements, transactional }) = &mut draft.step.revert {
        if !*transactional && statements.len() > 1 {
            statements.insert(statements.len() - 1, guard.clone());
        }
        statements.insert(0, guard);
    }
}

/// Runs the check again before the step's last statement. For MariaDB and MySQL, where a guard covers only the statement after it.
pub(crate) fn repeat_before_last<D: Dialect>(draft: &mut Draft, check: &Assertion) {
    if let Action::Statements { statements, .. } = &mut draft.step.forward {
        statements.insert(statements.len().saturating_sub(1), statement::<D>(check));
    }
}

/// The check as a statement that takes no lock.
pub(crate) fn statement<D: Dialect>(check: &Assertion) -> String {
    spelled::<D>(check, None)
}

/// The check as a statement that runs while the table is locked. On the other engines than PostgreSQL, the agent takes that lock.
pub(crate) fn under_lock<D: Dialect>(table: &D::Name, check: &Assertion) -> String {
    spelled::<D>(check, Some(&D::table_sql(table)))
}

/// Puts statements before those of the step.
pub(crate) fn prepend(draft: &mut Draft, first: Vec<String>) {
    if let Action::Statements { statements, .. } = &mut draft.step.forward {
        statements.splice(0..0, first);
    }
}

fn spelled<D: Dialect>(check: &Assertion, locked_table: Option<&str>) -> String {
    match D::ENGINE {
        Engine::Postgres => do_block(&block_body(&check.violations_query, locked_table)),
        Engine::Mariadb | Engine::Mysql | Engine::Sqlite => check.violations_query.clone(),
    }
}
