//! Nodes whose schema is not what it should be.

use crate::table::check;

#[test]
fn a_quarantined_node_stops_every_move_forward() {
    check(
        r#"
        cluster 2               | shard-1 v0, shard-2 v0
        as client: lost shard-2 | no: client may not report for a node: that needs the role agent, and it has the role client
        lost shard-9            | no: there is no node named `#999`; `lockstep node list` shows all
        lost shard-2            | ok; shard-2 quarantined
        submit users expand     | ok
        why                     | users/expand queued: shard-2: quarantined: it was restored
        caughtup shard-2 v0     | ok; shard-2 active; v1 -> preparing
        all ready v1            | ok; v1 -> executing
        lost shard-2            | ok; shard-2 quarantined
        all executed v1         | ok
        why                     | users/expand executing: shard-2: quarantined: it was restored
        caughtup shard-2 v1     | ok; shard-2 active; v1 -> settling; clients are told v1; v1 -> settled
        submit orders expand    | ok; v2 -> preparing
        "#,
    );
}

#[test]
fn drift_blocks_the_changes_that_use_the_object_and_no_others() {
    check(
        r#"
        cluster 2                              | shard-1 v0, shard-2 v0
        submit users expand on users           | ok; v1 -> preparing
        ready shard-2 v1                       | ok
        drift shard-2 schema s9 in users,stray | ok; shard-2 drifted
        ready shard-1 v1                       | ok
        why                                    | users/expand preparing: shard-2: drift in users
        submit orders expand on orders         | ok; v2 -> preparing
        pass v2                                | ok; v2 -> settling; clients are told v2; v2 -> settled
        drift shard-2 schema s9 in stray       | ok; shard-2 drifted
        # It was ready for another definition.
        why                                    | users/expand preparing: shard-2: has not reported whether it is ready
        pass v1                                | ok; v1 -> settling; clients are told v2; v1 -> settled
        submit unknown expand                  | ok
        why                                    | unknown/expand queued: shard-2: drift in stray
        drift shard-2                          | ok; shard-2 repaired; v3 -> preparing
        "#,
    );
}

#[test]
fn a_node_that_comes_back_says_again_whether_it_is_ready() {
    check(
        r#"
        cluster 2           | shard-1 v0, shard-2 v0
        submit users expand | ok; v1 -> preparing
        ready shard-2 v1    | ok
        lost shard-2        | ok; shard-2 quarantined
        caughtup shard-2 v0 | ok; shard-2 active
        ready shard-1 v1    | ok
        why                 | users/expand preparing: shard-2: has not reported whether it is ready
        ready shard-2 v1    | ok; v1 -> executing
        "#,
    );
}

#[test]
fn a_node_that_was_restored_must_execute_again() {
    check(
        r#"
        cluster 2           | shard-1 v0, shard-2 v0
        submit users expand | ok; v1 -> preparing
        all ready v1        | ok; v1 -> executing
        executed shard-1 v1 | ok
        lost shard-1        | ok; shard-1 quarantined
        caughtup shard-1 v0 | ok; shard-1 active
        executed shard-2 v1 | ok
        why                 | users/expand executing: shard-1: has not executed yet
        nodes               | shard-1 v0, shard-2 v1
        executed shard-1 v1 | ok; v1 -> settling; clients are told v1; v1 -> settled
        "#,
    );
}

#[test]
fn another_schema_while_settling_is_drift() {
    check(
        r#"
        cluster 2                     | shard-1 v0, shard-2 v0
        open shop/a                   | ok
        submit users expand           | ok; v1 -> preparing
        all ready v1                  | ok; v1 -> executing
        all executed v1               | ok; v1 -> settling; clients are told v1
        executed shard-2 v1 schema s9 | ok; shard-2 drifted
        ack shop/a v1                 | ok
        why                           | users/expand settling: shard-2: drift in users
        drift shard-2                 | ok; shard-2 repaired; v1 -> settled
        "#,
    );
}

#[test]
fn the_only_node_comes_back_with_the_schema_that_it_had() {
    check(
        r#"
        cluster 1                     | shard-1 v0
        open shop/a                   | ok
        submit users expand           | ok; v1 -> preparing
        all ready v1                  | ok; v1 -> executing
        executed shard-1 v1           | ok; v1 -> settling; clients are told v1
        lost shard-1                  | ok; shard-1 quarantined
        caughtup shard-1 v1 schema s9 | ok; shard-1 active; shard-1 drifted
        ack shop/a v1                 | ok
        drift shard-1 schema s1       | ok; shard-1 repaired; v1 -> settled
        "#,
    );
}

#[test]
fn the_last_node_that_counts_stays_even_when_quarantined() {
    check(
        r#"
        cluster 2            | shard-1 v0, shard-2 v0
        open shop/a          | ok
        submit users expand  | ok; v1 -> preparing
        all ready v1         | ok; v1 -> executing
        all executed v1      | ok; v1 -> settling; clients are told v1
        lost shard-1         | ok; shard-1 quarantined
        remove shard-2 force | no: cannot remove node shard-2: no active node would be left; let another node join and become active first
        lost shard-2         | ok; shard-2 quarantined
        remove shard-2 force | ok; shard-2 removed
        remove shard-1 force | no: cannot remove node shard-1: no active node would be left; let another node join and become active first
        ack shop/a v1        | ok
        why                  | users/expand settling: cluster: it has no active node; shard-1: quarantined: it was restored
        caughtup shard-1 v1  | ok; shard-1 active; v1 -> settled
        "#,
    );
}

#[test]
fn a_quarantined_node_reverts_too() {
    check(
        r#"
        cluster 2           | shard-1 v0, shard-2 v0
        submit users expand | ok; v1 -> preparing
        all ready v1        | ok; v1 -> executing
        executed shard-1 v1 | ok
        lost shard-1        | ok; shard-1 quarantined
        cancel users        | ok; v1 -> reverting
        reverted shard-2 v1 | ok
        why                 | users/expand reverting: shard-1: has not reverted yet
        reverted shard-1 v1 | ok; v1 -> reverted
        nodes               | shard-1 v0 (quarantined), shard-2 v0
        caughtup shard-1 v0 | ok; shard-1 active
        "#,
    );
}

#[test]
fn drift_of_a_node_that_catches_up() {
    check(
        r#"
        cluster 1                     | shard-1 v0
        join shard-2                  | ok
        caughtup shard-2 v0 schema s9 | ok; shard-2 active; shard-2 drifted
        nodes                         | shard-1 v0, shard-2 v0 (drift)
        remove shard-2                | ok; shard-2 removed
        "#,
    );
}

#[test]
fn a_schema_is_accepted_once_every_node_has_it() {
    check(
        r#"
        cluster 2                              | shard-1 v0, shard-2 v0
        submit users expand                    | ok; v1 -> preparing
        pass v1                                | ok; v1 -> settling; clients are told v1; v1 -> settled
        accept-node shard-1                    | no change: it has the expected schema
        drift shard-1 schema s9 in users,stray | ok; shard-1 drifted
        as client: accept-node shard-1         | no: client may not accept the schema of node shard-1: that needs the role operator, and it has the role client
        accept-node shard-1 no-reason          | no: to accept the schema of node shard-1, give a reason: it goes into the audit log
        accept-node shard-7                    | no: there is no node named `shard-7`; `lockstep node list` shows all
        accept-node shard-1                    | no: cannot accept the schema of node shard-1: the definition of stray, users is not the same on shard-2; make the same change there (agents look once a minute), or undo it on shard-1 (lockstep node repair shard-1)
        drift shard-2 schema s8                | ok; shard-2 drifted
        accept-node shard-1                    | no: cannot accept the schema of node shard-1: the definition of stray, users is not the same on shard-2; make the same change there (agents look once a minute), or undo it on shard-1 (lockstep node repair shard-1)
        drift shard-2 schema s9                | ok; shard-2 drifted
        submit more expand on users            | ok
        accept-node shard-1                    | ok; shard-1 drifted; shard-2 repaired; v2 -> preparing
        audit                                  | operator: accept the schema of node shard-1: users [because] overrode []
        nodes                                  | shard-1 v1 (drift), shard-2 v1
        # A report from before the adoption.
        drift shard-2 schema s9                | ok
        join shard-3 at v1 schema s1           | no: node `shard-3` may not join: at version 1 its schema differs from the cluster's in users; make its schema equal to that of the other nodes at that version, then start the agent again
        join shard-3 at v0 schema s0           | ok
        "#,
    );
}

#[test]
fn a_schema_is_not_accepted_in_the_middle_of_a_step() {
    check(
        r#"
        cluster 1                     | shard-1 v0
        submit users expand           | ok; v1 -> preparing
        all ready v1                  | ok; v1 -> executing
        drift shard-1 schema s9       | ok; shard-1 drifted
        accept-node shard-1           | no: cannot accept the schema of node shard-1: a step of change users is half way; wait until it is settled or reverted
        drift shard-1                 | ok; shard-1 repaired
        executed shard-1 v1           | ok; v1 -> settling; clients are told v1; v1 -> settled
        lost shard-1                  | ok; shard-1 quarantined
        accept-node shard-1           | no: cannot accept the schema of node shard-1: shard-1 must catch up first; lockstep node show shard-1 says why it has not
        caughtup shard-1 v1 schema s9 | ok; shard-1 active; shard-1 drifted
        accept-node shard-1           | ok; shard-1 repaired
        "#,
    );
}

#[test]
fn a_rollback_keeps_what_was_accepted_since() {
    check(
        r#"
        cluster 2                     | shard-1 v0, shard-2 v0
        submit users expand           | ok; v1 -> preparing
        pass v1                       | ok; v1 -> settling; clients are told v1; v1 -> settled
        drift shard-1 schema s9       | ok; shard-1 drifted
        drift shard-2 schema s9       | ok; shard-2 drifted
        accept-node shard-2           | ok; shard-1 repaired; shard-2 repaired
        rollback users                | ok; v2 -> preparing
        ready shard-1 v2              | ok
        ready shard-2 v2              | ok; v2 -> executing
        executed shard-1 v2 schema s7 | ok
        executed shard-2 v2 schema s7 | ok; v2 -> settling; clients are told v2; v2 -> settled
        "#,
    );
}

#[test]
fn what_is_configured_for_it_is_adopted_once_every_node_has_it() {
    check(
        r#"
        cluster 2                                    | shard-1 v0, shard-2 v0
        drift shard-1 schema s9 in reports adoptable | ok; shard-1 drifted
        drift shard-2 schema s9 in reports           | ok; shard-2 drifted
        drift shard-2 schema s9 in reports adoptable | ok; shard-2 drifted; shard-1 repaired; shard-2 repaired
        audit                                        | agent: adopt reports [drift.adopt] overrode []
        "#,
    );
}

#[test]
fn drift_is_not_accepted_while_a_copy_would_replace_it() {
    check(
        r#"
        cluster 1                               | shard-1 v0
        submit users expand^ contract? on users | ok; v1 -> preparing
        pass v1                                 | ok; v1 -> settling; clients are told v1; v1 -> settled
        drift shard-1 schema s9                 | ok; shard-1 drifted
        accept-node shard-1                     | no: cannot accept the schema of node shard-1: change users has made a copy without it, which would replace it; undo it (lockstep node repair shard-1), and repeat it once that change has ended
        remedies                                | users/contract awaiting_approval: users: lockstep change approve users; shard-1: after a framework's migrate, prepare the release; else undo the change that was made by hand (lockstep node repair shard-1 shows it), and repeat it once change users has ended
        cancel users                            | ok
        accept-node shard-1                     | ok; shard-1 repaired; v2 -> preparing
        "#,
    );
}
