//! From a file of SQL to a change: each statement by its engine's rules, then the steps in an order that keeps their meaning.

mod access;
mod announced;
mod approvals;
mod arrange;
mod bystanders;
mod candidate;
mod compatible;
mod data_hazards;
mod drafting;
mod either_check;
mod ended_access;
mod exchanged_keys;
mod explain;
mod fleet;
mod graph;
mod insert_runs;
mod interim_defaults;
mod moment;
mod narrowed_view;
mod new_keys;
mod operation;
mod outer_names;
mod overlap;
mod own_objects;
mod parent_keys;
mod precision;
mod recreate_table;
mod replace_index;
mod replace_object;
mod replica_identity;
mod retention;
mod schedule;
mod shared_code;
mod shared_columns;
mod subscribers;

pub use crate::draft::Redefinition;
pub use crate::target::Target;
pub use crate::wording::Finding;
pub(crate) use arrange::{settle_housekeeping, settle_names};
pub(crate) use data_hazards::only_sets_defaults;
pub use subscribers::SubscriberSql;

use crate::bookkeeping;
use crate::catalog::Catalog;
use crate::draft::{EVERYTHING, Impact};
use crate::name::has_word;
use crate::rules;
use crate::script::{self, Directive, LeftOut, Line, Script};
use crate::source::SourceChange;
use crate::tenant_schemas::{Resolver, SessionScript};
use crate::wording::{GapCause, Hazard, Notice};
use candidate::Candidate;
use drafting::Refusals;
use lockstep_core::Engine;
use lockstep_core::Step;
use lockstep_core::change::{STEPS_MAX, Spec};
use lockstep_core::message::Flaw;
use lockstep_core::tenant_schema::Part;
use lockstep_core::usage::HazardKind;
use serde::Serialize;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A change, planned and explained.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Plan {
    /// What would be submitted.
    pub change: Spec,
    /// One for each step of the change, in order; none when the steps were written by hand.
    pub notes: Vec<Note>,
    /// One for each statement of the file, in order; none when the steps were written by hand.
    pub statements: Vec<Explained>,
    /// Why the old and the new release cannot run side by side. Empty: they can, or the steps were written by hand.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<Gap>,
    /// What the file says and is not run, in order.
    pub left_out: Vec<LeftOut>,
    /// What a person should know of the file as a whole.
    pub remarks: Vec<String>,
    /// Those of the remarks that name code of a migration that is skipped.
    #[serde(skip)]
    pub skips: Vec<String>,
    /// The SQL for logical subscribers that are no nodes, if they need any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subscriber_sql: Option<SubscriberSql>,
}

impl Plan {
    /// With nothing to say of its steps.
    #[must_use]
    pub fn of(change: Spec) -> Self {
        let (notes, statements, gaps, left_out, remarks, skips) = Default::default();
        Self { change, notes, statements, gaps, left_out, remarks, skips, subscriber_sql: None }
    }

    /// Fails if no cluster takes its change. `file` is what the error names, unless one file of an upgrade is to blame.
    pub(crate) fn checked(self, file: &str) -> Result<Self, Error> {
        let Some(problem) = self.change.problem() else { return Ok(self) };
        let steps = self.change.steps.iter().zip(&self.notes);
        let steps = steps.filter_map(|(step, note)| Some((step, note.files.first()?.clone())));
        match (&problem, largest_file(steps, |_| 1)) {
            (Flaw::StepCount { steps }, Some((file, own))) => Err(Error::invalid(
                &file,
                format!(
                    "the upgrade needs {steps} steps, {own} of them for this file, and the limit is {STEPS_MAX}"
                ),
            )),
            _ => Err(Error::invalid(file, problem)),
        }
    }

    /// Statements that end with the same schema as the steps.
    #[must_use]
    pub fn plain_statements(&self) -> Vec<String> {
        let are_of_one_block = |one: &Explained, next: &Explained| {
            one.code.as_ref().zip(next.code.as_ref()).is_some_and(|(one, next)| Arc::ptr_eq(one, next))
        };
        let written = self.statements.chunk_by(are_of_one_block).map(|statements| &statements[0]);
        let mut session = SessionScript::default();
        // As written, it would fail on the label that a rollback has left.
        let finds_its_label = |one: &Explained| {
            one.code.is_none() && one.notices.iter().any(|notice| matches!(notice, Notice::HasValue { .. }))
        };
        for one in written.filter(|one| !one.is_job && !finds_its_label(one)) {
            session.statements.extend(one.preamble.clone());
            session.push(one.code.as_deref().unwrap_or(&one.sql), one.part.as_ref());
            session.statements.extend_from_slice(&one.follow_ups);
        }
        session.statements
    }
}

/// Of steps with their files, the planned file whose steps have the largest sum of `size`, with that sum.
pub fn largest_file<'a>(
    steps: impl Iterator<Item = (&'a Step, String)>,
    size: impl Fn(&Step) -> usize,
) -> Option<(String, usize)> {
    let mut sums = BTreeMap::new();
    for (step, file) in steps.filter(|(step, _)| !step.is_as_written && !bookkeeping::only_records(step)) {
        *sums.entry(file).or_default() += size(step);
    }
    sums.into_iter().max_by_key(|(_, sum)| *sum)
}

/// One reason why the new release needs a step that can only run after the old release has left.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Gap {
    /// Of the statement that has to wait.
    pub line: Line,
    /// In an upgrade, the file of that line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Stays the same in later releases.
    pub code: String,
    pub reason: String,
    /// The edit, or the split into two releases, that closes the gap.
    pub remedy: String,
}

impl Gap {
    pub(crate) fn new(line: Line, cause: &GapCause) -> Self {
        let [reason, remedy] = cause.sentences();
        Self { file: line.file.as_deref().map(str::to_owned), line, code: cause.code(), reason, remedy }
    }
}

/// Why a step is there, and what it costs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Note {
    /// Lines of the statements that it is for.
    pub lines: Vec<Line>,
    /// In an upgrade, the file of each of these lines.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// In a sentence.
    pub why: String,
    /// What it costs others.
    pub impact: Impact,
    /// True when it runs a statement as written, so that `impact` is not known.
    #[serde(skip)]
    pub is_opaque: bool,
    /// The hazards because of which it needs approval. Empty if it needs none, or has a reason of its own.
    #[serde(skip)]
    pub approves: Vec<Hazard>,
}

impl Note {
    /// Of a step that serves no statement.
    #[must_use]
    pub fn without_lines(why: &str) -> Self {
        let (lines, files, impact, approves) = Default::default();
        Self { lines, files, why: why.to_owned(), impact, is_opaque: false, approves }
    }
}

/// What would have happened to a statement, had it been run as written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Explained {
    /// Of its first word.
    pub line: Line,
    /// In an upgrade, the file of that line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// As written.
    pub sql: String,
    /// What it would have cost; `None` when it runs unchanged.
    pub as_written: Option<Impact>,
    /// What it would have broken, and the plan does not.
    pub prevented: Vec<Hazard>,
    /// What can still go wrong.
    pub hazards: Vec<Hazard>,
    /// The codes that `-- lockstep: allow` accepts above it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub allowed: Vec<String>,
    /// The rows of its [table](Self::table) before the change, if the catalog knows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rows_estimate: Option<u64>,
    /// Why it is skipped, or a part of it.
    #[serde(skip)]
    pub notices: Vec<Notice>,
    /// The three lists above, with their codes.
    pub messages: Vec<Message>,
    /// A statement that gives a session the state in which its step runs it.
    #[serde(skip)]
    pub preamble: Option<String>,
    /// Statements that do what its steps do beyond it: the names that the directive `as` asks for, and the owner of a new table.
    #[serde(skip)]
    pub follow_ups: Vec<String>,
    /// The `DO` block or call that has executed it on a copy of the schema. Its statements share the text.
    #[serde(skip)]
    pub code: Option<Arc<str>>,
    /// True: it is the comment that declares a job, and no SQL.
    #[serde(skip)]
    pub is_job: bool,
    /// The tables that it touches, as the catalog names them.
    #[serde(skip)]
    pub tables: Vec<String>,
    /// The definitions that one release gets from the other, as a hazard, a directive or an approval says.
    #[serde(skip)]
    pub redefines: Vec<Redefinition>,
    /// Those right above it.
    #[serde(skip)]
    pub directives: Vec<Directive>,
    /// Set where each tenant has a schema.
    #[serde(skip)]
    pub part: Option<Part>,
}

impl Explained {
    /// The table that the statement itself names.
    #[must_use]
    pub fn table(&self) -> Option<&String> {
        self.tables.iter().find(|table| *table != EVERYTHING)
    }
}

/// A hazard or a notice, for programs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Message {
    pub kind: MessageKind,
    /// Stays the same in later releases.
    pub code: String,
    /// Set for a hazard that remains.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hazard_kind: Option<HazardKind>,
    /// For people; may be reworded.
    pub text: String,
}

/// What a [`Message`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageKind {
    /// A risk that remains.
    Hazard,
    /// A risk of the statement as written, which the plan avoids.
    Prevented,
    /// Information that needs no decision.
    Note,
}

/// The file cannot be planned. Nothing was submitted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The text is no list of statements or no plan file, or its steps make no change that a cluster takes.
    #[error("{file}: {problem}")]
    Invalid {
        /// The file's name.
        file: String,
        /// What is wrong, and where.
        problem: String,
    },
    /// A statement that cannot be made safe as written.
    #[error("{file}: line {line}: {refusal}")]
    Refused {
        /// The file's name.
        file: String,
        /// Of the statement's first word.
        line: usize,
        /// Why, and what would make it safe.
        refusal: Box<Refusal>,
        /// The refusals of later statements.
        others: Vec<Self>,
    },
}

impl Error {
    pub(crate) fn invalid(file: &str, problem: impl ToString) -> Self {
        Self::Invalid { file: file.to_owned(), problem: problem.to_string() }
    }

    pub(crate) fn refused(target: Target, file: &str, refusals: impl Into<Refusals>) -> Self {
        let Refusals { first, others } = refusals.into();
        let (line, refused) = *first;
        let [reason, remedy] = refused.sentences();
        // The command line adds a hint to a refusal with a finding, so far for PostgreSQL only.
        let finding = refused.finding().filter(|_| target.engine == Engine::Postgres);
        Self::Refused {
            file: line.file.as_deref().unwrap_or(file).to_owned(),
            line: line.number,
            refusal: Box::new(Refusal { code: refused.code(), reason, remedy, finding }),
            others: others.into_iter().map(|other| Self::refused(target, file, other)).collect(),
        }
    }
}

/// Why a statement is not planned, and what would make it so.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}; {remedy}")]
pub struct Refusal {
    /// Stays the same in later releases.
    pub code: String,
    pub reason: String,
    pub remedy: String,
    /// Set when an object is not as the statement needs it, and nothing else is wrong.
    pub finding: Option<Finding>,
}

/// Plans a file. `name` becomes the name of the change. The catalog is moved on to what it will be after the change.
///
/// # Errors
///
/// See [`Error`]; never retryable.
pub fn plan(target: Target, file: &str, name: &str, text: &str, catalog: &mut Catalog) -> Result<Plan, Error> {
    let mut script = read(target, file, text)?;
    Resolver::new(catalog).resolve(&mut script.statements);
    plan_script(target, file, name, &script, catalog)
}

/// Plans a file that was read, or the files of an upgrade as one script.
pub(crate) fn plan_script(
    target: Target,
    file: &str,
    name: &str,
    script: &Script,
    catalog: &mut Catalog,
) -> Result<Plan, Error> {
    let Script { statements, left_out, .. } = script;
    let mut written = statements.clone();
    rules::before_row_security(&mut written, catalog);
    written.iter_mut().enumerate().for_each(|(position, statement)| statement.position = position);

    let chosen =
        overlap::plan(target, &written, catalog).map_err(|refusals| Error::refused(target, file, refusals))?;
    let Candidate { steps, notes, places, statements, footprint, gaps, catalog: after } = chosen;
    let subscriber_sql = match target.engine {
        Engine::Postgres => SubscriberSql::of(&steps, &statements, catalog, &after),
        _ => None,
    };
    let (steps, notes) = if catalog.merges_steps { fleet::merge(steps, notes, &places) } else { (steps, notes) };
    *catalog = after;
    let change = Spec { footprint, ..Spec::new(name, target.engine, steps) };
    let mut left_out = left_out.clone();
    // Beside a template, it has had its effect.
    left_out.retain(|setting| catalog.schema.template().is_none() || !has_word(&setting.sql, "search_path"));
    let skips = script.skips.clone();
    Plan { change, notes, statements, gaps, left_out, remarks: Vec::new(), skips, subscriber_sql }.checked(file)
}

pub(crate) fn read(target: Target, file: &str, text: &str) -> Result<Script, Error> {
    script::parse(target.engine, text).map_err(|error| Error::invalid(file, error))
}

/// Reads the file of a change.
pub(crate) fn read_change(target: Target, change: &SourceChange) -> Result<Script, Error> {
    let parse = if change.runs_as_written() { script::parse_as_written } else { script::parse };
    parse(target.engine, &change.file.text).map_err(|error| Error::invalid(&change.file.shown, error))
}

/// The steps of a change on PostgreSQL 15.
#[cfg(test)]
pub(crate) fn postgres_steps(schema: &str, change: &str) -> Result<Vec<Step>, Error> {
    let target = Target { engine: Engine::Postgres, version: 15 };
    let mut catalog = Catalog::of(Default::default(), Default::default());
    crate::replay(target, "schema.sql", schema, &mut catalog).unwrap();
    Ok(plan(target, "change.sql", "change", change, &mut catalog)?.change.steps)
}
