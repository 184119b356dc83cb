//! Statements with the same effect as those that were written. The rehearsal compares the two.

mod clauses;
mod fills;
mod foreign_keys;
pub(crate) mod implicit_index;
pub(crate) mod interim;

use crate::catalog::Catalog;
use crate::fold;
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use lockstep_core::schema::Table;
use lockstep_sql::mysql;
use lockstep_sql::mysql::clause::Clause;
use std::borrow::Cow;

/// See [`crate::rules::rewrite::apart`].
pub(crate) fn apart(target: Target, statements: &[ScriptStatement], catalog: &Catalog) -> Vec<ScriptStatement> {
    let engine = target.engine;
    let statements = foreign_keys::dropped_before_tables(engine, statements, catalog);
    let statements = clauses::renames_spelled_out(target, clauses::split(engine, statements), catalog);
    fills::as_backfills(engine, &statements)
}

/// The table and the clauses of an ALTER TABLE.
fn alteration(statement: &ScriptStatement) -> Option<(&String, &[Clause])> {
    match statement.mysql()? {
        mysql::Statement::AlterTable(alter) if !alter.ignores_errors => Some((&alter.name, &alter.clauses)),
        _ => None,
    }
}

/// The tables after the statements so far.
struct Present<'a> {
    target: Target,
    /// `None` after a statement whose effect is not known.
    catalog: Option<Cow<'a, Catalog>>,
}

impl<'a> Present<'a> {
    fn of(target: Target, catalog: &'a Catalog) -> Self {
        Self { target, catalog: Some(Cow::Borrowed(catalog)) }
    }

    fn follow(&mut self, statement: &ScriptStatement) {
        let is_opaque = statement.says(&Directive::Opaque) && statement.job().is_none();
        self.catalog
            .take_if(|catalog| is_opaque || fold::apply(self.target, statement, catalog.to_mut()).is_err());
    }

    /// A table in use.
    fn table(&self, name: &str) -> Option<&Table> {
        self.catalog.as_ref().filter(|catalog| !catalog.is_created_here(name))?.schema.tables.get(name)
    }
}
