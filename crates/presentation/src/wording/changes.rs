//! What to do next with a change or a release.

pub const LIST_KEPT_DATA: &str = "see what is kept: lockstep kept list";
pub const BASELINE_UP_TO: &str =
    "--to CHANGE marks only those up to one; `lockstep change apply` then runs the others";
pub const CHECK_NODES_FOR_REPAIR: &str = "lockstep node list shows whether a node has to be repaired";
pub const JOBS_MISSED_WRITES: &str = "these jobs missed the rows that the old release wrote later. A rerun also processes converted rows and those of the new release, and can damage them. If a job is safe to repeat, rerun it once the old release has stopped:";
pub const ANSWER_ALL_STATEMENTS: &str = "without --step, the answer is for all statements of the release";
pub const LATE_ROWS_OUTSTANDING: &str = "the rows that the old release wrote after `prepare` are not migrated yet: repeat this command once the step above can run";
pub const LATE_ROWS_UNKNOWN: &str = "these rows were written after the statement ran, and Lockstep cannot tell by which release. One answer serves all nodes:";
pub const LATE_ROWS_UNREPEATABLE: &str =
    "Lockstep cannot migrate these rows. Correct them by hand where that is needed, on each node, then go on:";
pub const WRITES_CAN_BLOCK_ROLLBACK: &str =
    "a later write, such as a duplicate or a value beyond the old type, can block a rollback at these steps:";
pub const RETIRED_MAY_STILL_BLOCK: &str = "steps still wait until this release has disconnected";
pub const PLANNED_HERE: &str = "note: planned by this program, not by an agent";
pub const COMMENT_INCOMPLETE: &str = "\n\n**This comment does not show all of the SQL.** Before you approve, read the files, or the output \
     of the same command with `--statements` instead of `--format markdown`.";
pub const COMMENT_SHORTENED: &str =
    "With `--statements` instead of `--format markdown`, the command shows everything.*";
pub const FIX_NODES_AND_REPEAT: &str = "lockstep cluster status says why; fix that, and repeat this command";
pub const LIST_ALL_NODES: &str = "lockstep node list shows all";
pub const CAPTURE_WITHOUT_CLUSTER: &str = "to capture without a token, let an operator run `lockstep init` again and commit lockstep-schema.sql; or pass --engine and --schema";
pub const NAME_CAPTURE_COMMAND: &str =
    "name the folder and the command: lockstep change capture FOLDER -- COMMAND";
pub const NAME_RELEASE_FOLDER: &str = "name all three: lockstep release prepare APP VERSION FOLDER";
pub const NAME_USERS: &str = "list the application's database users as `users` in lockstep.toml, and repeat this command; for others: lockstep \
     connection ignore";
pub const NOT_REHEARSED_YET: &str =
    "not rehearsed yet: `lockstep change apply` does that before it submits anything";
pub const PREPARE_FIRST: &str = "run lockstep release prepare first";
pub const REHEARSE_AGAIN: &str = "`lockstep change plan --rehearse` shows why it fails now";
pub const ROLL_BACK_EACH: &str = "roll them back one by one: lockstep change rollback CHANGE --reason ...";
pub const RUN_JOB_PER_NODE: &str = "or run it for one node at a time: lockstep change job JOB --node NODE";
pub const UPGRADE_AGENTS: &str = "upgrade all agents; lockstep cluster status shows the format";

sentences! {
    BeginPause { app }:
        "to begin the downtime, stop the old release and run `lockstep release retire {app} OLD_VERSION --reason \
         ...`; then repeat this command";
    ChangeNotInFolder { name }:
        "warning: the cluster has an unfinished change {name} that is not in the folder\nhint: deleting a file \
         does not undo its change; this does: lockstep change rollback {name} --reason ...";
    CheckRelease { release }: "to check whether it may start: lockstep release check {release}";
    ConfirmOldReleaseStopped { release }:
        "once it has stopped everywhere: lockstep release finish {release} --old-release-stopped";
    ConfirmRollback { changes, previous }: "roll back {changes} to return to {previous}";
    RestoreOrDiscard { name }: "where the tables and columns exist, restore the values: lockstep kept restore {name}\n\
        or destroy them: lockstep kept discard {name} --reason ...";
    RestoreWithTriggers { id }:
        "the application's triggers would fire for each row; if that is harmless: lockstep kept restore {id} --fire-triggers";
    RestoreOverValues { id }: "rows with the same key have other values, and may be other rows. Compare them; to destroy \
        their present values: lockstep kept restore {id} --overwrite";
    ReleaseFinished { release }: "{release} is finished";
    FinishWaits { release }: "{release} will finish in the background, once these blockers are gone:";
    FinishBlocked { release }: "{release} cannot finish, because of these blockers:";
    AwaitsFinish { release }: "once {release} is deployed and stable, run: lockstep release finish {release}";
    UnknownBlockFinish { logins }: "connections of {logins} belong to no release, and block the finish";
    WaitingWillNotHelp { older }: "waiting will not help: the databases cannot prove that {older} has stopped";
    OfferJobRepeat { job }:
        "job {job} has missed the old release's later writes. A second run also sees the finished rows, and those of the \
         new release.\nrun it again";
    CatchingUp { job, node, columns }: "job {job} on {node}: filling {columns} in the old release's later rows";
    CatchUpFailed { columns, problem }: "warning: the old release's later rows may lack {columns}: {problem}\nhint: the finish waits for \
         those rows; fix the cause and repeat this command, or give them a value yourself";
    CatchUpIncomplete { job, node }: "job {job} has left NULLs on {node}; its values may be duplicates, or the old release still writes";
    KeepLateRows { release, step }: "  leave them as they are: lockstep release finish {release} --late-rows keep --step {step}";
    RepeatLateRows { release, step }: "  repeat the statement for them: lockstep release finish {release} --late-rows repeat --step {step}";
    CompareJournal { object, table }: "{object}: clients have written these rows since, so their old values were not restored. \
        They are in the table {table}, beside the ledger";
    DiscardJournals { name }: "once you have compared them, destroy the old values: lockstep kept discard {name} --reason ...";
    RetireForLateRows { older }: "late rows are listed once {older} is gone, and until then the new release's rows count too. \
        As soon as it has stopped: lockstep release retire {older} --reason stopped";
    RepeatJob { job }: "  lockstep change job {job} --again";
    Detached { name }:
        "detached: the change continues in the background\nhint: lockstep change watch {name} comes back to \
         it, lockstep change cancel {name} --reason ... stops it";
    DropHiddenNow { name }:
        "drop it now, with its values; {name} then cannot be rolled back: lockstep change approve {name} --all --now --reason ...";
    EarlierStepsStay { name }:
        "earlier steps stay in effect (lockstep change rollback {name} --reason ... reverts them)";
    IrreversibleStepStays { step, name }:
        "earlier steps stay in effect, and `{step}` cannot be reverted (fix the cause, then: lockstep change retry {name})";
    MoreBlockers { count }: "... and {count} more: lockstep cluster why";
    MoreBlockersInChat { more }: "and {more} more: lockstep cluster why";
    NameJobCommand { job }: "name its command: lockstep change job {job} -- COMMAND";
    OnceApproved { name }: ", once approved: lockstep change approve {name} --all";
    OverrideStatements { fix, window, change }:
        "{fix}, and the step goes on {window} later; or: lockstep connection override {change} --statements \
         --reason ...";
    RecordDeployment { name }: "once it runs, record that: lockstep release deployed {name}";
    RecordReturn { name }: "record it before it starts: lockstep release deployed {name}";
    ResumeChange { name }: "to resume it: lockstep change resume {name}";
    RetireRolledBack { previous, release }:
        "{previous} is deployed; the rollback goes on once {release} has stopped everywhere. Confirm that \
         with: lockstep release retire {release} --reason ...";
    RetryChange { name }: "lockstep change retry {name} runs it again";
    RetryOrKeep { name }:
        "the rollback failed: lockstep change retry {name} tries it again; lockstep change resume {name} keeps \
         the change, but any table or column that the rollback has dropped comes back empty";
    RetryRest { name }: "lockstep change retry {name} runs what is left";
    RollBackSettled { name }: "lockstep change rollback {name} --reason ... reverts the settled steps";
    RollbackFailed { name, reason }:
        "the rollback of {name} failed{reason}, and the change is still in effect, wholly or in part: lockstep change show \
         {name}";
    ShowBlockers { name }: "hint: lockstep change show {name} says whom it waits for";
    ShowChangeInChat { change }: "hint: lockstep change show {change}";
    ShowWhatToDo { name }: "lockstep change show {name} says what to do";
    ShowWhy { change }: "lockstep change show {change} says why";
    UnknownVersion { version }: "there is no version {version}; `lockstep version list` shows all";
    VersionNeedsProject { file }:
        "the version is enough in a project with a {file}, which `lockstep init` writes";
    WaitUntilReverted { name }:
        "lockstep change wait {name} --for ended waits until every node has reverted its unfinished work";
    WatchAfterOutage { name }: "the change continues as soon as the cluster can: lockstep change watch {name}";
    WatchAgain { name }: "lockstep change watch {name} comes back to it";
    WatchApproved { step, left, name }: "that is for step {step}{left}; to follow its progress: lockstep change watch {name}";
    WatchChange { name }: "to follow its progress: lockstep change watch {name}";
    WatchDetached { name }: "hint: to follow its progress: lockstep change watch {name}";
    WatchRollback { name }: "lockstep change watch {name} follows the steps that revert it; lockstep kept list then shows the data that they have kept";
}
