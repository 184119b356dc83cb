//! Bodies between BEGIN and END, in which a semicolon does not end the statement.

use lockstep_core::Engine;
use lockstep_sql::is_mysql;

/// How deep in bodies between BEGIN and END the text is after `word`; `words` are those of the statement so far.
pub(super) fn depth_after(engine: Engine, depth: usize, words: &[String], word: &str) -> usize {
    let is_create = words.first().is_some_and(|first| first == "create");
    let follows = |before: &str| words.last().is_some_and(|last| last == before);
    match (word, is_mysql(engine)) {
        // MySQL and MariaDB: `END IF`, `END LOOP` and the like end what is not counted, and `END CASE` begins nothing.
        ("if" | "loop" | "while" | "repeat", true) if follows("end") && makes_routine(words) => depth + 1,
        ("case", true) if follows("end") => depth,
        ("begin" | "case", _) if depth > 0 => depth + 1,
        ("end", _) => depth.saturating_sub(1),
        ("begin", true) if makes_routine(words) => 1,
        // A trigger of SQLite.
        ("begin", false)
            if engine == Engine::Sqlite && is_create && words.iter().any(|word| word == "trigger") =>
        {
            1
        }
        // A function of PostgreSQL whose body is SQL: BEGIN ATOMIC.
        ("atomic", false) if is_create && follows("begin") => 1,
        _ => depth,
    }
}

/// True for a trigger, routine or event of MySQL and MariaDB: it has a body.
fn makes_routine(words: &[String]) -> bool {
    const KINDS: [&str; 6] = ["table", "trigger", "procedure", "function", "event", "view"];
    let creates = words.first().is_some_and(|first| first == "create" || first == "alter");
    let kind = words.iter().find(|word| KINDS.contains(&word.as_str()));
    creates && kind.is_some_and(|kind| kind != "table" && kind != "view")
}
