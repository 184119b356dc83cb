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
    let (field, value) = (format!("NEW.{}", quote(column)), sync::over_new(found, expression));
    // An error of the expression must not fail the client's write.
    let body = format!("IF {field} IS NULL THEN SET {field} = {value}; END IF");
    let body = sync::attempt(&new.data_type, &body, &format!("SET {field} = NULL"));
    let sync::Triggers { create, drop } = sync::triggers(found, "fill", column, &body, &body);
    let triggers = backfill::Triggers { found, column, create, drop };
    let mut steps = triggers.start(EXCLUSIVE, backfill(rule, found, column, expression)?, revert);
    steps.extend([written(&found.display_name(column)), not_null(rule, found, new)?, triggers.stop()]);
    Ok(steps)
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
    let write = RowWrite::Set(set(found, name, &format!("({expression})"), None));
    let batches = found.batches(found.batch_key()?, write, Some(format!("{} IS NULL", quote(name))));
    let was_there = rule
        .catalog
        .schema
        .tables
        .get(&found.name)
        .is_some_and(|table| table.columns.iter().any(|column| same(&column.name, name)));
    let is_new = !was_there || rule.catalog.is_column_created_here(&found.name, name);
    Ok(backfill::fill(found, &found.display_name(name), batches).copying_if(is_new))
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
