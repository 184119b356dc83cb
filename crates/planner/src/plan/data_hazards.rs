//! Hazards that depend on what the UPDATEs of a change mean for the old release.

use crate::catalog::Catalog;
use crate::catalog::default::normalized;
use crate::draft::{Drafted, Drafts, Finish};
use crate::name::joined;
use crate::rules::outline::Outline;
use crate::script::{Directive, ScriptStatement};
use crate::wording::{Hazard, hazard};
use lockstep_core::Engine;
use lockstep_core::step::Action;
use lockstep_sql::mysql::Statement::ChangeRows;
use lockstep_sql::postgres::{self, quote_if_needed};
use lockstep_sql::token::{Reader, tokens};
use lockstep_sql::{Write, is_mysql};

/// Names an UPDATE of a column that the old release has, and one of new columns that misses later rows.
pub(super) fn warn_of_update(engine: Engine, statement: &ScriptStatement, catalog: &Catalog, drafts: &mut Drafts) {
    if !statement.is_of_upgrade() {
        return;
    }
    for (table, columns) in &updated(engine, statement, catalog) {
        // Both hazards below say more.
        drafts.hazards.retain(|hazard| *hazard != Hazard::BatchesMissWrites);
        let is_new = |column: &String| is_new(catalog, table, column);
        if let Some(column) = columns.iter().find(|column| !catalog.is_created_here(table) && !is_new(column)) {
            drafts.warn(hazard!(UpdateOfColumnInUse { column: format!("{table}.{column}") }));
        } else if sets_defaults(engine, statement, catalog, table) {
            drafts.hazards.retain(|hazard| !matches!(hazard, Hazard::OldRowsKeepDefault { .. }));
        } else if engine != Engine::Postgres && !catalog.is_created_here(table) && !columns.is_empty() {
            // PostgreSQL's rule says more precisely which later writes reach the column.
            let column = joined(columns, ", ", |column| format!("{table}.{column}"));
            drafts.warn(hazard!(UpdatesNotFollowed { column }));
        }
    }
}

/// True when an UPDATE only gives new columns the constants that later rows get by default.
pub(crate) fn only_sets_defaults(
    engine: Engine,
    statement: &ScriptStatement,
    catalog: &Catalog,
    table: &str,
) -> bool {
    let updated = updated(engine, statement, catalog);
    updated.iter().flat_map(|(_, columns)| columns).all(|column| is_new(catalog, table, column))
        && sets_defaults(engine, statement, catalog, table)
}

/// True when an UPDATE only assigns the constants that later rows get by default.
fn sets_defaults(engine: Engine, statement: &ScriptStatement, catalog: &Catalog, table: &str) -> bool {
    let is_default = |assignment: Reader<'_>| {
        let [name, _, value] = assignment.rest else { return None };
        let column = catalog.schema.tables.get(table)?.columns.iter().find(|column| name.names(&column.name))?;
        Some(match &column.default {
            None => value.is_word("null"),
            Some(default) => value.is_literal() && normalized(engine, default) == normalized(engine, &value.text),
        })
    };
    let tokens = tokens(engine, &statement.sql);
    let mut reader = Reader::new(&tokens);
    reader.word("update")
        && reader.skip_past("set")
        && reader.take_until(&["where"]).items().into_iter().all(|assignment| is_default(assignment) == Some(true))
}

/// An UPDATE in one transaction that sets only new columns needs no revert: a rollback drops them.
pub(super) fn spare_revert(engine: Engine, statement: &ScriptStatement, catalog: &Catalog, drafts: &mut Drafts) {
    let has_other_effect =
        |hazard: &Hazard| matches!(hazard, Hazard::CallMayWrite { .. } | Hazard::WriteFiresTrigger { .. });
    let is_plain = statement
        .parsed()
        .is_none_or(|typed| matches!(typed, postgres::Statement::Update(_) | postgres::Statement::Query(_)))
        && !drafts.hazards.iter().any(has_other_effect);
    if !is_plain
        || !catalog.is_complete
        || statement.directives.iter().any(|one| !matches!(one, Directive::Run(_)))
    {
        return;
    }
    let only_updates =
        Outline::of(engine, statement).writes.iter().all(|one| matches!(one.write, Write::Update { .. }));
    let updated = updated(engine, statement, catalog);
    let mut columns =
        updated.iter().flat_map(|(table, columns)| columns.iter().map(move |column| (table, column))).peekable();
    if only_updates && columns.peek().is_some() && columns.all(|(table, column)| is_new(catalog, table, column)) {
        for draft in &mut drafts.steps {
            draft.step.revert.get_or_insert(Action::Nothing);
        }
    }
}

fn is_new(catalog: &Catalog, table: &str, column: &str) -> bool {
    [column, &column.to_lowercase()].iter().any(|name| catalog.is_column_created_here(table, name))
}

/// Each table with its columns. Of a join, MySQL's outline has every name with every column: the catalog tells the real ones.
fn updated(engine: Engine, statement: &ScriptStatement, catalog: &Catalog) -> Vec<(String, Vec<String>)> {
    let (mut written, mut known) = (Vec::new(), Vec::new());
    for one in Outline::of(engine, statement).writes {
        let Write::Update { columns } = &one.write else { continue };
        let found = catalog.schema.tables.iter().find(|(table, _)| one.is_of(engine, table));
        written.push((found.map_or(&one.table, |(name, _)| name).clone(), columns.clone()));
        if let Some((name, table)) = found {
            let is_own = |column: &&String| {
                table.columns.iter().any(|own| own.name.eq_ignore_ascii_case(column))
                    && !matches!(statement.mysql(), Some(ChangeRows(change)) if !change.may_assign(name, column))
            };
            known.push((name.clone(), Vec::from_iter(columns.iter().filter(is_own).cloned())));
        }
    }
    let is_told = known.iter().any(|(_, columns)| !columns.is_empty());
    if is_mysql(engine) && is_told { known } else { written }
}

/// NOT NULL needs no decision for a column that an earlier UPDATE keeps filled for the old release.
pub(super) fn trust_fills(earlier: &Drafted<'_>, drafts: &mut Drafts) {
    let is_filled = |shown: &str| {
        earlier.iter().flat_map(|(_, drafts)| &drafts.steps).any(|draft| match &draft.finish {
            Some(Finish::Fill { table, columns }) => {
                let mut spellings =
                    columns.iter().flat_map(|column| [column.clone(), quote_if_needed(column).to_string()]);
                spellings.any(|column| format!("{table}.{column}") == shown)
            }
            _ => false,
        })
    };
    drafts.hazards.retain(|hazard| !matches!(hazard, Hazard::NullStopsChange { column, .. } | Hazard::RequiredLater { column } if is_filled(column)));
}
