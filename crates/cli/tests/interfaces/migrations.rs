//! What people write into migrations, directives and plan files, and the codes with which the planner answers.

use crate::released::{self, Facts};
use crate::source::Source;
use crate::wire_format::{Direction, shape_of};
use lockstep_core::Engine;
use lockstep_core::limits::Kind;
use lockstep_planner::{plan_file, script};

#[test]
fn interface_snapshot_of_directives() {
    let parse = |directive: &str| {
        let statement = "ALTER TABLE users ADD COLUMN mail text;";
        let engine = if directive == "copy" { Engine::Mysql } else { Engine::Sqlite };
        let directive = directive.replace("COLUMN", "mail").replace("CODE", "opaque");
        script::parse(engine, &format!("-- lockstep: {directive}\n{statement}"))
    };
    // The error for an unknown directive lists the known ones. Each is tried, with its placeholders as names.
    let error = parse("?").expect_err("it is no directive").to_string();
    let mut facts = Facts::new();
    for form in error.lines().skip(1).filter_map(|line| line.trim().split("  ").next()) {
        let script = parse(form).unwrap_or_else(|error| panic!("`{form}` is listed, but refused: {error}"));
        let is_job = form.starts_with("job");
        let belongs_to_statement =
            !form.starts_with("skip") && !form.starts_with("allow") && form != "as-written" && !is_job;
        assert_eq!(script.statements.len(), 1 + usize::from(is_job), "{form}");
        assert_eq!(
            script.statements.last().unwrap().directives.len(),
            usize::from(belongs_to_statement),
            "{form}"
        );
        facts.insert(format!("-- lockstep: {form}"));
    }
    released::check("directives", &facts);
}

#[test]
fn interface_snapshot_of_codes_of_refusals_and_hazards() {
    released::check("codes", &lockstep_planner::codes().map(|(kind, code)| format!("{kind} {code}")).collect());
}

#[test]
fn interface_snapshot_of_plan_files() {
    let shape = shape_of(&Source::default(), "lockstep_planner::plan_file::PlanFile", Direction::Read);
    let mut facts = shape.facts("plan .");
    // To serde, the keys of these tables are any text.
    for table in ["throttle", "thresholds"] {
        for reading in Kind::ALL.map(Kind::name) {
            let step = "[[step]]\nname = 'wait'\nphase = 'expand'";
            let plan = format!("engine = 'sqlite'\n{table}.{reading} = 'off'\n{step}");
            if plan_file::parse("plan.toml", "plan", &plan).is_ok() {
                facts.insert(format!("plan .{table}.{reading}"));
            }
        }
    }
    released::check("plan-files", &facts);
}
