//! The clauses of `ALTER TABLE`.

use super::column::{NewColumn, charset_of, default_collation, read_charset_name, read_value};
use super::key::{ForeignKey, Key, PRIMARY};
use super::table_option::{OptionKind, TableOption};
use super::text::{self, same};
use super::{Error, skip_drop_behavior};
use crate::name::joined;
use crate::token::Reader;
use lockstep_core::Engine;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Clause {
    AddColumn {
        new: NewColumn,
        if_not_exists: bool,
    },
    /// `ADD INDEX`, `ADD UNIQUE`, `ADD PRIMARY KEY`, ...
    AddKey(Key),
    AddForeignKey(ForeignKey),
    /// `ADD CHECK`; the name may be empty.
    AddCheck {
        name: String,
        expression: String,
        is_enforced: bool,
    },
    DropColumn {
        name: String,
        if_exists: bool,
    },
    /// `DROP INDEX`, `DROP KEY`
    DropIndex {
        name: String,
        if_exists: bool,
    },
    DropPrimaryKey,
    DropForeignKey {
        name: String,
        if_exists: bool,
    },
    /// `DROP CONSTRAINT`, `DROP CHECK`: a constraint of any kind.
    DropConstraint {
        name: String,
        if_exists: bool,
    },
    /// `MODIFY`, or `CHANGE` with another name.
    Change {
        from: String,
        new: NewColumn,
        if_exists: bool,
    },
    RenameColumn {
        from: String,
        to: String,
    },
    /// `RENAME INDEX`, `RENAME KEY`
    RenameIndex {
        from: String,
        to: String,
    },
    /// `RENAME TO`
    RenameTable {
        to: String,
    },
    /// `SET DEFAULT` with the value as written, or `DROP DEFAULT`.
    Default {
        column: String,
        value: Option<String>,
    },
    /// MySQL's `SET VISIBLE` or `SET INVISIBLE`.
    Visibility {
        column: String,
        is_visible: bool,
    },
    /// `CONVERT TO CHARACTER SET`, with the collation that is meant.
    Convert(String),
    /// `ENGINE`, `COMMENT`, ...
    Option(TableOption),
    /// `PARTITION BY` with what follows it, or `REMOVE PARTITIONING`.
    Repartition {
        by: Option<String>,
        clause: PartitionClause,
    },
    /// Another clause about partitions.
    Partition(PartitionClause),
    Force,
    /// `ORDER BY`, `DISCARD TABLESPACE`, ...
    Unsupported(Unsupported),
}

/// A clause about partitions. It is the last of its statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionClause {
    pub action: PartitionAction,
    /// Its first two words in upper case, for messages.
    pub keywords: String,
    /// As written.
    pub text: String,
}

/// What a [`PartitionClause`] does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PartitionAction {
    /// `ADD PARTITION`, with the names that it lists.
    Add(Vec<String>),
    /// `DROP PARTITION`, with the names that it lists.
    Drop(Vec<String>),
    /// `TRUNCATE PARTITION`
    Truncate,
    /// `ANALYZE PARTITION`, `REPAIR PARTITION`, ...
    Maintain,
    /// `PARTITION BY`, `REORGANIZE PARTITION`, ...
    MoveRows,
}

/// A clause that is only read far enough to name it in a refusal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unsupported {
    /// `None`: it is unknown.
    pub feature: Option<Feature>,
    /// As written.
    pub text: String,
}

/// What an [`Unsupported`] clause is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Feature {
    RowOrder,
    SystemVersioning,
    Tablespace,
}

impl Unsupported {
    pub(super) fn of(clause: Reader<'_>) -> Self {
        let feature = match clause.clone().one_of(&["order by", "discard", "import"]) {
            Some("order by") => Some(Feature::RowOrder),
            Some(_) => Some(Feature::Tablespace),
            None => clause.find(&["system versioning", "add period"]).map(|_| Feature::SystemVersioning),
        };
        Self { feature, text: clause.text() }
    }
}

/// Reads all that follows the table's name.
pub(super) fn read_all(engine: Engine, reader: &mut Reader<'_>) -> Result<Vec<Clause>, Error> {
    // No comma stands before the partitioning.
    let mut list = reader.take_until(&["partition by", "remove partitioning"]);
    let mut clauses = Vec::new();
    while !list.is_empty() {
        // Its list of partitions has commas, too.
        if let Some(clause) = PartitionClause::read(&mut list) {
            clauses.push(Clause::Partition(clause));
            break;
        }
        let whole = take_item(&mut list);
        let mut item = whole;
        let read = read_item(engine, &mut item).filter(|_| item.is_empty());
        clauses.extend(read.ok_or_else(|| Error::Clause(Unsupported::of(whole)))?);
    }
    if !reader.is_empty() {
        clauses.push(read_partitioning(reader));
    }
    Ok(clauses)
}

/// Takes all up to the next comma outside of brackets, and drops the comma.
fn take_item<'a>(list: &mut Reader<'a>) -> Reader<'a> {
    let mut rest = *list;
    while !rest.is_empty() && !rest.is_symbol(",") {
        if rest.group().is_none() {
            rest.take(if rest.is_symbol("(") { usize::MAX } else { 1 });
        }
    }
    let item = list.take(list.rest.len() - rest.rest.len());
    list.symbol(",");
    item
}

/// Reads `PARTITION BY ...` or `REMOVE PARTITIONING`, up to the last token.
pub(super) fn read_partitioning(reader: &mut Reader<'_>) -> Clause {
    let by = reader.after("partition by").map(Reader::text);
    Clause::Repartition { by, clause: PartitionClause::take(reader, PartitionAction::MoveRows) }
}

impl PartitionClause {
    /// `None`: another clause begins here, and nothing is taken.
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let mut rest = *reader;
        let verb = text::keyword(&mut rest).filter(|_| rest.word("partition"))?;
        let action = match verb.as_str() {
            "add" => {
                let definitions = rest.group().into_iter().flat_map(Reader::items);
                PartitionAction::Add(definitions.filter_map(|one| one.after("partition")?.name()).collect())
            }
            "drop" => {
                rest.word("if exists");
                PartitionAction::Drop(rest.items().into_iter().filter_map(|mut one| one.name()).collect())
            }
            "truncate" => PartitionAction::Truncate,
            "analyze" | "check" | "optimize" | "rebuild" | "repair" => PartitionAction::Maintain,
            "coalesce" | "convert" | "exchange" | "reorganize" => PartitionAction::MoveRows,
            _ => return None,
        };
        Some(Self::take(reader, action))
    }

    fn take(reader: &mut Reader<'_>, action: PartitionAction) -> Self {
        let keywords = joined(reader.rest.iter().take(2), " ", |token| token.text.to_uppercase());
        Self { action, keywords, text: text::rest(reader) }
    }
}

/// Drops a hint on how to run the statement, if one is next: each step has its own. InnoDB ignores `DISABLE KEYS`.
pub(super) fn skip_hint(reader: &mut Reader<'_>) -> bool {
    let mut rest = *reader;
    let values: &[&str] = match rest.one_of(&["algorithm", "lock"]) {
        Some("algorithm") => &["default", "instant", "nocopy", "inplace", "copy"],
        Some(_) => &["default", "none", "shared", "exclusive"],
        None => return reader.one_of(&["enable keys", "disable keys"]).is_some(),
    };
    rest.symbol("=");
    rest.one_of(values).inspect(|_| *reader = rest).is_some()
}

/// Reads what stands between two commas.
fn read_item(engine: Engine, item: &mut Reader<'_>) -> Option<Vec<Clause>> {
    const UNSUPPORTED: [&str; 9] = [
        "add period for",
        "add system versioning",
        "data directory",
        "discard",
        "drop system versioning",
        "import",
        "index directory",
        "order by",
        "with system",
    ];
    if UNSUPPORTED.iter().any(|words| item.is_word(words)) {
        return Some(vec![Clause::Unsupported(Unsupported::of(item.take(usize::MAX)))]);
    }
    let clause = match item.one_of(&["add", "drop", "modify", "change", "rename", "alter", "convert to", "force"])
    {
        Some("add") => return read_add(engine, item),
        Some("drop") => read_drop(item)?,
        Some("rename") => read_rename(item)?,
        Some("alter") => read_alter_column(engine, item)?,
        Some("convert to") => read_convert(engine, item)?,
        Some("force") => Clause::Force,
        Some(verb) => read_change(engine, item, verb == "change")?,
        None => return read_options(item),
    };
    Some(vec![clause])
}

/// Options of the table follow each other without commas.
fn read_options(item: &mut Reader<'_>) -> Option<Vec<Clause>> {
    let mut options = Vec::new();
    loop {
        if !skip_hint(item) {
            options.push(Clause::Option(TableOption::read(item)?));
        }
        if item.is_empty() {
            return Some(options);
        }
    }
}

fn read_add(engine: Engine, item: &mut Reader<'_>) -> Option<Vec<Clause>> {
    if let Some(constraint) = read_constraint(engine, item) {
        return Some(vec![constraint]);
    }
    item.word("column");
    let if_not_exists = item.word("if not exists");
    let columns = item.group().map_or_else(|| vec![item.take(usize::MAX)], Reader::items);
    let add = |mut column| {
        let new = NewColumn::read(engine, &mut column).filter(|new| new.more_checks.is_empty())?;
        Some(Clause::AddColumn { new, if_not_exists })
    };
    columns.into_iter().map(add).collect::<Option<Vec<_>>>().filter(|clauses| !clauses.is_empty())
}

/// A key or constraint, as the clause that adds it. `None`: it is something else, and nothing is taken.
pub(super) fn read_constraint(engine: Engine, item: &mut Reader<'_>) -> Option<Clause> {
    let mut rest = *item;
    let is_named = rest.word("constraint") && rest.find(&["primary", "unique", "foreign", "check"]) != Some(0);
    let name = if is_named { rest.name()? } else { String::new() };
    let clause = if rest.word("check") {
        let expression = rest.group()?.text();
        let is_enforced = rest.one_of(&["enforced", "not enforced"]) != Some("not enforced");
        Clause::AddCheck { name, expression, is_enforced }
    } else if rest.is_word("foreign") {
        Clause::AddForeignKey(ForeignKey::read(engine, &mut rest, &name)?)
    } else {
        Clause::AddKey(Key::read(&mut rest, name)?)
    };
    *item = rest;
    Some(clause)
}

fn read_drop(item: &mut Reader<'_>) -> Option<Clause> {
    if item.word("primary key") {
        return Some(Clause::DropPrimaryKey);
    }
    let kind = item.one_of(&["foreign key", "constraint", "check", "index", "key", "column"]);
    let if_exists = item.word("if exists");
    let name = item.name()?;
    Some(match kind {
        Some("foreign key") => Clause::DropForeignKey { name, if_exists },
        Some("constraint" | "check") => Clause::DropConstraint { name, if_exists },
        Some("index" | "key") if same(&name, PRIMARY) && !if_exists => Clause::DropPrimaryKey,
        Some("index" | "key") => Clause::DropIndex { name, if_exists },
        _ => {
            skip_drop_behavior(item);
            Clause::DropColumn { name, if_exists }
        }
    })
}

/// Reads what follows `MODIFY`, or `CHANGE`, which has the old name before the definition. Neither takes `REFERENCES`.
fn read_change(engine: Engine, item: &mut Reader<'_>, has_old_name: bool) -> Option<Clause> {
    item.word("column");
    let if_exists = item.word("if exists");
    let from = if has_old_name { item.name()? } else { item.clone().name()? };
    let new =
        NewColumn::read(engine, item).filter(|new| new.references.is_none() && new.more_checks.is_empty())?;
    Some(Clause::Change { from, new, if_exists })
}

fn read_rename(item: &mut Reader<'_>) -> Option<Clause> {
    let Some(kind) = item.one_of(&["column", "index", "key"]) else {
        let _ = item.word("to") || item.word("as") || item.symbol("=");
        return Some(Clause::RenameTable { to: item.name()? });
    };
    let from = item.name()?;
    item.word("to").then_some(())?;
    let to = item.name()?;
    Some(if kind == "column" { Clause::RenameColumn { from, to } } else { Clause::RenameIndex { from, to } })
}

fn read_alter_column(engine: Engine, item: &mut Reader<'_>) -> Option<Clause> {
    item.word("column");
    let column = item.name()?;
    match item.one_of(&["set default", "drop default", "set visible", "set invisible"])? {
        "set default" => Some(Clause::Default { column, value: Some(read_value(item)?) }),
        "drop default" => Some(Clause::Default { column, value: None }),
        _ if engine == Engine::Mariadb => None,
        verb => Some(Clause::Visibility { column, is_visible: verb == "set visible" }),
    }
}

/// Reads `CHARACTER SET x [COLLATE y]`. The name of a collation begins with that of its character set.
fn read_convert(engine: Engine, item: &mut Reader<'_>) -> Option<Clause> {
    OptionKind::read_charset_or_collation(item).filter(|kind| *kind == OptionKind::Charset)?;
    let charset = read_charset_name(item)?;
    if !item.word("collate") {
        return Some(Clause::Convert(default_collation(engine, &charset)));
    }
    let collation = read_charset_name(item)?;
    let fits = !charset.contains('_') && charset_of(&collation) == charset_of(&charset);
    fits.then_some(Clause::Convert(collation))
}

/// True when the same statement adds this column.
pub fn adds(clauses: &[Clause], column: &str) -> bool {
    clauses.iter().any(|clause| matches!(clause, Clause::AddColumn { new, .. } if same(&new.name, column)))
}

#[cfg(test)]
mod tests {
    use super::{Clause, Engine, Error, Reader, Unsupported, read_all, text::tokens};

    fn read(sql: &str) -> Result<Vec<Clause>, Error> {
        read_all(Engine::Mariadb, &mut Reader::new(&tokens(sql)))
    }

    fn kinds(sql: &str) -> Vec<String> {
        let clauses = read(sql).unwrap_or_else(|error| panic!("{sql}: {error:?}"));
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
            ("ALGORITHM=INPLACE, LOCK=NONE", ""),
            ("LOCK=NONE, DROP PARTITION a, b", "Partition"),
            ("ADD PRIMARY KEY (a) PARTITION BY HASH (a) PARTITIONS 4", "AddKey Repartition"),
            ("ADD a int REMOVE PARTITIONING", "AddColumn Repartition"),
            ("DROP PARTITION a, b", "Partition"),
            (
                "ADD SYSTEM VERSIONING, DROP SYSTEM VERSIONING, ADD system int, FORCE",
                "Unsupported Unsupported AddColumn Force",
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
        assert_eq!(read(sql), Err(Error::Clause(Unsupported { feature: None, text: "FROB b".to_owned() })));
    }
}
