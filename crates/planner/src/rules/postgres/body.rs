//! The body of a function or a DO block. The server keeps it as a string and records nothing that it uses, so it is read by tokens.

use crate::fold::postgres::syntax::lex;
use crate::name::is_listed;
use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::token::{Token, opened};

/// The tokens of a statement with those of its body. Strings within the body are opened, unless they are prose.
pub(crate) fn tokens(statement: &str) -> Vec<Token> {
    let open = |token: &Token| {
        let text = token.dollar_body().map_or_else(|| token.text.clone(), without_prose);
        opened(Engine::Postgres, &text)
    };
    lex(statement).iter().flat_map(open).collect()
}

/// The body of a function, in lower case. In SQL and PL/pgSQL, comments and prose are left out.
pub(crate) fn code(function: &str) -> String {
    let is_sql = |pair: &[Token]| pair[0].is_word("LANGUAGE") && is_listed("plpgsql sql", &pair[1].value);
    let tokens = lex(function);
    let mut behind_as = tokens.windows(2).filter(|pair| pair[0].is_word("AS"));
    match behind_as.find_map(|pair| pair[1].dollar_body()) {
        Some(body) if tokens.windows(2).any(is_sql) => without_prose(body),
        _ => text(function).to_owned(),
    }
    .to_lowercase()
}

/// What stands between the quotes around a function's body.
pub(crate) fn text(function: &str) -> &str {
    let quoted = |tag: &str| Some(function.split_once(tag)?.1.rsplit_once(tag)?.0);
    quoted("$function$").or_else(|| quoted("$$")).unwrap_or(function)
}

/// Without comments, and without strings of several words. A string stays if it may be run: it is a query, or the body has an EXECUTE.
/// A single word stays because it may be a name, as in `to_jsonb(NEW) - 'password'`.
fn without_prose(body: &str) -> String {
    let tokens = lex(body);
    let executes = tokens.iter().any(|token| token.is_word("EXECUTE"));
    let is_prose = |token: &Token| {
        let is_query = || opened(Engine::Postgres, &token.text).iter().take(3).any(is_verb);
        token.kind == Kind::Text && token.text.contains(char::is_whitespace) && !executes && !is_query()
    };
    let spaced = |token: &Token| {
        let gap = if token.gap.is_empty() { "" } else { " " };
        format!("{gap}{}", if is_prose(token) { "''" } else { &token.text })
    };
    tokens.iter().map(spaced).collect()
}

fn is_verb(token: &Token) -> bool {
    is_listed("alter delete insert merge select table update with", &token.value)
}

#[cfg(test)]
mod tests {
    use super::code;

    #[test]
    fn only_what_may_run_is_code() {
        for (language, body, names_users) in [
            ("plpgsql", "BEGIN -- read from users\n RAISE NOTICE 'not taken from users'; END", false),
            ("sql", "SELECT /* from users */ 1", false),
            ("plpgsql", "BEGIN q := 'id FROM users'; EXECUTE 'SELECT ' || q; END", true),
            ("sql", "SELECT ts_stat('SELECT words FROM users')", true),
            ("sql", "SELECT 'users'::regclass", true),
            ("plpython3u", "n --1; run('id from users')", true),
        ] {
            let function = format!("CREATE FUNCTION f() RETURNS int LANGUAGE {language} AS $body${body}$body$");
            assert_eq!(code(&function).contains("users"), names_users, "{body}");
        }
    }
}
