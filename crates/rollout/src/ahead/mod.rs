//! Somebody has run the framework's `migrate`, so some nodes are [ahead](lockstep_core::ahead). Each call plans the next stage of the way out:
//!
//! | if | the plan |
//! |---|---|
//! | a new key is on a column or table that an unfinished change will replace | drops that key. The last stage builds it again |
//! | only some nodes have the files | is their upgrade, which these nodes only record |
//! | all nodes have them | adopts their objects |
//! | otherwise | is the upgrade of what is left |
//!
//! Deliberately absent: any memory between two stages. The nodes' histories and schemas say what is left.

mod findings;
mod stages;

use crate::driver::{self, Host};
use crate::{Plan, Preliminary, Problem, Rejection};
use findings::Findings;
use lockstep_core::Schema;
use lockstep_core::objects::{Delta, listed};
use lockstep_core::tenant_schema::Part;
use lockstep_planner::Target;
use lockstep_planner::bookkeeping::HistoryTable;
use lockstep_planner::bookkeeping::history::{self, History};
use lockstep_planner::name::Words;
use lockstep_planner::source::SourceChange;
use lockstep_presentation::{sentence, wording};
use lockstep_proto::view::{Grouping, PlanOptions};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ops::Range;

/// Nodes of one agent that have given the same answer to [`Host::survey`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alike {
    pub nodes: BTreeSet<String>,
    /// True if they are active, and have not answered.
    pub are_silent: bool,
    /// The address of their agent, if it can plan against one of them.
    pub endpoint: Option<String>,
    /// True if they are tenants' schemas.
    pub are_schemas: bool,
    /// A host has one in the template, and one beside it.
    pub histories: Vec<History>,
    /// The objects that the words name.
    pub schema: Schema,
    /// Those of them that are not as the cluster expects.
    pub differing: Delta,
}

/// A node whose history lists a file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Holder {
    node: String,
    /// Set for a host that has a history for each part.
    part: Option<Part>,
}

type Holders = BTreeSet<Holder>;

impl Holder {
    /// True when it has the statements of this part.
    fn has(&self, part: Option<&Part>) -> bool {
        self.part.is_none() || self.part.as_ref() == part
    }
}

/// What the nodes' history tables say of the pending files.
pub(crate) struct Survey {
    /// For each file; `None` if no tool would record it.
    holders: Vec<Option<Holders>>,
    /// Of a file that every node has.
    everybody: Holders,
}

impl Survey {
    /// `None` if no node has any of the files.
    pub(crate) async fn of<H: Host>(host: &H, pending: &[SourceChange]) -> Result<Option<Self>, H::Error> {
        let groups = host.survey(&declared_tables(host, pending).await?, None).await;
        if groups.is_empty() {
            return Ok(None);
        }
        let (engine, files) = (host.cluster().await?.engine, pending.to_vec());
        let survey = host.compute(move || {
            let mut survey = Self { holders: vec![None; files.len()], everybody: Holders::new() };
            for (group, history) in
                groups.iter().flat_map(|group| group.histories.iter().map(move |one| (group, one)))
            {
                let own =
                    group.nodes.iter().map(|node| Holder { node: node.clone(), part: group.part_of(history) });
                for (holders, is_listed) in survey.holders.iter_mut().zip(history.lists_each(engine, &files)) {
                    let Some(is_listed) = is_listed else { continue };
                    holders.get_or_insert_default().extend(own.clone().filter(|_| is_listed));
                    survey.everybody.extend(own.clone());
                }
            }
            survey
        });
        Ok(Some(survey.await?).filter(|survey| survey.holders.iter().flatten().any(|holders| !holders.is_empty())))
    }

    pub(crate) async fn plan<H: Host>(
        &self,
        host: &H,
        mut pending: Vec<SourceChange>,
        options: &PlanOptions,
    ) -> Result<Plan, H::Error> {
        if options.grouping != Grouping::Upgrade || !host.cluster().await?.can_have_nodes_ahead() {
            let first = self.holders.iter().position(|holders| holders.iter().flatten().next().is_some());
            let first = first.unwrap_or_default();
            let nodes = names(self.holders[first].iter().flatten());
            let problem = sentence!(FrameworkHasApplied { files: pending[first].name, nodes: listed(nodes) });
            return Err(Rejection::new(Problem::Refused, problem).hint(wording::PREPARE_AFTER_MIGRATE).into());
        }

        let is_everywhere = |at: &usize| self.holders[*at].as_ref() == Some(&self.everybody);
        let (everywhere, mut decisions) = (Vec::from_iter((0..pending.len()).filter(is_everywhere)), Vec::new());
        if !everywhere.is_empty() {
            let files = Vec::from_iter(everywhere.iter().map(|at| pending[*at].clone()));
            let findings = findings(host, files, self.everybody.clone()).await?;
            if let Some(plan) = stages::drop_keys(&findings).or(stages::adopt(host, &findings).await?) {
                return Ok(plan);
            }
            everywhere.iter().for_each(|at| pending[*at].selection = findings.what_is_left(&pending[*at]));
            decisions = findings.decisions_unless_adopted();
        }

        let (count, run) = (pending.len(), self.first_run());
        pending.truncate(run.as_ref().map_or(count, |(run, _)| run.end));
        let is_whole = pending.len() == count;
        let mut plan = match run.filter(|(_, holders)| !holders.is_empty()) {
            None => driver::plan_pending(host, pending, options).await?.remove(0),
            Some((run, holders)) => {
                let files = run.filter(|at| self.holders[*at].as_ref() == Some(holders));
                let files = Vec::from_iter(files.map(|at| pending[at].clone()));
                let findings = findings(host, files, holders.clone()).await?;
                match stages::drop_keys(&findings) {
                    Some(plan) => return Ok(plan),
                    None => stages::bring_level(host, &findings, pending, options).await?,
                }
            }
        };
        plan.preliminary = (!is_whole).then(Preliminary::default);
        plan.assessed.splice(..0, decisions);
        Ok(plan)
    }

    /// The files at the beginning that the same nodes have, apart from those that all have. They share the step that writes the history.
    fn first_run(&self) -> Option<(Range<usize>, &Holders)> {
        let recorded = self.holders.iter().enumerate().filter_map(|(at, holders)| Some((at, holders.as_ref()?)));
        let mut others = recorded.filter(|(_, holders)| **holders != self.everybody);
        let (start, holders) = others.next()?;
        let end = others.find(|(_, other)| *other != holders).map_or(self.holders.len(), |(at, _)| at);
        Some((start..end, holders))
    }
}

impl Alike {
    fn part_of(&self, history: &History) -> Option<Part> {
        let template = self.schema.template().filter(|_| self.histories.len() > 1)?;
        Some(Part::of(&history.table, template))
    }
}

fn names<'a>(holders: impl IntoIterator<Item = &'a Holder>) -> BTreeSet<String> {
    holders.into_iter().map(|holder| holder.node.clone()).collect()
}

async fn declared_tables<H: Host>(host: &H, files: &[SourceChange]) -> Result<Vec<HistoryTable>, H::Error> {
    let files = Vec::from_iter(files.iter().filter(|file| history::may_declare(file)).cloned());
    if files.is_empty() {
        return Ok(Vec::new());
    }
    let engine = host.cluster().await?.engine;
    host.compute(move || history::declared_in(engine, &files)).await
}

async fn findings<H: Host>(host: &H, files: Vec<SourceChange>, holders: Holders) -> Result<Findings, H::Error> {
    let words = Words::of(files.iter().map(|change| change.file.text.as_str()));
    let groups = host.survey(&declared_tables(host, &files).await?, Some(&words)).await;
    let (cluster, catalog) = (host.cluster().await?, host.catalog().await?);
    let target = Target { engine: catalog.engine, version: catalog.engine_version };
    let examine = move || Findings::of(target, files, holders, groups, (cluster, catalog));
    Ok(host.compute(examine).await??)
}
