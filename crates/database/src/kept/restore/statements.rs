//! The SQL of a [`Move`]. It calls the kept table by its own name, because MariaDB's `DELETE` takes no alias.

use super::{Move, Pair, name};
use crate::kept::definition::{Column, ForeignKey, Write};
use crate::kept::spelling::{TARGET, as_stored, has_value, is_among, is_default, is_same, of};
use crate::kept::{ROW, UNCERTAIN};
use lockstep_core::Engine;
use lockstep_core::kept::Cause;
use lockstep_sql::name::joined;
use lockstep_sql::{is_mysql, literal, quote};

fn all_of(conditions: impl IntoIterator<Item = String>) -> String {
    Vec::from_iter(conditions.into_iter().chain(["1 = 1".to_owned()])).join(" AND ")
}

impl Move<'_> {
    pub(super) fn kept_column(&self, name: &str) -> String {
        of(self.engine, &quote(self.engine, &self.restore.kept), name)
    }

    pub(super) fn target(&self) -> String {
        format!("{} AS {TARGET}", self.restore.object.table)
    }

    /// The kept value for the target. A cast to a text of limited length would cut it short.
    fn value(&self, Pair { kept, target }: &Pair) -> String {
        let value = self.kept_column(&kept.name);
        let is_text = |column: &Column| column.data_type == "text" || column.data_type.starts_with("character");
        let needs_cast = self.engine == Engine::Postgres && is_text(kept) && !is_text(target);
        if needs_cast { format!("CAST({value} AS {})", target.data_type) } else { value }
    }

    pub(super) fn has_same_key(&self) -> String {
        joined(&self.key, " AND ", |pair| {
            format!("{} = {}", of(self.engine, TARGET, &pair.target.name), self.value(pair))
        })
    }

    fn has_same_values(&self) -> String {
        self.has_same(&self.values)
    }

    pub(super) fn has_same<'p>(&self, pairs: impl IntoIterator<Item = &'p Pair>) -> String {
        all_of(pairs.into_iter().map(|pair| {
            let is_same = has_value(self.engine, TARGET, &pair.target, &self.kept_column(&pair.kept.name));
            self.or_same_number(is_same, &of(self.engine, TARGET, &pair.target.name), pair)
        }))
    }

    /// 1.5 is 1.50.
    fn or_same_number(&self, is_same: String, value: &str, Pair { kept, target }: &Pair) -> String {
        match kept.is_number && target.is_number {
            true => format!("({is_same} OR ({value} = {}) IS TRUE)", self.kept_column(&kept.name)),
            false => is_same,
        }
    }

    /// True unless a type of the target would round or respell a value of the row.
    fn fits(&self) -> String {
        let fits = |pair: &Pair| {
            let kept = self.kept_column(&pair.kept.name);
            let stored = as_stored(self.engine, &pair.target, &kept)?;
            Some(match self.engine {
                Engine::Sqlite => format!("(typeof({kept}) <> 'text' OR CAST({stored} AS text) = {kept})"),
                _ => self.or_same_number(is_same(self.engine, &stored, &kept), &stored, pair),
            })
        };
        all_of(self.values.iter().filter(|pair| pair.kept.data_type != pair.target.data_type).filter_map(fits))
    }

    fn is_doubted(&self) -> Option<String> {
        self.doubts_defaults.then(|| format!("{} = 1", self.kept_column(UNCERTAIN)))
    }

    pub(super) fn has_row(&self) -> String {
        match self.key.is_empty() {
            true => self.is_in_target(),
            false => format!("EXISTS (SELECT 1 FROM {} WHERE {})", self.target(), self.has_same_key()),
        }
    }

    pub(super) fn is_in_target(&self) -> String {
        if !self.key.is_empty() {
            return format!(
                "EXISTS (SELECT 1 FROM {} WHERE {} AND {})",
                self.target(),
                self.has_same_key(),
                self.has_same_values()
            );
        }
        let here = Vec::from_iter(self.values.iter().map(|pair| self.kept_column(&pair.kept.name)));
        let there = Vec::from_iter(self.values.iter().map(|pair| of(self.engine, TARGET, &pair.target.name)));
        is_among(self.engine, &here, &there, &self.target())
    }

    /// Lockstep's sessions on SQLite, and those that silence PostgreSQL's triggers, check no foreign keys.
    fn has_parents(&self, write: Option<Write>) -> String {
        let value = |column: &str| {
            let pair = self.values.iter().chain(&self.key).find(|pair| pair.target.name == column);
            pair.map(|pair| self.value(pair))
                .or_else(|| (write == Some(Write::Update)).then(|| of(self.engine, TARGET, column)))
        };
        let has_parent = |key: &ForeignKey| {
            let is_written = |(own, _): &(String, String)| self.values.iter().any(|pair| pair.target.name == *own);
            // MySQL checks the key itself, and refuses a query on the table that it updates.
            let is_refused = key.is_to_own_table && write == Some(Write::Update) && is_mysql(self.engine);
            if is_refused || !key.columns.iter().any(is_written) {
                return None;
            }
            let values: Vec<_> =
                key.columns.iter().map(|(own, theirs)| Some((value(own)?, theirs))).collect::<Option<_>>()?;
            let is_null = joined(&values, " OR ", |(own, _)| format!("{own} IS NULL"));
            let is_parent =
                joined(&values, " AND ", |(own, theirs)| format!("{} = {own}", of(self.engine, "parent", theirs)));
            let to_itself: Option<Vec<_>> = values
                .iter()
                .map(|(own, theirs)| Some(format!("{own} = {}", value(theirs).filter(|_| key.is_to_own_table)?)))
                .collect();
            let to_itself = to_itself.map(|equal| format!(" OR {}", equal.join(" AND "))).unwrap_or_default();
            let lock = if self.silences_triggers && write.is_some() { " FOR KEY SHARE" } else { "" };
            Some(format!(
                "({is_null}{to_itself} OR EXISTS (SELECT 1 FROM {} AS parent WHERE {is_parent}{lock})) AND {}",
                key.parent,
                all_of(self.held.iter().filter_map(|held| held.lets_go(self.engine, key, &values)))
            ))
        };
        all_of(self.foreign_keys.iter().filter_map(has_parent))
    }

    /// The statements for the kept rows with these numbers.
    pub(super) fn statements(&self, first: u64, last: u64) -> Vec<(Write, String)> {
        let range = format!("{} BETWEEN {first} AND {last} AND {}", self.kept_column(ROW), self.fits());
        let is_table = self.restore.object.column.is_none();
        let updates = !self.key.is_empty() && (self.replaces || !is_table);
        let update = updates.then(|| self.update(&range)).flatten().map(|sql| (Write::Update, sql));
        update.into_iter().chain(is_table.then(|| (Write::Insert, self.insert(&range)))).collect()
    }

    /// SQLite's tables may say that a conflict replaces the other row.
    fn verb(&self, verb: &str) -> String {
        if self.engine == Engine::Sqlite { format!("{verb} OR ABORT") } else { verb.to_owned() }
    }

    fn insert(&self, range: &str) -> String {
        format!(
            "{} INTO {} ({}){} SELECT {} FROM {} WHERE {range} AND NOT {} AND {}",
            self.verb("INSERT"),
            self.restore.object.table,
            joined(&self.values, ", ", |pair| quote(self.engine, &pair.target.name)),
            if self.engine == Engine::Postgres { " OVERRIDING SYSTEM VALUE" } else { "" },
            joined(&self.values, ", ", |pair| self.value(pair)),
            self.kept,
            self.has_row(),
            self.has_parents(Some(Write::Insert))
        )
    }

    /// `None` if the table has only its key.
    fn update(&self, range: &str) -> Option<String> {
        let (engine, kept, target, has_key) = (self.engine, &self.kept, self.target(), self.has_same_key());
        let assigned = |name: &str| if is_mysql(engine) { of(engine, TARGET, name) } else { quote(engine, name) };
        let values = self.values.iter().filter(|pair| !pair.target.is_key && !pair.target.is_fixed);
        let mut set = Vec::from_iter(
            values.clone().map(|pair| format!("{} = {}", assigned(&pair.target.name), self.value(pair))),
        );
        set.first()?;
        set.extend(self.touched.iter().map(|name| format!("{0} = {0}", assigned(name))));

        let mut conditions = vec![
            range.to_owned(),
            format!("NOT ({})", self.has_same_values()),
            self.has_same(self.values.iter().filter(|pair| pair.target.is_fixed)),
            self.has_parents(Some(Write::Update)),
        ];
        conditions.extend(values.filter(|_| !self.replaces).map(|pair| is_default(engine, TARGET, &pair.target)));
        conditions.extend(self.is_doubted().map(|is_doubted| format!("NOT ({is_doubted})")));
        let (verb, set, conditions) = (self.verb("UPDATE"), set.join(", "), conditions.join(" AND "));
        Some(match is_mysql(engine) {
            true => format!("{verb} {kept} STRAIGHT_JOIN {target} ON {has_key} SET {set} WHERE {conditions}"),
            false => format!("{verb} {target} SET {set} FROM {kept} WHERE {has_key} AND {conditions}"),
        })
    }

    /// Beyond all kept numbers, so that the rows that stay kept can follow.
    pub(super) fn advance_sequences(&self) -> Vec<String> {
        let advance = |pair: &Pair| {
            let sequence = pair.target.sequence.as_ref()?;
            Some(format!(
                "SELECT setval({}, CAST(highest AS bigint)) FROM (SELECT max({}) FROM {}) AS kept (highest), {sequence} WHERE highest >= last_value",
                literal(self.engine, sequence),
                self.value(pair),
                self.kept
            ))
        };
        self.values.iter().filter_map(advance).collect()
    }

    /// Of a row that has not moved.
    pub(super) fn cause(&self) -> String {
        let is_other = |Pair { kept, target }: &Pair| {
            kept.data_type != target.data_type && kept.data_type != target.kept_type
        };
        let differs = !self.homeless.is_empty() || self.values.iter().any(is_other);
        let (has_row, is_column) = (self.has_row(), self.restore.object.column.is_some());
        let cases = [
            is_column.then(|| (format!("NOT {has_row}"), Cause::RowGone)),
            self.is_doubted().map(|is_doubted| (is_doubted, Cause::OtherValues)),
            Some((format!("NOT ({})", self.has_parents(None)), Cause::ParentGone)),
            differs.then(|| ("1 = 1".to_owned(), Cause::DefinitionDiffers)),
            // Its columns have no types to compare, and its casts cannot fail.
            (self.engine == Engine::Sqlite).then(|| (format!("NOT ({})", self.fits()), Cause::DefinitionDiffers)),
            Some((format!("{} > {}", self.kept_column(ROW), self.last_certain_row), Cause::OtherValues)),
            (!self.replaces).then_some((has_row, Cause::OtherValues)),
        ];
        let cases = joined(cases.into_iter().flatten(), " ", |(condition, cause)| {
            format!("WHEN {condition} THEN {}", name(cause))
        });
        format!("CASE {cases} ELSE {} END", name(Cause::Rejected))
    }
}
