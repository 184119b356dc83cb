//! DROP COLUMN: first nobody must need it, then it is hidden, then it goes.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::draft::{Draft, Role};
use crate::fold::mysql::column::{drop_column, rename_column};
use crate::fold::mysql::schema;
use crate::name;
use crate::rules::mysql::column::{self, as_restored, fill, shadow, types};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::lock::Algorithm;
use crate::rules::mysql::{index, revert_clause};
use crate::rules::rule::Planned;
use crate::rules::strategy::removal;
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::Phase;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::{Key, KeyKind};
use lockstep_sql::mysql::text::{includes, quote};

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, name: &str) -> Planned {
    let known = found.column(name)?;
    let shown = found.display_name(&known.name);
    refuse_dependents(rule, found, known)?;
    let steps = steps(rule, found, known)?;
    drop_column(rule.table_mut(found), name);
    let is_visible = !found.is_new && !Attributes::of(known).invisible;
    let drafts = removal::of_name(found, &shown, steps).with_hazards(rule.versions_hazard(found));
    let drafts =
        drafts.with_hazards(is_visible.then(|| hazard!(HiddenColumnBreaksInsert { table: found, column: shown })));
    Ok(removal::of_column(rule, found, &known.name, drafts))
}

fn refuse_dependents(rule: &RuleContext<'_>, found: &TableInfo, column: &Column) -> Result<(), Refused> {
    let shown = found.display_name(&column.name);
    if schema::is_of_key(&found.table, &column.name) {
        return Err(refusal!(InPrimaryKey { column: shown }));
    }
    if let Some(key) = schema::foreign_keys_on(&found.table, &column.name).next() {
        return Err(refusal!(InForeignKey {
            key: key.name,
            column: shown,
            table_sql: found.sql(),
            key_sql: quote(&key.name)
        }));
    }
    if let Some((other, key)) = shadow::pointing_at(rule, found, &column.name) {
        return Err(refusal!(DropReferenced { key: key.name, child: other, column: shown }));
    }
    if let Some(what) = shadow::mentioned_elsewhere(rule, found, &column.name) {
        return Err(refusal!(DropUsed { user: what, name: shown }));
    }
    if let Some(key) =
        schema::keys(&found.table).find(|key| key.kind == KeyKind::Fulltext).filter(|_| column.generated.is_none())
    {
        return Err(refusal!(DropBesideFulltext { column: shown, index: key.name }));
    }
    if column.generated.is_none() { rule.refuse_beside_virtual_index(found) } else { Ok(()) }
}

fn steps(rule: &RuleContext<'_>, found: &TableInfo, column: &Column) -> Result<Vec<Draft>, Refused> {
    let hidden = name::own("dropped", &[&found.name, &column.name]);
    let mut with_hidden = found.table.clone();
    rename_column(&mut with_hidden, &column.name, &hidden);
    let (mut narrowed, mut without_indexes, mut drop) = (Vec::new(), Vec::new(), Vec::new());
    // An index on the column alone goes with it; one that has other columns too is rebuilt. A unique one would reject more rows then.
    for key in schema::keys(&found.table).filter(|key| includes(&key.columns(), &column.name)) {
        let is_plain = key.kind == KeyKind::Plain && !key.has_expression() && rule.statement.reverts().is_empty();
        if key.parts.len() > 1 && is_plain && rule.statement.is_of_upgrade() {
            narrowed.push(without_column(rule, found, &key, &column.name));
        } else if key.parts.len() > 1 {
            return Err(refusal!(InCompositeIndex {
                index: key.name,
                table: found,
                column: column.name,
                table_sql: found.sql(),
                index_sql: quote(&key.name)
            }));
        } else if rule.statement.reverts().is_empty() {
            let step = index::dropped(rule, found, &key.name, &with_hidden.indexes[&key.name]);
            without_indexes.push(step.requires_understanding().housekeeping());
        } else {
            drop.push(rule.alter(found, key.dropping(), Algorithm::NoCopy));
        }
    }
    let is_plain = column.generated.is_none() && !Attributes::of(column).auto_increment;
    let needs_value = is_plain && !column.nullable && column.default.is_none();
    let is_indexed = !without_indexes.is_empty() || !drop.is_empty();
    // Nothing goes with such a column, and it can be added again at once.
    let stands_alone = is_plain && !needs_value && !is_indexed && types::is_stable(column.default.as_deref());
    let add = revert_clause::back(&with_hidden, &hidden)
        .filter(|_| stands_alone && !Options::of(&found.table).is_compressed);
    let add_again = add.map(|add| rule.alter(found, add, rule.adding_column(true)));
    drop.push(rule.drop_column(found, &hidden));
    let [hide, show] = rule.rename(found, "COLUMN", &column.name, &hidden);
    let [hide, drop] =
        removal::DropColumn { hidden, hide, show, drop, add_again }.steps(rule, found, &column.name);
    let mut steps = Vec::from_iter(needs_value.then(|| optional(rule, found, column)));
    if let Some(expression) = rule.backfill_of(&column.name).filter(|_| needs_value) {
        let (start, stop) = fill::until_drop(rule, found, column, expression)?;
        steps.extend(start);
        narrowed.insert(0, stop);
    }
    steps.push(removal::do_without(found.display_name(&column.name)));
    steps.extend(removal::detached_and_hidden(narrowed, hide));
    Ok([steps, without_indexes, vec![rule.with_room_for_versions(drop, &found.name)]].concat())
}

/// Rebuilds an index without one of its columns, while all of them still have their names.
fn without_column(rule: &RuleContext<'_>, found: &TableInfo, key: &Key, column: &str) -> Draft {
    let mut after = found.table.clone();
    drop_column(&mut after, column);
    let clauses = [&after, &found.table]
        .map(|table| format!("{}, ADD {}", key.dropping(), table.indexes[&key.name].definition));
    rule.altering(
        found,
        format!("rebuild index {} of {found}", key.name),
        Phase::Contract,
        clauses,
        [Algorithm::NoCopy; 2],
    )
    .role(Role::Hiding)
    .why("The index is rebuilt online, without the column.")
}

/// Clients that no longer write the column must be able to leave it out.
fn optional(rule: &RuleContext<'_>, found: &TableInfo, column: &Column) -> Draft {
    let shown = found.display_name(&column.name);
    let why = "Clients that no longer write the column must be able to omit it.";
    // A trigger could not tell a default from a value that a client wrote.
    if let Some(value) =
        column::placeholder(rule.target.engine, column).filter(|_| rule.backfill_of(&column.name).is_none())
    {
        let clauses = [Some(&*value), None].map(|default| column::defaulting(&column.name, default));
        return rule.instant(found, format!("set the default of {shown}"), Phase::Expand, clauses).why(why);
    }
    let clauses = [false, true].map(|not_null| NewColumn { not_null, ..as_restored(column) }.modifying());
    rule.rewrite(found, format!("drop NOT NULL on {shown}"), Phase::Expand, clauses).why(why)
}
