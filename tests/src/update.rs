//! A live cluster of an earlier program is updated one agent at a time, under traffic and in the middle of a change.

use crate::cluster::Cluster;
use crate::plan::{ALL_PHASES, all_phases};
use crate::traffic::Release;
use crate::wait;
use lockstep_client::PageRequest;
use lockstep_client::view::Member;
use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_core::command::{FORMAT, OLDEST_FORMAT};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Instant;

/// Users on each shard, and in a batch: the backfill is to outlast all restarts, also on a fast machine.
const ROWS: u32 = 40_000;
const BATCH_ROWS: u32 = 1;
/// Users that are left for the backfill after the last restart, and on the shards that join.
const FEW_ROWS: u32 = 20;

/// Which of the two programs.
#[derive(Clone, Copy, Debug)]
enum Program {
    Old,
    New,
}

struct Update {
    cluster: Cluster,
    old: PathBuf,
    new: PathBuf,
    old_format: u32,
    started: Instant,
}

/// Updates from the program `old` to `new`.
///
/// # Panics
///
/// When a request fails or anything else does not hold; the output names every step before.
pub async fn run(engine: Engine, old: PathBuf, new: PathBuf) {
    // Many snapshots, so that each program starts from one that the other wrote. No elections because the machine is busy.
    let tables = toml::toml! {
        [raft]
        snapshot_every_entries = 5
        heartbeat_interval = "500ms"
        election_timeout_min = "3s"
        election_timeout_max = "5s"
    };
    let mut cluster = Cluster::start_executable(old.clone(), engine, false, 3, ROWS, tables).await;
    cluster.rows = FEW_ROWS;
    let status = cluster.wait_status("a status", |_| true).await;
    let old_format = status.format.map_or(OLDEST_FORMAT, |format| format.current);
    let mut update = Update { cluster, old, new, old_format, started: Instant::now() };
    update.say(&format!("three old agents run on {engine}, with format {old_format}"));

    let old_traffic = update.using(Program::Old).traffic("old", Release::Old);
    let new_traffic = [Program::Old, Program::New]
        .map(|client| update.using(client).traffic(&format!("new-on-{client:?}-client"), Release::New));
    update.roll_through_agents(engine).await;
    if old_format < FORMAT {
        update.check_raise().await;
    }

    update.shorten_backfill().await;
    update.cluster.wait_for(ALL_PHASES, Status::AwaitingApproval).await;
    update.operate(Program::Old, &["change", "approve", ALL_PHASES]).await;
    old_traffic.finish();
    update.cluster.wait_for(ALL_PHASES, Status::Settled).await;
    update.say("the change has settled");
    update.join(Program::New, "shard-4").await;
    update.create_table(Program::Old, "after_the_update").await;
    for traffic in new_traffic {
        traffic.finish();
    }
    update.cluster.finish().await;
}

impl Update {
    async fn roll_through_agents(&mut self, engine: Engine) {
        let leader = self.cluster.leader().await;
        let followers: Vec<String> = self.cluster.agents.keys().filter(|name| **name != leader).cloned().collect();
        let [first, second] = followers.as_slice() else { panic!("not two followers: {followers:?}") };
        self.create_table(Program::New, "before_the_update").await;

        self.restart(first, Program::New).await;
        self.wait_blocked_by(&[&leader, second]).await;
        self.admit_visitor().await;

        self.cluster.submit(all_phases(engine, BATCH_ROWS)).await;
        self.cluster.wait_stage(ALL_PHASES, "fill email", "executing").await;
        self.restart(second, Program::New).await;
        // It hands its place over, and follows a new leader.
        self.restart(&leader, Program::Old).await;

        // An agent that has reported the new format goes back: the format must wait for it.
        self.stop(first).await;
        self.restore_elsewhere(first, "before-the-raise").await.expect("the old program restores a new backup");
        self.start(first, Program::Old).await;
        self.restart(&leader, Program::New).await;
        self.wait_blocked_by(&[first]).await;
        self.restart(first, Program::New).await;
    }

    /// A new agent joins the cluster while it has the old format, adds a second database, takes part in a change, and is removed.
    async fn admit_visitor(&mut self) {
        self.join(Program::New, "visitor").await;
        self.cluster.shards.create("tenant", FEW_ROWS).await;
        self.cluster.restart_with_tenants("visitor", &["tenant"]);
        self.wait_active("tenant").await;
        self.create_table(Program::Old, "during_the_update").await;
        self.operate(Program::Old, &["node", "remove", "--agent", "visitor", "--reason", "a test"]).await;
        self.cluster.wait_end("visitor").await;
        self.cluster.agents.remove("visitor");
    }

    async fn check_raise(&mut self) {
        self.wait_shown(&format!("format: {FORMAT}\n")).await;
        let audit = self.cluster.client().await.list_audit(&PageRequest::default()).await.expect("the audit log");
        let raise = format!("raise the cluster's format from {} to {FORMAT}", self.old_format);
        assert_eq!(audit.items.iter().filter(|record| record.action == raise).count(), 1, "{audit:#?}");
        self.say(&format!("the format is {FORMAT}"));

        let (name, too_new) = (self.cluster.follower().await, format!("has format {FORMAT}"));
        self.stop(&name).await;
        let directory = self.cluster.agent(&name).data_directory();
        let before = files_in(&directory);
        let refusal = self.run_with_settings(Program::Old, &name, &["agent"]).await.expect_err("too new");
        assert!(refusal.contains(&too_new), "{refusal}");
        assert!(files_in(&directory) == before, "the old program wrote to {}", directory.display());
        let refusal = self.restore_elsewhere(&name, "after-the-raise").await.expect_err("too new");
        assert!(refusal.contains(&too_new), "{refusal}");
        self.say("the old program refuses the data directory and its backup");
        self.start(&name, Program::New).await;

        self.using(Program::Old).join("latecomer").await;
        self.cluster.wait_end("latecomer").await;
        let log = self.cluster.agents.remove("latecomer").expect("it was added").log();
        assert!(log.contains("`latecomer` may not join") && log.contains(&FORMAT.to_string()), "{log}");
        self.say("an old agent may not join");
    }

    /// Deletes most users that the backfill has not reached. One that it skipped at a restart stays, and fails the validation.
    async fn shorten_backfill(&self) {
        for name in self.cluster.agents.keys() {
            let database = self.cluster.shards.connect(name).await;
            let filled = format!("SELECT max(id) FROM users WHERE email IS NOT NULL AND id <= {ROWS}");
            let reached = database.query(&filled, &[]).await.expect("a query")[0][0].as_integer();
            let kept = reached.expect("the backfill has begun") + i64::from(FEW_ROWS);
            database
                .batch(&format!("DELETE FROM users WHERE id > {kept} AND id <= {ROWS}"))
                .await
                .expect("deleted");
        }
    }

    fn path(&self, program: Program) -> PathBuf {
        match program {
            Program::Old => self.old.clone(),
            Program::New => self.new.clone(),
        }
    }

    /// The cluster, set to use this program for the next agent, application or command.
    fn using(&mut self, program: Program) -> &mut Cluster {
        self.cluster.executable = self.path(program);
        &mut self.cluster
    }

    async fn restart(&mut self, name: &str, program: Program) {
        self.stop(name).await;
        self.start(name, program).await;
    }

    async fn stop(&mut self, name: &str) {
        self.cluster.agent(name).signal("TERM").expect("it runs");
        self.cluster.wait_end(name).await;
    }

    /// Starts an agent, waits until it has caught up, and uses both command lines.
    async fn start(&mut self, name: &str, program: Program) {
        self.cluster.agent(name).executable = self.path(program);
        self.cluster.start_agent(name, &[]);
        self.cluster.wait_back().await;
        let status = self.cluster.wait_status("a leader", |status| status.leader.is_some()).await;
        let leader = self.cluster.leader().await;
        let stages = status.gates.iter().map(|gate| format!("; {}: {}", gate.gate.step_name, gate.gate.stage));
        self.say(&format!("{name} runs the {program:?} program; {leader} leads{}", stages.collect::<String>()));
        self.use_command_line(Program::Old, name).await;
        self.use_command_line(Program::New, name).await;
    }

    async fn join(&mut self, program: Program, name: &str) {
        self.using(program).join(name).await;
        self.wait_active(name).await;
        self.say(&format!(
            "{name} has joined with the {program:?} program; {} leads",
            self.cluster.leader().await
        ));
    }

    async fn wait_active(&self, node: &str) {
        let is_active = |member: &Member| member.node.name == node && member.node.is_active();
        self.cluster
            .wait_status(&format!("{node} is active"), |status| status.members.iter().any(is_active))
            .await;
    }

    /// Reads and writes through one agent.
    async fn use_command_line(&self, program: Program, name: &str) {
        let endpoint = self.cluster.agents[name].client_address.to_string();
        let commands: [&[&str]; 5] = [
            &["cluster", "status"],
            &["cluster", "audit"],
            &["cluster", "join-token"],
            &["change", "show", "before_the_update"],
            &["session", "list"],
        ];
        for command in commands {
            let outcome = execute(&self.path(program), &[&["--endpoint", &endpoint], command].concat()).await;
            outcome.unwrap_or_else(|output| panic!("{program:?} {command:?} at {name}: {output}"));
        }
    }

    async fn operate(&mut self, program: Program, arguments: &[&str]) {
        let (code, output) = self.using(program).program(arguments).await;
        assert_eq!(code, Some(0), "{program:?} {arguments:?}: {output}");
    }

    /// Plans a file with the command line, and follows the change until it has settled.
    async fn create_table(&mut self, program: Program, table: &str) {
        let file = self.cluster.shards.directory().join(format!("{table}.sql"));
        std::fs::write(&file, format!("CREATE TABLE {table} (id INTEGER PRIMARY KEY);")).expect("it is writable");
        let file = file.display().to_string();
        self.operate(program, &["change", "apply", &file, "--yes", "--no-rehearsal", "--timeout", "2m"]).await;
        self.say(&format!("the {program:?} command line has applied {table}.sql"));
    }

    /// Waits until the status names these agents, and no others, as the reason for the old format.
    async fn wait_blocked_by(&mut self, agents: &[&str]) {
        if self.old_format < FORMAT {
            let names = BTreeSet::from_iter(agents.iter().copied()).into_iter().collect::<Vec<_>>().join(", ");
            self.wait_shown(&format!(
                "format: {}; the raise to {FORMAT} is blocked by {names} (",
                self.old_format
            ))
            .await;
            self.say(&format!("the raise is blocked by {names}"));
        }
    }

    /// Waits until `cluster status` shows a text.
    async fn wait_shown(&mut self, text: &str) {
        let cluster = &*self.using(Program::New);
        wait::until(&format!("the status shows {text:?}"), async || {
            let (_, output) = cluster.program(&["cluster", "status"]).await;
            if output.contains(text) { Ok(()) } else { Err(output) }
        })
        .await;
    }

    /// Backs a stopped agent up with the new program, and restores that into a directory of its own with the old one.
    async fn restore_elsewhere(&self, name: &str, title: &str) -> Result<String, String> {
        let directory = self.cluster.agents[name].directory.join(title).display().to_string();
        let file = format!("{directory}.backup");
        self.run_with_settings(Program::New, name, &["cluster", "backup", &file]).await.expect("a backup");
        let restore = ["cluster", "restore", &file, "--data-dir", &directory, "--reason", "a test"];
        self.run_with_settings(Program::Old, name, &restore).await
    }

    /// Runs a command that takes the settings of an agent.
    async fn run_with_settings(&self, program: Program, name: &str, command: &[&str]) -> Result<String, String> {
        let settings = self.cluster.agents[name].configuration().display().to_string();
        execute(&self.path(program), &[command, &["--config", &settings]].concat()).await
    }

    fn say(&self, text: &str) {
        println!("{:>6.1}s  {text}", self.started.elapsed().as_secs_f64());
    }
}

/// The standard output of a command that succeeds, or all output of one that fails.
async fn execute(program: &Path, arguments: &[&str]) -> Result<String, String> {
    let mut command = tokio::process::Command::new(program);
    command.args(arguments).env("LOCKSTEP_TOKEN", crate::agent::ADMIN_TOKEN).kill_on_drop(true);
    let output = tokio::time::timeout(wait::PATIENCE, command.stdin(std::process::Stdio::null()).output()).await;
    let output = output.unwrap_or_else(|_| panic!("{arguments:?} does not end")).expect("the program starts");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() {
        Ok(text(&output.stdout))
    } else {
        Err(text(&output.stdout) + &text(&output.stderr))
    }
}

/// The content of every file at or below a path.
fn files_in(path: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    if path.is_file() {
        return [(path.to_owned(), std::fs::read(path).expect("the file is readable"))].into();
    }
    let items = std::fs::read_dir(path).expect("the folder is readable");
    items.flat_map(|item| files_in(&item.expect("the folder is readable").path())).collect()
}
