//! Steps run with foreign keys off, so `ON DELETE` neither rejects nor cascades. A DELETE carries out the actions itself, or waits
//! while it would leave orphans.
//!
//! The actions are the trigger of a helper view: a row and its children go in one transaction, and clients' own deletes never fire it.

use crate::draft::{Draft, Drafts, Role, assertion, step, together};
use crate::fold::sqlite::lookup::{column_of, keys_to};
use crate::lost_writes::Clauses;
use crate::name::{own, quote, quoted_list};
use crate::rules::sqlite::dialect::{RuleContext, TableInfo};
use crate::rules::sqlite::table::copy::{identity, is_row};
use crate::rules::sqlite::table::definition::primary_key;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::step::{Action, Assertion, RowWrite};
use lockstep_sql::sqlite::dml::{Write, WriteRows};
use lockstep_sql::sqlite::{self, text};
use lockstep_sql::token::Reader;

/// Each level nests a query, and SQLite's parser has a small stack.
const DEPTH_MAX: usize = 6;

/// The column of the view that is true for the rows to delete.
const MATCHES: &str = "lockstep_matches";

/// Marks the DELETEs that cascade: those of an upgrade, whose plan names the tables that they reach, unless the files have switched
/// foreign keys off. A DROP TABLE is marked if it would cascade as written.
pub(crate) fn mark(statements: &mut [ScriptStatement]) {
    let mut are_keys_on = true;
    for statement in statements {
        match statement.sqlite() {
            Some(sqlite::Statement::Pragma(pragma)) if pragma.name == "foreign_keys" => {
                are_keys_on = pragma.is_on();
            }
            Some(sqlite::Statement::WriteRows(WriteRows { action: Write::Delete(Some(_)), .. })) => {
                statement.cascades = are_keys_on && statement.is_of_upgrade() && statement.reverts().is_empty();
            }
            Some(typed) if typed.dropped_table().is_some() => statement.cascades = are_keys_on,
            _ => {}
        }
    }
}

/// How one row is deleted with its children.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cascade {
    table: String,
    key: Vec<String>,
    /// For the row with the key of NEW, the deepest children first.
    statements: Vec<String>,
    /// The other tables that they change.
    pub(crate) children: Vec<String>,
}

/// The actions of a DELETE, and assertions for the foreign keys that get none.
pub(super) fn of(rule: &RuleContext<'_>, found: &TableInfo, condition: &str) -> (Option<Cascade>, Vec<Assertion>) {
    let key = found.batch_key().map(|key| identity(found, &key)).unwrap_or_default();
    let row = is_row(&key, "NEW");
    let mut walk = Walk {
        rule,
        may_act: rule.statement.cascades && !key.is_empty(),
        actions: Vec::new(),
        children: Vec::new(),
        checks: Vec::new(),
    };
    walk.visit(&found.name, &[], &Rows { of_statement: condition.to_owned(), of_one_row: row.clone() });

    let Walk { actions, children, checks, .. } = walk;
    let cascade = (!actions.is_empty()).then(|| Cascade {
        table: found.name.clone(),
        key,
        children,
        statements: [actions, vec![format!("DELETE FROM {} WHERE {row}", found.sql())]].concat(),
    });
    (cascade, checks)
}

/// Conditions for the rows that a table loses.
struct Rows {
    of_statement: String,
    of_one_row: String,
}

struct Walk<'a, 'r> {
    rule: &'a RuleContext<'r>,
    may_act: bool,
    actions: Vec<String>,
    children: Vec<String>,
    checks: Vec<Assertion>,
}

impl Walk<'_, '_> {
    fn visit(&mut self, parent: &str, ancestors: &[&str], rows: &Rows) {
        let rule = self.rule;
        let Some(table) = rule.catalog.schema.tables.get(parent) else { return };
        let path = [ancestors, &[parent]].concat();
        // A trigger of the parent would find the children gone.
        let has_trigger = table.triggers.values().any(|trigger| text::uses(trigger, "delete"));
        let may_act = self.may_act && path.len() <= DEPTH_MAX && !has_trigger && !self.is_refilled(parent);

        for (child, key, references) in keys_to(rule.catalog, parent) {
            let referred =
                if references.columns.is_empty() { primary_key(table) } else { Some(&references.columns) };
            let Some(referred) = referred else { continue };
            let (name, columns) = (quote(child), quoted_list(&key.columns));
            let refer = |rows: &str| {
                format!("({columns}) IN (SELECT {} FROM {} WHERE {rows})", quoted_list(referred), quote(parent))
            };
            let children = Rows { of_statement: refer(&rows.of_statement), of_one_row: refer(&rows.of_one_row) };

            // A foreign key compares by the parent's collation, and IN by the child's.
            let acts = may_act
                && !path.contains(&child.as_str())
                && !self.may_rescue(parent, child, &key.columns)
                && self.collations(child, &key.columns) == self.collations(parent, referred);
            match references.on_delete.as_str() {
                "cascade" if acts => {
                    self.children.push(child.clone());
                    self.visit(child, &path, &children);
                    self.actions.push(format!("DELETE FROM {name} WHERE {}", children.of_one_row));
                }
                "set null" if acts => {
                    self.children.push(child.clone());
                    let nulls = vec!["NULL"; key.columns.len()].join(", ");
                    self.actions
                        .push(format!("UPDATE {name} SET ({columns}) = ({nulls}) WHERE {}", children.of_one_row));
                }
                _ if self.is_repaired(child) => {}
                _ => {
                    let stays = if child == parent {
                        format!(" AND ({}) IS NOT TRUE", rows.of_statement)
                    } else {
                        String::new()
                    };
                    self.checks.push(assertion(
                        format!("no row of {child} references a deleted row (delete or update it first)"),
                        format!("SELECT * FROM {name} WHERE {}{stays}", children.of_statement),
                    ));
                }
            }
        }
    }

    fn collations(&self, table: &str, columns: &[String]) -> Vec<Option<&String>> {
        let table = &self.rule.catalog.schema.tables[table];
        let collation =
            |name: &String| column_of(table, name)?.options.iter().find(|option| option.starts_with("collate "));
        columns.iter().map(collation).collect()
    }

    /// A table that the files later update, empty or drop is theirs to repair.
    fn is_repaired(&self, child: &str) -> bool {
        let later = self.rule.later.iter().filter_map(ScriptStatement::sqlite);
        later
            .filter_map(|later| later.updated_or_emptied_table().or(later.dropped_table()))
            .any(|table| table.eq_ignore_ascii_case(child))
    }

    /// Files that give the children another parent, or copy them, may count on them to stay.
    fn may_rescue(&self, parent: &str, child: &str, key: &[String]) -> bool {
        let rescues = |later: &ScriptStatement| match later.sqlite() {
            Some(sqlite::Statement::WriteRows(WriteRows { table, action, .. })) => match action {
                Write::Delete(_) => false,
                Write::Update(_) if table.eq_ignore_ascii_case(child) => {
                    key.iter().any(|column| text::uses(&later.sql, column))
                }
                Write::Insert(_) => !(self.will_refer(table, parent) && copies_unchanged(&later.sql, key)),
                _ => true,
            },
            Some(_) => text::uses(&later.sql, "select"),
            None => true,
        };
        self.is_repaired(child)
            && self.rule.later.iter().any(|later| text::uses(&later.sql, child) && rescues(later))
    }

    /// True when the files later create this table with a foreign key to `parent`, as a rebuild does. It takes no orphans.
    fn will_refer(&self, table: &str, parent: &str) -> bool {
        self.rule.later.iter().any(|later| match later.sqlite() {
            Some(sqlite::Statement::CreateTable(create)) if create.object.name.eq_ignore_ascii_case(table) => {
                text::tokens(&create.sql)
                    .windows(2)
                    .any(|pair| pair[0].is_word("references") && pair[1].names(parent))
            }
            _ => false,
        })
    }

    /// Files that insert the parents again may count on the children to stay.
    fn is_refilled(&self, parent: &str) -> bool {
        self.rule.later.iter().any(|later| match later.sqlite() {
            Some(sqlite::Statement::WriteRows(WriteRows { table, action: Write::Insert(_), .. })) => {
                table.eq_ignore_ascii_case(parent)
            }
            _ => false,
        })
    }
}

/// True when an `INSERT ... SELECT` selects these columns as they are.
fn copies_unchanged(insert: &str, columns: &[String]) -> bool {
    let tokens = text::tokens(insert);
    let mut query = Reader::new(&tokens);
    query.skip_past("select");
    let items = query.take_until(&["from"]).items();
    let is_selected = |column: &String| {
        items.iter().any(|item| matches!(item.rest, [only] if only.is_symbol("*") || only.names(column)))
    };
    columns.iter().all(is_selected)
}

/// Sends the DELETE through the view. The guards against lost writes must have restricted it by now.
pub(crate) fn apply(drafts: &mut Drafts) -> Option<()> {
    let Cascade { table, key, statements, .. } = drafts.cascade.take()?;
    let (at, clauses) = drafts
        .steps
        .iter()
        .enumerate()
        .find_map(|(at, draft)| Some((at, Clauses::of(Engine::Sqlite, &draft.step.forward)?)))?;
    let [view, trigger] = ["cascade", "cascade_row"].map(|purpose| quote(&own(purpose, &[&table])));
    let query =
        format!("SELECT {}, ({}) AS {MATCHES} FROM {}", quoted_list(&key), clauses.condition, quote(&table));
    let create = vec![
        format!("CREATE VIEW {view} AS {query}"),
        format!("CREATE TRIGGER {trigger} INSTEAD OF UPDATE ON {view} BEGIN {}; END", statements.join("; ")),
    ];
    let (drop, set) = (vec![format!("DROP VIEW {view}")], format!("{MATCHES} = 0"));

    let delete = &mut drafts.steps[at];
    let Action::Backfill(batches) = &mut delete.step.forward else {
        delete.step.forward =
            together([create, vec![format!("UPDATE {view} SET {set} WHERE {MATCHES}")], drop].concat());
        return Some(());
    };
    (batches.table, batches.write, batches.only_where) = (view, RowWrite::Set(set), Some(MATCHES.to_owned()));
    let helper = |verb: &str, forward: &[String], revert: &[String]| {
        let mut draft = step(
            format!("{verb} the cascade trigger of {table}"),
            delete.step.phase,
            forward.to_vec(),
            revert.to_vec(),
        );
        draft.step.can_follow_release = delete.step.can_follow_release;
        Draft { finish: delete.finish.clone(), ..draft }
            .role(Role::RowWrite)
            .why("Steps run with foreign keys off, so a trigger carries out their ON DELETE actions.")
    };
    let steps = [helper("create", &create, &drop), delete.clone(), helper("drop", &drop, &create)];
    drafts.steps.splice(at..=at, steps);
    Some(())
}
