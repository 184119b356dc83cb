//! Notices what clients write to columns after a statement has copied them elsewhere.
//!
//! A helper table keeps a digest of each row from just before the copy. The copy itself cannot be compared with its source: the new
//! release writes to it. Emptying the helper table accepts the loss.

use crate::draft::{Draft, Role, assertion, one_by_one, step, together};
use crate::name::{self, joined};
use crate::rules::placeholder;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_core::step::{Action, Assertion, Phase};
use std::collections::BTreeMap;

/// The SQL name of a helper table about the rows of `table`. On PostgreSQL it is in the agents' own schema, where no grant for all
/// tables reaches it; the adapter gives each tenant's schema its own.
pub(crate) fn helper_table(engine: Engine, table: &str, suffix: &str) -> String {
    let own = lockstep_sql::quote(engine, &name::own("copied", &[name::bare(table), suffix]));
    if engine == Engine::Postgres { format!("lockstep.{own}") } else { own }
}

const LOST: &str = "Rows that older releases wrote after the copy would be lost.";

/// Copied columns of one table.
#[derive(Clone)]
pub(crate) struct CopiedRows<'a> {
    pub(crate) engine: Engine,
    /// Makes the helper's name unique within the change.
    pub(crate) number: usize,
    /// The table's name at the copy, and at the check.
    pub(crate) names: [&'a str; 2],
    /// The table that was written, if it is known.
    pub(crate) destination: Option<&'a str>,
    /// At the copy.
    pub(crate) table: &'a Table,
    /// The columns that have another name at the check.
    pub(crate) renamed: &'a BTreeMap<String, String>,
    pub(crate) columns: Vec<&'a Column>,
    /// The new columns of the same table that the copy has set. Only the new release gives them a value afterwards.
    pub(crate) filled: Vec<&'a Column>,
    /// True when the new release cannot write the table at all.
    pub(crate) is_whole_table: bool,
    /// False when another step copies the rows that are inserted later.
    pub(crate) misses_inserts: bool,
    /// True when the files themselves delete rows of the table after they were noted.
    pub(crate) has_own_deletes: bool,
}

impl CopiedRows<'_> {
    /// The steps before the copy.
    pub(crate) fn note(&self, phase: Phase) -> [Draft; 2] {
        self.note_by(phase, self.at_copy().fill(self.names[0]))
    }

    /// With the names that the columns have at the copy.
    pub(crate) fn at_copy(&self) -> Self {
        static NO_RENAMES: BTreeMap<String, String> = BTreeMap::new();
        Self { renamed: &NO_RENAMES, ..self.clone() }
    }

    /// As [`CopiedRows::note`], with other statements that fill the helper table.
    pub(crate) fn note_by(&self, phase: Phase, fill: Vec<String>) -> [Draft; 2] {
        let name = self.names[0];
        let why = "A checksum of each row later reveals which rows clients have written since the copy.";
        let create =
            self.ddl(format!("create a table for row checksums of {name}"), phase, self.create(), self.drop());
        let fill = Draft::traceless(
            format!("checksum the rows of {name} to detect later changes"),
            phase,
            together(fill),
        );
        [create, fill.scans(None)].map(|draft| draft.role(Role::RowWrite).why(why))
    }

    /// The steps before the columns are hidden. The first waits while a row has changed.
    pub(crate) fn check(&self) -> [Draft; 2] {
        let name = self.names[1];
        let mut compare = Draft::new(
            format!("verify that the rows of {name} still match their checksums"),
            Phase::Contract,
            Action::Nothing,
            Some(together(self.fill(name))),
        );
        compare.require(self.none_written());
        [compare.why(LOST), self.discard(Phase::Contract)].map(|draft| draft.role(Role::Hiding))
    }

    /// The same check as soon as the old release has left: the new one works with the copy long before the retention ends.
    ///
    /// If an operator has emptied the helper table, the step fills it again, so that the drop still notices later writes. That is of no
    /// use where the new release's own writes count as late ones.
    pub(crate) fn first_check(&self, is_converted: bool) -> Draft {
        let (name, helper, (key, value)) = (self.names[1], self.helper(), self.digests());
        let is_computed = |column: &&Column| column.default.as_deref().is_some_and(|sql| !is_constant(sql));
        let is_empty = format!("NOT EXISTS (SELECT 1 FROM {helper})");
        let refill = format!(
            "INSERT INTO {helper} SELECT {key}, {value} FROM {} WHERE {is_empty} \
             UNION SELECT '', '' FROM (SELECT 1) AS lockstep_one WHERE {is_empty}",
            self.table_sql(name)
        );
        let action =
            if is_converted || self.columns.iter().any(is_computed) { Action::Nothing } else { together(refill) };
        let mut compare = Draft::traceless(format!("look for late writes to {name}"), Phase::Validate, action);
        compare.require(self.none_written());
        compare.scans(None).why(LOST)
    }

    fn none_written(&self) -> Vec<Assertion> {
        let (name, helper) = (self.names[1], self.helper());
        let (key, value) = self.digests();
        let noted = |condition: String| format!("EXISTS (SELECT 1 FROM {helper} AS lockstep_noted{condition})");
        let is_new_write = self.is_given().unwrap_or_else(|| noted(format!(" WHERE lockstep_key = {key}")));
        let query = format!(
            "SELECT * FROM {} WHERE {} AND {is_new_write} AND NOT {}",
            self.table_sql(name),
            noted(String::new()),
            noted(format!(" WHERE lockstep_key = {key} AND lockstep_value = {value}"))
        );
        let to = self.destination_name().map(|destination| format!(" to {destination}")).unwrap_or_default();
        let claim = format!(
            "no row of {name} was written after it was copied{to} (copy such rows by hand, then: \
             DELETE FROM {helper})"
        );
        let none_deleted = (self.is_whole_table && !self.has_own_deletes).then(|| self.none_deleted(&to));
        [assertion(claim, query)].into_iter().chain(none_deleted).collect()
    }

    /// What the copy has written, for a message: columns of the same table, or another table.
    fn destination_name(&self) -> Option<String> {
        if self.filled.is_empty() {
            return self.destination.filter(|table| *table != self.names[0]).map(str::to_owned);
        }
        Some(joined(&self.filled, ", ", |column| format!("{}.{}", self.names[1], column.name)))
    }

    /// The step that drops the helper table.
    pub(crate) fn discard(&self, phase: Phase) -> Draft {
        let mut drop =
            self.ddl(format!("drop the row checksums of {}", self.names[1]), phase, self.drop(), self.create());
        drop.step.needs_approval = false;
        drop.why("The checksums have been compared.")
    }

    /// A condition for a row that was inserted or changed since it was noted. `row` is the table's name or alias in the statement.
    pub(crate) fn was_written(&self, row: &str) -> String {
        self.is_not_noted(self.digests_of(&format!("{row}.")))
    }

    /// The same for a row with these digests.
    pub(crate) fn is_not_noted(&self, (key, value): (String, String)) -> String {
        let helper = self.helper();
        format!(
            "EXISTS (SELECT 1 FROM {helper}) AND NOT EXISTS (SELECT 1 FROM {helper} WHERE lockstep_key = {key} AND lockstep_value = {value})"
        )
    }

    /// The statement by which an operator keeps the rows that [were written](Self::was_written), and a condition that it has run.
    pub(crate) fn keep_written(&self) -> (String, String) {
        (
            format!("INSERT INTO {} VALUES ('keep', '')", self.helper()),
            format!("EXISTS (SELECT 1 {})", self.mark()),
        )
    }

    /// The statement that reverts [the operator's](Self::keep_written).
    pub(crate) fn forget_kept(&self) -> String {
        format!("DELETE {}", self.mark())
    }

    fn mark(&self) -> String {
        let key = if lockstep_sql::is_mysql(self.engine) { "CAST('keep' AS binary(16))" } else { "'keep'" };
        format!("FROM {} WHERE lockstep_key = {key}", self.helper())
    }

    /// A condition for a row whose key was not noted. Without a key, every row may be such a row.
    pub(crate) fn is_inserted(&self) -> String {
        let is_in_use = format!("EXISTS (SELECT 1 FROM {})", self.helper());
        if self.has_key() { format!("{is_in_use} AND NOT {}", self.was_noted()) } else { is_in_use }
    }

    fn was_noted(&self) -> String {
        let (helper, (key, _)) = (self.helper(), self.digests());
        format!("EXISTS (SELECT 1 FROM {helper} AS lockstep_noted WHERE lockstep_key = {key})")
    }

    /// A condition that no copied column shows which release has inserted the row.
    pub(crate) fn has_only_defaults(&self) -> String {
        joined(&self.columns, " AND ", |column| self.is_null_or(column, constant_default(column).as_slice()))
    }

    /// A condition that the column is NULL, or has one of these constants.
    pub(crate) fn is_null_or(&self, column: &Column, values: &[impl AsRef<str>]) -> String {
        let others = joined(values, "", |value| format!(" OR {}", self.compared(column, "=", value.as_ref())));
        format!("({} IS NULL{others})", self.column_sql(&column.name))
    }

    /// Not every type of PostgreSQL has an equality.
    fn compared(&self, column: &Column, operator: &str, value: &str) -> String {
        let name = self.column_sql(&column.name);
        match self.engine {
            Engine::Postgres => format!("{name}::text {operator} ({value})::{}::text", column.data_type),
            Engine::Mariadb | Engine::Mysql | Engine::Sqlite => format!("{name} {operator} {value}"),
        }
    }

    /// A row that an older release has deleted, such as a revoked permission, would live on in the copy.
    fn none_deleted(&self, to: &str) -> Assertion {
        let (name, helper, (key, value)) = (self.names[1], self.helper(), self.digests());
        let present = format!(
            "SELECT DISTINCT {key} AS lockstep_key, {value} AS lockstep_value FROM {}",
            self.table_sql(name)
        );
        let deleted = format!(
            "(SELECT count(*) - 1 FROM {helper}) - (SELECT count(*) FROM ({present}) AS lockstep_present)"
        );
        assertion(
            format!(
                "no row of {name} was deleted after it was copied{to} (remove the values that were copied from \
                 such rows, then: DELETE FROM {helper})"
            ),
            format!(
                "SELECT deleted_rows FROM (SELECT {deleted} AS deleted_rows) AS lockstep_count WHERE deleted_rows > 0"
            ),
        )
    }

    fn ddl(&self, name: String, phase: Phase, forward: String, revert: String) -> Draft {
        match lockstep_sql::is_mysql(self.engine) {
            true => Draft::new(name, phase, one_by_one(forward), Some(one_by_one(revert))),
            false => step(name, phase, forward, revert),
        }
    }

    pub(crate) fn helper(&self) -> String {
        helper_table(self.engine, self.names[0], &self.number.to_string())
    }

    fn create(&self) -> String {
        let digest = if lockstep_sql::is_mysql(self.engine) { "binary(16)" } else { "text" };
        format!(
            "CREATE TABLE {} (lockstep_key {digest} NOT NULL, lockstep_value {digest} NOT NULL, PRIMARY KEY (lockstep_key, lockstep_value))",
            self.helper()
        )
    }

    fn drop(&self) -> String {
        format!("DROP TABLE {}", self.helper())
    }

    pub(crate) fn fill(&self, table: &str) -> Vec<String> {
        self.fill_with(&self.digests().1, &self.table_sql(table))
    }

    pub(crate) fn fill_with(&self, value: &str, from: &str) -> Vec<String> {
        self.fill_by(&format!("SELECT {}, {value} FROM {from}", self.digests().0))
    }

    /// Fills the helper with the digests that a query selects. One more row keeps it from being empty.
    pub(crate) fn fill_by(&self, query: &str) -> Vec<String> {
        let helper = self.helper();
        vec![format!("DELETE FROM {helper}"), format!("INSERT INTO {helper} {query} UNION SELECT '', ''")]
    }

    pub(crate) fn table_sql(&self, name: &str) -> String {
        if self.engine == Engine::Postgres { name.to_owned() } else { lockstep_sql::quote(self.engine, name) }
    }

    fn column_sql(&self, name: &str) -> String {
        lockstep_sql::quote(self.engine, self.renamed.get(name).map_or(name, String::as_str))
    }

    pub(crate) fn has_key(&self) -> bool {
        !self.key().is_empty()
    }

    fn key(&self) -> &[String] {
        let key = self.table.constraints.values().find(|known| known.kind == ConstraintKind::PrimaryKey);
        key.map_or(&[], |key| &key.columns)
    }

    /// Of the row's key, and of its copied values.
    fn digests(&self) -> (String, String) {
        self.digests_of("")
    }

    fn digests_of(&self, qualifier: &str) -> (String, String) {
        let sql = |column: &String| format!("{qualifier}{}", self.column_sql(column));
        (self.digest(self.key().iter().map(sql)), self.digest(self.columns.iter().map(|column| sql(&column.name))))
    }

    /// Of columns or other expressions.
    pub(crate) fn digest(&self, columns: impl Iterator<Item = String>) -> String {
        digest(self.engine, columns)
    }

    /// The new release leaves a placeholder in a required column. The old one may write the same value, but leaves the new columns unset.
    fn differs_from_placeholder(&self, column: &Column) -> Option<String> {
        let is_unset = |new: &&Column| {
            let name = self.column_sql(&new.name);
            match new.default.clone().or_else(|| placeholder(self.engine, new)) {
                Some(default) => is_constant(&default).then(|| format!("({name} IS NULL OR {name} = {default})")),
                None => Some(format!("{name} IS NULL")),
            }
        };
        let unset: Vec<String> = self.filled.iter().map(is_unset).collect::<Option<_>>()?;
        let (name, value) = (self.column_sql(&column.name), placeholder(self.engine, column)?);
        (!unset.is_empty()).then(|| format!("{name} <> {value} OR ({name} = {value} AND {})", unset.join(" AND ")))
    }

    /// A condition for the rows that count: those that were noted, and those that the new release cannot have inserted, since it leaves
    /// the columns at their defaults. A computed default cannot be told from a client's value. `None`: only the former.
    fn is_given(&self) -> Option<String> {
        if self.is_whole_table {
            return Some("1 = 1".to_owned());
        }
        let is_given = |column: &&Column| match constant_default(column) {
            Some(default) => self.compared(column, "<>", default),
            None => self
                .differs_from_placeholder(column)
                .unwrap_or_else(|| format!("{} IS NOT NULL", self.column_sql(&column.name))),
        };
        let mut conditions = Vec::from_iter(self.columns.iter().map(is_given));
        if self.has_key() && (!self.misses_inserts || conditions.is_empty()) {
            return None;
        }
        conditions.extend(self.has_key().then(|| self.was_noted()));
        Some(format!("({})", conditions.join(" OR ")))
    }
}

/// A digest of columns or other expressions.
pub(crate) fn digest(engine: Engine, columns: impl Iterator<Item = String>) -> String {
    let columns = Vec::from_iter(columns);
    match engine {
        // The helper's columns pad their values.
        Engine::Mariadb | Engine::Mysql if columns.is_empty() => "CAST('-' AS binary(16))".to_owned(),
        _ if columns.is_empty() => "'-'".to_owned(),
        Engine::Postgres => format!("pg_catalog.md5(ROW({})::text)", columns.join(", ")),
        Engine::Sqlite => joined(&columns, " || ',' || ", |column| format!("quote({column})")),
        Engine::Mariadb | Engine::Mysql => {
            let values = joined(&columns, ", ", |column| format!("IFNULL(SHA2({column}, 224), '-')"));
            format!("UNHEX(LEFT(SHA2(CONCAT({values}), 224), 32))")
        }
    }
}

/// The default of a column, unless that is NULL or computed.
pub(crate) fn constant_default(column: &Column) -> Option<&str> {
    column.default.as_deref().filter(|default| is_constant(default) && !default.eq_ignore_ascii_case("null"))
}

fn is_constant(default: &str) -> bool {
    !default.contains('(') && !default.to_lowercase().contains("current_")
}
