//! The clauses of an ALTER TABLE, read.

use crate::rules::mysql::column::{self, New};
use crate::rules::mysql::index::key::{ForeignKey, Key};
use crate::rules::mysql::text::{self, same};
use crate::tokens::Reader;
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
    /// `ADD CHECK (expression) behind`; the name may be empty.
    AddCheck { name: String, expression: String, behind: String },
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
    /// MySQL's `SET VISIBLE` or `SET INVISIBLE`.
    Visibility { column: String, is_visible: bool },
    /// `CONVERT TO CHARACTER SET`, with the collation that is meant.
    Convert(String),
    /// `ENGINE`, `COMMENT`, ...: name in lower case, value as written.
    Option { name: String, value: String },
    /// `PARTITION BY` with what follows it, or `REMOVE PARTITIONING`; and all of it as written.
    Repartition { by: Option<String>, text: String },
    /// Another clause about partitions, as written.
    Partition(String),
    /// `ALGORITHM`, `LOCK`: the plan has its own.
    Hint,
    /// `ORDER BY`, `FORCE`, `DISCARD TABLESPACE`, ...
    Other(String),
}

/// Reads what stands behind the table's name; the error is what could not be read.
pub(crate) fn read(engine: Engine, reader: Reader<'_>) -> Result<Vec<Clause>, String> {
    // Lists of partitions have commas, too.
    let items = if begins_partition(reader) { vec![reader] } else { reader.items() };
    let mut clauses = Vec::new();
    for whole in items {
        let mut item = whole;
        let read = one(engine, &mut item).filter(|read| !read.is_empty() && item.is_empty());
        clauses.extend(read.ok_or_else(|| whole.text())?);
    }
    Ok(clauses)
}

fn begins_partition(mut reader: Reader<'_>) -> bool {
    const VERBS: &str =
        "add drop truncate reorganize coalesce exchange analyze check optimize rebuild repair remove convert";
    let has_verb = VERBS.split(' ').any(|verb| reader.word(verb));
    reader.is_word("partition") || (has_verb && reader.is_word("partitioning"))
}

/// True for the first words of a [`Clause::Other`].
fn begins_other(reader: Reader<'_>) -> bool {
    const OTHERS: &str = "add period for, add system versioning, data directory, discard, drop system versioning, \
        force, import, index directory, order by, with system";
    OTHERS.split(", ").any(|words| reader.is_word(words))
}

/// What stands between two commas.
fn one(engine: Engine, item: &mut Reader<'_>) -> Option<Vec<Clause>> {
    let verbs = ["add", "drop", "modify", "change", "rename", "alter", "convert to"];
    let verb = if begins_partition(*item) || begins_other(*item) { None } else { item.one_of(&verbs) };
    let clause = match verb {
        Some("add") => return added(engine, item),
        Some("drop") if item.word("primary key") => Clause::DropPrimaryKey,
        Some("drop") => dropped(item)?,
        Some("rename") => renamed(item)?,
        Some("alter") => altered(engine, item)?,
        Some("convert to") => converted(engine, item)?,
        Some(verb) => {
            text::flags(item, &["column", "if exists"]);
            let from = if verb == "change" { item.name()? } else { item.clone().name()? };
            Clause::Change { from, new: New::read(engine, item)? }
        }
        // Options of the table stand behind each other without commas.
        None => return std::iter::from_fn(|| (!item.is_empty()).then(|| table_option(item))).collect(),
    };
    Some(vec![clause])
}

fn added(engine: Engine, item: &mut Reader<'_>) -> Option<Vec<Clause>> {
    if let Some(constraint) = constraint(item) {
        return Some(vec![constraint]);
    }
    let if_not_exists = text::flags(item, &["column", "if not exists"]).contains(&"if not exists");
    let mut columns = item.group().map_or_else(|| vec![item.take(usize::MAX)], Reader::items);
    columns.iter_mut().map(|one| Some(Clause::AddColumn { new: New::read(engine, one)?, if_not_exists })).collect()
}

/// A key or constraint, as the clause that adds it. `None`: it is something else, and nothing is taken.
pub(crate) fn constraint(item: &mut Reader<'_>) -> Option<Clause> {
    let mut rest = *item;
    let is_named = rest.word("constraint") && rest.find(&["primary", "unique", "foreign", "check"]) != Some(0);
    let name = if is_named { rest.name()? } else { String::new() };
    let clause = if rest.word("check") {
        Clause::AddCheck { name, expression: rest.group()?.text(), behind: text::rest(&mut rest) }
    } else if rest.is_word("foreign") {
        Clause::AddForeignKey(ForeignKey::read(&mut rest, &name)?)
    } else {
        Clause::AddKey(Key::read(&mut rest, name)?)
    };
    *item = rest;
    Some(clause)
}

fn dropped(item: &mut Reader<'_>) -> Option<Clause> {
    // A word that stands alone is a column's name.
    let kinds = ["foreign key", "constraint", "check", "index", "key", "column"];
    let kind = if item.rest.len() > 1 { item.one_of(&kinds) } else { None };
    let (if_exists, name) = (item.word("if exists"), item.name()?);
    Some(match kind {
        Some("foreign key") => Clause::DropForeignKey { name, if_exists },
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
    let _ = item.word("to") || item.word("as") || item.symbol("=");
    Some(Clause::RenameTable { to: item.name()? })
}

fn altered(engine: Engine, item: &mut Reader<'_>) -> Option<Clause> {
    item.word("column");
    let column = item.name()?;
    match item.one_of(&["set default", "drop default", "set visible", "set invisible"])? {
        "set default" => Some(Clause::Default { column, value: Some(column::value(item)?) }),
        "drop default" => Some(Clause::Default { column, value: None }),
        _ if engine == Engine::Mariadb => None,
        verb => Some(Clause::Visibility { column, is_visible: verb == "set visible" }),
    }
}

/// `CHARACTER SET x COLLATE y`
fn converted(engine: Engine, item: &mut Reader<'_>) -> Option<Clause> {
    let (mut charset, mut collation) = (None, None);
    while let Some(option) = charset_option(item) {
        let given = if option == "charset" { &mut charset } else { &mut collation };
        *given = Some(column::charset_name(item)?);
    }
    Some(Clause::Convert(collation.or(charset.map(|name| column::default_collation(engine, &name)))?))
}

fn charset_option(item: &mut Reader<'_>) -> Option<&'static str> {
    if item.word("character set") { Some("charset") } else { item.one_of(&["charset", "collate"]) }
}

/// Names of options that stand before a value.
const OPTIONS: &str = "auto_increment avg_row_length checksum comment compression connection delay_key_write \
    encrypted encryption encryption_key_id engine insert_method key_block_size max_rows min_rows pack_keys \
    page_checksum page_compressed page_compression_level row_format stats_auto_recalc stats_persistent \
    stats_sample_pages table_checksum tablespace transactional union";

/// One option of a table.
pub(crate) fn table_option(item: &mut Reader<'_>) -> Option<Clause> {
    if let Some(by) = item.after("partition by").map(Reader::text) {
        return Some(Clause::Repartition { by: Some(by), text: text::rest(item) });
    } else if item.is_word("remove partitioning") {
        return Some(Clause::Repartition { by: None, text: text::rest(item) });
    } else if begins_partition(*item) {
        return Some(Clause::Partition(text::rest(item)));
    } else if begins_other(*item) {
        return Some(Clause::Other(text::rest(item)));
    } else if item.word("default") || charset_option(&mut item.clone()).is_some() {
        return charset_option(item).and_then(|name| valued(item, name));
    }
    match item.name()?.to_lowercase().as_str() {
        "enable" | "disable" if item.word("keys") => Some(Clause::Hint),
        name @ ("algorithm" | "lock" | "wait") => valued(item, name).and(Some(Clause::Hint)),
        name if crate::name::is_listed(OPTIONS, name) => valued(item, name),
        _ => None,
    }
}

fn valued(item: &mut Reader<'_>, name: &str) -> Option<Clause> {
    item.symbol("=");
    Some(Clause::Option { name: name.to_owned(), value: column::value(item)? })
}

/// True when the same statement adds this column.
pub(crate) fn adds(clauses: &[Clause], column: &str) -> bool {
    clauses.iter().any(|clause| matches!(clause, Clause::AddColumn { new, .. } if same(&new.name, column)))
}

#[cfg(test)]
mod tests {
    use super::{Clause, read};
    use crate::rules::mysql::text::tokens;
    use crate::tokens::Reader;
    use lockstep_core::Engine;

    fn kinds(sql: &str) -> Vec<String> {
        let clauses = read(Engine::Mariadb, Reader::new(&tokens(sql))).unwrap_or_else(|text| panic!("{text}"));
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
        assert_eq!(read(Engine::Mariadb, Reader::new(&tokens(sql))), Err("FROB b".to_owned()));
    }
}
