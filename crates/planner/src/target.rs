//! The server that statements are folded and planned for.

use lockstep_core::Engine;

/// What a plan is made for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Target {
    pub engine: Engine,
    /// Its version, the lowest of all nodes: the major one, for MariaDB and MySQL a hundred times that and the minor one (1011 for
    /// 10.11). Rules that need a newer one are not used.
    pub version: u32,
}
