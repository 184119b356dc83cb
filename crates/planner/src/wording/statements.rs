//! Statements that are always refused, by their first words.

use crate::wording::{Refused, refusal};

/// First words of statements, why they are refused, and what to do instead.
pub(super) type Entry = (&'static [&'static str], &'static str, &'static str);

const BY_HAND: &str = "run it by hand on every node";
const BY_HAND_WHEN_IDLE: &str = "run it by hand on every node, while no change is under way";
const OF_SERVER: &str = "it is server administration, not a schema change";
const REWRITES: &str = "it blocks reads and writes while it rewrites the whole table";
const MAINTENANCE: &str = "it is server maintenance, not a schema change";
const TRUNCATE: Entry = (
    &["TRUNCATE"],
    "it deletes all rows at once, and cannot be reverted",
    "use DELETE with `-- lockstep: irreversible`, which runs in batches; \
     a table that the same file creates may be truncated",
);

/// The refusal for a statement; `begins` tells whether it begins with some words. The longest match counts.
pub(crate) fn refusal(table: &[Entry], begins: impl Fn(&str) -> bool) -> Option<Refused> {
    let all =
        table.iter().flat_map(|(heads, reason, remedy)| heads.iter().map(move |head| (head, reason, remedy)));
    let (head, reason, remedy) = all.filter(|(head, ..)| begins(head)).max_by_key(|(head, ..)| head.len())?;
    Some(refusal!(UnsupportedStatement { head, reason, remedy }))
}

/// MariaDB and MySQL: CREATE, ALTER or DROP of what belongs to the server. `is_next` tells whether a word follows the verb.
pub(crate) fn of_server(verb: &str, is_next: impl Fn(&str) -> bool) -> Option<Refused> {
    let kinds = ["DATABASE", "SCHEMA", "USER", "ROLE", "TABLESPACE", "SERVER", "LOGFILE"];
    let kind = kinds.into_iter().find(|kind| is_next(kind))?;
    Some(refusal!(UnsupportedStatement { head: format!("{verb} {kind}"), reason: OF_SERVER, remedy: BY_HAND }))
}

pub(crate) const POSTGRES: &[Entry] = &[
    (&["VACUUM FULL"], REWRITES, "use plain VACUUM by hand, or a tool that repacks online"),
    (&["VACUUM"], MAINTENANCE, "leave it to autovacuum, or run it by hand"),
    (&["CLUSTER"], REWRITES, "remove it, or use a tool that repacks online"),
    (
        &["REPACK"],
        "it rewrites the table under a lock, and with CONCURRENTLY older transactions can see the table as empty",
        "remove it, and run it by hand at a quiet time",
    ),
    TRUNCATE,
    (
        &["SELECT"],
        "a query changes nothing, and the effects of its functions are not known",
        "remove it, or accept it with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    ),
    (
        &["WITH"],
        "Lockstep cannot tell what the functions and subqueries of this statement change",
        "write one INSERT, UPDATE or DELETE, or accept it with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    ),
    (
        &["DO"],
        "the planner reads only dollar-quoted PL/pgSQL",
        "write the statements themselves, or accept it with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    ),
    (&["COPY"], "it reads a file on the server", "load rows from a client"),
    (&["CREATE DATABASE", "DROP DATABASE", "ALTER DATABASE", "CREATE TABLESPACE"], OF_SERVER, BY_HAND),
    (&["CREATE ROLE", "CREATE USER", "ALTER ROLE", "DROP ROLE", "REASSIGN OWNED"], OF_SERVER, BY_HAND),
    (&["ALTER SYSTEM", "DROP EVENT TRIGGER"], OF_SERVER, BY_HAND),
    (&["CREATE EVENT TRIGGER"], "it would run within every later step, and could stop it", BY_HAND_WHEN_IDLE),
    (
        &["CREATE SUBSCRIPTION", "CREATE SERVER"],
        "it contains the address of another server, which differs between nodes",
        BY_HAND,
    ),
    (
        &["ALTER EXTENSION"],
        "the available versions differ between servers, and a rollback cannot restore the old version",
        BY_HAND_WHEN_IDLE,
    ),
    (
        &["ALTER SUBSCRIPTION", "DROP SUBSCRIPTION", "ALTER SERVER", "DROP SERVER", "DROP USER MAPPING"],
        "each node has its own such object",
        BY_HAND,
    ),
    (
        &["CREATE USER MAPPING", "ALTER USER MAPPING"],
        "it contains a password, which would be stored in the cluster's log",
        BY_HAND,
    ),
    (
        &["CREATE FOREIGN DATA WRAPPER", "ALTER FOREIGN DATA WRAPPER", "DROP FOREIGN DATA WRAPPER"],
        "access to other servers is configured on each node",
        BY_HAND,
    ),
    (
        &["IMPORT FOREIGN SCHEMA"],
        "the tables that it creates depend on another server",
        "write CREATE FOREIGN TABLE for each table",
    ),
    (
        &["ALTER FOREIGN TABLE"],
        "its rows are on another server, where no step can backfill or validate them",
        "drop it and create it again, or accept the statement with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    ),
    (&["DROP OWNED"], "it drops objects without naming them", "drop each object by name"),
    (
        &["BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT", "START TRANSACTION"],
        "each step is already a transaction",
        "remove it",
    ),
];

pub(crate) const MYSQL: &[Entry] = &[
    TRUNCATE,
    (&["OPTIMIZE", "ANALYZE", "REPAIR", "CHECK TABLE", "FLUSH"], MAINTENANCE, "run it by hand, or remove it"),
    (&["USE"], "each agent works in its own database", "remove it"),
    (&["SELECT", "DO"], "a query changes nothing, and the effects of its functions are not known", "remove it"),
    (
        &["WITH"],
        "Lockstep cannot tell what the subqueries of this statement change",
        "write one INSERT, UPDATE or DELETE",
    ),
    (&["SHOW", "DESCRIBE"], "a query changes nothing", "remove it"),
    (&["LOAD"], "it reads a file on the server", "load rows from a client"),
    (
        &["CALL"],
        "a procedure may commit halfway, and could then take effect twice",
        "write its statements out, each as a statement of the change",
    ),
    (
        &["PREPARE", "EXECUTE", "DEALLOCATE"],
        "the statement is known only at run time",
        "write the statement itself",
    ),
    (&["GRANT", "REVOKE", "INSTALL", "KILL"], OF_SERVER, BY_HAND),
    (&["SET"], "it configures the session or the server, and a session does not outlast a step", "remove it"),
    (&["BEGIN", "COMMIT", "ROLLBACK"], "each step commits its own work", "remove it"),
];

pub(crate) const SQLITE: &[Entry] = &[
    (
        &["VACUUM"],
        "it blocks all clients while it rewrites the whole file",
        "run it by hand, in a maintenance window",
    ),
    (&["REINDEX"], MAINTENANCE, "remove it; to replace an index, CREATE the new one and DROP the old one"),
    (&["ATTACH", "DETACH"], "it lasts for one connection only", "remove it"),
    (
        &["CREATE TEMP", "CREATE TEMPORARY"],
        "a temporary view or trigger lasts for one connection only",
        "remove TEMP or TEMPORARY, and drop the object later",
    ),
    (&["SELECT", "VALUES", "EXPLAIN", "WITH"], "a query changes nothing", "remove it"),
    (
        &["BEGIN", "COMMIT", "END", "ROLLBACK", "SAVEPOINT", "RELEASE"],
        "each step is already a transaction",
        "remove it",
    ),
];
