//! What a statement does to the rows of a table, on any engine.

/// One way of writing rows. An upsert has two.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    Insert {
        /// False: its values go to the columns by position.
        lists_columns: bool,
    },
    Update {
        /// The columns that it assigns.
        columns: Vec<String>,
    },
    /// It deletes rows one by one.
    Delete,
    /// It empties the table, and fires no trigger for a row.
    Truncate,
}
