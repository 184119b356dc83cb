//! What an empty copy of the database is made from: `pg_dump` knows every kind of object that there is.

use super::connect::{Server, meaning};
use super::printed::{in_order, settled};
use super::schemas::{self, Visible};
use super::{introspect, rights, tls};
use crate::blueprint::{ADMINISTRATOR, Access, Blueprint, HELPER, LOADER, Object};
use crate::error::Error;
use crate::postgres_programs;
use crate::statement::{literal, quote};
use crate::tls::Roots;
use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt as _;
use std::process::{Command, Stdio};
use tokio_postgres::Client;
use tokio_postgres::config::Host;

/// Roles of the server itself to which a copy's roles may belong: with others, they could reach files and programs.
const HARMLESS: [&str; 4] = ["pg_monitor", "pg_read_all_settings", "pg_read_all_stats", "pg_stat_scan_tables"];

/// False for roles that every server has, and for those that a copy's server has for its own use.
fn is_ordinary(role: &str) -> bool {
    !role.starts_with("pg_") && ![ADMINISTRATOR, LOADER, HELPER].contains(&role)
}

/// With what they are, as CREATE ROLE takes it.
const ROLES: &str = "SELECT rolname::text, concat(CASE WHEN rolbypassrls OR rolsuper THEN 'BYPASSRLS ' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END)
    FROM pg_roles ORDER BY 1";

/// Where the agent is a superuser, it belongs to everybody.
const MEMBERS: &str = "
    SELECT granted.rolname::text, member.rolname::text FROM pg_auth_members
    JOIN pg_roles AS granted ON granted.oid = roleid JOIN pg_roles AS member ON member.oid = pg_auth_members.member
    UNION SELECT other.rolname::text, me.rolname::text FROM pg_roles AS me, pg_roles AS other
    WHERE me.rolname = current_user AND me.rolsuper AND other.oid <> me.oid AND NOT pg_has_role(other.oid, me.oid, 'MEMBER') ORDER BY 1, 2";

/// What statements mean may depend on these.
const SETTINGS: &str = "SELECT name, current_setting(name)
    FROM unnest(ARRAY['TimeZone', 'DateStyle', 'IntervalStyle', 'default_text_search_config']) AS name";

const SCHEMAS: &str = "SELECT nspname::text, pg_get_userbyid(nspowner)::text FROM pg_namespace n";

/// The tables that fit the patterns `$1`, and that `pg_dump` may not lock.
const UNREADABLE: &str =
    "SELECT nspname::text, relname::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind IN ('r', 'p') AND format('%I.%I', nspname, relname) LIKE ANY ($1)
        AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'))";

const POPULATED_VIEWS: &str =
    "SELECT format('%I.%I', nspname, relname), '' FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind = 'm' AND relispopulated";

const NAMES_PER_PATTERN: usize = 50;

const EXTENSIONS: &str =
    "SELECT extname::text, nspname::text FROM pg_extension JOIN pg_namespace ON pg_namespace.oid = extnamespace
    WHERE extname <> 'plpgsql' ORDER BY 1";

const OWNER: &str = "SELECT pg_get_userbyid(datdba)::text, '' FROM pg_database WHERE datname = current_database()";

const CREATORS: &str = "SELECT pg_get_userbyid(grantee)::text, '' FROM pg_database, aclexplode(datacl)
    WHERE datname = current_database() AND privilege_type = 'CREATE' AND grantee <> 0";

/// An administrator runs what comes from here. So only names and values are taken from the original, and quoted here: whoever can write
/// there must not get an administrator's rights on the copy.
pub(super) async fn read(server: &Server) -> Result<Blueprint, Error> {
    let client = server.connect_plain().await?;
    let pairs = async |sql: &str| -> Result<Vec<(String, String)>, Error> {
        let rows = client.query(sql, &[]).await.map_err(|error| meaning(&server.place, sql, &error))?;
        Ok(rows.iter().map(|row| (row.get(0), row.get(1))).collect())
    };
    let sql = "SHOW search_path";
    let search_path = client.query_one(sql, &[]).await.map_err(|error| meaning(&server.place, sql, &error))?;
    let search_path = literal(search_path.get(0));
    // From here on, no function of the original takes the place of the server's own.
    let sql = introspect::SESSION_SETTINGS;
    client.batch_execute(sql).await.map_err(|error| meaning(&server.place, sql, &error))?;
    let sql = "SELECT current_user::text, (current_setting('server_version_num')::integer / 10000)::text";
    let (user, release) = pairs(sql).await?.pop().unwrap_or_default();
    let release = release.parse().unwrap_or_default();
    if !is_ordinary(&user) {
        let reason = format!("a copy's server needs the name of the agent's role {user} for itself");
        return Err(Error::Engine { database: server.place.clone(), reason });
    }

    require_room_for_locks(server, &client).await?;

    let mut roles = pairs(ROLES).await?;
    roles.retain(|(name, _)| is_ordinary(name));
    let mut members = pairs(MEMBERS).await?;
    members.retain(|(role, to)| (is_ordinary(role) || HARMLESS.contains(&role.as_str())) && is_ordinary(to));
    let mut of_server = Vec::new();
    let role = quote(&user);
    for (name, value) in pairs(SETTINGS).await? {
        of_server.push(format!("ALTER ROLE {role} SET {} TO {}", quote(&name), literal(&value)));
    }
    of_server.push(format!(
        "SELECT set_config('search_path', {search_path}, false); ALTER ROLE {role} SET search_path FROM CURRENT; RESET search_path"
    ));

    let mut of_database = Vec::new();
    let schemas = pairs(&format!("{SCHEMAS} WHERE {} ORDER BY 1", Visible::to(server).schemas())).await?;
    let mut arguments = [
        "--schema-only",
        "--encoding=UTF8",
        "--exclude-schema=lockstep",
        "--no-tablespaces",
        "--no-security-labels",
    ]
    .map(str::to_owned)
    .to_vec();
    let unreadable = client.query(UNREADABLE, &[&rights::ignored(server)]).await;
    for row in unreadable.map_err(|error| meaning(&server.place, UNREADABLE, &error))? {
        arguments.push(format!("--exclude-table={}.{}", quote(row.get(0)), quote(row.get(1))));
    }
    if let Some(sql) = schemas::tenants_query(server) {
        // With `--schema`, the dump would lack the extensions. Each pattern costs a query.
        let tenants = pairs(&format!("SELECT nspname, '' FROM ({sql}) tenants")).await?;
        let kept = pairs(&format!("{SCHEMAS} WHERE oid NOT IN (SELECT oid FROM ({sql}) tenants)")).await?;
        let kept = Vec::from_iter(kept.iter().map(|(name, _)| name.as_str()));
        let patterns =
            Vec::from_iter(BTreeSet::from_iter(tenants.iter().map(|(name, _)| widest_pattern(name, &kept))));
        arguments
            .extend(patterns.chunks(NAMES_PER_PATTERN).map(|some| format!("--exclude-schema={}", some.join("|"))));
    }
    for (name, _) in &schemas {
        let name = quote(name);
        of_database.push(format!(
            "CREATE SCHEMA IF NOT EXISTS {name} AUTHORIZATION {LOADER}; GRANT ALL ON SCHEMA {name} TO {HELPER}"
        ));
    }
    for (name, schema) in pairs(EXTENSIONS).await? {
        let (name, schema) = (quote(&name), quote(&schema));
        of_database.push(format!("CREATE EXTENSION IF NOT EXISTS {name} SCHEMA {schema} CASCADE"));
    }
    let silences_triggers = super::sizes::may_silence_triggers(&client, release).await;
    let populated = format!("{POPULATED_VIEWS} AND {} ORDER BY c.oid", Visible::to(server).schemas());
    let first = |pairs: Vec<(String, String)>| pairs.into_iter().map(|(name, _)| name);
    Ok(Blueprint {
        database: server.database().to_owned(),
        release,
        user,
        frame: [of_server, of_database],
        access: Access {
            roles,
            members,
            silences_triggers: silences_triggers
                .map_err(|error| meaning(&server.place, "reading the agent's rights", &error))?,
            owner: first(pairs(OWNER).await?).collect(),
            owner_of_public: schemas.into_iter().find(|(name, _)| name == "public").map(|(_, owner)| owner),
            creators: first(pairs(CREATORS).await?).collect(),
        },
        populated_views: first(pairs(&populated).await?).collect(),
        objects: objects(&dump(server, release, &arguments).await?),
    })
}

/// `pg_dump` locks all tables at once. If that fills the server's lock table, statements of applications fail.
async fn require_room_for_locks(server: &Server, client: &Client) -> Result<(), Error> {
    let sql = format!(
        "SELECT count(*), current_setting('max_locks_per_transaction')::bigint,
            current_setting('max_connections')::bigint + current_setting('max_prepared_transactions')::bigint FROM {}",
        introspect::classes(&Visible::to(server), "")
    );
    let row = client.query_one(&sql, &[]).await.map_err(|error| meaning(&server.place, &sql, &error))?;
    let (tables, locks_each, sessions): (i64, i64, i64) = (row.get(0), row.get(1), row.get(2));
    if tables <= locks_each * sessions {
        return Ok(());
    }
    let reason = format!(
        "pg_dump would lock {tables} tables, and the server has room for {} locks; raise max_locks_per_transaction to {}",
        locks_each * sessions,
        locks_each + tables / sessions
    );
    Err(Error::Engine { database: server.place.clone(), reason })
}

/// A pattern of `pg_dump` that fits this name and as many others as possible, but none of `kept`.
fn widest_pattern(name: &str, kept: &[&str]) -> String {
    let mut prefixes = name.char_indices().map(|(at, letter)| &name[..at + letter.len_utf8()]);
    let free = prefixes.find(|prefix| !kept.iter().any(|other| other.starts_with(prefix)));
    free.map_or_else(|| quote(name), |prefix| format!("{}*", quote(prefix)))
}

/// What `pg_dump` says.
pub(super) async fn dump(server: &Server, release: u32, arguments: &[String]) -> Result<String, Error> {
    let failed = |reason: String| Error::Engine { database: server.place.clone(), reason };
    let program = postgres_programs::find_pg_dump(release).ok_or_else(|| {
        let reason = "pg_dump is not on the agent's machine: install PostgreSQL there, or its client programs";
        failed(reason.to_owned())
    })?;
    let mut command = Command::new(program);
    command.args(arguments);
    // It waits behind nobody for long, and nobody behind it.
    command.args(["--lock-wait-timeout=5s", "--no-password"]);
    command.env_remove("PGSERVICE").envs(environment(server)).env("LC_ALL", "C.UTF-8").stdin(Stdio::null());
    let output = tokio::task::spawn_blocking(move || command.output()).await;
    let output = output.map_err(|error| failed(error.to_string()))?;
    let output = output.map_err(|error| failed(format!("cannot run pg_dump: {error}")))?;
    if !output.status.success() {
        return Err(failed(String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ")));
    }
    String::from_utf8(output.stdout)
        .map_err(|error| failed(format!("the output of pg_dump is not UTF-8: {error}")))
}

/// The data source name, as PostgreSQL's own programs take it: arguments could be read by everybody on the machine.
fn environment(server: &Server) -> Vec<(&'static str, OsString)> {
    let (config, tls) = (server.config(), server.tls());
    let host = |host: &Host| match host {
        Host::Tcp(name) => name.clone(),
        Host::Unix(path) => path.display().to_string(),
    };
    let list = |texts: Vec<String>| texts.join(",");
    let texts = [
        ("PGHOST", list(config.get_hosts().iter().map(host).collect())),
        ("PGPORT", list(config.get_ports().iter().map(ToString::to_string).collect())),
        ("PGDATABASE", server.database().to_owned()),
        ("PGUSER", server.user().to_owned()),
        ("PGSSLMODE", tls::NAMES.modes[tls.mode as usize].to_owned()),
    ];
    let mut variables = Vec::from(texts.map(|(name, text)| (name, OsString::from(text))));
    let password = config.get_password().map(|password| OsStr::from_bytes(password).to_owned());
    variables.extend(password.map(|password| ("PGPASSWORD", password)));
    variables.extend(tls.roots.as_ref().map(|roots| {
        let roots = match roots {
            Roots::System => "system".into(),
            Roots::File(path) => path.into(),
        };
        ("PGSSLROOTCERT", roots)
    }));
    if let Some((certificate, key)) = &tls.identity {
        variables.push(("PGSSLCERT", certificate.into()));
        variables.push(("PGSSLKEY", key.into()));
    }
    variables
}

/// `pg_dump` names each object in a comment of three lines before it.
fn objects(dump: &str) -> Vec<Object> {
    let dump = dump.split("\n--\n-- PostgreSQL database dump complete").next().unwrap_or_default();
    let object = |section: &str| {
        let (header, sql) = section.split_once("\n--\n")?;
        let (name, rest) = header.split_once("; Type: ")?;
        let (kind, rest) = rest.split_once("; Schema: ")?;
        let schema = rest.split("; Owner: ").next()?;
        let name = if schema == "-" { name.to_owned() } else { format!("{schema}.{name}") };
        let sql = sql.trim();
        // The definition ends with its line; below it stands whose it is.
        let sql = match sql.split_once(";\n") {
            Some((definition, rest)) if kind == "STATISTICS" => {
                format!("{};\n{rest}", in_order(definition))
            }
            _ => settled(sql),
        };
        Some(Object { kind: kind.to_owned(), name, statements: vec![sql] })
    };
    dump.split("\n--\n-- Name: ").skip(1).filter_map(object).collect()
}

#[cfg(test)]
mod tests {
    use super::{objects, widest_pattern};

    #[test]
    fn a_pattern_for_tenants_spares_the_other_schemas() {
        let patterns = ["tenant_17", "tenant_two", "pub", "public2", "Ärzte"]
            .map(|name| widest_pattern(name, &["public", "tenant_template"]));
        assert_eq!(patterns.join(" "), r#""tenant_1"* "tenant_tw"* "pub" "public2"* "Ä"*"#);
    }

    #[test]
    fn each_object_of_a_dump_has_its_name() {
        let dump = "--\n-- PostgreSQL database dump\n--\n\nSET x = 1;\n\n--\n-- Name: app; Type: SCHEMA; Schema: -; Owner: shop\n--\n\n\
                    CREATE SCHEMA app;\n\n\nALTER SCHEMA app OWNER TO shop;\n\n--\n-- Name: users; Type: TABLE; Schema: app; Owner: shop\n--\n\n\
                    CREATE TABLE app.users (\n    id integer\n);\n\n\n--\n-- PostgreSQL database dump complete\n--\n\n\\unrestrict x\n";
        let found = objects(dump);
        assert_eq!(found.iter().map(ToString::to_string).collect::<Vec<_>>(), ["SCHEMA app", "TABLE app.users"]);
        assert_eq!(found[1].statements, ["CREATE TABLE app.users (\n    id integer\n);"]);
    }
}
