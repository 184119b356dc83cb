//! CREATE INDEX, and what is like it: built concurrently, so that writes go on.

pub(crate) mod alter_index;
pub(crate) mod build;
pub(crate) mod partition_index;
pub(crate) mod reindex;

use crate::catalog::Known;
use crate::catalog::postgres::IndexDefinition;
use crate::draft::{Draft, Drafts, step};
use crate::name::{self, joined};
use crate::rules::postgres::constraint::{self, foreign_key};
use crate::rules::postgres::dialect::{Found, Rule};
use crate::rules::postgres::index::build::{build, concurrently, duplicates_of, find};
use crate::rules::postgres::lock::{ACCESS_EXCLUSIVE, SHARE, SHARE_UPDATE_EXCLUSIVE};
use crate::rules::postgres::table_name::{Name, as_printed, quoted};
use crate::rules::postgres::{default_name, dependents, reparse};
use crate::rules::rule::{Planned, anywhere, nothing, on};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::{ConstraintKind, Index};
use lockstep_core::step::{Action, ClientRequirement, Phase};
use sqlparser::ast::{CreateIndex, Expr, ObjectName, ObjectNamePart, OrderBySort};

pub(crate) fn create(rule: &mut Rule<'_>, create: &CreateIndex) -> Planned {
    let table = Name::of(&create.table_name)?;
    // A concurrent build suits any table; its name must be sure, for the way back.
    if rule.catalog.table(&table.key()) == Known::Unknown && create.name.is_some() {
        return rule.on_unknown(&table, |rule, found| create_on(rule, found, create));
    }
    let found = rule.found_named(table)?;
    create_on(rule, &found, create)
}

fn create_on(rule: &mut Rule<'_>, found: &Found, create: &CreateIndex) -> Planned {
    let is_taken =
        |name: &str| found.table.indexes.contains_key(name) || found.table.constraints.contains_key(name);
    let index = match &create.name {
        Some(written) => found.name.beside(&name::parts(written).pop().unwrap_or_default()),
        None => {
            found.name.beside(&default_name::choose(&found.name.name, &columns_in_name(create), "idx", is_taken))
        }
    };
    if create.if_not_exists
        && let Some(known) = found.table.indexes.get(&index.name).filter(|known| !known.valid)
    {
        return Ok(rebuilt(rule, found, &index, known));
    }
    if create.if_not_exists && is_taken(&index.name) {
        return Ok(nothing(found, hazard!(Present("index", index))));
    }
    let mut written = create.clone();
    written.name = Some(ObjectName(vec![ObjectNamePart::Identifier(quoted(&index.name))]));
    written.table_name = found.name.object();
    written.if_not_exists = false;
    let is_whole = found.table.is_partitioned();
    let is_only = is_whole && reparse::is_on_only(&rule.statement.sql);
    let partitions = if !is_only { partition_index::partitions(rule, found)? } else { Vec::new() };
    let (name, table, unique) = (as_printed(&index.name), found.name.key(), create.unique);
    let definition = IndexDefinition { unique, name, is_only: is_whole, table, body: body(create) };
    let made = Index { unique, valid: true, definition: definition.to_string() };
    let drafts = if is_only {
        partition_index::create_only(found, &index, &written)
    } else {
        drafts(found, &partitions, (&index, &made), &mut written)?
    };
    partition_index::put(rule, &partitions, &made, &columns_in_name(create));
    rule.table_mut(found).indexes.insert(index.name, made);
    Ok(drafts)
}

/// An index whose build did not finish: the server does not use it, and keeps no two rows apart by it.
fn rebuilt(rule: &mut Rule<'_>, found: &Found, index: &Name, known: &Index) -> Drafts {
    rule.table_mut(found).indexes.insert(index.name.clone(), Index { valid: true, ..known.clone() });
    let forward = format!("REINDEX INDEX CONCURRENTLY {}", index.sql());
    let step = Draft::autocommit(format!("rebuild index {index}"), Phase::Expand, forward, None)
        .holds(found, SHARE_UPDATE_EXCLUSIVE)
        .scans(found.rows)
        .why("The index exists, but its build did not finish. It is built again online.")
        .reverted_by(Action::Nothing);
    on(found, vec![step])
}

fn drafts(
    found: &Found,
    partitions: &[Found],
    (index, made): (&Name, &Index),
    written: &mut CreateIndex,
) -> Planned {
    let name = format!("index {index}");
    // A whole without partitions has no row.
    if found.is_new || (found.table.is_partitioned() && partitions.is_empty()) {
        written.concurrently = false;
        let revert = vec![format!("DROP INDEX {}", index.sql())];
        let step = step(&name, Phase::Expand, written.to_string(), revert)
            .holds(found, SHARE)
            .why("The table is new: nobody waits for it.");
        return Ok(on(found, vec![step]));
    }
    let as_written = (!written.concurrently).then(|| SHARE.scanning(found, found.rows));
    written.concurrently = true;
    let mut step = if partitions.is_empty() {
        build( &found.name, written.to_string(), index).scans(found.rows).why("Built concurrently: writes go on while it is built. A build that stopped half-way is dropped and begun again.")
    } else {
        partition_index::create(found, partitions, (index, made), written, &columns_in_name(written))
    };
    if written.unique
        && let Some(query) = duplicates(found, written)
    {
        step = step.only_if(&format!("no two rows are equal by {index}"), query);
    }
    let mut drafts = on(found, vec![step]).instead_of(as_written);
    if written.unique {
        drafts.warn(Hazard::DuplicatesFail);
    }
    drafts.touches.extend(partitions.iter().map(ToString::to_string));
    Ok(drafts.of_columns(&[]))
}

/// DROP INDEX.
pub(crate) fn drop(rule: &mut Rule<'_>, names: &[ObjectName], if_exists: bool) -> Planned {
    let mut all = Drafts::default();
    for written in names {
        let index = Name::of(written)?;
        let drafts = match find(rule, &index) {
            Some((table, known)) => {
                refuse_needed(rule, &table, &index, &known)?;
                partition_index::refuse_part(rule, &table, &index)?;
                let found = rule.found_named(table.clone())?;
                let partitions = partition_index::partitions(rule, &found)?;
                rule.table_mut(&table).indexes.remove(&index.name);
                let drafts = drop_known(rule, &found, &partitions, &index, &known)?;
                partition_index::forget(rule, &partitions, &known);
                drafts
            }
            None if if_exists && rule.catalog.is_complete => nothing(&index, hazard!(Absent("index", index))),
            None => drop_unknown(rule, &index)?,
        };
        all.append(drafts);
    }
    Ok(all)
}

/// A foreign key may point at columns that only a unique index makes unique.
fn refuse_needed(rule: &Rule<'_>, table: &Name, index: &Name, known: &Index) -> Result<(), Refused> {
    let found = rule.found_named(table.clone())?;
    dependents::refuse_identity(table, &found.table, &index.name)?;
    let columns = constraint::columns_of(&known.definition, &found);
    let is_other = |name: &String, columns_of_other: &[String]| *name != index.name && columns_of_other == columns;
    let has_other = found.table.constraints.iter().any(|(name, other)| {
        !matches!(other.kind, ConstraintKind::ForeignKey | ConstraintKind::Check) && is_other(name, &other.columns)
    });
    if !known.unique || has_other {
        return Ok(());
    }
    let columns = constraint::list(&columns);
    let needing = foreign_key::pointing_at(rule.catalog, table, |key| key.columns == columns).next();
    if let Some((key, name)) = needing {
        return Err(refusal!(IndexReferenced(name, key, index)));
    }
    Ok(())
}

fn drop_known(rule: &Rule<'_>, found: &Found, partitions: &[Found], index: &Name, known: &Index) -> Planned {
    let table = &found.name;
    let is_whole = found.table.is_partitioned();
    let name = format!("drop index {index}");
    let is_new = rule.catalog.is_created_here(&table.key());
    let mut step = if is_new {
        let forward = vec![format!("DROP INDEX {}", index.sql())];
        step(&name, Phase::Expand, forward, known.definition.clone())
    } else if is_whole {
        partition_index::drop(found, partitions, index, known)?
    } else {
        let forward = format!("DROP INDEX CONCURRENTLY {}", index.sql());
        Draft::autocommit(&name, Phase::Contract, forward, concurrently(&known.definition))
    };
    if !known.unique {
        // Nobody says an index's name: no client has to know.
        step.step.requires = ClientRequirement::Nothing;
    }
    let step = if is_whole && !is_new {
        step
    } else {
        step.holds(table, SHARE_UPDATE_EXCLUSIVE)
            .why("Dropped online. Queries that used it may be slow from here on; a rollback builds it again.")
    };
    let mut drafts = on(table, vec![step]);
    if !is_new {
        drafts.as_written = Some(ACCESS_EXCLUSIVE.on(table));
    }
    if known.unique {
        drafts.warn(hazard!(OnConflictFails(index)));
    }
    drafts.touches.extend(partitions.iter().map(ToString::to_string));
    Ok(drafts)
}

fn drop_unknown(rule: &Rule<'_>, index: &Name) -> Planned {
    let reverts = rule.statement.revert_or(refusal!(UnknownIndex(index)))?;
    let forward = format!("DROP INDEX CONCURRENTLY {}", index.sql());
    let step = Draft::autocommit(format!("drop index {index}"), Phase::Contract, forward, reverts);
    Ok(anywhere(vec![step.why("Dropped online.")]))
}

/// Rows that a unique index would refuse.
fn duplicates(found: &Found, create: &CreateIndex) -> Option<String> {
    let keys: Vec<String> = create.columns.iter().map(|column| column.column.expr.to_string()).collect();
    let condition = create.predicate.as_ref().map(|predicate| format!("({predicate})"));
    duplicates_of(&found.name, &keys, condition, create.nulls_distinct != Some(false))
}

/// As `ChooseIndexColumnNames` does it.
fn columns_in_name(create: &CreateIndex) -> String {
    let part = |expression: &Expr| match expression {
        Expr::Identifier(ident) => name::meant(ident),
        Expr::Function(function) => name::parts(&function.name).pop().unwrap_or_default(),
        _ => "expr".to_owned(),
    };
    let mut parts: Vec<String> = Vec::new();
    for column in &create.columns {
        let plain = part(&column.column.expr);
        let mut unique = plain.clone();
        let mut number = 1;
        while parts.contains(&unique) {
            unique = format!("{plain}{number}");
            number += 1;
        }
        parts.push(unique);
    }
    parts.join("_")
}

/// What follows USING as the server prints it, as far as that is plain.
fn body(create: &CreateIndex) -> String {
    let method = create.using.as_ref().map_or("btree".to_owned(), |using| using.to_string().to_lowercase());
    let column = |column: &sqlparser::ast::IndexColumn| {
        let mut text = match &column.column.expr {
            Expr::Identifier(ident) => as_printed(&name::meant(ident)),
            Expr::Function(function) => function.to_string(),
            Expr::Nested(inner) => format!("({inner})"),
            other => format!("({other})"),
        };
        if let Some(class) = &column.operator_class {
            text.push_str(&format!(" {class}"));
        }
        let descends = matches!(column.column.options.sort, Some(OrderBySort::Desc));
        if descends {
            text.push_str(" DESC");
        }
        match column.column.options.nulls_first {
            Some(true) if !descends => text.push_str(" NULLS FIRST"),
            Some(false) if descends => text.push_str(" NULLS LAST"),
            _ => {}
        }
        text
    };
    let columns = joined(&create.columns, ", ", column);
    let including = joined(&create.include, ", ", |ident| as_printed(&name::meant(ident)));
    let including = if including.is_empty() { including } else { format!(" INCLUDE ({including})") };
    let nulls = if create.nulls_distinct == Some(false) { " NULLS NOT DISTINCT" } else { "" };
    let condition = create.predicate.as_ref().map(|predicate| format!(" WHERE ({predicate})")).unwrap_or_default();
    format!("{method} ({columns}){including}{nulls}{condition}")
}
