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

/// Two for the backup, the drop, two for the new table, and the drop of the backup.
const STATEMENTS: usize = 6;

/// The plain rebuild for a round trip that begins with the first statement, and how many statements it replaces.
pub(super) fn as_rebuild(
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<(usize, Vec<ScriptStatement>)> {
    let backup = Backup::read(statements, catalog)?;
    let written = statements.get(..STATEMENTS).filter(|all| all.iter().all(|one| one.directives.is_empty()))?;
    let [_, _, drop, create, restore, drop_backup] = written else { return None };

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
    Some((STATEMENTS, texts.map(|(origin, sql)| origin.with_sql(Engine::Sqlite, &sql)).into()))
}

/// A new table that holds some columns of every row of another, under their names and unchanged.
struct Backup {
    name: String,
    table: String,
    columns: Vec<String>,
}

impl Backup {
    fn read(statements: &[ScriptStatement], catalog: &Catalog) -> Option<Self> {
        // ON CONFLICT can leave rows out, or replace a NULL.
        let create = statements.first().filter(|create| !uses(&create.sql, "conflict"))?;
        let (name, backup) =
            new_table(create.sqlite()?).filter(|(name, _)| named(&catalog.schema.tables, name).is_none())?;
        let copy = RowCopy::of(statements.get(1)?)?;
        let copied = copy.plain_columns(named(&catalog.schema.tables, &copy.from)?.1)?;
        let is_faithful = copy.to.eq_ignore_ascii_case(&name)
            && holds_unchanged(&backup.table, copy.columns.as_deref(), &copied);
        let columns = backup.table.columns.into_iter().map(|column| column.name).collect();
        is_faithful.then_some(Self { name, table: copy.from, columns })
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
