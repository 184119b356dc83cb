//! Decides which hazards of a plan need a decision: by their kind, by what the nodes have found, and by the project's answers.

use crate::Plan;
use crate::explanation::Line;
use lockstep_core::usage::{Finding, HazardKind, Question, Topic};
use lockstep_planner::plan::Explained;
use lockstep_planner::{Condition, Hazard, Onset};
use lockstep_proto::limits::USAGE_QUESTIONS_MAX;
use lockstep_proto::view::Driver;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What the nodes have answered to a question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// What they looked for.
    #[serde(flatten)]
    pub question: Question,
    pub finding: Finding,
}

/// What follows from a hazard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Standing {
    /// Somebody must accept it.
    Open {
        /// What shows that it is real, or why the nodes cannot tell. May be empty.
        evidence: String,
    },
    /// A directive above its statement accepts it.
    Accepted,
    /// It is a note.
    Noted,
    /// Its cause is absent.
    RuledOut,
}

/// A hazard of a statement, and what follows from it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assessed {
    #[serde(flatten)]
    pub line: Line,
    /// As `--allow` takes it.
    pub code: String,
    /// Which kind of warning it is.
    pub kind: HazardKind,
    /// From when it is felt.
    #[serde(default)]
    pub onset: Onset,
    /// For people.
    pub text: String,
    /// What all hazards with its code have in common, to be followed by their objects. May be empty.
    pub heading: String,
    /// The table, column, key or step that it concerns. May be empty.
    pub object: String,
    /// The rows of the statement's table, as the engine estimates them.
    pub rows_estimate: Option<u64>,
    /// True when the project's answers about its driver can rule it out.
    pub depends_on_driver: bool,
    /// What follows from it.
    pub standing: Standing,
}

/// What the nodes should look for. Questions beyond the limit of a call stay unanswered.
pub(crate) fn questions(plans: &[Plan], driver: Driver) -> Vec<Question> {
    let statements = plans.iter().filter_map(Plan::analysis).flat_map(|analysis| &analysis.statements);
    let hazards = statements.flat_map(|statement| &statement.hazards);
    let conditions = hazards.filter_map(Hazard::condition).filter(|condition| !is_denied(*condition, driver));
    BTreeSet::from_iter(conditions.flat_map(questions_of)).into_iter().take(USAGE_QUESTIONS_MAX).collect()
}

/// Gives the plans the project's answers, and those of the nodes.
pub(crate) fn add_answers(
    plans: &mut [Plan],
    driver: Driver,
    answers: impl IntoIterator<Item = (Question, Finding)>,
) {
    let answers = BTreeMap::from_iter(answers);
    for plan in plans {
        let answered = |question: Question| Some(Answer { finding: answers.get(&question)?.clone(), question });
        plan.usage = questions(std::slice::from_ref(plan), driver).into_iter().filter_map(answered).collect();
        if let Some(analysis) = plan.analysis() {
            plan.assessed = assess(analysis, driver, &plan.usage);
        }
    }
}

/// True when the project's answers rule the condition out, whatever the nodes find.
fn is_denied(condition: Condition<'_>, driver: Driver) -> bool {
    match condition {
        Condition::PreparedSelectAll(_) | Condition::Prepares => driver.prepares_statements == Some(false),
        Condition::ReadsColumns => driver.names_columns == Some(true),
        _ => false,
    }
}

/// The condition holds if any of these is present. None: nodes cannot tell.
fn questions_of(condition: Condition<'_>) -> Vec<Question> {
    let (topics, table): (&[Topic], _) = match condition {
        Condition::Published(table) => (&[Topic::Publication], table),
        Condition::PreparedSelectAll(table) | Condition::SelectAll(table) => (&[Topic::SelectAll], table),
        Condition::InsertByPosition(table) => (&[Topic::InsertByPosition], table),
        Condition::ColumnsByPosition(table) => (&[Topic::SelectAll, Topic::InsertByPosition], table),
        Condition::Prepares | Condition::ReadsColumns => return Vec::new(),
    };
    topics.iter().map(|&topic| Question { topic, table: table.to_owned() }).collect()
}

/// Every hazard that the steps do not prevent.
pub(crate) fn assess(planned: &lockstep_planner::Plan, driver: Driver, usage: &[Answer]) -> Vec<Assessed> {
    let assessed = |statement: &Explained, hazard: &Hazard| {
        let (heading, object) =
            hazard.summary().map(|summary| (summary.heading, summary.object)).unwrap_or_default();
        let object = if object.is_empty() { statement.table().cloned().unwrap_or_default() } else { object };
        Assessed {
            line: Line::from(&statement.line),
            code: hazard.code(),
            kind: hazard.kind(),
            onset: hazard.onset(),
            text: hazard.to_string(),
            heading: heading.to_owned(),
            object,
            rows_estimate: statement.rows_estimate,
            depends_on_driver: !matches!(hazard.condition(), None | Some(Condition::Published(_))),
            standing: Answers { driver, usage }.standing(statement, hazard),
        }
    };
    let statements = planned.statements.iter();
    statements.flat_map(|statement| statement.hazards.iter().map(|hazard| assessed(statement, hazard))).collect()
}

/// Those of the project, and those of the nodes.
struct Answers<'a> {
    driver: Driver,
    usage: &'a [Answer],
}

impl Answers<'_> {
    fn standing(&self, statement: &Explained, hazard: &Hazard) -> Standing {
        if hazard.kind() == HazardKind::Note {
            return Standing::Noted;
        }
        let evidence = match hazard.condition().and_then(|condition| self.finding(condition)) {
            Some(Finding::Absent) => return Standing::RuledOut,
            Some(Finding::Present { evidence }) => evidence,
            Some(Finding::Unknown { reason }) => {
                format!("Lockstep cannot tell whether this affects you: {reason}")
            }
            None => String::new(),
        };
        let is_accepted =
            matches!(hazard, Hazard::IrreversibleAccepted { .. }) || statement.allowed.contains(&hazard.code());
        if is_accepted { Standing::Accepted } else { Standing::Open { evidence } }
    }

    /// `None` if no node was asked. The project's answer about lists of columns yields to evidence.
    fn finding(&self, condition: Condition<'_>) -> Option<Finding> {
        if is_denied(condition, self.driver) {
            return Some(Finding::Absent);
        }
        let finding_of = |question: Question| {
            let found = self.usage.iter().find(|answer| answer.question == question).map(|answer| &answer.finding);
            let is_answered = question.topic != Topic::Publication && self.driver.names_columns == Some(true);
            match found {
                None | Some(Finding::Unknown { .. }) if is_answered => Some(Finding::Absent),
                found => found.cloned(),
            }
        };
        let findings = questions_of(condition).into_iter().map(finding_of).collect::<Option<Vec<_>>>()?;
        findings.into_iter().max()
    }
}

#[cfg(test)]
mod tests {
    use super::{Driver, Finding, Hazard, Plan, Standing, Topic, add_answers, questions};
    use crate::{Grouping, PlanContext, sample};
    use lockstep_core::Engine;

    const NAMES: Driver = Driver { names_columns: Some(true), prepares_statements: None };
    const NEVER_PREPARES: Driver = Driver { names_columns: Some(false), prepares_statements: Some(false) };

    /// The standing of a code in the plan of a rename, if all nodes give one finding to every question.
    fn standing(code: &str, driver: Driver, finding: Option<Finding>) -> String {
        let files = [("0001_a.sql", "ALTER TABLE users RENAME COLUMN name TO title")];
        let mut plans = [sample::plan(&files, Grouping::Upgrade)];
        let answers =
            questions(&plans, driver).into_iter().filter_map(|question| Some((question, finding.clone()?)));
        let answers = Vec::from_iter(answers);
        add_answers(&mut plans, driver, answers);
        let assessed = plans[0].assessed.iter().find(|assessed| assessed.code == code).expect(code);
        match &assessed.standing {
            Standing::Open { evidence } => format!("open {evidence}").trim_end().to_owned(),
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn each_lookup_names_the_evidence_of_its_own_topics() {
        use Topic::{InsertByPosition, Publication, SelectAll};
        let (table, column) = (|| "public.users".into(), || "name".into());
        for (hazard, topics) in [
            (Hazard::SubscribersNeedColumns { table: table(), columns: column() }, &[Publication][..]),
            (Hazard::PreparedSelectAll { table: table() }, &[SelectAll]),
            (Hazard::TwoForms { table: table(), column: column() }, &[SelectAll]),
            (Hazard::HiddenKeepsPosition { table: table(), column: column() }, &[InsertByPosition]),
            (Hazard::HiddenColumnBreaksInsert { table: table(), column: column() }, &[InsertByPosition]),
            (Hazard::MoreColumns { table: table() }, &[SelectAll, InsertByPosition]),
            (Hazard::OtherColumns { table: table() }, &[SelectAll, InsertByPosition]),
            (Hazard::TwoFormsBreakInsert { table: table(), column: column() }, &[SelectAll, InsertByPosition]),
            (Hazard::TwoFormsMoveColumn { table: table(), column: column() }, &[SelectAll, InsertByPosition]),
        ] {
            let mut analysis = sample::safe_plan().analysis().unwrap().clone();
            analysis.statements[0].hazards = vec![hazard.clone()];
            let mut plans = [Plan::of(String::new(), analysis)];
            for present in [Publication, SelectAll, InsertByPosition] {
                let evidence = || "seen".to_owned();
                let answers =
                    questions(&plans, NAMES).into_iter().map(|question| match question.topic == present {
                        true => (question, Finding::Present { evidence: evidence() }),
                        false => (question, Finding::Absent),
                    });
                add_answers(&mut plans, NAMES, answers);
                let expected = if topics.contains(&present) {
                    Standing::Open { evidence: evidence() }
                } else {
                    Standing::RuledOut
                };
                assert_eq!(plans[0].assessed[0].standing, expected, "{hazard:?} with {present:?}");
            }
        }
    }

    #[test]
    fn an_alias_in_a_join_is_no_table() {
        let schema =
            "CREATE TABLE views (id int PRIMARY KEY, page int); CREATE TABLE pages (id int PRIMARY KEY, host int)";
        let sql = "ALTER TABLE views ADD site int; UPDATE IGNORE views v JOIN pages p ON p.id = v.page SET v.site = p.host";
        let context = PlanContext::offline(Some(Engine::Mysql), None, Some(("schema.sql", schema))).unwrap();
        let plan = context.plan(&[sample::file("0001_a.sql", sql)], Grouping::Upgrade).unwrap().remove(0);
        let of_site = plan.assessed.into_iter().map(|one| one.object);
        assert_eq!(Vec::from_iter(of_site.filter(|object| object.ends_with(".site"))), ["views.site"]);
    }

    #[test]
    fn a_risk_asks_unless_the_nodes_or_the_project_rule_it_out() {
        let (absent, unknown) = (|| Some(Finding::Absent), || Some(Finding::unknown("blind")));
        let present = || Some(Finding::Present { evidence: "seen".to_owned() });
        let unanswered = Driver::default();
        for code in ["subscribers_need_columns", "prepared_select_all", "two_forms"] {
            assert_eq!(standing(code, unanswered, absent()), "RuledOut");
            assert_eq!(
                standing(code, unanswered, unknown()),
                "open Lockstep cannot tell whether this affects you: blind"
            );
            assert_eq!(standing(code, unanswered, None), "open");
            assert_eq!(standing(code, NAMES, present()), "open seen");
        }
        for (code, driver, finding, expected) in [
            (
                "subscribers_need_columns",
                NAMES,
                unknown(),
                "open Lockstep cannot tell whether this affects you: blind",
            ),
            ("two_forms", NAMES, unknown(), "RuledOut"),
            ("two_forms", NAMES, None, "RuledOut"),
            ("two_forms", NEVER_PREPARES, present(), "open seen"),
            ("prepared_select_all", NEVER_PREPARES, present(), "RuledOut"),
            ("insert_of_both_names", NAMES, None, "RuledOut"),
            ("insert_of_both_names", NEVER_PREPARES, absent(), "open"),
        ] {
            assert_eq!(standing(code, driver, finding), expected, "{code}");
        }
    }
}
