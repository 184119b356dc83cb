//! Policies of row security.

use crate::catalog::policy::{Policy, option};
use crate::draft::EndedAccess;
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::literal;
use crate::name::quote;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::object::{self, NOTED};
use crate::rules::postgres::undo_log;
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::wording::{Hazard, notice};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{AlterPolicy, CreatePolicy, TableObject};

pub(crate) fn create(rule: &mut RuleContext<'_>, create: &CreatePolicy) -> Planned {
    let (policy, found) = (&create.policy.name, rule.table_of(&create.policy)?);
    fold::policy::create(rule.catalog, &found.name, create);

    let forward = create.sql.clone();
    let revert = found.name.on_table("DROP POLICY", policy);
    let step = found.ddl(format!("create policy {policy} on {found}"), Phase::Expand, forward, revert).why(NOTED);
    Ok(anywhere(vec![step.makes("policy", policy, Some(&found.name.key()))]).with_hazard(Hazard::OtherRowsVisible))
}

pub(crate) fn drop(rule: &mut RuleContext<'_>, dropped: &TableObject, if_exists: bool) -> Planned {
    let (policy, found) = (&dropped.name, rule.table_of(dropped)?);
    let known = found.table.options.get(&option(policy)).map(|definition| Policy::of(definition));
    if !fold::policy::drop(rule.catalog, &found.name, policy) && if_exists {
        return Ok(nothing_at_all(notice!(Absent { kind: "policy", name: format!("{policy} of {found}") })));
    }
    let (what, drop) = (format!("policy {policy} of {found}"), found.name.on_table("DROP POLICY", policy));
    let (noting, revert) = match rule.statement.directed_revert() {
        Some(directed) => (Vec::new(), directed),
        None => undo_log::queried(rule, &drop, &recreating(&found.name, policy)),
    };
    let drafts = object::dropping_by(&what, [noting, vec![drop]].concat(), Some(revert));
    // Without a restrictive policy, clients see more.
    let ends_access = !found.is_new && !known.as_ref().is_some_and(Policy::is_restrictive);
    let access =
        EndedAccess { what: format!("the rows that {what} allows"), roles: known.and_then(|known| known.roles()) };
    Ok(object::locking(drafts, &found.name)
        .drop_object("policy", policy, Some(&found.name.key()))
        .ending_access(ends_access.then_some(access)))
}

/// The query for the statements that create a policy as it is, with its comment.
fn recreating(table: &Name, policy: &str) -> String {
    let (table, policy) = (literal(&table.sql()), literal(policy));
    format!(
        "SELECT line FROM pg_catalog.pg_policy AS known, pg_catalog.format('POLICY %I ON %s', polname, {table}) AS named, \
         pg_catalog.unnest(ARRAY[pg_catalog.concat('CREATE ', named, CASE WHEN NOT polpermissive THEN ' AS RESTRICTIVE' END, ' FOR ', \
         CASE polcmd WHEN 'r' THEN 'SELECT' WHEN 'a' THEN 'INSERT' WHEN 'w' THEN 'UPDATE' WHEN 'd' THEN 'DELETE' ELSE 'ALL' END, ' TO ', \
         (SELECT pg_catalog.string_agg(CASE id WHEN 0 THEN 'PUBLIC' ELSE id::pg_catalog.regrole::text END, ', ') \
         FROM pg_catalog.unnest(polroles) AS id), ' USING (' || pg_catalog.pg_get_expr(polqual, polrelid) || ')', \
         ' WITH CHECK (' || pg_catalog.pg_get_expr(polwithcheck, polrelid) || ')'), \
         pg_catalog.format('COMMENT ON %s IS %L', named, pg_catalog.obj_description(known.oid, 'pg_policy'))]) AS line \
         WHERE polrelid = {table}::pg_catalog.regclass AND polname = {policy}"
    )
}

pub(crate) fn alter(rule: &mut RuleContext<'_>, alter: &AlterPolicy) -> Planned {
    let (policy, found) = (&alter.policy.name, rule.table_of(&alter.policy)?);
    fold::policy::alter(rule.catalog, &found.name, alter);
    let forward = found.name.on_table("ALTER POLICY", policy) + &alter.change_sql;
    let revert = if let Some(to) = &alter.new_name {
        Some(vec![format!("{} RENAME TO {}", found.name.on_table("ALTER POLICY", to), quote(policy))])
    } else {
        rule.revert_of("policy", policy)?
    };
    let step = found.ddl(format!("alter policy {policy} of {found}"), Phase::Expand, forward, revert).why(NOTED);
    Ok(anywhere(vec![step]).with_hazard(Hazard::OtherRowsVisible))
}
