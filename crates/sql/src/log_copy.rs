//! The statements of a table copy that follows the binary log of MariaDB or MySQL. The agent carries them out; no server has these procedures.
//!
//! As with a [guard](crate::guard), the SQL itself is the mark, and never changes. An older agent refuses any `CALL` before a step begins.

use crate::{Kind, literal, pieces, quote, unquoted};
use lockstep_core::Engine::Mysql;
use std::fmt;

/// Integer types, with their bits.
pub const INTEGERS: [(&str, u32); 5] =
    [("tinyint", 8), ("smallint", 16), ("mediumint", 24), ("int", 32), ("bigint", 64)];

/// True when the agent can read a key of this type from the log. `data_type` is without its length.
#[must_use]
pub fn can_read_key(data_type: &str, charset: Option<&str>) -> bool {
    match data_type {
        "char" | "varchar" => matches!(charset, Some("ascii" | "utf8" | "utf8mb3" | "utf8mb4")),
        "binary" | "varbinary" | "decimal" | "date" | "datetime" | "timestamp" | "enum" => true,
        _ => INTEGERS.iter().any(|(name, _)| *name == data_type),
    }
}

/// What to do with a copy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Task {
    /// Notes the log's position, before the first row is copied.
    Start,
    /// Drops these indexes of the copy, and keeps their definitions.
    DropIndexes(Vec<String>),
    /// Builds these indexes again, after [`Task::DropIndexes`].
    BuildIndexes(Vec<String>),
    /// Copies the rows that have changed since, and compares the tables.
    Compare,
    /// Catches up once more under a lock, and gives the copy the table's name.
    Swap {
        /// The table's name afterwards.
        retired: String,
    },
}

/// A table, and a second one that follows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogCopy {
    /// The one in use.
    pub table: String,
    pub copy: String,
    /// The table that keeps the position; see [`LogCopy::create_checkpoints`].
    pub checkpoints: String,
    /// Columns that identify a row, and sort alike in both.
    pub key: Vec<String>,
    /// The columns that are copied.
    pub columns: Vec<String>,
    /// All other columns of `table`.
    pub skipped: Vec<String>,
    /// A sum over rows, whose terms are equal for equal rows of either table. A swap and its revert have the same one.
    pub checksum: String,
    /// A condition that two rows are equal, with the tables' names before the columns. Empty if the checksum converts no value.
    pub is_same: String,
    /// An optimizer hint for each statement that reads values. May be empty.
    pub hint: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub task: Task,
    pub copy: LogCopy,
}

impl LogCopy {
    /// The statement that creates [`LogCopy::checkpoints`].
    #[must_use]
    pub fn create_checkpoints(&self) -> String {
        format!(
            "CREATE TABLE {} (follower varbinary(256) PRIMARY KEY, checkpoint longblob, checksum decimal(38), writes bigint NOT NULL) ENGINE=InnoDB",
            quote(Mysql, &self.checkpoints)
        )
    }

    /// The statement for a task.
    #[must_use]
    pub fn call(&self, task: Task) -> String {
        Call { task, copy: self.clone() }.to_string()
    }
}

impl fmt::Display for Call {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LogCopy { table, copy, checkpoints, key, columns, skipped, checksum, is_same, hint } = &self.copy;
        let (verb, of_task): (&str, &[String]) = match &self.task {
            Task::Start => ("start", &[]),
            Task::DropIndexes(indexes) => ("unindex", indexes),
            Task::BuildIndexes(indexes) => ("index", indexes),
            Task::Compare => ("compare", &[]),
            Task::Swap { retired } => ("swap", std::slice::from_ref(retired)),
        };
        let tables = Vec::from_iter([table, copy, checkpoints].into_iter().chain(of_task).cloned());
        write!(formatter, "CALL lockstep.{verb}_copy(")?;
        for names in [&tables, key, columns, skipped] {
            write!(formatter, "({}), ", Vec::from_iter(names.iter().map(|name| quote(Mysql, name))).join(", "))?;
        }
        write!(formatter, "{})", [checksum, is_same, hint].map(|text| literal(Mysql, text)).join(", "))
    }
}

impl Call {
    /// `None` for any other statement.
    #[must_use]
    pub fn parse(sql: &str) -> Option<Self> {
        let (verb, arguments) = sql.strip_prefix("CALL lockstep.")?.split_once("_copy(")?;
        let (mut lists, mut texts) = (Vec::<Vec<String>>::new(), Vec::new());
        for piece in pieces(Mysql, arguments) {
            match piece.kind {
                Kind::Text => texts.push(unquoted(piece.text).replace(r"\\", r"\")),
                _ if piece.text.starts_with('`') => lists.last_mut()?.push(unquoted(piece.text)),
                _ if piece.text == "(" => lists.push(Vec::new()),
                _ => {}
            }
        }
        let [tables, key, columns, skipped] = lists.try_into().ok()?;
        let (tables, of_task) = tables.split_first_chunk()?;
        let task = match verb {
            "start" => Task::Start,
            "unindex" => Task::DropIndexes(of_task.to_vec()),
            "index" => Task::BuildIndexes(of_task.to_vec()),
            "compare" => Task::Compare,
            _ => Task::Swap { retired: of_task.first()?.clone() },
        };
        let ([table, copy, checkpoints], [checksum, is_same, hint]) = (tables.clone(), texts.try_into().ok()?);
        let call = Self {
            task,
            copy: LogCopy { table, copy, checkpoints, key, columns, skipped, checksum, is_same, hint },
        };
        (!call.copy.key.is_empty() && call.to_string() == sql).then_some(call)
    }
}

#[cfg(test)]
mod tests {
    use super::{Call, Task};

    #[test]
    fn a_stored_call_stays_readable() {
        let sql = r"CALL lockstep.swap_copy((`t (`, `new`, `log`, `o``ld`), (`id`), (`id`, `a\`), (), 'COUNT(*)', '`a\\` = ''x'' ', '')";
        let Call { task, copy } = Call::parse(sql).unwrap();
        assert_eq!(
            (task, &*copy.table, &*copy.is_same),
            (Task::Swap { retired: "o`ld".to_owned() }, "t (", r"`a\` = 'x' ")
        );
        assert_eq!(Call::parse(&format!("{sql}; DROP TABLE t")), None);

        let indexes = vec!["a".to_owned(), "b, c".to_owned()];
        for (verb, task) in
            [("unindex", Task::DropIndexes(indexes.clone())), ("index", Task::BuildIndexes(indexes))]
        {
            let sql = format!(
                "CALL lockstep.{verb}_copy((`t`, `new`, `log`, `a`, `b, c`), (`id`), (`id`), (), '', '', '')"
            );
            assert_eq!(Call::parse(&sql).unwrap().task, task);
        }
    }
}
