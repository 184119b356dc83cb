//! A copy that reports the DDL which a `DO` block, a function or MySQL's dynamic SQL executes.

use super::Stage;
use lockstep_core::Engine;
use lockstep_core::rehearsal::Recording;
use lockstep_database::Error;
use lockstep_database::plain::{self, Connection};
use lockstep_sql::mysql::dynamic::DynamicSql;

/// An empty copy. On PostgreSQL, event triggers note its DDL.
#[derive(Debug)]
pub(crate) struct Recorder {
    engine: Engine,
    connection: Connection,
}

impl Recorder {
    /// Makes the next copy of a stage.
    ///
    /// # Errors
    ///
    /// As the server says. Only a superuser may create event triggers.
    pub(crate) async fn of(stage: &Stage) -> Result<Self, Error> {
        let (engine, dsn) = (stage.engine, stage.copy(None).await?.dsn);
        if engine == Engine::Postgres {
            let name = lockstep_database::database_name(engine, &dsn).unwrap_or_default();
            let administrator = stage.administrator(&name).await?;
            // The statements are read from the server's call stack, which it translates.
            administrator.batch(&format!("ALTER DATABASE {name} SET lc_messages = 'C'")).await?;
            administrator.batch(include_str!("recorder.sql")).await?;
        }
        Ok(Self { engine, connection: plain::connect_confined(engine, &dsn).await? })
    }

    /// Runs a statement without recording it.
    ///
    /// # Errors
    ///
    /// As the server says.
    pub(crate) async fn run(&self, statement: &str) -> Result<(), Error> {
        self.connection.batch(statement).await
    }

    /// Runs code, and reports what it has executed.
    ///
    /// # Errors
    ///
    /// As the server says. The recorder is unusable afterwards.
    pub(crate) async fn record(&self, code: &str) -> Result<Recording, Error> {
        match self.engine {
            Engine::Postgres => self.record_by_triggers(code).await,
            _ => self.record_dynamic_sql(code).await,
        }
    }

    /// The planner has checked that the code reads no rows.
    async fn record_dynamic_sql(&self, code: &str) -> Result<Recording, Error> {
        let failed = |reason: &str| Recording::Failed { reason: reason.to_owned() };
        let Some(DynamicSql { source, .. }) = DynamicSql::parse(code) else {
            return Ok(failed("it is no PREPARE with its EXECUTE"));
        };
        self.connection.batch(code).await?;
        let rows = self.connection.query(&format!("SELECT CAST({source} AS CHAR)"), &[]).await?;
        Ok(match rows.first().and_then(|row| row.first()?.as_text()) {
            Some(statement) => Recording::Executed { statements: vec![statement.to_owned()] },
            None => failed("it prepares no text"),
        })
    }

    async fn record_by_triggers(&self, code: &str) -> Result<Recording, Error> {
        self.connection.batch("BEGIN; SET LOCAL lockstep.recording = on; DELETE FROM lockstep.recorded").await?;
        let before = self.uses_outside_of_ddl().await?;
        self.connection.batch(code).await?;
        let uses_rows = self.uses_outside_of_ddl().await? != before;
        let contexts = self.connection.query("SELECT context FROM lockstep.recorded ORDER BY number", &[]).await?;
        self.connection.batch("COMMIT").await?;
        if uses_rows {
            return Ok(Recording::UsesRows);
        }

        let statements = contexts.iter().map(|row| Some(innermost_statement(row.first()?.as_text()?)?.to_owned()));
        let Some(mut statements) = statements.collect::<Option<Vec<_>>>() else {
            return Ok(Recording::Failed {
                reason: "the server reports the statements of PL/pgSQL only".to_owned(),
            });
        };
        // Several statements in one EXECUTE each report the whole text, and so do those of an extension's script.
        statements.dedup();
        Ok(Recording::Executed { statements })
    }

    async fn uses_outside_of_ddl(&self) -> Result<Option<i64>, Error> {
        let query = "SELECT (lockstep.uses_of_rows() - coalesce(sum(uses), 0))::bigint FROM lockstep.recorded";
        Ok(self.connection.query(query, &[]).await?.first().and_then(|row| row.first()?.as_integer()))
    }
}

/// The statement that has fired the event trigger, from the trigger's call stack.
fn innermost_statement(context: &str) -> Option<&str> {
    let (_, callers) = context.split_once('\n')?;
    Some(callers.strip_prefix("SQL statement \"")?.split_once("\"\nPL/pgSQL function ")?.0)
}
