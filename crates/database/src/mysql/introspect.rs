//! The schema of a database, as the server itself prints it.
//!
//! Tables are keyed by their bare names. A unique key is an index here, so it stands among the indexes (its name may be that of a
//! foreign key or a check, too); constraints are the primary key (`PRIMARY`), foreign keys and checks of tables; what the server
//! keeps as the check of a column is an option of the column. Definitions of constraints and indexes are what follows `ADD` in
//! an `ALTER TABLE`. Rules that are the default (`RESTRICT`, `NO ACTION`, `DEFAULT NULL`, `SQL SECURITY DEFINER`) are left out, and so
//! are comments and definers.
//!
//! The server has no snapshot of its catalogue: a schema that somebody changes while it is read may come out as neither the one
//! before nor the one after.

use super::connect::{Release, Server, default_sql_mode, meaning};
use super::ledger::OBJECTS;
use super::portable;
use super::printed::{self, Place};
use super::sql::{canonical, literal, quote, tokens, without_database};
use crate::error::Error;
use lockstep_core::facts::{ColumnComment, Facts};
use lockstep_core::footprint::Scope;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Schema, Table};
use lockstep_core::{Engine, text};
use lockstep_sql::kept;
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Row};
use std::collections::BTreeMap;

/// An open look at an agent's own server waits this long for DDL that is just being finished.
const SETTINGS: &str = "SET SESSION lock_wait_timeout = 5";

/// Reading one table by its name costs about as much as reading so many of a whole schema.
const TABLES_PER_LOOKUP: usize = 20;

pub(super) async fn schema(server: &Server) -> Result<Schema, Error> {
    schema_within(server, &Scope::default()).await
}

/// With the comments of columns.
pub(super) async fn schema_with_facts(server: &Server) -> Result<(Schema, Facts), Error> {
    const COMMENTS: &str = "SELECT TABLE_NAME, COLUMN_NAME, COLUMN_COMMENT FROM information_schema.COLUMNS
        WHERE TABLE_SCHEMA = DATABASE() AND COLUMN_COMMENT <> '' ORDER BY TABLE_NAME, ORDINAL_POSITION";
    let schema = schema(server).await?;
    let (mut connection, _) = server.connect().await?;
    let comments = connection.query_map(COMMENTS, |(table, column, text)| ColumnComment { table, column, text });
    let mut column_comments = comments.await.map_err(|error| meaning(&server.place, COMMENTS, &error))?;
    column_comments.retain(|comment| schema.tables.contains_key(&comment.table));
    Ok((schema, Facts { column_comments, ..Facts::default() }))
}

/// At least the objects of a scope.
pub(super) async fn schema_within(server: &Server, scope: &Scope) -> Result<Schema, Error> {
    crate::retry::introspection(|| read(server, scope)).await
}

async fn read(server: &Server, scope: &Scope) -> Result<Schema, Error> {
    let (connection, release) = server.connect().await?;
    let mut catalogue = Catalogue { server, connection, release, table: None, definitions: BTreeMap::new() };
    catalogue.run(SETTINGS).await?;
    catalogue.read(scope).await
}

struct Catalogue<'a> {
    server: &'a Server,
    connection: Conn,
    release: Release,
    /// The table, view or sequence that is being read. `None`: all.
    table: Option<String>,
    /// What `SHOW CREATE TABLE` told, by table.
    definitions: BTreeMap<String, String>,
}

/// A row's texts by the names of its columns, which the server may write in capitals or not.
struct Texts(BTreeMap<String, Option<String>>);

impl Texts {
    fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.as_deref()
    }

    fn text(&self, name: &str) -> String {
        self.get(name).unwrap_or_default().to_owned()
    }
}

impl From<Row> for Texts {
    fn from(row: Row) -> Self {
        let names: Vec<String> = row.columns_ref().iter().map(|column| column.name_str().to_lowercase()).collect();
        let text = |value: mysql_async::Value| match value {
            mysql_async::Value::NULL => None,
            mysql_async::Value::Bytes(bytes) => Some(String::from_utf8_lossy(&bytes).into_owned()),
            other => Some(other.as_sql(true)),
        };
        Self(names.into_iter().zip(row.unwrap().into_iter().map(text)).collect())
    }
}

impl Catalogue<'_> {
    async fn run(&mut self, sql: &str) -> Result<(), Error> {
        self.connection.query_drop(sql).await.map_err(|error| meaning(&self.server.place, sql, &error))
    }

    async fn rows(&mut self, sql: &str) -> Result<Vec<Texts>, Error> {
        let rows: Vec<Row> =
            self.connection.query(sql).await.map_err(|error| meaning(&self.server.place, sql, &error))?;
        Ok(rows.into_iter().map(Texts::from).collect())
    }

    async fn read(&mut self, scope: &Scope) -> Result<Schema, Error> {
        let mut schema = Schema::default();
        for table in self.lookups(scope).await? {
            self.table = table;
            // A lookup may also match a name in another case, whose columns must not be added twice.
            let mut earlier = std::mem::take(&mut schema.tables);
            self.tables(&mut schema).await?;
            self.partitions(&mut schema).await?;
            self.columns(&mut schema).await?;
            self.indexes(&mut schema).await?;
            self.foreign_keys(&mut schema).await?;
            self.checks(&mut schema).await?;
            self.triggers(&mut schema).await?;
            self.views(&mut schema).await?;
            schema.tables.append(&mut earlier);
        }
        self.routines(&mut schema).await?;
        self.events(&mut schema).await?;
        forget_database(&mut schema, self.server.database());
        Ok(schema)
    }

    /// The values of [`Self::table`] that cover a scope.
    async fn lookups(&mut self, scope: &Scope) -> Result<Vec<Option<String>>, Error> {
        let Some(names) = scope.names() else { return Ok(vec![None]) };
        let is_used = |name: &&String| scope.uses(text::escape(name, false).as_ref().unwrap_or(name));
        let used = |tables: &[String]| Vec::from_iter(tables.iter().filter(is_used).cloned().map(Some));

        let many = (names.len() + 1) * TABLES_PER_LOOKUP;
        let first = self.table_names(&format!("LIMIT {many}")).await?;
        if first.len() < many {
            let used = used(&first);
            return Ok(if used.len() * TABLES_PER_LOOKUP < first.len() { used } else { vec![None] });
        }
        // The server checks the rights on each table that it lists. It folds only plain names as a scope does.
        let plain = Vec::from_iter(names.into_iter().filter(|name| name.is_ascii()).chain([""]).map(literal));
        let candidates =
            format!("AND (LOWER(TABLE_NAME) IN ({}) OR TABLE_NAME REGEXP '[^0-9A-Za-z_]')", plain.join(", "));
        Ok(used(&self.table_names(&candidates).await?))
    }

    async fn table_names(&mut self, clause: &str) -> Result<Vec<String>, Error> {
        let sql =
            format!("SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE() {clause}");
        self.connection.query(&sql).await.map_err(|error| meaning(&self.server.place, &sql, &error))
    }

    /// More of a condition, which limits a query to [`Self::table`]. MariaDB opens every table unless it is an equality.
    fn only(&self, column: &str) -> String {
        self.table.as_ref().map(|table| format!(" AND {column} = {}", literal(table))).unwrap_or_default()
    }

    /// Tables with their options, and sequences, which are tables to the server.
    async fn tables(&mut self, schema: &mut Schema) -> Result<(), Error> {
        let sql = format!(
            "SELECT TABLE_NAME, TABLE_TYPE, ENGINE, TABLE_COLLATION, CREATE_OPTIONS FROM information_schema.TABLES
             WHERE TABLE_SCHEMA = DATABASE() AND TABLE_TYPE <> 'VIEW' AND {}{}",
            not_ours("TABLE_NAME"),
            self.only("TABLE_NAME")
        );
        for row in self.rows(&sql).await? {
            let name = row.text("table_name");
            if row.get("table_type") == Some("SEQUENCE") {
                let definition =
                    self.definition(&format!("SHOW CREATE SEQUENCE {}", quote(&name)), "create table").await?;
                schema.objects.entry("sequence".to_owned()).or_default().insert(name, definition);
                continue;
            }
            let mut table = Table::default();
            let mut put = |name: &str, value: &str| {
                if !value.is_empty() {
                    table.options.insert(name.to_owned(), value.to_owned());
                }
            };
            put("engine", row.get("engine").unwrap_or_default());
            put("collation", &full_name(row.get("table_collation").unwrap_or_default()));
            let options = row.text("create_options");
            let options: Vec<&str> =
                options.split_whitespace().filter(|option| *option != "partitioned").collect();
            put("options", &options.join(" "));
            if row.get("table_type") == Some("SYSTEM VERSIONED") {
                put("versioning", "system");
            }
            if row.text("create_options").contains("partitioned") {
                put("partition by", "?");
            }
            schema.tables.insert(name, table);
        }
        Ok(())
    }

    async fn partitions(&mut self, schema: &mut Schema) -> Result<(), Error> {
        for (name, table) in &mut schema.tables {
            if let Some(definition) = table.options.get_mut("partition by") {
                let text = self.definition(&format!("SHOW CREATE TABLE {}", quote(name)), "create table").await?;
                *definition = text.split_once(" PARTITION BY ").map_or(text.as_str(), |(_, by)| by).to_owned();
            }
        }
        Ok(())
    }

    async fn columns(&mut self, schema: &mut Schema) -> Result<(), Error> {
        let checks = self.column_checks().await?;
        let srid = if self.release.engine == Engine::Mysql { ", SRS_ID" } else { "" };
        let sql = format!(
            "SELECT TABLE_NAME, COLUMN_NAME, COLUMN_TYPE, IS_NULLABLE, COLUMN_DEFAULT, EXTRA, GENERATION_EXPRESSION,
                COLLATION_NAME{srid} FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE(){}
             ORDER BY TABLE_NAME, ORDINAL_POSITION", self.only("TABLE_NAME")
        );
        for mut row in self.rows(&sql).await? {
            let Some(table) = schema.tables.get_mut(row.get("table_name").unwrap_or_default()) else { continue };
            let name = row.text("column_name");
            self.fix(&mut row, "generation_expression", Place::Generated(&name)).await?;
            if row.text("extra").contains(EXPRESSION) {
                self.fix(&mut row, "column_default", Place::Default(&name)).await?;
            }
            let collation = table.options.get("collation").map(String::as_str);
            let mut column = column(self.release.engine, &row, collation);
            if let Some(exact) = self.exact_default(&row.text("table_name"), &column).await? {
                column.default = Some(exact);
            }
            if let Some(check) = checks.get(&(row.text("table_name"), column.name.clone())) {
                column.options.push(format!("check ({check})"));
            }
            table.columns.push(column);
        }
        Ok(())
    }

    /// The catalogue prints `?` for some characters and bytes, and MySQL's cuts bytes off at a zero. `None` where it has printed the
    /// default as it is.
    async fn exact_default(&mut self, table: &str, column: &Column) -> Result<Option<String>, Error> {
        let (name, printed) = (quote(&column.name), column.default.as_deref().unwrap_or_default());
        let may_be_cut = self.release.engine == Engine::Mysql && printed.starts_with("0x");
        if !(may_be_cut || printed.starts_with('\'') && printed.contains('?')) {
            return Ok(None);
        }
        let is_bytes = is_bytes(&column.data_type);
        let value = if is_bytes { format!("HEX(DEFAULT(one.{name}))") } else { format!("DEFAULT(one.{name})") };
        // One row, also of an empty table.
        let row = format!(
            "SELECT known.{name} FROM (SELECT 1) AS one LEFT JOIN {} AS known ON FALSE LIMIT 1",
            quote(table)
        );
        let rows = self.rows(&format!("SELECT {value} AS exact FROM ({row}) AS one")).await?;
        Ok(rows.first().and_then(|row| row.get("exact")).and_then(|exact| match is_bytes {
            true => Some(format!("0x{exact}")),
            false => (!exact.is_ascii()).then(|| literal(exact)),
        }))
    }

    /// MariaDB keeps a check that stands in a column's definition with the column.
    async fn column_checks(&mut self) -> Result<BTreeMap<(String, String), String>, Error> {
        if self.release.engine != Engine::Mariadb {
            return Ok(BTreeMap::new());
        }
        let sql = "SELECT TABLE_NAME, CONSTRAINT_NAME, CHECK_CLAUSE FROM information_schema.CHECK_CONSTRAINTS
             WHERE CONSTRAINT_SCHEMA = DATABASE() AND LEVEL = 'Column'";
        let mut checks = BTreeMap::new();
        for mut row in self.rows(&(sql.to_owned() + &self.only("TABLE_NAME"))).await? {
            let column = row.text("constraint_name");
            self.fix(&mut row, "check_clause", Place::ColumnCheck(&column)).await?;
            checks.insert((row.text("table_name"), column), row.text("check_clause"));
        }
        Ok(checks)
    }

    async fn indexes(&mut self, schema: &mut Schema) -> Result<(), Error> {
        let more = match self.release.engine {
            Engine::Mariadb => "IGNORED AS HIDDEN, NULL AS EXPRESSION",
            _ => "IF(IS_VISIBLE = 'NO', 'YES', 'NO') AS HIDDEN, EXPRESSION",
        };
        let sql = format!(
            "SELECT TABLE_NAME, INDEX_NAME, SEQ_IN_INDEX, NON_UNIQUE, COLUMN_NAME, COLLATION, SUB_PART, INDEX_TYPE, {more}
             FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = DATABASE(){}
             ORDER BY TABLE_NAME, INDEX_NAME, SEQ_IN_INDEX", self.only("TABLE_NAME")
        );
        let mut rows = self.rows(&sql).await?;
        for row in &mut rows {
            let (name, position) =
                (row.text("index_name"), row.text("seq_in_index").parse().unwrap_or(1_usize) - 1);
            self.fix(row, "expression", Place::IndexPart(&name, position)).await?;
            if row.get("index_type") == Some("FULLTEXT") {
                let parser = printed::parser(self.create_table(row.text("table_name")).await?, &name);
                row.0.insert("parser".to_owned(), parser.map(str::to_owned));
            }
        }
        for parts in rows.chunk_by(|one, other| {
            one.get("table_name") == other.get("table_name") && one.get("index_name") == other.get("index_name")
        }) {
            let first = &parts[0];
            let Some(table) = schema.tables.get_mut(first.get("table_name").unwrap_or_default()) else { continue };
            add_index(table, self.release.engine, first.text("index_name"), parts);
        }
        Ok(())
    }

    async fn foreign_keys(&mut self, schema: &mut Schema) -> Result<(), Error> {
        // With the two schemas compared in the join, MariaDB would open the tables of all databases.
        let sql = format!(
            "SELECT k.TABLE_NAME, k.CONSTRAINT_NAME, k.COLUMN_NAME, k.REFERENCED_TABLE_NAME, k.REFERENCED_COLUMN_NAME,
                IF(k.REFERENCED_TABLE_SCHEMA = DATABASE(), NULL, k.REFERENCED_TABLE_SCHEMA) AS ELSEWHERE,
                r.UPDATE_RULE, r.DELETE_RULE
             FROM information_schema.KEY_COLUMN_USAGE k JOIN information_schema.REFERENTIAL_CONSTRAINTS r
                ON r.TABLE_NAME = k.TABLE_NAME AND r.CONSTRAINT_NAME = k.CONSTRAINT_NAME
             WHERE k.TABLE_SCHEMA = DATABASE() AND r.CONSTRAINT_SCHEMA = DATABASE() AND k.REFERENCED_TABLE_NAME IS NOT NULL{}{}
             ORDER BY k.TABLE_NAME, k.CONSTRAINT_NAME, k.ORDINAL_POSITION",
            self.only("k.TABLE_NAME"),
            self.only("r.TABLE_NAME")
        );
        let rows = self.rows(&sql).await?;
        for parts in rows.chunk_by(|one, other| {
            one.get("table_name") == other.get("table_name")
                && one.get("constraint_name") == other.get("constraint_name")
        }) {
            if let Some(table) = schema.tables.get_mut(parts[0].get("table_name").unwrap_or_default()) {
                table.constraints.insert(parts[0].text("constraint_name"), foreign_key(parts));
            }
        }
        Ok(())
    }

    async fn check_rows(&mut self) -> Result<Vec<Texts>, Error> {
        let (checks, only) = ("information_schema.CHECK_CONSTRAINTS", self.only("TABLE_NAME"));
        let sql = match self.release.engine {
            Engine::Mariadb => format!(
                "SELECT TABLE_NAME, CONSTRAINT_NAME, CHECK_CLAUSE, 'YES' AS ENFORCED FROM {checks}
                 WHERE CONSTRAINT_SCHEMA = DATABASE() AND LEVEL = 'Table'{only}"
            ),
            // The limit keeps the server from merging the views, which it would join row by row: checks times constraints.
            _ => format!(
                "SELECT TABLE_NAME, CONSTRAINT_NAME, CHECK_CLAUSE, ENFORCED FROM {checks} JOIN (
                    SELECT TABLE_NAME, CONSTRAINT_NAME, ENFORCED FROM information_schema.TABLE_CONSTRAINTS
                    WHERE CONSTRAINT_SCHEMA = DATABASE() AND CONSTRAINT_TYPE = 'CHECK'{only} LIMIT {}
                 ) AS own USING (CONSTRAINT_NAME) WHERE CONSTRAINT_SCHEMA = DATABASE()",
                u32::MAX
            ),
        };
        self.rows(&sql).await
    }

    async fn checks(&mut self, schema: &mut Schema) -> Result<(), Error> {
        for mut row in self.check_rows().await? {
            let Some(table) = schema.tables.get_mut(row.get("table_name").unwrap_or_default()) else { continue };
            let name = row.text("constraint_name");
            self.fix(&mut row, "check_clause", Place::Check(&name)).await?;
            let clause = row.text("check_clause");
            // MySQL prints its parentheses, MariaDB does not.
            let clause = clause.strip_prefix('(').and_then(|inner| inner.strip_suffix(')')).unwrap_or(&clause);
            let enforced = if row.get("enforced") == Some("NO") { " NOT ENFORCED" } else { "" };
            let definition = format!("CHECK ({clause}){enforced}");
            let constraint = Constraint { kind: ConstraintKind::Check, columns: Vec::new(), definition };
            table.constraints.insert(name, constraint);
        }
        Ok(())
    }

    /// Puts an expression in the place of what the information schema makes of it. See [`printed`].
    async fn fix(&mut self, row: &mut Texts, column: &str, place: Place<'_>) -> Result<(), Error> {
        let is_mysql = self.release.engine == Engine::Mysql;
        let listed = row.text(column);
        let may_be_garbled =
            if is_mysql { listed.contains('\\') || !listed.is_ascii() } else { listed.contains('?') };
        if may_be_garbled
            && let Some(exact) = printed::expression(self.create_table(row.text("table_name")).await?, place)
        {
            let restored = printed::with_four_byte_characters(exact, &listed).filter(|_| is_mysql);
            row.0.insert(column.to_owned(), restored.or_else(|| Some(exact.to_owned())));
        }
        Ok(())
    }

    async fn create_table(&mut self, table: String) -> Result<&str, Error> {
        if !self.definitions.contains_key(&table) {
            let sql = format!("SHOW CREATE TABLE {}", quote(&table));
            let definition = self.rows(&sql).await?.first().map(|row| row.text("create table"));
            self.definitions.insert(table.clone(), definition.unwrap_or_default());
        }
        Ok(&self.definitions[&table])
    }

    async fn triggers(&mut self, schema: &mut Schema) -> Result<(), Error> {
        // Those of a step come and go beside the application's, whose order counts: they have none.
        let sql = "SELECT TRIGGER_NAME, EVENT_OBJECT_TABLE, ACTION_TIMING, EVENT_MANIPULATION, ACTION_STATEMENT, SQL_MODE,
                IF(TRIGGER_NAME LIKE 'lockstep\\_%', 1, ROW_NUMBER() OVER (PARTITION BY EVENT_OBJECT_TABLE, ACTION_TIMING,
                    EVENT_MANIPULATION, TRIGGER_NAME LIKE 'lockstep\\_%' ORDER BY ACTION_ORDER)) AS PLACE
                FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = DATABASE()";
        for row in self.rows(&(sql.to_owned() + &self.only("EVENT_OBJECT_TABLE"))).await? {
            let Some(table) = schema.tables.get_mut(row.get("event_object_table").unwrap_or_default()) else {
                continue;
            };
            let (name, listed) = (row.text("trigger_name"), row.text("action_statement"));
            let body = printed::trigger(self.server, &mut self.connection, &name, listed).await?;
            let order = row.get("place").filter(|order| *order != "1");
            let definition = format!(
                "{} {} FOR EACH ROW{} {}{}",
                row.text("action_timing"),
                row.text("event_manipulation"),
                order.map(|order| format!(" (number {order})")).unwrap_or_default(),
                canonical(&body),
                self.mode(row.get("sql_mode"))
            );
            table.triggers.insert(name, definition);
        }
        Ok(())
    }

    async fn views(&mut self, schema: &mut Schema) -> Result<(), Error> {
        let sql = "SELECT TABLE_NAME FROM information_schema.VIEWS WHERE TABLE_SCHEMA = DATABASE()";
        for row in self.rows(&(sql.to_owned() + &self.only("TABLE_NAME"))).await? {
            let name = row.text("table_name");
            // The server leaves out the database's own name here, and nowhere else.
            let text = self.definition(&format!("SHOW CREATE VIEW {}", quote(&name)), "create view").await?;
            let text = text.replace("ALGORITHM = UNDEFINED ", "").replace("SQL SECURITY DEFINER ", "");
            schema.objects.entry("view".to_owned()).or_default().insert(name, text);
        }
        Ok(())
    }

    async fn routines(&mut self, schema: &mut Schema) -> Result<(), Error> {
        let sql =
            "SELECT ROUTINE_NAME, ROUTINE_TYPE FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()";
        for row in self.rows(sql).await? {
            let (name, kind) = (row.text("routine_name"), row.text("routine_type"));
            let column = format!("create {}", kind.to_lowercase());
            let text = self.definition(&format!("SHOW CREATE {kind} {}", quote(&name)), &column).await?;
            schema.objects.entry(kind.to_lowercase()).or_default().insert(name, text);
        }
        Ok(())
    }

    async fn events(&mut self, schema: &mut Schema) -> Result<(), Error> {
        // An event that was made without a beginning begins when it was made, which differs from node to node.
        let sql = "SELECT EVENT_NAME, COALESCE(CONVERT_TZ(STARTS, TIME_ZONE, '+00:00') IN (CREATED, LAST_ALTERED), 0) AS AT_ONCE
             FROM information_schema.EVENTS WHERE EVENT_SCHEMA = DATABASE()";
        for row in self.rows(sql).await? {
            let name = row.text("event_name");
            let text = self.definition(&format!("SHOW CREATE EVENT {}", quote(&name)), "create event").await?;
            let text = as_on_the_primary(&text, row.get("at_once") == Some("1"));
            schema.objects.entry("event".to_owned()).or_default().insert(name, text);
        }
        Ok(())
    }

    /// What a `SHOW CREATE` tells in a column, without the definer, with the mode where it is not the engine's default.
    async fn definition(&mut self, sql: &str, column: &str) -> Result<String, Error> {
        let rows = self.rows(sql).await?;
        let row = rows.first();
        let text = row.and_then(|row| row.get(column)).ok_or_else(|| Error::NoPermission {
            database: self.server.place.clone(),
            reason: format!("`{sql}` tells nothing"),
            remedy: format!(
                "GRANT SHOW VIEW ON {}.* and, for routines of others, {} TO the agent's user {}",
                quote(self.server.database()),
                if self.release.engine == Engine::Mariadb {
                    "SELECT ON mysql.proc"
                } else {
                    "SHOW_ROUTINE ON *.*"
                },
                self.server.user(),
            ),
        })?;
        let mode = row.and_then(|row| row.get("sql_mode"));
        let text = portable::quotes(text, mode.unwrap_or_default());
        let text = tokens(&text).into_iter().map(|token| full_name(token.text));
        let text = text.collect::<Vec<_>>().join(" ");
        Ok(format!("{}{}", without_definer(&text), self.mode(mode)))
    }

    fn mode(&self, mode: Option<&str>) -> String {
        match mode {
            Some(mode) if mode != default_sql_mode(self.release.engine) => format!(" (sql_mode {mode})"),
            _ => String::new(),
        }
    }
}

/// Nodes may call their databases differently, and the server, or whoever wrote a definition, names them in it.
fn forget_database(schema: &mut Schema, database: &str) {
    let of_table = |table: &mut Table| {
        let columns = table.columns.iter_mut();
        let columns = columns
            .flat_map(|column| column.default.iter_mut().chain(&mut column.generated).chain(&mut column.options));
        let checks = table.constraints.values_mut().map(|constraint| &mut constraint.definition);
        let all = columns.chain(checks).chain(table.triggers.values_mut());
        all.for_each(|text| *text = without_database(text, database));
    };
    schema.tables.values_mut().for_each(of_table);
    let objects = schema.objects.values_mut().flat_map(|objects| objects.values_mut());
    objects.for_each(|text| *text = without_database(text, database));
}

/// An event's definition without what a server writes into it by itself. A replica turns off all events that it receives, so that
/// whether they run is no part of a schema.
fn as_on_the_primary(event: &str, begins_at_once: bool) -> String {
    let preserve = " PRESERVE ";
    let event = match event.split_once(preserve) {
        Some((before, state)) => {
            let states = ["ENABLE ", "DISABLE ON SLAVE ", "DISABLE ON REPLICA ", "DISABLE "];
            let rest = states.iter().find_map(|word| state.strip_prefix(word)).unwrap_or(state);
            format!("{before}{preserve}{rest}")
        }
        None => event.to_owned(),
    };
    match event.split_once(" STARTS '").filter(|_| begins_at_once) {
        Some((before, after)) => {
            format!("{before}{}", after.split_once('\'').map_or("", |(_, after)| after))
        }
        None => event,
    }
}

/// Newer releases call the character set `utf8` by its full name, and so do its collations.
fn full_name(charset: &str) -> String {
    if charset == "utf8" || charset.starts_with("utf8_") {
        return charset.replacen("utf8", "utf8mb3", 1);
    }
    charset.to_owned()
}

/// True for tables that are nobody's but Lockstep's or the server's, as in [`not_ours`].
pub(super) fn is_ours(table: &str) -> bool {
    OBJECTS.contains(&table) || table.starts_with(kept::PREFIX) || table.starts_with("#sql")
}

fn not_ours(column: &str) -> String {
    let names = OBJECTS.map(|name| format!("'{name}'")).join(", ");
    // What a crash in the middle of an ALTER leaves behind is nobody's table.
    format!("{column} NOT IN ({names}) AND {column} NOT LIKE '#sql%' AND INSTR({column}, '{}') <> 1", kept::PREFIX)
}

/// `DEFINER = user @ host`, as [`canonical`] spells it: whom an object belongs to is no part of a schema.
fn without_definer(text: &str) -> String {
    let Some((before, after)) = text.split_once("DEFINER = ") else { return text.to_owned() };
    let tokens = tokens(after);
    // A user, perhaps `@` and a host: three tokens; a role or CURRENT_USER: one.
    let taken = if tokens.get(1).is_some_and(|token| token.text == "@") { 3 } else { 1 };
    let rest = tokens.iter().skip(taken).map(|token| token.text).collect::<Vec<_>>().join(" ");
    format!("{before}{rest}")
}

fn column(engine: Engine, row: &Texts, table_collation: Option<&str>) -> Column {
    let extra = row.text("extra");
    let has = |word: &str| extra.to_uppercase().contains(word);
    let generated = row.get("generation_expression").filter(|expression| !expression.is_empty());
    let kept = if has("STORED") || has("PERSISTENT") { "stored" } else { "virtual" };
    let mut options = Vec::new();
    if has("AUTO_INCREMENT") {
        options.push("auto_increment".to_owned());
    }
    if let Some(start) = extra.to_lowercase().find("on update ") {
        let end = extra[start..].find(',').map_or(extra.len(), |end| start + end);
        options.push(extra[start..end].trim().to_lowercase());
    }
    let collation = row.get("collation_name").map(full_name);
    if let Some(collation) = collation.filter(|name| Some(name.as_str()) != table_collation) {
        options.push(format!("collate {collation}"));
    }
    for word in ["INVISIBLE", "WITHOUT SYSTEM VERSIONING"] {
        if has(word) {
            options.push(word.to_lowercase());
        }
    }
    options.extend(row.get("srs_id").map(|srid| format!("srid {srid}")));
    Column {
        name: row.text("column_name"),
        data_type: row.text("column_type"),
        nullable: row.get("is_nullable") == Some("YES"),
        default: if generated.is_some() {
            None
        } else {
            default(engine, &row.text("column_type"), row.get("column_default"), &extra)
        },
        generated: generated.map(|expression| format!("{expression} {kept}")),
        options,
    }
}

/// What MySQL says of a column whose default is an expression.
const EXPRESSION: &str = "DEFAULT_GENERATED";

/// MariaDB tells an expression; MySQL tells an expression without its parentheses, or the bare content of a literal.
fn default(engine: Engine, data_type: &str, text: Option<&str>, extra: &str) -> Option<String> {
    let text = text?;
    if engine == Engine::Mariadb {
        return (text != "NULL").then(|| text.to_owned());
    }
    let is_unquoted = data_type.starts_with("bit") || is_bytes(data_type) && !text.is_empty();
    Some(match extra.contains(EXPRESSION) {
        // The only one that stands without parentheses, and then means the type's own precision.
        true if text.starts_with("CURRENT_TIMESTAMP") => text.to_owned(),
        true => format!("({text})"),
        false if is_unquoted => text.to_owned(),
        false => literal(text),
    })
}

fn is_bytes(data_type: &str) -> bool {
    let kind = data_type.split('(').next().unwrap_or_default();
    kind.ends_with("binary") || kind.ends_with("blob")
}

fn add_index(table: &mut Table, engine: Engine, name: String, parts: &[Texts]) {
    let keys = parts.iter().map(index_part).collect::<Vec<_>>().join(", ");
    let unique = parts[0].get("non_unique") == Some("0");
    if name == "PRIMARY" {
        let columns = parts.iter().map(|part| part.text("column_name")).collect();
        let definition = format!("PRIMARY KEY ({keys})");
        table.constraints.insert(name, Constraint { kind: ConstraintKind::PrimaryKey, columns, definition });
        return;
    }
    let kind = match (parts[0].get("index_type"), unique) {
        (Some("FULLTEXT"), _) => "FULLTEXT KEY",
        (Some("SPATIAL" | "RTREE"), _) => "SPATIAL KEY",
        (_, true) => "UNIQUE KEY",
        _ => "KEY",
    };
    let using = if parts[0].get("index_type") == Some("HASH") { " USING HASH" } else { "" };
    let hidden = match (parts[0].get("hidden"), engine) {
        (Some("YES"), Engine::Mariadb) => " IGNORED",
        (Some("YES"), _) => " INVISIBLE",
        _ => "",
    };
    let parser = parts[0].get("parser").map(|parser| format!(" WITH PARSER {parser}")).unwrap_or_default();
    let definition = format!("{kind} {} ({keys}){using}{parser}{hidden}", quote(&name));
    table.indexes.insert(name, Index { unique, valid: true, definition });
}

fn index_part(part: &Texts) -> String {
    let what = match (part.get("column_name"), part.get("expression")) {
        (Some(column), _) => quote(column),
        (None, expression) => format!("({})", expression.unwrap_or_default()),
    };
    let is_whole = matches!(part.get("index_type"), Some("FULLTEXT" | "SPATIAL" | "RTREE"));
    let prefix =
        part.get("sub_part").filter(|_| !is_whole).map(|length| format!("({length})")).unwrap_or_default();
    let order = if part.get("collation") == Some("D") { " DESC" } else { "" };
    format!("{what}{prefix}{order}")
}

fn foreign_key(parts: &[Texts]) -> Constraint {
    let list = |name: &str| parts.iter().map(|part| quote(&part.text(name))).collect::<Vec<_>>().join(", ");
    let first = &parts[0];
    let elsewhere = first.get("elsewhere").map(|database| format!("{}.", quote(database))).unwrap_or_default();
    let mut definition = format!(
        "FOREIGN KEY ({}) REFERENCES {elsewhere}{} ({})",
        list("column_name"),
        quote(&first.text("referenced_table_name")),
        list("referenced_column_name")
    );
    for (rule, event) in [("delete_rule", "ON DELETE"), ("update_rule", "ON UPDATE")] {
        let rule = first.text(rule);
        if !matches!(rule.as_str(), "RESTRICT" | "NO ACTION") {
            definition.push_str(&format!(" {event} {rule}"));
        }
    }
    let columns = parts.iter().map(|part| part.text("column_name")).collect();
    Constraint { kind: ConstraintKind::ForeignKey, columns, definition }
}
