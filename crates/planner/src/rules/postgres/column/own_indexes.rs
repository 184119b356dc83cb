//! Carries [a node's own indexes](lockstep_core::own_indexes) through a type change. Each node builds a twin of each on the new column,
//! and the two exchange their names with the columns.
//!
//! A twin's name has the id of its original, so an index that was rebuilt meanwhile has no twin, and blocks the swap.

use crate::draft::Draft;
use crate::fold::postgres::syntax::literal;
use crate::name::{joined, quote};
use crate::rules::postgres::column::shadow;
use crate::rules::postgres::dialect::{RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo};
use crate::rules::postgres::sync;
use lockstep_core::own_indexes::TWIN_PREFIX;
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::generator;

/// Cuts a printed definition so that a column's name is a piece only where it means the column.
const PIECES: &str = r#"'(?:[^']|'')*'|(?:::|[.]|COLLATE |USING )?(?:"(?:[^"]|"")*"|[[:alnum:]_$]+)[(.=]?|."#;

/// Those on one column. All steps and statements are absent unless some node has indexes of its own.
pub(super) struct OwnIndexes<'a, 'b> {
    pub(super) rule: &'a RuleContext<'b>,
    pub(super) found: &'a TableInfo,
    /// Its name before the change.
    pub(super) column: &'a str,
}

/// The present names of the two columns.
#[derive(Clone, Copy)]
pub(super) struct Columns<'a> {
    pub(super) indexed: &'a str,
    pub(super) other: &'a str,
}

impl OwnIndexes<'_, '_> {
    fn are_carried(&self) -> bool {
        self.rule.catalog.has_own_indexes && !self.found.table.is_partitioned()
    }

    /// As [`shadow::all_known`], without the indexes that will get a twin, or that have one on the column `twins_on`.
    pub(super) fn all_known(&self, twins_on: Option<&str>) -> Assertion {
        let originals = self.originals(Columns { indexed: self.column, other: twins_on.unwrap_or(self.column) });
        let condition = if twins_on.is_some() { " WHERE twin_id IS NOT NULL" } else { "" };
        let carried =
            self.are_carried().then(|| format!("SELECT relname::text FROM ({originals}) AS own{condition}"));
        let known = shadow::known(self.rule, self.found, self.column).and_selected(carried);
        known.only_on_column(&self.found.display_name(self.column), self.column)
    }

    /// The step that builds the twins. `shown` stands for the other column.
    pub(super) fn build(&self, columns: Columns<'_>, shown: &str) -> Option<Draft> {
        let body = format!(
            "SELECT pg_catalog.string_agg(CASE piece[1] WHEN pg_catalog.quote_ident({}) THEN {} ELSE piece[1] END, '' ORDER BY number) \
             FROM pg_catalog.regexp_matches(body, {}, 'g') WITH ORDINALITY AS pieces (piece, number)",
            literal(columns.indexed),
            literal(&quote(columns.other)),
            literal(PIECES)
        );
        let table = literal(&self.found.sql());
        let create =
            format!("pg_catalog.format('CREATE INDEX CONCURRENTLY %I ON %s %s', twin, {table}, ({body}))");
        let drop = "pg_catalog.format('DROP INDEX CONCURRENTLY IF EXISTS %s', id)".to_owned();
        let (forward, revert) = (
            generator::query(&self.originals(columns), &[create]),
            generator::query(&self.twins(columns.other), &[drop]),
        );
        let step =
            Draft::autocommit(format!("create node-specific indexes on {shown}"), Phase::Expand, forward, revert)
                .adding(format!("node-specific indexes on {shown}"))
                .holds(self.found, SHARE_UPDATE_EXCLUSIVE)
                .why("Each node builds the indexes that exist only on that node, online.");
        self.are_carried().then_some(step)
    }

    /// Ends a step with the exchange of the names. The columns are as at the end of the step, and of its revert.
    pub(super) fn exchange(&self, step: &mut Draft, forward: Columns<'_>, revert: Columns<'_>) {
        if self.are_carried() {
            step.append(self.exchanging(forward), self.exchanging(revert));
        }
    }

    /// A twin whose original was dropped goes too.
    fn exchanging(&self, columns: Columns<'_>) -> String {
        sync::do_block(&format!(
            "\nDECLARE\n  one record;\nBEGIN\n  FOR one IN SELECT * FROM ({}) AS own WHERE twin_id IS NOT NULL LOOP\n    \
             EXECUTE pg_catalog.format('ALTER INDEX %s RENAME TO %I', one.id, {});\n    \
             EXECUTE pg_catalog.format('ALTER INDEX %s RENAME TO %I', one.twin_id, one.relname);\n    \
             EXECUTE pg_catalog.format('COMMENT ON INDEX %s IS %L', one.twin_id, pg_catalog.obj_description(one.id, 'pg_class'));\n  \
             END LOOP;\n  FOR one IN {} LOOP\n    EXECUTE pg_catalog.format('DROP INDEX %s', one.id);\n  END LOOP;\nEND ",
            self.originals(columns),
            self.twin_name(columns.indexed, "one.twin_id::pg_catalog.oid"),
            self.twins(columns.other)
        ))
    }

    /// The indexes that the plan does not know and that their printed definition describes completely, each with its twin.
    /// The twins for another column are among them: one of those may have the index's name by the swap.
    fn originals(&self, Columns { indexed, other }: Columns<'_>) -> String {
        let known = joined(shadow::known(self.rule, self.found, self.column).names(), ", ", |name| literal(name));
        let (indexes, twin) = (self.indexes(), self.twin_name(other, "indexrelid"));
        format!(
            "SELECT indexrelid::pg_catalog.regclass AS id, relname, twin, \
             (SELECT indexrelid::pg_catalog.regclass FROM {indexes} WHERE relname = twin AND indisvalid) AS twin_id, \
             pg_catalog.substring(pg_catalog.pg_get_indexdef(indexrelid), '^(?:[^\"(]|\"[^\"]*\")* (USING .*)$') AS body \
             FROM {indexes}, {twin} AS twin WHERE indisvalid AND NOT (indisunique OR indisexclusion OR indisclustered) AND reltablespace = 0 \
             AND (relname !~ '^lockstep_' OR relname ~ '^{TWIN_PREFIX}') AND relname <> ALL (ARRAY[{known}]::text[]) \
             AND indexrelid IN (SELECT objid FROM pg_catalog.pg_depend WHERE classid = pg_class.tableoid AND refclassid = classid \
             AND refobjid = indrelid AND refobjsubid = {})",
            self.number(indexed)
        )
    }

    fn twins(&self, column: &str) -> String {
        let (indexes, prefix) = (self.indexes(), self.twin_name(column, "''"));
        format!(
            "SELECT indexrelid::pg_catalog.regclass AS id FROM {indexes} WHERE pg_catalog.starts_with(relname, {prefix})"
        )
    }

    fn twin_name(&self, column: &str, original: &str) -> String {
        format!("pg_catalog.concat('{TWIN_PREFIX}', {}, '_', {original})", self.number(column))
    }

    fn indexes(&self) -> String {
        format!(
            "pg_catalog.pg_index JOIN pg_catalog.pg_class ON oid = indexrelid AND indrelid = {}",
            self.table_id()
        )
    }

    fn number(&self, column: &str) -> String {
        format!(
            "(SELECT attnum FROM pg_catalog.pg_attribute WHERE attrelid = {} AND attname = {})",
            self.table_id(),
            literal(column)
        )
    }

    fn table_id(&self) -> String {
        format!("pg_catalog.to_regclass({})", literal(&self.found.sql()))
    }
}
