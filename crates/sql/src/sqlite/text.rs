//! SQLite's definitions are texts, as written or as introspection normalises them. Rules read and rewrite both.

use crate::Kind;
use crate::token::{Reader, Token, is_syntax, verbatim};
use lockstep_core::Engine;

/// Operators that normalised texts have in pieces.
const OPERATORS: [&str; 10] = ["||", "<>", "<=", ">=", "==", "!=", "<<", ">>", "->", "->>"];

/// The tokens of a text. An operator is one, and so is a blob.
pub fn tokens(sql: &str) -> Vec<Token> {
    let mut tokens = crate::token::tokens(Engine::Sqlite, sql);
    tokens.dedup_by(|next, last| {
        let whole = format!("{}{}", last.text, next.text);
        let is_one = OPERATORS.contains(&whole.as_str()) || (last.is_word("x") && next.kind == Kind::Text);
        if is_one {
            (last.kind, last.text, last.value) = (next.kind, whole.clone(), whole);
        }
        is_one
    });
    tokens
}

/// Tokens as text again, spaced as people do. Names keep their quotes: in double quotes, SQLite takes an unknown name for a string.
pub fn render(tokens: &[Token]) -> String {
    let mut text = String::new();
    for (at, token) in tokens.iter().enumerate() {
        let is_close = [")", ",", "."].contains(&token.text.as_str());
        if at > 0 && !is_close && !["(", "."].contains(&tokens[at - 1].text.as_str()) {
            text.push(' ');
        }
        text.push_str(&token.text);
    }
    text
}

/// A definition that the engine takes: introspection's texts have operators in pieces.
pub fn executable(definition: &str) -> String {
    render(&tokens(definition))
}

/// As [`executable`], for an index, a trigger or a view. Normalised texts have names in lower case only; the name of the object itself
/// is kept unchanged.
pub fn definition_of(name: &str, definition: &str) -> String {
    // CREATE and what it creates stand before the name.
    render(&renamed_where(definition, name, name, |tokens, at| at >= 2 && !mentions(&tokens[2..at], name)))
}

/// True when the text has this name in it. It may be another thing of the same name: callers err on that side.
pub fn mentions(tokens: &[Token], name: &str) -> bool {
    tokens.iter().any(|token| token.names(name))
}

/// As [`mentions`], for a definition in the catalog.
pub fn uses(definition: &str, name: &str) -> bool {
    mentions(&tokens(definition), name)
}

/// True when the expression is this column and nothing else.
pub fn is_column(expression: &str, column: &str) -> bool {
    matches!(&tokens(expression)[..], [token] if token.names(column))
}

/// The text with a column's name replaced wherever it stands, a function or table of the same name aside.
pub fn renamed(sql: &str, from: &str, to: &str) -> String {
    render(&renamed_where(sql, from, to, |tokens, at| !is_syntax(tokens, at) && !is_qualifier(tokens, at)))
}

/// The tokens of a text, with a name replaced at those positions where it is meant.
pub fn renamed_where(sql: &str, from: &str, to: &str, is_meant: impl Fn(&[Token], usize) -> bool) -> Vec<Token> {
    let mut tokens = tokens(sql);
    for at in 0..tokens.len() {
        if tokens[at].names(from) && is_meant(&tokens, at) {
            tokens[at] = tokens[at].renamed(to);
        }
    }
    tokens
}

/// A part of a table's definition, or the key of an index, for a table of this name. Only that name can qualify its columns.
pub fn for_table(sql: &str, table: &str) -> String {
    let mut tokens = tokens(sql);
    let qualifiers = Vec::from_iter((0..tokens.len()).filter(|at| is_qualifier(&tokens, *at)));
    if qualifiers.is_empty() {
        return sql.to_owned();
    }
    qualifiers.into_iter().for_each(|at| tokens[at] = tokens[at].renamed(table));
    verbatim(&tokens)
}

/// True when the token at this position is a table before one of its columns.
pub fn is_qualifier(tokens: &[Token], at: usize) -> bool {
    let is_dot = |offset: usize| tokens.get(at + offset).is_some_and(|token| token.is_symbol("."));
    tokens[at].is_name() && is_dot(1) && !is_dot(3)
}

pub(super) fn quote(name: &str) -> String {
    crate::quote(Engine::Sqlite, name)
}

/// The statement that renames a table.
pub fn renaming(from: &str, to: &str) -> String {
    format!("ALTER TABLE {} RENAME TO {}", quote(from), quote(to))
}

/// A condition that two values differ. To `IS`, 1 and 1.0 are the same.
pub fn differ(one: &str, other: &str) -> String {
    format!("{one} COLLATE BINARY IS NOT {other} OR typeof({one}) <> typeof({other})")
}

/// Takes a name with or without the name of its schema, which may be `main`.
pub(super) fn object_name(reader: &mut Reader<'_>) -> Option<String> {
    let first = reader.name()?;
    if reader.symbol(".") { reader.name().filter(|_| first.eq_ignore_ascii_case("main")) } else { Some(first) }
}

/// The name that each item of a list begins with.
pub(super) fn names_of(list: Reader<'_>) -> Vec<String> {
    list.items().into_iter().filter_map(|mut item| item.name()).collect()
}

/// True when the name is one of these.
pub fn includes(names: &[String], name: &str) -> bool {
    names.iter().any(|other| other.eq_ignore_ascii_case(name))
}

#[cfg(test)]
mod tests {
    use super::{Reader, executable, renamed, tokens};

    #[test]
    fn normalised_texts_become_executable_and_executable_ones_stay_so() {
        for (text, expected) in [
            ("select a | | b where c < > 1 and d > = 2", "select a || b where c <> 1 and d >= 2"),
            ("select a||b, c<>1 -- why", "select a || b, c <> 1"),
            ("select a - > > '$.b'", "select a ->> '$.b'"),
            ("values ( x '00' , 1e-5 , .5 , - 1 )", "values (x'00', 1e-5, .5, - 1)"),
            ("on [a b](`c``d`, \"e\"\"f\")", "on [a b] (`c``d`, \"e\"\"f\")"),
            ("a . b", "a.b"),
        ] {
            assert_eq!(executable(text), expected);
            assert_eq!(executable(expected), expected);
        }
    }

    #[test]
    fn names_are_replaced_and_calls_are_not() {
        let text = renamed("create index i on t ( Name , name ( name ) , 'name' )", "name", "a\"b");
        assert_eq!(text, "create index i on t (\"a\"\"b\", name (\"a\"\"b\"), 'name')");
        assert_eq!(Reader::new(&tokens("a, f(b, c), d")).items().len(), 3);
    }
}
