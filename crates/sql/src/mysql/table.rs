//! Statements about tables and their indexes.

use super::clause::{self, Clause, Unsupported};
use super::column::NewColumn;
use super::key::{self, Key, KeyKind};
use super::table_option::TableOption;
use super::{Error, expect, read_name, read_names, skip_drop_behavior, skip_lock_wait, text};
use crate::token::Reader;
use lockstep_core::Engine;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateTable {
    pub name: String,
    pub if_not_exists: bool,
    pub body: TableBody,
    /// The name and all that follows it, as written.
    pub text: String,
}

/// How a new table is defined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TableBody {
    /// Its options, columns, keys and constraints, each as the clause that would add it.
    Elements { clauses: Vec<Clause>, is_versioned: bool },
    /// `LIKE other`
    Like(String),
    /// A query supplies columns and rows.
    Query,
}

impl CreateTable {
    /// Reads what follows `CREATE TABLE`.
    pub(super) fn read(engine: Engine, reader: &mut Reader<'_>) -> Result<Self, Error> {
        let if_not_exists = reader.word("if not exists");
        let text = reader.text();
        let name = read_name(reader)?;
        Ok(Self { name, if_not_exists, body: TableBody::read(engine, reader)?, text })
    }
}

impl TableBody {
    fn read(engine: Engine, reader: &mut Reader<'_>) -> Result<Self, Error> {
        if reader.word("like") {
            return read_name(reader).map(Self::Like);
        }
        let Some(mut elements) = reader.group().filter(|_| reader.find(&["select"]).is_none()) else {
            return Ok(Self::query(reader));
        };
        if elements.word("like") {
            let other = read_name(&mut elements)?;
            return if elements.is_empty() { Ok(Self::Like(other)) } else { Err(Error::Unexpected) };
        }

        let (mut clauses, mut is_versioned) = (Vec::new(), false);
        while !reader.is_empty() {
            reader.symbol(",");
            if reader.one_of(&["as", "ignore", "replace"]).is_some() {
                return Ok(Self::query(reader));
            } else if reader.word("with system versioning") {
                is_versioned = true;
            } else if reader.is_word("partition by") {
                clauses.push(clause::read_partitioning(reader));
            } else {
                clauses.push(Clause::Option(TableOption::read(reader).ok_or(Error::Unexpected)?));
            }
        }

        let mut constraints = Vec::new();
        for element in elements.items() {
            let unsupported = || Error::Clause(Unsupported::of(element));
            let mut rest = element;
            if let Some(constraint) = clause::read_constraint(engine, &mut rest) {
                constraints.push(rest.is_empty().then_some(constraint).ok_or_else(unsupported)?);
                continue;
            }
            let new = NewColumn::read(engine, &mut rest).ok_or_else(unsupported)?;
            clauses.push(Clause::AddColumn { new: new.without_keys(), if_not_exists: false });
            clauses.extend(new.keys().map(Clause::AddKey));
            let check = |(name, expression)| Clause::AddCheck { name, expression, is_enforced: true };
            clauses.extend(new.more_checks.into_iter().map(check));
            // MySQL reads a column's REFERENCES and makes no foreign key.
            clauses.extend(new.references.filter(|_| engine == Engine::Mariadb).map(Clause::AddForeignKey));
        }
        clauses.extend(constraints);
        Ok(Self::Elements { clauses, is_versioned })
    }

    /// The query stays in [`CreateTable::text`].
    fn query(reader: &mut Reader<'_>) -> Self {
        reader.take(usize::MAX);
        Self::Query
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterTable {
    pub name: String,
    pub if_exists: bool,
    /// MariaDB's `IGNORE`: the server deletes or changes rows that do not fit the new definition.
    pub ignores_errors: bool,
    pub clauses: Vec<Clause>,
}

impl AlterTable {
    /// Reads what follows `ALTER`. `None`: something else is altered, and nothing is taken.
    pub(super) fn read(engine: Engine, reader: &mut Reader<'_>) -> Result<Option<Self>, Error> {
        // ONLINE means LOCK=NONE, which each step says itself.
        let mut rest = *reader;
        let ignores_errors = text::flags(&mut rest, &["online", "ignore"]).contains(&"ignore");
        let Some(rest) = rest.after("table") else { return Ok(None) };
        *reader = rest;

        let if_exists = reader.word("if exists");
        let name = read_name(reader)?;
        skip_lock_wait(reader);
        Ok(Some(Self { name, if_exists, ignores_errors, clauses: clause::read_all(engine, reader)? }))
    }

    /// Reads what follows `CREATE [OR REPLACE]`. `None`: something else is created, and nothing is taken.
    pub(super) fn read_create_index(reader: &mut Reader<'_>, or_replace: bool) -> Result<Option<Self>, Error> {
        let mut rest = *reader;
        rest.word("online");
        let kind = KeyKind::read(&mut rest);
        let Some(rest) = rest.after("index") else { return Ok(None) };
        *reader = rest;

        let if_not_exists = reader.word("if not exists");
        let name = reader.name().ok_or(Error::Unexpected)?;
        let index_type = key::read_index_type(reader).ok_or(Error::Unexpected)?;
        expect(reader, "on")?;
        let table = read_name(reader)?;
        let parts = key::read_parts(reader).ok_or(Error::Unexpected)?;
        skip_lock_wait(reader);
        let options = index_type + &key::read_options(reader).ok_or(Error::Unexpected)?;
        while clause::skip_hint(reader) {}

        let drop = or_replace.then(|| Clause::DropIndex { name: name.clone(), if_exists: true });
        let add = Clause::AddKey(Key { kind, name, if_not_exists, parts, options });
        Ok(Some(Self::plain(table, drop.into_iter().chain([add]).collect())))
    }

    /// Reads what follows `DROP INDEX`.
    pub(super) fn read_drop_index(reader: &mut Reader<'_>) -> Result<Self, Error> {
        let if_exists = reader.word("if exists");
        let name = reader.name().ok_or(Error::Unexpected)?;
        expect(reader, "on")?;
        let table = read_name(reader)?;
        skip_lock_wait(reader);
        while clause::skip_hint(reader) {}
        Ok(Self::plain(table, vec![Clause::DropIndex { name, if_exists }]))
    }

    fn plain(name: String, clauses: Vec<Clause>) -> Self {
        Self { name, if_exists: false, ignores_errors: false, clauses }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DropTables {
    pub names: Vec<String>,
    pub if_exists: bool,
}

impl DropTables {
    /// Reads what follows `DROP TABLE`.
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        let if_exists = reader.word("if exists");
        let names = read_names(reader)?;
        skip_lock_wait(reader);
        skip_drop_behavior(reader);
        Ok(Self { names, if_exists })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenameTables {
    pub renames: Vec<Rename>,
    pub if_exists: bool,
}

/// `from TO to`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rename {
    pub from: String,
    pub to: String,
}

impl RenameTables {
    /// Reads what follows `RENAME TABLE`.
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        let if_exists = reader.word("if exists");
        let mut renames = Vec::new();
        while renames.is_empty() || reader.symbol(",") {
            let from = read_name(reader)?;
            skip_lock_wait(reader);
            expect(reader, "to")?;
            renames.push(Rename { from, to: read_name(reader)? });
        }
        Ok(Self { renames, if_exists })
    }
}
