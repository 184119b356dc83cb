//! Statements with the same effect as those that were written. The rehearsal compares the two.

mod enums;
mod fills;
mod foreign_keys;
mod net_effect;
mod new_types;
mod passing_code;
mod paused_trigger;
mod replaced_key;
mod reused_key_name;
mod temporary;

use self::foreign_keys::{cascaded_key_drops, key_drops, key_drops_of_column};
use crate::catalog::Catalog;
use crate::fold::postgres::alter_table::Pass;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{self, lex};
use crate::rules::postgres::column::{alter_type, altered};
use crate::rules::postgres::table::alter_table;
use crate::rules::rewrite::replaced_key::brought_together;
use crate::script::{Directive, ScriptStatement};
use lockstep_sql::postgres::{self as sql, AlterTable, ColumnChange, ObjectKind, TableAction};
use lockstep_sql::token::Reader;

/// See [`crate::rules::rewrite::apart`].
pub(crate) fn apart(statements: &[ScriptStatement], catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut parts = Vec::new();
    for statement in statements {
        parts.extend(cascaded_key_drops(statement, statements, catalog));
        parts.extend(key_drops(statement, statements, catalog));
        for part in split(statement).unwrap_or_else(|| vec![statement.clone()]) {
            parts.extend(key_drops_of_column(&part, statements, catalog).into_iter().flatten());
            parts.push(part);
        }
    }
    reused_key_name::freed(enums::simplified(&temporary::dropped_early(parts), catalog), catalog)
}

/// See [`crate::rules::rewrite::simplified`].
pub(crate) fn simplified(statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let left = net_effect::of(statements, catalog);
    let left = foreign_keys::kept_until_drop(passing_code::left_out(left, catalog), catalog);
    let left = paused_trigger::disabled(left, catalog);
    let left = brought_together(left, |statements| replaced_key::find(statements, catalog));
    fills::merged(new_types::merged(left, catalog), catalog)
}

/// Another text in the place of a statement.
fn replaced(statement: &ScriptStatement, text: &str) -> Option<ScriptStatement> {
    let ScriptStatement { sql, kind, .. } = syntax::statement(text).filter(|new| new.parsed().is_some())?;
    Some(ScriptStatement { sql, kind, ..statement.clone() })
}

/// An ALTER TABLE that is planned by the rules.
fn alter_table(statement: &ScriptStatement) -> Option<&AlterTable> {
    match statement.parsed()? {
        sql::Statement::AlterTable(alter) if !statement.says(&Directive::Opaque) => Some(alter),
        _ => None,
    }
}

/// The table and the action of an ALTER TABLE that has one action and no directive.
fn single_action(statement: &ScriptStatement) -> Option<(Name, &TableAction)> {
    let alter = alter_table(statement).filter(|alter| statement.directives.is_empty() && !alter.is_only)?;
    let [action] = &alter.actions[..] else { return None };
    Some((Name::of(&alter.table), action))
}

/// The index that a DROP INDEX without a directive drops alone.
fn dropped_index(statement: &ScriptStatement) -> Option<(Name, bool)> {
    let sql::Statement::DropObjects(drop) = statement.parsed()? else { return None };
    let [index] = &drop.objects[..] else { return None };
    let is_plain = drop.kind == ObjectKind::Index && !drop.cascade && statement.directives.is_empty();
    is_plain.then(|| (Name::of(&index.name), drop.if_exists))
}

/// As [`by_action`], unless a default belongs together with another action. The rules rejoin a type and the default after it.
fn split(statement: &ScriptStatement) -> Option<Vec<ScriptStatement>> {
    let actions = &alter_table(statement)?.actions;
    let is_type_then_default = matches!(
        Vec::from_iter(actions.iter().map(altered))[..],
        [Some((column, ColumnChange::SetType { .. })), Some((other, ColumnChange::SetDefault(_)))] if column == other
    );
    let can_be_apart = (is_type_then_default && statement.directives.is_empty())
        || !actions.iter().any(|action| alter_type::takes_along(action, actions));
    by_action(statement).filter(|_| can_be_apart)
}

/// A statement for each action, in the order in which the server takes them.
fn by_action(statement: &ScriptStatement) -> Option<Vec<ScriptStatement>> {
    let alter = alter_table(statement).filter(|alter| alter.actions.len() > 1)?;
    let tokens = lex(&alter.actions_sql);
    let texts = Reader::new(&tokens).items();
    let is_about_one_action =
        |directive: &Directive| matches!(directive, Directive::Backfill { .. } | Directive::Compatible);
    if texts.len() != alter.actions.len() || !statement.directives.iter().all(is_about_one_action) {
        return None;
    }

    let if_exists = if alter.if_exists { "IF EXISTS " } else { "" };
    let only = if alter.is_only { "ONLY " } else { "" };
    let mut parts = Vec::from_iter(alter.actions.iter().zip(texts));
    parts.sort_by_key(|(action, _)| Pass::of(action, &alter.actions));
    let part = |text: Reader<'_>| {
        replaced(statement, &format!("ALTER TABLE {if_exists}{only}{} {}", alter.table, text.text()))
    };
    parts.into_iter().map(|(_, text)| part(text)).collect()
}
