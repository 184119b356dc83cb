//! Runs many cases as one test, several at a time.
//!
//! A suite chooses its cases before it begins, by what their files say. It cannot skip one afterwards.

use crate::golden::{Golden, Ground};
use crate::{case, whole_upgrade};
use anyhow::{Context as _, Result, ensure};
use lockstep_cases::snapshot::Snapshot;
use lockstep_cases::{Case, Kind, Reading};
use lockstep_planner::{Plan, Target};
use std::sync::Mutex;
use std::thread;

/// Cases that run at the same time.
const AT_ONCE_MAX: usize = 4;

/// Futures of a debug build are large.
const STACK_BYTES: usize = 16 << 20;

/// The parts of names that `LOCKSTEP_GOLDEN` asks for, with commas between them.
pub(crate) fn picked() -> Option<String> {
    std::env::var("LOCKSTEP_GOLDEN").ok()
}

/// Runs all cases of a kind.
///
/// # Panics
///
/// As [`check`].
pub async fn check_all(kind: Kind, target: Target) {
    check(target, Case::all(kind, target.engine).unwrap_or_else(|error| panic!("{error:#}"))).await;
}

/// Runs cases on a real server, and checks that their snapshots hold the plans that ran.
///
/// # Panics
///
/// When cases fail, naming all of them.
pub async fn check(target: Target, cases: Vec<Case>) {
    each(&Ground::ready(target).await, cases, async |case: &Case, ground: &Ground| {
        let Some(reading) = run(case, ground).await? else { return Ok(()) };
        let is_current = Snapshot::of(case).and_then(|snapshot| snapshot.check_server(case, &reading));
        is_current.with_context(|| format!("it passes; run `cargo xtask plans {}`", case.name))
    })
    .await;
}

/// Runs a case as its kind demands. For a kind that has snapshots, returns what it was planned from.
///
/// # Errors
///
/// The check that failed.
pub async fn run(case: &Case, ground: &Ground) -> Result<Option<Reading>> {
    match case.kind {
        Kind::Golden => Golden(case.clone()).run_through(ground).await.map(Some),
        Kind::Upgrade => whole_upgrade::cases::run(case, ground).await.map(Some),
        Kind::Clients => case::run(case, ground).await.map(|()| None),
    }
}

/// Runs a test on each case that the server's version and `LOCKSTEP_GOLDEN` allow.
///
/// # Panics
///
/// As [`all_hold`].
pub async fn each(ground: &Ground, mut cases: Vec<Case>, test: impl AsyncFn(&Case, &Ground) -> Result<()> + Sync) {
    cases.retain(|case| is_chosen(case, ground));
    let one = async |case: Case| {
        let outcome = ground.tidily(async |ground| test(&case, ground).await).await;
        outcome.with_context(|| case.path().map_or(case.name, |path| path.display().to_string()))
    };
    // These rights belong to the whole server.
    let is_alone = |case: &Case| [" ON PARAMETER ", " ON *.* "].iter().any(|right| case.text.contains(right));
    let (alone, together): (Vec<_>, Vec<_>) = cases.into_iter().partition(is_alone);
    let mut outcomes = run_at_once(together, one);
    for case in alone {
        outcomes.extend(run_at_once([case], one));
    }
    all_hold(outcomes);
}

/// As [`each`], for the goldens whose steps run and for which `applies` holds.
pub(crate) async fn each_golden(
    target: Target,
    mut applies: impl FnMut(&Golden, &Plan) -> bool,
    test: impl AsyncFn(&Golden, &Ground) -> Result<()> + Sync,
) {
    let ground = Ground::ready(target).await;
    let mut cases = Case::all(Kind::Golden, target.engine).unwrap_or_else(|error| panic!("{error:#}"));
    cases.retain(|case| {
        let golden = Golden(case.clone());
        let may_run = is_chosen(case, &ground) && golden.blocked().is_none();
        may_run && case.plan_from_text(ground.target).is_ok_and(|plan| applies(&golden, &plan))
    });
    each(&ground, cases, async |case: &Case, ground: &Ground| test(&Golden(case.clone()), ground).await).await;
}

fn is_chosen(case: &Case, ground: &Ground) -> bool {
    picked().unwrap_or_default().split(',').any(|part| case.name.contains(part))
        && case.since <= ground.target.version
}

/// Runs a test for each item, several at a time. Each has a thread: while one plans, the others must not leave a transaction idle,
/// which a server ends after a few seconds.
///
/// # Panics
///
/// When a test does, and outside a runtime with several threads.
pub fn run_at_once<T: Send>(
    items: impl IntoIterator<Item = T>,
    test: impl AsyncFn(T) -> Result<()> + Sync,
) -> Vec<Result<()>> {
    let (items, runtime) = (Mutex::new(Vec::from_iter(items).into_iter()), tokio::runtime::Handle::current());
    let next = || items.lock().expect("no test runs under the lock").next();
    let work = || Vec::from_iter(std::iter::from_fn(next).map(|item| runtime.block_on(test(item))));
    tokio::task::block_in_place(|| {
        thread::scope(|scope| {
            let start = |_| thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work);
            let threads =
                Vec::from_iter((0..AT_ONCE_MAX).map(start).map(|thread| thread.expect("a thread starts")));
            threads.into_iter().flat_map(|thread| thread.join().expect("no test panics")).collect()
        })
    })
}

/// Ends a suite.
///
/// # Panics
///
/// When tests failed, naming all of them, or when there were none.
pub fn all_hold(outcomes: Vec<Result<()>>) {
    let checked = verdict(outcomes).unwrap_or_else(|error| panic!("{error}"));
    println!("{checked} checked");
}

/// How many were checked.
fn verdict(outcomes: Vec<Result<()>>) -> Result<usize> {
    let checked = outcomes.len();
    let failures: Vec<String> =
        outcomes.into_iter().filter_map(Result::err).map(|error| format!("{error:#}")).collect();
    ensure!(failures.is_empty(), "{} do not hold:\n\n{}", failures.len(), failures.join("\n\n"));
    ensure!(checked > 0, "nothing was checked: there is no file, or LOCKSTEP_GOLDEN picks none that runs here");
    Ok(checked)
}

#[cfg(test)]
mod tests {
    use super::verdict;

    #[test]
    fn a_suite_passes_only_if_it_checks_something_and_nothing_fails() {
        assert_eq!(verdict(vec![Ok(()), Ok(())]).unwrap(), 2);
        assert!(verdict(Vec::new()).is_err());
        assert!(verdict(vec![Ok(()), Err(anyhow::anyhow!("it differs"))]).is_err());
    }
}
