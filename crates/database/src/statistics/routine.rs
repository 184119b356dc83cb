//! Whether a statement in PostgreSQL's statistics comes from the body of a function. Judged by words: the statistics have no values.

use super::{Statement, Word, words};
use lockstep_core::Engine;
use lockstep_sql::Kind;

const END: &str = ";";

/// In PL/pgSQL, a statement or an expression follows one of these.
const BEFORE: [&str; 12] =
    [END, "begin", "then", "else", "loop", "if", "elsif", "while", "return", "query", "in", "for"];

/// And one of these follows it.
const AFTER: [&str; 3] = [END, "then", "loop"];

/// The body of a function in SQL or PL/pgSQL.
pub(crate) struct RoutineBody {
    /// Between two [`END`]s, without the variables that receive results.
    words: Vec<String>,
}

impl RoutineBody {
    pub(crate) fn new(source: &str) -> Self {
        let words = significant(&words(Engine::Postgres, source));
        Self { words: [vec![END.to_owned()], words, vec![END.to_owned()]].concat() }
    }

    /// True when it has the whole statement, apart from its values.
    pub(crate) fn has(&self, statement: &Statement) -> bool {
        let wanted = significant(&statement.words);
        // PostgreSQL 13 runs an expression as a query.
        let expression = wanted.split_first().filter(|(first, _)| *first == "select").map(|(_, rest)| rest);
        self.has_whole(&wanted) || expression.is_some_and(|expression| self.has_whole(expression))
    }

    fn has_whole(&self, wanted: &[String]) -> bool {
        let is_whole = |window: &[String]| match window {
            [before, middle @ .., after] => {
                middle == wanted && BEFORE.contains(&before.as_str()) && AFTER.contains(&after.as_str())
            }
            _ => false,
        };
        !wanted.is_empty() && self.words.windows(wanted.len() + 2).any(is_whole)
    }
}

/// Keywords, names and semicolons in lower case, without constants and without `INTO variables`.
fn significant(words: &[Word]) -> Vec<String> {
    let (mut kept, mut rest) = (Vec::<String>::new(), words);
    while let [word, after @ ..] = rest {
        rest = after;
        let text = word.text.to_lowercase();
        let follows_verb = kept.last().is_some_and(|last| last == "insert" || last == "merge");
        match (word.kind, text.as_str()) {
            (Kind::Word, "true" | "false" | "null") => {}
            (Kind::Word, "perform") => kept.push("select".to_owned()),
            (Kind::Word, "into") if !follows_verb => rest = behind_variables(rest),
            (Kind::Word | Kind::Name, _) | (Kind::Symbol, END) => kept.push(text),
            _ => {}
        }
    }
    kept
}

/// Skips `[STRICT] name, record.field`.
fn behind_variables(mut words: &[Word]) -> &[Word] {
    loop {
        words = match words {
            [strict, rest @ ..] if strict.text.eq_ignore_ascii_case("strict") => rest,
            [_, separator, rest @ ..] if [",", "."].contains(&separator.text.as_str()) => rest,
            [_, rest @ ..] => return rest,
            [] => return words,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_statements_of_a_body_are_found() {
        let body = RoutineBody::new(
            "DECLARE n int; BEGIN
                 SELECT count(*), 1 INTO STRICT n, NEW.m FROM users WHERE name = 'a' AND active = true;
                 IF EXISTS (SELECT FROM bans) THEN PERFORM audit(id) FROM staff; END IF;
                 INSERT INTO log SELECT mail FROM users RETURNING id INTO n;
             END",
        );
        for (text, is_found) in [
            ("SELECT count(*), $1          FROM users WHERE name = $2 AND active = $3", true),
            ("EXISTS (SELECT FROM bans)", true),
            ("SELECT EXISTS (SELECT FROM bans)", true),
            ("SELECT audit(id) FROM staff", true),
            ("INSERT INTO log SELECT mail FROM users RETURNING id", true),
            ("SELECT count(*) FROM users", false),
            ("SELECT mail FROM users RETURNING id", false),
            ("SELECT $1", false),
            ("BEGIN", false),
        ] {
            let statement = Statement::new(Engine::Postgres, String::new(), None, 1, text, false);
            assert_eq!(body.has(&statement), is_found, "{text}");
        }
    }
}
