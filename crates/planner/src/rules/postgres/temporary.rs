//! A temporary table between data statements. It ends with its session, so all statements that use it are one step.

use crate::draft::{Draft, Drafts, EVERYTHING, Role, together};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::lex;
use crate::rules::dialect::Dialect as _;
use crate::rules::postgres::dependents;
use crate::rules::postgres::dialect::{Postgres, RuleContext};
use crate::rules::rule::on_all;
use crate::script::ScriptStatement;
use crate::wording::hazard;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{self as sql, ObjectKind, Persistence, QualifiedName};

/// How many statements belong together, and their step. `None` unless the first creates a temporary table that only serves to write rows.
pub(super) fn plan(rule: &RuleContext<'_>, rest: &[ScriptStatement]) -> Option<(usize, Drafts)> {
    let first = rest.first()?;
    let (mut tables, mut count) = (vec![created(first)?], 1);
    let uses = |statement: &ScriptStatement, tables: &[&QualifiedName]| {
        lex(&statement.sql).iter().any(|token| tables.iter().any(|table| token.names(&table.name)))
    };
    while let Some(last) = rest
        .iter()
        .rposition(|later| later.line.file == first.line.file && uses(later, &tables))
        .filter(|last| *last >= count)
    {
        tables.extend(rest[count..=last].iter().filter_map(created));
        count = last + 1;
    }

    let is_temporary =
        |name: &QualifiedName| name.schema.is_none() && tables.iter().any(|table| table.name == name.name);
    let belongs = |statement: &ScriptStatement| match statement.parsed() {
        Some(
            sql::Statement::Insert(_)
            | sql::Statement::Update(_)
            | sql::Statement::Delete(_)
            | sql::Statement::Analyze(_),
        ) => true,
        Some(sql::Statement::CreateIndex(create)) => is_temporary(&create.table),
        Some(sql::Statement::DropObjects(drop)) => {
            drop.kind == ObjectKind::Table && drop.objects.iter().all(|table| is_temporary(&table.name))
        }
        _ => created(statement).is_some(),
    };
    let writes = rest[..count].iter().filter_map(ScriptStatement::parsed).flat_map(sql::Statement::writes);
    let written =
        Vec::from_iter(writes.filter(|write| !is_temporary(&write.table)).map(|write| Name::of(&write.table)));
    let is_plain = rest[1..count].iter().all(|later| belongs(later) && later.directives.is_empty());
    if !is_plain || written.is_empty() || written.iter().any(|table| rule.lacks_table(table)) {
        return None;
    }

    let drops =
        tables.iter().map(|table| format!("DROP TABLE IF EXISTS {}", Name::new("pg_temp", &table.name).sql()));
    let statements = Vec::from_iter(rest[..count].iter().map(|statement| statement.sql.clone()).chain(drops));
    let because = format!("temporary table {} ends with its session", tables[0].name);
    let step = Draft::new(
        format!("write to {}", written[0]),
        Phase::Backfill,
        together(statements),
        first.directed_revert().map(together),
    );
    let mut step =
        step.role(Role::RowWrite).scans(None).why(format!("The statements run in one transaction: {because}."));
    for table in &written {
        if !step.step.targets.contains(&table.key()) {
            step = step.holds(table, Postgres::ROW_LOCK);
        }
    }
    let mut drafts = on_all(step.step.targets.clone(), vec![step])
        .touching([EVERYTHING])
        .with_hazard(hazard!(LocksAllRows { because }));
    dependents::guard(rule, &mut drafts);
    Some((count, drafts))
}

pub(super) fn created(statement: &ScriptStatement) -> Option<&QualifiedName> {
    match statement.parsed()? {
        sql::Statement::CreateTable(create) if create.persistence == Persistence::Temporary => Some(&create.name),
        sql::Statement::CreateTableAs(create)
            if create.persistence == Persistence::Temporary && !create.writes_rows =>
        {
            Some(&create.name)
        }
        _ => None,
    }
}
