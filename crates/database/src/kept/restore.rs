//! Moves kept values back into the application's tables, in batches.
//!
//! A kept row goes only once its table has it with the same values. Each other row stays, and gets its [`Cause`].

use super::definition::{self, Column, Definition, ForeignKey, Write};
use super::spelling::{TARGET, is_among, is_default, is_same, of, unpublished};
use super::{CAUSE, ROW, Session, discard, has_rows, last_row, table};
use crate::Error;
use lockstep_core::Engine;
use lockstep_core::kept::Cause;
use lockstep_sql::kept::Restore;
use lockstep_sql::name::joined;
use lockstep_sql::{is_mysql, literal, quote};

/// Clients may wait for the rows of one batch.
const BATCH_ROWS: u64 = 500;

const SILENCE_TRIGGERS: &str = "SET LOCAL session_replication_role = replica";

pub(super) async fn run(session: &mut impl Session, all: &[Restore]) -> Result<(), Error> {
    let mut moves = Vec::new();
    for restore in all {
        let kept = table(session.engine(), session.tenant(), &restore.kept);
        let Some(definition) = Definition::read(session, &kept).await? else { continue };
        match Move::prepare(session, restore, &definition).await? {
            Ok(one) => moves.push(one),
            Err(cause) => label(session, &kept, None, &name(cause)).await?,
        }
    }

    // A row waits for its parent, which may be in a later table or batch.
    let mut has_moved = !moves.is_empty();
    while has_moved {
        has_moved = false;
        for one in &moves {
            has_moved |= one.pass(session).await?;
        }
    }
    for one in &moves {
        if attempt(one.finish(session).await)?.is_none() {
            label(session, &one.kept, None, &name(Cause::DefinitionDiffers)).await?;
        }
    }
    Ok(())
}

/// `None` if the server has rejected values.
fn attempt<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(Error::Statement { .. } | Error::ForeignKey { .. }) => Ok(None),
        result => result.map(Some),
    }
}

fn name(cause: Cause) -> String {
    format!("'{}'", cause.name())
}

/// Deletes the rows that are `restored`, and gives each other one its cause.
async fn label(session: &mut impl Session, kept: &str, restored: Option<&str>, cause: &str) -> Result<(), Error> {
    let delete = restored.map(|restored| format!("DELETE FROM {kept} WHERE {restored}"));
    let statements = delete.into_iter().chain([format!("UPDATE {kept} SET {CAUSE} = {cause}")]).collect();
    let statements = unpublished(session.engine(), kept, statements);
    session.write(&statements).await.map(|_| ())
}

/// A column that both tables have.
struct Pair {
    kept: Column,
    target: Column,
}

/// The way of one table of kept data into its target.
struct Move<'a> {
    engine: Engine,
    restore: &'a Restore,
    /// As SQL.
    kept: String,
    last_row: u64,
    /// Empty if the target has no primary key, or one that was not kept.
    key: Vec<Pair>,
    /// The kept column, or all columns of a kept table, its key too.
    values: Vec<Pair>,
    /// The kept columns that the target lacks.
    homeless: Vec<String>,
    /// The target's columns that an UPDATE would change by itself.
    touched: Vec<String>,
    foreign_keys: Vec<ForeignKey>,
    silences_triggers: bool,
}

impl<'a> Move<'a> {
    /// The inner error is the reason why no row can move.
    async fn prepare(
        session: &mut impl Session,
        restore: &'a Restore,
        kept: &Definition,
    ) -> Result<Result<Self, Cause>, Error> {
        let (engine, object) = (session.engine(), &restore.object);
        let Some(target) = Definition::read(session, &object.table).await? else {
            return Ok(Err(Cause::DefinitionDiffers));
        };
        let pair =
            |name: &str| Some(Pair { kept: kept.column(name)?.clone(), target: target.column(name)?.clone() });
        let key: Option<Vec<Pair>> = target.key().iter().map(|column| pair(&column.name)).collect();
        let names = match &object.column {
            Some(column) => vec![column.as_str()],
            None => Vec::from_iter(
                kept.columns.iter().map(|column| &*column.name).filter(|name| ![ROW, CAUSE].contains(name)),
            ),
        };
        let values = Vec::from_iter(names.iter().filter_map(|name| pair(name)));
        let lacks_value = |column: &Column| column.is_required && kept.column(&column.name).is_none();
        if values.is_empty() || object.column.is_none() && target.columns.iter().any(lacks_value) {
            return Ok(Err(Cause::DefinitionDiffers));
        }
        let key = key.unwrap_or_default();
        if object.column.is_some() && key.is_empty() {
            return Ok(Err(Cause::NoKey));
        }

        let kept = table(engine, session.tenant(), &restore.kept);
        let is_untouched = |column: &&Column| column.is_touched_by_updates && !names.contains(&&*column.name);
        let mut one = Self {
            engine,
            restore,
            last_row: last_row(session, &kept).await?,
            kept,
            key,
            values,
            homeless: names.iter().filter(|name| target.column(name).is_none()).map(ToString::to_string).collect(),
            touched: target.columns.iter().filter(is_untouched).map(|column| column.name.clone()).collect(),
            foreign_keys: definition::foreign_keys(session, &object.table).await?,
            silences_triggers: false,
        };

        let mut triggers = definition::triggers(session, &object.table).await?;
        triggers.retain(|trigger| one.statements(0, 0).iter().any(|(write, _)| *write == trigger.event));
        if !triggers.is_empty() && triggers.iter().all(|trigger| trigger.can_be_silenced) {
            one.silences_triggers = match session.write(&[SILENCE_TRIGGERS.to_owned()]).await {
                Err(Error::NoPermission { .. }) => false,
                result => result.map(|_| true)?,
            };
        }
        if !triggers.is_empty() && !one.silences_triggers && !restore.fires_triggers {
            return Ok(Err(Cause::Triggers));
        }
        // Without rows, only types can fail.
        if one.write(session, 0, 0).await?.is_none() {
            return Ok(Err(Cause::DefinitionDiffers));
        }
        for sql in one.advance_sequences() {
            attempt(session.write(&[sql]).await)?;
        }
        Ok(Ok(one))
    }

    /// Goes through all rows once. True if that has given a table new rows.
    async fn pass(&self, session: &mut impl Session) -> Result<bool, Error> {
        // Without a key, equal rows must move together.
        let size = if self.key.is_empty() { self.last_row.max(1) } else { BATCH_ROWS };
        let batches = (0..self.last_row.div_ceil(size)).rev();
        let mut ranges = Vec::from_iter(batches.map(|batch| (batch * size + 1, (batch + 1) * size)));
        let mut has_inserted = false;
        while let Some((first, last)) = ranges.pop() {
            match self.write(session, first, last).await? {
                Some(inserted) => has_inserted |= inserted > 0,
                None if first == last || self.key.is_empty() => {}
                None => {
                    let middle = first.midpoint(last);
                    ranges.extend([(middle + 1, last), (first, middle)]);
                }
            }
        }
        Ok(has_inserted)
    }

    /// Returns the number of inserted rows, or `None` if the server rejects one.
    async fn write(&self, session: &mut impl Session, first: u64, last: u64) -> Result<Option<u64>, Error> {
        let mut inserted = 0;
        for (write, sql) in self.statements(first, last) {
            let statements = Vec::from_iter(
                self.silences_triggers.then(|| SILENCE_TRIGGERS.to_owned()).into_iter().chain([sql]),
            );
            let Some(rows) = attempt(session.write(&statements).await)? else { return Ok(None) };
            inserted += if write == Write::Insert { rows } else { 0 };
        }
        Ok(Some(inserted))
    }

    async fn finish(&self, session: &mut impl Session) -> Result<(), Error> {
        let is_null = |column: &String| format!(" AND {} IS NULL", self.kept_column(column));
        let restored = format!("{}{}", self.is_in_target(), joined(&self.homeless, "", is_null));
        if !has_rows(session, &format!("{} WHERE NOT ({restored})", self.kept)).await? {
            return discard(session, &self.restore.kept).await;
        }
        label(session, &self.kept, Some(&restored), &self.cause()).await
    }
}

/// The SQL. It calls the kept table by its own name, because MariaDB's `DELETE` takes no alias.
impl Move<'_> {
    fn kept_column(&self, name: &str) -> String {
        of(self.engine, &quote(self.engine, &self.restore.kept), name)
    }

    fn target(&self) -> String {
        format!("{} AS {TARGET}", self.restore.object.table)
    }

    /// The kept value for the target. A cast to a text of limited length would cut it short.
    fn value(&self, Pair { kept, target }: &Pair) -> String {
        let value = self.kept_column(&kept.name);
        let needs_cast = self.engine == Engine::Postgres
            && kept.data_type == "text"
            && !target.data_type.starts_with("character");
        if needs_cast { format!("CAST({value} AS {})", target.data_type) } else { value }
    }

    fn has_same_key(&self) -> String {
        joined(&self.key, " AND ", |pair| {
            format!("{} = {}", of(self.engine, TARGET, &pair.target.name), self.value(pair))
        })
    }

    fn has_same_values(&self) -> String {
        joined(&self.values, " AND ", |Pair { kept, target }| {
            let (one, other) = (of(self.engine, TARGET, &target.name), self.kept_column(&kept.name));
            let is_same = is_same(self.engine, &one, &other);
            if kept.is_number && target.is_number {
                format!("({is_same} OR ({one} = {other}) IS TRUE)")
            } else {
                is_same
            }
        })
    }

    fn has_row(&self) -> String {
        match self.key.is_empty() {
            true => self.is_in_target(),
            false => format!("EXISTS (SELECT 1 FROM {} WHERE {})", self.target(), self.has_same_key()),
        }
    }

    fn is_in_target(&self) -> String {
        if !self.key.is_empty() {
            return format!(
                "EXISTS (SELECT 1 FROM {} WHERE {} AND {})",
                self.target(),
                self.has_same_key(),
                self.has_same_values()
            );
        }
        let here = Vec::from_iter(self.values.iter().map(|pair| self.kept_column(&pair.kept.name)));
        let there = Vec::from_iter(self.values.iter().map(|pair| of(self.engine, TARGET, &pair.target.name)));
        is_among(self.engine, &here, &there, &self.target())
    }

    /// Lockstep's sessions on SQLite, and those that silence PostgreSQL's triggers, check no foreign keys.
    fn has_parents(&self, write: Option<Write>) -> String {
        let value = |column: &str| {
            let pair = self.values.iter().chain(&self.key).find(|pair| pair.target.name == column);
            pair.map(|pair| self.value(pair))
                .or_else(|| (write == Some(Write::Update)).then(|| of(self.engine, TARGET, column)))
        };
        let has_parent = |key: &ForeignKey| {
            let is_written = |(own, _): &(String, String)| self.values.iter().any(|pair| pair.target.name == *own);
            // MySQL checks the key itself, and refuses a query on the table that it updates.
            let is_refused = key.is_to_own_table && write == Some(Write::Update) && is_mysql(self.engine);
            if is_refused || !key.columns.iter().any(is_written) {
                return None;
            }
            let values: Vec<_> =
                key.columns.iter().map(|(own, theirs)| Some((value(own)?, theirs))).collect::<Option<_>>()?;
            let is_null = joined(&values, " OR ", |(own, _)| format!("{own} IS NULL"));
            let is_parent =
                joined(&values, " AND ", |(own, theirs)| format!("{} = {own}", of(self.engine, "parent", theirs)));
            let to_itself: Option<Vec<_>> = values
                .iter()
                .map(|(own, theirs)| Some(format!("{own} = {}", value(theirs).filter(|_| key.is_to_own_table)?)))
                .collect();
            let to_itself = to_itself.map(|equal| format!(" OR {}", equal.join(" AND "))).unwrap_or_default();
            let lock = if self.silences_triggers && write.is_some() { " FOR KEY SHARE" } else { "" };
            Some(format!(
                "({is_null}{to_itself} OR EXISTS (SELECT 1 FROM {} AS parent WHERE {is_parent}{lock}))",
                key.parent
            ))
        };
        Vec::from_iter(self.foreign_keys.iter().filter_map(has_parent).chain(["1 = 1".to_owned()])).join(" AND ")
    }

    /// The statements for the kept rows with these numbers.
    fn statements(&self, first: u64, last: u64) -> Vec<(Write, String)> {
        let range = format!("{} BETWEEN {first} AND {last}", self.kept_column(ROW));
        let is_table = self.restore.object.column.is_none();
        let updates = !self.key.is_empty() && (self.restore.overwrites || !is_table);
        let update = updates.then(|| self.update(&range)).flatten().map(|sql| (Write::Update, sql));
        update.into_iter().chain(is_table.then(|| (Write::Insert, self.insert(&range)))).collect()
    }

    /// SQLite's tables may say that a conflict replaces the other row.
    fn verb(&self, verb: &str) -> String {
        if self.engine == Engine::Sqlite { format!("{verb} OR ABORT") } else { verb.to_owned() }
    }

    fn insert(&self, range: &str) -> String {
        format!(
            "{} INTO {} ({}){} SELECT {} FROM {} WHERE {range} AND NOT {} AND {}",
            self.verb("INSERT"),
            self.restore.object.table,
            joined(&self.values, ", ", |pair| quote(self.engine, &pair.target.name)),
            if self.engine == Engine::Postgres { " OVERRIDING SYSTEM VALUE" } else { "" },
            joined(&self.values, ", ", |pair| self.value(pair)),
            self.kept,
            self.has_row(),
            self.has_parents(Some(Write::Insert))
        )
    }

    /// `None` if the table has only its key.
    fn update(&self, range: &str) -> Option<String> {
        let (engine, kept, target, has_key) = (self.engine, &self.kept, self.target(), self.has_same_key());
        let assigned = |name: &str| if is_mysql(engine) { of(engine, TARGET, name) } else { quote(engine, name) };
        let values = self.values.iter().filter(|pair| !pair.target.is_key);
        let mut set = Vec::from_iter(
            values.clone().map(|pair| format!("{} = {}", assigned(&pair.target.name), self.value(pair))),
        );
        set.first()?;
        set.extend(self.touched.iter().map(|name| format!("{0} = {0}", assigned(name))));

        let mut conditions = vec![
            range.to_owned(),
            format!("NOT ({})", self.has_same_values()),
            self.has_parents(Some(Write::Update)),
        ];
        conditions.extend(
            values.filter(|_| !self.restore.overwrites).map(|pair| is_default(engine, TARGET, &pair.target)),
        );
        let (verb, set, conditions) = (self.verb("UPDATE"), set.join(", "), conditions.join(" AND "));
        Some(match is_mysql(engine) {
            true => format!("{verb} {kept} STRAIGHT_JOIN {target} ON {has_key} SET {set} WHERE {conditions}"),
            false => format!("{verb} {target} SET {set} FROM {kept} WHERE {has_key} AND {conditions}"),
        })
    }

    /// Beyond all kept numbers, so that the rows that stay kept can follow.
    fn advance_sequences(&self) -> Vec<String> {
        let advance = |pair: &Pair| {
            let sequence = pair.target.sequence.as_ref()?;
            Some(format!(
                "SELECT setval({}, CAST(highest AS bigint)) FROM (SELECT max({}) FROM {}) AS kept (highest), {sequence} WHERE highest >= last_value",
                literal(self.engine, sequence),
                self.value(pair),
                self.kept
            ))
        };
        self.values.iter().filter_map(advance).collect()
    }

    /// Of a row that has not moved.
    fn cause(&self) -> String {
        let is_other = |Pair { kept, target }: &Pair| {
            kept.data_type != target.data_type && kept.data_type != target.kept_type
        };
        let differs = !self.homeless.is_empty() || self.values.iter().any(is_other);
        let (has_row, is_column) = (self.has_row(), self.restore.object.column.is_some());
        let cases = [
            is_column.then(|| (format!("NOT {has_row}"), Cause::RowGone)),
            Some((format!("NOT ({})", self.has_parents(None)), Cause::ParentGone)),
            differs.then(|| ("1 = 1".to_owned(), Cause::DefinitionDiffers)),
            (!self.restore.overwrites).then_some((has_row, Cause::OtherValues)),
        ];
        let cases = joined(cases.into_iter().flatten(), " ", |(condition, cause)| {
            format!("WHEN {condition} THEN {}", name(cause))
        });
        format!("CASE {cases} ELSE {} END", name(Cause::Rejected))
    }
}
