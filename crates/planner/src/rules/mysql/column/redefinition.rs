//! A column before and after a clause: what the rules that change one work with.

use crate::catalog::default::normalized;
use crate::catalog::table::Options;
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::schema;
use crate::name::has_word;
use crate::rules::mysql::column::{self, types};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::mysql;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::text::includes;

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
        let mut made = in_catalog(new, rule.target.engine, Options::of(&found.table).collation);
        made.nullable &= !schema::is_of_key(&found.table, &there.name);
        Self { rule, found, there, new, made, shown: found.display_name(&there.name) }
    }

    /// True when the default, the nullability and all options stay.
    pub(crate) fn only_changes_type(&self) -> bool {
        let form = |column: &Column| {
            let default = column.default.as_deref().map(|default| normalized(Engine::Mysql, default));
            (column.nullable, default, column.options.clone())
        };
        form(self.there) == form(&self.made)
    }

    /// The column as it is, with its comment.
    pub(crate) fn old(&self) -> NewColumn {
        column::with_comment(self.rule.catalog, self.found, column::as_written(self.there))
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

    /// True when a rollback can leave a wider type. Another MODIFY of the column, or its revert, would restate the old one.
    pub(crate) fn may_stay(&self) -> bool {
        let Self { rule, found, there, new, .. } = self;
        let only_keys = |clause: &Clause| {
            matches!(clause, Clause::AddKey(_) | Clause::DropIndex { .. } | Clause::AddForeignKey(_))
        };
        let alters_again = |later: &ScriptStatement| match later.mysql() {
            Some(mysql::Statement::AlterTable(alter)) if alter.name == found.name => {
                has_word(&later.sql, &there.name) && !alter.clauses.iter().all(only_keys)
            }
            _ => false,
        };
        rule.may_stay_wider(found, there) && new.position.is_none() && !rule.later.iter().any(alters_again)
    }
}

/// Gives NOT NULL to the columns that the clauses define, and that are in the primary key afterwards. The server does the same, but
/// MySQL rejects the NULL that a step would spell out.
pub(crate) fn forbid_null_in_primary_key(table: &Table, clauses: &mut [Clause]) {
    let keeps_key = !clauses.contains(&Clause::DropPrimaryKey);
    let columns_of_new_key = |clause: &Clause| match clause {
        Clause::AddKey(key) if key.kind == KeyKind::Primary => key.columns(),
        _ => Vec::new(),
    };
    let new_key: Vec<String> = clauses.iter().flat_map(columns_of_new_key).collect();

    for clause in clauses {
        match clause {
            Clause::Change { from, new, .. } => {
                new.not_null |= includes(&new_key, &new.name) || (keeps_key && schema::is_of_key(table, from));
            }
            Clause::AddColumn { new, .. } => new.not_null |= includes(&new_key, &new.name),
            _ => {}
        }
    }
}
