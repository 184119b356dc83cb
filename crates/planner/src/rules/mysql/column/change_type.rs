//! A column in a form that the server would copy the table for: a second column, kept in step, that takes the name over.
//!
//! Debezium applies the clauses of an `ALTER` one after the other, and loses a column when two exchange their names. So where the binary log
//! may have readers, the new column starts under a third name. A placeholder keeps whichever name is free, because triggers write to both.

use crate::draft::{Draft, Widening, switch};
use crate::fold::mysql::schema;
use crate::name::own;
use crate::rules::mysql::column::redefinition::Redefinition;
use crate::rules::mysql::column::shadow::{self, Keys, Shadow};
use crate::rules::mysql::column::{as_written, conversion, misfits, second_key, types};
use crate::rules::mysql::dialect::Mysql;
use crate::rules::mysql::lock::{Algorithm, COPY};
use crate::rules::mysql::table::log_copy;
use crate::rules::mysql::{revert_clause, sync};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::{guard, shadow_column};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::guard::Query;
use lockstep_sql::mysql::column::{NewColumn, Position};
use lockstep_sql::mysql::text::{literal, quote};

/// The comment that marks a placeholder.
const PLACEHOLDER: &str = "'Lockstep placeholder'";

/// How an upgrade changes an enum to which it adds no label.
struct Relabelling {
    /// Quoted.
    lost: Vec<String>,
    is_reordered: bool,
}

impl Relabelling {
    fn of(change: &Redefinition<'_>) -> Option<Self> {
        let Redefinition { rule, there, made, .. } = change;
        let [("enum", old, _), ("enum", new, _)] = [*there, made].map(|column| types::parts(&column.data_type))
        else {
            return None;
        };
        let [old, new] = [old, new].map(types::enum_values);
        let adds_none = old != new && new.iter().all(|label| old.contains(label));
        let (kept, lost): (Vec<_>, _) = old.into_iter().partition(|label| new.contains(label));
        (adds_none && rule.statement.is_of_upgrade() && change.in_old_charset().is_none())
            .then_some(Self { lost, is_reordered: kept != new })
    }
}

/// As [`swapped`]. Labels move or go only after the old release has left, and go only once no row has them.
pub(crate) fn plan(change: &Redefinition<'_>) -> Planned {
    let mut drafts = swapped(change)?;
    let Some(Relabelling { lost, is_reordered }) = Relabelling::of(change) else { return Ok(drafts) };
    let Redefinition { found, there, shown, .. } = change;
    drafts.hazards.retain(|hazard| {
        !matches!(hazard, Hazard::WiderAfterSwap { .. } | Hazard::WiderAfterDrop { .. } | Hazard::BothTypes { .. })
    });
    let (name, labels) = (format!("of {shown}"), lost.join(", "));
    if !lost.is_empty() {
        let has_lost_label = format!("{} IN ({labels})", quote(&there.name));
        drafts.steps[0].require([found.no_row(format!("no row has {labels} in {shown}"), has_lost_label)]);
        drafts
            .steps
            .insert(0, switch(Phase::SwitchWrites, format!("wait until no client writes old labels to {shown}")));
        drafts.warn(hazard!(LabelsGoLater { name, labels }));
    }
    Ok(drafts.can_follow_release_if(true).with_hazards(is_reordered.then(|| hazard!(LabelsMoveLater { name }))))
}

/// The new form takes the name over. Clients say one name all the time; the server converts what they write.
fn swapped(change: &Redefinition<'_>) -> Planned {
    let &Redefinition { rule, found, there, new, ref made, ref shown } = change;
    refuse(change)?;
    let (other, is_hidden) = (own("other", &[&found.name, &there.name]), rule.can_hide_columns());
    let has_placeholder = needs_placeholder(change);
    let (coming, purpose) = match has_placeholder {
        true => (own("next", &[&found.name, &there.name]), "next"),
        false => (other.clone(), "follow"),
    };
    let beside = |form: &NewColumn, name: &str| NewColumn {
        name: name.to_owned(),
        invisible: is_hidden,
        not_null: false,
        default: None,
        on_update: None,
        check: None,
        position: Some(Position::After(there.name.clone())),
        ..form.clone()
    };
    let (keys, name) = (Keys::of(found, &there.name, &other)?, quote(&there.name));
    // Also rows that were updated while an interrupted step had dropped a trigger.
    let is_behind = |column| format!("NOT (CAST({} AS BINARY) <=> CAST({name} AS BINARY))", quote(column));
    let come = Shadow {
        new: beside(new, &coming),
        shown: format!("the new column for {shown}"),
        using: &name,
        only_where: is_behind(&coming),
        triggers: &triggers(change, purpose, &coming),
        keys: Keys::of(found, &there.name, &coming)?.twins(found),
        moving: new.on_update.is_some().then_some(&there.name),
    };
    let named = keys.named(rule, found);
    let go = Shadow {
        new: beside(&as_written(there), &other),
        only_where: is_behind(&other),
        triggers: &triggers(change, "follow", &other),
        shown: format!("the old column of {shown}"),
        keys: keys.clone(),
        ..come.clone()
    };
    let all_known = shadow::all_known(change, &there.name);
    let mut swap = swap(change, &come.new, &go.new);
    guard::protect::<Mysql>(&mut swap, &found.name, all_known.clone());
    if has_placeholder {
        guard::prepend(&mut swap, vec![is_placeholder(&found.name, &other)]);
        guard::protect_revert(&mut swap, is_placeholder(&found.name, &coming));
    }
    let compare = shadow_column::compare(shown, are_equal(change, &quote(&coming))).goes_through(found.rows);
    let (hold, free) =
        has_placeholder.then(|| (hold_name(change, &go), hold_name(change, &come).reversed())).unzip();
    let mut built = come.build(rule, found)?.sharing_its_pass();
    built.add.require([all_known]);
    second_key::await_decision(&mut built, &keys, shown);
    let mut steps = built.introduce(compare, &format!("{shown} as {}", new.data_type));
    // Nobody wrote the parts of a second that the server itself puts in.
    let is_set_by_server = new.on_update.is_some()
        || [&there.default, &new.default].into_iter().flatten().any(|default| types::is_now(default));
    let is_misfit = conversion::not_exactly(&there.data_type, &name).filter(|_| !is_set_by_server);
    let fits = is_misfit.map(|is_misfit| shadow_column::fits(found, &there.name, &there.data_type, &is_misfit));
    let came_back = |column| came_back(change, &quote(column), is_set_by_server);
    steps.push(came_back(&coming));
    steps.extend(hold.map(|draft| rule.with_room_for_versions(draft, &found.name)));
    match misfits::around_swap(found, there, &other).filter(|_| !is_set_by_server) {
        // A rollback that cannot go on must stop before it makes writes fail.
        Some([seal, open]) => steps.extend([seal, swap, came_back(&other), open]),
        None => steps.push(swap),
    }
    steps.extend(free);
    steps.push(came_back(&other));
    // The triggers do not keep new characters from the old column.
    let in_old_charset = change.in_old_charset();
    let holds_more = fits.is_some() && in_old_charset.is_none();
    let is_needed = conversion::is_needed(there, made);
    steps.iter_mut().for_each(|draft| draft.step.can_follow_release = !is_needed);
    steps.extend(is_needed.then(|| shadow_column::in_effect(shown)));
    let mut retired = go.build(rule, found)?.retire();
    let all_known = shadow::all_known(change, &other);
    guard::repeat_before_last::<Mysql>(&mut retired.drop, &all_known);
    guard::protect::<Mysql>(&mut retired.drop, &found.name, all_known);
    retired.release.extend(fits.clone());
    let last = retired.steps(named).chain(fits);
    // Otherwise applications notice the old column: it is visible, or limits their values.
    steps.extend(last.map(|draft| if is_hidden && holds_more { draft.housekeeping() } else { draft }));
    if is_hidden && holds_more && !is_needed && change.only_changes_type() {
        let (from, to) = (there.data_type.clone(), made.data_type.clone());
        let widening = Widening { column: shown.clone(), from, to, may_stay: change.may_stay() };
        steps.iter_mut().for_each(|draft| draft.widens = Some(widening.clone()));
    }
    let from = in_old_charset.as_ref().unwrap_or(&there.data_type);
    let wider = if holds_more {
        hazard!(WiderAfterSwap { column: shown, data_type: from })
    } else {
        hazard!(WiderAfterDrop { column: shown, data_type: from })
    };
    let mut drafts = on(found, steps);
    drafts.notices.extend(log_copy::fallback_notice(rule, found));
    Ok(drafts
        .instead_of(COPY.rewriting(found, found.rows))
        .with_hazards([wider].into_iter().chain(shadow::implicit_defaults(found)))
        .with_hazard(hazard!(BothTypes { column: shown, from, to: new.data_type }))
        .with_hazards((!is_hidden).then(|| hazard!(TwoFormsBreakInsert { table: found, column: shown })))
        .with_hazards(second_key::deadlocks(&keys, shown))
        .of_columns(&[&there.name]))
}

/// A consumer may be offline, or read another node. Only where a placeholder costs a rebuild must one be connected.
fn needs_placeholder(change: &Redefinition<'_>) -> bool {
    let server = change.rule.catalog.mysql;
    let is_cheap = allows_placeholder(change) && (swaps_placeholder_instantly(change) || !change.there.nullable);
    server.has_log_readers || (server.has_row_log && is_cheap)
}

/// MySQL rejects a statement that defines a column with a computed default and adds another one: error 1674.
fn allows_placeholder(Redefinition { rule, there, new, .. }: &Redefinition<'_>) -> bool {
    !rule.is_mysql() || [&as_written(there), new].iter().all(|form| types::is_stable(form.default.as_deref()))
}

/// MySQL moves no column instantly, and 8.0 is not trusted with a drop, renames and a new column in one statement.
fn swaps_placeholder_instantly(Redefinition { rule, new, .. }: &Redefinition<'_>) -> bool {
    !rule.is_mysql() || (rule.target.version >= 804 && new.position.is_none())
}

fn refuse(change: &Redefinition<'_>) -> Result<(), Refused> {
    let Redefinition { rule, found, there, new, made, shown } = change;
    shadow::check(change)?;
    if needs_placeholder(change) && !allows_placeholder(change) {
        return Err(refusal!(ColumnNeedsRebuild {
            table: found,
            cause: format!("computes the default of {}", there.name)
        }));
    }
    if let Some(key) = schema::foreign_keys_on(&found.table, &there.name).next() {
        return Err(refusal!(ForeignKeyNeedsType { key: key.name, column: shown, parent: key.target }));
    }
    if Relabelling::of(change).is_none() {
        conversion::check(found, there, &found.table, made)?;
    }
    if new.not_null {
        rule.refuse_copied_not_null(shown, &new.data_type)?;
    }
    if new.auto_increment { Err(refusal!(AutoIncrementCopies { column: shown })) } else { Ok(()) }
}

/// Both directions are the same text, and names stay where they are when the columns change places: the triggers are right before
/// that moment and after it. Before it, every value fits both. After it, the old form is only kept for a rollback, and gets NULL for a
/// value that it cannot hold.
fn triggers(
    Redefinition { rule, found, there, new, .. }: &Redefinition<'_>,
    purpose: &str,
    other: &str,
) -> sync::Triggers {
    let written = format!("NEW.{}", quote(&there.name));
    let kept =
        conversion::not_of(&there.data_type, &written).map(|is_new| format!("IF({is_new}, NULL, {written})"));
    let can_shift = sync::can_shift(rule.target.engine, &there.data_type, &new.data_type);
    let body = sync::assign(&format!("NEW.{}", quote(other)), &kept.unwrap_or(written), can_shift);
    let body = if can_shift { format!("BEGIN {body}; END") } else { body };
    sync::triggers(found, purpose, &there.name, &body, &body)
}

/// Asserts that both forms hold the same, as far as the two can be compared.
fn are_equal(Redefinition { found, there, new, .. }: &Redefinition<'_>, other: &str) -> Assertion {
    let (name, one) = (&there.name, quote(&there.name));
    if types::are_comparable(&there.data_type, &new.data_type) {
        let differs = unequal(there, new, other, &one);
        return found.no_row(format!("every row has the same value in both copies of {name}"), differs);
    }
    let differs = format!("({other} IS NULL) <> ({one} IS NULL)");
    found.no_row(format!("every row has a value in both copies of {name}, or in neither"), differs)
}

/// A rollback goes on only if both forms have the same: before they change places, and after that.
fn came_back(change: &Redefinition<'_>, other: &str, is_set_by_server: bool) -> Draft {
    let (Redefinition { found, there, new, .. }, own) = (change, quote(&change.there.name));
    let kinds = [&there.data_type, &new.data_type].map(|data_type| types::parts(data_type).0);
    // A float is rounded when it is kept, and not yet when a trigger sees it. An integer must come back exactly.
    let is_inexact = kinds.iter().any(|kind| ["float", "double", "json"].contains(kind) || kind.ends_with("blob"));
    let differs = match (is_inexact && !types::is_integer(&there.data_type)) || is_set_by_server {
        true => format!("({own} IS NULL) <> ({other} IS NULL)"),
        false => unequal(there, new, &own, other),
    };
    shadow_column::came_back(found, &there.name, &differs)
        .why("No-op; a rollback continues past this step only if both columns have every value.")
}

/// A condition that the two forms, `one` and `other` in any order, have different values.
fn unequal(there: &Column, new: &NewColumn, one: &str, other: &str) -> String {
    let members = types::same_members([&there.data_type, &new.data_type], one, other);
    format!("NOT ({})", members.unwrap_or_else(|| format!("{one} <=> {other}")))
}

/// The two columns change places in one statement.
fn swap(change: &Redefinition<'_>, coming: &NewColumn, going: &NewColumn) -> Draft {
    let Redefinition { rule, found, there, new, shown, .. } = change;
    let old = NewColumn { position: revert_clause::old(&found.table, there, new).position, ..change.old() };
    let has_placeholder = coming.name != going.name;
    let clauses = [(*new, coming, going), (&old, going, coming)].map(|(stays, from, leaves)| {
        let stays = NewColumn { name: old.name.clone(), ..stays.clone() }.changing(&from.name);
        let renames = format!("{}, {stays}", NewColumn { position: None, ..leaves.clone() }.changing(&old.name));
        match has_placeholder {
            true => {
                format!("DROP COLUMN {}, {renames}, {}", quote(&leaves.name), placeholder(change, from).adding())
            }
            false => renames,
        }
    });
    let is_catalog_only =
        !old.not_null && !new.not_null && (swaps_placeholder_instantly(change) || !has_placeholder);
    let algorithm = match (is_catalog_only, has_placeholder) {
        (true, true) => Algorithm::Instant,
        (true, false) => rule.catalog_only(),
        (false, _) => Algorithm::Inplace,
    };
    let back = if old.not_null && rule.copies_for_not_null(&old.data_type) { Algorithm::Copy } else { algorithm };
    let name = format!("swap the columns of {shown}");
    let mut draft = rule.altering(found, name, Phase::Contract, clauses, [algorithm, back]);
    let no_null =
        found.no_row(format!("every row has a value in {shown}"), format!("{} IS NULL", quote(&coming.name)));
    draft.require(new.not_null.then_some(no_null));
    (draft.step.restores_at_once, draft.step.needs_approval) = (is_catalog_only, false);
    let why = "Both columns are renamed atomically; the triggers keep the old column up to date for a rollback.";
    draft.goes_through(found.rows.filter(|_| !is_catalog_only)).why(why)
}

/// A column under the name of `column` that takes every value. A blob hardly counts towards the limit of a row's size.
fn placeholder(Redefinition { new, .. }: &Redefinition<'_>, column: &NewColumn) -> NewColumn {
    let is_long = ["char", "binary"].iter().any(|kind| types::parts(&new.data_type).0.ends_with(kind));
    let form = match is_long {
        true => NewColumn { data_type: "longblob".to_owned(), ..NewColumn::default() },
        false => NewColumn {
            not_null: false,
            default: None,
            on_update: None,
            check: None,
            position: None,
            ..(*new).clone()
        },
    };
    NewColumn {
        name: column.name.clone(),
        invisible: column.invisible,
        comment: Some(PLACEHOLDER.to_owned()),
        ..form
    }
}

/// The step that adds a placeholder with the name and the triggers of a shadow.
fn hold_name(change: &Redefinition<'_>, Shadow { new, shown, triggers, .. }: &Shadow<'_>) -> Draft {
    let Redefinition { rule, found, .. } = change;
    let add = [vec![rule.add_column(found, &placeholder(change, new))], triggers.create.clone()].concat();
    let drop = [triggers.drop.clone(), vec![rule.drop_column(found, &new.name)]].concat();
    found
        .ddl(format!("add a temporary column, needed to swap {shown}"), Phase::Contract, add, drop)
        .adding(format!("the placeholder for {shown}"))
        .why("With a third column, readers of the binary log can follow the swap.")
        .restored_at_once()
        .unmerged()
}

/// A guard. A swap that ran twice in one direction would drop a real column, and give its name to the placeholder.
fn is_placeholder(table: &str, column: &str) -> String {
    let rows = format!(
        "FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {} AND COLUMN_NAME = {} AND COLUMN_COMMENT <> {PLACEHOLDER}",
        literal(table),
        literal(column)
    );
    let problem = literal(&format!("{table}.{column} is no placeholder, and the swap would drop its values"));
    Query {
        problem: &problem,
        remedy: "'run the opposite swap by hand; lockstep change show -v has it'",
        rows: &rows,
    }
    .to_string()
}
