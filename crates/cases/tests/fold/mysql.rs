//! MariaDB and MySQL.

use super::differing_lines;
use lockstep_cases::{Case, Reading};
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::{Engine, Schema};
use lockstep_planner::script::{self, Directive};
use lockstep_planner::source::File;
use lockstep_planner::{Catalog, Target, replay, replay_all};
use std::collections::{BTreeMap, BTreeSet};

const MARIADB: Target = Target { engine: Engine::Mariadb, version: 1011 };
const MYSQL: Target = Target { engine: Engine::Mysql, version: 804 };

/// One line for each part of a schema, without the texts of expressions.
fn structure(schema: &Schema) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for (table, parts) in &schema.tables {
        lines.insert(format!("table {table}"));
        lines.extend(parts.columns.iter().map(|column| {
            let null = if column.nullable { "null" } else { "not null" };
            format!("column {table}.{} {} {null}", column.name, column.data_type)
        }));
        lines.extend(
            parts
                .constraints
                .iter()
                .map(|(name, known)| format!("{:?} {table}.{name} ({})", known.kind, known.columns.join(", "))),
        );
        lines.extend(
            parts
                .indexes
                .iter()
                .map(|(name, index)| format!("{} {table}.{name}", if index.unique { "unique" } else { "index" })),
        );
        lines.extend(parts.triggers.keys().map(|name| format!("trigger {table}.{name}")));
    }
    for (kind, objects) in &schema.objects {
        lines.extend(objects.keys().map(|name| format!("{kind} {name}")));
    }
    lines
}

fn differences(folded: &Schema, expected: &Schema) -> Vec<String> {
    differing_lines(&structure(folded), &structure(expected))
}

fn folded(target: Target, before: &Schema, texts: &[String]) -> Result<Schema, String> {
    let mut catalog = Catalog::of(before.clone(), BTreeMap::new());
    for text in texts {
        replay(target, "fold.sql", text, &mut catalog).map_err(|error| error.to_string())?;
    }
    Ok(catalog.schema)
}

/// Why the fold and the rules cannot leave the same catalog.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Exclusion {
    /// There is no plan.
    Refused,
    /// Only a server can tell what it executes.
    DynamicSql,
    /// The rules do not look into the statement.
    Opaque,
    /// An `as` directive gives the column another name.
    Conversion,
    /// The rules keep the foreign key of a new table whose storage engine ignores it.
    IgnoredForeignKey,
    /// The fold keeps the index of a new foreign key, which the server gives up for a later key.
    SupersededIndex,
}

fn planned(case: &Case, target: Target, reading: &Reading) -> Result<Schema, Exclusion> {
    if case.code(reading).is_some() {
        return Err(Exclusion::DynamicSql);
    }
    let mut catalog = Catalog::of(reading.schema.clone(), case.sizes.clone()).with_facts(reading.facts.clone());
    case.plan_with(target, &mut catalog).map_err(|_| Exclusion::Refused)?;

    let statements = case.files.iter().flat_map(|text| script::parse(target.engine, text).unwrap().statements);
    let exclusion = statements.flat_map(|statement| statement.directives).find_map(|directive| match directive {
        Directive::Opaque => Some(Exclusion::Opaque),
        Directive::As { .. } => Some(Exclusion::Conversion),
        _ => None,
    });
    let ignores_key = |table: &Table| {
        table.options.get("engine").is_some_and(|engine| engine != "InnoDB")
            && foreign_keys(table).next().is_some()
    };
    let ignored = catalog.schema.tables.values().any(ignores_key).then_some(Exclusion::IgnoredForeignKey);
    exclusion.or(ignored).map_or(Ok(catalog.schema), Err)
}

fn foreign_keys(table: &Table) -> impl Iterator<Item = &String> {
    table.constraints.iter().filter(|(_, known)| known.kind == ConstraintKind::ForeignKey).map(|(name, _)| name)
}

/// True when an index has the name of a foreign key, and another index has the same columns.
fn has_superseded_index(table: &Table) -> bool {
    let columns = |name: &String| Some(table.indexes.get(name)?.definition.split_once('(')?.1);
    foreign_keys(table).any(|key| table.indexes.keys().any(|other| other != key && columns(other) == columns(key)))
}

/// `compare` gives the fold's schema and the expected one.
fn check_cases(compare: impl Fn(&Case, Target, &Reading) -> Result<(Result<Schema, String>, Schema), Exclusion>) {
    super::check_cases(&[Engine::Mariadb, Engine::Mysql], |case, target, reading| {
        let (folded, expected) = compare(case, target, reading)?;
        Ok::<_, Exclusion>(folded.map_or_else(|error| vec![error], |folded| differences(&folded, &expected)))
    });
}

#[test]
fn a_folded_schema_has_the_structure_of_the_servers() {
    check_cases(|case, target, reading| {
        Ok((folded(target, &Schema::default(), std::slice::from_ref(&case.before)), reading.schema.clone()))
    });
}

#[test]
fn a_folded_change_has_the_structure_of_the_planned_one() {
    check_cases(|case, target, reading| {
        let (folded, planned) = (folded(target, &reading.schema, &case.files), planned(case, target, reading)?);
        let has_one = |schema: &Schema| schema.tables.values().any(has_superseded_index);
        if folded.as_ref().is_ok_and(has_one) && !has_one(&planned) {
            return Err(Exclusion::SupersededIndex);
        }
        Ok((folded, planned))
    });
}

const SHOP: &str = "
    CREATE TABLE t (id bigint PRIMARY KEY, a text, b char(9), KEY by_b (b), CONSTRAINT short CHECK (length(a) < 9));
    CREATE TABLE child (t_id bigint, CONSTRAINT parent FOREIGN KEY (t_id) REFERENCES t (id));
    CREATE TRIGGER trim_b BEFORE INSERT ON t FOR EACH ROW SET NEW.b = trim(NEW.b);
    CREATE VIEW v AS SELECT b FROM t";

fn shop(target: Target) -> Schema {
    folded(target, &Schema::default(), &[SHOP.to_owned()]).unwrap()
}

/// `expected` is the differences that `sql` makes to [`SHOP`], or a part of its error.
fn check(sql: &str, expected: Result<&[&str], &str>) {
    for target in [MARIADB, MYSQL] {
        let before = shop(target);
        match (folded(target, &before, &[sql.to_owned()]), expected) {
            (Ok(after), Ok(expected)) => assert_eq!(differences(&after, &before), expected, "{sql}"),
            (Err(error), Err(expected)) => assert!(error.contains(expected), "{sql}: {error}"),
            (outcome, _) => panic!("{sql}: {:?}", outcome.map(|after| differences(&after, &before))),
        }
    }
}

#[test]
fn nothing_is_refused_for_the_sake_of_clients() {
    check("ALTER TABLE t RENAME COLUMN b TO c", Ok(&["+ column t.c char(9) null", "- column t.b char(9) null"]));
    check("ALTER TABLE t MODIFY b char(2)", Ok(&["+ column t.b char(2) null", "- column t.b char(9) null"]));
    check("ALTER TABLE t DROP a", Ok(&["- Check t.short ()", "- column t.a text null"]));
    check("RENAME TABLE v TO w", Ok(&["+ view w", "- view v"]));
}

#[test]
fn the_clauses_of_a_statement_take_effect_together() {
    check("ALTER TABLE t ADD KEY by_b (b, id), DROP KEY by_b", Ok(&[]));
    check("ALTER TABLE t ADD KEY (c), ADD c date", Ok(&["+ column t.c date null", "+ index t.c"]));
    check(
        "ALTER TABLE t CHANGE a b text, RENAME COLUMN b TO a",
        Ok(&[
            "+ column t.a char(9) null",
            "+ column t.b text null",
            "- column t.a text null",
            "- column t.b char(9) null",
        ]),
    );
}

#[test]
fn a_foreign_key_follows_its_parent() {
    let sql = "ALTER TABLE t RENAME COLUMN id TO code, RENAME TO u".to_owned();
    let after = folded(MYSQL, &shop(MYSQL), &[sql]).unwrap();
    assert!(after.tables["child"].constraints["parent"].definition.ends_with("REFERENCES `u` (`code`)"));
}

#[test]
fn a_missing_or_taken_name_fails() {
    for (sql, error) in [
        ("ALTER TABLE u ADD c date", "there is no table u"),
        ("DROP TABLE child, u", "there is no table u"),
        ("CREATE TABLE t (id int)", "table t already exists"),
        ("ALTER TABLE t RENAME TO v", "v already exists"),
        ("ALTER TABLE t ADD a date", "t.a already exists"),
        ("ALTER TABLE t CHANGE c d date", "has no column `c`"),
        ("CREATE INDEX by_c ON t (c)", "has no column `c`"),
        ("CREATE INDEX by_b ON t (b)", "index by_b of t already exists"),
        ("DROP INDEX by_c ON t", "has no index by_c"),
        ("ALTER TABLE t ADD PRIMARY KEY (b)", "already has a primary key"),
        ("ALTER TABLE child DROP FOREIGN KEY other", "has no constraint other"),
        ("CREATE VIEW v AS SELECT 1", "view v already exists"),
    ] {
        check(sql, Err(error));
    }
}

#[test]
fn only_statements_without_an_effect_are_passed_over() {
    for sql in ["REPLACE INTO other.u VALUES (1)", "ANALYZE TABLE t", "CREATE USER shop", "FLUSH PRIVILEGES"] {
        check(sql, Ok(&[]));
    }
    for sql in ["CALL migrate()", "CREATE TABLE u AS SELECT * FROM t", "DROP DATABASE shop"] {
        check(sql, Err("line 1"));
    }
}

#[test]
fn a_table_that_is_older_than_the_history_may_have_any_column_or_key() {
    let text = "ALTER TABLE old ADD c date, ADD KEY by_a (a), DROP KEY by_b".to_owned();
    let mut catalog = Catalog::of(Schema::default(), BTreeMap::new());
    let skipped = replay_all(MYSQL, [&File { path: String::new(), shown: String::new(), text }], &mut catalog);
    assert_eq!(skipped.unwrap(), [""; 0]);
    assert_eq!(
        Vec::from_iter(structure(&catalog.schema)),
        ["column old.c date null", "index old.by_a", "table old"]
    );
}
