//! ALTER TABLE RENAME TO: for a while there are both tables, kept equal.
//!
//! A view under one of the names would not do: an INSERT into it tells no row id, gives no default, and takes no upsert.

use crate::rules::sqlite::dialect::{self, children, offers, renaming, without_orphans};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::{Copy, copied_indexes, key_for_copy, plain_values, same_sequence};
use crate::rules::sqlite::table::definition::{References, write_table};
use crate::rules::sqlite::text::{table_renamed, uses};

/// `ALTER TABLE table RENAME TO name`.
pub(crate) fn plan(rule: &mut Rule<'_>, found: Found, name: &str) -> Planned {
    found.must_be_known("a rename needs its columns and its key")?;
    let is_same = found.name.eq_ignore_ascii_case(name);
    if dialect::is_taken(rule.catalog, name) && !is_same {
        return Err(refusal!(NameTaken(name)));
    }
    if let Some(child) = children(rule.catalog, name).first().filter(|_| !is_same) {
        return Err(refusal!(DanglingForeignKey(child, name)));
    }
    let touches = vec![found.name.clone(), name.to_owned()];
    let drafts = if found.is_new || is_same {
        let (forward, revert) = (renaming(&found.name, name), renaming(name, &found.name));
        let draft = found.step(format!("rename {found}"), Phase::Expand, forward, revert);
        drafts(vec![draft.why("Only the definition is written.")], touches)
    } else {
        drafts(with_both_names(&found, name)?, touches).instead_of(cost(&found, false, false))
    };
    move_on(rule.catalog, &found.name, name);
    Ok(drafts)
}

/// A copy gets the new name, and each table brings its writes to the other. In the end the copy goes, and the table is renamed.
fn with_both_names(found: &Found, to: &str) -> Result<Vec<Draft>, Refused> {
    let (name, key, copy) = (&found.name, key_for_copy(found)?, own("copy", &[&found.name, to]));
    let between = |from: &str, to: &str, purpose| Copy::new(from, to, &key, plain_values(&found.table), purpose);
    let filling = between(name, &copy, "forth");
    let (of_table, of_copy) = (between(name, to, "mirror"), between(to, name, "mirror"));
    let make = [vec![write_table(&copy, &found.table)?], copied_indexes(found, &copy, &[])].concat();
    let mut show = same_sequence(&found.table, name, &copy);
    show.push(renaming(&copy, to));
    show.extend([of_table.mutual_triggers(), of_copy.mutual_triggers()].concat());

    let forward = [filling.stop(), show.clone()].concat();
    let revert =
        [of_table.drop_triggers(), of_copy.drop_triggers(), vec![renaming(to, &copy)], filling.start()].concat();
    let both = step(format!("let {name} have both names"), Phase::Expand, forward, revert)
        .holds(name, LOCK)
        .why("Each of the two tables brings every write to the other: releases of both kinds find theirs.");

    let forward =
        [of_table.drop_triggers(), vec![format!("DROP TABLE {}", quote(to)), renaming(name, to)]].concat();
    let revert = [vec![renaming(to, name)], make.clone(), vec![filling.insert("")], show].concat();
    let rename = without_orphans(step(format!("rename {name}"), Phase::Contract, forward, revert))
        .holds(name, LOCK)
        .why("Nobody uses the old name any more: the copy goes, and the table itself is renamed.");
    Ok([filling.steps(found, make).steps(), vec![both], offers(to, ["to ", "from "]).into(), vec![rename]]
        .concat())
}

/// The catalog after the rename.
fn move_on(catalog: &mut Catalog, from: &str, to: &str) {
    let rename = |text: &mut String| *text = render(&table_renamed(&tokens(text), from, to));
    if let Some(table) = catalog.rename_table(from, to) {
        table.indexes.values_mut().for_each(|index| rename(&mut index.definition));
    }
    if let Some(size) = catalog.sizes.remove(from) {
        catalog.sizes.insert(to.to_owned(), size);
    }
    for table in catalog.schema.tables.values_mut() {
        table.triggers.values_mut().filter(|text| uses(text, from)).for_each(rename);
        References::edit(table, from, |key| to.clone_into(&mut key.parent));
    }
    let objects = catalog.schema.objects.values_mut().flat_map(|all| all.values_mut());
    objects.filter(|text| uses(text, from)).for_each(rename);
}
