//! What the rest of its upgrade means for a data statement: which names and rows are still there when it is repeated.

use super::super::Journaled;
use super::super::statement::DataStatement;
use crate::catalog::Catalog;
use crate::draft::{Drafted, Drafts};
use crate::wording::Hazard;
use lockstep_core::schema::Column;
use lockstep_core::step::ClientRequirement;
use lockstep_sql::is_mysql;

/// One data statement among those of its upgrade.
pub(in crate::journal) struct Upgrade<'a, 'b> {
    pub(in crate::journal) all: &'a [DataStatement<'b>],
    /// One for each of these. The earlier ones have their followers.
    pub(in crate::journal) journaled: &'a [Journaled],
    pub(in crate::journal) position: usize,
    pub(in crate::journal) drafted: &'a Drafted<'b>,
    /// Before and after the upgrade.
    pub(in crate::journal) catalogs: [&'a Catalog; 2],
}

impl<'a, 'b> Upgrade<'a, 'b> {
    pub(super) fn data(&self) -> &'a DataStatement<'b> {
        &self.all[self.position]
    }

    pub(super) fn origin(&self) -> String {
        self.data().origin(&self.all[..self.position])
    }

    /// The later statements that run before the deployment too.
    pub(super) fn later(&self) -> impl Iterator<Item = (&'a DataStatement<'b>, &'a Journaled)> {
        let is_early = |(data, _): &(&DataStatement<'_>, _)| {
            let Drafts { steps, hazards, .. } = &self.drafted[data.at].1;
            steps.first().is_none_or(|first| first.step.requires == ClientRequirement::Nothing)
                && !hazards.iter().any(|hazard| matches!(hazard, Hazard::RowsDeletedLate { .. }))
        };
        self.all.iter().zip(self.journaled).skip(self.position + 1).filter(is_early)
    }

    /// The column after the upgrade, if it has the same name and type there.
    pub(super) fn in_the_end(&self, table: &str, column: &Column) -> Option<&'a Column> {
        let columns = &self.catalogs[1].schema.tables.get(table)?.columns;
        columns.iter().find(|last| self.data().is_alike(column, last))
    }

    /// True when a column is still there, with the same meaning, while both releases can run.
    pub(super) fn stays(&self, table: &str, column: &Column) -> bool {
        let data = self.data();
        let is_new = data.new_tables.contains(table) || data.is_new_column(table, &column.name);
        match self.catalogs[0].schema.tables.get(table) {
            Some(_) if data.new_tables.contains(table) => false,
            Some(old) if !is_new && let Some(own) = data.column(old, &column.name) => data.is_alike(own, column),
            Some(old) if data.column(old, &column.name).is_some() => false,
            _ => self.in_the_end(table, column).is_some(),
        }
    }

    /// True when the statement means the same after the deployment as at its own turn.
    pub(super) fn can_run_again(&self) -> bool {
        let data = self.data();
        let is_there = |table: &String| {
            let mut named = data.tables[table].columns.iter().filter(|column| data.names(&column.name));
            data.tables[table].columns.iter().any(|column| self.stays(table, column))
                && named.all(|column| self.stays(table, column))
        };
        // A dropped type lasts as long as the columns that have it.
        let is_held = |name: &String| {
            let has_it = |table: &String| {
                data.tables[table]
                    .columns
                    .iter()
                    .any(|column| column.data_type == *name && self.stays(table, column))
            };
            self.catalogs[1].object("type", name).is_none() && data.named.iter().any(has_it)
        };
        let is_kept = |(kind, name, definition): &(String, String, String)| {
            (kind != "view" && self.catalogs[1].object(kind, name) == Some(definition))
                || (kind == "type" && is_held(name))
        };
        let has_effects =
            self.drafted[data.at].1.hazards.iter().any(|one| matches!(one, Hazard::CallMayWrite { .. }));
        data.named.iter().all(is_there)
            && data.objects.iter().filter(|(_, name, _)| data.names(crate::name::bare(name))).all(is_kept)
            && data.statement.time_zone.is_none()
            && !has_effects
            && !data.reads_unknown_table
            && !data
                .tokens
                .iter()
                .any(|token| token.is_word("over") || (is_mysql(data.engine) && token.text.starts_with('@')))
    }
}
