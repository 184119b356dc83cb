//! Schemas whose hashes do not fit into one command. The first node sends them in parts, and a later one sends their fingerprint.

use crate::objects::Objects;

/// Of one part, with room for the escapes of JSON and the rest of its command.
const PART_BYTES_MAX: usize = 96 * 1024;

/// Of all that a candidate sends whole.
const WHOLE_BYTES_MAX: usize = 250 * 1024;

/// The only name in a summary.
const ALL: &str = "(all objects)";

impl Objects {
    /// At least one part.
    #[must_use]
    pub fn parts(&self) -> Vec<Self> {
        let (mut parts, mut part, mut bytes) = (Vec::new(), Self::default(), 0);
        for (name, hash) in &self.0 {
            if bytes > PART_BYTES_MAX {
                parts.push(std::mem::take(&mut part));
                bytes = 0;
            }
            bytes += name.len() + hash.0.len();
            part.0.insert(name.clone(), hash.clone());
        }
        parts.push(part);
        parts
    }

    /// Replaces them by their summary if they are too many for a command.
    pub fn summarise_if_large(&mut self) {
        if serde_json::to_vec(self).is_ok_and(|json| json.len() > WHOLE_BYTES_MAX) {
            *self = self.summary();
        }
    }

    pub(crate) fn summary(&self) -> Self {
        Self([(ALL.to_owned(), self.fingerprint())].into())
    }

    pub(crate) fn is_summary(&self) -> bool {
        self.0.len() == 1 && self.0.contains_key(ALL)
    }
}
