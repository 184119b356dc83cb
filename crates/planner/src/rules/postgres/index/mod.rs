//! CREATE INDEX, and what is like it: built concurrently, so that writes go on.

pub(crate) mod alter_index;
pub(crate) mod build;
pub(crate) mod partition_index;

use crate::catalog::postgres::IndexDefinition;
use crate::rules::postgres::constraint::{self, foreign_key};
use crate::rules::postgres::dialect::SHARE;
use crate::rules::postgres::index::build::{concurrently, duplicates_of, find};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::{dependents, reparse};
use sqlparser::ast::{CreateIndex, IndexColumn, OrderBySort};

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
    let index = found.name.beside(&match &create.name {
        Some(written) => name::parts(written).pop().unwrap_or_default(),
        None => found.name.default_index_name(&found.table, &columns_in_name(create), "idx"),
    });
    let known = found.table.indexes.get(&index.name);
    if create.if_not_exists && (known.is_some() || found.table.constraints.contains_key(&index.name)) {
        return Ok(match known.filter(|known| !known.valid) {
            Some(known) => rebuilt(rule, found, &index, known),
            None => nothing(found, hazard!(Present("index", index))),
        });
    }
    let written = build::named(create, &index, &found.name);
    let is_whole = found.table.is_partitioned();
    let is_only = is_whole && reparse::is_on_only(&rule.statement.sql);
    let partitions = if !is_only { partition_index::partitions(rule, found)? } else { Vec::new() };
    let (name, table, unique) = (as_printed(&index.name), found.name.key(), create.unique);
    let definition = IndexDefinition { unique, name, is_only: is_whole, table, body: body(create) };
    let made = Index { unique, valid: true, definition: definition.to_string() };
    let drafts = if is_only {
        partition_index::create_only(found, &index, &written)
    } else {
        drafts(found, &partitions, &index, &made, written)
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

fn drafts(found: &Found, partitions: &[Found], index: &Name, made: &Index, mut written: CreateIndex) -> Drafts {
    // A whole without partitions has no row.
    if found.is_new || (found.table.is_partitioned() && partitions.is_empty()) {
        written.concurrently = false;
        let revert = format!("DROP INDEX {}", index.sql());
        let step = step(format!("index {index}"), Phase::Expand, written.to_string(), revert);
        return on(found, vec![step.holds(found, SHARE).why("The table is new: nobody waits for it.")]);
    }
    let as_written = (!written.concurrently).then(|| SHARE.scanning(found, found.rows));
    written.concurrently = true;
    let mut step = if partitions.is_empty() {
        let why = "Built concurrently: writes go on while it is built. A build that stopped half-way is dropped and begun again.";
        build::build(&found.name, written.to_string(), index).scans(found.rows).why(why)
    } else {
        partition_index::create(found, partitions, (index, made), &written, &columns_in_name(&written))
    };
    let keys: Vec<String> = written.columns.iter().map(|column| column.column.expr.to_string()).collect();
    let condition = written.predicate.as_ref().map(|predicate| format!("({predicate})"));
    let duplicates = duplicates_of(&found.name, &keys, condition, written.nulls_distinct != Some(false));
    if let Some(query) = duplicates.filter(|_| written.unique) {
        step = step.only_if(format!("no two rows are equal by {index}"), query);
    }
    let hazard = written.unique.then_some(Hazard::DuplicatesFail);
    on(found, vec![step])
        .can_follow_release_if(!written.unique)
        .instead_of(as_written)
        .with_hazards(hazard)
        .touching(partitions)
        // The indexes of partitions may take names that a drop has freed.
        .of_index(found.building(&index.name, written.unique).filter(|_| partitions.is_empty()))
        .of_columns(&[])
}

/// DROP INDEX.
pub(crate) fn drop(rule: &mut Rule<'_>, names: &[ObjectName], if_exists: bool) -> Planned {
    let one = |written| {
        let index = Name::of(written)?;
        match find(rule, &index) {
            Some((table, known)) => drop_known(rule, &rule.found_named(table)?, &index, &known),
            None if if_exists && rule.catalog.is_complete => Ok(nothing(&index, hazard!(Absent("index", index)))),
            None => drop_unknown(rule, &index),
        }
    };
    names.iter().map(one).collect()
}

/// A foreign key may point at columns that only a unique index makes unique.
fn refuse_needed(rule: &Rule<'_>, found: &Found, index: &Name, known: &Index) -> Result<(), Refused> {
    dependents::refuse_identity(found, &index.name)?;
    let columns = constraint::columns_of(&known.definition, found);
    let is_other = |name: &String, columns_of_other: &[String]| *name != index.name && columns_of_other == columns;
    let has_other = found.table.constraints.iter().any(|(name, other)| {
        !matches!(other.kind, ConstraintKind::ForeignKey | ConstraintKind::Check) && is_other(name, &other.columns)
    });
    let needing =
        foreign_key::pointing_at(rule.catalog, &found.name, |of_key| of_key == constraint::list(&columns));
    let needing = needing.first().filter(|_| known.unique && !has_other);
    needing.map_or(Ok(()), |key| Err(refusal!(IndexReferenced(key.name, key.of, index))))
}

fn drop_known(rule: &mut Rule<'_>, found: &Found, index: &Name, known: &Index) -> Planned {
    refuse_needed(rule, found, index, known)?;
    partition_index::refuse_part(rule, found, index)?;
    let partitions = partition_index::partitions(rule, found)?;
    rule.table_mut(found).indexes.remove(&index.name);
    let name = format!("drop index {index}");
    let why = "Dropped online. Queries that used it may be slow from here on; a rollback builds it again.";
    let online = |step: Draft| step.holds(found, SHARE_UPDATE_EXCLUSIVE).why(why);
    let mut step = if found.is_new {
        online(step(&name, Phase::Expand, format!("DROP INDEX {}", index.sql()), known.definition.clone()))
    } else if found.table.is_partitioned() {
        partition_index::drop(found, &partitions, index, known)?
    } else {
        let forward = format!("DROP INDEX CONCURRENTLY {}", index.sql());
        online(Draft::autocommit(&name, Phase::Contract, forward, concurrently(&known.definition)))
    };
    if !known.unique {
        // Nobody says an index's name: no client has to know.
        step.step.requires = ClientRequirement::Nothing;
    }
    partition_index::forget(rule, &partitions, known);
    Ok(on(found, vec![step])
        .instead_of((!found.is_new).then(|| ACCESS_EXCLUSIVE.on(found)))
        .with_hazards(known.unique.then(|| hazard!(OnConflictFails(index))))
        .of_index(found.dropping(&index.name, known.unique))
        .touching(partitions))
}

fn drop_unknown(rule: &Rule<'_>, index: &Name) -> Planned {
    let reverts = rule.statement.revert_or(refusal!(UnknownIndex(index)))?;
    let forward = format!("DROP INDEX CONCURRENTLY {}", index.sql());
    let step = Draft::autocommit(format!("drop index {index}"), Phase::Contract, forward, reverts);
    Ok(anywhere(vec![step.why("Dropped online.")]))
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
        let numbered = (1..).map(|number| format!("{plain}{number}"));
        let unique = [plain.clone()].into_iter().chain(numbered).find(|name| !parts.contains(name));
        parts.extend(unique);
    }
    parts.join("_")
}

/// What follows USING as the server prints it, as far as that is plain.
pub(crate) fn body(create: &CreateIndex) -> String {
    let method = create.using.as_ref().map_or("btree".to_owned(), |using| using.to_string().to_lowercase());
    let column = |column: &IndexColumn| {
        let key = match &column.column.expr {
            Expr::Identifier(ident) => as_printed(&name::meant(ident)),
            Expr::Function(function) => function.to_string(),
            Expr::Nested(inner) => format!("({inner})"),
            other => format!("({other})"),
        };
        let class = column.operator_class.as_ref().map(|class| format!(" {class}")).unwrap_or_default();
        let options = &column.column.options;
        let order = match (matches!(options.sort, Some(OrderBySort::Desc)), options.nulls_first) {
            (true, Some(false)) => " DESC NULLS LAST",
            (true, _) => " DESC",
            (false, Some(true)) => " NULLS FIRST",
            (false, _) => "",
        };
        format!("{key}{class}{order}")
    };
    let columns = joined(&create.columns, ", ", column);
    let including = constraint::including(&create.include);
    let nulls = if create.nulls_distinct == Some(false) { " NULLS NOT DISTINCT" } else { "" };
    let condition = create.predicate.as_ref().map(|predicate| format!(" WHERE ({predicate})")).unwrap_or_default();
    format!("{method} ({columns}){including}{nulls}{condition}")
}
