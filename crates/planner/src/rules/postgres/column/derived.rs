//! An UPDATE that gives new columns their first values. The new release needs them, so it runs while the old release still writes
//! rows without them.
//!
//! The UPDATE happens once. Nothing here can see which release writes, so it is repeated in two cases only: for a NULL in a column that
//! becomes NOT NULL, and for a source that the change drops, which only the old release knows. A trigger does that where it can.
//! Otherwise, a column that becomes NOT NULL is filled once the old release has left. In any other column, the new release may mean a NULL.

use crate::draft::{Draft, Drafts, Finish, switch};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::references::mentions;
use crate::fold::postgres::syntax::lex;
use crate::name::{joined, quote};
use crate::rules::postgres::column::fill_trigger::FillTrigger;
use crate::rules::postgres::column::move_sequence;
use crate::rules::postgres::dialect::{RuleContext, SHARE_ROW_EXCLUSIVE, TableInfo};
use crate::rules::postgres::volatility::{can_be_on_both, is_constant};
use crate::script::ScriptStatement;
use crate::wording::hazard;
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Backfill, Phase};
use lockstep_sql::postgres::{self as sql, ColumnChange, ObjectKind, TableAction, Update};

/// How the UPDATE can be repeated for later rows.
#[derive(Default)]
pub(crate) struct Repetition {
    pub(crate) batches: Option<Backfill>,
    /// Its value as an expression over the row, if it sets one column and a trigger can compute that.
    pub(crate) value: Option<String>,
}

/// Adds what fills the old release's later rows to the `drafts` of the UPDATE, and names the rows that are not filled.
pub(crate) fn keep_filled(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    update: &Update,
    Repetition { batches, value }: Repetition,
    mut drafts: Drafts,
) -> Drafts {
    let names = update.columns();
    let columns = Vec::from_iter(names.iter().filter_map(|name| found.column(name).ok()));
    let shown = joined(&names, ", ", |name| found.display_name(name));
    let write = switch(Phase::SwitchWrites, format!("wait until all clients write {shown}"))
        .why("From this step on, a row that is written without the column would not get the UPDATE's value.");
    let later = Later { statements: rule.later, found };
    let mut next_updates =
        (0..rule.later.len()).filter(|at| updates_any(&rule.later[*at], found, &names)).peekable();
    if next_updates.peek().is_some() {
        let may_be_repeated =
            |at: usize| Later { statements: &rule.later[at + 1..], found }.drops_source_of(&rule.later[at]);
        if !names.iter().any(|name| later.forbids_null(name))
            && !next_updates.any(may_be_repeated)
            && rule.statement.is_of_upgrade()
        {
            return drafts.with_hazard(hazard!(OldRowsKeepDefault { column: shown }));
        }
        // Only all of these statements together say what a later row should hold.
        drafts.steps.insert(0, write);
        return drafts;
    }
    let Some(batches) = batches else { return drafts.with_hazard(hazard!(OldRowsKeepDefault { column: shown })) };

    let trigger = match (&columns[..], &value) {
        ([column], Some(value)) => trigger(rule, &later, update, column, value, batches.only_where.as_deref()),
        _ => None,
    };
    let starts_as_null = columns.iter().all(|column| column.nullable && column.default.is_none());
    let is_filled_again = starts_as_null && trigger.is_none() && names.iter().any(|name| later.forbids_null(name));
    let has_default = |column: &&Column| column.default.is_some() || later.default_of(&column.name).is_some();

    match &trigger {
        Some(trigger) if !trigger.dropped_sources.is_empty() => {
            let sources = joined(&trigger.dropped_sources, ", ", |source| found.display_name(&source.name));
            drafts.warn(hazard!(FollowsUpdate { column: shown, sources }));
        }
        _ if columns.iter().any(has_default) || (trigger.is_none() && !is_filled_again) => {
            drafts.warn(hazard!(OldRowsKeepDefault { column: shown }));
        }
        Some(trigger) if !trigger.is_constant() => drafts.warn(hazard!(UpdatesNotFollowed { column: shown })),
        _ => {}
    }

    let finish = Finish::Fill { table: found.to_string(), columns: names.clone() };
    drafts.steps.extend((trigger.is_some() || is_filled_again).then_some(write));
    if is_filled_again {
        drafts.steps.push(again(found, &names, &shown, batches.clone()).finishes(finish.clone()));
        drafts.warn(hazard!(NullUntilRefilled { column: shown }));
    }
    if let Some(trigger) = trigger {
        let [create, stop] = trigger_steps(found, &shown, &trigger);
        drafts.steps.insert(0, create);
        drafts.steps.push(stop.finishes(finish));
    }
    drafts
}

/// What the rest of the change does to the table.
struct Later<'a> {
    statements: &'a [ScriptStatement],
    found: &'a TableInfo,
}

impl Later<'_> {
    fn actions(&self) -> impl Iterator<Item = &TableAction> {
        self.statements.iter().filter_map(ScriptStatement::parsed).flat_map(|statement| match statement {
            sql::Statement::AlterTable(alter) if Name::of(&alter.table) == self.found.name => &alter.actions[..],
            _ => &[],
        })
    }

    fn changes_of(&self, name: &str) -> impl Iterator<Item = &ColumnChange> {
        self.actions().filter_map(move |action| match action {
            TableAction::AlterColumn { column, change } if column == name => Some(change),
            _ => None,
        })
    }

    fn forbids_null(&self, column: &str) -> bool {
        self.changes_of(column).any(|change| matches!(change, ColumnChange::SetNotNull))
    }

    /// The last default that the column is given.
    fn default_of(&self, column: &str) -> Option<String> {
        let defaults = self.changes_of(column).filter_map(|change| match change {
            ColumnChange::SetDefault(default) => Some(default.to_string()),
            _ => None,
        });
        defaults.last()
    }

    fn drops(&self, name: &str) -> bool {
        self.actions().any(|action| matches!(action, TableAction::DropColumn { column, .. } if column == name))
    }

    /// True when a column or a table goes that the statement may read, in any table.
    fn drops_source_of(&self, statement: &ScriptStatement) -> bool {
        let tokens = lex(&statement.sql);
        let is_read = |name: &str| tokens.iter().any(|token| token.names(name));
        self.statements.iter().filter_map(ScriptStatement::parsed).any(|later| match later {
            sql::Statement::AlterTable(alter) if is_read(&alter.table.name) => {
                let mut actions = alter.actions.iter();
                actions.any(|action| matches!(action, TableAction::DropColumn { column, .. } if is_read(column)))
            }
            sql::Statement::DropObjects(drop) if drop.kind == ObjectKind::Table => {
                drop.objects.iter().any(|table| is_read(&table.name.name))
            }
            _ => false,
        })
    }
}

fn updates_any(statement: &ScriptStatement, found: &TableInfo, columns: &[String]) -> bool {
    let Some(sql::Statement::Update(update)) = statement.parsed() else { return false };
    Name::of(&update.table.name) == found.name && update.columns().iter().any(|column| columns.contains(column))
}

/// `None` if there is nothing for a trigger to do, or it could not do that safely.
fn trigger<'a>(
    rule: &RuleContext<'_>,
    later: &Later<'a>,
    update: &Update,
    column: &'a Column,
    value: &'a str,
    condition: Option<&'a str>,
) -> Option<FillTrigger<'a>> {
    let (found, tokens) = (later.found, lex(&rule.statement.sql));
    let is_source = |other: &&Column| {
        other.name != column.name && [value].into_iter().chain(condition).any(|sql| mentions(sql, &other.name))
    };
    let sources = Vec::from_iter(found.table.columns.iter().filter(is_source));
    let (fills_null, last_default) = (later.forbids_null(&column.name), later.default_of(&column.name));

    let has_known_start =
        [&column.default, &last_default].iter().all(|default| can_be_on_both(default.as_deref()))
            && (column.nullable || column.default.is_some());
    // A trigger reads other tables only for a column that the new release never expects to be NULL.
    let reads_others = !update.from.is_empty() || tokens.iter().any(|token| token.is_word("select"));
    // A variable of a domain that rejects NULL cannot be declared, and a trigger before the write does not see generated columns.
    let is_possible = has_known_start
        && rule.catalog.domain(&column.data_type).is_none()
        && (!reads_others || fills_null)
        && sources.iter().all(|source| source.generated.is_none())
        && !tokens.iter().any(|token| token.names("nextval"));

    // Triggers fire by name, so a source that this change fills may still be NULL.
    let is_named = |name: &str| tokens.iter().any(|token| token.names(name));
    let reads_new_column = rule.catalog.created_columns().any(|(table, name)| match *table == found.name.key() {
        true => sources.iter().any(|source| source.name == *name),
        false => {
            is_named(name)
                && !rule.catalog.is_created_here(table)
                && Name::from_key(table).is_some_and(|table| is_named(&table.name))
        }
    });
    let dropped = Vec::from_iter(sources.iter().copied().filter(|source| later.drops(&source.name)));
    // The new release leaves a dropped column at its default, so any other value is the old release's.
    let shows_writer = |source: &&Column| {
        !move_sequence::is_numbered(source)
            && source.default.as_deref().is_none_or(is_constant)
            && later.default_of(&source.name).is_none()
    };
    // A value that builds on the column itself must not be computed by both the trigger and a batch.
    let can_follow = dropped.iter().all(shows_writer) && !mentions(value, &column.name);
    let dropped_sources = if can_follow { dropped } else { Vec::new() };

    let is_needed = (fills_null && column.nullable && !reads_new_column) || !dropped_sources.is_empty();
    (is_possible && is_needed).then_some(FillTrigger {
        found,
        column,
        value,
        condition,
        fills_null,
        last_default,
        sources,
        dropped_sources,
    })
}

/// The steps that create and drop the trigger.
fn trigger_steps(found: &TableInfo, shown: &str, trigger: &FillTrigger<'_>) -> [Draft; 2] {
    let trigger = trigger.build();
    let create =
        found.ddl(format!("add the fill trigger of {shown}"), Phase::Expand, trigger.create(), trigger.drop());
    let mut create = create.why("Clients that do not know the column get the value of the UPDATE.").scaffolding();
    create.impact = SHARE_ROW_EXCLUSIVE.on(found);
    let stop =
        found.ddl(format!("drop the fill trigger of {shown}"), Phase::Validate, trigger.drop(), trigger.create());
    [create, stop.can_follow_release().why("No remaining client omits the column.")]
}

/// The batches once more, for the rows that the old release has inserted since.
fn again(found: &TableInfo, columns: &[String], shown: &str, batches: Backfill) -> Draft {
    let unfilled = joined(columns, " AND ", |column| format!("{} IS NULL", quote(column)));
    let only_where = batches.only_where.as_ref().map_or(unfilled.clone(), |own| format!("{unfilled} AND ({own})"));
    let batches = Action::Backfill(Backfill { only_where: Some(only_where), ..batches });
    let step = found.dml(format!("backfill {shown} again"), Phase::Backfill, batches).reverted_by(Action::Nothing);
    step.goes_through(found.rows)
        .can_follow_release()
        .why("Older releases have inserted rows without a value meanwhile.")
}
