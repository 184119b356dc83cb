//! Which versions a database holds. Independent steps end in any order, so that is a low watermark and a set: "41, and 43".

use crate::ids::{NodeId, Version};
use crate::objects::Delta;
use crate::state::{Context, State};
use crate::version::Entry;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// A set of versions.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    /// The low watermark: this version, and all older ones that were not reverted.
    pub version: Version,
    /// The other versions.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub beyond: BTreeSet<Version>,
}

impl Position {
    /// Whether a version that was not reverted is part of it.
    #[must_use]
    pub fn holds(&self, version: Version) -> bool {
        version <= self.version || self.beyond.contains(&version)
    }
}

impl From<Version> for Position {
    fn from(version: Version) -> Self {
        Self { version, beyond: BTreeSet::new() }
    }
}

/// `41`, or `41, 43-45`.
impl fmt::Display for Position {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.version)?;
        let beyond: Vec<Version> = self.beyond.iter().copied().collect();
        beyond.chunk_by(|one, next| one.0 + 1 == next.0).try_for_each(|run| match run {
            [first, .., last] => write!(formatter, ", {first}-{last}"),
            _ => write!(formatter, ", {}", run[0]),
        })
    }
}

impl State {
    /// The position of a database that holds everything up to `floor`, and of the later entries those that `holds` selects.
    #[must_use]
    pub fn position(&self, floor: Version, holds: impl Fn(&Entry) -> bool) -> Position {
        let (mut position, mut has_gap) = (Position::from(floor), false);
        for entry in self.entries_after(floor) {
            if !holds(entry) {
                has_gap |= entry.is_effective();
            } else if has_gap || !entry.is_effective() {
                position.beyond.insert(entry.version);
            } else {
                position.version = entry.version;
            }
        }
        position
    }

    /// The settled versions.
    #[must_use]
    pub fn settled(&self) -> Position {
        self.position(self.version, Entry::is_settled)
    }

    /// Notes whether a node holds a version that is in flight, or has just ended.
    pub(crate) fn set_held(&mut self, context: &mut Context<'_>, id: NodeId, version: Version, is_held: bool) {
        let (Some(node), Some(entry)) = (self.nodes.get(&id), self.entry(version)) else { return };
        let holds = |entry: &Entry| match entry.version == version {
            true => is_held,
            false => entry.is_effective() && node.position.holds(entry.version),
        };
        let position = self.position(node.position.version.min(entry.base), holds);
        if position != node.position {
            self.set_position(context, id, position);
        }
    }

    /// Notes where a node stands, and which schema it has there.
    pub(crate) fn set_position(&mut self, context: &mut Context<'_>, id: NodeId, position: Position) {
        let mut delta = self.delta_at(&position);
        let Some(node) = self.nodes.get_mut(&id) else { return };
        node.drift.iter().for_each(|drift| delta.extend(drift.objects.clone()));
        node.position = position;
        let hash = |delta: &Delta| self.objects.with(delta).fingerprint();
        debug_assert!(context.fingerprints.get(&delta).is_none_or(|known| *known == hash(&delta)));
        node.fingerprint.clone_from(context.fingerprints.entry(delta).or_insert_with_key(hash));
    }
}
