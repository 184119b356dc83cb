//! A table gets another definition: a copy that has it is filled beside it, and takes its place in one transaction.

use crate::rules::reader::Lexeme;
use crate::rules::sqlite::dialect::{column_of, without_orphans};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::{
    Copy, Value, key_for_copy, plain_values, rename_silently, replaceable, same_sequence, values_with_rowid,
};
use crate::rules::sqlite::table::definition::{self, write_default, write_table};
use crate::rules::sqlite::text::{self, definition_of};
use crate::rules::strategy::shadow_column;

/// What a table becomes.
pub(crate) struct Redefinition<'a> {
    pub(crate) found: &'a Found,
    /// The table that takes its place, with its indexes and triggers.
    pub(crate) becomes: &'a Table,
    /// What its rows are made of.
    pub(crate) values: Vec<Value>,
    /// What it is for; the steps are named after it.
    pub(crate) purpose: String,
}

/// The name of the copy.
pub(crate) fn copy_name(table: &str) -> String {
    own("new", &[table])
}

impl Redefinition<'_> {
    /// The steps; `create` makes the copy under [`copy_name`].
    pub(crate) fn steps(&self, create: String) -> Result<Vec<Draft>, Refused> {
        let copy = self.copy()?;
        let name = &self.found.name;
        let mut steps = Vec::new();
        let tighter = self.tighter();
        if !tighter.is_empty() {
            let why = format!("Clients write only what the new definition takes: {}.", tighter.join(", "));
            steps.push(switch(Phase::SwitchWrites, format!("write {name} as it will be")).why(&why));
        }
        let mut made = copy.steps(self.found, vec![create.clone()]);
        for (column, expression) in self.must_be_filled() {
            let key = quoted_list(&copy.key);
            let query = format!("SELECT {key} FROM {} WHERE ({expression}) IS NULL", quote(name));
            made.make.require([assertion(format!("no row of {name} would have NULL in {column}"), query)]);
        }
        steps.extend(made.steps());
        if !self.is_harmless() {
            let why = "Clients must be at home with both definitions when the one takes the other's place.";
            steps.push(switch(Phase::SwitchReads, format!("be ready: {}", self.purpose)).why(why));
        }
        steps.push(self.swap(&copy, create));
        if self.is_needed() {
            steps.push(shadow_column::in_effect(name));
        } else {
            steps.iter_mut().for_each(|draft| draft.step.can_follow_release = true);
        }
        Ok(steps)
    }

    fn copy(&self) -> Result<Copy, Refused> {
        let key = key_for_copy(self.found)?;
        if !key.iter().all(|column| self.is_copied(column)) {
            return Err(refusal!(CopyChangesKey(self.found.name, key.join(", "))));
        }
        let (from, to) = (self.found.name.clone(), copy_name(&self.found.name));
        let replaces = replaceable(&self.found.table, &key);
        Ok(Copy { from, to, key, values: self.values.clone(), replaces, purpose: "forth" })
    }

    fn swap(&self, copy: &Copy, create: String) -> Draft {
        let name = &self.found.name;
        let forward = [copy.stop(), replace(copy, self.becomes)].concat();
        let revert = self.back(copy, create);
        let mut draft = without_orphans(step(&self.purpose, Phase::Contract, forward, revert)).holds(name, LOCK);
        draft.step.needs_approval = draft.step.revert.is_none() || !self.is_harmless();
        if self.is_harmless() {
            draft.step.requires = ClientRequirement::Nothing;
        }
        if self.becomes.indexes.is_empty() {
            return draft
                .why("The copy takes the table's place in one transaction; readers see the one or the other.");
        }
        let why =
            "The copy takes the table's place in one transaction. Its indexes are built in it, under their names.";
        draft.scans(self.found.rows).why(why)
    }

    /// The way back from the new definition to the old one; `None` when rows could stand in its way.
    fn back(&self, copy: &Copy, create_copy: String) -> Option<Vec<String>> {
        let old = &self.found.table;
        let is_filled = |column: &Column| {
            column.nullable || column_of(self.becomes, &column.name).is_some_and(|now| !now.nullable)
        };
        let is_looser = old.columns.iter().all(is_filled)
            && new_constraints(self.becomes, old).is_empty()
            && old.options.keys().all(|option| self.becomes.options.contains_key(option));
        if !is_looser || !old.columns.iter().all(|column| self.is_kept(column)) {
            return None;
        }
        let Ok(create) = write_table(&copy.to, old) else { return None };
        let keeps_rowids = self.values.iter().any(|value| value.column == "rowid");
        let values = if keeps_rowids { values_with_rowid(old) } else { plain_values(old) };
        let again = Copy::new(&self.found.name, &copy.to, &copy.key, values, "back");
        let table_again = [vec![create, again.insert("")], replace(&again, old)].concat();
        // The copy is restored too.
        Some([table_again, vec![create_copy, copy.insert("")], copy.start()].concat())
    }

    /// True when the column gets its old value as it is.
    fn is_copied(&self, column: &str) -> bool {
        self.values.iter().any(|value| value.column.eq_ignore_ascii_case(column) && is_plain(value, column))
    }

    fn is_kept(&self, column: &Column) -> bool {
        column.generated.is_some() || self.is_copied(&column.name)
    }

    /// True when a release that knows the old definition only lives with the new one.
    fn is_harmless(&self) -> bool {
        let is_same = |column: &Column| {
            let now = column_of(self.becomes, &column.name).filter(|now| now.data_type == column.data_type);
            now.is_some_and(|now| now.generated.is_some() == column.generated.is_some()) && self.is_kept(column)
        };
        let is_optional = |column: &Column| {
            let is_old = self.found.column(&column.name).is_ok();
            is_old || column.nullable || column.default.is_some() || column.generated.is_some()
        };
        self.tighter().is_empty()
            && self.found.table.columns.iter().all(is_same)
            && self.becomes.columns.iter().all(is_optional)
    }

    /// True when the new release cannot work with the old definition, not even for a while.
    fn is_needed(&self) -> bool {
        let is_required =
            |column: &Column| !column.nullable && column.default.is_none() && column.generated.is_none();
        let is_converted = |column: &Column| {
            let value = self.values.iter().find(|value| value.column.eq_ignore_ascii_case(&column.name));
            value.is_some_and(|value| !is_plain(value, &column.name) && !replaces_null(value))
        };
        let is_other = |old: &Column| match column_of(self.becomes, &old.name) {
            None => is_required(old),
            Some(new) => {
                let is_looser = (new.nullable && !old.nullable) || (is_required(old) && !is_required(new));
                Affinity::of(old) != Affinity::of(new) || is_converted(old) || (is_looser && !self.is_row_id(old))
            }
        };
        self.found.table.columns.iter().any(is_other)
            || self.becomes.columns.iter().any(|new| self.found.column(&new.name).is_err())
    }

    /// What old releases may write and the new definition does not take.
    fn tighter(&self) -> Vec<String> {
        let mut tighter: Vec<String> = new_constraints(&self.found.table, self.becomes);
        tighter.extend(self.must_be_filled().into_iter().map(|(column, _)| format!("{column} NOT NULL")));
        let options = self.becomes.options.keys().filter(|option| option.as_str() == "strict");
        tighter.extend(options.filter(|option| !self.found.table.options.contains_key(*option)).cloned());
        tighter
    }

    /// Columns that must have a value, and whose value may be NULL now.
    fn must_be_filled(&self) -> Vec<(String, String)> {
        let may_be_null = |value: &Value| {
            let source = self.found.table.columns.iter().find(|column| is_plain(value, &column.name));
            source.is_none_or(|column| column.nullable && !self.is_row_id(column))
        };
        let must = self.becomes.columns.iter().filter(|column| !column.nullable && column.generated.is_none());
        must.filter_map(|column| {
            let value = self.values.iter().find(|value| value.column.eq_ignore_ascii_case(&column.name))?;
            let is_default = column.default.as_deref().map(|text| format!("({})", write_default(text)));
            if is_default.as_ref() == Some(&value.expression) {
                return None;
            }
            may_be_null(value).then(|| (column.name.clone(), value.expression.clone()))
        })
        .collect()
    }

    /// An `INTEGER PRIMARY KEY` is never NULL.
    fn is_row_id(&self, column: &Column) -> bool {
        column.data_type == "integer"
            && definition::key(&self.found.table).is_some_and(|key| key.len() == 1 && key[0] == column.name)
    }
}

/// The statements by which a copy with the definition `table` replaces its original.
fn replace(Copy { from, to, .. }: &Copy, table: &Table) -> Vec<String> {
    let drop = vec![format!("DROP TABLE {}", quote(from))];
    [same_sequence(table, from, to), drop, rename_silently(&[(to, from)]), belongings(table)].concat()
}

/// Constraints of `after` that `before` has not, as people read them.
fn new_constraints(before: &Table, after: &Table) -> Vec<String> {
    let form = |constraint: &Constraint| text::executable(&constraint.describe()).to_lowercase();
    let known: Vec<String> = before.constraints.values().map(form).collect();
    let added = after.constraints.values().filter(|constraint| !known.contains(&form(constraint)));
    added.map(|constraint| constraint.describe()).collect()
}

/// True when the value is this column as it is.
fn is_plain(value: &Value, column: &str) -> bool {
    matches!(text::tokens(&value.expression).as_slice(), [token] if token.names(column))
}

/// True when the value is its own column, unless that is NULL.
fn replaces_null(value: &Value) -> bool {
    matches!(text::tokens(&value.expression).as_slice(), [function, _, first, comma, ..]
        if (function.names("coalesce") || function.names("ifnull")) && first.names(&value.column) && comma.is_symbol(","))
}

/// What a column converts values to. SQLite's manual has the rules under "type affinity".
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Affinity {
    Integer,
    Text,
    Blob,
    Real,
    Numeric,
}

impl Affinity {
    pub(crate) fn of(column: &Column) -> Self {
        let name = column.data_type.to_lowercase();
        let has = |words: &[&str]| words.iter().any(|word| name.contains(word));
        match () {
            () if has(&["int"]) => Self::Integer,
            () if has(&["char", "clob", "text"]) => Self::Text,
            () if has(&["blob"]) || name.is_empty() => Self::Blob,
            () if has(&["real", "floa", "doub"]) => Self::Real,
            () => Self::Numeric,
        }
    }

    /// True when it turns text into numbers where it can.
    pub(crate) fn is_number(self) -> bool {
        !matches!(self, Self::Text | Self::Blob)
    }
}

/// What makes a table's indexes and triggers.
pub(crate) fn belongings(table: &Table) -> Vec<String> {
    let indexes = table.indexes.iter().map(|(name, index)| definition_of(name, &index.definition));
    indexes.chain(table.triggers.iter().map(|(name, trigger)| definition_of(name, trigger))).collect()
}
