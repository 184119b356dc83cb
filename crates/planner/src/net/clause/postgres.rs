//! The [clauses](Clause) of PostgreSQL's statements.

use super::{Action, Attribute, Binds, Clause, Form};
use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::fold::postgres::index::columns_of;
use crate::fold::postgres::lookup::table_of_index;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::types;
use crate::name::has_word;
use crate::rules::postgres::column::{alter_type, conversion};
use crate::rules::precision;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_sql::postgres::{
    AlterObject, ColumnChange, ConstraintRule, DataType, Definition, DropObjects, Expression, ObjectChange,
    ObjectKind, Persistence, Statement, TableAction,
};

pub(super) fn read(statement: &ScriptStatement, catalog: &Catalog) -> Form {
    let Some(parsed) = statement.parsed() else { return Form::Opaque };
    match parsed {
        Statement::CreateTable(create) if create.persistence == Persistence::Temporary => Form::Opaque,
        Statement::CreateTableAs(create) if create.persistence == Persistence::Temporary => Form::Opaque,
        Statement::CreateTable(create) => {
            let table = Name::of(&create.name).key();
            let has_parent = create.copies_columns || create.partition_of.is_some() || !create.inherits.is_empty();
            match has_parent || catalog.schema.tables.contains_key(&table) {
                true => Form::Code,
                false => Form::Definition(vec![Clause::of_table(&table, Action::Create)]),
            }
        }
        Statement::AlterTable(alter) if alter.actions.iter().any(moves_table) => Form::Opaque,
        Statement::AlterTable(alter) => {
            let name = Name::of(&alter.table);
            let Some(table) = catalog.schema.tables.get(&name.key()) else { return Form::Code };
            let clauses = alter.actions.iter().flat_map(|action| match action {
                // The rules refuse a CASCADE that would take anything along.
                TableAction::DropColumn { column, .. }
                    if let Some(known) = table.columns.iter().find(|known| known.name == *column) =>
                {
                    Clause::of_dropped_column(&name.key(), known)
                }
                _ => vec![of_action(&name, table, action, catalog)],
            });
            Form::Definition(clauses.collect())
        }
        Statement::CreateIndex(create) => {
            let clause = Clause::of_table(&Name::of(&create.table).key(), Action::add_index(create.is_unique));
            let clause = Clause { has_options: create.storage.tablespace.is_some(), ..clause };
            Form::Definition(vec![clause.binding_if(create.name.is_none(), Binds::All)])
        }
        Statement::AlterObject(alter) if alter.object.kind == ObjectKind::Schema => Form::Opaque,
        Statement::AlterObject(AlterObject { object, change: ObjectChange::Rename(_), .. })
            if object.kind == ObjectKind::Index
                && let Some(table) = table_of_index(catalog, &Name::of(&object.name)) =>
        {
            Form::Definition(vec![Clause::of_table(&table.key(), Action::DropKey)])
        }
        Statement::DropObjects(drop) => of_drop(drop, catalog),
        Statement::Insert(_) | Statement::Update(_) | Statement::Delete(_) => Form::Rows,
        Statement::CreateObject(create) if matches!(create.definition, Definition::View { .. }) => {
            let is_new = catalog.object("view", &Name::of(&create.object.name).key()).is_none();
            if is_new { Form::View } else { Form::Code }
        }
        Statement::Do { .. } | Statement::Query(_) | Statement::Other => Form::Opaque,
        _ if has_word(&statement.sql, "execute") && !matches!(parsed, Statement::CreateTrigger(_)) => Form::Opaque,
        _ => Form::Code,
    }
}

/// The names of the types, in lower case, if the statement only creates an enum or drops types that nothing uses.
pub(in crate::net) fn plain_types(statement: &ScriptStatement) -> Option<Vec<String>> {
    let objects = match statement.parsed()? {
        Statement::CreateObject(create)
            if matches!(create.definition, Definition::Enum(_)) && !create.or_replace =>
        {
            std::slice::from_ref(&create.object)
        }
        Statement::DropObjects(drop) if drop.kind == ObjectKind::Type && !drop.cascade => &drop.objects,
        _ => return None,
    };
    Some(objects.iter().map(|object| object.name.name.to_lowercase()).collect())
}

/// True for a comment, a new label or a new object: no object that exists behaves otherwise afterwards.
pub(in crate::net) fn only_adds_code(statement: &ScriptStatement) -> bool {
    match statement.parsed() {
        Some(Statement::CreateObject(create)) => !create.or_replace,
        Some(Statement::AlterObject(alter)) => matches!(alter.change, ObjectChange::AddValue { .. }),
        other => matches!(other, Some(Statement::Comment(_))),
    }
}

fn moves_table(action: &TableAction) -> bool {
    matches!(
        action,
        TableAction::SetSchema(_) | TableAction::AttachPartition { .. } | TableAction::DetachPartition(_)
    )
}

fn of_drop(drop: &DropObjects, catalog: &Catalog) -> Form {
    let of_index = |index: Name| {
        let name = table_of_index(catalog, &index)?.key();
        let table = catalog.schema.tables.get(&name)?;
        let known = table.indexes.get(&index.name)?;
        let action = if known.unique { Action::DropUniqueKey(columns_of(known, table)) } else { Action::DropKey };
        Some(Clause::of_table(&name, action))
    };
    let names = drop.objects.iter().map(|object| Name::of(&object.name));
    match drop.kind {
        _ if drop.cascade => Form::Opaque,
        ObjectKind::Index => names.map(of_index).collect::<Option<_>>().map_or(Form::Code, Form::Definition),
        ObjectKind::Table => {
            Form::Definition(names.map(|name| Clause::of_table(&name.key(), Action::Drop)).collect())
        }
        // The rules exchange it in one transaction with the statements that follow.
        ObjectKind::View | ObjectKind::MaterializedView => Form::Opaque,
        _ => Form::Code,
    }
}

fn of_action(name: &Name, table: &Table, action: &TableAction, catalog: &Catalog) -> Clause {
    let key = &name.key();
    let known = |column: &str| table.columns.iter().find(|known| known.name == column);
    match action {
        TableAction::AddColumn { column, .. } if known(&column.name).is_none() => {
            let is_numbered = column.identity.is_some() || column.data_type.as_ref().is_some_and(types::is_serial);
            let derives_names = is_numbered || !column.constraints.is_empty() || column.generated.is_some();
            Clause::of_column(key, &column.name, Action::Create).binding_if(derives_names, Binds::All)
        }
        TableAction::RenameColumn { from, to } if known(from).is_some() => {
            Clause::of_column(key, from, Action::Rename(to.clone()))
        }
        TableAction::AlterColumn { column, change } if let Some(known) = known(column) => {
            let action = of_change(known, change, catalog);
            let sets = match change {
                ColumnChange::SetDefault(_) | ColumnChange::DropDefault => Some(Attribute::Default),
                ColumnChange::SetNotNull | ColumnChange::DropNotNull => Some(Attribute::Nullability),
                _ => None,
            };
            let is_bound = action == Action::Redefine && sets.is_none();
            let binds = if matches!(change, ColumnChange::AddIdentity(_)) { Binds::All } else { Binds::Columns };
            Clause { sets, ..Clause::of_column(key, column, action) }.binding_if(is_bound, binds)
        }
        TableAction::AddConstraint(added) => {
            let action = match &added.rule {
                ConstraintRule::Key(key) if !key.is_primary => Action::AddKey,
                ConstraintRule::ForeignKey(_) => Action::AddForeignKey,
                ConstraintRule::Check { .. } => Action::AddCheck,
                _ => Action::Other,
            };
            let has_options = matches!(&added.rule, ConstraintRule::Key(key) if key.storage != Default::default());
            Clause { has_options, ..Clause::of_table(key, action) }.binding_if(added.name.is_none(), Binds::All)
        }
        TableAction::DropConstraint { name, cascade, .. } => {
            let action = match table.constraints.get(name) {
                Some(known) if known.kind == ConstraintKind::Unique => {
                    Action::DropUniqueKey(known.columns.clone())
                }
                Some(known) if known.kind == ConstraintKind::PrimaryKey => Action::Other,
                _ => Action::DropKey,
            };
            Clause { has_options: *cascade && action != Action::DropKey, ..Clause::of_table(key, action) }
        }
        TableAction::RenameConstraint { from, .. } if table.constraints.contains_key(from) => {
            Clause::of_table(key, Action::DropKey)
        }
        TableAction::ValidateConstraint(_) => Clause::of_table(key, Action::AddCheck),
        TableAction::Rename(to) => Clause::of_table(key, Action::Rename(name.beside(to).key())),
        _ => Clause::of_table(key, Action::Other).binding_if(true, Binds::Columns),
    }
}

fn of_change(column: &Column, change: &ColumnChange, catalog: &Catalog) -> Action {
    match change {
        ColumnChange::SetNotNull | ColumnChange::DropDefault => Action::Restrict,
        ColumnChange::DropNotNull => Action::Loosen,
        ColumnChange::SetDefault(value) if value.to_string().parse::<i16>().is_ok() => Action::Loosen,
        ColumnChange::SetType { data_type, using } => of_type(column, data_type, using.as_ref(), catalog),
        _ => Action::Redefine,
    }
}

fn of_type(column: &Column, data_type: &DataType, using: Option<&Expression>, catalog: &Catalog) -> Action {
    let (from, to) = (&column.data_type, &types::printed(catalog, data_type));
    match alter_type::only_widens(catalog, column, data_type, using) && Attributes::of(column).collation.is_none()
    {
        true if from == to || conversion::is_widening(from, to) => Action::Enlarge,
        // More digits come before the deployment.
        true if !precision::grows(Engine::Postgres, from, to) => Action::Widen,
        _ => Action::Redefine,
    }
}
