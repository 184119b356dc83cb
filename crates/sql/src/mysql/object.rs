//! Statements about views, triggers, routines, events and sequences.

use super::{Error, Statement, UnsupportedStatement, expect, read_name, read_names, skip_drop_behavior, text};
use crate::Kind;
use crate::token::{Reader, Token};

/// What an object is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectKind {
    Event,
    Function,
    Procedure,
    Sequence,
    Trigger,
    View,
}

impl ObjectKind {
    /// Its keyword in lower case, which is also its kind in the catalog.
    pub fn name(self) -> &'static str {
        match self {
            Self::Event => "event",
            Self::Function => "function",
            Self::Procedure => "procedure",
            Self::Sequence => "sequence",
            Self::Trigger => "trigger",
            Self::View => "view",
        }
    }

    /// True when the server takes two names of such objects for the same. Only those of routines and events have no case.
    pub fn is_same_name(self, one: &str, other: &str) -> bool {
        match self {
            Self::Event | Self::Function | Self::Procedure => text::same(one, other),
            Self::Sequence | Self::Trigger | Self::View => one == other,
        }
    }

    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let all = [Self::Event, Self::Function, Self::Procedure, Self::Sequence, Self::Trigger, Self::View];
        all.into_iter().find(|kind| reader.word(kind.name()))
    }
}

/// `CREATE` of any of these objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateObject {
    pub kind: ObjectKind,
    pub name: String,
    pub or_replace: bool,
    pub if_not_exists: bool,
    /// It has `DEFINER = ...` or `SQL SECURITY DEFINER`.
    pub names_definer: bool,
    /// What follows `CREATE [OR REPLACE]`, without `IF NOT EXISTS` and the definer, who is no part of a schema.
    pub definition: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateTrigger {
    pub object: CreateObject,
    pub table: String,
    /// Its timing and its event, e.g. `BEFORE INSERT`.
    pub when: String,
    pub order: Option<TriggerOrder>,
    /// As written.
    pub body: String,
    /// All that follows the name, as written.
    pub text: String,
}

/// A trigger's place relative to another one that fires at the same time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TriggerOrder {
    Follows(String),
    Precedes(String),
}

/// `DROP` of objects of one kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DropObjects {
    pub kind: ObjectKind,
    pub names: Vec<String>,
    pub if_exists: bool,
}

/// Reads what follows `CREATE [OR REPLACE]`.
pub(super) fn read_create(reader: &mut Reader<'_>, or_replace: bool) -> Result<Statement, Error> {
    let Some((object, rest)) = read_object(reader, or_replace)? else { return Ok(other_object("CREATE", reader)) };
    match object.kind {
        ObjectKind::Trigger => read_trigger(object, rest).map(Statement::CreateTrigger),
        _ => Ok(Statement::CreateObject(object)),
    }
}

/// Reads what follows `ALTER`.
pub(super) fn read_alter(reader: &mut Reader<'_>) -> Result<Statement, Error> {
    let Some((object, _)) = read_object(reader, true)? else { return Ok(other_object("ALTER", reader)) };
    match object.kind {
        ObjectKind::View => Ok(Statement::AlterView(object)),
        ObjectKind::Trigger => Err(Error::Unexpected),
        kind => Ok(Statement::Unsupported(UnsupportedStatement::AlterObject(kind))),
    }
}

/// Reads what follows `DROP`.
pub(super) fn read_drop(reader: &mut Reader<'_>) -> Result<Statement, Error> {
    let Some(kind) = ObjectKind::read(reader) else { return Ok(other_object("DROP", reader)) };
    let if_exists = reader.word("if exists");
    let names = read_names(reader)?;
    if kind == ObjectKind::View {
        skip_drop_behavior(reader);
    }
    Ok(Statement::DropObjects(DropObjects { kind, names, if_exists }))
}

fn other_object(verb: &'static str, reader: &mut Reader<'_>) -> Statement {
    let kind = text::keyword(reader).unwrap_or_default();
    Statement::Unsupported(UnsupportedStatement::OtherObject { verb, kind })
}

/// The object, and the tokens that follow its name. `None`: it is of no [`ObjectKind`].
fn read_object<'a>(
    reader: &mut Reader<'a>,
    or_replace: bool,
) -> Result<Option<(CreateObject, Reader<'a>)>, Error> {
    let mut definition = String::new();
    let mut names_definer = false;
    if reader.word("algorithm") {
        reader.symbol("=");
        match reader.one_of(&["MERGE", "TEMPTABLE", "UNDEFINED"]).ok_or(Error::Unexpected)? {
            // The default.
            "UNDEFINED" => {}
            algorithm => definition.extend(["ALGORITHM=", algorithm, " "]),
        }
    }
    if reader.word("definer") {
        reader.symbol("=");
        skip_account(reader).ok_or(Error::Unexpected)?;
        names_definer = true;
    }
    match reader.one_of(&["sql security invoker", "sql security definer"]) {
        Some("sql security invoker") => definition.push_str("SQL SECURITY INVOKER "),
        // The default.
        Some(_) => names_definer = true,
        None => {}
    }
    if reader.word("aggregate") {
        definition.push_str("AGGREGATE ");
    }

    let Some(kind) = ObjectKind::read(reader) else { return Ok(None) };
    if kind == ObjectKind::Trigger && !definition.is_empty() {
        return Err(Error::Unexpected);
    }
    let if_not_exists = reader.word("if not exists");
    let mut rest = reader.take(usize::MAX);
    definition.extend([&kind.name().to_uppercase(), " ", &rest.text()]);
    let name = read_name(&mut rest)?;
    Ok(Some((CreateObject { kind, name, or_replace, if_not_exists, names_definer, definition }, rest)))
}

/// Takes `CURRENT_USER`, a role, or `user@host` in any of its spellings. To the lexer, `@` is part of a word.
fn skip_account(reader: &mut Reader<'_>) -> Option<()> {
    if reader.one_of(&["current_user", "current_role"]).is_some() {
        return reader.group().is_none_or(Reader::is_empty).then_some(());
    }
    let mut last = reader.take_if(|token| token.kind != Kind::Symbol)?;
    let continues = |last: &Token, next: &Token| {
        let is_in_host = next.gap.is_empty() && !matches!(last.kind, Kind::Name | Kind::Text);
        last.text.ends_with('@') || next.text.starts_with('@') || is_in_host
    };
    while let Some(next) = reader.take_if(|next| continues(last, next)) {
        last = next;
    }
    Some(())
}

fn read_trigger(object: CreateObject, mut rest: Reader<'_>) -> Result<CreateTrigger, Error> {
    let text = rest.text();
    let timing = rest.one_of(&["BEFORE", "AFTER"]).ok_or(Error::Unexpected)?;
    let event = rest.one_of(&["INSERT", "UPDATE", "DELETE"]).ok_or(Error::Unexpected)?;
    expect(&mut rest, "on")?;
    let table = read_name(&mut rest)?;
    expect(&mut rest, "for each row")?;
    let order = match rest.one_of(&["follows", "precedes"]) {
        Some(side) => {
            let other = text::name_or_string(&mut rest).ok_or(Error::Unexpected)?;
            Some(if side == "follows" { TriggerOrder::Follows(other) } else { TriggerOrder::Precedes(other) })
        }
        None => None,
    };
    Ok(CreateTrigger { object, table, when: format!("{timing} {event}"), order, body: rest.text(), text })
}
