//! A change that only waits lets others pass that have nothing to do with it.

use crate::table::check;

#[test]
fn a_change_on_other_tables_passes_one_that_waits_for_a_person() {
    check(
        r#"
        cluster 1                               | shard-1 v0
        submit users expand contract? on users  | ok; v1 -> preparing
        pass v1                                 | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit orders expand backfill on orders | ok; v2 -> preparing
        status users                            | awaiting_approval: expand settled v1, contract awaiting_approval
        why                                     | orders/expand preparing: shard-1: has not reported whether it is ready // users/contract awaiting_approval: users: step `contract` needs approval: it removes the old column or table; no release or session is known, so nobody can say whether an application still uses it
        why users                               | users/contract awaiting_approval: users: step `contract` needs approval: it removes the old column or table; no release or session is known, so nobody can say whether an application still uses it
        approve users                           | ok; v3 -> preparing
        why users                               | users/contract preparing: shard-1: has not reported whether it is ready
        pass v2                                 | ok; v2 -> settling; clients are told v2; v2 -> settled; v4 -> preparing
        status users                            | running: expand settled v1, contract in_flight v3
        pass v3                                 | ok; v3 -> settling; clients are told v3; v3 -> settled
        pass v4                                 | ok; v4 -> settling; clients are told v4; v4 -> settled
        status orders                           | settled: expand settled v2, backfill settled v4
        "#,
    );
}

#[test]
fn one_that_is_paused_or_keeps_the_old_form_is_passed_too() {
    check(
        r#"
        cluster 1                                                | shard-1 v0
        submit users switch_reads contract retention 60 on users | ok; v1 -> preparing
        pass v1                                                  | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit orders expand more=expand on orders               | ok; v2 -> preparing
        pause orders                                             | ok
        all ready v2                                             | ok
        resume orders                                            | ok; v2 -> executing
        pause orders                                             | ok
        all executed v2                                          | ok; v2 -> settling; clients are told v2; v2 -> settled
        why                                                      | users/contract queued: users: the old column or table is kept for 1 min after clients stop using it // orders/more queued: orders: paused by operator (operator): because
        remedies                                                 | users/contract queued: users: wait, or skip the wait: lockstep change approve users --now --reason ... // orders/more queued: orders: lockstep change resume orders
        why users                                                | users/contract queued: users: the old column or table is kept for 1 min after clients stop using it
        why orders                                               | orders/more queued: orders: paused by operator (operator): because
        submit items expand on items                             | ok; v3 -> preparing
        pass v3                                                  | ok; v3 -> settling; clients are told v3; v3 -> settled
        wait 60                                                  | 
        wake                                                     | ok; v4 -> preparing
        status users                                             | running: switch_reads settled v1, contract in_flight v4
        "#,
    );
}

#[test]
fn what_has_something_in_common_or_is_not_known_waits_and_lets_nobody_pass() {
    check(
        r#"
        cluster 1                          | shard-1 v0
        submit users expand? on users      | ok
        submit both expand on orders,users | ok
        submit orders expand on orders     | ok
        why                                | users/expand awaiting_approval: users: step `expand` needs approval: the plan requires it // both/expand queued: users: runs first: step expand is awaiting approval // orders/expand queued: both: runs first: step expand is queued
        why both                           | both/expand queued: users: runs first: step expand is awaiting approval
        why orders                         | orders/expand queued: both: runs first: step expand is queued
        submit items expand on items       | ok; v1 -> preparing
        pass v1                            | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit view expand                 | ok
        submit late expand on late         | ok
        why view                           | view/expand queued: users: runs first: step expand is awaiting approval
        why late                           | late/expand queued: view: runs first: step expand is queued
        approve users                      | ok; v2 -> preparing
        pass v2                            | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        pass v3                            | ok; v3 -> settling; clients are told v3; v3 -> settled; v4 -> preparing
        pass v4                            | ok; v4 -> settling; clients are told v4; v4 -> settled; v5 -> preparing
        pass v5                            | ok; v5 -> settling; clients are told v5; v5 -> settled; v6 -> preparing
        pass v6                            | ok; v6 -> settling; clients are told v6; v6 -> settled
        why                                | nothing to do
        "#,
    );
}

#[test]
fn changes_that_passed_each_other_are_rolled_back_in_any_order() {
    check(
        r#"
        cluster 2                                    | shard-1 v0, shard-2 v0
        submit users expand contract? on users       | ok; v1 -> preparing
        pass v1                                      | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit orders expand? more=expand? on orders | ok
        approve orders                               | ok; v2 -> preparing
        pass v2                                      | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users                               | ok; v3 -> preparing
        all ready v3                                 | ok; v3 -> executing
        executed shard-1 v3                          | ok
        executed shard-2 v3                          | ok; v3 -> settling; clients are told v3; v3 -> settled
        status users                                 | rolled_back: expand rolled_back v1, contract cancelled, undo expand settled v3
        why                                          | orders/more awaiting_approval: orders: step `more` needs approval: the plan requires it
        rollback orders                              | ok; v4 -> preparing
        all ready v4                                 | ok; v4 -> executing
        executed shard-1 v4                          | ok
        executed shard-2 v4                          | ok; v4 -> settling; clients are told v4; v4 -> settled
        status orders                                | rolled_back: expand rolled_back v2, more cancelled, undo expand settled v4
        "#,
    );
}

#[test]
fn a_change_that_failed_is_tried_again_after_others_passed_it() {
    check(
        r#"
        cluster 1                                 | shard-1 v0
        submit users expand more=expand? on users | ok; v1 -> preparing
        pass v1                                   | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit orders expand on orders            | ok; v2 -> preparing
        pass v2                                   | ok; v2 -> settling; clients are told v2; v2 -> settled
        cancel users                              | ok
        retry users                               | ok
        why users                                 | users/more awaiting_approval: users: step `more` needs approval: the plan requires it
        submit view expand                        | ok
        why view                                  | view/expand queued: users: runs first: step more is awaiting approval
        approve users                             | ok; v3 -> preparing
        pass v3                                   | ok; v3 -> settling; clients are told v3; v3 -> settled; v4 -> preparing
        pass v4                                   | ok; v4 -> settling; clients are told v4; v4 -> settled
        rollback users                            | no: change `users` cannot be rolled back: later changes are built on top of it: view; to roll them back, too: lockstep change rollback users --cascade --reason ...; if that is impossible, an administrator can force it: lockstep change rollback users --force --reason ...
        "#,
    );
}

#[test]
fn an_urgent_change_begins_before_those_that_have_not_begun() {
    check(
        r#"
        cluster 1                               | shard-1 v0
        submit first expand? more=expand on a   | ok
        submit second expand on a               | ok
        submit third expand on a urgent         | ok; v1 -> preparing
        pass v1                                 | ok; v1 -> settling; clients are told v1; v1 -> settled
        why first                               | first/expand awaiting_approval: first: step `expand` needs approval: the plan requires it
        approve first                           | ok; v2 -> preparing
        submit fourth expand on a urgent        | ok
        # What has begun is finished first.
        pass v2                                 | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        status first                            | running: expand settled v2, more in_flight v3
        pass v3                                 | ok; v3 -> settling; clients are told v3; v3 -> settled; v4 -> preparing
        status fourth                           | running: expand in_flight v4
        "#,
    );
}
