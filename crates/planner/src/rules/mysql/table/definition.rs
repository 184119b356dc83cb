//! The definition of a table's copy, and how it differs from the table: for both ways of copying.

use crate::catalog::column::Attributes;
use crate::draft::assertion;
use crate::fold::mysql::schema::collation;
use crate::fold::mysql::{clause, keys, schema};
use crate::name::joined;
use crate::rules::mysql::column::{self, conversion, types};
use crate::rules::mysql::constraint;
use crate::rules::mysql::dialect::TableInfo;
use crate::rules::mysql::table::copy::Copy;
use crate::target::Target;
use crate::wording::{Hazard, Refused, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_core::step::Assertion;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::KeyKind;
use lockstep_sql::mysql::text::{self, mentions, quote};
use std::collections::BTreeMap;

/// The limit on the name of a constraint.
const NAME_CHARS_MAX: usize = 64;

/// The copy must tell rows apart as the table does.
pub(super) fn refuse_keys(found: &TableInfo, becomes: &Table, key: &[String]) -> Result<(), Refused> {
    let is_computed = |name: &&String| schema::column(becomes, name).is_some_and(|made| made.generated.is_some());
    if let Some(column) = key.iter().find(is_computed) {
        return Err(refusal!(CopyByComputedKey { table: found, column }));
    }
    if !schema::unique_columns(becomes).iter().any(|columns| text::same_list(columns, key)) {
        return Err(refusal!(CopyLosesKey { table: found, columns: key.join(", ") }));
    }
    let merging = key.iter().find(|column| merging_collation(found, becomes, column).is_some());
    merging.map_or(Ok(()), |column| Err(refusal!(CopyMergesKeys { column })))
}

/// With triggers, it would make the writes of clients fail from the first step on.
pub(super) fn refuse_new_unique_key(found: &TableInfo, becomes: &Table) -> Result<(), Refused> {
    let new = schema::unique_columns(becomes).into_iter().find(|columns| is_new_key(found, columns));
    new.map_or(Ok(()), |columns| Err(refusal!(CopyAddsUniqueKey { columns: columns.join(", ") })))
}

/// True for columns that the table has, and that are not unique yet.
fn is_new_key(found: &TableInfo, columns: &[String]) -> bool {
    columns.iter().all(|column| found.column(column).is_ok())
        && !schema::unique_columns(&found.table).iter().any(|old| text::same_list(old, columns))
}

/// A column's new collation, if that may take two of its texts for the same.
fn merging_collation<'a>(found: &TableInfo, becomes: &'a Table, column: &str) -> Option<&'a str> {
    let (old, new) = (found.column(column).ok()?, collation(becomes, schema::column(becomes, column)?));
    new.filter(|_| {
        types::is_text(&old.data_type) && !conversion::tells_apart_as(collation(&found.table, old), new)
    })
}

pub(super) fn merging_keys(found: &TableInfo, becomes: &Table) -> Vec<Hazard> {
    let hazard =
        |old: &Column| conversion::keys_merge(found, old, Some(merging_collation(found, becomes, &old.name)?));
    found.table.columns.iter().filter_map(hazard).collect()
}

/// Asserts that no two rows collide in a unique key that is new, or gets another collation.
pub(super) fn collisions(found: &TableInfo, becomes: &Table) -> Vec<Assertion> {
    let of_key = |columns: Vec<String>| {
        let collations = Vec::from_iter(columns.iter().map(|column| merging_collation(found, becomes, column)));
        let Some(collation) = collations.iter().flatten().next() else {
            return is_new_key(found, &columns).then(|| constraint::duplicates(&found.name, &columns));
        };
        let values = joined(columns.iter().zip(&collations), ", ", |(column, collation)| match collation {
            Some(name) => format!("CONVERT({} USING {}) COLLATE {name}", quote(column), column::charset_of(name)),
            None => quote(column),
        });
        let given = joined(&columns, " AND ", |column| format!("{} IS NOT NULL", quote(column)));
        let places = joined(1..=columns.len(), ", ", |place| place.to_string());
        let query = format!(
            "SELECT {values}, count(*) AS how_many FROM {} WHERE {given} GROUP BY {places} HAVING count(*) > 1",
            found.sql()
        );
        Some(assertion(
            format!("no two rows of {found} have the same {} in {collation}", columns.join(", ")),
            query,
        ))
    };
    let are_present = |columns: &Vec<String>| columns.iter().all(|column| found.column(column).is_ok());
    schema::unique_columns(becomes).into_iter().filter(are_present).filter_map(of_key).collect()
}

/// What the table becomes, and the statements that make it of the empty `copy`. They have the names that the server would make up
/// of that of the table.
pub(super) fn form(
    target: Target,
    found: &TableInfo,
    clauses: &[Clause],
    copy: &str,
) -> Result<(Table, Vec<String>), Refused> {
    let (mut now, mut partitions) = (found.clone(), None);
    let keys = Vec::from_iter(schema::foreign_keys(&found.table));
    let indexes: BTreeMap<_, _> = keys.iter().flat_map(|key| constraint::made_for(&found.table, key)).collect();
    let mut written: Vec<String> = indexes.into_iter().map(constraint::keeping).collect();
    for clause in clauses {
        match clause {
            Clause::AddColumn { new, .. } => {
                written.push(new.adding());
                written.extend(adding_keys(new));
            }
            Clause::Change { from, new, .. } => {
                let (there, shown) = (now.column(from)?, found.display_name(from));
                let key = schema::foreign_keys_on(&now.table, from).find(|_| there.data_type != new.data_type);
                if there.nullable && new.not_null {
                    return Err(refusal!(CopyAddsNotNull { column: shown }));
                } else if let Some(key) = key {
                    return Err(refusal!(ForeignKeyNeedsType {
                        key: key.name,
                        column: shown,
                        parent: key.target
                    }));
                }
                written.push(new.changing(from));
                written.extend(adding_keys(new));
            }
            Clause::AddKey(key) => written.push(keys::with_name(&now.table, key).adding()),
            Clause::AddCheck { name, expression, is_enforced } => {
                let name = quote(&keys::name_of_check(&now.table, target.engine, &found.name, name));
                written
                    .push(format!("ADD CONSTRAINT {name} {}", keys::check_definition(expression, *is_enforced)));
            }
            Clause::DropPrimaryKey => written.push("DROP PRIMARY KEY".to_owned()),
            Clause::Convert(collation) => written.push(format!("CONVERT TO {}", column::with_charset(collation))),
            Clause::Option(option) => written.push(format!("{}={}", option.kind.name(), option.value)),
            // It stands in a statement of its own.
            Clause::Repartition { clause, .. } => partitions = Some(clause.text.clone()),
            _ => {}
        }
        clause::apply(target, &found.name, &mut now.table, clause);
    }
    let checks = if target.engine == Engine::Mysql { numbering_checks(found, copy)? } else { Vec::new() };
    let statements = checks.into_iter().chain((!written.is_empty()).then(|| written.join(", "))).chain(partitions);
    Ok((now.table, statements.map(|text| format!("ALTER TABLE {} {text}", quote(copy))).collect()))
}

/// The clauses that add the keys which a column's definition asks for.
fn adding_keys(new: &NewColumn) -> impl Iterator<Item = String> {
    new.keys().map(|key| format!("ADD {} ({})", key.kind.sql(), quote(&new.name)))
}

/// What must hold of the rows before anything is copied.
pub(super) fn conditions(
    found: &TableInfo,
    becomes: &Table,
    clauses: &[Clause],
) -> impl Iterator<Item = Assertion> {
    let of_check = move |clause: &Clause| {
        let Clause::AddCheck { expression, is_enforced: true, .. } = clause else { return None };
        Some(found.no_row(format!("every row of {found} satisfies the new check"), format!("NOT ({expression})")))
    };
    let of_type = move |there: &Column| {
        let condition = conversion::new_condition(there, schema::column(becomes, &there.name)?)?;
        Some(found.no_row(format!("every row of {found} satisfies {condition}"), format!("NOT ({condition})")))
    };
    clauses.iter().filter_map(of_check).chain(found.table.columns.iter().filter_map(of_type))
}

/// MySQL names the checks of a copy after that copy, and renames them with it. So they keep their names only if it has derived these
/// from the table's. Returns the statements that give each check of the empty `copy` its number.
fn numbering_checks(found: &TableInfo, copy: &str) -> Result<Vec<String>, Refused> {
    let checks = found.table.constraints.iter().filter(|(_, known)| known.kind == ConstraintKind::Check);
    let (mut drops, mut additions) = (Vec::new(), Vec::new());
    for (position, (name, check)) in checks.enumerate() {
        let number = name.strip_prefix(&found.name).and_then(|rest| rest.strip_prefix("_chk_"));
        let own = number.map(|number| format!("{copy}_chk_{number}")).filter(|own| own.len() <= NAME_CHARS_MAX);
        let own = own.ok_or_else(|| refusal!(CopyWithChecks { name: found }))?;
        drops.push(format!("DROP CHECK {}", quote(&format!("{copy}_chk_{}", position + 1))));
        additions.push(constraint::adding(&own, check));
    }
    Ok([drops, additions].iter().filter(|clauses| !clauses.is_empty()).map(|clauses| clauses.join(", ")).collect())
}

/// Columns whose type clients can tell, as they are shown.
pub(super) fn changed_types(found: &TableInfo, becomes: &Table) -> Vec<String> {
    let is_other = |column: &&Column| {
        let old = schema::column(&found.table, &column.name);
        let is_text = |old: &str| types::is_text(old) && types::is_text(&column.data_type);
        old.is_some_and(|old| old.data_type != column.data_type && !is_text(&old.data_type))
    };
    becomes.columns.iter().filter(is_other).map(|column| found.display_name(&column.name)).collect()
}

/// True when the new release cannot work before the copy has the name. `MATCH` fails without its index.
pub(super) fn is_needed(found: &TableInfo, becomes: &Table, clauses: &[Clause]) -> bool {
    let is_kept = |made: &Column| found.column(&made.name).is_ok_and(|there| !conversion::is_needed(there, made));
    let is_fulltext = |clause: &Clause| matches!(clause, Clause::AddKey(key) if key.kind == KeyKind::Fulltext);
    !becomes.columns.iter().all(is_kept) || clauses.iter().any(is_fulltext)
}

/// True when a text column gets another character set.
pub(super) fn changes_charset(found: &TableInfo, becomes: &Table) -> bool {
    let charset = |table, column| schema::collation(table, column).map(column::charset_of);
    let mut texts = found.table.columns.iter().filter(|there| types::is_text(&there.data_type));
    texts.any(|there| {
        schema::column(becomes, &there.name)
            .is_some_and(|made| charset(becomes, made) != charset(&found.table, there))
    })
}

/// What is computed from a timestamp and then stored or indexed depends on the time zone of the statement that writes the row.
pub(super) fn refuse_computed_in_utc(come: &Copy<'_>) -> Result<(), Refused> {
    let Table { columns, indexes, .. } = come.becomes;
    let moments = || columns.iter().filter(|column| types::is_timestamp(&column.data_type));
    let is_local = |column: &&Column| {
        let Some((expression, is_stored)) = Attributes::of(column).generated else { return false };
        let is_kept = is_stored || indexes.values().any(|index| mentions(&index.definition, &column.name));
        is_kept && moments().any(|moment| mentions(expression, &moment.name))
    };
    let column = columns.iter().find(is_local).filter(|_| come.needs_utc());
    column.map_or(Ok(()), |column| {
        Err(refusal!(CopyComputesInUtc { name: come.from, column: come.from.display_name(&column.name) }))
    })
}
