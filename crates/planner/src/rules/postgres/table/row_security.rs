//! Row security of a table, and its place among the statements of a file.

use crate::catalog::table::ROW_SECURITY;
use crate::catalog::{Catalog, Known};
use crate::draft::{Effect, EndedAccess, switch};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::rule::{Planned, on};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::RowSecurity::{self, Disable, Enable, Force, NoForce};
use lockstep_sql::postgres::{self as sql, ObjectKind, TableAction};
use lockstep_sql::token::{Reader, opened};

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, change: RowSecurity) -> Planned {
    let before = found.table.options.get(ROW_SECURITY).map(String::as_str);
    let after = fold::table::set_row_security(rule.catalog, &found.name, change);

    let (verb, opposite) = match change {
        Enable => ("ENABLE", "DISABLE"),
        Disable => ("DISABLE", "ENABLE"),
        Force => ("FORCE", "NO FORCE"),
        NoForce => ("NO FORCE", "FORCE"),
    };
    // A rollback must not lift a protection that the change did not bring.
    let is_so_already = after.as_deref() == before && (before.is_some() || rule.catalog.is_complete);
    let say = |verb: &str| found.name.alter(format!("{verb} ROW LEVEL SECURITY"));
    let (forward, revert) = (say(verb), say(if is_so_already { verb } else { opposite }));

    let phase = if found.is_new { Phase::Expand } else { Phase::Contract };
    let why = "From this step on, the new setting decides whether policies limit the rows that a client sees.";
    let name = format!("{} row-level security on {found}", verb.to_lowercase());
    let mut step = found.ddl(name, phase, forward, revert).why(why);
    step.effect = found.is_new.then(|| Effect::Protects(found.name.key()));
    let notify = (!found.is_new)
        .then(|| switch(Phase::SwitchReads, format!("announce the row-level security change on {found}")));
    let ends_access = matches!(change, Enable | Force) && !found.is_new && !is_so_already;
    let access = EndedAccess { what: format!("the rows that row-level security hides in {found}"), roles: None };
    Ok(on(found, notify.into_iter().chain([step]).collect()).ending_access(ends_access.then_some(access)))
}

/// Without a policy, row security hides every row. So a table in use gets it only after the file's policies for that table.
pub(crate) fn move_behind_policies(statements: &mut [ScriptStatement], catalog: &Catalog) {
    for at in (0..statements.len()).rev() {
        let Some(sql::Statement::AlterTable(alter)) = statements[at].parsed() else { continue };
        let table = Name::of(&alter.table);
        let protects = |action: &TableAction| matches!(action, TableAction::RowSecurity(Enable | Force));
        if !alter.actions.iter().all(protects) || catalog.table(&table.key()) == Known::Absent {
            continue;
        }

        let passable = statements[at..].iter().take_while(|later| !is_barrier(later, &table));
        let last_policy = passable.enumerate().filter(|(_, later)| is_policy_of(later, &table)).last();
        let end = at + last_policy.map_or(0, |(distance, _)| distance);
        statements[at..=end].rotate_left(1);
    }
}

/// True when the statement takes the table's name away, or lifts its row security.
fn is_barrier(statement: &ScriptStatement, table: &Name) -> bool {
    let lifts = |action: &TableAction| {
        matches!(
            action,
            TableAction::Rename(_) | TableAction::SetSchema(_) | TableAction::RowSecurity(Disable | NoForce)
        )
    };
    match statement.parsed() {
        Some(sql::Statement::AlterTable(alter)) => {
            Name::of(&alter.table) == *table && alter.actions.iter().any(lifts)
        }
        Some(sql::Statement::DropObjects(drop)) => {
            drop.objects.iter().any(|dropped| Name::of(&dropped.name) == *table)
        }
        Some(sql::Statement::AlterObject(alter)) => {
            alter.object.kind == ObjectKind::Schema && alter.object.name.name == table.schema
        }
        Some(sql::Statement::Do { .. }) | None => {
            code_says(statement, table, &["RENAME TO", "SET SCHEMA", "DISABLE ROW", "NO FORCE", "DROP TABLE"])
        }
        Some(_) => false,
    }
}

fn is_policy_of(statement: &ScriptStatement, table: &Name) -> bool {
    let policy = match statement.parsed() {
        Some(sql::Statement::CreatePolicy(create)) => &create.policy,
        Some(sql::Statement::AlterPolicy(alter)) => &alter.policy,
        Some(sql::Statement::DropPolicy { policy, .. }) => policy,
        Some(sql::Statement::Do { .. }) | None => {
            return code_says(statement, table, &["CREATE POLICY", "ALTER POLICY"]);
        }
        Some(_) => return false,
    };
    Name::of(&policy.table) == *table
}

/// For code that has no typed form: true when it names the table and has one of the phrases, also in a string that it may execute.
fn code_says(statement: &ScriptStatement, table: &Name, phrases: &[&str]) -> bool {
    let tokens = opened(Engine::Postgres, &statement.sql);
    let has_phrase = (0..tokens.len()).any(|at| Reader::new(&tokens[at..]).one_of(phrases).is_some());
    has_phrase && tokens.iter().any(|token| token.names(&table.name))
}
