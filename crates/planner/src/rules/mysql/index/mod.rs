//! Indexes: built and dropped online.

use crate::draft::{Draft, Drafts};
use crate::fold::mysql::{keys, schema};
use crate::name::own;
use crate::rules::mysql::constraint;
use crate::rules::mysql::dialect::{RuleContext, TableInfo, step};
use crate::rules::mysql::lock::{Algorithm, EXCLUSIVE, ONLINE};
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{Hazard, Refused, hazard, notice, refusal};
use lockstep_core::schema::{Index, Table};
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::mysql::key::{ForeignKey, Key, KeyKind, PRIMARY};
use lockstep_sql::mysql::text::{self, quote, same};

pub(crate) fn add(rule: &mut RuleContext<'_>, found: &TableInfo, key: &Key) -> Planned {
    let key = &keys::with_name(&found.table, key);
    let (name, columns) = (&key.name, key.columns());
    match schema::index(&found.table, name) {
        Some(_) if key.if_not_exists => return Ok(nothing(found, notice!(Exists { kind: "index", name }))),
        Some(_) => return Err(refusal!(NewNameExists { shown: format!("index {name} of {found}"), name })),
        None => columns.iter().try_for_each(|column| found.column(column).map(drop))?,
    }
    refuse_blocking(rule, found, key)?;
    keys::put_key(rule.table_mut(found), key);
    // The rows get the order of this key; until now they have none.
    let may_order = key.is_unique() && schema::may_order_rows(&found.table, &columns);
    let orders = may_order && schema::clustered_by(&found.table).is_none();
    let forward = rule.alter(found, key.adding(), if orders { Algorithm::Inplace } else { Algorithm::NoCopy });
    let (given_up, two_names) = (given_up(&found.table, key), !rule.is_mysql() && !orders);
    let revert = undone(&found.name, &given_up, key, two_names).into_iter().flat_map(|clause| match orders {
        true => vec![rule.alter(found, clause, Algorithm::Copy)],
        false if given_up.is_empty() => vec![rule.alter(found, clause, Algorithm::NoCopy)],
        false => constraint::unchecked(rule, &found.name, &clause),
    });
    let (phase, why) = match key.is_unique() {
        true => (Phase::Validate, "The index is built online; the step fails if it finds a duplicate."),
        false => (Phase::Expand, "The index is built online."),
    };
    let parents = given_up.iter().map(|(foreign, _)| &foreign.target).filter(|target| **target != found.name);
    let step = step(format!("create index {name} on {found}"), phase, forward, Vec::from_iter(revert))
        .goes_through(found.rows)
        .why(why);
    let step = step.holds(found, ONLINE).holds_all(parents, EXCLUSIVE);
    let drafts = built(found, key, step).of_index(found.building(name, key.is_unique()));
    Ok(drafts.with_hazards(orders.then(|| hazard!(RollbackCopiesKeyless { table: found }))).of_columns(&[]))
}

/// Refuses an index during whose build others cannot write. For an expression, MySQL adds a hidden column.
fn refuse_blocking(rule: &RuleContext<'_>, found: &TableInfo, key: &Key) -> Result<(), Refused> {
    if key.blocks() {
        return Err(refusal!(FulltextIndexBlocks { table: found }));
    }
    if schema::hash_key(&found.table).is_some() {
        rule.refuse_beside_virtual_index(found)?;
    }
    if rule.is_mysql() && key.has_expression() {
        Err(refusal!(ExpressionIndexBlocks { table: found }))
    } else {
        Ok(())
    }
}

/// Completes the step that builds an index.
fn built(found: &TableInfo, key: &Key, mut step: Draft) -> Drafts {
    step.step.can_follow_release = key.kind == KeyKind::Plain;
    let can_be_checked = key.is_unique() && !key.has_expression();
    step.require(can_be_checked.then(|| constraint::duplicates(&found.name, &key.columns())));
    on(found, vec![step])
}

/// How an index comes back.
fn building(rule: &RuleContext<'_>, found: &TableInfo, known: &Index) -> Algorithm {
    let blocks = Key::of(known).is_some_and(|key| refuse_blocking(rule, found, &key).is_err());
    if blocks { Algorithm::Copy } else { Algorithm::NoCopy }
}

/// Foreign keys whose index the server itself made and gives up when the new one serves as well, each with that index. One that a person
/// made stays; which it was cannot be seen.
pub(crate) fn given_up<'a>(table: &'a Table, key: &Key) -> Vec<(ForeignKey, &'a str)> {
    let is_given_up = |(name, index): &(&String, &Index)| {
        let columns = Key::of(index).map(|index| index.columns()).unwrap_or_default();
        let begins = text::same_list(&columns, key.columns().get(..columns.len()).unwrap_or_default());
        // Where another one serves, it is gone already, or stays.
        begins && !schema::has_index_for(table, &columns, Some(name))
    };
    let with_index = |foreign: ForeignKey| {
        let (name, _) = constraint::made_for(table, &foreign).find(is_given_up)?;
        // Of two keys with one index, the one whose name it has brings it back.
        (*name == foreign.name || !table.constraints.contains_key(name)).then_some((foreign, name.as_str()))
    };
    schema::foreign_keys(table).filter_map(with_index).collect()
}

/// What drops a new index, as the clauses of one statement or two. Foreign keys are recreated with it, so that the server makes their
/// indexes again, too: under another name first, as one name cannot go and come in one statement. The server calls the index by what
/// stands where a constraint's name does. Only MariaDB, when it does not copy the table, takes `two_names`: another one for the key.
/// Otherwise a twin with the index's name comes and goes.
pub(crate) fn undone(table: &str, given_up: &[(ForeignKey, &str)], key: &Key, two_names: bool) -> Vec<String> {
    let (mut first, mut second) = (Vec::new(), Vec::new());
    for (foreign, index) in given_up {
        let (twin, between) = (foreign.named(index), foreign.named(&own("again", &[table, &foreign.name])));
        if !two_names && foreign.name != *index {
            first.push(twin.adding());
            second.push(twin.dropping());
        } else {
            let definition = foreign.definition().replacen("KEY ", &format!("KEY {} ", quote(&foreign.name)), 1);
            first.extend([foreign.dropping(), between.adding()]);
            second.extend([between.dropping(), format!("ADD CONSTRAINT {} {definition}", quote(index))]);
        }
    }
    first.push(key.dropping());
    [first, second].into_iter().filter(|clauses| !clauses.is_empty()).map(|clauses| clauses.join(", ")).collect()
}

pub(crate) fn drop_of(rule: &mut RuleContext<'_>, found: &TableInfo, name: &str) -> Planned {
    let (name, index) = match schema::index(&found.table, name) {
        Some(known) => known,
        None if same(name, PRIMARY) => return Err(refusal!(DropPrimaryKeyAlone { table: found })),
        None => return Err(refusal!(NoIndexOfTable { table: found, name })),
    };
    let table = &found.table;
    // A foreign key needs an index on either side of it.
    let own = schema::foreign_keys(table).map(|key| (key.name, key.columns));
    let pointing =
        schema::foreign_keys_to(rule.catalog, &found.name).map(|(_, key)| (key.name, key.target_columns));
    let has_index = |columns: &[String], without| schema::has_index_for(table, columns, without);
    if let Some((key, _)) = own.chain(pointing).find(|(_, on)| has_index(on, None) && !has_index(on, Some(name))) {
        return Err(refusal!(IndexNeeded { key, name, table: found }));
    }
    if index.unique && Key::of(index).is_some_and(|key| schema::may_order_rows(table, &key.columns())) {
        return Err(refusal!(DropClusteredIndex { table: found, name }));
    }
    keys::drop_index(rule.table_mut(found), name);
    let drafts = on(found, vec![dropped(rule, found, name, index)]).of_index(found.dropping(name, index.unique));
    Ok(drafts.with_hazards(index.unique.then(|| hazard!(UpsertDuplicates { name }))))
}

/// A step that drops an index, and builds it again when it is undone.
pub(crate) fn dropped(rule: &RuleContext<'_>, found: &TableInfo, name: &str, known: &Index) -> Draft {
    let forward = rule.alter(found, format!("DROP INDEX {}", quote(name)), Algorithm::NoCopy);
    let revert = rule.alter(found, format!("ADD {}", known.definition), building(rule, found, known));
    let mut step = found.ddl(format!("drop index {name} of {found}"), Phase::Contract, forward, revert);
    if !known.unique {
        // Nobody says an index's name but in a hint.
        step.step.requires = ClientRequirement::Nothing;
    }
    step.why("Queries that used the index may become slow; a rollback rebuilds it.")
}

/// Dropped and added under the same name, in one statement.
pub(crate) fn replaced(rule: &mut RuleContext<'_>, found: &TableInfo, key: &Key) -> Planned {
    refuse_blocking(rule, found, key)?;
    let Some((name, known)) = schema::index(&found.table, &key.name) else {
        return add(rule, found, key);
    };
    keys::drop_index(rule.table_mut(found), name);
    let key = keys::put_key(rule.table_mut(found), key).named(name);
    let clauses = [&key.written(), &known.definition].map(|added| format!("{}, ADD {added}", key.dropping()));
    let algorithms = [Algorithm::NoCopy, building(rule, found, known)];
    let step =
        rule.altering(found, format!("rebuild index {name} of {found}"), Phase::Validate, clauses, algorithms);
    let step = step.why("The new index is built online, and replaces the old index atomically.");
    // Upserts of the old release rely on the old key.
    let stays_unique = key.is_unique() && Key::of(known).is_some_and(|old| old.columns() == key.columns());
    if known.unique && !stays_unique {
        let hazards = [hazard!(UpsertDuplicates { name }), Hazard::UniqueUntilDropped];
        return Ok(built(found, &key, step.requires_understanding()).with_hazards(hazards));
    }
    Ok(built(found, &key, step))
}

pub(crate) fn rename(rule: &mut RuleContext<'_>, found: &TableInfo, from: &str, to: &str) -> Planned {
    schema::index(&found.table, from).ok_or_else(|| refusal!(NoIndexOfTable { table: found, name: from }))?;
    keys::rename_index(rule.table_mut(found), from, to);
    let [forward, revert] = rule.rename(found, "INDEX", from, to);
    let (verb, why) = match from == to {
        true => (
            "keep",
            "If the server created this index for a foreign key, it would drop the index when a new key is added.",
        ),
        false => ("rename", "Only the catalog changes; clients name an index only in hints."),
    };
    let step = found.ddl(format!("{verb} index {from} of {found}"), Phase::Expand, forward, revert);
    Ok(on(found, vec![step.can_follow_release().why(why)]).instead_of(EXCLUSIVE.on(found)))
}

/// The primary key: added or exchanged online, in one statement.
pub(crate) fn add_primary(rule: &mut RuleContext<'_>, found: &TableInfo, key: &Key, is_replaced: bool) -> Planned {
    let old = schema::primary_key(&found.table);
    if old.is_some() && !is_replaced {
        return Err(refusal!(HasPrimaryKey { table: found }));
    }
    rule.refuse_blocking_rewrite(found)?;
    let columns = key.columns();
    for column in &columns {
        if found.column(column)?.nullable {
            return Err(refusal!(NullableKey { column: found.display_name(column) }));
        }
    }
    keys::put_key(rule.table_mut(found), key);
    let alter = |clause: String| rule.alter(found, clause, Algorithm::Inplace);
    let replace = |adding: String| alter(format!("DROP PRIMARY KEY, {adding}"));
    let (forward, revert) = match found.table.constraints.get(PRIMARY) {
        Some(old) => (replace(key.adding()), replace(format!("ADD {}", old.definition))),
        None => (alter(key.adding()), format!("ALTER TABLE {} DROP PRIMARY KEY", found.sql())),
    };
    let step = step(format!("set the primary key of {found}"), Phase::Validate, forward, revert)
        .holds(found, ONLINE)
        .with_precondition(constraint::duplicates(&found.name, &columns))
        .goes_through(found.rows)
        .why("The table is rebuilt online; the step fails if it finds a duplicate.");
    let hazard = if old.is_some() {
        hazard!(UpsertDuplicates { name: "the old key" })
    } else {
        hazard!(RollbackCopies { table: found })
    };
    Ok(on(found, vec![step]).with_hazard(hazard))
}
