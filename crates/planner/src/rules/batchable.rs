//! Whether an UPDATE or DELETE does the same in batches of rows as at once: only where what it does to a row depends on that row, and on
//! nothing that the statement itself changes elsewhere.

use crate::catalog::Catalog;
use crate::catalog::trigger::Event;
use crate::name;
use crate::rules::dialect::Dialect;
use crate::rules::rule::{Found, Rule};
use crate::rules::triggers;
use lockstep_core::schema::{ConstraintKind, Table};
use std::collections::BTreeSet;

/// Why the statement must run at once; `None` when batches do the same, or the table has no key for them. `assigned` is empty for a
/// DELETE.
pub(crate) fn whole_because<D: Dialect>(
    rule: &Rule<'_, D>,
    found: &Found<D>,
    assigned: &[String],
) -> Option<String> {
    let (table, key) = (&found.to_string(), &found.batch_key().ok()?);
    let (sql, reverts) = (&rule.statement.sql, &rule.statement.reverts());
    Written { catalog: rule.catalog, table, sql, assigned, reverts, key, words: D::words }.whole_because()
}

/// An UPDATE or DELETE of a table.
struct Written<'a> {
    catalog: &'a Catalog,
    /// As the catalog names it.
    table: &'a str,
    sql: &'a str,
    /// Columns that an UPDATE assigns; none: it is a DELETE.
    assigned: &'a [String],
    /// What undoes it, as a person says.
    reverts: &'a [String],
    /// Columns by which batches would be cut.
    key: &'a [String],
    /// SQL as words: names without quotes, symbols, no literals; all in lower case.
    words: fn(&str) -> Vec<String>,
}

impl Written<'_> {
    /// Why it must run at once; `None` when batches do the same.
    fn whole_because(&self) -> Option<String> {
        if let Some(column) = self.assigned.iter().find(|column| self.key.iter().any(|key| same(key, column))) {
            return Some(format!("it changes {column}, by which batches would be cut"));
        }
        if self.is_undone_by_row() {
            return Some(
                "what undoes it would also change rows that an unfinished run has not reached".to_owned(),
            );
        }
        let words = (self.words)(self.sql);
        let (own, table) = (bare(self.table), self.table);
        let called = self.behind(&words);
        let tables: BTreeSet<String> = self.catalog.schema.tables.keys().map(|table| bare(table)).collect();
        let read: BTreeSet<String> =
            relations(&words).chain(called.iter().cloned()).filter(|word| tables.contains(word)).collect();
        if called.contains(&own) || (read.contains(&own) && self.reads_what_it_writes(&words)) {
            return Some(format!("which rows it means, or what they get, depends on other rows of {table}"));
        }
        let fired = self.fired();
        if fired.contains(&own) || !fired.is_disjoint(&read) {
            return Some(format!("a trigger of {table} changes what it reads"));
        }
        let follows = |(other, known): (&String, &Table)| {
            (other == table || read.contains(&bare(other))) && self.follows(known, other == table)
        };
        let deletes_more = self.assigned.is_empty() && self.catalog.schema.tables.iter().any(follows);
        deletes_more.then(|| format!("a foreign key to {table} changes what it reads"))
    }

    /// True when it matters whether a row that is undone was changed: it is for `c = c - 1`, and not for `c = NULL`.
    fn is_undone_by_row(&self) -> bool {
        self.reverts.iter().any(|revert| {
            let words = (self.words)(revert);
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
    fn behind(&self, words: &[String]) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        let mut open: BTreeSet<String> = words.iter().cloned().collect();
        let objects = || self.catalog.schema.objects.iter().filter(|(kind, _)| *kind != "sequence");
        while !open.is_empty() {
            let named =
                objects().flat_map(|(_, objects)| objects).filter(|(object, _)| open.contains(&bare(object)));
            let next: BTreeSet<String> = named.flat_map(|(_, definition)| (self.words)(definition)).collect();
            open = next.difference(&found).cloned().collect();
            found.extend(next);
        }
        found
    }

    /// The words of what its triggers do.
    fn fired(&self) -> BTreeSet<String> {
        let event = if self.assigned.is_empty() { Event::Delete } else { Event::Update };
        let known =
            self.catalog.schema.tables.get(self.table).into_iter().flat_map(|known| known.triggers.values());
        let body = |definition: &String| {
            let mut words = (self.words)(definition);
            let begin = words.iter().position(|word| ["row", "begin", "execute"].contains(&word.as_str()));
            words.split_off(begin.unwrap_or(0))
        };
        let words: Vec<String> =
            known.filter(|definition| triggers::fires(definition, event, self.sql)).flat_map(body).collect();
        let mut fired = self.behind(&words);
        fired.extend(words);
        fired
    }

    /// True when rows of this table go or change with those that are deleted, or must go before them.
    fn follows(&self, known: &Table, is_own: bool) -> bool {
        let foreign =
            known.constraints.values().filter(|constraint| constraint.kind == ConstraintKind::ForeignKey);
        let words = |definition: &String| (self.words)(definition);
        foreign.map(|constraint| words(&constraint.definition)).any(|words| {
            let changes = words
                .windows(3)
                .any(|part| part[..2] == ["on", "delete"] && ["cascade", "set"].contains(&part[2].as_str()));
            words.contains(&bare(self.table)) && (is_own || changes)
        })
    }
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

/// Rather too often: a statement that runs at once does what it says.
fn same(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// Without its schema, its quotes and its arguments, in lower case.
fn bare(name: &str) -> String {
    name::bare(name).to_lowercase()
}

#[cfg(test)]
mod tests {
    use crate::{Catalog, Target, plan, replay};
    use lockstep_core::Engine;
    use lockstep_core::step::Action;

    /// True when the statement is cut into batches.
    fn is_cut(schema: &str, statement: &str) -> bool {
        let target = Target { engine: Engine::Postgres, version: 15 };
        let mut catalog = Catalog::of(Default::default(), Default::default());
        replay(target, "schema.sql", schema, &mut catalog).unwrap();
        let planned = plan(target, "change.sql", "change", statement, &mut catalog).unwrap();
        planned.change.steps.iter().any(|step| matches!(step.forward, Action::Backfill(_)))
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
        let relative =
            std::panic::catch_unwind(|| is_cut(schema, &update("UPDATE notes SET points = points - 1")));
        assert!(relative.is_err(), "it is refused, unless it is accepted in one transaction");
        assert!(is_cut(schema, &update("UPDATE notes SET points = was")));
    }

    #[test]
    fn functions_and_lists_are_no_other_tables() {
        let schema = "CREATE TABLE users (id bigint PRIMARY KEY, name text, changed timestamptz);
            CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.changed := now(); RETURN NEW; END $$;
            CREATE TRIGGER touched BEFORE UPDATE ON users FOR EACH ROW EXECUTE FUNCTION touch();";
        assert!(is_cut(schema, "UPDATE users SET name = coalesce(name, '') WHERE name IN ('a', 'b')"));
    }
}
