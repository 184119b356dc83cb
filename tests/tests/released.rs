//! What released programs have stored opens with today's program. The fixtures are in `tests/released`.

use crate::fixtures::cluster::Reopened;
use crate::fixtures::{self, Fixture, checksums, fingerprints};
use lockstep_core::Engine;
use lockstep_core::command::FORMAT;
use lockstep_rehearsal::local_mysql;
use lockstep_tests::shard::Shards;
use serde_json::Value;
use std::collections::BTreeSet;
use std::ops::RangeBounds;
use std::time::Duration;

#[test]
fn each_format_up_to_todays_has_a_fixture() {
    let formats: Vec<u32> = fixtures::formats().into_keys().collect();
    let expected: Vec<u32> = (fixtures::FIRST_FORMAT..=FORMAT).collect();
    assert_eq!(formats, expected, "tests/released/README.md says how to add a format");
}

#[test]
fn each_fixture_is_of_the_format_in_its_name() {
    for (format, folder) in fixtures::formats() {
        let backup = std::fs::read_to_string(folder.join("sqlite/backup")).expect("the fixture has a backup");
        let state: Value = serde_json::from_str(backup.lines().next().unwrap_or_default()).expect("it is JSON");
        assert_eq!(state["state"]["cluster"]["command_format"], format, "another program wrote it");
    }
}

#[test]
fn no_file_of_a_fixture_is_changed_or_removed() {
    for (format, folder) in fixtures::formats() {
        let listed = std::fs::read_to_string(folder.join(checksums::FILE)).expect("the fixture has checksums");
        let found = checksums::list(&folder);
        let (listed, found): (BTreeSet<&str>, BTreeSet<&str>) =
            (listed.lines().collect(), found.lines().collect());
        let differing: Vec<_> = listed.symmetric_difference(&found).collect();
        assert!(differing.is_empty(), "files of format-{format} are not as they were released: {differing:#?}");
    }
}

/// The gate runs the tests of the newest format, and opens the older ones on SQLite.
macro_rules! of_formats {
    ($name:ident, $formats:expr) => {
        mod $name {
            use super::*;

            #[tokio::test]
            async fn a_cluster_opens_as_it_was_and_goes_on_with_sqlite() {
                with_fixtures($formats, Engine::Sqlite, cluster_goes_on).await;
            }

            #[tokio::test]
            async fn a_cluster_opens_as_it_was_and_goes_on_with_postgres() {
                with_fixtures($formats, Engine::Postgres, cluster_goes_on).await;
            }

            #[tokio::test]
            async fn a_cluster_opens_as_it_was_and_goes_on_with_mariadb_or_mysql() {
                with_fixtures($formats, local_mysql::chosen(), cluster_goes_on).await;
            }

            #[tokio::test]
            async fn a_cluster_opens_ten_years_later() {
                with_fixtures($formats, Engine::Sqlite, cluster_opens_ten_years_later).await;
            }

            #[tokio::test]
            async fn a_backup_is_restored_and_goes_on() {
                with_fixtures($formats, Engine::Sqlite, backup_goes_on).await;
            }
        }
    };
}

of_formats!(newest, FORMAT..);
of_formats!(older, ..FORMAT);

#[tokio::test]
async fn each_object_keeps_its_fingerprint_on_sqlite() {
    with_fixtures(.., Engine::Sqlite, fingerprints::check).await;
}

#[tokio::test]
async fn each_object_keeps_its_fingerprint_on_postgres() {
    with_fixtures(.., Engine::Postgres, fingerprints::check).await;
}

#[tokio::test]
async fn each_object_keeps_its_fingerprint_on_mariadb_or_mysql() {
    with_fixtures(.., local_mysql::chosen(), fingerprints::check).await;
}

/// The certificates of the agents have expired long since.
async fn cluster_opens_ten_years_later(fixture: &Fixture, shards: &Shards) {
    const TEN_YEARS: Duration = Duration::from_secs(10 * 365 * 24 * 60 * 60);
    let cluster = Reopened::from_data_directories(fixture, shards, Some(TEN_YEARS)).await;
    cluster.check_history().await;
    cluster.check_tokens().await;
}

async fn backup_goes_on(fixture: &Fixture, shards: &Shards) {
    let cluster = Reopened::from_backup(fixture, shards).await;
    cluster.check_history().await;
    cluster.check_tokens().await;
    cluster.replace_other_agents().await;
    cluster.finish_rename().await;
}

async fn cluster_goes_on(fixture: &Fixture, shards: &Shards) {
    let cluster = Reopened::from_data_directories(fixture, shards, None).await;
    cluster.check_answers().await;
    cluster.check_digests().await;
    cluster.check_ledgers_and_schemas().await;
    cluster.check_tokens().await;
    cluster.check_migrations_are_known().await;
    cluster.finish_rename().await;
    cluster.restart().await;
    cluster.roll_back_plan_file().await;
}

/// Runs a test on the fixture of each of these formats. They share one server.
async fn with_fixtures(formats: impl RangeBounds<u32>, engine: Engine, test: impl AsyncFn(&Fixture, &Shards)) {
    let folders = Vec::from_iter(fixtures::formats().into_iter().filter(|(format, _)| formats.contains(format)));
    assert!(!folders.is_empty(), "these formats have no fixture");
    let directory = tempfile::tempdir().expect("there is room for temporary files");
    let shards = Shards::start(engine, directory.path());
    for (format, folder) in folders {
        println!("format-{format} on {engine}");
        test(&Fixture { format, folder: folder.join(engine.name()) }, &shards).await;
    }
}
