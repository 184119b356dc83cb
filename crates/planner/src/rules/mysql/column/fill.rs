//! A column that every row is to have a value in: triggers fill what clients leave out, batches fill the rows that are there, clients
//! write it themselves, then it becomes NOT NULL.

use crate::catalog::column::Attributes;
use crate::draft::{Draft, Finish, switch};
use crate::fold::mysql::column::in_catalog;
use crate::name::joined;
use crate::rules::mysql::column::{as_restored, as_written, types};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::lock::EXCLUSIVE;
use crate::rules::mysql::sync;
use crate::rules::strategy::backfill;
use crate::wording::Refused;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Phase, RowWrite};
use lockstep_sql::kept::is_same;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::text::{quote, same};

/// All steps, from the triggers to their end. The column is there, and may be NULL; `new` has it as it is to be. `expression` is over
/// the columns of the same row; `revert` takes the values out again.
pub(crate) fn steps(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    new: &NewColumn,
    expression: &str,
    revert: Option<Action>,
) -> Result<Vec<Draft>, Refused> {
    let column = &new.name;
    let body = if_null(found, new, expression);
    let sync::Triggers { create, drop } = sync::triggers(found, "fill", column, &body, &body);
    let triggers = backfill::Triggers { found, column, create, drop };
    let mut steps = triggers.start(EXCLUSIVE, backfill(rule, found, column, expression)?, revert);
    steps.extend([written(&found.display_name(column)), not_null(rule, found, new)?, triggers.stop()]);
    Ok(steps)
}

/// A trigger's block that fills the column. An error of the expression must not fail the client's write.
fn if_null(found: &TableInfo, column: &NewColumn, expression: &str) -> String {
    let (field, value) = (format!("NEW.{}", quote(&column.name)), sync::over_row("NEW", found, expression));
    let body = format!("IF {field} IS NULL THEN SET {field} = {value}; END IF");
    sync::attempt(&column.data_type, &body, &format!("SET {field} = NULL"))
}

/// See [`backfill::Triggers::until_drop`]. The column may be NULL by then.
pub(crate) fn until_drop(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &Column,
    expression: &str,
) -> Result<([Draft; 2], Draft), Refused> {
    let on_insert = if_null(found, &as_written(column), expression);
    let mut on_update = on_insert.clone();
    if backfill::is_of_new_columns(rule, found, expression) {
        // It follows its sources as long as nobody has given it another value.
        let [old, new] = ["OLD", "NEW"].map(|row| format!("{row}.{}", quote(&column.name)));
        let [was, value] = ["OLD", "NEW"].map(|row| sync::over_row(row, found, expression));
        let [is_unwritten, is_derived] = [&new, &was].map(|other| is_same(rule.target.engine, &old, other));
        let follow =
            format!("IF {is_unwritten} AND {is_derived} THEN SET {new} = COALESCE({value}, {old}); END IF");
        on_update = format!(
            "BEGIN {}; {on_insert}; END",
            sync::attempt(&column.data_type, &follow, &format!("SET {new} = {old}"))
        );
    }
    let sync::Triggers { create, drop } =
        sync::triggers(found, "until_drop", &column.name, &on_update, &on_insert);
    let triggers = backfill::Triggers { found, column: &column.name, create, drop };
    Ok(triggers.until_drop(EXCLUSIVE, batches(found, &column.name, expression)?))
}

/// After this step every client writes the column.
pub(crate) fn written(shown: &str) -> Draft {
    switch(Phase::SwitchWrites, format!("wait until all clients write {shown}"))
}

/// See [`Finish::Placeholder`].
pub(crate) fn placeholder(found: &TableInfo, column: &str) -> Finish {
    Finish::Placeholder { table: found.to_string(), column: column.to_owned() }
}

/// `None` unless the new definition only forbids NULL.
pub(crate) fn only_not_null(found: &TableInfo, old: &Column, new: &NewColumn, engine: Engine) -> Option<Finish> {
    let required = Column { nullable: false, ..in_catalog(&as_written(old), engine, None) };
    (old.nullable && new.position.is_none() && in_catalog(new, engine, None) == required)
        .then(|| Finish::ModifyNotNull { table: found.to_string(), column: old.name.clone() })
}

/// Makes a column NOT NULL: no row may have NULL by then, and nobody may write one.
pub(crate) fn not_null(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Result<Draft, Refused> {
    let (there, shown) = (found.column(&new.name)?, found.display_name(&new.name));
    rule.refuse_copied_not_null(&shown, &there.data_type)?;
    let clauses = [new.moving(), as_restored(there).modifying()];
    let mut step = rule.rewrite(found, format!("set NOT NULL on {shown}"), Phase::Validate, clauses);
    step.step.can_follow_release = types::are_of_one_family(&there.data_type, &new.data_type);
    step.finish = only_not_null(found, there, new, rule.target.engine);
    step.require([found.no_null(&new.name)]);
    Ok(step.why("The table is rebuilt online; the step fails if the column contains a NULL."))
}

/// Fills the rows that have NULL, in batches.
pub(crate) fn backfill(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    name: &str,
    expression: &str,
) -> Result<Draft, Refused> {
    let batches = batches(found, name, expression)?;
    let was_there = rule
        .catalog
        .schema
        .tables
        .get(&found.name)
        .is_some_and(|table| table.columns.iter().any(|column| same(&column.name, name)));
    let is_new = !was_there || rule.catalog.is_column_created_here(&found.name, name);
    Ok(backfill::fill(found, &found.display_name(name), batches).copying_if(is_new))
}

fn batches(found: &TableInfo, name: &str, expression: &str) -> Result<Action, Refused> {
    let write = RowWrite::Set(set(found, name, &format!("({expression})"), None));
    Ok(found.batches(found.batch_key()?, write, Some(format!("{} IS NULL", quote(name)))))
}

/// What an UPDATE of Lockstep's own sets: one column, and each that the server would move to the present time to what it is. `come` is
/// such a column that the catalog does not know yet.
pub(crate) fn set(found: &TableInfo, name: &str, value: &str, come: Option<&str>) -> String {
    let moving = found.table.columns.iter().filter(|column| Attributes::of(column).on_update.is_some());
    let mut kept: Vec<&str> = moving.map(|column| column.name.as_str()).collect();
    kept.extend(come.filter(|come| !kept.iter().any(|known| same(known, come))));
    kept.retain(|known| !same(known, name));
    format!("{} = {value}{}", quote(name), joined(kept, "", |known| format!(", {0} = {0}", quote(known))))
}
