//! Finds the steps whose reverts drop stored data, which running the step again would not restore.

use crate::bookkeeping::written::last_name;
use crate::draft::statements_of;
use crate::fold::sqlite::lookup::column_of;
use crate::name::is_helper;
use crate::rules::sqlite::new_table;
use crate::rules::usage::is_keyword;
use lockstep_core::{Engine, Step};
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::postgres::TableAction;
use lockstep_sql::sqlite::table::Alteration;
use lockstep_sql::token::{Reader, Token, opened};
use lockstep_sql::{mysql, postgres, sqlite};

/// True when the revert drops a table, column, sequence or schema that is not one of Lockstep's helpers.
///
/// It reads the statements, so that it also knows steps that were written by hand, or planned by an earlier release.
#[must_use]
pub fn revert_drops_data(engine: Engine, step: &Step) -> bool {
    let revert = step.revert.iter().flat_map(statements_of);
    let in_code = revert.clone().flat_map(|sql| in_code(&opened(engine, sql)));
    let dropped: Vec<String> = match engine {
        Engine::Postgres => revert.filter_map(|sql| postgres::parse(sql).ok()).flat_map(on_postgres).collect(),
        Engine::Mariadb | Engine::Mysql => {
            revert.filter_map(|sql| mysql::parse(engine, sql).ok()).flat_map(on_mysql).collect()
        }
        Engine::Sqlite => {
            let statements = Vec::from_iter(revert.filter_map(|sql| sqlite::parse(sql)));
            columns_lost_by_rebuild(&statements)
                .unwrap_or_else(|| statements.into_iter().flat_map(on_sqlite).collect())
        }
    };
    dropped.into_iter().chain(in_code).any(|name| !is_helper(&name))
}

/// The names that a code block or dynamic SQL may drop, found by words. A computed name is empty.
fn in_code(tokens: &[Token]) -> Vec<String> {
    const NO_COLUMN: &str = "check constraint foreign index key primary";

    let dropped_at = |at: usize| {
        let mut reader = Reader::new(&tokens[at..]);
        if reader.word("alter table") {
            reader.word("if exists");
            last_name(&mut reader);
            reader = reader
                .after("drop")
                .filter(|rest| !rest.rest.iter().take(1).any(|kind| is_keyword(kind, NO_COLUMN)))?;
            reader.word("column");
        } else {
            reader.one_of(&["drop table", "drop column", "drop sequence", "drop schema"])?;
        }
        reader.word("if exists");
        Some(last_name(&mut reader).unwrap_or_default())
    };
    let is_code = tokens.first().is_some_and(|first| is_keyword(first, "begin do execute if prepare set"));
    (0..tokens.len()).filter(|_| is_code).filter_map(dropped_at).collect()
}

fn on_postgres(statement: postgres::Statement) -> Vec<String> {
    use postgres::ObjectKind::{Schema, Sequence, Table};

    let column = |action| if let TableAction::DropColumn { column, .. } = action { Some(column) } else { None };
    match statement {
        postgres::Statement::DropObjects(drop) if matches!(drop.kind, Schema | Sequence | Table) => {
            drop.objects.into_iter().map(|object| object.name.name).collect()
        }
        postgres::Statement::AlterTable(alter) if !is_helper(&alter.table.name) => {
            alter.actions.into_iter().filter_map(column).collect()
        }
        _ => Vec::new(),
    }
}

fn on_mysql(statement: mysql::Statement) -> Vec<String> {
    let column = |clause| if let Clause::DropColumn { name, .. } = clause { Some(name) } else { None };
    match statement {
        mysql::Statement::DropTables(drop) => drop.names,
        mysql::Statement::DropObjects(drop) if drop.kind == mysql::object::ObjectKind::Sequence => drop.names,
        mysql::Statement::AlterTable(alter) if !is_helper(&alter.name) => {
            alter.clauses.into_iter().filter_map(column).collect()
        }
        _ => Vec::new(),
    }
}

fn on_sqlite(statement: sqlite::Statement) -> Vec<String> {
    match statement {
        sqlite::Statement::Drop(object) if object.kind == sqlite::object::ObjectKind::Table => vec![object.name],
        sqlite::Statement::AlterTable(alter) if !is_helper(&alter.table) => match alter.action {
            Alteration::DropColumn(name) => vec![name],
            _ => Vec::new(),
        },
        _ => Vec::new(),
    }
}

/// The revert of a rebuild creates the old table, and then the new one's copy, under one helper's name. `None` for any other revert.
fn columns_lost_by_rebuild(revert: &[sqlite::Statement]) -> Option<Vec<String>> {
    let created = Vec::from_iter(revert.iter().filter_map(new_table));
    let [(name, old), (again, new)] = &created[..] else { return None };
    let added = new.table.columns.iter().filter(|column| column_of(&old.table, &column.name).is_none());
    (name == again).then(|| added.map(|column| column.name.clone()).collect())
}

#[cfg(test)]
mod tests {
    use super::revert_drops_data;
    use crate::catalog::Catalog;
    use crate::draft::one_by_one;
    use crate::plan::{Target, plan};
    use lockstep_core::step::{Action, Phase};
    use lockstep_core::{Engine, Step};

    #[track_caller]
    fn check(engine: Engine, version: u32, change: &str, expected: bool) {
        let (target, mut catalog) =
            (Target { engine, version }, Catalog::of(Default::default(), Default::default()));
        let schema = "CREATE TABLE users (id integer PRIMARY KEY, age int NOT NULL DEFAULT 0)";
        crate::replay(target, "schema.sql", schema, &mut catalog).unwrap();
        let steps = plan(target, "change.sql", "change", change, &mut catalog).unwrap().change.steps;
        assert_eq!(steps.iter().any(|step| revert_drops_data(engine, step)), expected, "{engine}: {change}");
    }

    #[test]
    fn only_new_tables_and_columns_hold_data() {
        for (engine, version) in [(Engine::Postgres, 15), (Engine::Mysql, 804), (Engine::Sqlite, 3)] {
            check(engine, version, "CREATE TABLE teams (id int PRIMARY KEY)", true);
            check(engine, version, "ALTER TABLE users ADD team int", true);
            check(engine, version, "CREATE INDEX by_age ON users (age)", false);
            check(engine, version, "CREATE VIEW adults AS SELECT id FROM users", false);
            check(engine, version, "ALTER TABLE users DROP COLUMN age", false);
        }
    }

    #[test]
    fn a_code_block_can_drop_data() {
        for (engine, revert, expected) in [
            (Engine::Postgres, "DO $$ BEGIN DROP TABLE IF EXISTS app.teams; END $$", true),
            (Engine::Postgres, "DO $$ BEGIN ALTER TABLE users DROP team; END $$", true),
            (
                Engine::Postgres,
                "DO $$ BEGIN EXECUTE format('ALTER TABLE %I DROP COLUMN team', 'users'); END $$",
                true,
            ),
            (Engine::Postgres, "DO $$ BEGIN EXECUTE 'DROP TABLE ' || current_user; END $$", true),
            (Engine::Postgres, "DO $$ BEGIN ALTER TABLE users DROP CONSTRAINT adult; END $$", false),
            (Engine::Postgres, "DO $$ BEGIN DROP TABLE app.lockstep_copy; END $$", false),
            (Engine::Postgres, "COMMENT ON TABLE users IS 'drop table teams first'", false),
            (Engine::Mariadb, "BEGIN NOT ATOMIC DROP TABLE teams; END", true),
            (Engine::Mysql, "PREPARE s FROM 'ALTER TABLE users DROP team'", true),
        ] {
            let step =
                Step::new("step", Phase::Expand, Action::Nothing, Some(one_by_one(vec![revert.to_owned()])));
            assert_eq!(revert_drops_data(engine, &step), expected, "{revert}");
        }
    }

    #[test]
    fn a_rebuild_holds_data_only_in_new_columns() {
        for (columns, expected) in [("age int", false), ("age int, mail text UNIQUE", true)] {
            let rebuild = format!(
                "CREATE TABLE new (id integer PRIMARY KEY, {columns}); INSERT INTO new (id, age) SELECT id, age FROM users;
                 DROP TABLE users; ALTER TABLE new RENAME TO users"
            );
            check(Engine::Sqlite, 3, &rebuild, expected);
        }
    }
}
