//! PostgreSQL.

use super::{check_cases, differing_lines};
use lockstep_core::{Engine, Schema};
use lockstep_planner::catalog::Known;
use lockstep_planner::script::{self, Directive};
use lockstep_planner::{Catalog, Target, replay};
use std::collections::{BTreeMap, BTreeSet};

/// Why the two sides of a case cannot be compared.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Exclusion {
    /// The planner refuses the change, and so leaves no catalog.
    Refused,
    /// The rules ignore the effect of a statement that a directive accepts as written.
    OpaqueDirective,
    /// The rules have a server's recording of what a block executes.
    RecordedCode,
    /// Only partitions and heirs differ: the rules note most changes on the parent alone.
    Descendants,
}

/// One line for each fact, without the texts of expressions.
fn structure(schema: &Schema, is_compared: impl Fn(&str) -> bool) -> BTreeSet<String> {
    let mut facts = BTreeSet::new();
    for (name, table) in schema.tables.iter().filter(|(name, _)| is_compared(name)) {
        facts.insert(format!("table {name}, child of {:?}", Vec::from_iter(table.parents())));
        // Only the server knows the columns of a materialized view or a foreign table.
        for column in table.columns.iter().filter(|_| !table.options.contains_key("definition")) {
            // The fold cannot know in which schema an extension has its types.
            let data_type = column.data_type.trim_start_matches("public.");
            facts.insert(format!("column {name}.{} {data_type}, nullable: {}", column.name, column.nullable));
        }
        facts.extend(table.constraints.iter().map(|(own, key)| format!("{:?} {own} of {name}", key.kind)));
        facts.extend(
            table.indexes.iter().map(|(own, index)| format!("index {own} of {name}, unique: {}", index.unique)),
        );
        facts.extend(table.triggers.keys().map(|own| format!("trigger {own} of {name}")));
    }
    for kind in ["view", "type", "trigger"] {
        facts.extend(schema.objects.get(kind).into_iter().flatten().map(|(name, _)| format!("{kind} {name}")));
    }
    facts
}

/// Tables that a statement makes from a query, a type or another table are left out: the fold says that it does not know them.
fn differences(folded: &Catalog, expected: &Schema, is_compared: impl Fn(&str) -> bool) -> Vec<String> {
    let is_known = |table: &str| is_compared(table) && folded.table(table) != Known::Unknown;
    let [folded, expected] = [&folded.schema, expected].map(|schema| structure(schema, is_known));
    differing_lines(&folded, &expected)
}

#[test]
fn a_folded_schema_has_the_servers_structure() {
    check_cases(&[Engine::Postgres], |case, target, reading| {
        let (_, folded) = case.catalog_from_text(target);
        Ok::<_, Exclusion>(differences(&folded, &reading.schema, |_| true))
    });
}

#[test]
fn a_folded_change_has_the_structure_that_its_plan_leaves() {
    check_cases(&[Engine::Postgres], |case, target, reading| {
        if !reading.recordings.is_empty() {
            return Err(Exclusion::RecordedCode);
        }
        let scripts = case.files.iter().filter_map(|file| script::parse(Engine::Postgres, file).ok());
        if scripts
            .flat_map(|script| script.statements)
            .any(|statement| statement.directives.contains(&Directive::Opaque))
        {
            return Err(Exclusion::OpaqueDirective);
        }

        let mut folded = Catalog::of(reading.schema.clone(), case.sizes.clone()).with_facts(reading.facts.clone());
        let mut planned = folded.clone();
        case.plan_with(target, &mut planned).map_err(|_| Exclusion::Refused)?;
        if let Err(error) = replay(target, "change.sql", &case.files.join("\n;\n"), &mut folded) {
            return Ok(vec![error.to_string()]);
        }

        let is_root =
            |name: &str| planned.schema.tables.get(name).is_none_or(|table| table.parents().next().is_none());
        match differences(&folded, &planned.schema, |_| true) {
            all if !all.is_empty() && differences(&folded, &planned.schema, is_root).is_empty() => {
                Err(Exclusion::Descendants)
            }
            all => Ok(all),
        }
    });
}

#[test]
fn a_change_reaches_partitions_and_heirs() {
    const PARTITIONS: &str = "PARTITION BY LIST (k); CREATE TABLE p PARTITION OF t DEFAULT";
    for (changed, written) in [
        (
            format!("CREATE TABLE t (k int, a int, b int) {PARTITIONS}; ALTER TABLE t DROP b, ADD c text, ALTER a TYPE bigint,
                ADD PRIMARY KEY (k, a); ALTER TABLE t RENAME c TO d; CREATE INDEX ON t (d)"),
            format!("CREATE TABLE t (k int, a bigint, d text, PRIMARY KEY (k, a)) {PARTITIONS}; CREATE INDEX ON t (d)"),
        ),
        (
            "CREATE TABLE u (a int); CREATE TABLE h () INHERITS (u); ALTER TABLE u RENAME TO t;
                ALTER TABLE t ADD CHECK (a > 0), ADD UNIQUE (a)".to_owned(),
            "CREATE TABLE t (a int CHECK (a > 0) UNIQUE); CREATE TABLE h () INHERITS (t)".to_owned(),
        ),
        (format!("CREATE TABLE t (k int) {PARTITIONS}; DROP TABLE t"), String::new()),
    ] {
        assert_same(&changed, &written);
    }
}

#[test]
fn what_the_rules_refuse_takes_effect() {
    const TABLE: &str = "CREATE TABLE t (a int PRIMARY KEY, b int)";
    const USERS: &str =
        "CREATE VIEW v AS SELECT a FROM t; CREATE VIEW w AS SELECT * FROM v; CREATE TABLE c (a int REFERENCES t)";
    for (change, written) in [
        (format!("{USERS}; DROP TABLE t CASCADE"), "CREATE TABLE c (a int)"),
        (format!("{USERS}; ALTER TABLE t DROP a CASCADE"), "CREATE TABLE t (b int); CREATE TABLE c (a int)"),
        ("CREATE TYPE e AS ENUM ('x'); ALTER TABLE t ADD c e; DROP TYPE e CASCADE".to_owned(), TABLE),
        (
            "CREATE TEMP TABLE x AS SELECT 1 AS a; CREATE INDEX ON x (a); DROP TABLE x; TRUNCATE t".to_owned(),
            TABLE,
        ),
        (
            "CREATE SCHEMA s; CREATE TABLE s.u (); ALTER SCHEMA s RENAME TO r; DROP SCHEMA r CASCADE".to_owned(),
            TABLE,
        ),
    ] {
        assert_same(&format!("{TABLE}; {change}"), written);
    }
}

fn assert_same(changed: &str, written: &str) {
    let [changed, written] = [changed, written].map(|text| {
        let mut catalog = Catalog::of(Schema::default(), BTreeMap::new());
        replay(Target { engine: Engine::Postgres, version: 15 }, "schema.sql", text, &mut catalog).expect(text);
        structure(&catalog.schema, |_| true)
    });
    assert_eq!(changed, written);
}
