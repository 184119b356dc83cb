//! What the schemas of the nodes that are ahead show of the files that their histories list.

use super::{Alike, Holders, names};
use crate::context::has_stem;
use crate::explanation::Line;
use crate::risks::{Assessed, Standing};
use crate::{Cluster, Problem, Rejection};
use lockstep_core::change::Status;
use lockstep_core::footprint::Object;
use lockstep_core::objects::listed;
use lockstep_core::tenant_schema::Part;
use lockstep_core::usage::HazardKind;
use lockstep_planner::applied::{self, Examined, Mismatch, Role};
use lockstep_planner::name::Words;
use lockstep_planner::source::{Selection, SourceChange};
use lockstep_planner::{ALREADY_MIGRATED, DATA_COUNTS_AS_DONE, Target};
use lockstep_presentation::{sentence, wording};
use lockstep_proto::view::{Catalog, ChangeSummary};
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct Findings {
    pub(super) target: Target,
    pub(super) files: Vec<SourceChange>,
    pub(super) holders: Holders,
    /// All nodes, also those that lack the files.
    pub(super) groups: Vec<Alike>,
    pub(super) cluster: Cluster,
    /// Of the node that plans are made against.
    pub(super) catalog: Catalog,
    /// The statements whose keys are missing or in the way. They run on every node.
    pub(super) repeated: Vec<Examined>,
    /// The keys that are in the way, with the nodes that have them.
    pub(super) in_the_way: BTreeMap<Object, BTreeSet<String>>,
    /// The unfinished changes that would drop those keys.
    pub(super) awaited: BTreeSet<String>,
    /// The data statements and jobs.
    data: Vec<Line>,
    /// The line and text of each statement that a node has run.
    ran: Vec<(Line, String)>,
}

impl Findings {
    /// Fails if a node is silent or lacks a part of the files that cannot be repeated, or an unfinished change would lose one.
    pub(super) fn of(
        target: Target,
        files: Vec<SourceChange>,
        holders: Holders,
        groups: Vec<Alike>,
        (cluster, catalog): (Cluster, Catalog),
    ) -> Result<Self, Rejection> {
        let (repeated, in_the_way, awaited, data, ran) = Default::default();
        let mut findings =
            Self { target, files, holders, groups, cluster, catalog, repeated, in_the_way, awaited, data, ran };
        if let Some(silent) = findings.groups.iter().find(|group| group.are_silent) {
            let problem = sentence!(HistoryUnknown { nodes: listed(&silent.nodes) });
            return Err(findings.rejection(&problem).hint(wording::FIX_NODES_AND_REPEAT));
        }
        for group in findings.groups.clone() {
            findings.examine(&group)?;
        }
        Ok(findings)
    }

    fn examine(&mut self, group: &Alike) -> Result<(), Rejection> {
        let own = Vec::from_iter(self.holders.iter().filter(|one| group.nodes.contains(&one.node)).cloned());
        if own.is_empty() {
            return Ok(());
        }
        let has = |part: Option<&Part>| {
            own.iter().any(|holder| holder.has(part)) && !(group.are_schemas && part == Some(&Part::Shared))
        };
        let mut evidence =
            applied::examine(self.target, &self.files, &group.schema).map_err(|error| Rejection::from(&error))?;
        evidence.mismatches.retain(|mismatch| has(self.part_of(mismatch.object()).as_ref()));

        for statement in evidence.statements.into_iter().filter(|statement| has(statement.part.as_ref())) {
            let line = Line::from(&statement.line);
            self.ran.push((line.clone(), statement.sql.clone()));
            match (&statement.role, self.replacing(&statement)) {
                (Role::Data, _) if !self.data.contains(&line) => self.data.push(line),
                (Role::Definition, Some(change)) => {
                    let problem = sentence!(MigratedBesideUnfinished { line, change });
                    return Err(self.rejection(&problem).hint(wording::MIGRATE_BACK));
                }
                (Role::Keys(keys), replacing) => {
                    let is_missing =
                        |one: &mut Mismatch| matches!(one, Mismatch::Missing(key) if keys.contains(key));
                    let is_missing = evidence.mismatches.extract_if(.., is_missing).count() > 0;
                    let exists = |key: &&Object| group.schema.definitions_of(key.owner()).contains_key(key);
                    for key in keys.iter().filter(exists).filter(|_| replacing.is_some()) {
                        self.in_the_way.entry(key.clone()).or_default().extend(group.nodes.clone());
                    }
                    if (is_missing || replacing.is_some()) && !self.repeats(&line, &statement.sql) {
                        self.awaited.extend(replacing);
                        self.repeated.push(statement);
                    }
                }
                _ => {}
            }
        }

        if evidence.mismatches.is_empty() {
            return Ok(());
        }
        let (files, nodes, signs) = (self.file_names(), listed(&group.nodes), listed(&evidence.mismatches));
        Err(Rejection::new(Problem::Refused, sentence!(OnlyRecorded { files, nodes, signs }))
            .hint(wording::UNFAKE))
    }

    pub(super) fn part_of(&self, object: &Object) -> Option<Part> {
        Some(Part::of(object.owner(), self.catalog.schema.template()?))
    }

    pub(super) fn unfinished(&self) -> impl Iterator<Item = &ChangeSummary> {
        self.cluster.changes.iter().filter(|change| !change.status.is_final())
    }

    /// The unfinished change that may still replace a column or table which the statement names.
    fn replacing(&self, statement: &Examined) -> Option<String> {
        let words = Words::of([statement.sql.as_str()]);
        let is_named = |object: &Object| {
            ["column", "table"].contains(&&*object.kind)
                && words.may_name(&object.name)
                && words.may_name(object.owner())
        };
        let mut changes = self.unfinished().filter(|change| change.steps_settled > 0);
        let found = changes.find(|change| change.footprint.iter().flat_map(|own| own.written()).any(is_named));
        found.map(|change| change.name.clone())
    }

    /// One line may hold several statements.
    fn repeats(&self, line: &Line, sql: &str) -> bool {
        self.repeated.iter().any(|statement| Line::from(&statement.line) == *line && statement.sql == sql)
    }

    /// A step names only its line, so a statement on the line of a repeated one would run twice.
    pub(super) fn refuse_shared_line(&self) -> Result<(), Rejection> {
        match self.ran.iter().find(|(line, sql)| self.is_repeated(line) && !self.repeats(line, sql)) {
            Some((line, _)) => Err(self.rejection(&sentence!(KeySharesLine { line })).hint(self.migrate_others())),
            None => Ok(()),
        }
    }

    pub(super) fn is_repeated(&self, line: &Line) -> bool {
        self.repeated.iter().any(|statement| Line::from(&statement.line) == *line)
    }

    pub(super) fn repeated_in(&self, file: &SourceChange) -> BTreeSet<String> {
        let own =
            self.repeated.iter().filter(|statement| statement.line.file.as_deref() == Some(&file.file.shown));
        own.map(|statement| statement.sql.clone()).collect()
    }

    /// Of one of the files, once all nodes have them.
    pub(super) fn what_is_left(&self, file: &SourceChange) -> Selection {
        Selection::Only(self.repeated_in(file))
    }

    pub(super) fn has_data(&self) -> bool {
        !self.data.is_empty()
    }

    /// The name of the change that adopts the files.
    pub(super) fn adoption(&self) -> String {
        self.name_for("adopt")
    }

    pub(super) fn name_for(&self, purpose: &str) -> String {
        crate::context::stem(purpose, self.files.last().map_or("", |last| &last.name))
    }

    pub(super) fn is_adopted(&self) -> bool {
        let stem = self.adoption();
        self.cluster.changes.iter().any(|change| has_stem(&change.name, &stem) && change.status == Status::Settled)
    }

    fn file_names(&self) -> String {
        listed(self.files.iter().map(|file| &file.name))
    }

    fn what_happened(&self) -> String {
        sentence!(FrameworkHasApplied { files: self.file_names(), nodes: listed(names(&self.holders)) })
    }

    pub(super) fn rejection(&self, problem: &str) -> Rejection {
        Rejection::new(Problem::Refused, format!("{}; {problem}", self.what_happened()))
    }

    /// The way out that is always left.
    pub(super) fn migrate_others(&self) -> String {
        let holders = |node: &String| self.holders.iter().filter(|holder| holder.node == *node).count();
        let lacking = |group: &Alike| {
            Vec::from_iter(group.nodes.iter().filter(|node| holders(node) < group.histories.len()).cloned())
        };
        sentence!(MigrateOthers { nodes: listed(self.groups.iter().flat_map(lacking)) })
    }

    /// What a person accepts with any stage.
    pub(super) fn decisions(&self) -> Vec<Assessed> {
        let mut text = format!("{}; {}", self.what_happened(), wording::MIGRATION_STAYS);
        if !self.in_the_way.is_empty() {
            let (keys, changes) = (listed(self.in_the_way.keys()), listed(&self.awaited));
            text = format!("{text}; {}", sentence!(KeysBuiltLater { keys, changes }));
        }
        let data = self.has_data().then(|| sentence!(DataCountsAsDone { lines: listed(&self.data) }));
        let decisions = [(ALREADY_MIGRATED, Some(text)), (DATA_COUNTS_AS_DONE, data)];
        decisions.into_iter().filter_map(|(code, text)| Some(decision(code, text?))).collect()
    }

    /// The adoption has asked already.
    pub(super) fn decisions_unless_adopted(&self) -> Vec<Assessed> {
        if self.is_adopted() { Vec::new() } else { self.decisions() }
    }
}

fn decision(code: &str, text: String) -> Assessed {
    Assessed {
        line: Line { number: 0, file: None },
        code: code.to_owned(),
        kind: HazardKind::Effect,
        onset: lockstep_planner::Onset::Deployment,
        text,
        heading: String::new(),
        object: String::new(),
        rows_estimate: None,
        depends_on_driver: false,
        standing: Standing::Open { evidence: String::new() },
    }
}
