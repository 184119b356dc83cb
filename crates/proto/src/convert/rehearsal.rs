//! What is rehearsed, and what that shows.

use super::{Error, list, optional, position, required};
use crate::v1;
use crate::v1::rehearsal_finding::Problem as Message;
use lockstep_core::rehearsal::{Change, Finding, Outcome, Predicted, Problem, Recording, Script};

impl From<Change> for v1::RehearsedChange {
    fn from(change: Change) -> Self {
        let steps = change.steps.into_iter().map(Into::into).collect();
        let meeting_point = change.meeting_point.map(position);
        Self { name: change.name, steps, statements: change.statements, meeting_point }
    }
}

impl TryFrom<v1::RehearsedChange> for Change {
    type Error = Error;

    fn try_from(message: v1::RehearsedChange) -> Result<Self, Error> {
        let (steps, meeting_point) =
            (list("steps", message.steps)?, message.meeting_point.map(|count| count as usize));
        Ok(Self { name: message.name, steps, statements: message.statements, meeting_point })
    }
}

impl From<Script> for v1::RecordCodeRequest {
    fn from(Script { statements, code }: Script) -> Self {
        Self { statements, code: code.into_iter().map(position).collect() }
    }
}

impl From<v1::RecordCodeRequest> for Script {
    fn from(v1::RecordCodeRequest { statements, code }: v1::RecordCodeRequest) -> Self {
        Self { statements, code: code.into_iter().map(|at| at as usize).collect() }
    }
}

impl From<Recording> for v1::Recording {
    fn from(recording: Recording) -> Self {
        match recording {
            Recording::Executed { statements } => Self { statements, ..Self::default() },
            Recording::UsesRows => Self { uses_rows: true, ..Self::default() },
            Recording::Failed { reason } => Self { failure: Some(reason), ..Self::default() },
        }
    }
}

impl From<v1::Recording> for Recording {
    fn from(message: v1::Recording) -> Self {
        match message.failure {
            Some(reason) => Self::Failed { reason },
            None if message.uses_rows => Self::UsesRows,
            None => Self::Executed { statements: message.statements },
        }
    }
}

impl From<Outcome> for v1::RehearseChangesResponse {
    fn from(outcome: Outcome) -> Self {
        Self {
            findings: outcome.findings.into_iter().map(Into::into).collect(),
            predictions: outcome.predictions.into_iter().map(Into::into).collect(),
            comparison: outcome.comparison.map(Into::into),
        }
    }
}

impl TryFrom<v1::RehearseChangesResponse> for Outcome {
    type Error = Error;

    fn try_from(message: v1::RehearseChangesResponse) -> Result<Self, Error> {
        Ok(Self {
            findings: list("findings", message.findings)?,
            predictions: list("predictions", message.predictions)?,
            comparison: optional("comparison", message.comparison)?,
            schemas: None,
        })
    }
}

impl From<Predicted> for v1::PredictedStep {
    fn from(Predicted { change, step, prediction }: Predicted) -> Self {
        Self { change, step, prediction: Some(prediction.into()) }
    }
}

impl TryFrom<v1::PredictedStep> for Predicted {
    type Error = Error;

    fn try_from(message: v1::PredictedStep) -> Result<Self, Error> {
        let prediction = message.prediction.ok_or_else(|| Error::new("prediction", "is not set"))?;
        Ok(Self { change: message.change, step: message.step, prediction: prediction.into() })
    }
}

impl From<Finding> for v1::RehearsalFinding {
    fn from(finding: Finding) -> Self {
        let problem = match finding.problem {
            Problem::StepFails { step, reason } => Message::StepFails(v1::StepFailure { step, reason }),
            Problem::RevertFails { step, reason } => Message::RevertFails(v1::StepFailure { step, reason }),
            Problem::EndsOtherwise { differences } => {
                Message::EndsOtherwise(v1::SchemaDifferences { differences })
            }
            Problem::RightsDiffer { differences } => Message::RightsDiffer(v1::SchemaDifferences { differences }),
            Problem::MissingAtMeetingPoint { differences } => {
                Message::MissingAtMeetingPoint(v1::SchemaDifferences { differences })
            }
            Problem::LeavesTraces { differences } => Message::LeavesTraces(v1::SchemaDifferences { differences }),
        };
        Self { change: finding.change, problem: Some(problem) }
    }
}

impl TryFrom<v1::RehearsalFinding> for Finding {
    type Error = Error;

    fn try_from(message: v1::RehearsalFinding) -> Result<Self, Error> {
        Ok(Self { change: message.change, problem: required("problem", message.problem)? })
    }
}

impl TryFrom<Message> for Problem {
    type Error = Error;

    fn try_from(message: Message) -> Result<Self, Error> {
        Ok(match message {
            Message::StepFails(v1::StepFailure { step, reason }) => Self::StepFails { step, reason },
            Message::RevertFails(v1::StepFailure { step, reason }) => Self::RevertFails { step, reason },
            Message::EndsOtherwise(v1::SchemaDifferences { differences }) => Self::EndsOtherwise { differences },
            Message::RightsDiffer(v1::SchemaDifferences { differences }) => Self::RightsDiffer { differences },
            Message::MissingAtMeetingPoint(v1::SchemaDifferences { differences }) => {
                Self::MissingAtMeetingPoint { differences }
            }
            Message::LeavesTraces(v1::SchemaDifferences { differences }) => Self::LeavesTraces { differences },
        })
    }
}
