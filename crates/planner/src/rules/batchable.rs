//! Whether an UPDATE or DELETE does the same in batches of rows as at once: only where what it does to a row depends on that row, and on
//! nothing that the statement itself changes elsewhere.

use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::catalog::trigger::Event;
use crate::name::joined;
use crate::rules::dialect::Dialect;
use crate::rules::outline::{KeyOutline, is_table};
use crate::rules::rule::{RuleContext, TableInfo};
use crate::rules::triggers;
use crate::rules::usage::{self, is_keyword};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_sql::Kind;
use lockstep_sql::token::{Reader, Token};
use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::fmt::Display;

/// Keywords whose value is fixed for one statement.
pub(crate) const TIME_KEYWORDS: &str =
    "current_date current_time current_timestamp localtime localtimestamp utc_date utc_time utc_timestamp";

/// Functions whose value is fixed for one statement or transaction.
pub(crate) const PER_STATEMENT: &str =
    "curdate curtime now pg_current_xact_id statement_timestamp transaction_timestamp txid_current";

/// Functions that give another value with each call. A subquery may call them once for all rows.
pub(crate) const PER_CALL: &str = "clock_timestamp gen_random_bytes gen_random_uuid nextval rand random random_bytes randomblob sys_guid \
    sysdate timeofday uuid uuid_generate_v1 uuid_generate_v4 uuid_short uuidv4 uuidv7";

/// Functions that give the time of the statement when they have no argument.
const TIME_WITHOUT_ARGUMENT: &str = "unix_timestamp unixepoch";

/// The clauses of an UPDATE or DELETE, as written.
#[derive(Clone, Copy)]
pub(crate) struct RowClauses<'a> {
    /// The columns that an UPDATE assigns; none for a DELETE.
    pub(crate) assigned: &'a [String],
    /// What follows SET.
    pub(crate) assignments: &'a str,
    /// The items behind FROM or USING.
    pub(crate) sources: &'a [String],
    /// What follows WHERE.
    pub(crate) condition: Option<&'a str>,
}

impl<'a> RowClauses<'a> {
    pub(crate) fn of_delete(sources: &'a [String], condition: Option<&'a str>) -> Self {
        Self { assigned: &[], assignments: "", sources, condition }
    }

    fn values(self) -> String {
        format!("{}{}", self.assignments, joined(self.sources, "", |source| format!(", {source}")))
    }

    fn filter(self) -> String {
        format!("WHERE {}", self.condition.unwrap_or_default())
    }
}

/// Why the statement must run at once; `None` when batches do the same, or the table has no key for them.
pub(crate) fn whole_because<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &TableInfo<D>,
    clauses: RowClauses<'_>,
) -> Option<String> {
    let reads_others = || found.batch_key().is_ok() && reads_own_table(found, clauses);
    written_at_once_because(rule, found, clauses).or_else(|| reads_others().then(|| depends_on_others(found)))
}

/// True when a subquery or a join reads the table that the statement writes.
pub(crate) fn reads_own_table<D: Dialect>(found: &TableInfo<D>, clauses: RowClauses<'_>) -> bool {
    let relations =
        usage::relations(&usage::code(D::ENGINE, &format!("{} {}", clauses.values(), clauses.filter())));
    relations.iter().any(|relation| usage::may_be(D::ENGINE, relation, &found.to_string()))
}

fn depends_on_others(table: impl Display) -> String {
    format!("the affected rows or their new values depend on other rows of {table}")
}

/// As [`whole_because`], where values that depend on other rows are computed once before the batches.
pub(crate) fn written_at_once_because<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &TableInfo<D>,
    clauses: RowClauses<'_>,
) -> Option<String> {
    let (engine, catalog, table) = (D::ENGINE, &*rule.catalog, &found.to_string());
    let key = found.batch_key().ok()?;
    let written = Written { engine, catalog, table, known: &found.table, assigned: clauses.assigned };
    let changed = written.changed();
    if let Some(column) = key.iter().find(|key| changed.contains(&key.to_lowercase())) {
        return Some(format!("it changes {column}, the key that the batches follow"));
    }
    if let Some(name) = written.checked_at_end(&changed) {
        return Some(format!("{name} may hold only after all rows have changed"));
    }
    if rule.statement.reverts().iter().any(|revert| written.is_undone_by_row(revert)) {
        return Some("its revert would also change rows that an unfinished run has not reached".into());
    }

    let values = written.code(&clauses.values());
    let expressions = [&values[..], &written.code(&clauses.filter())].concat();
    if let Some(function) = written.evaluated_once(values, usage::subqueries(&expressions)) {
        return Some(format!(
            "each batch would get another value of {function}, unless you replace it with a literal"
        ));
    }

    let relations = usage::relations(&expressions);
    let called: BTreeSet<String> = usage::names(&written.behind(&expressions)).collect();
    let is_queried = |table: &str| relations.iter().any(|relation| usage::may_be(engine, relation, table));
    let own = usage::own_name(engine, table);
    // No client writes a new column between the computation and the batches.
    let is_new = |column: &String| catalog.is_column_created_here(table, column);
    let is_of_new_columns = !clauses.assigned.is_empty() && clauses.assigned.iter().all(is_new);
    if called.contains(&own)
        || (is_queried(table) && !is_of_new_columns && written.reads_what_it_writes(&expressions))
    {
        return Some(depends_on_others(table));
    }

    let is_read = |table: &&String| is_queried(table) || called.contains(&usage::own_name(engine, table));
    let reads_tables = !relations.is_empty() || !called.is_empty();
    let read = LazyCell::new(|| Vec::from_iter(catalog.schema.tables.keys().filter(is_read)));
    let fired: BTreeSet<String> = usage::names(&written.fired(|_| true)).collect();
    let is_fired_on = |table: &&String| fired.contains(&usage::own_name(engine, table));
    if fired.contains(&own) || (reads_tables && !fired.is_empty() && read.iter().any(is_fired_on)) {
        return Some(format!("a trigger of {table} changes rows that the statement reads"));
    }

    // Rows that point at deleted rows of their own table must go before those, whatever their action is.
    let follows =
        |other: &&String| written.keys_from(&catalog.schema.tables[*other]).any(|(_, key)| key.follows_deletes);
    let deletes_more = clauses.assigned.is_empty()
        && (written.keys_from(&found.table).next().is_some() || (reads_tables && read.iter().any(follows)));
    deletes_more.then(|| format!("a foreign key to {table} changes rows that the statement reads"))
}

/// An UPDATE or DELETE of a table.
struct Written<'a> {
    engine: Engine,
    catalog: &'a Catalog,
    /// As the catalog names it.
    table: &'a str,
    known: &'a Table,
    /// Columns that an UPDATE assigns; none: it is a DELETE.
    assigned: &'a [String],
}

impl Written<'_> {
    fn code(&self, sql: &str) -> Vec<Token> {
        usage::code(self.engine, sql)
    }

    /// The columns that an UPDATE changes, in lower case: by itself, by `ON UPDATE`, by a trigger, and those computed from them.
    fn changed(&self) -> BTreeSet<String> {
        let mut changed: BTreeSet<String> = self.assigned.iter().map(|column| column.to_lowercase()).collect();
        if changed.is_empty() {
            return changed;
        }
        let triggers = self.fired(|head| head.iter().any(|token| token.is_word("before")));
        // A computed column may use those before it.
        let mut columns = Vec::from_iter(&self.known.columns);
        columns.sort_by_key(|column| column.generated.is_some());
        for column in columns {
            let sources = self.code(column.generated.as_deref().unwrap_or_default());
            if Attributes::of(column).on_update.is_some()
                || sets_in_new_row(&triggers, &column.name)
                || usage::names(&sources).any(|name| changed.contains(&name))
            {
                changed.insert(column.name.to_lowercase());
            }
        }
        changed
    }

    /// The foreign keys of a table that point at the written one, with their names.
    fn keys_from<'t>(&self, child: &'t Table) -> impl Iterator<Item = (&'t String, KeyOutline)> {
        let keys =
            child.constraints.iter().filter_map(|(name, key)| Some((name, KeyOutline::of(self.engine, key)?)));
        keys.filter(|(_, key)| is_table(self.engine, &key.parent, self.table))
    }

    /// A constraint between rows of the table that is checked after the statement, and not after each row.
    fn checked_at_end(&self, changed: &BTreeSet<String>) -> Option<&String> {
        let is_changed = |column: &String| changed.contains(&column.to_lowercase());
        let is_deferred = |constraint: &Constraint| {
            let tokens = self.code(&constraint.definition);
            !matches!(constraint.kind, ConstraintKind::ForeignKey | ConstraintKind::Check)
                && tokens.iter().any(|token| token.is_word("deferrable"))
                && usage::names(&tokens).any(|name| changed.contains(&name))
        };
        let own_key = self.keys_from(self.known).find(|(_, key)| key.parent_columns.iter().any(is_changed));
        let deferred = || self.known.constraints.iter().find(|(_, constraint)| is_deferred(constraint));
        own_key.map(|(name, _)| name).or_else(|| deferred().map(|(name, _)| name))
    }

    /// A function that the whole statement evaluates once, and each batch again. The time in a condition is none: a batch then finds the rows
    /// that the statement would have found a little later.
    fn evaluated_once(&self, mut values: Vec<Token>, mut subqueries: Vec<Token>) -> Option<String> {
        if self.assigned.is_empty() {
            values.clear();
        }
        if values.iter().any(|token| token.is_word("default")) {
            let assigned = |column: &&Column| self.assigned.iter().any(|name| same(name, &column.name));
            let defaults = self.known.columns.iter().filter(assigned).flat_map(|column| &column.default);
            values.extend(defaults.flat_map(|default| self.code(default)));
        }
        values.extend(self.behind(&values));
        subqueries.extend(self.behind(&subqueries));

        let is_now = |token: &Token| token.kind == Kind::Text && token.text.eq_ignore_ascii_case("'now'");
        let time_keyword = values.iter().find(|token| is_keyword(token, TIME_KEYWORDS) || is_now(token));
        let without_argument = || {
            let mut calls = values.windows(3).filter(|near| near[2].is_symbol(")"));
            calls.find_map(|near| usage::call(near, TIME_WITHOUT_ARGUMENT))
        };
        let call = || {
            usage::call(&values, PER_STATEMENT)
                .or_else(|| usage::call(&subqueries, PER_CALL))
                .or_else(without_argument)
        };
        time_keyword
            .map(|token| token.text.to_lowercase())
            .or_else(|| call().map(|function| format!("{function}()")))
    }

    /// True when it matters whether a row that is undone was changed: it is for `c = c - 1`, and not for `c = NULL`.
    fn is_undone_by_row(&self, revert: &str) -> bool {
        let tokens = self.code(revert);
        self.repeats_assigned_column(Reader::new(&tokens).take_until(&["where"]).rest)
    }

    /// True when an assigned column stands elsewhere than in its assignment.
    fn repeats_assigned_column(&self, tokens: &[Token]) -> bool {
        self.assigned.iter().any(|column| usage::names(tokens).filter(|name| same(name, column)).count() > 1)
    }

    /// True for a DELETE, and for an UPDATE that reads a column that it assigns.
    fn reads_what_it_writes(&self, expressions: &[Token]) -> bool {
        self.assigned.is_empty()
            || usage::reads_all_columns(expressions)
            || self.repeats_assigned_column(expressions)
    }

    /// The code of all views and functions that are named, and of those that these name.
    fn behind(&self, tokens: &[Token]) -> Vec<Token> {
        let objects = self.catalog.schema.objects.iter().filter(|(kind, _)| *kind != "sequence");
        let mut left: Vec<_> = objects.flat_map(|(_, objects)| objects).collect();
        let mut found = Vec::new();
        let mut open: BTreeSet<String> = usage::names(tokens).collect();
        while !open.is_empty() {
            let named = left.extract_if(.., |(object, _)| open.contains(&usage::own_name(self.engine, object)));
            let next: Vec<Token> = named.flat_map(|(_, definition)| self.code(definition)).collect();
            open = usage::names(&next).collect();
            found.extend(next);
        }
        found
    }

    /// The code that its triggers run, for those whose head `is_meant`.
    fn fired(&self, is_meant: fn(&[Token]) -> bool) -> Vec<Token> {
        let event = if self.assigned.is_empty() { Event::Delete } else { Event::Update };
        let body = |definition: &String| {
            let mut head = self.code(definition);
            let begin = head.iter().position(|token| is_keyword(token, "begin execute row"));
            let body = head.split_off(begin.unwrap_or(0));
            if is_meant(&head) { body } else { Vec::new() }
        };
        let fires = |definition: &&String| triggers::fires(definition, event, self.assigned);
        let mut code: Vec<Token> = self.known.triggers.values().filter(fires).flat_map(body).collect();
        code.extend(self.behind(&code));
        code
    }
}

/// True when a trigger may assign the column of `NEW`, or all of `NEW`. A comparison by `=` counts, too.
pub(crate) fn sets_in_new_row(code: &[Token], column: &str) -> bool {
    (0..code.len()).filter(|at| code[*at].is_name() && same(&code[*at].value, "new")).any(|at| {
        let mut next = Reader::new(&code[at + 1..]);
        if next.symbol(".") && next.name().is_some_and(|name| !same(&name, column)) {
            return false;
        }
        next.symbol(":");
        // `SELECT ... INTO a, NEW.b`, and the OUT parameters of a procedure.
        let begins_clause =
            |token: &&Token| token.is_symbol(";") || is_keyword(token, "call from into select values where");
        next.is_symbol("=")
            || code[..at].iter().rfind(begins_clause).is_some_and(|clause| is_keyword(clause, "call into"))
    })
}

/// Ignores case even for quoted names. A false match is safe: the statement then runs unbatched.
fn same(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

#[cfg(test)]
mod tests {
    use crate::plan::postgres_steps;
    use lockstep_core::step::Action;

    /// True when the statement is cut into batches.
    fn is_cut(schema: &str, statement: &str) -> bool {
        postgres_steps(schema, statement).unwrap().iter().any(|step| matches!(step.forward, Action::Backfill(_)))
    }

    #[test]
    fn rows_that_point_at_each_other_go_together() {
        let nodes = "CREATE TABLE nodes (id bigint PRIMARY KEY, parent bigint";
        assert!(is_cut(&format!("{nodes})"), "DELETE FROM nodes WHERE id > 1"));
        assert!(!is_cut(&format!("{nodes} REFERENCES nodes)"), "DELETE FROM nodes WHERE id > 1"));
    }

    #[test]
    fn what_undoes_a_row_must_not_meet_one_that_was_not_changed() {
        let schema = "CREATE TABLE notes (id bigint PRIMARY KEY, points int, was int)";
        let update = |revert: &str| {
            format!("-- lockstep: revert {revert}\nUPDATE notes SET points = points + 1 WHERE id > 0")
        };
        let relative = postgres_steps(schema, &update("UPDATE notes SET points = points - 1"));
        assert!(relative.is_err(), "it is refused, unless it is accepted in one transaction");
        assert!(is_cut(schema, &update("UPDATE notes SET points = was")));
    }

    #[test]
    fn functions_and_lists_are_no_other_tables() {
        let schema = "CREATE TABLE users (id bigint PRIMARY KEY, name text, changed timestamptz);
            CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.changed := now(); RETURN NEW; END $$;
            CREATE TRIGGER touched BEFORE UPDATE ON users FOR EACH ROW EXECUTE FUNCTION touch();";
        assert!(is_cut(schema, "UPDATE users SET name = coalesce(name, '') WHERE name IN ('a', 'b')"));
        assert!(is_cut(schema, "UPDATE users SET name = gen_random_uuid() WHERE changed < now()"));
    }
}
