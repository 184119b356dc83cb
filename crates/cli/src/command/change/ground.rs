//! What changes are planned against: nothing, a file with the schema, or the cluster.

use super::clients::Clients;
use super::files;
use super::obstacles::can_overlap;
use super::underway::Underway;
use crate::context::collect;
use crate::engine_version;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::view::{Basis, ClusterCheck, Conflict, Plan, RevertByHand};
use lockstep_client::{Client, Kind};
use lockstep_core::Engine;
use lockstep_core::change::{NAME_BYTES_MAX, Spec, Status};
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::upgrade::UpgradeFile;
use lockstep_planner::source::{Change, Language};
use lockstep_planner::{Catalog, Target};
use lockstep_proto::view::{self, ChangeSummary};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

/// Changes that are looked at for those that are not at their end.
pub(crate) const CHANGES_LOOKED_AT_MAX: usize = 1_000;

/// How pending files become changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Grouping {
    /// One change for each file.
    ByFile,
    /// The same, unless a file is then refused or the releases cannot overlap: pipelines depend on one change for each file.
    UpgradeIfNeeded,
    /// One upgrade for all files.
    Upgrade,
}

impl Grouping {
    /// What the flags `--as-upgrade` and `--until-usable` ask for.
    pub(super) fn of(as_upgrade: bool, until_usable: bool) -> Self {
        match (as_upgrade, until_usable) {
            (true, _) => Self::Upgrade,
            (false, true) => Self::UpgradeIfNeeded,
            (false, false) => Self::ByFile,
        }
    }
}

/// What changes are planned against.
#[derive(Clone, Debug)]
pub(super) struct Ground {
    /// `None`: only plan files with their own engine can be planned.
    target: Option<Target>,
    catalog: Catalog,
    basis: Basis,
    cluster: Option<ClusterCheck>,
    /// Changes that have not ended or have left something half-made, oldest first; then those that were planned here.
    before: Vec<Before>,
    underway: Underway,
    clients: Clients,
    /// Of the cluster's newest changes.
    names: BTreeSet<String>,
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

    fn conflict(&self, footprint: &Footprint) -> Option<Conflict> {
        let object = self.footprint.as_ref().filter(|_| !self.is_planned_here)?.meets(footprint)?;
        Some(Conflict {
            change: self.name.clone(),
            object: object.to_string(),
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

impl Ground {
    /// Without a cluster. Nothing is known of the database but what `schema` says.
    pub(super) fn offline(
        engine: Option<Engine>,
        version: Option<&str>,
        schema: Option<&Path>,
    ) -> Result<Self, Failure> {
        let version = |engine| version.map_or(Ok(oldest(engine)), |text| engine_version::read(engine, text));
        let target = match engine {
            Some(engine) => Some(Target { engine, version: version(engine)? }),
            None => None,
        };
        let (mut catalog, mut basis) = (Catalog::unknown(), Basis::Nothing);
        if let (Some(target), Some(file)) = (target, schema) {
            let shown = file.display().to_string();
            catalog = Catalog::of(Default::default(), Default::default());
            lockstep_planner::replay(target, &shown, &files::text(file)?, &mut catalog)
                .map_err(|error| Failure::usage(format!("--schema {error}")))?;
            basis = Basis::SchemaFile { file: shown };
        }
        Ok(Self {
            target,
            catalog,
            basis,
            cluster: None,
            before: Vec::new(),
            underway: Underway::default(),
            clients: Clients::default(),
            names: BTreeSet::new(),
        })
    }

    /// Against a cluster: its schema, unless only plan files are to be read.
    pub(super) async fn of_cluster(client: &Client, needs_schema: bool) -> Result<Self, Failure> {
        let status = client.status().await?;
        let changes =
            collect(CHANGES_LOOKED_AT_MAX, |page| async move { client.list_changes(&page).await }).await?;
        let is_open = |change: &&ChangeSummary| !change.status.is_final() || change.footprint.is_some();
        let mut before = Vec::new();
        for change in changes.iter().rev().filter(is_open) {
            let gives_way =
                change.status == Status::Housekeeping && client.change(&change.name).await?.change.gives_way();
            before.push(Before { gives_way, ..Before::of(change) });
        }
        let found = if needs_schema { Some(schema(client).await?) } else { None };
        let not_joined = status.warnings.into_iter().filter(|warning| warning.kind == "not_joined");
        let cluster = ClusterCheck {
            cluster_id: status.cluster_id,
            engine: status.engine,
            is_engine_right: true,
            is_name_free: true,
            queued_behind: Vec::new(),
            conflict: None,
            waits_for: Vec::new(),
            not_joined: not_joined.map(|warning| warning.message).collect(),
        };
        Ok(Self {
            underway: Underway::of(&changes),
            clients: Clients::of(client).await?,
            names: changes.iter().map(|change| change.name.clone()).collect(),
            ..Self::of(found, before, cluster)
        })
    }

    fn of(found: Option<view::Catalog>, before: Vec<Before>, cluster: ClusterCheck) -> Self {
        let Some(found) = found else {
            return Self {
                target: None,
                catalog: Catalog::unknown(),
                basis: Basis::Nothing,
                cluster: Some(cluster),
                before,
                underway: Underway::default(),
                clients: Clients::default(),
                names: BTreeSet::new(),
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
        catalog.is_complete = is_known && !coming.iter().any(|object| object.kind == "table");
        (catalog.observed, catalog.coming) = (Some(Arc::new(common)), coming);
        catalog.silences_triggers = found.silences_triggers;
        let target = Target { engine: found.engine, version: found.engine_version };
        let basis =
            Basis::Database { node: found.node_name, version: found.version, is_complete: catalog.is_complete };
        Self {
            target: Some(target),
            catalog,
            basis,
            cluster: Some(cluster),
            before,
            underway: Underway::default(),
            clients: Clients::default(),
            names: BTreeSet::new(),
        }
    }

    /// Plans files as one change each, or as one upgrade.
    pub(super) fn plan_as(self, changes: &[Change], grouping: Grouping) -> Result<Vec<Plan>, Failure> {
        let can_be_grouped = changes.len() > 1 && changes.iter().all(|change| change.language == Language::Sql);
        match grouping {
            Grouping::Upgrade => self.plan_upgrade(changes),
            Grouping::UpgradeIfNeeded if can_be_grouped => match self.clone().plan(changes) {
                Ok(plans) if !can_overlap(&plans) => self.plan_upgrade(changes),
                Err(failure) if failure.refusal.is_some() || failure.exit == Exit::Usage => {
                    self.plan_upgrade(changes)
                }
                by_file => by_file,
            },
            Grouping::UpgradeIfNeeded | Grouping::ByFile => self.plan(changes),
        }
    }

    /// Plans changes, one after the other.
    fn plan(mut self, changes: &[Change]) -> Result<Vec<Plan>, Failure> {
        changes.iter().map(|change| self.plan_one(change)).collect()
    }

    /// Plans files together: one plan, or none if there is no file.
    fn plan_upgrade(self, changes: &[Change]) -> Result<Vec<Plan>, Failure> {
        let (Some(first), Some(last)) = (changes.first(), changes.last()) else { return Ok(Vec::new()) };
        let target = self.target_of(first)?;
        let name = upgrade_name(&last.name, &self.names);
        let plan = |catalog: &mut Catalog| lockstep_planner::plan_upgrade(target, &name, changes, catalog);
        let planned = plan(&mut self.catalog.clone()).map_err(|error| {
            self.underway
                .explain(&error, changes, self.catalog.clone(), plan)
                .unwrap_or_else(|| self.refused(&error))
        })?;

        let files: Vec<_> =
            changes.iter().map(|change| UpgradeFile::new(&change.name, change.source.clone())).collect();
        let reverts_of = |change: &Change| {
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
            reverts_by_hand: changes.iter().flat_map(reverts_of).collect(),
            files,
            ..Plan::of(shown, planned)
        }])
    }

    fn target_of(&self, change: &Change) -> Result<Target, Failure> {
        match (self.target, change.language) {
            (Some(target), _) => Ok(target),
            // A plan file says its engine itself.
            (None, Language::Toml) => Ok(Target { engine: Engine::Sqlite, version: oldest(Engine::Sqlite) }),
            (None, Language::Sql) => Err(Failure::usage(format!(
                "{}: for which engine? Say --engine postgres, mariadb, mysql or sqlite",
                change.file.shown
            ))),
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
        let conflict = footprint.filter(|_| !by_hand).and_then(|footprint| {
            let conflicts = self.before.iter().filter_map(|before| before.conflict(footprint));
            conflicts.min_by_key(|conflict| (conflict.gives_way, !conflict.has_begun))
        });
        let waits_for = self.clients.awaited_by(change, files);
        Some(ClusterCheck { is_engine_right, is_name_free, queued_behind, conflict, waits_for, ..cluster.clone() })
    }

    fn plan_one(&mut self, change: &Change) -> Result<Plan, Failure> {
        let (target, before) = (self.target_of(change)?, self.catalog.clone());
        let plan = |catalog: &mut Catalog| lockstep_planner::plan_change(target, change, catalog);
        let planned = plan(&mut self.catalog).map_err(|error| {
            let changes = std::slice::from_ref(change);
            self.underway.explain(&error, changes, before, plan).unwrap_or_else(|| self.refused(&error))
        })?;
        if let Some(expected) = self.target.filter(|target| target.engine != planned.change.engine) {
            let (found, expected) = (planned.change.engine, expected.engine);
            return Err(Failure::usage(format!("{}: it is for {found}, not for {expected}", change.file.shown)));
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
}

impl Ground {
    fn refused(&self, error: &lockstep_planner::plan::Error) -> Failure {
        let mut failure = Failure::usage(error.to_string());
        let lockstep_planner::plan::Error::Refused { file, line, refusal, others } = error.clone() else {
            return failure;
        };
        failure = others.iter().map(|other| format!("also refused: {other}")).fold(failure, Failure::hint);
        let lockstep_planner::plan::Refusal { code, reason, remedy, .. } = *refusal;
        failure.refusal = Some(Box::new(crate::view::Refusal { file, line, code, reason, remedy }));
        if self.basis == Basis::Nothing && self.cluster.is_none() {
            return failure
                .hint("--schema FILE plans against the schema in an SQL file, such as a dump without its data");
        }
        failure
    }
}

/// `upgrade-` and the name of its last file, with a number if that is taken.
fn upgrade_name(last_file: &str, taken: &BTreeSet<String>) -> String {
    /// Leaves room for the number.
    const STEM_CHARS_MAX: usize = NAME_BYTES_MAX - 10;
    let stem: String = format!("upgrade-{last_file}").chars().take(STEM_CHARS_MAX).collect();
    let (mut name, mut number) = (stem.clone(), 1);
    while taken.contains(&name) {
        number += 1;
        name = format!("{stem}-{number}");
    }
    name
}

async fn schema(client: &Client) -> Result<view::Catalog, Failure> {
    client.catalog().await.map_err(|error| {
        let is_of_older_release = error.kind() == Kind::Unsupported;
        let failure = Failure::from(error);
        if is_of_older_release || failure.exit == Exit::Failed {
            return failure.hint("--engine ENGINE --schema FILE plans against a file with the schema");
        }
        failure
    })
}

#[cfg(test)]
mod tests {
    use super::{Before, Ground, Underway, upgrade_name};
    use crate::exit::Exit;
    use crate::view::{Basis, ClusterCheck, sample};
    use lockstep_core::change::Status;
    use lockstep_core::footprint::{Footprint, Object};
    use lockstep_core::schema::{Column, Schema, Size, Table};
    use lockstep_core::{Engine, Version};
    use lockstep_planner::Target;
    use lockstep_planner::source::{self, Change, File};
    use lockstep_proto::view::{self, ChangeSummary};

    const OPAQUE: &str = "-- lockstep: opaque\n-- lockstep: revert SELECT 2\nSELECT 1";

    fn change(path: &str, text: &str) -> Change {
        source::file(File { path: path.to_owned(), shown: path.to_owned(), text: text.to_owned() }, None).unwrap()
    }

    fn cluster() -> ClusterCheck {
        ClusterCheck {
            cluster_id: "c-1".to_owned(),
            engine: Engine::Sqlite,
            is_engine_right: true,
            is_name_free: true,
            queued_behind: Vec::new(),
            waits_for: Vec::new(),
            not_joined: Vec::new(),
            conflict: None,
        }
    }

    fn before(name: &str, footprint: Option<Footprint>) -> Before {
        Before {
            name: name.to_owned(),
            footprint,
            has_begun: true,
            has_stopped: false,
            gives_way: false,
            is_planned_here: false,
        }
    }

    fn found() -> view::Catalog {
        let tables = ["users", "empty"].map(|name| (name.to_owned(), Table::default()));
        let size = |rows| Size { rows, bytes: None };
        view::Catalog {
            node_name: "shard-a".to_owned(),
            engine: Engine::Sqlite,
            engine_version: 3,
            version: Version(7),
            schema: Schema { tables: tables.into(), objects: [].into() },
            sizes: [("users".to_owned(), size(5)), ("empty".to_owned(), size(0))].into(),
            silences_triggers: false,
            ignored: Vec::new(),
            facts: Default::default(),
        }
    }

    #[test]
    fn what_the_database_tells_of_sizes_is_known() {
        let ground = Ground::of(Some(found()), Vec::new(), cluster());
        assert_eq!(ground.catalog.rows("users"), Some(5));
        assert_eq!(ground.catalog.rows("empty"), Some(0));
        assert!(ground.catalog.is_complete);
    }

    #[test]
    fn what_changes_on_their_way_will_make_is_not_known() {
        let of = |writes| Some(Footprint::of([writes].into(), [].into()));
        let is_complete = |footprint| {
            Ground::of(Some(found()), vec![before("0001_a", footprint)], cluster()).catalog.is_complete
        };
        assert!(is_complete(of(Object::part("column", "users", "mail"))));
        assert!(!is_complete(of(Object::whole("table", "orders"))));
        assert!(!is_complete(None));
    }

    #[test]
    fn sql_needs_an_engine_and_a_plan_file_has_one() {
        let offline = |engine| Ground::offline(engine, None, None).unwrap();
        let failure = offline(None).plan(&[change("a.sql", OPAQUE)]).unwrap_err();
        assert_eq!((failure.exit, failure.message.contains("Say --engine")), (Exit::Usage, true), "{failure}");
        let by_hand = "engine = 'sqlite'\n[[step]]\nname = 'a'\nphase = 'expand'\n";
        let plans = offline(None).plan(&[change("a.toml", by_hand)]).unwrap();
        assert_eq!((plans[0].basis.clone(), plans[0].engine_version), (Basis::ByHand, None));
        let failure = offline(Some(Engine::Postgres)).plan(&[change("a.toml", by_hand)]).unwrap_err();
        assert_eq!(failure.message, "a.toml: it is for sqlite, not for postgres");
    }

    #[test]
    fn what_the_planner_refuses_is_usage_and_names_the_file() {
        let ground = Ground::offline(Some(Engine::Postgres), None, None).unwrap();
        let failure = ground.plan(&[change("0001_a.sql", "VACUUM FULL users")]).unwrap_err();
        assert_eq!(failure.exit, Exit::Usage);
        assert!(failure.message.starts_with("0001_a.sql: line 1: "), "{failure}");
    }

    /// `0001_r1`, which renames a column, in the middle of its work: with its trigger, and not all tables known.
    fn while_renaming(status: Status) -> Ground {
        let mut found = found();
        let users = found.schema.tables.get_mut("users").unwrap();
        let column = |name: &str| Column {
            name: name.to_owned(),
            data_type: "text".to_owned(),
            nullable: true,
            default: None,
            generated: None,
            options: Vec::new(),
        };
        users.columns = ["name", "name1"].map(column).to_vec();
        users.triggers.insert("lockstep_back_update_users_1234".to_owned(), "create trigger".to_owned());
        let summary = ChangeSummary {
            name: "0001_r1".to_owned(),
            status,
            steps_settled: 1,
            ..ChangeSummary::of(&sample::change_view().change, false)
        };
        Ground {
            underway: Underway::of(&[summary]),
            ..Ground::of(Some(found), vec![before("0001_r1", None)], cluster())
        }
    }

    #[test]
    fn a_change_that_is_half_way_is_waited_for_and_its_triggers_are_left_alone() {
        let rename = change("0002_r2.sql", "ALTER TABLE users RENAME COLUMN name1 TO name2");
        let failure = while_renaming(Status::Running).plan(std::slice::from_ref(&rename)).unwrap_err();
        assert_eq!(failure.exit, Exit::Blocked);
        assert!(failure.message.ends_with("wait until change 0001_r1 has settled"), "{failure}");
        assert!(failure.hints[0].ends_with("lockstep change wait 0001_r1 --for settled"), "{failure:?}");
        let failure = while_renaming(Status::Cancelled).plan(&[rename]).unwrap_err();
        assert_eq!(failure.hints, ["lockstep change rollback 0001_r1 --reason ..."]);
        // What can never be planned is no reason to wait.
        let never = change("0002_r2.sql", "ALTER TABLE users ADD COLUMN at text DEFAULT (random())");
        let failure = while_renaming(Status::Running).plan(&[never]).unwrap_err();
        assert_eq!((failure.exit, failure.hints.len()), (Exit::Usage, 0), "{failure}");
    }

    #[test]
    fn what_a_change_on_its_way_may_still_do_is_waited_for_as_well() {
        let failure = while_partitioned()
            .plan(&[change("0003_i.sql", "CREATE INDEX by_name ON events (name)")])
            .unwrap_err();
        assert_eq!((failure.exit, failure.hints.len()), (Exit::Blocked, 3), "{failure}");
        // It may be about to drop or rename that table.
        let failure =
            while_partitioned().plan(&[change("0003_e.sql", "CREATE TABLE events (id int)")]).unwrap_err();
        assert!(failure.message.contains("already exists"), "{failure}");
        assert_eq!((failure.exit, failure.hints.len()), (Exit::Usage, 1), "{failure}");
    }

    /// PostgreSQL, with a table of partitions.
    fn while_partitioned() -> Ground {
        let mut ground = while_renaming(Status::Running);
        ground.target = Some(Target { engine: Engine::Postgres, version: 15 });
        let mut events = ground.catalog.schema.tables["users"].clone();
        events.options.insert("partition by".to_owned(), "RANGE (name)".to_owned());
        ground.catalog.schema.tables.insert("public.events".to_owned(), events);
        ground
    }

    #[test]
    fn a_revert_that_was_written_by_hand_needs_a_decision() {
        let concerns = |sql: &str| {
            let ground = Ground::offline(Some(Engine::Postgres), None, None).unwrap();
            crate::view::concerns(&ground.plan(&[change("0010_n.sql", sql)]).unwrap(), &[])
        };
        let create = "CREATE TABLE n (id int PRIMARY KEY);";
        assert_eq!(concerns(create), []);
        let reverted = format!("-- lockstep: revert DROP TABLE users CASCADE\n{create}");
        assert_eq!(concerns(&reverted), [crate::view::Concern::RevertsByHand(1)]);
    }

    #[test]
    fn an_upgrade_is_named_after_its_last_file() {
        let taken = ["upgrade-b", "upgrade-b-2"].map(str::to_owned).into();
        assert_eq!([upgrade_name("a", &taken), upgrade_name("b", &taken)], ["upgrade-a", "upgrade-b-3"]);
        assert!(upgrade_name(&"a".repeat(200), &taken).len() <= 200);
    }

    #[test]
    fn changes_of_one_name_are_noticed() {
        let ground = Ground::of(None, vec![before("a", None)], cluster());
        let by_hand = change("a.toml", "engine = 'sqlite'\n[[step]]\nname = 'a'\nphase = 'expand'\n");
        let plans = ground.plan(&[by_hand]).unwrap();
        assert!(!plans[0].cluster.as_ref().unwrap().is_name_free);
    }
}
