use super::{in_order, reduced};
use crate::catalog::Catalog;
use crate::fold;
use crate::name::bare;
use crate::plan::{Target, read};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::token::{Token, tokens};
use proptest::prelude::*;

const POSTGRES: Target = Target { engine: Engine::Postgres, version: 15 };
const MARIADB: Target = Target { engine: Engine::Mariadb, version: 1011 };
const SQLITE: Target = Target { engine: Engine::Sqlite, version: 3 };

const SCHEMA: &str = "
    CREATE TABLE t (id int PRIMARY KEY, a int DEFAULT 1, b int DEFAULT 2, c int DEFAULT 3);
    CREATE TABLE p (id int PRIMARY KEY, a int DEFAULT 4, d int DEFAULT 5)";

fn catalog(target: Target) -> Catalog {
    let mut catalog = Catalog::of(Default::default(), Default::default());
    crate::replay(target, "schema.sql", SCHEMA, &mut catalog).unwrap();
    catalog
}

/// Each `;` also ends a file.
fn parsed(target: Target, sql: &str) -> Vec<ScriptStatement> {
    let mut statements = read(target, "change.sql", sql).unwrap().statements;
    for (number, statement) in statements.iter_mut().enumerate() {
        statement.line.file = Some(number.to_string().into());
    }
    statements
}

/// `expected` has no quotes and no `ALTER TABLE`.
#[track_caller]
fn check(target: Target, written: &str, expected: &str) {
    let ordered = in_order(target, parsed(target, written), &catalog(target));
    let texts =
        Vec::from_iter(ordered.iter().map(|one| one.sql.replace(['"', '`'], "").replace("ALTER TABLE ", "")));
    assert_eq!(texts.join("; "), expected);
}

#[test]
fn additions_come_first_under_the_old_names() {
    let written = "ALTER TABLE t RENAME COLUMN a TO x; ALTER TABLE t RENAME TO u; CREATE INDEX i ON u (x, b)";
    check(POSTGRES, written, "CREATE INDEX i ON t (a, b); t RENAME TO u; u RENAME COLUMN a TO x");
    check(SQLITE, written, "CREATE INDEX i ON t (a, b); t RENAME TO u; u RENAME COLUMN a TO x");
    check(MARIADB, written, "CREATE INDEX i ON t (a, b); t RENAME COLUMN a TO x; t RENAME TO u");
}

#[test]
fn a_wider_type_comes_last_unless_a_statement_needs_the_room() {
    let after_widening = |later: &str, expected: &str| {
        check(POSTGRES, &format!("ALTER TABLE t ALTER a TYPE bigint; {later}"), expected);
    };
    after_widening("ALTER TABLE t RENAME a TO x", "t RENAME a TO x; t ALTER x TYPE bigint");
    after_widening("ALTER TABLE t ALTER a SET DEFAULT 7", "t ALTER a SET DEFAULT 7; t ALTER a TYPE bigint");
    after_widening(
        "ALTER TABLE t ALTER a SET DEFAULT 3000000000",
        "t ALTER a TYPE bigint; t ALTER a SET DEFAULT 3000000000",
    );
    after_widening("UPDATE t SET a = 3000000000", "t ALTER a TYPE bigint; UPDATE t SET a = 3000000000");
    let product = "UPDATE p SET d = (SELECT max(t.a * t.a) FROM t)";
    after_widening(product, &format!("t ALTER a TYPE bigint; {product}"));
}

#[test]
fn a_statement_that_may_need_a_name_stays_behind_its_rename() {
    for later in [
        "ALTER TABLE t ADD y int CHECK (y > x)",
        "ALTER TABLE t ADD a int",
        "UPDATE p SET d = (SELECT max(x) FROM t)",
        "UPDATE t SET b = 1 FROM p WHERE x = a",
        "INSERT INTO p SELECT * FROM t",
        "UPDATE t SET b = length(row_to_json(t)::text)",
        "COMMENT ON COLUMN t.x IS 'y'",
        "CREATE VIEW v AS SELECT x::text FROM t",
    ] {
        let written = format!("ALTER TABLE t RENAME a TO x; {later}; CREATE INDEX i ON t (x)");
        check(POSTGRES, &written, &written.replace("ALTER TABLE ", ""));
    }
}

#[test]
fn an_unnamed_key_gets_the_name_that_the_new_column_name_gives() {
    let rename = "ALTER TABLE t RENAME COLUMN a TO x";
    check(
        POSTGRES,
        &format!("{rename}; CREATE INDEX ON t (x)"),
        "CREATE INDEX t_x_idx ON t (a); t RENAME COLUMN a TO x",
    );
    check(
        POSTGRES,
        &format!("{rename}; ALTER TABLE t ADD UNIQUE (x)"),
        "t ADD CONSTRAINT t_x_key UNIQUE (a); t RENAME COLUMN a TO x",
    );
    check(MARIADB, &format!("{rename}; ALTER TABLE t ADD INDEX (x)"), "t ADD KEY x (a); t RENAME COLUMN a TO x");
}

#[test]
fn a_removal_stays_before_what_may_need_it_gone() {
    for later in ["DROP SEQUENCE s", "DROP TABLE p", "INSERT INTO p (id) VALUES (1)"] {
        let written = format!("ALTER TABLE t RENAME a TO x; ALTER TABLE t DROP b; {later}");
        check(POSTGRES, &written, &written.replace("ALTER TABLE ", ""));
    }
}

#[test]
fn a_view_keeps_the_names_of_its_columns() {
    let written = "ALTER TABLE t RENAME a TO x; CREATE VIEW v AS SELECT t.x, x + 1 AS y FROM t WHERE x > 0";
    check(POSTGRES, written, "CREATE VIEW v AS SELECT t.a AS x, a + 1 AS y FROM t WHERE a > 0; t RENAME a TO x");
}

#[test]
fn operations_on_one_column_are_reduced() {
    check(POSTGRES, "ALTER TABLE t RENAME a TO x; ALTER TABLE t RENAME x TO y", "t RENAME a TO y");
    check(POSTGRES, "ALTER TABLE t RENAME a TO x; ALTER TABLE t RENAME x TO a", "");
    check(POSTGRES, "ALTER TABLE t RENAME a TO x; ALTER TABLE t DROP x", "t DROP a");
    check(MARIADB, "ALTER TABLE t ADD x int; ALTER TABLE t DROP x", "");
    check(
        SQLITE,
        "ALTER TABLE t ADD x int; UPDATE t SET x = a; ALTER TABLE t RENAME x TO y",
        "t ADD y int; UPDATE t SET y = a",
    );
}

/// As [`check`], for the reductions that leave the names alone.
#[track_caller]
fn check_reduced(target: Target, before: &str, written: &str, expected: &str) {
    let mut catalog = catalog(target);
    crate::replay(target, "before.sql", before, &mut catalog).unwrap();
    let statements = parsed(target, written);
    let plain = |sql: &str| sql.replace(['"', '`', '\n'], "").replace("ALTER TABLE ", "").replace("public.", "");
    let texts = Vec::from_iter(reduced(target, statements, &catalog).iter().map(|one| plain(&one.sql)));
    assert_eq!(texts.join("; "), plain(expected));
}

#[test]
fn a_foreign_key_stays_unless_a_statement_may_need_it_gone() {
    let (key, unique) =
        ("ALTER TABLE t ADD CONSTRAINT k FOREIGN KEY (b) REFERENCES p (d)", "CREATE UNIQUE INDEX u ON p (d)");
    let around = |target: Target, between: &str, stays: bool| {
        let drop = if target == POSTGRES { "DROP CONSTRAINT" } else { "DROP FOREIGN KEY" };
        let written = format!("ALTER TABLE t {drop} k; {between}; {key}");
        check_reduced(target, &format!("{unique}; {key}"), &written, if stays { between } else { &written });
    };
    around(POSTGRES, "ALTER TABLE t ALTER b TYPE bigint", true);
    around(POSTGRES, "ALTER TABLE t ALTER b TYPE int USING b + 1", false);
    around(POSTGRES, "DELETE FROM p", false);
    around(POSTGRES, "TRUNCATE p", false);
    around(POSTGRES, "DROP INDEX u; CREATE UNIQUE INDEX w ON p (d) WITH (fillfactor = 50)", false);
    around(POSTGRES, "ALTER TABLE t DROP b; ALTER TABLE t ADD b int", false);
    around(
        POSTGRES,
        "ALTER TABLE t ADD CONSTRAINT k CHECK (a > 0); UPDATE p SET a = 1; ALTER TABLE t DROP CONSTRAINT k",
        false,
    );
    around(MARIADB, "UPDATE t SET b = 1 WHERE b IS NULL; ALTER TABLE t MODIFY b int NOT NULL DEFAULT 2", true);
    around(MARIADB, "UPDATE p SET d = d + 1; ALTER TABLE t MODIFY b int NOT NULL DEFAULT 2", false);
    around(MARIADB, "UPDATE t SET b = 1", false);
    around(MARIADB, "ALTER TABLE t MODIFY b bigint DEFAULT 2", false);
}

#[test]
fn a_key_that_comes_and_goes_is_left_out_unless_it_has_an_effect() {
    let around = |target: Target, add: &str, is_needed: bool| {
        let written = format!("{add}; DROP INDEX u{}", if target == MARIADB { " ON t" } else { "" });
        check_reduced(target, "", &written, if is_needed { &written } else { "" });
    };
    around(POSTGRES, "CREATE UNIQUE INDEX u ON t (a)", false);
    around(SQLITE, "CREATE UNIQUE INDEX u ON t (a); INSERT OR IGNORE INTO t (a) VALUES (1)", true);
    around(MARIADB, "ALTER TABLE t ADD UNIQUE u (a)", false);
    around(MARIADB, "ALTER IGNORE TABLE t ADD UNIQUE u (a)", true);
}

#[test]
fn a_default_that_is_set_again_is_left_out_unless_a_statement_can_tell() {
    let (drop, set) = ("ALTER TABLE t ALTER a DROP DEFAULT", "ALTER TABLE t ALTER a SET DEFAULT 9");
    check_reduced(POSTGRES, "", &format!("{drop}; {set}"), set);
    for (target, between) in [
        (POSTGRES, "INSERT INTO t (id) VALUES (1)"),
        (POSTGRES, "DROP SEQUENCE IF EXISTS s"),
        (MARIADB, "ALTER TABLE t MODIFY a int"),
    ] {
        let written = format!("{drop}; {between}; {set}");
        check_reduced(target, "", &written, &written);
    }
}

#[test]
fn only_a_whole_copy_without_side_effects_is_no_new_column() {
    let copy = |update: &str| {
        format!("ALTER TABLE t ADD x int; {update}; ALTER TABLE t DROP a; ALTER TABLE t RENAME x TO a")
    };
    let (whole, trigger) =
        (copy("UPDATE t SET x = a"), "CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION f()");
    check_reduced(POSTGRES, "", &whole, "t ALTER COLUMN a DROP DEFAULT");
    for (before, written) in [
        ("", &copy("UPDATE t SET x = a WHERE id > 1")),
        ("", &copy("UPDATE t SET x = -a")),
        ("", &copy("UPDATE t SET x = b")),
        ("", &whole.replace("x int", "x bigint")),
        ("CREATE INDEX i ON t (a)", &whole),
        (trigger, &whole),
    ] {
        check_reduced(POSTGRES, before, written, written);
    }
}

#[test]
fn a_dropped_object_meets_its_replacement_unless_it_is_in_the_way() {
    let (drop, create) =
        ("DROP TRIGGER g ON t", "CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION f()");
    let other = "ALTER TABLE p DROP d";
    check_reduced(POSTGRES, create, &format!("{drop}; {other}; {create}"), &format!("{other}; {drop}; {create}"));
    for between in ["UPDATE p SET d = 1", "ALTER TABLE t DROP a"] {
        let written = format!("{drop}; {between}; {create}");
        check_reduced(POSTGRES, create, &written, &written);
    }
    let used = format!("{create}; UPDATE t SET a = 1; {drop}");
    check_reduced(POSTGRES, "", &used, &used);
}

#[test]
fn a_drop_frees_the_name_of_a_rename_that_is_left_out() {
    let written = "ALTER TABLE t RENAME c TO d; ALTER TABLE t DROP d; ALTER TABLE t RENAME TO u; ALTER TABLE u RENAME a TO c";
    let written = parsed(POSTGRES, written);
    assert_eq!(
        effect(POSTGRES, &in_order(POSTGRES, written.clone(), &catalog(POSTGRES))),
        effect(POSTGRES, &written)
    );
}

#[test]
fn a_name_may_mean_another_column_after_an_opaque_statement() {
    let written = "UPDATE t SET a = 1;\n-- lockstep: opaque\n-- lockstep: irreversible\nALTER TABLE t DROP a;
        ALTER TABLE t ADD a int; ALTER TABLE t RENAME a TO x";
    check(POSTGRES, written, "UPDATE t SET a = 1; t DROP a; t ADD x int");
}

/// Statements in the short form of `guards.txt`.
fn spelled_out(short: &str) -> String {
    let statement = |short: &str| {
        let (directive, sql) =
            short.strip_prefix('[').and_then(|rest| rest.split_once("] ")).unwrap_or(("", short));
        let sql =
            sql.split_once(": ").map_or(sql.to_owned(), |(table, rest)| format!("ALTER TABLE {table} {rest}"));
        if directive.is_empty() { sql } else { format!("-- lockstep: {directive}\n{sql}") }
    };
    crate::name::joined(short.split("; "), ";\n", statement)
}

/// The problem with a line of `guards.txt`.
fn problem_of(line: &str) -> Option<String> {
    let [engine, expected, texts] = Vec::from_iter(line.splitn(3, " | ").map(str::trim))[..] else {
        panic!("{line}")
    };
    let target = match engine {
        "postgres" | "change" => POSTGRES,
        "mariadb" => MARIADB,
        "mysql" => Target { engine: Engine::Mysql, version: 804 },
        "sqlite" => SQLITE,
        _ => panic!("{line}"),
    };
    let (before, written) = texts.split_once(" >> ").unwrap_or(("", texts));
    let mut catalog = catalog(target);
    crate::replay(target, "before.sql", &spelled_out(before), &mut catalog).expect(line);
    let mut written = parsed(target, &spelled_out(written));
    for (statement, position) in written.iter_mut().zip(1..) {
        statement.position = position;
        statement.line.file.take_if(|_| engine == "change");
    }

    let net = in_order(target, reduced(target, written.clone(), &catalog), &catalog);
    let actual = match net.iter().map(|one| &one.sql).eq(written.iter().map(|one| &one.sql)) {
        true => "=".to_owned(),
        false if net.is_empty() => "-".to_owned(),
        false => crate::name::joined(&net, " ", |one| one.position.to_string()),
    };
    (actual != expected).then(|| format!("{actual} instead of {line}"))
}

#[test]
fn each_guard_decides_a_line() {
    let lines = include_str!("guards.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let problems = Vec::from_iter(lines.filter_map(problem_of));
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

/// The defaults of the columns that these tokens name. Each column has a default of its own, which tells it from its namesakes.
fn meaning(table: &Table, tokens: &[Token]) -> Vec<String> {
    let column = |token: &Token| table.columns.iter().find(|column| token.names(&column.name));
    tokens.iter().filter_map(column).filter_map(|column| column.default.clone()).collect()
}

/// The columns that each UPDATE uses, then the columns and indexes of each table. `None` if a statement fails.
fn effect(target: Target, statements: &[ScriptStatement]) -> Option<Vec<String>> {
    let (mut catalog, mut effect) = (catalog(target), Vec::new());
    for statement in statements {
        fold::apply(target, statement, &mut catalog).ok()?;
        let tokens = tokens(target.engine, &statement.sql);
        let table = |name: &Token| {
            catalog.schema.tables.iter().find(|(key, _)| name.names(bare(key))).map(|(_, table)| table)
        };
        match &tokens[..] {
            [verb, name, rest @ ..] if verb.is_word("update") => {
                effect.push(Some(meaning(table(name)?, rest)).filter(|columns| columns.len() == 2)?.join(" = "));
            }
            // The fold takes an index on a missing column.
            [_, kind, _, _, name, rest @ ..] if kind.is_word("index") => {
                _ = meaning(table(name)?, rest).first()?
            }
            _ => {}
        }
    }
    for (name, table) in &catalog.schema.tables {
        effect.extend(table.columns.iter().map(|column| format!("{name}.{} {:?}", column.name, column.default)));
        for (index, known) in &table.indexes {
            effect.push(format!("{name} {index} {:?}", meaning(table, &tokens(target.engine, &known.definition))));
        }
    }
    Some(effect)
}

fn statement() -> impl Strategy<Value = String> {
    let table = || prop::sample::select(&["t", "p", "u"][..]);
    let column = || prop::sample::select(&["a", "b", "c", "d"][..]);
    (0..8, table(), table(), column(), column(), 10..10_000).prop_map(|(kind, table, to, one, other, number)| {
        match kind {
            0 | 1 => format!("ALTER TABLE {table} RENAME COLUMN {one} TO {other}"),
            2 => format!("ALTER TABLE {table} RENAME TO {to}"),
            3 => format!("ALTER TABLE {table} ADD COLUMN {one} int DEFAULT {number}"),
            4 => format!("ALTER TABLE {table} DROP COLUMN {one}"),
            5 => format!("CREATE INDEX i{number} ON {table} ({one})"),
            6 => format!("CREATE TABLE {table} (id int PRIMARY KEY, {one} int DEFAULT {number})"),
            _ => format!("UPDATE {table} SET {one} = {other}"),
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(150))]

    /// There are few names, so they are often used again.
    #[test]
    fn the_order_keeps_the_effect(
        target in prop::sample::select(&[POSTGRES, MARIADB, SQLITE][..]),
        candidates in prop::collection::vec(statement(), 25),
    ) {
        let mut written = Vec::new();
        for candidate in candidates {
            written.extend(parsed(target, &candidate));
            if effect(target, &written).is_none() {
                written.pop();
            }
        }
        let ordered = in_order(target, written.clone(), &catalog(target));
        let texts = |statements: &[ScriptStatement]| Vec::from_iter(statements.iter().map(|one| one.sql.clone()));
        prop_assert_eq!(effect(target, &ordered), effect(target, &written), "{:#?} became {:#?}", texts(&written), texts(&ordered));
    }
}
