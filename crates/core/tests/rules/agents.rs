//! Agents with several nodes.

use crate::table::check;

#[test]
fn every_node_of_an_agent_is_waited_for() {
    check(
        r#"
        cluster 1           | shard-1 v0
        add acme of shard-1 | ok
        agents              | shard-1 #1: shard-1, acme
        caughtup acme v0    | ok; acme active
        submit users expand | ok; v1 -> preparing
        ready shard-1 v1    | ok
        why                 | users/expand preparing: acme: has not reported whether it is ready
        ready acme v1       | ok; v1 -> executing
        "#,
    );
}

#[test]
fn a_further_node_is_checked_like_a_first_one() {
    check(
        r#"
        cluster 2                            | shard-1 v0, shard-2 v0
        as operator: add acme of shard-1     | no: operator may not add node acme as #5: that needs the role agent, and it has the role operator
        add acme of nobody                   | no: there is no agent named `nobody`; `lockstep node list` shows all
        add shard-2 of shard-1               | no: node `shard-2` may not join: agent shard-2 has a node of that name; choose another name, or to move that node here, first: lockstep node remove shard-2 --reason ...
        add acme of shard-1 database shard-2 | no: node `acme` may not join: its database is already served by node shard-2; remove that node first, or if this is a copy, give it an id of its own (docs/fleets/tenants.md)
        add acme of shard-1 schema s9        | no: node `acme` may not join: at version 0 its schema differs from the cluster's in users; make its schema equal to that of the other nodes at that version, then start the agent again
        add acme of shard-1 engine postgres  | no: `acme` is for postgres, but this is a cluster of sqlite databases
        agents                               | shard-1 #1: shard-1; shard-2 #3: shard-2
        "#,
    );
}

#[test]
fn an_agent_leaves_with_its_last_node() {
    check(
        r#"
        cluster 2           | shard-1 v0, shard-2 v0
        add acme of shard-2 | ok
        remove shard-2      | ok; shard-2 removed
        agents              | shard-1 #1: shard-1; shard-2 #3: acme
        remove acme         | ok; acme removed
        agents              | shard-1 #1: shard-1
        "#,
    );
}

#[test]
fn an_agent_is_removed_with_all_its_nodes() {
    check(
        r#"
        cluster 2                         | shard-1 v0, shard-2 v0
        add acme of shard-2               | ok
        caughtup acme v0                  | ok; acme active
        submit users expand               | ok; v1 -> preparing
        as operator: remove-agent shard-2 | no: operator may not remove agent shard-2: that needs the role admin, and it has the role operator
        remove-agent shard-2              | no: to remove agent shard-2 would pass a gate that waits for shard-2 (has not reported whether it is ready), acme (has not reported whether it is ready); repeat with force to override
        remove-agent shard-2 force        | ok; shard-2 removed; acme removed
        audit                             | admin: remove agent shard-2 [because] overrode [shard-2 (has not reported whether it is ready), acme (has not reported whether it is ready)]
        agents                            | shard-1 #1: shard-1
        add acme of shard-1               | ok
        caughtup acme v0                  | ok; acme active
        remove-agent shard-1 force        | no: cannot remove agent shard-1: no active node would be left; let another node join and become active first
        "#,
    );
}

#[test]
fn a_replacement_takes_over_all_nodes_and_closes_the_gates() {
    check(
        r#"
        cluster 2                     | shard-1 v0, shard-2 v0
        add acme of shard-2           | ok
        caughtup acme v0              | ok; acme active
        submit users expand           | ok; v1 -> preparing
        ready acme v1                 | ok
        # It must have one of the databases, and cannot take a node from another agent.
        join other of shard-2 replace | no: node `other` may not join: an agent is already called shard-2; choose another name, or to replace that agent, list one of its databases first and set `cluster.replace = true`
        join acme of stranger replace | no: node `acme` may not join: agent shard-2 has a node of that name; choose another name, or to move that node here, first: lockstep node remove acme --reason ...
        join shard-2 replace          | ok; #3 removed
        agents                        | shard-1 #1: shard-1; shard-2 #11: acme, shard-2
        ready shard-1 v1              | ok
        caughtup shard-2 v0           | ok; shard-2 active
        ready shard-2 v1              | ok
        why                           | users/expand preparing: acme: replaces a node, and is catching up
        caughtup acme v0              | ok; acme active
        why                           | users/expand preparing: acme: has not reported whether it is ready
        "#,
    );
}

#[test]
fn a_recovery_keeps_all_nodes_of_the_survivor() {
    check(
        r#"
        cluster 2           | shard-1 v0, shard-2 v0
        add acme of shard-1 | ok
        caughtup acme v0    | ok; acme active
        recover shard-1     | ok
        agents              | shard-2 #3: shard-2; shard-1 #7: shard-1, acme
        nodes               | shard-1 v0 (replaces), shard-2 v0, acme v0 (replaces)
        add more of shard-2 | no: there is no agent named `shard-2`; `lockstep node list` shows all
        "#,
    );
}
