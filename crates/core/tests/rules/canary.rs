//! A step runs on one node first, and soaks there.

use crate::table::check;

#[test]
fn the_others_follow_a_canary_that_does_as_well_as_they_do() {
    check(
        r#"
        cluster 3                                       | shard-1 v0, shard-2 v0, shard-3 v0
        submit bad expand canary shard-9                | no: change `bad` is not valid: its canary shard-9 is not a primary node; `lockstep node list` shows all
        submit users expand switch_reads canary shard-2 | ok; v1 -> preparing
        all ready v1                                    | ok; v1 -> executing
        why                                             | users/expand executing: shard-2: has not executed yet
        observed shard-1 v1                             | no: the report of node `shard-1` on version 1 is out of date: the step is not soaking
        executed shard-2 v1                             | ok
        observed shard-1 v1 probe_p99 300000            | ok
        why                                             | users/expand executing: shard-2: is the canary: the step soaks for 1 min; shard-3: is compared with the canary: the step soaks for 1 min
        observed shard-2 v1 probe_p99 500000 failures 2 | ok
        observed shard-3 v1 probe_p99 300000            | ok
        why                                             | users/expand executing: shard-1: has not executed yet; shard-3: has not executed yet
        all executed v1                                 | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        # A switch writes nothing.
        all ready v2                                    | ok; v2 -> executing
        why                                             | users/switch_reads executing: shard-1: has not executed yet; shard-2: has not executed yet; shard-3: has not executed yet
        "#,
    );
}

#[test]
fn a_canary_that_does_worse_reverts_the_step() {
    check(
        r#"
        cluster 2                           | shard-1 v0, shard-2 v0
        submit users expand canary shard-1  | ok; v1 -> preparing
        all ready v1                        | ok; v1 -> executing
        executed shard-1 v1                 | ok
        observed shard-2 v1 probe_p99 1000  | ok
        observed shard-1 v1 probe_p99 90000 | ok; v1 -> reverting
        all reverted v1                     | ok; v1 -> reverted
        reasons users                       | expand: on shard-1, probe_p99 of the canary was 90 ms, over its threshold of 22 ms
        "#,
    );
}

#[test]
fn a_canary_whose_probe_fails_pauses_the_change_if_that_was_chosen() {
    check(
        r#"
        cluster 2                                 | shard-1 v0, shard-2 v0
        submit users expand canary shard-1 pauses | ok; v1 -> preparing
        all ready v1                              | ok; v1 -> executing
        executed shard-1 v1                       | ok
        observed shard-2 v1                       | ok
        observed shard-1 v1 failures 9            | ok
        why                                       | users/expand executing: users: paused by agent (canary): on shard-1, client_failures of the canary's probe was 9, over its threshold of 2; shard-2: has not executed yet
        resume users hold canary                  | ok
        executed shard-2 v1                       | ok; v1 -> settling; clients are told v1; v1 -> settled
        "#,
    );
}

#[test]
fn a_canary_that_is_removed_has_proved_nothing() {
    check(
        r#"
        cluster 3                          | shard-1 v0, shard-2 v0, shard-3 v0
        submit users expand canary shard-1 | ok; v1 -> preparing
        all ready v1                       | ok; v1 -> executing
        executed shard-1 v1                | ok
        remove shard-1 force               | ok; shard-1 removed
        why                                | users/expand executing: shard-2: has not executed yet
        "#,
    );
}

#[test]
fn an_operator_can_end_a_soak() {
    check(
        r#"
        cluster 2                          | shard-1 v0, shard-2 v0
        submit users expand canary shard-1 | ok; v1 -> preparing
        all ready v1                       | ok; v1 -> executing
        executed shard-1 v1                | ok
        remedies                           | users/expand executing: shard-1: wait, or skip the wait: lockstep change approve users --step 'expand' --now --reason ...; shard-2: wait, or skip the wait: lockstep change approve users --step 'expand' --now --reason ...
        approve users step expand now      | ok
        audit                              | operator: skip the canary of version 1 of change users [because] overrode [shard-1 (is the canary: the step soaks for 1 min), shard-2 (is compared with the canary: the step soaks for 1 min)]
        why                                | users/expand executing: shard-2: has not executed yet
        "#,
    );
}
