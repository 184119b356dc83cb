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
mod procedural;
pub(crate) mod references;
pub(crate) mod sync;
pub(crate) mod syntax;
mod table;
mod table_name;
mod undo_log;
mod volatility;

pub(crate) use policy::before_row_security;

use crate::rules::postgres::column::{alter_type, identity};
use crate::rules::postgres::index::{alter_index, partition_index};
use crate::rules::postgres::object::{
    alter_object, comment, create_object, drop_object, owner, policy, publication, rewrite_rule, rights,
    statistics, trigger, view,
};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::{alter_table, create_table};
use crate::script::Kind;
use crate::wording::statements;

/// Plans what follows the first words; [`Unreadable`] for a form that it does not know.
type Plan = fn(&mut Rule<'_>, Reader<'_>) -> Planned;

/// First words, and the rule for what follows them. The first that match count.
const RULES: &[(&[&str], Plan)] = &[
    (&["ALTER DEFAULT PRIVILEGES"], rights::to_come),
    (&["ALTER INDEX ALL IN", "ALTER TABLE ALL IN"], |_, _| Err(refusal!(RewritesTable("SET TABLESPACE")))),
    (&["ALTER INDEX"], alter_index::plan),
    (&["ALTER POLICY"], policy::alter),
    (&["ALTER PUBLICATION"], publication::alter),
    (&["ALTER TABLE"], alter_table::plan),
    (&["ALTER TRIGGER"], trigger::alter),
    (&["ALTER"], alter_object::plan),
    (&["ANALYZE"], statistics::analyze),
    (&["COMMENT ON"], comment::plan),
    (&["CREATE INDEX", "CREATE UNIQUE INDEX"], index::create),
    (&["CREATE POLICY"], policy::create),
    (&["CREATE PUBLICATION"], publication::create),
    (&["CREATE RULE", "CREATE OR REPLACE RULE"], rewrite_rule::create),
    (&["CREATE TABLE", "CREATE UNLOGGED TABLE"], create_table::plan),
    (&["CREATE TRIGGER", "CREATE CONSTRAINT TRIGGER", "CREATE OR REPLACE TRIGGER"], trigger::create),
    (&["CREATE"], create_object::plan),
    (&["DELETE", "INSERT", "UPDATE"], dml::write),
    (&["DO"], do_block::plan),
    (&["DROP POLICY"], policy::drop),
    (&["DROP PUBLICATION"], publication::drop),
    (&["DROP RULE"], rewrite_rule::drop),
    (&["DROP TRIGGER"], trigger::drop),
    (&["DROP"], drop_object::plan),
    (&["GRANT"], |rule, words| rights::plan(rule, "GRANT", words)),
    (&["REFRESH MATERIALIZED VIEW"], view::refresh),
    (&["REINDEX"], alter_index::reindex),
    (&["REVOKE"], |rule, words| rights::plan(rule, "REVOKE", words)),
    (&["SELECT", "WITH"], dml::query),
    (&["TRUNCATE"], dml::truncate),
];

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
    dependents::guard(rule, &mut drafts);
    for draft in &mut drafts.steps {
        partition_index::lock_partitions(rule.catalog, draft);
        // A foreign key, for one, is the matter of two tables.
        add_missing(&mut drafts.touches, draft.step.targets.clone());
    }
    Ok(drafts)
}

fn of_statement(rule: &mut Rule<'_>) -> Planned {
    let tokens = lex(&rule.statement.sql);
    let words = Reader::new(&tokens);
    let planned = if rule.statement.says(&Directive::Opaque) {
        opaque::plan(rule)
    } else if let Some(drafts) = owner::of_new(rule, words) {
        Ok(drafts)
    } else {
        let matched =
            RULES.iter().find_map(|(heads, plan)| Some((plan, heads.iter().find_map(|head| words.after(head))?)));
        matched.map_or(Err(Unreadable), |(plan, rest)| plan(rule, rest))
    };
    let mut drafts =
        planned.map_err(|refused| if refused == Unreadable { without_rule(rule, words) } else { refused })?;
    owner::guard(rule, words, &mut drafts);
    Ok(drafts)
}

/// Why no rule plans the statement.
fn without_rule(rule: &Rule<'_>, words: Reader<'_>) -> Refused {
    statements::refusal(statements::POSTGRES, |head| words.is_word(head)).unwrap_or(match &rule.statement.kind {
        Kind::Opaque(reason) => refusal!(NotUnderstood(reason)),
        Kind::Parsed(_) => Refused::NoRule,
    })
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
