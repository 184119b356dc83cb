//! Comments that MySQL and MariaDB run: `/*!40101 ... */`, `/*M!100100 ... */`. Dumps are full of them.

use lockstep_core::Engine;

/// MariaDB passes over what is only for these versions of MySQL.
const ONLY_MYSQL: std::ops::RangeInclusive<u32> = 50_700..=99_999;

/// No server has this version. `mariadb-dump` puts a command for the client behind it.
const NEVER: u32 = 999_999;

/// If the text begins with a comment that the engine runs: where the SQL in it begins.
pub(super) fn inside(engine: Engine, text: &str) -> Option<usize> {
    let start = match engine {
        Engine::Mariadb if text.starts_with("/*M!") => 4,
        Engine::Mariadb | Engine::Mysql if text.starts_with("/*!") => 3,
        _ => return None,
    };
    let digits = text[start..].find(|c: char| !c.is_ascii_digit()).unwrap_or(0);
    let version: u32 = text[start..start + digits].parse().unwrap_or(0);
    let is_run = engine == Engine::Mysql || start == 4 || !ONLY_MYSQL.contains(&version);
    (is_run && version < NEVER).then_some(start + digits)
}

/// The statement as the server reads it: without the marks around comments that it runs.
pub(super) fn unwrapped(engine: Engine, sql: &str) -> String {
    if !sql.contains("/*") {
        return sql.to_owned();
    }
    let mut text = String::with_capacity(sql.len());
    let (mut rest, mut is_open) = (sql, false);
    while let Some(piece) = lockstep_sql::first(engine, rest) {
        let opening = inside(engine, rest);
        if let Some(mark) = opening.or((is_open && rest.starts_with("*/")).then_some(2)) {
            is_open = opening.is_some();
            text.push(' ');
            rest = &rest[mark..];
            continue;
        }
        text.push_str(piece.text);
        rest = &rest[piece.text.len()..];
    }
    text.trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::unwrapped;
    use lockstep_core::Engine::{Mariadb, Mysql};

    #[test]
    fn what_is_run_is_unwrapped_and_what_is_not_stays_a_comment() {
        let squeezed = |engine, sql: &str| unwrapped(engine, sql).split_whitespace().collect::<Vec<_>>().join(" ");
        for engine in [Mariadb, Mysql] {
            assert_eq!(squeezed(engine, "/*!40101 SET NAMES utf8 */"), "SET NAMES utf8");
            let definer = "/*!50003 CREATE*/ /*!50017 DEFINER=`a`@`*/`*/ x";
            assert_eq!(squeezed(engine, definer), "CREATE DEFINER=`a`@`*/` x");
            assert_eq!(squeezed(engine, "a '/*! b */'"), "a '/*! b */'");
            assert_eq!(squeezed(engine, "a /* ' */ /*! b */ /* ' */"), "a /* ' */ b /* ' */");
            assert_eq!(squeezed(engine, "a /* b */"), "a /* b */");
        }
        let on_both = |sql| [Mariadb, Mysql].map(|engine| squeezed(engine, sql));
        assert_eq!(on_both("a /*!80000 b */ c"), ["a /*!80000 b */ c", "a b c"]);
        let first_line_of_dump = r"/*M!999999\- enable the sandbox mode */";
        assert_eq!(on_both(first_line_of_dump), [first_line_of_dump; 2]);
        assert_eq!(on_both("a /*M!100100 b */"), ["a b", "a /*M!100100 b */"]);
    }
}
