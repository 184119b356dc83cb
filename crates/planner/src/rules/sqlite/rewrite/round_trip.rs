//! SQLite's FAQ and Doctrine rebuild a table by way of a backup: copy the rows, drop the table, create it again, copy the rows back, and
//! drop the backup. That amounts to the plain rebuild, with one copy.

use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, named};
use crate::name::{joined, own, quote, quoted_list};
use crate::rules::sqlite::table::definition::Affinity;
use crate::rules::sqlite::table::rebuild_script::new_table;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::sqlite;
use lockstep_sql::sqlite::dml::{Insert, Source, Write, WriteRows};
use lockstep_sql::sqlite::text::{self, is_column, renaming, uses};
use lockstep_sql::token::Reader;

/// The plain rebuild for a round trip that begins with the first statement, and how many statements it replaces.
pub(super) fn as_rebuild(
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<(usize, Vec<ScriptStatement>)> {
    let backup = Backup::read(statements, catalog)?;
    let count = backup.count + 4;
    let written = statements.get(..count).filter(|all| all.iter().all(|one| one.directives.is_empty()))?;
    let [drop, create, restore, drop_backup] = &written[backup.count..] else { return None };

    let (created, definition) = new_table(create.sqlite()?)?;
    let restored = RowCopy::of(restore)?;
    let is_round_trip = [drop.sqlite()?.dropped_table()?, &created, &restored.to]
        .iter()
        .all(|name| name.eq_ignore_ascii_case(&backup.table))
        && [drop_backup.sqlite()?.dropped_table()?, &restored.from]
            .iter()
            .all(|name| name.eq_ignore_ascii_case(&backup.name));
    // The backup's rows have numbers of their own, and lack the other columns.
    let old = &named(&catalog.schema.tables, &backup.table)?.1.columns;
    let absent = old.iter().map(|column| column.name.as_str()).chain(["rowid", "oid", "_rowid_", &backup.name]);
    let mut absent = absent.filter(|name| !text::includes(&backup.columns, name));
    if !is_round_trip || absent.any(|name| restored.expressions.iter().any(|expression| uses(expression, name))) {
        return None;
    }

    let (table, interim) = (&created, own("next", &[&created]));
    let columns = restored.columns.map(|columns| format!(" ({})", quoted_list(&columns))).unwrap_or_default();
    let values = joined(&restored.expressions, ", ", |expression| match expression.as_str() {
        "*" => quoted_list(&backup.columns),
        _ => expression.clone(),
    });
    let texts = [
        (create, format!("CREATE TABLE {} {}", quote(&interim), definition.text)),
        (restore, format!("INSERT INTO {}{columns} SELECT {values} FROM {}", quote(&interim), quote(table))),
        (drop, drop.sql.clone()),
        (drop_backup, renaming(&interim, table)),
    ];
    Some((count, texts.map(|(origin, sql)| origin.with_sql(Engine::Sqlite, &sql)).into()))
}

/// A new table that holds some columns of every row of another, under their names and unchanged.
struct Backup {
    name: String,
    table: String,
    columns: Vec<String>,
    /// The number of statements that make it.
    count: usize,
}

impl Backup {
    fn read(statements: &[ScriptStatement], catalog: &Catalog) -> Option<Self> {
        let first = statements.first()?;
        let tokens = text::tokens(&first.sql);
        let mut reader = Reader::new(&tokens);
        reader.one_of(&["create table", "create temp table", "create temporary table"])?;
        let name = reader.name().filter(|name| named(&catalog.schema.tables, name).is_none())?;
        let with_sql = |sql: String| first.with_sql(Engine::Sqlite, &sql);

        let (declared, copy) = if reader.word("as") {
            // An alias would give the backup's column another name.
            reader.find(&["as"]).is_none().then_some(())?;
            (None, RowCopy::of(&with_sql(format!("INSERT INTO {} {}", quote(&name), reader.text())))?)
        } else {
            // ON CONFLICT can leave rows out, or replace a NULL.
            (!uses(&first.sql, "conflict")).then_some(())?;
            let create = with_sql(format!("CREATE TABLE {} {}", quote(&name), reader.text()));
            (Some(new_table(create.sqlite()?)?.1.table), RowCopy::of(statements.get(1)?)?)
        };
        let copied = copy.plain_columns(named(&catalog.schema.tables, &copy.from)?.1)?;
        let is_faithful = copy.to.eq_ignore_ascii_case(&name)
            && declared.as_ref().is_none_or(|backup| holds_unchanged(backup, copy.columns.as_deref(), &copied));
        let columns = declared.as_ref().map_or(copied, |backup| Vec::from_iter(&backup.columns));
        is_faithful.then(|| Self {
            columns: columns.iter().map(|column| column.name.clone()).collect(),
            count: 1 + usize::from(declared.is_some()),
            name,
            table: copy.from,
        })
    }
}

/// True when each column of the backup gets the values of its namesake, and converts none. `listed` are the columns of the INSERT.
fn holds_unchanged(backup: &Table, listed: Option<&[String]>, copied: &[&Column]) -> bool {
    let targets = match listed {
        Some(names) => names.iter().filter_map(|name| column_of(backup, name)).collect(),
        None => Vec::from_iter(&backup.columns),
    };
    let keeps = |(target, source): (&&Column, &&Column)| {
        target.name.eq_ignore_ascii_case(&source.name)
            && [Affinity::Blob, Affinity::of(source)].contains(&Affinity::of(target))
    };
    [targets.len(), copied.len()] == [backup.columns.len(); 2] && targets.iter().zip(copied).all(keeps)
}

/// An INSERT of every row of one table into another.
struct RowCopy {
    to: String,
    columns: Option<Vec<String>>,
    from: String,
    expressions: Vec<String>,
}

impl RowCopy {
    fn of(statement: &ScriptStatement) -> Option<Self> {
        let sqlite::Statement::WriteRows(WriteRows { table: to, action: Write::Insert(Some(insert)), .. }) =
            statement.sqlite()?.clone()
        else {
            return None;
        };
        let Insert { columns, source: Source::Table { table: from, expressions } } = insert else { return None };
        Some(Self { to, columns, from, expressions })
    }

    /// The columns that it selects. `None` if it computes a value.
    fn plain_columns<'a>(&self, source: &'a Table) -> Option<Vec<&'a Column>> {
        if self.expressions == ["*"] {
            return Some(source.columns.iter().collect());
        }
        let selected =
            |expression: &String| source.columns.iter().find(|column| is_column(expression, &column.name));
        self.expressions.iter().map(selected).collect()
    }
}
