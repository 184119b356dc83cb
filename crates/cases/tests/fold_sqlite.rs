//! SQLite's fold gives the structure that the server reports, and the one that the rules end with. No server is needed.

use lockstep_cases::snapshot::{self, Snapshot};
use lockstep_cases::{Case, Reading};
use lockstep_core::schema::ConstraintKind;
use lockstep_core::{Engine, Schema};
use lockstep_planner::{Catalog, Target, replay};

/// One line an object, without the texts of expressions: a server prints those in its own way.
fn structure(schema: &Schema) -> Vec<String> {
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
    lines.sort();
    lines
}

fn check(compare: impl Fn(&Case, &Reading, Target) -> Option<[Schema; 2]>) {
    let (mut compared, mut problems) = (0, Vec::new());
    for case in snapshot::KINDS.into_iter().flat_map(|kind| Case::in_folder(kind, Engine::Sqlite).unwrap()) {
        let reading = Snapshot::of(&case).unwrap().reading;
        let target = Target { engine: reading.engine, version: reading.version };
        let Some(schemas) = compare(&case, &reading, target) else { continue };
        let [folded, expected] = schemas.each_ref().map(structure);
        compared += 1;
        if folded != expected {
            let only = |one: &[String], other: &[String]| {
                Vec::from_iter(one.iter().filter(|line| !other.contains(line)).cloned())
            };
            problems.push(format!(
                "{}: {:?} instead of {:?}",
                case.name,
                only(&folded, &expected),
                only(&expected, &folded)
            ));
        }
    }
    assert!(compared > 150 && problems.is_empty(), "of {compared} cases:\n{}", problems.join("\n"));
}

#[test]
fn the_folded_schema_has_the_structure_of_the_servers() {
    check(|case, reading, target| Some([case.catalog_from_text(target).1.schema, reading.schema.clone()]));
}

#[test]
fn the_folded_change_has_the_structure_of_the_planned_one() {
    check(|case, reading, target| {
        let mut planned = Catalog::of(reading.schema.clone(), case.sizes.clone());
        let mut folded = planned.clone();
        case.plan_with(target, &mut planned).ok()?;
        // The effect of a temporary table is not known to the fold of one statement.
        if case.text.contains("CREATE TEMP") {
            return None;
        }
        for file in &case.files {
            replay(target, "change.sql", file, &mut folded)
                .unwrap_or_else(|error| panic!("{}: {error}", case.name));
        }
        Some([folded.schema, planned.schema])
    });
}
