//! Keeps the result of a guard true until its `ALTER TABLE` has run.
//!
//! Somebody's index or trigger can be finished while the statement waits for its lock. So the agent reads the table's definition, runs the
//! guard, locks the table, and runs the statement only if the definition is still the same. The guard itself runs outside the lock: it
//! may be slow, and clients would wait for it.

use crate::error::Error;
use crate::mysql::sql::tokens;
use crate::mysql::statement;
use crate::mysql::table_lock::{self, busy};
use crate::mysql::transaction::Run;
use crate::mysql::under_lock;
use lockstep_sql::{Kind, Piece};
use mysql_async::Row;

/// A table and its definition at one moment.
#[derive(PartialEq, Eq)]
pub(super) struct Snapshot<'a> {
    /// With its quotes.
    table: &'a str,
    /// The tokens of `SHOW CREATE TABLE`, without the next `AUTO_INCREMENT` value.
    definition: Vec<String>,
    /// Names and bodies.
    triggers: Vec<[String; 2]>,
}

/// The table of an `ALTER TABLE` that changes only the catalog, with its quotes. Any other statement would hold the lock for too long.
pub(super) fn lockable_table(sql: &str) -> Option<&str> {
    let tokens = tokens(sql);
    let [alter, kind, Piece { kind: Kind::Name, text: table, .. }, clauses @ ..] = &tokens[..] else {
        return None;
    };
    let only_renames = matches!(clauses, [rename, column, _, _, _, Piece { text: ",", .. }, next, ..]
        if rename.is_word("rename") && column.is_word("column") && next.is_word("algorithm"));
    (alter.is_word("alter") && kind.is_word("table") && (only_renames || !statement::may_build(sql)))
        .then_some(*table)
}

impl<'a> Snapshot<'a> {
    pub(super) async fn take(run: &mut Run<'_>, table: &'a str) -> Result<Self, Error> {
        let created = run.first_row(&format!("SHOW CREATE TABLE {table}")).await?;
        let created = created.map(|row| text(&row, 1)).unwrap_or_default();
        let is_counter = |three: &[Piece<'_>]| three[0].is_word("auto_increment") && three[1].text == "=";
        let definition = tokens(&created);
        let definition = definition.windows(3).filter(|three| !is_counter(three));
        let definition = definition.map(|three| three[2].text.to_owned()).collect();

        let query = under_lock::triggers_query("TRIGGER_NAME, ACTION_STATEMENT", &lockstep_sql::unquoted(table));
        let mut triggers: Vec<_> =
            run.rows(&query).await?.iter().map(|row| [text(row, 0), text(row, 1)]).collect();
        triggers.sort();
        Ok(Self { table, definition, triggers })
    }

    /// Runs the statement under the table's lock. A table that has changed gives [`Error::Busy`], so that the guard runs again.
    pub(super) async fn alter_if_unchanged(&self, run: &mut Run<'_>, sql: &str) -> Result<u64, Error> {
        let result = self.lock_and_alter(run, sql).await;
        table_lock::release(run).await;
        result
    }

    async fn lock_and_alter(&self, run: &mut Run<'_>, sql: &str) -> Result<u64, Error> {
        table_lock::take(run, self.table).await?;
        if Self::take(run, self.table).await? != *self {
            return Err(busy(&run.server.place, run.job));
        }
        run.alone(sql).await
    }
}

/// The default of a binary column need not be valid UTF-8.
fn text(row: &Row, column: usize) -> String {
    let bytes: Vec<u8> = row.get_opt(column).and_then(Result::ok).unwrap_or_default();
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::lockable_table;

    #[test]
    fn a_table_is_locked_only_for_a_change_of_the_catalog() {
        for (sql, expected) in [
            ("ALTER TABLE `t` DROP COLUMN `a`, ALGORITHM=INSTANT", Some("`t`")),
            ("ALTER TABLE `t` RENAME COLUMN `a` TO `b`, ALGORITHM=INPLACE, LOCK=NONE", Some("`t`")),
            ("ALTER TABLE `t` RENAME COLUMN `a` TO `b`, FORCE, ALGORITHM=INPLACE, LOCK=NONE", None),
            ("ALTER TABLE `t` DROP COLUMN `a`, ALGORITHM=INPLACE, LOCK=NONE", None),
            ("DROP TABLE `t`", None),
        ] {
            assert_eq!(lockable_table(sql), expected, "{sql}");
        }
    }
}
