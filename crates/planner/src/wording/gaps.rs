//! Why the old and the new release cannot run side by side, and what would let them.

messages! {
    /// Why a step that the new release needs must wait until the old release has left.
    pub(crate) enum GapCause[2];

    DependsOnLateStep { earlier, edit, split, repeat }: "it must run after {earlier}, which cannot be completed until the old release has stopped",
        "{edit}{split}{repeat}";
    FileNeedsPause { why }: "the file runs as written, and it {why}",
        "rewrite the file so that Lockstep can split it into online steps";
    FollowsEarlierFiles { step }: "a file that runs as written needs all earlier files to be complete, but `{step}` waits \
         until the running release has left",
        "write `-- lockstep: as-written` and `-- lockstep: touches NAME, NAME` at the top of that file, or deploy the \
         earlier files first";
    NameStillInUse { name, line, retype, split }:
        "it reuses the name of {name}, but line {line} can free that name only after the old release has stopped",
        "{retype}choose another name; or {split}";
    NeedsLateStep { step, because }: "the new release needs the step `{step}`, which must wait until the old release has stopped{because}",
        "first deploy a release that works with and without this statement";
    TypesDiffer { column, types }: "the two releases expect different types of {column}{types}, and a column has one type at a time",
        "if the new release works with both types, write `-- lockstep: compatible` above the statement; otherwise give the column a new \
         name: `-- lockstep: as NEW_NAME using EXPRESSION back EXPRESSION`";
    UnknownEffects { line, other }:
        "Lockstep cannot tell what line {line} touches, so it cannot be reordered with line {other}",
        "list its tables in `-- lockstep: touches NAME, NAME` above it, or move the statement that waits to the front";
}

/// The `edit` of a gap whose late step drops a unique key.
pub(crate) const DROP_KEY_EARLY: &str = "if the running release needs that key neither for upserts nor against duplicates, write `-- lockstep: compatible` above its drop; otherwise ";

/// The `repeat` of a gap whose late step belongs to the fill of a new column.
pub(crate) const REPEAT_FILL: &str =
    ". Begin the second release by repeating the UPDATE, for the rows written in between";

/// The `because` of a gap whose statement replaces a primary key.
pub(crate) const ONE_PRIMARY_KEY: &str = ": each release needs its own primary key, and a table has only one";

/// The `because` of a gap whose statement renames a label.
pub(crate) fn one_label(old: &str, new: &str) -> String {
    format!(": a stored value reads as {old} or as {new}, never as both")
}

/// The `retype` of a gap whose column comes back with another type. `statement` changes the type.
pub(crate) fn retype_instead(statement: &str, loses_values: bool) -> String {
    let purpose =
        if loses_values { "the drop loses all values of the column: to keep them" } else { "to change its type" };
    format!("{purpose}, write `{statement}` in place of these statements; otherwise ")
}

/// The `split` of a gap. `absent` is an object that the files drop up to that line, and create again after it.
pub(crate) fn split_after(
    line: impl std::fmt::Display,
    begins_rebuild: bool,
    absent: Option<impl std::fmt::Display>,
) -> String {
    let rebuild = if begins_rebuild { "the rebuild that begins at " } else { "" };
    match absent {
        None => format!("ship everything up to {rebuild}line {line} in one release, and the rest in the next"),
        Some(object) => format!(
            "stop the old release for this upgrade (splitting the files would leave a release without {object})"
        ),
    }
}
