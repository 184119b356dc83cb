//! Checks that a step takes along no object that its plan did not know.
//!
//! A node can have more than the schema that a plan was made for: what `drift.ignore` hides, and what somebody created a moment ago.
//! The server would drop such an object with its column or table, without a word. So the plan lists the names that it knows, and each
//! node looks in its own catalog for others. Lockstep's own objects, whose names begin with `lockstep_`, always count as known.

mod mysql;
mod postgres;
mod sqlite;

use crate::catalog::Catalog;
use crate::draft::{Draft, catalog_assertion};
use crate::name::{has_word, joined};
use crate::rules::dialect::Dialect;
use crate::rules::rule::{RuleContext, TableInfo};
use crate::rules::strategy::guard;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_core::step::Assertion;
use lockstep_sql::guard::Query;
use std::collections::BTreeSet;

const REMEDY: &str = "drop it, and create it again after the change if you need it";
const ROLLBACK_REMEDY: &str = "drop it, and create it again after the rollback if you need it";

/// The objects on a table that a plan knows.
pub(crate) struct KnownObjects<'a, D: Dialect> {
    /// Unlike the dialect, it tells MariaDB from MySQL.
    engine: Engine,
    found: &'a TableInfo<D>,
    names: BTreeSet<String>,
    /// A query for more names, which each node answers for itself.
    selected: Option<String>,
    remedy: &'static str,
}

impl<'a, D: Dialect> KnownObjects<'a, D> {
    /// None of the table's own.
    pub(crate) fn none(found: &'a TableInfo<D>) -> Self {
        Self { engine: D::ENGINE, found, names: BTreeSet::new(), selected: None, remedy: REMEDY }
    }

    /// What the table's own definition has.
    pub(crate) fn of_table(found: &'a TableInfo<D>) -> Self {
        Self::none(found).and(parts(&found.table))
    }

    /// Also what its partitions have, what is no part of a table, and what goes with an earlier statement of the change.
    pub(crate) fn of(rule: &RuleContext<'_, D>, found: &'a TableInfo<D>) -> Self {
        let statistics = rule.catalog.objects("statistics").map(|(key, _)| key.clone());
        Self::of_views(rule, found)
            .and(parts(&found.table))
            .and(around(rule.catalog, &found.to_string()))
            .and(statistics)
    }

    /// The views of the table on MariaDB and MySQL, whose catalogs do not say exactly which columns a view uses.
    fn of_views(rule: &RuleContext<'_, D>, found: &'a TableInfo<D>) -> Self {
        let views = rule.catalog.objects("view").filter(|_| lockstep_sql::is_mysql(D::ENGINE));
        let views = views.filter(|(_, text)| has_word(text, &found.to_string())).map(|(name, _)| name.clone());
        Self { engine: rule.target.engine, ..Self::none(found) }.and(views)
    }

    /// For the guard of a revert.
    pub(crate) fn in_rollback(self) -> Self {
        Self { remedy: ROLLBACK_REMEDY, ..self }
    }

    pub(crate) fn and(mut self, names: impl IntoIterator<Item = String>) -> Self {
        self.names.extend(names);
        self
    }

    /// Adds the names that a query returns.
    pub(crate) fn and_selected(self, selected: Option<String>) -> Self {
        Self { selected, ..self }
    }

    pub(crate) fn names(&self) -> &BTreeSet<String> {
        &self.names
    }

    /// Asserts that nothing else is on a column. `shown` is its name for people, and `present` its name when the step runs.
    pub(crate) fn only_on_column(&self, shown: &str, present: &str) -> Assertion {
        let (table, key) = (self.found.sql(), self.found.to_string());
        let objects = match D::ENGINE {
            Engine::Postgres => postgres::on_column(&table, present),
            Engine::Mariadb | Engine::Mysql => mysql::on_column(self.engine, &key, present),
            Engine::Sqlite => sqlite::on_column(&key, present),
        };
        self.only(shown, &objects)
    }

    /// Asserts that nothing else is on the table, which is called `present` when the step runs.
    pub(crate) fn only_on_table(&self, present: &D::Name) -> Assertion {
        let objects = match D::ENGINE {
            Engine::Postgres => postgres::on_table(&D::table_sql(present)),
            Engine::Mariadb | Engine::Mysql => mysql::on_table(self.engine, &present.to_string()),
            Engine::Sqlite => sqlite::on_table(&present.to_string()),
        };
        self.only(&self.found.to_string(), &objects)
    }

    /// Asserts that the table `original` has nothing else that its `copy` lacks. MariaDB and MySQL, where a copy starts with all indexes.
    pub(crate) fn only_left_by_copy(&self, original: &str, copy: &str) -> Assertion {
        self.only(&self.found.to_string(), &mysql::left_by_copy(self.engine, original, copy))
    }

    /// `objects` is a query with the columns `name` and `description`.
    fn only(&self, shown: &str, objects: &str) -> Assertion {
        let literal = |text: &str| lockstep_sql::literal(D::ENGINE, text);
        let rest = literal(&format!(" depends on {shown}, and the plan does not know it"));
        let problem = match D::ENGINE {
            Engine::Mariadb | Engine::Mysql => format!("CONCAT(description, {rest})"),
            Engine::Postgres | Engine::Sqlite => format!("description || {rest}"),
        };
        let mut rows = format!(
            "FROM ({objects}) AS objects WHERE substr(name, 1, 9) <> 'lockstep_' AND substr(name, 1, 10) <> '~lockstep_'"
        );
        if !self.names.is_empty() {
            rows += &format!(" AND name NOT IN ({})", joined(&self.names, ", ", |name| literal(name)));
        }
        rows.extend(self.selected.iter().map(|query| format!(" AND name NOT IN ({query})")));
        let query = Query { problem: &problem, remedy: &literal(self.remedy), rows: &rows };
        catalog_assertion(format!("the plan knows every object that depends on {shown}"), query.to_string())
    }
}

/// The guard of a revert that drops a column which the change added. All later steps are reverted by then, so whatever is on the column
/// is somebody else's. `shown` is its name for people.
pub(crate) fn on_new_column<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &TableInfo<D>,
    shown: &str,
    column: &str,
) -> String {
    let check = KnownObjects::of_views(rule, found).in_rollback().only_on_column(shown, column);
    guard::under_lock::<D>(&found.name, &check)
}

/// Gives [that guard](on_new_column) to the step that adds a column to a table in use.
pub(crate) fn guard_added_column<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &TableInfo<D>,
    column: &str,
    add: &mut Draft,
) {
    if !found.is_new {
        guard::protect_revert(add, on_new_column(rule, found, &found.display_name(column), column));
    }
}

/// The names of what belongs to a table without being part of its definition: rules, partitions with their parts, and postponed drops.
fn around(catalog: &Catalog, table: &str) -> Vec<String> {
    let suffix = format!(" of {table}");
    let rules = catalog.objects("rule").filter_map(|(key, _)| key.strip_suffix(&suffix));
    let postponed = catalog.outgoing.iter().chain(&catalog.outgoing_keys);
    let postponed = postponed.filter(|(of, _)| of == table).map(|(_, name)| name.as_str());
    let mut names: Vec<String> = rules.chain(postponed).map(str::to_owned).collect();
    // PostgreSQL's name for the rule behind every view.
    names.extend((!catalog.exchanged_views.is_empty()).then(|| "_RETURN".to_owned()));
    for (key, child) in catalog.schema.tables.iter().filter(|(_, child)| child.parents().any(|of| of == table)) {
        names.push(key.clone());
        names.extend(parts(child).chain(around(catalog, key)));
    }
    names
}

/// The names of a table's indexes, constraints, triggers and policies.
pub(crate) fn parts(table: &Table) -> impl Iterator<Item = String> {
    let policies = table.options.keys().filter_map(|option| option.strip_prefix("policy "));
    let others = table.indexes.keys().chain(table.constraints.keys()).chain(table.triggers.keys());
    others.map(String::as_str).chain(policies).map(str::to_owned)
}
