//! Gives every row a value in a column: batches fill existing rows, and triggers fill what older clients leave out.

use crate::draft::{Draft, Finish, Mode, Role, switch, together};
use crate::rules::dialect::Dialect;
use crate::rules::rule::{RuleContext, TableInfo};
use crate::wording::{Hazard, Refused, hazard};
use lockstep_core::step::{Action, Backfill, Phase, RowWrite};
use lockstep_sql::token::plain_words;

/// The step that runs the batches. `shown` is the column.
pub(crate) fn fill<D: Dialect>(found: &TableInfo<D>, shown: &str, batches: Action) -> Draft {
    let why = "Rows are backfilled in key order, in small batches, each in a short transaction.";
    let is_copy = matches!(batches, Action::Backfill(Backfill { write: RowWrite::Copy(_), .. }));
    let step = found.dml(format!("backfill {shown}"), Phase::Backfill, batches).copying_if(is_copy);
    step.reverted_by(Action::Nothing).goes_through(found.rows).why(why)
}

/// Clients that write NULL would fail: after this step there are none.
pub(crate) fn forbid_null(shown: &str) -> Draft {
    switch(Phase::SwitchWrites, format!("wait until no client writes NULL to {shown}"))
        .why("Clients of an older release may write NULL; the next step waits until they have left.")
}

/// What takes the values out of an existing column again. Only a directive can say.
pub(crate) fn directed_revert<D>(rule: &RuleContext<'_, D>) -> Result<Option<Action>, Refused> {
    Ok(rule.statement.revert_or(Refused::UnknownFilledRows)?.map(together))
}

/// [`Triggers`] accept a row for which the expression has no value. A literal always has one.
pub(crate) fn gaps(shown: &str, expression: &str) -> Option<Hazard> {
    let is_text = expression.split('\'').step_by(2).all(str::is_empty);
    (!is_text && expression.parse::<f64>().is_err()).then(|| hazard!(FillLeavesNull { column: shown, expression }))
}

/// True when an expression reads columns, and only those that this change adds. Only the new release can change its result then.
pub(crate) fn is_of_new_columns<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &TableInfo<D>,
    expression: &str,
) -> bool {
    let words = plain_words(D::ENGINE, expression);
    let mut read =
        found.table.columns.iter().filter(|column| words.contains(&column.name.to_lowercase())).peekable();
    read.peek().is_some()
        && read.all(|column| rule.catalog.is_column_created_here(&found.to_string(), &column.name))
}

/// Triggers that fill a column until every client writes it.
pub(crate) struct Triggers<'a, D: Dialect> {
    pub(crate) found: &'a TableInfo<D>,
    pub(crate) column: &'a str,
    pub(crate) create: Vec<String>,
    pub(crate) drop: Vec<String>,
}

impl<D: Dialect> Triggers<'_, D> {
    /// Creates them under `lock`, then runs `fill`. `revert` takes the values out again.
    pub(crate) fn start(&self, lock: Mode, mut fill: Draft, revert: Option<Action>) -> Vec<Draft> {
        let shown = self.found.display_name(self.column);
        let mut steps = Vec::new();
        match revert {
            None => fill.step.revert = None,
            // First, so that it is reverted last: the triggers would fill the values in again.
            Some(Action::Statements { .. }) => steps.push(
                Draft::new(
                    format!("undo the backfill of {shown} (rollback only)"),
                    Phase::Expand,
                    Action::Nothing,
                    revert,
                )
                .why("No-op; a rollback removes the backfilled values here."),
            ),
            Some(_) => {}
        }
        let name = format!("add the fill trigger of {shown}");
        let create = D::ddl(name, Phase::Expand, self.create.clone(), self.drop.clone())
            .holds(self.found, lock)
            .why("Clients that omit the column get its value from the directive.");
        steps.extend([create.scaffolding(), fill]);
        steps
    }

    /// For a required column that is dropped: the steps before the new release starts, and the one before the column is hidden.
    /// `batches` fill the rows that have no value when a rollback makes the column required again.
    pub(crate) fn until_drop(self, lock: Mode, batches: Action) -> ([Draft; 2], Draft) {
        let Self { found, column, create, drop } = self;
        let shown = found.display_name(column);
        let refill = found
            .dml(format!("backfill {shown} (rollback only)"), Phase::Expand, Action::Nothing)
            .reverted_by(batches)
            .why("No-op; a rollback backfills the rows that were written without the column.");
        // In this phase, the columns that its value is made of have been filled.
        let start =
            D::ddl(format!("add the fill trigger of {shown}"), Phase::Validate, create.clone(), drop.clone())
                .holds(found, lock)
                .why("Older releases read the directive's value in rows that are written without the column.");
        let stop = found.ddl(format!("drop the fill trigger of {shown}"), Phase::Contract, drop, create);
        ([refill, start], stop.role(Role::Hiding).unmerged().why("No remaining client reads the column."))
    }

    pub(crate) fn stop(self) -> Draft {
        let Self { found, column, create, drop } = self;
        let name = format!("drop the fill trigger of {}", found.display_name(column));
        let finish = Finish::Fill { table: found.to_string(), columns: vec![column.to_owned()] };
        let why = "No remaining client omits the column.";
        found.ddl(name, Phase::Contract, drop, create).restored_at_once().finishes(finish).why(why)
    }
}
