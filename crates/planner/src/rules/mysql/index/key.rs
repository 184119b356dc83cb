//! Keys and foreign keys: as they are written, and as the catalog has them.

use crate::name::{self, backquote as q};
use crate::rules::mysql::text::{self, Reader, q_list};
use crate::rules::reader::Lexeme;
use sqlparser::ast::ReferentialAction;

/// What kind of key it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeyKind {
    Primary,
    Unique,
    Plain,
    Fulltext,
    Spatial,
}

/// A key as a statement writes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Key {
    pub(crate) kind: KeyKind,
    pub(crate) name: Option<String>,
    pub(crate) if_not_exists: bool,
    /// Each as the catalog has it: a quoted column, perhaps with a length and an order.
    pub(crate) parts: Vec<String>,
    /// The columns of the parts; none for an expression.
    pub(crate) columns: Vec<Option<String>>,
    /// What stands behind the brackets, or says the kind of index before them.
    pub(crate) options: String,
}

/// A foreign key as a statement writes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ForeignKey {
    pub(crate) name: Option<String>,
    pub(crate) columns: Vec<String>,
    pub(crate) target: String,
    pub(crate) target_columns: Vec<String>,
    /// What the server does to the rows that point; `None` where it refuses instead.
    pub(crate) on_delete: Option<ReferentialAction>,
    pub(crate) on_update: Option<ReferentialAction>,
}

/// What stands behind `UNIQUE KEY` or the like: name, columns, options.
pub(crate) fn rest_of_key(reader: &mut Reader<'_>, kind: KeyKind, constraint: Option<String>) -> Option<Key> {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = if reader.is_symbol("(") || reader.is_word("using") { constraint } else { Some(reader.name()?) };
    let using = using(reader)?;
    let (parts, columns) = reader.group()?.items().iter_mut().map(part).collect::<Option<_>>()?;
    let options = format!("{using}{}", reader.take_text()).trim_end().to_owned();
    let name = if kind == KeyKind::Primary { Some("PRIMARY".to_owned()) } else { name };
    Some(Key { kind, name, if_not_exists, parts, columns, options })
}

/// `USING BTREE` with a space after it, or nothing.
pub(crate) fn using(reader: &mut Reader<'_>) -> Option<String> {
    Some(if reader.word("using") { format!("USING {} ", reader.name()?) } else { String::new() })
}

fn part(item: &mut Reader<'_>) -> Option<(String, Option<String>)> {
    if let Some(expression) = item.group() {
        return Some((format!("({})", expression.text()), None));
    }
    let column = item.name()?;
    let length = item.group().map(|length| format!("({})", length.text())).unwrap_or_default();
    let order = if item.word("desc") { " DESC" } else { "" };
    item.word("asc");
    item.is_empty().then(|| (format!("{}{length}{order}", q(&column)), Some(column)))
}

/// `REFERENCES table (columns) ON DELETE ...`
pub(crate) fn references(
    reader: &mut Reader<'_>,
    name: Option<String>,
    columns: Vec<String>,
) -> Option<ForeignKey> {
    reader.word("references").then_some(())?;
    let target = reader.name()?;
    let target_columns = names(&reader.group()?)?;
    let (mut on_delete, mut on_update) = (None, None);
    loop {
        if reader.words(&["on", "delete"]) {
            on_delete = rule(reader)?;
        } else if reader.words(&["on", "update"]) {
            on_update = rule(reader)?;
        } else if reader.word("match") {
            reader.name()?;
        } else {
            break;
        }
    }
    Some(ForeignKey { name, columns, target, target_columns, on_delete, on_update })
}

fn rule(reader: &mut Reader<'_>) -> Option<Option<ReferentialAction>> {
    use ReferentialAction::{Cascade, NoAction, Restrict, SetDefault, SetNull};
    let is_next = |action: &ReferentialAction| reader.words(&name::words_in(&action.to_string()));
    let action = [SetNull, SetDefault, NoAction, Cascade, Restrict].into_iter().find(is_next)?;
    Some((!matches!(action, NoAction | Restrict)).then_some(action))
}

/// The name with which each item begins.
pub(crate) fn names(group: &Reader<'_>) -> Option<Vec<String>> {
    group.items().iter_mut().map(Reader::name).collect()
}

/// `UNIQUE`, `FULLTEXT` or `SPATIAL`, if one is next.
pub(crate) fn kind(reader: &mut Reader<'_>) -> KeyKind {
    match reader.one_of(&["unique", "fulltext", "spatial"]) {
        Some("unique") => KeyKind::Unique,
        Some("fulltext") => KeyKind::Fulltext,
        Some(_) => KeyKind::Spatial,
        None => KeyKind::Plain,
    }
}

impl Key {
    /// Reads a key of any kind. `constraint` is the name that stood before it.
    pub(crate) fn read(reader: &mut Reader<'_>, constraint: Option<String>) -> Option<Self> {
        if reader.words(&["primary", "key"]) {
            return rest_of_key(reader, KeyKind::Primary, None);
        }
        let kind = kind(reader);
        (reader.one_of(&["key", "index"]).is_some() || kind != KeyKind::Plain).then_some(())?;
        rest_of_key(reader, kind, constraint)
    }

    /// A key on whole columns.
    pub(crate) fn on(kind: KeyKind, name: Option<String>, columns: &[String]) -> Self {
        let (parts, columns) = columns.iter().map(|column| (q(column), Some(column.clone()))).unzip();
        Self { kind, name, if_not_exists: false, parts, columns, options: String::new() }
    }

    /// The key that `UNIQUE` or `PRIMARY KEY` in a column's definition means.
    pub(crate) fn single(kind: KeyKind, column: &str) -> Self {
        Self::on(kind, (kind == KeyKind::Primary).then(|| "PRIMARY".to_owned()), &[column.to_owned()])
    }

    /// As the catalog has it.
    pub(crate) fn definition(&self, name: &str) -> String {
        if self.kind == KeyKind::Primary {
            return self.without_options(name);
        }
        let tokens = text::tokens(&self.options);
        let after = |word| tokens.windows(2).find(|pair| pair[0].is_word(word)).map(|pair| &pair[1]);
        let using = if after("using").is_some_and(|kind| kind.is_word("hash")) { " USING HASH" } else { "" };
        let parser = after("parser").map(|name| format!(" WITH PARSER {}", q(&name.value))).unwrap_or_default();
        let hidden = if tokens.iter().any(|token| token.is_word("invisible")) { " INVISIBLE" } else { "" };
        format!("{}{using}{parser}{hidden}", self.without_options(name))
    }

    /// As a statement says it, with all that was written.
    pub(crate) fn written(&self, name: &str) -> String {
        format!("{} {}", self.without_options(name), self.options).trim_end().to_owned()
    }

    fn without_options(&self, name: &str) -> String {
        let parts = self.parts.join(", ");
        let kind = match self.kind {
            KeyKind::Primary => return format!("PRIMARY KEY ({parts})"),
            KeyKind::Unique => "UNIQUE KEY",
            KeyKind::Plain => "KEY",
            KeyKind::Fulltext => "FULLTEXT KEY",
            KeyKind::Spatial => "SPATIAL KEY",
        };
        format!("{kind} {} ({parts})", q(name))
    }

    /// The columns, where all parts are plain ones.
    pub(crate) fn plain_columns(&self) -> Option<Vec<String>> {
        self.columns.iter().cloned().collect()
    }
}

impl ForeignKey {
    /// Reads `FOREIGN KEY ...`. `constraint` is the name that stood before it.
    pub(crate) fn read(reader: &mut Reader<'_>, constraint: Option<String>) -> Option<Self> {
        reader.words(&["foreign", "key"]).then_some(())?;
        reader.words(&["if", "not", "exists"]);
        let (index, columns) = (reader.name(), names(&reader.group()?)?);
        references(reader, constraint.or(index), columns)
    }

    /// The clause that adds it under this name.
    pub(crate) fn adding(&self, name: &str) -> String {
        format!("ADD CONSTRAINT {} {}", q(name), self.definition())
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
        self.on_update.is_some() || self.on_delete.is_some_and(|action| action != ReferentialAction::Cascade)
    }

    /// Reads the catalog's definition.
    pub(crate) fn of(name: &str, definition: &str) -> Option<Self> {
        Self::read(&mut Reader::over(definition, &text::tokens(definition)), Some(name.to_owned()))
    }
}

/// Reads the catalog's definition of an index.
pub(crate) fn of_index(definition: &str) -> Option<Key> {
    Key::read(&mut Reader::over(definition, &text::tokens(definition)), None)
}
