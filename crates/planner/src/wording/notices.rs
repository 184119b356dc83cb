//! Why a statement is skipped or replaced, or what is added to it. None of these needs a decision.

use std::fmt::{self, Display};

impl Display for Notice {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.sentences().concat())
    }
}

messages! {
    /// Why a statement is skipped or replaced, or what is added to it.
    pub enum Notice[1];

    Absent { kind, name }: "{kind} {name} does not exist: skipped";
    AcceptsEither { name }: "until the new check takes effect, one in place of {name} accepts what either of the two accepts";
    AlreadySet { name, state }: "{name} is already {state}: skipped";
    ChangesNothing: "the statement changes nothing: skipped";
    ConditionFalse { reason }: "{reason}: skipped";
    Exists { kind, name }: "{kind} {name} already exists: skipped";
    HasValue { name, value }: "type {name} already has {value}: skipped";
    JobAsks: "the job does not list its tables, so the finish waits until you confirm that it has missed no row";
    Journal { readers }: "a journal keeps the old values for a rollback, until the retention time after the finish has passed{readers}";
    LateRowsAsk: "Lockstep cannot repeat this for single rows: if clients write its tables before the old release \
         has left, the finish waits for your decision";
    LateRowsFollow: "when the old release has left, the statement is repeated for the rows that it wrote meanwhile. The \
         finish asks about rows that either release may have written";
    LogNotUsed { table, cause }: "{table} is changed with triggers instead of the binary log: {cause}";
    NoIdentity { column }: "{column} is not an identity column: skipped";
    Recorded { statement }: "on a copy of the schema, the code executes {statement}, which is planned in its place";
    Superseded: "the statement is merged into another statement: skipped";
}
