//! Calls of the application's functions, and DO blocks that are more than a wrapping. They run as written, like an opaque statement,
//! unless they visibly do what would be refused in a file, or would need steps of its own.

use crate::draft::add_missing;
use crate::name;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::syntax::lex;
use crate::rules::rule::Planned;
use crate::rules::strategy::opaque;
use crate::tokens::{Reader, Token, opened};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{refusal, statements};
use lockstep_core::Engine;
use lockstep_sql::Kind;

/// Functions of the server that end sessions or change the server.
const OF_THE_SERVER: &str = "pg_cancel_backend pg_promote pg_reload_conf pg_terminate_backend";

/// First words of statements that count as unsafe, whatever follows them.
const ALWAYS_UNSAFE: [&str; 6] = ["CREATE INDEX", "CREATE UNIQUE INDEX", "DROP", "REFRESH", "REINDEX", "REVOKE"];

/// A query that calls a function of the application.
pub(crate) fn query(rule: &RuleContext<'_>) -> Planned {
    let tokens = lex(&rule.statement.sql);
    if called(rule, &tokens).next().is_some() { plan(rule) } else { Err(Unreadable) }
}

/// Without a directive it has no revert, and so waits for approval.
pub(crate) fn plan(rule: &RuleContext<'_>) -> Planned {
    let (mut texts, mut read) = (vec![&rule.statement.sql], 0);
    while let Some(tokens) = texts.get(read).map(|text| opened(Engine::Postgres, text)) {
        for piece in tokens.split(|token| token.is_symbol(";")) {
            // Within a piece, statements begin behind these words and in strings.
            let leads =
                |token: &Token| token.kind == Kind::Text || name::is_listed("begin else loop then", &token.value);
            (0..piece.len())
                .filter(|at| *at == 0 || leads(&piece[at - 1]))
                .try_for_each(|at| check(rule, &piece[at..]))?;
        }
        add_missing(&mut texts, called(rule, &tokens));
        read += 1;
    }
    let why = "The planner cannot take the code apart, and finds nothing unsafe in it: it runs as written.";
    Ok(opaque::as_written(rule, rule.statement.directed_revert(), why))
}

/// The definitions of the application's functions that the tokens call.
fn called<'a>(rule: &'a RuleContext<'_>, tokens: &[Token]) -> impl Iterator<Item = &'a String> {
    let is_called =
        |key: &str| tokens.windows(2).any(|call| call[0].names(name::bare(key)) && call[1].is_symbol("("));
    rule.catalog.objects("function").filter(move |(key, _)| is_called(key)).map(|(_, definition)| definition)
}

/// Refuses a statement within the code that is refused in a file, or that would break clients or block them.
fn check(rule: &RuleContext<'_>, statement: &[Token]) -> Result<(), Refused> {
    let words = Reader::new(statement);
    let has = |list: &str| statement.iter().skip(2).any(|token| name::is_listed(list, &token.value));
    let is_of_language = |head: &str| name::is_listed("BEGIN DO SELECT WITH", head);
    if let Some(refusal) =
        statements::refusal(statements::POSTGRES, |head| !is_of_language(head) && words.is_word(head))
    {
        return Err(refusal);
    }
    let written =
        ["UPDATE", "INSERT INTO", "DELETE FROM"].iter().find_map(|verb| words.after(verb)?.full_name().ok());
    if let Some(table) = written.filter(|table| table.may_be_system() && rule.lacks_table(table)) {
        return Err(refusal!(WritesCatalog { name: table.name }));
    }
    let is_unsafe = |head: &&str| match *head {
        "ALTER TABLE" => has("add attach detach drop logged method null rename schema tablespace type unlogged"),
        "ALTER" => has("constraint drop null rename schema tablespace") || words.is_word("ALTER USER"),
        "GRANT" => !has("on"),
        _ => true,
    };
    let head = ["ALTER TABLE", "ALTER", "GRANT"].into_iter().chain(ALWAYS_UNSAFE).find(|head| words.is_word(head));
    let of_server =
        statement.iter().find(|token| name::is_listed(OF_THE_SERVER, &token.value)).map(|token| &*token.text);
    head.filter(is_unsafe).or(of_server).map_or(Ok(()), |what| Err(refusal!(UnsafeInCode { what })))
}
