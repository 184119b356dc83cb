//! Cluster, fault and end-to-end tests: real agents in processes of their own, real databases, real traffic.
//!
//! A test is a short story told with [`cluster::Cluster`]: start, submit, kill, isolate, wait. No story sleeps: every wait says what
//! it waits for and fails with what it saw instead.

pub mod agent;
mod case;
pub mod cluster;
pub mod disk;
pub mod fleet;
pub mod golden;
mod golden_executor;
pub mod golden_interrupted;
pub mod golden_killed;
pub mod golden_locks;
pub mod golden_subscribed;
mod grants;
mod ground;
pub mod network;
pub mod plan;
pub mod release;
pub mod shard;
pub mod soak;
pub mod solo;
pub mod suite;
pub mod traffic;
pub mod update;
pub mod wait;
pub mod whole_upgrade;
