//! How a database becomes a node of an agent that is a member.

use super::admission;
use super::databases::Databases;
use super::fleet::Wanted;
use crate::Error;
use lockstep_core::command::FLEETS_FORMAT;
use lockstep_core::message::JoinProblem;
use lockstep_core::node::{Candidate, Role};
use lockstep_core::step::Action;
use lockstep_core::tenant_schema::{TenantSchema, is_in};
use lockstep_core::version::Entry;
use lockstep_core::{
    AgentId, Command, Drift, Engine, Fence, NodeId, Objects, Position, Refusal, Schema, State, Version,
};
use lockstep_database::{Control, Database, Host, Job, Kind, Patience, Subscribers};
use tokio::sync::watch;

/// The step's name in the ledger rows of versions that a database had when it joined.
const INHERITED: &str = "(present when it joined)";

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
    pub(super) async fn try_join(&self, wanted: &Wanted, database: &dyn Database) -> Result<NodeId, Error> {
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

        let is_copy = wanted.is_found && self.is_copy_of_template(wanted, database).await?;
        if let Some(node) = known.take_if(|_| is_copy || wanted.tenant_schema().is_some()) {
            self.around.propose_and_await(Command::ReportDropped { node }).await?;
        }
        if is_copy {
            Host::renew_id(database).await?;
        }
        if let Some(node) = known {
            return Ok(node);
        }
        let mut candidate = self.candidate(wanted, database).await?;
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
    async fn is_copy_of_template(&self, wanted: &Wanted, database: &dyn Database) -> Result<bool, Error> {
        let (consensus, settings) = (&self.around.consensus, &wanted.settings);
        let id = match database.ledger().await {
            Err(lockstep_database::Error::NoLedger { .. }) => {
                let offer = Offer::of(wanted, self.config.ignored().strip(database.schema().await?));
                let can_join = consensus
                    .with_state(|state| has_first_schema(state, &offer) || history(state, &offer).is_some());
                if !can_join {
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
    async fn candidate(&self, wanted: &Wanted, database: &dyn Database) -> Result<Candidate, Error> {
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
        if wanted.settings.role == Role::Primary && self.inherit_history(database, &offer).await? {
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

    /// Writes the settled versions into the ledger of a database that has today's schema and has executed nothing. True if it is one.
    async fn inherit_history(&self, database: &dyn Database, offer: &Offer) -> Result<bool, Error> {
        if database.ledger_rows(Version::BASELINE, u32::MAX).await?.iter().any(|row| row.step_name != INHERITED) {
            return Ok(false);
        }
        let Some(jobs) = self.around.consensus.with_state(|state| history(state, offer)) else {
            return Ok(false);
        };
        for job in jobs {
            database.execute(&job, &watch::Sender::default(), &Control::default()).await?;
        }
        Ok(true)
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
            Some(change) => format!(
                "change {change} has not ended, so it needs the cluster's first schema, or to be a copy of the template"
            ),
            None => "it has neither today's schema nor the cluster's first".to_owned(),
        };
        expected.retain(|name| offer.covers(name));
        let Drift { differences, left_out, .. } = Drift::of(&to_blame(&offer.schema, &expected), &expected);
        let mut repair = lockstep_planner::repair_statements(first.engine, &offer.schema, &expected);
        repair.truncate(if is_half_done { 0 } else { REPAIR_STATEMENTS_MAX });
        if let Some(schema) = &offer.tenant {
            repair.iter_mut().for_each(|sql| *sql = schema.qualify(sql, &offer.name));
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

/// Jobs that only record the settled versions, if the schema shows that a database has them all.
fn history(state: &State, offer: &Offer) -> Option<Vec<Job>> {
    if half_done(state).is_some()
        || has_first_schema(state, offer)
        || without_own_indexes(state, offer, state.objects()) != *state.objects()
    {
        return None;
    }
    let record = |entry: &Entry| {
        Some(Job {
            version: entry.version,
            base: entry.base,
            hash: entry.hash.clone(),
            step_name: INHERITED.to_owned(),
            kind: Kind::Forward,
            action: Action::Nothing,
            targets: Vec::new(),
            part: None,
            substeps: Vec::new(),
            subscribers: Subscribers::None,
            as_written: None,
            scope: state.scope_of(entry.change),
            fence: Fence(state.confirmation(entry)?.0),
            patience: Patience::default(),
        })
    };
    state.version_log().iter().filter(|entry| entry.is_settled()).map(record).collect()
}
