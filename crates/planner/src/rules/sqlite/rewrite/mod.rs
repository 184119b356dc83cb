//! A rebuild that both adds and takes away becomes two: one to the table's [interim] definition, which serves both releases, and one to
//! its last definition after the other statements, which waits for the old release to leave.

mod as_rebuild;
mod column_swap;
mod computed_columns;
mod early_drop;
mod from_query;
mod plain_form;
mod recreated_table;
mod rename;
mod renames_last;
mod round_trip;

use self::rename::Rename;
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, keys_to, named};
use crate::name::{joined, own, quote, quoted_list};
use crate::rules::plan;
use crate::rules::sqlite::dialect::unless_opaque;
use crate::rules::sqlite::table::copy::{Value, plain_values};
use crate::rules::sqlite::table::definition::{added_columns, belongings, is_mandatory, keys, write_table};
use crate::rules::sqlite::table::drop_table::is_replaced;
use crate::rules::sqlite::table::interim;
use crate::rules::sqlite::table::rebuild_script::{Rebuild, with_other_inserts_first};
use crate::rules::sqlite::table::redefine::keeps_values;
use crate::script::ScriptStatement;
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::{ConstraintKind, Index, Table};
use lockstep_sql::sqlite::dml::{Insert, Source, Write, WriteRows};
use lockstep_sql::sqlite::object::{CreateTrigger, ObjectKind};
use lockstep_sql::sqlite::table::Alteration;
use lockstep_sql::sqlite::{self as syntax, text};
use lockstep_sql::token::Token;
use std::collections::BTreeMap;

/// A table that has its interim definition.
#[derive(Clone)]
struct Pending {
    /// The rebuild that it stands for.
    origin: ScriptStatement,
    /// What the last rebuild puts in the place of a NULL.
    fills: Vec<Value>,
    /// The table that the written rebuild gives, and its definition with comments and constraint names.
    written: (Table, String),
}

struct Rewriter {
    target: Target,
    /// After the written statements so far.
    plain: Catalog,
    /// After the rewritten ones.
    actual: Catalog,
    pending: BTreeMap<String, Pending>,
    /// Those that the written statements create, in their order.
    triggers: Vec<CreateTrigger>,
    statements: Vec<ScriptStatement>,
}

/// See [`crate::rules::rewrite::simplified`]. `None`: the written statements or the others are refused.
pub(crate) fn simplified(
    target: Target,
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<Vec<ScriptStatement>> {
    let mut rest = with_other_inserts_first(statements);
    let mut plain = catalog.clone();
    for (name, table) in &mut plain.schema.tables {
        *table = catalog.as_written(name, std::mem::take(table));
    }
    let actual = plain.clone();
    let triggers = Vec::from_iter(statements.iter().filter_map(|statement| match statement.sqlite()? {
        syntax::Statement::CreateTrigger(trigger) => Some(trigger.clone()),
        _ => None,
    }));
    let mut rewriter =
        Rewriter { target, plain, actual, pending: BTreeMap::new(), triggers, statements: Vec::new() };
    while !rest.is_empty() {
        normalize(&mut rest, 0, &rewriter.plain);
        if let Some((count, rebuild)) = as_rebuild::of(&rewriter, &rest) {
            rest.splice(..count, rebuild);
        }
        let rebuild = Rebuild::read(&rest, &rewriter.plain).map(|rebuild| {
            let before = rewriter.plain.schema.tables[&rebuild.table].clone();
            (rebuild, before)
        });
        let mut after = rewriter.plain.clone();
        let (mut taken, planned) = plan(target, &rest, &mut after);
        planned.ok()?;
        if rest[0]
            .sqlite()
            .and_then(syntax::Statement::dropped_table)
            .is_some_and(|table| is_replaced(&rewriter.plain, table, &rest[1..]))
        {
            // The drop is allowed only together with that rename.
            (after, taken) = (catalog_after(target, &rest[1..2], after)?, 2);
        }
        let (written, later) = rest.split_at(taken);

        let split = rebuild.and_then(|(rebuild, before)| {
            rewriter.split(&rebuild, [&before, &after.schema.tables[&rebuild.table]], written, later)
        });
        if split.is_none() && rewriter.rename_pending(written, &after).is_none() {
            let dropped = written[0].sqlite().and_then(syntax::Statement::dropped_table);
            let is_due = |table: &&String| {
                written.iter().any(|statement| needs_last_definition(statement, table))
                    || dropped
                        .is_some_and(|parent| keys_to(&rewriter.actual, parent).any(|(child, ..)| child == *table))
            };
            for table in Vec::from_iter(rewriter.pending.keys().filter(is_due).cloned()) {
                rewriter.finish(&table)?;
            }
        }
        rewriter.push(split.as_deref().unwrap_or(written))?;
        rewriter.plain = after;
        rest.drain(..taken);
    }
    for table in Vec::from_iter(rewriter.pending.keys().cloned()) {
        rewriter.finish(&table)?;
    }
    Some(rewriter.statements)
}

/// Brings the statements from this position on into a form in which the first one has a rule.
fn normalize(statements: &mut Vec<ScriptStatement>, at: usize, catalog: &Catalog) {
    if let Some((count, rebuild)) = round_trip::as_rebuild(&statements[at..], catalog) {
        statements.splice(at..at + count, rebuild);
    }
    while early_drop::postpone(&mut statements[at..], catalog) {}
    if let Some((count, rebuild)) = plain_form::of(&statements[at..], catalog) {
        statements.splice(at..at + count, rebuild);
    }
}

/// See [`crate::rules::rewrite::apart`].
pub(crate) fn rearranged(
    target: Target,
    statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let statements = from_query::apart(statements, catalog);
    let mut statements = recreated_table::as_rebuilds(with_other_inserts_first(&statements), catalog);
    super::cascade::mark(&mut statements);
    renames_last::of(target, statements.clone(), catalog).unwrap_or(statements)
}

/// True when the statements begin with a rebuild after which the column is NOT NULL.
pub(crate) fn forbids_null(statements: &[ScriptStatement], catalog: &Catalog, table: &str, column: &str) -> bool {
    Rebuild::read(statements, catalog)
        .is_some_and(|rebuild| rebuild.table == table && text::includes(&rebuild.required, column))
}

/// False for a statement that does the same beside a table's interim definition.
fn needs_last_definition(statement: &ScriptStatement, table: &str) -> bool {
    let tokens = text::tokens(&statement.sql);
    let begins_item = |token: &Token| {
        ["select", "distinct", "all", "returning", ",", "."].contains(&token.text.to_lowercase().as_str())
    };
    let takes_all_columns = tokens.windows(2).any(|pair| pair[1].is_symbol("*") && begins_item(&pair[0]));
    let is_harmless = match unless_opaque(statement) {
        None => return true,
        Some(syntax::Statement::AlterTable(alter)) => matches!(alter.action, Alteration::AddColumn(_)),
        Some(syntax::Statement::Drop(object)) => object.kind != ObjectKind::Table,
        Some(syntax::Statement::WriteRows(WriteRows { action: Write::Insert(insert), .. })) => {
            matches!(
                insert,
                Some(Insert { columns: Some(_), source: Source::Values { .. } | Source::Table { .. } })
            )
        }
        Some(_) => true,
    };
    text::mentions(&tokens, table) && (takes_all_columns || !is_harmless)
}

/// True for a job, and for an UPDATE that names the column.
fn may_set(statement: &ScriptStatement, table: &str, column: &str) -> bool {
    let updated = statement.sqlite().and_then(syntax::Statement::updated_or_emptied_table);
    statement.job().is_some()
        || (updated.is_some_and(|updated| updated.eq_ignore_ascii_case(table))
            && text::uses(&statement.sql, column))
}

/// The catalog after the statements. `None` if one is refused.
fn catalog_after(target: Target, mut statements: &[ScriptStatement], mut catalog: Catalog) -> Option<Catalog> {
    while !statements.is_empty() {
        let (taken, planned) = plan(target, statements, &mut catalog);
        statements = planned.ok().map(|_| &statements[taken..])?;
    }
    Some(catalog)
}

impl Rewriter {
    fn push(&mut self, statements: &[ScriptStatement]) -> Option<()> {
        self.statements.extend_from_slice(statements);
        self.actual = catalog_after(self.target, statements, std::mem::take(&mut self.actual))?;
        Some(())
    }

    /// The rebuild to the interim definition. `None`: the written one is planned.
    fn split(
        &mut self,
        rebuild: &Rebuild,
        [before, after]: [&Table; 2],
        written: &[ScriptStatement],
        later: &[ScriptStatement],
    ) -> Option<Vec<ScriptStatement>> {
        let (name, origin) = (&rebuild.table, &written[0]);
        let actual =
            self.actual.schema.tables.get(name).filter(|_| written.iter().all(|one| one.directives.is_empty()))?;
        let mut table = interim::between(actual, after)?;
        let mut last_values = rebuild.values.clone();
        last_values.retain(|value| !later.iter().any(|statement| may_set(statement, name, &value.column)));
        interim::default_to_constants(&mut table, [actual, after], &last_values);
        interim::drop_unused_defaults(&mut table, after, &added_columns(&self.plain, name));

        // The old release's later writes would not reach a column that is computed from one of its own.
        let reads_dropped = |value: &Value| {
            before
                .columns
                .iter()
                .any(|old| column_of(after, &old.name).is_none() && text::uses(&value.expression, &old.name))
        };
        let is_converted = |value: &Value| {
            column_of(before, &value.column).is_some() && !keeps_values(&value.expression, &value.column)
        };
        let is_given = |name: &String| rebuild.values.iter().any(|value| value.column.eq_ignore_ascii_case(name));
        let loses_values = after.columns.iter().any(|column| {
            let is_kept = column_of(before, &column.name).is_some()
                && (is_given(&column.name) || column.generated.is_some());
            column_of(actual, &column.name).is_some() && !is_kept
        });
        if loses_values || rebuild.values.iter().any(|value| reads_dropped(value) || is_converted(value)) {
            return None;
        }
        let (is_unchanged, is_last) = (interim::is_same(&table, actual), interim::is_same(&table, after));
        let is_named_later = later.iter().any(|statement| text::mentions(&text::tokens(&statement.sql), name));
        let replaces_null = |value: &&Value| {
            !text::is_column(&value.expression, &value.column)
                && column_of(before, &value.column).is_some_and(|column| column.nullable)
        };
        let updates =
            Vec::from_iter(rebuild.values.iter().filter(replaces_null).map(|value| updating(origin, name, value)));
        let is_missing = |key: &&Vec<String>| !keys(&table, ConstraintKind::Unique).any(|own| own == *key);
        let new_keys = Vec::from_iter(keys(after, ConstraintKind::Unique).filter(is_missing));
        let can_wait = is_unchanged && !is_named_later && new_keys.is_empty();
        if !self.pending.contains_key(name) && updates.is_empty() && (is_last || can_wait) {
            return None;
        }

        // The new release's upserts need its keys at once.
        table.indexes.extend(new_keys.into_iter().map(|key| stand_in_for_key(name, key)));
        let is_new = |value: &&Value| {
            column_of(actual, &value.column).is_none() && column_of(after, &value.column).is_some()
        };
        let values = [plain_values(actual), rebuild.values.iter().filter(is_new).cloned().collect()].concat();
        let (kept, added): (BTreeMap<_, _>, _) =
            table.indexes.clone().into_iter().partition(|(index, _)| actual.indexes.contains_key(index));
        let statements = if interim::is_same(&Table { indexes: kept, ..table.clone() }, actual) {
            let indexes = belongings(&Table { indexes: added, ..Table::default() });
            indexes.iter().map(|sql| origin.with_sql(Engine::Sqlite, sql)).collect()
        } else {
            self.rebuilding(origin, name, &table, None, &values)?
        };

        let is_fill = |value: &&Value| match (column_of(before, &value.column), column_of(after, &value.column)) {
            (Some(_), Some(column)) => !column.nullable && replaces_null(value),
            (_, column) => {
                column.is_some_and(is_mandatory)
                    && column_of(&table, &value.column).is_some_and(|now| now.nullable)
            }
        };
        let mut fills = self.pending.remove(name).map(|pending| pending.fills).unwrap_or_default();
        fills.extend(rebuild.values.iter().filter(is_fill).cloned());
        self.pending.insert(
            name.clone(),
            Pending { origin: origin.clone(), fills, written: (after.clone(), rebuild.definition.clone()) },
        );
        Some([statements, updates].concat())
    }

    /// Lets the last rebuild of a table follow these statements, if they only rename it or its columns. They lead to `after`.
    fn rename_pending(&mut self, written: &[ScriptStatement], after: &Catalog) -> Option<()> {
        let renames: Vec<Rename> = written.iter().map(Rename::of).collect::<Option<_>>()?;
        let (old_name, pending) = named(&self.pending, renames[0].table_before())?;
        let (old_name, Pending { origin, mut fills, written: (mut then, mut text) }) =
            (old_name.clone(), pending.clone());
        let (name, table) = named(&after.schema.tables, renames[0].table_after())?;
        // The interim definition may still have a new name, or a trigger.
        catalog_after(self.target, written, self.actual.clone())?;

        for rename in &renames {
            match rename {
                Rename::Table { from, .. } if fills.iter().any(|fill| text::uses(&fill.expression, from)) => {
                    return None;
                }
                Rename::Table { .. } => {}
                Rename::Column(rename) => {
                    let back = rename.reversed();
                    fills = fills.iter().map(|fill| back.undo_in_value(fill)).collect::<Option<_>>()?;
                    text = back.undo_in_definition(&text, name)?;
                }
            }
        }
        if has_same_definition(&then, &self.plain.schema.tables[&old_name]) && !text::uses(&text, &old_name) {
            then = table.clone();
        }
        self.pending.remove(&old_name);
        self.pending.insert(name.clone(), Pending { origin, fills, written: (then, text) });
        Some(())
    }

    /// Adds the rebuild to the definition that the written statements have given a table so far.
    fn finish(&mut self, name: &str) -> Option<()> {
        let (Pending { origin, fills, written: (then, text) }, table) =
            (self.pending.remove(name)?, self.plain.schema.tables.get(name)?);
        let mut values = plain_values(table);
        for fill in fills {
            if let Some(value) = values.iter_mut().find(|value| value.column.eq_ignore_ascii_case(&fill.column)) {
                value.expression = format!("coalesce({}, {})", value.expression, fill.expression);
            }
        }
        let is_as_written = has_same_definition(&then, table);
        let statements = self.rebuilding(&origin, name, table, is_as_written.then_some(&text), &values)?;
        self.push(&statements)
    }

    /// As [`rebuilding`]. The triggers of the written statements come last, in their order: SQLite fires the newest one first.
    fn rebuilding(
        &self,
        origin: &ScriptStatement,
        name: &str,
        table: &Table,
        text: Option<&String>,
        values: &[Value],
    ) -> Option<Vec<ScriptStatement>> {
        let mut rest = table.clone();
        let as_written = |CreateTrigger { object, sql, .. }: &CreateTrigger| {
            let present = rest.triggers.remove(&object.name)?;
            let sql = if present == *sql { present } else { text::definition_of(&object.name, &present) };
            Some(origin.with_sql(Engine::Sqlite, &sql))
        };
        let newest_first = Vec::from_iter(self.triggers.iter().rev().filter_map(as_written));
        let mut statements = rebuilding(origin, name, &rest, text, values)?;
        statements.extend(newest_first.into_iter().rev());
        Some(statements)
    }
}

/// A unique index with its name. The table's last rebuild drops it.
fn stand_in_for_key(table: &str, key: &[String]) -> (String, Index) {
    let name = own("key", &[table, &key.join("_")]);
    let definition = format!("CREATE UNIQUE INDEX {} ON {} ({})", quote(&name), quote(table), quoted_list(key));
    (name, Index { unique: true, valid: true, definition })
}

fn has_same_definition(one: &Table, other: &Table) -> bool {
    one.columns == other.columns && one.constraints == other.constraints
}

/// The new release and later statements must read what a rebuild puts in the place of a NULL.
fn updating(origin: &ScriptStatement, table: &str, Value { column, expression }: &Value) -> ScriptStatement {
    let (table, column) = (quote(table), quote(column));
    let sql = format!("UPDATE {table} SET {column} = {expression} WHERE {column} IS NULL");
    ScriptStatement { only_converts: true, ..origin.with_sql(Engine::Sqlite, &sql) }
}

/// The statements that give a table a definition, as tools write them. Without a `text`, it is written from the catalog.
fn rebuilding(
    origin: &ScriptStatement,
    name: &str,
    table: &Table,
    text: Option<&String>,
    values: &[Value],
) -> Option<Vec<ScriptStatement>> {
    let (interim, name) = (own("next", &[name]), quote(name));
    let columns = joined(values, ", ", |value| quote(&value.column));
    let expressions = joined(values, ", ", |value| value.expression.clone());
    let texts = [
        text.map(|text| format!("CREATE TABLE {} {text}", quote(&interim)))
            .or_else(|| write_table(&interim, table).ok())?,
        format!("INSERT INTO {} ({columns}) SELECT {expressions} FROM {name}", quote(&interim)),
        format!("DROP TABLE {name}"),
        format!("ALTER TABLE {} RENAME TO {name}", quote(&interim)),
    ];
    Some(texts.into_iter().chain(belongings(table)).map(|sql| origin.with_sql(Engine::Sqlite, &sql)).collect())
}
