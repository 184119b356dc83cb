//! An agent's report between agents: JSON, and gzip of it when it is large. That of ten thousand busy nodes would not fit into a message.

use super::AgentReport;
use bytes::Bytes;
use flate2::Compression;
use flate2::bufread::{GzDecoder, GzEncoder};
use lockstep_core::AgentId;
use lockstep_core::command::LARGE_FLEETS_FORMAT;
use std::collections::BTreeMap;
use std::io::Read as _;
use std::sync::{Arc, Mutex, PoisonError};

const UNCOMPRESSED_BYTES_MAX: usize = 64 * 1024;
const DECOMPRESSED_BYTES_MAX: u64 = 256 * 1024 * 1024;
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// For the agents of a cluster with this format.
pub(super) fn encode(report: &AgentReport, format: u32) -> Vec<u8> {
    let json = serde_json::to_vec(report).expect("texts and numbers always serialise");
    if json.len() <= UNCOMPRESSED_BYTES_MAX || format < LARGE_FLEETS_FORMAT {
        return json;
    }
    let mut compressed = Vec::new();
    GzEncoder::new(&json[..], Compression::fast()).read_to_end(&mut compressed).expect("it reads from memory");
    compressed
}

/// Decodes an agent's newest payload once. One that this release cannot read is an empty report, and still a sign of life.
pub(super) fn decoded(agent: AgentId, payload: Bytes) -> Arc<AgentReport> {
    static NEWEST: Mutex<BTreeMap<AgentId, (Bytes, Arc<AgentReport>)>> = Mutex::new(BTreeMap::new());
    let mut newest = NEWEST.lock().unwrap_or_else(PoisonError::into_inner);
    let (known, report) = newest.entry(agent).or_default();
    if *known != payload {
        *report = decode(&payload).unwrap_or_default().into();
        *known = payload;
    }
    Arc::clone(report)
}

fn decode(payload: &[u8]) -> Option<AgentReport> {
    if !payload.starts_with(&GZIP_MAGIC) {
        return serde_json::from_slice(payload).ok();
    }
    let mut json = Vec::new();
    GzDecoder::new(payload).take(DECOMPRESSED_BYTES_MAX).read_to_end(&mut json).ok()?;
    serde_json::from_slice(&json).ok()
}

#[cfg(test)]
mod tests {
    use super::{AgentId, AgentReport, LARGE_FLEETS_FORMAT, decoded, encode};
    use crate::soft::NodeReport;
    use lockstep_core::node::NODES_PER_AGENT_MAX;
    use lockstep_core::progress::Progress;

    fn outage(nodes: usize) -> AgentReport {
        let node = |number| {
            let problem = Some(format!("db1:5432/shop/tenant_{number} is unreachable: connection refused"));
            let work = vec![Progress { last_error: problem.clone(), ..Progress::default() }; 2];
            (format!("tenant_{number}"), NodeReport { work, database_problem: problem, ..NodeReport::default() })
        };
        AgentReport { nodes: (0..nodes).map(node).collect(), ..AgentReport::default() }
    }

    #[test]
    fn the_outage_of_a_full_agent_fits_into_a_message() {
        let report = outage(NODES_PER_AGENT_MAX);
        let payload = encode(&report, LARGE_FLEETS_FORMAT);
        assert!(payload.len() < 1024 * 1024, "{} bytes", payload.len());
        assert!(*decoded(AgentId(1), payload.into()) == report);
        assert_eq!(*decoded(AgentId(1), "unreadable".into()), AgentReport::default());
    }

    #[test]
    fn agents_of_older_releases_get_plain_json() {
        let payload = encode(&outage(500), LARGE_FLEETS_FORMAT - 1);
        assert!(serde_json::from_slice::<AgentReport>(&payload).unwrap() == outage(500));
    }
}
