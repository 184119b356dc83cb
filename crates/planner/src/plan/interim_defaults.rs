//! A default that an upgrade sets and then replaces belongs to neither release. The rows that clients insert in between get it anyway.

use super::Redefinition;
use super::shared_columns::changed_default;
use crate::catalog::Catalog;
use crate::draft::{Drafted, Drafts};
use crate::name::is_same;
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use std::collections::BTreeMap;

/// Follows the defaults of the columns in use through the statements of an upgrade.
pub(super) struct InterimDefaults<'a> {
    engine: Engine,
    before: &'a Catalog,
    /// By table and column.
    changed: BTreeMap<(String, String), Changed<'a>>,
}

struct Changed<'a> {
    old: &'a Column,
    /// The position of the first statement that has set another default.
    position: usize,
    /// The old default, and the one of that statement.
    defaults: [String; 2],
    latest: Column,
}

impl<'a> InterimDefaults<'a> {
    pub(super) fn new(engine: Engine, before: &'a Catalog) -> Self {
        Self { engine, before, changed: BTreeMap::new() }
    }

    /// `catalog` is the one after the statement. It learns which defaults no running release knows.
    pub(super) fn follow(&mut self, position: usize, drafts: &Drafts, catalog: &mut Catalog) {
        for table in &drafts.touches {
            let in_use = self.before.schema.tables.get(table).filter(|_| !catalog.is_created_here(table));
            let Some(in_use) = in_use else { continue };
            let Some(now) = catalog.schema.tables.get(table) else { continue };
            for column in &now.columns {
                let old = in_use.columns.iter().find(|old| is_same(self.engine, &old.name, &column.name));
                let Some(old) = old else { continue };
                let key = (table.clone(), column.name.clone());
                if catalog.is_column_created_here(table, &column.name) {
                    catalog.unknown_defaults.remove(&key);
                } else if let Some(changed) = self.changed.get_mut(&key) {
                    changed.latest.clone_from(column);
                } else if let Some(defaults) = changed_default(self.engine, old, column) {
                    catalog.unknown_defaults.extend(old.default.is_none().then(|| key.clone()));
                    self.changed.insert(key, Changed { old, position, defaults, latest: column.clone() });
                }
            }
        }
    }

    /// Names each default that the last catalog does not show.
    pub(super) fn warn(self, drafted: &mut Drafted<'_>) {
        for ((table, name), Changed { old, position, defaults: [from, to], latest }) in self.changed {
            // The old release's inserts would otherwise write a NULL that the files forbid.
            let is_needed = old.default.is_none() && !latest.nullable;
            if is_needed || changed_default(self.engine, old, &latest).is_some() {
                continue;
            }
            let drafts = &mut drafted[position].1;
            drafts.warn(hazard!(DefaultChanges { column: format!("{table}.{name}"), from, to }));
            drafts.redefines.push(Redefinition::Part { tables: [table.clone(), table], name });
        }
    }
}
