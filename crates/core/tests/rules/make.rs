//! Makes commands and what they carry.

use lockstep_core::change::Spec;
use lockstep_core::command::{Actor, Role};
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::in_flight::{Execution, Measurement, Obstacle, ObstacleKind, Preparation, Stage};
use lockstep_core::limits::{Breach, Kind};
use lockstep_core::node::{Addresses, Candidate, Fingerprint};
use lockstep_core::objects::Delta;
use lockstep_core::step::{Action, Assertion, Backfill, ClientRequirement, Phase, RowWrite, Step};
use lockstep_core::tenant_schema::Part;
use lockstep_core::upgrade::UpgradeFile;
use lockstep_core::{Drift, Engine, Objects, Position, Source, State, Timestamp, Version};

pub(crate) const TOKEN: &str = "token";

/// Hash of the first administrator's token.
pub(crate) const ADMIN: &str = "admin's";

/// Somebody who is called like its role.
pub(crate) fn actor(role: Role) -> Actor {
    Actor { name: role.name().to_owned(), role }
}

pub(crate) fn fingerprint(text: &str) -> Fingerprint {
    Fingerprint(text.to_owned())
}

pub(crate) fn addresses(name: &str) -> Addresses {
    Addresses { peer: format!("{name}:7100"), client: format!("{name}:7200") }
}

/// An empty database that fits.
pub(crate) fn candidate(name: &str) -> Candidate {
    Candidate {
        agent: name.to_owned(),
        name: name.to_owned(),
        engine: Engine::Sqlite,
        role: Default::default(),
        addresses: addresses(name),
        database_id: format!("database of {name}"),
        version: Version::BASELINE,
        version_hash: String::new(),
        gaps: [].into(),
        claimed: Vec::new(),
        objects: Objects([("users".to_owned(), fingerprint("s0"))].into()),
        command_format: lockstep_core::command::FORMAT,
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
        retention_ms: None,
        source: None,
        limits: Default::default(),
        footprint: None,
        is_urgent: false,
        canary: None,
        waves: Vec::new(),
    }
}

/// `NAME`, or `NAME=TEXT` for a file with that text.
pub(crate) fn upgrade_file(file: &str) -> UpgradeFile {
    let (name, text) = file.split_once('=').unwrap_or((file, ""));
    UpgradeFile::new(name, Source::of(&format!("{name}.sql"), text.as_bytes()))
}

/// Of objects as `TABLE` or `TABLE.COLUMN`; with a `~` before them they are only read.
pub(crate) fn footprint(objects: &[&str]) -> Footprint {
    let of = |object: &&str| match object.trim_start_matches('~').split_once('.') {
        Some((table, column)) => Object::part("column", table, column),
        None => Object::whole("table", object.trim_start_matches('~')),
    };
    let (reads, writes): (Vec<&str>, Vec<&str>) = objects.iter().partition(|object| object.starts_with('~'));
    Footprint::of(writes.iter().map(of).collect(), reads.iter().map(of).collect())
}

/// A step as `[name=]phase` with marks behind: `!` cannot be undone, `?` needs approval, `~` too, for a reason of its own, `+` clients must understand it,
/// `>` waits for older releases and breaks none, `<` can follow the new release, `^` is scaffolding, `*` comes back at once, `.` skips the retention,
/// `%` is housekeeping,
/// `$` is a point of no return, `@` is a job, `&` runs in tenants' schemas, `#` stays after a rollback, `:` too, with others,
/// `/` runs as written, `"` only adds columns.
pub(crate) fn step(text: &str) -> Step {
    let plain = text
        .trim_end_matches(['!', '?', '~', '+', '^', '*', '%', '>', '<', '$', '@', '&', '#', ':', '/', '.', '"']);
    let (name, phase) = plain.split_once('=').unwrap_or((plain, plain));
    let phase = Phase::ALL.into_iter().find(|known| known.name() == phase).expect("a phase");
    let marks = &text[plain.len()..];
    let (forward, revert) = if marks.contains('@') { (Action::Nothing, Action::Nothing) } else { actions(phase) };
    Step {
        name: name.to_owned(),
        phase,
        ahead: None,
        follows_deployment: false,
        question: None,
        drops_journals: false,
        writers: None,
        only_adds_columns: marks.contains('"'),
        history: None,
        forward,
        revert: (!marks.contains(['!', '#', '/'])).then_some(revert),
        preconditions: Vec::new(),
        targets: vec!["users".to_owned()],
        requires: match marks.chars().find(|mark| "+>".contains(*mark)) {
            Some('+') => ClientRequirement::Understands,
            Some(_) => ClientRequirement::Upgraded,
            None => ClientRequirement::Nothing,
        },
        needs_approval: marks.contains(['?', '~']),
        approval_reason: if marks.contains('~') { "trigger audit fires".to_owned() } else { String::new() },
        is_scaffolding: marks.contains('^'),
        restores_at_once: marks.contains('*'),
        skips_retention: marks.contains('.'),
        is_point_of_no_return: marks.contains('$'),
        substeps: Vec::new(),
        stays_after_rollback: marks.contains(['#', ':']),
        is_as_written: marks.contains('/'),
        part: marks.contains('&').then(|| Part::Tenants { template: "tpl".to_owned() }),
        job: marks.contains('@').then(|| name.to_owned()),
        can_follow_release: marks.contains('<'),
        is_housekeeping: marks.contains('%'),
        is_heavy: phase == Phase::Backfill,
        prediction: None,
    }
}

fn actions(phase: Phase) -> (Action, Action) {
    let sql = |text: &str| Action::Statements { statements: vec![text.to_owned()], transactional: true };
    match phase {
        Phase::Expand => (sql("ALTER TABLE users ADD email TEXT"), sql("ALTER TABLE users DROP email")),
        Phase::Contract => (sql("ALTER TABLE users DROP mail"), sql("ALTER TABLE users ADD mail TEXT")),
        Phase::SwitchWrites | Phase::SwitchReads => (Action::Nothing, Action::Nothing),
        Phase::Backfill => (
            Action::Backfill(Backfill {
                table: "users".to_owned(),
                key: vec!["id".to_owned()],
                write: RowWrite::Set("email = mail".to_owned()),
                only_where: None,
                batch_rows_max: 100,
                script: None,
            }),
            Action::Nothing,
        ),
        Phase::Validate => (Action::Assert { assertions: vec![assertion()] }, Action::Nothing),
    }
}

pub(crate) fn assertion() -> Assertion {
    Assertion {
        name: "every user has an e-mail address".to_owned(),
        violations_query: "SELECT id FROM users WHERE email IS NULL".to_owned(),
        names_remedies: false,
    }
}

pub(crate) fn obstacle(kind: &str) -> Obstacle {
    let typed = serde_json::from_value(kind.into()).unwrap_or(ObstacleKind::LockHeld);
    Obstacle { kind: typed, message: format!("{kind} on users"), remedy: format!("clear {kind}") }
}

pub(crate) fn not_ready(kind: &str) -> Preparation {
    Preparation::NotReady { obstacles: vec![obstacle(kind)], since: Timestamp(0) }
}

/// A probe that was too slow.
pub(crate) fn breach() -> Breach {
    Breach { reading: Kind::ProbeP99, of: String::new(), value: 512_000, limit: 200_000 }
}

pub(crate) fn execution(changed: Delta) -> Execution {
    Execution { changed, measurement: Measurement { attempts: 1, ..Measurement::default() } }
}

/// One object with this definition.
pub(crate) fn delta(object: &str, hash: &str) -> Delta {
    [(object.to_owned(), Some(fingerprint(hash)))].into()
}

pub(crate) fn drift(object: &str, hash: &str) -> Drift {
    Drift::new(delta(object, hash), Vec::new())
}

/// The table that the steps of a version's change alter: the first of its footprint.
pub(crate) fn table_of(state: &State, version: Version) -> &str {
    let footprint = state.entry(version).and_then(|entry| state.changes()[&entry.change].footprint.as_ref());
    footprint.and_then(|footprint| footprint.claims.first()).map_or("users", |claim| claim.object.owner())
}

/// What a well-behaved node reports that a version has changed.
pub(crate) fn effect(state: &State, version: Version) -> Delta {
    if let Some(patch) = state.patch(version) {
        return patch.after.clone();
    }
    let table = table_of(state, version);
    let undone = state.entry(version).and_then(|entry| {
        state.patch(state.changes()[&entry.change].settled_version(state.record_of(entry).rollback_of?)?)
    });
    let is_untouched = |after: &Delta| after.get(table) == Some(&state.objects().0.get(table).cloned());
    match undone.filter(|patch| is_untouched(&patch.after)) {
        Some(patch) => patch.before.clone(),
        None => delta(table, &format!("s{version}")),
    }
}

/// What a node must hold to become active.
pub(crate) fn position_to_join_at(state: &State) -> Position {
    let is_announced =
        |version| state.flight(version).is_some_and(|flight| matches!(flight.stage, Stage::Settling { .. }));
    state.position(Version::BASELINE, |entry| entry.is_settled() || is_announced(entry.version))
}
