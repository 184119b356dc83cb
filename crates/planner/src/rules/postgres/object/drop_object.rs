//! DROP of one or several objects of a kind.

use crate::draft::{Drafts, step};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::index;
use crate::rules::postgres::object::{self, cascade, function, statistics, view};
use crate::rules::postgres::table::drop_table;
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::removal;
use crate::wording::Refused::Unreadable;
use crate::wording::{hazard, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{DropObjects, ObjectKind};

pub(crate) fn plan(rule: &mut RuleContext<'_>, drop: &DropObjects) -> Planned {
    let all: Vec<Object> =
        drop.objects.iter().map(|written| Object::of(rule.catalog, written, drop.if_exists)).collect();
    let cascade = drop.cascade;
    if all.iter().any(Object::is_view) {
        return view::drop(rule, &all, cascade);
    }
    if cascade {
        cascade::refuse_needed(rule, &all)?;
    }
    let together: Vec<Name> = all.iter().map(|old| old.name.clone()).collect();
    let one = |old: &Object| match old.kind {
        ObjectKind::Table => drop_table::plan(rule, old, &together, cascade),
        ObjectKind::Index => index::drop(rule, &old.name, old.is_optional),
        ObjectKind::Schema | ObjectKind::ForeignTable if cascade => Err(refusal!(Cascade { name: old.key() })),
        _ => old.skipped(rule).map_or_else(|| existing(rule, old, cascade), Ok),
    };
    all.iter().map(one).collect()
}

fn existing(rule: &mut RuleContext<'_>, old: &Object, cascade: bool) -> Planned {
    let (key, create) = (old.key(), |rest: String| vec![format!("CREATE {}{rest}", old.sql())]);
    let drafts = match old.kind {
        ObjectKind::Function | ObjectKind::Procedure | ObjectKind::Routine => function::drop(rule, old, cascade)?,
        ObjectKind::Statistics => statistics::drop(rule, old)?,
        ObjectKind::ForeignTable => foreign_table(rule, old),
        ObjectKind::Schema => object::dropping(rule, old, old.drop(), Some(create(String::new()))),
        ObjectKind::Extension => {
            let back = old.definition(rule).map(|schema| create(format!(" WITH SCHEMA {schema}")));
            object::dropping(rule, old, old.drop(), back)
        }
        ObjectKind::Sequence => {
            // Only one that this change made can be restored: of others it is not known where they stand.
            let was = rule.catalog.sequence(&key).filter(|_| old.is_new(rule));
            let back = was.map(|was| create(format!(" AS {} {}", was.data_type, was.options())));
            object::dropping_known(rule, old.catalog_kind(), &key, old.drop(), back)
        }
        ObjectKind::Type | ObjectKind::Domain => {
            let back = rule.catalog.labels(&key).map(|labels| create(format!(" AS ENUM ({})", labels.join(", "))));
            object::dropping_known(rule, old.catalog_kind(), &key, old.drop(), back)
        }
        _ => return Err(Unreadable),
    };
    rule.catalog.drop_object(old.catalog_kind(), &key);
    Ok(drafts)
}

/// Its rows stay where they are: there is nothing to hide, only what the server notes of it is gone.
fn foreign_table(rule: &mut RuleContext<'_>, old: &Object) -> Drafts {
    let (key, reverts) = (old.key(), rule.statement.directed_revert());
    fold::drop::relation(rule.catalog, &old.name);
    let drop = |phase, revert| step(format!("drop {key}"), phase, old.drop(), revert);
    if rule.catalog.is_created_here(&key) {
        return on(
            &key,
            vec![drop(Phase::Expand, None).why("The table is new, so no client uses it.").drops(&key)],
        );
    }
    let lost = reverts.is_none().then(|| hazard!(ObjectLost { object: key }));
    let step = drop(Phase::Contract, reverts)
        .why("No remaining client needs the table. Its rows stay on the foreign server.");
    on(&key, vec![removal::do_without(&key), step]).with_hazards(lost)
}
