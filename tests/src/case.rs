//! What applications may expect of a change: cases that went wrong with this tool or another one, as people reported them.
//!
//! Each is a [`Case`] with one change. Its other parts say what clients do:
//!
//! * `-- meanwhile`: clients write while the old column is still there. `-- kept`: while it is only kept for a rollback. `-- afterwards`: when the
//!   change has settled. No statement may fail.
//! * `-- old release`: clients write before the first step that waits for older releases to leave.
//! * `-- always`: clients write before each step and after the last one.
//! * `-- nowhere`: queries that return no row in the end. `-- back`: the same after a rollback.
//!
//! Lines before the first part say what else is expected: `-- refused: TEXT` of the planner, `-- blocked: TEXT` of the first step on every node,
//! `-- blocked later: TEXT` of a later one, by what clients wrote meanwhile, `-- fails anyway: TEXT` of its guard if it runs all the same,
//! `-- no way back: TEXT` of a rollback, after which clients write as before, `-- hazard: TEXT` of the plan, `-- keeps: TEXT` of the definition of a table. After a change that does not say `-- one way`, a rollback brings back
//! the schema, and the rows where clients wrote none. `-- ignored: PATTERN` hides objects from the planner, as `drift.ignore` does.
//!
//! The owner of the tables runs the first part. Clients have the application's role, which only reads and writes rows. In any of these parts,
//! a line `-- owner: STATEMENTS` or `-- administrator: STATEMENTS` is run by that role instead.

use crate::golden::{ADMINISTRATOR, Ground, Stand};
use crate::solo::Solo;
use anyhow::{Context as _, Result, ensure};
use lockstep_cases::Case;
use lockstep_core::drift::Ignored;
use lockstep_core::step::{ClientRequirement, Phase, Step};
use lockstep_database::plain::Connection;
use lockstep_database::{Error, Limits};
use lockstep_planner::Catalog;
use std::sync::Arc;

const OWNER: &str = "-- owner: ";

struct Clients<'a>(&'a Case);

impl Clients<'_> {
    fn expected(&self, name: &str) -> impl Iterator<Item = &str> {
        self.0.expected(name).into_iter()
    }

    async fn find_nothing(&self, stand: &Stand, name: &str) -> Result<()> {
        let queries = self.0.part(name).unwrap_or_default().split(";\n");
        for query in queries.filter(|query| !query.trim().is_empty()) {
            let rows = stand.connection.query(query, &[]).await.with_context(|| query.to_owned())?;
            ensure!(rows.is_empty(), "{query}: {rows:?}");
        }
        Ok(())
    }

    /// The step that has the precondition of `-- blocked later`.
    fn blocked_later<'a>(&self, steps: &'a [Step]) -> Result<&'a Step> {
        let blocked = self.expected("blocked later").next().context("no line `-- blocked later`")?;
        let has_it = |step: &&Step| step.preconditions.iter().any(|one| one.name.contains(blocked));
        steps.iter().rfind(has_it).context("no step has that precondition")
    }

    /// The step is blocked by its precondition, and by its own guard when it runs all the same.
    async fn waits_under_the_lock(
        &self,
        mut stand: Stand,
        application: &Connection,
        steps: &[Step],
        reason: &str,
    ) -> Result<()> {
        stand.claim().await?;
        for step in steps.iter().take_while(|step| step.phase != Phase::Contract) {
            stand.execute(&step.name, &step.forward).await?;
        }
        run_part(&stand, application, self.0.part("meanwhile").unwrap_or_default()).await.context("meanwhile")?;
        let step = self.blocked_later(steps)?;
        for blocked in self.expected("blocked later") {
            is_blocked(&stand, step, blocked).await?;
        }
        let error = stand.execute(&step.name, &step.forward).await.err().context("it runs")?;
        let waits =
            matches!(error.downcast_ref(), Some(Error::Blocked { problem, .. }) if problem.contains(reason));
        ensure!(waits, "it fails for another reason: {error:#}");
        Ok(())
    }

    async fn run(&self, ground: &Ground) -> Result<()> {
        let case = self.0;
        let stand = ground.stand(&format!("{}_case", case.name)).await?;
        run_part(&stand, &stand.owner().await?, &case.before).await.context("the part before the change")?;
        let application = stand.application().await?;
        let write = async |text| run_part(&stand, &application, text).await;
        let before = stand.look().await?;
        let ignored = Ignored { patterns: self.expected("ignored").map(str::to_owned).collect() };
        let (schema, facts) = stand.database.schema_with_facts().await?;
        let mut catalog = Catalog::of(ignored.strip(schema), case.sizes.clone()).with_facts(facts);
        catalog.silences_triggers = stand.database.sizes(None).await?.silences_triggers;
        catalog.acts_for_owner = stand.database.sizes(None).await?.acts_for_owner;
        let plan = case.plan_with(ground.target, &mut catalog);
        if let Some(refused) = self.expected("refused").next() {
            let error = plan.err().context("it is planned")?.to_string();
            ensure!(error.contains(refused), "refused for another reason: {error}");
            return Ok(());
        }
        let plan = plan?;
        let hazards: Vec<String> = plan
            .statements
            .iter()
            .flat_map(|statement| &statement.messages)
            .map(|message| message.text.clone())
            .collect();
        for expected in self.expected("hazard") {
            ensure!(
                hazards.iter().any(|hazard| hazard.contains(expected)),
                "no hazard `{expected}`: {hazards:#?}"
            );
        }
        if let Some(blocked) = self.expected("blocked").next() {
            stand.claim().await?;
            return is_blocked(&stand, &plan.change.steps[0], blocked).await;
        }
        if let Some(reason) = self.expected("fails anyway").next() {
            return self.waits_under_the_lock(stand, &application, &plan.change.steps, reason).await;
        }

        let node = Solo::start(Arc::clone(&stand.database)).await?;
        let desk = node.desk();
        let name = plan.change.name.clone();
        if let Some(meanwhile) = self.0.part("meanwhile") {
            desk.apply_up_to_contract(plan.change.clone()).await?;
            write(meanwhile).await.context("meanwhile")?;
            if let Some(blocked) = self.expected("blocked later").next() {
                return is_blocked(&stand, self.blocked_later(&plan.change.steps)?, blocked).await;
            }
            desk.settle(&name).await?;
        } else if let Some(old_release) = self.0.part("old release") {
            desk.apply_up_to(plan.change.clone(), |step| step.requires == ClientRequirement::Understands).await?;
            write(old_release).await.context("as the old release")?;
            desk.settle(&name).await?;
        } else if let Some(kept) = self.0.part("kept") {
            desk.apply_up_to_last_approval(plan.change.clone()).await?;
            write(kept).await.context("while the old column is kept")?;
            if let Some(reason) = self.expected("no way back").next() {
                let error = desk.roll_back(&name).await.err().context("it is rolled back")?;
                ensure!(format!("{error:#}").contains(reason), "not rolled back for another reason: {error:#}");
                return write(kept).await.context("after a rollback that did not begin");
            }
            desk.settle(&name).await?;
        } else if let Some(always) = self.0.part("always") {
            desk.apply_step_by_step(plan.change.clone(), async || write(always).await).await?;
            write(always).await.context("in the end")?;
        } else {
            desk.apply(plan.change.clone()).await?;
        }
        let after = stand.look().await?;
        for expected in self.expected("keeps") {
            ensure!(format!("{after:?}").contains(expected), "it does not keep `{expected}`: {after:#?}");
        }
        write(self.0.part("afterwards").unwrap_or_default()).await.context("afterwards")?;
        self.find_nothing(&stand, "nowhere").await?;
        if case.text.contains("\n-- one way\n") {
            return Ok(());
        }
        if let Some(reason) = self.expected("no way back").next() {
            let error = desk.roll_back(&name).await.err().context("it is rolled back")?;
            ensure!(format!("{error:#}").contains(reason), "not rolled back for another reason: {error:#}");
            let afterwards = self.0.part("afterwards").unwrap_or_default();
            return write(afterwards).await.context("after a rollback that did not begin");
        }
        let lasting = plan.change.steps.iter().filter(|step| step.revert.is_none());
        let lasting: Vec<&str> = lasting.map(|step| step.name.as_str()).collect();
        ensure!(lasting.is_empty(), "steps without a revert: {lasting:?}");
        desk.roll_back(&name).await.context("rolled back")?;
        let back = stand.look().await?;
        ensure!(back.0.diff(&before.0).is_empty(), "rolled back: {:#?}", back.0.diff(&before.0));
        self.find_nothing(&stand, "back").await.context("rolled back")?;
        let is_quiet = ["old release", "meanwhile", "kept", "afterwards", "always"]
            .iter()
            .all(|name| self.0.part(name).is_none());
        ensure!(!is_quiet || back.1 == before.1, "rows after going back: {:#?}\nbefore: {:#?}", back.1, before.1);
        Ok(())
    }
}

pub(crate) async fn run(case: &Case, ground: &Ground) -> Result<()> {
    Clients(case).run(ground).await
}

async fn is_blocked(stand: &Stand, step: &Step, by: &str) -> Result<()> {
    let obstacles = stand.database.preflight(step, &Limits::default()).await;
    ensure!(format!("{obstacles:?}").contains(by), "not blocked by `{by}`: {obstacles:?}");
    Ok(())
}

/// Runs a part on a connection, except for the lines that name another role.
async fn run_part(stand: &Stand, connection: &Connection, text: &str) -> Result<()> {
    let is_for_another = |line: &str| line.starts_with(ADMINISTRATOR) || line.starts_with(OWNER);
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    for lines in lines.chunk_by(|one, next| !is_for_another(one) && !is_for_another(next)) {
        let sql = lines.concat();
        if let Some(sql) = sql.strip_prefix(ADMINISTRATOR) {
            stand.administer(sql).await?;
        } else if let Some(sql) = sql.strip_prefix(OWNER) {
            stand.owner().await?.batch(sql).await?;
        } else if lines.iter().any(|line| !line.trim().is_empty() && !line.starts_with("--")) {
            connection.batch(&sql).await?;
        }
    }
    Ok(())
}
