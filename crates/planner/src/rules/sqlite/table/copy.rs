//! A second table that holds what a first one holds: filled in batches, kept equal by triggers.
//!
//! A batch is an UPDATE of a view on the first table whose trigger inserts into the second: neither the rows of the first nor its
//! own triggers notice.

use crate::catalog::column::Attributes;
use crate::catalog::trigger::Event;
use crate::draft::{Draft, Revert, assertion};
use crate::fold::sqlite::lookup::column_of;
use crate::name::{joined, own, quote, quoted_list};
use crate::rules::sqlite::dialect::Sqlite;
use crate::rules::sqlite::dialect::TableInfo;
use crate::rules::sqlite::table::definition;
use crate::rules::sqlite::table::definition::{is_row_id, keys};
use crate::rules::strategy::guard;
use crate::rules::strategy::shadow_column;
use crate::rules::strategy::table_copy::TableCopy;
use crate::rules::strategy::unknown_objects::{self, KnownObjects};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_core::step::{Assertion, ClientRequirement, Phase, RowWrite};
use lockstep_sql::guard::Query;
use lockstep_sql::sqlite::object::CreateIndex;
use lockstep_sql::sqlite::text::{self, includes, render, tokens, uses};
use lockstep_sql::token::{Token, is_syntax};

/// The column of the view that batches set.
const COPIED: &str = "lockstep_copied";

/// The names of the rowid, unless columns have them.
pub(crate) const ROWID_NAMES: [&str; 3] = ["rowid", "oid", "_rowid_"];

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
    plain_values(table).into_iter().chain(hidden_rowid(table, table)).collect()
}

/// The value that gives each row of `to` the rowid that it has in `from`. `None`: either has no rowid, or that of `to` is a column.
pub(crate) fn hidden_rowid(from: &Table, to: &Table) -> Option<Value> {
    let has_rowid =
        |table: &Table| !table.options.contains_key("without rowid") && column_of(table, "rowid").is_none();
    let is_hidden = has_rowid(from) && has_rowid(to) && !to.columns.iter().any(|column| is_row_id(to, column));
    is_hidden.then(|| Value { column: "rowid".to_owned(), expression: quote("rowid") })
}

/// `text` for each of the columns, quoted, with AND between.
fn for_all(columns: &[String], text: impl Fn(String) -> String) -> String {
    joined(columns, " AND ", |column| text(quote(column)))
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

    /// The list of the columns that get a value.
    fn columns(&self) -> String {
        joined(&self.values, ", ", |value| quote(&value.column))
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
        let (from, to, columns) = (quote(&self.from), quote(&self.to), self.columns());
        let values = joined(&self.values, ", ", |value| value.expression.clone());
        let condition = if condition.is_empty() { String::new() } else { format!(" WHERE {condition}") };
        format!("INSERT INTO {to} ({columns}) SELECT {values} FROM {from}{condition}")
    }

    /// Before a row is written, the rows that it may replace are noted in a table: SQLite fires no DELETE trigger for them
    /// (`recursive_triggers` is off). Returns what creates that table and its triggers, and the statements by which what the row did
    /// replace goes from the second table too.
    fn noted(&self) -> (Vec<String>, Vec<String>) {
        if self.replaces.is_empty() {
            return Default::default();
        }
        let (replaced, from, to) = (self.helper("replaced"), quote(&self.from), quote(&self.to));
        let (key, [insert, update]) = (quoted_list(&self.key), NOTING.map(|purpose| self.helper(purpose)));
        let note = format!("INSERT INTO {replaced} SELECT {key} FROM {from} WHERE");
        let body = |also: &str| joined(&self.replaces, "", |row| format!("{note} {row}{also}; "));
        let is_other = format!(" AND NOT ({})", is_row(&self.key, "OLD"));
        let create = vec![
            format!("CREATE TABLE {replaced} ({key})"),
            format!("CREATE TRIGGER {insert} BEFORE INSERT ON {from} BEGIN {}END", body("")),
            format!("CREATE TRIGGER {update} BEFORE UPDATE ON {from} BEGIN {}END", body(&is_other)),
        ];
        let is_there = for_all(&self.key, |column| format!("one.{column} IS {to}.{column}"));
        let is_gone = format!("NOT EXISTS (SELECT 1 FROM {from} AS one WHERE {is_there})");
        let delete = format!("DELETE FROM {to} WHERE ({key}) IN (SELECT {key} FROM {replaced}) AND {is_gone}");
        (create, vec![delete, format!("DELETE FROM {replaced}")])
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
        let (mut statements, without_replaced) = self.noted();
        let write = |gone| [without_replaced.clone(), gone, vec![self.insert(&is_row(&self.key, "NEW"))]].concat();
        statements.extend([
            self.trigger(Event::Insert, &write(vec![new.clone()])),
            self.trigger(Event::Update, &write(vec![old.clone(), new])),
            self.trigger(Event::Delete, &[old]),
        ]);
        statements
    }

    /// Triggers for one direction of two: a row that is equal already is not written again, so that it ends. Hence an
    /// UPDATE that changes no value is a client's; with `passes_all`, it goes over too, and fires the triggers of the second table.
    /// Each value must be a plain column.
    pub(crate) fn mutual_triggers(&self, passes_all: bool) -> Vec<String> {
        let (to, [old, new]) = (quote(&self.to), ["OLD", "NEW"].map(|row| is_row(&self.key, row)));
        let differs = joined(&self.values, " OR ", |one| {
            text::differ(&quote(&one.column), &format!("NEW.{}", one.expression))
        });
        let changes = joined(&self.values, " OR ", |Value { expression, .. }| {
            text::differ(&format!("OLD.{expression}"), &format!("NEW.{expression}"))
        });
        let or_unchanged = if passes_all { format!(" OR NOT ({changes})") } else { String::new() };
        let set = joined(&self.values, ", ", |one| format!("{} = NEW.{}", quote(&one.column), one.expression));
        let update = |row: &str, or: &str| format!("UPDATE {to} SET {set} WHERE {row} AND ({differs}{or})");
        let (columns, values) =
            (self.columns(), joined(&self.values, ", ", |one| format!("NEW.{}", one.expression)));
        let insert = format!(
            "INSERT INTO {to} ({columns}) SELECT {values} WHERE NOT EXISTS (SELECT 1 FROM {to} WHERE {new})"
        );
        vec![
            self.trigger(Event::Insert, &[update(&new, ""), insert.clone()]),
            self.trigger(Event::Update, &[update(&old, &or_unchanged), insert]),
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
        let create_view = format!("CREATE VIEW {view} AS SELECT {key}, 0 AS {COPIED} FROM {}", quote(&self.from));
        let create_trigger = format!("CREATE TRIGGER {trigger} INSTEAD OF UPDATE ON {view} BEGIN {insert}; END");
        [self.triggers(), vec![create_view, create_trigger]].concat()
    }

    pub(crate) fn stop(&self) -> Vec<String> {
        [vec![format!("DROP VIEW {}", self.helper("copy"))], self.drop_triggers()].concat()
    }

    /// Steps that make the copy: the table and its triggers, the rows, the proof.
    pub(crate) fn steps(&self, found: &TableInfo, make: Vec<String>) -> TableCopy {
        let forward = [make, self.start()].concat();
        let revert = [self.stop(), vec![format!("DROP TABLE {}", quote(&self.to))]].concat();
        let why = "SQLite cannot make this change in place, so a copy gets the new definition. \
            Triggers replicate every write to it.";
        let mut make = found.ddl(format!("make a copy of {found}"), Phase::Expand, forward, revert).why(why);
        make.require(whole_key(found));
        // For a rename, clients have used the copy.
        let nothing_on_copy = KnownObjects::none(found).in_rollback().only_on_table(&self.to);
        guard::protect_revert(&mut make, guard::under_lock::<Sqlite>(&self.to, &nothing_on_copy));
        let view = TableInfo::unknown(own("copy", &[&self.from, &self.to]));
        // VACUUM may renumber the rows, so they must show whether they are copied.
        let is_missing =
            format!("NOT EXISTS (SELECT 1 FROM {} WHERE {})", quote(&self.to), is_row(&self.key, &view.sql()));
        let only_where = (self.key == ["rowid"]).then_some(is_missing);
        let batches = view.batches(self.key.clone(), RowWrite::Set(format!("{COPIED} = 1")), only_where);
        let fill = Draft::traceless(format!("backfill the copy of {found}"), Phase::Backfill, batches)
            .goes_through(found.rows)
            .why("Existing rows are copied in small batches; clients can write between batches.");
        let compare = Draft::proof(format!("compare {found} with its copy"), self.equality(&found.name))
            .why("The change continues only if the copy holds exactly the same rows.");
        TableCopy { make, fill, attach: Vec::new(), compare }
    }

    /// The step that drops the first table. A write with OR IGNORE, OR REPLACE or OR FAIL can have left a row out of the second:
    /// the two are compared again before it, and counted in its transaction, between the two parts of `run`.
    pub(crate) fn last_step(
        &self,
        found: &TableInfo,
        name: &str,
        run: [Vec<String>; 2],
        back: impl Revert,
    ) -> Draft {
        let [stop, rest] = run;
        let mut step = found.contract(name, [stop, vec![self.same_count()], rest].concat(), back);
        guard::protect::<Sqlite>(&mut step, &self.from, KnownObjects::of_table(found).only_on_table(&self.from));
        self.equality(&self.from).into_iter().fold(step, Draft::with_precondition)
    }

    /// The guard that both tables have the same number of rows.
    fn same_count(&self) -> String {
        let (from, to) = (quote(&self.from), quote(&self.to));
        let literal = |text: String| lockstep_sql::literal(Engine::Sqlite, &text);
        let unmatched = format!("{} UNION ALL {}", self.missing(&from, &to, ""), self.missing(&to, &from, ""));
        let query = Query {
            problem: &literal(format!("{} and its copy have different numbers of rows", self.from)),
            remedy: &literal(format!("correct the rows that this query finds there: {unmatched}")),
            rows: &format!("WHERE (SELECT count(*) FROM {from}) <> (SELECT count(*) FROM {to})"),
        };
        query.to_string()
    }

    /// Selects the keys of the rows of one table for which the other has no row with that key and the conditions `equal`.
    fn missing(&self, one: &str, other: &str, equal: &str) -> String {
        let is_row = for_all(&self.key, |column| format!("other.{column} IS one.{column}"));
        let same_row = format!("SELECT 1 FROM {other} AS other WHERE {is_row}{equal}");
        format!("SELECT {} FROM {one} AS one WHERE NOT EXISTS ({same_row})", quoted_list(&self.key))
    }

    fn equality(&self, name: &str) -> Vec<Assertion> {
        let (from, to) = (quote(&self.from), quote(&self.to));
        let is_plain = |value: &&Value| tokens(&value.expression).len() == 1 && value.expression.starts_with('"');
        let equal = joined(self.values.iter().filter(is_plain), "", |Value { column, expression }| {
            let (copied, original) = (format!("other.{}", quote(column)), format!("one.{expression}"));
            // The signs take the types of the columns away, by which '007' would equal 7. A number may have become text.
            let as_text = format!("CAST({copied} AS TEXT) COLLATE BINARY IS CAST({original} AS TEXT)");
            format!(" AND ((+{copied}) COLLATE BINARY IS +{original} OR {as_text})")
        });
        let complete = assertion(format!("every row of {name} is in its copy"), self.missing(&from, &to, &equal));
        vec![complete, assertion(format!("the copy has no row that {name} lacks"), self.missing(&to, &from, ""))]
    }
}

/// The revert of a swap rebuilds the table again. Keeps it from dropping an index or trigger that `becomes` does not have.
pub(crate) fn guard_rebuild(found: &TableInfo, becomes: &Table, swap: &mut Draft) {
    let known = KnownObjects::none(found).and(unknown_objects::parts(becomes)).in_rollback();
    guard::protect_revert(swap, guard::under_lock::<Sqlite>(&found.name, &known.only_on_table(&found.name)));
}

/// Rows without a value in their key are in no batch, and SQLite allows NULL in every primary key but an `INTEGER PRIMARY KEY`.
/// Asserts that there are no such rows; `None` where there cannot be any.
pub(crate) fn whole_key(found: &TableInfo) -> Option<Assertion> {
    let (table, key) = (&found.table, definition::primary_key(&found.table)?);
    let is_open = |column: &&Column| includes(key, &column.name) && column.nullable && !is_row_id(table, column);
    let open = Vec::from_iter(table.columns.iter().filter(is_open).map(|column| column.name.as_str()));
    let name = format!("every row of {found} has a value in its key ({})", open.join(", "));
    let is_null = joined(&open, " OR ", |column| format!("{} IS NULL", quote(column)));
    (!open.is_empty()).then(|| assertion(name, format!("SELECT rowid FROM {} WHERE {is_null}", found.sql())))
}

/// The columns that tell rows apart: with the rowid where clients can write NULL into the key.
pub(crate) fn identity(found: &TableInfo, key: &[String]) -> Vec<String> {
    key.iter().cloned().chain(whole_key(found).map(|_| "rowid".to_owned())).collect()
}

/// Clients may write and read a new name from here on; none has to yet.
pub(crate) fn offers(name: &str) -> Vec<Draft> {
    let mut steps =
        shadow_column::switches(name).map(|step| step.why("Clients may use the new name from this step on."));
    steps.iter_mut().for_each(|draft| draft.step.requires = ClientRequirement::Nothing);
    steps.into()
}

/// For each unique key of a table beside `key`: which rows have the values that a row NEW brings.
pub(crate) fn replaceable(table: &Table, key: &[String]) -> Vec<String> {
    let all = keys(table, ConstraintKind::PrimaryKey).chain(keys(table, ConstraintKind::Unique));
    let others = all.filter(|other| !quoted_list(other).eq_ignore_ascii_case(&quoted_list(key)));
    let same_term = |term: &[Token]| {
        let of_new = joined(term.iter().enumerate(), " ", |(at, token)| {
            let is_column = table.columns.iter().any(|column| token.names(&column.name)) && !is_syntax(term, at);
            format!("{}{}", if is_column { "NEW." } else { "" }, token.text)
        });
        format!("({}) = ({})", render(term), text::executable(&of_new))
    };
    let indexes = table.indexes.values().filter(|index| index.unique);
    let of_indexes =
        indexes.filter_map(|index| Some(CreateIndex::of(&index.definition)?.key.rows_where(same_term)));
    others.map(|other| for_all(other, |column| format!("{column} = NEW.{column}"))).chain(of_indexes).collect()
}

/// Renames that leave alone what other definitions say: they name the table that has the name, whichever that is.
pub(crate) fn rename_silently(renames: &[(&str, &str)]) -> Vec<String> {
    let [on, off] = ["ON", "OFF"].map(|state| format!("PRAGMA legacy_alter_table = {state}"));
    [on].into_iter().chain(renames.iter().map(|(from, to)| text::renaming(from, to))).chain([off]).collect()
}

/// Gives a copy the same next row id, also after rows that are deleted.
pub(crate) fn same_sequence(table: &Table, from: &str, to: &str) -> Vec<String> {
    if !table.columns.iter().any(|column| Attributes::of(column).auto_increment) {
        return Vec::new();
    }
    let [from, to] = [from, to].map(|name| lockstep_sql::literal(Engine::Sqlite, name));
    let select = format!("SELECT {to}, seq FROM sqlite_sequence WHERE name = {from}");
    let delete = format!("DELETE FROM sqlite_sequence WHERE name = {to} AND EXISTS ({select})");
    vec![delete, format!("INSERT INTO sqlite_sequence (name, seq) {select}")]
}

/// Indexes for a copy, under names of their own. If columns are `renamed`: the keys of those, on the new names.
pub(crate) fn copied_indexes(found: &TableInfo, copy: &str, renamed: &[(&str, &str)]) -> Vec<String> {
    let is_renamed = |key: &str| renamed.iter().any(|(from, _)| uses(key, from));
    let on_new_names = |key: String| renamed.iter().fold(key, |key, (from, to)| text::renamed(&key, from, to));
    let create = |kind: &str, name: &str, key: String| {
        let name = own("copy", &[copy, name, &joined(renamed, ",", |(_, to)| (*to).to_owned())]);
        format!("CREATE {kind} {} ON {}{key}", quote(&name), quote(copy))
    };
    let indexes = found.table.indexes.iter().filter_map(|(name, index)| {
        let key = text::for_table(&CreateIndex::of(&index.definition)?.key.text, copy);
        let kind = if index.unique { "UNIQUE INDEX" } else { "INDEX" };
        (renamed.is_empty() || is_renamed(&key)).then(|| create(kind, name, on_new_names(key)))
    });
    let unique =
        keys(&found.table, ConstraintKind::Unique).map(|key| quoted_list(key)).filter(|key| is_renamed(key));
    indexes.chain(unique.map(on_new_names).map(|key| create("UNIQUE INDEX", &key, format!(" ({key})")))).collect()
}
