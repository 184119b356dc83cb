//! Reads a file that a database already has into the catalog. Nothing is planned.

use crate::catalog::Catalog;
use crate::plan::{self, Error, Target};
use crate::script::{Script, ScriptStatement};
use crate::source::File;
use crate::tenant_schemas::Resolver;
use crate::wording::Refused;
use crate::{fold, name};
use lockstep_core::schema::Table;
use lockstep_sql::session::{Control, is_setting};
use lockstep_sql::token::{Reader, opened};

/// Moves the catalog on by a file that a database already has: a schema, such as a dump without its data, or an earlier change.
/// What no table depends on (owners, grants, comments, functions, sequences, ...) is passed over where it has no rule.
///
/// # Errors
///
/// See [`Error`]; never retryable. The catalog is then somewhere in between.
pub fn replay(target: Target, file: &str, text: &str, catalog: &mut Catalog) -> Result<(), Error> {
    read(target, file, text, catalog, None).map(|()| catalog.end_change())
}

/// The same for the SQL files of a history. Nobody used their tables in between, so nothing is refused for the sake of clients.
///
/// The history may begin in the middle: of an older table, the catalog gets what the files add. Returns the file and line of each
/// statement whose effect is unknown.
///
/// # Errors
///
/// [`Error::Invalid`] for a file that cannot be read; never retryable.
pub fn replay_all<'a>(
    target: Target,
    files: impl IntoIterator<Item = &'a File>,
    catalog: &mut Catalog,
) -> Result<Vec<String>, Error> {
    let mut skipped = Vec::new();
    for File { shown, text, .. } in files {
        let mut own = Vec::new();
        read(target, shown, text, catalog, Some(&mut own))?;
        skipped.extend(own.iter().map(|statement| format!("{shown}: line {}", statement.line)));
    }
    catalog.end_change();
    Ok(skipped)
}

/// With `skipped`, a refused statement is listed there instead of being an error.
fn read(
    target: Target,
    file: &str,
    text: &str,
    catalog: &mut Catalog,
    skipped: Option<&mut Vec<ScriptStatement>>,
) -> Result<(), Error> {
    let Script { mut statements, as_written, .. } = plan::read(target, file, text)?;
    let is_of_session = |sql: &str| Control::of(target.engine, sql).is_some() || is_setting(target.engine, sql);
    statements.retain(|statement| as_written.is_none() || !is_of_session(&statement.sql));
    Resolver::new(catalog).resolve(&mut statements);
    apply(target, file, &statements, catalog, skipped)
}

/// As [`read`], for statements whose names are resolved.
pub(crate) fn apply(
    target: Target,
    file: &str,
    mut rest: &[ScriptStatement],
    catalog: &mut Catalog,
    mut skipped: Option<&mut Vec<ScriptStatement>>,
) -> Result<(), Error> {
    while let Some(statement) = rest.first() {
        match (fold::apply(target, statement, catalog), &mut skipped) {
            (Ok(()), _) => {}
            // A block that cannot be opened is taken to have run those of its renames that fit the schema.
            (Err(_), _) if name::first_word(&statement.sql) == "do" => {
                for piece in opened(target.engine, &statement.sql).split(|token| token.is_symbol(";")) {
                    let mut words = Reader::new(piece);
                    if words.skip_past("ALTER") && words.find(&["RENAME"]).is_some() {
                        let _ = read(target, file, &format!("ALTER {}", words.text()), catalog, None);
                    }
                }
            }
            (Err(why), None) => return Err(Error::refused(target, file, (statement.line.clone(), why))),
            (Err(Refused::NoTable { table }), Some(_)) if !catalog.is_created_here(&table) => {
                catalog.create_table(&table, Table::default());
                continue;
            }
            (Err(_), Some(skipped)) => skipped.push(statement.clone()),
        }
        rest = &rest[1..];
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{replay, replay_all};
    use crate::catalog::Catalog;
    use crate::source::File;
    use crate::target::Target;
    use lockstep_core::Engine;

    /// What a dump says of one small database.
    const DUMP: &str = r#"
\restrict x
SET statement_timeout = 0;
SELECT pg_catalog.set_config('search_path', '', false);
CREATE SCHEMA app;
ALTER SCHEMA app OWNER TO postgres;
CREATE OR REPLACE FUNCTION app.f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN; RETURN NEW; END $$;
CREATE TYPE app.mood AS ENUM ('good', 'bad');
CREATE TABLE public.users (id bigint NOT NULL, name text NOT NULL, CONSTRAINT named CHECK ((name <> ''::text)));
ALTER TABLE public.users OWNER TO postgres;
COMMENT ON TABLE public.users IS 'people';
CREATE SEQUENCE public.users_id_seq START WITH 1 INCREMENT BY 1 NO MINVALUE NO MAXVALUE CACHE 1;
ALTER TABLE public.users_id_seq OWNER TO postgres;
ALTER SEQUENCE public.users_id_seq OWNED BY public.users.id;
ALTER TABLE ONLY public.users ALTER COLUMN id SET DEFAULT nextval('public.users_id_seq'::regclass);
ALTER TABLE ONLY public.users ADD CONSTRAINT users_pkey PRIMARY KEY (id);
CREATE INDEX users_name ON public.users USING btree (name);
GRANT SELECT ON TABLE public.users TO PUBLIC;
ALTER DEFAULT PRIVILEGES FOR ROLE a IN SCHEMA app GRANT SELECT ON TABLES TO b;
CREATE EXTENSION IF NOT EXISTS citext WITH SCHEMA public;
CREATE DOMAIN app.age AS integer CONSTRAINT positive CHECK ((VALUE > 0));
ALTER DOMAIN app.age OWNER TO postgres;
ALTER TYPE app.mood OWNER TO postgres;
CREATE FUNCTION app.g(a integer) RETURNS integer LANGUAGE sql AS $$ SELECT 1 $$;
CREATE FUNCTION app.g(a text) RETURNS integer LANGUAGE sql AS $$ SELECT 1 $$;
ALTER FUNCTION app.g(a text) OWNER TO postgres;
CREATE AGGREGATE app.total(integer) (SFUNC = int4pl, STYPE = integer);
CREATE COLLATION app.german (provider = icu, locale = 'de');
CREATE VIEW public.names AS SELECT users.name FROM public.users;
ALTER TABLE public.names OWNER TO postgres;
ALTER VIEW public.names OWNER TO postgres;
CREATE PUBLICATION everything WITH (publish = 'insert');
ALTER PUBLICATION everything OWNER TO postgres;
ALTER PUBLICATION everything ADD TABLE ONLY public.users;
CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw;
SELECT pg_catalog.setval('public.users_id_seq', 1, false);
DO $$ BEGIN EXECUTE format('DROP TRIGGER IF EXISTS %I ON users', 'old'); END $$;
CREATE TABLE public.events (at date NOT NULL) PARTITION BY RANGE (at);
CREATE TABLE public.events_1 PARTITION OF public.events DEFAULT;
CREATE INDEX events_at ON ONLY public.events USING btree (at);
CREATE INDEX events_1_at ON public.events_1 USING btree (at);
ALTER INDEX public.events_at ATTACH PARTITION public.events_1_at;
\unrestrict x
"#;

    fn replayed(text: &str) -> Result<Catalog, String> {
        let mut catalog = Catalog::of(Default::default(), Default::default());
        let target = Target { engine: Engine::Postgres, version: 15 };
        replay(target, "dump.sql", text, &mut catalog).map(|()| catalog).map_err(|error| error.to_string())
    }

    #[test]
    fn a_dump_becomes_the_catalog() {
        let catalog = replayed(DUMP).unwrap();
        let users = &catalog.schema.tables["public.users"];
        assert_eq!(users.columns.len(), 2);
        assert!(users.indexes.contains_key("users_name"), "{users:?}");
        assert!(["users_pkey", "named"].iter().all(|name| users.constraints.contains_key(*name)), "{users:?}");
        assert!(users.columns[0].default.is_some(), "{users:?}");
        assert!(!catalog.is_created_here("public.users"), "the table is in use");
    }

    #[test]
    fn a_history_is_read_as_one() {
        let create =
            "CREATE TABLE notes (id int PRIMARY KEY, text varchar(80)); INSERT INTO notes VALUES (1, 'a')";
        // For a table in use this is refused: values could be lost.
        let shorten = "ALTER TABLE notes ALTER COLUMN text TYPE varchar(5); UPDATE notes SET text = 'b'";
        let history =
            [create, shorten].map(|text| File { path: "a.sql".into(), shown: "a.sql".into(), text: text.into() });
        let mut catalog = Catalog::of(Default::default(), Default::default());
        replay_all(Target { engine: Engine::Postgres, version: 15 }, &history, &mut catalog).unwrap();
        assert_eq!(catalog.schema.tables["public.notes"].columns[1].data_type, "character varying(5)");
        assert!(!catalog.is_created_here("public.notes"), "the table is in use");
    }

    #[test]
    fn what_tables_depend_on_is_not_passed_over() {
        for text in [
            "CLUSTER users",
            "ALTER TABLE users OWNER TO a, SET LOGGED",
            "CREATE RULE r AS ON INSERT TO users DO NOTHING",
        ] {
            assert!(replayed(text).unwrap_err().starts_with("dump.sql: line 1: "), "{text}");
        }
    }
}
