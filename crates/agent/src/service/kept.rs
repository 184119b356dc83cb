//! Lists, restores and discards the data that rollbacks have kept. Each agent looks at its own databases.

use super::Context;
use super::caller::Caller;
use super::usage::{DATABASES_AT_ONCE, LOOK_TIME_MAX, ROUND_TRIP_MAX};
use futures_util::{StreamExt as _, future, stream};
use lockstep_core::change::{Change, Spec};
use lockstep_core::footprint::Object;
use lockstep_core::node::Node;
use lockstep_core::release::ReleaseName;
use lockstep_core::step::{Action, Phase};
use lockstep_core::tenant_schema::Part;
use lockstep_core::{AgentId, ChangeId, Command, Engine, Footprint, Source, State, Step};
use lockstep_database::Database;
use lockstep_database::kept::{self, Content};
use lockstep_planner::kept_data;
use lockstep_proto::view::{KeptData, KeptList};
use lockstep_proto::{convert, status, v1};
use lockstep_sql::kept::{Call, Keep, Restore};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::time::{Instant, timeout_at};
use tonic::Status;

/// For each agent.
#[derive(Serialize, Deserialize)]
pub(super) struct Question {
    kept_tables: BTreeSet<String>,
}

/// By the name of each node that has answered, and then by table.
type Answer = BTreeMap<String, BTreeMap<String, Content>>;

/// A table or column of which nodes may have kept values.
struct Candidate {
    keep: Keep,
    change: ChangeId,
    part: Option<Part>,
}

/// From the steps of all rollbacks, newest first.
fn candidates(context: &Context) -> Result<(Engine, Vec<Candidate>), Status> {
    context.consensus.with_state(|state| {
        let engine = state.cluster().ok_or_else(super::cluster::no_cluster)?.engine;
        let (mut candidates, mut tables) = (Vec::new(), BTreeSet::new());
        for change in state.changes().values().rev() {
            for record in change.steps.iter().filter(|record| record.is_rollback() || record.drops_journals()) {
                let Action::Statements { statements, .. } = &record.step.forward else { continue };
                for call in statements.iter().filter_map(|sql| Call::parse(engine, sql)) {
                    let keeps = match call {
                        Call::Keep(keep) => vec![keep],
                        Call::Close(journals) => journals.into_iter().map(Keep::of_journal).collect(),
                        // A later attempt has taken over what a rollback had left in these journals.
                        Call::Discard(journals) if record.drops_journals() && change.is_in_effect() => {
                            tables.extend(journals);
                            continue;
                        }
                        Call::Discard(_) | Call::Forget(_) | Call::Restore(_) => continue,
                    };
                    let part = &record.step.part;
                    let new = keeps.into_iter().filter(|keep| tables.insert(keep.kept.clone()));
                    candidates.extend(new.map(|keep| Candidate { keep, change: change.id, part: part.clone() }));
                }
            }
        }
        Ok((engine, candidates))
    })
}

fn is_asked(node: &Node) -> bool {
    node.is_primary() && node.is_active()
}

pub(super) async fn list(context: &Context) -> Result<KeptList, Status> {
    let (engine, candidates) = candidates(context)?;
    if candidates.is_empty() {
        return Ok(KeptList::default());
    }
    let question = &Question { kept_tables: candidates.iter().map(|one| one.keep.kept.clone()).collect() };
    let agents = context
        .consensus
        .with_state(|state| Vec::from_iter(state.agents().values().map(|agent| (agent.id, agent.name.clone()))));
    let of_agent = async |(id, name): (AgentId, String)| match name == context.own.agent_name {
        true => answer(context, question).await,
        false => {
            context.consensus.ask_member(id.0, question, LOOK_TIME_MAX + ROUND_TRIP_MAX).await.unwrap_or_default()
        }
    };
    let answers =
        Answer::from_iter(future::join_all(agents.into_iter().map(of_agent)).await.into_iter().flatten());

    let has_rows = |one: &&Candidate| answers.values().any(|tables| tables.contains_key(&one.keep.kept));
    let with_rows = Vec::from_iter(candidates.iter().filter(has_rows));
    let offers = offers(context, engine, with_rows.last().map(|oldest| oldest.change));
    Ok(context.consensus.with_state(|state| {
        let show = |Candidate { keep, change, .. }: &Candidate| {
            let contents = || answers.iter().filter_map(|(node, tables)| Some((node, tables.get(&keep.kept)?)));
            let object = kept_data::shown(engine, &keep.object);
            let offer = offers.iter().find(|offer| offer.change > *change && offer.objects.contains(&object));
            KeptData {
                id: keep.id().to_owned(),
                change: state.changes()[change].name.clone(),
                is_column: keep.object.column.is_some(),
                table: keep.kept.clone(),
                rows: contents().map(|(_, content)| content.rows).sum(),
                nodes: contents().map(|(node, _)| node.clone()).collect(),
                causes: contents().flat_map(|(_, content)| content.causes.clone()).collect(),
                offered_to: offer.map(|offer| offer.release.clone()),
                object,
            }
        };
        let silent = state.nodes().values().filter(|node| is_asked(node) && !answers.contains_key(&node.name));
        KeptList {
            kept: with_rows.into_iter().map(show).collect(),
            silent_nodes: silent.map(|node| node.name.clone()).collect(),
        }
    }))
}

/// An upgrade that no client has used yet.
struct Offer {
    change: ChangeId,
    release: ReleaseName,
    /// The tables and columns that it adds.
    objects: BTreeSet<String>,
}

/// Those after a change.
fn offers(context: &Context, engine: Engine, after: Option<ChangeId>) -> Vec<Offer> {
    let Some(after) = after else { return Vec::new() };
    let unused = |state: &State, change: &Change| {
        let mut needing = state
            .releases()
            .iter()
            .filter(|one| one.declaration.compatibility.needs_any(&change.name, &change.files));
        let is_used = needing.any(|release| release.started_at.is_some_and(|started| started.0 > change.id.0));
        let release = state.release_of(change).filter(|_| change.is_in_effect() && !is_used)?;
        Some((release.clone(), change.clone()))
    };
    let upgrades = context.consensus.with_state(|state| {
        Vec::from_iter(state.changes().range(after..).filter_map(|(_, change)| unused(state, change)))
    });
    let offer = |(release, change): (ReleaseName, Change)| Offer {
        change: change.id,
        release,
        objects: kept_data::added(engine, change.planned().map(|index| &change.steps[index].step)),
    };
    upgrades.into_iter().map(offer).collect()
}

pub(super) async fn answer(context: &Context, question: &Question) -> Answer {
    let (databases, deadline) = (context.databases(), Instant::now() + LOOK_TIME_MAX);
    let nodes = context.consensus.with_state(|state| {
        let is_own =
            |node: &&Node| is_asked(node) && state.agents()[&node.agent_id].name == context.own.agent_name;
        let own = |(name, database): (String, Arc<dyn Database>)| {
            Some((state.node_named(&name).filter(is_own)?.tenant_schema.is_some(), name, database))
        };
        Vec::from_iter(databases.into_iter().filter_map(own))
    });
    let looks = nodes.into_iter().map(|(is_schema, name, database)| async move {
        let _visit = database.visit();
        let contents = kept::contents(&*database, is_schema.then_some(&name), &question.kept_tables);
        let contents = timeout_at(deadline, contents).await.ok()?.ok()?;
        Some((name, contents))
    });
    let answers: Vec<_> = stream::iter(Vec::from_iter(looks)).buffered(DATABASES_AT_ONCE).collect().await;
    answers.into_iter().flatten().collect()
}

/// Returns the name of the change that restores the data.
pub(super) async fn restore(
    context: &Context,
    caller: Caller,
    request: v1::RestoreKeptDataRequest,
) -> Result<String, Status> {
    let v1::RestoreKeptDataRequest { request_id, ids, mode, fires_triggers } = request;
    let mode =
        convert::enumeration::<v1::RestoreMode, _>("mode", mode).map_err(|error| status::invalid(&error))?;
    let (engine, chosen) = choose(context, &ids).await?;
    if let Some(journal) = chosen.iter().find(|one| kept_data::is_journal(&one.keep.kept)) {
        let problem = format!(
            "{} has the rows that a rollback could not restore, because clients have written them since: compare them by hand, in {}",
            journal.keep.id(),
            journal.keep.kept
        );
        return Err(status::invalid(&convert::Error::new("ids", problem)));
    }
    let (_, mut relatives) = candidates(context)?;
    relatives.retain(|one| {
        !kept_data::is_journal(&one.keep.kept) && chosen.iter().any(|chosen| chosen.change == one.change)
    });
    let call = |keeps: &[&Keep]| {
        let restore = |Candidate { keep, .. }: &Candidate| Restore {
            kept: keep.kept.clone(),
            object: keep.object.clone(),
            mode: keeps.contains(&keep).then_some(mode),
            fires_triggers,
        };
        Call::Restore(relatives.iter().map(restore).collect())
    };
    let mut spec = change(engine, "restore", &request_id, &chosen, call);
    spec.steps.iter_mut().for_each(|step| step.revert = Some(Action::Nothing));
    submit(context, caller, request_id, spec).await
}

/// Returns the name of the change that discards the data.
pub(super) async fn discard(
    context: &Context,
    caller: Caller,
    request: v1::DiscardKeptDataRequest,
) -> Result<String, Status> {
    let v1::DiscardKeptDataRequest { request_id, ids, reason } = request;
    if reason.trim().is_empty() {
        return Err(status::invalid(&convert::Error::new("reason", "is not set")));
    }
    let (engine, chosen) = choose(context, &ids).await?;
    let call = |keeps: &[&Keep]| Call::Discard(keeps.iter().map(|keep| keep.kept.clone()).collect());
    let mut spec = change(engine, "discard", &request_id, &chosen, call);
    spec.description = format!("{}: {reason}", spec.description);
    spec.steps[0].needs_approval = context.consensus.with_state(State::requires_second_person);
    submit(context, caller, request_id, spec).await
}

async fn choose(context: &Context, ids: &[String]) -> Result<(Engine, Vec<Candidate>), Status> {
    context.read().await?;
    let (engine, mut candidates) = candidates(context)?;
    candidates.retain(|one| ids.iter().any(|id| id == one.keep.id()));
    match ids.iter().find(|id| candidates.iter().all(|one| one.keep.id() != *id)) {
        Some(id) => Err(status::not_found(&format!("no kept data has the id {id}"))),
        None if ids.is_empty() => Err(status::invalid(&convert::Error::new("ids", "is empty"))),
        None => Ok((engine, candidates)),
    }
}

/// It claims only the tables of kept data, so it does not wait for the upgrade that has added their objects again.
fn change(
    engine: Engine,
    verb: &str,
    request_id: &str,
    chosen: &[Candidate],
    call: impl Fn(&[&Keep]) -> Call,
) -> Spec {
    let mut by_part = BTreeMap::<_, Vec<&Keep>>::new();
    for Candidate { keep, part, .. } in chosen {
        by_part.entry(part).or_default().push(keep);
    }
    let step = |(part, keeps): (&Option<Part>, Vec<&Keep>)| {
        let objects = Vec::from_iter(keeps.iter().map(|keep| kept_data::shown(engine, &keep.object)));
        let name = format!("{verb} the kept data of {}", lockstep_core::objects::listed(objects));
        let forward = Action::Statements { statements: vec![call(&keeps).sql(engine)], transactional: false };
        Step { part: part.clone(), ..Step::new(name, Phase::Backfill, forward, None) }
    };
    let name = format!("{verb}-kept-{}", &Source::of("", request_id.as_bytes()).sha256[..8]);
    let tables = chosen.iter().map(|one| Object::whole("table", &one.keep.kept));
    Spec {
        description: format!("{verb} kept data"),
        footprint: Some(Footprint::of(tables.collect(), BTreeSet::new())),
        ..Spec::new(name, engine, by_part.into_iter().map(step).collect())
    }
}

async fn submit(context: &Context, caller: Caller, request_id: String, spec: Spec) -> Result<String, Status> {
    let name = spec.name.clone();
    let command = Command::SubmitChange { spec, defaults: context.own.defaults.clone() };
    context.submit(request_id, caller, command).await.map(|_| name)
}
