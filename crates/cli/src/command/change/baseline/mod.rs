//! `lockstep change baseline`: marks what another tool has applied, so that a folder of migrations goes on from there.

pub(crate) mod history;

use super::{confirm, files, known};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target};
use history::Listed;
use lockstep_client::Client;
use lockstep_core::change::Spec;
use lockstep_core::drift::Ignored;
use lockstep_core::footprint::Object;
use lockstep_core::step::{Action, Phase, Step};
use lockstep_core::{Engine, Schema};
use lockstep_planner::applied::{self, Mismatch};
use lockstep_planner::catalog::Known;
use lockstep_planner::source::{File, Language, SourceChange};
use lockstep_planner::{Catalog, replay_all};
use lockstep_presentation::wording;
use lockstep_proto::view;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Items of a list that are named; the others are counted.
const SHOWN_MAX: usize = 5;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// A folder of SQL files, or one file [default: the folder in lockstep.toml]
    #[arg(value_name = "FOLDER")]
    folder: Option<PathBuf>,
    /// The last change that is already applied, e.g. 0042_orders [default: those that the migration tool's table lists, or else all]
    #[arg(long, value_name = "CHANGE")]
    to: Option<String>,
    /// Do not compare the database with what the files create and drop, and do not read the migration tool's table
    #[arg(long)]
    no_check: bool,
    /// Mark them without asking
    #[arg(short, long)]
    yes: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let folder = match &arguments.folder {
        Some(folder) => folder,
        None => &context.project()?.ok_or_else(|| Failure::usage("name the folder of migrations"))?.folder,
    };
    let mut changes = up_to(files::read(std::slice::from_ref(folder), None)?, arguments.to.as_deref())?;
    let client = context.client().await?;
    if arguments.to.is_none() && !arguments.no_check {
        changes = listed_by_tool(&client, changes, context).await?;
    }
    if !arguments.no_check {
        let unchecked = check(&changes, &client.catalog().await?)?;
        if !unchecked.is_empty() {
            context.output.say(&format!(
                "warning: cannot check whether these statements are applied: {}",
                listed(&unchecked)
            ));
        }
    }
    let sorted = known::sort(&client, changes).await?;
    sorted.known.iter().for_each(|known| context.output.say(&known.text()));
    let (Some(first), Some(last)) = (sorted.pending.first(), sorted.pending.last()) else {
        context.output.say("nothing is left to mark");
        return Ok(Exit::Ok);
    };
    let count = sorted.pending.len();
    confirm(arguments.yes, &format!("mark {count} changes as applied, from {} to {}", first.name, last.name))?;
    mark(&client, &sorted.pending, context).await
}

/// The changes that the migration tool's table lists. All of them if it lists none: the table may belong to another folder.
async fn listed_by_tool(
    client: &Client,
    changes: Vec<SourceChange>,
    context: &Context,
) -> Result<Vec<SourceChange>, Failure> {
    let Some(Listed { table, applied }) = history::listed(client, &changes).await? else { return Ok(changes) };
    if applied.is_empty() {
        context.output.say(&format!("warning: {table} lists none of these migrations, so it is not used"));
        return Ok(changes);
    }
    context.output.say(&format!("{table} lists {} of the {} migrations", applied.len(), changes.len()));
    Ok(applied)
}

/// Marks changes that the cluster does not have yet, and waits for each.
pub(crate) async fn mark(client: &Client, changes: &[SourceChange], context: &Context) -> Result<Exit, Failure> {
    let engine = client.status().await?.engine;
    for change in changes {
        client.submit(marked(engine, change)).await?;
        let follow = Follow { name: &change.name, target: Target::Settled, is_new: true, shows: Shows::Nothing };
        let exit = follow.run(context).await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
    }
    Ok(Exit::Ok)
}

fn up_to(mut changes: Vec<SourceChange>, last: Option<&str>) -> Result<Vec<SourceChange>, Failure> {
    let Some(last) = last else { return Ok(changes) };
    let Some(at) = changes.iter().position(|change| change.name == last) else {
        let names = changes.iter().rev().take(3).rev().map(|change| change.name.as_str()).collect::<Vec<_>>();
        return Err(Failure::usage(format!("there is no change {last}; the last ones are {}", names.join(", "))));
    };
    changes.truncate(at + 1);
    Ok(changes)
}

/// A catalog without objects, in which names mean what they mean in `schema`.
fn empty_like(schema: &Schema) -> Catalog {
    let mut empty = Schema::default();
    schema.template().into_iter().for_each(|template| empty.set_template(template));
    Catalog::of(empty, Default::default())
}

/// Whoever marks a change that is not applied gets a schema that lacks it for good, so the databases must have what the files create.
/// Returns the places of the statements that cannot be checked.
pub(crate) fn check(changes: &[SourceChange], found: &view::Catalog) -> Result<Vec<String>, Failure> {
    let target = lockstep_planner::Target { engine: found.engine, version: found.engine_version };
    let files = changes.iter().filter(|change| change.language == Language::Sql).map(|change| &change.file);
    let mut made = empty_like(&found.schema);
    let unchecked = replay_all(target, files.clone(), &mut made).map_err(|error| {
        Failure::usage(format!("whether the changes are applied cannot be checked: {error}"))
            .hint("--no-check marks them anyway")
    })?;
    let expected = Ignored { patterns: found.ignored.clone() }.strip(made.schema.clone());
    let mut mismatches = applied::mismatches(found.engine, &expected, &found.schema);
    let there = applied::droppable(&found.schema);
    mismatches.extend(dropped(target, files, &made).intersection(&there).cloned().map(Mismatch::Left));
    if mismatches.is_empty() {
        return Ok(unchecked);
    }
    Err(Failure::new(
        Exit::Conflict,
        format!("not all changes are applied: {} {}", found.node_name, listed(&mismatches)),
    )
    .hint(wording::BASELINE_UP_TO)
    .hint("--no-check marks them anyway"))
}

fn listed(items: &[impl ToString]) -> String {
    let more = (items.len() > SHOWN_MAX).then(|| format!("and {} more", items.len() - SHOWN_MAX));
    Vec::from_iter(items.iter().take(SHOWN_MAX).map(ToString::to_string).chain(more)).join(", ")
}

/// What one of the files leaves behind, and `made`, their end result, no longer has. Of a table, only the table itself.
fn dropped<'a>(
    target: lockstep_planner::Target,
    files: impl Iterator<Item = &'a File>,
    made: &Catalog,
) -> BTreeSet<Object> {
    let mut catalog = empty_like(&made.schema);
    let mut seen = BTreeSet::new();
    for file in files {
        // By itself, a file may be refused for the sake of clients. What it would have created is then not looked for.
        let _ = replay_all(target, [file], &mut catalog);
        seen.extend(applied::droppable(&catalog.schema));
    }
    let kept = made.schema.definitions();
    seen.retain(|object| match (&object.table, made.table(object.owner())) {
        (_, Known::Unknown) | (Some(_), Known::Absent) => false,
        _ => !kept.contains_key(object),
    });
    seen
}

/// A change that does nothing, and says from which file it is.
fn marked(engine: Engine, change: &SourceChange) -> Spec {
    let step = Step::new("already applied", Phase::Expand, Action::Nothing, Some(Action::Nothing));
    Spec {
        description: "applied before, by another tool".to_owned(),
        retention_ms: Some(0),
        source: Some(change.source.clone()),
        ..Spec::new(&change.name, engine, vec![step])
    }
}

#[cfg(test)]
mod tests {
    use super::{check, up_to};
    use crate::exit::Exit;
    use lockstep_core::{Engine, Version};
    use lockstep_planner::source::{self, File, SourceChange};
    use lockstep_planner::{Catalog, Target};
    use lockstep_proto::view;

    fn change(name: &str, text: &str) -> SourceChange {
        let path = format!("{name}.sql");
        source::file(File { shown: path.clone(), path, text: text.to_owned() }, None).unwrap()
    }

    fn found(schema: &str) -> view::Catalog {
        found_on(Target { engine: Engine::Postgres, version: 15 }, schema)
    }

    fn found_on(target: Target, schema: &str) -> view::Catalog {
        let mut catalog = Catalog::of(Default::default(), Default::default());
        lockstep_planner::replay(target, "schema", schema, &mut catalog).unwrap();
        view::Catalog {
            node_name: "shard-1".to_owned(),
            engine: target.engine,
            engine_version: target.version,
            version: Version(0),
            schema: catalog.schema,
            sizes: Default::default(),
            silences_triggers: false,
            acts_for_owner: false,
            mysql: Default::default(),
            facts: Default::default(),
            rails_selects_all: Vec::new(),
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
        let failure = check(&[change("0001_c", "CREATE TABLE a (id int); '")], &found("")).unwrap_err();
        assert_eq!((failure.exit, failure.hints.len()), (Exit::Usage, 1), "{failure}");
    }

    #[test]
    fn a_migration_that_is_not_applied_is_noticed() {
        let first = "CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE a (id int PRIMARY KEY, b int); CREATE INDEX old ON a (b);
            CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'; CREATE TABLE z (id int);";
        for (second, expected) in [
            ("CREATE INDEX by_b ON a (b, id)", "has no index by_b of public.a"),
            ("ALTER TABLE a ADD CONSTRAINT big CHECK (b > 9)", "has no constraint big of public.a"),
            ("ALTER TABLE a ADD UNIQUE (b)", "has no constraint a_b_key of public.a"),
            (
                "CREATE TRIGGER t BEFORE INSERT ON a FOR EACH ROW EXECUTE FUNCTION f()",
                "has no trigger t of public.a",
            ),
            ("CREATE POLICY p ON a USING (b > 0)", "has no policy p of public.a"),
            ("CREATE VIEW v AS SELECT id FROM a", "has no view public.v"),
            ("CREATE TYPE size AS ENUM ('s')", "has no type public.size"),
            ("ALTER TYPE mood ADD VALUE 'ok'", "has type public.mood as enum 'sad' instead of enum 'sad', 'ok'"),
            ("ALTER TABLE a ALTER b TYPE bigint", "has column public.a.b as integer instead of bigint"),
            ("ALTER TABLE a ALTER b SET NOT NULL", "has column public.a.b as integer instead of integer not null"),
            ("DROP INDEX old", "still has index old of public.a"),
            ("DROP TABLE z", "still has table public.z"),
        ] {
            let history = [change("0001_a", first), change("0002_b", second)];
            check(&history, &found(&format!("{first} {second}"))).unwrap();
            let failure = check(&history, &found(first)).expect_err(second);
            assert_eq!(failure.message, format!("not all changes are applied: shard-1 {expected}"));
        }
    }

    #[test]
    fn a_history_that_begins_in_the_middle_is_checked_as_far_as_it_goes() {
        let history = [change("0040_a", "ALTER TABLE a ADD COLUMN b int;\nALTER TABLE a DROP COLUMN old")];
        for (engine, version) in [(Engine::Postgres, 15), (Engine::Mariadb, 1011)] {
            let checked = |schema| check(&history, &found_on(Target { engine, version }, schema));
            assert_eq!(checked("CREATE TABLE a (id int, b int)").unwrap(), ["0040_a.sql: line 2"]);
            assert!(checked("CREATE TABLE a (id int)").unwrap_err().message.contains("has no column"));
        }
    }

    #[test]
    fn a_rename_in_a_block_is_followed() {
        let (first, renamed) = ("CREATE TABLE a (id int, old int)", "CREATE TABLE a (id int, new int)");
        let rename = "ALTER TABLE a RENAME COLUMN old TO new";
        let has =
            |column| format!("EXISTS (SELECT FROM information_schema.columns WHERE column_name = '{column}')");
        for (body, after) in [
            (format!("{rename}; EXCEPTION WHEN undefined_column THEN NULL;"), renamed),
            (format!("IF {} AND NOT {} THEN {rename}; END IF;", has("old"), has("new")), renamed),
            (
                "IF to_regclass('b') IS NULL THEN ALTER TABLE gone RENAME TO c; EXECUTE 'ALTER TABLE a RENAME TO b'; END IF;".to_owned(),
                "CREATE TABLE b (id int, old int)",
            ),
        ] {
            let history = [change("0001_a", first), change("0002_b", &format!("DO $$ BEGIN {body} END $$"))];
            check(&history, &found(after)).expect(&body);
            check(&history, &found(first)).expect_err(&body);
        }
    }

    #[test]
    fn what_a_server_or_a_setting_explains_is_no_mismatch() {
        let history = [change("0001_a", "CREATE TABLE a (id int PRIMARY KEY); CREATE INDEX try_1 ON a (id)")];
        let renamed = found("CREATE TABLE a (id int CONSTRAINT other PRIMARY KEY)");
        check(&history, &view::Catalog { ignored: vec!["public.a.try_*".to_owned()], ..renamed }).unwrap();

        let history = [change("0001_a", "CREATE TABLE a (id int UNIQUE, PRIMARY KEY (id))")];
        check(&history, &found("CREATE TABLE a (id int PRIMARY KEY)")).unwrap();

        let history = [change("0001_a", "CREATE TABLE a (id int PRIMARY KEY, b text)")];
        let mariadb = Target { engine: Engine::Mariadb, version: 1011 };
        check(&history, &found_on(mariadb, "CREATE TABLE a (id int(4) PRIMARY KEY, b mediumtext)")).unwrap();
        check(&history, &found_on(mariadb, "CREATE TABLE a (id bigint PRIMARY KEY, b text)")).unwrap_err();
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
