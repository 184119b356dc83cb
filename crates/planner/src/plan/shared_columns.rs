//! A table that both releases use has one definition at a time. Whatever the rules do, comparing the catalogs before and after an upgrade
//! shows the defaults, precisions, collations and triggers that one release gets from the other.

use super::operation::waits_for_clients;
use super::{Redefinition, arrange};
use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::catalog::default::normalized;
use crate::draft::{Draft, Drafted, Drafts, Finish};
use crate::name::{bare, first_word, has_word, is_same};
use crate::rules::placeholder;
use crate::rules::precision;
use crate::rules::rewrite::edit::{ColumnEdit, Edit};
use crate::rules::sqlite;
use crate::script::ScriptStatement;
use crate::wording::{Hazard, hazard};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::mysql::data_type::replaces_null;

/// Names each such effect of an upgrade, at the last statement that causes it.
pub(super) fn warn(engine: Engine, drafted: &mut Drafted<'_>, before: &Catalog, after: &Catalog) {
    for (table, old) in before.schema.tables_unlike(&after.schema) {
        let Some((last_name, new)) =
            after.schema.tables.get_key_value(table).or_else(|| renamed(drafted, table, before, after))
        else {
            continue;
        };
        let is_own = |touched: &String| touched == table || touched == last_name;
        let touches_table = |drafts: &Drafts| {
            drafts.touches.iter().chain(drafts.steps.iter().flat_map(|draft| &draft.step.targets)).any(is_own)
        };
        let statements =
            drafted.iter_mut().filter(|(statement, drafts)| statement.is_of_upgrade() && touches_table(drafts));
        let mut shared = SharedTable {
            engine,
            table,
            last_name,
            statements: statements.map(|(statement, drafts)| (*statement, drafts)).collect(),
        };
        old.columns.iter().for_each(|column| shared.compare_column(column, new));
        let is_added = |column: &&Column| old.columns.iter().all(|own| !is_same(engine, &own.name, &column.name));
        new.columns.iter().filter(is_added).for_each(|column| shared.check_added_column(column));
        shared.compare_triggers(old, new);
    }
}

/// The table that the statements rename this one to.
fn renamed<'a>(
    drafted: &Drafted<'_>,
    table: &String,
    before: &Catalog,
    after: &'a Catalog,
) -> Option<(&'a String, &'a Table)> {
    let renames = drafted
        .iter()
        .filter(|(statement, drafts)| drafts.touches.contains(table) && has_word(&statement.sql, "rename"));
    let mut names = renames
        .flat_map(|(statement, drafts)| drafts.touches.iter().filter(|name| has_word(&statement.sql, bare(name))));
    names.find_map(|name| {
        after.schema.tables.get_key_value(name).filter(|_| !before.schema.tables.contains_key(name))
    })
}

struct SharedTable<'a> {
    engine: Engine,
    table: &'a str,
    last_name: &'a str,
    /// Those that touch it.
    statements: Vec<(&'a ScriptStatement, &'a mut Drafts)>,
}

impl SharedTable<'_> {
    fn compare_column(&mut self, old: &Column, changed: &Table) {
        let (engine, column) = (self.engine, format!("{}.{}", self.table, old.name));
        let find = |name: &str| changed.columns.iter().find(|new| is_same(engine, &new.name, name));
        let Some(new) = find(&old.name).or_else(|| find(self.last_name_of(&old.name))) else { return };
        let names_it = |sql: &str| has_word(sql, &old.name) || has_word(sql, &new.name);

        if let Some([from, to]) = changed_default(engine, old, new) {
            let sets_default = |sql: &str| has_word(sql, "default") || has_word(sql, "enum");
            self.warn(&old.name, hazard!(DefaultChanges { column, from, to }), |sql, _| {
                names_it(sql) && sets_default(sql)
            });
        }
        if let Some(default) = dropped_default(engine, old, new) {
            self.warn(&old.name, hazard!(DefaultStays { column, default }), |sql, drafts| {
                names_it(sql) && drafts.steps.iter().any(waits_for_clients)
            });
        }
        if precision::grows(engine, &old.data_type, &new.data_type) {
            self.warn(&old.name, hazard!(RoundedUntilFinish { column, data_type: old.data_type }), |_, drafts| {
                swaps_after_deployment(drafts, &old.name)
            });
        }

        if replaces_null(engine, old) && new.nullable {
            let what = format!("the meaning of NULL in {column} (it stored the current time)");
            self.warn(&old.name, hazard!(DefinitionShared { what }), |sql, _| names_it(sql));
        }

        let [one, other] = [old, new].map(Attributes::of);
        if one.on_update.is_some() != other.on_update.is_some() {
            self.warn(
                &old.name,
                hazard!(DefinitionShared { what: format!("ON UPDATE of {column}") }),
                |sql, _| names_it(sql),
            );
        }
        let collation = |column: &Column| match engine {
            Engine::Sqlite => sqlite::collation(column),
            _ => Attributes::of(column).collation.map(|name| bare(name).to_lowercase()),
        };
        if collation(old) != collation(new) {
            self.warn(
                &old.name,
                hazard!(DefinitionShared { what: format!("the collation of {column}") }),
                |sql, _| names_it(sql),
            );
        }
    }

    /// A required column keeps its default for the old release, even if a later statement makes the column optional.
    fn check_added_column(&mut self, new: &Column) {
        let engine = self.engine;
        let drops_default = |draft: &Draft| match &draft.finish {
            Some(Finish::NoDefault { column, is_nullable: false, .. } | Finish::Placeholder { column, .. }) => {
                is_same(engine, column, &new.name)
            }
            _ => false,
        };
        if expects_null(engine, new) {
            let hazard = hazard!(DefaultStays {
                column: format!("{}.{}", self.table, new.name),
                default: "its first default"
            });
            self.warn(&new.name, hazard, |_, drafts| drafts.steps.iter().any(drops_default));
        }
    }

    fn compare_triggers(&mut self, old: &Table, new: &Table) {
        for name in old.triggers.keys().filter(|name| !new.triggers.contains_key(*name)) {
            self.warn(
                name,
                hazard!(DefinitionShared { what: format!("trigger {name} of {}", self.table) }),
                |sql, _| has_word(sql, name) && first_word(sql) == "drop",
            );
        }
    }

    fn last_name_of<'s>(&'s self, column: &'s str) -> &'s str {
        let renames = self.statements.iter().flat_map(|(statement, _)| Edit::renames(statement));
        renames.fold(column, |name, Edit { table, change }| match change {
            ColumnEdit::Rename { from, to }
                if is_same(self.engine, from, name)
                    && [self.table, self.last_name].iter().any(|own| bare(own).eq_ignore_ascii_case(table)) =>
            {
                to
            }
            _ => name,
        })
    }

    fn warn(&mut self, part: &str, hazard: Hazard, is_cause: impl Fn(&str, &Drafts) -> bool) {
        if let Some((_, drafts)) =
            self.statements.iter_mut().rfind(|(statement, drafts)| is_cause(&statement.sql, drafts))
        {
            drafts.warn(hazard);
            let tables = [self.table, self.last_name].map(str::to_owned);
            drafts.redefines.push(Redefinition::Part { tables, name: part.to_owned() });
        }
    }
}

fn swaps_after_deployment(drafts: &Drafts, name: &str) -> bool {
    let swaps = |hazard: &Hazard| match hazard {
        Hazard::WidensLater { column, .. }
        | Hazard::BothTypes { column, .. }
        | Hazard::CopyHasOtherType { what: column } => has_word(column, name),
        _ => false,
    };
    let mut late = drafts.steps.iter().skip_while(|draft| !waits_for_clients(draft));
    drafts.hazards.iter().any(swaps) && !late.any(arrange::is_needed)
}

/// Both defaults, if they differ and the running release can omit the column.
pub(super) fn changed_default(engine: Engine, old: &Column, new: &Column) -> Option<[String; 2]> {
    // MySQL gives a required enum its first label.
    let default = |column: &Column| {
        column
            .default
            .clone()
            .or_else(|| placeholder(engine, column).filter(|_| column.data_type.starts_with("enum(")))
    };
    let (from, to) = (default(old).or(old.nullable.then(|| "NULL".to_owned()))?, default(new)?);
    (normalized(engine, &from) != normalized(engine, &to)).then_some([from, to])
}

/// The old default, if the new release expects NULL in its place.
fn dropped_default<'a>(engine: Engine, old: &'a Column, new: &Column) -> Option<&'a String> {
    old.default.as_ref().filter(|default| normalized(engine, default) != "null" && expects_null(engine, new))
}

/// True when a row that omits the column gets NULL.
fn expects_null(engine: Engine, column: &Column) -> bool {
    column.nullable && column.default.as_ref().is_none_or(|default| normalized(engine, default) == "null")
}
