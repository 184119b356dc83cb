//! The files drop a check, update its column, and add a new check, which [waits for the finish](super::moment). Until then, a check
//! accepts what either of the two accepts.

use super::arrange::is_switch;
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, Effect, Object, add_missing};
use crate::name::{self, has_word, quote};
use crate::rules::outline::check_condition;
use crate::wording::{Hazard, hazard, notice};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};

/// A check of the catalog.
struct Check<'a> {
    table: &'a Table,
    condition: String,
}

impl<'a> Check<'a> {
    fn of(engine: Engine, catalog: &'a Catalog, object: &Object) -> Option<Self> {
        let table = catalog.schema.tables.get(object.table.as_ref()?)?;
        Some(Self { table, condition: check_condition(engine, table.constraints.get(&object.name)?)? })
    }

    fn columns(&self) -> impl Iterator<Item = &'a Column> {
        self.table.columns.iter().filter(|column| has_word(&self.condition, &column.name))
    }

    /// True when the upgrade leaves all its columns as they are in the `other` check's table.
    fn fits(&self, other: &Self) -> bool {
        let is_there = |own: &Column| {
            other.table.columns.iter().any(|one| (&one.name, &one.data_type) == (&own.name, &own.data_type))
        };
        self.columns().all(is_there)
    }
}

/// Puts such a check in place of each dropped one. Where that is not possible, names the time without a check.
pub(super) fn keep(engine: Engine, drafted: &mut Drafted<'_>, [before, after]: [&Catalog; 2]) {
    for at in 0..drafted.len() {
        let (earlier, [(statement, postponed), ..]) = drafted.split_at_mut(at) else { continue };
        let table = postponed.subject().cloned();
        let made = postponed.hazards.iter().find_map(|hazard| match hazard {
            Hazard::ViolationsFail { name } => {
                Some(Object { kind: "constraint", name: name.to_string(), table: table.clone() })
            }
            _ => None,
        });
        let ([wait, add, ..], Some(made)) = (&mut postponed.steps[..], made) else { continue };
        let Some(new) = Check::of(engine, after, &made).filter(|_| is_switch(wait)) else { continue };

        for (_, drafts) in earlier {
            let [drop] = &mut drafts.steps[..] else { continue };
            let Some(Effect::Drops(dropped)) = drop.effect.clone() else { continue };
            let Some(old) = Check::of(engine, before, &dropped).filter(|_| dropped.table == made.table) else {
                continue;
            };
            if !old.columns().any(|column| has_word(&new.condition, &column.name)) {
                continue;
            }
            // Elsewhere, adding a check can mean a copy of the table.
            if engine == Engine::Postgres && old.fits(&new) && new.fits(&old) && !old.table.is_partitioned() {
                put_between(&dropped, &format!("({}) OR ({})", old.condition, new.condition), drop, add);
                drafts.notices.push(notice!(AcceptsEither { name: dropped.name }));
            } else if add.made() != Some(&dropped) {
                add_missing(
                    &mut drafts.hazards,
                    [hazard!(AbsentMeanwhile { object: dropped, line: statement.line })],
                );
            }
        }
    }
}

/// Has the step `drop` add a check with this condition, and the step `add` drop it again.
fn put_between(dropped: &Object, condition: &str, drop: &mut Draft, add: &mut Draft) {
    let table = dropped.table.as_deref().unwrap_or_default();
    let name = quote(&name::own("either", &[name::bare(table), &dropped.name]));
    let create = format!("ALTER TABLE {table} ADD CONSTRAINT {name} CHECK ({condition}) NOT VALID");
    let remove = format!("ALTER TABLE {table} DROP CONSTRAINT IF EXISTS {name}");
    drop.append(create.clone(), remove.clone());
    drop.effect = None;
    "Until the new check takes effect, the table accepts the values of both releases, and no others."
        .clone_into(&mut drop.why);
    add.append(remove, create);
}
