//! `release prepare`, `release finish` and `release rollback`.

use super::look::{Look, Tone};
use super::risks::Hazards;
use super::text::{count, hanging};
use super::{Detail, gate, plan, rehearsal};
use crate::view::{Finished, Missed, RolledBack, Upgrade};
use lockstep_core::objects::listed;
use lockstep_core::release::ReleaseName;
use lockstep_core::step::ClientRequirement;
use lockstep_core::{Step, Timestamp};
use lockstep_presentation::{Stretch, sentence, wording};
use lockstep_proto::view::Gate;
use lockstep_rollout::explanation::Note;

/// Where lines are broken when the width of the terminal is not known.
const COLUMNS: u16 = 100;

/// Of the label before a fact.
const LABEL_COLUMNS: usize = 12;

/// The question of `release prepare`: the verdict, the hazards, and the three stretches. `allowed` are the codes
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
    let decisions = match hazards.decision_count() {
        0 => "no decision needed".to_owned(),
        number => look.paint(Tone::Care, &format!("{} needed", count(number as u64, "decision"))),
    };
    let more = match upgrade.notes.iter().map(|note| note.occurrences.len() as u64).sum() {
        _ if detail != Detail::Short => "the whole plan follows".to_owned(),
        0 => "-v shows the whole plan".to_owned(),
        notes => format!("-v shows {} and the whole plan", count(notes, "note")),
    };
    let mut lines = vec![
        format!("{}: {}", look.paint(Tone::Strong, &release.to_string()), plan::overlap(&upgrade.plan, look)),
        format!("{decisions}; {}", look.paint(Tone::Faint, &more)),
    ];
    lines.extend(hazards.lines(look));
    let fact = |(label, value): (String, String)| {
        hanging(&look.paint(Tone::Faint, &format!("{label:LABEL_COLUMNS$}")), &value, look.width)
    };
    let facts = stretches(upgrade, look).into_iter().chain(warnings(upgrade));
    lines.extend(facts.filter(|(_, value)| !value.is_empty()).map(fact));
    lines.extend(rehearsal::lines(&upgrade.plan, look));
    lines.extend(whole);
    lines.join("\n")
}

/// A line each.
fn stretches(upgrade: &Upgrade, look: Look) -> [(String, String); 3] {
    let plan = &upgrade.plan;
    let (before, after) = plan.planned.change.steps.split_at(upgrade.steps_before_deployment);
    let (early_notes, late_notes) = plan.planned.notes.split_at(before.len());
    let columns = usize::from(look.width.unwrap_or(COLUMNS)).saturating_sub(LABEL_COLUMNS);
    let of_steps = |steps: &[Step], notes: &[Note]| {
        if steps.is_empty() {
            return "nothing to do".to_owned();
        }
        let total = format!("{} ({})", count(steps.len() as u64, "step"), plan::duration(steps, notes));
        let line = |shown: &[Step]| {
            let more = (shown.len() < steps.len()).then(|| format!("and {} more", steps.len() - shown.len()));
            format!(
                "{total}: {}",
                Vec::from_iter(shown.iter().map(|step| step.name.clone()).chain(more)).join("; ")
            )
        };
        let lines = (1..=steps.len()).map(|number| line(&steps[..number]));
        lines.take_while(|line| line.chars().count() <= columns).last().unwrap_or_else(|| total.clone())
    };

    let older = Vec::from_iter(plan.cluster.iter().flat_map(|check| &check.waits_for).map(String::as_str));
    let both = if plan.planned.change.has_job() {
        "both releases run, if both can read the rows that jobs write; if in doubt, stop the old one first"
    } else if plan.has_unproved_statement() {
        "both releases run, if the opaque statement breaks neither; if in doubt, stop the old one first"
    } else {
        "both releases run"
    };
    let deploy = match (plan.has_gap(), &older[..]) {
        (true, _) => pause(before, early_notes),
        _ if plan.unannounced().next().is_some() => "unsafe: see the failed test below".to_owned(),
        (false, []) => both.to_owned(),
        (false, older) => format!("{both}; the finish waits until {} has stopped", older.join(" and ")),
    };
    [
        (Stretch::Prepare.to_string(), of_steps(before, early_notes)),
        (Stretch::Deploy.to_string(), deploy),
        (Stretch::Finish.to_string(), of_steps(after, late_notes)),
    ]
}

/// A pause runs steps that would otherwise wait for the finish, so it can end the way back, unless an earlier step has.
fn pause(before_deployment: &[Step], notes: &[Note]) -> String {
    let start = before_deployment.iter().take_while(|step| step.requires == ClientRequirement::Nothing).count();
    let (earlier, steps) = before_deployment.split_at(start);
    let (number, duration) = (count(steps.len() as u64, "step"), plan::duration(steps, &notes[start..]));
    let is_way_back_open = !earlier.iter().any(Step::blocks_rollback);
    let last_way_back = steps.iter().find(|step| is_way_back_open && step.blocks_rollback());
    let warning = last_way_back.map(|step| format!("; you cannot roll back after `{}`", step.name));
    format!("needs downtime: both releases are stopped for {number} ({duration}){}", warning.unwrap_or_default())
}

fn warnings(upgrade: &Upgrade) -> Vec<(String, String)> {
    let plan = &upgrade.plan;
    let long_locks = Vec::from_iter(plan.long_locks().map(|(step, _)| step.name.as_str()));
    let facts = [
        ("long locks", long_locks.join("; ")),
        ("not joined", plan.not_joined().join("; ")),
        ("warning", plan::rails(plan).unwrap_or_default()),
    ];
    let skips = plan.planned.skips.iter().map(|skip| ("skipped", skip.clone()));
    facts.into_iter().chain(skips).map(|(label, value)| (label.to_owned(), value)).collect()
}

/// Whether a release is finished, and its blockers.
pub(crate) fn finished(finished: &Finished, look: Look, now: Timestamp) -> String {
    let Finished { release, retired, unconfirmed, unknown, missed, waiting, .. } = finished;
    let state = match (waiting.is_empty(), unconfirmed.is_empty() && unknown.is_empty()) {
        (true, _) => sentence!(ReleaseFinished { release }),
        (false, true) => sentence!(FinishWaits { release }),
        (false, false) => sentence!(FinishBlocked { release }),
    };
    let mut lines = Vec::from_iter(retired.iter().map(|older| format!("{older} is retired")));
    lines.push(state + &gates(waiting, look, now));
    lines.extend(self::missed(missed, look));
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

/// Advice for the data steps that have missed writes.
pub(crate) fn missed(Missed { jobs, updates }: &Missed, look: Look) -> Vec<String> {
    let mut lines = Vec::new();
    if !updates.is_empty() {
        lines.push(look.paint(Tone::Care, wording::UPDATES_MISSED_WRITES));
        lines.extend(updates.iter().map(|step| format!("  {step}")));
    }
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
    use crate::view::{Rehearsal, Upgrade, sample};
    use lockstep_core::release::ReleaseName;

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
        let sql = "ALTER TABLE users ALTER mail TYPE varchar; UPDATE users SET mail = ''";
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
        let sql = "ALTER TABLE teams ADD a int; UPDATE users SET mail = '';\n-- lockstep: compatible\nDELETE FROM teams; DROP TABLE fax";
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
            "irreversible (allowed)",
            "update public.users",
            "delete from public.teams",
            "public.fax (table size: ~7 rows)",
        ] {
            assert!(screen.contains(text), "no {text}: {screen}");
        }
    }

    #[test]
    fn a_decision_is_a_statement_with_all_its_consequences_and_the_worst_comes_first() {
        let sql = "ALTER TABLE teams ADD a int;\nALTER TABLE users ADD b int;\n\
            CREATE UNIQUE INDEX by_mail ON users (mail);\nUPDATE users SET mail = lower(mail);\nDROP TABLE fax";
        let planned = Upgrade::of(sample::upgrade_plan(&[("0002_a", sql)]));
        let screen = upgrade(&shop("2"), &planned, &[], Detail::Short, Look { width: Some(300), ..Look::PLAIN });
        let expected = [
            "3 decisions needed",
            "To decide:",
            "1. UPDATE users SET mail = lower(mail)",
            "at line 4",
            "irreversible:",
            "update public.users",
            "update_of_column_in_use:",
            "public.users.mail",
            "2. CREATE UNIQUE INDEX by_mail",
            "at line 3",
            "duplicates_fail:",
            "public.by_mail",
            "3. ALTER TABLE teams ADD a int",
            "at line 1",
            "prepared_select_all:",
            "public.teams; public.users",
            "Other consequences:",
            "- DROP TABLE fax",
            "at line 5",
            "rows_lost (after the deployment):",
        ];
        let lines = Vec::from_iter(screen.lines().skip(1).map(str::trim_start));
        assert!(lines.iter().zip(expected).all(|(line, start)| line.starts_with(start)), "{screen}");
        assert!(lines[13].ends_with(", and 1 other statement"), "{screen}");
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
