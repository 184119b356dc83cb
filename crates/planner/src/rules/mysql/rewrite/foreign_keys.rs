//! Foreign keys that must come or go sooner than the files say.

use super::alteration;
use crate::catalog::Catalog;
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::{keys, schema};
use crate::name::has_word;
use crate::rules::mysql::column::change_column::is_widening;
use crate::rules::mysql::column::{charset_of, types};
use crate::rules::rewrite::replaced_key::ReplacedKey;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::mysql as syntax;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::{ForeignKey, Key, KeyKind};
use lockstep_sql::mysql::text::{includes, quote, same, same_list};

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

/// Moves the drop of a foreign key's index behind the creation of the index that replaces it. The key can then stay in force.
pub(super) fn indexes_dropped_last(
    engine: Engine,
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let mut at = 0;
    while at < statements.len() {
        let (earlier, rest) = statements.split_at(at);
        if let Some((table, [Clause::AddKey(new)])) = alteration(&rest[0]) {
            if let Some((drop, _)) =
                drop_of_former_index(earlier, table, new, catalog).filter(|(_, old)| !same(&old.name, &new.name))
            {
                statements[drop..=at].rotate_left(1);
            }
        } else if let Some((table, new)) = own_index(&rest[0], &statements, catalog)
            && let Some((drop, old)) = drop_of_former_index(earlier, &table, &new, catalog)
        {
            if !same(&old.name, &new.name) {
                let creation =
                    rest[0].with_sql(engine, &format!("ALTER TABLE {} {}", quote(&table), new.adding()));
                statements.insert(drop, creation);
                at += 1;
            } else if old.written() == new.written() {
                statements.remove(drop);
                at -= 1;
            }
        }
        at += 1;
    }
    statements
}

/// The table and the index that the server would make for the foreign key that `add` adds, if no statement creates one.
fn own_index(add: &ScriptStatement, statements: &[ScriptStatement], catalog: &Catalog) -> Option<(String, Key)> {
    let (table, [Clause::AddForeignKey(key)]) = alteration(add)? else { return None };
    let indexes = schema::keys(catalog.schema.tables.get(table)?);
    let own = statements.iter().filter_map(alteration).filter(|(other, _)| *other == table);
    let mut added = own.flat_map(|(_, clauses)| clauses);
    let is_replaced = added.any(|clause| matches!(clause, Clause::AddKey(index) if serves(index, key)));
    let has_one_index = indexes.filter(|index| serves(index, key)).count() == 1;
    (has_one_index && !is_replaced && key.index_name.is_none())
        .then(|| (table.clone(), Key::on(KeyKind::Plain, &key.name, &key.columns)))
}

fn serves(index: &Key, key: &ForeignKey) -> bool {
    index.columns().get(..key.columns.len()).is_some_and(|first| same_list(first, &key.columns))
}

/// The plain index of a foreign key that `new` replaces, and the position of its drop, if only keys change after that.
fn drop_of_former_index(
    earlier: &[ScriptStatement],
    name: &str,
    new: &Key,
    catalog: &Catalog,
) -> Option<(usize, Key)> {
    let table = catalog.schema.tables.get(name).filter(|_| !new.name.is_empty())?;
    let former = |index: &str| {
        let old = schema::keys(table).find(|old| same(&old.name, index) && !old.is_unique())?;
        schema::foreign_keys(table).any(|key| serves(&old, &key) && serves(new, &key)).then_some(old)
    };
    for (at, statement) in earlier.iter().enumerate().rev() {
        match alteration(statement).filter(|_| statement.directives.is_empty())? {
            (other, [Clause::DropIndex { name: index, .. }]) if other == name => match former(index) {
                Some(old) => return Some((at, old)),
                // The new index needs that name.
                None if same(index, &new.name) => return None,
                None => {}
            },
            (_, [Clause::DropIndex { .. } | Clause::DropForeignKey { .. } | Clause::AddForeignKey(_)]) => {}
            _ => return None,
        }
    }
    None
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
    if !keeps_an_index(between, (table, key), catalog) {
        return None;
    }
    let is_needed = |effect: &Effect| matches!(effect, Effect::AllowsNull | Effect::Enlarges);
    let prerequisite = effects.iter().rposition(is_needed).map(|at| drop + 1 + at);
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

/// True when the key's columns have an index after each of the statements.
fn keeps_an_index(statements: &[ScriptStatement], (name, key): (&str, &ForeignKey), catalog: &Catalog) -> bool {
    let Some(mut table) = catalog.schema.tables.get(name).cloned() else { return true };
    let own = statements.iter().filter_map(alteration).filter(|(other, _)| *other == name);
    own.flat_map(|(_, clauses)| clauses).all(|clause| match clause {
        Clause::AddKey(index) => {
            keys::put_key(&mut table, index);
            true
        }
        Clause::DropIndex { name: index, .. } => {
            keys::drop_index(&mut table, index);
            schema::has_index_for(&table, &key.columns, None)
        }
        _ => true,
    })
}

/// What a statement does to the columns of a key. The server changes their nullability online while the key is in force.
#[derive(PartialEq)]
enum Effect {
    Nothing,
    /// An UPDATE, or another change of a column. It is taken for the reason of the drop, unless NOT NULL explains that.
    Unclear,
    AllowsNull,
    Enlarges,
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
                let known = catalog.schema.tables.get(&alter.name)?;
                let (old, new_type) = (schema::column(known, from)?, in_catalog(new, engine, None).data_type);
                let bytes = types::bytes_max(schema::collation(known, old).map_or("utf8mb4", charset_of));
                // MariaDB changes no type under a foreign key.
                let is_longer = engine == Engine::Mysql
                    && new_type != old.data_type
                    && is_widening(&old.data_type, &new_type, bytes);
                ((is_longer || new_type == old.data_type) && same(from, &new.name)).then_some(())?;
                match (old.nullable, new.not_null) {
                    (nullable, not_null) if is_longer => {
                        effect = (nullable != not_null).then_some(Effect::Enlarges)?
                    }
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
            Clause::AddKey(index) if alter.name != key.target && index.kind != KeyKind::Primary => {}
            Clause::DropIndex { .. } if alter.name != key.target => {}
            _ if alter.name != table
                && alter.name != key.target
                && !matches!(clause, Clause::RenameTable { .. }) => {}
            _ => return None,
        }
    }
    Some(effect)
}
