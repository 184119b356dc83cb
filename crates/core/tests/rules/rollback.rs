//! Undoing what had settled: reverting steps that are versions of their own.

use crate::fleets::check_replay;
use crate::table::{World, check};

#[test]
fn settled_steps_are_undone_in_reverse_as_ordinary_versions() {
    check(
        r#"
        cluster 2                         | shard-1 v0, shard-2 v0
        open shop/a knows users           | ok
        submit users expand switch_reads+ | ok; v1 -> preparing
        pass v1                           | ok; v1 -> settled; v2 -> preparing
        pass v2                           | ok; v2 -> settled
        as client: rollback users         | no: client may not roll back change users: that needs the role operator, and it has the role client
        rollback users no-reason          | no: to roll back change users, give a reason: it goes into the audit log
        rollback users                    | ok; v3 -> preparing
        audit                             | operator: roll back change users [because] overrode []
        status users                      | reverting: expand settled v1, switch_reads settled v2, undo switch_reads in_flight v3, undo expand queued
        phase users                       | switch_reads
        pass v3                           | ok; v3 -> settled; v4 -> preparing
        phase users                       | expand
        status users                      | reverting: expand settled v1, switch_reads rolled_back v2, undo switch_reads settled v3, undo expand in_flight v4
        pass v4                           | ok; v4 -> settled
        status users                      | rolled_back: expand rolled_back v1, switch_reads rolled_back v2, undo switch_reads settled v3, undo expand settled v4
        nodes                             | shard-1 v4, shard-2 v4
        rollback users                    | no change: it was rolled back
        rollback nothing                  | no: there is no change named `nothing`; `lockstep change list` shows all
        "#,
    );
}

#[test]
fn the_undone_schema_must_be_the_one_from_before() {
    check(
        r#"
        cluster 1                     | shard-1 v0
        submit users expand           | ok; v1 -> preparing
        pass v1                       | ok; v1 -> settling; clients are told v1; v1 -> settled
        rollback users                | ok; v2 -> preparing
        all ready v2                  | ok; v2 -> executing
        executed shard-1 v2 schema s7 | ok; v2 -> reverting
        why                           | users/undo expand reverting: shard-1: has not reverted yet
        reverted shard-1 v2           | ok; v2 -> reverted
        status users                  | reverted: expand settled v1, undo expand reverted v2
        # It can be tried again.
        rollback users                | ok; v3 -> preparing
        pass v3                       | ok; v3 -> settling; clients are told v3; v3 -> settled
        status users                  | rolled_back: expand rolled_back v1, undo expand reverted v2, undo expand settled v3
        "#,
    );
}

#[test]
fn a_step_in_flight_is_reverted_first_and_the_rest_never_starts() {
    check(
        r#"
        cluster 1                             | shard-1 v0
        submit users expand backfill validate | ok; v1 -> preparing
        pass v1                               | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        all ready v2                          | ok; v2 -> executing
        rollback users                        | ok; v2 -> reverting
        status users                          | reverting: expand settled v1, backfill in_flight v2, validate cancelled, undo expand queued
        rollback users                        | no change: it is being rolled back
        all reverted v2                       | ok; v2 -> reverted; v3 -> preparing
        status users                          | reverting: expand settled v1, backfill reverted v2, validate cancelled, undo expand in_flight v3
        pass v3                               | ok; v3 -> settling; clients are told v3; v3 -> settled
        status users                          | rolled_back: expand rolled_back v1, backfill reverted v2, validate cancelled, undo expand settled v3
        "#,
    );
}

#[test]
fn a_step_that_is_preparing_gives_way_at_once() {
    check(
        r#"
        cluster 1                     | shard-1 v0
        submit users expand contract! | ok; v1 -> preparing
        pass v1                       | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        rollback users                | ok; v2 -> reverting; v2 -> reverted; v3 -> preparing
        pass v3                       | ok; v3 -> settling; clients are told v3; v3 -> settled
        status users                  | rolled_back: expand rolled_back v1, contract reverted v2, undo expand settled v3
        "#,
    );
}

#[test]
fn what_has_no_revert_cannot_be_rolled_back() {
    check(
        r#"
        cluster 1                     | shard-1 v0
        submit users expand contract! | ok; v1 -> preparing
        pass v1                       | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                       | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users                | no: change `users` cannot be rolled back: step contract has no revert; an administrator can revert the other steps: lockstep change rollback users --force --reason ...
        submit orders expand          | ok; v3 -> preparing
        rollback orders               | no: change `orders` cannot be rolled back: none of its steps has settled; lockstep change cancel orders --reason ... stops it
        "#,
    );
}

#[test]
fn a_contract_with_a_revert_can_be_rolled_back() {
    check(
        r#"
        cluster 1             | shard-1 v0
        submit users contract | ok; v1 -> preparing
        pass v1               | ok; v1 -> settling; clients are told v1; v1 -> settled
        rollback users        | ok; v2 -> preparing
        pass v2               | ok; v2 -> settling; clients are told v2; v2 -> settled
        status users          | rolled_back: contract rolled_back v1, undo contract settled v2
        phase users           | none
        "#,
    );
}

#[test]
fn a_change_under_another_one_stays() {
    check(
        r#"
        cluster 1            | shard-1 v0
        submit users expand  | ok; v1 -> preparing
        pass v1              | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit orders expand | ok; v2 -> preparing
        rollback users       | no: change `users` cannot be rolled back: later changes are built on top of it: orders; to roll them back, too: lockstep change rollback users --cascade --reason ...; if that is impossible, an administrator can force it: lockstep change rollback users --force --reason ...
        cancel orders        | ok; v2 -> reverting; v2 -> reverted
        rollback users       | ok; v3 -> preparing
        pass v3              | ok; v3 -> settling; clients are told v3; v3 -> settled
        "#,
    );
}

#[test]
fn the_one_on_top_goes_first() {
    check(
        r#"
        cluster 1            | shard-1 v0
        submit users expand  | ok; v1 -> preparing
        pass v1              | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit orders expand | ok; v2 -> preparing
        pass v2              | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users       | no: change `users` cannot be rolled back: later changes are built on top of it: orders; to roll them back, too: lockstep change rollback users --cascade --reason ...; if that is impossible, an administrator can force it: lockstep change rollback users --force --reason ...
        rollback orders      | ok; v3 -> preparing
        rollback users       | no: change `users` cannot be rolled back: later changes are built on top of it: orders; to roll them back, too: lockstep change rollback users --cascade --reason ...; if that is impossible, an administrator can force it: lockstep change rollback users --force --reason ...
        pass v3              | ok; v3 -> settling; clients are told v3; v3 -> settled
        rollback users       | ok; v4 -> preparing
        pass v4              | ok; v4 -> settling; clients are told v4; v4 -> settled
        status users         | rolled_back: expand rolled_back v1, undo expand settled v4
        nodes                | shard-1 v4
        "#,
    );
}

#[test]
fn a_rollback_can_be_cancelled_and_failed_and_tried_again() {
    check(
        r#"
        cluster 1                    | shard-1 v0
        submit users expand backfill | ok; v1 -> preparing
        pass v1                      | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                      | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users               | ok; v3 -> preparing
        cancel users                 | ok; v3 -> reverting; v3 -> reverted
        status users                 | reverted: expand settled v1, backfill settled v2, undo backfill reverted v3, undo expand cancelled
        rollback users               | ok; v4 -> preparing
        pass v4                      | ok; v4 -> settling; clients are told v4; v4 -> settled; v5 -> preparing
        all ready v5                 | ok; v5 -> executing
        failed shard-1 v5            | ok; v5 -> reverting
        reverted shard-1 v5          | ok; v5 -> reverted
        status users                 | reverted: expand settled v1, backfill rolled_back v2, undo backfill reverted v3, undo expand cancelled, undo backfill settled v4, undo expand reverted v5
        rollback users               | ok; v6 -> preparing
        pass v6                      | ok; v6 -> settling; clients are told v6; v6 -> settled
        status users                 | rolled_back: expand rolled_back v1, backfill rolled_back v2, undo backfill reverted v3, undo expand cancelled, undo backfill settled v4, undo expand reverted v5, undo expand settled v6
        "#,
    );
}

#[test]
fn a_rollback_that_drops_data_only_goes_forward_also_in_its_second_try() {
    check(
        r#"
        cluster 2                      | shard-1 v0, shard-2 v0
        submit users expand            | ok; v1 -> preparing
        pass v1                        | ok; v1 -> settling; clients are told v1; v1 -> settled
        rollback users dropping expand | ok; v2 -> preparing
        cancel users                   | ok; v2 -> reverting; v2 -> reverted
        retry users                    | ok; v3 -> preparing
        all ready v3                   | ok; v3 -> executing
        executed shard-1 v3            | ok
        failed shard-2 v3              | ok
        cancel users                   | no: cannot cancel change users: its step in flight has no revert: once it has settled, lockstep change pause users --reason ... stops the rest; if it cannot be executed: lockstep change accept users --reason ...
        executed shard-2 v3            | ok; v3 -> settling; clients are told v3; v3 -> settled
        status users                   | rolled_back: expand rolled_back v1, undo expand reverted v2, undo expand settled v3
        "#,
    );
}

#[test]
fn the_second_try_of_a_rollback_keeps_data_like_the_first() {
    let mut world = World::default();
    for line in [
        "cluster 1",
        "submit users expand",
        "pass v1",
        "rollback users keeping expand",
        "cancel users",
        "retry users",
    ] {
        world.run(line);
    }
    let [planned, first, second] = &world.state.change_named("users").unwrap().steps[..] else { panic!() };
    assert_ne!(Some(&first.step.forward), planned.step.revert.as_ref());
    assert_eq!((&second.step.forward, &second.step.revert), (&first.step.forward, &None));
    check_replay("kept-data-19.json", &world);
}

#[test]
fn a_client_that_needs_the_change_holds_its_rollback() {
    check(
        r#"
        cluster 1                   | shard-1 v0
        submit users expand         | ok; v1 -> preparing
        pass v1                     | ok; v1 -> settling; clients are told v1; v1 -> settled
        open shop/new needs users   | ok
        rollback users              | ok; v2 -> preparing
        all ready v2                | ok
        why                         | users/undo expand preparing: shop/new: cannot go on: it needs change users to be in effect
        open shop/newer needs users | ok
        evict shop/new force        | ok; session gone
        close shop/newer            | ok; session gone; v2 -> executing
        all executed v2             | ok; v2 -> settling; clients are told v2; v2 -> settled
        "#,
    );
}

#[test]
fn what_was_done_to_other_tables_since_is_no_reason_to_keep_a_change() {
    check(
        r#"
        cluster 1                                   | shard-1 v0
        submit town expand backfill on addresses    | ok; v1 -> preparing
        pass v1                                     | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        cancel town                                 | ok; v2 -> reverting; v2 -> reverted
        submit phone expand on customers            | ok; v3 -> preparing
        pass v3                                     | ok; v3 -> settling; clients are told v3; v3 -> settled
        rollback town                               | ok; v4 -> preparing
        pass v4                                     | ok; v4 -> settling; clients are told v4; v4 -> settled
        status town                                 | rolled_back: expand rolled_back v1, backfill reverted v2, undo expand settled v4
        retry town                                  | ok; v5 -> preparing
        pass v5                                     | ok; v5 -> settling; clients are told v5; v5 -> settled; v6 -> preparing
        cancel town                                 | ok; v6 -> reverting; v6 -> reverted
        submit street expand on addresses,customers | ok; v7 -> preparing
        pass v7                                     | ok; v7 -> settling; clients are told v7; v7 -> settled
        rollback town                               | no: change `town` cannot be rolled back: later changes are built on top of it: street; to roll them back, too: lockstep change rollback town --cascade --reason ...; if that is impossible, an administrator can force it: lockstep change rollback town --force --reason ...
        "#,
    );
}

#[test]
fn scaffolding_is_undone_when_a_change_fails_before_clients_use_it() {
    check(
        r#"
        cluster 1            | shard-1 v0
        submit users expand copy=expand^ backfill^ validate^ switch_reads contract | ok; v1 -> preparing
        pass v1              | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2              | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        pass v3              | ok; v3 -> settling; clients are told v3; v3 -> settled; v4 -> preparing
        all ready v4         | ok; v4 -> executing
        failed shard-1 v4    | ok; v4 -> reverting
        all reverted v4      | ok; v4 -> reverted; v5 -> preparing
        status users         | reverting: expand settled v1, copy settled v2, backfill settled v3, validate reverted v4, switch_reads cancelled, contract cancelled, undo backfill in_flight v5, undo copy queued
        # Once is enough.
        cancel users         | no change: it is being rolled back
        why                  | users/undo backfill preparing: shard-1: has not reported whether it is ready
        pass v5              | ok; v5 -> settling; clients are told v5; v5 -> settled; v6 -> preparing
        pass v6              | ok; v6 -> settling; clients are told v6; v6 -> settled
        status users         | reverted: expand settled v1, copy rolled_back v2, backfill rolled_back v3, validate reverted v4, switch_reads cancelled, contract cancelled, undo backfill settled v5, undo copy settled v6
        submit orders expand | ok; v7 -> preparing
        pass v7              | ok; v7 -> settling; clients are told v7; v7 -> settled
        # What the application can use stays, and others may have been built on it.
        retry users          | no: cannot retry change users: change orders has been built on top of its settled steps; submit the rest as a new change
        "#,
    );
}

#[test]
fn scaffolding_is_undone_when_a_change_is_cancelled_between_two_steps() {
    check(
        r#"
        cluster 1                                     | shard-1 v0
        submit users copy=expand^ backfill?^ contract | ok; v1 -> preparing
        pass v1                                       | ok; v1 -> settling; clients are told v1; v1 -> settled
        cancel users                                  | ok; v2 -> preparing
        cancel users                                  | no change: it is being rolled back
        pass v2                                       | ok; v2 -> settling; clients are told v2; v2 -> settled
        status users                                  | cancelled: copy rolled_back v1, backfill cancelled, contract cancelled, undo copy settled v2
        retry users                                   | ok; v3 -> preparing
        "#,
    );
}

#[test]
fn an_ordered_rollback_of_nothing_but_scaffolding_ends_as_rolled_back() {
    check(
        r#"
        cluster 1                           | shard-1 v0
        subscribe all                       | ok
        submit users copy=expand^ backfill^ | ok; v1 -> preparing
        pass v1                             | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        rollback users                      | ok; v2 -> reverting; v2 -> reverted; v3 -> preparing
        pass v3                             | ok; v3 -> settling; clients are told v3; v3 -> settled
        status users                        | rolled_back: copy rolled_back v1, backfill reverted v2, undo copy settled v3
        # The order does not carry over to the next try.
        retry users                         | ok; v4 -> preparing
        pass v4                             | ok; v4 -> settling; clients are told v4; v4 -> settled; v5 -> preparing
        cancel users                        | ok; v5 -> reverting; v5 -> reverted; v6 -> preparing
        pass v6                             | ok; v6 -> settling; clients are told v6; v6 -> settled
        outbox                              | 1 users rolled_back 0..3; 2 users reverted 3..6
        "#,
    );
}

#[test]
fn scaffolding_in_use_stays() {
    check(
        r#"
        cluster 1                                        | shard-1 v0
        submit users copy=expand^ switch_reads contract? | ok; v1 -> preparing
        pass v1                                          | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                                          | ok; v2 -> settling; clients are told v2; v2 -> settled
        cancel users                                     | ok
        status users                                     | cancelled: copy settled v1, switch_reads settled v2, contract cancelled
        submit orders expand                             | ok; v3 -> preparing
        pass v3                                          | ok; v3 -> settling; clients are told v3; v3 -> settled
        # What is left takes away what the change had replaced: nobody has built on that.
        retry users                                      | ok
        status users                                     | awaiting_approval: copy settled v1, switch_reads settled v2, contract cancelled, contract awaiting_approval
        "#,
    );
}

#[test]
fn scaffolding_that_could_not_be_undone_is_what_is_tried_again() {
    check(
        r#"
        cluster 1                                  | shard-1 v0
        submit users expand copy=expand^ backfill^ | ok; v1 -> preparing
        pass v1                                    | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                                    | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        all ready v3                               | ok; v3 -> executing
        failed shard-1 v3                          | ok; v3 -> reverting
        all reverted v3                            | ok; v3 -> reverted; v4 -> preparing
        all ready v4                               | ok; v4 -> executing
        failed shard-1 v4                          | ok; v4 -> reverting
        all reverted v4                            | ok; v4 -> reverted
        status users                               | reverted: expand settled v1, copy settled v2, backfill reverted v3, undo copy reverted v4
        retry users                                | ok; v5 -> preparing
        pass v5                                    | ok; v5 -> settling; clients are told v5; v5 -> settled
        status users                               | reverted: expand settled v1, copy rolled_back v2, backfill reverted v3, undo copy reverted v4, undo copy settled v5
        "#,
    );
}

#[test]
fn not_even_force_goes_back_past_a_point_of_no_return() {
    check(
        r#"
        cluster 1                                     | shard-1 v0
        submit users expand^ swap=contract!$ contract | ok; v1 -> preparing
        pass v1                                       | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                                       | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        rollback users                                | no: change `users` cannot be rolled back: there is no way back from step swap, not even by force; let the change finish (if it has stopped: lockstep change retry users), then submit a new change to reverse it
        rollback users force                          | no: change `users` cannot be rolled back: there is no way back from step swap, not even by force; let the change finish (if it has stopped: lockstep change retry users), then submit a new change to reverse it
        pass v3                                       | ok; v3 -> settling; clients are told v3; v3 -> settled
        rollback users force                          | no: change `users` cannot be rolled back: there is no way back from step swap, not even by force; let the change finish (if it has stopped: lockstep change retry users), then submit a new change to reverse it
        "#,
    );
}

#[test]
fn an_administrator_undoes_what_can_be_undone() {
    check(
        r#"
        cluster 1                         | shard-1 v0
        submit users expand contract!     | ok; v1 -> preparing
        pass v1                           | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                           | ok; v2 -> settling; clients are told v2; v2 -> settled
        submit orders expand!             | ok; v3 -> preparing
        pass v3                           | ok; v3 -> settling; clients are told v3; v3 -> settled
        rollback users                    | no: change `users` cannot be rolled back: later changes are built on top of it: orders; to roll them back, too: lockstep change rollback users --cascade --reason ...; if that is impossible, an administrator can force it: lockstep change rollback users --force --reason ...
        as operator: rollback users force | no: operator may not roll back change users by force: that needs the role admin, and it has the role operator
        rollback users force              | ok; v4 -> preparing
        audit                             | admin: roll back change users by force [because] overrode [later changes are built on top of it: orders, step contract has no revert]
        pass v4                           | ok; v4 -> settling; clients are told v4; v4 -> settled
        status users                      | rolled_back: expand rolled_back v1, contract settled v2, undo expand settled v4
        rollback users force              | no change: it was rolled back
        rollback orders force             | no: change `orders` cannot be rolled back: none of its steps has a revert; to reverse it, submit a new change
        "#,
    );
}

#[test]
fn a_rollback_passes_a_step_that_stays() {
    check(
        r#"
        cluster 1                               | shard-1 v0
        submit users label=expand# switch_reads | ok; v1 -> preparing
        pass v1                                 | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                                 | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users                          | ok; v3 -> preparing
        pass v3                                 | ok; v3 -> settling; clients are told v3; v3 -> settled; v4 -> preparing
        all ready v4                            | ok; v4 -> executing
        executed shard-1 v4 schema s1           | ok; v4 -> settling; clients are told v4; v4 -> settled
        status users                            | rolled_back: label rolled_back v1, switch_reads rolled_back v2, undo switch_reads settled v3, keep label settled v4
        nodes                                   | shard-1 v4
        "#,
    );
}

#[test]
fn steps_that_stay_together_are_passed_by_a_rollback() {
    check(
        r#"
        cluster 1                             | shard-1 v0
        submit users add=expand: swap=expand: | ok; v1 -> preparing
        pass v1                               | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                               | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users                        | ok; v3 -> preparing
        all ready v3                          | ok; v3 -> executing
        executed shard-1 v3 schema s2         | ok; v3 -> settling; clients are told v3; v3 -> settled; v4 -> preparing
        all ready v4                          | ok; v4 -> executing
        executed shard-1 v4 schema s2         | ok; v4 -> settling; clients are told v4; v4 -> settled
        status users                          | rolled_back: add rolled_back v1, swap rolled_back v2, keep swap settled v3, keep add settled v4
        # The next attempt runs neither again, so it must not change the schema.
        retry users                           | ok; v5 -> preparing
        all ready v5                          | ok; v5 -> executing
        executed shard-1 v5 schema s9         | ok; shard-1 drifted
        "#,
    );
}

#[test]
fn steps_that_stay_together_are_reverted_until_all_have_settled() {
    check(
        r#"
        cluster 1                             | shard-1 v0
        submit users add=expand: swap=expand: | ok; v1 -> preparing
        pass v1                               | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        rollback users                        | ok; v2 -> reverting; v2 -> reverted; v3 -> preparing
        status users                          | reverting: add settled v1, swap reverted v2, undo add in_flight v3
        "#,
    );
}
