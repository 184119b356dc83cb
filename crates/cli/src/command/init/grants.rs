//! Finds the rights that the agent's role lacks, and lets an administrator's connection grant them.

use super::databases::{Node, OPEN_DATABASE};
use super::url::Source;
use crate::command::change::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::Output;
use lockstep_core::Engine;
use lockstep_core::drift::Ignored;
use lockstep_database::{DataSource, Error, Grant, Need, Options, plain};

/// A user who could not enter a database shows its other missing rights only in a second round.
const ROUNDS_MAX: u32 = 2;

const IGNORE_TABLES: &str =
    "leave out tables that your migrations never change with --ignore, e.g. --ignore 'auth.*'";

/// The missing grants of each database that lacks some.
type Missing<'a> = Vec<(&'a Node, Vec<Grant>)>;

/// Returns once the agent has its rights in every database.
pub(super) async fn ensure(
    nodes: &[Node],
    ignored: &Ignored,
    admin_urls: &[String],
    is_confirmed: bool,
    output: Output,
) -> Result<(), Failure> {
    let administrators = admin_urls.iter().map(|url| Source::parse(url));
    let administrators: Vec<Source> = administrators
        .collect::<Result<_, _>>()
        .map_err(|problem| Failure::usage(format!("--admin-url {problem}")))?;

    for round in 0.. {
        let needed = missing(nodes, ignored, is_needed).await?;
        let is_preferred = |grant: &Grant| grant.need == Need::Preferred;
        if needed.iter().flat_map(|(_, grants)| grants).all(is_preferred) {
            if round == 0 && !needed.is_empty() && !administrators.is_empty() {
                grant(&needed, &administrators, is_confirmed, output).await?;
            }
            break;
        }
        if round == ROUNDS_MAX {
            return Err(lacking(&needed)
                .hint("they are still missing after the grants; check that the role inherits rights"));
        }
        if needed.iter().flat_map(|(_, grants)| grants).any(|grant| grant.need == Need::MakesSuperuser) {
            return Err(lacking(&needed)
                .hint("a superuser owns tables, and its members can act as one, so --admin-url runs nothing")
                .hint("give the tables to an ordinary role (ALTER TABLE ... OWNER TO), or run the statements yourself").hint(IGNORE_TABLES));
        }
        if administrators.is_empty() {
            let mut failure =
                lacking(&needed).hint("let an administrator run these statements, or add --admin-url URL");
            if needed.iter().flat_map(|(_, grants)| grants).any(|grant| grant.need == Need::RequiredOfAgent) {
                failure = failure
                    .hint("without a superuser, run ALTER DEFAULT PRIVILEGES as the agent's role")
                    .hint(IGNORE_TABLES);
            }
            return Err(failure);
        }
        grant(&needed, &administrators, is_confirmed, output).await?;
    }

    let preferred = missing(nodes, ignored, |grant| grant.need == Need::Preferred).await?;
    if !preferred.is_empty() {
        output.say(&format!(
            "warning: let an administrator run this, or renames and type changes stop on tables with triggers:\n{}",
            script(&preferred)
        ));
    }
    let advised = missing(nodes, ignored, |grant| !is_needed(grant)).await?;
    if !advised.is_empty() {
        output.say(&format!(
            "warning: if your application uses these roles, run this as the agent's role:\n{}",
            script(&advised)
        ));
    }
    refuse_obstacles(nodes).await
}

fn is_needed(grant: &Grant) -> bool {
    grant.need != Need::Advised
}

async fn missing<'a>(
    nodes: &'a [Node],
    ignored: &Ignored,
    is_wanted: impl Fn(&Grant) -> bool,
) -> Result<Missing<'a>, Failure> {
    let options = Options { ignored: ignored.clone(), ..Options::default() };
    let mut missing = Vec::new();
    for node in nodes {
        // A new connection: on MariaDB and MySQL, an open one keeps the rights that it began with.
        let database = lockstep_database::connect_with(
            node.database.engine(),
            &DataSource::fixed(&node.source.dsn),
            &options,
        )
        .map_err(|error| node.failure(&error))?;
        let mut grants = match database.missing_grants().await {
            Err(error @ Error::Refused { .. }) => {
                vec![first_grant(node).await.ok_or_else(|| node.failure(&error))?]
            }
            grants => grants.map_err(|error| node.failure(&error))?,
        };
        grants.retain(&is_wanted);
        missing.extend((!grants.is_empty()).then_some((node, grants)));
    }
    Ok(missing)
}

/// MariaDB and MySQL keep a user without rights out of a database. `None` if the login itself is refused.
async fn first_grant(node: &Node) -> Option<Grant> {
    let engine =
        Some(node.database.engine()).filter(|engine| matches!(engine, Engine::Mariadb | Engine::Mysql))?;
    let connection = plain::connect(engine, &node.source.in_database(OPEN_DATABASE)).await.ok()?;
    let rows = connection.query("SELECT CURRENT_USER()", &[]).await.ok()?;
    let (user, host) = rows.first()?.first()?.as_text()?.rsplit_once('@')?;
    let [database, user, host] =
        [node.database_name(), user, host].map(|name| format!("`{}`", name.replace('`', "``")));
    Some(Grant {
        reason: format!("user {user}@{host} may not use database {database}"),
        statement: format!("GRANT ALL ON {database}.* TO {user}@{host}"),
        need: Need::Required,
    })
}

/// Runs nothing until an administrator has logged in to every database.
async fn grant(
    missing: &Missing<'_>,
    administrators: &[Source],
    is_confirmed: bool,
    output: Output,
) -> Result<(), Failure> {
    let mut connections = Vec::new();
    for (node, _) in missing {
        let (engine, place) = (node.database.engine(), node.database.place());
        let is_there =
            |dsn: &String| lockstep_database::connect(engine, dsn).is_ok_and(|found| found.place() == place);
        let mut dsns = administrators.iter().map(|source| source.in_database(node.database_name()));
        let dsn = dsns.find(is_there).ok_or_else(|| {
            Failure::usage(format!("no --admin-url is a valid URL for the server of {place}"))
                .hint("give one for each server, with the host and port as in the database's URL")
        })?;
        let connection = plain::connect(engine, &dsn).await;
        connections.push(connection.map_err(|error| Failure::new(Exit::Denied, format!("--admin-url: {error}")))?);
    }

    output.say(&format!("running as the administrator:\n{}", script(missing)));
    confirm(is_confirmed, "run these statements")?;
    for ((node, grants), connection) in missing.iter().zip(connections) {
        for Grant { statement, need, .. } in grants {
            if *need == Need::RequiredOfAgent {
                let as_agent = async {
                    plain::connect(node.database.engine(), &node.source.dsn).await?.batch(statement).await
                };
                as_agent.await.map_err(|error| node.failure(&error))?;
                continue;
            }
            if *need == Need::Preferred {
                // The administrator of a managed server may be unable to give it. A warning names it then.
                let _ = connection.batch(statement).await;
                continue;
            }
            connection.batch(statement).await.map_err(|error| {
                let failure = match error {
                    // The adapter's remedy is meant for an agent.
                    Error::NoPermission { database, reason, .. } => Failure::new(
                        Exit::Denied,
                        format!("--admin-url has no permission at {database}: {reason}"),
                    ),
                    error => node.failure(&error),
                };
                failure.hint("the statements before this one have run; repeating the command is safe")
            })?;
        }
    }
    Ok(())
}

/// SQLite has permissions of files, which no statement grants.
async fn refuse_obstacles(nodes: &[Node]) -> Result<(), Failure> {
    for node in nodes.iter().filter(|node| node.database.engine() == Engine::Sqlite) {
        let obstacles = node.database.missing_rights().await.map_err(|error| node.failure(&error))?;
        if let Some(obstacle) = obstacles.into_iter().next() {
            return Err(Failure::new(Exit::Denied, obstacle.message).hint(obstacle.remedy));
        }
    }
    Ok(())
}

fn lacking(missing: &Missing<'_>) -> Failure {
    Failure::new(Exit::Denied, format!("the agent lacks privileges\n{}", script(missing)))
}

/// SQL that can be pasted.
fn script(missing: &Missing<'_>) -> String {
    let mut lines = Vec::new();
    for (node, grants) in missing {
        lines.push(format!("  -- in {}", node.database.place()));
        // A name may contain a line break, which would end the comment.
        lines.extend(
            grants.iter().map(|grant| format!("  {};  -- {}", grant.statement, grant.reason.replace('\n', " "))),
        );
    }
    lines.join("\n")
}
