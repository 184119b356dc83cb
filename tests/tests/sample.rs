//! The cases of `tests/cases/sample.txt` on real servers. `--all` runs them with all others instead.

use lockstep_cases::sample;
use lockstep_core::Engine;
use lockstep_planner::Target;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::suite;

async fn check(engine: Engine) {
    suite::check(Target { engine, version: 0 }, sample::of(engine).unwrap()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn postgres() {
    check(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql() {
    check(chosen()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite() {
    check(Engine::Sqlite).await;
}
