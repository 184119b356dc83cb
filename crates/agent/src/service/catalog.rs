//! The schema of this agent's own database, for whoever plans a change.

mod kept;

use super::{Context, rails};
use futures_util::{StreamExt as _, stream};
pub(super) use kept::Kept;
use lockstep_core::connection::{Attribution, Connections, Login};
use lockstep_core::drift::{Ignored, matches};
use lockstep_core::facts::Facts;
use lockstep_core::{Engine, Schema, State, Version};
use lockstep_database::{Database, Error, Sizes};
use lockstep_executor::SMALL_SCHEMA_OBJECTS_MAX;
use lockstep_planner::name::Words;
use lockstep_proto::limits::{self, RESPONSE_BYTES_MAX};
use lockstep_proto::view::Catalog;
use lockstep_proto::{status, v1};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tonic::Status;

/// Of the agent's other databases, so many are asked for their sizes: the first one may be an empty host or template.
const SAMPLES_MAX: usize = 16;
const SAMPLES_AT_ONCE: usize = 4;
const SAMPLING_TIME_MAX: Duration = Duration::from_secs(5);

/// The largest response that clients from before format 16 accept.
const OLDER_CLIENTS_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Reads it now, and keeps a large one. One caller after the other: it is work for the database.
pub(super) async fn read(context: &Context) -> Result<Catalog, Status> {
    let mut kept = Arc::clone(&context.catalog).lock_owned().await;
    let reading = Reading::begin(context).await?;
    let failed = |error| status_of(&error);
    let mark = match reading.is_worth_keeping() {
        true => Some(reading.database.catalog_mark().await.map_err(failed)?),
        false => None,
    };
    let (schema, sizes) = tokio::join!(reading.database.schema_with_facts(), reading.sizes(None));
    let catalog = reading.finish(schema.map_err(failed)?, sizes.map_err(failed)?).await;

    if let Some(mark) = mark {
        let Catalog { node_name, schema, facts, ignored, .. } = catalog.clone();
        let ignored = Ignored { patterns: ignored };
        tokio::task::spawn_blocking(move || *kept = Some(Kept::new(node_name, mark, schema, facts, ignored)));
    }
    Ok(catalog)
}

/// See [`lockstep_rollout::driver::Host::kept_catalog`]. Errors are left to [`read`].
pub(super) async fn kept(context: &Context, words: &Words) -> Option<Catalog> {
    let kept = context.catalog.lock().await;
    let kept = kept.as_ref()?;
    let reading = Reading::begin(context).await.ok().filter(|reading| reading.node_name == kept.node)?;
    let agreed = context.consensus.with_state(|state| {
        let node = state.node_named(&kept.node)?;
        (node.drift.is_none() && node.own_indexes.is_empty()).then(|| state.objects().clone())
    })?;

    let written = reading.database.written_since(kept.mark).await.ok()??;
    let scope = kept.to_reread(&agreed, &written, words)?;
    let part = reading.database.schema_within(&scope).await.ok()?;
    let tables = Vec::from_iter(part.tables.keys().filter(|table| scope.uses(table)).cloned());
    let (schema, sizes) = (kept.updated(&agreed, &scope, part)?, reading.sizes(Some(&tables)).await.ok()?);
    Some(reading.finish(schema, sizes).await)
}

/// A catalog in the making.
struct Reading<'a> {
    context: &'a Context,
    node_name: String,
    database: Arc<dyn Database>,
    version: Version,
}

impl<'a> Reading<'a> {
    async fn begin(context: &'a Context) -> Result<Self, Status> {
        let (node_name, database) = context.planning_node()?;
        let version = database.ledger().await.map_err(|error| status_of(&error))?.head;
        Ok(Self { context, node_name, database, version })
    }

    /// Tenants' schemas make their database's catalog large. SQLite cannot read a part of its schema.
    fn is_worth_keeping(&self) -> bool {
        let objects = self.context.consensus.with_state(|state| {
            let schemas = state.nodes().values().filter_map(|node| node.tenant_schema.as_ref());
            state.objects().0.len() * (1 + schemas.filter(|schema| schema.host == self.node_name).count())
        });
        self.database.engine() != Engine::Sqlite && objects > SMALL_SCHEMA_OBJECTS_MAX
    }

    async fn sizes(&self, tables: Option<&[String]>) -> Result<Sizes, Error> {
        let (own, others) =
            tokio::join!(self.database.sizes(tables), sizes_of_others(self.context, &self.node_name, tables));
        let mut sizes = own?;
        others.iter().for_each(|other| sizes.raise_to(other));
        Ok(sizes)
    }

    async fn finish(self, (schema, mut facts): (Schema, Facts), sizes: Sizes) -> Catalog {
        facts.unused_roles = self.context.consensus.with_state(|state| unused_roles(state, &sizes));
        Catalog {
            rails_selects_all: rails::tables_selected_whole(self.context, &schema).await,
            node_name: self.node_name,
            engine: self.database.engine(),
            engine_version: sizes.engine_version,
            version: self.version,
            schema,
            sizes: sizes.tables,
            silences_triggers: sizes.silences_triggers,
            acts_for_owner: sizes.acts_for_owner,
            mysql: sizes.mysql,
            ignored: self.context.own.ignored.clone(),
            facts,
        }
    }
}

/// The roles that no user of a release or of a connection has. While no user of a release is known, any login may be one.
fn unused_roles(state: &State, sizes: &Sizes) -> Vec<String> {
    let declared = state.releases().iter().flat_map(|release| &release.declaration.logins);
    let (mut of_releases, mut others) =
        (Vec::from_iter(declared.filter(|login| login.user != Login::ANY)), Vec::new());
    for Connections { login, .. } in state.connections() {
        match state.attribution(login) {
            Attribution::Ignored => {}
            Attribution::Unknown => others.push(login),
            Attribution::Releases(_) => of_releases.push(login),
        }
    }
    let is_client = |user: &String| {
        of_releases.is_empty() || of_releases.iter().chain(&others).any(|login| matches(&login.user, user))
    };

    let unused = sizes.users_of_roles.iter().filter(|(_, users)| !users.iter().any(is_client));
    unused.map(|(role, _)| role.clone()).collect()
}

/// A database that does not answer is left out. Tenants' schemas are covered by the sizes of their database.
async fn sizes_of_others(context: &Context, planning_node: &str, tables: Option<&[String]>) -> Vec<Sizes> {
    let mut others = context.databases();
    context.consensus.with_state(|state| {
        let nodes = state.nodes().values().filter(|node| node.counts() && node.tenant_schema.is_none());
        let names = BTreeSet::from_iter(nodes.map(|node| &node.name));
        others.retain(|name, _| name != planning_node && names.contains(name));
    });
    let stride = others.len().div_ceil(SAMPLES_MAX).max(1);
    let reads = Vec::from_iter(others.values().step_by(stride).map(|database| database.sizes(tables)));
    let answers =
        stream::iter(reads).buffer_unordered(SAMPLES_AT_ONCE).take_until(tokio::time::sleep(SAMPLING_TIME_MAX));
    answers.collect::<Vec<_>>().await.into_iter().flatten().collect()
}

/// As a message, if it is not too large for one. Facts that do not fit are left out: the planner can derive them.
pub(super) fn response(catalog: Catalog) -> Result<v1::GetCatalogResponse, Status> {
    let mut response = v1::GetCatalogResponse { catalog: Some(catalog.into()) };
    let with_facts = limits::bytes(&response);
    let facts = response.catalog.as_mut().and_then(|catalog| catalog.facts.take());
    let bytes = limits::bytes(&response);
    if bytes > RESPONSE_BYTES_MAX {
        return Err(status::too_large(&format!(
            "the schema has {bytes} bytes, more than the {RESPONSE_BYTES_MAX} of a response; plan against a file with the schema"
        )));
    }
    let bytes_max = if bytes <= OLDER_CLIENTS_BYTES_MAX { OLDER_CLIENTS_BYTES_MAX } else { RESPONSE_BYTES_MAX };
    if let Some(catalog) = response.catalog.as_mut().filter(|_| with_facts <= bytes_max) {
        catalog.facts = facts;
    }
    Ok(response)
}

pub(super) fn status_of(error: &Error) -> Status {
    let message = format!("the schema cannot be read: {error}");
    if error.retryable() { status::database_unavailable(&message) } else { status::internal(&message) }
}

#[cfg(test)]
mod tests {
    use super::{OLDER_CLIENTS_BYTES_MAX, response};
    use lockstep_core::facts::{Domain, Facts};
    use lockstep_core::{Engine, Schema, Version};
    use lockstep_proto::limits::RESPONSE_BYTES_MAX;
    use lockstep_proto::view::Catalog;

    /// With a view and a domain of these sizes.
    fn catalog(view_bytes: usize, domain_bytes: usize) -> Catalog {
        let views = [("v".to_owned(), "x".repeat(view_bytes))].into();
        let domain = Domain { base: "x".repeat(domain_bytes), ..Domain::default() };
        Catalog {
            node_name: "shard-1".to_owned(),
            engine: Engine::Postgres,
            engine_version: 15,
            version: Version(7),
            schema: Schema { objects: [("view".to_owned(), views)].into(), ..Schema::default() },
            sizes: [].into(),
            silences_triggers: false,
            acts_for_owner: false,
            mysql: Default::default(),
            ignored: Vec::new(),
            facts: Facts { domains: [("d".to_owned(), domain)].into(), ..Facts::default() },
            rails_selects_all: Vec::new(),
        }
    }

    #[test]
    fn a_schema_that_does_not_fit_into_a_response_is_refused() {
        assert!(response(catalog(1_000, 0)).is_ok());
        let refused = response(catalog(RESPONSE_BYTES_MAX, 0)).unwrap_err();
        assert!(refused.message().contains("plan against a file"), "{refused}");
    }

    #[test]
    fn facts_that_do_not_fit_into_a_response_are_left_out() {
        let has_facts = |schema, facts| response(catalog(schema, facts)).unwrap().catalog.unwrap().facts.is_some();
        assert!(has_facts(1_000, 1_000));
        assert!(!has_facts(1_000, OLDER_CLIENTS_BYTES_MAX), "older clients can still plan");
        assert!(has_facts(OLDER_CLIENTS_BYTES_MAX, 1_000));
        assert!(!has_facts(OLDER_CLIENTS_BYTES_MAX, RESPONSE_BYTES_MAX));
    }
}
