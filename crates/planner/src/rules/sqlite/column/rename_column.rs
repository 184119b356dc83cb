//! ALTER TABLE RENAME COLUMN: for a while the table has both.
//!
//! A table with both columns, each optional, stands under the table's name while releases of both kinds are at work; triggers keep
//! the two columns equal. Renames that follow each other share it, so that applications learn of all of them at once. The table itself waits aside, kept equal too. When all know the new name it comes back, and is renamed
//! as written: what SQLite then has is what the plain statement gives.

use crate::catalog::Catalog;
use crate::draft::{Draft, Finish};
use crate::fold::sqlite::lookup::user_of;
use crate::fold::sqlite::rename;
use crate::name::{joined, own, quote};
use crate::rules::rule::{Planned, on};
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo, unless_opaque};
use crate::rules::sqlite::full_text;
use crate::rules::sqlite::table::copy::{self, Copy, copied_indexes, rename_silently, same_sequence};
use crate::rules::sqlite::table::definition::{self, Affinity, default_of, is_clock, is_constant, write_table};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::table::{AlterTable, Alteration, ColumnRename};
use lockstep_sql::sqlite::text::{self, includes, uses};
use lockstep_sql::token::Reader;

/// The steps of this rename and of those on the same table that follow it, and how many they are.
pub(crate) fn plan(rule: &mut RuleContext<'_>, table: &str, first: ColumnRename) -> (usize, Planned) {
    let of_table = |statement| match statement {
        Statement::AlterTable(AlterTable { table: other, action: Alteration::RenameColumn(rename) }) => {
            other.eq_ignore_ascii_case(table).then_some(rename)
        }
        _ => None,
    };
    let mut names = vec![first.from.clone(), first.to.clone()];
    let mut renames = vec![first];
    for rename in rule.later.iter().map_while(unless_opaque).map_while(of_table) {
        if includes(&names, &rename.from) || includes(&names, &rename.to) {
            break;
        }
        names.extend([rename.from.clone(), rename.to.clone()]);
        renames.push(rename);
    }
    // One that only changes the spelling stands alone.
    renames.truncate(renames.iter().take_while(|rename| !changes_case_only(rename)).count().max(1));
    (renames.len(), full_text::with_hazards(rule, |rule| rename_all(rule, table, &renames)))
}

fn changes_case_only(rename: &ColumnRename) -> bool {
    rename.from.eq_ignore_ascii_case(&rename.to)
}

fn rename_all(rule: &mut RuleContext<'_>, table: &str, renames: &[ColumnRename]) -> Planned {
    let found = &rule.table(table)?;
    found.must_be_known()?;
    let mut renamed = Vec::new();
    for ColumnRename { from, to } in renames {
        renamed.push((found.column(from)?, to.as_str()));
        if !from.eq_ignore_ascii_case(to) {
            found.refuse_taken(to)?;
        }
    }
    let title = format!("rename {}", joined(&renamed, ", ", |(column, _)| found.display_name(&column.name)));
    let forth = Vec::from_iter(renamed.iter().map(|(column, to)| found.rename_column(&column.name, to)));
    let back = Vec::from_iter(renamed.iter().rev().map(|(column, to)| found.rename_column(to, &column.name)));
    // Nobody uses the table; or only the spelling changes, which SQLite does not tell apart.
    let drafts = if found.is_new || renames.iter().all(changes_case_only) {
        on(found, vec![found.step(title, Phase::Expand, forth, back).why("Only the definition changes.")])
    } else {
        let mut hazards = Vec::new();
        for (column, to) in &renamed {
            check(rule.catalog, found, column)?;
            let (from, shown) = (&column.name, found.display_name(to));
            hazards.extend([
                hazard!(StaleReturning { name: from }),
                hazard!(InsertOfBothNames { old: from, new: to }),
            ]);
            let mut checks = found.table.constraints.values().filter(|one| one.kind == ConstraintKind::Check);
            let is_checked = !column.nullable || checks.any(|check| uses(&check.definition, from));
            hazards.extend(is_checked.then(|| hazard!(ConflictClausesDiffer { column: shown })));
            hazards.push(hazard!(TwoFormsBreakInsert { table: found, column: shown }));
        }
        let steps = Rename { found, renamed: &renamed, key: found.batch_key()? }.steps(&title, forth, back)?;
        on(found, steps).instead_of(LOCK.on(found)).with_hazards(hazards)
    };
    renamed.iter().try_for_each(|(column, to)| rename::column(rule.catalog, &found.name, &column.name, to))?;
    Ok(drafts)
}

fn check(catalog: &Catalog, found: &TableInfo, column: &Column) -> Result<(), Refused> {
    let name = found.display_name(&column.name);
    if definition::primary_key(&found.table).is_some_and(|key| includes(key, &column.name)) {
        return Err(refusal!(RenameKeyColumn { name }));
    }
    if column.generated.is_some() {
        return Err(refusal!(RenameComputed { column: name }));
    }
    if let Some(trigger) = found.table.triggers.keys().next() {
        return Err(refusal!(RenameWithTrigger { trigger, table: found }));
    }
    let is_affected =
        |kind: &str, name: &str| kind == "view" && !is_unaffected_view(catalog, kind, name, &column.name);
    if let Some(view) = user_of(catalog, &[&found.name, &column.name], is_affected) {
        return Err(refusal!(RenameShownByView { view, name }));
    }
    let default = column.default.as_deref().unwrap_or("NULL");
    if !is_constant(default) && !is_clock(default) {
        return Err(refusal!(RenameWithVolatileDefault { name }));
    }
    let is_unique = copy::replaceable(&found.table, &[]).iter().any(|key| uses(key, &column.name));
    if is_unique && !default.eq_ignore_ascii_case("NULL") {
        return Err(refusal!(RenameUniqueWithDefault { name }));
    }
    Ok(())
}

/// True for a view that stays the same for clients when the column is renamed.
pub(crate) fn is_unaffected_view(catalog: &Catalog, kind: &str, name: &str, column: &str) -> bool {
    kind == "view" && catalog.object(kind, name).is_some_and(|sql| keeps_its_columns(sql, column))
}

/// True for a view of one table whose own columns do not get their names from this column.
fn keeps_its_columns(view: &str, column: &str) -> bool {
    let tokens = text::tokens(view);
    let mut rest = Reader::new(&tokens);
    let head = rest.take_until(&["select"]);
    let has_own_name = |item: Reader<'_>| match item.rest {
        [.., keyword, alias] if keyword.is_word("as") => !alias.names(column),
        item => !item.iter().any(|token| token.names(column) || token.is_symbol("*")),
    };
    let are_named = rest.take_until(&["from"]).items().into_iter().all(has_own_name);
    are_named && rename::has_one_source(view, column) && !text::mentions(head.rest, column)
}

/// Renames of one table in use.
struct Rename<'a> {
    found: &'a TableInfo,
    /// Each column as it is, and its new name.
    renamed: &'a [(&'a Column, &'a str)],
    key: Vec<String>,
}

impl Rename<'_> {
    /// `forth` and `back` are the plain statements.
    fn steps(&self, title: &str, forth: Vec<String>, back: Vec<String>) -> Result<Vec<Draft>, Refused> {
        let Self { found, renamed, .. } = *self;
        let (name, names) =
            (&found.name, Vec::from_iter(renamed.iter().map(|(old, new)| (old.name.as_str(), *new))));
        let parts =
            Vec::from_iter([name.as_str()].into_iter().chain(names.iter().flat_map(|&(old, new)| [old, new])));
        // The table with both columns before it stands in, and the table itself while it stands aside.
        let (both, aside) = (&own("both", &parts), &own("aside", &parts));
        let indexes = [copied_indexes(found, both, &[]), copied_indexes(found, both, &names)].concat();
        let make = [vec![write_table(both, &self.both_columns())?], indexes].concat();
        let (filling, keeping) = (self.forth(name, both), self.back(name, aside));
        let (equalizers, drop_equalizers) = self.equalizers(aside);
        let keep = [keeping.triggers(), equalizers].concat();

        let swap = rename_silently(&[(name, aside), (both, name)]);
        let forward = [filling.stop(), same_sequence(&found.table, name, both), swap, keep.clone()].concat();
        let swap_back = rename_silently(&[(name, both), (aside, name)]);
        let revert = [drop_equalizers, keeping.drop_triggers(), swap_back, filling.start()].concat();
        let why = "The copy has both columns, which triggers keep in sync, so each release finds its column.";
        let stand_in = found
            .ddl(
                format!("replace {name} with a copy that has the old and the new columns"),
                Phase::Expand,
                forward,
                revert,
            )
            .why(why);

        let forward = [vec![format!("DROP TABLE {}", found.sql())], rename_silently(&[(aside, name)]), forth];
        let fill = [vec![self.forth(aside, both).insert("")], same_sequence(&found.table, aside, both)].concat();
        let (go_aside, take_name) = (rename_silently(&[(name, aside)]), rename_silently(&[(both, name)]));
        let revert = [back, go_aside, make.clone(), fill, take_name, keep];
        let why = "The original table, which was kept in sync, returns with the new column name. \
            The old column cannot be hidden: a rollback copies the table again.";
        let come_back = keeping.last_step(found, title, [Vec::new(), forward.concat()], revert.concat()).why(why);

        let offers = copy::offers(&joined(names, ", ", |(_, new)| found.display_name(new)));
        Ok([
            filling.steps(found, make).steps(),
            vec![stand_in],
            offers,
            vec![come_back.finishes(Finish::OldColumnName)],
        ]
        .concat())
    }

    /// The table with both columns, each optional.
    fn both_columns(&self) -> Table {
        let mut table = self.found.table.clone();
        for (column, to) in self.renamed {
            table.columns.iter_mut().for_each(|other| other.nullable |= other.name == column.name);
            table.columns.push(Column { name: (*to).to_owned(), nullable: true, ..(*column).clone() });
            let written = table.spelling.types.get(&column.name.to_ascii_lowercase()).cloned();
            table.spelling.types.extend(written.map(|written| (to.to_ascii_lowercase(), written)));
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
    fn forth(&self, from: &str, to: &str) -> Copy {
        let mut values = copy::values_with_rowid(&self.found.table);
        for (column, to) in self.renamed {
            values.push(copy::Value { column: (*to).to_owned(), expression: quote(&column.name) });
        }
        Copy::new(from, to, &self.key, values, "forth")
    }

    /// From the one with both columns into the table, also for rows that triggers have not made equal yet.
    fn back(&self, from: &str, to: &str) -> Copy {
        let mut values = copy::values_with_rowid(&self.found.table);
        for (column, to) in self.renamed {
            let (given, old, new) = (given(column, to, ""), quote(&column.name), quote(to));
            for value in values.iter_mut().filter(|value| value.column == column.name) {
                value.expression =
                    if column.nullable { given.clone() } else { format!("coalesce({given}, {old}, {new})") };
            }
        }
        Copy::new(from, to, &self.key, values, "back")
    }

    /// The statements that create and drop the triggers that keep two columns equal.
    fn equalizers(&self, aside: &str) -> (Vec<String>, Vec<String>) {
        let (table, row) = (self.found.sql(), copy::is_row(&copy::identity(self.found, &self.key), "NEW"));
        // The row may have had another key: the table aside must not have it twice, whichever trigger comes first.
        let gone = format!("DELETE FROM {} WHERE {}; ", quote(aside), copy::is_row(&self.key, "OLD"));
        let of_one = |(column, to): &(&Column, &str)| {
            let (old, new, given) = (quote(&column.name), quote(to), given(column, to, "NEW."));
            let differ = text::differ(&format!("NEW.{old}"), &format!("NEW.{new}"));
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
}

/// The one of the two that a client gave: the one that is not the default.
fn given(column: &Column, to: &str, row: &str) -> String {
    let (old, new) = (format!("{row}{}", quote(&column.name)), format!("{row}{}", quote(to)));
    let is_given = match (Affinity::of(column), default_of(column)) {
        (Affinity::Blob, default) => text::differ(&old, &default),
        // The column may have converted its default to another type.
        (_, default) => format!("{old} COLLATE BINARY IS NOT {default}"),
    };
    format!("CASE WHEN {is_given} THEN {old} ELSE {new} END")
}
