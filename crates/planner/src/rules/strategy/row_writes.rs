//! INSERT, UPDATE and DELETE: at once in a new table, in batches in a table in use.

use crate::draft::{Draft, Drafts, Role, assertion, together};
use crate::name::joined;
use crate::rules::dialect::Dialect;
use crate::rules::rule::{Planned, RuleContext, TableInfo, on};
use crate::wording::{Hazard, hazard};
use lockstep_core::step::{Action, Phase, RowWrite};

/// Rows that a literal INSERT may have without a hazard.
const LITERAL_ROWS_MAX: usize = 1_000;

/// The rows behind VALUES. A value that is no literal is `None`.
pub(crate) type Rows = Vec<Vec<Option<String>>>;

/// A foreign key whose rows are deleted or changed with their parent. All of it is SQL.
pub(crate) struct Cascade {
    pub(crate) table: String,
    pub(crate) columns: String,
    pub(crate) parent_columns: String,
}

/// An INSERT with so many literal `rows`; `keys` has the columns of the primary key and each row's values of them, if all are known.
pub(crate) fn insert<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &TableInfo<D>,
    sql: String,
    rows: usize,
    keys: Option<Keys>,
    cascades: Vec<Cascade>,
) -> Drafts {
    let delete = format!("DELETE FROM {}", found.sql());
    let inserted = keys.map(|keys| {
        let columns = joined(&keys.columns, ", ", |column| D::quote(column));
        let rows = joined(&keys.rows, ", ", |row| format!("({})", row.join(", ")));
        format!("({columns}) IN ({rows})")
    });
    let by_key = inserted.as_ref().map(|inserted| vec![format!("{delete} WHERE {inserted}")]);
    let is_guarded = !found.is_new && !cascades.is_empty() && rule.statement.reverts().is_empty();
    let guard = inserted.filter(|_| is_guarded).map(|inserted| unreferenced(found, &inserted, &cascades));
    let (phase, revert) = match found.is_new {
        true => (Phase::Expand, Some(vec![delete])),
        false => (Phase::Backfill, rule.statement.directed_revert().or(by_key)),
    };
    let step = found.dml(format!("insert into {found}"), phase, together(sql)).reverted_by(revert.map(together));
    let step = Draft { inserts_values: rows > 0, ..step };
    on(found, [step.why("New rows block no client.")].into_iter().chain(guard).collect())
        .with_hazards((rows > LITERAL_ROWS_MAX).then(|| hazard!(ManyRows { rows })))
}

/// Stops a rollback that would take the applications' rows along with the inserted ones.
fn unreferenced<D: Dialect>(found: &TableInfo<D>, inserted: &str, cascades: &[Cascade]) -> Draft {
    let parent = found.sql();
    let check = |Cascade { table, columns, parent_columns }: &Cascade| {
        let others = if *table == parent { format!(" AND NOT {inserted}") } else { String::new() };
        let query = format!(
            "SELECT {columns} FROM {table} WHERE ({columns}) IN (SELECT {parent_columns} FROM {parent} WHERE {inserted}){others}"
        );
        assertion(format!("no row of {table} references the new rows of {found}"), query)
    };
    let role = cascades.iter().all(|cascade| cascade.table != parent).then_some(Role::InsertCheck);
    Draft {
        role,
        ..Draft::traceless(
            format!("check references to {found} (rollback only)"),
            Phase::Backfill,
            Action::Nothing,
        )
    }
    .reverted_by(Action::Assert { assertions: cascades.iter().map(check).collect() })
    .why("No-op; a rollback stops here if it would delete or change other rows.")
}

/// The keys of inserted rows, by which a revert deletes them.
pub(crate) struct Keys {
    pub(crate) columns: Vec<String>,
    pub(crate) rows: Vec<Vec<String>>,
}

impl Keys {
    /// `None` unless every row has literals in the whole key. `written` are the statement's columns, if it lists them.
    pub(crate) fn of<D: Dialect>(
        found: &TableInfo<D>,
        key: &[String],
        written: Option<Vec<String>>,
        rows: &Rows,
    ) -> Option<Self> {
        let written =
            written.unwrap_or_else(|| found.table.columns.iter().map(|column| column.name.clone()).collect());
        let place = |key: &String| written.iter().position(|column| D::same(column, key));
        let places: Vec<usize> = key.iter().map(place).collect::<Option<_>>()?;
        let rows = rows.iter().map(|row| places.iter().map(|place| row.get(*place)?.clone()).collect());
        Some(Self { columns: key.to_vec(), rows: rows.collect::<Option<_>>()? })
    }
}

/// Nobody uses the table. A rollback drops it with its rows.
pub(crate) fn at_once<D: Dialect>(found: &TableInfo<D>, verb: &str, sql: &str) -> Drafts {
    let step = found.dml(format!("{verb} {found}"), Phase::Expand, together(sql.to_owned()));
    on(found, vec![step.reverted_by(Action::Nothing).why("The table is new, so no client is blocked.")])
}

/// What reverts an UPDATE or DELETE. One that only sets columns of the same change needs nothing: a rollback drops them.
pub(crate) fn revert<D>(rule: &RuleContext<'_, D>, sets_new_columns_only: bool) -> Option<Action> {
    rule.statement.directed_revert().map(together).or(sets_new_columns_only.then_some(Action::Nothing))
}

/// An UPDATE or DELETE in batches.
pub(crate) fn in_batches<D: Dialect>(
    found: &TableInfo<D>,
    write: RowWrite,
    only_where: Option<String>,
    revert: Option<Action>,
) -> Planned {
    let (verb, rows) = if write == RowWrite::Delete { ("delete from", "deleted") } else { ("update", "updated") };
    let batches = found.batches(found.batch_key()?, write, only_where);
    let step = found.dml(format!("{verb} {found}"), Phase::Backfill, batches).reverted_by(revert);
    let why = format!("Rows are {rows} in key order, in small batches, each in a short transaction.");
    let drafts = on(found, vec![step.goes_through(found.rows).why(&why)]);
    Ok(drafts.instead_of(D::ROW_LOCK.scanning(found, found.rows)).with_hazard(Hazard::HoldsRowLocks))
}
