//! A second table that holds what a first one holds: filled in batches, kept equal by triggers.
//!
//! A batch is an UPDATE of a view on the first table whose trigger inserts into the second: neither the rows of the first nor its
//! own triggers notice.

use crate::catalog::trigger::Event;
use crate::rules::reader::{Lexeme, find_word};
use crate::rules::sqlite::dialect::renaming;
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::definition::{key, keys, primary_key};
use crate::rules::sqlite::text::{self, Reader, Token, for_all, index_terms};
use crate::rules::strategy::table_copy::TableCopy;

/// The column of the view that batches set.
const COPIED: &str = "lockstep_copied";

/// The purposes of the triggers of [`Copy::noted`].
const NOTING: [&str; 2] = ["noted_insert", "noted_update"];

/// A value of a copied row.
#[derive(Clone)]
pub(crate) struct Value {
    /// The column that gets it.
    pub(crate) column: String,
    /// SQL over the columns of the first table.
    pub(crate) expression: String,
}

/// Rows that go from one table into another.
pub(crate) struct Copy {
    pub(crate) from: String,
    pub(crate) to: String,
    /// Columns of both that identify a row.
    pub(crate) key: Vec<String>,
    pub(crate) values: Vec<Value>,
    /// Which rows of the first table a row NEW may replace beside the one with its key ([`replaceable`]). Not needed where the second
    /// table has the same unique indexes from the start.
    pub(crate) replaces: Vec<String>,
    /// Makes the names of the triggers its own.
    pub(crate) purpose: &'static str,
}

/// The values of all columns that are not computed, as they are.
pub(crate) fn plain_values(table: &Table) -> Vec<Value> {
    let written = table.columns.iter().filter(|column| column.generated.is_none());
    written.map(|column| Value { column: column.name.clone(), expression: quote(&column.name) }).collect()
}

/// The same, with the rowid where it is no column: full-text indexes refer to it.
pub(crate) fn values_with_rowid(table: &Table) -> Vec<Value> {
    let is_key = |column: &Column| primary_key(table).is_some_and(|key| *key == [&*column.name]);
    let is_rowid = |column: &Column| {
        column.name.eq_ignore_ascii_case("rowid") || column.data_type == "integer" && is_key(column)
    };
    let is_hidden = !table.options.contains_key("without rowid") && !table.columns.iter().any(is_rowid);
    let rowid = is_hidden.then(|| Value { column: "rowid".to_owned(), expression: quote("rowid") });
    plain_values(table).into_iter().chain(rowid).collect()
}

/// What makes a copy possible: a key, and nothing that a second table would do twice.
pub(crate) fn key_for_copy(found: &Found) -> Result<Vec<String>, Refused> {
    key(&found.table).ok_or_else(|| refusal!(CopyWithoutKey(found)))
}

/// `"a" IS row."a" AND ...`
pub(crate) fn is_row(key: &[String], row: &str) -> String {
    for_all(key, |column| format!("{column} IS {row}.{column}"))
}

impl Copy {
    /// Between tables that have the same unique indexes.
    pub(crate) fn new(from: &str, to: &str, key: &[String], values: Vec<Value>, purpose: &'static str) -> Self {
        Self { from: from.to_owned(), to: to.to_owned(), key: key.to_vec(), values, replaces: Vec::new(), purpose }
    }

    /// `text` for each column that gets a value, quoted.
    fn each_column(&self, separator: &str, text: impl Fn(String) -> String) -> String {
        joined(&self.values, separator, |value| text(quote(&value.column)))
    }

    /// The quoted name of a trigger or table that serves this copy.
    fn helper(&self, purpose: &str) -> String {
        quote(&own(purpose, &[&self.from, &self.to]))
    }

    fn delete(&self, row: &str) -> String {
        format!("DELETE FROM {} WHERE {}", quote(&self.to), is_row(&self.key, row))
    }

    /// Copies the rows that the condition selects.
    pub(crate) fn insert(&self, condition: &str) -> String {
        let (from, to, columns) = (quote(&self.from), quote(&self.to), self.each_column(", ", |column| column));
        let values = joined(&self.values, ", ", |value| value.expression.clone());
        let condition = if condition.is_empty() { String::new() } else { format!(" WHERE {condition}") };
        format!("INSERT INTO {to} ({columns}) SELECT {values} FROM {from}{condition}")
    }

    /// Before a row is written, the rows that it may replace are noted in a table: SQLite fires no DELETE trigger for them
    /// (`recursive_triggers` is off).
    fn noted(&self) -> Vec<String> {
        if self.replaces.is_empty() {
            return Vec::new();
        }
        let (replaced, from) = (self.helper("replaced"), quote(&self.from));
        let key = quoted_list(&self.key);
        let body = |also: &str| {
            let note =
                |row: &String| format!("INSERT INTO {replaced} SELECT {key} FROM {from} WHERE {row}{also}; ");
            self.replaces.iter().map(note).collect::<String>()
        };
        let [insert, update] = NOTING.map(|purpose| self.helper(purpose));
        let is_other = format!(" AND NOT ({})", is_row(&self.key, "OLD"));
        vec![
            format!("CREATE TABLE {replaced} ({key})"),
            format!("CREATE TRIGGER {insert} BEFORE INSERT ON {from} BEGIN {}END", body("")),
            format!("CREATE TRIGGER {update} BEFORE UPDATE ON {from} BEGIN {}END", body(&is_other)),
        ]
    }

    /// After a row is written, what it did replace goes from the second table too.
    fn without_replaced(&self) -> Vec<String> {
        if self.replaces.is_empty() {
            return Vec::new();
        }
        let (replaced, from, to) = (self.helper("replaced"), quote(&self.from), quote(&self.to));
        let key = quoted_list(&self.key);
        let is_there = for_all(&self.key, |column| format!("one.{column} IS {to}.{column}"));
        let is_gone = format!("NOT EXISTS (SELECT 1 FROM {from} AS one WHERE {is_there})");
        vec![
            format!("DELETE FROM {to} WHERE ({key}) IN (SELECT {key} FROM {replaced}) AND {is_gone}"),
            format!("DELETE FROM {replaced}"),
        ]
    }

    fn trigger_name(&self, event: Event) -> String {
        self.helper(&format!("{}_{}", self.purpose, event.keyword()))
    }

    fn trigger(&self, event: Event, body: &[String]) -> String {
        let (name, event) = (self.trigger_name(event), event.keyword().to_uppercase());
        format!("CREATE TRIGGER {name} AFTER {event} ON {} BEGIN {}; END", quote(&self.from), body.join("; "))
    }

    /// Triggers that bring each written row over. What was there of it goes first: the conflict clause of the statement that fires
    /// a trigger holds in the trigger too, so the trigger cannot have one of its own.
    pub(crate) fn triggers(&self) -> Vec<String> {
        let [old, new] = ["OLD", "NEW"].map(|row| self.delete(row));
        let write = |gone| [self.without_replaced(), gone, vec![self.insert(&is_row(&self.key, "NEW"))]].concat();
        let mut statements = self.noted();
        statements.extend([
            self.trigger(Event::Insert, &write(vec![new.clone()])),
            self.trigger(Event::Update, &write(vec![old.clone(), new])),
            self.trigger(Event::Delete, &[old]),
        ]);
        statements
    }

    /// Triggers for one direction of two: a row that is equal already is not written again, so that it ends.
    pub(crate) fn mutual_triggers(&self) -> Vec<String> {
        let (to, [old, new]) = (quote(&self.to), ["OLD", "NEW"].map(|row| is_row(&self.key, row)));
        let differs = self.each_column(" OR ", |column| text::differ(&column, &format!("NEW.{column}")));
        let set = self.each_column(", ", |column| format!("{column} = NEW.{column}"));
        let update = |row: &str| format!("UPDATE {to} SET {set} WHERE {row} AND ({differs})");
        let [columns, values] = ["", "NEW."].map(|row| self.each_column(", ", |column| format!("{row}{column}")));
        let insert = format!(
            "INSERT INTO {to} ({columns}) SELECT {values} WHERE NOT EXISTS (SELECT 1 FROM {to} WHERE {new})"
        );
        vec![
            self.trigger(Event::Insert, &[update(&new), insert.clone()]),
            self.trigger(Event::Update, &[update(&old), insert]),
            self.trigger(Event::Delete, &[self.delete("OLD")]),
        ]
    }

    pub(crate) fn drop_triggers(&self) -> Vec<String> {
        let mut statements = Event::ALL.map(|event| format!("DROP TRIGGER {}", self.trigger_name(event))).to_vec();
        if !self.replaces.is_empty() {
            statements.extend(NOTING.map(|purpose| format!("DROP TRIGGER {}", self.helper(purpose))));
            statements.push(format!("DROP TABLE {}", self.helper("replaced")));
        }
        statements
    }

    /// Creates the triggers, and the view whose update copies rows.
    pub(crate) fn start(&self) -> Vec<String> {
        let (view, trigger) = (self.helper("copy"), self.helper("copy_row"));
        let (key, row) = (quoted_list(&self.key), is_row(&self.key, "NEW"));
        let insert = self.insert(&format!("{row} AND NOT EXISTS (SELECT 1 FROM {} WHERE {row})", quote(&self.to)));
        let mut statements = self.triggers();
        statements.push(format!("CREATE VIEW {view} AS SELECT {key}, 0 AS {COPIED} FROM {}", quote(&self.from)));
        statements.push(format!("CREATE TRIGGER {trigger} INSTEAD OF UPDATE ON {view} BEGIN {insert}; END"));
        statements
    }

    /// Drops them.
    pub(crate) fn stop(&self) -> Vec<String> {
        [vec![format!("DROP VIEW {}", self.helper("copy"))], self.drop_triggers()].concat()
    }

    /// Steps that make the copy: the table and its triggers, the rows, the proof.
    pub(crate) fn steps(&self, found: &Found, make: Vec<String>) -> TableCopy {
        let forward = [make, self.start()].concat();
        let revert = [self.stop(), vec![format!("DROP TABLE {}", quote(&self.to))]].concat();
        let name = &found.name;
        let make = step(format!("make a copy of {name}"), Phase::Expand, forward, revert)
            .holds(name, LOCK)
            .why("SQLite cannot do it in place: a copy has the other form. Triggers bring every write over.");
        let make = with_whole_key(make, found, &self.key);
        TableCopy { make, fill: self.fill(found), attach: Vec::new(), compare: self.proof(name) }
    }

    fn fill(&self, found: &Found) -> Draft {
        let write = RowWrite::Set(format!("{COPIED} = 1"));
        let view = Found::unknown(own("copy", &[&self.from, &self.to]));
        let batches = view.batches(self.key.clone(), write, None);
        Draft::traceless(format!("fill the copy of {found}"), Phase::Backfill, batches)
            .goes_through(found.rows)
            .why("Rows that are there are copied in small batches, between which others write.")
    }

    fn proof(&self, name: &str) -> Draft {
        let (key, from, to) = (quoted_list(&self.key), quote(&self.from), quote(&self.to));
        let is_row = for_all(&self.key, |column| format!("other.{column} IS one.{column}"));
        let missing = |of: &str, other: &str, equal: &str| {
            format!(
                "SELECT {key} FROM {of} AS one WHERE NOT EXISTS (SELECT 1 FROM {other} AS other WHERE {is_row}{equal})"
            )
        };
        let complete =
            assertion(format!("every row of {name} is in its copy"), missing(&from, &to, &self.equal_values()));
        let exact = assertion(format!("the copy has no other row than {name}"), missing(&to, &from, ""));
        Draft::proof(format!("check the copy of {name}"), vec![complete, exact])
            .why("Nothing goes on unless the copy holds exactly the same rows.")
    }

    /// Conditions on the values that are columns as they are.
    fn equal_values(&self) -> String {
        let is_plain = |value: &&Value| tokens(&value.expression).len() == 1 && value.expression.starts_with('"');
        let equal = |value: &Value| {
            // The signs take the types of the columns away, by which '007' would equal 7. A number may have become text.
            let (copied, original) = (quote(&value.column), &value.expression);
            format!(
                " AND ((+other.{copied}) COLLATE BINARY IS +one.{original} OR CAST(other.{copied} AS TEXT) IS CAST(one.{original} AS TEXT))"
            )
        };
        self.values.iter().filter(is_plain).map(equal).collect()
    }
}

/// Columns of a key that can hold NULL: SQLite allows it in every primary key but an `INTEGER PRIMARY KEY`.
pub(crate) fn may_be_null(table: &Table, key: &[String]) -> Vec<String> {
    let is_row_id = |column: &Column| key.len() == 1 && column.data_type == "integer";
    let is_open = |column: &&Column| includes(key, &column.name) && column.nullable && !is_row_id(column);
    table.columns.iter().filter(is_open).map(|column| column.name.clone()).collect()
}

/// Rows without a value in their key are in no batch: a step that goes through the table by it is begun where there are none.
pub(crate) fn with_whole_key(draft: Draft, found: &Found, key: &[String]) -> Draft {
    let open = may_be_null(&found.table, key);
    if open.is_empty() {
        return draft;
    }
    let is_null = open.iter().map(|column| format!("{} IS NULL", quote(column))).collect::<Vec<_>>();
    draft.only_if(
        &format!("every row of {found} has a value in its key ({})", open.join(", ")),
        format!("SELECT rowid FROM {} WHERE {}", found.sql(), is_null.join(" OR ")),
    )
}

/// For each unique key of a table beside `key`: which rows have the values that a row NEW brings.
pub(crate) fn replaceable(table: &Table, key: &[String]) -> Vec<String> {
    let names = |columns: &[String]| columns.iter().map(|column| column.to_lowercase()).collect::<Vec<_>>();
    let is_unique = |constraint: &&Constraint| {
        matches!(constraint.kind, ConstraintKind::Unique | ConstraintKind::PrimaryKey)
            && names(&constraint.columns) != names(key)
    };
    let same = |key: &Constraint| for_all(&key.columns, |column| format!("{column} = NEW.{column}"));
    let indexes = table.indexes.values().filter(|index| index.unique);
    let of_indexes = indexes.filter_map(|index| same_in_index(table, &after_table(&index.definition)?));
    table.constraints.values().filter(is_unique).map(same).chain(of_indexes).collect()
}

/// `(a, lower(b)) WHERE c` as a condition on the rows that stand where NEW would.
fn same_in_index(table: &Table, rest: &[Token]) -> Option<String> {
    let mut reader = Reader::new(rest);
    let of_new = |part: &[Token]| {
        let is_column = |token: &Token| table.columns.iter().any(|column| token.names(&column.name));
        let is_call = |at: usize| part.get(at + 1).is_some_and(|next| next.is_symbol("("));
        let one = |(at, token): (usize, &Token)| match is_column(token) && !is_call(at) {
            true => vec![Token::Word("NEW".to_owned()), Token::Symbol(".".to_owned()), token.clone()],
            false => vec![token.clone()],
        };
        part.iter().enumerate().flat_map(one).collect::<Vec<_>>()
    };
    let same = |term| format!("({}) = ({})", render(term), render(&of_new(term)));
    let mut conditions: Vec<String> = index_terms(reader.bracketed()?).map(same).collect();
    conditions.extend(reader.word("where").then(|| format!("({})", render(reader.rest))));
    Some(conditions.join(" AND "))
}

/// Renames that leave alone what other definitions say: they name the table that has the name, whichever that is.
pub(crate) fn rename_silently(renames: &[(&str, &str)]) -> Vec<String> {
    let mut statements = vec!["PRAGMA legacy_alter_table = ON".to_owned()];
    statements.extend(renames.iter().map(|(from, to)| renaming(from, to)));
    statements.push("PRAGMA legacy_alter_table = OFF".to_owned());
    statements
}

/// Gives a copy the same next row id, also after rows that are deleted.
pub(crate) fn same_sequence(table: &Table, from: &str, to: &str) -> Vec<String> {
    if !table.columns.iter().any(|column| Attributes::of(column).auto_increment) {
        return Vec::new();
    }
    let [from, to] = [from, to].map(|name| lockstep_sql::literal(Engine::Sqlite, name));
    vec![
        format!("DELETE FROM sqlite_sequence WHERE name = {to}"),
        format!(
            "INSERT INTO sqlite_sequence (name, seq) SELECT {to}, seq FROM sqlite_sequence WHERE name = {from}"
        ),
    ]
}

/// Indexes for a copy, under names of their own; `column` renamed in them if given.
pub(crate) fn copied_indexes(found: &Found, copy: &str, renamed: &[(&str, &str)]) -> Vec<String> {
    let mut statements = Vec::new();
    let to = joined(renamed.iter(), ",", |(_, to)| (*to).to_owned());
    for (name, index) in &found.table.indexes {
        let Some(rest) = after_table(&index.definition) else { continue };
        if !renamed.is_empty() && !renamed.iter().any(|(from, _)| text::mentions(&rest, from)) {
            continue;
        }
        let rest = renamed.iter().fold(rest, |rest, (from, to)| text::renamed(&rest, from, to));
        let unique = if index.unique { "UNIQUE " } else { "" };
        let name = own("copy", &[copy, name, &to]);
        statements.push(format!("CREATE {unique}INDEX {} ON {}{}", quote(&name), quote(copy), render(&rest)));
    }
    let new_name =
        |column: &str| renamed.iter().find(|(from, _)| column.eq_ignore_ascii_case(from)).map(|(_, to)| *to);
    let is_renamed = |key: &&Vec<String>| key.iter().any(|column| new_name(column).is_some());
    for key in keys(&found.table, ConstraintKind::Unique).filter(is_renamed) {
        let columns = joined(key, ", ", |column| quote(new_name(column).unwrap_or(column)));
        let name = own("copy", &[copy, &columns, &to]);
        statements.push(format!("CREATE UNIQUE INDEX {} ON {} ({columns})", quote(&name), quote(copy)));
    }
    statements
}

/// What stands after the name of the table in CREATE INDEX.
fn after_table(definition: &str) -> Option<Vec<Token>> {
    let tokens = tokens(definition);
    let on = find_word(&tokens, &["on"])?;
    Some(tokens.get(on + 2..)?.to_vec())
}
