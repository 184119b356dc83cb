//! Statements that build an index, and what the server makes of them.

use crate::catalog::postgres::IndexDefinition;
use crate::draft::Draft;
use crate::name::{joined, quote};
use crate::rules::postgres::dialect::{SHARE_UPDATE_EXCLUSIVE, clause, literal};
use crate::rules::postgres::table_name::Name;
use lockstep_core::schema::Index;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{
    CreateIndex, Expression, ExpressionKind, IndexKey, IndexStorage, StorageParameter, quote_if_needed,
};

/// The INCLUDE clause of a key or an index.
pub(crate) fn including(columns: &[String]) -> String {
    let names = joined(columns, ", ", |column| quote_if_needed(column));
    if columns.is_empty() { String::new() } else { format!(" INCLUDE ({names})") }
}

/// One concurrent build.
pub(crate) fn build(table: &Name, forward: String, index: &Name) -> Draft {
    let revert = format!("DROP INDEX CONCURRENTLY {}", index.sql());
    Draft::autocommit(format!("index {index}"), Phase::Expand, forward, revert)
        .holds(table, SHARE_UPDATE_EXCLUSIVE)
}

/// Groups of rows that are equal by these expressions, among those that meet the condition `only`.
pub(crate) fn duplicates_of(table: &Name, keys: &[String], only: Option<String>, nulls_distinct: bool) -> String {
    let not_null = keys.iter().filter(|_| nulls_distinct).map(|key| format!("({key}) IS NOT NULL"));
    let conditions = joined(only.into_iter().chain(not_null), " AND ", String::from);
    let rows = table.sql() + &clause("WHERE", Some(conditions).filter(|conditions| !conditions.is_empty()));
    // By their places: a constant, which holds a table to one row, cannot stand in GROUP BY itself.
    let places = joined(1..=keys.len(), ", ", |place| place.to_string());
    format!("SELECT {}, count(*) AS rows FROM {rows} GROUP BY {places} HAVING count(*) > 1", keys.join(", "))
}

/// How a CREATE INDEX builds its index.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Manner {
    /// While writes wait.
    Plain,
    Concurrent,
    /// Over a partitioned table, without its partitions.
    Only,
}

/// The statement with this name and on this table.
pub(crate) fn statement(create: &CreateIndex, index: &Name, table: &Name, manner: Manner) -> String {
    let unique = if create.is_unique { "UNIQUE " } else { "" };
    let concurrently = if manner == Manner::Concurrent { "CONCURRENTLY " } else { "" };
    let only = if manner == Manner::Only { "ONLY " } else { "" };
    let gap = if create.method.is_some() { " " } else { "" };
    format!(
        "CREATE {unique}INDEX {concurrently}{} ON {only}{}{gap}{}",
        quote(&index.name),
        table.sql(),
        create.definition
    )
}

/// The WITH clause as the server prints it, behind a space; empty without parameters.
fn with_clause(storage: &IndexStorage) -> String {
    let parameter = |StorageParameter { name, value }: &StorageParameter| {
        let value = if quote_if_needed(value) == *value { value.clone() } else { literal(value) };
        format!("{}={value}", quote_if_needed(name))
    };
    if storage.parameters.is_empty() {
        String::new()
    } else {
        format!(" WITH ({})", joined(&storage.parameters, ", ", parameter))
    }
}

/// The WITH clause, and the tablespace behind these keywords.
pub(crate) fn storage_clauses(storage: &IndexStorage, keywords: &str) -> String {
    with_clause(storage) + &clause(keywords, storage.tablespace.as_deref().map(quote))
}

/// An index's definition as a statement that builds it concurrently.
pub(crate) fn concurrently(definition: &str) -> String {
    definition.replacen("INDEX ", "INDEX CONCURRENTLY ", 1)
}

/// The same under another name.
pub(crate) fn again_as(index: &Index, name: &str) -> String {
    concurrently(&IndexDefinition::edited(index, |index| index.name = quote(name)).definition)
}

/// As `ChooseIndexColumnNames` does it.
pub(crate) fn columns_in_name(create: &CreateIndex) -> String {
    let mut parts: Vec<String> = Vec::new();
    for plain in create.keys.iter().map(|key| name_in_index(&key.expression)).chain(create.include.iter().cloned())
    {
        let numbered = (1..).map(|number| format!("{plain}{number}"));
        let unique = [plain.clone()].into_iter().chain(numbered).find(|name| !parts.contains(name));
        parts.extend(unique);
    }
    parts.join("_")
}

/// What follows USING as the server prints it, as far as that is plain.
pub(crate) fn body(create: &CreateIndex) -> String {
    let method = quote_if_needed(create.method.as_deref().unwrap_or("btree"));
    let keys = joined(&create.keys, ", ", printed_key);
    let including = including(&create.include);
    let nulls = if create.nulls_distinct { "" } else { " NULLS NOT DISTINCT" };
    let condition = clause("WHERE", create.predicate.as_ref().map(|predicate| format!("({predicate})")));
    format!("{method} ({keys}){including}{nulls}{}{condition}", with_clause(&create.storage))
}

fn printed_key(key: &IndexKey) -> String {
    let value = match &key.expression.kind {
        ExpressionKind::Name(column) => quote_if_needed(column),
        _ => key.expression.to_string(),
    };
    let class = key.operator_class.as_ref().map(|class| format!(" {class}")).unwrap_or_default();
    let order = match (key.is_descending, key.nulls_first) {
        (true, false) => " DESC NULLS LAST",
        (true, true) => " DESC",
        (false, true) => " NULLS FIRST",
        (false, false) => "",
    };
    format!("{value}{}{class}{order}", clause("COLLATE", key.collation.as_ref()))
}

/// As `FigureIndexColname` does it.
fn name_in_index(expression: &Expression) -> String {
    match &expression.kind {
        ExpressionKind::Name(column) | ExpressionKind::Field(column) => column.clone(),
        ExpressionKind::Call { function, .. } => function.name.clone(),
        ExpressionKind::Parenthesized(operand) | ExpressionKind::Cast { operand, .. } => name_in_index(operand),
        _ => "expr".to_owned(),
    }
}
