//! The key of a backfill: its columns as text and back, and the conditions that cut a table into batches.

use super::sql::{literal, quote};
use std::cmp::Ordering;

/// A column of the key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct KeyColumn {
    name: String,
    form: Form,
}

/// How a value becomes text and text a value. Compared with a bare text, a number would be read as a float.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    Signed,
    Unsigned,
    Decimal,
    Text,
    Bytes,
    Temporal(&'static str),
    /// As seconds since 1970: a local time is ambiguous when clocks are set back.
    Moment,
    /// As the number of its label, by which the index sorts. The column has at most so many labels.
    Enum(usize),
}

impl KeyColumn {
    /// `None` for types whose order is not that of their texts and numbers (`float`, `set`, `json` and the like).
    pub(super) fn new(name: &str, data_type: &str, column_type: &str) -> Option<Self> {
        let unsigned = column_type.contains("unsigned");
        let form = match data_type.to_lowercase().as_str() {
            "tinyint" | "smallint" | "mediumint" | "int" | "bigint" if !unsigned => Form::Signed,
            "tinyint" | "smallint" | "mediumint" | "int" | "bigint" | "bit" | "year" => Form::Unsigned,
            "decimal" => Form::Decimal,
            "char" | "varchar" | "tinytext" | "text" | "mediumtext" | "longtext" | "uuid" | "inet4" | "inet6" => {
                Form::Text
            }
            "binary" | "varbinary" | "tinyblob" | "blob" | "mediumblob" | "longblob" => Form::Bytes,
            "date" => Form::Temporal("DATE"),
            "time" => Form::Temporal("TIME(6)"),
            "datetime" => Form::Temporal("DATETIME(6)"),
            "timestamp" => Form::Moment,
            "enum" => Form::Enum(column_type.matches(',').count() + 1),
            _ => return None,
        };
        Some(Self { name: name.to_owned(), form })
    }

    pub(super) fn quoted(&self) -> String {
        quote(&self.name)
    }

    pub(super) fn is_integer(&self) -> bool {
        matches!(self.form, Form::Signed | Form::Unsigned)
    }

    pub(super) fn is_moment(&self) -> bool {
        self.form == Form::Moment
    }

    /// The column's value as text.
    pub(super) fn text(&self) -> String {
        let name = self.quoted();
        match self.form {
            Form::Bytes => format!("HEX({name})"),
            // Bits have no text of their own.
            Form::Unsigned | Form::Enum(_) => format!("CAST(CAST({name} AS UNSIGNED) AS CHAR)"),
            Form::Moment => format!("CAST(IFNULL(UNIX_TIMESTAMP({name}), 0) AS CHAR)"),
            _ => format!("CAST({name} AS CHAR)"),
        }
    }

    /// A text from [`Self::text`] as a value of the column.
    fn value(&self, text: &str) -> String {
        let text = literal(text);
        match self.form {
            Form::Signed => format!("CAST({text} AS SIGNED)"),
            Form::Unsigned | Form::Enum(_) => format!("CAST({text} AS UNSIGNED)"),
            Form::Decimal => format!("CAST({text} AS DECIMAL(65, 30))"),
            // A literal takes the column's collation.
            Form::Text => text,
            Form::Bytes => format!("UNHEX({text})"),
            Form::Temporal(data_type) => format!("CAST({text} AS {data_type})"),
            Form::Moment => format!("CAST({text} AS DECIMAL(20, 6))"),
        }
    }

    /// Compares the column with a text from [`Self::text`].
    fn is(&self, operator: &str, text: &str) -> String {
        /// Longer than any shift of clocks, in seconds.
        const NEAR: u32 = 3 * 60 * 60;
        let (name, value) = (self.quoted(), self.value(text));
        if let (Form::Enum(labels), Ok(bound)) = (self.form, text.parse::<usize>()) {
            // The server uses the index of an enum only for equality.
            let sign = |number: &usize| match number.cmp(&bound) {
                Ordering::Less => '<',
                Ordering::Equal => '=',
                Ordering::Greater => '>',
            };
            let numbers = (0..=labels).filter(|number| operator.contains(sign(number)));
            let numbers = Vec::from_iter(numbers.map(|number| number.to_string())).join(", ");
            return if numbers.is_empty() { "FALSE".to_owned() } else { format!("{name} IN ({numbers})") };
        }
        if self.form != Form::Moment {
            return format!("{name} {operator} {value}");
        }
        let mut condition = format!("IFNULL(UNIX_TIMESTAMP({name}), 0) {operator} {value}");
        // The index needs bounds in local time. Near a shift of clocks they keep their distance.
        let wide = 2 * NEAR;
        let local =
            format!("TIMESTAMPDIFF(SECOND, FROM_UNIXTIME({value} - {NEAR}), FROM_UNIXTIME({value} + {NEAR}))");
        let has_local_time = text
            .parse()
            .is_ok_and(|seconds: f64| (f64::from(wide)..f64::from(i32::MAX as u32 - wide)).contains(&seconds));
        for (side, sign) in [('>', '-'), ('<', '+')] {
            if has_local_time && operator.starts_with([side, '=']) {
                condition +=
                    &format!(" AND {name} {side}= FROM_UNIXTIME({value} {sign} IF({local} = {wide}, 0, {wide}))");
            }
        }
        condition
    }
}

/// The rows beyond a key (`>`) or up to it (`<=`), so that the server finds them by the index: it does not for `(a, b) > (1, 2)`.
/// `operator` is `>` or `<`; the last column has `last_operator`.
fn compared(columns: &[KeyColumn], key: &[String], operator: char, last_operator: &str) -> String {
    let mut ways = Vec::new();
    for end in 0..columns.len() {
        let mut conditions: Vec<String> =
            columns[..end].iter().zip(key).map(|(column, text)| column.is("=", text)).collect();
        let operator = if end + 1 == columns.len() { last_operator.to_owned() } else { operator.to_string() };
        conditions.push(columns[end].is(&operator, &key[end]));
        ways.push(conditions.join(" AND "));
    }
    // Already said, but in the one form that every optimiser takes as the bound of a range.
    let bound = columns[0].is(&format!("{operator}="), &key[0]);
    format!("({bound} AND ({}))", ways.join(" OR "))
}

pub(super) fn beyond(columns: &[KeyColumn], key: &[String]) -> String {
    compared(columns, key, '>', ">")
}

pub(super) fn up_to(columns: &[KeyColumn], key: &[String]) -> String {
    compared(columns, key, '<', "<=")
}

/// The rows with these keys, in parentheses.
pub(super) fn one_of(columns: &[KeyColumn], keys: &[Vec<String>]) -> String {
    let list = |each: &dyn Fn(&Vec<String>) -> String, separator: &str| {
        Vec::from_iter(keys.iter().map(each)).join(separator)
    };
    match columns {
        _ if keys.is_empty() => "(FALSE)".to_owned(),
        [column] if !column.is_moment() => {
            format!("({} IN ({}))", column.quoted(), list(&|key| column.value(&key[0]), ", "))
        }
        _ => {
            let is_row = |key: &Vec<String>| {
                Vec::from_iter(columns.iter().zip(key).map(|(column, text)| column.is("=", text))).join(" AND ")
            };
            format!("({})", list(&is_row, " OR "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conditions_compare_column_by_column() {
        let columns = [
            KeyColumn::new("shop", "varchar", "varchar(20)").unwrap(),
            KeyColumn::new("id", "bigint", "bigint(20) unsigned").unwrap(),
        ];
        let key = ["it's".to_owned(), "7".to_owned()];
        assert_eq!(
            beyond(&columns, &key),
            "(`shop` >= 'it''s' AND (`shop` > 'it''s' OR `shop` = 'it''s' AND `id` > CAST('7' AS UNSIGNED)))"
        );
        assert_eq!(
            up_to(&columns, &key),
            "(`shop` <= 'it''s' AND (`shop` < 'it''s' OR `shop` = 'it''s' AND `id` <= CAST('7' AS UNSIGNED)))"
        );
        assert_eq!(KeyColumn::new("f", "double", "double"), None);
    }
}
