//! A database with [a schema for each tenant](lockstep_core::tenant_schema): which schemas a node sees, and what it executes.

mod copy;
mod renaming;
pub(super) mod rights;
pub(super) mod shared_writes;

pub(super) use renaming::Renaming;

use super::connect::Server;
use super::introspect::not_of_extension;
use super::{execute, preflight};
use crate::statement::literal;
use crate::{Control, Error, HostSchemas, Job, Limits};
use lockstep_core::Step;
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::progress::Progress;
use lockstep_core::step::Action;
use lockstep_core::tenant_schema::Part;
use tokio::sync::watch;

/// Leaves out the schemas `n` of the system, of Lockstep and of sessions.
const OF_APPLICATION: &str = "n.nspname NOT IN ('pg_catalog', 'information_schema', 'pg_toast', 'lockstep')
    AND n.nspname NOT LIKE 'pg\\_temp\\_%' AND n.nspname NOT LIKE 'pg\\_toast\\_temp\\_%'";

/// The schemas of a node, as an SQL array of their ids. `None`: all of the application's.
#[derive(Clone)]
pub(super) struct Visible(Option<String>);

impl Visible {
    pub(super) fn to(server: &Server) -> Self {
        Self(server.options.host_schemas.as_ref().map(|host| {
            let condition = match &server.tenant {
                Some(schema) => format!("nspname = {}", literal(schema)),
                None => {
                    let names = names_of(host);
                    format!("{OF_APPLICATION} AND (nspname IN ({names}) OR oid IN (SELECT extnamespace FROM pg_extension))")
                }
            };
            format!("ARRAY(SELECT oid FROM pg_namespace n WHERE {condition})")
        }))
    }

    /// As [`Visible::to`], with conditions that are the same for all tenants, so that a query is planned once. The statement selects
    /// the tenants until its transaction ends.
    pub(super) fn by_setting(server: &Server, tenants: &[&Server]) -> (Self, String) {
        if server.tenant.is_none() {
            return (Self::to(server), String::new());
        }
        let element = |name: &str| format!("\"{}\"", name.replace('\\', r"\\").replace('"', "\\\""));
        let names = Vec::from_iter(tenants.iter().filter_map(|tenant| tenant.tenant.as_deref()).map(element));
        let ids = "ARRAY(SELECT to_regnamespace(quote_ident(unnest((SELECT current_setting('lockstep.tenants')::text[]))))::oid)";
        (
            Self(Some(ids.to_owned())),
            format!("SET LOCAL lockstep.tenants = {}", literal(&format!("{{{}}}", names.join(",")))),
        )
    }

    /// True where most of the catalog belongs to other nodes.
    pub(super) fn hides_tenants(&self) -> bool {
        self.0.is_some()
    }

    /// A condition for the schema `n`.
    pub(super) fn schemas(&self) -> String {
        self.0.as_ref().map_or_else(|| OF_APPLICATION.to_owned(), |ids| format!("n.oid = ANY ({ids})"))
    }

    /// What follows FROM in a query for the objects in its schemas. No catalog but `pg_depend` has an index by schema.
    pub(super) fn members(&self) -> String {
        format!("pg_depend WHERE refclassid = 'pg_namespace'::regclass AND refobjid = ANY ({})", self.ids())
    }

    /// The ids of its schemas, as an SQL array.
    pub(super) fn ids(&self) -> String {
        self.0.clone().unwrap_or_else(|| format!("ARRAY(SELECT oid FROM pg_namespace n WHERE {OF_APPLICATION})"))
    }

    /// A condition for the relation `c` that needs no join.
    pub(super) fn relations_without_indexes(&self) -> String {
        match self.0 {
            Some(_) => format!("c.oid = ANY (ARRAY(SELECT objid FROM {}))", self.members()),
            // `CASE` rules out an index scan, which is slower for most of the catalog.
            None => format!("CASE WHEN relkind NOT IN ('i', 'I') THEN relnamespace = ANY ({}) END", self.ids()),
        }
    }

    /// A condition for an object in the schema `n`.
    pub(super) fn objects(&self, id: &str) -> String {
        match self.0 {
            Some(_) => format!("{} AND {id} = ANY (ARRAY(SELECT objid FROM {}))", self.schemas(), self.members()),
            None => self.schemas(),
        }
    }

    /// As [`Visible::objects`] for the relation `c`, [without the ledger](Self::without_ledger).
    pub(super) fn relations(&self) -> String {
        self.objects("c.oid") + self.without_ledger()
    }

    /// More of a condition for the relation `c`. It leaves out the tables that a whole database has in the schema `lockstep`.
    pub(super) fn without_ledger(&self) -> &'static str {
        if self.0.is_some() { " AND c.relname !~ '^lockstep_(meta$|ledger$|copied_|kept_)'" } else { "" }
    }
}

/// A query for the name and id of each schema that may be a tenant's. `None` for any other database. A schema that holds an extension
/// is shared, unless it has a table of the template's.
pub(super) fn tenants_query(server: &Server) -> Option<String> {
    let host = server.options.host_schemas.as_ref()?;
    Some(format!(
        "SELECT nspname::text, oid FROM pg_namespace n WHERE {OF_APPLICATION} AND nspname NOT IN ({})
         AND (oid NOT IN (SELECT extnamespace FROM pg_extension) OR EXISTS (
            SELECT FROM pg_class own JOIN pg_class model USING (relname, relkind)
            WHERE relkind IN ('r', 'p') AND own.relnamespace = n.oid AND model.relnamespace = to_regnamespace({}) AND {}))",
        names_of(host),
        literal(&host.template),
        not_of_extension("pg_class", "own.oid")
    ))
}

fn names_of(host: &HostSchemas) -> String {
    Vec::from_iter(host.shared.iter().chain([&host.template]).map(|name| literal(name))).join(", ")
}

/// Set for a step of the tenants.
fn renaming<'a>(server: &'a Server, part: Option<&'a Part>) -> Option<Renaming<'a>> {
    Some(Renaming::of(server, part?.template()?))
}

/// The step with the node's own names. `None` for a tenant, if only its host runs the step.
pub(super) fn own_step(server: &Server, step: &Step) -> Option<Step> {
    let Some(renaming) = renaming(server, step.part.as_ref()) else {
        return server.tenant.is_none().then(|| step.clone());
    };
    let mut own = step.clone();
    own.sql_mut().into_iter().for_each(|sql| *sql = renaming.to_tenant(sql));
    Some(own)
}

pub(super) async fn preflight(server: &Server, step: &Step, limits: &Limits) -> Vec<Obstacle> {
    let Some(own) = own_step(server, step) else { return Vec::new() };
    let searching = renaming(server, step.part.as_ref()).map(|renaming| server.searching(renaming.tenant));
    preflight::preflight(searching.as_ref().unwrap_or(server), &own, limits).await
}

pub(super) async fn execute(
    server: &Server,
    job: &Job,
    progress: &watch::Sender<Progress>,
    control: &Control,
) -> Result<Measurement, Error> {
    let (mut own_server, mut own_job) = (server.clone(), job.clone());
    if let Some(renaming) = renaming(server, job.part.as_ref()) {
        own_server = server.searching(renaming.tenant);
        own_job
            .action
            .sql_mut()
            .into_iter()
            .chain(&mut own_job.targets)
            .for_each(|sql| *sql = renaming.to_tenant(sql));
    } else if server.tenant.is_some() {
        (own_job.action, own_job.targets) = (Action::Nothing, Vec::new());
    }
    execute::execute(&own_server, &own_job, progress, control).await
}
