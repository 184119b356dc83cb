//! Snapshots: the state as JSON, in chunks, through the store and over the wire.

use crate::format;
use crate::raft::{Snapshot, SnapshotMeta, TypeConfig};
use lockstep_core::command::FORMAT;
use lockstep_core::state::State;
use lockstep_storage::{SnapshotReader, SnapshotWriter, Store};
use openraft::storage::RaftSnapshotBuilder;
use serde::{Deserialize, Serialize};
use std::io;
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc};

/// Chunks on their way from the serialiser to the store.
const CHUNKS_AHEAD: usize = 4;

/// The bytes of a snapshot.
pub(crate) enum Body {
    /// In the store, current.
    Stored(SnapshotReader),
    /// Received in full, not yet current.
    Received(SnapshotWriter),
}

#[derive(Serialize)]
struct ContentRef<'state> {
    format: u32,
    state: &'state State,
}

#[derive(Deserialize)]
struct Content {
    format: u32,
    state: State,
}

/// Makes a snapshot of the state at one moment; the state goes on meanwhile.
pub(crate) struct Builder {
    pub(crate) store: Store,
    pub(crate) meta: SnapshotMeta,
    pub(crate) state: Arc<State>,
    pub(crate) snapshot_lock: Arc<Mutex<()>>,
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    type SnapshotData = Body;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let _guard = self.snapshot_lock.lock().await;
        // The leader's snapshot may have arrived since, and the log before it is then purged.
        if current(&self.store)?.is_none_or(|current| current.meta.last_log_id <= self.meta.last_log_id) {
            write(&self.store, &self.meta, Arc::clone(&self.state)).await?;
        }
        current(&self.store)?.ok_or_else(|| io::Error::other("the snapshot just written is not there"))
    }
}

/// Begins a snapshot with this encoded description, once the data directory has its format.
pub(crate) fn begin(store: &Store, description: Vec<u8>) -> io::Result<SnapshotWriter> {
    store.raise_format(format::of_record("snapshot", &description)?).map_err(io::Error::other)?;
    store.begin_snapshot(description).map_err(io::Error::other)
}

/// Makes the state the store's current snapshot.
pub(crate) async fn write(store: &Store, meta: &SnapshotMeta, state: Arc<State>) -> io::Result<()> {
    let mut writer = begin(store, format::encode_snapshot_meta(meta, format::stored(state.format()))?)?;
    let (chunks, mut arriving) = mpsc::channel(CHUNKS_AHEAD);
    let serialiser = tokio::task::spawn_blocking(move || serialise(&state, chunks));
    while let Some(chunk) = arriving.recv().await {
        writer.write(&chunk).await.map_err(io::Error::other)?;
    }
    serialiser.await.map_err(io::Error::other)??;
    writer.finish().await.map_err(io::Error::other)
}

fn serialise(state: &State, chunks: mpsc::Sender<Vec<u8>>) -> io::Result<()> {
    let mut writer = io::BufWriter::with_capacity(lockstep_storage::SNAPSHOT_CHUNK_BYTES, ChunkSender { chunks });
    serde_json::to_writer(&mut writer, &ContentRef { format: format::stored(state.format()), state })?;
    io::Write::flush(&mut writer)
}

struct ChunkSender {
    chunks: mpsc::Sender<Vec<u8>>,
}

impl io::Write for ChunkSender {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.chunks.blocking_send(bytes.to_vec()).map_err(|_| io::Error::other("the snapshot was given up"))?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The store's current snapshot.
pub(crate) fn current(store: &Store) -> io::Result<Option<Snapshot>> {
    let Some(reader) = store.current_snapshot() else { return Ok(None) };
    let meta = format::decode_snapshot_meta(&reader.meta().map_err(io::Error::other)?)?;
    Ok(Some(Snapshot { meta, snapshot: Body::Stored(reader) }))
}

/// Makes a snapshot the store's current one, if it is not yet, and reads the state in it.
pub(crate) async fn load(store: &Store, body: Body) -> io::Result<State> {
    match body {
        // What a start finds: nothing to write.
        Body::Stored(reader) if is_current(store, &reader)? => {}
        Body::Stored(reader) => copy(store, &reader).await?,
        Body::Received(writer) => writer.finish().await.map_err(io::Error::other)?,
    }
    let missing = || io::Error::other("the snapshot just stored is not there");
    let reader = store.current_snapshot().ok_or_else(missing)?;
    tokio::task::spawn_blocking(move || decode(&reader)).await.map_err(io::Error::other)?
}

fn is_current(store: &Store, reader: &SnapshotReader) -> io::Result<bool> {
    let Some(current) = store.current_snapshot() else { return Ok(false) };
    let same = current.meta().map_err(io::Error::other)? == reader.meta().map_err(io::Error::other)?;
    Ok(same && current.bytes() == reader.bytes())
}

async fn copy(store: &Store, reader: &SnapshotReader) -> io::Result<()> {
    let mut writer = begin(store, reader.meta().map_err(io::Error::other)?)?;
    for chunk in reader.chunks() {
        writer.write(&chunk.map_err(io::Error::other)?).await.map_err(io::Error::other)?;
    }
    writer.finish().await.map_err(io::Error::other)
}

pub(crate) fn decode(reader: &SnapshotReader) -> io::Result<State> {
    let chunks = ChunkReader {
        chunks: reader.chunks().map(|chunk| chunk.map_err(io::Error::other)),
        current: io::Cursor::default(),
    };
    let content: Content =
        serde_json::from_reader(io::BufReader::new(chunks)).map_err(|error| format::invalid("snapshot", error))?;
    if content.format > FORMAT {
        return Err(format::newer("snapshot", content.format));
    }
    Ok(content.state)
}

struct ChunkReader<Chunks> {
    chunks: Chunks,
    current: io::Cursor<Vec<u8>>,
}

impl<Chunks: Iterator<Item = io::Result<Vec<u8>>>> io::Read for ChunkReader<Chunks> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let read = self.current.read(buffer)?;
            if read > 0 || buffer.is_empty() {
                return Ok(read);
            }
            let Some(chunk) = self.chunks.next() else { return Ok(0) };
            self.current = io::Cursor::new(chunk?);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::Machine;
    use lockstep_storage::OpenOptions;
    use openraft::storage::RaftStateMachine;

    #[tokio::test]
    async fn the_leaders_snapshot_outlasts_older_ones_that_are_built_meanwhile() {
        let directory = tempfile::tempdir().unwrap();
        let store = Store::open(directory.path(), OpenOptions::default()).unwrap();
        let mut machine = Machine::new(store.clone(), Arc::default());
        let (mut early, mut late) = (machine.get_snapshot_builder().await, machine.get_snapshot_builder().await);

        let last_log_id = Some(openraft::testing::log_id::<TypeConfig>(1, 1, 9));
        let meta = SnapshotMeta { last_log_id, ..early.meta.clone() };
        let mut received = begin(&store, format::encode_snapshot_meta(&meta, FORMAT).unwrap()).unwrap();
        let content = serde_json::to_vec(&ContentRef { format: FORMAT, state: &State::default() }).unwrap();
        received.write(&content).await.unwrap();

        let (built, installed) =
            tokio::join!(early.build_snapshot(), machine.install_snapshot(&meta, Body::Received(received)));
        built.and(installed).unwrap();
        assert_eq!(late.build_snapshot().await.unwrap().meta.last_log_id, last_log_id);
        assert_eq!(current(&store).unwrap().unwrap().meta.last_log_id, last_log_id);
    }
}
