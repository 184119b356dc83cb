//! Upgrades that are written down, in `cases/upgrades`.
//!
//! Each is a [`Case`] with files. Its other parts:
//!
//! * `-- both releases`: what the application writes at the meeting point. No statement may fail.
//! * `-- waits for`: the repair that a later step must wait for because of these writes.
//! * `-- nowhere`: queries that return no row in the end, after these writes.
//!
//! Lines before the first part say what else is expected: `-- gap: CODE` for each reason why both releases cannot run, `-- refused: TEXT`,
//! `-- hazard: CODE`, `-- no hazard: CODE`, `-- advice: TEXT` of a hazard or of a gap's remedy, and `-- steps: NUMBER`. With `-- writes before: STEP`, the application writes before the first step whose name
//! begins so. With `-- remedy: TEXT`, a step must wait, and the statement behind `TEXT: ` in its obstacle is the repair.
//! Each line `-- late rows: repeat|keep` answers one question that these writes must raise; `-- late rows: no question` allows none.
//! Without such lines, all are answered with `keep`.
//! A line `-- twin: STATEMENT` runs before the files, only on the database that gets them as they are.
//! `-- not rehearsed: TEXT` says why a rehearsal is impossible.

use super::{Upgrade, forward, forward_answering, meeting_point, outline};
use crate::golden::{Ground, run_script};
use anyhow::{Context as _, Result, ensure};
use lockstep_cases::{Case, Reading};
use lockstep_core::late_rows::Answer;
use lockstep_database::Limits;
use lockstep_planner::{Plan, plan};

/// Runs an upgrade case, and returns what it was planned from.
pub(crate) async fn run(case: &Case, ground: &Ground) -> Result<Reading> {
    let upgrade = Upgrade(case.clone());
    let stand = upgrade.stand(ground, "planned").await?;
    let reading = upgrade.reading(ground, &stand).await?;
    let planned = case.plan(&reading);
    if !case.expected("refused").is_empty() {
        upgrade.is_refused(&planned.err().context("it is planned")?)?;
        return Ok(reading);
    }
    let plan = planned?;
    let checked = async {
        upgrade.is_as_expected(&plan)?;
        upgrade.check(stand, &upgrade.twin(ground).await?, &plan).await?;
        upgrade.serves_both_releases(ground, &plan).await
    };
    checked.await.with_context(|| outline(&plan))?;
    Ok(reading)
}

impl Upgrade {
    fn is_refused(&self, error: &plan::Error) -> Result<()> {
        let plan::Error::Refused { others, .. } = error else {
            anyhow::bail!("no refusal: {error:#}");
        };
        let refusals = Vec::from_iter([error].into_iter().chain(others).map(ToString::to_string));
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
        let Some(writes) = self.part("both releases") else { return Ok(()) };
        let mut stand = self.stand(ground, "both").await?;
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
        let answers = self.expected("late rows");
        if self.part("waits for").is_some() || remedy.is_some() {
            // A remedy is that of a guard, which comes after the questions.
            let answer = remedy.map(|_| Answer::Keep);
            while let [step, rest @ ..] = finish
                && stand.database.preflight(&step.answered(answer), &Limits::default()).await.is_empty()
            {
                forward_answering(&mut stand, std::slice::from_ref(step), answer).await?;
                finish = rest;
            }
            ensure!(!finish.is_empty(), "no step has waited");
            if !self.expected("writes before").is_empty() && remedy.is_none() {
                // As if the writes had come after the step's last check.
                stand.execute(&finish[0].name, &finish[0].forward).await?;
            }
            if let Some(repair) = self.part("waits for") {
                run_script(&stand.connection, stand.engine, repair).await.context("the repair")?;
            }
            if let Some(remedy) = remedy {
                let obstacles = stand.database.preflight(&finish[0], &Limits::default()).await;
                stand.agent().await?.batch(statement_behind(remedy, &obstacles[0].message)?).await?;
            }
        }
        let mut asked = Vec::new();
        for step in finish {
            let is_open = step.question.is_some()
                && !stand.database.preflight(&step.answered(None), &Limits::default()).await.is_empty();
            let answer = is_open.then(|| answers.get(asked.len()).copied().unwrap_or("keep"));
            asked.extend(answer);
            let answer = answer.map(|word| if word == "repeat" { Answer::Repeat } else { Answer::Keep });
            forward_answering(&mut stand, std::slice::from_ref(step), answer).await?;
        }
        ensure!(
            answers.is_empty() || asked == answers || (asked.is_empty() && answers == ["no question"]),
            "answered: {asked:?}"
        );
        for query in self.part("nowhere").unwrap_or_default().split(";\n").filter(|query| !query.trim().is_empty())
        {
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
