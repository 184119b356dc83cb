//! Reads what the statements of a revert do to stored data.

use crate::bookkeeping::written::last_name;
use crate::draft::statements_of;
use crate::name::{backquote, is_helper, quote};
use crate::rules::sqlite::new_table;
use crate::rules::usage::is_keyword;
use lockstep_core::{Engine, Step};
use lockstep_sql::log_copy::{Call, Task};
use lockstep_sql::mysql::clause::{Clause, PartitionAction, PartitionClause};
use lockstep_sql::mysql::dml::{RowChange, Tables};
use lockstep_sql::postgres::{AlterObject, ColumnChange, ObjectChange, ObjectKind, QualifiedName, TableAction};
use lockstep_sql::sqlite::dml::{Delete, Write, WriteRows};
use lockstep_sql::sqlite::table::{AlterTable, Alteration};
use lockstep_sql::token::{Reader, Token, opened, tokens};
use lockstep_sql::{mysql, postgres, sqlite};

/// Tables are named as in SQL, and columns without quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    DropTable(String),
    DropColumn {
        table: String,
        column: String,
    },
    /// Of MariaDB or MySQL.
    DropPartitions {
        table: String,
        names: Vec<String>,
    },
    RenameTable {
        from: String,
        to: String,
    },
    RenameColumn {
        table: String,
        from: String,
        to: String,
    },
    /// Converts the values of a table.
    Convert(String),
    /// Deletes all rows of a table.
    Empty(String),
    /// Puts a copy without this column in the table's place. The table itself is then called `retired`.
    Retire {
        table: String,
        retired: String,
        column: String,
    },
    /// Drops a sequence or an empty schema.
    DropOther(String),
    /// May drop values, in a way that cannot be followed or fenced. A computed name is empty.
    Hidden(String),
}

/// The effects of each statement of a step's revert.
pub(super) fn of_revert(engine: Engine, step: &Step) -> Vec<Vec<Effect>> {
    let statements = step.revert.as_ref().map_or(&[][..], statements_of);
    let typed = match engine {
        Engine::Postgres => Vec::from_iter(statements.iter().map(|sql| on_postgres(sql))),
        Engine::Mariadb | Engine::Mysql => Vec::from_iter(statements.iter().map(|sql| on_mysql(engine, sql))),
        Engine::Sqlite => on_sqlite(statements),
    };
    let complete =
        |(typed, sql): (Option<Vec<Effect>>, &String)| typed.unwrap_or_else(|| by_words(&opened(engine, sql)));
    typed.into_iter().zip(statements).map(complete).collect()
}

/// For a code block, dynamic SQL, and a statement that the parser does not know.
fn by_words(tokens: &[Token]) -> Vec<Effect> {
    const NO_COLUMN: &str = "check constraint foreign index key primary";

    let dropped_at = |at: usize| {
        let mut reader = Reader::new(&tokens[at..]);
        let mut effect: fn(String) -> Effect = Effect::Hidden;
        if reader.word("alter table") {
            reader.word("if exists");
            last_name(&mut reader);
            reader = reader
                .after("drop")
                .filter(|rest| !rest.rest.iter().take(1).any(|kind| is_keyword(kind, NO_COLUMN)))?;
            reader.word("column");
        } else if reader.word("drop sequence") {
            effect = Effect::DropOther;
        } else {
            reader.one_of(&["drop table", "drop column", "drop schema"])?;
        }
        reader.word("if exists");
        Some(last_name(&mut reader).unwrap_or_default()).filter(|name| !is_helper(name)).map(effect)
    };
    let may_drop =
        tokens.first().is_some_and(|first| is_keyword(first, "alter begin do drop execute if prepare set"));
    (0..tokens.len()).filter(|_| may_drop).filter_map(dropped_at).collect()
}

fn on_postgres(sql: &str) -> Option<Vec<Effect>> {
    let of_action = |table: &QualifiedName, action| {
        let renamed = |to: QualifiedName| Effect::RenameTable { from: table.to_string(), to: to.to_string() };
        match action {
            TableAction::DropColumn { column, .. } => {
                Some(Effect::DropColumn { table: table.to_string(), column })
            }
            TableAction::RenameColumn { from, to } => {
                Some(Effect::RenameColumn { table: table.to_string(), from, to })
            }
            TableAction::Rename(name) => Some(renamed(QualifiedName { name, ..table.clone() })),
            TableAction::SetSchema(schema) => {
                Some(renamed(QualifiedName { schema: Some(schema), ..table.clone() }))
            }
            TableAction::AlterColumn {
                change: ColumnChange::SetType { .. } | ColumnChange::SetCollatedType { .. },
                ..
            } => Some(Effect::Convert(table.to_string())),
            _ => None,
        }
    };
    Some(match postgres::parse(sql).ok()? {
        postgres::Statement::DropObjects(drop) => {
            let effect: fn(String) -> Effect = match drop.kind {
                ObjectKind::Table => Effect::DropTable,
                ObjectKind::Schema | ObjectKind::Type | ObjectKind::Domain | ObjectKind::Extension
                    if drop.cascade =>
                {
                    Effect::Hidden
                }
                ObjectKind::Schema | ObjectKind::Sequence => Effect::DropOther,
                _ => return Some(Vec::new()),
            };
            drop.objects.iter().map(|object| effect(object.name.to_string())).collect()
        }
        postgres::Statement::AlterTable(alter) => {
            alter.actions.into_iter().filter_map(|action| of_action(&alter.table, action)).collect()
        }
        postgres::Statement::AlterObject(AlterObject { change: ObjectChange::DropAttribute(name), .. }) => {
            vec![Effect::Hidden(name)]
        }
        postgres::Statement::Delete(delete) if delete.condition.is_none() && delete.using.is_empty() => {
            vec![Effect::Empty(delete.table.name.to_string())]
        }
        postgres::Statement::Do { .. } | postgres::Statement::Other => return None,
        _ => Vec::new(),
    })
}

fn on_mysql(engine: Engine, sql: &str) -> Option<Vec<Effect>> {
    if let Some(Call { task: Task::Swap { retired }, copy }) = Call::parse(sql) {
        let (table, retired) = (backquote(&copy.table), backquote(&retired));
        let retire = |column| Effect::Retire { table: table.clone(), retired: retired.clone(), column };
        return Some(copy.skipped.into_iter().map(retire).collect());
    }
    let of_clause = |table: &str, clause| {
        let table = backquote(table);
        match clause {
            Clause::DropColumn { name, .. } => Some(Effect::DropColumn { table, column: name }),
            Clause::RenameColumn { from, to } => Some(Effect::RenameColumn { table, from, to }),
            Clause::Change { from, new, .. } if from != new.name => {
                Some(Effect::RenameColumn { table, from, to: new.name })
            }
            Clause::Change { .. } => Some(Effect::Convert(table)),
            Clause::Partition(PartitionClause { action: PartitionAction::Drop(names), .. }) => {
                Some(Effect::DropPartitions { table, names })
            }
            Clause::Partition(PartitionClause { action: PartitionAction::Truncate, .. }) => {
                Some(Effect::Hidden(format!("rows of {table}")))
            }
            Clause::RenameTable { to } => Some(Effect::RenameTable { from: table, to: backquote(&to) }),
            _ => None,
        }
    };
    let tokens = tokens(engine, sql);
    let mut statement = Reader::new(&tokens);
    let is_wrapped = statement.word("set statement") && statement.skip_past("for");
    Some(match mysql::parse(engine, &if is_wrapped { statement.text() } else { sql.to_owned() }).ok()? {
        mysql::Statement::DropTables(drop) => {
            drop.names.iter().map(|name| Effect::DropTable(backquote(name))).collect()
        }
        mysql::Statement::DropObjects(drop) if drop.kind == mysql::object::ObjectKind::Sequence => {
            drop.names.into_iter().map(Effect::DropOther).collect()
        }
        mysql::Statement::AlterTable(alter) => {
            alter.clauses.into_iter().filter_map(|clause| of_clause(&alter.name, clause)).collect()
        }
        mysql::Statement::RenameTables(all) => Vec::from_iter(
            all.renames
                .iter()
                .map(|one| Effect::RenameTable { from: backquote(&one.from), to: backquote(&one.to) }),
        ),
        mysql::Statement::ChangeRows(RowChange {
            tables: Tables::One(table),
            assignments: None,
            condition: None,
            has_limit: false,
            ..
        }) => vec![Effect::Empty(backquote(&table))],
        mysql::Statement::Dynamic(_) | mysql::Statement::Unsupported(_) => return None,
        _ => Vec::new(),
    })
}

fn on_sqlite(sql: &[String]) -> Vec<Option<Vec<Effect>>> {
    let statements = Vec::from_iter(sql.iter().map(|sql| sqlite::parse(sql)));
    let of_statement = |at: usize| {
        Some(match statements[at].clone()? {
            sqlite::Statement::Drop(object) if object.kind == sqlite::object::ObjectKind::Table => {
                rebuild(&statements, sql, at, &object.name)
                    .unwrap_or_else(|| vec![Effect::DropTable(quote(&object.name))])
            }
            sqlite::Statement::AlterTable(AlterTable { table: name, action }) => {
                let is_rebuilt =
                    statements[..at].iter().flatten().filter_map(new_table).any(|(new, _)| new == name);
                let table = quote(&name);
                Vec::from_iter(match action {
                    Alteration::DropColumn(column) => Some(Effect::DropColumn { table, column }),
                    Alteration::RenameColumn(one) => {
                        Some(Effect::RenameColumn { table, from: one.from, to: one.to })
                    }
                    Alteration::RenameTo(to) if !is_rebuilt => {
                        Some(Effect::RenameTable { from: table, to: quote(&to) })
                    }
                    Alteration::RenameTo(_) | Alteration::AddColumn(_) | Alteration::Constraint(_) => None,
                })
            }
            sqlite::Statement::WriteRows(WriteRows {
                table,
                action: Write::Delete(Some(Delete { condition: None })),
                ..
            }) => vec![Effect::Empty(quote(&table))],
            _ => Vec::new(),
        })
    };
    (0..sql.len()).map(of_statement).collect()
}

/// The effects of the `DROP TABLE` at `at`, if a copy that the revert has filled takes the table's place.
///
/// The planner's own revert then defines the dropped table again under the copy's name, which shows the columns that were not copied.
fn rebuild(
    statements: &[Option<sqlite::Statement>],
    sql: &[String],
    at: usize,
    table: &str,
) -> Option<Vec<Effect>> {
    let (before, after) = statements.split_at(at);
    let copy = after.iter().flatten().find_map(|statement| match statement {
        sqlite::Statement::AlterTable(AlterTable { table: copy, action: Alteration::RenameTo(to) })
            if to == table =>
        {
            Some(copy)
        }
        _ => None,
    })?;
    let fills = |statement: &Option<sqlite::Statement>| matches!(statement, Some(sqlite::Statement::WriteRows(WriteRows { table, .. })) if table == copy);
    let fill = tokens(Engine::Sqlite, &sql[before.iter().position(fills)?]);
    let (_, dropped) = after.iter().flatten().filter_map(new_table).find(|(name, _)| name == copy)?;

    let lost =
        dropped.table.columns.into_iter().filter(|column| !fill.iter().any(|token| token.names(&column.name)));
    let lost = lost.map(|column| Effect::DropColumn { table: quote(table), column: column.name });
    Some(lost.chain([Effect::Convert(quote(table))]).collect())
}
