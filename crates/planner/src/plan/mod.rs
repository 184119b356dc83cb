//! From a file of SQL to a change: each statement by its engine's rules, then the steps in an order that keeps their meaning.

mod arrange;
mod lost_writes;
mod recreate_table;
mod replace_index;
mod replace_object;

use crate::catalog::Catalog;
use crate::draft::{Draft, Drafts, Impact, Role};
use crate::script::{self, Directive, LeftOut, Script, Statement};
use crate::wording::{Hazard, Notice, Refused, hazard};
use crate::{footprint, rules};
use lockstep_core::Engine;
use lockstep_core::change::{STEPS_MAX, Spec};
use lockstep_core::message::Flaw;
use lockstep_core::step::{Action, Phase};
use lost_writes::{Copies, Names};
use serde::Serialize;

/// What a plan is made for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Target {
    /// The engine.
    pub engine: Engine,
    /// Its version, the lowest of all nodes: the major one, for MariaDB and MySQL a hundred times that and the minor one (1011 for
    /// 10.11). Rules that need a newer one are not used.
    pub version: u32,
}

/// A change, planned and explained.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Plan {
    /// What would be submitted.
    pub change: Spec,
    /// One for each step of the change, in order; none when the steps were written by hand.
    pub notes: Vec<Note>,
    /// One for each statement of the file, in order; none when the steps were written by hand.
    pub statements: Vec<Explained>,
    /// What the file says and is not run, in order.
    pub left_out: Vec<LeftOut>,
    /// What a person should know of the file as a whole.
    pub remarks: Vec<String>,
}

impl Plan {
    /// Statements that end with the same schema as the steps.
    #[must_use]
    pub fn plain_statements(&self) -> Vec<String> {
        self.statements.iter().flat_map(|one| std::iter::once(&one.sql).chain(&one.renames)).cloned().collect()
    }
}

/// Why a step is there, and what it costs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Note {
    /// Lines of the statements that it is for.
    pub lines: Vec<usize>,
    /// In a sentence.
    pub why: String,
    /// What it costs others.
    pub impact: Impact,
    /// True when it runs a statement as written, so that `impact` is not known.
    #[serde(skip)]
    pub is_opaque: bool,
}

/// What would have happened to a statement, had it been run as written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Explained {
    /// Of its first word, counted from 1.
    pub line: usize,
    /// As written.
    pub sql: String,
    /// What it would have cost; `None` when it runs unchanged.
    pub as_written: Option<Impact>,
    /// What it would have broken, and the plan does not.
    pub prevented: Vec<Hazard>,
    /// What can still go wrong.
    pub hazards: Vec<Hazard>,
    /// Why it is skipped, or a part of it.
    #[serde(skip)]
    pub notices: Vec<Notice>,
    /// The three lists above, with their codes.
    pub messages: Vec<Message>,
    /// Statements that follow it to give columns the names that the directive `as` asks for.
    #[serde(skip)]
    pub renames: Vec<String>,
}

/// A hazard or a notice, for programs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Message {
    /// What it is.
    pub kind: MessageKind,
    /// Stays the same in later releases.
    pub code: String,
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
    },
}

impl Error {
    pub(crate) fn invalid(file: &str, problem: impl ToString) -> Self {
        Self::Invalid { file: file.to_owned(), problem: problem.to_string() }
    }

    pub(crate) fn refused(target: Target, file: &str, (line, refused): (usize, Refused)) -> Self {
        let [reason, remedy] = refused.sentences();
        // The command line adds a hint to a refusal with a finding, so far for PostgreSQL only.
        let finding = refused.finding().filter(|_| target.engine == Engine::Postgres);
        Self::Refused {
            file: file.to_owned(),
            line,
            refusal: Box::new(Refusal { code: refused.code(), reason, remedy, finding }),
        }
    }
}

/// Why a statement is not planned, and what would make it so.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}; {remedy}")]
pub struct Refusal {
    /// Stays the same in later releases.
    pub code: String,
    /// Why.
    pub reason: String,
    /// What to do.
    pub remedy: String,
    /// Set when an object is not as the statement needs it, and nothing else is wrong.
    pub finding: Option<Finding>,
}

/// An object that stands in a statement's way; its name as the catalog has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// The statement would make what already exists.
    Exists(String),
    /// The statement needs what does not exist.
    Missing(String),
}

/// Plans a file. `name` becomes the name of the change. The catalog is moved on to what it will be after the change.
///
/// # Errors
///
/// See [`Error`]; never retryable. The catalog is then somewhere in between.
pub fn plan(target: Target, file: &str, name: &str, text: &str, catalog: &mut Catalog) -> Result<Plan, Error> {
    plan_script(target, file, name, &read(target, file, text)?, catalog)
}

/// Plans a file that was read.
pub(crate) fn plan_script(
    target: Target,
    file: &str,
    name: &str,
    script: &Script,
    catalog: &mut Catalog,
) -> Result<Plan, Error> {
    let Script { statements, left_out, is_blank } = script;
    if *is_blank {
        return Err(Error::invalid(file, "it is empty: what is the change?"));
    }
    let refused = |refused| Error::refused(target, file, refused);
    let before = catalog.clone();
    let mut created = footprint::Created::default();
    let mut statements = statements.clone();
    rules::before_row_security(&mut statements, catalog);
    let note_created = |now: &Catalog, drafts: &Drafts| created.note(&before, now, drafts);
    let drafted = draft(target, &statements, catalog, note_created).map_err(refused)?;
    let mut steps = arrange::arrange(&drafted).map_err(refused)?;
    if steps.len() > STEPS_MAX {
        return Err(Error::invalid(file, Flaw::StepCount { steps: steps.len() }));
    }
    let footprint = footprint::of(target.engine, &drafted, &before, catalog, created);
    let explained = explain(drafted, &steps);
    if steps.is_empty() {
        // Only comments, or statements that IF EXISTS and IF NOT EXISTS skip: the file counts as applied.
        let lines = [statements.first().map_or(1, |statement| statement.line)].into();
        let nothing = Draft { lines, ..Draft::traceless("nothing to do", Phase::Expand, Action::Nothing) };
        steps.push(nothing.why("The database is as the statements want it."));
    }
    steps.iter_mut().for_each(|draft| draft.step.is_heavy = is_heavy(draft));
    let with_note = |Draft { step, lines, why, impact, role, .. }| {
        (step, Note { lines: Vec::from_iter(lines), why, impact, is_opaque: role == Some(Role::Opaque) })
    };
    let (steps, notes) = steps.into_iter().map(with_note).unzip();
    let change = Spec { footprint, ..Spec::new(name, target.engine, steps) };
    match change.problem() {
        Some(problem) => Err(Error::invalid(file, problem)),
        None => Ok(Plan { change, notes, statements: explained, left_out: left_out.clone(), remarks: Vec::new() }),
    }
}

/// True for a step that goes through all rows of a table, unless the table is known to be small.
fn is_heavy(Draft { step, impact, .. }: &Draft) -> bool {
    const SMALL_ROWS_MAX: u64 = 50_000;
    let reads_all = impact.scans || impact.rewrites || matches!(step.forward, Action::Backfill(_));
    reads_all && impact.rows_estimate.is_none_or(|rows| rows > SMALL_ROWS_MAX)
}

/// Reads a file.
pub(crate) fn read(target: Target, file: &str, text: &str) -> Result<Script, Error> {
    script::parse(target.engine, text).map_err(|error| Error::invalid(file, error))
}

/// Drafts each statement by its engine's rules. Afterwards the catalog treats what the file created as in use.
/// Fails with the line of a refused statement.
fn draft<'a>(
    target: Target,
    statements: &'a [Statement],
    catalog: &mut Catalog,
    mut after_each: impl FnMut(&Catalog, &Drafts),
) -> Result<Vec<(&'a Statement, Drafts)>, (usize, Refused)> {
    let mut drafted = Vec::with_capacity(statements.len());
    let mut names = names(catalog, catalog.schema.tables.keys());
    let mut copies = Copies::new(target.engine, catalog);
    let mut rest = statements;
    while let Some(statement) = rest.first() {
        let (taken, drafts) = rules::plan(target, rest, catalog);
        let mut drafts = drafts.map_err(|refused| (statement.line, refused))?;
        after_each(catalog, &drafts);
        let now = self::names(catalog, &drafts.touches);
        copies.warn(statement, &names, &now, &mut drafts);
        copies.note(statement, &names, catalog, &drafts);
        drafts.makes_names = !now.is_subset(&names);
        for table in &drafts.touches {
            for name in Vec::from_iter(lost_writes::of_table(&names, table).cloned()) {
                names.remove(&name);
            }
        }
        names.extend(now);
        recreate_table::bring_back(&drafted, &mut drafts);
        guard_irreversible_steps(statement, &mut drafts);
        drafts.extend_scaffolding();
        drafted.push((statement, drafts));
        drafted.extend(rest[1..taken].iter().map(|statement| (statement, Drafts::default())));
        rest = &rest[taken..];
    }
    replace_object::join(target.engine, &mut drafted)?;
    replace_index::build_first(&mut drafted);
    catalog.end_change();
    Ok(drafted)
}

/// The names of the known ones among these tables, and of their columns.
fn names<'a>(catalog: &Catalog, tables: impl IntoIterator<Item = &'a String>) -> Names {
    let mut names = Names::new();
    for (table, known) in tables.into_iter().filter_map(|table| catalog.schema.tables.get_key_value(table)) {
        let columns = known.columns.iter().map(|column| column.name.clone());
        names.extend(columns.chain([String::new()]).map(|column| (table.clone(), column)));
    }
    names
}

/// A step without a revert needs approval. A Contract step has that anyway, and dropping what the change itself created loses nothing.
fn guard_irreversible_steps(statement: &Statement, drafts: &mut Drafts) {
    for draft in drafts.steps.iter_mut().filter(|draft| draft.is_of_own) {
        (draft.step.needs_approval, draft.step.is_housekeeping) = (false, false);
    }
    let has_no_way_back = |draft: &&mut Draft| draft.step.revert.is_none() && draft.step.phase != Phase::Contract;
    let accepted = statement.says(&Directive::Irreversible);
    for draft in drafts.steps.iter_mut().filter(has_no_way_back).filter(|draft| !draft.is_of_own) {
        draft.step.needs_approval |= !accepted;
        let name = &draft.step.name;
        let hazard = if accepted {
            hazard!(IrreversibleAccepted { step: name })
        } else {
            hazard!(Irreversible { step: name })
        };
        drafts.hazards.push(hazard);
    }
}

/// Explains each statement. Applications learn the phase of the change, not of each statement, so a table or column that is only
/// created after the first switch is a hazard. So is one that gets its rights only then.
fn explain(drafted: Vec<(&Statement, Drafts)>, steps: &[Draft]) -> Vec<Explained> {
    let first_switch = steps.iter().position(arrange::is_switch).unwrap_or(steps.len());
    let is_late = |line: usize| steps.iter().position(|draft| draft.lines.contains(&line)) > Some(first_switch);
    let explain_one = |(statement, mut drafts): (&Statement, Drafts)| {
        let line = statement.line;
        if drafts.makes_names && is_late(line) {
            drafts.warn(Hazard::AnnouncedTooEarly);
        }
        if let Some(created) = drafts.protects.filter(|created| is_late(line) && !is_late(*created)) {
            drafts.warn(hazard!(ProtectedLate { line: created }));
        }
        let Drafts { as_written, prevented, hazards, notices, renames, .. } = drafts;
        let messages = messages(&prevented, &hazards, &notices);
        Explained { line, sql: statement.sql.clone(), as_written, prevented, hazards, notices, messages, renames }
    };
    drafted.into_iter().map(explain_one).collect()
}

fn messages(prevented: &[Hazard], hazards: &[Hazard], notices: &[Notice]) -> Vec<Message> {
    let of_hazard = |kind| move |hazard: &Hazard| Message { kind, code: hazard.code(), text: hazard.to_string() };
    let of_notice =
        |notice: &Notice| Message { kind: MessageKind::Note, code: notice.code(), text: notice.to_string() };
    let prevented = prevented.iter().map(of_hazard(MessageKind::Prevented));
    prevented
        .chain(hazards.iter().map(of_hazard(MessageKind::Hazard)))
        .chain(notices.iter().map(of_notice))
        .collect()
}

/// The steps of a change on PostgreSQL 15.
#[cfg(test)]
pub(crate) fn postgres_steps(schema: &str, change: &str) -> Result<Vec<lockstep_core::Step>, Error> {
    let target = Target { engine: Engine::Postgres, version: 15 };
    let mut catalog = Catalog::of(Default::default(), Default::default());
    crate::replay(target, "schema.sql", schema, &mut catalog).unwrap();
    Ok(plan(target, "change.sql", "change", change, &mut catalog)?.change.steps)
}
