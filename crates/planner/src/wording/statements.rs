//! Statements that are always refused, by their first words.

use crate::wording::{Refused, refusal};

/// First words of statements, why they are refused, and what to do instead.
pub(super) type Entry = (&'static [&'static str], &'static str, &'static str);

const BY_HAND: &str = "do it by hand on every node";
const BY_HAND_WHEN_IDLE: &str = "do it by hand on every node, while no change is under way";
const OF_SERVER: &str = "it is a matter of the server, not of a change";
const REWRITES: &str = "it rewrites the whole table while nobody can read it";
const MAINTENANCE: &str = "it is maintenance of one server, not a change of the schema";
const TRUNCATE: Entry = (
    &["TRUNCATE"],
    "it takes all rows away at once, and nothing brings them back",
    "use DELETE with `-- lockstep: irreversible`, which goes in batches; tables that the same file makes may be emptied",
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
    (&["CLUSTER"], REWRITES, "leave it out, or use a tool that repacks online"),
    TRUNCATE,
    (
        &["SELECT"],
        "a query changes nothing, and what its functions do is not known",
        "leave it out, or accept it with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    ),
    (
        &["WITH"],
        "what its functions and parts do is not known",
        "write one INSERT, UPDATE or DELETE, or accept it with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    ),
    (
        &["DO"],
        "only PL/pgSQL between dollar quotes is read",
        "write the statements themselves, or accept it with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    ),
    (&["COPY"], "it reads a file of the server", "load rows from a client"),
    (&["CREATE DATABASE", "DROP DATABASE", "ALTER DATABASE", "CREATE TABLESPACE"], OF_SERVER, BY_HAND),
    (&["CREATE ROLE", "CREATE USER", "ALTER ROLE", "DROP ROLE", "REASSIGN OWNED"], OF_SERVER, BY_HAND),
    (&["ALTER SYSTEM", "DROP EVENT TRIGGER"], OF_SERVER, BY_HAND),
    (&["CREATE EVENT TRIGGER"], "it would run within every later step, and could stop it", BY_HAND_WHEN_IDLE),
    (
        &["CREATE SUBSCRIPTION", "CREATE SERVER"],
        "it says where another server is, and each node would have its own",
        BY_HAND,
    ),
    (
        &["ALTER EXTENSION"],
        "which versions are there is a matter of each server, and nothing brings the old one back",
        BY_HAND_WHEN_IDLE,
    ),
    (
        &["ALTER SUBSCRIPTION", "DROP SUBSCRIPTION", "ALTER SERVER", "DROP SERVER", "DROP USER MAPPING"],
        "each node has its own",
        BY_HAND,
    ),
    (
        &["CREATE USER MAPPING", "ALTER USER MAPPING"],
        "it holds a password, which would stand in the log of the cluster",
        BY_HAND,
    ),
    (
        &["CREATE FOREIGN DATA WRAPPER", "ALTER FOREIGN DATA WRAPPER", "DROP FOREIGN DATA WRAPPER"],
        "what reads other servers is a matter of each node",
        BY_HAND,
    ),
    (
        &["IMPORT FOREIGN SCHEMA"],
        "which tables it makes depends on what another server has",
        "write CREATE FOREIGN TABLE for each",
    ),
    (
        &["ALTER FOREIGN TABLE"],
        "its rows are another server's, which no step can fill or prove",
        "drop it and create it again, or accept the statement with `-- lockstep: opaque` and `-- lockstep: revert ...`",
    ),
    (&["DROP OWNED"], "it drops objects without naming them", "drop each by its name"),
    (
        &["BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT", "START TRANSACTION"],
        "a step is a transaction already",
        "leave it out",
    ),
];

pub(crate) const MYSQL: &[Entry] = &[
    TRUNCATE,
    (&["OPTIMIZE", "ANALYZE", "REPAIR", "CHECK TABLE", "FLUSH"], MAINTENANCE, "run it by hand, or leave it out"),
    (&["USE"], "each agent works in its own database", "leave it out"),
    (&["SELECT", "DO"], "a query changes nothing, and what its functions do is not known", "leave it out"),
    (&["WITH"], "what its parts do is not known", "write one INSERT, UPDATE or DELETE"),
    (&["SHOW", "DESCRIBE"], "a query changes nothing", "leave it out"),
    (&["LOAD"], "it reads a file of the server", "load rows from a client"),
    (
        &["CALL"],
        "a procedure may commit in its middle, and could then take effect twice",
        "write its statements out, each as a statement of the change",
    ),
    (
        &["PREPARE", "EXECUTE", "DEALLOCATE"],
        "what is run is known only when it runs",
        "write the statement itself",
    ),
    (&["GRANT", "REVOKE", "INSTALL", "KILL"], OF_SERVER, BY_HAND),
    (
        &["SET"],
        "it is a matter of the session or the server, and a session does not outlast a step",
        "leave it out",
    ),
    (&["BEGIN", "COMMIT", "ROLLBACK"], "a step commits what it does", "leave it out"),
];

pub(crate) const SQLITE: &[Entry] = &[
    (&["VACUUM"], "it rewrites the whole file while everybody waits", "run it by hand, in a maintenance window"),
    (&["REINDEX"], MAINTENANCE, "leave it out; to replace an index, CREATE the new one and DROP the old one"),
    (&["ATTACH", "DETACH"], "it lasts for one connection only", "leave it out"),
    (
        &["CREATE TEMP", "CREATE TEMPORARY"],
        "it lasts for one connection only",
        "leave that word out, and drop it later",
    ),
    (&["SELECT", "VALUES", "EXPLAIN", "WITH"], "a query changes nothing", "leave it out"),
    (&["BEGIN", "COMMIT", "END", "ROLLBACK", "SAVEPOINT", "RELEASE"], "a step is a transaction", "leave it out"),
];
