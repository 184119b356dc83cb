//! A column gets its wider type only after the old release has left. A later statement that does the same with either type runs first.

use super::alteration;
use crate::rules::usage;
use crate::script::ScriptStatement;
use lockstep_sql::mysql;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::text::{self, includes, mentions};

/// True when `later` can run before `widening`, which changes only the types of columns.
pub(crate) fn can_precede_widening(widening: &ScriptStatement, later: &ScriptStatement) -> bool {
    let Some(columns) = widened_columns(widening) else { return false };
    let names = Vec::from_iter(columns.iter().map(|column| column.name.clone()));
    let names_none = |sql: &str| !names.iter().any(|name| mentions(sql, name));
    let needs_no_type = |clause: &Clause| match clause {
        // AFTER may name one of them.
        Clause::AddColumn { new, .. } => {
            let expressions =
                [new.generated.as_ref().map(|(sql, _)| sql), new.check.as_ref(), new.default.as_ref()];
            new.references.is_none() && expressions.into_iter().flatten().all(|sql| names_none(sql))
        }
        // Another collation would decide differently which values are equal.
        Clause::AddKey(key) => {
            let is_of_key = |column: &&&NewColumn| includes(&key.columns(), &column.name);
            let keeps_order =
                |new: &&NewColumn| new.charset.is_none() && new.collation.is_none() && !new.is_binary;
            key.is_of_whole_columns() && columns.iter().filter(is_of_key).all(keeps_order)
        }
        _ => false,
    };
    later.directives.is_empty()
        && match later.mysql() {
            Some(mysql::Statement::AlterTable(alter)) => alter.clauses.iter().all(needs_no_type),
            Some(mysql::Statement::Insert(insert)) => {
                let takes_all_columns = usage::reads_all_columns(&text::tokens(&later.sql));
                insert.columns.is_some() && !takes_all_columns && names_none(&later.sql)
            }
            _ => false,
        }
}

/// `None` unless every clause is a MODIFY that leaves its column in its place.
fn widened_columns<'a>(statement: &'a ScriptStatement) -> Option<Vec<&'a NewColumn>> {
    let (_, clauses) = alteration(statement).filter(|_| statement.directives.is_empty())?;
    let modified = |clause: &'a Clause| match clause {
        Clause::Change { from, new, .. } if *from == new.name && new.position.is_none() => Some(new),
        _ => None,
    };
    clauses.iter().map(modified).collect()
}
