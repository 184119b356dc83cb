//! Consecutive copies into new tables that refer to each other. They become one statement, which reads one snapshot.
//!
//! As separate steps, the later copy would find rows whose parents the old release wrote after the earlier one, and fail.

use crate::draft::{Drafts, add_missing, statements_of, together};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::lex;
use crate::name::joined;
use crate::rules::postgres::constraint::foreign_key;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::views_around::{PlanNext, planned, run_of};
use crate::rules::postgres::{swap, table_key};
use crate::script::ScriptStatement;
use lockstep_core::step::Phase;
use lockstep_sql::postgres as sql;
use lockstep_sql::token::Reader;

/// How many statements belong together, and their step. `None` unless one of the new tables refers to another.
pub(super) fn plan(
    rule: &mut RuleContext<'_>,
    rest: &[ScriptStatement],
    plan_next: PlanNext,
) -> Option<(usize, Drafts)> {
    let (copies, _) = run_of(rest, |one| one.line.file == rest[0].line.file && destination(rule, one).is_some());
    let mut tables = Vec::new();
    add_missing(&mut tables, copies.iter().filter_map(|copy| destination(rule, copy)));
    let is_parent = |table: &Name| {
        let keys = foreign_key::pointing_at(rule.catalog, table, |_| true);
        keys.iter().any(|key| key.of != *table && tables.contains(&key.of))
    };
    // Two copies into one table could draw their numbers in another order.
    if tables.len() < copies.len() || !tables.iter().any(is_parent) {
        return None;
    }

    let mut drafts: Drafts = planned(rule, copies, plan_next)?.into_iter().collect();
    let whole =
        swap::fused(format!("insert into {} and related tables", tables[0]), Phase::Expand, &drafts.steps)?;
    let (last, earlier) = statements_of(&whole.step.forward).split_last()?;
    let earlier = joined((1..).zip(earlier), ", ", |(number, copy): (usize, _)| {
        format!("lockstep_copy_{number} AS ({copy})")
    });
    let forward = together(format!("WITH {earlier} {last}"));
    let mut whole = whole.why("The copies read one snapshot, so every copied row finds its parent row.");
    (whole.step.forward, whole.role) = (forward, drafts.steps[0].role);
    drafts.steps = vec![whole];
    Some((copies.len(), drafts))
}

/// The new table that a statement fills from one table in use. The parts of a statement do not see each other's rows, so `None` if it
/// could read any: through a join, subquery, view, function or trigger.
fn destination(rule: &RuleContext<'_>, statement: &ScriptStatement) -> Option<Name> {
    let Some(sql::Statement::Insert(insert @ sql::Insert { rows: None, .. })) = statement.parsed() else {
        return None;
    };
    let tokens = lex(&statement.sql);
    let mut query = Reader::new(&tokens);
    let is_plain = query.word("insert")
        && query.take_until(&["select"]).find(&["with", "table", "union", "except", "intersect"]).is_none()
        && !query.rest.iter().any(|token| token.is_symbol("(") || token.is_word("table"))
        && query.skip_past("from");
    let source = query.take_until(&["where", "order by"]);
    let has_one_source = source.items().len() == 1 && query.find(&["select"]).is_none();
    let (source, table) = (table_key(&source.text())?, Name::of(&insert.table));

    let catalog = &rule.catalog;
    let is_in_use = catalog.schema.tables.contains_key(&source) && !catalog.is_created_here(&source);
    let is_new =
        catalog.is_created_here(&table.key()) && catalog.schema.tables.get(&table.key())?.triggers.is_empty();
    (is_plain && has_one_source && is_in_use && is_new && statement.directives.is_empty()).then_some(table)
}
