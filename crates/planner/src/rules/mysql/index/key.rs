//! Keys and foreign keys: as they are written, and as the catalog has them.

use crate::name::backquote as q;
use crate::rules::mysql::text::{self, q_list, same};
use crate::rules::prelude::*;
use ReferentialAction::{Cascade, NoAction, Restrict, SetDefault, SetNull};

/// The name under which the primary key stands.
pub(crate) const PRIMARY: &str = "PRIMARY";

/// What kind of key it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeyKind {
    Primary,
    Unique,
    Plain,
    Fulltext,
    Spatial,
}

impl KeyKind {
    /// Takes `UNIQUE`, `FULLTEXT` or `SPATIAL`, if one is next.
    pub(crate) fn read(reader: &mut Reader<'_>) -> Self {
        let kinds = [("unique", Self::Unique), ("fulltext", Self::Fulltext), ("spatial", Self::Spatial)];
        kinds.into_iter().find(|(word, _)| reader.word(word)).map_or(Self::Plain, |(_, kind)| kind)
    }

    pub(crate) fn sql(self) -> &'static str {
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
pub(crate) struct Key {
    pub(crate) kind: KeyKind,
    /// Empty where the server is to make one up.
    pub(crate) name: String,
    pub(crate) if_not_exists: bool,
    /// Each is a column with its length and order, or no column and an expression in brackets.
    pub(crate) parts: Vec<(Option<String>, String)>,
    /// What stands behind the brackets, or says the kind of index before them.
    pub(crate) options: String,
}

/// `USING BTREE` with a space after it, or nothing.
pub(crate) fn using(reader: &mut Reader<'_>) -> Option<String> {
    Some(if reader.word("using") { format!("USING {} ", reader.name()?) } else { String::new() })
}

fn part(mut item: Reader<'_>) -> Option<(Option<String>, String)> {
    let (column, brackets) = (item.name(), item.group().map(|group| format!("({})", group.text())));
    let order = if item.one_of(&["asc", "desc"]) == Some("desc") { " DESC" } else { "" };
    let is_read = item.is_empty() && (column.is_some() || brackets.is_some());
    is_read.then(|| (column, brackets.unwrap_or_default() + order))
}

/// Takes a list in brackets, and returns the name with which each item begins.
pub(crate) fn names(reader: &mut Reader<'_>) -> Option<Vec<String>> {
    reader.group()?.items().iter_mut().map(Reader::name).collect()
}

impl Key {
    /// Reads a key of any kind. `constraint` is the name that stood before it.
    pub(crate) fn read(reader: &mut Reader<'_>, constraint: String) -> Option<Self> {
        if reader.word("primary key") {
            return Some(Self::read_rest(reader, KeyKind::Primary, constraint)?.named(PRIMARY));
        }
        let kind = KeyKind::read(reader);
        (reader.one_of(&["key", "index"]).is_some() || kind != KeyKind::Plain).then_some(())?;
        Self::read_rest(reader, kind, constraint)
    }

    /// Reads what stands behind `UNIQUE KEY` or the like: name, columns, options.
    pub(crate) fn read_rest(reader: &mut Reader<'_>, kind: KeyKind, constraint: String) -> Option<Self> {
        let if_not_exists = reader.word("if not exists");
        let name = if reader.is_symbol("(") || reader.is_word("using") { constraint } else { reader.name()? };
        let using = using(reader)?;
        let parts = reader.group()?.items().into_iter().map(part).collect::<Option<_>>()?;
        Some(Self { kind, name, if_not_exists, parts, options: using + &text::rest(reader) })
    }

    /// Reads the catalog's definition.
    pub(crate) fn of(index: &Index) -> Option<Self> {
        Self::read(&mut Reader::new(&text::tokens(&index.definition)), String::new())
    }

    /// A key on whole columns.
    pub(crate) fn on(kind: KeyKind, name: &str, columns: &[String]) -> Self {
        let parts = columns.iter().map(|column| (Some(column.clone()), String::new())).collect();
        Self { kind, name: name.to_owned(), if_not_exists: false, parts, options: String::new() }
    }

    pub(crate) fn named(&self, name: &str) -> Self {
        Self { name: name.to_owned(), ..self.clone() }
    }

    /// The same key with another column in the place of one.
    pub(crate) fn with_column(mut self, from: &str, to: &str) -> Self {
        for (column, rest) in &mut self.parts {
            match column {
                Some(column) if same(column, from) => to.clone_into(column),
                Some(_) => {}
                None => *rest = text::with_column(rest, from, &q(to)),
            }
        }
        self
    }

    /// Those of its parts that are columns.
    pub(crate) fn columns(&self) -> Vec<String> {
        self.parts.iter().filter_map(|(column, _)| column.clone()).collect()
    }

    pub(crate) fn has_expression(&self) -> bool {
        self.parts.iter().any(|(column, _)| column.is_none())
    }

    /// True when no part is an expression, or only the beginning of a column.
    pub(crate) fn is_of_whole_columns(&self) -> bool {
        self.parts.iter().all(|(_, rest)| !rest.starts_with('('))
    }

    pub(crate) fn is_unique(&self) -> bool {
        self.kind == KeyKind::Unique
    }

    /// True when its kind keeps others from writing while it is built.
    pub(crate) fn blocks(&self) -> bool {
        matches!(self.kind, KeyKind::Fulltext | KeyKind::Spatial)
    }

    /// As the catalog has it.
    pub(crate) fn definition(&self) -> String {
        let tokens = text::tokens(&self.options);
        let after = |word| tokens.windows(2).find(|pair| pair[0].is_word(word)).map(|pair| &pair[1]);
        let using = if after("using").is_some_and(|kind| kind.is_word("hash")) { " USING HASH" } else { "" };
        let parser = after("parser").map(|name| format!(" WITH PARSER {}", q(&name.value))).unwrap_or_default();
        let hidden = if tokens.iter().any(|token| token.is_word("invisible")) { " INVISIBLE" } else { "" };
        self.with_options(&format!("{using}{parser}{hidden}"))
    }

    /// The clause that adds it.
    pub(crate) fn adding(&self) -> String {
        format!("ADD {}", self.written())
    }

    /// The clause that drops it.
    pub(crate) fn dropping(&self) -> String {
        format!("DROP INDEX {}", q(&self.name))
    }

    /// As a statement says it, with all that was written.
    pub(crate) fn written(&self) -> String {
        self.with_options(format!(" {}", self.options).trim_end())
    }

    fn with_options(&self, options: &str) -> String {
        let parts =
            joined(&self.parts, ", ", |(column, rest)| column.as_deref().map(q).unwrap_or_default() + rest);
        match self.kind {
            KeyKind::Primary => format!("PRIMARY KEY ({parts})"),
            kind => format!("{} {} ({parts}){options}", kind.sql(), q(&self.name)),
        }
    }
}

/// A foreign key, of a statement or of the catalog.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ForeignKey {
    /// Empty where the server is to make one up.
    pub(crate) name: String,
    pub(crate) columns: Vec<String>,
    pub(crate) target: String,
    pub(crate) target_columns: Vec<String>,
    /// What the server does to the rows that point; `None` where it refuses instead.
    pub(crate) on_delete: Option<ReferentialAction>,
    pub(crate) on_update: Option<ReferentialAction>,
}

/// What follows ON DELETE or ON UPDATE. It displays as SQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReferentialAction {
    Cascade,
    NoAction,
    Restrict,
    SetDefault,
    SetNull,
}

impl Display for ReferentialAction {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(match self {
            Cascade => "CASCADE",
            NoAction => "NO ACTION",
            Restrict => "RESTRICT",
            SetDefault => "SET DEFAULT",
            SetNull => "SET NULL",
        })
    }
}

fn action(reader: &mut Reader<'_>) -> Option<Option<ReferentialAction>> {
    let mut actions = [SetNull, SetDefault, NoAction, Cascade, Restrict].into_iter();
    let action = actions.find(|action| reader.word(&action.to_string()))?;
    Some((!matches!(action, NoAction | Restrict)).then_some(action))
}

impl ForeignKey {
    /// Reads `FOREIGN KEY ...`. `constraint` is the name that stood before it.
    pub(crate) fn read(reader: &mut Reader<'_>, constraint: &str) -> Option<Self> {
        reader.one_of(&["foreign key if not exists", "foreign key"])?;
        let (index, columns) = (reader.name().unwrap_or_default(), names(reader)?);
        reader.expect("references").ok()?;
        Some(Self::read_target(reader, columns)?.named(if constraint.is_empty() { &index } else { constraint }))
    }

    /// Reads what stands behind `REFERENCES`.
    pub(crate) fn read_target(reader: &mut Reader<'_>, columns: Vec<String>) -> Option<Self> {
        let mut key = Self { columns, target: reader.name()?, target_columns: names(reader)?, ..Self::default() };
        while let Some(words) = reader.one_of(&["on delete", "on update", "match"]) {
            match words {
                "on delete" => key.on_delete = action(reader)?,
                "on update" => key.on_update = action(reader)?,
                _ => _ = reader.name()?,
            }
        }
        Some(key)
    }

    /// Reads the catalog's definition; `None` for other constraints.
    pub(crate) fn of(name: &str, constraint: &Constraint) -> Option<Self> {
        let is_one = constraint.kind == ConstraintKind::ForeignKey;
        is_one.then(|| Self::read(&mut Reader::new(&text::tokens(&constraint.definition)), name))?
    }

    pub(crate) fn named(&self, name: &str) -> Self {
        Self { name: name.to_owned(), ..self.clone() }
    }

    /// The same key with another column of its own table in the place of one.
    pub(crate) fn with_column(mut self, from: &str, to: &str) -> Self {
        self.columns.iter_mut().filter(|column| same(column, from)).for_each(|column| to.clone_into(column));
        self
    }

    /// The clause that adds it. Without a name, the server makes up those of the key and of its index.
    pub(crate) fn adding(&self) -> String {
        let name = if self.name.is_empty() { String::new() } else { format!("CONSTRAINT {} ", q(&self.name)) };
        format!("ADD {name}{}", self.definition())
    }

    /// The clause that drops it.
    pub(crate) fn dropping(&self) -> String {
        format!("DROP FOREIGN KEY {}", q(&self.name))
    }

    /// As the catalog has it.
    pub(crate) fn definition(&self) -> String {
        let (columns, there) = (q_list(&self.columns), q_list(&self.target_columns));
        let mut text = format!("FOREIGN KEY ({columns}) REFERENCES {} ({there})", q(&self.target));
        text.extend(self.on_delete.map(|action| format!(" ON DELETE {action}")));
        text.extend(self.on_update.map(|action| format!(" ON UPDATE {action}")));
        text
    }

    /// True when the server writes its columns by itself. Triggers do not see that.
    pub(crate) fn updates_rows(&self) -> bool {
        self.on_update.is_some() || self.on_delete.is_some_and(|action| action != Cascade)
    }
}
