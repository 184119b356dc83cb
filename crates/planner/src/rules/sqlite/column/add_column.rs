//! ALTER TABLE ADD COLUMN.

use crate::rules::sqlite::dialect::backfill_of;
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::{Value, may_be_null, plain_values};
use crate::rules::sqlite::table::definition::{
    self, ColumnRead, is_constant, read_column, write_column, write_table,
};
use crate::rules::sqlite::table::redefine::{Redefinition, copy_name};
use crate::rules::sqlite::text::Reader;

/// The statement that adds a column as it is.
pub(crate) fn statement(found: &Found, column: &Column) -> Result<String, Refused> {
    Ok(format!("ALTER TABLE {} ADD COLUMN {}", found.sql(), write_column(column, &[])?))
}

/// `ALTER TABLE table ADD [COLUMN] ...`.
pub(crate) fn plan(rule: &mut Rule<'_>, found: Found, reader: Reader<'_>) -> Planned {
    let read = read_column(reader.rest).ok_or(Unreadable)?;
    check(&found, &read, rule.statement)?;
    let is_volatile = read.column.default.as_deref().is_some_and(|default| !is_constant(default));
    if !found.is_new && (is_volatile || is_mandatory(&read.column)) {
        return through_a_copy(rule, found, read);
    }
    let name = read.column.name.clone();
    let (forward, revert) = (rule.statement.sql.clone(), found.drop_column(&name));
    let add = found.step(format!("add {found}.{name}"), Phase::Expand, forward, revert);
    let is_tested = read.has(ConstraintKind::Check) || (read.column.generated.is_some() && !read.column.nullable);
    let add = if is_tested && !found.is_new {
        add.scans(found.rows).why("SQLite tests every row against the new condition while writes wait.")
    } else {
        add.why("Only the definition is written; rows that are there get the default when they are read.")
    };
    let fill = backfill_of(rule.statement, &name).map(|value| fill(&found, &read.column, value)).transpose()?;
    let hazard = fill.is_some().then(|| hazard!(InsertsGetDefault(name)));
    if found.is_known {
        read.add_to(rule.table_mut(&found));
    }
    rule.catalog.create_column(&found.name, &name.to_lowercase());
    let drafts = on(&found, [add].into_iter().chain(fill).collect());
    Ok(drafts.instead_of(is_tested.then(|| cost(&found, true, false))).with_hazards(hazard))
}

/// Batches that give rows which are there another value than the default.
fn fill(found: &Found, column: &Column, expression: &str) -> Result<Draft, Refused> {
    found.must_be_known("a backfill needs its key")?;
    let default = column.default.as_deref().map_or("NULL".to_owned(), |default| format!("({default})"));
    let name = quote(&column.name);
    let write = RowWrite::Set(format!("{name} = {expression}"));
    let batches = found.batches(key_or_number(found)?, write, Some(format!("{name} IS {default}")));
    let draft = Draft::traceless(format!("fill {found}.{}", column.name), Phase::Backfill, batches)
        .goes_through(found.rows);
    Ok(draft.why("Rows that are there get their value in small batches, between which others write."))
}

/// As [`Found::batch_key`], for rows that show whether they still need it: their numbers are key enough.
fn key_or_number(found: &Found) -> Result<Vec<String>, Refused> {
    const NUMBER: &str = "rowid";
    let is_hidden = found.column(NUMBER).is_ok();
    match found.batch_key() {
        Ok(key) if is_hidden || may_be_null(&found.table, &key).is_empty() => Ok(key),
        Err(refusal) if is_hidden => Err(refusal),
        _ => Ok(vec![NUMBER.to_owned()]),
    }
}

/// What SQLite does not take, or what old releases could not live with.
fn check(found: &Found, read: &ColumnRead, statement: &Statement) -> Result<(), Refused> {
    let (table, column) = (&found.name, &read.column);
    if found.column(&column.name).is_ok() {
        return Err(refusal!(HasColumn(table, column.name)));
    }
    if read.has(ConstraintKind::Unique) || read.has(ConstraintKind::PrimaryKey) {
        return Err(refusal!(AddUniqueColumn(table, quote(&column.name))));
    }
    if found.is_new {
        return Ok(());
    }
    if let Some((_, true)) = Attributes::of(column).generated {
        return Err(Refused::AddStoredColumn);
    }
    if is_mandatory(column) && backfill_of(statement, &column.name).is_none() {
        return Err(refusal!(AddMandatoryColumn(table, column.name, quote(&column.name))));
    }
    Ok(())
}

fn is_mandatory(column: &Column) -> bool {
    !column.nullable && column.default.is_none() && column.generated.is_none()
}

/// The steps to a column that SQLite cannot add to a table with rows: one with a default that is another for each row, or one that
/// must be filled.
fn through_a_copy(rule: &mut Rule<'_>, mut found: Found, read: ColumnRead) -> Planned {
    found.must_be_known("the table must be rewritten, with this column")?;
    let (column, mut becomes) = (read.column.clone(), found.table.clone());
    read.add_to(&mut becomes);
    let (name, purpose) = (column.name.clone(), format!("add {}", found.shown(&column.name)));
    let default = column.default.as_deref().map(definition::write_default);
    let filled = backfill_of(rule.statement, &name).map(str::to_owned).or(default).unwrap_or_default();
    let (mut values, mut steps) = (plain_values(&found.table), Vec::new());
    let expression = if is_mandatory(&column) {
        // Releases that know the column must be able to write it before all others are gone.
        let optional = Column { nullable: true, ..column };
        let (add, drop) = (statement(&found, &optional)?, found.drop_column(&name));
        let why = "Old releases insert rows without it, new ones with it: for a while it may be missing.";
        steps.push(found.step(format!("{purpose}, optional"), Phase::Expand, add, drop).why(why));
        found.table.columns.push(optional);
        format!("coalesce({}, {filled})", quote(&name))
    } else {
        format!("({filled})")
    };
    values.push(Value { column: name, expression });
    let create = write_table(&copy_name(&found.name), &becomes)?;
    steps.extend(Redefinition { found: &found, becomes: &becomes, values, purpose }.steps(create)?);
    *rule.table_mut(&found) = becomes;
    Ok(on(&found, steps).instead_of(cost(&found, true, true)))
}
