//! Why files cannot be submitted or a release cannot be rolled back, and the ways on.

pub const ACCEPT_RELEASE_DIFFERENCES: &str =
    "if that does not matter to your application, add --accept-differences";
pub const ACCEPT_SCHEMA_DIFFERENCES: &str = "if the differences are harmless, --accept-differences submits it";
pub const APPLY_WITH_PAUSE: &str =
    "or stop the old release before you start the new one, and leave out --until-usable";
pub const APPROVAL_BEFORE_FINISH: &str =
    "the statement takes effect before the new release starts, and does not wait for `release finish`";
pub const APPROVAL_BY_PLAN: &str = "Lockstep runs this statement only with your approval";
pub const APPROVAL_OF_IRREVERSIBLE: &str = "a rollback cannot undo this";
pub const FINISH_EARLIER_RELEASE: &str =
    "if an earlier release has left it unfinished: lockstep release finish APP VERSION";
pub const GO_FORWARD: &str = "go forward instead: reverse it with a new migration in a new release";
pub const OR_ROLL_BACK_EACH: &str =
    "or roll the changes back one by one: lockstep change rollback CHANGE --reason ...";
pub const PLAN_AGAINST_SCHEMA_FILE: &str =
    "--schema FILE plans against the schema in an SQL file, such as a dump without its data";
pub const POSTPONE_FILES: &str = "or take the files that touch the same objects out of the folder for now";
pub const PREPARE_WITH_PAUSE: &str =
    "or stop the old release before you start the new one: add --with-pause to `lockstep release prepare`";
pub const REORDER_FILE: &str = "reorder or split the file";
pub const ONLY_NODES_KNOW: &str = "Only `release prepare` can see whether rows break a new rule, how large tables are, whether a table \
     is published, and whether an earlier release is unfinished";
pub const RESTORE_FILE_NAME: &str =
    "give the file its old name back; or add a comment to it, to run it a second time";
pub const RESTORE_TEXT: &str = "restore its old text, and put the remaining statements into a new file";
pub const RUN_AS_WRITTEN: &str = "or run the file unchanged, without a rollback: write `-- lockstep: as-written` at its top, or use \
     lockstep release prepare --as-written";
pub const RUN_REPEATABLE_AGAIN: &str = "add a comment to the file, to run it again";
pub const SKIP_REHEARSAL: &str = "`skips_rehearsal` plans it without a rehearsal";
pub const SPLIT_LARGE_PLAN: &str = "deploy it with several releases: keep only the first files in the folder for now, and \
     split a large file, or a statement with many actions";
pub const LOAD_ROWS_BY_JOB: &str = "if the files load many rows, load those with a job";
pub const SUBMIT_UNREHEARSED: &str = "--no-rehearsal submits it anyway";
pub const SUBMIT_WITHOUT_REHEARSAL: &str = "--no-rehearsal submits it without a rehearsal";
pub const UNIQUE_NAMES: &str =
    "names must be unique among all applications: rename the file, or put its old text back";

sentences! {
    ApproveOtherNow { other }:
        "or skip its approvals and its retention time: lockstep change approve {other} --all --now --reason \
         ...";
    CannotPlanYet { names }: "this cannot be planned yet: wait until change {names} has settled";
    CannotRollBack { release, causes }: "{release} cannot be rolled back, and nothing was changed:\n  {causes}";
    ClusterHasOtherEngine { name, engine, cluster, cluster_engine }:
        "{name} is for {engine}, but cluster {cluster} has {cluster_engine} databases";
    CodeNotRun { reason }: "the code of the files could not be run on a copy of the schema: {reason}";
    ConflictingChange { name, other, object, state }:
        "{name} cannot be submitted yet: change {other} also touches {object}, and {state}";
    DeclareUnderstood { name }:
        "or, if the new release also works without those steps: declare it with --understands {name}, and \
         apply with --detach";
    DeclareWithFolder { previous }:
        "declare it with the folder of its own commit: lockstep release add {previous} --migrations FOLDER";
    DoWithoutFile { name }:
        "to do without it, delete its file; `change apply --skip {name}` applies the other files, but a \
         release that has the file cannot start";
    EndedEarlier { file, name, ending }: "{file}: change {name} was submitted before and ended {ending}";
    FailsWithoutUnfinished { failure }: "{failure}, without the effects of unfinished changes";
    FileEdited { file, name, submitted_as }:
        "{file} differs from change {name}: the file was edited after it was submitted (as \
         {submitted_as}), and the edit would reach no database";
    HasDependents { name, dependents }: "{name}: other changes are built on top of it: {dependents}";
    IrreversibleStep { name, step }: "{name}: step `{step}` cannot be reverted";
    NameForSeveral { count }: "--name is for one change, and there are {count}: rename their files";
    NameNotReusable { problem }: "{problem}; its name cannot be used for other SQL";
    NameTaken { name }: "the name {name} is taken; choose another one";
    NameTakenWithoutFile { file, name }:
        "{file}: the name {name} is taken by a change that was not made of a file; choose another name";
    NamesakeDiffers { file, name }: "{file}: the cluster has a change {name} with another text";
    NeededByNewerRelease { release, change }:
        "the newer release {release} needs {change} too; nothing was changed";
    NoOverlap { older, causes }: "the new release cannot start while {older} is running: {causes}";
    NotRehearsed { reason }: "the upgrade cannot be rehearsed: {reason}; nothing was submitted";
    OtherEngine { file, found, expected }: "{file}: it is for {found}, not for {expected}";
    OutOfOrder { name, after }: "note: {name} runs out of order, after {after}";
    PlanOutdated { other, name }: "change {other} was submitted after {name} was planned";
    PlanTooLarge { files, kib, kib_max, share }:
        "{files}: the steps have {kib} KiB, and the limit is {kib_max} KiB{share}";
    TooManyFiles { files, files_max }: "{files} files are pending, and an upgrade may have {files_max}";
    PlansShareName { name }: "two of the plans are named {name}; rename one";
    PostponeFile { name }:
        "to go on without {name}, take its file out of the folder for now; or pass --skip {name} to `change \
         apply`, and --understands {name} to `release add`";
    QueuedBehindOldRelease { name, other, older }:
        "{name} cannot be deployed: it waits until {other} has finished, which waits for {older}";
    RehearsalFailed { name }:
        "{name} fails on an empty copy of the schema, as the plan shows; nothing was submitted";
    ReleasesDiffer { name, first }: "nothing was submitted, because a test of {name} has failed: {first}";
    Renumbered { file, name }: "{file} has the same text as change {name}, which is applied";
    RetryOnceFixed { name }: "if you have fixed the cause: lockstep change retry {name}";
    RevertByHand { sql }: "a failure or a rollback runs SQL that Lockstep has not analysed: {sql}";
    RollBackNewerRelease { release }:
        "go back from that release: lockstep release rollback {release} --reason ...";
    RollBackOrRetry { other }: "lockstep change rollback {other} --reason ..., or: lockstep change retry {other}";
    AcceptToCorrect { upgrade }:
        "to correct a file, first fix what `cluster why` names, or give its step up: lockstep change accept {upgrade} --reason ...";
    AwaitRollback { upgrade }: "to correct a file, first let the rollback end: lockstep change wait {upgrade} --for ended";
    ResumeToCorrect { command }: "to correct a file, first let the paused rollback go on: {command}";
    CancelToCorrect { upgrade }: "to correct a file, first: lockstep change cancel {upgrade} --reason ...";
    ForceToCorrect { upgrade }:
        "to correct a file, first revert the steps that have a revert: lockstep change rollback {upgrade} --force --reason ...";
    RenameToCorrect { upgrade, steps }:
        "to correct a file, give all files of {upgrade} new names, and take out what has already run and cannot be rolled back: {steps}";
    RollBackToCorrect { upgrade }: "to correct a file, first: lockstep change rollback {upgrade} --reason ...";
    SchemaDiffers { name }:
        "{name} ends with another schema than its statements, as the plan shows; nothing was submitted";
    ShowDetails { name }: "lockstep change show {name} has the details";
    ShowNameHolder { name }: "lockstep change show {name} shows the change that has it";
    ShowNamesake { name }: "lockstep change show {name} shows the change that has the name";
    SkippedApplied { name, file }: "skipped {name}: it is applied, and {file} has not changed since";
    SkippedSubmitted { name, status, file }:
        "skipped {name}: already submitted ({status}), and {file} has not changed since";
    StepBetweenReleases { step }:
        "the new release needs step `{step}`, which runs only after the old one is gone";
    StepWasAccepted { name }: "{name}: one of its steps was accepted as it is";
    StoppedHalfWay { names }:
        "this cannot be planned: change {names} stopped half way, and its triggers are still there; roll it \
         back first";
    TextReplaced { file, name, newer }: "{file} has the text of change {name}, which {newer} has replaced";
    UndeclaredChange { previous, change }:
        "release {previous} does not declare {change}, but may use it; nothing was changed";
    UnknownConnections { login }: "unknown connections of {login}";
    UpgradeStopped { file, upgrade }: "{file} is part of {upgrade}, which has stopped half-way";
    WaitForOther { other }:
        "wait for it; `lockstep cluster why` shows what it needs: lockstep change wait {other} --for settled";
    WhichEngine { file }: "{file}: for which engine? Say --engine postgres, mariadb, mysql or sqlite";
    WouldWait { name, other }: "{name} would wait until change {other} has settled";
}
