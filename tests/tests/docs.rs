//! Every command of the README and the book, run as a reader would run it.
//!
//! The `console` blocks of a page run in order on three machines, each with a PostgreSQL database and room for an agent:
//!
//! * `$ command` runs on shard-1, `shard-2$ command` on shard-2.
//! * The lines below a command must appear in its output, in this order. `...` stands for lines that are left out. Words with
//!   digits may differ (times, sizes, hashes), names of nodes may not.
//! * `cat FILE` writes the file as it is shown. `systemctl` and `scp` are played by this test.
//! * A command that ends with `<<EOF` continues up to the line `EOF`.
//! * `<!-- run: $ command -->` sets the scene, unseen by the reader. `<!-- not run: REASON -->` above a block skips it.
//!   Commands in any other kind of block need that mark.
//!
//! Every page starts with the cluster that the page [`ADOPT`] makes. The [`tutorial`]s make their own.

mod tutorial;

use lockstep_core::Engine;
use lockstep_rehearsal::local_server::free_port;
use lockstep_tests::agent::program;
use lockstep_tests::shard::Shards;
use lockstep_tests::wait;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

/// How a reader makes the cluster that all other pages start with.
const ADOPT: &str = "docs/start/adopt.md";

/// What only looks is repeated until it shows what the page shows, as a reader would.
const LOOKS: [&str; 6] = [" top ", " status", " why", " list", " show ", " repair "];

/// What a command line starts with, wherever it stands.
const PROGRAMS: [&str; 9] =
    ["$ ", "lockstep ", "systemctl ", "cargo ", "psql ", "sudo ", "docker ", "helm ", "kubectl "];

/// Languages of blocks that contain commands, and that nothing runs.
const SHELLS: [&str; 3] = ["sh", "bash", "shell"];

/// Makes a test of each line. Pages on one line share a cluster, which saves time.
macro_rules! pages {
    ($($name:ident: $($page:literal)+),+ $(,)?) => {
        const PAGES: &[&str] = &[$($($page),+),+];

        $(#[tokio::test]
        async fn $name() {
            follow(&[$($page),+]).await;
        })+
    };
}

pages! {
    readme: "README.md",
    recipes: "docs/write/recipes.md",
    operating: "docs/advanced/changes.md" "docs/operate/operating.md" "docs/operate/drift.md",
    recovery: "docs/operate/recovery.md",
    troubleshooting: "docs/start/install.md" "docs/operate/alerts.md" "docs/operate/security.md" "docs/advanced/planner.md" "docs/operate/troubleshooting.md",
    adopt: "docs/start/adopt.md",
    applications: "docs/advanced/applications.md",
    nodes: "docs/operate/nodes.md",
    pipelines: "docs/ship/pipelines.md",
    pull_requests: "docs/ship/pull-requests.md",
    releases: "docs/ship/releases.md" "docs/ship/recognition.md",
    tenants: "docs/fleets/tenants.md",
    update: "docs/operate/update.md",
}

#[test]
fn every_command_of_the_book_is_run_or_says_why_not() {
    let mut pending = vec!["docs".to_owned()];
    while let Some(name) = pending.pop() {
        if let Ok(entries) = fs::read_dir(repository().join(&name)) {
            pending
                .extend(entries.map(|entry| format!("{name}/{}", entry.expect("a file").file_name().display())));
        } else if name.ends_with(".md") {
            let is_run = PAGES.iter().chain(&tutorial::PAGES).any(|page| *page == name);
            assert!(examples(&name).is_empty() || is_run, "{name} has commands, and is missing in `pages!`");
        }
    }
}

#[test]
fn commands_that_nothing_would_run_are_found() {
    for (text, is_accepted) in [
        ("```console\n$ ls\n```", true),
        ("```sh\nls\n```", false),
        ("    lockstep cluster why", false),
        ("<!-- not run: it needs Docker -->\n```sh\ndocker ps\n```", true),
        ("<!-- not run: it needs Docker -->\n```sh\ndocker ps\n```\n```sh\nls\n```", false),
        ("<!-- not run: -->\n```console\n$ ls\n```", false),
    ] {
        assert_eq!(std::panic::catch_unwind(|| examples_in("page", text)).is_ok(), is_accepted, "{text}");
    }
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// The `PATH`, with the program under test first.
fn path_with_program() -> String {
    let program = program().expect("it was built");
    format!("{}:{}", program.parent().expect("a file").display(), std::env::var("PATH").expect("a path"))
}

async fn follow(pages: &[&str]) {
    let examples: Vec<Example> = pages.iter().flat_map(|page| examples(page)).collect();
    assert!(!examples.is_empty(), "{pages:?} has no command to run: take it out of `pages!`");
    let mut machines = Machines::start().await;
    if pages != [ADOPT] {
        machines.run_all(&self::examples(ADOPT)).await;
    }
    machines.run_all(&examples).await;
}

/// A command of a page, and what the page shows of its output.
#[derive(Debug)]
struct Example {
    /// Page and line.
    place: String,
    machine: String,
    command: String,
    shown: Vec<String>,
}

impl Example {
    fn read(place: &str, text: &str) -> Option<Self> {
        let (machine, command) = text.split_once("$ ")?;
        let machine = if machine.is_empty() { "shard-1" } else { machine };
        machine.starts_with("shard-").then(|| Self {
            place: place.to_owned(),
            machine: machine.to_owned(),
            command: command.to_owned(),
            shown: Vec::new(),
        })
    }

    fn only_looks(&self) -> bool {
        LOOKS.iter().any(|look| self.command.contains(look))
    }

    /// True while its here-document has not ended.
    fn is_unfinished(&self) -> bool {
        self.command.contains("<<EOF") && !self.command.ends_with("\nEOF")
    }

    /// # Errors
    ///
    /// The output, when it is not what the page shows, or when the command has failed and the page shows nothing.
    fn judge(&self, has_succeeded: bool, output: &str) -> Result<(), String> {
        // Shown by `--nocapture`, to copy it into a page.
        println!("{}$ {}\n{output}", self.machine, self.command);
        let is_as_shown = self.is_in(output) && (has_succeeded || !self.shown.is_empty());
        if is_as_shown { Ok(()) } else { Err(format!("succeeded: {has_succeeded}\n{output}")) }
    }

    /// True when the output has every line that the page shows, in this order.
    fn is_in(&self, output: &str) -> bool {
        let mut lines = output.lines();
        let mut shown = self.shown.iter().filter(|line| !line.trim().is_empty() && line.trim() != "...");
        shown.all(|wanted| lines.any(|line| is_alike(wanted, line)))
    }
}

/// True when two lines differ only in space and in words with digits that are no names of nodes.
fn is_alike(one: &str, other: &str) -> bool {
    let has_digit =
        |word: &str| !word.starts_with("shard-") && word.contains(|letter: char| letter.is_ascii_digit());
    let words = |line: &str| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
    let (one, other) = (words(one), words(other));
    one.len() == other.len()
        && one.iter().zip(&other).all(|(one, other)| one == other || has_digit(one) && has_digit(other))
}

/// The commands of a page.
///
/// # Panics
///
/// When a command stands where nothing would run it.
fn examples(page: &str) -> Vec<Example> {
    let text = fs::read_to_string(repository().join(page)).unwrap_or_else(|error| panic!("{page}: {error}"));
    examples_in(page, &text)
}

fn examples_in(page: &str, text: &str) -> Vec<Example> {
    let mut examples: Vec<Example> = Vec::new();
    let (mut fence, mut is_skipped) = (None, false);
    for (index, line) in text.lines().enumerate() {
        let place = format!("{page}:{}", index + 1);
        let plain = line.trim_start();
        if let Some(language) = plain.strip_prefix("```") {
            assert!(is_skipped || !SHELLS.contains(&language), "{place}: use `console`, or mark it as not run");
            is_skipped &= fence.is_none();
            fence = fence.is_none().then_some(language);
        } else if is_skipped && fence.is_some() {
            // Its mark says why.
        } else if fence == Some("console") {
            match (Example::read(&place, plain), examples.last_mut()) {
                (_, Some(last)) if last.is_unfinished() => last.command += &format!("\n{line}"),
                (Some(example), _) => examples.push(example),
                (None, Some(last)) => last.shown.push(line.to_owned()),
                (None, None) => panic!("{place}: output without a command: {line}"),
            }
        } else if let Some(comment) = plain.strip_prefix("<!-- run: ") {
            let example = Example::read(&place, comment.trim_end_matches(" -->"));
            examples.push(example.unwrap_or_else(|| panic!("{place}: no command: {line}")));
        } else if let Some(reason) = plain.strip_prefix("<!-- not run:") {
            assert!(reason.contains(char::is_alphabetic), "{place}: say why it is not run");
            is_skipped = true;
        } else {
            let is_command = PROGRAMS.iter().any(|program| plain.starts_with(program));
            assert!(!is_command, "{place}: a command outside a `console` block: {line}");
        }
    }
    examples
}

/// Three machines. Their agents are killed when dropped.
struct Machines {
    directory: TempDir,
    /// The first bytes of their addresses: pages say 10.0.0.
    network: String,
    agents: BTreeMap<String, Child>,
    shards: Shards,
}

impl Machines {
    async fn start() -> Self {
        let directory = tempfile::tempdir().expect("there is room for temporary files");
        let shards = Shards::start(Engine::Postgres, directory.path());
        // All of 127.0.0.0/8 is this machine. A free port is nobody else's, and so is the network that is named after it.
        let [high, low] = free_port().expect("a port is free").to_be_bytes();
        let network = format!("127.{high}.{low}.");
        let machines = Self { directory, network, agents: BTreeMap::new(), shards };
        for name in ["shard-1", "shard-2", "shard-3"] {
            machines.shards.create(name, 2_000).await;
            let root = machines.root(name);
            fs::create_dir_all(root.join("etc")).expect("the directory is ours");
            fs::create_dir_all(root.join("backup")).expect("the directory is ours");
            let dsn = machines.shards.agent_dsn(name);
            fs::write(root.join("etc/dsn"), dsn).expect("the directory is ours");
        }
        machines
    }

    fn root(&self, machine: &str) -> PathBuf {
        self.directory.path().join("machines").join(machine)
    }

    /// A text of a page with places that exist here.
    fn translate(&self, machine: &str, text: &str) -> String {
        let root = self.root(machine).display().to_string();
        text.replace("/etc/lockstep", &format!("{root}/etc"))
            .replace("/var/lib/lockstep", &format!("{root}/data"))
            .replace("/backup", &format!("{root}/backup"))
            .replace("10.0.0.", &self.network)
    }

    async fn run_all(&mut self, examples: &[Example]) {
        for example in examples {
            self.run(example).await;
        }
    }

    async fn run(&mut self, example: &Example) {
        let Example { place, machine, .. } = example;
        let command = self.translate(machine, &example.command);
        match command.split_whitespace().collect::<Vec<_>>()[..] {
            ["cat", file] if !example.shown.is_empty() => {
                let file = self.root(machine).join(file);
                fs::create_dir_all(file.parent().expect("it is below the root")).expect("the directory is ours");
                let text = self.translate(machine, &example.shown.join("\n")) + "\n";
                fs::write(file, text).unwrap_or_else(|error| panic!("{place}: {error}"));
            }
            ["scp", file, _] => {
                let (other, target) =
                    example.command.rsplit_once(' ').expect("two words").1.split_once(':').expect("HOST:FILE");
                fs::copy(self.root(machine).join(file), self.translate(other, target))
                    .unwrap_or_else(|error| panic!("{place}: {error}"));
            }
            ["systemctl", "reload", "lockstep"] => {
                let sent =
                    Command::new("kill").args(["-HUP", &self.agents[&example.machine].id().to_string()]).status();
                assert!(sent.is_ok_and(|status| status.success()), "{place}");
            }
            ["systemctl", verb, "lockstep"] => {
                if verb != "start" {
                    self.stop_agent(machine);
                }
                if verb != "stop" {
                    self.start_agent(machine);
                }
            }
            _ if example.only_looks() => {
                wait::until(&format!("{place}: {command}"), async || self.execute(example, &command)).await;
            }
            _ => self.execute(example, &command).unwrap_or_else(|output| panic!("{place}: {command}\n{output}")),
        }
    }

    fn execute(&self, example: &Example, command: &str) -> Result<(), String> {
        let number = example.machine.trim_start_matches("shard-");
        // After a restore, the administrator's token is on another machine.
        let token = [&*example.machine, "shard-1"].map(|machine| self.root(machine).join("data/admin-token"));
        let token = token.iter().find(|token| token.exists()).unwrap_or(&token[1]);
        let output = Command::new("bash")
            .args(["-c", &format!("exec 2>&1; {command}")])
            .current_dir(self.root(&example.machine))
            .env("PATH", path_with_program())
            .env("LOCKSTEP_ENDPOINTS", format!("{}{number}:7400", self.network))
            // What waits for ever fails instead.
            .env("LOCKSTEP_TIMEOUT", "60s")
            .env("LOCKSTEP_TOKEN_FILE", token)
            .output()
            .expect("there is a bash");
        example.judge(output.status.success(), &String::from_utf8_lossy(&output.stdout))
    }

    fn start_agent(&mut self, machine: &str) {
        let root = self.root(machine);
        let number = machine.trim_start_matches("shard-");
        let log = File::options().create(true).append(true).open(root.join("log")).expect("the directory is ours");
        let agent = Command::new(program().expect("it was built"))
            .args(["agent", "--config"])
            .arg(root.join("etc/agent.toml"))
            // One default for all: here three machines share an address.
            .env("LOCKSTEP_LISTEN_MANAGEMENT", format!("{}{number}:7402", self.network))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn();
        self.agents.insert(machine.to_owned(), agent.expect("it was built"));
    }

    fn stop_agent(&mut self, machine: &str) {
        let Some(mut agent) = self.agents.remove(machine) else { return };
        let _ = Command::new("kill").arg(agent.id().to_string()).status();
        agent.wait().expect("it was started here");
    }
}

impl Drop for Machines {
    fn drop(&mut self) {
        for (name, agent) in &mut self.agents {
            // Either may fail only because it has ended already.
            let _ = agent.kill();
            let _ = agent.wait();
            if std::thread::panicking() {
                let log = fs::read_to_string(self.directory.path().join("machines").join(name).join("log"));
                let log = log.unwrap_or_default();
                let newest = log.lines().rev().take(5).collect::<Vec<_>>();
                eprintln!("{name}, newest first:\n{}\n", newest.join("\n"));
            }
        }
    }
}
