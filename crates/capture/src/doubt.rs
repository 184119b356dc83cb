//! Finds the parts of a migration whose recording may be wrong for a real database.

use crate::effect::{Effect, Verb};
use crate::recording::Statement;
use crate::syntax::Tokens;
use lockstep_core::Engine;
use lockstep_planner::bookkeeping::PERMISSION_TABLES;
use lockstep_sql::{Kind, pieces, tokens};
use std::ops::Range;

/// Tokens that are shown of a statement whose twin has another shape.
const BEGINNING_TOKENS: usize = 3;

/// One definition, or all reads and writes between two definitions. It is decided as a whole: half a data migration helps nobody.
pub(crate) struct Part {
    /// Among the migration's statements.
    pub(crate) positions: Range<usize>,
    /// `None`: its statements hold for every database.
    pub(crate) doubt: Option<Cause>,
}

/// It completes the sentence "the migration ...".
#[derive(Debug, thiserror::Error)]
pub(crate) enum Cause {
    #[error("reads rows of {0}")]
    ReadsRows(String),
    #[error("calls {0}, and may use its result")]
    CallsFunction(String),
    #[error("sends a value that differs from run to run, such as a generated id")]
    Differs,
    #[error("may use the id of a content type or permission")]
    PermissionId,
    #[error("writes rows after an undecided part")]
    FollowsDoubt,
    #[error("uses the number of rows that it has written, as a loop does")]
    RowCount,
    /// A loop that ends at the first batch that is not full does not go on for one row.
    #[error("writes a limited number of rows, and may repeat that in a loop")]
    Batch,
    #[error("sends binary data as text")]
    BinaryData,
    /// SQLite's row ids cannot be shifted for the second run.
    #[error("may use the id of a row that it has inserted")]
    RowId,
    #[error("repeats a statement, or fires a trigger: SQLite reports both alike")]
    Repeated,
}

/// A migration's statements in the command's other runs.
#[derive(Clone, Copy)]
pub(crate) struct Reruns<'a> {
    /// With other generated ids.
    pub(crate) twins: &'a [Statement],
    /// With one affected row for each write that has affected none. Empty if the command has failed before the migration's end.
    pub(crate) with_rows: &'a [Statement],
}

impl Reruns<'_> {
    /// The position of the first write whose count of affected rows decides what the migration sends next.
    fn counted_write(self, statements: &[Statement]) -> Option<usize> {
        let differs = |at: &usize| match (statements.get(*at), self.with_rows.get(*at)) {
            (Some(own), Some(other)) if self.twins.get(*at) != Some(own) => own.effect != other.effect,
            (own, other) => own != other,
        };
        let difference = (0..=statements.len()).find(differs)?;
        let (before, after) = statements.split_at(difference);
        before
            .iter()
            .rposition(Statement::is_write)
            .or_else(|| Some(difference + after.iter().position(Statement::is_write)?))
    }
}

pub(crate) fn parts(engine: Engine, statements: &[Statement], reruns: Reruns<'_>) -> Vec<Part> {
    let (twins, counted_write) = (reruns.twins, reruns.counted_write(statements));
    let uses_rows = |statement: &Statement| !matches!(statement.effect, Effect::Definition | Effect::Setting);
    let mut parts: Vec<Part> = Vec::new();
    for chunk in statements.chunk_by(|one, next| uses_rows(one) && uses_rows(next)) {
        let start = parts.last().map_or(0, |last| last.positions.end);
        let positions = start..start + chunk.len();
        let writes = chunk.iter().any(Statement::is_write);
        let own =
            positions.clone().find_map(|at| cause(engine, &statements[..at], &statements[at], twins.get(at)));
        let own = own.or(counted_write.filter(|at| positions.contains(at)).map(|_| Cause::RowCount));
        let follows = writes && parts.iter().any(|part| part.doubt.is_some());
        parts.push(Part { positions, doubt: own.or(follows.then_some(Cause::FollowsDoubt)) });
    }
    if twins.len() > statements.len() && parts.iter().all(|part| part.doubt.is_none()) {
        parts.push(Part { positions: 0..0, doubt: Some(Cause::Differs) });
    }
    parts
}

fn cause(engine: Engine, earlier: &[Statement], statement: &Statement, twin: Option<&Statement>) -> Option<Cause> {
    let (sql, is_sqlite) = (&statement.text.sql, engine == Engine::Sqlite);
    let is_of_permissions = |table: &String| PERMISSION_TABLES.contains(&table.as_str());
    let has_read_permissions = || {
        earlier
            .iter()
            .any(|one| matches!(&one.effect, Effect::Read { tables } if tables.iter().all(is_of_permissions)))
    };
    let has_inserted =
        || earlier.iter().any(|one| matches!(one.effect, Effect::Write { verb: Verb::InsertValues, .. }));
    let has_number = || tokens(engine, sql).any(|token| token.kind == Kind::Number);
    match &statement.effect {
        Effect::Read { tables } => {
            tables.iter().find(|table| !is_of_permissions(table)).cloned().map(Cause::ReadsRows)
        }
        Effect::Call { function } => Some(Cause::CallsFunction(function.clone())),
        Effect::Write { table, .. } if is_of_permissions(table) || has_read_permissions() => {
            Some(Cause::PermissionId)
        }
        _ if twin != Some(statement) => Some(Cause::Differs),
        Effect::Write { .. } if has_limit(engine, sql) => Some(Cause::Batch),
        _ if has_binary_data(engine, sql) => Some(Cause::BinaryData),
        Effect::Write { .. } if is_sqlite && has_number() && has_inserted() => Some(Cause::RowId),
        Effect::Write { .. } if is_sqlite && earlier.last() == Some(statement) => Some(Cause::Repeated),
        _ => None,
    }
}

/// True for a `LIMIT` or `FETCH FIRST`, other than the `LIMIT 1` by which a subquery gives one value.
fn has_limit(engine: Engine, sql: &str) -> bool {
    let tokens = Tokens::of(engine, sql);
    let is_of_one_value = |at: usize| tokens.is(at + 1, &["1"]) && tokens.is(at + 2, &[")"]);
    tokens.positions().any(|at| {
        (tokens.is(at, &["limit"]) && !is_of_one_value(at))
            || (tokens.is(at, &["fetch"]) && tokens.is(at + 1, &["first", "next"]))
    })
}

/// Bytes that are no UTF-8 do not survive the log. MariaDB writes them there as `\xFF`, which its parser does not read back.
fn has_binary_data(engine: Engine, sql: &str) -> bool {
    sql.contains(char::REPLACEMENT_CHARACTER)
        || (engine == Engine::Mariadb && sql.replace("\\\\", "").contains("\\x"))
}

/// A statement with `?` for each token that its twin lacks, so that every capture prints the same.
pub(crate) fn without_differences(engine: Engine, sql: &str, twin: Option<&Statement>) -> String {
    let own = Vec::from_iter(pieces(engine, sql));
    let others = Vec::from_iter(pieces(engine, twin.map_or("", |twin| &twin.text.sql)));
    if own.len() != others.len() {
        let beginning = tokens(engine, sql).take(BEGINNING_TOKENS).map(|token| token.text);
        return Vec::from_iter(beginning.chain(["..."])).join(" ");
    }
    own.iter().zip(&others).map(|(piece, other)| if piece == other { piece.text } else { "?" }).collect()
}
