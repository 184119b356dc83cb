//! Reaches the databases, names them, and checks that they can form a cluster. Only reads.

use super::plain_name;
use super::url::Source;
use crate::command::change::baseline::history::refuse_failed;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::Output;
use lockstep_core::drift::Ignored;
use lockstep_core::{Drift, Engine, Schema};
use lockstep_database::{DataSource, Database, Error, Options, plain, provider_schemas_query};
use lockstep_planner::bookkeeping::HistoryTable;
use lockstep_planner::bookkeeping::history::{self, History};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

/// Migrations that an error names for one database.
const MIGRATIONS_SHOWN_MAX: usize = 5;

/// On MariaDB and MySQL, every user may connect to this database.
pub(super) const OPEN_DATABASE: &str = "information_schema";

/// A database that is to become a node.
pub(super) struct Node {
    pub(super) name: String,
    pub(super) source: Source,
    pub(super) database: Arc<dyn Database>,
}

impl Node {
    /// An error of this database.
    pub(super) fn failure(&self, error: &Error) -> Failure {
        failure(&self.name, error)
    }

    /// The name of the database on its server, or of its file.
    pub(super) fn database_name(&self) -> &str {
        self.database.place().rsplit('/').next().unwrap_or_default()
    }
}

fn failure(subject: &str, error: &Error) -> Failure {
    let message = format!("{subject}: {error}");
    match error {
        Error::InvalidDsn { .. } => Failure::usage(message),
        Error::Refused { .. } | Error::NoPermission { .. } => Failure::new(Exit::Denied, message),
        _ => Failure::new(Exit::Failed, message),
    }
}

/// The databases of the command line, in its order. They have one engine, and none is named twice.
pub(super) async fn open(urls: &[String], options: &Options) -> Result<Vec<Node>, Failure> {
    let mut nodes: Vec<Node> = Vec::new();
    for (url, number) in urls.iter().zip(1..) {
        let subject = format!("URL {number}");
        let source = Source::parse(url).map_err(|problem| Failure::usage(format!("{subject} {problem}")))?;
        let engine = engine(&source).await.map_err(|error| failure(&subject, &error))?;
        let database = lockstep_database::connect_with(engine, &DataSource::fixed(&source.dsn), options)
            .map_err(|error| failure(&subject, &error))?;
        if let Some(first) = nodes.first().map(|first| first.database.engine()).filter(|first| *first != engine) {
            let (first, engine) = (first.name(), engine.name());
            return Err(Failure::usage(format!(
                "URL 1 is {first}, and {subject} is {engine}; a cluster has one engine"
            )));
        }
        if nodes.iter().any(|other| other.database.place() == database.place()) {
            return Err(Failure::usage(format!("database {} is named twice", database.place())));
        }
        nodes.push(Node { name: String::new(), source, database });
    }

    let names = unique_names(&Vec::from_iter(nodes.iter().map(|node| match node.database.engine() {
        Engine::Sqlite => {
            plain_name(&Path::new(&node.source.dsn).file_stem().unwrap_or_default().to_string_lossy())
        }
        _ => plain_name(node.database_name()),
    })));
    nodes.iter_mut().zip(names).for_each(|(node, name)| node.name = name);
    Ok(nodes)
}

/// MariaDB and MySQL have the same URLs.
async fn engine(source: &Source) -> Result<Engine, Error> {
    if source.engine != Engine::Mariadb {
        return Ok(source.engine);
    }
    let dsn = source.in_database(OPEN_DATABASE);
    match plain::connect(Engine::Mariadb, &dsn).await {
        // The adapter refuses the other kind of server. A URL that is invalid fails again.
        Err(Error::InvalidDsn { .. }) => plain::connect(Engine::Mysql, &dsn).await.map(|_| Engine::Mysql),
        connected => connected.map(|_| Engine::Mariadb),
    }
}

/// If two names are the same, all get their position on the command line.
fn unique_names(names: &[String]) -> Vec<String> {
    // They also name files, and some file systems ignore case.
    let is_unique = |name: &String| names.iter().filter(|other| other.eq_ignore_ascii_case(name)).count() == 1;
    if names.iter().all(is_unique) {
        return names.to_vec();
    }
    names.iter().zip(1..).map(|(name, number)| format!("{name}-{number}")).collect()
}

/// Fails for a database that cannot be reached, or that already has an agent's ledger. Without `has_rights`, a refusal passes.
pub(super) async fn refuse_members(nodes: &[Node], has_rights: bool) -> Result<(), Failure> {
    for node in nodes {
        match node.database.ledger().await {
            Err(Error::NoLedger { .. }) => {}
            Err(Error::Refused { .. } | Error::NoPermission { .. }) if !has_rights => {}
            Err(error) => return Err(node.failure(&error)),
            Ok(ledger) => {
                let (place, owner) = (node.database.place(), ledger.owner);
                let remove = match node.database.engine() {
                    Engine::Postgres => "DROP SCHEMA lockstep CASCADE",
                    _ => "DROP TABLE lockstep_ledger; DROP TABLE lockstep_meta",
                };
                let problem = format!(
                    "database {place} is already node {} of cluster {}",
                    owner.node_name, owner.cluster_id
                );
                return Err(Failure::new(Exit::Conflict, problem)
                    .hint("to use that cluster, list its agents as `endpoints` in lockstep.toml")
                    .hint(format!("if that cluster is gone for good, remove its ledger: {remove}")));
            }
        }
    }
    Ok(())
}

/// The `given` patterns, and the schemas of a managed server's provider, who changes them without notice.
pub(super) async fn ignored(nodes: &[Node], given: &[String], output: Output) -> Result<Ignored, Failure> {
    let mut schemas = BTreeSet::new();
    for node in nodes.iter().filter(|node| node.database.engine() == Engine::Postgres) {
        let rows =
            node.database.text_rows(&provider_schemas_query()).await.map_err(|error| node.failure(&error))?;
        schemas.extend(rows.into_iter().flatten().flatten());
    }
    let schemas = Vec::from_iter(schemas);
    if !schemas.is_empty() {
        output.say(&format!("the provider's schemas are ignored (drift.ignore): {}", schemas.join(", ")));
    }
    let found = schemas.into_iter().flat_map(|schema| [format!("{schema}.*"), schema]);
    Ok(Ignored {
        patterns: given.iter().cloned().chain(found.filter(|pattern| !given.contains(pattern))).collect(),
    })
}

/// Fails unless all have the same schema, and their migration tool has applied the same migrations.
pub(super) async fn compare(
    nodes: &[Node],
    ignored: &Ignored,
    described: &[HistoryTable],
    output: Output,
) -> Result<(), Failure> {
    let mut schemas = Vec::new();
    for node in nodes {
        schemas.push(ignored.strip(node.database.schema().await.map_err(|error| node.failure(&error))?));
    }
    compare_schemas(nodes, &schemas)?;

    for query in history::queries(nodes[0].database.engine(), &schemas[0], described) {
        let mut histories = Vec::new();
        for node in nodes {
            let rows = node.database.text_rows(&query.sql()).await.map_err(|error| node.failure(&error))?;
            let history = query.history(&rows);
            refuse_failed(&history)
                .map_err(|failure| Failure { message: format!("{}: {failure}", node.name), ..failure })?;
            histories.push(history);
        }
        compare_histories(nodes, &histories)?;
    }
    let names = Vec::from_iter(nodes.iter().map(|node| node.name.as_str())).join(", ");
    output.say(&match nodes.len() {
        1 => format!("checked {names}"),
        _ => format!("checked {names}: they have the same schema"),
    });
    Ok(())
}

/// The position of the most frequent item; of several, the first.
fn majority<T: PartialEq>(items: &[T]) -> usize {
    let count = |position: &usize| items.iter().filter(|item| **item == items[*position]).count();
    (0..items.len()).rev().max_by_key(count).unwrap_or_default()
}

fn compare_schemas(nodes: &[Node], schemas: &[Schema]) -> Result<(), Failure> {
    let fingerprints = Vec::from_iter(schemas.iter().map(Schema::fingerprint));
    let reference = majority(&fingerprints);
    let mut lines = Vec::new();
    for position in (0..nodes.len()).filter(|position| fingerprints[*position] != fingerprints[reference]) {
        let drift = Drift::of(&schemas[position], &schemas[reference]);
        lines.push(format!("  {} differs from {}:", nodes[position].name, nodes[reference].name));
        lines.extend(drift.differences.iter().map(|difference| format!("    {difference}")));
        lines.extend((drift.left_out > 0).then(|| format!("    and {} more", drift.left_out)));
    }
    if lines.is_empty() {
        return Ok(());
    }
    Err(Failure::new(Exit::Conflict, format!("the databases have different schemas\n{}", lines.join("\n")))
        .hint("make them equal, and repeat the command")
        .hint("--ignore PATTERN leaves out a table, index or trigger that may differ, e.g. --ignore 'public.users.try_*'"))
}

/// A migration that only changes rows leaves no trace in the schema.
fn compare_histories(nodes: &[Node], histories: &[History]) -> Result<(), Failure> {
    let position = majority(histories);
    let (reference, expected) = (&nodes[position].name, &histories[position]);
    let Some((node, found)) = nodes.iter().zip(histories).find(|(_, found)| *found != expected) else {
        return Ok(());
    };

    let mut differing = Vec::from_iter(found.applied.symmetric_difference(&expected.applied));
    if found.applied_up_to != expected.applied_up_to {
        differing.extend(found.applied_up_to.iter().chain(&expected.applied_up_to));
    }
    let shown = Vec::from_iter(differing.into_iter().take(MIGRATIONS_SHOWN_MAX).map(String::as_str)).join(", ");
    let problem =
        format!("{} lists different migrations on {} and {reference}: {shown}", expected.table, node.name);
    Err(Failure::new(Exit::Conflict, problem)
        .hint("bring all databases to the same migration with your tool, and repeat the command"))
}

#[cfg(test)]
mod tests {
    use super::unique_names;

    #[test]
    fn databases_with_one_name_are_numbered() {
        let names = |names: &str| unique_names(&Vec::from_iter(names.split(' ').map(str::to_owned))).join(" ");
        assert_eq!(names("eu us"), "eu us");
        assert_eq!(names("shop shop-1 Shop"), "shop-1 shop-1-2 Shop-3");
    }
}
