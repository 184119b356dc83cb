//! `INSERT`, `REPLACE`, `UPDATE` and `DELETE`.
//!
//! `LOW_PRIORITY`, `HIGH_PRIORITY`, `DELAYED` and `QUICK` are dropped: InnoDB does the same with and without them.

use super::key::read_column_list;
use super::{Error, expect, read_name, text};
use crate::Kind;
use crate::token::Reader;
use lockstep_core::Engine;

/// `INSERT` or `REPLACE`. It always runs as written, so only what it writes and what a revert needs are kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Insert {
    pub table: String,
    /// `None`: the statement does not list them.
    pub columns: Option<Vec<String>>,
    /// The rows, if `VALUES` and rows are all that follows. A value is `None` unless it is stored as written.
    pub rows: Option<Vec<Vec<Option<String>>>>,
    /// It has `IGNORE`.
    pub ignores_duplicates: bool,
    /// It is a `REPLACE`, which deletes the rows that it meets.
    pub replaces: bool,
    /// The columns behind `ON DUPLICATE KEY UPDATE`.
    pub updated_columns: Vec<String>,
    pub has_query: bool,
}

impl Insert {
    /// Reads what follows the verb.
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        reader.one_of(&["low_priority", "delayed", "high_priority"]);
        let ignores_duplicates = reader.word("ignore");
        reader.word("into");
        let table = read_name(reader)?;

        let mut source = reader.take(usize::MAX);
        let has_query = source.rest.iter().any(|token| token.is_word("select"));
        let begins_with_query = source.clone().group().is_some_and(|group| group.is_word("select"));
        let columns = if begins_with_query { None } else { read_column_list(&mut source) };
        let rows = read_rows(source);
        source.skip_past("on duplicate key update");
        let updated_columns = source.assigned_names();
        Ok(Self { table, columns, rows, ignores_duplicates, replaces: false, updated_columns, has_query })
    }
}

fn read_rows(mut source: Reader<'_>) -> Option<Vec<Vec<Option<String>>>> {
    let literal = |value: Reader<'_>| match value.rest {
        // For 0 the server may put in the next number.
        [one] if matches!(one.kind, Kind::Text | Kind::Number) && one.text != "0" => Some(one.text.clone()),
        _ => None,
    };
    source.one_of(&["values", "value"])?;
    let mut rows = Vec::new();
    while rows.is_empty() || source.symbol(",") {
        rows.push(source.group()?.items().into_iter().map(literal).collect());
    }
    source.is_empty().then_some(rows)
}

/// `UPDATE` or `DELETE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowChange {
    pub tables: Tables,
    /// `None` for a `DELETE`.
    pub assignments: Option<Assignments>,
    /// What follows `WHERE`, as written.
    pub condition: Option<String>,
    /// It has `IGNORE`: the server skips or adjusts rows instead of failing.
    pub ignores_errors: bool,
    pub has_order: bool,
    pub has_limit: bool,
    /// It uses a variable such as `@rank`.
    pub has_variable: bool,
}

/// The tables of an `UPDATE` or `DELETE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Tables {
    /// A name, and nothing else.
    One(String),
    /// A join, or a table with an alias, partitions or hints.
    Other {
        /// Every name in it: tables, aliases and columns.
        names: Vec<String>,
        /// As written.
        text: String,
    },
}

/// What follows `SET`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignments {
    pub columns: Vec<String>,
    /// For each column, the table or alias before it.
    pub qualifiers: Vec<Option<String>>,
    /// As written.
    pub text: String,
}

impl RowChange {
    /// False if a join only reads this column, because each assignment of its name is to another table.
    #[must_use]
    pub fn may_assign(&self, table: &str, column: &str) -> bool {
        let (Some(set), Tables::Other { names, .. }) = (&self.assignments, &self.tables) else { return true };
        let is = |name: &String, wanted: &str| name.eq_ignore_ascii_case(wanted);
        // These stand between a table and its alias.
        if names.iter().any(|name| is(name, "partition") || is(name, "system_time")) {
            return true;
        }
        let names = Vec::from_iter(names.iter().filter(|name| !is(name, "as")));
        let means_table = |qualifier: &String| {
            is(qualifier, table) || names.windows(2).any(|pair| is(pair[0], table) && is(pair[1], qualifier))
        };
        let mut assigned = set.columns.iter().zip(&set.qualifiers);
        assigned.any(|(name, qualifier)| is(name, column) && qualifier.as_ref().is_none_or(means_table))
    }

    /// Reads what follows `UPDATE`.
    pub(super) fn read_update(engine: Engine, reader: &mut Reader<'_>) -> Result<Self, Error> {
        let has_variable = has_variable(*reader);
        reader.word("low_priority");
        let ignores_errors = reader.word("ignore");
        let tables = Tables::of(reader.take_until(&["set"]));
        expect(reader, "set")?;
        let set = reader.take_until(later_clauses(engine));
        let assignments = Some(Assignments::of(set).ok_or(Error::Unexpected)?);
        Ok(Self { assignments, ignores_errors, has_variable, ..Self::read_filter(engine, reader, tables) })
    }

    /// Reads what follows `DELETE`.
    pub(super) fn read_delete(engine: Engine, reader: &mut Reader<'_>) -> Result<Self, Error> {
        let has_variable = has_variable(*reader);
        let ignores_errors = text::flags(reader, &["low_priority", "quick", "ignore"]).contains(&"ignore");
        let has_from = reader.word("from");
        match Tables::of(reader.take_until(later_clauses(engine))) {
            Tables::One(_) if !has_from => Err(Error::Unexpected),
            tables => Ok(Self { ignores_errors, has_variable, ..Self::read_filter(engine, reader, tables) }),
        }
    }

    /// Reads `WHERE` and what follows it.
    fn read_filter(engine: Engine, reader: &mut Reader<'_>, tables: Tables) -> Self {
        let mut clause = |words: &str| reader.word(words).then(|| reader.take_until(later_clauses(engine)));
        let condition = clause("where").map(Reader::text);
        let has_order = clause("order by").is_some();
        let has_limit = clause("limit").is_some();
        // Nobody reads the rows that a step returns.
        clause("returning");
        Self {
            tables,
            assignments: None,
            condition,
            ignores_errors: false,
            has_order,
            has_limit,
            has_variable: false,
        }
    }
}

/// The keywords that end a list of tables, assignments or a condition. To MySQL, `returning` is a name.
fn later_clauses(engine: Engine) -> &'static [&'static str] {
    match engine {
        Engine::Mariadb => &["where", "order by", "limit", "returning"],
        _ => &["where", "order by", "limit"],
    }
}

fn has_variable(reader: Reader<'_>) -> bool {
    reader.rest.iter().any(|token| token.kind == Kind::Word && token.text.starts_with('@'))
}

impl Tables {
    fn of(reader: Reader<'_>) -> Self {
        match reader.rest {
            [table] if table.is_name() => Self::One(table.value.clone()),
            tokens => {
                let names = tokens.iter().filter(|token| token.is_name()).map(|token| token.value.clone());
                Self::Other { names: names.collect(), text: reader.text() }
            }
        }
    }
}

impl Assignments {
    fn of(set: Reader<'_>) -> Option<Self> {
        let column = |mut assignment: Reader<'_>| {
            let (mut name, mut qualifier) = (assignment.name()?, None);
            while assignment.symbol(".") {
                qualifier = Some(std::mem::replace(&mut name, assignment.name()?));
            }
            Some((name, qualifier))
        };
        let (columns, qualifiers): (Vec<_>, _) = set.items().into_iter().map(column).collect::<Option<_>>()?;
        (!columns.is_empty()).then(|| Self { columns, qualifiers, text: set.text() })
    }
}
