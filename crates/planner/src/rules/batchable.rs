//! Whether an UPDATE or DELETE does the same in batches of rows as at once: only where what it does to a row depends on that row, and on
//! nothing that the statement itself changes elsewhere.

use crate::catalog::trigger::Event;
use crate::name::is_listed;
use crate::rules::prelude::*;
use crate::rules::rule::{Found, Rule};
use crate::rules::triggers;
use std::collections::BTreeSet;

/// Keywords whose value is fixed for one statement.
const TIME_KEYWORDS: &str =
    "current_date current_time current_timestamp localtime localtimestamp utc_date utc_time utc_timestamp";

/// Functions whose value is fixed for one statement or transaction.
const PER_STATEMENT: &str =
    "curdate curtime now pg_current_xact_id statement_timestamp transaction_timestamp txid_current";

/// Functions that give another value with each call. A subquery may call them once for all rows.
const PER_CALL: &str = "clock_timestamp gen_random_bytes gen_random_uuid nextval rand random random_bytes randomblob sys_guid \
    sysdate timeofday uuid uuid_generate_v1 uuid_generate_v4 uuid_short uuidv4 uuidv7";

/// Why the statement must run at once; `None` when batches do the same, or the table has no key for them. `assigned` is empty for a
/// DELETE.
pub(crate) fn whole_because<D: Dialect>(
    rule: &Rule<'_, D>,
    found: &Found<D>,
    assigned: &[String],
) -> Option<String> {
    let (catalog, statement, table, known) = (&*rule.catalog, rule.statement, &found.to_string(), &found.table);
    let written = Written { engine: D::ENGINE, catalog, statement, table, known, assigned };
    let key = found.batch_key().ok()?;
    let changed = written.changed();
    if let Some(column) = key.iter().find(|key| changed.contains(&key.to_lowercase())) {
        return Some(format!("it changes {column}, by which batches would be cut"));
    }
    if let Some(name) = written.checked_at_end(&changed) {
        return Some(format!("{name} may hold only once all rows are changed"));
    }
    if written.is_undone_by_row() {
        return Some("what undoes it would also change rows that an unfinished run has not reached".into());
    }
    let words = written.words(&statement.sql);
    let own = bare(table);
    if let Some(function) = written.evaluated_once(&words) {
        return Some(format!(
            "each batch would get another value of {function}, unless a literal takes its place"
        ));
    }
    let called: BTreeSet<String> = written.behind(&words).into_iter().collect();
    let tables: BTreeSet<String> = catalog.schema.tables.keys().map(|table| bare(table)).collect();
    let read: BTreeSet<String> =
        relations(&words).chain(called.iter().cloned()).filter(|word| tables.contains(word)).collect();
    if called.contains(&own) || (read.contains(&own) && written.reads_what_it_writes(&words)) {
        return Some(format!("which rows it means, or what they get, depends on other rows of {table}"));
    }
    let fired: BTreeSet<String> = written.fired(|_| true).into_iter().collect();
    if fired.contains(&own) || !fired.is_disjoint(&read) {
        return Some(format!("a trigger of {table} changes what it reads"));
    }
    let follows = |(other, known): (&String, &Table)| {
        (other == table || read.contains(&bare(other))) && written.follows(known, other == table)
    };
    let deletes_more = assigned.is_empty() && catalog.schema.tables.iter().any(follows);
    deletes_more.then(|| format!("a foreign key to {table} changes what it reads"))
}

/// An UPDATE or DELETE of a table.
struct Written<'a> {
    engine: Engine,
    catalog: &'a Catalog,
    statement: &'a Statement,
    /// As the catalog names it.
    table: &'a str,
    known: &'a Table,
    /// Columns that an UPDATE assigns; none: it is a DELETE.
    assigned: &'a [String],
}

impl Written<'_> {
    fn words(&self, sql: &str) -> Vec<String> {
        plain_words(self.engine, sql)
    }

    /// The columns that an UPDATE changes, in lower case: by itself, by `ON UPDATE`, by a trigger, and those computed from them.
    fn changed(&self) -> BTreeSet<String> {
        let mut changed: BTreeSet<String> = self.assigned.iter().map(|column| column.to_lowercase()).collect();
        if changed.is_empty() {
            return changed;
        }
        let triggers = self.fired(|head| head.iter().any(|word| word == "before"));
        // A computed column may use those before it.
        let mut columns = Vec::from_iter(&self.known.columns);
        columns.sort_by_key(|column| column.generated.is_some());
        for column in columns {
            let name = column.name.to_lowercase();
            let sources = self.words(column.generated.as_deref().unwrap_or_default());
            if Attributes::of(column).on_update.is_some()
                || sets_in_new_row(&triggers, &name)
                || sources.iter().any(|word| changed.contains(word))
            {
                changed.insert(name);
            }
        }
        changed
    }

    /// A constraint between rows of the table that is checked after the statement, and not after each row.
    fn checked_at_end(&self, changed: &BTreeSet<String>) -> Option<&String> {
        self.known.constraints.iter().find_map(|(name, constraint)| {
            let words = self.words(&constraint.definition);
            let from = |word: &str| &words[words.iter().position(|one| one == word).unwrap_or(words.len())..];
            let columns = match constraint.kind {
                ConstraintKind::ForeignKey if from("references").contains(&bare(self.table)) => from("references"),
                ConstraintKind::ForeignKey | ConstraintKind::Check => &[],
                _ if from("deferrable").is_empty() => &[],
                _ => &words[..],
            };
            columns.iter().any(|word| changed.contains(word)).then_some(name)
        })
    }

    /// A function that the whole statement evaluates once, and each batch again. The time in a condition is none: a batch then finds the rows
    /// that the statement would have found a little later.
    fn evaluated_once(&self, words: &[String]) -> Option<String> {
        let (mut values, mut subqueries) = values_and_subqueries(words);
        if self.assigned.is_empty() {
            values.clear();
        }
        if values.iter().any(|word| word == "default") {
            let assigned = |column: &&Column| self.assigned.iter().any(|name| same(name, &column.name));
            let defaults = self.known.columns.iter().filter(assigned).flat_map(|column| &column.default);
            values.extend(defaults.flat_map(|default| self.words(default)));
        }
        values.extend(self.behind(&values));
        subqueries.extend(self.behind(&subqueries));
        let call = |words: &[String], list: &str| {
            let found = words.windows(2).find(|pair| is_listed(list, &pair[0]) && pair[1] == "(");
            found.map(|pair| format!("{}()", pair[0]))
        };
        // Words have no literals.
        let sql = self.statement.sql.to_lowercase();
        let spelled = ["'now'", "unix_timestamp()", "unixepoch()"].into_iter().find(|text| {
            let before = sql.split_once(text).map(|(before, _)| self.words(before));
            !values.is_empty() && before.is_some_and(|before| !before.iter().any(|word| word == "where"))
        });
        (values.iter().find(|word| is_listed(TIME_KEYWORDS, word)).cloned())
            .or_else(|| call(&values, PER_STATEMENT))
            .or_else(|| call(&subqueries, PER_CALL))
            .or_else(|| spelled.map(str::to_owned))
    }

    /// True when it matters whether a row that is undone was changed: it is for `c = c - 1`, and not for `c = NULL`.
    fn is_undone_by_row(&self) -> bool {
        self.statement.reverts().iter().any(|revert| {
            let words = self.words(revert);
            let given: Vec<&String> = words.iter().take_while(|word| *word != "where").collect();
            self.assigned.iter().any(|column| given.iter().filter(|word| same(word, column)).count() > 1)
        })
    }

    /// Of an UPDATE: an assigned column stands elsewhere too, or all columns are read.
    fn reads_what_it_writes(&self, words: &[String]) -> bool {
        let stands = |column: &String| words.iter().filter(|word| same(word, column)).count();
        let reads_all = words.windows(2).any(|pair| pair[1] == "*" && ["select", "."].contains(&pair[0].as_str()));
        self.assigned.is_empty() || reads_all || self.assigned.iter().any(|column| stands(column) > 1)
    }

    /// The words of all views and functions that are named, and of those that these name.
    fn behind(&self, words: &[String]) -> Vec<String> {
        let objects = self.catalog.schema.objects.iter().filter(|(kind, _)| *kind != "sequence");
        let mut left: Vec<_> = objects.flat_map(|(_, objects)| objects).collect();
        let mut found = Vec::new();
        let mut open: BTreeSet<String> = words.iter().cloned().collect();
        while !open.is_empty() {
            let named = left.extract_if(.., |(object, _)| open.contains(&bare(object)));
            let next: Vec<String> = named.flat_map(|(_, definition)| self.words(definition)).collect();
            open = next.iter().cloned().collect();
            found.extend(next);
        }
        found
    }

    /// The words of what its triggers do, for those whose head `is_meant`.
    fn fired(&self, is_meant: fn(&[String]) -> bool) -> Vec<String> {
        let event = if self.assigned.is_empty() { Event::Delete } else { Event::Update };
        let body = |definition: &String| {
            let mut head = self.words(definition);
            let begin = head.iter().position(|word| ["row", "begin", "execute"].contains(&word.as_str()));
            let body = head.split_off(begin.unwrap_or(0));
            if is_meant(&head) { body } else { Vec::new() }
        };
        let fires = |definition: &&String| triggers::fires(definition, event, &self.statement.sql);
        let mut words: Vec<String> = self.known.triggers.values().filter(fires).flat_map(body).collect();
        words.extend(self.behind(&words));
        words
    }

    /// True when rows of this table go or change with those that are deleted, or must go before them.
    fn follows(&self, known: &Table, is_own: bool) -> bool {
        let foreign = known.constraints.values().filter(|key| key.kind == ConstraintKind::ForeignKey);
        foreign.map(|constraint| self.words(&constraint.definition)).any(|words| {
            let changes = |near: &[String]| near[..2] == ["on", "delete"] && is_listed("cascade set", &near[2]);
            words.contains(&bare(self.table)) && (is_own || words.windows(3).any(changes))
        })
    }
}

/// True when a trigger may assign the column of `NEW`, or all of `NEW`. A comparison by `=` counts, too.
fn sets_in_new_row(words: &[String], column: &str) -> bool {
    (0..words.len()).filter(|at| words[*at] == "new").any(|at| {
        let next = match &words[at + 1..] {
            [point, name, ..] if point == "." && name != column => return false,
            [point, _, rest @ ..] if point == "." => rest,
            rest => rest,
        };
        // `SELECT ... INTO a, NEW.b`, and the OUT parameters of a procedure.
        let clauses = [";", "into", "call", "values", "select", "from", "where"];
        let clause = words[..at].iter().rev().find(|word| clauses.contains(&word.as_str()));
        matches!(next, [first, second, ..] if first == "=" || (first == ":" && second == "="))
            || clause.is_some_and(|clause| clause == "into" || clause == "call")
    })
}

/// The words before the statement's own WHERE, and those of its subqueries.
fn values_and_subqueries(words: &[String]) -> (Vec<String>, Vec<String>) {
    let (mut end, mut subqueries) = (words.len(), Vec::new());
    // For each open bracket: whether a query has begun in it, or around it.
    let mut open: Vec<bool> = Vec::new();
    for (at, word) in words.iter().enumerate() {
        let is_in_query = open.last() == Some(&true);
        match (word.as_str(), open.last_mut()) {
            ("(", _) => open.push(is_in_query),
            (")", _) => drop(open.pop()),
            ("select" | "values", Some(has_begun)) => *has_begun = true,
            ("where", None) => end = end.min(at),
            _ => {}
        }
        if open.last() == Some(&true) {
            subqueries.push(word.clone());
        }
    }
    (words[..end].to_vec(), subqueries)
}

/// The tables that a statement reads, without their schemas; not the one that it writes.
fn relations(words: &[String]) -> impl Iterator<Item = String> + '_ {
    let begins = |at: &usize| {
        let before = words[..*at].iter().rev().find(|word| !["(", "only", "lateral"].contains(&word.as_str()));
        before.is_some_and(|word| ["from", "join", "straight_join", "using", ","].contains(&word.as_str()))
    };
    let name = |at: usize| {
        let parts = words[at..].chunks(2).take_while(|part| part.len() == 2 && part[1] == ".").count();
        words.get(at + 2 * parts).filter(|_| words.get(at + 2 * parts + 1).is_none_or(|next| next != "=")).cloned()
    };
    let deletes = usize::from(words.first().is_some_and(|word| word == "delete"));
    (0..words.len()).filter(begins).skip(deletes).filter_map(name)
}

/// Ignores case even for quoted names. A false match is safe: the statement then runs unbatched.
fn same(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// Without its schema, its quotes and its arguments, in lower case.
fn bare(name: &str) -> String {
    name::bare(name).to_lowercase()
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
