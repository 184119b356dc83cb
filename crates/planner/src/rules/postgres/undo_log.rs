//! What a plan cannot know, such as who had a right before, is noted in the database when the statement is run: what it changed. The
//! revert undoes that and no more: what was so before stays so, and what somebody did by hand in between stays, too.

use crate::rules::postgres::dialect::{Rule, literal};
use crate::rules::postgres::table_name::Name;

/// What notes and undoes; made by the first statement of a change that needs it, in the agents' own schema. An empty line stands
/// between its statements.
const NOTES: &str = include_str!("undo_log.sql");

/// A change of rights: what runs, and what undoes it.
pub(crate) fn rights(rule: &mut Rule<'_>, statement: &str) -> (Vec<String>, Vec<String>) {
    noted(rule, statement, &format!("lockstep.change_rights({})", literal(statement)))
}

/// A comment.
pub(crate) fn comment(rule: &mut Rule<'_>, statement: &str) -> (Vec<String>, Vec<String>) {
    noted(rule, statement, &format!("lockstep.change_comment({})", literal(statement)))
}

/// A change of settings behind `head`, as `ALTER TABLE name`.
pub(crate) fn settings(rule: &mut Rule<'_>, head: &str, name: &Name, change: &str) -> (Vec<String>, Vec<String>) {
    let statement = format!("{head} {change}");
    let [head, relation] = [head, &name.sql()].map(literal);
    let call = format!("lockstep.change_settings({head}, {relation}, {})", literal(&statement));
    noted(rule, &statement, &call)
}

/// A change of settings of a column.
pub(crate) fn column(
    rule: &mut Rule<'_>,
    name: &Name,
    column: &str,
    statement: &str,
) -> (Vec<String>, Vec<String>) {
    let [relation, column] = [&name.sql(), column].map(literal);
    noted(rule, statement, &format!("lockstep.change_column({relation}, {column}, {})", literal(statement)))
}

/// Where a directive says what undoes it, nothing need be noted.
fn noted(rule: &mut Rule<'_>, statement: &str, call: &str) -> (Vec<String>, Vec<String>) {
    if let Some(reverts) = rule.statement.directed_revert() {
        return (vec![statement.to_owned()], reverts);
    }
    (noting(rule, call), vec![restoring(statement)])
}

/// The call, and what it needs unless the change has made that before.
fn noting(rule: &mut Rule<'_>, call: &str) -> Vec<String> {
    let mut forward = Vec::new();
    if !rule.catalog.is_object_created_here("notes", "changed") {
        rule.catalog.create_object("notes", "changed");
        forward.extend(NOTES.split("\n\n").map(without_heading));
    }
    forward.push(format!("SELECT {call}"));
    forward
}

/// The statement below a comment.
fn without_heading(text: &str) -> String {
    let lines: Vec<&str> = text.trim_end().lines().skip_while(|line| line.starts_with("--")).collect();
    lines.join("\n").trim_end_matches(';').to_owned()
}

fn restoring(statement: &str) -> String {
    format!("SELECT lockstep.restore({})", literal(statement))
}

/// What is made again after the statement dropped it belongs to whom it did, with its rights and comments: what runs before the object
/// goes, and what after it is back. Nothing for what has no owner of its own.
pub(crate) fn keeping(rule: &mut Rule<'_>, drop: &str) -> Option<(Vec<String>, String)> {
    const KINDS: [(&str, &str, &str); 8] = [
        ("VIEW", "pg_class", "regclass"),
        ("MATERIALIZED VIEW", "pg_class", "regclass"),
        ("SEQUENCE", "pg_class", "regclass"),
        ("FUNCTION", "pg_proc", "regprocedure"),
        ("TYPE", "pg_type", "regtype"),
        ("DOMAIN", "pg_type", "regtype"),
        ("SCHEMA", "pg_namespace", "regnamespace"),
        ("STATISTICS", "pg_statistic_ext", ""),
    ];
    let of_kind = |(kind, class, alias): (&str, &'static str, &'static str)| {
        let name = drop.strip_prefix("DROP ")?.strip_prefix(kind)?.strip_prefix(' ')?;
        Some((literal(name), class, alias))
    };
    let (name, class, alias) = KINDS.into_iter().find_map(of_kind)?;
    let id = match alias {
        "" => {
            format!("(SELECT objid FROM pg_get_object_address('statistics object', parse_ident({name}), '{{}}'))")
        }
        _ => format!("{name}::{alias}"),
    };
    Some((noting(rule, &format!("lockstep.keep({}, '{class}', {id})", literal(drop))), restoring(drop)))
}
