//! A step: the smallest unit that a cluster executes, settles or reverts as one.

use crate::ahead::Ahead;
use crate::late_rows::{Question, Writers};
use crate::message::Flaw;
use crate::substep::Substep;
use crate::tenant_schema::Part;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::fmt;

/// What kind of move a step is. The order of the variants is the order in which a change goes through them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// Adds the new form beside the old one. No client notices.
    Expand,
    /// Fills the new form from the old one, in batches.
    Backfill,
    /// Proves that the new form holds what it must.
    Validate,
    /// No DDL: clients are told to write both forms, and acknowledge.
    SwitchWrites,
    /// No DDL: clients are told to read the new form, and acknowledge.
    SwitchReads,
    /// Takes the old form away.
    Contract,
}

impl Phase {
    /// All phases, in order.
    pub const ALL: [Self; 6] =
        [Self::Expand, Self::Backfill, Self::Validate, Self::SwitchWrites, Self::SwitchReads, Self::Contract];

    /// The name as people read and write it, e.g. `switch_reads`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Expand => "expand",
            Self::Backfill => "backfill",
            Self::Validate => "validate",
            Self::SwitchWrites => "switch_writes",
            Self::SwitchReads => "switch_reads",
            Self::Contract => "contract",
        }
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.name())
    }
}

/// One step of a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// Unique within the change; what operators see.
    pub name: String,
    /// What kind of move it is.
    pub phase: Phase,
    /// What makes the version.
    pub forward: Action,
    /// What undoes `forward` exactly. `None`: it cannot be undone once settled, and [may block a rollback](Self::blocks_rollback).
    pub revert: Option<Action>,
    /// Must hold on every node before any node executes.
    #[serde(default)]
    pub preconditions: Vec<Assertion>,
    /// Tables that `forward` and `revert` lock; preflight looks for transactions that hold them.
    #[serde(default)]
    pub targets: Vec<String>,
    /// What a client must be able to do at the version that this step makes.
    #[serde(default)]
    pub requires: ClientRequirement,
    /// True: waits for an operator's approval before it prepares.
    #[serde(default)]
    pub needs_approval: bool,
    /// What the operator is to know before that, when it is more than that the old form goes. Empty: nothing more.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub approval_reason: String,
    /// True: what it makes serves only later steps of the change, such as a copy and the triggers that fill it. It is undone if the change
    /// ends before clients are told to use the result.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub is_scaffolding: bool,
    /// True: what it takes away, such as a default, comes back at once in a rollback. It waits for clients, and not for a time.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub restores_at_once: bool,
    /// True for a Contract step that has a revert, removes no name and destroys no data. It waits for clients, and not for the retention,
    /// whatever the other steps of its change do. Needs format 19.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub skips_retention: bool,
    /// True: a release that needs the change can start before this step, as it can before any Contract step. `NOT NULL` is an example.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub can_follow_release: bool,
    /// True: it only cleans up what an earlier step has hidden from applications. Such steps come last, in phase Contract, and wait for
    /// the change's retention, counted from the last other step.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub is_housekeeping: bool,
    /// True: once it has settled, the reverts of earlier steps no longer work, so that not even force rolls the change back.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub is_point_of_no_return: bool,
    /// True when its effect harms no release, such as a new enum label: a rollback passes it and leaves the effect. Without a revert,
    /// running it again changes nothing; that needs format 17. With one, it [stays with others](Self::stays_with_others).
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub stays_after_rollback: bool,
    /// True: it reads or writes a large table, as a backfill or an index build does. Few such steps run at once.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub is_heavy: bool,
    /// What it is expected to take; `None` where nobody tried it on rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prediction: Option<Prediction>,
    /// The name of a [job](crate::job) that must run on a node's database before the node executes this step. Needs format 13.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<String>,
    /// Set where each tenant has a schema. Needs format 14.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part: Option<Part>,
    /// Empty unless it is a [merged step](crate::substep). Needs PostgreSQL and format 17.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub substeps: Vec<Substep>,
    /// True: its statements are a migration file's own. They run in one session, which they may set, and the file may commit.
    /// Needs format 18.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub is_as_written: bool,
    /// Set if some nodes have its effect already. Needs format 18.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ahead: Option<Box<Ahead>>,
    /// True: the deployment of a release that needs the change approves the step. Needs format 19.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub follows_deployment: bool,
    /// Set if it migrates [late rows](crate::late_rows) that either release may have written. Needs format 19.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub question: Option<Box<Question>>,
    /// True for the housekeeping that drops the journals of the change's data statements. Its retention also counts from its approval.
    /// Needs format 19.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub drops_journals: bool,
    /// Set if it tells late rows apart by the database user that wrote them. Needs format 19.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub writers: Option<Box<Writers>>,
    /// True: it only adds columns to the catalog, and no other write to their table has another result because of them. It can
    /// [pass a backfill](Self::lets_through). Needs format 19.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub only_adds_columns: bool,
    /// Set if it only records migrations, in a table whose name does not show that it is a migration tool's. Needs format 19.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history: Option<HistoryKind>,
}

/// What the history table of a migration tool holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HistoryKind {
    /// A row for each applied migration.
    List,
    /// Only the newest migration of each branch.
    Heads,
}

/// What a step takes of one node's database, projected from what it took on a sample of that node's rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Prediction {
    /// The node's name.
    pub node: String,
    /// Rows written or read.
    pub rows: u64,
    /// Bytes written to the server's log.
    pub log_bytes: u64,
    /// Bytes by which the database's files grow.
    pub disk_bytes: u64,
}

impl Step {
    /// A step without preconditions or targets. A Contract step waits for approval, and for clients that understand the change.
    #[must_use]
    pub fn new(name: impl Into<String>, phase: Phase, forward: Action, revert: Option<Action>) -> Self {
        let is_contract = phase == Phase::Contract;
        Self {
            name: name.into(),
            phase,
            forward,
            revert,
            preconditions: Vec::new(),
            targets: Vec::new(),
            requires: if is_contract { ClientRequirement::Understands } else { ClientRequirement::Nothing },
            needs_approval: is_contract,
            approval_reason: String::new(),
            is_scaffolding: false,
            restores_at_once: false,
            skips_retention: false,
            is_point_of_no_return: false,
            stays_after_rollback: false,
            part: None,
            substeps: Vec::new(),
            is_as_written: false,
            ahead: None,
            follows_deployment: false,
            question: None,
            drops_journals: false,
            writers: None,
            only_adds_columns: false,
            history: None,
            job: None,
            can_follow_release: false,
            is_housekeeping: false,
            is_heavy: false,
            prediction: None,
        }
    }

    /// True when the change cannot be rolled back once this step has settled.
    #[must_use]
    pub fn blocks_rollback(&self) -> bool {
        self.revert.is_none() && !self.stays_after_rollback
    }

    /// True for one of several steps that have a harmless effect together, such as a copy of a column with more precision. A rollback
    /// leaves them once all such steps of the change have settled, and reverts them before that. Needs format 19.
    #[must_use]
    pub fn stays_with_others(&self) -> bool {
        self.stays_after_rollback && self.revert.is_some()
    }

    /// Lower-case hex SHA-256 of the step's serialised content.
    ///
    /// # Panics
    ///
    /// Never: a step holds only text, numbers and lists, which always serialise.
    #[must_use]
    pub fn content_hash(&self) -> String {
        let bytes = serde_json::to_vec(self).expect("a step always serialises");
        crate::version::hex(&Sha256::digest(bytes))
    }
}

/// What a step does to one database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Action {
    /// Nothing: the version itself is the effect (a switch, or a revert of something that left no trace).
    Nothing,
    /// SQL statements, in order.
    Statements {
        /// Each exactly one statement.
        statements: Vec<String>,
        /// True: all statements, the ledger row and the fence check are one transaction. False: for statements that refuse
        /// to run in one (concurrent index builds): claim, run, introspect, confirm.
        transactional: bool,
    },
    /// An update of many rows, in keyset batches.
    Backfill(Backfill),
    /// Reads only: fails unless all assertions hold.
    Assert { assertions: Vec<Assertion> },
}

/// An UPDATE or DELETE of many rows in keyset batches; the cursor is saved in each batch's own transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backfill {
    /// The table, as an SQL identifier in the engine's syntax.
    pub table: String,
    /// Columns of a primary or unique not-null key, in key order.
    pub key: Vec<String>,
    /// What is done to each of the rows.
    pub write: RowWrite,
    /// Which rows still need it, as an SQL condition. `None`: all.
    pub only_where: Option<String>,
    /// Rows in a batch, at most.
    pub batch_rows_max: u32,
    /// Set if a batch needs several statements, as one with a journal does. `write` and `only_where` then only describe it.
    /// Needs format 19.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub script: Option<BatchScript>,
}

/// The statements of each batch. The last one writes as many rows as the batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchScript {
    /// Each in parts, between which the condition on the batch's keys belongs. That condition has the bare names of the key's columns.
    pub statements: Vec<Vec<String>>,
    /// True: the backfill's table lists work, and the statements delete what they have done. A row whose work the server rejects
    /// stays, and is tried again while each round leaves fewer. Without that table, there is nothing to do.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub is_work_list: bool,
}

/// What a backfill does to a row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RowWrite {
    /// UPDATE: what follows SET, e.g. `email_lower = lower(email)`.
    Set(String),
    /// As `Set`, of a column that only says in another form what the row says already. Triggers of the application need not fire.
    Copy(String),
    Delete,
    /// INSERT into another table, of what the row holds: what stands before FROM, and what behind the condition.
    Insert {
        /// E.g. `INSERT INTO copy (id) SELECT id`.
        select: String,
        /// E.g. `ON CONFLICT DO NOTHING`.
        end: String,
    },
}

/// Something that must be true of the data: a query that returns no row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assertion {
    /// What must be true, as an operator reads it, e.g. `every user has an e-mail address`.
    pub name: String,
    /// Returns the offending rows.
    pub violations_query: String,
    /// True: the query reads only the server's catalog, and each row is two texts, a problem and its remedy. Such rows are
    /// reported; all others stay in the database, and the query is reported instead.
    #[serde(default)]
    pub names_remedies: bool,
}

/// What a client must be able to do at the version that a step makes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClientRequirement {
    /// Every client that ran at the version before can run at this one.
    #[default]
    Nothing,
    /// For a switch while the database keeps the old and the new form equal. The step waits until every running release knows the
    /// change, but breaks none: a new release may start before it, and an old one may return after it.
    Upgraded,
    /// Only clients that understand the change can run at this version (they use its new form when told to).
    Understands,
}

impl Step {
    /// True when executing or reverting it may change the schema.
    #[must_use]
    pub fn changes_schema(&self) -> bool {
        self.forward.changes_schema() || self.revert.as_ref().is_some_and(Action::changes_schema)
    }

    /// All of its texts that may name a table.
    pub fn sql_mut(&mut self) -> Vec<&mut String> {
        let actions = [&mut self.forward].into_iter().chain(&mut self.revert).flat_map(Action::sql_mut);
        actions
            .chain(self.preconditions.iter_mut().flat_map(Assertion::sql_mut))
            .chain(&mut self.targets)
            .collect()
    }

    /// What is wrong with it; `None` if nothing is.
    #[must_use]
    pub fn problem(&self) -> Option<Flaw> {
        if self.name.trim().is_empty() {
            return Some(Flaw::NoName);
        }
        let is_switch = matches!(self.phase, Phase::SwitchWrites | Phase::SwitchReads);
        let actions = [Some(&self.forward), self.revert.as_ref()];
        if is_switch && actions.iter().flatten().any(|action| **action != Action::Nothing) {
            return Some(Flaw::SwitchWithStatements { phase: self.phase });
        }
        let is_empty = actions.iter().all(|action| *action == Some(&Action::Nothing));
        if self.job.as_ref().is_some_and(|job| !crate::job::is_name(job) || !is_empty) {
            return Some(Flaw::Job);
        }
        if self.is_as_written
            && (self.revert.is_some() || !self.forward.changes_schema() || !self.substeps.is_empty())
        {
            return Some(Flaw::AsWritten);
        }
        let others =
            self.ahead.iter().map(|ahead| &ahead.action).chain(self.question.iter().map(|one| &one.if_kept));
        actions.into_iter().flatten().chain(others).find_map(Action::problem)
    }

    /// True when only a cluster with journals can run it.
    pub(crate) fn needs_journals(&self) -> bool {
        let has_script = |action: &Action| matches!(action, Action::Backfill(Backfill { script: Some(_), .. }));
        self.follows_deployment
            || self.drops_journals
            || self.question.is_some()
            || self.writers.is_some()
            || [&self.forward].into_iter().chain(&self.revert).any(has_script)
    }
}

impl Assertion {
    /// Its name may hold a remedy.
    fn sql_mut(&mut self) -> [&mut String; 2] {
        [&mut self.name, &mut self.violations_query]
    }
}

impl Action {
    /// All of its texts that may name a table.
    pub fn sql_mut(&mut self) -> Vec<&mut String> {
        match self {
            Self::Nothing => Vec::new(),
            Self::Statements { statements, .. } => statements.iter_mut().collect(),
            Self::Assert { assertions } => assertions.iter_mut().flat_map(Assertion::sql_mut).collect(),
            Self::Backfill(Backfill { table, write, only_where, script, .. }) => {
                let written = match write {
                    RowWrite::Set(set) | RowWrite::Copy(set) => vec![set],
                    RowWrite::Insert { select, end } => vec![select, end],
                    RowWrite::Delete => Vec::new(),
                };
                let parts = script.iter_mut().flat_map(|script| &mut script.statements).flatten();
                written.into_iter().chain([table]).chain(only_where).chain(parts).collect()
            }
        }
    }

    fn problem(&self) -> Option<Flaw> {
        match self {
            Self::Nothing => None,
            Self::Statements { statements, .. } => statements
                .iter()
                .position(|statement| statement.trim().is_empty())
                .map(|index| Flaw::EmptyStatement { number: index + 1 })
                .or_else(|| statements.is_empty().then_some(Flaw::NoStatements)),
            Self::Backfill(backfill) => backfill.problem(),
            Self::Assert { assertions } => assertions.is_empty().then_some(Flaw::NoAssertions),
        }
    }

    /// True when it may leave another schema than it found.
    #[must_use]
    pub fn changes_schema(&self) -> bool {
        matches!(self, Self::Statements { .. })
    }
}

impl Backfill {
    /// The SQL that does it at once, for the rows of `within` or for all.
    #[must_use]
    pub fn statement(&self, within: Option<&str>) -> String {
        let table = &self.table;
        let (write, end) = match &self.write {
            RowWrite::Set(set) | RowWrite::Copy(set) => (format!("UPDATE {table} SET {set}"), ""),
            RowWrite::Delete => (format!("DELETE FROM {table}"), ""),
            RowWrite::Insert { select, end } => (format!("{select} FROM {table}"), end.as_str()),
        };
        let written = match (within, self.only_where.as_deref()) {
            (None, None) => write,
            (Some(one), None) | (None, Some(one)) => format!("{write} WHERE {one}"),
            (Some(within), Some(only)) => format!("{write} WHERE {within} AND ({only})"),
        };
        format!("{written} {end}").trim_end().to_owned()
    }

    /// The statements of a batch.
    #[must_use]
    pub fn statements(&self, within: &str) -> Vec<String> {
        match &self.script {
            Some(script) => script.statements.iter().map(|parts| parts.join(within)).collect(),
            None => vec![self.statement(Some(within))],
        }
    }

    /// See [`BatchScript::is_work_list`].
    #[must_use]
    pub fn is_work_list(&self) -> bool {
        self.script.as_ref().is_some_and(|script| script.is_work_list)
    }

    fn problem(&self) -> Option<Flaw> {
        if self.script.as_ref().is_some_and(|script| script.statements.is_empty()) {
            return Some(Flaw::NoStatements);
        }
        if self.key.is_empty() {
            return Some(Flaw::NoKey);
        }
        if self.batch_rows_max == 0 {
            return Some(Flaw::EmptyBatch);
        }
        let sets_nothing =
            matches!(&self.write, RowWrite::Set(set) | RowWrite::Copy(set) if set.trim().is_empty());
        (self.table.trim().is_empty() || sets_nothing).then_some(Flaw::EmptyBackfill)
    }
}
