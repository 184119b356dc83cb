//! Logical replication. A subscriber runs each DDL statement at the same position of the stream as its publisher.
//!
//! In the statement's own transaction, the [`publisher`] inserts a message into its ledger and deletes it again. A trigger on the
//! [`subscriber`]'s copy of the ledger runs the message. See `docs/internals/adr/0013-ddl-travels-in-the-stream.md`.
//!
//! Deliberately absent: a part for the subscriber's agent in running DDL. Replication must go on while that agent is down.

mod effect;
pub(super) mod publisher;
pub(super) mod subscriber;

use serde::Serialize;

/// One statement of a message. `subscriber.sql` reads it, possibly that of another release: only add fields.
#[derive(Default, Serialize)]
struct Item {
    sql: String,
    /// A subscriber that has this table must not skip the statement: rows depend on it.
    #[serde(skip_serializing_if = "Option::is_none")]
    needed_by: Option<String>,
    /// True for a [generator](lockstep_sql::generator).
    is_generator: bool,
    /// True for a block or a call, which may write rows.
    is_code: bool,
    /// True when the subscriber may have run the statement already.
    in_doubt: bool,
}

/// A value as an SQL expression of the type `jsonb`.
fn jsonb(value: &impl Serialize) -> String {
    let json = serde_json::to_string(value).expect("texts and lists always serialise");
    format!("{}::pg_catalog.jsonb", crate::statement::literal(&json))
}

/// The settings that decide what a statement means, as an SQL expression of the type `jsonb`.
fn current_settings() -> String {
    let pairs = ["search_path", "TimeZone", "DateStyle", "IntervalStyle", "check_function_bodies"]
        .map(|name| format!("'{name}', pg_catalog.current_setting('{name}')"));
    format!("pg_catalog.jsonb_build_object({})", pairs.join(", "))
}
