//! After somebody has run the framework's `migrate` on a node.

pub const PREPARE_AFTER_MIGRATE: &str =
    "take it from there, with agents of this release: lockstep release prepare VERSION";
pub const LATER_FILES_APPLIED: &str = "the framework has applied some of the later files itself";
pub const MIGRATION_STAYS: &str = "it will not run there again, and a rollback will not undo it there";
pub const MIGRATE_BACK: &str =
    "take that migration back with the framework on those nodes, and repeat this command";
pub const UNFAKE: &str = "if the migration was faked or stamped, set the history there back to the migration before it, with \
     `migrate --fake` or `alembic stamp`; if it stopped half-way, complete it by hand; then repeat this command";
pub const NO_STATEMENT_MIGRATES_ROWS: &str = "adding objects by hand runs no data migration and writes no history: if an old \
     release has built the database, run the migrations of a current release on it instead";
pub const NO_MODEL_HERE: &str = "this agent has no database without it to plan against";
pub const REPAIR_AND_REPEAT: &str =
    "make them equal, and repeat this command; `lockstep node repair NODE` lists the differences";
pub const WHY_KEY_GOES: &str =
    "The key is on a column or table that an unfinished change replaces. It is built again afterwards.";
pub const WHY_ONLY_RECORDED: &str =
    "Today's nodes only record this step. A node that joins with an older schema runs it.";

sentences! {
    FrameworkHasApplied { files, nodes }: "the framework has applied {files} itself on {nodes}";
    DataCountsAsDone { lines }:
        "the data statements or jobs at line {lines} count as done there; check that they have run, because a faked \
         migration writes the same history";
    KeysBuiltLater { keys, changes }:
        "{changes} would lose {keys}, which is dropped now, and built again once that change has ended";
    OnlyRecorded { files, nodes, signs }: "the framework's history lists {files}, but {nodes} {signs}";
    MigratedBesideUnfinished { line, change }:
        "line {line} alters a column or table that {change} has yet to replace, and would be lost";
    MigratedInScope { change, object }:
        "the other nodes can run it only after {change}, which cannot end while the nodes differ in {object}";
    MigratedDifferently { objects, one, other }: "{one} and {other} differ in {objects}";
    StepHalfApplied { step }: "they have only a part of the effect of step `{step}`";
    HistoryUnknown { nodes }: "the history of {nodes} cannot be read";
    KeySharesLine { line }: "{line} has a key that must be built again, and a statement that must not run twice";
    MigrateOthers { nodes }: "run the framework's migrations on {nodes} too, and repeat this command";
    PlanOnOtherAgent { endpoint }: "repeat this command with --endpoint {endpoint}";
}
