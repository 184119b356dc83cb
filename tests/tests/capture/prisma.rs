//! Prisma 8. It writes the migrations itself, and its own commands judge the nodes.

use super::{FAILED, NEEDS_DECISION, USAGE, tool};
use crate::first_release::{copy_project, migrate, owner_url, project_with, texts};
use crate::project::{Shop, check};
use lockstep_core::Engine::Postgres;
use std::fs;
use std::process::Command;

const NODES: [&str; 2] = ["eu", "us"];

const MIGRATE: &str = "npx prisma db migrate --no-advance-ref";

/// The rows that a backfill of `note` looks for.
const WITHOUT_NOTE: &str = ".where((row, is) => is.eq(row.note, null))";

async fn project() -> Shop {
    let mut shop = project_with(Postgres, &NODES).await;
    shop.variables
        .extend([("PRISMA_DISABLE_TELEMETRY", "1".to_owned()), ("npm_config_offline", "true".to_owned())]);
    for node in NODES {
        shop.sql(&[node], &format!("GRANT CREATE ON DATABASE {node} TO shop_owner")).await;
    }
    copy_project(&shop, "prisma");
    std::os::unix::fs::symlink(tool("prisma/node_modules"), shop.root.join("node_modules")).unwrap();
    shop
}

fn run(shop: &Shop, node: usize, line: &str) -> String {
    let mut command = Command::new("env");
    command.envs(shop.variables.iter().cloned()).env("DATABASE_URL", owner_url(shop, node));
    check(command.args(line.split(' ')).current_dir(&shop.root), 0, "")
}

/// Gives the model these fields, and returns the folder of the migration that Prisma plans for that.
fn plan(shop: &Shop, fields: &str, arguments: &str) -> String {
    let model = format!("model Customer {{\n  id Int @id\n{fields}\n}}\n");
    shop.write(
        "contract.prisma",
        &format!("// use prisma-8\ncapabilities {{\n  +postgres15\n  +postgresDriver\n}}\n{model}"),
    );
    run(shop, 0, "npx prisma contract emit");
    let said = run(shop, 0, &format!("npx prisma migration plan {arguments}"));
    said.lines().find(|line| line.starts_with("migrations/app/")).unwrap().to_owned()
}

/// Fills in the placeholders of a backfill. `rows` are those that it updates.
fn write_backfill(shop: &Shop, folder: &str, template: &str, rows: &str) {
    let start = "import postgres from '@prisma/orm-postgres/runtime';
        import { contractFromJson } from '@prisma/orm-postgres/static';
        const { Customer } = postgres({ contract: contractFromJson<End>(endContract) }).sql.public;
        export default";
    let code = template
        .replace("export default", start)
        .replace("backfillsColumn", "invariantId: 'notes', backfillsColumn")
        .replace("placeholder('Customer.note:check')", &format!("Customer.select('id'){WITHOUT_NOTE}.limit(1)"))
        .replace("placeholder('Customer.note:run')", &format!("Customer.update({{ note: \"it's old\" }}){rows}"));
    shop.write(&format!("{folder}/migration.ts"), &code);
    run(shop, 0, &format!("node {folder}/migration.ts"));
}

fn pending_on(shop: &Shop, node: usize) -> usize {
    run(shop, node, "npx prisma migration status --json").matches(r#""status":"pending""#).count()
}

#[tokio::test]
async fn a_release_is_rolled_back_run_by_accident_and_shipped() {
    let mut shop = project().await;
    let first = plan(&shop, "  mail String", "--name customers");
    shop.run("change capture sql --engine postgres -- npx prisma db migrate", FAILED, "prisma db sign");
    migrate(&shop, MIGRATE);
    shop.sql(&NODES, "INSERT INTO \"Customer\" VALUES (1, 'ann')").await;
    shop.sql(
        &NODES,
        "SET ROLE shop_owner; CREATE TABLE signatures (name text); INSERT INTO signatures VALUES ('private')",
    )
    .await;
    shop.init(&["--release", "1"], 0, "Prisma 8 migrates with");
    assert!(!shop.read("lockstep-schema.sql").contains("'private'"));
    for user in ["postgres", "shop_owner"] {
        shop.run(&format!("connection ignore --user {user} --reason test"), 0, "");
    }

    let second = plan(
        &shop,
        "  email String",
        &format!("--name email --from {first} --rename Customer.mail:Customer.email"),
    );
    let third = plan(
        &shop,
        "  email String\n  note String",
        &format!("--name note --from {second} --backfill Customer.note"),
    );
    let template = shop.read(&format!("{third}/migration.ts"));
    write_backfill(&shop, &third, &template, "");
    shop.run("release prepare 2", USAGE, "sql-migrations has no file for");
    shop.run("change capture", NEEDS_DECISION, "runs `Data transform: backfill-Customer-note` depending on");
    write_backfill(&shop, &third, &template, WITHOUT_NOTE);
    shop.run("release prepare 2", USAGE, "since the last capture");
    shop.run("change capture", 0, "sql-migrations/0002_");
    assert!(!fs::exists(shop.root.join("migrations/app/refs")).unwrap(), "a capture moves no ref");

    shop.accepting("release prepare 2", 0);
    assert_eq!(pending_on(&shop, 1), 0);
    shop.run("release rollback 2 --reason test", 0, "");
    assert_eq!(pending_on(&shop, 1), 2);

    let urls = shop.urls.clone();
    shop.urls.truncate(1);
    migrate(&shop, MIGRATE);
    shop.urls = urls;
    assert!(shop.accepting("release prepare 2", 0)[0].contains("already_migrated"));
    shop.run("release deployed 2", 0, "");
    shop.run("release finish 2 --now --reason test --old-release-stopped", 0, " is finished");

    assert_eq!(texts(&shop, "us", "SELECT email, note FROM \"Customer\"").await, ["ann", "it's old"]);
    for query in [
        "SELECT space, core_hash, profile_hash, invariants::text FROM prisma.signatures ORDER BY 1",
        "SELECT migration_name, migration_hash, origin_core_hash, destination_core_hash, jsonb_array_length(operations)::text \
         FROM prisma.ledger ORDER BY id",
    ] {
        assert_eq!(texts(&shop, "us", query).await, texts(&shop, "eu", query).await);
    }
    run(&shop, 1, "npx prisma db verify");
}
