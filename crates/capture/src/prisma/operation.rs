//! One operation of `ops.json`: statements, between checks that decide whether they run.

use super::literal;
use crate::Error;
use crate::effect::{Effect, Names};
use crate::syntax::{Tokens, with_parameters};
use lockstep_core::Engine::Postgres;
use lockstep_planner::script::{self, Text};
use lockstep_sql::token::{Reader, tokens};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
pub(super) struct Operation {
    id: String,
    label: String,
    #[serde(rename = "operationClass")]
    class: String,
    precheck: Vec<Query>,
    execute: Vec<Query>,
    postcheck: Vec<Query>,
}

#[derive(Deserialize)]
struct Query {
    sql: String,
    #[serde(default)]
    params: Vec<Value>,
    #[serde(default)]
    meta: Meta,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Meta {
    /// Set if the query looks for rows that would have NULL in a required column.
    required_column: Option<Value>,
}

impl Operation {
    pub(super) fn is_of_data(&self) -> bool {
        self.class == "data"
    }

    pub(super) fn summary(&self) -> Value {
        json!({ "id": self.id, "label": self.label, "operationClass": self.class })
    }

    /// With the directives that the author has written into the SQL.
    pub(super) fn statements(&self) -> Result<Vec<Text>, Error> {
        let split = |query: &Query| {
            script::split(Postgres, &query.filled()).map_err(|error| Error::Unreadable(error.problem))
        };
        Ok(self.execute.iter().map(split).collect::<Result<Vec<_>, _>>()?.concat())
    }

    /// Why its statements alone might do something else than Prisma does.
    pub(super) fn doubt(&self, names: &Names) -> Option<String> {
        let mut values = self.execute.iter().flat_map(|query| &query.params);
        if values.any(|value| value.is_array() || value.is_object()) {
            return Some(format!("passes a list or an object to `{}`", self.label));
        }
        let decides = |check: &&Query| {
            let reads_rows = Effect::of(Postgres, &Tokens::of(Postgres, &check.sql), names) != Effect::None;
            // The planned NOT NULL looks for those rows itself.
            reads_rows
                && (self.is_of_data() || check.meta.required_column.is_none())
                && !self.only_writes_rows_of(check)
        };
        let check = self.precheck.iter().chain(&self.postcheck).find(decides)?;
        Some(format!("runs `{}` depending on {}", self.label, check.filled()))
    }

    /// True when each statement writes exactly the rows that the check looks for. Without such rows, it does nothing.
    fn only_writes_rows_of(&self, check: &Query) -> bool {
        let sought = Rows::of_check(&check.filled());
        sought.is_some() && self.execute.iter().all(|write| Rows::of_write(&write.filled()) == sought)
    }
}

impl Query {
    /// The driver sends each value as text, and leaves its type to the server.
    fn filled(&self) -> String {
        let value = |value: &Value| match value {
            Value::Null => "NULL".to_owned(),
            Value::String(text) => literal(text),
            other => literal(&other.to_string()),
        };
        with_parameters(&self.sql, &Vec::from_iter(self.params.iter().map(value)))
    }
}

/// The rows of a table that meet a condition, as written.
#[derive(PartialEq)]
struct Rows {
    table: String,
    condition: String,
}

impl Rows {
    /// Of `SELECT [NOT] EXISTS (SELECT ... FROM table WHERE condition [LIMIT 1])`.
    fn of_check(sql: &str) -> Option<Self> {
        let tokens = tokens(Postgres, sql);
        let mut rest = Reader::new(&tokens).after("select")?;
        rest.word("not");
        let mut query = rest.after("exists")?.group()?;
        query.skip_past("from");
        let table = query.take_until(&["where"]).text();
        Some(Self { table, condition: query.after("where")?.take_until(&["limit"]).text() })
    }

    /// Of an UPDATE or a DELETE of one table.
    fn of_write(sql: &str) -> Option<Self> {
        let tokens = tokens(Postgres, sql);
        let mut rest = Reader::new(&tokens);
        rest.one_of(&["update", "delete from"])?;
        let table = rest.take_until(&["set", "where"]).text();
        rest.take_until(&["where", "from"]);
        Some(Self { table, condition: rest.after("where")?.text() })
    }
}

#[cfg(test)]
mod tests {
    use super::{Names, Operation};
    use serde_json::json;

    #[test]
    fn only_a_check_that_changes_nothing_is_left_out() {
        const NULLS: &str = "SELECT EXISTS (SELECT id FROM t WHERE a IS NULL LIMIT 1) AS ok";
        let catalog = "SELECT EXISTS (SELECT 1 FROM \"information_schema\".\"columns\")";
        for (class, check, meta, write, value, is_decided) in [
            ("data", NULLS, json!({}), "UPDATE t SET a = $1 WHERE a IS NULL", json!("x"), true),
            ("data", NULLS, json!({}), "DELETE FROM t WHERE a IS NULL", json!(1), true),
            ("data", NULLS, json!({}), "UPDATE t SET a = $1 WHERE a IS NULL", json!(["x"]), false),
            ("data", NULLS, json!({ "requiredColumn": {} }), "UPDATE t SET a = $1", json!("x"), false),
            ("data", NULLS, json!({}), "UPDATE u SET a = $1 WHERE a IS NULL", json!("x"), false),
            ("data", NULLS, json!({}), "UPDATE t SET a = $1 WHERE a IS NULL OR b", json!("x"), false),
            (
                "widening",
                NULLS,
                json!({ "requiredColumn": {} }),
                "ALTER TABLE t ALTER a SET NOT NULL",
                json!(null),
                true,
            ),
            ("destructive", NULLS, json!({}), "ALTER TABLE t DROP b", json!(null), false),
            ("destructive", catalog, json!({}), "ALTER TABLE t DROP b", json!(null), true),
        ] {
            let operation: Operation = serde_json::from_value(json!({
                "id": "i", "label": "l", "operationClass": class, "postcheck": [],
                "precheck": [{ "sql": check, "meta": meta }],
                "execute": [{ "sql": write, "params": [value] }],
            }))
            .unwrap();
            assert_eq!(operation.doubt(&Names::default()).is_none(), is_decided, "{write} after {check}");
        }
    }
}
