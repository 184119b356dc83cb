//! A column that every row is to have a value in: a trigger fills what clients leave out, batches fill the rows that are there,
//! clients write it themselves, then it becomes NOT NULL. Until then no write fails for lack of a value.

use crate::draft::{Draft, switch};
use crate::fold::postgres::references;
use crate::name::{is_listed, quote};
use crate::rules::postgres::column::not_null;
use crate::rules::postgres::dialect::{RuleContext, SHARE_ROW_EXCLUSIVE, TableInfo};
use crate::rules::postgres::sync::{self, Trigger};
use crate::rules::strategy::backfill;
use crate::wording::{Hazard, Refused, hazard};
use lockstep_core::step::{Action, Phase, RowWrite};

/// All steps, from the trigger to its end. `expression` is over the columns of the same row; `revert` takes the values out again.
pub(crate) fn steps(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    expression: &str,
    revert: Option<Action>,
) -> Result<Vec<Draft>, Refused> {
    let trigger = trigger(found, ("fill", column), expression, follows_source(found, column, expression));
    let triggers = backfill::Triggers { found, column, create: trigger.create(), drop: trigger.drop() };
    let mut steps = triggers.start(SHARE_ROW_EXCLUSIVE, backfill(rule, found, column, expression)?, revert);
    let shown = found.display_name(column);
    let write = switch(Phase::SwitchWrites, format!("wait until all clients write {shown}"))
        .why("From this step on, every client writes the column itself.");
    let check = Draft::proof(format!("check {shown} for NULL"), vec![found.no_null(column)])
        .why("Clients switch only if every row has a value.");
    let not_null = not_null::step(rule.target, found, column).in_contract().restored_at_once();
    steps.extend([
        check,
        write,
        not_null.awaits_approval(hazard!(OmittingFails { column: shown })),
        triggers.stop(),
    ]);
    Ok(steps)
}

/// True for a column that `found` does not have yet, and that is made of others. In an existing column, any value may be a client's.
fn follows_source(found: &TableInfo, column: &str, expression: &str) -> bool {
    let has_source = found.table.columns.iter().any(|known| references::mentions(expression, &known.name));
    found.column(column).is_err()
        && (has_source || !found.is_known)
        && !expression.to_lowercase().contains("nextval")
}

/// The trigger of [`steps`] cannot tell a value that it filled in from an equal one that a client wrote.
pub(crate) fn hazard(found: &TableInfo, column: &str, expression: &str) -> Option<Hazard> {
    follows_source(found, column, expression)
        .then(|| hazard!(FollowsSource { column: found.display_name(column), expression }))
}

/// See [`backfill::Triggers::until_drop`].
pub(crate) fn until_drop(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    expression: &str,
) -> Result<([Draft; 2], Draft), Refused> {
    // By its name it fires after the triggers that fill new columns, so these do not take its value for the old release's.
    let trigger =
        trigger(found, ("until_drop", column), expression, backfill::is_of_new_columns(rule, found, expression));
    let triggers = backfill::Triggers { found, column, create: trigger.create(), drop: trigger.drop() };
    Ok(triggers.until_drop(SHARE_ROW_EXCLUSIVE, batches(rule, found, column, expression)?))
}

/// `follows`: an UPDATE of the expression's columns changes this one too.
fn trigger(found: &TableInfo, (purpose, name): (&str, &str), expression: &str, follows: bool) -> Trigger {
    let column = format!("NEW.{}", quote(name));
    let value = sync::over_row("NEW", &found.name, expression);
    // An error of the expression must not fail the client's write.
    let guarded = |body: String| format!("    BEGIN\n{body}    EXCEPTION WHEN OTHERS THEN NULL;\n    END;\n");
    let filled = format!("  IF {column} IS NULL THEN\n{}", guarded(format!("      {column} := {value};\n")));
    if !follows {
        return Trigger::new(&found.name, purpose, name, "", &format!("{filled}  END IF;\n"));
    }
    // A release that does not know the column changes what it is made of: it follows as long as nobody gave it another value.
    let before = format!("OLD.{}", quote(name));
    let (was, type_of) = ("lockstep_was", format!("{}.{}%TYPE", found.sql(), quote(name)));
    let follow = guarded(format!(
        "      {was} := {};\n      IF NOT ({}) THEN\n        {was} := {value};\n        \
         {column} := COALESCE({was}, {column});\n      END IF;\n",
        sync::over_row("OLD", &found.name, expression),
        sync::differs(&before, was)
    ));
    let is_written = sync::differs(&column, &before);
    let body = format!("{filled}  ELSIF TG_OP = 'UPDATE' AND NOT ({is_written}) THEN\n{follow}  END IF;\n");
    Trigger::new(&found.name, purpose, name, &format!("  {was} {type_of};\n"), &body)
}

/// Fills the rows that have NULL, in batches.
pub(crate) fn backfill(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    expression: &str,
) -> Result<Draft, Refused> {
    Ok(backfill::fill(found, &found.display_name(column), batches(rule, found, column, expression)?))
}

/// Types to which a cast converts as an assignment does. A cast to `character`, `bit` or a domain can cut a value short.
const CAST_LIKE_ASSIGNMENT: &str = "bigint boolean bytea character_varying date double_precision integer json jsonb numeric real \
    smallint text timestamp_with_time_zone timestamp_without_time_zone uuid";

/// The assignment that fills a new column. `None` for a type whose fill needs a pass of its own.
pub(crate) fn first_values(column: &str, data_type: &str, expression: &str) -> Option<String> {
    // The assignment checks the length, which a cast would not.
    let base = String::from_iter(data_type.split(['(', ')']).step_by(2));
    is_listed(CAST_LIKE_ASSIGNMENT, &base.replace(' ', "_"))
        .then(|| format!("{0} = COALESCE({0}, ({expression})::{base})", quote(column)))
}

/// What [`backfill()`] runs.
pub(crate) fn batches(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    expression: &str,
) -> Result<Action, Refused> {
    let set = format!("{} = ({expression})", quote(column));
    // As with ADD COLUMN ... DEFAULT, the first values of a new column are no change that triggers must see.
    let is_new = found.column(column).is_err() || rule.catalog.is_column_created_here(&found.name.key(), column);
    let write = if is_new { RowWrite::Copy(set) } else { RowWrite::Set(set) };
    Ok(found.batches(found.key_or_place(rule.target)?, write, Some(format!("{} IS NULL", quote(column)))))
}
