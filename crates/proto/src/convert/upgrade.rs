//! What an agent is asked to plan, and its plan.

use super::{Error, enumeration, optional, position, required, same_variants};
use crate::v1;
use crate::view::{
    Driver, FilePlans, Gap, Grouping, MigrationFile, MigrationPath, Occurrence, PlanOptions, PlanProblem,
    RehearsalMode, Risk, SchemaDump, Upgrade, UpgradePlan,
};
use lockstep_core::usage::HazardKind;

same_variants!(v1::HazardKind, HazardKind, Effect, Risk, Note);
same_variants!(v1::Grouping, Grouping, ByFile, UpgradeIfNeeded, Upgrade);
same_variants!(v1::RehearsalMode, RehearsalMode, Never, Always, IfSubmittable, IfDecided);

fn all<T, U: From<T>>(items: Vec<T>) -> Vec<U> {
    items.into_iter().map(Into::into).collect()
}

impl From<Upgrade> for v1::Upgrade {
    fn from(upgrade: Upgrade) -> Self {
        let Driver { names_columns, prepares_statements } = upgrade.driver;
        Self {
            release: Some(upgrade.release.into()),
            files: all(upgrade.files),
            declaration: Some(upgrade.declaration.into()),
            skips_rehearsal: upgrade.skips_rehearsal,
            as_written: upgrade.as_written,
            retention_ms: upgrade.retention_ms,
            limits: Some(upgrade.limits.into()),
            canary: upgrade.canary.map(Into::into),
            waves: upgrade.waves.iter().map(ToString::to_string).collect(),
            driver: Some(v1::Driver { names_columns, prepares_statements }),
        }
    }
}

impl TryFrom<v1::Upgrade> for Upgrade {
    type Error = Error;

    fn try_from(message: v1::Upgrade) -> Result<Self, Error> {
        let v1::Driver { names_columns, prepares_statements } = message.driver.unwrap_or_default();
        let mut declaration = message.declaration.unwrap_or_default();
        declaration.compatibility.get_or_insert_default();
        Ok(Self {
            release: required("release", message.release)?,
            files: all(message.files),
            declaration: required("declaration", Some(declaration))?,
            skips_rehearsal: message.skips_rehearsal,
            as_written: message.as_written,
            retention_ms: message.retention_ms,
            limits: optional("limits", message.limits)?.unwrap_or_default(),
            canary: message.canary.map(Into::into),
            waves: super::change::waves(&message.waves)?,
            driver: Driver { names_columns, prepares_statements },
        })
    }
}

impl From<UpgradePlan> for v1::UpgradePlan {
    fn from(plan: UpgradePlan) -> Self {
        let gap = |Gap { code, file, line, reason, remedy }| v1::Gap {
            code,
            file,
            line: position(line),
            reason,
            remedy,
        };
        Self {
            id: plan.id,
            problems: all(plan.problems),
            gaps: plan.gaps.into_iter().map(gap).collect(),
            decisions: all(plan.decisions),
            later_hazards: all(plan.later_hazards),
            pending_files: plan.pending_files,
            change: plan.change.map(Into::into),
            steps_before_deployment: position(plan.steps_before_deployment),
            is_rehearsed: plan.is_rehearsed,
            accepted: all(plan.accepted),
            notes: all(plan.notes),
        }
    }
}

impl TryFrom<v1::UpgradePlan> for UpgradePlan {
    type Error = Error;

    fn try_from(message: v1::UpgradePlan) -> Result<Self, Error> {
        let gap =
            |v1::Gap { code, file, line, reason, remedy }| Gap { code, file, line: line as usize, reason, remedy };
        Ok(Self {
            id: message.id,
            problems: all(message.problems),
            gaps: message.gaps.into_iter().map(gap).collect(),
            decisions: all(message.decisions),
            later_hazards: all(message.later_hazards),
            pending_files: message.pending_files,
            change: optional("change", message.change)?,
            steps_before_deployment: message.steps_before_deployment as usize,
            is_rehearsed: message.is_rehearsed,
            accepted: all(message.accepted),
            notes: all(message.notes),
        })
    }
}

impl From<Risk> for v1::Risk {
    fn from(Risk { code, occurrences, kind, heading }: Risk) -> Self {
        let occurrence = |Occurrence { place, text, object, rows_estimate, evidence }| v1::Occurrence {
            place,
            text,
            object,
            rows_estimate,
            evidence,
        };
        Self {
            code,
            occurrences: occurrences.into_iter().map(occurrence).collect(),
            kind: v1::HazardKind::from(kind).into(),
            heading,
        }
    }
}

impl From<v1::Risk> for Risk {
    fn from(message: v1::Risk) -> Self {
        let kind = message.kind().try_into().unwrap_or_default();
        let v1::Risk { code, occurrences, heading, .. } = message;
        let occurrence = |v1::Occurrence { place, text, object, rows_estimate, evidence }| Occurrence {
            place,
            text,
            object,
            rows_estimate,
            evidence,
        };
        Self { code, occurrences: occurrences.into_iter().map(occurrence).collect(), kind, heading }
    }
}

impl TryFrom<v1::GetSchemaDumpResponse> for SchemaDump {
    type Error = Error;

    fn try_from(message: v1::GetSchemaDumpResponse) -> Result<Self, Error> {
        let v1::GetSchemaDumpResponse { engine, engine_version, scripts, template_schema } = message;
        Ok(Self {
            engine: enumeration::<v1::Engine, _>("engine", engine)?,
            engine_version,
            scripts,
            template_schema,
        })
    }
}

impl From<MigrationFile> for v1::MigrationFile {
    fn from(MigrationFile { path, text }: MigrationFile) -> Self {
        Self { path, text }
    }
}

impl From<v1::MigrationFile> for MigrationFile {
    fn from(v1::MigrationFile { path, text }: v1::MigrationFile) -> Self {
        Self { path, text }
    }
}

impl From<MigrationPath> for v1::MigrationPath {
    fn from(MigrationPath { shown, files, parent }: MigrationPath) -> Self {
        Self { shown, files: all(files), parent }
    }
}

impl From<v1::MigrationPath> for MigrationPath {
    fn from(v1::MigrationPath { shown, files, parent }: v1::MigrationPath) -> Self {
        Self { shown, files: all(files), parent }
    }
}

impl From<PlanProblem> for v1::PlanProblem {
    fn from(PlanProblem { code, message, hints, file, line }: PlanProblem) -> Self {
        Self { code, message, hints, file, line: position(line) }
    }
}

impl From<v1::PlanProblem> for PlanProblem {
    fn from(v1::PlanProblem { code, message, hints, file, line }: v1::PlanProblem) -> Self {
        Self { code, message, hints, file, line: line as usize }
    }
}

impl From<FilePlans> for v1::PlanFilesResponse {
    fn from(FilePlans { plans_json, problem, refusals }: FilePlans) -> Self {
        Self { plans_json, problem: problem.map(Into::into), refusals: all(refusals) }
    }
}

impl From<v1::PlanFilesResponse> for FilePlans {
    fn from(v1::PlanFilesResponse { plans_json, problem, refusals }: v1::PlanFilesResponse) -> Self {
        Self { plans_json, problem: problem.map(Into::into), refusals: all(refusals) }
    }
}

impl From<PlanOptions> for v1::PlanOptions {
    fn from(options: PlanOptions) -> Self {
        let Driver { names_columns, prepares_statements } = options.driver;
        Self {
            grouping: v1::Grouping::from(options.grouping).into(),
            rehearsal: v1::RehearsalMode::from(options.rehearsal).into(),
            sample_rows: options.sample_rows,
            must_overlap: options.must_overlap,
            allow: options.allow,
            driver: Some(v1::Driver { names_columns, prepares_statements }),
            retention_ms: options.retention_ms,
            limits: Some(options.limits.into()),
            canary: options.canary.map(Into::into),
            waves: options.waves.iter().map(ToString::to_string).collect(),
            is_urgent: options.is_urgent,
            as_written: options.as_written,
            as_if_settled: options.as_if_settled,
            release: options.release.map(Into::into),
            users: options.users,
        }
    }
}

impl TryFrom<v1::PlanOptions> for PlanOptions {
    type Error = Error;

    fn try_from(message: v1::PlanOptions) -> Result<Self, Error> {
        let v1::Driver { names_columns, prepares_statements } = message.driver.unwrap_or_default();
        Ok(Self {
            grouping: enumeration::<v1::Grouping, _>("grouping", message.grouping)?,
            rehearsal: enumeration::<v1::RehearsalMode, _>("rehearsal", message.rehearsal)?,
            sample_rows: message.sample_rows,
            must_overlap: message.must_overlap,
            allow: message.allow,
            driver: Driver { names_columns, prepares_statements },
            retention_ms: message.retention_ms,
            limits: optional("limits", message.limits)?.unwrap_or_default(),
            canary: message.canary.map(Into::into),
            waves: super::change::waves(&message.waves)?,
            is_urgent: message.is_urgent,
            as_written: message.as_written,
            as_if_settled: message.as_if_settled,
            release: optional("release", message.release)?,
            users: message.users,
        })
    }
}
