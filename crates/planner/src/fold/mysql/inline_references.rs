//! `REFERENCES` in the definition of a column. MySQL ignores it up to 8.4, and creates the foreign key from 9.0 on.

use crate::target::Target;
use lockstep_core::Engine;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::table::{CreateTable, TableBody};
use lockstep_sql::mysql::{self, Statement};

const HONOURED_SINCE: u32 = 900;

/// The statement that `sql` was parsed into, with a clause for each such foreign key.
pub(super) fn as_foreign_keys(target: Target, sql: &str, mut statement: Statement) -> Statement {
    if target.engine != Engine::Mysql || target.version < HONOURED_SINCE {
        return statement;
    }
    match &mut statement {
        Statement::AlterTable(alter) => {
            alter.clauses = std::mem::take(&mut alter.clauses).into_iter().flat_map(with_key_apart).collect();
        }
        // The parser knows no versions, and keeps these keys only for MariaDB.
        Statement::CreateTable(CreateTable { body: TableBody::Elements { clauses, .. }, .. }) => {
            if let Ok(Statement::CreateTable(create)) = mysql::parse(Engine::Mariadb, sql)
                && let TableBody::Elements { clauses: with_keys, .. } = create.body
            {
                let is_key = |clause: &Clause| matches!(clause, Clause::AddForeignKey(_));
                clauses.retain(|clause| !is_key(clause));
                clauses.extend(with_keys.into_iter().filter(is_key));
            }
        }
        _ => {}
    }
    statement
}

fn with_key_apart(mut clause: Clause) -> impl Iterator<Item = Clause> {
    let key = if let Clause::AddColumn { new, .. } = &mut clause { new.references.take() } else { None };
    [clause].into_iter().chain(key.map(Clause::AddForeignKey))
}
