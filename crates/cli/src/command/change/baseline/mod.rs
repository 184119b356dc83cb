//! `lockstep change baseline`: marks what another tool has applied, so that a folder of migrations goes on from there.

use super::{confirm, files, known};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target};
use lockstep_core::change::Spec;
use lockstep_core::step::{Action, Phase};
use lockstep_core::{Engine, Schema};
use lockstep_planner::Catalog;
use lockstep_planner::draft::Draft;
use lockstep_planner::source::{Change, Language};
use lockstep_proto::view;
use std::path::PathBuf;

/// What is missing is named up to here.
const MISSING_SHOWN_MAX: usize = 5;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// A folder of SQL files, or one file
    #[arg(value_name = "FOLDER")]
    folder: PathBuf,
    /// The last change that is already applied, e.g. 0042_orders [default: all are]
    #[arg(long, value_name = "CHANGE")]
    to: Option<String>,
    /// Do not check whether the database has the tables and columns that the files create
    #[arg(long)]
    no_check: bool,
    /// Mark them without asking
    #[arg(short, long)]
    yes: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let changes = up_to(files::read(std::slice::from_ref(&arguments.folder), None)?, arguments.to.as_deref())?;
    let client = context.client().await?;
    if !arguments.no_check {
        check(&changes, &client.catalog().await?)?;
    }
    let sorted = known::sort(&client, changes).await?;
    sorted.known.iter().for_each(|known| context.output.say(&known.text()));
    let (Some(first), Some(last)) = (sorted.pending.first(), sorted.pending.last()) else {
        context.output.say("nothing is left to mark");
        return Ok(Exit::Ok);
    };
    let count = sorted.pending.len();
    confirm(arguments.yes, &format!("mark {count} changes as applied, from {} to {}", first.name, last.name))?;
    let engine = client.status().await?.engine;
    for change in &sorted.pending {
        client.submit(marked(engine, change)).await?;
        let follow = Follow { name: &change.name, target: Target::Settled, is_new: true, shows: Shows::Nothing };
        let exit = follow.run(context).await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
    }
    Ok(Exit::Ok)
}

fn up_to(mut changes: Vec<Change>, last: Option<&str>) -> Result<Vec<Change>, Failure> {
    let Some(last) = last else { return Ok(changes) };
    let Some(at) = changes.iter().position(|change| change.name == last) else {
        let names = changes.iter().rev().take(3).rev().map(|change| change.name.as_str()).collect::<Vec<_>>();
        return Err(Failure::usage(format!("there is no change {last}; the last ones are {}", names.join(", "))));
    };
    changes.truncate(at + 1);
    Ok(changes)
}

/// Whoever marks a change that is not applied gets a schema that lacks it for good, so the databases must have what the files create.
fn check(changes: &[Change], found: &view::Catalog) -> Result<(), Failure> {
    let target = lockstep_planner::Target { engine: found.engine, version: found.engine_version };
    let files = changes.iter().filter(|change| change.language == Language::Sql).map(|change| &change.file);
    let mut made = Catalog::of(Schema::default(), Default::default());
    lockstep_planner::replay_all(target, files, &mut made).map_err(|error| {
        Failure::usage(format!("whether the changes are applied cannot be checked: {error}"))
            .hint("--no-check marks them anyway")
    })?;
    let missing = missing(&made.schema, &found.schema);
    if missing.is_empty() {
        return Ok(());
    }
    let more = missing.len().saturating_sub(MISSING_SHOWN_MAX);
    let shown = missing[..missing.len() - more].join(", ");
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    Err(Failure::new(
        Exit::Conflict,
        format!("not all changes are applied: {} has no {shown}{more}", found.node_name),
    )
    .hint("--to CHANGE marks only those up to one; `lockstep change apply` then runs the others")
    .hint("--no-check marks them anyway"))
}

/// Tables and columns of `made` that are not in `found`.
fn missing(made: &Schema, found: &Schema) -> Vec<String> {
    let mut missing = Vec::new();
    for (name, table) in &made.tables {
        let Some(there) = found.tables.get(name) else {
            missing.push(format!("table {name}"));
            continue;
        };
        let is_there = |name: &str| there.columns.iter().any(|column| column.name.eq_ignore_ascii_case(name));
        let columns = table.columns.iter().filter(|column| !is_there(&column.name));
        missing.extend(columns.map(|column| format!("column {name}.{}", column.name)));
    }
    missing
}

/// A change that does nothing, and says from which file it is.
fn marked(engine: Engine, change: &Change) -> Spec {
    let step = Draft::new("already applied", Phase::Expand, Action::Nothing, Some(Action::Nothing)).step;
    Spec {
        name: change.name.clone(),
        engine,
        description: "applied before, by another tool".to_owned(),
        steps: vec![step],
        block_deadline_ms: Spec::BLOCK_DEADLINE_DEFAULT_MS,
        retention_ms: Some(0),
        source: Some(change.source.clone()),
        limits: Default::default(),
        footprint: None,
        is_urgent: false,
        canary: None,
    }
}

#[cfg(test)]
mod tests {
    use super::{check, up_to};
    use crate::exit::Exit;
    use lockstep_core::{Engine, Version};
    use lockstep_planner::source::{self, Change, File};
    use lockstep_planner::{Catalog, Target};
    use lockstep_proto::view;

    fn change(name: &str, text: &str) -> Change {
        let path = format!("{name}.sql");
        source::file(File { shown: path.clone(), path, text: text.to_owned() }, None).unwrap()
    }

    fn found(schema: &str) -> view::Catalog {
        let mut catalog = Catalog::of(Default::default(), Default::default());
        lockstep_planner::replay(Target { engine: Engine::Postgres, version: 15 }, "schema", schema, &mut catalog)
            .unwrap();
        view::Catalog {
            node_name: "shard-1".to_owned(),
            engine: Engine::Postgres,
            engine_version: 15,
            version: Version(0),
            schema: catalog.schema,
            sizes: Default::default(),
            silences_triggers: false,
            ignored: Vec::new(),
        }
    }

    #[test]
    fn what_the_database_lacks_is_named() {
        let history = [
            change("0001_a", "CREATE TABLE a (id int PRIMARY KEY, gone int); CREATE TABLE old (id int)"),
            change("0002_b", "ALTER TABLE a DROP COLUMN gone; ALTER TABLE a ADD COLUMN b int; DROP TABLE old"),
        ];
        check(&history, &found("CREATE TABLE a (id int PRIMARY KEY, b int); CREATE TABLE other (id int)"))
            .unwrap();
        check(&history[..1], &found("CREATE TABLE a (id int PRIMARY KEY, gone int); CREATE TABLE old (id int)"))
            .unwrap();
        let failure = check(&history, &found("CREATE TABLE a (id int PRIMARY KEY)")).unwrap_err();
        assert_eq!(failure.exit, Exit::Conflict);
        assert_eq!(failure.message, "not all changes are applied: shard-1 has no column public.a.b");
        let failure = check(&history, &found("")).unwrap_err();
        assert!(failure.message.ends_with("has no table public.a"), "{failure}");
        let failure = check(&[change("0001_c", "CREATE TABLE a (id int); CLUSTER a")], &found("")).unwrap_err();
        assert_eq!((failure.exit, failure.hints.len()), (Exit::Usage, 1), "{failure}");
    }

    #[test]
    fn a_history_ends_where_it_is_said() {
        let history = || vec![change("0001_a", "SELECT 1"), change("0002_b", "SELECT 2")];
        let names =
            |last| up_to(history(), last).map(|all| all.into_iter().map(|one| one.name).collect::<Vec<_>>());
        assert_eq!(names(None).unwrap(), ["0001_a", "0002_b"]);
        assert_eq!(names(Some("0001_a")).unwrap(), ["0001_a"]);
        assert!(names(Some("0003_c")).unwrap_err().message.contains("the last ones are 0001_a, 0002_b"));
    }
}
