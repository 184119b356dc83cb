//! DROP COLUMN: first nobody must need it, then it is hidden, then it goes.

use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::column::{self, shadow, types};
use crate::rules::mysql::index::{self, key};
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::{revert_clause, schema};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, name: &str, if_exists: bool) -> Planned {
    if if_exists && schema::column(&found.table, name).is_none() {
        return Ok(nothing(found, hazard!(NoColumn(found.shown(name)))));
    }
    let known = found.column(name)?.clone();
    refuse_dependents(rule, found, &known)?;
    if known.generated.is_none() {
        algorithm::refuse_beside_virtual_index(rule.target, found)?;
    }
    let steps = steps(rule, found, &known)?;
    schema::drop_column(rule.table_mut(found), name);
    let mut drafts = Drafts::default().with_hazards(algorithm::versions_hazard(rule.target, &found.name));
    drafts.append(removal::of_name(found, found.shown(&known.name), steps));
    if !found.is_new && !Attributes::of(&known).invisible {
        drafts.warn(hazard!(HiddenColumnBreaksInsert(found.shown(&known.name))));
    }
    Ok(removal::of_column(rule, found, &known.name, drafts))
}

/// True when the server neither computes nor counts it.
fn is_plain(column: &Column) -> bool {
    column.generated.is_none() && !Attributes::of(column).auto_increment
}

/// True when an INSERT that leaves it out fails.
fn needs_value(column: &Column) -> bool {
    is_plain(column) && !column.nullable && column.default.is_none()
}

fn refuse_dependents(rule: &Rule<'_>, found: &Found, column: &Column) -> Result<(), Refused> {
    let shown = found.shown(&column.name);
    if schema::is_of_key(&found.table, &column.name) {
        return Err(refusal!(InPrimaryKey(shown)));
    }
    if let Some((name, _)) = schema::foreign_keys_on(&found.table, &column.name).next() {
        return Err(refusal!(InForeignKey(name, shown, found.sql(), q(&name))));
    }
    if let Some((other, name)) = shadow::pointing_at(rule, &found.name, Some(&column.name)) {
        return Err(refusal!(DropReferenced(name, other, shown)));
    }
    if let Some(what) = shadow::mentioned_elsewhere(rule, found, &column.name) {
        return Err(refusal!(DropUsed(what, shown)));
    }
    Ok(())
}

/// Indexes on the column: those on it alone go with it; those that have other columns too would be rebuilt.
fn indexes(found: &Found, column: &Column) -> Result<Vec<String>, Refused> {
    let mut own = Vec::new();
    for (name, index) in &found.table.indexes {
        let read = key::of_index(&index.definition);
        let columns = read.map(|key| key.columns).unwrap_or_default();
        let is_on_it = columns.iter().flatten().any(|known| same(known, &column.name));
        if is_on_it && columns.len() == 1 {
            own.push(name.clone());
        } else if is_on_it {
            return Err(refusal!(InCompositeIndex(name, found, column.name, found.sql(), q(name))));
        }
    }
    Ok(own)
}

fn steps(rule: &Rule<'_>, found: &Found, column: &Column) -> Result<Vec<Draft>, Refused> {
    let hidden = name::own("dropped", &[&found.name, &column.name]);
    let mut with_hidden = found.clone();
    schema::rename_column(&mut with_hidden.table, &column.name, &hidden);
    let (mut without_indexes, mut drop) = (Vec::new(), Vec::new());
    let indexes = indexes(found, column)?;
    // Nothing goes with such a column, and it can be added again at once.
    let stands_alone = is_plain(column)
        && !needs_value(column)
        && types::is_stable(column.default.as_deref())
        && indexes.is_empty();
    for name in indexes {
        if rule.statement.reverts().is_empty() {
            let step = index::dropped(rule, &with_hidden, &name, &with_hidden.table.indexes[&name]);
            without_indexes.push(step.requires_understanding().housekeeping());
        } else {
            drop.push(rule.alter(found, format!("DROP INDEX {}", q(&name)), Algorithm::NoCopy));
        }
    }
    drop.push(algorithm::dropped(rule, found, &hidden));
    let add = revert_clause::back(&with_hidden.table, &hidden);
    let add_again = stands_alone.then(|| rule.alter(found, add, algorithm::add_column(rule.target, true)));
    let hide = rule.rename(found, "COLUMN", &column.name, &hidden);
    let show = rule.rename(found, "COLUMN", &hidden, &column.name);
    let [hide, drop] = removal::DropColumn { hide, show, drop, add_again }.steps(rule, found, &column.name);
    let mut steps = Vec::from_iter(needs_value(column).then(|| optional(rule, found, column)));
    steps.extend([removal::do_without(found.shown(&column.name)), hide]);
    steps.extend(without_indexes);
    steps.push(algorithm::with_room_for_versions(drop, rule.target, &found.name));
    Ok(steps)
}

/// Clients that no longer write the column must be able to leave it out.
fn optional(rule: &Rule<'_>, found: &Found, column: &Column) -> Draft {
    let shown = found.shown(&column.name);
    let why = "Clients that no longer write the column must be able to leave it out.";
    if let Some(value) = types::implicit(rule.target.engine, &column.data_type) {
        let [set, drop] = [Some(&*value), None].map(|default| rule.set_default(found, &column.name, default));
        return found.ddl(format!("default {shown}"), Phase::Expand, set, drop).why(why);
    }
    let clauses = [&Column { nullable: true, ..column.clone() }, column].map(column::modify);
    rule.rewrite(found, format!("null allowed in {shown}"), Phase::Expand, clauses).why(why)
}
