//! ALTER of what is no table: owners, new names and schemas, and the rules for each kind.

use crate::draft::{Drafts, Finish, step, switch};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::name::quote;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::index::alter_index;
use crate::rules::postgres::object::{self, NOTED, one_step, sequence, user_type};
use crate::rules::rule::{Planned, anywhere};
use crate::rules::strategy::removal;
use crate::wording::Refused::Unreadable;
use crate::wording::{hazard, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{AlterObject, ObjectChange, ObjectKind};

pub(crate) fn plan(rule: &mut RuleContext<'_>, alter: &AlterObject) -> Planned {
    let old = &Object::of(rule.catalog, &alter.object, alter.if_exists);
    match old.kind {
        ObjectKind::Index => return alter_index::plan(rule, alter),
        ObjectKind::ForeignTable => return Err(Unreadable),
        _ => {}
    }
    if let Some(skipped) = old.skipped(rule) {
        return Ok(skipped);
    }

    let forward = old.alter(&alter.change_sql);
    let drafts = match (old.kind, &alter.change) {
        (_, ObjectChange::SetOwner(_)) => {
            one_step(format!("change the owner of {old}"), forward, rule.statement.directed_revert(), NOTED)
        }
        (_, ObjectChange::Rename(to)) => renamed(rule, old, &Object { name: old.name.beside(to), ..old.clone() }),
        // Clients name the schema, or find it by their search path: a move is like a rename.
        (_, ObjectChange::SetSchema(to)) if !old.is_table() => {
            renamed(rule, old, &Object { name: Name::new(to, &old.name.name), ..old.clone() })
        }
        (_, ObjectChange::Domain(change)) => user_type::domain(rule, old, change, forward),
        (_, ObjectChange::Sequence(options)) => sequence::alter(rule, old, options, forward),
        (ObjectKind::Type, change) => user_type::alter(rule, old, change, forward),
        (ObjectKind::View, ObjectChange::RenameColumn) => Err(refusal!(RenameViewColumn { name: old.key() })),
        (ObjectKind::View, ObjectChange::ColumnDefault | ObjectChange::Parameters { .. }) => {
            let why = "Only the catalog changes. The option applies to new writes through the view.";
            let step = object::expand(
                format!("set the options of {old}"),
                forward,
                rule.revert_of("view", old.key())?,
                why,
            );
            Ok(anywhere(vec![old.made_by(step)]))
        }
        _ => Err(Unreadable),
    }?;
    fold::alter_object::apply(rule.catalog, alter)?;
    Ok(drafts)
}

/// Another name or schema for an object whose name clients say, unless this change itself made it.
fn renamed(rule: &mut RuleContext<'_>, old: &Object, new: &Object) -> Planned {
    let is_moved = old.name.schema != new.name.schema;
    let rename = |from: &Object, to: &Object| match is_moved {
        true => from.alter(format!("SET SCHEMA {}", quote(&to.name.schema))),
        false => from.alter(format!("RENAME TO {}", quote(&to.name.name))),
    };
    let renamed = step(format!("rename {old}"), Phase::Contract, rename(old, new), rename(new, old))
        .why("No remaining client uses the old name.");
    let drafts = if old.is_unused(rule) {
        anywhere(vec![new.made_by(renamed.at_once())])
    } else if old.kind == ObjectKind::Type && !is_moved {
        with_both_names(old, new, [rename(old, new), rename(new, old)])
    } else {
        anywhere(vec![removal::do_without(format!("the name of {old}")), renamed.restored_at_once()])
            .with_hazard(hazard!(NeitherName { from: old.key(), to: new.key() }))
    };
    let is_unsaid = old.kind == ObjectKind::Sequence && !is_moved && sequence::numbers_a_column(rule, &old.name);
    Ok(drafts.can_follow_release_if(is_unsaid))
}

/// A domain under the old name, whose values are those of the type, until every client says the new one.
fn with_both_names(old: &Object, new: &Object, [forward, back]: [String; 2]) -> Drafts {
    let make = format!("CREATE DOMAIN {} AS {}", old.name.sql(), new.name.sql());
    let unmake = format!("DROP DOMAIN {}", old.name.sql());
    let (forward, back) = (vec![forward, make.clone()], vec![unmake.clone(), back]);
    let why = "Columns follow the rename automatically; \
        a cast to the old name becomes a cast to a domain over the same type.";
    let both = object::expand(format!("rename {old}, and keep the old name"), forward, back, why);
    let both = both.awaits_decision(hazard!(ArrayNeedsCast { name: old.name, after: new.name }));
    let dropped = step(format!("drop the old name of {old}"), Phase::Contract, unmake, make)
        .finishes(Finish::OldTypeName { old: old.key(), new: new.key() })
        .why("No remaining client uses the old name.");
    anywhere(vec![
        both,
        switch(Phase::SwitchReads, format!("let clients use the name {new}")),
        dropped.restored_at_once(),
    ])
    .with_hazards([
        hazard!(ArrayNeedsCast { name: old.name, after: new.name }),
        hazard!(RollbackDropsTypeName { name: old.name }),
    ])
}
