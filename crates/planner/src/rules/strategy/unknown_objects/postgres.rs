//! What depends on a column or table in PostgreSQL, from `pg_depend`.

use lockstep_core::Engine;

/// All that needs the column, except its own default and the publications that the agent keeps up to date.
pub(super) fn on_column(table: &str, column: &str) -> String {
    let column = literal(column);
    dependents(
        table,
        &format!(
            "link.refobjsubid = (SELECT attnum FROM pg_catalog.pg_attribute WHERE attrelid = family.id AND attname = {column}) \
             AND link.deptype IN ('a', 'n') AND (one.type, own.name) <> ('default value', {column}) AND NOT {}",
            crate::rules::postgres::is_own_publication("link")
        ),
    )
}

/// What is dropped with the table, and the views of it. A publication only loses a member, and no plan knows publications.
pub(super) fn on_table(table: &str) -> String {
    dependents(
        table,
        "(link.deptype = 'a' OR one.type = 'rule') AND one.type NOT IN ('default value', 'table column', 'publication relation')",
    )
}

/// Objects that depend on the table or one of its partitions, and meet the condition. Left out are the sequences and the NOT NULL of
/// columns, and what a partition inherits. Tables and statistics are named with their schemas, as in the catalog.
fn dependents(table: &str, condition: &str) -> String {
    format!(
        "WITH RECURSIVE family (id) AS (SELECT pg_catalog.to_regclass({})::pg_catalog.oid \
         UNION SELECT inhrelid FROM pg_catalog.pg_inherits JOIN family ON inhparent = family.id) \
         SELECT DISTINCT pg_catalog.pg_describe_object(link.classid, link.objid, link.objsubid) AS description, \
         CASE WHEN one.type IN ('table', 'foreign table', 'statistics object') AND own.name !~ '^lockstep_' \
         THEN pg_catalog.format('%I.%I', one.object_names[1], own.name) ELSE own.name END AS name \
         FROM family JOIN pg_catalog.pg_depend AS link ON link.refclassid = 'pg_catalog.pg_class'::pg_catalog.regclass AND link.refobjid = family.id, \
         pg_catalog.pg_identify_object_as_address(link.classid, link.objid, link.objsubid) AS one, \
         LATERAL (SELECT one.object_names[pg_catalog.cardinality(one.object_names)]) AS own (name) \
         WHERE {condition} AND one.type <> 'sequence' \
         AND NOT EXISTS (SELECT FROM pg_catalog.pg_inherits WHERE one.type = 'index' AND inhrelid = link.objid) \
         AND NOT EXISTS (SELECT FROM pg_catalog.pg_constraint WHERE tableoid = link.classid AND oid = link.objid \
         AND (contype = 'n' OR coninhcount > 0 OR conparentid <> 0))",
        literal(table)
    )
}

fn literal(text: &str) -> String {
    lockstep_sql::literal(Engine::Postgres, text)
}
