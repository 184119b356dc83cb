//! Django's new content types and permissions, as a capture writes them. They are bookkeeping too, and need no decision.

use super::{Entry, uses_rows_of};
use crate::name;
use crate::rules::outline::Outline;
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;
use lockstep_sql::token::{Reader, tokens};

/// Django fills them after its migrations. The second refers to the first.
pub const PERMISSION_TABLES: [&str; 2] = ["django_content_type", "auth_permission"];

/// The revert of such an insertion: users may have been given a permission meanwhile.
pub const REVERT_NOTHING: &str = "SELECT 1";

/// Takes the insertions that no other use of these tables follows.
pub(super) fn take_from(engine: Engine, statements: &mut Vec<ScriptStatement>) -> Vec<(Entry, ScriptStatement)> {
    let uses_them =
        |statement: &ScriptStatement| PERMISSION_TABLES.iter().any(|table| uses_rows_of(engine, statement, table));
    let mut taken = Vec::new();
    while let Some(last) = statements.iter().rposition(uses_them)
        && let Some(entry) = insertion(engine, &statements[last])
    {
        taken.push((entry, statements.remove(last)));
    }
    taken.reverse();
    taken
}

/// True for such an insertion. Its revert is the capture's, not the author's.
#[must_use]
pub fn is_permission_insertion(engine: Engine, statement: &ScriptStatement) -> bool {
    insertion(engine, statement).is_some()
}

/// `None` unless the statement adds the rows that are missing, and changes no others.
fn insertion(engine: Engine, statement: &ScriptStatement) -> Option<Entry> {
    let table = Outline::of(engine, statement).writes.into_iter().next()?.table;
    let tokens = tokens(engine, &statement.sql);
    let mut rest = Reader::new(&tokens);
    let has_values = rest.word("insert into") && rest.skip_past("values");
    let ending = rest.skip_past("on").then(|| rest.text().to_ascii_lowercase())?;

    let is_insertion = has_values
        && PERMISSION_TABLES.contains(&name::bare(&table))
        && ["conflict do nothing", "duplicate key update id = id"].contains(&ending.as_str())
        && statement.directives == [Directive::Revert { statement: REVERT_NOTHING.to_owned() }];
    is_insertion.then(|| Entry {
        table,
        forward: statement.sql.clone(),
        revert: REVERT_NOTHING.to_owned(),
        adds: None,
        removes: None,
        leaves: None,
        heads: None,
        line: statement.line.clone(),
        is_written: true,
        declared: None,
    })
}

#[cfg(test)]
mod tests {
    use super::take_from;
    use crate::script::parse;
    use lockstep_core::Engine::Postgres;

    #[test]
    fn an_insertion_stays_in_place_if_a_later_statement_may_need_it() {
        let insert = "-- lockstep: revert SELECT 1\nINSERT INTO auth_permission (name) VALUES ('a') ON CONFLICT DO NOTHING;\n";
        for (text, expected) in [
            (format!("{insert}DROP TABLE a;\n{insert}"), 2),
            (format!("{insert}INSERT INTO grants SELECT id FROM auth_permission;\n{insert}"), 1),
            (insert.replace("NOTHING", "UPDATE SET name = 'b'"), 0),
            (insert.replace("SELECT 1", "DELETE FROM auth_permission"), 0),
        ] {
            let mut statements = parse(Postgres, &text).unwrap().statements;
            assert_eq!(take_from(Postgres, &mut statements).len(), expected, "{text}");
        }
    }
}
