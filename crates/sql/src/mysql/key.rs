//! Keys and foreign keys: as they are written, and as the catalog has them.

use super::column::read_value;
use super::text::{self, quote, quoted_list, same};
use crate::name::joined;
use crate::token::Reader;
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind, Index};

/// The name under which the primary key stands.
pub const PRIMARY: &str = "PRIMARY";

/// What kind of key it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyKind {
    Primary,
    Unique,
    Plain,
    Fulltext,
    Spatial,
}

impl KeyKind {
    /// Takes `UNIQUE`, `FULLTEXT` or `SPATIAL`, if one is next.
    pub(super) fn read(reader: &mut Reader<'_>) -> Self {
        let kinds = [("unique", Self::Unique), ("fulltext", Self::Fulltext), ("spatial", Self::Spatial)];
        kinds.into_iter().find(|(word, _)| reader.word(word)).map_or(Self::Plain, |(_, kind)| kind)
    }

    pub fn sql(self) -> &'static str {
        match self {
            Self::Primary => "PRIMARY KEY",
            Self::Unique => "UNIQUE KEY",
            Self::Plain => "KEY",
            Self::Fulltext => "FULLTEXT KEY",
            Self::Spatial => "SPATIAL KEY",
        }
    }
}

/// An index, or the primary key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key {
    pub kind: KeyKind,
    /// Empty where the server is to make one up.
    pub name: String,
    pub if_not_exists: bool,
    /// Each is a column with its length and order, or no column and an expression in brackets.
    pub parts: Vec<(Option<String>, String)>,
    /// What stands behind the brackets, or says the kind of index before them.
    pub options: String,
}

/// Takes `USING BTREE` or the like, and returns it with a space after it. Empty where there is none.
pub(super) fn read_index_type(reader: &mut Reader<'_>) -> Option<String> {
    Some(if reader.word("using") { format!("USING {} ", reader.name()?) } else { String::new() })
}

/// Takes the brackets of a key. See [`Key::parts`].
pub(super) fn read_parts(reader: &mut Reader<'_>) -> Option<Vec<(Option<String>, String)>> {
    let part = |mut item: Reader<'_>| {
        let column = item.name();
        let brackets = item.group().map(|group| format!("({})", group.text()));
        let order = if item.one_of(&["asc", "desc"]) == Some("desc") { " DESC" } else { "" };
        let is_complete = item.is_empty() && (column.is_some() || brackets.is_some());
        is_complete.then(|| (column, brackets.unwrap_or_default() + order))
    };
    reader.group()?.items().into_iter().map(part).collect()
}

/// Takes the options that follow the brackets of a key, as written.
pub(super) fn read_options(reader: &mut Reader<'_>) -> Option<String> {
    const WITH_VALUE: [&str; 8] = [
        "clustering",
        "comment",
        "engine_attribute",
        "key_block_size",
        "secondary_engine_attribute",
        "type",
        "using",
        "with parser",
    ];
    let start = *reader;
    loop {
        if reader.one_of(&WITH_VALUE).is_some() {
            reader.symbol("=");
            read_value(reader)?;
        } else if reader.one_of(&["visible", "invisible", "ignored", "not ignored"]).is_none() {
            return Some(text::between(start, *reader));
        }
    }
}

/// Takes a list of names in brackets.
pub(super) fn read_column_list(reader: &mut Reader<'_>) -> Option<Vec<String>> {
    let name = |mut item: Reader<'_>| item.name().filter(|_| item.is_empty());
    reader.group()?.items().into_iter().map(name).collect()
}

impl Key {
    /// Reads a key of any kind. `constraint` is the name that stood before it, which the key's own name overrides.
    pub(super) fn read(reader: &mut Reader<'_>, constraint: String) -> Option<Self> {
        let kind = if reader.word("primary key") { KeyKind::Primary } else { KeyKind::read(reader) };
        let has_keyword = kind != KeyKind::Primary && reader.one_of(&["key", "index"]).is_some();
        if kind == KeyKind::Plain && !has_keyword {
            return None;
        }
        let if_not_exists = reader.word("if not exists");
        let written = if reader.is_symbol("(") || reader.is_word("using") { constraint } else { reader.name()? };
        // The server ignores any other name of a primary key.
        let name = if kind == KeyKind::Primary { PRIMARY.to_owned() } else { written };
        let index_type = read_index_type(reader)?;
        let parts = read_parts(reader)?;
        Some(Self { kind, name, if_not_exists, parts, options: index_type + &read_options(reader)? })
    }

    /// Reads the catalog's definition.
    pub fn of(index: &Index) -> Option<Self> {
        Self::read(&mut Reader::new(&text::tokens(&index.definition)), String::new())
    }

    /// A key on whole columns.
    pub fn on(kind: KeyKind, name: &str, columns: &[String]) -> Self {
        let parts = columns.iter().map(|column| (Some(column.clone()), String::new())).collect();
        Self { kind, name: name.to_owned(), if_not_exists: false, parts, options: String::new() }
    }

    pub fn named(&self, name: &str) -> Self {
        Self { name: name.to_owned(), ..self.clone() }
    }

    /// The same key with another column in the place of one.
    pub fn with_column(mut self, from: &str, to: &str) -> Self {
        for (column, rest) in &mut self.parts {
            match column {
                Some(column) if same(column, from) => to.clone_into(column),
                Some(_) => {}
                None => *rest = text::with_column(rest, from, &quote(to)),
            }
        }
        self
    }

    /// Those of its parts that are columns.
    pub fn columns(&self) -> Vec<String> {
        self.parts.iter().filter_map(|(column, _)| column.clone()).collect()
    }

    pub fn has_expression(&self) -> bool {
        self.parts.iter().any(|(column, _)| column.is_none())
    }

    /// True when no part is an expression, or only the beginning of a column.
    pub fn is_of_whole_columns(&self) -> bool {
        self.parts.iter().all(|(_, rest)| !rest.starts_with('('))
    }

    pub fn is_unique(&self) -> bool {
        self.kind == KeyKind::Unique
    }

    /// True when its kind keeps others from writing while it is built.
    pub fn blocks(&self) -> bool {
        matches!(self.kind, KeyKind::Fulltext | KeyKind::Spatial)
    }

    /// As the catalog has it.
    pub fn definition(&self) -> String {
        if self.kind == KeyKind::Primary {
            return self.with_options("");
        }
        let tokens = text::tokens(&self.options);
        let after = |word| tokens.windows(2).find(|pair| pair[0].is_word(word)).map(|pair| &pair[1]);
        let using = if after("using").is_some_and(|kind| kind.is_word("hash")) { " USING HASH" } else { "" };
        let parser =
            after("parser").map(|name| format!(" WITH PARSER {}", quote(&name.value))).unwrap_or_default();
        let hidden = if tokens.iter().any(|token| token.is_word("invisible")) { " INVISIBLE" } else { "" };
        self.with_options(&format!("{using}{parser}{hidden}"))
    }

    /// The clause that adds it.
    pub fn adding(&self) -> String {
        format!("ADD {}", self.written())
    }

    /// The clause that drops it.
    pub fn dropping(&self) -> String {
        format!("DROP INDEX {}", quote(&self.name))
    }

    /// As a statement says it, with all that was written.
    pub fn written(&self) -> String {
        self.with_options(format!(" {}", self.options).trim_end())
    }

    fn with_options(&self, options: &str) -> String {
        let parts =
            joined(&self.parts, ", ", |(column, rest)| column.as_deref().map(quote).unwrap_or_default() + rest);
        match self.kind {
            KeyKind::Primary => format!("PRIMARY KEY ({parts}){options}"),
            kind => format!("{} {} ({parts}){options}", kind.sql(), quote(&self.name)),
        }
    }
}

/// A foreign key, of a statement or of the catalog.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ForeignKey {
    /// Empty where the server is to make one up.
    pub name: String,
    /// MySQL: the name of the index that the server makes for a key without a name.
    pub index_name: Option<String>,
    pub if_not_exists: bool,
    pub columns: Vec<String>,
    pub target: String,
    pub target_columns: Vec<String>,
    /// What follows `MATCH`.
    pub match_type: Option<&'static str>,
    /// What the server does to the rows that point; `None` where it refuses instead.
    pub on_delete: Option<ReferentialAction>,
    pub on_update: Option<ReferentialAction>,
}

/// What the server does to a row when its parent is deleted or gets another key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReferentialAction {
    Cascade,
    SetNull,
    SetDefault,
}

impl ReferentialAction {
    /// As it follows `ON DELETE`.
    pub fn sql(self) -> &'static str {
        match self {
            Self::Cascade => "CASCADE",
            Self::SetNull => "SET NULL",
            Self::SetDefault => "SET DEFAULT",
        }
    }

    /// `Some(None)` for `RESTRICT` and `NO ACTION`: to InnoDB both are the default.
    fn read(reader: &mut Reader<'_>) -> Option<Option<Self>> {
        if reader.one_of(&["restrict", "no action"]).is_some() {
            return Some(None);
        }
        [Self::Cascade, Self::SetNull, Self::SetDefault].into_iter().find(|one| reader.word(one.sql())).map(Some)
    }
}

impl ForeignKey {
    /// Reads `FOREIGN KEY ...`. `constraint` is the name that stood before it.
    pub(super) fn read(engine: Engine, reader: &mut Reader<'_>, constraint: &str) -> Option<Self> {
        reader.word("foreign key").then_some(())?;
        let if_not_exists = reader.word("if not exists");
        let second_name = reader.name();
        let columns = read_column_list(reader)?;
        let key = Self { if_not_exists, ..Self::read_references(reader, columns)? };
        // The server ignores the name after FOREIGN KEY where there is one before. Otherwise it names the index, and on MariaDB the key.
        Some(match second_name.filter(|_| constraint.is_empty()) {
            None => key.named(constraint),
            Some(name) if engine == Engine::Mariadb => key.named(&name),
            index_name => Self { index_name, ..key },
        })
    }

    /// Reads `REFERENCES ...`.
    pub(super) fn read_references(reader: &mut Reader<'_>, columns: Vec<String>) -> Option<Self> {
        reader.word("references").then_some(())?;
        let target = reader.name()?;
        let mut key = Self { columns, target, target_columns: read_column_list(reader)?, ..Self::default() };
        if reader.word("match") {
            key.match_type = Some(reader.one_of(&["FULL", "PARTIAL", "SIMPLE"])?);
        }
        let mut events = vec!["on delete", "on update"];
        while let Some(event) = reader.one_of(&events) {
            events.retain(|other| *other != event);
            let action = if event == "on delete" { &mut key.on_delete } else { &mut key.on_update };
            *action = ReferentialAction::read(reader)?;
        }
        Some(key)
    }

    /// Reads the catalog's definition; `None` for other constraints.
    pub fn of(name: &str, constraint: &Constraint) -> Option<Self> {
        if constraint.kind != ConstraintKind::ForeignKey {
            return None;
        }
        Self::read(Engine::Mysql, &mut Reader::new(&text::tokens(&constraint.definition)), name)
    }

    pub fn named(&self, name: &str) -> Self {
        Self { name: name.to_owned(), ..self.clone() }
    }

    /// The same key with another column of its own table in the place of one.
    pub fn with_column(mut self, from: &str, to: &str) -> Self {
        self.columns.iter_mut().filter(|column| same(column, from)).for_each(|column| to.clone_into(column));
        self
    }

    /// The clause that adds it. Without a name, the server makes up those of the key and of its index.
    pub fn adding(&self) -> String {
        let name = if self.name.is_empty() { String::new() } else { format!("CONSTRAINT {} ", quote(&self.name)) };
        let index_name = self.index_name.as_ref().map(|name| format!("{} ", quote(name))).unwrap_or_default();
        let match_type = self.match_type.map(|kind| format!(" MATCH {kind}")).unwrap_or_default();
        format!("ADD {name}FOREIGN KEY {index_name}{}{match_type}{}", self.references(), self.actions())
    }

    /// The clause that drops it.
    pub fn dropping(&self) -> String {
        format!("DROP FOREIGN KEY {}", quote(&self.name))
    }

    /// As the catalog has it.
    pub fn definition(&self) -> String {
        format!("FOREIGN KEY {}{}", self.references(), self.actions())
    }

    fn references(&self) -> String {
        format!(
            "({}) REFERENCES {} ({})",
            quoted_list(&self.columns),
            quote(&self.target),
            quoted_list(&self.target_columns)
        )
    }

    fn actions(&self) -> String {
        let on_delete = self.on_delete.map(|action| format!(" ON DELETE {}", action.sql()));
        let on_update = self.on_update.map(|action| format!(" ON UPDATE {}", action.sql()));
        on_delete.into_iter().chain(on_update).collect()
    }

    /// True when the server deletes or updates rows of its table by itself.
    pub fn cascades(&self) -> bool {
        self.on_delete.or(self.on_update).is_some()
    }

    /// True when the server writes its columns by itself. Triggers do not see that.
    pub fn updates_rows(&self) -> bool {
        self.on_update.is_some() || self.on_delete.is_some_and(|action| action != ReferentialAction::Cascade)
    }
}
