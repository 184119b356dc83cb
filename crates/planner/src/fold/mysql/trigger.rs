//! Triggers in the catalog, which numbers those that fire at the same time.

use crate::catalog::{Catalog, Known};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::Table;
use lockstep_sql::mysql::object::{CreateTrigger, TriggerOrder};
use std::collections::BTreeMap;

/// A trigger as the catalog has it.
pub(crate) struct Trigger<'a> {
    pub(crate) name: &'a str,
    /// E.g. `BEFORE INSERT`.
    pub(crate) when: &'a str,
    /// Its place among those that fire at the same time.
    pub(crate) number: usize,
    /// Its body, and its mode unless that is the default.
    pub(crate) action: &'a str,
}

impl<'a> Trigger<'a> {
    fn of(name: &'a str, text: &'a str) -> Self {
        let (when, rest) = text.split_once(" FOR EACH ROW").unwrap_or((text, ""));
        let numbered = rest.strip_prefix(" (number ").and_then(|rest| rest.split_once(") "));
        let (number, action) = numbered.unwrap_or(("1", rest));
        Self { name, when, number: number.parse().unwrap_or(1), action: action.trim() }
    }

    /// In the order in which they fire.
    pub(crate) fn all(table: &'a Table) -> Vec<Self> {
        let mut all: Vec<Self> = table.triggers.iter().map(|(name, text)| Self::of(name, text)).collect();
        all.sort_by_key(|trigger| trigger.number);
        all
    }
}

/// The table that has this trigger.
pub(crate) fn table_of(catalog: &Catalog, name: &str) -> Option<String> {
    let mut tables = catalog.schema.tables.iter();
    tables.find(|(_, known)| known.triggers.contains_key(name)).map(|(table, _)| table.clone())
}

pub(crate) fn create(catalog: &mut Catalog, create: &CreateTrigger) -> Result<(), Refused> {
    let CreateTrigger { object, table, .. } = create;
    match table_of(catalog, &object.name) {
        Some(_) if object.if_not_exists => return Ok(()),
        Some(_) if !object.or_replace => return Err(refusal!(TriggerTaken { name: object.name })),
        _ if catalog.table(table) == Known::Absent => return Err(refusal!(NoTable { table })),
        Some(_) => remove(catalog, &object.name),
        None => {}
    }
    if let Some(table) = catalog.schema.tables.get_mut(table) {
        add(table, create);
    }
    Ok(())
}

fn add(table: &mut Table, CreateTrigger { object, when, order, body, .. }: &CreateTrigger) {
    let mut all = Trigger::all(table);
    let position = |other: &str| all.iter().position(|known| known.name == other);
    let place = match order {
        Some(TriggerOrder::Follows(other)) => position(other).map(|at| at + 1),
        Some(TriggerOrder::Precedes(other)) => position(other),
        None => None,
    };
    all.insert(place.unwrap_or(all.len()), Trigger { name: &object.name, when, number: 0, action: body });
    table.triggers = numbered(&all);
}

pub(super) fn remove(catalog: &mut Catalog, name: &str) {
    for table in catalog.schema.tables.values_mut() {
        if table.triggers.remove(name).is_some() {
            table.triggers = numbered(&Trigger::all(table));
        }
    }
}

/// As the catalog has triggers that fire in this order.
fn numbered(all: &[Trigger<'_>]) -> BTreeMap<String, String> {
    let entry = |(at, Trigger { name, when, action, .. }): (usize, &Trigger<'_>)| {
        let before = all[..at].iter().filter(|other| other.when == *when).count();
        let number = if before == 0 { String::new() } else { format!(" (number {})", before + 1) };
        ((*name).to_owned(), format!("{when} FOR EACH ROW{number} {action}"))
    };
    all.iter().enumerate().map(entry).collect()
}
