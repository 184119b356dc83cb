//! Plans a case: from a server's catalog, or from the text of its schema.

use crate::{Case, Kind};
use anyhow::{Context as _, Result, bail, ensure};
use lockstep_core::facts::Facts;
use lockstep_core::rehearsal::Recording;
use lockstep_core::step::Action;
use lockstep_core::{Engine, Schema, Step};
use lockstep_planner::source::{self, File, SourceChange};
use lockstep_planner::{Catalog, Code, Plan, Target, plan, plan_upgrade, replay};
use serde::{Deserialize, Serialize};

/// Everything that the planner learns from a server before a case's change.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Reading {
    /// The server's engine.
    pub engine: Engine,
    /// As [`Target::version`].
    pub version: u32,
    /// The schema before the change.
    pub schema: Schema,
    /// The dependencies in that schema.
    pub facts: Facts,
    /// What the case's [code](Case::code) has executed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recordings: Vec<Recording>,
}

impl Reading {
    fn target(&self) -> Target {
        Target { engine: self.engine, version: self.version }
    }
}

impl Case {
    /// Plans it as an agent does.
    ///
    /// # Errors
    ///
    /// The planner's refusal.
    pub fn plan(&self, reading: &Reading) -> Result<Plan, plan::Error> {
        self.plan_recorded(reading.target(), &mut self.catalog(reading), &reading.recordings)
    }

    /// Plans it against any catalog, without recordings.
    ///
    /// # Errors
    ///
    /// The planner's refusal.
    pub fn plan_with(&self, target: Target, catalog: &mut Catalog) -> Result<Plan, plan::Error> {
        self.plan_recorded(target, catalog, &[])
    }

    /// Plans it without a server.
    ///
    /// # Errors
    ///
    /// The planner's refusal.
    ///
    /// # Panics
    ///
    /// As [`Self::catalog_from_text`].
    pub fn plan_from_text(&self, target: Target) -> Result<Plan, plan::Error> {
        let (target, mut catalog) = self.catalog_from_text(target);
        self.plan_with(target, &mut catalog)
    }

    /// `target`, raised to the version that the case needs, and the catalog that its first part describes.
    ///
    /// # Panics
    ///
    /// When the planner cannot read that part.
    #[must_use]
    pub fn catalog_from_text(&self, target: Target) -> (Target, Catalog) {
        let target = Target { version: target.version.max(self.since), ..target };
        let mut catalog = Catalog::of(Schema::default(), self.sizes.clone());
        replay(target, "before.sql", &self.before, &mut catalog)
            .unwrap_or_else(|error| panic!("{}: {error}", self.name));
        (target, catalog)
    }

    /// The `DO` blocks and calls of an upgrade, which a server must record.
    #[must_use]
    pub fn code(&self, reading: &Reading) -> Option<Code> {
        Code::find(reading.target(), &self.migrations(), &self.catalog(reading))
    }

    /// Checks that it has the same steps, or the same refusal, with less than the server's whole catalog.
    ///
    /// # Errors
    ///
    /// The plans that differ.
    pub fn check_other_catalogs(&self, reading: &Reading, planned: &Result<Plan, plan::Error>) -> Result<()> {
        agree(&self.plan_from_text(reading.target()), planned).context("planned from the text of its schema")?;
        // Nothing else has the names of SQLite's constraints.
        let names = Facts { written_tables: reading.facts.written_tables.clone(), ..Facts::default() };
        let mut without_facts = Catalog::of(reading.schema.clone(), self.sizes.clone()).with_facts(names);
        agree(&self.plan_with(reading.target(), &mut without_facts), planned).context("planned without facts")
    }

    fn catalog(&self, reading: &Reading) -> Catalog {
        Catalog::of(reading.schema.clone(), self.sizes.clone()).with_facts(reading.facts.clone())
    }

    fn plan_recorded(
        &self,
        target: Target,
        catalog: &mut Catalog,
        recordings: &[Recording],
    ) -> Result<Plan, plan::Error> {
        if self.kind != Kind::Upgrade {
            return plan(target, "change.sql", &self.name, self.change(), catalog);
        }
        let mut migrations = self.migrations();
        if let Some(code) = Code::find(target, &migrations, catalog) {
            code.resolve(&mut migrations, recordings.to_vec());
        }
        plan_upgrade(target, &self.name, &migrations, catalog)
    }

    fn migrations(&self) -> Vec<SourceChange> {
        let file = |(text, number): (&String, usize)| {
            let path = format!("{number}_file.sql");
            File { shown: path.clone(), path, text: text.clone() }
        };
        source::folder("migrations", self.files.iter().zip(1..).map(file).collect())
            .unwrap_or_else(|error| panic!("{}: {error}", self.name))
    }
}

/// A server prints expressions in its own way, so texts may differ. What is done, and in which order, may not.
fn agree(one: &Result<Plan, plan::Error>, other: &Result<Plan, plan::Error>) -> Result<()> {
    match (one, other) {
        (Ok(one), Ok(other)) => {
            let [one, other] = [one, other].map(|plan| Vec::from_iter(plan.change.steps.iter().map(shape)));
            ensure!(one == other, "{one:#?}\nwith the server's catalog: {other:#?}");
            Ok(())
        }
        (Err(one), Err(other)) if one.to_string() == other.to_string() => Ok(()),
        (one, other) => bail!("{one:#?}\nwith the server's catalog: {other:#?}"),
    }
}

fn shape(step: &Step) -> String {
    let count = |action: &Action| match action {
        Action::Statements { statements, transactional } => format!("{} {transactional}", statements.len()),
        other => format!("{other:?}"),
    };
    format!(
        "{} {} | {} | {:?} | {:?} | {} | {:?}",
        step.phase,
        step.name,
        count(&step.forward),
        step.revert.as_ref().map(count),
        step.requires,
        step.needs_approval,
        step.preconditions.iter().map(|assertion| &assertion.name).collect::<Vec<_>>()
    )
}
