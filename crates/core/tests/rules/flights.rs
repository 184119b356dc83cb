//! Several steps in flight: which go side by side, and which wait.

use crate::table::check;

#[test]
fn a_step_settles_while_an_older_one_on_another_table_is_executed() {
    check(
        r#"
        cluster 2                                 | shard-1 v0, shard-2 v0
        submit fill backfill on users             | ok; v1 -> preparing
        all ready v1                              | ok; v1 -> executing
        submit quick expand more=expand on orders | ok; v2 -> preparing
        pass v2                                   | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        pass v3                                   | ok; v3 -> settling; clients are told v3; v3 -> settled
        settled                                   | 0, 2-3
        executed shard-1 v1                       | ok
        nodes                                     | shard-1 v3, shard-2 v0, 2-3
        why                                       | fill/backfill executing: shard-2: has not executed yet
        executed shard-2 v1                       | ok; v1 -> settling; clients are told v3; v1 -> settled
        settled                                   | 3
        "#,
    );
}

#[test]
fn a_failure_reverts_its_own_step_only() {
    check(
        r#"
        cluster 2                   | shard-1 v0, shard-2 v0
        submit one expand on users  | ok; v1 -> preparing
        submit two expand on orders | ok; v2 -> preparing
        all ready v1                | ok; v1 -> executing
        all ready v2                | ok; v2 -> executing
        executed shard-1 v1         | ok
        executed shard-1 v2         | ok
        failed shard-2 v1           | ok; v1 -> reverting
        executed shard-2 v2         | ok; v2 -> settling; clients are told v2; v2 -> settled
        reverted shard-1 v1         | ok
        nodes                       | shard-1 v0, 2, shard-2 v0, 2
        reverted shard-2 v1         | ok; v1 -> reverted
        nodes                       | shard-1 v2, shard-2 v2
        settled                     | 2
        "#,
    );
}

#[test]
fn steps_on_one_table_are_executed_one_after_the_other_and_prepared_again() {
    check(
        r#"
        cluster 2                        | shard-1 v0, shard-2 v0
        submit mail expand on users.mail | ok; v1 -> preparing
        submit name expand on users.name | ok; v2 -> preparing
        ready shard-1 v1                 | ok
        all ready v2                     | ok; v2 -> executing
        why mail                         | mail/expand preparing: name: is working on the same table: step expand is executing
        ready shard-2 v1                 | no: the report of node `shard-2` on version 1 is out of date: the step is not being prepared
        all executed v2                  | ok; v2 -> settling; clients are told v2; v2 -> settled
        why mail                         | mail/expand preparing: shard-1: has not reported whether it is ready; shard-2: has not reported whether it is ready
        pass v1                          | ok; v1 -> settling; clients are told v2; v1 -> settled
        "#,
    );
}

#[test]
fn a_table_that_is_only_read_is_taken_too() {
    check(
        r#"
        cluster 1                             | shard-1 v0
        submit fill backfill on log,~users.id | ok; v1 -> preparing
        all ready v1                          | ok; v1 -> executing
        submit key expand on orders,~users.id | ok; v2 -> preparing
        why key                               | key/expand preparing: fill: is working on the same table: step backfill is executing
        "#,
    );
}

#[test]
fn a_step_that_waits_for_an_old_client_does_not_take_its_table() {
    check(
        r#"
        cluster 1                           | shard-1 v0
        open shop/old                       | ok
        submit drop contract+ on users.mail | ok; v1 -> preparing
        all ready v1                        | ok
        submit add expand on users.name     | ok; v2 -> preparing
        pass v2                             | ok; v2 -> settled
        close shop/old                      | ok; session gone
        all ready v1                        | ok; v1 -> executing
        "#,
    );
}

#[test]
fn heavy_steps_wait_for_each_other_unless_paused_or_urgent() {
    check(
        r#"
        cluster 1                         | shard-1 v0
        submit one backfill on a          | ok; v1 -> preparing
        submit two backfill on b          | ok; v2 -> preparing
        all ready v1                      | ok; v1 -> executing
        all ready v2                      | ok
        why two                           | two/backfill preparing: one: is doing heavy work, too: step backfill is executing
        remedies two                      | two/backfill preparing: one: wait, or let this one pass: lockstep change pause one --reason ...
        submit three backfill on c urgent | ok; v3 -> preparing
        pass v3                           | ok; v3 -> settling; clients are told v3; v3 -> settled
        pause one                         | ok; v2 -> executing
        "#,
    );
}

#[test]
fn only_so_many_steps_are_executed_at_once() {
    check(
        r#"
        cluster 1            | shard-1 v0
        submit a expand on a | ok; v1 -> preparing
        submit b expand on b | ok; v2 -> preparing
        submit c expand on c | ok; v3 -> preparing
        submit d expand on d | ok; v4 -> preparing
        submit e expand on e | ok; v5 -> preparing
        submit f expand on f | ok; v6 -> preparing
        submit g expand on g | ok; v7 -> preparing
        submit h expand on h | ok; v8 -> preparing
        submit i expand on i | ok; v9 -> preparing
        all ready v1         | ok; v1 -> executing
        all ready v2         | ok; v2 -> executing
        all ready v3         | ok; v3 -> executing
        all ready v4         | ok; v4 -> executing
        all ready v5         | ok; v5 -> executing
        all ready v6         | ok; v6 -> executing
        all ready v7         | ok; v7 -> executing
        all ready v8         | ok; v8 -> executing
        all ready v9         | ok
        why i                | i/expand preparing: h: is one of the 8 changes that may run at once: step expand is executing
        all executed v1      | ok; v1 -> settling; clients are told v1; v1 -> settled; v9 -> executing
        "#,
    );
}

#[test]
fn an_urgent_change_does_not_pass_a_step_in_flight() {
    check(
        r#"
        cluster 1                         | shard-1 v0
        submit one expand on users        | ok; v1 -> preparing
        submit two expand on users urgent | ok
        why two                           | two/expand queued: one: runs first: step expand is preparing
        "#,
    );
}

#[test]
fn an_acknowledgement_covers_what_was_announced_up_to_it_and_nothing_later() {
    check(
        r#"
        cluster 1                                                 | shard-1 v0
        open shop/a                                               | ok
        submit a expand on a                                      | ok; v1 -> preparing
        submit b expand on b                                      | ok; v2 -> preparing
        submit c expand on c                                      | ok; v3 -> preparing
        all ready v1                                              | ok; v1 -> executing
        all ready v2                                              | ok; v2 -> executing
        all ready v3                                              | ok; v3 -> executing
        all executed v1                                           | ok; v1 -> settling; clients are told v1
        all executed v2                                           | ok; v2 -> settling; clients are told v2
        all executed v3                                           | ok; v3 -> settling; clients are told v3
        ack shop/a v2                                             | ok; v1 -> settled; v2 -> settled
        why                                                       | c/expand settling: shop/a: has not acknowledged version 3
        running                                                   | announced v3; spread 1; shop/a v2 owes
        cancel c                                                  | ok; v3 -> reverting; clients are told v2
        # The answer to the announcement before the cancellation.
        ack shop/a v3                                             | ok
        why                                                       | c/expand reverting: shop/a: has not acknowledged the revert of version 3; shard-1: has not reverted yet
        ack shop/a v2                                             | ok
        why                                                       | c/expand reverting: shard-1: has not reverted yet
        "#,
    );
}

#[test]
fn a_late_node_needs_what_has_settled_above_the_watermark() {
    check(
        r#"
        cluster 1                     | shard-1 v0
        submit fill backfill on users | ok; v1 -> preparing
        all ready v1                  | ok; v1 -> executing
        submit quick expand on orders | ok; v2 -> preparing
        pass v2                       | ok; v2 -> settling; clients are told v2; v2 -> settled
        join shard-2                  | ok
        caughtup shard-2 v0           | no: the report of node `shard-2` on version 0 is out of date: it lacks version 2
        caughtup shard-2 v0 and v2    | ok; shard-2 active
        why                           | fill/backfill executing: shard-1: has not executed yet; shard-2: has not executed yet
        "#,
    );
}

#[test]
fn a_rollback_names_all_changes_that_are_built_on_top() {
    check(
        r#"
        cluster 1                   | shard-1 v0
        submit one expand on a      | ok; v1 -> preparing
        pass v1                     | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit two expand on b,~a   | ok; v2 -> preparing
        pass v2                     | ok; v2 -> settling; clients are told v2; v2 -> settled
        submit other expand on d    | ok; v3 -> preparing
        pass v3                     | ok; v3 -> settling; clients are told v3; v3 -> settled
        submit three expand on c,~b | ok; v4 -> preparing
        pass v4                     | ok; v4 -> settling; clients are told v4; v4 -> settled
        rollback one                | no: change `one` cannot be rolled back: later changes are built on top of it: three, two; to roll them back, too: lockstep change rollback one --cascade --reason ...; if that is impossible, an administrator can force it: lockstep change rollback one --force --reason ...
        "#,
    );
}

#[test]
fn only_new_columns_pass_a_backfill_of_their_table() {
    check(
        r#"
        cluster 1                                        | shard-1 v0
        submit fill backfill on users.score              | ok; v1 -> preparing
        all ready v1                                     | ok; v1 -> executing
        pause fill                                       | ok
        submit note add=expand" key=expand on users.note | ok; v2 -> preparing
        pass v2                                          | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        resume fill                                      | ok
        why note                                         | note/key preparing: fill: is working on the same table: step backfill is executing
        executed shard-1 v1                              | ok; v1 -> settling; clients are told v2; v1 -> settled
        pass v3                                          | ok; v3 -> settling; clients are told v3; v3 -> settled
        "#,
    );
}
