//! RENAME TABLE and SET SCHEMA: a view under the old name, as good as the table for reading and writing rows, until every client
//! uses the new one.

use crate::catalog::table::Options;
use crate::draft::{Drafts, Finish, catalog_assertion, step, switch};
use crate::fold::postgres as fold;
use crate::fold::postgres::lookup::children;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::literal;
use crate::name::quoted_list;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext, TableInfo};
use crate::rules::postgres::{dependents, sync};
use crate::rules::rule::Planned;
use crate::rules::strategy::removal;
use crate::wording::{Hazard, refusal};
use lockstep_core::step::{Assertion, Phase};

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, to: &Name) -> Planned {
    let from = &found.name;
    let (forward, back) = (moves(from, to), moves(to, from));
    let drafts = if found.is_new {
        removal::rename_new(found, from, forward, back)
    } else {
        both_names(rule, found, to, forward, back)?
    };
    fold::table::rename(rule.catalog, from, to);
    Ok(Drafts { touches: vec![from.key(), to.key()], ..drafts })
}

fn moves(from: &Name, to: &Name) -> Vec<String> {
    let moved = (from.schema != to.schema).then(|| from.alter_part("SET SCHEMA", &to.schema));
    let renamed = (from.name != to.name).then(|| to.beside(&from.name).alter_part("RENAME TO", &to.name));
    moved.into_iter().chain(renamed).collect()
}

fn both_names(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    to: &Name,
    mut forward: Vec<String>,
    back: Vec<String>,
) -> Planned {
    let from = &found.name;
    if !found.table.is_partitioned() && !children(rule.catalog, &from.key()).is_empty() {
        return Err(refusal!(RenameWithHeirs { table: from }));
    }
    let functions = dependents::functions_of_renamed(rule, from, to)?;
    let columns: Vec<String> = found.table.columns.iter().map(|column| column.name.clone()).collect();
    // From PostgreSQL 15 on, the table's own rights and policies decide. Such a view demands the right to read all its columns.
    let is_invoker = rule.target.version >= 15;
    if !is_invoker && Options::of(&found.table).has_row_security {
        return Err(refusal!(RenameWithRowSecurity { table: from }));
    }
    let invoker = if is_invoker { " WITH (security_invoker = true)" } else { "" };
    let view = vec![
        format!("CREATE VIEW {}{invoker} AS SELECT {} FROM {}", from.sql(), quoted_list(&columns), to.sql()),
        copy_of_defaults(from, to),
        copy_of_rights(from, to),
    ];
    let drop_view = format!("DROP VIEW {}", from.sql());
    forward.extend(view.clone());
    let back = [vec![drop_view.clone()], back].concat();
    let reason = format!("{from} becomes a view, and not every statement of a running release works on a view");
    let mut renamed = step(format!("rename {from}, and keep the old name"), Phase::Expand, forward, back)
        .holds(from, ACCESS_EXCLUSIVE)
        .why(
            "The rename is one transaction: \
            clients that use the old name read and write the same rows through a view.",
        )
        .scaffolding()
        .awaits_decision(Hazard::OldNameIsView);
    renamed.step.approval_reason = reason;
    renamed.require(is_invoker.then(|| read_whole(from)));
    // What going back locks.
    renamed.step.targets.push(to.key());
    let dropped = step(format!("drop the old name {from}"), Phase::Contract, drop_view, view)
        .holds(from, ACCESS_EXCLUSIVE)
        .drops_object("view", &from.key(), None)
        .finishes(Finish::OldTableName { old: from.key(), new: to.key() })
        .why("No remaining client uses the old name.");
    let steps = vec![renamed, switch(Phase::SwitchReads, format!("let clients use the name {to}")), dropped];
    Ok(functions.note_in(removal::of_name(found, from, steps)).with_hazard(Hazard::OldNameIsView))
}

/// Fails on a node where a role may read only some columns of the table.
fn read_whole(table: &Name) -> Assertion {
    let query = format!(
        "SELECT DISTINCT coalesce(nullif(one.grantee, 0)::pg_catalog.regrole::text, 'PUBLIC') || ' may read only some columns' AS problem, \
         'it could read none under the old name: grant it SELECT on the whole table until the change is complete' AS remedy \
         FROM pg_catalog.pg_attribute, pg_catalog.aclexplode(attacl) AS one WHERE attrelid = {}::pg_catalog.regclass \
         AND NOT attisdropped AND one.privilege_type = 'SELECT' AND NOT pg_catalog.has_table_privilege(one.grantee, attrelid, 'SELECT')",
        literal(&table.sql())
    );
    catalog_assertion(format!("every role that reads {table} may read all its columns"), query)
}

/// Defaults of a table, for the view under its old name. The table's would apply anyway, but an ORM that reads the view's columns, and finds
/// no default, writes NULL.
///
/// A default that uses a sequence or one of the database's own functions is left out: the view would keep a later step from dropping that.
fn copy_of_defaults(view: &Name, table: &Name) -> String {
    let [view, table] = [view, table].map(|name| literal(&name.sql()));
    sync::do_block(&format!(
        "\nDECLARE\n  given record;\nBEGIN\n  FOR given IN\n    \
         SELECT attname, pg_catalog.pg_get_expr(known.adbin, known.adrelid) AS expression\n    \
         FROM pg_catalog.pg_attrdef AS known JOIN pg_catalog.pg_attribute AS part ON (part.attrelid, part.attnum) = (known.adrelid, known.adnum)\n    \
         JOIN pg_catalog.pg_attribute AS shown USING (attname)\n    \
         WHERE known.adrelid = {table}::pg_catalog.regclass AND shown.attrelid = {view}::pg_catalog.regclass AND part.attgenerated = ''\n      \
         AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend AS used\n        \
         WHERE (used.classid, used.objid, used.deptype) = (known.tableoid, known.oid, 'n')\n          \
         AND used.refclassid <> 'pg_catalog.pg_type'::pg_catalog.regclass AND (used.refclassid, used.refobjid) NOT IN\n          \
         (SELECT classid, objid FROM pg_catalog.pg_depend WHERE deptype = 'e'))\n  LOOP\n    \
         EXECUTE pg_catalog.format('ALTER VIEW %s ALTER COLUMN %I SET DEFAULT %s', {view}, given.attname, given.expression);\n  \
         END LOOP;\nEND "
    ))
}

/// Owner and rights of a table, for the view under its old name: they stand in the server's catalog only. What the agent's role gives others by
/// default is taken back before.
fn copy_of_rights(view: &Name, table: &Name) -> String {
    let [view, table] = [view, table].map(|name| literal(&name.sql()));
    let whom = "CASE one.grantee WHEN 0 THEN 'PUBLIC' ELSE one.grantee::pg_catalog.regrole::text END";
    sync::do_block(&format!(
        "\nDECLARE\n  given record;\nBEGIN\n  \
         EXECUTE (SELECT pg_catalog.format('ALTER VIEW %s OWNER TO %s', {view}, known.relowner::pg_catalog.regrole::text)\n    \
         FROM pg_catalog.pg_class AS known WHERE known.oid = {table}::pg_catalog.regclass);\n  FOR given IN\n    \
         SELECT DISTINCT {whom} AS whom\n    \
         FROM pg_catalog.pg_class AS known, pg_catalog.aclexplode(known.relacl) AS one\n    \
         WHERE known.oid = {view}::pg_catalog.regclass AND one.grantee <> known.relowner\n  LOOP\n    \
         EXECUTE pg_catalog.format('REVOKE ALL ON %s FROM %s', {view}, given.whom);\n  END LOOP;\n  FOR given IN\n    \
         SELECT one.privilege_type AS what, one.is_grantable AS passes_on,\n      {whom} AS whom\n    \
         FROM pg_catalog.pg_class AS known, pg_catalog.aclexplode(known.relacl) AS one\n    \
         WHERE known.oid = {table}::pg_catalog.regclass AND one.grantee <> known.relowner\n    \
         UNION ALL SELECT pg_catalog.format('%s (%I)', one.privilege_type, part.attname), one.is_grantable,\n      {whom}\n    \
         FROM pg_catalog.pg_attribute AS part JOIN pg_catalog.pg_attribute AS shown USING (attname), pg_catalog.aclexplode(part.attacl) AS one\n    \
         WHERE part.attrelid = {table}::pg_catalog.regclass AND shown.attrelid = {view}::pg_catalog.regclass\n  LOOP\n    \
         EXECUTE pg_catalog.format('GRANT %s ON %s TO %s%s', given.what, {view}, given.whom,\n      \
         CASE WHEN given.passes_on THEN ' WITH GRANT OPTION' ELSE '' END);\n  END LOOP;\nEND "
    ))
}
