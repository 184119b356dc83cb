//! Drops a temporary table right after its last use, so that only the statements which need it share its step.

use crate::fold::postgres::syntax::lex;
use crate::rules::postgres::temporary::created;
use crate::script::ScriptStatement;
use lockstep_sql::postgres::{self as sql, ObjectKind};

pub(super) fn dropped_early(mut statements: Vec<ScriptStatement>) -> Vec<ScriptStatement> {
    for at in 0..statements.len() {
        let Some(sql::Statement::DropObjects(drop)) = statements[at].parsed() else { continue };
        let (ObjectKind::Table, [table]) = (drop.kind, &drop.objects[..]) else { continue };
        let creates = |statement: &ScriptStatement| created(statement) == Some(&table.name);
        let uses =
            |statement: &ScriptStatement| lex(&statement.sql).iter().any(|token| token.names(&table.name.name));
        if let Some(last) =
            statements[..at].iter().rposition(uses).filter(|_| statements[..at].iter().any(creates))
        {
            statements[last + 1..=at].rotate_right(1);
        }
    }
    statements
}
