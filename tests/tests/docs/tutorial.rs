//! The tutorials, typed into one shell from top to bottom. They start with an empty folder, and nothing is played for them.

use super::{Example, examples, path_with_program};
use lockstep_core::Engine;
use lockstep_rehearsal::local_server::free_port;
use lockstep_tests::shard::Shards;
use lockstep_tests::wait;
use std::cell::RefCell;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};

/// The pages that this module runs.
pub(super) const PAGES: [&str; 3] =
    ["docs/start/tutorial-sqlite.md", "docs/start/tutorial-postgresql.md", "docs/start/init.md"];

/// Printed after each command, with its exit code.
const END: &str = "end of command: ";

#[tokio::test]
async fn on_sqlite() {
    let directory = tempfile::tempdir().expect("there is room for temporary files");
    follow(PAGES[0], Shell::start(directory.path(), Vec::new())).await;
}

#[tokio::test]
async fn on_postgresql() {
    follow_on_postgresql(PAGES[1]).await;
}

#[tokio::test]
async fn with_init() {
    follow_on_postgresql(PAGES[2]).await;
}

async fn follow_on_postgresql(page: &str) {
    let directory = tempfile::tempdir().expect("there is room for temporary files");
    let mut shards = Shards::start(Engine::Postgres, directory.path());
    let port = shards.server().port().to_string();
    let server = vec![("PGHOST", "127.0.0.1".to_owned()), ("PGPORT", port), ("PGUSER", "postgres".to_owned())];
    follow(page, Shell::start(directory.path(), server)).await;
}

async fn follow(page: &str, shell: Shell) {
    let shell = RefCell::new(shell);
    for example in examples(page) {
        let what = format!("{}: {}", example.place, example.command);
        let execute = || shell.borrow_mut().execute(&example);
        if example.only_looks() {
            wait::until(&what, async || execute()).await;
        } else {
            execute().unwrap_or_else(|output| panic!("{what}\n{output}"));
        }
    }
}

/// A shell that keeps its folder, variables and jobs between commands. They are killed when it is dropped.
struct Shell {
    process: Child,
    output: BufReader<ChildStdout>,
    directory: PathBuf,
}

impl Shell {
    fn start(directory: &Path, variables: Vec<(&str, String)>) -> Self {
        // The pages use the default ports, which tests cannot share.
        let [client, peer, management] =
            [(); 3].map(|()| format!("127.0.0.1:{}", free_port().expect("a port is free")));
        let mut process = Command::new("bash")
            .current_dir(directory)
            .env("PATH", path_with_program())
            .env("LOCKSTEP_ENDPOINTS", &client)
            .env("LOCKSTEP_LISTEN_CLIENT", client)
            .env("LOCKSTEP_LISTEN_PEER", peer)
            .env("LOCKSTEP_LISTEN_MANAGEMENT", management)
            // What waits for ever fails instead.
            .env("LOCKSTEP_TIMEOUT", "60s")
            .envs(variables)
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("there is a bash");
        let output = BufReader::new(process.stdout.take().expect("it is piped"));
        Self { process, output, directory: directory.to_owned() }
    }

    fn execute(&mut self, example: &Example) -> Result<(), String> {
        let input = self.process.stdin.as_mut().expect("it is piped");
        writeln!(input, "{{ {}\n}} </dev/null 2>&1; printf '\\n{END}%s\\n' $?", example.command)
            .expect("the shell runs");
        let mut text = String::new();
        for line in (&mut self.output).lines() {
            let line = line.expect("the output is text");
            match line.strip_prefix(END) {
                Some(code) => return example.judge(code == "0", &text),
                None => text += &(line + "\n"),
            }
        }
        panic!("{}: the shell has ended:\n{text}", example.place);
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        let _ = Command::new("bash").args(["-c", &format!("kill -KILL -- -{}", self.process.id())]).status();
        let _ = self.process.wait();
        // The agent of `lockstep init` is in a process group of its own.
        if let Ok(id) = std::fs::read_to_string(self.directory.join("shop/.lockstep/agent.pid")) {
            let _ = Command::new("kill").args(["-KILL", id.trim()]).status();
        }
    }
}
