//! ALTER TABLE RENAME TO: for a while there are both tables, kept equal. Columns that are renamed right afterwards have their new
//! names in the table with the new name.
//!
//! A view under one of the names would not do: an INSERT into it tells no row id, gives no default, and takes no upsert.

use crate::draft::Draft;
use crate::fold::sqlite::lookup::{keys_to, user_of};
use crate::fold::sqlite::rename::{self, rename_in_table};
use crate::name::{own, quote};
use crate::rules::rewrite::edit::{ColumnEdit, Edit};
use crate::rules::rule::{Planned, on};
use crate::rules::sqlite::column::rename_column::is_unaffected_view;
use crate::rules::sqlite::dialect::{RuleContext, TableInfo};
use crate::rules::sqlite::full_text;
use crate::rules::sqlite::table::copy::{
    Copy, Value, copied_indexes, identity, offers, rename_silently, same_sequence, values_with_rowid,
};
use crate::rules::sqlite::table::definition::write_table;
use crate::rules::strategy::removal;
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::Table;
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::object::CreateTrigger;
use lockstep_sql::sqlite::table::ColumnRename;
use lockstep_sql::sqlite::text::{includes, renaming};

/// The steps of `ALTER TABLE table RENAME TO name`, and how many statements they are for.
pub(crate) fn plan(rule: &mut RuleContext<'_>, table: &str, name: &str) -> (usize, Planned) {
    let in_use = rule.table(table).ok().filter(|found| !found.is_new && !table.eq_ignore_ascii_case(name));
    let columns = in_use.map(|found| following_renames(rule, &found, name)).unwrap_or_default();
    (1 + columns.len(), full_text::with_hazards(rule, |rule| rename(rule, table, name, &columns)))
}

/// The next statements, as long as they rename columns that are not in the primary key, and that nothing outside the table uses.
fn following_renames(rule: &RuleContext<'_>, found: &TableInfo, name: &str) -> Vec<ColumnRename> {
    let mut taken = found.batch_key().unwrap_or_default();
    let rename = |edit: Edit<'_>| {
        let ColumnEdit::Rename { from, to } = edit.change else { return None };
        let is_used = user_of(rule.catalog, &[&found.name, from], |kind, name| {
            !is_unaffected_view(rule.catalog, kind, name, from)
        })
        .is_some()
            || keys_to(rule.catalog, &found.name).any(|(.., key)| includes(&key.columns, from));
        let is_free = !includes(&taken, from) && !includes(&taken, to) && found.column(to).is_err();
        taken.extend([from, to].map(str::to_owned));
        let from = found.column(from).ok()?.name.clone();
        (edit.table.eq_ignore_ascii_case(name) && is_free && !is_used)
            .then(|| ColumnRename { from, to: to.to_owned() })
    };
    rule.later
        .iter()
        .filter(|_| rule.statement.directives.is_empty())
        .map_while(Edit::of)
        .map_while(rename)
        .collect()
}

fn rename(rule: &mut RuleContext<'_>, table: &str, name: &str, columns: &[ColumnRename]) -> Planned {
    let found = rule.table(table)?;
    rename::check_table(rule.catalog, table, name)?;
    let is_same = found.name.eq_ignore_ascii_case(name);
    let child = keys_to(rule.catalog, name).next().filter(|_| !is_same);
    let replaces_new_parent = child.is_some() && found.is_new && rule.catalog.is_created_here(name);
    if let Some((child, ..)) = child.filter(|_| !replaces_new_parent) {
        return Err(refusal!(DanglingForeignKey { child, name }));
    }
    let drafts = if is_same {
        // SQLite takes the new name for one that exists.
        let aside = own("next", &[name]);
        let [forward, revert] = [(&*found.name, name), (name, &found.name)]
            .map(|(from, to)| rename_silently(&[(from, &aside), (&aside, to)]));
        let draft = found.step(format!("rename {found}"), Phase::Expand, forward, revert).can_follow_release();
        on(&found, vec![draft.why("Table names are case-insensitive, so no client notices.")])
    } else if found.is_new {
        let forward = renaming(&found.name, name);
        // The children must go on pointing at the name.
        let revert = if replaces_new_parent {
            rename_silently(&[(name, &found.name)])
        } else {
            vec![renaming(name, &found.name)]
        };
        let draft = found.step(format!("rename {found}"), Phase::Expand, forward, revert);
        on(&found, vec![draft.why("Only the definition changes.")])
    } else {
        let reacts = !found.table.triggers.is_empty() || keys_to(rule.catalog, &found.name).next().is_some();
        let hazard = reacts.then(|| hazard!(ReplaceActsAsUpdate { table: name }));
        removal::of_name(&found, &found, with_both_names(&found, name, columns)?).with_hazards(hazard)
    };
    rename::table(rule.catalog, &found.name, name)?;
    columns.iter().try_for_each(|column| rename::column(rule.catalog, name, &column.from, &column.to))?;
    Ok(drafts.touching([name]))
}

/// A copy gets the new name, and each table brings its writes to the other. In the end the copy goes, and the table is renamed.
fn with_both_names(found: &TableInfo, to: &str, columns: &[ColumnRename]) -> Result<Vec<Draft>, Refused> {
    let is_of_columns = |sql: &str| CreateTrigger::of(sql).is_some_and(|trigger| trigger.lists_columns);
    if let Some((trigger, _)) = found.table.triggers.iter().find(|(_, sql)| is_of_columns(sql)) {
        return Err(refusal!(RenameWithColumnTrigger { trigger, name: to }));
    }
    let (name, key, copy) = (&found.name, found.batch_key()?, own("copy", &[&found.name, to]));
    let mut renamed = TableInfo { name: to.to_owned(), ..found.clone() };
    columns.iter().for_each(|column| rename_in_table(&mut renamed.table, &column.from, &column.to));
    let filling = Copy::new(name, &copy, &key, by_position(&found.table, &renamed.table), "forth");
    let mirror = |from: &TableInfo, to: &TableInfo| {
        Copy::new(&from.name, &to.name, &identity(found, &key), by_position(&from.table, &to.table), "mirror")
    };
    let (of_table, of_copy) = (mirror(found, &renamed), mirror(&renamed, found));
    let make = [vec![write_table(&copy, &renamed.table)?], copied_indexes(&renamed, &copy, &[])].concat();
    let mut show = same_sequence(&found.table, name, &copy);
    show.push(renaming(&copy, to));
    show.extend([of_table.mutual_triggers(false), of_copy.mutual_triggers(true)].concat());

    let forward = [filling.stop(), show.clone()].concat();
    let revert = [of_table.drop_triggers(), of_copy.drop_triggers(), vec![renaming(to, &copy)], filling.start()];
    let why = "Triggers replicate every write between the two tables, so each release finds its table.";
    let both =
        found.ddl(format!("sync {name} and {to} with triggers"), Phase::Expand, forward, revert.concat()).why(why);

    let forth = columns.iter().map(|column| renamed.rename_column(&column.from, &column.to));
    let back = columns.iter().map(|column| renamed.rename_column(&column.to, &column.from));
    let replace = [format!("DROP TABLE {}", quote(to)), renaming(name, to)];
    let forward = [of_table.drop_triggers(), replace.into_iter().chain(forth).collect()];
    let revert = [back.collect(), vec![renaming(to, name)], make.clone(), vec![filling.insert("")], show];
    let why = "No client uses the old name any more: the copy is dropped, and the original table is renamed.";
    let rename = of_copy.last_step(found, &format!("rename {name}"), forward, revert.concat()).why(why);
    Ok([filling.steps(found, make).steps(), vec![both], offers(to), vec![rename]].concat())
}

/// Each column of `to` gets the column of `from` in the same position.
fn by_position(from: &Table, to: &Table) -> Vec<Value> {
    let pairs = values_with_rowid(from).into_iter().zip(values_with_rowid(to));
    pairs.map(|(from, to)| Value { column: to.column, expression: from.expression }).collect()
}
