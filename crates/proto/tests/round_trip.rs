//! Every variant of core's types goes through bytes and comes back equal; messages that cannot be are refused by field.

use lockstep_core::advice::RemedyKind;
use lockstep_core::blocker::{self, Blocker, Subject};
use lockstep_core::change::{Approval, Change, Hold, Spec, Status, StepRecord, StepStatus};
use lockstep_core::facts::{ColumnComment, Dependent, Domain, Facts, ObjectKind, ObjectRef, WrittenDefault};
use lockstep_core::footprint::{Footprint, Object, Seen};
use lockstep_core::in_flight::{
    Failure, InFlight, Measurement, Obstacle, ObstacleKind, Preparation, RevertReason, Stage,
};
use lockstep_core::limits::{Breach, Kind, Limits, Stop};
use lockstep_core::node::{self, Addresses, Fingerprint, Node};
use lockstep_core::progress::{Activity, LockHolder, Progress};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Schema, Size, Table};
use lockstep_core::session::{self, Compatibility, Eviction};
use lockstep_core::step::{Action, Assertion, Backfill, ClientRequirement, Phase, Prediction, RowWrite, Step};
use lockstep_core::tenant_schema::{Part, TenantSchema};
use lockstep_core::version::{Entry, Outcome};
use lockstep_core::wave::Wave;
use lockstep_core::{
    AgentId, ChangeId, Difference, Drift, Engine, LogIndex, NodeId, SessionId, Source, Timestamp, Version,
};
use lockstep_proto::{convert, v1, view};
use prost::Message;
use std::fmt::Debug;

/// Core to message to bytes, and all the way back.
fn check<C, M>(value: C)
where
    C: Clone + PartialEq + Debug + TryFrom<M, Error = convert::Error>,
    M: Message + Default + From<C>,
{
    let bytes = M::from(value.clone()).encode_to_vec();
    let message = M::decode(&bytes[..]).unwrap();
    assert_eq!(C::try_from(message), Ok(value));
}

/// A message that cannot be what it says is refused, by field.
fn refuse<C, M>(message: M, field: &str)
where
    C: Debug + TryFrom<M, Error = convert::Error>,
{
    assert_eq!(C::try_from(message).unwrap_err().field, field);
}

fn assertion() -> Assertion {
    Assertion {
        name: "every user has an e-mail".into(),
        violations_query: "SELECT id FROM users".into(),
        names_remedies: true,
    }
}

fn actions() -> Vec<Action> {
    let backfill = Backfill {
        table: "users".into(),
        key: vec!["tenant".into(), "id".into()],
        write: RowWrite::Set("score = 0".into()),
        only_where: Some("score IS NULL".into()),
        batch_rows_max: 1_000,
        script: None,
    };
    vec![
        Action::Nothing,
        Action::Statements { statements: vec!["SELECT 1".into(), "SELECT 2".into()], transactional: true },
        Action::Statements { statements: vec!["SELECT 1".into()], transactional: false },
        Action::Backfill(Backfill { only_where: None, ..backfill.clone() }),
        Action::Backfill(Backfill { write: RowWrite::Delete, ..backfill.clone() }),
        Action::Backfill(Backfill {
            write: RowWrite::Insert { select: "INSERT INTO b SELECT a".into(), end: "LIMIT 1".into() },
            ..backfill.clone()
        }),
        Action::Backfill(Backfill { write: RowWrite::Copy("points = score".into()), ..backfill.clone() }),
        Action::Backfill(backfill),
        Action::Assert { assertions: vec![assertion()] },
    ]
}

fn step(phase: Phase, forward: Action, revert: Option<Action>) -> Step {
    Step {
        name: format!("{phase}"),
        phase,
        forward,
        revert,
        preconditions: vec![assertion()],
        targets: vec!["users".into()],
        requires: ClientRequirement::Understands,
        needs_approval: true,
        is_scaffolding: true,
        restores_at_once: true,
        skips_retention: true,
        is_point_of_no_return: true,
        substeps: vec![lockstep_core::substep::Substep { forward: 1, revert: 2, targets: vec![0] }],
        stays_after_rollback: true,
        is_as_written: false,
        ahead: None,
        follows_deployment: true,
        question: Some(Box::new(lockstep_core::late_rows::Question {
            check: assertion(),
            if_kept: Action::Nothing,
            is_repeatable: true,
            is_about_return: true,
            job: Some("fill".into()),
        })),
        drops_journals: true,
        writers: Some(Box::new(lockstep_core::late_rows::Writers {
            old: ["blue".into()].into(),
            new: ["green".into()].into(),
        })),
        only_adds_columns: true,
        history: Some(lockstep_core::step::HistoryKind::Heads),
        part: Some(Part::Tenants { template: "template".into() }),
        job: Some("fill_slugs".to_owned()),
        can_follow_release: true,
        is_housekeeping: true,
        is_heavy: true,
        prediction: Some(prediction()),
        approval_reason: "trigger audit fires".to_owned(),
    }
}

fn prediction() -> Prediction {
    Prediction { node: "shard-1".to_owned(), rows: 1, log_bytes: 2, disk_bytes: 3 }
}

fn measurement() -> Measurement {
    Measurement {
        duration_ms: 1,
        lock_wait_ms: 2,
        attempts: 3,
        rows: 4,
        batches: 5,
        blocked_sessions_max: 6,
        log_bytes: 7,
        disk_bytes: 8,
    }
}

fn revert_reasons() -> Vec<RevertReason> {
    vec![
        RevertReason::Cancelled { by: "operator".into(), reason: "too slow".into() },
        RevertReason::Accepted { by: "operator".into(), reason: "a typo".into() },
        RevertReason::Failed { node: "shard-1".into(), message: "disk full".into() },
        RevertReason::Diverged { node: "shard-1".into(), objects: vec!["users".into()] },
        RevertReason::Breached {
            node: "shard-1".into(),
            breach: Breach { reading: Kind::ProbeP99, of: "volume /data".into(), value: 512, limit: 200 },
        },
    ]
}

fn step_statuses() -> Vec<StepStatus> {
    let (version, at) = (Version(7), Timestamp(70));
    let reverted = |reason| StepStatus::Reverted { version, at, reason };
    let mut statuses = vec![
        StepStatus::Queued,
        StepStatus::AwaitingApproval { since: at },
        StepStatus::InFlight { version },
        StepStatus::Settled { version, at },
        StepStatus::Accepted { version, at, by: "operator".into(), reason: "a typo".into() },
        StepStatus::Cancelled,
        StepStatus::RolledBack { version, by: Version(9) },
    ];
    statuses.extend(revert_reasons().into_iter().map(reverted));
    statuses
}

fn stages() -> Vec<Stage> {
    let failure = Failure { message: "lock timeout".into(), at: Timestamp(5) };
    let obstacle = Obstacle { kind: ObstacleKind::ReadOnly, message: "12 s behind".into(), remedy: "wait".into() };
    let not_ready = Preparation::NotReady { obstacles: vec![obstacle], since: Timestamp(3) };
    let ready = Preparation::Ready;
    let mut stages = vec![
        Stage::Preparing { reports: [(NodeId(1), ready), (NodeId(2), not_ready)].into() },
        Stage::Executing {
            confirm: LogIndex(11),
            executed: [(NodeId(1), measurement())].into(),
            failures: [(NodeId(2), failure.clone())].into(),
        },
        Stage::Settling { confirm: LogIndex(11), owing: [SessionId(4), SessionId(5)].into() },
    ];
    stages.extend(revert_reasons().into_iter().map(|reason| Stage::Reverting {
        fence: LogIndex(12),
        reason,
        owing: [SessionId(4)].into(),
        reverted: [NodeId(1)].into(),
        failures: [(NodeId(2), failure.clone())].into(),
    }));
    stages
}

fn in_flight(stage: Stage) -> InFlight {
    let (change, version, base) = (ChangeId(3), Version(7), Version(6));
    InFlight {
        change,
        step: 2,
        version,
        base,
        since: Timestamp(60),
        stage,
        announced_at: LogIndex(8),
        hurried_at: LogIndex(9),
    }
}

fn gate() -> view::Gate {
    let subjects = [
        Subject::Node(NodeId(1)),
        Subject::Session(SessionId(2)),
        Subject::Operator(ChangeId(3)),
        Subject::Change(ChangeId(4)),
        Subject::Time(ChangeId(5)),
        Subject::Release,
        Subject::Connection,
        Subject::Cluster,
    ];
    let blocker = |subject| Blocker {
        is_at_work: true,
        subject,
        name: "shard-1".into(),
        reason: "has not reported".into(),
        remedy: "lockstep node show shard-1".into(),
        cause: Some(blocker::CauseKind::NotReported),
        remedies: vec![RemedyKind::ShowNode.of("shard-1")],
        since: Timestamp(1),
    };
    let gate = blocker::Gate {
        change: ChangeId(3),
        change_name: "0042".into(),
        step: 1,
        step_name: "fill".into(),
        version: Some(Version(7)),
        stage: "settling".into(),
        since: Timestamp(1),
        blocked_at: Timestamp(901),
        blockers: subjects.map(blocker).to_vec(),
    };
    view::Gate::at(gate, Timestamp(901))
}

fn stops() -> Vec<Stop> {
    let stop = |reading, value| Stop { reading, of: "replica".into(), value, limit: 5, note: "slow".into() };
    Kind::ALL.into_iter().flat_map(|reading| [stop(reading, Some(9)), stop(reading, None)]).collect()
}

fn limits() -> Limits {
    Limits {
        throttle: [(Kind::ReplicationLag, Some(1)), (Kind::Load, None)].into(),
        thresholds: Kind::ALL.into_iter().map(|kind| (kind, Some(7))).collect(),
    }
}

fn progress() -> view::NodeProgress {
    view::NodeProgress {
        node: NodeId(1),
        node_name: "shard-1".into(),
        age_ms: 250,
        work: Progress {
            awaits_job: true,
            version: Some(Version(7)),
            activity: Activity::Executing,
            rows_done: 10,
            rows_total: Some(100),
            rows_per_second: 5,
            batches: 3,
            lock_timeouts: 4,
            helpers: 2,
            held_sessions: 6,
            attempts: 1,
            last_error: Some("locked".into()),
            blockers: vec![LockHolder {
                holds: "users".to_owned(),
                is_certain: true,
                process: Some(7),
                user: "app".to_owned(),
                application: "reports".to_owned(),
                age_ms: Some(9_000),
                query: "SELECT 1".to_owned(),
                remedy: "end it".to_owned(),
            }],
            stop_reasons: stops(),
        },
    }
}

fn footprint() -> Option<Footprint> {
    let column = |name| Object::part("column", "users", name);
    let mut footprint =
        Footprint::of([column("mail")].into(), [Object::whole("table", "users"), column("id")].into());
    footprint.claims[0].seen = Some(Seen::Absent);
    footprint.claims[1].seen = Some(Seen::Hash("0a1b".to_owned()));
    Some(footprint)
}

fn change(status: Status, stage: Stage) -> view::Change {
    let record = |status| StepRecord {
        answer: Some(lockstep_core::late_rows::Answer::Keep),
        step: step(Phase::Expand, Action::Nothing, None),
        rollback_of: Some(0),
        retry_of: Some(1),
        is_ordered: true,
        approval: Some(Approval { by: "operator".into(), at: Timestamp(2), now: true }),
        status,
        measurements: [("shard-1".to_owned(), measurement())].into(),
    };
    let hold = Hold { reason: "night".into(), by: "operator".into(), at: Timestamp(2) };
    view::Change {
        release: None,
        change: Change {
            id: ChangeId(3),
            name: "0042".into(),
            description: "e-mail".into(),
            block_deadline_ms: 900,
            retention_ms: 600,
            source: Some(Source::of("0042.sql", b"SELECT 1")),
            limits: limits(),
            footprint: footprint(),
            is_urgent: true,
            canary: Some(lockstep_core::canary::Canary { node: Some("a".into()), soak_ms: 5, pauses: true }),
            waves: vec![Wave::Label("internal".into()), Wave::Percent(10)],
            heavy_steps_max: 2,
            files: vec![lockstep_core::upgrade::UpgradeFile::new("0041", Source::of("0041.sql", b"SELECT 2"))],
            submitted_by: "deploy-bot".into(),
            submitted_at: Timestamp(1),
            steps: step_statuses().into_iter().map(record).collect(),
            holds: [("operator".to_owned(), hold)].into(),
        },
        status,
        in_flight: Some(in_flight(stage)),
        gate: Some(gate()),
        progress: vec![progress()],
        node_names: [(NodeId(1), "shard-1".to_owned())].into(),
        session_titles: [(SessionId(4), "shop/a".to_owned())].into(),
        retry_problem: Some("built upon".to_owned()),
        has_failed_rollback: true,
        dependents: vec!["later".into()],
        rollback_problem: Some("built upon".to_owned()),
        revision: LogIndex(99),
    }
}

fn member(status: node::Status, raft_role: Option<view::RaftRole>, health: view::Health) -> view::Member {
    let node = Node {
        id: NodeId(1),
        name: "shard-1".into(),
        role: node::Role::Replica,
        agent_id: AgentId(1),
        database_id: "d".into(),
        status,
        position: position(),
        drift: (health != view::Health::Healthy).then(drift),
        fingerprint: Fingerprint("f".into()),
        joined_at: Timestamp(1),
        parking: Some(lockstep_core::parking::Parking {
            by: "a".into(),
            reason: "b".into(),
            since: Timestamp(2),
            is_automatic: true,
        }),
        labels: ["internal".into()].into(),
        own_indexes: ["by_name".into()].into(),
        subscriber: Some(lockstep_core::node::Subscriber::Partial),
        tenant_schema: Some(TenantSchema { host: "shop".into(), template: "template".into() }),
    };
    view::Member {
        node,
        agent: node::Agent {
            id: AgentId(1),
            name: "east".into(),
            addresses: Addresses { peer: "a:1".into(), client: "a:2".into() },
        },
        raft_role,
        is_leader: true,
        health,
        health_message: "database does not answer".into(),
        last_seen_age_ms: Some(3),
        matched_index: Some(LogIndex(98)),
        progress: vec![progress()],
        replication_lag_ms: Some(9),
    }
}

#[test]
fn specs_and_steps() {
    let mut steps: Vec<Step> = Phase::ALL.map(|phase| step(phase, Action::Nothing, None)).to_vec();
    steps.extend(actions().into_iter().map(|action| step(Phase::Expand, action.clone(), Some(action))));
    for engine in [Engine::Sqlite, Engine::Postgres] {
        let (name, description) = ("0042".to_owned(), "e-mail".to_owned());
        let steps = steps.clone();
        let source = Some(Source::of("0042_users/up.sql", b"SELECT 1"));
        let (block_deadline_ms, retention_ms, limits) = (1, Some(0), limits());
        let spec = Spec {
            name,
            engine,
            description,
            steps,
            block_deadline_ms,
            retention_ms,
            source,
            limits,
            footprint: footprint(),
            is_urgent: true,
            canary: Some(lockstep_core::canary::Canary { node: Some("a".into()), soak_ms: 5, pauses: true }),
            waves: vec![Wave::Label("internal".into()), Wave::Percent(10)],
        };
        check::<_, v1::ChangeSpec>(Spec { limits: Limits::default(), ..spec.clone() });
        check::<_, v1::ChangeSpec>(spec);
    }
}

#[test]
fn changes_in_every_status_and_stage() {
    let statuses = [
        Status::Queued,
        Status::AwaitingApproval,
        Status::Running,
        Status::Housekeeping,
        Status::Reverting,
        Status::Settled,
        Status::Reverted,
        Status::Accepted,
        Status::Cancelled,
        Status::RolledBack,
    ];
    for status in statuses {
        for stage in stages() {
            check::<_, v1::Change>(change(status, stage));
        }
        let whole = change(status, Stage::Preparing { reports: [].into() });
        check::<_, v1::ChangeSummary>(view::ChangeSummary {
            status,
            has_failed_rollback: true,
            ..view::ChangeSummary::of(&whole.change, false)
        });
    }
}

#[test]
fn versions_with_every_outcome() {
    let (at, confirm, fingerprint) = (Timestamp(9), LogIndex(8), Fingerprint("f".into()));
    for outcome in [
        Outcome::InFlight,
        Outcome::Settled { at, confirm, fingerprint },
        Outcome::Reverted { at },
        Outcome::Accepted { at, in_part: true },
        Outcome::Accepted { at, in_part: false },
    ] {
        let entry = Entry {
            version: Version(7),
            base: Version(5),
            change: ChangeId(3),
            step: 2,
            step_hash: "s".into(),
            previous_hash: "p".into(),
            hash: "h".into(),
            at: Timestamp(8),
            outcome,
        };
        let (change_name, step_name, phase) = ("0042".to_owned(), "fill".to_owned(), Phase::Backfill);
        check::<_, v1::Version>(view::Version { entry, change_name, step_name, phase });
    }
}

fn position() -> lockstep_core::Position {
    lockstep_core::Position { version: Version(6), beyond: [Version(8)].into() }
}

fn drift() -> Drift {
    let difference = |found: Option<&str>, expected: Option<&str>| Difference {
        owner: "users".to_owned(),
        object: "column users.fax".to_owned(),
        found: found.map(str::to_owned),
        expected: expected.map(str::to_owned),
    };
    let differences =
        vec![difference(Some("text"), None), difference(None, Some("text")), difference(Some("a"), Some("b"))];
    let objects = [("users".into(), Some(Fingerprint("f".into()))), ("gone".into(), None)].into();
    Drift { objects, adoptable: ["users".into()].into(), since: Timestamp(3), differences, left_out: 2 }
}

#[test]
fn cluster_status_with_members_of_every_kind() {
    let since = Timestamp(4);
    let members = vec![
        member(node::Status::Active, Some(view::RaftRole::Voter), view::Health::Healthy),
        member(
            node::Status::CatchingUp { since, holds_gates: true },
            Some(view::RaftRole::Learner),
            view::Health::Degraded,
        ),
        member(node::Status::Quarantined { reason: "restored".into(), since }, None, view::Health::Unreachable),
        member(node::Status::Active, None, view::Health::Unknown),
    ];
    check::<_, v1::ClusterStatus>(view::ClusterStatus {
        cluster_id: "c".into(),
        engine: Engine::Sqlite,
        leader: Some(AgentId(1)),
        term: 2,
        this_agent: AgentId(1),
        this_program_version: "0.1.0".into(),
        members,
        settled: position(),
        announced_version: Version(7),
        history_digest: "d".into(),
        revision: LogIndex(99),
        version_spread: 1,
        sessions: 4,
        gates: vec![gate()],
        warnings: vec![view::Warning::new("clock", "2 s off", RemedyKind::RepairClock.command())],
        format: Some(view::ClusterFormat { current: 10, newest: 11, blocked_by: vec!["shard-2".into()] }),
    });
    check::<_, v1::AuditRecord>(view::AuditRecord {
        index: LogIndex(9),
        at: Timestamp(8),
        actor: "operator".into(),
        action: "evict session 4".into(),
        reason: "stuck".into(),
        overridden: vec!["shop/a".into()],
    });
}

#[test]
fn sessions_and_announcements() {
    let eviction = Eviction { reason: "stuck".into(), by: "operator".into(), at: Timestamp(3) };
    let compatibility = Compatibility {
        needs: ["a".into()].into(),
        knows_up_to: Some("b".into()),
        understands: ["0042".to_owned()].into(),
    };
    check::<_, v1::Session>(view::Session {
        session: session::Session {
            release: Some("1.42".to_owned()),
            owner: "shop".into(),
            id: SessionId(4),
            app: "shop".into(),
            instance: "a".into(),
            compatibility: compatibility.clone(),
            acknowledged: Version(6),
            ttl_ms: 15_000,
            opened_at: Timestamp(1),
            carries_on: true,
            renew_counter: 2,
            eviction: Some(eviction.clone()),
        },
        remaining_ms: Some(0),
        owed_version: Some(Version(0)),
        silent_since: Some(Timestamp(7)),
    });
    check::<_, v1::Compatibility>(Compatibility { knows_up_to: None, ..compatibility });
    check::<_, v1::Announcement>(view::Announcement {
        revision: LogIndex(9),
        version: Version(7),
        phases: Phase::ALL.map(|phase| (phase.to_string(), phase)).into(),
        must_acknowledge: true,
        eviction: Some(eviction),
    });
}

#[test]
fn catalogs() {
    let column = |default: Option<&str>| Column {
        name: "id".into(),
        data_type: "integer".into(),
        nullable: default.is_some(),
        default: default.map(Into::into),
        generated: default.map(Into::into),
        options: vec!["identity".into()],
    };
    let constraint = |kind| Constraint { kind, columns: vec!["id".into()], definition: "d".into() };
    let kinds = [
        ConstraintKind::PrimaryKey,
        ConstraintKind::Unique,
        ConstraintKind::ForeignKey,
        ConstraintKind::Check,
        ConstraintKind::Exclusion,
    ];
    let table = Table {
        columns: vec![column(None), column(Some("1"))],
        constraints: kinds.map(|kind| (format!("{kind:?}"), constraint(kind))).into(),
        indexes: [("i".into(), Index { unique: true, valid: false, definition: "d".into() })].into(),
        triggers: [("t".into(), "d".into())].into(),
        options: [("strict".into(), String::new())].into(),
        ..Table::default()
    };
    let schema = Schema {
        tables: [("public.users".into(), table)].into(),
        objects: [("view".into(), [("v".into(), "d".into())].into())].into(),
    };
    let size = |bytes| Size { rows: 7, bytes };
    let catalog = view::Catalog {
        node_name: "shard-1".into(),
        engine: Engine::Postgres,
        engine_version: 15,
        version: Version(9),
        schema,
        sizes: [("public.users".into(), size(Some(8))), ("public.other".into(), size(None))].into(),
        silences_triggers: true,
        acts_for_owner: true,
        mysql: lockstep_core::facts::MysqlServer {
            patch: 29,
            copies_by_log: true,
            has_log_readers: false,
            has_row_log: true,
            always_copies: true,
        },
        ignored: vec!["events_p*".into()],
        facts: facts(),
        rails_selects_all: vec!["public.users".into()],
    };
    check::<_, v1::Catalog>(catalog.clone());
    let of_older_agent = v1::Catalog { facts: None, ..catalog.clone().into() };
    assert_eq!(view::Catalog::try_from(of_older_agent).unwrap().facts, Facts::default());
    refuse::<view::Catalog, _>(v1::Catalog { schema: None, ..catalog.clone().into() }, "schema");
    refuse::<view::Catalog, _>(v1::Catalog { engine: 0, ..catalog.into() }, "engine");
}

fn facts() -> Facts {
    let column = ObjectRef::part(ObjectKind::Column, "public.users", "id");
    let uses = [column, ObjectRef::whole(ObjectKind::Function, "public.f()")].into();
    let domain = Domain { base: "text".into(), not_null: true, checks: vec!["c".into()], has_default: false };
    Facts {
        dependents: vec![Dependent { object: ObjectRef::whole(ObjectKind::Relation, "v"), uses }],
        domains: [("public.d".into(), domain)].into(),
        column_comments: vec![ColumnComment { table: "t".into(), column: "c".into(), text: "why".into() }],
        unused_roles: vec!["anon".to_owned()],
        written_tables: [("t".into(), "CREATE TABLE t (c BOOL)".into())].into(),
        written_defaults: vec![WrittenDefault { table: "t".into(), column: "c".into(), sql: "TRUE".into() }],
    }
}

#[test]
fn a_dependent_that_uses_an_unknown_kind_of_object_is_unknown() {
    let mut of_newer_agent = v1::Facts::from(facts());
    of_newer_agent.dependents[0].uses[1].kind = 99;
    assert_eq!(Facts::from(of_newer_agent), Facts { dependents: Vec::new(), ..facts() });
}

#[test]
fn what_cannot_be_is_refused_by_field() {
    let spec = || {
        let steps = vec![step(Phase::Expand, Action::Nothing, None)];
        let (name, description) = ("0042".to_owned(), String::new());
        v1::ChangeSpec::from(Spec {
            retention_ms: None,
            name,
            engine: Engine::Sqlite,
            description,
            steps,
            block_deadline_ms: 1,
            source: None,
            limits: Limits::default(),
            footprint: None,
            is_urgent: false,
            canary: Some(lockstep_core::canary::Canary { node: Some("a".into()), soak_ms: 5, pauses: true }),
            waves: vec![Wave::Label("internal".into()), Wave::Percent(10)],
        })
    };
    refuse::<Spec, _>(v1::ChangeSpec { engine: 0, ..spec() }, "engine");
    refuse::<Spec, _>(v1::ChangeSpec { engine: 77, ..spec() }, "engine");
    let mut no_forward = spec();
    no_forward.steps[0].forward = None;
    refuse::<Spec, _>(no_forward, "steps[0].forward");
    let mut empty_action = spec();
    empty_action.steps[0].revert = Some(v1::Action { kind: None });
    refuse::<Spec, _>(empty_action, "steps[0].revert.kind");
    let limits = |readings: &[i32]| {
        let limit = |reading: &i32| v1::Limit { reading: *reading, value: Some(1) };
        Some(v1::Limits { throttle: readings.iter().map(limit).collect(), thresholds: Vec::new() })
    };
    refuse::<Spec, _>(v1::ChangeSpec { limits: limits(&[1, 0]), ..spec() }, "limits.throttle[1].reading");
    refuse::<Spec, _>(v1::ChangeSpec { limits: limits(&[1, 1]), ..spec() }, "limits.throttle[1].reading");
    let mut no_phase = spec();
    no_phase.steps[0].phase = 0;
    refuse::<Spec, _>(no_phase, "steps[0].phase");
    refuse::<StepStatus, _>(
        v1::StepStatus { state: v1::StepState::Settled.into(), version: Some(1), ..Default::default() },
        "at_ms",
    );
    refuse::<view::Member, _>(v1::Member::default(), "node");
    let phases = [("0042".to_owned(), 0)].into();
    refuse::<view::Announcement, _>(v1::Announcement { phases, ..Default::default() }, "phases[0042]");
}

#[test]
fn block_deadline_has_a_default() {
    let message =
        v1::ChangeSpec { engine: v1::Engine::Sqlite.into(), block_deadline_ms: None, ..Default::default() };
    assert_eq!(Spec::try_from(message).unwrap().block_deadline_ms, 900_000);
}
