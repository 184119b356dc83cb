//! From a server's log to the statements that count: all reads, and the changes that were committed.

use crate::Error;
use crate::effect::{Control, Effect, Names};
use crate::sandbox::{Entry, Event};
use crate::syntax::Tokens;
use lockstep_core::Engine;
use lockstep_planner::script::{self, Text};
use lockstep_sql::is_mysql;
use std::collections::{BTreeMap, BTreeSet};

/// A statement of the command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Statement {
    pub(crate) text: Text,
    pub(crate) effect: Effect,
}

impl Statement {
    pub(crate) fn is_write(&self) -> bool {
        matches!(self.effect, Effect::Write { .. })
    }
}

/// One connection of the command.
#[derive(Default)]
struct Session {
    /// False while the driver sets the connection up.
    has_worked: bool,
    /// True when its last statement has read the columns of a table from the catalog.
    is_describing: bool,
    is_in_transaction: bool,
    /// True: every statement begins a transaction.
    lacks_autocommit: bool,
    /// True: PostgreSQL turns the commit into a rollback.
    is_aborted: bool,
    /// The positions of its changes since the last commit.
    uncommitted: Vec<usize>,
    /// Each with the number of uncommitted changes before it.
    savepoints: Vec<(String, usize)>,
}

impl Session {
    /// Returns the changes that are rolled back.
    fn control(&mut self, control: &Control) -> Vec<usize> {
        let latest = |name: &String| self.savepoints.iter().rposition(|(own, _)| own == name);
        match control {
            Control::Begin => self.is_in_transaction = true,
            Control::Commit if !self.is_aborted => self.end(),
            Control::Commit | Control::Rollback => {
                let undone = std::mem::take(&mut self.uncommitted);
                self.end();
                return undone;
            }
            Control::Savepoint(name) => self.savepoints.push((name.clone(), self.uncommitted.len())),
            Control::Release(name) => self.savepoints.truncate(latest(name).unwrap_or(usize::MAX)),
            Control::RollbackTo(name) => {
                let Some(at) = latest(name) else { return Vec::new() };
                self.savepoints.truncate(at + 1);
                self.is_aborted = false;
                return self.uncommitted.split_off(self.savepoints[at].1);
            }
            Control::Autocommit(is_on) => {
                if *is_on && self.lacks_autocommit {
                    self.end();
                }
                self.lacks_autocommit = !is_on;
            }
        }
        Vec::new()
    }

    fn end(&mut self) {
        *self = Self { has_worked: self.has_worked, lacks_autocommit: self.lacks_autocommit, ..Self::default() };
    }
}

/// The statements of a log, without transaction control, reads of the catalog, and the settings with which a connection begins.
pub(crate) fn read(engine: Engine, log: &[Entry], mut names: Names) -> Result<Vec<Statement>, Error> {
    let mut sessions: BTreeMap<&str, Session> = BTreeMap::new();
    let (mut statements, mut undone) = (Vec::new(), BTreeSet::new());
    for entry in log {
        let session = sessions.entry(&entry.session).or_default();
        let Event::Executed(sql) = &entry.event else {
            session.is_aborted = session.is_in_transaction;
            continue;
        };
        for text in script::split(engine, sql).map_err(|error| Error::Unreadable(error.problem))? {
            let tokens = Tokens::of(engine, &text.sql);
            let effect = Effect::of(engine, &tokens, &names);
            let is_describing = effect == Effect::None && reads_columns(&tokens);
            let was_describing = std::mem::replace(&mut session.is_describing, is_describing);
            match &effect {
                Effect::None => continue,
                Effect::Read { .. } if was_describing && asks_for_column_types(&tokens) => continue,
                Effect::Setting if !session.has_worked => continue,
                Effect::Control(control) => {
                    undone.extend(session.control(control));
                    continue;
                }
                Effect::Definition => names.learn(&tokens),
                _ => {}
            }
            session.has_worked = true;
            if effect == Effect::Definition && is_mysql(engine) {
                session.end();
            } else if effect.is_change() && (session.is_in_transaction || session.lacks_autocommit) {
                session.uncommitted.push(statements.len());
            }
            statements.push(Statement { text, effect });
        }
    }
    undone.extend(sessions.into_values().flat_map(|session| session.uncommitted));
    let kept = statements.into_iter().enumerate().filter(|(at, _)| !undone.contains(at));
    Ok(kept.map(|(_, statement)| statement).collect())
}

fn reads_columns(tokens: &Tokens<'_>) -> bool {
    tokens.positions().any(|at| tokens.is(at, &["columns", "pg_attribute"]))
}

/// True for the query with which Django's introspection ends. Django ignores the row that it returns.
fn asks_for_column_types(tokens: &Tokens<'_>) -> bool {
    let texts = Vec::from_iter(tokens.0.iter().map(|token| token.text));
    matches!(texts[..], ["SELECT", "*", "FROM", _, "LIMIT", "1"])
}

#[cfg(test)]
pub(crate) mod tests {
    use super::{Statement, read};
    use crate::effect::Names;
    use crate::sandbox::{Entry, Event};
    use lockstep_core::Engine::{self, Mariadb, Postgres};

    /// `|` separates the entries. `!` is an error, and `2:` begins an entry of a second session.
    pub(crate) fn recorded(engine: Engine, log: &str) -> Vec<Statement> {
        let entry = |text: &str| {
            let (session, sql) = text.strip_prefix("2:").map_or(("1", text), |sql| ("2", sql));
            let event = if sql == "!" { Event::Failed } else { Event::Executed(sql.to_owned()) };
            Entry { session: session.to_owned(), event }
        };
        read(engine, &Vec::from_iter(log.split('|').map(entry)), Names::default()).unwrap()
    }

    #[test]
    fn only_committed_changes_are_kept() {
        for (engine, log, expected) in [
            (Postgres, "a; b|BEGIN|c|COMMIT|BEGIN|d|SELECT 1 FROM t|ROLLBACK|BEGIN|e", "a|b|c|SELECT 1 FROM t"),
            (Postgres, "BEGIN|a|2:b|ROLLBACK", "b"),
            (Postgres, "BEGIN|a|!|COMMIT|!|b", "b"),
            (Postgres, "BEGIN|a|SAVEPOINT s|b|SAVEPOINT t|c|!|ROLLBACK TO s|d|RELEASE s|COMMIT", "a|d"),
            (Postgres, "SET a = 1|SELECT version()|SET b = 1|c|SET d = 1|2:SET e = 1", "c|SET d = 1"),
            (
                Mariadb,
                "SELECT 1 FROM information_schema.columns|SELECT * FROM `a` LIMIT 1|SELECT * FROM `b` LIMIT 1",
                "SELECT * FROM `b` LIMIT 1",
            ),
            (Mariadb, "SET autocommit=0|DELETE FROM a|b|DELETE FROM c|ROLLBACK", "DELETE FROM a|b"),
            (
                Mariadb,
                "SET autocommit=0|DELETE FROM a|SET autocommit=1|DELETE FROM b",
                "DELETE FROM a|DELETE FROM b",
            ),
        ] {
            let kept = Vec::from_iter(recorded(engine, log).into_iter().map(|statement| statement.text.sql));
            assert_eq!(kept.join("|"), expected, "{log}");
        }
    }
}
