//! What a plan cannot know, such as who had a right before, is noted in the database when the statement is run: what it changed. The
//! revert undoes that and no more: what was so before stays so, and what somebody did by hand in between stays, too.

use crate::catalog::Catalog;
use crate::draft::Draft;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{lex, literal};
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::sync;
use lockstep_core::step::Action;
use lockstep_sql::token::Reader;

/// What notes and undoes; made by the first statement of a change that needs it, in the agents' own schema. An empty line stands
/// between its statements.
const NOTES: &str = include_str!("undo_log.sql");

/// The statements that run, and those that revert them.
type Noted = (Vec<String>, Vec<String>);

/// A change of rights.
pub(crate) fn rights(rule: &mut RuleContext<'_>, statement: &str) -> Noted {
    noted(rule, statement, &format!("lockstep.change_rights({})", literal(statement)))
}

pub(crate) fn comment(rule: &mut RuleContext<'_>, statement: &str) -> Noted {
    noted(rule, statement, &format!("lockstep.change_comment({})", literal(statement)))
}

/// A change of settings of a TABLE or an INDEX.
pub(crate) fn settings(rule: &mut RuleContext<'_>, kind: &str, name: &Name, change: &str) -> Noted {
    let head = format!("ALTER {kind} {}", name.sql());
    let statement = format!("{head} {change}");
    let [head, relation] = [literal(&head), literal(&name.sql())];
    let call = format!("lockstep.change_settings({head}, {relation}, {})", literal(&statement));
    noted(rule, &statement, &call)
}

/// A change of settings of a column.
pub(crate) fn column(rule: &mut RuleContext<'_>, name: &Name, column: &str, statement: &str) -> Noted {
    let [relation, column] = [&name.sql(), column].map(literal);
    noted(rule, statement, &format!("lockstep.change_column({relation}, {column}, {})", literal(statement)))
}

/// Where a directive says what undoes it, nothing need be noted.
fn noted(rule: &mut RuleContext<'_>, statement: &str, call: &str) -> Noted {
    if let Some(reverts) = rule.statement.directed_revert() {
        return (vec![statement.to_owned()], reverts);
    }
    (noting(rule, call), vec![restoring(statement)])
}

/// The call, and what it needs unless the change has made that before.
fn noting(rule: &mut RuleContext<'_>, call: &str) -> Vec<String> {
    let mut forward = prepared(rule);
    forward.push(format!("SELECT {call}"));
    forward
}

/// Notes the statements that a query gives, under the key `statement`. The revert runs them.
pub(crate) fn queried(rule: &mut RuleContext<'_>, statement: &str, query: &str) -> Noted {
    let mut forward = prepared(rule);
    forward.push(format!(
        "INSERT INTO lockstep.changed (said, undo) VALUES ({}, ARRAY({query}))",
        literal(statement)
    ));
    (forward, vec![restoring(statement)])
}

/// The statements of [`NOTES`], unless the change has run them before.
fn prepared(rule: &mut RuleContext<'_>) -> Vec<String> {
    if rule.catalog.is_object_created_here("notes", "changed") {
        return Vec::new();
    }
    rule.catalog.create_object("notes", "changed");
    set_up()
}

fn set_up() -> Vec<String> {
    NOTES.split("\n\n").map(without_heading).collect()
}

/// Two tenants of a database cannot replace one function at once. The key is `undo` in ASCII.
const TAKE_TURNS: &str = "SELECT pg_catalog.pg_advisory_xact_lock(1970168943, 0)";

/// Moves the statements of [`NOTES`] into the first step that needs them, which may be that of a later statement.
pub(crate) fn set_up_first(steps: &mut [Draft]) {
    let is_call =
        |sql: &String| sql.starts_with("SELECT lockstep.") || sql.starts_with("INSERT INTO lockstep.changed ");
    let has_tenants = steps.iter().any(|draft| draft.step.part.is_some());
    let mut calling = steps.iter_mut().filter_map(|draft| match &mut draft.step.forward {
        Action::Statements { statements, .. } if statements.iter().any(is_call) => Some(statements),
        _ => None,
    });
    let Some(first) = calling.next() else { return };
    let set_up = set_up();
    for statements in std::iter::once(&mut *first).chain(calling.map(|statements| &mut *statements)) {
        statements.retain(|statement| !set_up.contains(statement));
    }
    let at = first.iter().position(is_call).unwrap_or_default();
    first.splice(at..at, set_up);
    if has_tenants {
        first.insert(0, TAKE_TURNS.to_owned());
    }
}

/// The statement below a comment.
fn without_heading(text: &str) -> String {
    let lines: Vec<&str> = text.trim_end().lines().skip_while(|line| line.starts_with("--")).collect();
    lines.join("\n").trim_end_matches(';').to_owned()
}

fn restoring(statement: &str) -> String {
    format!("SELECT lockstep.restore({})", literal(statement))
}

/// Recreates a view from the definition that [`keeping`] noted before `drop`.
pub(crate) fn view_before(drop: &str) -> String {
    restoring(&format!("BEFORE {drop}"))
}

/// Keeps the owner, rights and comments of an object that `drop` takes away, and that `back` creates again. Returns what runs before
/// the drop, and `back` with what restores them and fills a materialized view. Nothing is kept of other kinds of objects.
pub(crate) fn keeping(rule: &mut RuleContext<'_>, drop: &str, back: Vec<String>) -> Noted {
    let tokens = lex(drop);
    let mut words = Reader::new(&tokens);
    let is_materialized = words.one_of(&["DROP MATERIALIZED", "DROP"]) == Some("DROP MATERIALIZED");
    let (kind, name) = (words.take(1).text(), literal(&words.text()));
    let refresh = is_materialized.then(|| refreshing(&words.text()));
    let (class, id) = match &*kind {
        // A cast to regclass needs a right on the schema, which may be somebody else's.
        "VIEW" | "SEQUENCE" => {
            let address = "ARRAY[(parse_ident(relnamespace::regnamespace::text))[1], relname]";
            ("pg_class", format!("(SELECT oid FROM pg_class WHERE {address} = parse_ident({name}))"))
        }
        "FUNCTION" | "PROCEDURE" | "ROUTINE" => ("pg_proc", format!("{name}::regprocedure")),
        "TYPE" | "DOMAIN" => ("pg_type", format!("{name}::regtype")),
        "SCHEMA" => ("pg_namespace", format!("{name}::regnamespace")),
        "STATISTICS" => {
            let address = format!("pg_get_object_address('statistics object', parse_ident({name}), '{{}}')");
            ("pg_statistic_ext", format!("(SELECT objid FROM {address})"))
        }
        "RULE" => {
            let (own, table) =
                (literal(&words.name().unwrap_or_default()), literal(&words.after("ON").unwrap_or(words).text()));
            let row = format!("rulename = {own} AND ev_class = {table}::regclass");
            ("pg_rewrite", format!("(SELECT oid FROM pg_rewrite WHERE {row})"))
        }
        _ => return (Vec::new(), back),
    };
    let keep = noting(rule, &format!("lockstep.keep({}, '{class}', {id})", literal(drop)));
    (keep, back.into_iter().chain([restoring(drop)]).chain(refresh).collect())
}

/// Fills a materialized view, given as SQL, with the rows that its owner may see. No policy filters silently for the agent's own role.
pub(crate) fn refreshing(view: &str) -> String {
    sync::do_block(&format!(
        "BEGIN PERFORM set_config('row_security', (pg_get_userbyid(relowner) <> current_user)::text, true) FROM pg_catalog.pg_class \
         WHERE oid = {}::regclass; REFRESH MATERIALIZED VIEW {view}; SET LOCAL row_security = off; END",
        literal(view)
    ))
}

/// If this change has run `drop`: the statement that gives the object's successor the same owner, which is the first line of the note.
pub(crate) fn former_owner(catalog: &mut Catalog, drop: &str) -> Option<String> {
    let note = format!("FROM lockstep.changed WHERE said = {} ORDER BY number DESC LIMIT 1", literal(drop));
    catalog.dropped.remove(drop).then(|| sync::do_block(&format!("BEGIN EXECUTE (SELECT undo[1] {note}); END")))
}
