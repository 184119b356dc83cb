//! Tries both releases at the meeting point of an upgrade, on the way forward and on the way back.
//!
//! A server of MariaDB or MySQL holds one copy at a time. So the twins are asked first, and their answers recorded.
//!
//! Deliberately absent: the planner's rules, and what the plan announces. This finds every difference; the caller knows which were named.

mod answer;
mod application;
mod catalog;
mod definition;
mod judge;
mod probe;
mod redefined;
mod rows;
pub(crate) mod seed;
mod twin;
mod value;

pub(crate) use answer::rejection;
pub(crate) use catalog::Catalog;

use crate::Impossible;
use crate::copy::Copy;
use crate::stage::Stage;
use application::Statements;
use definition::{bare, reads_server_state, words};
use judge::Judge;
use lockstep_core::comparison::{self, Comparison, Difference};
use lockstep_core::facts::Facts;
use lockstep_core::rehearsal::Change;
use lockstep_core::schema::Table;
use lockstep_core::step::{Action, Step};
use lockstep_core::{Engine, Schema};
use lockstep_database::{Database, Error};
use std::collections::BTreeSet;
use twin::{Answers, Record, Recorded};

/// Through these extensions a trigger can reach other machines, which must not hear of generated rows.
const NETWORK_EXTENSIONS: [&str; 8] =
    ["aws_lambda", "aws_s3", "dblink", "http", "pg_amqp", "pg_curl", "pg_net", "plproxy"];

/// An upgrade, and the catalogs before and after its plain files.
pub(crate) struct Upgrade<'a> {
    engine: Engine,
    change: &'a Change,
    catalogs: &'a [Catalog; 2],
    /// The words of the files, and of the definitions that they change.
    words: BTreeSet<String>,
    /// The tables that a step, a view or a data statement names, or whose definition the files change.
    touched: BTreeSet<&'a String>,
    /// An extension that keeps rows from being written.
    network_extension: Option<&'static str>,
}

/// An upgrade as one release sees it.
#[derive(Clone, Copy)]
struct Release<'a> {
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

        let has_triggers =
            [old, new].iter().flat_map(|schema| schema.tables.values()).any(|table| !table.triggers.is_empty());
        let extensions = [old, new].into_iter().filter_map(|schema| schema.objects.get("extension"));
        let is_installed = |name: &&str| extensions.clone().any(|installed| installed.contains_key(*name));
        Self {
            engine,
            change,
            catalogs,
            words: change.statements.iter().chain(definitions).flat_map(|text| words(engine, text)).collect(),
            touched: old.tables.keys().chain(new.tables.keys()).filter(is_changed).chain(targets).collect(),
            network_extension: NETWORK_EXTENSIONS.into_iter().find(is_installed).filter(|_| has_triggers),
        }
    }

    fn old(&self) -> Release<'_> {
        Release { upgrade: self, name: comparison::Release::Old }
    }

    fn new_release(&self) -> Release<'_> {
        self.old().other()
    }
}

impl<'a> Release<'a> {
    fn other(self) -> Self {
        let is_old = self.name == comparison::Release::Old;
        Self { name: if is_old { comparison::Release::New } else { comparison::Release::Old }, ..self }
    }

    fn engine(self) -> Engine {
        self.upgrade.engine
    }

    fn catalog(self) -> &'a Catalog {
        &self.upgrade.catalogs[usize::from(self.name == comparison::Release::New)]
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

    /// A partition is tried through its table.
    fn touched_tables(self) -> impl Iterator<Item = &'a String> {
        let is_partition = move |name: &String| {
            [self, self.other()]
                .iter()
                .any(|release| release.schema().tables.get(name).is_some_and(Table::is_partition))
        };
        self.schema().tables.keys().filter(move |name| self.upgrade.touched.contains(name) && !is_partition(name))
    }

    /// A table in the other release's schema. If that lacks the name, the files may have renamed it: then it has the same columns.
    fn counterpart(self, name: &str) -> Option<&'a Table> {
        let (own, other) = (&self.schema().tables, &self.other().schema().tables);
        let begins_alike = |table: &&Table| {
            table.columns.iter().zip(&own[name].columns).all(|(one, other)| one.name == other.name)
        };
        let renamed = || {
            other.iter().filter(|(name, _)| !own.contains_key(*name)).map(|(_, table)| table).find(begins_alike)
        };
        other.get(name).or_else(renamed)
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

/// What a copy has shown at the meeting point.
struct Meeting {
    catalog: Catalog,
    /// In the order of the record's scripts.
    old: Vec<Answers>,
    new: Vec<Answers>,
    is_of_rollback: bool,
}

impl Meeting {
    async fn of(copy: &Copy, record: &Record, is_of_rollback: bool) -> Result<Self, Error> {
        let ask = async |scripts: &[Recorded]| {
            let mut answers = Vec::new();
            for Recorded { script, .. } in scripts {
                answers.push(script.send(copy.connection(), copy.database().engine()).await?);
            }
            Ok::<_, Error>(answers)
        };
        let (old, new) = (ask(&record.old).await?, ask(&record.new).await?);
        Ok(Self { catalog: Catalog::of(copy).await?, old, new, is_of_rollback })
    }

    fn differing_answers(&self, upgrade: &Upgrade<'_>, record: &Record) -> Vec<Difference> {
        let releases = [
            (upgrade.old(), &record.old, &record.new, &self.old),
            (upgrade.new_release(), &record.new, &record.old, &self.new),
        ];
        let mut differences = Vec::new();
        for (release, own, others, found) in releases {
            let judges = Vec::from_iter(own.iter().zip(found).map(|(twins, found)| {
                let other = others.iter().find(|other| other.script.relation == twins.script.relation);
                Judge { release, twins, other, found, catalog: &self.catalog }
            }));
            // One twin cannot tell a clock's values from a difference. The views are then compared, so that a second twin is asked.
            let skewed = judges.iter().filter(|_| record.is_repeated).filter_map(Judge::table_with_other_rows);
            let skewed_views = release.views_over(skewed, |_, query| reads_server_state(release.engine(), query));
            differences.extend(judges.iter().flat_map(|judge| judge.differences(&skewed_views)));
        }
        differences
    }
}

/// Runs the first `meeting_point` steps on a copy with generated rows, and compares it with its twins.
pub(crate) async fn compare(
    stage: &mut Stage,
    original: &dyn Database,
    upgrade: &Upgrade<'_>,
    meeting_point: usize,
) -> Result<Comparison, Impossible> {
    let mut comparison = Comparison::default();
    if let Some(extension) = upgrade.network_extension {
        comparison.not_tried.push(format!("generated rows: triggers could send them out through {extension}"));
    }
    let mut record = twin::record(stage, upgrade).await?.unwrap_or_else(|reason| {
        comparison.not_tried.push(format!("generated rows: the files do not run beside them ({reason})"));
        Record::default()
    });

    let meetings = meet(stage, original, upgrade, meeting_point, &record, &mut comparison).await?;
    let doubts = Vec::from_iter(meetings.iter().flat_map(|meeting| meeting.differing_answers(upgrade, &record)));
    record.repeat(stage, upgrade, &doubts).await?;

    let [old, new] = upgrade.catalogs;
    for meeting in &meetings {
        let found = [meeting.catalog.differences(old, new), meeting.differing_answers(upgrade, &record)].concat();
        for difference in found {
            let is_same = |known: &Difference| {
                (known.release, known.effect, &known.statement)
                    == (difference.release, difference.effect, &difference.statement)
            };
            if !comparison.differences.iter().any(is_same) {
                comparison.differences.push(Difference { is_of_rollback: meeting.is_of_rollback, ..difference });
            }
        }
    }
    if !meetings.is_empty() {
        count(&record, &mut comparison);
    }
    Ok(comparison)
}

/// Forward to the meeting point, then on as far as there is a way back, and back to it.
async fn meet(
    stage: &mut Stage,
    original: &dyn Database,
    upgrade: &Upgrade<'_>,
    meeting_point: usize,
    record: &Record,
    comparison: &mut Comparison,
) -> Result<Vec<Meeting>, Impossible> {
    let steps = &upgrade.change.steps;
    let (prepare, finish) = steps.split_at(meeting_point.min(steps.len()));
    let mut copy = record.copy(stage).await?;
    let mut statements = Statements::find(original, &copy, upgrade, comparison).await?;
    for step in prepare {
        if let Err(reason) = execute(&mut copy, step, &step.forward).await? {
            comparison.not_tried.push(format!("both releases: {reason}"));
            return Ok(Vec::new());
        }
        comparison.differences.extend(statements.broken_by(&step.name, &copy).await?);
    }
    let mut meetings = vec![Meeting::of(&copy, record, false).await?];

    let reversible = Vec::from_iter(finish.iter().map_while(|step| Some((step, step.revert.as_ref()?))));
    if reversible.iter().all(|(step, _)| step.forward == Action::Nothing) {
        return Ok(meetings);
    }
    let forward = reversible.iter().map(|(step, _)| (*step, &step.forward));
    for (step, action) in Vec::from_iter(forward.chain(reversible.iter().rev().copied())) {
        if let Err(reason) = execute(&mut copy, step, action).await? {
            comparison.not_tried.push(format!("both releases during a rollback: {reason}"));
            return Ok(meetings);
        }
    }
    let broken = statements.broken_by(&finish[0].name, &copy).await?;
    comparison.differences.extend(broken.into_iter().map(|one| Difference { is_of_rollback: true, ..one }));
    meetings.push(Meeting::of(&copy, record, true).await?);
    Ok(meetings)
}

/// The step has worked on an empty copy. Generated rows need not be rows that it is meant for.
async fn execute(copy: &mut Copy, step: &Step, action: &Action) -> Result<Result<(), String>, Impossible> {
    let reason = match copy.execute(step, action).await {
        Ok(Ok(_)) => return Ok(Ok(())),
        Ok(Err(reason)) => reason,
        Err(error @ Impossible::Interrupted(_)) => return Err(error),
        Err(error) => error.to_string(),
    };
    Ok(Err(format!("step `{}` does not take the generated rows ({reason})", step.name)))
}

fn count(record: &Record, comparison: &mut Comparison) {
    let scripts = record.old.iter().chain(&record.new);
    comparison.statements = scripts.map(|one| 1 + one.script.writes.len() as u32).sum();
    for (table, rejection) in &record.rejections {
        match rejection {
            None => comparison.tables += 1,
            Some(reason) => {
                comparison.not_tried.push(format!("table {table}: no row could be generated ({reason})"))
            }
        }
    }
}
