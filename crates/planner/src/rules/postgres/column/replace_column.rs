//! A column gets another type by way of a second column, which a trigger keeps in sync. The second one takes the name over, or has
//! a name of its own; then both work until every client uses the new one.

use crate::draft::{Draft, Drafts, Role, Swap, Widening, add_missing, assertion, step};
use crate::fold::postgres as fold;
use crate::fold::postgres::index::columns_of;
use crate::fold::postgres::lookup::{is_key, with_descendants};
use crate::fold::postgres::references::with_column;
use crate::name::quote;
use crate::rules::postgres::column::conversion::Kind::{Number, Time};
use crate::rules::postgres::column::conversion::{self, family, is_citext, kind};
use crate::rules::postgres::column::misfits::{self, Search};
use crate::rules::postgres::column::own_indexes::{Columns, OwnIndexes};
use crate::rules::postgres::column::shadow::{self, Flow, Misfit, Shadow};
use crate::rules::postgres::column::{key_swap, move_sequence, not_null, order, second_key};
use crate::rules::postgres::dependents;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, NOTED_REACH, Postgres, RuleContext, SHARE, TableInfo};
use crate::rules::postgres::index::build;
use crate::rules::postgres::sync::{self, Trigger};
use crate::rules::postgres::volatility::can_be_on_both;
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::shadow_column::{self, Retirement, ShadowColumn};
use crate::rules::strategy::{guard, removal};
use crate::wording::{Refused, hazard};
use lockstep_core::schema::Column;
use lockstep_core::step::{Action, Assertion, ClientRequirement, Phase};

/// How values are converted, as SQL over the columns of the row.
pub(crate) struct Ways {
    pub(crate) using: String,
    pub(crate) back: String,
    /// What becomes of a value that goes back and comes again. `None`: a directive says how values go, whatever is lost.
    pub(crate) again: Option<String>,
}

/// The column `there`, and what it is to become.
#[derive(Clone, Copy)]
pub(crate) struct Replacement<'a> {
    pub(crate) there: &'a Column,
    pub(crate) wanted: &'a Column,
    pub(crate) ways: &'a Ways,
    /// True: the statement leaves the default as it is.
    pub(crate) keeps_default: bool,
}

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, change: Replacement<'_>) -> Planned {
    let Replacement { there, wanted, ways, keeps_default } = change;
    shadow::check(rule, found, there, &wanted.data_type)?;
    shadow::refuse_keys_over_partitions(rule, found, &there.name)?;
    let by_position = order::check(rule, found, &there.name)?;
    let mut deferred = shadow::deferred_by_name(rule, found, &there.name);
    add_missing(&mut deferred, second_key::undeferred(found, &there.name, wanted));
    let all_known = OwnIndexes { rule, found, column: &there.name }.all_known(None);
    let (keeps_name, is_directed) = (wanted.name == there.name, ways.again.is_none());
    let mut drafts = if keeps_name { swapped(rule, found, change)? } else { renamed(rule, found, change)? };
    drafts.steps[0]
        .require([dependents::column_is_free(found, &there.name, &rule.catalog.exchanged_views), all_known]);
    drafts.steps[0].require(dependents::partitions_are_plain(found, &there.name));
    let may_round =
        matches!([there, wanted].map(|column| kind(&column.data_type)), [Number, Number] | [Time, Time]);
    // With two names, the trigger takes a client that writes the new default for one that left the column out.
    if (is_directed || may_round) && (keeps_default || !keeps_name) {
        let using = if is_directed { ways.using.clone() } else { quote(&there.name) };
        drafts.steps[0].require(dependents::default_converts(found, [there, wanted], &using)?);
    }
    fold::alter_column::set_type(rule.catalog, &found.name, NOTED_REACH, &wanted.name, &wanted.data_type, None);
    // The second column comes last, and an INSERT may give fewer values than there are columns.
    let (shown, is_last) = (found.display_name(&wanted.name), order::is_last(found, &there.name));
    rule.catalog.reordered.extend((!is_last).then(|| found.name.key()));
    let mut hazards = vec![if is_last {
        hazard!(TwoForms { table: found, column: shown })
    } else {
        hazard!(TwoFormsMoveColumn { table: found, column: shown })
    }];
    hazards.extend(is_directed.then(|| hazard!(MisfitBecomesNull { column: shown })));
    let hazards = [hazards, shadow::hazards(rule, found, &there.name), by_position, deferred].concat();
    Ok(drafts.instead_of(ACCESS_EXCLUSIVE.rewriting(found, found.rows)).with_hazards(hazards))
}

/// The new column has a name of its own, and keeps it.
fn renamed(rule: &mut RuleContext<'_>, found: &TableInfo, change: Replacement<'_>) -> Planned {
    let Replacement { there, wanted, ways: Ways { using, back, .. }, .. } = change;
    let (from, to, shown) = (&*there.name, &*wanted.name, found.display_name(&wanted.name));
    let functions = dependents::functions_that_say(rule, found, from, Some(to))?;
    let hidden = &found.name.own("old", from);
    // A volatile default stands on one of the two only, and moves before the old one goes.
    let is_stable = can_be_on_both(wanted.default.as_deref());
    let shared = |column: &Column| column.default.clone().filter(|_| is_stable);
    let after = Column { default: shared(wanted), ..wanted.clone() };
    let new = Column { nullable: true, ..after.clone() };
    let old = Column { name: hidden.clone(), default: shared(there), ..there.clone() };
    let both_ways = shadow::trigger(found, [there, &new], [using, back], from, Flow::Both(Misfit::BecomesNull));
    let sealed = shadow::trigger(found, [there, &new], [using, back], from, Flow::Sealed);
    // A client may have written NULL into the new column: then the old one has what `back` makes of it.
    let is_suspect = sync::differs(&quote(from), &format!("({back})::{}", there.data_type));
    let search = Search::new(found, [there, &new], &both_ways, using, &is_suspect);
    let (back, forth) = (with_column(back, from, hidden), with_column(using, from, hidden));
    let following = shadow::trigger(found, [&old, &new], [&forth, &back], from, Flow::Back(Misfit::Fails));
    let [carried, kept] = shadow::both(rule, found, [from, to, hidden])?;

    let come = Shadow { original: from, there, new: &new, using, trigger: &both_ways, carried: &carried };
    let mut built = shadow::build(rule, found, &shown, come)?;
    let (own_indexes, onward) = (OwnIndexes { rule, found, column: from }, Columns { indexed: from, other: to });
    built.attach.splice(0..0, own_indexes.build(onward, &shown));
    built.add.require([dependents::no_trigger_uses(found, from)]);
    built.add.extend(&search.create, &search.drop);
    await_decision(found, change, &mut built);
    let differs = sync::differs(&quote(to), &format!("({using})::{}", new.data_type));
    let mut steps = accepting_misfits(built, shadow::proof(found, &shown, [to, from], &differs), &shown);
    let [forward, revert] =
        [[there, wanted], [wanted, there]].map(|columns| move_default(found, columns, !is_stable));
    let name = format!("move the {} of {shown}", if is_stable { "key and sequence" } else { "default" });
    let why = "Properties that only one column can have move to the new column. Only the catalog changes.";
    let mut moved = found.ddl(name, Phase::Contract, forward, revert).restored_at_once().why(why);
    shadow::hand_over(found, [&carried, &kept], &mut moved);
    own_indexes.exchange(&mut moved, onward, Columns { indexed: to, other: from });
    steps.extend(key_swap::steps(rule, found, [there, &new], moved));
    let mut hide = shadow::hide(found, [from, hidden], [&both_ways, &following]);
    shadow::guard_unknown(rule, found, [from, from], &mut hide);
    steps.push(search.before(found, hide, [from, hidden], [&both_ways, &sealed]));
    let go =
        Shadow { original: from, there: &after, new: &old, using: &back, trigger: &following, carried: &kept };
    let retired = retire(rule, found, &found.display_name(from), go)?;
    steps.extend(retired.steps(shadow::renamed(rule, found, &carried, &kept)).map(Draft::housekeeping));

    fold::column::rename(rule.catalog, &found.name, NOTED_REACH, from, to);
    let follow_ups = vec![found.name.rename_column(from, to)];
    let loses_null = there.default.is_some() && new.default.is_none() && there.nullable;
    Ok(functions
        .note_in(Drafts { follow_ups, ..removal::of_name(found, found.display_name(from), steps) })
        .with_hazard(dependents::subscribers(found, &[to, hidden]))
        .with_hazards(loses_null.then(|| hazard!(NullBecomesDefault { column: shown })))
        .with_hazard(hazard!(KeepsNewName { column: shown }))
        .of_columns(&[from, to]))
}

/// As [`ShadowColumn::introduce`], where the trigger gives NULL for a value that does not fit: NOT NULL waits for older releases to leave.
fn accepting_misfits(mut built: ShadowColumn, mut compare: Draft, what: &str) -> Vec<Draft> {
    let not_null = built.not_null.take().map(|draft| draft.in_contract().restored_at_once());
    compare.require(not_null.iter().flat_map(|draft| draft.step.preconditions.clone()));
    built.introduce(compare, what).into_iter().chain(not_null).collect()
}

/// See [`second_key::await_decision`].
fn await_decision(
    found: &TableInfo,
    Replacement { there, wanted, .. }: Replacement<'_>,
    built: &mut ShadowColumn,
) {
    let mut hazards = second_key::undeferred(found, &there.name, wanted);
    hazards.extend(second_key::likely_racing_upserts(found, there));
    second_key::await_decision(built, hazards);
}

/// The statements by which a default goes from one column to the other, if it is volatile: then only one of them can have it.
fn move_default(found: &TableInfo, [from, to]: [&Column; 2], is_volatile: bool) -> Vec<String> {
    let set = to.default.as_ref().map(|default| found.name.set_default(&to.name, default));
    [found.name.drop_default(&from.name)].into_iter().chain(set).filter(|_| is_volatile).collect()
}

/// The new column takes the name over.
fn swapped(rule: &mut RuleContext<'_>, found: &TableInfo, change: Replacement<'_>) -> Planned {
    let Replacement { there, wanted: in_the_end, ways, keeps_default } = change;
    let holds_more = !conversion::keeps_every_value(rule.catalog, &in_the_end.data_type, &there.data_type);
    let wanted = &if holds_more { with_interim_default(change) } else { in_the_end.clone() };
    let (name, to, shown) = (&*there.name, &*wanted.data_type, found.display_name(&there.name));
    let [coming, going] = &["new", "old"].map(|form| found.name.own(form, name));
    // A volatile default stands on one of the two only.
    let is_stable = can_be_on_both(wanted.default.as_deref());
    let shared = |column: &Column| column.default.clone().filter(|_| is_stable);
    let after = Column { default: shared(wanted), options: Vec::new(), ..wanted.clone() };
    let new = Column { name: coming.clone(), nullable: true, ..after.clone() };
    let old = Column { name: going.clone(), default: shared(there), ..there.clone() };
    let back_from_new = with_column(&ways.back, name, coming);
    let forth_from_old = with_column(&ways.using, name, going);
    let forward =
        |misfit| shadow::trigger(found, [there, &new], [&ways.using, &back_from_new], name, Flow::Forward(misfit));
    let back =
        |misfit| shadow::trigger(found, [&old, &after], [&forth_from_old, &ways.back], name, Flow::Back(misfit));
    let at_first = if ways.again.is_none() { Misfit::BecomesNull } else { Misfit::of_new(there, &new) };
    let (first, before_swap, after_swap) = (forward(at_first), forward(Misfit::Fails), back(Misfit::Fails));
    let last = back(if holds_more { Misfit::BecomesNull } else { Misfit::Fails });
    let [carried, kept] = shadow::both(rule, found, [name, coming, going])?;

    let new_form = format!("the new column for {shown}");
    let come = Shadow { original: name, there, new: &new, using: &ways.using, trigger: &first, carried: &carried };
    let mut built = shadow::build(rule, found, &new_form, come)?.sharing_its_pass();
    let own_indexes = OwnIndexes { rule, found, column: name };
    built.attach.splice(0..0, own_indexes.build(Columns { indexed: name, other: coming }, &new_form));
    let merging =
        if is_citext(to) && !is_citext(&there.data_type) { distinct_as(found, name, to) } else { Vec::new() };
    // In another kind of type, a key or a check may reject other values: integers divide in another way than decimals.
    let is_compared =
        family(&there.data_type) != family(to) && dependents::comparing(&found.table, name).is_some();
    for draft in built.not_null.iter_mut().chain(&mut built.attach).filter(|_| is_compared || !merging.is_empty())
    {
        draft.step.requires = ClientRequirement::Understands;
    }
    built.add.require(merging);
    await_decision(found, change, &mut built);
    let mut differs = sync::differs(&quote(coming), &format!("({})::{to}", ways.using));
    if conversion::moves_zone(&there.data_type, to) {
        // Where clocks are put forward, an hour has no moment of its own.
        differs +=
            &format!(" OR {}", sync::differs(&quote(name), &format!("({back_from_new})::{}", there.data_type)));
    }
    let compare = shadow::proof(found, &new_form, [coming, name], &differs);
    // No client writes the new column, so each NULL in it beside a value is suspect.
    let search = matches!(at_first, Misfit::BecomesNull).then(|| {
        Search::new(
            found,
            [there, &new],
            &first,
            &ways.using,
            &format!("pg_catalog.num_nonnulls({}) = 1", quote(name)),
        )
    });
    if let Some(search) = &search {
        built.add.extend(&search.create, &search.drop);
    }
    let check =
        search.is_none().then(|| shadow::equality_check(found, name, coming, &format!("({})::{to}", ways.using)));
    if let Some([add_check, _]) = &check {
        built.add.extend(std::slice::from_ref(add_check), &[]);
    }
    let introduce = if search.is_some() { accepting_misfits } else { ShadowColumn::introduce };
    let mut steps = introduce(built, compare, &new_form);

    let mut swap = swap(
        found,
        [there, &Column { name: coming.clone(), ..wanted.clone() }],
        going,
        [&before_swap, &after_swap],
    );
    guard::protect::<Postgres>(&mut swap, &found.name, own_indexes.all_known(Some(coming)));
    own_indexes.exchange(
        &mut swap,
        Columns { indexed: going, other: name },
        Columns { indexed: coming, other: name },
    );
    if let Some(search) = search {
        let seal = misfits::seal(found, &before_swap);
        let strict =
            step(format!("restrict {shown} to {to}"), Phase::Contract, seal, first.replace()).holds(found, SHARE);
        steps.push(
            strict
                .role(Role::Restricting)
                .why("From this step on, writes of other values fail, so that the swap loses no value."),
        );
        swap.require([search.check]);
        swap.extend(&search.drop, &search.create);
        swap.step.needs_approval = false;
    }
    if rule.target.version >= not_null::NAMED_SINCE && !there.nullable {
        swap.append(
            not_null::exchange_names(found, [name, going]),
            not_null::exchange_names(found, [name, coming]),
        );
    }
    if let Some([add_check, drop_check]) = check {
        swap.append(drop_check, add_check);
    }
    // A job may have created partitions in the meantime.
    swap.require(dependents::partitions_are_plain(found, name));
    shadow::hand_over(found, [&carried, &kept], &mut swap);
    if let Some(reload) = dependents::reload_functions(rule, found) {
        swap.append(reload.clone(), reload);
    }
    steps.extend(key_swap::steps(rule, found, [there, &new], swap));

    let came_back = sync::differs(&quote(name), &format!("({forth_from_old})::{to}"));
    let why = "No-op; a rollback continues past this step only if the old column has every value.";
    steps.push(shadow_column::came_back(found, name, &came_back).why(why));
    let again = ways.again.as_ref().map(|again| format!("({again})::{to}"));
    let fits = shadow::fits(found, name, &ways.back, &there.data_type, again.as_deref());
    let go =
        Shadow { original: name, there: &after, new: &old, using: &ways.back, trigger: &last, carried: &kept };
    let mut retired = retire(rule, found, &format!("the old column of {shown}"), go)?;
    if holds_more {
        // A foreign key can point at the old column only while that has every value.
        steps.extend(retired.detach.drain(..kept.pointing.len()).map(Draft::restored_at_once));
        // Clients need not wait for the rest, which takes longer to restore.
        steps.extend(retired.release.drain(..).map(Draft::restored_at_once));
        // A rollback compares the columns after this step's revert, and must miss no open transaction.
        let seal = misfits::seal(found, &after_swap);
        let mut lenient = step(format!("allow wider values in {shown}"), Phase::Contract, last.replace(), seal)
            .why("The old column is kept only for a rollback, and gets NULL for a value that it cannot hold.");
        lenient.add_targets(&with_descendants(rule.catalog, &found.name.key()));
        steps.push(lenient.restored_at_once());
        steps.extend(final_default(found, [wanted, in_the_end]));
        steps.push(fits.clone());
    }
    // A release works with a wider type as with the narrow one. Any other type it may need from its first request.
    let only_widens = ways.again.is_some() && conversion::widens_within_family(&there.data_type, to);
    let duty = if only_widens {
        hazard!(WidensLater { column: shown, from: there.data_type, to })
    } else {
        let ready = Draft::traceless(
            format!("confirm that {shown} has its new definition"),
            Phase::Validate,
            Action::Nothing,
        );
        steps.push(ready.why("No-op; a release that needs the new type may start after this step."));
        hazard!(TypeChangesAtSwap { column: shown, from: there.data_type, to })
    };
    steps.extend(
        retired.steps(shadow::renamed(rule, found, &carried, &kept)).chain([fits]).map(Draft::housekeeping),
    );
    if only_widens && keeps_default {
        let (from, may_stay) = (there.data_type.clone(), rule.may_stay_wider(found, there));
        let widening = Widening { column: shown.clone(), from, to: to.to_owned(), may_stay };
        steps.iter_mut().for_each(|draft| draft.widens = Some(widening.clone()));
    }

    fold::alter_column::edit(rule.catalog, &found.name, NOTED_REACH, name, |own| {
        own.default.clone_from(&in_the_end.default)
    });
    Ok(on(found, steps)
        .can_follow_release_if(only_widens)
        .with_hazards(holds_more.then(|| hazard!(WiderAfterSwap { column: shown, data_type: there.data_type })))
        .with_hazards(
            (there.data_type == "json" && to == "jsonb").then(|| hazard!(JsonbNormalizes { column: shown })),
        )
        .with_hazards(move_sequence::hazard(found, there, to))
        .with_hazards([hazard!(PreparedResultType { column: shown }), duty])
        .with_hazard(dependents::subscribers(found, &[coming, going]))
        .of_columns(&[name]))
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

/// Both names move in one transaction, and the trigger with them. The old column is called `going` afterwards.
fn swap(found: &TableInfo, [old, new]: [&Column; 2], going: &str, [before, after]: [&Trigger; 2]) -> Draft {
    let (name, coming, table, is_volatile) =
        (&old.name, &new.name, &found.name, !can_be_on_both(new.default.as_deref()));
    let mut forward = move_default(found, [old, new], is_volatile);
    forward.extend([table.rename_column(name, going), table.rename_column(coming, name)]);
    let mut revert = vec![table.rename_column(name, coming), table.rename_column(going, name)];
    revert.extend(move_default(found, [new, old], is_volatile));
    // Rights may have been granted while the change waited.
    forward.extend(after.replace().into_iter().chain([shadow::copy_of_grants(found, going, name)]));
    revert.extend(before.replace().into_iter().chain([shadow::copy_of_grants(found, coming, name)]));
    let why =
        "The columns are renamed in the catalog only; the trigger keeps the old column up to date for a rollback.";
    found
        .ddl(format!("swap the columns of {}", found.display_name(name)), Phase::Contract, forward, revert)
        .swaps(Swap::Names)
        .why(why)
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

/// Takes the old column away, by the reverse of the steps that would build it. Its sequences go over to the other one.
fn retire(rule: &RuleContext<'_>, found: &TableInfo, shown: &str, old: Shadow<'_>) -> Result<Retirement, Refused> {
    let (column, going, staying) = (old.original, old.new, old.there);
    let mut built = shadow::build(rule, found, shown, old)?;
    let columns = Columns { indexed: &staying.name, other: &going.name };
    built.attach.splice(0..0, OwnIndexes { rule, found, column }.build(columns, shown));
    move_sequence::hand_over(rule, &found.name, (&going.name, &staying.name), &mut built.add);
    let mut retired = built.retire();
    shadow::guard_unknown(rule, found, [column, &going.name], &mut retired.drop);
    Ok(retired)
}
