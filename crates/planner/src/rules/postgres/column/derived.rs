//! An UPDATE that gives new columns their first values. The new release needs them, so it runs while the old release still writes
//! rows without them. A trigger computes a column that comes from its own row; other columns are filled again once the old release
//! has left.

use crate::draft::{Draft, Drafts, Finish, switch};
use crate::name::{joined, quote};
use crate::rules::postgres::dialect::{RuleContext, SHARE_ROW_EXCLUSIVE, TableInfo};
use crate::rules::postgres::references;
use crate::rules::postgres::sync::{self, Trigger};
use crate::rules::postgres::syntax::lex;
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::volatility::can_be_on_both;
use crate::script::Statement;
use crate::wording::hazard;
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Backfill, Phase};
use lockstep_sql::postgres::{self as sql, ColumnChange, TableAction, Update};

/// Adds what keeps the columns right to the `drafts` of the UPDATE. `value` is its value as an expression over the row, if it sets
/// one column.
pub(crate) fn keep_filled(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    update: &Update,
    value: Option<String>,
    mut drafts: Drafts,
) -> Drafts {
    let names = update.columns();
    let columns = Vec::from_iter(names.iter().filter_map(|name| found.column(name).ok()));
    let shown = joined(&names, ", ", |name| found.display_name(name));
    let write = switch(Phase::SwitchWrites, format!("write {shown}"))
        .why("Rows that are written without it from here on would stay as they are.");
    if rule.later.iter().any(|later| updates_any(later, found, &names)) {
        // Only all of these statements together say what a row should hold.
        drafts.steps.insert(0, write);
        return drafts;
    }

    let finish = Finish::Fill { table: found.to_string(), columns: names.clone() };
    let batches = drafts.steps.iter().find_map(|draft| match &draft.step.forward {
        Action::Backfill(batches) => Some(batches.clone()),
        _ => None,
    });
    let Some(batches) = batches else { return drafts.with_hazard(hazard!(OldRowsKeepDefault { column: shown })) };

    if let ([column], Some(value)) = (&columns[..], value)
        && can_have_trigger(rule, found, update, column)
    {
        let trigger = trigger(found, column, &value, batches.only_where.as_deref());
        let create = found.ddl(
            format!("fill {shown} as rows are written"),
            Phase::Expand,
            trigger.create(),
            trigger.drop(),
        );
        let mut create =
            create.why("Clients that do not know the column get the value of the UPDATE.").scaffolding();
        create.impact = SHARE_ROW_EXCLUSIVE.on(found);
        let stop = found.ddl(format!("stop filling {shown}"), Phase::Validate, trigger.drop(), trigger.create());
        let stop = stop.can_follow_release().finishes(finish).why("No client is left that leaves the column out.");
        drafts.steps.insert(0, create);
        drafts.steps.extend([write, stop]);
        return drafts.with_hazard(hazard!(FollowsUpdate { column: shown }));
    }
    if !columns.iter().all(|column| column.nullable && column.default.is_none()) {
        return drafts.with_hazard(hazard!(OldRowsKeepDefault { column: shown }));
    }
    drafts.steps.extend([write, again(found, &names, &shown, batches).finishes(finish)]);
    drafts.with_hazard(hazard!(NullUntilRefilled { column: shown }))
}

fn updates_any(statement: &Statement, found: &TableInfo, columns: &[String]) -> bool {
    let Some(sql::Statement::Update(update)) = statement.parsed() else { return false };
    Name::of(&update.table.name) == found.name && update.columns().iter().any(|column| columns.contains(column))
}

/// A trigger reads other tables only for a column that the new release never expects to be NULL.
fn can_have_trigger(rule: &RuleContext<'_>, found: &TableInfo, update: &Update, column: &Column) -> bool {
    let tokens = lex(&rule.statement.sql);
    let reads_others = !update.from.is_empty() || tokens.iter().any(|token| token.is_word("select"));
    let forbids_null = |action: &TableAction| matches!(action, TableAction::AlterColumn { column: name, change: ColumnChange::SetNotNull } if *name == column.name);
    let becomes_not_null = rule.later.iter().filter_map(Statement::parsed).any(|later| {
        matches!(later, sql::Statement::AlterTable(alter) if Name::of(&alter.table) == found.name && alter.actions.iter().any(forbids_null))
    });
    // A trigger before the write does not see generated columns.
    let mut generated = found.table.columns.iter().filter(|other| other.generated.is_some());
    let has_known_start =
        can_be_on_both(column.default.as_deref()) && (column.nullable || column.default.is_some());
    // A variable of a domain that rejects NULL cannot be declared.
    has_known_start
        && rule.catalog.domain(&column.data_type).is_none()
        && (!reads_others || becomes_not_null)
        && !generated.any(|other| references::mentions(&rule.statement.sql, &other.name))
        && !tokens.iter().any(|token| token.names("nextval"))
}

/// Computes the column for an INSERT that leaves it at its default. In an UPDATE that does not write it, the column follows the row as
/// long as it has the computed value.
fn trigger(found: &TableInfo, column: &Column, value: &str, condition: Option<&str>) -> Trigger {
    let (name, unset) = (quote(&column.name), column.default.as_deref().unwrap_or("NULL"));
    let [value, condition] =
        [value, condition.unwrap_or("true")].map(|sql| sync::over_row("lockstep_row", &found.name, sql));
    let compute = |row: &str| {
        format!(
            "      lockstep_row := {row};\n      lockstep_row.{name} := lockstep_unset;\n      lockstep_value := lockstep_unset;\n      \
             IF {condition} THEN\n        lockstep_value := {value};\n      END IF;\n"
        )
    };
    let is_same = |one: &str, other: &str| format!("NOT ({})", sync::differs(one, other));
    let (old, new) = (format!("OLD.{name}"), format!("NEW.{name}"));
    let assign =
        if column.nullable { "lockstep_value".to_owned() } else { format!("COALESCE(lockstep_value, {new})") };

    // An error of the expression must not fail the client's write.
    let body = format!(
        "  BEGIN\n    lockstep_unset := {unset};\n    IF TG_OP = 'INSERT' THEN\n      lockstep_follows := {};\n    \
         ELSIF {} THEN\n{}      lockstep_follows := {};\n    END IF;\n    \
         IF lockstep_follows THEN\n{}      {new} := {assign};\n    END IF;\n  EXCEPTION WHEN OTHERS THEN NULL;\n  END;\n",
        is_same(&new, "lockstep_unset"),
        is_same(&new, &old),
        compute("OLD"),
        is_same(&old, "lockstep_value"),
        compute("NEW"),
    );
    let type_of = format!("{}.{name}%TYPE", found.sql());
    let declarations = format!(
        "  lockstep_row record;\n  lockstep_follows boolean := false;\n  lockstep_unset {type_of};\n  lockstep_value {type_of};\n"
    );
    Trigger::new(&found.name, "derive", &column.name, &declarations, &body)
}

/// The batches once more, for the rows that the old release has inserted since.
fn again(found: &TableInfo, columns: &[String], shown: &str, batches: Backfill) -> Draft {
    let unfilled = joined(columns, " AND ", |column| format!("{} IS NULL", quote(column)));
    let only_where = batches.only_where.as_ref().map_or(unfilled.clone(), |own| format!("{unfilled} AND ({own})"));
    let batches = Action::Backfill(Backfill { only_where: Some(only_where), ..batches });
    let step = found.dml(format!("fill {shown} again"), Phase::Backfill, batches).reverted_by(Action::Nothing);
    step.goes_through(found.rows)
        .can_follow_release()
        .why("Older releases have inserted rows without a value meanwhile.")
}
