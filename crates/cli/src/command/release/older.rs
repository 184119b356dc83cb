//! The older releases that `release finish` waits for in vain: no database can prove that they have stopped.

use lockstep_core::release::{Liveness, Mark, ReleaseName};
use lockstep_proto::view::{Connections, Release};

/// Those that only connections can keep alive. A release that is marked as deployed or released is not among them.
///
/// A release with a database user counts even if no node has seen that user yet. Otherwise the new release's next connection as the
/// same user would bring it back.
pub(super) fn unmarked(older: &[Release]) -> impl Iterator<Item = &Release> {
    older.iter().filter(|release| match (release.mark, release.liveness) {
        (Some(Mark::Deployed | Mark::Released), _) => false,
        (_, Some(Liveness::Running | Liveness::Unconfirmed)) => true,
        (None, None | Some(Liveness::Kept)) => !release.declaration.logins.is_empty(),
        _ => false,
    })
}

/// True when a release blocks a change, and will go on doing so after it has stopped. The server counts by user, so a user that
/// the `new` release shares proves nothing.
pub(super) fn is_beyond_proof(release: &Release, new: &ReleaseName, connections: &[Connections]) -> bool {
    let users_of = |name: &ReleaseName| {
        let own = connections.iter().filter(|connections| connections.releases.contains(name));
        Vec::from_iter(own.map(|connections| &connections.login.user))
    };
    let shares_user = users_of(&release.name).iter().any(|user| users_of(new).contains(user));
    !release.blocks.is_empty() && (release.liveness == Some(Liveness::Unconfirmed) || shares_user)
}

/// True when a release blocks a change, and is declared with a user of the `new` one. Nodes may never see that user: its connections
/// can be brief, or be taken for the agent's own.
pub(super) fn may_be_unseen(release: &Release, new: &Release) -> bool {
    !release.blocks.is_empty() && !release.declaration.logins.is_disjoint(&new.declaration.logins)
}
