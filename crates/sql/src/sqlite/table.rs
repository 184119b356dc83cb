//! `CREATE TABLE`, `CREATE VIRTUAL TABLE` and `ALTER TABLE`.

use super::column::{read_column, read_constraint, read_table};
use super::object::Object;
use super::{Statement, parse, text};
use crate::token::{Reader, verbatim};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Spelling, Table};
use std::collections::BTreeMap;

/// `CREATE [VIRTUAL] TABLE`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateTable {
    pub object: Object,
    pub body: TableBody,
    /// The statement as written, without `IF NOT EXISTS`.
    pub sql: String,
}

/// How a new table is defined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TableBody {
    Columns(Definition),
    /// `USING module (...)`, and where a full-text index reads its texts.
    Virtual(Option<ExternalContent>),
    /// What follows `AS`.
    Query(String),
}

/// The columns, constraints and options of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Definition {
    /// As the catalog has it.
    pub table: Table,
    /// As written.
    pub text: String,
}

/// The table or view in which an FTS4 or FTS5 index finds its texts, by rowid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExternalContent {
    pub table: String,
    /// The indexed columns, and the one that `content_rowid` names.
    pub columns: Vec<String>,
}

impl CreateTable {
    /// Reads what follows the name.
    pub(super) fn read(reader: &mut Reader<'_>, object: Object, sql: String) -> Option<Self> {
        let rest = reader.take(usize::MAX);
        let body = match rest.after("as") {
            Some(query) => TableBody::Query(query.text()),
            None => TableBody::Columns(Definition { table: read_table(rest)?, text: rest.text() }),
        };
        Some(Self { object, body, sql })
    }

    /// Reads what follows the name of a virtual table. The arguments stay in `sql`.
    pub(super) fn read_virtual(reader: &mut Reader<'_>, object: Object, sql: String) -> Option<Self> {
        reader.word("using").then_some(())?;
        let module = reader.name()?.to_ascii_lowercase();
        let arguments = reader.group().filter(|_| matches!(module.as_str(), "fts4" | "fts5"));
        Some(Self { object, body: TableBody::Virtual(arguments.and_then(ExternalContent::read)), sql })
    }
}

impl Definition {
    /// The same definition for the table under another name: its references to itself follow. A column may have the same name.
    pub fn renamed(&self, from: &str, to: &str) -> Option<Self> {
        let tokens = text::renamed_where(&self.text, from, to, |tokens, at| {
            (at > 0 && tokens[at - 1].is_word("references")) || text::is_qualifier(tokens, at)
        });
        Some(Self { table: read_table(Reader::new(&tokens))?, text: verbatim(&tokens) })
    }
}

/// `None` unless the statement creates a table with columns.
pub fn spelling(sql: &str) -> Option<Spelling> {
    match parse(sql)? {
        Statement::CreateTable(CreateTable { body: TableBody::Columns(definition), .. }) => {
            Some(definition.table.spelling)
        }
        _ => None,
    }
}

impl ExternalContent {
    /// Reads the catalog's definition of a virtual table.
    pub fn of(definition: &str) -> Option<Self> {
        match parse(definition)? {
            Statement::CreateTable(CreateTable { body: TableBody::Virtual(content), .. }) => content,
            _ => None,
        }
    }

    /// `None` for an index that keeps its texts itself, or keeps none (`content=''`).
    fn read(arguments: Reader<'_>) -> Option<Self> {
        let (mut table, mut columns) = (None, Vec::new());
        for mut argument in arguments.items() {
            let Some(name) = argument.name() else { continue };
            if !argument.symbol("=") {
                columns.push(name);
            } else if name.eq_ignore_ascii_case("content") {
                table = argument.name();
            } else if name.eq_ignore_ascii_case("content_rowid") {
                columns.extend(argument.name());
            }
        }
        Some(Self { table: table.filter(|table| !table.is_empty())?, columns })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterTable {
    pub table: String,
    pub action: Alteration,
}

/// What an `ALTER TABLE` does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Alteration {
    AddColumn(NewColumn),
    DropColumn(String),
    RenameColumn(ColumnRename),
    RenameTo(String),
    /// From SQLite 3.53 on.
    Constraint(ConstraintChange),
}

/// A change of what a table accepts. SQLite checks the rows, and edits the table's text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConstraintChange {
    /// Of this column.
    SetNotNull(String),
    /// Of this column.
    DropNotNull(String),
    AddCheck {
        name: Option<String>,
        check: Constraint,
    },
    /// Drops the constraint of this name.
    Drop(String),
}

/// A column and the constraints in its definition, as the catalog has them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewColumn {
    pub column: Column,
    pub constraints: BTreeMap<String, Constraint>,
    pub spelling: Spelling,
}

/// `RENAME COLUMN from TO to`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnRename {
    pub from: String,
    pub to: String,
}

impl AlterTable {
    /// Reads what follows `ALTER TABLE`.
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let table = text::object_name(reader)?;
        if ["alter", "add constraint", "add check", "drop constraint"].iter().any(|words| reader.is_word(words)) {
            return Some(Self { table, action: Alteration::Constraint(ConstraintChange::read(reader)?) });
        }
        let verb = reader.one_of(&["add", "drop", "rename to", "rename"])?;
        if verb == "rename to" {
            return Some(Self { table, action: Alteration::RenameTo(reader.name()?) });
        }
        reader.word("column");
        let action = match verb {
            "add" => {
                let mut added = Table::default();
                let column = read_column(reader.take(usize::MAX), &mut added)?;
                Alteration::AddColumn(NewColumn {
                    column,
                    constraints: added.constraints,
                    spelling: added.spelling,
                })
            }
            "drop" => Alteration::DropColumn(reader.name()?),
            _ => {
                let from = reader.name()?;
                reader.word("to").then_some(())?;
                Alteration::RenameColumn(ColumnRename { from, to: reader.name()? })
            }
        };
        Some(Self { table, action })
    }
}

impl ConstraintChange {
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        match reader.one_of(&["alter", "add", "drop constraint"])? {
            "alter" => {
                reader.word("column");
                let column = reader.name()?;
                let is_set = reader.one_of(&["set not null", "drop not null"])? == "set not null";
                Some(if is_set { Self::SetNotNull(column) } else { Self::DropNotNull(column) })
            }
            "add" => {
                let mut added = Table::default();
                read_constraint(reader, None, &mut added)?;
                let check = added.constraints.into_values().find(|one| one.kind == ConstraintKind::Check)?;
                Some(Self::AddCheck { name: added.spelling.constraints.into_keys().next(), check })
            }
            _ => reader.name().map(Self::Drop),
        }
    }
}
