//! Sessions: open, acknowledge, close, expire, evict.

use super::{Reply, Role};
use crate::event::Event;
use crate::ids::{LogIndex, SessionId};
use crate::in_flight::Stage;
use crate::message::{Action, Flaw, Objection, Refusal, Situation};
use crate::release::{Release, ReleaseName};
use crate::session::{
    BYTES_PER_OWNER_MAX, Compatibility, Eviction, NAME_BYTES_MAX, SESSIONS_PER_OWNER_MAX, Session, TTL_MAX_MS,
    TTL_MIN_MS, UNDERSTANDS_BYTES_MAX, UNDERSTANDS_MAX, Usage,
};
use crate::state::{Context, State, require_reason};
use std::ops::Bound;

pub(super) fn open(
    state: &mut State,
    context: &mut Context<'_>,
    (app, instance, version): (&str, &str, &Option<String>),
    compatibility: &Compatibility,
    ttl_ms: u64,
    carries_on: bool,
) -> Result<Reply, Refusal> {
    context.require(Role::Client, &Action::OpenSession)?;
    let release = version.clone().map(|version| ReleaseName { app: app.to_owned(), version });
    let known = release.as_ref().and_then(|name| state.release_named(name));
    let is_trusted = |known: &&Release| known.declared_by.as_ref().is_none_or(|by| *by == context.actor.name);
    let inherited = known.filter(is_trusted).filter(|_| compatibility.names().next().is_none());
    let compatibility = &inherited.map_or(compatibility, |known| &known.declaration.compatibility).clone();
    let misnamed = release.as_ref().filter(|name| !name.is_valid()).map(|_| Flaw::ReleaseName);
    if let Some(problem) = problem_of(app, instance, compatibility, ttl_ms).or(misnamed) {
        // Refusals are kept, too.
        let short = |name: &str| name.chars().take(NAME_CHARS_SHOWN).collect::<String>();
        return Err(Refusal::InvalidSession { client: format!("{}/{}", short(app), short(instance)), problem });
    }
    let client = format!("{app}/{instance}");
    if let Some(doubt) = state.doubt() {
        return Err(Action::OpenSession.refused(Situation::Unproved { doubt }));
    }
    if let Some(problem) = state.incompatibility(compatibility) {
        return Err(Refusal::ClientIncompatible { client, problem });
    }
    let (id, acknowledged) = (SessionId(context.index.0), state.announced());
    let session = Session {
        id,
        owner: context.actor.name.clone(),
        app: app.to_owned(),
        instance: instance.to_owned(),
        release: version.clone(),
        compatibility: compatibility.clone(),
        acknowledged,
        ttl_ms,
        carries_on,
        opened_at: context.at,
        renew_counter: 0,
        eviction: None,
    };
    let usage = state.session_usage.get(&session.owner).copied().unwrap_or_default().with(&session);
    if let Some(problem) = too_much(&session.owner, usage) {
        return Err(Refusal::InvalidSession { client, problem });
    }
    let replaced = state.silent_sessions.keys().copied();
    let replaced = replaced.filter(|silent| state.sessions[silent].is_same_instance(&session)).collect::<Vec<_>>();
    state.session_usage.insert(session.owner.clone(), usage);
    state.sessions.insert(id, session);
    note_readiness(state, id);
    if let Some(name) = &release {
        super::release::note_session(state, context, name, compatibility);
    }
    context.events.push(Event::SessionOpened { session: id });
    for silent in replaced {
        let_go(state, context, silent)?;
    }
    Ok(Reply::Opened { session: id, version: acknowledged })
}

const NAME_CHARS_SHOWN: usize = 40;

fn problem_of(app: &str, instance: &str, compatibility: &Compatibility, ttl_ms: u64) -> Option<Flaw> {
    if app.is_empty() || instance.is_empty() {
        return Some(Flaw::UnnamedClient);
    }
    if app.len().max(instance.len()) > NAME_BYTES_MAX {
        return Some(Flaw::LongClientName);
    }
    flaw_of(compatibility).or((!(TTL_MIN_MS..=TTL_MAX_MS).contains(&ttl_ms)).then_some(Flaw::Lease { ttl_ms }))
}

pub(super) fn flaw_of(compatibility: &Compatibility) -> Option<Flaw> {
    let (changes, bytes) = (compatibility.names().count(), compatibility.names().map(String::len).sum::<usize>());
    if changes > UNDERSTANDS_MAX || bytes > UNDERSTANDS_BYTES_MAX {
        return Some(Flaw::TooManyChanges { changes });
    }
    // A refusal would quote the name, and refusals are kept.
    compatibility.names().any(|name| name.len() > NAME_BYTES_MAX).then_some(Flaw::LongChangeName)
}

/// Every agent keeps all sessions in memory.
fn too_much(owner: &str, usage: Usage) -> Option<Flaw> {
    let owner = owner.to_owned();
    if usage.sessions > SESSIONS_PER_OWNER_MAX {
        return Some(Flaw::TooManySessions { owner });
    }
    (usage.bytes > BYTES_PER_OWNER_MAX).then_some(Flaw::SessionsTooLarge { owner, sessions: usage.sessions - 1 })
}

pub(super) fn acknowledge(
    state: &mut State,
    context: &mut Context<'_>,
    id: SessionId,
    revision: LogIndex,
) -> Result<Reply, Refusal> {
    require_own(state, context, id, |owner| Action::Acknowledge { session: id, owner })?;
    let newest = state.announced_at.max(LogIndex(id.0));
    if revision > newest {
        return Err(Refusal::UnknownAnnouncement { session: id, revision, newest });
    }
    forget_debts(state, id, revision);
    let version = state.newest(|stage| matches!(stage, Stage::Settling { .. }) != stage.awaits(id));
    let session = state.sessions.get_mut(&id).ok_or(Refusal::UnknownSession { session: id })?;
    session.acknowledged = version;
    session.renew_counter += 1;
    context.events.push(Event::SessionAcknowledged { session: id, version });
    Ok(Reply::Done)
}

pub(super) fn close(state: &mut State, context: &mut Context<'_>, id: SessionId) -> Result<Reply, Refusal> {
    require_own(state, context, id, |owner| Action::CloseSession { session: id, owner })?;
    let_go(state, context, id)
}

/// A session is its owner's business: others may do to it only what an operator may.
fn require_own(
    state: &State,
    context: &Context<'_>,
    id: SessionId,
    action: impl FnOnce(String) -> Action,
) -> Result<(), Refusal> {
    let session = state.sessions.get(&id).ok_or(Refusal::UnknownSession { session: id })?;
    let action = action(session.owner.clone());
    let needed = if session.owner == context.actor.name { Role::Client } else { Role::Operator };
    context.require(needed, &action)
}

pub(super) fn resume(state: &mut State, context: &mut Context<'_>, id: SessionId) -> Result<Reply, Refusal> {
    context.require_agent(&Action::ResumeSession)?;
    let session = state.sessions.get_mut(&id).ok_or(Refusal::UnknownSession { session: id })?;
    session.renew_counter += 1;
    state.silent_sessions.remove(&id);
    note_readiness(state, id);
    context.events.push(Event::SessionResumed { session: id });
    Ok(Reply::Done)
}

/// A session that carries on may still be using the databases, and stays. Unless its process was started again: then the old one
/// is gone, whether the new one opened its session before or after this.
pub(super) fn expire(
    state: &mut State,
    context: &mut Context<'_>,
    id: SessionId,
    renew_counter: u64,
) -> Result<Reply, Refusal> {
    context.require_agent(&Action::ExpireSession)?;
    let session = state.sessions.get(&id).ok_or(Refusal::UnknownSession { session: id })?;
    if session.renew_counter != renew_counter {
        return Err(Refusal::ExpiryVoid { session: id });
    }
    let mut later = state.sessions.range((Bound::Excluded(id), Bound::Unbounded));
    if session.carries_on && !later.any(|(_, later)| later.is_same_instance(session)) {
        state.silent_sessions.entry(id).or_insert(context.at);
        note_readiness(state, id);
        return Ok(Reply::Done);
    }
    let_go(state, context, id)
}

pub(super) fn evict(
    state: &mut State,
    context: &mut Context<'_>,
    id: SessionId,
    reason: &str,
    force: bool,
) -> Result<Reply, Refusal> {
    let action = Action::Evict { session: id };
    context.require(Role::Admin, &action)?;
    require_reason(reason, &action)?;
    let session = state.sessions.get_mut(&id).ok_or(Refusal::UnknownSession { session: id })?;
    let title = session.title();
    if force {
        context.record(
            state,
            Action::EvictClient { session: id, client: title.clone(), force },
            reason,
            vec![Objection::Client { client: title }],
        );
        return let_go(state, context, id);
    }
    session.eviction =
        Some(Eviction { reason: reason.to_owned(), by: context.actor.name.clone(), at: context.at });
    context.record(state, Action::EvictClient { session: id, client: title, force }, reason, Vec::new());
    context.events.push(Event::SessionEvicting { session: id });
    Ok(Reply::Done)
}

fn let_go(state: &mut State, context: &mut Context<'_>, id: SessionId) -> Result<Reply, Refusal> {
    let session = state.sessions.remove(&id).ok_or(Refusal::UnknownSession { session: id })?;
    match state.session_usage.remove(&session.owner).unwrap_or_default().without(&session) {
        Usage { sessions: 0, .. } => {}
        usage => {
            state.session_usage.insert(session.owner, usage);
        }
    }
    forget_debts(state, id, context.index);
    note_readiness(state, id);
    state.silent_sessions.remove(&id);
    context.events.push(Event::SessionGone { session: id });
    Ok(Reply::Done)
}

/// Notes which of the preparing steps have to wait for the session.
fn note_readiness(state: &mut State, id: SessionId) {
    let mut unready = std::mem::take(&mut state.unready_sessions);
    for (version, sessions) in &mut unready {
        match state.flight(*version).zip(state.sessions.get(&id)) {
            Some((flight, session)) if state.is_unready(flight, session) => sessions.insert(id),
            _ => sessions.remove(&id),
        };
    }
    state.unready_sessions = unready;
}

/// One answer covers everything that was announced up to `revision`, and nothing later.
fn forget_debts(state: &mut State, id: SessionId, revision: LogIndex) {
    for flight in state.flights.values_mut().filter(|flight| flight.announced_at <= revision) {
        if let Stage::Settling { owing, .. } | Stage::Reverting { owing, .. } = &mut flight.stage {
            owing.remove(&id);
        }
    }
}
