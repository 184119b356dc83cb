//! Indexes: built and dropped online.

pub(crate) mod key;

use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::clause::Clause;
use crate::rules::mysql::index::key::{ForeignKey, Key, KeyKind};
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::text::Reader;
use crate::rules::mysql::{apply_clause, constraint, schema};

/// CREATE INDEX as a clause of ALTER TABLE, and the table.
pub(crate) fn create(mut reader: Reader<'_>, kind: KeyKind) -> Result<(String, Clause), Refused> {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = reader.name().ok_or(Unreadable)?;
    let using = key::using(&mut reader).ok_or(Unreadable)?;
    reader.expect(&["on"])?;
    let table = table_name(&mut reader)?;
    let mut reader = reader.take_until(&["algorithm", "lock", "wait", "nowait"]);
    let mut key = key::rest_of_key(&mut reader, kind, None).ok_or(Unreadable)?;
    key.options = format!("{using}{}", key.options).trim().to_owned();
    (key.name, key.if_not_exists) = (Some(name), if_not_exists);
    Ok((table, Clause::AddKey(key)))
}

/// DROP INDEX name ON table.
pub(crate) fn drop(mut reader: Reader<'_>) -> Result<(String, Clause), Refused> {
    let if_exists = reader.words(&["if", "exists"]);
    let name = reader.name().ok_or(Unreadable)?;
    reader.expect(&["on"])?;
    let table = table_name(&mut reader)?;
    Ok((table, Clause::DropIndex { name, if_exists }))
}

pub(crate) fn add(rule: &mut Rule<'_>, found: &Found, key: &Key) -> Planned {
    let name = schema::name_of_key(&found.table, key);
    if schema::index(&found.table, &name).is_some() {
        if key.if_not_exists {
            return Ok(nothing(found, hazard!(HasIndex(found, name))));
        }
        return Err(refusal!(IndexExists(found, name)));
    }
    for column in key.columns.iter().flatten() {
        found.column(column)?;
    }
    if algorithm::blocks(key.kind) {
        return Err(refusal!(FulltextIndexBlocks(found)));
    }
    if algorithm::is_of_expression(rule.target.engine, key) {
        return Err(refusal!(ExpressionIndexBlocks(found)));
    }
    schema::put_key(rule.table_mut(found), key);
    let orders = becomes_order(found, key);
    let drafts = on(found, vec![built(rule, found, key, &name, orders)])
        .of_index(found.building(&name, key.kind == KeyKind::Unique));
    Ok(drafts.with_hazards(orders.then(|| hazard!(RollbackCopiesKeyless(found)))).of_columns(&[]))
}

/// True when the rows get the order of this key; until now they have none.
fn becomes_order(found: &Found, key: &Key) -> bool {
    let may_order = |columns: &[String]| schema::may_order_rows(&found.table, columns);
    let has_order =
        found.table.indexes.values().any(|index| index.unique && may_order(&schema::columns_of(index)));
    key.kind == KeyKind::Unique && may_order(&key.plain_columns().unwrap_or_default()) && !has_order
}

fn built(rule: &Rule<'_>, found: &Found, key: &Key, name: &str, orders: bool) -> Draft {
    let (algorithm, back) =
        if orders { (Algorithm::Inplace, Algorithm::Copy) } else { (Algorithm::NoCopy, Algorithm::NoCopy) };
    let given_up = given_up(rule.target.engine, &found.table, key);
    let forward = rule.alter(found, format!("ADD {}", key.written(name)), algorithm);
    let revert = undone(&found.name, &given_up, name).into_iter().flat_map(|clause| match back {
        Algorithm::NoCopy if !given_up.is_empty() => constraint::unchecked(rule, &found.name, &clause),
        back => vec![rule.alter(found, clause, back)],
    });
    let (phase, why) = match key.kind {
        KeyKind::Unique => {
            (Phase::Validate, "Built online; the server stops where it meets two rows that are the same.")
        }
        _ => (Phase::Expand, "Built online."),
    };
    let parents = given_up.iter().map(|(foreign, _)| &foreign.target).filter(|target| **target != found.name);
    let mut step = step(format!("index {name} of {found}"), phase, forward, Vec::from_iter(revert));
    step.step.can_follow_release = key.kind == KeyKind::Plain;
    step.require(no_duplicates(found, key));
    step.holds(found, ONLINE).holds_all(parents, EXCLUSIVE).goes_through(found.rows).why(why)
}

/// The precondition of a unique key on plain columns.
fn no_duplicates(found: &Found, key: &Key) -> Option<Assertion> {
    let columns = key.plain_columns().filter(|_| key.kind == KeyKind::Unique)?;
    Some(constraint::duplicates(&found.name, &columns))
}

/// Foreign keys whose index the server itself made and gives up when the new one serves as well, each with that index. One that a person
/// made stays; which it was cannot be seen.
pub(crate) fn given_up<'a>(engine: Engine, table: &'a Table, key: &Key) -> Vec<(ForeignKey, &'a str)> {
    let begins = |columns: &[String]| {
        let mut pairs = columns.iter().zip(&key.columns);
        columns.len() <= key.columns.len()
            && pairs.all(|(one, other)| other.as_ref().is_some_and(|other| same(one, other)))
    };
    let mut given_up = Vec::new();
    for (_, foreign) in schema::foreign_keys(table).into_iter().filter(|_| engine == Engine::Mariadb) {
        let made = constraint::made_for(table, &foreign).find(|(name, index)| {
            // Where another one serves, it is gone already, or stays.
            let columns = schema::columns_of(index);
            begins(&columns) && !schema::has_index_for(table, &columns, Some(name.as_str()))
        });
        given_up.extend(made.map(|(name, _)| (foreign, name.as_str())));
    }
    given_up
}

/// What drops a new index, as the clauses of one statement or two. Foreign keys are recreated with it, so that the server makes their
/// indexes again, too: under another name first, as one name cannot go and come in one statement. The server calls the index by what
/// stands where a constraint's name does.
fn undone(table_name: &str, given_up: &[(ForeignKey, &str)], name: &str) -> Vec<String> {
    let (mut first, mut second) = (Vec::new(), Vec::new());
    for (foreign, index) in given_up {
        let own = foreign.name.as_deref().unwrap_or_default();
        let between = name::own("again", &[table_name, own]);
        let add = |index: &str, own: &str| {
            let definition = foreign.definition().replacen("FOREIGN KEY ", &format!("FOREIGN KEY {} ", q(own)), 1);
            format!("ADD CONSTRAINT {} {definition}", q(index))
        };
        first.push(format!("DROP FOREIGN KEY {}, {}", q(own), add(&between, &between)));
        second.push(format!("DROP FOREIGN KEY {}, {}", q(&between), add(index, own)));
    }
    first.push(format!("DROP INDEX {}", q(name)));
    [first, second].into_iter().filter(|clauses| !clauses.is_empty()).map(|clauses| clauses.join(", ")).collect()
}

pub(crate) fn drop_of(rule: &mut Rule<'_>, found: &Found, name: &str, if_exists: bool) -> Planned {
    let Some((name, known)) = schema::index(&found.table, name) else {
        if if_exists {
            return Ok(nothing(found, hazard!(LacksIndex(found, name))));
        }
        if same(name, schema::PRIMARY) {
            return Err(refusal!(DropPrimaryKeyAlone(found)));
        }
        return Err(refusal!(NoIndexToDrop(found, name)));
    };
    refuse_needed(rule, found, name)?;
    if known.unique && schema::may_order_rows(&found.table, &schema::columns_of(known)) {
        return Err(refusal!(DropClusteredIndex(found, name)));
    }
    rule.table_mut(found).indexes.remove(name);
    let drafts = on(found, vec![dropped(rule, found, name, known)]).of_index(found.dropping(name, known.unique));
    Ok(drafts.with_hazards(known.unique.then(|| hazard!(UpsertDuplicates(name)))))
}

/// A step that drops an index, and builds it again when it is undone.
pub(crate) fn dropped(rule: &Rule<'_>, found: &Found, name: &str, known: &Index) -> Draft {
    let forward = rule.alter(found, format!("DROP INDEX {}", q(name)), Algorithm::NoCopy);
    let revert = rule.alter(found, format!("ADD {}", known.definition), building(rule, known));
    let mut step = found
        .ddl(format!("drop index {name} of {found}"), Phase::Contract, forward, revert)
        .why("Queries that used it may be slow from here on; a rollback builds it again.");
    if !known.unique {
        // Nobody says an index's name but in a hint.
        step.step.requires = ClientRequirement::Nothing;
    }
    step
}

/// How an index comes back.
fn building(rule: &Rule<'_>, known: &Index) -> Algorithm {
    let key = key::of_index(&known.definition);
    let blocks = |key: Key| algorithm::blocks(key.kind) || algorithm::is_of_expression(rule.target.engine, &key);
    if key.is_some_and(blocks) { Algorithm::Copy } else { Algorithm::NoCopy }
}

/// An index that a foreign key needs, on either side of it.
fn refuse_needed(rule: &Rule<'_>, found: &Found, name: &str) -> Result<(), Refused> {
    let own = schema::foreign_keys(&found.table).into_iter().map(|(key, foreign)| (key, foreign.columns));
    let pointing =
        schema::foreign_keys_to(rule.catalog, &found.name).map(|(_, key, foreign)| (key, foreign.target_columns));
    let needs = |columns: &[String]| {
        schema::has_index_for(&found.table, columns, None)
            && !schema::has_index_for(&found.table, columns, Some(name))
    };
    match own.chain(pointing).find(|(_, columns)| needs(columns)) {
        None => Ok(()),
        Some((key, _)) => Err(refusal!(IndexNeeded(key, name, found))),
    }
}

/// Dropped and added under the same name, in one statement.
pub(crate) fn replaced(rule: &mut Rule<'_>, found: &Found, name: &str, key: &Key) -> Planned {
    let is_online = !algorithm::blocks(key.kind) && !algorithm::is_of_expression(rule.target.engine, key);
    let Some((name, known)) = schema::index(&found.table, name).filter(|_| is_online) else {
        return add(rule, found, key);
    };
    rule.table_mut(found).indexes.remove(name);
    schema::put_key(rule.table_mut(found), key);
    let clauses =
        [&key.written(name), &known.definition].map(|added| format!("DROP INDEX {}, ADD {added}", q(name)));
    let algorithms = [Algorithm::NoCopy, building(rule, known)];
    let mut step = rule
        .altering(found, format!("rebuild index {name} of {found}"), Phase::Validate, clauses, algorithms)
        .why("The new one is built online, and replaces the old one atomically.");
    step.step.can_follow_release = key.kind == KeyKind::Plain;
    step.require(no_duplicates(found, key));
    Ok(on(found, vec![step]))
}

pub(crate) fn rename(rule: &mut Rule<'_>, found: &Found, from: &str, to: &str) -> Planned {
    if schema::index(&found.table, from).is_none() {
        return Err(refusal!(NoIndexToRename(found, from)));
    }
    apply_clause::rename_index(rule.table_mut(found), from, to);
    let rename = |from: &str, to: &str| rule.rename(found, "INDEX", from, to);
    let name = format!("rename index {from} of {found}");
    let step = found
        .ddl(&name, Phase::Expand, rename(from, to), rename(to, from))
        .can_follow_release()
        .why("Changes the server's catalog only; nobody says an index's name but in a hint.");
    Ok(on(found, vec![step]).instead_of(EXCLUSIVE.on(found)))
}

/// The primary key: added or exchanged online, in one statement.
pub(crate) fn add_primary(rule: &mut Rule<'_>, found: &Found, key: &Key, is_replaced: bool) -> Planned {
    let old = schema::primary_key(&found.table);
    if old.is_some() && !is_replaced {
        return Err(refusal!(HasPrimaryKey(found)));
    }
    let columns = key.columns.iter().flatten().cloned().collect::<Vec<_>>();
    for column in &columns {
        if found.column(column)?.nullable {
            return Err(refusal!(NullableKey(found.shown(column))));
        }
    }
    schema::put_key(rule.table_mut(found), key);
    let alter = |clause: String| rule.alter(found, clause, Algorithm::Inplace);
    let (add, drop) = (format!("ADD {}", key.definition(schema::PRIMARY)), "DROP PRIMARY KEY");
    let (forward, revert) = match old {
        Some(old) => {
            (alter(format!("{drop}, {add}")), alter(format!("{drop}, ADD PRIMARY KEY ({})", q_list(old))))
        }
        None => (alter(add), format!("ALTER TABLE {} {drop}", found.sql())),
    };
    let step = step(format!("primary key of {found}"), Phase::Validate, forward, revert)
        .holds(found, ONLINE)
        .with_precondition(constraint::duplicates(&found.name, &columns))
        .goes_through(found.rows)
        .why("The table is rewritten online; the server stops where it meets two rows that are the same.");
    let hazard =
        if old.is_some() { hazard!(UpsertDuplicates("the old key")) } else { hazard!(RollbackCopies(found)) };
    Ok(on(found, vec![step]).with_hazard(hazard))
}
