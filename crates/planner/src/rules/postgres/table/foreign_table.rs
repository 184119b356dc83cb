//! Tables of other servers: made and dropped, no more. Servers and mappings of users are made by hand on each node.

use crate::catalog::table::{DEFINITION, FOREIGN};
use crate::rules::postgres::object;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::Words;

pub(crate) fn create(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_not_exists = words.words(&["IF", "NOT", "EXISTS"]);
    let name = words.name()?;
    let key = name.key();
    if rule.has_table(&key) {
        if if_not_exists {
            return Ok(nothing(&name, hazard!(ForeignTableExists(key))));
        }
        return Err(refusal!(TableExists(key)));
    }
    let mut table = Table::default();
    table.options.insert(DEFINITION.to_owned(), FOREIGN.to_owned());
    rule.catalog.create_table(&key, table);
    let forward = vec![format!("CREATE FOREIGN TABLE {} {}", name.sql(), words.text())];
    let revert = Some(vec![format!("DROP FOREIGN TABLE {}", name.sql())]);
    let why = "Nobody uses a table that was not there; no row is read.";
    Ok(on(&name, vec![object::expand(format!("create {key}"), forward, revert, why).creates(&key)])
        .with_hazard(Hazard::ForeignServer))
}

pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_exists = words.words(&["IF", "EXISTS"]);
    let one = |mut words: Words| {
        let name = words.name()?;
        words.word("RESTRICT");
        words.expect_end().map_err(|_| refusal!(Cascade(name)))?;
        let is_absent = if_exists && rule.lacks_table(&name);
        Ok(if is_absent { nothing(&name, hazard!(Absent("table", name))) } else { dropped(rule, &name) })
    };
    words.parts().into_iter().map(one).collect()
}

/// Its rows stay where they are: there is nothing to hide, only what the server notes of it is gone.
fn dropped(rule: &mut Rule<'_>, name: &Name) -> Drafts {
    let key = name.key();
    let is_new = rule.catalog.is_created_here(&key);
    rule.catalog.drop_table(&key);
    let forward = vec![format!("DROP FOREIGN TABLE {}", name.sql())];
    let what = format!("drop {key}");
    if is_new {
        let step = step(&what, Phase::Expand, forward, None).why("The table is new: nobody uses it.").drops(&key);
        return on(name, vec![step]);
    }
    let reverts = rule.statement.directed_revert();
    let is_lost = reverts.is_none();
    let step = step(what, Phase::Contract, forward, reverts)
        .why("No client is left that needs it. The rows stay on the other server.");
    on(name, vec![removal::do_without(&key), step]).with_hazards(is_lost.then_some(Hazard::ForeignTableLost))
}
