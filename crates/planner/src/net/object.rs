//! The creation or the drop of a view, a routine, a trigger or a policy.

use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::{mysql, postgres, sqlite};
use crate::name::{bare, has_word};
use crate::rules::usage;
use crate::script::{Kind, ScriptStatement};
use lockstep_core::Engine;
use lockstep_sql::postgres::TableObject;
use lockstep_sql::token::opened;
use lockstep_sql::{mysql as mysql_sql, postgres as postgres_sql, sqlite as sqlite_sql};
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ObjectKind {
    View,
    Routine,
    Trigger,
    Policy,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verb {
    Create,
    Drop,
}

pub(super) struct ObjectChange {
    pub(super) verb: Verb,
    pub(super) kind: ObjectKind,
    /// In lower case, and without a schema.
    pub(super) name: String,
    /// Tells it from its namesakes.
    key: String,
    /// True when it is certain that the catalog has neither the object, nor code that names it.
    pub(super) is_new: bool,
    /// The names in the definition that is created or dropped, in lower case. `None`: they are not known.
    pub(super) words: Option<BTreeSet<String>>,
    /// True when that definition may use columns without naming them.
    pub(super) takes_all_columns: bool,
}

/// The object of a statement, with the definition that the catalog has for it.
struct Named {
    verb: Verb,
    kind: ObjectKind,
    name: String,
    key: String,
    known: Option<String>,
}

impl ObjectChange {
    /// `None` for any other statement, and for one with a directive or `CASCADE`.
    pub(super) fn of(engine: Engine, statement: &ScriptStatement, catalog: &Catalog) -> Option<Self> {
        let Named { verb, kind, name, key, known } = match &statement.kind {
            _ if !statement.directives.is_empty() => None,
            Kind::Postgres(typed) => of_postgres(typed, catalog),
            Kind::Mysql(_) => of_mysql(statement.mysql()?, catalog),
            Kind::Sqlite(typed) => of_sqlite(typed, catalog),
            Kind::Opaque(_) => None,
        }?;
        let is_called = || catalog.objects("function").any(|(_, definition)| has_word(definition, &name));
        let is_new = catalog.is_complete && known.is_none() && !is_called();
        let definition = if verb == Verb::Create { Some(&statement.sql) } else { known.as_ref() };
        let tokens = definition.map(|definition| opened(engine, definition));
        Some(Self {
            verb,
            kind,
            name: name.to_lowercase(),
            key,
            is_new,
            takes_all_columns: kind == ObjectKind::Trigger
                || tokens.as_deref().is_none_or(usage::reads_all_columns),
            words: tokens.map(|tokens| usage::names(&tokens).collect()),
        })
    }

    pub(super) fn is_same_object(&self, other: &Self) -> bool {
        (self.kind, &self.key) == (other.kind, &other.key)
    }

    pub(super) fn may_name(&self, name: &str) -> bool {
        self.words.as_ref().is_none_or(|words| words.contains(name))
    }
}

fn of_postgres(statement: &postgres_sql::Statement, catalog: &Catalog) -> Option<Named> {
    use postgres_sql::Statement;
    let of_schema = |verb, written: &postgres_sql::ObjectName| {
        let kind = match written.kind {
            postgres_sql::ObjectKind::View => ObjectKind::View,
            postgres_sql::ObjectKind::Function => ObjectKind::Routine,
            _ => return None,
        };
        let object = postgres::object::Object::of(catalog, written, false);
        let known = catalog.object(object.catalog_kind(), &object.key()).cloned();
        Some(Named { verb, kind, name: written.name.name.clone(), key: object.key(), known })
    };
    let of_table = |verb, kind, TableObject { name, table }: &TableObject| {
        let table = Name::of(table).key();
        let definitions = catalog.schema.tables.get(&table)?;
        let known = match kind {
            ObjectKind::Trigger => definitions.triggers.get(name),
            _ => definitions.options.get(&crate::catalog::policy::option(name)),
        };
        let known = known.map(|definition| format!("{} {definition}", bare(&table)));
        Some(Named { verb, kind, name: name.clone(), key: format!("{table} {name}"), known })
    };
    match statement {
        Statement::CreateObject(create) => of_schema(Verb::Create, &create.object),
        Statement::DropObjects(drop) if drop.objects.len() == 1 && !drop.cascade => {
            of_schema(Verb::Drop, &drop.objects[0])
        }
        Statement::CreateTrigger(create) => of_table(Verb::Create, ObjectKind::Trigger, &create.trigger),
        Statement::DropTrigger { trigger, .. } => of_table(Verb::Drop, ObjectKind::Trigger, trigger),
        Statement::CreatePolicy(create) => of_table(Verb::Create, ObjectKind::Policy, &create.policy),
        Statement::DropPolicy { policy, .. } => of_table(Verb::Drop, ObjectKind::Policy, policy),
        _ => None,
    }
}

fn of_mysql(statement: &mysql_sql::Statement, catalog: &Catalog) -> Option<Named> {
    use mysql_sql::Statement;
    use mysql_sql::object::ObjectKind as Written;
    let (verb, written, name) = match statement {
        Statement::CreateObject(create) => (Verb::Create, create.kind, &create.name),
        Statement::CreateTrigger(create) => (Verb::Create, Written::Trigger, &create.object.name),
        Statement::DropObjects(drop) if drop.names.len() == 1 => (Verb::Drop, drop.kind, &drop.names[0]),
        _ => return None,
    };
    let name = mysql::object::resolve(catalog, written, name);
    let of_table = |table: String| Some(format!("{table} {}", catalog.schema.tables[&table].triggers.get(&name)?));
    let (kind, known) = match written {
        Written::View => (ObjectKind::View, catalog.object(written.name(), &name).cloned()),
        Written::Function | Written::Procedure => {
            (ObjectKind::Routine, catalog.object(written.name(), &name).cloned())
        }
        Written::Trigger => (ObjectKind::Trigger, mysql::trigger::table_of(catalog, &name).and_then(of_table)),
        Written::Event | Written::Sequence => return None,
    };
    Some(Named { verb, kind, key: format!("{} {name}", written.name()), name, known })
}

fn of_sqlite(statement: &sqlite_sql::Statement, catalog: &Catalog) -> Option<Named> {
    use sqlite_sql::Statement;
    let (verb, object) = match statement {
        Statement::CreateView(create) => (Verb::Create, &create.object),
        Statement::CreateTrigger(create) => (Verb::Create, &create.object),
        Statement::Drop(object) => (Verb::Drop, object),
        _ => return None,
    };
    let name = object.name.clone();
    let (kind, known) = match object.kind {
        sqlite_sql::object::ObjectKind::View => {
            (ObjectKind::View, sqlite::lookup::view(catalog, &name).map(|(_, definition)| definition.clone()))
        }
        sqlite_sql::object::ObjectKind::Trigger => {
            (ObjectKind::Trigger, sqlite::lookup::find_trigger(catalog, &name).map(|(.., definition)| definition))
        }
        _ => return None,
    };
    Some(Named { verb, kind, key: name.to_lowercase(), name, known })
}
