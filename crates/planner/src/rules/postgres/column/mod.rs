//! Columns as they are written, and as the server has them.

pub(crate) mod add_column;
pub(crate) mod alter_column;
pub(crate) mod alter_type;
pub(crate) mod column_option;
pub(crate) mod conversion;
pub(crate) mod drop_column;
pub(crate) mod fill;
pub(crate) mod identity;
pub(crate) mod key_swap;
pub(crate) mod misfits;
pub(crate) mod move_sequence;
pub(crate) mod not_null;
pub(crate) mod order;
pub(crate) mod rename_column;
pub(crate) mod replace_column;
pub(crate) mod second_key;
pub(crate) mod shadow;
pub(crate) mod time_zone;
pub(crate) mod types;

use crate::catalog::column::{Generation, set_collation, set_identity};
use crate::catalog::postgres::Sequence;
use crate::rules::postgres::constraint;
use crate::rules::postgres::prelude::*;
use sqlparser::ast::{
    CheckConstraint, ColumnDef, ColumnOption, ForeignKeyConstraint, GeneratedAs, GeneratedExpressionMode,
    PrimaryKeyConstraint, SequenceOptions, UniqueConstraint,
};

/// A column that is to be made.
#[derive(Clone, Debug, Default)]
pub(crate) struct New {
    pub(crate) name: String,
    /// As the server prints it, which statements can say too.
    pub(crate) data_type: String,
    pub(crate) not_null: bool,
    pub(crate) default: Option<Expr>,
    /// The expression, and true when it is stored.
    pub(crate) generated: Option<(String, bool)>,
    pub(crate) identity: Option<Identity>,
    pub(crate) is_serial: bool,
    /// As written.
    pub(crate) collation: Option<String>,
    pub(crate) constraints: Vec<TableConstraint>,
}

/// An identity column.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    pub(crate) generation: Generation,
    /// What stands in brackets.
    pub(crate) options: String,
}

impl Identity {
    pub(crate) fn read(generated_as: Option<&GeneratedAs>, options: Option<&[SequenceOptions]>) -> Self {
        let is_by_default = generated_as == Some(&GeneratedAs::ByDefault);
        let generation = if is_by_default { Generation::ByDefault } else { Generation::Always };
        let options = joined(options.unwrap_or_default(), "", ToString::to_string);
        Self { generation, options: options.trim().to_owned() }
    }

    /// As a statement says it.
    pub(crate) fn sql(&self) -> String {
        let options = if self.options.is_empty() { String::new() } else { format!(" ({})", self.options) };
        format!("GENERATED {} AS IDENTITY{options}", self.generation)
    }
}

impl New {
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
pub(crate) fn read(target: Target, catalog: &Catalog, written: &ColumnDef) -> Result<New, Refused> {
    let serial = types::serial(&written.data_type);
    let mut new = New {
        name: name::meant(&written.name),
        data_type: serial.map_or_else(|| types::printed(catalog, &written.data_type), str::to_owned),
        is_serial: serial.is_some(),
        ..New::default()
    };
    for option in &written.options {
        let mut option = option.clone();
        // `CONSTRAINT name` stands before the option.
        if let ColumnOption::PrimaryKey(PrimaryKeyConstraint { name, .. })
        | ColumnOption::Unique(UniqueConstraint { name, .. })
        | ColumnOption::ForeignKey(ForeignKeyConstraint { name, .. })
        | ColumnOption::Check(CheckConstraint { name, .. }) = &mut option.option
        {
            *name = option.name.or(name.take());
        }
        new.not_null |= matches!(option.option, ColumnOption::NotNull | ColumnOption::PrimaryKey(_));
        match option.option {
            ColumnOption::Null | ColumnOption::NotNull => {}
            ColumnOption::Default(expression) => new.default = Some(expression),
            ColumnOption::Collation(collation) => new.collation = Some(collation.to_string()),
            ColumnOption::PrimaryKey(key) => new.constraints.push(key.into()),
            ColumnOption::Unique(key) => new.constraints.push(key.into()),
            ColumnOption::ForeignKey(key) => new.constraints.push(key.into()),
            ColumnOption::Check(check) => new.constraints.push(check.into()),
            ColumnOption::Generated { generation_expr: Some(expression), generation_expr_mode, .. } => {
                let is_stored = generation_expr_mode == Some(GeneratedExpressionMode::Stored);
                if !is_stored && target.version < VIRTUAL_SINCE {
                    return Err(refusal!(VirtualColumn(new.name, VIRTUAL_SINCE)));
                }
                new.generated = Some((expression.to_string(), is_stored));
            }
            ColumnOption::Generated { generated_as, sequence_options, .. } => {
                new.identity = Some(Identity::read(Some(&generated_as), sequence_options.as_deref()));
            }
            other => return Err(refusal!(UnknownColumnOption(other, new.name))),
        }
    }
    Ok(new)
}

/// The column and the operation of an ALTER COLUMN.
pub(crate) fn altered(operation: &Operation) -> Option<(String, &ColumnOperation)> {
    let Operation::AlterColumn { column_name, op } = operation else { return None };
    Some((name::meant(column_name), op))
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
    pub(crate) fn new(sequence: &Name, found: &Found, column: &str, data_type: &str, options: &str) -> Self {
        let (quoted, table) = (sequence.sql(), found.sql());
        // Both must have one owner, and the agent that made the sequence need not own the table.
        let own = sync::do_block(&format!(
            "\nBEGIN\n  EXECUTE pg_catalog.format('ALTER SEQUENCE %s OWNER TO %s', {}, (SELECT relowner::pg_catalog.regrole FROM pg_catalog.pg_class \
             WHERE oid = {}::pg_catalog.regclass));\n  ALTER SEQUENCE {quoted} OWNED BY {table}.{};\nEND ",
            literal(&quoted),
            literal(&table),
            q(column)
        ));
        let create = format!("CREATE SEQUENCE {quoted} AS {data_type} {options}").trim_end().to_owned();
        Self { create, next: format!("nextval({}::regclass)", literal(&quoted)), own }
    }
}

/// Puts a column, its sequence and its constraints into a table of the catalog.
pub(crate) fn put(catalog: &mut Catalog, table: &Name, into: &mut Table, new: &New) -> Result<(), Refused> {
    into.columns.push(new.in_catalog(table));
    if new.has_sequence() {
        let definition = Sequence::plain(&new.data_type).to_string();
        catalog.put_object("sequence", &sequence_of(table, &new.name).key(), definition);
    }
    for written in &new.constraints {
        let constraint = constraint::read(catalog, table, into, written, Some(&new.name))?;
        into.constraints.insert(constraint.name.clone(), constraint.in_catalog());
    }
    Ok(())
}
