//! Recognises a framework's migrate command, and turns it into commands that do not migrate.

/// A framework whose commands Lockstep knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Framework {
    Django,
    Alembic,
    Rails,
    Knex,
    TypeOrm,
    Sequelize,
    Kysely,
    MikroOrm,
    /// From version 8 on.
    Prisma,
}

/// The last part of a program's path, or the module of `python -m`.
const PROGRAMS: [(&str, Framework); 17] = [
    ("manage.py", Framework::Django),
    ("django-admin", Framework::Django),
    ("django", Framework::Django),
    ("alembic", Framework::Alembic),
    ("rails", Framework::Rails),
    ("rake", Framework::Rails),
    ("knex", Framework::Knex),
    ("typeorm", Framework::TypeOrm),
    ("typeorm-ts-node-commonjs", Framework::TypeOrm),
    ("typeorm-ts-node-esm", Framework::TypeOrm),
    ("sequelize", Framework::Sequelize),
    ("sequelize-cli", Framework::Sequelize),
    ("kysely", Framework::Kysely),
    ("kysely-ctl", Framework::Kysely),
    ("mikro-orm", Framework::MikroOrm),
    ("mikro-orm-esm", Framework::MikroOrm),
    ("prisma", Framework::Prisma),
];

/// Options that choose the settings or the database. Each has a value.
const OPTIONS_OF_SETTINGS: [&str; 18] = [
    "--database",
    "--settings",
    "--pythonpath",
    "--env",
    "--knexfile",
    "--cwd",
    "-d",
    "--dataSource",
    "-c",
    "--config",
    "--url",
    "--options-path",
    "--migrations-path",
    "-e",
    "--environment",
    "--context",
    "--contextName",
    "--db",
];

/// Flags that every subcommand needs. npm passes on what follows `--`, and Kysely would ask the network for a newer version.
const FLAGS_OF_SETTINGS: [&str; 2] = ["--", "--no-outdated-check"];

/// Options that choose neither a database nor migrations. With django-tenants, the shared schema's history has all migrations.
const OTHER_OPTIONS: [&str; 6] = ["--verbosity", "-v", "--schema", "-s", "--transaction", "-t"];

/// The same, without a value.
const OTHER_FLAGS: [&str; 8] = [
    "--no-advance-ref",
    "--noinput",
    "--no-input",
    "--skip-checks",
    "--shared",
    "--tenant",
    "--verbose",
    "--trace",
];

/// One call of a framework's migrate command.
pub(crate) struct Call {
    pub(crate) framework: Framework,
    /// False if it names an application or a revision.
    pub(crate) runs_all_migrations: bool,
    /// Set for a call in `sh -c`.
    shell: Option<String>,
    /// The words before the subcommand.
    program: Vec<String>,
    /// The arguments that choose the settings or the database.
    settings: Vec<String>,
    /// The `:NAME` of Rails's `db:migrate:NAME`.
    task_suffix: String,
}

impl Call {
    /// The calls of a command, or of `sh -c 'A && B'`. `None` if the command does anything else.
    pub(crate) fn all(words: &[String]) -> Option<Vec<Self>> {
        let [shell, flag, script] = words else { return Some(vec![Self::of(words)?]) };
        if flag != "-c" {
            return Some(vec![Self::of(words)?]);
        }
        let call = |part: &str| {
            let is_plain = !part.contains([';', '|', '&', '`', '(', '\n', '<', '>']);
            let words = Vec::from_iter(part.split_whitespace().map(str::to_owned));
            Some(Self { shell: Some(shell.clone()), ..Self::of(&words).filter(|_| is_plain)? })
        };
        script.split("&&").map(call).collect()
    }

    fn of(words: &[String]) -> Option<Self> {
        let (framework, subcommand_at) = words.iter().enumerate().find_map(|(at, word)| {
            let (_, framework) = PROGRAMS.iter().find(|(program, _)| word.rsplit('/').next() == Some(*program))?;
            Some((*framework, at + words[at..].iter().position(|word| framework.migrates_with(word))?))
        })?;
        let (program, [subcommand, arguments @ ..]) = words.split_at(subcommand_at) else { return None };
        // Rake runs every task that it is given, and Django takes its subcommand first.
        let is_first = PROGRAMS.iter().any(|(name, _)| program.last().is_some_and(|last| last.ends_with(name)));
        if matches!(framework, Framework::Rails | Framework::Django) && !is_first {
            return None;
        }
        // Up to version 7, `prisma migrate` runs SQL files.
        if framework == Framework::Prisma && program.last().is_none_or(|group| group != "db") {
            return None;
        }

        let mut call = Self {
            framework,
            runs_all_migrations: true,
            shell: None,
            program: program.to_vec(),
            settings: Vec::new(),
            task_suffix: subcommand.strip_prefix("db:migrate").unwrap_or_default().to_owned(),
        };
        let mut arguments = arguments.iter();
        while let Some(argument) = arguments.next() {
            let (name, has_value) =
                argument.split_once('=').map_or((&**argument, false), |(name, _)| (name, true));
            let mut value = || if has_value { None } else { arguments.next().cloned() };
            match framework {
                _ if FLAGS_OF_SETTINGS.contains(&name) => call.settings.push(argument.clone()),
                _ if OPTIONS_OF_SETTINGS.contains(&name) => {
                    call.settings.extend([argument.clone()].into_iter().chain(value()));
                }
                _ if OTHER_OPTIONS.contains(&name) => drop(value()),
                _ if OTHER_FLAGS.contains(&name) => {}
                _ if name.starts_with('-') => return None,
                Framework::Alembic if ["head", "heads"].contains(&name) => {}
                Framework::Alembic | Framework::Django => call.runs_all_migrations = false,
                Framework::Rails if has_value => {
                    call.runs_all_migrations &= name != "VERSION";
                    call.settings.push(argument.clone());
                }
                _ => return None,
            }
        }
        Some(call)
    }

    /// A command that connects as this call does, and only reads.
    pub(crate) fn probe(&self) -> Vec<String> {
        match self.framework {
            Framework::Alembic => self.with(&["current"]),
            _ => self.listing(),
        }
    }

    /// A command that lists the migrations.
    pub(crate) fn listing(&self) -> Vec<String> {
        match self.framework {
            Framework::Django => self.with(&["showmigrations", "--plan", "--skip-checks"]),
            Framework::Alembic => self.with(&["history", "--verbose"]),
            Framework::Rails => self.with(&[&format!("db:migrate:status{}", self.task_suffix)]),
            Framework::Knex | Framework::Kysely => self.with(&["migrate:list"]),
            Framework::TypeOrm => self.with(&["migration:show"]),
            Framework::Sequelize => self.with(&["db:migrate:status"]),
            Framework::MikroOrm => self.with(&["migration:pending"]),
            Framework::Prisma => self.with(&["migrate", "--dry-run", "--json"]),
        }
    }

    /// The same call with another subcommand.
    pub(crate) fn with(&self, subcommand: &[&str]) -> Vec<String> {
        let subcommand = Vec::from_iter(subcommand.iter().map(ToString::to_string));
        let words = [&self.program[..], &subcommand, &self.settings].concat();
        match &self.shell {
            Some(shell) => vec![shell.clone(), "-c".to_owned(), words.join(" ")],
            None => words,
        }
    }
}

impl Framework {
    fn migrates_with(self, subcommand: &str) -> bool {
        match self {
            Self::Django => ["migrate", "migrate_schemas"].contains(&subcommand),
            Self::Alembic => subcommand == "upgrade",
            Self::Rails => {
                subcommand == "db:prepare"
                    || (subcommand.starts_with("db:migrate") && !subcommand.starts_with("db:migrate:status"))
            }
            Self::Knex | Self::Kysely => subcommand == "migrate:latest",
            Self::TypeOrm => subcommand == "migration:run",
            Self::Sequelize => subcommand == "db:migrate",
            Self::MikroOrm => subcommand == "migration:up",
            Self::Prisma => subcommand == "migrate",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Call;

    #[test]
    fn a_probe_has_the_settings_of_its_command_and_never_migrates() {
        const SHOW: &str = "showmigrations|--plan|--skip-checks";
        for (migrate, expected) in [
            ("python|manage.py|migrate|--noinput", Some("python|manage.py|SHOW")),
            ("python|-m|django|migrate|shop|-v|0|--settings=live", Some("python|-m|django|SHOW|--settings=live")),
            ("./manage.py|migrate|--database|other", Some("./manage.py|SHOW|--database|other")),
            ("env|A=1|alembic|-c|a.ini|upgrade|head", Some("env|A=1|alembic|-c|a.ini|current")),
            (
                "bin/rails|db:migrate:primary|RAILS_ENV=ci",
                Some("bin/rails|db:migrate:status:primary|RAILS_ENV=ci"),
            ),
            ("npx|knex|migrate:latest|--env|ci", Some("npx|knex|migrate:list|--env|ci")),
            (
                "sh|-c|./manage.py migrate && A=1 ./manage.py migrate_schemas -s base",
                Some("sh|-c|./manage.py SHOW & sh|-c|A=1 ./manage.py SHOW"),
            ),
            (
                "npm|run|typeorm|migration:run|--|-d|a.ts|-t|each",
                Some("npm|run|typeorm|migration:show|--|-d|a.ts"),
            ),
            ("npx|sequelize-cli|db:migrate|--url={url}", Some("npx|sequelize-cli|db:migrate:status|--url={url}")),
            ("npx|mikro-orm|migration:up|--config|a.ts", Some("npx|mikro-orm|migration:pending|--config|a.ts")),
            ("npx|prisma|db|migrate|--db|{url}", Some("npx|prisma|db|migrate|--dry-run|--json|--db|{url}")),
            ("npx|prisma|migrate", None),
            ("npx|typeorm|migration:run|--fake", None),
            ("npx|sequelize-cli|db:migrate|--to|1-a.js", None),
            ("sh|-c|./manage.py migrate && flyway migrate", None),
            ("sh|-c|flyway migrate; ./manage.py migrate", None),
            ("bin/rails|db:migrate:status", None),
            ("bin/rails|db:drop|db:migrate", None),
            ("bin/rails|db:migrate|db:seed", None),
            ("python|manage.py|migrate|--unknown", None),
            ("make|migrate", None),
        ] {
            let calls = Call::all(&Vec::from_iter(migrate.split('|').map(str::to_owned)));
            let probes =
                calls.map(|calls| Vec::from_iter(calls.iter().map(|call| call.probe().join("|"))).join(" & "));
            let probes = probes.map(|text| text.replace(SHOW, "SHOW").replace(&SHOW.replace('|', " "), "SHOW"));
            assert_eq!(probes.as_deref(), expected, "{migrate}");
        }
    }
}
