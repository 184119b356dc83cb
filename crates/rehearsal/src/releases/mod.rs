//! Tries the releases that may run after each step of an upgrade, on the way forward and on the way back.
//!
//! A server of MariaDB or MySQL holds one copy at a time. So a copy and its twins are asked in turn, and their answers recorded.
//!
//! Deliberately absent: the planner's rules, and what the plan announces. This finds every difference; the caller knows which were named.

mod answer;
mod application;
mod as_written;
mod catalog;
mod default;
mod definition;
mod dependents;
mod judge;
mod lasting;
mod probe;
mod redefined;
mod route;
mod rows;
pub(crate) mod seed;
mod twin;
mod value;
mod visits;
mod writer;

pub(crate) use answer::rejection;
pub(crate) use as_written::{inspect, untried};
pub(crate) use catalog::Catalog;
pub(crate) use definition::{bare, loose_words};

use crate::Impossible;
use crate::stage::Stage;
use definition::{references, words};
use dependents::{Objects, changed_parents};
use lockstep_core::comparison::{self, Comparison};
use lockstep_core::facts::Facts;
use lockstep_core::rehearsal::Change;
use lockstep_core::schema::{Column, Table};
use lockstep_core::text::DETAILS;
use lockstep_core::{Engine, Schema};
use lockstep_database::Database;
use route::Route;
use rows::takes_numbers;
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::{Instant, timeout_at};
use twin::Record;
use visits::Visits;

/// Through these extensions a trigger can reach other machines, which must not hear of generated rows.
pub(crate) const NETWORK_EXTENSIONS: [&str; 8] =
    ["aws_lambda", "aws_s3", "dblink", "http", "pg_amqp", "pg_curl", "pg_net", "plproxy"];

const OUT_OF_TIME: &str = "the rehearsal reached its time limit";

/// An upgrade, and the catalogs before and after its plain files.
pub(crate) struct Upgrade<'a> {
    engine: Engine,
    change: &'a Change,
    catalogs: &'a [Catalog; 2],
    /// The words of the files, and of the definitions that they change.
    words: BTreeSet<String>,
    /// The tables that a step, a view or a data statement names, or whose definition the files change.
    touched: BTreeSet<&'a String>,
    /// The other tables whose keys or triggers use those.
    dependents: BTreeSet<&'a str>,
    /// By table, the columns that a foreign key of either release refers to.
    referred: BTreeMap<&'a str, BTreeSet<String>>,
    /// An extension that keeps rows from being written.
    network_extension: Option<&'static str>,
}

/// An upgrade as one release sees it.
#[derive(Clone, Copy)]
struct ReleaseView<'a> {
    upgrade: &'a Upgrade<'a>,
    name: comparison::Release,
}

impl<'a> Upgrade<'a> {
    pub(crate) fn new(engine: Engine, change: &'a Change, catalogs: &'a [Catalog; 2]) -> Self {
        let [old, new] = catalogs.each_ref().map(|catalog| &catalog.schema);
        let changed = old.differences(new);
        let definitions =
            changed.iter().flat_map(|one| one.found.iter().chain(&one.expected).chain([&one.object]));
        let is_data = |words: &BTreeSet<String>| {
            words.contains("view") || !["create", "alter"].iter().any(|word| words.contains(*word))
        };
        let data_words =
            BTreeSet::from_iter(change.statements.iter().map(|sql| words(engine, sql)).filter(is_data).flatten());
        let is_changed = |name: &&String| {
            old.tables.get(*name) != new.tables.get(*name) || data_words.contains(&bare(engine, name))
        };
        let targets = change.steps.iter().flat_map(|step| &step.targets);
        let touched =
            BTreeSet::from_iter(old.tables.keys().chain(new.tables.keys()).filter(is_changed).chain(targets));
        let names = BTreeSet::from_iter(touched.iter().map(|table| bare(engine, table)));
        let parents = changed_parents(engine, [old, new], &change.steps);
        let dependents =
            [old, new].into_iter().flat_map(|schema| Objects::of(engine, schema).dependents(&names, &parents));
        let dependents = dependents.filter(|table| !touched.contains(table)).map(String::as_str).collect();

        let mut referred = BTreeMap::<_, BTreeSet<_>>::new();
        for schema in [old, new] {
            for key in schema.tables.values().flat_map(|table| references(engine, schema, table)) {
                referred.entry(key.parent).or_default().extend(key.parent_columns);
            }
        }

        let has_triggers =
            [old, new].iter().flat_map(|schema| schema.tables.values()).any(|table| !table.triggers.is_empty());
        let extensions = [old, new].into_iter().filter_map(|schema| schema.objects.get("extension"));
        let is_installed = |name: &&str| extensions.clone().any(|installed| installed.contains_key(*name));
        Self {
            engine,
            change,
            catalogs,
            words: change.statements.iter().chain(definitions).flat_map(|text| words(engine, text)).collect(),
            touched,
            dependents,
            referred,
            network_extension: NETWORK_EXTENSIONS.into_iter().find(is_installed).filter(|_| has_triggers),
        }
    }

    /// True when the files number the rows of an existing table. An insert during the preparation takes one of those numbers, even if
    /// it is rolled back.
    fn numbers_rows(&self) -> bool {
        let new = self.new_release();
        new.touched_tables().any(|name| {
            let is_added = |column: &&Column| {
                new.counterpart(name).is_some_and(|old| old.columns.iter().all(|own| own.name != column.name))
            };
            new.schema().tables[name]
                .columns
                .iter()
                .filter(is_added)
                .any(|column| takes_numbers(self.engine, column))
        })
    }

    fn old(&self) -> ReleaseView<'_> {
        ReleaseView { upgrade: self, name: comparison::Release::Old }
    }

    fn new_release(&self) -> ReleaseView<'_> {
        self.old().other()
    }
}

impl<'a> ReleaseView<'a> {
    fn other(self) -> Self {
        Self { name: if self.is_old() { comparison::Release::New } else { comparison::Release::Old }, ..self }
    }

    fn is_old(self) -> bool {
        self.name == comparison::Release::Old
    }

    /// Its position in a pair of the old and the new release.
    fn index(self) -> usize {
        usize::from(!self.is_old())
    }

    fn engine(self) -> Engine {
        self.upgrade.engine
    }

    fn catalog(self) -> &'a Catalog {
        &self.upgrade.catalogs[self.index()]
    }

    fn schema(self) -> &'a Schema {
        &self.catalog().schema
    }

    fn facts(self) -> &'a Facts {
        &self.catalog().facts
    }

    fn files(self) -> &'a [String] {
        &self.upgrade.change.statements
    }

    /// True when the files, or a definition that they change, have this name.
    fn names(self, name: &str) -> bool {
        self.upgrade.words.contains(&name.to_lowercase())
    }

    /// With their dependents. A partition is tried through its table.
    fn touched_tables(self) -> impl Iterator<Item = &'a String> {
        let is_partition = move |name: &String| {
            [self, self.other()]
                .iter()
                .any(|release| release.schema().tables.get(name).is_some_and(Table::is_partition))
        };
        let Upgrade { touched, dependents, .. } = self.upgrade;
        let is_touched = |name: &&String| touched.contains(name) || dependents.contains(name.as_str());
        self.schema().tables.keys().filter(is_touched).filter(move |name| !is_partition(name))
    }

    /// A table in the other release's schema. If that lacks the name, the files may have renamed it: then it has the same columns.
    fn counterpart_name(self, name: &str) -> Option<&'a str> {
        let (own, other) = (&self.schema().tables, &self.other().schema().tables);
        let columns = &own.get(name)?.columns;
        let is_renamed = |(name, table): &(&String, &Table)| {
            !own.contains_key(*name)
                && table.columns.iter().zip(columns).all(|(one, other)| one.name == other.name)
        };
        other.get_key_value(name).or_else(|| other.iter().find(is_renamed)).map(|(name, _)| name.as_str())
    }

    fn counterpart(self, name: &str) -> Option<&'a Table> {
        self.other().schema().tables.get(self.counterpart_name(name)?)
    }

    fn written_tables(self) -> impl Iterator<Item = &'a String> {
        self.touched_tables().filter(move |_| self.upgrade.network_extension.is_none())
    }

    /// The views that the files name, and those that read a touched table or another such view.
    fn views(self) -> Vec<&'a String> {
        self.views_over(self.touched_tables(), |view, _| self.names(&bare(self.engine(), view)))
    }

    /// The views that are picked by their name and query, and those that read one of these tables or another such view.
    fn views_over<'t>(
        self,
        tables: impl Iterator<Item = &'t String>,
        is_picked: impl Fn(&str, &str) -> bool,
    ) -> Vec<&'a String> {
        let engine = self.engine();
        let mut reached = BTreeSet::from_iter(tables.map(|table| bare(engine, table)));
        let (mut views, mut others) =
            (Vec::new(), Vec::from_iter(self.schema().objects.get("view").into_iter().flatten()));
        while let Some(at) = others
            .iter()
            .position(|(name, query)| is_picked(name, query) || !words(engine, query).is_disjoint(&reached))
        {
            let (name, _) = others.remove(at);
            reached.insert(bare(engine, name));
            views.push(name);
        }
        views
    }
}

/// Compares copies with their twins: after each step, and then with writes that stay until the end.
pub(crate) async fn compare(
    stage: &Stage,
    original: &dyn Database,
    upgrade: &Upgrade<'_>,
    meeting_point: usize,
    deadline: Instant,
) -> Result<Comparison, Impossible> {
    let route = Route::new(upgrade, meeting_point);
    let (record, mut comparison) =
        match within(deadline, after_each_step(stage, original, (upgrade, route), deadline)).await? {
            Ok(compared) => compared,
            Err(reason) => (
                None,
                Comparison {
                    not_tried: vec![format!("the old and the new release, because {reason}")],
                    ..Comparison::default()
                },
            ),
        };
    if let Some(record) = record {
        match within(deadline, lasting::compare(stage, (upgrade, route), &record, &mut comparison.not_tried))
            .await?
            .flatten()
        {
            Ok(differences) => comparison.differences.extend(differences),
            Err(reason) => {
                comparison.not_tried.push(format!("whether writes survive the upgrade, because {reason}"))
            }
        }
    }
    Ok(comparison)
}

/// The inner error says why there is no result.
async fn within<T>(
    deadline: Instant,
    work: impl Future<Output = Result<T, Impossible>>,
) -> Result<Result<T, String>, Impossible> {
    match timeout_at(deadline, work).await {
        Ok(Err(error @ Impossible::Interrupted(_))) => Err(error),
        Ok(outcome) => Ok(outcome.map_err(|error| error.to_string())),
        Err(_) => Ok(Err(OUT_OF_TIME.to_owned())),
    }
}

/// Also returns what the twins have shown, if a copy has reached the meeting point.
async fn after_each_step(
    stage: &Stage,
    original: &dyn Database,
    (upgrade, route): (&Upgrade<'_>, Route<'_>),
    deadline: Instant,
) -> Result<(Option<Record>, Comparison), Impossible> {
    // The rest of the time is for the meeting point, and for a second twin.
    let visits_deadline = Instant::now() + deadline.saturating_duration_since(Instant::now()) / 3;
    let mut comparison = Comparison::default();
    if let Some(extension) = upgrade.network_extension {
        comparison.not_tried.push(format!(
            "any reads or writes, because triggers could send the test rows out through {extension}"
        ));
    }
    let mut record = twin::record(stage, upgrade).await?.unwrap_or_else(|reason| {
        comparison
            .not_tried
            .push(format!("any reads or writes, because {}", rejects_rows("the migration", &reason)));
        Record::default()
    });

    let visits =
        Visits::make(stage, original, (upgrade, route), &record, visits_deadline, &mut comparison).await?;
    if !visits.has_met() {
        return Ok((None, comparison));
    }
    let doubts = visits.differences(&record);
    record.repeat(stage, upgrade, &doubts).await?;
    comparison.differences.extend(visits.differences(&record));
    count(&record, &mut comparison);
    Ok((Some(record), comparison))
}

/// Why a test cannot be made. `reason` is the server's error.
fn rejects_rows(subject: impl std::fmt::Display, reason: &str) -> String {
    format!("{subject} rejects the rows that Lockstep generated for the test{DETAILS}{reason}")
}

fn count(record: &Record, comparison: &mut Comparison) {
    let scripts = record.old.iter().chain(&record.new);
    comparison.statements = scripts.map(|one| 1 + one.script.writes.len() as u32).sum();
    for (table, rejection) in &record.rejections {
        match rejection {
            None => comparison.tables += 1,
            Some(reason) => comparison.not_tried.push(format!(
                "table {table}, because Lockstep cannot generate a valid row for it{DETAILS}{reason}"
            )),
        }
    }
}
