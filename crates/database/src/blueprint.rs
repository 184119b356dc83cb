//! All that a database has but its rows: what an empty copy is made from, and what two databases are compared by.

use std::collections::BTreeMap;

/// The superuser of a throwaway PostgreSQL server with a password. Others' roles may come to it, and one of them is usually called `postgres`.
pub const ADMINISTRATOR: &str = "lockstep_administrator";

/// Whoever makes the objects and rows of a copy. It belongs to every role, so that it can give each object to its owner, and is no superuser:
/// a definition from another server must not be able to run programs on this machine.
pub const LOADER: &str = "lockstep_loader";

/// What gives every role the rights that an owner must have at the moment when it is given an object.
pub const HELPER: &str = "lockstep_helper";

/// The agent's user in a copy on MariaDB or MySQL.
pub const MYSQL_USER: &str = "lockstep_rehearsal";

/// Statements that make an empty copy of a database elsewhere.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Blueprint {
    /// The name of the database, which definitions may repeat.
    pub database: String,
    /// The server's major version, as in [`crate::Sizes`].
    pub release: u32,
    /// The user that the agent is.
    pub user: String,
    /// What an administrator runs before the objects: settings, schemas, extensions. The first part concerns the whole server, the second
    /// one each copy.
    pub frame: [Vec<String>; 2],
    /// In an order in which most can be made.
    pub objects: Vec<Object>,
    /// PostgreSQL's materialized views that can be read, as SQL. `objects` leaves them unpopulated.
    pub populated_views: Vec<String>,
    /// Of PostgreSQL only.
    pub access: Access,
}

/// Who there is, and who may do what in a database, apart from its objects. Names of roles.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Access {
    /// All, with attributes as `CREATE ROLE` takes them.
    pub roles: Vec<(String, String)>,
    /// A role, and who belongs to it.
    pub members: Vec<(String, String)>,
    /// True when the agent's role may keep triggers from firing.
    pub silences_triggers: bool,
    pub owner: String,
    /// Of the schema `public`, if there is one.
    pub owner_of_public: Option<String>,
    /// Who may create schemas.
    pub creators: Vec<String>,
}

/// One object, or what belongs to it, as the engine itself writes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    /// As the engine's definitions call it, e.g. `TABLE`.
    pub kind: String,
    /// Unique within its kind, e.g. `public.users`.
    pub name: String,
    /// One or more statements, each run by itself.
    pub statements: Vec<String>,
}

/// A difference says so many lines at most.
const LINES_MAX: usize = 3;

impl Blueprint {
    /// What this database lacks, has in addition or has otherwise than `wanted`, a line each. The order of columns does not count.
    #[must_use]
    pub fn differences(&self, wanted: &Self) -> Vec<String> {
        let by_name = |blueprint: &'_ Self| -> BTreeMap<String, Vec<String>> {
            blueprint.objects.iter().map(|object| (object.to_string(), object.lines())).collect()
        };
        let (found, wanted) = (by_name(self), by_name(wanted));
        let missing =
            wanted.keys().filter(|name| !found.contains_key(*name)).map(|name| format!("{name} is missing"));
        let other = found.iter().filter_map(|(name, lines)| match wanted.get(name) {
            None => Some(format!("{name} is there in addition")),
            Some(wanted) if wanted == lines => None,
            Some(wanted) => Some(format!(
                "{name} has {} instead of {}",
                shown(&without(lines, wanted)),
                shown(&without(wanted, lines))
            )),
        });
        missing.chain(other).collect()
    }

    /// The same without owners and rights, as PostgreSQL writes them.
    #[must_use]
    pub fn without_rights(&self) -> Self {
        let objects = self.objects.iter().filter(|object| !object.kind.ends_with("ACL"));
        let objects = objects.map(|object| Object {
            statements: object.statements.iter().map(|sql| without_owner(sql)).collect(),
            ..object.clone()
        });
        Self { objects: objects.collect(), ..self.clone() }
    }
}

impl std::fmt::Display for Object {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} {}", self.kind, self.name)
    }
}

impl Object {
    /// Its lines in order, without what separates them.
    fn lines(&self) -> Vec<String> {
        let text = self.statements.join("\n");
        let lines = text.lines().map(|line| without_implied_charset(line.trim().trim_end_matches(',')));
        let mut lines: Vec<String> = lines.filter(|line| !line.is_empty()).map(without_restrict).collect();
        lines.sort_unstable();
        lines
    }
}

/// MySQL prints a column's character set before its collation only if a statement has named one of them.
fn without_implied_charset(line: &str) -> String {
    let short = line.split_once(" CHARACTER SET ").and_then(|(before, rest)| {
        let (charset, after) = rest.split_once(" COLLATE ")?;
        after.starts_with(&format!("{charset}_")).then(|| format!("{before} COLLATE {after}"))
    });
    short.unwrap_or_else(|| line.to_owned())
}

/// RESTRICT is InnoDB's default, and MySQL forgets the word when it alters a table in place.
fn without_restrict(line: String) -> String {
    match line.starts_with("CONSTRAINT `") {
        true => line.replace(" ON DELETE RESTRICT", "").replace(" ON UPDATE RESTRICT", ""),
        false => line,
    }
}

/// The owner is set by an object's last statement: any line before may be part of a function's body. Only settings for the next object follow.
fn without_owner(sql: &str) -> String {
    let mut lines: Vec<&str> = sql.lines().collect();
    let last = lines.iter().rposition(|line| !line.is_empty() && !line.starts_with("SET "));
    if let Some(at) = last.filter(|at| lines[*at].starts_with("ALTER ") && lines[*at].contains(" OWNER TO ")) {
        lines.remove(at);
    }
    lines.join("\n")
}

fn without(lines: &[String], others: &[String]) -> Vec<String> {
    lines.iter().filter(|line| !others.contains(line)).cloned().collect()
}

fn shown(lines: &[String]) -> String {
    let more = if lines.len() > LINES_MAX { ", …" } else { "" };
    let lines: Vec<String> = lines.iter().take(LINES_MAX).map(|line| format!("`{line}`")).collect();
    if lines.is_empty() { "nothing".to_owned() } else { lines.join(", ") + more }
}

#[cfg(test)]
mod tests {
    use super::{Blueprint, Object};

    #[test]
    fn an_owner_in_the_body_of_a_function_is_part_of_its_definition() {
        let function = |inside: &str, owner: &str| {
            let sql = format!(
                "CREATE FUNCTION f() RETURNS void AS $$\n\nALTER TABLE t OWNER TO {inside};\n$$;\n\n\n\
                 ALTER FUNCTION f() OWNER TO {owner};\n\nSET default_tablespace = '';"
            );
            let object = Object { kind: "FUNCTION".to_owned(), name: "f()".to_owned(), statements: vec![sql] };
            Blueprint { objects: vec![object], ..Blueprint::default() }.without_rights()
        };
        assert!(function("one", "shop").differences(&function("one", "lockstep")).is_empty());
        assert_eq!(function("one", "shop").differences(&function("other", "shop")).len(), 1);
    }

    #[test]
    fn restrict_is_the_default_only_on_mysql() {
        let differs = |name: &str, action: &str| {
            let [one, other] = ["", action].map(|action| {
                let statements = vec![format!("CONSTRAINT {name} FOREIGN KEY (a) REFERENCES b (c){action},")];
                Object { kind: "TABLE".to_owned(), name: "t".to_owned(), statements }.lines()
            });
            one != other
        };
        assert!(!differs("`k`", " ON DELETE RESTRICT"));
        assert!(differs("`k`", " ON DELETE CASCADE") && differs("k", " ON DELETE RESTRICT"));
    }

    #[test]
    fn differences_name_what_differs() {
        let object = |kind: &str, name: &str, sql: &str| Object {
            kind: kind.to_owned(),
            name: name.to_owned(),
            statements: vec![sql.to_owned()],
        };
        let of = |objects: &[Object]| Blueprint { objects: objects.to_vec(), ..Blueprint::default() };
        let users = |columns: &str| object("TABLE", "users", &format!("CREATE TABLE users (\n{columns}\n);"));
        let one = of(&[users("  id int,\n  mail text"), object("INDEX", "a", "CREATE INDEX a;")]);
        assert!(
            one.differences(&of(&[object("INDEX", "a", "CREATE INDEX a;"), users("mail text,\n id int")]))
                .is_empty()
        );
        let other = of(&[users("  id bigint,\n  mail text"), object("INDEX", "b", "CREATE INDEX b;")]);
        assert_eq!(
            one.differences(&other),
            [
                "INDEX b is missing",
                "INDEX a is there in addition",
                "TABLE users has `id int` instead of `id bigint`"
            ]
        );
    }
}
