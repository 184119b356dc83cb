//! What operators can do. Each action has a page that says what will happen, and a form that proposes the command.

use super::login::Visitor;
use super::parts::layout::{self, Page, Tab};
use super::parts::{step, text};
use crate::{Dashboard, Fields, Refused, Scene};
use axum::body::Body;
use axum::extract::{Path, State as Shared};
use axum::response::{IntoResponse, Redirect, Response};
use lockstep_core::change::{Change, Hold, Status, StepRecord};
use lockstep_core::{Command, Reply, SessionId, State};
use maud::{Markup, html};
use std::sync::Arc;

/// The subject of an eviction is the id of a session; that of all others is the name of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Action {
    Approve,
    Pause,
    Resume,
    Retry,
    Cancel,
    Rollback,
    Evict,
}

impl Action {
    /// Its name in paths, its label, and the method whose right it needs.
    fn facts(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Approve => ("approve", "Approve", "/lockstep.v1.ChangeService/ApproveChange"),
            Self::Pause => ("pause", "Pause", "/lockstep.v1.ChangeService/HoldChange"),
            Self::Resume => ("resume", "Resume", "/lockstep.v1.ChangeService/ReleaseChange"),
            Self::Retry => ("retry", "Retry", "/lockstep.v1.ChangeService/RetryChange"),
            Self::Cancel => ("cancel", "Cancel", "/lockstep.v1.ChangeService/CancelChange"),
            Self::Rollback => ("rollback", "Roll back", "/lockstep.v1.ChangeService/RollbackChange"),
            Self::Evict => ("evict", "Evict", "/lockstep.v1.SessionService/EvictSession"),
        }
    }

    fn check_right(self, visitor: &Visitor) -> Result<(), Refused> {
        let ((name, _, method), actor) = (self.facts(), visitor.caller.actor());
        let denied =
            || Refused::Denied(format!("{} has the role {}, which may not {name}", actor.name, actor.role));
        visitor.caller.may_call(method).ok_or_else(denied)
    }

    /// Leads to its form. Nothing for a visitor who lacks the right, or on an agent that is cut off.
    pub(super) fn button(self, scene: &Scene<'_>, subject: &str) -> Markup {
        let (name, label, _) = self.facts();
        html! {
            @if scene.is_current && self.check_right(scene.visitor).is_ok() {
                a.button href={ "/actions/" (name) "/" (subject) } aria-label={ (label) " " (subject) } { (label) "…" }
            }
        }
    }

    /// True when the visitor has to type the subject: the action takes something away.
    fn is_destructive(self, approved: Option<&StepRecord>) -> bool {
        match self {
            Self::Approve => approved.is_none_or(|record| record.is_contract() || record.step.revert.is_none()),
            Self::Pause | Self::Resume | Self::Retry => false,
            Self::Cancel | Self::Rollback | Self::Evict => true,
        }
    }

    fn needs_reason(self) -> bool {
        !matches!(self, Self::Approve | Self::Resume | Self::Retry)
    }

    fn command(self, state: &State, subject: &str, form: &Fields) -> Result<Command, Refused> {
        let (change, reason) = (subject.to_owned(), form.get("reason").to_owned());
        let steps = state.change_named(subject).into_iter().flat_map(|change| &change.steps);
        let approved = steps.rev().find(|record| record.step.name == form.get("step"));
        if self.is_destructive(approved) && form.get("confirmation").trim() != subject {
            return Err(Refused::Invalid(format!("type {subject} to confirm")));
        }
        Ok(match self {
            // It names the step that the form has shown: the change may have moved since.
            Self::Approve => Command::ApproveStep { change, step: Some(form.get("step").to_owned()), now: None },
            Self::Pause => Command::HoldChange { change, hold: Hold::NAME_DEFAULT.to_owned(), reason },
            Self::Resume => Command::ReleaseChange { change, hold: form.get("hold").to_owned() },
            Self::Retry => Command::RetryChange { change },
            Self::Cancel => Command::CancelChange { change, reason },
            Self::Rollback => {
                Command::RollbackChange { change, reason, force: false, drops_data: [].into(), keeps: [].into() }
            }
            Self::Evict => {
                let session = SessionId(subject.parse().map_err(|_| Refused::Unknown)?);
                Command::EvictSession { session, reason, force: false }
            }
        })
    }

    fn way_back(self, subject: &str) -> String {
        if self == Self::Evict { "/clients".to_owned() } else { format!("/changes/{subject}") }
    }
}

/// The buttons that make sense for a change now.
pub(super) fn buttons(scene: &Scene<'_>, change: &Change) -> Markup {
    let status = scene.views.status(change);
    let goes_forward = !status.is_final() && status != Status::Reverting;
    let offers = [
        (Action::Approve, change.steps.iter().any(StepRecord::awaits_approval)),
        (Action::Resume, change.is_held() && !status.is_final()),
        (Action::Pause, !change.is_held() && goes_forward),
        (Action::Retry, matches!(status, Status::Reverted | Status::Cancelled)),
        (Action::Cancel, goes_forward),
        (Action::Rollback, change.is_in_effect() && !matches!(status, Status::Reverting | Status::Accepted)),
    ];
    html! { div.actions { @for (action, is_offered) in offers { @if is_offered { (action.button(scene, &change.name)) } } } }
}

pub(super) async fn ask(
    Shared(dashboard): Shared<Arc<Dashboard>>,
    visitor: Visitor,
    Path((action, subject)): Path<(Action, String)>,
) -> Response {
    match action.check_right(&visitor) {
        Ok(()) => {
            dashboard.show(visitor, Fields::default(), move |scene| page(scene, action, &subject, None)).await
        }
        Err(refused) => layout::refusal(&refused, "/"),
    }
}

pub(super) async fn take(
    Shared(dashboard): Shared<Arc<Dashboard>>,
    visitor: Visitor,
    Path((action, subject)): Path<(Action, String)>,
    body: Body,
) -> Result<Response, Response> {
    action.check_right(&visitor).map_err(|refused| layout::refusal(&refused, "/"))?;
    let form = visitor.form(body).await.map_err(|refused| layout::refusal(&refused, "/"))?;
    let Err(refused) = propose(&dashboard, &visitor, action, &subject, &form).await else {
        return Ok(Redirect::to(&action.way_back(&subject)).into_response());
    };
    let problem = refused.to_string();
    let again = dashboard.show(visitor, form, move |scene| page(scene, action, &subject, Some(&problem))).await;
    Ok(if again.status().is_success() { refused.respond(again) } else { again })
}

async fn propose(
    dashboard: &Dashboard,
    visitor: &Visitor,
    action: Action,
    subject: &str,
    form: &Fields,
) -> Result<(), Refused> {
    let _call = dashboard.host.admit_call()?;
    let command = dashboard.look(|views| action.command(views.state(), subject, form))?;
    match visitor.caller.propose(form.get("request_id").to_owned(), command).await? {
        Reply::Unchanged { state, .. } => Err(Refused::Invalid(format!("no change: {state}"))),
        _ => Ok(()),
    }
}

/// The form. The query of the scene is what was entered before, if `problem` has sent it back.
fn page(scene: &Scene<'_>, action: Action, subject: &str, problem: Option<&str>) -> Option<Page> {
    let change = scene.state.change_named(subject).filter(|_| action != Action::Evict);
    let approved = change.and_then(|change| change.steps.iter().find(|record| record.awaits_approval()));
    let (title, explanation) = match action {
        Action::Evict => about_session(scene, subject)?,
        _ => (format!("{} {subject}", action.facts().1), about_change(scene, action, change?, approved)),
    };
    let is_destructive = action.is_destructive(approved);
    let contents = html! {
        h1 { (title) }
        form.card.question method="post" {
            @if let Some(problem) = problem { p.notice.bad role="alert" { (text::sentence(problem)) } }
            (explanation)
            input type="hidden" name="form_token" value=(scene.visitor.form_token);
            // A form that is sent twice takes effect once.
            input type="hidden" name="request_id" value=(uuid::Uuid::new_v4());
            @let is_possible = action != Action::Approve || approved.is_some();
            @if action.needs_reason() {
                label { "Reason, for the audit log" input name="reason" required value=(scene.query.get("reason")); }
            }
            @if is_destructive && is_possible {
                label {
                    span { "Type " code { (subject) } " to confirm" }
                    input name="confirmation" required autocomplete="off" autocapitalize="none" spellcheck="false";
                }
            }
            div.actions {
                @if is_possible { button.primary[!is_destructive].danger[is_destructive] { (title) } }
                a.button href=(action.way_back(subject)) { "Back" }
            }
        }
    };
    let tab = if action == Action::Evict { Tab::Clients } else { Tab::Changes };
    Some(Page { is_live: false, ..Page::new(tab, title, contents) })
}

fn about_session(scene: &Scene<'_>, id: &str) -> Option<(String, Markup)> {
    let session = scene.state.sessions().get(&SessionId(id.parse().ok()?))?;
    let explanation = html! {
        p { "The lease of " strong { (session.title()) } " is no longer renewed. Once it has expired, no step waits for this client." }
        p { "If the client keeps using its database, the next step may break it." }
    };
    Some((format!("Evict session {id}"), explanation))
}

fn about_change(scene: &Scene<'_>, action: Action, change: &Change, approved: Option<&StepRecord>) -> Markup {
    html! {
        @match (action, approved) {
            (Action::Approve, Some(record)) => {
                input type="hidden" name="step" value=(record.step.name);
                p { "You approve the step " strong { (record.step.name) } ", submitted by " (change.submitted_by) "." }
                @if !record.step.approval_reason.is_empty() { p.notice.care { (text::sentence(&record.step.approval_reason)) } }
                p { "These steps have yet to run:" }
                @for other in change.steps.iter().filter(|other| other.is_unfinished()) {
                    details open[other.step.name == record.step.name] { summary { (other.step.name) } (step::sql(&other.step)) }
                }
            }
            (Action::Approve, None) => p { "No step needs an approval." },
            (Action::Pause, _) => p { "No further step starts, and a backfill stops after its batch, until somebody resumes the change." },
            (Action::Resume, _) => fieldset {
                legend { "The change continues once all its holds are removed. This removes:" }
                @for (index, (name, hold)) in change.holds.iter().enumerate() {
                    label.choice { input type="radio" name="hold" value=(name) checked[index == 0]; (hold.by) ": " (hold.reason) }
                }
            },
            (Action::Retry, _) => {
                p { "The steps that failed or were cancelled run again." }
                @if let Some(refusal) = scene.state.retry_problem(change) { p.notice.care { (text::prose(&refusal.to_string())) } }
            }
            (Action::Cancel, _) => p { "The step in flight is reverted on every node, and no further step starts. Steps that have settled stay in effect until you roll the change back." },
            (Action::Rollback, _) => {
                p { "Every step that has settled is reverted on every node, newest first. Columns and tables that the change has added are dropped with their values." }
                @for index in change.planned().collect::<Vec<_>>().into_iter().rev().filter(|index| change.settled_version(*index).is_some()) {
                    details { summary { (change.steps[index].step.name) } (step::sql(&change.steps[index].step)) }
                }
                @if change.is_held() { p.notice.care { "The change is paused. Its rollback starts when you resume it." } }
                @if let Some(refusal) = scene.state.rollback_problem(change) { p.notice.care { (text::prose(&refusal.to_string())) } }
            }
            (Action::Evict, _) => {}
        }
    }
}
