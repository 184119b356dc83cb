//! What a statement of a step means for subscribers and publications.

use super::{Item, current_settings, jsonb};
use crate::postgres::commits::is_planned_loop;
use crate::postgres::small_index::without_concurrently;
use crate::statement::begins;
use lockstep_core::Engine;
use lockstep_sql::conditional::{Conditional, unless};
use lockstep_sql::generator::is_generator;
use lockstep_sql::postgres::{
    AlterTable, ColumnChange, ConstraintRule, Persistence, QualifiedName, Statement, TableAction, parse,
};
use lockstep_sql::token::{Token, opened, tokens, verbatim};
use lockstep_sql::{guard, kept};

/// Beginnings of statements that only write rows, or concern one session or server.
const LOCAL: [&[&str]; 22] = [
    &["insert"],
    &["update"],
    &["delete"],
    &["merge"],
    &["truncate"],
    &["copy"],
    &["set"],
    &["reset"],
    &["discard"],
    &["analyze"],
    &["vacuum"],
    &["reindex"],
    &["cluster"],
    &["refresh", "materialized", "view", "concurrently"],
    &["alter", "system"],
    &["alter", "database"],
    &["create", "database"],
    &["drop", "database"],
    &["create", "tablespace"],
    &["drop", "tablespace"],
    &["notify"],
    &["checkpoint"],
];

/// Beginnings of the statements that use the undo log. Each database keeps its own.
const OF_UNDO_LOG: [&str; 2] = ["SELECT lockstep.", "INSERT INTO lockstep.changed "];

#[derive(Debug, PartialEq)]
pub(super) enum Effect {
    /// A lock, or a check of Lockstep. Only the publisher runs it.
    Guard,
    /// Only the publisher runs it. Its rows arrive by replication.
    Local,
    /// It changes which tables are published.
    Publication,
    /// Its statements are sent one by one, because a subscriber may have only some of their tables.
    Conditional(Conditional),
    /// Any other block, or a call. The publisher runs it to see whether it changes the schema or rows.
    Code,
    CreateTable {
        name: QualifiedName,
        has_query: bool,
    },
    AlterTable(AlterTable),
    CreateTrigger {
        table: QualifiedName,
    },
    /// Any other DDL.
    Definition,
}

impl Effect {
    /// The effect of each statement of a transaction.
    pub(super) fn of_all(statements: &[String]) -> Vec<Self> {
        let mut temporary_tables = Vec::new();
        statements.iter().map(|sql| Self::of(sql, &mut temporary_tables)).collect()
    }

    fn of(sql: &str, temporary_tables: &mut Vec<String>) -> Self {
        let tokens = tokens(Engine::Postgres, sql);
        let is_about = |kind: &str| ["create", "alter", "drop"].iter().any(|verb| begins(&tokens, &[verb, kind]));
        if is_generator(sql) || OF_UNDO_LOG.iter().any(|head| sql.starts_with(head)) {
            return Self::Definition;
        }
        if guard::is_whole_block(sql) || begins(&tokens, &["lock"]) {
            return Self::Guard;
        }
        if let Some(block) = Conditional::parse(sql) {
            return Self::Conditional(block);
        }
        let keeps_data = kept::Call::parse(Engine::Postgres, sql).is_some();
        if LOCAL.iter().any(|words| begins(&tokens, words)) || is_about("subscription") || keeps_data {
            return Self::Local;
        }
        if is_about("publication") {
            return Self::Publication;
        }

        let mut creates = |name: QualifiedName, persistence, has_query| {
            if persistence != Persistence::Temporary && name.schema.as_deref() != Some("pg_temp") {
                return Self::CreateTable { name, has_query };
            }
            temporary_tables.push(name.name);
            Self::Local
        };
        match parse(sql).unwrap_or(Statement::Other) {
            Statement::CreateTable(create) => creates(create.name, create.persistence, false),
            Statement::CreateTableAs(create) => creates(create.name, create.persistence, true),
            // On a subscriber, the name could mean a permanent table.
            statement if is_on_any(&statement, temporary_tables) => Self::Local,
            Statement::AlterTable(alter) => Self::AlterTable(alter),
            Statement::CreateTrigger(create) => Self::CreateTrigger { table: create.trigger.table },
            _ if is_ddl(&tokens) && !is_about("table") || begins(&tokens, &["drop"]) => Self::Definition,
            _ if is_planned_loop(&tokens) && !may_write_rows(sql) => Self::Definition,
            _ => Self::Code,
        }
    }

    /// The statement as a subscriber runs it: inside a transaction, and without writing rows. `None` if no subscriber runs it.
    pub(super) fn item(&self, sql: &str) -> Option<Item> {
        let plain = Item { sql: without_concurrently(sql), is_generator: is_generator(sql), ..Item::default() };
        match self {
            Self::Guard | Self::Local | Self::Publication => None,
            Self::Conditional(Conditional { condition, statements }) => {
                let effects = Self::of_all(statements).into_iter().zip(statements);
                let items = Vec::from_iter(effects.filter_map(|(effect, sql)| effect.item(sql)));
                let run = format!("CALL lockstep.run_items({}, {})", jsonb(&items), current_settings());
                Some(Item { sql: unless(condition, &[run]), ..plain })
            }
            Self::CreateTable { has_query: true, .. } => Some(Item { sql: with_no_data(sql), ..plain }),
            Self::AlterTable(alter) if alter.actions.iter().any(is_needed_by_rows) => {
                Some(Item { needed_by: Some(alter.table.printed()), ..plain })
            }
            Self::Code => Some(Item { is_code: true, ..plain }),
            _ => Some(plain),
        }
    }

    /// True when a table may enter or leave a publication.
    pub(super) fn may_publish(&self) -> bool {
        use TableAction::{AttachPartition, DetachPartition, Rewrite, SetSchema};
        let moves =
            |action: &_| matches!(action, AttachPartition { .. } | DetachPartition(_) | Rewrite(_) | SetSchema(_));
        match self {
            Self::Publication | Self::CreateTable { .. } | Self::Code => true,
            Self::AlterTable(alter) => alter.actions.iter().any(moves),
            _ => false,
        }
    }
}

fn is_ddl(tokens: &[Token]) -> bool {
    ["create", "alter", "comment", "grant", "revoke", "refresh"].iter().any(|verb| begins(tokens, &[verb]))
}

fn may_write_rows(block: &str) -> bool {
    opened(Engine::Postgres, block)
        .iter()
        .any(|token| ["insert", "update", "delete"].iter().any(|verb| token.is_word(verb)))
}

fn is_on_any(statement: &Statement, temporary_tables: &[String]) -> bool {
    let is_temporary = |table: &QualifiedName| {
        table.schema.as_deref().is_none_or(|schema| schema == "pg_temp") && temporary_tables.contains(&table.name)
    };
    match statement {
        Statement::DropObjects(drop) => drop.objects.iter().any(|object| is_temporary(&object.name)),
        other => other.table().is_some_and(is_temporary),
    }
}

/// True for an action that decides the type of a column, or how rows are identified.
fn is_needed_by_rows(action: &TableAction) -> bool {
    match action {
        TableAction::AddColumn { .. } | TableAction::ReplicaIdentity(_) => true,
        TableAction::AlterColumn { change, .. } => {
            matches!(change, ColumnChange::SetType { .. } | ColumnChange::SetCollatedType { .. })
        }
        TableAction::AddConstraint(constraint) => {
            matches!(constraint.rule, ConstraintRule::KeyUsingIndex { is_primary: true, .. })
        }
        _ => false,
    }
}

fn with_no_data(create_table_as: &str) -> String {
    let mut tokens = tokens(Engine::Postgres, create_table_as);
    for ending in [&["with", "data"][..], &["with", "no", "data"]] {
        let start = tokens.len().saturating_sub(ending.len());
        if begins(&tokens[start..], ending) {
            tokens.truncate(start);
        }
    }
    format!("{} WITH NO DATA", verbatim(&tokens))
}

#[cfg(test)]
mod tests {
    use super::Effect;

    fn sent(statements: &[&str]) -> Vec<String> {
        let statements = Vec::from_iter(statements.iter().map(ToString::to_string));
        let effects = Effect::of_all(&statements);
        effects.iter().zip(&statements).filter_map(|(effect, sql)| Some(effect.item(sql)?.sql)).collect()
    }

    #[test]
    fn a_subscriber_writes_no_rows() {
        assert_eq!(
            sent(&["INSERT INTO t VALUES (1)", "TRUNCATE t", "CREATE TABLE u AS SELECT 1 WITH DATA"]),
            ["CREATE TABLE u AS SELECT 1 WITH NO DATA"]
        );
    }

    #[test]
    fn a_subscriber_keeps_the_namesake_of_a_temporary_table() {
        let statements =
            ["CREATE TEMP TABLE t (a int)", "ALTER TABLE t DROP a", "DROP TABLE t", "DROP TABLE public.t"];
        assert_eq!(sent(&statements), ["DROP TABLE public.t"]);
    }
}
