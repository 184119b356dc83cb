//! What a rule makes of one statement: steps, what each costs, and what the statement would have done as written.

use crate::journal::Journaled;
use crate::name;
use crate::rules::cascade::Cascade;
use crate::script::ScriptStatement;
use crate::wording::Hazard;
use crate::wording::Notice;
use lockstep_core::step::{Action, Assertion, ClientRequirement, Phase, Step};
use lockstep_sql::guard;
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt::{self, Display};
use std::sync::Arc;

/// A lock on a table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Lock {
    /// The table, as the catalog names it.
    pub table: String,
    /// As the engine names it, e.g. `ACCESS EXCLUSIVE`.
    pub mode: &'static str,
    /// What waits while it is held: `reads and writes`, `writes`, `other schema changes`.
    pub blocks: &'static str,
    /// What applications notice of it.
    #[serde(skip)]
    pub stall: Stall,
}

/// How long a lock makes applications wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stall {
    /// Not at all: only schema changes wait.
    Never,
    /// For a moment, however long the statement takes.
    Briefly,
    /// For as long as the statement takes.
    Throughout,
}

/// A kind of lock.
#[derive(Clone, Copy)]
pub(crate) struct Mode {
    /// As [`Lock::mode`].
    pub(crate) name: &'static str,
    /// As [`Lock::blocks`].
    pub(crate) blocks: &'static str,
    /// As [`Lock::stall`].
    pub(crate) stall: Stall,
}

impl Mode {
    /// The cost of a statement that takes this lock on a table.
    pub(crate) fn on(self, table: impl Display) -> Impact {
        let lock = Lock { table: table.to_string(), mode: self.name, blocks: self.blocks, stall: self.stall };
        Impact { locks: vec![lock], ..Impact::default() }
    }

    /// The same, when it reads every row under the lock.
    pub(crate) fn scanning(self, table: impl Display, rows_estimate: Option<u64>) -> Impact {
        Impact { scans: true, rows_estimate, ..self.on(table) }
    }

    /// The same, when it rewrites the table under the lock.
    pub(crate) fn rewriting(self, table: impl Display, rows_estimate: Option<u64>) -> Impact {
        Impact { rewrites: true, ..self.scanning(table, rows_estimate) }
    }
}

/// What a step is for, where another part of the planner must know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// Takes columns from a view.
    Narrowing,
    /// It makes writes of some values fail, so that the next step can prove that none is left. It is never merged.
    Restricting,
    /// It inserts, updates or deletes rows.
    RowWrite,
    /// Its revert checks that no other table refers to the rows that the step before has inserted.
    InsertCheck,
    /// Nothing is known of what it does.
    Opaque,
    /// It gives an object what belongs to it, such as rights, a comment or its first index.
    Attribute,
    /// It changes the type of a sequence.
    SequenceType,
    /// It adds a label to an enum.
    NewLabel,
    /// It changes the rights of all objects of a schema.
    SchemaRights,
    /// It checks existing rows against a constraint that an earlier step added.
    Validation,
    /// It only changes how applications see its own column or table, so the housekeeping of other statements can follow it.
    Hiding,
    /// It changes a column that only the node can name.
    AnyColumn,
    /// It replaces the columns of its targets that have some type.
    ColumnsOfType,
    /// It begins a copy of its targets, which nothing else may alter meanwhile.
    TableCopy,
}

/// How a step gives a column its new type. Views on the column must be exchanged in the same transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Swap {
    /// The server only changes its catalog.
    InPlace,
    /// A second column takes the name over.
    Names,
    /// It takes the primary key over, too. The first statement of the revert gives both back, unless this condition holds.
    WithKey {
        is_reverted: String,
        /// The names of that key, and of the foreign keys that point at it.
        keys: Vec<String>,
    },
}

/// Stands for every table, when it is unknown which ones a statement touches.
pub(crate) const EVERYTHING: &str = "*";

/// A step that only tells clients something.
pub(crate) fn switch(phase: Phase, name: impl Display) -> Draft {
    let why =
        "Clients are notified and acknowledge; the next step waits until every client understands the change.";
    Draft::traceless(name, phase, Action::Nothing).requires_understanding().why(why)
}

/// One statement or several.
pub(crate) trait Sql {
    fn statements(self) -> Vec<String>;
}

impl Sql for String {
    fn statements(self) -> Vec<String> {
        vec![self]
    }
}

impl Sql for Vec<String> {
    fn statements(self) -> Vec<String> {
        self
    }
}

/// The statements that revert a step, or `None` when it is irreversible.
pub(crate) trait Revert {
    fn if_any(self) -> Option<Vec<String>>;
}

impl<T: Sql> Revert for T {
    fn if_any(self) -> Option<Vec<String>> {
        Some(self.statements())
    }
}

impl Revert for Option<Vec<String>> {
    fn if_any(self) -> Self {
        self
    }
}

/// Statements in one transaction.
pub(crate) fn together(sql: impl Sql) -> Action {
    Action::Statements { statements: sql.statements(), transactional: true }
}

/// Statements that each commit by themselves.
pub(crate) fn one_by_one(sql: impl Sql) -> Action {
    Action::Statements { statements: sql.statements(), transactional: false }
}

/// The statements of an action. Batches and assertions have none.
pub(crate) fn statements_of(action: &Action) -> &[String] {
    if let Action::Statements { statements, .. } = action { statements } else { &[] }
}

/// A step whose statements run in one transaction.
pub(crate) fn step(name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Draft {
    Draft::new(name, phase, together(forward), revert.if_any().map(together))
}

/// A condition on the data: the query finds the rows that break it.
pub(crate) fn assertion(name: impl Display, violations_query: String) -> Assertion {
    // It may quote a statement of several lines.
    let name =
        Vec::from_iter(name.to_string().split(['\n', '\r', '\t']).map(str::trim).filter(|part| !part.is_empty()))
            .join(" ");
    Assertion { name, violations_query, names_remedies: false }
}

/// A condition on the server's catalog: each row of the query is a problem and its remedy.
pub(crate) fn catalog_assertion(name: impl Display, remedies_query: String) -> Assertion {
    Assertion { names_remedies: true, ..assertion(name, remedies_query) }
}

/// What running something costs others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Impact {
    /// Held until the transaction ends.
    pub locks: Vec<Lock>,
    /// True: reads every row of a table while the locks are held.
    pub scans: bool,
    /// True: rewrites a table while the locks are held.
    pub rewrites: bool,
    /// Rows that it goes through, if the catalog knows.
    pub rows_estimate: Option<u64>,
}

impl Impact {
    /// True when it goes through all rows of a table that is not known to be small.
    pub(crate) fn is_heavy(&self) -> bool {
        (self.scans || self.rewrites) && !self.is_small()
    }

    pub(crate) fn is_small(&self) -> bool {
        const SMALL_ROWS_MAX: u64 = 50_000;
        self.rows_estimate.is_some_and(|rows| rows <= SMALL_ROWS_MAX)
    }
}

/// A step that a rule wants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Draft {
    pub(crate) step: Step,
    /// What it costs others.
    pub(crate) impact: Impact,
    /// Why this step, in one sentence.
    pub(crate) why: String,
    /// True: its statements are quick, run one by one, and may share a step with others that do.
    pub(crate) joins: bool,
    /// True: it only inserts rows that stand in the file.
    pub(crate) inserts_values: bool,
    /// True: its preconditions only look at new columns that are NULL in every row, and so cannot fail.
    pub(crate) only_checks_nulls: bool,
    /// True: its batches only copy or convert values, or give a new column its first ones. The plain statement fires no trigger for that.
    pub(crate) only_copies: bool,
    /// True: it only removes what the same change created, so it needs no approval.
    pub(crate) is_of_own: bool,
    /// The hazards because of which it needs approval. Empty if it also has a reason of its own.
    pub(crate) approves: Vec<Hazard>,
    /// What it adds, for the name of its [reverse](Self::reversed).
    pub(crate) addition: Option<String>,
    /// The table that it makes.
    pub(crate) creates: Option<String>,
    /// The table that it drops, where the same change made it.
    pub(crate) drops: Option<String>,
    /// What it does to an object that holds no rows.
    pub(crate) effect: Option<Effect>,
    /// The `CREATE` statement of the view that it makes.
    pub(crate) view_definition: Option<String>,
    /// Positions of the statements that it is for, among those that are planned. Rules leave it empty.
    pub(crate) statements: BTreeSet<usize>,
    /// Set on the first step of each later part of a statement, such as a second clause of ALTER TABLE.
    pub(crate) begins: Option<Begins>,
    /// The table that the foreign key of its `effect` points at.
    pub(crate) parent: Option<String>,
    /// Of the valid foreign key that it adds or drops.
    pub(crate) key_rules: Option<KeyRules>,
    /// What it is for.
    pub(crate) role: Option<Role>,
    /// Set when it does nothing but build or drop one index of a table in use.
    pub(crate) index: Option<IndexWork>,
    /// What it does after older releases have left, if later statements may run before it.
    pub(crate) finish: Option<Finish>,
    /// Set on each step by which a copy of a column gives it a wider type.
    pub(crate) widens: Option<Widening>,
    /// Set when it takes access away from clients.
    pub(crate) ends_access: Option<EndedAccess>,
    /// Set when it gives a column its new type.
    pub(crate) swap: Option<Swap>,
    /// The assignments by which its batches fill new columns, if they can share their pass with others. Each leaves a row that
    /// is filled already as it is.
    pub(crate) first_values: Vec<String>,
    /// Set when it runs a data statement that gets a journal. It is never merged.
    pub(crate) journaled: Option<Arc<Journaled>>,
}

/// A step after older releases have left that few statements depend on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Finish {
    /// It makes a column NOT NULL.
    NotNull { table: String, column: String },
    /// The same by a MODIFY, which restates the column's default, and can fail on a foreign key that was added since.
    ModifyNotNull { table: String, column: String },
    /// It drops the default of a column.
    NoDefault { table: String, column: String, is_nullable: bool },
    /// It ends the value that MariaDB or MySQL puts into a required column for older releases, which leave it out.
    Placeholder { table: String, column: String },
    /// It ends the filling of columns that older releases leave out.
    Fill { table: String, columns: Vec<String> },
    /// It drops the view that has the old name of a table.
    OldTableName { old: String, new: String },
    /// It drops the domain that has the old name of a type.
    OldTypeName { old: String, new: String },
    /// It belongs to the rename of a column, whose two names both work for reading and writing rows.
    OldColumnName,
    /// It drops an index or a unique constraint.
    DropIndex,
    /// It drops a table that its copy has replaced.
    RetiredTable,
    /// It belongs to a DELETE of rows that the old release may need.
    DeleteRows,
}

/// A new type that only gives a column more room.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Widening {
    /// For messages.
    pub(crate) column: String,
    pub(crate) from: String,
    pub(crate) to: String,
    /// True: no revert of the upgrade needs the old type.
    pub(crate) may_stay: bool,
}

/// Rights or rows that some roles lose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct EndedAccess {
    /// For messages, after "clients keep".
    pub(crate) what: String,
    /// `None`: every role.
    pub(crate) roles: Option<Vec<String>>,
}

/// A foreign key, for comparison with the one that replaces it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KeyRules {
    pub(crate) parent: String,
    /// What follows `ON DELETE`. Empty for the default.
    pub(crate) on_delete: String,
    /// True when that action deletes or changes rows.
    pub(crate) follows_deletes: bool,
    /// The definition without its name and its `ON DELETE` clause.
    pub(crate) rest: String,
}

/// The build or the drop of an index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct IndexWork {
    pub(crate) name: String,
    pub(crate) is_unique: bool,
    /// True when another key makes the same columns unique.
    pub(crate) is_redundant: bool,
    pub(crate) is_drop: bool,
}

/// When a part of a statement may begin, relative to the parts before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Begins {
    /// Behind all of them.
    After,
    /// Beside them: it has nothing to do with their columns.
    Beside,
}

/// An object that holds no rows: a view, a function, a trigger, a policy or a constraint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Object {
    /// As SQL calls it.
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    /// The table that it belongs to.
    pub(crate) table: Option<String>,
}

impl fmt::Display for Object {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.kind, self.name)?;
        self.table.as_ref().map_or(Ok(()), |table| write!(formatter, " of {table}"))
    }
}

/// What a step does to an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// It is not there afterwards, or clients are told to do without.
    Drops(Object),
    /// It is there afterwards.
    Makes(Object),
    /// It decides who may use the object or table of this name, which the same change created.
    Protects(String),
}

/// A definition that an upgrade changes while both releases use it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Redefinition {
    /// A column or trigger.
    Part {
        /// The table's name before and after the upgrade.
        tables: [String; 2],
        /// The name of the column or trigger.
        name: String,
    },
    /// A view or routine.
    Code(String),
}

/// A unique or foreign key that rejects no row with NULL in all its columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NewKey {
    /// The preconditions that look for rows which violate it.
    pub(crate) checks: Vec<Assertion>,
    /// Says that it can reject writes.
    pub(crate) hazard: Hazard,
    /// As the catalog names it.
    pub(crate) table: String,
    pub(crate) columns: Vec<String>,
}

/// What a rule makes of one statement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Drafts {
    /// In order.
    pub(crate) steps: Vec<Draft>,
    /// What the statement would have cost as written; `None` when it runs unchanged.
    pub(crate) as_written: Option<Impact>,
    /// What a person should know, e.g. that prepared statements see another type.
    pub(crate) hazards: Vec<Hazard>,
    /// What it would have broken as written, and the steps do not.
    pub(crate) prevented: Vec<Hazard>,
    /// The keys that it adds to tables in use.
    pub(crate) new_keys: Vec<NewKey>,
    /// Why the statement, or a part of it, is skipped.
    pub(crate) notices: Vec<Notice>,
    /// Tables that it touches, as the catalog names them, or `*` for all: decides what may be done out of the file's order.
    pub(crate) touches: Vec<String>,
    /// The columns of these tables that it changes, makes or drops, under all their names. `None`: any.
    pub(crate) columns: Option<Vec<String>>,
    /// The indexes and keys that it drops, where all tables share one set of such names.
    pub(crate) frees: Vec<String>,
    /// True: tables or columns are there afterwards that were not.
    pub(crate) makes_names: bool,
    /// Functions that may use a name that it takes away. If the file replaces one, that happens before the switch.
    pub(crate) outdates: Vec<String>,
    /// The functions that it replaces only after older releases have left.
    pub(crate) replaces_late: Vec<String>,
    /// The tables in which it changes whether a column has ON UPDATE. That decides what every later write there stores.
    pub(crate) changes_on_update: Vec<String>,
    /// As [`crate::plan::Explained::redefines`].
    pub(crate) redefines: Vec<Redefinition>,
    /// The position of the statement that creates the object whose rights or row security it sets.
    pub(crate) protects: Option<usize>,
    /// The earlier statements that have copied what it drops, by their positions, each with the hazard that says so.
    pub(crate) guarded_copies: Vec<(usize, Hazard)>,
    /// As [`crate::plan::Explained::follow_ups`].
    pub(crate) follow_ups: Vec<String>,
    /// The actions of foreign keys that its DELETE has yet to be given, on SQLite.
    pub(crate) cascade: Option<Cascade>,
    /// The functions that the steps around its journal create, as the catalog names them.
    pub(crate) helpers: Vec<String>,
}

/// Each statement with what its rule makes of it.
pub(crate) type Drafted<'a> = Vec<(&'a ScriptStatement, Drafts)>;

impl Draft {
    /// A step whose statements each commit by themselves.
    pub(crate) fn autocommit(name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Self {
        Self::new(name, phase, one_by_one(forward), revert.if_any().map(one_by_one))
    }

    /// A step that leaves nothing to revert.
    pub(crate) fn traceless(name: impl Display, phase: Phase, forward: Action) -> Self {
        Self::new(name, phase, forward, Some(Action::Nothing))
    }

    /// A step that fails unless the assertions hold. It locks nothing.
    pub(crate) fn proof(name: impl Display, assertions: Vec<Assertion>) -> Self {
        Self::traceless(name, Phase::Validate, Action::Assert { assertions })
    }

    /// A step of any kind.
    pub(crate) fn new(name: impl Display, phase: Phase, forward: Action, revert: Option<Action>) -> Self {
        Self {
            step: Step::new(name.to_string(), phase, forward, revert),
            impact: Impact::default(),
            why: String::new(),
            joins: false,
            inserts_values: false,
            only_checks_nulls: false,
            only_copies: false,
            is_of_own: false,
            approves: Vec::new(),
            addition: None,
            creates: None,
            drops: None,
            effect: None,
            view_definition: None,
            statements: BTreeSet::new(),
            begins: None,
            parent: None,
            key_rules: None,
            role: None,
            index: None,
            finish: None,
            widens: None,
            ends_access: None,
            swap: None,
            first_values: Vec::new(),
            journaled: None,
        }
    }

    pub(crate) fn why(self, why: impl Display) -> Self {
        Self { why: why.to_string(), ..self }
    }

    /// Makes it wait for approval.
    pub(crate) fn awaits_approval(mut self, reason: impl Display) -> Self {
        (self.step.needs_approval, self.step.approval_reason) = (true, reason.to_string());
        self.approves.clear();
        self
    }

    /// Makes it wait for approval because of a hazard of its statement. The two are one question.
    pub(crate) fn await_decision(&mut self, hazard: Hazard) {
        if !self.step.needs_approval || !self.approves.is_empty() {
            self.approves.push(hazard);
        }
        self.step.needs_approval = true;
    }

    /// The same, with the hazard as the reason for the approval.
    pub(crate) fn awaits_decision(mut self, hazard: Hazard) -> Self {
        self.step.approval_reason = hazard.to_string();
        self.await_decision(hazard);
        self
    }

    /// Says that it loses nothing: it needs no approval, and no time to think it over.
    pub(crate) fn restored_at_once(mut self) -> Self {
        (self.step.needs_approval, self.step.restores_at_once) = (false, true);
        self
    }

    /// Says that it only cleans up what an earlier step has hidden.
    pub(crate) fn housekeeping(mut self) -> Self {
        self.step.is_housekeeping = true;
        self
    }

    /// Says which lock it takes on a table, which becomes a target of the step.
    pub(crate) fn holds(mut self, table: impl Display, mode: Mode) -> Self {
        self.step.targets.push(table.to_string());
        self.impact.locks.extend(mode.on(table).locks);
        self
    }

    /// The same for each of several tables.
    pub(crate) fn holds_all(self, tables: impl IntoIterator<Item: Display>, mode: Mode) -> Self {
        tables.into_iter().fold(self, |draft, table| draft.holds(table, mode))
    }

    /// Adds the targets of a step whose statements it takes over.
    pub(crate) fn add_targets(&mut self, targets: &[String]) {
        self.step.targets = Vec::from_iter(BTreeSet::from_iter([&self.step.targets[..], targets].concat()));
    }

    /// The object that it makes.
    pub(crate) fn made(&self) -> Option<&Object> {
        if let Some(Effect::Makes(object)) = &self.effect { Some(object) } else { None }
    }

    /// Says how many rows it goes through, under no lock that clients wait for.
    pub(crate) fn goes_through(mut self, rows_estimate: Option<u64>) -> Self {
        self.impact.rows_estimate = rows_estimate;
        self.unmerged()
    }

    /// Keeps its auto-committing statements in a step of their own.
    pub(crate) fn unmerged(self) -> Self {
        Self { joins: false, ..self }
    }

    /// Sets [`Self::only_copies`].
    pub(crate) fn copying_if(self, only_copies: bool) -> Self {
        Self { only_copies, ..self }
    }

    /// See [`Step::only_adds_columns`].
    pub(crate) fn only_adding_if(mut self, only_adds_columns: bool) -> Self {
        self.step.only_adds_columns = only_adds_columns;
        self
    }

    /// Takes its revert away: a rollback passes it, and leaves its effect.
    pub(crate) fn staying(mut self) -> Self {
        (self.step.revert, self.step.stays_after_rollback) = (None, true);
        self.unmerged()
    }

    /// Says what it is for.
    pub(crate) fn role(self, role: Role) -> Self {
        Self { role: Some(role), ..self }
    }

    /// Says what it does after older releases have left.
    pub(crate) fn finishes(self, finish: Finish) -> Self {
        Self { finish: Some(finish), ..self }
    }

    /// Says that it gives a column its new type.
    pub(crate) fn swaps(self, swap: Swap) -> Self {
        Self { swap: Some(swap), ..self }
    }

    /// Gives it another revert.
    pub(crate) fn reverted_by(mut self, revert: impl Into<Option<Action>>) -> Self {
        self.step.revert = revert.into();
        self
    }

    pub(crate) fn require(&mut self, assertions: impl IntoIterator<Item = Assertion>) {
        self.step.preconditions.extend(assertions);
    }

    /// Appends a statement to each direction.
    pub(crate) fn append(&mut self, forward: String, revert: String) {
        self.extend(&[forward], &[revert]);
    }

    /// The same for several.
    pub(crate) fn extend(&mut self, forward: &[String], revert: &[String]) {
        for (action, more) in [(Some(&mut self.step.forward), forward), (self.step.revert.as_mut(), revert)] {
            if let Some(Action::Statements { statements, .. }) = action {
                statements.extend_from_slice(more);
            }
        }
    }

    /// Says that it reads every row.
    pub(crate) fn scans(mut self, rows_estimate: Option<u64>) -> Self {
        self.impact.scans = true;
        self.impact.rows_estimate = rows_estimate;
        self
    }

    /// Says what must hold before any node begins.
    pub(crate) fn with_precondition(mut self, assertion: Assertion) -> Self {
        self.step.preconditions.push(assertion);
        self
    }

    /// Says that it makes something for later steps only. What follows belongs to it, until clients are told to use it.
    pub(crate) fn scaffolding(mut self) -> Self {
        self.step.is_scaffolding = true;
        self
    }

    /// Says which table it makes.
    pub(crate) fn creates(self, table: &str) -> Self {
        Self { creates: Some(table.to_owned()), ..self }
    }

    /// Says what its reverse drops.
    pub(crate) fn adding(self, what: String) -> Self {
        Self { addition: Some(what), ..self }
    }

    /// The same the other way round, once clients have left the old form.
    pub(crate) fn reversed(mut self) -> Self {
        let step = &mut self.step;
        let forward = step.revert.take().unwrap_or(Action::Nothing);
        step.revert = Some(std::mem::replace(&mut step.forward, forward));
        step.name = match step.forward {
            Action::Nothing => format!("{} (rollback only)", step.name),
            _ => match &self.addition {
                Some(addition) => format!("drop {addition}"),
                None => format!("revert {}", step.name),
            },
        };
        step.preconditions.clear();
        step.needs_approval = false;
        self.impact.scans = false;
        let why = match (&step.forward, &step.revert) {
            (Action::Nothing, Some(Action::Assert { .. })) => "No-op; a rollback compares the columns here.",
            (Action::Nothing, _) => "No-op; a rollback backfills the column here.",
            _ => "The old objects are dropped one by one; a rollback restores them in reverse order.",
        };
        self.in_contract().why(why)
    }

    /// Says which table of the same change it drops.
    pub(crate) fn drops(self, table: &str) -> Self {
        Self { drops: Some(table.to_owned()), is_of_own: true, ..self }.can_follow_release()
    }

    /// For a step on an object that the same change has made: no client has to know.
    pub(crate) fn at_once(mut self) -> Self {
        (self.step.phase, self.step.requires) = (Phase::Expand, ClientRequirement::Nothing);
        Self { is_of_own: true, ..self }.why("This change created the object, so no client uses it yet.")
    }

    /// Says which object it makes.
    pub(crate) fn makes(self, kind: &'static str, name: &str, table: Option<&str>) -> Self {
        let object = Object { kind, name: name.to_owned(), table: table.map(str::to_owned) };
        Self { effect: Some(Effect::Makes(object)), ..self }
    }

    /// Sets [`Self::view_definition`].
    pub(crate) fn defining_view(self, definition: impl Into<Option<String>>) -> Self {
        Self { view_definition: definition.into(), ..self }
    }

    /// Says which object it drops.
    pub(crate) fn drops_object(self, kind: &'static str, name: &str, table: Option<&str>) -> Self {
        let object = Object { kind, name: name.to_owned(), table: table.map(str::to_owned) };
        Self { effect: Some(Effect::Drops(object)), ..self }
    }

    /// Says that the new release can do without it for a while. That counts only if it has to wait for the old release to leave.
    pub(crate) fn can_follow_release(mut self) -> Self {
        self.step.can_follow_release = true;
        self
    }

    /// Says that clients must know the change from this step on.
    pub(crate) fn requires_understanding(mut self) -> Self {
        self.step.requires = ClientRequirement::Understands;
        self
    }

    /// Moves it to the Contract phase, when older releases have left.
    pub(crate) fn in_contract(mut self) -> Self {
        self.step.phase = Phase::Contract;
        self.requires_understanding()
    }
}

impl FromIterator<Self> for Drafts {
    fn from_iter<T: IntoIterator<Item = Self>>(parts: T) -> Self {
        let mut all = Self::default();
        parts.into_iter().for_each(|part| all.append(part));
        all
    }
}

impl Drafts {
    pub(crate) fn has_backfill(&self) -> bool {
        self.steps.iter().any(|draft| matches!(draft.step.forward, Action::Backfill(_)))
    }

    /// Says what the statement would have cost as written.
    pub(crate) fn instead_of(self, as_written: impl Into<Option<Impact>>) -> Self {
        Self { as_written: as_written.into(), ..self }
    }

    /// If `can`, marks every step with [`Draft::can_follow_release`].
    pub(crate) fn can_follow_release_if(mut self, can: bool) -> Self {
        self.steps.iter_mut().for_each(|draft| draft.step.can_follow_release |= can);
        self
    }

    /// Adds a hazard.
    pub(crate) fn warn(&mut self, hazard: Hazard) {
        let is_prevented = matches!(
            hazard,
            Hazard::BreaksClients { .. } | Hazard::BreaksOmittingClients { .. } | Hazard::HoldsRowLocks
        );
        if is_prevented { &mut self.prevented } else { &mut self.hazards }.push(hazard);
    }

    /// As [`Self::warn`].
    pub(crate) fn with_hazard(self, hazard: Hazard) -> Self {
        self.with_hazards([hazard])
    }

    /// The same for any number of them.
    pub(crate) fn with_hazards(mut self, hazards: impl IntoIterator<Item = Hazard>) -> Self {
        hazards.into_iter().for_each(|hazard| self.warn(hazard));
        self
    }

    /// Adds the hazard of a constraint that can reject writes. `columns` are those of a [`NewKey`], and empty for any other constraint.
    pub(crate) fn with_new_rule(mut self, hazard: Hazard, table: impl Display, columns: Vec<String>) -> Self {
        if !columns.is_empty() {
            let preconditions = self.steps.iter().flat_map(|draft| &draft.step.preconditions);
            let checks = preconditions.filter(|check| !check.names_remedies).cloned().collect();
            self.new_keys.push(NewKey { hazard: hazard.clone(), table: table.to_string(), columns, checks });
        }
        self.with_hazard(hazard)
    }

    /// The table that the statement itself names. Rules list it before those that it leads to.
    pub(crate) fn subject(&self) -> Option<&String> {
        self.touches.first()
    }

    /// True for the statements by which a file of SQLite gives a table a new definition.
    pub(crate) fn is_rebuild(&self) -> bool {
        self.hazards.iter().any(|hazard| matches!(hazard, Hazard::TakenTogether { .. }))
    }

    /// Adds tables that it touches.
    pub(crate) fn touching(mut self, tables: impl IntoIterator<Item: Display>) -> Self {
        self.touches.extend(tables.into_iter().map(|table| table.to_string()));
        self
    }

    /// Adds the names of indexes and keys that it drops.
    pub(crate) fn freeing(mut self, names: impl IntoIterator<Item = String>) -> Self {
        self.frees.extend(names);
        self
    }

    /// True when a later statement may take the name of an index or key that this one drops.
    pub(crate) fn frees_name_for(&self, later: &Self) -> bool {
        let built = later.steps.iter().filter_map(|draft| draft.index.as_ref()).filter(|index| !index.is_drop);
        let is_dropped_with_column = |index: &IndexWork| self.columns.is_some() && self.mentions(&index.name);
        self.frees.iter().any(|name| later.mentions(name)) || built.into_iter().any(is_dropped_with_column)
    }

    /// Marks the steps that belong to scaffolding made before them.
    pub(crate) fn extend_scaffolding(&mut self) {
        let mut is_scaffolding = false;
        for step in self.steps.iter_mut().map(|draft| &mut draft.step) {
            is_scaffolding = step.phase < Phase::SwitchWrites && (is_scaffolding || step.is_scaffolding);
            step.is_scaffolding = is_scaffolding;
        }
    }

    /// Says which object all its steps are there to drop.
    pub(crate) fn drop_object(mut self, kind: &'static str, name: &str, table: Option<&str>) -> Self {
        self.steps = self.steps.into_iter().map(|draft| draft.drops_object(kind, name, table)).collect();
        self
    }

    /// Says which access its last step ends.
    pub(crate) fn ending_access(mut self, access: impl Into<Option<EndedAccess>>) -> Self {
        if let Some(last) = self.steps.last_mut() {
            last.ends_access = access.into();
        }
        self
    }

    /// Says which index all its steps are there to build or drop.
    pub(crate) fn of_index(mut self, index: Option<IndexWork>) -> Self {
        for draft in &mut self.steps {
            draft.index.clone_from(&index);
            draft.finish = index.as_ref().is_some_and(|work| work.is_drop).then_some(Finish::DropIndex);
        }
        self
    }

    /// Says which columns it changes, makes or drops, under all their names.
    pub(crate) fn of_columns(mut self, columns: &[&str]) -> Self {
        self.columns = Some(columns.iter().map(|&column| column.to_owned()).collect());
        self
    }

    /// True when neither mentions a column that the other changes: they can run side by side, even on one table.
    pub(crate) fn is_apart_from(&self, other: &Self) -> bool {
        let (Some(own), Some(others)) = (&self.columns, &other.columns) else { return false };
        !self.frees_name_for(other)
            && !own.iter().any(|column| other.mentions(column))
            && !others.iter().any(|column| self.mentions(column))
    }

    /// True when a statement has the word, in whatever case.
    ///
    /// It reads the SQL on purpose. A word too many only keeps two statements in their written order, but a list of columns that one
    /// rule left incomplete would let a step overtake the trigger, check or revert that it breaks.
    pub(crate) fn mentions(&self, word: &str) -> bool {
        // Lockstep's own blocks and queries of the server's catalog are full of words that are no columns.
        let says =
            |text: &String| name::first_word(text) != "do" && !guard::is_query(text) && name::has_word(text, word);
        let asserts = |assertion: &Assertion| !assertion.names_remedies && says(&assertion.violations_query);
        let acts = |action: &Action| match action {
            Action::Nothing => false,
            Action::Statements { statements, .. } => statements.iter().any(says),
            Action::Backfill(backfill) => says(&backfill.statement(None)) || backfill.key.iter().any(says),
            Action::Assert { assertions } => assertions.iter().any(asserts),
        };
        self.steps.iter().map(|draft| &draft.step).any(|step| {
            acts(&step.forward) || step.revert.as_ref().is_some_and(acts) || step.preconditions.iter().any(asserts)
        })
    }

    /// One statement's drafts after another's.
    pub(crate) fn append(&mut self, mut more: Self) {
        let is_first = self.steps.is_empty() && self.touches.is_empty();
        let begins = if self.is_apart_from(&more) { Begins::Beside } else { Begins::After };
        if let Some(first) = more.steps.first_mut().filter(|_| !is_first) {
            first.begins = Some(begins);
        }
        self.columns = match (self.columns.take(), more.columns.take()) {
            (None, columns) if is_first => columns,
            (Some(one), Some(other)) => Some([one, other].concat()),
            _ => None,
        };
        self.steps.extend(more.steps);
        self.frees.extend(more.frees);
        self.new_keys.extend(more.new_keys);
        self.outdates.extend(more.outdates);
        self.replaces_late.extend(more.replaces_late);
        self.changes_on_update.extend(more.changes_on_update);
        self.redefines.extend(more.redefines);
        self.follow_ups.extend(more.follow_ups);
        add_missing(&mut self.hazards, more.hazards);
        add_missing(&mut self.prevented, more.prevented);
        add_missing(&mut self.notices, more.notices);
        more.touches.into_iter().for_each(|table| add_missing(&mut self.touches, [table]));
        self.as_written = self.as_written.take().into_iter().chain(more.as_written).reduce(Impact::and);
    }
}

impl Impact {
    fn and(mut self, other: Self) -> Self {
        add_missing(&mut self.locks, other.locks);
        self.scans |= other.scans;
        self.rewrites |= other.rewrites;
        self.rows_estimate = self.rows_estimate.max(other.rows_estimate);
        self
    }
}

/// Appends the items that the list did not have before.
pub(crate) fn add_missing<T: PartialEq>(list: &mut Vec<T>, more: impl IntoIterator<Item = T>) {
    let missing: Vec<T> = more.into_iter().filter(|item| !list.contains(item)).collect();
    list.extend(missing);
}
