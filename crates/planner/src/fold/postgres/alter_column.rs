//! ALTER COLUMN.

use crate::catalog::Catalog;
use crate::catalog::column::{Attributes, Generation, set_collation, set_identity};
use crate::catalog::postgres::Sequence;
use crate::fold::postgres::lookup::{Reach, column_of, display_name, edit_tables};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_column::{Identity, sequence_of};
use crate::fold::postgres::{not_null, object, types};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::refusal;
use lockstep_core::schema::Column;
use lockstep_sql::postgres::{ColumnChange, Expression};

pub(super) fn apply(
    catalog: &mut Catalog,
    table: &Name,
    reach: Reach,
    column: &str,
    change: &ColumnChange,
) -> Result<(), Refused> {
    let known = column_of(catalog, table, column)?.clone();
    match change {
        ColumnChange::SetDefault(value) => set_default(catalog, table, reach, column, Some(value)),
        ColumnChange::DropDefault => set_default(catalog, table, reach, column, None),
        ColumnChange::SetNotNull => not_null::set(catalog, table, reach, column, true),
        ColumnChange::DropNotNull => not_null::set(catalog, table, reach, column, false),

        ColumnChange::SetType { data_type, .. } if types::is_serial(data_type) => return Err(Unreadable),
        ColumnChange::SetType { data_type, .. } => {
            let to = types::printed(catalog, data_type);
            retype_sequence(catalog, table, &known, &to);
            set_type(catalog, table, reach, column, &to, None);
        }
        ColumnChange::SetCollatedType { data_type, collation, .. } => {
            let to = types::printed(catalog, data_type);
            set_type(catalog, table, reach, column, &to, Some(collation));
        }

        ColumnChange::AddIdentity(written) => add_identity(catalog, table, column, &Identity::of(written))?,
        ColumnChange::DropIdentity { if_exists: true } if Attributes::of(&known).identity.is_none() => {}
        ColumnChange::SetIdentity { .. } | ColumnChange::DropIdentity { .. }
            if Attributes::of(&known).identity.is_none() =>
        {
            return Err(refusal!(NoIdentity { column: display_name(table, column) }));
        }
        ColumnChange::SetIdentity { is_always } => {
            set_generation(catalog, table, column, Generation::of(*is_always))
        }
        ColumnChange::DropIdentity { .. } => drop_identity(catalog, table, column),

        ColumnChange::SetExpression(expression) => set_expression(catalog, table, reach, &known, expression)?,
        ColumnChange::DropExpression { .. } => drop_expression(catalog, table, reach, column),
        ColumnChange::Statistics(_) | ColumnChange::Storage(_) | ColumnChange::Parameters(_) => {}
    }
    Ok(())
}

/// Edits the column in each table that the change reaches.
pub(crate) fn edit(catalog: &mut Catalog, table: &Name, reach: Reach, column: &str, edit: impl Fn(&mut Column)) {
    edit_tables(catalog, table, reach, |own| {
        own.columns.iter_mut().filter(|known| known.name == column).for_each(&edit)
    });
}

pub(crate) fn set_default(
    catalog: &mut Catalog,
    table: &Name,
    reach: Reach,
    column: &str,
    value: Option<&Expression>,
) {
    edit(catalog, table, reach, column, |own| {
        own.default = value.and_then(|value| types::kept_default(value, &own.data_type))
    });
}

/// A type without COLLATE resets the collation.
pub(crate) fn set_type(
    catalog: &mut Catalog,
    table: &Name,
    reach: Reach,
    column: &str,
    to: &str,
    collation: Option<&str>,
) {
    let collation =
        collation.map(|name| if name.contains('.') { name.to_owned() } else { format!("pg_catalog.{name}") });
    edit(catalog, table, reach, column, |own| {
        to.clone_into(&mut own.data_type);
        set_collation(own, collation.as_deref());
    });
}

/// The sequence of an identity gets its column's new type.
pub(crate) fn retype_sequence(catalog: &mut Catalog, table: &Name, column: &Column, to: &str) {
    let key = sequence_of(table, &column.name).key();
    let sequence = catalog.sequence(&key).filter(|_| Attributes::of(column).identity.is_some());
    if let Some(after) = sequence.map(|sequence| sequence.retyped(to).to_string()) {
        object::put(catalog, "sequence", &key, after);
    }
}

pub(crate) fn add_identity(
    catalog: &mut Catalog,
    table: &Name,
    column: &str,
    identity: &Identity,
) -> Result<(), Refused> {
    let known = column_of(catalog, table, column)?;
    if known.nullable || known.default.is_some() || known.generated.is_some() || !known.options.is_empty() {
        return Err(refusal!(CannotBeIdentity { column: display_name(table, column) }));
    }
    let definition = Sequence::plain(&known.data_type).to_string();
    object::put(catalog, "sequence", &identity.sequence(table, column).key(), definition);
    set_generation(catalog, table, column, identity.generation);
    Ok(())
}

pub(crate) fn set_generation(catalog: &mut Catalog, table: &Name, column: &str, to: Generation) {
    edit(catalog, table, Reach::Only, column, |own| set_identity(own, Some(to)));
}

pub(crate) fn drop_identity(catalog: &mut Catalog, table: &Name, column: &str) {
    edit(catalog, table, Reach::Only, column, |own| set_identity(own, None));
    catalog.drop_object("sequence", &sequence_of(table, column).key());
}

pub(crate) fn set_expression(
    catalog: &mut Catalog,
    table: &Name,
    reach: Reach,
    column: &Column,
    expression: &Expression,
) -> Result<(), Refused> {
    let kept = column.generated.as_deref().and_then(|text| text.rsplit(' ').next()).ok_or(Unreadable)?;
    edit(catalog, table, reach, &column.name, |own| own.generated = Some(format!("({expression}) {kept}")));
    Ok(())
}

pub(crate) fn drop_expression(catalog: &mut Catalog, table: &Name, reach: Reach, column: &str) {
    edit(catalog, table, reach, column, |own| own.generated = None);
}
