//! The clauses of an ALTER TABLE, read.

use crate::rules::mysql::column::{self, New};
use crate::rules::mysql::index::key::{ForeignKey, Key};
use crate::rules::mysql::text::{Reader, same};
use lockstep_core::Engine;

/// One clause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Clause {
    /// `ADD COLUMN`
    AddColumn { new: New, if_not_exists: bool },
    /// `ADD INDEX`, `ADD UNIQUE`, `ADD PRIMARY KEY`, ...
    AddKey(Key),
    /// `ADD FOREIGN KEY`
    AddForeignKey(ForeignKey),
    /// `ADD CHECK (expression) behind`
    AddCheck { name: Option<String>, expression: String, behind: String },
    /// `DROP COLUMN`
    DropColumn { name: String, if_exists: bool },
    /// `DROP INDEX`, `DROP KEY`
    DropIndex { name: String, if_exists: bool },
    /// `DROP PRIMARY KEY`
    DropPrimaryKey,
    /// `DROP FOREIGN KEY`
    DropForeignKey { name: String, if_exists: bool },
    /// `DROP CONSTRAINT`, `DROP CHECK`: a constraint of any kind.
    DropConstraint { name: String, if_exists: bool },
    /// `MODIFY`, or `CHANGE` with another name.
    Change { from: String, new: New },
    /// `RENAME COLUMN`
    RenameColumn { from: String, to: String },
    /// `RENAME INDEX`, `RENAME KEY`
    RenameIndex { from: String, to: String },
    /// `RENAME TO`
    RenameTable { to: String },
    /// `SET DEFAULT` with the value as written, or `DROP DEFAULT`.
    Default { column: String, value: Option<String> },
    /// `CONVERT TO CHARACTER SET`
    Convert { charset: Option<String>, collation: Option<String> },
    /// `ENGINE`, `COMMENT`, ...: name in lower case, value as written.
    Option { name: String, value: String },
    /// A clause about partitions, as written.
    Partition(String),
    /// `ALGORITHM`, `LOCK`: the plan has its own.
    Hint,
    /// `ORDER BY`, `FORCE`, `DISCARD TABLESPACE`, ...
    Other(String),
}

/// Reads what stands behind the table's name; the error is what could not be read.
pub(crate) fn read(engine: Engine, reader: &Reader<'_>) -> Result<Vec<Clause>, String> {
    if begins_partition(reader) {
        return Ok(vec![Clause::Partition(reader.text().to_owned())]);
    }
    let mut clauses = Vec::new();
    for mut item in reader.items() {
        let text = item.text();
        let read = one(engine, &mut item).filter(|read| !read.is_empty() && item.is_empty());
        clauses.extend(read.ok_or(text)?);
    }
    Ok(clauses)
}

fn begins_partition(reader: &Reader<'_>) -> bool {
    const VERBS: &str =
        "add drop truncate reorganize coalesce exchange analyze check optimize rebuild repair remove convert";
    let mut rest = *reader;
    let has_verb = VERBS.split(' ').any(|verb| rest.word(verb));
    rest.is_word("partition") || (has_verb && rest.is_word("partitioning"))
}

/// What stands between two commas.
fn one(engine: Engine, item: &mut Reader<'_>) -> Option<Vec<Clause>> {
    let clause = match item.one_of(&["add", "drop", "modify", "change", "rename", "alter"]) {
        Some("add") => return add(engine, item),
        Some("drop") => dropped(item)?,
        Some("rename") => renamed(item)?,
        Some("alter") => altered(item)?,
        Some(verb) => {
            item.word("column");
            item.words(&["if", "exists"]);
            let from = if verb == "change" { item.name()? } else { item.clone().name()? };
            Clause::Change { from, new: column::read(engine, item)? }
        }
        None if item.words(&["convert", "to"]) => converted(item)?,
        None => return options(item),
    };
    Some(vec![clause])
}

fn add(engine: Engine, item: &mut Reader<'_>) -> Option<Vec<Clause>> {
    if item.words(&["system", "versioning"]) || item.words(&["period", "for"]) {
        item.take_text();
        return Some(vec![Clause::Other("ADD SYSTEM VERSIONING".to_owned())]);
    }
    if let Some(constraint) = constraint(item) {
        return Some(vec![constraint]);
    }
    item.word("column");
    let if_not_exists = item.words(&["if", "not", "exists"]);
    let added =
        |item: &mut Reader<'_>| Some(Clause::AddColumn { new: column::read(engine, item)?, if_not_exists });
    match item.group() {
        Some(group) => group.items().iter_mut().map(added).collect(),
        None => Some(vec![added(item)?]),
    }
}

/// A key or constraint, as the clause that adds it. `None`: it is something else, and nothing is taken.
pub(crate) fn constraint(item: &mut Reader<'_>) -> Option<Clause> {
    let mut rest = *item;
    let is_named = rest.word("constraint")
        && !["primary", "unique", "foreign", "check"].iter().any(|word| rest.is_word(word));
    let name = if is_named { Some(rest.name()?) } else { None };
    let clause = if rest.word("check") {
        Clause::AddCheck { name, expression: rest.group()?.text().to_owned(), behind: rest.take_text() }
    } else if rest.is_word("foreign") {
        Clause::AddForeignKey(ForeignKey::read(&mut rest, name)?)
    } else {
        Clause::AddKey(Key::read(&mut rest, name)?)
    };
    *item = rest;
    Some(clause)
}

fn dropped(item: &mut Reader<'_>) -> Option<Clause> {
    if item.words(&["system", "versioning"]) {
        return Some(Clause::Other("drop system versioning".to_owned()));
    }
    if item.words(&["primary", "key"]) {
        return Some(Clause::DropPrimaryKey);
    }
    // A word that stands alone is a column's name.
    let kinds: &[&str] = if item.rest.len() > 1 {
        &["constraint", "check", "index", "key", "column"]
    } else {
        &["constraint", "column"]
    };
    let kind = if item.words(&["foreign", "key"]) { Some("foreign") } else { item.one_of(kinds) };
    let (if_exists, name) = (item.words(&["if", "exists"]), item.name()?);
    Some(match kind {
        Some("foreign") => Clause::DropForeignKey { name, if_exists },
        Some("constraint" | "check") => Clause::DropConstraint { name, if_exists },
        Some("index" | "key") => Clause::DropIndex { name, if_exists },
        _ => {
            item.one_of(&["restrict", "cascade"]);
            Clause::DropColumn { name, if_exists }
        }
    })
}

fn renamed(item: &mut Reader<'_>) -> Option<Clause> {
    let is_column = item.word("column");
    if is_column || (item.rest.len() == 4 && item.one_of(&["index", "key"]).is_some()) {
        let (from, _, to) = (item.name()?, item.one_of(&["to"])?, item.name()?);
        return Some(if is_column { Clause::RenameColumn { from, to } } else { Clause::RenameIndex { from, to } });
    }
    if !item.word("to") {
        item.word("as");
        item.symbol("=");
    }
    Some(Clause::RenameTable { to: item.name()? })
}

fn altered(item: &mut Reader<'_>) -> Option<Clause> {
    item.word("column");
    let column = item.name()?;
    if item.words(&["drop", "default"]) {
        return Some(Clause::Default { column, value: None });
    }
    item.words(&["set", "default"]).then_some(())?;
    let value = column::value(item)?;
    Some(Clause::Default { column, value: Some(value) })
}

/// `CHARACTER SET x COLLATE y`
fn converted(item: &mut Reader<'_>) -> Option<Clause> {
    let (mut charset, mut collation) = (None, None);
    while !item.is_empty() {
        let given = if charset_option(item)? == "charset" { &mut charset } else { &mut collation };
        *given = Some(column::charset_name(item)?);
    }
    Some(Clause::Convert { charset, collation })
}

fn charset_option(item: &mut Reader<'_>) -> Option<&'static str> {
    if item.words(&["character", "set"]) { Some("charset") } else { item.one_of(&["charset", "collate"]) }
}

/// Options of the table, which stand behind each other without commas.
fn options(item: &mut Reader<'_>) -> Option<Vec<Clause>> {
    let mut clauses = Vec::new();
    while !item.is_empty() {
        clauses.push(if begins_partition(item) {
            Clause::Partition(item.take_text())
        } else {
            table_option(item)?
        });
    }
    Some(clauses)
}

/// Names of options that stand before a value.
const OPTIONS: &str = "auto_increment avg_row_length checksum comment compression connection delay_key_write \
    encrypted encryption encryption_key_id engine insert_method key_block_size max_rows min_rows pack_keys \
    page_checksum page_compressed page_compression_level row_format stats_auto_recalc stats_persistent \
    stats_sample_pages table_checksum tablespace transactional union";

/// One option of a table.
pub(crate) fn table_option(item: &mut Reader<'_>) -> Option<Clause> {
    if item.word("default") || charset_option(&mut item.clone()).is_some() {
        return charset_option(item).and_then(|name| valued(item, name));
    }
    if item.clone().one_of(&["force", "discard", "import"]).is_some() || item.clone().words(&["order", "by"]) {
        return Some(Clause::Other(item.take_text()));
    }
    for words in [["data", "directory"], ["index", "directory"], ["with", "system"], ["add", "system"]] {
        if item.words(&words) {
            return Some(Clause::Other(format!("{} {}", words.join(" "), item.take_text())));
        }
    }
    match item.name()?.to_lowercase().as_str() {
        "enable" | "disable" if item.word("keys") => Some(Clause::Hint),
        name @ ("algorithm" | "lock" | "wait") => valued(item, name).and(Some(Clause::Hint)),
        name if OPTIONS.split(' ').any(|known| known == name) => valued(item, name),
        _ => None,
    }
}

fn valued(item: &mut Reader<'_>, name: &str) -> Option<Clause> {
    item.symbol("=");
    let value = match item.group() {
        Some(group) => format!("({})", group.text()),
        None => column::value(item)?,
    };
    Some(Clause::Option { name: name.to_owned(), value })
}

/// True when the same statement adds this column.
pub(crate) fn adds(clauses: &[Clause], column: &str) -> bool {
    clauses.iter().any(|clause| matches!(clause, Clause::AddColumn { new, .. } if same(&new.name, column)))
}

#[cfg(test)]
mod tests {
    use super::{Clause, read};
    use crate::rules::mysql::text::{Reader, tokens};
    use lockstep_core::Engine;

    fn kinds(sql: &str) -> Vec<String> {
        let list = tokens(sql);
        let clauses = read(Engine::Mariadb, &Reader::over(sql, &list)).unwrap_or_else(|text| panic!("{text}"));
        let kind =
            |clause: &Clause| format!("{clause:?}").split([' ', '(', '{']).next().unwrap_or_default().to_owned();
        clauses.iter().map(kind).collect()
    }

    #[test]
    fn clauses_are_read_as_tools_write_them() {
        for (sql, expected) in [
            (
                "ADD COLUMN `a` INT NULL, ADD UNIQUE INDEX `b` (`a`), ADD INDEX (a(10) DESC)",
                "AddColumn AddKey AddKey",
            ),
            (
                "ADD a varchar(255) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL DEFAULT '' COMMENT 'x' AFTER b",
                "AddColumn",
            ),
            ("ADD (a int, b int)", "AddColumn AddColumn"),
            (
                "ADD CONSTRAINT `f` FOREIGN KEY (`a`) REFERENCES `b` (`c`) ON DELETE SET NULL ON UPDATE CASCADE",
                "AddForeignKey",
            ),
            (
                "ADD CONSTRAINT c CHECK (a > 0), DROP CHECK d, DROP CONSTRAINT e",
                "AddCheck DropConstraint DropConstraint",
            ),
            (
                "DROP a, DROP COLUMN IF EXISTS b, DROP KEY c, DROP FOREIGN KEY d, DROP PRIMARY KEY, ADD PRIMARY KEY (e)",
                "DropColumn DropColumn DropIndex DropForeignKey DropPrimaryKey AddKey",
            ),
            (
                "CHANGE a b int(11) unsigned NOT NULL AUTO_INCREMENT FIRST, MODIFY c timestamp NULL DEFAULT current_timestamp() ON UPDATE current_timestamp()",
                "Change Change",
            ),
            ("RENAME COLUMN a TO b, RENAME INDEX c TO d, RENAME TO e", "RenameColumn RenameIndex RenameTable"),
            ("ALTER COLUMN a SET DEFAULT -1, ALTER b DROP DEFAULT", "Default Default"),
            (
                "ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE utf8mb4_unicode_ci, COMMENT = 'a', AUTO_INCREMENT 5",
                "Option Option Option Option Option",
            ),
            ("CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci", "Convert"),
            ("ALGORITHM=INPLACE, LOCK=NONE", "Hint Hint"),
            ("DROP PARTITION a, b", "Partition"),
            (
                "ADD SYSTEM VERSIONING, DROP SYSTEM VERSIONING, ADD system int, FORCE",
                "Other Other AddColumn Other",
            ),
            ("ADD d double(8,2) DEFAULT b'0' REFERENCES x (y)", "AddColumn"),
            (
                "ADD e bigint(20) GENERATED ALWAYS AS (a + 1) VIRTUAL, ADD f json DEFAULT (json_object())",
                "AddColumn AddColumn",
            ),
        ] {
            assert_eq!(kinds(sql).join(" "), expected, "{sql}");
        }
    }

    #[test]
    fn what_is_not_understood_is_named() {
        let sql = "ADD COLUMN a int, FROB b";
        let list = tokens(sql);
        assert_eq!(read(Engine::Mariadb, &Reader::over(sql, &list)), Err("FROB b".to_owned()));
    }
}
