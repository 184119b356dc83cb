//! Why the old and the new release cannot run side by side, and what would let them.

messages! {
    /// Why a step that the new release needs must wait until the old release has left.
    pub(crate) enum GapCause[2];

    DependsOnLateStep { step, line }: "it depends on `{step}` (line {line}), which would break the running release",
        "split the files after line {line}: deploy the first part with one release, and the rest with the next";
    NameStillInUse { name, line }: "the running release uses {name} until line {line} has run, and the new release means something else by that name",
        "choose another name; or split the files after line {line}: deploy the first part with one release, and the rest with the next";
    NeedsLateStep { step }: "the new release needs `{step}`, which can only run once the running release has left",
        "first deploy a release that works with and without this statement";
    TypesDiffer { column }: "the two releases expect different types of {column}",
        "give the new type a column of its own: `-- lockstep: as NAME using EXPRESSION back EXPRESSION`";
    UnknownEffects { line, other }: "Lockstep cannot tell what line {line} touches, so it keeps its place beside line {other}",
        "name the tables above it with `-- lockstep: touches NAME, NAME`, or move the statement that waits to the front";
}
