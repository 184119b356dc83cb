//! RENAME COLUMN: both names work until every client uses the new one.

use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::catalog::postgres::Checking;
use crate::draft::{Draft, Drafts, Finish, Role, add_missing};
use crate::fold::postgres as fold;
use crate::fold::postgres::lookup::is_key;
use crate::fold::postgres::name::Name;
use crate::name::{self, joined, quote};
use crate::rules::postgres::column::shadow::{self, Carried, Flow, Misfit, Shadow};
use crate::rules::postgres::column::{key_swap, order, second_key};
use crate::rules::postgres::dialect::{NOTED_REACH, RuleContext, TableInfo};
use crate::rules::postgres::sync::Trigger;
use crate::rules::postgres::volatility::can_be_on_both;
use crate::rules::postgres::{constraint, dependents, sync, users};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::removal;
use crate::rules::strategy::shadow_column::{self, Retirement, ShadowColumn};
use crate::script::{Kind, ScriptStatement};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{self as sql, AlterTable, TableAction};

/// The old and the new name of a column.
#[derive(Clone, Copy)]
pub(crate) struct Rename<'a> {
    pub(crate) from: &'a str,
    pub(crate) to: &'a str,
}

impl<'a> Rename<'a> {
    pub(crate) fn of(action: &'a TableAction) -> Option<Self> {
        let TableAction::RenameColumn { from, to } = action else { return None };
        Some(Self { from, to })
    }
}

/// The statements that follow each other and rename different columns in use of one table, as one statement; and how many they are.
pub(crate) fn together(rest: &[ScriptStatement], catalog: &Catalog) -> Option<(usize, ScriptStatement)> {
    let Some(sql::Statement::AlterTable(first)) = rest.first()?.parsed() else { return None };
    let (table, mut names) = (Name::of(&first.table), Vec::new());
    let mut action_of = |statement: &ScriptStatement| {
        let Some(sql::Statement::AlterTable(alter)) = statement.parsed() else { return None };
        let Rename { from, to } = Rename::of(alter.actions.first()?)?;
        let belongs = Name::of(&alter.table) == table
            && alter.is_only == first.is_only
            && statement.directives.is_empty()
            && statement.allowed == rest[0].allowed
            && !catalog.is_column_created_here(&table.key(), from)
            && !names.iter().any(|name| name == from || name == to);
        names.extend([from, to].map(str::to_owned));
        belongs.then(|| alter.actions[0].clone())
    };
    let actions = Vec::from_iter(rest.iter().map_while(&mut action_of));
    let count = Some(actions.len()).filter(|count| *count > 1 && !catalog.is_created_here(&table.key()))?;
    let kind = Kind::Postgres(Box::new(sql::Statement::AlterTable(AlterTable { actions, ..first.clone() })));
    Some((count, ScriptStatement { kind, ..rest[0].clone() }))
}

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, renames: &[Rename<'_>]) -> Planned {
    let drafts = match *renames {
        [Rename { from, to }] if found.is_new || rule.catalog.is_column_created_here(&found.name.key(), from) => {
            of_new_column(found, Rename { from, to })
        }
        _ => in_place(rule, found, renames)?,
    };
    for Rename { from, to } in renames {
        fold::column::rename(rule.catalog, &found.name, NOTED_REACH, from, to);
        rule.catalog.rename_column(&found.name.key(), from, to);
    }
    Ok(drafts)
}

fn of_new_column(found: &TableInfo, Rename { from, to }: Rename<'_>) -> Drafts {
    let (forward, revert) = (found.name.rename_column(from, to), found.name.rename_column(to, from));
    let what = format!("{} to {to}", found.display_name(from));
    if found.is_new {
        return removal::rename_new(found, what, forward, revert);
    }
    let step = found.ddl(format!("rename {what}"), Phase::Expand, forward, revert);
    on(found, vec![step.why("The column is new, so no client uses the old name.")])
}

/// Each column itself stays, with everything that is on it and uses it: keys, indexes, views, policies, statistics, grants. While releases
/// of both kinds run, a copy has the other name. The columns share one backfill, one comparison and one exchange of their names.
fn in_place(rule: &RuleContext<'_>, found: &TableInfo, renames: &[Rename<'_>]) -> Planned {
    let columns: Vec<_> =
        renames.iter().map(|rename| RenamedColumn::of(rule, found, *rename)).collect::<Result<_, _>>()?;
    let new_names = Vec::from_iter(columns.iter().map(|column| column.rename));
    let hidden_names = Vec::from_iter(columns.iter().map(RenamedColumn::hiding));
    let copies = columns.iter().zip(lookups_of_all(rule, found, &new_names)?);
    let copies: Vec<_> = copies.map(|(column, indexes)| column.add_copy(&indexes)).collect::<Result<_, _>>()?;
    let hidden = columns.iter().zip(lookups_of_all(rule, found, &hidden_names)?);
    let hidden: Vec<_> = hidden.map(|(column, indexes)| column.drop_copy(&indexes)).collect::<Result<_, _>>()?;

    let what = joined(renames, ", ", |rename| found.display_name(rename.to));
    let pairs = joined(renames, ", and in ", |Rename { from, to }| format!("{to} and {from}"));
    let differs = joined(&columns, " OR ", RenamedColumn::differs);
    let compare =
        shadow_column::compare(&what, found.no_row(format!("every row has the same value in {pairs}"), differs));
    let mut steps = ShadowColumn::introduce_all(copies, compare, &what);
    steps.push(names_exchanged(found, &columns));
    steps.extend(columns.iter().map(RenamedColumn::hide));
    steps.extend(Retirement::steps_of_all(hidden).map(Draft::housekeeping));
    steps.iter_mut().for_each(|draft| draft.finish = Some(Finish::OldColumnName));

    let old_names = joined(renames, ", ", |rename| found.display_name(rename.from));
    let names = Vec::from_iter(renames.iter().flat_map(|rename| [rename.from, rename.to]));
    let drafts = removal::of_name(found, old_names, steps).of_columns(&names);
    columns.iter().try_fold(drafts, |drafts, column| column.with_hazards(drafts))
}

/// A column in use, and the copy that has its other name.
struct RenamedColumn<'a> {
    rule: &'a RuleContext<'a>,
    found: &'a TableInfo,
    original: &'a Column,
    rename: Rename<'a>,
    /// The copy's last name, which no application knows.
    hidden_name: String,
}

impl<'a> RenamedColumn<'a> {
    fn of(rule: &'a RuleContext<'a>, found: &'a TableInfo, rename: Rename<'a>) -> Result<Self, Refused> {
        let original = found.column(rename.from)?;
        dependents::functions_that_say(rule, found, rename.from, Some(rename.to))?;
        check(rule, found, original)?;
        Ok(Self { rule, found, original, rename, hidden_name: found.name.own("old", rename.from) })
    }

    fn hiding(&self) -> Rename<'_> {
        Rename { from: self.rename.from, to: &self.hidden_name }
    }

    /// The column itself under one of its names.
    fn original_as(&self, name: &str) -> Column {
        Column { name: name.to_owned(), nullable: true, ..self.original.clone() }
    }

    /// The copy under one of its names.
    fn copy_as(&self, name: &str) -> Column {
        Column {
            data_type: without_domain(self.rule.catalog, &self.original.data_type),
            default: self.original.default.clone().filter(|default| can_be_on_both(Some(default))),
            options: Vec::from_iter(Attributes::of(self.original).collation.map(|name| format!("collate {name}"))),
            ..self.original_as(name)
        }
    }

    /// The trigger while the two columns have these names.
    fn trigger(&self, original: &str, copy: &str, flow: Flow) -> Trigger {
        let columns = [&self.original_as(original), &self.copy_as(copy)];
        shadow::trigger(self.found, columns, [&quote(original), &quote(copy)], self.rename.from, flow)
    }

    /// The trigger while clients write both. The table's own triggers read and write the column itself, between two of ours.
    fn two_way_trigger(&self, original: &str, copy: &str) -> Trigger {
        let two_way = self.trigger(original, copy, Flow::Both(Misfit::Fails));
        match self.rule.catalog.exchanges_triggers {
            true => self.trigger(original, copy, Flow::Forward(Misfit::Fails)).after(two_way),
            false => two_way,
        }
    }

    fn trigger_before_exchange(&self) -> Trigger {
        self.two_way_trigger(self.rename.from, self.rename.to)
    }

    fn trigger_after_exchange(&self) -> Trigger {
        self.two_way_trigger(self.rename.to, self.rename.from)
    }

    fn trigger_of_hidden_copy(&self) -> Trigger {
        let one_way = self.trigger(self.rename.to, &self.hidden_name, Flow::Forward(Misfit::Fails));
        match self.rule.catalog.exchanges_triggers {
            true => one_way.after(Trigger::new(&self.found.name, "sync", self.rename.from, "", "")),
            false => one_way,
        }
    }

    /// The column with this name, as a value of the copy's type.
    fn value(&self, name: &str) -> String {
        let copy_type = self.copy_as(name).data_type;
        if copy_type == self.original.data_type { quote(name) } else { format!("{}::{copy_type}", quote(name)) }
    }

    /// A condition that the copy, under the new name, has another value.
    fn differs(&self) -> String {
        sync::differs(&quote(self.rename.to), &self.value(self.rename.from))
    }

    /// The statements that add and drop the check that the two columns, under these names, are equal.
    fn equality_check(&self, original: &str, copy: &str) -> [String; 2] {
        shadow::equality_check(self.found, self.rename.from, copy, &self.value(original))
    }

    /// The steps that build the copy under the new name.
    fn add_copy(&self, indexes: &Carried) -> Result<ShadowColumn, Refused> {
        let Self { rule, found, original, rename: Rename { from, to }, .. } = *self;
        let copy = Shadow {
            original: from,
            there: &self.original_as(from),
            new: &self.copy_as(to),
            using: &quote(from),
            trigger: &self.trigger_before_exchange(),
            carried: indexes,
        };
        let mut built = shadow::build(rule, found, &found.display_name(to), copy)?;
        built.add.require((!rule.catalog.exchanges_triggers).then(|| dependents::no_trigger_uses(found, from)));
        second_key::await_decision(&mut built, second_key::likely_racing_upserts(found, original));
        let [add_check, _] = self.equality_check(from, to);
        built.add.extend(&[add_check], &[]);
        Ok(built.sharing_its_pass())
    }

    /// The step that takes the old name from the copy.
    fn hide(&self) -> Draft {
        let Self { rule, found, rename: Rename { from, to }, .. } = *self;
        let triggers = [&self.trigger_after_exchange(), &self.trigger_of_hidden_copy()];
        let mut hide = shadow::hide(found, [from, &self.hidden_name], triggers);
        shadow::guard_unknown(rule, found, [from, from], &mut hide);
        hide.require(rule.catalog.exchanges_triggers.then(|| dependents::no_other_trigger_uses(found, from)));
        let [restore_check, drop_check] = self.equality_check(to, from);
        hide.append(drop_check, restore_check);
        hide
    }

    /// The steps that take the hidden copy away.
    fn drop_copy(&self, indexes: &Carried) -> Result<Retirement, Refused> {
        let Self { rule, found, rename: Rename { from, to }, .. } = *self;
        let copy = Shadow {
            original: from,
            there: &self.original_as(to),
            new: &self.copy_as(&self.hidden_name),
            using: &quote(to),
            trigger: &self.trigger_of_hidden_copy(),
            carried: indexes,
        };
        let mut retired = shadow::build(rule, found, &found.display_name(from), copy)?.retire();
        shadow::guard_unknown(rule, found, [from, &self.hidden_name], &mut retired.drop);
        Ok(retired.of_hidden_copy())
    }

    fn with_hazards(&self, drafts: Drafts) -> Planned {
        let Self { rule, found, original, rename: Rename { from, to }, .. } = *self;
        let shown = found.display_name(to);
        let loses_null = !can_be_on_both(original.default.as_deref()) && original.nullable;
        let mut drafts = dependents::functions_that_say(rule, found, from, Some(to))?.note_in(drafts);
        let own = [
            hazard!(TwoForms { table: found, column: shown }),
            hazard!(InsertOfBothNames { old: from, new: to }),
            dependents::subscribers(found, &[to, &self.hidden_name]),
        ];
        let others = order::hazards(rule, found).into_iter().chain(shadow::hazards(rule, found, from));
        let null = loses_null.then(|| hazard!(NullBecomesDefault { column: shown }));
        add_missing(&mut drafts.hazards, own.into_iter().chain(others).chain(null));
        Ok(drafts)
    }
}

/// The type of the second column. Adding one of a checked domain would rewrite the table; the trigger checks the values instead.
fn without_domain(catalog: &Catalog, data_type: &str) -> String {
    catalog
        .domain(data_type)
        .filter(|domain| domain.is_checked)
        .map_or_else(|| data_type.to_owned(), |domain| domain.base)
}

/// Refuses columns that cannot have a second one beside them.
fn check(rule: &RuleContext<'_>, found: &TableInfo, there: &Column) -> Result<(), Refused> {
    let shown = found.display_name(&there.name);
    if there.generated.is_some() {
        return Err(refusal!(RenameComputed { column: shown }));
    }
    if let Some(name) = users::trigger_on(rule.catalog, found, &there.name) {
        return Err(refusal!(TriggerMissesNewName { name, column: shown }));
    }
    // Triggers fire in the order of their names, byte by byte.
    let is_early = |name: &&String| rule.catalog.exchanges_triggers && name.trim_matches('"') < "!m";
    if let Some(early) = found.table.triggers.keys().filter(|name| !name::is_helper(name)).find(is_early) {
        return Err(refusal!(TriggerFiresLast {
            trigger: early,
            trigger_sql: quote(early),
            table_sql: found.sql()
        }));
    }
    shadow::refuse_within_partitions(rule, found, &there.name)?;
    // The server rejects a row without the column before a trigger can fill it.
    if rule.catalog.domain(&there.data_type).is_some_and(|domain| domain.not_null || domain.has_default) {
        dependents::refuse_domain(rule, found, there, &there.data_type)?;
    }
    dependents::refuse_whole_rows(rule, found)
}

/// Indexes by which clients find rows under the other name, and by which ON CONFLICT does.
fn lookups(rule: &RuleContext<'_>, found: &TableInfo, column: &str, other: &str) -> Result<Carried, Refused> {
    let Carried { mut indexes, constraints, .. } = shadow::carried(found, column, other, true)?;
    // An index checks at once, so that of a deferrable key cannot be unique.
    let lookup = |definition: &str, build: String| match Checking::of(definition).deferral {
        Some(_) => build.replacen("CREATE UNIQUE ", "CREATE ", 1),
        None => build,
    };
    for (name, key) in constraints.into_iter().filter(|(_, constraint)| is_key(constraint)) {
        let [build, _] = constraint::key_statements(found, &name, &name, &key.definition);
        indexes.push((name, lookup(&key.definition, build)));
    }
    if let Some(key) = key_swap::key(rule, found, column) {
        let (name, build) = key.index(found, "second_key", column, other);
        indexes.push((name, lookup(&key.definition, build)));
    }
    Ok(Carried { indexes, ..Carried::default() })
}

/// The [`lookups`] of each copy. An index on several of the columns belongs to the first, and is on the copies of all.
fn lookups_of_all(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    copies: &[Rename<'_>],
) -> Result<Vec<Carried>, Refused> {
    let mut all: Vec<Carried> = Vec::new();
    for own in copies {
        let others = copies.iter().filter(|other| other.from != own.from);
        let with_others = shadow::with_columns(found, others.map(|other| (other.from, other.to.to_owned())));
        let mut carried = lookups(rule, &with_others, own.from, own.to)?;
        let earlier = Vec::from_iter(all.iter().flat_map(|earlier| &earlier.indexes).map(|(name, _)| name));
        carried.indexes.retain(|(name, _)| !earlier.contains(&name));
        all.push(carried);
    }
    Ok(all)
}

/// Each column takes its new name, and its copy the old one.
fn names_exchanged(found: &TableInfo, columns: &[RenamedColumn<'_>]) -> Draft {
    let (mut forward, mut revert) = (Vec::new(), Vec::new());
    for column in columns {
        let Rename { from, to } = column.rename;
        let spare = found.name.own("renamed", from);
        let exchange = |one: &str, other: &str| {
            [(one, &*spare), (other, one), (&*spare, other)].map(|(from, to)| found.name.rename_column(from, to))
        };
        forward.extend(exchange(from, to).into_iter().chain(column.trigger_after_exchange().replace()));
        revert.extend(exchange(to, from).into_iter().chain(column.trigger_before_exchange().replace()));
    }
    let pairs = joined(columns, ", ", |column| {
        format!("{} and {}", found.display_name(column.rename.from), column.rename.to)
    });
    found
        .ddl(format!("swap the names of {pairs}"), Phase::Contract, forward, revert)
        .why(
            "Both names still exist, with equal values. The original column, with its indexes and constraints, \
        now has the new name.",
        )
        .restored_at_once()
        .role(Role::Hiding)
}
