use super::review;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::view::{Basis, Conflict, Plan, Rehearsal, sample};
use lockstep_core::Engine;
use lockstep_core::rehearsal::Problem;
use lockstep_core::step::{Action, Prediction};
use lockstep_planner::{Catalog, Target};
use lockstep_rollout::RevertByHand;
use lockstep_rollout::explanation::Line;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

const GITHUB_CHARS_MAX: usize = 65_536;

fn rehearsed_plan() -> Plan {
    let mut plan = sample::explained_plan();
    plan.rehearsal = Some(Rehearsal::Done { problems: Vec::new() });
    plan.cluster.as_mut().unwrap().waits_for = vec!["release shop 1.42 (deployed)".to_owned()];
    plan.planned.change.steps[1].prediction = Some(Prediction {
        node: "shard-a".to_owned(),
        rows: 1_200_000,
        log_bytes: 310_000_000,
        disk_bytes: 95_000_000,
    });
    plan
}

#[test]
fn comments() {
    insta::assert_snapshot!("safe", review(&[sample::safe_plan()], &[], None));
    insta::assert_snapshot!("needs_a_decision", review(&[rehearsed_plan()], &[], None));
    let refusal = Failure::usage("0045_vacuum.sql: line 1: VACUUM is no schema change").hint("run it yourself");
    insta::assert_snapshot!("refused", review(&[], &[], Some(&refusal)));
}

#[test]
fn a_failed_rehearsal_is_refused_with_its_reason() {
    let problems = vec![Problem::StepFails { step: "build index".to_owned(), reason: "no such type".to_owned() }];
    let plans = [Plan { rehearsal: Some(Rehearsal::Done { problems }), ..sample::safe_plan() }];
    let comment = review(&plans, &[], Some(&Failure::new(Exit::Failed, "it fails")));
    assert!(comment.starts_with("<!-- lockstep-plan: refused -->"), "{comment}");
    assert!(comment.contains("step `build index` fails: no such type"), "{comment}");
}

#[test]
fn a_cluster_that_cannot_be_asked_says_nothing_against_the_plan() {
    let comment = review(&[], &[], Some(&Failure::new(Exit::NoQuorum, "no agent could be reached")));
    assert!(comment.starts_with("<!-- lockstep-plan: unknown -->"), "{comment}");
}

/// A comment in which every text from outside is this one.
fn comment_full_of(text: &str) -> String {
    let text = || text.to_owned();
    let mut plan = rehearsed_plan();
    (plan.file, plan.planned.change.name, plan.irreversible) = (text(), text(), vec![text()]);
    plan.basis = Basis::SchemaFile { file: text() };
    plan.rehearsal = Some(Rehearsal::Impossible { reason: text() });
    (plan.planned.remarks, plan.planned.left_out[0].why) = (vec![format!("a {}", text())], text());
    let check = plan.cluster.as_mut().unwrap();
    (check.queued_behind, check.waits_for) = (vec![text()], vec![text()]);
    check.rails_selects_all = vec![text()];
    check.conflict = Some(Conflict { change: text(), object: text(), ..sample::conflict() });
    plan.reverts_by_hand = vec![RevertByHand { line: Line { number: 1, file: None }, sql: text() }];
    plan.assessed.iter_mut().for_each(|hazard| hazard.text = format!("because: {}", text()));
    for statement in &mut plan.planned.statements {
        statement.sql = text();
        statement.as_written.iter_mut().for_each(|impact| impact.locks[0].table = text());
    }
    plan.planned.notes.iter_mut().flat_map(|note| &mut note.impact.locks).for_each(|lock| lock.table = text());
    for step in &mut plan.planned.change.steps {
        (step.name, step.approval_reason) = (text(), text());
        step.forward = Action::Statements { statements: vec![text()], transactional: true };
        step.prediction.iter_mut().for_each(|prediction| prediction.node = text());
    }
    review(&[plan], &[text()], Some(&Failure::usage(text()).hint(text())))
}

/// The elements of a comment, and its text outside of code.
fn parse(comment: &str) -> (Vec<String>, String) {
    let (mut elements, mut text, mut is_code) = (Vec::new(), String::new(), false);
    for event in
        Parser::new_ext(comment, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH | Options::ENABLE_MATH)
    {
        match event {
            Event::Text(words) if !is_code => text.push_str(&words),
            Event::Text(_) | Event::Code(_) => {}
            element => {
                is_code = matches!(element, Event::Start(Tag::CodeBlock(_)))
                    || is_code && element != Event::End(TagEnd::CodeBlock);
                elements.push(format!("{element:?}"));
            }
        }
    }
    (elements, text)
}

#[test]
fn an_author_can_add_no_element_mention_link_or_command() {
    let (expected, _) = parse(&comment_full_of("harmless"));
    for attack in [
        "@all #1 !2 www.evil.example https://evil.example a@evil.example :tada: &#64;all",
        "</details><img src=x> <!-- [a](b) ![a](b) **a** _a_ ~~a~~ $a$",
        "a | b \\| c \\\\| `d|e` \\",
        "` @all",
        "`a` `` @all `",
        "`a`@all`b`",
        "``",
        "\\`@all\\`",
        "a\n```\n@all\n````\n~~~\n\n# a\n/merge\n>>>\n",
        "a\r```\r/merge\u{2028}@all\u{202e}\u{1b}[31m",
    ] {
        let comment = comment_full_of(attack);
        let (elements, text) = parse(&comment);
        assert_eq!(elements, expected, "{comment}");
        assert!(
            !text.contains(['@', '#', '!', '<', '`']) && !text.contains("evil") && !text.contains("tada"),
            "{text}"
        );
        assert!(!comment.lines().any(|line| line.starts_with(['/', '>'])), "{comment}");
        assert!(!comment.contains(['\r', '\u{1b}', '\u{202e}']), "{comment}");
    }
}

#[test]
fn a_long_comment_loses_statements_first_and_hazards_last() {
    for (changes, has_steps, has_all_hazards) in [(25, true, true), (100, false, true), (1_000, false, false)] {
        let comment = review(&vec![rehearsed_plan(); changes], &[], None);
        assert!(comment.len() <= GITHUB_CHARS_MAX && comment.ends_with(super::COMMENT_SHORTENED), "{changes}");
        assert!(!comment.contains("<details>"), "{changes}");
        assert_eq!(comment.contains("With Lockstep"), has_steps, "{changes}");
        assert_eq!(
            comment.matches(&"with its values, and cannot be reverted".to_owned()).count() == changes,
            has_all_hazards,
            "{changes}"
        );
    }
    for text in ["`", "🦀\n", "@ "] {
        let comment = comment_full_of(&text.repeat(20_000));
        assert!(comment.len() <= GITHUB_CHARS_MAX && comment.contains("Refused"), "{text}");
    }
}

#[test]
fn sql_that_is_not_shown_is_not_called_safe() {
    let plan_with = |sql: String| {
        let mut plan = sample::safe_plan();
        plan.planned.change.steps[0].forward = Action::Statements { statements: vec![sql], transactional: true };
        plan
    };
    let padded = |spaces| plan_with(format!("SELECT 1{}, hidden()", " ".repeat(spaces)));
    for (plans, is_shown) in [
        (vec![padded(7_000)], true),
        (vec![padded(9_000)], false),
        (vec![padded(7_000); 10], false),
        (vec![padded(0); 2_000], false),
        // It is too long only once it is escaped.
        (vec![plan_with(format!("SELECT '{}', hidden()", "\u{202e}".repeat(4_000)))], false),
    ] {
        let comment = review(&plans, &[], None);
        assert_eq!(comment.contains("hidden()"), is_shown);
        assert_eq!(comment.contains("✅ Safe"), is_shown);
        assert_eq!(comment.contains(super::COMMENT_INCOMPLETE), !is_shown);
    }
}

#[test]
fn a_long_file_keeps_its_worst_hazards_and_folds_repeats() {
    let add = |table: usize| {
        format!("ALTER TABLE t{table} ADD COLUMN a text;\nALTER TABLE t{table} ADD COLUMN b text;\n")
    };
    let sql = (0..45).map(add).collect::<String>() + "DROP TABLE orders;";
    let comment = review(&[sample::plan_of("0001_a.sql", &sql)], &[], None);
    let (_, hazards) = comment.split_once("**Hazards**").unwrap();
    let (worst, _) = hazards.split_once("- Lines 1, 2: a prepared").expect(hazards);
    assert!(worst.contains("cannot be reverted") && worst.contains("with its rows"), "{hazards}");
}

#[test]
fn a_long_folder_keeps_its_worst_files() {
    let mut plans = vec![sample::plan_of("0001_a.sql", "ALTER TABLE fruits ADD COLUMN a text;"); 400];
    plans.push(sample::plan_of("0401_drop.sql", "DROP TABLE orders;"));
    let comment = review(&plans, &[], None);
    assert!(comment.len() <= GITHUB_CHARS_MAX && comment.contains("files left out"));
    assert!(comment.contains("0401_drop") && comment.contains("with its rows"));
}

#[test]
fn what_lockstep_prevents_is_no_hazard() {
    let target = Target { engine: Engine::Postgres, version: 15 };
    let mut catalog = Catalog::of(Default::default(), Default::default());
    lockstep_planner::replay(target, "schema", "CREATE TABLE users (id int PRIMARY KEY, mail text)", &mut catalog)
        .unwrap();
    let rename = "ALTER TABLE users RENAME COLUMN mail TO email";
    let planned = lockstep_planner::plan(target, "a.sql", "a", rename, &mut catalog).unwrap();
    let comment = review(&[Plan::of("a.sql".to_owned(), planned)], &[], None);
    let (hazards, without) = comment.split_once("**Without Lockstep**").unwrap();
    assert!(
        !hazards.contains("every client that uses") && without.contains("every client that uses"),
        "{comment}"
    );
}

#[test]
fn an_approval_that_holds_up_the_deployment_is_marked() {
    let mut plan = rehearsed_plan();
    plan.planned.change.steps[1].needs_approval = true;
    let comment = review(&[plan], &[], None);
    assert!(comment.contains("`fill users.team`, **before** the deployment"), "{comment}");
    assert!(comment.contains("`drop users.fax`, after the deployment"), "{comment}");
}

#[test]
fn an_upgrade_is_titled_as_a_release() {
    let plan = sample::upgrade_plan(&[("0002_a", "CREATE TABLE a (id int); DROP TABLE fax")]);
    let name = format!("Commands call it `{}`.", plan.planned.change.name);
    let comment = review(&[plan], &[], None);
    assert!(comment.contains("\n#### The next release\n") && comment.contains(&name), "{comment}");
    assert!(["| prepare |", "| deploy |", "| finish |"].map(|stretch| comment.find(stretch).unwrap()).is_sorted());
}
