//! Rebuilds as people write them, in the form in which they are recognised.

use super::computed_columns;
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{find_index as find, named};
use crate::name::quote;
use crate::rules::rewrite::table_name;
use crate::rules::sqlite::table::rebuild_script::{Rebuild, table_rename};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::sqlite;
use lockstep_sql::sqlite::dml::{Insert, Source, Write, WriteRows};
use lockstep_sql::sqlite::object::{CreateIndex, Object, ObjectKind};
use lockstep_sql::sqlite::table::{CreateTable, TableBody};
use lockstep_sql::sqlite::text::{self, includes, renaming, uses};
use lockstep_sql::token::{Reader, Token, verbatim};

/// CREATE TABLE, INSERT, DROP TABLE and the rename.
const CORE_STATEMENTS: usize = 4;

/// How far apart the statements of one rebuild may be.
const SPAN_MAX: usize = 200;

/// The statements from the first to the last one of a rebuild.
#[derive(Default)]
struct Parts<'a> {
    /// They put rows of the old table into other new tables.
    earlier: Vec<ScriptStatement>,
    core: Vec<ScriptStatement>,
    /// Of the new table.
    indexes: Vec<(&'a ScriptStatement, &'a CreateIndex)>,
    /// They do the same after the rebuild.
    others: Vec<ScriptStatement>,
    /// The tables that those create.
    created: Vec<String>,
    count: usize,
}

/// Rewrites the rebuild that begins with the first statement: its four statements in a row, without an alias or a join, and then its
/// indexes. Returns how many statements that replaces.
pub(super) fn of(statements: &[ScriptStatement], catalog: &Catalog) -> Option<(usize, Vec<ScriptStatement>)> {
    let statements = &statements[..statements.len().min(SPAN_MAX)];
    let (table, interim) = names(statements)?;
    let Parts { earlier, mut core, indexes, mut others, mut count, .. } =
        Parts::of(statements, [table.clone(), interim], catalog)?;
    let fills = computed_columns::out_of_join(&mut core, catalog);
    let known = match fills {
        Some(_) => named(&catalog.schema.tables, &table)?.0.clone(),
        None => Rebuild::read(&core, catalog)?.table,
    };

    // The swap keeps the name's case.
    let last = core.last_mut()?;
    let other_case = table_rename(last.sqlite()?).filter(|(_, to)| *to != known).map(|(from, to)| {
        *last = last.with_sql(Engine::Sqlite, &renaming(&from, &known));
        last.with_sql(Engine::Sqlite, &renaming(&known, &to))
    });
    let mut all = [earlier, fills.unwrap_or_default(), core].concat();
    all.extend(indexes.into_iter().map(|(statement, index)| on_table(statement, index, &known)));

    // The indexes of several rebuilds often come last. A table must not be without them in between.
    let old_indexes = &catalog.schema.tables[&known].indexes;
    for statement in statements[count..].iter().take_while(|one| leaves_alone(one, &known)) {
        let is_own = index_of(statement).is_some_and(|CreateIndex { table, object, .. }| {
            table.eq_ignore_ascii_case(&known)
                && (others.is_empty() || named(old_indexes, &object.name).is_some())
                && !others.iter().any(|other| uses(&other.sql, &object.name))
        });
        if is_own { &mut all } else { &mut others }.push(statement.clone());
        count += 1;
    }
    all.extend(other_case.into_iter().chain(others));
    Some((count, all))
}

/// True for a statement that an index of the table can overtake.
fn leaves_alone(statement: &ScriptStatement, table: &str) -> bool {
    statement.directives.is_empty()
        && statement.sqlite().is_some_and(|typed| match typed {
            sqlite::Statement::CreateIndex(_) | sqlite::Statement::CreateTable(_) => true,
            _ => typed.updated_or_emptied_table().is_none() && !uses(&statement.sql, table),
        })
}

/// The name of the table, and its name while it is not in place.
fn names(statements: &[ScriptStatement]) -> Option<(String, String)> {
    let first = statements.first()?.sqlite()?;
    let sqlite::Statement::CreateTable(create) = first else { return table_rename(first) };
    let mut renames = statements.iter().filter_map(ScriptStatement::sqlite).filter_map(table_rename);
    renames.find(|(from, _)| from.eq_ignore_ascii_case(&create.object.name)).map(|(from, to)| (to, from))
}

impl<'a> Parts<'a> {
    fn of(statements: &'a [ScriptStatement], names: [String; 2], catalog: &Catalog) -> Option<Self> {
        let (_, old) = named(&catalog.schema.tables, &names[0])?;
        let (mut parts, mut new_table, mut dropped) = (Self::default(), None, Vec::new());
        while parts.core.len() < CORE_STATEMENTS {
            let statement = statements.get(parts.count).filter(|one| one.directives.is_empty())?;
            parts.count += 1;
            match statement.sqlite()? {
                sqlite::Statement::CreateIndex(index) if Some(&index.table) == new_table => {
                    // IF NOT EXISTS may find an index of the old table.
                    let Object { name, is_conditional, .. } = &index.object;
                    (includes(&dropped, name) || (!is_conditional && find(catalog, name).is_none()))
                        .then_some(())?;
                    parts.indexes.push((statement, index));
                }
                // It goes with the old table.
                sqlite::Statement::Drop(Object { kind: ObjectKind::Index, name, is_conditional })
                    if named(&old.indexes, name).is_some()
                        || (*is_conditional && find(catalog, name).is_none()) =>
                {
                    let earlier = &statements[..parts.count - 1];
                    (!earlier
                        .iter()
                        .filter_map(index_of)
                        .any(|index| index.object.name.eq_ignore_ascii_case(name)))
                    .then_some(())?;
                    dropped.push(name.clone());
                }
                sqlite::Statement::WriteRows(write) if Some(&write.table) == new_table && parts.has_copied() => {
                    let source = names.iter().find(|name| !name.eq_ignore_ascii_case(&write.table))?;
                    // After the swap it would fire triggers and cascades, and read the new table for the old one.
                    let can_follow = old.triggers.is_empty()
                        && !write.effects.contains(&lockstep_sql::Write::Delete)
                        && !uses(&statement.sql, source);
                    let moved = table_name::replaced(Engine::Sqlite, statement, &write.table, &names[0]);
                    parts.others.push(moved.filter(|_| can_follow)?);
                }
                typed if subject(typed).is_some_and(|table| includes(&names, table)) => {
                    if let sqlite::Statement::CreateTable(create) = typed {
                        new_table = Some(&create.object.name);
                    }
                    parts.core.push(without_alias(statement).unwrap_or_else(|| statement.clone()));
                }
                sqlite::Statement::WriteRows(WriteRows { table, action: Write::Insert(_), .. })
                    if includes(&parts.created, table) && uses(&statement.sql, &names[0]) =>
                {
                    parts.bring_forward(statement, &names[1])?;
                }
                // The rename carries a new child's foreign key along.
                sqlite::Statement::CreateTable(_) if new_table == Some(&names[1]) => {
                    let is_parent = |tokens: &[Token], at: usize| {
                        tokens[..at].last().is_some_and(|last| last.is_word("references"))
                    };
                    let create = verbatim(&text::renamed_where(&statement.sql, &names[1], &names[0], is_parent));
                    parts.postpone(&statement.with_sql(Engine::Sqlite, &create), &names, catalog)?;
                }
                _ => parts.postpone(statement, &names, catalog)?,
            }
        }
        let needs_others = parts.core.iter().any(|one| parts.created.iter().any(|table| uses(&one.sql, table)));
        (!needs_others).then_some(parts)
    }

    fn has_copied(&self) -> bool {
        self.core.iter().any(|statement| matches!(statement.sqlite(), Some(sqlite::Statement::WriteRows(_))))
    }

    /// Moves an INSERT that reads the old table before the rebuild, with the tables that were created so far.
    fn bring_forward(&mut self, insert: &ScriptStatement, interim: &str) -> Option<()> {
        let only_adds = |statement: &ScriptStatement| {
            matches!(statement.sqlite(), Some(sqlite::Statement::CreateTable(_) | sqlite::Statement::WriteRows(_)))
        };
        let is_of_other_table = |one: &ScriptStatement| {
            one.sqlite().and_then(subject).is_some_and(|table| includes(&self.created, table))
        };
        let can_lead =
            self.core.iter().chain(&self.others).all(only_adds) && self.others.iter().all(is_of_other_table);
        (can_lead && !uses(&insert.sql, interim)).then(|| {
            self.earlier.append(&mut self.others);
            self.earlier.push(insert.clone());
        })
    }

    /// `None` unless the statement is independent of the rebuild, as those of another rebuild are.
    fn postpone(&mut self, statement: &ScriptStatement, names: &[String; 2], catalog: &Catalog) -> Option<()> {
        let is_independent = match without_alias(statement).as_ref().unwrap_or(statement).sqlite()? {
            sqlite::Statement::CreateTable(CreateTable { object, body: TableBody::Columns(_), .. }) => {
                self.created.push(object.name.clone());
                !uses(&statement.sql, &names[1]) && named(&catalog.schema.tables, &object.name).is_none()
            }
            _ if names.iter().any(|name| uses(&statement.sql, name)) => false,
            sqlite::Statement::WriteRows(WriteRows {
                table,
                action: Write::Insert(Some(Insert { source: Source::Table { table: source, expressions }, .. })),
                ..
            }) => {
                includes(&self.created, table)
                    && named(&catalog.schema.tables, source).is_some()
                    && !expressions.iter().any(|expression| uses(expression, "select"))
            }
            sqlite::Statement::Pragma(_) | sqlite::Statement::Drop(_) | sqlite::Statement::CreateIndex(_) => true,
            other => table_rename(other).is_some_and(|(from, _)| includes(&self.created, &from)),
        };
        is_independent.then(|| self.others.push(statement.clone()))
    }
}

/// The table that a statement creates, writes, alters or drops.
fn subject(statement: &sqlite::Statement) -> Option<&str> {
    match statement {
        sqlite::Statement::CreateTable(create) => Some(&create.object.name),
        sqlite::Statement::WriteRows(write) => Some(&write.table),
        sqlite::Statement::AlterTable(alter) => Some(&alter.table),
        _ => statement.dropped_table(),
    }
}

fn index_of(statement: &ScriptStatement) -> Option<&CreateIndex> {
    if let sqlite::Statement::CreateIndex(index) = statement.sqlite()? { Some(index) } else { None }
}

fn on_table(
    statement: &ScriptStatement,
    CreateIndex { object, is_unique, key, .. }: &CreateIndex,
    table: &str,
) -> ScriptStatement {
    let (kind, key) = (if *is_unique { "UNIQUE INDEX" } else { "INDEX" }, text::for_table(&key.text, table));
    statement.with_sql(Engine::Sqlite, &format!("CREATE {kind} {} ON {}{key}", quote(&object.name), quote(table)))
}

/// `None` unless it ends in `FROM table [AS] alias`, and has no subquery.
fn without_alias(insert: &ScriptStatement) -> Option<ScriptStatement> {
    let tokens = text::tokens(&insert.sql);
    let mut rest = Reader::new(&tokens);
    let mut kept = [rest.take_until(&["from"]).rest, rest.take(2).rest].concat();
    rest.word("as");
    let alias = rest.name().filter(|_| rest.is_empty())?;
    while let Some(at) = kept.windows(3).position(|near| near[0].names(&alias) && near[1].is_symbol(".")) {
        kept.drain(at..at + 2);
        kept[at].gap.push(' ');
    }
    let queries = tokens.iter().filter(|token| token.is_word("select")).count();
    (queries == 1).then(|| insert.with_sql(Engine::Sqlite, &verbatim(&kept)))
}
