//! An INSERT that refers to the application's rows fails on every copy, which has none. An upgrade is rehearsed without it.

use super::definition::{bare, references, words};
use crate::copy::Copy;
use lockstep_core::rehearsal::Change;
use lockstep_core::step::Action;
use lockstep_core::{Engine, Schema};
use lockstep_database::Error;
use lockstep_sql::tokens;
use std::collections::BTreeSet;

/// Runs the statements of an upgrade on a copy of the `old` schema. Returns the INSERTs that lack rows; `None` if anything else fails.
pub(crate) async fn run_others(
    copy: &Copy,
    old: &Schema,
    statements: &[String],
) -> Result<Option<Vec<String>>, Error> {
    let (engine, mut seeds) = (copy.database().engine(), Vec::new());
    // The tables that may have more rows on a node.
    let mut incomplete = BTreeSet::from_iter(old.tables.keys().map(|table| bare(engine, table)));
    for statement in statements {
        let outcome = copy.connection().batch(statement).await;
        let named = words(engine, statement);
        let reads_incomplete = named.contains("select") && !named.is_disjoint(&incomplete);
        let lacks_rows = match (&outcome, target(engine, statement)) {
            (Ok(()), _) => reads_incomplete,
            (Err(Error::ForeignKey { .. }), Some(table)) => !parents(copy, &table).await?.is_disjoint(&incomplete),
            // A subquery that finds no row gives NULL.
            (Err(_), Some(_)) => reads_incomplete && copy.run(&[format!("EXPLAIN {statement}")]).await,
            (Err(_), None) => false,
        };
        incomplete.extend(target(engine, statement).filter(|_| lacks_rows));
        match outcome {
            Ok(()) => {}
            Err(_) if lacks_rows => seeds.push(statement.clone()),
            Err(error) => {
                tracing::debug!(%error, "a statement of the file fails");
                return Ok(None);
            }
        }
    }
    Ok(Some(seeds))
}

/// Takes these INSERTs out of the statements and the steps. Returns a line for each of their tables.
pub(crate) fn leave_out(engine: Engine, change: &mut Change, seeds: &[String]) -> BTreeSet<String> {
    let left_out = BTreeSet::from_iter(seeds.iter().filter_map(|seed| from_table_on(engine, seed)));
    let stays = |statement: &String| from_table_on(engine, statement).is_none_or(|rest| !left_out.contains(&rest));
    change.statements.retain(stays);
    for step in &mut change.steps {
        if let Action::Statements { statements, .. } = &mut step.forward {
            statements.retain(stays);
        }
    }
    let tables = seeds.iter().filter_map(|seed| target(engine, seed));
    tables.map(|table| format!("INSERT INTO {table}: it refers to rows that the copy does not have")).collect()
}

/// The tokens of an INSERT from the name of its table on. A step may have put a schema before that name.
fn from_table_on(engine: Engine, statement: &str) -> Option<Vec<String>> {
    let mut rest = tokens(engine, statement).map(|piece| piece.text);
    rest.next().filter(|verb| verb.eq_ignore_ascii_case("insert"))?;
    rest.find(|word| word.eq_ignore_ascii_case("into"))?;
    let rest = Vec::from_iter(rest);
    let ([_, ".", table, rest @ ..] | [table, rest @ ..]) = &rest[..] else { return None };
    let table = lockstep_sql::unquoted(table).to_lowercase();
    Some([table].into_iter().chain(rest.iter().map(|text| (*text).to_owned())).collect())
}

fn target(engine: Engine, statement: &str) -> Option<String> {
    from_table_on(engine, statement)?.into_iter().next()
}

async fn parents(copy: &Copy, table: &str) -> Result<BTreeSet<String>, Error> {
    let (engine, schema) = (copy.database().engine(), copy.database().schema().await?);
    let children = schema.tables.iter().filter(|(name, _)| bare(engine, name) == table);
    let keys = children.flat_map(|(_, child)| references(engine, &schema, child));
    Ok(keys.map(|key| bare(engine, key.parent)).collect())
}
