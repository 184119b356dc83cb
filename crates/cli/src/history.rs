//! The table `[history]` of `lockstep.toml`: a migration tool that Lockstep does not know, or another name for a known tool's table.

use lockstep_planner::bookkeeping::{BUILT_IN, Computed, HistoryTable};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// As written.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Keys {
    /// The built-in tool that gives the other keys their defaults.
    tool: Option<String>,
    table: String,
    key: Option<Vec<String>>,
    lock_table: Option<String>,
    #[serde(default)]
    computed: BTreeMap<String, Computed>,
    /// A command that prints one migration a line, and changes nothing.
    #[serde(default)]
    pub(crate) list: Vec<String>,
}

impl Keys {
    /// The error says what is wrong with the keys.
    pub(crate) fn table(&self) -> Result<HistoryTable, String> {
        let mut table = match &self.tool {
            None => HistoryTable::default(),
            Some(tool) => BUILT_IN.iter().find(|known| known.tool == *tool).cloned().ok_or_else(|| {
                let tools = Vec::from_iter(BUILT_IN.iter().map(|known| known.tool.as_str())).join(", ");
                format!("`{tool}` is no built-in tool; these are: {tools}")
            })?,
        };
        let is_plain =
            |name: &str| !name.is_empty() && name.chars().all(|one| one.is_alphanumeric() || one == '_');
        if let Some(name) = [&self.table].into_iter().chain(&self.lock_table).find(|name| !is_plain(name)) {
            return Err(format!(
                "`{name}` must be the name of a table without its schema: letters, digits and underscores"
            ));
        }
        table.key = self.key.clone().unwrap_or(table.key);
        if table.key.is_empty() {
            return Err("it needs `key`, the columns that identify a migration, or a built-in `tool`".to_owned());
        }
        let derived = table.lock_table.take().map(|lock| match table.derives_lock_table {
            true => lock.replacen(&table.name, &self.table, 1),
            false => lock,
        });
        table.computed.extend(self.computed.clone());
        let (name, lock_table) = (self.table.clone(), self.lock_table.clone().or(derived));
        Ok(HistoryTable { name, lock_table, columns: Vec::new(), is_known_by_name: false, ..table })
    }
}
