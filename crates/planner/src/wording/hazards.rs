//! What a person should know before a plan runs.

use std::fmt::{self, Display};

impl Display for Hazard {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.sentences().concat())
    }
}

impl From<Hazard> for String {
    fn from(hazard: Hazard) -> Self {
        hazard.to_string()
    }
}

messages! {
    /// A risk of a statement.
    #[derive(serde::Serialize)]
    #[serde(into = "String")]
    pub enum Hazard[1];

    // Several engines.
    AbsentMeanwhile { object, line }:
        "{object} does not exist until line {line} has run: requests that need it fail, and it has no effect";
    AnnouncedTooEarly: "applications that follow the change's phases are told to use this before it exists: write it \
         into a file of its own";
    AsWritten { file, cost, because }: "{file} runs as written, and no rollback is possible after it{cost}{because}";
    BackfillFiresTrigger { trigger, remedy }:
        "{trigger} fires for every row that is filled, on a rollback too: the step waits for approval{remedy}";
    BothTypes { column, from, to }: "clients that understand the change read and write {column} as {from} and as {to}";
    BreaksClients { name }: "as written, every client that uses {name} fails at once";
    CallMayWrite { function }: "it calls function {function}, which may write to any table, and a rollback does not revert \
         that: check the function before you approve";
    DeclaredTypeStays { column, from, to }: "{column} stays {from} until the finish, and the new release expects {to}: its driver must \
         not decode by the declared type, and a text column turns numbers into text";
    DefaultChanges { column, from, to }:
        "both releases share the default of {column}, which changes from {from} to {to}: one release's new rows get the other's default";
    DefaultStays { column, default }: "until the finish, rows that the new release inserts without {column} get {default} instead of NULL";
    DefinitionShared { what }: "both releases share {what}: before this step the new release gets the old behaviour, and after it the \
         old release gets the new one";
    DuplicatesFail { key }: "from here on, a write fails if it makes two rows equal in {key}";
    FillLeavesNull { column, expression }: "where `{expression}` gives NULL or an error, a client's write succeeds without \
         setting {column}, and a row that is left with NULL stops the change: cover such rows with COALESCE or CASE";
    HoldsRowLocks: "as written, it locks all its rows until it commits";
    IfNotExistsIgnored { name }: "IF NOT EXISTS is left out: an existing table {name} would not be this one";
    Irreversible { step }: "`{step}` cannot be reverted: it waits for approval; `-- lockstep: revert STATEMENT` above the \
         statement gives it a way back, `-- lockstep: irreversible` accepts that there is none";
    IrreversibleAccepted { step }: "`{step}` cannot be reverted";
    Job { name }: "the change waits until job {name} has run on every database; the old release must be able to read \
         what the job writes, the job misses rows that the old release writes later, and a rollback does not revert the job";
    KeepsNewName { column }: "the column is called {column} in the end, so that clients can tell it from the old column";
    KeyActionStarts { name, table, parent, action }: "{name} of {table} also binds the running release: its DELETE from {parent} has the action {action}, and rows without a parent are rejected";
    KeyActionsStop { name }: "the ON DELETE and ON UPDATE actions of {name} go with it, although the running release may rely on them";
    KeyComesLate { name }: "{name} is enforced only from the finish: until then both releases can leave orphans, and the finish \
         waits until you fix those rows";
    KeyGap { name }: "{name} is not enforced from its drop until it is added again: meanwhile both releases can leave orphans, no \
         ON DELETE action runs, and the step that adds it waits until you fix those rows";
    LocksAllRows { because }: "it runs in one transaction, which holds the locks of all its rows: {because}";
    LongTransaction: "the INSERT runs in one transaction, however long its query takes";
    ManyRows { rows }: "{rows} rows in one statement";
    MayAllowNull { name, table }:
        "if {name} is a NOT NULL constraint of {table}, running releases may read NULL where they expect a value";
    MisfitBecomesNull { column }: "where {column} cannot hold what a running release writes, it gets NULL, and the change waits \
         until that row is corrected; a key or check of the column can still reject the write";
    ObjectLost { object }: "the drop of {object} cannot be reverted, unless `-- lockstep: revert STATEMENT` says how";
    Opaque: "the planner does not know what this statement locks, reads or writes";
    RoundedUntilFinish { column, data_type }:
        "until the finish, the new release's values in {column} are rounded to {data_type}, and stay rounded";
    RowsDeletedEarly { table, size, cascades }:
        "before the deployment, the running release loses the rows that this deletes from {table}{size}{cascades}";
    RowsDeletedLate { table, size, cascades }: "after older releases have left, this deletes rows from {table}{size}{cascades}. The new \
         release sees them until then, and the DELETE waits for your decision if it finds a row that was written meanwhile. If the running \
         release does not need the rows, `-- lockstep: compatible` deletes them before the deployment";
    RowsLost { table }: "the last step drops {table} with its rows, and cannot be reverted";
    TriggerFiresForAll { table }: "from this step on, every client's writes to `{table}` fire the trigger";
    TwoFormsBreakInsert { table, column }: "for a while `SELECT *` shows both the old and the new {column}, and an INSERT without a list of \
         columns fails: name the columns";
    InsertOfBothNames { old, new }: "an INSERT with different values for {old} and {new} keeps only one: an ORM that reads its \
         columns from the database, such as Rails, must ignore the name that it does not use";
    UnexpectedNull { column }: "older releases may not expect NULL in {column}, and rows with NULL block a rollback";
    ActsWhileHidden { name }: "{name} stays in force until the drop, and can reject writes or delete rows: drop it in an \
         earlier statement, or approve the last steps together";
    AgentIsDefiner { kind, name }: "when Lockstep creates {kind} {name}, also in a rollback, the agent's user becomes its \
         DEFINER: if it must run with fewer rights, recreate it by hand";
    ValuesLost { column }: "the last step drops {column} with its values, and cannot be reverted";
    WiderAfterSwap { column, data_type }: "{column} takes values that do not fit {data_type} only after the swap, and \
         once it has any, nothing can be rolled back";
    WriteFiresTrigger { trigger, done }: "{trigger} fires for every row that is {done}";
    UpdateOfColumnInUse { column }: "the old release reads the new values of {column} at once, and the UPDATE misses the rows that \
         it writes later: if those need it too, repeat it in the next release";
    UpdatesNotFollowed { column }: "the UPDATE runs once: what older releases write later does not reach {column}, except that a NULL \
         is filled where the plan has a step for that";
    VersionReplaced { table }: "{table} holds only the newest version: if the old release checks it at startup, that release keeps \
         running, but cannot restart until a rollback";
    WritesAfterCopyLost { what, line }:
        "the copy on line {line} misses later writes to {what}: the drop waits until you have carried such rows over, or accepted their loss";

    // PostgreSQL.
    ArrayNeedsCast { name, after }: "a client that compares a column of {after} with a value cast to {name}, or gives it an array of \
         {name}, fails: leave the cast out";
    CastApplies: "from this step on, the server may apply this cast in statements of the running release";
    CheckedAtOtherTime { constraint }: "a violation of {constraint} is now reported earlier or later in a client's transaction";
    DefaultRightsOfAgent: "without FOR ROLE, it applies only to objects that the agent's role creates";
    ExtensionFiles: "its files must be on every node";
    FillMeetsCheck { name }: "the backfill fails on a row that violates {name}, although that check is NOT VALID: correct \
         such rows first, or drop the check";
    FollowsUpdate { column, sources }: "until older releases have left, a trigger repeats this UPDATE for their writes to {sources}; \
         their other writes do not reach {column}, and neither does an INSERT that leaves {sources} at the default";
    FollowsSource { column, expression }: "until the last step, an UPDATE that changes `{expression}` also changes {column} \
         where the two were equal, even if a client wrote that value: to keep such values, add the column in an earlier \
         change, and backfill it with SET NOT NULL";
    ForeignServer: "its foreign server must exist on every node, and the remote columns are checked only when they are read";
    FunctionLosesTable { function, name }: "{function} uses {name}, and will fail";
    FunctionMayUseColumn { name, column }: "{name} may use {column}: replace it before the old column goes";
    FunctionNeedsColumns { function, table }: "{function} takes the columns of {table} by position, and may fail while \
         the table has an extra one";
    FunctionUsesOldName { function, table }: "{function} uses {table}: replace it before the old name goes";
    GrantedToAll { rights, objects }: "every role of the server gets {rights} on {objects}";
    HiddenKeepsPosition { table, column }: "{column} keeps its position until the last step, and an INSERT without a list of \
         columns writes into it what is meant for the next one: name the columns";
    IdentityStartsOver { sequence }:
        "the identity starts at the statement's value, not after the existing rows: advance it with `SELECT setval('{sequence}', ...)`";
    IndexIncomplete { index }: "no query uses index {index} until one of each partition is attached to it";
    JsonbNormalizes { column }: "jsonb keeps neither blanks, nor the order of keys, nor a key that comes twice: a \
         rollback does not bring them back into {column}";
    LabelStays { name, value }: "a rollback leaves the label {value} in {name}: the server cannot drop a label online";
    LengthStays { column, data_type }: "a rollback leaves {column} as {data_type}: a shorter type would rewrite the table";
    LabelChangesLater { name, from, to }: "type {name} has {from} until older releases have left, and {to} from then on. A \
         release that runs before must work with both labels: declare it with `--understands`";
    TriggerChangesLater { column }: "the trigger functions that use {column} are replaced only after older releases have left: \
         until then the old ones run for both releases";
    LabelsMoveLater { name }:
        "until older releases have left, the new release sorts and compares type {name} in the old order of its labels";
    LabelsGoLater { name, labels }: "type {name} keeps {labels} until older releases have left and no row has such a label";
    NeitherName { from, to }: "clients must use neither {from} nor {to} until the change has settled";
    NoLongerComputed { column }: "between this step and the switch, rows are written without a value in {column}";
    NullBecomesDefault { column }: "until the old column is gone, a client that inserts NULL into {column} gets the default \
         there: the two cannot be told apart";
    NullStopsChange { column, name }: "a row with NULL in {column} stops the change, also one that the old release writes \
         later: `-- lockstep: backfill {name} = EXPRESSION` above this statement fills such rows";
    OldNameIsView: "the old name becomes a view, which has no primary key: TRUNCATE, COPY, LOCK, MERGE (before PostgreSQL 17), \
         system columns, ON CONFLICT ON CONSTRAINT, GROUP BY on the key alone and calls of functions that take the table's \
         row type fail; ONLY no longer leaves partitions out; Rails needs `self.primary_key` in the model";
    OmittingFails { column }: "from here on, a write that gives {column} no value fails";
    NewKeyBlocksDeletes { name, table, parent }: "the running release does not know {name} of {table}: its DELETE from {parent} fails for a row that this key refers to";
    NullUntilRefilled { column }: "rows that older releases insert have NULL in {column} until those releases have left; then the UPDATE runs again \
         where it is NULL, and misses rows that they updated";
    OldRowsKeepDefault { column }: "rows that older releases write after this UPDATE do not get its value in {column}";
    OnConflictFails { name }: "ON CONFLICT that relies on {name} fails from here on";
    OtherRowsVisible: "under row-level security, clients may now see other rows";
    OverlapsFail: "from here on, a write fails if it violates the exclusion constraint";
    PreparedResultType { column }: "a client that prepared a statement that reads {column} gets `cached plan must not \
         change result type` until it prepares it again: turn prepared statements off first \
         (docs/guide/prepared.md)";
    PreparedSelectAll { table }: "a prepared `SELECT * FROM {table}` fails until it is prepared again: name the columns, or \
         prepare nothing (for Rails, psycopg, JDBC and PgBouncer: docs/guide/prepared.md)";
    ProtectedLate { line }: "this runs only after the switch, and what line {line} creates is usable long before: move it up behind that line";
    PublishedWithoutKey: "UPDATE and DELETE fail from here on in a published table that has neither a primary key nor \
         a replica identity";
    ReadersWait { view }: "{view} cannot be read until the new one is filled and indexed: if that takes long, create it under \
         another name first, then drop the old one and rename the new one";
    RevokeWaits: "it waits for older releases to leave, also for what this file creates: name that in a REVOKE before it";
    RollbackDropsAttribute { attribute }: "a rollback takes {attribute} away for good: where the change runs again, \
         statements that were prepared for it before read NULL and write nothing, without an error; clients have to \
         prepare them again";
    RollbackDropsTypeName { name }: "a rollback takes away what {name} meant in statements that clients have prepared \
         since: they have to prepare them again";
    RollbackKeepsComment: "a rollback keeps the new comment, because the old one is not known";
    RollbackKeepsSequence { sequence }:
        "a rollback leaves {sequence} where it stands; numbers that were given meanwhile may be given again";
    RollbackNeedsEmptyTable { table }: "a rollback adds this NOT NULL column again before it drops {table}: delete the table's rows first";
    RollbackNeedsValues { column, name }:
        "a rollback needs a value of {column} for rows that were inserted without it: give one with `-- lockstep: backfill {name} = EXPRESSION`";
    RollbackRecreatesView { name }: "a rollback recreates view {name} and the views on it: anything else that depends on them is in the way";
    RollbackRewrites { table }: "a rollback rewrites {table} under ACCESS EXCLUSIVE";
    RollbackRewritesNarrower { table, data_type }:
        "a rollback rewrites {table} under ACCESS EXCLUSIVE, and fails when a value does not fit {data_type} any more";
    RowNeedsAttribute { name }: "clients that write a value of {name} as ROW(...) must leave no attribute out";
    RowShowsBothColumns { user, column }: "{user} may take {column} out of a whole row by its name, as in `to_jsonb(NEW) - 'name'`: \
         meanwhile the row has that value under another name, too";
    SequenceKeepsType { column, sequence, to }: "the sequence of {column} keeps its own type and end: `ALTER SEQUENCE \
         {sequence} AS {to}` gives it the column's";
    SequenceRestarts { name }: "sequence {name} may give numbers that are taken";
    SmallTable { rows }: "one transaction: about {rows} rows here, on other nodes there may be more";
    SubscribersMissRows: "rows that are written until a rollback do not reach subscribers";
    SubscribersNeedColumns { table, columns }: "if {table} is published, subscribers stop unless their table has \
         {columns}: -v prints their SQL";
    TriggersOff { triggers, table }: "trigger {triggers} of {table} does not fire until it is enabled again";
    TwinNotDeferred { name }: "meanwhile {name} has a twin that `SET CONSTRAINTS {name} DEFERRED` does not defer: clients \
         must use `SET CONSTRAINTS ALL DEFERRED`, or their writes fail at once (23505 for a unique key, 23503 for a foreign key)";
    TwoForms { table, column }: "for a while `SELECT *` shows both the old and the new {column}: name the columns";
    TwoFormsMoveColumn { table, column }: "for a while `SELECT *` shows both the old and the new {column}, and in the end as the last \
         column, where an INSERT without a list of columns writes its values elsewhere: name the columns";
    TypeChangesAtSwap { column, from, to }: "{column} stays {from} until the swap, which waits for older releases to leave. A \
         release that runs before the swap must work with both {from} and {to}: declare it with `--understands`, or give the \
         column a new name with `-- lockstep: as`";
    UniqueGap { old, new }: "duplicates can get in after the drop of {old}, until the new {new} is built: to replace an index, \
         create the new one first, under another name";
    UpsertsRace { column }: "{column} has a second unique index until the old column is dropped: of two concurrent `INSERT ... \
         ON CONFLICT` that name this key and have the same new value, one can fail with a duplicate key (23505) or a \
         deadlock (40P01), and must be retried";
    UniqueUntilDropped: "until the finish, the old unique key rejects the new release's duplicates, or lets its upsert or \
         REPLACE overwrite the existing row";
    ViolationsBlockRollback { name }: "rows that violate {name} block a rollback";
    ViolationsFail { name }: "from here on, a write fails if it violates {name}";
    WiderKeyRaces { key }: "{key} is implied by an existing key; of two concurrent `INSERT ... ON CONFLICT` with the same new \
         values, one can fail with a duplicate key (23505)";
    WidensLater { column, from, to }: "the new release starts before the swap, and must work with {column} as {from} and as {to}";

    ZoneChangesLater { column, from, to }: "the new release starts before the swap, and must work with {column} as {from} and as \
         {to}: its sessions must use the time zone of the conversion, and its driver must accept both types";

    // MariaDB and MySQL.
    BreaksOmittingClients { column }: "as written every client that leaves {column} out fails from that moment on";
    CommentLost { old, old_sql, new_sql }: "a comment of {old} is lost, on a rollback too: to keep it, write `CHANGE \
         {old_sql} {new_sql} ... COMMENT '...'` with the whole definition";
    ConversionFailsWrites: "a write fails if the directive itself raises an error, as for an invalid date: cover such values with CASE";
    CopyWithParent { name, parent }: "while {name} is copied, the first write of each row also locks its row of {parent} for sharing, \
         which can deadlock; a cascade into its primary key can fail the comparison; for a moment after the swap, rows of the old table can still block a delete from {parent}";
    CopyByLog { name }: "a second {name} takes as much room again until the old one is dropped, which ends the way back; readers of the \
         binary log see one event for each row, in tables whose names contain `lockstep_`; a transaction that begins just before the \
         swap can read slightly outdated rows";
    CopyFailsIgnore { key, table }: "while {key} of {table} points at the copy, an UPDATE IGNORE or DELETE IGNORE that would \
         break it fails instead of skipping the row";
    CopyFailsOldTransactions { name }: "a transaction that began before the copy can fail when it updates or deletes \
         rows of {name}, and must be retried";
    CopyHasOtherType { what }:
        "the new release must read {what} in both types; until the tables are swapped, only the old type's values fit";
    CopyIsIrreversible { name }: "the swap of {name} with its copy cannot be reverted: it waits for approval";
    CopyMissesTruncate { name }: "do not TRUNCATE {name} before the swap: the copy would keep the rows";
    CopyReusesNumbers { name }: "numbers that failed inserts into {name} use up during the copy may be given again";
    CopyTakesRoom { name }:
        "{name} needs twice its disk space until the old table is dropped, and each write goes to both tables until the swap";
    DefaultComesLate { name }: "until the step `settle`, `SET {name} = DEFAULT` in an UPDATE means NULL: write the value out";
    EventRuns { name }: "event {name} runs by itself on every node, and a rollback does not revert what it writes";
    ExplicitNullLost { old, new }: "until {old} is gone, a client that inserts NULL into {new} on purpose gets the \
         default instead: set NULL by an UPDATE";
    FilledValueGoesStale { column }:
        "{column} does not follow a running release's UPDATE of its source columns: compare them before you drop the sources";
    HiddenColumnBreaksInsert { table, column }: "until the last step has dropped {column}, it counts as a column, also while it is \
         hidden: an INSERT without a list of columns that leaves it out fails, so name the columns";
    IgnoreLeftOut { table }: "IGNORE is left out: the change stops at a row of {table} that does not fit, instead of deleting or \
        altering it";
    ImplicitDefaultLost { column }: "meanwhile an INSERT that leaves out {column} fails: give it a default in an earlier change";
    InsertSelectNeedsName { column }: "meanwhile INSERT ... SELECT works only with the name of {column} that is NOT NULL: the \
         old one until the step `settle`, then the new one";
    OldNameIgnored { column }: "from the step `settle` on, an INSERT that names {column} gets the default in its place: approve \
         that step only when no release uses this name";
    ForeignKeyUnchecked { name }: "the server does not check {name} for rows that are there (foreign_key_checks = 0); the \
         plan does, before and after";
    ImplicitValue { value, column, quoted }: "existing rows and the old release's new rows get {value} in {column}; `-- lockstep: \
         backfill {quoted} = ...` gives them another value";
    KeyNotDeferred { name }: "the twin of {name} is not deferred while it is built: an INSERT or UPDATE that leaves a duplicate \
         for a moment, as an exchange of two values does, fails at once with a duplicate key (23505)";
    KeysMerge { column }: "the unique key of {column} may take other values for duplicates from here on: a write can fail, and \
         REPLACE or an upsert can meet another row";
    MoreColumns { table }: "from here on `SELECT * FROM {table}` also returns each new column, and an INSERT without a list of \
         columns fails: name the columns; or write INVISIBLE, and make the column visible with MODIFY in a later change";
    OtherColumns { table }: "`SELECT *` and an INSERT without a list of columns get other columns of {table}: name the columns";
    NewNameIsView: "the new name is a view for now, so TRUNCATE, ALTER TABLE and index hints fail on it";
    ParentComesLater { name, target }:
        "{name} points at {target}, which comes later: until then it takes no row that points there";
    ReferencesIgnored { name }: "MySQL reads REFERENCES behind column {name} and makes no foreign key";
    RollbackCopies { table }: "a rollback copies {table} while writes wait";
    RollbackCopiesCharset { table }:
        "a rollback copies {table} while writes wait, and fails on characters that the old set does not have";
    RollbackCopiesChecked { table, check }:
        "a rollback copies {table} while writes wait, and fails where a row breaks {check} by then";
    RollbackCopiesKeyless { table }: "a rollback copies {table} while writes wait: it has no primary key";
    RollbackCopiesNarrower { table, data_type }:
        "a rollback copies {table} while writes wait, and fails when a value does not fit {data_type} any more";
    RollbackDropsPartitions: "a rollback drops the new partitions with the rows that they have by then";
    RollbackKeepsOption { name, table }: "a rollback leaves the {name} of {table} as it is";
    RollbackNeedsDefiner { name }: "a rollback gives trigger {name} its DEFINER back: if that is another user, the agent needs the \
         right to set definers (docs/grants.md)";
    RollbackUnchecked { name }: "a rollback restores {name} without checking for orphans";
    RowVersions { table, most, table_sql }: "from MySQL 8.0.29 on, {table} takes {most} columns that come or go at once; \
         beyond that the server refuses until `ALTER TABLE {table_sql} FORCE` has rewritten it";
    TimestampMoves { old, new }:
        "until {old} is gone, an UPDATE that sets {new} to what it is moves it to the present time all the same";
    UniqueTwinDeadlocks { column }: "{column} has a second unique index until the old one is dropped: a REPLACE, or an UPDATE, \
         DELETE or locking SELECT by this key, can deadlock (1213) with a concurrent INSERT, upsert or REPLACE of the same value, \
         and one of the two must be retried";
    UpsertDuplicates { name }: "from here on, ON DUPLICATE KEY UPDATE and REPLACE insert duplicates if they rely on {name}";
    WiderAfterDrop { column, data_type }:
        "{column} takes values that do not fit {data_type} only once the old column is gone";

    // SQLite.
    BatchesMissWrites: "rows that clients write while the batches run may be missed, or matched by their new values";
    FullTextIndexLosesContent { index, content }: "the full-text index {index} reads {content}, which is gone afterwards: \
        drop the index and create it again";
    GoesWithOldTable { kind, name }: "the rebuild drops {kind} {name}: to keep it, create it again afterwards";
    InsertMissesWrites: "the INSERT misses later writes to the tables that it reads";
    UpdateMissesWrites: "it runs once: rows that older releases write afterwards are not updated";
    InsertsGetDefault { name }: "rows that clients insert without `{name}` get its default, not the backfill's value";
    PragmaIgnored { sql }: "`{sql}` is left out: it is about one connection only, and the executor has its own";
    QueriesScan: "queries that used the index read the table";
    ConflictClausesDiffer { column }: "meanwhile OR IGNORE and OR REPLACE mishandle a value that breaks NOT NULL or a CHECK of \
         {column}";
    Rebuilt { table }: "`{table}` is rebuilt: it loses its comments and constraint names, and its triggers may fire in another order";
    ReplaceActsAsUpdate { table }:
        "meanwhile a REPLACE of an existing key in `{table}` can act as an UPDATE, without ON DELETE actions or INSERT triggers";
    RequiredLater { column }: "rows from the old release can have NULL in {column}: the new release reads that NULL, and the \
         finish waits until you give those rows a value";
    StaleReturning { name }: "until `{name}` is dropped, RETURNING shows a stale value for the column that you did not write";
    TakenTogether { count }: "the {count} statements from here on are taken together; after a rollback the table lacks its \
         comments and constraint names, and its triggers may fire in another order";
    UnknownUsers { name }: "whether foreign keys, views or triggers name `{name}` is not known";
}
