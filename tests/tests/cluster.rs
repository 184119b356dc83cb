//! Stories of a whole cluster, on every engine if it plays a part. See `lockstep_tests` for what they are told with.

use crate::stories;

/// Makes a test of each story for each engine.
macro_rules! stories {
    ($($story:ident in $module:ident),+ $(,)?) => {
        mod sqlite {
            $(#[tokio::test(flavor = "multi_thread")]
            async fn $story() {
                crate::stories::$module::$story(lockstep_core::Engine::Sqlite).await;
            })+
        }

        mod postgres {
            $(#[tokio::test(flavor = "multi_thread")]
            async fn $story() {
                crate::stories::$module::$story(lockstep_core::Engine::Postgres).await;
            })+
        }

        mod mariadb_or_mysql {
            $(#[tokio::test(flavor = "multi_thread")]
            async fn $story() {
                crate::stories::$module::$story(lockstep_rehearsal::local_mysql::chosen()).await;
            })+
        }
    };
}

/// Makes a test of each story in which databases play no part: on the embedded one.
macro_rules! stories_of_agents {
    ($($story:ident in $module:ident),+ $(,)?) => {
        mod agents {
            $(#[tokio::test(flavor = "multi_thread")]
            async fn $story() {
                crate::stories::$module::$story(lockstep_core::Engine::Sqlite).await;
            })+
        }
    };
}

#[tokio::test(flavor = "multi_thread")]
async fn another_schema_than_the_statements_give_is_not_submitted() {
    let engine = lockstep_rehearsal::local_mysql::chosen();
    stories::migrations::another_schema_than_the_statements_give_is_not_submitted(engine).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn code_is_planned_as_the_statements_that_it_executes() {
    stories::upgrades::code_is_planned_as_the_statements_that_it_executes(lockstep_core::Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_thousand_inserts_are_applied_and_rolled_back() {
    stories::upgrades::a_thousand_inserts_are_applied_and_rolled_back(lockstep_core::Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn tenants_come_and_go_without_a_restart() {
    stories::tenants::tenants_come_and_go_without_a_restart().await;
}

// Where whoever waits for a table stands in a queue.
#[tokio::test(flavor = "multi_thread")]
async fn a_reader_in_the_way_is_named_on_postgres() {
    stories::locks::a_reader_in_the_way_is_named_and_nobody_queues_behind_the_step(
        lockstep_core::Engine::Postgres,
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_in_the_way_is_named_on_mariadb_or_mysql() {
    stories::locks::a_reader_in_the_way_is_named_and_nobody_queues_behind_the_step(
        lockstep_rehearsal::local_mysql::chosen(),
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_frozen_agent_locks_no_rows_for_long_on_postgres() {
    stories::locks::a_frozen_agent_locks_no_rows_for_long(lockstep_core::Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_server_finishes_what_a_frozen_agent_began_on_postgres() {
    stories::locks::the_server_finishes_what_a_frozen_agent_began(lockstep_core::Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_frozen_agent_locks_no_rows_for_long_on_mariadb_or_mysql() {
    stories::locks::a_frozen_agent_locks_no_rows_for_long(lockstep_rehearsal::local_mysql::chosen()).await;
}

// SQLite renames a column in a copy of its table: nothing else changes that table meanwhile.
#[tokio::test(flavor = "multi_thread")]
async fn others_change_a_table_while_its_old_column_is_kept_on_postgres() {
    stories::migrations::others_change_a_table_while_its_old_column_is_kept(lockstep_core::Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn others_change_a_table_while_its_old_column_is_kept_on_mariadb_or_mysql() {
    let engine = lockstep_rehearsal::local_mysql::chosen();
    stories::migrations::others_change_a_table_while_its_old_column_is_kept(engine).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hidden_copy_stays_in_sync_and_gives_way_on_postgres() {
    stories::housekeeping::a_hidden_copy_stays_in_sync_and_gives_way(lockstep_core::Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hidden_copy_stays_in_sync_and_gives_way_on_mariadb_or_mysql() {
    stories::housekeeping::a_hidden_copy_stays_in_sync_and_gives_way(lockstep_rehearsal::local_mysql::chosen())
        .await;
}

stories! {
    dropped_columns_come_back_with_their_values in housekeeping,
    three_nodes_two_releases_all_phases_settle in change,
    three_nodes_cancel_in_backfill_restores in change,
    three_nodes_settled_change_rolls_back in change,
    one_node_failing_reverts_all in change,
    leader_killed_in_each_stage_resumes in kill,
    follower_killed_between_ddl_and_report_executes_once in kill,
    follower_killed_in_backfill_resumes in kill,
    agents_killed_at_each_point_have_the_effect_once in kill,
    drift_is_named_and_accepted_once_every_node_has_it in drift,
    node_joins_in_mid_change_and_catches_up in membership,
    wiped_node_rejoins_as_a_new_one in membership,
    restored_directory_does_not_vote in older_directory,
    one_survivor_goes_on in recovery,
    an_older_backup_goes_on in recovery,
    a_change_that_went_on_after_the_backup_is_accepted in recovery,
    a_folder_of_plain_sql_is_applied_in_order_and_once in migrations,
    a_cancelled_copy_leaves_nothing_behind in migrations,
    others_settle_while_a_table_is_filled in migrations,
    migrations_of_another_tool_are_marked_and_not_run in migrations,
    secrets_stay_where_they_belong in secrets,
    one_agent_changes_several_databases in tenants,
    a_file_as_written_runs_beside_the_old_release in as_written,
    a_file_as_written_waits_for_all_nodes_and_goes_on_after_a_repair in as_written,
    a_file_as_written_runs_once_although_its_agent_is_killed in as_written,
    a_file_as_written_that_breaks_the_old_release_needs_a_pause in as_written,
    after_leaving_the_schema_is_the_twins_and_the_owner_migrates in leaving,
}

stories_of_agents! {
    a_job_runs_once_on_each_database_and_again_after_a_restore in jobs,
    the_old_release_is_warned_of_a_newer_alembic_version in upgrades,
    an_upgrade_outlives_its_command_and_is_finished in upgrades,
    a_release_is_rolled_back_through_the_meeting_point in upgrades,
    an_upgrade_without_overlap_is_deployed_with_a_pause in upgrades,
    finish_fails_while_a_copy_lacks_a_late_write in upgrades,
    a_folder_of_flyway_runs_as_it_is in upgrades,
    a_folder_is_planned_as_a_whole_where_its_files_leave_no_overlap in upgrades,
    an_agent_plans_and_submits_a_release in upgrades,
    a_file_as_written_is_no_way_around_other_refusals in as_written,
    two_pipelines_apply_one_folder in migrations,
    a_sampled_change_shows_predicted_beside_observed in migrations,
    a_folder_is_planned_again_when_a_colleague_comes_between in migrations,
    a_required_rehearsal_cannot_be_left_out in rehearsal,
    client_paused_past_its_lease_stops in client,
    client_that_never_acknowledges_blocks_until_evicted in client,
    incompatible_client_is_refused in client,
    seven_nodes_have_five_voters in membership,
    a_database_moves_to_another_agent in tenants,
    an_agent_is_replaced_and_removed_with_all_its_databases in tenants,
    snapshot_installs_in_mid_change in membership,
    partitioned_leader_steps_back_and_the_change_goes_on in partition,
    webhooks_arrive_once_and_are_retried_across_a_killed_leader in notifications,
    a_change_and_its_rollback_are_one_trace in notifications,
}

/// The same as `cargo xtask soak`, fixed and short. The seed begins with a wrong clock, a restored directory and a full disk.
#[tokio::test(flavor = "multi_thread")]
async fn random_faults_lose_nothing() {
    lockstep_tests::soak::run(lockstep_core::Engine::Sqlite, 62_380, std::time::Duration::from_secs(45)).await;
}

// What clients tell comes past the databases.
#[tokio::test(flavor = "multi_thread")]
async fn failures_of_clients_revert_the_step() {
    stories::client::failures_of_clients_revert_the_step(lockstep_core::Engine::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_clock_is_ahead_ends_no_retention() {
    stories::clock::a_leader_whose_clock_is_ahead_ends_no_retention(lockstep_core::Engine::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_ends_when_its_disk_is_full() {
    stories::disk::an_agent_ends_when_its_disk_is_full(lockstep_core::Engine::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn expired_certificates_are_renewed() {
    stories::clock::expired_certificates_are_renewed(lockstep_core::Engine::Sqlite).await;
}

/// Stories of servers that follow others.
mod replicas {
    use crate::stories::replica;
    use lockstep_core::Engine;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_postgres_standby_is_waited_for() {
        replica::a_replica_reports_what_has_reached_it(Engine::Postgres).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_mariadb_or_mysql_replica_is_waited_for() {
        replica::a_replica_reports_what_has_reached_it(lockstep_rehearsal::local_mysql::chosen()).await;
    }
}

/// Stories of databases that lost what they had. Each is put back in the way of its engine.
mod restored {
    use crate::stories::restored;
    use lockstep_core::Engine;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_sqlite_backup_catches_up() {
        restored::a_backup_catches_up_before_it_counts(Engine::Sqlite).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_postgres_backup_catches_up() {
        restored::a_backup_catches_up_before_it_counts(Engine::Postgres).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn an_empty_sqlite_database_catches_up() {
        restored::an_empty_database_catches_up_before_it_counts(Engine::Sqlite).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn an_empty_postgres_database_catches_up() {
        restored::an_empty_database_catches_up_before_it_counts(Engine::Postgres).await;
    }
}

/// How a shard is put under strain is PostgreSQL's.
mod postgres_under_strain {
    #[tokio::test(flavor = "multi_thread")]
    async fn one_shard_under_strain_reverts_the_step_on_all() {
        crate::stories::load::one_shard_under_strain_reverts_the_step_on_all().await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn one_shard_under_strain_stops_its_backfill_until_it_is_over() {
        crate::stories::load::one_shard_under_strain_stops_its_backfill_until_it_is_over().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_watch_ends_when_its_agent_is_cut_off() {
    stories::partition::a_watch_ends_when_its_agent_is_cut_off(lockstep_core::Engine::Sqlite).await;
}
