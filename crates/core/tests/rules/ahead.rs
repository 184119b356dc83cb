//! Nodes on which a framework has run the migrations itself.

use crate::fleets::check_replay;
use crate::make;
use crate::table::World;
use lockstep_core::ahead::Ahead;
use lockstep_core::change::Spec;
use lockstep_core::command::Role;
use lockstep_core::footprint::Footprint;
use lockstep_core::objects::Delta;
use lockstep_core::{Command, Position, Stamped, Step, Timestamp, Version};

fn submission(nodes: &[&str], adopts: Delta, footprint: Footprint) -> Command {
    let skipping = Ahead::skipping(nodes.iter().map(ToString::to_string).collect());
    let step = |text, ahead: Ahead| Step { ahead: Some(ahead.into()), ..make::step(text) };
    let steps = vec![step("one=expand", Ahead { adopts, ..skipping.clone() }), step("two=expand", skipping)];
    let spec = Spec { footprint: Some(footprint), ..make::spec("users", steps) };
    Command::SubmitChange { spec, defaults: Default::default() }
}

fn submit(world: &mut World, command: Command) {
    world.apply(&Stamped { at: Timestamp(1), actor: make::actor(Role::Operator), request: None, command });
}

#[test]
fn a_node_that_is_ahead_is_compared_with_nobody() {
    let mut world = World::default();
    world.run("cluster 2");
    submit(&mut world, submission(&["shard-1"], Delta::new(), make::footprint(&["users"])));
    world.run("all ready v1\nexecuted shard-1 v1 schema s9\nexecuted shard-2 v1 schema s1");
    assert_eq!(world.state.objects().0["users"], make::fingerprint("s1"));
}

#[test]
fn adopted_objects_end_the_drift_and_a_late_node_needs_them_only_after_the_last_step() {
    let mut world = World::default();
    world.run("cluster 2\ndrift shard-1 schema s9\ndrift shard-2 schema s9");
    let before = world.state.objects().clone();
    let command = submission(&["shard-1", "shard-2"], make::delta("users", "s9"), Footprint::default());
    submit(&mut world, command.clone());
    world.run("pass v1\npass v2");
    assert!(world.state.nodes().values().all(|node| node.drift.is_none()));
    let fits = |version| world.state.unexplained(&before, &Position::from(Version(version)), &[]).is_empty();
    assert_eq!([0, 1, 2].map(fits), [true, true, false]);
    check_replay("ahead-18.json", &world);

    let mut older = World::default();
    older.run("bootstrap shard-1 format 17");
    assert!(!older.state.can_log(&command));
}
