//! A column as it is written, and as the server has it.

use crate::catalog::Catalog;
use crate::catalog::column::{Generation, set_collation, set_identity};
use crate::catalog::postgres::Sequence;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::{not_null, types};
use crate::target::Target;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::refusal;
use lockstep_core::schema::Column;
use lockstep_sql::postgres::{self as sql, ColumnDefinition, Expression};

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
        not_null_name: written.not_null_name.clone().filter(|_| target.version >= not_null::SINCE),
        constraints: written.constraints.clone(),
    })
}

/// The sequence that `serial` or an identity makes.
pub(crate) fn sequence_of(table: &Name, column: &str) -> Name {
    table.beside(&table.default_name(column, "seq", |_| false))
}

/// The column as its table has it. Notes its sequence and the name of its NOT NULL, and leaves its constraints to the caller.
pub(super) fn create(catalog: &mut Catalog, table: &Name, new: &NewColumn) -> Column {
    if new.has_sequence() {
        let of_identity = new.identity.as_ref().map(|identity| identity.sequence(table, &new.name));
        let sequence = of_identity.unwrap_or_else(|| sequence_of(table, &new.name));
        catalog.put_object("sequence", &sequence.key(), Sequence::plain(&new.data_type).to_string());
    }
    not_null::set_name(catalog, table, &new.name, new.not_null_name.as_ref());
    new.in_catalog(table)
}
