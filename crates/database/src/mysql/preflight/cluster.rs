//! Galera and Group Replication, where "online" DDL is not online.
//!
//! Galera runs DDL in total order: nothing commits on any member until the statement has ended. In Group Replication the secondaries run it
//! after the primary and apply nothing meanwhile, so flow control holds the primary's commits back.

use crate::error::{Error, beginning};
use crate::mysql::connect::{Server, code, meaning};
use crate::mysql::sql::tokens;
use crate::mysql::statement::{behind_set_statement, may_build};
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::step::Action;
use lockstep_core::{Engine, Step};
use lockstep_sql::Piece;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use std::collections::BTreeMap;

/// A table up to this size is rebuilt in about a second.
const SMALL_ROWS_MAX: u64 = 50_000;

const NO_SUCH_TABLE: u16 = 1146;

const VARIABLES: &str =
    "SHOW VARIABLES WHERE Variable_name IN ('wsrep_on', 'wsrep_osu_method', 'group_replication_group_name')";

const GROUP_MEMBERS: &str =
    "SELECT COUNT(*) FROM performance_schema.replication_group_members WHERE MEMBER_STATE = 'ONLINE'";

/// The first statement of the step that would stop the commits of a cluster for long.
pub(super) async fn stall(server: &Server, connection: &mut Conn, step: &Step) -> Result<Option<Obstacle>, Error> {
    let Action::Statements { statements, .. } = &step.forward else { return Ok(None) };
    let builds = |sql: &&String| may_build(sql) && (step.is_heavy || !changes_only_metadata(sql));
    let building: Vec<&String> = statements.iter().filter(builds).collect();
    if building.is_empty() || server.options.allows_cluster_stall {
        return Ok(None);
    }
    let Some(cluster) = cluster(server, connection).await? else { return Ok(None) };
    for sql in building {
        if let Some(table) = table_of(sql)
            && is_large(server, connection, &table).await?
        {
            return Ok(Some(Obstacle {
                kind: ObstacleKind::Violations,
                message: format!(
                    "{} belongs to {cluster}, where this statement would stop all commits until it ends, and {table} has more than \
                     {SMALL_ROWS_MAX} rows: {}",
                    server.place,
                    beginning(sql)
                ),
                remedy: "cancel the change, or accept the stall at a quiet time: restart the agent with locks.allow_cluster_stall = true"
                    .to_owned(),
            }));
        }
    }
    Ok(None)
}

/// What the server is a member of.
pub(in crate::mysql) async fn cluster(
    server: &Server,
    connection: &mut Conn,
) -> Result<Option<&'static str>, Error> {
    let variables: Vec<(String, String)> =
        connection.query(VARIABLES).await.map_err(|error| meaning(&server.place, VARIABLES, &error))?;
    let variables: BTreeMap<String, String> =
        variables.into_iter().map(|(name, value)| (name.to_lowercase(), value)).collect();
    let value = |name: &str| variables.get(name).map_or("", String::as_str);
    // Percona XtraDB Cluster and MariaDB Enterprise also have a method that does not block.
    if value("wsrep_on") == "ON" && value("wsrep_osu_method") == "TOI" {
        return Ok(Some("a Galera cluster"));
    }
    if server.engine != Engine::Mysql || value("group_replication_group_name").is_empty() {
        return Ok(None);
    }
    let members: Option<u64> = connection
        .query_first(GROUP_MEMBERS)
        .await
        .map_err(|error| meaning(&server.place, GROUP_MEMBERS, &error))?;
    Ok((members > Some(0)).then_some("a Group Replication cluster"))
}

/// Counts, because the server's estimate can be a day old. A table that the step has yet to create is small.
async fn is_large(server: &Server, connection: &mut Conn, table: &str) -> Result<bool, Error> {
    let sql = format!("SELECT 1 FROM {table} LIMIT 1 OFFSET {SMALL_ROWS_MAX}");
    match connection.query_first::<u8, _>(&sql).await {
        Err(error) if code(&error) == Some(NO_SUCH_TABLE) => Ok(false),
        row => Ok(row.map_err(|error| meaning(&server.place, &sql, &error))?.is_some()),
    }
}

/// The table of `ALTER TABLE`, `OPTIMIZE TABLE` or `CREATE INDEX`, as written.
fn table_of(sql: &str) -> Option<String> {
    let tokens = tokens(sql);
    let (name, _) = split_at_table(behind_set_statement(&tokens))?;
    Some(name.iter().map(|token| token.text).collect())
}

/// The tokens of the table's name, and those behind it.
fn split_at_table<'a, 'b>(tokens: &'b [Piece<'a>]) -> Option<(&'b [Piece<'a>], &'b [Piece<'a>])> {
    let at = tokens.iter().position(|token| token.is_word("table") || token.is_word("on"))?;
    let rest = match &tokens[at + 1..] {
        [first, second, rest @ ..] if first.is_word("if") && second.is_word("exists") => rest,
        rest => rest,
    };
    rest.split_at_checked(if rest.get(1).is_some_and(|token| token.text == ".") { 3 } else { 1 })
}

/// True for an `ALTER TABLE` that reads no rows, as far as its text tells. Whether `MODIFY` rebuilds a table in place, only the plan knows.
fn changes_only_metadata(sql: &str) -> bool {
    let tokens = tokens(sql);
    let tokens = behind_set_statement(&tokens);
    let Some((_, rest)) = split_at_table(tokens).filter(|_| tokens[0].is_word("alter")) else { return false };
    let is_in_place = rest.iter().any(|token| token.is_word("inplace") || token.is_word("nocopy"));
    let mut depth = 0;
    let mut clauses = rest.split(|token| {
        depth += i32::from(token.text == "(") - i32::from(token.text == ")");
        depth == 0 && token.text == ","
    });
    clauses.all(|clause| {
        let words: Vec<String> = clause.iter().map(|token| token.text.to_lowercase()).collect();
        match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["algorithm", .., algorithm] => algorithm != "copy",
            ["lock" | "rename" | "alter" | "comment" | "auto_increment", ..] => true,
            ["drop", "index" | "key" | "foreign" | "constraint" | "check" | "partition", ..] => true,
            // In place, a foreign key is added without a check of the rows.
            ["modify" | "change", ..] | ["add", "foreign", ..] | ["add", "constraint", _, "foreign", ..] => {
                is_in_place
            }
            _ => false,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statements_that_read_all_rows_are_told_from_the_others() {
        for (sql, table, is_metadata) in [
            ("ALTER TABLE `a b` ADD KEY k (a, b), ALGORITHM=NOCOPY, LOCK=NONE", "`a b`", false),
            ("SET STATEMENT a = 1 FOR CREATE UNIQUE INDEX k ON shop.t (a)", "shop.t", false),
            ("OPTIMIZE TABLE t", "t", false),
            ("ALTER TABLE IF EXISTS t DROP COLUMN a, ALGORITHM=INPLACE", "t", false),
            ("ALTER TABLE t DROP INDEX k, ALGORITHM=COPY", "t", false),
            ("ALTER TABLE t MODIFY a bigint", "t", false),
            ("ALTER TABLE t MODIFY a enum('a','b'), ALGORITHM=INPLACE", "t", true),
            ("ALTER TABLE t DROP INDEX k, RENAME INDEX l TO k, ALGORITHM=INPLACE, LOCK=NONE", "t", true),
            ("ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (a, b) REFERENCES p (a, b), ALGORITHM=NOCOPY", "t", true),
        ] {
            assert_eq!(
                (table_of(sql).unwrap().as_str(), changes_only_metadata(sql)),
                (table, is_metadata),
                "{sql}"
            );
        }
    }
}
