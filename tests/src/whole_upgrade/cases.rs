//! Upgrades that are written down, in `cases/upgrades`.
//!
//! A case is one sentence, the schema and rows before, and its files, each after a line `-- file`. Further parts:
//!
//! * `-- both releases`: what the application writes at the meeting point. No statement may fail.
//! * `-- waits for`: the repair that a later step must wait for because of these writes.
//! * `-- nowhere`: queries that return no row in the end, after these writes.
//!
//! Lines before the first part say what else is expected: `-- gap: CODE` for each reason why both releases cannot run, `-- refused: TEXT`,
//! `-- hazard: CODE`, `-- no hazard: CODE`, `-- advice: TEXT` of a hazard or of a gap's remedy, and `-- steps: NUMBER`. With `-- writes before: STEP`, the application writes before the first step whose name
//! begins so. With `-- remedy: TEXT`, a step must wait, and the statement behind `TEXT: ` in its obstacle is the repair. Lines `-- rows: TABLE NUMBER` are those of a golden.
//! A line `-- twin: STATEMENT` runs before the files, only on the database that gets them as they are.

use super::{Upgrade, forward, meeting_point, outline};
use crate::golden::{Ground, run_script, sizes};
use crate::suite::{Outcome, all_hold, picked, run_at_once};
use anyhow::{Context as _, Result, ensure};
use lockstep_core::Engine;
use lockstep_database::Limits;
use lockstep_planner::{Plan, Target, plan};
use std::path::{Path, PathBuf};

struct Case {
    upgrade: Upgrade,
    both_releases: Option<String>,
    repair: Option<String>,
    nowhere: String,
}

impl Case {
    fn read(file: &Path) -> Result<Self> {
        let text = std::fs::read_to_string(file)?;
        let (text, nowhere) = text.split_once("\n-- nowhere\n").unwrap_or((&text, ""));
        let (text, repair) =
            text.split_once("\n-- waits for\n").map_or((text, None), |(text, sql)| (text, Some(sql.to_owned())));
        let mut parts = text.split("\n-- both releases\n");
        let mut files = parts.next().unwrap_or_default().split("\n-- file\n").map(str::to_owned);
        let (name, before) = (file.file_stem().unwrap_or_default(), files.next().unwrap_or_default());
        let upgrade = Upgrade {
            name: name.to_string_lossy().into_owned(),
            sizes: sizes(&before),
            before,
            files: files.collect(),
        };
        Ok(Self { upgrade, both_releases: parts.next().map(str::to_owned), repair, nowhere: nowhere.to_owned() })
    }

    fn expected(&self, what: &str) -> Vec<&str> {
        let prefix = format!("-- {what}: ");
        self.upgrade.before.lines().filter_map(|line| line.strip_prefix(&prefix)).collect()
    }

    async fn run(&self, ground: &Ground) -> Result<()> {
        let stand = self.upgrade.stand(ground, "planned").await?;
        let planned = self.upgrade.plan(ground, &stand).await;
        if !self.expected("refused").is_empty() {
            return self.is_refused(&planned.err().context("it is planned")?);
        }
        let plan = planned?;
        let checked = async {
            self.is_as_expected(&plan)?;
            self.upgrade.check(stand, &self.upgrade.twin(ground).await?, &plan).await?;
            self.serves_both_releases(ground, &plan).await
        };
        checked.await.with_context(|| outline(&plan))
    }

    fn is_refused(&self, error: &anyhow::Error) -> Result<()> {
        let Some(first @ plan::Error::Refused { others, .. }) = error.downcast_ref() else {
            anyhow::bail!("no refusal: {error:#}");
        };
        let refusals = Vec::from_iter([first].into_iter().chain(others).map(ToString::to_string));
        let expected = self.expected("refused");
        let fit = refusals.iter().zip(&expected).all(|(refusal, text)| refusal.contains(text));
        ensure!(fit && refusals.len() == expected.len(), "other refusals: {refusals:#?}");
        Ok(())
    }

    fn is_as_expected(&self, plan: &Plan) -> Result<()> {
        let gaps = Vec::from_iter(plan.gaps.iter().map(|gap| gap.code.as_str()));
        ensure!(gaps == self.expected("gap"), "other gaps: {:?}", plan.gaps);
        ensure!(gaps.is_empty() == plan.change.step_between_releases().is_none(), "the steps contradict the gaps");

        let messages = plan.statements.iter().flat_map(|statement| &statement.messages);
        let codes = Vec::from_iter(messages.map(|message| message.code.as_str()));
        ensure!(self.expected("hazard").iter().all(|code| codes.contains(code)), "other hazards: {codes:?}");
        ensure!(!self.expected("no hazard").iter().any(|code| codes.contains(code)), "more hazards: {codes:?}");
        let hazards =
            plan.statements.iter().flat_map(|statement| &statement.messages).map(|message| &message.text);
        let texts = Vec::from_iter(hazards.chain(plan.gaps.iter().map(|gap| &gap.remedy)));
        let is_given = |advice: &&str| texts.iter().any(|text| text.contains(advice));
        ensure!(self.expected("advice").iter().all(is_given), "other advice: {texts:#?}");
        let steps = plan.change.steps.len().to_string();
        ensure!(self.expected("steps").iter().all(|count| *count == steps), "{steps} steps");
        Ok(())
    }

    async fn serves_both_releases(&self, ground: &Ground, plan: &Plan) -> Result<()> {
        let Some(writes) = &self.both_releases else { return Ok(()) };
        let mut stand = self.upgrade.stand(ground, "both").await?;
        stand.claim().await?;
        let moment = match self.expected("writes before")[..] {
            [name] => {
                plan.change.steps.iter().position(|step| step.name.starts_with(name)).context("no such step")?
            }
            _ => meeting_point(plan),
        };
        let (prepare, mut finish) = plan.change.steps.split_at(moment);
        forward(&mut stand, prepare).await?;
        stand.application().await?.batch(writes).await.context("both releases")?;
        let remedy = self.expected("remedy").pop();
        if self.repair.is_some() || remedy.is_some() {
            while let [step, rest @ ..] = finish
                && stand.database.preflight(step, &Limits::default()).await.is_empty()
            {
                forward(&mut stand, std::slice::from_ref(step)).await?;
                finish = rest;
            }
            ensure!(!finish.is_empty(), "no step has waited");
            if !self.expected("writes before").is_empty() && remedy.is_none() {
                // As if the writes had come after the step's last check.
                stand.execute(&finish[0].name, &finish[0].forward).await?;
            }
            if let Some(repair) = &self.repair {
                run_script(&stand.connection, stand.engine, repair).await.context("the repair")?;
            }
            if let Some(remedy) = remedy {
                let obstacles = stand.database.preflight(&finish[0], &Limits::default()).await;
                stand.agent().await?.batch(statement_behind(remedy, &obstacles[0].message)?).await?;
            }
        }
        forward(&mut stand, finish).await?;
        for query in self.nowhere.split(";\n").filter(|query| !query.trim().is_empty()) {
            let rows = stand.connection.query(query, &[]).await.with_context(|| query.to_owned())?;
            ensure!(rows.is_empty(), "{query}: {rows:?}");
        }
        Ok(())
    }
}

/// The statement in `... TEXT: STATEMENT; ...` or `(... TEXT: STATEMENT) ...`.
fn statement_behind<'a>(text: &str, message: &'a str) -> Result<&'a str> {
    let (_, rest) =
        message.split_once(&format!("{text}: ")).with_context(|| format!("no such remedy: {message}"))?;
    let mut depth = 0;
    let is_end = |letter: char| {
        depth += i32::from(letter == '(') - i32::from(letter == ')');
        letter == ';' || depth < 0
    };
    Ok(rest.split(is_end).next().unwrap_or_default())
}

/// The cases of an engine, or those in the folder `LOCKSTEP_UPGRADES`. MySQL has those of MariaDB.
fn all(engine: Engine) -> impl Iterator<Item = Case> {
    let engine = if engine == Engine::Mysql { Engine::Mariadb } else { engine };
    let own = || Path::new(env!("CARGO_MANIFEST_DIR")).join("cases/upgrades").join(engine.name());
    let folder = std::env::var_os("LOCKSTEP_UPGRADES").map_or_else(own, PathBuf::from);
    let files = std::fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    files.map(|entry| Case::read(&entry.expect("the folder can be read").path()).expect("a case can be read"))
}

pub(super) fn upgrades(engine: Engine) -> impl Iterator<Item = Upgrade> {
    all(engine).map(|case| case.upgrade)
}

/// Runs the cases of an engine; `LOCKSTEP_GOLDEN` picks those whose name contains it.
///
/// # Panics
///
/// When one does not hold; all that do not are named.
pub async fn run_all(target: Target) {
    let (ground, wanted) = (Ground::ready(target).await, picked().unwrap_or_default());
    let one = async |case: Case| {
        let ended = ground.tidily(async |ground| case.run(ground).await).await;
        ended.map(|()| Outcome::Checked).context(case.upgrade.name)
    };
    all_hold(run_at_once(all(target.engine).filter(|case| case.upgrade.name.contains(&wanted)), one));
}
