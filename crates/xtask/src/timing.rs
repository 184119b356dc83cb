//! Records how long the phases of a chore and its tests take, and prints that at the end.

use std::cmp::Reverse;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

const SLOWEST_SHOWN: usize = 10;

struct Times {
    phases: Vec<(String, Duration)>,
    tests: Vec<(String, Duration)>,
}

fn times() -> MutexGuard<'static, Times> {
    static TIMES: Mutex<Times> = Mutex::new(Times { phases: Vec::new(), tests: Vec::new() });
    TIMES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a phase, and records its time.
pub(crate) fn phase<T>(name: &str, work: impl FnOnce() -> T) -> T {
    let started = Instant::now();
    let outcome = work();
    times().phases.push((name.to_owned(), started.elapsed()));
    outcome
}

pub(crate) fn record_test(name: String, time: Duration) {
    times().tests.push((name, time));
}

/// Prints nothing if nothing was recorded.
pub(crate) fn print_summary() {
    let mut times = times();
    times.tests.sort_by_key(|(_, time)| Reverse(*time));
    let slowest = &times.tests[..times.tests.len().min(SLOWEST_SHOWN)];
    print_table(&format!("The slowest of {} tests", times.tests.len()), slowest);
    print_table("Phases; some ran side by side", &times.phases);
}

fn print_table(title: &str, rows: &[(String, Duration)]) {
    if !rows.is_empty() {
        eprintln!("\n{title}:");
    }
    for (name, time) in rows {
        eprintln!("{:>7.1} s  {name}", time.as_secs_f64());
    }
}
