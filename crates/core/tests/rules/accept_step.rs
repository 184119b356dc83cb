//! Accepting what there is of a step that can be neither executed nor reverted.

use crate::table::check;

#[test]
fn a_revert_that_cannot_succeed_has_a_way_out() {
    check(
        r#"
        cluster 2                    | shard-1 v0, shard-2 v0
        submit users expand backfill | ok; v1 -> preparing
        submit orders expand         | ok
        all ready v1                 | ok; v1 -> executing
        failed shard-1 v1            | ok; v1 -> reverting
        all stuck v1                 | ok
        why                          | users/expand reverting: shard-1: cannot revert, retrying: disk full; shard-2: cannot revert, retrying: disk full // orders/expand queued: users: runs first: step expand is reverting
        remedies                     | users/expand reverting: shard-1: fix what it names; if it cannot be fixed: lockstep change accept users --reason ... (ends the step and leaves every database as it is); shard-2: fix what it names; if it cannot be fixed: lockstep change accept users --reason ... (ends the step and leaves every database as it is) // orders/expand queued: users: lockstep change show users
        cancel users                 | ok
        as client: accept users      | no: client may not accept change users as it is: that needs the role operator, and it has the role client
        accept users no-reason       | no: to accept change users as it is, give a reason: it goes into the audit log
        accept users                 | ok; v1 -> accepting
        audit                        | operator: accept change users as it is [because] overrode [shard-1 (cannot revert, retrying: disk full), shard-2 (cannot revert, retrying: disk full)]
        accept users                 | no change: it is being accepted as it is by operator: because
        why                          | users/expand accepting: shard-1: has not written its ledger yet; shard-2: has not written its ledger yet // orders/expand queued: users: runs first: step expand is accepting
        status users                 | reverting: expand in_flight v1, backfill cancelled
        stuck shard-1 v1             | ok
        why                          | users/expand accepting: shard-1: cannot write its ledger, retrying: disk full; shard-2: has not written its ledger yet // orders/expand queued: users: runs first: step expand is accepting
        all reverted v1              | ok; v1 -> accepted; v2 -> preparing
        status users                 | accepted: expand accepted v1, backfill cancelled
        all ready v2                 | ok; v2 -> executing
        all executed v2              | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users               | no: change `users` cannot be rolled back: step expand was accepted as it is by operator: because; to reverse it, submit a new change
        retry users                  | no: cannot retry change users: step expand was accepted as it is by operator: because; submit the rest as a new change
        status orders                | settled: expand settled v2
        "#,
    );
}

#[test]
fn a_step_without_a_revert_that_cannot_be_executed_has_a_way_out() {
    check(
        r#"
        cluster 2                     | shard-1 v0, shard-2 v0
        submit users contract! expand | ok; v1 -> preparing
        all ready v1                  | ok; v1 -> executing
        all failed v1                 | ok
        accept users                  | ok; v1 -> accepting
        all reverted v1               | ok; v1 -> accepted
        nodes                         | shard-1 v0, shard-2 v0
        status users                  | accepted: contract accepted v1, expand cancelled
        why                           | nothing to do
        "#,
    );
}

#[test]
fn nodes_that_are_left_with_different_schemas_are_quarantined() {
    check(
        r#"
        cluster 3                               | shard-1 v0, shard-2 v0, shard-3 v0
        submit users contract!+                 | ok; v1 -> preparing
        all ready v1                            | ok; v1 -> executing
        executed shard-1 v1 schema s1           | ok
        failed shard-2 v1                       | ok
        accept users                            | ok; v1 -> accepting
        reverted shard-1 v1 schema s1           | ok; shard-1 drifted
        reverted shard-2 v1 schema s0           | ok
        reverted shard-3 v1 schema half         | ok; shard-3 drifted; v1 -> accepted
        nodes                                   | shard-1 v0 (drift), shard-2 v0, shard-3 v0 (drift)
        submit orders expand                    | ok
        why                                     | orders/expand queued: shard-1: drift in users; shard-3: drift in users
        # The old column may be gone on a node.
        open shop/a                             | no: client shop/a cannot run: it is not compatible with change users
        accept-node shard-1                     | no: cannot accept the schema of node shard-1: the definition of users is not the same on shard-2, shard-3; make the same change there (agents look once a minute), or undo it on shard-1 (lockstep node repair shard-1)
        drift shard-3 schema s0                 | ok; shard-3 repaired
        open shop/a                             | no: client shop/a cannot run: it is not compatible with change users
        drift shard-1 schema s0                 | ok; shard-1 repaired; v2 -> preparing
        open shop/a                             | ok
        "#,
    );
}

#[test]
fn what_all_nodes_have_alike_is_what_the_version_gives_from_then_on() {
    check(
        r#"
        cluster 2                     | shard-1 v0, shard-2 v0
        submit users expand           | ok; v1 -> preparing
        all ready v1                  | ok; v1 -> executing
        all executed v1 schema s1     | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit mails contract!+       | ok; v2 -> preparing
        all ready v2                  | ok; v2 -> executing
        executed shard-1 v2 schema s2 | ok
        failed shard-2 v2             | ok
        accept mails                  | ok; v2 -> accepting
        all reverted v2 schema s2     | ok; shard-1 drifted
        nodes                         | shard-1 v1, shard-2 v1
        open shop/a                   | no: client shop/a cannot run: it is not compatible with change mails
        open shop/b knows mails       | ok
        rollback users                | no: change `users` cannot be rolled back: later changes are built on top of it: mails; to roll them back, too: lockstep change rollback users --cascade --reason ...; if that is impossible, an administrator can force it: lockstep change rollback users --force --reason ...
        submit orders expand          | ok; v3 -> preparing
        drift shard-1 schema s2       | ok
        drift shard-2 schema s1       | ok; shard-2 drifted
        "#,
    );
}

#[test]
fn clients_step_back_before_a_step_is_accepted_that_they_were_told_of() {
    check(
        r#"
        cluster 1           | shard-1 v0
        open shop/a         | ok
        submit users expand | ok; v1 -> preparing
        all ready v1        | ok; v1 -> executing
        all executed v1     | ok; v1 -> settling; clients are told v1
        accept users        | no: cannot accept change users as it is: every node has its version, and it waits only for clients
        cancel users        | ok; v1 -> reverting; clients are told v0
        accept users        | ok; v1 -> accepting
        reverted shard-1 v1 | no: the report of node `shard-1` on version 1 is out of date: clients may still be using the version
        ack shop/a v0       | ok
        reverted shard-1 v1 | ok; v1 -> accepted
        running             | announced v0; spread 0; shop/a v0
        "#,
    );
}

#[test]
fn a_rollback_that_cannot_succeed_has_a_way_out() {
    check(
        r#"
        cluster 1                    | shard-1 v0
        submit users expand backfill | ok; v1 -> preparing
        pass v1                      | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                      | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users               | ok; v3 -> preparing
        all ready v3                 | ok; v3 -> executing
        failed shard-1 v3            | ok; v3 -> reverting
        stuck shard-1 v3             | ok
        accept users                 | ok; v3 -> accepting
        all reverted v3              | ok; v3 -> accepted
        status users                 | accepted: expand settled v1, backfill settled v2, undo backfill accepted v3, undo expand cancelled
        why                          | nothing to do
        "#,
    );
}
