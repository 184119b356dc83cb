//! What the schema of a database shows of migration files that another tool may have run on it.

mod compare;
#[cfg(test)]
mod tests;

pub use compare::{Mismatch, droppable, mismatches};

use crate::bookkeeping::{is_permission_insertion, record_in_file};
use crate::catalog::Catalog;
use crate::name::{Words, backquote, quote};
use crate::plan::{self, Error, Target};
use crate::replay;
use crate::rules::outline::Outline;
use crate::script::{Line, ScriptStatement};
use crate::source::SourceChange;
use crate::tenant_schemas::Resolver;
use lockstep_core::footprint::Object;
use lockstep_core::tenant_schema::Part;
use lockstep_core::{Engine, Schema};
use lockstep_sql::session::{Control, is_setting};

/// A statement of the files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Examined {
    /// With its file.
    pub line: Line,
    /// As written.
    pub sql: String,
    /// Set where each tenant has a schema.
    pub part: Option<Part>,
    /// Whether a schema can show that it has run.
    pub role: Role,
}

/// What a statement leaves in a database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// Rows, which no schema shows.
    Data,
    /// Only these indexes and constraints, which it names. They can be dropped and created again without a loss.
    Keys(Vec<Object>),
    /// Any other definition.
    Definition,
}

/// The statements of some files, and the signs that a database lacks them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    /// Without those that write a tool's own tables, or set the session.
    pub statements: Vec<Examined>,
    /// What the files would still change if they ran again.
    pub mismatches: Vec<Mismatch>,
}

/// `found` needs only the objects that the files name.
///
/// # Errors
///
/// [`Error::Invalid`] for a file that cannot be read.
pub fn examine(target: Target, files: &[SourceChange], found: &Schema) -> Result<Evidence, Error> {
    let (engine, before) = (target.engine, Catalog::of(found.clone(), Default::default()).without_helpers());
    let (mut resolver, mut statements, mut resolved) = (Resolver::new(&before), Vec::new(), Vec::new());
    for file in files {
        let mut own = plan::read_change(target, file)?.statements;
        own.retain(|statement| is_of_migration(engine, statement));
        let written = Vec::from_iter(own.iter().map(|statement| statement.sql.clone()));
        resolver.resolve(&mut own);
        statements.extend(own.iter().zip(written).map(|(statement, sql)| Examined {
            line: Line { number: statement.line.number, file: Some(file.file.shown.as_str().into()) },
            part: statement.part.clone(),
            role: role(target, statement, &before),
            sql,
        }));
        resolved.extend(own);
    }

    let (mut after, mut refused) = (before.clone(), Vec::new());
    replay::apply(target, "", &resolved, &mut after, Some(&mut refused))?;
    // The replay makes up an empty table for one that it does not know.
    after.schema.tables.retain(|name, table| !table.columns.is_empty() || found.tables.contains_key(name));
    let mut differences = mismatches(engine, &after.schema, &before.schema);
    differences.extend(mismatches(engine, &before.schema, &after.schema).into_iter().filter_map(|mismatch| {
        if let Mismatch::Missing(object) = mismatch { Some(Mismatch::Left(object)) } else { None }
    }));
    // A statement that fails because it has run may be the one that removes such an object again.
    let is_in_doubt = |object: &Object| {
        refused.iter().any(|statement| {
            let words = Words::of([statement.sql.as_str()]);
            words.may_name(&object.name) && words.may_name(object.owner())
        })
    };
    differences.retain(|mismatch| !is_in_doubt(mismatch.object()));
    Ok(Evidence { statements, mismatches: differences })
}

fn is_of_migration(engine: Engine, statement: &ScriptStatement) -> bool {
    let sql = &statement.sql;
    record_in_file(engine, statement).is_none()
        && !is_permission_insertion(engine, statement)
        && Control::of(engine, sql).is_none()
        && !is_setting(engine, sql)
}

fn role(target: Target, statement: &ScriptStatement, found: &Catalog) -> Role {
    let outline = Outline::of(target.engine, statement);
    if statement.job().is_some() || outline.is_block || !outline.writes.is_empty() || statement.is_query() {
        return Role::Data;
    }

    // On a schema without the keys that it names, it must add just those.
    let (words, mut catalog) = (Words::of([statement.sql.as_str()]), found.clone());
    for table in catalog.schema.tables.values_mut() {
        table.indexes.retain(|name, _| !words.may_name(name));
        table.constraints.retain(|name, _| !words.may_name(name));
    }
    let before = catalog.schema.definitions();
    let is_applied = replay::apply(target, "", std::slice::from_ref(statement), &mut catalog, None).is_ok();
    let mut added = catalog.schema.definitions();
    let keeps_all = before.iter().all(|(object, definition)| added.remove(object).as_ref() == Some(definition));
    let is_key =
        |object: &Object| ["index", "constraint"].contains(&&*object.kind) && words.may_name(&object.name);
    match is_applied && keeps_all && !added.is_empty() && added.keys().all(is_key) {
        true => Role::Keys(added.into_keys().collect()),
        false => Role::Definition,
    }
}

/// The statement that drops one of the [keys](Role::Keys).
#[must_use]
pub fn drop_key(engine: Engine, key: &Object) -> String {
    let (table, is_index) = (key.owner(), key.kind == "index");
    match engine {
        Engine::Postgres if is_index => {
            let namespace = table.strip_suffix(crate::name::bare(table)).unwrap_or_default();
            format!("DROP INDEX IF EXISTS {namespace}{}", quote(&key.name))
        }
        Engine::Postgres => format!("ALTER TABLE {table} DROP CONSTRAINT IF EXISTS {}", quote(&key.name)),
        Engine::Mariadb | Engine::Mysql => {
            let kind = if is_index { "INDEX" } else { "CONSTRAINT" };
            format!("ALTER TABLE {} DROP {kind} {}", backquote(table), backquote(&key.name))
        }
        Engine::Sqlite => format!("DROP INDEX IF EXISTS {}", quote(&key.name)),
    }
}
