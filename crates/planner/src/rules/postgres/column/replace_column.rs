//! A column gets another type by way of a second column, which a trigger keeps in sync. The second one takes the name over, or has
//! a name of its own; then both work until every client uses the new one.

use crate::draft::{Draft, Drafts, add_missing};
use crate::fold::postgres as fold;
use crate::fold::postgres::references::with_column;
use crate::name::quote;
use crate::rules::postgres::column::conversion::Kind::{Number, Time};
use crate::rules::postgres::column::conversion::kind;
use crate::rules::postgres::column::misfits::Search;
use crate::rules::postgres::column::own_indexes::{Columns, OwnIndexes};
use crate::rules::postgres::column::replacement::{
    Replacement, Ways, accepting_misfits, await_decision, move_default, retire,
};
use crate::rules::postgres::column::shadow::{self, Flow, Misfit, Shadow};
use crate::rules::postgres::column::{key_swap, order, second_key, swapped};
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, NOTED_REACH, RuleContext, TableInfo};
use crate::rules::postgres::volatility::can_be_on_both;
use crate::rules::postgres::{dependents, sync};
use crate::rules::rule::Planned;
use crate::rules::strategy::removal;
use crate::wording::{Refused, hazard};
use lockstep_core::schema::Column;
use lockstep_core::step::{Assertion, Phase};

/// Several columns must all keep their names, and only get more room.
pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, changes: &[Replacement<'_>]) -> Planned {
    let mut hazards = Vec::new();
    for Replacement { there, wanted, .. } in changes {
        shadow::check(rule, found, there, &wanted.data_type)?;
        shadow::refuse_keys_over_partitions(rule, found, &there.name)?;
        let mut deferred = shadow::deferred_by_name(rule, found, &there.name);
        add_missing(&mut deferred, second_key::undeferred(found, &there.name, wanted));
        hazards.push([order::check(rule, found, &there.name)?, deferred].concat());
    }
    let all_known =
        |change: &Replacement<'_>| OwnIndexes { rule, found, column: &change.there.name }.all_known(None);
    let all_known = Vec::from_iter(changes.iter().map(all_known));
    let mut drafts = match *changes {
        [change] if change.wanted.name != change.there.name => renamed(rule, found, change)?,
        _ => swapped::plan(rule, found, changes)?,
    };
    for ((change, all_known), hazards) in changes.iter().zip(all_known).zip(hazards) {
        drafts.steps[0].require(preconditions(rule, found, *change, all_known)?);
        let Replacement { there, wanted, ways, .. } = change;
        fold::alter_column::set_type(
            rule.catalog,
            &found.name,
            NOTED_REACH,
            &wanted.name,
            &wanted.data_type,
            None,
        );

        // The second column comes last, and an INSERT may give fewer values than there are columns.
        let (shown, is_last) = (found.display_name(&wanted.name), order::is_last(found, &there.name));
        rule.catalog.reordered.extend((!is_last).then(|| found.name.key()));
        let mut own = vec![if is_last {
            hazard!(TwoForms { table: found, column: shown })
        } else {
            hazard!(TwoFormsMoveColumn { table: found, column: shown })
        }];
        own.extend(ways.again.is_none().then(|| hazard!(MisfitBecomesNull { column: shown })));
        add_missing(&mut drafts.hazards, [own, shadow::hazards(rule, found, &there.name), hazards].concat());
    }
    Ok(drafts.instead_of(ACCESS_EXCLUSIVE.rewriting(found, found.rows)))
}

/// What must hold on each node before a column gets its second form.
fn preconditions(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    Replacement { there, wanted, ways, keeps_default }: Replacement<'_>,
    all_known: Assertion,
) -> Result<Vec<Assertion>, Refused> {
    let mut checks =
        vec![dependents::column_is_free(found, &there.name, &rule.catalog.exchanged_views), all_known];
    checks.extend(dependents::partitions_are_plain(found, &there.name));
    let is_directed = ways.again.is_none();
    let may_round =
        matches!([there, wanted].map(|column| kind(&column.data_type)), [Number, Number] | [Time, Time]);
    // With two names, the trigger takes a client that writes the new default for one that left the column out.
    if (is_directed || may_round) && (keeps_default || wanted.name != there.name) {
        let using = if is_directed { ways.using.clone() } else { quote(&there.name) };
        checks.extend(dependents::default_converts(found, [there, wanted], &using)?);
    }
    Ok(checks)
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
    steps.extend(key_swap::steps(rule, found, &[[there, &new]], moved));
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
