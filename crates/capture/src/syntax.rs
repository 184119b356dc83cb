//! The little that a capture reads of a statement: its keywords, and the tables and functions that it names.

use lockstep_core::Engine;
use lockstep_sql::{Kind, Piece, pieces};

/// Keywords that end the list of tables behind `FROM`.
const AFTER_FROM: [&str; 11] =
    ["except", "for", "group", "having", "intersect", "limit", "order", "select", "union", "where", "window"];

/// The tokens of one statement.
pub(crate) struct Tokens<'a>(pub(crate) Vec<Piece<'a>>);

/// The name of a table or function, in lower case and without quotes.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Name {
    pub(crate) schema: Option<String>,
    pub(crate) bare: String,
}

/// The statement itself, or a pair of brackets in it.
#[derive(Clone, Copy, Default)]
struct Scope {
    /// False in `EXTRACT(year FROM born)`, whose `FROM` names no table.
    is_query: bool,
    is_in_from: bool,
}

impl<'a> Tokens<'a> {
    pub(crate) fn of(engine: Engine, sql: &'a str) -> Self {
        Self(lockstep_sql::tokens(engine, sql).collect())
    }

    /// True when the token at `at` is one of these keywords or symbols.
    pub(crate) fn is(&self, at: usize, texts: &[&str]) -> bool {
        self.0.get(at).is_some_and(|token| texts.iter().any(|text| token.text.eq_ignore_ascii_case(text)))
    }

    pub(crate) fn positions(&self) -> std::ops::Range<usize> {
        0..self.0.len()
    }

    /// The position of the first of these keywords outside of brackets.
    pub(crate) fn find(&self, keywords: &[&str]) -> Option<usize> {
        let mut depth = 0_usize;
        self.positions().find(|&at| {
            depth = (depth + usize::from(self.is(at, &["("]))).saturating_sub(usize::from(self.is(at, &[")"])));
            depth == 0 && self.is(at, keywords)
        })
    }

    /// The name that begins at `at`, and the position behind it.
    pub(crate) fn name(&self, mut at: usize) -> Option<(Name, usize)> {
        let part = |at: usize| Some(self.0.get(at)?.name()?.to_lowercase());
        let mut name = Name { schema: None, bare: part(at)? };
        while let Some(bare) = part(at + 2).filter(|_| self.is(at + 1, &["."])) {
            (name, at) = (Name { schema: Some(name.bare), bare }, at + 2);
        }
        Some((name, at + 1))
    }

    /// Also true for a comment that only the owner of an extension or schema may write.
    pub(crate) fn is_about_owners_or_rights(&self) -> bool {
        let sets_owner = self.positions().any(|at| {
            self.is(at, &["owner"])
                && self.is(at + 1, &["to"])
                && !self.is(at.wrapping_sub(1), &["column", "rename"])
        });
        self.is(0, &["grant", "revoke"])
            || (self.is(0, &["alter"]) && (sets_owner || self.is(1, &["default"])))
            || (self.is(0, &["comment"]) && self.is(2, &["extension", "schema"]))
    }

    /// The names that a bracket follows: called functions, and keywords such as `IN`.
    pub(crate) fn calls(&self) -> impl Iterator<Item = String> {
        let names = self.positions().filter_map(|at| self.name(at));
        names.filter(|(_, end)| self.is(*end, &["("])).map(|(name, _)| name.bare)
    }

    /// The tables and views that a query uses.
    pub(crate) fn tables(&self) -> Vec<Name> {
        let (mut scope, mut outer) = (Scope::default(), Vec::new());
        let (mut tables, mut expects_table) = (Vec::new(), false);
        for at in self.positions() {
            let follows = |keywords| self.is(at.wrapping_sub(1), keywords);
            if self.is(at, &["("]) {
                outer.push(scope);
                scope = Scope { is_query: expects_table, is_in_from: expects_table };
                continue;
            }
            if expects_table && self.is(at, &["only", "lateral"]) {
                continue;
            }
            if expects_table && !self.is(at, &["select", "values", "with"]) {
                let is_table = |(_, end): &(Name, usize)| follows(&["into"]) || !self.is(*end, &["("]);
                tables.extend(self.name(at).filter(is_table).map(|(name, _)| name));
            }

            if self.is(at, &[")"]) {
                scope = outer.pop().unwrap_or_default();
            }
            scope.is_query |= self.is(at, &["select", "delete"]);
            let is_from = scope.is_query && self.is(at, &["from"]) && !follows(&["distinct"]);
            scope.is_in_from =
                is_from || (scope.is_in_from && !self.is(at, &AFTER_FROM) && !self.is(at, &["values", "with"]));
            expects_table = is_from
                || self.is(at, &["join"])
                || (scope.is_in_from && self.is(at, &[","]))
                || (self.is(at, &["table", "copy", "update"]) && (at == 0 || follows(&["("])))
                || (self.is(at, &["into"]) && follows(&["insert", "merge"]));
        }
        let subqueries = self.subquery_names();
        tables.retain(|table| table.schema.is_some() || !subqueries.contains(&table.bare));
        tables
    }

    /// The names that `WITH` defines.
    fn subquery_names(&self) -> Vec<String> {
        let starts = self.positions().filter(|&at| self.is(at, &["with", "recursive", ","]));
        let defined = starts.filter_map(|at| {
            let (name, mut end) = self.name(at + 1)?;
            if self.is(end, &["("]) {
                end = (end..self.0.len()).find(|&at| self.is(at, &[")"]))? + 1;
            }
            (self.is(end, &["as"]) && self.is(end + 1, &["(", "materialized", "not"])).then_some(name.bare)
        });
        defined.collect()
    }
}

/// A statement of PostgreSQL with these expressions for `$1`, `$2` and so on.
pub(crate) fn with_parameters(sql: &str, values: &[String]) -> String {
    let (mut filled, mut pieces) = (String::new(), pieces(Engine::Postgres, sql).peekable());
    while let Some(piece) = pieces.next() {
        let number = pieces.peek().filter(|next| piece.text == "$" && next.kind == Kind::Number);
        match number.and_then(|number| values.get(number.text.parse::<usize>().ok()?.checked_sub(1)?)) {
            Some(value) => {
                filled.push_str(value);
                pieces.next();
            }
            None => filled.push_str(piece.text),
        }
    }
    filled
}

#[cfg(test)]
mod tests {
    use super::Tokens;
    use lockstep_core::Engine::Postgres;

    #[test]
    fn the_tables_of_a_query_are_found() {
        for (sql, expected) in [
            (
                "SELECT a, b FROM one x, s.\"Two\" JOIN ONLY three ON f(a, b) WHERE c IN (1, 2) ORDER BY a, b",
                "one two three",
            ),
            ("SELECT (SELECT max(id) FROM one), extract(year FROM born), a IS DISTINCT FROM b", "one"),
            (
                "SELECT 1 FROM (one JOIN two USING (id, kind)), (SELECT a, b FROM three) t, four",
                "one two three four",
            ),
            ("SELECT 1 FROM unnest(a, b) u, LATERAL (VALUES (1), (2)) v", ""),
            ("WITH a AS (SELECT 1 FROM one), b (x, y) AS (TABLE two) SELECT 1 FROM a, b, s.a", "one two a"),
            ("WITH a AS (UPDATE one SET b = 1), c AS (INSERT INTO two (a) VALUES (1)) SELECT 1", "one two"),
            ("DECLARE c NO SCROLL CURSOR WITH HOLD FOR SELECT a FROM one FOR UPDATE", "one"),
            ("SELECT 'FROM one' -- FROM two", ""),
        ] {
            let tables = Vec::from_iter(Tokens::of(Postgres, sql).tables().into_iter().map(|table| table.bare));
            assert_eq!(tables.join(" "), expected, "{sql}");
        }
    }
}
