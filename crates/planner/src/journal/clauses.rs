//! The clauses of a data statement, as text. The journal builds other statements from them, in the same way for all engines.

use crate::name;
use crate::rules::table_key;
use lockstep_core::Engine;
use lockstep_sql::is_mysql;
use lockstep_sql::token::{Reader, Token, tokens};

/// Words that end a table and its alias in a FROM clause.
const AFTER_TABLE: &str = "cross force full ignore indexed inner join left natural not on partition right straight_join tablesample use using";

/// Clauses that may follow WHERE.
const ENDINGS: &[&str] = &["order by", "limit", "returning"];

/// Clauses that may follow the query of an INSERT.
const INSERT_ENDINGS: &[&str] = &["on conflict", "on duplicate key", "returning"];

/// A table, a query or a function in a FROM clause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Source {
    /// As written. `None` for a query or a function.
    pub(super) table: Option<String>,
    /// What the statement calls its rows, as written.
    pub(super) row: String,
    pub(super) is_query: bool,
    /// True: it is the optional side of a `LEFT JOIN`.
    pub(super) is_optional: bool,
    /// The text of the clause before and after it.
    around: [String; 2],
}

impl Source {
    /// All items of a FROM clause.
    fn all(clause: Reader<'_>) -> Vec<Self> {
        let mut sources = Vec::new();
        for mut item in clause.items() {
            let mut is_optional = false;
            while !item.is_empty() {
                let mut part = item.take_until(&["join", "straight_join"]);
                let follows_left = part.find(&["left"]).is_some_and(|at| at + 2 >= part.rest.len());
                sources.extend(Self::read(&mut part, clause, is_optional));
                is_optional = follows_left;
                item.take(1);
            }
        }
        sources
    }

    fn read(part: &mut Reader<'_>, clause: Reader<'_>, is_optional: bool) -> Option<Self> {
        let start = clause.rest.element_offset(part.rest.first()?)?;
        let length = part.rest.len();
        part.word("lateral");
        let is_query = part.group().is_some();
        let mut name = Reader::new(&[]);
        if !is_query {
            let dots =
                part.rest.chunks(2).take_while(|pair| pair.get(1).is_some_and(|dot| dot.is_symbol("."))).count();
            name = part.take(2 * dots + 1);
        }
        let is_table = !is_query && part.group().is_none();
        let is_alias = |token: &Token| token.is_name() && !crate::rules::usage::is_keyword(token, AFTER_TABLE);
        part.word("as");
        let row = part.take_if(is_alias).or(name.rest.last()).map(|token| token.text.clone()).unwrap_or_default();
        let (before, after) = (&clause.rest[..start], &clause.rest[start + length - part.rest.len()..]);
        let around = [before, after].map(|tokens| Reader::new(tokens).text());
        Some(Self { table: is_table.then(|| name.text()), row, is_query, is_optional, around })
    }

    /// True when it is this table of the catalog.
    pub(super) fn is(&self, engine: Engine, table: &str) -> bool {
        self.table.as_deref().is_some_and(|written| match engine {
            Engine::Postgres => table_key(written).is_some_and(|key| key == table),
            _ => matches!(&tokens(engine, written)[..], [only] if name::is_same(engine, &only.value, table)),
        })
    }
}

/// An assignment of an UPDATE.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Assignment {
    pub(super) column: String,
    /// `None` for a default, for a part of the column, and for one of several columns that are set together.
    pub(super) value: Option<String>,
}

/// The rows that a statement reads: `WITH ... FROM ... WHERE ...`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Filter {
    with: String,
    from: String,
    pub(super) sources: Vec<Source>,
    pub(super) condition: String,
    /// The statement before WHERE, and after its condition.
    around: [String; 2],
}

impl Filter {
    pub(super) const ALL_ROWS: &str = "1 = 1";

    /// `whole` is the statement, and `rest` begins with its WHERE, if it has one.
    fn read(whole: Reader<'_>, with: Reader<'_>, from: &[Token], mut rest: Reader<'_>, endings: &[&str]) -> Self {
        let head = Reader::new(&whole.rest[..whole.rest.len() - rest.rest.len()]).text();
        let condition = rest.word("where").then(|| rest.take_until(endings).text());
        Self {
            with: with.text(),
            from: Reader::new(from).text(),
            sources: Source::all(Reader::new(from)),
            condition: condition.unwrap_or_else(|| Self::ALL_ROWS.to_owned()),
            around: [head, rest.text()],
        }
    }

    pub(super) fn from(&self) -> &str {
        &self.from
    }

    pub(super) fn has_with(&self) -> bool {
        !self.with.is_empty()
    }

    /// The same with one more query in its WITH clause, before the others.
    pub(super) fn with_first(&self, definition: &str) -> Self {
        let others = self.with.get("with".len()..).map(|others| format!(",{others}")).unwrap_or_default();
        Self { with: format!("WITH {definition}{others}"), ..self.clone() }
    }

    /// A query over the rows that the statement finds, as far as they meet `more` too.
    pub(super) fn select(&self, list: &str, more: &str) -> String {
        self.select_from(list, &self.from, &format!("({}) AND {more}", self.condition))
    }

    /// The same with another FROM clause and condition.
    pub(super) fn select_from(&self, list: &str, from: &str, condition: &str) -> String {
        format!("{} SELECT {list} FROM {from} WHERE {condition}", self.with).trim_start().to_owned()
    }

    /// The statement, for only those of its rows that meet `more`.
    pub(super) fn restricted(&self, more: &str) -> String {
        self.with_condition(&format!("({}) AND {more}", self.condition))
    }

    /// The statement with another condition.
    pub(super) fn with_condition(&self, condition: &str) -> String {
        format!("{} WHERE {condition} {}", self.around[0], self.around[1]).trim_end().to_owned()
    }
}

/// An UPDATE or DELETE of one table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Change {
    pub(super) filter: Filter,
    pub(super) target: Source,
    /// Empty for a DELETE.
    pub(super) assignments: Vec<Assignment>,
    /// True: the server skips rows instead of failing.
    pub(super) ignores_errors: bool,
}

impl Change {
    /// `None` for any other statement, for one with a limit, and for one that writes another table than this one of the catalog.
    pub(super) fn parse(engine: Engine, sql: &str, table: &str) -> Option<Self> {
        let all = tokens(engine, sql);
        let mut rest = Reader::new(&all);
        let with = rest.take_until(&["update", "delete"]);
        let is_update = rest.one_of(&["update", "delete"])? == "update";
        rest.one_of(&["low_priority", "quick"]);
        let ignores_errors = rest.one_of(&["ignore", "or ignore"]).is_some();
        if rest.is_word("or")
            || rest.find(&["limit", "only"]).is_some()
            || (!with.is_empty() && !with.is_word("with"))
        {
            return None;
        }

        let ends = [&["from", "where"], ENDINGS].concat();
        let (mut set, mut rows, mut from) = (Reader::new(&[]), Vec::new(), Vec::new());
        if is_update {
            from.extend_from_slice(rest.take_until(&["set"]).rest);
            rest.word("set").then_some(())?;
            set = rest.take_until(&ends);
            let qualifier = |item: Reader<'_>| {
                matches!(item.rest, [_, dot, ..] if dot.is_symbol(".")).then(|| item.rest[0].clone())
            };
            rows.extend(set.items().into_iter().filter(|_| is_mysql(engine)).filter_map(qualifier));
        } else {
            rows.extend(rest.take_until(&["from"]).rest.iter().filter(|token| token.is_name()).cloned());
            rest.word("from").then_some(())?;
            // MySQL's joins have the other kind of USING.
            let ends = if rows.is_empty() { [&["using"], &ends[..]].concat() } else { ends.clone() };
            from.extend_from_slice(rest.take_until(&ends).rest);
        }
        if rest.one_of(&["from", "using"]).is_some() {
            match is_mysql(engine) {
                true => rows = std::mem::take(&mut from),
                false => from.extend(tokens(engine, ",")),
            }
            from.extend_from_slice(rest.take_until(&ends[1..]).rest);
        }

        let filter = Filter::read(Reader::new(&all), with, &from, rest, ENDINGS);
        let is_written = |source: &&Source| {
            source.is(engine, table) && rows.iter().all(|row| row.names(&lockstep_sql::unquoted(&source.row)))
        };
        let candidates = if is_mysql(engine) { &filter.sources[..] } else { filter.sources.get(..1)? };
        let target = candidates.iter().find(is_written)?.clone();
        let assignments = set.items().into_iter().flat_map(|item| assignments(engine, item)).collect();
        Some(Self { filter, target, assignments, ignores_errors })
    }

    /// Its FROM clause, with this query in place of the written table.
    pub(super) fn with_query(&self, query: &str) -> String {
        let Source { around: [before, after], row, .. } = &self.target;
        format!("{before} ({query}) AS {row} {after}").trim().to_owned()
    }

    pub(super) fn has_other_sources(&self) -> bool {
        self.filter.sources.len() > 1
    }
}

fn assignments(engine: Engine, mut item: Reader<'_>) -> Vec<Assignment> {
    if let Some(columns) = item.group() {
        let first_name = |mut column: Reader<'_>| Some(Assignment { column: column.name()?, value: None });
        return columns.items().into_iter().filter_map(first_name).collect();
    }
    let mut column = item.name();
    while is_mysql(engine) && item.symbol(".") {
        column = item.name();
    }
    let value = (item.symbol("=") && !item.is_word("default")).then(|| item.text());
    Vec::from_iter(column.map(|column| Assignment { column, value }))
}

/// True for an INSERT that can take a RETURNING clause, and changes no row that exists.
pub(super) fn only_inserts(engine: Engine, sql: &str) -> bool {
    let all = tokens(engine, sql);
    Reader::new(&all).find(&["returning", "do update", "on duplicate key", "or replace", "replace into"]).is_none()
}

/// An INSERT of any query, or of one row of values.
pub(super) struct InsertQuery {
    /// `None`: it does not list them.
    pub(super) columns: Option<Vec<String>>,
    /// With its WITH clause.
    pub(super) query: String,
    /// The list of its first SELECT, or nothing if that has a `*`; and the rest of the query.
    pub(super) items: Vec<String>,
    pub(super) beside_items: String,
    pub(super) skips_conflicts: bool,
    /// The statement before and after the query.
    around: [String; 2],
}

impl InsertQuery {
    /// `None` if it may change rows that exist, or its query begins with a bracket.
    pub(super) fn parse(engine: Engine, sql: &str) -> Option<Self> {
        let all = tokens(engine, sql);
        let mut rest = Reader::new(&all);
        let with = rest.take_until(&["insert"]);
        let head = rest.take_until(&["select", "values", "with"]);
        if rest.word("values") {
            let row = rest.group().filter(|row| row.find(&["default"]).is_none() && !rest.is_symbol(","))?;
            return Self::parse(
                engine,
                &format!("{} {} SELECT {} {}", with.text(), head.text(), row.text(), rest.text()),
            );
        }
        let mut query = rest.take_until(INSERT_ENDINGS);
        let has_own_select = !query.is_empty() && !head.rest.iter().any(|token| token.is_word("select"));
        (only_inserts(engine, sql) && has_own_select && (with.is_empty() || !query.is_word("with")))
            .then_some(())?;

        let bracket = head.rest.iter().position(|token| token.is_symbol("("));
        let names = bracket.and_then(|at| Reader::new(&head.rest[at..]).group());
        let columns = names.map(|names| names.items().into_iter().filter_map(|mut item| item.name()).collect());
        let (whole, before) = (query.text(), query.take_until(&["select"]));
        query.word("select");
        let distinct_on = query.word("distinct on").then(|| query.group()).flatten();
        query.one_of(&["distinct", "all"]);
        let mut items = query.take_until(&["from"]).items();
        if items.iter().any(|item| item.rest.last().is_some_and(|last| last.is_symbol("*"))) {
            items.clear();
        }
        Some(Self {
            columns,
            query: format!("{} {whole}", with.text()).trim_start().to_owned(),
            items: items.into_iter().map(Reader::text).collect(),
            beside_items: name::joined([with, before, query].into_iter().chain(distinct_on), " ", Reader::text),
            skips_conflicts: !rest.is_empty() || head.find(&["ignore"]).is_some(),
            around: [head.text(), rest.text()],
        })
    }

    /// The statement with another query.
    pub(super) fn with_query(&self, query: &str) -> String {
        format!("{} {query} {}", self.around[0], self.around[1]).trim_end().to_owned()
    }
}

/// The query of an `INSERT ... SELECT`, if each of its rows comes from one row of each table.
pub(super) fn row_by_row_query(engine: Engine, sql: &str) -> Option<Filter> {
    const OF_SEVERAL_ROWS: &str = "array_agg avg bool_and bool_or count group_concat json_agg json_arrayagg json_group_array \
        json_group_object json_object_agg json_objectagg jsonb_agg jsonb_object_agg max min string_agg sum total";
    let all = tokens(engine, sql);
    let mut rest = Reader::new(&all);
    let combines = [
        "distinct",
        "except",
        "fetch",
        "full",
        "group by",
        "having",
        "intersect",
        "limit",
        "offset",
        "right",
        "union",
    ];
    let is_clause = |phrase: &&str| {
        let found = rest.find(&[phrase]);
        found.is_some_and(|at| !all.get(at + 1).is_some_and(|next| next.is_word("from")))
    };
    let mut with = rest;
    with.take_until(&["with", "select"]);
    let with = with.take_until(&["insert", "select"]);
    let writes = |token: &Token| crate::rules::usage::is_keyword(token, "delete insert update");
    if combines.iter().any(is_clause) || with.rest.iter().any(writes) || !rest.skip_past("select") {
        return None;
    }
    let list = rest.take_until(&["from"]);
    let own = Vec::from_iter(list.items().into_iter().flat_map(|item| without_subqueries(item.rest)));
    if own.iter().any(|token| token.is_word("over")) || crate::rules::usage::call(&own, OF_SEVERAL_ROWS).is_some()
    {
        return None;
    }
    rest.word("from").then_some(())?;
    let endings = [&["order by"], INSERT_ENDINGS].concat();
    let from = rest.take_until(&[&["where"], &endings[..]].concat());
    Some(Filter::read(Reader::new(&all), with, from.rest, rest, &endings))
}

fn without_subqueries(tokens: &[Token]) -> Vec<Token> {
    let (mut rest, mut own) = (Reader::new(tokens), Vec::new());
    while !rest.is_empty() {
        let mut ahead = rest;
        match ahead.group().filter(|group| group.is_word("select")) {
            Some(_) => rest = ahead,
            None => own.extend_from_slice(rest.take(1).rest),
        }
    }
    own
}

#[cfg(test)]
mod tests {
    use super::{Change, row_by_row_query};
    use lockstep_core::Engine::{Mariadb, Postgres, Sqlite};

    #[test]
    fn the_written_table_is_found_among_others() {
        for (engine, table, sql, expected) in [
            (Sqlite, "t", "UPDATE t SET a = 1", "(q) AS t"),
            (Postgres, "public.t", "UPDATE public.t x SET a = u.a FROM u WHERE u.id = x.id", "(q) AS x , u"),
            (Postgres, "public.t", "WITH u AS (SELECT 1) DELETE FROM t USING u", "(q) AS t , u"),
            (
                Mariadb,
                "t",
                "UPDATE t a JOIN t AS b ON a.id = b.up SET b.n = a.n",
                "t a JOIN (q) AS b ON a.id = b.up",
            ),
            (
                Mariadb,
                "t",
                "DELETE x.* FROM t x LEFT JOIN u USING (id) WHERE u.id IS NULL",
                "(q) AS x LEFT JOIN u USING (id)",
            ),
        ] {
            assert_eq!(Change::parse(engine, sql, table).unwrap().with_query("q"), expected);
        }
        for sql in ["UPDATE t SET a = 1 LIMIT 1", "UPDATE t JOIN u ON t.id = u.id SET t.a = 1, u.a = 2"] {
            assert!(Change::parse(Mariadb, sql, "t").is_none(), "{sql}");
        }
    }

    #[test]
    fn only_a_query_of_single_rows_can_be_restricted() {
        let restricted = |query: &str| {
            row_by_row_query(Postgres, &format!("INSERT INTO d (a) {query}")).map(|filter| filter.restricted("x"))
        };
        assert_eq!(
            restricted("SELECT (SELECT max(a) FROM u) FROM t WHERE a OR b ON CONFLICT DO NOTHING").unwrap(),
            "INSERT INTO d (a) SELECT (SELECT max(a) FROM u) FROM t WHERE (a OR b) AND x ON CONFLICT DO NOTHING"
        );
        for query in [
            "SELECT count(*) FROM t",
            "SELECT DISTINCT a FROM t",
            "SELECT a FROM t UNION SELECT a FROM u",
            "SELECT 1",
        ] {
            assert_eq!(restricted(query), None, "{query}");
        }
    }
}
