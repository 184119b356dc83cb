//! Copies the values of a table or column into a table of kept data.

use super::definition::{Column, Default, Definition};
use super::spelling::{TARGET, is_among, is_default, is_same, of, unpublished};
use super::{CAUSE, ROW, Session, has_rows, last_row, table};
use crate::Error;
use lockstep_core::Engine;
use lockstep_sql::kept::Keep;
use lockstep_sql::name::joined;
use lockstep_sql::{literal, quote};

/// A column of the source, and the name of its copy.
struct Copied<'a> {
    column: &'a Column,
    name: &'a str,
}

pub(super) async fn run(session: &mut impl Session, keep: &Keep) -> Result<(), Error> {
    let engine = session.engine();
    let Some(source) = Definition::read(session, &keep.source.table).await? else { return Ok(()) };
    let column = match &keep.source.column {
        Some(name) if source.column(name).is_none() => return Ok(()),
        name => name.as_ref().and_then(|name| source.column(name)),
    };
    if engine == Engine::Postgres {
        session.write(&fences(keep, column)).await?;
    }

    let from = format!("{} AS {TARGET}", keep.source.table);
    let is_written =
        column.map_or_else(|| "1 = 1".to_owned(), |column| format!("NOT {}", is_default(engine, TARGET, column)));
    if !has_rows(session, &format!("{from} WHERE {is_written}")).await? {
        return Ok(());
    }

    let kept = table(engine, session.tenant(), &keep.kept);
    let mut copied = copied(keep, &source, column);
    let mut wanted = if keep.keeps_defaults { "1 = 1".to_owned() } else { is_written };
    let (mut statements, mut rows_before) = (Vec::new(), 0);
    match Definition::read(session, &kept).await? {
        None => statements = creation(session, &kept, &copied),
        Some(earlier) => {
            // Other columns have got another name since, so no client can have written them.
            copied.retain(|one| earlier.column(one.name).is_some());
            let here = Vec::from_iter(copied.iter().map(|one| of(engine, TARGET, &one.column.name)));
            let there = Vec::from_iter(copied.iter().map(|one| of(engine, &quote(engine, &keep.kept), one.name)));
            wanted = format!("{wanted} AND NOT {}", is_among(engine, &here, &there, &kept));
            if copied.is_empty() || !has_rows(session, &format!("{from} WHERE {wanted}")).await? {
                return Ok(());
            }
            rows_before = last_row(session, &kept).await?;
        }
    }
    let key = joined(source.key(), ", ", |column| of(engine, TARGET, &column.name));
    let order = if key.is_empty() { key } else { format!("ORDER BY {key}") };
    let insert = format!(
        "INSERT INTO {kept} ({ROW}, {}) SELECT {rows_before} + row_number() OVER ({order}), {} FROM {from} WHERE {wanted}",
        joined(&copied, ", ", |one| quote(engine, one.name)),
        joined(&copied, ", ", |one| of(engine, TARGET, &one.column.name))
    );
    statements.extend(unpublished(engine, &kept, vec![insert]));
    session.write(&statements).await.map(|_| ())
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

fn creation(session: &impl Session, kept: &str, copied: &[Copied<'_>]) -> Vec<String> {
    let engine = session.engine();
    let columns = joined(copied, ", ", |one| format!("{} {}", quote(engine, one.name), one.column.kept_type));
    let number = if engine == Engine::Sqlite { "integer" } else { "bigint" };
    let create =
        format!("CREATE TABLE IF NOT EXISTS {kept} ({ROW} {number} PRIMARY KEY, {CAUSE} varchar(32), {columns})");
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

/// The triggers that reject a client's own writes. Cascades and the writes of triggers pass, because the old release causes them too.
///
/// The condition raises the error itself, so no function must be created and dropped.
fn fences(keep: &Keep, column: Option<&Column>) -> Vec<String> {
    const ENGINE: Engine = Engine::Postgres;
    let conditions = match column {
        None => ["true".to_owned(), "true".to_owned()],
        Some(column) => {
            let inserts = match column.default {
                Default::Value(_) => format!("NOT {}", is_default(ENGINE, "NEW", column)),
                Default::Varying => "false".to_owned(),
            };
            let [new, old] = ["NEW", "OLD"].map(|row| of(ENGINE, row, &column.name));
            [inserts, format!("NOT {}", is_same(ENGINE, &new, &old))]
        }
    };
    let object =
        keep.object.column.iter().fold(keep.object.table.clone(), |table, column| format!("{table}.{column}"));
    let error = format!("concat({})::boolean", literal(ENGINE, &format!("{object} is being rolled back")));
    let create = |((name, event), condition): ((String, &str), String)| {
        format!(
            "CREATE TRIGGER {name} BEFORE {event} ON {} FOR EACH ROW \
             WHEN (CASE WHEN pg_trigger_depth() = 0 AND {condition} THEN {error} END) EXECUTE FUNCTION suppress_redundant_updates_trigger()",
            keep.source.table
        )
    };
    let triggers = keep.fences().into_iter().zip(["INSERT", "UPDATE"]).zip(conditions).map(create);
    keep.unfence().into_iter().chain(triggers).collect()
}
