//! Steps and their actions.

use super::{Error, enumeration, list, optional, required, same_variants};
use crate::v1;
use crate::v1::action::Kind;
use crate::v1::backfill_action::Write;
use lockstep_core::Engine;
use lockstep_core::ahead::Ahead;
use lockstep_core::late_rows::{Answer, Question, Writers};
use lockstep_core::node::Fingerprint;
use lockstep_core::step::{
    Action, Assertion, Backfill, BatchScript, ClientRequirement, HistoryKind, Phase, Prediction, RowWrite, Step,
};
use lockstep_core::substep::Substep;
use lockstep_core::tenant_schema::Part;

same_variants!(v1::Engine, Engine, Sqlite, Postgres, Mariadb, Mysql);
same_variants!(v1::LateRowsAnswer, Answer, Repeat, Keep);
same_variants!(v1::HistoryKind, HistoryKind, List, Heads);
same_variants!(v1::Phase, Phase, Expand, Backfill, Validate, SwitchWrites, SwitchReads, Contract);

impl From<ClientRequirement> for v1::ClientRequirement {
    fn from(value: ClientRequirement) -> Self {
        match value {
            ClientRequirement::Nothing => Self::Nothing,
            ClientRequirement::Upgraded => Self::Upgraded,
            ClientRequirement::Understands => Self::Understands,
        }
    }
}

impl TryFrom<v1::ClientRequirement> for ClientRequirement {
    type Error = Error;

    fn try_from(value: v1::ClientRequirement) -> Result<Self, Error> {
        Ok(match value {
            v1::ClientRequirement::Unspecified | v1::ClientRequirement::Nothing => Self::Nothing,
            v1::ClientRequirement::Upgraded => Self::Upgraded,
            v1::ClientRequirement::Understands => Self::Understands,
        })
    }
}

impl From<Step> for v1::Step {
    fn from(step: Step) -> Self {
        Self {
            name: step.name,
            phase: v1::Phase::from(step.phase).into(),
            forward: Some(step.forward.into()),
            revert: step.revert.map(Into::into),
            preconditions: step.preconditions.into_iter().map(Into::into).collect(),
            targets: step.targets,
            client_requirement: v1::ClientRequirement::from(step.requires).into(),
            needs_approval: step.needs_approval,
            is_scaffolding: step.is_scaffolding,
            restores_at_once: step.restores_at_once,
            skips_retention: step.skips_retention,
            is_point_of_no_return: step.is_point_of_no_return,
            stays_after_rollback: step.stays_after_rollback,
            is_as_written: step.is_as_written,
            can_follow_release: step.can_follow_release,
            is_housekeeping: step.is_housekeeping,
            is_heavy: step.is_heavy,
            job: step.job,
            substeps: step.substeps.into_iter().map(Into::into).collect(),
            part: step.part.map(|part| v1::Part { template: part.template().unwrap_or_default().to_owned() }),
            approval_reason: step.approval_reason,
            prediction: step.prediction.map(Into::into),
            ahead: step.ahead.map(|ahead| (*ahead).into()),
            follows_deployment: step.follows_deployment,
            question: step.question.map(|question| (*question).into()),
            drops_journals: step.drops_journals,
            writers: step.writers.map(|writers| (*writers).into()),
            only_adds_columns: step.only_adds_columns,
            history: step.history.map(|kind| v1::HistoryKind::from(kind).into()),
        }
    }
}

impl From<Question> for v1::LateRowsQuestion {
    fn from(Question { check, if_kept, is_repeatable, is_about_return, job }: Question) -> Self {
        Self { check: Some(check.into()), if_kept: Some(if_kept.into()), is_repeatable, is_about_return, job }
    }
}

impl TryFrom<v1::LateRowsQuestion> for Question {
    type Error = Error;

    fn try_from(
        v1::LateRowsQuestion { check, if_kept, is_repeatable, is_about_return, job }: v1::LateRowsQuestion,
    ) -> Result<Self, Error> {
        Ok(Self {
            check: required("check", check)?,
            if_kept: required("if_kept", if_kept)?,
            is_repeatable,
            is_about_return,
            job,
        })
    }
}

impl From<Writers> for v1::Writers {
    fn from(Writers { old, new }: Writers) -> Self {
        Self { old_users: old.into_iter().collect(), new_users: new.into_iter().collect() }
    }
}

impl From<v1::Writers> for Writers {
    fn from(v1::Writers { old_users, new_users }: v1::Writers) -> Self {
        Self { old: old_users.into_iter().collect(), new: new_users.into_iter().collect() }
    }
}

impl From<Ahead> for v1::Ahead {
    fn from(Ahead { nodes, action, adopts }: Ahead) -> Self {
        let adopts = adopts.into_iter().map(|(name, hash)| (name, hash.map(|hash| hash.0).unwrap_or_default()));
        Self { nodes: nodes.into_iter().collect(), action: Some(action.into()), adopts: adopts.collect() }
    }
}

impl TryFrom<v1::Ahead> for Ahead {
    type Error = Error;

    fn try_from(v1::Ahead { nodes, action, adopts }: v1::Ahead) -> Result<Self, Error> {
        let adopts =
            adopts.into_iter().map(|(name, hash)| (name, (!hash.is_empty()).then_some(Fingerprint(hash))));
        Ok(Self {
            nodes: nodes.into_iter().collect(),
            action: required("action", action)?,
            adopts: adopts.collect(),
        })
    }
}

impl From<Substep> for v1::Substep {
    fn from(Substep { forward, revert, targets }: Substep) -> Self {
        Self { forward, revert, targets }
    }
}

impl From<v1::Substep> for Substep {
    fn from(v1::Substep { forward, revert, targets }: v1::Substep) -> Self {
        Self { forward, revert, targets }
    }
}

impl From<Prediction> for v1::Prediction {
    fn from(Prediction { node, rows, log_bytes, disk_bytes }: Prediction) -> Self {
        Self { node, rows, log_bytes, disk_bytes }
    }
}

impl From<v1::Prediction> for Prediction {
    fn from(v1::Prediction { node, rows, log_bytes, disk_bytes }: v1::Prediction) -> Self {
        Self { node, rows, log_bytes, disk_bytes }
    }
}

impl TryFrom<v1::Step> for Step {
    type Error = Error;

    fn try_from(step: v1::Step) -> Result<Self, Error> {
        Ok(Self {
            name: step.name,
            phase: enumeration::<v1::Phase, _>("phase", step.phase)?,
            forward: required("forward", step.forward)?,
            revert: optional("revert", step.revert)?,
            preconditions: list("preconditions", step.preconditions)?,
            targets: step.targets,
            requires: enumeration::<v1::ClientRequirement, _>("client_requirement", step.client_requirement)?,
            is_scaffolding: step.is_scaffolding,
            restores_at_once: step.restores_at_once,
            skips_retention: step.skips_retention,
            is_point_of_no_return: step.is_point_of_no_return,
            stays_after_rollback: step.stays_after_rollback,
            is_as_written: step.is_as_written,
            can_follow_release: step.can_follow_release,
            is_housekeeping: step.is_housekeeping,
            is_heavy: step.is_heavy,
            job: step.job,
            substeps: step.substeps.into_iter().map(Into::into).collect(),
            part: step.part.map(
                |v1::Part { template }| {
                    if template.is_empty() { Part::Shared } else { Part::Tenants { template } }
                },
            ),
            needs_approval: step.needs_approval,
            approval_reason: step.approval_reason,
            prediction: step.prediction.map(Into::into),
            ahead: optional("ahead", step.ahead)?.map(Box::new),
            follows_deployment: step.follows_deployment,
            question: optional("question", step.question)?.map(Box::new),
            drops_journals: step.drops_journals,
            writers: step.writers.map(|writers| Box::new(writers.into())),
            only_adds_columns: step.only_adds_columns,
            history: step.history.map(|kind| enumeration::<v1::HistoryKind, _>("history", kind)).transpose()?,
        })
    }
}

impl From<Action> for v1::Action {
    fn from(action: Action) -> Self {
        let kind = match action {
            Action::Nothing => Kind::Nothing(v1::NothingAction {}),
            Action::Statements { statements, transactional } => {
                Kind::Statements(v1::StatementsAction { statements, transactional })
            }
            Action::Backfill(backfill) => Kind::Backfill(backfill.into()),
            Action::Assert { assertions } => Kind::Assertions(v1::AssertionsAction {
                assertions: assertions.into_iter().map(Into::into).collect(),
            }),
        };
        Self { kind: Some(kind) }
    }
}

impl TryFrom<v1::Action> for Action {
    type Error = Error;

    fn try_from(action: v1::Action) -> Result<Self, Error> {
        Ok(match action.kind.ok_or_else(|| Error::new("kind", "is not set"))? {
            Kind::Nothing(v1::NothingAction {}) => Self::Nothing,
            Kind::Statements(v1::StatementsAction { statements, transactional }) => {
                Self::Statements { statements, transactional }
            }
            Kind::Backfill(backfill) => Self::Backfill(backfill.try_into()?),
            Kind::Assertions(v1::AssertionsAction { assertions }) => {
                Self::Assert { assertions: list("assertions.assertions", assertions)? }
            }
        })
    }
}

impl From<Backfill> for v1::BackfillAction {
    fn from(backfill: Backfill) -> Self {
        Self {
            table: backfill.table,
            key_columns: backfill.key,
            write: Some(match backfill.write {
                RowWrite::Set(set) => Write::SetClause(set),
                RowWrite::Copy(set) => Write::CopyClause(set),
                RowWrite::Delete => Write::Delete(v1::DeleteRows {}),
                RowWrite::Insert { select, end } => Write::Insert(v1::InsertRows { select, end }),
            }),
            only_where: backfill.only_where,
            batch_rows_max: backfill.batch_rows_max,
            script: backfill.script.map(|BatchScript { statements, is_work_list }| v1::BatchScript {
                statements: statements.into_iter().map(|parts| v1::BatchStatement { parts }).collect(),
                is_work_list,
            }),
        }
    }
}

impl TryFrom<v1::BackfillAction> for Backfill {
    type Error = Error;

    fn try_from(backfill: v1::BackfillAction) -> Result<Self, Error> {
        Ok(Self {
            table: backfill.table,
            key: backfill.key_columns,
            write: match backfill.write.ok_or_else(|| Error::new("backfill.write", "is not set"))? {
                Write::SetClause(set) => RowWrite::Set(set),
                Write::CopyClause(set) => RowWrite::Copy(set),
                Write::Delete(v1::DeleteRows {}) => RowWrite::Delete,
                Write::Insert(v1::InsertRows { select, end }) => RowWrite::Insert { select, end },
            },
            only_where: backfill.only_where,
            batch_rows_max: backfill.batch_rows_max,
            script: backfill.script.map(|v1::BatchScript { statements, is_work_list }| BatchScript {
                statements: statements.into_iter().map(|statement| statement.parts).collect(),
                is_work_list,
            }),
        })
    }
}

impl From<Assertion> for v1::Assertion {
    fn from(assertion: Assertion) -> Self {
        Self {
            name: assertion.name,
            violations_query: assertion.violations_query,
            names_remedies: assertion.names_remedies,
        }
    }
}

impl TryFrom<v1::Assertion> for Assertion {
    type Error = Error;

    fn try_from(assertion: v1::Assertion) -> Result<Self, Error> {
        Ok(Self {
            name: assertion.name,
            violations_query: assertion.violations_query,
            names_remedies: assertion.names_remedies,
        })
    }
}
