//! How a caller should take each refusal, and what it says. That each is given where it should be, the tables show.

use lockstep_core::command::Role;
use lockstep_core::message::{Action, Class, Flaw, JoinProblem, Named, Situation, Staleness};
use lockstep_core::{Engine, LogIndex, Refusal, RequestId, SessionId, Version};

fn all() -> Vec<(Class, Refusal)> {
    let text = |text: &str| text.to_owned();
    let (session, version) = (SessionId(7), Version(2));
    vec![
        (Class::NotNow, Refusal::NotBootstrapped),
        (Class::Conflict, Refusal::AlreadyBootstrapped { cluster_id: text("c1") }),
        (Class::NotFound, Refusal::UnknownChange { name: text("users") }),
        (Class::NotFound, Refusal::UnknownNode { name: text("shard-1") }),
        (Class::NotFound, Refusal::UnknownSession { session }),
        (Class::Conflict, Refusal::NameTaken { what: Named::Change, name: text("users") }),
        (
            Class::Conflict,
            Refusal::SourceDiffers {
                name: text("users"),
                file: text("users.sql"),
                sha256: text("ab"),
                known_file: text("old/users.sql"),
                known_sha256: text("cd"),
            },
        ),
        (
            Class::Invalid,
            Refusal::WrongEngine { subject: text("users"), found: Engine::Postgres, expected: Engine::Sqlite },
        ),
        (Class::Invalid, Refusal::InvalidChange { name: text("users"), problem: Flaw::NoName }),
        (Class::Conflict, Refusal::RequestReused { request: RequestId(text("r1")) }),
        (
            Class::NotNow,
            Refusal::ClientIncompatible {
                client: text("shop/a"),
                problem: lockstep_core::session::Incompatibility::Needs { change: text("users") },
            },
        ),
        (Class::Invalid, Refusal::InvalidSession { client: text("shop/a"), problem: Flaw::NoName }),
        (Class::NotNow, Refusal::JoinRefused { node: text("shard-1"), problem: JoinProblem::BadName }),
        (
            Class::Denied,
            Refusal::Denied {
                actor: text("bot"),
                action: Action::RepairClock,
                role: Role::Client,
                needed: Role::Operator,
            },
        ),
        (Class::Denied, Refusal::SecondPersonNeeded { actor: text("ann"), change: text("users") }),
        (Class::NotFound, Refusal::UnknownToken { name: text("ci") }),
        (Class::Invalid, Refusal::InvalidToken { name: text("ci"), problem: Flaw::NoName }),
        (Class::Invalid, Refusal::ReasonTooLong { action: Action::RepairClock, bytes_max: 2_000 }),
        (Class::Invalid, Refusal::ReasonMissing { action: Action::RepairClock }),
        (Class::NotNow, Refusal::NeedsForce { action: Action::RepairClock, blockers: Vec::new() }),
        (
            Class::NotNow,
            Refusal::RollbackRefused { change: text("users"), situation: Situation::NoReverts.into() },
        ),
        (Class::NotNow, Action::RepairClock.refused(Situation::ClockNotAhead)),
        (Class::NotNow, Refusal::StaleReport { node: text("shard-1"), version, state: Staleness::NotInFlight }),
        (Class::NotNow, Refusal::UnknownAnnouncement { session, revision: LogIndex(9), newest: LogIndex(8) }),
        (Class::NotNow, Refusal::ExpiryVoid { session }),
        (Class::NotNow, Refusal::UpgradeFirst { needed: 11, current: 10, agents: vec![text("shard-1")] }),
        // Not given by the state itself: the lease keeper answers a renewal with it.
        (Class::NotNow, Refusal::SessionEvicting { session, by: text("operator"), reason: text("too old") }),
    ]
}

#[test]
fn each_refusal_has_a_class_names_what_it_is_about_and_is_stored() {
    for (class, refusal) in all() {
        assert_eq!(refusal.class(), class, "{refusal}");
        let stored = serde_json::to_value(&refusal).expect("a refusal serialises");
        let names = stored.as_object().expect("an object").iter().filter(|(field, _)| *field != "kind");
        for (field, name) in names.filter_map(|(field, value)| Some((field, value.as_str()?))) {
            assert!(refusal.to_string().contains(name), "{refusal} does not name its {field}");
        }
        let read: Refusal = serde_json::from_value(stored).expect("a refusal deserialises");
        assert_eq!(read, refusal);
    }
}
