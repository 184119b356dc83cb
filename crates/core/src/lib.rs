//! The replicated state of a Lockstep cluster and the rules by which it moves.
//!
//! [`State::apply`] takes one stamped command and returns what happened. It is pure: no clock, no randomness, no
//! environment, no floats, no hash-map order, no I/O. Time enters only as the stamp that the proposing leader put on the
//! command; identity enters only as the Raft log index of the entry. After every command the [`gate`] runs until nothing more
//! is enabled, so that a transition never depends on which command came last.
//!
//! Deliberately absent: prost types (converted in `lockstep-proto`), lease renewals (leader memory, in `lockstep-agent`),
//! progress of long work (soft state), data source names (never replicated).

pub mod advice;
pub mod ahead;
pub mod as_written;
pub mod audit;
pub mod blocker;
pub mod canary;
pub mod change;
pub mod command;
pub mod comparison;
mod compatibility;
pub mod connection;
pub mod drift;
pub mod engine;
pub mod event;
pub mod facts;
pub mod footprint;
pub mod gate;
pub mod ids;
pub mod in_flight;
pub mod job;
pub mod kept;
mod large_schema;
pub mod late_rows;
pub mod limits;
pub mod message;
pub mod node;
mod nodes;
pub mod notice;
pub mod objects;
pub mod own_indexes;
pub mod parking;
pub mod plain_schema;
mod position;
pub mod progress;
pub mod rehearsal;
pub mod release;
pub mod request;
mod role;
pub mod schema;
pub mod session;
mod sorted_maps;
pub mod source;
pub mod state;
pub mod step;
pub mod substep;
pub mod tenant_schema;
pub mod text;
pub mod token;
pub mod turn;
pub mod upgrade;
pub mod usage;
pub mod version;
mod waiting;
pub mod wave;

pub use command::{Command, Reply, Stamped};
pub use drift::{Difference, Drift};
pub use engine::Engine;
pub use event::Event;
pub use footprint::Footprint;
pub use ids::{AgentId, ChangeId, Fence, LogIndex, NodeId, RequestId, SessionId, Timestamp, Version};
pub use message::Refusal;
pub use objects::Objects;
pub use position::Position;
pub use schema::Schema;
pub use source::Source;
pub use state::{Applied, State};
pub use step::Step;
