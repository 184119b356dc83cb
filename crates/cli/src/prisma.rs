//! Prisma 8 keeps its migrations as operations in `migrations/app/NAME/ops.json`, and no longer writes to the folder of SQL files.

use crate::failure::Failure;
use std::path::{Path, PathBuf};

/// Fails if the project in `root` has such a migration. `sql_folder` is that of its SQL files, if known.
pub(crate) fn refuse_version_8(root: &Path, sql_folder: Option<&Path>) -> Result<(), Failure> {
    // The settings may name another folder, in one of their strings.
    let settings = std::fs::read_to_string(root.join("prisma.config.ts")).unwrap_or_default();
    let named = settings.split(['"', '\'', '`']).filter(|text| !text.contains(char::is_whitespace));
    let in_project = ["migrations", "prisma/migrations"].into_iter().chain(named).map(|folder| root.join(folder));
    // The folder of SQL files may be `PACKAGE/prisma/migrations`.
    let in_package = sql_folder.and_then(|folder| Some(folder.parent()?.parent()?.join("migrations")));

    match in_project.chain(in_package).find_map(|folder| first_migration(&folder.join("app"))) {
        None => Ok(()),
        Some(migration) => Err(Failure::usage(format!(
            "{} is a migration of Prisma 8, but the project has no migrate command; nothing was changed",
            migration.display()
        ))
        .hint(r#"on PostgreSQL, set `migrate = ["npx", "prisma", "db", "migrate", "--db", "{url}"]` in lockstep.toml, and run `lockstep init` again"#)),
    }
}

fn first_migration(folder: &Path) -> Option<PathBuf> {
    let paths = std::fs::read_dir(folder).ok()?.filter_map(|entry| Some(entry.ok()?.path()));
    paths.filter(|path| ["ops.json", "migration.json"].iter().any(|file| path.join(file).is_file())).min()
}
