//! The keys of the rows in an event of the binary log, in the texts of [`crate::mysql::key::KeyColumn`].

use crate::batches::Key;
use crate::error::Error;
use crate::mysql::backfill::is_table;
use crate::mysql::sql::quote;
use crate::mysql::transaction::Run;
use lockstep_sql::log_copy::{INTEGERS, LogCopy, can_read_key};
use mysql_async::Value;
use mysql_async::binlog::events::{RowsEventData, TableMapEvent};
use mysql_async::binlog::row::BinlogRow;
use mysql_async::binlog::value::BinlogValue;

/// Each column's position in the table, and its form.
pub(super) struct LoggedKey(Vec<(usize, Form)>);

#[derive(Clone, Copy)]
enum Form {
    /// The log need not say whether it has a sign.
    Integer {
        bits: u32,
        is_unsigned: bool,
    },
    /// The log leaves out the zeros at the end of a `binary(n)`.
    Bytes {
        length_min: usize,
    },
    Date,
    Other,
}

impl LoggedKey {
    pub(super) async fn of(run: &mut Run<'_>, spec: &LogCopy) -> Result<Self, Error> {
        let sql = format!(
            "SELECT COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, CHARACTER_SET_NAME, CHARACTER_OCTET_LENGTH, ORDINAL_POSITION - 1
             FROM information_schema.COLUMNS WHERE {}",
            is_table(&quote(&spec.table))
        );
        let columns = Vec::from_iter(run.rows(&sql).await?.iter().map(super::texts_of));
        let part = |name: &String| {
            let column = columns.iter().find(|column| column[0].eq_ignore_ascii_case(name))?;
            let [_, data_type, column_type, charset, length, position] = &column[..] else { return None };
            let form = match (INTEGERS.iter().find(|(name, _)| name == data_type), data_type.as_str()) {
                (Some(&(_, bits)), _) => Form::Integer { bits, is_unsigned: column_type.contains("unsigned") },
                (_, "binary") => Form::Bytes { length_min: length.parse().ok()? },
                (_, "varbinary") => Form::Bytes { length_min: 0 },
                (_, "date") => Form::Date,
                _ => Form::Other,
            };
            can_read_key(data_type, Some(charset)).then_some((position.parse().ok()?, form))
        };
        spec.key.iter().map(part).collect::<Option<_>>().map(Self).ok_or_else(|| Error::InvalidAction {
            step: run.job.step_name.clone(),
            reason: format!("the key of {} cannot be read from the binary log", spec.table),
        })
    }

    /// The keys before and after each change. `None` if one is missing or unreadable.
    pub(super) fn read(&self, event: &RowsEventData<'_>, table: &TableMapEvent<'_>) -> Option<Vec<Key>> {
        let [before, after] = [event.columns_before_image(), event.columns_after_image()]
            .map(|present| present.map(|present| Vec::from_iter(present.iter_ones())).unwrap_or_default());
        let mut keys = Vec::new();
        for images in event.rows(table) {
            let (old, new) = images.ok()?;
            let mut key = Key::new();
            for (row, present) in [(old, &before), (new, &after)] {
                let Some(row) = row else { continue };
                key = self.key_of(&row, present, &key)?;
                keys.push(key.clone());
            }
        }
        Some(keys)
    }

    /// A minimal image has only the columns that have changed.
    fn key_of(&self, row: &BinlogRow, present: &[usize], before: &Key) -> Option<Key> {
        let part = |(at, (position, form)): (usize, &(usize, Form))| match present.binary_search(position) {
            Ok(index) => form.text(row.as_ref(index)?),
            Err(_) => before.get(at).cloned(),
        };
        self.0.iter().enumerate().map(part).collect()
    }
}

impl Form {
    fn text(self, value: &BinlogValue<'_>) -> Option<String> {
        let BinlogValue::Value(value) = value else { return None };
        Some(match (self, value) {
            (Self::Integer { bits, is_unsigned }, Value::Int(number)) => {
                let (high, unused) = (number << (64 - bits), 64 - bits);
                if is_unsigned {
                    (high.cast_unsigned() >> unused).to_string()
                } else {
                    (high >> unused).to_string()
                }
            }
            (Self::Integer { .. }, Value::UInt(number)) => number.to_string(),
            (Self::Bytes { length_min }, Value::Bytes(bytes)) => {
                let hex = String::from_iter(bytes.iter().map(|byte| format!("{byte:02X}")));
                format!("{hex:0<digits$}", digits = 2 * length_min)
            }
            (Self::Date, Value::Date(year, month, day, ..)) => format!("{year:04}-{month:02}-{day:02}"),
            (Self::Other, Value::Date(year, month, day, hour, minute, second, micros)) => {
                format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}.{micros:06}")
            }
            (Self::Other, Value::Int(number)) => number.to_string(),
            (Self::Other, Value::Bytes(bytes)) => String::from_utf8(bytes.clone()).ok()?,
            _ => return None,
        })
    }
}
