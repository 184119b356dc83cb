//! ALTER TABLE RENAME TO: for a while there are both tables, kept equal.
//!
//! A view under one of the names would not do: an INSERT into it tells no row id, gives no default, and takes no upsert.

use crate::catalog::Catalog;
use crate::draft::{Draft, step};
use crate::name::{own, quote};
use crate::rules::rule::Planned;
use crate::rules::sqlite::dialect::{
    self, Found, LOCK, Rule, children, cost, drafts, object, offer, without_orphans,
};
use crate::rules::sqlite::table::copy::{Copy, copied_indexes, key_for_copy, plain_values, same_sequence};
use crate::rules::sqlite::table::definition::{References, write_table};
use crate::rules::sqlite::text::{mentions, tokens, with_name};
use crate::wording::{Refused, refusal};
use lockstep_core::step::Phase;

/// `ALTER TABLE table RENAME TO name`.
pub(crate) fn plan(rule: &mut Rule<'_>, found: Found, name: &str) -> Planned {
    found.must_be_known("a rename needs its columns and its key")?;
    let is_same = found.name.eq_ignore_ascii_case(name);
    let is_taken = dialect::is_table(rule.catalog, name) || object(rule.catalog, "view", name).is_some();
    if is_taken && !is_same {
        return Err(refusal!(NameTaken(name)));
    }
    if let Some(child) = children(rule.catalog, name).first().filter(|_| !is_same) {
        return Err(refusal!(DanglingForeignKey(child, name)));
    }
    let touches = vec![found.name.clone(), name.to_owned()];
    let rename = Rename { found: &found, to: name, copy: own("copy", &[&found.name, name]) };
    if found.is_new || is_same {
        let (forward, revert) = (vec![statement(&found.name, name)], vec![statement(name, &found.name)]);
        let step = format!("rename {found}");
        let draft = found.step(&step, Phase::Expand, forward, revert).why("Only the definition is written.");
        move_on(rule.catalog, &found, name);
        return Ok(drafts(vec![draft], touches));
    }
    let steps = rename.steps()?;
    move_on(rule.catalog, &found, name);
    Ok(drafts(steps, touches).instead_of(cost(&found, false, false)))
}

fn statement(from: &str, to: &str) -> String {
    format!("ALTER TABLE {} RENAME TO {}", quote(from), quote(to))
}

/// A rename, and the name of what it needs.
struct Rename<'a> {
    found: &'a Found,
    to: &'a str,
    /// The copy, before it gets the new name.
    copy: String,
}

impl Rename<'_> {
    fn between(&self, from: &str, to: &str, key: &[String], purpose: &'static str) -> Copy {
        Copy::new(from, to, key, plain_values(&self.found.table), purpose)
    }

    fn make(&self) -> Result<Vec<String>, Refused> {
        let mut statements = vec![write_table(&self.copy, &self.found.table)?];
        statements.extend(copied_indexes(self.found, &self.copy, &[]));
        Ok(statements)
    }

    fn steps(&self) -> Result<Vec<Draft>, Refused> {
        let key = key_for_copy(self.found)?;
        let name = &self.found.name;
        let before = self.between(name, &self.copy, &key, "forth");
        let mut steps = before.steps(self.found, self.make()?).steps();
        steps.push(self.show(&before, &key));
        let to = self.to;
        steps.push(offer(
            Phase::SwitchWrites,
            format!("write {to}"),
            "Clients may write to the new name from here on.",
        ));
        steps.push(offer(
            Phase::SwitchReads,
            format!("read {to}"),
            "Clients may read from the new name from here on.",
        ));
        steps.push(self.end(&key)?);
        Ok(steps)
    }

    fn both_ways(&self, key: &[String]) -> [Copy; 2] {
        let name = &self.found.name;
        [self.between(name, self.to, key, "mirror"), self.between(self.to, name, key, "mirror")]
    }

    /// The copy gets the new name; from now on each table brings its writes to the other.
    fn show(&self, before: &Copy, key: &[String]) -> Draft {
        let name = &self.found.name;
        let both = self.both_ways(key);
        let mut forward = before.stop();
        forward.extend(same_sequence(&self.found.table, name, &self.copy));
        forward.push(statement(&self.copy, self.to));
        forward.extend(both.iter().flat_map(Copy::mutual_triggers));
        let mut revert: Vec<String> = both.iter().flat_map(Copy::drop_triggers).collect();
        revert.push(statement(self.to, &self.copy));
        revert.extend(before.start());
        step(format!("let {} have both names", name), Phase::Expand, forward, revert)
            .holds(name, LOCK)
            .why("Each of the two tables brings every write to the other: releases of both kinds find theirs.")
    }

    /// The copy goes, and the table itself gets the new name.
    fn end(&self, key: &[String]) -> Result<Draft, Refused> {
        let name = &self.found.name;
        let [of_table, of_copy] = self.both_ways(key);
        let mut forward = of_table.drop_triggers();
        forward.push(format!("DROP TABLE {}", quote(self.to)));
        forward.push(statement(name, self.to));
        let mut revert = vec![statement(self.to, name)];
        revert.extend(self.make()?);
        revert.push(self.between(name, &self.copy, key, "forth").insert(""));
        revert.extend(same_sequence(&self.found.table, name, &self.copy));
        revert.push(statement(&self.copy, self.to));
        revert.extend(of_table.mutual_triggers());
        revert.extend(of_copy.mutual_triggers());
        let draft = step(format!("rename {name}"), Phase::Contract, forward, revert);
        Ok(without_orphans(draft)
            .holds(name, LOCK)
            .why("Nobody uses the old name any more: the copy goes, and the table itself is renamed."))
    }
}

/// The catalog after the rename.
fn move_on(catalog: &mut Catalog, found: &Found, to: &str) {
    let from = found.name.as_str();
    let text = |text: &str| with_name(text, from, to);
    catalog.rename_table(from, to);
    if let Some(size) = catalog.sizes.remove(from) {
        catalog.sizes.insert(to.to_owned(), size);
    }
    for (name, table) in &mut catalog.schema.tables {
        for index in table.indexes.values_mut().filter(|_| name == to) {
            index.definition = text(&index.definition);
        }
        for trigger in table.triggers.values_mut().filter(|trigger| mentions(&tokens(trigger), from)) {
            *trigger = text(trigger);
        }
        let constraints = std::mem::take(&mut table.constraints);
        for mut constraint in constraints.into_values() {
            if let Some(mut key) = References::of(&constraint).filter(|key| key.is_at(from)) {
                to.clone_into(&mut key.parent);
                constraint.definition = key.to_string();
            }
            table.constraints.insert(constraint.describe(), constraint);
        }
    }
    for definitions in catalog.schema.objects.values_mut() {
        for definition in definitions.values_mut().filter(|definition| mentions(&tokens(definition), from)) {
            *definition = text(definition);
        }
    }
}
