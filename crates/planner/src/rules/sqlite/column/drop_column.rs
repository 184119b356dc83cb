//! ALTER TABLE DROP COLUMN.

use crate::catalog::Catalog;
use crate::draft::Draft;
use crate::fold::sqlite::column::{self, check_drop, is_own};
use crate::fold::sqlite::lookup::{keys_to, user_of};
use crate::name::{own, quote};
use crate::rules::rule::{Planned, on};
use crate::rules::sqlite::column::add_column;
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo};
use crate::rules::sqlite::table::copy::values_with_rowid;
use crate::rules::sqlite::table::definition::{is_constant, is_mandatory, placeholder};
use crate::rules::sqlite::table::redefine::Redefinition;
use crate::rules::strategy::removal;
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::{Column, ConstraintKind};
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::text::includes;

/// `ALTER TABLE table DROP [COLUMN] column`.
pub(crate) fn plan(rule: &mut RuleContext<'_>, table: &str, column: &str) -> Planned {
    let found = rule.table(table)?;
    found.must_be_known()?;
    let known = found.column(column)?.clone();
    check_drop(&found.name, &found.table, &known.name)?;
    check_users(rule.catalog, &found, &known.name)?;
    let steps = if found.is_new {
        let (name, revert) = (format!("drop {found}.{}", known.name), add_column::statement(&found, &known)?);
        vec![
            found
                .step(name, Phase::Expand, found.drop_column(&known.name), revert)
                .why("The table is new, so no client uses the column."),
        ]
    } else {
        steps(rule, &found, &known)?
    };
    column::drop(rule.catalog, table, column)?;
    let drafts = on(&found, steps).instead_of((!found.is_new).then(|| LOCK.rewriting(&found, found.rows)));
    let drafts = removal::with_constraints_named(&found, Some(&known.name), drafts).with_hazards(values_lost(
        rule.catalog,
        &found,
        &known,
    ));
    let drafts = drafts.with_hazards(is_mandatory(&known).then(|| match found.is_new {
        true => hazard!(RollbackNeedsEmptyTable { table: found }),
        false => hazard!(Rebuilt { table: found }),
    }));
    Ok(if found.is_new || is_mandatory(&known) { drafts } else { drafts.of_columns(&[&known.name]) })
}

/// The hazard of dropping a column, if it stores values of the old release.
pub(crate) fn values_lost(catalog: &Catalog, found: &TableInfo, column: &Column) -> Option<Hazard> {
    let is_new = found.is_new || catalog.is_column_created_here(&found.name, &column.name.to_ascii_lowercase());
    (!is_new && column.generated.is_none())
        .then(|| hazard!(ValuesLost { column: found.display_name(&column.name) }))
}

/// Clients leave the column, it is hidden, and then it is dropped.
fn steps(rule: &RuleContext<'_>, found: &TableInfo, known: &Column) -> Result<Vec<Draft>, Refused> {
    let shown = found.display_name(&known.name);
    let mut steps = if is_mandatory(known) { give_default(rule, found, known)? } else { Vec::new() };
    steps.push(removal::do_without(&shown));
    // What the same change made has no values that anybody misses.
    let is_of_own = rule.catalog.is_column_created_here(&found.name, &known.name.to_ascii_lowercase());
    let name = if is_of_own { known.name.clone() } else { own("dropped", &[&found.name, &known.name]) };
    let (hide, show) = (found.rename_column(&known.name, &name), found.rename_column(&name, &known.name));
    let mut hide = (!is_of_own).then(|| removal::hiding(found, &shown, hide, show));
    // SQLite can add it again exactly, and nothing goes with it.
    let is_plain = known.generated.is_none() && known.default.as_deref().map_or(known.nullable, is_constant);
    let stands_alone = is_plain && !found.table.constraints.values().any(|one| is_own(one, &known.name));
    let again = if is_of_own && stands_alone { Some(vec![add_column::statement(found, known)?]) } else { None };
    let drop = found.ddl(format!("drop {shown}"), Phase::Contract, found.drop_column(&name), again);
    let mut drop = Draft { is_of_own, ..drop }.goes_through(found.rows).housekeeping();
    drop.impact.rewrites = known.generated.is_none();
    let why = "The column's values are lost permanently. SQLite rewrites the table, which blocks all writes.";
    if let Some(hide) = &mut hide {
        removal::guard_column(rule, found, [&known.name, &name], [hide, &mut drop]);
    }
    steps.extend(hide.into_iter().chain([drop.why(why)]));
    Ok(steps)
}

/// Steps after which rows can be inserted without the column.
fn give_default(rule: &RuleContext<'_>, found: &TableInfo, column: &Column) -> Result<Vec<Draft>, Refused> {
    let default = match (rule.backfill_of(&column.name), placeholder(column)) {
        (Some(directed), _) => Some(directed),
        // A foreign key would reject that value.
        _ if found
            .table
            .constraints
            .values()
            .any(|key| key.kind == ConstraintKind::ForeignKey && is_own(key, &column.name)) =>
        {
            None
        }
        (None, value) if value.is_some() || rule.statement.is_of_upgrade() => value,
        (None, _) => {
            return Err(refusal!(DropMandatoryColumn {
                table: found,
                name: column.name,
                quoted: quote(&column.name)
            }));
        }
    };
    let mut becomes = found.table.clone();
    for other in becomes.columns.iter_mut().filter(|other| other.name == column.name) {
        (other.default, other.nullable) = (default.map(str::to_owned), default.is_none());
    }
    let purpose = format!("set the default of {found}.{}", column.name);
    Redefinition { found, added: Vec::new(), becomes: &becomes, values: values_with_rowid(&found.table), purpose }
        .steps()
}

/// Refuses to drop a column that a view, a trigger or a foreign key may use.
fn check_users(catalog: &Catalog, found: &TableInfo, column: &str) -> Result<(), Refused> {
    let child = keys_to(catalog, &found.name).find(|(.., key)| includes(&key.columns, column));
    let user = user_of(catalog, &[&found.name, column], |_, _| true)
        .or_else(|| child.map(|(name, ..)| format!("a foreign key of table {name}")));
    user.map_or(Ok(()), |user| Err(refusal!(DropUsed { user, name: found.display_name(column) })))
}
