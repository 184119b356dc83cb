//! Copies the values of a table or column into a table of kept data.

use super::definition::{self, Column, Default, Definition, Write};
use super::spelling::{TARGET, is_among, is_default, is_same, of, unpublished};
use super::{CAUSE, ROW, Session, UNCERTAIN, attempt, fence, has_rows, last_row};
use crate::Error;
use lockstep_core::Engine;
use lockstep_sql::kept::{Fill, Keep};
use lockstep_sql::name::joined;
use lockstep_sql::quote;
use lockstep_sql::token::tokens;

/// A column of the source, and the name of its copy.
struct Copied<'a> {
    column: &'a Column,
    name: &'a str,
}

/// The statements that keep the rows which are not kept yet.
pub(crate) struct Copy {
    /// Empty if the table of kept data exists.
    pub(crate) creation: Vec<String>,
    pub(crate) insert: String,
}

pub(super) async fn run(session: &mut impl Session, keep: &Keep) -> Result<(), Error> {
    let engine = session.engine();
    let Some(source) = Definition::read(session, &keep.source.table).await? else { return Ok(()) };
    let column = match &keep.source.column {
        Some(name) if source.column(name).is_none() => return Ok(()),
        name => name.as_ref().and_then(|name| source.column(name)),
    };
    if engine == Engine::Postgres {
        session.write(&fence::statements(keep, column)).await?;
    }
    let Some(Copy { creation, insert }) = copy(session, keep, &source, column).await? else { return Ok(()) };
    let kept = session.table(&keep.kept);
    session.write(&[creation, unpublished(engine, &kept, vec![insert])].concat()).await.map(drop)
}

/// The source's table, or its partitions, as after `FROM`.
pub(crate) fn rows_of(engine: Engine, Keep { source, partitions, .. }: &Keep) -> String {
    match partitions.is_empty() {
        true => source.table.clone(),
        false => format!("{} PARTITION ({})", source.table, joined(partitions, ", ", |name| quote(engine, name))),
    }
}

/// `None` if the partitions are empty.
pub(crate) async fn copy_of_partitions(session: &mut impl Session, keep: &Keep) -> Result<Option<Copy>, Error> {
    let Some(source) = Definition::read(session, &keep.source.table).await? else { return Ok(None) };
    copy(session, keep, &source, None).await
}

/// True when deleting a row of the source fires a trigger of the application.
pub(crate) async fn has_delete_trigger(session: &mut impl Session, keep: &Keep) -> Result<bool, Error> {
    let triggers = definition::triggers(session, &keep.source.table).await?;
    Ok(triggers.iter().any(|trigger| trigger.event == Write::Delete))
}

/// `None` if there is nothing to keep.
async fn copy(
    session: &mut impl Session,
    keep: &Keep,
    source: &Definition,
    column: Option<&Column>,
) -> Result<Option<Copy>, Error> {
    let engine = session.engine();
    let from = format!("{} AS {TARGET}", rows_of(engine, keep));
    let mut is_written =
        column.map_or_else(|| "1 = 1".to_owned(), |column| format!("NOT {}", is_default(engine, TARGET, column)));
    let mut is_clients = String::new();
    let noted = noted(session, keep, source, column).await?;
    // Otherwise a default that no journal has is that of a row which the migration has not seen.
    let keeps_defaults = keep.keeps_defaults || noted.len() < keep.fills.len();
    for Noted { has_row, has_value } in noted {
        // A client may also have put the default back.
        is_written = format!("({is_written} OR {has_row})");
        is_clients.extend(has_value.map(|has_value| format!(" AND NOT {has_value}")));
    }
    if let Some(is_computed) = is_computed(session, keep, source, column).await? {
        is_clients = format!("{is_clients} AND NOT {is_computed}");
    }
    if !has_rows(session, &format!("{from} WHERE {is_written}{is_clients}")).await? {
        return Ok(None);
    }

    let kept = session.table(&keep.kept);
    let mut copied = copied(keep, source, column);
    let mut wanted = format!("{}{is_clients}", if keeps_defaults { "1 = 1" } else { &is_written });
    let mut marks_defaults = keeps_defaults && column.is_some();
    let (mut creation, mut rows_before) = (Vec::new(), 0);
    match Definition::read(session, &kept).await? {
        None => creation = self::creation(session, &kept, &copied, marks_defaults),
        Some(earlier) => {
            marks_defaults = earlier.column(UNCERTAIN).is_some();
            let lacking = copied.iter().find(|one| earlier.column(one.name).is_none());
            if let Some(one) = lacking.filter(|_| !keep.partitions.is_empty()) {
                // The rows of partitions are moved, so a column that is not copied would be lost.
                let column = format!("{} {}", quote(engine, one.name), one.column.kept_type);
                session.write(&[format!("ALTER TABLE {kept} ADD {column}")]).await?;
                return Box::pin(copy(session, keep, source, None)).await;
            }
            // Other columns have got another name since, so no client can have written them.
            copied.retain(|one| earlier.column(one.name).is_some());
            let here = Vec::from_iter(copied.iter().map(|one| of(engine, TARGET, &one.column.name)));
            let there = Vec::from_iter(copied.iter().map(|one| of(engine, &quote(engine, &keep.kept), one.name)));
            // The rows of partitions are moved, so none of them is kept yet.
            if keep.partitions.is_empty() {
                wanted = format!("{wanted} AND NOT {}", is_among(engine, &here, &there, &kept));
            }
            if copied.is_empty() || !has_rows(session, &format!("{from} WHERE {wanted}")).await? {
                return Ok(None);
            }
            rows_before = last_row(session, &kept).await?;
        }
    }
    let key = joined(source.key(), ", ", |column| of(engine, TARGET, &column.name));
    let order = if key.is_empty() { key } else { format!("ORDER BY {key}") };
    let mut values =
        Vec::from_iter(copied.iter().map(|one| (quote(engine, one.name), of(engine, TARGET, &one.column.name))));
    if marks_defaults {
        values.push((UNCERTAIN.to_owned(), format!("CASE WHEN {is_written} THEN 0 ELSE 1 END")));
    }
    let insert = format!(
        "INSERT INTO {kept} ({ROW}, {}) SELECT {rows_before} + row_number() OVER ({order}), {} FROM {from} WHERE {wanted}",
        joined(&values, ", ", |(name, _)| name.clone()),
        joined(&values, ", ", |(_, value)| value.clone())
    );
    Ok(Some(Copy { creation, insert }))
}

/// Conditions that a journal has a row of the source, and that it has the row's present value.
struct Noted {
    has_row: String,
    /// `None` if the values are kept anyway.
    has_value: Option<String>,
}

/// For each of the [`Keep::fills`] whose journal is still there.
async fn noted(
    session: &mut impl Session,
    keep: &Keep,
    source: &Definition,
    column: Option<&Column>,
) -> Result<Vec<Noted>, Error> {
    let (engine, mut all) = (session.engine(), Vec::new());
    for Fill { journal, values, .. } in &keep.fills {
        let (row, journal) = (quote(engine, journal), session.table(journal));
        let Some((definition, column)) = Definition::read(session, &journal).await?.zip(column) else { continue };
        let key = definition.key();
        if key.iter().all(|part| source.column(&part.name).is_some()) {
            let is_of = joined(key, " AND ", |part| {
                format!("{} = {}", of(engine, &row, &part.name), of(engine, TARGET, &part.name))
            });
            let has = |more: &str| format!("EXISTS (SELECT 1 FROM {journal} WHERE {is_of} AND {more})");
            let has_value =
                |values: &str| has(&is_same(engine, &of(engine, TARGET, &column.name), &of(engine, &row, values)));
            all.push(Noted { has_row: has("1 = 1"), has_value: values.as_deref().map(has_value) });
        }
    }
    Ok(all)
}

/// A condition that a row has the value of [`Fill::expression`]. `None` also if that fails for a row, or needs what the rollback has dropped.
async fn is_computed(
    session: &mut impl Session,
    keep: &Keep,
    source: &Definition,
    column: Option<&Column>,
) -> Result<Option<String>, Error> {
    let engine = session.engine();
    let ([Fill { expression: Some(expression), .. }], Some(column)) = (&keep.fills[..], column) else {
        return Ok(None);
    };
    let (Default::Value(default), Some(table)) = (&column.default, tokens(engine, &keep.source.table).pop())
    else {
        return Ok(None);
    };
    let unfilled_row = joined(&source.columns, ", ", |one| match one.name == column.name {
        true => format!("CAST({default} AS {}) AS {}", one.data_type, quote(engine, &one.name)),
        false => of(engine, TARGET, &one.name),
    });
    let value = format!(
        "(SELECT CAST({expression} AS {}) FROM (SELECT {unfilled_row}) AS {})",
        column.data_type, table.text
    );
    let is_computed = is_same(engine, &of(engine, TARGET, &column.name), &value);
    let trial = format!("SELECT count(*) FROM {} AS {TARGET} WHERE {is_computed}", keep.source.table);
    Ok(attempt(session.rows(&trial).await)?.map(|_| is_computed))
}

/// All columns of a table. A column comes with the primary key, or with its whole row if no key tells rows apart for good.
fn copied<'a>(keep: &'a Keep, source: &'a Definition, kept_column: Option<&Column>) -> Vec<Copied<'a>> {
    let is_kept = |column: &Column| kept_column.is_some_and(|kept| kept.name == column.name);
    let is_whole = kept_column.is_none_or(|kept| kept.is_key) || source.key().is_empty() || source.reuses_keys;
    let columns = source.columns.iter().filter(|column| is_whole || column.is_key || is_kept(column));
    let name =
        |column: &'a Column| keep.object.column.as_ref().filter(|_| is_kept(column)).unwrap_or(&column.name);
    columns.map(|column| Copied { column, name: name(column) }).collect()
}

fn creation(session: &impl Session, kept: &str, copied: &[Copied<'_>], marks_defaults: bool) -> Vec<String> {
    let engine = session.engine();
    let columns = joined(copied, ", ", |one| format!("{} {}", quote(engine, one.name), one.column.kept_type));
    let number = if engine == Engine::Sqlite { "integer" } else { "bigint" };
    let mark = if marks_defaults { format!(", {UNCERTAIN} smallint") } else { String::new() };
    let create = format!(
        "CREATE TABLE IF NOT EXISTS {kept} ({ROW} {number} PRIMARY KEY, {CAUSE} varchar(32), {columns}{mark})"
    );
    match engine {
        Engine::Postgres => {
            // The rollback removes the policies that guarded the rows. A subscriber of all tables needs each one, if only empty.
            let own = [create, format!("ALTER TABLE {kept} ENABLE ROW LEVEL SECURITY")];
            own.iter().flat_map(|sql| session.for_subscribers(sql)).chain(own.clone()).collect()
        }
        Engine::Mariadb | Engine::Mysql => vec![format!("{create} ENGINE=InnoDB")],
        Engine::Sqlite => vec![create],
    }
}
