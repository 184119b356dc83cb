//! `CREATE TABLE ... AS` is two actions: a new table, and an INSERT of the query's rows.

use crate::catalog::Catalog;
use crate::fold::sqlite::{self as fold, lookup, query};
use crate::name::{joined, quote};
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::table::{CreateTable, TableBody};

pub(super) fn apart(statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    if !statements.iter().any(|statement| name_and_query(statement).is_some()) {
        return statements;
    }
    let (mut now, mut all) = (catalog.clone(), Vec::new());
    for statement in statements {
        let parts = parts(&statement, &now);
        // The rules will refuse it, in its place.
        _ = fold::statement(&mut now, &statement);
        all.extend(parts.map_or_else(|| vec![statement], Vec::from));
    }
    all
}

fn name_and_query(statement: &ScriptStatement) -> Option<(&str, &str)> {
    match statement.sqlite().filter(|_| !statement.says(&Directive::Opaque))? {
        Statement::CreateTable(CreateTable { object, body: TableBody::Query(query), .. }) => {
            Some((&object.name, query))
        }
        _ => None,
    }
}

fn parts(statement: &ScriptStatement, catalog: &Catalog) -> Option<[ScriptStatement; 2]> {
    let (name, query) = name_and_query(statement).filter(|(name, _)| !lookup::is_taken(catalog, name))?;
    let (name, columns) = (quote(name), query::table(catalog, query)?.columns);
    let declared = |column: &Column| format!("{} {}", quote(&column.name), column.data_type.to_uppercase());
    let definitions = joined(&columns, ", ", |column| declared(column).trim_end().to_owned());
    let names = joined(&columns, ", ", |column| quote(&column.name));

    let create = statement.with_sql(Engine::Sqlite, &format!("CREATE TABLE {name} ({definitions})"));
    let insert = statement.with_sql(Engine::Sqlite, &format!("INSERT INTO {name} ({names}) {query}"));
    Some([ScriptStatement { directives: Vec::new(), ..create }, insert])
}
