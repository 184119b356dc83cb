//! Columns as they are written, and as the server has them.

pub(crate) mod add_column;
pub(crate) mod alter_column;
pub(crate) mod alter_type;
pub(crate) mod column_option;
pub(crate) mod conversion;
pub(crate) mod derived;
pub(crate) mod drop_column;
pub(crate) mod fill;
mod fill_trigger;
pub(crate) mod identity;
pub(crate) mod key_swap;
pub(crate) mod misfits;
pub(crate) mod move_sequence;
pub(crate) mod not_null;
pub(crate) mod order;
mod own_indexes;
pub(crate) mod rename_column;
pub(crate) mod replace_column;
pub(crate) mod second_key;
pub(crate) mod shadow;
pub(crate) mod time_zone;
pub(crate) mod types;

use crate::catalog::Catalog;
use crate::catalog::column::{Generation, set_collation, set_identity};
use crate::catalog::postgres::Sequence;
use crate::catalog::table::Options;
use crate::name::quote;
use crate::plan::Target;
use crate::rules::postgres::constraint::{self, not_null_constraint};
use crate::rules::postgres::dialect::{TableInfo, clause, literal};
use crate::rules::postgres::sync;
use crate::rules::postgres::table_name::Name;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::refusal;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::postgres::{self as sql, ColumnChange, ColumnDefinition, Expression, TableAction};

/// A column that is to be made.
#[derive(Clone, Debug, Default)]
pub(crate) struct NewColumn {
    pub(crate) name: String,
    /// As the server prints it, which statements can say too.
    pub(crate) data_type: String,
    pub(crate) not_null: bool,
    pub(crate) default: Option<Expression>,
    /// The expression, and true when it is stored.
    pub(crate) generated: Option<(String, bool)>,
    pub(crate) identity: Option<Identity>,
    pub(crate) is_serial: bool,
    /// STORAGE and COMPRESSION, as written.
    pub(crate) storage: Vec<String>,
    /// As written.
    pub(crate) collation: Option<String>,
    /// The name of its NOT NULL constraint, where the server keeps one.
    pub(crate) not_null_name: Option<String>,
    pub(crate) constraints: Vec<sql::Constraint>,
}

/// An identity column.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    pub(crate) generation: Generation,
    /// The name that the statement gives its sequence.
    pub(crate) sequence: Option<Name>,
    /// The other options of its sequence, as written.
    pub(crate) options: String,
}

impl Identity {
    pub(crate) fn of(written: &sql::Identity) -> Self {
        Self {
            generation: Generation::of(written.is_always),
            sequence: written.sequence.as_ref().map(Name::of),
            options: written.options.clone(),
        }
    }

    /// The name that its sequence gets. The server puts that beside the table.
    pub(crate) fn sequence(&self, table: &Name, column: &str) -> Name {
        self.sequence.as_ref().map_or_else(|| sequence_of(table, column), |named| table.beside(&named.name))
    }

    /// As a statement says it.
    pub(crate) fn sql(&self) -> String {
        let named = clause("SEQUENCE NAME", self.sequence.as_ref().map(Name::sql));
        let options = format!("{named} {}", self.options);
        let options = if options.trim().is_empty() { String::new() } else { format!(" ({})", options.trim()) };
        format!("GENERATED {} AS IDENTITY{options}", self.generation)
    }
}

impl NewColumn {
    /// As the catalog has it. A column of a primary key is to be made NOT NULL by the caller.
    fn in_catalog(&self, table: &Name) -> Column {
        let serial =
            self.is_serial.then(|| format!("nextval('{}'::regclass)", sequence_of(table, &self.name).key()));
        let default = self.default.as_ref().and_then(|default| types::kept_default(default, &self.data_type));
        let mut column = Column {
            name: self.name.clone(),
            data_type: self.data_type.clone(),
            nullable: !(self.not_null || self.has_sequence()),
            default: default.or(serial),
            generated: self.generated.as_ref().map(|(expression, stored)| {
                format!("({expression}) {}", if *stored { "stored" } else { "virtual" })
            }),
            options: Vec::new(),
        };
        set_identity(&mut column, self.identity.as_ref().map(|identity| identity.generation));
        set_collation(&mut column, self.collation.as_deref());
        column
    }

    /// True when it brings a sequence along.
    pub(crate) fn has_sequence(&self) -> bool {
        self.is_serial || self.identity.is_some()
    }
}

/// The first release in which a computed column can be VIRTUAL, and is, unless it says STORED.
const VIRTUAL_SINCE: u32 = 18;

/// Reads a column.
pub(crate) fn read(target: Target, catalog: &Catalog, written: &ColumnDefinition) -> Result<NewColumn, Refused> {
    let data_type = written.data_type.as_ref().ok_or(Unreadable)?;
    if written.generated.as_ref().is_some_and(|generated| !generated.is_stored) && target.version < VIRTUAL_SINCE {
        return Err(refusal!(VirtualColumn { column: written.name, version: VIRTUAL_SINCE }));
    }

    Ok(NewColumn {
        name: written.name.clone(),
        data_type: types::printed(catalog, data_type),
        not_null: written.not_null || written.is_primary_key(),
        default: written.default.clone(),
        generated: written
            .generated
            .as_ref()
            .map(|generated| (generated.expression.to_string(), generated.is_stored)),
        identity: written.identity.as_ref().map(Identity::of),
        is_serial: types::is_serial(data_type),
        storage: written.storage.clone(),
        collation: written.collation.clone(),
        not_null_name: written.not_null_name.clone().filter(|_| target.version >= not_null_constraint::SINCE),
        constraints: written.constraints.clone(),
    })
}

/// The column and the change of an ALTER COLUMN.
pub(crate) fn altered(action: &TableAction) -> Option<(&str, &ColumnChange)> {
    let TableAction::AlterColumn { column, change } = action else { return None };
    Some((column, change))
}

/// The sequence that `serial` or an identity makes.
pub(crate) fn sequence_of(table: &Name, column: &str) -> Name {
    table.beside(&table.default_name(column, "seq", |_| false))
}

/// The SQL for a sequence that numbers a column.
pub(crate) struct Numbering {
    pub(crate) create: String,
    /// The expression that gives a number.
    pub(crate) next: String,
    /// Makes the sequence belong to the column.
    pub(crate) own: String,
}

impl Numbering {
    pub(crate) fn new(sequence: &Name, found: &TableInfo, column: &str, data_type: &str, options: &str) -> Self {
        let (quoted, table) = (sequence.sql(), found.sql());
        // Since version 15, the sequence of an unlogged table is unlogged too.
        let unlogged = match Options::of(&found.table).is_unlogged {
            true => format!(
                "  IF pg_catalog.current_setting('server_version_num')::int >= 150000 THEN\n    ALTER SEQUENCE {quoted} SET UNLOGGED;\n  END IF;\n"
            ),
            false => String::new(),
        };
        // Both must have one owner, and the agent that made the sequence need not own the table.
        let own = sync::do_block(&format!(
            "\nBEGIN\n  EXECUTE pg_catalog.format('ALTER SEQUENCE %s OWNER TO %s', {}, (SELECT relowner::pg_catalog.regrole FROM pg_catalog.pg_class \
             WHERE oid = {}::pg_catalog.regclass));\n  ALTER SEQUENCE {quoted} OWNED BY {table}.{};\n{unlogged}END ",
            literal(&quoted),
            literal(&table),
            quote(column)
        ));
        let create = format!("CREATE SEQUENCE {quoted} AS {data_type} {options}").trim_end().to_owned();
        Self { create, next: format!("nextval({}::regclass)", literal(&quoted)), own }
    }
}

/// Puts a column, its sequence and its constraints into a table of the catalog.
pub(crate) fn put(catalog: &mut Catalog, table: &Name, into: &mut Table, new: &NewColumn) -> Result<(), Refused> {
    into.columns.push(new.in_catalog(table));
    if new.has_sequence() {
        let definition = Sequence::plain(&new.data_type).to_string();
        let of_identity = new.identity.as_ref().map(|identity| identity.sequence(table, &new.name));
        catalog.put_object(
            "sequence",
            &of_identity.unwrap_or_else(|| sequence_of(table, &new.name)).key(),
            definition,
        );
    }
    if let Some(name) = &new.not_null_name {
        catalog.not_null_names.insert((table.key(), name.clone()), new.name.clone());
    }
    for written in &new.constraints {
        let constraint = constraint::read(catalog, table, into, written)?;
        into.constraints.insert(constraint.name.clone(), constraint.in_catalog());
    }
    Ok(())
}
