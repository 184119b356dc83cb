//! A table of PostgreSQL that one transaction renames, and attaches to a new table with its old name, has kept its rows.

use super::Watch;
use lockstep_core::as_written::Loss;
use lockstep_database::Error;
use lockstep_database::plain::Value;
use lockstep_sql::literal;

/// What belongs to the old table or uses it, and would not reach the rows of other partitions. No row unless it is a partition of the
/// new one.
const LEFT_BEHIND: &str = "
SELECT what FROM pg_catalog.pg_class old JOIN pg_catalog.pg_class new ON new.oid = pg_catalog.pg_partition_root(old.oid)
LEFT JOIN LATERAL (
    SELECT 'view ' || ev_class::regclass FROM pg_catalog.pg_depend JOIN pg_catalog.pg_rewrite rule ON rule.oid = objid
        WHERE classid = rule.tableoid AND refobjid = old.oid AND ev_class <> old.oid
    UNION SELECT pg_catalog.format('foreign key %I of %s', conname, conrelid::regclass) FROM pg_catalog.pg_constraint
        WHERE old.oid IN (conrelid, confrelid) AND contype = 'f' AND conparentid = 0
    UNION SELECT pg_catalog.format('%s for %s', privilege_type, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END) FROM (
        SELECT grantee, privilege_type FROM pg_catalog.aclexplode(coalesce(old.relacl, pg_catalog.acldefault('r', old.relowner)))
        UNION SELECT grantee, pg_catalog.format('%s (%I)', privilege_type, attname)
            FROM pg_catalog.pg_attribute, pg_catalog.aclexplode(attacl) WHERE attrelid = old.oid AND NOT attisdropped
        EXCEPT SELECT grantee, privilege_type FROM pg_catalog.aclexplode(coalesce(new.relacl, pg_catalog.acldefault('r', new.relowner)))
        EXCEPT SELECT grantee, pg_catalog.format('%s (%I)', privilege_type, attname)
            FROM pg_catalog.pg_attribute, pg_catalog.aclexplode(attacl) WHERE attrelid = new.oid) AS rights
    UNION SELECT 'row security' WHERE old.relrowsecurity > new.relrowsecurity OR old.relforcerowsecurity > new.relforcerowsecurity
    UNION SELECT 'publication ' || pubname FROM pg_catalog.pg_publication WHERE oid IN (
        SELECT prpubid FROM pg_catalog.pg_publication_rel WHERE prrelid = old.oid
        EXCEPT SELECT prpubid FROM pg_catalog.pg_publication_rel WHERE prrelid = new.oid)
    UNION (SELECT 'policy ' || polname FROM pg_catalog.pg_policy WHERE polrelid = old.oid
        EXCEPT SELECT 'policy ' || polname FROM pg_catalog.pg_policy WHERE polrelid = new.oid)
    UNION (SELECT 'trigger ' || tgname FROM pg_catalog.pg_trigger WHERE tgrelid = old.oid AND NOT tgisinternal
        EXCEPT SELECT 'trigger ' || tgname FROM pg_catalog.pg_trigger WHERE tgrelid = new.oid)
    UNION SELECT 'the identity of ' || attname FROM pg_catalog.pg_attribute part WHERE attrelid = old.oid AND attidentity <> ''
        AND EXISTS (SELECT FROM pg_catalog.pg_depend WHERE (refobjid, refobjsubid, deptype) = (old.oid, part.attnum, 'i'))
) AS left_behind (what) ON true
WHERE new.oid <> old.oid";

/// Judges the tables that a transaction has renamed, once it has ended.
pub(super) async fn settle(watch: &mut Watch<'_>) -> Result<(), Error> {
    for (table, id) in std::mem::take(&mut watch.set_aside) {
        let name = literal(watch.engine, &table);
        let query =
            format!("{LEFT_BEHIND} AND old.oid = {id} AND new.oid = pg_catalog.to_regclass({name}) ORDER BY 1");
        let rows = watch.connection.query(&query, &[]).await?.concat();
        let left_behind = Vec::from_iter(rows.iter().filter_map(Value::as_text).map(str::to_owned));
        if rows.is_empty() {
            watch.lose(Loss::Table(table));
        } else if !left_behind.is_empty() {
            watch.trial.left_behind.insert(table, left_behind);
        }
    }
    Ok(())
}
