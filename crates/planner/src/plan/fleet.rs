//! Merges neighbouring short steps for a large PostgreSQL fleet, where the checks around each step cost far more than its DDL.
//!
//! The steps become [substeps](lockstep_core::substep), with the same transactions in the same order. Only steps before the first one
//! that waits for clients are merged, and none that writes rows.

use super::{Note, arrange};
use crate::draft::{Draft, Role, add_missing, one_by_one, statements_of};
use lockstep_core::step::{Action, ClientRequirement, Phase, Step};
use lockstep_core::substep::Substep;
use lockstep_sql::postgres;

/// A failure reverts all substeps, and a pause may wait for all of them.
const SUBSTEPS_MAX: usize = 20;

/// Where a step may stand in a merged one, as far as only its draft can tell.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    Nowhere,
    /// Its preconditions must be checked on all nodes, after the steps before it.
    First,
    Anywhere,
}

impl Place {
    pub(super) fn of(draft: &Draft) -> Self {
        let is_one_unit = |action: &Action| match action {
            Action::Statements { transactional: true, .. } => true,
            Action::Statements { statements, .. } => statements.len() == 1 && draft.index.is_some(),
            Action::Nothing | Action::Backfill(_) | Action::Assert { .. } => false,
        };
        let Step { forward, revert, preconditions, .. } = &draft.step;
        let is_plain =
            matches!(draft.role, None | Some(Role::Attribute | Role::Validation)) && draft.swap.is_none();
        if !is_plain || !is_one_unit(forward) || !revert.as_ref().is_some_and(is_one_unit) {
            Self::Nowhere
        } else if preconditions.is_empty() || draft.only_checks_nulls {
            Self::Anywhere
        } else {
            Self::First
        }
    }
}

/// `notes` and `places` have one entry for each step.
pub(super) fn merge(steps: Vec<Step>, notes: Vec<Note>, places: &[Place]) -> (Vec<Step>, Vec<Note>) {
    let mut merged: Vec<(Step, Note)> = Vec::new();
    let (mut is_early, mut is_last_open) = (true, false);
    for ((step, note), place) in steps.into_iter().zip(notes).zip(places) {
        is_early &= step.requires == ClientRequirement::Nothing;
        let fits = is_early && *place != Place::Nowhere && is_brief_ddl(&step);
        match merged.last_mut().filter(|_| fits && is_last_open && *place == Place::Anywhere) {
            Some((last, its_note)) if last.part == step.part && last.substeps.len() < SUBSTEPS_MAX => {
                append(last, &step);
                append_note(its_note, note);
            }
            _ => merged.push((step, note)),
        }
        is_last_open = fits;
    }
    arrange::settle_names(merged.iter_mut().map(|(step, _)| step));
    merged.into_iter().unzip()
}

fn is_brief_ddl(step: &Step) -> bool {
    let has_own_gate = step.needs_approval || step.is_heavy || step.is_scaffolding || step.is_point_of_no_return;
    let writes_no_rows = |sql: &String| postgres::parse(sql).is_ok_and(|parsed| parsed.writes().is_empty());
    matches!(step.phase, Phase::Expand | Phase::Validate)
        && !has_own_gate
        && !step.stays_after_rollback
        && statements_of(&step.forward).iter().all(writes_no_rows)
}

fn append(merged: &mut Step, next: &Step) {
    if merged.substeps.is_empty() {
        merged.substeps.push(substep(merged, &merged.targets));
    }
    add_missing(&mut merged.targets, next.targets.clone());
    merged.substeps.push(substep(next, &merged.targets));
    merged.forward = one_by_one([statements_of(&merged.forward), statements_of(&next.forward)].concat());
    merged.revert = Some(one_by_one([revert_of(next), revert_of(merged)].concat()));
    merged.phase = next.phase;
    merged.only_adds_columns &= next.only_adds_columns;
    arrange::add_to_name(&mut merged.name, &next.name);
}

fn substep(step: &Step, all_targets: &[String]) -> Substep {
    let own_targets = (0..).zip(all_targets).filter(|(_, target)| step.targets.contains(target));
    Substep {
        forward: statements_of(&step.forward).len() as u32,
        revert: revert_of(step).len() as u32,
        targets: own_targets.map(|(position, _)| position).collect(),
    }
}

fn revert_of(step: &Step) -> &[String] {
    step.revert.as_ref().map_or(&[], statements_of)
}

fn append_note(merged: &mut Note, next: Note) {
    add_missing(&mut merged.lines, next.lines);
    merged.files = merged.lines.iter().filter_map(|line| line.file.as_deref().map(str::to_owned)).collect();
    add_missing(&mut merged.impact.locks, next.impact.locks);
    merged.impact.scans |= next.impact.scans;
    merged.impact.rewrites |= next.impact.rewrites;
    merged.impact.rows_estimate = merged.impact.rows_estimate.max(next.impact.rows_estimate);
    "Short steps share one visit to each node. Each substep releases its locks before the next begins, and validations block no writes."
        .clone_into(&mut merged.why);
}

#[cfg(test)]
mod tests {
    use crate::catalog::Catalog;
    use crate::plan::{Target, plan};
    use lockstep_core::Engine;
    use lockstep_core::schema::Size;

    /// The number of original steps in each step.
    #[track_caller]
    fn check(change: &str, expected: &[usize]) {
        let target = Target { engine: Engine::Postgres, version: 15 };
        let mut catalog = Catalog::of(Default::default(), Default::default());
        for (table, rows) in [("a", 10), ("b", 10), ("large", 1_000_000)] {
            let create = format!("CREATE TABLE {table} (id int PRIMARY KEY, old int)");
            crate::replay(target, "schema.sql", &create, &mut catalog).unwrap();
            catalog.sizes.insert(format!("public.{table}"), Size { rows, bytes: None });
        }
        catalog.merges_steps = true;
        let steps = plan(target, "change.sql", "change", change, &mut catalog).unwrap().change.steps;
        assert_eq!(Vec::from_iter(steps.iter().map(|step| step.substeps.len().max(1))), expected, "{steps:#?}");
    }

    #[test]
    fn short_steps_are_merged() {
        check("ALTER TABLE a ADD x int REFERENCES b; ALTER TABLE large ADD x int; CREATE INDEX ON b (old)", &[5]);
        check("ALTER TABLE a ADD x int; CREATE UNIQUE INDEX ON a (x)", &[2]);
    }

    #[test]
    fn existing_rows_are_still_checked_on_all_nodes_first() {
        check("ALTER TABLE a ADD x int; CREATE UNIQUE INDEX ON b (old); ALTER TABLE large ADD x int", &[1, 2]);
        check("ALTER TABLE a ADD x int DEFAULT 0; CREATE UNIQUE INDEX ON a (x)", &[1, 1]);
    }

    #[test]
    fn long_steps_and_writes_stay_apart() {
        check("ALTER TABLE a ADD x int; CREATE INDEX ON large (old); ALTER TABLE b ADD x int", &[1, 1, 1]);
        check("ALTER TABLE a ADD x int; CREATE TABLE c (id int PRIMARY KEY); INSERT INTO c VALUES (1)", &[1, 1]);
    }
}
