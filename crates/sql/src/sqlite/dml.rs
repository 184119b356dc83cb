//! `INSERT`, `REPLACE`, `UPDATE` and `DELETE`.
//!
//! Only their simple forms are taken apart. Any other form has no fields, so a rule can only run it as written.

use super::text::{self, mentions, names_of, render};
use crate::Kind;
use crate::token::Reader;

const VERBS: &[&str] = &["insert", "replace", "update", "delete from"];

/// A statement that writes rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WriteRows {
    pub table: String,
    /// What happens to the rows of the table, in any form of the statement.
    pub effects: Vec<crate::Write>,
    pub has_query: bool,
    pub action: Write,
}

/// What it does. `None`: it is not of a simple form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    Insert(Option<Insert>),
    Update(Option<Update>),
    Delete(Option<Delete>),
}

/// `INSERT` without a conflict clause, an upsert or `RETURNING`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Insert {
    /// `None`: the statement does not list them.
    pub columns: Option<Vec<String>>,
    pub source: Source,
}

/// The rows of an [`Insert`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// `VALUES`. A value that is no literal is `None`.
    Values(Vec<Vec<Option<String>>>),
    /// `SELECT expressions FROM table`, and nothing more.
    Table { table: String, expressions: Vec<String> },
}

/// `UPDATE table SET column = ... [WHERE ...]`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Update {
    pub columns: Vec<String>,
    /// What follows `SET`.
    pub assignments: String,
    /// True when a value is computed from one of `columns`.
    pub reads_own_columns: bool,
    pub condition: Option<String>,
}

/// `DELETE FROM table [WHERE ...]`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delete {
    pub condition: Option<String>,
}

impl WriteRows {
    pub(super) fn begins(mut reader: Reader<'_>) -> bool {
        skip_with(&mut reader);
        reader.one_of(VERBS).is_some()
    }

    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let has_with = skip_with(reader);
        let verb = reader.one_of(VERBS)?;
        let replaces = verb == "replace" || reader.is_word("or replace");
        let has_conflict_clause = verb == "replace" || (verb != "delete from" && read_conflict_clause(reader)?);
        if matches!(verb, "insert" | "replace") {
            reader.word("into").then_some(())?;
        }
        let table = text::object_name(reader)?;

        let rest = reader.take(usize::MAX);
        let has_query = has_with || rest.rest.iter().any(|token| token.is_word("select"));
        let simple = (!has_conflict_clause && !has_with).then_some(rest);
        let action = match verb {
            "update" => Write::Update(simple.and_then(Update::of)),
            "delete from" => Write::Delete(simple.and_then(Delete::of)),
            _ => Write::Insert(simple.and_then(Insert::of)),
        };
        let mut effects = match action {
            Write::Insert(_) => vec![crate::Write::Insert { lists_columns: lists_columns(rest) }],
            Write::Update(_) => Vec::new(),
            Write::Delete(_) => vec![crate::Write::Delete],
        };
        effects.extend(updates(rest));
        effects.extend(replaces.then_some(crate::Write::Delete));
        Some(Self { table, effects, has_query, action })
    }
}

/// Takes a `WITH` clause, which cannot write, and returns whether there is one.
fn skip_with(reader: &mut Reader<'_>) -> bool {
    let has_with = reader.word("with");
    if has_with {
        reader.take_until(&[VERBS, &["select", "values"]].concat());
    }
    has_with
}

/// `rest` is what follows the table of an `INSERT`.
fn lists_columns(mut rest: Reader<'_>) -> bool {
    if rest.word("as") {
        rest.name();
    }
    rest.is_symbol("(")
}

/// The `SET` of an `UPDATE`, or those of an upsert.
fn updates(mut rest: Reader<'_>) -> impl Iterator<Item = crate::Write> {
    std::iter::from_fn(move || {
        let assignments = rest
            .skip_past("set")
            .then(|| rest.take_until(&["from", "where", "on conflict", "order by", "returning"]))?;
        Some(crate::Write::Update { columns: assignments.assigned_names() })
    })
}

/// Takes `OR IGNORE` or the like, and returns whether there is one.
fn read_conflict_clause(reader: &mut Reader<'_>) -> Option<bool> {
    if !reader.word("or") {
        return Some(false);
    }
    reader.one_of(&["abort", "fail", "ignore", "replace", "rollback"]).map(|_| true)
}

impl Insert {
    fn of(mut rest: Reader<'_>) -> Option<Self> {
        let columns = match rest.group() {
            Some(list) if list.items().iter().any(|item| item.rest.len() != 1) => return None,
            list => list.map(names_of),
        };
        let source = match rest.one_of(&["values", "select"])? {
            "values" => read_values(&mut rest)?,
            _ => read_select(&mut rest)?,
        };
        rest.is_empty().then_some(Self { columns, source })
    }
}

fn read_values(reader: &mut Reader<'_>) -> Option<Source> {
    let literal = |value: Reader<'_>| match value.rest {
        [one] if matches!(one.kind, Kind::Text | Kind::Number) => Some(render(value.rest)),
        [sign, number] if sign.is_symbol("-") && number.kind == Kind::Number => Some(render(value.rest)),
        _ => None,
    };
    let mut rows = Vec::new();
    while rows.is_empty() || reader.symbol(",") {
        rows.push(reader.group()?.items().into_iter().map(literal).collect());
    }
    Some(Source::Values(rows))
}

fn read_select(reader: &mut Reader<'_>) -> Option<Source> {
    let list = reader.take_until(&["from"]);
    reader.word("from").then_some(())?;
    let table = text::object_name(reader)?;
    // An INSERT goes by position, so an alias is dropped. So is the name of the only table before a column.
    let expression = |mut item: Reader<'_>| {
        let text = match item.take_until(&["as"]).rest {
            [qualifier, dot, column] if qualifier.names(&table) && dot.is_symbol(".") => {
                render(std::slice::from_ref(column))
            }
            tokens => render(tokens),
        };
        if item.word("as") {
            item.name()?;
        }
        item.is_empty().then_some(text)
    };
    let expressions = list.items().into_iter().map(expression).collect::<Option<_>>()?;
    Some(Source::Table { table, expressions })
}

impl Update {
    fn of(mut rest: Reader<'_>) -> Option<Self> {
        if rest.find(&["from", "order", "limit", "returning"]).is_some() || !rest.word("set") {
            return None;
        }
        let set = rest.take_until(&["where"]);
        let mut values = set.items();
        let columns: Vec<String> = values.iter_mut().map(Reader::name).collect::<Option<_>>()?;
        let reads_own_columns =
            values.iter().any(|value| columns.iter().any(|column| mentions(value.rest, column)));
        let condition = rest.after("where").map(|condition| render(condition.rest));
        Some(Self { columns, assignments: render(set.rest), reads_own_columns, condition })
    }
}

impl Delete {
    fn of(rest: Reader<'_>) -> Option<Self> {
        if rest.is_empty() {
            return Some(Self { condition: None });
        }
        let condition = rest.after("where").filter(|_| rest.find(&["order", "limit", "returning"]).is_none())?;
        Some(Self { condition: Some(render(condition.rest)) })
    }
}
