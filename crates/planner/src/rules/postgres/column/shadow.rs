//! PostgreSQL's statements for a [`ShadowColumn`]: the column, its trigger, and everything that is carried over to it.

use crate::catalog::column::Attributes;
use crate::catalog::postgres::{Checking, IndexDefinition};
use crate::catalog::table::{Identity, Options};
use crate::draft::{Draft, one_by_one, step, together};
use crate::fold::postgres::column::rename_in_table;
use crate::fold::postgres::foreign_key::{own_part, with_own_column};
use crate::fold::postgres::lookup::{children, is_key};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::partitioned::{self, Part};
use crate::fold::postgres::references;
use crate::fold::postgres::syntax::{clause, literal};
use crate::name::quote;
use crate::rules::postgres::column::conversion::kind;
use crate::rules::postgres::column::key_swap::{self, KeyIndex};
use crate::rules::postgres::column::{misfits, not_null, second_key};
use crate::rules::postgres::constraint::drop_constraint;
use crate::rules::postgres::constraint::foreign_key::{self, IncomingKey};
use crate::rules::postgres::dialect::{
    ACCESS_EXCLUSIVE, Postgres, RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo, regclass,
};
use crate::rules::postgres::index::{build, partition_index};
use crate::rules::postgres::node_partitions::{self, Parts};
use crate::rules::postgres::object::statistics::{self, Statistics};
use crate::rules::postgres::sync::{self, Trigger};
use crate::rules::postgres::{dependents, users};
use crate::rules::strategy::shadow_column::{self, ShadowColumn};
use crate::rules::strategy::unknown_objects::{self, KnownObjects};
use crate::rules::strategy::{backfill, guard, removal};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_core::step::{Assertion, Phase, RowWrite};
use lockstep_sql::column_copy::ColumnCopy;

/// A column beside another one.
pub(crate) struct Shadow<'a> {
    /// The name that the table has for the column at present.
    pub(crate) original: &'a str,
    /// The existing column.
    pub(crate) there: &'a Column,
    /// The column that is added beside it.
    pub(crate) new: &'a Column,
    /// What fills `new`, over the columns of the row.
    pub(crate) using: &'a str,
    /// Keeps both in sync.
    pub(crate) trigger: &'a Trigger,
    /// Indexes and constraints that `new` gets.
    pub(crate) carried: &'a Carried,
}

/// Indexes and constraints on a column, as they are to be on another one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Carried {
    /// Name, and the statement that builds it.
    pub(crate) indexes: Vec<(String, String)>,
    /// Name, and what it is.
    pub(crate) constraints: Vec<(String, Constraint)>,
    /// Unique indexes that stand in for a primary key.
    pub(crate) keys: Vec<KeyIndex>,
    /// The indexes of partitions that belong to those in `indexes`.
    pub(crate) parts: Vec<Name>,
    /// The same for those in `constraints`.
    pub(crate) constraint_parts: Vec<Part>,
    /// In the place of those two, where nodes have partitions of their own.
    pub(crate) node_parts: Vec<Parts>,
    /// Foreign keys that point at it.
    pub(crate) pointing: Vec<IncomingKey>,
    /// Extended statistics.
    pub(crate) statistics: Vec<Statistics>,
}

/// What is on `column`, for a column `other`: under the same names, or as twins under names of our own.
pub(crate) fn carried(found: &TableInfo, column: &str, other: &str, as_twins: bool) -> Result<Carried, Refused> {
    let naming = |name: &str| if as_twins { found.name.own("twin", name) } else { name.to_owned() };
    let mut carried = Carried::default();
    for (name, known) in &found.table.indexes {
        let index = IndexDefinition::of(known).filter(|index| index.table == found.name.key());
        let index = index.ok_or_else(|| refusal!(UnreadableDefinition { what: name }))?;
        if references::mentions(&index.body, column) {
            let body = references::with_column(&index.body, column, other);
            let index =
                IndexDefinition { name: quote(&naming(name)), is_only: false, table: found.sql(), body, ..index };
            carried.indexes.push((naming(name), build::concurrently(&index.to_string())));
        }
    }
    for (name, known) in &found.table.constraints {
        // There is one primary key: it is handed over.
        if known.kind != ConstraintKind::PrimaryKey && references::mentions(own_part(known), column) {
            carried.constraints.push((naming(name), with_own_column(known, column, other)));
        }
    }
    Ok(carried)
}

/// What the column `new` gets under names of our own, and what the old column keeps once it is called `old`.
pub(crate) fn both(rule: &RuleContext<'_>, found: &TableInfo, names: [&str; 3]) -> Result<[Carried; 2], Refused> {
    let [column, new, old] = names;
    let key = key_swap::key(rule, found, column);
    let mut come = carried(found, column, new, true)?;
    let mut kept = carried(found, column, old, false)?;
    for pointing in foreign_key::without_parts(foreign_key::pointing_at_column(rule.catalog, &found.name, column))
    {
        come.pointing.push(pointing.at(&found.name, column, new, &pointing.own()));
        if !key.as_ref().is_some_and(|key| key.pointing.contains(&pointing)) {
            kept.pointing.push(pointing.at(&found.name, column, old, &pointing.name));
        }
    }
    for [coming, going] in statistics::of(rule, found, column, [new, old])? {
        come.statistics.push(coming);
        kept.statistics.push(going);
    }
    if let Some(key) = key {
        come.keys = key.indexes("new_key", column, new);
        kept.keys = key.indexes("old_key", column, old);
    }
    let partitions = partition_index::partitions(rule, found)?;
    for carried in [&mut come, &mut kept] {
        if node_partitions::may_differ(rule.catalog, &found.name) {
            let indexes =
                carried.indexes.iter().map(|(name, _)| partition_index::node_parts(found, &partitions, name));
            let constraints = carried
                .constraints
                .iter()
                .filter_map(|(name, known)| Parts::of_constraint(rule.catalog, &found.name, name, known));
            carried.node_parts = indexes.chain(constraints).collect();
            continue;
        }
        let of_index = |(name, _): &(String, _)| {
            Vec::from_iter(partitions.iter().map(|partition| partition_index::name_in(partition, found, name)))
        };
        carried.parts = carried.indexes.iter().flat_map(of_index).collect();
        let of_constraint = |(name, constraint): &(String, Constraint)| {
            partitioned::parts(rule.catalog, &found.name, name, constraint)
        };
        carried.constraint_parts = carried.constraints.iter().flat_map(of_constraint).collect();
    }
    Ok([come, kept])
}

/// What the names of a retyped column's new and old form begin with.
pub(crate) const FORMS: [&str; 2] = ["new", "old"];

/// [`both`] for each of some retyped columns. An index or constraint on several of them belongs to the first, and has the forms of all.
pub(crate) fn both_of_all(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    columns: &[&str],
) -> Result<Vec<[Carried; 2]>, Refused> {
    let mut all: Vec<[Carried; 2]> = Vec::new();
    for (at, column) in columns.iter().enumerate() {
        let names = FORMS.map(|form| found.name.own(form, column));
        let of_form = |form: usize| -> Result<Carried, Refused> {
            let others = columns.iter().filter(|other| *other != column);
            let table = with_columns(found, others.map(|other| (*other, found.name.own(FORMS[form], other))));
            let mut carried = both(rule, &table, [column, &names[0], &names[1]])?[form].clone();
            for earlier in all.iter().map(|earlier| &earlier[form]) {
                carried.indexes.retain(|(name, _)| earlier.indexes.iter().all(|(other, _)| other != name));
                carried.constraints.retain(|(name, _)| earlier.constraints.iter().all(|(other, _)| other != name));
            }
            if columns[..at].iter().any(|earlier| found.primary_key_over(earlier).is_some()) {
                carried.keys.clear();
            }
            Ok(carried)
        };
        all.push([of_form(0)?, of_form(1)?]);
    }
    Ok(all)
}

/// The table, with other names for some columns.
pub(crate) fn with_columns<'a>(
    found: &TableInfo,
    names: impl IntoIterator<Item = (&'a str, String)>,
) -> TableInfo {
    let mut renamed = found.clone();
    names.into_iter().for_each(|(from, to)| rename_in_table(&mut renamed.table, from, &to));
    renamed
}

/// What holds for any second column beside this one.
pub(crate) fn hazards(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Vec<Hazard> {
    let mut hazards = vec![hazard!(PreparedSelectAll { table: found })];
    hazards.extend(second_key::racing_upserts(found, column));
    // The backfill writes every row, so the server applies these checks to rows that were exempt.
    let checks = found.table.constraints.iter().filter(|(_, known)| known.kind == ConstraintKind::Check);
    let unvalidated = checks.filter(|(_, check)| !Checking::of(&check.definition).is_valid);
    hazards.extend(unvalidated.map(|(name, _)| hazard!(FillMeetsCheck { name })));
    [hazards, dependents::taking_from_rows(rule, found, column)].concat()
}

/// Asserts that the plan knows all that depends on one of the two forms of `column`, which is called `present` when the step runs.
pub(crate) fn all_known(rule: &RuleContext<'_>, found: &TableInfo, column: &str, present: &str) -> Assertion {
    known(rule, found, column).only_on_column(&found.display_name(column), present)
}

/// The objects that the plan knows around a column.
pub(super) fn known<'a>(rule: &RuleContext<'_>, found: &'a TableInfo, column: &str) -> KnownObjects<'a, Postgres> {
    let pointing = foreign_key::pointing_at_column(rule.catalog, &found.name, column);
    KnownObjects::of(rule, found).and(pointing.into_iter().map(|key| key.name))
}

/// Makes the step check [`all_known`] under its lock.
pub(crate) fn guard_unknown(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    [column, present]: [&str; 2],
    draft: &mut Draft,
) {
    guard::protect::<Postgres>(draft, &found.name, all_known(rule, found, column, present));
}

/// SET CONSTRAINTS with a name does not reach the twin of a constraint.
pub(crate) fn deferred_by_name(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Vec<Hazard> {
    let pointing = foreign_key::pointing_at_column(rule.catalog, &found.name, column);
    let own = found.table.constraints.iter().filter(|(_, own)| references::mentions(own_part(own), column));
    let all = own.chain(pointing.iter().map(|key| (&key.name, &key.constraint)));
    all.filter(|(_, known)| Checking::of(&known.definition).validated.ends_with(" DEFERRABLE"))
        .map(|(name, _)| hazard!(TwinNotDeferred { name }))
        .collect()
}

/// Refuses what cannot have a shadow of the type `to`.
pub(crate) fn check(rule: &RuleContext<'_>, found: &TableInfo, column: &Column, to: &str) -> Result<(), Refused> {
    if column.generated.is_some() {
        return Err(refusal!(ComputedColumn { column: found.display_name(&column.name) }));
    }
    key_swap::check(rule, found, column, to)?;
    refuse_within_partitions(rule, found, &column.name)?;
    refuse_own_of_partitions(rule, &found.name.key(), &found.table, column)?;
    refuse_used(rule, found, &column.name)?;
    dependents::refuse_domain(rule, found, column, to)?;
    if !column.nullable {
        dependents::refuse_composite(rule, found, column)?;
    }
    if kind(&column.data_type) != kind(to)
        && let Some(name) = dependents::comparing(&found.table, &column.name)
    {
        return Err(refusal!(ComparedAsOldType {
            name,
            column: found.display_name(&column.name),
            from: column.data_type,
            to
        }));
    }
    dependents::refuse_whole_rows(rule, found)
}

/// What a partition has on a column, and its parent has not, would be dropped with the old column.
fn refuse_own_of_partitions(
    rule: &RuleContext<'_>,
    name: &str,
    whole: &Table,
    column: &Column,
) -> Result<(), Refused> {
    for (partition, table) in children(rule.catalog, name) {
        let is_shared = |index| whole.indexes.values().any(|over| IndexDefinition::are_alike(index, over));
        let indexes = table
            .indexes
            .iter()
            .filter(|(_, index)| !is_shared(index))
            .map(|(own, index)| (own, &index.definition));
        let is_inherited = |own: &String, constraint: &Constraint| {
            whole.constraints.contains_key(own)
                || (is_key(constraint) && whole.constraints.values().any(|over| over == constraint))
        };
        let constraints = table.constraints.iter().filter(|(own, constraint)| !is_inherited(own, constraint));
        let mut parts = indexes.chain(constraints.map(|(own, constraint)| (own, &constraint.definition)));
        if let Some((own, _)) = parts.find(|(_, definition)| references::mentions(definition, &column.name)) {
            return Err(refusal!(OwnOfPartition { what: own, partition }));
        }
        let differs = |own: &Column| {
            own.nullable != column.nullable || own.default.is_some() && own.default != column.default
        };
        if table.columns.iter().any(|own| own.name == column.name && differs(own)) {
            return Err(refusal!(OwnOfPartition { what: "the default or NOT NULL", partition }));
        }
        refuse_own_of_partitions(rule, partition, table, column)?;
    }
    Ok(())
}

/// Refuses a column that something else is made of.
pub(crate) fn refuse_used(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Result<(), Refused> {
    let shown = found.display_name(column);
    if let Some(computed) = users::generated_from(rule.catalog, found, column) {
        let (table, name) = (found.sql(), quote(&computed));
        return Err(refusal!(SourceOfComputed {
            computed: found.display_name(&computed),
            column: shown,
            table_sql: table,
            computed_sql: name
        }));
    }
    users::of_column(rule.catalog, found, column)
        .map_or(Ok(()), |what| Err(refusal!(ChangeUsed { user: what, name: shown })))
}

/// A trigger cannot move a row to another partition, and that of a table does not fire for the tables that inherit from it.
pub(crate) fn refuse_within_partitions(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
) -> Result<(), Refused> {
    let shown = found.display_name(column);
    if let Some(whole) = found.table.parents().next() {
        return Err(refusal!(InheritedColumn { column: shown, whole }));
    }
    let by = Options::of(&found.table).partitioning.map(|by| by.text);
    if by.is_some_and(|by| references::mentions(by, column)) {
        return Err(refusal!(IndexedOverPartitions { column: shown }));
    }
    if by.is_none() && !children(rule.catalog, &found.name.key()).is_empty() {
        return Err(refusal!(ColumnHasHeirs { column: shown }));
    }
    Ok(())
}

/// A foreign key that points at a partitioned table needs an index of the whole table, which its primary key cannot take over.
pub(crate) fn refuse_keys_over_partitions(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
) -> Result<(), Refused> {
    let constraints = carried(found, column, column, false)?.constraints;
    let has_key = constraints.iter().any(|(_, constraint)| constraint.kind == ConstraintKind::Exclusion)
        || !foreign_key::pointing_at_column(rule.catalog, &found.name, column).is_empty();
    if found.table.is_partitioned() && has_key {
        return Err(refusal!(IndexedOverPartitions { column: found.display_name(column) }));
    }
    key_swap::check_partitions(rule, found, column)
}

/// The steps that add the second column, fill it, and build everything on it. `shown` stands for it in messages.
pub(crate) fn build(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    shown: &str,
    of: Shadow<'_>,
) -> Result<ShadowColumn, Refused> {
    let Shadow { original, there, new, using, trigger, carried } = of;
    // Triggers fire in the order of their names, byte by byte; ours begin with the last character of ASCII.
    if let Some(later) = found.table.triggers.keys().find(|name| name.trim_matches('"').as_bytes() > &b"~m"[..]) {
        return Err(refusal!(TriggerFiresLast {
            trigger: later,
            trigger_sql: quote(later),
            table_sql: found.sql()
        }));
    }
    let table = &found.name;

    let collation = clause("COLLATE", Attributes::of(new).collation);
    let copy = ColumnCopy { table: table.sql(), source: there.name.clone(), copy: new.name.clone() };
    let column = copy.mark(table.alter(format!("ADD COLUMN {} {}{collation}", quote(&new.name), new.data_type)));
    let default = new.default.as_ref().map(|default| table.set_default(&new.name, default));
    let writers = Vec::from_iter(default.into_iter().chain(trigger.create()));
    let mut attributes = vec![copy_of_grants(found, &there.name, &new.name)];
    attributes.extend(carried.statistics.iter().flat_map(Statistics::create));
    let (first_keys, constraints): (Vec<_>, Vec<_>) =
        carried.constraints.iter().partition(|(_, key)| second_key::comes_first(key, new));
    let make = if first_keys.is_empty() {
        together([vec![column], writers, attributes].concat())
    } else {
        // Nothing writes the column until these keys are deferred.
        let empty = sync::unless(&sync::has_column(table, &new.name), &[vec![column], attributes].concat());
        let keys = first_keys.iter().flat_map(|(name, key)| drop_constraint::back(rule.catalog, found, name, key));
        one_by_one([vec![empty], keys.collect(), vec![sync::unless(&trigger.exists(), &writers)]].concat())
    };
    let mut unmake = trigger.drop();
    unmake.extend(carried.statistics.iter().map(Statistics::drop));
    unmake.push(table.alter_part("DROP COLUMN", &new.name));
    let add = Draft::new(format!("add {shown}"), Phase::Expand, make, Some(together(unmake)))
        .holds(found, ACCESS_EXCLUSIVE)
        .why("The new column is added next to the old column; a trigger keeps the two in sync.")
        .scaffolding();
    let mut not_null = not_null::step(rule.target, found, &new.name).adding(format!("NOT NULL on {shown}"));
    not_null.step.name = format!("set NOT NULL on {shown}");
    let not_null = (!there.nullable).then_some(not_null);
    let Carried { indexes, keys, pointing, .. } = carried;
    let partitions = if indexes.is_empty() { Vec::new() } else { partition_index::partitions(rule, found)? };
    let index = |(name, sql): &(String, String)| match found.table.is_partitioned() {
        true => partition_index::like(rule.catalog, found, &partitions, name, sql),
        false => build::build(table, sql.clone(), &table.beside(name)).scans(found.rows),
    };
    let online = |step: Draft| step.why("The new column gets the old column's index, built online.");
    let keys = keys.iter().map(|key| key.step().scans(found.rows));
    let mut attach: Vec<Draft> = indexes.iter().map(index).chain(keys).map(online).collect();
    let constrained = |table: &TableInfo, name: &str, constraint: &Constraint| {
        drop_constraint::added_online(rule.catalog, table, name, constraint)
            .why("The new column gets the old column's constraint, validated online.")
    };
    attach.extend(constraints.iter().map(|(name, constraint)| constrained(found, name, constraint)));
    let incoming =
        |key: &IncomingKey| constrained(&TableInfo::unknown(key.of.clone()), &key.name, &key.constraint);
    attach.extend(pointing.iter().map(incoming));
    // The key is on the existing column.
    let in_force = |column: String| if column == original { there.name.clone() } else { column };
    let key = found.key_or_place(rule.target)?.into_iter().map(in_force).collect();
    let write = RowWrite::Copy(format!("{} = {using}", quote(&new.name)));
    let fill =
        backfill::fill(found, shown, found.batches(key, write, Some(format!("{} IS NULL", quote(&new.name)))));
    let revert_guard = unknown_objects::on_new_column(rule, found, shown, &new.name);
    Ok(ShadowColumn { shown: shown.to_owned(), add, revert_guard, fill, not_null, attach })
}

/// Proof that both columns hold the same.
pub(crate) fn proof(found: &TableInfo, shown: &str, [column, other]: [&str; 2], differs: &str) -> Draft {
    shadow_column::compare(
        shown,
        found.no_row(format!("every row has the same value in {column} and {other}"), differs),
    )
}

/// The statements that add and drop a check that `copy` has the `value`. A write that bypasses the trigger would reach only one of the
/// two columns, and be lost with it. `of` is the original name of the column.
pub(crate) fn equality_check(found: &TableInfo, of: &str, copy: &str, value: &str) -> [String; 2] {
    // As an operator, this comparison would not survive a dump.
    let are_equal = format!("pg_catalog.record_image_eq(ROW({}), ROW({value}))", quote(copy));
    let check = found.name.own("equal", of);
    [
        found.name.add_constraint(&check, format!("CHECK ({are_equal}) NOT VALID")),
        found.name.drop_constraint(&check),
    ]
}

/// Renames the old column to a name that applications do not know. Its trigger goes on keeping it in sync.
pub(crate) fn hide(found: &TableInfo, [column, hidden]: [&str; 2], [before, after]: [&Trigger; 2]) -> Draft {
    let rename =
        |from, to, trigger: &Trigger| [vec![found.name.rename_column(from, to)], trigger.replace()].concat();
    removal::hiding(
        found,
        found.display_name(column),
        rename(column, hidden, after),
        rename(hidden, column, before),
    )
}

/// The names of each index and constraint on the new column and on the old one, and true for an index.
fn pairs<'a>(come: &'a Carried, kept: &'a Carried) -> Vec<(&'a str, &'a str, bool)> {
    let indexes = come.indexes.iter().zip(&kept.indexes).map(|(new, old)| (&*new.0, &*old.0, true));
    let constraints = come.constraints.iter().zip(&kept.constraints).map(|(new, old)| (&*new.0, &*old.0, false));
    indexes.chain(constraints).collect()
}

/// In the transaction that exchanges the columns, what is on the new one takes over the replica identity, CLUSTER ON and the comments;
/// and back.
pub(crate) fn hand_over(found: &TableInfo, [come, kept]: [&Carried; 2], exchange: &mut Draft) {
    let (pairs, identity) = (pairs(come, kept), Options::of(&found.table).replica_identity);
    if let Some((new, old, _)) = pairs.iter().find(|(_, old, _)| identity == Identity::Index(old)) {
        let set = |index| found.name.alter_part("REPLICA IDENTITY USING INDEX", index);
        exchange.append(set(new), set(old));
    }
    if !pairs.is_empty() {
        let block = |body: String| sync::do_block(&format!("\nDECLARE\n  remark text;\nBEGIN\n{body}END "));
        let there = pairs.iter().map(|(new, old, is_index)| commented(found, old, new, *is_index));
        let back = pairs.iter().map(|(new, old, is_index)| commented(found, new, old, *is_index));
        exchange.append(block(there.collect()), block(back.collect()));
    }
}

/// The comment and the CLUSTER ON of an index or constraint, for another one.
fn commented(found: &TableInfo, from: &str, to: &str, is_index: bool) -> String {
    let table = found.sql();
    let (remark, target) = if is_index {
        let [from, to] = [from, to].map(|index| found.name.beside(index).sql());
        let remark = format!("pg_catalog.obj_description({}::pg_catalog.regclass, 'pg_class')", literal(&from));
        (remark, format!("INDEX {to}"))
    } else {
        let [relation, from] = [&table, from].map(literal);
        let remark = format!(
            "(SELECT pg_catalog.obj_description(known.oid, 'pg_constraint') FROM pg_catalog.pg_constraint AS known \
             WHERE known.conrelid = {relation}::pg_catalog.regclass AND known.conname = {from})"
        );
        (remark, format!("CONSTRAINT {} ON {table}", quote(to)))
    };
    let comment = literal(&format!("COMMENT ON {} IS %L", target.replace('%', "%%")));
    let has_index =
        is_index || [from, to].iter().any(|name| found.table.constraints.get(*name).is_some_and(is_key));
    let cluster = format!(
        "  IF (SELECT indisclustered FROM pg_catalog.pg_index WHERE indexrelid = {}) THEN\n    {};\n  END IF;\n",
        regclass(found, from),
        found.name.alter_part("CLUSTER ON", to)
    );
    format!(
        "  remark := {remark};\n  IF remark IS NOT NULL THEN\n    EXECUTE pg_catalog.format({comment}, remark);\n  END IF;\n{}",
        if has_index { &cluster } else { "" }
    )
}

/// See [`shadow_column::fits`]. `again` is what becomes of a value that goes back and comes again.
pub(crate) fn fits(found: &TableInfo, column: &str, back: &str, data_type: &str, again: Option<&str>) -> Draft {
    let changes = clause("OR", again.map(|again| sync::differs(&quote(column), again)));
    let misfits = format!("{} IS NOT NULL AND ((({back})::{data_type}) IS NULL{changes})", quote(column));
    shadow_column::fits(found, column, data_type, &misfits)
}

/// Gives what was carried its own names, now that they are free.
pub(crate) fn renamed(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    own: &Carried,
    wanted: &Carried,
) -> Option<Draft> {
    let rename = |from: &str, to: &str, is_index: bool| match is_index {
        true => found.name.beside(from).rename_index(to),
        false => found.name.rename_constraint(from, to),
    };
    let both_ways = |(own, wanted, is_index)| (rename(own, wanted, is_index), rename(wanted, own, is_index));
    let (mut forward, mut revert): (Vec<_>, Vec<_>) = pairs(own, wanted).into_iter().map(both_ways).unzip();
    for (own, wanted) in own.parts.iter().zip(&wanted.parts) {
        forward.push(own.rename_index(&wanted.name));
        revert.push(wanted.rename_index(&own.name));
    }
    let parts = own.constraint_parts.iter().map(|own| own.name.clone()).zip(wanted.constraint_parts.clone());
    let incoming =
        wanted.pointing.iter().flat_map(|key| key.with_common_parts(rule.catalog).map(|part| (key.own(), part)));
    for (own, wanted) in parts.chain(incoming) {
        forward.push(wanted.table.rename_constraint(&own, &wanted.name));
        revert.push(wanted.table.rename_constraint(&wanted.name, &own));
    }
    forward.extend(wanted.node_parts.iter().map(Parts::rename));
    revert.extend(own.node_parts.iter().map(Parts::rename));
    for key in &wanted.pointing {
        forward.extend(key.node_parts(rule.catalog, &key.name).as_ref().map(Parts::rename));
        revert.extend(key.node_parts(rule.catalog, &key.own()).as_ref().map(Parts::rename));
    }
    forward.extend(own.statistics.iter().zip(&wanted.statistics).map(|(own, wanted)| own.renamed(wanted)));
    revert.extend(own.statistics.iter().zip(&wanted.statistics).map(|(own, wanted)| wanted.renamed(own)));
    if forward.is_empty() {
        return None;
    }
    let draft = step(format!("rename the indexes and constraints of {found}"), Phase::Contract, forward, revert)
        .holds(found, if own.constraints.is_empty() { SHARE_UPDATE_EXCLUSIVE } else { ACCESS_EXCLUSIVE })
        .why("Indexes and constraints get their final names.");
    let others = wanted.pointing.iter().filter(|key| key.of != found.name);
    Some(draft.holds_all(others.map(|key| &key.of), ACCESS_EXCLUSIVE).restored_at_once())
}

/// Rights on a column, its comment and its statistics target, for another one: they stand in the server's catalog only.
/// Each partition has its own.
pub(crate) fn copy_of_grants(found: &TableInfo, from: &str, to: &str) -> String {
    let [table, from, to] = [&found.sql(), from, to].map(literal);
    let (variable, body) = if found.table.is_partitioned() {
        let parts = format!("SELECT relid::text FROM pg_catalog.pg_partition_tree({table}) ORDER BY level");
        (
            "  part text;\n",
            format!("  FOR part IN {parts} LOOP\n{}  END LOOP;\n", copying_grants("part", &from, &to)),
        )
    } else {
        ("", copying_grants(&table, &from, &to))
    };
    sync::do_block(&format!(
        "\nDECLARE\n  given record;\n  remark text;\n  setting text;\n{variable}BEGIN\n{body}END "
    ))
}

/// The statements for one table. The arguments are SQL for the names.
fn copying_grants(sql: &str, from: &str, to: &str) -> String {
    format!(
        "  FOR given IN\n    SELECT one.privilege_type AS what, one.is_grantable AS passes_on,\n      \
         CASE one.grantee WHEN 0 THEN 'PUBLIC' ELSE one.grantee::pg_catalog.regrole::text END AS whom\n    \
         FROM pg_catalog.pg_attribute AS known, pg_catalog.aclexplode(known.attacl) AS one\n    \
         WHERE known.attrelid = {sql}::pg_catalog.regclass AND known.attname = {from}\n  LOOP\n    \
         EXECUTE pg_catalog.format('GRANT %s (%I) ON %s TO %s%s', given.what, {to}, {sql}, given.whom,\n      \
         CASE WHEN given.passes_on THEN ' WITH GRANT OPTION' ELSE '' END);\n  END LOOP;\n  \
         SELECT pg_catalog.col_description(known.attrelid, known.attnum) INTO remark FROM pg_catalog.pg_attribute AS known\n    \
         WHERE known.attrelid = {sql}::pg_catalog.regclass AND known.attname = {from};\n  \
         IF remark IS NOT NULL THEN\n    EXECUTE pg_catalog.format('COMMENT ON COLUMN %s.%I IS %L', {sql}, {to}, remark);\n  END IF;\n  \
         FOR setting IN\n    SELECT CASE WHEN known.attstattarget >= 0 THEN 'SET STATISTICS ' || known.attstattarget END\n    \
         FROM pg_catalog.pg_attribute AS known WHERE known.attrelid = {sql}::pg_catalog.regclass AND known.attname = {from}\n    \
         UNION ALL SELECT 'SET (' || pg_catalog.array_to_string(known.attoptions, ', ') || ')'\n    \
         FROM pg_catalog.pg_attribute AS known WHERE known.attrelid = {sql}::pg_catalog.regclass AND known.attname = {from}\n  LOOP\n    \
         IF setting IS NOT NULL THEN\n      EXECUTE pg_catalog.format('ALTER TABLE %s ALTER COLUMN %I %s', {sql}, {to}, setting);\n    END IF;\n  END LOOP;\n"
    )
}

/// Which way values go. Only a column that applications know is a source: whoever writes whole rows puts anything into the other.
#[derive(Clone, Copy)]
pub(crate) enum Flow {
    /// The misfit is that of the new column.
    Both(Misfit),
    /// As `Both`, and a client's write of a misfit fails. A row that has one already can still be updated.
    Sealed,
    /// From the old column to the new one.
    Forward(Misfit),
    Back(Misfit),
}

/// What a trigger does with a value that the other column cannot hold.
#[derive(Clone, Copy)]
pub(crate) enum Misfit {
    /// The client's write fails.
    Fails,
    /// The other column gets NULL, which a comparison finds before anybody relies on it.
    BecomesNull,
}

impl Misfit {
    /// Of a new column, while releases run that do not know it. Not every json is valid jsonb.
    pub(crate) fn of_new(there: &Column, new: &Column) -> Self {
        if there.data_type == "json" && new.data_type == "jsonb" { Self::BecomesNull } else { Self::Fails }
    }

    fn assign(self, target: &str, value: &str) -> String {
        match self {
            Self::Fails => format!("{target} := {value}"),
            Self::BecomesNull => {
                format!("BEGIN {target} := {value}; EXCEPTION WHEN {} THEN {target} := NULL; END", misfits::ERRORS)
            }
        }
    }
}

/// The trigger between two columns. `ways` give the new form and the old one, over the columns of the row.
pub(crate) fn trigger(found: &TableInfo, columns: [&Column; 2], ways: [&str; 2], of: &str, flow: Flow) -> Trigger {
    let [there, new] = columns;
    let (old_form, new_form) = (format!("NEW.{}", quote(&there.name)), format!("NEW.{}", quote(&new.name)));
    let is_column = |sql: &str| found.table.columns.iter().chain(columns).any(|known| quote(&known.name) == sql);
    let over = |sql| if is_column(sql) { format!("NEW.{sql}") } else { sync::over_row("NEW", &found.name, sql) };
    let [using, back] = ways.map(over);
    let mut is_other = sync::differs(&new_form, "lockstep_made");
    if using.starts_with('(') {
        // A value may be what becomes of NULL.
        is_other = format!("{is_other} OR ({old_form} IS NULL AND {new_form} IS NOT NULL)");
    }
    let made = format!("  lockstep_made {};\n", new.data_type);
    let misfit = match flow {
        Flow::Both(misfit) => misfit,
        Flow::Sealed => Misfit::BecomesNull,
        Flow::Forward(_) | Flow::Back(_) => Misfit::of_new(there, new),
    };
    let make = misfit.assign("lockstep_made", &using);
    let trigger = |declarations: &str, body: String| Trigger::new(&found.name, "sync", of, declarations, &body);
    let set_old = match flow {
        Flow::Forward(misfit) => return trigger("", format!("  {};\n", misfit.assign(&new_form, &using))),
        Flow::Back(misfit) => {
            let set_old = misfit.assign(&old_form, &back);
            return trigger(&made, format!("  {make};\n  IF {is_other} THEN\n    {set_old};\n  END IF;\n"));
        }
        Flow::Both(_) | Flow::Sealed => format!("{old_form} := {back}"),
    };
    let initial = clause(":=", new.default.as_ref());
    let mut is_given = sync::differs(&new_form, "lockstep_initial");
    if new.default.is_some() && new.default == there.default && !using.starts_with('(') {
        // A whole row from a release that knows only the old column has NULL in the new one, not its default.
        let is_old_given = sync::differs("lockstep_made", "lockstep_initial");
        is_given = format!("{is_given} AND NOT ({new_form} IS NULL AND {is_old_given})");
    }
    let new_changed = sync::differs(&new_form, &format!("OLD.{}", quote(&new.name)));
    let old_changed = sync::differs(&old_form, &format!("OLD.{}", quote(&there.name)));
    let mut body = format!(
        "  {make};\n  IF TG_OP = 'INSERT' THEN\n    IF NOT ({is_given}) THEN\n      {new_form} := lockstep_made;\n    \
         ELSIF {is_other} THEN\n      {set_old};\n    END IF;\n  ELSIF {new_changed} THEN\n    IF {is_other} THEN\n      \
         {set_old};\n    END IF;\n  ELSIF {old_changed} OR ({new_form} IS NULL AND {old_form} IS NOT NULL) THEN\n    \
         {new_form} := lockstep_made;\n  ELSIF {old_form} IS NULL AND {new_form} IS NOT NULL AND ({is_other}) THEN\n    \
         {set_old};\n  END IF;\n"
    );
    let mut declarations = format!("  lockstep_initial {}{initial};\n{made}", new.data_type);
    if matches!(misfit, Misfit::BecomesNull) {
        // Converting again raises the error. A misfit that is what `back` makes of NULL could not be found later, so it always fails.
        let can_be_found = sync::differs(&old_form, &format!("({back})::{}", there.data_type));
        let mut reject = format!("lockstep_made := {using}");
        if !matches!(flow, Flow::Sealed) {
            reject = format!("IF NOT ({can_be_found}) THEN {reject}; END IF");
        }
        declarations += &format!("  lockstep_written boolean := TG_OP = 'INSERT' OR {old_changed};\n");
        body += &format!("  IF lockstep_written AND {new_form} IS NULL THEN\n    {reject};\n  END IF;\n");
    }
    trigger(&declarations, body)
}
