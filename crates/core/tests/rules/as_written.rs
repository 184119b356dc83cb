//! Files that run as written: an operator says where a node goes on.

use crate::fleets::check_replay;
use crate::make;
use crate::table::{World, check};
use lockstep_core::{Command, Version};

const STOPPED: &str = "cluster 2\nsubmit users expand/\nall ready v1\nfailed shard-2 v1";

#[test]
fn only_a_node_on_which_the_file_has_stopped_takes_an_order_and_only_once() {
    check(
        "
        cluster 2                            | shard-1 v0, shard-2 v0
        submit users expand/                 | ok; v1 -> preparing
        all ready v1                         | ok; v1 -> executing
        retryfrom users shard-2 1            | no: cannot go on with change users on shard-2 at statement 1: none of its files that run as written has stopped on that node
        failed shard-2 v1                    | ok
        retryfrom users shard-2 3            | no: cannot go on with change users on shard-2 at statement 3: the file has 1 statements
        as client: retryfrom users shard-2 2 | no: client may not go on with change users on shard-2 at statement 2: that needs the role operator, and it has the role client
        retryfrom users shard-2 2            | ok
        retryfrom users shard-2 2            | no: cannot go on with change users on shard-2 at statement 2: none of its files that run as written has stopped on that node
        ",
    );
}

#[test]
fn the_order_is_stored_for_its_node() {
    let mut world = World::default();
    world.run(&format!("{STOPPED}\nretryfrom users shard-2 2"));
    let statement = |name| Some(world.state.resumption(Version(1), world.state.node_named(name)?.id)?.statement);
    assert_eq!([statement("shard-1"), statement("shard-2")], [None, Some(2)]);
    check_replay("as-written-18.json", &world);
}

#[test]
fn a_file_as_written_stays_out_of_the_log_until_the_format_is_raised() {
    let commands = [
        Command::SubmitChange {
            spec: make::spec("users", vec![make::step("expand/")]),
            defaults: Default::default(),
        },
        Command::RetryFrom { change: "users".to_owned(), node: "shard-1".to_owned(), statement: 1 },
    ];
    let mut world = World::default();
    world.run("bootstrap shard-1 format 17");
    assert!(!commands.iter().any(|command| world.state.can_log(command)));
    world.run("raise 18 shard-1");
    assert!(commands.iter().all(|command| world.state.can_log(command)));
}
