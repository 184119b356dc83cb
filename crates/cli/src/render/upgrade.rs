//! `release prepare`, `release finish` and `release rollback`.

use super::look::{Look, Tone};
use super::risks::Hazards;
use super::text::{count, hanging};
use super::{Detail, gate, plan, rehearsal};
use crate::view::{Basis, Finished, LateRows, Plan, RolledBack, Upgrade};
use lockstep_core::message::quoted;
use lockstep_core::objects::listed;
use lockstep_core::release::ReleaseName;
use lockstep_core::step::ClientRequirement;
use lockstep_core::{Step, Timestamp};
use lockstep_presentation::{Stretch, sentence, wording};
use lockstep_proto::view::Gate;
use std::ops::Range;

/// Where lines are broken when the width of the terminal is not known.
const COLUMNS: u16 = 100;

/// Of the label before a fact.
const LABEL_COLUMNS: usize = 12;

/// The question of `release prepare`: the verdict, the hazards, and what runs when. `allowed` are the codes
/// that flags or the project accept.
pub(crate) fn upgrade(
    release: &ReleaseName,
    upgrade: &Upgrade,
    allowed: &[String],
    detail: Detail,
    look: Look,
) -> String {
    let whole = (detail != Detail::Short).then(|| format!("\n{}\n", super::plan(&upgrade.plan, detail, look)));
    let look = Look { width: look.width.or(Some(COLUMNS)), ..look };
    let hazards = Hazards::of(upgrade, allowed);
    let plan = &upgrade.plan;
    let has_failed = plan.unannounced().next().is_some() || plan.fails();
    let decisions = match hazards.decision_count() {
        0 if has_failed => None,
        0 => Some("no decision needed".to_owned()),
        number => Some(look.paint(Tone::Care, &format!("{} needed", count(number as u64, "decision")))),
    };
    let more = match upgrade.notes.iter().map(|note| note.occurrences.len() as u64).sum() {
        _ if detail != Detail::Short => "the whole plan follows".to_owned(),
        0 => "-v shows the whole plan".to_owned(),
        notes => format!("-v shows the whole plan, with {}", count(notes, "minor note")),
    };
    let verdict = match plan.has_gap() {
        _ if plan.fails() => look.paint(Tone::Bad, "a step fails in the rehearsal, see below"),
        true => look.paint(Tone::Bad, "needs downtime: the old release must stop before the new one starts"),
        false => plan::overlap(plan, look),
    };
    let mut lines = vec![
        format!("{}: {verdict}", look.paint(Tone::Strong, &release.to_string())),
        Vec::from_iter(decisions.into_iter().chain([look.paint(Tone::Faint, &more)])).join("; "),
    ];
    lines.extend(hazards.lines(detail, look));
    let fact = |(label, value): (String, String)| {
        hanging(&look.paint(Tone::Faint, &format!("{label:LABEL_COLUMNS$}")), &value, look.width)
    };
    let facts = timeline(upgrade, look).into_iter().chain(warnings(plan));
    lines.extend(facts.filter(|(_, value)| !value.is_empty()).map(fact));
    lines.extend(rehearsal::lines(plan, detail, look));
    lines.extend(whole);
    lines.join("\n")
}

/// What runs when, which step ends the way back, and which hold a long lock. A fact that does not apply is empty.
fn timeline(upgrade: &Upgrade, look: Look) -> Vec<(String, String)> {
    let plan = &upgrade.plan;
    let (steps, notes) = (&plan.planned.change.steps, &plan.planned.notes);
    let deployment = upgrade.steps_before_deployment;
    let pause = match plan.has_gap() {
        true => steps[..deployment].iter().take_while(|step| step.requires == ClientRequirement::Nothing).count(),
        false => deployment,
    };
    let columns = usize::from(look.width.unwrap_or(COLUMNS)).saturating_sub(LABEL_COLUMNS);
    let of_steps = |range: Range<usize>, when: &str| {
        let (steps, notes) = (&steps[range.clone()], notes.get(range).unwrap_or_default());
        let total = format!("{} ({}){when}", count(steps.len() as u64, "step"), plan::duration(steps, notes));
        let named = format!("{total}: {}", Vec::from_iter(steps.iter().map(|step| step.name.as_str())).join("; "));
        match steps {
            [] => "nothing to do".to_owned(),
            _ if named.chars().count() <= columns => named,
            _ => total,
        }
    };

    let deploy = if plan.has_gap() {
        "start the new release; that ends the downtime"
    } else if plan.unannounced().next().is_some() {
        "unsafe, unless the failed test below does not matter to your application"
    } else if plan.planned.change.has_job() {
        "both releases run, if both can read the rows that jobs write; if in doubt, stop the old one first"
    } else if plan.has_unproved_statement() {
        "both releases run, if the unanalysed statement breaks neither; if in doubt, stop the old one first"
    } else {
        "both releases run"
    };
    let (early, downtime) = match plan.has_gap() {
        true => (", before the downtime", of_steps(pause..deployment, ", once you have stopped the old release")),
        false => ("", String::new()),
    };
    let older = plan.cluster.iter().flat_map(|check| &check.waits_for).filter(|_| !plan.has_gap());
    let late = match &Vec::from_iter(older.map(String::as_str))[..] {
        [] => String::new(),
        older => format!(", once {} has stopped", older.join(" and ")),
    };
    let step_at = |position: usize| {
        let stretch = match position {
            _ if position < pause => "prepare",
            _ if position < deployment => "downtime",
            _ => "finish",
        };
        format!("the {stretch} step `{}`", steps[position].name)
    };
    let rollback = steps.iter().position(Step::blocks_rollback).map(step_at);
    let long_lock = |(position, _)| {
        let step = step_at(position);
        ("long lock".to_owned(), format!("{step} blocks your application until it has processed the whole table"))
    };
    let stretches = [
        (Stretch::Prepare.to_string(), of_steps(0..pause, early)),
        ("downtime".to_owned(), downtime),
        (Stretch::Deploy.to_string(), deploy.to_owned()),
        (Stretch::Finish.to_string(), of_steps(deployment..steps.len(), &late)),
        ("rollback".to_owned(), rollback.map(|step| format!("impossible after {step}")).unwrap_or_default()),
    ];
    stretches.into_iter().chain(plan.long_locks().map(long_lock)).collect()
}

fn warnings(plan: &Plan) -> Vec<(String, String)> {
    let unseen = if matches!(plan.basis, Basis::Branch { .. }) { wording::ONLY_NODES_KNOW } else { "" };
    let facts = [
        ("not joined", plan.not_joined().join("; ")),
        ("warning", plan::rails(plan).unwrap_or_default()),
        ("no cluster", unseen.to_owned()),
    ];
    let skips = plan.planned.skips.iter().map(|skip| ("skipped", skip.clone()));
    facts.into_iter().chain(skips).map(|(label, value)| (label.to_owned(), value)).collect()
}

/// Whether a release is finished, and its blockers.
pub(crate) fn finished(finished: &Finished, look: Look, now: Timestamp) -> String {
    let Finished { release, retired, unconfirmed, unknown, jobs, late_rows, at_risk, waiting, .. } = finished;
    let asks = late_rows.as_ref().is_some_and(|late| late.asks);
    let state =
        match (waiting.is_empty() && late_rows.is_none(), unconfirmed.is_empty() && unknown.is_empty() && !asks) {
            (true, _) => sentence!(ReleaseFinished { release }),
            (false, true) => sentence!(FinishWaits { release }),
            (false, false) => sentence!(FinishBlocked { release }),
        };
    let mut lines = Vec::from_iter(retired.iter().map(|older| format!("{older} is retired")));
    lines.push(state + &gates(waiting, look, now));
    lines.extend(late_rows.iter().flat_map(|late| self::late_rows(late, release, look)));
    lines.extend(missed_by_jobs(jobs, look));
    if !at_risk.is_empty() {
        lines.push(wording::WRITES_CAN_BLOCK_ROLLBACK.to_owned());
        lines.extend(at_risk.iter().map(|one| format!("  {}", one.step)));
    }
    if !unknown.is_empty() {
        let warning = sentence!(UnknownBlockFinish { logins: listed(unknown) });
        lines.push(look.paint(Tone::Care, &warning));
        lines.push(wording::NAME_USERS.to_owned());
    }
    if !unconfirmed.is_empty() {
        let older = listed(unconfirmed);
        lines.push(look.paint(Tone::Care, &sentence!(WaitingWillNotHelp { older })));
        lines.push(sentence!(ConfirmOldReleaseStopped { release }));
    }
    lines.join("\n")
}

/// What the finish waits for, with a command for each answer.
fn late_rows(LateRows { step, asks, is_repeatable }: &LateRows, release: &ReleaseName, look: Look) -> Vec<String> {
    if !asks {
        return vec![look.paint(Tone::Care, wording::LATE_ROWS_OUTSTANDING)];
    }
    let question = if *is_repeatable { wording::LATE_ROWS_UNKNOWN } else { wording::LATE_ROWS_UNREPEATABLE };
    let step = quoted(&step.step);
    let repeat = is_repeatable.then(|| sentence!(RepeatLateRows { release, step }));
    [look.paint(Tone::Care, question)]
        .into_iter()
        .chain(repeat)
        .chain([sentence!(KeepLateRows { release, step }), wording::ANSWER_ALL_STATEMENTS.to_owned()])
        .collect()
}

/// Advice for the jobs that have missed writes.
pub(crate) fn missed_by_jobs(jobs: &[String], look: Look) -> Vec<String> {
    let mut lines = Vec::new();
    if !jobs.is_empty() {
        lines.push(look.paint(Tone::Care, wording::JOBS_MISSED_WRITES));
        lines.extend(jobs.iter().map(|job| sentence!(RepeatJob { job })));
    }
    lines
}

/// How far a rollback has come, and what to do next.
pub(crate) fn rolled_back(rollback: &RolledBack, look: Look, now: Timestamp) -> String {
    let RolledBack { release, previous, is_previous_deployed, is_complete, previous_blockers, waiting, .. } =
        rollback;
    let mut lines = vec![match is_complete {
        true => format!("the changes of {release} are rolled back"),
        false => format!("the rollback of {release} is not complete{}", gates(waiting, look, now)),
    }];
    lines.extend((!rollback.kept.kept.is_empty()).then(|| super::kept(&rollback.kept, look)));
    let deployed = sentence!(MarkPreviousDeployed { previous });
    lines.push(match (previous_blockers.is_empty(), is_complete) {
        (true, true) => format!("{previous} can run"),
        (true, false) if *is_previous_deployed => sentence!(RetireRolledBack { previous, release }),
        (true, false) => format!(
            "{}: deploy it, record that with `{deployed}`, and repeat this command",
            look.paint(Tone::Good, &format!("{previous} can start now"))
        ),
        (false, _) => format!(
            "{}:\n{}",
            look.paint(Tone::Bad, &format!("{previous} must not start yet")),
            gate::blockers(previous_blockers, look, now)
        ),
    });
    lines.join("\n")
}

/// Each gate on lines of its own, with a line break before it. Nodes that are at work are left out.
fn gates(gates: &[Gate], look: Look, now: Timestamp) -> String {
    let shown = gates.iter().map(|one| one.by_clock(now)).map(|mut one| {
        one.gate.blockers.retain(|blocker| !blocker.is_at_work);
        format!("\n{}\n{}", gate::headline(&one, look, now), gate::blockers(&one.gate.blockers, look, now))
    });
    shown.collect()
}

#[cfg(test)]
mod tests {
    use super::{RolledBack, Timestamp, rolled_back, upgrade};
    use crate::render::{Detail, Look};
    use crate::view::{Plan, Rehearsal, Upgrade, sample};
    use lockstep_core::Engine;
    use lockstep_core::comparison::{Comparison, Difference, Effect, Release};
    use lockstep_core::rehearsal::Problem;
    use lockstep_core::release::ReleaseName;
    use lockstep_core::text::DETAILS;
    use lockstep_rollout::Grouping;
    use lockstep_rollout::explanation::{Explanation, Stall};

    #[test]
    fn the_plan_of_a_rename_fits_100_by_30_and_repeats_no_hazard() {
        let short = |sql| {
            let look = Look { width: Some(100), ..Look::PLAIN };
            crate::render::plan(&sample::file_plan(sql), Detail::Short, look)
        };
        let screen = short("ALTER TABLE users RENAME COLUMN mail TO email");
        assert_eq!(screen.lines().nth(1), Some("the old and the new release can both run"));
        assert!(screen.lines().count() <= 30 && !screen.contains("acknowledge"), "{screen}");
        let screen = short("ALTER TABLE users ADD COLUMN a text; ALTER TABLE users ADD COLUMN b text");
        assert_eq!(screen.matches("a prepared `SELECT *").count(), 1, "{screen}");
    }

    fn shop(version: &str) -> ReleaseName {
        ReleaseName { app: "shop".to_owned(), version: version.to_owned() }
    }

    #[test]
    fn a_skipped_data_migration_is_on_the_first_screen() {
        let plan =
            sample::upgrade_plan(&[("0002_a", "-- lockstep: skip done by hand\n\nCREATE TABLE a (id int)")]);
        let screen = upgrade(&shop("2"), &Upgrade::of(plan), &[], Detail::Short, Look::PLAIN);
        assert!(screen.contains("\nskipped ") && screen.contains("by hand"), "{screen}");
    }

    #[test]
    fn a_rollback_does_not_ask_for_a_command_that_was_run() {
        for is_previous_deployed in [false, true] {
            let rollback = RolledBack {
                kept: Default::default(),
                release: shop("2"),
                previous: shop("1"),
                is_previous_deployed,
                changes: Vec::new(),
                is_complete: false,
                previous_blockers: Vec::new(),
                waiting: Vec::new(),
            };
            let screen = rolled_back(&rollback, Look::PLAIN, Timestamp(0));
            assert_eq!(screen.contains("lockstep release deployed shop 1"), !is_previous_deployed, "{screen}");
        }
    }

    #[test]
    fn an_approval_is_shown_as_its_hazard() {
        let sql = "ALTER TABLE users ALTER mail TYPE varchar; UPDATE tags SET name = lower(name)";
        let release = ReleaseName { app: "shop".to_owned(), version: "2".to_owned() };
        let screen = upgrade(
            &release,
            &Upgrade::of(sample::upgrade_plan(&[("0002_mail", sql)])),
            &[],
            Detail::Short,
            Look::PLAIN,
        );
        assert!(screen.contains("prepared_result_type") && screen.contains("irreversible"), "{screen}");
        assert!(!screen.contains("approval"), "{screen}");
    }

    #[test]
    fn effects_on_data_name_every_object_even_if_they_are_allowed() {
        let sql = "ALTER TABLE teams ADD a int; UPDATE tags SET name = lower(name);\n-- lockstep: compatible\nDELETE FROM teams; DROP TABLE fax";
        let release = ReleaseName { app: "shop".to_owned(), version: "2".to_owned() };
        let mut plan = sample::upgrade_plan(&[("0002_mail", sql)]);
        plan.assessed.iter_mut().for_each(|hazard| hazard.rows_estimate = Some(7));
        let planned = Upgrade::of(plan);
        let screen = upgrade(
            &release,
            &planned,
            &["irreversible".to_owned()],
            Detail::Short,
            Look { width: Some(300), ..Look::PLAIN },
        );
        for text in [
            "irreversible (already accepted)",
            "update public.tags",
            "public.teams (table size: ~7 rows)",
            "public.fax (table size: ~7 rows)",
        ] {
            assert!(screen.contains(text), "no {text}: {screen}");
        }
    }

    #[test]
    fn a_decision_is_a_statement_with_all_its_consequences_and_the_worst_comes_first() {
        let sql = "ALTER TABLE teams ADD a int;\nALTER TABLE users ADD b int;\n\
            CREATE UNIQUE INDEX by_mail ON users (mail);\nUPDATE tags SET name = lower(name);\nDROP TABLE fax";
        let planned = Upgrade::of(sample::upgrade_plan(&[("0002_a", sql)]));
        let screen = upgrade(&shop("2"), &planned, &[], Detail::Short, Look { width: Some(300), ..Look::PLAIN });
        let expected = [
            "3 decisions needed",
            "To decide:",
            "1. UPDATE tags SET name = lower(name)",
            "at line 4",
            "irreversible:",
            "update public.tags",
            "update_of_column_in_use:",
            "public.tags.name",
            "2. CREATE UNIQUE INDEX by_mail",
            "at line 3",
            "duplicates_fail:",
            "public.by_mail",
            "3. queries that can break",
            "because of line 1",
            "prepared_select_all:",
            "public.teams; public.users",
            "Later, once the old release has stopped",
            "- DROP TABLE fax",
            "at line 5",
            "rows_lost:",
        ];
        let lines = Vec::from_iter(screen.lines().skip(1).map(str::trim_start));
        assert!(lines.iter().zip(expected).all(|(line, start)| line.starts_with(start)), "{screen}");
        assert!(lines[13].ends_with(", and 1 other statement"), "{screen}");
    }

    fn wide(plan: Plan, detail: Detail) -> String {
        upgrade(&shop("2"), &Upgrade::of(plan), &[], detail, Look { width: Some(300), ..Look::PLAIN })
    }

    #[test]
    fn a_pause_is_a_stretch_of_its_own_with_one_point_of_no_return() {
        let reuse = "ALTER TABLE users DROP mail;\nALTER TABLE users ADD mail date";
        for (first, stretch) in [("", "downtime"), ("UPDATE users SET name = lower(name);\n", "prepare")] {
            let screen = wide(sample::upgrade_plan(&[("0002_a", &format!("{first}{reuse}"))]), Detail::Short);
            assert!(screen.starts_with("shop 2: needs downtime") && screen.contains("\ndowntime "), "{screen}");
            assert!(!screen.contains("both releases run") && !screen.contains("->"), "{screen}");
            assert_eq!(screen.matches("impossible after").count(), 1, "{screen}");
            assert!(screen.contains(&format!("impossible after the {stretch} step")), "{screen}");
        }
    }

    #[test]
    fn a_failed_test_has_no_good_news_beside_it_and_details_of_the_untested_need_verbose() {
        let mut plan = sample::upgrade_plan(&[("0002_a", "CREATE TABLE a (id int)")]);
        let difference = Difference {
            release: Release::Old,
            effect: Effect::Fails,
            object: "public.users".to_owned(),
            statement: "SELECT 1".to_owned(),
            expected: "success".to_owned(),
            found: "an error".to_owned(),
            is_of_rollback: false,
            after_step: None,
            redefined: Vec::new(),
        };
        let not_tried = vec![format!("table a{DETAILS}error 42")];
        plan.rehearsal = Some(Rehearsal::Done { problems: Vec::new() });
        plan.comparison = Some(Comparison { differences: vec![difference], not_tried, ..Comparison::default() });

        let screen = wide(plan.clone(), Detail::Short);
        for text in ["unsafe", "test failed: a statement of the old", "actual     an error", "not tested: table a"]
        {
            assert!(screen.contains(text), "no {text}: {screen}");
        }
        for text in ["no decision needed", "every step works", "error 42"] {
            assert!(!screen.contains(text), "{text}: {screen}");
        }
        assert!(wide(plan, Detail::Statements).contains("error 42"));
    }

    #[test]
    fn a_step_that_fails_in_the_rehearsal_is_the_verdict() {
        let mut plan = sample::upgrade_plan(&[("0002_a", "CREATE TABLE a (id int)")]);
        let failure = Problem::StepFails { step: "create a".to_owned(), reason: "no such type".to_owned() };
        plan.rehearsal = Some(Rehearsal::Done { problems: vec![failure] });
        let screen = wide(plan, Detail::Short);
        assert!(screen.starts_with("shop 2: a step fails in the rehearsal"), "{screen}");
        assert!(screen.contains("no such type") && !screen.contains("no decision needed"), "{screen}");
    }

    #[test]
    fn a_long_lock_names_its_step_and_when_it_comes() {
        let mut plan = sample::upgrade_plan(&[("0002_a", "ALTER TABLE users ADD a int;\nDROP TABLE fax")]);
        assert!(!wide(plan.clone(), Detail::Short).contains("long lock"));

        let Explanation { change, notes, .. } = &mut plan.planned;
        let (step, impact) = (change.steps.last_mut().unwrap(), &mut notes.last_mut().unwrap().impact);
        (step.is_heavy, impact.scans, impact.locks[0].stall) = (true, true, Stall::Throughout);
        let expected = format!("\nlong lock   the finish step `{}` blocks", step.name);
        let screen = wide(plan, Detail::Short);
        assert!(screen.contains(&expected), "{screen}");
    }

    #[test]
    fn an_effect_that_is_allowed_is_shown_and_not_counted() {
        let plan = sample::upgrade_plan(&[("0002_a", "UPDATE users SET mail = lower(mail)")]);
        let allowed = Vec::from_iter(plan.assessed.iter().map(|hazard| hazard.code.clone()));
        let screen = upgrade(&shop("2"), &Upgrade::of(plan), &allowed, Detail::Short, Look::PLAIN);
        assert!(screen.contains("\nAlready accepted:\n   - UPDATE users"), "{screen}");
        assert!(screen.contains("no decision needed") && !screen.contains("To decide"), "{screen}");
    }

    #[test]
    fn a_hazard_without_a_heading_lists_its_sentences() {
        let sql = "DROP TABLE fax; DROP TABLE teams CASCADE";
        let mut planned = Upgrade::of(sample::upgrade_plan(&[("0002_a", sql)]));
        let risk = planned.later_hazards.iter_mut().find(|risk| risk.code == "rows_lost").unwrap();
        risk.heading.clear();
        let listed = Vec::from_iter(risk.occurrences.iter().map(|one| format!("       - {}\n", one.text)));
        let screen = upgrade(&shop("2"), &planned, &[], Detail::Short, Look { width: Some(300), ..Look::PLAIN });
        assert!(listed.len() == 2 && screen.contains(&format!("rows_lost:\n{}", listed.concat())), "{screen}");
    }

    #[test]
    fn the_hazards_of_a_rebuild_are_not_put_down_to_its_first_statement() {
        let sql = "CREATE TABLE new_users (id bigint PRIMARY KEY);\nINSERT INTO new_users SELECT id FROM users;\n\
            DROP TABLE users;\nALTER TABLE new_users RENAME TO users";
        let screen = wide(sample::planned(Engine::Sqlite, &[("0002_a", sql)], Grouping::Upgrade), Detail::Short);
        assert!(screen.contains("the table rebuild that begins with CREATE TABLE new_users"), "{screen}");
    }

    #[test]
    fn a_gap_within_a_line_does_not_say_that_the_line_waits_for_itself() {
        let sql =
            "ALTER TABLE users DROP mail; CREATE VIEW everyone AS SELECT * FROM (SELECT * FROM users) AS own";
        let causes = sample::upgrade_plan(&[("0002_a", sql)]).gap_text();
        assert!(causes.contains("after an earlier part of the same line"), "{causes}");
    }

    #[test]
    fn a_statement_appears_once_without_its_comments_and_with_its_approval() {
        let mut plan = sample::upgrade_plan(&[(
            "0002_a",
            "ALTER TABLE users -- for search\nADD UNIQUE (mail);\nALTER TABLE users RENAME mail TO email",
        )]);
        plan.planned.change.steps[0].needs_approval = true;
        let screen = wide(plan, Detail::Short);
        assert_eq!(screen.matches("ALTER TABLE users ADD UNIQUE (mail)\n").count(), 1, "{screen}");
        assert!(screen.contains("approval: ") && !screen.contains(". step "), "{screen}");
    }

    #[test]
    fn the_screen_of_a_rename_begins_with_its_verdict_and_fits_100_by_30() {
        let mut plan = sample::upgrade_plan(&[("0002_email", "ALTER TABLE users RENAME COLUMN mail TO email")]);
        plan.rehearsal = Some(Rehearsal::Done { problems: Vec::new() });
        plan.cluster.as_mut().unwrap().waits_for = vec!["release shop 1.42 (deployed)".to_owned()];
        let release = ReleaseName { app: "shop".to_owned(), version: "1.43".to_owned() };

        let screen = upgrade(&release, &Upgrade::of(plan), &[], Detail::Short, Look::PLAIN);
        assert!(screen.starts_with("shop 1.43: the old and the new release can both run\n"), "{screen}");
        // The question takes one more line.
        assert!(screen.lines().count() < 30, "{screen}");
        assert!(screen.lines().all(|line| line.chars().count() <= 100), "{screen}");
    }
}
