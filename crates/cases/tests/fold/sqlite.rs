//! SQLite.

use super::{check_cases, differing_lines};
use lockstep_core::schema::ConstraintKind;
use lockstep_core::{Engine, Schema};
use lockstep_planner::{Catalog, Target, replay};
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
        for file in &case.files {
            replay(target, "change.sql", file, &mut folded)
                .unwrap_or_else(|error| panic!("{}: {error}", case.name));
        }
        Ok::<_, Exclusion>(differing_lines(&structure(&folded.schema), &structure(&planned.schema)))
    });
}

#[test]
fn a_legacy_rename_leaves_the_users_of_a_table_alone() {
    const SCHEMA: &str = "CREATE TABLE parent (id integer PRIMARY KEY);
        CREATE TABLE child (id integer PRIMARY KEY, owner integer REFERENCES parent (id));
        CREATE VIEW ids AS SELECT id FROM parent;
        CREATE TRIGGER adopt AFTER INSERT ON child BEGIN DELETE FROM parent; END;
        CREATE TRIGGER own AFTER INSERT ON parent BEGIN DELETE FROM parent; END;";
    const ON: &str = "PRAGMA legacy_alter_table = ON;";
    // How often the key, the view, the child's trigger and the table's own trigger have the new name.
    let renamed = |earlier_file: &str, pragmas: &str| {
        let mut catalog = Catalog::of(Schema::default(), Default::default());
        for file in [SCHEMA, earlier_file, &format!("{pragmas} ALTER TABLE parent RENAME TO aside")] {
            replay(Target { engine: Engine::Sqlite, version: 3 }, "file.sql", file, &mut catalog).unwrap();
        }
        let Schema { tables, objects, .. } = &catalog.schema;
        let key = tables["child"].constraints.values().find(|key| key.kind == ConstraintKind::ForeignKey).unwrap();
        [
            &key.definition,
            &objects["view"]["ids"],
            &tables["child"].triggers["adopt"],
            &tables["aside"].triggers["own"],
        ]
        .map(|definition| definition.matches("aside").count())
    };
    assert_eq!(renamed("", ON), [0, 0, 0, 1]);
    assert_eq!(renamed("", &format!("{ON} PRAGMA legacy_alter_table;")), [0, 0, 0, 1]);
    assert_eq!(renamed("", &format!("{ON} PRAGMA legacy_alter_table = OFF;")), [1, 1, 1, 2]);
    assert_eq!(renamed(ON, ""), [1, 1, 1, 2]);
}
