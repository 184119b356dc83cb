//! What a rule makes of one statement: steps, what each costs, and what the statement would have done as it stands.

use lockstep_core::step::{Action, Assertion, ClientRequirement, Phase, Step};
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt;

/// A lock on a table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Lock {
    /// The table, as the catalog names it.
    pub table: String,
    /// As the engine names it, e.g. `ACCESS EXCLUSIVE`.
    pub mode: &'static str,
    /// What waits while it is held: `reads and writes`, `writes`, `other schema changes`.
    pub blocks: &'static str,
}

/// What stands for every table, where nobody knows which ones a statement touches.
pub(crate) const EVERYTHING: &str = "*";

/// Rows in a batch at most: the executor starts smaller and goes by the time that a batch takes.
pub(crate) const BATCH_ROWS_MAX: u32 = 10_000;

/// A step that only tells clients something.
pub(crate) fn switch(phase: Phase, name: &str) -> Draft {
    Draft::new(name, phase, Action::Nothing, Some(Action::Nothing))
        .requires_understanding()
        .why("Clients are told, and acknowledge; the next step waits until none is left that does not know.")
}

/// The steps that take a column away: those that would make it, the other way round. The last one drops it, and asks an operator.
pub(crate) fn retire(introducing: Vec<Draft>, shown: &str) -> Vec<Draft> {
    let mut steps: Vec<Draft> = introducing.into_iter().rev().map(Draft::reversed).collect();
    if let Some(last) = steps.last_mut() {
        last.step.name = format!("drop {shown}");
        last.step.needs_approval = true;
    }
    steps
}

/// What follows where the second form stands between others.
pub(crate) const INSERT_FAILS: &str = ", and an INSERT without a list of columns fails";

/// The hazard of a column that is there in two forms for a while, each under a name of its own; `and` says what follows.
pub(crate) fn two_forms(column: &str, and: &str) -> String {
    format!("for a while `SELECT *` shows {column} in two forms{and}: name the columns")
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

/// A step that a rule wants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draft {
    /// What runs.
    pub step: Step,
    /// What it costs others.
    pub impact: Impact,
    /// Why this step, in one sentence.
    pub why: String,
    /// True: its statements are quick, run one by one, and may share a step with others that do.
    pub joins: bool,
    /// True: what it takes away is what the same change made, so that nobody need be asked.
    pub is_of_own: bool,
    /// The table that it makes.
    pub creates: Option<String>,
    /// The table that it drops, where the same change made it.
    pub drops: Option<String>,
    /// What it does to an object that holds no rows.
    pub effect: Option<Effect>,
    /// Lines of other statements that it is for, too.
    pub lines: BTreeSet<usize>,
    /// Of the first step of a part of a statement: how the part stands to those before it.
    pub begins: Option<Begins>,
}

/// How a part of a statement stands to those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Begins {
    /// Behind all of them.
    After,
    /// Beside them: it has nothing to do with their columns.
    Beside,
}

/// An object that holds no rows: a view, a function, a trigger, a policy or a constraint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    /// As SQL calls it.
    pub kind: &'static str,
    /// Its name.
    pub name: String,
    /// The table that it belongs to.
    pub table: Option<String>,
}

impl fmt::Display for Object {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.kind, self.name)?;
        self.table.as_ref().map_or(Ok(()), |table| write!(formatter, " of {table}"))
    }
}

/// What a step does to an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It is not there afterwards, or clients are told to do without.
    Drops(Object),
    /// It is there afterwards.
    Makes(Object),
}

/// What a rule makes of one statement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Drafts {
    /// In order.
    pub steps: Vec<Draft>,
    /// What the statement would have cost as it stands; `None` when it is run just so.
    pub as_written: Option<Impact>,
    /// What a person should know, e.g. that prepared statements see another type.
    pub hazards: Vec<String>,
    /// Tables that it touches, as the catalog names them, or `*` for all: decides what may be done out of the file's order.
    pub touches: Vec<String>,
    /// The columns of these tables that it changes, makes or drops, under all their names. `None`: any.
    pub columns: Option<Vec<String>>,
    /// True: tables or columns are there afterwards that were not.
    pub makes_names: bool,
}

impl Draft {
    /// A step whose statements run in one transaction.
    #[must_use]
    pub fn statements(name: &str, phase: Phase, forward: Vec<String>, revert: Option<Vec<String>>) -> Self {
        let statements = |statements| Action::Statements { statements, transactional: true };
        Self::new(name, phase, statements(forward), revert.map(statements))
    }

    /// A step of one statement that refuses to run in a transaction.
    #[must_use]
    pub fn alone(name: &str, phase: Phase, forward: String, revert: Option<String>) -> Self {
        let alone = |statement| Action::Statements { statements: vec![statement], transactional: false };
        Self::new(name, phase, alone(forward), revert.map(alone))
    }

    /// A step of any kind.
    #[must_use]
    pub fn new(name: &str, phase: Phase, forward: Action, revert: Option<Action>) -> Self {
        let is_contract = phase == Phase::Contract;
        let requires = if is_contract { ClientRequirement::Understands } else { ClientRequirement::Nothing };
        let step = Step {
            name: name.to_owned(),
            phase,
            forward,
            revert,
            preconditions: Vec::new(),
            targets: Vec::new(),
            requires,
            needs_approval: is_contract,
            approval_reason: String::new(),
            is_scaffolding: false,
            restores_at_once: false,
            is_heavy: false,
            prediction: None,
        };
        Self {
            step,
            impact: Impact::default(),
            why: String::new(),
            joins: false,
            is_of_own: false,
            creates: None,
            drops: None,
            effect: None,
            lines: BTreeSet::new(),
            begins: None,
        }
    }

    /// Says why.
    #[must_use]
    pub fn why(mut self, why: &str) -> Self {
        why.clone_into(&mut self.why);
        self
    }

    /// Says that it loses nothing: it needs no approval, and no time to think it over.
    #[must_use]
    pub fn restored_at_once(mut self) -> Self {
        (self.step.needs_approval, self.step.restores_at_once) = (false, true);
        self
    }

    /// Says which lock it takes, and on what; the table becomes a target of the step.
    #[must_use]
    pub fn locks(mut self, table: &str, mode: &'static str, blocks: &'static str) -> Self {
        self.step.targets.push(table.to_owned());
        self.impact.locks.push(Lock { table: table.to_owned(), mode, blocks });
        self
    }

    /// Says that it reads every row.
    #[must_use]
    pub fn scans(mut self, rows_estimate: Option<u64>) -> Self {
        self.impact.scans = true;
        self.impact.rows_estimate = rows_estimate;
        self
    }

    /// Says what must hold of the data before any node begins.
    #[must_use]
    pub fn only_if(self, name: &str, violations_query: String) -> Self {
        self.with_precondition(Assertion { name: name.to_owned(), violations_query, names_remedies: false })
    }

    /// Says what must hold of the catalog before any node begins. Each row of the query is a problem and its remedy.
    #[must_use]
    pub fn only_if_catalog(self, name: &str, remedies_query: String) -> Self {
        self.with_precondition(Assertion {
            name: name.to_owned(),
            violations_query: remedies_query,
            names_remedies: true,
        })
    }

    /// As [`Self::only_if`].
    #[must_use]
    pub fn with_precondition(mut self, assertion: Assertion) -> Self {
        self.step.preconditions.push(assertion);
        self
    }

    /// Says that it takes away only what the same change made.
    #[must_use]
    pub fn of_own(mut self) -> Self {
        self.is_of_own = true;
        self
    }

    /// Says that it makes something for later steps only. What follows belongs to it, until clients are told to use it.
    #[must_use]
    pub fn as_scaffolding(mut self) -> Self {
        self.step.is_scaffolding = true;
        self
    }

    /// Says which table it makes.
    #[must_use]
    pub fn creates(mut self, table: &str) -> Self {
        self.creates = Some(table.to_owned());
        self
    }

    /// The same the other way round, once clients have left the old form.
    pub(crate) fn reversed(mut self) -> Self {
        let step = &mut self.step;
        let forward = step.revert.take().unwrap_or(Action::Nothing);
        step.revert = Some(std::mem::replace(&mut step.forward, forward));
        step.name = format!("undo: {}", step.name);
        step.phase = Phase::Contract;
        step.preconditions.clear();
        step.requires = ClientRequirement::Understands;
        step.needs_approval = false;
        self.impact.scans = false;
        match (&step.forward, &step.revert) {
            (Action::Nothing, Some(Action::Assert { .. })) => {
                self.why("Nothing is done; a rollback compares here.")
            }
            (Action::Nothing, _) => self.why("Nothing is done; a rollback fills the column here."),
            _ => self.why(
                "The old form goes piece by piece, in the reverse order of how a rollback would bring it back.",
            ),
        }
    }

    /// Says which table of the same change it drops.
    #[must_use]
    pub fn drops(mut self, table: &str) -> Self {
        self.drops = Some(table.to_owned());
        self.of_own()
    }

    /// Says which object it makes.
    #[must_use]
    pub fn makes(mut self, kind: &'static str, name: &str, table: Option<&str>) -> Self {
        let object = Object { kind, name: name.to_owned(), table: table.map(str::to_owned) };
        self.effect = Some(Effect::Makes(object));
        self
    }

    /// Says which object it drops.
    #[must_use]
    pub fn drops_object(mut self, kind: &'static str, name: &str, table: Option<&str>) -> Self {
        let object = Object { kind, name: name.to_owned(), table: table.map(str::to_owned) };
        self.effect = Some(Effect::Drops(object));
        self
    }

    /// Says that clients must know the change from this step on.
    #[must_use]
    pub fn requires_understanding(mut self) -> Self {
        self.step.requires = ClientRequirement::Understands;
        self
    }
}

impl Drafts {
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

    /// Says which columns it changes, makes or drops, under all their names.
    #[must_use]
    pub(crate) fn of_columns(mut self, columns: &[&str]) -> Self {
        self.columns = Some(columns.iter().map(|&column| column.to_owned()).collect());
        self
    }

    /// True when neither says a column that the other changes: both can be done at the same time, though of one table.
    pub(crate) fn is_apart_from(&self, other: &Self) -> bool {
        let (Some(own), Some(others)) = (&self.columns, &other.columns) else { return false };
        !own.iter().any(|column| other.says(column)) && !others.iter().any(|column| self.says(column))
    }

    /// True when a statement has the word, in whatever case.
    fn says(&self, word: &str) -> bool {
        let is_part = |byte: Option<&u8>| {
            byte.is_some_and(|byte| byte.is_ascii_alphanumeric() || *byte == b'_' || !byte.is_ascii())
        };
        let says = |text: &str| {
            let text = text.as_bytes();
            text.windows(word.len().max(1)).enumerate().any(|(at, found)| {
                found.eq_ignore_ascii_case(word.as_bytes())
                    && !is_part(at.checked_sub(1).and_then(|before| text.get(before)))
                    && !is_part(text.get(at + word.len()))
            })
        };
        let asserts = |assertion: &Assertion| says(&assertion.violations_query);
        let acts = |action: &Action| match action {
            Action::Nothing => false,
            Action::Statements { statements, .. } => statements.iter().any(|statement| says(statement)),
            Action::Backfill(backfill) => {
                says(&backfill.statement(None)) || backfill.key.iter().any(|key| key == word)
            }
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
        let is_new = |hazard: &String| !self.hazards.contains(hazard);
        let hazards: Vec<String> = more.hazards.into_iter().filter(is_new).collect();
        self.hazards.extend(hazards);
        for table in more.touches {
            if !self.touches.contains(&table) {
                self.touches.push(table);
            }
        }
        self.as_written = match (self.as_written.take(), more.as_written) {
            (Some(one), Some(other)) => Some(one.and(other)),
            (one, other) => one.or(other),
        };
    }
}

impl Impact {
    fn and(mut self, other: Self) -> Self {
        let locks: Vec<Lock> = other.locks.into_iter().filter(|lock| !self.locks.contains(lock)).collect();
        self.locks.extend(locks);
        self.scans |= other.scans;
        self.rewrites |= other.rewrites;
        self.rows_estimate = self.rows_estimate.max(other.rows_estimate);
        self
    }
}
