//! Digests of rows as an UPDATE will leave them. Then its own writes do not count as a client's, and a client that writes an old value back does.

use crate::catalog::Catalog;
use crate::rules::copied_rows::CopiedRows;
use crate::rules::usage;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::quote;
use lockstep_sql::token::{Reader, plain_words, tokens};
use std::collections::BTreeMap;

/// The SQL of an UPDATE of one table, whose expressions can be evaluated twice.
pub(super) struct PlainUpdate {
    /// The table with its alias, and the last word of that.
    target: String,
    row: String,
    has_alias: bool,
    /// What follows SET.
    assignments: String,
    /// All of its words, in lower case.
    words: Vec<String>,
    /// By the name of the column, in lower case.
    values: BTreeMap<String, String>,
    from: Option<String>,
    condition: String,
}

impl PlainUpdate {
    const ALL_ROWS: &str = "1 = 1";

    /// `None` for any other statement.
    pub(super) fn parse(engine: Engine, sql: &str, catalog: &Catalog) -> Option<Self> {
        let tokens = tokens(engine, sql);
        let mut rest = Reader::new(&tokens).after("update")?;
        let functions = catalog.schema.objects.get("function").into_iter().flat_map(BTreeMap::keys);
        let unrepeatable = functions
            .map(|name| usage::own_name(engine, name))
            .chain(["default", "next", "nextval", "setval"].map(str::to_owned));
        let words = plain_words(engine, sql);
        if unrepeatable.into_iter().any(|word| words.contains(&word))
            || rest.find(&["returning", "order by", "limit"]).is_some()
        {
            return None;
        }

        let target = rest.take_until(&["set"]);
        let mut clauses = rest.take_until(&["where"]).after("set")?;
        let has_modifier =
            target.find(&["join", "straight_join", "ignore", "low_priority", "or", "indexed", "only"]).is_some();
        if has_modifier || target.items().len() > 1 || clauses.find(&["distinct from"]).is_some() {
            return None;
        }
        let value = |mut assignment: Reader<'_>| {
            let column = assignment.name()?.to_lowercase();
            assignment.symbol("=").then(|| (column, assignment.text()))
        };
        let assignments = clauses.take_until(&["from"]);
        Some(Self {
            has_alias: matches!(target.rest, [.., before, _] if !before.is_symbol(".")),
            assignments: assignments.text(),
            words,
            target: target.text(),
            row: target.rest.last().filter(|token| token.is_name())?.text.clone(),
            values: assignments.items().into_iter().map(value).collect::<Option<_>>()?,
            from: clauses.after("from").map(Reader::text),
            condition: rest.after("where").map_or_else(|| Self::ALL_ROWS.to_owned(), Reader::text),
        })
    }

    pub(super) fn assignments(&self) -> &str {
        &self.assignments
    }

    pub(super) fn names(&self, column: &str) -> bool {
        self.words.contains(&column.to_lowercase())
    }

    pub(super) fn reads_own_row(&self) -> bool {
        self.from.is_none() && !self.names("select")
    }

    /// True when it assigns one column to another as it is.
    pub(super) fn copies(&self, engine: Engine, from: &Column, to: &Column) -> bool {
        let value = self.values.get(&to.name.to_lowercase());
        value.is_some_and(|value| matches!(&tokens(engine, value)[..], [only] if only.names(&from.name)))
    }

    /// The SQL of its table, with the alias that its expressions use.
    pub(super) fn with_alias(&self, table: &str) -> String {
        if self.has_alias { format!("{table} AS {}", self.row) } else { table.to_owned() }
    }

    /// A condition that it would give one of these columns another value. It must [read only its own row](Self::reads_own_row).
    pub(super) fn changes_row<'a>(&self, engine: Engine, columns: impl Iterator<Item = &'a Column>) -> String {
        let differs = |column: &Column| {
            let (name, value) = (quote(engine, &column.name), self.values.get(&column.name.to_lowercase())?);
            let is_text = ["char", "text", "enum(", "set("].iter().any(|word| column.data_type.contains(word));
            Some(match engine {
                Engine::Postgres => format!("{name}::text IS DISTINCT FROM ({value})::{}::text", column.data_type),
                Engine::Sqlite => format!("{name} IS NOT ({value})"),
                // Two columns may have collations that cannot be compared.
                Engine::Mariadb | Engine::Mysql if is_text => {
                    format!("NOT (CAST({name} AS binary) <=> CAST(({value}) AS binary))")
                }
                Engine::Mariadb | Engine::Mysql => format!("NOT ({name} <=> ({value}))"),
            })
        };
        let differences = Vec::from_iter(columns.filter_map(differs)).join(" OR ");
        match self.condition.as_str() {
            Self::ALL_ROWS => format!("({differences})"),
            // CASE keeps the server from computing a value for a row that the statement leaves out, where that may fail.
            condition => format!("CASE WHEN {condition} THEN {differences} END"),
        }
    }

    /// The statements that fill the helper table.
    pub(super) fn fill(&self, rows: &CopiedRows<'_>) -> Vec<String> {
        let old = |column: &&Column| format!("{}.{}", self.row, quote(rows.engine, &column.name));
        let new = |column: &&Column| match self.values.get(&column.name.to_lowercase()) {
            Some(value) if rows.engine == Engine::Postgres => format!("({value})::{}", column.data_type),
            Some(value) => format!("({value})"),
            None => old(column),
        };
        let (before, after) =
            (rows.digest(rows.columns.iter().map(old)), rows.digest(rows.columns.iter().map(new)));
        let digest = match &self.from {
            Some(from) => {
                format!("COALESCE((SELECT {after} FROM {from} WHERE {} LIMIT 1), {before})", self.condition)
            }
            None => format!("CASE WHEN {} THEN {after} ELSE {before} END", self.condition),
        };
        rows.fill_with(&digest, &self.target)
    }
}
