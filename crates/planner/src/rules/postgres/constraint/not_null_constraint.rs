//! NOT NULL as a constraint with a name, from PostgreSQL 18 on.
//!
//! A schema tells which columns are NOT NULL, but not what their constraints are called: its hashes are those of older servers. So the
//! steps for such a name look it up on each node, when they run.

use crate::draft::{Draft, Drafts, Role, catalog_assertion, one_by_one, together};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::literal;
use crate::name::joined;
use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, NOTED_REACH, RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo,
};
use crate::rules::postgres::{sync, undo_log};
use crate::rules::rule::on;
use crate::wording::hazard;
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::postgres::{self as sql, ConstraintRule, TableAction};

/// True for the plan of [`drop`].
pub(crate) fn is_decided_on_node(drafts: &Drafts) -> bool {
    !drafts.steps.is_empty() && drafts.steps.iter().all(|draft| draft.role == Some(Role::AnyColumn))
}

/// FROM and WHERE of a query for the table's NOT NULL constraints and their columns.
fn constraints_of(found: &TableInfo) -> String {
    format!(
        "FROM pg_catalog.pg_constraint JOIN pg_catalog.pg_attribute ON attrelid = conrelid AND attnum = conkey[1] \
         WHERE conrelid = {}::pg_catalog.regclass AND contype = 'n'",
        literal(&found.sql())
    )
}

pub(super) fn exists(found: &TableInfo, name: &str) -> Assertion {
    let query = format!(
        "SELECT 'there is no such constraint' AS problem, 'correct the name' AS remedy WHERE NOT EXISTS (SELECT {} AND conname = {})",
        constraints_of(found),
        literal(name)
    );
    catalog_assertion(format!("{found} has a constraint {name}"), query)
}

/// The step that names the constraint which earlier steps gave a column. Their reverts drop it under any name.
pub(crate) fn naming(found: &TableInfo, column: &str, name: &str) -> Draft {
    let rename = sync::do_block(&format!(
        "\nDECLARE\n  given name := (SELECT conname {} AND attname = {});\nBEGIN\n  IF given <> {name} THEN\n    \
         EXECUTE pg_catalog.format('ALTER TABLE %s RENAME CONSTRAINT %I TO %I', {}, given, {name});\n  END IF;\nEND ",
        constraints_of(found),
        literal(column),
        literal(&found.sql()),
        name = literal(name),
    ));
    Draft::traceless(format!("name constraint {name} of {found}"), Phase::Validate, together(rename))
        .holds(found, ACCESS_EXCLUSIVE)
        .can_follow_release()
        .why("The NOT NULL constraint gets its name. Only the catalog changes.")
}

/// The statement that validates the constraint of a column, whichever name the server has given it.
pub(crate) fn validate_on_column(found: &TableInfo, column: &str) -> String {
    sync::do_block(&format!(
        "\nBEGIN\n  EXECUTE pg_catalog.format('ALTER TABLE %s VALIDATE CONSTRAINT %I', {}, (SELECT conname {} AND attname = {}));\nEND ",
        literal(&found.sql()),
        constraints_of(found),
        literal(column),
    ))
}

/// VALIDATE CONSTRAINT. It only proves what is so, and a rollback keeps the proof.
pub(crate) fn validate(found: &TableInfo, name: &str) -> Drafts {
    let step = Draft::traceless(
        format!("validate constraint {name}"),
        Phase::Validate,
        together(found.name.alter_part("VALIDATE CONSTRAINT", name)),
    )
    .holds(found, SHARE_UPDATE_EXCLUSIVE)
    .scans(found.rows)
    .with_precondition(exists(found, name))
    .can_follow_release()
    .why("The table is scanned without blocking reads or writes.");
    on(found, vec![step])
}

/// DROP CONSTRAINT. A rollback adds it again as NOT VALID, and validates it online if it was valid.
pub(crate) fn drop(rule: &mut RuleContext<'_>, found: &TableInfo, name: &str, if_exists: bool) -> Drafts {
    let (drop, validate) = (found.name.drop_constraint(name), found.name.alter_part("VALIDATE CONSTRAINT", name));
    let this = format!("{} AND conname = {}", constraints_of(found), literal(name));
    let add_again = format!(
        "SELECT {} || pg_catalog.replace(pg_catalog.pg_get_constraintdef(pg_constraint.oid), ' NOT VALID', '') || ' NOT VALID' {this}",
        literal(&found.name.add_constraint(name, ""))
    );
    let (mut forward, mut revert) = undo_log::queried(rule, &drop, &add_again);
    let (note, validate_again) =
        undo_log::queried(rule, &validate, &format!("SELECT {} {this} AND convalidated", literal(&validate)));
    forward.extend(note.into_iter().chain([sync::unless(&format!("NOT EXISTS (SELECT {this})"), &[drop])]));
    revert.extend(validate_again);

    let mut step = found
        .ddl(format!("drop constraint {name} of {found}"), Phase::Expand, forward, None)
        .reverted_by(one_by_one(revert))
        .role(Role::AnyColumn)
        .why("If a NOT NULL constraint has this name, it is dropped without scanning the table.");
    step.require((!if_exists).then(|| exists(found, name)));
    step.require(spares_altered_columns(rule, found, name, &this));

    fold::not_null::drop(rule.catalog, &found.name, NOTED_REACH, name);
    on(found, vec![step]).with_hazards((!found.is_new).then(|| hazard!(MayAllowNull { name, table: found })))
}

/// The rest of the file is planned for columns that stay NOT NULL. Fails on a node where the constraint is that of one which it alters.
fn spares_altered_columns(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    name: &str,
    constraint: &str,
) -> Option<Assertion> {
    let mut columns = Vec::new();
    for statement in [rule.statement].into_iter().chain(rule.later) {
        let Some(sql::Statement::AlterTable(alter)) = statement.parsed() else { continue };
        for action in alter.actions.iter().filter(|_| Name::of(&alter.table) == found.name) {
            match action {
                TableAction::AlterColumn { column, .. }
                | TableAction::DropColumn { column, .. }
                | TableAction::RenameColumn { from: column, .. }
                | TableAction::AddConstraint(sql::Constraint {
                    rule: ConstraintRule::NotNull { column }, ..
                }) => columns.push(column),
                _ => {}
            }
        }
    }
    let expected = fold::not_null::by_default_name(rule.catalog, &found.name, name);
    columns.retain(|column| {
        found.column(column).is_ok_and(|known| !known.nullable) && Some(*column) != expected.as_ref()
    });

    let query = format!(
        "SELECT pg_catalog.format('it is the NOT NULL of column %I', attname) AS problem, \
         pg_catalog.format('write ALTER COLUMN %I DROP NOT NULL instead', attname) AS remedy {constraint} AND attname IN ({})",
        joined(&columns, ", ", |column| literal(column))
    );
    (!columns.is_empty() && !found.is_new)
        .then(|| catalog_assertion(format!("{name} is not on a column that the file alters"), query))
}
