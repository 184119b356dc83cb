//! An UPDATE that reads, in other rows, the columns that it sets. To repeat it, a query with its table's name shows those rows as they
//! were before.

use super::super::clauses::Change;
use super::super::table::{Images, ROW, typed_like};
use super::super::update::Update;
use super::Upgrade;
use crate::name::{bare, joined};
use crate::rules::usage::is_keyword;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::quote;

/// True when it may read what it writes in other rows.
pub(super) fn are_read(upgrade: &Upgrade<'_, '_>, update: &Update, change: &Change) -> bool {
    let data = upgrade.data();
    let times = |name: &str| data.tokens.iter().filter(|token| token.names(name)).count();
    data.mentions_of(&update.table) > 1 && change.assignments.iter().any(|one| times(&one.column) > 1)
}

/// The statement with that query, and a name of the table that the query does not hide. `None` if the statement would get past the
/// query, or needs more of a table than its `columns`. On MariaDB and MySQL, only the database's name would tell the two apart.
pub(super) fn shown_to(
    upgrade: &Upgrade<'_, '_>,
    update: &Update,
    change: &Change,
    columns: &[&Column],
) -> Option<(Change, String)> {
    let (data, journal) = (upgrade.data(), &update.journal);
    let (name, table) = match data.engine {
        Engine::Postgres => (bare(&update.table), update.table_sql.clone()),
        Engine::Sqlite => (&*update.table, format!("main.{}", update.table_sql)),
        Engine::Mariadb | Engine::Mysql => return None,
    };
    let is_qualified = data.tokens.windows(2).any(|two| two[0].is_symbol(".") && two[1].names(name));
    if is_qualified
        || journal.images != Images::Both
        || data.reads_whole_rows()
        || data.tokens.iter().any(|token| is_keyword(token, "group indexed only recursive tablesample"))
        || upgrade.later().any(|(later, _)| later.affects(data))
    {
        return None;
    }

    let names = Vec::from_iter(columns.iter().map(|column| quote(data.engine, &column.name)));
    let values = joined(&names, ", ", |name| update.earlier_value(name));
    let query =
        format!("SELECT {values} FROM {table} AS {ROW} LEFT JOIN {} ON {}", journal.sql(), update.has_written());
    let query = typed_like(data.engine, &table, &names, query);
    let definition = format!("{} AS NOT MATERIALIZED ({query})", quote(data.engine, name));
    Some((Change { filter: change.filter.with_first(&definition), ..change.clone() }, table))
}
