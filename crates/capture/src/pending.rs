//! Asks a framework which migrations it would run, to find those that nobody has captured.
//!
//! Deliberately absent: running the migrate command.

use crate::framework::{Call, Framework};
use crate::sandbox::{Ids, Server};
use crate::{Base, Command, Error, applied_migrations, folder, prisma};
use lockstep_planner::source::SourceChange;
use std::collections::BTreeSet;
use std::path::Path;

/// A migrate command, turned into one that only reads.
pub struct Question {
    words: Vec<String>,
    /// `None`: the command is the project's own, and prints one migration a line.
    framework: Option<Framework>,
}

impl Question {
    /// `list` is the project's own command, and may be empty. Then the result is `None` for a migrate command that is no known
    /// framework's, or that selects migrations in its own way.
    #[must_use]
    pub fn for_command(words: &[String], list: &[String]) -> Option<Self> {
        if !list.is_empty() {
            return Some(Self { words: list.to_vec(), framework: None });
        }
        let call = Call::all(words)?.into_iter().next().filter(|call| call.runs_all_migrations)?;
        Some(Self { words: call.listing(), framework: Some(call.framework) })
    }

    /// The migrations that `base` lacks and that none of the `files` has. The command runs in `directory`, with a throwaway database.
    ///
    /// # Errors
    ///
    /// See [`Error`].
    pub async fn uncaptured(
        &self,
        base: &Base,
        directory: &Path,
        files: &[SourceChange],
    ) -> Result<Vec<String>, Error> {
        let mut server = Server::start(base).await?;
        let sandbox = server.sandbox(Ids::Usual).await?;
        let applied = applied_migrations(&sandbox, base, &sandbox.schema().await?).await?;
        let output = sandbox.fenced(Command { words: &self.words, directory }.run(&sandbox.address)).await?;
        let pending = pending(self.framework, &output, &applied)?;
        Ok(pending.into_iter().filter(|migration| !has_file(migration, files)).map(str::to_owned).collect())
    }
}

/// `applied` are the rows of the framework's table.
fn pending<'a>(
    framework: Option<Framework>,
    listing: &'a str,
    applied: &BTreeSet<String>,
) -> Result<Vec<&'a str>, Error> {
    use Framework::{Alembic, Django, Knex, Kysely, MikroOrm, Prisma, Rails, Sequelize, TypeOrm};
    let migration: fn(&str) -> Option<&str> = match framework {
        None => |line| Some(line.trim()).filter(|name| !name.is_empty()),
        Some(Django) => |line| line.strip_prefix("[ ]")?.split_whitespace().next(),
        Some(Rails) => |line| line.trim_start().strip_prefix("down ")?.split_whitespace().next(),
        Some(Knex) => |line| Some(line.trim()).filter(|name| name.contains('.') && !name.contains(' ')),
        // In a pipeline, Kysely begins each line with its level.
        Some(TypeOrm | Kysely) => |line| Some(line.split_once("[ ] ")?.1.trim()),
        Some(Sequelize) => |line| Some(line.strip_prefix("down ")?.trim()),
        Some(MikroOrm) => {
            |line| Some(line.trim().strip_circumfix('│', '│')?.trim()).filter(|name| *name != "Name")
        }
        Some(Alembic) => return Ok(pending_revisions(&revisions(listing), applied)),
        Some(Prisma) => return Ok(prisma::route(listing)?.iter().map(|edge| edge.dir_name).collect()),
    };
    Ok(listing.lines().filter_map(migration).filter(|migration| !applied.contains(*migration)).collect())
}

/// A migration of Alembic.
struct Revision<'a> {
    id: &'a str,
    /// Its parents and dependencies. A dependency may be a branch label, or the beginning of an id.
    needs: Vec<&'a str>,
    labels: Vec<&'a str>,
}

/// Reads `alembic history --verbose`, which lists the newest first, and indents docstrings.
fn revisions(listing: &str) -> Vec<Revision<'_>> {
    let mut revisions = Vec::new();
    for (key, value) in listing.lines().filter_map(|line| line.split_once(": ")) {
        match (key, revisions.last_mut()) {
            ("Rev", _) => {
                let id = value.split_once(" (").map_or(value, |(id, _)| id);
                revisions.push(Revision { id, needs: Vec::new(), labels: Vec::new() });
            }
            ("Parent" | "Merges" | "Also depends on", Some(revision)) => revision.needs.extend(value.split(", ")),
            ("Branch names", Some(revision)) => revision.labels.extend(value.split(", ")),
            _ => {}
        }
    }
    revisions
}

/// Those that are no ancestor of an applied head.
fn pending_revisions<'a>(revisions: &[Revision<'a>], heads: &BTreeSet<String>) -> Vec<&'a str> {
    let with_id = |id: &str| revisions.iter().find(|revision| revision.id == id);
    let named = |name: &str| {
        with_id(name)
            .or_else(|| revisions.iter().rfind(|revision| revision.labels.contains(&name)))
            .or_else(|| revisions.iter().find(|revision| revision.id.starts_with(name)))
    };
    // An unknown head is of a newer release, which has migrated the database.
    let Some(mut unvisited) = heads.iter().map(|head| with_id(head)).collect::<Option<Vec<_>>>() else {
        return Vec::new();
    };
    let mut applied = BTreeSet::new();
    while let Some(revision) = unvisited.pop() {
        if applied.insert(revision.id) {
            unvisited.extend(revision.needs.iter().filter_map(|name| named(name)));
        }
    }
    revisions.iter().map(|revision| revision.id).filter(|id| !applied.contains(id)).collect()
}

/// A file that was written by hand may record the migration itself, Django's without its application.
fn has_file(migration: &str, files: &[SourceChange]) -> bool {
    let names = [migration, migration.split_once('.').map_or(migration, |(_, name)| name)];
    files.iter().any(|change| match folder::migration_of(change) {
        Some(captured) => captured == migration,
        None => names.iter().any(|name| change.file.text.contains(&format!("'{name}'"))),
    })
}

#[cfg(test)]
mod tests {
    use super::pending;
    use crate::framework::Framework::{Alembic, Django, Knex, Kysely, MikroOrm, Rails, Sequelize, TypeOrm};

    const TWO_BRANCHES: &str = "\
Rev: a2 (head)\nParent: a1\nAlso depends on: billing\nPath: a2.py\n\n    Rev: x\n    mail -> email\n
Rev: a1\nParent: <base>\nPath: a1.py\n
Rev: b2 (head)\nParent: b1\nBranch names: billing\nPath: b2.py\n
Rev: b1 (branchpoint)\nParent: <base>\nBranches into: b2, a2\nBranch names: billing\nPath: b1.py\n";

    #[test]
    fn each_framework_names_its_pending_migrations() {
        let merged = "Rev: c (head) (mergepoint)\nMerges: a, b\nRev: a\nParent: <base>\nRev: b\nParent: <base>";
        for (framework, listing, applied, expected) in [
            (Django, "[X]  shop.0001\n[ ]  shop.0002", "shop.0001", "shop.0002"),
            (Alembic, TWO_BRANCHES, "", "a2 a1 b2 b1"),
            (Alembic, TWO_BRANCHES, "a1 b1", "a2 b2"),
            (Alembic, TWO_BRANCHES, "a2", "b2"),
            (Alembic, TWO_BRANCHES, "newer", ""),
            (Alembic, merged, "a", "c b"),
            (Alembic, merged, "c", ""),
            (Rails, " Status   Migration ID\n   up     1  A\n  down    2  B", "1", "2"),
            (Knex, "Found 1 Completed Migration file/files.\n1_a.js\n2_b.js\n", "1_a.js", "2_b.js"),
            (TypeOrm, "[X] 1 A1\n[ ] B2", "A1", "B2"),
            (Kysely, "[info] Found 2 migrations:\n[log] [✓] 1_a\n[log] [ ] 2_b", "1_a", "2_b"),
            (Sequelize, "Using environment \"test\".\nup 1-a.js\ndown 2-b.js", "1-a.js", "2-b.js"),
            (MikroOrm, "┌──────┐\n│ Name │\n├──────┤\n│ B2   │\n└──────┘", "", "B2"),
        ] {
            let applied = applied.split_whitespace().map(str::to_owned).collect();
            assert_eq!(
                pending(Some(framework), listing, &applied).unwrap().join(" "),
                expected,
                "{framework:?} {applied:?}"
            );
        }
    }
}
