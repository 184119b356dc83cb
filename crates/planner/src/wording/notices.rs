//! Why a statement is skipped or replaced. None of these needs a decision.

use std::fmt::{self, Display};

impl Display for Notice {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.sentences().concat())
    }
}

messages! {
    /// Why a statement is skipped or replaced.
    pub enum Notice[1];

    Absent { kind, name }: "{kind} {name} does not exist: skipped";
    AlreadySet { name, state }: "{name} is already {state}: skipped";
    ChangesNothing: "the statement changes nothing: skipped";
    ConditionFalse { reason }: "{reason}: skipped";
    CreatedAgain { name, line }: "{name} is not dropped: line {line} recreates it unchanged";
    Exists { kind, name }: "{kind} {name} already exists: skipped";
    HasValue { name, value }: "type {name} already has {value}: skipped";
    LogNotUsed { table, cause }: "{table} is changed with triggers instead of the binary log: {cause}";
    NoIdentity { column }: "{column} is not an identity column: skipped";
    Recorded { statement }: "on a copy of the schema, the code executes {statement}, which is planned in its place";
    Superseded: "the statement is merged into another statement: skipped";
}
