//! An agent's answer to a client that sends the files of a release.

use crate::obstacles::{
    refuse_conflicts, refuse_differences, refuse_gap, refuse_nodes_ahead, refuse_too_large, refuse_unfit,
    refuse_unrehearsed, refuse_waiting,
};
use crate::{Plan, Planned, Problem, Refusal, Rehearsal, Rejection, Upgrade};
use lockstep_core::Source;
use lockstep_core::connection::Login;
use lockstep_planner::source::{self, File, SourceChange};
use lockstep_presentation::wording;
use lockstep_proto::view::{self, FilePlans, Gap, Grouping, MigrationFile, PlanOptions, PlanProblem, UpgradePlan};

/// The changes of a release's folder, in order.
pub fn changes(files: &[MigrationFile]) -> Result<Vec<SourceChange>, Rejection> {
    let file = |MigrationFile { path, text }: &MigrationFile| File {
        path: path.clone(),
        shown: path.clone(),
        text: text.clone(),
    };
    source::folder("the folder", files.iter().map(file).collect())
        .map_err(|error| Rejection::new(Problem::InvalidFiles, error.to_string()))
}

/// The options of a request, without its rehearsal.
pub fn options(request: &view::Upgrade) -> PlanOptions {
    PlanOptions {
        grouping: Grouping::Upgrade,
        as_written: request.as_written,
        driver: request.driver,
        retention_ms: request.retention_ms,
        limits: request.limits.clone(),
        canary: request.canary.clone(),
        waves: request.waves.clone(),
        release: Some(request.release.clone()),
        users: request.declaration.logins.iter().filter_map(Login::whole_user).cloned().collect(),
        ..PlanOptions::default()
    }
}

/// Fails if a plan cannot be submitted now. Nobody is there to wait for other changes, or to accept differences.
pub fn refuse_obstacles(plan: &Plan) -> Result<(), Rejection> {
    let plans = std::slice::from_ref(plan);
    refuse_nodes_ahead(plan)?;
    refuse_too_large(plan)?;
    refuse_unfit(plans)?;
    refuse_gap(plan)?;
    refuse_conflicts(plans, false)?;
    refuse_waiting(plan)?;
    refuse_differences(plans)?;
    refuse_unrehearsed(plan).map_err(|rejection| rejection.hint(wording::SKIP_REHEARSAL))
}

/// The answer for files that cannot be planned.
pub fn rejected(rejection: Rejection) -> UpgradePlan {
    UpgradePlan { problems: problems(rejection), ..UpgradePlan::default() }
}

/// The answer for a plan, or for `None` if the cluster has all files.
pub fn planned(request: &view::Upgrade, plan: Option<&Plan>) -> UpgradePlan {
    let mut answer = plan.cloned().map(Upgrade::of).map(shown).unwrap_or_default();
    if answer.problems.is_empty() {
        let files = plan.map(|plan| &plan.files);
        let decisions = Vec::from_iter(answer.decisions.iter().map(|risk| &risk.code));
        let decided =
            (&request.release, &request.declaration, request.skips_rehearsal, &answer.change, files, decisions);
        answer.id = Source::of("", &serde_json::to_vec(&decided).expect("a plan is plain data")).sha256;
    }
    answer
}

fn shown(
    Upgrade { plan, decisions, later_hazards, accepted, notes, steps_before_deployment, .. }: Upgrade,
) -> UpgradePlan {
    let problems = refuse_obstacles(&plan).err().map(problems).unwrap_or_default();
    let gaps = plan.planned.gaps.into_iter().map(|gap| Gap {
        code: gap.code,
        file: gap.line.file.unwrap_or_default(),
        line: gap.line.number,
        reason: gap.reason,
        remedy: gap.remedy,
    });
    UpgradePlan {
        id: String::new(),
        problems,
        gaps: gaps.collect(),
        decisions,
        later_hazards,
        accepted,
        notes,
        pending_files: plan.files.into_iter().map(|file| file.name).collect(),
        change: Some(plan.planned.change),
        steps_before_deployment,
        is_rehearsed: matches!(plan.rehearsal, Some(Rehearsal::Done { .. })),
    }
}

/// One for each refused statement, or else one for the whole.
fn problems(rejection: Rejection) -> Vec<PlanProblem> {
    let is_refused = rejection.problem == Problem::Refused;
    let offer = rejection.hints.iter().find(|hint| *hint == wording::RUN_AS_WRITTEN).cloned();
    let FilePlans { problem, mut refusals, .. } = file_plans(Err(rejection));
    refusals.first_mut().into_iter().for_each(|first| first.hints.extend(offer.clone()));
    if is_refused { refusals } else { Vec::from_iter(problem) }
}

/// The answer of `PlanFiles`.
pub fn file_plans(planned: Planned) -> FilePlans {
    let json = |plan: &Plan| serde_json::to_string(plan).expect("a plan is plain data");
    let (code, Rejection { message, hints, refusals, .. }) = match planned {
        Ok(plans) => return FilePlans { plans_json: plans.iter().map(json).collect(), ..FilePlans::default() },
        Err(rejection) => (rejection.code(), rejection),
    };
    let refused = |Refusal { file, line, code, reason, remedy }| PlanProblem {
        code,
        message: reason,
        hints: vec![remedy],
        file,
        line,
    };
    FilePlans {
        plans_json: Vec::new(),
        problem: Some(PlanProblem { code, message, hints, file: String::new(), line: 0 }),
        refusals: refusals.into_iter().map(refused).collect(),
    }
}

/// The reverse of [`file_plans`]. Fails if a newer agent has answered with a variant that this program does not know.
pub fn read_file_plans(answer: FilePlans) -> serde_json::Result<Planned> {
    let Some(PlanProblem { code, message, hints, .. }) = answer.problem else {
        return answer.plans_json.into_iter().map(Plan::from_json).collect::<Result<_, _>>().map(Ok);
    };
    let refusal = |PlanProblem { code, message, hints, file, line }| Refusal {
        file,
        line,
        code,
        reason: message,
        remedy: hints.concat(),
    };
    let refusals = Vec::from_iter(answer.refusals.into_iter().map(refusal));
    let file = refusals.first().map(|first| first.file.clone());
    Ok(Err(Rejection { problem: serde_json::from_value(code.into())?, message, hints, refusals, file }))
}

#[cfg(test)]
mod tests {
    use super::{file_plans, planned, read_file_plans};
    use crate::{Grouping, Plan, PlanContext, Rehearsal, sample};
    use lockstep_core::rehearsal::Problem;
    use lockstep_core::release::ReleaseName;
    use lockstep_proto::view::Upgrade;

    fn request(version: &str) -> Upgrade {
        Upgrade::new(ReleaseName { app: "shop".to_owned(), version: version.to_owned() }, Vec::new())
    }

    #[test]
    fn plans_and_refusals_reach_a_client_whole() {
        let files = [
            ("0001_a.sql", "BEGIN; ALTER TABLE users RENAME COLUMN name TO title; COMMIT"),
            ("0002_b.sql", "-- lockstep: revert DELETE FROM teams\nINSERT INTO teams VALUES (1); DROP TABLE fax"),
        ];
        let plan = sample::plan(&files, Grouping::Upgrade);
        let read = read_file_plans(file_plans(Ok(vec![plan.clone()]))).unwrap().unwrap().remove(0);
        assert_eq!(Plan { origin: plan.origin.clone(), ..read }, plan);

        let context = PlanContext::offline(Some(lockstep_core::Engine::Sqlite), None, None).unwrap();
        let refused = context.plan(&[sample::file("0001_a.sql", "VACUUM")], Grouping::ByFile);
        assert_eq!(refused.as_ref().unwrap_err().refusals.len(), 1);
        assert_eq!(read_file_plans(file_plans(refused.clone())).unwrap(), refused);
    }

    #[test]
    fn the_id_covers_the_release_and_the_text_of_the_files() {
        let id = |version, sql| {
            planned(&request(version), Some(&sample::plan(&[("0001_a.sql", sql)], Grouping::Upgrade))).id
        };
        assert_eq!(id("1", "DROP TABLE fax"), id("1", "DROP TABLE fax"));
        assert_ne!(id("1", "DROP TABLE fax"), id("2", "DROP TABLE fax"));
        assert_ne!(id("1", "DROP TABLE fax"), id("1", "DROP TABLE fax -- unused"));
    }

    #[test]
    fn a_plan_whose_rehearsal_went_wrong_has_no_id() {
        let done = |problem| Rehearsal::Done { problems: vec![problem] };
        for (rehearsal, code) in [
            (Rehearsal::Impossible { reason: "no server".to_owned() }, "not_rehearsed"),
            (done(Problem::StepFails { step: "a".to_owned(), reason: "no".to_owned() }), "rehearsal_failed"),
            (done(Problem::EndsOtherwise { differences: Vec::new() }), "rehearsal_differs"),
        ] {
            let mut plan = sample::plan(&[("0001_a.sql", "DROP TABLE fax")], Grouping::Upgrade);
            plan.rehearsal = Some(rehearsal);
            let answer = planned(&request("1"), Some(&plan));
            assert_eq!((answer.id.as_str(), answer.problems[0].code.as_str()), ("", code));
        }
    }
}
