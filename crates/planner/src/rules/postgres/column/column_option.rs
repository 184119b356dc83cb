//! ALTER COLUMN: settings, collations, and the end of a computed column.

use crate::catalog::column::Attributes;
use crate::draft::{Drafts, step, switch};
use crate::fold::postgres::lookup::{Reach, children};
use crate::fold::postgres::{self as fold, references};
use crate::rules::postgres::column::shadow;
use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, NOTED_REACH, RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo,
};
use crate::rules::postgres::undo_log;
use crate::rules::rule::{Planned, on};
use crate::wording::{hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::Expression;

/// A setting of a column that no schema shows.
#[derive(Clone, Copy)]
pub(crate) enum Setting {
    Statistics,
    Storage,
    Parameters,
}

/// `change` is the setting as written.
pub(crate) fn setting(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    change: &str,
    setting: Setting,
    reach: Reach,
) -> Drafts {
    let rows_to_come = "The setting applies to new writes, or to the next ANALYZE.";
    let (lock, why) = match setting {
        Setting::Statistics => (SHARE_UPDATE_EXCLUSIVE, rows_to_come),
        Setting::Storage => (ACCESS_EXCLUSIVE, rows_to_come),
        Setting::Parameters => (SHARE_UPDATE_EXCLUSIVE, "The setting applies from the next ANALYZE on."),
    };
    let statement = found.name.alter_column_within(reach, column, change);
    let (forward, revert) = undo_log::column(rule, &found.name, column, &statement);
    let step = step(format!("set the options of {}", found.display_name(column)), Phase::Expand, forward, revert);
    on(found, vec![step.holds(found, lock).why(why)])
}

/// `TYPE ... COLLATE`.
pub(crate) struct Collating<'a> {
    /// As the server prints it.
    pub(crate) data_type: String,
    pub(crate) collation: &'a str,
    pub(crate) has_using: bool,
    /// The whole change, as written.
    pub(crate) sql: &'a str,
}

/// The server rebuilds indexes and checks constraints again under its lock, so a table with rows only gets another collation for a
/// column that has neither.
pub(crate) fn collate(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    known: &Column,
    change: Collating<'_>,
) -> Planned {
    let Collating { data_type: printed, collation, has_using, sql } = change;
    let column = known.name.as_str();
    let forward = found.name.alter_column(column, sql);

    let is_empty = found.is_new || found.is_empty_here();
    if !is_empty {
        shadow::refuse_used(rule, found, column)?;
        let indexes = found.table.indexes.values().map(|index| &index.definition);
        let mut definitions = indexes.chain(found.table.constraints.values().map(|known| &known.definition));
        let is_used = definitions.any(|text| references::mentions(text, column));
        let has_heirs = !children(rule.catalog, &found.name.key()).is_empty();
        if is_used || has_heirs || has_using || printed != known.data_type {
            return Err(refusal!(CollationBlocks { column: found.display_name(column) }));
        }
    }
    let before = Attributes::of(known).collation.unwrap_or("pg_catalog.\"default\"");
    let back = found.name.alter_column(column, format!("TYPE {} COLLATE {before}", known.data_type));
    let why = match is_empty {
        true => "The step runs only where the table is empty, so there is no index to rebuild.",
        false => "No index or constraint uses the column, so only the catalog changes.",
    };
    let mut step = found
        .ddl(format!("change the type of {}", found.display_name(column)), Phase::Expand, forward, back)
        .why(why);
    step.require((is_empty && !found.is_new).then(|| found.without_rows()));
    fold::alter_column::set_type(rule.catalog, &found.name, NOTED_REACH, column, &printed, Some(collation));
    Ok(on(found, vec![step]))
}

/// SET EXPRESSION. A virtual column stores nothing, but the server would check its constraints again under its lock.
pub(crate) fn compute_as(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    column: &Column,
    expression: &Expression,
) -> Planned {
    let shown = found.display_name(&column.name);
    let Some((before, false)) = Attributes::of(column).generated else {
        return Err(refusal!(SetExpression { column: shown }));
    };
    let mut constraints = found.table.constraints.values();
    let is_constrained =
        !column.nullable || constraints.any(|one| references::mentions(&one.definition, &column.name));
    let has_heirs = !children(rule.catalog, &found.name.key()).is_empty();
    if (is_constrained || has_heirs) && !found.is_new {
        return Err(refusal!(SetExpressionScans { column: shown }));
    }
    fold::alter_column::set_expression(rule.catalog, &found.name, NOTED_REACH, column, expression)?;

    let [forward, revert] = [&expression.to_string(), before]
        .map(|expression| found.name.alter_column(&column.name, format!("SET EXPRESSION AS ({expression})")));
    let step = found
        .ddl(format!("set the expression of {shown}"), Phase::Expand, forward, revert)
        .why("A virtual column stores no values, so only the catalog changes.");
    let what = format!("the expression of {shown}");
    Ok(on(found, vec![step]).with_hazards((!found.is_new).then(|| hazard!(DefinitionShared { what }))))
}

/// DROP EXPRESSION: the values stay as they are, and clients write them.
pub(crate) fn no_longer_computed(rule: &mut RuleContext<'_>, found: &TableInfo, column: &str) -> Planned {
    let shown = found.display_name(column);
    fold::alter_column::drop_expression(rule.catalog, &found.name, NOTED_REACH, column);
    let forward = vec![found.name.alter_column(column, "DROP EXPRESSION")];
    let revert = rule.statement.directed_revert();
    let told = switch(Phase::SwitchWrites, format!("wait until all clients write {shown}"))
        .why("From this step on, clients compute the value; until then they must not write it.");
    let step = found.ddl(format!("drop the expression of {shown}"), Phase::Contract, forward, revert);
    Ok(on(found, vec![step.why("Existing values do not change."), told])
        .with_hazard(hazard!(NoLongerComputed { column: shown })))
}
