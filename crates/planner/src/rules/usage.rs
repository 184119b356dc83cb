//! What expressions and bodies use. They reach the server as written, so this reads their tokens. A quoted name is never a keyword, and
//! nothing in a string or a comment counts.

use crate::name::is_listed;
use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::postgres::QualifiedName;
use lockstep_sql::token::{Reader, Token, tokens};

/// The tokens of a text, with those of each body in dollar quotes in its place.
pub(crate) fn code(engine: Engine, sql: &str) -> Vec<Token> {
    let opened = |token: Token| token.dollar_body().map(|body| code(engine, body)).unwrap_or_else(|| vec![token]);
    tokens(engine, sql).into_iter().flat_map(opened).collect()
}

/// The bare words and quoted names, in lower case.
pub(crate) fn names(tokens: &[Token]) -> impl Iterator<Item = String> + '_ {
    tokens.iter().filter(|token| token.is_name()).map(|token| token.value.to_lowercase())
}

/// True for a bare word that is in a list of keywords in lower case.
pub(crate) fn is_keyword(token: &Token, list: &str) -> bool {
    token.kind == Kind::Word && is_listed(list, &token.text.to_ascii_lowercase())
}

/// The first call of one of these functions.
pub(crate) fn call(tokens: &[Token], functions: &str) -> Option<String> {
    let calls = tokens.windows(2).filter(|pair| pair[1].is_symbol("("));
    calls.flat_map(|pair| names(&pair[..1])).find(|name| is_listed(functions, name))
}

/// The tokens within subqueries.
pub(crate) fn subqueries(tokens: &[Token]) -> Vec<Token> {
    let mut within = Vec::new();
    // For each open bracket: whether a query has begun in it, or around it.
    let mut open: Vec<bool> = Vec::new();
    for token in tokens {
        if token.is_symbol("(") {
            open.push(open.last() == Some(&true));
        } else if token.is_symbol(")") {
            open.pop();
        } else if let Some(has_begun) = open.last_mut() {
            *has_begun |= is_keyword(token, "select table values");
        }
        if open.last() == Some(&true) {
            within.push(token.clone());
        }
    }
    within
}

/// True when all columns of a table are read: by a star, or by `TABLE name`.
pub(crate) fn reads_all_columns(tokens: &[Token]) -> bool {
    tokens.windows(2).any(|pair| {
        let [before, token] = pair else { return false };
        let begins_item = before.is_symbol(".")
            || before.is_symbol(",")
            || is_keyword(before, "all distinct distinctrow returning select");
        let begins_query =
            before.is_symbol("(") || before.is_symbol(")") || is_keyword(before, "all as except intersect union");
        (token.is_symbol("*") && begins_item) || (token.is_word("table") && begins_query)
    })
}

/// The tables of which all columns are read, in lower case. `None` unless every star has a table of a FROM clause, or its alias.
pub(crate) fn starred_tables(tokens: &[Token]) -> Option<Vec<String>> {
    let mut tables = Vec::new();
    for star in (1..tokens.len()).filter(|at| reads_all_columns(&tokens[at - 1..=*at])) {
        let [.., qualifier, dot] = &tokens[..star] else { return None };
        let name = qualifier.name().filter(|_| dot.is_symbol("."))?;
        // Every use of the name that qualifies nothing must be in a FROM clause.
        let is_use =
            |at: &usize| tokens[*at].names(&name) && !tokens.get(at + 1).is_some_and(|next| next.is_symbol("."));
        let sources: Vec<&Token> =
            (0..tokens.len()).filter(is_use).map(|at| source_table(&tokens[..=at])).collect::<Option<_>>()?;
        sources.first()?;
        tables.extend(sources.into_iter().map(|table| table.value.to_lowercase()));
    }
    Some(tables)
}

/// The table, if the tokens end with `FROM` or `JOIN`, a table, and perhaps its alias.
fn source_table(tokens: &[Token]) -> Option<&Token> {
    let start = tokens.iter().rposition(|token| is_keyword(token, "from join"))?;
    let source = match &tokens[start + 1..] {
        [_, dot, rest @ ..] if dot.is_symbol(".") => rest,
        source => source,
    };
    match source {
        [table] | [table, _] => Some(table),
        [table, keyword, _] if keyword.is_word("as") => Some(table),
        _ => None,
    }
    .filter(|table| table.is_name() && !is_keyword(table, "lateral only"))
}

/// True when an INSERT in a body lists no columns.
pub(crate) fn inserts_by_position(tokens: &[Token]) -> bool {
    (0..tokens.len()).filter(|at| is_keyword(&tokens[*at], "insert into replace")).any(|at| {
        let mut reader = Reader::new(&tokens[at + 1..]);
        // `INSERT ON` begins a privilege or the event of a trigger.
        let names_table = !reader.is_word("on") && reader.name().is_some();
        while reader.symbol(".") || reader.word("as") {
            reader.name();
        }
        names_table && reader.one_of(&["select", "table", "value", "values", "with"]).is_some()
    })
}

/// The names that stand where a query names the tables that it reads. Some may be columns or functions.
pub(crate) fn relations(tokens: &[Token]) -> Vec<QualifiedName> {
    let mut relations = Vec::new();
    let mut expects_relation = false;
    for (at, token) in tokens.iter().enumerate() {
        if token.is_symbol("(") || is_keyword(token, "lateral only") {
            // SQLite has `IN table`, but in brackets that is a value.
            expects_relation &= !(at > 0 && tokens[at - 1].is_word("in"));
            continue;
        }
        relations.extend(if expects_relation { relation(&tokens[at..]) } else { None });
        expects_relation = token.is_symbol(",") || is_keyword(token, "from in join straight_join table using");
    }
    relations
}

/// The name with which the tokens begin, unless it is assigned or compared.
fn relation(mut tokens: &[Token]) -> Option<QualifiedName> {
    let mut schema = None;
    while let [qualifier, dot, rest @ ..] = tokens
        && dot.is_symbol(".")
    {
        (schema, tokens) = (Some(qualifier.value.clone()), rest);
    }
    let name =
        tokens.first().filter(|name| name.is_name() && !tokens.get(1).is_some_and(|next| next.is_symbol("=")))?;
    Some(QualifiedName { schema, name: name.value.clone() })
}

/// True when a relation can be this table of the catalog. Only PostgreSQL has several schemas.
pub(crate) fn may_be(engine: Engine, relation: &QualifiedName, table: &str) -> bool {
    match relation.schema {
        Some(_) if engine == Engine::Postgres => relation.printed() == table,
        _ => relation.name.to_lowercase() == own_name(engine, table),
    }
}

/// The name of a table or another object of the catalog, as [`names`] has it.
pub(crate) fn own_name(engine: Engine, key: &str) -> String {
    match engine {
        Engine::Postgres => {
            let name = lockstep_sql::tokens(engine, key).take_while(|token| token.text != "(").last();
            name.map_or_else(String::new, |name| lockstep_sql::unquoted(name.text)).to_lowercase()
        }
        _ => key.to_lowercase(),
    }
}
