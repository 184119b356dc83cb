//! The format of a case.
//!
//! A case begins with the schema and rows before the change. Each further part begins with a line such as `-- change`, or `-- file` for
//! each file of an upgrade. Lines `-- NAME: VALUE` say what is expected. Every kind of case knows these:
//!
//! * `-- administrator: STATEMENT` prepares the database. Everything else runs as the roles of docs/operate/grants.md.
//! * `-- rows: TABLE NUMBER` is the size that the planner assumes.
//! * `-- since: VERSION` excludes older servers, and `-- only: mariadb` excludes MySQL.
//!
//! The module of `lockstep-tests` that runs a [kind](Kind) describes its other parts and lines.

use anyhow::{Context as _, Result, ensure};
use lockstep_core::Engine;
use lockstep_planner::catalog::Size;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

pub const ENGINES: [Engine; 4] = [Engine::Postgres, Engine::Mariadb, Engine::Mysql, Engine::Sqlite];

/// The parts that are planned.
const PLANNED_PARTS: [&str; 2] = ["change", "file"];

const OTHER_PARTS: [&str; 10] = [
    "afterwards",
    "always",
    "back",
    "both releases",
    "kept",
    "meanwhile",
    "nowhere",
    "old release",
    "plain",
    "waits for",
];

/// What a case checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// One change gives the schema and rows of its plain statements, and can be reverted.
    Golden,
    /// Clients keep working during one change.
    Clients,
    /// Two releases work side by side during an upgrade of several files.
    Upgrade,
}

impl Kind {
    pub const ALL: [Self; 3] = [Self::Golden, Self::Clients, Self::Upgrade];

    /// The folder of an engine's cases, from the repository's root.
    #[must_use]
    pub fn folder(self, engine: Engine) -> PathBuf {
        let parent = match self {
            Self::Golden => "crates/planner/tests/goldens",
            Self::Clients => "tests/cases",
            Self::Upgrade => "tests/cases/upgrades",
        };
        Path::new(parent).join(engine.name())
    }
}

/// A schema with its rows, a change of it, and what is expected.
#[derive(Clone, Debug)]
pub struct Case {
    pub kind: Kind,
    /// The stem of its file.
    pub name: String,
    /// The schema and rows before the change.
    pub before: String,
    /// The files of an upgrade, or the one change.
    pub files: Vec<String>,
    /// The assumed sizes of tables.
    pub sizes: BTreeMap<String, Size>,
    /// The oldest server version that can run it.
    pub since: u32,
    /// The whole file.
    pub text: String,
    /// The engine in whose folder it is. `None`: it has no file.
    pub home: Option<Engine>,
    parts: BTreeMap<&'static str, String>,
}

impl Case {
    /// A case that has no file, and no expectations.
    #[must_use]
    pub fn new(kind: Kind, name: &str, before: &str, files: Vec<String>) -> Self {
        Self {
            kind,
            name: name.to_owned(),
            before: before.to_owned(),
            files,
            sizes: BTreeMap::new(),
            since: 0,
            text: String::new(),
            home: None,
            parts: BTreeMap::new(),
        }
    }

    /// The cases that an engine runs. MySQL also runs MariaDB's goldens and upgrades, unless it has one of the same name.
    ///
    /// # Errors
    ///
    /// As [`Self::in_folder`].
    pub fn all(kind: Kind, engine: Engine) -> Result<Vec<Self>> {
        let mut cases = Self::in_folder(kind, engine)?;
        if engine == Engine::Mysql && kind != Kind::Clients {
            let mut shared = Self::in_folder(kind, Engine::Mariadb)?;
            shared
                .retain(|case| case.expected("only").is_empty() && cases.iter().all(|own| own.name != case.name));
            cases.extend(shared);
        }
        Ok(cases)
    }

    /// The cases in an engine's own folder, by name.
    ///
    /// # Errors
    ///
    /// A file cannot be read, or is no case.
    pub fn in_folder(kind: Kind, engine: Engine) -> Result<Vec<Self>> {
        let read = |path: &PathBuf| {
            let name = path.file_stem().unwrap_or_default().to_string_lossy();
            let case =
                fs::read_to_string(path).map_err(Into::into).and_then(|text| Self::parse(kind, &name, text));
            Ok(Self { home: Some(engine), ..case.with_context(|| path.display().to_string())? })
        };
        files(kind, engine, "sql")?.iter().map(read).collect()
    }

    /// Reads the text of a case.
    ///
    /// # Errors
    ///
    /// It has no change, has a part twice, or has a malformed number.
    pub fn parse(kind: Kind, name: &str, text: String) -> Result<Self> {
        let mut case = Self::new(kind, name, "", Vec::new());
        let mut part = &mut case.before;
        for line in text.split_inclusive('\n') {
            let title = line.trim_end().strip_prefix("-- ").unwrap_or_default();
            if PLANNED_PARTS.contains(&title) {
                part = case.files.push_mut(String::new());
            } else if let Some(title) = OTHER_PARTS.into_iter().find(|known| *known == title) {
                ensure!(!case.parts.contains_key(title), "the line `-- {title}` is there twice");
                part = case.parts.entry(title).or_default();
            } else {
                part.push_str(line);
            }
        }
        match kind {
            Kind::Upgrade => ensure!(!case.files.is_empty(), "an upgrade needs a line `-- file`"),
            Kind::Golden | Kind::Clients => ensure!(case.files.len() == 1, "a case needs one line `-- change`"),
        }

        case.text = text;
        let size = |line: &str| {
            let (table, rows) = line.rsplit_once(' ')?;
            Some((table.to_owned(), Size { rows: rows.parse().ok()?, bytes: None }))
        };
        let sizes: Option<_> = case.expected("rows").into_iter().map(size).collect();
        case.sizes = sizes.context("`-- rows:` needs a table and a number")?;
        case.since =
            case.expected("since").pop().map_or(Ok(0), str::parse).context("`-- since:` needs a number")?;
        Ok(case)
    }

    /// The first file: the only one, unless the case is an upgrade.
    #[must_use]
    pub fn change(&self) -> &str {
        &self.files[0]
    }

    /// The text below the line `-- TITLE`.
    #[must_use]
    pub fn part(&self, title: &str) -> Option<&str> {
        self.parts.get(title).map(String::as_str)
    }

    /// The values of the lines `-- NAME: VALUE`.
    #[must_use]
    pub fn expected(&self, name: &str) -> Vec<&str> {
        let prefix = format!("-- {name}: ");
        self.text.lines().filter_map(|line| line.strip_prefix(&prefix)).collect()
    }

    /// Its file, from the repository's root.
    #[must_use]
    pub fn path(&self) -> Option<PathBuf> {
        Some(self.kind.folder(self.home?).join(format!("{}.sql", self.name)))
    }
}

pub(crate) fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
}

/// The files with an extension in an engine's folder, by name.
pub(crate) fn files(kind: Kind, engine: Engine, extension: &str) -> Result<Vec<PathBuf>> {
    if (kind, engine) == (Kind::Upgrade, Engine::Mysql) {
        // It has only MariaDB's.
        return Ok(Vec::new());
    }
    let folder = root().join(kind.folder(engine));
    let entries = fs::read_dir(&folder).with_context(|| folder.display().to_string())?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
    paths.retain(|path| path.extension() == Some(extension.as_ref()));
    paths.sort();
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::{Case, Kind};

    #[test]
    fn a_case_has_parts_and_expectations() {
        let text =
            "-- gap: a\n-- rows: my table 7\nA;\n-- file\nB;\n-- file\n-- kept: no title\nC;\n-- nowhere\nD;\n";
        let case = Case::parse(Kind::Upgrade, "case", text.to_owned()).unwrap();
        assert_eq!(case.files, ["B;\n", "-- kept: no title\nC;\n"]);
        assert_eq!((case.part("nowhere"), case.part("kept")), (Some("D;\n"), None));
        assert_eq!((case.expected("gap"), case.sizes["my table"].rows), (vec!["a"], 7));
    }

    #[test]
    fn a_malformed_case_is_refused() {
        for (text, problem) in [
            ("A;\n", "one line `-- change`"),
            ("-- change\n-- change\n", "one line `-- change`"),
            ("-- change\n-- back\n-- back\n", "there twice"),
            ("-- rows: users many\n-- change\n", "a table and a number"),
            ("-- since: x\n-- change\n", "needs a number"),
        ] {
            let error = Case::parse(Kind::Golden, "case", text.to_owned()).unwrap_err();
            assert!(error.to_string().contains(problem), "{text}: {error}");
        }
    }
}
