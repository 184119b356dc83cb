//! Indexes, views and triggers. Their statements run as written.

use super::text::{self, quote, render};
use super::{Statement, parse};
use crate::name::joined;
use crate::token::{Reader, Token};

/// What an object is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectKind {
    Index,
    Table,
    Trigger,
    View,
}

impl ObjectKind {
    /// Its keyword in lower case, which is also its kind in the catalog.
    pub fn name(self) -> &'static str {
        match self {
            Self::Index => "index",
            Self::Table => "table",
            Self::Trigger => "trigger",
            Self::View => "view",
        }
    }

    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        [Self::Index, Self::Table, Self::Trigger, Self::View].into_iter().find(|kind| reader.word(kind.name()))
    }
}

/// The object that a statement creates or drops.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    pub kind: ObjectKind,
    pub name: String,
    /// The statement has `IF EXISTS` or `IF NOT EXISTS`.
    pub is_conditional: bool,
}

impl Object {
    /// The statement that drops it.
    pub fn drop_sql(&self) -> String {
        format!("DROP {} {}", self.kind.name().to_uppercase(), quote(&self.name))
    }
}

/// `CREATE [UNIQUE] INDEX`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateIndex {
    pub object: Object,
    pub is_unique: bool,
    pub table: String,
    pub key: IndexKey,
    /// The statement as written, without `IF NOT EXISTS`.
    pub sql: String,
}

/// What follows the table in `CREATE INDEX`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IndexKey {
    /// The indexed expressions, without `ASC` and `DESC`.
    pub terms: Vec<Vec<Token>>,
    /// What follows `WHERE`.
    pub condition: Option<String>,
    pub text: String,
}

impl CreateIndex {
    /// Reads the catalog's definition.
    pub fn of(definition: &str) -> Option<Self> {
        if let Statement::CreateIndex(index) = parse(definition)? { Some(index) } else { None }
    }

    /// Reads what follows the name.
    pub(super) fn read(reader: &mut Reader<'_>, object: Object, is_unique: bool, sql: String) -> Option<Self> {
        reader.word("on").then_some(())?;
        let table = text::object_name(reader)?;
        let text = render(reader.rest);
        let without_order = |term: Reader<'_>| match term.rest {
            [term @ .., order] if order.is_word("asc") || order.is_word("desc") => term.to_vec(),
            term => term.to_vec(),
        };
        let terms = reader.group()?.items().into_iter().map(without_order).collect();
        let condition = reader.word("where").then(|| render(reader.take(usize::MAX).rest));
        Some(Self { object, is_unique, table, key: IndexKey { terms, condition, text }, sql })
    }
}

impl IndexKey {
    /// A condition: the row is in the index, and `test` holds for each term.
    pub fn rows_where(&self, test: impl Fn(&[Token]) -> String) -> String {
        let condition = self.condition.as_ref().map(|condition| format!(" AND ({condition})"));
        joined(&self.terms, " AND ", |term| test(term)) + &condition.unwrap_or_default()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateView {
    pub object: Object,
    /// The statement as written, without `IF NOT EXISTS`.
    pub sql: String,
}

impl CreateView {
    /// Reads what follows the name. The columns and the query stay in `sql`.
    pub(super) fn read(reader: &mut Reader<'_>, object: Object, sql: String) -> Option<Self> {
        reader.group();
        reader.word("as").then_some(())?;
        reader.take(usize::MAX);
        Some(Self { object, sql })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateTrigger {
    pub object: Object,
    /// A table or a view.
    pub table: String,
    /// It has `UPDATE OF columns`.
    pub lists_columns: bool,
    /// The statement as written, without `IF NOT EXISTS`.
    pub sql: String,
}

impl CreateTrigger {
    /// Reads the catalog's definition.
    pub fn of(definition: &str) -> Option<Self> {
        if let Statement::CreateTrigger(trigger) = parse(definition)? { Some(trigger) } else { None }
    }

    /// Reads what follows the name. The timing, the event, the condition and the body stay in `sql`.
    pub(super) fn read(reader: &mut Reader<'_>, object: Object, sql: String) -> Option<Self> {
        let lists_columns = reader.take_until(&["on"]).find(&["update of"]).is_some();
        reader.word("on").then_some(())?;
        let table = text::object_name(reader)?;
        reader.take(usize::MAX);
        Some(Self { object, table, lists_columns, sql })
    }
}
