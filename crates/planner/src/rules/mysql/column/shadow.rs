//! These engines' statements for a [`ShadowColumn`]: the column, and the keys that are carried over to it.

use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::column::{self, New, fill};
use crate::rules::mysql::index::key::{self, ForeignKey, Key};
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::{constraint, schema, sync};
use crate::rules::strategy::shadow_column::ShadowColumn;

/// A column beside another one.
pub(crate) struct Shadow<'a> {
    pub(crate) found: &'a Found,
    /// The column that comes, as long as both are there: it may be NULL.
    pub(crate) new: New,
    /// The same, for messages.
    pub(crate) shown: String,
    /// What fills it, over the columns of the row.
    pub(crate) using: String,
    /// Which rows still need it.
    pub(crate) only_where: String,
    /// A default that must be there as long as both columns are: it tells a value that was left out from NULL.
    pub(crate) default: Option<String>,
    /// What keeps both in step.
    pub(crate) triggers: &'a sync::Triggers,
    /// Keys that it gets.
    pub(crate) carried: &'a Carried,
    /// The other column, where the server moves it to the present time by then.
    pub(crate) moving: Option<String>,
}

/// Keys on a column, as they are to be on another one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Carried {
    /// Each with its name.
    pub(crate) indexes: Vec<Key>,
    pub(crate) foreign_keys: Vec<(String, ForeignKey)>,
}

/// What is on `column`, for a column `other`; `naming` gives the names.
pub(crate) fn carried(
    found: &Found,
    column: &str,
    other: &str,
    naming: impl Fn(&str) -> String,
) -> Result<Carried, Refused> {
    let mut carried = Carried::default();
    for (name, index) in &found.table.indexes {
        let unreadable = || refusal!(UnreadableIndex(name));
        let mut key = key::of_index(&index.definition).ok_or_else(unreadable)?;
        if !key.columns.iter().flatten().any(|known| same(known, column)) {
            if mentions(&index.definition, column) && key.columns.contains(&None) {
                return Err(unreadable());
            }
            continue;
        }
        if algorithm::blocks(key.kind) {
            return Err(refusal!(IndexRebuildBlocks(name, found)));
        }
        for (part, known) in key.parts.iter_mut().zip(&mut key.columns) {
            if let Some(known) = known.as_mut().filter(|known| same(known, column)) {
                part.replace_range(..q(known).len(), &q(other));
                other.clone_into(known);
            }
        }
        key.name = Some(naming(name));
        carried.indexes.push(key);
    }
    for (name, mut key) in schema::foreign_keys(&found.table) {
        if includes(&key.columns, column) {
            key.columns.iter_mut().filter(|known| same(known, column)).for_each(|known| other.clone_into(known));
            carried.foreign_keys.push((naming(&name), key));
        }
    }
    Ok(carried)
}

/// With triggers on its table, a NOT NULL enum no longer gets its first label by itself.
pub(crate) fn implicit_defaults(found: &Found) -> impl Iterator<Item = Hazard> {
    let has_one =
        |column: &&Column| column.data_type.starts_with("enum") && !column.nullable && column.default.is_none();
    let columns = found.table.columns.iter().filter(has_one);
    columns.map(|column| hazard!(ImplicitDefaultLost(found.shown(&column.name))))
}

/// Refuses what cannot have a shadow.
pub(crate) fn check(rule: &Rule<'_>, found: &Found, column: &Column) -> Result<(), Refused> {
    let shown = found.shown(&column.name);
    if Attributes::of(column).auto_increment {
        return Err(refusal!(ShadowOfAutoIncrement(shown)));
    }
    if column.data_type.contains('?') {
        return Err(refusal!(UnreadableLabels(shown)));
    }
    algorithm::refuse_beside_virtual_index(rule.target, found)?;
    if column.generated.is_some() {
        return Err(refusal!(ComputedColumn(shown)));
    }
    if schema::is_of_key(&found.table, &column.name) {
        return Err(refusal!(ShadowOfPrimaryKey(shown)));
    }
    if let Some((other, name)) = pointing_at(rule, &found.name, Some(&column.name)) {
        return Err(refusal!(ShadowOfReferenced(name, other, shown)));
    }
    if let Some((name, _)) =
        schema::foreign_keys_on(&found.table, &column.name).find(|(_, key)| key.updates_rows())
    {
        return Err(refusal!(ShadowOfCascade(name, shown)));
    }
    if let Some(what) = mentioned_elsewhere(rule, found, &column.name) {
        return Err(refusal!(ChangeUsed(what, shown)));
    }
    Ok(())
}

/// A foreign key of any table that points at this one: its table and its name.
pub(crate) fn pointing_at(rule: &Rule<'_>, target: &str, column: Option<&str>) -> Option<(String, String)> {
    let mut keys = schema::foreign_keys_to(rule.catalog, target);
    let (table, name, _) =
        keys.find(|(.., key)| column.is_none_or(|column| includes(&key.target_columns, column)))?;
    Some((table.clone(), name))
}

/// A view, trigger, check, default or computed column that uses the column.
pub(crate) fn mentioned_elsewhere(rule: &Rule<'_>, found: &Found, column: &str) -> Option<String> {
    let table = &found.table;
    let uses = |text: Option<&str>| text.is_some_and(|text| mentions(text, column));
    let others = || table.columns.iter().filter(|known| !same(&known.name, column));
    let computed = others().find(|known| uses(Attributes::of(known).check) || uses(known.generated.as_deref()));
    let default = others().find(|known| uses(known.default.as_deref()));
    let mut checks = table.constraints.iter().filter(|(_, known)| known.kind == ConstraintKind::Check);
    let check = checks.find(|(_, known)| mentions(&known.definition, column));
    let trigger = table.triggers.iter().find(|(_, text)| mentions(text, column));
    let partition = Options::of(table).partitioning.filter(|by| mentions(by.text, column));
    computed
        .map(|known| found.shown(&known.name))
        .or_else(|| default.map(|known| format!("the default of {}", found.shown(&known.name))))
        .or_else(|| check.map(|(name, _)| format!("check {name}")))
        .or_else(|| trigger.map(|(name, _)| format!("trigger {name}")))
        .or_else(|| partition.map(|_| "the partitioning".to_owned()))
        .or_else(|| used_by(rule, &found.name, Some(column)))
}

/// A view, routine, event or another table's trigger that uses the table, and the column of it.
pub(crate) fn used_by(rule: &Rule<'_>, table: &str, column: Option<&str>) -> Option<String> {
    let uses = |text: &str| mentions(text, table) && column.is_none_or(|column| mentions(text, column));
    let objects = rule.catalog.schema.objects.iter().find_map(|(kind, objects)| {
        objects.iter().find(|(_, text)| uses(text)).map(|(name, _)| format!("{kind} {name}"))
    });
    let others = rule.catalog.schema.tables.iter().filter(|(name, _)| *name != table);
    let mut triggers = others.flat_map(|(_, table)| &table.triggers);
    objects.or_else(|| triggers.find(|(_, text)| uses(text)).map(|(name, _)| format!("trigger {name}")))
}

/// The steps that make the second column, all of its rows filled and everything on it.
pub(crate) fn build(rule: &Rule<'_>, shadow: &Shadow<'_>) -> Result<ShadowColumn, Refused> {
    let Shadow { found, new, shown, .. } = shadow;
    let (table, target) = (&found.name, rule.target);
    let mut make = vec![rule.alter(table, new.adding(), algorithm::add_column(target, new.position.is_some()))];
    if let Some(default) = &shadow.default {
        let clause = column::set_default(target.engine, new, default);
        make.push(rule.alter(table, clause, Algorithm::Instant));
    }
    make.extend(shadow.triggers.create.clone());
    let unmake = [shadow.triggers.drop.clone(), vec![algorithm::dropped(rule, found, &new.name)]].concat();
    let why = "The new form beside the old one; triggers write each when a client writes the other.";
    let add = found.ddl(format!("add {shown}"), Phase::Expand, make, unmake).why(why).as_scaffolding().unmerged();
    let add = algorithm::with_room_for_versions(add, target, table);
    let write = RowWrite::Set(fill::set(found, &new.name, &shadow.using, shadow.moving.as_deref()));
    let fill =
        backfill::fill(found, shown, found.batches(found.batch_key()?, write, Some(shadow.only_where.clone())));
    let indexes = shadow.carried.indexes.iter().map(|key| {
        let name = key.name.as_deref().unwrap_or_default();
        let clauses = [format!("ADD {}", key.written(name)), format!("DROP INDEX {}", q(name))];
        rule.altering(found, format!("index {name} of {table}"), Phase::Validate, clauses, [Algorithm::NoCopy; 2])
            .why("What the old form has, the new one has too; built online.")
    });
    let foreign =
        shadow.carried.foreign_keys.iter().map(|(name, key)| foreign_key(rule, table, name, key, found.rows));
    Ok(ShadowColumn { shown: shown.clone(), add, fill, not_null: None, attach: indexes.chain(foreign).collect() })
}

/// A foreign key of a table whose rows are known to have their parents.
pub(crate) fn foreign_key(rule: &Rule<'_>, table: &str, name: &str, key: &ForeignKey, rows: Option<u64>) -> Draft {
    added(rule, table, name, key, &key.adding(name)).goes_through(rows)
}

/// The step that takes a foreign key of the table away, and brings it back.
pub(crate) fn without(rule: &Rule<'_>, found: &Found, name: &str, key: &ForeignKey, rows: Option<u64>) -> Draft {
    let clause = constraint::adding_again(&found.table, name, key);
    added(rule, &found.name, name, key, &clause).goes_through(rows).reversed()
}

fn added(rule: &Rule<'_>, table: &str, name: &str, key: &ForeignKey, clause: &str) -> Draft {
    let (add, drop) = (constraint::unchecked(rule, table, clause), constraint::key_dropped(rule, table, name));
    let why = "What points from the old form points from the new one too: both hold the same, so nothing is checked again.";
    let step = step(format!("add {name} of {table}"), Phase::Validate, add, drop);
    step.holds(table, ONLINE).holds(&key.target, EXCLUSIVE).why(why)
}

/// Gives what was carried its own names, now that they are free.
pub(crate) fn renamed(rule: &Rule<'_>, found: &Found, own: &Carried, wanted: &Carried) -> Option<Draft> {
    let table = &found.name;
    let rename = |from: &str, to: &str| rule.rename(found, "INDEX", from, to);
    let drop = |name: &str| constraint::key_dropped(rule, table, name);
    let add = |name: &str, key: &ForeignKey| constraint::unchecked(rule, table, &key.adding(name));
    let (mut forward, mut revert) = (Vec::new(), Vec::new());
    for (key, wanted) in own.indexes.iter().zip(&wanted.indexes) {
        let (from, to) = (key.name.clone().unwrap_or_default(), wanted.name.clone().unwrap_or_default());
        forward.push(rename(&from, &to));
        revert.insert(0, rename(&to, &from));
    }
    for ((from, key), (to, _)) in own.foreign_keys.iter().zip(&wanted.foreign_keys) {
        forward.extend(add(to, key));
        forward.push(drop(from));
        revert.splice(0..0, add(from, key).into_iter().chain([drop(to)]));
    }
    (!forward.is_empty()).then(|| {
        let step = found.ddl(format!("names of what is on {table}"), Phase::Contract, forward, revert);
        step.why("Keys get the names that the statement leaves them.").restored_at_once()
    })
}

/// A name of our own for something that takes the place of another.
pub(crate) fn own(found: &Found, name: &str) -> String {
    name::own("twin", &[&found.name, name])
}
