//! The part of the catalogues that has the objects of a scope. Planning a query in a new session costs more than running it, so queries
//! that would find nothing are left out.

use super::{Visible, classes};
use crate::statement::literal;
use lockstep_core::footprint::Scope;
use std::collections::BTreeSet;

/// The ids of its tables. Settings keep the text of the queries the same.
const TABLES: &str = "(SELECT current_setting('lockstep.tables')::oid[])::oid[]";

/// The names of its objects. `None`: everything.
#[derive(Clone)]
pub(in crate::postgres) struct Part(Option<BTreeSet<String>>);

impl Part {
    pub(super) fn everything() -> Self {
        Self(None)
    }

    /// Everything, unless each name of the scope is a plain one that the server folds as the scope does.
    pub(in crate::postgres) fn of(scope: &Scope) -> Self {
        let plain = |name: &str| {
            let is_plain = name.matches('.').count() <= 1
                && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.".contains(&byte));
            is_plain.then(|| name.to_owned())
        };
        Self(scope.names().and_then(|names| names.into_iter().map(plain).collect()))
    }

    pub(in crate::postgres) fn union<'a>(parts: impl Iterator<Item = &'a Self>) -> Self {
        let names: Option<Vec<_>> = parts.map(|part| part.0.as_ref()).collect();
        Self(names.map(|names| names.into_iter().flatten().cloned().collect()))
    }

    pub(in crate::postgres) fn is_everything(&self) -> bool {
        self.0.is_none()
    }

    /// For the transaction that reads it. The statistics of a catalogue that grows with each tenant are often too low.
    pub(super) fn settings(&self) -> String {
        let Some(names) = &self.0 else { return String::new() };
        let bare = Vec::from_iter(names.iter().filter_map(|name| name.rsplit('.').next())).join(",");
        format!(
            "SET LOCAL lockstep.names = {}; SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off",
            literal(&bare)
        )
    }

    /// True when it may have a schema or an extension.
    pub(super) fn may_have_global_objects(&self) -> bool {
        self.0.as_ref().is_none_or(|names| names.iter().any(|name| !name.contains('.')))
    }

    /// A query that finds its tables for the other queries, and returns the other kinds of objects that it may have.
    pub(super) fn finding(&self, visible: &Visible) -> Option<String> {
        self.0.as_ref()?;
        let is_named = |column: &str| {
            format!(
                "lower(replace(replace(split_part({column}, '(', 1), '\"', ''), '`', ''))
                    = ANY ((SELECT string_to_array(current_setting('lockstep.names'), ','))::text[])"
            )
        };
        Some(format!(
            "SELECT array_remove(ARRAY[
                    CASE WHEN bool_or(relhastriggers AND EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal OFFSET 0)) THEN 'trigger' END,
                    CASE WHEN bool_or(EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid OFFSET 0)) THEN 'policy' END,
                    CASE WHEN bool_or(relkind = 'v') THEN 'view' END,
                    CASE WHEN bool_or(relkind = 'S') THEN 'sequence' END
                ] || ARRAY(SELECT CASE classid
                    WHEN 'pg_type'::regclass THEN (SELECT 'type' FROM pg_type WHERE oid = objid AND {type_name})
                    WHEN 'pg_proc'::regclass THEN (SELECT 'function' FROM pg_proc WHERE oid = objid AND {function_name})
                    WHEN 'pg_statistic_ext'::regclass THEN 'statistics' END
                    FROM {members} AND classid <> 'pg_class'::regclass), NULL),
                set_config('lockstep.tables', coalesce(array_agg(c.oid) FILTER (WHERE relkind IN ('r', 'p', 'm', 'f')), '{{}}')::text, true)
             FROM pg_class c WHERE {relations} AND CASE WHEN {table_name} THEN NOT EXISTS (
                SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e' OFFSET 0){without_ledger} END",
            members = visible.members(),
            relations = visible.relations_without_indexes(),
            without_ledger = visible.without_ledger(),
            type_name = is_named("typname"),
            function_name = is_named("proname"),
            table_name = is_named("relname"),
        ))
    }

    /// A condition that this is the id of one of its tables.
    pub(super) fn has_table(&self, id: &str, visible: &Visible) -> String {
        match self.0 {
            Some(_) => format!("{id} = ANY ({TABLES})"),
            None => format!("{id} IN (SELECT c.oid FROM {})", classes(visible, "")),
        }
    }

    /// More of a condition for the relation `c`, which may be a view.
    pub(super) fn condition(&self) -> String {
        self.0.as_ref().map(|_| format!(" AND c.oid = ANY ({TABLES})")).unwrap_or_default()
    }
}
