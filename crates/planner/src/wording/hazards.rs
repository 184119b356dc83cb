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
        "{object} is missing until line {line} creates it again, so until then it has no effect, and a query that names it fails";
    AnnouncedTooEarly: "harmless, unless your application uses Lockstep's optional client library. That library would report \
         this statement as done before it has run: move the statement to its own file";
    AsWritten { file, cost, because }: "{file} runs as written, and no rollback is possible after it{cost}{because}";
    BackfillFiresTrigger { trigger }: "{trigger} fires for every backfilled row, as it would for your own UPDATE";
    BothTypes { column, from, to }: "clients that understand the change read and write {column} as {from} and as {to}";
    BreaksClients { name }: "as written, the statement immediately breaks every client that uses {name}";
    CallMayWrite { function }: "the statement calls function {function}, which may write to any table, and a rollback does \
         not revert those writes: check the function before you approve";
    CheckComesLate { name }: "{name} is enforced only from the finish: until then both releases can write rows that violate it, and \
         the finish waits until you fix those rows";
    CopyFiresTrigger { trigger, remedy }: "{trigger} would fire for every row that Lockstep copies or fills, also in a \
         rollback, although your statement does not fire it. {remedy}Allow this only if the trigger does no harm then: it \
         sets no timestamp, and writes no audit row. Otherwise run the plain statement in a pause: write `-- lockstep: \
         as-written` at the top of the file, and add --with-pause";
    DeclaredTypeStays { column, from, to }: "{column} is still declared as {from} until `release finish`, although the new \
         release expects {to}. That matters if your driver converts values by their declared type, or if you store numbers \
         in a text column";
    DefaultChanges { column, from, to }:
        "both releases share the default of {column}, which changes from {from} to {to}: one release's new rows get the other's default";
    DefaultStays { column, default }: "until the finish, rows that the new release inserts without {column} get {default} instead of NULL";
    DefinitionShared { what }: "both releases share {what}: before this step the new release gets the old behaviour, and after it the \
         old release gets the new one";
    DuplicatesFail { key }: "from this step on, a write fails if it creates a duplicate in {key}";
    FillLeavesNull { column, expression }: "if `{expression}` returns NULL or raises an error, the write succeeds and \
         leaves {column} NULL. Such a row blocks the change. Cover these values with COALESCE or CASE";
    HoldsRowLocks: "as written, the statement locks every affected row until it commits";
    IfNotExistsIgnored { name }: "IF NOT EXISTS is ignored: an existing table {name} may have a different definition";
    Irreversible { step, because }: "`{step}` cannot be reverted{because}, so it waits for approval: above the statement, write `-- \
         lockstep: revert STATEMENT` to give it a rollback, or `-- lockstep: irreversible` to accept that it has none";
    IrreversibleAccepted { step }: "`{step}` cannot be reverted";
    Job { name }: "the change waits until job {name} has run on every database; the old release must be able to read \
         what the job writes, the job misses rows that the old release writes later, and a rollback does not revert the job";
    KeepsNewName { column }: "the column keeps the new name {column}, so that clients can tell it from the old column";
    KeyActionStarts { name, table, parent, action }: "{name} of {table} also applies to the running release: a DELETE from \
         {parent} has the action {action}, and rows without a parent are rejected";
    KeyActionsStop { name }: "the ON DELETE and ON UPDATE actions of {name} stop when it is dropped, although the running \
         release may rely on them";
    KeyComesLate { name }: "{name} is enforced only from the finish: until then both releases can leave orphans, and the finish \
         waits until you fix those rows";
    KeyGap { name }: "{name} is not enforced from its drop until it is added again: meanwhile both releases can leave orphans, no \
         ON DELETE action runs, and the step that adds it waits until you fix those rows";
    LocksAllRows { because }: "the statement locks all its rows in one transaction. It is not batched, because {because}";
    LongTransaction: "the INSERT runs in a single transaction, which can be long";
    ManyRows { rows }: "{rows} rows in one statement";
    MayAllowNull { name, table }:
        "if {name} is a NOT NULL constraint of {table}, running releases may read NULL where they expect a value";
    MisfitBecomesNull { column }: "if the old release writes a value that cannot be converted, the new {column} gets NULL, \
         and the change waits until you correct that row. A key or check on the column can still reject the write";
    ObjectLost { object }: "the drop of {object} cannot be reverted without `-- lockstep: revert STATEMENT`";
    Opaque: "the planner does not know what this statement locks, reads or writes";
    RoundedUntilFinish { column, data_type }:
        "until the finish, the new release's values in {column} are rounded to {data_type}, and stay rounded";
    RowsDeletedEarly { table, size, cascades }: "before the deployment, the running release loses the rows that this \
         statement deletes from {table}{size}{cascades}";
    RowsDeletedLate { table, size, cascades }: "after older releases have left, this statement deletes rows from \
         {table}{size}{cascades}. The new release sees them until then, and the DELETE waits for your decision if it finds \
         a row that was written meanwhile. If the running release does not need the rows, `-- lockstep: compatible` \
         deletes them before the deployment";
    RowsLost { table }: "the last step drops {table} with its rows, and cannot be reverted";
    TriggerFiresForAll { table }: "from this step on, every client's writes to `{table}` fire the trigger";
    TwoFormsBreakInsert { table, column }: "during the change, `SELECT *` returns both the old and the new {column}, and \
         an INSERT without a list of columns fails: name the columns";
    InsertOfBothNames { old, new }: "if an INSERT sets {old} and {new} to different values, one value is lost. In \
         an ORM that discovers columns, such as Rails, ignore the unused column";
    UnexpectedNull { column }: "older releases may not expect NULL in {column}, and rows with NULL block a rollback";
    ActsWhileHidden { name, table }: "{name} of {table} is enforced until the drop, and can reject writes or delete rows: drop it in an \
         earlier statement, or approve the last steps together";
    AgentIsDefiner { kind, name }: "whenever Lockstep creates {kind} {name}, including in a rollback, the agent's user \
         becomes its DEFINER: if it must run with fewer privileges, recreate it by hand";
    ValuesLost { column }: "the last step drops {column} with its values, and cannot be reverted";
    WiderAfterSwap { column, data_type }:
        "{column} accepts values that do not fit {data_type} only after the swap, and any such value blocks a rollback";
    WidensEarly { column, from, to, rollback }: "{column} becomes {to} before the deployment, because {from} would round \
         or reject new values. The running release must work with the new type{rollback}";
    WriteFiresTrigger { trigger, done }: "{trigger} fires for every row that is {done}";
    UpdateOfColumnInUse { column }: "the old release sees the new values of {column} immediately, and must work with them";
    UpdatesNotFollowed { column }: "later updates by older releases may not reach {column}: Lockstep cannot \
         recompute it for every such row";
    VersionReplaced { table }: "{table} holds only the newest version. If the old release checks it at startup, it keeps \
         running, but cannot restart until a rollback";
    WritesAfterCopyLost { what, line }: "the copy on line {line} may miss later writes to {what}: the drop waits until such \
         rows are copied, or you have accepted their loss";

    // PostgreSQL.
    AccessStays { what }: "until the finish, clients keep {what}. If the running release does not need that access, \
         write `-- lockstep: compatible` above the statement, and put it before statements that wait for the finish";
    ArrayNeedsCast { name, after }: "a client fails if it compares a column of type {after} with a value cast to {name}, \
         or writes an array of {name} to such a column: remove the cast";
    CastApplies: "from this step on, the server may apply this cast in statements of the running release";
    CheckedAtOtherTime { constraint }: "a violation of {constraint} is now reported earlier or later in a client's transaction";
    DefaultRightsOfAgent: "without FOR ROLE, the default privileges apply only to objects that the agent's role creates";
    ExtensionFiles: "the extension's files must be installed on every node";
    FillMeetsCheck { name }: "the backfill fails on a row that violates {name}, although that check is NOT VALID: correct \
         such rows first, or drop the check";
    FollowsUpdate { column, sources }: "until the old release has stopped, a trigger recomputes {column} whenever that \
         release writes {sources}; that write fails if the expression does. The trigger skips an UPDATE of other columns. \
         The finish waits for an INSERT that leaves {sources} at the default";
    FollowsSource { column, expression }: "until the last step, {column} is recomputed whenever an UPDATE changes `{expression}`, \
         unless the column held a different value. To prevent that, add the column in an earlier change, and backfill it with SET NOT NULL";
    ForeignServer:
        "the table's foreign server must exist on every node, and the remote columns are checked only when they are read";
    FunctionLosesTable { function, name }: "{function} uses {name}, and will fail";
    FunctionMayUseColumn { name, column }: "{name} may use {column}: replace it before the old column is dropped";
    FunctionNeedsColumns { function, table }:
        "{function} uses the columns of {table} by position, and may fail while the table has an extra column";
    FunctionUsesOldName { function, table }: "{function} uses {table}: replace the function before the old name is dropped";
    GrantedToAll { rights, objects }: "every role of the server gets {rights} on {objects}";
    HiddenKeepsPosition { table, column }: "{column} keeps its position until the last step, so an INSERT without a list \
         of columns writes the next column's value into it: name the columns";
    IdentityStartsOver { sequence }:
        "the identity starts at the statement's value, not after the existing rows: advance it with `SELECT setval('{sequence}', ...)`";
    IndexIncomplete { index }: "no query uses index {index} until an index of every partition is attached to it";
    JsonbNormalizes { column }:
        "jsonb does not preserve whitespace, key order or duplicate keys: a rollback does not restore them in {column}";
    LabelStays { name, value }: "a rollback leaves the label {value} in {name}: the server cannot drop a label online";
    LengthStays { column, data_type }: "a rollback leaves {column} as {data_type}: a shorter type would rewrite the table";
    LabelChangesLater { name, from, to }: "type {name} has the label {from} until the old release has stopped, and {to} \
         from then on. A release that starts earlier must work with both labels: declare it with `--understands`";
    TriggerChangesLater { column }: "the trigger functions that use {column} are replaced only after the old release has \
         stopped. Until then, the old functions run for both releases";
    LabelsMoveLater { name }: "until the old release has stopped, values of type {name} still sort in the old order";
    LabelsGoLater { name, labels }: "removing {labels} from type {name} waits for two things: the old release must have \
         stopped, and you must have updated all rows with such a value";
    NeitherName { from, to }: "clients must use neither {from} nor {to} until the change has settled";
    NoLongerComputed { column }: "between this step and the switch, written rows get no generated value in {column}";
    NullBecomesDefault { column }: "until the old column is dropped, inserting NULL into {column} stores the default \
         instead. To store NULL, use an UPDATE";
    NullStopsChange { column, name }: "a row with NULL in {column} blocks the change, even if the old release writes it \
         later: `-- lockstep: backfill {name} = EXPRESSION` above this statement fills such rows";
    OldNameIsView: "the old name becomes a view without a primary key. These fail on it: TRUNCATE, COPY, LOCK, MERGE (before \
         PostgreSQL 17), system columns, ON CONFLICT ON CONSTRAINT, GROUP BY on the key alone, and functions that take the \
         table's row type. ONLY no longer excludes partitions. Rails needs `self.primary_key` in the model";
    OmittingFails { column }: "from this step on, a write fails if it gives {column} no value";
    NewKeyBlocksDeletes { name, table, parent }: "the running release does not know {name} of {table}: a DELETE from \
         {parent} fails for a row that this key references";
    NullUntilRefilled { column }: "rows that older releases insert have NULL in {column} until those releases have left; \
         the UPDATE then runs again for rows with NULL; without `late_rows_follow`, it misses rows that those releases updated";
    OldRowsKeepDefault { column }: "rows that older releases write after this UPDATE may not get its value in {column}";
    OnConflictFails { name }: "from this step on, an ON CONFLICT clause that relies on {name} fails";
    OtherRowsVisible: "under row-level security, clients may now see a different set of rows";
    OverlapsFail: "from this step on, a write fails if it violates the exclusion constraint";
    PreparedResultType { column }: "a prepared statement that reads {column} fails with `cached plan must not change \
         result type` until the client prepares it again: turn prepared statements off first (docs/ship/prepared.md)";
    PreparedSelectAll { table }: "a prepared `SELECT * FROM {table}` fails until it is prepared again: name the columns, \
         or turn prepared statements off (for Rails, psycopg, JDBC and PgBouncer: docs/ship/prepared.md)";
    ProtectedLate { line }: "this statement runs only after the switch, but the object from line {line} is usable long \
         before: move the statement directly after that line";
    PublishedWithoutKey: "from this step on, UPDATE and DELETE fail on a published table that has neither a primary key \
         nor a replica identity";
    ReadersWait { view }: "{view} cannot be read until its replacement is populated and indexed: if that takes long, \
         create the new view under another name first, then drop the old view and rename the new one";
    RollbackDropsAttribute { attribute }: "a rollback drops {attribute} permanently. If the change then runs again, \
         prepare your statements again: the earlier ones silently read NULL from it, and write nothing to it";
    RollbackDropsTypeName { name }: "a rollback invalidates statements that use {name} and were prepared during the \
         change: clients must prepare them again";
    RollbackKeepsComment: "a rollback keeps the new comment, because the old comment is not known";
    RollbackKeepsSequence { sequence }:
        "a rollback does not reset {sequence}; values that were issued meanwhile may be issued again";
    RollbackNeedsEmptyTable { table }: "a rollback adds this NOT NULL column again before it drops {table}: delete the table's rows first";
    RollbackNeedsValues { column, name }: "a rollback needs a value of {column} for rows that were inserted without it: \
         specify the value with `-- lockstep: backfill {name} = EXPRESSION`";
    RollbackRecreatesView { name }:
        "a rollback recreates view {name} and the views on it: any other dependent object blocks the rollback";
    RollbackRewrites { table }: "a rollback rewrites {table} under ACCESS EXCLUSIVE";
    RollbackRewritesNarrower { table, data_type }:
        "a rollback rewrites {table} under ACCESS EXCLUSIVE, and fails if a value no longer fits {data_type}";
    RowNeedsAttribute { name }: "clients that write a value of {name} as ROW(...) must supply every attribute";
    RowShowsBothColumns { user, column }: "{user} may remove {column} from a whole row by name, as in `to_jsonb(NEW) - \
         'name'`: during the change, the row also has that value under another name";
    SequenceKeepsType { column, sequence, to }:
        "the sequence of {column} keeps its type and maximum value: change it with `ALTER SEQUENCE {sequence} AS {to}`";
    SequenceRestarts { name }: "sequence {name} may issue values that are already in use";
    SmallTable { rows }:
        "the statement runs in one transaction: the table has about {rows} rows here, but may have more on other nodes";
    SubscribersMissRows: "rows that are written until a rollback do not reach subscribers";
    SubscribersNeedColumns { table, columns }: "if {table} is published, subscribers stop unless their table has \
         {columns}: -v prints their SQL";
    TriggersOff { triggers, table }: "trigger {triggers} of {table} does not fire until it is enabled again";
    TwinNotDeferred { name }: "during the change, {name} has a temporary copy, which `SET CONSTRAINTS {name} DEFERRED` \
         does not defer. Use `SET CONSTRAINTS ALL DEFERRED`, or writes fail immediately (23505 for a unique key, 23503 for \
         a foreign key)";
    TwoForms { table, column }: "`SELECT *` temporarily returns the old and the new {column}: name the columns";
    TwoFormsMoveColumn { table, column }: "during the change, `SELECT *` returns both the old and the new {column}; \
         afterwards it is the last column, so an INSERT without a list of columns writes values into the wrong columns: \
         name the columns";
    TypeChangesAtSwap { column, from, to }: "{column} stays {from} until the old release has stopped, and then becomes \
         {to}. The new release can start before that only if it works with both types. Otherwise, give the column a new \
         name with `-- lockstep: as`";
    UniqueGap { old, new }: "duplicates can be written between the drop of {old} and the build of the new {new}: to \
         replace an index, create the new index first, under another name";
    UpsertsRace { column }: "{column} has a second unique index until the old column is dropped. If two concurrent `INSERT \
         ... ON CONFLICT` insert the same new value, one can fail with a duplicate key (23505) or a deadlock (40P01), and \
         must be retried";
    UniqueUntilDropped: "the unique key is dropped only after the old release has stopped. As long as it exists, an INSERT of \
         a duplicate fails, and an upsert overwrites the existing row";
    ViolationsBlockRollback { name }: "rows that violate {name} block a rollback";
    ViolationsFail { name }: "from this step on, a write fails if it violates {name}";
    WiderKeyRaces { key }: "{key} is implied by an existing key; if two concurrent `INSERT ... ON CONFLICT` insert the \
         same new values, one can fail with a duplicate key (23505)";
    WidensLater { column, from, to }: "the new release starts before the swap, and must work with {column} as {from} and as {to}";

    ZoneChangesLater { column, from, to }: "{column} changes from {from} to {to} after the deployment. The new release's \
         driver must accept both types, and its sessions must use the time zone of the conversion";

    // MariaDB and MySQL.
    BreaksOmittingClients { column }: "as written, the statement immediately breaks every client that omits {column}";
    ConversionFailsWrites:
        "a write fails if the directive's expression raises an error, as for an invalid date: cover such values with CASE";
    CopyWithParent { name, parent }: "while {name} is copied, writes to it also lock their parent rows in {parent}, and \
         can deadlock. If a cascade changes its primary key, the copy can fail its verification. Just after the swap, a \
         DELETE from {parent} can fail for a moment";
    CopyByLog { name }: "{name} is rebuilt as a copy. It needs twice its disk space until the old table is dropped, after \
         which no rollback is possible. Readers of the binary log see each row once more, in a table whose name contains \
         `lockstep_`. A transaction that begins just before the swap can read slightly outdated rows";
    CopyFailsIgnore { key, table }: "while {key} of {table} references the copy, an UPDATE IGNORE or DELETE IGNORE that \
         would violate it fails instead of skipping the row";
    CopyFailsOldTransactions { name }: "{name} is rebuilt as a copy. A transaction that is already open then can fail when \
         it updates or deletes rows there, and must be retried";
    CopyHasOtherType { what }:
        "the new release must read {what} in both types; until the tables are swapped, only the old type's values fit";
    CopyIsIrreversible { name }: "you cannot roll back once {name} has been replaced by its rebuilt copy, so that step \
         needs your approval";
    CopyMissesTruncate { name }: "do not TRUNCATE {name} while it is rebuilt: the rebuilt table would keep the rows";
    CopyReusesNumbers { name }:
        "AUTO_INCREMENT values that failed inserts into {name} consume during the copy may be issued again";
    CopyTakesRoom { name }: "{name} is rebuilt as a copy. Meanwhile it needs twice its disk space, and each write goes to \
         both tables";
    DefaultComesLate { name }:
        "until the old release has stopped, `SET {name} = DEFAULT` in an UPDATE writes NULL. Specify the value instead";
    EventRuns { name }: "event {name} runs independently on every node, and a rollback does not revert its writes";
    ExplicitNullLost { old, new }: "until {old} is dropped, inserting NULL into {new} stores the default \
         instead. To store NULL, use an UPDATE";
    FilledValueGoesStale { column }: "{column} is not updated when a running release updates its source columns: compare \
         them before you drop the sources";
    HiddenColumnBreaksInsert { table, column }: "{column} counts as a column until the last step drops it, even while it \
         is hidden: an INSERT without a list of columns fails if it omits that value, so name the columns";
    IgnoreLeftOut { table }:
        "IGNORE is not applied: the change stops at a row of {table} that does not fit, instead of deleting or altering it";
    ImplicitDefaultLost { column }:
        "during the change, an INSERT that omits {column} fails: give the column a default in an earlier change";
    InsertSelectNeedsName { column }: "INSERT ... SELECT must use the old name {column} until the old release has \
         stopped, and the new name afterwards";
    OldNameIgnored { column }: "once the new column has its default, a value that is inserted into {column} is ignored. \
         Approve that step only when no release uses the old name";
    ForeignKeyUnchecked { name }: "the server does not check {name} for existing rows (foreign_key_checks = 0); the plan \
         checks them before and after it adds the key";
    ImplicitValue { value, column, quoted }: "existing rows and the old release's new rows get {value} in {column}; `-- lockstep: \
         backfill {quoted} = ...` gives them another value";
    KeyNotDeferred { name }: "the temporary copy of {name} is not deferred while it is built. A statement that briefly \
         creates a duplicate, such as a swap of two values, fails immediately (23505)";
    KeysMerge { column }: "from this step on, the unique key on {column} may treat other values as duplicates: a write can \
         fail, and a REPLACE or upsert can match a different row";
    MoreColumns { table }: "from this step on, `SELECT * FROM {table}` also returns each new column, and an INSERT without \
         a list of columns fails: name the columns; or write INVISIBLE, and make the column visible with MODIFY in a later \
         change";
    OtherColumns { table }:
        "`SELECT *` and an INSERT without a list of columns see different columns in {table}: name the columns";
    NewNameIsView: "during the change, the new name is a view, so TRUNCATE, ALTER TABLE and index hints fail on it";
    ParentComesLater { name, target }:
        "{name} references {target}, which is created later: until then, any row that references {target} is rejected";
    ReferencesIgnored { name }: "MySQL ignores the inline REFERENCES of column {name}, and creates no foreign key";
    RollbackCopies { table }: "a rollback blocks writes while it copies {table}";
    RollbackCopiesCharset { table }:
        "a rollback blocks writes while it copies {table}, and fails on characters that the old character set lacks";
    RollbackCopiesChecked { table, check }:
        "a rollback blocks writes while it copies {table}, and fails if a row violates {check} by then";
    RollbackCopiesKeyless { table }:
        "a rollback blocks writes while it copies {table}, because the table has no primary key";
    RollbackCopiesNarrower { table, data_type }:
        "a rollback blocks writes while it copies {table}, and fails if a value no longer fits {data_type}";
    RollbackKeepsOption { name, table }: "a rollback does not restore the {name} of {table}";
    RollbackNeedsDefiner { name }: "a rollback restores the DEFINER of trigger {name}: if that is another user, the agent \
         needs the privilege to set definers (docs/operate/grants.md)";
    RollbackUnchecked { name }: "a rollback restores {name} without checking for orphans";
    RowVersions { table, most, table_sql }: "from MySQL 8.0.29 on, {table} allows {most} instant column additions or \
         drops. After that, rebuild it with `ALTER TABLE {table_sql} FORCE`";
    TimestampMoves { old, new }:
        "until {old} is dropped, an UPDATE that sets {new} to its current value still moves it to the current time";
    UniqueTwinDeadlocks { column }: "{column} has a second unique index until the old index is dropped. Concurrent \
         statements that write or lock the same value can deadlock (1213), and must be retried";
    UpsertDuplicates { name }:
        "an upsert (ON DUPLICATE KEY UPDATE, REPLACE) that relies on {name} will insert a duplicate row";
    WiderAfterDrop { column, data_type }:
        "{column} accepts values that do not fit {data_type} only after the old column is dropped";

    // SQLite.
    BatchesMissWrites: "rows that clients write while the batches run may be missed, or matched by their new values";
    FullTextIndexLosesContent { index, content }: "the full-text index {index} reads {content}, which no longer exists \
         afterwards: drop the index and create it again";
    GoesWithOldTable { kind, name }: "the migration rebuilds the table without {kind} {name}. If you still need it, create \
         it again afterwards";
    InsertMissesWrites: "the migration's INSERT may miss rows that are written to its source tables later";
    UpdateMissesWrites: "the UPDATE may miss rows that the old release writes later";
    InsertsGetDefault { name }: "rows that clients insert without `{name}` get its default, not the backfill's value";
    PragmaIgnored { sql }: "`{sql}` is skipped: it affects only one connection, and the agent uses its own";
    QueriesScan: "queries that used the index will scan the table";
    ConflictClausesDiffer { column }:
        "during the change, do not rely on OR IGNORE or OR REPLACE to handle a value that violates NOT NULL or a CHECK of {column}";
    Rebuilt { table }: "`{table}` is rebuilt: it loses its comments, and its triggers may fire in another order";
    ReplaceActsAsUpdate { table }: "during the change, a REPLACE of an existing key in `{table}` can act as an UPDATE, \
         without ON DELETE actions or INSERT triggers";
    RequiredLater { column }: "rows from the old release can have NULL in {column}: the new release reads that NULL, and the \
         finish waits until you give those rows a value";
    StaleReturning { name }: "until `{name}` is dropped, RETURNING is stale if a statement writes one of the two names and returns the other";
    TakenTogether { count }: "the {count} statements from here on are planned as one rebuild; after a rollback the table \
         lacks its comments, and its triggers may fire in another order";
    UnknownUsers { name }: "the planner does not know whether foreign keys, views or triggers reference `{name}`";
}
