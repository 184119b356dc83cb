//! What cannot run as written. `docs/write/as-written.md` has the same list.

use crate::catalog::Catalog;
use crate::name::words_in;
use crate::script::{self, Directive, Line, ScriptStatement};
use crate::source::{File, annotations};
use crate::tenant_schemas::has_in_string;
use crate::wording::{Refused, refusal};
use lockstep_core::Engine;
use lockstep_core::as_written::{Locked, Trial};
use lockstep_core::tenant_schema::Part;
use lockstep_sql::session::{
    Control, Separation, Transactions, begins_with_any, excludes_other_connections, may_need_autocommit,
    needs_autocommit,
};
use lockstep_sql::sqlite;
use std::collections::BTreeSet;

/// The first statement of a file whose text shows that it cannot.
pub(crate) fn first_refusal(
    engine: Engine,
    file: &File,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<(Line, Refused)> {
    let mut rest = statements;
    while let Some((statement, later)) = rest.split_first() {
        let refused = on_any_cluster(engine, statement)
            .or_else(|| with_tenants(statement, catalog.schema.template()?))
            .or_else(|| with_subscribers(statement, later).filter(|_| catalog.has_subscribers));
        if let Some(refused) = refused {
            return Some((statement.line.clone(), refused));
        }
        rest = later;
    }
    separation(engine, file, statements)
}

/// The first statement that would mean something else, because the file does not run in one transaction.
fn separation(engine: Engine, file: &File, statements: &[ScriptStatement]) -> Option<(Line, Refused)> {
    let texts = Vec::from_iter(statements.iter().map(|statement| statement.sql.clone()));
    let transactions = Transactions::of(engine, &texts, !annotations::forbids_transaction(file));
    let (position, separation) = transactions.first_separation(0, &|sql| !needs_autocommit(engine, sql))?;
    let refused = match separation {
        Separation::EndsEarly => Refused::NeedsTransactionOfFile,
        Separation::ReadsEarlier(function) => refusal!(ReadsEarlierStatement { function }),
    };
    Some((statements[position].line.clone(), refused))
}

fn on_any_cluster(engine: Engine, statement: &ScriptStatement) -> Option<Refused> {
    let changes_meaning =
        |directive: &Directive| matches!(directive, Directive::As { .. } | Directive::Backfill { .. });
    if statement.directives.iter().any(changes_meaning) {
        return Some(Refused::DirectiveInFileAsWritten);
    }
    if let Some(sqlite::Statement::Pragma(pragma)) = statement.sqlite()
        && excludes_other_connections(&pragma.name, &pragma.value)
    {
        return Some(refusal!(PragmaExcludesOthers { name: pragma.name }));
    }
    (Control::of(engine, &statement.sql) == Some(Control::Unsupported)).then_some(Refused::SessionOfFileAsWritten)
}

fn with_tenants(statement: &ScriptStatement, template: &str) -> Option<Refused> {
    if script::search_path(&statement.sql).is_some_and(|path| !path.is_public) {
        return Some(Refused::SearchPathOfTenants);
    }
    has_in_string(&statement.sql, template).then(|| refusal!(TemplateInString { template }))
}

/// A subscriber gets the DDL of one transaction, from calls between the statements.
fn with_subscribers(statement: &ScriptStatement, later: &[ScriptStatement]) -> Option<Refused> {
    let (engine, sql) = (Engine::Postgres, statement.sql.to_lowercase());
    let says = |verbs: [&str; 3]| words_in(&sql).iter().any(|word| verbs.contains(word));
    let goes_on = || later.iter().any(|later| Control::of(engine, &later.sql).is_none());
    let what = if may_need_autocommit(&sql) || (Control::of(engine, &sql) == Some(Control::Commit) && goes_on()) {
        "may run in more than one transaction"
    } else if begins_with_any(
        engine,
        &sql,
        &["set role", "set local role", "set session role", "set session authorization"],
    ) {
        "changes its role"
    } else if begins_with_any(engine, &sql, &["do"])
        && says(["create", "alter", "drop"])
        && says(["insert", "update", "delete"])
    {
        "changes both the schema and rows in one block"
    } else {
        return None;
    };
    Some(refusal!(FileAsWrittenWithSubscribers { what }))
}

/// What only the trial shows of the statements of one step. `changed` are the objects whose definitions they change.
pub(super) fn of_trial(
    statements: &[ScriptStatement],
    trial: Option<&Trial>,
    changed: &BTreeSet<String>,
    catalog: &Catalog,
) -> Option<(Line, Refused)> {
    let last = statements.last()?;
    let filled = trial?.locked.iter().find(|(_, locked)| catalog.has_subscribers && **locked == Locked::Filled);
    let refused = filled.map(|(table, _)| {
        refusal!(FileAsWrittenWithSubscribers {
            what: format!("adds a column to {table}, and computes its values")
        })
    });
    let crossing = || {
        let (part, template) = (super::file::part(Engine::Postgres, statements)?, catalog.schema.template()?);
        let object = changed.iter().find(|object| Part::of(object, template) != *part)?;
        Some(match part {
            Part::Shared => refusal!(SharedChangeReachesTenants { object }),
            Part::Tenants { .. } => refusal!(TenantChangesShared { object }),
        })
    };
    let left_behind = || {
        let (table, objects) = trial?.left_behind.first_key_value()?;
        Some(refusal!(StaysWithPartition { table, objects: objects.join(", ") }))
    };
    Some((last.line.clone(), refused.or_else(crossing).or_else(left_behind)?))
}
