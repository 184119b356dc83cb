//! Errors go out as a status and come back as a problem that says the same.

use lockstep_core::command::Role;
use lockstep_core::message::{Action, Flaw, Named, Objection};
use lockstep_core::{Refusal, SessionId};
use lockstep_proto::limits::{HEADER_LIST_BYTES_MAX, STATUS_VIOLATIONS_MAX};
use lockstep_proto::problem::{Kind, Outcome, Problem};
use lockstep_proto::{convert, status};
use tonic::{Code, Status};

fn name() -> String {
    "0042".to_owned()
}

#[test]
fn refusals_keep_reason_names_and_class() {
    let session = SessionId(17);
    let reason = || "stuck".to_owned();
    let by = || "operator".to_owned();
    let cases = [
        (Refusal::UnknownChange { name: name() }, Kind::NotFound, "UNKNOWN_CHANGE", ("name", "0042")),
        (Refusal::UnknownSession { session }, Kind::NotFound, "UNKNOWN_SESSION", ("session", "17")),
        (
            Refusal::NameTaken { what: Named::Change, name: name() },
            Kind::Conflict,
            "NAME_TAKEN",
            ("what", "change"),
        ),
        (
            Refusal::InvalidChange { name: name(), problem: Flaw::NoKey },
            Kind::Invalid,
            "INVALID_CHANGE",
            ("problem", r#"{"kind":"no_key"}"#),
        ),
        (
            Refusal::Denied { actor: by(), action: Action::Wake, role: Role::Client, needed: Role::Operator },
            Kind::Denied,
            "DENIED",
            ("needed", "operator"),
        ),
        (
            Refusal::ClientIncompatible {
                client: "shop/a".into(),
                problem: lockstep_core::session::Incompatibility::Needs { change: "0001".into() },
            },
            Kind::NotNow,
            "CLIENT_INCOMPATIBLE",
            ("client", "shop/a"),
        ),
        (
            Refusal::SessionEvicting { session, by: by(), reason: reason() },
            Kind::NotNow,
            "SESSION_EVICTING",
            ("reason", "stuck"),
        ),
    ];
    for (refusal, kind, reason, (field, value)) in cases {
        let problem = Problem::from_status(&status::from_refusal(&refusal));
        assert_eq!((problem.kind, problem.reason.as_str()), (kind, reason));
        assert_eq!(problem.metadata.get(field).map(String::as_str), Some(value), "{reason}");
        assert_eq!(problem.message, refusal.to_string());
        assert_eq!((problem.retryable(), problem.outcome()), (false, Outcome::Failed), "{reason}");
    }
}

#[test]
fn blockers_of_a_refused_gate_are_violations() {
    let blockers = ["shard-1", "shop/a"].map(|client| Objection::Client { client: client.into() }).into();
    let refusal = Refusal::NeedsForce { action: Action::RemoveNode { node: "shard-1".into() }, blockers };
    let problem = Problem::from_status(&status::from_refusal(&refusal));
    assert_eq!(problem.kind, Kind::NotNow);
    let names: Vec<&str> = problem.blockers.iter().map(|blocker| blocker.subject.as_str()).collect();
    assert_eq!(names, ["shard-1", "shop/a"]);
}

#[test]
fn large_gates_fit_into_a_trailer() {
    let blockers = vec![Objection::Client { client: "é".repeat(10_000) }; 100];
    let action = Action::RemoveNode { node: "a".repeat(10_000) };
    let status = status::from_refusal(&Refusal::NeedsForce { action, blockers });
    assert_eq!(Problem::from_status(&status).blockers.len(), STATUS_VIOLATIONS_MAX);
    // Base64 makes four bytes of three; a message that is not ASCII is percent-encoded, three bytes for each.
    let encoded = status.details().len() * 4 / 3 + status.message().len() * 3;
    assert!(encoded < HEADER_LIST_BYTES_MAX as usize / 2, "{encoded} bytes of trailers");
}

#[test]
fn other_failures_say_whether_to_retry_and_what_may_have_happened() {
    let cases = [
        (status::not_leader(Some("b:7000")), Kind::NotLeader, true, Outcome::Failed),
        (status::not_leader(None), Kind::NotLeader, true, Outcome::Failed),
        (status::no_quorum("no leader for 12 s"), Kind::NoQuorum, true, Outcome::Failed),
        (status::outcome_unknown("leadership was lost"), Kind::OutcomeUnknown, true, Outcome::Unknown),
        (status::overloaded("1,024 calls"), Kind::Overloaded, true, Outcome::Failed),
        (status::stopping(), Kind::Overloaded, true, Outcome::Failed),
        (status::not_found("no version 9"), Kind::NotFound, false, Outcome::Failed),
        (status::unauthenticated("wrong token"), Kind::Denied, false, Outcome::Failed),
        (status::internal("disk"), Kind::Internal, false, Outcome::Unknown),
        (
            status::invalid(&convert::Error::new("spec.engine", "is not set")),
            Kind::Invalid,
            false,
            Outcome::Failed,
        ),
        (Status::unavailable("connection refused"), Kind::Unreachable, true, Outcome::Unknown),
        (Status::new(Code::Cancelled, "time-out"), Kind::OutcomeUnknown, true, Outcome::Unknown),
        (Status::unimplemented(""), Kind::Unsupported, false, Outcome::Unknown),
    ];
    for (status, kind, retryable, outcome) in cases {
        let problem = Problem::from_status(&status);
        assert_eq!(
            (problem.kind, problem.retryable(), problem.outcome()),
            (kind, retryable, outcome),
            "{status:?}"
        );
        assert!(!problem.message.is_empty());
    }
}

#[test]
fn leader_and_bad_field_are_named() {
    let problem = Problem::from_status(&status::not_leader(Some("b:7000")));
    assert_eq!(problem.leader(), Some("b:7000"));
    let error = convert::Error::new("engine", "is not set").within("spec");
    let problem = Problem::from_status(&status::invalid(&error));
    assert_eq!(problem.fields[0].subject, "spec.engine");
}
