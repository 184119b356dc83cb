//! What an operator can do about a blocker. Never stored.

use crate::advice;
use crate::advice::{Advice, RemedyKind};
use crate::change::Hold;
use crate::connection::Login;
use crate::ids::SessionId;
use crate::release::{Liveness, ReleaseName};
use std::fmt;

/// Ends with a command that can be pasted, where there is one. A name that a client has chosen may appear only as a quoted argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remedy<'a> {
    Approve { change: &'a str },
    EndRetention { change: &'a str },
    EndSoak { change: &'a str, step: &'a str },
    Resume { change: &'a str, hold: &'a str },
    ShowChange { change: &'a str },
    LetPass { change: &'a str },
    FixOrAccept { change: &'a str },
    FixOrResume { change: &'a str, node: &'a str },
    RunJob { job: &'a str },

    StartAgent,
    ShowNode { node: &'a str },
    CheckReplication { node: &'a str },
    Reported { remedies: Vec<String> },
    RepairAndRepeat { node: &'a str, change: &'a str },
    RepairOrAdopt { node: &'a str, first: BeforeAdopting<'a> },

    DeployWithout { change: &'a str, session: SessionId },
    DeployWith { change: &'a str, session: SessionId },
    CheckClient { session: SessionId },
    Reconnect { session: SessionId },

    EndRelease { release: &'a ReleaseName, liveness: Liveness },
    DeclareTables { release: &'a ReleaseName },
    ReplaceOrResume { release: &'a ReleaseName, change: &'a str },
    AssignConnection { login: &'a Login, change: &'a str },
    Apply,
    RollBack { change: &'a str },
    Why,
}

impl Remedy<'_> {
    /// Its sentence and its commands.
    #[must_use]
    pub fn advice(&self) -> Advice {
        use RemedyKind as Kind;
        let evict = |session: &SessionId| Kind::EvictSession.of(session);
        let retire = |release: &ReleaseName| Kind::RetireRelease.of(release).with_reason();
        let undo = |node: &str| {
            advice!(
                "after a framework's migrate, prepare the release; else undo the change that was made by hand (",
                Kind::RepairNode.of(node),
                " shows it)"
            )
        };
        match self {
            Self::Approve { change } => Kind::ApproveChange.of(change).into(),
            Self::EndRetention { change } => {
                advice!("wait, or skip the wait: ", Kind::ApproveEarly.of(change).with("--now").with_reason())
            }
            Self::EndSoak { change, step } => {
                advice!(
                    "wait, or skip the wait: ",
                    Kind::ApproveEarly.of(change).with(format!("--step {} --now", quoted(step))).with_reason()
                )
            }
            Self::Resume { change, hold: Hold::NAME_DEFAULT } => Kind::ResumeChange.of(change).into(),
            Self::Resume { change, hold } => Kind::ResumeChange.of(change).with("--hold").with(word(hold)).into(),
            Self::ShowChange { change } => Kind::ShowChange.of(change).into(),
            Self::LetPass { change } => {
                advice!("wait, or let this one pass: ", Kind::PauseChange.of(change).with_reason())
            }
            Self::RunJob { job } => Kind::RunJob.of(job).with("-- COMMAND").into(),
            Self::FixOrResume { change, node } => advice!(
                "fix what it names, and the node goes on; to choose the next statement yourself: ",
                Kind::RetryChange.of(change).with(format_args!("--node {node} --statement NUMBER")),
                "; to give up: ",
                Kind::AcceptChange.of(change).with_reason(),
            ),
            Self::FixOrAccept { change } => advice!(
                "fix what it names; if it cannot be fixed: ",
                Kind::AcceptChange.of(change).with_reason(),
                " (ends the step and leaves every database as it is)",
            ),

            Self::StartAgent => {
                advice!("start an agent, or see in `", Kind::ListNodes.command(), "` why no node is active")
            }
            Self::ShowNode { node } => Kind::ShowNode.of(node).into(),
            Self::CheckReplication { node } => {
                advice!("check that its server is replicating; ", Kind::ShowNode.of(node))
            }
            Self::Reported { remedies } => remedies.join("; ").into(),
            Self::RepairAndRepeat { node, change } => {
                advice!(undo(node), format!(", and repeat it once change {change} has ended"))
            }
            Self::RepairOrAdopt { node, first } => advice!(
                undo(node),
                "; or make it on every node, then: ",
                first.advice(),
                Kind::AcceptNode.of(node).with_reason(),
            ),

            Self::DeployWithout { change, session } => advice!(
                format!("deploy a release that does not need {change}, or an administrator can: "),
                evict(session).with_reason(),
            ),
            Self::DeployWith { change, session } => advice!(
                format!(
                    "deploy a release whose session names {change} in `understands`, or an administrator can: "
                ),
                evict(session).with_reason(),
            ),
            Self::CheckClient { session } => {
                advice!("see its log; if it stays stuck, an administrator can: ", evict(session).with_reason())
            }
            Self::Reconnect { session } => advice!(
                "restore its connection, or start it again under the same name; if it is gone for good, an administrator can: ",
                evict(session).with("--force").with_reason(),
            ),

            Self::EndRelease { release, liveness } => advice!(before_retiring(*liveness), retire(release)),
            Self::DeclareTables { release } => advice!(
                "the change belongs to another application. If it alters none of this one's tables, repeat `",
                Kind::AddRelease.of(release),
                "` with --uses TABLE,...; if it does no harm there, with --understands CHANGE",
            ),
            Self::ReplaceOrResume { release, change } => advice!(
                "replace it with an older release, then: ",
                retire(release),
                "; or give the rollback up: ",
                Kind::ResumeChange.of(change),
            ),
            Self::AssignConnection { login, change } => advice!(
                "if it is an application: ",
                Kind::MapConnection.command().with("APP VERSION").with(login.options()),
                "; if changes never concern it: ",
                Kind::IgnoreConnection.command().with(login.options()).with_reason(),
                "; for this change only: ",
                Kind::OverrideConnections.of(change).with_reason(),
            ),
            Self::Apply => advice!(
                Kind::ApplyChange.command().with("FOLDER"),
                ", or if the databases already have it: ",
                Kind::BaselineChange.command().with("FOLDER"),
            ),
            Self::RollBack { change } => {
                advice!("use a newer release, or: ", Kind::RollBackChange.of(change).with_reason())
            }
            Self::Why => Kind::ShowGates.command().into(),
        }
    }
}

impl fmt::Display for Remedy<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.advice().text)
    }
}

fn before_retiring(liveness: Liveness) -> Advice {
    match liveness {
        Liveness::Running => "replace it, then wait, or confirm that it is gone: ".into(),
        Liveness::Deployed => {
            advice!(
                "replace it, and record that: ",
                RemedyKind::MarkDeployed.command().with("APP VERSION"),
                "; or: "
            )
        }
        Liveness::Released | Liveness::Unconfirmed => "once you are sure that it is gone: ".into(),
        Liveness::Reserved => "wait until the reservation ends, or if it will not start: ".into(),
        Liveness::Kept => "finish the newer release, or give up the rollback: ".into(),
    }
}

/// Quoted only if a shell needs that.
pub(super) fn word(text: &str) -> String {
    if crate::node::is_name(text) { text.to_owned() } else { quoted(text) }
}

/// As one word of a shell.
#[must_use]
pub fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// An object can only be adopted while no step is changing it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BeforeAdopting<'a> {
    Nothing,
    Accept { change: &'a str },
    AwaitRevert,
    Cancel { change: &'a str },
}

impl BeforeAdopting<'_> {
    fn advice(&self) -> Advice {
        match self {
            Self::Nothing => Advice::default(),
            Self::Accept { change } => advice!(RemedyKind::AcceptChange.of(change).with_reason(), ", then: "),
            Self::AwaitRevert => "wait until the step is reverted, then: ".into(),
            Self::Cancel { change } => {
                advice!(RemedyKind::CancelChange.of(change).with_reason(), ", wait until it is reverted, then: ")
            }
        }
    }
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
