//! What others submit while `change apply` runs: a colleague, or another pipeline with the same folder. Plans are made before that.

use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_client::{Client, PageRequest};
use lockstep_core::change::Spec;
use lockstep_core::{ChangeId, Footprint};
use lockstep_proto::view::ChangeSummary;
use lockstep_rollout::known::file_names;

/// Tells the changes of one run from those of others.
pub(super) struct Others {
    /// The newest change when the run began.
    since: Option<ChangeId>,
    own: Vec<(ChangeId, Option<Footprint>)>,
    has_conflict: bool,
}

impl Others {
    pub(super) async fn from_now_on(client: &Client) -> Result<Self, Failure> {
        let since = client.list_changes(&page(None)).await?.items.first().map(|change| change.id);
        Ok(Self { since, own: Vec::new(), has_conflict: false })
    }

    pub(super) fn add_own(&mut self, id: ChangeId, footprint: Option<Footprint>) {
        self.own.push((id, footprint));
    }

    /// Fails if another change may have outdated this plan. Otherwise bases it on what the run's earlier changes have really made,
    /// so that nodes notice what happens from now on.
    pub(super) async fn check(&mut self, client: &Client, spec: &mut Spec) -> Result<(), Failure> {
        let Some(footprint) = &mut spec.footprint else { return Ok(()) };
        let is_unseen = footprint.claims.iter().any(|claim| claim.seen.is_none());
        if is_unseen || self.own.iter().any(|(_, own)| !Footprint::are_apart(own.as_ref(), Some(footprint))) {
            let schema = client.catalog().await?.common_schema();
            footprint.note_seen(&schema, &schema);
        }
        for ChangeSummary { name, .. } in self.changes(client).await? {
            if !Footprint::are_apart(client.change(&name).await?.change.footprint.as_ref(), Some(footprint)) {
                self.has_conflict = true;
                return Err(Failure::new(
                    Exit::Conflict,
                    format!("change {name} was submitted after {} was planned", spec.name),
                ));
            }
        }
        Ok(())
    }

    /// True when a run that failed should start again: its plans were outdated, or somebody else has submitted one of its files.
    pub(super) async fn have_interfered(&self, client: &Client, is_of_run: impl Fn(&String) -> bool) -> bool {
        let has_file = |changes: Vec<ChangeSummary>| changes.iter().flat_map(file_names).any(is_of_run);
        self.has_conflict || self.changes(client).await.is_ok_and(has_file)
    }

    async fn changes(&self, client: &Client) -> Result<Vec<ChangeSummary>, Failure> {
        let (mut changes, mut next) = (Vec::new(), Some(page(None)));
        while let Some(request) = next {
            let listed = client.list_changes(&request).await?;
            for change in listed.items {
                if Some(change.id) <= self.since {
                    return Ok(changes);
                }
                changes.extend(self.own.iter().all(|(own, _)| *own != change.id).then_some(change));
            }
            next = listed.next_page_token.map(|token| page(Some(token)));
        }
        Ok(changes)
    }
}

fn page(token: Option<String>) -> PageRequest {
    PageRequest { size: 50, token }
}
