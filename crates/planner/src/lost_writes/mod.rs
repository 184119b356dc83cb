//! A file that copies rows elsewhere and then drops or converts their source would lose what clients write in between. The drop
//! [waits](CopiedRows) while there are such rows, or [rows of unknown origin](late_rows). So does [a DELETE](deletes).

mod deletes;
mod late_rows;
mod own_writes;
mod postponed;
mod updated_rows;

pub(crate) use self::deletes::Clauses;

use self::late_rows::LateRows;
use self::updated_rows::PlainUpdate;
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, Drafts, Role, add_missing};
use crate::journal::Journals;
use crate::name;
use crate::rules::copied_rows::CopiedRows;
use crate::rules::outline::Outline;
use crate::rules::rewrite::edit::{ColumnEdit, Edit};
use crate::script::{Line, ScriptStatement};
use crate::wording::{Hazard, hazard};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::mysql::Statement::ChangeRows;
use lockstep_sql::token::{Reader, plain_words, tokens};
use lockstep_sql::{Write, postgres};
use std::collections::{BTreeMap, BTreeSet};

/// Pairs of a table and a column; an empty column stands for the table itself.
pub(crate) type Names = BTreeSet<(String, String)>;

/// Those of one table.
pub(crate) fn of_table<'a>(names: &'a Names, table: &'a str) -> impl Iterator<Item = &'a (String, String)> {
    names.range((table.to_owned(), String::new())..).take_while(move |(other, _)| other == table)
}

/// The statements of a file that have copied rows so far.
pub(crate) struct Copies {
    engine: Engine,
    sources: Vec<Source>,
    deletions: Vec<deletes::Deletion>,
    postponed: Vec<postponed::Postponed>,
    /// The tables that existed or were touched so far, by the word that names them.
    tables: BTreeMap<String, BTreeSet<String>>,
}

/// A table that one statement has copied from.
struct Source {
    /// The position of that statement.
    copy: usize,
    line: Line,
    destination: Option<String>,
    /// Its name at the copy, and now.
    names: [String; 2],
    table: Table,
    /// The copied columns that it still has, by their names at the copy.
    columns: BTreeSet<String>,
    /// Its own columns that the statement sets, in lower case.
    assigned: Vec<String>,
    update: Option<PlainUpdate>,
    /// The present names of the columns that were renamed since.
    renamed: BTreeMap<String, String>,
    /// As [`CopiedRows::misses_inserts`].
    misses_inserts: bool,
    /// True when the statement is an UPDATE, of this table or of another one.
    is_of_update: bool,
    /// True when the statement may make something of a NULL.
    tests_null: bool,
    /// True when a trigger repeats the statement for each write that gives a copied column a value. No checksums are compared then.
    is_repeated: bool,
    /// True when the statement has also read another table, which loses those values.
    loses_other_table: bool,
    loss: Option<Loss>,
}

impl Source {
    fn new(
        (copy, statement): (usize, &ScriptStatement),
        name: &str,
        table: &Table,
        columns: BTreeSet<String>,
    ) -> Self {
        Self {
            copy,
            line: statement.line.clone(),
            destination: None,
            names: [name.to_owned(), name.to_owned()],
            table: table.clone(),
            columns,
            assigned: Vec::new(),
            update: None,
            renamed: BTreeMap::new(),
            misses_inserts: true,
            is_of_update: false,
            tests_null: false,
            is_repeated: false,
            loses_other_table: false,
            loss: None,
        }
    }

    /// The new columns that the copy sets, if the later statements leave their names and defaults alone.
    fn filled(&self, after: &Catalog) -> Vec<&Column> {
        let table = &self.names[1];
        let is_filled = |column: &&Column| {
            let name = column.name.to_lowercase();
            let mut last = after.schema.tables.get(table).into_iter().flat_map(|known| &known.columns);
            self.assigned.contains(&name)
                && [&name, &column.name].iter().any(|name| after.is_column_created_here(table, name))
                && last.any(|last| last.name == column.name && last.default == column.default)
        };
        self.table.columns.iter().filter(is_filled).collect()
    }

    /// Its loss, which begins with the statement at this position unless an earlier one has begun it.
    fn lose(&mut self, drop: usize, drafts: &Drafts) -> &mut Loss {
        let loss = self.loss.get_or_insert_with(|| Loss {
            drop,
            name: self.names[1].clone(),
            renamed: self.renamed.clone(),
            columns: BTreeSet::new(),
            is_whole_table: false,
            is_converted: false,
            needs_approval: false,
        });
        loss.needs_approval |= drafts.steps.iter().any(|draft| draft.step.needs_approval && !draft.is_of_own);
        loss
    }

    /// Notes the new names of its columns, where one rule has taken several renames together.
    fn follow_renames(&mut self, statements: &[ScriptStatement]) {
        for (_, from, to) in statements.iter().filter_map(column_rename) {
            let column =
                self.table.columns.iter().find(|column| self.present_name(column).eq_ignore_ascii_case(from));
            self.renamed.extend(column.map(|column| (column.name.clone(), to.to_owned())));
        }
    }
}

/// The table, the old name and the new name.
fn column_rename(statement: &ScriptStatement) -> Option<(&str, &str, &str)> {
    let Edit { table, change: ColumnEdit::Rename { from, to } } = Edit::of(statement)? else { return None };
    Some((table, from, to))
}

/// What later statements drop or convert of a [`Source`].
struct Loss {
    /// The position of the first one.
    drop: usize,
    /// The table's name there.
    name: String,
    /// [`Source::renamed`] there.
    renamed: BTreeMap<String, String>,
    columns: BTreeSet<String>,
    is_whole_table: bool,
    /// True when one of the columns stays, with other values.
    is_converted: bool,
    /// True when any of these statements needs an approval.
    needs_approval: bool,
}

/// The new names of the columns in use that these statements convert with `-- lockstep: as`. Different values can become the same.
fn converted_columns<'a>(statements: &'a [ScriptStatement], drafts: &Drafts) -> Vec<&'a str> {
    let is_in_use = drafts.steps.iter().any(|draft| draft.step.requires != ClientRequirement::Nothing);
    statements
        .iter()
        .filter(|_| is_in_use)
        .flat_map(ScriptStatement::conversions)
        .map(|(column, ..)| column)
        .collect()
}

/// How a statement may copy values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Copying {
    Insert,
    /// The rules for UPDATE say what becomes of later writes.
    Update,
    /// Behind WITH, in a block, or by MERGE.
    NestedUpdate,
}

impl Copying {
    fn of(engine: Engine, statement: &ScriptStatement, drafts: &Drafts) -> Option<Self> {
        let words = plain_words(engine, &statement.sql);
        let says = |word: &str| words.iter().any(|said| said == word);
        let may_write_rows = drafts
            .steps
            .iter()
            .any(|draft| draft.step.phase == Phase::Backfill || draft.role == Some(Role::Opaque));
        let is_insert = match (statement.parsed(), words.first()?.as_str()) {
            (_, "update") => return Some(Self::Update),
            (_, "merge") => return Some(Self::NestedUpdate),
            (_, "with" | "do") if says("update") && says("set") && may_write_rows => {
                return Some(Self::NestedUpdate);
            }
            (Some(postgres::Statement::CreateTableAs(_)), _) => true,
            (Some(postgres::Statement::Insert(insert)), _) => insert.rows.is_none() || says("select"),
            (Some(postgres::Statement::Query(_)), "with") => says("select"),
            (_, "do") => says("insert") && says("select") && may_write_rows,
            (None, "insert" | "replace" | "create" | "with") => {
                says("select") && !says("view") && !says("function")
            }
            _ => false,
        };
        is_insert.then_some(Self::Insert)
    }
}

/// The columns that an UPDATE sets, in lower case.
fn assigned(engine: Engine, statement: &ScriptStatement) -> Vec<String> {
    let tokens = tokens(engine, &statement.sql);
    let mut words = Reader::new(&tokens);
    words.skip_past("set");
    Vec::from_iter(words.take_until(&["from", "where"]).assigned_names().iter().map(|name| name.to_lowercase()))
}

fn tests_null(words: &[String]) -> bool {
    words.windows(2).any(|pair| {
        matches!(
            (pair[0].as_str(), pair[1].as_str()),
            ("is", "null" | "distinct")
                | ("not", "distinct" | "true" | "false")
                | (_, "isnull" | "ifnull" | "nvl" | "coalesce" | "case" | "if" | "iif" | "<=>")
        )
    })
}

/// True when a function gets a whole row, as in `to_jsonb(person)`: its only argument is a name, and no column.
fn passes_row(engine: Engine, statement: &ScriptStatement, is_column: impl Fn(&str) -> bool) -> bool {
    tokens(engine, &statement.sql).windows(3).any(|call| {
        call[0].is_symbol("(") && call[1].is_name() && call[2].is_symbol(")") && !is_column(&call[1].value)
    })
}

impl Copies {
    pub(crate) fn new(engine: Engine, catalog: &Catalog) -> Self {
        let mut copies = Self {
            engine,
            sources: Vec::new(),
            deletions: Vec::new(),
            postponed: Vec::new(),
            tables: BTreeMap::new(),
        };
        copies.add_tables(catalog.schema.tables.keys());
        copies
    }

    fn add_tables<'a>(&mut self, tables: impl IntoIterator<Item = &'a String>) {
        for table in tables {
            self.tables.entry(name::bare(table).to_lowercase()).or_default().insert(table.clone());
        }
    }

    /// Notes what the statements of one rule copy from, and warns of it, if they copy rows of tables in use.
    pub(crate) fn note(
        &mut self,
        (at, statements): (usize, &[ScriptStatement]),
        names: &Names,
        catalog: &Catalog,
        drafts: &mut Drafts,
    ) {
        if let Some(tables) = drafts.job_tables() {
            return self.note_job((at, &statements[0]), tables, names, catalog);
        }
        self.add_tables(&drafts.touches);
        // The definition in SQLite's rebuild names the table's parents, and reads none of them.
        let reading = statements
            .iter()
            .filter(|one| !drafts.is_rebuild() || Copying::of(self.engine, one, drafts).is_some());
        let words = Vec::from_iter(reading.flat_map(|statement| plain_words(self.engine, &statement.sql)));
        let says = |word: &str| words.iter().any(|said| said == word);
        let copying = statements.iter().filter_map(|statement| Copying::of(self.engine, statement, drafts)).max();
        let is_update = copying > Some(Copying::Insert);
        let has = |is_meant: fn(&Hazard) -> bool| drafts.hazards.iter().any(is_meant);
        // A trigger repeats it, but only for writes to its own table.
        let is_repeated = has(|hazard| matches!(hazard, Hazard::FollowsUpdate { .. }));
        let is_late = drafts.steps.first().is_none_or(|first| first.step.requires != ClientRequirement::Nothing);
        let misses_inserts = !has(|hazard| matches!(hazard, Hazard::NullUntilRefilled { .. }))
            || has(|hazard| matches!(hazard, Hazard::OldRowsKeepDefault { .. }));
        if copying.is_none() || is_late {
            return;
        }
        let is_insert = |one: &ScriptStatement| matches!(one.parsed(), Some(postgres::Statement::Insert(_)));
        let fills_several = statements.len() > 1 && statements.iter().all(is_insert);
        let named: BTreeSet<&String> = words.iter().filter_map(|word| self.tables.get(word)).flatten().collect();
        let assigned = Vec::from_iter(statements.iter().flat_map(|statement| assigned(self.engine, statement)));
        let may_assign = |table: &String, column: &String| {
            assigned.contains(&column.to_lowercase())
                && !matches!(statements[0].mysql(), Some(ChangeRows(change)) if !change.may_assign(table, column))
        };
        let updated = named
            .iter()
            .copied()
            .filter(|table| of_table(names, table).any(|(_, column)| may_assign(table, column)));
        let updated = Vec::from_iter(updated);
        // The drafts of a join do not say which table it sets.
        let written = match (statements[0].mysql(), &updated[..]) {
            (Some(ChangeRows(_)), [only]) => Some((*only).clone()),
            (Some(ChangeRows(_)), [_, _, ..]) => None,
            _ => drafts.subject().filter(|_| !fills_several).cloned(),
        };
        let is_column = |word: &str| {
            named
                .iter()
                .flat_map(|table| of_table(names, table))
                .any(|(_, column)| column.eq_ignore_ascii_case(word))
        };
        let reads_all =
            says("*") || statements.iter().any(|statement| passes_row(self.engine, statement, is_column));
        let is_source = |table: &&String| is_update || Some(*table) != written.as_ref();
        let sources = named.iter().copied().filter(|table| !catalog.is_created_here(table)).filter(is_source);
        let is_read = |(table, column): &&(String, String)| {
            let (column, is_destination) = (column.to_lowercase(), Some(table) == written.as_ref());
            let times = words.iter().filter(|word| **word == column).count();
            // What is only copied into itself is gone with its copy.
            match is_destination && assigned.contains(&column) {
                true => times > 1 && assigned.len() > 1,
                false => column.is_empty() || times > 0 || reads_all,
            }
        };
        let count = self.sources.len();
        for (name, table) in sources.filter_map(|name| catalog.schema.tables.get_key_value(name)) {
            let columns = of_table(names, name).filter(is_read).map(|(_, column)| column.clone()).collect();
            let source = Source::new((at, &statements[0]), name, table, columns);
            let is_updated =
                is_update && written.as_ref().map_or(updated.contains(&name), |written| written == name);
            let assigned = if is_updated { assigned.clone() } else { Vec::new() };
            let is_alone = statements.len() == 1 && written.as_ref() == Some(name);
            let update = is_alone.then(|| PlainUpdate::parse(self.engine, &statements[0].sql, catalog)).flatten();
            // A new row of another table may belong to a row that has a value already, which no second run reaches.
            let misses_inserts = misses_inserts || !is_updated;
            self.sources.push(Source {
                destination: written.clone(),
                assigned,
                update,
                misses_inserts,
                is_of_update: is_update,
                tests_null: tests_null(&words),
                is_repeated: is_repeated && is_updated,
                ..source
            });
        }
        let hazard = match copying.filter(|_| self.sources.len() > count) {
            Some(Copying::Insert) => Some(Hazard::InsertMissesWrites),
            Some(Copying::NestedUpdate) => Some(Hazard::UpdateMissesWrites),
            Some(Copying::Update) | None => None,
        };
        add_missing(&mut drafts.hazards, hazard);
    }

    /// A job may copy any column that the old release writes. No `tables`: of any table.
    fn note_job(&mut self, job: (usize, &ScriptStatement), tables: &[String], names: &Names, catalog: &Catalog) {
        let is_source =
            |name: &String| (tables.is_empty() || tables.contains(name)) && !catalog.is_created_here(name);
        for (name, table) in catalog.schema.tables.iter().filter(|(name, _)| is_source(name)) {
            let columns = of_table(names, name).map(|(_, column)| column.clone());
            let in_use = columns.filter(|column| !catalog.is_column_created_here(name, column));
            self.sources.push(Source::new(job, name, table, in_use.collect()));
        }
    }

    /// Adds a hazard if the statement drops or converts what an earlier one has copied. `before` and `now` have the names of the tables that it touches.
    pub(crate) fn follow(
        &mut self,
        (at, statements): (usize, &[ScriptStatement]),
        [before, now]: [&Names; 2],
        drafts: &mut Drafts,
    ) {
        let words = plain_words(self.engine, &statements[0].sql);
        let says = |word: &str| words.iter().any(|said| said == word);
        let (touched, converted) = (drafts.touches.clone(), converted_columns(statements, drafts));
        let drops = says("drop") || drafts.is_rebuild() || !converted.is_empty();
        for source in self.sources.iter_mut().filter(|source| touched.contains(&source.names[1])) {
            let table = source.names[1].clone();
            let present = |column: &String| source.renamed.get(column).unwrap_or(column).clone();
            let is_gone = |column: &String| !now.contains(&(table.clone(), present(column)));
            let is_whole_table = is_gone(&String::new());
            if is_whole_table && says("rename") {
                let new_table = now.difference(before).find(|(_, column)| column.is_empty());
                source.names[1] = new_table.map_or(table, |(name, _)| name.clone());
                source.follow_renames(statements);
                continue;
            }
            if statements.len() > 1
                && statements
                    .iter()
                    .all(|one| column_rename(one).is_some_and(|(own, ..)| own.eq_ignore_ascii_case(&table)))
            {
                source.follow_renames(statements);
                continue;
            }
            if says("rename") && !drops {
                let old = source
                    .table
                    .columns
                    .iter()
                    .map(|column| &column.name)
                    .find(|column| is_gone(column) && before.contains(&(table.clone(), present(column))));
                let new = of_table(now, &table).find(|name| !before.contains(*name));
                source.renamed.extend(old.cloned().zip(new.map(|(_, column)| column.clone())));
                continue;
            }
            let is_lost =
                |column: &String| is_gone(column) || converted.iter().any(|new| name::same(new, &present(column)));
            let gone = BTreeSet::from_iter(source.columns.extract_if(.., is_lost));
            if is_whole_table && source.destination.as_ref() == Some(&source.names[0]) {
                continue;
            }
            let Some(column) = gone.first().filter(|_| drops) else { continue };

            let what = if column.is_empty() { table.clone() } else { format!("{table}.{column}") };
            if !source.is_repeated {
                let hazard = hazard!(WritesAfterCopyLost { what, line: source.line });
                drafts.guarded_copies.push((source.copy, hazard.clone()));
                drafts.warn(hazard);
            }
            let loss = source.lose(at, drafts);
            loss.is_converted |= !converted.is_empty();
            loss.is_whole_table |= is_whole_table && loss.drop == at;
            loss.columns.extend(gone);
        }
        self.guard_unfilled_rows(at, drafts);
    }

    /// An UPDATE that reads another table has missed the later rows of its own. Once its source is lost, nobody can fill them.
    fn guard_unfilled_rows(&mut self, at: usize, drafts: &Drafts) {
        let is_lost = |source: &&Source| {
            source.assigned.is_empty() && source.loss.as_ref().is_some_and(|loss| loss.drop == at)
        };
        let copies = BTreeSet::from_iter(self.sources.iter().filter(is_lost).map(|source| source.copy));
        for source in self.sources.iter_mut().filter(|source| copies.contains(&source.copy)) {
            if source.misses_inserts && !source.assigned.is_empty() {
                source.loses_other_table = true;
                source.lose(at, drafts);
            }
        }
    }

    /// Puts the steps that note the rows before each copy, and those that compare them before its first drop.
    pub(crate) fn guard(&self, drafted: &mut Drafted<'_>, after: &Catalog, journals: &Journals) {
        self.guard_deletes(drafted);
        let waiting = self.await_old_release(drafted);
        for (number, source) in self.sources.iter().enumerate() {
            let Some(loss) = source.loss.as_ref().filter(|_| !waiting.contains(&source.copy)) else { continue };
            let mut writes = drafted[source.copy..loss.drop]
                .iter()
                .flat_map(|(statement, _)| Outline::of(self.engine, statement).writes);
            let has_own_deletes = writes.any(|written| {
                matches!(written.write, Write::Delete | Write::Truncate)
                    && source.names.iter().any(|name| written.is_of(self.engine, name))
            });
            let rows = CopiedRows {
                has_own_deletes,
                filled: source.filled(after),
                engine: self.engine,
                number: number + 1,
                names: [&source.names[0], &loss.name],
                destination: source.destination.as_deref(),
                table: &source.table,
                renamed: &loss.renamed,
                columns: source
                    .table
                    .columns
                    .iter()
                    .filter(|column| loss.columns.contains(&column.name))
                    .collect(),
                is_whole_table: loss.is_whole_table,
                misses_inserts: source.misses_inserts,
            };
            let late_rows = LateRows { source, loss, rows: &rows, after };
            let compares = !source.is_repeated && !(rows.columns.is_empty() && source.loses_other_table);
            // The catch-up has seen to every write up to the deployment.
            let is_caught_up = journals.covers(source.copy, &source.names[0]);
            if !compares && (is_caught_up || !late_rows.are_possible()) {
                continue;
            }
            let steps = &mut drafted[loss.drop].1.steps;
            let takes_away = |draft: &Draft| {
                draft.role == Some(Role::Hiding)
                    || draft.swap.is_some()
                    || (draft.step.phase == Phase::Contract && !draft.step.restores_at_once)
            };
            // SQLite first rebuilds the table to give a required column a default, which takes nothing away.
            let waiting = steps.iter().position(|draft| draft.step.requires != ClientRequirement::Nothing);
            let Some(first) = (waiting.unwrap_or_default()..steps.len()).find(|at| takes_away(&steps[*at])) else {
                continue;
            };
            let needs_approval = steps[first].step.needs_approval || loss.needs_approval;
            if compares {
                let (mut check, removal) = (rows.check(), &mut steps[first].step);
                for Draft { step, .. } in &mut check {
                    step.restores_at_once = removal.restores_at_once;
                    step.can_follow_release |= removal.can_follow_release;
                }
                // Without declared releases, only the approval says that the old one has left.
                (check[0].step.needs_approval, removal.needs_approval) = (needs_approval, false);
                check[0].step.approval_reason = std::mem::take(&mut removal.approval_reason);
                steps.splice(first..first, check);
            }

            // No retention holds up a step between the switch and the first Contract step.
            let mut at_finish = Vec::from_iter(late_rows.are_possible().then(|| late_rows.check(!compares)));
            if is_caught_up {
                at_finish = rows.note_by(Phase::Validate, rows.fill(&loss.name)).to_vec();
            } else if !compares {
                at_finish.push(rows.discard(Phase::Validate));
            } else if waiting.is_some() && drafted[loss.drop].0.is_of_upgrade() {
                at_finish.push(rows.first_check(loss.is_converted));
            }
            at_finish.iter_mut().take(1).for_each(|draft| draft.step.needs_approval = needs_approval);
            let steps = &mut drafted[loss.drop].1.steps;
            let is_contract = |at: &usize| steps[*at].step.phase == Phase::Contract;
            let at = (waiting.unwrap_or(first)..first).find(is_contract).unwrap_or(first);
            let at_finish = at_finish.into_iter().map(|draft| draft.role(Role::Hiding).can_follow_release());
            steps.splice(at..at, at_finish);

            if is_caught_up {
                continue;
            }
            let steps = &mut drafted[source.copy].1.steps;
            let phase = steps[0].step.phase;
            steps.splice(0..0, if source.is_repeated { late_rows.note(phase) } else { rows.note(phase) });
        }
    }
}
