//! Guards: preconditions that a step checks again among its own statements, because the database can change after preflight.
//!
//! A guard that finds a problem makes the step wait on that node. The query of a guard is an ordinary precondition whose first column
//! is called [`PROBLEM`], and whose rows are reported. On MariaDB, MySQL and SQLite the agent knows a guard by that name. On PostgreSQL, where the agent sends
//! `COMMIT` before it reads any answer, a block around the query raises an error of its own.

use crate::draft::Draft;
use crate::rules::dialect::Dialect;
use crate::rules::postgres::sync::do_block;
use lockstep_core::Engine;
use lockstep_core::step::{Action, Assertion};

/// The name of the first column of a guard's query. The second one is `remedy`.
pub(crate) const PROBLEM: &str = "lockstep_problem";

/// The SQLSTATE that a guard raises on PostgreSQL.
const BLOCKED: &str = "LS001";

/// Makes the check a precondition of the step, and its first statement. That statement holds the table's lock, except on MariaDB and
/// MySQL: no lock lasts from one DDL statement to the next there, so the agent runs the guard before each attempt at the next one.
pub(crate) fn protect<D: Dialect>(draft: &mut Draft, table: &D::Name, check: Assertion) {
    let lock = format!("  LOCK TABLE {} IN ACCESS EXCLUSIVE MODE;\n", D::table_sql(table));
    prepend(draft, vec![spelled::<D>(&check, &lock)]);
    draft.require([check]);
}

/// Runs the check again before the step's last statement. For MariaDB and MySQL, where a guard covers only the statement after it.
pub(crate) fn repeat_before_last<D: Dialect>(draft: &mut Draft, check: &Assertion) {
    if let Action::Statements { statements, .. } = &mut draft.step.forward {
        statements.insert(statements.len().saturating_sub(1), statement::<D>(check));
    }
}

/// The check as a statement that takes no lock.
pub(crate) fn statement<D: Dialect>(check: &Assertion) -> String {
    spelled::<D>(check, "")
}

/// Puts statements before those of the step.
pub(crate) fn prepend(draft: &mut Draft, first: Vec<String>) {
    if let Action::Statements { statements, .. } = &mut draft.step.forward {
        statements.splice(0..0, first);
    }
}

/// True for a statement that is, or contains, a guard.
pub(crate) fn is_in(statement: &str) -> bool {
    statement.contains(&format!(" AS {PROBLEM}, "))
}

fn spelled<D: Dialect>(check: &Assertion, postgres_lock: &str) -> String {
    let query = &check.violations_query;
    if D::ENGINE != Engine::Postgres {
        return query.clone();
    }
    do_block(&format!(
        "\n#variable_conflict use_column\nDECLARE\n  lockstep_found record;\nBEGIN\n{postgres_lock}  \
         FOR lockstep_found IN ({query}) LOOP\n    \
         RAISE USING ERRCODE = '{BLOCKED}', MESSAGE = lockstep_found.{PROBLEM}, HINT = lockstep_found.remedy;\n  \
         END LOOP;\nEND "
    ))
}
