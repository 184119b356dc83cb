//! A database as SQL for another machine. Definitions that may hold an address or a password are left out.

use crate::blueprint::Object;
use crate::{Database, Error};
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::{is_mysql, literal, quote};

/// PostgreSQL's objects that lead to other servers, or that only a superuser can create.
const LEFT_OUT: [&str; 7] = [
    "EVENT TRIGGER",
    "FOREIGN DATA WRAPPER",
    "FOREIGN TABLE",
    "PUBLICATION",
    "SERVER",
    "SUBSCRIPTION",
    "USER MAPPING",
];

/// Rows of one `INSERT`.
const INSERT_ROWS_MAX: usize = 500;

/// Scripts that create the schema, and the roles that it may name.
///
/// # Errors
///
/// As [`Database::blueprint`].
pub async fn definitions(database: &dyn Database) -> Result<Vec<String>, Error> {
    let (engine, blueprint) = (database.engine(), database.blueprint().await?);
    let [_, of_database] = blueprint.frame;
    let mut scripts = if is_mysql(engine) { of_database } else { Vec::new() };
    scripts.extend(blueprint.access.roles.iter().map(|(role, _)| format!("CREATE ROLE {}", quote(engine, role))));
    scripts.extend(blueprint.objects.into_iter().filter(is_dumped).flat_map(|object| object.statements));
    Ok(scripts)
}

fn is_dumped(object: &Object) -> bool {
    // A comment's name begins with the kind of its object.
    let kind = if object.kind == "COMMENT" { &object.name } else { &object.kind };
    !kind.ends_with("ACL") && !LEFT_OUT.iter().any(|left_out| kind.starts_with(left_out))
}

/// Statements that insert all rows of a small table without binary columns. `name` is its name in the schema.
///
/// # Errors
///
/// As [`Database::text_rows`].
pub async fn rows(database: &dyn Database, name: &str, table: &Table) -> Result<Vec<String>, Error> {
    let engine = database.engine();
    let name = if engine == Engine::Postgres { name.to_owned() } else { quote(engine, name) };
    let columns = Vec::from_iter(table.columns.iter().map(|column| quote(engine, &column.name)));
    let text_type = if is_mysql(engine) { "char" } else { "text" };
    let texts = Vec::from_iter(columns.iter().map(|column| format!("CAST({column} AS {text_type})")));
    let rows = database.text_rows(&format!("SELECT {} FROM {name}", texts.join(", "))).await?;

    let value =
        |value: &Option<String>| value.as_ref().map_or_else(|| "NULL".to_owned(), |text| literal(engine, text));
    let row = |row: &Vec<Option<String>>| format!("({})", Vec::from_iter(row.iter().map(value)).join(", "));
    let insert = |rows: &[Vec<Option<String>>]| {
        format!(
            "INSERT INTO {name} ({}) VALUES {}",
            columns.join(", "),
            Vec::from_iter(rows.iter().map(row)).join(", ")
        )
    };
    Ok(rows.chunks(INSERT_ROWS_MAX).map(insert).collect())
}

#[cfg(test)]
mod tests {
    use super::{Object, is_dumped};

    #[test]
    fn addresses_and_passwords_stay_with_the_agent() {
        let is_kept = |kind: &str, name: &str| {
            is_dumped(&Object { kind: kind.into(), name: name.into(), statements: Vec::new() })
        };
        for kind in ["SERVER", "SUBSCRIPTION", "USER MAPPING"] {
            assert!(!is_kept(kind, "a") && !is_kept("COMMENT", &format!("{kind} a")), "{kind}");
        }
        assert!(is_kept("TABLE", "SERVER") && is_kept("COMMENT", "public.TABLE a"));
    }
}
