//! Which clients can run at which versions.

use crate::table::check;

#[test]
fn a_version_that_requires_understanding() {
    check(
        r#"
        cluster 1                         | shard-1 v0
        open shop/plain                   | ok
        submit users expand switch_reads+ | ok; v1 -> preparing
        pass v1                           | ok; v1 -> settled; v2 -> preparing
        all ready v2                      | ok
        why                               | users/switch_reads preparing: shop/plain: cannot go on: it is not compatible with change users
        remedies                          | users/switch_reads preparing: shop/plain: deploy a release whose session names users in `understands`, or an administrator can: lockstep session evict 3 --reason ...
        open shop/knows knows users       | ok
        open shop/other knows orders      | ok
        close shop/other                  | ok; session gone
        close shop/plain                  | ok; session gone; v2 -> executing
        all executed v2                   | ok; v2 -> settling; clients are told v2
        open shop/plain                   | no: client shop/plain cannot run: it is not compatible with change users
        open shop/newer needs users       | no: client shop/newer cannot run: it needs change users to be in effect
        ack shop/knows v2                 | ok; v2 -> settled
        open shop/plain                   | no: client shop/plain cannot run: it is not compatible with change users
        open shop/newer needs users       | ok
        "#,
    );
}

#[test]
fn a_client_that_needs_a_change_waits_for_all_but_its_contract() {
    check(
        r#"
        cluster 1                               | shard-1 v0
        open shop/a needs users                 | no: client shop/a cannot run: it needs change users to be in effect
        submit users expand backfill contract?+ | ok; v1 -> preparing
        pass v1                                 | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        open shop/a needs users                 | no: client shop/a cannot run: it needs change users to be in effect
        pass v2                                 | ok; v2 -> settling; clients are told v2; v2 -> settled
        open shop/a needs users                 | ok
        approve users                           | ok; v3 -> preparing
        pass v3                                 | ok; v3 -> settled
        open shop/b up-to orders                | no: client shop/b cannot run: it is not compatible with change users
        open shop/b up-to users                 | ok
        "#,
    );
}

#[test]
fn after_a_rollback_nobody_needs_to_understand() {
    check(
        r#"
        cluster 1                   | shard-1 v0
        open shop/knows knows users | ok
        submit users switch_reads+  | ok; v1 -> preparing
        pass v1                     | ok; v1 -> settled
        open shop/plain             | no: client shop/plain cannot run: it is not compatible with change users
        rollback users              | ok; v2 -> preparing
        all ready v2                | ok; v2 -> executing
        open shop/plain             | no: client shop/plain cannot run: it is not compatible with change users
        all executed v2             | ok; v2 -> settling; clients are told v2
        open shop/plain             | no: client shop/plain cannot run: it is not compatible with change users
        ack shop/knows v2           | ok; v2 -> settled
        open shop/plain             | ok
        open shop/needs needs users | no: client shop/needs cannot run: it needs change users to be in effect
        "#,
    );
}

#[test]
fn a_rollback_that_is_reverted_leaves_the_requirement() {
    check(
        r#"
        cluster 1                   | shard-1 v0
        open shop/knows knows users | ok
        submit users switch_reads+  | ok; v1 -> preparing
        pass v1                     | ok; v1 -> settled
        rollback users              | ok; v2 -> preparing
        all ready v2                | ok; v2 -> executing
        failed shard-1 v2           | ok; v2 -> reverting
        reverted shard-1 v2         | ok; v2 -> reverted
        open shop/plain             | no: client shop/plain cannot run: it is not compatible with change users
        submit orders expand        | ok; v3 -> preparing
        open shop/plain             | no: client shop/plain cannot run: it is not compatible with change users
        pass v3                     | ok; v3 -> settled
        "#,
    );
}

#[test]
fn a_reverted_version_asks_nothing_of_clients() {
    check(
        r#"
        cluster 1                  | shard-1 v0
        submit users switch_reads+ | ok; v1 -> preparing
        all ready v1               | ok; v1 -> executing
        failed shard-1 v1          | ok; v1 -> reverting
        reverted shard-1 v1        | ok; v1 -> reverted
        open shop/plain            | ok
        submit orders expand       | ok; v2 -> preparing
        pass v2                    | ok; v2 -> settled
        running                    | announced v2; spread 0; shop/plain v2
        "#,
    );
}

#[test]
fn a_phase_is_announced_once_every_node_holds_its_step() {
    check(
        r#"
        cluster 1                         | shard-1 v0
        open shop/a                       | ok
        submit users expand switch_writes | ok; v1 -> preparing
        all ready v1                      | ok; v1 -> executing
        phase users                       | none
        all executed v1                   | ok; v1 -> settling; clients are told v1
        phase users                       | expand
        ack shop/a v1                     | ok; v1 -> settled; v2 -> preparing
        all ready v2                      | ok; v2 -> executing
        all executed v2                   | ok; v2 -> settling; clients are told v2
        phase users                       | switch_writes
        phase other                       | none
        cancel users                      | ok; v2 -> reverting; clients are told v1
        phase users                       | expand
        ack shop/a v1                     | ok
        all reverted v2                   | ok; v2 -> reverted
        rollback users                    | ok; v3 -> preparing
        all ready v3                      | ok; v3 -> executing
        phase users                       | expand
        all executed v3                   | ok; v3 -> settling; clients are told v3
        phase users                       | none
        "#,
    );
}
