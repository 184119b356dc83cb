//! Asks the cluster which files it has already.

use super::cluster::Remote;
use crate::failure::Failure;
use lockstep_client::{Client, Kind, view};
use lockstep_planner::source::SourceChange;
use lockstep_rollout::driver;
use lockstep_rollout::known::Sorted;

pub(crate) async fn sort(client: &Client, changes: Vec<SourceChange>) -> Result<Sorted, Failure> {
    driver::sort(&Remote(client), changes).await
}

/// The change or upgrade that answers to this name.
pub(crate) async fn namesake(client: &Client, name: &str) -> Result<Option<view::Change>, Failure> {
    match client.change(name).await {
        Ok(found) => Ok(Some(found)),
        Err(error) if error.kind() == Kind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::{Failure, Sorted, SourceChange, view};
    use crate::exit::Exit;
    use crate::view::sample;
    use lockstep_core::Source;
    use lockstep_core::change::Status;
    use lockstep_core::upgrade::UpgradeFile;
    use lockstep_planner::source::{self, File};
    use lockstep_rollout::known::Known;

    fn known(change: &SourceChange, found: &view::Change) -> Result<Known, Failure> {
        let mut sorted = Sorted::default();
        sorted.add(change.clone(), Some(found))?;
        Ok(sorted.known.remove(0))
    }

    /// What is made of a file with the text `new`, when the cluster has a change of its name, made of a file with the text `old`.
    fn check(old: Option<&str>, new: &str, status: Status, expected: &str) {
        let shown = "m/0001_a.sql".to_owned();
        let change =
            source::file(File { path: "0001_a.sql".to_owned(), shown, text: new.to_owned() }, None).unwrap();
        let mut found = sample::change_view();
        found.status = status;
        found.change.source = old.map(|old| Source::of("0001_a.sql", old.as_bytes()));
        let text = match known(&change, &found) {
            Ok(known) => known.text(),
            Err(failure) => {
                assert_eq!(failure.exit, Exit::Conflict);
                failure.text()
            }
        };
        assert!(text.contains(expected), "     got: {text}\nexpected: {expected}");
    }

    #[test]
    fn each_file_of_an_upgrade_is_compared_with_its_own_hash() {
        let file = |name: &str, text: &str| {
            let path = format!("{name}.sql");
            source::file(File { shown: path.clone(), path, text: text.to_owned() }, None).unwrap()
        };
        let mut found = sample::change_view();
        found.change.name = "upgrade-0002_b".to_owned();
        found.change.files =
            [file("0001_a", "a"), file("0002_b", "b")].map(|file| UpgradeFile::new(file.name, file.source)).into();

        assert_eq!(known(&file("0002_b", "b"), &found).unwrap().change, "upgrade-0002_b");
        let edited = known(&file("0002_b", "a"), &found).unwrap_err();
        assert!(edited.message.contains("the file was edited after it was submitted"), "{edited}");

        found.status = Status::Reverted;
        let stopped = known(&file("0001_a", "a"), &found).unwrap_err().text();
        assert!(stopped.contains("lockstep change rollback upgrade-0002_b --reason"), "{stopped}");
    }

    #[test]
    fn the_same_file_is_skipped_and_any_other_is_a_conflict() {
        check(
            Some("a"),
            "a",
            Status::Settled,
            "skipped 0001_a: it is applied, and m/0001_a.sql has not changed since",
        );
        check(Some("a"), "a", Status::Running, "skipped 0001_a: already submitted (running)");
        check(Some("a"), "b", Status::Settled, "error: m/0001_a.sql differs from change 0001_a");
        check(
            None,
            "a",
            Status::Settled,
            "error: m/0001_a.sql: the name 0001_a is taken by a change that was not made",
        );
        for status in [Status::Reverted, Status::Accepted, Status::Cancelled, Status::RolledBack] {
            check(Some("a"), "a", status, "error: m/0001_a.sql: change 0001_a was submitted before and ended");
            check(Some("a"), "b", status, "its name cannot be used for other SQL");
            for text in ["a", "b"] {
                check(
                    Some("a"),
                    text,
                    status,
                    "roll it back, delete its file, and add the corrected SQL under a new name",
                );
            }
        }
    }
}
