//! Column definitions: as they are written, as the catalog has them, and as statements say them again.

pub(crate) mod add_column;
pub(crate) mod change_column;
pub(crate) mod change_type;
pub(crate) mod conversion;
pub(crate) mod drop_column;
pub(crate) mod fill;
pub(crate) mod misfits;
pub(crate) mod redefinition;
pub(crate) mod rename_column;
pub(crate) mod shadow;
pub(crate) mod types;

use crate::catalog::column::generated_clause;
use crate::name::backquote as q;
use crate::rules::mysql::index::key::{ForeignKey, Key, KeyKind, PRIMARY};
use crate::rules::mysql::text;
use crate::rules::prelude::*;
use lockstep_sql::Kind;

/// Where a column comes to stand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Position {
    First,
    After(String),
}

/// A column as a statement writes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct New {
    pub(crate) name: String,
    /// As the server prints it.
    pub(crate) data_type: String,
    pub(crate) charset: Option<String>,
    pub(crate) collation: Option<String>,
    pub(crate) not_null: bool,
    /// As written; `NULL` is none.
    pub(crate) default: Option<String>,
    pub(crate) on_update: Option<String>,
    pub(crate) auto_increment: bool,
    pub(crate) unique: bool,
    pub(crate) primary: bool,
    /// A string of SQL.
    pub(crate) comment: Option<String>,
    /// Expression, and whether it is stored.
    pub(crate) generated: Option<(String, bool)>,
    pub(crate) check: Option<String>,
    pub(crate) references: Option<ForeignKey>,
    pub(crate) invisible: bool,
    pub(crate) srid: Option<String>,
    pub(crate) position: Option<Position>,
    pub(crate) is_json: bool,
    /// `BINARY`: the binary collation of its character set.
    pub(crate) is_binary: bool,
}

/// The name of a character set or collation, in lower case.
pub(crate) fn charset_name(reader: &mut Reader<'_>) -> Option<String> {
    reader.symbol("=");
    let text = reader.literal().map(|text| text::content(&text));
    text.or_else(|| reader.name()).map(|name| name.to_lowercase())
}

/// What may stand behind DEFAULT or ON UPDATE.
pub(crate) fn value(reader: &mut Reader<'_>) -> Option<String> {
    let mut all = *reader;
    let _ = reader.symbol("-") || reader.symbol("+");
    let first = reader.rest.first()?;
    reader.take_if(|token| !token.is_symbol("("));
    // b'0', _utf8'x'
    let is_prefixed = |next: &Token| first.kind == Kind::Word && next.kind == Kind::Text && next.gap.is_empty();
    if reader.take_if(is_prefixed).is_none() && reader.is_symbol("(") {
        reader.group()?;
    }
    Some(all.take(all.rest.len() - reader.rest.len()).text())
}

impl New {
    /// Reads a column: its name, its type, and the rest.
    pub(crate) fn read(engine: Engine, reader: &mut Reader<'_>) -> Option<Self> {
        let (name, is_national) = (reader.name()?, reader.word("national"));
        let written = reader.clone().name()?.to_lowercase();
        let mut new = Self { name, data_type: types::read(engine, reader)?, ..Self::default() };
        match written.as_str() {
            "json" => new.is_json = true,
            "serial" => (new.not_null, new.auto_increment, new.unique) = (true, true, true),
            "nchar" | "nvarchar" => new.charset = Some("utf8mb3".to_owned()),
            _ if is_national => new.charset = Some("utf8mb3".to_owned()),
            _ => {}
        }
        while !reader.is_empty() {
            new.read_attribute(reader)?;
        }
        new.not_null |= new.primary;
        Some(new)
    }

    fn read_attribute(&mut self, reader: &mut Reader<'_>) -> Option<()> {
        match text::keyword(reader)?.as_str() {
            "not" if reader.word("null") => self.not_null = true,
            "null" => self.not_null = false,
            "default" => self.default = Some(value(reader)?).filter(|value| !value.eq_ignore_ascii_case("null")),
            "on" if reader.word("update") => self.on_update = Some(value(reader)?),
            "auto_increment" => self.auto_increment = true,
            "unique" if reader.word("key") => self.unique = true,
            "unique" => self.unique = true,
            "primary" | "key" => self.primary = true,
            "comment" => self.comment = Some(reader.literal()?),
            "character" if reader.word("set") => self.charset = Some(charset_name(reader)?),
            "charset" => self.charset = Some(charset_name(reader)?),
            "collate" => self.collation = Some(charset_name(reader)?),
            "binary" => self.is_binary = true,
            "generated" if reader.word("always") && reader.is_word("as") => {}
            "as" => {
                let (expression, kept) = (reader.group()?, reader.one_of(&["stored", "persistent", "virtual"]));
                self.generated = Some((expression.text(), kept.is_some_and(|kept| kept != "virtual")));
            }
            // The name of a check or a reference is not kept.
            "constraint" => _ = reader.take(reader.find(&["check", "references"]).filter(|at| *at <= 1)?),
            "check" => self.check = Some(reader.group()?.text()),
            "references" => self.references = Some(ForeignKey::read_target(reader, vec![self.name.clone()])?),
            word @ ("invisible" | "visible") => self.invisible = word == "invisible",
            "srid" => self.srid = Some(value(reader)?),
            "first" => self.position = Some(Position::First),
            "after" => self.position = Some(Position::After(reader.name()?)),
            "column_format" | "storage" => _ = reader.name()?,
            _ => return None,
        }
        Some(())
    }

    /// A column of the catalog as a statement writes it. Its comment is not known.
    pub(crate) fn of(column: &Column) -> Self {
        let (attributes, is_json) = (Attributes::of(column), is_json(column));
        let inner = |check: &str| Reader::new(&text::tokens(check)).group().map_or(check.to_owned(), Reader::text);
        Self {
            is_json,
            name: column.name.clone(),
            data_type: column.data_type.clone(),
            collation: attributes.collation.filter(|_| !is_json).map(str::to_owned),
            not_null: !column.nullable,
            default: column.default.as_deref().map(in_brackets),
            on_update: attributes.on_update.map(str::to_owned),
            auto_increment: attributes.auto_increment,
            generated: attributes.generated.map(|(expression, stored)| (expression.to_owned(), stored)),
            check: attributes.check.filter(|_| !is_json).map(inner),
            invisible: attributes.invisible,
            srid: attributes.srid.map(str::to_owned),
            ..Self::default()
        }
    }

    /// The same with the default as the server printed it, and no NOT NULL where it is computed: for a statement that restores it.
    pub(crate) fn exactly(column: &Column) -> Self {
        let not_null = !column.nullable && column.generated.is_none();
        Self { not_null, default: column.default.clone(), ..Self::of(column) }
    }

    /// What stands behind the column's name in a statement. Keys and references are statements of their own.
    fn definition(&self) -> String {
        let null = if self.not_null { Some("NOT NULL") } else { self.generated.is_none().then_some("NULL") };
        let parts = [
            Some(if self.is_json { "json".to_owned() } else { self.data_type.clone() }),
            self.charset.as_ref().filter(|_| !self.is_json).map(|charset| format!("CHARACTER SET {charset}")),
            self.is_binary.then(|| "BINARY".to_owned()),
            self.collation.as_ref().map(|collation| format!("COLLATE {collation}")),
            self.generated.clone().map(generated_clause),
            null.map(str::to_owned),
            self.srid.as_ref().map(|srid| format!("SRID {srid}")),
            self.default.as_ref().map(|default| format!("DEFAULT {default}")),
            self.on_update.as_ref().map(|value| format!("ON UPDATE {value}")),
            self.auto_increment.then(|| "AUTO_INCREMENT".to_owned()),
            self.invisible.then(|| "INVISIBLE".to_owned()),
            self.comment.as_ref().map(|comment| format!("COMMENT {comment}")),
            self.check.as_ref().map(|check| format!("CHECK ({check})")),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    /// What follows the definition: the column's position.
    fn place(&self) -> String {
        match &self.position {
            Some(Position::First) => " FIRST".to_owned(),
            Some(Position::After(column)) => format!(" AFTER {}", q(column)),
            None => String::new(),
        }
    }

    /// The clause that adds it.
    pub(crate) fn adding(&self) -> String {
        format!("ADD COLUMN {} {}{}", q(&self.name), self.definition(), self.place())
    }

    /// The clause that gives it this definition, and leaves it where it is.
    pub(crate) fn modifying(&self) -> String {
        format!("MODIFY COLUMN {} {}", q(&self.name), self.definition())
    }

    /// The same, with its position.
    pub(crate) fn moving(&self) -> String {
        self.modifying() + &self.place()
    }

    /// The clause that gives the column `from` this name, definition and position.
    pub(crate) fn changing(&self, from: &str) -> String {
        format!("CHANGE COLUMN {} {} {}{}", q(from), q(&self.name), self.definition(), self.place())
    }

    /// The keys that its definition asks for.
    pub(crate) fn keys(&self) -> impl Iterator<Item = Key> {
        let on_it = |kind, name| Key::on(kind, name, std::slice::from_ref(&self.name));
        let primary = self.primary.then(|| on_it(KeyKind::Primary, PRIMARY));
        primary.into_iter().chain(self.unique.then(|| on_it(KeyKind::Unique, "")))
    }

    /// Without keys and references, which are steps of their own.
    pub(crate) fn without_keys(&self) -> Self {
        Self { unique: false, primary: false, references: None, ..self.clone() }
    }

    /// As the catalog has it. `table_collation` is not repeated.
    pub(crate) fn in_catalog(&self, engine: Engine, table_collation: Option<&str>) -> Column {
        let printed = |value: &str| types::printed_default(engine, &self.data_type, value);
        let (collation, check) = match self.is_json && engine == Engine::Mariadb {
            true => (Some("utf8mb4_bin".to_owned()), Some(format!("json_valid({})", q(&self.name)))),
            false => (self.chosen_collation(engine, table_collation), self.check.clone()),
        };
        let on_update = self.on_update.as_deref().map(|value| printed(value).unwrap_or_default().to_lowercase());
        let options = [
            self.auto_increment.then(|| "auto_increment".to_owned()),
            on_update.map(|value| format!("on update {value}")),
            collation.filter(|name| Some(name.as_str()) != table_collation).map(|name| format!("collate {name}")),
            self.invisible.then(|| "invisible".to_owned()),
            self.srid.as_ref().map(|srid| format!("srid {srid}")),
            check.map(|check| format!("check ({check})")),
        ];
        let kept = |stored: bool| if stored { "stored" } else { "virtual" };
        Column {
            name: self.name.clone(),
            data_type: self.data_type.clone(),
            nullable: !self.not_null,
            default: self.default.as_deref().and_then(printed),
            generated: self.generated.as_ref().map(|(text, stored)| format!("{text} {}", kept(*stored))),
            options: options.into_iter().flatten().collect(),
        }
    }

    /// The collation that is written, or that of the character set that is.
    fn chosen_collation(&self, engine: Engine, table_collation: Option<&str>) -> Option<String> {
        let charset = self.charset.as_deref();
        let binary = || format!("{}_bin", charset_of(charset.or(table_collation).unwrap_or("utf8mb4")));
        let written = self.collation.clone().or_else(|| self.is_binary.then(binary));
        let chosen = written.or_else(|| charset.map(|name| default_collation(engine, name)));
        chosen.filter(|_| types::is_text(&self.data_type))
    }
}

/// The collation that a character set has when none is written, on MySQL and on MariaDB 10.5 and 10.11.
pub(crate) fn default_collation(engine: Engine, charset: &str) -> String {
    match charset {
        "utf8mb4" if engine == Engine::Mysql => "utf8mb4_0900_ai_ci".to_owned(),
        "utf8" | "utf8mb3" => "utf8mb3_general_ci".to_owned(),
        "latin1" => "latin1_swedish_ci".to_owned(),
        "binary" => "binary".to_owned(),
        other => format!("{other}_general_ci"),
    }
}

/// The character set of a collation.
pub(crate) fn charset_of(collation: &str) -> &str {
    let charset = collation.split('_').next().unwrap_or(collation);
    if charset == "utf8" { "utf8mb3" } else { charset }
}

/// A collation and its character set, as a statement writes them.
pub(crate) fn with_charset(collation: &str) -> String {
    format!("CHARACTER SET {} COLLATE {collation}", charset_of(collation))
}

/// Bytes of a character, at most.
pub(crate) fn bytes_max(charset: &str) -> u32 {
    match charset {
        "latin1" | "ascii" | "binary" | "latin2" | "cp1251" | "cp1250" | "koi8r" => 1,
        "utf8" | "utf8mb3" => 3,
        "ucs2" | "gbk" | "sjis" | "big5" => 2,
        _ => 4,
    }
}

/// The clause that gives a column its default. MySQL takes the present time in a column's definition only; in brackets it would be another
/// default.
pub(crate) fn set_default(engine: Engine, new: &New, default: &str) -> String {
    if engine == Engine::Mysql && types::is_now(default) {
        return New { default: Some(default.to_owned()), ..new.clone() }.modifying();
    }
    defaulting(&new.name, Some(&in_brackets(default)))
}

/// The clause that sets a default as it is written, or drops it.
pub(crate) fn defaulting(column: &str, default: Option<&str>) -> String {
    let change = default.map_or("DROP DEFAULT".to_owned(), |default| format!("SET DEFAULT {default}"));
    format!("ALTER COLUMN {} {change}", q(column))
}

/// True for what MariaDB makes of `json`. Said in other words it is another type to the server.
pub(crate) fn is_json(column: &Column) -> bool {
    column.data_type == "longtext"
        && Attributes::of(column).collation == Some("utf8mb4_bin")
        && Attributes::of(column).check.is_some_and(|check| check == format!("(json_valid({}))", q(&column.name)))
}

/// The present time as MySQL prints it.
pub(crate) const MYSQL_NOW: &str = "CURRENT_TIMESTAMP";

/// An expression stands in brackets; a literal need not, and the present time must not.
pub(crate) fn in_brackets(default: &str) -> String {
    let is_now = default.starts_with(MYSQL_NOW) || default.starts_with("current_timestamp(");
    let is_expression = default.contains('(') && !default.starts_with(['\'', '(']) && !is_now;
    if is_expression { format!("({default})") } else { default.to_owned() }
}
