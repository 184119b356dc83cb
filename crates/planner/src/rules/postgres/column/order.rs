//! Functions and statements that take a table's columns by position. A column with a new type moves to the end, and a hidden one keeps a position
//! that it should have given up: such a function would put values into the wrong columns, without an error.

use crate::fold::postgres::name::Name;
use crate::rules::postgres::dependents::BEFORE_TABLE;
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_sql::token::plain_words;

/// True when no column follows it.
pub(crate) fn is_last(found: &TableInfo, column: &str) -> bool {
    found.table.columns.last().is_none_or(|last| last.name == column)
}

/// Refuses to move a column under such a function. The last column moves nowhere.
pub(crate) fn check(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Result<Vec<Hazard>, Refused> {
    match functions(rule, found).next().filter(|_| !is_last(found, column)) {
        Some(function) => {
            Err(refusal!(OrderMatters { function, table: found, column: found.display_name(column) }))
        }
        None => Ok(hazards(rule, found)),
    }
}

/// Refuses a statement that takes a table's columns by position after one of them has moved.
pub(crate) fn check_statement(rule: &RuleContext<'_>) -> Result<(), Refused> {
    let mut reordered = rule.catalog.reordered.iter().filter_map(|key| Name::from_key(key));
    let table = reordered.find(|table| goes_by_position(&rule.statement.sql, table));
    table.map_or(Ok(()), |table| Err(refusal!(OrderChanged { table })))
}

/// For a table that has an extra column at its end for a while.
pub(crate) fn hazards(rule: &RuleContext<'_>, found: &TableInfo) -> Vec<Hazard> {
    functions(rule, found).map(|function| hazard!(FunctionNeedsColumns { function, table: found })).collect()
}

fn functions<'a>(rule: &'a RuleContext<'_>, found: &'a TableInfo) -> impl Iterator<Item = &'a String> {
    let functions = rule.catalog.objects("function");
    functions.filter(|(_, text)| goes_by_position(text, &found.name)).map(|(name, _)| name)
}

fn goes_by_position(function: &str, table: &Name) -> bool {
    let (schema, table) = (table.schema.to_lowercase(), table.name.to_lowercase());
    if !function.to_lowercase().contains(&table.replace('"', "\"\"")) {
        return false;
    }
    let plain = plain_words(Engine::Postgres, function);
    let mut words: Vec<&str> = Vec::new();
    for word in plain.iter().filter(|word| *word != "strict") {
        if *word == table && words.ends_with(&[&schema, "."]) {
            words.truncate(words.len() - 2);
        }
        words.push(word);
    }
    // Room for the windows below.
    words.insert(0, "");
    words.extend([""; 2]);
    let (mut returns_rows, mut variables) = (false, Vec::new());
    for around in words.windows(6).filter(|around| around[3] == table) {
        match around {
            [")", ":", ":", ..] | [_, "insert", "into", _, "values" | "select" | "with", _] => return true,
            [_, _, "returns" | "setof", ..] => returns_rows = true,
            [.., name, _, "%" | ";", _] | [.., name, _, ":", "="] if !BEFORE_TABLE.contains(name) => {
                variables.push(*name)
            }
            _ => {}
        }
    }
    let builds_rows = (returns_rows || !variables.is_empty()) && words.windows(2).any(|pair| pair == ["row", "("]);
    let is_positional = |at: usize| {
        let query = outermost(&words[at..]);
        let after =
            |word: &str| query.iter().position(|known| *known == word).map_or(&[][..], |at| &query[at + 1..]);
        let list = query.split(|word| *word == "from").next().unwrap_or_default();
        let has_star = list.windows(2).any(|pair| matches!(pair, ["select" | "." | ",", "*"]));
        let reads_all = has_star && after("from").contains(&table.as_str());
        match (&words[..at], after("into")) {
            (_, [_, ",", ..]) => reads_all,
            (_, [target, ..]) | ([.., "for", target, "in"], _) => {
                variables.contains(target) && list.contains(&",")
            }
            ([.., "("], _) => false,
            _ if returns_rows => list.contains(&","),
            _ => reads_all,
        }
    };
    builds_rows || (0..words.len()).filter(|at| matches!(words[*at], "select" | "returning")).any(is_positional)
}

/// The words of the query that begins here, without what stands in brackets.
fn outermost<'a>(words: &[&'a str]) -> Vec<&'a str> {
    let (mut depth, mut query) = (0, Vec::new());
    for word in words {
        match *word {
            ";" | "loop" | ")" if depth == 0 => break,
            "(" => depth += 1,
            ")" => depth -= 1,
            word if depth == 0 => query.push(word),
            _ => {}
        }
    }
    query
}

#[cfg(test)]
mod tests {
    use super::goes_by_position;
    use crate::fold::postgres::name::Name;

    #[test]
    fn lists_are_told_from_whole_rows() {
        for (returns, body, expected) in [
            ("SETOF public.t", "SELECT id, a FROM t", true),
            ("SETOF public.t", "SELECT t.* FROM t JOIN (SELECT a, b FROM u) AS u USING (a) ORDER BY a, b", false),
            ("t", "BEGIN RETURN ROW(1, 2); END", true),
            ("TABLE (id int, a int)", "SELECT * FROM t", true),
            ("int", "DECLARE r t%ROWTYPE; BEGIN SELECT id, a INTO STRICT r FROM t; END", true),
            ("int", "DECLARE r t; BEGIN FOR r IN SELECT id, a FROM t LOOP NULL; END LOOP; END", true),
            ("int", "DECLARE r t; BEGIN SELECT * INTO r FROM t; SELECT id, a INTO x, y FROM t; END", false),
            ("int", "BEGIN SELECT * INTO x, y FROM t; END", true),
            ("int", "SELECT count(*), 1 FROM t WHERE EXISTS (SELECT * FROM t)", false),
            ("void", "INSERT INTO public.t VALUES (1, 2)", true),
            ("void", "INSERT INTO t (id, a) VALUES (1, 2)", false),
            ("void", "INSERT INTO archive SELECT * FROM t", true),
        ] {
            let function = format!("CREATE FUNCTION f() RETURNS {returns} AS $function$ {body} $function$");
            assert_eq!(goes_by_position(&function, &Name::new("public", "t")), expected, "{function}");
        }
    }
}
