//! Which changes of some files the cluster has already, and whether they were made of the very same files.

use super::ground::CHANGES_LOOKED_AT_MAX;
use crate::context::collect;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render;
use lockstep_client::{Client, Kind};
use lockstep_core::change::Status;
use lockstep_planner::source::Change;
use lockstep_proto::view;

/// A change that the cluster has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Known {
    /// Its name.
    pub(super) name: String,
    /// The name of its upgrade, if it is part of one; otherwise `name`.
    pub(super) change: String,
    /// Its file, as it was named.
    pub(super) file: String,
    /// How far it is.
    pub(super) status: Status,
}

/// Changes, by whether the cluster has them. Both in order.
#[derive(Debug, Default)]
pub(crate) struct Sorted {
    /// Those that it has.
    pub(crate) known: Vec<Known>,
    /// Those that it has not.
    pub(crate) pending: Vec<Change>,
}

impl Known {
    /// What to say of it.
    pub(super) fn text(&self) -> String {
        let Self { name, file, status, .. } = self;
        match status {
            Status::Settled => format!("skipped {name}: it is applied, and {file} has not changed since"),
            _ => {
                format!("skipped {name}: already submitted ({}), and {file} has not changed since", status.name())
            }
        }
    }
}

/// Asks the cluster for each change.
pub(crate) async fn sort(client: &Client, changes: Vec<Change>) -> Result<Sorted, Failure> {
    let mut sorted = Sorted::default();
    for change in changes {
        match holder_of(client, &change.name).await? {
            Some(found) => sorted.known.push(known(&change, &found)?),
            None => sorted.pending.push(change),
        }
    }
    if !sorted.pending.is_empty() {
        refuse_renumbered(client, &sorted).await?;
    }
    Ok(sorted)
}

/// The change or upgrade that has this name; `None` if the name is free.
async fn holder_of(client: &Client, name: &str) -> Result<Option<view::Change>, Failure> {
    match client.change(name).await {
        Ok(found) => Ok(Some(found).filter(|found| !found.change.has_freed(name))),
        Err(error) if error.kind() == Kind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// The names under which a folder has a change: those of an upgrade's files, or the change's own.
pub(super) fn file_names(change: &view::ChangeSummary) -> impl Iterator<Item = &String> {
    let own = change.files.is_empty().then_some(&change.name);
    own.into_iter().chain(change.files.iter().map(|file| &file.name))
}

/// A file that got another number after a merge would run a second time.
async fn refuse_renumbered(client: &Client, sorted: &Sorted) -> Result<(), Failure> {
    let title = |name: &str| name.split_once('_').map(|(_, title)| title.to_owned());
    let applied = collect(CHANGES_LOOKED_AT_MAX, |page| async move { client.list_changes(&page).await }).await?;
    let is_gone = |other: &&String| sorted.known.iter().all(|known| known.name != **other);
    for other in applied.iter().filter(|other| other.steps_settled > 0).flat_map(file_names).filter(is_gone) {
        for change in
            sorted.pending.iter().filter(|change| title(&change.name).is_some_and(|own| Some(own) == title(other)))
        {
            let found = client.change(other).await?.change;
            if found.source_of(other).is_some_and(|source| source.sha256 == change.source.sha256) {
                let problem =
                    format!("{} has the same text as change {other}, which is applied", change.file.shown);
                return Err(Failure::new(Exit::Conflict, problem)
                    .hint("give the file its old name back; or add a comment to it, to run it a second time"));
            }
        }
    }
    Ok(())
}

/// Fails if the cluster has a change of this name from another text: a release would take that one for its own.
pub(crate) async fn refuse_namesake(client: &Client, change: &Change) -> Result<(), Failure> {
    let Some(found) = holder_of(client, &change.name).await? else { return Ok(()) };
    if found.change.source_of(&change.name).is_none_or(|source| source.sha256 == change.source.sha256) {
        return Ok(());
    }
    if has_failed(found.status) {
        return Err(failed(change, &found));
    }
    let problem = format!("{}: the cluster has a change {} with another text", change.file.shown, change.name);
    Err(Failure::new(Exit::Conflict, problem)
        .hint("names must be unique among all applications: rename the file, or put its old text back"))
}

fn has_failed(status: Status) -> bool {
    matches!(status, Status::Reverted | Status::Accepted | Status::Cancelled | Status::RolledBack)
}

/// Why a file cannot be submitted whose change has ended without settling, and the ways on.
fn failed(change: &Change, found: &view::Change) -> Failure {
    let (name, file) = (&change.name, &change.file.shown);
    if found.change.is_upgrade() && found.status != Status::Accepted {
        return stopped_upgrade(file, found);
    }
    let ending = if found.has_failed_rollback { "with a failed rollback" } else { found.status.name() };
    let problem = format!("{file}: change {name} was submitted before and ended {ending}");
    let (replace, show) =
        (render::replace_file(&found.change), format!("lockstep change show {name} has the details"));
    if found.change.source_of(name).is_some_and(|source| source.sha256 != change.source.sha256) {
        return Failure::new(Exit::Conflict, format!("{problem}; its name cannot be used for other SQL"))
            .hint(replace)
            .hint(show);
    }
    Failure::new(Exit::Conflict, problem)
        .hint(format!("if you have fixed the cause: lockstep change retry {name}"))
        .hint(replace)
        .hint(format!("to do without it, delete its file; `change apply --skip {name}` applies the other files, but a release that has the file cannot start"))
        .hint(show)
}

/// Why a file cannot be submitted whose upgrade has stopped half-way. Once that is rolled back, the file is pending again.
fn stopped_upgrade(file: &str, found: &view::Change) -> Failure {
    let upgrade = &found.change.name;
    Failure::new(Exit::Conflict, format!("{file} is part of {upgrade}, which has stopped half-way"))
        .hint(format!("if you have fixed the cause: lockstep change retry {upgrade}"))
        .hint(format!("to correct a file, first: lockstep change rollback {upgrade} --reason ..."))
        .hint(format!("lockstep change show {upgrade} has the details"))
}

/// A file whose change the cluster has, if it is that very file and the change came to something.
fn known(change: &Change, found: &view::Change) -> Result<Known, Failure> {
    let (name, file, status) = (&change.name, &change.file.shown, found.status);
    let conflict = |message: String| Err(Failure::new(Exit::Conflict, message));
    let show = format!("lockstep change show {name} shows the change that has the name");
    match found.change.source_of(name) {
        None => conflict(format!(
            "{file}: the name {name} is taken by a change that was not made of a file; choose another name"
        ))
        .map_err(|failure| failure.hint(show)),
        Some(_) if has_failed(status) => Err(failed(change, found)),
        Some(source) if source.sha256 != change.source.sha256 => conflict(format!(
            "{file} is not what change {name} was made of: it was edited after it was submitted (as {}), and the edit would \
             reach no database",
            source.file
        ))
        .map_err(|failure| {
            failure.hint("restore its old text, and put the remaining statements into a new file").hint(show)
        }),
        Some(_) => Ok(Known { name: name.clone(), change: found.change.name.clone(), file: file.clone(), status }),
    }
}

#[cfg(test)]
mod tests {
    use super::known;
    use crate::exit::Exit;
    use crate::view::sample;
    use lockstep_core::Source;
    use lockstep_core::change::Status;
    use lockstep_core::upgrade::UpgradeFile;
    use lockstep_planner::source::{self, File};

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
        assert!(edited.message.contains("it was edited after it was submitted"), "{edited}");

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
        check(Some("a"), "b", Status::Settled, "error: m/0001_a.sql is not what change 0001_a was made of");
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
