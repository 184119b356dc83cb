//! The verdict on an upgrade: whether both releases can run, and what needs a decision.

use crate::Plan;
use crate::explanation::{Line, Note};
use crate::risks::{Assessed, Standing};
use lockstep_core::Step;
use lockstep_core::step::Phase;
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_core::usage::HazardKind;
use lockstep_planner::{APPROVAL, Onset, REVERT_BY_HAND};
use lockstep_presentation::{sentence, wording};
use lockstep_proto::view::{Occurrence, Risk};
use serde::Serialize;

/// The plan of a release's pending files, with the verdict on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Upgrade {
    /// True when the old and the new release both work once the steps before the deployment have settled.
    pub can_both_run: bool,
    /// How many steps the new release waits for.
    pub steps_before_deployment: usize,
    pub steps_after_deployment: usize,
    /// Risks of the steps before the deployment: a person must accept them, or `--allow`.
    pub decisions: Vec<Risk>,
    /// Hazards that are felt only from the finish.
    pub later_hazards: Vec<Risk>,
    /// Hazards that a directive above their statement accepts.
    pub accepted: Vec<Risk>,
    /// Hazards that need no decision.
    pub notes: Vec<Risk>,
    /// All steps, and why.
    pub plan: Plan,
}

impl Upgrade {
    /// Of a plan that was made for an upgrade.
    pub fn of(plan: Plan) -> Self {
        let steps = &plan.planned.change.steps;
        let before = steps_before_deployment(steps);
        let (early_notes, late_notes) = plan.planned.notes.split_at(before);
        let [early_lines, late_lines] =
            [early_notes, late_notes].map(|notes| Vec::from_iter(notes.iter().flat_map(Note::lines)));
        let is_late = |line: &Line| late_lines.contains(line) && !early_lines.contains(line);

        let irreversible = steps.iter().zip(early_notes).filter(|(step, _)| step.blocks_rollback());
        let irreversible_lines = Vec::from_iter(irreversible.flat_map(|(_, note)| note.lines()));
        let needs_decision = |Assessed { line, onset, .. }: &Assessed| match onset {
            Onset::FirstStep => !is_late(line),
            Onset::Deployment | Onset::AnyStep => true,
            Onset::IrreversibleStep => irreversible_lines.contains(line) || !late_lines.contains(line),
        };

        let allows = |line: &Line, code: &str| {
            let statements = &plan.planned.statements;
            statements
                .iter()
                .any(|statement| statement.line == *line && statement.allowed.iter().any(|one| one == code))
        };

        let (mut decisions, mut later_hazards, mut accepted, mut notes) = Default::default();
        for assessed in &plan.assessed {
            let risks = match assessed.standing {
                Standing::Open { .. } if needs_decision(assessed) => &mut decisions,
                Standing::Open { .. } => &mut later_hazards,
                Standing::Accepted => &mut accepted,
                Standing::Noted => &mut notes,
                Standing::RuledOut => continue,
            };
            add(risks, of_hazard(assessed.clone()));
        }
        for revert in &plan.reverts_by_hand {
            let risks = match (allows(&revert.line, REVERT_BY_HAND), is_late(&revert.line)) {
                (true, _) => &mut accepted,
                (false, true) => &mut later_hazards,
                (false, false) => &mut decisions,
            };
            let text = sentence!(RevertByHand { sql: revert.sql });
            add(
                risks,
                of_other(REVERT_BY_HAND, Occurrence { place: revert.line.place(), text, ..Occurrence::default() }),
            );
        }
        // One fact is one question.
        for (step, note) in
            steps.iter().zip(early_notes).filter(|(step, note)| step.needs_approval && !note.approves_hazards)
        {
            let is_allowed = !note.lines().is_empty() && note.lines().iter().all(|line| allows(line, APPROVAL));
            add(if is_allowed { &mut accepted } else { &mut decisions }, of_approval(step));
        }

        Self {
            can_both_run: !plan.has_gap()
                && plan.unannounced().next().is_none()
                && !plan.differs_by_opaque_statement(),
            steps_before_deployment: before,
            steps_after_deployment: steps.len() - before,
            decisions,
            later_hazards,
            accepted,
            notes,
            plan,
        }
    }

    /// The codes of the decisions that are not among `allowed`.
    pub fn undecided(&self, allowed: &[String]) -> Vec<&str> {
        let open = self.decisions.iter().filter(|risk| !allowed.contains(&risk.code));
        open.map(|risk| risk.code.as_str()).collect()
    }
}

fn of_hazard(Assessed { line, code, kind, text, heading, object, rows_estimate, standing, .. }: Assessed) -> Risk {
    let evidence = if let Standing::Open { evidence } = standing { evidence } else { String::new() };
    let occurrence = Occurrence { place: line.place(), text, object, rows_estimate, evidence };
    Risk { code, occurrences: vec![occurrence], kind, heading }
}

fn of_approval(step: &Step) -> Risk {
    let text = match (step.approval_reason.as_str(), &step.revert) {
        ("", None) => wording::APPROVAL_OF_IRREVERSIBLE,
        ("", Some(_)) if step.phase == Phase::Contract => wording::APPROVAL_BEFORE_FINISH,
        ("", Some(_)) => wording::APPROVAL_BY_PLAN,
        (reason, _) => reason,
    };
    let (place, object) = (format!("step {}", step.name), step.name.clone());
    of_other(APPROVAL, Occurrence { place, text: text.to_owned(), object, ..Occurrence::default() })
}

fn of_other(code: &str, occurrence: Occurrence) -> Risk {
    Risk { code: code.to_owned(), occurrences: vec![occurrence], kind: HazardKind::Risk, heading: String::new() }
}

fn add(risks: &mut Vec<Risk>, new: Risk) {
    match risks.iter_mut().find(|risk| risk.code == new.code) {
        Some(risk) => risk.occurrences.extend(new.occurrences),
        None => risks.push(new),
    }
}

#[cfg(test)]
mod tests {
    use super::Upgrade;
    use crate::{Grouping, PlanContext, sample};
    use lockstep_core::Engine;

    fn codes(risks: &[super::Risk]) -> Vec<(&str, usize)> {
        risks.iter().map(|risk| (risk.code.as_str(), risk.occurrences.len())).collect()
    }

    #[test]
    fn equal_hazards_make_one_decision_and_later_ones_none() {
        let upgrade = Upgrade::of(sample::plan(
            &[
                ("0001_a.sql", "ALTER TABLE users ADD COLUMN a text"),
                ("0002_b.sql", "ALTER TABLE teams ADD COLUMN b text;\nDROP TABLE fax"),
            ],
            Grouping::Upgrade,
        ));
        assert_eq!(codes(&upgrade.decisions), [("prepared_select_all", 2)]);
        assert_eq!(codes(&upgrade.later_hazards), [("rows_lost", 1)]);
        assert_eq!(upgrade.undecided(&["other".to_owned()]), ["prepared_select_all"]);
        assert_eq!(upgrade.undecided(&["prepared_select_all".to_owned()]), [""; 0]);
    }

    #[test]
    fn a_drop_on_sqlite_is_named_and_needs_no_code() {
        let schema = ("schema.sql", "CREATE TABLE users (id integer PRIMARY KEY, fax text NOT NULL)");
        let context = PlanContext::offline(Some(Engine::Sqlite), None, Some(schema)).unwrap();
        let files = [sample::file("0001_a.sql", "ALTER TABLE users DROP COLUMN fax")];
        let upgrade = Upgrade::of(context.plan(&files, Grouping::Upgrade).unwrap().remove(0));
        assert_eq!(codes(&upgrade.later_hazards), [("values_lost", 1)]);
        assert!(!upgrade.undecided(&[]).contains(&"values_lost"));
    }

    #[test]
    fn a_hazard_that_the_new_release_feels_before_its_step_is_a_decision() {
        const LATE_KEY: &str = "CREATE TABLE n (id int PRIMARY KEY, a int DEFAULT 1, b int REFERENCES t (id), c int);
            INSERT INTO n SELECT * FROM t; DROP TABLE t; ALTER TABLE n RENAME TO t; CREATE UNIQUE INDEX k ON t (c)";
        let schema =
            "CREATE TABLE t (id int PRIMARY KEY, a int DEFAULT 1, b int, c int); CREATE UNIQUE INDEX k ON t (c)";
        for (engine, sql, code) in [
            (Engine::Postgres, "DROP INDEX k", "unique_until_dropped"),
            (Engine::Mysql, "DROP INDEX k ON t", "unique_until_dropped"),
            (Engine::Sqlite, "DROP INDEX k", "unique_until_dropped"),
            (Engine::Postgres, "ALTER TABLE t ALTER a DROP DEFAULT", "default_stays"),
            (Engine::Mysql, "ALTER TABLE t MODIFY a int", "default_stays"),
            (Engine::Postgres, "ALTER TABLE t DROP b", "hidden_keeps_position"),
            (Engine::Sqlite, LATE_KEY, "key_comes_late"),
            (Engine::Mysql, "ALTER TABLE t DROP b", "hidden_column_breaks_insert"),
        ] {
            let context = PlanContext::offline(Some(engine), None, Some(("schema.sql", schema))).unwrap();
            let plan = context.plan(&[sample::file("0001_a.sql", sql)], Grouping::Upgrade).unwrap().remove(0);
            let upgrade = Upgrade::of(plan);
            assert!(upgrade.undecided(&[]).contains(&code), "{engine}: {sql}: {:?}", upgrade.undecided(&[]));
        }
    }

    fn upgrade(sql: &str) -> Upgrade {
        Upgrade::of(sample::plan(&[("0001_a.sql", sql)], Grouping::Upgrade))
    }

    #[test]
    fn a_key_asks_only_if_the_running_release_can_violate_it() {
        const KEYS: &str = "CREATE UNIQUE INDEX a ON users (team); ALTER TABLE users ADD FOREIGN KEY (team) REFERENCES teams (id)";
        let asked = |sql: &str| {
            let upgrade = upgrade(&format!("{sql}; {KEYS}"));
            ["duplicates_fail", "violations_fail"].map(|code| upgrade.undecided(&[]).contains(&code))
        };
        assert_eq!(asked("ALTER TABLE users ADD team int"), [false; 2]);
        assert_eq!(asked("ALTER TABLE users ADD team int DEFAULT 1"), [true; 2]);
        assert_eq!(asked("ALTER TABLE users ADD team int; UPDATE users SET team = id"), [true; 2]);
        for key in ["UNIQUE (team, name)", "UNIQUE NULLS NOT DISTINCT (team)"] {
            let upgrade = upgrade(&format!("ALTER TABLE users ADD team int; ALTER TABLE users ADD {key}"));
            assert!(upgrade.undecided(&[]).contains(&"duplicates_fail"), "{key}");
        }
        let notes = upgrade(&format!("ALTER TABLE users ADD team int; {KEYS}")).notes;
        assert_eq!(codes(&notes), [("new_key_blocks_deletes", 1)]);
    }

    #[test]
    fn a_unique_key_that_no_write_can_violate_asks_nothing() {
        let asks = |engine, sql: &str| {
            let schema = ("schema.sql", "CREATE TABLE t (id int PRIMARY KEY, a int, b int, c int, UNIQUE (a))");
            let context = PlanContext::offline(Some(engine), None, Some(schema)).unwrap();
            let plan = context.plan(&[sample::file("0001_a.sql", sql)], Grouping::Upgrade).unwrap().remove(0);
            Upgrade::of(plan).undecided(&[]).contains(&"duplicates_fail")
        };
        for engine in [Engine::Postgres, Engine::Mysql, Engine::Sqlite] {
            assert!(!asks(engine, "CREATE UNIQUE INDEX k ON t (b, a)"), "{engine}");
            assert!(asks(engine, "CREATE UNIQUE INDEX k ON t (b, c)"), "{engine}");
        }
        for (sql, expected) in [
            ("ALTER TABLE t ADD UNIQUE (id, b)", false),
            (
                "ALTER TABLE t ADD u uuid NOT NULL DEFAULT gen_random_uuid(); ALTER TABLE t ADD UNIQUE (u, b)",
                false,
            ),
            ("ALTER TABLE t ADD u text DEFAULT gen_random_uuid()::text; CREATE UNIQUE INDEX k ON t (u)", false),
            (
                "ALTER TABLE t ADD u text DEFAULT left(gen_random_uuid()::text, 2); CREATE UNIQUE INDEX k ON t (u)",
                true,
            ),
            (
                "ALTER TABLE t ADD u text DEFAULT gen_random_uuid(); UPDATE t SET u = b; ALTER TABLE t ADD UNIQUE (u)",
                true,
            ),
        ] {
            assert_eq!(asks(Engine::Postgres, sql), expected, "{sql}");
        }
    }

    #[test]
    fn a_foreign_key_that_is_absent_until_the_finish_is_a_decision() {
        let schema = "CREATE TABLE p (id int PRIMARY KEY);
            CREATE TABLE c (id int PRIMARY KEY, a int, CONSTRAINT k FOREIGN KEY (a) REFERENCES p (id))";
        let sql = "ALTER TABLE c DROP FOREIGN KEY k;\nALTER TABLE p MODIFY id bigint NOT NULL;
            ALTER TABLE c MODIFY a bigint;\nALTER TABLE c ADD CONSTRAINT k2 FOREIGN KEY (a) REFERENCES p (id)";
        let context = PlanContext::offline(Some(Engine::Mysql), None, Some(("schema.sql", schema))).unwrap();
        let plan = context.plan(&[sample::file("0001_a.sql", sql)], Grouping::Upgrade).unwrap().remove(0);
        assert!(Upgrade::of(plan).undecided(&[]).contains(&"key_gap"));
    }

    #[test]
    fn an_irreversible_step_is_one_question_which_its_statement_can_answer() {
        // It has no journal, because it changes labels too.
        const UPDATE: &str = "UPDATE tags SET name = lower(name)";
        assert_eq!(upgrade("UPDATE users SET name = lower(name)").undecided(&[]), ["update_of_column_in_use"]);
        assert_eq!(upgrade(UPDATE).undecided(&[]), ["update_of_column_in_use", "irreversible"]);
        let allowed = upgrade(&format!("-- lockstep: allow irreversible, update_of_column_in_use\n{UPDATE}"));
        assert_eq!((allowed.decisions.len(), allowed.accepted.len()), (0, 2));
        let other = upgrade(&format!("-- lockstep: allow irreversible\nCREATE INDEX a ON teams (id);\n{UPDATE}"));
        assert!(other.undecided(&[]).contains(&"irreversible"));
    }

    #[test]
    fn an_approval_is_not_asked_beside_its_reason() {
        let asked = |engine, sql: &str| {
            let schema = ("schema.sql", "CREATE TABLE t (id int PRIMARY KEY, a varchar(9))");
            let context = PlanContext::offline(Some(engine), None, Some(schema)).unwrap();
            let plan = context.plan(&[sample::file("0001_a.sql", sql)], Grouping::Upgrade).unwrap().remove(0);
            let upgrade = Upgrade::of(plan);
            ["copy_is_irreversible", "values_lost", "approval"].map(|code| upgrade.undecided(&[]).contains(&code))
        };
        let convert = "-- lockstep: copy\nALTER TABLE t CONVERT TO CHARACTER SET latin1";
        assert_eq!(asked(Engine::Mysql, convert), [true, false, false]);
        let reuse = "ALTER TABLE t DROP a;\nALTER TABLE t ADD a date";
        assert_eq!(asked(Engine::Postgres, reuse), [false, true, false]);
    }

    #[test]
    fn the_drop_of_a_plain_index_needs_approval_only_where_hints_can_fail() {
        let schema =
            ("schema.sql", "CREATE TABLE users (id int PRIMARY KEY, a int); CREATE INDEX by_a ON users (a)");
        for (engine, sql) in [(Engine::Postgres, "DROP INDEX by_a"), (Engine::Mysql, "DROP INDEX by_a ON users")] {
            let context = PlanContext::offline(Some(engine), None, Some(schema)).unwrap();
            let plan = context.plan(&[sample::file("0001_a.sql", sql)], Grouping::Upgrade).unwrap().remove(0);
            let needs_approval = plan.planned.change.steps.iter().any(|step| step.needs_approval);
            assert_eq!(needs_approval, engine == Engine::Mysql, "{sql}");
        }
    }

    #[test]
    fn only_approvals_before_the_deployment_are_decisions() {
        let mut plan = sample::plan(
            &[("0001_a.sql", "CREATE TABLE a (id int PRIMARY KEY);\nDROP TABLE fax")],
            Grouping::Upgrade,
        );
        assert!(plan.planned.change.steps.iter().any(|step| step.needs_approval));
        assert_eq!(codes(&Upgrade::of(plan.clone()).decisions), []);
        plan.planned.change.steps[0].needs_approval = true;
        assert_eq!(codes(&Upgrade::of(plan).decisions), [("approval", 1)]);
    }
}
