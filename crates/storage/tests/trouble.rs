//! Trouble of the machine is no damage: a store that cannot be opened on a full disk, or without free file handles, opens
//! with all that was acknowledged once that is over.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use lockstep_storage::{Error, OpenOptions, Store};

const PAGE_BYTES: usize = 4096;

/// Tries again while the directory is in use: a process that another test starts holds every open file for a moment.
fn open(directory: &Path) -> Result<Store, Error> {
    loop {
        match Store::open(directory, OpenOptions::default()) {
            Err(error) if error.retryable() => std::thread::yield_now(),
            result => return result,
        }
    }
}

fn entries() -> Vec<(u64, Vec<u8>)> {
    (1..=200).map(|index| (index, format!("entry {index} ").repeat(90).into_bytes())).collect()
}

/// The directory of an agent that was killed: the newest entries are in the journal alone.
fn killed(directory: &Path) {
    let running = tempfile::tempdir().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    runtime.block_on(async {
        let store = open(running.path()).unwrap();
        for entry in entries() {
            store.append(vec![entry]).await.unwrap();
        }
        copy(running.path(), directory);
    });
}

fn copy(from: &Path, to: &Path) {
    let status = Command::new("cp").arg("-r").arg(from.join(".")).arg(to).status();
    assert!(status.unwrap().success());
}

#[track_caller]
fn assert_whole(directory: &Path, when: &str) {
    let store = open(directory).unwrap_or_else(|error| panic!("{when}: {error}"));
    assert_eq!(store.entries(..).unwrap(), entries(), "{when}");
}

/// A file system of its own, unmounted when dropped.
struct SmallDisk(PathBuf);

impl SmallDisk {
    fn mount(directory: &Path, size: &str) -> Self {
        let size = format!("size={size}");
        let mount = Command::new("mount").args(["-t", "tmpfs", "-o", &size, "tmpfs"]).arg(directory).status();
        let is_mounted = mount.is_ok_and(|status| status.success());
        assert!(is_mounted, "a disk that is full takes a file system of its own: run this test as root");
        Self(directory.to_owned())
    }

    /// Leaves so many pages free.
    fn fill(&self, free_pages: usize) {
        let mut file = std::fs::File::create(self.0.join("other")).unwrap();
        while file.write_all(&[1; PAGE_BYTES]).is_ok() {}
        let pages = file.metadata().unwrap().len() as usize / PAGE_BYTES;
        file.set_len((pages.saturating_sub(free_pages) * PAGE_BYTES) as u64).unwrap();
    }

    /// Truncates the file: a removed one keeps its space while a process that another test starts holds it open.
    fn free(&self) {
        std::fs::write(self.0.join("other"), []).unwrap();
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

/// Whatever the store was about to write when the disk was full.
#[test]
fn a_store_that_was_opened_on_a_full_disk_opens_again_once_there_is_space() {
    let (original, directory) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    killed(original.path());
    let mut refused = 0;
    for free_pages in (0..16).chain((16..400).step_by(24)) {
        let disk = SmallDisk::mount(directory.path(), "4m");
        let store = directory.path().join("store");
        std::fs::create_dir(&store).unwrap();
        copy(original.path(), &store);
        disk.fill(free_pages);
        for _ in 0..2 {
            if let Err(error) = open(&store) {
                assert!(!error.damaged(), "with {free_pages} pages free: {error}");
                refused += 1;
            }
        }
        disk.free();
        assert_whole(&store, &format!("after a start with {free_pages} pages free"));
    }
    assert!(refused > 0, "the disk was never full: the test has lost its aim");
}

#[test]
fn a_store_that_was_created_on_a_full_disk_can_be_created_once_there_is_space() {
    let directory = tempfile::tempdir().unwrap();
    let mut refused = 0;
    for free_pages in (0..16).chain((16..400).step_by(24)) {
        let disk = SmallDisk::mount(directory.path(), "4m");
        let store = directory.path().join("store");
        std::fs::create_dir(&store).unwrap();
        disk.fill(free_pages);
        if let Err(error) = open(&store) {
            assert!(!error.damaged(), "with {free_pages} pages free: {error}");
            refused += 1;
        }
        disk.free();
        open(&store).unwrap_or_else(|error| panic!("after a start with {free_pages} pages free: {error}"));
    }
    assert!(refused > 0, "the disk was never full: the test has lost its aim");
}

#[tokio::test]
async fn a_store_that_has_no_space_for_its_rewrite_goes_on() {
    let directory = tempfile::tempdir().unwrap();
    let disk = SmallDisk::mount(directory.path(), "16m");
    let path = directory.path().join("store");
    let store = open(&path).unwrap();
    let large = |index| (index, vec![7; 400_000]);
    store.append((1..=3).map(large).collect()).await.unwrap();
    disk.fill(200);
    store.compact().await.unwrap();
    assert!(path.join("gen-0001").exists(), "there was space for the rewrite: the test has lost its aim");
    store.append(vec![(4, b"later".to_vec())]).await.unwrap();
    disk.free();
    store.compact().await.unwrap();
    assert!(path.join("gen-0002").exists());
    drop(store);
    assert_eq!(open(&path).unwrap().entries(4..).unwrap(), [(4, b"later".to_vec())]);
}

/// Acknowledged is what was written before the disk was full.
#[tokio::test]
async fn a_store_that_stopped_on_a_full_disk_opens_again_once_there_is_space() {
    let directory = tempfile::tempdir().unwrap();
    for free_pages in [0, 100, 200, 300] {
        let disk = SmallDisk::mount(directory.path(), "4m");
        let path = directory.path().join("store");
        let store = open(&path).unwrap();
        disk.fill(free_pages);
        let mut acknowledged = 0;
        while store.append(vec![(acknowledged + 1, vec![7; 10_000])]).await.is_ok() {
            acknowledged += 1;
        }
        drop(store);
        if let Err(error) = open(&path) {
            assert!(!error.damaged(), "with {free_pages} pages free: {error}");
        }
        disk.free();
        let found = open(&path).unwrap_or_else(|error| panic!("with {free_pages} pages free: {error}"));
        assert!(found.log_bounds().last.unwrap_or_default() >= acknowledged, "with {free_pages} pages free");
    }
}

const CHILD_DIRECTORY: &str = "LOCKSTEP_HANDLES_TEST_DIRECTORY";

/// The test runs its own binary again as the process that may open few files.
#[test]
fn a_store_that_was_opened_without_free_file_handles_opens_again_later() {
    if let Ok(directory) = std::env::var(CHILD_DIRECTORY) {
        match open(Path::new(&directory)) {
            Ok(_) => std::process::exit(10),
            Err(error) if error.damaged() => panic!("{error}"),
            Err(_) => std::process::exit(11),
        }
    }
    let original = tempfile::tempdir().unwrap();
    killed(original.path());
    let (mut opened, mut refused) = (0, 0);
    for handles in 4..28 {
        let directory = tempfile::tempdir().unwrap();
        copy(original.path(), directory.path());
        let this_test = "trouble::a_store_that_was_opened_without_free_file_handles_opens_again_later";
        let output = Command::new("sh")
            .args(["-c", &format!("ulimit -n {handles}; exec \"$0\" {this_test} --exact --nocapture")])
            .arg(std::env::current_exe().unwrap())
            .env(CHILD_DIRECTORY, directory.path())
            .output()
            .unwrap();
        match output.status.code() {
            Some(10) => opened += 1,
            Some(11) => refused += 1,
            _ => panic!("with {handles} handles: {}", String::from_utf8_lossy(&output.stderr)),
        }
        assert_whole(directory.path(), &format!("after a start with {handles} file handles"));
    }
    assert!(opened > 0 && refused > 0, "{opened} opened, {refused} refused: the test has lost its aim");
}

/// What cannot be looked at is not missing.
#[test]
fn a_folder_that_cannot_be_entered_is_not_taken_for_a_lost_one() {
    let directory = tempfile::tempdir().unwrap();
    killed(directory.path());
    let (generation, aside) = (directory.path().join("gen-0001"), directory.path().join("aside"));
    std::fs::rename(&generation, &aside).unwrap();
    std::os::unix::fs::symlink(&generation, &generation).unwrap();
    let error = open(directory.path()).expect_err("nobody can enter it");
    assert!(!error.damaged(), "{error}");
    std::fs::remove_file(&generation).unwrap();
    std::fs::rename(&aside, &generation).unwrap();
    assert_whole(directory.path(), "afterwards");
}
