//! The schema changes that are measured.

use crate::ground::Place;
use anyhow::{Result, ensure};
use lockstep_core::Engine;
use lockstep_database::plain::Value;

/// A change of the table `accounts`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// A `NOT NULL` column in which each row gets a value of its own.
    FilledColumn,
    /// Three such columns, each in a statement of its own.
    ThreeColumns,
    /// A column that needs no value.
    NullableColumn,
    /// MariaDB partitions a table only by copying it.
    Partitions,
    /// From `int` to `bigint`, on MySQL.
    WiderKey,
}

/// An expression that gives each row another value.
pub(crate) fn random_score(engine: Engine) -> &'static str {
    match engine {
        Engine::Postgres => "(random() * 100)::int",
        _ => "floor(rand() * 100)",
    }
}

impl Change {
    /// The statement without `ALTER TABLE accounts`.
    pub(crate) fn clause(self, engine: Engine) -> String {
        let filled = |name: &str| format!("ADD COLUMN {name} int NOT NULL DEFAULT ({})", random_score(engine));
        match self {
            Self::FilledColumn => filled("score"),
            Self::ThreeColumns => ["score", "second", "third"].map(filled).join("; ALTER TABLE accounts "),
            Self::NullableColumn => "ADD COLUMN remark varchar(40)".to_owned(),
            Self::WiderKey => "MODIFY id bigint NOT NULL".to_owned(),
            Self::Partitions => "PARTITION BY HASH (id) PARTITIONS 4".to_owned(),
        }
    }

    pub(crate) fn statement(self, engine: Engine) -> String {
        format!("ALTER TABLE accounts {}", self.clause(engine))
    }

    /// Fails unless the table is changed and has all its rows: a tool must not win by doing nothing.
    pub(crate) async fn verify(self, place: &Place) -> Result<()> {
        let query = match self {
            Self::FilledColumn => "SELECT count(score) FROM accounts",
            Self::ThreeColumns => "SELECT count(score + second + third) FROM accounts",
            Self::NullableColumn => "SELECT count(*) FROM accounts WHERE remark IS NULL",
            Self::WiderKey => {
                "SELECT count(*) FROM accounts WHERE 'bigint' = (SELECT DATA_TYPE FROM information_schema.COLUMNS \
                 WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = 'accounts' AND COLUMN_NAME = 'id')"
            }
            Self::Partitions => "SELECT count(*) FROM accounts PARTITION (p0, p1, p2, p3)",
        };
        let found = place.connection.query(query, &[]).await?;
        let expected = Value::Integer(i64::try_from(place.rows)?);
        ensure!(found == [[expected]], "`{query}` returned {found:?} for a table of {} rows", place.rows);
        Ok(())
    }
}
