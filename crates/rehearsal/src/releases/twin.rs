//! Records what each release gets from its twin: a copy with generated rows, before and after the plain files.

use super::answer::{self, Answer};
use super::definition::{bare, relation_sql, words};
use super::dependents::Objects;
use super::probe::{Probe, Writes};
use super::rows::{Generator, takes_rows};
use super::value::{NUMBER_MAX, Variant};
use super::{ReleaseView, Upgrade};
use crate::copy::Copy;
use crate::stage::Stage;
use lockstep_core::Engine;
use lockstep_core::comparison::{self, Difference};
use lockstep_database::Error;
use lockstep_database::plain::Connection;
use lockstep_sql::literal;
use std::collections::{BTreeMap, BTreeSet};

/// How often rows are generated, with fewer tables each time, until the files accept them.
const ROUNDS_MAX: usize = 3;

/// The statements of one release for one table or view.
pub(super) struct Script {
    pub(super) relation: String,
    pub(super) columns: Vec<String>,
    /// Reads all rows.
    pub(super) query: String,
    pub(super) writes: Vec<Probe>,
    /// See [`Writes::nulls`].
    pub(super) nulls: Vec<String>,
    /// The bare names of the objects that it depends on, in either release.
    pub(super) uses: BTreeSet<String>,
}

/// What one database answers to a [`Script`].
pub(super) struct Answers {
    pub(super) read: Answer,
    pub(super) writes: Vec<Answer>,
}

impl Script {
    pub(super) async fn send(&self, connection: &Connection, engine: Engine) -> Result<Answers, Error> {
        self.send_for(connection, engine, &BTreeSet::new()).await
    }

    /// If the `words` of a step name some of the columns that are tried one by one, it leaves out the writes for the others.
    pub(super) async fn send_for(
        &self,
        connection: &Connection,
        engine: Engine,
        words: &BTreeSet<String>,
    ) -> Result<Answers, Error> {
        let is_named = |probe: &Probe| probe.intent.column().map(|column| words.contains(&column.to_lowercase()));
        let names_some = self.writes.iter().any(|probe| is_named(probe) == Some(true));
        let mut answers = Answers { read: answer::read(connection, &self.query).await?, writes: Vec::new() };
        for probe in &self.writes {
            answers.writes.push(match is_named(probe) {
                Some(false) if names_some => Answer::NotSent,
                _ => answer::send(connection, engine, probe, &self.query).await?,
            });
        }
        Ok(answers)
    }
}

/// A script, and the answers of one twin or several.
pub(super) struct Recorded {
    pub(super) script: Script,
    pub(super) answers: Vec<Answers>,
}

/// All that the twins have shown.
#[derive(Default)]
pub(super) struct Record {
    /// The inserts of the rows that exist before the upgrade, and [what follows them](after_inserts).
    pub(super) stored: Vec<String>,
    /// The tables that have no such rows, because the files fail on them.
    pub(super) excluded: BTreeSet<String>,
    /// The error of the last such failure.
    pub(super) failure: String,
    pub(super) old: Vec<Recorded>,
    pub(super) new: Vec<Recorded>,
    /// True after [`Record::repeat`].
    pub(super) is_repeated: bool,
    /// For each touched table, why it has taken no row; `None` if it has taken one.
    pub(super) rejections: BTreeMap<String, Option<String>>,
}

/// The inner error says why the files run with no generated rows.
pub(super) async fn record(stage: &Stage, upgrade: &Upgrade<'_>) -> Result<Result<Record, String>, Error> {
    let (mut excluded, mut reason) = (BTreeSet::new(), String::new());
    for round in 1..=ROUNDS_MAX {
        if round == ROUNDS_MAX {
            excluded.extend(upgrade.old().schema().tables.keys().cloned());
        }
        let (mut copy, mut record) = (Copy::without_ledger(stage).await?, Record::default());
        let mut generator = Generator::new(upgrade.old(), copy.connection(), &excluded);
        for table in upgrade.old().written_tables() {
            for variant in [Variant::Matching, Variant::Ordinary, Variant::Sparse] {
                generator.row(table, variant).await?;
            }
        }
        record.stored = std::mem::take(&mut generator.stored);
        for statement in after_inserts(upgrade.old(), copy.connection()).await? {
            if answer::rejection(copy.connection().batch(&statement).await)?.is_ok() {
                record.stored.push(statement);
            }
        }
        record.old = scripts(upgrade.old(), copy.connection(), generator, &mut record.rejections).await?;

        let failures = run_files(&mut copy, upgrade).await?;
        if let Some(first) = failures.first() {
            reason.clone_from(&first.message);
            excluded.extend(failures.into_iter().flat_map(|failure| failure.tables));
            continue;
        }
        let generator = Generator::new(upgrade.new_release(), copy.connection(), &excluded);
        record.new = scripts(upgrade.new_release(), copy.connection(), generator, &mut record.rejections).await?;
        return Ok(Ok(Record { excluded, failure: reason, ..record }));
    }
    Ok(Err(reason))
}

/// The statements that bring sequences and materialized views up to date with the generated rows. Any of them may fail.
///
/// An insert takes a number even if it is rolled back. So a sequence that starts below the generated keys reaches them after some steps.
async fn after_inserts(old: ReleaseView<'_>, connection: &Connection) -> Result<Vec<String>, Error> {
    let engine = old.engine();
    if engine != Engine::Postgres {
        let sequences = old.schema().objects.get("sequence").into_iter().flat_map(BTreeMap::keys);
        return Ok(sequences
            .map(|name| format!("DO SETVAL({}, {NUMBER_MAX})", relation_sql(engine, name)))
            .collect());
    }
    let mut statements = vec![format!(
        "SELECT setval(seqrelid, {NUMBER_MAX}) FROM pg_sequence JOIN pg_class ON pg_class.oid = seqrelid
        WHERE seqincrement > 0 AND seqstart < {NUMBER_MAX} AND seqmax > 10 * {NUMBER_MAX} AND relnamespace::regnamespace::text <> 'lockstep'
            AND has_sequence_privilege(seqrelid, 'UPDATE')"
    )];
    let query = "SELECT format('%I.%I', schemaname, matviewname) FROM pg_matviews WHERE ispopulated";
    if let (Answer::Rows(rows), None) = (answer::read(connection, query).await?, old.upgrade.network_extension) {
        let populated = Vec::from_iter(rows.into_iter().flatten().flatten());
        let views = old.views().into_iter().filter(|view| populated.contains(view));
        statements.extend(views.map(|view| format!("REFRESH MATERIALIZED VIEW {view}")));
    }
    Ok(statements)
}

impl Record {
    pub(super) fn of(&self, release: ReleaseView<'_>) -> &[Recorded] {
        if release.is_old() { &self.old } else { &self.new }
    }

    /// The next copy, with the stored rows.
    pub(super) async fn copy(&self, stage: &Stage) -> Result<Copy, Error> {
        self.fill(Copy::of(stage).await?).await
    }

    /// The same for a twin, on which no step runs.
    pub(super) async fn twin(&self, stage: &Stage) -> Result<Copy, Error> {
        self.fill(Copy::without_ledger(stage).await?).await
    }

    async fn fill(&self, copy: Copy) -> Result<Copy, Error> {
        for insert in &self.stored {
            copy.connection().batch(insert).await?;
        }
        Ok(copy)
    }

    /// Asks a second twin about the objects of these differences, twice. Values on which twins disagree come from clocks, sequences or
    /// chance. The copy must have been asked in between: then a clock that both twins read alike was the same for the copy.
    pub(super) async fn repeat(
        &mut self,
        stage: &Stage,
        upgrade: &Upgrade<'_>,
        doubts: &[Difference],
    ) -> Result<(), Error> {
        for release in [comparison::Release::Old, comparison::Release::New] {
            let doubted = BTreeSet::from_iter(
                doubts
                    .iter()
                    .filter(|one| [release, comparison::Release::Both].contains(&one.release))
                    .map(|one| &one.object),
            );
            if doubted.is_empty() {
                continue;
            }
            // A copy of its own: the old release's inserts would move the sequences that the files use.
            let mut copy = self.twin(stage).await?;
            let mut recorded = &mut self.old;
            if release == comparison::Release::New {
                run_files(&mut copy, upgrade).await?;
                recorded = &mut self.new;
            }
            for Recorded { script, answers } in
                recorded.iter_mut().filter(|one| doubted.contains(&one.script.relation))
            {
                answers.push(script.send(copy.connection(), upgrade.engine).await?);
                answers.push(script.send(copy.connection(), upgrade.engine).await?);
            }
        }
        self.is_repeated = true;
        Ok(())
    }
}

/// A statement of the files that the generated rows do not suit.
pub(super) struct Failure {
    pub(super) message: String,
    /// Those of the old release that it names.
    tables: Vec<String>,
}

/// After a failure, the statement's tables are emptied and the files go on, so that one round finds all such tables.
pub(super) async fn run_files(copy: &mut Copy, upgrade: &Upgrade<'_>) -> Result<Vec<Failure>, Error> {
    let (engine, mut failures) = (upgrade.engine, Vec::new());
    for statement in &upgrade.change.statements {
        let Err(message) = run_plainly(copy.connection(), engine, statement).await? else { continue };
        let named = words(engine, statement);
        let tables = upgrade.old().schema().tables.keys().filter(|table| named.contains(&bare(engine, table)));
        let tables = Vec::from_iter(tables.cloned());
        for table in &tables {
            let table = relation_sql(engine, table);
            let empty = match engine {
                Engine::Postgres => format!("TRUNCATE {table} CASCADE"),
                Engine::Sqlite => format!("PRAGMA foreign_keys = OFF; DELETE FROM {table}"),
                Engine::Mariadb | Engine::Mysql => format!("SET foreign_key_checks = 0; DELETE FROM {table}"),
            };
            // The files may have renamed it.
            let _ = copy.connection().batch(&empty).await;
        }
        failures.push(Failure { message, tables });
        if run_plainly(copy.connection(), engine, statement).await?.is_err() {
            break;
        }
    }
    // The files may have changed settings.
    copy.reconnect().await?;
    Ok(failures)
}

/// Tools turn SQLite's foreign keys off while they rebuild a table: its DROP would delete the rows that refer to it.
async fn run_plainly(
    connection: &Connection,
    engine: Engine,
    statement: &str,
) -> Result<Result<(), String>, Error> {
    if engine == Engine::Sqlite {
        let is_drop = lockstep_sql::tokens(engine, statement)
            .next()
            .is_some_and(|word| word.text.eq_ignore_ascii_case("drop"));
        connection.batch(&format!("PRAGMA foreign_keys = {}", !is_drop)).await?;
    }
    answer::rejection(connection.batch(statement).await)
}

/// Generates the statements of a release, and sends them to its twin.
async fn scripts(
    release: ReleaseView<'_>,
    connection: &Connection,
    mut generator: Generator<'_>,
    rejections: &mut BTreeMap<String, Option<String>>,
) -> Result<Vec<Recorded>, Error> {
    let (engine, mut scripts) = (release.engine(), Vec::new());
    let objects = [release, release.other()].map(|one| Objects::of(engine, one.schema()));
    let reading = |relation: &str, columns: Vec<String>| Script {
        relation: relation.to_owned(),
        query: answer::select(engine, relation, &columns),
        columns,
        writes: Vec::new(),
        nulls: Vec::new(),
        uses: &objects[0].used_by(relation)
            | &objects[1].used_by(release.counterpart_name(relation).unwrap_or(relation)),
    };
    for name in release.written_tables() {
        let table = &release.schema().tables[name];
        let mut script = reading(name, table.columns.iter().map(|column| column.name.clone()).collect());
        if let (Answer::Rows(mut stored), true) =
            (answer::read(connection, &script.query).await?, takes_rows(table))
        {
            let inserted = generator.row(name, Variant::Inserted).await?;
            let updated = generator.row(name, Variant::Updated).await?;
            let rejection = rejections.entry(name.clone()).or_insert_with(|| generator.rejections.remove(name));
            *rejection = rejection.take().filter(|_| inserted.is_none() && stored.is_empty());
            stored.sort_by_key(|row| row.iter().filter(|value| value.is_none()).count());
            let writes = Writes { release, name, table, stored: &stored, inserted, updated };
            (script.writes, script.nulls) = (writes.all(), writes.nulls());
        }
        scripts.push(script);
    }
    for view in release.views() {
        scripts.push(reading(view, columns_of_view(connection, engine, view).await?));
    }

    let mut recorded = Vec::new();
    for script in scripts {
        recorded.push(Recorded { answers: vec![script.send(connection, engine).await?], script });
    }
    Ok(recorded)
}

/// None of a view that does not work.
async fn columns_of_view(connection: &Connection, engine: Engine, view: &str) -> Result<Vec<String>, Error> {
    let view = literal(engine, view);
    let query = match engine {
        Engine::Postgres => {
            format!("SELECT attname::text FROM pg_attribute WHERE attrelid = {view}::regclass AND attnum > 0")
        }
        Engine::Sqlite => format!("SELECT name FROM pragma_table_info({view})"),
        Engine::Mariadb | Engine::Mysql => format!(
            "SELECT COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {view}"
        ),
    };
    let Answer::Rows(rows) = answer::read(connection, &query).await? else { return Ok(Vec::new()) };
    Ok(rows.into_iter().flatten().flatten().collect())
}
