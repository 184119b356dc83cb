//! Finding and replacing the name of a column in SQL that the server printed or a person wrote, token by token. For text
//! that is rewritten for another column, and for bodies. What uses what is in [`crate::catalog::dependencies`].

use crate::fold::postgres::syntax::lex;
use lockstep_core::Engine;
use lockstep_sql::token::{Reader, Token, is_syntax};

/// True when a quote or a comment does not end, as in a function of another language. Such a text may mean anything.
fn is_unreadable(sql: &str) -> bool {
    lockstep_sql::pieces(Engine::Postgres, sql).any(|piece| !piece.is_closed)
}

/// True when `sql` may mean the column somewhere.
pub(crate) fn mentions(sql: &str, column: &str) -> bool {
    let tokens = lex(sql);
    (0..tokens.len()).any(|at| is_column(&tokens, at, column)) || is_unreadable(sql)
}

/// True when `sql` may name the type somewhere.
pub(crate) fn mentions_type(sql: &str, name: &str) -> bool {
    lex(sql).iter().any(|token| token.names(name)) || is_unreadable(sql)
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

#[cfg(test)]
mod tests {
    use super::{mentions, with_column};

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
