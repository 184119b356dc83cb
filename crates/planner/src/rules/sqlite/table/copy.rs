//! A second table that holds what a first one holds: filled in batches, kept equal by triggers.
//!
//! A batch is an UPDATE of a view on the first table whose trigger inserts into the second: neither the rows of the first nor its
//! own triggers notice.

use crate::catalog::column::Attributes;
use crate::draft::{Draft, assertion, step};
use crate::name::{joined, own, quote};
use crate::rules::reader::{Lexeme, find_word, items};
use crate::rules::sqlite::dialect::{Found, LOCK};
use crate::rules::sqlite::table::definition::key;
use crate::rules::sqlite::text::{self, Reader, Token, includes, quoted_list, render, tokens};
use crate::rules::strategy::table_copy::TableCopy;
use crate::wording::{Refused, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_core::step::{Phase, RowWrite};

/// The column of the view that batches set.
const COPIED: &str = "lockstep_copied";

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
    let is_key = |column: &Column| {
        table
            .constraints
            .values()
            .any(|key| key.kind == ConstraintKind::PrimaryKey && key.columns == [&*column.name])
    };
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

impl Copy {
    /// Between tables that have the same unique indexes.
    pub(crate) fn new(from: &str, to: &str, key: &[String], values: Vec<Value>, purpose: &'static str) -> Self {
        Self { from: from.to_owned(), to: to.to_owned(), key: key.to_vec(), values, replaces: Vec::new(), purpose }
    }

    /// `"a" IS row."a" AND ...`
    fn is_row(&self, row: &str) -> String {
        let parts = self.key.iter().map(|column| format!("{0} IS {row}.{0}", quote(column)));
        parts.collect::<Vec<_>>().join(" AND ")
    }

    fn columns(&self) -> String {
        joined(&self.values, ", ", |value| quote(&value.column))
    }

    /// Copies the rows that the condition selects.
    pub(crate) fn insert(&self, condition: &str) -> String {
        let expressions: Vec<&str> = self.values.iter().map(|value| value.expression.as_str()).collect();
        let condition = if condition.is_empty() { String::new() } else { format!(" WHERE {condition}") };
        format!(
            "INSERT INTO {} ({}) SELECT {} FROM {}{condition}",
            quote(&self.to),
            self.columns(),
            expressions.join(", "),
            quote(&self.from)
        )
    }

    /// The table of rows that a write may have replaced: SQLite fires no DELETE trigger for them (`recursive_triggers` is off).
    fn replaced_name(&self) -> String {
        own("replaced", &[&self.from, &self.to])
    }

    fn noted_names(&self) -> [String; 2] {
        ["noted_insert", "noted_update"].map(|purpose| own(purpose, &[&self.from, &self.to]))
    }

    /// Before a row is written, those are noted that it may replace.
    fn noted(&self) -> Vec<String> {
        if self.replaces.is_empty() {
            return Vec::new();
        }
        let (replaced, from) = (quote(&self.replaced_name()), quote(&self.from));
        let key = quoted_list(&self.key);
        let body = |also: &str| {
            let note =
                |row: &String| format!("INSERT INTO {replaced} SELECT {key} FROM {from} WHERE {row}{also}; ");
            self.replaces.iter().map(note).collect::<String>()
        };
        let [insert, update] = self.noted_names().map(|name| quote(&name));
        let is_other = format!(" AND NOT ({})", self.is_row("OLD"));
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
        let (replaced, from, to) = (quote(&self.replaced_name()), quote(&self.from), quote(&self.to));
        let key = quoted_list(&self.key);
        let is_there = self.key.iter().map(|column| format!("one.{0} IS {to}.{0}", quote(column)));
        let is_there = is_there.collect::<Vec<_>>().join(" AND ");
        vec![
            format!(
                "DELETE FROM {to} WHERE ({key}) IN (SELECT {key} FROM {replaced}) AND NOT EXISTS (SELECT 1 FROM {from} AS one WHERE {is_there})"
            ),
            format!("DELETE FROM {replaced}"),
        ]
    }

    fn trigger_names(&self) -> [String; 3] {
        ["insert", "update", "delete"]
            .map(|event| own(&format!("{}_{event}", self.purpose), &[&self.from, &self.to]))
    }

    fn trigger(&self, event: usize, body: &[String]) -> String {
        let word = ["INSERT", "UPDATE", "DELETE"][event];
        let name = quote(&self.trigger_names()[event]);
        format!("CREATE TRIGGER {name} AFTER {word} ON {} BEGIN {}; END", quote(&self.from), body.join("; "))
    }

    /// Triggers that bring each written row over. What was there of it goes first: the conflict clause of the statement that fires
    /// a trigger holds in the trigger too, so the trigger cannot have one of its own.
    pub(crate) fn triggers(&self) -> Vec<String> {
        let gone = |row: &str| format!("DELETE FROM {} WHERE {}", quote(&self.to), self.is_row(row));
        let insert = self.insert(&self.is_row("NEW"));
        let write = |gone: Vec<String>| -> Vec<String> {
            self.without_replaced().into_iter().chain(gone).chain([insert.clone()]).collect()
        };
        let mut statements = self.noted();
        statements.extend([
            self.trigger(0, &write(vec![gone("NEW")])),
            self.trigger(1, &write(vec![gone("OLD"), gone("NEW")])),
            self.trigger(2, &[gone("OLD")]),
        ]);
        statements
    }

    /// Triggers for one direction of two: a row that is equal already is not written again, so that it ends.
    pub(crate) fn mutual_triggers(&self) -> Vec<String> {
        let differs =
            self.values.iter().map(|value| format!("{0} COLLATE BINARY IS NOT NEW.{0}", quote(&value.column)));
        let differs = differs.collect::<Vec<_>>().join(" OR ");
        let news: Vec<String> =
            self.values.iter().map(|value| format!("{0} = NEW.{0}", quote(&value.column))).collect();
        let update = |row: &str| {
            format!(
                "UPDATE {} SET {} WHERE {} AND ({differs})",
                quote(&self.to),
                news.join(", "),
                self.is_row(row)
            )
        };
        let values: Vec<String> =
            self.values.iter().map(|value| format!("NEW.{}", quote(&value.column))).collect();
        let insert = format!(
            "INSERT INTO {0} ({1}) SELECT {2} WHERE NOT EXISTS (SELECT 1 FROM {0} WHERE {3})",
            quote(&self.to),
            self.columns(),
            values.join(", "),
            self.is_row("NEW")
        );
        let gone = format!("DELETE FROM {} WHERE {}", quote(&self.to), self.is_row("OLD"));
        vec![
            self.trigger(0, &[update("NEW"), insert.clone()]),
            self.trigger(1, &[update("OLD"), insert]),
            self.trigger(2, &[gone]),
        ]
    }

    pub(crate) fn drop_triggers(&self) -> Vec<String> {
        let noted = self.noted_names();
        let noted = noted.iter().filter(|_| !self.replaces.is_empty());
        let names = self.trigger_names();
        let mut statements: Vec<String> =
            names.iter().chain(noted).map(|name| format!("DROP TRIGGER {}", quote(name))).collect();
        if !self.replaces.is_empty() {
            statements.push(format!("DROP TABLE {}", quote(&self.replaced_name())));
        }
        statements
    }

    fn view_name(&self) -> String {
        own("copy", &[&self.from, &self.to])
    }

    /// The view whose update copies rows.
    pub(crate) fn view(&self) -> Vec<String> {
        let view = self.view_name();
        let missing = format!("NOT EXISTS (SELECT 1 FROM {} WHERE {})", quote(&self.to), self.is_row("NEW"));
        let key: Vec<String> = self.key.iter().map(|column| quote(column)).collect();
        vec![
            format!(
                "CREATE VIEW {} AS SELECT {}, 0 AS {COPIED} FROM {}",
                quote(&view),
                key.join(", "),
                quote(&self.from)
            ),
            format!(
                "CREATE TRIGGER {} INSTEAD OF UPDATE ON {} BEGIN {}; END",
                quote(&own("copy_row", &[&self.from, &self.to])),
                quote(&view),
                self.insert(&format!("{} AND {missing}", self.is_row("NEW")))
            ),
        ]
    }

    /// Creates the triggers and the view by which the copy is filled.
    pub(crate) fn start(&self) -> Vec<String> {
        [self.triggers(), self.view()].concat()
    }

    /// Drops them.
    pub(crate) fn stop(&self) -> Vec<String> {
        [vec![format!("DROP VIEW {}", quote(&self.view_name()))], self.drop_triggers()].concat()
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
        let batches = Found::unknown(self.view_name()).batches(self.key.clone(), write, None);
        Draft::traceless(format!("fill the copy of {found}"), Phase::Backfill, batches)
            .goes_through(found.rows)
            .why("Rows that are there are copied in small batches, between which others write.")
    }

    fn proof(&self, name: &str) -> Draft {
        let (key, from, to) = (quoted_list(&self.key), quote(&self.from), quote(&self.to));
        let is_row = joined(&self.key, " AND ", |column| format!("other.{0} IS one.{0}", quote(column)));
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
    let same = |constraint: &Constraint| {
        let columns = constraint.columns.iter().map(|column| format!("{0} = NEW.{0}", quote(column)));
        columns.collect::<Vec<_>>().join(" AND ")
    };
    let indexes = table.indexes.values().filter(|index| index.unique);
    table
        .constraints
        .values()
        .filter(is_unique)
        .map(same)
        .chain(indexes.filter_map(|index| same_in_index(table, &after_table(&index.definition)?)))
        .collect()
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
    let same = |part: &&[Token]| {
        let is_order = part.last().is_some_and(|last| last.is_word("asc") || last.is_word("desc"));
        let part = &part[..part.len() - usize::from(is_order)];
        format!("({}) = ({})", render(part).trim(), render(&of_new(part)).trim())
    };
    let mut conditions: Vec<String> = items(reader.bracketed()?).iter().map(same).collect();
    if reader.word("where") {
        conditions.push(format!("({})", render(reader.rest).trim()));
    }
    Some(conditions.join(" AND "))
}

/// Renames that leave alone what other definitions say: they name the table that has the name, whichever that is.
pub(crate) fn rename_silently(renames: &[(&str, &str)]) -> Vec<String> {
    let mut statements = vec!["PRAGMA legacy_alter_table = ON".to_owned()];
    statements
        .extend(renames.iter().map(|(from, to)| format!("ALTER TABLE {} RENAME TO {}", quote(from), quote(to))));
    statements.push("PRAGMA legacy_alter_table = OFF".to_owned());
    statements
}

/// Gives a copy the same next row id, also after rows that are deleted.
pub(crate) fn same_sequence(table: &Table, from: &str, to: &str) -> Vec<String> {
    let text = |name: &str| lockstep_sql::literal(Engine::Sqlite, name);
    if !table.columns.iter().any(|column| Attributes::of(column).auto_increment) {
        return Vec::new();
    }
    vec![
        format!("DELETE FROM sqlite_sequence WHERE name = {}", text(to)),
        format!(
            "INSERT INTO sqlite_sequence (name, seq) SELECT {}, seq FROM sqlite_sequence WHERE name = {}",
            text(to),
            text(from)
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
    let new_name = |column: &String| {
        let renamed = renamed.iter().find(|(from, _)| column.eq_ignore_ascii_case(from));
        renamed.map(|(_, to)| (*to).to_owned())
    };
    let uniques = found.table.constraints.values().filter(|constraint| constraint.kind == ConstraintKind::Unique);
    for constraint in uniques.filter(|unique| unique.columns.iter().any(|column| new_name(column).is_some())) {
        let columns = constraint.columns.iter().map(|column| quote(&new_name(column).unwrap_or(column.clone())));
        let columns = columns.collect::<Vec<_>>().join(", ");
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
