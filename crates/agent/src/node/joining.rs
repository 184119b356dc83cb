//! How a database becomes a node of an agent that is a member.

use super::admission;
use super::built_tenant::{INHERITED, Sighting, Tenant};
use super::databases::Databases;
use super::fleet::Wanted;
use crate::Error;
use lockstep_core::command::FLEETS_FORMAT;
use lockstep_core::message::JoinProblem;
use lockstep_core::node::{Candidate, Role};
use lockstep_core::tenant_schema::{TenantSchema, is_in};
use lockstep_core::{AgentId, Command, Drift, Engine, NodeId, Objects, Position, Refusal, Schema, State, Version};
use lockstep_database::{Database, Host};
use std::collections::BTreeSet;

/// They are part of every report of the agent.
const REPAIR_STATEMENTS_MAX: usize = 20;

/// The schema with which a database wants to join.
struct Offer {
    name: String,
    schema: Schema,
    tenant: Option<TenantSchema>,
}

impl Offer {
    fn of(wanted: &Wanted, schema: Schema) -> Self {
        Self { name: wanted.settings.name.clone().unwrap_or_default(), schema, tenant: wanted.tenant_schema() }
    }

    /// See [`lockstep_core::node::Node::covers`].
    fn covers(&self, object: &str) -> bool {
        self.tenant.as_ref().is_none_or(|tenant| is_in(object, &tenant.template))
    }
}

impl Databases {
    /// One attempt. A failed one leaves the database unclaimed: it may be another agent's.
    pub(super) async fn try_join(
        &self,
        wanted: &Wanted,
        database: &dyn Database,
        sighting: &mut Sighting,
    ) -> Result<NodeId, Error> {
        let (consensus, agent) = (&self.around.consensus, AgentId(self.identity.node_id));
        let name = self.config.node_name(&wanted.settings);
        self.check_subscriber(wanted, database)?;
        let mut known = consensus
            .with_state(|state| state.node_named(name).filter(|node| node.agent_id == agent).map(|node| node.id));
        if let Some(node) = known.filter(|_| wanted.generation == 0) {
            return Ok(node);
        }
        if let Some(TenantSchema { host, .. }) = wanted.tenant_schema() {
            // Its claim on the database covers the tenants.
            let mut applied = consensus.applied();
            while consensus.with_state(|state| state.node_named(&host).is_none())
                && applied.changed().await.is_ok()
            {}
        }
        let _permit = self.joining.acquire().await;
        let _visit = database.visit();

        let is_copy = wanted.is_found && self.is_copy_of_template(wanted, database, sighting).await?;
        if let Some(node) = known.take_if(|_| is_copy || wanted.tenant_schema().is_some()) {
            self.around.propose_and_await(Command::ReportDropped { node }).await?;
        }
        if is_copy {
            Host::renew_id(database).await?;
        }
        if let Some(node) = known {
            return Ok(node);
        }
        let mut candidate = self.candidate(wanted, database, sighting).await?;
        candidate.objects.summarise_if_large();
        let command = match wanted.tenant_schema() {
            Some(schema) => Command::AddSchema { agent, candidate, schema },
            None => Command::AddNode { agent, candidate },
        };
        Ok(NodeId(self.around.propose_and_await(command).await?.0))
    }

    /// Fails for a replica that has joined as another kind of node than its settings say: its primary may send it no DDL.
    fn check_subscriber(&self, Wanted { settings, .. }: &Wanted, database: &dyn Database) -> Result<(), Error> {
        let Some(name) = settings.subscription.clone() else { return Ok(()) };
        let node =
            self.around.consensus.with_state(|state| state.node_named(self.config.node_name(settings)).cloned());
        if node.is_none_or(|node| node.is_primary() || node.subscriber == settings.subscriber()) {
            return Ok(());
        }
        Err(Error::from(lockstep_database::Error::Subscription {
            database: database.place().to_owned(),
            name,
            problem: "belongs to a node that joined with another `database.subscription` or `database.partial`",
            remedy: "restore the setting, or remove the node and let it join again",
        }))
    }

    /// Fails for a database without a ledger whose schema or grants do not fit. It gets no ledger: it may be half restored, or no tenant at all.
    async fn is_copy_of_template(
        &self,
        wanted: &Wanted,
        database: &dyn Database,
        sighting: &mut Sighting,
    ) -> Result<bool, Error> {
        let (consensus, settings) = (&self.around.consensus, &wanted.settings);
        let id = match database.ledger().await {
            Err(lockstep_database::Error::NoLedger { .. }) => {
                let offer = Offer::of(wanted, self.config.ignored().strip(database.schema().await?));
                if self.inheritance(database, &offer, sighting).await?.is_none() {
                    return Err(self.differences(&offer).await);
                }
                return self.check_grants(wanted, database).await.map(|()| false);
            }
            ledger => ledger?.database_id,
        };
        let template =
            settings.tenant_template.as_ref().filter(|template| settings.name.as_ref() != Some(template));
        Ok(consensus.with_state(|state| {
            template.and_then(|name| state.node_named(name)).is_some_and(|node| node.database_id == id)
        }))
    }

    /// Fails if a tenant lacks a grant that its host has. Without default privileges every step succeeds, and requests fail.
    async fn check_grants(&self, wanted: &Wanted, database: &dyn Database) -> Result<(), Error> {
        let Some(server) = wanted.server.as_ref().filter(|_| database.engine() == Engine::Postgres) else {
            return Ok(());
        };
        let mut missing = database.missing_grants().await?;
        missing.retain(|grant| grant.need != lockstep_database::Need::Preferred);
        if !missing.is_empty() && wanted.tenant_schema().is_none() {
            let of_host = self.config.connect(&server.settings)?.missing_grants().await?;
            missing.retain(|grant| of_host.iter().all(|other| other.statement != grant.statement));
        }
        let Some(first) = missing.first() else { return Ok(()) };
        let statements = Vec::from_iter(missing.iter().map(|grant| grant.statement.as_str())).join("; ");
        let (database, reason) = (database.place().to_owned(), first.reason.clone());
        Err(lockstep_database::Error::NoPermission {
            database,
            reason,
            remedy: format!("let an administrator run there: {statements}"),
        }
        .into())
    }

    /// Fails unless the cluster would admit it: retries must not fill the log.
    async fn candidate(
        &self,
        wanted: &Wanted,
        database: &dyn Database,
        sighting: &mut Sighting,
    ) -> Result<Candidate, Error> {
        let (consensus, agent) = (&self.around.consensus, AgentId(self.identity.node_id));
        let read = || async {
            let read = admission::candidate(
                &self.config,
                &wanted.settings,
                database,
                &self.addresses,
                &self.identity.cluster_id,
            );
            read.await.map(|(candidate, schema)| (candidate, Offer::of(wanted, schema)))
        };
        let (mut candidate, mut offer) = read().await?;
        if wanted.settings.role == Role::Primary && self.inherit_history(database, &offer, sighting).await? {
            (candidate, offer) = read().await?;
        }
        let checked = consensus.with_state(|state| {
            // A cluster of the oldest format admits no candidate that names a newer one.
            candidate.command_format = state.format();
            if let Some(position) =
                state.check_new_node(agent, &candidate).err().as_ref().and_then(differing_position)
            {
                candidate.objects = without_own_indexes(state, &offer, &state.objects_at(position));
            }
            state.check_new_node(agent, &candidate)
        });
        match checked {
            Ok(()) => Ok(candidate),
            Err(refusal) if differing_position(&refusal) == Some(&Position::default()) => {
                Err(self.differences(&offer).await)
            }
            Err(refusal) => Err(lockstep_consensus::Error::from(refusal).into()),
        }
    }

    fn tenant<'a>(&'a self, database: &'a dyn Database, offer: &'a Offer) -> Tenant<'a> {
        Tenant { database, name: &offer.name, schema_of: offer.tenant.as_ref(), consensus: &self.around.consensus }
    }

    /// The versions that a database has although it has executed nothing. `None` if its schema fits no place in the log.
    async fn inheritance(
        &self,
        database: &dyn Database,
        offer: &Offer,
        sighting: &mut Sighting,
    ) -> Result<Option<BTreeSet<Version>>, Error> {
        let built = self.tenant(database, offer).recognise(&offer.schema, sighting).await?;
        Ok(built.or_else(|| self.around.consensus.with_state(|state| inheritance_by_schema(state, offer))))
    }

    /// Gives such a database its versions. True if that has changed its ledger.
    async fn inherit_history(
        &self,
        database: &dyn Database,
        offer: &Offer,
        sighting: &mut Sighting,
    ) -> Result<bool, Error> {
        let (tenant, rows) =
            (self.tenant(database, offer), database.ledger_rows(Version::BASELINE, u32::MAX).await?);
        if tenant.resume(&rows).await? {
            return Ok(true);
        }
        if rows.iter().any(|row| row.step_name != INHERITED) {
            return Ok(false);
        }
        let versions = self.inheritance(database, offer, sighting).await?.filter(|versions| !versions.is_empty());
        let Some(versions) = versions else { return Ok(false) };
        tenant.inherit(&versions).await.map(|()| true)
    }

    /// The error for a new database whose schema does not fit.
    async fn differences(&self, offer: &Offer) -> Error {
        let first = &self.config.database[0];
        let mut expected = match async { self.config.connect(first)?.schema().await }.await {
            Ok(expected) => self.config.ignored().strip(expected),
            Err(error) => return error.into(),
        };
        let half_done = self.around.consensus.with_state(|state| half_done(state).cloned());
        let is_half_done = half_done.is_some();
        let refusal = match half_done {
            Some(change) => {
                format!("its schema and history are those of no known release, and change {change} has not ended")
            }
            None => "it has neither today's schema, nor the schema and history of a known release".to_owned(),
        };
        expected.retain(|name| offer.covers(name));
        let Drift { mut differences, left_out, .. } = Drift::of(&to_blame(&offer.schema, &expected), &expected);
        let mut repair = lockstep_planner::repair_statements(first.engine, &offer.schema, &expected);
        repair.truncate(if is_half_done { 0 } else { REPAIR_STATEMENTS_MAX });
        if let Some(schema) = &offer.tenant {
            repair.iter_mut().for_each(|sql| *sql = schema.qualify(sql, &offer.name));
            differences.iter_mut().for_each(|one| one.object = schema.qualify(&one.object, &offer.name));
        }
        Error::SchemaDiffers {
            refusal,
            node: self.config.node_name(first).to_owned(),
            differences,
            left_out,
            repair,
        }
    }
}

/// Without the indexes that a node may have of its own, unless nothing else differs.
fn to_blame(found: &Schema, expected: &Schema) -> Schema {
    let mut common = found.clone();
    for (name, table) in &mut common.tables {
        let is_expected =
            |index: &String| expected.tables.get(name).is_some_and(|model| model.indexes.contains_key(index));
        table.indexes.retain(|name, index| index.unique || is_expected(name));
    }
    if common.differences(expected).is_empty() { found.clone() } else { common }
}

fn differing_position(refusal: &Refusal) -> Option<&Position> {
    match refusal {
        Refusal::JoinRefused { problem: JoinProblem::SchemaDiffers { position, .. }, .. } => Some(position),
        _ => None,
    }
}

/// The hashes of a schema, without the indexes that it has beyond the expected one. Its host's objects count as expected.
fn without_own_indexes(state: &State, offer: &Offer, expected: &Objects) -> Objects {
    let mut objects = offer.schema.hashed();
    objects.0.extend(expected.0.clone().into_iter().filter(|(name, _)| !offer.covers(name)));
    let differing = objects.delta_from(expected);
    // The search is costly, and of no use once one table differs otherwise.
    if state.format() >= FLEETS_FORMAT
        && differing.keys().all(|table| offer.schema.extra_indexes(table, expected).is_some())
    {
        objects.clone_from(expected);
    }
    objects
}

fn has_first_schema(state: &State, offer: &Offer) -> bool {
    let first = state.objects_at(&Position::default());
    without_own_indexes(state, offer, &first) == first
}

/// A change between two steps may need helper tables and rows that no schema shows.
fn half_done(state: &State) -> Option<&String> {
    state.unfinished_changes().find(|change| change.is_in_effect()).map(|change| &change.name)
}

/// No version for the cluster's first schema, and all settled ones for today's.
fn inheritance_by_schema(state: &State, offer: &Offer) -> Option<BTreeSet<Version>> {
    if has_first_schema(state, offer) {
        return Some(BTreeSet::new());
    }
    let has_all =
        half_done(state).is_none() && without_own_indexes(state, offer, state.objects()) == *state.objects();
    let settled = state.version_log().iter().filter(|entry| entry.is_settled());
    has_all.then(|| settled.map(|entry| entry.version).collect())
}
