//! Why a statement is refused, and what to do instead.

const GIVE_REVERT: &str = "specify its revert with `-- lockstep: revert STATEMENT` above it, or accept that it has \
     none with `-- lockstep: irreversible`";
const IN_A_WINDOW: &str = "in a maintenance window, with `-- lockstep: opaque` and `-- lockstep: revert ...`";
const AS_OPAQUE: &str = "with `-- lockstep: opaque` and `-- lockstep: revert ...`";
const CORRECT_NAME: &str = "correct the name, or plan against a database whose schema is up to date";
const DROP_KEY_FIRST: &str = "drop the foreign key first, and add it again afterwards";
const RECREATE: &str = "drop it first, and create it again afterwards";

/// An object that stands in a statement's way; its name as the catalog has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// The statement would make what already exists.
    Exists(String),
    /// The statement needs what does not exist.
    Missing(String),
}

impl Refused {
    /// The object in the statement's way, when nothing else is wrong.
    pub(crate) fn finding(&self) -> Option<Finding> {
        match self {
            Self::ColumnExists { name, .. }
            | Self::ConstraintExists { name, .. }
            | Self::NeedsReplace { name, .. }
            | Self::NewNameExists { name, .. }
            | Self::ObjectExists { name, .. }
            | Self::TableExists { name }
            | Self::TriggerExists { trigger: name, .. } => Some(Finding::Exists(name.to_string())),
            Self::NoColumn { column: name, .. }
            | Self::NoConstraint { name, .. }
            | Self::NoTable { table: name }
            | Self::NoTrigger { trigger: name, .. } => Some(Finding::Missing(name.to_string())),
            _ => None,
        }
    }
}

messages! {
    /// Its sentences are the reason and the remedy.
    pub(crate) enum Refused[2];

    // A rule does not know this form of its statement. The engine's dispatch tries another rule, or says more.
    Unreadable: "the planner does not understand this statement", "run it as written, {AS_OPAQUE} above it";
    // One of the table in `statements`.
    UnsupportedStatement { head, reason, remedy }: "{head}: {reason}", "{remedy}";

    // Several engines.
    ChangeUsed { user, name }: "{user} uses {name}",
        "if applications can do without it for a while, drop it in an earlier change and create it again in a later one";
    ComputedColumn { column }: "{column} is a generated column", "drop it, and add it again with its new definition";
    DefaultOfSeveralColumns { column, other }: "{column} is also derived from {other}, so a write of its default value \
         could not be told from a write that omits it",
        "omit the default here, and set it in a later change";
    CreateTableSelect: "CREATE TABLE ... SELECT does not list the columns of the new table",
        "write CREATE TABLE with its columns, then INSERT ... SELECT";
    DefaultOnComputed { column }: "{column} is a generated column, and cannot have a default", "remove the statement";
    DropReferenced { key, child, column }: "foreign key {key} of {child} relies on {column}",
        "drop the foreign key first, by name";
    DropParent { key, child, table, statement }: "foreign key {key} of {child} references {table}",
        "drop the foreign key first: `{statement}`";
    DropUsed { user, name }: "{user} uses {name}", "drop the dependent object first, by name";
    DynamicSql: "only a server can tell which statement PREPARE receives",
        "write the statement itself; or plan against a cluster, and let the condition read only `information_schema` with \
         `table_schema = DATABASE()`";
    InPrimaryKey { column }: "{column} is part of the primary key", "give the table another primary key first";
    NeedsBackfill { column, quoted }: "{column} is NOT NULL and has no default: existing rows would have no value",
        "specify their value above the statement: `-- lockstep: backfill {quoted} = ...`";
    NeedsReplace { kind, name }: "{kind} {name} already exists", "write OR REPLACE, or drop it first";
    NewNameExists { shown, name }: "{shown} already exists", "choose another name";
    NoColumn { table, column }: "table {table} has no column `{column}`", "{CORRECT_NAME}";
    NoConstraint { table, name }: "table {table} has no constraint {name}", "{CORRECT_NAME}";
    MisplacedRun: "the directive `run` does not apply to this statement",
        "remove it: it is for an INSERT, UPDATE or DELETE of a release, `run before` also for a job, and `run after` also for a job or an index that is not unique";
    JobInsideGroup { name }: "this statement runs together with the statements after job {name}",
        "move the job above or below them";
    OperationWithoutSql: "Django runs Python code here, which is not in the file",
        "replace this comment with the operation's SQL, with `-- lockstep: job NAME`, or with `-- lockstep: skip REASON`";
    SkipAboveStatement: "`skip` applies to the migration's code, so the statement below it would still run",
        "remove that statement if it must not run; otherwise put an empty line before it";
    UndecidedMigration { cause }: "the capture has no SQL for this part: {cause}",
        "replace this line with SQL that does the same on every database, with `-- lockstep: job NAME`, or with `-- lockstep: skip REASON`";
    PastedCharacter { kind, near, remedy }: "the statement has {kind} in `{near}`, and the server reads it as part of a name",
        "{remedy}; if it belongs to the name, quote the name";
    Placeholder { name }: "the placeholder ${{{name}}} would reach the database as literal text",
        "substitute its value; if you mean the literal text, concatenate two strings";
    ToolInstruction { instruction, tool }: "`{instruction}` tells {tool} what to run, and Lockstep does not evaluate it",
        "keep only the statements that every node should run, and remove the instruction";
    NoTable { table }: "there is no table {table}", "{CORRECT_NAME}";
    NotUnderstood { detail }: "the planner does not understand this statement ({detail})",
        "run it as written, {AS_OPAQUE} above it";
    NoUniqueKey { table }: "table {table} has no primary key, which a backfill needs for its batches",
        "add a primary key first, or a unique key on NOT NULL columns";
    OfTheServer { what }: "{what} is server administration, not a schema change", "run it by hand on every node";
    RenameComputed { column }: "{column} is a generated column",
        "add a second generated column with the same expression, and drop the old column when no client reads it any more";
    SessionFunction { function }:
        "`{function}()` depends on an earlier statement, but each statement runs in its own session",
        "identify the row by its values, e.g. (SELECT id FROM users WHERE name = 'admin')";
    TableExists { name }: "table {name} already exists", "choose another name";
    Temporary { kind }: "a temporary {kind} disappears with the session that created it", "remove it, or make it permanent";
    UnknownFilledRows: "a rollback could not tell the backfilled rows from rows that already had a value", "{GIVE_REVERT}";
    UnknownPrevious { kind, name }: "the previous state of {kind} {name} is not known", "{GIVE_REVERT}";
    UnknownRevert: "the planner does not know how to revert this statement", "{GIVE_REVERT}";
    UnknownTable { table }: "the definition of table {table} is not known, and a safe plan depends on it",
        "plan against a cluster, or put the CREATE TABLE into a schema file that is read first";
    UnreadableDefinition { what }: "the definition of {what} cannot be read", "{RECREATE}";

    // PostgreSQL.
    AlterAttribute { name }:
        "the type of an attribute of {name} cannot change while a column uses {name}, and no client could read both types",
        "create a new type, and add a column of that type";
    AnalyzeAll: "ANALYZE without a table name is not supported", "name each table in a statement of its own";
    AttachIndex { part, whole }: "the server cannot detach {part} from {whole} again",
        "write `CREATE INDEX ... ON` the partitioned table without ONLY, and no statement for its partitions: each \
         partition's index is built online, and a rollback can drop them all; or accept that there is no rollback with `-- \
         lockstep: irreversible`";
    CannotBeIdentity { column }:
        "{column} is nullable, or already has a default or generated value, so it cannot become an identity column",
        "write SET NOT NULL and DROP DEFAULT first, each in a statement of its own";
    Cascade { name }: "CASCADE would drop the objects that depend on {name} without naming them",
        "drop the dependent objects first, by name, and remove CASCADE";
    CascadeOfRights: "CASCADE would revoke privileges that others have granted, without naming them",
        "revoke those privileges first, from each grantee by name";
    CastNeedsFormat { column, to, name, quoted }: "converting {column} to {to} depends on each writing session's settings",
        "specify the format above the statement: `-- lockstep: as {name} using to_char({quoted}, '...') back ...`";
    CastNeedsZone { column, to, quoted }: "converting {column} to {to} depends on each writing session's settings",
        "specify the time zone of the values: `... TYPE {to} USING {quoted} AT TIME ZONE 'UTC'`";
    ExpressionNeedsZone { expression }:
        "the value of `{expression}` depends on the time zone of the session that writes the row",
        "specify the time zone, as in `(created_at AT TIME ZONE 'UTC')::date`";
    CheckOnUsedDomain { user, name }: "{user} uses {name}, and validating its rows would block writes",
        "add NOT VALID, so that the check applies only to new writes, or add a CHECK to each table";
    CollationBlocks { column }: "changing the collation of {column} this way would block the table while it is scanned",
        "change the type in a statement of its own; drop the column's indexes and constraints first, and create them again \
         afterwards";
    ColumnExists { column, name }: "{column} already exists", "remove the statement, or choose another name";
    ColumnHasHeirs { column }: "other tables inherit {column}, and no trigger would keep their columns in sync",
        "detach those tables first (NO INHERIT)";
    AboutOldValues { name, column }: "{name} depends on the old values of {column}, and the directive changes them",
        "drop it first, and create it again for the new values afterwards";
    ComparedAsOldType { name, column, from, to }: "{name} compares {column} as {from}, and cannot do so with {to}", "{RECREATE}";
    CompositeNotNull { column, data_type, quoted }: "{column} has the composite type {data_type}, and the server would \
         scan the whole table under a lock to validate NOT NULL",
        "use a check instead: `CHECK ({quoted} IS DISTINCT FROM NULL)`";
    ConstraintExists { name, table }: "constraint {name} of {table} already exists", "choose another name";
    CreateTableWrites: "the query of this CREATE TABLE writes to another table",
        "move that write to a statement of its own";
    DateNeedsZone { column, to, name, quoted }: "converting {column} to {to} depends on each writing session's settings",
        "specify the time zone above the statement: `-- lockstep: as {name} using ({quoted}::timestamp AT TIME ZONE 'UTC') \
         back ({quoted} AT TIME ZONE 'UTC')::date`";
    DeferrablePrimaryKey { column }:
        "{column} is part of a deferrable primary key, and a second index would check uniqueness immediately",
        "make the primary key NOT DEFERRABLE first";
    DomainColumnRewrites { column }:
        "the type of {column} is a domain with constraints, and the server rewrites the whole table to validate them",
        "give the column the domain's base type, and add the constraints as a CHECK";
    ExclusionBlocks { name, table }: "the server cannot build {name} of {table} online",
        "create a new table with the constraint and move the rows, enforce the rule with a trigger, or accept the \
         statement with `-- lockstep: opaque` if the table is small";
    ForeignKeyCannotCompare { key, from, to }: "{key} can compare its own column with {from}, but not with {to}",
        "drop the foreign key first, change the columns on both sides, and add it again afterwards";
    ForeignKeyOverPartitions { table }:
        "{table} is partitioned, and this foreign key would block writes while all partitions are scanned",
        "add the foreign key to each partition instead";
    ForeignTable { name }:
        "{name} is a foreign table: its rows are on another server, where no step can backfill or validate them",
        "drop it and create it again, or accept the statement {AS_OPAQUE}";
    FunctionOfTrigger { trigger, table, name }: "trigger {trigger} of {table} calls {name}",
        "drop the trigger first, by name, or write CASCADE";
    IndexedOverPartitions { column }:
        "{column} is in the partition key, or in a key of the partitioned table that cannot be moved online",
        "create a new partitioned table, and move the rows";
    InheritedColumn { column, whole }: "{column} inherits its name and type from {whole}", "change the column of {whole}";
    HeirHasColumn { heir, column }:
        "{heir} already has a column with the name of {column}, and the steps would overwrite its values and its default",
        "detach {heir} first (NO INHERIT), or add the column without a default and constraints";
    HiddenRejectsNull { column, domain, table, quoted }:
        "{column} is hidden before it is dropped, and domain {domain} would reject every INSERT that omits it",
        "give the column a default first: `ALTER TABLE {table} ALTER COLUMN {quoted} SET DEFAULT ...`";
    LossyCast { to, from, column, name, fits, by }:
        "{to} cannot hold every {from}: values that running releases write to {column} could be altered or rejected",
        "specify how to convert every value, above the statement: `-- lockstep: as {name} using (CASE WHEN {fits} THEN \
         {name}{by}::{to} ELSE ... END) back {name}{by}::{from}`";
    NestedPartitions { nested, whole }: "partition {nested} of {whole} is itself partitioned",
        "create the same index or key on {nested} first, in a statement of its own";
    NoConversionBack { column, to, name, using }: "the planner does not know how to convert {column} back from {to}",
        "specify both conversions above the statement: `-- lockstep: as {name} using {using} back ...`";
    NoIdentity { column }: "{column} is not an identity column", "correct the name, or remove the statement";
    NoImplicitCast { column, to, name, quoted }: "{column} cannot be cast automatically to {to}",
        "specify both conversions above the statement: `-- lockstep: as {name} using {quoted}::{to} back ...`";
    NoIndexForKey { table, index }: "table {table} has no index {index}",
        "create the index first, or write ADD CONSTRAINT with the columns";
    NoRule: "the planner has no rule for this statement yet", "run it as written, {AS_OPAQUE} above it";
    NoTrigger { trigger, table }: "there is no trigger {trigger} of {table}", "correct the name";
    NotAPartition { child }: "{child} is not a partition", "correct the name";
    NotNullConstraint { version, quoted }: "NOT NULL as a table constraint needs PostgreSQL {version} or later",
        "write `ALTER COLUMN {quoted} SET NOT NULL`";
    NotNullOnUsedDomain { user, name }: "{user} uses {name}, and validating its rows would block writes",
        "set NOT NULL on the column of each table instead";
    ObjectExists { kind, name }: "{kind} {name} already exists", "choose another name, or remove the statement";
    OnlyWithHeirs { table }: "other tables inherit from {table}, and the steps would change them in spite of ONLY",
        "remove ONLY, or accept the statement {AS_OPAQUE}";
    OnlyOnPartitioned { name }: "ONLY on the partitioned table {name} leaves its partitions unchanged", "remove ONLY";
    OwnSchema: "schema lockstep holds the agent's ledger", "remove the statement";
    PartOfIndex { index, name, whole }: "{index} belongs to index {name} of {whole}",
        "drop {name}, which drops it from all partitions";
    OrderChanged { table }: "a type change has moved a column of {table} to the end, so this statement would mix up values",
        "list the columns: INSERT INTO ... (a, b) SELECT a, b ...";
    OrderMatters { function, table, column }:
        "{function} depends on the order of the columns of {table}, and would mix up values when {column} moves",
        "in an earlier change, make it fill rows with `SELECT *` or field by field, and name the columns everywhere else";
    OwnOfPartition { what, partition }: "{what} of partition {partition} would be lost with the old column",
        "drop it in an earlier change, and add it again afterwards";
    PartitionLacksIndex { child, name, parent }:
        "{child} has no equivalent of {name} of {parent}, which would be built or validated while the table is locked",
        "create the same index or constraint on {child} first";
    PartitionedChild { key }: "{key} is on a partitioned table, where it cannot be duplicated online", "{DROP_KEY_FIRST}";
    RefreshBlocks { name }: "without a unique index, REFRESH blocks reads of {name} while its query runs",
        "create a unique index on the view first";
    ReindexMany: "REINDEX of more than one table is not supported", "name each index or table in a statement of its own";
    ReindexPartitioned { table }: "{table} is partitioned, and PostgreSQL 13 cannot rebuild it while clients write",
        "write REINDEX INDEX or REINDEX TABLE for each partition";
    RenameViewColumn { name }:
        "clients could rely on neither the old nor the new name of a column of {name} until the change has finished",
        "create a view with another name and the new column, and drop the old view in a separate change";
    RenameWithHeirs { table }:
        "other tables inherit from {table}, and under its old name ONLY would no longer exclude their rows",
        "detach those tables first (NO INHERIT), or accept the statement {AS_OPAQUE}";
    RenameWithRowSecurity { table }: "before PostgreSQL 15, a view under the old name of {table} would bypass its row policies",
        "keep the name until all nodes run 15, or rename it by hand while no client uses it";
    ReplicaIdentity { index, table }: "{index} is the replica identity of {table}",
        "set another replica identity first: `ALTER TABLE {table} REPLICA IDENTITY DEFAULT`";
    Returning: "no client receives the result of RETURNING", "remove RETURNING";
    RewritesTable { form }: "{form} blocks reads and writes while it rewrites the whole table",
        "create a new table and move the rows, or run the statement in a maintenance window, with `-- lockstep: opaque`";
    RuleOnUsedTable { name, table }: "rule {name} would rewrite clients' statements, and the triggers that keep an old and \
         a new column of {table} in sync would miss those writes",
        "write a trigger, or accept the rule with `-- lockstep: opaque` and `-- lockstep: revert DROP RULE ...`";
    SchemaOfRole: "CREATE SCHEMA with an owner or with objects is not supported",
        "create the schema by its name alone, and grant privileges on it";
    SecondPrimaryKey { table, name }: "table {table} already has a primary key: {name}",
        "write `DROP CONSTRAINT {name}` first, in the same file";
    SelfReference { key, column }: "{key} has {column} on both sides", "{DROP_KEY_FIRST}";
    SetExpression { column }:
        "changing the expression of {column} blocks reads and writes while it rewrites the whole table",
        "add a column with the new expression, and drop the old column in a separate change";
    SetExpressionScans { column }:
        "changing the expression of {column} blocks reads and writes while the server checks its constraints, also those of partitions",
        "add a column with the new expression, and drop the old column in a separate change";
    ShadowOfDomain { column, data_type, what }:
        "the {what} of domain {data_type} would also apply to a second column for {column}",
        "add a column of a plain type, fill it with an `UPDATE`, and drop the old column \
         (docs/write/recipes.md#move-data); or first move the {what} from the domain to its columns (`ALTER DOMAIN \
         {data_type} DROP ...`)";
    ReadsUnconverted { column, from, to, name, new }: "{column} would be {from} for one release and {to} for the other, \
         and each would read the other's writes unconverted",
        "if the values are already JSON, write `-- lockstep: as {name} using {name}::{to} back {name}::{from}` above the \
         statement, and `-- lockstep: compatible` if the new release works with both types; if they are not JSON, let the new \
         release use a new name: `-- lockstep: as {new} using to_jsonb({name})::{to} back {new} #>> '{{}}'`";
    ShorterText { to, from, column, table, name, length }:
        "{to} cannot hold every {from}: values that running releases write to {column} could be altered or rejected",
        "keep the type, and limit the length with a check: `ALTER TABLE {table} ADD CHECK (length({name}) <= {length})`";
    SourceOfComputed { computed, column, table_sql, computed_sql }:
        "{computed} is generated from {column}, and recreating it would rewrite the table",
        "first compute it in a trigger of your own, and then run `ALTER TABLE {table_sql} ALTER COLUMN {computed_sql} DROP \
         EXPRESSION`";
    StoredColumnRewrites { column }:
        "adding {column} as a stored generated column blocks reads and writes while it rewrites the whole table",
        "add a plain column, then a trigger that computes it `BEFORE INSERT OR UPDATE`, then an UPDATE of all rows with \
         `-- lockstep: run before` above it";
    TriggerExists { trigger, table }: "trigger {trigger} of {table} already exists",
        "drop it first, or choose another name";
    TriggerFiresLast { trigger, trigger_sql, table_sql }: "trigger {trigger} does not fire between the triggers that keep \
         two columns in sync, and could change or miss one of the columns",
        "give it a name that begins with an ASCII letter: `ALTER TRIGGER {trigger_sql} ON {table_sql} RENAME TO ...`";
    TriggerMissesNewName { name, column }: "trigger {name} uses {column}, and would miss writes that use the new name",
        "{RECREATE}";
    AbsentForDays { object }: "{object} would be missing while later statements wait for older releases to leave and for \
         the retention time, which can take days",
        "add a second column with `-- lockstep: backfill`, and move the dependent objects to it in a later change; or run \
         the statement {IN_A_WINDOW}";
    FunctionNeedsName { function, name }:
        "{function} uses {name}, and would fail once that name is gone",
        "add CREATE OR REPLACE FUNCTION to this file, directly after this statement: it runs while the old name still works";
    SchemaBesideTenants: "the new schema would be mistaken for a tenant",
        "add it to `database.shared_schemas`, create it by hand, and accept it with `lockstep node accept`; `lockstep node \
         create` creates a tenant";
    NamedLikeTemplate { table, template }:
        "{table} or one of its columns is called {template}, which stands for each tenant's schema",
        "choose another name for it, or for the template";
    TemplateAmbiguous { template, text }:
        "each tenant replaces {template} with its own name, but it may not mean the template schema in {text}",
        "use another alias or text, or give the template a name with `_`, such as tenant_template";
    DirectiveInFileAsWritten:
        "the file runs as written, so `as` and `backfill` would have no effect",
        "write their SQL into the file, or put the statement into a file that is planned";
    FileAsWrittenWithSubscribers { what }: "the file runs as written and {what}, which a logical subscriber cannot follow",
        "move that part to a file of its own, which can be planned";
    StaysWithPartition { table, objects }:
        "the file makes {table} a partition of a new table with that name, and the new table lacks {objects}",
        "in the same transaction, create these for the new table, after dropping the old ones where they have names";
    NeedsTransactionOfFile:
        "the statement lasts only as long as its transaction, and this file runs one statement at a time",
        "move it, and the statements that need it, to a file that runs in one transaction";
    PragmaExcludesOthers { name }:
        "this PRAGMA {name} needs the database for itself, and the agent and your application stay connected",
        "remove the statement";
    ReadsEarlierStatement { function }:
        "{function}() asks about a statement of an earlier transaction, and the agent's own statements run between the two",
        "get that value by a query, or call {function}() right after a statement that does not commit";
    SearchPathOfTenants: "the search path selects each tenant's schema, and the file would change it",
        "qualify each shared name with its schema instead";
    SessionOfFileAsWritten:
        "a file that runs as written cannot roll back or prepare its transaction, or change its database",
        "remove the statement, and the statements that it undoes";
    TemplateInString { template }: "a string contains the word {template}, which stands for each tenant's schema",
        "omit the schema, or use current_schema";
    TenantChangesShared { object }:
        "the statement would run once for each tenant, and changes {object}, which is shared",
        "run it once, after `SET search_path = public`, and use no tenant's table in it; a job can collect the tenants' rows";
    SharedChangeReachesTenants { object }:
        "the statement runs once for the whole database, and it or its revert would also change or use {object}, of which each tenant has its own",
        "drop the tenants' foreign keys and views on the shared table in an earlier change, and add them again in a later one; for an INSERT, keep its rows with `-- lockstep: revert SELECT 1`";
    FunctionReplacedTooLate { function, line }:
        "{function} must be replaced before line {line} removes a name, but the statements between the two run later",
        "move the function directly after line {line}, and its dependencies before that line";
    TriggerNeedsColumn { table, name, column }:
        "a trigger of {table} calls {name}, which uses {column}: every write would fail without that column",
        "in an earlier change, replace the function with one that does not use the column";
    TriggerNeedsName { table, function, column, new_text, old_text }:
        "a trigger of {table} calls {function}, which uses {column}: every write would fail without that name",
        "in an earlier change, make the function accept both names: `coalesce(to_jsonb(NEW) ->> {new_text}, to_jsonb(NEW) \
         ->> {old_text})`";
    TriggerNeedsTable { other, function, name }:
        "a trigger of {other} calls {function}, which uses {name}: every write to {other} would fail",
        "in an earlier change, replace the function with one that does not use {name}";
    TriggerWritesWholeRows { table, name }:
        "a trigger of {table} calls {name}, which writes whole rows: an extra column would break it",
        "in an earlier change, name the columns in the function";
    TwoConversions { column, name, written, directed }:
        "the statement converts {column} with `{written}`, but its directive with `{directed}`",
        "write the same expression after USING and after `-- lockstep: as {name} using`, or remove USING";
    UnclearCondition: "the condition of this block seems false, but its statements would change the schema",
        "write the statements without the condition, or accept the block {AS_OPAQUE}";
    UnknownParentKey { target, table, foreign_table }: "the key of {target} that {table} references is not known",
        "name its columns: `REFERENCES {foreign_table} (...)`";
    UnknownPartitionIndex { partition, index }: "the index of {partition} that belongs to {index} is not known",
        "specify how to recreate it with `-- lockstep: revert STATEMENT` and `-- lockstep: opaque`";
    UnknownPartitions { whole }: "not all partitions of {whole} are known",
        "plan against a cluster, or write `CREATE INDEX ... ON ONLY`, one CREATE INDEX for each partition, and ALTER \
         INDEX ... ATTACH PARTITION with `-- lockstep: opaque`";
    UnknownSequence { column }: "the sequence of {column} is not known", "accept the statement {AS_OPAQUE}";
    UnknownTypeUsers { name }: "the tables that use {name} are not known", "plan against a cluster";
    UnnamedExclusion: "the default name of an exclusion constraint on an expression cannot be predicted",
        "name the constraint";
    UnnamedIndex: "the index has no name, and the definition of its table is not known", "name the index";
    UnprovableBound { bound }: "the planner cannot derive a check that validates the partition bound `{bound}`",
        "attach the partition while it is empty, or accept the statement {AS_OPAQUE}";
    UnsafeInCode { what }: "the code, or a function that it calls, contains `{what}`, which may break or block clients",
        "write that as a statement of its own, so that it gets safe steps; or accept the code {AS_OPAQUE}";
    UpdateNotBatchable: "this UPDATE cannot run in batches",
        "write `SET column = expression` for each column, and list other tables after FROM";
    UpdateNotRowByRow { because }: "this UPDATE cannot run in batches: {because}",
        "first store the new values in a column or table that this change creates, and update from there; or run the \
         UPDATE in one transaction, {AS_OPAQUE}";
    PartOfView { name, view }: "{name} belongs to view {view}, and the triggers and rules of views are not planned",
        "run the file as written: write `-- lockstep: as-written` at its top";
    EnforcedCheck { name, version }: "enforcing check {name}, or no longer enforcing it, needs PostgreSQL {version} or later",
        "drop the check, and add it again";
    ValidateUnenforced { name, table, quoted }: "{name} is not enforced, so the server cannot validate it",
        "write `ALTER TABLE {table} ALTER CONSTRAINT {quoted} ENFORCED`";
    ValidateUsedDomain { user, name }: "{user} uses {name}, and validating its rows would block writes",
        "leave the constraint NOT VALID, which still checks new writes; or add a CHECK to each table";
    ViewIsMaterialized { name }: "{name} is a materialized view", "write DROP MATERIALIZED VIEW";
    ViewUsed { user, name }: "view {user} uses {name}", "drop the view first, by name, or write CASCADE";
    VirtualColumn { column, version }:
        "`{column}` is a virtual generated column, which needs PostgreSQL {version} or later",
        "write STORED after the expression, or compute the value in a view";
    WritesCatalog { name }: "the application has no table {name}, and writing to the server's catalog can corrupt it",
        "write the DDL that has this effect, or accept the statement {AS_OPAQUE}";

    // MariaDB and MySQL.
    AlterRoutine { kind }: "ALTER {kind} cannot be reverted: the previous definition is not known",
        "write the full CREATE OR REPLACE {kind}, or run the statement as written, {AS_OPAQUE} above it";
    AutoIncrementCopies { column }: "adding AUTO_INCREMENT to {column} blocks writes while it copies the whole table",
        "run the statement {IN_A_WINDOW}";
    CheckCopies { table }: "adding a check to {table} blocks writes while it copies the whole table",
        "run the statement {IN_A_WINDOW}";
    ConvertCopies { table, table_sql }: "converting {table} blocks writes while it copies the whole table",
        "convert it column by column, `ALTER TABLE {table_sql} MODIFY ... CHARACTER SET ...`, then `DEFAULT CHARACTER SET` \
         for the table; or run the statement {IN_A_WINDOW}";
    CopyAddsNotNull { column }: "{column} becomes NOT NULL in a statement that also copies the table",
        "make it NOT NULL in a statement of its own";
    CopyAddsUniqueKey { columns }: "a new unique key on {columns} would keep duplicate rows out of the copy",
        "add the key in a statement of its own";
    CopyChangesReferenced { table, key, child, column }:
        "{table} would have to be copied, and foreign key {key} of {child} needs {column} unchanged",
        "{DROP_KEY_FIRST}";
    CopyByComputedKey { table, column }:
        "{table} would have to be copied by its key, and {column} of that key is a generated column",
        "run the statement {IN_A_WINDOW}";
    CopyLosesKey { table, columns }: "{table} would lose its key on {columns}, which is needed to copy its rows",
        "keep that key in this statement, and drop it in a later statement";
    CopyMergesKeys { column }: "{column} identifies the rows, and the new type has other rules for which strings are equal",
        "specify a collation with the same rules, such as utf8mb4_general_ci for utf8mb3_general_ci";
    CopyOfOtherEngine { name }: "{name} is not an InnoDB table, so it can neither be rebuilt nor copied online",
        "run the statement {IN_A_WINDOW}";
    CopyOfVersioned { name }: "{name} is system-versioned, and a copy would have no history",
        "run the statement {IN_A_WINDOW}";
    CopyWithCascade { name, key }:
        "{name} would have to be copied, and its own writes cascade back to it by foreign key {key}",
        "{DROP_KEY_FIRST}";
    DropBesideFulltext { column, index }:
        "the server blocks writes while it drops {column}, because of the full-text index {index}",
        "leave the column unused, or run the statement {IN_A_WINDOW}";
    CopyWithChecks { name }: "{name} would have to be copied, which would rename its checks",
        "run the statement {IN_A_WINDOW}";
    CopyComputesInUtc { name, column }:
        "{name} would have to be copied in UTC, which could change {column}: it is generated from a timestamp",
        "generate it from a `datetime` column, or run the statement with `-- lockstep: opaque`, which blocks writes";
    DropClusteredIndex { table, name }:
        "{name} may be the clustered index of {table}: dropping it blocks writes while it copies the table",
        "add a primary key first";
    DropPrimaryKeyAlone { table }:
        "dropping the primary key blocks writes while it rewrites {table}, and leaves no key for backfills",
        "add another primary key in the same statement: `DROP PRIMARY KEY, ADD PRIMARY KEY (...)`";
    EngineCopies { table }: "changing the engine of {table} blocks writes while it copies the whole table",
        "create a new table with that engine and move the rows, or run the statement {IN_A_WINDOW}";
    ExpressionIndexBlocks { table }: "building an index on an expression blocks writes to {table}",
        "add a VIRTUAL generated column for the expression, and index that column; or create the index together with its \
         table";
    ForeignKeyNeedsType { key, column, parent }:
        "foreign key {key} needs {column} to match the column that it references in {parent}",
        "drop the foreign key first, and add it again when both sides have their new type";
    IndexBesideVector { table, index }:
        "{table} has the vector index {index}, so the server copies the table to build or drop any index",
        "run the statement {IN_A_WINDOW}";
    FulltextIndexBlocks { table }: "building a FULLTEXT or SPATIAL index blocks writes to {table}",
        "create the index together with its table, or run the statement {IN_A_WINDOW}";
    GeneratedColumnCopies { column }:
        "adding {column} as a stored generated column blocks writes while it rewrites the whole table",
        "make it VIRTUAL: such a column is computed on read, and can be indexed";
    HasPrimaryKey { table }: "{table} already has a primary key", "drop it in the same statement";
    InCompositeIndex { index, table, column, table_sql, index_sql }:
        "index {index} of {table} covers {column} and other columns",
        "drop or redefine the index first, e.g. `ALTER TABLE {table_sql} DROP INDEX {index_sql}`";
    InForeignKey { key, column, table_sql, key_sql }: "foreign key {key} uses {column}",
        "drop the foreign key first: `ALTER TABLE {table_sql} DROP FOREIGN KEY {key_sql}`";
    IndexNeeded { key, name, table }: "foreign key {key} needs index {name} of {table}",
        "first drop the foreign key, or create another index on the same columns";
    ColumnNeedsRebuild { table, cause }: "{table} {cause}, so the server cannot add or drop a column instantly",
        "change that first, and restore it afterwards";
    IndexOnVirtualColumn { index, table, index_sql, table_sql }:
        "index {index} is on a virtual column, so the server would block writes while it rewrites {table}",
        "drop the index first (`DROP INDEX {index_sql} ON {table_sql}`), and add it again afterwards";
    IndexRebuildBlocks { name, table }: "rebuilding index {name} of {table} would block writes", "{RECREATE}";
    LabelsInOtherCharset { column }: "the server cannot match the labels of {column} in another character set",
        "change the column to varchar first";
    RowLimit: "the planner cannot tell which rows a LIMIT selects", "select the rows with WHERE instead";
    ChangesSrid { column }: "the statement changes the SRID of {column}, which blocks writes",
        "repeat the column's SRID in the statement, or run the statement {IN_A_WINDOW}";
    LosesAutoIncrement { column }:
        "the statement removes AUTO_INCREMENT from {column}: inserts that omit the column would be rejected",
        "repeat AUTO_INCREMENT in the statement";
    LosesDefault { column, default, table_sql, quoted }:
        "the statement removes the default of {column}: inserts that omit the column would be rejected",
        "repeat DEFAULT {default} in the statement; or drop the default separately: `ALTER TABLE {table_sql} ALTER COLUMN \
         {quoted} DROP DEFAULT`";
    MayNotBeJson { column, table_sql, quoted }:
        "running releases may write invalid JSON to {column}, which would be rejected",
        "make sure that they write only JSON, then run `ALTER TABLE {table_sql} ADD CHECK (json_valid({quoted}))`, which \
         is all that the type `json` adds";
    NamesDatabase { database, table }: "`{database}.{table}` names a database, but each agent has its own database",
        "write `{table}` alone";
    LongerInCharset { column, data_type, charset }: "in {charset}, values of {column} may take more bytes than {data_type} holds",
        "give the column the next larger type, such as mediumtext for text";
    NarrowerCharset { to, from, column }:
        "{to} lacks some characters of {from}: values that running releases write to {column} could be rejected",
        "use utf8mb4";
    NarrowerType { to, from, column, name }:
        "{to} cannot hold every {from}: values that running releases write to {column} could be altered or rejected",
        "keep the type, and limit the values with a check; or specify a new column name and how to convert every value, \
         above the statement: `-- lockstep: as {name}_new using ... back ...`";
    NewColumnCopies { column, what }: "adding {column} as {what} blocks writes while it rewrites the whole table",
        "create a new table with that column and move the rows, or run the statement {IN_A_WINDOW}";
    NoIndexOfTable { table, name }: "{table} has no index {name}", "{CORRECT_NAME}";
    NoParentTable { target }: "the foreign key references table {target}, which does not exist", "create that table first";
    NotInPrimaryKey { column }: "{column} is not part of the primary key", "write ADD PRIMARY KEY";
    NullableKey { column }: "{column} is nullable, and would become part of the primary key",
        "make it NOT NULL in an earlier statement";
    OrderBy: "ORDER BY rewrites the whole table, and later rows do not keep that order", "remove ORDER BY";
    PartitionLosesRows { clause }: "{clause} deletes all rows of a partition at once, and cannot be reverted",
        "use DELETE with `-- lockstep: irreversible`, which runs in batches; or run the statement {IN_A_WINDOW}";
    PartitionMaintenance { clause }: "{clause} is server maintenance, not a schema change",
        "run it by hand, or {IN_A_WINDOW}";
    PartitionMovesRows { clause }: "{clause} blocks writes while it moves rows between partitions",
        "create a new table and move the rows; or run the statement {IN_A_WINDOW}";
    RenameWithInvisible { table }: "{table} has invisible columns, which a view cannot reproduce",
        "rename it {IN_A_WINDOW}";
    RenameWithNewDefault { column, table_sql, clause }:
        "the statement changes both the name and the default of {column}, but clients of both names share one value",
        "change the default in an earlier statement: `ALTER TABLE {table_sql} {clause}`";
    ReplaceTable: "CREATE OR REPLACE TABLE drops a table with its rows",
        "drop the table in an earlier statement, or choose another name";
    RewriteWithFulltext { table, definition }: "{table} has {definition}, so rewriting it would block writes",
        "remove the statement, or run it in a maintenance window, with `-- lockstep: opaque` and `-- lockstep: \
         irreversible`";
    SameNameForBothForms: "the old and the new column would have the same name, and clients could not tell them apart",
        "give the new column a name of its own in the directive";
    UnreadableLabels { column }:
        "a label of {column} shows a `?`, which the server also prints for characters such as emoji",
        "add a new column and fill it with `-- lockstep: backfill`, then drop the old column";
    ShadowOfAutoIncrement { column }: "{column} is AUTO_INCREMENT, and a table cannot have a second such column",
        "run the statement {IN_A_WINDOW}";
    ShadowOfCascade { key, column }: "an action of foreign key {key} writes {column}, and such writes fire no triggers",
        "{DROP_KEY_FIRST}";
    ShadowOfPrimaryKey { column }:
        "{column} is part of the primary key, so the server would block writes while it copies the table",
        "run the statement {IN_A_WINDOW}";
    ShadowOfReferenced { key, child, column }: "foreign key {key} of {child} references {column}", "{DROP_KEY_FIRST}";
    SystemVersioning { text }: "`{text}`: a system-versioned table cannot be changed in small, reversible steps",
        "run it as written, {AS_OPAQUE} above it";
    TableCheckCopies { table }: "adding a check to {table} blocks writes while it copies the whole table",
        "write it as a column check, `ALTER TABLE ... MODIFY column ... CHECK (...)`, which copies nothing, or run the \
         statement {IN_A_WINDOW}";
    TimestampDefault { column, table_sql, column_sql }: "the default of {column} is a fixed timestamp, which differs \
         between time zones, so the triggers could not tell whether a client set the column",
        "drop the default in an earlier change, and set it again in a later one: `ALTER TABLE {table_sql} ALTER COLUMN \
         {column_sql} DROP DEFAULT`";
    TimestampNeedsZone { column, to, name, name_sql, zones, zones_back }:
        "converting {column} to {to} depends on each writing session's time zone",
        "specify the time zone and a new column name above the statement: `-- lockstep: as {name}_new using \
         CONVERT_TZ({name_sql}, {zones}) back CONVERT_TZ({name}_new, {zones_back})`; the server's time zone must have the \
         same offset all year";
    TimestampNotNull { column }: "making the timestamp {column} NOT NULL blocks writes while it copies the whole table",
        "keep it nullable, or make it a datetime; a new column can be added as NOT NULL with a DEFAULT";
    TriggerTaken { name }: "trigger {name} already exists",
        "drop it in the preceding statement: both statements then run as one step";
    UnknownCharset { table }: "the character set of {table} is not known, so a rollback could not restore it",
        "plan against a cluster, or accept the statement {AS_OPAQUE}";

    // SQLite.
    AddStoredColumn: "SQLite cannot add a STORED generated column to a table with rows",
        "make it VIRTUAL (an index on it keeps its values), or rebuild the table";
    AddUniqueColumn { table, quoted }: "SQLite cannot add a column that is UNIQUE or PRIMARY KEY",
        "add the column without that constraint, and then `CREATE UNIQUE INDEX ... ON {table} ({quoted})`";
    CopyChangesKey { table, columns }: "the key of `{table}` ({columns}) would not be the key of its copy",
        "create a new table with the new key, move clients to it, and drop the old table later";
    CopyWithWindow { expression }: "rows are copied one by one, so `{expression}` would see only one row",
        "fill the column in a later change, or run the statement {IN_A_WINDOW}";
    DanglingForeignKey { child, name }: "a foreign key of table `{child}` references `{name}`, which does not exist: a \
         rollback's rename would redirect that key",
        "drop `{child}` first and create it again afterwards; to redefine `{name}`, write the whole rebuild in one file: \
         CREATE TABLE new, INSERT INTO new SELECT, DROP TABLE {name}, ALTER TABLE new RENAME TO {name}";
    DropMandatoryColumn { table, name, quoted }: "`{table}.{name}` is NOT NULL without a default: the new release omits it \
         from inserts, but older releases must still read a value",
        "specify that value above the statement: `-- lockstep: backfill {quoted} = VALUE`";
    InConstraint { table, column, what }: "`{table}.{column}` is part of {what}, which SQLite cannot drop",
        "rebuild the table without it: CREATE TABLE new, INSERT INTO new SELECT, DROP TABLE, ALTER TABLE new RENAME TO";
    IsView { name }: "{name} is a view, not a table", "write the name of a table";
    NoIndexOnOldTable { index, table }: "`{table}` has no index `{index}` for the rebuild to drop",
        "remove that DROP INDEX, or write it before the new definition";
    NoObject { kind, name }: "there is no {kind} {name}", "{CORRECT_NAME}";
    NoPrimaryKey { table }: "table {table} has no primary key, which a copy or backfill needs for its batches",
        "run the statement {IN_A_WINDOW}";
    NoDroppableConstraint { table, name }: "table {table} has no check or foreign key {name}",
        "correct the name; write DROP NOT NULL for that constraint, and rebuild the table to drop a unique or primary key";
    NumericAffinity { column, expression }: "`{column}` would convert text that looks like a number: '007' becomes 7",
        "if you intend that, cast it in the SELECT: CAST({expression} AS NUMERIC)";
    Pragma { name }: "PRAGMA {name} is a setting of the file or of a connection, not of the schema",
        "remove it, and set it where the application opens its connections";
    RenameKeyColumn { name }: "{name} is part of the primary key, which cannot have two names at once",
        "keep the name, or create a new table with the new key and move clients to it";
    RenameShownByView { view, name }: "{view} exposes {name}: the view's column would be renamed for all clients at once",
        "drop the view first and create it again afterwards, each in a separate change";
    RenameWithColumnTrigger { trigger, name }:
        "trigger `{trigger}` is for UPDATE OF some columns, but would fire for every update of `{name}` during the change",
        "first replace its OF with a WHEN that compares OLD and NEW, or run the statement {IN_A_WINDOW}";
    RenameWithTrigger { trigger, table }:
        "trigger `{trigger}` would fire for the copy that stands in for `{table}` during the change",
        "drop the table's triggers first and create them again afterwards, each in a separate change";
    RenameWithVolatileDefault { name }:
        "the default of {name} differs for each row, so the triggers could not tell which column a client set",
        "first rebuild the table with a constant default, in a separate change";
    RenameUniqueWithDefault { name }:
        "{name} is in a unique key and has a default: new rows would collide on the default of the name that they omit",
        "first rebuild the table without that default, in a separate change";
    TableReplaced { user, name }: "`{name}` is replaced by a table that is not a row-by-row copy of it, so the running \
         release's writes cannot be carried over, and {user} needs it throughout",
        "change or delete the rows in statements of their own; then write CREATE TABLE new, INSERT INTO new SELECT FROM \
         {name} without grouping, DROP TABLE {name}, ALTER TABLE new RENAME TO {name}";
    TableNamed { user, name }: "{user} references `{name}`, and would fail once `{name}` is dropped",
        "drop the dependent object first, in the same file or in an earlier change";
    Unwritable { what }: "the table would have to be rebuilt, and the planner cannot carry `{what}` over",
        "write the rebuild yourself (CREATE TABLE new, INSERT INTO new SELECT, DROP TABLE, ALTER TABLE new RENAME TO), or \
         run the statement {IN_A_WINDOW}";
    ValueCount { table, values, columns }: "the copy of `{table}` gives {values} values to {columns} columns",
        "name the columns in INSERT INTO and in SELECT";
}
