//! What a server's statement statistics say, and whether a statement in them names a table or column.

mod by_position;
mod form;
mod preparable;
mod routine;

pub(crate) use self::by_position::{ByPosition, Layout};
use self::form::Form;
pub(crate) use self::routine::RoutineBody;
use lockstep_core::Engine;
use lockstep_core::footprint::Object;
use lockstep_sql::Kind;
use std::collections::BTreeSet;

/// The keywords before a table that a statement reads or writes.
const BEFORE_TABLE: &str = "from join straight_join into update using only table insert replace ignore delayed low_priority \
    high_priority copy binary handler ,";

const CATALOGS: [&str; 3] = ["information_schema", "performance_schema", "pg_catalog"];

/// Of a text that is shown.
const CHARS_MAX: usize = 200;

/// Statements that differ only in their values, as the server counts them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    /// The same for as long as the server remembers it.
    pub id: String,
    /// Who runs it; `None` on MariaDB and MySQL, which do not tell.
    pub user: Option<String>,
    /// How often it has run.
    pub calls: u64,
    /// True when the server knows its tables by number: after a rename, it counts statements with the new name under this text.
    pub follows_renames: bool,
    /// Its tables are used under the name of any tenant's schema.
    pub(crate) template_schema: Option<String>,
    /// Without values and comments.
    words: Vec<Word>,
    form: Form,
    /// The server has kept only the beginning of the text.
    is_cut: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Word {
    kind: Kind,
    /// Without quotes.
    text: String,
}

/// Whether a statement names an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Naming {
    No,
    /// It names the table, and the rest of its text is missing.
    Unknown,
    Yes,
}

/// The name of an object's table, without its schema: what a statement that uses the object contains.
#[must_use]
pub fn table_of(object: &Object) -> &str {
    object.owner().rsplit('.').next().unwrap_or_default()
}

fn words(engine: Engine, sql: &str) -> Vec<Word> {
    let word = |piece: lockstep_sql::Piece<'_>| {
        let text = match piece.kind {
            Kind::Text | Kind::Number => "?".to_owned(),
            Kind::Name => lockstep_sql::unquoted(piece.text),
            _ => piece.text.to_owned(),
        };
        Word { kind: piece.kind, text }
    };
    lockstep_sql::tokens(engine, sql).map(word).collect()
}

impl Statement {
    /// As the server has it.
    #[must_use]
    pub fn new(engine: Engine, id: String, user: Option<String>, calls: u64, text: &str, is_cut: bool) -> Self {
        let words = words(engine, text);
        let form = Form::of(&words, text);
        Self { id, user, calls, follows_renames: false, template_schema: None, words, form, is_cut }
    }

    fn is_any(&self, at: usize, keywords: &str) -> bool {
        self.words.get(at).is_some_and(|word| word.is_any(keywords))
    }

    /// True when one of the keywords stands before the name at this place, and before its schema and brackets.
    fn follows(&self, mut at: usize, keywords: &str) -> bool {
        while at >= 2 && self.is_any(at - 1, ".") {
            at -= 2;
        }
        self.words[..at].iter().rfind(|word| !word.is_any("(")).is_some_and(|word| word.is_any(keywords))
    }

    fn is(&self, at: Option<usize>, text: &str) -> bool {
        at.and_then(|at| self.words.get(at)).is_some_and(|word| word.text.eq_ignore_ascii_case(text))
    }

    /// Where it has this word, other than as a new name.
    fn places(&self, text: &str) -> impl Iterator<Item = usize> {
        (0..self.words.len()).filter(move |at| self.is(Some(*at), text) && !self.is(at.checked_sub(1), "as"))
    }

    /// True when it has this word only as the alias of a catalog table, as in `SELECT t.x FROM information_schema.TABLES t`.
    #[must_use]
    pub fn is_catalog_alias(&self, text: &str) -> bool {
        let follows_catalog_table = |at: usize| {
            let at = at - usize::from(self.is(at.checked_sub(1), "as"));
            self.is(at.checked_sub(2), ".") && CATALOGS.iter().any(|catalog| self.is(at.checked_sub(3), catalog))
        };
        let mut sources =
            (0..self.words.len()).filter(|at| self.is(Some(*at), text) && !self.is(Some(at + 1), ".")).peekable();
        sources.peek().is_some() && sources.all(follows_catalog_table)
    }

    /// Where it has the name of the object's table, unless another schema stands before it.
    fn places_of_table(&self, object: &Object) -> impl Iterator<Item = usize> {
        let schema = object.owner().rsplit_once('.').map(|(schema, _)| schema);
        let schema = schema.filter(|schema| self.template_schema.as_deref() != Some(schema));
        self.places(table_of(object)).filter(move |at| {
            !self.is(at.checked_sub(1), ".") || schema.is_none_or(|schema| self.is(at.checked_sub(2), schema))
        })
    }

    /// Whether it reads or writes this table, view or column. Judged by words, so a column of the same name in a joined table can count.
    #[must_use]
    pub fn names(&self, object: &Object) -> Naming {
        let table = table_of(object);
        if !matches!(self.form, Form::Query(_) | Form::Transfer) || self.is_catalog_alias(table) {
            return Naming::No;
        }
        let has_table = self.places_of_table(object).next().is_some();
        if object.table.is_none() {
            let is_source = |at: usize| {
                self.follows(at, BEFORE_TABLE) || self.is(at.checked_sub(1), ".") || self.is_any(at + 1, ".")
            };
            return if self.places_of_table(object).any(is_source) { Naming::Yes } else { Naming::No };
        }
        let alias = |at: usize| self.words.get(at + if self.is(Some(at + 1), "as") { 2 } else { 1 });
        let aliases = self.places(table).filter_map(alias).map(|word| word.text.as_str());
        let qualifiers: Vec<&str> = aliases.chain([table]).collect();
        let is_of_table = |at: usize| {
            !self.is(at.checked_sub(1), ".") || qualifiers.iter().any(|name| self.is(at.checked_sub(2), name))
        };
        let is_of_catalog = |at: usize| matches!(&self.words[..at], [.., alias, dot] if dot.text == "." && self.is_catalog_alias(&alias.text));
        match (has_table, self.is_cut) {
            (true, _) if self.places(&object.name).any(is_of_table) => Naming::Yes,
            (true, true) => Naming::Unknown,
            (false, true) if self.places(&object.name).any(|at| !is_of_catalog(at)) => Naming::Unknown,
            _ => Naming::No,
        }
    }

    /// The table in `SELECT "table".*`, without its schema. Rails quotes the name, and people rarely do.
    #[must_use]
    pub fn table_selected_whole(&self) -> Option<&str> {
        let first =
            if self.has(0, &["select", "distinct"]) { 2 } else { self.has(0, &["select"]).then_some(1)? };
        let at = [first, first + 2].into_iter().find(|at| self.has(at + 1, &[".", "*"]))?;
        Some(&self.words[at]).filter(|word| word.kind == Kind::Name).map(|word| word.text.as_str())
    }

    /// True when it gives this table or view another name, or moves it to another schema.
    #[must_use]
    pub fn renames(&self, object: &Object) -> bool {
        let is_renamed = |at: usize| self.has(at + 1, &["rename", "to"]) || self.has(at + 1, &["set", "schema"]);
        self.has(0, &["alter"]) && self.places_of_table(object).any(is_renamed)
    }

    /// True for the query by which PostgreSQL checks a foreign key, or carries out its action.
    pub(crate) fn is_of_foreign_key(&self) -> bool {
        let contains = |texts: &[&str]| (0..self.words.len()).any(|at| self.has(at, texts));
        let is_check = contains(&["operator", "("]) && contains(&["for", "key", "share", "of", "x"]);
        let is_write = self.has(0, &["update"]) || self.has(0, &["delete"]);
        is_check || (is_write && contains(&["where", "$", "?", "operator", "("]))
    }

    /// True for the cursor through which agents check preconditions on PostgreSQL.
    pub(crate) fn is_of_preflight(&self) -> bool {
        self.has(0, &["declare", "lockstep"])
    }

    fn has(&self, at: usize, texts: &[&str]) -> bool {
        texts.iter().zip(at..).all(|(text, at)| self.is(Some(at), text))
    }

    /// True when both have the same user and text. Their names then stand for different tables.
    #[must_use]
    pub fn is_twin_of(&self, other: &Self) -> bool {
        self.id != other.id && self.user == other.user && self.words == other.words
    }

    /// True when it looks like this query, which the server may have reworded: each has all the quoted names of the other.
    #[must_use]
    pub fn is_like(&self, engine: Engine, query: &str) -> bool {
        let is_within = |one: &[Word], other: &[Word]| {
            let all: BTreeSet<String> = other.iter().map(|word| word.text.to_lowercase()).collect();
            one.iter().filter(|word| word.kind == Kind::Name).all(|word| all.contains(&word.text.to_lowercase()))
        };
        let other = words(engine, query);
        is_within(&self.words, &other) && is_within(&other, &self.words)
    }

    /// Its beginning, without values.
    #[must_use]
    pub fn shown(&self) -> String {
        let text = self.words.iter().map(|word| word.text.as_str()).collect::<Vec<_>>().join(" ");
        let joined =
            [(" . ", "."), (" ,", ","), ("$ ?", "?"), ("< >", "<>"), ("< =", "<="), ("> =", ">="), ("! =", "!=")];
        let text = joined.iter().fold(text, |text, (apart, together)| text.replace(apart, together));
        lockstep_core::text::cut(&text, CHARS_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn statement(text: &str) -> Statement {
        Statement::new(Engine::Postgres, String::new(), None, 1, text, text.ends_with("..."))
    }

    #[test]
    fn a_tenant_uses_the_tables_of_its_template() {
        let mut statement =
            Statement::new(Engine::Postgres, String::new(), None, 1, "SELECT mail FROM acme.users", false);
        statement.template_schema = Some("tpl".to_owned());
        let names = |table| statement.names(&Object::part("column", table, "mail"));
        assert_eq!((names("tpl.users"), names("public.users")), (Naming::Yes, Naming::No));
    }

    #[test]
    fn a_statement_names_a_column_of_its_table_only() {
        let (column, table) =
            (Object::part("column", "public.users", "mail"), Object::whole("table", "public.users"));
        for (text, of_column, of_table) in [
            ("SELECT mail FROM users", Naming::Yes, Naming::Yes),
            (r#"SELECT "users"."mail" FROM "public"."users""#, Naming::Yes, Naming::Yes),
            ("(select u.MAIL from users as u)", Naming::Yes, Naming::Yes),
            ("INSERT INTO users (id, mail) VALUES ($1, $2)", Naming::Yes, Naming::Yes),
            ("COPY public.users (id, mail) FROM STDIN", Naming::Yes, Naming::Yes),
            ("COPY users TO STDOUT", Naming::No, Naming::Yes),
            ("COPY (SELECT mail FROM ONLY users) TO STDOUT", Naming::Yes, Naming::Yes),
            ("DECLARE c NO SCROLL CURSOR WITH HOLD FOR SELECT mail FROM users", Naming::Yes, Naming::Yes),
            ("PREPARE p (int) AS UPDATE users SET mail = $1", Naming::Yes, Naming::Yes),
            ("CREATE TEMP TABLE t AS SELECT mail FROM (users JOIN staff USING (id))", Naming::Yes, Naming::Yes),
            ("LOAD DATA INFILE ? INTO TABLE users (id, mail)", Naming::Yes, Naming::Yes),
            ("CREATE VIEW v AS SELECT mail FROM users", Naming::No, Naming::No),
            ("CREATE TABLE t (mail text REFERENCES users)", Naming::No, Naming::No),
            ("SELECT email AS mail FROM users -- mail", Naming::No, Naming::Yes),
            ("SELECT s.mail FROM users u JOIN staff s USING (id)", Naming::No, Naming::Yes),
            ("SELECT mail FROM staff WHERE kind = 'users'", Naming::No, Naming::No),
            ("SELECT mail FROM archive.users", Naming::No, Naming::No),
            ("SELECT count(*) users FROM staff", Naming::No, Naming::No),
            ("ALTER TABLE users ALTER mail DROP NOT NULL", Naming::No, Naming::No),
            ("SELECT users.id, users.name ...", Naming::Unknown, Naming::Yes),
            ("SELECT id, mail ...", Naming::Unknown, Naming::No),
            ("SELECT p.mail FROM information_schema.x p WHERE ...", Naming::No, Naming::No),
            ("SELECT u.mail FROM information_schema.x p JOIN ...", Naming::Unknown, Naming::No),
            ("SELECT staff.id ...", Naming::No, Naming::No),
            ("SELECT users.mail FROM information_schema.x users WHERE ...", Naming::No, Naming::No),
            ("SELECT users.mail FROM pg_catalog.pg_user AS users", Naming::No, Naming::No),
            ("SELECT (SELECT mail FROM users) FROM pg_catalog.pg_user users", Naming::Yes, Naming::Yes),
        ] {
            assert_eq!(
                (statement(text).names(&column), statement(text).names(&table)),
                (of_column, of_table),
                "{text}"
            );
        }
    }

    #[test]
    fn a_select_of_all_columns_is_recognised_as_rails_writes_it() {
        for (text, table) in [
            (r#"SELECT "users".* FROM "users" WHERE "users"."id" = $1"#, Some("users")),
            (r#"/* shop */ SELECT DISTINCT "archive"."users".* FROM "archive"."users""#, Some("users")),
            (r#"SELECT "users"."id", "users"."mail" FROM "users""#, None),
            (r#"SELECT COUNT(*) FROM "users""#, None),
            ("SELECT users.* FROM users", None),
            (r#"EXPLAIN "users".*"#, None),
        ] {
            assert_eq!(statement(text).table_selected_whole(), table, "{text}");
        }
    }

    #[test]
    fn values_and_comments_are_not_shown() {
        let text = "SELECT u.id, 7 FROM users u /* by ann */ WHERE mail = 'ann@example.org' AND id = $1";
        assert_eq!(statement(text).shown(), "SELECT u.id, ? FROM users u WHERE mail = ? AND id = ?");
    }

    #[test]
    fn a_text_to_prepare_has_places_for_all_values() {
        for (engine, text, expected) in [
            (
                Engine::Postgres,
                r#"SELECT "A" FROM t WHERE b >= $1 AND c ? 'secret'"#,
                Some(r#"SELECT "A" FROM t WHERE b >= $1 AND c ? $2"#),
            ),
            (Engine::Postgres, "TRUNCATE t", None),
            (Engine::Postgres, "COPY t FROM STDIN", None),
            (Engine::Postgres, "COPY (SELECT a FROM t) TO STDOUT (FORMAT csv)", Some("SELECT a FROM t")),
            (Engine::Postgres, "DECLARE c CURSOR FOR SELECT a FROM t", Some("SELECT a FROM t")),
            (
                Engine::Mysql,
                "SELECT COUNT ( * ) FROM `t` WHERE `a` IN (...)",
                Some("SELECT COUNT(*) FROM `t` WHERE `a` IN(?)"),
            ),
            (
                Engine::Mysql,
                "INSERT INTO `t` ( `a` , `b` ) VALUES (...) /* , ... */",
                Some("INSERT INTO `t` ( `a` , `b` ) VALUES(?, ?)"),
            ),
        ] {
            let statement = Statement::new(engine, String::new(), None, 1, text, false);
            assert_eq!(statement.to_prepare(engine).as_deref(), expected);
        }
    }

    #[test]
    fn the_checks_of_a_step_are_recognised() {
        let check = r#"SELECT "id" FROM "users" WHERE "mail" <> "email""#;
        assert!(statement(r#"SELECT "id" FROM "users" WHERE "mail" != "email""#).is_like(Engine::Postgres, check));
        assert!(!statement(r#"SELECT "id" FROM "users" WHERE "mail" = $1"#).is_like(Engine::Postgres, check));
    }
}
