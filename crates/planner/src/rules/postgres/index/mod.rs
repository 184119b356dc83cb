//! CREATE INDEX, and what is like it: built concurrently, so that writes go on.

pub(crate) mod alter_index;
pub(crate) mod build;
mod own_partitions;
pub(crate) mod partition_index;
pub(crate) mod uniqueness;

use crate::catalog::{Catalog, Known};
use crate::draft::{Draft, Drafts, IndexWork, Role, assertion, one_by_one, step};
use crate::fold::postgres as fold;
use crate::fold::postgres::index::columns_of;
use crate::fold::postgres::lookup::{Reach, is_key};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::clause;
use crate::rules::postgres::constraint::foreign_key;
use crate::rules::postgres::dependents;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext, SHARE, SHARE_UPDATE_EXCLUSIVE, TableInfo};
use crate::rules::postgres::index::build::{Manner, concurrently, duplicates_of};
use crate::rules::postgres::table::unknown_columns;
use crate::rules::rule::{Planned, anywhere, nothing, on};
use crate::wording::{Refused, hazard, notice};
use lockstep_core::schema::Index;
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::postgres::{CreateIndex, ExpressionKind};

pub(crate) fn create(rule: &mut RuleContext<'_>, create: &CreateIndex) -> Planned {
    let found = rule.assumed(Name::of(&create.table));
    if found.is_new && !found.is_known {
        let index = found.name.beside(create.name.as_ref().ok_or(Refused::UnnamedIndex)?);
        let revert = format!("DROP INDEX {}", index.sql());
        return Ok(unknown_columns::as_written(rule, &found, revert, Vec::new()));
    }
    // A concurrent build suits any table; its name must be sure, for the way back.
    if rule.catalog.table(&found.name.key()) == Known::Unknown && create.name.is_some() {
        return rule.on_unknown(&found.name, |rule, found| create_on(rule, found, create));
    }
    let found = rule.found(found.name)?;
    create_on(rule, &found, create)
}

fn create_on(rule: &mut RuleContext<'_>, found: &TableInfo, create: &CreateIndex) -> Planned {
    let index = fold::index::name_of(rule.catalog, &found.name, &found.table, create);
    if let Some(skipped) = fold::index::check_name(rule.catalog, &found.name, &found.table, &index, create)? {
        let invalid = found.table.indexes.get(&index.name).filter(|known| !known.valid);
        return Ok(invalid.map_or_else(|| nothing(found, skipped), |known| rebuilt(rule, found, &index, known)));
    }

    let is_only = found.table.is_partitioned() && create.is_only;
    let partitions = if !is_only { partition_index::partitions(rule, found)? } else { Vec::new() };
    let made = fold::index::in_catalog(&found.name, &found.table, &index.name, create);
    let drafts = if is_only {
        partition_index::create_only(found, &index, create)
    } else {
        drafts(rule.catalog, found, &partitions, &index, &made, create)
    };
    let reach = if is_only { Reach::Only } else { Reach::Descendants };
    fold::index::put(rule.catalog, &found.name, reach, &index.name, &made);
    Ok(drafts)
}

/// An index whose build did not finish: the server does not use it, and keeps no two rows apart by it.
fn rebuilt(rule: &mut RuleContext<'_>, found: &TableInfo, index: &Name, known: &Index) -> Drafts {
    fold::index::put(rule.catalog, &found.name, Reach::Only, &index.name, &Index { valid: true, ..known.clone() });
    let forward = format!("REINDEX INDEX CONCURRENTLY {}", index.sql());
    let step = Draft::traceless(format!("rebuild index {index}"), Phase::Expand, one_by_one(forward))
        .holds(found, SHARE_UPDATE_EXCLUSIVE)
        .scans(found.rows)
        .why("The index exists, but its build did not finish. It is rebuilt online.");
    on(found, vec![step])
}

fn drafts(
    catalog: &Catalog,
    found: &TableInfo,
    partitions: &[TableInfo],
    index: &Name,
    made: &Index,
    written: &CreateIndex,
) -> Drafts {
    if found.is_new {
        let forward = build::statement(written, index, &found.name, Manner::Plain);
        let revert = format!("DROP INDEX {}", index.sql());
        let step = step(format!("create index {index}"), Phase::Expand, forward, revert).role(Role::Attribute);
        return on(found, vec![step.holds(found, SHARE).why("The table is new, so no client is blocked.")]);
    }
    let as_written = (!written.is_concurrent).then(|| SHARE.scanning(found, found.rows));

    let mut step = if !found.table.is_partitioned() {
        let why = "The index is built concurrently, without blocking writes. \
            An interrupted build is dropped and restarted.";
        build::build(&found.name, build::statement(written, index, &found.name, Manner::Concurrent), index)
            .scans(found.rows)
            .why(why)
    } else {
        partition_index::create(catalog, found, partitions, (index, made), written)
    };
    let keys: Vec<String> = written
        .keys
        .iter()
        .map(|key| format!("{}{}", key.expression, clause("COLLATE", key.collation.as_ref())))
        .collect();
    let condition = written.predicate.as_ref().map(|predicate| format!("({predicate})"));
    let duplicates = duplicates_of(&found.name, &keys, condition, written.nulls_distinct);
    step.require(
        written.is_unique.then(|| assertion(format!("no two rows are duplicates in {index}"), duplicates)),
    );
    let mut drafts = on(found, vec![step]);
    if uniqueness::of_index(made).is_some_and(|columns| uniqueness::implies_key(&found.table, &columns)) {
        let is_wider = !uniqueness::has_equal_key(&found.table, made);
        drafts = drafts.with_hazards(is_wider.then(|| hazard!(WiderKeyRaces { key: index })));
    } else if written.is_unique {
        let columns = written.keys.iter().map(|key| match &key.expression.kind {
            ExpressionKind::Name(column) if written.nulls_distinct => Some(column.clone()),
            _ => None,
        });
        let columns = columns.collect::<Option<_>>().unwrap_or_default();
        drafts = drafts.with_new_rule(hazard!(DuplicatesFail { key: index }), found, columns);
    }
    drafts
        .can_follow_release_if(!written.is_unique)
        .instead_of(as_written)
        .touching(partitions)
        // The indexes of partitions may take names that a drop has freed.
        .of_index(found.building(&index.name, written.is_unique).filter(|_| partitions.is_empty()))
        .of_columns(&[])
}

/// DROP INDEX.
pub(crate) fn drop(rule: &mut RuleContext<'_>, index: &Name, if_exists: bool) -> Planned {
    if let Some(found) = rule.table_of_index(index)
        && let Some(known) = found.table.indexes.get(&index.name)
    {
        return drop_known(rule, &found, index, known);
    }
    if if_exists && rule.catalog.is_complete {
        return Ok(nothing(index, notice!(Absent { kind: "index", name: index })));
    }
    let (forward, revert) = (format!("DROP INDEX CONCURRENTLY {}", index.sql()), rule.revert_of("index", index)?);
    let step = Draft::autocommit(format!("drop index {index}"), Phase::Contract, forward, revert);
    Ok(anywhere(vec![step.why("The index is dropped online.")]))
}

fn drop_known(rule: &mut RuleContext<'_>, found: &TableInfo, index: &Name, known: &Index) -> Planned {
    dependents::refuse_identity(found, &index.name)?;
    // A foreign key may point at columns that only a unique index makes unique.
    let columns = columns_of(known, &found.table);
    if known.unique && !found.table.constraints.values().any(|other| is_key(other) && other.columns == columns) {
        foreign_key::refuse_relying(rule, found, &columns, &format!("index {index}"))?;
    }
    partition_index::refuse_part(rule, found, index)?;
    let partitions = partition_index::partitions(rule, found)?;
    fold::index::drop(rule.catalog, &found.name, &index.name);
    let is_redundant = uniqueness::has_equal_key(rule.table_mut(found), known);
    let name = format!("drop index {index}");
    let why = "The index is dropped online. Queries that used it may become slow; a rollback rebuilds it.";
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
    Ok(on(found, vec![step])
        .instead_of((!found.is_new).then(|| ACCESS_EXCLUSIVE.on(found)))
        .with_hazards((known.unique && !is_redundant).then(|| hazard!(OnConflictFails { name: index })))
        .of_index(found.dropping(&index.name, known.unique).map(|work| IndexWork { is_redundant, ..work }))
        .freeing([index.name.clone()])
        .touching(partitions))
}
