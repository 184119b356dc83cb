//! One copy, and what is done with it.

use crate::releases::Catalog;
use crate::stage::{CLUSTER_ID, Sample, Stage};
use crate::{Impossible, is_interruption};
use lockstep_core::progress::Progress;
use lockstep_core::rehearsal::Problem;
use lockstep_core::step::{Action, Backfill, RowWrite, Step};
use lockstep_core::{Engine, Fence, Schema, Version};
use lockstep_database::plain::{self, Connection};
use lockstep_database::{
    AsWritten, Blueprint, Control, Database, Error, Job, Kind, Owner, Patience, Subscribers, Volume,
};
use lockstep_sql::quote;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::watch;

/// A copy that steps are executed on, as an agent does it.
pub(crate) struct Copy {
    database: Arc<dyn Database>,
    dsn: String,
    connection: Connection,
    version: u64,
    /// The last version that has not failed.
    base: Version,
    /// True: a step had a syntax error, which no missing object explains.
    pub(crate) met_syntax_error: bool,
}

/// What a copy looks like.
pub(crate) enum Look {
    /// SQLite keeps definitions as they were written: only what they mean can be compared.
    Schema(Schema),
    Blueprint(Box<Blueprint>),
}

impl Look {
    /// What differs from `wanted`, a line each.
    pub(crate) fn differences(&self, wanted: &Self) -> Vec<String> {
        match (self, wanted) {
            (Self::Schema(found), Self::Schema(wanted)) => found.diff(wanted),
            (Self::Blueprint(found), Self::Blueprint(wanted)) => found.differences(wanted),
            _ => Vec::new(),
        }
    }

    /// What is wrong with it as the end of a change whose statements give `wanted`.
    pub(crate) fn problem(&self, wanted: &Self) -> Option<Problem> {
        let differences = Some(self.differences(wanted)).filter(|differences| !differences.is_empty())?;
        Some(match (self, wanted) {
            (Self::Blueprint(found), Self::Blueprint(wanted))
                if found.without_rights().differences(&wanted.without_rights()).is_empty() =>
            {
                Problem::RightsDiffer { differences }
            }
            _ => Problem::EndsOtherwise { differences },
        })
    }
}

impl Copy {
    /// The next copy. See [`Stage::holds_several_copies`].
    pub(crate) async fn of(stage: &Stage) -> Result<Self, Error> {
        Ok(Self::with_rows(stage, None).await?.0)
    }

    /// As [`Copy::of`], with rows; how many each table was given.
    pub(crate) async fn with_rows(
        stage: &Stage,
        sample: Option<Sample<'_>>,
    ) -> Result<(Self, BTreeMap<String, u64>), Error> {
        let made = stage.copy(sample).await?;
        let mut copy = Self::connect(stage.engine(), made.dsn).await?;
        let owner = Owner { cluster_id: CLUSTER_ID.to_owned(), node_id: None, node_name: "rehearsal".to_owned() };
        copy.database.claim(&owner).await?;
        copy.run_prelude(&stage.prelude).await?;
        Ok((copy, made.rows))
    }

    /// See [`Options::prelude`](crate::Options::prelude). If one of these steps fails, there is no copy.
    pub(crate) async fn run_prelude(&mut self, steps: &[Step]) -> Result<(), Error> {
        for step in steps {
            let reason = match self.execute(step, &step.forward).await {
                Ok(Ok(_)) => continue,
                Ok(Err(reason)) => reason,
                Err(Impossible::Interrupted(error)) => return Err(error),
                Err(impossible) => impossible.to_string(),
            };
            let reason = format!("step `{}` of an earlier change fails: {reason}", step.name);
            return Err(Error::Engine { database: "a copy".to_owned(), reason });
        }
        Ok(())
    }

    /// As [`Copy::of`], but quicker. It can execute no step.
    pub(crate) async fn without_ledger(stage: &Stage) -> Result<Self, Error> {
        if !stage.prelude.is_empty() {
            return Self::of(stage).await;
        }
        Self::connect(stage.engine(), stage.copy(None).await?.dsn).await
    }

    async fn connect(engine: Engine, dsn: String) -> Result<Self, Error> {
        let database = lockstep_database::connect(engine, &dsn)?;
        let connection = plain::connect_confined(engine, &dsn).await?;
        Ok(Self { database, dsn, connection, version: 0, base: Version(0), met_syntax_error: false })
    }

    pub(crate) fn database(&self) -> &dyn Database {
        &*self.database
    }

    pub(crate) fn connection(&self) -> &Connection {
        &self.connection
    }

    pub(crate) async fn reconnect(&mut self) -> Result<(), Error> {
        self.connection = plain::connect_confined(self.database.engine(), &self.dsn).await?;
        Ok(())
    }

    pub(crate) async fn volume(&self) -> Result<Volume, Error> {
        self.database.volume().await
    }

    /// Runs statements as they stand; false when one is refused.
    pub(crate) async fn run(&self, statements: &[String]) -> bool {
        for statement in statements {
            if let Err(error) = self.connection.batch(statement).await {
                tracing::debug!(%error, "a statement of the file fails");
                return false;
            }
        }
        true
    }

    /// The columns of these catalogs that no query finds, a line for each table. A view may stand in for a table.
    pub(crate) async fn missing(&self, catalogs: &[Catalog]) -> Result<Vec<String>, Error> {
        let present = if catalogs.is_empty() { Schema::default() } else { self.database.schema().await? };
        let engine = self.database.engine();
        let mut missing = Vec::new();
        for (name, table) in catalogs.iter().flat_map(|catalog| &catalog.schema.tables) {
            let has = |column: &str| {
                present.tables.get(name).is_some_and(|found| found.columns.iter().any(|own| own.name == column))
            };
            let others = Vec::from_iter(
                table.columns.iter().map(|column| column.name.as_str()).filter(|column| !has(column)),
            );
            if others.is_empty() {
                continue;
            }
            // PostgreSQL's tables are named as a statement writes them. SQLite takes an unqualified unknown column for a string.
            let source = if engine == Engine::Postgres { name.clone() } else { quote(engine, name) };
            let columns = Vec::from_iter(others.iter().map(|column| format!("probed.{}", quote(engine, column))));
            if !self.run(&[format!("SELECT {} FROM {source} AS probed LIMIT 0", columns.join(", "))]).await {
                missing.push(format!("{name} lacks {}", others.join(", ")));
            }
        }
        Ok(missing)
    }

    pub(crate) async fn look(&self) -> Result<Look, Error> {
        Ok(match self.database.engine() {
            Engine::Sqlite => Look::Schema(self.database.schema().await?),
            _ => Look::Blueprint(self.database.blueprint().await?.into()),
        })
    }

    /// Does what a step says, as the next version. The number of rows that it went through, or what the server has against it.
    pub(crate) async fn execute(
        &mut self,
        step: &Step,
        action: &Action,
    ) -> Result<Result<u64, String>, Impossible> {
        self.version += 1;
        let job = Job {
            version: Version(self.version),
            base: self.base,
            hash: self.version.to_string(),
            step_name: step.name.clone(),
            action: action.clone(),
            substeps: if *action == step.forward { step.substeps.clone() } else { step.substeps_of_revert() },
            fence: Fence(self.version),
            kind: Kind::Forward,
            targets: Vec::new(),
            part: step.part.clone(),
            subscribers: Subscribers::None,
            as_written: step.is_as_written.then_some(AsWritten { resumption: None, is_on_copy: true }),
            scope: Default::default(),
            patience: Patience::default(),
        };
        let (progress, _) = watch::channel(Progress::default());
        match self.database.execute(&job, &progress, &Control::default()).await {
            Ok(measurement) => {
                self.base = job.version;
                // Without rows there may be no batch, and the server would never read the statement.
                if let Action::Backfill(
                    backfill @ Backfill { write: RowWrite::Set(_) | RowWrite::Delete, script: None, .. },
                ) = action
                    && measurement.batches == 0
                {
                    let statements = vec![backfill.statement(Some("1 = 0"))];
                    return Box::pin(self.execute(step, &Action::Statements { statements, transactional: true }))
                        .await;
                }
                Ok(Ok(measurement.rows))
            }
            Err(Error::NoPermission { reason, .. }) => {
                Err(Impossible::Forbidden { step: step.name.clone(), reason })
            }
            Err(Error::ForeignKey { .. }) => Err(Impossible::NeedsRows { step: step.name.clone() }),
            Err(Error::Statement { statement, message, .. }) => {
                Ok(Err(format!("{message}; statement: {statement}")))
            }
            Err(Error::Syntax { statement, message, .. }) => {
                self.met_syntax_error = true;
                Ok(Err(format!("{message}; statement: {statement}")))
            }
            Err(Error::Violations { problem, .. }) => Ok(Err(problem)),
            Err(error) if is_interruption(&error) => Err(Impossible::Interrupted(error)),
            Err(error) => Ok(Err(error.to_string())),
        }
    }
}
