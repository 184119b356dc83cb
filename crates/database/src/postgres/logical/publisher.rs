//! The publisher's side: adds calls of the procedures in `publisher.sql` and `column_lists.sql` to a step's statements.
//!
//! The calls travel with the statements, so they cost no round trip while a table is locked.

use super::effect::Effect;
use super::{Item, current_settings, jsonb};
use crate::error::Error;
use crate::job::{Job, Subscribers};
use crate::postgres::connect::meaning;
use crate::postgres::protection;
use crate::postgres::transaction::Run;
use crate::statement::{literal, quote};
use lockstep_core::Engine;
use lockstep_core::step::Assertion;
use lockstep_sql::column_copy::ColumnCopy;
use lockstep_sql::conditional::{Conditional, dollar_quoted, unless};
use lockstep_sql::postgres::{
    AlterTable, ColumnDefinition, ConstraintRule, Expression, ExpressionKind, QualifiedName, TableAction,
};
use lockstep_sql::token::{Token, tokens, verbatim};

/// Two sessions cannot replace a procedure at once. The key is `publ` in ASCII.
const PROCEDURES: &str = concat!(
    "SET LOCAL lock_timeout = 0; SELECT pg_catalog.pg_advisory_xact_lock(1886741100, 0);",
    include_str!("column_lists.sql"),
    include_str!("writes.sql"),
    include_str!("publisher.sql")
);

/// A column list or a row filter depends on its columns.
const HAS_COLUMN_LISTS: &str = "SELECT FROM pg_catalog.pg_depend
    WHERE classid = 'pg_catalog.pg_publication_rel'::pg_catalog.regclass::pg_catalog.oid AND refobjsubid > 0 LIMIT 1";

/// A database whose subscribers or column lists must follow a job.
#[derive(Clone, Copy)]
pub(in crate::postgres) struct Publisher<'a> {
    job: &'a Job,
    has_column_lists: bool,
}

impl<'a> Publisher<'a> {
    /// Installs the procedures. `None` if the statements need none.
    pub(in crate::postgres) async fn prepare(run: &Run<'a>, statements: &[String]) -> Result<Option<Self>, Error> {
        let (job, has_subscribers) = (run.job, run.job.subscribers != Subscribers::None);
        if statements.is_empty() || !has_subscribers && !statements.iter().any(|sql| moves_a_column(sql)) {
            return Ok(None);
        }
        let failed = |error| meaning(&run.server.place, "preparing the publications", &error);
        let has_column_lists = run.client.query_typed_opt(HAS_COLUMN_LISTS, &[]).await.map_err(failed)?.is_some();
        if !has_column_lists && !has_subscribers {
            return Ok(None);
        }
        run.client.batch_execute(&install()).await.map_err(failed)?;
        Ok(Some(Self { job, has_column_lists }))
    }

    /// The statements of one transaction, with the calls around them.
    pub(in crate::postgres) fn around(self, statements: &[String], in_doubt: bool) -> Vec<String> {
        let copies = statements.iter().flat_map(|sql| ColumnCopy::marked_in(sql));
        let copies = Vec::from_iter(copies.map(|ColumnCopy { table, source, copy }| [table, source, copy]));

        let mut script = Script::new(self, in_doubt);
        script.for_lists(format!("note_column_lists({})", jsonb(&copies)));
        script.add_all(statements);
        script.update_lists();
        script.send();
        script.statements
    }

    /// The calls that send a statement which the publisher runs outside a transaction.
    pub(in crate::postgres) fn message(self, sql: &str, in_doubt: bool) -> Vec<String> {
        let mut script = Script::new(self, in_doubt);
        for effect in Effect::of_all(&[sql.to_owned()]) {
            // Code that commits is a loop over rows.
            if let Some(item) = effect.item(sql).filter(|_| effect != Effect::Code) {
                script.for_subscribers(format!("queue({})", script.argument(item)));
                if let Effect::AlterTable(alter) = &effect
                    && let [TableAction::DetachPartition(partition)] = &alter.actions[..]
                {
                    script.for_subscribers(format!("queue_detached({})", literal(&partition.printed())));
                }
                script.send();
            }
        }
        script.statements
    }
}

/// Makes subscribers that have missed the preflight stop, rather than lose the values of rows that no backfill has reached.
pub(in crate::postgres) async fn send_assertions(run: &Run<'_>, assertions: &[Assertion]) -> Result<(), Error> {
    if run.job.subscribers != Subscribers::SomeInactive {
        return Ok(());
    }
    let mut script = Script::new(Publisher { job: run.job, has_column_lists: false }, false);
    for Assertion { name, violations_query, .. } in assertions {
        let sql = format!("CALL lockstep.assert({}, {})", literal(name), literal(violations_query));
        script.for_subscribers(format!("queue({})", script.argument(Item { sql, ..Item::default() })));
    }
    script.send();
    let sent = run.client.batch_execute(&format!("{};{}", install(), script.statements.join(";"))).await;
    sent.map_err(|error| meaning(&run.server.place, "sending the checks to subscribers", &error))
}

fn install() -> String {
    format!("{PROCEDURES}{}", protection::of_own_schema())
}

/// May also be true for other statements: it only spares most steps a query.
fn moves_a_column(sql: &str) -> bool {
    sql.contains("RENAME COLUMN") || sql.contains("DROP COLUMN") || ColumnCopy::marked_in(sql).next().is_some()
}

/// The statements of a transaction so far.
struct Script<'a> {
    publisher: Publisher<'a>,
    in_doubt: bool,
    statements: Vec<String>,
    added_columns: Vec<(QualifiedName, String)>,
}

impl<'a> Script<'a> {
    fn new(publisher: Publisher<'a>, in_doubt: bool) -> Self {
        Self { publisher, in_doubt, statements: Vec::new(), added_columns: Vec::new() }
    }

    fn add_all(&mut self, statements: &[String]) {
        for (sql, effect) in statements.iter().zip(Effect::of_all(statements)) {
            match &effect {
                Effect::Conditional(Conditional { condition, statements }) => {
                    let start = self.statements.len();
                    self.add_all(statements);
                    let inside =
                        self.statements.drain(start..).map(|sql| format!("EXECUTE {}", dollar_quoted(&sql)));
                    let block = unless(condition, &Vec::from_iter(inside));
                    self.statements.push(block);
                }
                _ => self.add(sql, &effect),
            }
        }
    }

    fn add(&mut self, sql: &str, effect: &Effect) {
        // Rows must reach a subscriber after the DDL before them.
        if matches!(effect, Effect::Local | Effect::Code) {
            self.update_lists();
            self.send();
        }
        if effect.may_publish() {
            self.for_subscribers("note_tables()".to_owned());
        }
        match effect.item(sql) {
            Some(item) => self.add_sent(sql, effect, &self.argument(item)),
            None => self.statements.push(sql.to_owned()),
        }
        if effect.may_publish() {
            self.for_subscribers("queue_table_changes()".to_owned());
        }
    }

    fn add_sent(&mut self, sql: &str, effect: &Effect, item: &str) {
        match effect {
            Effect::AlterTable(alter) => return self.alter_table(sql, alter, item),
            Effect::Code => {
                self.for_subscribers("note_writes()".to_owned());
                self.statements.push(sql.to_owned());
                return self.for_subscribers(format!("queue_code({item})"));
            }
            Effect::CreateTable { name, .. } => {
                let is_helper = name.schema.as_deref() == Some("lockstep") && name.name != "changed";
                self.for_subscribers(format!(
                    "{}({item})",
                    if is_helper { "queue_helper_table" } else { "queue" }
                ));
                // The statement itself may write rows.
                self.send();
            }
            Effect::CreateTrigger { table } => {
                let added = self.added_columns.iter().filter(|(owner, _)| owner == table);
                let columns = Vec::from_iter(added.map(|(_, column)| column.clone()));
                self.queue_for_columns(item, table, &columns);
            }
            _ => self.for_subscribers(format!("queue({item})")),
        }
        self.statements.push(sql.to_owned());
    }

    fn alter_table(&mut self, sql: &str, alter: &AlterTable, item: &str) {
        let table = literal(&alter.table.printed());
        let columns = Vec::from_iter(alter.actions.iter().flat_map(named_columns));
        let added = Vec::from_iter(alter.actions.iter().filter_map(|action| match action {
            TableAction::AddColumn { column, .. } => Some(column),
            _ => None,
        }));

        // The catalog knows a new column only after the statement, and an old name only before it.
        if added.is_empty() {
            self.queue_for_columns(item, &alter.table, &columns);
        }
        for action in &alter.actions {
            if let TableAction::DropColumn { column, .. } = action {
                self.for_lists(format!("unlist_column({table}, {})", literal(column)));
            }
        }
        self.statements.push(sql.to_owned());
        if added.is_empty() {
            return;
        }

        self.update_lists();
        let mut item = item.to_owned();
        for column in added {
            self.added_columns.push((alter.table.clone(), column.name.clone()));
            if !matches!(column.default, Some(Expression { kind: ExpressionKind::Literal(_), .. })) {
                let (name, parts) = (literal(&column.name), jsonb(&around_default(sql, alter, column)));
                item = format!("lockstep.with_first_value({item}, {table}, {name}, {parts})");
            }
        }
        self.queue_for_columns(&item, &alter.table, &columns);
    }

    /// An item as an argument of a procedure.
    fn argument(&self, item: Item) -> String {
        let item = jsonb(&Item { in_doubt: self.in_doubt, ..item });
        format!("pg_catalog.jsonb_set({item}, '{{settings}}', {})", current_settings())
    }

    fn queue_for_columns(&mut self, item: &str, table: &QualifiedName, columns: &[String]) {
        self.for_subscribers(match self.publisher.has_column_lists {
            true => format!("queue_for_columns({item}, {}, {})", literal(&table.printed()), jsonb(&columns)),
            false => format!("queue({item})"),
        });
    }

    fn send(&mut self) {
        self.for_subscribers(format!("send({})", jsonb(&self.publisher.job.targets)));
    }

    fn update_lists(&mut self) {
        self.for_lists("update_column_lists()".to_owned());
    }

    fn for_subscribers(&mut self, call: String) {
        let has_subscribers = self.publisher.job.subscribers != Subscribers::None;
        self.statements.extend(has_subscribers.then(|| format!("CALL lockstep.{call}")));
    }

    fn for_lists(&mut self, call: String) {
        self.statements.extend(self.publisher.has_column_lists.then(|| format!("CALL lockstep.{call}")));
    }
}

/// The columns that an action changes or constrains.
fn named_columns(action: &TableAction) -> Vec<String> {
    match action {
        TableAction::AddColumn { column, .. } => vec![column.name.clone()],
        TableAction::AlterColumn { column, .. }
        | TableAction::DropColumn { column, .. }
        | TableAction::RenameColumn { from: column, .. } => vec![column.clone()],
        TableAction::AddConstraint(constraint) => match &constraint.rule {
            ConstraintRule::Check { condition, .. } => {
                tokens(Engine::Postgres, &condition.to_string()).iter().filter_map(Token::name).collect()
            }
            _ => Vec::new(),
        },
        _ => Vec::new(),
    }
}

/// The texts before and after the default of an `ADD COLUMN`. With a constant between them, they give existing rows that constant
/// and then restore the default. `None` without a default, or beside other actions.
fn around_default(sql: &str, alter: &AlterTable, column: &ColumnDefinition) -> Option<[String; 2]> {
    let default = column.default.as_ref().filter(|_| alter.actions.len() == 1)?.to_string();
    let (all, wanted) = (tokens(Engine::Postgres, sql), tokens(Engine::Postgres, &default));
    let is_default = |window: &[Token]| {
        window[0].is_word("default") && window[1..].iter().zip(&wanted).all(|(one, other)| one.text == other.text)
    };
    let start = all.windows(wanted.len() + 1).position(is_default)? + 1;
    let restore = format!(
        "ALTER TABLE {} ALTER COLUMN {} SET DEFAULT {default}",
        alter.table.printed(),
        quote(&column.name)
    );
    Some([verbatim(&all[..start]), format!("{}; {restore}", verbatim(&all[start + wanted.len()..]))])
}
