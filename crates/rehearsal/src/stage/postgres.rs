//! Copies on PostgreSQL: one is made from its definitions, the others from that one.

use super::shadow::{COPIES, MARK, names};
use super::{Refusal, Stage, make};
use crate::releases::{NETWORK_EXTENSIONS, bare};
use lockstep_core::Engine;
use lockstep_database::Error;
use lockstep_database::blueprint::Object;
use lockstep_database::blueprint::{HELPER, LOADER};
use lockstep_database::plain::{self, Connection};
use lockstep_sql::quote;

/// What definitions are written for.
const SESSION: &str = "SET check_function_bodies = false; SET client_min_messages = warning; SELECT set_config('search_path', '', false)";

/// A function that a view calls may need the usual search path. The tables are empty, so a slow query does not depend on them.
const SESSION_OF_QUERIES: &str = "RESET search_path; SET statement_timeout = '5s'";

/// A transaction has room for few locks.
const OBJECTS_PER_TRANSACTION: usize = 50;

/// Makes what all copies are copies of; the names of what it lacks.
pub(super) async fn prepare(stage: &Stage) -> Result<Vec<String>, Refusal> {
    let (blueprint, access, password) = (&stage.blueprint, &stage.blueprint.access, &stage.password);
    let administrator = stage.administrator("postgres").await?;
    let is_needed = |role: &String| {
        [LOADER, HELPER].contains(&role.as_str()) || access.roles.iter().any(|(name, _)| name == role)
    };
    let roles = names(&administrator, "SELECT rolname::text FROM pg_roles WHERE rolname !~ '^pg_'").await?;
    if let Some(role) = roles.into_iter().find(is_needed) {
        return Err(Refusal::Shadow(format!(
            "it has a role {role}, as your databases have; start it with a superuser of another name"
        )));
    }

    let login = format!("LOGIN PASSWORD '{password}'");
    let mut statements = vec![create_role(HELPER, ""), create_role(LOADER, &format!("BYPASSRLS {login}"))];
    for (name, attributes) in &access.roles {
        let login = if *name == blueprint.user { &login } else { "" };
        statements.push(create_role(name, &format!("{attributes} {login}")));
        statements.push(format!(
            "GRANT {} TO {LOADER}; GRANT {HELPER} TO {}",
            quote(Engine::Postgres, name),
            quote(Engine::Postgres, name)
        ));
    }
    statements.extend(access.members.iter().map(|(role, member)| {
        format!("GRANT {} TO {}", quote(Engine::Postgres, role), quote(Engine::Postgres, member))
    }));
    statements.extend(blueprint.frame[0].iter().cloned());
    let mut left_out = run(&administrator, &statements).await;
    let user = quote(Engine::Postgres, &blueprint.user);
    if access.silences_triggers {
        // It fails before PostgreSQL 15. No step fails for lack of it, so it does not count as left out.
        run(&administrator, &[format!("GRANT SET ON PARAMETER session_replication_role TO {user}")]).await;
    }
    administrator.batch(&format!("CREATE DATABASE {COPIES} OWNER {LOADER} TEMPLATE template0")).await?;

    let administrator = stage.administrator(COPIES).await?;
    administrator
        .batch(&format!("GRANT CREATE ON DATABASE {COPIES} TO {HELPER}; ALTER SCHEMA public OWNER TO {LOADER}"))
        .await?;
    left_out.extend(run(&administrator, &blueprint.frame[1]).await);
    let loader = plain::connect(Engine::Postgres, &stage.dsn(COPIES, Some(LOADER))).await?;
    loader.batch(SESSION).await?;
    let objects: Vec<Object> = blueprint.objects.iter().filter_map(to_make).collect();
    left_out.extend(make(&loader, &Vec::from_iter(make_in_bulk(&loader, &objects).await)).await);
    left_out.extend(populate_views(stage, &loader).await?);
    drop(loader);
    // From here on it only writes sampled rows: no trigger fires for them, and no reference is checked.
    administrator
        .batch(&format!(
            "DROP OWNED BY {HELPER}; DROP ROLE {HELPER}; REASSIGN OWNED BY {LOADER} TO {user}; DROP OWNED BY {LOADER}; ALTER ROLE {LOADER} SET session_replication_role = replica;
             CREATE SCHEMA lockstep AUTHORIZATION {user}"
        ))
        .await?;
    Ok(left_out)
}

/// Runs the queries of the materialized views that the original has populated. Returns those that stay empty although the changes name them.
async fn populate_views(stage: &Stage, loader: &Connection) -> Result<Vec<String>, Error> {
    let is_named = |view: &str| stage.words_of_changes.contains(&bare(Engine::Postgres, view));
    let is_networked =
        |object: &Object| object.kind == "EXTENSION" && NETWORK_EXTENSIONS.contains(&object.name.as_str());
    // No other machine must hear of a query that the changes have no use for.
    let may_run_all = !stage.blueprint.objects.iter().any(is_networked);
    let refresh = |view: &String| Object {
        kind: "MATERIALIZED VIEW DATA".to_owned(),
        name: view.clone(),
        statements: vec![format!("REFRESH MATERIALIZED VIEW {view}")],
    };
    let views = stage.blueprint.populated_views.iter().filter(|view| may_run_all || is_named(view));
    let views = Vec::from_iter(views.map(refresh));

    loader.batch(SESSION_OF_QUERIES).await?;
    let failed = make(loader, &Vec::from_iter(&views)).await;
    let named = views.iter().filter(|view| is_named(&view.name)).map(ToString::to_string);
    Ok(named.filter(|view| failed.contains(view)).collect())
}

/// Returns the objects from the first transaction on that fails.
async fn make_in_bulk<'a>(loader: &Connection, mut objects: &'a [Object]) -> &'a [Object] {
    for some in objects.chunks(OBJECTS_PER_TRANSACTION) {
        let statements = Vec::from_iter(some.iter().flat_map(|object| &object.statements).map(String::as_str));
        if loader.batch(&statements.join("\n")).await.is_err() {
            break;
        }
        objects = &objects[some.len()..];
    }
    objects
}

/// With its mark, in one transaction.
fn create_role(name: &str, attributes: &str) -> String {
    let name = quote(Engine::Postgres, name);
    format!("CREATE ROLE {name} {attributes}; COMMENT ON ROLE {name} IS '{MARK}'")
}

/// Schemas and extensions already exist. Only superusers can own event triggers. User mappings hold passwords.
fn to_make(object: &Object) -> Option<Object> {
    // A comment's name begins with the kind of what it is on.
    let kind = if object.kind == "COMMENT" { &object.name } else { &object.kind };
    if ["EXTENSION", "EVENT TRIGGER", "USER MAPPING"].iter().any(|other| kind.starts_with(other)) {
        return None;
    }
    let mut object = object.clone();
    if object.kind == "SCHEMA" {
        for sql in &mut object.statements {
            *sql = sql.lines().filter(|line| !line.starts_with("CREATE SCHEMA ")).collect::<Vec<_>>().join("\n");
        }
    }
    Some(object)
}

/// A copy of what [`prepare`] has made; the name of its database.
pub(super) async fn copy(stage: &Stage, number: u32) -> Result<String, Error> {
    let (name, user) = (format!("{COPIES}_{number}"), quote(Engine::Postgres, &stage.blueprint.user));
    let administrator = stage.administrator("postgres").await?;
    administrator.batch(&format!("CREATE DATABASE {name} OWNER {user} TEMPLATE {COPIES}")).await?;
    // PostgreSQL does not copy these. No functions here: the copy may have some of the same name.
    let access = &stage.blueprint.access;
    let mut statements =
        vec![format!("ALTER DATABASE {name} OWNER TO {}", quote(Engine::Postgres, &access.owner))];
    let creators = access
        .creators
        .iter()
        .map(|role| format!("GRANT CREATE ON DATABASE {name} TO {}", quote(Engine::Postgres, role)));
    statements.extend(creators);
    let of_public = access.owner_of_public.iter();
    statements
        .extend(of_public.map(|role| format!("ALTER SCHEMA public OWNER TO {}", quote(Engine::Postgres, role))));
    run(&stage.administrator(&name).await?, &statements).await;
    Ok(name)
}

/// Runs what can be run; the beginnings of the others.
async fn run(administrator: &Connection, statements: &[String]) -> Vec<String> {
    let mut refused = Vec::new();
    for statement in statements {
        if let Err(error) = administrator.batch(statement).await {
            tracing::debug!(statement, %error, "not done for the copy");
            refused.push(lockstep_database::error::beginning(statement));
        }
    }
    refused
}
