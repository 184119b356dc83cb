//! What a configuration may say, source by source: one case a row.

use super::{Config, Error, LogFormat};
use lockstep_core::limits::{Kind, Limits};
use lockstep_database::Patience;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::TempDir;

/// What every case has beside its own lines.
const NEEDED: &str =
    "name = \"shard-1\"\ndata_dir = \"data\"\n[database]\nengine = \"sqlite\"\ndsn = \"shard.db\"\n";

/// A configuration file in a directory of its own.
struct File {
    directory: TempDir,
}

impl File {
    fn new(text: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("agent.toml"), text).unwrap();
        Self { directory }
    }

    fn path(&self) -> PathBuf {
        self.directory.path().join("agent.toml")
    }

    fn load(&self, environment: &[(&str, &str)], flags: &[(&str, &str)]) -> Result<super::Loaded, Error> {
        load(Some(&self.path()), environment, flags)
    }
}

fn load(
    file: Option<&Path>,
    environment: &[(&str, &str)],
    flags: &[(&str, &str)],
) -> Result<super::Loaded, Error> {
    let owned = |pairs: &[(&str, &str)]| {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect::<Vec<_>>()
    };
    Config::load(file, owned(environment), owned(flags))
}

/// The error of a file, without the path of its directory.
#[track_caller]
fn check_refused(text: &str, wanted: &str) {
    let file = File::new(text);
    let error = file.load(&[], &[]).map(|loaded| loaded.config).expect_err(text).to_string();
    let shown = error.replace(&format!("{}/", file.directory.path().display()), "");
    assert_eq!(shown, wanted, "for:\n{text}");
}

/// The error of a file that has what is needed, and these lines.
#[track_caller]
fn check_refused_with(lines: &str, wanted: &str) {
    check_refused(&format!("{NEEDED}{lines}"), wanted);
}

#[test]
fn defaults_are_for_one_machine() {
    let config = File::new(NEEDED).load(&[], &[]).unwrap().config;
    assert_eq!(config.limits(), Limits::usual());
    let Config { listen, locks, log, security, advertise, .. } = config;
    assert_eq!(
        (listen.client.to_string(), listen.peer.to_string()),
        ("127.0.0.1:7400".into(), "127.0.0.1:7401".into())
    );
    assert_eq!((locks.patience(), locks.end_blockers_after), (Patience::default(), None));
    assert_eq!((log.format, log.level.as_str()), (LogFormat::Text, "info"));
    assert_eq!((security.plaintext, advertise.client), (false, None));
}

#[test]
fn flags_win_over_environment_over_file_over_default() {
    let file = File::new(&format!("{NEEDED}[raft]\nheartbeat_interval = \"120ms\"\n"));
    let heartbeat = |environment: &[(&str, &str)], flags: &[(&str, &str)]| {
        file.load(environment, flags).unwrap().config.raft.heartbeat_interval
    };
    let (variable, flag) = (("LOCKSTEP_RAFT_HEARTBEAT_INTERVAL", "60ms"), ("raft.heartbeat_interval", "70ms"));
    assert_eq!(heartbeat(&[], &[]), Duration::from_millis(120));
    assert_eq!(heartbeat(&[variable], &[]), Duration::from_millis(60));
    assert_eq!(heartbeat(&[variable], &[flag]), Duration::from_millis(70));
}

#[test]
fn everything_can_come_from_the_environment() {
    let environment = [
        ("LOCKSTEP_NAME", "n"),
        ("LOCKSTEP_DATA_DIR", "/d"),
        ("LOCKSTEP_DATABASE_ENGINE", "postgres"),
        ("LOCKSTEP_DATABASE_DSN", "host=x"),
        ("LOCKSTEP_CLUSTER_JOIN", "a:1, b:2"),
        ("LOCKSTEP_CLUSTER_JOIN_TOKEN", "c.s"),
        ("LOCKSTEP_CLUSTER_REPLACE", "true"),
        ("LOCKSTEP_RAFT_VOTERS_TARGET", "3"),
    ];
    let config = load(None, &environment, &[]).unwrap().config;
    assert_eq!(config.cluster.join, ["a:1", "b:2"]);
    assert!(config.cluster.replace && config.raft.voters_target == 3);
    assert_eq!(config.data_dir, Path::new("/d"));
}

#[test]
fn relative_paths_start_at_the_file() {
    let file = File::new(NEEDED);
    assert_eq!(file.load(&[], &[]).unwrap().config.data_dir, file.directory.path().join("data"));
    // Printed settings mean the same when another directory's file holds them.
    let flags = [("name", "a"), ("data_dir", "data"), ("database.engine", "sqlite"), ("database.dsn", "x")];
    assert!(load(None, &[], &flags).unwrap().config.data_dir.is_absolute());
}

#[tokio::test]
async fn the_file_of_the_shadow_server_is_read_again() {
    let file = File::new(NEEDED);
    let path = file.directory.path().join("shadow");
    std::fs::write(&path, "first.db\n").unwrap();
    let config = file.load(&[("LOCKSTEP_SHADOW_DSN_FILE", "shadow")], &[]).unwrap().config;
    std::fs::write(&path, "second.db\n").unwrap();
    assert_eq!(config.shadow.dsn.unwrap().current().await.unwrap(), "second.db");
}

#[test]
fn a_secret_can_stand_in_a_file_of_its_own() {
    let file = File::new(&NEEDED.replace("dsn = \"shard.db\"", "dsn_file = \"dsn\""));
    std::fs::write(file.directory.path().join("dsn"), "secret.db\n").unwrap();
    assert_eq!(file.load(&[], &[]).unwrap().config.database[0].dsn.reveal(), "secret.db");
    // The environment is the higher source, whichever of the two keys it sets.
    let config = file.load(&[("LOCKSTEP_DATABASE_DSN", "other.db")], &[]).unwrap().config;
    assert_eq!(config.database[0].dsn.reveal(), "other.db");
    std::fs::write(file.directory.path().join("dsn"), "\n").unwrap();
    let error = file.load(&[], &[]).unwrap_err().to_string();
    assert!(
        error.ends_with(
            "agent.toml:5: `database.dsn_file` names dsn; its content must be a text that is not empty"
        ),
        "{error}"
    );
    let file = File::new(NEEDED);
    std::fs::write(file.directory.path().join("dsn"), "secret.db\n").unwrap();
    let config = file.load(&[("LOCKSTEP_DATABASE_DSN_FILE", "dsn")], &[]).unwrap().config;
    assert_eq!(config.database[0].dsn.reveal(), "secret.db");
}

#[test]
fn a_command_can_print_the_data_source_name_of_each_database() {
    let tables = ["a", "b"]
        .map(|name| format!("name = '{name}'\nengine = 'sqlite'\ndsn_command = 'cat {name}.txt # hidden'"));
    let file = with_databases(&[&tables[0], &tables[1]]);
    for name in ["a", "b"] {
        std::fs::write(file.directory.path().join(format!("{name}.txt")), format!("hidden-{name}.db\n")).unwrap();
    }
    let config = file.load(&[], &[]).unwrap().config;
    assert_eq!([0, 1].map(|index| config.database[index].dsn.reveal()), ["hidden-a.db", "hidden-b.db"]);
    assert!(!format!("{config:?} {}", config.to_toml()).contains("hidden"));
}

#[test]
fn a_command_that_fails_is_named_without_its_output() {
    for (lines, wanted) in [
        ("dsn_command = 'echo hidden; echo hidden >&2; exit 3'", "failed (exit status: 3)"),
        ("dsn_command = 'true'", "printed nothing"),
        ("dsn_command = 'yes hidden'", "printed more than 65536 bytes"),
        ("dsn_command = 'echo hidden; sleep 600'\ndsn_command_timeout = '50ms'", "did not end within 50ms"),
    ] {
        let wanted = format!("agent.toml:5: `database.dsn_command` {wanted}; run it by hand to see why");
        check_refused(&NEEDED.replace("dsn = \"shard.db\"", lines), &wanted);
    }
    check_refused_with(
        "dsn_command = 'true'",
        "`database.dsn` and `database.dsn_command` are both set by the same source; keep one of them",
    );
}

#[test]
fn subscriber_settings_that_cannot_work_are_refused() {
    for (lines, wanted) in [
        ("engine = 'postgres'\nsubscription = 'shop'", "`database.subscription`"),
        ("engine = 'mysql'\nrole = 'replica'\nsubscription = 'shop'", "`database.subscription`"),
        ("engine = 'postgres'\nrole = 'replica'\npartial = true", "`database.partial`"),
    ] {
        let error = with_databases(&[&format!("dsn = 'x'\n{lines}")]).load(&[], &[]).unwrap_err().to_string();
        assert!(error.contains(wanted), "{error}");
    }
}

#[test]
fn an_unusable_data_source_name_is_named_with_its_database() {
    let first = "name = 'a'\nengine = 'postgres'\ndsn = 'host=a'";
    for (lines, wanted) in [
        ("dsn = 'host=b sslmod=require'", "no connection key `sslmod` (in `database.dsn` of `b`)"),
        ("dsn = 'host=b'\npooler_dsn = 'port=1'", "names no host (in `database.pooler_dsn` of `b`)"),
    ] {
        let second = format!("name = 'b'\nengine = 'postgres'\n{lines}");
        let config = with_databases(&[first, &second]).load(&[], &[]).unwrap().config;
        let error = config.check_data_sources().unwrap_err().to_string();
        assert!(error.ends_with(wanted), "{error}");
    }
}

#[test]
fn unknown_keys_are_refused_with_place_and_nearest() {
    check_refused_with(
        "[raft]\nheartbeat_intervall = \"1s\"\n",
        "agent.toml:7: there is no setting `raft.heartbeat_intervall`; the nearest is `raft.heartbeat_interval`",
    );
    check_refused("nam = \"x\"", "agent.toml:1: there is no setting `nam`; the nearest is `name`");
    check_refused_with(
        "[databases]\nengine = \"x\"\n",
        "agent.toml:6: there is no setting `databases`; the nearest is `database.dsn`",
    );
    let error = load(None, &[], &[("listen.clint", "x")]).unwrap_err().to_string();
    assert_eq!(error, "command line: there is no setting `listen.clint`; the nearest is `listen.client`");
}

#[test]
fn a_variable_that_is_nearly_a_setting_is_pointed_out() {
    let loaded = File::new(NEEDED).load(&[("LOCKSTEP_DATADIR", "/x"), ("LOCKSTEP_OUTPUT", "json")], &[]).unwrap();
    assert_eq!(
        loaded.warnings,
        [
            "environment variable LOCKSTEP_DATADIR is ignored: the agent has no such setting; did you mean LOCKSTEP_DATA_DIR?"
        ]
    );
}

#[test]
fn wrong_values_are_refused_with_key_and_place() {
    let rows = [
        ("role = 5\n", "agent.toml:6: `database.role` is \"5\"; it must be primary or replica"),
        ("role = \"leader\"\n", "agent.toml:6: `database.role` is \"leader\"; it must be primary or replica"),
        (
            "[raft]\nheartbeat_interval = 500\n",
            "agent.toml:7: `raft.heartbeat_interval` is \"500\"; it must be a duration with its unit, e.g. \"500ms\" or \"10s\"",
        ),
        (
            "[raft]\nvoters_target = 4\n",
            "agent.toml:7: `raft.voters_target` is \"4\"; it must be odd: one voter more tolerates no more failures",
        ),
        (
            "[raft]\nelection_timeout_min = \"200ms\"\n",
            "agent.toml:7: `raft.election_timeout_min` is \"200ms\"; it must be at least three heartbeat intervals: one lost heartbeat would \
             unseat the leader",
        ),
        (
            "[listen]\nclient = \"localhost\"\n",
            "agent.toml:7: `listen.client` is \"localhost\"; it must be an IP address with a port, e.g. \"127.0.0.1:7400\"",
        ),
        ("[advertise]\npeer = \"db-1\"\n", "agent.toml:7: `advertise.peer` is \"db-1\"; it must be host:port"),
        (
            "[cluster]\nbootstrap = \"yes\"\n",
            "agent.toml:7: `cluster.bootstrap` is \"yes\"; it must be true or false",
        ),
        (
            "[cluster]\njoin = [\"a:1\", \"b\"]\n",
            "agent.toml:7: `cluster.join` is \"a:1,b\"; it must be host:port",
        ),
        ("[log.level]\nall = \"info\"\n", "agent.toml:6: `log.level` must be a value, not a table"),
        (
            "[locks]\nlock_timeout = \"0s\"\n",
            "agent.toml:7: `locks.lock_timeout` is \"0s\"; it must be at least 1ms",
        ),
        (
            "[locks]\nbatch_target = \"0s\"\n",
            "agent.toml:7: `locks.batch_target` is \"0s\"; it must be at least 1ms",
        ),
        (
            "[locks]\nbatch_target_crowded = \"0s\"\n",
            "agent.toml:7: `locks.batch_target_crowded` is \"0s\"; it must be at least 1ms",
        ),
        (
            "[locks]\nbackfill_sessions_max = 0\n",
            "agent.toml:7: `locks.backfill_sessions_max` is \"0\"; it must be at least 1",
        ),
        (
            "[webhook]\nurl = \"hooks.example/T0KEN\"\n",
            "agent.toml:7: `webhook.url` must be a URL that begins with https:// or http:// and has no user name",
        ),
        (
            "[webhook]\nsecret = \"whsec_c2hvcnQ=\"\n",
            "agent.toml:7: `webhook.secret` must be \"whsec_\" and at least 24 random bytes in base64",
        ),
        (
            "[webhook]\nevents = [\"settled\", \"done\"]\n",
            "agent.toml:7: `webhook.events` is \"settled,done\"; it must be \"all\", or some of needs_approval, blocked, applied, \
             settled, reverted, cancelled, rolled_back, accepted, quarantined, parked",
        ),
        (
            "[webhook]\ntemplate = '{\"text\": \"{{sumary}}\"}'\n",
            "agent.toml:7: `webhook.template` must be JSON with no other placeholders than {{id}}, {{event}}, {{time}}, {{label}}, \
             {{change}}, {{summary}}, {{details}}",
        ),
        (
            "[traces]\nheaders = \"T0KEN\"\n",
            "agent.toml:7: `traces.headers` must be pairs of NAME=VALUE, separated by commas",
        ),
        ("[log]\nformat = \"xml\"\n", "agent.toml:7: `log.format` is \"xml\"; it must be text or json"),
    ];
    for (lines, wanted) in rows {
        check_refused_with(lines, wanted);
    }
    check_refused(
        &NEEDED.replace("\"sqlite\"", "\"oracle\""),
        "agent.toml:4: `database.engine` is \"oracle\"; it must be sqlite, postgres, mariadb or mysql",
    );
    check_refused(
        &NEEDED.replace("shard-1", "shard 1"),
        "agent.toml:1: `name` is \"shard 1\"; it must be 1 to 63 letters, digits, `_`, `-` or `.`",
    );
}

#[test]
fn what_is_said_of_locks_is_what_a_step_is_given() {
    let lines = "[locks]\nlock_timeout = \"1ms\"\nbatch_target = \"2ms\"\nbatch_target_crowded = \"3ms\"\n\
                 queue_wait_max = \"4ms\"\nend_blockers_after = \"5ms\"\nqueue_sessions_max = 6\nbackfill_sessions_max = 7\n";
    let locks = File::new(&format!("{NEEDED}{lines}")).load(&[], &[]).unwrap().config.locks;
    let wanted = Patience {
        lock_timeout: Duration::from_millis(1),
        batch_target: Duration::from_millis(2),
        batch_target_crowded: Duration::from_millis(3),
        queue_wait_max: Duration::from_millis(4),
        end_blockers_after: Some(Duration::from_millis(5)),
        queue_sessions_max: 6,
        backfill_sessions_max: 7,
        ..Patience::default()
    };
    assert_eq!(locks.patience(), wanted);
}

#[test]
fn limits_have_units_and_can_be_switched_off() {
    let lines = "[throttle]\nreplication_lag = \"10s\"\nsessions_running = 50\nfree_disk = \"off\"\n[thresholds]\n\
                 probe_p99 = \"200ms\"\nsustained = \"3s\"\n[probe]\nsql = \"SELECT 1\"\n";
    let config = File::new(&format!("{NEEDED}{lines}")).load(&[], &[]).unwrap().config;
    let Limits { throttle, thresholds } = config.limits();
    assert_eq!(throttle[&Kind::ReplicationLag], Some(10_000_000));
    assert_eq!(throttle[&Kind::SessionsRunning], Some(50));
    assert_eq!(throttle[&Kind::FreeDisk], None);
    assert_eq!(thresholds[&Kind::ProbeP99], Some(200_000));
    assert_eq!(config.thresholds.sustained, Duration::from_secs(3));
    check_refused_with(
        "[throttle]\nreplication_lag = 10\n",
        "agent.toml:7: `throttle.replication_lag` is \"10\"; it must be a value such as 500ms or 5s, or \"off\"",
    );
    check_refused_with(
        "[probe]\nsql = \"SELECT 1\"\ninterval = \"0s\"\n",
        "agent.toml:8: `probe.interval` is \"0s\"; it must be at least 1ms",
    );
}

#[test]
fn what_contradicts_itself_is_refused() {
    let rows = [
        (
            "[cluster]\nbootstrap = true\njoin = [\"a:1\"]\n",
            "`cluster.bootstrap` and `cluster.join` are both set; the first agent of a new cluster bootstraps, all others join",
        ),
        (
            "[cluster]\njoin = [\"a:1\"]\n",
            "`cluster.join` is set without `cluster.join_token`; get one with `lockstep cluster join-token` at a member",
        ),
        (
            "[cluster]\nreplace = true\n",
            "`cluster.replace` is set without `cluster.join`; an agent replaces a lost node by joining in its place",
        ),
        (
            "[listen]\nclient = \"0.0.0.0:7400\"\n",
            "`listen.client` is 0.0.0.0:7400, which is all interfaces; set `advertise.client` to the host name or address, \
             with port, by which others reach this agent",
        ),
        (
            "[listen]\nclient = \"127.0.0.1:1\"\npeer = \"127.0.0.1:1\"\n",
            "`listen.client` and `listen.peer` are both 127.0.0.1:1; clients and agents need a port each",
        ),
        (
            "dsn_file = \"x\"\n",
            "`database.dsn` and `database.dsn_file` are both set by the same source; keep one of them",
        ),
    ];
    for (lines, wanted) in rows {
        check_refused_with(lines, wanted);
    }
}

#[test]
fn no_message_repeats_a_secret_under_the_wrong_key() {
    const DSN: &str = "postgres://agent:hidden@db/shop";
    let keys = [
        "name",
        "data_dir",
        "database.engine",
        "database.dsn",
        "database.dsn_file",
        "cluster.join_token_file",
        "log.level",
        "listen.client",
        "locks.batch_target",
    ];
    for key in keys {
        let needed = [("name", "a"), ("data_dir", "data"), ("database.engine", "sqlite"), ("database.dsn", "x")];
        let of_other = |given: &&(&str, &str)| !key.starts_with(given.0);
        let flags: Vec<_> = needed.iter().filter(of_other).copied().chain([(key, DSN)]).collect();
        if let Err(error) = load(None, &[], &flags) {
            assert!(!error.to_string().contains("hidden"), "{error}");
        }
    }
    let file = File::new(&NEEDED.replace("dsn = \"shard.db\"", &format!("dsn_file = \"{DSN}\"")));
    let error = file.load(&[], &[]).unwrap_err().to_string();
    assert!(error.contains("agent.toml:5: `database.dsn_file` names a file that cannot be read"), "{error}");
    assert!(error.ends_with("the secret itself goes into `database.dsn`") && !error.contains("hidden"), "{error}");
}

#[test]
fn what_is_missing_is_named() {
    check_refused("", "`name` is not set; set it in the configuration file, with --name or with LOCKSTEP_NAME");
    check_refused("name = \"\"", "agent.toml:1: `name` is \"\"; it must be a text that is not empty");
    let error = load(Some(Path::new("/nowhere/agent.toml")), &[], &[]).unwrap_err().to_string();
    assert!(error.starts_with("cannot read the configuration /nowhere/agent.toml: "), "{error}");
    check_refused(
        "name = ",
        "agent.toml:1: string values must be quoted, expected literal string; the configuration is TOML",
    );
}

#[test]
fn what_is_printed_can_be_loaded_and_shows_no_secret() {
    let lines = "[cluster]\njoin = [\"a:1\"]\njoin_token = \"c.hidden\"\n";
    let config = File::new(&format!("{NEEDED}{lines}")).load(&[], &[]).unwrap().config;
    let printed = config.to_toml();
    for secret in ["hidden", "shard.db"] {
        assert!(!printed.contains(secret) && !format!("{config:?}").contains(secret), "{secret} in {printed}");
    }
    let flags = [("database.dsn", "shard.db"), ("cluster.join_token", "c.hidden")];
    assert_eq!(File::new(&printed).load(&[], &flags).unwrap().config, config);
}

/// A file with one `[[database]]` for each text.
fn with_databases(tables: &[&str]) -> File {
    let tables = tables.iter().map(|lines| format!("[[database]]\n{lines}\n")).collect::<Vec<_>>().concat();
    File::new(&format!("name = 'agent'\ndata_dir = 'data'\n{tables}"))
}

const TENANT: &str = "name = 'a'\nengine = 'sqlite'\ndsn = 'a.db'";

#[test]
fn each_database_is_a_node_of_its_own_name() {
    let config = with_databases(&[TENANT, &TENANT.replace("'a", "'b")]).load(&[], &[]).unwrap().config;
    assert_eq!(config.database.iter().map(|database| config.node_name(database)).collect::<Vec<_>>(), ["a", "b"]);
}

#[test]
fn several_databases_need_distinct_names_and_one_engine() {
    for (second, wanted) in [
        (TENANT, "unique"),
        ("engine = 'sqlite'\ndsn = 'b.db'", "`database.name` is not set in `[[database]]` number 2"),
        ("name = 'b'\nengine = 'sqlite'", "`database.dsn` is not set in `[[database]]` number 2"),
        ("name = 'b'\nengine = 'postgres'\ndsn = 'host=b'", "the same for all databases"),
    ] {
        let error = with_databases(&[TENANT, second]).load(&[], &[]).map(drop).unwrap_err().to_string();
        assert!(error.contains(wanted), "{error}");
    }
}

#[test]
fn the_environment_cannot_set_a_key_of_several_databases() {
    let error = with_databases(&[TENANT]).load(&[("LOCKSTEP_DATABASE_DSN", "b.db")], &[]).map(drop).unwrap_err();
    assert!(error.to_string().contains("in each `[[database]]`"), "{error}");
}
