//! A new database from a template. No statement renames a database, so the copy has a marker table until it is whole.

use super::Mysql;
use super::blueprint::{self, Extent};
use super::connect::meaning;
use super::sql::{literal, quote};
use super::transaction::run;
use crate::blueprint::Object;
use crate::error::Error;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;

/// A database with this table is no tenant. The next attempt drops it.
pub(super) const UNFINISHED: &str = "lockstep_unfinished";

/// Changes with each statement of a step. NULL while one is running, whose effect the ledger does not show yet.
const POSITION: &str = "SELECT IF(SUM(state = 'claimed' AND progress LIKE '% %' AND batches = 0) > 0, NULL,
    CONCAT_WS(' ', COUNT(*), SUM(updated_at_ms))) FROM lockstep_ledger";

/// Rows keep their values, and may come before those that they refer to.
const LOADING: &str = "SET SESSION foreign_key_checks = 0, time_zone = '+00:00', sql_mode = 'STRICT_TRANS_TABLES,NO_AUTO_VALUE_ON_ZERO'";

impl Mysql {
    /// Copies this database. Does nothing if the other one has tables of its own.
    pub(crate) async fn copy_to(&self, name: &str) -> Result<(), Error> {
        let (mut connection, _) = self.server.connect().await?;
        let (place, database, text) = (&self.server.place, quote(name), literal(name));
        let turn = format!("SELECT 'ours' FROM DUAL WHERE GET_LOCK(CONCAT('lockstep.copy.', CRC32({text})), 60)");
        self.texts(&mut connection, &turn).await?.pop().ok_or_else(|| self.busy())?;
        let tables = format!("SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = {text}");
        let tables = self.texts(&mut connection, &tables).await?;
        let discard = format!("DROP DATABASE {database}");
        if tables.iter().any(|table| table == UNFINISHED) {
            run(place, &mut connection, &discard).await?;
        } else if !tables.is_empty() {
            return Ok(());
        }

        let begin =
            format!("CREATE DATABASE {database}; CREATE TABLE {database}.{UNFINISHED} (id int PRIMARY KEY)");
        run(place, &mut connection, &begin).await.map_err(|error| self.refusal(name, error))?;
        if let Err(error) = self.load(&mut connection, &database).await {
            let _ = connection.query_drop(discard).await;
            return Err(self.refusal(name, error));
        }
        run(place, &mut connection, &format!("DROP TABLE {UNFINISHED}")).await.map(drop)
    }

    async fn load(&self, connection: &mut Conn, database: &str) -> Result<(), Error> {
        let (place, template) = (&self.server.place, quote(self.server.database()));
        let position = POSITION.replace("FROM ", &format!("FROM {template}."));
        let before = self.texts(connection, &position).await?;
        let blueprint = blueprint::read(&self.server, Extent::Everything).await?;
        run(place, connection, &format!("USE {database}; {}; {LOADING}", blueprint.frame[1].join("; "))).await?;

        // Triggers come after the rows.
        let (tables, mut left): (Vec<_>, Vec<_>) =
            blueprint.objects.iter().partition(|object| ["SEQUENCE", "TABLE"].contains(&object.kind.as_str()));
        for table in tables {
            self.create(connection, table).await?;
            let written = format!(
                "SELECT COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {}
                 AND COALESCE(GENERATION_EXPRESSION, '') = ''",
                literal(&table.name)
            );
            let columns =
                Vec::from_iter(self.texts(connection, &written).await?.iter().map(|name| quote(name))).join(", ");
            let name = quote(&table.name);
            run(
                place,
                connection,
                &format!("INSERT INTO {name} ({columns}) SELECT {columns} FROM {template}.{name}"),
            )
            .await?;
        }
        // A view may need another one.
        while !left.is_empty() {
            let (count, mut failure) = (left.len(), None);
            for object in std::mem::take(&mut left) {
                if let Err(error) = self.create(connection, object).await {
                    left.push(object);
                    failure = Some(error);
                }
            }
            failure.filter(|_| left.len() == count).map_or(Ok(()), Err)?;
        }
        if before.is_empty() || self.texts(connection, &position).await? != before {
            Err(self.busy())
        } else {
            Ok(())
        }
    }

    /// The server prints the database before a sequence, which must be the copy's own.
    async fn create(&self, connection: &mut Conn, object: &Object) -> Result<(), Error> {
        let qualified = format!("val({}.", quote(self.server.database()));
        for sql in &object.statements {
            run(&self.server.place, connection, &sql.replace(&qualified, "val(")).await?;
        }
        run(&self.server.place, connection, LOADING).await.map(drop)
    }

    /// The first column, without NULL.
    async fn texts(&self, connection: &mut Conn, sql: &str) -> Result<Vec<String>, Error> {
        let rows = connection.query::<Option<String>, _>(sql).await;
        Ok(rows.map_err(|error| meaning(&self.server.place, sql, &error))?.into_iter().flatten().collect())
    }

    fn busy(&self) -> Error {
        Error::Busy {
            database: self.server.place.clone(),
            what: "copying the template".to_owned(),
            attempts: 1,
            waited_ms: 0,
        }
    }

    fn refusal(&self, name: &str, error: Error) -> Error {
        let (Error::NoPermission { database, reason, .. } | Error::Refused { database, reason }) = error else {
            return error;
        };
        let remedy = format!(
            "user {} needs GRANT ALL ON {}.* or on a pattern, and the right to set definers if the template has others' views, routines or triggers",
            self.server.user(),
            quote(name)
        );
        Error::NoPermission { database, reason, remedy }
    }
}
