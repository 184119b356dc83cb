//! ADD COLUMN: the server notes the column in its catalog only; values, keys and references come after.

use crate::rules::mysql::algorithm::{self, Algorithm, dropped};
use crate::rules::mysql::column::{self, New, fill, shadow, types};
use crate::rules::mysql::dialect::refuse_taken;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::{apply_clause, constraint, index, schema};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, new: &New, if_not_exists: bool) -> Planned {
    let shown = found.shown(&new.name);
    if if_not_exists && schema::column(&found.table, &new.name).is_some() {
        return Ok(nothing(found, hazard!(ColumnExists(shown))));
    }
    refuse_taken(found, &new.name)?;
    refuse_copies(found, new)?;
    if new.generated.is_none() {
        algorithm::refuse_beside_virtual_index(rule.target, found)?;
    }
    if new.check.is_some() && rule.target.engine == Engine::Mysql {
        return Err(constraint::add_check(rule.target, found));
    }
    let plain = new.without_keys();
    let mut drafts = base(rule, found, &plain)?
        .of_columns(&[&new.name])
        .with_hazards(algorithm::versions_hazard(rule.target, &found.name));
    apply_clause::add_column(rule.target.engine, &found.name, rule.table_mut(found), &plain);
    rule.catalog.create_column(&found.name, &new.name);
    for key in new.keys() {
        drafts.append(index::add(rule, &rule.found(&found.name)?, &key)?);
    }
    match &new.references {
        Some(key) if rule.target.engine == Engine::Mariadb => {
            drafts.append(constraint::add_foreign_key(rule, &rule.found(&found.name)?, key)?);
        }
        Some(_) => drafts.warn(hazard!(ReferencesIgnored(new.name))),
        None => {}
    }
    Ok(drafts)
}

fn refuse_copies(found: &Found, new: &New) -> Result<(), Refused> {
    let shown = found.shown(&new.name);
    let what = if new.auto_increment {
        "a column that counts"
    } else if new.generated.as_ref().is_some_and(|(_, stored)| *stored) {
        "a stored generated column"
    } else if new.primary {
        "the primary key"
    } else {
        return Ok(());
    };
    Err(match new.generated {
        Some(_) => refusal!(GeneratedColumnCopies(shown, what)),
        None => refusal!(NewColumnCopies(shown, what)),
    })
}

/// The column, its values and its NOT NULL.
fn base(rule: &Rule<'_>, found: &Found, new: &New) -> Planned {
    let volatile = new.default.as_deref().filter(|default| !types::is_stable(Some(default)));
    if let Some(expression) = rule.backfill_of(&new.name).or(volatile) {
        return filled(rule, found, new, expression);
    }
    if new.not_null && new.default.is_none() && new.generated.is_none() {
        return with_implicit(rule, found, new);
    }
    let why = "The server notes the column and its default in its catalog, and writes no row.";
    Ok(on(found, vec![added(rule, found, new).why(why)]))
}

/// `ADD COLUMN`, done in the server's catalog only.
fn added(rule: &Rule<'_>, found: &Found, new: &New) -> Draft {
    let name = format!("add {}", found.shown(&new.name));
    let forward = rule.alter(found, new.adding(), algorithm::add_column(rule.target, new.position.is_some()));
    let added = found.ddl(&name, Phase::Expand, forward, dropped(rule, found, &new.name));
    algorithm::with_room_for_versions(added, rule.target, &found.name)
}

/// NOT NULL and no default: rows that are there get what the server itself would put in; so do those that clients of an older
/// release write, until there are none.
fn with_implicit(rule: &Rule<'_>, found: &Found, new: &New) -> Planned {
    let shown = found.shown(&new.name);
    let Some(value) = types::implicit(rule.target.engine, &new.data_type) else {
        return Err(refusal!(NeedsBackfill(shown, q(&new.name))));
    };
    let first = New { default: Some(value.clone()), ..new.clone() };
    let [drop, back] = [None, Some(&*value)].map(|default| rule.set_default(found, &new.name, default));
    let strict = found
        .ddl(format!("no default for {shown}"), Phase::Contract, drop, back)
        .why("No client is left that leaves the column out.")
        .restored_at_once();
    let steps = vec![
        added(rule, found, &first).why(
            "With a default for as long as clients may leave the column out; the server notes both in its catalog, and writes no row.",
        ),
        switch(Phase::SwitchWrites, format!("write {shown}")),
        strict,
    ];
    Ok(on(found, steps)
        .instead_of(EXCLUSIVE.on(found))
        .with_hazard(hazard!(BreaksOmittingClients(shown)))
        .with_hazard(hazard!(ImplicitValue(value, q(&new.name)))))
}

/// First without values; then they come in batches.
fn filled(rule: &Rule<'_>, found: &Found, new: &New, expression: &str) -> Planned {
    let (shown, rows) = (found.shown(&new.name), found.rows);
    let first = New { not_null: false, default: None, ..new.clone() };
    let add = added(rule, found, &first).why("First without values, so that no row is written.");
    let mut with = found.clone();
    schema::put_column(&mut with.table, rule.target.engine, &first);
    let (mut steps, mut hazards) = (vec![add], Vec::new());
    if let Some(default) = new.default.as_deref().filter(|default| !new.not_null || *default == expression) {
        // Rows to come have the default, whoever leaves the column out: no trigger is needed, and no client has to know.
        steps.push(set_default(rule, found, &first, default));
        steps.push(fill::backfill(&with, &new.name, expression)?);
        if new.not_null {
            let nullable = New { not_null: false, position: None, ..new.clone() };
            schema::change_column(&mut with.table, rule.target.engine, &new.name, &nullable);
            steps.push(fill::not_null(rule, &with, new)?);
        }
    } else if new.not_null {
        hazards.push(hazard!(FilledValueGoesStale(shown)));
        hazards.extend(backfill::gaps(&shown, expression));
        hazards.extend(shadow::implicit_defaults(found));
        steps.extend(fill::steps(rule, &with, new, expression, Some(Action::Nothing))?);
    } else {
        steps.push(switch(Phase::SwitchWrites, format!("write {shown}")));
        steps.push(fill::backfill(&with, &new.name, expression)?.can_follow_release());
    }
    let as_written = if new.default.is_some() { COPY.rewriting(found, rows) } else { EXCLUSIVE.on(found) };
    Ok(on(found, steps).instead_of(as_written).with_hazards(hazards))
}

fn set_default(rule: &Rule<'_>, found: &Found, new: &New, default: &str) -> Draft {
    let set = rule.alter(found, column::set_default(rule.target.engine, new, default), Algorithm::Instant);
    let unset = rule.set_default(found, &new.name, Some("NULL"));
    found
        .ddl(format!("default of {}", found.shown(&new.name)), Phase::Expand, set, unset)
        .why("The default counts for rows to come.")
}
