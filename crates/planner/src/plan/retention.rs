//! Which steps of the finish wait for the retention: those that remove a name, destroy data or have no revert.
//!
//! A step waits unless it is known to do none of that.

use crate::draft::{Draft, Drafts, EVERYTHING, Effect, Role};
use crate::lost_writes::{self, Names};
use lockstep_core::Engine;
use lockstep_core::step::Phase;

/// Sets [`lockstep_core::Step::skips_retention`] in the steps of one statement. The names are those before and after it.
pub(super) fn mark(engine: Engine, [before, after]: [&Names; 2], drafts: &mut Drafts) {
    let names = drafts.touches.iter().flat_map(|table| lost_writes::of_table(before, table));
    let removed = Vec::from_iter(names.filter(|name| !after.contains(name)));
    let removes_objects = drafts.touches.iter().any(|table| table == EVERYTHING)
        || removed.iter().any(|(_, column)| column.is_empty());

    for draft in &mut drafts.steps {
        let keeps_names = match &draft.index {
            // Elsewhere, a hint may name it.
            Some(index) if index.is_drop => index.is_unique || engine == Engine::Postgres,
            _ if only_ends_rule(draft) || draft.step.skips_retention => true,
            _ if removes_objects => false,
            _ => removed.is_empty() || (draft.step.restores_at_once && draft.role != Some(Role::Hiding)),
        };
        let step = &mut draft.step;
        let can_be_reverted = step.revert.is_some() && !step.is_point_of_no_return;
        step.skips_retention =
            keeps_names && can_be_reverted && step.phase == Phase::Contract && !step.is_housekeeping;
    }
}

/// True when it only takes away something that no query names.
fn only_ends_rule(draft: &Draft) -> bool {
    draft.ends_access.is_some()
        || matches!(&draft.effect, Some(Effect::Drops(object)) if ["constraint", "policy", "trigger"].contains(&object.kind))
}

/// True when later steps must wait for the retention, too.
pub(super) fn holds_up(draft: &Draft) -> bool {
    draft.step.phase == Phase::Contract && !draft.step.skips_retention
}

#[cfg(test)]
mod tests {
    use crate::catalog::Catalog;
    use crate::plan::{Target, plan};
    use lockstep_core::Engine::{self, Mariadb, Postgres, Sqlite};
    use lockstep_core::step::Phase;

    const SCHEMA: &str = "CREATE TABLE t (id int PRIMARY KEY, a int DEFAULT 1, b int, c int, CONSTRAINT positive CHECK (id > 0));
        CREATE UNIQUE INDEX k ON t (c); CREATE INDEX by_a ON t (id, a); CREATE TABLE u (id int PRIMARY KEY, old int);
        CREATE VIEW v AS SELECT 1 AS one";

    /// The first step that waits for the retention. No step may skip it behind that one.
    fn first_to_wait(engine: Engine, change: &str) -> String {
        let target = Target { engine, version: if engine == Mariadb { 1011 } else { 15 } };
        let mut catalog = Catalog::of(Default::default(), Default::default());
        crate::replay(target, "schema.sql", SCHEMA, &mut catalog).unwrap();
        let steps = plan(target, "change.sql", "change", change, &mut catalog).unwrap().change.steps;
        let mut waiting = steps.iter().skip_while(|step| step.phase != Phase::Contract || step.skips_retention);
        let first = waiting.next().map(|step| step.name.clone()).unwrap_or_default();
        assert!(!waiting.any(|step| step.skips_retention), "{change}: {steps:#?}");
        first
    }

    #[test]
    fn only_names_data_and_steps_without_a_revert_wait() {
        let mut wrong = Vec::new();
        for (engine, change, expected) in [
            (Postgres, "ALTER TABLE t ALTER a DROP DEFAULT", ""),
            (Postgres, "DROP INDEX k; DROP INDEX by_a; ALTER TABLE t DROP CONSTRAINT positive", ""),
            (Postgres, "REVOKE SELECT ON t FROM shop; ALTER TABLE t ENABLE ROW LEVEL SECURITY", ""),
            (Postgres, "ALTER TABLE t ALTER b TYPE bigint", "drop the old column of public.t.b"),
            (Postgres, "DROP VIEW v", "drop view public.v"),
            (Postgres, "ALTER TABLE u DROP old; DROP INDEX k", "hide public.u.old"),
            (Postgres, "ALTER TABLE t DROP b; ALTER TABLE t ALTER a DROP DEFAULT", "hide public.t.b"),
            (Postgres, "ALTER TABLE u DROP old; REVOKE SELECT ON t FROM shop", "hide public.u.old"),
            (Postgres, "DROP TABLE u; REVOKE ALL ON ALL TABLES IN SCHEMA public FROM shop", "hide public.u"),
            (Postgres, "ALTER TABLE u RENAME TO w", "drop the old name public.u"),
            (Mariadb, "DROP INDEX k ON t; ALTER TABLE t ALTER a DROP DEFAULT", ""),
            (Mariadb, "DROP INDEX by_a ON t", "drop index by_a of t"),
            (Mariadb, "ALTER TABLE u DROP old; DROP INDEX k ON t", "hide u.old"),
            (Mariadb, "ALTER TABLE t RENAME COLUMN b TO d", "hide t.b"),
            (Sqlite, "DROP INDEX k", ""),
            (Sqlite, "DROP TABLE u; DROP INDEX k", "hide u"),
            (Sqlite, "ALTER TABLE u RENAME COLUMN old TO new", "rename u.old"),
        ] {
            let found = first_to_wait(engine, change);
            wrong.extend((found != expected).then(|| format!("{change}: `{found}`")));
        }
        assert!(wrong.is_empty(), "{wrong:#?}");
    }
}
