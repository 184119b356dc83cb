//! The statements of SQLite, as types. The catalog keeps indexes, triggers and virtual tables as statements too.
//!
//! Each reader takes the tokens that it understands, and keeps in a field what only SQLite needs to understand: an expression, a
//! query, a body. [`parse`] fails if a token is left over. A token is dropped only where it cannot affect the result, and a comment
//! says so there.
//!
//! Deliberately absent: the catalog, and any decision on what is safe.

pub mod affinity;
pub mod clauses;
pub mod column;
pub mod dml;
pub mod object;
pub mod references;
pub mod table;
pub mod text;

use self::dml::{Write, WriteRows};
use self::object::{CreateIndex, CreateTrigger, CreateView, Object, ObjectKind};
use self::table::{AlterTable, CreateTable};
use crate::token::{Reader, Token, verbatim};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Statement {
    CreateTable(CreateTable),
    /// Its `sql` lacks `TEMPORARY`.
    CreateTemporaryTable(CreateTable),
    CreateIndex(CreateIndex),
    CreateView(CreateView),
    CreateTrigger(CreateTrigger),
    AlterTable(AlterTable),
    Drop(Object),
    /// `INSERT`, `REPLACE`, `UPDATE` or `DELETE`.
    WriteRows(WriteRows),
    Pragma(Pragma),
    /// With the name of a table, an index or a schema.
    Analyze(Option<String>),
    /// A statement that is only read far enough to name it in a refusal.
    Unsupported {
        first_words: Vec<Token>,
    },
}

/// `PRAGMA`. None is ever run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pragma {
    /// In lower case.
    pub name: String,
    /// In lower case, and without quotes. Empty if it has none.
    pub value: String,
}

impl Pragma {
    /// True when it switches a boolean setting on.
    pub fn is_on(&self) -> bool {
        ["on", "1", "true", "yes"].contains(&self.value.as_str())
    }
}

/// Reads one statement, without its semicolon. `None`: a token is missing, out of place or left over.
pub fn parse(sql: &str) -> Option<Statement> {
    let tokens = text::tokens(sql);
    let mut reader = Reader::new(&tokens);
    let unsupported = || Statement::Unsupported { first_words: tokens.iter().take(4).cloned().collect() };
    let statement = match reader.one_of(&[
        "create temp",
        "create temporary",
        "create",
        "alter table",
        "drop",
        "pragma",
        "analyze",
    ]) {
        Some("create") => read_create(sql, &tokens, &mut reader)?,
        Some("create temp" | "create temporary") if reader.is_word("table") => {
            let Statement::CreateTable(create) = parse(&format!("CREATE {}", reader.text()))? else { return None };
            return Some(Statement::CreateTemporaryTable(create));
        }
        Some("alter table") => Statement::AlterTable(AlterTable::read(&mut reader)?),
        Some("drop") => Statement::Drop(read_drop(&mut reader)?),
        Some("pragma") => Statement::Pragma(read_pragma(&mut reader)?),
        Some("analyze") if reader.is_empty() => Statement::Analyze(None),
        Some("analyze") => Statement::Analyze(Some(text::object_name(&mut reader)?)),
        None if WriteRows::begins(reader) => Statement::WriteRows(WriteRows::read(&mut reader)?),
        _ => return Some(unsupported()),
    };
    reader.is_empty().then_some(statement)
}

/// Reads what follows `CREATE`. `sql` and `tokens` are the whole statement.
fn read_create(sql: &str, tokens: &[Token], reader: &mut Reader<'_>) -> Option<Statement> {
    let modifier = reader.one_of(&["unique", "virtual"]);
    let kind = ObjectKind::read(reader)?;
    let before = &tokens[..tokens.len() - reader.rest.len()];
    let is_conditional = reader.word("if not exists");
    // A revert must know that the object is the step's own.
    let sql = if is_conditional { verbatim(&[before, reader.rest].concat()) } else { sql.to_owned() };
    let object = Object { kind, name: text::object_name(reader)?, is_conditional };
    Some(match (modifier, kind) {
        (None, ObjectKind::Table) => Statement::CreateTable(CreateTable::read(reader, object, sql)?),
        (Some("virtual"), ObjectKind::Table) => {
            Statement::CreateTable(CreateTable::read_virtual(reader, object, sql)?)
        }
        (None | Some("unique"), ObjectKind::Index) => {
            Statement::CreateIndex(CreateIndex::read(reader, object, modifier.is_some(), sql)?)
        }
        (None, ObjectKind::View) => Statement::CreateView(CreateView::read(reader, object, sql)?),
        (None, ObjectKind::Trigger) => Statement::CreateTrigger(CreateTrigger::read(reader, object, sql)?),
        _ => return None,
    })
}

fn read_drop(reader: &mut Reader<'_>) -> Option<Object> {
    let kind = ObjectKind::read(reader)?;
    let is_conditional = reader.word("if exists");
    Some(Object { kind, name: text::object_name(reader)?, is_conditional })
}

fn read_pragma(reader: &mut Reader<'_>) -> Option<Pragma> {
    let name = text::object_name(reader)?.to_lowercase();
    let value = match reader.symbol("=") {
        true => column::read_value(reader)?,
        false => reader.group().map(|group| text::render(group.rest)).unwrap_or_default(),
    };
    Some(Pragma { name, value: value.trim_matches(['\'', '"']).to_lowercase() })
}

impl Statement {
    /// The table of a `DROP TABLE`.
    pub fn dropped_table(&self) -> Option<&str> {
        if let Self::Drop(Object { kind: ObjectKind::Table, name, .. }) = self { Some(name) } else { None }
    }

    /// The table of an `UPDATE` or a `DELETE`.
    pub fn updated_or_emptied_table(&self) -> Option<&str> {
        match self {
            Self::WriteRows(WriteRows { table, action: Write::Update(_) | Write::Delete(_), .. }) => Some(table),
            _ => None,
        }
    }
}
