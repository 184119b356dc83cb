//! A column gets another type by way of a second column, which takes the name over. Several columns of a table share one backfill, one
//! comparison and one swap.

use crate::draft::{Draft, Role, Swap, Widening, assertion, step};
use crate::fold::postgres as fold;
use crate::fold::postgres::index::columns_of;
use crate::fold::postgres::lookup::{is_key, with_descendants};
use crate::fold::postgres::references::with_column;
use crate::name::{joined, quote};
use crate::rules::postgres::column::conversion::{self, family, is_citext};
use crate::rules::postgres::column::misfits::{self, Search};
use crate::rules::postgres::column::own_indexes::{Columns, OwnIndexes};
use crate::rules::postgres::column::replacement::{
    Replacement, accepting_misfits, await_decision, move_default, retire,
};
use crate::rules::postgres::column::shadow::{self, Carried, Flow, Misfit, Shadow};
use crate::rules::postgres::column::{key_swap, move_sequence, not_null};
use crate::rules::postgres::dependents;
use crate::rules::postgres::dialect::{NOTED_REACH, Postgres, RuleContext, SHARE, TableInfo};
use crate::rules::postgres::index::build;
use crate::rules::postgres::sync::{self, Trigger};
use crate::rules::postgres::volatility::can_be_on_both;
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::guard;
use crate::rules::strategy::shadow_column::{
    self, Retirement, ShadowColumn, came_back_name, checks_together, fits_name,
};
use crate::wording::{Hazard, Refused, hazard};
use lockstep_core::schema::Column;
use lockstep_core::step::{Assertion, ClientRequirement, Phase};

pub(super) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, changes: &[Replacement<'_>]) -> Planned {
    let carried =
        shadow::both_of_all(rule, found, &Vec::from_iter(changes.iter().map(|change| &*change.there.name)))?;
    let columns = Vec::from_iter(
        changes.iter().zip(carried).map(|(change, carried)| Swapped::of(rule, found, *change, carried)),
    );

    let mut steps = introduction(found, &columns)?;
    steps.extend(columns.iter().filter_map(Swapped::restriction));
    let forms = Vec::from_iter(columns.iter().map(|column| [column.change.there, &column.new]));
    steps.extend(key_swap::steps(rule, found, &forms, swap_of_all(found, &columns)));
    steps.extend(after_swap(found, &columns)?);

    // A release works with a wider type as with the narrow one. Any other type it may need from its first request.
    let only_widens = columns.iter().all(Swapped::only_widens);
    if let [Swapped { change: Replacement { there, wanted, keeps_default: true, .. }, shown, .. }] = &columns[..]
        && only_widens
    {
        let (from, to, may_stay) =
            (there.data_type.clone(), wanted.data_type.clone(), rule.may_stay_wider(found, there));
        let widening = Widening { column: shown.clone(), from, to, may_stay };
        steps.iter_mut().for_each(|draft| draft.widens = Some(widening.clone()));
    }
    let hazards = Vec::from_iter(columns.iter().flat_map(Swapped::hazards));
    for Replacement { there, wanted, .. } in changes {
        fold::alter_column::edit(rule.catalog, &found.name, NOTED_REACH, &there.name, |own| {
            own.default.clone_from(&wanted.default)
        });
    }
    let names = Vec::from_iter(changes.iter().map(|change| &*change.there.name));
    Ok(on(found, steps).can_follow_release_if(only_widens).with_hazards(hazards).of_columns(&names))
}

/// The steps that build the new columns, and compare them with the old ones.
fn introduction(found: &TableInfo, columns: &[Swapped<'_>]) -> Result<Vec<Draft>, Refused> {
    let mut built: Vec<ShadowColumn> = columns.iter().map(Swapped::new_column).collect::<Result<_, _>>()?;
    let what = format!("the new column for {}", shown(columns));
    let pairs = joined(columns, ", and in ", |column| format!("{} and {}", column.new.name, column.after.name));
    let differs = joined(columns, " OR ", Swapped::differs);
    let compare =
        shadow_column::compare(&what, found.no_row(format!("every row has the same value in {pairs}"), differs));
    Ok(match columns {
        [column] if column.search().is_some() => accepting_misfits(built.remove(0), compare, &what),
        _ => ShadowColumn::introduce_all(built, compare, &what),
    })
}

/// All names move in one transaction.
fn swap_of_all(found: &TableInfo, columns: &[Swapped<'_>]) -> Draft {
    let name = format!("swap the columns of {}", shown(columns));
    let why =
        "The columns are renamed in the catalog only; the trigger keeps the old column up to date for a rollback.";
    let mut swap = found.ddl(name, Phase::Contract, Vec::new(), Vec::new()).swaps(Swap::Names).why(why);
    columns.iter().for_each(|column| column.add_to_swap(&mut swap));
    if let Some(reload) = dependents::reload_functions(columns[0].rule, found) {
        swap.append(reload.clone(), reload);
    }
    swap
}

/// The steps that let the new columns take all their values, and then take the old ones away.
fn after_swap(found: &TableInfo, columns: &[Swapped<'_>]) -> Result<Vec<Draft>, Refused> {
    let why = "No-op; a rollback continues past this step only if the old column has every value.";
    let mut steps = Vec::from_iter(
        checks_together(columns.iter().map(Swapped::came_back), came_back_name(&shown(columns)))
            .map(|step| step.why(why)),
    );
    let mut retired: Vec<Retirement> = columns.iter().map(Swapped::old_column).collect::<Result<_, _>>()?;
    for (column, old) in columns.iter().zip(&mut retired).filter(|(column, _)| column.holds_more) {
        // A foreign key can point at the old column only while that has every value.
        steps.extend(old.detach.drain(..column.kept.pointing.len()).map(Draft::restored_at_once));
        // Clients need not wait for the rest, which takes longer to restore.
        steps.extend(old.release.drain(..).map(Draft::restored_at_once));
    }
    let wider = || columns.iter().filter(|column| column.holds_more);
    for column in wider() {
        steps.push(column.leniency());
        steps.extend(final_default(found, [&column.wanted, column.change.wanted]));
    }
    steps.extend(checks_together(wider().map(Swapped::fits), fits_name(&shown(columns))));
    steps.extend(columns.iter().filter(|column| !column.only_widens()).map(|column| {
        shadow_column::in_effect(&column.shown)
            .why("No-op; a release that needs the new type may start after this step.")
    }));

    let names =
        columns.iter().filter_map(|column| shadow::renamed(column.rule, found, &column.carried, &column.kept));
    let last = names.chain(checks_together(columns.iter().map(Swapped::fits), fits_name(&shown(columns))));
    steps.extend(Retirement::steps_of_all(retired).chain(last).map(Draft::housekeeping));
    Ok(steps)
}

fn shown(columns: &[Swapped<'_>]) -> String {
    joined(columns, ", ", |column| column.shown.clone())
}

/// A column in use, and its forms before and after the swap.
struct Swapped<'a> {
    rule: &'a RuleContext<'a>,
    found: &'a TableInfo,
    change: Replacement<'a>,
    shown: String,
    /// True when the old type lacks some values of the new one.
    holds_more: bool,
    /// The column as it is to be at the swap.
    wanted: Column,
    /// The second column before the swap, and after it.
    new: Column,
    after: Column,
    /// The first column after the swap.
    old: Column,
    /// What `new` gets under names of our own, and what `old` keeps.
    carried: Carried,
    kept: Carried,
}

impl<'a> Swapped<'a> {
    fn of(
        rule: &'a RuleContext<'a>,
        found: &'a TableInfo,
        change: Replacement<'a>,
        [carried, kept]: [Carried; 2],
    ) -> Self {
        let there = change.there;
        let holds_more = !conversion::keeps_every_value(rule.catalog, &change.wanted.data_type, &there.data_type);
        let wanted = if holds_more { with_interim_default(change) } else { change.wanted.clone() };
        let [coming, going] = shadow::FORMS.map(|form| found.name.own(form, &there.name));
        // A volatile default stands on one of the two only.
        let is_stable = can_be_on_both(wanted.default.as_deref());
        let shared = |column: &Column| column.default.clone().filter(|_| is_stable);
        let after = Column { default: shared(&wanted), options: Vec::new(), ..wanted.clone() };
        let new = Column { name: coming, nullable: true, ..after.clone() };
        let old = Column { name: going, default: shared(there), ..there.clone() };
        let shown = found.display_name(&there.name);
        Self { rule, found, change, shown, holds_more, wanted, new, after, old, carried, kept }
    }

    fn name(&self) -> &'a str {
        &self.change.there.name
    }

    fn own_indexes(&self) -> OwnIndexes<'a, 'a> {
        OwnIndexes { rule: self.rule, found: self.found, column: self.name() }
    }

    fn only_widens(&self) -> bool {
        let Replacement { there, wanted, ways, .. } = self.change;
        ways.again.is_some() && conversion::widens_within_family(&there.data_type, &wanted.data_type)
    }

    /// The new value, in the new type, over the old column before the swap.
    fn converted(&self) -> String {
        format!("({})::{}", self.change.ways.using, self.new.data_type)
    }

    fn back_from_new(&self) -> String {
        with_column(&self.change.ways.back, self.name(), &self.new.name)
    }

    fn forth_from_old(&self) -> String {
        with_column(&self.change.ways.using, self.name(), &self.old.name)
    }

    fn trigger_before_swap(&self, misfit: Misfit) -> Trigger {
        let ways = [&*self.change.ways.using, &self.back_from_new()];
        shadow::trigger(self.found, [self.change.there, &self.new], ways, self.name(), Flow::Forward(misfit))
    }

    fn trigger_after_swap(&self, misfit: Misfit) -> Trigger {
        let ways = [&*self.forth_from_old(), &self.change.ways.back];
        shadow::trigger(self.found, [&self.old, &self.after], ways, self.name(), Flow::Back(misfit))
    }

    /// What becomes of a value that the new type lacks, while the old release runs.
    fn first_misfit(&self) -> Misfit {
        match self.change.ways.again {
            None => Misfit::BecomesNull,
            Some(_) => Misfit::of_new(self.change.there, &self.new),
        }
    }

    fn first_trigger(&self) -> Trigger {
        self.trigger_before_swap(self.first_misfit())
    }

    fn last_trigger(&self) -> Trigger {
        self.trigger_after_swap(if self.holds_more { Misfit::BecomesNull } else { Misfit::Fails })
    }

    /// No client writes the new column, so each NULL in it beside a value is suspect.
    fn search(&self) -> Option<Search> {
        matches!(self.first_misfit(), Misfit::BecomesNull).then(|| {
            let is_suspect = format!("pg_catalog.num_nonnulls({}) = 1", quote(self.name()));
            let columns = [self.change.there, &self.new];
            Search::new(self.found, columns, &self.first_trigger(), &self.change.ways.using, &is_suspect)
        })
    }

    fn equality_check(&self) -> [String; 2] {
        shadow::equality_check(self.found, self.name(), &self.new.name, &self.converted())
    }

    /// The steps that build the new column.
    fn new_column(&self) -> Result<ShadowColumn, Refused> {
        let Self { rule, found, change: Replacement { there, ways, .. }, ref new, ref carried, .. } = *self;
        let (name, what) = (self.name(), format!("the new column for {}", self.shown));
        let column =
            Shadow { original: name, there, new, using: &ways.using, trigger: &self.first_trigger(), carried };
        let mut built = shadow::build(rule, found, &what, column)?.sharing_its_pass();
        built.attach.splice(0..0, self.own_indexes().build(Columns { indexed: name, other: &new.name }, &what));

        let (from, to) = (&there.data_type, &new.data_type);
        let merging = if is_citext(to) && !is_citext(from) { distinct_as(found, name, to) } else { Vec::new() };
        // In another kind of type, a key or a check may reject other values: integers divide in another way than decimals.
        let is_compared = family(from) != family(to) && dependents::comparing(&found.table, name).is_some();
        for draft in
            built.not_null.iter_mut().chain(&mut built.attach).filter(|_| is_compared || !merging.is_empty())
        {
            draft.step.requires = ClientRequirement::Understands;
        }
        built.add.require(merging);
        await_decision(found, self.change, &mut built);
        match self.search() {
            Some(search) => built.add.extend(&search.create, &search.drop),
            None => built.add.extend(&self.equality_check()[..1], &[]),
        }
        Ok(built)
    }

    /// A condition that the two columns differ before the swap.
    fn differs(&self) -> String {
        let (old_type, differs) = (&self.old.data_type, sync::differs(&quote(&self.new.name), &self.converted()));
        if !conversion::moves_zone(old_type, &self.new.data_type) {
            return differs;
        }
        // Where clocks are put forward, an hour has no moment of its own.
        format!(
            "{differs} OR {}",
            sync::differs(&quote(self.name()), &format!("({})::{old_type}", self.back_from_new()))
        )
    }

    /// The step from which on a value that the new type lacks is rejected, unless it always was.
    fn restriction(&self) -> Option<Draft> {
        self.search()?;
        let seal = misfits::seal(self.found, &self.trigger_before_swap(Misfit::Fails));
        let name = format!("restrict {} to {}", self.shown, self.new.data_type);
        let strict = step(name, Phase::Contract, seal, self.first_trigger().replace()).holds(self.found, SHARE);
        Some(
            strict
                .role(Role::Restricting)
                .why("From this step on, writes of other values fail, so that the swap loses no value."),
        )
    }

    /// Both names move, and the trigger with them.
    fn add_to_swap(&self, swap: &mut Draft) {
        let Self { rule, found, change: Replacement { there, .. }, .. } = *self;
        let (name, coming, going, table) = (self.name(), &*self.new.name, &*self.old.name, &found.name);
        let new = &Column { name: coming.to_owned(), ..self.wanted.clone() };
        let is_volatile = !can_be_on_both(new.default.as_deref());
        let mut forward = move_default(found, [there, new], is_volatile);
        forward.extend([table.rename_column(name, going), table.rename_column(coming, name)]);
        forward.extend(self.trigger_after_swap(Misfit::Fails).replace());
        let mut revert = vec![table.rename_column(name, coming), table.rename_column(going, name)];
        revert.extend(move_default(found, [new, there], is_volatile));
        revert.extend(self.trigger_before_swap(Misfit::Fails).replace());
        swap.extend(&forward, &revert);
        // Rights may have been granted while the change waited.
        swap.append(shadow::copy_of_grants(found, going, name), shadow::copy_of_grants(found, coming, name));

        let own_indexes = self.own_indexes();
        guard::protect::<Postgres>(swap, table, own_indexes.all_known(Some(coming)));
        own_indexes.exchange(
            swap,
            Columns { indexed: going, other: name },
            Columns { indexed: coming, other: name },
        );
        let search = self.search();
        if let Some(search) = &search {
            swap.require([search.check.clone()]);
            swap.extend(&search.drop, &search.create);
            swap.step.needs_approval = false;
        }
        if rule.target.version >= fold::not_null::SINCE && !there.nullable {
            swap.append(
                not_null::exchange_names(found, [name, going]),
                not_null::exchange_names(found, [name, coming]),
            );
        }
        if search.is_none() {
            let [add_check, drop_check] = self.equality_check();
            swap.append(drop_check, add_check);
        }
        // A job may have created partitions in the meantime.
        swap.require(dependents::partitions_are_plain(found, name));
        shadow::hand_over(found, [&self.carried, &self.kept], swap);
    }

    fn came_back(&self) -> Draft {
        let value = format!("({})::{}", self.forth_from_old(), self.new.data_type);
        shadow_column::came_back(self.found, self.name(), &sync::differs(&quote(self.name()), &value))
    }

    fn fits(&self) -> Draft {
        let ways = self.change.ways;
        let again = ways.again.as_ref().map(|again| format!("({again})::{}", self.new.data_type));
        shadow::fits(self.found, self.name(), &ways.back, &self.old.data_type, again.as_deref())
    }

    /// The step from which on the column takes the values that the old type lacks.
    fn leniency(&self) -> Draft {
        // A rollback compares the columns after this step's revert, and must miss no open transaction.
        let seal = misfits::seal(self.found, &self.trigger_after_swap(Misfit::Fails));
        let name = format!("allow wider values in {}", self.shown);
        let mut lenient = step(name, Phase::Contract, self.last_trigger().replace(), seal)
            .why("The old column is kept only for a rollback, and gets NULL for a value that it cannot hold.");
        lenient.add_targets(&with_descendants(self.rule.catalog, &self.found.name.key()));
        lenient.restored_at_once()
    }

    /// The steps that take the old column away.
    fn old_column(&self) -> Result<Retirement, Refused> {
        let column = Shadow {
            original: self.name(),
            there: &self.after,
            new: &self.old,
            using: &self.change.ways.back,
            trigger: &self.last_trigger(),
            carried: &self.kept,
        };
        retire(self.rule, self.found, &format!("the old column of {}", self.shown), column)
    }

    fn hazards(&self) -> Vec<Hazard> {
        let (column, from, to) = (&self.shown, &self.old.data_type, &self.new.data_type);
        let mut hazards =
            Vec::from_iter(self.holds_more.then(|| hazard!(WiderAfterSwap { column, data_type: from })));
        hazards.extend((from == "json" && to == "jsonb").then(|| hazard!(JsonbNormalizes { column })));
        hazards.extend(move_sequence::hazard(self.found, self.change.there, to));
        let moment = match self.only_widens() {
            true => hazard!(WidensLater { column, from, to }),
            false => hazard!(TypeChangesAtSwap { column, from, to }),
        };
        let subscribers = dependents::subscribers(self.found, &[&self.new.name, &self.old.name]);
        hazards.extend([hazard!(PreparedResultType { column }), moment, subscribers]);
        hazards
    }
}

/// The wider column at the swap. The old column must still take every value then, so a default that the statement sets comes later.
fn with_interim_default(Replacement { there, wanted, ways, keeps_default }: Replacement<'_>) -> Column {
    // No cast stands for a directive's conversion.
    let is_castable = ways.again.is_some() || there.default.is_none();
    if keeps_default || wanted.default.is_none() || !is_castable {
        return wanted.clone();
    }
    let default = there.default.as_ref().map(|default| format!("({default})::{}", wanted.data_type));
    Column { default, ..wanted.clone() }
}

/// Replaces the default of [`with_interim_default`].
fn final_default(found: &TableInfo, [interim, wanted]: [&Column; 2]) -> Option<Draft> {
    let set = |column: &Column| match &column.default {
        Some(default) => vec![found.name.set_default(&column.name, default)],
        None => vec![found.name.drop_default(&column.name)],
    };
    let name = format!("set the default of {}", found.display_name(&wanted.name));
    let step = found.ddl(name, Phase::Contract, set(wanted), set(interim)).restored_at_once();
    (interim.default != wanted.default)
        .then(|| step.why("The old column no longer has to hold the default value."))
}

/// Asserts, for each unique key on the column, that distinct values stay distinct in the new type.
fn distinct_as(found: &TableInfo, column: &str, to: &str) -> Vec<Assertion> {
    let keys = found.table.constraints.iter().filter(|(_, constraint)| is_key(constraint));
    let indexes = found.table.indexes.iter().filter(|(_, index)| index.unique);
    let of_index = indexes.map(|(name, index)| (name, columns_of(index, &found.table)));
    let keys = keys.map(|(name, constraint)| (name, constraint.columns.clone())).chain(of_index);
    let distinct = |(name, parts): (&String, Vec<String>)| {
        let value = |part: &String| if part == column { format!("{}::{to}", quote(part)) } else { quote(part) };
        let query = build::duplicates_of(&found.name, &Vec::from_iter(parts.iter().map(value)), None, true);
        assertion(format!("no two rows are duplicates in {name} as {to}"), query)
    };
    keys.filter(|(_, parts)| parts.iter().any(|part| part == column)).map(distinct).collect()
}
