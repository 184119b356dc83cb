//! The table of settings. An entry gives a setting its type, default, check and documentation; key, flag and environment variable
//! follow from its name. `--help`, `lockstep config print` and `docs/reference/settings.md` are made from this table.
//!
//! To add a setting, add an entry and run `cargo xtask fix`. An entry without a default must be set, unless its type is an `Option`.
//! Functions after `where` are in `check.rs`, types in `value.rs` and `receiver.rs`.

use super::check;
use super::section::settings;
use super::value::{Limit, LogFormat, WebhookFormat};
use super::{Databases, Error, Events, Headers, Secret, SigningKey, Template, Url};
use lockstep_core::Engine;
use lockstep_core::node::Role;
use lockstep_database::DataSource;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

settings! {
    /// The agent itself. In the file, these keys come before the first table.
    struct Config in "" {
        /// Name of the agent, unique in the cluster and never changed. 1 to 63 letters, digits, `-`, `_` or `.`.
        name: String where check::name,
        /// Directory for the agent's identity and its part of the Raft log. One agent per directory; created if missing.
        data_dir: PathBuf,
        /// Time limit for an orderly shutdown.
        shutdown_timeout: Duration = "10s",
        /// On how many of its databases the agent executes the same step at once. Tenants count for each server separately.
        parallel_databases_max: u32 = "8" where check::at_least_1,
    }
    sections {
        listen: Listen,
        advertise: Advertise,
        database: Databases,
        cluster: Cluster,
        change: ChangeSettings,
        clients: Clients,
        drift: Drift,
        parking: Parking,
        rehearsal: Rehearsal,
        shadow: Shadow,
        raft: Raft,
        locks: Locks,
        copy: TableCopy,
        throttle: Throttle,
        thresholds: Thresholds,
        probe: Probe,
        webhook: Webhook,
        traces: Traces,
        security: Security,
        log: Log,
    }
}

settings! {
    /// Where the agent accepts connections. Connections are encrypted, except those of clients on the same machine. Port 0 is any free
    /// port.
    struct Listen in "listen." {
        /// Address for clients: people, pipelines and applications.
        client: SocketAddr = "127.0.0.1:7400",
        /// Address for other agents.
        peer: SocketAddr = "127.0.0.1:7401",
        /// Address for metrics, health checks and the dashboard, over HTTP.
        management: SocketAddr = "127.0.0.1:7402",
    }
}

settings! {
    /// How others reach this agent. Required when it listens on all interfaces; otherwise the default is the address it listens on.
    /// Prefer host names: a changed address takes effect only while a majority of the other agents is online, one agent at a time.
    struct Advertise in "advertise." {
        /// Address by which clients reach this agent.
        client: Option<String> where check::host_and_port,
        /// Address by which other agents reach this agent.
        peer: Option<String> where check::host_and_port,
    }
}

settings! {
    /// The database that the agent looks after. For several, write one `[[database]]` each in the file; see [tenants.md](../fleets/tenants.md).
    struct Database in "database." {
        /// Name of its node, unique in the cluster and never changed. Default for a single database: the agent's name.
        name: Option<String> where check::optional_name,
        /// Database engine, the same on all nodes of a cluster.
        engine: Engine,
        /// Data source name of this node's database; see [connections.md](../operate/connections.md). It never leaves this agent.
        dsn: DataSource,
        /// Time limit of `dsn_command`, `pooler_dsn_command` and `shadow.dsn_command`.
        dsn_command_timeout: Duration = "10s" where check::at_least_1ms,
        /// `replica` for a database that receives its writes by replication.
        role: Role = "primary",
        /// For a replica that is a logical subscriber of PostgreSQL, the name of its subscription; see [subscribers.md](../fleets/subscribers.md).
        subscription: Option<String>,
        /// The subscriber lacks some of its publisher's tables, columns or rows. Its schema is not compared, and it cannot take over.
        partial: bool = "false",
        /// Data source name of the console of a PgBouncer in front of this database, to see its idle clients; see [pgbouncer.md](../operate/pgbouncer.md).
        pooler_dsn: Option<DataSource>,
        /// Also look after the databases on its server whose names fit this pattern, e.g. `tenant_*`, with the same login; see [tenants.md](../fleets/tenants.md).
        tenants: Option<String> where check::pattern,
        /// A query in this database that returns the names of the tenants' databases. With `tenants`, a name must fit both.
        tenants_query: Option<String>,
        /// The database on its server that `lockstep node create` copies. It is a tenant itself, so it gets every change.
        tenant_template: Option<String> where check::optional_name,
        /// On PostgreSQL: the tenants are schemas of this database, and this one is their template; see [schemas.md](../fleets/schemas.md).
        template_schema: Option<String> where check::template_schema,
        /// With `template_schema`: the schemas that all tenants share.
        shared_schemas: Vec<String> = "public",
    }
}

settings! {
    /// How the agent becomes a member of a cluster. Only an agent with an empty data directory bootstraps or joins.
    struct Cluster in "cluster." {
        /// Create a new cluster. Set this on its very first agent only.
        bootstrap: bool = "false",
        /// Peer addresses of some members to join.
        join: Vec<String> = "" where check::host_and_port,
        /// Join token, as printed by `lockstep cluster join-token`.
        join_token: Option<Secret>,
        /// Replace the agent with the same name, whose data directory is lost for good.
        replace: bool = "false",
        /// Refuse to start if the data directory belongs to another cluster than this.
        id: Option<String>,
        /// Refuse to start if the data directory belongs to another node than this, or is empty.
        node_id: Option<u64>,
    }
}

settings! {
    /// Defaults for changes. Use the same values on all agents: the agent that accepts a change applies its own.
    struct ChangeSettings in "change." {
        /// How long a change keeps the old column or table after all clients have left it.
        retention: Duration = "24h",
        /// How many backfills, index builds and validations of large tables run at once. Short steps do not wait for them.
        heavy_steps_max: u32 = "1" where check::at_least_1,
        /// Run each step on one node first, and compare that node with the others for this long, e.g. `1m`. Default: no canary.
        canary_soak: Option<Duration>,
        /// Which node that is. Default: the first primary by name.
        canary_node: Option<String>,
        /// Pause the change if the canary does worse than the others, instead of reverting the step.
        canary_pauses: bool = "false",
    }
}

settings! {
    /// How the agent watches who uses its databases; see [releases.md](../ship/releases.md). Use the same values on all agents. Not used with SQLite.
    struct Clients in "clients." {
        /// Watch connections and statement statistics. Without that, steps wait only for sessions, and for releases that a pipeline has marked.
        watch: bool = "true",
        /// Interval between two looks, also for new and dropped tenants.
        interval: Duration = "5s" where check::at_least_1ms,
        /// How long a client or a statement must not have been seen before it counts as gone. Longer than the pauses of your batch jobs.
        gone_after: Duration = "15m",
    }
}

settings! {
    /// What the databases need not have in common. Use the same values on all agents.
    struct Drift in "drift." {
        /// Tables and other objects to ignore, e.g. `public.events_p*`, and indexes and triggers of a table, e.g. `public.users.try_*`. If the databases
        /// have some of these when you change this, run `lockstep node accept` afterwards.
        ignore: Vec<String> = "",
        /// Tables and other objects that are adopted without `lockstep node accept` once they were changed on all nodes alike, e.g. `public.reports_*`.
        adopt: Vec<String> = "",
    }
}

settings! {
    /// Letting changes go on without unreachable nodes; see [waves.md](../fleets/waves.md#park-a-node). Use the same values on all agents: the leader parks.
    struct Parking in "parking." {
        /// Park a node that has been unreachable for this long, e.g. `5m`, until it has caught up. Default: never.
        after: Option<Duration>,
        /// Park no more nodes if a larger share of all would be parked, in percent.
        percent_max: u32 = "5" where check::percent,
    }
}

settings! {
    /// Trying a change on an empty copy of the schema; see [rehearsal.md](../ship/rehearsal.md).
    struct Rehearsal in "rehearsal." {
        /// Refuse every change that has not passed a rehearsal on this agent.
        required: bool = "false",
    }
}

settings! {
    /// Where changes are rehearsed; see [rehearsal.md](../ship/rehearsal.md#where-it-runs). Not used with SQLite.
    struct Shadow in "shadow." {
        /// Data source name of a server that is for rehearsals only, as its superuser. Default: the agent starts one for each rehearsal, which
        /// takes the server's programs on the agent's machine.
        dsn: Option<DataSource>,
    }
}

settings! {
    /// Raft, by which the agents agree. Use the same values on all agents.
    struct Raft in "raft." {
        /// Number of voters; all other agents are learners.
        voters_target: usize = "5" where check::odd,
        /// Interval between two heartbeats of the leader.
        heartbeat_interval: Duration = "100ms" where check::at_least_1ms,
        /// Minimum election timeout, at least three heartbeat intervals.
        election_timeout_min: Duration = "400ms",
        /// Maximum election timeout.
        election_timeout_max: Duration = "800ms",
        /// A learner replaces a voter that has been silent for this long.
        dead_voter_after: Duration = "60s",
        /// Number of log entries between two snapshots; more if the last snapshot was large, fewer if the entries are.
        snapshot_every_entries: u64 = "50000",
        /// How long a request waits for a majority. Keep it below the timeouts of clients, so that they learn the reason.
        request_timeout: Duration = "4s",
        /// How long a new agent tries to join.
        join_timeout: Duration = "60s",
    }
}

settings! {
    /// How long a step may wait for locks and block others; see [locks.md](../operate/locks.md).
    struct Locks in "locks." {
        /// Lock timeout of a statement.
        lock_timeout: Duration = "100ms" where check::at_least_1ms,
        /// Cancel and retry a statement once another session has waited behind it for this long.
        queue_wait_max: Duration = "75ms",
        /// Cancel and retry a statement once more sessions than this wait behind it.
        queue_sessions_max: u32 = "20",
        /// End sessions that block a step and whose transaction is older than this. Default: never.
        end_blockers_after: Option<Duration>,
        /// Target duration of one batch of a backfill, which locks its rows for as long.
        batch_target: Duration = "50ms" where check::at_least_1ms,
        /// Target duration of one batch while others need the server's cores; longer where much of it would go into commits.
        batch_target_crowded: Duration = "3ms" where check::at_least_1ms,
        /// Maximum number of sessions that work on one backfill. They are added while each makes it faster.
        backfill_sessions_max: u32 = "4" where check::at_least_1,
        /// On Galera and Group Replication, run steps that stop all commits while they build an index or rebuild a large table.
        allow_cluster_stall: bool = "false",
    }
}

settings! {
    /// How plans for MariaDB and MySQL copy tables; see [Table copies](../engines/mariadb.md#table-copies).
    struct TableCopy in "copy." {
        /// Follow the binary log where the server and the table allow it, instead of using triggers.
        by_log: bool = "false",
        /// With `by_log`: copy a table for every index build and rebuild, also if it is small or has no replicas.
        always: bool = "false",
    }
}

settings! {
    /// Work on a node pauses while a reading is beyond its limit; see [throttle.md](../operate/throttle.md). `off` disables a limit. Use the same
    /// values on all agents; a change can override them.
    struct Throttle in "throttle." {
        /// Maximum replication lag.
        replication_lag: Limit = "5s",
        /// Maximum number of sessions that run a statement.
        sessions_running: Limit = "100",
        /// Maximum number of sessions that wait for a lock.
        lock_waiters: Limit = "20",
        /// Maximum load average per core, e.g. `150%`.
        load: Limit = "off",
        /// Minimum free disk space.
        free_disk: Limit = "1GiB",
        /// Maximum 99th percentile of the probe's duration.
        probe_p99: Limit = "100ms",
        /// Standbys of PostgreSQL whose lag does not count, such as delayed ones: application names, addresses or replication slots. `*` stands for any text.
        ignore_standbys: Vec<String> = "",
    }
}

settings! {
    /// A step is reverted on every node when a reading stays beyond its threshold; see [throttle.md](../operate/throttle.md). `off` disables a
    /// threshold. Use the same values on all agents; a change can override them.
    struct Thresholds in "thresholds." {
        /// Maximum replication lag.
        replication_lag: Limit = "off",
        /// Maximum number of sessions that run a statement.
        sessions_running: Limit = "off",
        /// Maximum number of sessions that wait for a lock.
        lock_waiters: Limit = "off",
        /// Maximum load average per core, e.g. `150%`.
        load: Limit = "off",
        /// Minimum free disk space.
        free_disk: Limit = "off",
        /// Maximum 99th percentile of the probe's duration.
        probe_p99: Limit = "off",
        /// Maximum execution time of a step on a node, without pauses.
        execute_duration: Limit = "off",
        /// Maximum cost of a backfill: rows read, as a percentage of the engine's estimate.
        cost: Limit = "off",
        /// Maximum number of failures that the sessions of one application report within 10 s.
        client_failures: Limit = "off",
        /// How long a reading must stay beyond its threshold, and for at least three readings.
        sustained: Duration = "1s",
    }
}

settings! {
    /// A query of your own that shows how applications fare; see [throttle.md](../operate/throttle.md).
    struct Probe in "probe." {
        /// Query to run repeatedly while a step is in flight, e.g. `SELECT 1 FROM orders WHERE id = 1`.
        sql: Option<String>,
        /// Interval between two runs.
        interval: Duration = "100ms" where check::at_least_1ms,
        /// Time limit of a run. A run that is ended counts as having taken this long.
        time_limit: Duration = "1s" where check::at_least_1ms,
    }
}

settings! {
    /// Notifications of changes; see [notifications.md](../operate/notifications.md). Use the same values on all agents: the leader sends.
    struct Webhook in "webhook." {
        /// URL to which each event is posted. It never leaves this agent. Default: no notifications.
        url: Option<Url>,
        /// `json` for programs, or the chat that the URL belongs to.
        format: WebhookFormat = "json",
        /// A body of your own instead of `format`: JSON with placeholders such as `{{summary}}` in its strings.
        template: Option<Template>,
        /// `all`, or some of `needs_approval`, `blocked`, `applied`, `settled`, `reverted`, `cancelled`, `rolled_back`, `accepted`, `quarantined` and `parked`.
        events: Events = "all",
        /// Name of this cluster in messages, e.g. `production`.
        label: Option<String> where check::optional_name,
        /// Key with which requests are signed: `whsec_` and at least 24 random bytes in base64.
        secret: Option<SigningKey>,
        /// More headers, e.g. `Authorization=Bearer abc,X-Team=shop`.
        headers: Option<Headers>,
        /// Time limit of one attempt.
        timeout: Duration = "10s" where check::at_least_1ms,
    }
}

settings! {
    /// An OpenTelemetry trace of each change; see [notifications.md](../operate/notifications.md#traces). Use the same values on all agents: the leader sends.
    struct Traces in "traces." {
        /// URL of a collector's OTLP/HTTP endpoint for traces, e.g. `http://collector:4318/v1/traces`. Default: no traces.
        url: Option<Url>,
        /// The `service.name` of the spans.
        service_name: String = "lockstep",
        /// More headers, e.g. `Authorization=Bearer abc`.
        headers: Option<Headers>,
        /// Time limit of one attempt.
        timeout: Duration = "10s" where check::at_least_1ms,
    }
}

settings! {
    /// Who may do what.
    struct Security in "security." {
        /// Accept unencrypted connections from clients on other machines. Tokens and data can then be read on the network.
        plaintext: bool = "false",
        /// PEM file with the certificate and the private key of an authority of your own, for a new or restored cluster. By default, the
        /// cluster makes one. The agent keeps a copy: remove the file once the cluster runs.
        authority_file: Option<PathBuf>,
    }
}

settings! {
    /// The agent's log, written to stderr.
    struct Log in "log." {
        /// `text` for people, `json` for machines.
        format: LogFormat = "text",
        /// `error`, `warn`, `info`, `debug`, `trace`, or directives such as `info,lockstep_consensus=debug`.
        level: String = "info" where check::log_level,
    }
}
