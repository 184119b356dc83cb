//! The schema of a database, read from the system catalogues as the server itself prints it.

mod part;

pub(super) use self::part::Part;
use super::connect::{Reusable, Server, meaning, still_answers};
use super::facts;
use super::pipeline;
use super::prepared::PreparedQueries;
use super::printed::{in_order, settled};
use super::schemas::{Renaming, Visible};
use super::survey::SHORT_LOCK_TIMEOUT;
use crate::error::Error;
use crate::spare::Spare;
use futures_util::future::OptionFuture;
use futures_util::{FutureExt as _, TryFutureExt as _};
use lockstep_core::facts::Facts;
use lockstep_core::footprint::Scope;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Schema, Table};
use lockstep_sql::postgres::quote_if_needed;
use std::collections::BTreeMap;
use tokio_postgres::{Client, Row};

/// With an empty search path the server prints every name with its schema, so that no session's setting shows. With a large
/// catalog it would compile queries that run only once.
pub(super) const SESSION_SETTINGS: &str = "SET search_path = ''; SET lock_timeout = '2s'; SET jit = off";

/// A snapshot with the [`SESSION_SETTINGS`]. A connection whose read fails or is given up is closed, which ends it.
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL search_path = ''; SET LOCAL lock_timeout = '2s'; SET LOCAL jit = off";

/// Of the index `i`. The queries about tables have subqueries instead of joins, which take several times longer to plan.
const INDEX_NAME: &str = "(SELECT relname::text FROM pg_class WHERE oid = i.indexrelid)";

/// A connection with its prepared queries. Connecting and planning cost several times more than reading a small schema.
pub(super) struct Session {
    pub(super) client: Client,
    queries: PreparedQueries,
}

impl Session {
    /// The spare one if it still answers, or else a new one.
    pub(super) async fn acquire(server: &Server, spare: &Spare<Self>) -> Result<Self, Error> {
        match spare.take() {
            Some(session) if still_answers(&session.client).await => Ok(session),
            _ => Ok(Self { client: server.connect_for_own().await?, queries: PreparedQueries::default() }),
        }
    }
}

pub(super) async fn schema(server: &Server, spare: &Spare<Session>) -> Result<Schema, Error> {
    Ok(introspect(server, spare, Extent::Schema).await?.0)
}

pub(super) async fn schema_with_facts(server: &Server, spare: &Spare<Session>) -> Result<(Schema, Facts), Error> {
    introspect(server, spare, Extent::SchemaAndFacts).await
}

/// It uses the connection of the step, whose caches it warms.
pub(super) async fn schema_within(server: &Server, scope: &Scope) -> Result<Schema, Error> {
    crate::retry::introspection(|| async {
        let connection = server.acquire_for_own().await?;
        let Reusable { client, session } = &connection;
        let (schema, _) = read(server, client, &session.queries, Extent::Within(&Part::of(scope))).await?;
        server.release_unchanged(connection);
        as_compared(server, schema)
    })
    .await
}

/// A part of each tenant: of one database, or of any number of schemas. `None` for a schema that does not exist.
pub(super) async fn of_tenants(
    server: &Server,
    Reusable { client, session }: &Reusable,
    tenants: &[&Server],
    part: Part,
) -> Result<Vec<Option<Schema>>, Error> {
    let (all, _) = read(server, client, &session.queries, Extent::OfTenants(&part, tenants)).await?;
    let own =
        |tenant: &Server| tenant.tenant.as_ref().map_or_else(|| all.clone(), |name| namespace_of(&all, name));
    Ok(tenants.iter().map(|tenant| as_compared(tenant, own(tenant)).ok()).collect())
}

/// One namespace with its objects.
fn namespace_of(all: &Schema, name: &str) -> Schema {
    fn members<T: Clone>(objects: &BTreeMap<String, T>, namespace: &str) -> BTreeMap<String, T> {
        let is_member =
            |name: &str| name.strip_prefix(namespace).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
        objects
            .iter()
            .filter(|(name, _)| is_member(name))
            .map(|(name, object)| (name.clone(), object.clone()))
            .collect()
    }
    let name = quote_if_needed(name);
    let objects = all.objects.iter().map(|(kind, objects)| (kind.clone(), members(objects, &name)));
    Schema { tables: members(&all.tables, &name), objects: objects.collect() }
}

/// With the template's name in the place of a tenant's.
fn as_compared(server: &Server, schema: Schema) -> Result<Schema, Error> {
    let Some(host) = &server.options.host_schemas else { return Ok(schema) };
    let renaming = Renaming::of(server, &host.template);
    renaming.schema_to_template(schema).ok_or_else(|| Error::Unreachable {
        database: server.place.clone(),
        reason: format!("schema {} does not exist", renaming.tenant),
    })
}

/// How much is read.
#[derive(Clone, Copy)]
enum Extent<'a> {
    /// At least the objects of a scope.
    Within(&'a Part),
    /// The same of several tenants.
    OfTenants(&'a Part, &'a [&'a Server]),
    Schema,
    SchemaAndFacts,
}

async fn introspect(
    server: &Server,
    spare: &Spare<Session>,
    extent: Extent<'_>,
) -> Result<(Schema, Facts), Error> {
    crate::retry::introspection(|| async {
        let session = Session::acquire(server, spare).await?;
        let (schema, facts) = read(server, &session.client, &session.queries, extent).await?;
        spare.keep(session);
        Ok((as_compared(server, schema)?, facts))
    })
    .await
}

/// The server prints definitions from its present catalogue, not from the snapshot: there is none of what was dropped meanwhile.
fn printed(row: &Row, column: usize) -> String {
    row.get::<_, Option<&str>>(column).map(settled).unwrap_or_default()
}

async fn read(
    server: &Server,
    client: &Client,
    queries: &PreparedQueries,
    extent: Extent<'_>,
) -> Result<(Schema, Facts), Error> {
    let failed = |error: tokio_postgres::Error| meaning(&server.place, "introspection", &error);
    let (part, tenants, lock_timeout) = match extent {
        Extent::OfTenants(part, tenants) => (part.clone(), tenants, format!("SET LOCAL {SHORT_LOCK_TIMEOUT}")),
        Extent::Within(part) => (part.clone(), &[server][..], String::new()),
        Extent::Schema | Extent::SchemaAndFacts => (Part::everything(), &[server][..], String::new()),
    };
    let (visible, select_tenants) = Visible::by_setting(server, tenants);
    let begin = format!("{BEGIN}; {lock_timeout}; {select_tenants}; {}", part.settings());
    let catalogue = Catalogue { place: &server.place, client, queries, part, visible };
    let (mut schema, objects) = (Schema::default(), objects(&catalogue.visible));

    // One round trip reads the tables, and finds out which other kinds there are.
    let mut sections = vec![catalogue.tables(), catalogue.columns(), catalogue.constraints(), catalogue.indexes()];
    let is_read_first = |kind: &str| match kind {
        "schema" => server.options.host_schemas.is_some() || catalogue.part.may_have_global_objects(),
        "extension" => server.tenant.is_none() && catalogue.part.may_have_global_objects(),
        _ => false,
    };
    let (first, others): (Vec<_>, Vec<_>) =
        objects.into_iter().partition(|(kind, _)| ["schema", "extension"].contains(kind));
    sections.extend(first.into_iter().filter(|(kind, _)| is_read_first(kind)).map(Section::of_objects));
    let finding = catalogue.part.finding(&catalogue.visible);
    catalogue
        .prepare(Vec::from_iter(
            finding.as_deref().into_iter().chain(sections.iter().map(|section| &*section.sql)),
        ))
        .await?;
    let found = pipeline::both(client.batch_execute(&begin).map_err(failed), async {
        OptionFuture::from(finding.as_ref().map(|sql| catalogue.query(sql))).await.transpose()
    });
    let (((), found), ()) = pipeline::both(found, catalogue.add(&sections, &mut schema)).await?;

    let kinds: Option<Vec<String>> = found.map(|rows| rows[0].get(0));
    let has = |kind: &str| kinds.as_ref().is_none_or(|kinds| kinds.iter().any(|found| found == kind));
    let mut sections = Vec::from_iter(has("trigger").then(|| catalogue.triggers()));
    sections.extend(has("policy").then(|| catalogue.policies()));
    sections.extend(others.into_iter().filter(|(kind, _)| has(kind)).map(Section::of_objects));
    let facts = match extent {
        Extent::Within(_) | Extent::OfTenants(..) | Extent::Schema => facts::Rows::default(),
        Extent::SchemaAndFacts => facts::read(&catalogue).await?,
    };
    catalogue.prepare(Vec::from_iter(sections.iter().map(|section| &*section.sql))).await?;
    pipeline::both(catalogue.add(&sections, &mut schema), async {
        // Sent, but not awaited, as when the driver drops a transaction.
        client.batch_execute("ROLLBACK").now_or_never().unwrap_or(Ok(())).map_err(failed)
    })
    .await?;

    // What was dropped meanwhile has only its number left.
    schema.retain(|name| name.parse::<u32>().is_err());
    Ok((schema, facts.into_facts()))
}

/// The system catalogues, within one snapshot.
pub(super) struct Catalogue<'a> {
    place: &'a str,
    client: &'a Client,
    queries: &'a PreparedQueries,
    part: Part,
    pub(super) visible: Visible,
}

/// A query, and how each of its rows goes into the schema.
struct Section {
    sql: String,
    add: Box<AddRow>,
}

type AddRow = dyn Fn(&mut Schema, Row) + Send + Sync;

impl Section {
    fn new(sql: String, add: impl Fn(&mut Schema, Row) + Send + Sync + 'static) -> Self {
        Self { sql, add: Box::new(add) }
    }

    fn of_objects((kind, sql): (&'static str, String)) -> Self {
        Self::new(sql, move |schema, row| {
            let definition = printed(&row, 1);
            let definition = if kind == "statistics" { in_order(&definition) } else { definition };
            schema.objects.entry(kind.to_owned()).or_default().insert(row.get(0), definition);
        })
    }
}

impl Catalogue<'_> {
    pub(super) async fn rows(&self, sql: &str) -> Result<Vec<Row>, Error> {
        self.prepare(vec![sql]).await?;
        self.query(sql).await
    }

    /// At most one round trip.
    async fn prepare(&self, texts: Vec<&str>) -> Result<(), Error> {
        let requests = Vec::from_iter(texts.into_iter().map(|sql| self.queries.prepare(self.client, sql, &[])));
        pipeline::all(requests).await.map(drop).map_err(|error| meaning(self.place, "introspection", &error))
    }

    async fn query(&self, sql: &str) -> Result<Vec<Row>, Error> {
        self.queries.query(self.client, sql, &[]).await.map_err(|error| meaning(self.place, sql, &error))
    }

    /// Reads the sections in one round trip.
    async fn add(&self, sections: &[Section], schema: &mut Schema) -> Result<(), Error> {
        let queries = Vec::from_iter(sections.iter().map(|section| self.query(&section.sql)));
        for (rows, section) in pipeline::all(queries).await?.into_iter().zip(sections) {
            rows.into_iter().for_each(|row| (section.add)(schema, row));
        }
        Ok(())
    }

    fn tables(&self) -> Section {
        let sql = format!(
            "SELECT c.oid::regclass::text,
                CASE c.relkind WHEN 'f' THEN 'foreign' WHEN 'm' THEN pg_get_viewdef(c.oid) END,
                CASE c.relpersistence WHEN 'u' THEN 'unlogged' END,
                CASE WHEN c.relrowsecurity THEN CASE WHEN c.relforcerowsecurity THEN 'forced' ELSE 'enabled' END
                    WHEN c.relforcerowsecurity THEN 'forced once enabled' END,
                pg_get_partkeydef(c.oid), pg_get_expr(c.relpartbound, c.oid),
                (SELECT string_agg(i.inhparent::regclass::text, ', ' ORDER BY i.inhseqno)
                 FROM pg_inherits i WHERE i.inhrelid = c.oid),
                CASE c.relreplident WHEN 'f' THEN 'full' WHEN 'n' THEN 'nothing' WHEN 'i' THEN coalesce((SELECT 'index ' || {INDEX_NAME}
                 FROM pg_index i WHERE i.indrelid = c.oid AND i.indisreplident), 'nothing') END
             FROM pg_class c WHERE {}",
            self.part.has_table("c.oid", &self.visible)
        );
        const NAMES: [&str; 7] = [
            "definition",
            "persistence",
            "row security",
            "partition by",
            "partition for",
            "inherits",
            "replica identity",
        ];
        Section::new(sql, |schema, row| {
            let mut table = Table::default();
            for (position, name) in NAMES.iter().enumerate() {
                if let Some(value) = row.get::<_, Option<String>>(position + 1) {
                    table.options.insert((*name).to_owned(), value);
                }
            }
            schema.tables.insert(row.get(0), table);
        })
    }

    fn columns(&self) -> Section {
        let sql = format!(
            "SELECT attrelid::regclass::text, attname::text, format_type(atttypid, atttypmod), attnotnull,
                CASE WHEN atthasdef THEN (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum) END,
                attidentity::text, attgenerated::text,
                CASE WHEN attcollation <> 0 AND attcollation <> (SELECT typcollation FROM pg_type WHERE oid = atttypid)
                    THEN attcollation::regcollation::text END
             FROM pg_attribute WHERE {} AND attnum > 0 AND NOT attisdropped ORDER BY attrelid, attnum",
            self.part.has_table("attrelid", &self.visible)
        );
        Section::new(sql, |schema, row| {
            if let Some(table) = schema.tables.get_mut(row.get::<_, &str>(0)) {
                table.columns.push(column(&row));
            }
        })
    }

    fn constraints(&self) -> Section {
        let sql = format!(
            "SELECT conrelid::regclass::text, conname::text, contype::text, pg_get_constraintdef(oid), array_remove(ARRAY(
                SELECT (SELECT attname::text FROM pg_attribute WHERE attrelid = conrelid AND attnum = number) FROM unnest(conkey) number), NULL)
             FROM pg_constraint WHERE {} AND contype IN ('p', 'u', 'f', 'c', 'x')",
            self.part.has_table("conrelid", &self.visible)
        );
        Section::new(sql, |schema, row| {
            let kind = match row.get::<_, &str>(2) {
                "p" => ConstraintKind::PrimaryKey,
                "u" => ConstraintKind::Unique,
                "f" => ConstraintKind::ForeignKey,
                "x" => ConstraintKind::Exclusion,
                _ => ConstraintKind::Check,
            };
            if let Some(table) = schema.tables.get_mut(row.get::<_, &str>(0)) {
                let constraint = Constraint { kind, definition: printed(&row, 3), columns: row.get(4) };
                table.constraints.insert(row.get(1), constraint);
            }
        })
    }

    fn indexes(&self) -> Section {
        let sql = format!(
            "SELECT indrelid::regclass::text, {INDEX_NAME}, indisunique, indisvalid AND indisready, pg_get_indexdef(indexrelid)
             FROM pg_index i WHERE {} AND NOT indisprimary AND NOT indisexclusion AND NOT (indisunique AND EXISTS (
                SELECT FROM pg_constraint WHERE conrelid = indrelid AND conindid = indexrelid AND contype = 'u' OFFSET 0))",
            self.part.has_table("indrelid", &self.visible)
        );
        Section::new(sql, |schema, row| {
            if let Some(table) = schema.tables.get_mut(row.get::<_, &str>(0)) {
                let index = Index { unique: row.get(2), valid: row.get(3), definition: printed(&row, 4) };
                table.indexes.insert(row.get(1), index);
            }
        })
    }

    /// On a [logical subscriber](super::logical), sync triggers read as on its publisher, although they do not fire for replicated rows.
    fn triggers(&self) -> Section {
        let sql = format!(
            "SELECT c.oid::regclass::text, t.tgname::text, pg_get_triggerdef(t.oid) ||
                CASE t.tgenabled WHEN 'O' THEN CASE WHEN t.tgname ~ '^[~!]lockstep_'
                    AND EXISTS (SELECT FROM pg_trigger WHERE tgname = 'lockstep_replay') THEN ' (A)' ELSE '' END
                WHEN 'D' THEN ' (disabled)' ELSE ' (' || t.tgenabled::text || ')' END
             FROM pg_trigger t JOIN pg_class c ON c.oid = t.tgrelid JOIN pg_namespace n ON n.oid = c.relnamespace
             WHERE {} AND NOT t.tgisinternal{}",
            self.visible.relations(),
            self.part.condition()
        );
        Section::new(sql, |schema, row| {
            let (relation, name, definition): (String, String, String) =
                (row.get(0), row.get(1), printed(&row, 2));
            match schema.tables.get_mut(&relation) {
                Some(table) => table.triggers.insert(name, definition),
                // A trigger on a view belongs to no table.
                None => {
                    let triggers = schema.objects.entry("trigger".to_owned()).or_default();
                    triggers.insert(format!("{name} of {relation}"), definition)
                }
            };
        })
    }

    fn policies(&self) -> Section {
        let sql = format!(
            "SELECT p.polrelid::regclass::text, p.polname::text, concat_ws(' ', p.polcmd::text,
                CASE WHEN p.polpermissive THEN 'permissive' ELSE 'restrictive' END,
                (SELECT string_agg(coalesce(r.rolname::text, 'public'), ', ' ORDER BY r.rolname)
                 FROM unnest(p.polroles) o(id) LEFT JOIN pg_roles r ON r.oid = o.id),
                'using ' || pg_get_expr(p.polqual, p.polrelid), 'check ' || pg_get_expr(p.polwithcheck, p.polrelid))
             FROM pg_policy p WHERE {}",
            self.part.has_table("p.polrelid", &self.visible)
        );
        Section::new(sql, |schema, row| {
            if let Some(table) = schema.tables.get_mut(row.get::<_, &str>(0)) {
                table.options.insert(format!("policy {}", row.get::<_, &str>(1)), printed(&row, 2));
            }
        })
    }
}

/// Tables, partitioned tables, materialised views and foreign tables, as `c`, with what is joined to them.
pub(super) fn classes(visible: &Visible, joined: &str) -> String {
    let relations = visible.relations();
    format!(
        "pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace {joined}
         WHERE {relations} AND c.relkind IN ('r', 'p', 'm', 'f') AND {}",
        not_of_extension("pg_class", "c.oid")
    )
}

pub(super) fn not_of_extension(class: &str, id: &str) -> String {
    format!(
        "NOT EXISTS (SELECT FROM pg_depend e
            WHERE e.classid = '{class}'::regclass AND e.objid = {id} AND e.deptype = 'e')"
    )
}

fn column(row: &Row) -> Column {
    let expression: Option<String> = row.get::<_, Option<&str>>(4).map(settled);
    let (identity, generated): (&str, &str) = (row.get(5), row.get(6));
    let (default, generated) = match generated {
        "" => (expression, None),
        "s" => (None, expression.map(|expression| format!("{expression} stored"))),
        _ => (None, expression.map(|expression| format!("{expression} virtual"))),
    };
    let identity = match identity {
        "" => None,
        "a" => Some("identity always".to_owned()),
        _ => Some("identity by default".to_owned()),
    };
    let collation: Option<String> = row.get(7);
    Column {
        name: row.get(1),
        data_type: row.get(2),
        nullable: !row.get::<_, bool>(3),
        default,
        generated,
        options: identity.into_iter().chain(collation.map(|name| format!("collate {name}"))).collect(),
    }
}

/// Kinds of objects that belong to no table, each with a query of names and definitions.
fn objects(visible: &Visible) -> Vec<(&'static str, String)> {
    let (schemas, relations) = (visible.schemas(), visible.relations());
    let [functions, types, statistics] = ["p.oid", "t.oid", "s.oid"].map(|id| visible.objects(id));
    vec![
        ("schema", format!("SELECT quote_ident(n.nspname), NULL FROM pg_namespace n WHERE {schemas}")),
        (
            "extension",
            "SELECT extname::text, extnamespace::regnamespace::text FROM pg_extension WHERE extname <> 'plpgsql'".to_owned(),
        ),
        (
            "view",
            format!(
                "SELECT c.oid::regclass::text, concat_ws(' ', array_to_string(c.reloptions, ' '), pg_get_viewdef(c.oid))
                 FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                 WHERE {relations} AND c.relkind = 'v' AND {}",
                not_of_extension("pg_class", "c.oid")
            ),
        ),
        (
            "sequence",
            format!(
                "SELECT c.oid::regclass::text, concat_ws(' ', format_type(s.seqtypid, NULL), 'start', s.seqstart, 'by',
                    s.seqincrement, 'from', s.seqmin, 'to', s.seqmax, 'cache', s.seqcache,
                    CASE WHEN s.seqcycle THEN 'cycle' END)
                 FROM pg_sequence s JOIN pg_class c ON c.oid = s.seqrelid JOIN pg_namespace n ON n.oid = c.relnamespace
                 WHERE {relations} AND {}",
                not_of_extension("pg_class", "c.oid")
            ),
        ),
        (
            "function",
            // The functions of Lockstep's triggers have the agent's search path, which may differ between nodes.
            format!(
                "SELECT p.oid::regprocedure::text, CASE WHEN p.prokind = 'a' THEN 'aggregate'
                    WHEN starts_with(p.proname, 'lockstep_')
                    THEN regexp_replace(pg_get_functiondef(p.oid), '^ SET search_path TO .*', ' SET search_path', 'n')
                    ELSE pg_get_functiondef(p.oid) END
                 FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace WHERE {functions} AND {}",
                not_of_extension("pg_proc", "p.oid")
            ),
        ),
        (
            "type",
            format!(
                "SELECT t.oid::regtype::text, CASE t.typtype
                    WHEN 'e' THEN (SELECT 'enum ' || string_agg(quote_literal(l.enumlabel), ', ' ORDER BY l.enumsortorder)
                        FROM pg_enum l WHERE l.enumtypid = t.oid)
                    WHEN 'd' THEN concat_ws(' ', 'domain', format_type(t.typbasetype, t.typtypmod),
                        CASE WHEN t.typnotnull THEN 'not null' END, 'default ' || t.typdefault,
                        (SELECT string_agg(k.conname || ' ' || pg_get_constraintdef(k.oid), ' ' ORDER BY k.conname)
                         FROM pg_constraint k WHERE k.contypid = t.oid AND k.contype = 'c'))
                    WHEN 'c' THEN (SELECT 'composite ' || string_agg(
                            quote_ident(a.attname) || ' ' || format_type(a.atttypid, a.atttypmod), ', ' ORDER BY a.attnum)
                        FROM pg_attribute a WHERE a.attrelid = t.typrelid AND a.attnum > 0 AND NOT a.attisdropped)
                    ELSE 'range' END
                 FROM pg_type t JOIN pg_namespace n ON n.oid = t.typnamespace LEFT JOIN pg_class c ON c.oid = t.typrelid
                 WHERE {types} AND (t.typtype IN ('e', 'd', 'r') OR (t.typtype = 'c' AND c.relkind = 'c')) AND {}",
                not_of_extension("pg_type", "t.oid")
            ),
        ),
        (
            "rule",
            format!(
                "SELECT r.rulename || ' of ' || c.oid::regclass::text, pg_get_ruledef(r.oid)
                 FROM pg_rewrite r JOIN pg_class c ON c.oid = r.ev_class JOIN pg_namespace n ON n.oid = c.relnamespace
                 WHERE {relations} AND r.rulename <> '_RETURN'"
            ),
        ),
        (
            "statistics",
            format!(
                "SELECT format('%I.%I', n.nspname, s.stxname), pg_get_statisticsobjdef(s.oid)
                 FROM pg_statistic_ext s JOIN pg_namespace n ON n.oid = s.stxnamespace WHERE {statistics}"
            ),
        ),
    ]
}
