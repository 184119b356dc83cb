//! Column definitions: as they are written, as the catalog has them, and as statements say them again.

pub(crate) mod add_column;
pub(crate) mod change_column;
pub(crate) mod change_type;
pub(crate) mod conversion;
pub(crate) mod drop_column;
pub(crate) mod fill;
pub(crate) mod rename_column;
pub(crate) mod shadow;
pub(crate) mod types;

use crate::catalog::column::generated_clause;
use crate::name::backquote as q;
use crate::rules::mysql::index::key::{self, ForeignKey, Key, KeyKind};
use crate::rules::mysql::text::{self, Kind, Reader};
use crate::rules::prelude::*;
use crate::rules::reader::Lexeme;

/// Where a column comes to stand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Position {
    First,
    After(String),
}

impl Position {
    /// With a space before it.
    pub(crate) fn sql(&self) -> String {
        match self {
            Self::First => " FIRST".to_owned(),
            Self::After(column) => format!(" AFTER {}", q(column)),
        }
    }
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

/// Reads a column: its name, its type, and the rest.
pub(crate) fn read(engine: Engine, reader: &mut Reader<'_>) -> Option<New> {
    let name = reader.name()?;
    let is_national = reader.word("national");
    let written = reader.clone().name()?.to_lowercase();
    let mut new =
        New { name, data_type: types::read(engine, reader)?, is_json: written == "json", ..New::default() };
    if written == "serial" {
        (new.not_null, new.auto_increment, new.unique) = (true, true, true);
    }
    if is_national || ["nchar", "nvarchar"].contains(&written.as_str()) {
        new.charset = Some("utf8mb3".to_owned());
    }
    while !reader.is_empty() {
        attribute(reader, &mut new)?;
    }
    new.not_null |= new.primary;
    Some(new)
}

fn attribute(reader: &mut Reader<'_>, new: &mut New) -> Option<()> {
    if reader.words(&["not", "null"]) {
        new.not_null = true;
    } else if reader.word("null") {
        new.not_null = false;
    } else if reader.word("default") {
        new.default = Some(value(reader)?).filter(|value| !value.eq_ignore_ascii_case("null"));
    } else if reader.words(&["on", "update"]) {
        new.on_update = Some(value(reader)?);
    } else if reader.word("auto_increment") {
        new.auto_increment = true;
    } else if reader.word("unique") {
        reader.word("key");
        new.unique = true;
    } else if reader.words(&["primary", "key"]) || reader.words(&["key"]) || reader.word("primary") {
        new.primary = true;
    } else if reader.word("comment") {
        new.comment = Some(reader.literal()?);
    } else if reader.words(&["character", "set"]) || reader.words(&["charset"]) {
        new.charset = Some(charset_name(reader)?);
    } else if reader.word("collate") {
        new.collation = Some(charset_name(reader)?);
    } else if reader.words(&["generated", "always", "as"]) || reader.word("as") {
        let expression = reader.group()?.text().to_owned();
        let stored = reader.word("stored") || reader.word("persistent");
        reader.word("virtual");
        new.generated = Some((expression, stored));
    } else {
        rarer(reader, new)?;
    }
    Some(())
}

fn rarer(reader: &mut Reader<'_>, new: &mut New) -> Option<()> {
    if reader.word("constraint") && !reader.is_word("check") {
        reader.name()?;
    }
    if reader.word("check") {
        new.check = Some(reader.group()?.text().to_owned());
    } else if reader.is_word("references") {
        new.references = Some(key::references(reader, None, vec![new.name.clone()])?);
    } else if reader.word("invisible") {
        new.invisible = true;
    } else if reader.word("srid") {
        new.srid = Some(value(reader)?);
    } else if reader.word("first") {
        new.position = Some(Position::First);
    } else if reader.word("after") {
        new.position = Some(Position::After(reader.name()?));
    } else if reader.word("column_format") || reader.word("storage") {
        reader.name()?;
    } else if reader.word("binary") {
        new.is_binary = true;
    } else if !reader.word("visible") {
        return None;
    }
    Some(())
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
    if !reader.is_symbol("(") {
        reader.skip();
    }
    // b'0', _utf8'x'
    let is_prefix = reader.rest.first().is_some_and(|next| next.kind == Kind::Text && next.start == first.end);
    if first.kind == Kind::Word && is_prefix {
        reader.skip();
    } else if reader.is_symbol("(") && (first.kind == Kind::Word || first.is_symbol("(")) {
        reader.group()?;
    }
    Some(all.take(all.rest.len() - reader.rest.len()).take_text())
}

impl New {
    /// A column of the catalog as a statement writes it. Its comment is not known.
    pub(crate) fn of(column: &Column) -> Self {
        let (attributes, is_json) = (Attributes::of(column), is_json(column));
        let inner = |check: &str| {
            check.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')).unwrap_or(check).to_owned()
        };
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

    /// What stands behind the column's name in a statement. Keys and references are statements of their own.
    pub(crate) fn definition(&self) -> String {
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
    pub(crate) fn place(&self) -> String {
        self.position.as_ref().map(Position::sql).unwrap_or_default()
    }

    /// The clause that adds it.
    pub(crate) fn adding(&self) -> String {
        format!("ADD COLUMN {} {}{}", q(&self.name), self.definition(), self.place())
    }

    /// The clause that gives it this definition, and leaves it where it is.
    pub(crate) fn modifying(&self) -> String {
        format!("MODIFY COLUMN {} {}", q(&self.name), self.definition())
    }

    /// The keys that its definition asks for.
    pub(crate) fn keys(&self) -> impl Iterator<Item = Key> {
        let kinds = [self.primary.then_some(KeyKind::Primary), self.unique.then_some(KeyKind::Unique)];
        kinds.into_iter().flatten().map(|kind| Key::single(kind, &self.name))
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
        if !types::is_text(&self.data_type) {
            return None;
        }
        let charset = self.charset.as_deref();
        let binary = || format!("{}_bin", charset_of(charset.or(table_collation).unwrap_or("utf8mb4")));
        let written = self.collation.clone().or_else(|| self.is_binary.then(binary));
        written.or_else(|| charset.map(|name| default_collation(engine, name)))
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

/// Bytes of a character, at most.
pub(crate) fn bytes_max(charset: &str) -> u32 {
    match charset {
        "latin1" | "ascii" | "binary" | "latin2" | "cp1251" | "cp1250" | "koi8r" => 1,
        "utf8" | "utf8mb3" => 3,
        "ucs2" | "gbk" | "sjis" | "big5" => 2,
        _ => 4,
    }
}

/// True where `SELECT *` and an INSERT without a list of columns can do without a column. Versions are known to a tenth, and MySQL has this since 8.0.23.
pub(crate) fn can_be_invisible(target: Target) -> bool {
    target.engine == Engine::Mariadb || target.version > 800
}

/// The clause that gives a column its default. MySQL takes the present time in a column's definition only; in brackets it would be another
/// default.
pub(crate) fn set_default(engine: Engine, new: &New, default: &str) -> String {
    if engine == Engine::Mysql && types::is_now(default) {
        return New { default: Some(default.to_owned()), ..new.clone() }.modifying();
    }
    format!("ALTER COLUMN {} SET DEFAULT {}", q(&new.name), in_brackets(default))
}

/// True for what MariaDB makes of `json`. Said in other words it is another type to the server.
pub(crate) fn is_json(column: &Column) -> bool {
    column.data_type == "longtext"
        && Attributes::of(column).collation == Some("utf8mb4_bin")
        && Attributes::of(column).check.is_some_and(|check| check == format!("(json_valid({}))", q(&column.name)))
}

/// What stands behind the column's name in a statement that makes it again. Its comment is not known.
pub(crate) fn definition_of(column: &Column) -> String {
    let not_null = !column.nullable && column.generated.is_none();
    New { not_null, default: column.default.clone(), ..New::of(column) }.definition()
}

/// The clause that gives a column the definition that it has in the catalog.
pub(crate) fn modify(column: &Column) -> String {
    format!("MODIFY COLUMN {} {}", q(&column.name), definition_of(column))
}

/// The present time as MySQL prints it.
pub(crate) const MYSQL_NOW: &str = "CURRENT_TIMESTAMP";

/// As MariaDB does.
pub(crate) const MARIADB_NOW: &str = "current_timestamp(";

/// An expression stands in brackets; a literal need not, and the present time must not.
pub(crate) fn in_brackets(default: &str) -> String {
    let is_expression = default.contains('(')
        && !default.starts_with(['\'', '('])
        && ![MYSQL_NOW, MARIADB_NOW].iter().any(|now| default.starts_with(now));
    if is_expression { format!("({default})") } else { default.to_owned() }
}
