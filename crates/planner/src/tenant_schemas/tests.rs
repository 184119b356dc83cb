use super::Resolver;
use crate::catalog::Catalog;
use crate::plan::{Error, Target, plan};
use crate::script;
use lockstep_core::Engine::Postgres;
use lockstep_core::tenant_schema::Part;

const TARGET: Target = Target { engine: Postgres, version: 15 };

fn catalog() -> Catalog {
    let schema = "CREATE SCHEMA my_tpl; CREATE TABLE plans (id int PRIMARY KEY, name text); CREATE TABLE users (id int PRIMARY KEY);
        CREATE TYPE my_tpl.mood AS ENUM ('ok'); CREATE TYPE tier AS ENUM ('a');
        CREATE TABLE my_tpl.users (id int PRIMARY KEY, plan int REFERENCES plans (id) ON DELETE CASCADE, mail text)";
    let mut catalog = Catalog::of(Default::default(), Default::default());
    crate::replay(TARGET, "schema.sql", schema, &mut catalog).unwrap();
    catalog.schema.set_template("my_tpl");
    catalog
}

/// `@` stands where the template's name is added.
#[test]
fn names_get_the_schema_in_which_a_tenant_finds_them() {
    for marked in [
        "CREATE TABLE @a (b @mood, c citext, d int REFERENCES plans, e int REFERENCES @users, f text DEFAULT lower('users'))",
        "CREATE TABLE @plans (LIKE public.plans); ALTER TABLE @plans RENAME TO old; DROP TABLE IF EXISTS @old, @plans",
        "CREATE UNIQUE INDEX i ON @users (mail); ALTER TABLE @users ADD UNIQUE USING INDEX i; DROP INDEX @plans_pkey",
        "CREATE SEQUENCE @s OWNED BY @users.id; COMMENT ON COLUMN @\"users\".mail IS ''; GRANT SELECT ON @users TO r",
        "CREATE FUNCTION @f() RETURNS trigger AS '' LANGUAGE plpgsql; CREATE TRIGGER t AFTER INSERT ON @users EXECUTE FUNCTION @f()",
        "WITH users AS (SELECT * FROM @users), b AS (SELECT * FROM users) UPDATE @users SET id = users.id FROM b, pg_class",
        "WITH RECURSIVE r AS (SELECT 1 UNION SELECT * FROM r) SELECT * FROM r UNION SELECT * FROM r, @users",
        "CREATE TABLE @date (a date); DROP FUNCTION @f(@users, date)",
        "CREATE TEMP TABLE t AS SELECT * FROM @users; INSERT INTO @users SELECT * FROM t",
        "ALTER TYPE @mood RENAME TO m; CREATE VIEW @v AS SELECT 'ok'::@m; DROP VIEW @v; DROP FUNCTION @g(@m)",
    ] {
        let mut statements = script::parse(Postgres, &marked.replace('@', "")).unwrap().statements;
        Resolver::new(&catalog()).resolve(&mut statements);
        assert_eq!(
            Vec::from_iter(statements.iter().map(|statement| &*statement.sql)).join("; "),
            marked.replace('@', "my_tpl.")
        );
    }
}

#[test]
fn a_step_stays_within_one_part() {
    for (text, expected) in [
        ("CREATE TABLE public.a (id int PRIMARY KEY); CREATE TABLE b (a int REFERENCES a)", "shared tenants"),
        (
            "SET search_path TO public; ALTER TABLE users ADD a int; RESET search_path; ALTER TABLE users ADD a int",
            "shared tenants",
        ),
        (
            "BEGIN; SET LOCAL search_path = public; ALTER TABLE users ADD a int; COMMIT; ALTER TABLE users ADD a int",
            "shared tenants",
        ),
        (
            "-- lockstep: as mail using mail::mood back mail::text\nALTER TABLE users ALTER mail TYPE mood USING mail::mood",
            "tenants",
        ),
        ("ALTER TABLE users DROP plan; DROP TABLE public.plans", "tenants shared"),
        ("INSERT INTO public.plans VALUES (2, 'a')", "shared_change_reaches_tenants"),
        ("-- lockstep: revert SELECT 1\nINSERT INTO public.plans VALUES (2, 'a')", "shared"),
        ("CREATE EXTENSION citext", "shared"),
        ("ALTER TABLE public.plans RENAME name TO title", "shared"),
        ("DO $$ BEGIN UPDATE users SET mail = ''; END $$", "tenants"),
        ("DO $$ BEGIN ALTER TABLE users ADD a int; END $$", "unsafe_in_code"),
        ("DO $$ BEGIN UPDATE public.users SET id = id + 1; END $$", "tenant_changes_shared"),
        (
            "CREATE FUNCTION f() RETURNS void AS $$ DELETE FROM plans $$ LANGUAGE sql; SELECT f()",
            "tenant_changes_shared",
        ),
        ("DROP TYPE IF EXISTS tier", "tenant_changes_shared"),
        ("CREATE SCHEMA reports", "schema_beside_tenants"),
        ("ALTER TABLE users ADD a text DEFAULT 'https://my_tpl.example.org'", "template_in_string"),
        ("DO $$ BEGIN UPDATE users SET mail = 'my_tpl'; END $$", "template_in_string"),
        ("DO $$ BEGIN UPDATE my_tpl.users SET mail = ''; END $$", "tenants"),
        ("ALTER TABLE plans ADD a int", "tenant_changes_shared"),
        ("GRANT SELECT ON plans TO r", "tenant_changes_shared"),
        ("CREATE VIEW public.v AS SELECT id FROM users", "tenant_changes_shared"),
        ("UPDATE public.plans SET name = (SELECT max(mail) FROM users)", "tenant_changes_shared"),
        ("ALTER TABLE public.plans RENAME TO tariffs", "shared_change_reaches_tenants"),
        ("ALTER TABLE public.plans ALTER id TYPE bigint", "shared_change_reaches_tenants"),
        ("SET search_path = public; DELETE FROM my_tpl.users", "shared_change_reaches_tenants"),
    ] {
        let found = match plan(TARGET, "a.sql", "a", text, &mut catalog()) {
            Ok(plan) => {
                let parts = plan.change.steps.into_iter().map(|step| step.part.unwrap());
                let mut parts =
                    Vec::from_iter(parts.map(|part| if part == Part::Shared { "shared" } else { "tenants" }));
                parts.dedup();
                parts.join(" ")
            }
            Err(Error::Refused { refusal, .. }) => refusal.code,
            Err(error) => panic!("{error}"),
        };
        assert_eq!(found, expected, "{text}");
    }
}

#[test]
fn a_template_may_be_called_like_a_column_or_a_value() {
    let schema = "CREATE SCHEMA base; CREATE TABLE plans (id int PRIMARY KEY); CREATE TYPE base.kind AS ENUM ('base', 'b');
        CREATE TABLE base.pages (id serial PRIMARY KEY, base text DEFAULT 'base', file text DEFAULT 'base.kind', kind base.kind)";
    for (text, refusal) in [
        ("ALTER TABLE pages RENAME base TO layout; ALTER TABLE pages ALTER id TYPE bigint", None),
        ("CREATE INDEX ON pages (base); UPDATE pages SET base = 'base'; DROP TABLE IF EXISTS gone", None),
        ("ALTER TABLE public.plans ADD base text DEFAULT 'base'", None),
        ("CREATE TABLE base (id int PRIMARY KEY); ALTER TABLE pages RENAME TO sheets", None),
        ("DROP TABLE pages; DROP TYPE kind", None),
        ("UPDATE pages SET file = 'base.html'", Some("template_ambiguous")),
        ("CREATE VIEW v AS SELECT base.id FROM pages base", Some("template_ambiguous")),
        ("UPDATE pages SET file = $$base.html$$", Some("template_ambiguous")),
        ("-- lockstep: backfill a = 'base.pages'\nALTER TABLE pages ADD a text", Some("template_ambiguous")),
        // The revert has the old default.
        ("ALTER TABLE pages ALTER file SET DEFAULT ''", Some("template_ambiguous")),
    ] {
        let mut catalog = Catalog::of(Default::default(), Default::default());
        crate::replay(TARGET, "schema.sql", schema, &mut catalog).unwrap();
        catalog.schema.set_template("base");
        match plan(TARGET, "a.sql", "a", text, &mut catalog) {
            Err(Error::Refused { refusal: found, .. }) => {
                assert_eq!(Some(&*found.code), refusal, "{text}: {found:?}")
            }
            planned => assert!(planned.is_ok() && refusal.is_none(), "{text}"),
        }
    }
}
