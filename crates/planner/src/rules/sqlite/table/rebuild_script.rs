//! How a table is given another definition in SQLite: CREATE TABLE new, INSERT INTO new SELECT FROM old, DROP TABLE old,
//! ALTER TABLE new RENAME TO old; or the old one is renamed first. Tools write it so, and SQLite's manual does.

use crate::catalog::Catalog;
use crate::draft::Drafts;
use crate::fold::sqlite::lookup::{column_of, named};
use crate::fold::sqlite::object::add_index;
use crate::name::{is_helper, quote};
use crate::rules::rule::{Planned, on};
use crate::rules::sqlite::column::drop_column::values_lost;
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo, unless_opaque};
use crate::rules::sqlite::table::copy::{ROWID_NAMES, Value, hidden_rowid, plain_values};
use crate::rules::sqlite::table::definition;
use crate::rules::sqlite::table::definition::Affinity;
use crate::rules::sqlite::table::orphans;
use crate::rules::sqlite::table::redefine::{Redefinition, copy_name};
use crate::rules::sqlite::{full_text, refused};
use crate::script::ScriptStatement;
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::dml::{Insert, Source, Write, WriteRows};
use lockstep_sql::sqlite::object::{Object, ObjectKind};
use lockstep_sql::sqlite::table::{AlterTable, Alteration, CreateTable, Definition, TableBody};
use lockstep_sql::sqlite::text::{for_table, is_column, tokens};
use lockstep_sql::token::Token;

/// A sequence that was recognised.
struct Sequence<'a> {
    /// The table that gets another definition.
    name: String,
    /// Its name in the sequence while it is not in place.
    interim: String,
    /// With the indexes and triggers that are created right after the sequence.
    definition: Definition,
    /// The statements that create those, in their order: triggers fire by it.
    belongings: Vec<String>,
    /// Those of the INSERT, if it lists them.
    columns: Option<Vec<String>>,
    /// What it selects for each of them.
    expressions: Vec<String>,
    /// Indexes that are dropped between that and DROP TABLE.
    dropped_indexes: Vec<String>,
    /// INSERTs in the same place that put rows elsewhere.
    other_inserts: Vec<&'a ScriptStatement>,
    /// Statements that belong to it.
    length: usize,
}

/// The steps of the sequence that begins with `first`, and how many statements it has. `None`: none begins here.
pub(crate) fn plan(rule: &mut RuleContext<'_>, first: &Statement) -> Option<(usize, Planned)> {
    let sequence = Sequence::recognise(first, Later { statements: rule.later, taken: 0 })?;
    let found = rule.table(&sequence.name).ok().filter(|found| !found.is_new)?;
    Some((sequence.length, full_text::with_hazards(rule, |rule| sequence.plan(rule, &found))))
}

/// A sequence that only rebuilds a table in use.
pub(crate) struct Rebuild {
    /// As the catalog names it.
    pub(crate) table: String,
    pub(crate) values: Vec<Value>,
    /// The columns that are NOT NULL afterwards.
    pub(crate) required: Vec<String>,
    /// Afterwards. May be empty.
    pub(crate) primary_key: Vec<String>,
    /// What follows the name in its CREATE TABLE, as written.
    pub(crate) definition: String,
}

impl Rebuild {
    /// The one that begins with the first statement.
    pub(crate) fn read(statements: &[ScriptStatement], catalog: &Catalog) -> Option<Self> {
        let sequence = Sequence::read(statements)?;
        let (table, old) = named(&catalog.schema.tables, &sequence.name)?;
        let values = sequence.values(old, &sequence.definition.table).ok()?;
        let definition = sequence.definition.renamed(&sequence.interim, table)?.text;
        let required = sequence.definition.table.columns.iter().filter(|column| !column.nullable);
        (sequence.other_inserts.is_empty() && !catalog.is_created_here(table)).then(|| Self {
            table: table.clone(),
            values,
            required: required.map(|column| column.name.clone()).collect(),
            primary_key: definition::primary_key(&sequence.definition.table)
                .into_iter()
                .flatten()
                .cloned()
                .collect(),
            definition,
        })
    }
}

/// The table of the sequence that begins with the first statement.
pub(crate) fn rebuilt_table(statements: &[ScriptStatement]) -> Option<String> {
    Some(Sequence::read(statements)?.name)
}

/// Moves the INSERTs that put rows elsewhere out of each sequence, to its front. There they are guarded like any other copy.
pub(crate) fn with_other_inserts_first(mut rest: &[ScriptStatement]) -> Vec<ScriptStatement> {
    let mut all = Vec::new();
    while !rest.is_empty() {
        let (inserts, length) =
            Sequence::read(rest).map_or((Vec::new(), 1), |one| (one.other_inserts, one.length));
        let stays = |statement: &&ScriptStatement| !inserts.iter().any(|one| std::ptr::eq(*one, *statement));
        all.extend(inserts.iter().copied().chain(rest[..length].iter().filter(stays)).cloned());
        rest = &rest[length..];
    }
    all
}

/// The statements after the first.
struct Later<'a> {
    statements: &'a [ScriptStatement],
    taken: usize,
}

impl<'a> Later<'a> {
    /// Takes the next statement if `select` makes something of it. Pragmas that are left out anyway are passed over.
    fn take<T>(&mut self, select: impl FnOnce(Statement) -> Option<T>) -> Option<T> {
        let is_left_out = |statement: &Statement| matches!(statement, Statement::Pragma(pragma) if refused::is_of_connection(pragma));
        let parsed = self.statements[self.taken..].iter().map_while(unless_opaque);
        let (passed, next) = parsed.enumerate().find(|(_, statement)| !is_left_out(statement))?;
        select(next).inspect(|_| self.taken += passed + 1)
    }

    fn last_taken(&self) -> &'a ScriptStatement {
        &self.statements[self.taken - 1]
    }
}

/// The old and the new name, if the statement renames a table.
pub(crate) fn table_rename(statement: &Statement) -> Option<(String, String)> {
    let Statement::AlterTable(AlterTable { table, action: Alteration::RenameTo(to) }) = statement else {
        return None;
    };
    Some((table.clone(), to.clone()))
}

/// The name and the definition, if the statement creates a table with columns.
pub(crate) fn new_table(statement: &Statement) -> Option<(String, Definition)> {
    let Statement::CreateTable(CreateTable { object, body: TableBody::Columns(definition), .. }) = statement
    else {
        return None;
    };
    Some((object.name.clone(), definition.clone()))
}

/// The name, if the statement drops an object of this kind.
fn dropped(statement: Statement, wanted: ObjectKind) -> Option<String> {
    let Statement::Drop(Object { kind, name, .. }) = statement else { return None };
    (kind == wanted).then_some(name)
}

/// The table, if the statement inserts rows, and the INSERT if it is of a simple form.
fn inserted(statement: Statement) -> Option<(String, Option<Insert>)> {
    let Statement::WriteRows(WriteRows { table, action: Write::Insert(insert), .. }) = statement else {
        return None;
    };
    Some((table, insert))
}

impl<'a> Sequence<'a> {
    fn read(statements: &'a [ScriptStatement]) -> Option<Self> {
        let (first, later) = statements.split_first()?;
        Self::recognise(&unless_opaque(first)?, Later { statements: later, taken: 0 })
    }

    fn recognise(first: &Statement, mut later: Later<'a>) -> Option<Self> {
        let set_aside = table_rename(first);
        let is_set_aside = set_aside.is_some();
        let (new, mut definition) =
            if is_set_aside { later.take(|next| new_table(&next))? } else { new_table(first)? };

        // Rows that are left out, or come from elsewhere, are no copy.
        let (target, insert) = later.take(inserted)?;
        let Insert { columns, source: Source::Table { table: old, expressions } } = insert? else { return None };
        let is_new = |table: &str| table.eq_ignore_ascii_case(&new);
        let is_old = |table: &str| table.eq_ignore_ascii_case(&old);
        if !is_new(&target) || is_new(&old) {
            return None;
        }

        let (mut dropped_indexes, mut other_inserts) = (Vec::new(), Vec::new());
        if !is_set_aside {
            loop {
                if let Some(index) = later.take(|next| dropped(next, ObjectKind::Index)) {
                    dropped_indexes.push(index);
                } else if later
                    .take(|next| inserted(next).filter(|(table, _)| !is_new(table) && !is_old(table)))
                    .is_some()
                {
                    other_inserts.push(later.last_taken());
                } else {
                    break;
                }
            }
        }
        let gone = later.take(|next| dropped(next, ObjectKind::Table)).filter(|table| is_old(table))?;
        let (from, to) = set_aside.or_else(|| later.take(|next| table_rename(&next)))?;
        if !is_new(&from) || !is_old(&to) {
            return None;
        }

        let (name, interim) = if is_set_aside { (new, gone) } else { (gone, new) };
        let mut belongings = Vec::new();
        while let Some(sql) = later.take(|next| add_belonging(&mut definition.table, &name, next)) {
            belongings.push(sql);
        }
        let length = later.taken + 1;
        Some(Self {
            name,
            interim,
            definition,
            belongings,
            columns,
            expressions,
            dropped_indexes,
            other_inserts,
            length,
        })
    }

    fn plan(self, rule: &mut RuleContext<'_>, found: &TableInfo) -> Planned {
        found.must_be_known()?;
        if let Some(index) = self.dropped_indexes.iter().find(|index| named(&found.table.indexes, index).is_none())
        {
            return Err(refusal!(NoIndexOnOldTable { index, table: found }));
        }
        // Rows that are put elsewhere do not mind whether the copy is there: they go first.
        let mut all: Drafts =
            self.other_inserts.iter().map(|insert| rule.plan_another(insert)).collect::<Planned>()?;

        // What points at the copy means the table.
        let renamed = self.definition.renamed(&self.interim, &found.name).ok_or(Refused::Unreadable)?;
        let Table { indexes, triggers, .. } = self.definition.table.clone();
        let mut becomes = Table { indexes, triggers, ..renamed.table };
        // Introspection spells `varchar(10)` with spaces, which is no other type.
        let bare = |column: &Column| column.data_type.replace(' ', "");
        for column in &mut becomes.columns {
            if let Some(old) = column_of(&found.table, &column.name).filter(|old| bare(old) == bare(column)) {
                column.data_type.clone_from(&old.data_type);
            }
        }
        let (values, purpose) =
            (self.values(&found.table, &becomes)?, format!("replace {found} with its rebuilt copy"));
        let copy = copy_name(&found.name);
        let create = format!("CREATE TABLE {} {}", quote(&copy), for_table(&renamed.text, &copy));
        let redefinition = Redefinition {
            found,
            becomes: &becomes,
            values,
            added: definition::added_columns(rule.catalog, &found.name),
            purpose,
        };
        let mut steps = redefinition.steps_as_written(create, self.belongings)?;
        if let Some(make_copy) = steps.iter_mut().find(|draft| draft.step.phase == Phase::Expand) {
            let keys = redefinition.new_foreign_keys();
            make_copy.require(keys.filter_map(|key| orphans::none(rule.catalog, &found.name, key)));
        }

        let triggers = found.table.triggers.keys().filter(|name| named(&becomes.triggers, name).is_none());
        let indexes =
            found.table.indexes.keys().filter(|name| named(&becomes.indexes, name).is_none() && !is_helper(name));
        let lost = triggers.map(|name| ("trigger", name)).chain(indexes.map(|name| ("index", name)));
        let drafts = on(found, steps).touching([&self.interim]).instead_of(LOCK.rewriting(found, found.rows));
        let drafts =
            drafts.with_hazard(hazard!(TakenTogether { count: self.length })).with_hazards(redefinition.hazards());
        let drafts = drafts.with_hazards(redefinition.late_keys().filter(|_| rule.statement.is_of_upgrade()));
        let mut drafts = drafts.with_hazards(redefinition.late_nulls(rule.statement.is_of_upgrade()));
        for (name, index) in redefinition.early_unique_indexes() {
            drafts = found.with_unique_key(drafts, name, &index.key);
        }
        let drafts = drafts.with_hazards(
            redefinition.lost_columns().filter_map(|column| values_lost(rule.catalog, found, column)),
        );
        all.append(drafts.with_hazards(lost.map(|(kind, name)| hazard!(GoesWithOldTable { kind, name }))));
        for column in becomes.columns.iter().filter(|column| found.column(&column.name).is_err()) {
            rule.catalog.create_column(&found.name, &column.name.to_ascii_lowercase());
        }
        *rule.table_mut(found) = becomes;
        Ok(all)
    }

    /// Which column gets what.
    fn values(&self, old: &Table, new: &Table) -> Result<Vec<Value>, Refused> {
        let [old_columns, new_columns] = [old, new].map(|table| plain_values(table).into_iter());
        let columns = self.columns.clone().unwrap_or_else(|| new_columns.map(|value| value.column).collect());
        let expressions = match self.expressions == ["*"] {
            true => old_columns.map(|value| value.expression).collect(),
            false => self.expressions.clone(),
        };
        if columns.len() != expressions.len() {
            return Err(refusal!(ValueCount {
                table: self.name,
                values: expressions.len(),
                columns: columns.len()
            }));
        }
        let is_window = |pair: &[Token]| pair[0].is_symbol(")") && pair[1].is_word("over");
        if let Some(window) = expressions.iter().find(|one| tokens(one).windows(2).any(is_window)) {
            return Err(refusal!(CopyWithWindow { expression: window }));
        }
        // Such a column turns text into numbers where it can.
        let is_number = |column: &Column| !matches!(Affinity::of(column), Affinity::Text | Affinity::Blob);
        let copied = |expression: &str| old.columns.iter().find(|column| is_column(expression, &column.name));
        let value = |(column, expression): (String, String)| match copied(&expression) {
            None => Ok(Value { column, expression: as_string(&expression).unwrap_or(expression) }),
            Some(from) if !is_number(from) && column_of(new, &column).is_some_and(is_number) => {
                Err(refusal!(NumericAffinity { column, expression }))
            }
            Some(from) => Ok(Value { column, expression: quote(&from.name) }),
        };
        let is_rowid = |name: &String| {
            column_of(new, name).is_none() && ROWID_NAMES.iter().any(|rowid| rowid.eq_ignore_ascii_case(name))
        };
        // The plain statements would number the rows again, and a full-text index would find other rows until it is rebuilt.
        let rowid = hidden_rowid(old, new).filter(|_| !columns.iter().any(is_rowid));
        columns.into_iter().zip(expressions).map(value).chain(rowid.map(Ok)).collect()
    }
}

/// SQLite takes a name in double quotes for a string if no column has it.
fn as_string(expression: &str) -> Option<String> {
    let [name] = &tokens(expression)[..] else { return None };
    (name.text.starts_with('"') && !ROWID_NAMES.iter().any(|rowid| name.names(rowid)))
        .then(|| lockstep_sql::literal(Engine::Sqlite, &name.value))
}

/// Notes the index or trigger that the statement creates on the table `name`, and returns its SQL. `None`: it does something else.
fn add_belonging(table: &mut Table, name: &str, statement: Statement) -> Option<String> {
    match statement {
        Statement::CreateIndex(index) if index.table.eq_ignore_ascii_case(name) => {
            add_index(table, &index);
            Some(index.sql)
        }
        Statement::CreateTrigger(trigger) if trigger.table.eq_ignore_ascii_case(name) => {
            table.triggers.insert(trigger.object.name, trigger.sql.clone());
            Some(trigger.sql)
        }
        _ => None,
    }
}
