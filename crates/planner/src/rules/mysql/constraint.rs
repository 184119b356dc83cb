//! Foreign keys and checks: added without a copy where the server can, and dropped.

use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::index::key::ForeignKey;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::schema;

/// The clause that adds a constraint of the catalog.
pub(crate) fn adding(name: &str, constraint: &Constraint) -> String {
    match constraint.kind {
        ConstraintKind::PrimaryKey => format!("ADD {}", constraint.definition),
        _ => format!("ADD CONSTRAINT {} {}", q(name), constraint.definition),
    }
}

/// The clause that drops one.
pub(crate) fn dropping(name: &str, kind: ConstraintKind) -> String {
    match kind {
        ConstraintKind::PrimaryKey => "DROP PRIMARY KEY".to_owned(),
        ConstraintKind::ForeignKey => format!("DROP FOREIGN KEY {}", q(name)),
        _ => format!("DROP CONSTRAINT {}", q(name)),
    }
}

/// The statements that add a foreign key without reading the table under a lock: the server believes that there are no orphans.
pub(crate) fn unchecked(rule: &Rule<'_>, table: &str, clause: &str) -> Vec<String> {
    without_checks(rule.target.engine, rule.alter(table, clause, Algorithm::NoCopy))
}

/// The statement that drops a foreign key.
pub(crate) fn key_dropped(rule: &Rule<'_>, table: &str, name: &str) -> String {
    rule.alter(table, dropping(name, ConstraintKind::ForeignKey), Algorithm::NoCopy)
}

/// A statement for which the server does not look at foreign keys.
pub(crate) fn without_checks(engine: Engine, statement: String) -> Vec<String> {
    if engine == Engine::Mariadb {
        return vec![format!("SET STATEMENT foreign_key_checks = 0 FOR {statement}")];
    }
    let [off, on] = [0, 1].map(|value| format!("SET SESSION foreign_key_checks = {value}"));
    vec![off, statement, on]
}

/// Indexes that the server may have made for a foreign key.
pub(crate) fn made_for<'a>(table: &'a Table, key: &ForeignKey) -> impl Iterator<Item = (&'a String, &'a Index)> {
    let is_for = |columns: &[String]| {
        columns.len() == key.columns.len() && key.columns.iter().all(|column| includes(columns, column))
    };
    table.indexes.iter().filter(move |(_, index)| !index.unique && is_for(&schema::columns_of(index)))
}

/// The clause that adds a foreign key of the catalog once more. An index that the server made for it under another name is made again:
/// the server would take it away for one of the key's name.
pub(crate) fn adding_again(table: &Table, name: &str, key: &ForeignKey) -> String {
    let other = made_for(table, key).filter(|(index, _)| !same(index, name));
    let again: String =
        other.map(|(index, made)| format!("DROP KEY {}, ADD {}, ", q(index), made.definition)).collect();
    again + &key.adding(name)
}

/// Rows that point at nothing.
fn orphans(table: &str, key: &ForeignKey) -> Assertion {
    let (child, parent, pairs) = (q(table), q(&key.target), key.columns.iter().zip(&key.target_columns));
    let points = joined(pairs, " AND ", |(own, other)| format!("parent.{} = child.{}", q(other), q(own)));
    let given = joined(&key.columns, " AND ", |own| format!("child.{} IS NOT NULL", q(own)));
    let query = format!(
        "SELECT child.* FROM {child} AS child WHERE {given} AND NOT EXISTS (SELECT 1 FROM {parent} AS parent WHERE {points})"
    );
    assertion(format!("every row of {table} that points at {} finds it", key.target), query)
}

pub(crate) fn add_foreign_key(rule: &mut Rule<'_>, found: &Found, key: &ForeignKey) -> Planned {
    key.columns.iter().try_for_each(|column| found.column(column).map(drop))?;
    if rule.lacks_table(&key.target) {
        return Err(refusal!(NoParentTable(key.target)));
    }
    let (name, index) = schema::put_foreign_key(rule.table_mut(found), &found.name, key);
    // Without a name the server makes up those of the key and of its index.
    let clause = key.name.as_ref().map_or_else(|| format!("ADD {}", key.definition()), |name| key.adding(name));
    let mut revert = vec![key_dropped(rule, &found.name, &name)];
    revert.extend(index.map(|index| rule.alter(found, format!("DROP INDEX {}", q(&index)), Algorithm::NoCopy)));
    let (forward, orphans) = (unchecked(rule, &found.name, &clause), orphans(&found.name, key));
    let why =
        "Counts for new rows from here on; checking those that are there would copy the table while writes wait.";
    let added = step(format!("add {name} of {found}"), Phase::Validate, forward, revert)
        .holds(found, ONLINE)
        .holds_all((key.target != found.name).then_some(&key.target), EXCLUSIVE)
        .makes("constraint", &name, Some(&found.name))
        .with_precondition(orphans.clone())
        .goes_through(found.rows)
        .why(why);
    let proven = Draft::proof(format!("prove {name} of {found}"), vec![orphans]).goes_through(found.rows)
        .why("Rows that came in between the first look and the key are looked at again; the step fails where one has no parent.");
    Ok(on(found, vec![added.can_follow_release(), proven.can_follow_release()])
        .touching([key.target.clone()])
        .instead_of(COPY.rewriting(found, found.rows))
        .with_hazard(hazard!(ForeignKeyUnchecked(name))))
}

pub(crate) fn drop_foreign_key(rule: &mut Rule<'_>, found: &Found, name: &str, if_exists: bool) -> Planned {
    let known = schema::constraint(&found.table, name);
    let Some((name, known)) = known.filter(|(_, known)| known.kind == ConstraintKind::ForeignKey) else {
        return absent(found, name, if_exists);
    };
    rule.table_mut(found).constraints.remove(name);
    let key = ForeignKey::of(name, &known.definition);
    let again = key.as_ref().map_or_else(|| adding(name, known), |key| adding_again(&found.table, name, key));
    let (forward, revert) = (key_dropped(rule, &found.name, name), unchecked(rule, &found.name, &again));
    let target = key.map(|key| key.target);
    let step = found
        .ddl(format!("drop {name} of {found}"), Phase::Expand, forward, revert)
        .drops_object("constraint", name, Some(&found.name))
        .why("Less is checked from here on: no row is looked at.")
        .holds_all(target.iter().filter(|target| **target != found.name), EXCLUSIVE);
    Ok(on(found, vec![step]).touching(target).with_hazard(hazard!(RollbackUnchecked(name))))
}

fn absent(found: &Found, name: &str, if_exists: bool) -> Planned {
    if if_exists {
        return Ok(nothing(found, hazard!(TableLacks(found, name))));
    }
    Err(refusal!(NoConstraint(found, name)))
}

pub(crate) fn add_check(target: Target, found: &Found) -> Refused {
    match target.engine {
        Engine::Mariadb => refusal!(TableCheckCopies(found)),
        _ => refusal!(CheckCopies(found)),
    }
}

/// DROP CONSTRAINT and DROP CHECK: what it is, the catalog knows.
pub(crate) fn drop_named(rule: &mut Rule<'_>, found: &Found, name: &str, if_exists: bool) -> Planned {
    let Some((name, known)) = schema::constraint(&found.table, name) else {
        return absent(found, name, if_exists);
    };
    match known.kind {
        ConstraintKind::ForeignKey => drop_foreign_key(rule, found, name, if_exists),
        ConstraintKind::PrimaryKey => Err(refusal!(DropPrimaryKeyAlone(found))),
        _ => {
            rule.table_mut(found).constraints.remove(name);
            let forward = rule.alter(found, dropping(name, known.kind), algorithm::catalog_only(rule.target));
            let revert = rule.alter(found, adding(name, known), Algorithm::Copy);
            let step = found
                .ddl(format!("drop {name} of {found}"), Phase::Expand, forward, revert)
                .why("Less is checked from here on: no row is looked at.");
            Ok(on(found, vec![step]).with_hazard(hazard!(RollbackCopiesChecked(found, name))))
        }
    }
}

/// Groups of rows that are equal in these columns.
pub(crate) fn duplicates(table: &str, columns: &[String]) -> Assertion {
    let (list, given) = (q_list(columns), joined(columns, " AND ", |column| format!("{} IS NOT NULL", q(column))));
    let query = format!(
        "SELECT {list}, count(*) AS how_many FROM {} WHERE {given} GROUP BY {list} HAVING count(*) > 1",
        q(table)
    );
    assertion(format!("no two rows of {table} have the same {}", columns.join(", ")), query)
}
