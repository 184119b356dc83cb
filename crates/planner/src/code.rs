//! `DO` blocks, function calls and MySQL's dynamic SQL that hold DDL. Reading them would be guessing: a server runs them on a copy of the schema, and the
//! statements that they execute there are planned in their place.
//!
//! That is exact only if the code depends on nothing but the schema, and has no effect but its DDL. The server reports the use of
//! rows. Code that [may depend on its node](crate::rules::is_self_contained) is not run at all.

use crate::catalog::Catalog;
use crate::name;
use crate::plan::{self, Target};
use crate::rules;
use crate::script::{self, ScriptStatement};
use crate::source::{Language, SourceChange};
use crate::tenant_schemas::{Resolver, SessionScript};
use lockstep_core::Engine;
use lockstep_core::rehearsal::{Recording, Script};
use lockstep_sql::session::Control;
use lockstep_sql::token::plain_words;
use std::sync::Arc;

/// Stands for code that executes nothing.
const NOTHING: &str = "SELECT 0";

/// The code of some files.
#[derive(Clone, Debug)]
pub struct Code {
    engine: Engine,
    script: Script,
    /// One for each position in `script.code`.
    places: Vec<Place>,
}

#[derive(Clone, Copy, Debug)]
struct Place {
    change: usize,
    statement: usize,
    line: usize,
}

impl Code {
    /// `None` if the files have no code that can be recorded. `catalog` is the schema before them.
    #[must_use]
    pub fn find(target: Target, changes: &[SourceChange], catalog: &Catalog) -> Option<Self> {
        if target.engine == Engine::Sqlite {
            return None;
        }
        let mut code = Self { engine: target.engine, script: Script::default(), places: Vec::new() };
        let mut earlier = Vec::new();
        let (mut resolver, mut session) = (Resolver::new(catalog), SessionScript::default());
        for (change, file) in changes.iter().take_while(|one| one.language == Language::Sql).enumerate() {
            let mut statements = plan::read_change(target, file).ok()?.statements;
            resolver.resolve(&mut statements);
            for (at, statement) in statements.into_iter().enumerate() {
                if Control::of(target.engine, &statement.sql).is_none() {
                    session.push(&statement.sql, statement.part.as_ref());
                }
                if !file.runs_as_written() && rules::is_self_contained(&statement, &earlier, catalog) {
                    code.script.code.push(session.statements.len() - 1);
                    code.places.push(Place { change, statement: at, line: statement.line.number });
                }
                earlier.push(statement);
            }
        }
        session.statements.truncate(code.script.code.last()? + 1);
        code.script.statements = session.statements;
        Some(code)
    }

    /// What a server is to run.
    #[must_use]
    pub fn script(&self) -> &Script {
        &self.script
    }

    /// Gives the files the statements that their code has executed. Returns a sentence for each piece of code that stays as it is.
    pub fn resolve(&self, changes: &mut [SourceChange], recordings: Vec<Recording>) -> Vec<String> {
        let mut unresolved = Vec::new();
        for (place, recording) in self.places.iter().zip(recordings) {
            let change = &mut changes[place.change];
            let problem = match recording {
                Recording::Executed { statements } => match parsed(self.engine, &statements) {
                    Some(statements) => {
                        change.recorded.insert(place.statement, statements);
                        continue;
                    }
                    None => "it executes a statement that cannot be planned by itself".to_owned(),
                },
                Recording::UsesRows => {
                    "it reads or writes the application's rows, which differ between nodes".to_owned()
                }
                Recording::Failed { reason } => format!("it could not be run on a copy of the schema: {reason}"),
            };
            unresolved.push(format!(
                "{}: line {}: the code is not split into statements, because {problem}",
                change.file.shown, place.line
            ));
        }
        unresolved
    }
}

/// The single statements of recorded texts. `None` if one is unreadable, or is about the helpers of an unfinished change.
fn parsed(engine: Engine, texts: &[String]) -> Option<Vec<String>> {
    let mut statements = Vec::new();
    for text in texts {
        let is_own = |word: &String| word == "lockstep" || name::is_helper(word);
        if plain_words(engine, text).iter().any(is_own) {
            return None;
        }
        let script = script::parse(engine, text).ok().filter(|script| script.left_out.is_empty())?;
        statements.extend(script.statements.into_iter().map(|statement| statement.sql));
    }
    Some(statements)
}

/// The statements of a file, with recorded ones in the place of their code.
pub(crate) fn substituted(
    engine: Engine,
    change: &SourceChange,
    written: Vec<ScriptStatement>,
) -> Vec<ScriptStatement> {
    let mut statements = Vec::with_capacity(written.len());
    for (at, statement) in written.into_iter().enumerate() {
        let Some(recorded) = change.recorded.get(&at) else {
            statements.push(statement);
            continue;
        };
        let code: Arc<str> = statement.sql.as_str().into();
        let texts = recorded.iter().map(String::as_str).chain(recorded.is_empty().then_some(NOTHING));
        statements.extend(
            texts.map(|sql| ScriptStatement { code: Some(Arc::clone(&code)), ..statement.with_sql(engine, sql) }),
        );
    }
    statements
}

#[cfg(test)]
mod tests {
    use super::Code;
    use crate::catalog::Catalog;
    use crate::source::{self, File, SourceChange};
    use crate::target::Target;
    use lockstep_core::Engine;
    use lockstep_core::footprint::Object;
    use lockstep_core::rehearsal::Recording;

    const TARGET: Target = Target { engine: Engine::Postgres, version: 15 };

    fn catalog() -> Catalog {
        let schema = "CREATE TABLE t (id int PRIMARY KEY, a int); CREATE TABLE other (id int PRIMARY KEY);
            CREATE FUNCTION build() RETURNS void LANGUAGE plpgsql AS $$ BEGIN CREATE INDEX i ON t (a); END $$;
            CREATE FUNCTION wipe() RETURNS void LANGUAGE plpgsql AS $$ BEGIN TRUNCATE t; END $$";
        let mut catalog = Catalog::of(Default::default(), Default::default());
        crate::replay(TARGET, "schema.sql", schema, &mut catalog).unwrap();
        catalog
    }

    fn file(text: &str) -> [SourceChange; 1] {
        [source::file(File { path: "1_a.sql".into(), shown: "1_a.sql".into(), text: text.into() }, None).unwrap()]
    }

    #[test]
    fn only_code_whose_whole_effect_is_its_ddl_is_run() {
        let is_run = |sql: &str| Code::find(TARGET, &file(sql), &catalog()).is_some();
        let block = |more: &str| format!("DO $$ DECLARE n int; BEGIN DROP INDEX IF EXISTS i; {more} END $$");
        for sql in [&block(""), &block("ALTER TABLE t ALTER a SET DEFAULT nextval('s');"), "SELECT build()"] {
            assert!(is_run(sql), "{sql}");
        }
        for more in [
            "TRUNCATE t;",
            "PERFORM wipe();",
            "n := nextval('s');",
            "EXECUTE format('GRANT SELECT ON t TO %I', current_user);",
            "GRANT admin TO shop;",
            "CREATE ROLE shop;",
            "SET LOCAL ROLE shop;",
            "SELECT reltuples INTO n FROM pg_class;",
            "SELECT 1 INTO n FROM pg_stat_user_indexes;",
        ] {
            assert!(!is_run(&block(more)), "{more}");
        }
        assert!(!is_run("DO $$ BEGIN UPDATE t SET a = 1; END $$"));
        assert!(!is_run(&format!("-- lockstep: opaque\n{}", block(""))));
    }

    #[test]
    fn recorded_statements_are_planned_and_the_code_is_what_the_rehearsal_compares_with() {
        let sql = "DO $$ BEGIN IF to_regclass('other') IS NOT NULL THEN CREATE INDEX i ON t (a); ALTER TABLE t ADD b int; END IF; END $$";
        let mut changes = file(sql);
        let statements = ["CREATE INDEX i ON t (a)", "ALTER TABLE t ADD b int"].map(String::from).into();
        let code = Code::find(TARGET, &changes, &catalog()).unwrap();
        assert_eq!(code.resolve(&mut changes, vec![Recording::Executed { statements }]), [""; 0]);

        let plan = crate::plan_change(TARGET, &changes[0], &mut catalog()).unwrap();
        assert_eq!(plan.change.steps[0].name, "create index public.i");
        assert_eq!(plan.plain_statements(), [sql]);
        let footprint = plan.change.footprint.unwrap();
        assert!(footprint.read().any(|object| *object == Object::whole("table", "public.other")), "{footprint:?}");
    }

    #[test]
    fn a_recording_that_depends_on_rows_or_on_an_unfinished_change_is_not_used() {
        let of_helper = Recording::Executed { statements: vec!["ALTER TABLE t DROP lockstep_old_a".to_owned()] };
        for recording in [Recording::UsesRows, of_helper] {
            let mut changes = file("SELECT build()");
            let code = Code::find(TARGET, &changes, &catalog()).unwrap();
            assert_eq!((code.resolve(&mut changes, vec![recording]).len(), changes[0].recorded.len()), (1, 0));
        }
    }
}
