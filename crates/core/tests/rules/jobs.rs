//! Jobs: steps that wait for an operator's command on each database.

use crate::make;
use crate::table::{World, check};
use lockstep_core::{Command, Version};

#[test]
fn a_job_is_recorded_for_each_node_while_its_step_executes() {
    check(
        "
        cluster 2                       | shard-1 v0, shard-2 v0
        submit bad a;b=backfill@        | no: change `bad` is not valid: step 1 (`a;b`): a job has no statements, and its name has up to 63 letters, digits, `_`, `-` and `.`
        submit users slugs=backfill@    | ok; v1 -> preparing
        job slugs shard-1 v1            | no: cannot record that job slugs has run on shard-1: version 1 does not wait for it; lockstep change list shows whether its change was cancelled
        all ready v1                    | ok; v1 -> executing
        why                             | users/slugs executing: shard-1: job slugs has not run on its database; shard-2: job slugs has not run on its database
        as client: job slugs shard-1 v1 | no: client may not record that job slugs has run on shard-1: that needs the role operator, and it has the role client
        job other shard-1 v1            | no: cannot record that job other has run on shard-1: version 1 does not wait for it; lockstep change list shows whether its change was cancelled
        job slugs shard-9 v1            | no: there is no node named `shard-9`; `lockstep node list` shows all
        job slugs shard-1 v1            | ok
        job slugs shard-1 v1            | no change: already set
        executed shard-1 v1             | ok
        why                             | users/slugs executing: shard-2: job slugs has not run on its database
        cancel users                    | ok; v1 -> reverting
        job slugs shard-2 v1            | no: cannot record that job slugs has run on shard-2: version 1 does not wait for it; lockstep change list shows whether its change was cancelled
        ",
    );
}

#[test]
fn a_restored_database_needs_the_job_again() {
    for before_restore in ["", "job slugs shard-2 v1\nall executed v1"] {
        let mut world = World::default();
        let mut waits_after = |events: &str| {
            world.run(events);
            world.state.awaited_job(world.state.node_named("shard-1").unwrap(), Version(1)).is_some()
        };
        assert!(!waits_after("cluster 2\nsubmit users slugs=backfill@\nall ready v1\njob slugs shard-1 v1"));
        assert!(waits_after(&format!("{before_restore}\nlost shard-1")));
        assert!(!waits_after("job slugs shard-1 v1"));
    }
}

#[test]
fn a_job_stays_out_of_the_log_until_the_format_is_raised() {
    let spec = make::spec("users", vec![make::step("slugs=backfill@")]);
    let commands = [
        Command::SubmitChange { spec, defaults: Default::default() },
        Command::RecordJob { job: "slugs".to_owned(), node: "shard-1".to_owned(), version: Version(1) },
    ];
    let mut world = World::default();
    world.run("bootstrap shard-1 format 12");
    assert!(!commands.iter().any(|command| world.state.can_log(command)));
    world.run("raise 13 shard-1");
    assert!(commands.iter().all(|command| world.state.can_log(command)));
}
