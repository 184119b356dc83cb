//! A cluster that goes on from one node.

use crate::table::check;

#[test]
fn gates_wait_for_all_databases_and_a_ledger_that_is_ahead_may_join() {
    check(
        r#"
        cluster 2                           | shard-1 v0, shard-2 v0
        submit users expand                 | ok; v1 -> preparing
        pass v1                             | ok; v1 -> settling; clients are told v1; v1 -> settled
        join shard-2 replace at v9 hash abc | no: node `shard-2` may not join: its database's ledger is at version 9, which is not in this cluster's version log; restore the database that belongs to this cluster, or point the agent at another one
        recover shard-1 no-reason           | no: to recover the cluster from agent shard-1, give a reason: it goes into the audit log
        recover shard-9                     | no: there is no agent named `shard-9`; `lockstep node list` shows all
        recover shard-1                     | ok
        nodes                               | shard-1 v1 (replaces), shard-2 v1
        submit more expand                  | ok
        caughtup shard-1 v1                 | ok; shard-1 active; v2 -> preparing
        ready shard-1 v2                    | ok
        why                                 | more/expand preparing: shard-2: has not reported whether it is ready
        join shard-2 replace at v9 hash abc | ok; #3 removed
        nodes                               | shard-1 v1, shard-2 v0 (replaces)
        "#,
    );
}

/// The backup is from the middle of `users`, which the databases went through to its end afterwards.
#[test]
fn databases_that_are_ahead_of_a_backup_are_left_as_they_are_and_no_client_is_told_an_older_form() {
    check(
        r#"
        cluster 2                     | shard-1 v0, shard-2 v0
        submit users expand backfill  | ok; v1 -> preparing
        pass v1                       | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        all ready v2                  | ok; v2 -> executing
        recover shard-1               | ok
        open shop/a                   | no: cannot open a session: the cluster was recovered, and no database has been compared with what it knows yet; lockstep cluster why says what to do
        caughtup shard-1 v1 schema s9 | ok; shard-1 active; shard-1 drifted
        open shop/a                   | no: cannot open a session: the cluster was recovered, and the schema of shard-1 is not what it knows; lockstep cluster why says what to do
        cancel users                  | no: cannot cancel change users: the cluster was recovered, and the schema of shard-1 is not what it knows, so reverting its step could drop what is in use; to leave the databases as they are: lockstep change accept users --reason ...
        rollback users                | no: change `users` cannot be rolled back: the cluster was recovered, and the schema of shard-1 is not what it knows, so rolling it back could drop what is in use; lockstep cluster why says what to do
        join shard-2 replace          | ok; #3 removed
        remedies                      | users/backfill executing: shard-1: after a framework's migrate, prepare the release; else undo the change that was made by hand (lockstep node repair shard-1 shows it); or make it on every node, then: lockstep change accept users --reason ..., then: lockstep node accept shard-1 --reason ...; shard-2: lockstep node show shard-2
        caughtup shard-2 v1 schema s9 | ok; shard-2 active; shard-2 drifted
        accept users                  | ok; v2 -> accepting
        all reverted v2 schema s9     | ok; v2 -> accepted; shard-1 repaired; shard-2 repaired
        accept-node shard-1           | no change: it has the expected schema
        open shop/a                   | ok
        "#,
    );
}

#[test]
fn a_change_that_may_have_written_rows_since_the_backup_does_not_run_by_itself() {
    check(
        r#"
        cluster 1             | shard-1 v0
        submit first expand   | ok; v1 -> preparing
        submit raise backfill | ok
        recover shard-1       | ok
        caughtup shard-1 v0   | ok; shard-1 active
        pass v1               | ok; v1 -> settling; clients are told v1; v1 -> settled
        why                   | raise/backfill queued: raise: paused by admin (recovery): it may have run before the recovery; check the data, and cancel it if it has
        "#,
    );
}
