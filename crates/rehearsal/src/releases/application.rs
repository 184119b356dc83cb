//! Prepares the statements that the running application sends, as the server's statistics have them. They hold no values, and none is executed.

use super::Upgrade;
use super::answer::rejection;
use super::definition::{bare, words};
use super::route::Move;
use crate::copy::Copy;
use lockstep_core::comparison::{Comparison, Difference, Effect, Release};
use lockstep_core::text::DETAILS;
use lockstep_database::{Database, Error};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The most frequent ones are tried.
const STATEMENTS_MAX: usize = 500;

/// A statement of the application.
struct Statement {
    sql: String,
    shown: String,
    /// The first touched table or view that it names.
    relation: String,
}

/// The statements that have worked so far.
pub(super) struct Statements(Vec<Statement>);

impl Statements {
    /// Those that name a touched table or view, and can be prepared on a copy that has run no step.
    pub(super) async fn find(
        original: &dyn Database,
        copy: &Copy,
        upgrade: &Upgrade<'_>,
        comparison: &mut Comparison,
    ) -> Result<Self, Error> {
        let (engine, old) = (upgrade.engine, upgrade.old());
        let relations = Vec::from_iter(old.touched_tables().chain(old.views()));
        let names = Vec::from_iter(relations.iter().map(|relation| bare(engine, relation)));
        let mut found = original.statements(&names).await.unwrap_or_else(|error| {
            comparison.not_tried.push(format!("the application's statements: {error}"));
            Vec::new()
        });
        found.sort_by_key(|statement| Reverse(statement.calls));

        let (mut working, mut seen, mut not_tried) = (Vec::new(), BTreeSet::new(), Vec::new());
        for statement in found {
            let Some(sql) = statement.to_prepare(engine).filter(|sql| seen.insert(sql.clone())) else { continue };
            let named = words(engine, &sql);
            let Some(at) = names.iter().position(|name| named.contains(name) && !statement.is_catalog_alias(name))
            else {
                continue;
            };
            if working.len() < STATEMENTS_MAX && rejection(copy.connection().prepare(&sql).await)?.is_ok() {
                working.push(Statement { sql, shown: statement.shown(), relation: relations[at].clone() });
            } else {
                not_tried.push(statement.shown());
            }
        }
        if let Some(first) = not_tried.first() {
            comparison.not_tried.push(format!(
                "{} of your application's statements, which Lockstep could not replay{DETAILS}they cannot be prepared from the \
                 server's statistics, or are too many. Example: `{first}`",
                not_tried.len()
            ));
        }
        comparison.application_statements = working.len() as u32;
        Ok(Self(working))
    }

    /// Takes out those that no longer work after a step.
    pub(super) async fn broken_by(&mut self, last: Move<'_>, copy: &Copy) -> Result<Vec<Difference>, Error> {
        let mut differences = Vec::new();
        for statement in std::mem::take(&mut self.0) {
            match rejection(copy.connection().prepare(&statement.sql).await)? {
                Ok(()) => self.0.push(statement),
                Err(message) => differences.push(Difference {
                    release: Release::Old,
                    effect: Effect::ApplicationFails,
                    object: statement.relation,
                    statement: statement.shown,
                    expected: "success".to_owned(),
                    found: format!("an error after {last} ({message})"),
                    is_of_rollback: last.is_revert,
                    after_step: None,
                    redefined: Vec::new(),
                }),
            }
        }
        Ok(differences)
    }
}
