//! Makes a rollback keep the values of the tables and columns that it drops.
//!
//! It reads the reverts when the rollback is ordered. So it also serves steps that were written by hand, or planned by an earlier release.

mod effect;
mod identity;
mod revert;
#[cfg(test)]
mod tests;

use crate::draft::statements_of;
use crate::name::{has_word, own, words_in};
use effect::Effect;
use identity::{Id, Identities, is_own};
use lockstep_core::kept::KeepingRevert;
use lockstep_core::step::{Action, Backfill, BatchScript, RowWrite};
use lockstep_core::{ChangeId, Engine, Step};
use lockstep_sql::kept::{Call, Fill, Keep, Object};
use lockstep_sql::postgres::{self, DEFAULT_SCHEMA};
use lockstep_sql::token::{Reader, Token, tokens, verbatim};
use revert::Transaction;
use std::collections::{BTreeMap, BTreeSet};

/// What the rollback of a change does with data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rollback {
    /// By the name of a step, what must run instead of its revert.
    pub reverts: BTreeMap<String, KeepingRevert>,
    /// By the name of a step, the tables and columns whose values those reverts keep, as [`shown`].
    pub kept: BTreeMap<String, BTreeSet<String>>,
    /// By the name of a step, what its revert may drop although it cannot be kept. A computed name is empty.
    pub lost: BTreeMap<String, BTreeSet<String>>,
}

/// True when the revert drops a table, column, sequence or schema that is not one of Lockstep's helpers. Running the step again would
/// not restore its content.
#[must_use]
pub fn revert_drops_data(engine: Engine, step: &Step) -> bool {
    effect::of_revert(engine, step).iter().flatten().any(|effect| match effect {
        Effect::DropTable(name) | Effect::DropOther(name) | Effect::Hidden(name) => !is_own(name),
        Effect::DropPartitions { table, .. } => !is_own(table),
        Effect::DropColumn { table, column } => !is_own(table) && !is_own(column),
        _ => false,
    })
}

/// The tables and columns that these steps add for clients to write, as [`shown`]. A copy of an existing column is none.
#[must_use]
pub fn added<'a>(engine: Engine, steps: impl IntoIterator<Item = &'a Step>) -> BTreeSet<String> {
    let steps = steps.into_iter().filter(|step| !step.is_scaffolding);
    Rollback::of(engine, ChangeId(0), steps).kept.into_values().flatten().collect()
}

/// True for a table of kept data that has the rows which a rollback could not restore. They can only be compared by hand.
#[must_use]
pub fn is_journal(table: &str) -> bool {
    table.starts_with(lockstep_sql::kept::JOURNAL_PREFIX)
}

/// A table or column for people, e.g. `users.nick`.
#[must_use]
pub fn shown(engine: Engine, Object { table, column }: &Object) -> String {
    let mut parts = Vec::from_iter(tokens(engine, table).iter().filter_map(Token::name));
    if parts.len() > 1 && parts[0] == DEFAULT_SCHEMA {
        parts.remove(0);
    }
    parts.extend(column.clone());
    parts.join(".")
}

/// A statement that must be preceded by a [`Keep`] if its table or column is one that clients wrote.
struct Use {
    step: usize,
    transaction: usize,
    effect: Effect,
    table: Id,
    column: Option<Id>,
    /// The names before the transaction.
    source: Object,
}

impl Rollback {
    /// `steps` are the planned steps of the change, in their order.
    #[must_use]
    pub fn of<'a>(engine: Engine, change: ChangeId, steps: impl IntoIterator<Item = &'a Step>) -> Self {
        let steps = Vec::from_iter(steps);
        let mut reverts = Vec::from_iter(steps.iter().map(|step| revert::transactions(engine, step)));
        let (names, uses) = trace(engine, &steps, &reverts);

        // A scaffolding step only makes copies of what stays.
        let is_clients = |one: &&Use| !steps[one.step].is_scaffolding && !names.is_helper(one.table);
        let drops = uses.iter().filter(is_clients).filter(|one| matches!(one.effect, Effect::DropTable(_)));
        let new_tables = BTreeMap::from_iter(drops.map(|one| (names.known(one.table).to_owned(), one.table)));
        let is_new = BTreeSet::from_iter(new_tables.values().copied());
        let (parents, fills) = (parents_of_partitions(engine, &steps), fills(engine, &steps));

        let mut rollback = Self::default();
        for Use { step, transaction, effect, table, column, mut source } in uses {
            let transaction = &mut reverts[step][transaction];
            let (mut known, step) = (names.known(table).to_owned(), steps[step]);
            let object = match (&effect, column) {
                (Effect::Empty(_) | Effect::DropPartitions { .. }, _) if is_new.contains(&table) => {
                    // The rows go with the table, after they are kept.
                    transaction.omit(&effect);
                    continue;
                }
                _ if is_new.contains(&table) => {
                    while let Some(parent) = parents.get(&known).filter(|parent| new_tables.contains_key(*parent))
                    {
                        known.clone_from(parent);
                    }
                    if parents.contains_key(&known) && matches!(effect, Effect::DropTable(_)) {
                        // A guard says that the new partition is empty. Beside a default partition, which is a precondition's
                        // subject, it stays: the old release expects to find the rows there.
                        if !step.preconditions.is_empty() {
                            continue;
                        }
                        transaction.omit_guard_of(&effect);
                    }
                    source.column = None;
                    Object { table: known, column: None }
                }
                (Effect::DropColumn { .. } | Effect::Retire { .. }, Some(column))
                    if !names.is_helper(table) && !names.is_helper(column) =>
                {
                    let column = names.known(column).to_owned();
                    if step.is_scaffolding && !is_converted(engine, &steps, &column) {
                        continue;
                    }
                    Object { table: known, column: Some(column) }
                }
                (Effect::DropPartitions { .. }, _) if !names.is_helper(table) => {
                    Object { table: known, column: None }
                }
                _ => continue,
            };
            let partitions = match &effect {
                Effect::DropPartitions { names, .. } => names.clone(),
                _ => Vec::new(),
            };
            let kept = table_name(change, &shown(engine, &object));
            rollback.kept.entry(step.name.clone()).or_default().insert(shown(engine, &object));
            let is_it = |(_, column): &&(Fill, Object)| shown(engine, column) == shown(engine, &source);
            let mut fills = Vec::from_iter(fills.iter().filter(is_it).map(|(fill, _)| fill.clone()));
            let keeps_defaults =
                object.column.as_ref().is_some_and(|column| may_be_filled(engine, &steps, column, &fills));
            if let ([fill], Engine::Postgres, false) = (&mut fills[..], engine, keeps_defaults) {
                fill.expression = expression_of(&steps, fill);
            }
            transaction.keep(effect, Keep { kept, object, source, keeps_defaults, partitions, fills });
        }
        for (step, transactions) in steps.iter().zip(reverts) {
            let hidden = transactions.iter().flat_map(Transaction::effects).filter_map(|effect| match effect {
                Effect::Hidden(name) if !step.is_scaffolding => Some(name.clone()),
                _ => None,
            });
            let lost = Some(BTreeSet::from_iter(hidden)).filter(|lost| !lost.is_empty());
            rollback.lost.extend(lost.map(|lost| (step.name.clone(), lost)));
            rollback
                .reverts
                .extend(revert::rewritten(engine, step, transactions).map(|new| (step.name.clone(), new)));
        }
        rollback
    }
}

/// Goes through the reverts in the order of a rollback.
fn trace(engine: Engine, steps: &[&Step], reverts: &[Vec<Transaction>]) -> (Identities, Vec<Use>) {
    let (mut names, mut uses) = (Identities::new(engine), Vec::new());
    for (step, transactions) in reverts.iter().enumerate().rev() {
        names.is_before_deployment |= steps[step].is_needed_by_new_release();
        for (transaction, statements) in transactions.iter().enumerate() {
            for effect in statements.effects() {
                if let Some((table, column)) = endangered(effect) {
                    let table = names.table(table);
                    let column = column.map(|column| names.column(table, column));
                    let source = Object {
                        table: names.committed(table).to_owned(),
                        column: column.map(|column| names.committed(column).to_owned()),
                    };
                    uses.push(Use { step, transaction, effect: effect.clone(), table, column, source });
                }
                names.apply(effect);
            }
            names.commit();
        }
    }
    (names, uses)
}

/// The table, and the column, whose values an effect destroys or whose shape it changes.
fn endangered(effect: &Effect) -> Option<(&str, Option<&str>)> {
    match effect {
        Effect::DropColumn { table, column } | Effect::Retire { table, column, .. } => Some((table, Some(column))),
        Effect::DropTable(table)
        | Effect::DropPartitions { table, .. }
        | Effect::Convert(table)
        | Effect::Empty(table)
        | Effect::RenameColumn { table, .. } => Some((table, None)),
        Effect::RenameTable { .. } | Effect::DropOther(_) | Effect::Hidden(_) => None,
    }
}

/// The rows of a new table are kept together, in whichever partition they are.
fn parents_of_partitions(engine: Engine, steps: &[&Step]) -> BTreeMap<String, String> {
    let statements =
        steps.iter().filter(|_| engine == Engine::Postgres).flat_map(|step| statements_of(&step.forward));
    let parent = |sql: &String| match postgres::parse(sql).ok()? {
        postgres::Statement::CreateTable(create) => {
            Some((create.name.to_string(), create.partition_of?.0.to_string()))
        }
        _ => None,
    };
    statements.filter(|sql| has_word(sql, "partition")).filter_map(parent).collect()
}

/// The journals that have the values of new columns.
fn fills(engine: Engine, steps: &[&Step]) -> Vec<(Fill, Object)> {
    let statements = steps.iter().flat_map(|step| &step.revert).flat_map(statements_of);
    let calls = statements.filter_map(|sql| Call::parse(engine, sql));
    calls.flat_map(|call| if let Call::Forget(all) = call { all } else { Vec::new() }).collect()
}

/// See [`Fill::expression`]. `None` unless the statement computes one column from its own row.
fn expression_of(steps: &[&Step], fill: &Fill) -> Option<String> {
    let (set, only_where) = steps.iter().find_map(|step| match &step.forward {
        Action::Backfill(Backfill { write: RowWrite::Set(set), only_where, script: Some(script), .. }) => {
            is_noted_in(script, fill).then_some((set, only_where))
        }
        _ => None,
    })?;
    let set = tokens(Engine::Postgres, set);
    let [Reader { rest: [column, equals, value @ ..], .. }] = Reader::new(&set).items()[..] else { return None };
    let condition = only_where.as_deref().unwrap_or("true");
    let expression = tokens(
        Engine::Postgres,
        &format!("CASE WHEN {condition}\nTHEN {} ELSE {} END", verbatim(value), column.text),
    );
    let is_of_row = equals.is_symbol("=") && !expression.iter().any(|token| token.is_word("select"));
    (is_of_row && fill.values.is_some()).then(|| verbatim(&expression))
}

fn is_noted_in(script: &BatchScript, fill: &Fill) -> bool {
    script.statements.iter().flatten().any(|sql| sql.contains(&fill.journal))
}

/// True when a backfill computes the copy of a column. Its way back may round what the new release wrote.
fn is_converted(engine: Engine, steps: &[&Step], column: &str) -> bool {
    let computes = |assignment: &Reader<'_>| assignment.rest.len() > 3 && assignment.rest[0].names(column);
    steps.iter().any(|step| match &step.forward {
        Action::Backfill(Backfill { write: RowWrite::Copy(set) | RowWrite::Set(set), .. }) => {
            Reader::new(&tokens(engine, set)).items().iter().any(computes)
        }
        _ => false,
    })
}

/// True when a step gives the column values that the journals of `fills` do not show. May also be true for another table's column: that
/// only keeps more rows.
fn may_be_filled(engine: Engine, steps: &[&Step], column: &str, fills: &[Fill]) -> bool {
    let names_it = |sql: &str| tokens(engine, sql).iter().any(|token| token.names(column));
    let is_update =
        |sql: &&String| words_in(sql).first().is_some_and(|first| first.eq_ignore_ascii_case("update"));
    let is_noted = |step: &Step, script: Option<&BatchScript>| match script {
        Some(script) => fills.iter().any(|fill| is_noted_in(script, fill)),
        // The finish fills a required column again, and no client can put NULL back afterwards.
        None => !fills.is_empty() && !step.is_needed_by_new_release(),
    };
    steps.iter().any(|step| match &step.forward {
        _ if step.job.is_some() => true,
        Action::Backfill(Backfill { write: RowWrite::Set(set) | RowWrite::Copy(set), script, .. }) => {
            names_it(set) && !is_noted(step, script.as_ref())
        }
        action => statements_of(action).iter().filter(is_update).any(|sql| names_it(sql)),
    })
}

/// In lower case, because MySQL may store it so.
fn table_name(change: ChangeId, object: &str) -> String {
    let name = own("kept", &[&change.0.to_string(), object]);
    name.chars()
        .map(|letter| if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '_' })
        .collect()
}
