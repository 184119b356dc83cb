//! Triggers evaluate the expression of a directive in the session of whoever writes the row. So its value must not depend on the
//! session's time zone.

use crate::catalog::Catalog;
use crate::fold::postgres::{syntax, types};
use crate::rules::postgres::column::conversion::{changes_zone, is_of_time, is_text, is_zoned};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::Column;
use lockstep_sql::postgres::{Expression, ExpressionKind};

const ZONED: &str = "timestamp with time zone";
const LOCAL: &str = "timestamp without time zone";

/// Refuses an expression over `columns` whose value as a `to` depends on the time zone.
pub(crate) fn check(catalog: &Catalog, columns: &[Column], sql: Option<&str>, to: &str) -> Result<(), Refused> {
    let Some(parsed) = sql.and_then(syntax::expression) else { return Ok(()) };
    let row = Row { catalog, columns };
    row.converted(&parsed, to).map(drop).map_err(|NeedsZone| refusal!(ExpressionNeedsZone { expression: parsed }))
}

struct NeedsZone;

/// The type of a value, if it is known.
type Typed = Result<Option<String>, NeedsZone>;

struct Row<'a> {
    catalog: &'a Catalog,
    columns: &'a [Column],
}

impl Row<'_> {
    fn converted(&self, expression: &Expression, to: &str) -> Typed {
        match self.type_of(expression)? {
            Some(from) if changes_zone(&from, to) || (is_zoned(&from) && is_text(to)) => Err(NeedsZone),
            _ => Ok(Some(to.to_owned())),
        }
    }

    fn type_of(&self, expression: &Expression) -> Typed {
        match &expression.kind {
            ExpressionKind::Name(name) | ExpressionKind::Field(name) => {
                Ok(self.columns.iter().find(|column| column.name == *name).map(|column| column.data_type.clone()))
            }
            ExpressionKind::Parenthesized(operand) | ExpressionKind::Prefix { operand, .. } => {
                self.type_of(operand)
            }
            ExpressionKind::Cast { operand, data_type } => {
                self.converted(operand, &types::printed(self.catalog, data_type))
            }
            ExpressionKind::AtTimeZone { moment, .. } => self.moved(moment),
            ExpressionKind::Extract { field, source } if field != "epoch" => self.printed([&**source]),
            ExpressionKind::Binary { left, operator, right } if operator == "||" => self.printed([&**left, right]),
            ExpressionKind::Binary { left, operator, right } => {
                let is_difference =
                    operator == "-" && self.type_of(right)?.is_some_and(|of| !of.starts_with("interval"));
                let is_shift = (operator == "+" || operator == "-") && !is_difference;
                Ok(self.common([&**left, right])?.filter(|_| is_shift))
            }
            ExpressionKind::Case { conditions, results } => {
                conditions.iter().try_for_each(|condition| self.type_of(condition).map(drop))?;
                self.common(results)
            }
            ExpressionKind::Call { function, arguments } => self.called(&function.name, arguments),
            _ => Ok(None),
        }
    }

    fn called(&self, function: &str, arguments: &[Expression]) -> Typed {
        match (function, arguments) {
            ("timezone", [_, moment]) => self.moved(moment),
            ("date_part", [field, _]) if field.to_string().eq_ignore_ascii_case("'epoch'") => Ok(None),
            ("date_trunc", [_, moment]) => self.printed([moment]).and(self.type_of(moment)),
            ("age" | "concat" | "concat_ws" | "date" | "date_part" | "format" | "to_char", _) => {
                self.printed(arguments)
            }
            ("coalesce" | "greatest" | "least" | "nullif", _) => self.common(arguments),
            _ => arguments.iter().try_for_each(|argument| self.type_of(argument).map(drop)).map(|()| None),
        }
    }

    /// After AT TIME ZONE. A date is first cast by the session's zone.
    fn moved(&self, moment: &Expression) -> Typed {
        match self.type_of(moment)? {
            Some(from) if from == "date" => Err(NeedsZone),
            from => Ok(from.map(|from| if is_zoned(&from) { LOCAL } else { ZONED }.to_owned())),
        }
    }

    /// Of values that are printed or taken apart.
    fn printed<'e>(&self, values: impl IntoIterator<Item = &'e Expression>) -> Typed {
        values.into_iter().try_for_each(|value| self.converted(value, "text").map(drop)).map(|()| None)
    }

    /// Of values that are compared, added, or stand in for each other.
    fn common<'e>(&self, values: impl IntoIterator<Item = &'e Expression>) -> Typed {
        let mut times = Vec::new();
        for value in values {
            times.extend(self.type_of(value)?.filter(|of| is_of_time(of) && of != "interval"));
        }
        let is_mixed = times.windows(2).any(|pair| is_zoned(&pair[0]) != is_zoned(&pair[1]));
        if is_mixed { Err(NeedsZone) } else { Ok(times.into_iter().next()) }
    }
}

#[cfg(test)]
mod tests {
    use super::{LOCAL, ZONED, check};
    use crate::catalog::Catalog;
    use lockstep_core::schema::Column;

    #[test]
    fn only_what_depends_on_the_zone_is_refused() {
        let columns = [("at", ZONED), ("day", "date")].map(|(name, data_type)| Column {
            name: name.to_owned(),
            data_type: data_type.to_owned(),
            nullable: true,
            default: None,
            generated: None,
            options: Vec::new(),
        });
        for (expression, to, is_refused) in [
            ("at", "date", true),
            ("at", ZONED, false),
            ("day", ZONED, true),
            ("coalesce(at, day)", ZONED, true),
            ("extract(year FROM at)", "integer", true),
            ("extract(epoch FROM at)", "bigint", false),
            ("lower('a' || at)", "text", true),
            ("date_trunc('day', at)", ZONED, true),
            ("date_trunc('day', at, 'UTC')", ZONED, false),
            ("at AT TIME ZONE 'UTC'", LOCAL, false),
            ("day::timestamp AT TIME ZONE 'UTC'", ZONED, false),
            ("at + interval '1 hour'", ZONED, false),
            ("at - at", "interval", false),
            ("at IS NOT NULL", "boolean", false),
        ] {
            let checked = check(&Catalog::default(), &columns, Some(expression), to);
            assert_eq!(checked.is_err(), is_refused, "{expression} as {to}");
        }
    }
}
