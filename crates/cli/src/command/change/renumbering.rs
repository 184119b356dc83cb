//! Two branches may each capture a file with the same number. The next capture gives the pending files new numbers.

use lockstep_capture::{File, State};
use lockstep_proto::view::MigrationFile;
use std::collections::{BTreeMap, BTreeSet};

/// The files of a folder that have a provisional path during a capture, by that path.
#[derive(Default)]
pub(super) struct Renumbering(BTreeMap<String, String>);

/// The number and the rest of a path as a capture writes it.
fn parts(path: &str) -> Option<(u64, &str)> {
    let (number, rest) = path.split_once('_').filter(|_| !path.contains('/') && path.ends_with(".sql"))?;
    Some((number.parse().ok()?, rest))
}

fn numbered(number: u64, rest: &str) -> String {
    format!("{number:04}_{rest}")
}

impl Renumbering {
    /// Gives each of the files a number of its own, from the first one that two of them share. The `submitted` ones come first.
    pub(super) fn begin(files: &mut [MigrationFile], submitted: &BTreeSet<String>) -> Self {
        let mut files = Vec::from_iter(files.iter_mut().filter_map(|file| Some((parts(&file.path)?.0, file))));
        files.sort_by_key(|(number, file)| (*number, file.path.clone()));
        let Some(first) = files.windows(2).position(|pair| pair[0].0 == pair[1].0) else { return Self::default() };
        let (numbers, mut paths) = (files[first].0.., BTreeMap::new());
        files[first..].sort_by_key(|(_, file)| !submitted.contains(file.path.trim_end_matches(".sql")));
        for (number, (_, file)) in numbers.zip(&mut files[first..]) {
            let provisional = numbered(number, parts(&file.path).map_or("", |(_, rest)| rest));
            paths.insert(provisional.clone(), std::mem::replace(&mut file.path, provisional));
        }
        Self(paths)
    }

    /// Gives the `pending` files their final paths. The others are applied, and keep theirs. Returns the old path of each file that moves,
    /// by its new one.
    pub(super) fn end(mut self, pending: &mut [File]) -> BTreeMap<String, String> {
        let mut moves = BTreeMap::new();
        let Some(first) = self.0.keys().next().cloned() else { return moves };
        let mut pending = Vec::from_iter(pending.iter_mut().filter(|file| file.path >= first));
        let old_paths = Vec::from_iter(pending.iter().map(|file| self.0.remove(&file.path)));
        let mut highest = self.0.values().filter_map(|path| Some(parts(path)?.0)).max().unwrap_or_default();
        for (file, old) in pending.iter_mut().zip(old_paths) {
            let own_number = old.as_deref().and_then(parts).map_or(0, |(number, _)| number);
            highest = own_number.max(highest + 1);
            file.path = numbered(highest, parts(&file.path).map_or("", |(_, rest)| rest));
            if let Some(old) = old.filter(|old| *old != file.path) {
                file.state = State::Changed;
                moves.insert(file.path.clone(), old);
            }
        }
        moves
    }
}
