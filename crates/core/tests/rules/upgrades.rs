//! Upgrades: one change that answers to the names of several files.

use crate::make;
use crate::table::{World, check};
use lockstep_core::Command;

#[test]
fn the_name_of_a_file_resolves_to_its_upgrade() {
    check(
        "
        cluster 1                              | shard-1 v0
        upgrade up expand switch_reads? of a,b | ok; v1 -> preparing
        release add shop/2 needs a,b           | ok
        check shop/2                           | shop 2: up: has steps that must run first
        pass v1                                | ok; v1 -> settling; clients are told v1; v1 -> settled
        status a                               | awaiting_approval: expand settled v1, switch_reads awaiting_approval
        phase b                                | expand
        approve b                              | ok; v2 -> preparing
        audit                                  | operator: approve step switch_reads of change up [] overrode []
        pass v2                                | ok; v2 -> settling; clients are told v2; v2 -> settled
        check shop/2                           | shop 2: may start
        open shop/new needs a,b                | ok
        ",
    );
}

#[test]
fn a_client_knows_an_upgrade_only_if_it_knows_all_files() {
    check(
        "
        cluster 1                   | shard-1 v0
        open shop/some knows a      | ok
        open shop/all knows a,b     | ok
        open shop/bound up-to b     | ok
        open shop/named knows up    | ok
        release add shop/1 knows b  | ok
        release deployed shop/1     | ok
        upgrade up contract+ of a,b | ok; v1 -> preparing
        ready shard-1 v1            | ok
        why                         | up/contract preparing: shop/some: cannot go on: it is not compatible with change up; shop 1: it is deployed, and it is not compatible with change up
        ",
    );
}

#[test]
fn a_bound_on_names_does_not_cover_an_upgrade_by_its_own_name() {
    check(
        "
        cluster 1                  | shard-1 v0
        open shop/old up-to v1     | ok
        upgrade up contract+ of v2 | ok; v1 -> preparing
        ready shard-1 v1           | ok
        why                        | up/contract preparing: shop/old: cannot go on: it is not compatible with change up
        ",
    );
}

#[test]
fn a_client_that_needs_a_part_of_an_upgrade_cannot_start() {
    check(
        "
        cluster 1                              | shard-1 v0
        upgrade up expand on users of a,b      | ok; v1 -> preparing
        pass v1                                | ok; v1 -> settling; clients are told v1; v1 -> settled
        open shop/part needs a                 | no: client shop/part cannot run: it is not compatible with change b
        release add shop/1 needs a             | ok
        check shop/1                           | shop 1: up: the release needs some of its files but does not know b, and they were planned together
        release add shop/1 needs a uses orders | ok
        check shop/1                           | shop 1: may start
        release add shop/1 needs a knows b     | ok
        check shop/1                           | shop 1: may start
        ",
    );
}

#[test]
fn a_rollback_waits_for_clients_that_need_any_file() {
    check(
        "
        cluster 1                     | shard-1 v0
        upgrade up expand of a,b      | ok; v1 -> preparing
        pass v1                       | ok; v1 -> settling; clients are told v1; v1 -> settled
        open shop/new needs b knows a | ok
        rollback up                   | ok; v2 -> preparing
        ready shard-1 v2              | ok
        why                           | up/undo expand preparing: shop/new: cannot go on: it needs change up to be in effect
        resume up                     | ok; v2 -> reverting; v2 -> reverted; v3 -> preparing
        status up                     | running: expand settled v1, undo expand reverted v2, keep the change in_flight v3
        ",
    );
}

#[test]
fn an_upgrade_is_not_ended_by_the_name_of_a_file() {
    check(
        "
        cluster 1                             | shard-1 v0
        upgrade up expand more=expand! of a,b | ok; v1 -> preparing
        pass v1                               | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        rollback a                            | no: cannot roll back change a: it is a file of up, whose files were planned together; for all of them: lockstep change rollback up --reason ...
        cancel b                              | no: cannot cancel change b: it is a file of up, whose files were planned together; for all of them: lockstep change cancel up --reason ...
        ready shard-1 v2                      | ok; v2 -> executing
        accept a                              | no: cannot accept change a as it is: it is a file of up, whose files were planned together; for all of them: lockstep change accept up --reason ...
        status up                             | running: expand settled v1, more in_flight v2
        ",
    );
}

#[test]
fn files_are_free_again_once_no_step_of_their_upgrade_is_in_effect() {
    check(
        "
        cluster 1                            | shard-1 v0
        upgrade up expand more=expand of a,b | ok; v1 -> preparing
        upgrade up-2 expand of b,c           | no: the name `b` is taken by another change; choose another one
        pass v1                              | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        cancel up                            | ok; v2 -> reverting; v2 -> reverted
        submit a expand                      | no: the name `a` is taken by another change; choose another one
        rollback up                          | ok; v3 -> preparing
        submit a expand                      | no: the name `a` is taken by another change; choose another one
        pass v3                              | ok; v3 -> settling; clients are told v3; v3 -> settled
        upgrade up expand of a,b             | no: the name `up` is taken by another change; choose another one
        upgrade up-2 expand of b=corrected,c | ok; v4 -> preparing
        submit a expand holding corrected    | ok
        status b                             | running: expand in_flight v4
        retry up                             | no: cannot retry change up: its file a was submitted again; lockstep change show a shows that change
        resume up                            | no change: it is not paused
        status up                            | rolled_back: expand rolled_back v1, more reverted v2, undo expand settled v3
        ",
    );
}

#[test]
fn an_accepted_upgrade_keeps_its_files() {
    check(
        "
        cluster 1                | shard-1 v0
        upgrade up expand! of a  | ok; v1 -> preparing
        ready shard-1 v1         | ok; v1 -> executing
        accept up                | ok; v1 -> accepting
        reverted shard-1 v1      | ok; v1 -> accepted
        status up                | accepted: expand accepted v1
        upgrade up-2 expand of a | no: the name `a` is taken by another change; choose another one
        ",
    );
}

#[test]
fn a_file_is_not_replaced_under_a_client_that_needs_it() {
    check(
        "
        cluster 1                             | shard-1 v0
        upgrade up contract? of a             | ok
        open shop/new needs a                 | ok
        cancel up                             | ok
        upgrade up-2 expand of a              | no: cannot submit change up-2: client shop/new runs with the earlier a; stop that client, or give the file a new name
        upgrade up-2 contract? of a,b         | no: cannot submit change up-2: client shop/new runs with the earlier a; stop that client, or give the file a new name
        upgrade up-2 contract? of a=corrected | ok
        ",
    );
}

#[test]
fn the_submitter_can_approve_the_steps_before_the_deployment() {
    check(
        "
        cluster 1                                            | shard-1 v0
        upgrade up expand? backfill? contract? approved of a | ok; v1 -> preparing
        audit                                                | operator: approve step backfill of change up [] overrode []
        pass v1                                              | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                                              | ok; v2 -> settling; clients are told v2; v2 -> settled
        status up                                            | awaiting_approval: expand settled v1, backfill settled v2, contract awaiting_approval
        ",
    );
}

#[test]
fn the_submitter_approves_nothing_unasked_or_when_a_second_person_is_required() {
    check(
        "
        cluster 1                                  | shard-1 v0
        upgrade one expand? on users of a          | ok
        status one                                 | awaiting_approval: expand awaiting_approval
        secondperson on                            | ok
        upgrade two expand on orders approved of b | ok
        status two                                 | awaiting_approval: expand awaiting_approval
        ",
    );
}

#[test]
fn the_files_of_an_upgrade_are_checked() {
    check(
        "
        cluster 1                         | shard-1 v0
        submit a expand holding one       | ok; v1 -> preparing
        upgrade up expand                 | no: change `up` is not valid: an upgrade has 1 to 1000 files, this one has 0
        upgrade up expand of b,b          | no: change `up` is not valid: file 2: its name is taken
        upgrade up expand of up           | no: change `up` is not valid: file 1: its name is taken
        upgrade up expand of b,c/d        | no: change `up` is not valid: file 2: a name has 1 to 200 letters, digits, `_`, `-` or `.`
        upgrade up expand of b,a=one      | no: the name `a` is taken by another change; choose another one
        upgrade up expand of b,a=two      | no: a.sql (SHA-256 3fc4ccfe745870e2c0d99f71f30ff0656c8dedd41cc1d7d3d376b0dbe685e2f3) is not what change `a` was made of: that was a.sql (SHA-256 7692c3ad3540bb803c020b3aee66cd8887123234ea0c6e7143c0add73ff431ed), and the edit would reach no database; restore its old text, and put the remaining statements into a new file
        as client: upgrade up expand of b | no: client may not submit change up: that needs the role operator, and it has the role client
        status b                          | unknown
        id r1: upgrade up expand of b     | ok
        id r1: upgrade up expand of b     | ok
        id r1: upgrade up expand of c     | no: request id `r1` was used for another request; a new request needs a new id
        ",
    );
}

#[test]
fn an_upgrade_stays_out_of_the_log_until_the_format_is_raised() {
    let upgrade = Command::SubmitUpgrade {
        plain_schemas: None,
        spec: make::spec("up", vec![make::step("expand")]),
        files: vec![make::upgrade_file("a")],
        approves_preparation: false,
        defaults: Default::default(),
    };
    let mut world = World::default();
    world.run("bootstrap shard-1 format 11");
    assert!(!world.state.can_log(&upgrade));
    world.run("raise 12 shard-1");
    assert!(world.state.can_log(&upgrade));
}
