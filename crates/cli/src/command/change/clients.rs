//! Which of the clients that there are now a change will wait for.

use crate::context::collect;
use crate::failure::Failure;
use lockstep_client::{Client, view};
use lockstep_core::change::Spec;
use lockstep_core::release::Liveness;
use lockstep_core::step::ClientRequirement;
use lockstep_core::upgrade::UpgradeFile;

/// The releases and connections of a cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct Clients {
    releases: Vec<view::Release>,
    connections: Vec<view::Connections>,
}

impl Clients {
    pub(super) async fn of(client: &Client) -> Result<Self, Failure> {
        let releases = collect(usize::MAX, |page| async move { client.list_releases(&page).await }).await?;
        Ok(Self { releases, connections: client.connections().await?.connections })
    }

    pub(super) fn awaited_by(&self, change: &Spec, files: &[UpgradeFile]) -> Vec<String> {
        if change.steps.iter().all(|step| step.requires == ClientRequirement::Nothing) {
            return Vec::new();
        }
        let older = self
            .releases
            .iter()
            .filter(|release| !release.declaration.tolerates(&change.name, files, change.footprint.as_ref()));
        let name = |release: &view::Release, liveness: Liveness| format!("release {} ({liveness})", release.name);
        let unknown = self.connections.iter().filter(|connections| connections.are_unknown());
        older
            .filter_map(|release| Some(name(release, release.liveness?)))
            .chain(unknown.map(|connections| format!("unknown connections of {}", connections.login)))
            .collect()
    }
}
