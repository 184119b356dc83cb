//! Plan files: the steps of a change, written by hand in TOML.
//!
//! ```toml
//! engine = "sqlite"
//! description = "users get a normalised e-mail address"
//!
//! [[step]]
//! name = "add email"
//! phase = "expand"
//! execute = ["ALTER TABLE users ADD COLUMN email TEXT"]
//! revert = ["ALTER TABLE users DROP COLUMN email"]
//!
//! [[step]]
//! name = "fill email"
//! phase = "backfill"
//! backfill = { table = "users", key = ["id"], set = "email = lower(mail)", where = "email IS NULL" }
//!
//! [throttle]
//! replication_lag = "10s"
//!
//! [thresholds]
//! probe_p99 = "200ms"
//! ```

use crate::draft::assertion;
use crate::plan::Error;
use lockstep_core::Engine;
use lockstep_core::change::Spec;
use lockstep_core::limits::{Limits, Table, read_setting};
use lockstep_core::step::{Action, Assertion, Backfill, ClientRequirement, Phase, RowWrite, Step};
use lockstep_core::tenant_schema::Part;
use serde::Deserialize;
use std::collections::BTreeMap;

/// Rows in a batch when a plan file does not say.
const BATCH_ROWS_DEFAULT: u32 = 1_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PlanFile {
    name: Option<String>,
    engine: Engine,
    #[serde(default)]
    description: String,
    block_deadline_minutes: Option<u64>,
    retention_minutes: Option<u64>,
    #[serde(default)]
    throttle: BTreeMap<String, toml::Value>,
    #[serde(default)]
    thresholds: BTreeMap<String, toml::Value>,
    /// Tables and other objects that it has to do with; without this, nobody passes it.
    touches: Option<Vec<String>>,
    #[serde(rename = "step", default)]
    steps: Vec<StepTable>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StepTable {
    name: String,
    phase: Phase,
    execute: Option<Vec<String>>,
    revert: Option<Vec<String>>,
    #[serde(default)]
    irreversible: bool,
    transactional: Option<bool>,
    backfill: Option<BackfillTable>,
    assert: Option<Vec<AssertionTable>>,
    #[serde(default)]
    preconditions: Vec<AssertionTable>,
    #[serde(default)]
    targets: Vec<String>,
    requires: Option<ClientRequirement>,
    approval: Option<bool>,
    #[serde(default)]
    shared: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BackfillTable {
    table: String,
    key: Vec<String>,
    set: Option<String>,
    #[serde(default)]
    delete: bool,
    #[serde(rename = "where")]
    only_where: Option<String>,
    batch_rows: Option<u32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct AssertionTable {
    name: String,
    /// Returns the rows that break it.
    violations: String,
}

/// The name that a plan file gives its change, if it gives one and can be read.
pub(crate) fn name(text: &str) -> Option<String> {
    let table: toml::Table = text.parse().ok()?;
    table.get("name")?.as_str().map(str::to_owned)
}

/// Reads a plan file. `file` is its name, for errors; `stem` is the name of the change unless the file gives one.
///
/// # Errors
///
/// [`Error::Invalid`]; never retryable.
pub fn parse(file: &str, stem: &str, text: &str) -> Result<Spec, Error> {
    let invalid = |problem: String| Error::invalid(file, problem);
    let plan: PlanFile = toml::from_str(text).map_err(|error| invalid(error.to_string()))?;
    let numbered = |(table, number): (StepTable, usize)| {
        let name = table.name.clone();
        step(table).map_err(|problem| invalid(format!("step {number} (`{name}`): {problem}")))
    };
    let steps = plan.steps.into_iter().zip(1..).map(numbered).collect::<Result<_, _>>()?;
    let throttle = limits("throttle", &plan.throttle).map_err(invalid)?;
    let thresholds = limits("thresholds", &plan.thresholds).map_err(invalid)?;
    let to_ms = |minutes: u64| minutes.saturating_mul(60_000);
    let spec = Spec {
        description: plan.description,
        block_deadline_ms: plan.block_deadline_minutes.map_or(Spec::BLOCK_DEADLINE_DEFAULT_MS, to_ms),
        retention_ms: plan.retention_minutes.map(to_ms),
        limits: Limits { throttle, thresholds },
        footprint: plan.touches.as_deref().map(|names| crate::footprint::of_names(plan.engine, names)),
        ..Spec::new(plan.name.as_deref().unwrap_or(stem), plan.engine, steps)
    };
    spec.problem().map_or(Ok(spec), |problem| Err(invalid(problem.to_string())))
}

/// Reads one table of limits. A count needs no quotes.
fn limits(table: &str, values: &BTreeMap<String, toml::Value>) -> Result<Table, String> {
    let limit = |(reading, value): (&String, &toml::Value)| {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        read_setting(&format!("{reading}={text}")).map_err(|problem| format!("[{table}]: {problem}"))
    };
    values.iter().map(limit).collect()
}

fn step(table: StepTable) -> Result<Step, String> {
    let transactional = table.transactional.unwrap_or(true);
    let run = |statements| Action::Statements { statements, transactional };
    let forward = match (table.execute, table.backfill, table.assert) {
        (Some(statements), None, None) => run(statements),
        (None, Some(batches), None) => Action::Backfill(backfill(batches)?),
        (None, None, Some(tables)) => Action::Assert { assertions: assertions(tables) },
        (None, None, None) => Action::Nothing,
        _ => {
            return Err(
                "it has more than one of `execute`, `backfill` and `assert`: put each in a step of its own".into(),
            );
        }
    };
    // Only statements and deletes leave something to revert.
    let needs_revert =
        matches!(forward, Action::Statements { .. } | Action::Backfill(Backfill { write: RowWrite::Delete, .. }));
    let revert = table.revert.map(run).or((!needs_revert).then_some(Action::Nothing));
    if revert.is_none() && !table.irreversible {
        return Err("specify its revert with `revert = [...]`, or write `irreversible = true`".into());
    }
    if revert.is_some() && table.irreversible {
        return Err("it has both a revert and `irreversible`: remove one of the two".into());
    }
    let usual = Step::new(table.name, table.phase, forward, revert);
    Ok(Step {
        preconditions: assertions(table.preconditions),
        targets: table.targets,
        part: table.shared.then_some(Part::Shared),
        requires: table.requires.unwrap_or(usual.requires),
        needs_approval: table.approval.unwrap_or(usual.needs_approval),
        is_heavy: matches!(usual.forward, Action::Backfill(_)),
        ..usual
    })
}

fn assertions(tables: Vec<AssertionTable>) -> Vec<Assertion> {
    tables.into_iter().map(|table| assertion(table.name, table.violations)).collect()
}

fn backfill(table: BackfillTable) -> Result<Backfill, String> {
    let BackfillTable { table, key, set, delete, only_where, batch_rows } = table;
    let write = match (set, delete) {
        (Some(set), false) => RowWrite::Set(set),
        (None, true) => RowWrite::Delete,
        _ => return Err("its backfill needs either `set` or `delete = true`".to_owned()),
    };
    Ok(Backfill {
        table,
        key,
        write,
        only_where,
        batch_rows_max: batch_rows.unwrap_or(BATCH_ROWS_DEFAULT),
        script: None,
    })
}

#[cfg(test)]
mod tests {
    use super::{Error, Spec, Step, parse};
    use lockstep_core::limits::Kind;

    /// A plan that begins with a step `a` of this phase, followed by these lines.
    fn parsed(phase: &str, lines: &str) -> Result<Spec, Error> {
        parse("1_x.toml", "1_x", &format!("engine = 'sqlite'\n[[step]]\nname = 'a'\nphase = '{phase}'\n{lines}\n"))
    }

    /// Looks for a text in the error, or in one line about the step.
    fn check(phase: &str, lines: &str, expected: &str) {
        let shown = match parsed(phase, lines).map(|mut spec| spec.steps.remove(0)) {
            Err(error) => error.to_string(),
            Ok(Step { forward, revert, requires, needs_approval, .. }) => {
                format!("{forward:?} | revert {revert:?} | requires {requires:?} | approval {needs_approval}")
            }
        };
        assert!(shown.contains(expected), "\n   plan: {lines}\n    got: {shown}\nexpected: {expected}");
    }

    #[test]
    fn statements_need_a_revert_or_say_that_there_is_none() {
        let add = "execute = ['ALTER TABLE t ADD COLUMN c']";
        check("expand", add, "step 1 (`a`): specify its revert with `revert = [...]`");
        check("expand", &format!("{add}\nirreversible = true"), "revert None");
        let reverted = format!("{add}\nrevert = ['ALTER TABLE t DROP COLUMN c']");
        check("expand", &reverted, "statements: [\"ALTER TABLE t DROP COLUMN c\"]");
        check("expand", &format!("{reverted}\nirreversible = true"), "remove one of the two");
    }

    #[test]
    fn a_contract_needs_approval_and_understanding_unless_the_plan_says_otherwise() {
        let drop = "execute = ['DROP TABLE t']\nirreversible = true";
        check("contract", drop, "requires Understands | approval true");
        let unguarded = format!("{drop}\napproval = false\nrequires = 'nothing'");
        check("contract", &unguarded, "requires Nothing | approval false");
        check("switch_reads", "", "requires Nothing | approval false");
    }

    #[test]
    fn backfill_and_assertions_leave_no_trace_in_the_schema() {
        let backfill = |write| format!("backfill = {{ table = 't', key = ['id'], {write} }}");
        check(
            "backfill",
            &backfill("set = 'c = 1'"),
            "batch_rows_max: 1000, script: None }) | revert Some(Nothing)",
        );
        let delete = backfill("delete = true") + "\nirreversible = true";
        check(
            "backfill",
            &delete,
            "write: Delete, only_where: None, batch_rows_max: 1000, script: None }) | revert None",
        );
        check("backfill", &backfill("where = 'c'"), "needs either `set` or `delete = true`");
        check("validate", "assert = [{ name = 'no nulls', violations = 'SELECT 1' }]", "revert Some(Nothing)");
    }

    #[test]
    fn limits_are_read_with_their_units_and_refused_by_table() {
        let limits = "[throttle]\nreplication_lag = '10s'\nload = 'off'\n[thresholds]\nlock_waiters = 50";
        let spec = parsed("switch_reads", limits).expect("a plan");
        assert_eq!(spec.limits.throttle, [(Kind::ReplicationLag, Some(10_000_000)), (Kind::Load, None)].into());
        assert_eq!(spec.limits.thresholds, [(Kind::LockWaiters, Some(50))].into());
        let no_unit =
            "[throttle]: `replication_lag` is \"10\"; it must be a value such as 500ms or 5s, or \"off\"";
        check("switch_reads", "[throttle]\nreplication_lag = 10", no_unit);
        check("switch_reads", "[thresholds]\nlag = '10s'", "[thresholds]: there is no reading `lag`");
        check("switch_reads", "[throttle]\ncost = '300%'", "`cost` cannot throttle");
    }

    #[test]
    fn what_cannot_be_meant_is_an_error_that_names_the_place() {
        check("widen", "", "unknown variant `widen`");
        check("expand", "executes = []", "unknown field `executes`");
        check("switch_reads", "execute = ['SELECT 1']\nrevert = []", "carries no statements");
        check("expand", "execute = []\nrevert = []", "it has no statements");
        let two_actions = "execute = ['x']\nassert = []";
        check("expand", two_actions, "it has more than one of `execute`, `backfill` and `assert`");
        check("expand", "[[step]]\nname = 'a'\nphase = 'expand'", "its name is taken");
    }
}
