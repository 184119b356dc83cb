//! Foreign keys and checks: added without a copy where the server can, and dropped.

use crate::draft::{Draft, KeyRules, assertion};
use crate::fold::mysql::{keys, schema};
use crate::name::joined;
use crate::rules::mysql::dialect::{RuleContext, TableInfo, step};
use crate::rules::mysql::lock::{Algorithm, COPY, EXCLUSIVE, ONLINE};
use crate::rules::rule::{Planned, on};
use crate::wording::{hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind, Index, Table};
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::mysql::key::{ForeignKey, Key};
use lockstep_sql::mysql::text::{includes, quote, quoted_list, same};

/// The clause that adds a constraint of the catalog.
pub(crate) fn adding(name: &str, constraint: &Constraint) -> String {
    match constraint.kind {
        ConstraintKind::PrimaryKey => format!("ADD {}", constraint.definition),
        _ => format!("ADD CONSTRAINT {} {}", quote(name), constraint.definition),
    }
}

/// The clause that drops one.
pub(crate) fn dropping(name: &str, kind: ConstraintKind) -> String {
    match kind {
        ConstraintKind::PrimaryKey => "DROP PRIMARY KEY".to_owned(),
        ConstraintKind::ForeignKey => format!("DROP FOREIGN KEY {}", quote(name)),
        _ => format!("DROP CONSTRAINT {}", quote(name)),
    }
}

/// The statements that add a foreign key without reading the table under a lock: the server believes that there are no orphans.
pub(crate) fn unchecked(rule: &RuleContext<'_>, table: &str, clause: &str) -> Vec<String> {
    without_checks(rule.target.engine, rule.alter(table, clause, Algorithm::NoCopy))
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
    let is_for = |index: Key| {
        let columns = index.columns();
        columns.len() == key.columns.len() && key.columns.iter().all(|column| includes(&columns, column))
    };
    table.indexes.iter().filter(move |(_, index)| !index.unique && Key::of(index).is_some_and(is_for))
}

/// The clauses that make such an index again by its name. Otherwise the server would take it away for one of the key's name.
pub(crate) fn keeping((name, index): (&String, &Index)) -> String {
    format!("DROP KEY {}, ADD {}", quote(name), index.definition)
}

/// The clause that adds a foreign key of the catalog once more, and keeps its index.
pub(crate) fn adding_again(table: &Table, key: &ForeignKey) -> String {
    let others = made_for(table, key).filter(|(index, _)| !same(index, &key.name));
    others.map(|index| keeping(index) + ", ").chain([key.adding()]).collect()
}

/// The step that adds a foreign key by `clause`, to a table whose rows are known to have their parents.
pub(crate) fn trusted(rule: &RuleContext<'_>, table: &str, key: &ForeignKey, clause: &str) -> Draft {
    let (add, drop) = (unchecked(rule, table, clause), rule.alter(table, key.dropping(), Algorithm::NoCopy));
    let why =
        "The new column gets the old column's foreign key. The values are equal, so no row is validated again.";
    let step = step(format!("add constraint {} to {table}", key.name), Phase::Validate, add, drop)
        .adding(format!("constraint {} of {table}", key.name));
    step.holds(table, ONLINE).holds(&key.target, EXCLUSIVE).why(why)
}

/// The step that takes a foreign key of the table away, and brings it back.
pub(crate) fn without(rule: &RuleContext<'_>, found: &TableInfo, key: &ForeignKey) -> Draft {
    trusted(rule, &found.name, key, &adding_again(&found.table, key)).reversed()
}

/// Rows that point at nothing.
pub(crate) fn orphans(table: &str, key: &ForeignKey) -> Assertion {
    let (child, parent, pairs) = (quote(table), quote(&key.target), key.columns.iter().zip(&key.target_columns));
    let points = joined(pairs, " AND ", |(own, other)| format!("parent.{} = child.{}", quote(other), quote(own)));
    let given = joined(&key.columns, " AND ", |own| format!("child.{} IS NOT NULL", quote(own)));
    let query = format!(
        "SELECT child.* FROM {child} AS child WHERE {given} AND NOT EXISTS (SELECT 1 FROM {parent} AS parent WHERE {points})"
    );
    assertion(format!("every row of {table} that references {} has a parent row", key.target), query)
}

pub(crate) fn add_foreign_key(rule: &mut RuleContext<'_>, found: &TableInfo, key: &ForeignKey) -> Planned {
    if let Some((name, _)) =
        schema::constraint(&found.table, &key.name).filter(|(_, known)| known.kind == ConstraintKind::ForeignKey)
    {
        return Err(refusal!(NewNameExists { shown: format!("constraint {name} of {found}"), name }));
    }
    key.columns.iter().try_for_each(|column| found.column(column).map(drop))?;
    if rule.lacks_table(&key.target) {
        return Err(refusal!(NoParentTable { target: key.target }));
    }
    let (name, index) = keys::put_foreign_key(rule.target, rule.table_mut(found), &found.name, key);
    let drops = [Some(key.named(&name).dropping()), index.as_ref().map(Key::dropping)];
    let revert = Vec::from_iter(drops.iter().flatten().map(|drop| rule.alter(found, drop, Algorithm::NoCopy)));
    let (forward, orphans) = (unchecked(rule, &found.name, &key.adding()), orphans(&found.name, key));
    let why = "The key applies to new writes; \
        letting the server validate existing rows would copy the table and block writes.";
    let added = step(format!("add constraint {name} to {found}"), Phase::Validate, forward, revert)
        .holds(found, ONLINE)
        .holds_all((key.target != found.name).then_some(&key.target), EXCLUSIVE)
        .makes("constraint", &name, Some(&found.name))
        .with_precondition(orphans.clone())
        .goes_through(found.rows)
        .why(why);
    let added = Draft { key_rules: Some(rules(key)), ..added };
    let proven = Draft::proof(format!("validate constraint {name}"), vec![orphans]).goes_through(found.rows).why(
        "Rows written between the first check and the new key are validated too; \
            the step fails if a row has no parent.",
    );
    Ok(on(found, vec![added.can_follow_release(), proven.can_follow_release()])
        .touching([key.target.clone()])
        .instead_of(COPY.rewriting(found, found.rows))
        .with_hazard(hazard!(ForeignKeyUnchecked { name })))
}

fn rules(key: &ForeignKey) -> KeyRules {
    KeyRules {
        parent: key.target.clone(),
        on_delete: key.on_delete.map(|action| action.sql().to_owned()).unwrap_or_default(),
        follows_deletes: key.on_delete.is_some(),
        rest: ForeignKey { on_delete: None, ..key.named("") }.adding(),
    }
}

/// DROP FOREIGN KEY, DROP CONSTRAINT and DROP CHECK, with what the catalog has under the name.
pub(crate) fn drop_known(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    (name, known): (&String, &Constraint),
) -> Planned {
    let (drop, key) = (dropping(name, known.kind), ForeignKey::of(name, known));
    let again = key.as_ref().map_or_else(|| adding(name, known), |key| adding_again(&found.table, key));
    keys::drop_constraint(rule.table_mut(found), name);
    let dropped = |algorithm, revert: Vec<String>| {
        let why = "Dropping a constraint does not scan the table.";
        let forward = rule.alter(found, drop, algorithm);
        found.ddl(format!("drop constraint {name} of {found}"), Phase::Expand, forward, revert).why(why)
    };
    match known.kind {
        ConstraintKind::PrimaryKey => Err(refusal!(DropPrimaryKeyAlone { table: found })),
        ConstraintKind::ForeignKey => {
            let stops = key
                .as_ref()
                .and_then(|key| key.on_delete.or(key.on_update))
                .map(|_| hazard!(KeyActionsStop { name }));
            let (key_rules, target) = (key.as_ref().map(rules), key.map(|key| key.target));
            let step = dropped(Algorithm::NoCopy, unchecked(rule, &found.name, &again))
                .drops_object("constraint", name, Some(&found.name))
                .holds_all(target.iter().filter(|target| **target != found.name), EXCLUSIVE);
            let step = if rule.statement.drops_key_late { step.in_contract().can_follow_release() } else { step };
            Ok(on(found, vec![Draft { key_rules, ..step }])
                .touching(target)
                .with_hazard(hazard!(RollbackUnchecked { name }))
                .with_hazards(stops))
        }
        _ => {
            let step = dropped(rule.catalog_only(), vec![rule.alter(found, again, Algorithm::Copy)]).drops_object(
                "constraint",
                name,
                Some(&found.name),
            );
            Ok(on(found, vec![step]).with_hazard(hazard!(RollbackCopiesChecked { table: found, check: name })))
        }
    }
}

/// Groups of rows that are equal in these columns.
pub(crate) fn duplicates(table: &str, columns: &[String]) -> Assertion {
    let (list, given) =
        (quoted_list(columns), joined(columns, " AND ", |column| format!("{} IS NOT NULL", quote(column))));
    let query = format!(
        "SELECT {list}, count(*) AS how_many FROM {} WHERE {given} GROUP BY {list} HAVING count(*) > 1",
        quote(table)
    );
    assertion(format!("no two rows of {table} have the same {}", columns.join(", ")), query)
}
