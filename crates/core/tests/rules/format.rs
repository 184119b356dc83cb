//! The cluster's format: how it is raised, and what depends on it.

use crate::stored_format::every_command;
use crate::table::{Words, World, check};
use lockstep_core::State;
use lockstep_core::command::{Command, FORMAT};

/// `raise FORMAT AGENT,...`
pub(crate) fn raise(state: &State, words: &Words<'_>) -> Command {
    let agents = words.at(2).split(',').map(|name| state.agent_named(name).expect("an agent").id).collect();
    Command::RaiseFormat { format: words.at(1).parse().expect("a format"), agents }
}

#[test]
fn the_format_is_raised_once_every_agent_has_prepared() {
    check(
        "
        bootstrap shard-1 format 10                | ok
        token token                                | ok
        join shard-2 format 10                     | ok
        join shard-3 format 10                     | ok
        raise 11 shard-2                           | no: the request needs format 11, and the cluster has format 10; upgrade these agents first: shard-1, shard-3
        as admin: raise 11 shard-1,shard-2,shard-3 | no: admin may not raise the cluster's format from 10 to 11: that needs the role agent, and it has the role admin
        format                                     | 10
        raise 11 shard-1,shard-2,shard-3           | ok
        format                                     | 11
        audit                                      | agent: raise the cluster's format from 10 to 11 [] overrode []
        raise 10 shard-1,shard-2,shard-3           | ok
        format                                     | 11
        ",
    );
}

#[test]
fn a_join_is_judged_by_the_rule_of_the_cluster_s_format() {
    check(
        "
        bootstrap shard-1 format 10 | ok
        token token                 | ok
        join shard-2 format 11      | no: node `shard-2` may not join: its program applies command format 11 and the cluster writes 10; install the release that the other agents run; to upgrade the cluster, see docs/operate/update.md
        raise 11 shard-1            | ok
        join shard-2 format 10      | no: node `shard-2` may not join: its program applies command format 10 and the cluster writes 11; install the release that the other agents run; to upgrade the cluster, see docs/operate/update.md
        join shard-2 format 11      | ok
        join shard-3 format 12      | ok
        format                      | 11
        ",
    );
}

#[test]
fn only_commands_of_the_cluster_s_format_can_be_logged() {
    let mut world = World::default();
    let raise = |format| Command::RaiseFormat { format, agents: [].into() };
    world.run("bootstrap shard-1 format 10");
    assert!(every_command().iter().all(|command| world.state.can_log(command)));
    assert!(!world.state.can_log(&raise(10)), "format 10 has no such command");
    world.run(&format!("raise {FORMAT} shard-1"));
    assert!(world.state.can_log(&raise(FORMAT)));
    assert!(!world.state.can_log(&raise(FORMAT + 1)));
}
