//! PostgreSQL rejects an UPDATE or DELETE of a published table that has no replica identity. A plan whose batches would meet such a
//! table stops before its first step.

use crate::catalog::Catalog;
use crate::catalog::table::{Identity, Options};
use crate::draft::{Draft, Drafted, add_missing};
use crate::rules::has_replica_identity;
use crate::script::ScriptStatement;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::step::{Action, RowWrite};
use lockstep_sql::postgres::{self, ConstraintRule, Key, TableAction};

/// Adds the checks to the first step. An earlier statement that gives the table an identity makes its check needless.
pub(super) fn check_first(steps: &mut [Draft], drafted: &Drafted<'_>, before: &Catalog) {
    let mut checks = Vec::new();
    for (at, draft) in steps.iter().enumerate() {
        let Action::Backfill(backfill) = &draft.step.forward else { continue };
        let updated = draft.step.targets.first().filter(|_| !matches!(backfill.write, RowWrite::Insert { .. }));
        let Some(table) = updated.filter(|table| before.schema.tables.get(*table).is_some_and(lacks_identity))
        else {
            continue;
        };
        let earlier = steps[..at].iter().filter(|earlier| earlier.step.targets.contains(table));
        let mut statements = earlier.flat_map(|earlier| earlier.statements.difference(&draft.statements));
        if !statements.any(|statement| gives_identity(drafted[*statement].0)) {
            add_missing(&mut checks, [has_replica_identity(table)]);
        }
    }
    if let Some(first) = steps.first_mut() {
        first.require(checks);
    }
}

fn gives_identity(statement: &ScriptStatement) -> bool {
    let Some(postgres::Statement::AlterTable(alter)) = statement.parsed() else { return false };
    alter.actions.iter().any(|action| match action {
        TableAction::ReplicaIdentity(_) => true,
        TableAction::AddConstraint(added) => {
            matches!(added.rule, ConstraintRule::Key(Key { is_primary: true, .. }))
        }
        _ => false,
    })
}

fn lacks_identity(table: &Table) -> bool {
    match Options::of(table).replica_identity {
        Identity::Default => table.constraints.values().all(|key| key.kind != ConstraintKind::PrimaryKey),
        Identity::Nothing => true,
        Identity::Full | Identity::Index(_) => false,
    }
}
