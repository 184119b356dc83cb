//! An UPDATE whose values are computed once, into a helper table, and then written in batches.
//!
//! Batches of the statement itself would each see another state of the table, so a window function would give numbers twice. And each
//! row would repeat the whole query, unless an index answers it.

use crate::catalog::Catalog;
use crate::catalog::postgres::IndexDefinition;
use crate::draft::{Draft, Drafts, Role, together};
use crate::fold::postgres::lookup::is_key;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{clause, lex};
use crate::name::{joined, quote};
use crate::rules::copied_rows::helper_table;
use crate::rules::postgres::dialect::TableInfo;
use crate::rules::postgres::sync;
use crate::rules::rule::Planned;
use crate::rules::strategy::row_writes;
use crate::rules::usage;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_core::step::{Action, Phase, RowWrite};
use lockstep_sql::postgres::Update;
use lockstep_sql::token::Token;

/// Reading so many rows again for each updated row is cheap enough.
const SCANNED_ROWS_MAX: u64 = 100;

/// The steps. `values` has each assigned column with its expression.
pub(super) fn plan(
    found: &TableInfo,
    update: &Update,
    values: &[(String, String)],
    revert: Option<Action>,
) -> Planned {
    let key = Vec::from_iter(found.batch_key()?.iter().map(|column| quote(column)));
    let columns = Vec::from_iter(values.iter().map(|(column, _)| quote(column)));
    let helper =
        helper_table(Engine::Postgres, &found.to_string(), &joined(values, "_", |(column, _)| column.clone()));
    let numbered =
        |kind: &str, count: usize| joined(1..=count, ", ", |number| format!("lockstep_{kind}_{number}"));
    let [own_key, old, new] =
        [numbered("key", key.len()), numbered("old", columns.len()), numbered("new", columns.len())];
    let of = |row: &str, columns: &[String]| joined(columns, ", ", |column| format!("{row}.{column}"));

    let alias = update.table.alias.as_deref().map(quote);
    let row = alias.clone().unwrap_or_else(|| found.sql());
    // Of several rows that match, any one gives the values, as it does on the server.
    let query = format!(
        "SELECT DISTINCT ON ({0}) {0}, {1}, {2} FROM {3}{4}{5}{6}",
        of(&row, &key),
        of(&row, &columns),
        joined(values, ", ", |(_, value)| value.clone()),
        found.sql(),
        clause("AS", alias),
        joined(&update.from, "", |source| format!(", {source}")),
        clause("WHERE", update.condition.as_ref()),
    );
    let drop = format!("DROP TABLE IF EXISTS {helper}");
    let create = vec![
        drop.clone(),
        format!("CREATE TABLE {helper} ({own_key}, {old}, {new}) AS {query}"),
        // Default privileges must not show the values to others.
        format!("ALTER TABLE {helper} ADD PRIMARY KEY ({own_key}), ENABLE ROW LEVEL SECURITY"),
        format!("ANALYZE {helper}"),
    ];
    let compute = Draft::new(
        format!("fill a work table for the update of {found}"),
        Phase::Backfill,
        together(create),
        Some(together(drop.clone())),
    )
    .scans(found.rows)
    .why("The values are computed once, from one snapshot; no row is locked.");
    let discard = Draft::traceless(
        format!("drop the work table for the update of {found}"),
        Phase::Backfill,
        together(drop),
    )
    .why("All rows have their values.");

    let lookup = format!("FROM {helper} WHERE ({own_key}) = ({})", of(&found.sql(), &key));
    let set = format!("({}) = (SELECT {new} {lookup})", columns.join(", "));
    // A value that a client has written since then is the later one.
    let is_unchanged =
        format!("EXISTS (SELECT {lookup} AND NOT ({}))", sync::differs(&old, &of(&found.sql(), &columns)));
    let batches = row_writes::in_batches(found, RowWrite::Set(set), Some(is_unchanged), revert)?;
    let steps = [vec![compute.role(Role::RowWrite)], batches.steps, vec![discard.role(Role::RowWrite)]].concat();
    Ok(Drafts { steps, ..batches })
}

/// True unless each row finds its match in what follows FROM quickly: in a list of values, in a tiny table, or by an index.
pub(super) fn has_slow_join(catalog: &Catalog, update: &Update) -> bool {
    let from = lex(&joined(&update.from, "", |source| format!(", {source}")));
    let is_stored = |name: &Name| {
        let key = name.key();
        catalog.schema.tables.contains_key(&key) || catalog.objects("view").any(|(view, _)| *view == key)
    };
    let stored = Vec::from_iter(usage::relations(&from).iter().map(Name::of).filter(is_stored));
    let is_plain = from.iter().skip(1).all(|token| token.is_name() || token.is_symbol("."));
    let [source] = &stored[..] else { return !stored.is_empty() };
    let Some(table) = catalog.schema.tables.get(&source.key()).filter(|_| is_plain) else { return true };

    let condition = lex(&update.condition.as_ref().map(ToString::to_string).unwrap_or_default());
    let row = update.table.alias.as_ref().unwrap_or(&update.table.name.name);
    let is_tiny = !catalog.is_created_here(&source.key())
        && catalog.rows(&source.key()).is_some_and(|rows| rows <= SCANNED_ROWS_MAX);
    !is_tiny && !leading_columns(table).any(|column| is_compared(&condition, &column, row))
}

/// The first column of each index.
fn leading_columns(table: &Table) -> impl Iterator<Item = String> {
    let of_keys =
        table.constraints.values().filter(|one| is_key(one)).filter_map(|key| key.columns.first().cloned());
    // The body is `method (column, ...)`.
    let bodies = table.indexes.values().filter_map(IndexDefinition::of).map(|index| lex(&index.body));
    of_keys.chain(bodies.filter_map(|body| Some(body.get(2)?.value.clone())))
}

/// True when the condition has the column on one side of `=`, unless it is that of the updated `row`.
fn is_compared(condition: &[Token], column: &str, row: &str) -> bool {
    let is_symbol = |token: Option<&Token>, symbol| token.is_some_and(|token| token.is_symbol(symbol));
    (0..condition.len()).filter(|at| condition[*at].names(column)).any(|at| {
        let before = match &condition[..at] {
            [.., table, dot] if dot.is_symbol(".") && table.names(row) => return false,
            [before @ .., _, dot] if dot.is_symbol(".") => before,
            before => before,
        };
        let next = condition.get(at + 1);
        is_symbol(next, "=") || (is_symbol(before.last(), "=") && !is_symbol(next, ":"))
    })
}
