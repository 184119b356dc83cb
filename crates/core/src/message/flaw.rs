//! What is wrong with something that was submitted.

use super::{duration, only_if};
use crate::change::{NAME_BYTES_MAX, STEPS_MAX};
use crate::connection::PATTERNS_MAX;
use crate::limits::Kind;
use crate::release::{RELEASES_MAX, RELEASES_PER_APP_MAX, RESERVATION_MAX_MS};
use crate::role::Role;
use crate::session::{
    self, BYTES_PER_OWNER_MAX, SESSIONS_PER_OWNER_MAX, TTL_MAX_MS, TTL_MIN_MS, UNDERSTANDS_BYTES_MAX,
    UNDERSTANDS_MAX,
};
use crate::source::FILE_BYTES_MAX;
use crate::step::Phase;
use crate::token::TOKENS_MAX;
use crate::upgrade::FILES_MAX;
use derive_more::Display;
use serde::{Deserialize, Serialize};

/// Of a change, a step, a session, a release or a token.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Flaw {
    #[display("a name has 1 to {NAME_BYTES_MAX} letters, digits, `_`, `-` or `.`")]
    ChangeName,
    #[display("a change has 1 to {STEPS_MAX} steps, this one has {steps}")]
    StepCount { steps: usize },
    #[display("the name of its file has 1 to {FILE_BYTES_MAX} bytes")]
    FileName,
    #[display("the hash of its file is not a SHA-256 in lower-case hex")]
    FileHash,
    #[display("`{reading}` cannot throttle: work does not wait for it; make it a threshold")]
    CannotThrottle { reading: Kind },
    #[display("its canary {node} is not a primary node; `lockstep node list` shows all")]
    CanaryNotPrimary { node: String },
    #[display("its wave `{wave}` selects no primary node; `lockstep node label` gives a node a label")]
    EmptyWave { wave: crate::wave::Wave },
    #[display("`{field}` {flaw}")]
    Text { field: String, flaw: TextFlaw },
    #[display("step {number} (`{step}`): {flaw}")]
    Step { number: usize, step: String, flaw: Box<Flaw> },
    #[display("an upgrade has 1 to {FILES_MAX} files, this one has {files}")]
    FileCount { files: usize },
    #[display("file {number}: {flaw}")]
    File { number: usize, flaw: Box<Flaw> },

    #[display("it has no name")]
    NoName,
    #[display("its name is taken")]
    NameTaken,
    #[display("phase {phase} carries no statements")]
    SwitchWithStatements { phase: Phase },
    #[display("a job has no statements, and its name has up to 63 letters, digits, `_`, `-` and `.`")]
    Job,
    #[display("substeps need PostgreSQL, and must match the step's targets and non-transactional statements")]
    Substeps,
    #[display("a step that runs as written has statements, and neither a revert nor substeps")]
    AsWritten,
    #[display("statement {number} is empty")]
    EmptyStatement { number: usize },
    #[display("it has no statements")]
    NoStatements,
    #[display("it asserts nothing")]
    NoAssertions,
    #[display("a backfill needs the columns of a unique key")]
    NoKey,
    #[display("a batch has at least one row")]
    EmptyBatch,
    #[display("a backfill needs a table and what to set")]
    EmptyBackfill,

    #[display("app and instance must have a name")]
    UnnamedClient,
    #[display("the names of app and instance may have {} bytes each", session::NAME_BYTES_MAX)]
    LongClientName,
    #[display("it names a change with more than {NAME_BYTES_MAX} bytes; no change has such a name")]
    LongChangeName,
    #[display(
        "it names {changes} changes; {UNDERSTANDS_MAX} of {UNDERSTANDS_BYTES_MAX} bytes together are allowed: set \
         `knows_up_to`, and leave out the changes up to there"
    )]
    TooManyChanges { changes: usize },
    #[display("a lease of {ttl_ms} ms is not within {TTL_MIN_MS} ms and {TTL_MAX_MS} ms")]
    Lease { ttl_ms: u64 },
    #[display("{owner} has {SESSIONS_PER_OWNER_MAX} sessions already; close some, or use another token")]
    TooManySessions { owner: String },
    #[display(
        "the {sessions} sessions of {owner} take {} MiB, which is their limit; close some, use another token, or set \
         `knows_up_to` and leave out the changes up to there",
        BYTES_PER_OWNER_MAX / (1024 * 1024)
    )]
    SessionsTooLarge { owner: String, sessions: u64 },

    #[display("application and version have 1 to {NAME_BYTES_MAX} letters, digits, `_`, `-`, `.` or `+` each")]
    ReleaseName,
    #[display(
        "steps wait for {RELEASES_PER_APP_MAX} releases of this application, or for {RELEASES_MAX} in all; retire some: lockstep \
         release list"
    )]
    TooManyReleases,
    #[display("it names too many tables; declare none, and it counts as using all")]
    TooManyTables,
    #[display("a reservation lasts between 1 ms and {}", duration(&RESERVATION_MAX_MS))]
    Reservation,
    #[display(
        "at most {PATTERNS_MAX} patterns of connections are allowed, with {NAME_BYTES_MAX} bytes and {wildcards_max} `*` in each part"
    )]
    Patterns { wildcards_max: usize },

    #[display("a name has 1 to {NAME_BYTES_MAX} letters, digits, `_`, `-`, `.` or `@`")]
    TokenName,
    #[display("no token has the role {role}")]
    TokenRole { role: Role },
    #[display("its secret must be new and random, or its certificate unknown")]
    TokenSecret,
    #[display("there are {TOKENS_MAX} tokens already; lockstep token revoke removes one")]
    TooManyTokens,
    #[display("{valid} are valid already; wait until some have expired")]
    TooManyJoinTokens { valid: usize },
}

/// Follows the name of a field.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum TextFlaw {
    #[display(
        "has the control character U+{code:04X}{}",
        only_if(is_sql, "; in SQL, write it as an expression, e.g. chr(27)")
    )]
    ControlCharacter { code: u32, is_sql: bool },
    #[display("has more than {depth_max} levels of nested comments")]
    NestedComments { depth_max: usize },
    #[display("begins with `-`, as the options of commands do")]
    LeadingDash,
    #[display("has {bytes} bytes; at most {bytes_max} are allowed")]
    TooLong { bytes: usize, bytes_max: usize },
}
