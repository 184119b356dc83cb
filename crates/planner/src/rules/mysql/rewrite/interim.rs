//! A MODIFY waits for the old release if it takes something away or copies the column. The new release needs the rest of it at once:
//! NULL, a default, more room or a label. So the column first gets a definition that serves both releases.

use super::{Present, alteration};
use crate::catalog::Catalog;
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::schema;
use crate::rules::mysql::column::change_column::is_widening;
use crate::rules::mysql::column::{as_written, charset_of, types};
use crate::script::ScriptStatement;
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::text::{content, quote};

/// The statements, with the interim definitions before each such one.
pub(crate) fn loosened_first(
    target: Target,
    statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let (mut now, mut all) = (Present::of(target, catalog), Vec::new());
    for statement in statements {
        all.extend(loosening(target.engine, &statement, &now).into_iter().flatten());
        now.follow(&statement);
        all.push(statement);
    }
    all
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
