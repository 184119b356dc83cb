//! What `init` asks about the application, once: its database user and its driver.

use crate::command::change::prompt;
use lockstep_core::Engine;
use lockstep_proto::view::Driver;

/// Completes what the project's framework shows. Without a terminal, or without an answer, the rest stays unknown.
pub(super) fn driver(known: Driver, engine: Engine) -> Driver {
    let names_columns = known.names_columns.or_else(|| {
        ask("does every program that uses these databases, also a loader or a script, name its columns in every SELECT, INSERT and COPY, without asking the database for them")
    });
    let prepares_statements = known.prepares_statements.or_else(|| {
        (engine == Engine::Postgres)
            .then(|| ask("does its driver keep prepared statements on the server"))
            .flatten()
    });
    Driver { names_columns, prepares_statements }
}

/// The database users of its releases. SQLite has none.
pub(super) fn users(given: &[String], engine: Engine) -> Vec<String> {
    if !given.is_empty() || engine == Engine::Sqlite {
        return given.to_vec();
    }
    let answer = prompt("which database user does the application connect as? [Enter: not known]");
    answer.filter(|user| !user.is_empty()).into_iter().collect()
}

fn ask(question: &str) -> Option<bool> {
    match prompt(&format!("{question}? [y/n, Enter: not known]"))?.to_lowercase().as_str() {
        "y" | "yes" => Some(true),
        "n" | "no" => Some(false),
        _ => None,
    }
}
