//! Statements with the same effect as those that were written. The rehearsal compares the two.

mod enums;
mod fills;
mod foreign_keys;
mod paused_trigger;
mod temporary;

use self::foreign_keys::{cascaded_key_drops, key_drops, key_drops_of_column};
use crate::catalog::Catalog;
use crate::fold::postgres::alter_table::Pass;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{self, lex};
use crate::rules::postgres::column::{alter_type, altered};
use crate::rules::postgres::table::alter_table;
use crate::script::{Directive, ScriptStatement};
use lockstep_sql::postgres::{self as sql, AlterTable, ColumnChange, TableAction};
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
    enums::simplified(&temporary::dropped_early(parts), catalog)
}

/// See [`crate::rules::rewrite::simplified`].
pub(crate) fn simplified(statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let statements = paused_trigger::disabled(foreign_keys::kept_until_drop(statements, catalog), catalog);
    fills::merged(statements, catalog)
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

/// As [`by_action`], unless a default belongs together with another action. A type and the default after it are [joined](crate::net) where that helps.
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
