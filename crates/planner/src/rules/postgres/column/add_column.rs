//! ADD COLUMN: what changes the catalog only is done at once; everything else is split off.

use crate::catalog::column::generated_clause;
use crate::draft::{Draft, Drafts, Impact, Sql, switch};
use crate::fold::postgres::lookup::children;
use crate::fold::postgres::new_column::{self, Identity, NewColumn, sequence_of};
use crate::fold::postgres::syntax::{clause, literal};
use crate::fold::postgres::{self as fold};
use crate::name::{joined, quote};
use crate::rules::postgres::column::{Numbering, fill, move_sequence, not_null, time_zone};
use crate::rules::postgres::constraint::{add_constraint, not_null_constraint};
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, NOTED_REACH, RuleContext, TableInfo};
use crate::rules::postgres::{dependents, volatility};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::{backfill, unknown_objects};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::step::{Action, Phase};
use lockstep_sql::postgres::{ColumnDefinition, Expression, ExpressionKind, Literal, quote_if_needed};

pub(crate) fn plan(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    written: &ColumnDefinition,
    definition_sql: &str,
) -> Planned {
    let new = new_column::read(rule.target, rule.catalog, written)?;
    let shown = found.display_name(&new.name);
    if found.is_new {
        return at_once(rule, found, &new, definition_sql);
    }
    dependents::refuse_whole_rows(rule, found)?;
    let directive = rule.statement.backfill_of(&new.name);
    time_zone::check(rule.catalog, &found.table.columns, directive, &new.data_type)?;
    let by_trigger = directive.filter(|_| new.not_null && new.default.is_none());
    let follows = by_trigger.and_then(|expression| fill::hazard(found, &new.name, expression));
    let mut steps = pieces(rule, found, &new)?;
    let expression = directive.map(str::to_owned).or(new.default.as_ref().map(Expression::to_string));
    if let Some(batches) = steps.iter_mut().find(|draft| matches!(draft.step.forward, Action::Backfill(_)))
        && !new.has_sequence()
    {
        batches
            .first_values
            .extend(expression.and_then(|sql| fill::first_values(&new.name, &new.data_type, &sql)));
    }
    unknown_objects::guard_added_column(rule, found, &new.name, &mut steps[0]);
    if steps.len() > 1
        && let Some(heir) = heir_with(rule, &found.name.key(), &new.name)
    {
        return Err(refusal!(HeirHasColumn { heir, column: shown }));
    }
    steps.extend(new.not_null_name.iter().map(|name| not_null_constraint::naming(found, &new.name, name)));
    fold::column::add(
        rule.catalog,
        &found.name,
        NOTED_REACH,
        &NewColumn { constraints: Vec::new(), ..new.clone() },
    )?;
    rule.catalog.create_column(&found.name.key(), &new.name);
    let as_written = cost(rule, found, &new);
    let mut new_keys = Vec::new();
    for constraint in &new.constraints {
        let now = TableInfo { is_new: false, ..rule.found(found.name.clone())? };
        let added = add_constraint::plan(rule, &now, constraint)?;
        steps.extend(added.steps);
        new_keys.extend(added.new_keys);
    }
    Ok(Drafts { new_keys, ..on(found, steps) }
        .instead_of(as_written)
        .with_hazard(hazard!(PreparedSelectAll { table: found }))
        .with_hazards(follows)
        .with_hazards(by_trigger.and_then(|expression| backfill::gaps(&shown, expression)))
        .of_columns(&[&new.name]))
}

/// A table that inherits from `parent`, at any depth, and has the column already. The server would leave its values as they are.
fn heir_with(rule: &RuleContext<'_>, parent: &str, column: &str) -> Option<String> {
    children(rule.catalog, parent).into_iter().find_map(|(heir, table)| {
        let has_it = !table.is_partition() && table.columns.iter().any(|own| own.name == column);
        if has_it { Some(heir.to_string()) } else { heir_with(rule, heir, column) }
    })
}

/// Everything but the constraints beside it.
fn pieces(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Result<Vec<Draft>, Refused> {
    let is_stored = new.generated.as_ref().is_some_and(|(_, stored)| *stored);
    let default = new.default.as_ref().filter(|_| rule.statement.backfill_of(&new.name).is_none());
    let is_volatile = default.is_some_and(|default| !volatility::is_stable(default));
    let is_proven = rule.catalog.domain(&new.data_type).is_some_and(|domain| domain.is_checked);
    let cannot_be_filled = found.batch_key().is_err() && (new.has_sequence() || is_volatile);
    if found.is_empty_here() && (is_stored || is_proven || cannot_be_filled) {
        return Ok(vec![found.while_empty(rewriting(found, new))]);
    }
    match &new.identity {
        _ if is_stored => Err(refusal!(StoredColumnRewrites { column: found.display_name(&new.name) })),
        _ if is_proven => Err(refusal!(DomainColumnRewrites { column: found.display_name(&new.name) })),
        Some(identity) => with_identity(rule, found, new, identity),
        None if new.is_serial => numbered(rule, found, new, &serial(found, new)),
        None => base(rule, found, new),
    }
}

/// The column with its values in one step, which rewrites the table.
fn rewriting(found: &TableInfo, new: &NewColumn) -> Draft {
    let statements = match &new.identity {
        _ if new.is_serial => {
            let Numbering { create, next, own } = serial(found, new);
            vec![create, add(found, new, &format!(" DEFAULT {next} NOT NULL")), own]
        }
        Some(identity) => vec![add(found, new, &format!(" {}", identity.sql()))],
        None => vec![add_complete(found, new, new.default.as_ref())],
    };
    expand(found, new, statements)
}

/// Nobody uses the table: the statement is run just so.
fn at_once(rule: &mut RuleContext<'_>, found: &TableInfo, new: &NewColumn, definition_sql: &str) -> Planned {
    fold::column::add(rule.catalog, &found.name, NOTED_REACH, new)?;
    let forward = found.name.alter(format!("ADD COLUMN {definition_sql}"));
    let step = expand(found, new, vec![forward]).why("The table is new, so no client is blocked.");
    Ok(on(found, vec![step]))
}

/// The column, its values and its NOT NULL.
fn base(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Result<Vec<Draft>, Refused> {
    let directive = rule.statement.backfill_of(&new.name);
    // NULL is noted as a default only where it is coerced to a length or the like.
    let is_none = |default: &Expression| {
        default.kind == ExpressionKind::Literal(Literal::Null) && !new.data_type.contains('(')
    };
    let default = new.default.as_ref().filter(|default| !is_none(default));
    let add_bare = |why| expand(found, new, add(found, new, "")).only_adding_if(true).why(why);
    let write =
        switch(Phase::SwitchWrites, format!("wait until all clients write {}", found.display_name(&new.name)))
            .why("From this step on, a row that is written without the column would have no value.");
    Ok(match (default, directive) {
        (None, None) if new.not_null && found.is_empty_here() => {
            let why = "Only the catalog changes. The table is empty here, so no row needs a value yet.";
            vec![add_bare(why), write, not_null::step(rule.target, found, &new.name)]
        }
        (None, None) if new.not_null => {
            return Err(refusal!(NeedsBackfill {
                column: found.display_name(&new.name),
                quoted: quote_if_needed(&new.name)
            }));
        }
        (Some(default), _) if directive.is_some() || !volatility::is_stable(default) => {
            let default = default.to_string();
            let added = expand(found, new, vec![add(found, new, ""), found.name.set_default(&new.name, &default)])
                .why(
                    "The column is added without values, so that no row is written; \
                    the default applies to new rows.",
                );
            let filled = fill::backfill(rule, found, &new.name, directive.unwrap_or(&default))?;
            [added, filled]
                .into_iter()
                .chain(new.not_null.then(|| not_null::step(rule.target, found, &new.name)))
                .collect()
        }
        (_, None) => vec![
            expand(found, new, add_complete(found, new, default)).only_adding_if(new.generated.is_none()).why(
                "Only the catalog changes: it records the column and its default, \
             and no row is written (PostgreSQL 11 or later).",
            ),
        ],
        (_, Some(expression)) => {
            let added = add_bare("Only the catalog changes.");
            if new.not_null {
                [vec![added], fill::steps(rule, found, &new.name, expression, Some(Action::Nothing))?].concat()
            } else {
                vec![added, write, fill::backfill(rule, found, &new.name, expression)?]
            }
        }
    })
}

/// The sequence of a `serial` column.
fn serial(found: &TableInfo, new: &NewColumn) -> Numbering {
    Numbering::new(&sequence_of(&found.name, &new.name), found, &new.name, &new.data_type, "")
}

/// The sequence, the column, numbers for new rows, numbers for existing rows, and NOT NULL.
fn numbered(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    new: &NewColumn,
    by: &Numbering,
) -> Result<Vec<Draft>, Refused> {
    let set_default = found.name.set_default(&new.name, &by.next);
    let added = expand(found, new, vec![by.create.clone(), add(found, new, ""), set_default, by.own.clone()]).why(
        "The column is added without values, so that no row is written; new rows get theirs from a sequence.",
    );
    Ok(vec![
        added,
        fill::backfill(rule, found, &new.name, &by.next)?,
        not_null::step(rule.target, found, &new.name),
    ])
}

/// A sequence of our own numbers the column first; then the identity takes over from it.
fn with_identity(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    new: &NewColumn,
    identity: &Identity,
) -> Result<Vec<Draft>, Refused> {
    let ours = found.name.beside(&found.name.own("numbers", &new.name));
    let numbering = Numbering::new(&ours, found, &new.name, &new.data_type, &identity.options);
    let mut steps = numbered(rule, found, new, &numbering)?;
    let Numbering { create, next, own } = numbering;
    let alter = |change: &str| found.name.alter_column(&new.name, change);
    let theirs = format!("{}::regclass", move_sequence::serial_sequence(&found.name, &new.name));
    let forward = vec![
        alter("DROP DEFAULT"),
        // Otherwise two sequences belong to the column, and the server would name either.
        format!("ALTER SEQUENCE {} OWNED BY NONE", ours.sql()),
        alter(&format!("ADD {}", identity.sql())),
        format!("SELECT pg_catalog.setval({theirs}, {next}, false)"),
        format!("DROP SEQUENCE {}", ours.sql()),
    ];
    let resume = format!("SELECT pg_catalog.setval({}::regclass, nextval({theirs}), false)", literal(&ours.sql()));
    let revert = vec![create, resume, alter("DROP IDENTITY"), found.name.set_default(&new.name, &next), own];
    let why = "The identity continues where the temporary sequence stopped. Only the catalog changes.";
    let name = format!("add an identity to {}", found.display_name(&new.name));
    steps.push(found.ddl(name, Phase::Validate, forward, revert).why(why));
    Ok(steps)
}

/// The step that adds the column.
fn expand(found: &TableInfo, new: &NewColumn, forward: impl Sql) -> Draft {
    let drop = found.name.alter_part("DROP COLUMN", &new.name);
    found.ddl(format!("add {}", found.display_name(&new.name)), Phase::Expand, forward, drop)
}

/// ADD COLUMN, with `rest` at its end.
fn add(found: &TableInfo, new: &NewColumn, rest: &str) -> String {
    let storage = joined(&new.storage, "", |clause| format!(" {clause}"));
    let collation = clause("COLLATE", new.collation.as_ref());
    let generated = new.generated.clone().map(|from| format!(" {}", generated_clause(from))).unwrap_or_default();
    found.name.alter(format!(
        "ADD COLUMN {} {}{storage}{collation}{generated}{rest}",
        quote(&new.name),
        new.data_type
    ))
}

/// ADD COLUMN with its default and NOT NULL.
fn add_complete(found: &TableInfo, new: &NewColumn, default: Option<&Expression>) -> String {
    add(found, new, &(clause("DEFAULT", default) + if new.not_null { " NOT NULL" } else { "" }))
}

/// What the statement would have cost as written; `None` when it runs unchanged.
fn cost(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Option<Impact> {
    if new.has_sequence() || new.default.as_ref().is_some_and(|default| !volatility::is_stable(default)) {
        return Some(ACCESS_EXCLUSIVE.rewriting(found, found.rows));
    }
    let fills = rule.statement.backfill_of(&new.name).is_some();
    (fills || !new.constraints.is_empty()).then(|| ACCESS_EXCLUSIVE.scanning(found, found.rows))
}
