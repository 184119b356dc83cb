//! Tools whose history table the planner knows only from the captured files. Each tool's own status command judges the nodes.

use super::{DENIED, FAILED, NEEDS_DECISION, USAGE, tool};
use crate::first_release::{copy_project, migrate, owner_url, project_with, texts};
use crate::project::{Shop, check};
use lockstep_core::Engine::{self, Postgres, Sqlite};
use lockstep_rehearsal::local_mysql::chosen;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

const NODES: [&str; 2] = ["eu", "us"];

struct Tool {
    /// Its project in `tests/capture`.
    project: &'static str,
    migrate: &'static str,
    status: &'static str,
    /// The status has it once for each pending migration.
    pending_mark: &'static str,
    /// False if `init` must be told the commands.
    is_built_in: bool,
}

const TYPEORM: Tool = Tool {
    project: "typeorm",
    migrate: "npx typeorm migration:run -d data-source.js",
    status: "npx typeorm migration:show -d data-source.js",
    pending_mark: "[ ]",
    is_built_in: true,
};

const SEQUELIZE: Tool = Tool {
    project: "sequelize",
    migrate: "npx sequelize-cli db:migrate",
    status: "npx sequelize-cli db:migrate:status",
    pending_mark: "down ",
    is_built_in: true,
};

const KYSELY: Tool = Tool {
    project: "kysely",
    migrate: "npx kysely migrate:latest --no-outdated-check",
    status: "npx kysely migrate:list --no-outdated-check",
    pending_mark: "[ ]",
    is_built_in: true,
};

const MIKRO_ORM: Tool = Tool {
    project: "mikro-orm",
    migrate: "npx mikro-orm migration:up",
    status: "npx mikro-orm migration:pending",
    pending_mark: "Migration2026",
    is_built_in: true,
};

const LARAVEL: Tool = Tool {
    project: "laravel",
    migrate: "php artisan migrate --force",
    status: "php artisan migrate:status",
    pending_mark: "| No ",
    is_built_in: false,
};

impl Tool {
    /// A project with its first migration only, and the files of the other two.
    async fn project(&self, engine: Engine) -> (Shop, Vec<(PathBuf, Vec<u8>)>) {
        let mut shop = project_with(engine, &NODES).await;
        shop.variables.extend([("NO_COLOR", "1".to_owned()), ("npm_config_offline", "true".to_owned())]);
        copy_project(&shop, self.project);
        std::os::unix::fs::symlink(tool("node-frameworks/node_modules"), shop.root.join("node_modules")).unwrap();
        let mut paths = migration_files(&shop);
        let later = Vec::from_iter(paths.drain(1..).map(|path| (path.clone(), fs::read(path).unwrap())));
        later.iter().for_each(|(path, _)| fs::remove_file(path).unwrap());
        (shop, later)
    }

    fn pending_on(&self, shop: &Shop, node: usize) -> usize {
        let mut command = Command::new("env");
        command.envs(shop.variables.iter().cloned()).env("DATABASE_URL", owner_url(shop, node));
        check(command.args(self.status.split(' ')).current_dir(&shop.root), 0, "")
            .matches(self.pending_mark)
            .count()
    }

    /// The release is rolled back, run by accident on one node, and shipped again.
    async fn ships(&self, engine: Engine) {
        let (mut shop, later) = self.project(engine).await;
        migrate(&shop, self.migrate);
        shop.sql(&NODES, "INSERT INTO customers (id, mail) VALUES (1, 'ann')").await;
        let mut arguments = vec!["--release", "1"];
        if !self.is_built_in {
            arguments.extend(["--probe", self.status, "--"].into_iter().chain(self.migrate.split(' ')));
        }
        shop.init(&arguments, 0, self.migrate);
        let administrator = if engine == Postgres { "postgres" } else { "root" };
        for user in [administrator, "shop_owner"] {
            shop.run(&format!("connection ignore --user {user} --reason test"), 0, "");
        }
        shop.run("change capture", 0, "ran no migration");

        later.iter().for_each(|(path, text)| fs::write(path, text).unwrap());
        shop.run("release prepare 2", USAGE, " new");
        let sum = shop.read("lockstep.sum");
        fs::remove_file(shop.root.join("lockstep.sum")).unwrap();
        shop.run(
            "release prepare 2",
            USAGE,
            if self.is_built_in { "sql-migrations has no file for" } else { "lockstep.sum" },
        );
        shop.write("lockstep.sum", &sum);

        let files = migration_files(&shop);
        shop.run("change capture", 0, "sql-migrations/0002_");
        assert_eq!(migration_files(&shop), files, "a capture leaves nothing among the migrations");
        shop.accepting("release prepare 2", 0);
        assert_eq!(self.pending_on(&shop, 1), 0);
        shop.run("release rollback 2 --reason test", 0, "");
        assert_eq!(self.pending_on(&shop, 1), 2);

        let urls = shop.urls.clone();
        shop.urls.truncate(1);
        migrate(&shop, self.migrate);
        shop.urls = urls;
        assert!(shop.accepting("release prepare 2", 0)[0].contains("already_migrated"));
        shop.run("release deployed 2", 0, "");
        shop.run("release finish 2 --now --reason test --old-release-stopped", 0, " is finished");
        for node in NODES {
            assert_eq!(texts(&shop, node, "SELECT email, note FROM customers").await, ["ann", "old"]);
        }
        // Kysely checks the order of the applied migrations only here.
        migrate(&shop, self.migrate);
    }
}

fn migration_files(shop: &Shop) -> Vec<PathBuf> {
    let mut paths =
        Vec::from_iter(fs::read_dir(shop.root.join("migrations")).unwrap().map(|one| one.unwrap().path()));
    paths.sort();
    paths
}

macro_rules! ships {
    ($($name:ident: $tool:expr),+) => {$(
        mod $name {
            use super::*;

            #[tokio::test]
            async fn on_postgres() {
                $tool.ships(Postgres).await;
            }

            #[tokio::test]
            async fn on_mariadb_or_mysql() {
                $tool.ships(chosen()).await;
            }
        }
    )+};
}

ships!(typeorm: TYPEORM, sequelize: SEQUELIZE, kysely: KYSELY, mikro_orm: MIKRO_ORM, laravel: LARAVEL);

async fn leave_their_own_database_alone(engine: Engine) {
    for one in [TYPEORM, SEQUELIZE, KYSELY, MIKRO_ORM] {
        let (shop, _) = one.project(engine).await;
        let own = format!("env DATABASE_URL={} {}", shop.urls[0], one.migrate);
        let line = format!("change capture sql --engine {} -- {own}", engine.name());
        shop.run(&line, FAILED, "which is not the throwaway database");
    }
}

#[tokio::test]
async fn the_tools_leave_their_own_database_alone_on_postgres() {
    leave_their_own_database_alone(Postgres).await;
}

#[tokio::test]
async fn the_tools_leave_their_own_database_alone_on_mariadb_or_mysql() {
    leave_their_own_database_alone(chosen()).await;
}

#[tokio::test]
async fn typeorm_with_another_table_a_view_and_a_loop() {
    let (shop, _) = TYPEORM.project(Postgres).await;
    shop.write(
        "data-source.js",
        &shop.read("data-source.js").replace("url, ", "url, migrationsTableName: 'done', "),
    );
    let write = |number: u32, code: &str| {
        let class =
            format!("module.exports = class M176722560000{number} {{ async up(queryRunner) {{ {code} }} }};");
        shop.write(&format!("migrations/176722560000{number}-M.js"), &class);
    };
    shop.sql(&NODES, "SET ROLE shop_owner; CREATE TABLE typeorm_metadata (type text, database text, schema text, \"table\" text, name text, value text)").await;
    migrate(&shop, TYPEORM.migrate);
    shop.init(&["--release", "1"], 0, "");
    shop.write("lockstep.toml", &(shop.read("lockstep.toml") + "[history]\ntool = 'typeorm'\ntable = 'done'\n"));
    fs::remove_file(shop.root.join("lockstep-schema.sql")).unwrap();
    shop.run("init", 0, "wrote lockstep-schema.sql");

    write(
        2,
        "await queryRunner.createView(new (require('typeorm').View)({ name: 'v', expression: 'SELECT id FROM customers' }), true);",
    );
    shop.run("change capture", 0, "0001_M1767225600002.sql");
    shop.accepting("release prepare 2", 0);
    assert_eq!(TYPEORM.pending_on(&shop, 0), 0);
    assert_eq!(texts(&shop, "us", "SELECT name FROM typeorm_metadata").await, ["v"]);
    shop.run("release rollback 2 --reason test", 0, "");
    assert_eq!(texts(&shop, "us", "SELECT name FROM typeorm_metadata").await, [""; 0]);

    write(
        3,
        "for (const { id } of await queryRunner.query('SELECT id FROM customers')) await queryRunner.query('DELETE FROM customers WHERE id = $1', [id]);",
    );
    shop.run("change capture", NEEDS_DECISION, "undecided: the migration reads rows of customers");
}

#[tokio::test]
async fn an_unknown_tool_works_from_the_project_file() {
    let shop = Shop::new(Sqlite, &NODES).await;
    copy_project(&shop, "own_tool");
    let own = |node: usize, verb: &str| {
        check(Command::new("python3").args(["tool.py", &shop.urls[node], verb]).current_dir(&shop.root), 0, "")
    };
    let run_on = |nodes: &[usize]| nodes.iter().for_each(|node| _ = own(*node, "up"));
    run_on(&[0, 1]);
    shop.sql(&NODES, "INSERT INTO customers VALUES (1, 'Ann')").await;
    shop.write("steps/2_lower.sql", "UPDATE customers SET mail = lower(mail);");
    let migrate = "change capture sql --engine sqlite --migrate-is-safe -- python3 tool.py {database} up";
    assert!(shop.run(migrate, FAILED, "it wrote to customers, steps").contains("[history]"));

    let project = "[project]\napp = 'shop'\nfolder = 'sql'\nmigrate = ['python3', 'tool.py', '{database}', 'up']\nsources = ['steps']\n\
                   [history]\ntable = 'Steps'\nkey = ['Title']\nlist = ['python3', 'tool.py', '{database}', 'list']\n";
    shop.write("lockstep.toml", project);
    shop.write("sql/.gitkeep", "");
    shop.init(&["--release", "1"], 0, "wrote lockstep-schema.sql");
    let endpoints = format!("endpoints = ['{}']\n[history]", shop.addresses[0]);
    shop.write("lockstep.toml", &project.replace("[history]", &endpoints));
    shop.run("release prepare 2", USAGE, "sql has no file for 2_lower");
    shop.run("change capture", FAILED, "records 2_lower with other values on each run");
    shop.write("lockstep.toml", &(shop.read("lockstep.toml") + "computed = { rank = 'next', took = '0' }\n"));
    shop.run("change capture", 0, "sql/0001_2_lower.sql");

    shop.accepting("release prepare 2", 0);
    assert_eq!(
        texts(&shop, "us", "SELECT Title || rank FROM Steps ORDER BY 1").await,
        ["1_customers1", "2_lower2"]
    );
    shop.run("release rollback 2 --reason test", 0, "");
    assert_eq!(own(1, "list"), "2_lower\n");
    assert_eq!(texts(&shop, "us", "SELECT mail FROM customers").await, ["Ann"]);

    // Only an operator's file may declare a table, and only an administrator gets its rows.
    run_on(&[0]);
    let with_role = |role: &str| {
        let token = shop.run(&format!("token create --name {role} --role {role} -q"), 0, "");
        let mut command = shop.command();
        command.env("LOCKSTEP_TOKEN", token.trim());
        command
    };
    let said = check(with_role("viewer").args(["change", "plan", "sql", "--as-upgrade"]), 0, "");
    assert!(!said.contains("already_migrated"), "{said}");
    let base = shop.read("lockstep-schema.sql");
    fs::remove_file(shop.root.join("lockstep-schema.sql")).unwrap();
    check(with_role("operator").args(["change", "capture"]), DENIED, "only an administrator may read Steps");
    shop.write("lockstep-schema.sql", &base);

    assert!(shop.accepting("release prepare 2", 0)[0].contains("already_migrated"));
    assert_eq!(texts(&shop, "us", "SELECT mail FROM customers").await, ["ann"]);

    shop.write("sql/0002_bad.sql", "-- lockstep: history Title\nDELETE FROM Steps;");
    shop.run("change plan sql --as-upgrade", USAGE, "the directive `history` must be");
}
