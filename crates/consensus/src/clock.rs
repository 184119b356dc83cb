//! The time that the leader puts on commands.

use lockstep_core::command::CLOCKS_DISAGREE_MS;
use lockstep_core::{LogIndex, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// A disagreement is logged once it has lasted for so long: what was under way while this agent was paused tells an old time.
const LOGGED_AFTER: Duration = Duration::from_secs(2);

/// An older reading of another member's clock does not count: the clock may have been corrected since.
const HEARD_FOR: Duration = Duration::from_secs(60);

/// Where time comes from; tests bring their own.
pub trait Clock: Send + Sync + 'static {
    /// Milliseconds since the Unix epoch, as the machine believes. May jump.
    fn wall_ms(&self) -> u64;
    /// Time since an arbitrary moment. Never jumps, never goes back.
    fn monotonic(&self) -> Duration;
}

/// The machine's clocks.
#[derive(Debug)]
pub struct SystemClock {
    started: Instant,
}

impl Default for SystemClock {
    fn default() -> Self {
        Self { started: Instant::now() }
    }
}

impl Clock for SystemClock {
    fn wall_ms(&self) -> u64 {
        let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX)
    }

    fn monotonic(&self) -> Duration {
        self.started.elapsed()
    }
}

/// Makes stamps. They go on by the monotonic clock, never back, and jump ahead only as far as the clocks of a majority of the voters
/// show: one wrong clock, be it the leader's, does not move the cluster's time.
pub(crate) struct Stamper {
    clock: std::sync::Arc<dyn Clock>,
    reading: Mutex<Reading>,
}

#[derive(Default)]
struct Reading {
    /// The newest stamp.
    stamp_ms: u64,
    /// The monotonic clock at that moment.
    at: Duration,
    /// [`State::clock_repaired_at`](lockstep_core::State::clock_repaired_at) at that moment.
    repaired_at: LogIndex,
    /// The wall clocks of other members, each with the monotonic clock here at the moment of its arrival.
    heard: BTreeMap<u64, (u64, Duration)>,
    /// The leader's time in its newest message, with the monotonic clock here at the moment of its arrival.
    of_leader: Option<(u64, Duration)>,
    warning: Option<String>,
    /// The monotonic clock when the warning began.
    wrong_since: Duration,
    is_logged: bool,
}

impl Stamper {
    pub(crate) fn new(clock: std::sync::Arc<dyn Clock>) -> Self {
        let reading = Reading { at: clock.monotonic(), ..Reading::default() };
        Self { clock, reading: Mutex::new(reading) }
    }

    /// The machine's wall clock, for others.
    pub(crate) fn wall_ms(&self) -> u64 {
        self.clock.wall_ms()
    }

    /// Takes note of another member's wall clock.
    pub(crate) fn hear(&self, node: u64, wall_ms: u64) {
        let now = self.clock.monotonic();
        self.reading().heard.insert(node, (wall_ms, now));
    }

    /// The latest time that the clocks of a majority have reached; of each majority while two sets of voters are in force. `None`
    /// while fewer are known.
    pub(crate) fn majority(&self, me: u64, voters: &[BTreeSet<u64>]) -> Option<Timestamp> {
        let (wall_ms, now) = (self.clock.wall_ms(), self.clock.monotonic());
        let reading = self.reading();
        let clock_of = |node: &u64| {
            if *node == me {
                return Some(wall_ms);
            }
            let (wall_ms, at) = reading.heard.get(node)?;
            (now.saturating_sub(*at) < HEARD_FOR).then(|| wall_ms.saturating_add(elapsed_ms(now, *at)))
        };
        let reached = |voters: &BTreeSet<u64>| {
            let mut clocks: Vec<u64> = voters.iter().filter_map(clock_of).collect();
            clocks.sort_unstable_by_key(|clock| std::cmp::Reverse(*clock));
            clocks.get(voters.len() / 2).copied()
        };
        voters.iter().map(reached).min().flatten().map(Timestamp)
    }

    /// A stamp that is not below `newest`, the newest one in the state. The state was last repaired at `repaired_at`.
    pub(crate) fn stamp(
        &self,
        newest: Timestamp,
        repaired_at: LogIndex,
        majority: Option<Timestamp>,
    ) -> Timestamp {
        let (wall_ms, now) = (self.clock.wall_ms(), self.clock.monotonic());
        let mut reading = self.reading();
        if reading.repaired_at != repaired_at {
            // Earlier stamps are of a time that was set back.
            (reading.stamp_ms, reading.at, reading.repaired_at) = (newest.0, now, repaired_at);
            reading.of_leader = None;
        }
        let elapsed_ms = elapsed_ms(now, reading.at);
        let expected_ms = reading.stamp_ms.saturating_add(elapsed_ms).max(newest.0);
        let is_followed = |clock: &Timestamp| clock.0.saturating_add(CLOCKS_DISAGREE_MS) >= expected_ms;
        if let Some(clock) = majority.filter(is_followed) {
            reading.stamp_ms = clock.0.max(reading.stamp_ms).max(newest.0);
            reading.at = now;
        } else {
            reading.stamp_ms = expected_ms;
            // The part of a millisecond that has passed already must not be lost, or many stamps would slow time down.
            reading.at += Duration::from_millis(elapsed_ms);
        }
        let stamp_ms = reading.stamp_ms;
        if let Some(clock) = majority {
            let follows = is_followed(&clock);
            let warning = if follows { differs(wall_ms, stamp_ms) } else { Some(ahead(stamp_ms, clock.0)) };
            reading.note(warning, now);
        }
        Timestamp(stamp_ms)
    }

    /// The time as it goes on from the newest stamp made here; 0 before there is one.
    pub(crate) fn time_ms(&self) -> u64 {
        let now = self.clock.monotonic();
        let reading = self.reading();
        if reading.stamp_ms == 0 { 0 } else { reading.stamp_ms.saturating_add(elapsed_ms(now, reading.at)) }
    }

    /// The time as it goes on from the leader's newest message; 0 before there is one.
    pub(crate) fn leader_time(&self) -> Timestamp {
        let now = self.clock.monotonic();
        Timestamp(self.reading().of_leader.map_or(0, |(time_ms, at)| time_ms.saturating_add(elapsed_ms(now, at))))
    }

    /// Takes note of the leader's time, and compares this machine's clock with it.
    pub(crate) fn compare(&self, leader_ms: u64) {
        if leader_ms > 0 {
            let now = self.clock.monotonic();
            let mut reading = self.reading();
            reading.of_leader = Some((leader_ms, now));
            reading.note(differs(self.clock.wall_ms(), leader_ms), now);
        }
    }

    /// What is wrong with the machine's clock or the cluster's time, if anything.
    pub(crate) fn warning(&self) -> Option<String> {
        self.reading().warning.clone()
    }

    fn reading(&self) -> std::sync::MutexGuard<'_, Reading> {
        // Numbers and a text: no half-done change matters.
        self.reading.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Reading {
    /// Logs a disagreement once, if it lasts.
    fn note(&mut self, warning: Option<String>, now: Duration) {
        if self.warning.is_none() {
            (self.wrong_since, self.is_logged) = (now, false);
        }
        if let Some(text) = &warning
            && !self.is_logged
            && now.saturating_sub(self.wrong_since) >= LOGGED_AFTER
        {
            tracing::error!(warning = %text, "clocks disagree");
            self.is_logged = true;
        }
        self.warning = warning;
    }
}

fn elapsed_ms(now: Duration, since: Duration) -> u64 {
    u64::try_from(now.saturating_sub(since).as_millis()).unwrap_or(u64::MAX)
}

fn differs(wall_ms: u64, time_ms: u64) -> Option<String> {
    let difference_ms = wall_ms.abs_diff(time_ms);
    let direction = if wall_ms > time_ms { "ahead of" } else { "behind" };
    (difference_ms > CLOCKS_DISAGREE_MS)
        .then(|| format!("the wall clock is {} s {direction} the cluster's time", difference_ms / 1_000))
}

fn ahead(time_ms: u64, clock_ms: u64) -> String {
    let seconds = time_ms.saturating_sub(clock_ms) / 1_000;
    format!("the cluster's time is {seconds} s ahead of the clocks of most agents")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};

    #[derive(Default)]
    struct Fake {
        wall_ms: AtomicU64,
        monotonic_ms: AtomicU64,
    }

    impl Clock for Fake {
        fn wall_ms(&self) -> u64 {
            self.wall_ms.load(Ordering::SeqCst)
        }

        fn monotonic(&self) -> Duration {
            Duration::from_millis(self.monotonic_ms.load(Ordering::SeqCst))
        }
    }

    impl Fake {
        fn at(wall_ms: u64) -> Arc<Self> {
            Arc::new(Self { wall_ms: AtomicU64::new(wall_ms), monotonic_ms: AtomicU64::default() })
        }

        fn pass(&self, milliseconds: u64) {
            self.wall_ms.fetch_add(milliseconds, Ordering::SeqCst);
            self.monotonic_ms.fetch_add(milliseconds, Ordering::SeqCst);
        }

        fn jump_to(&self, wall_ms: u64) {
            self.wall_ms.store(wall_ms, Ordering::SeqCst);
        }
    }

    const HOUR: u64 = 3_600_000;
    const NEVER: LogIndex = LogIndex(0);

    /// The leader is agent 1.
    struct Cluster {
        clock: Arc<Fake>,
        stamper: Stamper,
        voters: BTreeSet<u64>,
    }

    impl Cluster {
        fn of(voters: u64, wall_ms: u64) -> Self {
            let clock = Fake::at(wall_ms);
            Self { stamper: Stamper::new(clock.clone()), clock, voters: (1..=voters).collect() }
        }

        fn majority(&self) -> Option<Timestamp> {
            self.stamper.majority(1, std::slice::from_ref(&self.voters))
        }

        fn stamp(&self, newest: u64) -> u64 {
            self.stamper.stamp(Timestamp(newest), NEVER, self.majority()).0
        }

        #[track_caller]
        fn warns(&self, expected: &str) {
            let warning = self.stamper.warning().expect("a warning");
            assert!(warning.contains(expected), "{warning}");
        }
    }

    #[test]
    fn the_clock_of_a_majority_is_one_that_most_have_reached() {
        let cluster = Cluster::of(5, 500);
        cluster.stamper.hear(2, 100);
        assert_eq!(cluster.majority(), None);
        cluster.stamper.hear(3, 9_000);
        assert_eq!(cluster.majority(), Some(Timestamp(100)));
        cluster.clock.pass(50);
        cluster.stamper.hear(4, 300);
        assert_eq!(cluster.majority(), Some(Timestamp(300)));
        cluster.stamper.hear(5, 8_000);
        assert_eq!(cluster.majority(), Some(Timestamp(550)));
        let both = [cluster.voters.clone(), BTreeSet::from([2])];
        assert_eq!(cluster.stamper.majority(1, &both), Some(Timestamp(150)), "two sets of voters");
        cluster.clock.pass(60_000);
        assert_eq!(cluster.majority(), None, "nobody has been heard for a minute");
    }

    #[test]
    fn a_leader_whose_clock_is_ahead_does_not_move_the_time() {
        let cluster = Cluster::of(3, 30 * HOUR);
        assert_eq!(cluster.stamp(5 * HOUR), 5 * HOUR, "no other clock is known yet");
        cluster.clock.pass(100);
        assert_eq!(cluster.stamp(5 * HOUR), 5 * HOUR + 100);
        cluster.stamper.hear(2, 6 * HOUR);
        assert_eq!(cluster.stamp(5 * HOUR), 6 * HOUR);
        cluster.warns("86400 s ahead of");
        cluster.clock.jump_to(6 * HOUR);
        cluster.stamp(5 * HOUR);
        assert_eq!(cluster.stamper.warning(), None);
    }

    #[test]
    fn a_single_agent_follows_its_clock_ahead_also_after_a_suspend() {
        let cluster = Cluster::of(1, HOUR);
        assert_eq!(cluster.stamp(0), HOUR);
        cluster.clock.jump_to(9 * HOUR);
        assert_eq!(cluster.stamp(0), 9 * HOUR);
        assert_eq!(cluster.stamper.warning(), None);
    }

    #[test]
    fn stamps_never_go_back_and_go_on_evenly_behind_the_clocks() {
        let cluster = Cluster::of(1, 9 * HOUR);
        cluster.stamp(0);
        cluster.clock.jump_to(9 * HOUR - 2_000);
        assert_eq!(cluster.stamp(0), 9 * HOUR, "a small step is waited for");
        assert_eq!(cluster.stamper.warning(), None);
        cluster.clock.jump_to(8 * HOUR);
        for _ in 0..1_000 {
            cluster.clock.pass(1);
            cluster.stamp(0);
        }
        assert_eq!(cluster.stamp(0), 9 * HOUR + 1_000);
        cluster.warns("ahead of the clocks of most agents");
        assert_eq!(cluster.stamp(10 * HOUR), 10 * HOUR, "not below the newest of the state");
    }

    #[test]
    fn after_a_repair_stamps_go_on_from_the_repaired_time() {
        let cluster = Cluster::of(1, 30 * HOUR);
        cluster.stamp(0);
        cluster.clock.jump_to(5 * HOUR);
        let stamp = cluster.stamper.stamp(Timestamp(5 * HOUR), LogIndex(7), cluster.majority());
        assert_eq!(stamp, Timestamp(5 * HOUR));
        assert_eq!(cluster.stamper.warning(), None);
    }

    #[test]
    fn a_follower_compares_its_clock_with_the_time_of_the_leader() {
        let cluster = Cluster::of(3, 3 * HOUR);
        cluster.stamper.compare(0);
        assert_eq!(cluster.stamper.warning(), None);
        cluster.stamper.compare(HOUR);
        cluster.warns("7200 s ahead of");
    }

    #[test]
    fn a_message_that_was_late_is_no_reason_to_log() {
        let cluster = Cluster::of(3, 3 * HOUR);
        let is_logged = || cluster.stamper.reading().is_logged;
        cluster.stamper.compare(3 * HOUR - 7_000);
        cluster.clock.pass(100);
        cluster.stamper.compare(3 * HOUR + 100);
        cluster.clock.pass(5_000);
        cluster.stamper.compare(3 * HOUR);
        assert!(!is_logged(), "two late messages with a timely one between them");
        cluster.clock.pass(2_000);
        cluster.stamper.compare(3 * HOUR);
        assert!(is_logged(), "it lasts");
    }
}
