//! DROP COLUMN: first nobody must need it, then it is hidden, then it goes.

use crate::catalog::column::{Attributes, generated_clause};
use crate::draft::{Draft, catalog_assertion};
use crate::fold::postgres as fold;
use crate::fold::postgres::column::{constraint_uses, index_uses};
use crate::fold::postgres::lookup::children;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::literal;
use crate::name::quote;
use crate::rules::postgres::column::{fill, move_sequence, not_null, order, shadow};
use crate::rules::postgres::constraint::{drop_constraint, foreign_key};
use crate::rules::postgres::dialect::{NOTED_REACH, RuleContext, TableInfo};
use crate::rules::postgres::volatility::has_stable_value;
use crate::rules::postgres::{dependents, users};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::removal;
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::{Assertion, Phase};

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, column: &str, cascade: bool) -> Planned {
    let name = column.to_owned();
    let known = found.column(&name)?.clone();
    if found.is_new {
        fold::column::drop(rule.catalog, &found.name, NOTED_REACH, &name);
        let drop = found.name.alter_part("DROP COLUMN", &name);
        let filled = add_filled(found, &known).filter(|_| needs_value(&known));
        let hazard =
            (needs_value(&known) && filled.is_none()).then(|| hazard!(RollbackNeedsEmptyTable { table: found }));
        let revert = filled.unwrap_or_else(|| vec![add(found, &known)]);
        let step = found.ddl(format!("drop {}", found.display_name(&name)), Phase::Expand, drop, revert);
        return Ok(
            on(found, vec![step.why("The table is new, so no client uses the column.")]).with_hazards(hazard)
        );
    }
    refuse_dependents(rule, found, &known, cascade)?;
    let functions = dependents::functions_that_say(rule, found, &name, None)?;
    let by_position = order::check(rule, found, &name)?;
    let shown = found.display_name(&name);
    let mut attached = found.clone();
    attached.table.constraints.retain(|_, constraint| constraint_uses(constraint, &name));
    attached.table.indexes.retain(|_, index| !found.table.is_partitioned() && index_uses(index, &name));
    let names_on_it =
        Vec::from_iter(attached.table.indexes.keys().chain(attached.table.constraints.keys()).cloned());
    let detach = drop_constraint::before_hiding(rule, &mut attached, Some(&name));
    let locked: Vec<String> = detach.iter().flat_map(|draft| draft.step.targets.clone()).collect();
    let mut drafts = functions
        .note_in(removal::of_name(found, &shown, steps(rule, found, &known, detach)?))
        .touching(locked)
        .with_hazards(
            (!order::is_last(found, &name)).then(|| hazard!(HiddenKeepsPosition { table: found, column: shown })),
        )
        .with_hazard(hazard!(PreparedSelectAll { table: found }))
        .with_hazard(dependents::subscribers(found, &[&hidden_name(found, &name)]))
        .with_hazards(by_position);
    fold::column::drop(rule.catalog, &found.name, NOTED_REACH, &name);
    let staying = attached.table.indexes.keys().chain(attached.table.constraints.keys());
    rule.catalog.outgoing.extend(staying.chain([&name]).map(|part| (found.to_string(), part.clone())));
    if needs_value(&known) && rule.statement.backfill_of(&name).is_none() {
        drafts.warn(hazard!(RollbackNeedsValues { column: shown, name: known.name }));
    }
    Ok(removal::of_column(rule, &attached, &name, drafts).freeing(names_on_it))
}

/// True when nothing goes with the column, and it can be made again without a look at the rows.
fn stands_alone(found: &TableInfo, known: &Column) -> bool {
    let is_free = found.primary_key_over(&known.name).is_none()
        && shadow::carried(found, &known.name, &known.name, false)
            .is_ok_and(|carried| carried.indexes.is_empty() && carried.constraints.is_empty());
    let is_plain = known.generated.is_none() && !move_sequence::is_numbered(known);
    is_free && is_plain && !needs_value(known) && has_stable_value(known.default.as_deref())
}

/// The statement that adds a column of the catalog.
fn add(found: &TableInfo, column: &Column) -> String {
    let Attributes { identity, collation, generated, .. } = Attributes::of(column);
    let mut parts = vec![quote(&column.name), column.data_type.clone()];
    parts.extend(identity.map(|generation| format!("GENERATED {generation} AS IDENTITY")));
    parts.extend(collation.map(|collation| format!("COLLATE {collation}")));
    parts.extend(column.default.as_ref().map(|default| format!("DEFAULT {default}")));
    parts.extend(generated.map(generated_clause));
    parts.extend((!column.nullable).then(|| "NOT NULL".to_owned()));
    found.name.alter(format!("ADD COLUMN {}", parts.join(" ")))
}

/// The same for a required column of a new table. Any value will do for its rows, since the rollback goes on to drop the table.
fn add_filled(found: &TableInfo, column: &Column) -> Option<Vec<String>> {
    let value = match column.data_type.split([' ', '(']).next()? {
        _ if column.data_type.ends_with("[]") => "'{}'",
        "bigint" | "boolean" | "character" | "double" | "integer" | "json" | "jsonb" | "numeric" | "real"
        | "smallint" | "text" => "'0'",
        "date" | "timestamp" => "'epoch'",
        "uuid" => "'00000000-0000-0000-0000-000000000000'",
        _ => return None,
    };
    let add = add(found, &Column { default: Some(value.to_owned()), ..column.clone() });
    Some(vec![add, found.name.alter(format!("ALTER COLUMN {} DROP DEFAULT", quote(&column.name)))])
}

fn refuse_dependents(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    known: &Column,
    cascade: bool,
) -> Result<(), Refused> {
    let shown = found.display_name(&known.name);
    if found.primary_key_over(&known.name).is_some() && known.default.is_none() && known.options.is_empty() {
        return Err(refusal!(InPrimaryKey { column: shown }));
    }
    if let Some(key) = foreign_key::pointing_at_column(rule.catalog, &found.name, &known.name).first() {
        return Err(refusal!(DropReferenced { key: key.name, child: key.of, column: shown }));
    }
    if let Some(what) = users::of_column(rule.catalog, found, &known.name) {
        return Err(refusal!(DropUsed { user: what, name: shown }));
    }
    if cascade && !rule.catalog.is_complete {
        return Err(refusal!(Cascade { name: shown }));
    }
    if known.default.is_none() && known.generated.is_none() && domain_needs_value(rule, &known.data_type) {
        return Err(refusal!(HiddenRejectsNull {
            column: shown,
            domain: known.data_type,
            table: found,
            quoted: quote(&known.name)
        }));
    }
    Ok(())
}

/// True for a domain without a default that rejects NULL, itself or by its base type.
fn domain_needs_value(rule: &RuleContext<'_>, data_type: &str) -> bool {
    let domain = rule.catalog.domain(data_type);
    domain.is_some_and(|domain| !domain.has_default && (domain.not_null || domain_needs_value(rule, &domain.base)))
}

/// Partitions and heirs, at any depth, that need a value in the column although their parent does not.
fn stricter_children(rule: &RuleContext<'_>, parent: &TableInfo, column: &Column) -> Vec<TableInfo> {
    let children = children(rule.catalog, &parent.name.key()).into_iter();
    let children = children.filter_map(|(key, _)| Some(rule.assumed(Name::from_key(key)?)));
    let stricter = |child: TableInfo| match child.column(&column.name) {
        Ok(own) if !own.nullable && (own.default.is_none() || column.default.is_none()) => vec![child],
        _ => stricter_children(rule, &child, column),
    };
    children.filter(|_| column.nullable).flat_map(stricter).collect()
}

fn hidden_name(found: &TableInfo, column: &str) -> String {
    found.name.own("dropped", column)
}

/// True when an INSERT without the column fails.
fn needs_value(known: &Column) -> bool {
    !known.nullable && known.default.is_none() && known.options.is_empty()
}

fn steps(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    known: &Column,
    mut detach: Vec<Draft>,
) -> Result<Vec<Draft>, Refused> {
    let (table, column, shown) = (&found.name, &known.name, found.display_name(&known.name));
    let mut unused = dependents::no_trigger_uses(found, column);
    let why = "Clients that no longer write the column must be able to omit it.";
    let children = stricter_children(rule, found, known);
    let mut steps: Vec<Draft> =
        children.iter().map(|child| not_null::drop(rule.target, child, column).why(why)).collect();
    let mut leave = removal::do_without(&shown);
    if needs_value(known) {
        steps.push(not_null::drop(rule.target, found, column).with_precondition(unused.clone()).why(why));
        if let Some(expression) = rule.statement.backfill_of(column) {
            let (start, stop) = fill::until_drop(rule, found, column, expression)?;
            steps.extend(start);
            detach.insert(0, stop);
            unused = dependents::no_other_trigger_uses(found, column);
        }
    } else {
        leave.require([unused.clone()]);
    }
    steps.push(leave);
    // The primary key goes in a step of its own, so that it can be restored online.
    steps.extend(
        found.primary_key_over(column).map(|(name, key)| drop_constraint::dropped(rule.catalog, found, name, key)),
    );
    let nullable = known.nullable || needs_value(known);
    let hidden = Column { name: hidden_name(found, column), nullable, ..known.clone() };
    let statements = removal::DropColumn {
        hidden: hidden.name.clone(),
        hide: table.rename_column(column, &hidden.name),
        show: table.rename_column(&hidden.name, column),
        drop: vec![table.alter_part("DROP COLUMN", &hidden.name)],
        add_again: stands_alone(found, known).then(|| add(found, &hidden)),
    };
    let [hide, drop] = statements.steps(rule, found, column);
    steps.extend(removal::detached_and_hidden(detach, hide.with_precondition(unused)));
    steps.push(drop);
    steps[0].require(no_heir_keeps(rule, found, column));
    Ok(steps)
}

/// Fails on a node where an heir has the column from elsewhere too. It would keep the column, under the hidden name.
fn no_heir_keeps(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Option<Assertion> {
    if found.table.is_partitioned() || children(rule.catalog, &found.name.key()).is_empty() {
        return None;
    }
    let query = format!(
        "WITH RECURSIVE heirs (id) AS (SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhparent = {}::pg_catalog.regclass \
         UNION SELECT inhrelid FROM pg_catalog.pg_inherits JOIN heirs ON inhparent = id) \
         SELECT pg_catalog.format('%s also defines %I itself, or inherits it twice', attrelid::pg_catalog.regclass, attname) AS problem, \
         'make that table independent first (NO INHERIT)' AS remedy \
         FROM pg_catalog.pg_attribute JOIN heirs ON attrelid = id WHERE attname = {} AND (attislocal OR attinhcount > 1)",
        literal(&found.sql()),
        literal(column)
    );
    Some(catalog_assertion(format!("no child table keeps {}", found.display_name(column)), query))
}
