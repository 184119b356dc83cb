//! What applications may expect of a change. See `tests/src/case.rs`.

use lockstep_cases::Kind;
use lockstep_core::Engine;
use lockstep_planner::Target;
use lockstep_rehearsal::local_mysql::chosen;
use lockstep_tests::suite::check_all;

#[tokio::test(flavor = "multi_thread")]
async fn postgres() {
    check_all(Kind::Clients, Target { engine: Engine::Postgres, version: 15 }).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite() {
    check_all(Kind::Clients, Target { engine: Engine::Sqlite, version: 3 }).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql() {
    check_all(Kind::Clients, Target { engine: chosen(), version: 0 }).await;
}

/// See `lockstep_tests::whole_upgrade`.
mod upgrades {
    use lockstep_cases::Kind;
    use lockstep_core::Engine;
    use lockstep_planner::Target;
    use lockstep_rehearsal::local_mysql::chosen;
    use lockstep_tests::suite::check_all;
    use lockstep_tests::whole_upgrade::{bookkeeping, data, random, rehearsed};

    #[tokio::test(flavor = "multi_thread")]
    async fn tables_of_migration_tools() {
        for (engine, version) in [(Engine::Postgres, 15), (Engine::Sqlite, 3), (chosen(), 0)] {
            bookkeeping::run_all(Target { engine, version }).await;
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn postgres() {
        check_all(Kind::Upgrade, Target { engine: Engine::Postgres, version: 15 }).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn sqlite() {
        check_all(Kind::Upgrade, Target { engine: Engine::Sqlite, version: 3 }).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn mariadb_or_mysql() {
        check_all(Kind::Upgrade, Target { engine: chosen(), version: 0 }).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn rehearsed_on_postgres() {
        rehearsed::run_all(Target { engine: Engine::Postgres, version: 15 }).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn rehearsed_on_sqlite() {
        rehearsed::run_all(Target { engine: Engine::Sqlite, version: 3 }).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn rehearsed_on_mariadb_or_mysql() {
        rehearsed::run_all(Target { engine: chosen(), version: 0 }).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn data_on_postgres() {
        data::run_all(Target { engine: Engine::Postgres, version: 15 }, 0..40).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn data_on_sqlite() {
        data::run_all(Target { engine: Engine::Sqlite, version: 3 }, 0..80).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn data_on_mariadb_or_mysql() {
        data::run_all(Target { engine: chosen(), version: 0 }, 0..40).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn random_on_postgres() {
        random::run_all(Target { engine: Engine::Postgres, version: 15 }, 0..24).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn random_on_sqlite() {
        random::run_all(Target { engine: Engine::Sqlite, version: 3 }, 0..72).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn random_on_mariadb_or_mysql() {
        random::run_all(Target { engine: chosen(), version: 0 }, 0..12).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn ordinary_on_postgres() {
        random::run_ordinary(Target { engine: Engine::Postgres, version: 15 }, 0..20).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn ordinary_on_sqlite() {
        random::run_ordinary(Target { engine: Engine::Sqlite, version: 3 }, 0..40).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn ordinary_on_mariadb_or_mysql() {
        random::run_ordinary(Target { engine: chosen(), version: 0 }, 0..12).await;
    }
}
