//! What a real application has on its tables: triggers that record every write and, on PostgreSQL, row policies and a publication.
//! They are attached to each golden before it is planned, and show what a change does to them.

use super::dialect::Dialect;
use super::form::Form;
use super::work::RunningRelease;
use crate::golden::{Golden, Stand};
use anyhow::{Context as _, Result, ensure};
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::{Engine, Schema};
use lockstep_database::plain::{Connection, Value};
use lockstep_planner::{Hazard, Plan};
use std::collections::{BTreeMap, BTreeSet};

/// The name of everything that is attached begins with it.
const PREFIX: &str = "witness_";

/// Gets a row whenever a trigger fires.
const LOG: &str = "witness_log";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Attachment {
    Triggers,
    Policies,
    Publication,
}

/// Goldens that cannot have an attachment.
const LEFT_OFF: &[(Engine, Attachment, &[&str])] = &[
    // Refused: a column is renamed in a copy of its table, for which the triggers would fire again.
    (
        Engine::Sqlite,
        Attachment::Triggers,
        &[
            "hostile_names",
            "rename_column",
            "rename_column_cascade",
            "rename_column_counted",
            "rename_column_default",
            "rename_column_referenced",
        ],
    ),
    // The partition would have its own triggers and those of its table, as with the plain statement.
    (Engine::Postgres, Attachment::Triggers, &["partition_attach"]),
    // Blocked: the publication needs the key.
    (Engine::Postgres, Attachment::Publication, &["drop_column_of_key"]),
];

/// The statements that attach everything to the tables of a golden.
pub(super) fn script(engine: Engine, golden: &str, schema: &Schema) -> String {
    let has = |wanted: Attachment| {
        let is_listed = |(on, attachment, goldens): &(Engine, Attachment, &[&str])| {
            (*on, *attachment) == (engine, wanted) && goldens.contains(&golden)
        };
        !LEFT_OFF.iter().any(is_listed)
    };
    let mut statements = vec![format!("CREATE TABLE {LOG} (written varchar(200))")];
    if engine == Engine::Postgres {
        statements.extend([
            format!(
                "CREATE FUNCTION {PREFIX}note() RETURNS trigger LANGUAGE plpgsql AS \
                 $$ BEGIN INSERT INTO public.{LOG} (written) VALUES (TG_ARGV[0]); RETURN NULL; END $$"
            ),
            format!("CREATE PUBLICATION {PREFIX}writes"),
            format!("CREATE PUBLICATION {PREFIX}inserts WITH (publish = 'insert')"),
        ]);
    }
    // A partition gets what its table has. Virtual tables can have nothing.
    let is_plain = |table: &Table| !table.is_partition() && !table.options.contains_key("definition");
    for (number, (name, table)) in schema.tables.iter().filter(|(_, table)| is_plain(table)).enumerate() {
        if has(Attachment::Triggers) {
            statements.extend(triggers(engine, number, name));
        }
        if engine == Engine::Postgres && has(Attachment::Policies) {
            statements.extend(policies(name));
        }
        if engine == Engine::Postgres && has(Attachment::Publication) {
            statements.extend(publish(name, table));
        }
    }
    statements.join(";\n")
}

fn triggers(engine: Engine, number: usize, table: &str) -> Vec<String> {
    let (relation, text) = (Dialect(engine).relation(table), table.replace('\'', "''"));
    let on = |event: &str| {
        let insert = format!("INSERT INTO {LOG} (written) VALUES ('{text}')");
        let body = match engine {
            Engine::Postgres => format!("EXECUTE FUNCTION {PREFIX}note('{text}')"),
            Engine::Sqlite => format!("BEGIN {insert}; END"),
            Engine::Mariadb | Engine::Mysql => insert,
        };
        format!("CREATE TRIGGER {PREFIX}{event}_{number} AFTER {event} ON {relation} FOR EACH ROW {body}")
    };
    ["insert", "update", "delete"].map(on).to_vec()
}

/// Only sessions that name the tenant get at the rows.
fn policies(table: &str) -> [String; 3] {
    let is_tenant = "current_setting('shop.tenant', true) = 'ours'";
    [
        format!("ALTER TABLE {table} ENABLE ROW LEVEL SECURITY"),
        format!("CREATE POLICY {PREFIX}all ON {table} USING (true)"),
        format!("CREATE POLICY {PREFIX}tenant ON {table} AS RESTRICTIVE USING ({is_tenant})"),
    ]
}

/// The server refuses to update a published table without a key, and to publish an unlogged one.
fn publish(name: &str, table: &Table) -> Option<String> {
    let has_key = table
        .constraints
        .values()
        .any(|one| one.kind == ConstraintKind::PrimaryKey && !one.definition.contains("DEFERRABLE"));
    let what = if has_key { "writes" } else { "inserts" };
    let is_logged = !table.options.contains_key("persistence");
    is_logged.then(|| format!("ALTER PUBLICATION {PREFIX}{what} ADD TABLE ONLY {name}"))
}

/// The schema as releases know it: they never write the log themselves.
pub(super) fn without_log(mut schema: Schema) -> Schema {
    schema.tables.retain(|name, _| !name.ends_with(LOG));
    schema
}

/// Where SQLite has no plain statement for a change, a golden rebuilds the table instead. That loses triggers which the change must keep.
pub(super) fn put_back(golden: &Golden, before: &Schema, after: &mut Schema) {
    if golden.part("plain").is_none() || golden.change().contains("DROP TABLE") {
        return;
    }
    for (name, table) in &mut after.tables {
        let triggers = before.tables.get(name).into_iter().flat_map(|table| table.triggers.clone());
        table.triggers.extend(triggers.filter(|(trigger, _)| trigger.starts_with(PREFIX)));
    }
}

/// What is attached to the tables of a golden, and what it must show.
#[derive(Clone, Debug)]
pub(super) struct Witness {
    pub(super) script: String,
    /// Tables that keep their triggers under the plain change, by their meaning.
    counted: BTreeSet<String>,
    /// The same for policies.
    guarded: BTreeSet<String>,
    /// Those of `counted` that the golden's own triggers update.
    rewritten: BTreeSet<String>,
    /// True: the plan warns that its steps fire the triggers, or runs a statement that it does not read.
    pub(super) is_fired_by_steps: bool,
    /// What the plain change gives.
    after: Schema,
    published: Vec<Vec<Value>>,
}

impl Witness {
    /// `plain` is the database on which the plain change gave `after`.
    pub(super) async fn new(
        script: String,
        golden: &Golden,
        plan: &Plan,
        (old, new): (&Form, &Form),
        plain: &Stand,
        after: Schema,
    ) -> Result<Self> {
        let keep = |is_kept: &dyn Fn(&String) -> bool| {
            let stay = new.tables.iter().filter(|(meaning, _)| old.tables.contains_key(*meaning));
            stay.filter(|(_, table)| is_kept(&table.name)).map(|(meaning, _)| meaning.clone()).collect()
        };
        let has_triggers = |name: &String| after.tables[name].triggers.keys().any(|one| one.starts_with(PREFIX));
        let has_policies = |name: &String| {
            let options = &after.tables[name].options;
            options.contains_key("row security") && options.contains_key(&format!("policy {PREFIX}tenant"))
        };
        let mut hazards = plan.statements.iter().flat_map(|statement| &statement.hazards);
        let names_witness = |hazard: &Hazard| match hazard {
            Hazard::BackfillFiresTrigger { trigger }
            | Hazard::CopyFiresTrigger { trigger, .. }
            | Hazard::WriteFiresTrigger { trigger, .. } => trigger.contains(PREFIX),
            _ => false,
        };
        let is_fired_by_steps = hazards.any(names_witness) || golden.change().contains("-- lockstep: opaque");
        let is_updated = |name: &String| {
            let in_trigger = |text: &str| {
                text.split("CREATE TRIGGER").skip(1).any(|rest| rest.contains(&format!("UPDATE {name} SET")))
            };
            in_trigger(&golden.before) || in_trigger(golden.change())
        };
        let (counted, guarded, rewritten) = (keep(&has_triggers), keep(&has_policies), keep(&is_updated));
        Ok(Self {
            script,
            counted,
            guarded,
            rewritten,
            is_fired_by_steps,
            after,
            published: published(plain).await?,
        })
    }

    /// Each write of a release has fired a trigger exactly once, or with `may_be_more` at least once. Starts a new count.
    pub(super) async fn count(
        &self,
        connection: &Connection,
        writes: &mut BTreeMap<String, i64>,
        may_be_more: bool,
    ) -> Result<()> {
        let rows = connection.query(&format!("SELECT written, count(*) FROM {LOG} GROUP BY written"), &[]).await?;
        for table in &self.counted {
            let row = rows.iter().find(|row| row[0].as_text() == Some(table));
            let fired = row.map_or(Some(0), |row| row[1].as_integer()).context("a count")?;
            let written = writes.insert(table.clone(), fired).unwrap_or(0);
            let may_be_more = may_be_more || self.rewritten.contains(table);
            ensure!(
                fired == written || may_be_more && fired > written,
                "the triggers of {table} fired {fired} times for {written} writes"
            );
        }
        Ok(())
    }

    /// The same release sees no row as another tenant, under whichever name it knows a table.
    pub(super) async fn hides_rows(&self, release: &RunningRelease) -> Result<()> {
        let tables = release.form.tables.iter().filter(|(meaning, _)| self.guarded.contains(*meaning));
        let selects: Vec<String> = tables.map(|(_, table)| format!("SELECT 1 FROM {}", table.name)).collect();
        if selects.is_empty() {
            return Ok(());
        }
        let sql = selects.join(" UNION ALL ");
        release.connection.batch("BEGIN; SET LOCAL shop.tenant = 'theirs'").await?;
        let rows = release.connection.query(&sql, &[]).await?;
        ensure!(rows.is_empty(), "another tenant of the {} release sees rows: {sql}", release.name);
        Ok(release.connection.batch("ROLLBACK").await?)
    }

    /// In the end, everything is attached as after the plain change.
    pub(super) async fn is_kept(&self, stand: &Stand) -> Result<()> {
        let mut differences = without_log(stand.database.schema().await?).diff(&self.after);
        differences.retain(|line| line.contains(PREFIX));
        ensure!(differences.is_empty(), "the plain change gives something else: {differences:#?}");
        let published = published(stand).await?;
        ensure!(
            published == self.published,
            "published are {published:?}, by the plain change {:?}",
            self.published
        );
        Ok(())
    }
}

async fn published(stand: &Stand) -> Result<Vec<Vec<Value>>> {
    if stand.engine != Engine::Postgres {
        return Ok(Vec::new());
    }
    let sql =
        "SELECT pubname::text, schemaname::text, tablename::text FROM pg_publication_tables ORDER BY 1, 2, 3";
    Ok(stand.connection.query(sql, &[]).await?)
}
