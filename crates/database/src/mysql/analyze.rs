//! Fresh statistics for a table that a backfill has filled: InnoDB renews them only some time after clients begin to read.

use super::backfill::is_table;
use super::transaction::Run;
use crate::error::Error;
use lockstep_core::Engine;

/// Analyses an InnoDB table, given as SQL. This is no part of the step: it is tried once, and a failure is only logged.
pub(super) async fn table(run: &mut Run<'_>, table: &str) {
    if let Err(error) = attempt(run, table).await {
        tracing::info!(database = run.server.place, table, %error, "statistics are left to the server");
    }
}

async fn attempt(run: &mut Run<'_>, table: &str) -> Result<(), Error> {
    let engine = run.server.engine;
    let sql =
        format!("SELECT VERSION() FROM information_schema.TABLES WHERE {} AND ENGINE = 'InnoDB'", is_table(table));
    let version: Option<String> = run.first_row(&sql).await?.and_then(|row| row.get(0));
    if !version.is_some_and(|version| is_online(engine, &version)) {
        return Ok(());
    }
    if engine == Engine::Mariadb {
        // Otherwise the server may be set to read every row, and to flush the table afterwards.
        run.alone("SET SESSION use_stat_tables = NEVER").await?;
    }
    // Not in the binary log: a replica may run another version or other settings, and nobody watches its locks.
    run.alone(&format!("ANALYZE NO_WRITE_TO_BINLOG TABLE {table}")).await.map(drop)
}

/// Older servers flush the table, so that every new query waits for the longest one that is running (MDEV-15101, MySQL bug 87065).
fn is_online(engine: Engine, version: &str) -> bool {
    let numbers = version.split(|character: char| !character.is_ascii_digit()).take(3);
    let numbers: Vec<u32> = numbers.map_while(|number| number.parse().ok()).collect();
    let first = if engine == Engine::Mariadb { [10, 5, 4] } else { [8, 0, 24] };
    numbers[..] >= first[..]
}

#[cfg(test)]
mod tests {
    use super::is_online;
    use lockstep_core::Engine::{Mariadb, Mysql};

    #[test]
    fn servers_that_flush_the_table_are_left_alone() {
        for (engine, version, expected) in [
            (Mariadb, "10.5.3-MariaDB", false),
            (Mariadb, "10.5.4-MariaDB-log", true),
            (Mariadb, "10.11.2-MariaDB-0+deb12u1", true),
            (Mysql, "8.0.23", false),
            (Mysql, "8.0.24", true),
            (Mysql, "8.4.0", true),
            (Mysql, "unknown", false),
        ] {
            assert_eq!(is_online(engine, version), expected, "{version}");
        }
    }
}
