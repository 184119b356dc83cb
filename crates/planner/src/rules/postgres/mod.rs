//! PostgreSQL 13 to 18.

mod column;
mod constraint;
mod dependents;
mod dialect;
mod dml;
mod do_block;
mod index;
mod kept;
mod object;
mod prelude;
mod references;
mod refused;
mod reparse;
mod sync;
mod table;
mod table_name;
mod undo_log;
mod unparsed;
mod volatility;
mod words;

use crate::rules::postgres::column::{alter_type, identity};
use crate::rules::postgres::index::{alter_index, partition_index};
use crate::rules::postgres::object::{
    comment, function, owner, policy, rights, schema, sequence, statistics, user_type, view,
};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::{alter_table, create_table, drop_table, unknown_columns};
use crate::rules::strategy::opaque;
use crate::script::Kind;
use sqlparser::ast::ObjectType;

/// What to do for the first of the statements that are left, and how many it takes together.
pub(crate) fn plan(target: Target, rest: &[Statement], catalog: &mut Catalog) -> (usize, Planned) {
    let mut rule = Rule { target, statement: &rest[0], later: &rest[1..], catalog, plan: of_statement };
    identity::from_serial(&mut rule, rest).unwrap_or_else(|| match alter_type::merged(rest) {
        Some((count, statement)) => (count, plan_one(&mut rule, &statement)),
        None => (1, plan_one(&mut rule, &rest[0])),
    })
}

fn plan_one(rule: &mut Rule<'_>, statement: &Statement) -> Planned {
    let mut drafts = rule.plan_another(statement)?;
    for draft in &mut drafts.steps {
        partition_index::lock_partitions(rule.catalog, draft);
        // A foreign key, for one, is the matter of two tables.
        let targets = draft.step.targets.iter().filter(|table| !drafts.touches.contains(table));
        drafts.touches.extend(targets.cloned().collect::<Vec<_>>());
    }
    Ok(drafts)
}

fn of_statement(rule: &mut Rule<'_>) -> Planned {
    let mut drafts = if rule.statement.says(&Directive::Opaque) {
        opaque::plan(rule)?
    } else if let Some(proper) = alter_table::of_other_relation(rule) {
        rule.plan_another(&proper)?
    } else {
        owner::of_new(rule).map_or_else(|| by_syntax(rule), Ok)?
    };
    owner::guard(rule, &mut drafts);
    Ok(drafts)
}

fn by_syntax(rule: &mut Rule<'_>) -> Planned {
    let statement = rule.statement;
    match &statement.kind {
        Kind::Parsed(parsed) => match references::printed_otherwise(&statement.sql) {
            Some(text) => Err(refusal!(UnprintableQuotes(text))),
            None => parsed_statement(rule, parsed),
        },
        Kind::Opaque(reason) => match reparse::parse(&statement.sql) {
            Some(parsed) => parsed_statement(rule, &parsed),
            None => do_block::plan(rule).unwrap_or_else(|| unparsed::plan(rule, reason)),
        },
    }
}

fn parsed_statement(rule: &mut Rule<'_>, parsed: &Ast) -> Planned {
    let mut drafts = of_kind(rule, parsed)?;
    dependents::guard(rule, parsed, &mut drafts);
    Ok(drafts)
}

fn of_kind(rule: &mut Rule<'_>, parsed: &Ast) -> Planned {
    if let Some(planned) = unknown_columns::plan(rule, parsed).or_else(|| kept::index(rule, parsed).map(Ok)) {
        return planned;
    }
    match parsed {
        Ast::Query(query) => dml::query(rule, query),
        Ast::Analyze(analyze) => statistics::analyze(rule, analyze),
        Ast::CreateTable(create) => create_table::plan(rule, create),
        Ast::AlterTable(alter) => alter_table::plan(rule, alter),
        Ast::CreateIndex(create) => index::create(rule, create),
        Ast::Insert(insert) => dml::insert(rule, insert),
        Ast::Update(changed) => dml::update(rule, changed),
        Ast::Delete(deleted) => dml::delete(rule, deleted),
        Ast::Truncate(truncate) => dml::truncate(rule, truncate),
        Ast::Drop { object_type, if_exists, names, cascade, .. } => match object_type {
            ObjectType::Table => drop_table::plan(rule, names, *if_exists, *cascade),
            ObjectType::Index => index::drop(rule, names, *if_exists),
            ObjectType::View => view::drop(rule, names, *if_exists, *cascade, false),
            ObjectType::MaterializedView => view::drop(rule, names, *if_exists, *cascade, true),
            ObjectType::Sequence => names.iter().map(|name| sequence::drop(rule, name, *if_exists)).collect(),
            ObjectType::Type => names.iter().map(|name| user_type::drop(rule, name, *if_exists, "TYPE")).collect(),
            ObjectType::Schema => {
                names.iter().map(|name| schema::drop(rule, name, *if_exists, *cascade)).collect()
            }
            _ => refused::without_rule(rule),
        },
        Ast::CreateView(create) => view::create(rule, create),
        Ast::CreateFunction(create) => function::create(rule, create),
        Ast::DropFunction(dropped) => function::drop(rule, dropped),
        Ast::CreateTrigger(create) => function::create_trigger(rule, create),
        Ast::DropTrigger(dropped) => function::drop_trigger(rule, dropped),
        Ast::CreateType { name, representation } => user_type::create(rule, name, representation.as_ref()),
        Ast::CreateDomain(create) => user_type::create_domain(rule, create),
        Ast::DropDomain(dropped) => user_type::drop(rule, &dropped.name, dropped.if_exists, "DOMAIN"),
        Ast::AlterType(alter) => user_type::alter(rule, alter),
        Ast::CreateSequence { name, data_type, if_not_exists, .. } => {
            sequence::create(rule, name, data_type.as_ref(), *if_not_exists)
        }
        Ast::CreateSchema { schema_name, if_not_exists, .. } => schema::create(rule, schema_name, *if_not_exists),
        Ast::CreateExtension(create) => schema::create_extension(rule, create),
        Ast::DropExtension(dropped) => schema::drop_extension(rule, dropped),
        Ast::Comment { object_type, object_name, .. } => comment::plan(rule, *object_type, object_name),
        Ast::Grant(grant) => rights::grant(rule, grant),
        Ast::Revoke(revoke) => rights::revoke(rule, revoke),
        Ast::CreatePolicy(create) => policy::create(rule, create),
        Ast::DropPolicy(dropped) => policy::drop(rule, dropped),
        Ast::AlterIndex { name, operation } => alter_index::rename(rule, name, operation),
        _ => unparsed::plan(rule, "there is no rule for it yet"),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_serial_that_becomes_an_identity_swallows_no_other_drop() {
        let schema = "CREATE TABLE t (id serial PRIMARY KEY); CREATE SEQUENCE other;";
        let change =
            "ALTER TABLE t ALTER id DROP DEFAULT; ALTER TABLE t ALTER id ADD GENERATED BY DEFAULT AS IDENTITY;
            DROP SEQUENCE t_id_seq, other;";
        let steps = crate::plan::postgres_steps(schema, change).unwrap();
        assert!(steps.iter().any(|step| step.name.contains("drop sequence public.other")), "{steps:#?}");
    }
}
