//! Who owns what a change creates, unless the file names a role. Tables, types and sequences go to the owner of the other tables. The
//! rest stays with the agent's role, which may bypass row security: views and SECURITY DEFINER routines act with their owner's rights.

use crate::catalog::table::Options;
use crate::draft::{Draft, Drafts, Role, catalog_assertion, together};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_column::sequence_of;
use crate::fold::postgres::object::Object;
use crate::fold::postgres::syntax::{lex, literal};
use crate::name::quote;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext};
use crate::rules::postgres::{body, sync, undo_log};
use crate::rules::rule::{anywhere, on};
use crate::script::ScriptStatement;
use lockstep_core::step::{Action, Phase};
use lockstep_sql::postgres::{
    self as sql, AlterObject, Definition, ObjectChange, ObjectKind, ObjectName, RowSecurity, TableAction,
};
use lockstep_sql::token::{Reader, verbatim};

/// An agent may log in as the owner of all tables. Unless their policies are forced, no view of that owner obeys them anyway.
const UNLESS_SOLE_OWNER: &str = " AND (SELECT bool_and(relowner = pg_roles.oid AND NOT relforcerowsecurity) FROM pg_catalog.pg_class \
    WHERE relkind IN ('r', 'p') AND oid >= 16384 AND relnamespace::regnamespace::text <> 'lockstep' \
    AND pg_has_role(relowner, 'USAGE')) IS NOT TRUE";

/// The object and the role of `ALTER ... OWNER TO role`.
fn handed_over<'a>(rule: &RuleContext<'_>, statement: &'a sql::Statement) -> Option<(Object, &'a sql::Role)> {
    match statement {
        sql::Statement::AlterObject(AlterObject { object, change: ObjectChange::SetOwner(role), .. }) => {
            Some((Object::of(rule.catalog, object, false), role))
        }
        sql::Statement::AlterTable(alter) => {
            let [TableAction::SetOwner(role)] = alter.actions.as_slice() else { return None };
            let table = ObjectName { kind: ObjectKind::Table, name: alter.table.clone(), signature: None };
            Some((Object::of(rule.catalog, &table, false), role))
        }
        _ => None,
    }
}

/// True when this change made it, also as the sequence of a new table.
fn is_new(rule: &RuleContext<'_>, owned: &Object) -> bool {
    let has_sequence = |table: Name| {
        let columns = rule.assumed(table.clone()).table.columns;
        columns.iter().any(|known| sequence_of(&table, &known.name) == owned.name)
    };
    let mut tables = rule.catalog.created_tables().filter_map(|key| Name::from_key(key));
    owned.is_new(rule) || (owned.kind == ObjectKind::Sequence && tables.any(has_sequence))
}

/// The plan, if the statement gives another owner to an object that this change created.
pub(crate) fn of_new(rule: &RuleContext<'_>, statement: &sql::Statement) -> Option<Drafts> {
    let (owned, role) = handed_over(rule, statement)?;
    (is_new(rule, &owned) && rule.statement.directed_revert().is_none()).then_some(())?;
    let (key, forward) = (&owned.key(), together(owned.alter(format!("OWNER TO {}", role.sql))));
    let step = Draft::traceless(format!("change the owner of {key}"), Phase::Expand, forward)
        .why("This change created the object, so a rollback drops it whoever owns it.")
        .role(Role::Attribute);
    Some(if owned.is_table() {
        on(key, vec![step.holds(key, ACCESS_EXCLUSIVE)])
    } else {
        anywhere(vec![owned.made_by(step)])
    })
}

/// Gives a new table, type or sequence to the role that owns most tables of its schema. Each node finds its own.
pub(crate) fn follow_other_tables(rule: &RuleContext<'_>, statement: &sql::Statement, drafts: &mut Drafts) {
    let table =
        |name: &sql::QualifiedName| ObjectName { kind: ObjectKind::Table, name: name.clone(), signature: None };
    let created = match statement {
        sql::Statement::CreateTable(create) => table(&create.name),
        sql::Statement::CreateTableAs(create) => table(&create.name),
        sql::Statement::CreateObject(create)
            if [ObjectKind::Type, ObjectKind::Domain, ObjectKind::Sequence].contains(&create.object.kind) =>
        {
            create.object.clone()
        }
        _ => return,
    };
    let created = Object::of(rule.catalog, &created, false);
    let mut actions = drafts.steps.iter_mut().map(|draft| &mut draft.step.forward);
    let creating = actions.find_map(|action| match action {
        Action::Statements { statements, transactional: true } if statements.iter().any(|sql| is_create(sql)) => {
            Some(statements)
        }
        _ => None,
    });
    let Some(statements) = creating.filter(|_| rule.catalog.acts_for_owner) else { return };

    let (schema, alter) = (literal(&quote(&created.name.schema)), literal(&created.alter("OWNER TO ")));
    // Only `pg_depend` has an index by schema: each tenant would read the tables of all others. A tenant's ledger does not count.
    let block = sync::do_block(&format!(
        "\nDECLARE\n  other regrole := (\n    SELECT relowner FROM pg_catalog.pg_class\n    \
         WHERE oid = ANY (ARRAY(SELECT objid FROM pg_catalog.pg_depend\n        \
         WHERE refclassid = 'pg_catalog.pg_namespace'::regclass AND refobjid = to_regnamespace({schema}) AND classid = 'pg_catalog.pg_class'::regclass))\n      \
         AND relkind IN ('r', 'p') AND NOT relispartition AND relname !~ '^lockstep_'\n      \
         AND pg_has_role(relowner, 'USAGE') AND has_schema_privilege(relowner, relnamespace, 'CREATE')\n    \
         GROUP BY 1 ORDER BY count(*) DESC, pg_get_userbyid(relowner) = current_user, 1 LIMIT 1);\n\
         BEGIN\n  IF other IS NOT NULL THEN EXECUTE {alter} || other; END IF;\nEND\n"
    ));
    // A sequence can belong only to a table of its own owner.
    let create = statements.iter_mut().find(|sql| is_create(sql)).filter(|_| created.kind == ObjectKind::Sequence);
    let link = create.and_then(take_owned_by).map(|clause| created.alter(clause));
    statements.extend([block.clone()].into_iter().chain(link));
    drafts.follow_ups.push(block);
}

/// Removes `OWNED BY table.column` from a statement, and returns it.
fn take_owned_by(create: &mut String) -> Option<String> {
    let mut tokens = lex(create);
    let start = (0..tokens.len()).find(|at| Reader::new(&tokens[*at..]).is_word("owned by"))?;
    let last_name = (start + 2..tokens.len())
        .step_by(2)
        .find(|at| !tokens.get(at + 1).is_some_and(|next| next.is_symbol(".")))?;
    let clause = Vec::from_iter(tokens.drain(start..=last_name));
    *create = verbatim(&tokens);
    Some(verbatim(&clause))
}

fn is_create(sql: &str) -> bool {
    Reader::new(&body::tokens(sql)).is_word("CREATE")
}

/// Keeps a view or routine that begins to act as its owner from bypassing row security. A new one gets the owner that the file names in
/// the same transaction. Otherwise the agent's role must not bypass any policy, and a materialized view keeps the owner who refreshes it.
pub(crate) fn guard(rule: &mut RuleContext<'_>, statement: &sql::Statement, drafts: &mut Drafts) {
    let (Some((acting, exists)), Some(draft)) = (acting_as_owner(rule, statement), drafts.steps.last_mut()) else {
        return;
    };

    let mut later = rule.later.iter().filter_map(|later| handed_over(rule, later.parsed()?));
    let named = later.rfind(|(owned, _)| !exists && owned.key() == acting.key());
    let named = named
        .filter(|(_, role)| !role.is_current)
        .map(|(owned, role)| owned.alter(format!("OWNER TO {}", role.sql)));
    let former = undo_log::former_owner(rule.catalog, &acting.drop()).filter(|_| acting.is_table());
    let is_named = named.is_some();
    if let (Some(owner), Action::Statements { statements, transactional: true }) =
        (named.or(former), &mut draft.step.forward)
    {
        // A materialized view is filled only once it has its owner.
        let emptied = without_data(statement).zip(statements.last_mut()).map(|(empty, create)| *create = empty);
        statements.push(owner);
        statements.extend(emptied.map(|()| undo_log::refreshing(&acting.name.sql())));
        if is_named {
            return;
        }
    }
    let name = format!("{} does not bypass row security", acting.key());
    draft.require([catalog_assertion(name, bypassing(rule, &acting, exists))]);
}

/// The object that the statement lets act with its owner's rights, and true if it existed before this change.
fn acting_as_owner(rule: &RuleContext<'_>, statement: &sql::Statement) -> Option<(Object, bool)> {
    let (acting, existed) = match statement {
        sql::Statement::CreateObject(create) => match create.definition {
            Definition::MaterializedView { .. }
            | Definition::View { is_security_invoker: false, .. }
            | Definition::Routine { is_security_definer: true } => {
                let acting = Object::of(rule.catalog, &create.object, false);
                let is_replaced =
                    create.or_replace && rule.catalog.is_complete && acting.definition(rule).is_some();
                (acting, is_replaced)
            }
            _ => return None,
        },
        sql::Statement::AlterObject(AlterObject {
            object,
            change:
                ObjectChange::Parameters { ends_security_invoker: true }
                | ObjectChange::RoutineOptions { is_security_definer: true },
            ..
        }) => (Object::of(rule.catalog, object, false), true),
        _ => return None,
    };
    let exists = existed && !is_new(rule, &acting);
    Some((acting, exists))
}

/// The statement WITH NO DATA, if it creates and fills a materialized view.
fn without_data(statement: &sql::Statement) -> Option<String> {
    let sql::Statement::CreateObject(create) = statement else { return None };
    let Definition::MaterializedView { is_populated: true, sql_without_data_clause, .. } = &create.definition
    else {
        return None;
    };
    Some(format!("{sql_without_data_clause}\nWITH NO DATA"))
}

/// True when the statement may enable or force row security. A block, or one that could not be read, is judged by its tokens.
fn sets_row_security(statement: &ScriptStatement, mode: RowSecurity) -> bool {
    match statement.parsed() {
        Some(sql::Statement::AlterTable(alter)) => alter.actions.contains(&TableAction::RowSecurity(mode)),
        Some(sql::Statement::Do { .. }) | None => {
            let tokens = body::tokens(&statement.sql);
            let words =
                if mode == RowSecurity::Force { "FORCE ROW LEVEL SECURITY" } else { "ENABLE ROW LEVEL SECURITY" };
            (0..tokens.len()).any(|at| Reader::new(&tokens[at..]).is_word(words))
        }
        Some(_) => false,
    }
}

/// The query that finds an agent whose role bypasses row security, in a database that has some or is about to.
fn bypassing(rule: &RuleContext<'_>, acting: &Object, exists: bool) -> String {
    let will = |mode| rule.later.iter().any(|later| sets_row_security(later, mode));
    let tables = || rule.catalog.schema.tables.values().map(Options::of);
    let is_forced = tables().any(|table| table.forces_row_security) || will(RowSecurity::Force);
    let unless_owner = if is_forced { "" } else { UNLESS_SOLE_OWNER };
    let is_planned = tables().any(|table| table.has_row_security) || will(RowSecurity::Enable);
    let in_use =
        if is_planned { "" } else { " AND EXISTS (SELECT FROM pg_catalog.pg_class WHERE relrowsecurity)" };
    let has_choice = acting.kind == ObjectKind::View && rule.target.version >= 15;
    let invoker = if has_choice { ", or create it WITH (security_invoker)" } else { "" };
    let alter =
        format!("`ALTER {} {} OWNER TO ...` with the owner of your tables", acting.kind.keywords(), acting.key());
    let (remedy, switches) = match exists {
        true => (format!("apply {alter} in an earlier change"), format!(" AND EXISTS ({})", as_invoker(acting))),
        false => (format!("roll this change back, and add {alter} to the file{invoker}"), String::new()),
    };
    format!(
        "SELECT 'it would belong to ' || rolname || ', which bypasses row policies' AS problem, {} AS remedy \
         FROM pg_catalog.pg_roles WHERE rolname = current_user AND (rolbypassrls OR rolsuper){in_use}{switches}{unless_owner}",
        literal(&remedy)
    )
}

/// A query for the object, if it belongs to the role of the outer query and still acts as its caller. Every overload counts.
fn as_invoker(Object { kind, name, .. }: &Object) -> String {
    let (schema, name) = (format!("to_regnamespace({})", literal(&quote(&name.schema))), literal(&name.name));
    match *kind {
        ObjectKind::View => format!(
            "SELECT FROM pg_catalog.pg_class WHERE relnamespace = {schema} AND relname = {name} AND relowner = pg_roles.oid \
             AND reloptions::text ~* 'security_invoker=(t|y|on|1)'"
        ),
        _ => format!(
            "SELECT FROM pg_catalog.pg_proc WHERE pronamespace = {schema} AND proname = {name} AND proowner = pg_roles.oid \
             AND NOT prosecdef"
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::{RowSecurity, sets_row_security};
    use crate::fold::postgres::syntax;

    #[test]
    fn a_block_enables_row_security_by_what_it_runs() {
        for (body, enables) in [
            ("ALTER TABLE t ENABLE ROW LEVEL SECURITY", true),
            ("EXECUTE format('ALTER TABLE %I ENABLE ROW LEVEL SECURITY', 't')", true),
            ("RAISE NOTICE 'please enable row level security'", false),
            ("PERFORM 1 AS \"enable row level security\"", false),
        ] {
            let block = syntax::statement(&format!("DO $$ BEGIN {body}; END $$")).unwrap();
            assert_eq!(sets_row_security(&block, RowSecurity::Enable), enables, "{body}");
        }
    }
}
