//! What an operator can do about a blocker. Never stored.

use crate::change::Hold;
use crate::connection::Login;
use crate::ids::SessionId;
use crate::release::{Liveness, ReleaseName};
use derive_more::Display;

/// Ends with a command that can be pasted, where there is one. A name that a client has chosen may appear only as a quoted argument.
#[derive(Clone, Debug, Display, PartialEq, Eq)]
pub enum Remedy<'a> {
    #[display("lockstep change approve {change}")]
    Approve { change: &'a str },
    #[display("wait, or: lockstep change approve {change} --now --reason ...")]
    EndRetention { change: &'a str },
    #[display("wait, or: lockstep change approve {change} --step {} --now --reason ...", quoted(step))]
    EndSoak { change: &'a str, step: &'a str },
    #[display("lockstep change resume {change}{}", hold_option(hold))]
    Resume { change: &'a str, hold: &'a str },
    #[display("lockstep change show {change}")]
    ShowChange { change: &'a str },
    #[display("wait, or let this one pass: lockstep change pause {change} --reason ...")]
    LetPass { change: &'a str },
    #[display(
        "fix what it names; if it cannot be fixed: lockstep change accept {change} --reason ... (ends the step and leaves every \
         database as it is)"
    )]
    FixOrAccept { change: &'a str },

    #[display("start an agent, or see in `lockstep node list` why no node is active")]
    StartAgent,
    #[display("lockstep node show {node}")]
    ShowNode { node: &'a str },
    #[display("check that its server is replicating; lockstep node show {node}")]
    CheckReplication { node: &'a str },
    #[display("{}", remedies.join("; "))]
    Reported { remedies: Vec<String> },
    #[display(
        "undo the change that was made by hand (lockstep node repair {node} shows it), and repeat it once change {change} has \
         ended"
    )]
    RepairAndRepeat { node: &'a str, change: &'a str },
    #[display(
        "undo the change that was made by hand (lockstep node repair {node} shows it); or make it on every node, then: \
         {first}lockstep node accept {node} --reason ..."
    )]
    RepairOrAdopt { node: &'a str, first: BeforeAdopting<'a> },

    #[display(
        "deploy a release that does not need {change}, or an administrator can: lockstep session evict {session} --reason ..."
    )]
    DeployWithout { change: &'a str, session: SessionId },
    #[display(
        "deploy a release whose session names {change} in `understands`, or an administrator can: lockstep session evict \
         {session} --reason ..."
    )]
    DeployWith { change: &'a str, session: SessionId },
    #[display(
        "see its log; if it will not move, an administrator can: lockstep session evict {session} --reason ..."
    )]
    CheckClient { session: SessionId },
    #[display(
        "restore its connection, or start it again under the same name; if it is gone for good, an administrator \
         can: lockstep session evict {session} --force --reason ..."
    )]
    Reconnect { session: SessionId },

    #[display("{}lockstep release retire {release} --reason ...", before_retiring(*liveness))]
    EndRelease { release: &'a ReleaseName, liveness: Liveness },
    #[display(
        "the change belongs to another application. If it alters none of this one's tables, repeat `lockstep release add {release}` \
         with --uses TABLE,...; if it does no harm there, with --understands CHANGE"
    )]
    DeclareTables { release: &'a ReleaseName },
    #[display(
        "replace it with an older release, then: lockstep release retire {release} --reason ...; or give the rollback up: \
         lockstep change resume {change}"
    )]
    ReplaceOrResume { release: &'a ReleaseName, change: &'a str },
    #[display(
        "if it is an application: lockstep connection map APP VERSION {0}; if changes never concern it: lockstep connection \
         ignore {0} --reason ...; for this change only: lockstep connection override {change} --reason ...",
        login.options()
    )]
    AssignConnection { login: &'a Login, change: &'a str },
    #[display(
        "lockstep change apply FOLDER, or if the databases already have it: lockstep change baseline FOLDER"
    )]
    Apply,
    #[display("use a newer release, or: lockstep change rollback {change} --reason ...")]
    RollBack { change: &'a str },
    #[display("lockstep cluster why")]
    Why,
}

fn before_retiring(liveness: Liveness) -> &'static str {
    match liveness {
        Liveness::Running => "replace it, then wait, or confirm that it is gone: ",
        Liveness::Deployed => "replace it, and record that: lockstep release deployed APP VERSION; or: ",
        Liveness::Released | Liveness::Unconfirmed => "once you are sure that it is gone: ",
        Liveness::Reserved => "wait until the reservation ends, or if it will not start: ",
        Liveness::Kept => "wait for the next release, or if you will not roll back to it: ",
    }
}

fn hold_option(hold: &str) -> String {
    if hold == Hold::NAME_DEFAULT { String::new() } else { format!(" --hold {}", word(hold)) }
}

/// Quoted only if a shell needs that.
pub(super) fn word(text: &str) -> String {
    if crate::node::is_name(text) { text.to_owned() } else { quoted(text) }
}

/// As one word of a shell.
pub(crate) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// An object can only be adopted while no step is changing it.
#[derive(Clone, Debug, Display, PartialEq, Eq)]
pub enum BeforeAdopting<'a> {
    #[display("")]
    Nothing,
    #[display("lockstep change accept {change} --reason ..., then: ")]
    Accept { change: &'a str },
    #[display("wait until the step is reverted, then: ")]
    AwaitRevert,
    #[display("lockstep change cancel {change} --reason ..., wait until it is reverted, then: ")]
    Cancel { change: &'a str },
}

#[cfg(test)]
mod tests {
    use super::Remedy;

    #[test]
    fn the_name_of_a_hold_cannot_add_a_command() {
        let remedy = Remedy::Resume { change: "users", hold: "a'; touch b" };
        assert_eq!(remedy.to_string(), r"lockstep change resume users --hold 'a'\''; touch b'");
    }
}
