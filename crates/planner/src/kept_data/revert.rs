//! Puts the calls that keep data into a revert, so that no write can come between the copy and the drop.
//!
//! | engine | between the two |
//! |---|---|
//! | PostgreSQL | triggers reject a client's writes. A rename would stop subscribers |
//! | MariaDB, MySQL | the table or column has another name. Partitions are dropped by the call, once they are empty |
//! | SQLite | both are one transaction |

use super::effect::{self, Effect};
use crate::name::backquote;
use lockstep_core::kept::KeepingRevert;
use lockstep_core::step::Action;
use lockstep_core::substep::Substep;
use lockstep_core::{Engine, Step};
use lockstep_sql::kept::{Call, Keep, Object, PREFIX};
use lockstep_sql::token::{Token, tokens, verbatim};
use lockstep_sql::{is_mysql, unquoted};

/// Statements of a revert that commit together.
pub(super) struct Transaction {
    statements: Vec<(String, Vec<Effect>)>,
    /// As [`Substep::targets`].
    targets: Vec<u32>,
    /// Each with the first effect that needs it.
    keeps: Vec<(Effect, Keep)>,
    is_shortened: bool,
}

impl Transaction {
    pub(super) fn effects(&self) -> impl Iterator<Item = &Effect> {
        self.statements.iter().flat_map(|(_, effects)| effects)
    }

    pub(super) fn keep(&mut self, effect: Effect, keep: Keep) {
        if !self.keeps.iter().any(|(_, known)| *known == keep) {
            self.keeps.push((effect, keep));
        }
    }

    pub(super) fn omit(&mut self, effect: &Effect) {
        self.statements.retain(|(_, effects)| !effects.contains(effect));
        self.is_shortened = true;
    }

    /// Omits the planner's block right before the statement with this effect.
    pub(super) fn omit_guard_of(&mut self, effect: &Effect) {
        let is_planned = |sql: &str| {
            tokens(Engine::Postgres, sql).get(1).is_some_and(|body| body.text.starts_with("$lockstep"))
        };
        if let Some(at) =
            self.statements.windows(2).position(|pair| pair[1].1.contains(effect) && is_planned(&pair[0].0))
        {
            self.statements.remove(at);
        }
    }

    fn sql(&self) -> impl Iterator<Item = String> {
        self.statements.iter().map(|(sql, _)| sql.clone())
    }

    fn calls(&self, engine: Engine) -> impl Iterator<Item = String> {
        self.keeps.iter().map(move |(_, keep)| Call::Keep(keep.clone()).sql(engine))
    }

    fn unfenced(&self) -> Vec<String> {
        self.keeps.iter().flat_map(|(_, keep)| keep.unfence()).chain(self.sql()).collect()
    }
}

/// The revert of a step. Empty unless it consists of statements.
pub(super) fn transactions(engine: Engine, step: &Step) -> Vec<Transaction> {
    let Some(Action::Statements { statements, transactional }) = &step.revert else { return Vec::new() };
    let of_all_targets = |count: usize| (count, (0..).take(step.targets.len()).collect());
    let shares: Vec<(usize, Vec<u32>)> = if !step.substeps.is_empty() {
        step.substeps_of_revert().into_iter().map(|substep| (substep.forward as usize, substep.targets)).collect()
    } else if *transactional && !is_mysql(engine) {
        vec![of_all_targets(statements.len())]
    } else {
        vec![of_all_targets(1); statements.len()]
    };
    let mut left = statements.iter().cloned().zip(effect::of_revert(engine, step));
    let take = |(count, targets)| Transaction {
        statements: left.by_ref().take(count).collect(),
        targets,
        keeps: Vec::new(),
        is_shortened: false,
    };
    shares.into_iter().map(take).collect()
}

/// `None` if the revert stays as it is.
pub(super) fn rewritten(engine: Engine, step: &Step, transactions: Vec<Transaction>) -> Option<KeepingRevert> {
    let has_calls = transactions.iter().any(|one| !one.keeps.is_empty());
    if !has_calls && !transactions.iter().any(|one| one.is_shortened) {
        return None;
    }
    let was_transactional = matches!(step.revert, Some(Action::Statements { transactional: true, .. }));
    let (mut statements, mut substeps) = (Vec::new(), Vec::new());
    for one in transactions.iter().filter(|one| !one.statements.is_empty()) {
        match engine {
            Engine::Postgres => {
                let parts = one.calls(engine).map(|call| vec![call]).chain([one.unfenced()]);
                for part in parts {
                    let forward = u32::try_from(part.len()).unwrap_or(u32::MAX);
                    substeps.push(Substep { forward, revert: 0, targets: one.targets.clone() });
                    statements.extend(part);
                }
            }
            Engine::Mariadb | Engine::Mysql => statements.extend(under_other_names(engine, one)),
            Engine::Sqlite => statements.extend(one.calls(engine).chain(one.sql())),
        }
    }
    let transactional = was_transactional && (engine == Engine::Sqlite || !has_calls);
    // A step without substeps that is no transaction may have statements that refuse one.
    if transactional || (!was_transactional && step.substeps.is_empty()) {
        substeps.clear();
    }
    let action =
        if statements.is_empty() { Action::Nothing } else { Action::Statements { statements, transactional } };
    Some(KeepingRevert { action, substeps })
}

/// One statement of MariaDB or MySQL, with its calls and the renames around them.
fn under_other_names(engine: Engine, transaction: &Transaction) -> Vec<String> {
    let (mut before, mut sql, mut after) = (Vec::new(), transaction.sql().collect::<String>(), Vec::new());
    for (effect, keep) in &transaction.keeps {
        let call = |source: Object| Call::Keep(Keep { source, ..keep.clone() }).sql(engine);
        let Object { table, column } = keep.source.clone();
        let hidden = format!("{PREFIX}from_{}", keep.id());
        match (effect, column) {
            (Effect::DropPartitions { .. }, column) => return vec![call(Object { table, column })],
            (Effect::Retire { retired, .. }, column) => {
                after.push(call(Object { table: retired.clone(), column }))
            }
            (Effect::DropColumn { .. }, Some(column)) => {
                before.push(format!(
                    "ALTER TABLE {table} RENAME COLUMN {} TO {}",
                    backquote(&column),
                    backquote(&hidden)
                ));
                sql = renamed(engine, &sql, "drop", &column, &hidden);
                before.push(call(Object { table, column: Some(hidden) }));
            }
            (Effect::DropColumn { .. } | Effect::DropTable(_), None) => {
                before.push(format!("RENAME TABLE {table} TO {}", backquote(&hidden)));
                sql = renamed(engine, &sql, "table", &unquoted(&table), &hidden);
                before.push(call(Object { table: backquote(&hidden), column: None }));
                if matches!(effect, Effect::DropColumn { .. }) {
                    after.push(format!("RENAME TABLE {} TO {table}", backquote(&hidden)));
                }
            }
            (_, column) => before.push(call(Object { table, column })),
        }
    }
    [before, vec![sql], after].concat()
}

/// The statement with another name in the first place where `from` follows the keyword.
fn renamed(engine: Engine, sql: &str, keyword: &str, from: &str, to: &str) -> String {
    let mut tokens = tokens(engine, sql);
    let introduces = |token: &Token| [keyword, "column", "exists"].iter().any(|word| token.is_word(word));
    let is_in_list = |token: &Token| keyword == "table" && token.is_symbol(",");
    let place =
        tokens.windows(2).position(|pair| (introduces(&pair[0]) || is_in_list(&pair[0])) && pair[1].names(from));
    if let Some(token) = place.map(|place| &mut tokens[place + 1]) {
        *token = token.renamed(to);
    }
    verbatim(&tokens)
}
