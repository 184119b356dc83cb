//! DROP of one or several objects of a kind.

use crate::rules::postgres::index;
use crate::rules::postgres::object::{self, Object, function, statistics, view};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::drop_table;

/// The words behind DROP.
pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let mut all = vec![Object::read(rule.catalog, &mut words)?];
    while words.symbol(",") {
        all.push(all[0].next(rule.catalog, &mut words)?);
    }
    let cascade = words.cascade()?;
    if all[0].keywords.ends_with("VIEW") {
        return view::drop(rule, &all, cascade);
    }
    let together: Vec<Name> = all.iter().map(|old| old.name.clone()).collect();
    let one = |old: &Object| match old.keywords {
        "TABLE" => drop_table::plan(rule, old, &together, cascade),
        "INDEX" | "INDEX CONCURRENTLY" => index::drop(rule, &old.name, old.is_optional, all.len() == 1),
        "SCHEMA" | "FOREIGN TABLE" if cascade => Err(refusal!(Cascade(old.key()))),
        _ => old.skipped(rule).map_or_else(|| existing(rule, old, cascade), Ok),
    };
    all.iter().map(one).collect()
}

fn existing(rule: &mut Rule<'_>, old: &Object, cascade: bool) -> Planned {
    let (key, create) = (old.key(), |rest: String| vec![format!("CREATE {}{rest}", old.sql())]);
    let drafts = match old.keywords {
        "FUNCTION" => function::drop(rule, old, cascade)?,
        "STATISTICS" => statistics::drop(rule, old)?,
        "FOREIGN TABLE" => foreign_table(rule, old),
        "SCHEMA" => object::dropping(rule, old, old.drop(), Some(create(String::new()))),
        "EXTENSION" => {
            let back = old.definition(rule).map(|schema| create(format!(" WITH SCHEMA {schema}")));
            object::dropping(rule, old, old.drop(), back)
        }
        "SEQUENCE" => {
            // Only one that this change made can be restored: of others it is not known where they stand.
            let was = rule.catalog.sequence(&key).filter(|_| old.is_new(rule));
            let back = was.map(|was| create(format!(" AS {} {}", was.data_type, was.options())));
            object::dropping_known(rule, old.kind, &key, old.drop(), back)
        }
        "TYPE" | "DOMAIN" => {
            let back = rule.catalog.labels(&key).map(|labels| create(format!(" AS ENUM ({})", labels.join(", "))));
            object::dropping_known(rule, old.kind, &key, old.drop(), back)
        }
        _ => return Err(Unreadable),
    };
    rule.catalog.drop_object(old.kind, &key);
    Ok(drafts)
}

/// Its rows stay where they are: there is nothing to hide, only what the server notes of it is gone.
fn foreign_table(rule: &mut Rule<'_>, old: &Object) -> Drafts {
    let (key, reverts) = (old.key(), rule.statement.directed_revert());
    rule.catalog.drop_table(&key);
    let drop = |phase, revert| step(format!("drop {key}"), phase, old.drop(), revert);
    if rule.catalog.is_created_here(&key) {
        return on(&key, vec![drop(Phase::Expand, None).why("The table is new: nobody uses it.").drops(&key)]);
    }
    let lost = reverts.is_none().then_some(Hazard::ObjectLost);
    let step =
        drop(Phase::Contract, reverts).why("No client is left that needs it. The rows stay on the other server.");
    on(&key, vec![removal::do_without(&key), step]).with_hazards(lost)
}
