//! Calls of the application's functions, and DO blocks that are more than a wrapping. They run as written, like an opaque statement,
//! unless they visibly do what would be refused in a file, or would need steps of its own.

use crate::catalog::Catalog;
use crate::draft::add_missing;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{full_name, lex};
use crate::name;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::rule::Planned;
use crate::rules::strategy::opaque;
use crate::script::ScriptStatement;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{refusal, statements};
use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::postgres::{self as sql, Definition, Query};
use lockstep_sql::token::{Reader, Token, opened};

/// Functions of the server that end sessions or change the server.
const OF_THE_SERVER: &str = "pg_cancel_backend pg_promote pg_reload_conf pg_terminate_backend";

/// First words of statements that count as unsafe, whatever follows them.
const ALWAYS_UNSAFE: [&str; 6] = ["CREATE INDEX", "CREATE UNIQUE INDEX", "DROP", "REFRESH", "REINDEX", "REVOKE"];

/// Words by which code depends on its node, or has an effect that is no DDL.
const BEYOND_THE_SCHEMA: &str = "current_catalog current_database current_role current_setting current_user currval dblink dblink_exec \
    definer last_value lastval notify pg_auth_members pg_authid pg_available_extensions pg_database pg_notify pg_relation_size pg_roles \
    pg_sequences pg_settings pg_total_relation_size pg_user relpages reltuples search_path session_user set_config setval truncate";

/// True for code that holds DDL, depends only on the schema and rows, and has no other effect. `earlier` statements may define functions.
pub(crate) fn is_self_contained(
    statement: &ScriptStatement,
    earlier: &[ScriptStatement],
    catalog: &Catalog,
) -> bool {
    let is_code = matches!(
        statement.parsed(),
        Some(sql::Statement::Do { .. } | sql::Statement::Query(Query::Value(_) | Query::Select))
    ) || name::first_word(&statement.sql) == "call";
    if !is_code || !statement.directives.is_empty() {
        return false;
    }
    let defined = earlier.iter().filter_map(|one| match one.parsed()? {
        sql::Statement::CreateObject(create) if matches!(create.definition, Definition::Routine { .. }) => {
            Some((create.object.name.name.as_str(), &one.sql))
        }
        _ => None,
    });
    let functions =
        Vec::from_iter(catalog.objects("function").map(|(key, text)| (name::bare(key), text)).chain(defined));

    let (mut texts, mut read, mut holds_ddl) = (vec![&statement.sql], 0, false);
    while let Some(tokens) = texts.get(read).map(|text| opened(Engine::Postgres, text)) {
        let is_beyond = |token: &Token| {
            name::is_listed(BEYOND_THE_SCHEMA, &token.value)
                || name::is_listed(OF_THE_SERVER, &token.value)
                || token.value.starts_with("pg_stat")
        };
        let takes_number = |pair: &[Token]| pair[1].is_word("nextval") && !pair[0].is_word("default");
        let is_of_server = |inner: &[Token]| {
            let words = Reader::new(inner);
            let grants_role = (words.is_word("GRANT") || words.is_word("REVOKE")) && words.find(&["ON"]).is_none();
            grants_role
                || refused_in_file(words).is_some()
                || ["ALTER USER", "DROP USER", "SET", "RESET"].iter().any(|head| words.is_word(head))
        };
        if tokens.iter().any(is_beyond)
            || tokens.windows(2).any(takes_number)
            || inner_statements(&tokens).any(is_of_server)
        {
            return false;
        }
        // A function's own text begins with CREATE.
        holds_ddl |= tokens
            .iter()
            .skip(1)
            .any(|token| ["alter", "create", "drop", "grant", "revoke"].iter().any(|verb| token.is_word(verb)));
        add_missing(&mut texts, functions.iter().filter(|(name, _)| calls(&tokens, name)).map(|(_, text)| *text));
        read += 1;
    }
    holds_ddl
}

/// The tokens from each place where a statement may begin to its end.
fn inner_statements(tokens: &[Token]) -> impl Iterator<Item = &[Token]> {
    let leads = |token: &Token| token.kind == Kind::Text || name::is_listed("begin else loop then", &token.value);
    let pieces = tokens.split(|token| token.is_symbol(";"));
    pieces.flat_map(move |piece| {
        (0..piece.len()).filter(move |at| *at == 0 || leads(&piece[at - 1])).map(move |at| &piece[at..])
    })
}

fn calls(tokens: &[Token], function: &str) -> bool {
    tokens.windows(2).any(|call| call[0].names(function) && call[1].is_symbol("("))
}

fn refused_in_file(words: Reader<'_>) -> Option<Refused> {
    let is_of_language = |head: &str| name::is_listed("BEGIN DO SELECT WITH", head);
    statements::refusal(statements::POSTGRES, |head| !is_of_language(head) && words.is_word(head))
}

/// A query that calls a function of the application.
pub(crate) fn query(rule: &RuleContext<'_>) -> Planned {
    let tokens = lex(&rule.statement.sql);
    if called(rule, &tokens).next().is_some() { plan(rule) } else { Err(Unreadable) }
}

/// Without a directive it has no revert, and so waits for approval.
pub(crate) fn plan(rule: &RuleContext<'_>) -> Planned {
    let (mut texts, mut read) = (vec![&rule.statement.sql], 0);
    while let Some(tokens) = texts.get(read).map(|text| opened(Engine::Postgres, text)) {
        inner_statements(&tokens).try_for_each(|inner| check(rule, inner))?;
        add_missing(&mut texts, called(rule, &tokens));
        read += 1;
    }
    let why = "The planner cannot split the code into statements, and finds nothing unsafe in it, \
        so it runs as written.";
    Ok(opaque::as_written(rule, rule.statement.directed_revert(), why))
}

/// The definitions of the application's functions that the tokens call.
fn called<'a>(rule: &'a RuleContext<'_>, tokens: &[Token]) -> impl Iterator<Item = &'a String> {
    rule.catalog
        .objects("function")
        .filter(move |(key, _)| calls(tokens, name::bare(key)))
        .map(|(_, definition)| definition)
}

/// Refuses a statement within the code that is refused in a file, or that would break clients or block them.
fn check(rule: &RuleContext<'_>, statement: &[Token]) -> Result<(), Refused> {
    let words = Reader::new(statement);
    let has = |list: &str| statement.iter().skip(2).any(|token| name::is_listed(list, &token.value));
    if let Some(refusal) = refused_in_file(words) {
        return Err(refusal);
    }
    let written =
        ["UPDATE", "INSERT INTO", "DELETE FROM"].iter().find_map(|verb| full_name(&mut words.after(verb)?));
    if let Some(table) = written.filter(|table| table.may_be_system() && rule.lacks_table(table)) {
        return Err(refusal!(WritesCatalog { name: table.name }));
    }
    if let Some(object) = shared_table_written(rule, statement) {
        return Err(refusal!(TenantChangesShared { object }));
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

/// A shared table that code would write once for each tenant.
fn shared_table_written(rule: &RuleContext<'_>, statement: &[Token]) -> Option<String> {
    let (template, tables) = (rule.statement.part.as_ref()?.template()?, &rule.catalog.schema.tables);
    (0..statement.len()).find_map(|at| {
        let mut words = Reader::new(&statement[at..]);
        words.one_of(&["update", "insert into", "delete from", "merge into", "alter table"])?;
        words.word("only");
        let has_schema = words.rest.get(1).is_some_and(|token| token.is_symbol("."));
        let table = full_name(&mut words)?;
        let is_own = if has_schema {
            table.schema == template
        } else {
            tables.contains_key(&Name::new(template, &table.name).key())
        };
        Some(table.key()).filter(|key| !is_own && tables.contains_key(key))
    })
}
