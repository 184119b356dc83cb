//! SET and DROP NOT NULL, ADD CHECK and DROP CONSTRAINT. SQLite only edits the table's text, so a table is rebuilt only where no
//! statement could revert that.

use crate::catalog::column::Attributes;
use crate::draft::{Drafts, Finish};
use crate::fold::sqlite::constraint as fold;
use crate::name::quote;
use crate::rules::rule::{Planned, nothing, on};
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo};
use crate::rules::sqlite::table::copy::{Value, values_with_rowid};
use crate::rules::sqlite::table::definition::added_columns;
use crate::rules::sqlite::table::redefine::Redefinition;
use crate::rules::strategy::backfill;
use crate::wording::{hazard, notice, refusal};
use lockstep_core::schema::{Column, Constraint, ConstraintKind};
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::table::ConstraintChange;
use lockstep_sql::sqlite::text::executable;

const SCANS: &str = "Writes are blocked while SQLite checks every row; reads are not.";
const EDITS_TEXT: &str = "Only the definition changes: the table is not scanned.";

pub(crate) fn plan(rule: &mut RuleContext<'_>, table: &str, change: &ConstraintChange) -> Planned {
    let before = rule.table(table)?;
    fold::change(rule.catalog, table, change)?;
    let alteration = Alteration { rule, before: &before, after: &rule.table(table)? };
    match change {
        ConstraintChange::SetNotNull(column) | ConstraintChange::DropNotNull(column) => {
            alteration.nullability(column)
        }
        ConstraintChange::AddCheck { name: Some(name), check } => Ok(alteration.add_check(name, check)),
        ConstraintChange::AddCheck { name: None, .. } => {
            alteration.rebuild(format!("add a check to {before}"), None)
        }
        ConstraintChange::Drop(name) => match fold::droppable(&before.name, &before.table, name)? {
            (_, check) if check.kind == ConstraintKind::Check => Ok(alteration.drop_check(name, check)),
            _ => alteration.rebuild(format!("drop constraint {name} of {before}"), None),
        },
    }
}

/// A table around one statement.
struct Alteration<'a> {
    rule: &'a RuleContext<'a>,
    before: &'a TableInfo,
    after: &'a TableInfo,
}

impl Alteration<'_> {
    fn alter(&self, clause: &str) -> String {
        format!("ALTER TABLE {} {clause}", self.before.sql())
    }

    fn nullability(&self, name: &str) -> Planned {
        let (found, column) = (self.before, self.before.column(name)?);
        let shown = found.display_name(&column.name);
        if column.nullable == self.after.column(name)?.nullable {
            let state = if column.nullable { "nullable" } else { "NOT NULL" };
            return Ok(nothing(found, notice!(AlreadySet { name: shown, state })));
        }
        if column.nullable {
            return self.set_not_null(column);
        }

        // It may belong to the NOT NULL, and would go with it.
        if let Some(action) = Attributes::of(column).on_conflict {
            return Err(refusal!(Unwritable { what: format!("{} on conflict {action}", column.name) }));
        }
        let [set, drop] = self.not_null_statements(column);
        let step = found.step(format!("drop NOT NULL on {shown}"), Phase::Expand, drop, set).why(EDITS_TEXT);
        Ok(on(found, vec![step]).with_hazards((!found.is_new).then(|| hazard!(UnexpectedNull { column: shown }))))
    }

    fn not_null_statements(&self, column: &Column) -> [String; 2] {
        ["SET", "DROP"].map(|verb| self.alter(&format!("ALTER COLUMN {} {verb} NOT NULL", quote(&column.name))))
    }

    fn set_not_null(&self, column: &Column) -> Planned {
        let (found, name) = (self.before, quote(&column.name));
        let shown = found.display_name(&column.name);
        let title = format!("set NOT NULL on {shown}");
        if let Some(filled) = self.rule.backfill_of(&column.name) {
            let value = Value { column: column.name.clone(), expression: format!("coalesce({name}, {filled})") };
            return self.rebuild(title, Some(value));
        }

        let [set, drop] = self.not_null_statements(column);
        if found.is_new {
            let why = "The table is new, so no client is blocked.";
            return Ok(on(found, vec![found.step(title, Phase::Expand, set, drop).why(why)]));
        }
        let step = found
            .step(title, Phase::Validate, set, drop)
            .with_precondition(found.no_null(&column.name))
            .scans(found.rows)
            .can_follow_release()
            .finishes(Finish::NotNull { table: found.to_string(), column: column.name.clone() })
            .why(SCANS);
        Ok(on(found, vec![backfill::forbid_null(&shown), step])
            .instead_of(LOCK.scanning(found, found.rows))
            .with_hazard(hazard!(NullStopsChange { column: shown, name })))
    }

    fn check_statements(&self, name: &str, check: &Constraint) -> [String; 2] {
        let (name, condition) = (quote(name), executable(&check.definition));
        [format!("ADD CONSTRAINT {name} CHECK {condition}"), format!("DROP CONSTRAINT {name}")]
            .map(|clause| self.alter(&clause))
    }

    fn add_check(&self, name: &str, check: &Constraint) -> Drafts {
        let (found, [add, drop]) = (self.before, self.check_statements(name, check));
        let title = format!("add constraint {name} to {found}");
        if found.is_new {
            let why = "The table is new, so no client is blocked.";
            return on(found, vec![found.step(title, Phase::Expand, add, drop).why(why)]);
        }
        let is_broken = format!("NOT {}", executable(&check.definition));
        let step = found
            .step(title, Phase::Validate, add, drop)
            .with_precondition(found.no_row(format!("every row of {found} satisfies {name}"), is_broken))
            .makes("constraint", name, Some(&found.name))
            .scans(found.rows)
            .can_follow_release()
            .why(SCANS);
        on(found, vec![step])
            .instead_of(LOCK.scanning(found, found.rows))
            .with_hazard(hazard!(ViolationsFail { name }))
    }

    fn drop_check(&self, name: &str, check: &Constraint) -> Drafts {
        let (found, [add, drop]) = (self.before, self.check_statements(name, check));
        let step = found
            .step(format!("drop constraint {name} of {found}"), Phase::Expand, drop, add)
            .drops_object("constraint", name, Some(&found.name))
            .why(EDITS_TEXT);
        on(found, vec![step]).with_hazards((!found.is_new).then(|| hazard!(ViolationsBlockRollback { name })))
    }

    /// `filled` replaces the values of its column.
    fn rebuild(&self, purpose: String, filled: Option<Value>) -> Planned {
        let (found, becomes) = (self.before, &self.after.table);
        let mut values = values_with_rowid(becomes);
        if let Some(filled) = filled {
            values.retain(|value| value.column != filled.column);
            values.push(filled);
        }
        let added = added_columns(self.rule.catalog, &found.name);
        let redefinition = Redefinition { found, becomes, values, added, purpose };
        Ok(on(found, redefinition.steps()?)
            .with_hazard(hazard!(Rebuilt { table: found }))
            .with_hazards(redefinition.hazards()))
    }
}
