//! Both releases commit writes after each step. In the end, the tables must be those of a twin that got the old release's writes, then the
//! files, and then the new release's writes.
//!
//! The twin comes after the copy, and gets only the writes that the copy has accepted. The visits judge those that it rejects.

use super::answer::{self, Answer, Rows, contrast, differing_columns, row_count, subtract, without_columns};
use super::definition::references;
use super::route::{Move, Route};
use super::rows::{row_number, takes_numbers};
use super::twin::{Record, Script, run_files};
use super::writer::Writer;
use super::{ReleaseView, Upgrade, redefined};
use crate::Impossible;
use crate::stage::Stage;
use lockstep_core::comparison::{Difference, Effect};
use lockstep_core::step::{Action, Step};
use lockstep_database::Error;
use lockstep_database::plain::Connection;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// After this time, a clock of any column shows another value.
const CLOCK_TICK: Duration = Duration::from_secs(1);

/// Which releases write, and on which way.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Traffic {
    /// Both, also while the preparation and the finish are rolled back and repeated.
    Full,
    /// Only the new one, and only forward. A step or a revert may rightly wait for an operator because of the other writes.
    Reduced,
}

/// The committed writes of each release, in order.
struct Writes {
    old: Vec<String>,
    new: Vec<String>,
}

/// The new release's tables in a twin.
struct Twin {
    after_files: Vec<Answer>,
    in_the_end: Vec<Answer>,
    finished_at: Instant,
}

/// What a table holds in the twins and in the copy.
struct Compared<'a> {
    script: &'a Script,
    /// Of the twin before and after the new release's writes, and of the copy.
    rows: [&'a Rows; 3],
    /// The columns on which the twins disagree.
    unstable: BTreeSet<usize>,
}

/// By table, the numbers that stand for other rows than in the twin.
type Displaced<'a> = BTreeMap<&'a str, BTreeSet<String>>;

/// The inner error says why nothing was compared.
pub(super) async fn compare(
    stage: &Stage,
    (upgrade, route): (&Upgrade<'_>, Route<'_>),
    record: &Record,
    not_tried: &mut Vec<String>,
) -> Result<Result<Vec<Difference>, String>, Impossible> {
    let mut moves = route.through(&[route.end, 0]).into_iter();
    if upgrade.network_extension.is_some() || !moves.any(|one| one.may_change_rows(upgrade.engine)) {
        return Ok(Ok(Vec::new()));
    }
    let tables = record.new.iter().map(|recorded| &recorded.script).filter(|script| !script.writes.is_empty());
    let trial = Trial { upgrade, route, record, tables: tables.collect(), migrates_late_rows: false };
    let reason = match upgrade.numbers_rows() {
        true => "test rows would take the numbers that the migration assigns".to_owned(),
        false => match trial.run(stage, Traffic::Full).await? {
            Ok(differences) => return Ok(Ok([differences, trial.of_late_rows(stage, not_tried).await?].concat())),
            Err(reason) => reason,
        },
    };
    let reduced = trial.run(stage, Traffic::Reduced).await?;
    not_tried.extend(
        reduced.is_ok().then(|| format!("whether the old release's writes survive the upgrade, because {reason}")),
    );
    Ok(reduced)
}

struct Trial<'a> {
    upgrade: &'a Upgrade<'a>,
    route: Route<'a>,
    record: &'a Record,
    /// The new release's scripts for the tables that are compared.
    tables: Vec<&'a Script>,
    migrates_late_rows: bool,
}

impl Trial<'_> {
    async fn run(&self, stage: &Stage, traffic: Traffic) -> Result<Result<Vec<Difference>, String>, Impossible> {
        let (writes, found) = match self.write_on_copy(stage, traffic).await? {
            Ok(written) => written,
            Err(reason) => return Ok(Err(reason)),
        };
        Ok(self.against_twins(stage, &writes, &found).await?)
    }

    /// Only the old release writes, and its late rows are migrated. Each difference names the last step that does so.
    async fn of_late_rows(
        &self,
        stage: &Stage,
        not_tried: &mut Vec<String>,
    ) -> Result<Vec<Difference>, Impossible> {
        let steps = &self.upgrade.change.steps;
        let migrates = |step: &&Step| matches!(&step.forward, Action::Backfill(batches) if batches.is_work_list());
        let deployment = steps.iter().position(|step| step.follows_deployment);
        let Some((last, deployment)) = steps.iter().rfind(migrates).zip(deployment) else { return Ok(Vec::new()) };

        let (mut copy, mut writer) = (self.record.copy(stage).await?, Writer::new(self.record));
        let mut untried = |reason: String| {
            not_tried.push(format!("whether late rows are migrated, because {reason}"));
            Ok(Vec::new())
        };
        for next in self.route.through(&[self.route.end]) {
            if next.waits(&copy).await {
                return Ok(Vec::new());
            }
            if let Err(reason) = next.repeat(&mut copy).await? {
                return untried(reason);
            }
            if next.position <= deployment {
                writer.after(copy.connection(), self.upgrade.old(), &next.words(self.upgrade.engine)).await?;
            }
        }

        let ([old, new], found) = (writer.committed, self.read(copy.connection()).await?);
        drop(copy);
        let after_last = |difference| Difference { after_step: Some(last.name.clone()), ..difference };
        let trial = Trial { tables: self.tables.clone(), migrates_late_rows: true, ..*self };
        match trial.against_twins(stage, &Writes { old, new }, &found).await? {
            Ok(differences) => Ok(differences.into_iter().map(after_last).collect()),
            Err(reason) => untried(reason),
        }
    }

    /// `found` are the tables of a copy after these writes.
    async fn against_twins(
        &self,
        stage: &Stage,
        writes: &Writes,
        found: &[Answer],
    ) -> Result<Result<Vec<Difference>, String>, Error> {
        let mut twins: Vec<Twin> = Vec::new();
        // Values on which two twins disagree come from clocks or chance.
        while twins.is_empty() || (twins.len() == 1 && !self.differences(&twins, found).is_empty()) {
            let not_before = twins.first().map(|first| first.finished_at + CLOCK_TICK);
            match self.twin(stage, writes, not_before).await? {
                Ok(twin) => twins.push(twin),
                Err(reason) => return Ok(Err(super::rejects_rows("the migration", &reason))),
            }
        }
        Ok(Ok(self.differences(&twins, found)))
    }

    /// Returns the writes, and the tables in the end.
    async fn write_on_copy(
        &self,
        stage: &Stage,
        traffic: Traffic,
    ) -> Result<Result<(Writes, Vec<Answer>), String>, Impossible> {
        let Route { earliest, meeting_point, turn, end, .. } = self.route;
        let moves = match traffic {
            // A step that is repeated after a partial rollback may have its effect twice.
            Traffic::Full if earliest > 0 => self.route.through(&[turn, meeting_point, end]),
            Traffic::Full => self.route.through(&[meeting_point, 0, turn, meeting_point, end]),
            Traffic::Reduced => self.route.through(&[end]),
        };
        let last_revert = moves.iter().rposition(|one| one.is_revert);
        let last_preparation = moves.iter().rposition(|one| one.position < meeting_point);

        let mut copy = self.record.copy(stage).await?;
        let mut writer = Writer::new(self.record);
        if meeting_point == 0 {
            writer.meet(copy.connection(), self.upgrade.new_release()).await?;
        }
        for (at, &next) in moves.iter().enumerate() {
            if let Err(reason) = next.execute(&mut copy).await? {
                return Ok(Err(reason));
            }
            // A rollback of the preparation drops the new release's columns, and wider values would block any rollback.
            let (new_is_kept, is_final) = (Some(at) > last_preparation, Some(at) >= last_revert);
            let writes =
                |release: &ReleaseView<'_>| if release.is_old() { traffic == Traffic::Full } else { new_is_kept };
            for release in self.route.releases(next.position).into_iter().filter(writes) {
                if !release.is_old() && is_arrival(next, meeting_point) {
                    writer.meet(copy.connection(), release).await?;
                } else {
                    writer.after(copy.connection(), release, &next.words(release.engine())).await?;
                }
                if !release.is_old() && is_final {
                    writer.widen(copy.connection(), release).await?;
                }
            }
        }
        let [old, new] = writer.committed;
        Ok(Ok((Writes { old, new }, self.read(copy.connection()).await?)))
    }

    async fn twin(
        &self,
        stage: &Stage,
        writes: &Writes,
        not_before: Option<Instant>,
    ) -> Result<Result<Twin, String>, Error> {
        let mut twin = self.record.twin(stage).await?;
        sleep_until(not_before.unwrap_or_else(Instant::now)).await;
        if let Err(message) = replay(twin.connection(), &writes.old).await? {
            return Ok(Err(message));
        }
        if let Some(failure) = run_files(&mut twin, self.upgrade).await?.into_iter().next() {
            return Ok(Err(failure.message));
        }
        let after_files = self.read(twin.connection()).await?;
        if let Err(message) = replay(twin.connection(), &writes.new).await? {
            return Ok(Err(message));
        }
        Ok(Ok(Twin { after_files, in_the_end: self.read(twin.connection()).await?, finished_at: Instant::now() }))
    }

    async fn read(&self, connection: &Connection) -> Result<Vec<Answer>, Error> {
        let mut tables = Vec::new();
        for script in &self.tables {
            tables.push(answer::read(connection, &script.query).await?);
        }
        Ok(tables)
    }

    fn differences(&self, twins: &[Twin], found: &[Answer]) -> Vec<Difference> {
        let compared = |at: usize| {
            let (expected, unstable) = answer::agreed(twins.iter().map(|twin| &twin.in_the_end[at]))?;
            let (Answer::Rows(before), Answer::Rows(found)) = (&twins[0].after_files[at], &found[at]) else {
                return None;
            };
            Some(Compared { script: self.tables[at], rows: [before, expected, found], unstable })
        };
        let tables = Vec::from_iter((0..self.tables.len()).filter_map(compared));
        let displaced = tables.iter().map(|table| (table.script.relation.as_str(), self.displaced_numbers(table)));
        let displaced = Displaced::from_iter(displaced);
        tables.into_iter().flat_map(|table| self.of_table(table, &displaced)).collect()
    }

    /// In the twin, the files' rows get their numbers after the old release's. In the copy, only late rows do.
    fn displaced_numbers(&self, Compared { script, rows, unstable }: &Compared<'_>) -> BTreeSet<String> {
        let new = self.upgrade.new_release();
        let Some(at) = row_number(new.engine(), &new.schema().tables[&script.relation]) else {
            return BTreeSet::new();
        };
        let [_, expected, found] = rows.map(|rows| without_columns(rows, unstable));
        let differing = subtract(&expected, &found).into_iter().chain(subtract(&found, &expected));
        differing.filter_map(|mut row| row[at].take()).collect()
    }

    fn of_table(&self, table: Compared<'_>, displaced: &Displaced<'_>) -> Vec<Difference> {
        let Compared { script, rows, unstable: mut ignored } = table;
        let new = self.upgrade.new_release();
        let columns = &new.schema().tables[&script.relation].columns;
        // Rows get their numbers in another order.
        ignored.extend((0..columns.len()).filter(|at| takes_numbers(new.engine(), &columns[*at])));
        let is_new = |at: &usize| {
            let mut old_columns = new.counterpart(&script.relation).into_iter().flat_map(|table| &table.columns);
            old_columns.all(|old| old.name != columns[*at].name)
        };
        let keys = references(new.engine(), new.schema(), &new.schema().tables[&script.relation]);
        // A new column may refer to a new table without a key.
        let may_refer = |at: usize, parent: &str| {
            keys.iter().any(|key| key.parent == parent && key.columns == [columns[at].name.as_str()])
                || (self.migrates_late_rows && is_new(&at) && new.counterpart(parent).is_none())
        };
        let is_displaced = |at: usize, value: &String| {
            displaced.iter().any(|(parent, numbers)| numbers.contains(value) && may_refer(at, parent))
        };
        let [before, expected, found] =
            rows.map(|rows| without_numbers(without_columns(rows, &ignored), is_displaced));
        let (missing, extra) = (subtract(&expected, &found), subtract(&found, &expected));

        // The new release has not touched the rows that the twin had all along.
        let (written, replaced) = (subtract(&expected, &before), subtract(&before, &expected));
        let missing_of_old = subtract(&missing, &written);
        let missing_of_new = subtract(&missing, &missing_of_old);
        let mut extra_of_old = subtract(&extra, &replaced);
        let mut extra_of_new = subtract(&extra, &extra_of_old);
        for row in missing_of_new.iter().skip(extra_of_new.len()) {
            extra_of_new.extend(nearest(&extra_of_old, row).map(|at| extra_of_old.remove(at)));
        }

        // A new column that is the same in all rows holds nothing that the old release wrote. Its later rows rightly get the final default.
        let is_constant = |at: &usize| is_new(at) && before.iter().all(|row| row[*at] == before[0][*at]);
        let constant = BTreeSet::from_iter((0..columns.len()).filter(is_constant));
        let [missing_of_old, extra_of_old] =
            [missing_of_old, extra_of_old].map(|rows| without_columns(&rows, &constant));
        let of_old = [subtract(&missing_of_old, &extra_of_old), subtract(&extra_of_old, &missing_of_old)];

        let difference = |(release, [missing, extra]): (ReleaseView<'_>, [Rows; 2])| {
            let [expected, found] = match missing.len() == extra.len() {
                true => contrast(&script.columns, &missing, &extra),
                false => [expected.len(), expected.len() + extra.len() - missing.len()].map(row_count),
            };
            let differing = differing_columns(&missing, &extra).into_iter().map(|at| script.columns[at].clone());
            let redefined = redefined::columns_among(new, &script.relation, differing);
            (missing != extra).then(|| Difference {
                release: release.name,
                effect: Effect::WriteLost,
                object: script.relation.clone(),
                statement: script.relation.clone(),
                expected,
                found,
                is_of_rollback: false,
                after_step: None,
                redefined: [redefined, redefined::code_of_table(new, &script.relation)].concat(),
            })
        };
        let releases = [(new.other(), of_old), (new, [missing_of_new, extra_of_new])];
        releases.into_iter().filter_map(difference).collect()
    }
}

/// The rows, in which one displaced number is as good as another. `is_displaced` takes the position of its column.
fn without_numbers(mut rows: Rows, is_displaced: impl Fn(usize, &String) -> bool) -> Rows {
    for (at, value) in rows.iter_mut().flat_map(|row| row.iter_mut().enumerate()) {
        if let Some(value) = value.as_mut().filter(|value| is_displaced(at, value)) {
            "a number".clone_into(value);
        }
    }
    rows
}

/// True when the move ends the preparation.
fn is_arrival(last: Move<'_>, meeting_point: usize) -> bool {
    last.position == meeting_point && !last.is_revert
}

/// The position of the row that differs from `row` in the fewest columns.
fn nearest(rows: &Rows, row: &[Option<String>]) -> Option<usize> {
    (0..rows.len()).min_by_key(|at| rows[*at].iter().zip(row).filter(|(one, other)| one != other).count())
}

async fn replay(connection: &Connection, writes: &[String]) -> Result<Result<(), String>, Error> {
    for write in writes {
        if let Err(message) = answer::rejection(connection.batch(write).await)? {
            return Ok(Err(message));
        }
    }
    Ok(Ok(()))
}
