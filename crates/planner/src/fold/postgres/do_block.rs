//! DO blocks that only wrap plain statements: these count as if they stood in the file.
//!
//! Three forms are known: statements one after the other; one statement with `EXCEPTION WHEN duplicate_... THEN NULL`; statements
//! behind `IF [NOT] EXISTS (...) THEN` whose query asks the server's catalog for something that they name. `EXECUTE 'statement'`
//! counts as the statement. The effect of everything else, such as loops and variables, is not known.

use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{self, lex};
use crate::name::{self, joined};
use crate::script::ScriptStatement;
use crate::target::Target;
use crate::wording::Finding;
use crate::wording::Refused::{self, Unreadable};
use lockstep_core::footprint::Object;
use lockstep_sql::postgres::{self as sql, ObjectKind};
use lockstep_sql::token::{Reader, Token, verbatim};

/// The failures that a block ignores.
#[derive(Clone)]
pub(crate) enum Guard {
    None,
    /// `EXCEPTION WHEN duplicate_...`: what would be made exists.
    Duplicates,
    /// `IF [NOT] EXISTS (...) THEN`: the names that the query asks for, and true with NOT.
    Asked(Vec<String>, bool),
}

impl Guard {
    /// True when the block would have done nothing because of what was found.
    pub(crate) fn passes_over(&self, finding: Option<Finding>) -> bool {
        match (self, finding) {
            (Self::Duplicates, Some(Finding::Exists(_))) => true,
            (Self::Asked(names, _), Some(Finding::Exists(found) | Finding::Missing(found))) => {
                let found = Name::from_key(&found).map_or(found, |name| name.name);
                let found = found.split('(').next().unwrap_or_default().to_lowercase();
                names.iter().any(|name| name.to_lowercase() == found)
            }
            _ => false,
        }
    }

    /// True when the condition seems false. Names of all kinds count alike, so this only ever keeps a block closed.
    pub(crate) fn seems_false(&self, catalog: &Catalog) -> bool {
        let Self::Asked(names, is_negated) = self else { return false };
        let is_asked = |object: &Object| {
            let own = [name::bare(&object.name), name::bare(object.owner())];
            let is_schema = |name: &str| object.owner().split_once('.').is_some_and(|(schema, _)| schema == name);
            names.iter().all(|name| own.contains(&name::bare(name)) || is_schema(name))
        };
        catalog.is_complete && catalog.schema.definitions().keys().any(is_asked) == *is_negated
    }
}

pub(super) fn apply(
    target: Target,
    catalog: &mut Catalog,
    block: &ScriptStatement,
    body: &str,
) -> Result<(), Refused> {
    for (group, guard) in opened(block, body).ok_or(Unreadable)? {
        let before = catalog.clone();
        match group
            .iter()
            .try_for_each(|sql| super::statement(target, catalog, &block.with_sql(target.engine, sql)))
        {
            Err(refusal) if guard.passes_over(refusal.finding()) || guard.seems_false(&before) => {
                *catalog = before
            }
            Ok(()) if catalog.schema != before.schema && guard.seems_false(&before) => {
                *catalog = before;
                return Err(Refused::UnclearCondition);
            }
            outcome => outcome?,
        }
    }
    Ok(())
}

/// As [`statements`]. A tenant's block stays closed: the names in it would be taken for those of `public`.
pub(crate) fn opened(block: &ScriptStatement, body: &str) -> Option<Vec<(Vec<String>, Guard)>> {
    statements(body).filter(|_| block.part.as_ref().is_none_or(|part| part.template().is_none()))
}

/// The statements between BEGIN and END, in groups that run or are passed over together. `None` when it is more than a wrapping.
pub(crate) fn statements(body: &str) -> Option<Vec<(Vec<String>, Guard)>> {
    let tokens = lex(body);
    let end = tokens.iter().rposition(|token| !token.is_symbol(";")).filter(|at| tokens[*at].is_word("END"))?;
    let mut handlers = Reader::new(&tokens[..end]).after("BEGIN")?;
    let inside = handlers.take_until(&["EXCEPTION"]);
    let unasked = match handlers.after("EXCEPTION WHEN") {
        Some(handlers) => passes_over_duplicates(handlers).then_some(Guard::Duplicates)?,
        None => handlers.is_empty().then_some(Guard::None)?,
    };
    let (mut found, mut query, mut group) = (Vec::new(), None, Vec::<String>::new());
    for mut words in inside.rest.split(|token| token.is_symbol(";")).map(Reader::new).filter(|one| !one.is_empty())
    {
        if words.is_word("END IF") {
            // Only DDL shows whether the condition holds.
            let ddl = group.iter().filter(|sql| name::is_listed("alter create drop", &name::first_word(sql)));
            let guard = asked(query.take()?, &joined(ddl, " ", String::clone))?;
            found.push((std::mem::take(&mut group), guard));
            continue;
        }
        if query.is_none() && words.word("IF") {
            query = Some(words.take_until(&["THEN"]));
            words.word("THEN").then_some(())?;
        }
        // A text that stands behind EXECUTE is no other than the statement itself.
        let sql = match words.after("EXECUTE").map(|executed| executed.rest) {
            Some([text]) => syntax::string(text)?,
            _ => words.text(),
        };
        let sql = syntax::statement(&sql).filter(is_plain)?.sql;
        match query {
            Some(_) => group.push(sql),
            None => found.push((vec![sql], unasked.clone())),
        }
    }
    // Of several, all would be undone by what goes wrong in one.
    (query.is_none() && (handlers.is_empty() || found.len() <= 1)).then_some(found)
}

/// `duplicate_object OR duplicate_table THEN NULL`
fn passes_over_duplicates(handlers: Reader<'_>) -> bool {
    let is_known = |token: &Token| {
        name::is_listed("when or then null ;", &token.value) || token.value.starts_with("duplicate_")
    };
    handlers.rest.iter().all(is_known)
}

/// Columns of the server's catalog that hold the name of an object or its schema.
const NAMES: &str = "attname attrelid column_name conname conrelid constraint_name enumlabel enumtypid extname index_name \
    indexname policyname polname proname pubname relname schema_name sequence_name stxname table_name tablename tgname tgrelid \
    trigger_name typname viewname constraint_schema nspname schemaname table_schema";

/// Reads `[NOT] EXISTS (query)`, if it only asks the server's catalog for objects that the statement names.
fn asked(mut condition: Reader<'_>, statement: &str) -> Option<Guard> {
    let mut condition = condition.group().filter(|_| condition.is_empty()).unwrap_or(condition);
    let is_negated = condition.one_of(&["NOT EXISTS", "EXISTS"])? != "EXISTS";
    let mut query = condition.group().filter(|_| condition.is_empty())?;
    query.skip_past("FROM").then_some(())?;
    let source = query.take_until(&["WHERE"]);
    let is_catalog = source.rest.first()?.value.starts_with("pg_") || source.is_word("information_schema");
    (is_catalog && source.rest.len() <= 5 && source.items().len() == 1 && query.word("WHERE")).then_some(())?;
    let said = name::words_in(&format!("{statement} public").to_lowercase()).join(" ");
    let name_in = |test: &[Token]| {
        let (left, right) = test.split_at(test.iter().position(|token| token.is_symbol("="))?);
        let column =
            &left.last().filter(|_| left.len() == 1 || (left.len() == 3 && left[1].is_symbol(".")))?.value;
        let name = match verbatim(&right[1..]).to_lowercase().as_str() {
            "current_schema" | "current_schema()" => "public".to_owned(),
            _ => syntax::string(
                right.get(1).filter(|_| right.len() == 2 || (right.len() == 5 && right[2].is_symbol(":")))?,
            )?,
        };
        let is_said = name::words_in(&name).iter().all(|word| name::is_listed(&said, &word.to_lowercase()));
        (is_said && name::is_listed(NAMES, column)).then_some(name)
    };
    let names = query.rest.split(|token| token.is_word("AND")).map(name_in).collect::<Option<_>>()?;
    Some(Guard::Asked(names, is_negated))
}

/// True for what means in a block what it means in a file.
fn is_plain(statement: &ScriptStatement) -> bool {
    match statement.parsed() {
        Some(sql::Statement::AlterObject(alter)) => {
            matches!(alter.object.kind, ObjectKind::Index | ObjectKind::Type)
        }
        None
        | Some(
            sql::Statement::AlterPolicy(_)
            | sql::Statement::AlterPublication(_)
            | sql::Statement::Analyze(_)
            | sql::Statement::DefaultPrivileges { .. }
            | sql::Statement::Do { .. }
            | sql::Statement::Other
            | sql::Statement::Query(_)
            | sql::Statement::Refresh(_)
            | sql::Statement::Reindex(_)
            | sql::Statement::RenameTrigger { .. }
            | sql::Statement::Truncate { .. },
        ) => false,
        Some(_) => true,
    }
}

#[cfg(test)]
mod tests {
    use super::{Guard, joined, statements};
    use lockstep_sql::postgres::{Statement, parse};

    /// The statements of a block, with a mark behind those that may find their work done; or that it stays opaque.
    fn check(sql: &str, expected: &str) {
        let mark = |guard| if matches!(guard, Guard::None) { "" } else { " ?" };
        let Ok(Statement::Do { body }) = parse(sql) else { panic!("{sql} is no block") };
        let inner = body.as_deref().and_then(statements);
        let shown = inner.map(|inner| joined(inner, "; ", |(group, guard)| group.join(", ") + mark(guard)));
        assert_eq!(shown.as_deref().unwrap_or("opaque"), expected, "{sql}");
    }

    #[test]
    fn blocks_that_only_wrap_are_opened() {
        check("DO $$ BEGIN CREATE TABLE a (b int); DROP TABLE c; END $$", "CREATE TABLE a (b int); DROP TABLE c");
        check(
            "do language plpgsql $x$ begin create type a as enum ('b'); exception when duplicate_object then null; end; $x$",
            "create type a as enum ('b') ?",
        );
        check(
            "DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_type WHERE typname = 'a') THEN CREATE TYPE a AS ENUM ('b'); END IF; END $$",
            "CREATE TYPE a AS ENUM ('b') ?",
        );
        check(
            "DO $$ BEGIN IF ( NOT EXISTS (select extname from pg_extension where extname = 'x') ) THEN CREATE EXTENSION x; END IF; END $$",
            "CREATE EXTENSION x ?",
        );

        check(
            "DO $$ BEGIN EXECUTE 'ALTER TABLE a ALTER COLUMN b SET DEFAULT ''c'''; END $$",
            "ALTER TABLE a ALTER COLUMN b SET DEFAULT 'c'",
        );
        check(
            "DO $$ BEGIN IF EXISTS (SELECT FROM pg_class WHERE relname = 'a') THEN EXECUTE 'DROP TABLE a'; END IF; END $$",
            "DROP TABLE a ?",
        );
    }

    #[test]
    fn blocks_that_do_more_stay_closed() {
        for sql in [
            "DO $$ DECLARE n int; BEGIN DROP TABLE a; END $$",
            "DO $$ BEGIN FOR r IN SELECT 1 LOOP DROP TABLE a; END LOOP; END $$",
            "DO $$ BEGIN IF EXISTS (SELECT FROM users) THEN DROP TABLE users; END IF; END $$",
            "DO $$ BEGIN IF EXISTS (SELECT FROM pg_class WHERE relname = 'b') THEN DROP TABLE a; END IF; END $$",
            "DO $$ BEGIN IF EXISTS (SELECT FROM pg_class WHERE relname = 'a') THEN DROP TABLE a; ELSE DROP TABLE b; END IF; END $$",
            "DO $$ BEGIN DROP TABLE a; EXCEPTION WHEN others THEN NULL; END $$",
            "DO $$ BEGIN DROP TABLE a; DROP TABLE b; EXCEPTION WHEN duplicate_table THEN NULL; END $$",
            "DO $$ BEGIN IF EXISTS (SELECT FROM information_schema.columns WHERE column_name = 'a' AND data_type = 'integer') \
             THEN ALTER TABLE t DROP a; END IF; END $$",
            "DO $$ BEGIN IF EXISTS (SELECT FROM pg_class WHERE relname = 'a' AND reltuples = 0) THEN DROP TABLE a; END IF; END $$",
            "DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_class WHERE relname = 'a') THEN DELETE FROM a; END IF; END $$",
            "DO $$ BEGIN PERFORM f(); END $$",
            "DO $$ BEGIN EXECUTE 'DROP TABLE a; DROP TABLE b'; END $$",
            "DO $$ BEGIN EXECUTE 'DROP TABLE ' || a; END $$",
            "DO $$ BEGIN EXECUTE format('DROP TABLE %I', a); END $$",
            "DO $$ BEGIN RAISE EXCEPTION 'no'; END $$",
        ] {
            check(sql, "opaque");
        }
    }
}
