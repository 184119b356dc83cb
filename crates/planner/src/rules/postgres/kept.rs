//! A key or an index that a file drops and later creates again, as frameworks do around a rename or a wider type. It stays in
//! force and only gets its new name: the steps that change the column carry it along.

use crate::catalog::Catalog;
use crate::catalog::postgres::{IndexDefinition, is_same_sql};
use crate::draft::{Draft, Drafts, step};
use crate::fold::postgres::foreign_key::target_of;
use crate::fold::postgres::lookup::is_key;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::{self as fold, new_constraint, references};
use crate::rules::postgres::column::alter_type;
use crate::rules::postgres::dialect::{NOTED_REACH, RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo};
use crate::rules::rule::{nothing_at_all, on};
use crate::script::{Directive, ScriptStatement};
use crate::wording::notice;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{self as sql, ColumnChange, ConstraintRule, CreateIndex, ObjectKind, TableAction};
use std::borrow::Cow;

/// The drafts for the drop or the addition of a key that stays. `None` for any other operation.
pub(crate) fn key(rule: &mut RuleContext<'_>, found: &TableInfo, action: &TableAction) -> Option<Drafts> {
    if let TableAction::DropConstraint { name: old, .. } = action {
        let creates_it = |catalog: &Catalog, parsed: &sql::Statement| match parsed {
            sql::Statement::AlterTable(alter) if Name::of(&alter.table) == found.name => {
                alter.actions.iter().any(|added| same_key(catalog, &found.name, old, added).is_some())
            }
            _ => false,
        };
        return match target_of(found.table.constraints.get(old)?) {
            Some(target) => keep(rule, found, old, &target, creates_it),
            None => keep_key(rule, found, old, creates_it),
        };
    }
    let (old, new) = take(rule, found, |catalog, old| same_key(catalog, &found.name, old, action))?;
    if old == new {
        return Some(Drafts::default());
    }
    fold::index::rename(rule.catalog, &found.name, &old, &new);
    let (forward, revert) = (found.name.rename_constraint(&old, &new), found.name.rename_constraint(&new, &old));
    Some(renaming(found, found.ddl(format!("rename constraint {old} of {found}"), Phase::Expand, forward, revert)))
}

/// The same for the drop of an index. One that keeps its name is rebuilt, which may be the purpose of the file.
pub(crate) fn dropped_index(rule: &mut RuleContext<'_>, found: &TableInfo, old: &str) -> Option<Drafts> {
    keep(rule, found, old, &found.name, |catalog, parsed| match parsed {
        sql::Statement::CreateIndex(new) => same_index(catalog, &found.name, old, new).is_some(),
        _ => false,
    })
}

/// The same for the index that takes its place.
pub(crate) fn created_index(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    create: &CreateIndex,
) -> Option<Drafts> {
    let (old, new) = take(rule, found, |catalog, old| same_index(catalog, &found.name, old, create))?;
    fold::index::rename(rule.catalog, &found.name, &old, &new);
    let (from, to) = (found.name.beside(&old), found.name.beside(&new));
    let step = step(format!("rename index {from}"), Phase::Expand, from.rename_index(&new), to.rename_index(&old));
    Some(renaming(found, step.holds(found, SHARE_UPDATE_EXCLUSIVE)))
}

fn renaming(found: &TableInfo, step: Draft) -> Drafts {
    on(found, vec![step.can_follow_release().why("The object is not dropped and recreated, only renamed.")])
}

/// The name of the key that the operation adds, if that equals the one called `name`.
fn same_key(catalog: &Catalog, table: &Name, name: &str, action: &TableAction) -> Option<String> {
    let TableAction::AddConstraint(added @ sql::Constraint { not_valid: false, .. }) = action else { return None };
    let mut without = catalog.schema.tables.get(&table.key())?.clone();
    let old = without.constraints.remove(name)?;
    let new = new_constraint::read(catalog, table, &without, added).ok()?;
    // A key that keeps its name is rebuilt, which may be the purpose of the file.
    let can_stay = match &added.rule {
        ConstraintRule::Key(key) => key.storage == Default::default() && new.name != name,
        rule => matches!(rule, ConstraintRule::ForeignKey(_)),
    };
    let is_same = can_stay && is_same_sql(&old.definition, &new.definition);
    (is_same && !without.constraints.contains_key(&new.name)).then_some(new.name)
}

/// The name of the index that the statement creates, if that equals `old` and the name is free.
fn same_index(catalog: &Catalog, table: &Name, old: &str, create: &CreateIndex) -> Option<String> {
    let indexes = &catalog.schema.tables.get(&table.key())?.indexes;
    let old = IndexDefinition::of(indexes.get(old).filter(|old| old.valid)?)?;
    let new = create.name.clone()?;
    let is_same = old.unique == create.is_unique
        && create.storage.tablespace.is_none()
        && is_same_sql(&old.body, &fold::index::body(create));
    (is_same && Name::of(&create.table) == *table && !indexes.contains_key(&new)).then_some(new)
}

fn definition<'a>(catalog: &'a Catalog, table: &Name, name: &str) -> Option<&'a str> {
    let table = catalog.schema.tables.get(&table.key())?;
    let of_index = || table.indexes.get(name).map(|index| &*index.definition);
    table.constraints.get(name).map(|key| &*key.definition).or_else(of_index)
}

/// Skips the drop of `old` if a later statement creates it again, and none before that needs it gone. It points at `target`.
fn keep(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    old: &str,
    target: &Name,
    creates_it: impl Fn(&Catalog, &sql::Statement) -> bool,
) -> Option<Drafts> {
    // Of two equal ones, only the first stays.
    let unnamed = |name: &str| match found.table.constraints.get(name) {
        Some(key) => Some(key.definition.clone()),
        None => Some(IndexDefinition::of(found.table.indexes.get(name)?)?.body),
    };
    let is_equal = |(table, other): &(String, String)| {
        *table == found.name.key() && other != old && unnamed(other) == unnamed(old)
    };
    if found.is_new || found.is_in_partition_tree() || rule.catalog.kept.iter().any(is_equal) {
        return None;
    }
    let mut catalog = Cow::Borrowed(&*rule.catalog);
    for statement in [rule.statement].into_iter().chain(rule.later) {
        if needs_it_gone(&mut catalog, statement, old, [&found.name, target]).unwrap_or(true) {
            return None;
        }
        if statement.parsed().is_some_and(|parsed| creates_it(&catalog, parsed)) {
            rule.catalog.kept.insert((found.name.key(), old.to_owned()));
            return Some(nothing_at_all(notice!(CreatedAgain { name: old, line: statement.line })));
        }
    }
    None
}

/// Skips the drop of a primary key or unique constraint if the next statement does nothing but add it again.
fn keep_key(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    old: &str,
    creates_it: impl Fn(&Catalog, &sql::Statement) -> bool,
) -> Option<Drafts> {
    let has_one_action = |statement: &ScriptStatement| {
        let is_single =
            matches!(statement.parsed(), Some(sql::Statement::AlterTable(alter)) if alter.actions.len() == 1);
        is_single && statement.directives.is_empty()
    };
    let next = rule.later.first().filter(|next| has_one_action(rule.statement) && has_one_action(next))?;
    if found.is_new || found.is_in_partition_tree() || !creates_it(rule.catalog, next.parsed()?) {
        return None;
    }
    rule.catalog.kept.insert((found.name.key(), old.to_owned()));
    Some(nothing_at_all(notice!(CreatedAgain { name: old, line: next.line })))
}

/// `None` if that is not known. Renames are applied to `catalog`.
fn needs_it_gone(
    catalog: &mut Cow<'_, Catalog>,
    statement: &ScriptStatement,
    old: &str,
    [own, target]: [&Name; 2],
) -> Option<bool> {
    if statement.says(&Directive::Opaque) {
        return None;
    }
    let alter = match statement.parsed()? {
        sql::Statement::AlterTable(alter) => alter,
        sql::Statement::CreateIndex(create) => return Some(create.name.as_deref() == Some(old)),
        sql::Statement::DropObjects(drop) if drop.kind == ObjectKind::Index => {
            let indexes = &catalog.schema.tables.get(&target.key())?.indexes;
            let mut others = drop.objects.iter().map(|index| &index.name.name).filter(|index| *index != old);
            return Some(others.any(|other| indexes.get(other).is_some_and(|index| index.unique)));
        }
        sql::Statement::CreateTable(_) | sql::Statement::CreateTableAs(_) | sql::Statement::Comment(_) => {
            return Some(false);
        }
        sql::Statement::AlterObject(alter) => return Some(alter.object.kind != ObjectKind::Sequence),
        _ => return Some(true),
    };

    let table = Name::of(&alter.table);
    for action in alter.actions.iter().filter(|_| [own, target].contains(&&table)) {
        let (known, definition) = (catalog.schema.tables.get(&table.key())?, definition(catalog, own, old)?);
        let is_used = |column| references::mentions(definition, column);
        let is_in_the_way = match action {
            TableAction::RenameColumn { from, to } => {
                fold::column::rename(catalog.to_mut(), &table, NOTED_REACH, from, to);
                false
            }
            TableAction::AlterColumn { column, change: ColumnChange::SetType { data_type, using } }
                if is_used(column) =>
            {
                let existing = known.columns.iter().find(|existing| existing.name == *column)?;
                statement.conversion_of(column).is_some()
                    || !alter_type::only_widens(catalog, existing, data_type, using.as_ref())
            }
            TableAction::DropColumn { column, .. }
            | TableAction::AlterColumn { column, change: ColumnChange::SetCollatedType { .. } } => is_used(column),
            TableAction::DropConstraint { name, .. } => {
                table == *target && known.constraints.get(name).is_some_and(is_key)
            }
            // Another constraint may take its name.
            TableAction::AddConstraint(added) => {
                let mut without = known.clone();
                without.constraints.remove(old);
                same_key(catalog, &table, old, action).is_none()
                    && new_constraint::read(catalog, &table, &without, added).ok()?.name == old
            }
            TableAction::AddColumn { .. }
            | TableAction::AlterColumn { .. }
            | TableAction::ValidateConstraint(_) => false,
            _ => true,
        };
        if is_in_the_way {
            return Some(true);
        }
    }
    Some(false)
}

/// The old and the new name of what was kept for this statement.
fn take(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    new_name: impl Fn(&Catalog, &str) -> Option<String>,
) -> Option<(String, String)> {
    let of_table = rule.catalog.kept.iter().filter(|(table, _)| *table == found.name.key());
    let (old, new) = of_table.filter_map(|(_, old)| Some((old.clone(), new_name(rule.catalog, old)?))).next()?;
    rule.catalog.kept.remove(&(found.name.key(), old.clone()));
    Some((old, new))
}
