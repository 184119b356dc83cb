//! A table's definition, read from its text, and written again.

use crate::name::quote;
use crate::rules::prelude::*;
use crate::rules::reader::{Lexeme, items};
use crate::rules::sqlite::text::{self, Reader, Token, includes, names_of, quoted_list, render};
use std::fmt;

/// A column's definition.
pub(crate) struct ColumnRead {
    pub(crate) column: Column,
    /// Its own PRIMARY KEY, UNIQUE, REFERENCES and CHECK.
    pub(crate) constraints: Vec<Constraint>,
}

impl ColumnRead {
    pub(crate) fn has(&self, kind: ConstraintKind) -> bool {
        self.constraints.iter().any(|constraint| constraint.kind == kind)
    }

    pub(crate) fn add_to(self, table: &mut Table) {
        table.columns.push(self.column);
        table.constraints.extend(self.constraints.into_iter().map(|own| (own.describe(), own)));
    }
}

/// Words that end the type of a column.
const AFTER_TYPE: &str = "constraint primary not null unique check default collate references generated as on";

/// Reads what stands between the brackets of a CREATE TABLE, and after them.
pub(crate) fn read_table(body: &[Token], after: &[Token]) -> Option<Table> {
    const TABLE_CONSTRAINTS: [&str; 5] = ["constraint", "primary", "unique", "check", "foreign"];
    let mut table = Table::default();
    for item in items(body) {
        // A quoted word is a name.
        if TABLE_CONSTRAINTS.iter().any(|word| item.first().is_some_and(|first| first.is_word(word))) {
            read_constraints(item, &mut table)?;
        } else {
            read_column(item)?.add_to(&mut table);
        }
    }
    let options = items(after).into_iter().filter(|option| !option.is_empty());
    table.options.extend(options.map(|option| (render(option).to_lowercase(), String::new())));
    if table.options.contains_key("without rowid") {
        let key = primary_key(&table).cloned().unwrap_or_default();
        table.columns.iter_mut().for_each(|column| column.nullable &= !includes(&key, &column.name));
    }
    Some(table)
}

/// Reads a column: its name, its type, what it must be.
pub(crate) fn read_column(item: &[Token]) -> Option<ColumnRead> {
    let mut reader = Reader::new(item);
    let name = reader.name()?;
    let data_type = render(reader.take_until(&Vec::from_iter(AFTER_TYPE.split(' '))).rest).to_lowercase();
    let column = Column { name, data_type, nullable: true, default: None, generated: None, options: Vec::new() };
    let mut read = ColumnRead { column, constraints: Vec::new() };
    while !reader.is_empty() {
        read_clause(&mut reader, &mut read)?;
    }
    Some(read)
}

fn read_clause(reader: &mut Reader<'_>, read: &mut ColumnRead) -> Option<()> {
    let own = || vec![read.column.name.clone()];
    if reader.word("constraint") {
        reader.name()?;
    } else if reader.words(&["primary", "key"]) {
        reader.one_of(&["asc", "desc"]);
        read.constraints.push(constraint(ConstraintKind::PrimaryKey, own(), String::new()));
    } else if reader.words(&["not", "null"]) {
        read.column.nullable = false;
    } else if reader.word("unique") {
        read.constraints.push(constraint(ConstraintKind::Unique, own(), String::new()));
    } else if reader.word("check") {
        read.constraints.push(constraint(ConstraintKind::Check, Vec::new(), read_expression(reader)?));
    } else if reader.word("default") {
        read.column.default = Some(read_default(reader)?);
    } else if reader.word("collate") {
        read.column.options.push(format!("collate {}", reader.name()?));
    } else if reader.word("references") {
        let definition = read_references(reader)?;
        read.constraints.push(constraint(ConstraintKind::ForeignKey, own(), definition));
    } else if reader.words(&["generated", "always"]) || reader.word("as") {
        reader.word("as");
        let expression = read_expression(reader)?;
        let kept = reader.one_of(&["stored"]).unwrap_or("virtual");
        reader.word("virtual");
        read.column.generated = Some(format!("{expression} {kept}"));
    } else {
        read.column.options.push(read_option(reader)?);
    }
    Some(())
}

fn read_option(reader: &mut Reader<'_>) -> Option<String> {
    const OPTIONS: [&[&str]; 8] = [
        &["null"],
        &["autoincrement"],
        &["deferrable", "initially", "deferred"],
        &["deferrable", "initially", "immediate"],
        &["not", "deferrable", "initially", "deferred"],
        &["not", "deferrable", "initially", "immediate"],
        &["not", "deferrable"],
        &["deferrable"],
    ];
    if reader.words(&["on", "conflict"]) {
        return Some(format!("on conflict {}", reader.name()?.to_lowercase()));
    }
    OPTIONS.iter().find(|words| reader.words(words)).map(|words| words.join(" "))
}

/// An expression, with its brackets.
fn read_expression(reader: &mut Reader<'_>) -> Option<String> {
    Some(format!("({})", render(reader.bracketed()?)))
}

fn read_default(reader: &mut Reader<'_>) -> Option<String> {
    read_expression(reader).or_else(|| {
        let sign = ["-", "+"].into_iter().find(|sign| reader.symbol(sign)).unwrap_or_default();
        (!reader.is_empty()).then(|| format!("{sign}{}", render(reader.take(1).rest)))
    })
}

/// As introspection has it.
fn read_references(reader: &mut Reader<'_>) -> Option<String> {
    let parent = reader.name()?;
    let columns = reader.bracketed().map_or_else(String::new, |group| names_of(group).join(", "));
    let (mut update, mut delete) = ("no action".to_owned(), "no action".to_owned());
    loop {
        if reader.words(&["on", "update"]) {
            update = read_foreign_action(reader)?;
        } else if reader.words(&["on", "delete"]) {
            delete = read_foreign_action(reader)?;
        } else if reader.word("match") {
            reader.name()?;
        } else {
            break;
        }
    }
    Some(format!("references {parent} ({columns}) on update {update} on delete {delete} match none"))
}

fn read_foreign_action(reader: &mut Reader<'_>) -> Option<String> {
    const ACTIONS: [&[&str]; 5] =
        [&["set", "null"], &["set", "default"], &["no", "action"], &["cascade"], &["restrict"]];
    ACTIONS.iter().find(|words| reader.words(words)).map(|words| words.join(" "))
}

/// Reads constraints of the table that no comma separates.
fn read_constraints(item: &[Token], table: &mut Table) -> Option<()> {
    let mut reader = Reader::new(item);
    while !reader.is_empty() {
        let read = if reader.word("constraint") {
            reader.name()?;
            continue;
        } else if reader.words(&["primary", "key"]) {
            constraint(ConstraintKind::PrimaryKey, names_of(reader.bracketed()?), String::new())
        } else if reader.word("unique") {
            constraint(ConstraintKind::Unique, names_of(reader.bracketed()?), String::new())
        } else if reader.word("check") {
            constraint(ConstraintKind::Check, Vec::new(), read_expression(&mut reader)?)
        } else if reader.words(&["foreign", "key"]) {
            let columns = names_of(reader.bracketed()?);
            reader.word("references").then_some(())?;
            constraint(ConstraintKind::ForeignKey, columns, read_references(&mut reader)?)
        } else {
            read_option(&mut reader)?;
            table.options.insert("clauses".to_owned(), render(item));
            continue;
        };
        table.constraints.insert(read.describe(), read);
    }
    Some(())
}

fn constraint(kind: ConstraintKind, columns: Vec<String>, definition: String) -> Constraint {
    Constraint { kind, columns, definition }
}

/// True when `ALTER TABLE ADD COLUMN` takes it as a default for rows that are there.
pub(crate) fn is_constant(default: &str) -> bool {
    let text = default.trim();
    let inner = text.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')).unwrap_or(text);
    let tokens = text::tokens(inner);
    match tokens.as_slice() {
        [Token::Word(word)] => !word.to_lowercase().starts_with("current_"),
        [Token::Literal(_) | Token::Quoted(_)] => true,
        [sign, Token::Word(_)] => sign.is_symbol("-") || sign.is_symbol("+"),
        _ => false,
    }
}

/// The columns that identify a row: a primary key, or else a unique key without NULL.
pub(crate) fn key(table: &Table) -> Option<Vec<String>> {
    let is_filled =
        |key: &&Vec<String>| table.columns.iter().all(|column| !column.nullable || !includes(key, &column.name));
    primary_key(table).or_else(|| keys(table, ConstraintKind::Unique).find(is_filled)).cloned()
}

pub(crate) fn primary_key(table: &Table) -> Option<&Vec<String>> {
    keys(table, ConstraintKind::PrimaryKey).next()
}

/// The columns of each constraint of a kind.
pub(crate) fn keys(table: &Table, kind: ConstraintKind) -> impl Iterator<Item = &Vec<String>> {
    table.constraints.values().filter(move |key| key.kind == kind).map(|key| &key.columns)
}

/// Writes a CREATE TABLE.
pub(crate) fn write_table(name: &str, table: &Table) -> Result<String, Refused> {
    // Primary and foreign keys of one column are written with that column.
    let is_inline = |key: &&Constraint| match (key.kind, &key.columns[..]) {
        (ConstraintKind::PrimaryKey, [own]) => table.columns.iter().any(|column| column.name == *own),
        (kind, columns) => kind == ConstraintKind::ForeignKey && columns.len() == 1,
    };
    let (inline, others): (Vec<_>, Vec<_>) = table.constraints.values().partition(is_inline);
    let columns = table.columns.iter().map(|column| write_column(column, &inline));
    let parts: Vec<String> = columns.chain(others.into_iter().map(write_constraint)).collect::<Result<_, _>>()?;
    if table.options.contains_key("clauses") || Options::of(table).is_virtual {
        return Err(refusal!(Unwritable(name, "clauses of its constraints")));
    }
    let options: Vec<&str> = table.options.keys().map(String::as_str).collect();
    Ok(format!("CREATE TABLE {} ({}) {}", quote(name), parts.join(", "), options.join(", ")).trim_end().to_owned())
}

/// A default, as it can stand after DEFAULT.
pub(crate) fn write_default(default: &str) -> String {
    let text = text::executable(default);
    let is_bare = is_constant(default) || text.to_lowercase().starts_with("current_") || text.starts_with('(');
    if is_bare { text.replace("- ", "-").replace("+ ", "+") } else { format!("({text})") }
}

/// A column's definition, with those of the `keys` that are on it.
pub(crate) fn write_column(column: &Column, keys: &[&Constraint]) -> Result<String, Refused> {
    let own = |kind| keys.iter().filter(move |key| key.kind == kind && includes(&key.columns, &column.name));
    let is_deferrable = |option: &String| option.contains("deferrable") || option.contains("initially");
    let (mut deferrable, others): (Vec<_>, Vec<_>) = column.options.iter().cloned().partition(is_deferrable);
    let mut parts = vec![quote(&column.name)];
    parts.extend((!column.data_type.is_empty()).then(|| text::executable(&column.data_type)));
    parts.extend(own(ConstraintKind::PrimaryKey).map(|_| "PRIMARY KEY".to_owned()));
    parts.extend(others.iter().find(|option| *option == "autoincrement").map(|option| option.to_uppercase()));
    parts.extend((!column.nullable).then(|| "NOT NULL".to_owned()));
    parts.extend(column.default.as_ref().map(|default| format!("DEFAULT {}", write_default(default))));
    parts.extend(column.generated.as_ref().map(|text| format!("GENERATED ALWAYS AS {}", text::executable(text))));
    for option in others.into_iter().filter(|option| option != "autoincrement" && option != "null") {
        if !option.starts_with("collate ") {
            return Err(refusal!(Unwritable(column.name, format!("`{option}`"))));
        }
        parts.push(option);
    }
    for key in own(ConstraintKind::ForeignKey) {
        parts.push(write_references(key)?);
    }
    // Introspection has them in alphabetical order, which is the order in which SQL wants them.
    deferrable.sort_unstable();
    Ok([parts, deferrable].concat().join(" "))
}

fn write_constraint(constraint: &Constraint) -> Result<String, Refused> {
    let columns = quoted_list(&constraint.columns);
    Ok(match constraint.kind {
        ConstraintKind::PrimaryKey => format!("PRIMARY KEY ({columns})"),
        ConstraintKind::Unique => format!("UNIQUE ({columns})"),
        ConstraintKind::Check => format!("CHECK {}", text::executable(&constraint.definition)),
        ConstraintKind::ForeignKey => format!("FOREIGN KEY ({columns}) {}", write_references(constraint)?),
        ConstraintKind::Exclusion => return Err(refusal!(Unwritable("a constraint", "exclusions"))),
    })
}

/// What a foreign key points at. It displays as the catalog has it.
pub(crate) struct References {
    pub(crate) parent: String,
    /// None for the parent's primary key.
    pub(crate) columns: Vec<String>,
    /// What follows `on update`.
    actions: String,
}

impl References {
    /// `None` for a constraint of another kind.
    pub(crate) fn of(constraint: &Constraint) -> Option<Self> {
        let (head, actions) = constraint.definition.strip_prefix("references ")?.rsplit_once(") on update ")?;
        let (parent, columns) = head.rsplit_once(" (")?;
        let columns = columns.split(", ").filter(|column| !column.is_empty()).map(str::to_owned).collect();
        Some(Self { parent: parent.to_owned(), columns, actions: actions.to_owned() })
    }

    pub(crate) fn all(table: &Table) -> impl Iterator<Item = Self> {
        table.constraints.values().filter_map(Self::of)
    }

    /// Changes the table's foreign keys that point at `parent`. Every constraint is then listed under its new description.
    pub(crate) fn edit(table: &mut Table, parent: &str, edit: impl Fn(&mut Self)) {
        for mut constraint in std::mem::take(&mut table.constraints).into_values() {
            if let Some(mut key) = Self::of(&constraint).filter(|key| key.is_at(parent)) {
                edit(&mut key);
                constraint.definition = key.to_string();
            }
            table.constraints.insert(constraint.describe(), constraint);
        }
    }

    pub(crate) fn is_at(&self, table: &str) -> bool {
        self.parent.eq_ignore_ascii_case(table)
    }
}

impl Display for References {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "references {} ({}) on update {}", self.parent, self.columns.join(", "), self.actions)
    }
}

fn write_references(constraint: &Constraint) -> Result<String, Refused> {
    let key = References::of(constraint).ok_or_else(|| refusal!(Unwritable(constraint.definition, "it")))?;
    let columns = if key.columns.is_empty() { String::new() } else { format!(" ({})", quoted_list(&key.columns)) };
    let actions = key.actions.split(" match ").next().unwrap_or_default().to_uppercase();
    Ok(format!("REFERENCES {}{columns} ON UPDATE {actions}", quote(&key.parent)))
}
