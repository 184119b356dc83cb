//! A temporary object ends with its session, and no step shares a session with the next. So it becomes an ordinary object, which is
//! dropped at the end of its file.
//!
//! Deliberately absent: PostgreSQL's temporary tables. They may end at a commit, so their statements share a step instead.

use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::name::{has_word, own};
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;
use lockstep_sql::postgres::{self, DEFAULT_SCHEMA, ObjectKind};
use lockstep_sql::sqlite;
use lockstep_sql::token::{tokens, verbatim};

const TEMPORARY_SCHEMA: &str = "pg_temp";

pub(super) fn made_ordinary(
    engine: Engine,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let of_file = |file: &[ScriptStatement]| {
        let (mut file, mut drops) = (file.to_vec(), Vec::new());
        for at in 0..file.len() {
            let rest = &mut file[at..];
            if !rest[0].says(&Directive::Opaque)
                && let Some(drop) = table_of_sqlite(rest).or_else(|| function_of_postgres(rest, catalog))
            {
                drops.insert(0, ScriptStatement { directives: Vec::new(), ..rest[0].with_sql(engine, &drop) });
            }
        }
        [file, drops].concat()
    };
    statements.chunk_by(|one, next| one.line.file == next.line.file).flat_map(of_file).collect()
}

/// Respells the first statement if it creates a temporary table. Returns the drop of that table, unless a later statement is one.
fn table_of_sqlite(statements: &mut [ScriptStatement]) -> Option<String> {
    let sqlite::Statement::CreateTemporaryTable(create) = statements[0].sqlite()?.clone() else { return None };
    statements[0] = statements[0].with_sql(Engine::Sqlite, &create.sql);
    let mut dropped = statements.iter().filter_map(|later| later.sqlite()?.dropped_table());
    (!dropped.any(|table| table.eq_ignore_ascii_case(&create.object.name))).then(|| create.object.drop_sql())
}

/// The same for a function. It gets a name of our own, beside the first table that its callers write.
fn function_of_postgres(statements: &mut [ScriptStatement], catalog: &Catalog) -> Option<String> {
    let postgres::Statement::CreateObject(create) = statements[0].parsed()? else { return None };
    let name = Name::of(&create.object.name);
    // Every role can call an ordinary function, and each tenant would need its own.
    let is_private = has_word(&statements[0].sql, "definer") || catalog.schema.template().is_some();
    if create.object.kind != ObjectKind::Function || name.schema != TEMPORARY_SCHEMA || is_private {
        return None;
    }

    let callers = statements.iter().filter(|later| has_word(&later.sql, &name.name));
    let mut writes = callers.filter_map(ScriptStatement::parsed).flat_map(postgres::Statement::writes);
    let schema = writes.next().map_or_else(|| DEFAULT_SCHEMA.to_owned(), |write| Name::of(&write.table).schema);
    let ordinary = Name::new(&schema, &own("temporary", &[&name.name]));
    for statement in statements.iter_mut().filter(|later| has_word(&later.sql, &name.name)) {
        *statement = statement.with_sql(Engine::Postgres, &respelled(&statement.sql, &name, &ordinary));
    }

    let postgres::Statement::CreateObject(create) = statements[0].parsed()? else { return None };
    let drops_it = |later: &ScriptStatement| {
        matches!(later.parsed(), Some(postgres::Statement::DropObjects(drop))
            if drop.objects.iter().any(|object| Name::of(&object.name) == ordinary))
    };
    (!statements.iter().any(drops_it)).then(|| Object::of(catalog, &create.object, false).drop())
}

/// Also in the bodies of other functions.
fn respelled(sql: &str, from: &Name, to: &Name) -> String {
    let mut tokens = tokens(Engine::Postgres, sql);
    for at in 0..tokens.len() {
        match &mut tokens[at..] {
            [schema, dot, name, ..]
                if schema.names(&from.schema) && dot.is_symbol(".") && name.names(&from.name) =>
            {
                (*schema, *name) = (schema.renamed(&to.schema), name.renamed(&to.name));
            }
            [token, ..]
                if let Some(body) =
                    token.dollar_body().map(str::trim).filter(|body| has_word(body, &from.name)) =>
            {
                token.text = token.text.replacen(body, &respelled(body, from, to), 1);
            }
            _ => {}
        }
    }
    verbatim(&tokens)
}
