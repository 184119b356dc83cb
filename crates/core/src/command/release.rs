//! Releases: add, mark, reserve.

use super::{Reply, Role, connection, late_rows, session};
use crate::message::{Action, Flaw, Objection, Refusal};
use crate::release::{
    Declaration, Mark, RELEASES_MAX, RELEASES_PER_APP_MAX, RELEASES_PER_CLIENT_MAX, RESERVATION_MAX_MS, Release,
    ReleaseName, USES_BYTES_MAX,
};
use crate::session::Compatibility;
use crate::state::{Context, State, require_reason};

/// Adding a release again replaces its declaration, but for the patterns of its connections: those add up.
pub(super) fn add(
    state: &mut State,
    context: &mut Context<'_>,
    name: &ReleaseName,
    declaration: &Declaration,
) -> Result<Reply, Refusal> {
    require_valid(name)?;
    let action = Action::AddRelease { release: name.clone() };
    context.require_operator(&action)?;
    let invalid = |problem| Refusal::InvalidRelease { problem };
    let mut declaration = declaration.clone();
    declaration
        .logins
        .extend(state.release_named(name).into_iter().flat_map(|known| known.declaration.logins.clone()));
    let flaw = session::flaw_of(&declaration.compatibility).or_else(|| connection::flaw_of(&declaration.logins));
    let is_too_large = declaration.uses.iter().map(|name| name.len() + 1).sum::<usize>() > USES_BYTES_MAX;
    let flaw = flaw.or(is_too_large.then_some(Flaw::TooManyTables));
    flaw.map_or(Ok(()), |flaw| Err(invalid(flaw)))?;
    let has_more_patterns =
        state.release_named(name).is_some_and(|known| known.declaration.logins != declaration.logins);
    match state.release_mut(name) {
        Ok(known) => (known.declaration, known.declared_by) = (declaration, None),
        Err(_) => insert(state, context, name, declaration, None).map_err(invalid)?,
    }
    if has_more_patterns {
        connection::keep_retired(state, name);
    }
    connection::note_starts(state, context);
    context.record(state, action, "", Vec::new());
    Ok(Reply::Done)
}

/// A session of the release has opened, and declares it if nobody has.
pub(super) fn note_session(
    state: &mut State,
    context: &Context<'_>,
    name: &ReleaseName,
    compatibility: &Compatibility,
) {
    if state.release_named(name).is_none() {
        // If there is no room, the session blocks by itself. To refuse it would stop the application.
        let _ = insert(
            state,
            context,
            name,
            Declaration::new(compatibility.clone()),
            Some(context.actor.name.clone()),
        );
    }
    if let Ok(release) = state.release_mut(name) {
        release.note_start(context.index, context.at);
    }
}

fn insert(
    state: &mut State,
    context: &Context<'_>,
    name: &ReleaseName,
    declaration: Declaration,
    declared_by: Option<String>,
) -> Result<(), Flaw> {
    let (id, name, since) = (context.index, name.clone(), context.at);
    let new =
        Release { id, name, declaration, declared_by, mark: None, since, started_at: None, reserved_until: None };
    let own = || state.releases.iter().filter(|release| release.declared_by == new.declared_by);
    let of_app = || own().filter(|release| release.name.app == new.name.app);
    let is_app_full = of_app().count() >= RELEASES_PER_APP_MAX;
    let count_max = if new.declared_by.is_some() { RELEASES_PER_CLIENT_MAX } else { RELEASES_MAX };
    if is_app_full || own().count() >= count_max {
        let protected = state.protected_releases();
        let mut idle = own().filter(|release| !protected.contains_key(&release.id));
        let oldest = idle.find(|release| !is_app_full || release.name.app == new.name.app);
        let oldest = oldest.ok_or(Flaw::TooManyReleases)?.id;
        state.releases.retain(|release| release.id != oldest);
    }
    state.releases.push(new);
    Ok(())
}

pub(super) fn mark(
    state: &mut State,
    context: &mut Context<'_>,
    name: &ReleaseName,
    mark: Mark,
    reason: &str,
) -> Result<Reply, Refusal> {
    require_valid(name)?;
    let action = Action::MarkRelease { release: name.clone(), mark };
    context.require_operator(&action)?;
    if mark == Mark::Retired || !reason.is_empty() {
        require_reason(reason, &action)?;
    }
    let id = state.release_mut(name)?.id;
    let mut overridden = Vec::new();
    match mark {
        Mark::Deployed => {
            let is_replaced =
                |other: &&mut Release| other.name.app == name.app && other.mark == Some(Mark::Deployed);
            state
                .releases
                .iter_mut()
                .filter(is_replaced)
                .for_each(|other| (other.mark, other.since) = (None, context.at));
        }
        Mark::Released => {}
        Mark::Retired => {
            let liveness = state.protected_releases().remove(&id);
            overridden.extend(liveness.map(|liveness| Objection::Release { release: name.clone(), liveness }));
            connection::forget_those_of(state, id);
        }
    }
    let release = state.release_mut(name)?;
    release.started_at = match mark {
        Mark::Deployed => Some(context.index),
        Mark::Released => None,
        Mark::Retired => release.started_at,
    };
    (release.mark, release.since, release.reserved_until) = (Some(mark), context.at, None);
    if mark != Mark::Retired {
        let compatibility = release.declaration.compatibility.clone();
        late_rows::note_return(state, context, name, &compatibility);
        late_rows::note_deployment(state, context, &compatibility);
    }
    context.record(state, action, reason, overridden);
    Ok(Reply::Done)
}

/// Checks and reserves in one command, so that no step comes in between. Sessions and connections do not end a reservation: anybody could
/// pose as the release, and a release that has started may crash.
pub(super) fn reserve(
    state: &mut State,
    context: &mut Context<'_>,
    name: &ReleaseName,
    for_ms: u64,
) -> Result<Reply, Refusal> {
    require_valid(name)?;
    context.require(Role::Client, &Action::ReserveRelease { release: name.clone() })?;
    if !(1..=RESERVATION_MAX_MS).contains(&for_ms) {
        return Err(Refusal::InvalidRelease { problem: Flaw::Reservation });
    }
    let blockers: Vec<Objection> = state.start_waits(state.release(name)?).map(Objection::from).collect();
    if !blockers.is_empty() {
        return Err(Refusal::CannotStart { release: name.clone(), blockers });
    }
    let release = state.release_mut(name)?;
    let until = crate::Timestamp(context.at.0.saturating_add(for_ms));
    release.reserved_until = release.reserved_until.max(Some(until));
    Ok(Reply::Done)
}

/// Comes first, because refusals repeat the name and are kept.
pub(super) fn require_valid(name: &ReleaseName) -> Result<(), Refusal> {
    if name.is_valid() { Ok(()) } else { Err(Refusal::InvalidRelease { problem: Flaw::ReleaseName }) }
}

impl State {
    /// The release with this name.
    ///
    /// # Errors
    ///
    /// [`Refusal::UnknownRelease`].
    pub fn release(&self, name: &ReleaseName) -> Result<&Release, Refusal> {
        self.release_named(name).ok_or_else(|| Refusal::UnknownRelease { release: name.clone() })
    }

    pub(super) fn release_mut(&mut self, name: &ReleaseName) -> Result<&mut Release, Refusal> {
        let found = self.releases.iter_mut().find(|release| release.name == *name);
        found.ok_or_else(|| Refusal::UnknownRelease { release: name.clone() })
    }
}
