//! The definition that a table has while both releases run: it takes the writes of both, and has the columns of both.

use crate::catalog::column::set_collation;
use crate::fold::sqlite::constraint::is_same_constraint;
use crate::fold::sqlite::lookup::column_of;
use crate::rules::sqlite::table::copy::Value;
use crate::rules::sqlite::table::definition::{
    can_stand_in, collation, default_of, has_default, is_literal, is_mandatory, placeholder, primary_key,
};
use crate::rules::sqlite::table::implication::is_implied;
use crate::rules::sqlite::table::key_clauses;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::text::{self, includes, uses};

/// `None` if no definition serves both: the key, an option, the storage of a column or a generated column changes.
pub(crate) fn between(old: &Table, new: &Table) -> Option<Table> {
    let key = |table: &Table| primary_key(table).map(|key| key.join(",").to_lowercase());
    let options = key_clauses::effective_options(new);
    if key(old) != key(new) || key_clauses::effective_options(old) != options {
        return None;
    }
    let mut table = Table { options, spelling: new.spelling.clone(), ..Table::default() };
    // A column in use keeps its type, and a name stays with the constraint that is in force.
    table.spelling.extend(&old.spelling);
    for column in &new.columns {
        table.columns.push(match column_of(old, &column.name) {
            None => Column { nullable: column.nullable || is_mandatory(column), ..column.clone() },
            Some(before) => shared(before, column)?,
        });
    }
    let dropped = old.columns.iter().filter(|column| column_of(new, &column.name).is_none());
    table.columns.extend(dropped.map(|column| optional(old, column)));
    table.constraints =
        constraints(old, new).into_iter().map(|constraint| (constraint.describe(), constraint)).collect();

    // Upserts of the old release rely on its unique indexes.
    let unique = old.indexes.iter().filter(|(_, index)| index.unique);
    table.indexes = unique.chain(&new.indexes).map(|(name, index)| (name.clone(), index.clone())).collect();
    table.triggers =
        old.triggers.iter().chain(&new.triggers).map(|(name, sql)| (name.clone(), sql.clone())).collect();
    Some(table)
}

fn shared(old: &Column, new: &Column) -> Option<Column> {
    let expression = |column: &Column| column.generated.as_deref().map(|sql| text::executable(sql).to_lowercase());
    (can_stand_in(old, new) && expression(old) == expression(new)).then(|| Column {
        nullable: old.nullable || new.nullable,
        default: new.default.clone().or(old.default.clone()),
        options: new.options.clone(),
        ..old.clone()
    })
}

/// The new release leaves it out. The old one gets a value where its type has one that says nothing, and no constraint minds.
fn optional(table: &Table, column: &Column) -> Column {
    match placeholder(column).filter(|_| !is_constrained(table, column)) {
        _ if !is_mandatory(column) => column.clone(),
        Some(value) => Column { default: Some(value.to_owned()), ..column.clone() },
        None => Column { nullable: true, ..column.clone() },
    }
}

fn is_constrained(table: &Table, column: &Column) -> bool {
    let constrains = |constraint: &Constraint| {
        includes(&constraint.columns, &column.name) || uses(&constraint.definition, &column.name)
    };
    table.constraints.values().any(constrains)
        || table.indexes.values().any(|index| index.unique && uses(&index.definition, &column.name))
}

/// Where a rebuild gives a new required column one constant, the old release's later rows get that too.
pub(crate) fn default_to_constants(interim: &mut Table, [old, new]: [&Table; 2], values: &[Value]) {
    for column in interim.columns.iter_mut().filter(|column| column_of(old, &column.name).is_none()) {
        if let Some(Value { expression, .. }) =
            values.iter().find(|value| value.column.eq_ignore_ascii_case(&column.name))
            && is_literal(expression)
            && column_of(new, &column.name).is_some_and(is_mandatory)
            && !is_constrained(new, column)
        {
            (column.nullable, column.default) = (false, Some(expression.clone()));
        }
    }
}

/// The old release needs no default for an optional column that the same change has `added`.
pub(crate) fn drop_unused_defaults(interim: &mut Table, new: &Table, added: &[String]) {
    for column in interim.columns.iter_mut().filter(|column| includes(added, &column.name)) {
        if let Some(last) = column_of(new, &column.name).filter(|last| last.nullable) {
            column.default.clone_from(&last.default);
        }
    }
}

/// Those that hold for the writes of both releases, and the cascades that the new one relies on.
fn constraints(old: &Table, new: &Table) -> Vec<Constraint> {
    let named = |constraint: &Constraint, table: &Table| {
        let is_named = |column: &&Column| match constraint.kind {
            ConstraintKind::Check => uses(&constraint.definition, &column.name),
            _ => includes(&constraint.columns, &column.name),
        };
        Vec::from_iter(table.columns.iter().filter(is_named).cloned())
    };
    // The old release leaves a new column NULL, which no key rejects.
    let is_unused = |column: &Column| column_of(old, &column.name).is_none() && !has_default(column);
    let binds_nobody =
        |one: &Constraint| one.kind != ConstraintKind::Check && named(one, new).iter().any(is_unused);
    let (mut kept, later): (Vec<_>, Vec<_>) = new
        .constraints
        .values()
        .cloned()
        .partition(|one| is_implied(one, old) || binds_nobody(one) || acts_on_delete(one));

    for constraint in old.constraints.values() {
        let columns = named(constraint, old);
        let shares_column =
            |other: &&Constraint| columns.iter().any(|column| uses(&other.definition, &column.name));
        let successors =
            Vec::from_iter(later.iter().filter(|other| other.kind == ConstraintKind::Check).filter(shares_column));
        match constraint.kind {
            _ if kept.iter().any(|known| is_same_constraint(known, constraint)) => {}
            ConstraintKind::Unique => kept.push(constraint.clone()),
            ConstraintKind::ForeignKey
                if only_clears(constraint)
                    && columns.iter().any(|column| column_of(new, &column.name).is_none()) =>
            {
                kept.push(constraint.clone());
            }
            ConstraintKind::Check if !successors.is_empty() => {
                let all = Vec::from_iter(successors.iter().map(|check| check.definition.as_str())).join(" and ");
                let definition = format!("( {} or {all} )", constraint.definition);
                kept.push(Constraint { definition, ..constraint.clone() });
            }
            _ => {}
        }
    }
    kept
}

/// True for a foreign key that neither rejects the DELETE of a parent nor deletes rows with it.
pub(crate) fn only_clears(constraint: &Constraint) -> bool {
    References::of(constraint).is_some_and(|key| key.on_delete.starts_with("set"))
}

/// True for a foreign key that deletes or changes rows when their parent is deleted.
pub(crate) fn acts_on_delete(constraint: &Constraint) -> bool {
    References::of(constraint).is_some_and(|key| key.on_delete != "no action" && key.on_delete != "restrict")
}

/// True when both have the same columns, constraints, indexes and triggers.
pub(crate) fn is_same(one: &Table, other: &Table) -> bool {
    let form = |column: &Column| {
        let mut plain = column.clone();
        set_collation(&mut plain, collation(column).as_deref());
        let options = Vec::from_iter(plain.options.iter().map(|option| option.to_lowercase()));
        (column.nullable, default_of(column), column.data_type.replace(' ', "").to_lowercase(), options)
    };
    let covers = |one: &Table, other: &Table| {
        let has =
            |constraint: &Constraint| one.constraints.values().any(|own| is_same_constraint(own, constraint));
        other
            .columns
            .iter()
            .all(|column| column_of(one, &column.name).is_some_and(|own| form(own) == form(column)))
            && other.constraints.values().all(has)
    };
    covers(one, other)
        && covers(other, one)
        && one.indexes.keys().eq(other.indexes.keys())
        && one.triggers.keys().eq(other.triggers.keys())
}
