//! A replicated state and the commands that bring it somewhere. The agent's simulation uses them too.

use lockstep_core::change::Spec;
use lockstep_core::command::{Actor, Role as ActorRole};
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::in_flight::{Execution, Measurement, Preparation};
use lockstep_core::node::{Addresses, Candidate, Role};
use lockstep_core::session::Compatibility;
use lockstep_core::step::{Action, ClientRequirement, Phase};
use lockstep_core::{
    Command, Engine, LogIndex, NodeId, Refusal, Reply, SessionId, Stamped, State, Step, Timestamp, Version,
    command,
};

/// The hash of a secret that nobody needs.
pub(crate) const TOKEN: &str = "token";

pub(crate) fn apply(state: &mut State, command: Command) -> Result<Reply, Refusal> {
    applied(state, command).result
}

/// Applies at the next log index, with the role that the command takes.
pub(crate) fn applied(state: &mut State, command: Command) -> lockstep_core::Applied {
    let index = LogIndex(state.applied().0 + 1);
    let role = match command {
        Command::ReportCaughtUp { .. }
        | Command::ReportDrift { .. }
        | Command::ReportLedgerMismatch { .. }
        | Command::ReportObservation { .. }
        | Command::ExpireSession { .. }
        | Command::ResumeSession { .. }
        | Command::ReportPreparation { .. }
        | Command::ReportExecuted { .. }
        | Command::ReportExecuteFailed { .. }
        | Command::ReportReverted { .. }
        | Command::ReportRevertFailed { .. }
        | Command::ReportBreach { .. }
        | Command::Bootstrap { .. }
        | Command::JoinNode { .. } => ActorRole::Agent,
        _ => ActorRole::Admin,
    };
    let actor = Actor { name: "test".to_owned(), role };
    state.apply(index, &Stamped { at: Timestamp(index.0), actor, request: None, command })
}

pub(crate) fn bootstrap(state: &mut State, candidate: Candidate) -> NodeId {
    let node = NodeId(1);
    apply(
        state,
        Command::Bootstrap { cluster_id: "cluster".to_owned(), node, candidate, admin_token_hash: "a".to_owned() },
    )
    .unwrap();
    let expires_at = Timestamp(u64::MAX);
    apply(state, Command::IssueJoinToken { token_hash: TOKEN.to_owned(), expires_at }).unwrap();
    node
}

pub(crate) fn join(state: &mut State, candidate: Candidate) -> NodeId {
    let joined = Command::JoinNode { candidate, token_hash: TOKEN.to_owned(), replace: false };
    match apply(state, joined).unwrap() {
        Reply::Joined { node, .. } => node,
        other => panic!("joining answered {other:?}"),
    }
}

pub(crate) fn candidate(name: &str, role: Role, objects: lockstep_core::Objects) -> Candidate {
    Candidate {
        agent: name.to_owned(),
        name: name.to_owned(),
        engine: Engine::Sqlite,
        role,
        addresses: Addresses { peer: format!("{name}:1"), client: format!("{name}:2") },
        database_id: format!("database of {name}"),
        version: Version::BASELINE,
        version_hash: String::new(),
        gaps: [].into(),
        claimed: Vec::new(),
        objects,
        command_format: command::FORMAT,
        subscriber: None,
    }
}

pub(crate) fn spec(name: &str, steps: Vec<Step>) -> Spec {
    Spec {
        name: name.to_owned(),
        engine: Engine::Sqlite,
        description: String::new(),
        steps,
        block_deadline_ms: Spec::BLOCK_DEADLINE_DEFAULT_MS,
        retention_ms: Some(0),
        source: None,
        limits: Default::default(),
        footprint: None,
        is_urgent: false,
        canary: None,
        waves: Vec::new(),
    }
}

pub(crate) fn submit(state: &mut State, name: &str, steps: Vec<Step>) {
    apply(state, Command::SubmitChange { spec: spec(name, steps), defaults: Default::default() }).unwrap();
}

pub(crate) fn cancel(state: &mut State, name: &str) {
    apply(state, Command::CancelChange { change: name.to_owned(), reason: "test".to_owned() }).unwrap();
}

pub(crate) fn step(name: &str, phase: Phase, forward: Action, revert: Option<Action>) -> Step {
    Step {
        name: name.to_owned(),
        phase,
        forward,
        revert,
        preconditions: Vec::new(),
        targets: Vec::new(),
        requires: ClientRequirement::Nothing,
        needs_approval: false,
        is_scaffolding: false,
        restores_at_once: false,
        skips_retention: false,
        is_point_of_no_return: false,
        substeps: Vec::new(),
        stays_after_rollback: false,
        is_as_written: false,
        ahead: None,
        follows_deployment: false,
        question: None,
        drops_journals: false,
        writers: None,
        only_adds_columns: false,
        history: None,
        part: None,
        job: None,
        can_follow_release: false,
        is_housekeeping: false,
        is_heavy: false,
        prediction: None,
        approval_reason: String::new(),
    }
}

pub(crate) fn statements(statements: &[&str]) -> Action {
    Action::Statements { statements: statements.iter().map(|&sql| sql.to_owned()).collect(), transactional: true }
}

pub(crate) fn ready(state: &mut State, node: NodeId, version: u64) {
    let preparation = Preparation::Ready;
    apply(state, Command::ReportPreparation { node, version: Version(version), preparation }).unwrap();
}

pub(crate) fn executed(state: &mut State, node: NodeId, version: u64) {
    let execution = Execution { changed: [].into(), measurement: Measurement::default() };
    apply(state, Command::ReportExecuted { node, version: Version(version), execution }).unwrap();
}

pub(crate) fn reverted(state: &mut State, node: NodeId, version: u64) {
    apply(state, Command::ReportReverted { node, version: Version(version), changed: [].into() }).unwrap();
}

pub(crate) fn open_session(state: &mut State) -> SessionId {
    let opened = Command::OpenSession {
        app: "shop".to_owned(),
        instance: "one".to_owned(),
        compatibility: Compatibility::default(),
        ttl_ms: 10_000,
        carries_on: false,
        release: None,
    };
    match apply(state, opened).unwrap() {
        Reply::Opened { session, .. } => session,
        other => panic!("opening answered {other:?}"),
    }
}

pub(crate) fn acknowledge(state: &mut State, session: SessionId) {
    apply(state, Command::Acknowledge { session, revision: state.announced_at() }).unwrap();
}

pub(crate) fn caught_up(state: &mut State, node: NodeId) {
    apply(state, Command::ReportCaughtUp { node, position: Default::default(), drift: Default::default() })
        .unwrap();
}

/// A change of one column.
pub(crate) fn spec_on(table: &str, column: &str, steps: Vec<Step>) -> Spec {
    let footprint = Footprint::of([Object::part("column", table, column)].into(), [].into());
    Spec { footprint: Some(footprint), ..spec(column, steps) }
}

/// An upgrade of two files. The first one has the name that `spec` had, and stands for the whole.
pub(crate) fn upgrade(spec: Spec) -> Command {
    let file = |name: String| {
        lockstep_core::upgrade::UpgradeFile::new(&name, lockstep_core::Source::of(&name, name.as_bytes()))
    };
    let files = vec![file(spec.name.clone()), file(format!("{}_more", spec.name))];
    let spec = Spec { name: format!("upgrade-{}", spec.name), ..spec };
    Command::SubmitUpgrade {
        spec,
        files,
        approves_preparation: true,
        defaults: Default::default(),
        plain_schemas: None,
    }
}

pub(crate) fn submission(spec: Spec) -> Command {
    Command::SubmitChange { spec, defaults: Default::default() }
}
