//! A column that both releases use has one default and one type at a time. The old release gets the new default, and until the finish
//! the new release gets the old precision, and a default that the files drop.

use super::arrange;
use super::operation::waits_for_clients;
use crate::catalog::Catalog;
use crate::draft::{Drafted, Drafts};
use crate::name::has_word;
use crate::wording::{Hazard, hazard};
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::token::{Token, tokens};
use lockstep_sql::{Kind, unquoted};

/// Names each such effect of an upgrade, at the last statement that causes it.
pub(super) fn warn(engine: Engine, drafted: &mut Drafted<'_>, before: &Catalog, after: &Catalog) {
    for (table, known) in &before.schema.tables {
        let Some(changed) = after.schema.tables.get(table).filter(|changed| *changed != known) else { continue };
        let mut own = Vec::from_iter(
            drafted
                .iter_mut()
                .filter(|(statement, drafts)| statement.is_of_upgrade() && drafts.touches.contains(table)),
        );
        for old in &known.columns {
            let Some(new) = changed.columns.iter().find(|new| new.name == old.name) else { continue };
            let column = format!("{table}.{}", old.name);
            let sets_default = |sql: &str| has_word(sql, "default") && has_word(sql, &old.name);
            if let Some([from, to]) = changed_default(engine, old, new)
                && let Some((_, drafts)) = own.iter_mut().rfind(|(statement, _)| sets_default(&statement.sql))
            {
                drafts.warn(hazard!(DefaultChanges { column, from, to }));
            }
            if let Some(default) = dropped_default(engine, old, new)
                && let Some((_, drafts)) = own.iter_mut().rfind(|(statement, drafts)| {
                    has_word(&statement.sql, &old.name) && drafts.steps.iter().any(waits_for_clients)
                })
            {
                drafts.warn(hazard!(DefaultStays { column, default }));
            }
            if let [Some(from), Some(to)] = [old, new].map(|column| fraction_digits(engine, &column.data_type))
                && from < to
                && let Some((_, drafts)) =
                    own.iter_mut().rfind(|(_, drafts)| swaps_after_deployment(drafts, &old.name))
            {
                drafts.warn(hazard!(RoundedUntilFinish { column, data_type: old.data_type }));
            }
        }
    }
}

fn swaps_after_deployment(drafts: &Drafts, name: &str) -> bool {
    let swaps = |hazard: &Hazard| match hazard {
        Hazard::WidensLater { column, .. }
        | Hazard::BothTypes { column, .. }
        | Hazard::CopyHasOtherType { what: column } => has_word(column, name),
        _ => false,
    };
    let mut late = drafts.steps.iter().skip_while(|draft| !waits_for_clients(draft));
    drafts.hazards.iter().any(swaps) && !late.any(arrange::is_needed)
}

/// How many digits a type keeps behind the point; -1 for a date, which keeps no time at all. `None` if the type does not round.
fn fraction_digits(engine: Engine, data_type: &str) -> Option<i32> {
    let tokens = tokens(engine, data_type);
    let sizes = Vec::from_iter(tokens.iter().filter_map(|token| token.text.parse::<i32>().ok()));
    Some(match (tokens.first()?.text.as_str(), &sizes[..]) {
        ("decimal" | "numeric" | "float" | "double", [_, scale])
        | ("datetime" | "timestamp" | "time", [scale]) => *scale,
        ("numeric", []) => i32::MAX,
        ("float" | "real", _) => 6,
        ("double", _) => 15,
        ("timestamp" | "time", _) if engine == Engine::Postgres => 6,
        ("datetime" | "timestamp" | "time" | "decimal" | "numeric", _) => 0,
        ("tinyint" | "smallint" | "mediumint" | "int" | "integer" | "bigint", _) => 0,
        ("date", _) => -1,
        _ => return None,
    })
}

/// Both defaults, if they differ and the running release can omit the column.
fn changed_default<'a>(engine: Engine, old: &'a Column, new: &'a Column) -> Option<[&'a str; 2]> {
    let (from, to) = (old.default.as_deref().or(old.nullable.then_some("NULL"))?, new.default.as_deref()?);
    (normalized(engine, from) != normalized(engine, to)).then_some([from, to])
}

/// The old default, if the new release expects NULL in its place.
fn dropped_default<'a>(engine: Engine, old: &'a Column, new: &Column) -> Option<&'a String> {
    let is_value = |default: &&String| normalized(engine, default) != "null";
    let expects_null = new.nullable && new.default.as_ref().filter(is_value).is_none();
    old.default.as_ref().filter(is_value).filter(|_| expects_null)
}

/// Gives the written and the printed form of a default one spelling.
pub(super) fn normalized(engine: Engine, default: &str) -> String {
    let mut is_in_cast = false;
    let word = |token: Token| {
        let is_of_type = token.is_name() || [".", "[", "]"].contains(&token.text.as_str());
        is_in_cast = token.is_symbol(":") || (is_in_cast && is_of_type);
        let word = match (token.kind, token.value.to_lowercase().as_str()) {
            _ if is_in_cast => return None,
            (Kind::Text | Kind::Name, _) => unquoted(&token.text),
            (_, "(" | ")" | "_utf8mb4") => return None,
            (_, "false") => "0".to_owned(),
            (_, "true") => "1".to_owned(),
            (_, "now") => "current_timestamp".to_owned(),
            (_, other) => other.to_owned(),
        };
        let is_decimal = word.contains('.') && word.parse::<f64>().is_ok();
        Some(if is_decimal { word.trim_end_matches('0').trim_end_matches('.').to_owned() } else { word })
    };
    tokens(engine, default).into_iter().filter_map(word).collect()
}

#[cfg(test)]
mod tests {
    use super::normalized;
    use lockstep_core::Engine::{Mysql, Postgres};

    #[test]
    fn another_spelling_is_no_change() {
        for (engine, printed, written, is_same) in [
            (Postgres, "'a'::character varying", "'a'", true),
            (Postgres, "'a'::public.\"Role\"", "'A'", false),
            (Postgres, "now()", "CURRENT_TIMESTAMP", true),
            (Postgres, "'-1'::integer", "-1", true),
            (Postgres, "('a'::text || 'b'::text)", "'a' || 'c'", false),
            (Mysql, "'0'", "FALSE", true),
            (Mysql, "10.00", "10", true),
            (Mysql, "10", "100", false),
            (Mysql, "NULL", "''", false),
        ] {
            assert_eq!(normalized(engine, printed) == normalized(engine, written), is_same, "{printed}");
        }
    }
}
