//! `release prepare`, `release finish` and `release rollback`, from a folder to the databases and back.

use super::shop::{BLOCKED, NEEDS_DECISION, Shop};
use lockstep_client::view::Upgrade;
use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_database::plain::Value;
use lockstep_tests::cluster::node;
use lockstep_tests::wait::PATIENCE;

const NOTES: &str = "CREATE TABLE notes (id integer PRIMARY KEY, body text);";
const RENAME: &str = "ALTER TABLE users RENAME COLUMN mail TO email;";
const UPGRADE: &str = "upgrade-0002_email";

/// Changes values that the old release reads, so it needs an answer before the deployment.
const UPDATE: &str = "UPDATE notes SET body = lower(body);";

pub(crate) async fn an_upgrade_outlives_its_command_and_is_finished(engine: Engine) {
    let mut shop = Shop::start(engine).await;
    shop.write("0000_notes", NOTES);
    shop.run("change apply FOLDER", 0).await;
    shop.write("0001_title", UPDATE);
    shop.write("0002_email", RENAME);

    let said = shop.run("release prepare shop 2 FOLDER --yes", NEEDS_DECISION).await;
    assert!(said.contains("shop 2: the old and the new release can both run"), "{said}");
    shop.assert_untouched().await;
    let prepare = format!("release prepare shop 2 FOLDER {}", flags_to_add(&said));
    let (_, codes) = prepare.split_once(" --allow ").expect("the flag is named");
    assert!(codes.contains("update_of_column_in_use") && !codes.contains("approval"), "one question: {said}");

    // No step can run while an agent is down, so the command is killed before the first one.
    let (follower, client) = (shop.cluster.follower().await, shop.cluster.client().await);
    shop.cluster.kill(&follower);
    let is_submitted = async || client.change(UPGRADE).await.map_err(|error| error.to_string());
    tokio::select! {
        said = shop.run(&prepare, 0) => panic!("it has ended without a node: {said}"),
        _ = lockstep_tests::wait::until("the upgrade is submitted", is_submitted) => {}
    }
    shop.cluster.start_agent(&follower, &[]);
    shop.cluster.wait_change(UPGRADE, "is usable", |found| found.change.is_usable()).await;

    assert_eq!(shop.run(&prepare, 0).await, "shop 2 may start\n");
    assert!(shop.run("change list", 0).await.contains("2 files: 0001_title, 0002_email"));
    shop.query("SELECT mail, email FROM users").await;

    let said = shop.run("release finish shop 2", 1).await;
    assert!(said.contains("neither deployed nor running"), "{said}");
    shop.run("release deployed shop 2", 0).await;
    let said = shop.run("release finish shop 2", 0).await;
    assert!(said.contains("retention time"), "{said}");
    shop.query("SELECT mail FROM users").await;
    shop.run(&prepare, 0).await;
    assert!(!shop.run("release list", 0).await.contains("kept"), "a repeated `prepare` has undone `finish`");

    let said = shop.run("release finish shop 2 --now --reason stable", 0).await;
    assert!(said.contains(" is finished"), "{said}");
    let said = shop.run("release check shop 1", BLOCKED).await;
    assert!(said.contains("would break the release"), "{said}");
    shop.cluster.finish().await;
}

pub(crate) async fn an_upgrade_without_overlap_is_deployed_with_a_pause(engine: Engine) {
    let shop = Shop::start(engine).await;
    shop.write("0001_mail", "ALTER TABLE users DROP COLUMN mail; ALTER TABLE users ADD COLUMN mail integer;");
    shop.write("0002_notes", NOTES);
    let said = shop.run("release prepare shop 2 FOLDER", BLOCKED).await;
    assert!(said.contains("--with-pause"), "{said}");
    shop.assert_untouched().await;

    let said = shop.run("release prepare shop 2 FOLDER --with-pause", NEEDS_DECISION).await;
    assert!(said.contains("needs downtime"), "{said}");
    let prepare = format!("release prepare shop 2 FOLDER --with-pause {}", flags_to_add(&said));
    for _ in 0..2 {
        let said = shop.run(&prepare, BLOCKED).await;
        assert!(said.contains("lockstep release retire shop"), "{said}");
        assert!(!shop.query("SELECT mail FROM users WHERE mail IS NOT NULL").await.is_empty());
        shop.query("SELECT body FROM notes").await;
    }

    shop.run("release retire shop 1 --reason stopped", 0).await;
    assert!(shop.run(&prepare, 0).await.contains("shop 2 may start"));
    assert!(shop.query("SELECT mail FROM users WHERE mail IS NOT NULL").await.is_empty());
    shop.cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_during_a_pause_returns_to_the_release_that_was_stopped() {
    let shop = Shop::start(Engine::Postgres).await;
    shop.run("release add shop abandoned", 0).await;
    shop.write("0001_notes", NOTES);
    shop.run("release prepare shop 2 FOLDER", 0).await;
    shop.run("release deployed shop 2", 0).await;
    shop.run("release finish shop 2", 0).await;

    shop.write("0002_mail", "ALTER TABLE users DROP COLUMN mail; ALTER TABLE users ADD COLUMN mail integer;");
    let said = shop.run("release prepare shop 3 FOLDER --with-pause", NEEDS_DECISION).await;
    shop.run(&format!("release prepare shop 3 FOLDER --with-pause {}", flags_to_add(&said)), BLOCKED).await;
    shop.run("change pause upgrade-0002_mail --reason stuck", 0).await;
    shop.run("release retire shop 2 --reason stopped", 0).await;
    shop.run("release retire shop abandoned --reason unused", 0).await;
    for _ in 0..2 {
        shop.run("release rollback shop 3 --yes --reason stuck", 0).await;
        shop.query("SELECT body, lower(mail) FROM notes, users").await;
    }
    shop.cluster.finish().await;
}

pub(crate) async fn a_release_is_rolled_back_through_the_meeting_point(engine: Engine) {
    let shop = Shop::start(engine).await;
    shop.write("0001_notes", NOTES);
    shop.write("0002_email", RENAME);
    let said = shop.run("release prepare shop 2 FOLDER", NEEDS_DECISION).await;
    let allow = flags_to_add(&said);
    shop.run(&format!("release prepare shop 2 FOLDER {allow}"), 0).await;
    shop.run("release deployed shop 2", 0).await;
    shop.query("UPDATE users SET email = 'new'").await;
    shop.run("release finish shop 2 --now --reason stable", 0).await;
    shop.run("release check shop 1", BLOCKED).await;

    let said = shop.run("change rollback 0002_email --reason slow", 1).await;
    assert!(said.contains(&format!("lockstep change rollback {UPGRADE} --reason")), "{said}");
    for _ in 0..2 {
        let said = shop.run("release rollback shop 2 --reason slow", BLOCKED).await;
        assert!(said.contains("shop 1 can start now"), "{said}");
        assert_eq!(shop.query("SELECT DISTINCT mail, email FROM users").await, [["new", "new"].map(Value::from)]);
    }
    shop.run("release deployed shop 1", 0).await;
    shop.cluster.wait_for(UPGRADE, Status::RolledBack).await;
    shop.run("release rollback shop 2 --reason slow", 0).await;
    assert!(shop.run("release list --all", 0).await.contains("retired"));

    shop.write("0002_email", "ALTER TABLE users ADD COLUMN email text;");
    shop.run(&format!("release prepare shop 3 FOLDER {allow}"), 0).await;
    let corrected = shop.cluster.wait_for("0002_email", Status::Settled).await;
    assert_eq!(corrected.change.name, format!("{UPGRADE}-2"));
    let said = shop.run("release rollback shop 2 --reason again", BLOCKED).await;
    assert!(said.contains("the newer release shop 3 needs"), "{said}");

    shop.write("0003_notes", "DROP TABLE notes;");
    shop.run("release deployed shop 3", 0).await;
    shop.run("release prepare shop 4 FOLDER", 0).await;
    shop.run("release deployed shop 4", 0).await;
    shop.run("release finish shop 4 --now --reason unused", 0).await;
    let said = shop.run("release rollback shop 4 --reason late", 1).await;
    assert!(said.contains("nothing was changed") && said.contains("cannot be reverted"), "{said}");
    shop.cluster.finish().await;
}

pub(crate) async fn a_folder_is_planned_as_a_whole_where_its_files_leave_no_overlap(engine: Engine) {
    let shop = Shop::start(engine).await;
    shop.write("0001_notes", NOTES);
    shop.write("0002_tags", "CREATE TABLE tags (id integer PRIMARY KEY);");
    assert!(!shop.run("change plan FOLDER --until-usable", 0).await.contains("upgrade-"));

    // The old release uses the column under its name, and the new one needs the name for another column.
    shop.write("0002_tags", "ALTER TABLE users DROP COLUMN mail; ALTER TABLE users ADD COLUMN mail integer;");
    let said = shop.run("release prepare shop 2 FOLDER", BLOCKED).await;
    assert!(said.starts_with("error: the new release cannot start while release shop 1"), "{said}");
    shop.assert_untouched().await;

    // As a change of its own, the index would wait until the rename has settled.
    shop.write("0002_tags", "ALTER TABLE notes RENAME COLUMN body TO tags;");
    shop.write("0003_index", "CREATE INDEX notes_tags ON notes (tags);");
    assert_eq!(shop.run("change apply FOLDER --until-usable", 0).await, "upgrade-0003_index\n");
    shop.query("SELECT tags FROM notes INDEXED BY notes_tags").await;
    shop.cluster.finish().await;
}

pub(crate) async fn an_agent_plans_and_submits_a_release(engine: Engine) {
    let shop = Shop::start(engine).await;
    let (one, other) = (shop.cluster.client_at(&node(1)).await, shop.cluster.client_at(&node(2)).await);
    let refusal = async |upgrade: &Upgrade, id: &str, allow: &[&str]| {
        other.submit_plan(upgrade, id, allow).await.expect_err("it is refused").problem().reason.clone()
    };
    // The folder is larger than a request of any other service.
    let comment = "-- padding\n".repeat(60_000);
    shop.write("0001_notes", &format!("{comment}{NOTES}"));
    shop.write("0002_email", "ALTER TABLE users DROP COLUMN mail; ALTER TABLE users ADD COLUMN mail integer;");
    let plan = one.plan_upgrade(&shop.upgrade()).await.expect("a plan");
    assert_eq!((&*plan.problems[0].code, &*plan.gaps[0].file), ("no_overlap", "0002_email.sql"), "{plan:?}");
    assert_eq!(refusal(&shop.upgrade(), &plan.id, &[]).await, "PLAN_REFUSED");

    shop.write("0002_email", &format!("{comment}{RENAME}"));
    let upgrade = shop.upgrade();
    let plan = one.plan_upgrade(&upgrade).await.expect("a plan");
    assert!(plan.problems.is_empty() && plan.is_rehearsed && !plan.decisions.is_empty(), "{plan:?}");
    let allow = Vec::from_iter(plan.decisions.iter().map(|risk| risk.code.as_str()));
    assert_eq!(refusal(&upgrade, &plan.id, &allow[1..]).await, "PLAN_REFUSED");
    shop.write("0003_more", "CREATE TABLE more (id integer PRIMARY KEY);");
    assert_eq!(refusal(&shop.upgrade(), &plan.id, &allow).await, "PLAN_OUTDATED");
    shop.assert_untouched().await;

    for client in [&other, &one] {
        assert_eq!(client.submit_plan(&upgrade, &plan.id, &allow).await.expect("it is accepted"), UPGRADE);
    }
    assert_eq!(one.wait_for_release(&upgrade.release, PATIENCE).await.expect("an answer").blockers, []);
    shop.query("SELECT mail, email FROM users").await;

    shop.write("0001_notes", NOTES);
    assert_eq!(one.plan_upgrade(&shop.upgrade()).await.expect("a plan").problems[0].code, "file_edited");
    shop.cluster.finish().await;
}

pub(crate) async fn code_is_planned_as_the_statements_that_it_executes(engine: Engine) {
    let shop = Shop::start(engine).await;
    let block = |condition: &str| {
        format!("DO $$ BEGIN IF {condition} THEN CREATE INDEX users_mail ON users (mail); END IF; END $$;")
    };
    shop.write("0001_index", &block("EXISTS (SELECT 1 FROM users)"));
    let said = shop.run("release prepare shop 2 FOLDER", 2).await;
    assert!(said.contains("it reads or writes the application's rows"), "{said}");

    shop.write("0001_index", &block("to_regclass('users_mail') IS NULL"));
    let plan = shop.cluster.client().await.plan_upgrade(&shop.upgrade()).await.expect("a plan");
    assert_eq!(plan.change.expect("it is planned").steps[0].name, "create index public.users_mail");
    shop.run("release prepare shop 2 FOLDER", 0).await;
    assert_eq!(shop.query("SELECT 1 FROM pg_indexes WHERE indexname = 'users_mail'").await.len(), 1);
    shop.cluster.finish().await;
}

pub(crate) async fn finish_fails_while_a_copy_lacks_a_late_write(engine: Engine) {
    let shop = Shop::start(engine).await;
    shop.write(
        "1_notes",
        &format!("{NOTES} INSERT INTO notes SELECT id, mail FROM users; ALTER TABLE users DROP COLUMN mail;"),
    );
    shop.prepare("2").await;
    shop.query("UPDATE users SET mail = 'late'").await;
    shop.run("release deployed shop 2", 0).await;
    let said = shop.run("release finish shop 2 --now --reason stable", BLOCKED).await;
    assert!(said.contains("Lockstep cannot migrate these rows"), "{said}");
    shop.run("change cancel upgrade-1_notes --reason later", 0).await;
    shop.cluster.finish().await;
}

pub(crate) async fn the_old_release_is_warned_of_a_newer_alembic_version(engine: Engine) {
    let shop = Shop::start(engine).await;
    shop.write(
        "1_a",
        "CREATE TABLE alembic_version (version_num text); INSERT INTO alembic_version (version_num) VALUES ('a');",
    );
    shop.prepare("1").await;
    shop.write("2_b", &format!("{NOTES} UPDATE alembic_version SET version_num='b' WHERE version_num = 'a';"));
    shop.prepare("2").await;

    assert!(shop.run("release check shop 1", 0).await.contains("newer version into alembic_version"));
    shop.run("release check shop 1 --strict", BLOCKED).await;
    shop.run("release check shop 2 --strict", 0).await;

    shop.run("release deployed shop 2", 0).await;
    shop.run("release rollback shop 2 --reason slow", BLOCKED).await;
    shop.run("release check shop 1 --strict", 0).await;
    assert_eq!(shop.query("SELECT * FROM alembic_version").await, [[Value::from("a")]]);
    shop.run("release deployed shop 1", 0).await;
    shop.cluster.wait_for("2_b", Status::RolledBack).await;
    assert_eq!(shop.query("SELECT * FROM alembic_version").await, [[Value::from("a")]]);
    shop.cluster.finish().await;
}

pub(crate) async fn a_folder_of_flyway_runs_as_it_is(engine: Engine) {
    let shop = Shop::start(engine).await;
    let view = |number| format!("DROP VIEW IF EXISTS answer;\nCREATE VIEW answer AS SELECT {number} AS number;\n");
    shop.write("V2__email", &format!("{RENAME}\n"));
    shop.write("R__answer", &view(1));
    shop.prepare("2").await;
    shop.run("release deployed shop 2", 0).await;
    shop.run("release finish shop 2 --now --reason stable --yes", 0).await;

    shop.write("V1.1__nick", "ALTER TABLE users RENAME COLUMN name TO nick;");
    shop.write("V2__email", &format!("{RENAME}\r\n"));
    shop.write("R__answer", &view(2));
    let said = shop.run("change plan FOLDER --detailed-exit-code", NEEDS_DECISION).await;
    assert!(said.contains("V1.1__nick runs out of order, after V2__email"), "{said}");
    shop.prepare("3").await;
    assert_eq!(shop.query("SELECT 1 FROM answer WHERE number = 2").await.len(), 1);
    assert_eq!(shop.prepare("3").await, "shop 3 may start\n");

    shop.write("R__answer", &view(1));
    let said = shop.run("release prepare shop 4 FOLDER", 7).await;
    assert!(said.contains("add a comment to the file"), "{said}");
    shop.cluster.finish().await;
}

pub(crate) async fn a_thousand_inserts_are_applied_and_rolled_back(engine: Engine) {
    let shop = Shop::start(engine).await;
    shop.write(
        "1_tables",
        &format!("{NOTES} CREATE TABLE tags (id integer PRIMARY KEY REFERENCES notes ON DELETE CASCADE);"),
    );
    shop.run("change apply FOLDER --no-rehearsal", 0).await;
    let inserts =
        |table| String::from_iter((1..=500).map(|id| format!("INSERT INTO {table} (id) VALUES ({id});\n")));
    shop.write("2_rows", &["notes", "tags"].map(inserts).concat());
    shop.run("change apply FOLDER --no-rehearsal", 0).await;
    assert_eq!(shop.query("SELECT id FROM tags").await.len(), 500);

    shop.run("change rollback 2_rows --reason wrong", 0).await;
    shop.cluster.wait_for("2_rows", Status::RolledBack).await;
    assert_eq!(shop.query("SELECT id FROM notes").await.len(), 0);
    shop.cluster.finish().await;
}

/// The flags that an exit with 8 asks for.
fn flags_to_add(said: &str) -> String {
    let flags = said.lines().find_map(|line| line.split_once("to accept it, add: "));
    flags.unwrap_or_else(|| panic!("no flags are named: {said}")).1.to_owned()
}
