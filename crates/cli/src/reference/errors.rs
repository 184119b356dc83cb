//! `docs/reference/errors.md`. Each row is a real status, read back as the program reads it.

use super::{check, row};
use crate::exit::Exit;
use crate::failure;
use lockstep_client::Problem;
use lockstep_core::command::Role;
use lockstep_core::connection::Login;
use lockstep_core::message::{Action, Cause, Flaw, JoinProblem, Named, Objection, Situation, Staleness, TextFlaw};
use lockstep_core::release::ReleaseName;
use lockstep_core::session::Incompatibility;
use lockstep_core::{Engine, LogIndex, Refusal, RequestId, SessionId, Version};
use lockstep_proto::reason::Reason;
use lockstep_proto::{convert, status};
use tonic::Status;

fn page() -> String {
    let codes = Exit::HELP.lines().filter_map(|line| line.strip_prefix("  ")?.split_once("  "));
    let codes: String = codes.map(|(code, meaning)| row(&[code, meaning.trim()])).collect();
    let failures: String = Reason::ALL.iter().map(|reason| line(&failure(*reason), reason.meaning())).collect();
    let refusals: String =
        refusals().iter().map(|refusal| line(&status::from_refusal(refusal), &refusal.to_string())).collect();
    format!(
        "\
# Errors

<!-- Generated from the error types by `cargo xtask fix`. Do not edit. -->

Scripts should read exit codes, and programs reasons. Messages are for people, and may be reworded in any release. To find the cause of a
symptom, see [Troubleshooting](../operate/troubleshooting.md).

## Exit codes

| code | meaning |
|---|---|
{codes}
## Failed calls

An error that an agent returns from the [API](api.md) carries a `google.rpc.ErrorInfo` with the domain `lockstep` and one of these reasons. Where *retry* says yes, repeat
the request with the same request id, at another agent if there is one: it takes effect at most once.

| reason | gRPC code | exit code | retry | meaning |
|---|---|---|---|---|
{failures}
## Refusals

The cluster received the request and refused it. Nothing has changed. `ErrorInfo.metadata` has the names that the message mentions.

| reason | gRPC code | exit code | retry | example |
|---|---|---|---|---|
{refusals}"
    )
}

fn line(status: &Status, text: &str) -> String {
    let problem = Problem::from_status(status);
    let exit = (failure::exit(&problem) as u8).to_string();
    let retry = if problem.retryable() { "yes" } else { "no" };
    row(&[&format!("`{}`", problem.reason), &format!("{:?}", status.code()), &exit, retry, text])
}

pub(super) fn failure(reason: Reason) -> Status {
    match reason {
        Reason::InvalidField => status::invalid(&convert::Error { field: String::new(), problem: String::new() }),
        Reason::NotFound => status::not_found(""),
        Reason::NotLeader => status::not_leader(Some("db-1:7400")),
        Reason::NoQuorum => status::no_quorum(""),
        Reason::OutcomeUnknown => status::outcome_unknown(""),
        Reason::Unauthenticated => status::unauthenticated(""),
        Reason::Denied => status::denied(""),
        Reason::Overloaded => status::overloaded(""),
        Reason::Stopping => status::stopping(),
        Reason::DatabaseUnavailable => status::database_unavailable(""),
        Reason::TooLarge => status::too_large(""),
        Reason::NotRehearsed => status::not_rehearsed(""),
        Reason::PlanOutdated => status::plan_outdated(""),
        Reason::PlanRefused => status::plan_refused(""),
        Reason::LosesData => status::loses_data(""),
        Reason::OldCommand => status::old_command(),
        Reason::NotCreated => status::not_created(""),
        Reason::Internal => status::internal(""),
    }
}

/// One example of each kind.
pub(super) fn refusals() -> Vec<Refusal> {
    let text = str::to_owned;
    let (change, node, client) = (|| text("0002_email"), || text("shard-2"), || text("shop/web-1"));
    let release = || ReleaseName { app: text("shop"), version: text("1.42") };
    let remove = || Action::RemoveNode { node: node() };
    let session = SessionId(17);
    vec![
        Refusal::NotBootstrapped,
        Refusal::AlreadyBootstrapped { cluster_id: text("7f3a") },
        Refusal::UnknownChange { name: change() },
        Refusal::UnknownNode { name: node() },
        Refusal::UnknownAgent { name: node() },
        Refusal::UnknownSession { session },
        Refusal::NameTaken { what: Named::Change, name: change() },
        Refusal::SourceDiffers {
            name: change(),
            file: text("0002_email.sql"),
            sha256: text("9c1e..."),
            known_file: text("0002_email.sql"),
            known_sha256: text("40b7..."),
        },
        Refusal::WrongEngine { subject: change(), found: Engine::Sqlite, expected: Engine::Postgres },
        Refusal::InvalidChange { name: change(), problem: Flaw::StepCount { steps: 0 } },
        Refusal::RequestReused { request: RequestId(text("deploy-7")) },
        Refusal::ClientIncompatible { client: client(), problem: Incompatibility::Needs { change: change() } },
        Refusal::InvalidSession { client: client(), problem: Flaw::Lease { ttl_ms: 10 } },
        Refusal::JoinRefused { node: node(), problem: JoinProblem::TokenExpired },
        Refusal::Denied { actor: text("ci"), action: remove(), role: Role::Operator, needed: Role::Admin },
        Refusal::SecondPersonNeeded { actor: text("ci"), change: change() },
        Refusal::UnknownToken { name: text("ci") },
        Refusal::InvalidToken { name: text("c i"), problem: Flaw::TokenName },
        Refusal::InvalidText { field: text("name"), problem: TextFlaw::LeadingDash },
        Refusal::ReasonTooLong { action: remove(), bytes_max: 1_000 },
        Refusal::ReasonMissing { action: remove() },
        Refusal::NeedsForce { action: remove(), blockers: vec![Objection::Client { client: client() }] },
        Refusal::RollbackRefused {
            change: change(),
            situation: Box::new(Situation::NothingSettled { change: change() }),
        },
        Action::Cancel { change: change() }.refused(Situation::NeedsRollback { change: change() }),
        Refusal::StaleReport { node: node(), version: Version(8), state: Staleness::NotInFlight },
        Refusal::UnknownAnnouncement { session, revision: LogIndex(90), newest: LogIndex(80) },
        Refusal::ExpiryVoid { session },
        Refusal::NotDue { due_at: None },
        Refusal::SessionEvicting { session, by: text("admin"), reason: text("it hangs") },
        Refusal::UnknownRelease { release: release() },
        Refusal::UnknownPattern { pattern: Login { user: text("backup"), application: text(Login::ANY) } },
        Refusal::InvalidRelease { problem: Flaw::ReleaseName },
        Refusal::CannotStart {
            release: ReleaseName { version: text("1.43"), ..release() },
            blockers: vec![Objection::Blocker { name: change(), cause: Cause::NotInEffect }],
        },
        Refusal::UpgradeFirst { needed: 12, current: 11, agents: vec![node()] },
    ]
}

#[test]
fn the_reference_page_is_up_to_date() {
    check("errors.md", &page());
}

#[test]
fn every_kind_of_refusal_has_an_example() {
    // Serde lists all variants when it meets an unknown one.
    let error = serde_json::from_str::<Refusal>(r#"{"kind": "?"}"#).unwrap_err().to_string();
    let kinds: Vec<&str> = error.split('`').skip(3).step_by(2).collect();
    let examples: Vec<_> = refusals().iter().map(|refusal| serde_json::json!(refusal)["kind"].clone()).collect();
    assert_eq!(examples, kinds);
}
