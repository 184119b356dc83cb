//! What changes are planned against: nothing, a file with the schema, or the cluster.

use crate::obstacles::{can_overlap, refuse_too_many};
use crate::unfinished::Unfinished;
use crate::{Basis, ClusterCheck, Conflict, Plan, Problem, Rejection, RevertByHand, additions};
use lockstep_core::Engine;
use lockstep_core::change::{NAME_BYTES_MAX, STEPS_MAX, Spec, Status};
use lockstep_core::command::{AHEAD_FORMAT, DEFERRED_INDEXES_FORMAT, MERGED_STEPS_FORMAT, STAYING_STEPS_FORMAT};
use lockstep_core::connection::Login;
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::late_rows::{Side, Writers};
use lockstep_core::rehearsal::Recording;
use lockstep_core::step::ClientRequirement;
use lockstep_core::upgrade::UpgradeFile;
use lockstep_planner::plan::Error;
use lockstep_planner::source::{Language, SourceChange};
use lockstep_planner::{Catalog, Code, Target, can_run_as_written};
use lockstep_presentation::{sentence, wording};
use lockstep_proto::view::PlanOptions;
use lockstep_proto::view::{self, ChangeSummary, Grouping};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A smaller cluster gains little time from merged steps, and separate ones are easier to follow.
const FLEET_NODES_MIN: usize = 10;

/// What a cluster has, as far as plans depend on it.
#[derive(Clone, Debug)]
pub struct Cluster {
    pub id: String,
    pub format: u32,
    /// The engine of its databases.
    pub engine: Engine,
    /// From its status.
    pub warnings: Vec<view::Warning>,
    /// Its newest changes, newest first.
    pub changes: Vec<ChangeSummary>,
    /// The names of the changes that only keep a hidden copy, which may be dropped to make room.
    pub giving_way: BTreeSet<String>,
    /// True when some node has indexes of its own.
    pub has_own_indexes: bool,
    /// The number of its nodes.
    pub node_count: usize,
    /// True when some node is a logical subscriber.
    pub has_subscribers: bool,
    pub releases: Vec<view::Release>,
    /// The connections that its nodes have seen lately.
    pub connections: Vec<view::Connections>,
    /// The schema of one node. `None` unless the files [need it](needs_schema).
    pub catalog: Option<view::Catalog>,
}

impl Cluster {
    pub(crate) fn can_have_nodes_ahead(&self) -> bool {
        self.format >= AHEAD_FORMAT
    }

    /// The users that tell the release of an upgrade from those that may still run.
    pub(crate) fn writers(&self, options: &PlanOptions) -> Option<Writers> {
        let name = options.release.as_ref()?;
        let (known, others): (Vec<_>, Vec<_>) = self.releases.iter().partition(|release| release.name == *name);
        let given = BTreeSet::from_iter(options.users.iter().map(|user| Login::of_user(user)));
        let own = if given.is_empty() { &known.first()?.declaration.logins } else { &given };

        let running = others.into_iter().filter(|release| release.liveness.is_some()).map(|release| {
            (if release.name.app == name.app { Side::Old } else { Side::Other }, &release.declaration.logins)
        });
        Writers::of(&Vec::from_iter(running.chain([(Side::New, own)])))
    }

    /// A subscriber tries each step beforehand, which it cannot do for a substep.
    fn merges_steps(&self) -> bool {
        self.engine == Engine::Postgres
            && self.format >= MERGED_STEPS_FORMAT
            && self.node_count >= FLEET_NODES_MIN
            && !self.has_subscribers
    }

    /// The releases and unknown connections that a change will wait for.
    fn awaited_by(&self, change: &Spec, files: &[UpgradeFile]) -> Vec<String> {
        if change.steps.iter().all(|step| step.requires == ClientRequirement::Nothing) {
            return Vec::new();
        }
        let is_older = |release: &&view::Release| {
            !release.declaration.tolerates(&change.name, files, change.footprint.as_ref())
        };
        let releases = self
            .releases
            .iter()
            .filter(is_older)
            .filter_map(|release| Some(format!("release {} ({})", release.name, release.liveness?)));
        let unknown = self.connections.iter().filter(|connections| connections.are_unknown());
        releases
            .chain(unknown.map(|connections| sentence!(UnknownConnections { login: connections.login })))
            .collect()
    }
}

/// The plans of some files, or why there are none.
pub type Planned = Result<Vec<Plan>, Rejection>;

/// False when all steps were written by hand: then the schema is nobody's business.
pub fn needs_schema(changes: &[SourceChange]) -> bool {
    changes.iter().any(|change| change.language == Language::Sql)
}

/// What changes are planned against.
#[derive(Clone, Debug)]
pub struct PlanContext {
    /// `None`: only plan files with their own engine can be planned.
    target: Option<Target>,
    catalog: Catalog,
    basis: Basis,
    cluster: Option<Cluster>,
    /// Changes that have not ended or have left something half-made, oldest first; then those that were planned here.
    before: Vec<Before>,
    /// As in [`view::Catalog`].
    rails_selects_all: Vec<String>,
}

#[derive(Clone, Debug)]
struct Before {
    name: String,
    footprint: Option<Footprint>,
    has_begun: bool,
    has_stopped: bool,
    gives_way: bool,
    /// True: what is planned after it is planned on what it makes.
    is_planned_here: bool,
}

impl Before {
    fn of(change: &ChangeSummary) -> Self {
        Self {
            name: change.name.clone(),
            footprint: change.footprint.clone(),
            has_begun: change.steps_settled > 0 || change.status == Status::Running,
            has_stopped: change.status.is_final(),
            gives_way: false,
            is_planned_here: false,
        }
    }

    /// Only a file as written depends on objects that a footprint does not name.
    fn conflict(&self, change: &Spec) -> Option<Conflict> {
        let object = match self.footprint.as_ref().zip(change.footprint.as_ref()) {
            Some((own, other)) => own.meets(other)?.to_string(),
            None => change.has_file_as_written().then(|| "the schema".to_owned())?,
        };
        (!self.is_planned_here).then(|| Conflict {
            change: self.name.clone(),
            object,
            has_begun: self.has_begun,
            has_stopped: self.has_stopped,
            gives_way: self.gives_way,
        })
    }
}

/// The version for which every rule works that this program has.
fn oldest(engine: Engine) -> u32 {
    match engine {
        Engine::Postgres => 13,
        Engine::Sqlite => 3,
        Engine::Mariadb => 1005,
        Engine::Mysql => 800,
    }
}

impl PlanContext {
    /// Without a cluster. Nothing is known of the database but `schema`, the name and the text of an SQL file. `version` is as in
    /// [`Target`]; by default, the oldest that Lockstep supports.
    pub fn offline(
        engine: Option<Engine>,
        version: Option<u32>,
        schema: Option<(&str, &str)>,
    ) -> Result<Self, Rejection> {
        let target = engine.map(|engine| Target { engine, version: version.unwrap_or(oldest(engine)) });
        let (mut catalog, mut basis) = (Catalog::unknown(), Basis::Nothing);
        if let (Some(target), Some((file, text))) = (target, schema) {
            catalog = Catalog::of(Default::default(), Default::default());
            lockstep_planner::replay(target, file, text, &mut catalog)
                .map_err(|error| Rejection::new(Problem::InvalidFiles, format!("--schema {error}")))?;
            basis = Basis::SchemaFile { file: file.to_owned() };
        }
        Ok(Self { target, catalog, basis, cluster: None, before: Vec::new(), rails_selects_all: Vec::new() })
    }

    /// Against a cluster.
    pub(crate) fn of_cluster(mut cluster: Cluster) -> Self {
        let is_open = |change: &&ChangeSummary| !change.status.is_final() || change.footprint.is_some();
        let of = |change: &ChangeSummary| Before {
            gives_way: cluster.giving_way.contains(&change.name),
            ..Before::of(change)
        };
        let before = Vec::from_iter(cluster.changes.iter().rev().filter(is_open).map(of));
        let Some(found) = cluster.catalog.take() else {
            return Self {
                target: None,
                catalog: Catalog::unknown(),
                basis: Basis::Nothing,
                cluster: Some(cluster),
                before,
                rails_selects_all: Vec::new(),
            };
        };

        let is_known = before.iter().all(|before| before.footprint.is_some());
        let coming = before.iter().filter_map(|before| before.footprint.as_ref()).flat_map(Footprint::written);
        let coming: Vec<Object> = coming.cloned().collect();
        let common = found.common_schema();
        let mut catalog = Catalog::of(found.schema, found.sizes).with_facts(found.facts);
        if is_known {
            catalog = catalog.without_helpers();
        }
        // A table that is not there may be one that a change before this one makes.
        catalog.is_complete = is_known
            && !coming
                .iter()
                .any(|object| object.kind == "table" && !catalog.schema.tables.contains_key(&object.name));
        (catalog.observed, catalog.coming) = (Some(Arc::new(common)), coming);
        catalog.has_own_indexes = cluster.has_own_indexes;
        catalog.rollback_needs_reverts = cluster.format < STAYING_STEPS_FORMAT;
        catalog.has_subscribers = cluster.has_subscribers;
        catalog.merges_steps = cluster.merges_steps();
        catalog.can_defer_indexes = cluster.format >= DEFERRED_INDEXES_FORMAT;
        catalog.mysql = found.mysql;
        catalog.ignored.patterns = found.ignored;
        catalog.silences_triggers = found.silences_triggers;
        catalog.acts_for_owner = found.acts_for_owner;
        let target = Target { engine: found.engine, version: found.engine_version };
        let basis =
            Basis::Database { node: found.node_name, version: found.version, is_complete: catalog.is_complete };
        let rails_selects_all = found.rails_selects_all;
        Self { target: Some(target), catalog, basis, cluster: Some(cluster), before, rails_selects_all }
    }

    /// See [`Catalog::writers`].
    pub(crate) fn with_writers(mut self, writers: Option<Writers>) -> Self {
        self.catalog.writers = writers;
        self
    }

    /// With an obstacle, tables are copied by triggers, and plans name it.
    pub(crate) fn with_log_copy_obstacle(mut self, obstacle: Option<String>) -> Self {
        self.catalog.mysql.copies_by_log &= obstacle.is_none();
        self.catalog.log_copy_obstacle = obstacle;
        self
    }

    /// The code among the files, if they might be planned better once a server has run it. `planned` is the result of [`Self::plan`].
    pub(crate) fn code_to_record(&self, changes: &[SourceChange], planned: &Planned) -> Option<Code> {
        let may_help = match planned {
            Ok(plans) => {
                let mut notes = plans.iter().filter_map(Plan::analysis).flat_map(|analysis| &analysis.notes);
                plans.iter().any(Plan::has_gap) || notes.any(|note| note.is_opaque)
            }
            Err(rejection) => rejection.problem == Problem::Refused,
        };
        let has_whole_schema = matches!(self.basis, Basis::Database { is_complete: true, .. });
        Code::find(self.target.filter(|_| may_help && has_whole_schema)?, changes, &self.catalog)
    }

    /// Plans the files again, with the statements that their code has executed. Keeps `planned` if that is no better. Instead of the
    /// recordings, there may be the reason why no server has run the code.
    pub(crate) fn plan_recorded(
        &self,
        changes: &[SourceChange],
        grouping: Grouping,
        (code, recordings): (&Code, Result<Vec<Recording>, String>),
        planned: Planned,
    ) -> Planned {
        let mut changes = changes.to_vec();
        let remarks = match recordings {
            Ok(recordings) => code.resolve(&mut changes, recordings),
            Err(reason) => {
                vec![sentence!(CodeNotRun { reason })]
            }
        };
        let has_gap = |plans: &[Plan]| plans.iter().any(Plan::has_gap);
        let best = match (planned, self.plan(&changes, grouping)) {
            (Ok(plans), Ok(recorded)) if has_gap(&recorded) && !has_gap(&plans) => Ok(plans),
            (Ok(plans), Err(_)) => Ok(plans),
            (_, recorded) => recorded,
        };
        match best {
            Ok(mut plans) => {
                plans.iter_mut().take(1).for_each(|plan| plan.planned.remarks.extend_from_slice(&remarks));
                Ok(plans)
            }
            Err(rejection) => Err(Rejection { hints: [remarks, rejection.hints].concat(), ..rejection }),
        }
    }

    /// The cluster's newest changes, newest first.
    fn changes(&self) -> &[ChangeSummary] {
        self.cluster.as_ref().map_or(&[], |cluster| &cluster.changes)
    }

    /// Plans files as one change each, or as one upgrade. A file that runs as written makes them an upgrade.
    pub fn plan(&self, changes: &[SourceChange], grouping: Grouping) -> Planned {
        let can_be_grouped = changes.len() > 1 && changes.iter().all(|change| change.language == Language::Sql);
        match grouping {
            _ if changes.iter().any(SourceChange::runs_as_written) => self.plan_upgrade(changes),
            Grouping::Upgrade => self.plan_upgrade(changes),
            Grouping::UpgradeIfNeeded if can_be_grouped => match self.plan_by_file(changes) {
                Ok(plans) if !can_overlap(&plans) => self.plan_upgrade(changes),
                Err(rejection) if matches!(rejection.problem, Problem::Refused | Problem::InvalidFiles) => {
                    self.plan_upgrade(changes)
                }
                by_file => by_file,
            },
            Grouping::UpgradeIfNeeded | Grouping::ByFile => self.plan_by_file(changes),
        }
    }

    /// As [`Self::plan`], against a [kept catalog](crate::driver::Host::kept_catalog). `None` if the files need a whole reading.
    pub(crate) fn plan_additions(&self, changes: &[SourceChange], grouping: Grouping) -> Option<Vec<Plan>> {
        let planned = self.plan(changes, grouping);
        if self.code_to_record(changes, &planned).is_some() {
            return None;
        }
        planned.ok().filter(|plans| plans.iter().all(|plan| additions::is_certain(plan, &self.catalog)))
    }

    /// Plans changes, one after the other.
    fn plan_by_file(&self, changes: &[SourceChange]) -> Planned {
        let mut context = self.clone();
        changes.iter().map(|change| context.plan_one(change)).collect()
    }

    /// Plans files together: one plan, or none if there is no file.
    fn plan_upgrade(&self, changes: &[SourceChange]) -> Planned {
        let (Some(first), Some(last)) = (changes.first(), changes.last()) else { return Ok(Vec::new()) };
        refuse_too_many(changes.len())?;
        let target = self.target_of(first)?;
        let name = free_name(&stem("upgrade", &last.name), self.changes());
        let plan = |catalog: &mut Catalog| lockstep_planner::plan_upgrade(target, &name, changes, catalog);
        let mut catalog = self.catalog.clone();
        catalog.merges_steps &= !changes.iter().any(|change| change.is_on_some_nodes);
        let planned = plan(&mut catalog).map_err(|error| {
            Unfinished::of(self.changes())
                .explain(&error, changes, self.catalog.clone(), plan)
                .unwrap_or_else(|| self.refused(target, &error, changes))
        })?;

        let files: Vec<_> =
            changes.iter().map(|change| UpgradeFile::new(&change.name, change.source.clone())).collect();
        let reverts_of = |change: &SourceChange| {
            let mut reverts = RevertByHand::all(target.engine, &change.file.text);
            reverts.iter_mut().for_each(|revert| revert.line.file = Some(change.file.shown.as_str().into()));
            reverts
        };
        let shown = match changes {
            [only] => only.file.shown.clone(),
            _ => format!("{} to {}", first.file.shown, last.file.shown),
        };
        Ok(vec![Plan {
            basis: self.basis.clone(),
            engine_version: Some(target.version),
            cluster: self.check(&planned.change, &files, false),
            reverts_by_hand: changes
                .iter()
                .filter(|change| !change.runs_as_written())
                .flat_map(reverts_of)
                .collect(),
            files,
            ..Plan::of(shown, planned)
        }])
    }

    fn target_of(&self, change: &SourceChange) -> Result<Target, Rejection> {
        match (self.target, change.language) {
            (Some(target), _) => Ok(target),
            // A plan file says its engine itself.
            (None, Language::Toml) => Ok(Target { engine: Engine::Sqlite, version: oldest(Engine::Sqlite) }),
            (None, Language::Sql) => {
                Err(Rejection::new(Problem::InvalidFiles, sentence!(WhichEngine { file: change.file.shown })))
            }
        }
    }

    /// How a change fits the cluster; `None` without one. `files` is empty unless the change is an upgrade.
    fn check(&self, change: &Spec, files: &[UpgradeFile], by_hand: bool) -> Option<ClusterCheck> {
        let cluster = self.cluster.as_ref()?;
        let is_engine_right = cluster.engine == change.engine;
        let is_name_free = !self.before.iter().any(|before| before.name == change.name);
        let footprint = change.footprint.as_ref();
        let unfinished = self.before.iter().filter(|before| !before.has_stopped);
        let queued_behind =
            unfinished.filter(|before| !Footprint::are_apart(before.footprint.as_ref(), footprint));
        let queued_behind = queued_behind.map(|before| before.name.clone()).collect();
        // Steps that were written by hand are not planned on anything.
        let conflicts = self.before.iter().filter(|_| !by_hand).filter_map(|before| before.conflict(change));
        let conflict = conflicts.min_by_key(|conflict| (conflict.gives_way, !conflict.has_begun));
        let waits_for = cluster.awaited_by(change, files);
        let rails_selects_all = self.rails_selects_all.iter().filter(|table| may_alter(footprint, table));
        Some(ClusterCheck {
            is_engine_right,
            is_name_free,
            queued_behind,
            conflict,
            waits_for,
            rails_selects_all: rails_selects_all.cloned().collect(),
            ..ClusterCheck::of(cluster)
        })
    }

    fn plan_one(&mut self, change: &SourceChange) -> Result<Plan, Rejection> {
        let target = self.target_of(change)?;
        let plan = |catalog: &mut Catalog| lockstep_planner::plan_change(target, change, catalog);
        let planned = plan(&mut self.catalog).map_err(|error| {
            let changes = std::slice::from_ref(change);
            Unfinished::of(self.changes())
                .explain(&error, changes, self.catalog.clone(), plan)
                .unwrap_or_else(|| self.refused(target, &error, changes))
        })?;
        if let Some(expected) = self.target.filter(|target| target.engine != planned.change.engine) {
            let (found, expected) = (planned.change.engine, expected.engine);
            return Err(Rejection::new(
                Problem::InvalidFiles,
                sentence!(OtherEngine { file: change.file.shown, found, expected }),
            ));
        }
        let by_hand = change.language == Language::Toml;
        let basis = if by_hand { Basis::ByHand } else { self.basis.clone() };
        let engine_version = (!by_hand).then_some(target.version);
        let cluster = self.check(&planned.change, &[], by_hand);
        self.before.push(Before {
            name: planned.change.name.clone(),
            footprint: planned.change.footprint.clone(),
            has_begun: false,
            has_stopped: false,
            gives_way: false,
            is_planned_here: true,
        });
        let reverts_by_hand =
            if by_hand { Vec::new() } else { RevertByHand::all(target.engine, &change.file.text) };
        Ok(Plan {
            basis,
            engine_version,
            cluster,
            reverts_by_hand,
            ..Plan::of(change.file.shown.clone(), planned)
        })
    }

    fn refused(&self, target: Target, error: &Error, changes: &[SourceChange]) -> Rejection {
        let mut rejection = Rejection::from(error);
        if rejection.problem == Problem::Refused && self.basis == Basis::Nothing && self.cluster.is_none() {
            rejection = rejection.hint(wording::PLAN_AGAINST_SCHEMA_FILE);
        }
        // If an object is missing or in the way, the statement fails as written, too.
        let would_fail = matches!(error, Error::Refused { refusal, .. } if refusal.finding.is_some());
        let blamed = changes.iter().find(|change| Some(&change.file.shown) == rejection.file.as_ref());
        let would_run =
            |change: &SourceChange| !change.runs_as_written() && can_run_as_written(target, change, &self.catalog);
        match changes.len() {
            // Each file as written is a step.
            STEPS_MAX.. if matches!(error, Error::Invalid { .. }) => rejection.hint(wording::SPLIT_LARGE_PLAN),
            _ if !would_fail && blamed.is_some_and(would_run) => rejection.offering_as_written(),
            _ => rejection,
        }
    }
}

/// True when a change may alter a table's columns or its name. One without a footprint may alter any.
fn may_alter(footprint: Option<&Footprint>, table: &str) -> bool {
    let is_of_table = |object: &Object| matches!(&*object.kind, "table" | "column") && object.owner() == table;
    footprint.is_none_or(|footprint| footprint.written().any(is_of_table))
}

/// The name of a change that serves several files.
pub(crate) fn stem(purpose: &str, last_file: &str) -> String {
    /// Leaves room for a number.
    const CHARS_MAX: usize = NAME_BYTES_MAX - 10;
    format!("{purpose}-{last_file}").chars().take(CHARS_MAX).collect()
}

/// A [`stem`], with a number if one of these changes has that name.
pub(crate) fn free_name(stem: &str, changes: &[ChangeSummary]) -> String {
    let (mut name, mut number) = (stem.to_owned(), 1);
    while changes.iter().any(|change| change.name == name) {
        number += 1;
        name = format!("{stem}-{number}");
    }
    name
}

/// True when [`free_name`] can return this name for the stem.
pub(crate) fn has_stem(name: &str, stem: &str) -> bool {
    let number = name.strip_prefix(stem).and_then(|rest| rest.strip_prefix('-'));
    name == stem || number.is_some_and(|number| number.parse::<u32>().is_ok())
}

#[cfg(test)]
mod tests;
