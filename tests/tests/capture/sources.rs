//! `release prepare` stops if the folder does not have the project's migrations as they are now.

use super::{FAILED, USAGE, tool};
use crate::first_release::{copy_project, migrate, project_with};
use crate::project::{Shop, check};
use lockstep_core::Engine::{Postgres, Sqlite};
use std::fs;

/// On a machine without Python.
#[track_caller]
fn prepare_without_framework(shop: &Shop, code: i32, expected: &str) {
    check(shop.command().env("PATH", "/nowhere").args(["release", "prepare", "2", "--yes"]), code, expected);
}

#[tokio::test]
async fn a_new_or_edited_migration_stops_a_release_without_the_framework() {
    let mut shop = project_with(Sqlite, &["eu"]).await;
    copy_project(&shop, "django");
    for later in ["0002_orders", "0003_notes", "0004_lower", "0005_first_order"] {
        fs::remove_file(shop.root.join(format!("shop/migrations/{later}.py"))).unwrap();
    }
    shop.variables.push(("MIGRATIONS", "9".to_owned()));
    shop.write("requirements.txt", "django==5.2");
    migrate(&shop, "python manage.py migrate");
    shop.init(&["--release", "1"], 0, "");
    prepare_without_framework(&shop, USAGE, "there is no lockstep.sum");
    shop.run("change capture", 0, "ran no migration");

    let (source, sql) = ("shop/migrations/0002_tags.py", "sql-migrations/0001_shop_0002_tags.sql");
    let migration = |table: &str| {
        format!(
            "from django.db import migrations\nclass Migration(migrations.Migration):\n    \
             dependencies = [('shop', '0001_initial')]\n    \
             operations = [migrations.RunSQL('CREATE TABLE {table} (id integer PRIMARY KEY)')]\n"
        )
    };
    shop.write(source, &migration("first"));
    prepare_without_framework(&shop, USAGE, "shop/migrations/0002_tags.py is new");
    shop.run("change capture", 0, sql);
    let first_sql = shop.read(sql);

    shop.write(source, &migration("second"));
    prepare_without_framework(&shop, USAGE, "0002_tags.py has changed");
    shop.run("release prepare 2", USAGE, "0002_tags.py has changed");
    shop.run("change capture", 0, "changed");

    // The record was committed, and the SQL file was not.
    let second_sql = shop.read(sql);
    shop.write(sql, &first_sql);
    prepare_without_framework(&shop, USAGE, "shop.0002_tags has changed");
    shop.write(sql, &format!("{second_sql}-- an edit by hand\n"));

    shop.write(source, &(migration("second") + "# only a comment\n"));
    shop.run("change capture --check", FAILED, "lockstep.sum is out of date");
    shop.write(source, &migration("second"));

    shop.write("requirements.txt", "django==6.0");
    prepare_without_framework(&shop, USAGE, "requirements.txt has changed");
    assert_eq!(shop.changes(), "");
    shop.write("requirements.txt", "django==5.2");
    prepare_without_framework(&shop, 0, "shop 2 may start");
    shop.sql(&["eu"], "SELECT id FROM second").await;

    // Files that were captured without a record.
    fs::remove_file(shop.root.join("lockstep.sum")).unwrap();
    shop.run("change capture --check", 0, "");
    shop.run("release prepare 2", 0, "no record shows whether a migration was edited");
    let allowed =
        shop.read("lockstep.toml").replace("[project]", "[project]\nallow = ['sources_checked_elsewhere']");
    shop.write("lockstep.toml", &allowed);
    prepare_without_framework(&shop, 0, "shop 2 may start");
}

#[tokio::test]
async fn alembic_names_the_pending_revision_of_each_branch() {
    let shop = project_with(Sqlite, &["eu"]).await;
    copy_project(&shop, "alembic");
    fs::remove_dir_all(shop.root.join("versions")).unwrap();
    let revision = |id: &str, parent: &str| {
        let text = format!(
            "'''Rename\nmail -> email\n'''\nrevision, down_revision = '{id}', {parent}\ndef upgrade(): pass"
        );
        shop.write(&format!("versions/{id}.py"), &text);
    };
    revision("a1", "None");
    revision("b1", "None");
    migrate(&shop, &format!("alembic -x url={} upgrade heads", shop.urls[0]));
    shop.init(&["--release", "1", "--", "alembic", "-x", "url={url}", "upgrade", "heads"], 0, "");
    shop.run("release prepare 1", 0, "may start");

    revision("a2", "'a1'");
    revision("b2", "'b1'");
    let said = shop.run("release prepare 2", USAGE, "has no file for");
    assert!(said.contains("for a2, b2,") || said.contains("for b2, a2,"), "{said}");
}

#[tokio::test]
async fn knex_is_understood_in_a_pipeline_that_asks_for_colours() {
    let mut shop = project_with(Postgres, &["eu"]).await;
    copy_project(&shop, "knex");
    let modules = tool("node-frameworks/node_modules");
    shop.variables.extend(["CI", "GITHUB_ACTIONS", "FORCE_COLOR"].map(|name| (name, "1".to_owned())));
    shop.variables.push(("NODE_PATH", modules.clone()));
    shop.init(&["--release", "1", "--", &format!("{modules}/.bin/knex"), "migrate:latest"], 0, "");
    shop.run("release prepare 2", USAGE, "has no file for 1_notes.js, 2_body.js,");
    shop.run("change capture", 0, "");
    assert!(shop.read("lockstep.sum").contains(" migrations/2_body.js"));
    shop.accepting("release prepare 2", 0);
}

#[tokio::test]
async fn a_migration_of_prisma_8_stops_a_release() {
    let shop = Shop::new(Sqlite, &["eu"]).await;
    shop.init(&["--release", "1"], 0, "");
    shop.write("prisma.config.ts", "export default { migrations: { dir: './db/changes' } }");
    shop.write("db/changes/app/20270101T0000_tags/ops.json", "[]");
    shop.run("release prepare 2", USAGE, "20270101T0000_tags is a migration of Prisma 8");
}
