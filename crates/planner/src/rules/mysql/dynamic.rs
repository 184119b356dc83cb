//! Which dynamic SQL executes the same statement on a copy of the schema as on every node.

use crate::name::is_listed;
use crate::script::ScriptStatement;
use lockstep_sql::Kind;
use lockstep_sql::mysql::dynamic::is_variable;
use lockstep_sql::mysql::{self, text};
use lockstep_sql::token::{Reader, Token};

/// The views of `information_schema` that describe a schema.
const VIEWS: &str = "check_constraints columns key_column_usage referential_constraints statistics table_constraints tables triggers views";

/// Their columns that name the database. A copy has another name.
const DATABASE_COLUMNS: &str =
    "constraint_schema index_schema referenced_table_schema table_schema trigger_schema";

/// Their columns that depend on rows, and other words that depend on the node or the time.
const BEYOND_THE_SCHEMA: &str = "auto_increment avg_row_length cardinality create_time current_date current_role current_time \
    current_timestamp current_user data_free data_length definer index_length localtime localtimestamp table table_rows update_time \
    utc_date utc_time utc_timestamp";

/// The words that a bracket may follow.
const BEFORE_BRACKET: &str = "and case coalesce concat count database else exists group_concat if ifnull in lower max min not on or \
    schema select then upper when where";

/// True for dynamic SQL that reads nothing but the definitions of its own database. `earlier` statements may set its variables.
pub(crate) fn is_self_contained(statement: &ScriptStatement, earlier: &[ScriptStatement]) -> bool {
    let assignments = |statement: &ScriptStatement| match statement.mysql()? {
        mysql::Statement::Dynamic(dynamic) => {
            Some(Vec::from_iter(dynamic.assignments.iter().map(|sql| text::tokens(sql))))
        }
        _ => None,
    };
    let Some(own) = assignments(statement) else { return false };
    let all = Vec::from_iter(earlier.iter().filter_map(assignments).flatten().chain(own.clone()));
    own.iter()
        .all(|tokens| (0..tokens.len()).all(|at| depends_on_schema_only(&tokens[at], &tokens[at + 1..], &all)))
}

fn depends_on_schema_only(token: &Token, after: &[Token], assignments: &[Vec<Token>]) -> bool {
    let (word, mut after) = (token.value.to_lowercase(), Reader::new(after));
    if !token.is_name() {
        true
    } else if is_listed("from join straight_join", &word) {
        let is_catalog = after.take_if(|schema| schema.names("information_schema")).is_some() && after.symbol(".");
        let is_known = is_catalog && after.name().is_some_and(|view| is_listed(VIEWS, &view.to_lowercase()));
        let mut other_tables = after.take_until(&["where"]).rest.iter().take_while(|token| !token.is_symbol(")"));
        is_known && !other_tables.any(|token| token.is_symbol(",") || token.is_symbol("("))
    } else if is_listed(DATABASE_COLUMNS, &word) {
        after.symbol("=") && is_own_database(after, assignments)
    } else if after.is_symbol("(") {
        token.kind == Kind::Word && is_listed(BEFORE_BRACKET, &word)
    } else if word.starts_with('@') {
        let sets_it = |pair: &[Token]| (pair[0].is_word("set") || pair[0].is_word("into")) && pair[1].names(&word);
        is_variable(token) && assignments.iter().any(|tokens| tokens.windows(2).any(sets_it))
    } else {
        !is_listed(BEYOND_THE_SCHEMA, &word)
    }
}

/// True when `DATABASE()` is next, or a variable that gets no other value.
fn is_own_database(mut value: Reader<'_>, assignments: &[Vec<Token>]) -> bool {
    let is_call = |mut value: Reader<'_>| value.one_of(&["database", "schema"]).is_some() && value.is_symbol("(");
    let Some(variable) = value.take_if(is_variable) else { return is_call(value) };
    let values = Vec::from_iter(assignments.iter().filter_map(|tokens| {
        let mut rest = Reader::new(tokens).after("set")?.after(&variable.text)?;
        rest.symbol(":");
        rest.symbol("=").then_some(rest)
    }));
    !values.is_empty() && values.into_iter().all(is_call)
}

#[cfg(test)]
mod tests {
    use super::is_self_contained;
    use lockstep_core::Engine;

    #[test]
    fn only_a_condition_on_the_own_schema_is_decided_on_a_copy() {
        let columns = "SELECT COUNT(*) FROM information_schema.COLUMNS";
        for (condition, expected) in [
            (&*format!("{columns} WHERE table_schema = DATABASE() AND column_name = 'a'"), true),
            (&format!("{columns} WHERE (TABLE_SCHEMA = @own)"), true),
            (&format!("{columns} WHERE table_schema = @named"), false),
            (&format!("{columns} WHERE table_schema = 'shop'"), false),
            (&format!("{columns} c, users"), false),
            (&format!("{columns} JOIN users"), false),
            ("SELECT table_rows FROM information_schema.tables", false),
            ("SELECT COUNT(*) FROM users", false),
            ("has_users()", false),
            ("@@server_id", false),
            ("@unset", false),
        ] {
            let text = format!(
                "SET @own = DATABASE(); SET @named = 'shop'; SET @s = IF(({condition}) > 0, 'SELECT 1', 'DROP TABLE t');
                 PREPARE s FROM @s; EXECUTE s; DEALLOCATE PREPARE s;"
            );
            let statements = crate::script::parse(Engine::Mysql, &text).unwrap().statements;
            assert_eq!((statements.len(), is_self_contained(&statements[0], &[])), (1, expected), "{condition}");
        }
    }
}
