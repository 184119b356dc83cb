//! Foreign keys and checks: added without a copy where the server can, and dropped.

use crate::catalog::Known;
use crate::draft::{Draft, assertion};
use crate::name::backquote as q;
use crate::plan::Target;
use crate::rules::mysql::algorithm::{self, Algorithm};
use crate::rules::mysql::dialect::{Found, Rule, step};
use crate::rules::mysql::index::key::ForeignKey;
use crate::rules::mysql::lock::{COPY, EXCLUSIVE};
use crate::rules::mysql::schema;
use crate::rules::mysql::text::{includes, q_list, same};
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind, Index, Table};
use lockstep_core::step::{Assertion, Phase};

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

/// A statement for which the server does not look at foreign keys.
pub(crate) fn without_checks(engine: Engine, statement: String) -> Vec<String> {
    match engine {
        Engine::Mariadb => vec![format!("SET STATEMENT foreign_key_checks = 0 FOR {statement}")],
        _ => vec![
            "SET SESSION foreign_key_checks = 0".to_owned(),
            statement,
            "SET SESSION foreign_key_checks = 1".to_owned(),
        ],
    }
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
    let mut clauses: Vec<String> =
        other.map(|(index, made)| format!("DROP KEY {}, ADD {}", q(index), made.definition)).collect();
    clauses.push(format!("ADD CONSTRAINT {} {}", q(name), key.definition()));
    clauses.join(", ")
}

/// Rows that point at nothing.
pub(crate) fn orphans(table: &str, key: &ForeignKey) -> Assertion {
    let pairs = key.columns.iter().zip(&key.target_columns);
    let joined: Vec<String> =
        pairs.map(|(own, other)| format!("parent.{} = child.{}", q(other), q(own))).collect();
    let given: Vec<String> = key.columns.iter().map(|own| format!("child.{} IS NOT NULL", q(own))).collect();
    assertion(
        format!("every row of {table} that points at {} finds it", key.target),
        format!(
            "SELECT child.* FROM {} AS child WHERE {} AND NOT EXISTS (SELECT 1 FROM {} AS parent WHERE {})",
            q(table),
            given.join(" AND "),
            q(&key.target),
            joined.join(" AND ")
        ),
    )
}

pub(crate) fn add_foreign_key(rule: &mut Rule<'_>, found: &Found, key: &ForeignKey) -> Planned {
    check_target(rule, found, key)?;
    let (name, index) = schema::put_foreign_key(rule.table_mut(found), &found.name, key);
    // Without a name the server makes up those of the key and of its index.
    let clause = match &key.name {
        Some(name) => format!("ADD CONSTRAINT {} {}", q(name), key.definition()),
        None => format!("ADD {}", key.definition()),
    };
    let mut revert = vec![rule.alter(found, format!("DROP FOREIGN KEY {}", q(&name)), Algorithm::NoCopy)];
    if let Some(index) = &index {
        let clause = format!("DROP INDEX {}", q(index));
        revert.push(rule.alter(found, clause, Algorithm::NoCopy));
    }
    let orphans = orphans(&found.name, key);
    let mut added = step(
        format!("add {name} of {found}"),
        Phase::Validate,
        unchecked(rule, &found.name, &clause),
        revert,
    )
    .holds(found, Algorithm::NoCopy.mode())
    .makes("constraint", &name, Some(&found.name))
    .with_precondition(orphans.clone())
    .goes_through(found.rows)
    .why(
        "Counts for new rows from here on; checking those that are there would copy the table while writes wait.",
    );
    if key.target != found.name {
        added = added.holds(&key.target, EXCLUSIVE);
    }
    let proven = Draft::proof(format!("prove {name} of {found}"), vec![orphans]).goes_through(found.rows)
        .why("Rows that came in between the first look and the key are looked at again; the step fails where one has no parent.");
    Ok(on(found, vec![added, proven])
        .touching([key.target.clone()])
        .instead_of(COPY.rewriting(found, found.rows))
        .with_hazard(hazard!(ForeignKeyUnchecked(name))))
}

fn check_target(rule: &Rule<'_>, found: &Found, key: &ForeignKey) -> Result<(), Refused> {
    for column in &key.columns {
        found.column(column)?;
    }
    match rule.catalog.table(&key.target) {
        Known::Absent => Err(refusal!(NoParentTable(key.target))),
        _ => Ok(()),
    }
}

pub(crate) fn drop_foreign_key(rule: &mut Rule<'_>, found: &Found, name: &str, if_exists: bool) -> Planned {
    let known =
        schema::constraint(&found.table, name).filter(|(_, known)| known.kind == ConstraintKind::ForeignKey);
    let Some((name, known)) = known.map(|(name, known)| (name.clone(), known.clone())) else {
        return absent(found, name, if_exists);
    };
    rule.table_mut(found).constraints.remove(&name);
    let clause = dropping(&name, known.kind);
    let key = ForeignKey::of(&name, &known.definition);
    let again = key.as_ref().map_or_else(|| adding(&name, &known), |key| adding_again(&found.table, &name, key));
    let revert = unchecked(rule, &found.name, &again);
    let target = key.map(|key| key.target);
    let forward = vec![rule.alter(found, clause, Algorithm::NoCopy)];
    let step = step(format!("drop {name} of {found}"), Phase::Expand, forward, revert)
        .drops_object("constraint", &name, Some(&found.name))
        .holds(found, EXCLUSIVE)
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
    let Some((known_name, known)) = schema::constraint(&found.table, name) else {
        return absent(found, name, if_exists);
    };
    match known.kind {
        ConstraintKind::ForeignKey => drop_foreign_key(rule, found, known_name, if_exists),
        ConstraintKind::PrimaryKey => Err(refusal!(DropPrimaryKeyAlone(found))),
        _ => {
            rule.table_mut(found).constraints.remove(known_name);
            let forward =
                rule.alter(found, dropping(known_name, known.kind), algorithm::catalog_only(rule.target));
            let revert = vec![rule.alter(found, adding(known_name, known), Algorithm::Copy)];
            let step = found
                .ddl(format!("drop {known_name} of {found}"), Phase::Expand, forward, revert)
                .why("Less is checked from here on: no row is looked at.");
            Ok(on(found, vec![step]).with_hazard(hazard!(RollbackCopiesChecked(found, known_name))))
        }
    }
}

/// Groups of rows that are equal in these columns.
pub(crate) fn duplicates(table: &str, columns: &[String]) -> Assertion {
    let list = q_list(columns);
    let given: Vec<String> = columns.iter().map(|column| format!("{} IS NOT NULL", q(column))).collect();
    assertion(
        format!("no two rows of {table} have the same {}", columns.join(", ")),
        format!(
            "SELECT {list}, count(*) AS how_many FROM {} WHERE {} GROUP BY {list} HAVING count(*) > 1",
            q(table),
            given.join(" AND ")
        ),
    )
}
