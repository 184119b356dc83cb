//! Leases of clients: opening in each stage, acknowledging, and the three ways to leave.

use crate::make;
use crate::table::check;
use lockstep_core::command::{Actor, Command, Role, Stamped};
use lockstep_core::session::{BYTES_PER_OWNER_MAX, Compatibility};
use lockstep_core::{LogIndex, NodeId, Reply, State, Timestamp};
use serde_json::json;

#[test]
fn a_lease_needs_names_and_a_sane_length() {
    check(
        r#"
        open shop/a             | no: the cluster has not been bootstrapped; start its first agent with `bootstrap = true`
        cluster 1               | shard-1 v0
        open /a                 | no: client /a is not valid: app and instance must have a name
        open shop/              | no: client shop/ is not valid: app and instance must have a name
        open shop/a ttl 999     | no: client shop/a is not valid: a lease of 999 ms is not within 1000 ms and 3600000 ms
        open shop/a ttl 3600001 | no: client shop/a is not valid: a lease of 3600001 ms is not within 1000 ms and 3600000 ms
        open shop/a ttl 1000    | ok
        running                 | announced v0; spread 0; shop/a v0
        "#,
    );
}

#[test]
fn what_every_agent_has_to_keep_is_bounded() {
    let open = |app: String, instance: String, understands: Vec<String>| {
        let mut state = State::default();
        let bootstrap = Command::Bootstrap {
            cluster_id: "c".to_owned(),
            node: NodeId(1),
            candidate: make::candidate("shard-1"),
            admin_token_hash: make::ADMIN.to_owned(),
        };
        let compatibility =
            Compatibility { understands: understands.into_iter().collect(), ..Compatibility::default() };
        let open = Command::OpenSession {
            app,
            instance,
            compatibility,
            ttl_ms: 10_000,
            carries_on: false,
            release: None,
        };
        let mut apply = |index, role, command| {
            let actor = make::actor(role);
            state.apply(LogIndex(index), &Stamped { at: Timestamp(1), actor, request: None, command }).result
        };
        apply(1, Role::Agent, bootstrap).unwrap();
        apply(2, Role::Client, open).map_err(|refusal| {
            let text = refusal.to_string();
            assert!(text.len() < 500, "refusals are kept as well: {text}");
            text
        })
    };
    let names =
        |count: usize, bytes: usize| (0..count).map(|index| format!("{index:0bytes$}")).collect::<Vec<_>>();
    open("a".repeat(200), "i".repeat(200), names(1_000, 30)).unwrap();
    for (app, instance, understands, part) in [
        (201, 1, vec![], "200 bytes each"),
        (1, 200_000, vec![], "200 bytes each"),
        (1, 1, names(1_001, 4), "it names 1001 changes"),
        (1, 1, names(200, 200), "it names 200 changes"),
        (1, 1, names(1, 201), "a change with more than 200 bytes"),
    ] {
        let refusal = open("a".repeat(app), "i".repeat(instance), understands).unwrap_err();
        assert!(refusal.contains(part), "{refusal}");
    }
}

/// What one identity can make every agent keep has an end, long before it has opened as many sessions as it may.
#[test]
fn the_sessions_of_one_identity_are_bounded_by_their_size() {
    let apply = |state: &mut State, name: &str, role, command| {
        let (index, actor) = (LogIndex(state.applied().0 + 1), Actor { name: name.to_owned(), role });
        state.apply(index, &Stamped { at: Timestamp(1), actor, request: None, command }).result
    };
    let mut state = State::default();
    let bootstrap = Command::Bootstrap {
        cluster_id: "c".to_owned(),
        node: NodeId(1),
        candidate: make::candidate("shard-1"),
        admin_token_hash: make::ADMIN.to_owned(),
    };
    apply(&mut state, "shard-1", Role::Agent, bootstrap).unwrap();
    let understands = (0..160).map(|number| format!("{number:0200}")).collect();
    let open = Command::OpenSession {
        app: "shop".to_owned(),
        instance: "a".to_owned(),
        compatibility: Compatibility { understands, ..Compatibility::default() },
        ttl_ms: 10_000,
        carries_on: false,
        release: None,
    };
    let Ok(Reply::Opened { session, .. }) = apply(&mut state, "shop", Role::Client, open.clone()) else {
        panic!("the first session is refused");
    };
    let bytes = state.session_usage()["shop"].bytes;
    assert!(bytes > 32_000, "{bytes}");
    // Others were opened, until there is no room for two of these.
    let mut full = serde_json::to_value(&state).unwrap();
    full["session_usage"]["shop"] = json!({ "sessions": 1_500, "bytes": BYTES_PER_OWNER_MAX - bytes + 1 });
    let mut state: State = serde_json::from_value(full).unwrap();
    let refusal = apply(&mut state, "shop", Role::Client, open.clone()).unwrap_err().to_string();
    assert!(
        refusal.contains("the 1500 sessions of shop take 64 MiB") && refusal.contains("close some"),
        "{refusal}"
    );
    apply(&mut state, "billing", Role::Client, open.clone()).unwrap();
    apply(&mut state, "shop", Role::Client, Command::CloseSession { session }).unwrap();
    apply(&mut state, "shop", Role::Client, open).unwrap();
}

#[test]
fn opening_in_each_stage() {
    check(
        r#"
        cluster 2                         | shard-1 v0, shard-2 v0
        submit users expand+              | ok; v1 -> preparing
        # Preparing: it must run at the base; if it cannot run at the next one, the gate waits for it.
        open shop/preparing knows users   | ok
        ready shard-1 v1                  | ok
        open shop/old                     | ok
        ready shard-2 v1                  | ok
        why                               | users/expand preparing: shop/old: cannot go on: it is not compatible with change users
        close shop/old                    | ok; session gone; v1 -> executing
        # Executing: it must run at both.
        open shop/older                   | no: client shop/older cannot run: it is not compatible with change users
        open shop/newer needs users       | no: client shop/newer cannot run: it needs change users to be in effect
        open shop/executing knows users   | ok
        all executed v1                   | ok; v1 -> settling; clients are told v1
        running                           | announced v1; spread 1; shop/preparing v0 owes, shop/executing v0 owes
        # Settling: it gets the new version, and must run at both as long as the step may be undone.
        open shop/settling knows users    | ok
        open shop/late needs users        | no: client shop/late cannot run: it needs change users to be in effect
        running                           | announced v1; spread 1; shop/preparing v0 owes, shop/executing v0 owes, shop/settling v1
        cancel users                      | ok; v1 -> reverting; clients are told v0
        # Reverting: it gets the base.
        open shop/reverting knows users   | ok
        running                           | announced v0; spread 1; shop/preparing v0 owes, shop/executing v0 owes, shop/settling v1 owes, shop/reverting v0
        ack shop/preparing v0             | ok
        ack shop/executing v0             | ok
        ack shop/settling v0              | ok
        running                           | announced v0; spread 1; shop/preparing v0, shop/executing v0, shop/settling v0, shop/reverting v0
        "#,
    );
}

#[test]
fn acknowledging() {
    check(
        r#"
        cluster 1           | shard-1 v0
        open shop/a         | ok
        ack shop/a v0       | ok
        ack shop/a v1       | no: session 3 cannot acknowledge announcement 999: the newest one is 3
        ack shop/nobody v0  | no: session 999 is not a live session; open a new one
        submit users expand | ok; v1 -> preparing
        all ready v1        | ok; v1 -> executing
        ack shop/a v1       | no: session 3 cannot acknowledge announcement 999: the newest one is 3
        all executed v1     | ok; v1 -> settling; clients are told v1
        ack shop/a v0       | ok
        ack shop/a v1       | ok; v1 -> settled
        ack shop/a v1       | ok
        close shop/a        | ok; session gone
        ack shop/a v1       | no: session 3 is not a live session; open a new one
        close shop/a        | no: session 3 is not a live session; open a new one
        "#,
    );
}

#[test]
fn an_expiry_is_void_when_the_session_moved() {
    check(
        r#"
        cluster 1                            | shard-1 v0
        open shop/a                          | ok
        ack shop/a v0                        | ok
        expire shop/a counter 0              | no: session 3 moved since the lease keeper looked; it does not expire
        as client: expire shop/a counter 1   | no: client may not expire a session: that needs the role agent, and it has the role client
        as operator: expire shop/a counter 1 | no: operator may not expire a session: that needs the role agent, and it has the role operator
        expire shop/a counter 1              | ok; session gone
        expire shop/a counter 1              | no: session 3 is not a live session; open a new one
        "#,
    );
}

#[test]
fn whoever_leaves_owes_nothing_any_more() {
    check(
        r#"
        cluster 1           | shard-1 v0
        open shop/a         | ok
        open shop/b         | ok
        open shop/c         | ok
        submit users expand | ok; v1 -> preparing
        all ready v1        | ok; v1 -> executing
        all executed v1     | ok; v1 -> settling; clients are told v1
        close shop/a        | ok; session gone
        expire shop/b       | ok; session gone
        evict shop/c force  | ok; session gone; v1 -> settled
        "#,
    );
}

#[test]
fn evicting_waits_for_the_lease_unless_forced() {
    check(
        r#"
        cluster 1                    | shard-1 v0
        open shop/a                  | ok
        submit users expand          | ok; v1 -> preparing
        all ready v1                 | ok; v1 -> executing
        all executed v1              | ok; v1 -> settling; clients are told v1
        as client: evict shop/a      | no: client may not evict session 3: that needs the role admin, and it has the role client
        as agent: evict shop/a force | no: agent may not evict session 3: that needs the role admin, and it has the role agent
        evict shop/a no-reason       | no: to evict session 3, give a reason: it goes into the audit log
        evict shop/a force no-reason | no: to evict session 3, give a reason: it goes into the audit log
        evict shop/nobody            | no: session 999 is not a live session; open a new one
        evict shop/a                 | ok
        audit                        | admin: evict session 3 (shop/a) [because] overrode []
        why                          | users/expand settling: shop/a: being evicted by admin; gone when its lease has expired
        running                      | announced v1; spread 1; shop/a v0 owes
        expire shop/a                | ok; session gone; v1 -> settled
        "#,
    );
}

#[test]
fn a_forced_eviction_stands_in_the_audit_trail() {
    check(
        r#"
        cluster 1           | shard-1 v0
        open shop/a         | ok
        submit users expand | ok; v1 -> preparing
        all ready v1        | ok; v1 -> executing
        all executed v1     | ok; v1 -> settling; clients are told v1
        evict shop/a force  | ok; session gone; v1 -> settled
        audit               | admin: evict session 3 (shop/a) by force [because] overrode [shop/a]
        "#,
    );
}

#[test]
fn a_client_that_is_being_evicted_may_still_tell_the_truth() {
    check(
        r#"
        cluster 1               | shard-1 v0
        open shop/a             | ok
        submit users expand     | ok; v1 -> preparing
        all ready v1            | ok; v1 -> executing
        all executed v1         | ok; v1 -> settling; clients are told v1
        evict shop/a            | ok
        ack shop/a v1           | ok; v1 -> settled
        running                 | announced v1; spread 0; shop/a v1
        expire shop/a counter 0 | no: session 3 moved since the lease keeper looked; it does not expire
        expire shop/a counter 1 | ok; session gone
        "#,
    );
}

#[test]
fn a_contract_waits_for_every_client_of_the_old_form() {
    check(
        r#"
        cluster 1                           | shard-1 v0
        open shop/a knows users             | ok
        open shop/b knows users             | ok
        submit users switch_reads+ contract | ok; v1 -> preparing
        all ready v1                        | ok; v1 -> executing
        all executed v1                     | ok; v1 -> settling; clients are told v1
        ack shop/a v1                       | ok
        ready shard-1 v2                    | no: the report of node `shard-1` on version 2 is out of date: the version is not in flight
        running                             | announced v1; spread 1; shop/a v1, shop/b v0 owes
        ack shop/b v1                       | ok; v1 -> settled; v2 -> preparing
        open shop/old                       | no: client shop/old cannot run: it is not compatible with change users
        ready shard-1 v2                    | ok; v2 -> executing
        executed shard-1 v2                 | ok; v2 -> settling; clients are told v2
        "#,
    );
}

#[test]
fn a_session_that_carries_on_never_expires_and_is_waited_for_by_name() {
    check(
        r#"
        cluster 1                   | shard-1 v0
        open shop/a carries-on      | ok
        submit users expand         | ok; v1 -> preparing
        all ready v1                | ok; v1 -> executing
        all executed v1             | ok; v1 -> settling; clients are told v1
        expire shop/a               | ok
        running                     | announced v1; spread 1; shop/a v0 owes silent
        why                         | users/expand settling: shop/a: has not acknowledged version 1; has not been heard from, and carries on without a lease
        expire shop/a               | ok
        as client: heard shop/a     | no: client may not resume a session: that needs the role agent, and it has the role client
        heard shop/a                | ok
        expire shop/a counter 0     | no: session 3 moved since the lease keeper looked; it does not expire
        running                     | announced v1; spread 1; shop/a v0 owes
        ack shop/a v1               | ok; v1 -> settled
        close shop/a                | ok; session gone
        heard shop/a                | no: session 3 is not a live session; open a new one
        "#,
    );
}

#[test]
fn nothing_is_executed_while_a_client_cannot_be_told() {
    check(
        r#"
        cluster 1              | shard-1 v0
        open shop/a carries-on | ok
        expire shop/a          | ok
        submit users expand    | ok; v1 -> preparing
        all ready v1           | ok
        why                    | users/expand preparing: shop/a: cannot go on: it cannot be notified of another version; has not been heard from, and carries on without a lease
        heard shop/a           | ok; v1 -> executing
        "#,
    );
}

#[test]
fn an_eviction_waits_for_a_session_that_carries_on_unless_forced() {
    check(
        r#"
        cluster 1              | shard-1 v0
        open shop/a carries-on | ok
        submit users expand    | ok; v1 -> preparing
        all ready v1           | ok; v1 -> executing
        all executed v1        | ok; v1 -> settling; clients are told v1
        evict shop/a           | ok
        expire shop/a          | ok
        why                    | users/expand settling: shop/a: being evicted by admin; has not been heard from, and carries on without a lease
        evict shop/a force     | ok; session gone; v1 -> settled
        "#,
    );
}

/// Nobody else could say that the process of a silent session is gone, and no operator is needed for a restart.
#[test]
fn a_process_that_is_started_again_takes_the_place_of_its_silent_session() {
    check(
        r#"
        cluster 1              | shard-1 v0
        open shop/a carries-on | ok
        open shop/b carries-on | ok
        expire shop/a          | ok
        expire shop/b          | ok
        open shop/a            | ok; session gone
        running                | announced v0; spread 0; shop/b v0 silent, shop/a v0
        # Started again before the lease of the old one ran out: two sessions live for a while.
        open shop/c carries-on | ok
        open shop/c carries-on | ok
        running                | announced v0; spread 0; shop/b v0 silent, shop/a v0, shop/c v0, shop/c v0
        expire #8              | ok; session gone
        running                | announced v0; spread 0; shop/b v0 silent, shop/a v0, shop/c v0
        "#,
    );
}
