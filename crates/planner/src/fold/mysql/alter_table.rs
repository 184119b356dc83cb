//! ALTER TABLE as a whole. Its clauses do not run one after the other: drops and renames refer to the old table, and new keys to the
//! new one.

use crate::catalog::{Catalog, Known};
use crate::fold::mysql::{clause, column, keys, names, schema, table};
use crate::target::Target;
use crate::wording::Refused;
use lockstep_core::schema::Table;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::table::AlterTable;
use lockstep_sql::mysql::text::same;

pub(super) fn apply(target: Target, catalog: &mut Catalog, alter: &AlterTable) -> Result<(), Refused> {
    let AlterTable { name, if_exists, clauses, .. } = alter;
    if *if_exists && catalog.table(name) == Known::Absent {
        return Ok(());
    }
    names::check(name, schema::table(catalog, name)?, clauses)?;
    let new_name = clauses.iter().rev().find_map(|clause| match clause {
        Clause::RenameTable { to } if to != name => Some(to),
        _ => None,
    });
    new_name.map_or(Ok(()), |to| table::require_free(catalog, to))?;

    change(target, catalog, name, clauses);
    if let Some(to) = new_name {
        table::rename(target, catalog, name, to);
    }
    Ok(())
}

/// The effect of all clauses but `RENAME TO`. Their names are not checked.
pub(crate) fn change(target: Target, catalog: &mut Catalog, name: &str, clauses: &[Clause]) {
    let Some(table) = catalog.schema.tables.get_mut(name) else { return };
    let (mut columns, mut indexes, mut rest) = (Vec::new(), Vec::new(), Vec::new());
    for clause in clauses {
        match clause {
            Clause::DropColumn { .. }
            | Clause::DropIndex { .. }
            | Clause::DropPrimaryKey
            | Clause::DropForeignKey { .. }
            | Clause::DropConstraint { .. } => clause::apply(target, name, table, clause),
            Clause::RenameIndex { from, to } => indexes.push((from, to)),
            Clause::RenameColumn { from, to } if schema::column(table, from).is_some() => columns.push((from, to)),
            Clause::Change { from, new, .. } if *from != new.name && schema::column(table, from).is_some() => {
                columns.push((from, &new.name));
                rest.push(Clause::Change { from: new.name.clone(), new: new.clone(), if_exists: false });
            }
            _ => rest.push(clause.clone()),
        }
    }
    rename_together(table, &columns, column::rename_column);
    rename_together(table, &indexes, keys::rename_index);
    clause::apply_all(target, name, table, &rest);

    if !columns.is_empty() {
        let new_name =
            |old: &String| columns.iter().find(|(from, _)| same(from, old)).map_or(old, |(_, to)| to).clone();
        keys::edit_pointing_at(catalog, name, |key| {
            key.target_columns = key.target_columns.iter().map(new_name).collect()
        });
    }
}

/// Goes through names that no server allows, because two columns or indexes may exchange their names.
fn rename_together(table: &mut Table, renames: &[(&String, &String)], rename: fn(&mut Table, &str, &str)) {
    let interim = |from: &str| format!("{from} ");
    renames.iter().for_each(|(from, _)| rename(table, from, &interim(from)));
    renames.iter().for_each(|(from, to)| rename(table, &interim(from), to));
}
