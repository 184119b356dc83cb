//! Why a statement is refused, and what to do instead.

use crate::plan::Finding;

const GIVE_REVERT: &str = "say what undoes it with `-- lockstep: revert STATEMENT` above it, or accept that nothing \
     does with `-- lockstep: irreversible`";
const IN_A_WINDOW: &str = "in a window of its own with `-- lockstep: opaque` and `-- lockstep: revert ...`";
const AS_OPAQUE: &str = "with `-- lockstep: opaque` and `-- lockstep: revert ...`";
const CORRECT_NAME: &str = "correct the name, or plan against a database whose schema is up to date";
const DROP_KEY_FIRST: &str = "drop the foreign key before, and add it after";
const RECREATE: &str = "drop it before, and create it again after";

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
    Unreadable: "the planner does not understand this statement", "accept it as it is {AS_OPAQUE} above it";
    // One of the table in `statements`.
    UnsupportedStatement { head, reason, remedy }: "{head}: {reason}", "{remedy}";

    // Several engines.
    ChangeUsed { user, name }: "{user} uses {name}",
        "if applications can do without it for a while, drop it in an earlier change and create it again in a later one";
    ComputedColumn { column }: "{column} is computed", "drop it, and add it again with its new definition";
    DefaultOfSeveralColumns { column, other }: "{column} is made of {other} too, so a client that writes its default \
         would be taken for somebody who left it out",
        "leave the default out here, and set it in a change after this one";
    CreateTableSelect: "CREATE TABLE ... SELECT: the columns of the new table are not written",
        "write CREATE TABLE with its columns, then INSERT ... SELECT";
    DefaultOnComputed { column }: "{column} is computed, it has no default", "leave it out";
    DropReferenced { key, child, column }: "foreign key {key} of {child} relies on {column}",
        "drop it before, by its name";
    DropParent { key, child, table, statement }: "foreign key {key} of {child} points at {table}", "drop it before: `{statement}`";
    DropUsed { user, name }: "{user} uses {name}", "drop it before, by its name";
    DynamicSql: "only a server can tell which statement PREPARE gets",
        "write the statement itself; or plan against a cluster, and let the condition read only `information_schema` with `table_schema = DATABASE()`";
    InPrimaryKey { column }: "{column} is part of the primary key", "give the table another primary key first";
    NeedsBackfill { column, quoted }: "{column} is NOT NULL and has no default: rows that are there would have no value",
        "give them one with a line above the statement: `-- lockstep: backfill {quoted} = ...`";
    NeedsReplace { kind, name }: "{kind} {name} already exists", "write OR REPLACE, or drop it first";
    NewNameExists { shown, name }: "{shown} already exists", "choose another name";
    NoColumn { table, column }: "table {table} has no column `{column}`", "{CORRECT_NAME}";
    NoConstraint { table, name }: "table {table} has no constraint {name}", "{CORRECT_NAME}";
    JobInsideGroup { name }: "this statement runs together with those behind job {name}", "move the job above or below them";
    OperationWithoutSql: "Django runs Python code here, which is not in the file",
        "write that operation as SQL in the place of this comment, or `-- lockstep: job NAME`, or `-- lockstep: skip REASON`";
    SkipAboveStatement: "`skip` stands for code of the migration, and the statement below it would still run",
        "remove that statement if it must not run; otherwise put an empty line before it";
    UndecidedMigration { cause }: "the capture has no SQL for this part: {cause}",
        "replace this line with SQL that does the same on every database, with `-- lockstep: job NAME`, or with `-- lockstep: skip REASON`";
    PastedCharacter { kind, near, remedy }: "the statement has {kind} in `{near}`, and the server reads it as part of a name",
        "{remedy}; if it belongs to the name, quote the name";
    Placeholder { name }: "the placeholder ${{{name}}} would reach the database as that text",
        "fill in its value; if you mean the text, build it from two strings";
    ToolInstruction { instruction, tool }: "`{instruction}` tells {tool} what to run, and Lockstep does not evaluate it",
        "keep only the statements that every node should run, and remove the instruction";
    NoTable { table }: "there is no table {table}", "{CORRECT_NAME}";
    NotUnderstood { detail }: "the planner does not understand this statement ({detail})",
        "accept it as it is {AS_OPAQUE} above it";
    NoUniqueKey { table }: "table {table} has no primary key by which its rows could be filled in batches",
        "add a primary key first, or a unique key on columns that are NOT NULL";
    OfTheServer { what }: "{what} is a matter of the server", "do it by hand on every node";
    RenameComputed { column }: "{column} is computed",
        "add a second one that is computed in the same way, and drop this one when no client reads it any more";
    SessionFunction { function }:
        "`{function}()` tells of a statement before this one, and each statement has a session of its own",
        "say by its values which row is meant, e.g. (SELECT id FROM users WHERE name = 'admin')";
    TableExists { name }: "table {name} already exists", "choose another name";
    Temporary { kind }: "a temporary {kind} is gone with the session that made it", "leave it out, or make it permanent";
    UnknownFilledRows: "nothing tells the filled rows from those that had a value", "{GIVE_REVERT}";
    UnknownPrevious { kind, name }: "nothing is known of what {kind} {name} was before", "{GIVE_REVERT}";
    UnknownRevert: "nothing is known of what undoes this statement", "{GIVE_REVERT}";
    UnknownTable { table }: "nothing is known of table {table}, and a safe plan depends on what it is like",
        "plan against a cluster, or put the CREATE TABLE into a file of the schema that is read before";
    UnreadableDefinition { what }: "the definition of {what} cannot be read", "{RECREATE}";

    // PostgreSQL.
    AlterAttribute { name }:
        "an attribute of {name} gets no other type while a column uses it, and no client could read both",
        "make another type, and a column of it";
    AnalyzeAll: "ANALYZE of all tables", "name each table in a statement of its own";
    AttachIndex { part, whole }: "the server has no way to take {part} out of {whole} again",
        "write `CREATE INDEX ... ON` the partitioned table without ONLY, and no statement for its partitions: each is \
         built online, and the whole can be dropped; or accept that nothing undoes it with `-- lockstep: \
         irreversible`";
    CannotBeIdentity { column }:
        "{column} allows NULL or has a value of its own already, and then the server gives it no identity",
        "write SET NOT NULL and DROP DEFAULT before, each in a statement of its own";
    Cascade { name }: "CASCADE would drop what depends on {name} without naming it",
        "drop what depends on it before, by its name, and leave CASCADE out";
    CascadeOfRights: "CASCADE would take away rights that others passed on, without naming them",
        "revoke those first, by the name of who has them";
    CastNeedsFormat { column, to, name, quoted }:
        "what a value of {column} becomes as {to} depends on the settings of the session that writes it",
        "say the form with a line above the statement: `-- lockstep: as {name} using to_char({quoted}, '...') back \
         ...`";
    CastNeedsZone { column, to, quoted }:
        "what a value of {column} becomes as {to} depends on the settings of the session that writes it",
        "say of which time zone the values are: `... TYPE {to} USING {quoted} AT TIME ZONE 'UTC'`";
    ExpressionNeedsZone { expression }: "the value of `{expression}` depends on the time zone of the session that writes the row",
        "name the zone, as in `(created_at AT TIME ZONE 'UTC')::date`";
    CheckOnUsedDomain { user, name }: "{user} uses {name}, and its rows would be read while writes to it wait",
        "write NOT VALID behind it, so that it counts for what is written from here on, or add a CHECK to each table";
    CollationBlocks { column }: "giving {column} a collation this way would block the table while its rows are read",
        "change the type in a statement of its own; drop the column's indexes and constraints before, and create them again after";
    ColumnExists { column, name }: "{column} already exists", "leave the statement out, or choose another name";
    ColumnHasHeirs { column }: "other tables inherit {column}, and no trigger would keep theirs in step",
        "make the tables independent before (NO INHERIT)";
    AboutOldValues { name, column }: "{name} is about the old values of {column}, and the directive changes them",
        "drop it before, and create it again for the new values after";
    ComparedAsOldType { name, column, from, to }: "{name} compares {column} as {from}, and cannot do so with {to}", "{RECREATE}";
    CompositeNotNull { column, data_type, quoted }: "{column} is of the composite type {data_type}, and the server would \
         read the whole table under a lock to prove NOT NULL",
        "use a check instead: `CHECK ({quoted} IS DISTINCT FROM NULL)`";
    ConstraintExists { name, table }: "constraint {name} of {table} already exists", "choose another name";
    CreateTableWrites: "the query of this CREATE TABLE writes another table", "write that as a statement of its own";
    DateNeedsZone { column, to, name, quoted }:
        "what a value of {column} becomes as {to} depends on the settings of the session that writes it",
        "say the time zone with a line above the statement: `-- lockstep: as {name} using ({quoted}::timestamp AT TIME \
         ZONE 'UTC') back ({quoted} AT TIME ZONE 'UTC')::date`";
    DeferrablePrimaryKey { column }: "{column} is of a primary key that is checked late, and an index checks at once",
        "make the primary key one that is NOT DEFERRABLE before";
    DomainColumnRewrites { column }:
        "{column} is of a domain with constraints, and the server rewrites the whole table to prove them",
        "give the column the type below the domain, and add the constraints as a CHECK";
    ExclusionBlocks { name, table }: "the server has no way to build {name} of {table} online",
        "make a new table with the constraint and move the rows, have a trigger keep rows apart, or accept the \
         statement with `-- lockstep: opaque` when the table is small";
    ForeignKeyCannotCompare { key, from, to }: "{key} compares {from} with its own column, and cannot do so with {to}",
        "drop the foreign key before, change the columns on both sides, and add it after";
    ForeignKeyOverPartitions { table }:
        "{table} is partitioned, and a foreign key over all partitions reads them while writes wait",
        "add the foreign key to each partition instead";
    ForeignTable { name }: "{name} is a foreign table: its rows are another server's, which no step can fill or prove",
        "drop it and create it again, or accept the statement {AS_OPAQUE}";
    FunctionOfTrigger { trigger, table, name }: "trigger {trigger} of {table} calls {name}",
        "drop it before, by its name, or write CASCADE";
    IndexedOverPartitions { column }:
        "{column} is in the partition key of its table, or in a key over its partitions that cannot be moved online",
        "make a new table with partitions of its own, and move the rows";
    InheritedColumn { column, whole }: "{column} comes from {whole}, and has its name and type from there",
        "change the column of {whole}";
    HeirHasColumn { heir, column }: "{heir} has its own column like {column}, and the steps would overwrite its values and its default",
        "make {heir} independent first (NO INHERIT), or add the column without a default and constraints";
    HiddenRejectsNull { column, domain, table, quoted }:
        "{column} is hidden before it is dropped, and domain {domain} would reject every INSERT that leaves it out",
        "give it a default before: `ALTER TABLE {table} ALTER COLUMN {quoted} SET DEFAULT ...`";
    LossyCast { to, from, column, name, fits, by }:
        "{to} cannot hold every {from}: values of {column} that running releases write could be changed or refused",
        "say what becomes of every value with a line above the statement: `-- lockstep: as {name} using (CASE WHEN \
         {fits} THEN {name}{by}::{to} ELSE ... END) back {name}{by}::{from}`";
    NestedPartitions { nested, whole }: "partition {nested} of {whole} is partitioned itself",
        "make the same index or key on {nested} before, in a statement of its own";
    NoConversionBack { column, to, name, using }: "nothing says how {column} goes back from {to}",
        "say how values go to and fro with a line above the statement: `-- lockstep: as {name} using {using} back ...`";
    NoIdentity { column }: "{column} has no identity", "correct the name, or leave the statement out";
    NoImplicitCast { column, to, name, quoted }: "values of {column} do not become {to} by themselves",
        "say how values go to and fro with a line above the statement: `-- lockstep: as {name} using {quoted}::{to} \
         back ...`";
    NoIndexForKey { table, index }: "table {table} has no index {index}",
        "create it before, or write ADD CONSTRAINT with the columns";
    NoRule: "there is no rule for this statement yet", "accept it as it is {AS_OPAQUE} above it";
    NoTrigger { trigger, table }: "there is no trigger {trigger} of {table}", "correct the name";
    NotAPartition { child }: "{child} is no partition", "correct the name";
    NotNullConstraint { version, quoted }: "NOT NULL is a constraint of the table only from PostgreSQL {version} on",
        "write `ALTER COLUMN {quoted} SET NOT NULL`";
    NotNullOnUsedDomain { user, name }: "{user} uses {name}, and its rows would be read while writes to it wait",
        "set NOT NULL on the column of each table instead";
    ObjectExists { kind, name }: "{kind} {name} already exists", "choose another name, or leave it out";
    OnlyWithHeirs { table }: "other tables inherit from {table}, and the steps would change them in spite of ONLY",
        "leave ONLY out, or accept the statement {AS_OPAQUE}";
    OnlyOnPartitioned { name }: "ONLY on the partitioned table {name} leaves its partitions as they are", "leave ONLY out";
    OwnSchema: "schema lockstep holds the agent's ledger", "leave the statement out";
    PartOfIndex { index, name, whole }: "{index} belongs to index {name} of {whole}",
        "drop {name}, which drops it from all partitions";
    OrderChanged { table }:
        "a column of {table} has moved to the end with its new type, so this statement would mix up values",
        "list the columns: INSERT INTO ... (a, b) SELECT a, b ...";
    OrderMatters { function, table, column }:
        "{function} depends on the order of the columns of {table}, and would mix up values when {column} moves",
        "in an earlier change, make it fill rows with `SELECT *` or field by field, and name the columns everywhere else";
    OwnOfPartition { what, partition }: "{what} of partition {partition} would be lost with the old column",
        "drop it in a change before this one, and add it again afterwards";
    PartitionLacksIndex { child, name, parent }:
        "{child} has nothing like {name} of {parent}: it would be built or checked while the table is locked",
        "make the same index or constraint on {child} before";
    PartitionedChild { key }: "{key}, which is partitioned, cannot get a second one online", "{DROP_KEY_FIRST}";
    RefreshBlocks { name }: "without a unique index REFRESH locks {name} against readers while its query runs",
        "create a unique index on it first";
    ReindexMany: "REINDEX of more than one table", "name each index or table in a statement of its own";
    ReindexPartitioned { table }: "{table} is partitioned, and PostgreSQL 13 cannot rebuild it while clients write",
        "write REINDEX INDEX or REINDEX TABLE for each partition";
    RenameViewColumn { name }:
        "clients could say neither the old nor the new name of a column of {name} until the change is through",
        "make a view of another name with the new column, and drop this one in a change of its own";
    RenameWithHeirs { table }: "other tables inherit from {table}, and under its old name ONLY would no longer leave their rows out",
        "make the tables independent first (NO INHERIT), or accept the statement {AS_OPAQUE}";
    RenameWithRowSecurity { table }: "before PostgreSQL 15, a view under the old name of {table} would bypass its row policies",
        "keep the name until all nodes run 15, or rename it by hand while no client uses it";
    ReplicaIdentity { index, table }: "{index} is the replica identity of {table}",
        "set another one before: `ALTER TABLE {table} REPLICA IDENTITY DEFAULT`";
    Returning: "nobody reads what RETURNING gives", "leave RETURNING out";
    RewritesTable { form }: "{form}: it rewrites the whole table while nobody can use it",
        "make a new table and move the rows, or accept it with `-- lockstep: opaque` in a window of its own";
    RuleOnUsedTable { name, table }: "rule {name} would make other statements of those of clients, and the triggers that \
         keep the old and the new column of {table} equal would not see what they wrote",
        "write a trigger, or accept the rule with `-- lockstep: opaque` and `-- lockstep: revert DROP RULE ...`";
    SchemaOfRole: "a schema of a role", "create the schema by its name, and give rights on it";
    SecondPrimaryKey { table, name }: "table {table} has a primary key already: {name}",
        "write `DROP CONSTRAINT {name}` before it, in the same file";
    SelfReference { key, column }: "{key} has {column} on both sides", "{DROP_KEY_FIRST}";
    SetExpression { column }: "another expression of {column} rewrites the whole table while nobody can use it",
        "add a column with the new expression, and drop this one in a change of its own";
    ShadowOfDomain { column, data_type, what }:
        "{column} is of domain {data_type}, whose {what} a second column would have, too",
        "add a column of a plain type, fill it with an `UPDATE`, and drop this one (docs/recipes.md#move-data); or first move \
         the {what} from the domain to its columns (`ALTER DOMAIN {data_type} DROP ...`)";
    ReadsUnconverted { column, from, to, name, new }:
        "{column} would be {from} for one release and {to} for the other, and each would read the other's writes unconverted",
        "if the texts are JSON already, write `-- lockstep: as {name} using {name}::{to} back {name}::{from}` above the statement; \
         otherwise let the new release use a new name: `-- lockstep: as {new} using to_jsonb({name})::{to} back {new} #>> '{{}}'`";
    ShorterText { to, from, column, table, name, length }:
        "{to} cannot hold every {from}: values of {column} that running releases write could be changed or refused",
        "keep the type, and limit the length by a check: `ALTER TABLE {table} ADD CHECK (length({name}) <= {length})`";
    SourceOfComputed { computed, column, table_sql, computed_sql }:
        "{computed} is computed from {column}, and only rewriting the table could make it again",
        "compute it in a trigger of your own before, and then: `ALTER TABLE {table_sql} ALTER COLUMN {computed_sql} \
         DROP EXPRESSION`";
    StoredColumnRewrites { column }:
        "adding {column} as a stored generated column rewrites the whole table while nobody can read it",
        "add a plain column with `-- lockstep: backfill ...` and compute it in a trigger of your own";
    TriggerExists { trigger, table }: "trigger {trigger} of {table} already exists",
        "drop it first, or choose another name";
    TriggerFiresLast { trigger, trigger_sql, table_sql }:
        "trigger {trigger} does not fire between those that keep two columns equal, and could change or miss one of them",
        "give it a name that begins with a letter of ASCII: `ALTER TRIGGER {trigger_sql} ON {table_sql} RENAME TO ...`";
    TriggerMissesNewName { name, column }:
        "trigger {name} uses {column}, and would miss what clients write under the new name", "{RECREATE}";
    AbsentForDays { object }:
        "{object} would be missing while the statements after this one wait for old releases and the retention, which can take days",
        "add a second column with `-- lockstep: backfill`, and move what uses the first one over in a later change; or do it {IN_A_WINDOW}";
    FunctionNeedsName { function, name }:
        "{function} uses {name}, and would fail once that name is gone",
        "add CREATE OR REPLACE FUNCTION to this file, directly after this statement: it runs while the old name still works";
    SchemaBesideTenants:
        "the new schema would be taken for a tenant",
        "add it to `database.shared_schemas`, create it by hand, and accept it with `lockstep node accept`; `lockstep node create` makes a tenant";
    NamedLikeTemplate { table, template }:
        "{table} or one of its columns is called {template}, which stands for each tenant's schema",
        "choose another name for it, or for the template";
    TemplateAmbiguous { template, text }:
        "each tenant replaces {template} with its own name, but it may not mean the template schema in {text}",
        "use another alias or text, or give the template a name with `_`, such as tenant_template";
    DirectiveInFileAsWritten:
        "the file runs as written, so `as` and `backfill` would have no effect",
        "write their SQL into the file, or put the statement into a file that is planned";
    FileAsWrittenWithSubscribers { what }:
        "the file runs as written and {what}, which a logical subscriber cannot follow",
        "put that into a file of its own, which can be planned";
    SearchPathOfTenants:
        "the search path finds each tenant's schema, and the file would change it",
        "write the schema before each shared name instead";
    SessionOfFileAsWritten:
        "a file that runs as written cannot roll back or prepare its transaction, or change its database",
        "take the statement out, with what it undoes";
    TemplateInString { template }:
        "a string has the word {template}, which stands for each tenant's schema",
        "leave the schema out, or use current_schema";
    TenantChangesShared { object }:
        "the statement would run once for each tenant, and changes {object}, which is shared",
        "run it once, after `SET search_path = public`, and use no tenant's table in it; a job can collect the tenants' rows";
    SharedChangeReachesTenants { object }:
        "the statement runs once for the whole database, and it or its revert would also change or use {object}, of which each tenant has its own",
        "drop the tenants' foreign keys and views on the shared table in an earlier change, and add them again in a later one; for an INSERT, keep its rows with `-- lockstep: revert SELECT 1`";
    FunctionReplacedTooLate { function, line }:
        "{function} must be replaced before line {line} takes a name away, but statements between the two run later",
        "move it directly after line {line}, and what it needs before that line";
    TriggerNeedsColumn { table, name, column }:
        "a trigger of {table} calls {name}, which uses {column}: every write would fail without it",
        "replace the function by one that does without it, in a change before";
    TriggerNeedsName { table, function, column, new_text, old_text }:
        "a trigger of {table} calls {function}, which uses {column}: every write would fail without it",
        "let the function take the value under both names, in a change before: `coalesce(to_jsonb(NEW) ->> {new_text}, \
         to_jsonb(NEW) ->> {old_text})`";
    TriggerNeedsTable { other, function, name }:
        "a trigger of {other} calls {function}, which uses {name}: every write there would fail",
        "replace the function by one that does without it, in a change before";
    TriggerWritesWholeRows { table, name }:
        "a trigger of {table} calls {name}, which writes whole rows: one more column does not fit",
        "name the columns in the function, in a change before";
    TwoConversions { column, name, written, directed }:
        "the statement converts {column} with `{written}`, but its directive with `{directed}`",
        "write the same expression after USING and after `-- lockstep: as {name} using`, or leave USING out";
    UnclearCondition: "the condition of this block seems false, but its statements would change the schema",
        "write the statements without the condition, or accept the block {AS_OPAQUE}";
    UnknownParentKey { target, table, foreign_table }: "the key of {target} that {table} points at is not known",
        "name its columns: `REFERENCES {foreign_table} (...)`";
    UnknownPartitionIndex { partition, index }: "nothing is known of the index of {partition} that belongs to {index}",
        "say what makes it again with `-- lockstep: revert STATEMENT` and `-- lockstep: opaque`";
    UnknownPartitions { whole }: "not all partitions of {whole} are known",
        "plan against a cluster, or write `CREATE INDEX ... ON ONLY`, one CREATE INDEX for each partition, and ALTER \
         INDEX ... ATTACH PARTITION with `-- lockstep: opaque`";
    UnknownSequence { column }: "nothing is known of the sequence of {column}", "accept the statement {AS_OPAQUE}";
    UnknownTypeUsers { name }: "nothing is known of the tables that use {name}", "plan against a cluster";
    UnnamedExclusion: "an exclusion constraint over an expression has no sure name", "give it a name";
    UnnamedIndex: "the index has no name, and the form of its table is not known", "give it a name";
    UnprovableBound { bound }: "nothing is known of what proves that rows are within `{bound}`",
        "attach the partition while it is empty, or accept the statement {AS_OPAQUE}";
    UnsafeInCode { what }: "the code, or a function that it calls, has `{what}`, which may break or block clients",
        "write that as a statement of its own, so that it gets safe steps; or accept the code {AS_OPAQUE}";
    UpdateNotBatchable: "this UPDATE cannot be done in batches of rows",
        "write `SET column = expression` for each column, and what comes from other tables after FROM";
    UpdateNotRowByRow { because }: "this UPDATE cannot be done in batches of rows: {because}",
        "write what the rows get into a new column or a table of this change first, and set it from there; or accept \
         it in one transaction {AS_OPAQUE}";
    ValidateUnenforced { name, table, quoted }: "{name} is not enforced, so the server cannot validate it",
        "write `ALTER TABLE {table} ALTER CONSTRAINT {quoted} ENFORCED`";
    ValidateUsedDomain { user, name }: "{user} uses {name}, and its rows would be read while writes to it wait",
        "leave the constraint as it is: it counts for what is written; or add a CHECK to each table";
    ViewIsMaterialized { name }: "{name} is a materialized view", "write DROP MATERIALIZED VIEW";
    ViewUsed { user, name }: "view {user} uses {name}", "drop it before, by its name, or write CASCADE";
    VirtualColumn { column, version }: "`{column}` is computed when it is read, which PostgreSQL can from {version} on",
        "write STORED behind the expression, or compute it in a view";
    WritesCatalog { name }: "the application has no table {name}, and writing the server's catalog can corrupt it",
        "write the DDL that has this effect, or accept the statement {AS_OPAQUE}";

    // MariaDB and MySQL.
    AlterRoutine { kind }: "ALTER {kind}: what it was before is not said",
        "write CREATE OR REPLACE {kind} as a whole, or accept it as it is {AS_OPAQUE} above it";
    AutoIncrementCopies { column }: "making {column} count copies the whole table while writes wait",
        "do it {IN_A_WINDOW}";
    CheckCopies { table }: "adding a check to {table} copies the whole table while writes wait",
        "accept that {IN_A_WINDOW}";
    ConvertCopies { table, table_sql }: "converting {table} copies the whole table while writes wait",
        "convert it column by column, `ALTER TABLE {table_sql} MODIFY ... CHARACTER SET ...`, then `DEFAULT CHARACTER \
         SET` for the table; or accept it {IN_A_WINDOW}";
    CopyAddsNotNull { column }: "{column} becomes NOT NULL, and the table is copied for another change of it",
        "make it NOT NULL in a statement of its own";
    CopyAddsUniqueKey { columns }: "a new unique key on {columns} would keep rows out of the copy",
        "add it in a statement of its own";
    CopyChangesReferenced { table, key, child, column }:
        "{table} would have to be copied, and foreign key {key} of {child} needs {column} as it is",
        "{DROP_KEY_FIRST}";
    CopyByComputedKey { table, column }: "{table} would have to be copied by its key, and {column} of that key is computed",
        "do it {IN_A_WINDOW}";
    CopyLosesKey { table, columns }: "{table} would have no key on {columns} any more, by which its rows are copied",
        "keep that key in this statement, and drop it in one after it";
    CopyMergesKeys { column }: "{column} identifies the rows, and other texts would be the same in the new type",
        "name a collation with the same rules, such as utf8mb4_general_ci for utf8mb3_general_ci";
    CopyOfOtherEngine { name }: "{name} is not an InnoDB table, so it can neither be rebuilt nor copied online",
        "do it {IN_A_WINDOW}";
    CopyOfVersioned { name }: "{name} is system-versioned, and a copy would have no history", "do it {IN_A_WINDOW}";
    CopyWithCascade { name, key }:
        "{name} would have to be copied, and its own writes cascade back to it by foreign key {key}",
        "{DROP_KEY_FIRST}";
    DropBesideFulltext { column, index }: "the server blocks writes while it drops {column}, because of the full-text index {index}",
        "leave the column unused, or do it {IN_A_WINDOW}";
    CopyWithChecks { name }: "{name} would have to be copied, and its checks would get other names", "do it {IN_A_WINDOW}";
    CopyComputesInUtc { name, column }:
        "{name} would have to be copied in UTC, which could change {column}: it is computed from a timestamp",
        "compute it from a `datetime` column, or run the statement with `-- lockstep: opaque` while writes wait";
    DropClusteredIndex { table, name }:
        "rows of {table} may be in the order of {name}: dropping it copies the table while writes wait",
        "add a primary key first";
    DropPrimaryKeyAlone { table }:
        "without a primary key {table} is rewritten while writes wait, and its rows cannot be filled in batches",
        "give it another primary key in the same statement: `DROP PRIMARY KEY, ADD PRIMARY KEY (...)`";
    EngineCopies { table }: "another engine for {table} copies the whole table while writes wait",
        "make a new table with it and move the rows, or accept it {IN_A_WINDOW}";
    ExpressionIndexBlocks { table }: "an index of an expression is built while writes to {table} wait",
        "add a column that is generated VIRTUAL from the expression, and an index of that column; or make the index \
         together with its table";
    ForeignKeyNeedsType { key, column, parent }: "foreign key {key} needs {column} to be as {parent} is",
        "{DROP_KEY_FIRST} both sides have their new type";
    IndexBesideVector { table, index }: "{table} has the vector index {index}, so the server copies the table to build or drop any index",
        "do it {IN_A_WINDOW}";
    FulltextIndexBlocks { table }: "a FULLTEXT or SPATIAL index on {table} is built while writes wait",
        "make it together with its table, or accept that {IN_A_WINDOW}";
    GeneratedColumnCopies { column }: "adding {column} as a stored generated column rewrites the whole table while writes wait",
        "make it VIRTUAL, which is computed as it is read and can be indexed";
    HasPrimaryKey { table }: "{table} has a primary key already", "drop it in the same statement";
    InCompositeIndex { index, table, column, table_sql, index_sql }:
        "index {index} of {table} is on {column} and other columns",
        "say before what is to become of it, e.g. `ALTER TABLE {table_sql} DROP INDEX {index_sql}`";
    InForeignKey { key, column, table_sql, key_sql }: "foreign key {key} uses {column}",
        "drop it before, by its name: `ALTER TABLE {table_sql} DROP FOREIGN KEY {key_sql}`";
    IndexNeeded { key, name, table }: "foreign key {key} needs index {name} of {table}",
        "drop the foreign key before, or make another index on the same columns before";
    ColumnNeedsRebuild { table, cause }: "{table} {cause}, so the server cannot add or drop a column instantly",
        "change that before, and restore it after";
    IndexOnVirtualColumn { index, table, index_sql, table_sql }:
        "index {index} is of a virtual column, and the server would rewrite {table} while writes wait",
        "drop the index before (`DROP INDEX {index_sql} ON {table_sql}`), and add it again after";
    IndexRebuildBlocks { name, table }: "index {name} of {table} could be built again only while writes wait",
        "{RECREATE}";
    LabelsInOtherCharset { column }: "the server does not find the values of {column} again in another character set",
        "make it a varchar before";
    RowLimit: "which rows a LIMIT leaves out is not known", "say in WHERE which rows are meant";
    ChangesSrid { column }: "the statement changes the SRID of {column}, which the server does while writes wait",
        "repeat the column's SRID in the statement, or do it {IN_A_WINDOW}";
    LosesAutoIncrement { column }:
        "the statement takes AUTO_INCREMENT away from {column}: rows that are written without it would be refused",
        "write AUTO_INCREMENT as well";
    LosesDefault { column, default, table_sql, quoted }:
        "the statement takes the default away from {column}: rows that are written without it would be refused",
        "write DEFAULT {default} as well; or take it away by itself: `ALTER TABLE {table_sql} ALTER COLUMN {quoted} \
         DROP DEFAULT`";
    MayNotBeJson { column, table_sql, quoted }:
        "what running releases write into {column} need not be JSON, and would be refused",
        "see that they write JSON only, and then: `ALTER TABLE {table_sql} ADD CHECK (json_valid({quoted}))`, which is \
         all that `json` means";
    NamesDatabase { database, table }: "`{database}.{table}` names a database, and each agent has its own",
        "write `{table}` alone";
    LongerInCharset { column, data_type, charset }: "in {charset}, values of {column} may take more bytes than {data_type} holds",
        "give the column the next larger type, such as mediumtext for text";
    NarrowerCharset { to, from, column }:
        "{to} does not have every character of {from}: values of {column} that running releases write could be refused",
        "use utf8mb4";
    NarrowerType { to, from, column, name }:
        "{to} cannot hold every {from}: values of {column} that running releases write could be changed or refused",
        "keep the type, and limit the values by a check; or say what becomes of every value, and another name for the \
         new column, with a line above the statement: `-- lockstep: as {name}_new using ... back ...`";
    NewColumnCopies { column, what }: "adding {column} as {what} rewrites the whole table while writes wait",
        "make a new table with it and move the rows, or accept it {IN_A_WINDOW}";
    NoIndexOfTable { table, name }: "{table} has no index {name}", "{CORRECT_NAME}";
    NoParentTable { target }: "there is no table {target} for the foreign key to point at", "create it before";
    NotInPrimaryKey { column }: "{column} is not of the primary key", "write ADD PRIMARY KEY";
    NullableKey { column }: "{column} may be NULL, and is to be of the primary key",
        "make it NOT NULL in a statement before";
    OrderBy: "ORDER BY rewrites the whole table, and later rows come in any order", "leave it out";
    PartitionLosesRows { clause }: "{clause}: it takes the rows of a partition away at once, and nothing brings them back",
        "use DELETE with `-- lockstep: irreversible`, which goes in batches; or accept it {IN_A_WINDOW}";
    PartitionMaintenance { clause }: "{clause}: it is maintenance of one server, not a change of the schema",
        "run it by hand; or accept it {IN_A_WINDOW}";
    PartitionMovesRows { clause }: "{clause}: rows are moved between partitions while writes wait",
        "make a new table and move the rows; or accept it {IN_A_WINDOW}";
    RenameWithInvisible { table }: "{table} has invisible columns, and a view cannot show them as the table does",
        "rename it {IN_A_WINDOW}";
    RenameWithNewDefault { column, table_sql, clause }:
        "{column} gets another name and another default in one statement, and clients of both names share one value",
        "change the default in a statement before it: `ALTER TABLE {table_sql} {clause}`";
    ReplaceTable: "CREATE OR REPLACE TABLE drops a table with its rows",
        "drop the table in a statement before, or choose another name";
    RewriteWithFulltext { table, definition }: "{table} has {definition}, and would be rewritten while writes wait",
        "leave it out, or accept it in a window of its own with `-- lockstep: opaque` and `-- lockstep: irreversible`";
    SameNameForBothForms: "the old and the new column would have one name, and clients could not tell them apart",
        "give the new column a name of its own in the directive";
    UnreadableLabels { column }: "a label of {column} shows a `?`, which the server also prints for characters such as emoji",
        "add a new column and fill it with `-- lockstep: backfill`, then drop this one";
    ShadowOfAutoIncrement { column }: "{column} counts, which a second column cannot do", "do it {IN_A_WINDOW}";
    ShadowOfCascade { key, column }: "foreign key {key} writes {column} by itself, and triggers do not see that",
        "{DROP_KEY_FIRST}";
    ShadowOfPrimaryKey { column }: "{column} is of the primary key, and the server would copy the table while writes wait",
        "do it {IN_A_WINDOW}";
    ShadowOfReferenced { key, child, column }: "foreign key {key} of {child} points at {column}", "{DROP_KEY_FIRST}";
    SystemVersioning { text }: "`{text}`: a table with a history cannot be changed in small steps that can be taken back",
        "accept it as it is {AS_OPAQUE} above it";
    TableCheckCopies { table }: "adding a check to {table} copies the whole table while writes wait",
        "write it as the check of a column, `ALTER TABLE ... MODIFY column ... CHECK (...)`, which copies nothing, or \
         accept that {IN_A_WINDOW}";
    TimestampDefault { column, table_sql, column_sql }: "{column} has a moment as its default, which sessions of other \
         time zones read as another one: whether a client gave the column could not be told",
        "take the default away in a change before, and set it again in one after: `ALTER TABLE {table_sql} ALTER \
         COLUMN {column_sql} DROP DEFAULT`";
    TimestampNeedsZone { column, to, name, name_sql, zones, zones_back }:
        "what a value of {column} becomes as {to} depends on the time zone of the session that writes it",
        "say the time zone, and another name for the new column, with a line above the statement: `-- lockstep: as \
         {name}_new using CONVERT_TZ({name_sql}, {zones}) back CONVERT_TZ({name}_new, {zones_back})`; the server's \
         time zone must have the same offset all year";
    TimestampNotNull { column }:
        "the server makes the timestamp {column} NOT NULL only by copying the whole table while writes wait",
        "let it be NULL, or make it a datetime; a new column takes NOT NULL with a DEFAULT at once";
    TriggerTaken { name }: "trigger {name} already exists", "drop it in the statement before: both are then done at once";
    UnknownCharset { table }: "nothing is known of the character set of {table}, so nothing would bring it back",
        "plan against a cluster, or accept it {AS_OPAQUE}";

    // SQLite.
    AddStoredColumn: "SQLite cannot add a STORED generated column to a table with rows",
        "make it VIRTUAL (an index on it keeps its values), or rebuild the table";
    AddUniqueColumn { table, quoted }: "SQLite cannot add a column that is UNIQUE or PRIMARY KEY",
        "add it without, and then `CREATE UNIQUE INDEX ... ON {table} ({quoted})`";
    CopyChangesKey { table, columns }: "the key of `{table}` ({columns}) would not be the key of its copy",
        "make a new table with the other key, move clients to it, and drop this one later";
    CopyWithWindow { expression }: "rows are copied one by one, so `{expression}` would see only one row",
        "fill the column in a later change, or do it {IN_A_WINDOW}";
    DanglingForeignKey { child, name }: "a foreign key of table `{child}` names `{name}`, which is not there: on the way \
         back it would follow the rename",
        "drop `{child}` before and make it again after; to give `{name}` another form write all of it in one file: \
         CREATE TABLE new, INSERT INTO new SELECT, DROP TABLE {name}, ALTER TABLE new RENAME TO {name}";
    DropMandatoryColumn { table, name, quoted }: "`{table}.{name}` is NOT NULL without a default: a release that does not \
         know it any more inserts rows without it, and old releases must read something there",
        "put `-- lockstep: backfill {quoted} = VALUE` above it: what they read";
    InConstraint { table, column, what }: "`{table}.{column}` is part of {what}, which SQLite cannot drop",
        "rebuild the table without it: CREATE TABLE new, INSERT INTO new SELECT, DROP TABLE, ALTER TABLE new RENAME TO";
    IsView { name }: "{name} is a view, not a table", "write the name of a table";
    NoIndexOnOldTable { index, table }: "there is no index `{index}` on `{table}`, which is to be dropped with it",
        "leave that DROP INDEX out, or write it before the new definition";
    NoObject { kind, name }: "there is no {kind} {name}", "{CORRECT_NAME}";
    NoPrimaryKey { table }: "table {table} has no primary key by which its rows could be copied or filled in batches",
        "do it {IN_A_WINDOW}";
    NumericAffinity { column, expression }:
        "`{column}` would keep no text that looks like a number as it is: '007' becomes 7",
        "if that is meant, say so in the SELECT: CAST({expression} AS NUMERIC)";
    Pragma { name }: "PRAGMA {name} is a setting of the file or of a connection, not of the schema",
        "leave it out, and set it where the application opens its connections";
    RenameKeyColumn { name }: "{name} is part of the primary key: a row has one, under one name",
        "keep the name, or make a new table with the other key and move to that";
    RenameShownByView { view, name }: "{view} shows {name}: its own column would change its name in one moment for all",
        "drop the view before it and create it after it, each in a change of its own";
    RenameWithColumnTrigger { trigger, name }:
        "trigger `{trigger}` is for UPDATE OF some columns, but would fire for every update of `{name}` meanwhile",
        "replace its OF with a WHEN that compares OLD and NEW first, or do it {IN_A_WINDOW}";
    RenameWithTrigger { trigger, table }:
        "trigger `{trigger}` would fire for the copy that stands in for `{table}` meanwhile",
        "drop the triggers of the table before it and create them after it, each in a change of its own";
    RenameWithVolatileDefault { name }:
        "the default of {name} is another one for each row: which column was given could not be told",
        "rebuild the table with a constant default first, in a change of its own";
    RenameUniqueWithDefault { name }:
        "{name} is in a unique key and has a default: a new row would collide with others by the name that it leaves out",
        "rebuild the table without that default first, in a change of its own";
    TableReplaced { user, name }:
        "`{name}` is replaced by a table that is no row-by-row copy of it, so the running release's writes cannot be carried over, and {user} needs it throughout",
        "change or delete the rows in statements of their own; then write CREATE TABLE new, INSERT INTO new SELECT FROM {name} without \
         grouping, DROP TABLE {name}, ALTER TABLE new RENAME TO {name}";
    TableNamed { user, name }: "{user} names `{name}`: its users would fail once `{name}` is gone",
        "drop that one first, in the same file or in an earlier change";
    Unwritable { what }: "the table would have to be written again, and the planner cannot carry `{what}` over",
        "write the rebuild yourself (CREATE TABLE new, INSERT INTO new SELECT, DROP TABLE, ALTER TABLE new RENAME TO), \
         or do it {IN_A_WINDOW}";
    ValueCount { table, values, columns }: "the copy of `{table}` gives {values} values to {columns} columns",
        "name the columns in INSERT INTO and in SELECT";
}
