//! What each command prints with `--output json`. The facts come from the types; real output shows that these are the right types.

use crate::agent::{Cluster, until};
use crate::released::{self, Facts};
use crate::shape::Shape;
use crate::source::Source;
use crate::wire_format::{Direction, shape_of};
use lockstep_client::{Client, Options, Session, SessionOptions};
use lockstep_core::session::Compatibility;
use serde_json::{Deserializer, Value};
use std::collections::BTreeSet;

const EFFECT: &[&str] = &["command::Effect"];
const ORDER: &[&str] = &["command::Effect", "command::ordered::Unchanged"];
const RECOVERED: &[&str] = &["lockstep_agent::recovery::Recovered"];
const NO_JSON: &[&str] = &[];

/// Each command, and the types that it passes to `Output::print`.
const PRINTED: &[(&str, &[&str])] = &[
    ("agent", NO_JSON),
    ("change accept", ORDER),
    ("change apply", &["command::change::apply::Accepted"]),
    ("change approve", ORDER),
    ("change baseline", NO_JSON),
    ("change cancel", ORDER),
    ("change capture", &["Vec<lockstep_capture::File>"]),
    ("change check", &["view::Checked", "lockstep_rollout::Refusal"]),
    ("change job", NO_JSON),
    ("change list", &["Vec<lockstep_client::view::ChangeSummary>"]),
    ("change pause", ORDER),
    ("change plan", &["Vec<lockstep_rollout::Plan>", "lockstep_rollout::Refusal"]),
    ("change resume", ORDER),
    ("change retry", ORDER),
    ("change rollback", ORDER),
    ("change show", &["lockstep_client::view::Change"]),
    ("change wait", NO_JSON),
    ("change watch", &["lockstep_client::view::Change"]),
    ("cluster audit", &["Vec<lockstep_client::view::AuditRecord>"]),
    ("cluster backup", &["command::cluster::backup::BackedUp"]),
    ("cluster invite", &["command::cluster::invite::Invitation"]),
    ("cluster join-token", &["command::cluster::join_token::JoinToken"]),
    ("cluster migrate", &["lockstep_first_format::Migrated"]),
    ("cluster recover", RECOVERED),
    ("cluster repair-clock", EFFECT),
    ("cluster restore", RECOVERED),
    ("cluster second-person", EFFECT),
    ("cluster status", &["view::Status"]),
    ("cluster why", &["view::Why"]),
    ("completions", NO_JSON),
    ("config print", NO_JSON),
    ("connection ignore", EFFECT),
    ("connection list", &["lockstep_client::view::ConnectionList"]),
    ("connection map", EFFECT),
    ("connection override", EFFECT),
    ("connection unmap", EFFECT),
    ("demo", NO_JSON),
    // Only the demo of the same program reads its report.
    ("demo-app", NO_JSON),
    ("init", NO_JSON),
    ("kept discard", &["lockstep_client::view::KeptList"]),
    ("kept list", &["lockstep_client::view::KeptList"]),
    ("kept restore", &["lockstep_client::view::KeptList"]),
    ("manual", NO_JSON),
    ("node accept", EFFECT),
    ("node create", &["command::node::create::Tenant"]),
    ("node label", EFFECT),
    ("node list", &["Vec<lockstep_client::view::Member>"]),
    ("node park", EFFECT),
    ("node remove", EFFECT),
    ("node repair", &["lockstep_core::node::Node", "lockstep_proto::view::Warning"]),
    ("node show", &["lockstep_client::view::Member"]),
    ("node unpark", EFFECT),
    ("release add", EFFECT),
    ("release check", &["lockstep_client::view::Start"]),
    ("release deployed", EFFECT),
    ("release finish", &["view::Finished"]),
    ("release list", &["Vec<lockstep_client::view::Release>"]),
    ("release prepare", &["view::Prepared", "lockstep_rollout::Refusal"]),
    ("release released", EFFECT),
    ("release retire", EFFECT),
    ("release rollback", &["view::RolledBack"]),
    ("session evict", EFFECT),
    ("session list", &["Vec<lockstep_client::view::Session>"]),
    ("session show", &["lockstep_client::view::Session"]),
    ("token create", &["command::token::create::Created"]),
    ("token list", &["Vec<lockstep_core::token::Token>"]),
    ("token revoke", EFFECT),
    ("top", &["view::Overview"]),
    ("version list", &["Vec<lockstep_client::view::Version>"]),
    ("version show", &["lockstep_client::view::Version"]),
];

/// Run in this order, with one table `users` and one session that blocks its renaming.
const EXAMPLES: &str = "\
release add desk 1
release deployed desk 1
release prepare desk 2 tickets.sql --no-rehearsal
release deployed desk 2
release finish desk 2
release deployed desk 1
release rollback desk 2 --reason slow
kept list
change plan rename.sql
change apply rename.sql --yes --detach
change pause rename --reason lunch
change pause rename --reason lunch
change resume rename
change list
change show rename
change watch users
change wait users
cluster status
cluster why
top --once
node list
node show shard
node create shard
node repair shard
node accept shard --reason hotfix
version list
version show 1
session list
session show SESSION
release add shop 1 --needs users
release check shop 1
release deployed shop 1
release released shop 1
release list
connection map shop 1 --user shop
connection ignore --user backup --reason reads
connection list
connection unmap --user shop
release retire shop 1 --reason old
session evict SESSION --reason stuck
change cancel rename --reason late
token create --name ci --role operator
token list
token revoke ci
cluster second-person on
cluster join-token
cluster invite other 127.0.0.2
cluster audit";

/// Run after the agent has stopped.
const OFFLINE_EXAMPLES: &str = "\
cluster backup backup --config agent.toml
cluster migrate --config agent.toml --data-dir empty --dry-run
cluster recover --config agent.toml --reason lost
change capture --engine sqlite
change check --engine sqlite --last 1";

/// With a framework of one migration.
const PROJECT: &str = r#"[project]
app = "shop"
folder = "captured"
migrate_is_safe = true
allow = ["sources_checked_elsewhere"]
migrate = ["python3", "-c", "import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])", "{database}",
    "CREATE TABLE schema_migrations (version); INSERT INTO schema_migrations (version) VALUES ('1')"]"#;

#[test]
fn interface_snapshot_of_json_output() {
    let (source, mut facts) = (Source::default(), Facts::new());
    for (command, types) in PRINTED {
        for name in *types {
            facts.extend(shape_of(&source, name, Direction::Write).facts(&format!("{command} .")));
        }
    }
    released::check("output", &facts);
}

#[test]
fn every_command_names_the_types_that_it_prints() {
    let recorded = include_str!("../../../../tests/released/interfaces/commands.txt").lines();
    let commands: BTreeSet<&str> =
        recorded.filter_map(|fact| fact.strip_circumfix("lockstep ", " is a command")).collect();
    let listed: BTreeSet<&str> = PRINTED.iter().map(|(command, _)| *command).collect();
    let differing = Vec::from_iter(commands.symmetric_difference(&listed));
    assert!(differing.is_empty(), "`PRINTED` in {} and commands.txt differ in {differing:?}", file!());
}

#[test]
fn real_output_has_the_shape_of_its_type() {
    let mut cluster = Cluster::start("");
    cluster.create_table("users");
    std::fs::write(cluster.folder().join("rename.sql"), "ALTER TABLE users RENAME COLUMN mail TO email;").unwrap();
    std::fs::write(cluster.folder().join("tickets.sql"), "CREATE TABLE tickets (id integer PRIMARY KEY);")
        .unwrap();
    let session = cluster.runtime.block_on(async {
        let options = Options::new([cluster.endpoint.clone()]).with_token(&cluster.admin_token()).unwrap();
        let client = Client::connect(options).await.unwrap();
        Session::open(&client, SessionOptions::new("shop", "web-1", Compatibility::default())).await.unwrap()
    });

    let (source, mut seen) = (Source::default(), BTreeSet::new());
    let mut check = |cluster: &Cluster, line: &str| {
        let (_, types) = PRINTED.iter().find(|(command, _)| line.starts_with(command)).unwrap();
        let shapes: Vec<(&str, Shape)> =
            types.iter().map(|name| (*name, shape_of(&source, name, Direction::Write))).collect();
        for value in Deserializer::from_str(&cluster.run(line)).into_iter::<Value>().map(Result::unwrap) {
            assert!(value.as_array().is_none_or(|list| !list.is_empty()), "an empty list shows nothing: {line}");
            let fitting = shapes.iter().find(|(_, shape)| shape.fits(&value));
            seen.insert(fitting.unwrap_or_else(|| panic!("`{line}` printed none of {types:?}: {value:#}")).0);
        }
    };
    EXAMPLES.lines().for_each(|line| check(&cluster, &line.replace("SESSION", &session.id().to_string())));
    cluster.stop();
    std::fs::create_dir(cluster.folder().join("empty")).unwrap();
    std::fs::write(cluster.folder().join("lockstep.toml"), PROJECT).unwrap();
    OFFLINE_EXAMPLES.lines().for_each(|line| check(&cluster, line));

    std::fs::write(cluster.folder().join("refused.sql"), "VACUUM;").unwrap();
    let refused = cluster.try_run("change plan refused.sql --engine sqlite");
    let refusal: Value = serde_json::from_slice(&refused.stdout).unwrap();
    assert_eq!((refused.status.code(), &refusal["code"]), (Some(2), &"unsupported_statement".into()), "{refusal}");
    assert!(shape_of(&source, "lockstep_rollout::Refusal", Direction::Write).fits(&refusal), "{refusal}");
    seen.insert("lockstep_rollout::Refusal");

    let fleet = Cluster::with_databases(&[("shard", "CREATE TABLE users (id integer)"), ("odd", "")], "");
    let warning =
        until("the database is refused", || serde_json::from_slice(&fleet.try_run("node repair odd").stdout).ok());
    assert!(shape_of(&source, "lockstep_proto::view::Warning", Direction::Write).fits(&warning), "{warning}");
    seen.insert("lockstep_proto::view::Warning");

    let unseen = Vec::from_iter(PRINTED.iter().flat_map(|(_, types)| *types).filter(|name| !seen.contains(*name)));
    assert!(unseen.is_empty(), "`EXAMPLES` in {} has none that prints {unseen:?}", file!());
}
