//! How much each user has run, from `pg_stat_statements`.
//!
//! The extension counts a statement for the role that is current when it ends, which need not be a role that has logged in:
//!
//! | the server runs | as | here |
//! |---|---|---|
//! | foreign key checks and actions | the table's owner | left out by their text |
//! | `SECURITY DEFINER` functions and triggers | the function's owner | left out as nested statements |
//! | the same at commit or while planning, where they do not count as nested | the function's owner | left out by their text |
//! | functions of indexes, for autovacuum's `ANALYZE` | the table's owner | left out by their text |
//! | statements after `SET ROLE` | that role | its members are listed, if it cannot log in |
//!
//! Views and ordinary triggers do not change the current role.

use super::{Extension, calls, rows, statistics_rows, text};
use crate::census::Counters;
use crate::error::Error;
use crate::postgres::Postgres;
use crate::statistics::{RoutineBody, Statement};
use crate::tenants::{Reach, ServerCensus};
use lockstep_core::Engine;
use std::collections::{BTreeMap, BTreeSet};
use tokio_postgres::SimpleQueryRow;

/// The functions that the server runs as a role without a statement of that role: its own with `SECURITY DEFINER`, and those of its indexes.
const ROUTINES: &str = "
SELECT pg_get_userbyid(proowner)::text, prosrc FROM pg_proc WHERE prosecdef
UNION SELECT pg_get_userbyid(relowner)::text, prosrc FROM pg_class
    JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = pg_class.oid AND refclassid = 'pg_proc'::regclass
    JOIN pg_proc ON pg_proc.oid = refobjid
WHERE relkind = 'i'";

/// Each role that cannot log in, with the users who can take it. The agent and superusers are left out.
const GROUPS: &str = "
WITH RECURSIVE members (role, member) AS (
    SELECT roleid, member FROM pg_auth_members
    UNION SELECT role, granted.member FROM members JOIN pg_auth_members AS granted ON granted.roleid = members.member
)
SELECT taken.rolname::text, array_remove(array_agg(login.rolname::text), NULL) FROM pg_roles AS taken
    LEFT JOIN members ON members.role = taken.oid
    LEFT JOIN pg_roles AS login ON login.oid = members.member AND login.rolcanlogin AND login.rolname <> session_user
WHERE NOT taken.rolcanlogin GROUP BY 1";

/// The entries of the statistics whose texts were read, by id: true for those that the server runs by itself.
pub(in crate::postgres) type KnownEntries = BTreeMap<String, bool>;

/// Adds the calls to a census that has its logins. New entries of those count unread: texts are costly to read, and a connected user is there anyway.
pub(super) async fn read(
    database: &Postgres,
    extension: &Extension,
    reach: Reach,
    census: &mut ServerCensus,
) -> Result<Counters, Error> {
    let top_level = if extension.tells_nesting { "AND toplevel" } else { "" };
    let sql = format!(
        "SELECT concat(dbid, ' ', userid, ' ', queryid) AS id, pg_get_userbyid(userid) AS login, calls, datname
         FROM {} {top_level}",
        extension.entries(false, reach)
    );
    let entries = statistics_rows(database, &sql).await?;
    let ids: BTreeSet<String> = entries.iter().map(|entry| text(entry, "id")).collect();

    let mut known = database.server.known_entries.lock().await;
    known.retain(|id, _| ids.contains(id));
    let is_absent = |entry: &SimpleQueryRow| {
        let (user, logins) = (text(entry, "login"), census.logins.get(&text(entry, "datname")));
        user != extension.own_user && !logins.into_iter().flatten().any(|login| login.user == user)
    };
    let is_new = |entry: &&SimpleQueryRow| !known.contains_key(&text(entry, "id"));
    if entries.iter().filter(is_new).any(is_absent) {
        let read = read_texts(database, extension, reach, &known).await?;
        known.extend(read);
    }

    let mut counters = Counters::default();
    for entry in entries.iter().filter(|entry| known.get(&text(entry, "id")) != Some(&true)) {
        *census.calls.entry(text(entry, "datname")).or_default().entry(text(entry, "login")).or_default() +=
            calls(entry);
    }
    for group in rows(database, GROUPS).await? {
        counters.members.insert(group.get(0), group.get::<_, Vec<String>>(1).into_iter().collect());
    }
    Ok(counters)
}

/// The entries that are not known yet.
async fn read_texts(
    database: &Postgres,
    extension: &Extension,
    reach: Reach,
    known: &KnownEntries,
) -> Result<KnownEntries, Error> {
    let mut routines: BTreeMap<String, Vec<RoutineBody>> = BTreeMap::new();
    for routine in rows(database, ROUTINES).await? {
        routines.entry(routine.get(0)).or_default().push(RoutineBody::new(routine.get(1)));
    }
    let sql = format!(
        "SELECT concat(dbid, ' ', userid, ' ', queryid) AS id, pg_get_userbyid(userid) AS login, query
         FROM {}",
        extension.entries(true, reach)
    );
    let classify = |entry: &SimpleQueryRow| {
        let statement = Statement::new(Engine::Postgres, text(entry, "id"), None, 0, &text(entry, "query"), false);
        let mut bodies = routines.get(&text(entry, "login")).into_iter().flatten();
        let is_of_server = statement.is_of_foreign_key() || bodies.any(|body| body.has(&statement));
        (statement.id, is_of_server)
    };
    let entries = statistics_rows(database, &sql).await?;
    Ok(entries.iter().filter(|entry| !known.contains_key(&text(entry, "id"))).map(classify).collect())
}
