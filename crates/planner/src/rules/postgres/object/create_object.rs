//! CREATE of what is no table: nobody uses what was not there, and its name says all that undoes it.

use crate::draft::{Draft, Drafts, together};
use crate::fold::postgres as fold;
use crate::fold::postgres::object::Object;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::object::{self, enum_labels, function, statistics, view};
use crate::rules::rule::{Planned, anywhere, nothing_at_all, on};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{Hazard, notice, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{CreateObject, Definition, ObjectKind, Persistence};

const UNUSED: &str = "No client uses the new object yet.";

pub(crate) fn plan(rule: &mut RuleContext<'_>, create: &CreateObject) -> Planned {
    let drafts = drafts(rule, create)?;
    fold::create_object::apply(rule.catalog, create, &rule.statement.sql)?;
    Ok(drafts)
}

fn drafts(rule: &mut RuleContext<'_>, create: &CreateObject) -> Planned {
    let new = &Object::of(rule.catalog, &create.object, create.if_not_exists);
    match create.persistence {
        Persistence::Permanent if new.name.schema != "pg_temp" => {}
        Persistence::Permanent | Persistence::Temporary => return Err(refusal!(Temporary { kind: new.noun() })),
        Persistence::Unlogged => return Err(Unreadable),
    }

    let exists = new.exists(rule.catalog);
    let mut forward = format!("CREATE {}{}", new.sql(), create.definition_sql);
    match &create.definition {
        Definition::Routine { .. } => return function::create(rule, new, create),
        Definition::View { is_recursive: true, .. } => return Err(Unreadable),
        Definition::View { .. } => return view::create(rule, new, create),
        Definition::Enum(labels) if create.or_replace => {
            return enum_labels::replace(rule, new, &Vec::from_iter(labels.iter().map(ToString::to_string)));
        }
        // What was there before is not known.
        _ if create.or_replace => return Err(Unreadable),
        _ if exists && new.is_optional => {
            return Ok(nothing_at_all(notice!(Exists { kind: new.noun(), name: new.key() })));
        }
        _ if exists => return Err(refusal!(ObjectExists { kind: new.noun(), name: new.key() })),
        _ if new.kind == ObjectKind::ForeignTable => return Ok(foreign_table(new, forward)),
        Definition::MaterializedView { .. } => return view::materialized(rule, new, create),
        Definition::Statistics { table } => return statistics::create(rule, new, table),

        Definition::Schema { is_plain: false } => return Err(Refused::SchemaOfRole),
        Definition::Other if new.kind == ObjectKind::Type => {}
        // In its old syntax, an aggregate does not list its arguments.
        Definition::Other if new.kind == ObjectKind::Aggregate && create.object.signature.is_none() => {
            return Err(Unreadable);
        }
        Definition::Other if new.is_optional && !rule.catalog.is_complete => return Err(Unreadable),
        // Introspection does not list collations. One that may have been there before is not dropped by a rollback.
        Definition::Other if new.is_optional && new.kind == ObjectKind::Collation => {
            let step = Draft::traceless(format!("create {new}"), Phase::Expand, together(rule.sql())).why(UNUSED);
            return Ok(anywhere(vec![step]));
        }
        // Nor does it list the other kinds, so IF NOT EXISTS stays.
        Definition::Other => forward = rule.sql(),
        _ => {}
    }

    Ok(object::one_step(format!("create {new}"), forward, new.drop(), UNUSED)?
        .with_hazards((new.kind == ObjectKind::Extension).then_some(Hazard::ExtensionFiles)))
}

/// CREATE CAST. `types` has its brackets.
pub(crate) fn cast(rule: &mut RuleContext<'_>, types: &str) -> Planned {
    fold::create_object::cast(rule.catalog, types);
    Ok(object::one_step(format!("create cast {types}"), rule.sql(), format!("DROP CAST {types}"), UNUSED)?
        .with_hazard(Hazard::CastApplies))
}

/// A table of another server. Servers and mappings of users are made by hand on each node.
fn foreign_table(new: &Object, forward: String) -> Drafts {
    let key = new.key();
    let why = "No client uses a new table yet; no row is read.";
    on(&key, vec![object::expand(format!("create {key}"), forward, new.drop(), why).creates(&key)])
        .with_hazard(Hazard::ForeignServer)
}
