//! A second table that holds what a first one holds: filled in batches, kept equal by triggers.
//!
//! A batch copies rows while it holds them, so that nobody changes one before it is there.
//!
//! Two rules hold for the triggers. None looks for a row that may not be there: that would lock the gap in which others insert. So a
//! row that is to go is put first. And none writes over a row with another key: where a unique key of the second table meets one, the
//! key is set to NULL, which the server refuses, so that a row is never lost in silence.

use crate::catalog::column::Attributes;
use crate::draft::{Draft, assertion};
use crate::fold::mysql::schema;
use crate::fold::mysql::schema::collation;
use crate::name::{joined, own};
use crate::rules::mysql::column::{self, types};
use crate::rules::mysql::dialect::TableInfo;
use crate::rules::mysql::object::trigger;
use crate::rules::mysql::sync;
use crate::rules::mysql::table::checksum::{self, is_set_by_server};
use crate::rules::strategy::backfill;
use crate::rules::strategy::table_copy::TableCopy;
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::{Assertion, Phase, RowWrite};
use lockstep_sql::log_copy::LogCopy;
use lockstep_sql::mysql::text::{includes, literal, quote, quoted_list};

/// Rows that go from one table into another.
pub(crate) struct Copy<'a> {
    pub(crate) target: Target,
    /// The table whose writes are followed.
    pub(crate) from: &'a TableInfo,
    /// The name of the other, and what it is like.
    pub(crate) to: String,
    pub(crate) becomes: &'a Table,
    /// Statements that give the other its form, once it is like the first.
    pub(crate) form: Vec<String>,
    /// Columns of both that identify a row.
    pub(crate) key: Vec<String>,
    /// True: the other has the old types, which may not hold every value.
    pub(crate) is_rollback: bool,
}

/// In the order in which they are made: a row that goes is noticed before any row comes.
const EVENTS: [&str; 3] = ["DELETE", "UPDATE", "INSERT"];

impl Copy<'_> {
    fn shared(&self) -> Vec<(&Column, &Column)> {
        checksum::copied_columns(&self.from.table, self.becomes).collect()
    }

    /// What the second table takes for a column of a row of the first, to compare it with.
    fn alike(&self, (from, to): (&Column, &Column), row: &str) -> String {
        let value = format!("{row}.{}", quote(&from.name));
        let (one, other) = (collation(&self.from.table, from), collation(self.becomes, to));
        let other =
            other.filter(|_| one != other && types::is_text(&from.data_type) && types::is_text(&to.data_type));
        let Some(other) = other else { return value };
        format!("CONVERT({value} USING {}) COLLATE {other}", column::charset_of(other))
    }

    fn can_shift(&self, (from, to): (&Column, &Column)) -> bool {
        sync::can_shift(self.target.engine, &from.data_type, &to.data_type)
    }

    /// True when statements must run in UTC to keep every timestamp.
    pub(crate) fn needs_utc(&self) -> bool {
        self.shared().into_iter().any(|pair| self.can_shift(pair))
    }

    /// The first word of a statement, with the hint that it [needs](Self::needs_utc).
    fn verb(&self, word: &str) -> String {
        format!("{word}{}", self.hint(None))
    }

    /// The hint for UTC and for another setting, after a space; empty without either.
    fn hint(&self, setting: Option<&str>) -> String {
        let settings = self.needs_utc().then_some("time_zone = '+00:00'").into_iter().chain(setting);
        let hints = joined(settings, " ", |setting| format!("SET_VAR({setting})"));
        if hints.is_empty() { hints } else { format!(" /*+ {hints} */") }
    }

    /// A condition that two rows have the same in a column, whatever the session's time zone.
    fn is_same(&self, pair: (&Column, &Column), rows: [&str; 2]) -> String {
        rows.map(|row| sync::of_row(row, &pair.0.name, self.can_shift(pair))).join(" <=> ")
    }

    fn is_key(&self, column: &Column) -> bool {
        includes(&self.key, &column.name)
    }

    /// `a = NEW.a AND ...`
    fn is_row(&self, table: &str, row: &str) -> String {
        let keys = self.shared().into_iter().filter(|(_, to)| self.is_key(to));
        joined(keys, " AND ", |pair| format!("{table}{} = {}", quote(&pair.1.name), self.alike(pair, row)))
    }

    /// Columns that both have, as a list.
    fn list(&self, of: impl Fn((&Column, &Column)) -> String) -> String {
        joined(self.shared(), ", ", of)
    }

    /// What happens to a row that already exists: it stays, or takes the new one's values. One with another key never replaces it.
    fn on_duplicate(&self, takes_values: bool) -> String {
        let set = |(_, to): (&Column, &Column)| {
            let (own, new) =
                (format!("{}.{}", quote(&self.to), quote(&to.name)), format!("VALUES({})", quote(&to.name)));
            if self.is_key(to) {
                let kept = if takes_values { &new } else { &own };
                return Some(format!("{own} = IF({own} <=> {new}, {kept}, NULL)"));
            }
            takes_values.then(|| format!("{own} = {new}"))
        };
        let set: Vec<String> = self.shared().into_iter().filter_map(set).collect();
        format!("ON DUPLICATE KEY UPDATE {}", set.join(", "))
    }

    /// Puts the row `OLD` or `NEW` there.
    fn put(&self, row: &str, takes_values: bool) -> String {
        let values = self.list(|(from, _)| format!("{row}.{}", quote(&from.name)));
        format!("{} VALUES ({values}) {}", self.insert(&self.hint(None)), self.on_duplicate(takes_values))
    }

    /// What comes before the values of rows.
    fn insert(&self, hint: &str) -> String {
        format!("INSERT{hint} INTO {} ({})", quote(&self.to), self.list(|(_, to)| quote(&to.name)))
    }

    /// A condition that an UPDATE did not change the row. MariaDB fires the trigger all the same, with values in `NEW` that it has not
    /// written: those that `IGNORE` skipped, or the present time in a column that moves by itself. The row is locked by who updates it.
    fn is_unchanged(&self) -> String {
        let keys = joined(&self.key, " AND ", |key| format!("one.{0} = OLD.{0}", quote(key)));
        let same = |&(column, to): &(&Column, &Column)| match quote(&column.name) {
            name if types::is_text(&column.data_type) || column.data_type == "json" => {
                format!("CAST(one.{name} AS BINARY) <=> CAST(OLD.{name} AS BINARY)")
            }
            _ => self.is_same((column, to), ["one", "OLD"]),
        };
        let (table, values) = (self.from.sql(), joined(&self.shared(), " AND ", same));
        format!("EXISTS (SELECT 1 FROM {table} AS one WHERE {keys} AND {values} LOCK IN SHARE MODE)")
    }

    /// The row that was is there, so that nobody looks for it in vain.
    fn with_old(&self, then: &str) -> String {
        format!("{}; {then} WHERE {}", self.put("OLD", false), self.is_row("", "OLD"))
    }

    fn trigger_name(&self, event: &str) -> String {
        own(&format!("copy_{}", event.to_lowercase()), &[&self.from.name])
    }

    fn triggers(&self) -> Vec<String> {
        let triggers = EVENTS.iter().map(|event| self.trigger(event)).collect();
        if self.target.engine == Engine::Mariadb {
            return triggers;
        }
        // A trigger runs in the mode in which it was created. In this one, a row keeps the number 0 and a date of zeros.
        let set = "SET @lockstep_mode = @@sql_mode, sql_mode = 'STRICT_TRANS_TABLES,NO_AUTO_VALUE_ON_ZERO'";
        [vec![set.to_owned()], triggers, vec!["SET sql_mode = @lockstep_mode".to_owned()]].concat()
    }

    fn trigger(&self, event: &str) -> String {
        let copy = quote(&self.to);
        let put_new = self.put("NEW", true);
        let body = match event {
            "DELETE" => self.with_old(&format!("{} FROM {copy}", self.verb("DELETE"))),
            "UPDATE" => {
                let kept = self.shared().into_iter().filter(|(_, to)| self.is_key(to));
                let kept = joined(kept, " AND ", |pair| self.is_same(pair, ["OLD", "NEW"]));
                // What points at the copy follows a key that changes.
                let set = self.list(|(from, to)| format!("{} = NEW.{}", quote(&to.name), quote(&from.name)));
                format!(
                    "IF NOT {} THEN IF {kept} THEN {put_new}; ELSE {}; END IF; END IF",
                    self.is_unchanged(),
                    self.with_old(&format!("{} {copy} SET {set}", self.verb("UPDATE")))
                )
            }
            _ => put_new,
        };
        let body = if self.from.table.triggers.is_empty() { body } else { trigger::quietly(&body) };
        let place = trigger::place(&self.from.table, &format!("AFTER {event}"), 0);
        let create = format!(
            "CREATE TRIGGER {} AFTER {event} ON {} FOR EACH ROW {place}BEGIN {body}; END",
            quote(&self.trigger_name(event)),
            quote(&self.from.name)
        );
        let is_numbered = self.shared().iter().any(|(_, to)| Attributes::of(to).auto_increment);
        if is_numbered && self.target.engine == Engine::Mariadb {
            // A row whose number is 0 keeps it.
            let mode = "CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')";
            return format!("SET STATEMENT sql_mode = {mode} FOR {create}");
        }
        create
    }

    /// True when both number their rows.
    pub(crate) fn counts(&self) -> bool {
        let counts = |column| Attributes::of(column).auto_increment;
        self.shared().into_iter().any(|(from, to)| counts(from) && counts(to))
    }

    /// The second table goes on counting where the first one is.
    fn same_count(&self) -> Option<String> {
        let (from, alter) =
            (literal(&self.from.name), literal(&format!("ALTER TABLE {} AUTO_INCREMENT = ", quote(&self.to))));
        (self.counts() && self.target.engine == Engine::Mariadb).then_some(format!(
            "BEGIN NOT ATOMIC DECLARE reached bigint unsigned; SELECT AUTO_INCREMENT INTO reached FROM \
             information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {from}; EXECUTE IMMEDIATE \
             CONCAT({alter}, reached); END"
        ))
    }

    /// Steps that make the second table, fill it, and prove that it holds the same.
    pub(crate) fn steps(&self, attach: Vec<Draft>) -> TableCopy {
        let compare = Draft::proof(format!("compare {} with its copy", self.from), vec![self.is_whole()])
            .goes_through(self.from.rows)
            .why("The change continues only if the copy holds exactly the same rows.");
        TableCopy {
            make: self.made(),
            fill: self.filled(format!("LOCK IN SHARE MODE {}", self.on_duplicate(true))),
            attach,
            compare,
        }
    }

    fn made(&self) -> Draft {
        let (from, to) = (&self.from.name, quote(&self.to));
        let mut forward = vec![format!("CREATE TABLE {to} LIKE {}", quote(from))];
        forward.extend(self.form.iter().cloned());
        forward.extend(self.same_count());
        forward.extend(trigger::on_copy(self.target.engine, &self.from.table, from, &self.to));
        forward.extend(self.triggers());
        let drops = EVENTS.iter().rev().map(|event| format!("DROP TRIGGER {}", quote(&self.trigger_name(event))));
        let mut revert = Vec::from_iter(drops.chain(trigger::drop_probe(&self.from.table, from)));
        revert.push(format!("DROP TABLE {to}"));
        let why = "An empty copy of the table gets the new definition. Triggers replicate every write to it.";
        self.from.ddl(format!("make a copy of {from}"), Phase::Expand, forward, revert).why(why).unmerged()
    }

    /// `end` follows the condition of each batch.
    pub(super) fn filled(&self, end: String) -> Draft {
        // MySQL's batch would wait for a parent that a client holds, and deadlock with that client. The rows have their parents.
        let skips_checks = self.target.engine == Engine::Mysql
            && schema::foreign_keys(&self.from.table).any(|key| key.cascades());
        let hint = self.hint(skips_checks.then_some("foreign_key_checks = OFF"));
        let select = format!("{} SELECT {}", self.insert(&hint), self.list(|(from, _)| quote(&from.name)));
        let write = RowWrite::Insert { select, end };
        let batches = self.from.batches(self.key.clone(), write, None);
        backfill::fill(self.from, &format!("the copy of {}", self.from), batches)
            .why("Rows are copied in key order, in small batches, each in a short transaction.")
    }

    /// That the second table has every row as it is. That it has no other one is asserted once, before it takes the name.
    fn is_whole(&self) -> Assertion {
        let (from, to, select) = (self.from.sql(), quote(&self.to), self.verb("SELECT"));
        let (key, is_row) = (quoted_list(&self.key), self.is_row("other.", "one"));
        let values = joined(self.shared(), " AND ", |pair| self.equal(pair, "one", "other"));
        // Rows are looked for one by one, which takes ten times as long, only if the checksums differ.
        let differs =
            self.checksum().map(|sum| format!("(SELECT {sum} FROM {from}) <> (SELECT {sum} FROM {to}) AND "));
        let differs = differs.unwrap_or_default();
        let query = format!(
            "{select} {key} FROM {from} AS one WHERE {differs}NOT EXISTS (SELECT 1 FROM {to} AS other WHERE {is_row} AND {values})"
        );
        assertion(format!("every row of {} is in {}, unchanged", self.from, self.to), query)
    }

    /// A checksum of all rows of either table; `None` where equal values need not be equal as texts.
    fn checksum(&self) -> Option<String> {
        let (table, copy) = (&self.from.table, self.becomes);
        checksum::is_exact(table, copy)
            .then(|| format!("CONCAT_WS(' ', COUNT(*), {})", checksum::sum(table, copy)))
    }

    /// What the agent needs to keep the two equal without triggers.
    pub(super) fn by_log(&self, checkpoints: &str) -> LogCopy {
        let (from, to) = (self.from.sql(), quote(&self.to));
        let (old, new) =
            if self.is_rollback { (self.becomes, &self.from.table) } else { (&self.from.table, self.becomes) };
        let columns = Vec::from_iter(self.shared().iter().map(|(column, _)| column.name.clone()));
        let all = self.from.table.columns.iter().map(|column| column.name.clone());
        let values = joined(self.shared(), " AND ", |pair| self.equal(pair, &from, &to));
        LogCopy {
            table: self.from.name.clone(),
            copy: self.to.clone(),
            checkpoints: checkpoints.to_owned(),
            key: self.key.clone(),
            skipped: all.filter(|name| !columns.contains(name)).collect(),
            columns,
            is_same: match checksum::is_exact(old, new) {
                false => format!("{} AND {values}", self.is_row(&format!("{to}."), &from)),
                true => String::new(),
            },
            checksum: format!("COUNT(*) + {}", checksum::sum(old, new)),
            hint: self.hint(None).trim_start().to_owned(),
        }
    }

    /// With a copy of every row, there is then no other one.
    pub(crate) fn is_as_long(&self) -> Assertion {
        let [copied, expected] =
            [quote(&self.to), self.from.sql()].map(|of| format!("(SELECT count(*) FROM {of})"));
        let query = format!(
            "SELECT rows_of.* FROM (SELECT {copied} AS copied, {expected} AS expected) AS rows_of WHERE copied <> expected"
        );
        assertion(format!("{} has as many rows as {}", self.to, self.from), query)
    }

    /// Two columns hold the same, as far as they can be compared. To the byte where they are text.
    fn equal(&self, pair: (&Column, &Column), row: &str, copied_row: &str) -> String {
        let (from, to) = (&pair.0.data_type, &pair.1.data_type);
        let (one, other) =
            (format!("{row}.{}", quote(&pair.0.name)), format!("{copied_row}.{}", quote(&pair.1.name)));
        if let Some(same) = types::same_members([from, to], &one, &other) {
            same
        } else if types::is_text(from) && types::is_text(to) {
            format!("CAST({other} AS BINARY) <=> CAST({} AS BINARY)", self.alike(pair, row))
        } else if self.is_rollback && from != to && types::is_text(from) {
            // As a number, '007' would equal 7.
            let [one, other] = [one, other].map(|value| format!("CAST(CONVERT({value} USING utf8mb4) AS BINARY)"));
            format!("{other} <=> {one}")
        } else if from == to || types::are_comparable(from, to) || (self.is_rollback && !is_set_by_server(pair.0))
        {
            format!("{other} <=> {one}")
        } else {
            format!("({other} IS NULL) = ({one} IS NULL)")
        }
    }
}
