//! ALTER TABLE ADD COLUMN.

use crate::catalog::column::Attributes;
use crate::draft::Draft;
use crate::fold::sqlite::column;
use crate::name::quote;
use crate::rules::rule::{Planned, on};
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo};
use crate::rules::sqlite::table::copy::{Value, values_with_rowid, whole_key};
use crate::rules::sqlite::table::definition;
use crate::rules::sqlite::table::definition::{is_constant, is_mandatory, write_column};
use crate::rules::sqlite::table::redefine::Redefinition;
use crate::rules::strategy::{backfill, unknown_objects};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_core::step::{Phase, RowWrite};
use lockstep_sql::sqlite::table::NewColumn;

/// The statement that adds a column as it is.
pub(crate) fn statement(found: &TableInfo, column: &Column) -> Result<String, Refused> {
    Ok(format!("ALTER TABLE {} ADD COLUMN {}", found.sql(), write_column(column, &[], &found.table.spelling)?))
}

/// `ALTER TABLE table ADD [COLUMN] ...`.
pub(crate) fn plan(rule: &mut RuleContext<'_>, table: &str, new: &NewColumn) -> Planned {
    let NewColumn { column, constraints, .. } = new;
    let found = rule.table(table)?;
    let (name, shown) = (&column.name, found.display_name(&column.name));
    let has = |kind| constraints.values().any(|constraint| constraint.kind == kind);
    let mut becomes = found.table.clone();
    column::add_to(&found.name, &mut becomes, new)?;
    if !found.is_new && matches!(Attributes::of(column).generated, Some((_, true))) {
        return Err(Refused::AddStoredColumn);
    }
    let has_condition = has(ConstraintKind::Check) || (column.generated.is_some() && !column.nullable);
    let is_tested = has_condition && !found.is_new;
    if !found.is_new && (is_mandatory(column) || !column.default.as_deref().is_none_or(is_constant)) {
        let drafts = through_a_copy(rule, found, column, &becomes)?;
        return column::add(rule.catalog, table, new).map(|()| drafts);
    }
    let add =
        found.step(format!("add {shown}"), Phase::Expand, rule.statement.sql.clone(), found.drop_column(name));
    let mut add = if is_tested {
        add.scans(found.rows).why("Writes are blocked while SQLite checks every row against the new constraint.")
    } else {
        add.only_adding_if(column.generated.is_none() && !found.is_new)
            .why("Only the definition changes; existing rows get the default when they are read.")
    };
    unknown_objects::guard_added_column(rule, &found, name, &mut add);
    let fill = rule.backfill_of(name).map(|value| fill(&found, column, value)).transpose()?;
    let hazard = fill.is_some().then(|| hazard!(InsertsGetDefault { name }));
    column::add(rule.catalog, table, new)?;
    rule.catalog.create_column(&found.name, &name.to_ascii_lowercase());
    let drafts = on(&found, [add].into_iter().chain(fill).collect());
    Ok(drafts.instead_of(is_tested.then(|| LOCK.scanning(&found, found.rows))).with_hazards(hazard))
}

/// Batches that give rows which are there another value than the default.
fn fill(found: &TableInfo, column: &Column, expression: &str) -> Result<Draft, Refused> {
    found.must_be_known()?;
    let default = column.default.as_deref().map_or("NULL".to_owned(), |default| format!("({default})"));
    let name = quote(&column.name);
    let write = RowWrite::Set(format!("{name} = {expression}"));
    // Rows show whether they still need it, so their numbers are key enough, unless a column has that name.
    let has_key = found.batch_key().is_ok() && whole_key(found).is_none();
    let key = if has_key || found.column("rowid").is_ok() { found.batch_key()? } else { vec!["rowid".to_owned()] };
    let batches = found.batches(key, write, Some(format!("{name} IS {default}")));
    Ok(backfill::fill(found, &found.display_name(&column.name), batches).copying_if(true))
}

/// The steps to a column that SQLite cannot add to a table with rows: one with a default that is another for each row, or one that
/// must be filled.
fn through_a_copy(rule: &RuleContext<'_>, mut found: TableInfo, column: &Column, becomes: &Table) -> Planned {
    let (name, shown, directed) = (&column.name, found.display_name(&column.name), rule.backfill_of(&column.name));
    let (mut values, mut steps) = (values_with_rowid(becomes), Vec::new());
    values.retain(|value| value.column != *name);
    let expression = if is_mandatory(column) {
        let filled = directed.ok_or_else(|| refusal!(NeedsBackfill { column: shown, quoted: quote(name) }))?;
        // Releases that know the column must be able to write it before all others are gone.
        let optional = Column { nullable: true, ..column.clone() };
        found.table.spelling.extend(&becomes.spelling);
        let (add, drop) = (statement(&found, &optional)?, found.drop_column(name));
        let why = "Older releases insert rows without the column, so it starts as nullable.";
        steps.push(found.ddl(format!("add {shown} as nullable"), Phase::Expand, add, drop).why(why));
        unknown_objects::guard_added_column(rule, &found, name, &mut steps[0]);
        found.table.columns.push(optional);
        format!("coalesce({}, {filled})", quote(name))
    } else {
        format!("({})", directed.unwrap_or(&definition::default_of(column)))
    };
    found.must_be_known()?;
    values.push(Value { column: name.clone(), expression });
    let purpose = format!("add {shown}");
    steps.extend(Redefinition { found: &found, added: Vec::new(), becomes, values, purpose }.steps()?);
    Ok(on(&found, steps)
        .instead_of(LOCK.rewriting(&found, found.rows))
        .with_hazard(hazard!(Rebuilt { table: found })))
}
