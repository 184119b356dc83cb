//! What depends on what, from `pg_depend`, and what domains demand. Every role may read these catalogs.
//!
//! Objects and dependencies are read apart and joined here: the server has no statistics for such a union, and may join it in
//! quadratic time.

use super::introspect::{Catalogue, not_of_extension};
use crate::error::Error;
use lockstep_core::facts::{Dependent, Domain, Facts, ObjectKind, ObjectRef};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use tokio_postgres::Row;

/// Normal and automatic dependencies. Objects with lower numbers came with the server (`FirstNormalObjectId`).
const DEPENDENCIES: &str = "SELECT classid, objid, objsubid, refclassid, refobjid, refobjsubid FROM pg_depend
    WHERE deptype IN ('n', 'a') AND objid >= 16384 AND refobjid >= 16384";

/// How `pg_depend` identifies an object.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Address {
    catalog: u32,
    id: u32,
    /// 0 for all but columns.
    column: i32,
}

impl Address {
    fn read(row: &Row, first: usize) -> Self {
        Self { catalog: row.get(first), id: row.get(first + 1), column: row.get(first + 2) }
    }
}

/// The server's answers. Joining them can take longer than a transaction may be idle.
#[derive(Default)]
pub(super) struct Rows {
    objects: Vec<Row>,
    dependencies: Vec<Row>,
    domains: Vec<Row>,
}

pub(super) async fn read(catalogue: &Catalogue<'_>) -> Result<Rows, Error> {
    let schemas = catalogue.visible.schemas();
    // One scan of all tenants' relations, instead of one for each kind of object.
    let own_relations = catalogue.visible.hides_tenants().then(|| {
        format!(
            "WITH pg_class AS MATERIALIZED (SELECT tableoid, * FROM pg_catalog.pg_class
                WHERE relnamespace = ANY (ARRAY(SELECT oid FROM pg_namespace n WHERE {schemas}))) "
        )
    });
    let objects = catalogue.rows(&(own_relations.unwrap_or_default() + &objects_query(&schemas))).await?;
    let mut dependencies = DEPENDENCIES.to_owned();
    if catalogue.visible.hides_tenants() {
        let list = |column: usize| {
            let ids = BTreeSet::from_iter(objects.iter().map(|row| row.get::<_, u32>(column).to_string()));
            Vec::from_iter(ids).join(",")
        };
        dependencies += &format!(" AND classid = ANY ('{{{}}}') AND objid = ANY ('{{{}}}')", list(0), list(1));
    }
    Ok(Rows {
        objects,
        dependencies: catalogue.rows(&dependencies).await?,
        domains: catalogue.rows(&domains_query(&schemas)).await?,
    })
}

impl Rows {
    pub(super) fn into_facts(self) -> Facts {
        let objects: HashMap<Address, ObjectRef> =
            self.objects.iter().filter_map(|row| Some((Address::read(row, 0), object(row)?))).collect();

        let mut uses: BTreeMap<ObjectRef, BTreeSet<ObjectRef>> = BTreeMap::new();
        for row in self.dependencies {
            let (user, used) = (Address::read(&row, 0), Address::read(&row, 3));
            // A system column counts as its table.
            let used = objects.get(&Address { column: used.column.max(0), ..used });
            let Some((user, used)) = objects.get(&user).zip(used).filter(|(user, used)| user != used) else {
                continue;
            };
            // Older servers record the expression of a generated column for the column itself.
            let is_expression = user.kind == ObjectKind::Column && used.kind != ObjectKind::Type;
            let kind = if is_expression { ObjectKind::Default } else { user.kind };
            uses.entry(ObjectRef { kind, ..user.clone() }).or_default().insert(used.clone());
        }

        Facts {
            dependents: uses.into_iter().map(|(object, uses)| Dependent { object, uses }).collect(),
            domains: self.domains.iter().filter_map(domain).collect(),
            ..Facts::default()
        }
    }
}

/// The address, kind, relation and name of each object. The query of a view counts as the view, and the checks of a domain and
/// the fields of a composite type count as the type.
fn objects_query(schemas: &str) -> String {
    format!(
        "SELECT o.catalog, o.id, o.part, o.kind, o.relation::regclass::text, o.name FROM (
            SELECT c.tableoid, c.oid, 0, 'relation', c.relnamespace, NULL::oid, c.oid::regclass::text
            FROM pg_class c WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f')
            UNION ALL SELECT c.tableoid, c.oid, a.attnum, 'column', c.relnamespace, c.oid, a.attname::text
            FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid
            WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND a.attnum > 0 AND NOT a.attisdropped
            UNION ALL SELECT d.tableoid, d.oid, 0, 'default', c.relnamespace, c.oid, a.attname::text
            FROM pg_attrdef d JOIN pg_class c ON c.oid = d.adrelid
            JOIN pg_attribute a ON a.attrelid = d.adrelid AND a.attnum = d.adnum
            UNION ALL SELECT k.tableoid, k.oid, 0, 'constraint', k.connamespace, k.conrelid, k.conname::text
            FROM pg_constraint k WHERE k.conrelid <> 0 AND k.contype IN ('p', 'u', 'f', 'c', 'x')
            UNION ALL SELECT c.tableoid, c.oid, 0, 'index', c.relnamespace, i.indrelid, c.relname::text
            FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
            UNION ALL SELECT t.tableoid, t.oid, 0, 'trigger', c.relnamespace, c.oid, t.tgname::text
            FROM pg_trigger t JOIN pg_class c ON c.oid = t.tgrelid WHERE NOT t.tgisinternal
            UNION ALL SELECT p.tableoid, p.oid, 0, 'policy', c.relnamespace, c.oid, p.polname::text
            FROM pg_policy p JOIN pg_class c ON c.oid = p.polrelid
            UNION ALL SELECT r.tableoid, r.oid, 0, 'rule', c.relnamespace, c.oid, r.rulename::text
            FROM pg_rewrite r JOIN pg_class c ON c.oid = r.ev_class WHERE r.rulename <> '_RETURN'
            UNION ALL SELECT r.tableoid, r.oid, 0, 'relation', c.relnamespace, NULL, c.oid::regclass::text
            FROM pg_rewrite r JOIN pg_class c ON c.oid = r.ev_class WHERE r.rulename = '_RETURN'
            UNION ALL SELECT s.tableoid, s.oid, 0, 'statistics', s.stxnamespace, NULL,
                format('%s.%I', s.stxnamespace::regnamespace, s.stxname)
            FROM pg_statistic_ext s
            UNION ALL SELECT p.tableoid, p.oid, 0, 'function', p.pronamespace, NULL, p.oid::regprocedure::text
            FROM pg_proc p WHERE p.oid >= 16384 AND {}
            UNION ALL SELECT t.tableoid, t.oid, 0, 'type', t.typnamespace, NULL,
                coalesce(nullif(t.typelem, 0), t.oid)::regtype::text
            FROM pg_type t
            UNION ALL SELECT k.tableoid, k.oid, 0, 'type', k.connamespace, NULL, k.contypid::regtype::text
            FROM pg_constraint k WHERE k.contypid <> 0
            UNION ALL SELECT c.tableoid, c.oid, a.attnum, 'type', c.relnamespace, NULL, c.reltype::regtype::text
            FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid WHERE c.relkind = 'c' AND a.attnum > 0
        ) o (catalog, id, part, kind, namespace, relation, name)
        WHERE o.id >= 16384 AND o.namespace = ANY (ARRAY(SELECT oid FROM pg_namespace n WHERE {schemas}))",
        not_of_extension("pg_proc", "p.oid")
    )
}

fn object(row: &Row) -> Option<ObjectRef> {
    let kind = match row.get(3) {
        "relation" => ObjectKind::Relation,
        "column" => ObjectKind::Column,
        "default" => ObjectKind::Default,
        "constraint" => ObjectKind::Constraint,
        "index" => ObjectKind::Index,
        "trigger" => ObjectKind::Trigger,
        "policy" => ObjectKind::Policy,
        "rule" => ObjectKind::Rule,
        "statistics" => ObjectKind::Statistics,
        "function" => ObjectKind::Function,
        "type" => ObjectKind::Type,
        _ => return None,
    };
    Some(ObjectRef { kind, relation: row.get(4), name: row.get(5) })
}

fn domains_query(schemas: &str) -> String {
    format!(
        "SELECT t.oid::regtype::text, format_type(t.typbasetype, t.typtypmod), t.typnotnull,
            ARRAY(SELECT pg_get_expr(k.conbin, 0) FROM pg_constraint k
                WHERE k.contypid = t.oid AND k.contype = 'c' ORDER BY k.conname),
            t.typdefault IS NOT NULL
         FROM pg_type t JOIN pg_namespace n ON n.oid = t.typnamespace WHERE {schemas} AND t.typtype = 'd' AND {}",
        not_of_extension("pg_type", "t.oid")
    )
}

/// `None` when the server could not print a check, because something was dropped meanwhile.
fn domain(row: &Row) -> Option<(String, Domain)> {
    let checks = row.try_get(3).ok()?;
    Some((row.get(0), Domain { base: row.get(1), not_null: row.get(2), checks, has_default: row.get(4) }))
}
