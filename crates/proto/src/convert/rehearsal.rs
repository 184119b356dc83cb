//! What is rehearsed, and what that shows.

use super::{Error, list, required};
use crate::v1;
use crate::v1::rehearsal_finding::Problem as Message;
use lockstep_core::rehearsal::{Change, Finding, Outcome, Predicted, Problem};

impl From<Change> for v1::RehearsedChange {
    fn from(change: Change) -> Self {
        let steps = change.steps.into_iter().map(Into::into).collect();
        Self { name: change.name, steps, statements: change.statements }
    }
}

impl TryFrom<v1::RehearsedChange> for Change {
    type Error = Error;

    fn try_from(message: v1::RehearsedChange) -> Result<Self, Error> {
        Ok(Self { name: message.name, steps: list("steps", message.steps)?, statements: message.statements })
    }
}

impl From<Outcome> for v1::RehearseChangesResponse {
    fn from(outcome: Outcome) -> Self {
        Self {
            findings: outcome.findings.into_iter().map(Into::into).collect(),
            predictions: outcome.predictions.into_iter().map(Into::into).collect(),
        }
    }
}

impl TryFrom<v1::RehearseChangesResponse> for Outcome {
    type Error = Error;

    fn try_from(message: v1::RehearseChangesResponse) -> Result<Self, Error> {
        Ok(Self {
            findings: list("findings", message.findings)?,
            predictions: list("predictions", message.predictions)?,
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
            Message::LeavesTraces(v1::SchemaDifferences { differences }) => Self::LeavesTraces { differences },
        })
    }
}
