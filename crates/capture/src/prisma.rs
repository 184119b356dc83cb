//! Prisma 8 keeps each migration's SQL in `ops.json`, and skips a data operation unless its check finds rows. On an empty database, a
//! recording would miss that operation. So Prisma is only asked for its route, and the files are written from the operations.
//!
//! Deliberately absent: the rows of `prisma.contract`. They copy the project's snapshots, and no command needs them.

mod operation;

use crate::draft::{Draft, terminated, undecided};
use crate::effect::Names;
use crate::folder::Folder;
use crate::framework::Call;
use crate::sandbox::{Ids, Server};
use crate::{Base, Capture, Command, Error, applied_migrations, replay, sources};
use lockstep_core::Engine::Postgres;
use lockstep_planner::bookkeeping::BUILT_IN;
use lockstep_planner::source::SourceChange;
use operation::Operation;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::path::{Path, PathBuf};

/// In the folder of each migration.
pub(crate) const OPERATIONS: &str = "ops.json";

const SIGNATURES: &str = "prisma.signatures";

/// Prisma's name for the contract of an empty database.
const EMPTY: &str = "empty";

/// A migration that Prisma would apply. It leads from one contract to another, each known by its hash.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Edge<'a> {
    /// `app`, or the name of an extension.
    space_id: &'a str,
    pub(crate) dir_name: &'a str,
    migration_hash: &'a str,
    from: Option<&'a str>,
    to: &'a str,
}

/// Reads the output of `prisma db migrate --dry-run --json`.
pub(crate) fn route(output: &str) -> Result<Vec<Edge<'_>>, Error> {
    #[derive(Deserialize)]
    struct Answer<'a> {
        #[serde(borrow)]
        result: Route<'a>,
    }
    #[derive(Deserialize)]
    struct Route<'a> {
        #[serde(borrow)]
        migrations: Vec<Edge<'a>>,
    }
    let answer = serde_json::from_str::<Answer<'_>>(output.trim_end().lines().last().unwrap_or_default());
    answer
        .map(|answer| answer.result.migrations)
        .map_err(|source| Error::PrismaUnreadable { what: "the route".to_owned(), source })
}

/// As [`crate::capture`], on a server whose probe has passed.
pub(crate) async fn capture(
    server: &mut Server,
    base: &Base,
    call: &Call,
    directory: &Path,
    existing: &[SourceChange],
) -> Result<Capture, Error> {
    let sandbox = server.sandbox(Ids::Usual).await?;
    let schema = sandbox.schema().await?;
    if !BUILT_IN.iter().any(|history| history.tool == "prisma" && history.tables_in(&schema).next().is_some()) {
        return Err(Error::PrismaUnsigned);
    }
    let applied = applied_migrations(&sandbox, base, &schema).await?;
    let run = async |words: Vec<String>| {
        sandbox.fenced(Command { words: &words, directory }.run(&sandbox.address)).await
    };
    let listing = run(call.listing()).await?;
    // Otherwise Prisma would note in the project where the throwaway database is.
    run(call.with(&["migrate", "--no-advance-ref"])).await?;
    let (wanted, names) = (sandbox.schema().await?, sandbox.names().await?);

    let (mut folder, project_files) = (Folder::new(existing), sources::files(directory)?);
    for edge in route(&listing)? {
        folder.add_migration(Migration::read(edge, directory, &project_files)?.draft(&names)?)?;
    }
    let files = folder.finish(&applied)?;
    if !files.is_empty() {
        replay(&server.sandbox(Ids::Usual).await?, &files, &wanted).await?;
    }
    Ok(Capture { files, applied, ..Capture::default() })
}

struct Migration<'a> {
    edge: Edge<'a>,
    /// That of all spaces.
    migrations_folder: PathBuf,
    operations: Vec<Operation>,
    /// The names of the data changes that it stands for. A signature lists all that have run.
    invariants: Vec<String>,
}

impl<'a> Migration<'a> {
    /// The settings choose the folder, and they are code. So it is found by the migration's name and hash.
    fn read(edge: Edge<'a>, project: &Path, project_files: &[PathBuf]) -> Result<Self, Error> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Manifest {
            migration_hash: String,
            provided_invariants: Vec<String>,
        }
        let ending = Path::new(edge.space_id).join(edge.dir_name).join(OPERATIONS);
        for path in project_files.iter().filter(|path| path.ends_with(&ending)).map(|path| project.join(path)) {
            let manifest: Manifest = read_json(&path.with_file_name("migration.json"))?;
            if manifest.migration_hash == edge.migration_hash {
                let migrations_folder = path.ancestors().nth(ending.iter().count()).unwrap_or(project).to_owned();
                let (operations, invariants) = (read_json(&path)?, manifest.provided_invariants);
                return Ok(Self { edge, migrations_folder, operations, invariants });
            }
        }
        Err(Error::PrismaMigrationMissing(ending))
    }

    fn draft(&self, names: &Names) -> Result<Draft, Error> {
        let (mut lines, mut definitions, mut is_decided) = (Vec::new(), Vec::new(), true);
        for operation in &self.operations {
            let statements = operation.statements()?;
            let sql = Vec::from_iter(statements.iter().map(|text| terminated(Postgres, text)));
            match operation.doubt(names) {
                None => lines.extend(sql.iter().cloned()),
                Some(cause) => {
                    lines.push(undecided(&cause, &sql));
                    is_decided = false;
                }
            }
            definitions.extend(sql.into_iter().filter(|_| !operation.is_of_data()));
        }
        let records = format!("{}\n{}\n", self.signature()?, self.ledger_row());
        Ok(Draft {
            migration: self.edge.dir_name.to_owned(),
            body: String::from_iter(lines.iter().map(|line| format!("{line}\n"))) + &records,
            definitions: definitions.join("\n"),
            records,
            is_decided,
            ..Draft::default()
        })
    }

    /// The write by which Prisma knows which contract a database has.
    fn signature(&self) -> Result<String, Error> {
        let Edge { space_id, from, to, .. } = self.edge;
        let (space, invariants) =
            (literal(space_id), Vec::from_iter(self.invariants.iter().map(|name| literal(name))));
        let invariants = format!("ARRAY[{}]::text[]", invariants.join(", "));
        let Some(from) = from else {
            let values = [space, literal(to), self.profile(to)?, invariants].join(", ");
            let insert =
                format!("INSERT INTO {SIGNATURES} (space, core_hash, profile_hash, invariants) VALUES ({values})");
            return Ok(format!("-- lockstep: history space\n{insert};"));
        };

        let update = |old: &str, new: &str, operator: &str| {
            let changed = (!self.invariants.is_empty()).then(|| {
                format!(", invariants = ARRAY(SELECT unnest(invariants) {operator} SELECT unnest({invariants}) ORDER BY 1)")
            });
            Ok::<_, Error>(format!(
                "UPDATE {SIGNATURES} SET core_hash = {}, profile_hash = {}, signed_at = now(){} WHERE space = {space} AND core_hash = {}",
                literal(new),
                self.profile(new)?,
                changed.unwrap_or_default(),
                literal(old),
            ))
        };
        let (forward, revert) = (update(from, to, "UNION")?, update(to, from, "EXCEPT")?);
        Ok(format!("-- lockstep: history space\n-- lockstep: revert {revert}\n{forward};"))
    }

    /// The hash of a contract's requirements on the server, as a literal.
    fn profile(&self, contract: &str) -> Result<String, Error> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Contract {
            profile_hash: String,
        }
        let path = self.migrations_folder.join("snapshots").join(contract).join("contract.json");
        Ok(literal(&read_json::<Contract>(&path)?.profile_hash))
    }

    /// It lists the operations without their SQL, which can be larger than a step may be.
    fn ledger_row(&self) -> String {
        let Edge { space_id, dir_name, migration_hash, from, to } = self.edge;
        let operations = serde_json::Value::from_iter(self.operations.iter().map(Operation::summary)).to_string();
        let values =
            [space_id, dir_name, migration_hash, from.unwrap_or(EMPTY), to, &operations].map(literal).join(", ");
        format!(
            "-- lockstep: history migration_name\nINSERT INTO prisma.ledger \
             (space, migration_name, migration_hash, origin_core_hash, destination_core_hash, operations) VALUES ({values});"
        )
    }
}

fn literal(text: &str) -> String {
    lockstep_sql::literal(Postgres, text)
}

fn read_json<T: DeserializeOwned>(path: &Path) -> Result<T, Error> {
    let text = std::fs::read(path).map_err(|source| Error::SourceUnreadable { path: path.to_owned(), source })?;
    serde_json::from_slice(&text)
        .map_err(|source| Error::PrismaUnreadable { what: path.display().to_string(), source })
}
