//! A column before and after a clause: what the rules that change one work with.

use crate::catalog::table::Options;
use crate::rules::mysql::column::{self, types};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::schema;
use crate::rules::mysql::syntax::column::NewColumn;
use lockstep_core::schema::Column;

/// A column, and what it is to be.
pub(crate) struct Redefinition<'a> {
    pub(crate) rule: &'a RuleContext<'a>,
    pub(crate) found: &'a TableInfo,
    pub(crate) there: &'a Column,
    pub(crate) new: &'a NewColumn,
    /// `new` as the catalog will have it.
    pub(crate) made: Column,
    /// `there`, for messages.
    pub(crate) shown: String,
}

impl<'a> Redefinition<'a> {
    pub(crate) fn of(
        rule: &'a RuleContext<'a>,
        found: &'a TableInfo,
        there: &'a Column,
        new: &'a NewColumn,
    ) -> Self {
        let mut made = new.in_catalog(rule.target.engine, Options::of(&found.table).collation);
        made.nullable &= !schema::is_of_key(&found.table, &there.name);
        Self { rule, found, there, new, made, shown: found.shown(&there.name) }
    }

    /// The collations that the column has before and after.
    pub(crate) fn collations(&self) -> [&str; 2] {
        [self.there, &self.made]
            .map(|column| schema::collation(&self.found.table, column).unwrap_or("utf8mb4_general_ci"))
    }

    /// The old type with its character set, if that changes.
    pub(crate) fn in_old_charset(&self) -> Option<String> {
        let ([before, after], old) = (self.collations().map(column::charset_of), &self.there.data_type);
        (types::is_text(old) && before != after).then(|| format!("{old} in {before}"))
    }
}
