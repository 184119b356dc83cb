//! The values of `ErrorInfo.reason` that are not the kind of a refusal.

/// `ErrorInfo.domain` of every error of Lockstep.
pub const DOMAIN: &str = "lockstep";

/// Key in `ErrorInfo.metadata`: client address (`host:port`) of the leader.
pub const LEADER: &str = "leader";

macro_rules! reasons {
    ($(#[doc = $doc:literal] $variant:ident = $name:literal),+ $(,)?) => {
        /// Why a call failed, when it was not refused at apply.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Reason { $(#[doc = $doc] $variant),+ }

        impl Reason {
            /// All of them.
            pub const ALL: &[Self] = &[$(Self::$variant),+];

            /// Its value in `ErrorInfo.reason`.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $name),+ }
            }

            /// What it means, for the reference.
            #[must_use]
            pub fn meaning(self) -> &'static str {
                match self { $(Self::$variant => $doc.trim()),+ }
            }

            /// The reason with this name.
            #[must_use]
            pub fn from_name(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|reason| reason.name() == name)
            }
        }
    };
}

reasons! {
    /// The request cannot be read; a field is missing or out of range.
    InvalidField = "INVALID_FIELD",
    /// What was asked for does not exist.
    NotFound = "NOT_FOUND",
    /// This agent is not the leader. The metadata `leader` has the address of the leader, if it is known.
    NotLeader = "NOT_LEADER",
    /// No leader, or it cannot reach a majority. Nothing was proposed.
    NoQuorum = "NO_QUORUM",
    /// The request may have taken effect. Repeat it with the same request id.
    OutcomeUnknown = "OUTCOME_UNKNOWN",
    /// The caller has shown no token, or one that is not valid.
    Unauthenticated = "UNAUTHENTICATED",
    /// The caller's role may not call the method.
    Denied = "DENIED",
    /// The agent is overloaded. Nothing was done.
    Overloaded = "OVERLOADED",
    /// The agent is stopping. Nothing was done.
    Stopping = "STOPPING",
    /// The agent's database does not answer, or not in time.
    DatabaseUnavailable = "DATABASE_UNAVAILABLE",
    /// The answer does not fit into a response.
    TooLarge = "TOO_LARGE",
    /// The changes cannot be rehearsed by this agent, which says nothing about them.
    NotRehearsed = "NOT_REHEARSED",
    /// The schema, the files or the cluster have changed since the plan was made. Nothing was submitted; plan again.
    PlanOutdated = "PLAN_OUTDATED",
    /// The plan has problems, or risks that the request does not allow. Nothing was submitted.
    PlanRefused = "PLAN_REFUSED",
    /// The rollback would drop values that it cannot keep, and the request does not accept that. Nothing was changed.
    LosesData = "LOSES_DATA",
    /// An older command has made or judged the plan. Nothing was submitted; update the command.
    OldCommand = "OLD_COMMAND",
    /// A tenant cannot be created, or its node has not become active. The message says which.
    NotCreated = "NOT_CREATED",
    /// The agent has failed. Its log has the cause.
    Internal = "INTERNAL",
}
