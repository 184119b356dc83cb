//! Retention: the old column or table is kept for a while after clients have left it.

use crate::table::check;

#[test]
fn a_contract_waits_until_the_old_form_has_been_kept_long_enough() {
    check(
        r#"
        cluster 1       | shard-1 v0
        submit users expand switch_reads contract? retention 600 deadline 60 | ok; v1 -> preparing
        pass v1         | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2         | ok; v2 -> settling; clients are told v2; v2 -> settled
        why             | users/contract awaiting_approval: users: step `contract` needs approval: it removes the old column or table; no release or session is known, so nobody can say whether an application still uses it; users: the old column or table is kept for 10 min after clients stop using it
        remedies        | users/contract awaiting_approval: users: lockstep change approve users; users: wait, or skip the wait: lockstep change approve users --now --reason ...
        approve users   | ok
        why             | users/contract awaiting_approval: users: the old column or table is kept for 10 min after clients stop using it
        remedies        | users/contract awaiting_approval: users: wait, or skip the wait: lockstep change approve users --now --reason ...
        as client: wake | no: client may not report that a timer is due: that needs the role agent, and it has the role client
        wake            | no: no timer is due
        wait 590        | 
        ages            | awaiting_approval 599 s: users 599 s
        wake            | ok; v3 -> preparing
        wait 10         | 
        wake            | no: no timer is due
        wake            | no: no timer is due
        "#,
    );
}

#[test]
fn any_command_that_comes_late_enough_moves_it() {
    check(
        r#"
        cluster 1                                      | shard-1 v0
        submit users switch_reads contract retention 5 | ok; v1 -> preparing
        pass v1                                        | ok; v1 -> settling; clients are told v1; v1 -> settled
        wait 10                                        | 
        submit orders expand                           | ok; v2 -> preparing
        status users                                   | running: switch_reads settled v1, contract in_flight v2
        "#,
    );
}

#[test]
fn an_operator_with_a_reason_passes_it_early() {
    check(
        r#"
        cluster 1                                            | shard-1 v0
        submit users switch_writes+ contract? retention 7200 | ok; v1 -> preparing
        pass v1                                              | ok; v1 -> settling; clients are told v1; v1 -> settled
        approve users now no-reason                          | no: to approve a step of change users before its time, give a reason: it goes into the audit log
        approve users                                        | ok
        approve users now                                    | ok; v2 -> preparing
        audit                                                | operator: approve step contract of change users before its time [because] overrode [the old column or table is kept for 2 h after clients stop using it]
        approve users now                                    | no change: step contract was approved by operator
        status users                                         | running: switch_writes settled v1, contract in_flight v2
        "#,
    );
}

#[test]
fn a_contract_without_approval_can_be_hurried_too() {
    check(
        r#"
        cluster 1                                       | shard-1 v0
        submit users switch_reads contract retention 90 | ok; v1 -> preparing
        pass v1                                         | ok; v1 -> settling; clients are told v1; v1 -> settled
        why                                             | users/contract queued: users: the old column or table is kept for 90 s after clients stop using it
        approve users                                   | no change: none of its steps needs an approval
        approve users now                               | ok; v2 -> preparing
        "#,
    );
}

#[test]
fn where_no_client_had_to_leave_anything_nothing_is_kept() {
    check(
        r#"
        cluster 1                           | shard-1 v0
        submit users contract retention 600 | ok; v1 -> preparing
        "#,
    );
}

/// Or the leader would say it again each second for as long as somebody else is waited for.
#[test]
fn a_time_that_has_come_is_not_named_beside_others() {
    check(
        r#"
        cluster 1                                       | shard-1 v0
        submit users switch_reads contract? retention 5 | ok; v1 -> preparing
        pass v1                                         | ok; v1 -> settling; clients are told v1; v1 -> settled
        why                                             | users/contract awaiting_approval: users: step `contract` needs approval: it removes the old column or table; no release or session is known, so nobody can say whether an application still uses it; users: the old column or table is kept for 5 s after clients stop using it
        wait 10                                         | 
        wake                                            | ok
        why                                             | users/contract awaiting_approval: users: step `contract` needs approval: it removes the old column or table; no release or session is known, so nobody can say whether an application still uses it
        approve users                                   | ok; v2 -> preparing
        "#,
    );
}

#[test]
fn what_comes_back_at_once_waits_for_clients_only() {
    check(
        r#"
        cluster 1                                                                    | shard-1 v0
        open shop/new                                                                | ok
        submit users switch_writes no_default=contract* drop=contract retention 7200 | ok; v1 -> preparing
        pass v1                                                                      | ok; v1 -> settled; v2 -> preparing
        pass v2                                                                      | ok; v2 -> settled
        why                                                                          | users/drop queued: users: the old column or table is kept for 2 h after clients stop using it
        # Without a session, nobody knows whether an application needs it.
        close shop/new                                                               | ok; session gone
        submit orders switch_writes no_default=contract* retention 7200 on orders    | ok
        "#,
    );
}

#[test]
fn a_step_that_skips_the_retention_waits_for_clients_only() {
    check(
        r#"
        cluster 1                                                              | shard-1 v0
        open shop/new                                                          | ok
        submit users switch_writes swap=contract. drop=contract retention 7200 | ok; v1 -> preparing
        pass v1                                                                | ok; v1 -> settled; v2 -> preparing
        pass v2                                                                | ok; v2 -> settled
        why                                                                    | users/drop queued: users: the old column or table is kept for 2 h after clients stop using it
        "#,
    );
}

#[test]
fn housekeeping_waits_from_the_step_that_hides() {
    check(
        r#"
        cluster 1 | shard-1 v0
        submit users switch_reads hide=contract index=contract% drop=contract% retention 600 | ok; v1 -> preparing
        pass v1   | ok; v1 -> settling; clients are told v1; v1 -> settled
        wait 700  | 
        wake      | ok; v2 -> preparing
        pass v2   | ok; v2 -> settling; clients are told v2; v2 -> settled
        why       | users/index queued: users: the old column or table is hidden, and kept for 10 min in case of a rollback
        wake      | no: no timer is due
        wait 700  | 
        wake      | ok; v3 -> preparing
        pass v3   | ok; v3 -> settling; clients are told v3; v3 -> settled; v4 -> preparing
        "#,
    );
}
