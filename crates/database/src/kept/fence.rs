//! PostgreSQL: triggers reject a client's own writes of a table or column while its values are being kept.
//!
//! Cascades and the writes of triggers pass, because the old release causes them too. The condition raises the error itself, so no
//! function must be created and dropped.

use super::definition::{Column, Default};
use super::spelling::{is_default, is_same, of};
use lockstep_core::Engine;
use lockstep_sql::kept::Keep;
use lockstep_sql::{literal, quote};

const ENGINE: Engine = Engine::Postgres;

/// They can be repeated. `column` is `None` for a whole table.
pub(super) fn statements(keep: &Keep, column: Option<&Column>) -> Vec<String> {
    let mut statements = keep.unfence().to_vec();
    let conditions = match column {
        None => ["true".to_owned(), "true".to_owned()],
        Some(column) => {
            let [new, old] = ["NEW", "OLD"].map(|row| of(ENGINE, row, &column.name));
            let inserts = match &column.default {
                Default::Value(_) => format!("NOT {}", is_default(ENGINE, "NEW", column)),
                Default::Varying(Some(default)) => {
                    let setting = literal(ENGINE, &format!("lockstep.default_{}", keep.id()));
                    statements
                        .extend((!default.contains(&setting)).then(|| noting(keep, column, default, &setting)));
                    format!(
                        "NOT {}",
                        is_same(ENGINE, &new, &without_mark(&format!("current_setting({setting}, true)")))
                    )
                }
                Default::Varying(None) => "false".to_owned(),
            };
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
    statements.extend(keep.fences().into_iter().zip(["INSERT", "UPDATE"]).zip(conditions).map(create));
    statements
}

/// Makes a volatile default note each value in a `setting`, so that a trigger can tell it from a client's.
fn noting(keep: &Keep, Column { name, data_type, .. }: &Column, default: &str, setting: &str) -> String {
    let noted =
        without_mark(&format!("set_config({setting}, '=' || CAST(CAST({default} AS {data_type}) AS text), true)"));
    let (table, column) = (&keep.source.table, quote(ENGINE, name));
    format!("ALTER TABLE {table} ALTER COLUMN {column} SET DEFAULT CAST({noted} AS {data_type})")
}

/// A setting has the empty text for NULL, so each value has a character before it.
fn without_mark(noted: &str) -> String {
    format!("substr(nullif({noted}, ''), 2)")
}
