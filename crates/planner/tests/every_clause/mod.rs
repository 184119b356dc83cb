//! No clause is lost: adding, removing or replacing one in the change of a golden changes the plan, or gets a refusal.
//!
//! [`mutation`] makes the variants of a statement, from its own tokens and from the engine's [`vocabulary`]. A variant need not be
//! valid SQL: then it must be refused, or reach the server as written. Clauses that mean nothing are listed in [`meaningless`];
//! [`reach`] says where PostgreSQL's `ONLY` and `CASCADE` do.

mod meaningless;
mod mutation;
mod reach;
mod vocabulary;

use lockstep_cases::{Case, Kind};
use lockstep_core::step::Action;
use lockstep_core::{Engine, Step};
use lockstep_planner::plan::Message;
use lockstep_planner::script::{self, LeftOut, ScriptStatement};
use lockstep_planner::{Catalog, Plan, Target, plan};
use mutation::Mutation;
use std::cell::LazyCell;
use std::collections::BTreeSet;

/// All of a plan that does not merely quote the file.
#[derive(PartialEq)]
struct Outcome {
    steps: Vec<Step>,
    messages: Vec<Message>,
    left_out: Vec<LeftOut>,
}

impl Outcome {
    fn of(plan: Plan) -> Self {
        let messages = plan.statements.into_iter().flat_map(|statement| statement.messages).collect();
        Self { steps: plan.change.steps, messages, left_out: plan.left_out }
    }
}

/// What the variants of an engine's goldens have shown.
#[derive(Default)]
struct Findings {
    /// Each variant that has the plan of its golden, and no reason for that.
    lost: Vec<String>,
    /// Variants that were planned, not refused.
    planned: usize,
    /// The situations that have been tried. See [`variants`].
    tried: BTreeSet<String>,
}

impl Findings {
    fn add_golden(&mut self, target: Target, stem: &str, change: &str, catalog: &Catalog) {
        let planned = |change: &str| plan(target, "change.sql", stem, change, &mut catalog.clone()).ok();
        let Some(original) = planned(change) else { return };
        let expected = Outcome::of(original.clone());

        let mut searched_to = 0;
        for statement in script::parse(target.engine, change).unwrap().statements {
            let line_start: usize =
                change.split_inclusive('\n').take(statement.line.number - 1).map(str::len).sum();
            let from = searched_to.max(line_start);
            // One with executable comments does not stand in the file as it is read.
            let Some(start) = change[from..].find(&statement.sql).map(|at| from + at) else { continue };
            let earlier = &change[..searched_to];
            searched_to = start + statement.sql.len();
            if is_skipped(&original, &statement) {
                continue;
            }

            let catalog_at_its_turn = LazyCell::new(|| {
                let mut catalog = catalog.clone();
                // Without the later statements the earlier ones may be refused: those before the refusal count.
                _ = plan(target, "earlier.sql", stem, earlier, &mut catalog);
                catalog
            });
            for (situation, mutation) in variants(&original, &statement) {
                let word = reach::Word::of(target.engine, &mutation);
                let must_count = word.map(|word| word.counts(stem, &statement, &mutation, &catalog_at_its_turn));
                if !self.tried.insert(situation) && must_count != Some(true) {
                    continue;
                }
                let variant = [&change[..start], &mutation.sql, &change[searched_to..]].concat();
                let Some(plan) = planned(&variant) else { continue };
                self.planned += 1;
                let must_count =
                    must_count.unwrap_or_else(|| !meaningless::covers(target.engine, &statement, &mutation));
                if must_count && Outcome::of(plan) == expected {
                    self.lost.push(format!("{stem}: {mutation}"));
                }
            }
        }
    }
}

/// The steps for the statement on a line.
fn steps_of(plan: &Plan, line: usize) -> impl Iterator<Item = &Step> {
    plan.change
        .steps
        .iter()
        .zip(&plan.notes)
        .filter(move |(_, note)| note.lines.contains(&line.into()))
        .map(|(step, _)| step)
}

/// True for a statement that does nothing because of its `IF EXISTS` or `IF NOT EXISTS`: its other clauses do not matter.
fn is_skipped(plan: &Plan, statement: &ScriptStatement) -> bool {
    statement.sql.to_uppercase().contains(" EXISTS ")
        && steps_of(plan, statement.line.number).all(|step| step.forward == Action::Nothing)
}

/// The variants of a statement, each with its situation. One variant of each situation is planned, to keep the test short: each clause
/// with each sequence of steps, and each token in each place.
fn variants(plan: &Plan, statement: &ScriptStatement) -> Vec<(String, Mutation)> {
    let (engine, sql) = (plan.change.engine, &statement.sql);
    let steps = Vec::from_iter(steps_of(plan, statement.line.number));
    let first_word = |step: &&Step| format!("{} {},", step.phase, step.name.split(' ').next().unwrap_or_default());
    let sequence: String = steps.iter().map(first_word).collect();
    let of_clauses =
        mutation::of_clauses(engine, sql).into_iter().map(|one| (format!("{sequence} {}", one.change), one));

    // Of a statement that runs as written, only a change of the first words could make a rule take it apart.
    let runs_it =
        |step: &&Step| matches!(&step.forward, Action::Statements { statements, .. } if statements.contains(sql));
    let tokens_max = if steps.iter().any(runs_it) { 4 } else { usize::MAX };
    let of_tokens = mutation::of_tokens(engine, sql, tokens_max).into_iter();
    of_clauses.chain(of_tokens.map(|one| (format!("{} {}", one.place, one.change), one))).collect()
}

fn check(engine: Engine, version: u32) {
    let mut findings = Findings::default();
    let goldens = Case::in_folder(Kind::Golden, engine).unwrap();
    for golden in &goldens {
        let (target, catalog) = golden.catalog_from_text(Target { engine, version });
        findings.add_golden(target, &golden.name, golden.change(), &catalog);
    }
    if engine == Engine::Postgres {
        let schema = Case::parse(Kind::Golden, "reach", reach::SCHEMA.to_owned()).unwrap();
        let (target, catalog) = schema.catalog_from_text(Target { engine, version });
        reach::CHANGES.iter().for_each(|change| findings.add_golden(target, "reach", change, &catalog));
    }
    let Findings { lost, planned, tried } = findings;
    println!("{engine}: {} variants, of which {planned} were planned", tried.len());
    assert!(planned > goldens.len(), "nearly all variants were refused, which shows nothing");
    assert!(lost.is_empty(), "{} variants have the plan of their golden:\n{}", lost.len(), lost.join("\n"));
}

#[test]
fn postgres() {
    check(Engine::Postgres, 15);
}

#[test]
fn sqlite() {
    check(Engine::Sqlite, 3);
}

#[test]
fn mariadb() {
    check(Engine::Mariadb, 1011);
}

#[test]
fn mysql() {
    check(Engine::Mysql, 800);
}
