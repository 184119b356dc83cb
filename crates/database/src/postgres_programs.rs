//! Where PostgreSQL's programs are on this machine.

use std::path::{Path, PathBuf};

/// `pg_dump` of a major release, or else the newest one on this machine. It needs no server beside it.
pub(crate) fn find_pg_dump(release: u32) -> Option<PathBuf> {
    Some(find(Some(release), &["pg_dump"])?.join("pg_dump"))
}

/// The directory that has these programs: of a major release, or else of the newest one.
#[must_use]
pub fn find(release: Option<u32>, programs: &[&str]) -> Option<PathBuf> {
    let has_all = |directory: &PathBuf| programs.iter().all(|program| directory.join(program).is_file());
    if let Some(directory) = std::env::var_os("PG_BINDIR") {
        return Some(PathBuf::from(directory)).filter(has_all);
    }
    let releases = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let mut packaged: Vec<PathBuf> = releases.map(|release| release.path().join("bin")).filter(has_all).collect();
    packaged.sort_by_key(|directory| (release == Some(release_of(directory)), release_of(directory)));
    let on_path = || std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()).find(has_all);
    match packaged.pop() {
        Some(older) if Some(release_of(&older)) < release => on_path().or(Some(older)),
        packaged => packaged.or_else(on_path),
    }
}

fn release_of(directory: &Path) -> u32 {
    let release = directory.parent().and_then(Path::file_name).and_then(std::ffi::OsStr::to_str);
    release.and_then(|release| release.parse().ok()).unwrap_or(0)
}
