//! Foreign keys that must come or go sooner than the files say.

use super::alteration;
use crate::catalog::Catalog;
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::schema;
use crate::name::has_word;
use crate::rules::rewrite::replaced_key::ReplacedKey;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::mysql as syntax;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::ForeignKey;
use lockstep_sql::mysql::text::{includes, quote, same};

/// Before a DROP TABLE of an upgrade, drops the keys that would make the new release's deletes fail: that release does not know the
/// table. A table that a statement alters may have other keys by then, and keeps them.
///
/// A key also goes first if a later statement takes its name, which is unique in the whole database.
pub(super) fn dropped_before_tables(
    engine: Engine,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let altered = Vec::from_iter(statements.iter().filter_map(alteration).map(|(table, _)| table));
    let mut all = Vec::new();
    for (at, statement) in statements.iter().enumerate() {
        if statement.is_of_upgrade()
            && statement.directives.is_empty()
            && let Some(syntax::Statement::DropTables(drop)) = statement.mysql()
        {
            for table in &drop.names {
                let goes_first = |key: &ForeignKey| {
                    let is_reused = statements.iter().position(|one| has_word(&one.sql, &key.name)) > Some(at);
                    let rejects = key.on_delete.is_none() && !drop.names.contains(&key.target);
                    is_reused || (rejects && !altered.contains(&table))
                };
                let keys = catalog.schema.tables.get(table).into_iter().flat_map(schema::foreign_keys);
                for key in keys.filter(goes_first) {
                    all.push(
                        statement.with_sql(engine, &format!("ALTER TABLE {} {}", quote(table), key.dropping())),
                    );
                }
            }
        }
        all.push(statement.clone());
    }
    all
}

/// The key that the last statement replaces by one of the same name, or between the same columns.
pub(super) fn replaced(engine: Engine, statements: &[ScriptStatement], catalog: &Catalog) -> Option<ReplacedKey> {
    let (last, earlier) = statements.split_last()?;
    let (table, [Clause::AddForeignKey(key)]) = alteration(last)? else { return None };
    let joins_same_columns = |name: &str| {
        let mut known = catalog.schema.tables.get(table).into_iter().flat_map(schema::foreign_keys);
        known.any(|old| {
            same(&old.name, name)
                && (&old.columns, &old.target, &old.target_columns)
                    == (&key.columns, &key.target, &key.target_columns)
        })
    };
    let (drop, old_name) = earlier.iter().enumerate().rev().find_map(|(at, statement)| {
        let (other, [Clause::DropForeignKey { name, .. }]) = alteration(statement)? else { return None };
        let is_replaced =
            other == table && !key.name.is_empty() && (same(name, &key.name) || joins_same_columns(name));
        is_replaced.then_some((at, name))
    })?;

    let between = &earlier[drop + 1..];
    let effects: Vec<Effect> =
        between.iter().map(|statement| effect(engine, statement, (table, key), catalog)).collect::<Option<_>>()?;
    let prerequisite = effects.iter().rposition(|effect| *effect == Effect::AllowsNull).map(|at| drop + 1 + at);
    let may_need_it_gone = (effects.contains(&Effect::Unclear) && !effects.contains(&Effect::ForbidsNull))
        || (prerequisite.is_some() && !joins_same_columns(old_name));
    let is_of_either = |name: &str| same(name, old_name) || same(name, &key.name);
    let shares_name =
        between.iter().filter_map(alteration).flat_map(|(_, clauses)| clauses).any(|clause| match clause {
            Clause::AddForeignKey(other) => is_of_either(&other.name),
            Clause::DropForeignKey { name, .. } => is_of_either(name),
            _ => false,
        });
    let can_overlap = !same(old_name, &key.name);
    (!may_need_it_gone && !shares_name).then_some(ReplacedKey {
        drop,
        add: earlier.len(),
        prerequisite,
        can_overlap,
    })
}

/// What a statement does to the columns of a key. The server changes their nullability online while the key is in force.
#[derive(PartialEq)]
enum Effect {
    Nothing,
    /// An UPDATE, or another change of a column. It is taken for the reason of the drop, unless NOT NULL explains that.
    Unclear,
    AllowsNull,
    ForbidsNull,
}

/// `None` if the statement may need the key gone, or the key may need its columns or tables.
fn effect(
    engine: Engine,
    statement: &ScriptStatement,
    (table, key): (&str, &ForeignKey),
    catalog: &Catalog,
) -> Option<Effect> {
    let alter = match statement.mysql()? {
        syntax::Statement::AlterTable(alter) => alter,
        syntax::Statement::ChangeRows(change) => {
            let mut assigned = change.assignments.as_ref()?.columns.iter();
            let may_move_parents = has_word(&statement.sql, &key.target)
                && assigned.any(|column| includes(&key.target_columns, column));
            return (!may_move_parents).then_some(Effect::Unclear);
        }
        syntax::Statement::CreateTable(_) => {
            return catalog.schema.tables.contains_key(&key.target).then_some(Effect::Nothing);
        }
        _ => return None,
    };
    let is_of_key = |column: &str| {
        (alter.name == table && includes(&key.columns, column))
            || (alter.name == key.target && includes(&key.target_columns, column))
    };
    let mut effect = Effect::Nothing;
    for clause in &alter.clauses {
        match clause {
            Clause::Change { from, new, .. } if is_of_key(from) => {
                let old = schema::column(catalog.schema.tables.get(&alter.name)?, from)?;
                let has_same_type = in_catalog(new, engine, None).data_type == old.data_type;
                (has_same_type && same(from, &new.name)).then_some(())?;
                match (old.nullable, new.not_null) {
                    (true, true) => effect = Effect::ForbidsNull,
                    (false, false) => effect = Effect::AllowsNull,
                    (false, true) if effect == Effect::Nothing => effect = Effect::Unclear,
                    (false, true) => {}
                    (true, false) => return None,
                }
            }
            Clause::AddColumn { new, .. } | Clause::Change { new, .. } if !is_of_key(&new.name) => {}
            Clause::DropColumn { name, .. } if !is_of_key(name) => {}
            Clause::AddForeignKey(_) | Clause::DropForeignKey { .. } | Clause::Default { .. } => {}
            _ if alter.name != table
                && alter.name != key.target
                && !matches!(clause, Clause::RenameTable { .. }) => {}
            _ => return None,
        }
    }
    Some(effect)
}
