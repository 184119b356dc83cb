//! Some tools write the name of their database into their statements. A file must suit every database.

use lockstep_core::Engine;
use lockstep_sql::{Kind, is_mysql, pieces, unquoted};

/// Removes the name where it qualifies another one. In a statement that `writes_rows`, a string with the name becomes a call.
pub(crate) fn without(engine: Engine, sql: &str, database: &str, writes_rows: bool) -> String {
    let call = if is_mysql(engine) { "DATABASE()" } else { "current_database()" };
    let (mut rest, mut replaced) = (pieces(engine, sql).peekable(), String::with_capacity(sql.len()));
    while let Some(piece) = rest.next() {
        let is_name = engine != Engine::Sqlite && unquoted(piece.text) == database;
        match piece.kind {
            Kind::Name | Kind::Word if is_name && rest.next_if(|next| next.text == ".").is_some() => {}
            Kind::Text if is_name && writes_rows => replaced.push_str(call),
            _ => replaced.push_str(piece.text),
        }
    }
    replaced
}

#[cfg(test)]
mod tests {
    use super::without;
    use lockstep_core::Engine::{Mariadb, Postgres};

    #[test]
    fn only_the_whole_name_is_replaced() {
        for (engine, sql, writes_rows, expected) in [
            (
                Mariadb,
                "INSERT INTO `copy`.`a` VALUES ('copy', 'copy.a')",
                true,
                "INSERT INTO `a` VALUES (DATABASE(), 'copy.a')",
            ),
            (Postgres, "DELETE FROM a WHERE b = 'copy'", true, "DELETE FROM a WHERE b = current_database()"),
            (
                Mariadb,
                "ALTER TABLE copy.a ADD copy text DEFAULT 'copy'",
                false,
                "ALTER TABLE a ADD copy text DEFAULT 'copy'",
            ),
        ] {
            assert_eq!(without(engine, sql, "copy", writes_rows), expected);
        }
    }
}
