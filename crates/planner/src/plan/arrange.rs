//! Sorts independent steps by phase, and merges neighbours where that adds no lock.

use super::insert_runs;
use crate::draft::{Begins, Draft, Drafts, EVERYTHING, Effect, Role, add_missing, statements_of};
use crate::name::is_helper;
use lockstep_core::step::{Action, ClientRequirement, Phase, RowWrite, Step};
use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

/// Settles what depends on a step's place among all others.
pub(super) fn complete(steps: Vec<Draft>) -> Vec<Draft> {
    let mut done = insert_runs::merged(steps);
    settle_housekeeping(done.iter_mut().map(|draft| &mut draft.step));
    for Draft { step, .. } in &mut done {
        step.skips_retention &= step.phase == Phase::Contract && step.revert.is_some();
    }
    let_releases_overlap(&mut done);
    keep_needed_steps_first(&mut done);
    settle_names(done.iter_mut().map(|draft| &mut draft.step));
    done
}

/// A step that another one follows cannot wait for days.
pub(crate) fn settle_housekeeping<'a>(steps: impl DoubleEndedIterator<Item = &'a mut Step>) {
    steps.rev().skip_while(|step| step.is_housekeeping).for_each(|step| step.is_housekeeping = false);
}

/// True when the new release cannot start before this step, wherever it is placed.
pub(super) fn is_needed(draft: &Draft) -> bool {
    !is_switch(draft) && draft.step.is_needed_by_new_release()
}

/// A step, and the furthest phase that its statement has reached with it: a step that its rule puts behind a later phase stays there.
#[derive(Clone)]
pub(super) struct Placed {
    pub(super) reached: Phase,
    pub(super) draft: Draft,
    /// True when all earlier steps of its statement come in earlier phases.
    opens_phase: bool,
}

pub(super) fn placed(steps: &[Draft]) -> impl Iterator<Item = Placed> {
    let (mut reached, mut furthest) = (Phase::Expand, Phase::Expand);
    steps.iter().cloned().map(move |draft| {
        let before = match draft.begins {
            None => reached,
            Some(Begins::Beside) => Phase::Expand,
            Some(Begins::After) => furthest,
        };
        reached = before.max(draft.step.phase);
        furthest = furthest.max(reached);
        Placed { reached, draft, opens_phase: reached > before }
    })
}

/// True when a statement touches what an earlier one touches. `*` stands for every table.
pub(super) fn meet(before: &Drafts, drafts: &Drafts) -> bool {
    let is_wide = [before, drafts].iter().any(|drafts| drafts.touches.iter().any(|table| table == EVERYTHING));
    let is_shared = drafts.touches.iter().any(|table| before.touches.contains(table))
        || (is_wide && !before.touches.is_empty() && !drafts.touches.is_empty());
    (is_shared && !before.is_apart_from(drafts)) || before.frees_name_for(drafts)
}

pub(super) fn by_phase(mut segment: Vec<Placed>) -> impl Iterator<Item = Draft> {
    segment.sort_by_key(|placed| placed.reached);
    // Everything is hidden before anything is dropped.
    let stays = |Placed { draft, .. }: &Placed| !draft.step.is_housekeeping && draft.role != Some(Role::Hiding);
    let tail = segment.iter().rposition(stays).map_or(0, |last| last + 1);
    segment[tail..].sort_by_key(|placed| placed.draft.step.is_housekeeping);
    let mut merged: Vec<Placed> = Vec::new();
    // True when the last step in `merged` drops an object of the application.
    let mut has_drop = false;
    for placed in segment {
        // A fill joins an earlier pass through its table, also past the indexes that are built after that pass.
        let is_its_pass =
            |other: &&mut Placed| other.reached == placed.reached && fit_together(&other.draft, &placed.draft);
        if placed.opens_phase
            && !placed.draft.first_values.is_empty()
            && let Some(pass) = merged.iter_mut().rfind(is_its_pass)
        {
            merge(&mut pass.draft, placed.draft);
            continue;
        }
        // A merged step checks all its preconditions first, when that object is still there.
        let needs_drops = has_drop && placed.draft.step.preconditions.iter().any(|check| check.names_remedies);
        let drops = dropped_name(&placed.draft).is_some_and(|name| !is_helper(name));
        match merged.last_mut().filter(|_| !needs_drops) {
            Some(before) if before.reached == placed.reached && fit_together(&before.draft, &placed.draft) => {
                merge(&mut before.draft, placed.draft);
            }
            _ => {
                merged.push(placed);
                has_drop = false;
            }
        }
        has_drop |= drops;
    }
    merged.into_iter().map(|placed| placed.draft)
}

fn dropped_name(draft: &Draft) -> Option<&String> {
    match (&draft.effect, &draft.index) {
        (Some(Effect::Drops(object)), _) => Some(&object.name),
        (_, index) => index.as_ref().filter(|work| work.is_drop).map(|work| &work.name),
    }
}

/// True when two steps can be one transaction without locking a second table in use while the first is locked, or when both only
/// tell clients something.
fn fit_together(before: &Draft, after: &Draft) -> bool {
    let (one, other) = (&before.step, &after.step);
    let is_alike = one.phase == other.phase
        && one.part == other.part
        && one.requires == other.requires
        && one.needs_approval == other.needs_approval
        && one.follows_deployment == other.follows_deployment
        && one.is_scaffolding == other.is_scaffolding
        && one.is_housekeeping == other.is_housekeeping
        && one.restores_at_once == other.restores_at_once
        && one.skips_retention == other.skips_retention
        && one.stays_after_rollback == other.stays_after_rollback
        && one.revert.is_some() == other.revert.is_some();
    // Nobody else sees a table that the same transaction creates.
    let is_own = |table: &String| before.creates.as_ref() == Some(table);
    let only_locks_own =
        after.role == Some(Role::Attribute) && !other.targets.is_empty() && other.targets.iter().all(is_own);
    let is_one_table =
        only_locks_own || one.targets.iter().chain(&other.targets).collect::<BTreeSet<_>>().len() <= 1;
    // A revert of several transactions must not become one.
    let autocommits = |step: &Step| matches!(step.revert, Some(Action::Statements { transactional: false, .. }));
    let shares_transaction = |draft: &Draft| !draft.impact.scans && !autocommits(&draft.step);
    let fit = match (&one.forward, &other.forward) {
        // A revert that does something must not get lost.
        (Action::Nothing, Action::Nothing) => one.revert == Some(Action::Nothing) && other.revert == one.revert,
        (Action::Statements { transactional: true, .. }, Action::Statements { transactional: true, .. }) => {
            is_one_table && shares_transaction(before) && shares_transaction(after)
        }
        (Action::Statements { transactional: false, .. }, Action::Statements { transactional: false, .. }) => {
            is_one_table && before.joins && after.joins
        }
        // A fill that reads a new column never gets here: its own column is added after that column's fill.
        (Action::Backfill(first), Action::Backfill(second)) => {
            (&first.table, &first.key, discriminant(&first.write))
                == (&second.table, &second.key, discriminant(&second.write))
                && !before.first_values.is_empty()
                && !after.first_values.is_empty()
        }
        _ => false,
    };
    // Preconditions are checked first, while the old view still depends on what the next step hides.
    let needs_new_view = before.role == Some(Role::Narrowing);
    let restricts = [before.role, after.role].contains(&Some(Role::Restricting));
    // The hazards of a unique index depend on the place of its drop.
    let drops_key =
        after.index.as_ref().is_some_and(|work| work.is_drop && work.is_unique && is_helper(&work.name));
    let stands_alone = |draft: &Draft| draft.step.job.is_some() || draft.journaled.is_some();
    is_alike && fit && !needs_new_view && !restricts && !drops_key && !stands_alone(before) && !stands_alone(after)
}

/// The name of a step must fit into the command that approves it, with the number that [`settle_names`] may add.
const NAME_BYTES_MAX: usize = lockstep_core::change::NAME_BYTES_MAX - " (99999th such step)".len();

/// The approval reason of a merged step must fit in one line.
const REASON_BYTES_MAX: usize = 250;

const AND_MORE: &str = " and more";

/// Appends `more` if the two fit into `bytes_max`, and otherwise says that there is more.
fn join_in_line(into: &mut String, separator: &str, more: &str, bytes_max: usize) {
    if into.ends_with(AND_MORE) {
        return;
    }
    if into.len() + more.len() <= bytes_max {
        into.push_str(if into.is_empty() { "" } else { separator });
        into.push_str(more);
    } else {
        into.push_str(AND_MORE);
    }
}

pub(super) fn add_to_name(name: &mut String, more: &str) {
    join_in_line(name, ", ", more, NAME_BYTES_MAX - ", ".len() - AND_MORE.len());
}

/// Makes one step of two.
pub(super) fn merge(before: &mut Draft, after: Draft) {
    before.only_checks_nulls =
        [&*before, &after].iter().all(|draft| draft.only_checks_nulls || draft.step.preconditions.is_empty());
    let Draft { step, impact, why, statements, approves, first_values, .. } = after;
    if approves.is_empty() || before.approves.is_empty() {
        before.approves.clear();
    } else {
        add_missing(&mut before.approves, approves);
    }
    let keeps_name = is_switch(before) || step.name == before.step.name;
    let into = &mut before.step;
    if let Action::Statements { statements, .. } = &mut into.forward {
        statements.extend_from_slice(statements_of(&step.forward));
    }
    if let (Action::Backfill(batches), Action::Backfill(more)) = (&mut into.forward, &step.forward) {
        before.first_values.extend(first_values);
        if let RowWrite::Set(set) | RowWrite::Copy(set) = &mut batches.write {
            *set = before.first_values.join(", ");
        }
        let conditions = batches.only_where.take().zip(more.only_where.as_ref());
        batches.only_where = conditions.map(|(one, other)| format!("{one} OR {other}"));
    }
    if !into.approval_reason.contains(&step.approval_reason) {
        join_in_line(&mut into.approval_reason, "; ", &step.approval_reason, REASON_BYTES_MAX);
    }
    // What was done last is undone first.
    match (&mut into.revert, step.revert) {
        (Some(Action::Statements { statements, .. }), Some(Action::Statements { statements: more, .. })) => {
            statements.splice(0..0, more);
        }
        // What leaves no trace has nothing to undo.
        (Some(nothing @ Action::Nothing), Some(more)) => *nothing = more,
        _ => {}
    }
    into.can_follow_release &= step.can_follow_release;
    into.skips_retention &= step.skips_retention;
    into.only_adds_columns &= step.only_adds_columns;
    if !keeps_name {
        add_to_name(&mut into.name, &step.name);
    }
    add_missing(&mut into.preconditions, step.preconditions);
    before.add_targets(&step.targets);
    before.statements.extend(statements);
    add_missing(&mut before.impact.locks, impact.locks);
    before.impact.rewrites |= impact.rewrites;
    if !before.why.contains(&why) {
        before.why = format!("{} {why}", before.why);
    }
}

pub(super) fn is_switch(draft: &Draft) -> bool {
    matches!(draft.step.phase, Phase::SwitchWrites | Phase::SwitchReads)
}

/// The database serves the old and the new release until the first Contract step, so the switches before that step break neither.
fn let_releases_overlap(steps: &mut [Draft]) {
    let Some(first) = steps.iter().position(is_switch) else { return };
    let count = steps[first..].iter().take_while(|draft| is_switch(draft)).count();
    let (switches, rest) = steps[first..].split_at_mut(count);
    let waits = switches.iter().any(|switch| switch.step.requires == ClientRequirement::Understands);
    if let Some(next) = rest.first_mut().filter(|next| waits && next.step.phase == Phase::Contract) {
        next.step.requires = ClientRequirement::Understands;
        switches.iter_mut().for_each(|switch| switch.step.requires = ClientRequirement::Upgraded);
    }
}

/// The new release waits for every step that can run beside the old one. It never needs a switch: both columns are kept equal.
fn keep_needed_steps_first(steps: &mut [Draft]) {
    let first = steps.iter().position(|draft| draft.step.requires != ClientRequirement::Nothing);
    for (index, draft) in steps.iter_mut().enumerate() {
        let is_late = first.is_some_and(|first| index >= first);
        draft.step.can_follow_release = is_late && (draft.step.can_follow_release || is_switch(draft));
    }
}

/// Long names of a schema, a table and a column are too much for the name of a single step, too.
fn shorten(name: &mut String) {
    const CUT: &str = "...";
    if name.len() > NAME_BYTES_MAX {
        name.truncate(name.floor_char_boundary(NAME_BYTES_MAX - CUT.len()));
        name.push_str(CUT);
    }
}

/// The steps of a change need short and distinct names.
pub(crate) fn settle_names<'a>(steps: impl IntoIterator<Item = &'a mut Step>) {
    let (mut taken, mut last_numbers) = (BTreeSet::new(), BTreeMap::new());
    for step in steps {
        shorten(&mut step.name);
        let plain = step.name.clone();
        let number = last_numbers.entry(plain.clone()).or_insert(1);
        while !taken.insert(step.name.clone()) {
            *number += 1;
            step.name = format!("{plain} ({} such step)", ordinal(*number));
        }
    }
}

fn ordinal(number: usize) -> String {
    let suffix = match (number % 100, number % 10) {
        (11..=13, _) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
        _ => "th",
    };
    format!("{number}{suffix}")
}

#[cfg(test)]
mod tests {
    use crate::name::joined;
    use crate::plan::postgres_steps;
    use lockstep_core::change::NAME_BYTES_MAX;
    use lockstep_core::step::Action;

    #[test]
    fn new_columns_share_a_pass_unless_that_could_change_a_value() {
        let passes = |second: &str| {
            let change = format!("ALTER TABLE t ADD a uuid DEFAULT gen_random_uuid();\n{second}");
            let schema = "CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE u (id int PRIMARY KEY)";
            let steps = postgres_steps(schema, &change).unwrap();
            steps.iter().filter(|step| matches!(step.forward, Action::Backfill(_))).count()
        };
        assert_eq!(passes("ALTER TABLE t ADD b varchar(9) DEFAULT md5(random()::text)"), 1);
        assert_eq!(passes("ALTER TABLE t ADD b char(9) DEFAULT md5(random()::text)"), 2);
        assert_eq!(passes("ALTER TABLE u ADD b uuid DEFAULT gen_random_uuid()"), 2);
        assert_eq!(passes("-- lockstep: backfill b = a::text\nALTER TABLE t ADD b text DEFAULT ''"), 2);
    }

    #[test]
    fn copies_of_columns_share_a_pass() {
        let schema = "CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, b int NOT NULL, c int)";
        let change =
            "ALTER TABLE t ALTER a TYPE bigint; ALTER TABLE t ALTER b TYPE bigint; ALTER TABLE t RENAME c TO d";
        let steps = postgres_steps(schema, change).unwrap();
        assert_eq!(steps.iter().filter(|step| matches!(step.forward, Action::Backfill(_))).count(), 1);
    }

    #[test]
    fn every_step_can_be_approved_by_its_name() {
        let columns = || (0..14).map(|number| format!("a_column_with_a_rather_long_name_{number}"));
        let many = format!(
            "CREATE TABLE t (id int PRIMARY KEY{})",
            joined(columns(), "", |name| format!(", {name} int"))
        );
        let drop_many = joined(columns(), "; ", |name| format!("ALTER TABLE t DROP {name}"));
        let long = "ü".repeat(31);
        let one = format!("CREATE SCHEMA {long}; CREATE TABLE {long}.{long} (id int PRIMARY KEY, {long} int)");
        let drop_one = format!("ALTER TABLE {long}.{long} DROP {long}");

        for (schema, change) in [(many, drop_many), (one, drop_one)] {
            for step in postgres_steps(&schema, &change).unwrap() {
                assert!(step.name.len() <= NAME_BYTES_MAX, "{}", step.name);
            }
        }
    }
}
