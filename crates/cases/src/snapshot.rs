//! Beside each golden and upgrade case lies `NAME.plan`: the plan that has run on a real server.
//!
//! Its last line is that server's [`Reading`]. The planner is pure, so the same reading gives the same plan without a server. While it
//! does, running the plan again proves nothing new about the planner.

use crate::case::{files, root};
use crate::{Case, Kind, Reading, print};
use anyhow::{Context as _, Result, bail, ensure};
use lockstep_core::Engine;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::PathBuf;

/// The kinds of cases that have snapshots.
pub const KINDS: [Kind; 2] = [Kind::Golden, Kind::Upgrade];

const EXTENSION: &str = "plan";

/// Begins the last line.
const INPUT: &str = "planned from: ";

/// A committed plan.
pub struct Snapshot {
    /// What it was planned from.
    pub reading: Reading,
    plan: String,
    case_checksum: u32,
}

#[derive(Serialize, Deserialize)]
struct Input {
    case_checksum: u32,
    reading: Reading,
}

impl Snapshot {
    /// The snapshot of a case.
    ///
    /// # Errors
    ///
    /// It is missing or malformed.
    pub fn of(case: &Case) -> Result<Self> {
        Self::parse(&fs::read_to_string(path(case)?).context("it has no snapshot")?)
    }

    fn parse(text: &str) -> Result<Self> {
        let (plan, input) = text.rsplit_once(&format!("\n{INPUT}")).context("its snapshot lacks the last line")?;
        let Input { case_checksum, reading } =
            serde_json::from_str(input).context("its snapshot is unreadable")?;
        Ok(Self { reading, plan: plan.to_owned(), case_checksum })
    }

    /// Checks without a server that the case still has this plan.
    ///
    /// # Errors
    ///
    /// The first line that differs.
    pub fn check(&self, case: &Case) -> Result<()> {
        ensure!(self.case_checksum == checksum(case), "it was edited after its plan has run");
        let planned = case.plan(&self.reading);
        self.compare(&print::outcome(&planned))?;
        if case.kind == Kind::Golden {
            case.check_other_catalogs(&self.reading, &planned)?;
        }
        Ok(())
    }

    /// Checks that today's reading of a server gives this plan too. Another engine or version may give another.
    ///
    /// # Errors
    ///
    /// The first line that differs.
    pub fn check_server(&self, case: &Case, reading: &Reading) -> Result<()> {
        if (reading.engine, reading.version) != (self.reading.engine, self.reading.version) {
            return Ok(());
        }
        self.compare(&print::outcome(&case.plan(reading)))
    }

    fn compare(&self, plan: &str) -> Result<()> {
        if plan == self.plan {
            return Ok(());
        }
        let same = plan.lines().zip(self.plan.lines()).take_while(|(new, old)| new == old).count();
        let [old, new] = [&self.plan, plan].map(|plan| plan.lines().nth(same).unwrap_or_default());
        bail!("its plan differs from line {} of its snapshot on:\n- {old}\n+ {new}", same + 1)
    }
}

/// Writes the snapshot of a case. Call it only after the plan has run on the server of `reading`.
///
/// # Errors
///
/// The file cannot be written.
pub fn write(case: &Case, reading: Reading) -> Result<()> {
    Ok(fs::write(path(case)?, text(case, reading)?)?)
}

/// The snapshots whose case is gone.
///
/// # Errors
///
/// The folder cannot be read.
pub fn orphans(kind: Kind, engine: Engine) -> Result<Vec<PathBuf>> {
    let mut snapshots = files(kind, engine, EXTENSION)?;
    snapshots.retain(|snapshot| !snapshot.with_extension("sql").exists());
    Ok(snapshots)
}

fn text(case: &Case, reading: Reading) -> Result<String> {
    let plan = print::outcome(&case.plan(&reading));
    let input = serde_json::to_string(&Input { case_checksum: checksum(case), reading })?;
    Ok(format!("{plan}\n{INPUT}{input}\n"))
}

fn path(case: &Case) -> Result<PathBuf> {
    Ok(root().join(case.path().context("the case has no file")?).with_extension(EXTENSION))
}

fn checksum(case: &Case) -> u32 {
    crc32fast::hash(case.text.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::{Snapshot, text};
    use crate::{Case, Kind, Reading};
    use lockstep_core::Engine;

    fn case(change: &str) -> Case {
        Case::parse(Kind::Golden, "case", format!("-- change\n{change}")).unwrap()
    }

    fn empty_database(version: u32) -> Reading {
        let (schema, facts) = Default::default();
        Reading { engine: Engine::Postgres, version, schema, facts, recordings: Vec::new() }
    }

    #[test]
    fn a_snapshot_fails_when_its_case_or_its_plan_changes() {
        let original = case("CREATE TABLE a (id int);");
        let written = text(&original, empty_database(15)).unwrap();
        let problem = |text: &str, case: &Case| Snapshot::parse(text)?.check(case);
        problem(&written, &original).unwrap();

        let edited = case("CREATE TABLE a (id int);\n-- plain\nCREATE TABLE b (id int);");
        assert!(problem(&written, &edited).unwrap_err().to_string().contains("edited"));
        let error = problem(&written.replace("DROP TABLE", "TRUNCATE"), &original).unwrap_err().to_string();
        assert!(error.contains("undo: TRUNCATE") && error.contains("undo: DROP TABLE"), "{error}");
    }

    #[test]
    fn only_a_server_of_the_same_version_must_give_the_same_plan() {
        let case = case("CREATE TABLE a (id int);");
        let outdated = text(&case, empty_database(15)).unwrap().replace("DROP TABLE", "TRUNCATE");
        let snapshot = Snapshot::parse(&outdated).unwrap();
        assert!(snapshot.check_server(&case, &empty_database(15)).is_err());
        assert!(snapshot.check_server(&case, &empty_database(16)).is_ok());
    }
}
