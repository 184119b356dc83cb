//! SQLite.

use super::{check_cases, differing_lines};
use lockstep_core::schema::ConstraintKind;
use lockstep_core::{Engine, Schema};
use lockstep_planner::{Catalog, replay};
use std::collections::BTreeSet;

/// One line an object, without the texts of expressions: a server prints those in its own way.
fn structure(schema: &Schema) -> BTreeSet<String> {
    let mut lines = Vec::new();
    for (name, table) in &schema.tables {
        // The server derives the columns of a virtual table from its module.
        let columns = table.columns.iter().filter(|_| !table.options.contains_key("virtual"));
        lines.extend(columns.enumerate().map(|(at, column)| {
            let (data_type, has_default) = (column.data_type.replace(' ', ""), column.default.is_some());
            format!("{name}.{} at {at}: {data_type}, null {}, default {has_default}", column.name, column.nullable)
        }));
        lines.extend(table.constraints.values().map(|one| match one.kind {
            ConstraintKind::Check => format!("{name}: check"),
            _ => format!("{name}: {}", one.describe().to_lowercase()),
        }));
        lines.extend(
            table.indexes.iter().map(|(index, one)| format!("{name}: index {index}, unique {}", one.unique)),
        );
        lines.extend(table.triggers.keys().map(|trigger| format!("{name}: trigger {trigger}")));
        lines.push(format!("{name}: {:?}", Vec::from_iter(table.options.keys())));
    }
    for (kind, objects) in &schema.objects {
        lines.extend(objects.keys().map(|name| format!("{kind} {name}")));
    }
    // A table may have several checks.
    lines.sort();
    lines.chunk_by(PartialEq::eq).map(|same| format!("{} ({})", same[0], same.len())).collect()
}

/// Why the fold and the rules cannot leave the same catalog.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Exclusion {
    /// There is no plan.
    Refused,
    /// The fold of one statement does not know its effect.
    TemporaryTable,
}

#[test]
fn the_folded_schema_has_the_structure_of_the_servers() {
    check_cases(&[Engine::Sqlite], |case, target, reading| {
        let (_, folded) = case.catalog_from_text(target);
        Ok::<_, Exclusion>(differing_lines(&structure(&folded.schema), &structure(&reading.schema)))
    });
}

#[test]
fn the_folded_change_has_the_structure_of_the_planned_one() {
    check_cases(&[Engine::Sqlite], |case, target, reading| {
        let mut planned = Catalog::of(reading.schema.clone(), case.sizes.clone());
        let mut folded = planned.clone();
        case.plan_with(target, &mut planned).map_err(|_| Exclusion::Refused)?;
        if case.text.contains("CREATE TEMP") {
            return Err(Exclusion::TemporaryTable);
        }
        for file in &case.files {
            replay(target, "change.sql", file, &mut folded)
                .unwrap_or_else(|error| panic!("{}: {error}", case.name));
        }
        Ok(differing_lines(&structure(&folded.schema), &structure(&planned.schema)))
    });
}
