//! ALTER TABLE RENAME COLUMN: for a while the table has both.
//!
//! A table with both columns, each optional, stands under the table's name while releases of both kinds are at work; triggers keep
//! the two columns equal. Renames that follow each other share it, so that applications learn of all of them at once. The table itself waits aside, kept equal too. When all know the new name it comes back, and is renamed
//! as written: what SQLite then has is what the plain statement gives.

use crate::rules::sqlite::dialect::{offers, users_of, without_orphans};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::{
    self, Copy, copied_indexes, key_for_copy, rename_silently, same_sequence,
};
use crate::rules::sqlite::table::definition::{self, References, write_default, write_table};
use crate::rules::sqlite::text::{Reader, differ, uses, with_name};

/// `ALTER TABLE table RENAME [COLUMN] from TO to`: the table, and the two names.
pub(crate) fn read(statement: &Statement) -> Option<(String, (String, String))> {
    let tokens = tokens(&statement.sql);
    let mut reader = Reader::after(&tokens, &["alter", "table"])?;
    let table = reader.object()?;
    (reader.word("rename") && !reader.is_word("to")).then_some(())?;
    reader.word("column");
    let (from, _, to) = (reader.name()?, reader.one_of(&["to"])?, reader.name()?);
    reader.is_empty().then_some((table, (from, to)))
}

/// Renames columns, each from one name to another.
pub(crate) fn plan(rule: &mut Rule<'_>, found: Found, pairs: &[(String, String)]) -> Planned {
    found.must_be_known("a rename needs its columns and its key")?;
    let mut renamed = Vec::new();
    for (from, to) in pairs {
        let column = found.column(from)?.clone();
        if !column.name.eq_ignore_ascii_case(to) && found.column(to).is_ok() {
            return Err(refusal!(HasColumn(found, to)));
        }
        renamed.push((column, to.as_str()));
    }
    let rename = Rename::of(&found, &renamed);
    // Only the spelling changes, which SQLite does not tell apart; or nobody uses the table.
    if found.is_new || renamed.iter().all(|(column, to)| column.name.eq_ignore_ascii_case(to)) {
        let draft = found.step(rename.title(), Phase::Expand, rename.forth_by_name(), rename.back_by_name());
        rename.move_on(rule.catalog);
        return Ok(on(&found, vec![draft.why("Only the definition is written.")]));
    }
    for (column, _) in &renamed {
        check(rule.catalog, &found, column)?;
    }
    let steps = rename.steps()?;
    rename.move_on(rule.catalog);
    let hazards = renamed.iter().flat_map(|(column, to)| {
        let shown = found.shown(to);
        [
            hazard!(StaleReturning(column.name)),
            hazard!(InsertOfBothNames(column.name, to)),
            hazard!(ConflictClausesDiffer(shown)),
            hazard!(TwoFormsBreakInsert(shown)),
        ]
    });
    Ok(on(&found, steps).instead_of(cost(&found, false, false)).with_hazards(hazards))
}

fn check(catalog: &Catalog, found: &Found, column: &Column) -> Result<(), Refused> {
    let name = format!("`{found}.{}`", column.name);
    if definition::primary_key(&found.table).is_some_and(|key| includes(key, &column.name)) {
        return Err(refusal!(RenameKeyColumn(name)));
    }
    if column.generated.is_some() {
        return Err(refusal!(RenameGenerated(name)));
    }
    if let Some(trigger) = found.table.triggers.keys().next() {
        return Err(refusal!(RenameWithTrigger(trigger, found)));
    }
    let views = users_of(catalog, &[&found.name, &column.name], None);
    if let Some(view) = views.iter().find(|user| user.kind == "view") {
        return Err(refusal!(RenameShownByView(view, name)));
    }
    let default = column.default.as_deref().unwrap_or("NULL");
    if !definition::is_constant(default) && !default.to_lowercase().starts_with("current_") {
        return Err(refusal!(RenameWithVolatileDefault(name)));
    }
    let is_unique = copy::replaceable(&found.table, &[]).iter().any(|key| uses(key, &column.name));
    if is_unique && !default.eq_ignore_ascii_case("NULL") {
        return Err(refusal!(RenameUniqueWithDefault(name)));
    }
    Ok(())
}

/// Renames of one table, and the names of what they need.
struct Rename<'a> {
    found: &'a Found,
    /// Each column as it is, and its new name.
    renamed: &'a [(Column, &'a str)],
    /// The table with both columns, before it stands in.
    both: String,
    /// The table itself, while it stands aside.
    aside: String,
}

impl<'a> Rename<'a> {
    fn of(found: &'a Found, renamed: &'a [(Column, &'a str)]) -> Self {
        let columns = renamed.iter().flat_map(|(column, to)| [column.name.as_str(), to]);
        let parts: Vec<&str> = std::iter::once(found.name.as_str()).chain(columns).collect();
        Self { found, renamed, both: own("both", &parts), aside: own("aside", &parts) }
    }

    fn title(&self) -> String {
        format!("rename {}", joined(self.renamed, ", ", |(column, _)| self.found.shown(&column.name)))
    }

    fn forth_by_name(&self) -> Vec<String> {
        self.renamed.iter().map(|(column, to)| self.found.rename_column(&column.name, to)).collect()
    }

    fn back_by_name(&self) -> Vec<String> {
        self.renamed.iter().rev().map(|(column, to)| self.found.rename_column(to, &column.name)).collect()
    }

    /// The catalog after the renames.
    fn move_on(&self, catalog: &mut Catalog) {
        for (column, to) in self.renamed {
            move_on(catalog, &self.found.name, &column.name, to);
        }
    }

    /// The table with both columns, each optional.
    fn both_columns(&self) -> Table {
        let mut table = self.found.table.clone();
        for (column, to) in self.renamed {
            table.columns.iter_mut().for_each(|other| other.nullable |= other.name == column.name);
            table.columns.push(Column { name: (*to).to_owned(), nullable: true, ..column.clone() });
            if !column.nullable {
                let (from, to) = (quote(&column.name), quote(to));
                let filled = format!("({from} IS NOT NULL OR {to} IS NOT NULL)");
                let check = Constraint { kind: ConstraintKind::Check, columns: Vec::new(), definition: filled };
                table.constraints.insert(check.describe(), check);
            }
        }
        table
    }

    /// From the table into the one with both columns.
    fn forth(&self, from: &str, to: &str, key: &[String]) -> Copy {
        let mut values = copy::values_with_rowid(&self.found.table);
        for (column, to) in self.renamed {
            values.push(copy::Value { column: (*to).to_owned(), expression: quote(&column.name) });
        }
        Copy::new(from, to, key, values, "forth")
    }

    /// From the one with both columns into the table, also for rows that triggers have not made equal yet.
    fn back(&self, from: &str, to: &str, key: &[String]) -> Copy {
        let mut values = copy::values_with_rowid(&self.found.table);
        for (column, to) in self.renamed {
            let (given, old, new) = (given(column, to, ""), quote(&column.name), quote(to));
            for value in values.iter_mut().filter(|value| value.column == column.name) {
                value.expression =
                    if column.nullable { given.clone() } else { format!("coalesce({given}, {old}, {new})") };
            }
        }
        Copy::new(from, to, key, values, "back")
    }

    /// The statements that create and drop the triggers that keep two columns equal.
    fn equalizers(&self, key: &[String]) -> (Vec<String>, Vec<String>) {
        let table = quote(&self.found.name);
        let row = copy::is_row(key, "NEW");
        // The row may have had another key: the table aside must not have it twice, whichever trigger comes first.
        let gone = format!("DELETE FROM {} WHERE {}; ", quote(&self.aside), copy::is_row(key, "OLD"));
        let of_one = |(column, to): &(Column, &str)| {
            let (old, new, given) = (quote(&column.name), quote(to), given(column, to, "NEW."));
            let differ = differ(&format!("NEW.{old}"), &format!("NEW.{new}"));
            let update = |purpose: &str, event: &str, before: &str, set: String| {
                let name = quote(&own(purpose, &[&self.found.name, &column.name, to]));
                let body = format!("BEGIN {before}UPDATE {table} SET {set} WHERE {row}; END");
                let create = format!("CREATE TRIGGER {name} AFTER {event} ON {table} WHEN {differ} {body}");
                (create, format!("DROP TRIGGER {name}"))
            };
            [
                update("equal_insert", "INSERT", "", format!("{old} = {given}, {new} = {given}")),
                update("equal_old", &format!("UPDATE OF {old}"), &gone, format!("{new} = NEW.{old}")),
                update("equal_new", &format!("UPDATE OF {new}"), &gone, format!("{old} = NEW.{new}")),
            ]
        };
        self.renamed.iter().flat_map(of_one).unzip()
    }

    fn steps(&self) -> Result<Vec<Draft>, Refused> {
        let name = &self.found.name;
        let key = key_for_copy(self.found)?;
        let before = self.forth(name, &self.both, &key);
        let mut steps = before.steps(self.found, self.make()?).steps();
        steps.push(self.stand_in(&before, &key));
        let names = joined(self.renamed, ", ", |(_, to)| format!("{name}.{to}"));
        steps.extend(offers(&names, ["", ""]));
        steps.push(self.come_back(&key)?);
        Ok(steps)
    }

    /// Makes the table with both columns, and its indexes.
    fn make(&self) -> Result<Vec<String>, Refused> {
        let renamed = Vec::from_iter(self.renamed.iter().map(|(column, to)| (column.name.as_str(), *to)));
        let [as_they_are, of_new_names] =
            [&[][..], &renamed].map(|names| copied_indexes(self.found, &self.both, names));
        Ok([vec![write_table(&self.both, &self.both_columns())?], as_they_are, of_new_names].concat())
    }

    /// The table goes aside, and the one with both columns gets its name.
    fn stand_in(&self, before: &Copy, key: &[String]) -> Draft {
        let name = &self.found.name;
        let after = self.back(name, &self.aside, key);
        let mut forward = before.stop();
        forward.extend(same_sequence(&self.found.table, name, &self.both));
        forward.extend(rename_silently(&[(name, &self.aside), (&self.both, name)]));
        forward.extend(after.triggers());
        let (create, mut revert) = self.equalizers(key);
        forward.extend(create);
        revert.extend(after.drop_triggers());
        revert.extend(rename_silently(&[(name, &self.both), (&self.aside, name)]));
        revert.extend(before.start());
        step(format!("let {name} have both columns"), Phase::Expand, forward, revert)
            .holds(name, LOCK)
            .why("The copy has both columns, which triggers keep equal: releases of both kinds find theirs.")
    }

    /// The table comes back, and is renamed by the plain statement.
    fn come_back(&self, key: &[String]) -> Result<Draft, Refused> {
        let name = &self.found.name;
        let mut forward = vec![format!("DROP TABLE {}", quote(name))];
        forward.extend(rename_silently(&[(&self.aside, name)]));
        forward.extend(self.forth_by_name());
        let mut revert = self.back_by_name();
        revert.extend(rename_silently(&[(name, &self.aside)]));
        revert.extend(self.make()?);
        revert.push(self.forth(&self.aside, &self.both, key).insert(""));
        revert.extend(same_sequence(&self.found.table, &self.aside, &self.both));
        revert.extend(rename_silently(&[(&self.both, name)]));
        revert.extend(self.back(name, &self.aside, key).triggers());
        revert.extend(self.equalizers(key).0);
        Ok(without_orphans(step(self.title(), Phase::Contract, forward, revert)).holds(name, LOCK).why(
            "The original table, which was kept in sync, comes back with the new name. The old column cannot be hidden: a rollback copies the table again.",
        ))
    }
}

/// The one of the two that a client gave: the one that is not the default.
fn given(column: &Column, to: &str, row: &str) -> String {
    let default = column.default.as_deref().map_or("NULL".to_owned(), write_default);
    let (old, new) = (format!("{row}{}", quote(&column.name)), format!("{row}{}", quote(to)));
    format!("CASE WHEN {old} COLLATE BINARY IS NOT {default} THEN {old} ELSE {new} END")
}

/// The catalog after one rename.
fn move_on(catalog: &mut Catalog, name: &str, from: &str, to: &str) {
    let rename = |text: &mut String| *text = with_name(text, from, to);
    let rename_in = |columns: &mut [String]| {
        for column in columns.iter_mut().filter(|column| column.eq_ignore_ascii_case(from)) {
            to.clone_into(column);
        }
    };
    for (other, table) in &mut catalog.schema.tables {
        if other == name {
            table.indexes.values_mut().for_each(|index| rename(&mut index.definition));
            for column in &mut table.columns {
                rename_in(std::slice::from_mut(&mut column.name));
                column.generated.iter_mut().for_each(rename);
            }
            for constraint in table.constraints.values_mut() {
                rename_in(&mut constraint.columns);
                if constraint.kind == ConstraintKind::Check {
                    rename(&mut constraint.definition);
                }
            }
        }
        table.triggers.values_mut().filter(|text| other == name || uses(text, name)).for_each(rename);
        References::edit(table, name, |key| rename_in(&mut key.columns));
    }
}
