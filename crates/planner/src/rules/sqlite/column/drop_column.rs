//! ALTER TABLE DROP COLUMN.

use crate::rules::sqlite::column::add_column;
use crate::rules::sqlite::dialect::{User, backfill_of, users_of};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::values_with_rowid;
use crate::rules::sqlite::table::definition::{References, is_constant, write_table};
use crate::rules::sqlite::table::redefine::{Redefinition, copy_name};
use crate::rules::sqlite::text::uses;

/// `ALTER TABLE table DROP [COLUMN] column`.
pub(crate) fn plan(rule: &mut Rule<'_>, found: Found, column: &str) -> Planned {
    found.must_be_known("whether clients can do without a value in the column depends on its definition")?;
    let known = found.column(column)?.clone();
    check_uses(rule.catalog, &found, &known.name)?;
    let steps = if found.is_new {
        let (name, revert) = (format!("drop {found}.{}", known.name), add_column::statement(&found, &known)?);
        vec![found.step(name, Phase::Expand, found.drop_column(&known.name), revert).why("The table is new.")]
    } else {
        steps(rule, &found, &known)?
    };
    let table = rule.table_mut(&found);
    table.columns.retain(|other| other.name != known.name);
    table.constraints.retain(|_, constraint| !is_own(constraint, &known.name));
    let is_simple = steps.first().is_some_and(|first| first.step.phase == Phase::SwitchReads);
    let drafts = on(&found, steps).instead_of((!found.is_new).then(|| cost(&found, true, true)));
    let drafts = removal::with_constraints_named(&found, Some(&known.name), drafts);
    Ok(if is_simple { drafts.of_columns(&[&known.name]) } else { drafts })
}

/// Clients leave the column, it is hidden, and then it is dropped.
fn steps(rule: &Rule<'_>, found: &Found, known: &Column) -> Result<Vec<Draft>, Refused> {
    let shown = found.shown(&known.name);
    let is_optional = known.nullable || known.default.is_some() || known.generated.is_some();
    let mut steps = if is_optional { Vec::new() } else { optional(rule.statement, found, known)? };
    steps.push(removal::do_without(&shown).why("Clients stop reading and writing the column before it goes."));
    // What the same change made has no values that anybody misses.
    let is_of_own = rule.catalog.is_column_created_here(&found.name, &known.name.to_lowercase());
    let name = if is_of_own { known.name.clone() } else { own("dropped", &[&found.name, &known.name]) };
    let (hide, show) = (found.rename_column(&known.name, &name), found.rename_column(&name, &known.name));
    steps.extend((!is_of_own).then(|| removal::hiding(found, &shown, hide, show)));
    let again =
        (is_of_own && stands_alone(found, known)).then(|| add_column::statement(found, known)).transpose()?;
    let mut drop = found
        .step(format!("drop {shown}"), Phase::Contract, found.drop_column(&name), again.map(Sql::statements))
        .why("Its values are gone for good after this. SQLite rewrites the table: all other writes wait for it.");
    (drop.is_of_own, drop.impact.rewrites, drop.impact.rows_estimate) =
        (is_of_own, known.generated.is_none(), found.rows);
    steps.push(drop.housekeeping());
    Ok(steps)
}

/// True when nothing goes with the column, and SQLite can add it again exactly.
fn stands_alone(found: &Found, known: &Column) -> bool {
    let has_value = known.nullable || known.default.is_some();
    let is_plain = known.generated.is_none() && known.default.as_deref().is_none_or(is_constant);
    has_value && is_plain && !found.table.constraints.values().any(|constraint| is_own(constraint, &known.name))
}

/// Steps after which rows can be inserted without the column.
fn optional(statement: &Statement, found: &Found, column: &Column) -> Result<Vec<Draft>, Refused> {
    let default = backfill_of(statement, &column.name).map(str::to_owned).or_else(|| plain_default(column));
    let default = default.ok_or_else(|| refusal!(DropMandatoryColumn(found, column.name, quote(&column.name))))?;
    let mut becomes = found.table.clone();
    for other in becomes.columns.iter_mut().filter(|other| other.name == column.name) {
        other.default = Some(default.clone());
    }
    let purpose = format!("give {found}.{} a default", column.name);
    let create = write_table(&copy_name(&found.name), &becomes)?;
    Redefinition { found, becomes: &becomes, values: values_with_rowid(&found.table), purpose }.steps(create)
}

/// A value that says nothing, for types where there is one.
fn plain_default(column: &Column) -> Option<String> {
    let is = |part: &str| column.data_type.contains(part);
    let is_text = is("char") || is("clob") || is("text");
    if is("int") { Some("0".to_owned()) } else { is_text.then(|| "''".to_owned()) }
}

/// True for a constraint that goes with the column.
fn is_own(constraint: &Constraint, column: &str) -> bool {
    match constraint.kind {
        ConstraintKind::Check => uses(&constraint.definition, column),
        _ => constraint.columns.len() == 1 && constraint.columns[0].eq_ignore_ascii_case(column),
    }
}

/// Refuses in advance what SQLite would refuse to drop.
fn check_uses(catalog: &Catalog, found: &Found, column: &str) -> Result<(), Refused> {
    let others = || found.table.columns.iter().filter(|other| other.name != column);
    for constraint in found.table.constraints.values() {
        let is_in_key = includes(&constraint.columns, column);
        let uses_others = || others().any(|other| uses(&constraint.definition, &other.name));
        let what = match constraint.kind {
            ConstraintKind::PrimaryKey if is_in_key => "the primary key",
            ConstraintKind::Unique if is_in_key => "a UNIQUE constraint",
            ConstraintKind::ForeignKey if is_in_key && constraint.columns.len() > 1 => "a foreign key",
            ConstraintKind::Check if is_own(constraint, column) && uses_others() => "a CHECK",
            _ => continue,
        };
        return Err(refusal!(InConstraint(found, column, what)));
    }
    let index = found.table.indexes.iter().find(|(_, index)| uses(&index.definition, column));
    let trigger = found.table.triggers.iter().find(|(_, text)| uses(text, column));
    let generated = others().find(|other| other.generated.as_ref().is_some_and(|text| uses(text, column)));
    let points_here = |key: References| key.is_at(&found.name) && includes(&key.columns, column);
    let child = catalog.schema.tables.iter().find(|(_, table)| References::all(table).any(points_here));
    let user = index
        .map(|(name, _)| format!("index `{name}`"))
        .or_else(|| trigger.map(|(name, _)| format!("trigger `{name}`")))
        .or_else(|| generated.map(|other| format!("generated column `{}`", other.name)))
        .or_else(|| users_of(catalog, &[&found.name, column], Some(&found.name)).first().map(User::to_string))
        .or_else(|| child.map(|(name, _)| format!("a foreign key of table `{name}`")));
    user.map_or(Ok(()), |user| Err(refusal!(ColumnUsed(user, found, column))))
}
