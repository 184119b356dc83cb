//! Calls of the application's functions: a statement that looks harmless may write anywhere through one.

use crate::catalog::Catalog;
use crate::draft::{Draft, Drafts};
use crate::name::is_listed;
use crate::rules::usage::own_name;
use crate::script::{Directive, ScriptStatement};
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_sql::postgres::{self, ObjectKind};
use lockstep_sql::token::{opened, plain_words as words};
use lockstep_sql::tokens;
use std::collections::BTreeSet;

/// Words by which the body of a function writes.
const WRITES: &str = "alter call copy create dblink dblink_exec delete drop execute grant insert merge replace revoke \
     setval truncate update";

/// Functions of PostgreSQL and its extensions that run a text as SQL, or change the server.
const OF_THE_SERVER: &str = "connectby crosstab dblink dblink_exec dblink_open dblink_send_query lo_export lo_put lo_unlink \
     pg_cancel_backend pg_promote pg_terminate_backend query_to_xml query_to_xml_and_xmlschema ts_rewrite ts_stat xpath_table";

/// Statements about these only store or name a call.
const STORED: &str = "event function procedure trigger view";

/// Adds a hazard and an approval if the statements or their directives call a function that may write.
pub(super) fn ask_before(engine: Engine, catalog: &Catalog, statements: &[ScriptStatement], drafts: &mut Drafts) {
    let Some(first) = drafts.steps.first_mut() else { return };
    let executed = statements.iter().flat_map(|statement| executed(engine, statement)).collect();
    let Some(function) = writer(engine, catalog, executed) else { return };
    let hazard = hazard!(CallMayWrite { function });
    *first = Draft { is_of_own: false, ..first.clone() }.awaits_decision(hazard.clone());
    drafts.warn(hazard);
}

/// The words of a statement and its directives, unless it evaluates nothing. An opaque one has its own hazard.
fn executed(engine: Engine, statement: &ScriptStatement) -> Vec<String> {
    let mut all = words(engine, &statement.sql);
    let is_inert = statement.parsed().map_or_else(|| begins_as_inert(&all), is_inert);
    if is_inert || statement.says(&Directive::Opaque) {
        return Vec::new();
    }
    all.extend(
        statement.directives.iter().flat_map(|directive| words(engine, &directive.expressions().join(", "))),
    );
    all
}

/// True when a statement of PostgreSQL only stores or names the calls in it.
fn is_inert(statement: &postgres::Statement) -> bool {
    let stores = |kind| {
        matches!(
            kind,
            ObjectKind::Aggregate
                | ObjectKind::Function
                | ObjectKind::Procedure
                | ObjectKind::Routine
                | ObjectKind::View
        )
    };
    match statement {
        postgres::Statement::CreateObject(create) => stores(create.object.kind),
        postgres::Statement::AlterObject(alter) => stores(alter.object.kind),
        postgres::Statement::AlterPolicy(_)
        | postgres::Statement::Comment(_)
        | postgres::Statement::CreateCast { .. }
        | postgres::Statement::CreatePolicy(_)
        | postgres::Statement::CreateRule(_)
        | postgres::Statement::CreateTrigger(_)
        | postgres::Statement::DropObjects(_)
        | postgres::Statement::DropPolicy { .. }
        | postgres::Statement::DropPublication { .. }
        | postgres::Statement::DropRule { .. }
        | postgres::Statement::DropTrigger { .. }
        | postgres::Statement::Privileges(_)
        | postgres::Statement::RenameTrigger { .. } => true,
        _ => false,
    }
}

/// The same for a statement of another engine, by its words.
fn begins_as_inert(words: &[String]) -> bool {
    let kind = words.iter().find(|word| is_listed(STORED, word) || is_listed("index table", word));
    match words.first().map_or("", String::as_str) {
        "create" | "alter" => kind.is_some_and(|kind| is_listed(STORED, kind)),
        verb => is_listed("drop grant revoke", verb),
    }
}

/// A function that may write, and that the words reach: directly, or through views and other functions.
pub(crate) fn writer(engine: Engine, catalog: &Catalog, executed: Vec<String>) -> Option<String> {
    let (mut pending, mut seen) = (vec![executed], BTreeSet::new());
    while let Some(said) = pending.pop() {
        // `row.name` is a call, too. Behind FUNCTION, INTO and the like stands a name.
        let is_call = |near: &&[String]| {
            near[0] == "." || (near[2] == "(" && !is_listed("function into procedure references table", &near[0]))
        };
        let padded = [&[String::new()], &said[..], &[String::new()]].concat();
        let called: BTreeSet<&String> = padded.windows(3).filter(is_call).map(|near| &near[1]).collect();
        if let Some(function) = called.iter().find(|name| is_listed(OF_THE_SERVER, name)) {
            return Some((*function).clone());
        }
        let functions = catalog.objects("function").filter(|(key, _)| called.contains(&own_name(engine, key)));
        let views = catalog.objects("view").filter(|(key, _)| said.contains(&own_name(engine, key)));
        for (key, definition) in functions.chain(views).filter(|(key, _)| seen.insert(*key)) {
            if catalog.object("function", key).is_some() && may_write(engine, definition) {
                return Some(key.clone());
            }
            // A body may stand in plain quotes, and even a STABLE function may call one that writes.
            pending.push(opened(engine, definition).iter().map(|token| token.value.to_lowercase()).collect());
        }
    }
    None
}

/// True when a function's own body writes, or cannot be read. Only PostgreSQL enforces what a function declares.
fn may_write(engine: Engine, definition: &str) -> bool {
    let head: Vec<String> = tokens(engine, definition).map(|token| token.text.to_lowercase()).collect();
    if engine == Engine::Postgres {
        // Between the parameters and a body in standard SQL, where these words could be names.
        let options = head.iter().take_while(|word| !is_listed("begin return", word)).collect::<Vec<_>>();
        let options = options.rsplit(|word| *word == ")").next().unwrap_or_default();
        let is_unreadable = |pair: &[&String]| match pair[0].as_str() {
            "language" => !is_listed("sql plpgsql", pair[1].trim_matches(['\'', '"'])),
            word => word == "as" && !pair[1].starts_with('$'),
        };
        let is_harmless = |pair: &[&String]| match pair[0].as_str() {
            "returns" => pair[1] == "trigger",
            before => is_listed("immutable stable", pair[1]) && !is_listed("= , . from set setof to", before),
        };
        // Escapes can spell any call.
        let is_escaped = |pair: &[&String]| pair[0] == "as" && (pair[1].starts_with("e'") || pair[1] == "u");
        if options.windows(2).any(is_harmless) && !options.windows(2).any(is_escaped) {
            return false;
        } else if options.windows(2).any(is_unreadable) {
            return true;
        }
    }
    let words = words(engine, definition);
    let mut body = words.windows(2).skip_while(|pair| pair[0] != "(");
    body.any(|pair| is_listed(WRITES, &pair[0]) && !(is_listed("insert replace", &pair[0]) && pair[1] == "("))
}
