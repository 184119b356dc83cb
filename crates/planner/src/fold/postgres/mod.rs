//! The effect of one PostgreSQL statement on the catalog. The rules move the catalog on by the same functions.

pub(crate) mod alter_column;
pub(crate) mod alter_object;
pub(crate) mod alter_table;
pub(crate) mod column;
pub(crate) mod constraint;
pub(crate) mod create_object;
pub(crate) mod create_table;
pub(crate) mod do_block;
pub(crate) mod drop;
pub(crate) mod foreign_key;
pub(crate) mod index;
mod inheritance;
pub(crate) mod lookup;
pub(crate) mod name;
pub(crate) mod new_column;
pub(crate) mod new_constraint;
pub(crate) mod not_null;
pub(crate) mod object;
pub(crate) mod partitioned;
pub(crate) mod policy;
pub(crate) mod references;
pub(crate) mod syntax;
pub(crate) mod table;
pub(crate) mod trigger;
pub(crate) mod types;

use crate::catalog::Catalog;
use crate::fold::postgres::lookup::find;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::lex;
use crate::script::{Directive, Kind, ScriptStatement};
use crate::target::Target;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{refusal, statements};
use lockstep_sql::postgres::{self as sql, TableObject};
use lockstep_sql::token::Reader;

/// Kinds of objects that tables may use, but whose definitions the catalog does not need.
const UNTRACKED: [&str; 12] = [
    "AGGREGATE",
    "CAST",
    "COLLATION",
    "DOMAIN",
    "EXTENSION",
    "FUNCTION",
    "OPERATOR",
    "PROCEDURE",
    "PUBLICATION",
    "SEQUENCE",
    "SERVER",
    "TYPE",
];

pub(super) fn apply(target: Target, written: &ScriptStatement, catalog: &mut Catalog) -> Result<(), Refused> {
    match statement(target, catalog, written) {
        // The directive accepts that the effect is not known.
        Err(Unreadable) if written.says(&Directive::Opaque) => Ok(()),
        Err(Unreadable) => Err(not_understood(written)),
        outcome => outcome,
    }
}

/// Fails with [`Unreadable`] if the effect is not known.
fn statement(target: Target, catalog: &mut Catalog, statement: &ScriptStatement) -> Result<(), Refused> {
    match statement.parsed().unwrap_or(&sql::Statement::Other) {
        sql::Statement::CreateTable(create) => create_table::apply(target, catalog, create),
        sql::Statement::CreateTableAs(create) => create_table::from_query(catalog, create),
        sql::Statement::AlterTable(alter) => alter_table::apply(target, catalog, statement, alter),
        sql::Statement::CreateIndex(create) => index::create(catalog, create),
        sql::Statement::Do { body } => {
            do_block::apply(target, catalog, statement, body.as_deref().ok_or(Unreadable)?)
        }

        sql::Statement::CreateObject(create) => create_object::apply(catalog, create, &statement.sql),
        sql::Statement::AlterObject(alter) => alter_object::apply(catalog, alter),
        sql::Statement::DropObjects(dropped) => drop::apply(catalog, dropped),
        sql::Statement::CreateCast { types } => {
            create_object::cast(catalog, types);
            Ok(())
        }

        sql::Statement::CreateTrigger(create) => trigger::create(catalog, create),
        sql::Statement::RenameTrigger { trigger, to } => {
            on_table(catalog, trigger, |catalog, table| trigger::rename(catalog, table, &trigger.name, to))
        }
        sql::Statement::DropTrigger { trigger, if_exists } => trigger::drop(catalog, trigger, *if_exists),
        sql::Statement::CreateRule(rule) => trigger::create_rule(catalog, rule, &statement.sql),
        sql::Statement::DropRule { rule, .. } => {
            trigger::drop_rule(catalog, rule);
            Ok(())
        }
        sql::Statement::CreatePolicy(create) => {
            on_table(catalog, &create.policy, |catalog, table| policy::create(catalog, table, create))
        }
        sql::Statement::AlterPolicy(alter) => {
            on_table(catalog, &alter.policy, |catalog, table| policy::alter(catalog, table, alter))
        }
        sql::Statement::DropPolicy { policy, if_exists } => {
            let dropped =
                on_table(catalog, policy, |catalog, table| _ = policy::drop(catalog, table, &policy.name));
            if *if_exists { Ok(()) } else { dropped }
        }

        sql::Statement::Insert(_)
        | sql::Statement::Update(_)
        | sql::Statement::Delete(_)
        | sql::Statement::Truncate { .. }
        | sql::Statement::Query(_)
        | sql::Statement::Refresh(_)
        | sql::Statement::Analyze(_)
        | sql::Statement::Reindex(_)
        | sql::Statement::MoveTablespace
        | sql::Statement::Comment(_)
        | sql::Statement::Privileges(_)
        | sql::Statement::DefaultPrivileges { .. }
        | sql::Statement::RoleMembership
        | sql::Statement::CreatePublication { .. }
        | sql::Statement::AlterPublication(_)
        | sql::Statement::DropPublication { .. } => Ok(()),
        sql::Statement::Other => has_no_effect(&statement.sql).ok_or(Unreadable),
    }
}

/// Edits the table of a trigger or a policy, unless its definition is unknown.
fn on_table(
    catalog: &mut Catalog,
    object: &TableObject,
    edit: impl FnOnce(&mut Catalog, &Name),
) -> Result<(), Refused> {
    let table = Name::of(&object.table);
    if find(catalog, &table)?.is_some() {
        edit(catalog, &table);
    }
    Ok(())
}

/// Judges a statement without a typed form by its first words.
fn has_no_effect(sql: &str) -> bool {
    let tokens = lex(sql);
    let mut words = Reader::new(&tokens);
    match words.one_of(&["CREATE OR REPLACE", "CREATE", "ALTER"]) {
        Some(_) if words.one_of(&UNTRACKED).is_some() => true,
        Some(verb) => verb == "ALTER" && words.items().len() == 1 && words.find(&["OWNER TO"]).is_some(),
        None => words
            .one_of(&["COMMENT", "GRANT", "REVOKE", "SELECT", "INSERT", "UPDATE", "DELETE", "MERGE", "TRUNCATE"])
            .is_some(),
    }
}

/// The refusal of a statement that has no rule or no known effect. Its first words only choose the advice.
pub(crate) fn not_understood(statement: &ScriptStatement) -> Refused {
    let tokens = lex(&statement.sql);
    statements::refusal(statements::POSTGRES, |head| Reader::new(&tokens).is_word(head)).unwrap_or(
        match &statement.kind {
            Kind::Opaque(reason) => refusal!(NotUnderstood { detail: reason }),
            _ => Refused::NoRule,
        },
    )
}
