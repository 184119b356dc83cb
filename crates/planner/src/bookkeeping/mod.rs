//! Keeps a migration tool's own table true, so that the tool finds nothing pending.
//!
//! All rows of a change are written in one step, the last one that the new release waits for. The step is deliberately absent from the
//! footprint: every change would otherwise wait for the one before it.

mod fields;
mod heads;
pub mod history;
mod history_table;
mod permissions;
mod record;
mod tools;
pub(crate) mod written;

pub use history_table::{BUILT_IN, Computed, HistoryTable};
pub use permissions::{PERMISSION_TABLES, REVERT_NOTHING, is_permission_insertion};
pub(crate) use record::record_in_file;
pub use record::{Record, tables_named};

use crate::catalog::Catalog;
use crate::draft::{Drafts, Impact, add_missing, assertion, together};
use crate::name::{bare, is_of_word};
use crate::plan::{Error, Explained, Note, Plan};
use crate::script::{Line, ScriptStatement};
use crate::source::{Selection, SourceChange};
use crate::wording::hazard;
use heads::Heads;
use history_table::known_by_name;
use lockstep_core::Engine;
use lockstep_core::step::{Assertion, HistoryKind, Phase, Step};
use lockstep_core::tenant_schema::Part;
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_sql::token::plain_words;
use tools::TOOLS;

const NO_RECORD: &str = "the directive `history` must be the only one above an `INSERT INTO table (columns) VALUES (...)`, \
    with a literal for each column that it names, and a table name of letters, digits and underscores; \
    or stand with one `revert` above an UPDATE";

/// One write to a tool's table.
struct Entry {
    /// As the catalog names it.
    table: String,
    forward: String,
    revert: String,
    /// A condition for the row that it adds, and for the row that it removes.
    adds: Option<String>,
    removes: Option<String>,
    /// A condition for the row that it updates, afterwards.
    leaves: Option<String>,
    heads: Option<Heads>,
    line: Line,
    /// True: the statement stands in a file.
    is_written: bool,
    /// Set if only a directive says that the table is a tool's.
    declared: Option<HistoryKind>,
}

/// True for a table in which a migration tool notes what has run. A plan writes its rows at times of its own.
pub(crate) fn is_of_tool(table: &str) -> bool {
    let written = known_by_name().map(|written| written.name.as_str());
    TOOLS.iter().map(|tool| tool.table).chain(written).any(|name| name == bare(table))
}

/// True for a table that only migrations write: such a tool's, or Django's permissions.
pub(crate) fn is_of_framework(table: &str) -> bool {
    is_of_tool(table) || PERMISSION_TABLES.contains(&bare(table))
}

/// True for a step that writes a tool's table, and besides at most Django's permissions.
#[must_use]
pub fn only_records(step: &Step) -> bool {
    let mut others = step.targets.iter().filter(|table| !PERMISSION_TABLES.contains(&bare(table))).peekable();
    step.history.is_some() || (others.peek().is_some() && others.all(|table| is_of_tool(table)))
}

/// The rows by which a tool's table shows that the tool has run the files of a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recorded {
    /// As the catalog names them.
    pub tables: Vec<String>,
    /// Each selects one of the rows.
    pub queries: Vec<String>,
    /// How many of them it then has. A table of heads keeps only the newest.
    pub rows_min: usize,
}

impl Recorded {
    /// From the checks that keep a change from running after the tool. `None` if it has no such check.
    #[must_use]
    pub fn by(steps: &[&Step]) -> Option<Self> {
        let records = Vec::from_iter(steps.iter().filter(|step| only_records(step)));
        let tables = records.iter().flat_map(|step| &step.targets);
        let tables = tables.filter(|table| !PERMISSION_TABLES.contains(&bare(table)));
        let tables = Vec::from_iter(tables.cloned());
        let beginnings = Vec::from_iter(tables.iter().map(|table| rows_where(table)));
        let checks = steps.iter().flat_map(|step| &step.preconditions).map(|check| &check.violations_query);
        let queries =
            Vec::from_iter(checks.filter(|query| beginnings.iter().any(|one| query.starts_with(one))).cloned());
        let has_only_heads = records.iter().any(|step| replaced_version_table(step).is_some());
        (!queries.is_empty()).then_some(Self {
            rows_min: if has_only_heads { 1 } else { queries.len() },
            tables,
            queries,
        })
    }

    /// Holds on a node that has the newest of the rows. A node that was restored from a backup may have lost it.
    #[must_use]
    pub fn proof(&self) -> Option<Assertion> {
        Some(assertion(
            format!("{} still lists the migrations (if not: run them on this node again)", self.tables.join(", ")),
            format!(
                "SELECT * FROM (SELECT count(*) AS found FROM ({}) AS lockstep_rows) AS lockstep_count WHERE found = 0",
                self.queries.last()?
            ),
        ))
    }
}

fn rows_where(table: &str) -> String {
    format!("SELECT * FROM {table} WHERE ")
}

/// The writes of one change, in order.
#[derive(Default)]
pub(crate) struct Bookkeeping {
    entries: Vec<Entry>,
    /// What the tables must say before the change begins, each with its table.
    preconditions: Vec<(String, Assertion)>,
    /// The statements that were taken out of the files.
    explained: Vec<Explained>,
}

impl Bookkeeping {
    /// Takes the writes to a tool's table out of the statements. Without a directive, they stay in place if another statement may depend
    /// on them.
    pub(crate) fn take_from(
        &mut self,
        engine: Engine,
        statements: &mut Vec<ScriptStatement>,
        catalog: &Catalog,
    ) -> Result<(), Error> {
        let is_declared = |one: &mut ScriptStatement| one.directives.iter().any(|one| one.history().is_some());
        for statement in statements.extract_if(.., is_declared) {
            let table = HistoryTable::declared_by(engine, &statement);
            let table = table.filter(|table| table.name.chars().all(is_of_word));
            let Some((entry, table)) = table.and_then(|table| Some((table.read(engine, &statement)?, table)))
            else {
                let Line { number, file } = &statement.line;
                return Err(Error::invalid(
                    file.as_deref().unwrap_or_default(),
                    format!("line {number}: {NO_RECORD}"),
                ));
            };
            self.take(&table, entry, &statement, catalog);
        }
        for table in known_by_name() {
            let uses_rows = |statement: &ScriptStatement| uses_rows_of(engine, statement, &table.name);
            let writes = statements
                .iter()
                .filter(|statement| uses_rows(statement))
                .map(|statement| table.read(engine, statement));
            let Some(entries) = writes.collect::<Option<Vec<_>>>() else { continue };
            for (statement, entry) in statements.extract_if(.., |statement| uses_rows(statement)).zip(entries) {
                self.take(table, entry, &statement, catalog);
            }
        }
        for (entry, statement) in permissions::take_from(engine, statements) {
            self.add(entry, catalog);
            self.explained.push(Explained::of(&statement, Drafts::default()));
        }
        Ok(())
    }

    fn take(&mut self, table: &HistoryTable, entry: Entry, statement: &ScriptStatement, catalog: &Catalog) {
        let is_first = self.entries.iter().all(|earlier| !table.is_named(&earlier.table));
        let hazard = (table.has_only_heads && is_first).then(|| hazard!(VersionReplaced { table: table.name }));
        let drafts = Drafts::default().with_hazards(hazard).touching(entry.declared.map(|_| &entry.table));
        self.explained.push(Explained::of(statement, drafts));
        self.add(entry, catalog);
    }

    /// Adds the row that a tool would write for a file, unless the file's `statements` write that table themselves.
    pub(crate) fn add_file(
        &mut self,
        engine: Engine,
        change: &SourceChange,
        line: &Line,
        statements: &[ScriptStatement],
        catalog: &Catalog,
    ) {
        if matches!(change.selection, Selection::Only(_)) {
            return;
        }
        // Not every node has a table that is ignored as drift.
        let schema = catalog.observed.as_deref().unwrap_or(&catalog.schema);
        let mut written = Vec::new();
        for tool in &TOOLS {
            let Some(table) = tool.table_in(engine, schema) else { continue };
            if written.contains(&table)
                || statements.iter().any(|statement| uses_rows_of(engine, statement, tool.table))
            {
                continue;
            }
            if let Some(entry) = tool.entry(engine, table, change, line) {
                written.push(table);
                self.add(entry, catalog);
            }
        }
    }

    /// The change waits on a node where the tool has run the file itself, or has not run the one before it.
    fn add(&mut self, entry: Entry, catalog: &Catalog) {
        let table = &entry.table;
        let is_own = |row: &&String| {
            self.entries
                .iter()
                .flat_map(|earlier| earlier.adds.iter().chain(&earlier.leaves))
                .any(|own| own == *row)
        };
        let is_absent = entry.adds.as_ref().map(|row| assertion(
            format!("the migration has not run yet: {table} has no row with {row} (if your tool has run it, cancel this change and repeat `lockstep release prepare`)"),
            format!("{}{row}", rows_where(table)),
        ));
        let is_present = entry.removes.as_ref().filter(|row| !is_own(row)).map(|row| assertion(
            format!("{table} has a row with {row} (apply the earlier migrations first, or correct that table)"),
            format!("SELECT * FROM (SELECT count(*) AS found FROM {table} WHERE {row}) AS lockstep_count WHERE found = 0"),
        ));
        if catalog.schema.tables.contains_key(table) {
            self.preconditions
                .extend(is_absent.into_iter().chain(is_present).map(|assertion| (table.clone(), assertion)));
        }
        self.entries.push(entry);
    }

    /// Gives the plan its step. `after` is the catalog after the plan, which may have dropped a tool's table.
    pub(crate) fn complete(mut self, plan: &mut Plan, after: &Catalog) {
        plan.statements.append(&mut self.explained);
        self.entries.retain(|entry| entry.is_written || after.schema.tables.contains_key(&entry.table));
        let Some(template) = after.schema.template() else { return self.add_steps(plan, None) };
        let is_shared = |table: &str| Part::of(table, template) == Part::Shared;
        let entries = self.entries.extract_if(.., |entry| is_shared(&entry.table)).collect();
        let preconditions = self.preconditions.extract_if(.., |(table, _)| is_shared(table)).collect();
        Self { entries, preconditions, ..Self::default() }.add_steps(plan, Some(Part::Shared));
        self.add_steps(plan, Some(Part::Tenants { template: template.to_owned() }));
    }

    fn add_steps(self, plan: &mut Plan, part: Option<Part>) {
        let (mut tables, mut lines) = (Vec::new(), Vec::new());
        for entry in &self.entries {
            add_missing(&mut tables, [entry.table.clone()]);
            add_missing(&mut lines, [entry.line.clone()]);
        }
        let Some(table) = tables.first() else { return };

        let steps = &mut plan.change.steps;
        let at = steps_before_deployment(steps);
        let phase = steps[..at].last().map_or(Phase::Expand, |last| last.phase.min(Phase::Validate));
        let heads = Heads::replaced_by(&self.entries);
        let history = self.entries.iter().filter_map(|entry| entry.declared).max();
        let forward = Vec::from_iter(self.entries.iter().map(|entry| entry.forward.clone()));
        let others = self
            .entries
            .into_iter()
            .rev()
            .filter(|entry| heads.as_ref().is_none_or(|heads| heads.table != entry.table));
        let revert = Vec::from_iter(others.map(|entry| entry.revert).chain(heads.iter().flat_map(Heads::revert)));
        let step = Step::new(
            format!("record the migrations in {table}"),
            phase,
            together(forward),
            Some(together(revert)),
        );
        steps.insert(at, Step { targets: tables, part: part.clone(), history, ..step });
        let first = steps.iter().position(|step| step.part == part).unwrap_or(at);
        steps[first].preconditions.extend(self.preconditions.into_iter().map(|(_, assertion)| assertion));

        let files = lines.iter().filter_map(|line| line.file.as_deref().map(str::to_owned)).collect();
        let why = "From this step on, the migration tool considers the files applied.".to_owned();
        plan.notes.insert(
            at,
            Note { lines, files, why, impact: Impact::default(), is_opaque: false, approves: Vec::new() },
        );

        if let Some(heads) = heads {
            let name = format!("keep the version in {}", heads.table);
            let step = Step::new(name, phase, together(heads.forward()), Some(together(heads.revert())));
            steps.insert(
                at + 1,
                Step { targets: vec![heads.table], can_follow_release: true, part, history, ..step },
            );
            let why =
                "No-op; a rollback restores the old version here, before the old release returns.".to_owned();
            plan.notes.insert(at + 1, Note { why, ..plan.notes[at].clone() });
        }
    }
}

/// True for a statement that names the table, other than its creation.
fn uses_rows_of(engine: Engine, statement: &ScriptStatement, table: &str) -> bool {
    if !statement.sql.to_ascii_lowercase().contains(table) {
        return false;
    }
    let words = plain_words(engine, &statement.sql);
    let says = |word: &str| words.iter().any(|said| said == word);
    says(table) && (words[0] != "create" || says("select"))
}

/// The table that holds only the newest version, if the step writes one.
#[must_use]
pub fn replaced_version_table(step: &Step) -> Option<&String> {
    let has_only_heads = |name: &&String| match step.history {
        Some(kind) => kind == HistoryKind::Heads,
        None => known_by_name().any(|table| table.has_only_heads && table.is_named(name)),
    };
    step.targets.iter().find(has_only_heads)
}
