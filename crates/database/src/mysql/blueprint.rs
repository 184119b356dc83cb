//! What an empty copy of the database is made from: the server says how each object is created.

use super::connect::{Server, meaning};
use super::digests::first_row_without_digest;
use super::introspect::is_ours;
use super::printed;
use super::sql::{literal, quote};
use crate::blueprint::{Access, Blueprint, Object};
use crate::error::Error;
use lockstep_core::Engine;
use lockstep_sql::token::{Reader, tokens};
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Row};

/// Kinds of objects, with what lists their names and the tables to which they belong, and where `SHOW CREATE` says the mode in which its
/// text is read, and the text. References, functions and views may come before what they need: see [`crate::stage`].
const KINDS: [(&str, &str, Option<usize>, usize); 7] = [
    (
        "SEQUENCE",
        "TABLE_NAME, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE = 'SEQUENCE' AND TABLE_SCHEMA",
        None,
        1,
    ),
    (
        "TABLE",
        "TABLE_NAME, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') AND TABLE_SCHEMA",
        None,
        1,
    ),
    (
        "FUNCTION",
        "ROUTINE_NAME, '' FROM information_schema.ROUTINES WHERE ROUTINE_TYPE = 'FUNCTION' AND ROUTINE_SCHEMA",
        Some(1),
        2,
    ),
    (
        "PROCEDURE",
        "ROUTINE_NAME, '' FROM information_schema.ROUTINES WHERE ROUTINE_TYPE = 'PROCEDURE' AND ROUTINE_SCHEMA",
        Some(1),
        2,
    ),
    ("VIEW", "TABLE_NAME, '' FROM information_schema.VIEWS WHERE TABLE_SCHEMA", None, 1),
    (
        "TRIGGER",
        "TRIGGER_NAME, EVENT_OBJECT_TABLE FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA",
        Some(1),
        2,
    ),
    ("EVENT", "EVENT_NAME, '' FROM information_schema.EVENTS WHERE EVENT_SCHEMA", Some(1), 3),
];

/// What a copy has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// What any server can have.
    Portable,
    /// Also the ledger, definers and counters.
    Everything,
}

pub(super) async fn read(server: &Server, extent: Extent) -> Result<Blueprint, Error> {
    let (mut connection, release) = server.connect().await?;
    let mut objects = Vec::new();
    for (kind, list, mode, text) in KINDS {
        // Triggers fire in the order in which they are created.
        let order = if kind == "TRIGGER" { "ACTION_ORDER, 1" } else { "1" };
        let sql = format!("SELECT {list} = DATABASE() ORDER BY {order}");
        for row in rows(server, &mut connection, &sql).await? {
            let (name, table) = (text_of(&row, 0), text_of(&row, 1));
            if extent == Extent::Portable && is_ours(&table) {
                continue;
            }
            let sql = format!("SHOW CREATE {kind} {}", quote(&name));
            let row = match kind {
                "TABLE" => first_row_without_digest(&mut connection, &sql).await,
                _ => connection.query_first(&sql).await,
            };
            let Some(row) = row.map_err(|error| meaning(&server.place, &sql, &error))? else { continue };
            let mode = mode.map(|mode| format!("SET SESSION sql_mode = {}", literal(&text_of(&row, mode))));
            let printed = text_of(&row, text);
            let definition = match kind {
                "TRIGGER" => {
                    let portable = printed::create_trigger(server, &mut connection, &name).await?;
                    let portable = without_definer(portable.as_ref().unwrap_or(&printed));
                    let portable = with_plain_head(&portable, &name, &table).unwrap_or(portable);
                    match printed.split_once(" TRIGGER ").filter(|_| extent == Extent::Everything) {
                        Some((with_definer, _)) => portable.replacen("CREATE", with_definer, 1),
                        None => portable,
                    }
                }
                _ if extent == Extent::Everything => printed,
                "TABLE" => without_state(&printed),
                _ => without_definer(&printed),
            };
            let statements = mode.into_iter().chain([definition]).collect();
            objects.push(Object { kind: kind.to_owned(), name, statements });
        }
    }
    let sql = "SELECT DEFAULT_CHARACTER_SET_NAME, DEFAULT_COLLATION_NAME, @@global.sql_mode, @@global.time_zone
               FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = DATABASE()";
    let settings = rows(server, &mut connection, sql).await?;
    let setting = |column| settings.first().map(|row| text_of(row, column)).unwrap_or_default();
    let of_server = vec![
        format!("SET GLOBAL sql_mode = {}", literal(&setting(2))),
        format!("SET GLOBAL time_zone = {}", literal(&setting(3))),
    ];
    let of_database = vec![format!("ALTER DATABASE CHARACTER SET {} COLLATE {}", setting(0), setting(1))];
    Ok(Blueprint {
        populated_views: Vec::new(),
        database: server.database().to_owned(),
        release: release.version,
        user: server.user().to_owned(),
        frame: [of_server, of_database],
        objects,
        access: Access::default(),
    })
}

async fn rows(server: &Server, connection: &mut Conn, sql: &str) -> Result<Vec<Row>, Error> {
    connection.query(sql).await.map_err(|error| meaning(&server.place, sql, &error))
}

fn text_of(row: &Row, column: usize) -> String {
    row.get_opt::<String, _>(column).and_then(Result::ok).unwrap_or_default()
}

/// Whom an object belongs to is not known on another server.
fn without_definer(text: &str) -> String {
    let Some((before, after)) = text.split_once(" DEFINER=") else { return text.to_owned() };
    // The first word that is neither user nor host, both of which are quoted.
    let mut is_quoted = false;
    let end = after.find(|character: char| {
        is_quoted ^= character == '`';
        character == ' ' && !is_quoted
    });
    if before.contains(['(', '\'', '\n']) {
        text.to_owned()
    } else {
        format!("{before}{}", &after[end.unwrap_or(0)..])
    }
}

/// The next number of a table, the first of the options that may stand behind its engine, is no part of its definition.
fn without_state(table: &str) -> String {
    const NUMBER: &str = " AUTO_INCREMENT=";
    let options = table.rfind("\n) ENGINE=").unwrap_or(table.len());
    let engine = table[options..].find(NUMBER).filter(|length| !table[options..options + length].contains('\''));
    let Some(number) = engine.map(|length| options + length) else { return table.to_owned() };
    let after = table[number + NUMBER.len()..].trim_start_matches(|character: char| character.is_ascii_digit());
    format!("{}{after}", &table[..number])
}

/// Normalises the quotes and case before a trigger's body. MariaDB stores them as written, so a file and its step would differ.
fn with_plain_head(create: &str, name: &str, table: &str) -> Option<String> {
    let tokens = tokens(Engine::Mariadb, create);
    let head = Reader::new(&tokens).take_until(&["on"]).rest;
    let timing = head.iter().rposition(|token| token.is_word("before") || token.is_word("after"))?;
    let when = Vec::from_iter(head[timing..].iter().map(|token| token.text.to_ascii_uppercase())).join(" ");
    let pieces = lockstep_sql::pieces(Engine::Mariadb, create).map(|piece| piece.text);
    let rest = pieces
        .skip_while(|text| !text.eq_ignore_ascii_case("each"))
        .skip_while(|text| !text.eq_ignore_ascii_case("row"));
    let body = String::from_iter(rest.skip(1));
    Some(format!("CREATE TRIGGER {} {when} ON {} FOR EACH ROW {}", quote(name), quote(table), body.trim_start()))
}

#[cfg(test)]
mod tests {
    use super::{without_definer, without_state};

    #[test]
    fn definitions_are_told_without_whose_and_how_far_they_are() {
        for (text, wanted) in [
            ("CREATE DEFINER=`a b`@`%` TRIGGER t", "CREATE TRIGGER t"),
            (
                "CREATE ALGORITHM=MERGE DEFINER=`a`@`%` SQL SECURITY DEFINER VIEW v",
                "CREATE ALGORITHM=MERGE SQL SECURITY DEFINER VIEW v",
            ),
            ("CREATE TRIGGER t SET x = ' DEFINER=a b'", "CREATE TRIGGER t SET x = ' DEFINER=a b'"),
        ] {
            assert_eq!(without_definer(text), wanted);
        }
        for (text, wanted) in [
            (
                "(\n  `a` int\n) ENGINE=InnoDB AUTO_INCREMENT=42 COMMENT='a'",
                "(\n  `a` int\n) ENGINE=InnoDB COMMENT='a'",
            ),
            (
                "(\n  `a` int\n) ENGINE=InnoDB COMMENT=' AUTO_INCREMENT=5'",
                "(\n  `a` int\n) ENGINE=InnoDB COMMENT=' AUTO_INCREMENT=5'",
            ),
            (
                "(\n  `a` int COMMENT ' AUTO_INCREMENT=5'\n) ENGINE=Aria",
                "(\n  `a` int COMMENT ' AUTO_INCREMENT=5'\n) ENGINE=Aria",
            ),
        ] {
            assert_eq!(without_state(text), wanted);
        }
    }
}
