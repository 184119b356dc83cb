//! What a release with some migration files declares.

use crate::known::file_names;
use lockstep_core::release::Declaration;
use lockstep_core::session::Compatibility;
use lockstep_planner::source::{SourceChange, repeatable};
use lockstep_proto::view::ChangeSummary;

/// Of a folder with more files, the oldest are taken to be in effect.
pub const NEEDS_MAX: usize = 150;

/// Adds the files to what a release declares. It needs each of them, unless it says that it only understands it.
/// `changes` are the cluster's, newest first.
pub fn declaration(files: &[SourceChange], changes: &[ChangeSummary], mut declared: Declaration) -> Declaration {
    let own = &mut declared.compatibility;
    let names = files.iter().map(|change| change.name.clone()).filter(|name| !own.understands.contains(name));
    let Compatibility { needs, understands, knows_up_to } = of_files(names.collect());
    own.needs.extend(needs);
    own.understands.extend(understands);
    own.understands.extend(replaced_repeatables(files, changes));
    own.knows_up_to = own.knows_up_to.take().max(knows_up_to);
    declared
}

/// The declaration of a release that is prepared again, with no file pending. `release finish` stays in force.
pub fn repeated(declared: Declaration, known: Option<&Declaration>) -> Declaration {
    let is_finished = known.is_some_and(|known| known.keeps == 0);
    if is_finished { Declaration { keeps: 0, ..declared } } else { declared }
}

/// The earlier texts of repeatable migrations. The release knows them, although it no longer has their files.
fn replaced_repeatables(files: &[SourceChange], changes: &[ChangeSummary]) -> Vec<String> {
    let is_own = |name: &String| files.iter().any(|file| file.name == *name);
    let is_pending = |file: &SourceChange| changes.iter().flat_map(file_names).all(|name| *name != file.name);
    let is_newest = files.iter().rev().take(NEEDS_MAX).any(is_pending);
    let earlier = changes.iter().skip_while(|change| !is_newest && !file_names(change).any(is_own));
    let has_file = |description| files.iter().any(|file| repeatable(&file.name) == Some(description));
    earlier
        .flat_map(file_names)
        .filter(|name| repeatable(name).is_some_and(has_file) && !is_own(name))
        .cloned()
        .collect()
}

/// `names` are in the order in which they are applied.
fn of_files(mut names: Vec<String>) -> Compatibility {
    let needs = names.split_off(names.len().saturating_sub(NEEDS_MAX));
    // Without leading zeros, `999_a` sorts after every later name: a bound there would cover changes that the release has never seen.
    let (covered, listed): (Vec<_>, Vec<_>) = names.into_iter().partition(|old| needs.iter().all(|new| old < new));
    Compatibility {
        knows_up_to: covered.into_iter().max(),
        understands: listed.into_iter().collect(),
        needs: needs.into_iter().collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::{NEEDS_MAX, of_files};

    #[test]
    fn a_release_knows_all_files_of_a_long_folder_and_no_later_one() {
        for width in [1, 5] {
            let name = |number: usize| format!("{number:0width$}_change");
            let compatibility = of_files((1..=1_100).map(name).collect());
            assert_eq!(compatibility.needs.len(), NEEDS_MAX);
            assert!((1..=1_100).all(|number| compatibility.knows(&name(number))));
            assert!((1_101..2_000).all(|number| !compatibility.knows(&name(number))));
        }
    }
}
