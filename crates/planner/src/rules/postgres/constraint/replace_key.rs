//! A primary key or unique constraint that is dropped for another one. The old key stays until the new index is built; then one
//! transaction swaps them. Without a key in between, duplicates would get in, and a published table would reject UPDATE and DELETE.

use crate::catalog::postgres::is_temporal_key;
use crate::draft::{Draft, one_by_one};
use crate::fold::postgres as fold;
use crate::fold::postgres::lookup::Reach;
use crate::fold::postgres::name::Name;
use crate::name;
use crate::rules::postgres::constraint;
use crate::rules::postgres::dialect::{RuleContext, TableInfo, regclass};
use crate::rules::postgres::sync::unless;
use crate::script::{Directive, ScriptStatement};
use lockstep_core::schema::{Constraint, ConstraintKind};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{self as sql, ColumnChange, ConstraintRule, TableAction};

/// A key with its name.
pub(crate) type Key = (String, Constraint);

/// Puts the drop of a key off, if the change replaces it and nothing before that needs it gone. False: it is dropped now.
pub(crate) fn postpone(rule: &mut RuleContext<'_>, found: &TableInfo, old: &Key) -> bool {
    let is_plain = !found.is_new && !found.is_in_partition_tree() && !is_temporal_key(&old.1.definition);
    // Then it goes before the deployment, as a unique index does.
    let is_alone =
        matches!(rule.statement.parsed(), Some(sql::Statement::AlterTable(alter)) if alter.actions.len() == 1);
    if is_alone && old.1.kind == ConstraintKind::Unique && rule.statement.says(&Directive::Compatible) {
        return false;
    }
    let mut statements = [rule.statement].into_iter().chain(rule.later);
    let is_replaced = is_plain && statements.find_map(|statement| fate(found, old, statement)) == Some(true);
    if is_replaced {
        rule.catalog.outgoing_keys.insert((found.name.key(), old.0.clone()));
    }
    is_replaced
}

/// True unless the change adds a key over some of the same columns, and no others: that rejects all that the old one does.
pub(crate) fn rejects_more(rule: &RuleContext<'_>, found: &TableInfo, old: &Constraint) -> bool {
    let is_stricter = |action: &TableAction| match action {
        TableAction::AddConstraint(sql::Constraint { rule: ConstraintRule::Key(key), .. }) => {
            key.columns.iter().all(|column| old.columns.contains(column))
        }
        _ => false,
    };
    ![rule.statement].into_iter().chain(rule.later).any(|statement| match statement.parsed() {
        Some(sql::Statement::AlterTable(alter)) => {
            Name::of(&alter.table) == found.name && alter.actions.iter().any(is_stricter)
        }
        _ => false,
    })
}

/// True: the statement replaces the key. False: it may need the key gone. `None`: neither.
fn fate(found: &TableInfo, old: &Key, statement: &ScriptStatement) -> Option<bool> {
    let is_of_key = |column: &String| old.1.columns.contains(column);
    let actions = match statement.parsed().filter(|_| !statement.says(&Directive::Opaque)) {
        Some(sql::Statement::AlterTable(alter)) if Name::of(&alter.table) == found.name => &alter.actions,
        Some(sql::Statement::CreateIndex(create)) => return (*create.name.as_ref()? == old.0).then_some(false),
        Some(sql::Statement::Update(update)) => {
            return update
                .assignments
                .iter()
                .flat_map(|assignment| &assignment.columns)
                .any(is_of_key)
                .then_some(false);
        }
        Some(
            sql::Statement::AlterTable(_)
            | sql::Statement::CreateTable(_)
            | sql::Statement::CreateTableAs(_)
            | sql::Statement::Delete(_)
            | sql::Statement::Comment(_),
        ) => return None,
        _ => return Some(false),
    };

    let is_replaced = actions.iter().any(|action| match action {
        TableAction::AddConstraint(constraint) => replaces(constraint, old),
        TableAction::AddColumn { column, if_not_exists: false, .. } => {
            column.constraints.iter().any(|constraint| replaces(constraint, old))
        }
        _ => false,
    });
    let needs_it_gone = actions.iter().any(|action| match action {
        TableAction::AlterColumn { column, change: ColumnChange::DropNotNull | ColumnChange::SetType { .. } | ColumnChange::SetCollatedType { .. } } => is_of_key(column),
        TableAction::AddColumn { column, .. } => is_of_key(&column.name),
        // Within one statement, columns are dropped last, unless it adds them again.
        TableAction::DropColumn { column, .. } => !is_replaced && is_of_key(column),
        TableAction::AddConstraint(sql::Constraint { rule: ConstraintRule::Key(key), .. }) => key.is_temporal,
        TableAction::Rename(_) | TableAction::SetSchema(_) | TableAction::RenameColumn { .. } | TableAction::RenameConstraint { .. } => true,
        _ => false,
    });
    (is_replaced || needs_it_gone).then_some(!needs_it_gone)
}

/// A primary key replaces a primary key. Any key replaces a unique constraint whose name, or one of whose columns, it has.
fn replaces(written: &sql::Constraint, (name, old): &Key) -> bool {
    let (is_primary, has_column) = match &written.rule {
        ConstraintRule::Key(key) => {
            (key.is_primary, key.columns.iter().chain(&key.include).any(|column| old.columns.contains(column)))
        }
        ConstraintRule::KeyUsingIndex { is_primary, .. } => (*is_primary, false),
        _ => return false,
    };
    let has_name = written.name.as_ref() == Some(name);
    match old.kind {
        ConstraintKind::PrimaryKey => is_primary,
        ConstraintKind::Unique => has_name || has_column,
        _ => false,
    }
}

/// Takes the postponed keys that a constraint replaces out of the catalog. Returns them, and the table without them.
pub(crate) fn take(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    written: &sql::Constraint,
) -> (Vec<Key>, TableInfo) {
    let (mut outgoing, mut without) = (Vec::new(), found.clone());
    for old in found.table.constraints.clone() {
        if replaces(written, &old) && rule.catalog.outgoing_keys.remove(&(found.name.key(), old.0.clone())) {
            fold::constraint::remove(rule.catalog, &found.name, Reach::Only, &old.0, &old.1);
            without.table.constraints.remove(&old.0);
            outgoing.push(old);
        }
    }
    (outgoing, without)
}

/// A key that takes over an existing index.
pub(crate) struct Incoming<'a> {
    pub(crate) name: &'a str,
    pub(crate) index: &'a str,
    /// Builds the same index concurrently, under another name.
    pub(crate) build: &'a dyn Fn(&str) -> String,
    /// The statement that adds it.
    pub(crate) add: String,
}

/// The step that swaps the keys. Its revert builds both indexes first, since a key takes its index along.
pub(crate) fn swap(found: &TableInfo, outgoing: &[Key], new: Incoming<'_>) -> Draft {
    let spare = found.name.own("spare_key", new.name);
    let drop_index = |index: &str| format!("DROP INDEX IF EXISTS {}", found.name.beside(index).sql());
    let (mut revert, mut back) = (Vec::new(), vec![found.name.drop_constraint(new.name)]);
    // Left by a revert that stopped half-way.
    let mut forward = vec![drop_index(&spare)];
    let mut swap = Vec::new();
    for (name, old) in outgoing {
        let index = found.name.own("old_key", name);
        let [build, add] = constraint::key_statements(found, name, &index, &old.definition);
        forward.push(drop_index(&index));
        swap.push(found.name.drop_constraint(name));
        revert.push(build);
        back.push(add);
    }
    swap.push(new.add);
    revert.push((new.build)(&spare));
    back.push(found.name.beside(&spare).rename_index(new.index));
    let is_swapped = format!(
        "{0} IS NULL OR EXISTS (SELECT FROM pg_catalog.pg_constraint WHERE conindid = {0} AND contype IN ('p', 'u'))",
        regclass(found, new.index)
    );
    forward.push(unless(&is_swapped, &swap));
    revert.push(unless(&format!("{} IS NULL", regclass(found, &spare)), &back));
    let old = name::joined(outgoing, " and ", |(name, _)| name.clone());
    found
        .ddl(format!("replace constraint {old} of {found}"), Phase::Contract, forward, None)
        .reverted_by(one_by_one(revert))
        .why(
            "In one transaction, the old key is dropped and the new key adopts its index, \
            without scanning the table.",
        )
}
