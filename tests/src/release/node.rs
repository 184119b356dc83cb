//! A database with its releases.

use super::form::{Form, Known};
use super::model::{Model, Random};
use super::moments;
use super::witness::Witness;
use super::work::RunningRelease;
use crate::golden::{Golden, Ground, Stand};
use anyhow::{Context as _, Result};
use lockstep_core::step::Action;
use lockstep_database::plain::Connection;

/// What is done at each point.
const STATEMENTS_AT_A_POINT: usize = 5;

const OLD: usize = 0;
const NEW: usize = 1;
const COMMON: usize = 2;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct AtWork {
    pub(super) old: bool,
    pub(super) new: bool,
}

impl AtWork {
    /// In the order of a node's releases. Who uses only what stays is always there.
    fn indices(self) -> Vec<usize> {
        [self.old.then_some(OLD), self.new.then_some(NEW), Some(COMMON)].into_iter().flatten().collect()
    }
}

pub(super) struct Node {
    pub(super) stand: Stand,
    /// A connection of the agent's role.
    pub(super) agent: Connection,
    witness: Witness,
    name: &'static str,
    /// The old one, the new one, and one that uses only what both know.
    releases: [RunningRelease; 3],
    model: Model,
    random: Random,
    /// True: rows that the change finds are left as they are until the new release is there.
    is_quiet: bool,
}

impl Node {
    pub(super) async fn begin(
        golden: &Golden,
        ground: &Ground,
        name: &'static str,
        forms: &(Form, Form, Form),
        witness: &Witness,
        seed: u64,
    ) -> Result<Self> {
        let stand = ground.stand(&format!("{}_{name}_{seed}", golden.name)).await?;
        super::scene::prepare(&stand, golden).await?;
        stand.owner().await?.batch(&witness.script).await?;
        stand.claim().await?;
        let release = async |name, form: &Form| RunningRelease::connect(&stand, name, form.clone()).await;
        let releases =
            [release("old", &forms.0).await?, release("new", &forms.1).await?, release("common", &forms.2).await?];
        let mut model = Model::default();
        model.learn(&releases[OLD]).await?;
        let letters = golden.name.bytes().chain(name.bytes());
        let start = letters.fold(seed, |number, letter| number.wrapping_mul(0x0100_0193) ^ u64::from(letter));
        let (agent, witness) = (stand.agent().await?, witness.clone());
        Ok(Self { stand, agent, witness, name, releases, model, random: Random(start), is_quiet: seed % 3 == 1 })
    }

    /// Takes up what comes with the point at which it is.
    pub(super) async fn arrive(&mut self, at_work: AtWork, loses_values: bool) -> Result<()> {
        if at_work.new {
            self.model.learn(&self.releases[NEW]).await?;
        } else {
            self.releases[NEW].times += 1;
            // Going back loses values for which the old form has no place.
            self.model.forget_all_but(&self.releases[OLD].form);
        }
        for index in at_work.indices() {
            self.witness.hides_rows(&self.releases[index]).await?;
        }
        if loses_values && at_work.new && !at_work.old {
            self.model.forget_all_but(&self.releases[NEW].form);
        }
        Ok(())
    }

    /// What an operator does before a rollback, as the plan says: rows of the new release get a value where the old form needs one.
    pub(super) async fn fill(&mut self) -> Result<()> {
        let [old, new, _] = &self.releases;
        for (meaning, table) in &old.form.tables {
            let is_missing = |column: &&Known| !column.is_optional && !new.form.knows(meaning, &column.meaning);
            let is_known = new.form.tables.contains_key(meaning);
            for column in table.columns.iter().filter(is_missing).filter(|_| is_known) {
                let (name, mut values) = (old.dialect.quote(&column.name), Vec::new());
                let value = column.kind.value(old.dialect.0, 0);
                let place = old.dialect.place(column, &value, None, &mut values);
                let relation = old.dialect.relation(&table.name);
                let sql = format!("UPDATE {relation} SET {name} = {place} WHERE {name} IS NULL");
                old.connection.execute(&sql, &values).await.with_context(|| sql.clone())?;
            }
        }
        self.count_firings(true).await
    }

    pub(super) fn let_old_release_cast(&mut self, casts: bool) {
        self.releases[OLD].casts = casts;
    }

    async fn count_firings(&mut self, may_be_more: bool) -> Result<()> {
        self.witness.count(&self.stand.connection, &mut self.model.writes, may_be_more).await
    }

    /// One moment of a step.
    pub(super) async fn run(&mut self, name: &str, moment: &Action) -> Result<()> {
        moments::run(&mut self.stand, &self.agent, name, moment).await?;
        self.count_firings(self.witness.is_fired_by_steps).await
    }

    /// When the change has ended.
    pub(super) async fn finish(&self) -> Result<()> {
        self.witness.is_kept(&self.stand).await
    }

    /// Statements of all who work, in any order; then all read all that they know.
    pub(super) async fn work(&mut self, at_work: AtWork, whence: &str) -> Result<()> {
        self.write(at_work).await.with_context(|| format!("the {} node {whence}", self.name))?;
        for index in at_work.indices() {
            let release = &self.releases[index];
            let read = release.read_all(&mut self.model).await;
            read.with_context(|| {
                format!("the {} release reads all on the {} node {whence}", release.name, self.name)
            })?;
        }
        Ok(())
    }

    async fn write(&mut self, at_work: AtWork) -> Result<()> {
        write(&self.releases, at_work, &mut self.model, &mut self.random, self.is_quiet).await?;
        self.count_firings(false).await
    }

    /// A step as the agent runs it, and meanwhile the work of who is there before and after it.
    pub(super) async fn execute(&mut self, name: &str, action: &Action, meanwhile: AtWork) -> Result<()> {
        let Self { stand, releases, model, random, is_quiet, .. } = self;
        let work = write(releases, meanwhile, model, random, *is_quiet);
        let (executed, worked) = tokio::join!(stand.execute(name, action), work);
        executed.with_context(|| format!("`{name}` on the {} node", self.name))?;
        let counted = self.count_firings(self.witness.is_fired_by_steps).await;
        worked.and(counted).with_context(|| format!("on the {} node while `{name}` ran", self.name))
    }
}

async fn write(
    releases: &[RunningRelease; 3],
    at_work: AtWork,
    model: &mut Model,
    random: &mut Random,
    is_quiet: bool,
) -> Result<()> {
    for _ in 0..STATEMENTS_AT_A_POINT {
        let Some(index) = random.pick(&at_work.indices()).copied() else { break };
        let release = &releases[index];
        let worked = release.work(model, random, is_quiet && !at_work.new).await;
        worked.with_context(|| format!("the {} release", release.name))?;
    }
    Ok(())
}
