//! Parking, labels, waves, and what an agent reports for many nodes.

use crate::make;
use crate::table::{Words, World, check};
use lockstep_core::command::Role;
use lockstep_core::node::Candidate;
use lockstep_core::release::ReleaseName;
use lockstep_core::wave::Wave;
use lockstep_core::{Command, LogIndex, NodeId, Objects, Stamped, State};

/// `park NODE [policy PERCENT]`, `unpark NODE`, `label NODE LABEL`, `own NODE INDEX`, `dropped NODE`, `promoted NODE`, `extend OBJECT`.
pub(crate) fn command(words: &Words<'_>, id: NodeId) -> (Role, Command) {
    let (node, names) = (words.at(1).to_owned(), || [words.at(2).to_owned()].into());
    match words.at(0) {
        "park" => {
            let percent_max = words.after("policy").map(|percent| percent.parse().unwrap());
            let role = if percent_max.is_some() { Role::Agent } else { Role::Operator };
            (role, Command::ParkNode { node, reason: words.reason(), percent_max })
        }
        "extend" => {
            (Role::Agent, Command::ExtendBaseline { objects: Objects([(node, make::fingerprint("a"))].into()) })
        }
        "promoted" => (Role::Agent, Command::ReportPromoted { node: id }),
        "unpark" => (Role::Operator, Command::UnparkNode { node }),
        "label" => (Role::Operator, Command::LabelNode { node, add: names(), remove: [].into() }),
        "own" => (Role::Agent, Command::ReportOwnIndexes { node: id, indexes: names() }),
        _ => (Role::Agent, Command::ReportDropped { node: id }),
    }
}

/// `serves APP/VERSION NODE`
pub(crate) fn serves(state: &State, words: &Words<'_>) -> String {
    let (app, version) = words.at(1).split_once('/').unwrap();
    let release = state.release(&ReleaseName { app: app.to_owned(), version: version.to_owned() }).unwrap();
    let awaited = state.change_awaited_by(release, state.node_named(words.at(2)).unwrap());
    awaited.map_or_else(|| "yes".to_owned(), |change| format!("not before {}", change.name))
}

#[test]
fn a_parked_node_holds_back_nothing_and_counts_only_when_unparked_and_caught_up() {
    check(
        "
        cluster 2               | shard-1 v0, shard-2 v0
        submit users expand     | ok; v1 -> preparing
        ready shard-1 v1        | ok
        as client: park shard-2 | no: client may not park node shard-2: that needs the role operator, and it has the role client
        park shard-2 no-reason  | no: to park node shard-2, give a reason: it goes into the audit log
        park shard-2            | ok; v1 -> executing
        audit                   | operator: park node shard-2 [because] overrode [shard-2 (has not reported whether it is ready)]
        park shard-1            | no: cannot park node shard-1: no active node would be left; let another node join and become active first
        executed shard-1 v1     | ok; v1 -> settling; clients are told v1; v1 -> settled
        lost shard-2            | ok
        caughtup shard-2 v1     | ok
        nodes                   | shard-1 v1, shard-2 v1 (parked)
        unpark shard-2          | ok
        unpark shard-2          | no change: it is not parked
        caughtup shard-2 v0     | no: the report of node `shard-2` on version 0 is out of date: it lacks version 1
        caughtup shard-2 v1     | ok; shard-2 active
        ",
    );
}

#[test]
fn the_policy_parks_up_to_its_share_and_until_the_node_has_caught_up() {
    check(
        "
        cluster 4                           | shard-1 v0, shard-2 v0, shard-3 v0, shard-4 v0
        as operator: park shard-2 policy 25 | no: operator may not park node shard-2: that needs the role agent, and it has the role operator
        park shard-2 policy 25              | ok
        park shard-3 policy 25              | no: cannot park node shard-3: more than 25 % of the nodes would be parked
        caughtup shard-2 v0                 | ok; shard-2 active
        submit users expand canary shard-3  | ok; v1 -> preparing
        all ready v1                        | ok; v1 -> executing
        park shard-3 policy 25              | no: cannot park node shard-3: a step is being tried on it, and may be the cause
        park shard-3                        | ok
        why                                 | users/expand executing: shard-1: has not executed yet
        ",
    );
}

#[test]
fn replicas_are_parked_with_their_primary() {
    check(
        "
        cluster 2                          | shard-1 v0, shard-2 v0
        join copy replica database shard-2 | ok
        caughtup copy v0                   | ok; copy active
        park shard-2 policy 100            | ok
        caughtup copy v0                   | ok
        nodes                              | shard-1 v0, shard-2 v0 (parked), copy v0 (parked)
        caughtup shard-2 v0                | ok; shard-2 active
        caughtup copy v0                   | ok; copy active
        ",
    );
}

#[test]
fn a_release_serves_a_parked_node_that_has_what_it_needs() {
    check(
        "
        cluster 2                      | shard-1 v0, shard-2 v0
        release add shop/1             | ok
        release add shop/2 needs users | ok
        park shard-2                   | ok
        submit users expand            | ok; v1 -> preparing
        pass v1                        | ok; v1 -> settling; clients are told v1; v1 -> settled
        serves shop/1 shard-2          | yes
        serves shop/2 shard-2          | not before users
        caughtup shard-2 v1            | ok
        serves shop/2 shard-2          | yes
        ",
    );
}

#[test]
fn no_release_serves_a_parked_node_that_may_hold_a_reverted_step() {
    check(
        "
        cluster 2             | shard-1 v0, shard-2 v0
        release add shop/1    | ok
        submit users expand   | ok; v1 -> preparing
        all ready v1          | ok; v1 -> executing
        park shard-2          | ok
        cancel users          | ok; v1 -> reverting
        reverted shard-1 v1   | ok; v1 -> reverted
        serves shop/1 shard-2 | not before users
        caughtup shard-2 v0   | ok
        serves shop/1 shard-2 | yes
        ",
    );
}

#[test]
fn each_wave_soaks_before_the_next() {
    check(
        "
        cluster 5                                   | shard-1 v0, shard-2 v0, shard-3 v0, shard-4 v0, shard-5 v0
        label shard-5 rest                          | no: cannot change the labels of node shard-5: a node has up to 20 labels, each a name that begins with a letter, and not `rest`
        submit bad expand waves internal            | no: change `bad` is not valid: its wave `internal` selects no primary node; `lockstep node label` gives a node a label
        label shard-5 internal                      | ok
        submit users expand waves internal,40%,rest | ok; v1 -> preparing
        all ready v1                                | ok; v1 -> executing
        why                                         | users/expand executing: shard-5: has not executed yet
        executed shard-5 v1                         | ok
        all observed v1                             | ok
        why                                         | users/expand executing: shard-1: has not executed yet; shard-2: has not executed yet
        executed shard-1 v1                         | ok
        observed shard-3 v1                         | no: the report of node `shard-3` on version 1 is out of date: the step is not soaking
        executed shard-2 v1                         | ok
        why                                         | users/expand executing: shard-1: is in wave 2: the step soaks for 1 min; shard-2: is in wave 2: the step soaks for 1 min; shard-3: is compared with wave 2: the step soaks for 1 min; shard-4: is compared with wave 2: the step soaks for 1 min
        all observed v1                             | no: the report of node `shard-5` on version 1 is out of date: the step is not soaking
        why                                         | users/expand executing: shard-3: has not executed yet; shard-4: has not executed yet
        ",
    );
}

#[test]
fn a_wave_that_does_worse_reverts_the_step() {
    check(
        "
        cluster 4                           | shard-1 v0, shard-2 v0, shard-3 v0, shard-4 v0
        submit users expand waves 75%       | ok; v1 -> preparing
        all ready v1                        | ok; v1 -> executing
        park shard-1                        | ok
        executed shard-2 v1                 | ok
        executed shard-3 v1                 | ok
        observed shard-2 v1 probe_p99 1000  | ok
        observed shard-3 v1 probe_p99 90000 | ok
        observed shard-4 v1 probe_p99 1000  | ok; v1 -> reverting
        all reverted v1                     | ok; v1 -> reverted
        reasons users                       | expand: on shard-3, probe_p99 of wave 1 was 90 ms, over its threshold of 22 ms
        ",
    );
}

#[test]
fn each_report_of_a_batch_stands_alone() {
    check(
        "
        cluster 3                           | shard-1 v0, shard-2 v0, shard-3 v0
        submit users expand                 | ok; v1 -> preparing
        batch ready shard-1 v1 + wake       | no: cannot report for a node: a batch holds only reports
        as operator: batch ready shard-1 v1 | no: operator may not report for a node: that needs the role agent, and it has the role operator
        batch ready shard-1 v1 + ready shard-2 v9 + ready shard-2 v1 | ok, refused [1]
        dropped shard-3                     | ok; shard-3 removed; v1 -> executing
        audit                               | agent: remove node shard-3 [its database was dropped] overrode [shard-3 (has not reported whether it is ready)]
        ",
    );
}

#[test]
fn what_is_no_wave_is_named() {
    for text in ["0%", "100%", "10", "", "rest", "a b"] {
        assert!(
            Wave::parse_all(&[text.to_owned(), "rest".to_owned()]).unwrap_err().contains(&format!("{text:?}"))
        );
    }
}

#[test]
fn a_fleet_replays_to_the_same_state_and_needs_its_format() {
    let mut world = World::default();
    world.run("cluster 5");
    let known = world.commands.len();
    world.run(
        "subscribe all\nlabel shard-1 internal\nown shard-1 by_name\ndropped shard-5\npark shard-4 policy 50\nunpark shard-4
         submit users expand waves 50%,internal\nbatch ready shard-1 v1 + ready shard-2 v1 + ready shard-3 v1\npark shard-4",
    );
    assert!(world.commands[known..].iter().all(|(_, stamped)| stamped.command.format() == 14));

    check_replay("fleet-14.json", &world);
}

#[test]
fn schemas_replay_to_the_same_state_and_need_their_format() {
    let mut world = World::default();
    world.run("cluster 1");
    let known = world.commands.len();
    world.run("add acme of shard-1 schema-of shard-1\nsubmit users expand&");
    assert!(world.commands[known..].iter().all(|(_, stamped)| stamped.command.format() == 14));
    assert!(world.state.host_of(world.state.node_named("acme").unwrap()).is_some());
    check_replay("schemas-14.json", &world);
}

#[test]
fn a_large_schema_comes_in_parts_and_joins_by_its_summary() {
    let mut world = World::default();
    world.run("cluster 1");
    let (mut objects, known) = (world.state.objects().clone(), world.commands.len());
    world.run("extend early\nsubmit users expand\nextend late");
    objects.0.insert("early".to_owned(), make::fingerprint("a"));
    assert_eq!((world.state.objects(), world.commands[known].1.command.format()), (&objects, 14));
    check_replay("baseline-14.json", &world);

    objects.0.extend((0..20_000).map(|number| (format!("table_{number}"), make::fingerprint("a"))));
    objects.summarise_if_large();
    let agent = world.state.node_named("shard-1").unwrap().agent_id;
    let refusal =
        world.state.check_new_node(agent, &Candidate { objects, ..make::candidate("other") }).unwrap_err();
    assert!(refusal.to_string().contains("(all objects)"), "{refusal}");
}

pub(crate) fn check_replay(file: &str, world: &World) {
    let golden = crate::golden::read(file, &(&world.commands, &world.state));
    let (commands, stored): (Vec<(LogIndex, Stamped)>, State) = serde_json::from_str(&golden).unwrap();
    let mut state = State::default();
    commands.iter().for_each(|(index, stamped)| drop(state.apply(*index, stamped)));
    assert_eq!(state, stored);
}

#[test]
fn a_promoted_replica_holds_the_gates_and_its_former_primary_cannot_take_its_place_back() {
    let table = "
        cluster 1                          | shard-1 v0
        join copy replica database shard-1 | ok
        caughtup copy v0                   | ok; copy active
        submit users expand                | ok; v1 -> preparing
        ready copy v1                      | ok
        promoted copy                      | ok
        promoted copy                      | ok
        promoted shard-1                   | ok
        caughtup copy v0                   | ok; copy active
        nodes                              | shard-1 v0 (parked), copy v0
        ready copy v1                      | ok; v1 -> executing
        caughtup shard-1 v0                | ok; shard-1 active
        ";
    check(table);
    let mut world = World::default();
    world.run(table);
    check_replay("promotion-15.json", &world);
    assert!(world.state.node_named("copy").unwrap().is_primary());
    assert!(!world.state.node_named("shard-1").unwrap().is_primary());
}

#[test]
fn a_partial_subscriber_needs_format_17_and_never_takes_over() {
    let mut world = World::default();
    world.run(
        "
        cluster 1                                  | shard-1 v0
        join copy replica partial database shard-1 | ok
        ",
    );
    assert_eq!(world.commands.last().unwrap().1.command.format(), 17);
    world.run("promoted copy | ok");
    check_replay("subscriber-17.json", &world);
    assert!(world.state.node_named("shard-1").unwrap().is_primary());
}

#[test]
fn the_format_decides_how_many_nodes_an_agent_may_have() {
    for (format, nodes, is_full) in [(13, 1_000, true), (15, 2_500, true), (16, 10_000, false), (16, 12_000, true)]
    {
        let mut world = World::default();
        world.run(&format!("bootstrap shard-1 format {format} | ok"));
        let first = world.state.node_named("shard-1").unwrap().clone();
        let mut snapshot = serde_json::to_value(&world.state).unwrap();
        for id in (1..nodes).map(|number| NodeId(100 + number)) {
            let node = lockstep_core::node::Node { id, name: format!("tenant_{id}"), ..first.clone() };
            snapshot["nodes"][id.to_string()] = serde_json::to_value(node).unwrap();
        }
        let mut state: State = serde_json::from_value(snapshot).unwrap();
        let candidate = Candidate { agent: "shard-1".to_owned(), ..make::candidate("last") };
        let command = Command::AddNode { agent: first.agent_id, candidate };
        state.apply(LogIndex(20_000), &Stamped { command, ..world.commands[0].1.clone() });
        assert_eq!(state.node_named("last").is_none(), is_full, "format {format}, {nodes} nodes");
    }
}
