//! Django's content types and permissions. Their ids differ between databases, so files write them by their natural keys.

use crate::Error;
use crate::sandbox::Sandbox;
use lockstep_core::{Engine, Schema};
use lockstep_planner::bookkeeping::{PERMISSION_TABLES, REVERT_NOTHING};
use lockstep_planner::script::Text;
use lockstep_sql::{is_mysql, literal};
use std::collections::{BTreeMap, BTreeSet};

/// The rows of both tables, as the database has them.
pub(crate) struct Snapshot {
    /// Id, app and model.
    types: Vec<[String; 3]>,
    /// Id, id of the content type, code name and name.
    permissions: Vec<[String; 4]>,
}

impl Snapshot {
    /// Empty for another framework.
    pub(crate) async fn read(sandbox: &Sandbox, schema: &Schema) -> Result<Self, Error> {
        let [types, permissions] = PERMISSION_TABLES;
        let types = sandbox.rows(schema, types, &["id", "app_label", "model"]).await?;
        let permissions =
            sandbox.rows(schema, permissions, &["id", "content_type_id", "codename", "name"]).await?;
        Ok(Self {
            types: types.into_iter().flat_map(TryFrom::try_from).collect(),
            permissions: permissions.into_iter().flat_map(TryFrom::try_from).collect(),
        })
    }

    fn type_rows(&self, engine: Engine) -> BTreeMap<&str, Row> {
        let rows = self.types.iter().map(|[id, app, model]| {
            let columns = vec![("app_label", literal(engine, app)), ("model", literal(engine, model))];
            (id.as_str(), Row { columns, name: model.clone(), content_type: None })
        });
        rows.collect()
    }

    fn permission_rows(&self, engine: Engine, types: &BTreeMap<&str, Row>) -> BTreeMap<&str, Row> {
        let rows = self.permissions.iter().filter_map(|[id, type_id, codename, name]| {
            let content_type = types.get(type_id.as_str())?;
            let columns = vec![
                ("content_type_id", format!("(SELECT id FROM django_content_type WHERE {})", content_type.key())),
                ("codename", literal(engine, codename)),
                ("name", literal(engine, name)),
            ];
            let content_type = Some(Box::new(content_type.clone()));
            Some((id.as_str(), Row { columns, name: codename.clone(), content_type }))
        });
        rows.collect()
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    /// With their values as SQL. The first two are the natural key.
    columns: Vec<(&'static str, String)>,
    /// The model, or the code name.
    name: String,
    /// Of a permission.
    content_type: Option<Box<Row>>,
}

impl Row {
    fn key(&self) -> String {
        assignments(&self.columns[..2], " AND ")
    }

    fn values(&self) -> String {
        format!("({})", Vec::from_iter(self.columns.iter().map(|(_, value)| value.as_str())).join(", "))
    }
}

/// The rows that the command has added or changed, and that no file has yet.
pub(crate) struct Changes {
    engine: Engine,
    /// For each of the [`PERMISSION_TABLES`]: the new row, and the old one if there is one.
    tables: [BTreeSet<(Row, Option<Row>)>; 2],
}

impl Changes {
    pub(crate) fn between(engine: Engine, before: &Snapshot, after: &Snapshot) -> Self {
        let changed = |before: BTreeMap<&str, Row>, after: BTreeMap<&str, Row>| {
            let pairs = after.into_iter().map(|(id, row)| (row, before.get(id).cloned()));
            pairs.filter(|(new, old)| old.as_ref() != Some(new)).collect()
        };
        // The content types have their new names by the time that the permissions are written.
        let types = after.type_rows(engine);
        let permissions = changed(before.permission_rows(engine, &types), after.permission_rows(engine, &types));
        Self { engine, tables: [changed(before.type_rows(engine), types), permissions] }
    }

    /// Takes the statements for the rows whose model or code name is among these words.
    pub(crate) fn take_named(&mut self, words: &BTreeSet<String>) -> Vec<Text> {
        let is_named = |(row, _): &(Row, Option<Row>)| words.contains(&row.name);
        let tables = self.tables.each_mut().map(|rows| rows.extract_if(.., is_named).collect());
        Self { engine: self.engine, tables }.statements("")
    }

    /// The statements for the other rows, except those that the SQL `captured` has.
    pub(crate) fn statements(&self, captured: &str) -> Vec<Text> {
        let captured = captured.replace("\r\n", "\n");
        let [mut new_types, new_permissions] = self.tables.each_ref().map(|rows| {
            let new = rows.iter().filter(|(row, old)| old.is_none() && !captured.contains(&row.values()));
            BTreeSet::from_iter(new.map(|(row, _)| row))
        });
        // The empty copy of a rehearsal lacks the existing content types, so each one that a new permission needs is inserted too.
        new_types.extend(new_permissions.iter().filter_map(|row| row.content_type.as_deref()));

        let mut statements = Vec::new();
        for ((table, rows), new) in PERMISSION_TABLES.iter().zip(&self.tables).zip([new_types, new_permissions]) {
            // A new row may take the old name of another.
            let updates = rows.iter().filter_map(|(row, old)| Some(update(table, old.as_ref()?, row)));
            statements.extend(updates.filter(|update| !captured.contains(&format!("{};", update.sql))));
            statements.extend(insertion(self.engine, table, &new));
        }
        statements
    }
}

fn update(table: &str, old: &Row, new: &Row) -> Text {
    let sql = |from: &Row, to: &Row| {
        format!("UPDATE {table} SET {} WHERE {}", assignments(&to.columns, ", "), from.key())
    };
    with_revert(sql(old, new), &sql(new, old))
}

/// Inserts these rows, unless they exist.
fn insertion(engine: Engine, table: &str, rows: &BTreeSet<&Row>) -> Option<Text> {
    let columns = Vec::from_iter(rows.first()?.columns.iter().map(|(column, _)| *column)).join(", ");
    let rows = Vec::from_iter(rows.iter().map(|row| row.values())).join(",\n    ");
    let unless_present =
        if is_mysql(engine) { "ON DUPLICATE KEY UPDATE id = id" } else { "ON CONFLICT DO NOTHING" };
    Some(with_revert(
        format!("INSERT INTO {table} ({columns}) VALUES\n    {rows}\n{unless_present}"),
        REVERT_NOTHING,
    ))
}

fn with_revert(sql: String, revert: &str) -> Text {
    Text { directives: vec![format!("lockstep: revert {revert}")], sql }
}

fn assignments(columns: &[(&str, String)], separator: &str) -> String {
    Vec::from_iter(columns.iter().map(|(column, value)| format!("{column} = {value}"))).join(separator)
}
