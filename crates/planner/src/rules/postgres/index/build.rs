//! Statements that build an index, and what the server makes of them.

use crate::rules::postgres::constraint;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table_name::quoted;
use sqlparser::ast::{CreateIndex, IndexColumn, OrderBySort};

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

/// The same CREATE INDEX, with this name and on this table.
pub(crate) fn named(create: &CreateIndex, index: &Name, table: &Name) -> CreateIndex {
    let name = Some(quoted(&index.name).into());
    CreateIndex { name, table_name: table.object(), if_not_exists: false, ..create.clone() }
}

/// An index's definition as a statement that builds it concurrently.
pub(crate) fn concurrently(definition: &str) -> String {
    definition.replacen("INDEX ", "INDEX CONCURRENTLY ", 1)
}

/// The same under another name.
pub(crate) fn again_as(index: &Index, name: &str) -> String {
    concurrently(&IndexDefinition::edited(index, |index| index.name = q(name)).definition)
}

/// The name that a statement gives its index.
pub(crate) fn name_of(create: &CreateIndex) -> Option<String> {
    name::parts(create.name.as_ref()?).pop()
}

/// As `ChooseIndexColumnNames` does it.
pub(crate) fn columns_in_name(create: &CreateIndex) -> String {
    let part = |expression: &Expr| match expression {
        Expr::Identifier(ident) => name::meant(ident),
        Expr::Function(function) => name::parts(&function.name).pop().unwrap_or_default(),
        _ => "expr".to_owned(),
    };
    let mut parts: Vec<String> = Vec::new();
    for column in &create.columns {
        let plain = part(&column.column.expr);
        let numbered = (1..).map(|number| format!("{plain}{number}"));
        let unique = [plain.clone()].into_iter().chain(numbered).find(|name| !parts.contains(name));
        parts.extend(unique);
    }
    parts.join("_")
}

/// What follows USING as the server prints it, as far as that is plain.
pub(crate) fn body(create: &CreateIndex) -> String {
    let method = create.using.as_ref().map_or("btree".to_owned(), |using| using.to_string().to_lowercase());
    let column = |column: &IndexColumn| {
        let key = match &column.column.expr {
            Expr::Identifier(ident) => as_printed(&name::meant(ident)),
            Expr::Function(function) => function.to_string(),
            Expr::Nested(inner) => format!("({inner})"),
            other => format!("({other})"),
        };
        let class = column.operator_class.as_ref().map(|class| format!(" {class}")).unwrap_or_default();
        let options = &column.column.options;
        let order = match (matches!(options.sort, Some(OrderBySort::Desc)), options.nulls_first) {
            (true, Some(false)) => " DESC NULLS LAST",
            (true, _) => " DESC",
            (false, Some(true)) => " NULLS FIRST",
            (false, _) => "",
        };
        format!("{key}{class}{order}")
    };
    let columns = joined(&create.columns, ", ", column);
    let including = constraint::including(&create.include);
    let nulls = if create.nulls_distinct == Some(false) { " NULLS NOT DISTINCT" } else { "" };
    let condition = create.predicate.as_ref().map(|predicate| format!(" WHERE ({predicate})")).unwrap_or_default();
    format!("{method} ({columns}){including}{nulls}{condition}")
}
