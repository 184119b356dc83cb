//! Recognises a project's migration tool and its folder, by the files that the tool needs.

use crate::command::change::files::{self, has_no_files};
use crate::failure::Failure;
use crate::prisma;
use lockstep_proto::view::Driver;
use std::path::{Path, PathBuf};

/// For the SQL that is captured from migrations that are code. No framework keeps its own there.
const CAPTURED_FOLDER: &str = "sql-migrations";

/// For a project without migrations.
const NEW_FOLDER: &str = "migrations";

/// A framework whose migrations are code.
struct Framework {
    name: &'static str,
    /// One of these files shows it.
    files: &'static [&'static str],
    /// The package that `package.json` must list too.
    package: Option<&'static str>,
    /// `{file}` stands for the file.
    migrate: &'static [&'static str],
    driver: Driver,
}

/// It takes its columns from the database, whatever its settings.
const RAILS: Driver = Driver { names_columns: Some(false), prepares_statements: None };

const PRISMA: Driver = Driver { names_columns: None, prepares_statements: Some(true) };

const UNKNOWN: Driver = Driver { names_columns: None, prepares_statements: None };

const PLAIN: Framework = Framework { name: "", files: &[], package: None, migrate: &[], driver: UNKNOWN };

const FRAMEWORKS: [Framework; 9] = [
    Framework { name: "Django", files: &["manage.py"], migrate: &["python", "manage.py", "migrate"], ..PLAIN },
    Framework { name: "Alembic", files: &["alembic.ini"], migrate: &["alembic", "upgrade", "head"], ..PLAIN },
    Framework {
        name: "Rails",
        files: &["bin/rails"],
        migrate: &["bin/rails", "db:migrate"],
        driver: RAILS,
        ..PLAIN
    },
    Framework {
        name: "Knex",
        files: &["knexfile.js", "knexfile.ts", "knexfile.cjs", "knexfile.mjs"],
        migrate: &["npx", "knex", "migrate:latest"],
        ..PLAIN
    },
    Framework {
        name: "TypeORM",
        files: &[
            "data-source.ts",
            "data-source.js",
            "src/data-source.ts",
            "src/data-source.js",
            "src/database/data-source.ts",
            "src/db/data-source.ts",
            "typeorm.config.ts",
        ],
        package: Some("typeorm"),
        migrate: &["npx", "typeorm", "migration:run", "-d", "{file}"],
        ..PLAIN
    },
    Framework {
        name: "Sequelize",
        files: &[".sequelizerc", "config/config.json", "config/config.js"],
        package: Some("sequelize-cli"),
        migrate: &["npx", "sequelize-cli", "db:migrate"],
        ..PLAIN
    },
    Framework {
        name: "Kysely",
        files: &["kysely.config.ts", "kysely.config.js", ".config/kysely.config.ts", ".config/kysely.config.js"],
        package: Some("kysely-ctl"),
        migrate: &["npx", "kysely", "migrate:latest", "--no-outdated-check"],
        ..PLAIN
    },
    Framework {
        name: "MikroORM",
        files: &[
            "mikro-orm.config.ts",
            "mikro-orm.config.js",
            "src/mikro-orm.config.ts",
            "src/mikro-orm.config.js",
        ],
        package: Some("@mikro-orm/migrations"),
        migrate: &["npx", "mikro-orm", "migration:up"],
        ..PLAIN
    },
    Framework {
        name: "Prisma 8",
        files: &["prisma.config.ts"],
        package: Some("@prisma/orm-postgres"),
        migrate: &["npx", "prisma", "db", "migrate", "--db", "{url}"],
        ..PLAIN
    },
];

/// Where Prisma, Drizzle, Flyway and the tools with numbered SQL files keep them by default.
const SQL_FOLDERS: [&str; 9] = [
    "prisma/migrations",
    "drizzle",
    "src/main/resources/db/migration",
    "migrations",
    "db/migrations",
    "db/migration",
    "database/migrations",
    "sql/migrations",
    "supabase/migrations",
];

/// How a project migrates.
#[derive(Debug)]
pub(super) struct Migrations {
    framework: Option<&'static str>,
    /// Of SQL files.
    pub(super) folder: PathBuf,
    /// Empty if the migrations are written in SQL.
    pub(super) migrate: Vec<String>,
}

impl Migrations {
    pub(super) fn text(&self) -> String {
        let folder = self.folder.display();
        if self.migrate.is_empty() {
            return format!("SQL migrations are in {folder}");
        }
        let framework = self.framework.unwrap_or("the project");
        format!("{framework} migrates with `{}`; its SQL goes into {folder}", self.migrate.join(" "))
    }
}

/// `folder` and `migrate` are what the command line says; they win.
pub(super) fn find(root: &Path, folder: Option<&Path>, migrate: &[String]) -> Result<Migrations, Failure> {
    let captured = || folder.unwrap_or(Path::new(CAPTURED_FOLDER)).to_owned();
    if !migrate.is_empty() {
        return Ok(Migrations { framework: None, folder: captured(), migrate: migrate.to_vec() });
    }

    match frameworks(root)[..] {
        [] => Ok(Migrations { framework: None, folder: sql_folder(root, folder)?, migrate: Vec::new() }),
        [framework] => Ok(Migrations {
            framework: Some(framework.name),
            folder: captured(),
            migrate: command(root, framework),
        }),
        [one, other, ..] => {
            Err(Failure::usage(format!("the project has files of both {} and {}", one.name, other.name)).hint(
                format!(
                    "end the command with the one that migrates these databases, e.g. -- {}",
                    command(root, one).join(" ")
                ),
            ))
        }
    }
}

fn frameworks(root: &Path) -> Vec<&'static Framework> {
    let is_used = |framework: &&Framework| {
        framework.file_in(root).is_some() && framework.package.is_none_or(|name| lists_package(root, name))
    };
    FRAMEWORKS.iter().filter(is_used).collect()
}

impl Framework {
    fn file_in(&self, root: &Path) -> Option<&'static str> {
        self.files.iter().copied().find(|file| root.join(file).is_file())
    }
}

/// Null if the project has no valid one.
fn package_json(root: &Path) -> serde_json::Value {
    let text = files::text(&root.join("package.json")).unwrap_or_default();
    serde_json::from_str(text.trim_start_matches('\u{feff}')).unwrap_or_default()
}

fn lists_package(root: &Path, name: &str) -> bool {
    let package = package_json(root);
    ["dependencies", "devDependencies"].iter().any(|list| package[list].get(name).is_some())
}

/// The risks that the project's framework brings. It rules none out: other programs, such as loaders, may use the same databases.
pub(super) fn driver(root: &Path) -> Driver {
    match frameworks(root)[..] {
        [framework] => framework.driver,
        [] if root.join("prisma/schema.prisma").is_file() => PRISMA,
        _ => UNKNOWN,
    }
}

fn sql_folder(root: &Path, named: Option<&Path>) -> Result<PathBuf, Failure> {
    if let Some(folder) = named {
        // A mistyped name must not pass for a project without migrations.
        return match root.join(folder).is_dir() {
            true => Ok(folder.to_owned()),
            false => Err(Failure::usage(format!("there is no folder {}", folder.display()))),
        };
    }
    prisma::refuse_version_8(root, None)?;
    let installed = FRAMEWORKS.iter().find(|one| one.package.is_some_and(|name| lists_package(root, name)));
    match Vec::from_iter(SQL_FOLDERS.into_iter().filter(|folder| !has_no_files(&root.join(folder))))[..] {
        // Its migrations would be taken for none.
        [] if let Some(Framework { name, migrate, .. }) = installed => {
            Err(Failure::usage(format!("the project uses {name}, but its settings are not in a usual place"))
                .hint(format!(
                    "end the command with the one that migrates, e.g. -- {}",
                    migrate.join(" ").replace("{file}", "FILE")
                ))
                .hint("if the migrations are SQL files, name their folder with --migrations FOLDER"))
        }
        [] => Ok(NEW_FOLDER.into()),
        [folder] => Ok(folder.into()),
        [one, other, ..] => Err(Failure::usage(format!("both {one} and {other} may hold the migrations"))
            .hint("name the right one with --migrations FOLDER")),
    }
}

fn command(root: &Path, framework: &Framework) -> Vec<String> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let has_python = std::env::split_paths(&path).any(|directory| directory.join("python").is_file());
    let file = framework.file_in(root).unwrap_or_default();
    let is_typescript = Path::new(file).extension().is_some_and(|extension| extension == "ts");
    let word = |word: &&str| match *word {
        // Outside a virtual environment, many systems have no `python`.
        "python" if !has_python => "python3".to_owned(),
        "typeorm" if is_typescript && package_json(root)["type"] == "module" => "typeorm-ts-node-esm".to_owned(),
        "typeorm" if is_typescript => "typeorm-ts-node-commonjs".to_owned(),
        word => word.replace("{file}", file),
    };
    framework.migrate.iter().map(word).collect()
}

#[cfg(test)]
mod tests {
    use super::find;
    use std::path::Path;

    #[test]
    fn a_project_is_recognised_by_its_files() {
        for (files, folder, expected) in [
            ("", None, "SQL migrations are in migrations"),
            ("manage.py migrations/0001_a.py", None, "manage.py migrate`; its SQL goes into sql-migrations"),
            ("alembic.ini", Some("sql"), "Alembic migrates with `alembic upgrade head`; its SQL goes into sql"),
            ("bin/rails db/migrate/1_a.rb", None, "Rails migrates with `bin/rails db:migrate`"),
            ("knexfile.ts migrations/1_a.ts", None, "`npx knex migrate:latest`; its SQL goes into sql-migrations"),
            ("prisma/migrations/1_a/migration.sql migrations/.gitkeep", None, "are in prisma/migrations"),
            ("prisma/migrations/1_a/migration.sql migrations/app/2_b/ops.json", None, "migration of Prisma 8"),
            (
                "package.json src/data-source.ts",
                None,
                "`npx typeorm-ts-node-commonjs migration:run -d src/data-source.ts`",
            ),
            ("package.json lib/database.ts", None, "uses TypeORM, but its settings are not in a usual place"),
            ("package.json db/migrations/1_a.sql config/config.json", None, "are in db/migrations"),
            ("manage.py alembic.ini", None, "has files of both Django and Alembic"),
            ("supabase/migrations/1_a.sql", None, "are in supabase/migrations"),
            ("drizzle/0_a.sql migrations/1_a.sql", None, "both drizzle and migrations may hold"),
            ("drizzle/0_a.sql migrations/1_a.sql", Some("drizzle"), "SQL migrations are in drizzle"),
            ("migrations/1_a.sql", Some("migratoins"), "there is no folder migratoins"),
        ] {
            let root = tempfile::tempdir().unwrap();
            for file in files.split_whitespace().map(|file| root.path().join(file)) {
                std::fs::create_dir_all(file.parent().unwrap()).unwrap();
                std::fs::write(file, r#"{ "dependencies": { "typeorm": "1" } }"#).unwrap();
            }
            let found = find(root.path(), folder.map(Path::new), &[]);
            let text = found.map_or_else(|failure| failure.message, |found| found.text());
            assert!(text.contains(expected), "{files}: {text}");
        }
    }
}
