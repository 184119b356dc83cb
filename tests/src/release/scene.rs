//! One golden, played on two nodes: one is a step ahead of the other.

use super::form::{Around, Form};
use super::model::Row;
use super::moments::{moments, prove};
use super::node::{AtWork, Node};
use super::proof;
use super::witness::{self, Witness};
use super::work::RunningRelease;
use crate::golden::{Golden, Ground, Stand, check_before, run_script};
use anyhow::{Context as _, Result};
use lockstep_core::facts::Facts;
use lockstep_core::step::{Action, ClientRequirement, Phase};
use lockstep_core::{Engine, Step};
use lockstep_database::plain::Value;
use lockstep_planner::{Catalog, Hazard, Plan, Target};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The points at which clients use the old form: how many steps have been executed. It ends where the switches end that some client
/// has not followed yet.
fn old_points(steps: &[Step]) -> RangeInclusive<usize> {
    let asks = steps.iter().position(|step| step.requires != ClientRequirement::Nothing);
    let end = asks.map(|first| first + steps[first..].iter().take_while(|step| is_switch(step)).count());
    0..=end.unwrap_or(steps.len())
}

/// The points at which clients use the new form: from the first of the last switches on, which come when all is proven.
fn new_points(steps: &[Step]) -> RangeInclusive<usize> {
    let last = steps.iter().rposition(is_switch);
    let start = last.map(|last| last + 1 - steps[..=last].iter().rev().take_while(|step| is_switch(step)).count());
    start.map_or(steps.len(), |first| first + 1)..=steps.len()
}

fn is_switch(step: &Step) -> bool {
    matches!(step.phase, Phase::SwitchWrites | Phase::SwitchReads)
}

/// Both nodes, and what is played on them.
pub(super) struct Scene {
    plan: Plan,
    forms: (Form, Form, Form),
    ahead: Node,
    behind: Node,
    /// The change says how values are made up that going back cannot bring back.
    loses_values: bool,
    /// The plan says that going back needs values in rows that clients of the new form wrote.
    needs_values: bool,
    /// The plan says that going back invalidates prepared statements that cast to a type's old name.
    invalidates_casts: bool,
    /// By point: all of the new form is there. Known once the point was reached.
    fits: Vec<bool>,
}

impl Scene {
    pub(super) async fn begin(golden: &Golden, ground: &Ground, target: Target, seed: u64) -> Result<Self> {
        let (mut plan, forms, witness) = read(golden, ground, target, seed).await?;
        proof::stands_before_use(&plan.change.steps)?;
        for step in &mut plan.change.steps {
            // Other writes come between any two rows.
            for action in [Some(&mut step.forward), step.revert.as_mut()].into_iter().flatten() {
                if let Action::Backfill(backfill) = action {
                    backfill.batch_rows_max = 1;
                }
            }
        }
        let ahead = Node::begin(golden, ground, "ahead", &forms, &witness, seed).await?;
        let behind = Node::begin(golden, ground, "behind", &forms, &witness, seed).await?;
        let loses_values = golden.forgets();
        let hazards = || plan.statements.iter().flat_map(|statement| &statement.hazards);
        let needs_values = hazards().any(|hazard| matches!(hazard, Hazard::RollbackNeedsValues { .. }));
        let invalidates_casts = hazards().any(|hazard| matches!(hazard, Hazard::RollbackDropsTypeName { .. }));
        Ok(Self { plan, forms, ahead, behind, loses_values, needs_values, invalidates_casts, fits: Vec::new() })
    }

    fn at_work(&self, point: usize) -> AtWork {
        let steps = &self.plan.change.steps;
        AtWork {
            old: old_points(steps).contains(&point),
            new: new_points(steps).contains(&point) && self.fits.get(point) == Some(&true),
        }
    }

    /// All who are there work on both nodes, which are equally far.
    async fn rest(&mut self, point: usize, whence: &str) -> Result<()> {
        if self.fits.len() == point {
            let schema = self.ahead.stand.database.schema().await?;
            self.fits.push(self.forms.1.fits(self.ahead.stand.engine, &schema));
        }
        let at_work = self.at_work(point);
        for node in [&mut self.ahead, &mut self.behind] {
            node.arrive(at_work, self.loses_values).await?;
            node.work(at_work, whence).await?;
        }
        Ok(())
    }

    /// A step on one node, moment by moment, and then on the other as the agent runs it. Clients are where they were before it.
    async fn step(&mut self, index: usize, forward: bool) -> Result<()> {
        let step = self.plan.change.steps[index].clone();
        let action = if forward { step.forward.clone() } else { step.revert.clone().unwrap_or(Action::Nothing) };
        let (from, to) = if forward { (index, index + 1) } else { (index + 1, index) };
        let name = if forward { step.name.clone() } else { format!("the revert of {}", step.name) };
        let before = self.at_work(from);
        let after = self.at_work(to);
        // What was all there stays there, at a point not reached yet, too.
        let stays = after.new || to == self.fits.len();
        let meanwhile = AtWork { old: before.old && after.old, new: before.new && stays };
        if forward {
            for node in [&self.ahead, &self.behind] {
                // The old release has written rows after they were copied. An operator accepts that, as the blocker says.
                let remedies = step.preconditions.iter().filter_map(|one| {
                    let mut openings =
                        ["copy such rows by hand, then: ", "keep the rest as they are: "].into_iter();
                    openings.find_map(|opening| one.name.split_once(opening))
                });
                for (_, remedy) in remedies {
                    node.agent.batch(remedy.strip_suffix(')').unwrap_or(remedy)).await?;
                }
                let proof = |step: Step| async move { prove(&node.agent, &step.preconditions).await };
                check_before(&step, proof).await.with_context(|| format!("before `{name}`"))?;
            }
        }
        let parts = moments(&self.ahead.stand, &action).await?;
        for (number, part) in parts.iter().enumerate() {
            let whence = format!("in `{name}` after {} of {}", number + 1, parts.len());
            self.ahead.run(&name, part).await.with_context(|| whence.clone())?;
            self.ahead.work(meanwhile, &whence).await?;
        }
        self.behind.work(meanwhile, &format!("before `{name}`")).await?;
        // The hazard also hits a statement in flight, because the driver prepares and executes in two round trips.
        let drops_type_name = self.invalidates_casts && !forward && step.phase == Phase::Expand;
        self.behind.let_old_release_cast(!drops_type_name);
        self.behind.execute(&name, &action, meanwhile).await?;
        self.behind.let_old_release_cast(true);
        Ok(())
    }

    async fn forward(&mut self, end: usize) -> Result<()> {
        for index in 0..end {
            self.step(index, true).await?;
            self.rest(index + 1, &format!("after `{}`", self.plan.change.steps[index].name)).await?;
        }
        Ok(())
    }

    /// Forward up to what nothing undoes, back, and forward to the end.
    pub(super) async fn play(mut self) -> Result<()> {
        let steps = &self.plan.change.steps;
        let all = steps.len();
        let turn = steps.iter().position(|step| step.revert.is_none()).unwrap_or(all);
        self.rest(0, "at the beginning").await?;
        self.forward(turn).await?;
        for index in (0..turn).rev() {
            if self.needs_values && self.at_work(index + 1).old && !self.at_work(index + 1).new {
                self.ahead.fill().await?;
                self.behind.fill().await?;
            }
            self.step(index, false).await.context("going back")?;
            self.rest(index, &format!("after the revert of `{}`", self.plan.change.steps[index].name)).await?;
        }
        self.forward(all).await.context("the second time")?;
        self.behind.finish().await
    }
}

/// The plan, and the forms around the change, from a database that is changed by the plain statements.
async fn read(
    golden: &Golden,
    ground: &Ground,
    target: Target,
    seed: u64,
) -> Result<(Plan, (Form, Form, Form), Witness)> {
    let stand = ground.stand(&format!("{}_plain_{seed}", golden.name)).await?;
    prepare(&stand, golden).await?;
    let script = witness::script(target.engine, &golden.name, &stand.database.schema().await?);
    stand.owner().await?.batch(&script).await.context("the witness")?;
    let (schema, Facts { written_tables, .. }) = stand.database.schema_with_facts().await?;
    // Nothing else has the names of SQLite's constraints.
    let names = Facts { written_tables, ..Facts::default() };
    let mut catalog = Catalog::of(schema, golden.sizes.clone()).with_facts(names);
    catalog.silences_triggers = stand.database.sizes(None).await?.silences_triggers;
    catalog.acts_for_owner = stand.database.sizes(None).await?.acts_for_owner;
    let before = witness::without_log(catalog.schema.clone());
    let plan = golden.plan_with(target, &mut catalog).context("refused with the witness")?;
    let mut around = Around {
        engine: target.engine,
        before: &before,
        after: &before,
        change: golden.change(),
        empty: Vec::new(),
    };
    around.empty.extend(golden.sizes.iter().filter(|(_, size)| size.rows == 0).map(|(table, _)| table.clone()));
    let old_rows = rows(&stand, around.forms().0).await?;
    run_script(&stand.connection, target.engine, golden.plain()).await.context("the plain change")?;
    let mut after = witness::without_log(stand.database.schema().await?);
    witness::put_back(golden, &before, &mut after);
    around.after = &after;
    let (mut old, mut new, common) = around.forms();
    let new_rows = rows(&stand, new.clone()).await?;
    convert(&mut old, &mut new, &old_rows, &new_rows);
    let witness = Witness::new(script, golden, &plan, (&old, &new), &stand, after).await?;
    Ok((plan, (old, new, common), witness))
}

/// Makes the tables of a golden. The application may use every schema: docs/operate/grants.md leaves that to whoever makes one.
pub(super) async fn prepare(stand: &Stand, golden: &Golden) -> Result<()> {
    if stand.engine == Engine::Postgres {
        let usage = "ALTER DEFAULT PRIVILEGES FOR ROLE shop_owner, lockstep GRANT USAGE ON SCHEMAS TO shop_app";
        stand.connection.batch(usage).await?;
    }
    stand.prepare(&golden.before).await
}

/// All rows, as a release reads them, by the meaning of the table.
async fn rows(stand: &Stand, form: Form) -> Result<BTreeMap<String, Vec<Row>>> {
    let reader = RunningRelease::connect(stand, "reader", form).await?;
    let mut tables = BTreeMap::new();
    for (meaning, table) in &reader.form.tables {
        let row = |values: Vec<Value>| {
            table.columns.iter().zip(values).map(|(column, value)| (column.meaning.clone(), value)).collect()
        };
        tables.insert(meaning.clone(), reader.all(table).await?.into_iter().map(row).collect());
    }
    Ok(tables)
}

/// Learns from rows how the change converts values of a column. A column of which that is not to be learned is another one.
fn convert(
    old: &mut Form,
    new: &mut Form,
    old_rows: &BTreeMap<String, Vec<Row>>,
    new_rows: &BTreeMap<String, Vec<Row>>,
) {
    for (meaning, table) in &mut old.tables {
        let Some(other) = new.tables.get_mut(meaning) else { continue };
        let key = table.key.clone();
        let key: Vec<String> = table
            .columns
            .iter()
            .filter(|column| key.contains(&column.name))
            .map(|column| column.meaning.clone())
            .collect();
        let is_same = |one: &Row, other: &Row| key.iter().all(|part| one.get(part) == other.get(part));
        for column in &mut table.columns {
            let twin = other.columns.iter_mut().find(|twin| twin.meaning == column.meaning);
            let Some(twin) = twin.filter(|twin| !twin.kind.is_like(&column.kind)) else { continue };
            let pair = |row: &Row| {
                let there = new_rows.get(meaning)?.iter().find(|other| is_same(row, other))?;
                Some((row.get(&column.meaning)?.clone(), there.get(&column.meaning)?.clone()))
            };
            let pairs: Vec<(Value, Value)> =
                old_rows.get(meaning).into_iter().flatten().filter_map(pair).collect();
            if pairs.iter().all(|(old, _)| *old == Value::Null) {
                twin.meaning.push_str(", changed");
            } else {
                column.converted.clone_from(&pairs);
                twin.converted = pairs;
            }
        }
    }
}
