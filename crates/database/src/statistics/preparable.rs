//! Makes a statement of the statistics one that a server can prepare again.

use super::{Form, Statement, Word};
use lockstep_core::Engine;
use lockstep_sql::{Kind, quote};

/// How MariaDB and MySQL abbreviate a list of values.
const LIST: &str = "(...)";

impl Statement {
    /// Its query, with a placeholder for every value. `None` if it has no query, or names a helper of Lockstep.
    #[must_use]
    pub fn to_prepare(&self, engine: Engine) -> Option<String> {
        let Form::Query(query) = &self.form else { return None };
        if self.words.iter().any(|word| word.text.starts_with("lockstep_")) {
            return None;
        }
        let (mut sql, mut places, mut previous) = (String::new(), 0, None);
        for word in self.words[query.clone()].iter().filter(|word| word.kind != Kind::Symbol || word.text != "$") {
            if previous.is_some_and(|previous| !are_joined(previous, word)) {
                sql.push(' ');
            }
            match word.kind {
                Kind::Name => sql.push_str(&quote(engine, &word.text)),
                Kind::Text | Kind::Number if engine == Engine::Postgres => {
                    places += 1;
                    sql.push_str(&format!("${places}"));
                }
                _ => sql.push_str(&word.text),
            }
            previous = Some(word);
        }
        Some(if engine == Engine::Postgres { sql } else { with_lists(&sql) })
    }
}

/// An operator comes as single symbols. MySQL allows no blank after the name of a function.
fn are_joined(first: &Word, second: &Word) -> bool {
    match (first.kind, second.kind) {
        (Kind::Symbol, Kind::Symbol) => {
            first.text != "?" && second.text != "-" && (second.text != "?" || first.text == "(")
        }
        (Kind::Word, Kind::Symbol) => second.text == "(",
        _ => false,
    }
}

/// The list of an INSERT gets a place for each listed column, and any other list gets one.
fn with_lists(sql: &str) -> String {
    let sql = match sql.split_once(&format!("VALUES{LIST}")) {
        Some((head, tail)) => format!("{head}VALUES({}){tail}", vec!["?"; head.split(',').count()].join(", ")),
        None => sql.to_owned(),
    };
    sql.replace(LIST, "(?)").replace(",...", "")
}
