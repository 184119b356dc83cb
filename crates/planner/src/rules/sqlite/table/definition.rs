//! A table's definition, read from its text, and written again.

use crate::catalog::table::Options;
use crate::name::quote;
use crate::rules::reader::{Lexeme, find_word, items};
use crate::rules::sqlite::text::{self, Reader, Token, includes, names_of, quoted_list, render};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use std::collections::BTreeMap;
use std::fmt::{self, Display};

/// What stands after the name of a column.
pub(crate) struct ColumnRead {
    pub(crate) column: Column,
    /// Those that stand at the column: PRIMARY KEY, UNIQUE, REFERENCES, CHECK.
    pub(crate) constraints: Vec<Constraint>,
}

impl ColumnRead {
    pub(crate) fn has(&self, kind: ConstraintKind) -> bool {
        self.constraints.iter().any(|constraint| constraint.kind == kind)
    }
}

/// Words that end the type of a column.
const AFTER_TYPE: [&str; 12] = [
    "constraint",
    "primary",
    "not",
    "null",
    "unique",
    "check",
    "default",
    "collate",
    "references",
    "generated",
    "as",
    "on",
];

/// Reads what stands between the brackets of a CREATE TABLE, and after them.
pub(crate) fn read_table(body: &[Token], after: &[Token]) -> Option<Table> {
    const TABLE_CONSTRAINTS: [&str; 5] = ["constraint", "primary", "unique", "check", "foreign"];
    let mut table = Table::default();
    for item in items(body) {
        // A quoted word is a name.
        if TABLE_CONSTRAINTS.iter().any(|word| item.first().is_some_and(|first| first.is_word(word))) {
            for constraint in read_constraint(item, &mut table)? {
                table.constraints.insert(constraint.describe(), constraint);
            }
        } else {
            let read = read_column(item)?;
            for constraint in read.constraints {
                table.constraints.insert(constraint.describe(), constraint);
            }
            table.columns.push(read.column);
        }
    }
    for option in items(after) {
        if !option.is_empty() {
            table.options.insert(render(option).to_lowercase(), String::new());
        }
    }
    let without_rowid = table.options.contains_key("without rowid");
    for constraint in table.constraints.values().filter(|_| without_rowid) {
        if constraint.kind == ConstraintKind::PrimaryKey {
            for column in table.columns.iter_mut().filter(|column| includes(&constraint.columns, &column.name)) {
                column.nullable = false;
            }
        }
    }
    Some(table)
}

/// Reads a column: its name, its type, what it must be.
pub(crate) fn read_column(item: &[Token]) -> Option<ColumnRead> {
    let mut reader = Reader::new(item);
    let name = reader.name()?;
    let type_length = find_word(reader.rest, &AFTER_TYPE).unwrap_or(reader.rest.len());
    let data_type = render(&reader.rest[..type_length]).to_lowercase();
    reader.rest = &reader.rest[type_length..];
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
        let _ = reader.word("asc") || reader.word("desc");
        read.constraints.push(constraint(ConstraintKind::PrimaryKey, own(), String::new()));
    } else if reader.words(&["not", "null"]) {
        read.column.nullable = false;
    } else if reader.word("unique") {
        read.constraints.push(constraint(ConstraintKind::Unique, own(), String::new()));
    } else if reader.word("check") {
        let condition = format!("({})", render(reader.bracketed()?));
        read.constraints.push(constraint(ConstraintKind::Check, Vec::new(), condition));
    } else if reader.word("default") {
        read.column.default = Some(read_default(reader)?);
    } else if reader.word("collate") {
        read.column.options.push(format!("collate {}", reader.name()?));
    } else if reader.word("references") {
        let definition = read_references(reader)?;
        read.constraints.push(constraint(ConstraintKind::ForeignKey, own(), definition));
    } else if reader.words(&["generated", "always"]) || reader.word("as") {
        let _ = reader.word("as");
        let expression = render(reader.bracketed()?);
        let kept = if reader.word("stored") { "stored" } else { "virtual" };
        let _ = reader.word("virtual");
        read.column.generated = Some(format!("({expression}) {kept}"));
    } else {
        read.column.options.push(read_option(reader)?);
    }
    Some(())
}

fn read_option(reader: &mut Reader<'_>) -> Option<String> {
    const OPTIONS: [&[&str]; 7] = [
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
    if reader.word("null") {
        return Some("null".to_owned());
    }
    OPTIONS.iter().find(|words| reader.words(words)).map(|words| words.join(" "))
}

fn read_default(reader: &mut Reader<'_>) -> Option<String> {
    if let Some(expression) = reader.bracketed() {
        return Some(format!("({})", render(expression)));
    }
    let length = 1 + usize::from(reader.rest.first()?.is_symbol("-") || reader.rest.first()?.is_symbol("+"));
    let value = reader.rest.get(..length)?;
    reader.rest = &reader.rest[length..];
    Some(value.iter().map(|token| render(std::slice::from_ref(token))).collect())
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

fn read_constraint(item: &[Token], table: &mut Table) -> Option<Vec<Constraint>> {
    let mut reader = Reader::new(item);
    let mut read = Vec::new();
    while !reader.is_empty() {
        if reader.word("constraint") {
            reader.name()?;
        } else if reader.words(&["primary", "key"]) {
            read.push(constraint(ConstraintKind::PrimaryKey, names_of(reader.bracketed()?), String::new()));
        } else if reader.word("unique") {
            read.push(constraint(ConstraintKind::Unique, names_of(reader.bracketed()?), String::new()));
        } else if reader.word("check") {
            let condition = format!("({})", render(reader.bracketed()?));
            read.push(constraint(ConstraintKind::Check, Vec::new(), condition));
        } else if reader.words(&["foreign", "key"]) {
            let columns = names_of(reader.bracketed()?);
            let definition = if reader.word("references") { read_references(&mut reader)? } else { return None };
            read.push(constraint(ConstraintKind::ForeignKey, columns, definition));
        } else {
            read_option(&mut reader)?;
            table.options.insert("clauses".to_owned(), render(item));
        }
    }
    Some(read)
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
    let is_filled = |constraint: &&Constraint| {
        let mut columns = table.columns.iter().filter(|column| includes(&constraint.columns, &column.name));
        columns.all(|column| !column.nullable)
    };
    let of = |kind: ConstraintKind| table.constraints.values().filter(move |constraint| constraint.kind == kind);
    of(ConstraintKind::PrimaryKey)
        .next()
        .or_else(|| of(ConstraintKind::Unique).find(is_filled))
        .map(|constraint| constraint.columns.clone())
}

/// Writes a CREATE TABLE.
pub(crate) fn write_table(name: &str, table: &Table) -> Result<String, Refused> {
    let by_column: BTreeMap<&str, &Column> =
        table.columns.iter().map(|column| (column.name.as_str(), column)).collect();
    let is_alone = |constraint: &&Constraint| {
        constraint.kind == ConstraintKind::PrimaryKey
            && constraint.columns.len() == 1
            && by_column.contains_key(constraint.columns[0].as_str())
    };
    let primary = table.constraints.values().find(is_alone);
    let mut parts: Vec<String> = Vec::new();
    for column in &table.columns {
        let is_primary =
            primary.is_some_and(|constraint| constraint.columns[0].eq_ignore_ascii_case(&column.name));
        parts.push(write_column(column, is_primary, &foreign_of(table, &column.name))?);
    }
    for constraint in table.constraints.values() {
        let is_written = primary == Some(constraint)
            || (constraint.kind == ConstraintKind::ForeignKey && constraint.columns.len() == 1);
        if !is_written {
            parts.push(write_constraint(constraint)?);
        }
    }
    if table.options.contains_key("clauses") || Options::of(table).is_virtual {
        return Err(refusal!(Unwritable(name, "clauses of its constraints")));
    }
    let options: Vec<&str> = table.options.keys().map(String::as_str).collect();
    Ok(format!("CREATE TABLE {} ({}) {}", quote(name), parts.join(", "), options.join(", ")).trim_end().to_owned())
}

fn foreign_of<'a>(table: &'a Table, column: &str) -> Vec<&'a Constraint> {
    let is_own = |constraint: &&Constraint| {
        constraint.kind == ConstraintKind::ForeignKey
            && constraint.columns.len() == 1
            && constraint.columns[0].eq_ignore_ascii_case(column)
    };
    table.constraints.values().filter(is_own).collect()
}

/// A default, as it can stand after DEFAULT.
pub(crate) fn write_default(default: &str) -> String {
    let text = text::executable(default);
    let is_bare = is_constant(default) || text.to_lowercase().starts_with("current_") || text.starts_with('(');
    if is_bare { text.replace("- ", "-").replace("+ ", "+") } else { format!("({text})") }
}

pub(crate) fn write_column(column: &Column, is_primary: bool, foreign: &[&Constraint]) -> Result<String, Refused> {
    let mut parts = vec![quote(&column.name)];
    if !column.data_type.is_empty() {
        parts.push(text::executable(&column.data_type));
    }
    let (deferrable, others): (Vec<&String>, Vec<&String>) =
        column.options.iter().partition(|option| option.contains("deferrable") || option.contains("initially"));
    if is_primary {
        parts.push("PRIMARY KEY".to_owned());
    }
    if others.iter().any(|option| *option == "autoincrement") {
        parts.push("AUTOINCREMENT".to_owned());
    }
    if !column.nullable {
        parts.push("NOT NULL".to_owned());
    }
    parts.extend(column.default.as_ref().map(|default| format!("DEFAULT {}", write_default(default))));
    parts.extend(column.generated.as_ref().map(|text| format!("GENERATED ALWAYS AS {}", text::executable(text))));
    for option in others.iter().filter(|option| **option != "autoincrement" && **option != "null") {
        if !option.starts_with("collate ") {
            return Err(refusal!(Unwritable(column.name, format!("`{option}`"))));
        }
        parts.push((*option).clone());
    }
    for constraint in foreign {
        parts.push(write_references(constraint)?);
    }
    if !deferrable.is_empty() {
        let mut words: Vec<&str> = deferrable.iter().map(|option| option.as_str()).collect();
        // Introspection has them in alphabetical order, which is the order in which SQL wants them.
        words.sort_unstable();
        parts.push(words.join(" "));
    }
    Ok(parts.join(" "))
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
