//! One statement drops the primary key, and the next adds another: as one statement, the table is never without a key.

use super::alteration;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::KeyKind;

pub(super) fn replaced_at_once(engine: Engine, mut statements: Vec<ScriptStatement>) -> Vec<ScriptStatement> {
    statements.dedup_by(|add, drop| joined(engine, drop, add).map(|both| *drop = both).is_some());
    statements
}

fn joined(engine: Engine, drop: &ScriptStatement, add: &ScriptStatement) -> Option<ScriptStatement> {
    let ((table, [Clause::DropPrimaryKey]), (other, [Clause::AddKey(key)])) =
        (alteration(drop)?, alteration(add)?)
    else {
        return None;
    };
    let is_plain = drop.directives.is_empty() && add.directives.is_empty();
    (is_plain && table == other && key.kind == KeyKind::Primary).then(|| {
        add.with_sql(
            engine,
            &format!("ALTER TABLE {} DROP PRIMARY KEY, {}", lockstep_sql::quote(engine, table), key.adding()),
        )
    })
}
