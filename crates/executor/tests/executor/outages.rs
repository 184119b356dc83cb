//! Long work on databases that restart, fail over or go silent. The clock is paused, so hours take no time.

use crate::cluster::{Cluster, counted};
use crate::commands::{self, step};
use crate::database::{Fate, Wires};
use crate::life::{backfill, leave_a_trace};
use lockstep_core::change::{Hold, Spec, Status};
use lockstep_core::in_flight::Stage;
use lockstep_core::limits::Kind;
use lockstep_core::progress::{Activity, Progress};
use lockstep_core::step::{Action, Phase};
use lockstep_core::{Command, State, Step, Version};
use lockstep_database::{Health, ReplayPosition};
use lockstep_executor::Settings;
use std::sync::atomic::Ordering;
use std::time::Duration;

const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3_600);

/// One running node with the deadlines of production.
async fn node() -> Cluster {
    let mut cluster = Cluster::of(1).await;
    cluster.settings =
        Settings { health_interval: Duration::from_secs(10), drift_interval: 100 * HOUR, ..Settings::default() };
    // The load of the machine that runs the test must stop nothing.
    cluster.settings.load.throttle.retain(|kind, _| *kind == Kind::ReplicationLag);
    cluster.give_up = 24 * HOUR;
    *wires(&cluster).health.lock().unwrap() = Some(Health { reachable: true, ..Health::default() });
    cluster.start(0);
    cluster
}

fn wires(cluster: &Cluster) -> &Wires {
    &cluster.nodes[0].wires
}

fn is_reverting(state: &State) -> bool {
    state.flights().any(|flight| matches!(flight.stage, Stage::Reverting { .. }))
}

async fn ending(cluster: &Cluster) -> Status {
    cluster.until("the change has ended", |state| state.gates().is_empty()).await;
    cluster.look(|state| state.change_named("long").unwrap().status(false))
}

/// How a step ends whose first executions have these fates.
async fn check(fates: impl IntoIterator<Item = Fate>, expected: Status) {
    let cluster = node().await;
    wires(&cluster).fates.lock().unwrap().extend(fates);
    cluster.submit("long", vec![leave_a_trace("long")]);
    assert_eq!(ending(&cluster).await, expected);
}

/// Takes the database away in the middle of the next execution, for so long.
async fn outage(cluster: &Cluster, begin: impl FnOnce(), meanwhile: impl FnOnce(), lasts: Duration) {
    let wires = wires(cluster);
    let executions = *wires.executions.borrow();
    wires.fates.lock().unwrap().push_back(Fate::LostAfter(Duration::from_secs(1)));
    begin();
    counted(&wires.executions, executions + 1).await;
    wires.is_down.store(true, Ordering::SeqCst);
    meanwhile();
    tokio::time::sleep(lasts).await;
    wires.is_down.store(false, Ordering::SeqCst);
}

#[tokio::test(start_paused = true)]
async fn a_backfill_of_ten_hours_survives_twenty_restarts_and_fail_overs() {
    // Each fail-over loses the newest batch, and leads to a standby at first.
    let half_hours = (0..20).map(|number| [Fate::LostAfterBatches(29 * number..29 * number + 30), Fate::ReadOnly]);
    check(half_hours.flatten(), Status::Settled).await;
}

#[tokio::test(start_paused = true)]
async fn an_index_build_survives_ten_restarts() {
    check(vec![Fate::LostAfter(20 * MINUTE); 10], Status::Settled).await;
}

#[tokio::test(start_paused = true)]
async fn work_that_crashes_the_server_each_time_fails() {
    check(vec![Fate::LostAfter(20 * MINUTE); 11], Status::Reverted).await;
    check(vec![Fate::LostAfterBatches(0..10); 12], Status::Reverted).await;
}

#[tokio::test(start_paused = true)]
async fn only_the_wait_for_a_lock_counts_after_a_long_statement() {
    check([Fate::BusyAfter(HOUR), Fate::BusyAfter(Duration::ZERO)], Status::Settled).await;
    check(vec![Fate::BusyAfter(Duration::ZERO); 6], Status::Reverted).await;
}

#[tokio::test(start_paused = true)]
async fn a_step_outlasts_an_outage_only_within_its_deadline() {
    for (lasts, expected) in [(4 * MINUTE, Status::Settled), (7 * MINUTE, Status::Reverted)] {
        let cluster = node().await;
        outage(&cluster, || cluster.submit("long", vec![leave_a_trace("long")]), || (), lasts).await;
        assert_eq!(ending(&cluster).await, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_rollback_outlasts_any_outage() {
    let cluster = node().await;
    cluster.submit("long", vec![leave_a_trace("long")]);
    cluster.settled(1).await;
    let rollback = Command::RollbackChange {
        change: "long".into(),
        reason: "no".into(),
        force: false,
        drops_data: [].into(),
        keeps: [].into(),
    };
    // Its deadline is whole afterwards.
    let then_busy = || wires(&cluster).fates.lock().unwrap().push_back(Fate::BusyAfter(Duration::ZERO));
    outage(&cluster, || cluster.apply(rollback), then_busy, 20 * MINUTE).await;
    assert_eq!(ending(&cluster).await, Status::RolledBack);
}

#[tokio::test(start_paused = true)]
async fn a_paused_change_outlasts_any_outage() {
    let cluster = node().await;
    let (change, hold) = (|| "long".to_owned(), || Hold::NAME_DEFAULT.to_owned());
    let pause = || cluster.apply(Command::HoldChange { change: change(), hold: hold(), reason: "repairs".into() });
    outage(&cluster, || cluster.submit("long", vec![leave_a_trace("long")]), pause, 20 * MINUTE).await;
    cluster.apply(Command::ReleaseChange { change: change(), hold: hold() });
    assert_eq!(ending(&cluster).await, Status::Settled);
}

#[tokio::test(start_paused = true)]
async fn a_long_statement_is_not_cut_off_while_the_server_runs_it() {
    let cluster = node().await;
    wires(&cluster).fates.lock().unwrap().push_back(Fate::DoneAfter(2 * HOUR));
    cluster.submit("long", vec![leave_a_trace("long")]);
    assert_eq!(ending(&cluster).await, Status::Settled);
    assert_eq!(*wires(&cluster).executions.borrow(), 1);
}

/// A node in the middle of a statement whose answer never comes.
async fn unanswered() -> Cluster {
    let mut cluster = node().await;
    wires(&cluster).fates.lock().unwrap().push_back(Fate::DoneAfter(1_000 * HOUR));
    cluster.submit("long", vec![leave_a_trace("long")]);
    counted(&wires(&cluster).executions, 1).await;
    tokio::time::sleep(10 * MINUTE).await;
    cluster.give_up = cluster.settings.execute_deadline;
    cluster
}

fn names_silence(progress: &Progress) -> bool {
    progress.last_error.as_ref().is_some_and(|error| error.contains("has been silent for 60 s"))
}

#[tokio::test(start_paused = true)]
async fn a_statement_that_the_server_does_not_run_is_sent_again() {
    let cluster = unanswered().await;
    wires(&cluster).is_working.store(false, Ordering::SeqCst);
    cluster.shows(0, "the silence", names_silence).await;
    assert_eq!(ending(&cluster).await, Status::Settled);
}

#[tokio::test(start_paused = true)]
async fn a_database_that_stays_silent_is_named_and_fails_its_step() {
    let cluster = unanswered().await;
    wires(&cluster).is_silent.store(true, Ordering::SeqCst);
    cluster.shows(0, "the silence", names_silence).await;
    cluster.until("the step has failed", is_reverting).await;
    wires(&cluster).is_silent.store(false, Ordering::SeqCst);
    assert_eq!(ending(&cluster).await, Status::Reverted);
}

fn fill() -> Step {
    step("fill", Phase::Backfill, backfill("name = upper(name)", 1_000), Some(Action::Nothing))
}

#[tokio::test(start_paused = true)]
async fn commits_that_a_fail_over_has_lost_are_noticed_at_the_next_reading() {
    let lost_step = "DELETE FROM lockstep_ledger";
    let lost_batches = "UPDATE lockstep_ledger SET state = 'claimed', cursor = NULL";
    for loss in [lost_step, lost_batches] {
        let mut cluster = node().await;
        cluster.submit("long", vec![fill()]);
        cluster.settled(1).await;
        tokio::time::sleep(MINUTE).await;
        cluster.sql(0, &format!("{loss}; UPDATE users SET name = lower(name)")).await;
        wires(&cluster).reconnections.fetch_add(1, Ordering::SeqCst);
        cluster.give_up = 2 * cluster.settings.health_interval_idle;
        let is_active = |state: &State| state.nodes().values().all(|node| node.is_active());
        cluster.until("the node is quarantined", |state| !is_active(state)).await;
        cluster.give_up = HOUR;
        cluster.until("it has caught up", is_active).await;
        assert_eq!(cluster.count(0, "SELECT count(*) FROM users WHERE name <> upper(name)").await, 0);
    }
}

fn fill_and_switch() -> Spec {
    let switch = step("switch", Phase::SwitchReads, Action::Nothing, Some(Action::Nothing));
    commands::spec("long", vec![fill(), switch])
}

fn replay(cluster: &Cluster, replayed: u64, written: u64) {
    let position = ReplayPosition { standby: "standby one".to_owned(), replayed, written };
    *wires(cluster).replay_positions.lock().unwrap() = vec![position];
}

#[tokio::test(start_paused = true)]
async fn a_switch_waits_until_standbys_have_replayed_the_backfill() {
    let mut cluster = node().await;
    cluster.give_up = 5 * MINUTE;
    replay(&cluster, 10, 100);
    cluster.apply(commands::submission(fill_and_switch()));
    let names_standby = |progress: &Progress| {
        progress.activity == Activity::AwaitingReplication
            && progress.last_error.as_deref() == Some("standby one has not replayed the backfill yet")
    };
    cluster.shows(0, "the standby", names_standby).await;
    replay(&cluster, 99, 200);
    tokio::time::sleep(MINUTE).await;
    assert!(cluster.look(|state| !state.flight(Version(2)).unwrap().stage.is_confirmed()));
    // It need not have what applications have written since.
    replay(&cluster, 100, 300);
    assert_eq!(ending(&cluster).await, Status::Settled);
}

#[tokio::test(start_paused = true)]
async fn a_change_without_a_limit_for_lag_waits_for_no_standby() {
    let mut cluster = node().await;
    cluster.give_up = 5 * MINUTE;
    replay(&cluster, 10, 100);
    let mut spec = fill_and_switch();
    spec.limits.throttle.insert(Kind::ReplicationLag, None);
    cluster.apply(commands::submission(spec));
    assert_eq!(ending(&cluster).await, Status::Settled);
}
