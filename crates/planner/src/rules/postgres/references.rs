//! Finding and replacing the name of a column in SQL that the server printed or a person wrote, token by token.

use crate::rules::postgres::syntax::lex;
use crate::rules::postgres::table_name::Name;
use crate::tokens::{Reader, Token, is_syntax};
use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::postgres::quote_if_needed;

/// True when a quote or a comment does not end, as in a function of another language. Such a text may mean anything.
fn is_unreadable(sql: &str) -> bool {
    lockstep_sql::pieces(Engine::Postgres, sql).any(|piece| !piece.is_closed)
}

/// True when `sql` may mean the column somewhere.
pub(crate) fn mentions(sql: &str, column: &str) -> bool {
    let tokens = lex(sql);
    (0..tokens.len()).any(|at| is_column(&tokens, at, column)) || is_unreadable(sql)
}

/// True when `sql` may mean this table or view, and not only one of the same name in another schema.
pub(crate) fn mentions_relation(sql: &str, relation: &Name) -> bool {
    let tokens = lex(sql);
    let is_in_schema = |at: usize| match &tokens[..at] {
        [.., schema, dot] if dot.is_symbol(".") => schema.names(&relation.schema),
        // The server ends a query with a semicolon, and prints every relation with its schema.
        _ => relation.schema == "public" && !sql.ends_with(';'),
    };
    (0..tokens.len()).any(|at| is_column(&tokens, at, &relation.name) && is_in_schema(at)) || is_unreadable(sql)
}

/// True when `sql` may name the type somewhere.
pub(crate) fn mentions_type(sql: &str, name: &str) -> bool {
    lex(sql).iter().any(|token| token.names(name)) || is_unreadable(sql)
}

/// True when the query may read this column of this table. `is_relation` knows tables and views by their bare names: a column behind the
/// name that the query gives to another of them is not meant.
pub(crate) fn may_read(sql: &str, table: &str, column: &str, is_relation: &dyn Fn(&str) -> bool) -> bool {
    let tokens = lex(sql);
    let (mut own, mut others) = (Vec::new(), Vec::new());
    for (at, token) in tokens.iter().enumerate() {
        let mut behind = Reader::new(&tokens[at + 1..]);
        behind.word("AS");
        let is_alias = |next: &Token| next.is_name() && !is_keyword(next);
        let called = &behind.take_if(is_alias).unwrap_or(token).value;
        // What a query in brackets reads is not looked into.
        if token.names(table) || token.is_symbol(")") {
            own.push(called);
        } else if token.is_name() && is_relation(&token.value) {
            others.push(called);
        }
    }
    let mut meant = (0..tokens.len()).filter(|at| is_column(&tokens, *at, column) || is_all_columns(&tokens, *at));
    meant.any(|at| match &tokens[..at] {
        [.., qualifier, dot] if dot.is_symbol(".") => {
            own.contains(&&qualifier.value) || !others.contains(&&qualifier.value)
        }
        // What a column of the query is called.
        before => !before.last().is_some_and(|word| word.is_word("AS")),
    })
}

/// True for a star that stands for all columns; it counts for no one row, and multiplies nothing.
fn is_all_columns(tokens: &[Token], at: usize) -> bool {
    let is_last = tokens.get(at + 1).is_none_or(|next| next.is_symbol(",") || next.is_word("FROM"));
    let leads_to_it = |before: &Token| match &*before.value {
        "," | "." => true,
        "select" | "distinct" | "all" => before.kind == Kind::Word,
        // Behind DISTINCT ON (...).
        other => other == ")" && is_last,
    };
    tokens[at].is_symbol("*") && tokens[..at].last().is_some_and(leads_to_it)
}

/// `sql` with another column in the place of `column`.
pub(crate) fn with_column(sql: &str, column: &str, other: &str) -> String {
    let tokens = lex(sql);
    let token =
        |at: usize| if is_column(&tokens, at, column) { tokens[at].renamed(other) } else { tokens[at].clone() };
    Reader::new(&Vec::from_iter((0..tokens.len()).map(token))).tail()
}

fn is_column(tokens: &[Token], at: usize, column: &str) -> bool {
    // Behind `::` the schema's name may come before the type's.
    let mut before = &tokens[..at];
    while let [rest @ .., _, dot] = before
        && dot.is_symbol(".")
    {
        before = rest;
    }
    let is_type = matches!(before, [.., one, two] if one.is_symbol(":") && two.is_symbol(":"));
    let is_function_or_table = tokens.get(at + 1).is_some_and(|next| next.is_symbol("(") || next.is_symbol("."));
    tokens[at].names(column) && !is_type && !is_function_or_table && !is_syntax(tokens, at)
}

/// True when the trigger calls the function.
pub(crate) fn calls(trigger: &str, function: &Name) -> bool {
    let tokens = lex(trigger);
    let mut words = Reader::new(&tokens);
    words.take_until(&["EXECUTE FUNCTION", "EXECUTE PROCEDURE"]);
    words.take(2);
    words.full_name().is_ok_and(|called| called == *function)
}

/// True for a bare word that cannot be the alias of a table.
fn is_keyword(token: &Token) -> bool {
    token.kind == Kind::Word
        && token.text.is_ascii()
        && !token.text.contains('$')
        && quote_if_needed(&token.value) != token.value
}

#[cfg(test)]
mod tests {
    use super::{may_read, mentions, with_column};

    #[test]
    fn a_column_of_another_table_is_not_meant() {
        let reads = |sql| may_read(sql, "post", "name", &|name| ["post", "community"].contains(&name));
        for sql in [
            "SELECT p.name FROM post p, community c",
            "SELECT name FROM post, community c",
            "SELECT post.name FROM public.post",
            "SELECT x.name FROM (SELECT * FROM post) x",
            "SELECT c.name FROM (SELECT * FROM post) AS c WHERE EXISTS (SELECT FROM community c)",
            "SELECT c.id FROM community c JOIN post AS p ON p.name = c.title",
            "SELECT c.name FROM community c WHERE EXISTS (SELECT FROM post c WHERE c.name = 'a')",
            "SELECT * FROM post",
            "SELECT p.*, 1 FROM post p JOIN community c ON true",
            "SELECT DISTINCT ON (p.id) * FROM post p",
        ] {
            assert!(reads(sql), "{sql}");
        }
        for sql in [
            "SELECT c.name FROM post p, community c",
            "SELECT p.title AS name FROM post p",
            "SELECT community.name FROM community JOIN post p ON p.community = community.id",
            "SELECT c.*, count(*), (p.a) * p.b FROM post p, community c",
        ] {
            assert!(!reads(sql), "{sql}");
        }
    }

    #[test]
    fn columns_are_told_from_functions_types_and_strings() {
        let sql = "lower(name) = 'name' AND \"Name\" <> x::name AND t.name > 0";
        assert_eq!(
            with_column(sql, "name", "a\"b"),
            "lower(\"a\"\"b\") = 'name' AND \"Name\" <> x::name AND t.\"a\"\"b\" > 0"
        );
        assert!(!mentions("lower(a) > '1'", "lower") && mentions("E'\\'' || \"a\"\"b\"", "a\"b"));
    }
}
