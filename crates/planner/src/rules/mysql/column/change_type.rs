//! A column in a form that the server would copy the table for: a second column, kept in step, that takes the name over.
//!
//! Debezium applies the clauses of an `ALTER` one after the other, and loses a column when two exchange their names. So where the binary log
//! may have readers, the new column starts under a third name. A placeholder keeps whichever name is free, because triggers write to both.

use crate::draft::{Draft, Widening, add_missing, switch};
use crate::fold::mysql::schema;
use crate::name::{joined, own};
use crate::rules::mysql::column::redefinition::Redefinition;
use crate::rules::mysql::column::shadow::{self, Keys, Shadow};
use crate::rules::mysql::column::{as_written, conversion, misfits, second_key, types};
use crate::rules::mysql::dialect::Mysql;
use crate::rules::mysql::lock::{Algorithm, COPY};
use crate::rules::mysql::table::log_copy;
use crate::rules::mysql::{revert_clause, sync};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::guard;
use crate::rules::strategy::shadow_column::{self, Retirement, ShadowColumn};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::Phase;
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
    let mut drafts = swapped(std::slice::from_ref(change))?;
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

/// The new forms take the names over. Clients say one name all the time; the server converts what they write. The columns are of one
/// table, and share one backfill, one comparison and one swap.
pub(crate) fn swapped(changes: &[Redefinition<'_>]) -> Planned {
    let Redefinition { rule, found, .. } = changes[0];
    changes.iter().try_for_each(refuse)?;
    let columns = Swapped::all(changes)?;

    let mut steps = introduction(&columns)?;
    steps.extend(around_swap(&columns));
    let is_needed = changes.iter().any(|change| conversion::is_needed(change.there, &change.made));
    steps.iter_mut().for_each(|draft| draft.step.can_follow_release = !is_needed);
    steps.extend(is_needed.then(|| shadow_column::in_effect(&shown(&columns))));
    // Otherwise applications notice an old column: it is visible, or limits their values.
    let is_unnoticed = rule.can_hide_columns() && columns.iter().all(Swapped::holds_more);
    steps.extend(retirement(&columns)?.map(|draft| if is_unnoticed { draft.housekeeping() } else { draft }));

    if let [change @ Redefinition { there, made, shown, .. }] = changes
        && is_unnoticed
        && !is_needed
        && change.only_changes_type()
    {
        let (from, to) = (there.data_type.clone(), made.data_type.clone());
        let widening = Widening { column: shown.clone(), from, to, may_stay: change.may_stay() };
        steps.iter_mut().for_each(|draft| draft.widens = Some(widening.clone()));
    }
    let mut drafts = on(found, steps);
    drafts.notices.extend(log_copy::fallback_notice(rule, found));
    columns.iter().for_each(|column| add_missing(&mut drafts.hazards, column.hazards()));
    let names = Vec::from_iter(changes.iter().map(|change| &*change.there.name));
    Ok(drafts.instead_of(COPY.rewriting(found, found.rows)).of_columns(&names))
}

fn shown(columns: &[Swapped<'_>]) -> String {
    joined(columns, ", ", |column| column.change.shown.clone())
}

/// The steps that build the new columns, and compare them with the old ones.
fn introduction(columns: &[Swapped<'_>]) -> Result<Vec<Draft>, Refused> {
    let found = columns[0].change.found;
    let mut built = Vec::new();
    for column in columns {
        let Redefinition { rule, there, shown, .. } = column.change;
        let mut own = column.new_form(&column.triggers_of_new()).build(rule, found)?.sharing_its_pass();
        own.add.require([shadow::all_known(column.change, &there.name)]);
        second_key::await_decision(&mut own, &column.old_keys, shown);
        built.push(own);
    }
    let (claims, conditions): (Vec<_>, Vec<_>) =
        columns.iter().map(|one| equality(one.change, &quote(&one.coming))).unzip();
    let are_equal = found.no_row(format!("every row has {}", claims.join(", and ")), conditions.join(" OR "));
    let compare = shadow_column::compare(&shown(columns), are_equal).goes_through(found.rows);
    let what =
        joined(columns, ", ", |column| format!("{} as {}", column.change.shown, column.change.new.data_type));
    Ok(ShadowColumn::introduce_all(built, compare, &what))
}

/// The swap, with the steps that let a rollback prove that it loses nothing.
fn around_swap(columns: &[Swapped<'_>]) -> Vec<Draft> {
    let Redefinition { rule, found, .. } = columns[0].change;
    let comparison = |name_of: for<'c> fn(&'c Swapped<'_>) -> &'c String| {
        let each = columns
            .iter()
            .map(|column| came_back(column.change, &quote(name_of(column)), column.is_set_by_server()));
        shadow_column::checks_together(each, shadow_column::came_back_name(&shown(columns)))
    };
    let with_placeholder = || columns.iter().filter(|column| column.has_placeholder());
    let holds =
        with_placeholder().map(|column| hold_name(column.change, &column.old_form(&column.triggers_of_old())));
    let frees = with_placeholder()
        .map(|column| hold_name(column.change, &column.new_form(&column.triggers_of_new())).reversed());
    let checked = columns.iter().filter(|column| !column.is_set_by_server());
    let seals = checked.filter_map(|column| misfits::around_swap(found, column.change.there, &column.other));
    let (seals, openings): (Vec<_>, Vec<_>) = seals.map(|[seal, open]| (seal, open)).unzip();

    let mut steps = Vec::from_iter(comparison(|column| &column.coming));
    steps.extend(holds.map(|draft| rule.with_room_for_versions(draft, &found.name)));
    steps.extend(seals.into_iter().chain([swap(columns)]));
    // A rollback that cannot go on must stop before it makes writes fail.
    steps.extend(comparison(|column| &column.other).filter(|_| !openings.is_empty()));
    steps.extend(openings.into_iter().chain(frees).chain(comparison(|column| &column.other)));
    steps
}

/// The steps that take the old columns away.
fn retirement(columns: &[Swapped<'_>]) -> Result<impl Iterator<Item = Draft>, Refused> {
    let Redefinition { rule, found, .. } = columns[0].change;
    let (mut retired, mut keys) = (Vec::new(), Keys::default());
    for column in columns {
        let mut own = column.old_form(&column.triggers_of_old()).build(rule, found)?.retire();
        let all_known = shadow::all_known(column.change, &column.other);
        guard::repeat_before_last::<Mysql>(&mut own.drop, &all_known);
        guard::protect::<Mysql>(&mut own.drop, &found.name, all_known);
        retired.push(own);
        keys.extend(column.old_keys.clone());
    }
    let fits = shadow_column::checks_together(
        columns.iter().filter_map(Swapped::fits),
        shadow_column::fits_name(&shown(columns)),
    );
    retired[0].release.extend(fits.clone());
    Ok(Retirement::steps_of_all(retired).chain(keys.named(rule, found)).chain(fits))
}

/// A column in use, and the names of its second form.
struct Swapped<'a> {
    change: &'a Redefinition<'a>,
    /// The column's own name, quoted.
    quoted: String,
    /// That of the new form before the swap, and that of the old form after it.
    coming: String,
    other: String,
    /// Those that the two forms have under these names. A key on several columns belongs to the first.
    new_keys: Keys,
    old_keys: Keys,
}

impl<'a> Swapped<'a> {
    fn all(changes: &'a [Redefinition<'a>]) -> Result<Vec<Self>, Refused> {
        let (mut all, mut taken) = (Vec::new(), Keys::default());
        for change @ Redefinition { found, there, .. } in changes {
            let name = |purpose| own(purpose, &[&found.name, &there.name]);
            let (coming, other) = (name(if needs_placeholder(change) { "next" } else { "other" }), name("other"));
            let keys = Keys::of(found, &there.name, &there.name)?.without(&taken);
            taken.extend(keys.clone());
            all.push(Self {
                change,
                quoted: quote(&there.name),
                coming,
                other,
                new_keys: keys.twins(found),
                old_keys: keys,
            });
        }
        let names = Vec::from_iter(
            all.iter().map(|one| [&one.change.there.name, &one.coming, &one.other].map(String::clone)),
        );
        for column in &mut all {
            for [name, coming, other] in &names {
                column.new_keys = std::mem::take(&mut column.new_keys).with_column(name, coming);
                column.old_keys = std::mem::take(&mut column.old_keys).with_column(name, other);
            }
        }
        Ok(all)
    }

    fn has_placeholder(&self) -> bool {
        self.coming != self.other
    }

    /// Nobody wrote the parts of a second that the server itself puts in.
    fn is_set_by_server(&self) -> bool {
        let Redefinition { there, new, .. } = self.change;
        new.on_update.is_some()
            || [&there.default, &new.default].into_iter().flatten().any(|default| types::is_now(default))
    }

    /// The triggers do not keep new characters from the old column.
    fn holds_more(&self) -> bool {
        self.fits().is_some() && self.change.in_old_charset().is_none()
    }

    fn fits(&self) -> Option<Draft> {
        let Redefinition { found, there, .. } = self.change;
        let is_misfit =
            conversion::not_exactly(&there.data_type, &self.quoted).filter(|_| !self.is_set_by_server())?;
        Some(shadow_column::fits(found, &there.name, &there.data_type, &is_misfit))
    }

    fn triggers_of_new(&self) -> sync::Triggers {
        triggers(self.change, if self.has_placeholder() { "next" } else { "follow" }, &self.coming)
    }

    fn triggers_of_old(&self) -> sync::Triggers {
        triggers(self.change, "follow", &self.other)
    }

    /// A definition under another name, right behind the column.
    fn beside(&self, form: &NewColumn, name: &str) -> NewColumn {
        NewColumn {
            name: name.to_owned(),
            invisible: self.change.rule.can_hide_columns(),
            not_null: false,
            default: None,
            on_update: None,
            check: None,
            position: Some(Position::After(self.change.there.name.clone())),
            ..form.clone()
        }
    }

    fn new_column(&self) -> NewColumn {
        self.beside(self.change.new, &self.coming)
    }

    fn old_column(&self) -> NewColumn {
        self.beside(&as_written(self.change.there), &self.other)
    }

    fn new_form<'s>(&'s self, triggers: &'s sync::Triggers) -> Shadow<'s> {
        self.form(self.new_column(), format!("the new column for {}", self.change.shown), triggers, &self.new_keys)
    }

    fn old_form<'s>(&'s self, triggers: &'s sync::Triggers) -> Shadow<'s> {
        self.form(self.old_column(), format!("the old column of {}", self.change.shown), triggers, &self.old_keys)
    }

    fn form<'s>(&'s self, new: NewColumn, shown: String, triggers: &'s sync::Triggers, keys: &Keys) -> Shadow<'s> {
        // Also rows that were updated while an interrupted step had dropped a trigger.
        let only_where = format!("NOT (CAST({} AS BINARY) <=> CAST({} AS BINARY))", quote(&new.name), self.quoted);
        let moving = self.change.new.on_update.is_some().then_some(&*self.change.there.name);
        Shadow { new, shown, using: &self.quoted, only_where, triggers, keys: keys.clone(), moving }
    }

    /// The clauses by which the two forms change places, and change back.
    fn swapping(&self) -> [String; 2] {
        let Redefinition { found, there, new, .. } = self.change;
        let old =
            NewColumn { position: revert_clause::old(&found.table, there, new).position, ..self.change.old() };
        let (coming, going) = (&self.new_column(), &self.old_column());
        [(*new, coming, going), (&old, going, coming)].map(|(stays, from, leaves)| {
            let stays = NewColumn { name: old.name.clone(), ..stays.clone() }.changing(&from.name);
            let renames =
                format!("{}, {stays}", NewColumn { position: None, ..leaves.clone() }.changing(&old.name));
            match self.has_placeholder() {
                true => format!(
                    "DROP COLUMN {}, {renames}, {}",
                    quote(&leaves.name),
                    placeholder(self.change, from).adding()
                ),
                false => renames,
            }
        })
    }

    fn swaps_in_catalog(&self) -> bool {
        let Redefinition { there, new, .. } = self.change;
        there.nullable && !new.not_null && (swaps_placeholder_instantly(self.change) || !self.has_placeholder())
    }

    fn hazards(&self) -> Vec<Hazard> {
        let Redefinition { rule, found, there, new, shown: column, .. } = self.change;
        let from = &self.change.in_old_charset().unwrap_or_else(|| there.data_type.clone());
        let mut hazards = vec![match self.holds_more() {
            true => hazard!(WiderAfterSwap { column, data_type: from }),
            false => hazard!(WiderAfterDrop { column, data_type: from }),
        }];
        hazards.extend(shadow::implicit_defaults(found));
        hazards.push(hazard!(BothTypes { column, from, to: new.data_type }));
        hazards.extend((!rule.can_hide_columns()).then(|| hazard!(TwoFormsBreakInsert { table: found, column })));
        hazards.extend(second_key::deadlocks(&self.old_keys, column));
        hazards
    }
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

/// What every row must have in both forms, as far as the two can be compared, and a condition that a row does not.
fn equality(Redefinition { there, new, .. }: &Redefinition<'_>, other: &str) -> (String, String) {
    let (name, one) = (&there.name, quote(&there.name));
    match types::are_comparable(&there.data_type, &new.data_type) {
        true => (format!("the same value in both copies of {name}"), unequal(there, new, other, &one)),
        false => (
            format!("a value in both copies of {name}, or in neither"),
            format!("({other} IS NULL) <> ({one} IS NULL)"),
        ),
    }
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

/// All columns change places in one statement.
fn swap(columns: &[Swapped<'_>]) -> Draft {
    let Redefinition { rule, found, .. } = columns[0].change;
    let clauses = [0, 1].map(|way| joined(columns, ", ", |column| column.swapping()[way].clone()));
    let is_catalog_only = columns.iter().all(Swapped::swaps_in_catalog);
    let algorithm = match (is_catalog_only, columns.iter().any(Swapped::has_placeholder)) {
        (true, true) => Algorithm::Instant,
        (true, false) => rule.catalog_only(),
        (false, _) => Algorithm::Inplace,
    };
    let mut olds = columns.iter().map(|column| column.change.there);
    let back = if olds.any(|old| !old.nullable && rule.copies_for_not_null(&old.data_type)) {
        Algorithm::Copy
    } else {
        algorithm
    };
    let name = format!("swap the columns of {}", shown(columns));
    let mut swap = rule.altering(found, name, Phase::Contract, clauses, [algorithm, back]);
    (swap.step.restores_at_once, swap.step.needs_approval) = (is_catalog_only, false);

    for column @ Swapped { change, coming, other, .. } in columns {
        let no_null = found
            .no_row(format!("every row has a value in {}", change.shown), format!("{} IS NULL", quote(coming)));
        swap.require(change.new.not_null.then_some(no_null));
        guard::protect::<Mysql>(&mut swap, &found.name, shadow::all_known(change, &change.there.name));
        if column.has_placeholder() {
            guard::prepend(&mut swap, vec![is_placeholder(&found.name, other)]);
            guard::protect_revert(&mut swap, is_placeholder(&found.name, coming));
        }
    }
    let why = "Both columns are renamed atomically; the triggers keep the old column up to date for a rollback.";
    swap.goes_through(found.rows.filter(|_| !is_catalog_only)).why(why)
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
