//! Triggers of the application on a table that is copied: for every write they fire once, on the table before the copy has its name, on the copy after.
//!
//! A trigger belongs to its table and moves with it. So the copy gets another one with the same body, which does nothing for rows that are brought
//! over, nor once the table that has the name also has the trigger by its own name.

use crate::draft::Draft;
use crate::name::{backquote as q, own};
use crate::rules::mysql::dialect::step;
use crate::rules::mysql::lock::EXCLUSIVE;
use crate::rules::mysql::text::{executable, literal};
use lockstep_core::schema::Table;
use lockstep_core::step::Phase;

/// Not NULL while a session brings rows over. The executor sets it for batches.
const COPIES: &str = "@lockstep_copies";

/// A trigger as the catalog has it.
pub(crate) struct Trigger<'a> {
    name: &'a str,
    /// E.g. `BEFORE INSERT`.
    when: &'a str,
    /// Its place among those that fire at the same time.
    number: u32,
    body: String,
}

impl<'a> Trigger<'a> {
    pub(crate) fn of(name: &'a str, text: &'a str) -> Self {
        let text = text.split(" (sql_mode ").next().unwrap_or(text);
        let (when, rest) = text.split_once(" FOR EACH ROW").unwrap_or((text, ""));
        let numbered = rest.strip_prefix(" (number ").and_then(|rest| rest.split_once(") "));
        let (number, body) = numbered.unwrap_or(("1", rest));
        Self { name, when, number: number.parse().unwrap_or(1), body: executable(body.trim()) }
    }

    /// In the order in which they are to be made.
    fn all(table: &'a Table) -> Vec<Self> {
        let mut all: Vec<Self> = table.triggers.iter().map(|(name, text)| Self::of(name, text)).collect();
        all.sort_by_key(|trigger| trigger.number);
        all
    }

    /// The statement that makes it.
    pub(crate) fn create(&self, table: &str) -> String {
        let Self { name, when, body, .. } = self;
        format!("CREATE TRIGGER {} {when} ON {} FOR EACH ROW {body}", q(name), q(table))
    }

    fn name_on_copy(&self) -> String {
        own("trigger", &[self.name])
    }

    /// The one that stands in for it on the copy of `table`, which has the name `on` at the moment.
    fn create_on_copy(&self, table: &str, on: &str) -> String {
        let (name, own) = (self.name_on_copy(), literal(self.name));
        format!(
            "CREATE TRIGGER {} {} ON {} FOR EACH ROW IF {COPIES} IS NULL AND NOT EXISTS (SELECT 1 FROM information_schema.TRIGGERS \
             WHERE EVENT_OBJECT_SCHEMA = DATABASE() AND EVENT_OBJECT_TABLE = {} AND TRIGGER_NAME = {own}) THEN {}; END IF",
            q(&name),
            self.when,
            q(on),
            literal(table),
            self.body
        )
    }
}

/// Those that stand in for a table's triggers on its copy.
pub(crate) fn on_copy(table: &Table, name: &str, copy: &str) -> Vec<String> {
    Trigger::all(table).iter().map(|trigger| trigger.create_on_copy(name, copy)).collect()
}

/// What a trigger does to bring a row over, while those on the copy do nothing.
pub(crate) fn quietly(body: &str) -> String {
    format!(
        "BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SET {COPIES} = NULL; RESIGNAL; END; SET {COPIES} = 1; {body}; \
         SET {COPIES} = NULL; END"
    )
}

/// Once the copy has the name `name`, and what was the table is `old`: the triggers get their own names.
pub(crate) fn named(table: &Table, name: &str, old: &str) -> Option<Draft> {
    let (mut forward, mut revert) = (Vec::new(), Vec::new());
    for trigger in Trigger::all(table) {
        let drop = |name: &str| format!("DROP TRIGGER {}", q(name));
        let on_copy = trigger.name_on_copy();
        forward.extend([drop(trigger.name), trigger.create(name), drop(&on_copy)]);
        revert.splice(0..0, [trigger.create_on_copy(name, name), drop(trigger.name), trigger.create(old)]);
    }
    Some(
        (!forward.is_empty())
            .then(|| step(format!("triggers of {name}"), Phase::Contract, forward, revert))?
            .holds(name, EXCLUSIVE)
            .why("They fired for the copy under other names from the moment on at which it had the name.")
            .restored_at_once()
            .unmerged(),
    )
}
