//! `change job`: an operator's own command as a step of an upgrade.

use super::shop::{BLOCKED, Shop};
use lockstep_core::Engine;
use lockstep_database::plain::Value;
use lockstep_tests::cluster::node;

const FILE: &str = "ALTER TABLE users ADD COLUMN runs integer DEFAULT 0;
-- lockstep: job count touches users
CREATE TABLE notes (id integer PRIMARY KEY);";

const PREPARE: &str = "release prepare shop 2 FOLDER --allow job,more_columns,other_columns";

pub(crate) async fn a_job_runs_once_on_each_database_and_again_after_a_restore(engine: Engine) {
    let mut shop = Shop::start(engine).await;
    shop.cluster.shards.back_up(&node(3)).await;
    shop.write("1_runs", FILE);
    assert!(run_job(&shop, "", "true", 1).await.contains("no submitted change has a job"));
    assert!(shop.run(PREPARE, BLOCKED).await.contains("lockstep change job count -- COMMAND"));
    assert!(shop.run("release check shop 2", BLOCKED).await.contains("lockstep change job count"));
    let (_, said) = shop.cluster.program(&["change", "job", "typo", "--", "true", "{node}"]).await;
    assert!(said.contains("the jobs are count"), "{said}");

    let (code, said) = shop.cluster.program(&["change", "job", "count", "--", "true"]).await;
    assert!(code == Some(2) && said.contains("has no {node}"), "{said}");
    assert!(run_job(&shop, "--node shard-9", "true", 2).await.contains("no primary node"));
    assert!(run_job(&shop, "--again", "true", 1).await.contains("cannot be repeated"));
    let (_, said) = shop.cluster.program(&["change", "job", "count", "--", "URL={node}", "true"]).await;
    assert!(said.contains("write `env`"), "{said}");
    shop.run("change pause 1_runs --reason lunch", 0).await;
    run_job(&shop, "--timeout 2s", "true", 3).await;
    shop.run("change resume 1_runs", 0).await;
    assert_runs(&shop, [0, 0, 0]).await;

    assert!(run_job(&shop, "", "[ {node} != shard-2 ]", 1).await.contains("failed on shard-2"));
    assert_runs(&shop, [1, 0, 0]).await;
    shop.run(PREPARE, BLOCKED).await;
    run_job(&shop, "--parallel 2", "true", 0).await;
    assert!(run_job(&shop, "", "false", 0).await.contains("nothing ran"));
    shop.run(PREPARE, 0).await;
    assert_runs(&shop, [1, 1, 1]).await;

    shop.cluster.kill(&node(3));
    shop.cluster.shards.put_back(&node(3)).await;
    shop.cluster.start_agent(&node(3), &[]);
    for agent in 1..=3 {
        let client = shop.cluster.client_at(&node(agent)).await;
        let is_due =
            async || client.job("count").await.ok().filter(|job| job.due.len() == 1).ok_or("it is not due");
        lockstep_tests::wait::until("the restored database waits for the job", is_due).await;
    }
    assert!(shop.run("cluster status", 0).await.contains("lockstep change job count"));
    run_job(&shop, "", "true", 0).await;
    shop.cluster.wait_back().await;
    assert_runs(&shop, [1, 1, 1]).await;

    assert!(run_job(&shop, "--again", "[ {node} != shard-2 ]", 1).await.contains("failed on shard-2"));
    run_job(&shop, "--again --node shard-2", "true", 0).await;
    assert_runs(&shop, [2, 2, 2]).await;

    shop.run("release rollback shop 2 --reason slow", 0).await;
    assert!(run_job(&shop, "", "true", 1).await.contains("no longer waits"));
    shop.cluster.finish().await;
}

/// Counts a run in each database for which the shell's `condition` holds, and fails for the others.
async fn run_job(shop: &Shop, flags: &str, condition: &str, expected: i32) -> String {
    let file = shop.cluster.shards.dsn("{node}");
    let script =
        format!("{condition} && sqlite3 -cmd '.timeout 60000' '{file}' 'UPDATE users SET runs = runs + 1'");
    let words =
        ["change", "job", "count"].into_iter().chain(flags.split_whitespace()).chain(["--", "sh", "-c", &script]);
    let (code, said) = shop.cluster.program(&Vec::from_iter(words)).await;
    assert_eq!(code, Some(expected), "{said}");
    said
}

async fn assert_runs(shop: &Shop, expected: [i64; 3]) {
    for (number, runs) in (1..).zip(expected) {
        let database = shop.cluster.shards.connect(&node(number)).await;
        let found = database.query("SELECT DISTINCT runs FROM users", &[]).await.expect("the column exists");
        assert_eq!(found, [[Value::Integer(runs)]], "node {number}");
    }
}
