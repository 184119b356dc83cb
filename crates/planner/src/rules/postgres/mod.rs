//! PostgreSQL 13 to 19.

mod body;
pub(crate) mod column;
mod computed_update;
mod constraint;
mod dependents;
pub(crate) mod dialect;
mod dml;
mod do_block;
mod index;
mod moved_trigger;
mod node_partitions;
mod object;
pub(super) mod outline;
mod procedural;
mod related_copies;
pub(super) mod rewrite;
mod set_sequence;
mod swap;
pub(crate) mod sync;
mod table;
mod table_name;
mod temporary;
mod trigger_functions;
mod undo_log;
mod users;
mod views_around;
mod volatility;

pub(crate) use dependents::has_replica_identity;
pub(crate) use dependents::is_own_publication;
pub(crate) use procedural::is_self_contained;
pub(crate) use table::row_security::move_behind_policies as before_row_security;
pub(crate) use undo_log::set_up_first as set_up_undo_log;

use crate::catalog::Catalog;
use crate::draft::{Drafts, add_missing};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::rules::postgres::column::{identity, rename_column, retyped_together};
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::index::{alter_index, partition_index};
use crate::rules::postgres::object::{
    alter_object, comment, create_object, drop_object, owner, policy, publication, rewrite_rule, rights,
    statistics, trigger, view,
};
use crate::rules::postgres::table::{alter_table, create_table};
use crate::rules::rule::Planned;
use crate::rules::strategy::opaque;
use crate::script::{Directive, ScriptStatement};
use crate::target::Target;
use crate::wording::Refused::Unreadable;
use crate::wording::refusal;
use lockstep_sql::postgres as sql;

/// What to do for the first of the statements that are left, and how many it takes together.
pub(crate) fn plan(target: Target, rest: &[ScriptStatement], catalog: &mut Catalog) -> (usize, Planned) {
    let mut rule = RuleContext { target, statement: &rest[0], later: &rest[1..], catalog, plan: of_statement };
    let together = views_around::plan(&mut rule, rest, plan_next)
        .or_else(|| trigger_functions::plan(&mut rule, rest, plan_next))
        .or_else(|| moved_trigger::plan(&mut rule, rest, plan_next))
        .or_else(|| related_copies::plan(&mut rule, rest, plan_next));
    match together.or_else(|| temporary::plan(&rule, rest)) {
        Some((count, drafts)) => (count, Ok(drafts)),
        None => plan_next(&mut rule, rest),
    }
}

/// The catalog's name of a table as a statement would write it.
pub(crate) fn table_key(written: &str) -> Option<String> {
    match sql::parse(&format!("TRUNCATE {written}")).ok()? {
        sql::Statement::Truncate { tables, .. } => Some(Name::of(tables.first()?).key()),
        _ => None,
    }
}

fn plan_next(rule: &mut RuleContext<'_>, rest: &[ScriptStatement]) -> (usize, Planned) {
    let rule = &mut RuleContext { statement: &rest[0], later: &rest[1..], catalog: rule.catalog, ..*rule };
    // If one of them is refused, each is planned by itself, so that the refusal names its line.
    if let Some((count, renames)) = rename_column::together(rest, rule.catalog)
        && let Ok(drafts) = plan_one(rule, &renames)
    {
        return (count, Ok(drafts));
    }
    if let Some((count, drafts)) = retyped_together::plan(rule, rest) {
        return (count, Ok(guarded(rule, drafts)));
    }
    identity::from_serial(rule, rest).unwrap_or_else(|| (1, plan_one(rule, &rest[0])))
}

fn plan_one(rule: &mut RuleContext<'_>, statement: &ScriptStatement) -> Planned {
    rule.plan_another(statement).map(|drafts| guarded(rule, drafts))
}

fn guarded(rule: &mut RuleContext<'_>, mut drafts: Drafts) -> Drafts {
    dependents::guard(rule, &mut drafts);
    for draft in &mut drafts.steps {
        partition_index::lock_partitions(rule.catalog, draft);
        // A foreign key, for one, is the matter of two tables.
        add_missing(&mut drafts.touches, draft.step.targets.clone());
    }
    drafts
}

fn of_statement(rule: &mut RuleContext<'_>) -> Planned {
    let statement = rule.statement;
    let planned = match statement.parsed() {
        _ if statement.says(&Directive::Opaque) => opaque::plan(rule),
        Some(parsed) => owner::of_new(rule, parsed).map_or_else(|| dispatch(rule, parsed), Ok),
        None => Err(Unreadable),
    };
    let mut drafts = planned
        .map_err(|refused| if refused == Unreadable { fold::not_understood(statement) } else { refused })?;

    if let Some(parsed) = statement.parsed() {
        owner::follow_other_tables(rule, parsed, &mut drafts);
        owner::guard(rule, parsed, &mut drafts);
    }
    Ok(drafts)
}

/// Calls the rule for the statement. A rule returns [`Unreadable`] for a form that it has no steps for.
fn dispatch(rule: &mut RuleContext<'_>, statement: &sql::Statement) -> Planned {
    match statement {
        sql::Statement::CreateTable(create) => create_table::plan(rule, create),
        sql::Statement::CreateTableAs(create) => create_table::from_query(rule, create),
        sql::Statement::AlterTable(alter) => alter_table::plan(rule, alter),
        sql::Statement::MoveTablespace => Err(refusal!(RewritesTable { form: "SET TABLESPACE" })),
        sql::Statement::CreateIndex(create) => index::create(rule, create),
        sql::Statement::Reindex(target) => alter_index::reindex(rule, target),

        sql::Statement::Insert(insert) => dml::insert(rule, insert),
        sql::Statement::Update(update) => dml::update(rule, update),
        sql::Statement::Delete(delete) => dml::delete(rule, delete),
        sql::Statement::Truncate { tables, cascade } => dml::truncate(rule, tables, *cascade),
        sql::Statement::Query(query) => dml::query(rule, query),
        sql::Statement::Do { body } => do_block::plan(rule, body.as_deref().ok_or(Unreadable)?),

        sql::Statement::CreateObject(create) => create_object::plan(rule, create),
        sql::Statement::AlterObject(alter) => alter_object::plan(rule, alter),
        sql::Statement::DropObjects(drop) => drop_object::plan(rule, drop),
        sql::Statement::CreateCast { types } => create_object::cast(rule, types),
        sql::Statement::Refresh(name) => view::refresh(rule, name),
        sql::Statement::Analyze(tables) => statistics::analyze(tables),
        sql::Statement::Comment(target) => comment::plan(rule, target),

        sql::Statement::DropTrigger { trigger: object, if_exists: true }
        | sql::Statement::DropPolicy { policy: object, if_exists: true }
        | sql::Statement::DropRule { rule: object, if_exists: true }
            if let Some(skipped) = rule.without_table(object) =>
        {
            Ok(skipped)
        }
        sql::Statement::CreateTrigger(create) => trigger::create(rule, create),
        sql::Statement::RenameTrigger { trigger, to } => trigger::rename(rule, trigger, to),
        sql::Statement::DropTrigger { trigger, if_exists } => trigger::drop(rule, trigger, *if_exists),
        sql::Statement::CreatePolicy(create) => policy::create(rule, create),
        sql::Statement::AlterPolicy(alter) => policy::alter(rule, alter),
        sql::Statement::DropPolicy { policy, if_exists } => policy::drop(rule, policy, *if_exists),
        sql::Statement::CreateRule(created) => rewrite_rule::create(rule, created),
        sql::Statement::DropRule { rule: dropped, if_exists } => rewrite_rule::drop(rule, dropped, *if_exists),

        sql::Statement::CreatePublication { name, tables } => publication::create(rule, name, tables),
        sql::Statement::AlterPublication(alter) => publication::alter(rule, alter),
        sql::Statement::DropPublication { name, if_exists } => publication::drop(rule, name, *if_exists),
        sql::Statement::Privileges(privileges) => rights::plan(rule, privileges),
        sql::Statement::DefaultPrivileges { grantees, sql } => rights::defaults(rule, grantees, sql),
        sql::Statement::RoleMembership => Err(refusal!(OfTheServer { what: "role membership" })),
        sql::Statement::Other => Err(Unreadable),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn clauses_that_no_rule_looks_at_are_passed_over() {
        for sql in [
            "CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql COST 100 AS $$ BEGIN RETURN NEW; END $$",
            "CREATE FUNCTION f(a int) RETURNS SETOF int AS $$ SELECT 1 $$ LANGUAGE sql IMMUTABLE ROWS 10",
            "CREATE EXTENSION IF NOT EXISTS pgcrypto SCHEMA public",
            "CREATE SEQUENCE a.b AS integer START WITH 1 INCREMENT BY 1 NO MINVALUE NO MAXVALUE CACHE 1",
            "ALTER INDEX IF EXISTS a RENAME TO b",
            "CREATE TABLE a (b text) WITH (fillfactor = 70, toast.autovacuum_enabled = false)",
            "CREATE UNIQUE INDEX IF NOT EXISTS a ON ONLY t USING btree (id)",
            "ALTER TABLE t ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY ( SEQUENCE NAME t_id_seq START WITH 1 INCREMENT BY 1 \
             NO MINVALUE NO MAXVALUE CACHE 1 )",
            "ALTER TABLE t ADD b int GENERATED ALWAYS AS IDENTITY (START WITH 5 INCREMENT BY 2 NO MAXVALUE NO MINVALUE)",
        ] {
            crate::plan::postgres_steps("CREATE TABLE t (id int PRIMARY KEY)", sql).expect(sql);
        }
    }

    #[test]
    fn what_follows_a_forgotten_semicolon_is_not_lost() {
        let schema = "CREATE TABLE t (id int PRIMARY KEY); CREATE POLICY p ON t USING (true)";
        for sql in ["DROP POLICY p ON t", "ALTER TABLE t RENAME TO u", "ALTER TABLE t ENABLE ROW LEVEL SECURITY"] {
            crate::plan::postgres_steps(schema, &format!("{sql}\nCREATE TABLE other (id int)")).expect_err(sql);
        }
    }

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
