//! A MODIFY waits for the old release if it takes something away or copies the column. The new release needs the rest of it at once:
//! NULL, a default, more room or a label. So the column first gets a definition that serves both releases.

use super::{Present, alteration};
use crate::catalog::Catalog;
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::schema;
use crate::name::has_word;
use crate::rules::mysql::column::change_column::is_widening;
use crate::rules::mysql::column::{as_written, charset_of, types};
use crate::rules::outline::Outline;
use crate::script::ScriptStatement;
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::mysql;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::text::{content, quote, same};

/// The statements, with the interim definitions before each such one.
pub(super) fn loosened_first(
    target: Target,
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let (engine, mut now, mut at) = (target.engine, Present::of(target, catalog), 0);
    while at < statements.len() {
        if let Some(next) = allows_null_next(engine, &statements[at..]) {
            let optional = statements.remove(at + next);
            statements[at] = statements[at].with_sql(engine, &optional.sql);
        }
        if let Some(both) = with_next_default(engine, &statements[at..], &now) {
            statements.splice(at..at + 2, [both]);
        }
        let first = loosening(engine, &statements[at], &now).unwrap_or_default();
        now.follow(&statements[at]);
        let next = at + first.len() + 1;
        statements.splice(at..at, first);
        at = next;
    }
    statements
}

/// The position of a statement that repeats the first one without its NOT NULL.
fn allows_null_next(engine: Engine, statements: &[ScriptStatement]) -> Option<usize> {
    let (table, new) = modified(&statements[0]).filter(|(_, new)| new.not_null && new.position.is_none())?;
    let next = 1 + statements[1..].iter().position(|later| may_redefine(engine, later, table, &new.name))?;
    (modified(&statements[next])? == (table, &NewColumn { not_null: false, ..new.clone() })).then_some(next)
}

/// One MODIFY for the first two statements, if they give a column another type and then a default.
fn with_next_default(
    engine: Engine,
    statements: &[ScriptStatement],
    now: &Present<'_>,
) -> Option<ScriptStatement> {
    let [first, next, ..] = statements else { return None };
    let (table, new) = modified(first)?;
    let (other, [Clause::Default { column, value: Some(value) }]) = alteration(next)? else { return None };
    let old = schema::column(now.table(table)?, &new.name)?;
    let is_retyped = in_catalog(new, engine, None).data_type != old.data_type;
    let both = NewColumn { default: Some(value.clone()), ..new.clone() };
    (is_retyped && other == table && same(column, &new.name) && next.directives.is_empty())
        .then(|| first.with_sql(engine, &format!("ALTER TABLE {} {}", quote(table), both.moving())))
}

/// The statements that come before this one.
fn loosening(engine: Engine, statement: &ScriptStatement, now: &Present<'_>) -> Option<Vec<ScriptStatement>> {
    let (name, clauses) = alteration(statement).filter(|_| statement.directives.is_empty())?;
    let table = now.table(name)?;
    let of_clause = |clause: &Clause| {
        let Clause::Change { from, new, .. } = clause else { return None };
        let column = between(engine, table, new).filter(|_| *from == new.name)?;
        Some(statement.with_sql(engine, &format!("ALTER TABLE {} {}", quote(name), column.modifying())))
    };
    Some(clauses.iter().filter_map(of_clause).collect())
}

/// `None` if the new definition need not wait, or the old one serves both releases.
fn between(engine: Engine, table: &Table, new: &NewColumn) -> Option<NewColumn> {
    let known = schema::column(table, &new.name)
        .filter(|old| old.generated.is_none() && !schema::is_of_key(table, &old.name))?;
    let old = NewColumn { comment: new.comment.clone(), ..as_written(known) };
    let bytes = types::bytes_max(schema::collation(table, known).map_or("utf8mb4", charset_of));
    let fits_in_place = |wider: &String| old.data_type == *wider || is_widening(&old.data_type, wider, bytes);
    let is_in_place = fits_in_place(&new.data_type);
    let roomy =
        if is_in_place { Some(new.data_type.clone()) } else { with_new_labels(&old, new).filter(fits_in_place) };
    let takes_away = (new.not_null && !old.not_null)
        || (old.default.is_some() && new.default.is_none())
        || (old.on_update.is_some() && new.on_update.is_none());
    let waits = match is_in_place {
        true => takes_away,
        false => roomy.is_some() || types::are_of_one_family(&old.data_type, &new.data_type),
    };

    let is_other = in_catalog(new, engine, None).default != known.default;
    let in_interim_type =
        |value: &String| if roomy.is_some() { Some(value.clone()) } else { in_type(&old.data_type, value) };
    let interim = NewColumn {
        default: new.default.as_ref().filter(|_| is_other).and_then(in_interim_type).or(old.default.clone()),
        data_type: roomy.unwrap_or(old.data_type.clone()),
        not_null: old.not_null && new.not_null,
        ..old.clone()
    };
    (waits && interim != old).then_some(interim)
}

/// The old enum, with the labels that only the new one has at its end.
fn with_new_labels(old: &NewColumn, new: &NewColumn) -> Option<String> {
    let [("enum", kept, _), ("enum", wanted, _)] = [old, new].map(|column| types::parts(&column.data_type)) else {
        return None;
    };
    let kept = types::enum_values(kept);
    let added = Vec::from_iter(types::enum_values(wanted).into_iter().filter(|label| !kept.contains(label)));
    // Most collations take two such labels for one.
    let is_respelled = |label: &String| kept.iter().any(|other| other.to_lowercase() == label.to_lowercase());
    (!added.iter().any(is_respelled)).then(|| format!("enum({})", [kept, added].concat().join(",")))
}

/// A default as the old type holds it. `None` unless it is certain to fit.
fn in_type(data_type: &str, default: &str) -> Option<String> {
    let (name, size, _) = types::parts(data_type);
    let fits = match name {
        "datetime" | "timestamp" if types::is_now(default) => return Some(format!("CURRENT_TIMESTAMP({size})")),
        "char" | "varchar" => {
            let is_short = size.parse().is_ok_and(|room: usize| content(default).len() <= room);
            default.starts_with('\'') && default.is_ascii() && is_short
        }
        "decimal" => {
            let (digits, scale) = size.split_once(',')?;
            let (digits, scale): (usize, usize) = (digits.parse().ok()?, scale.parse().ok()?);
            let number = default.trim_matches('\'');
            let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
            [whole, fraction].concat().bytes().all(|byte| byte.is_ascii_digit())
                && whole.trim_start_matches('0').len() + scale <= digits
                && fraction.trim_end_matches('0').len() <= scale
        }
        // Every integer type holds these.
        _ => types::is_integer(name) && matches!(default.trim_matches('\'').parse::<i8>(), Ok(0..)),
    };
    fits.then(|| default.to_owned())
}

/// The table and the new definition, if the statement is one plain MODIFY.
fn modified(statement: &ScriptStatement) -> Option<(&String, &NewColumn)> {
    let (table, [Clause::Change { from, new, .. }]) = alteration(statement)? else { return None };
    (*from == new.name && *new == new.without_keys() && statement.directives.is_empty()).then_some((table, new))
}

fn may_redefine(engine: Engine, statement: &ScriptStatement, table: &str, column: &str) -> bool {
    let is_of_other_column = |clause: &Clause| match clause {
        Clause::AddColumn { new, .. } => !same(&new.name, column),
        Clause::Change { from: other, .. } | Clause::Default { column: other, .. } => !same(other, column),
        Clause::AddForeignKey(_) | Clause::DropForeignKey { .. } | Clause::DropIndex { .. } => true,
        Clause::AddKey(key) => key.kind != KeyKind::Primary,
        _ => false,
    };
    has_word(&statement.sql, table)
        && match alteration(statement) {
            Some((_, clauses)) => !clauses.iter().all(is_of_other_column),
            None if matches!(statement.mysql(), Some(mysql::Statement::CreateTable(_))) => {
                has_word(&statement.sql, "like")
            }
            None => Outline::of(engine, statement).writes.is_empty(),
        }
}
