//! ADD COLUMN: the server notes the column in its catalog only; values, keys and references come after.

use crate::draft::{Draft, Drafts};
use crate::fold::mysql::clause;
use crate::fold::mysql::column::{in_catalog, put_column};
use crate::rules::mysql::column::{self, fill, shadow, types};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::lock::{Algorithm, COPY, EXCLUSIVE};
use crate::rules::mysql::{constraint, index};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::{backfill, unknown_objects};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::step::{Action, Phase};
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::text::quote;

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Planned {
    refuse_copies(rule, found, new)?;
    let plain = new.without_keys();
    let mut drafts = base(rule, found, &plain)?.of_columns(&[&new.name]).with_hazards(rule.versions_hazard(found));
    clause::add_column(rule.target, &found.name, rule.table_mut(found), &plain);
    rule.catalog.create_column(&found.name, &new.name);
    rule.catalog.set_column_comment(&found.name, &new.name, new.comment.clone());
    for key in new.keys() {
        drafts.append(index::add(rule, &rule.found(&found.name)?, &key)?);
    }
    match &new.references {
        Some(_) if rule.is_mysql() => drafts.warn(hazard!(ReferencesIgnored { name: new.name })),
        Some(key) => drafts.append(constraint::add_foreign_key(rule, &rule.found(&found.name)?, key)?),
        None => {}
    }
    Ok(drafts)
}

fn refuse_copies(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Result<(), Refused> {
    let shown = found.display_name(&new.name);
    match new.generated {
        _ if new.auto_increment => {
            return Err(refusal!(NewColumnCopies { column: shown, what: "an AUTO_INCREMENT column" }));
        }
        Some((_, true)) => return Err(refusal!(GeneratedColumnCopies { column: shown })),
        _ if new.primary => return Err(refusal!(NewColumnCopies { column: shown, what: "the primary key" })),
        Some(_) => {}
        None => rule.refuse_unless_instant(found)?,
    }
    if new.check.is_some() && rule.is_mysql() { Err(refusal!(CheckCopies { table: found })) } else { Ok(()) }
}

/// The column, its values and its NOT NULL.
fn base(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Planned {
    let volatile = new.default.as_deref().filter(|default| !types::is_stable(Some(default)));
    if let Some(expression) = rule.backfill_of(&new.name).or(volatile) {
        return filled(rule, found, new, expression);
    }
    if new.not_null && new.default.is_none() && new.generated.is_none() {
        return with_implicit(rule, found, new);
    }
    let why = "Only the catalog changes: it records the column and its default, and no row is written.";
    Ok(on(found, vec![added(rule, found, new).why(why)]))
}

/// `ADD COLUMN`, done in the server's catalog only.
fn added(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Draft {
    let (forward, revert) = (rule.add_column(found, new), rule.drop_column(found, &new.name));
    let mut added = found.ddl(format!("add {}", found.display_name(&new.name)), Phase::Expand, forward, revert);
    unknown_objects::guard_added_column(rule, found, &new.name, &mut added);
    let follows_writes = new.generated.is_some() || new.check.is_some() || new.on_update.is_some();
    let is_instant = rule.adding_column(new.position.is_some()) == Algorithm::Instant;
    rule.with_room_for_versions(added.only_adding_if(is_instant && !follows_writes), &found.name)
}

/// NOT NULL and no default: rows that are there get what the server itself would put in; so do those that clients of an older
/// release write, until there are none.
fn with_implicit(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn) -> Planned {
    let (engine, shown) = (rule.target.engine, found.display_name(&new.name));
    // MariaDB's own value for JSON is '', which the column's check rejects in every later write.
    let (value, drafts) = match column::placeholder(engine, &in_catalog(new, engine, None)) {
        Some(value) => (value.clone(), by_default(rule, found, new, &value)),
        None if let Some(value) = column::blob_placeholder(&new.data_type) => {
            (value.to_owned(), by_triggers(rule, found, new, value)?)
        }
        None => return Err(refusal!(NeedsBackfill { column: shown, quoted: quote(&new.name) })),
    };
    Ok(drafts.instead_of(EXCLUSIVE.on(found)).with_hazards([
        hazard!(BreaksOmittingClients { column: shown }),
        hazard!(ImplicitValue { value, column: shown, quoted: quote(&new.name) }),
    ]))
}

fn by_default(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn, value: &str) -> Drafts {
    let shown = found.display_name(&new.name);
    let why = "The column has a default while clients may omit it. Only the catalog changes; no row is written.";
    let add = added(rule, found, &NewColumn { default: Some(value.to_owned()), ..new.clone() }).why(why);
    let clauses = [None, Some(value)].map(|default| column::defaulting(&new.name, default));
    let strict = rule.instant(found, format!("drop the default of {shown}"), Phase::Contract, clauses);
    let strict = strict.why("No remaining client omits the column.").restored_at_once();
    on(found, vec![add, fill::written(&shown), strict.finishes(fill::placeholder(found, &new.name))])
}

/// MySQL would copy the table to add a text, a blob or JSON with a default.
fn by_triggers(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn, value: &str) -> Planned {
    let mut drafts = filled(rule, found, new, value)?;
    drafts.hazards.retain(|hazard| !matches!(hazard, Hazard::FilledValueGoesStale { .. }));
    for draft in drafts.steps.iter_mut().skip_while(|draft| draft.step.phase != Phase::SwitchWrites) {
        draft.finish = Some(fill::placeholder(found, &new.name));
    }
    Ok(drafts)
}

/// First without values; then they come in batches.
fn filled(rule: &RuleContext<'_>, found: &TableInfo, new: &NewColumn, expression: &str) -> Planned {
    let (shown, rows) = (found.display_name(&new.name), found.rows);
    let first = NewColumn { not_null: false, default: None, ..new.clone() };
    let add = added(rule, found, &first).why("The column is added without values, so that no row is written.");
    let mut with = found.clone();
    put_column(&mut with.table, rule.target.engine, &first);
    let (mut steps, mut hazards) = (vec![add], Vec::new());
    if let Some(default) = new.default.as_deref().filter(|default| !new.not_null || *default == expression) {
        // Rows to come have the default, whoever leaves the column out: no trigger is needed, and no client has to know.
        let set = column::set_default(rule.target.engine, &first, default);
        let is_blob = rule.is_mysql() && column::is_blob(&new.data_type);
        let clauses = [set, if is_blob { first.modifying() } else { column::defaulting(&new.name, Some("NULL")) }];
        let why = "The default applies to new rows only.";
        steps.push(rule.instant(found, format!("set the default of {shown}"), Phase::Expand, clauses).why(why));
        steps.push(fill::backfill(rule, &with, &new.name, expression)?);
        if new.not_null {
            let nullable = NewColumn { not_null: false, position: None, ..new.clone() };
            put_column(&mut with.table, rule.target.engine, &nullable);
            steps.push(fill::not_null(rule, &with, new)?);
        }
    } else if new.not_null {
        hazards.push(hazard!(FilledValueGoesStale { column: shown }));
        hazards.extend(backfill::gaps(&shown, expression));
        hazards.extend(shadow::implicit_defaults(found));
        let in_place = NewColumn { position: None, ..new.clone() };
        steps.extend(fill::steps(rule, &with, &in_place, expression, Some(Action::Nothing))?);
    } else {
        steps.extend([
            fill::written(&shown),
            fill::backfill(rule, &with, &new.name, expression)?.can_follow_release(),
        ]);
    }
    let as_written = if new.default.is_some() { COPY.rewriting(found, rows) } else { EXCLUSIVE.on(found) };
    Ok(on(found, steps).instead_of(as_written).with_hazards(hazards))
}
