//! Columns: added, altered, renamed and dropped.

pub(crate) mod add_column;
pub(crate) mod alter_column;
pub(crate) mod alter_type;
pub(crate) mod column_option;
pub(crate) mod conversion;
pub(crate) mod derived;
pub(crate) mod drop_column;
pub(crate) mod fill;
mod fill_trigger;
pub(crate) mod identity;
pub(crate) mod key_swap;
pub(crate) mod misfits;
pub(crate) mod move_sequence;
pub(crate) mod not_null;
pub(crate) mod order;
mod own_indexes;
pub(crate) mod rename_column;
pub(crate) mod replace_column;
pub(crate) mod replacement;
pub(crate) mod retyped_together;
pub(crate) mod second_key;
pub(crate) mod shadow;
mod swapped;
pub(crate) mod time_zone;

use crate::catalog::table::Options;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_column::Identity;
use crate::fold::postgres::syntax::{clause, literal};
use crate::name::quote;
use crate::rules::postgres::dialect::TableInfo;
use crate::rules::postgres::sync;
use lockstep_sql::postgres::{ColumnChange, TableAction};

impl Identity {
    /// As a statement says it.
    pub(crate) fn sql(&self) -> String {
        let named = clause("SEQUENCE NAME", self.sequence.as_ref().map(Name::sql));
        let options = format!("{named} {}", self.options);
        let options = if options.trim().is_empty() { String::new() } else { format!(" ({})", options.trim()) };
        format!("GENERATED {} AS IDENTITY{options}", self.generation)
    }
}

/// The column and the change of an ALTER COLUMN.
pub(crate) fn altered(action: &TableAction) -> Option<(&str, &ColumnChange)> {
    let TableAction::AlterColumn { column, change } = action else { return None };
    Some((column, change))
}

/// The SQL for a sequence that numbers a column.
pub(crate) struct Numbering {
    pub(crate) create: String,
    /// The expression that gives a number.
    pub(crate) next: String,
    /// Makes the sequence belong to the column.
    pub(crate) own: String,
}

impl Numbering {
    pub(crate) fn new(sequence: &Name, found: &TableInfo, column: &str, data_type: &str, options: &str) -> Self {
        let (quoted, table) = (sequence.sql(), found.sql());
        // Since version 15, the sequence of an unlogged table is unlogged too.
        let unlogged = match Options::of(&found.table).is_unlogged {
            true => format!(
                "  IF pg_catalog.current_setting('server_version_num')::int >= 150000 THEN\n    ALTER SEQUENCE {quoted} SET UNLOGGED;\n  END IF;\n"
            ),
            false => String::new(),
        };
        // Both must have one owner, and the agent that made the sequence need not own the table.
        let own = sync::do_block(&format!(
            "\nBEGIN\n  EXECUTE pg_catalog.format('ALTER SEQUENCE %s OWNER TO %s', {}, (SELECT relowner::pg_catalog.regrole FROM pg_catalog.pg_class \
             WHERE oid = {}::pg_catalog.regclass));\n  ALTER SEQUENCE {quoted} OWNED BY {table}.{};\n{unlogged}END ",
            literal(&quoted),
            literal(&table),
            quote(column)
        ));
        let create = format!("CREATE SEQUENCE {quoted} AS {data_type} {options}").trim_end().to_owned();
        Self { create, next: format!("nextval({}::regclass)", literal(&quoted)), own }
    }
}
