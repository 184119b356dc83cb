//! With which code the process ends. Scripts depend on these numbers: they never change their meaning.

use std::process::ExitCode;

/// How a command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(dead_code, reason = "a stable list; the commands come one after the other")]
pub(crate) enum Exit {
    /// It did what was asked.
    Ok = 0,
    /// It failed, or the change was reverted or cancelled.
    Failed = 1,
    /// The command line or a file is wrong.
    Usage = 2,
    /// What was waited for has not happened in time.
    NotYet = 3,
    /// A gate stands in the way: its blockers were named.
    Blocked = 4,
    /// No agent could be reached, or those that could have no quorum.
    NoQuorum = 5,
    /// The caller may not.
    Denied = 6,
    /// The name is already taken.
    Conflict = 7,
    /// A plan can be submitted, but a person should read it first.
    NeedsDecision = 8,
}

impl Exit {
    /// Of `lockstep --help`.
    pub(crate) const HELP: &str = "\
Exit codes:
  0  done
  1  failed, or the change was reverted or cancelled
  2  usage: the command line or a file is wrong
  3  timeout: the state to wait for was not reached
  4  blocked: the output names the blockers
  5  no majority, or no agent can be reached
  6  denied
  7  conflict: the name is already taken
  8  the plan needs a decision (`release prepare`, `change capture`, `change plan --detailed-exit-code`)";
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}
