//! A model of a cluster around the real `State` and the real `duty`. Databases, clients and the network are modelled.
//!
//! An upgrade and a change write the same column, and a third one is independent. Whatever happens, invariants 1, 2, 3, 11 and 15 must hold; and
//! when nothing is left to happen, every change has ended and every database has the expected schema.
//!
//! A lost report and a restart of an idle agent change nothing, since `duty` remembers nothing. What a restart can leave behind is
//! modelled: a job that is half done, and a job or a report that arrives late, or twice.

use crate::commands::{self, apply, spec_on, statements, step, submission};
use lockstep_core::canary::Canary;
use lockstep_core::change::Spec;
use lockstep_core::in_flight::{Execution, Preparation, Stage};
use lockstep_core::node::{Fingerprint, Role};
use lockstep_core::objects::Delta;
use lockstep_core::step::{Action, Backfill, Phase, RowWrite};
use lockstep_core::wave::Wave;
use lockstep_core::{Command, Drift, LogIndex, NodeId, Objects, SessionId, State, Version};
use lockstep_database::ledger::State as Row;
use lockstep_database::{Job, Kind};
use lockstep_executor::{Duty, Lane, LedgerView, Record, duty};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use stateright::{Checker as _, Model, Property};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

#[derive(Clone, Copy, Debug)]
struct Bounds {
    nodes: usize,
    clients: usize,
    /// In one history.
    faults: u32,
    /// Also a fourth change with two steps in waves, and databases that are restored from a backup or parked.
    is_rich: bool,
    /// The second change is a backfill of another column instead, and the first one only adds columns.
    has_backfill: bool,
}

/// The target of a backfill. Its effects are no part of the schema.
const ROWS: &str = "rows";

#[derive(Clone, Debug, Default)]
struct Database {
    ledger: LedgerView,
    /// By table, the versions whose effect it has, in order.
    effects: BTreeMap<String, Vec<Version>>,
    /// On its way for a long time.
    late: Option<Arc<Deed>>,
    /// Fails for ever.
    broken: Option<(Version, Kind)>,
    was_restored: bool,
    was_parked: bool,
}

/// What an agent does about a duty.
#[derive(Debug)]
enum Deed {
    Run(Job),
    Report(Command),
}

#[derive(Clone, Debug, Default)]
struct Client {
    /// The announcement that it follows, and the versions that it therefore uses.
    follows: LogIndex,
    uses: Vec<Version>,
}

#[derive(Clone, Debug)]
struct World {
    state: Arc<State>,
    databases: BTreeMap<NodeId, Database>,
    clients: BTreeMap<SessionId, Client>,
    faults: u32,
}

#[derive(Clone, Debug, PartialEq)]
enum Move {
    Work(NodeId, Lane),
    Arrive(NodeId),
    Follow(SessionId),
    Acknowledge(SessionId),
    Accept(String),
    Repair(NodeId),
    Unpark(NodeId),
    Fault(Fault),
}

#[derive(Clone, Debug, PartialEq)]
enum Fault {
    KillHalfWay(NodeId, Lane),
    Delay(NodeId, Lane),
    Break(NodeId, Lane),
    Cancel(String),
    Expire(SessionId),
    Restore(NodeId),
    Park(NodeId),
}

impl Database {
    /// The rules of `lockstep_database`'s `decision.rs`.
    fn run(&mut self, job: &Job, finishes: bool) {
        let row = self.ledger.rows.get(&job.version);
        let state_of = |version| self.ledger.rows.get(&version).map(|row| row.state);
        let has_base = job.base == Version::BASELINE || state_of(job.base) == Some(Row::Executed);
        let is_open = row.is_none_or(|row| row.state == Row::Claimed && row.kind == Kind::Forward);
        if row.is_some_and(|row| row.fence > job.fence) || job.kind == Kind::Forward && !(is_open && has_base) {
            return;
        }
        let effects = self.effects.entry(job.targets[0].clone()).or_default();
        let state = match job.kind {
            Kind::Accept => Row::Accepted,
            _ if !finishes => Row::Claimed,
            Kind::Forward => {
                effects.push(job.version);
                Row::Executed
            }
            Kind::Revert => {
                effects.retain(|version| *version != job.version);
                Row::Reverted
            }
        };
        self.effects.retain(|_, effects| !effects.is_empty());
        self.ledger
            .rows
            .insert(job.version, Record { hash: job.hash.clone(), state, kind: job.kind, fence: job.fence });
    }

    /// The order of the effects is part of a definition: nodes that disagree on it have different schemas.
    fn objects(&self) -> Objects {
        let definition = |effects: &Vec<Version>| effects.iter().map(|version| format!("{version} ")).collect();
        Objects(
            self.effects
                .iter()
                .filter(|(table, _)| *table != ROWS)
                .map(|(table, effects)| (table.clone(), Fingerprint(definition(effects))))
                .collect(),
        )
    }

    fn changed(&self, state: &State, version: Version) -> Delta {
        let flight = state.flight(version).expect("it is in flight");
        if !state.step_of(flight).changes_schema() && !flight.stage.is_accepting() {
            return Delta::new();
        }
        let scope = state.scope_of(flight.change);
        self.objects().within(&scope).delta_from(&state.objects().within(&scope))
    }

    fn drift(&self, state: &State) -> Drift {
        let claimed = self.ledger.rows.iter().filter(|(_, row)| row.state == Row::Claimed);
        let claimed: Vec<Version> = claimed.map(|(version, _)| *version).collect();
        Drift::new(state.unexplained(&self.objects(), &self.ledger.position(state), &claimed), Vec::new())
    }
}

fn change(name: &str, table: &str, column: &str, steps: usize) -> Spec {
    let numbered = |number| {
        let plain =
            step(&format!("step {number}"), Phase::Expand, statements(&["do"]), Some(statements(&["undo"])));
        lockstep_core::Step { targets: vec![table.to_owned()], ..plain }
    };
    Spec { name: name.to_owned(), ..spec_on(table, column, (0..steps).map(numbered).collect()) }
}

fn backfill() -> Spec {
    let (table, key, write) = ("a".to_owned(), vec!["id".to_owned()], RowWrite::Set("z = 1".to_owned()));
    let batches = Backfill { table, key, write, only_where: None, batch_rows_max: 1, script: None };
    let plain = step("fill", Phase::Backfill, Action::Backfill(batches), Some(Action::Nothing));
    spec_on("a", "z", vec![lockstep_core::Step { targets: vec![ROWS.to_owned()], ..plain }])
}

impl World {
    fn new(bounds: Bounds) -> Self {
        let mut state = State::default();
        let candidate = |number| commands::candidate(&format!("node-{number}"), Role::Primary, Objects::default());
        commands::bootstrap(&mut state, candidate(0));
        for number in 1..bounds.nodes {
            let node = commands::join(&mut state, candidate(number));
            commands::caught_up(&mut state, node);
        }
        let clients =
            (0..bounds.clients).map(|_| (commands::open_session(&mut state), Client::default())).collect();
        let canary = Some(Canary { node: None, soak_ms: 0, pauses: false });
        let beside = bounds.is_rich.then(|| Spec {
            canary,
            waves: vec![Wave::Percent(1); 2],
            ..change("beside", "a", "y", 2)
        });
        let mut first = change("first", "a", "x", 1);
        first.steps[0].needs_approval = true;
        first.steps[0].only_adds_columns = bounds.has_backfill;
        let second = if bounds.has_backfill { backfill() } else { change("second", "a", "x", 1) };
        apply(&mut state, commands::upgrade(first)).unwrap();
        for spec in [second, change("apart", "b", "x", 1)].into_iter().chain(beside) {
            apply(&mut state, submission(spec)).unwrap();
        }
        let databases = state.nodes().keys().map(|node| (*node, Database::default())).collect();
        Self { state: Arc::new(state), databases, clients, faults: bounds.faults }
    }

    /// `None` when the agent would do nothing, or repeat what the log knows.
    fn deed(&self, node: NodeId, lane: Lane) -> Option<Deed> {
        let (state, database) = (&*self.state, &self.databases[&node]);
        let stage = |version| state.flight(version).map(|flight| &flight.stage);
        let has_failed = |version| matches!(stage(version), Some(Stage::Reverting { failures, .. }) if failures.contains_key(&node));
        let is_broken = |job: &Job| database.broken == Some((job.version, job.kind));
        let known = state.nodes()[&node].drift.clone().unwrap_or_default();
        let new_drift = || Some(database.drift(state)).filter(|drift| drift.objects != known.objects);
        let message = "broken".to_owned();
        Some(Deed::Report(match duty(state, node, lane, &database.ledger) {
            Duty::Preflight { version } => match stage(version)? {
                Stage::Preparing { reports } if reports.contains_key(&node) => return None,
                _ => Command::ReportPreparation { node, version, preparation: Preparation::Ready },
            },
            Duty::Execute(job) | Duty::CatchUp(job)
                if job.kind == Kind::Forward && database.drift(state).touches(&job.scope) =>
            {
                Command::ReportDrift { node, drift: new_drift()? }
            }
            Duty::Execute(job) if is_broken(&job) => {
                Command::ReportExecuteFailed { node, version: job.version, message }
            }
            Duty::Revert(job) if is_broken(&job) && has_failed(job.version) => return None,
            Duty::Revert(job) if is_broken(&job) => {
                Command::ReportRevertFailed { node, version: job.version, message }
            }
            Duty::Execute(job) | Duty::Revert(job) | Duty::CatchUp(job) => return Some(Deed::Run(job)),
            Duty::Observe { version, .. } => {
                Command::ReportObservation { node, version, observation: Default::default() }
            }
            Duty::ReportExecuted { version } => {
                let execution =
                    Execution { changed: database.changed(state, version), measurement: Default::default() };
                Command::ReportExecuted { node, version, execution }
            }
            Duty::ReportReverted { version } => {
                Command::ReportReverted { node, version, changed: database.changed(state, version) }
            }
            Duty::ReportCaughtUp { position } => {
                Command::ReportCaughtUp { node, position, drift: database.drift(state) }
            }
            Duty::ReportLedgerMismatch { reason } => Command::ReportLedgerMismatch { node, reason },
            Duty::CompareSchema(_) => Command::ReportDrift { node, drift: new_drift()? },
            Duty::Idle => return None,
            other => panic!("no history leads to {other:?}"),
        }))
    }

    fn moves(&self, is_rich: bool) -> Vec<Move> {
        let (state, mut moves, mut faults) = (&self.state, Vec::new(), Vec::new());
        for (&node, database) in &self.databases {
            for lane in state.flights().map(|flight| Lane::Step(flight.version)).chain([Lane::Node]) {
                let Some(deed) = self.deed(node, lane) else { continue };
                moves.push(Move::Work(node, lane));
                faults.push(Fault::Delay(node, lane));
                if matches!(deed, Deed::Run(job) if job.kind != Kind::Accept) {
                    faults.extend([Fault::KillHalfWay(node, lane), Fault::Break(node, lane)]);
                }
            }
            moves.extend(database.late.is_some().then_some(Move::Arrive(node)));
            let has_drift = state.nodes()[&node].drift.is_some() && !database.drift(state).objects.is_empty();
            moves.extend(has_drift.then_some(Move::Repair(node)));
            moves.extend(state.nodes()[&node].parking.is_some().then_some(Move::Unpark(node)));
            faults.extend([Fault::Restore(node), Fault::Park(node)].into_iter().filter(|_| is_rich));
        }
        for (&session, client) in &self.clients {
            moves.extend((client.follows < state.announced_at()).then_some(Move::Follow(session)));
            let helps = state
                .flights()
                .any(|flight| flight.stage.awaits(session) && flight.announced_at <= client.follows);
            moves.extend(helps.then_some(Move::Acknowledge(session)));
            faults.push(Fault::Expire(session));
        }
        for change in state.changes().values() {
            match state.flight_of(change.id).map(|flight| &flight.stage) {
                Some(stage @ Stage::Reverting { failures, .. }) => {
                    moves.extend(
                        (!failures.is_empty() && !stage.is_accepting()).then(|| Move::Accept(change.name.clone())),
                    );
                }
                stage => faults.extend(
                    (stage.is_some() || change.next_step().is_some()).then(|| Fault::Cancel(change.name.clone())),
                ),
            }
        }
        moves.extend(faults.into_iter().filter(|_| self.faults > 0).map(Move::Fault));
        moves
    }

    /// A refusal is an answer like any other.
    fn propose(&mut self, command: Command) {
        let _ = apply(Arc::make_mut(&mut self.state), command);
    }

    fn database(&mut self, node: NodeId) -> &mut Database {
        self.databases.get_mut(&node).expect("nodes stay")
    }

    fn perform(&mut self, node: NodeId, deed: Option<&Deed>, finishes: bool) {
        match deed.expect("only what is owed is a move") {
            Deed::Run(job) => self.database(node).run(job, finishes),
            Deed::Report(report) => self.propose(report.clone()),
        }
    }

    fn make(&mut self, chosen: Move) {
        match chosen {
            Move::Work(node, lane) => self.perform(node, self.deed(node, lane).as_ref(), true),
            Move::Arrive(node) => {
                let late = self.database(node).late.take();
                self.perform(node, late.as_deref(), true);
            }
            Move::Follow(session) => {
                let state = &self.state;
                let announced =
                    state.changes().values().filter(|change| state.announced_phase(&change.name).is_some());
                let uses = announced.filter_map(|change| change.version_of(0)).collect();
                self.clients.insert(session, Client { follows: state.announced_at(), uses });
            }
            Move::Acknowledge(session) => {
                self.propose(Command::Acknowledge { session, revision: self.clients[&session].follows })
            }
            Move::Accept(change) => self.propose(Command::AcceptChange { change, reason: "stuck".to_owned() }),
            Move::Repair(node) => {
                let database = &self.databases[&node];
                let expected = self.state.objects_at(&database.ledger.position(&self.state));
                for table in database.drift(&self.state).objects.into_keys() {
                    let versions =
                        expected.0.get(&table).into_iter().flat_map(|definition| definition.0.split_whitespace());
                    let effects = versions.map(|version| Version(version.parse().unwrap())).collect();
                    self.database(node).effects.insert(table, effects);
                }
                self.database(node).effects.retain(|_, effects| !effects.is_empty());
            }
            Move::Unpark(node) => {
                self.propose(Command::UnparkNode { node: self.state.nodes()[&node].name.clone() });
            }
            Move::Fault(fault) => self.suffer(fault),
        }
    }

    fn suffer(&mut self, fault: Fault) {
        self.faults -= 1;
        match fault {
            Fault::KillHalfWay(node, lane) => self.perform(node, self.deed(node, lane).as_ref(), false),
            Fault::Delay(node, lane) => self.database(node).late = self.deed(node, lane).map(Arc::new),
            Fault::Break(node, lane) => {
                if let Some(Deed::Run(job)) = self.deed(node, lane) {
                    self.database(node).broken = Some((job.version, job.kind));
                }
            }
            Fault::Cancel(change) => self.propose(Command::CancelChange { change, reason: "no".to_owned() }),
            Fault::Expire(session) => {
                self.clients.remove(&session);
                self.propose(Command::ExpireSession {
                    session,
                    renew_counter: self.state.sessions()[&session].renew_counter,
                });
            }
            Fault::Park(id) => {
                let (node, reason) = (self.state.nodes()[&id].name.clone(), "slow".to_owned());
                self.propose(Command::ParkNode { node, reason, percent_max: None });
                self.database(id).was_parked = true;
            }
            Fault::Restore(node) => {
                *self.database(node) = Database {
                    was_restored: true,
                    was_parked: self.databases[&node].was_parked,
                    ..Database::default()
                }
            }
        }
    }

    /// The first invariant that does not hold.
    fn violation(&self) -> Option<&'static str> {
        let state = &self.state;
        let has_accepted =
            state.changes().values().any(|change| change.status(false) == lockstep_core::change::Status::Accepted)
                || state.flights().any(|flight| flight.stage.is_accepting());
        for (node, database) in &self.databases {
            // A job from before it was parked may arrive after the others have reverted: it then steps back by itself.
            let steps_back = database.was_parked
                && database.ledger.rows.iter().any(|(version, row)| {
                    matches!(row.state, Row::Executed | Row::Claimed)
                        && state.entry(*version).is_some_and(|entry| !entry.is_effective())
                });
            let held: Vec<_> =
                database.effects.values().flatten().filter_map(|version| state.entry(*version)).collect();
            let times = |version| held.iter().filter(|entry| entry.version == version).count();
            let mut used = self.clients.values().flat_map(|client| &client.uses);
            let conflicting =
                held.iter().filter(|entry| ["first", "second"].contains(&&*state.changes()[&entry.change].name));
            let checks = [
                (
                    database.was_restored
                        || !state.nodes()[node].counts()
                        || used.all(|version| times(*version) > 0),
                    "1: a client uses what a node lacks",
                ),
                (
                    held.iter()
                        .all(|entry| state.flight(entry.version).is_none_or(|flight| flight.stage.is_confirmed())),
                    "2: executed too early",
                ),
                (state.spread() <= 1, "1: active nodes are more than one step apart"),
                (held.iter().all(|entry| times(entry.version) == 1), "3: executed twice"),
                (
                    has_accepted || steps_back || held.iter().all(|entry| entry.is_effective()),
                    "11: a reverted version has an effect",
                ),
                (conflicting.is_sorted_by_key(|entry| entry.change), "15: conflicting changes out of order"),
                (
                    has_accepted || steps_back || database.drift(state).objects.is_empty(),
                    "15: a node has another schema than its versions give",
                ),
            ];
            if let Some((_, violation)) = checks.into_iter().find(|(holds, _)| !holds) {
                return Some(violation);
            }
        }
        let is_done = || {
            state.gates().is_empty()
                && self.databases.values().all(|database| database.objects() == *state.objects())
        };
        let is_quiet = self.moves(false).iter().all(|possible| matches!(possible, Move::Fault(_)));
        (is_quiet && !is_done()).then_some("nothing is left to happen, and not everything has ended")
    }

    /// What tells one node from another, without ids and log indexes.
    fn digest_of_node(&self, id: NodeId) -> u64 {
        let (node, database) = (&self.state.nodes()[&id], &self.databases[&id]);
        let reported: Vec<_> = self
            .state
            .flights()
            .map(|flight| match &flight.stage {
                Stage::Preparing { reports } => (reports.contains_key(&id), false),
                Stage::Executing { executed, failures, .. } => {
                    (executed.contains_key(&id), failures.contains_key(&id))
                }
                Stage::Settling { .. } => (true, false),
                Stage::Reverting { reverted, failures, .. } => {
                    (reverted.contains(&id), failures.contains_key(&id))
                }
            })
            .collect();
        // A version has one fence for each kind of job.
        let rows: Vec<_> =
            database.ledger.rows.iter().map(|(version, row)| (version, row.state as u8, row.kind as u8)).collect();
        let late = database.late.as_deref().map(|deed| match deed {
            Deed::Run(job) => format!("{} {:?}", job.version, job.kind),
            Deed::Report(report) => format!("{report:?}").replace(&format!("{id:?}"), ""),
        });
        let drift = node.drift.as_ref().map(|drift| format!("{:?}", drift.objects));
        let broken = database.broken.map(|(version, kind)| (version, kind as u8));
        digest((
            reported,
            rows,
            late,
            drift,
            broken,
            &database.effects,
            node.is_active(),
            node.position.to_string(),
        ))
    }
}

fn digest(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// The reduced state: without log indexes and stamps, and with nodes and clients in any order.
impl Hash for World {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let state = &self.state;
        for entry in state.version_log() {
            let stage = state.flight(entry.version).map(|flight| flight.stage.name());
            (entry.change, entry.base, stage, state.patch(entry.version).is_some()).hash(hasher);
        }
        state
            .changes()
            .values()
            .flat_map(|change| &change.steps)
            .for_each(|record| std::mem::discriminant(&record.status).hash(hasher));
        let clients = self.clients.iter().map(|(id, client)| {
            let debts: Vec<_> = state
                .flights()
                .map(|flight| (flight.stage.awaits(*id), flight.announced_at <= client.follows))
                .collect();
            digest((debts, &client.uses, client.follows == state.announced_at()))
        });
        let mut parts: Vec<u64> =
            self.databases.keys().map(|id| self.digest_of_node(*id)).chain(clients).collect();
        parts.sort_unstable();
        (parts, self.faults, format!("{:?}", state.objects())).hash(hasher);
    }
}

impl PartialEq for World {
    fn eq(&self, other: &Self) -> bool {
        digest(self) == digest(other)
    }
}

impl Model for Bounds {
    type State = World;
    type Action = Move;

    fn init_states(&self) -> Vec<World> {
        vec![World::new(*self)]
    }

    fn actions(&self, world: &World, moves: &mut Vec<Move>) {
        moves.extend(world.moves(self.is_rich));
    }

    fn next_state(&self, world: &World, chosen: Move) -> Option<World> {
        let mut next = world.clone();
        next.make(chosen);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("the invariants hold", |_, world: &World| world.violation().is_none())]
    }
}

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok().map(|text| text.parse().expect("a number"))
}

fn check_exhaustively(bounds: Bounds) {
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let checker = bounds.checker().threads(threads).spawn_dfs().join();
    println!("{bounds:?}: {} states", checker.unique_state_count());
    if let Some(path) = checker.discovery("the invariants hold") {
        panic!("{:?} after {:?}", path.last_state().violation(), path.into_actions());
    }
}

#[test]
fn no_history_of_a_small_cluster_breaks_an_invariant() {
    check_exhaustively(Bounds { nodes: 2, clients: 1, faults: 1, is_rich: false, has_backfill: false });
}

#[test]
fn no_history_of_a_column_that_passes_a_backfill_breaks_an_invariant() {
    check_exhaustively(Bounds { nodes: 2, clients: 0, faults: 1, is_rich: false, has_backfill: true });
}

#[test]
#[ignore = "minutes: `cargo xtask model` runs it"]
fn no_history_of_three_nodes_and_two_clients_breaks_an_invariant() {
    check_exhaustively(Bounds { nodes: 3, clients: 2, faults: 1, is_rich: false, has_backfill: false });
}

/// Beyond the bounds of the exhaustive check. The seeds are fixed; `cargo xtask model` runs fresh ones.
#[test]
fn random_histories_with_many_faults_end_well() {
    let first = number("LOCKSTEP_FIRST_SEED").unwrap_or(0);
    let seeds = first..first + number("LOCKSTEP_SEEDS").unwrap_or(101);
    for seed in number("LOCKSTEP_SEED").map_or_else(|| seeds.collect(), |seed| vec![seed]) {
        let (mut random, mut history) = (StdRng::seed_from_u64(seed), Vec::new());
        let mut world =
            World::new(Bounds { nodes: 3, clients: 2, faults: 10, is_rich: true, has_backfill: seed % 2 == 1 });
        loop {
            let (faults, others): (Vec<_>, Vec<_>) =
                world.moves(true).into_iter().partition(|possible| matches!(possible, Move::Fault(_)));
            let fault = faults.choose(&mut random).filter(|_| random.random_ratio(1, 10));
            let Some(chosen) = fault.or(others.choose(&mut random)) else { break };
            history.push(chosen.clone());
            world.make(chosen.clone());
            if let Some(violation) = world.violation().or((history.len() > 2_000).then_some("it does not end")) {
                panic!("{violation}; again: LOCKSTEP_SEED={seed} cargo xtask test random_histories\n{history:?}");
            }
        }
    }
}
