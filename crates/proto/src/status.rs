//! Server side of rich errors: a gRPC status for everything that can go wrong. [`crate::problem`] reads them back.
//!
//! | what | code | `ErrorInfo.reason` |
//! |---|---|---|
//! | a refusal at apply | by its class, see [`code_of`] | its kind in upper case, e.g. `NEEDS_FORCE` |
//! | a request that cannot be read | INVALID_ARGUMENT, with `BadRequest` | `INVALID_FIELD` |
//! | a caller that is not known | UNAUTHENTICATED | `UNAUTHENTICATED` |
//! | a caller that may not call the method | PERMISSION_DENIED | `DENIED` |
//! | this agent does not lead | UNAVAILABLE; metadata `leader` is the leader's client address | `NOT_LEADER` |
//! | no leader, or it cannot reach a majority | UNAVAILABLE | `NO_QUORUM` |
//! | proposed, and nobody knows whether it was committed | UNKNOWN | `OUTCOME_UNKNOWN` |
//! | more work than the agent takes on | RESOURCE_EXHAUSTED | `OVERLOADED` |
//! | the agent is stopping | UNAVAILABLE | `STOPPING` |
//! | the agent's database does not answer | UNAVAILABLE | `DATABASE_UNAVAILABLE` |
//! | an answer that does not fit into a response | FAILED_PRECONDITION | `TOO_LARGE` |
//! | changes that cannot be rehearsed | FAILED_PRECONDITION | `NOT_REHEARSED` |
//! | a plan that is no longer the agent's | FAILED_PRECONDITION | `PLAN_OUTDATED` |
//! | a plan that cannot be submitted | FAILED_PRECONDITION | `PLAN_REFUSED` |
//! | a plan of a command that is too old | FAILED_PRECONDITION | `OLD_COMMAND` |
//! | a rollback that cannot keep all data | FAILED_PRECONDITION | `LOSES_DATA` |
//! | a tenant that cannot be created | FAILED_PRECONDITION | `NOT_CREATED` |
//! | the agent cannot go on | INTERNAL | `INTERNAL` |

use crate::convert;
use crate::limits::{STATUS_DETAIL_CHARS_MAX, STATUS_MESSAGE_CHARS_MAX, STATUS_VIOLATIONS_MAX};
use crate::reason::{DOMAIN, LEADER, Reason};
use lockstep_core::message::{Class, Objection, Refusal};
use lockstep_core::text::cut;
use serde_json::Value;
use std::collections::HashMap;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, FieldViolation, PreconditionViolation, StatusExt};

/// The gRPC code for a refusal of this class.
#[must_use]
pub fn code_of(class: Class) -> Code {
    match class {
        Class::NotFound => Code::NotFound,
        Class::Conflict => Code::AlreadyExists,
        Class::Invalid => Code::InvalidArgument,
        Class::NotNow => Code::FailedPrecondition,
        Class::Denied => Code::PermissionDenied,
    }
}

/// The status of a command that was refused at apply. A refusal that names blockers has one violation for each.
#[must_use]
pub fn from_refusal(refusal: &Refusal) -> Status {
    let names: &[Objection] = match refusal {
        Refusal::NeedsForce { blockers, .. } | Refusal::CannotStart { blockers, .. } => blockers,
        _ => &[],
    };
    let violation = |name: &Objection| {
        PreconditionViolation::new(
            "BLOCKER",
            cut(&name.to_string(), STATUS_DETAIL_CHARS_MAX),
            "the gate waits for it",
        )
    };
    refused(refusal, names.iter().map(violation))
}

/// A request that cannot be read.
#[must_use]
pub fn invalid(error: &convert::Error) -> Status {
    let mut details = described(Reason::InvalidField.name(), HashMap::new());
    details.set_bad_request(vec![FieldViolation::new(&error.field, &error.problem)]);
    status(Code::InvalidArgument, &error.to_string(), details)
}

/// Something that a read asked for is not there, e.g. a version.
#[must_use]
pub fn not_found(message: &str) -> Status {
    plain(Code::NotFound, Reason::NotFound, message)
}

/// This agent does not lead; `leader` is the client address of the agent that does, as far as this one knows.
#[must_use]
pub fn not_leader(leader: Option<&str>) -> Status {
    let metadata = leader.map(|address| (LEADER.to_owned(), address.to_owned()));
    let details = described(Reason::NotLeader.name(), metadata.into_iter().collect());
    let message = match leader {
        Some(address) => format!("this agent is not the leader; ask the agent at {address}"),
        None => "this agent is not the leader and knows none; ask another agent, or again".to_owned(),
    };
    status(Code::Unavailable, &message, details)
}

/// No leader, or the leader cannot reach a majority: nothing was proposed.
#[must_use]
pub fn no_quorum(message: &str) -> Status {
    plain(Code::Unavailable, Reason::NoQuorum, message)
}

/// It was proposed, and nobody knows whether it was committed. A repeat with the same request id tells.
#[must_use]
pub fn outcome_unknown(message: &str) -> Status {
    plain(Code::Unknown, Reason::OutcomeUnknown, message)
}

/// Nobody knows who the caller is.
#[must_use]
pub fn unauthenticated(message: &str) -> Status {
    plain(Code::Unauthenticated, Reason::Unauthenticated, message)
}

/// The caller is known, and may not do that. For refusals at apply, see [`from_refusal`].
#[must_use]
pub fn denied(message: &str) -> Status {
    plain(Code::PermissionDenied, Reason::Denied, message)
}

/// The agent has more work than it takes on; nothing was done.
#[must_use]
pub fn overloaded(message: &str) -> Status {
    plain(Code::ResourceExhausted, Reason::Overloaded, message)
}

/// The agent is stopping; nothing was done.
#[must_use]
pub fn stopping() -> Status {
    plain(Code::Unavailable, Reason::Stopping, "this agent is stopping; ask another one")
}

/// The agent's database does not answer; another agent's may.
#[must_use]
pub fn database_unavailable(message: &str) -> Status {
    plain(Code::Unavailable, Reason::DatabaseUnavailable, message)
}

/// The changes cannot be rehearsed here, which says nothing about them.
#[must_use]
pub fn not_rehearsed(message: &str) -> Status {
    plain(Code::FailedPrecondition, Reason::NotRehearsed, message)
}

/// Planning again gives another plan.
#[must_use]
pub fn plan_outdated(message: &str) -> Status {
    plain(Code::FailedPrecondition, Reason::PlanOutdated, message)
}

/// The plan has problems, or risks that nobody has accepted.
#[must_use]
pub fn plan_refused(message: &str) -> Status {
    plain(Code::FailedPrecondition, Reason::PlanRefused, message)
}

/// The rollback would drop values that it cannot keep.
#[must_use]
pub fn loses_data(message: &str) -> Status {
    plain(Code::FailedPrecondition, Reason::LosesData, message)
}

/// An older command has made or judged the plan.
#[must_use]
pub fn old_command() -> Status {
    let message =
        "this `lockstep` is older than the agent, and would miss its checks against lost data; update the command";
    plain(Code::FailedPrecondition, Reason::OldCommand, message)
}

/// The answer does not fit into a response.
#[must_use]
pub fn too_large(message: &str) -> Status {
    plain(Code::FailedPrecondition, Reason::TooLarge, message)
}

/// A tenant cannot be created, or does not become active.
#[must_use]
pub fn not_created(message: &str) -> Status {
    plain(Code::FailedPrecondition, Reason::NotCreated, message)
}

/// The agent cannot go on; its log says more.
#[must_use]
pub fn internal(message: &str) -> Status {
    plain(Code::Internal, Reason::Internal, message)
}

fn refused(refusal: &Refusal, violations: impl Iterator<Item = PreconditionViolation>) -> Status {
    let (reason, metadata) = fields(refusal);
    let mut details = described(&reason, metadata);
    let violations: Vec<_> = violations.take(STATUS_VIOLATIONS_MAX).collect();
    if !violations.is_empty() {
        details.set_precondition_failure(violations);
    }
    status(code_of(refusal.class()), &refusal.to_string(), details)
}

/// Kind and fields of a refusal, as it serialises: the wire format follows core without a second list of variants.
fn fields(refusal: &Refusal) -> (String, HashMap<String, String>) {
    let Ok(Value::Object(mut fields)) = serde_json::to_value(refusal) else {
        unreachable!("a refusal serialises as an object: it is an internally tagged enum");
    };
    let kind = fields.remove("kind").map(|kind| text(&kind)).unwrap_or_default();
    let metadata = fields.iter().map(|(name, value)| (name.clone(), cut(&text(value), STATUS_DETAIL_CHARS_MAX)));
    (kind.to_ascii_uppercase(), metadata.collect())
}

fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(values) => values.iter().map(text).collect::<Vec<_>>().join(", "),
        other => other.to_string(),
    }
}

fn plain(code: Code, reason: Reason, message: &str) -> Status {
    status(code, message, described(reason.name(), HashMap::new()))
}

fn described(reason: &str, metadata: HashMap<String, String>) -> ErrorDetails {
    ErrorDetails::with_error_info(reason, DOMAIN, metadata)
}

fn status(code: Code, message: &str, details: ErrorDetails) -> Status {
    Status::with_error_details(code, cut(message, STATUS_MESSAGE_CHARS_MAX), details)
}
