//! The language of the tables: one event a row, its outcome behind the bar.
//!
//! Events are commands in short form (`executed shard-1 v1`), or questions (`why`, `status users`). What a row does not say has a
//! usual value: reasons are given, reports carry the schema that fits, clients can run on everything. A row that begins with
//! `as client:` has another role than usual, one with `by ann:` another name, one with `id r1:` a request id. `cluster 3` makes three active nodes; `all ready v1`
//! is one report of each active node. Every row takes one second; `wait 60` takes more.
//!
//! `schema s9` is the definition of the step's table, or of the one behind `in`. `ack shop/a v1` answers the newest announcement that
//! said "v1". `LOCKSTEP_WRITE_TABLES=1` writes what comes out into the test's file, to be read in the diff.

use crate::make;
use lockstep_core::blocker::Gate;
use lockstep_core::canary::{Canary, Observation};
use lockstep_core::change::StepStatus;
use lockstep_core::command::{Command, Reply, Role, Stamped};
use lockstep_core::in_flight::{Preparation, Stage};
use lockstep_core::kept::KeepingRevert;
use lockstep_core::limits::Kind;
use lockstep_core::node::Status;
use lockstep_core::objects::Delta;
use lockstep_core::session::Compatibility;
use lockstep_core::tenant_schema::TenantSchema;
use lockstep_core::{
    Applied, Drift, Event, LogIndex, NodeId, RequestId, SessionId, Source, State, Timestamp, Version,
};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// Runs the table and compares every row.
#[track_caller]
pub(crate) fn check(table: &str) {
    let actual = World::default().run(table);
    if std::env::var_os("LOCKSTEP_WRITE_TABLES").is_some() && normalised(table) != normalised(&actual) {
        return rewrite(std::panic::Location::caller().file(), table, &actual);
    }
    assert!(
        normalised(table) == normalised(&actual),
        "the table comes out as\n<<<\n{actual}>>>\nfirst difference:\n{}",
        difference(table, &actual)
    );
}

fn rewrite(file: &str, table: &str, actual: &str) {
    static ONE_AT_A_TIME: std::sync::Mutex<()> = std::sync::Mutex::new(());
    let _turn = ONE_AT_A_TIME.lock();
    let path = format!("{}/../../{file}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).expect("the test's own file");
    assert!(text.contains(table), "this table is put together, and comes out as\n{actual}");
    std::fs::write(path, text.replace(table, &format!("\n{actual}").replace('\n', "\n        ")))
        .expect("it is writable");
}

/// Log index of an operator's newest order not to wait.
pub(crate) fn hurried_at(state: &State) -> LogIndex {
    state.flights().map(|flight| flight.hurried_at).fold(state.schemas_asked_at(), LogIndex::max)
}

fn normalised(table: &str) -> Vec<(String, String)> {
    rows(table).map(|(event, outcome)| (event.to_owned(), outcome.to_owned())).collect()
}

fn difference(expected: &str, actual: &str) -> String {
    let pairs = normalised(expected).into_iter().zip(normalised(actual));
    let first = pairs.filter(|(expected, actual)| expected != actual).map(|((event, expected), (_, actual))| {
        format!("  event     {event}\n  expected  {expected}\n  actual    {actual}\n")
    });
    first.take(1).collect()
}

fn rows(table: &str) -> impl Iterator<Item = (&str, &str)> {
    table.lines().map(str::trim).filter(|line| !line.is_empty()).map(|line| {
        let (event, outcome) = line.split_once('|').unwrap_or((line, ""));
        (event.trim(), outcome.trim())
    })
}

/// The state under test, and the names that a table uses for the ids in it.
#[derive(Default)]
pub(crate) struct World {
    pub(crate) state: State,
    pub(crate) commands: Vec<(LogIndex, Stamped)>,
    now: u64,
    nodes: BTreeMap<String, NodeId>,
    sessions: BTreeMap<String, SessionId>,
    announcements: BTreeMap<Version, LogIndex>,
}

/// One row, taken apart.
pub(crate) struct Words<'a> {
    words: Vec<&'a str>,
    role: Option<Role>,
    actor: Option<&'a str>,
    request: Option<&'a str>,
}

impl<'a> Words<'a> {
    fn of(event: &'a str) -> Self {
        let (mut rest, mut role, mut actor, mut request) = (event, None, None, None);
        while let Some((prefix, event)) = rest.split_once(": ") {
            match prefix.split_once(' ') {
                Some(("as", "client")) => role = Some(Role::Client),
                Some(("as", "agent")) => role = Some(Role::Agent),
                Some(("as", "operator")) => role = Some(Role::Operator),
                Some(("as", "admin")) => role = Some(Role::Admin),
                Some(("as", "viewer")) => role = Some(Role::Viewer),
                Some(("by", name)) => actor = Some(name),
                Some(("id", id)) => request = Some(id),
                _ => break,
            }
            rest = event;
        }
        Self { words: rest.split_whitespace().collect(), role, actor, request }
    }

    pub(crate) fn at(&self, position: usize) -> &'a str {
        self.words.get(position).copied().unwrap_or_else(|| panic!("too few words in {:?}", self.words))
    }

    pub(crate) fn flag(&self, word: &str) -> bool {
        self.words.contains(&word)
    }

    pub(crate) fn after(&self, word: &str) -> Option<&'a str> {
        let position = self.words.iter().position(|found| *found == word)?;
        self.words.get(position + 1).copied()
    }

    fn version(&self, position: usize) -> Version {
        version(self.at(position))
    }

    /// `[schema HASH [in TABLE,...] [adoptable]]`
    fn drift(&self) -> Drift {
        let tables = self.after("in").unwrap_or("users").split(',');
        let objects: Delta =
            tables.filter_map(|table| Some(make::delta(table, self.after("schema")?))).flatten().collect();
        let adoptable = objects.keys().filter(|_| self.flag("adoptable")).cloned().collect();
        Drift { objects, adoptable, ..Drift::default() }
    }

    /// `[needs CHANGE,...] [knows CHANGE,...] [up-to CHANGE]`
    pub(crate) fn compatibility(&self) -> Compatibility {
        let understands = self.after("knows").into_iter().flat_map(|names| names.split(','));
        Compatibility {
            needs: self.after("needs").into_iter().flat_map(|names| names.split(',')).map(str::to_owned).collect(),
            knows_up_to: self.after("up-to").map(str::to_owned),
            understands: understands.map(str::to_owned).collect(),
        }
    }

    pub(crate) fn reason(&self) -> String {
        if self.flag("no-reason") { String::new() } else { "because".to_owned() }
    }
}

/// `credential NAME ROLE [expires SECONDS]`: a token of a person or program; `token` is for joining.
fn command_of_token(words: &Words<'_>) -> (Role, Command) {
    let name = words.words.get(1).copied().unwrap_or_default().to_owned();
    let command = match words.at(0) {
        "credential" => Command::CreateToken {
            role: words.at(2).parse().expect("a role"),
            token_hash: lockstep_core::token::hash(words.after("secret").unwrap_or(&name)),
            expires_at: words.after("expires").map(|at| Timestamp(1_000 * at.parse::<u64>().expect("seconds"))),
            name,
        },
        "revoke" => Command::RevokeToken { name },
        "used" => return (Role::Agent, Command::RecordTokenUse { name }),
        _ => Command::RequireSecondPerson { required: name == "on" },
    };
    (Role::Admin, command)
}

fn version(text: &str) -> Version {
    Version(text.strip_prefix('v').and_then(|number| number.parse().ok()).expect("a version, such as v1"))
}

impl World {
    /// Runs all rows and writes the table as it comes out.
    pub(crate) fn run(&mut self, table: &str) -> String {
        let width = rows(table).map(|(event, _)| event.len()).filter(|width| *width < 60).max().unwrap_or(0);
        let mut text = String::new();
        for (event, _) in rows(table) {
            if event.starts_with('#') {
                writeln!(text, "{event}").expect("writing to a String cannot fail");
                continue;
            }
            let outcome = self.row(event);
            let _ = writeln!(text, "{event:width$} | {outcome}");
        }
        text
    }

    fn row(&mut self, event: &str) -> String {
        let words = Words::of(event);
        self.now += 1_000;
        match words.at(0) {
            "cluster" => self.cluster(words.at(1).parse().expect("how many nodes")),
            "all" => self.all(event),
            "pass" => self.pass(words.version(1)),
            "wait" => {
                self.now += 1_000 * words.at(1).parse::<u64>().expect("seconds");
                String::new()
            }
            // A clock that was ahead is set right.
            "back" => {
                self.now -= 1_000 * words.at(1).parse::<u64>().expect("seconds");
                String::new()
            }
            "format" => self.state.format().to_string(),
            "serves" => crate::fleets::serves(&self.state, &words),
            "outbox" => crate::notices::answer(&self.state, &words),
            "releases" | "check" => crate::releases::answer(&self.state, &words),
            "why" | "remedies" | "ages" | "status" | "reasons" | "audit" | "phase" | "nodes" | "running"
            | "hurried" | "settled" | "agents" => self.answer(&words),
            _ => {
                let stamped = self.stamped(&words);
                let applied = self.apply(&stamped);
                self.learn(&words, &applied);
                self.outcome(&applied)
            }
        }
    }

    /// Applies a command of the table's own making.
    pub(crate) fn apply(&mut self, stamped: &Stamped) -> Applied {
        let index = LogIndex(self.state.applied().0 + 1);
        self.commands.push((index, stamped.clone()));
        self.state.apply(index, stamped)
    }

    fn stamped(&self, words: &Words<'_>) -> Stamped {
        let (role, command) = self.command(words);
        let mut actor = make::actor(words.role.unwrap_or(role));
        if let Some(name) = words.actor {
            actor.name = name.to_owned();
        }
        Stamped {
            at: Timestamp(words.after("stamp").map_or(self.now, |stamp| stamp.parse().expect("milliseconds"))),
            actor,
            request: words.request.map(|id| RequestId(id.to_owned())),
            command,
        }
    }

    fn learn(&mut self, words: &Words<'_>, applied: &Applied) {
        for event in &applied.events {
            match event {
                Event::NodeJoined { node } => {
                    self.nodes.insert(self.state.nodes()[node].name.clone(), *node);
                }
                Event::Announced { version } => {
                    self.announcements.insert(*version, applied.index);
                }
                Event::SessionOpened { session } => {
                    self.sessions.insert(words.at(1).to_owned(), *session);
                }
                _ => {}
            }
        }
    }

    fn node(&self, name: &str) -> NodeId {
        self.nodes.get(name).copied().unwrap_or(NodeId(999))
    }

    fn session(&self, title: &str) -> SessionId {
        let by_id = title.strip_prefix('#').map(|id| SessionId(id.parse().expect("the id of a session")));
        by_id.or(self.sessions.get(title).copied()).unwrap_or(SessionId(999))
    }

    /// What a report says that a version has changed, if the row names a schema.
    fn changed(&self, words: &Words<'_>, version: Version) -> Option<Delta> {
        let mut changed = make::delta(make::table_of(&self.state, version), words.after("schema")?);
        changed.retain(|name, hash| self.state.objects().0.get(name) != hash.as_ref());
        Some(changed)
    }

    fn command(&self, words: &Words<'_>) -> (Role, Command) {
        match words.at(0) {
            "credential" | "revoke" | "used" | "secondperson" => command_of_token(words),
            "bootstrap" | "join" | "add" | "remove-agent" | "token" | "move" | "remove" | "recover"
            | "caughtup" | "drift" | "lost" | "accept-node" | "repair-clock" => self.command_of_cluster(words),
            "ready" | "notready" | "executed" | "failed" | "reverted" | "stuck" | "breach" | "observed" => {
                (Role::Agent, self.report(words, words.at(0), self.node(words.at(1)), words.version(2)))
            }
            "seen" | "quiet" | "gone" => (Role::Agent, crate::releases::report(words, self.node(words.at(1)))),
            "park" | "unpark" | "label" | "dropped" | "promoted" | "own" | "extend" => {
                crate::fleets::command(words, self.node(words.at(1)))
            }
            "batch" => {
                let rows = words.words[1..].split(|word| *word == "+");
                let reports = rows.map(|row| self.command(&Words { words: row.to_vec(), ..*words }).1);
                (Role::Agent, Command::ReportBatch { reports: reports.collect() })
            }
            "raise" => (Role::Agent, crate::format::raise(&self.state, words)),
            "release" | "connection" => (Role::Operator, crate::releases::command(words)),
            "subscribe" | "blocked" | "delivered" => (Role::Agent, crate::notices::command(&self.state, words)),
            "open" | "ack" | "close" | "heard" | "expire" | "evict" => self.command_of_session(words),
            _ => self.command_of_change(words),
        }
    }

    fn command_of_cluster(&self, words: &Words<'_>) -> (Role, Command) {
        let name = words.words.get(1).copied().unwrap_or_default();
        match words.at(0) {
            "bootstrap" => {
                let node = NodeId(words.after("id").map_or(1, |id| id.parse().expect("a node id")));
                let candidate = self.candidate(words, name);
                (
                    Role::Agent,
                    Command::Bootstrap {
                        cluster_id: "c1".to_owned(),
                        node,
                        candidate,
                        admin_token_hash: make::ADMIN.to_owned(),
                    },
                )
            }
            "join" => {
                let token_hash = words.after("token").unwrap_or(make::TOKEN).to_owned();
                let candidate = self.candidate(words, name);
                (Role::Agent, Command::JoinNode { candidate, token_hash, replace: words.flag("replace") })
            }
            "add" => {
                let candidate = self.candidate(words, name);
                let agent = self.state.agent_named(&candidate.agent).map(|agent| agent.id).unwrap_or_default();
                match words
                    .after("schema-of")
                    .map(|host| TenantSchema { host: host.to_owned(), template: "tpl".to_owned() })
                {
                    Some(schema) => (Role::Agent, Command::AddSchema { agent, candidate, schema }),
                    None => (Role::Agent, Command::AddNode { agent, candidate }),
                }
            }
            "remove-agent" => {
                let (agent, reason, force) = (name.to_owned(), words.reason(), words.flag("force"));
                (Role::Admin, Command::RemoveAgent { agent, reason, force })
            }
            "token" => {
                let seconds: u64 = words.after("for").map_or(3_600, |seconds| seconds.parse().expect("seconds"));
                let expires_at = Timestamp(self.now + 1_000 * seconds);
                (Role::Admin, Command::IssueJoinToken { token_hash: name.to_owned(), expires_at })
            }
            "move" => (
                Role::Agent,
                Command::MoveAgent {
                    agent: lockstep_core::AgentId(self.node(name).0),
                    addresses: make::addresses("new"),
                },
            ),
            "remove" => {
                let (node, reason, force) = (name.to_owned(), words.reason(), words.flag("force"));
                (Role::Admin, Command::RemoveNode { node, reason, force })
            }
            "recover" => {
                let (node, reason, admin_token_hash) = (name.to_owned(), words.reason(), "admin".to_owned());
                (Role::Admin, Command::RecoverCluster { agent: node, reason, admin_token_hash })
            }
            "drift" => (Role::Agent, Command::ReportDrift { node: self.node(name), drift: words.drift() }),
            "lost" => (
                Role::Agent,
                Command::ReportLedgerMismatch { node: self.node(name), reason: "it was restored".to_owned() },
            ),
            "accept-node" => {
                (Role::Operator, Command::AcceptNode { node: name.to_owned(), reason: words.reason() })
            }
            "repair-clock" => (Role::Admin, Command::RepairClock { reason: words.reason() }),
            _ => {
                let position = lockstep_core::Position {
                    version: words.version(2),
                    beyond: words.after("and").map(version).into_iter().collect(),
                };
                (Role::Agent, Command::ReportCaughtUp { node: self.node(name), position, drift: words.drift() })
            }
        }
    }

    fn candidate(&self, words: &Words<'_>, name: &str) -> lockstep_core::node::Candidate {
        let mut candidate = make::candidate(name);
        candidate.agent = words.after("of").unwrap_or(name).to_owned();
        candidate.version = words.after("at").map(version).unwrap_or_default();
        let entry = self.state.entry(candidate.version);
        candidate.version_hash = entry.map(|entry| entry.hash.clone()).unwrap_or_default();
        if let Some(hash) = words.after("hash") {
            candidate.version_hash = hash.to_owned();
        }
        if let Some(engine) = words.after("engine") {
            candidate.engine = engine.parse().expect("an engine");
        }
        if words.flag("replica") {
            candidate.role = lockstep_core::node::Role::Replica;
        }
        if words.flag("partial") {
            candidate.subscriber = Some(lockstep_core::node::Subscriber::Partial);
        }
        if let Some(name) = words.after("database") {
            candidate.database_id = format!("database of {name}");
        }
        if let Some(format) = words.after("format") {
            candidate.command_format = format.parse().expect("a command format");
        }
        if self.state.cluster().is_some() {
            candidate.objects = self.state.objects_at(&candidate.version.into());
        }
        candidate.objects.apply(&words.drift().objects);
        candidate
    }

    fn report(&self, words: &Words<'_>, what: &str, node: NodeId, version: Version) -> Command {
        let message = || "disk full".to_owned();
        match what {
            "ready" => {
                let preparation = Preparation::Ready;
                Command::ReportPreparation { node, version, preparation }
            }
            "notready" => {
                let preparation = match words.words.get(3) {
                    Some(kind) => make::not_ready(kind),
                    None => Preparation::NotReady { obstacles: Vec::new(), since: Timestamp(0) },
                };
                Command::ReportPreparation { node, version, preparation }
            }
            "executed" => {
                let execution = make::execution(
                    self.changed(words, version).unwrap_or_else(|| make::effect(&self.state, version)),
                );
                Command::ReportExecuted { node, version, execution }
            }
            "failed" => Command::ReportExecuteFailed { node, version, message: message() },
            "reverted" => Command::ReportReverted {
                node,
                version,
                changed: self.changed(words, version).unwrap_or_default(),
            },
            "observed" => {
                let number = |word| words.after(word).map(|number| number.parse().expect("a number"));
                let means = Kind::ALL.into_iter().filter_map(|kind| Some((kind, number(kind.name())?))).collect();
                Command::ReportObservation {
                    node,
                    version,
                    observation: Observation { means, probe_failures: number("failures").unwrap_or(0) },
                }
            }
            "stuck" => Command::ReportRevertFailed { node, version, message: message() },
            "breach" => Command::ReportBreach { node, version, breach: make::breach() },
            other => panic!("no report is called {other}"),
        }
    }

    fn command_of_session(&self, words: &Words<'_>) -> (Role, Command) {
        let session = self.session(words.at(1));
        match words.at(0) {
            "open" => {
                let (app, instance) = words.at(1).split_once('/').expect("app/instance");
                let (compatibility, release) = (words.compatibility(), words.after("of").map(str::to_owned));
                let ttl_ms = words.after("ttl").map_or(10_000, |ttl| ttl.parse().expect("milliseconds"));
                let (app, instance) = (app.to_owned(), instance.to_owned());
                let carries_on = words.flag("carries-on");
                (Role::Client, Command::OpenSession { app, instance, compatibility, ttl_ms, carries_on, release })
            }
            "ack" => {
                let never = LogIndex(if words.version(2) == Version::BASELINE { 0 } else { 999 });
                let revision = self.announcements.get(&words.version(2)).copied().unwrap_or(never);
                (Role::Client, Command::Acknowledge { session, revision })
            }
            "close" => (Role::Client, Command::CloseSession { session }),
            "heard" => (Role::Agent, Command::ResumeSession { session }),
            "expire" => {
                let counter = self.state.sessions().get(&session).map(|session| session.renew_counter);
                let seen = words.after("counter").map(|counter| counter.parse().expect("a counter"));
                let renew_counter = seen.or(counter).unwrap_or_default();
                (Role::Agent, Command::ExpireSession { session, renew_counter })
            }
            _ => {
                let (reason, force) = (words.reason(), words.flag("force"));
                (Role::Admin, Command::EvictSession { session, reason, force })
            }
        }
    }

    fn command_of_change(&self, words: &Words<'_>) -> (Role, Command) {
        let (change, reason) = (words.words.get(1).copied().unwrap_or_default().to_owned(), words.reason());
        let hold = words.after("hold").unwrap_or("operator").to_owned();
        let command = match words.at(0) {
            "submit" => {
                return (
                    Role::Operator,
                    Command::SubmitChange { spec: spec(words), defaults: Default::default() },
                );
            }
            "upgrade" => return (Role::Operator, upgrade(words)),
            "approve" => {
                let now = words.flag("now").then_some(reason);
                let step = words.after("step").map(str::to_owned);
                Command::ApproveStep { change, step, now }
            }
            "job" => Command::RecordJob { job: change, node: words.at(2).to_owned(), version: words.version(3) },
            "retry" => Command::RetryChange { change },
            "retryfrom" => Command::RetryFrom {
                change,
                node: words.at(2).to_owned(),
                statement: words.at(3).parse().expect("a number"),
            },
            "wake" => return (Role::Agent, Command::Wake {}),
            "pause" => Command::HoldChange { change, hold, reason },
            "resume" => Command::ReleaseChange { change, hold },
            "cancel" => Command::CancelChange { change, reason },
            "accept" => Command::AcceptChange { change, reason },
            "rollback" => {
                let force = words.flag("force");
                let role = if force { Role::Admin } else { Role::Operator };
                let drops_data = words.after("dropping").into_iter().map(str::to_owned).collect();
                let action = lockstep_core::step::Action::Statements {
                    statements: vec!["keep".to_owned()],
                    transactional: false,
                };
                let keeping =
                    |step: &str| (step.to_owned(), KeepingRevert { action: action.clone(), substeps: Vec::new() });
                let keeps = words.after("keeping").into_iter().map(keeping).collect();
                return (role, Command::RollbackChange { change, reason, force, drops_data, keeps });
            }
            other => panic!("no event is called {other}"),
        };
        (Role::Operator, command)
    }

    fn cluster(&mut self, size: usize) -> String {
        let mut rows = vec!["bootstrap shard-1".to_owned(), format!("token {}", make::TOKEN)];
        for number in 2..=size {
            rows.extend([format!("join shard-{number}"), format!("caughtup shard-{number} v0")]);
        }
        rows.iter().for_each(|row| assert!(self.row(row).starts_with("ok"), "{row}"));
        self.answer(&Words::of("nodes"))
    }

    /// One report of each active node; what each of them came to, if it is more than `ok`.
    fn all(&mut self, event: &str) -> String {
        let event = event.trim_prefix("all ");
        let (what, rest) = event.split_once(' ').expect("what they report");
        let counts = |status: &Status| !matches!(status, Status::CatchingUp { .. });
        let nodes = self.state.nodes().values().filter(|node| counts(&node.status));
        let names: Vec<String> = nodes.map(|node| node.name.clone()).collect();
        let outcomes: Vec<String> = names.iter().map(|name| self.row(&format!("{what} {name} {rest}"))).collect();
        outcomes.into_iter().find(|outcome| outcome != "ok").unwrap_or_else(|| "ok".to_owned())
    }

    /// Everything that it takes to settle a step that is preparing.
    fn pass(&mut self, version: Version) -> String {
        let mut outcomes =
            vec![self.all(&format!("all ready v{version}")), self.all(&format!("all executed v{version}"))];
        let titles: Vec<String> = self.state.sessions().values().map(|session| session.title()).collect();
        outcomes.extend(titles.iter().map(|title| self.row(&format!("ack {title} v{version}"))));
        outcomes.pop().unwrap_or_default()
    }

    fn outcome(&self, applied: &Applied) -> String {
        let first = match &applied.result {
            Ok(Reply::Unchanged { state, .. }) => format!("no change: {state}"),
            Ok(Reply::Reported { refusals }) => {
                format!("ok, refused {:?}", Vec::from_iter(refusals.iter().map(|(at, _)| at)))
            }
            Ok(_) => "ok".to_owned(),
            Err(refusal) => format!("no: {refusal}"),
        };
        let told = applied.events.iter().filter_map(|event| self.told(event));
        std::iter::once(first).chain(told).collect::<Vec<_>>().join("; ")
    }

    fn told(&self, event: &Event) -> Option<String> {
        let node = |id: &NodeId| {
            let known = self.nodes.iter().find(|(_, known)| *known == id);
            known.map_or_else(|| format!("#{id}"), |(name, _)| name.clone())
        };
        Some(match event {
            Event::StepMoved { version, to, .. } => format!("v{version} -> {to}"),
            Event::Announced { version } => format!("clients are told v{version}"),
            Event::NodeActivated { node: id } => format!("{} active", node(id)),
            Event::NodeQuarantined { node: id } => format!("{} quarantined", node(id)),
            Event::NodeDrifted { node: id } => format!("{} drifted", node(id)),
            Event::NodeRepaired { node: id } => format!("{} repaired", node(id)),
            Event::NodeRemoved { node: id } => format!("{} removed", node(id)),
            Event::SessionGone { .. } => "session gone".to_owned(),
            _ => return None,
        })
    }

    fn answer(&self, words: &Words<'_>) -> String {
        match words.at(0) {
            "why" => self.gate(words, |blocker| &blocker.reason),
            "remedies" => self.gate(words, |blocker| &blocker.remedy),
            "ages" => self.ages(),
            "status" => self.status(words.at(1)),
            "reasons" => self.reasons(words.at(1)),
            "phase" => {
                let phase = self.state.announced_phase(words.at(1));
                phase.map_or_else(|| "none".to_owned(), |phase| phase.name().to_owned())
            }
            "agents" => {
                let nodes = |id| lockstep_core::objects::listed(self.state.nodes_of(id).map(|node| &node.name));
                let agents = self
                    .state
                    .agents()
                    .values()
                    .map(|agent| format!("{} #{}: {}", agent.name, agent.id, nodes(agent.id)));
                agents.collect::<Vec<_>>().join("; ")
            }
            "running" => self.running(),
            "settled" => self.state.settled().to_string(),
            "hurried" => hurried_at(&self.state).to_string(),
            "audit" => self.state.audit().back().map_or_else(String::new, |record| {
                let overridden = lockstep_core::objects::listed(&record.overridden);
                format!("{}: {} [{}] overrode [{overridden}]", record.actor, record.action, record.reason)
            }),
            _ => self.nodes(),
        }
    }

    /// What the cluster waits for, or the change that is named.
    fn gate(&self, words: &Words<'_>, part: fn(&lockstep_core::blocker::Blocker) -> &str) -> String {
        let is_meant = |gate: &&Gate| words.words.get(1).is_none_or(|name| gate.change_name == *name);
        let line = |gate: &Gate| {
            let blockers: Vec<String> =
                gate.blockers.iter().map(|blocker| format!("{}: {}", blocker.name, part(blocker))).collect();
            format!("{}/{} {}: {}", gate.change_name, gate.step_name, gate.stage, blockers.join("; "))
        };
        let lines: Vec<String> = self.state.gates().iter().filter(is_meant).map(line).collect();
        if lines.is_empty() { "nothing to do".to_owned() } else { lines.join(" // ") }
    }

    fn ages(&self) -> String {
        let Some(gate) = self.state.gates().into_iter().next() else { return "nothing to do".to_owned() };
        let seconds = |since: Timestamp| Timestamp(self.now).since_ms(since) / 1_000;
        let blockers: Vec<String> =
            gate.blockers.iter().map(|blocker| format!("{} {} s", blocker.name, seconds(blocker.since))).collect();
        let blocked = if Timestamp(self.now) >= gate.blocked_at { ", BLOCKED" } else { "" };
        format!("{} {} s{blocked}: {}", gate.stage, seconds(gate.since), blockers.join("; "))
    }

    fn status(&self, name: &str) -> String {
        let Some(change) = self.state.change_named(name) else { return "unknown".to_owned() };
        let is_reverting =
            self.state.flight_of(change.id).is_some_and(|flight| matches!(flight.stage, Stage::Reverting { .. }));
        let steps: Vec<String> = change
            .steps
            .iter()
            .map(|record| {
                let status = serde_json::to_value(&record.status).expect("a status serialises");
                let version = status.get("version").map(|version| format!(" v{version}")).unwrap_or_default();
                format!("{} {}{version}", record.step.name, status["kind"].as_str().unwrap_or_default())
            })
            .collect();
        format!("{}: {}", change.status(is_reverting).name(), steps.join(", "))
    }

    /// Why steps of a change were undone.
    fn reasons(&self, name: &str) -> String {
        let records = self.state.change_named(name).into_iter().flat_map(|change| &change.steps);
        let reasons = records.filter_map(|record| match &record.status {
            StepStatus::Reverted { reason, .. } => Some(format!("{}: {reason}", record.step.name)),
            _ => None,
        });
        reasons.collect::<Vec<_>>().join("; ")
    }

    fn nodes(&self) -> String {
        let nodes = self.state.nodes().values().map(|node| {
            let status = match &node.status {
                _ if node.parking.is_some() => " (parked)",
                Status::Active if node.drift.is_some() => " (drift)",
                Status::Active => "",
                Status::CatchingUp { holds_gates: true, .. } => " (replaces)",
                Status::CatchingUp { .. } => " (catching up)",
                Status::Quarantined { .. } => " (quarantined)",
            };
            format!("{} v{}{status}", node.name, node.position)
        });
        nodes.collect::<Vec<_>>().join(", ")
    }

    /// What clients run, and how far apart the versions in use are.
    fn running(&self) -> String {
        let sessions = self.state.sessions().values().map(|session| {
            let owes = if self.state.owes_acknowledgement(session.id) { " owes" } else { "" };
            let silent = if self.state.silent_since(session.id).is_some() { " silent" } else { "" };
            format!("{} v{}{owes}{silent}", session.title(), session.acknowledged)
        });
        let sessions = sessions.collect::<Vec<_>>().join(", ");
        format!("announced v{}; spread {}; {sessions}", self.state.announced(), self.state.spread())
    }
}

/// `upgrade NAME STEP... [approved] of FILE,...`; a file is `NAME`, or `NAME=TEXT`.
fn upgrade(words: &Words<'_>) -> Command {
    let of_spec = words.words.iter().copied().take_while(|word| !["approved", "of"].contains(word)).collect();
    let files = words.after("of").into_iter().flat_map(|files| files.split(','));
    Command::SubmitUpgrade {
        plain_schemas: None,
        spec: spec(&Words { words: of_spec, ..*words }),
        files: files.map(make::upgrade_file).collect(),
        approves_preparation: words.flag("approved"),
        defaults: Default::default(),
    }
}

/// `submit NAME STEP... [engine E] [deadline SECONDS] [retention SECONDS] [holding TEXT] [on OBJECT,...] [urgent] [canary NODE [pauses]]`; with a text it is made of a
/// file; objects are `TABLE` or `TABLE.COLUMN`, which it writes, or only reads with a `~` before them.
fn spec(words: &Words<'_>) -> lockstep_core::change::Spec {
    let is_step =
        |word: &&&str| !word.chars().all(char::is_numeric) && !["engine", "deadline", "retention"].contains(*word);
    let is_engine = |word: &str| word == "postgres" || word == "sqlite";
    let text = words.after("holding");
    let tables = words.after("on");
    let is_of_file = |word: &str| {
        ["holding", "on", "urgent", "canary", "pauses", "waves"].contains(&word)
            || [text, tables, words.after("canary"), words.after("waves")].contains(&Some(word))
    };
    let steps = words.words[2..].iter().filter(is_step).filter(|word| !is_engine(word) && !is_of_file(word));
    let name = if words.at(1) == "unnamed" { "" } else { words.at(1) };
    let mut spec = make::spec(name, steps.map(|word| make::step(word)).collect());
    if let Some(engine) = words.after("engine") {
        spec.engine = engine.parse().expect("an engine");
    }
    if let Some(seconds) = words.after("deadline") {
        spec.block_deadline_ms = 1_000 * seconds.parse::<u64>().expect("seconds");
    }
    if let Some(seconds) = words.after("retention") {
        spec.retention_ms = Some(1_000 * seconds.parse::<u64>().expect("seconds"));
    }
    spec.footprint = tables.map(|objects| make::footprint(&objects.split(',').collect::<Vec<_>>()));
    spec.is_urgent = words.words.contains(&"urgent");
    spec.canary = words.after("canary").map(|node| Canary {
        node: Some(node.to_owned()),
        soak_ms: 60_000,
        pauses: words.flag("pauses"),
    });
    let waves = words.after("waves").into_iter().flat_map(|waves| waves.split(',')).map(str::to_owned);
    spec.waves = lockstep_core::wave::Wave::parse_all(&Vec::from_iter(waves)).expect("waves");
    spec.source = text.map(|text| Source::of(&format!("{name}.sql"), text.as_bytes()));
    spec
}
