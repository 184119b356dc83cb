//! A new column, an UPDATE that fills it from its own row, and NOT NULL: the UPDATE becomes the column's backfill too, so that a trigger
//! fills the rows which the old release inserts later.

use super::alteration;
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::text::same;
use lockstep_sql::token::{Reader, Token, tokens};

/// `UPDATE table SET column = expression [WHERE column IS NULL]`.
struct Fill {
    table: String,
    column: String,
    expression: String,
}

pub(super) fn as_backfills(engine: Engine, statements: &[ScriptStatement]) -> Vec<ScriptStatement> {
    let lexed = Vec::from_iter(statements.iter().map(|statement| tokens(engine, &statement.sql)));
    let mut simplified = statements.to_vec();
    for (at, fill) in lexed.iter().enumerate().filter_map(|(at, tokens)| Some((at, Fill::read(tokens)?))) {
        // A trigger may find a new column still NULL.
        let is_added = |column: &str| {
            let mut earlier = statements[..at].iter().flat_map(|earlier| fill.clauses_of(earlier));
            earlier.any(|clause| matches!(clause, Clause::AddColumn { new, .. } if same(&new.name, column)))
        };
        if tokens(engine, &fill.expression).iter().any(|token| is_added(&token.value)) {
            continue;
        }
        let is_new = is_added(&fill.column);
        let names_column = |later: &Vec<Token>| later.iter().any(|token| token.names(&fill.column));
        let Some(offset) = lexed[at + 1..].iter().position(names_column) else { continue };
        let forbids_null = fill.clauses_of(&statements[at + 1 + offset]).iter().any(|clause| {
            matches!(clause, Clause::Change { from, new, .. } if same(from, &fill.column) && same(from, &new.name) && new.not_null)
        });

        let directives = &mut simplified[at + 1 + offset].directives;
        if is_new && forbids_null && directives.is_empty() {
            directives.push(Directive::Backfill { column: fill.column, expression: fill.expression });
            // A rollback drops the column.
            directives.push(Directive::Revert { statement: "DO 0".to_owned() });
        }
    }
    simplified
}

impl Fill {
    fn read(tokens: &[Token]) -> Option<Self> {
        let mut words = Reader::new(tokens).after("update")?;
        let table = words.name()?;
        let [mut assignment] = words.after("set")?.take_until(&["where"]).items()[..] else { return None };
        let column = assignment.name().filter(|_| assignment.symbol("="))?;

        let is_unfilled = |mut condition: Reader<'_>| {
            condition.name().is_some_and(|name| same(&name, &column))
                && condition.word("is null")
                && condition.is_empty()
        };
        let is_for_all = !words.skip_past("where") || is_unfilled(words);
        let reaches_further = |token: &Token| {
            ["select", "order", "limit"].iter().any(|word| token.is_word(word)) || token.names(&column)
        };
        (is_for_all && !assignment.rest.iter().any(reaches_further)).then(|| Self {
            table,
            column,
            expression: assignment.text(),
        })
    }

    /// The clauses of a statement that alters its table.
    fn clauses_of<'a>(&self, statement: &'a ScriptStatement) -> &'a [Clause] {
        alteration(statement).filter(|(table, _)| **table == self.table).map_or(&[], |(_, clauses)| clauses)
    }
}
