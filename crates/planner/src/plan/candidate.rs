//! One way to run the statements: its steps in order, and what there is to say of them.

use super::fleet::Place;
use super::graph::Graph;
use super::{
    Explained, Gap, Note, Target, approvals, explain, new_keys, replica_identity, shared_code, shared_columns,
};
use crate::catalog::Catalog;
use crate::draft::{Draft, Role};
use crate::footprint;
use crate::rules;
use crate::script::{Line, ScriptStatement};
use crate::wording::message;
use lockstep_core::Engine;
use lockstep_core::footprint::Footprint;
use lockstep_core::step::{Action, ClientRequirement, Phase, Step};

/// A plan without a name.
pub(super) struct Candidate {
    pub(super) steps: Vec<Step>,
    pub(super) notes: Vec<Note>,
    pub(super) places: Vec<Place>,
    pub(super) statements: Vec<Explained>,
    pub(super) footprint: Option<Footprint>,
    pub(super) gaps: Vec<Gap>,
    /// After all steps.
    pub(super) catalog: Catalog,
}

impl Candidate {
    /// `steps` are those of the graph, in order.
    pub(super) fn new(
        target: Target,
        written: &[ScriptStatement],
        Graph { mut drafted, after, created, .. }: Graph<'_>,
        mut steps: Vec<Draft>,
        before: &Catalog,
    ) -> Self {
        rules::set_up_undo_log(&mut steps);
        if target.engine == Engine::Postgres {
            replica_identity::check_first(&mut steps, &drafted, before);
        }
        let footprint = footprint::of(
            target.engine,
            &drafted,
            before,
            &after,
            created,
            footprint::read_by_code(written, before),
        );
        shared_columns::warn(target.engine, &mut drafted, before, &after);
        shared_code::warn(target.engine, &mut drafted, before, &after);
        new_keys::warn(target.engine, &mut drafted, before, &after);
        approvals::find_reasons(&mut steps, &drafted);
        let lines = |draft: &Draft| {
            let mut statements = Vec::from_iter(draft.statements.iter().map(|at| drafted[*at].0));
            statements.sort_by(|one, other| {
                let is_same_file = one.line.file == other.line.file;
                if is_same_file {
                    one.line.number.cmp(&other.line.number)
                } else {
                    one.position.cmp(&other.position)
                }
            });
            let mut lines = Vec::from_iter(statements.into_iter().map(|statement| statement.line.clone()));
            lines.dedup();
            lines
        };
        let mut lines = Vec::from_iter(steps.iter().map(lines));
        let mut statements = explain::explain(written, drafted, &steps);
        for statement in &mut statements {
            statement.rows_estimate = statement.table().and_then(|table| before.rows(table));
        }

        if steps.is_empty() {
            // Only comments, or statements that IF EXISTS and IF NOT EXISTS skip: the file counts as applied.
            let nothing = Draft::traceless("nothing to do", Phase::Expand, Action::Nothing);
            steps.push(nothing.why("The database already matches the statements."));
            lines.push(vec![written.first().map_or(Line::from(1), |statement| statement.line.clone())]);
        }
        let places = steps.iter().map(Place::of).collect();
        let (steps, notes): (Vec<_>, Vec<_>) = steps.into_iter().zip(lines).map(with_note).unzip();
        let gaps = Vec::from_iter(first_gap(&steps, &notes));
        Self { steps, notes, places, statements, footprint, gaps, catalog: after }
    }
}

fn with_note((draft, lines): (Draft, Vec<Line>)) -> (Step, Note) {
    let is_heavy = is_heavy(&draft);
    let Draft { step, why, impact, role, approves, .. } = draft;
    let files = lines.iter().filter_map(|line| line.file.as_deref().map(str::to_owned)).collect();
    (
        Step { is_heavy, ..step },
        Note { lines, files, why, impact, is_opaque: role == Some(Role::Opaque), approves },
    )
}

/// True for a step that goes through all rows of a table, unless the table is known to be small.
fn is_heavy(Draft { step, impact, .. }: &Draft) -> bool {
    impact.is_heavy() || (matches!(step.forward, Action::Backfill(_)) && !impact.is_small())
}

/// All that the steps alone tell of a gap.
fn first_gap(steps: &[Step], notes: &[Note]) -> Option<Gap> {
    let mut late = steps.iter().zip(notes).skip_while(|(step, _)| step.requires == ClientRequirement::Nothing);
    let (step, note) = late.find(|(step, _)| step.is_needed_by_new_release())?;
    Some(Gap::new(note.lines.first()?.clone(), &message!(GapCause NeedsLateStep { step: step.name, because: "" })))
}

#[cfg(test)]
mod tests {
    use crate::catalog::Catalog;
    use crate::plan::{Target, plan};
    use lockstep_core::Engine::{Mariadb, Postgres, Sqlite};

    #[test]
    fn only_a_plain_column_may_pass_a_backfill() {
        for (engine, version, change, passes) in [
            (Postgres, 15, "ALTER TABLE t ADD b int, ADD c text NOT NULL DEFAULT ''", true),
            (Postgres, 15, "ALTER TABLE t ADD b int, ALTER a SET DEFAULT 1", false),
            (Postgres, 15, "ALTER TABLE t ADD b int CHECK (b > a)", false),
            (Mariadb, 1011, "ALTER TABLE t ADD b int DEFAULT 1", true),
            (Mariadb, 1011, "ALTER TABLE t ADD b int CHECK (b > a)", false),
            (Mariadb, 1011, "ALTER TABLE t ADD b timestamp NULL ON UPDATE CURRENT_TIMESTAMP", false),
            (Sqlite, 3, "ALTER TABLE t ADD b int", true),
            (Sqlite, 3, "ALTER TABLE t ADD b int CHECK (b > a)", false),
        ] {
            let (target, mut catalog) =
                (Target { engine, version }, Catalog::of(Default::default(), Default::default()));
            crate::replay(target, "schema.sql", "CREATE TABLE t (id int PRIMARY KEY, a int)", &mut catalog)
                .unwrap();
            let steps = plan(target, "change.sql", "change", change, &mut catalog).unwrap().change.steps;
            assert_eq!(steps.iter().all(|step| step.only_adds_columns), passes, "{engine:?}: {change}");
        }
    }
}
