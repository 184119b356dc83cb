//! Runs the planner's goldens on real databases: forward, back, forward again.
//!
//! A golden is a [`Case`] with one change. Where directives give the change another meaning than its plain statements have, the part
//! `-- plain` has statements that mean the same. Its other lines:
//!
//! * `-- differs: TEXT`: a difference between the two schemas that contains TEXT is known. The comment lines after it say why.
//! * `-- blocked: TEXT`: what preflight says of the first step. Nothing is executed then.

use crate::grants::{self, APPLICATION, OWNER};
pub use crate::ground::Ground;
use crate::suite::{each_golden, picked};
use crate::{golden_executor, golden_locks};
use anyhow::{Context as _, Result, ensure};
use lockstep_cases::{Case, Reading};
use lockstep_core::footprint::Scope;
use lockstep_core::kept::KeepingRevert;
use lockstep_core::progress::Progress;
use lockstep_core::rehearsal;
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Assertion, Step};
use lockstep_core::substep::Substep;
use lockstep_core::{ChangeId, Engine, Fence, Schema, Version};
use lockstep_database::plain::{self, Connection, Value};
use lockstep_database::{Control, Database, Job, Kind, Limits, Owner, Patience, Subscribers};
use lockstep_planner::kept_data::Rollback;
use lockstep_planner::{Catalog, Plan, Target, name, script};
use lockstep_rehearsal::Options;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// What `-- differs:` says when a rollback cannot bring back values: a directive says how they are made up.
const FORGETS: &str = "rows after going back";

/// On a server of its own, without rows. Other tests keep the machine busy, so it has longer than an agent gives it.
pub const REHEARSAL: Options<'static> =
    Options { node: "golden", shadow: None, sample_rows: 0, prelude: &[], duration_max: Duration::from_secs(600) };

pub(crate) const ADMINISTRATOR: &str = "-- administrator: ";

/// Rows of every table, each as its columns' values in the order of their names.
pub(crate) type Rows = BTreeMap<String, BTreeSet<String>>;

/// Who may do what, beyond what an owner may, and settings of tables, indexes and columns: no part of a schema that is compared, but nothing that
/// a rollback may change.
const RIGHTS: &str = "
WITH known AS (
    SELECT relnamespace AS inside, oid::regclass::text AS what, relowner AS owner,
        coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's'::\"char\" ELSE 'r' END, relowner)) AS rights
    FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
    UNION ALL SELECT relnamespace, format('%s.%I', attrelid::regclass, attname), relowner, attacl
    FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid WHERE NOT attisdropped
    UNION ALL SELECT pronamespace, oid::regprocedure::text, proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
    UNION ALL SELECT typnamespace, oid::regtype::text, typowner, coalesce(typacl, acldefault('T', typowner))
    FROM pg_type WHERE typtype IN ('e', 'd')
    UNION ALL SELECT oid, 'schema ' || nspname, nspowner, coalesce(nspacl, acldefault('n', nspowner)) FROM pg_namespace
    UNION ALL SELECT coalesce(nullif(defaclnamespace, 0), 'public'::regnamespace),
        format('to come in %s: %s', defaclnamespace::regnamespace, defaclobjtype), defaclrole, defaclacl FROM pg_default_acl
)
SELECT what, privilege_type, is_grantable::text, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
FROM known JOIN pg_namespace ON pg_namespace.oid = inside, aclexplode(rights)
WHERE nspname NOT LIKE 'pg\\_%' AND nspname NOT IN ('information_schema', 'lockstep') AND grantee <> owner
UNION ALL SELECT pg_class.oid::regclass::text, option, '', ''
FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace LEFT JOIN pg_class AS toast ON toast.oid = pg_class.reltoastrelid,
    unnest(pg_class.reloptions || toast.reloptions) AS option WHERE nspname = 'public' AND pg_class.relkind IN ('r', 'p', 'i', 'I', 'm')
UNION ALL SELECT format('%s.%I', attrelid::regclass, attname), setting, '', ''
FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid JOIN pg_namespace ON pg_namespace.oid = relnamespace
    JOIN pg_type ON pg_type.oid = atttypid, unnest(attoptions || ARRAY[
        CASE WHEN attstorage <> typstorage THEN 'storage ' || attstorage::text END, 'statistics ' || nullif(attstattarget, -1)::text,
        'compression ' || nullif(to_jsonb(pg_attribute) ->> 'attcompression', '')
    ]) AS setting
WHERE nspname = 'public' AND relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped AND setting IS NOT NULL";

/// Whose everything is. What a change makes belongs to the agent's role; what it makes again belongs to whom it did.
const OWNERS: &str = "
WITH known (inside, what, owner) AS (
    SELECT relnamespace, oid::regclass::text, relowner FROM pg_class WHERE relkind NOT IN ('t', 'i', 'I')
    UNION ALL SELECT pronamespace, oid::regprocedure::text, proowner FROM pg_proc
    UNION ALL SELECT typnamespace, oid::regtype::text, typowner FROM pg_type
    UNION ALL SELECT stxnamespace, stxname, stxowner FROM pg_statistic_ext
    UNION ALL SELECT oid, 'schema ' || nspname, nspowner FROM pg_namespace
)
SELECT what, owner::regrole::text FROM known
WHERE inside::regnamespace::text NOT LIKE 'pg\\_%' AND inside::regnamespace::text NOT IN ('information_schema', 'lockstep')";

/// What is said of everything.
const COMMENTS: &str = "
SELECT one.identity, description FROM pg_description, pg_identify_object(classoid, objoid, objsubid) AS one
WHERE objoid >= 16384 AND one.schema IS DISTINCT FROM 'lockstep'";

/// A golden's plan, and the schema and rows that its plain statements give.
pub struct Expected {
    pub(crate) plan: Plan,
    pub(crate) wanted: (Schema, Rows),
}

/// A case that runs as a golden.
pub struct Golden(pub(crate) Case);

impl Deref for Golden {
    type Target = Case;

    fn deref(&self) -> &Case {
        &self.0
    }
}

impl Golden {
    /// One that stands in no file. Its change means what its plain statements mean.
    #[must_use]
    pub fn of(name: &str, before: &str, change: &str) -> Self {
        Self(Case::new(lockstep_cases::Kind::Golden, name, before, vec![change.to_owned()]))
    }

    /// One golden.
    ///
    /// # Errors
    ///
    /// As [`Case::all`], or when there is none of this name.
    pub fn named(engine: Engine, name: &str) -> Result<Self> {
        let mut goldens = Case::all(lockstep_cases::Kind::Golden, engine)?.into_iter();
        goldens.find(|golden| golden.name == name).map(Self).with_context(|| format!("no golden {name}"))
    }

    /// What stands in the way of the first step on every node.
    pub(crate) fn blocked(&self) -> Option<&str> {
        self.expected("blocked").pop()
    }

    /// Statements that mean what the change means.
    pub(crate) fn plain(&self) -> &str {
        self.part("plain").unwrap_or(self.change())
    }

    /// A database as it is before the change, and the plan for it.
    ///
    /// # Errors
    ///
    /// When the part before the change does not run, or there is no plan.
    pub async fn stand(&self, ground: &Ground, database: &str) -> Result<(Stand, Plan)> {
        let stand = ground.stand(database).await?;
        stand.prepare(&self.before).await.context("the part before the change")?;
        stand.claim().await?;
        let plan = self.plan_with(ground.target, &mut self.introspected(&stand).await?)?;
        Ok((stand, plan))
    }

    /// The catalog as an agent reports it, with the server's facts.
    pub(crate) async fn introspected(&self, stand: &Stand) -> Result<Catalog> {
        let (schema, facts) = stand.database.schema_with_facts().await?;
        Ok(Catalog::of(schema, self.sizes.clone()).with_facts(facts))
    }

    /// Runs it with [`Self::run`]. Where statements commit by themselves or tables are created again, it also goes through gate and
    /// reconciler.
    pub(crate) async fn run_through(&self, ground: &Ground) -> Result<Reading> {
        let (reading, expected) = self.run(ground).await?;
        if let Some(expected) = expected.filter(|_| ground.target.engine != Engine::Postgres) {
            golden_executor::run(self, ground, expected).await.context("through the executor")?;
        }
        Ok(reading)
    }

    /// Runs it, and returns what it was planned from. `None`: it is refused or blocked.
    ///
    /// # Errors
    ///
    /// What did not hold.
    pub async fn run(&self, ground: &Ground) -> Result<(Reading, Option<Expected>)> {
        let stand = ground.stand(&format!("{}_stepwise", self.name)).await?;
        stand.prepare(&self.before).await.context("the part before the change")?;
        stand.claim().await?;

        let reading = stand.reading(ground.target).await?;
        let planned = self.plan(&reading);
        self.check_other_catalogs(&reading, &planned)?;
        let Ok(plan) = planned else { return Ok((reading, None)) };

        if let Some(blocked) = self.blocked() {
            let obstacles = stand.database.preflight(&plan.change.steps[0], &Limits::default()).await;
            ensure!(format!("{obstacles:?}").contains(blocked), "not blocked by `{blocked}`: {obstacles:?}");
            return Ok((reading, None));
        }
        Ok((reading, Some(self.run_beside_twin(ground, stand, plan).await?)))
    }

    async fn run_beside_twin(&self, ground: &Ground, mut stand: Stand, plan: Plan) -> Result<Expected> {
        let (target, before) = (ground.target, stand.look().await?);
        let twin = ground.stand(&format!("{}_plain", self.name)).await?;
        twin.prepare(&self.before).await?;
        twin.as_agent().await?;
        run_script(&twin.connection, target.engine, self.plain()).await.context("the plain change")?;
        let wanted = twin.look().await?;

        if target.engine == Engine::Postgres {
            let watched = ground.stand(&format!("{}_locks", self.name)).await?;
            watched.prepare(&self.before).await?;
            golden_locks::check(&watched.agent().await?, &plan).await.context("locks")?;
        }

        let seen = stand.forward(&plan).await?;
        stays_in_scope(&plan, &before.0, seen.iter().map(|(schema, _)| schema))?;
        let after = seen.last().unwrap_or(&before).clone();
        self.compare(&after.0, &wanted.0)?;
        ensure!(after.1 == wanted.1, "rows after the change: {:#?}\nplain: {:#?}", after.1, wanted.1);
        if let Some(turn) = plan.change.steps.iter().position(|step| step.revert.is_none()) {
            self.turn(ground, plan.clone(), turn).await.context("back before what nothing undoes")?;
            return Ok(Expected { plan, wanted });
        }
        stand.back(&plan, &before, &seen).await?;
        let mut back = stand.look().await?;
        if self.change().contains("COMMENT ON") {
            // As the plan says: what it was before is not known.
            back.1.insert("comments".to_owned(), before.1["comments"].clone());
        }
        ensure!(
            (back.1 == before.1) != self.forgets(),
            "rows after going back: {:#?}\nbefore: {:#?}",
            back.1,
            before.1
        );
        let again = stand.forward(&plan).await.context("forward again")?.pop().unwrap_or(back);
        ensure!(again.0.diff(&after.0).is_empty(), "forward again: {:#?}", again.0.diff(&after.0));
        ensure!(again.1 == after.1, "rows forward again: {:#?}\nfirst: {:#?}", again.1, after.1);
        Ok(Expected { plan, wanted })
    }

    /// Has it run on an empty copy.
    async fn rehearse(&self, ground: &Ground) -> Result<()> {
        let (stand, plan) = self.stand(ground, &format!("{}_rehearsed", self.name)).await?;
        let statements = match self.part("plain") {
            Some(plain) if plan.statements.iter().all(|statement| statement.follow_ups.is_empty()) => {
                script::parse(ground.target.engine, plain)?.statements.into_iter().map(|one| one.sql).collect()
            }
            _ => plan.plain_statements(),
        };
        let change = rehearsal::Change {
            name: self.name.clone(),
            steps: plan.change.steps,
            statements,
            meeting_point: None,
        };
        let found = lockstep_rehearsal::rehearse(&*stand.database, &[change], REHEARSAL).await?.findings;
        ensure!(found.is_empty() || !self.expected("differs").is_empty(), "{found:#?}");
        Ok(())
    }

    /// Forward up to a step, and back: the schema is what it was after each.
    async fn turn(&self, ground: &Ground, mut plan: Plan, turn: usize) -> Result<()> {
        plan.change.steps.truncate(turn);
        let mut stand = ground.stand(&format!("{}_turn", self.name)).await?;
        stand.prepare(&self.before).await?;
        stand.claim().await?;
        let before = stand.look().await?;
        let seen = stand.forward(&plan).await?;
        stand.back(&plan, &before, &seen).await
    }

    /// Going back makes values up.
    pub(crate) fn forgets(&self) -> bool {
        self.expected("differs").contains(&FORGETS)
    }

    pub(crate) fn compare(&self, after: &Schema, wanted: &Schema) -> Result<()> {
        let (differences, mut known) = (after.diff(wanted), self.expected("differs"));
        known.retain(|known| *known != FORGETS);
        let is_known = |line: &&String| known.iter().any(|known| line.contains(known));
        let unknown: Vec<_> = differences.iter().filter(|line| !is_known(line)).collect();
        ensure!(unknown.is_empty(), "the schema differs from what the plain change gives: {unknown:#?}");
        let stale = known.into_iter().find(|known| !differences.iter().any(|line| line.contains(known)));
        ensure!(stale.is_none(), "this difference is not there: {stale:?}");
        Ok(())
    }
}

/// Checks what must hold before a step. What the swap of a copy asks of the server is waited for, as an agent does: older transactions must
/// end on the whole server, where other goldens run. What it asks of rows must hold at once.
pub(crate) async fn check_before<Check>(step: &Step, check: impl Fn(Step) -> Check) -> Result<()>
where
    Check: Future<Output = Result<()>>,
{
    let is_awaited = |assertion: &Assertion| step.is_point_of_no_return && assertion.names_remedies;
    let (awaited, at_once): (Vec<_>, _) = step.preconditions.iter().cloned().partition(is_awaited);
    check(Step { preconditions: at_once, ..step.clone() }).await?;
    if !awaited.is_empty() {
        let step = Step { preconditions: awaited, ..step.clone() };
        crate::wait::until("older transactions have ended", || check(step.clone())).await;
    }
    Ok(())
}

/// Runs statements as whoever owns the tables.
pub(crate) async fn run_script(connection: &Connection, engine: Engine, text: &str) -> Result<()> {
    if engine == Engine::Postgres {
        let owner = "SELECT set_config('role', coalesce(nullif(current_setting('goldens.owner', true), ''), 'none'), false)";
        connection.query(owner, &[]).await?;
    }
    for statement in script::parse(engine, text)?.statements {
        let outcome = match engine {
            // Dynamic SQL is several statements.
            Engine::Mariadb | Engine::Mysql => connection.batch(&statement.sql).await,
            Engine::Postgres | Engine::Sqlite => connection.execute(&statement.sql, &[]).await.map(drop),
        };
        outcome.with_context(|| statement.sql.clone())?;
    }
    if engine == Engine::Postgres {
        connection.execute("RESET ROLE", &[]).await?;
    }
    Ok(())
}

/// A database on which steps are run.
pub struct Stand {
    pub(crate) database: Arc<dyn Database>,
    /// For scripts of the owner, and to check rows.
    pub(crate) connection: Connection,
    pub(crate) dsn: String,
    pub(crate) administrator_dsn: String,
    pub(crate) engine: Engine,
    pub(crate) version: u64,
    pub(crate) subscribers: Subscribers,
}

impl Stand {
    /// How the application reaches the database: it owns nothing, and only reads and writes rows.
    #[must_use]
    pub fn application_dsn(&self) -> String {
        grants::as_user(&self.administrator_dsn, APPLICATION)
    }

    /// A connection of the application.
    ///
    /// # Errors
    ///
    /// When the database cannot be reached.
    pub async fn application(&self) -> Result<Connection> {
        Ok(plain::connect(self.engine, &self.application_dsn()).await?)
    }

    /// A connection of the role that owns the tables.
    pub(crate) async fn owner(&self) -> Result<Connection> {
        Ok(plain::connect(self.engine, &grants::as_user(&self.administrator_dsn, OWNER)).await?)
    }

    /// A connection of the agent's role, for statements of a step that are run without the adapter.
    ///
    /// # Errors
    ///
    /// When the database cannot be reached.
    pub async fn agent(&self) -> Result<Connection> {
        Ok(plain::connect_confined(self.engine, &self.dsn).await?)
    }

    /// Runs statements as an administrator: to set the database up, or to inject a fault.
    pub(crate) async fn administer(&self, sql: &str) -> Result<()> {
        let administrator = plain::connect(self.engine, &self.administrator_dsn).await?;
        administrator.batch(sql).await.with_context(|| sql.to_owned())
    }

    /// Runs the part of a golden before its change.
    pub(crate) async fn prepare(&self, before: &str) -> Result<()> {
        for statement in before.lines().filter_map(|line| line.strip_prefix(ADMINISTRATOR)) {
            self.administer(statement).await?;
        }
        run_script(&self.connection, self.engine, before).await
    }

    /// As its agent sees it.
    #[must_use]
    pub fn database(&self) -> &dyn Database {
        &*self.database
    }

    /// The same, to give away.
    #[must_use]
    pub fn shared(&self) -> Arc<dyn Database> {
        Arc::clone(&self.database)
    }

    /// What the planner learns from it.
    pub(crate) async fn reading(&self, Target { engine, version }: Target) -> Result<Reading> {
        let (schema, facts) = self.database.schema_with_facts().await?;
        Ok(Reading { engine, version, schema, facts, recordings: Vec::new() })
    }

    /// Makes the ledger.
    ///
    /// # Errors
    ///
    /// As the database says.
    pub async fn claim(&self) -> Result<()> {
        let owner = Owner { cluster_id: "solo".to_owned(), node_id: None, node_name: "golden".to_owned() };
        self.database.claim(&owner).await?;
        Ok(())
    }

    /// From now on, scripts are run as the agent's role: what they make is the agent's.
    pub(crate) async fn as_agent(&self) -> Result<()> {
        if self.dsn.contains("user=lockstep") {
            self.connection.batch("SET goldens.owner = 'lockstep'; SET search_path = public").await?;
        }
        Ok(())
    }

    pub(crate) fn quote(&self, name: &str) -> String {
        match self.engine {
            Engine::Sqlite | Engine::Postgres => name::quote(name),
            Engine::Mariadb | Engine::Mysql => format!("`{}`", name.replace('`', "``")),
        }
    }

    fn as_text(&self, column: &Column) -> String {
        let name = self.quote(&column.name);
        match self.engine {
            Engine::Sqlite | Engine::Postgres => format!("CAST({name} AS text)"),
            Engine::Mariadb | Engine::Mysql if column.data_type == "point" => format!("HEX(ST_AsBinary({name}))"),
            // Texts of bytes that are none would all look the same.
            Engine::Mariadb | Engine::Mysql => format!("HEX(CAST({name} AS char))"),
        }
    }

    pub(crate) async fn look(&self) -> Result<(Schema, Rows)> {
        let schema = self.database.schema().await?;
        let mut rows = Rows::new();
        // What a virtual table keeps is its module's affair.
        for (key, table) in schema.tables.iter().filter(|(_, table)| !table.columns.is_empty()) {
            let mut columns: Vec<&Column> = table.columns.iter().collect();
            columns.sort_unstable_by_key(|column| &column.name);
            let text: Vec<String> = columns.iter().map(|column| self.as_text(column)).collect();
            // PostgreSQL's keys are names as statements write them.
            let from = if self.engine == Engine::Postgres { key.clone() } else { self.quote(key) };
            let found = self.connection.query(&format!("SELECT {} FROM {from}", text.join(", ")), &[]).await?;
            let line = |row: Vec<Value>| {
                columns
                    .iter()
                    .zip(row)
                    .map(|(column, value)| format!("{}={value:?}", column.name))
                    .collect::<Vec<_>>()
                    .join(" ")
            };
            rows.insert(key.clone(), found.into_iter().map(line).collect());
        }
        if self.engine == Engine::Postgres {
            for (key, sql) in [("rights", RIGHTS), ("owners", OWNERS), ("comments", COMMENTS)] {
                let found = self.connection.query(sql, &[]).await?;
                rows.insert(key.to_owned(), found.into_iter().map(|row| format!("{row:?}")).collect());
            }
        }
        Ok((schema, rows))
    }

    /// What was seen after each step.
    pub(crate) async fn forward(&mut self, plan: &Plan) -> Result<Vec<(Schema, Rows)>> {
        let mut seen = Vec::new();
        for step in &plan.change.steps {
            let database = &self.database;
            let is_free = |step: Step| async move {
                let obstacles = database.preflight(&step, &Limits::default()).await;
                ensure!(obstacles.is_empty(), "before `{}`: {obstacles:?}", step.name);
                Ok(())
            };
            check_before(step, is_free).await?;
            self.execute(&step.name, &step.forward).await.with_context(|| format!("`{}`", step.name))?;
            seen.push(self.look().await?);
        }
        Ok(seen)
    }

    /// Each revert leaves the schema that was there before its step.
    pub(crate) async fn back(
        &mut self,
        plan: &Plan,
        before: &(Schema, Rows),
        seen: &[(Schema, Rows)],
    ) -> Result<()> {
        let rollback = self.rollback(&plan.change.steps);
        for (index, step) in plan.change.steps.iter().enumerate().rev() {
            self.revert(step, &rollback).await?;
            let wanted = if index == 0 { before } else { &seen[index - 1] };
            let differences = self.database.schema().await?.diff(&wanted.0);
            ensure!(differences.is_empty(), "after the revert of `{}`: {differences:#?}", step.name);
        }
        Ok(())
    }

    /// As an agent would order it now.
    #[must_use]
    pub fn rollback(&self, steps: &[Step]) -> Rollback {
        Rollback::of(self.database.engine(), ChangeId(self.version), steps)
    }

    /// Reverts a step as the rollback does, as the next version.
    ///
    /// # Errors
    ///
    /// As the database says.
    pub async fn revert(&mut self, step: &Step, rollback: &Rollback) -> Result<()> {
        self.version += 1;
        self.resume_revert(step, rollback).await
    }

    /// Goes on after [`Stand::revert`] was interrupted.
    ///
    /// # Errors
    ///
    /// As the database says.
    pub async fn resume_revert(&self, step: &Step, rollback: &Rollback) -> Result<()> {
        let plain = KeepingRevert { action: step.revert.clone().unwrap_or(Action::Nothing), substeps: Vec::new() };
        let KeepingRevert { action, substeps } = rollback.reverts.get(&step.name).unwrap_or(&plain);
        let reverted = self.run_substeps(&step.name, action, substeps, Kind::Forward).await;
        reverted.with_context(|| format!("the revert of `{}`", step.name))
    }

    /// Does what a step says, as the next version.
    ///
    /// # Errors
    ///
    /// As the database says.
    pub async fn execute(&mut self, step_name: &str, action: &Action) -> Result<()> {
        self.version += 1;
        self.run_job(step_name, action, Kind::Forward).await
    }

    /// Executes or reverts the newest version.
    pub(crate) async fn run_job(&self, step_name: &str, action: &Action, kind: Kind) -> Result<()> {
        self.run_substeps(step_name, action, &[], kind).await
    }

    async fn run_substeps(
        &self,
        step_name: &str,
        action: &Action,
        substeps: &[Substep],
        kind: Kind,
    ) -> Result<()> {
        let mut action = action.clone();
        if let Action::Backfill(backfill) = &mut action {
            // Each batch has to get on with what the others did.
            backfill.batch_rows_max = 1;
        }
        let job = Job {
            version: Version(self.version),
            base: Version::BASELINE,
            hash: format!("hash-{}", self.version),
            step_name: step_name.to_owned(),
            action,
            fence: Fence(self.version),
            kind,
            targets: vec![],
            part: None,
            substeps: substeps.to_vec(),
            subscribers: self.subscribers,
            as_written: None,
            scope: Default::default(),
            patience: Patience::default(),
        };
        let (progress, _) = watch::channel(Progress::default());
        self.database.execute(&job, &progress, &Control::default()).await?;
        Ok(())
    }
}

/// Rehearses the goldens of these names, or those that `LOCKSTEP_GOLDEN` picks.
///
/// # Panics
///
/// When a named golden is missing or has no plan, or a rehearsal finds something that is not known.
pub async fn rehearse_all(target: Target, names: &[&str]) {
    let mut missing = BTreeSet::from_iter(names.iter().copied());
    let is_wanted = |golden: &Golden, _: &Plan| missing.remove(golden.name.as_str()) || picked().is_some();
    each_golden(target, is_wanted, Golden::rehearse).await;
    assert!(missing.is_empty() || picked().is_some(), "missing, refused or blocked: {missing:?}");
}

/// What a step changes outside of its scope would count as drift.
fn stays_in_scope<'a>(plan: &Plan, before: &Schema, after_steps: impl Iterator<Item = &'a Schema>) -> Result<()> {
    let (scope, before) = (Scope::of(plan.change.footprint.as_ref()), before.hashed());
    let changed = after_steps.flat_map(|schema| schema.hashed().delta_from(&before).into_keys());
    let outside: BTreeSet<String> = changed.filter(|name| !scope.owns(name)).collect();
    ensure!(outside.is_empty(), "changed outside of its footprint: {outside:?}; {scope:?}");
    Ok(())
}
