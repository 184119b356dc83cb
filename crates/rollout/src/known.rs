//! Which changes of some files the cluster has already, and whether they were made of the very same files.

use crate::{Problem, Rejection, correction};
use lockstep_core::change::Status;
use lockstep_planner::source::{SourceChange, repeatable};
use lockstep_presentation::{replace_file, sentence, wording};
use lockstep_proto::view;

/// A change that the cluster has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Known {
    pub name: String,
    /// The name of its upgrade, if it is part of one; otherwise `name`.
    pub change: String,
    /// The name of its file in messages.
    pub file: String,
    /// How far it is.
    pub status: Status,
}

/// Changes, by whether the cluster has them. Both in order.
#[derive(Debug, Default)]
pub struct Sorted {
    /// Those that it has.
    pub known: Vec<Known>,
    /// Those that it has not.
    pub pending: Vec<SourceChange>,
    /// A note for each pending file that sorts before a known one, as after a merge.
    pub out_of_order: Vec<String>,
}

impl Known {
    /// What to say of it.
    pub fn text(&self) -> String {
        let Self { name, file, status, .. } = self;
        match status {
            Status::Settled => sentence!(SkippedApplied { name, file }),
            _ => {
                sentence!(SkippedSubmitted { name, status: status.name(), file })
            }
        }
    }
}

impl Sorted {
    /// Adds the next file. `namesake` is the change or upgrade that the cluster has under its name.
    pub fn add(&mut self, change: SourceChange, namesake: Option<&view::Change>) -> Result<(), Rejection> {
        match holder(&change, namesake) {
            Some(found) => {
                self.known.push(known(&change, found)?);
                let overtaken = self
                    .pending
                    .iter()
                    .skip(self.out_of_order.len())
                    .filter(|_| repeatable(&change.name).is_none());
                self.out_of_order
                    .extend(overtaken.map(|late| sentence!(OutOfOrder { name: late.name, after: change.name })));
            }
            None => self.pending.push(change),
        }
        Ok(())
    }

    /// Fails if a repeatable migration is back at an earlier text: it would be skipped, although the databases have a later one.
    /// `changes` are the cluster's, newest first.
    pub fn refuse_superseded(&self, changes: &[view::ChangeSummary]) -> Result<(), Rejection> {
        for Known { name, file, .. } in self.known.iter().filter(|known| repeatable(&known.name).is_some()) {
            let mut applied = changes.iter().filter(|change| !has_failed(change.status)).flat_map(file_names);
            if let Some(newer) =
                applied.find(|other| repeatable(other) == repeatable(name)).filter(|newest| *newest != name)
            {
                let problem = sentence!(TextReplaced { file, name, newer });
                return Err(Rejection::new(Problem::NameTaken, problem).hint(wording::RUN_REPEATABLE_AGAIN));
            }
        }
        Ok(())
    }

    /// The names among `changes` that a pending file may have had before a merge gave it another number.
    pub fn former_names<'a>(&self, changes: &'a [view::ChangeSummary]) -> Vec<&'a String> {
        let is_gone = |name: &&String| self.known.iter().all(|known| known.name != **name);
        let names = changes.iter().filter(|change| change.steps_settled > 0).flat_map(file_names);
        names.filter(|name| self.pending_like(name).next().is_some()).filter(is_gone).collect()
    }

    /// Fails if a pending file is the one that `found` has under one of the [former names](Self::former_names). It would run a second time.
    pub fn refuse_renumbered(&self, name: &str, found: &view::Change) -> Result<(), Rejection> {
        let is_same =
            |change: &&SourceChange| found.change.source_of(name).is_some_and(|source| change.is_made_of(source));
        let Some(change) = self.pending_like(name).find(is_same) else { return Ok(()) };
        let problem = sentence!(Renumbered { file: change.file.shown, name });
        Err(Rejection::new(Problem::NameTaken, problem).hint(wording::RESTORE_FILE_NAME))
    }

    /// The pending files whose names differ from this one in their number only.
    fn pending_like(&self, name: &str) -> impl Iterator<Item = &SourceChange> {
        fn title(name: &str) -> Option<&str> {
            Some(name.split_once('_')?.1)
        }
        self.pending.iter().filter(move |change| title(name).is_some_and(|own| title(&change.name) == Some(own)))
    }
}

/// The namesake, unless it has freed the name.
fn holder<'a>(change: &SourceChange, namesake: Option<&'a view::Change>) -> Option<&'a view::Change> {
    namesake.filter(|found| !found.change.has_freed(&change.name))
}

/// The names under which a folder has a change: those of an upgrade's files, or the change's own.
pub fn file_names(change: &view::ChangeSummary) -> impl Iterator<Item = &String> {
    let own = change.files.is_empty().then_some(&change.name);
    own.into_iter().chain(change.files.iter().map(|file| &file.name))
}

/// Fails if the cluster has a change of this name from another text: a release would take that one for its own.
pub fn refuse_namesake(change: &SourceChange, namesake: Option<&view::Change>) -> Result<(), Rejection> {
    let Some(found) = holder(change, namesake) else { return Ok(()) };
    if found.change.source_of(&change.name).is_none_or(|source| change.is_made_of(source)) {
        return Ok(());
    }
    if has_failed(found.status) {
        return Err(failed(change, found));
    }
    let problem = sentence!(NamesakeDiffers { file: change.file.shown, name: change.name });
    Err(Rejection::new(Problem::NameTaken, problem).hint(wording::UNIQUE_NAMES))
}

fn has_failed(status: Status) -> bool {
    matches!(status, Status::Reverted | Status::Accepted | Status::Cancelled | Status::RolledBack)
}

/// Why a file cannot be submitted whose change has ended without settling, and the ways on.
fn failed(change: &SourceChange, found: &view::Change) -> Rejection {
    let (name, file) = (&change.name, &change.file.shown);
    if found.change.is_upgrade() {
        return stopped_upgrade(file, found);
    }
    let ending = if found.has_failed_rollback { "with a failed rollback" } else { found.status.name() };
    let problem = sentence!(EndedEarlier { file, name, ending });
    let (replace, show) = (replace_file(&found.change), sentence!(ShowDetails { name }));
    if found.change.source_of(name).is_some_and(|source| !change.is_made_of(source)) {
        return Rejection::new(Problem::EarlierFailure, sentence!(NameNotReusable { problem }))
            .hint(replace)
            .hint(show);
    }
    Rejection::new(Problem::EarlierFailure, problem)
        .hint(sentence!(RetryOnceFixed { name }))
        .hint(replace)
        .hint(sentence!(DoWithoutFile { name }))
        .hint(show)
}

/// Why a file cannot be submitted whose upgrade has stopped half-way. Once that is rolled back, the file is pending again.
fn stopped_upgrade(file: &str, found: &view::Change) -> Rejection {
    let upgrade = &found.change.name;
    let mut rejection = Rejection::new(Problem::EarlierFailure, sentence!(UpgradeStopped { file, upgrade }));
    if found.status != Status::Accepted {
        rejection = rejection.hint(sentence!(RetryOnceFixed { name: upgrade }));
    }
    rejection.hint(correction::next_move(found)).hint(sentence!(ShowDetails { name: upgrade }))
}

/// A file whose change the cluster has, if it is that very file and the change came to something.
fn known(change: &SourceChange, found: &view::Change) -> Result<Known, Rejection> {
    let (name, file, status) = (&change.name, &change.file.shown, found.status);
    let conflict = |problem, message: String| Err(Rejection::new(problem, message));
    let show = sentence!(ShowNamesake { name });
    match found.change.source_of(name) {
        None => conflict(Problem::NameTaken, sentence!(NameTakenWithoutFile { file, name }))
            .map_err(|rejection| rejection.hint(show)),
        Some(_) if has_failed(status) => Err(failed(change, found)),
        Some(source) if !change.is_made_of(source) => {
            let way_on = if correction::is_half_way(found) {
                correction::next_move(found)
            } else {
                wording::RESTORE_TEXT.to_owned()
            };
            conflict(Problem::FileEdited, sentence!(FileEdited { file, name, submitted_as: source.file }))
                .map_err(|rejection| rejection.hint(way_on).hint(show))
        }
        Some(_) => Ok(Known { name: name.clone(), change: found.change.name.clone(), file: file.clone(), status }),
    }
}
