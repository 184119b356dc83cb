//! A table's definition, read from its text, and written again.

use crate::name::{quote, quoted_list};
use crate::rules::prelude::*;
use crate::rules::sqlite::text::{self, includes, names_of, render};
use lockstep_core::schema::ConstraintKind::{Check, ForeignKey, PrimaryKey, Unique};
use lockstep_sql::Kind;

/// Words that end the type of a column.
const AFTER_TYPE: &str = "constraint primary not null unique check default collate references generated as on";

/// Reads what follows the name in CREATE TABLE.
pub(crate) fn read_table(mut reader: Reader<'_>) -> Option<Table> {
    let mut table = Table::default();
    for item in reader.group()?.items() {
        if item.find(&["constraint", "primary", "unique", "check", "foreign"]) != Some(0) {
            read_column(item, &mut table)?;
            continue;
        }
        // Constraints need no comma between them.
        let mut rest = item;
        while !rest.is_empty() {
            if read_option(&mut rest).is_some() {
                table.options.insert("clauses".to_owned(), render(item.rest));
            } else {
                read_constraint(&mut rest, None, &mut table)?;
            }
        }
    }
    table.options.extend(reader.items().iter().map(|option| (render(option.rest).to_lowercase(), String::new())));
    if table.options.contains_key("without rowid") {
        let key = primary_key(&table).cloned().unwrap_or_default();
        table.columns.iter_mut().for_each(|column| column.nullable &= !includes(&key, &column.name));
    }
    Some(table)
}

/// Adds a column to the table, with its own constraints, and returns it.
pub(crate) fn read_column(mut reader: Reader<'_>, table: &mut Table) -> Option<Column> {
    let name = reader.name()?;
    let data_type = render(reader.take_until(&Vec::from_iter(AFTER_TYPE.split(' '))).rest).to_lowercase();
    let mut column =
        Column { name, data_type, nullable: true, default: None, generated: None, options: Vec::new() };
    while !reader.is_empty() {
        if reader.word("not null") {
            column.nullable = false;
        } else if reader.word("default") {
            column.default = Some(read_expression(&mut reader).or_else(|| read_value(&mut reader))?);
        } else if reader.word("collate") {
            column.options.push(format!("collate {}", reader.name()?));
        } else if reader.word("generated always as") || reader.word("as") {
            let (expression, kept) = (read_expression(&mut reader)?, reader.one_of(&["stored", "virtual"]));
            column.generated = Some(format!("{expression} {}", kept.unwrap_or("virtual")));
        } else if let Some(option) = read_option(&mut reader) {
            column.options.push(option);
        } else {
            read_constraint(&mut reader, Some(&column.name), table)?;
        }
    }
    table.columns.push(column.clone());
    Some(column)
}

/// Adds a constraint to the table, or skips the name before one. `own` is the column in whose definition it stands.
fn read_constraint(reader: &mut Reader<'_>, own: Option<&String>, table: &mut Table) -> Option<()> {
    let start = reader.rest;
    let columns =
        |reader: &mut Reader<'_>| own.map(|own| vec![own.clone()]).or_else(|| reader.group().map(names_of));
    let (kind, columns, definition) =
        match reader.one_of(&["constraint", "primary key", "unique", "check", "foreign key"]) {
            Some("constraint") => return reader.name().map(drop),
            Some("primary key") => (PrimaryKey, columns(reader)?, String::new()),
            Some("unique") => (Unique, columns(reader)?, String::new()),
            Some("check") => (Check, Vec::new(), read_expression(reader)?),
            _ => (ForeignKey, columns(reader)?, References::read(reader)?.definition()),
        };
    reader.one_of(&["asc", "desc"]);
    let written = &start[..start.len() - reader.rest.len()];
    let says = |word| written.windows(2).any(|pair| pair[0].kind != Kind::Symbol && pair[1].is_word(word));
    if matches!(kind, PrimaryKey | Unique) && (says("collate") || says("desc")) {
        table.options.insert("clauses".to_owned(), render(written));
    }
    for column in table.columns.iter_mut().filter(|one| says("autoincrement") && includes(&columns, &one.name)) {
        column.options.push("autoincrement".to_owned());
    }
    let constraint = Constraint { kind, columns, definition };
    table.constraints.insert(constraint.describe(), constraint);
    Some(())
}

fn read_option(reader: &mut Reader<'_>) -> Option<String> {
    let option = reader.one_of(&["null", "autoincrement", "on conflict", "deferrable", "not deferrable"])?;
    let when = reader.one_of(&["initially deferred", "initially immediate"]);
    let detail = when.or_else(|| reader.one_of(&["rollback", "abort", "fail", "ignore", "replace"]));
    Some(detail.map_or_else(|| option.to_owned(), |detail| format!("{option} {detail}")))
}

/// An expression, with its brackets.
fn read_expression(reader: &mut Reader<'_>) -> Option<String> {
    Some(format!("({})", render(reader.group()?.rest)))
}

/// A literal or a word, with its sign.
fn read_value(reader: &mut Reader<'_>) -> Option<String> {
    let sign = ["-", "+"].into_iter().find(|sign| reader.symbol(sign)).unwrap_or_default();
    (!reader.is_empty()).then(|| format!("{sign}{}", render(reader.take(1).rest)))
}

/// True when `ALTER TABLE ADD COLUMN` takes it as a default for rows that are there.
pub(crate) fn is_constant(default: &str) -> bool {
    let tokens = text::tokens(default);
    let mut reader = Reader::new(&tokens);
    let mut value = reader.group().filter(|_| reader.is_empty()).unwrap_or(Reader::new(&tokens));
    read_value(&mut value).is_some_and(|value| !is_clock(&value)) && value.is_empty()
}

/// True for CURRENT_TIMESTAMP and its kin.
pub(crate) fn is_clock(default: &str) -> bool {
    default.to_lowercase().starts_with("current_")
}

/// True when an INSERT must give the column a value.
pub(crate) fn is_mandatory(column: &Column) -> bool {
    !column.nullable && column.default.is_none() && column.generated.is_none()
}

/// True for an `INTEGER PRIMARY KEY`, which is never NULL.
pub(crate) fn is_row_id(table: &Table, column: &Column) -> bool {
    column.data_type == "integer"
        && primary_key(table).is_some_and(|key| key.len() == 1 && includes(key, &column.name))
}

/// The table's column of this name.
pub(crate) fn column_of<'a>(table: &'a Table, name: &str) -> Option<&'a Column> {
    table.columns.iter().find(|known| known.name.eq_ignore_ascii_case(name))
}

pub(crate) fn primary_key(table: &Table) -> Option<&Vec<String>> {
    keys(table, PrimaryKey).next()
}

/// The columns of each constraint of a kind.
pub(crate) fn keys(table: &Table, kind: ConstraintKind) -> impl Iterator<Item = &Vec<String>> {
    table.constraints.values().filter(move |key| key.kind == kind).map(|key| &key.columns)
}

/// Writes a CREATE TABLE.
pub(crate) fn write_table(name: &str, table: &Table) -> Result<String, Refused> {
    // Keys and checks of one column are written with that column: otherwise SQLite could not drop it.
    let is_inline = |key: &&Constraint| match (key.kind, &key.columns[..]) {
        (PrimaryKey, [own]) => table.columns.iter().any(|column| column.name == *own),
        (Check, _) => table.columns.iter().filter(|column| text::uses(&key.definition, &column.name)).count() == 1,
        (kind, columns) => kind == ForeignKey && columns.len() == 1,
    };
    let (inline, others): (Vec<_>, Vec<_>) = table.constraints.values().partition(is_inline);
    let columns = table.columns.iter().map(|column| write_column(column, &inline));
    let parts: Vec<String> = columns.chain(others.into_iter().map(write_constraint)).collect::<Result<_, _>>()?;
    if let Some(text) = table.options.get("clauses").or_else(|| table.options.get("virtual")) {
        return Err(refusal!(Unwritable(text::executable(text))));
    }
    let options: Vec<&str> = table.options.keys().map(String::as_str).collect();
    Ok(format!("CREATE TABLE {} ({}) {}", quote(name), parts.join(", "), options.join(", ")).trim_end().to_owned())
}

/// What a column gets unless it is given a value, as it can stand after DEFAULT.
pub(crate) fn default_of(column: &Column) -> String {
    let text = text::executable(column.default.as_deref().unwrap_or("NULL"));
    match is_constant(&text) {
        true if text.starts_with(['-', '+']) => text.replacen(' ', "", 1),
        false if !is_clock(&text) && !text.starts_with('(') => format!("({text})"),
        _ => text,
    }
}

/// A column's definition, with those of the `keys` that are on it.
pub(crate) fn write_column(column: &Column, keys: &[&Constraint]) -> Result<String, Refused> {
    let own = |kind| keys.iter().filter(move |key| key.kind == kind && includes(&key.columns, &column.name));
    let is_deferrable = |option: &String| option.contains("deferrable") || option.contains("initially");
    let (mut deferrable, others): (Vec<_>, Vec<_>) = column.options.iter().cloned().partition(is_deferrable);
    let mut parts = vec![quote(&column.name)];
    parts.extend((!column.data_type.is_empty()).then(|| text::executable(&column.data_type)));
    parts.extend(own(PrimaryKey).map(|_| "PRIMARY KEY".to_owned()));
    parts.extend(others.iter().find(|option| *option == "autoincrement").map(|option| option.to_uppercase()));
    parts.extend((!column.nullable).then(|| "NOT NULL".to_owned()));
    parts.extend(column.default.as_ref().map(|_| format!("DEFAULT {}", default_of(column))));
    parts.extend(column.generated.as_ref().map(|text| format!("GENERATED ALWAYS AS {}", text::executable(text))));
    for option in others.into_iter().filter(|option| option != "autoincrement" && option != "null") {
        if !option.starts_with("collate ") {
            return Err(refusal!(Unwritable(format!("{} {option}", column.name))));
        }
        parts.push(option);
    }
    for check in keys.iter().filter(|key| key.kind == Check && text::uses(&key.definition, &column.name)) {
        parts.push(write_constraint(check)?);
    }
    for key in own(ForeignKey) {
        parts.push(write_references(key)?);
    }
    // Introspection has them in alphabetical order, which is the order in which SQL wants them.
    deferrable.sort_unstable();
    Ok([parts, deferrable].concat().join(" "))
}

fn write_constraint(constraint: &Constraint) -> Result<String, Refused> {
    let columns = quoted_list(&constraint.columns);
    Ok(match constraint.kind {
        PrimaryKey => format!("PRIMARY KEY ({columns})"),
        Unique => format!("UNIQUE ({columns})"),
        Check => format!("CHECK {}", text::executable(&constraint.definition)),
        _ => format!("FOREIGN KEY ({columns}) {}", write_references(constraint)?),
    })
}

/// What a foreign key points at.
pub(crate) struct References {
    pub(crate) parent: String,
    /// None for the parent's primary key.
    pub(crate) columns: Vec<String>,
    /// What follows `on update`.
    actions: String,
}

impl References {
    /// Reads the clause REFERENCES.
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        reader.expect("references").ok()?;
        let (parent, columns) = (reader.name()?, reader.group().map(names_of).unwrap_or_default());
        let (mut update, mut delete) = ("no action", "no action");
        while let Some(clause) = reader.one_of(&["on update", "on delete", "match"]) {
            match (clause, reader.one_of(&["set null", "set default", "no action", "cascade", "restrict"])) {
                ("on update", action) => update = action?,
                ("on delete", action) => delete = action?,
                _ => drop(reader.name()?),
            }
        }
        Some(Self { parent, columns, actions: format!("{update} on delete {delete} match none") })
    }

    /// As the catalog has it.
    fn definition(&self) -> String {
        format!("references {} ({}) on update {}", self.parent, self.columns.join(", "), self.actions)
    }

    /// `None` for a constraint of another kind.
    fn of(constraint: &Constraint) -> Option<Self> {
        let (head, actions) = constraint.definition.strip_prefix("references ")?.rsplit_once(") on update ")?;
        let (parent, columns) = head.rsplit_once(" (")?;
        let columns = columns.split(", ").filter(|column| !column.is_empty()).map(str::to_owned).collect();
        Some(Self { parent: parent.to_owned(), columns, actions: actions.to_owned() })
    }

    /// The foreign keys that point at a table, its own too, each with the table that has it.
    pub(crate) fn to<'a>(
        catalog: &'a Catalog,
        parent: &str,
    ) -> impl Iterator<Item = (&'a String, &'a Constraint, Self)> {
        let tables = catalog.schema.tables.iter();
        let all = tables.flat_map(|(name, table)| table.constraints.values().map(move |key| (name, key)));
        let foreign = all.filter_map(|(name, key)| Some((name, key, Self::of(key)?)));
        foreign.filter(move |(.., key)| key.parent.eq_ignore_ascii_case(parent))
    }

    /// Changes the table's foreign keys that point at `parent`. Every constraint is then listed under its new description.
    pub(crate) fn edit(table: &mut Table, parent: &str, edit: impl Fn(&mut Self)) {
        for mut constraint in std::mem::take(&mut table.constraints).into_values() {
            if let Some(mut key) = Self::of(&constraint).filter(|key| key.parent.eq_ignore_ascii_case(parent)) {
                edit(&mut key);
                constraint.definition = key.definition();
            }
            table.constraints.insert(constraint.describe(), constraint);
        }
    }
}

fn write_references(constraint: &Constraint) -> Result<String, Refused> {
    let key = References::of(constraint).ok_or_else(|| refusal!(Unwritable(constraint.definition)))?;
    let columns = if key.columns.is_empty() { String::new() } else { format!(" ({})", quoted_list(&key.columns)) };
    let actions = key.actions.split(" match ").next().unwrap_or_default().to_uppercase();
    Ok(format!("REFERENCES {}{columns} ON UPDATE {actions}", quote(&key.parent)))
}

/// What follows the table in CREATE INDEX.
pub(crate) struct IndexKey<'a> {
    /// Without ASC and DESC.
    pub(crate) terms: Vec<&'a [Token]>,
    /// What follows WHERE.
    condition: Option<Reader<'a>>,
}

impl<'a> IndexKey<'a> {
    pub(crate) fn read(mut reader: Reader<'a>) -> Option<Self> {
        let terms = reader.group()?.items().into_iter().map(|term| match term.rest {
            [term @ .., order] if order.is_word("asc") || order.is_word("desc") => term,
            term => term,
        });
        let condition = if reader.is_empty() { None } else { Some(reader.after("where")?) };
        Some(Self { terms: terms.collect(), condition })
    }

    /// A condition: the row is in the index, and `test` holds for each term.
    pub(crate) fn rows_where(&self, test: impl Fn(&[Token]) -> String) -> String {
        let condition = self.condition.map(|condition| format!(" AND ({})", render(condition.rest)));
        joined(&self.terms, " AND ", |term| test(term)) + &condition.unwrap_or_default()
    }
}

/// What a column converts values to. SQLite's manual has the rules under "type affinity".
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Affinity {
    Integer,
    Text,
    Blob,
    Real,
    Numeric,
}

impl Affinity {
    pub(crate) fn of(column: &Column) -> Self {
        let name = column.data_type.to_lowercase();
        let has = |words: &[&str]| words.iter().any(|word| name.contains(word));
        match () {
            () if has(&["int"]) => Self::Integer,
            () if has(&["char", "clob", "text"]) => Self::Text,
            () if has(&["blob"]) || name.is_empty() => Self::Blob,
            () if has(&["real", "floa", "doub"]) => Self::Real,
            () => Self::Numeric,
        }
    }
}

/// What makes a table's indexes and triggers.
pub(crate) fn belongings(table: &Table) -> Vec<String> {
    let indexes = table.indexes.iter().map(|(name, index)| text::definition_of(name, &index.definition));
    indexes.chain(table.triggers.iter().map(|(name, trigger)| text::definition_of(name, trigger))).collect()
}
