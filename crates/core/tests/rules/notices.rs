//! Notices: each occasion is recorded once, and kept until it is delivered.

use crate::table::{Words, World, check};
use lockstep_core::State;
use lockstep_core::command::Command;
use lockstep_core::notice::{Channel, Occasion, PENDING_MAX, Topic};

fn channel(words: &Words<'_>) -> Channel {
    if words.flag("traces") { Channel::Traces } else { Channel::Webhook }
}

/// `subscribe [traces] all|OCCASION...`, `blocked CHANGE`, `delivered NUMBER [traces]`
pub(crate) fn command(state: &State, words: &Words<'_>) -> Command {
    match words.at(0) {
        "subscribe" => {
            let is_named = |occasion: &Occasion| words.flag("all") || words.flag(occasion.name());
            let occasions = Occasion::ALL.into_iter().filter(is_named).collect();
            Command::Subscribe { channel: channel(words), occasions }
        }
        "blocked" => Command::RecordBlocked { change: state.change_named(words.at(1)).expect("a change").id },
        _ => Command::RecordDelivery { channel: channel(words), number: words.at(1).parse().expect("a number") },
    }
}

/// `outbox [traces]`
pub(crate) fn answer(state: &State, words: &Words<'_>) -> String {
    let Some(outbox) = state.outbox(channel(words)) else { return "none".to_owned() };
    let notices = outbox.pending.iter().map(|notice| {
        let (number, occasion) = (notice.number, notice.occasion.name());
        match &notice.topic {
            Topic::Change { change, steps } => {
                format!("{number} {} {occasion} {steps:?}", state.changes()[change].name)
            }
            Topic::Node { node, reason } => format!("{number} {node} {occasion}: {reason}"),
        }
    });
    notices.collect::<Vec<_>>().join("; ")
}

#[test]
fn each_occasion_is_noticed_once_and_kept_until_it_is_delivered() {
    check(
        r#"
        cluster 1                     | shard-1 v0
        as operator: subscribe all    | no: operator may not send notifications: that needs the role agent, and it has the role operator
        subscribe all                 | ok
        subscribe traces settled      | ok
        submit users expand contract? | ok; v1 -> preparing
        outbox                        | 
        pass v1                       | ok; v1 -> settling; clients are told v1; v1 -> settled
        pause users                   | ok
        resume users                  | ok
        outbox                        | 1 users needs_approval 1..2
        approve users                 | ok; v2 -> preparing
        pass v2                       | ok; v2 -> settling; clients are told v2; v2 -> settled
        outbox                        | 1 users needs_approval 1..2; 2 users settled 0..2
        as operator: delivered 2      | no: operator may not send notifications: that needs the role agent, and it has the role operator
        delivered 1                   | ok
        delivered 1                   | ok
        outbox                        | 2 users settled 0..2
        outbox traces                 | 1 users settled 0..2
        "#,
    );
}

#[test]
fn a_retry_and_a_rollback_are_runs_of_their_own() {
    check(
        r#"
        cluster 1            | shard-1 v0
        subscribe all        | ok
        submit users expand  | ok; v1 -> preparing
        submit orders expand | ok
        cancel orders        | ok
        all ready v1         | ok; v1 -> executing
        failed shard-1 v1    | ok; v1 -> reverting
        all reverted v1      | ok; v1 -> reverted
        retry users          | ok; v2 -> preparing
        pass v2              | ok; v2 -> settling; clients are told v2; v2 -> settled
        rollback users       | ok; v3 -> preparing
        pass v3              | ok; v3 -> settling; clients are told v3; v3 -> settled
        outbox               | 1 orders cancelled 0..1; 2 users reverted 0..1; 3 users settled 1..2; 4 users rolled_back 2..3
        "#,
    );
}

#[test]
fn a_change_is_applied_before_its_housekeeping() {
    check(
        r#"
        cluster 1                                               | shard-1 v0
        subscribe all                                           | ok
        submit users hide=contract drop=contract% retention 600 | ok; v1 -> preparing
        pass v1                                                 | ok; v1 -> settling; clients are told v1; v1 -> settled
        pause users                                             | ok
        resume users                                            | ok
        wait 700                                                | 
        wake                                                    | ok; v2 -> preparing
        pass v2                                                 | ok; v2 -> settling; clients are told v2; v2 -> settled
        outbox                                                  | 1 users applied 0..1; 2 users settled 1..2
        "#,
    );
}

#[test]
fn a_step_is_blocked_once_in_each_stage_and_not_before_its_deadline() {
    check(
        r#"
        cluster 1                       | shard-1 v0
        subscribe all                   | ok
        submit users expand deadline 60 | ok; v1 -> preparing
        blocked users                   | no: no timer is due
        wait 60                         | 
        as operator: blocked users      | no: operator may not send notifications: that needs the role agent, and it has the role operator
        blocked users                   | ok
        blocked users                   | no: no timer is due
        all ready v1                    | ok; v1 -> executing
        wait 60                         | 
        blocked users                   | ok
        outbox                          | 1 users blocked 0..1; 2 users blocked 0..1
        "#,
    );
}

#[test]
fn each_quarantine_is_noticed_once() {
    check(
        r#"
        cluster 2           | shard-1 v0, shard-2 v0
        subscribe all       | ok
        lost shard-2        | ok; shard-2 quarantined
        lost shard-2        | ok; shard-2 quarantined
        caughtup shard-2 v0 | ok; shard-2 active
        outbox              | 1 shard-2 quarantined: it was restored
        lost shard-2        | ok; shard-2 quarantined
        outbox              | 1 shard-2 quarantined: it was restored; 2 shard-2 quarantined: it was restored
        "#,
    );
}

#[test]
fn a_new_receiver_hears_of_what_waits_and_not_of_the_past() {
    check(
        r#"
        cluster 1                | shard-1 v0
        submit users expand      | ok; v1 -> preparing
        pass v1                  | ok; v1 -> settling; clients are told v1; v1 -> settled
        submit orders contract?  | ok
        outbox                   | none
        subscribe all            | ok
        subscribe needs_approval | ok
        cancel orders            | ok
        outbox                   | 1 orders needs_approval 0..1
        subscribe                | ok
        outbox                   | none
        "#,
    );
}

#[test]
fn a_full_outbox_drops_the_oldest_notice() {
    let mut world = World::default();
    world.run("cluster 1\nsubscribe all\nsubmit users expand");
    for number in 0..PENDING_MAX / 2 + 1 {
        world.run(&format!("submit c{number} expand\ncancel c{number}\nretry c{number}\ncancel c{number}"));
    }
    let outbox = world.state.outbox(Channel::Webhook).expect("it was subscribed to");
    assert_eq!((outbox.pending.len(), outbox.dropped, outbox.pending[0].number), (PENDING_MAX, 2, 3));
    world.run("lost shard-1");
    let read: State = serde_json::from_str(&serde_json::to_string(&world.state).unwrap()).unwrap();
    assert_eq!(read, world.state);
}
