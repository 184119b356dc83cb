//! The check that a table on MySQL has room for more instant column changes. Stored plans have its text, so that never changes.

use super::text::quote;
use std::fmt;

const BEFORE_TABLE: &str = "information_schema.INNODB_TABLES WHERE NAME = CONCAT(DATABASE(), '/', '";
const BEFORE_LIMIT: &str = "') AND TOTAL_ROW_VERSIONS > ";

/// Prints as a query that finds a problem and its remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowVersionCheck<'a> {
    /// Only ASCII letters, digits and underscores: InnoDB encodes other characters.
    pub table: &'a str,
    /// The most row versions with which the check passes.
    pub used_max: u32,
}

impl<'a> RowVersionCheck<'a> {
    /// `None` for any other query.
    #[must_use]
    pub fn parse(query: &'a str) -> Option<Self> {
        let (table, limit) = query.split_once(BEFORE_TABLE)?.1.split_once(BEFORE_LIMIT)?;
        let check = Self { table, used_max: limit.parse().ok()? };
        (check.to_string() == query).then_some(check)
    }
}

impl fmt::Display for RowVersionCheck<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { table, used_max } = self;
        write!(
            formatter,
            "SELECT CONCAT(TOTAL_ROW_VERSIONS, ' row versions in use') AS problem, 'ALTER TABLE {} FORCE' AS remedy \
             FROM {BEFORE_TABLE}{table}{BEFORE_LIMIT}{used_max}",
            quote(table)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::RowVersionCheck;

    const STORED: &str = "SELECT CONCAT(TOTAL_ROW_VERSIONS, ' row versions in use') AS problem, 'ALTER TABLE `users` FORCE' AS remedy \
        FROM information_schema.INNODB_TABLES WHERE NAME = CONCAT(DATABASE(), '/', 'users') AND TOTAL_ROW_VERSIONS > 56";

    #[test]
    fn only_the_query_of_stored_plans_is_recognized() {
        assert_eq!(RowVersionCheck::parse(STORED), Some(RowVersionCheck { table: "users", used_max: 56 }));
        assert_eq!(RowVersionCheck::parse(&format!("SELECT a, b FROM t UNION {STORED}")), None);
    }
}
