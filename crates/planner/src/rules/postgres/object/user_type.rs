//! ALTER TYPE and ALTER DOMAIN. What the server would prove of the rows of all tables that use a domain it proves while writes wait:
//! that is done only where no table uses it.

use crate::draft::{Draft, Drafts, Role, step, together};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::name::quote;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::object::{self, NOTED, one_step};
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::rules::strategy::{removal, shadow_column};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{hazard, notice, refusal};
use lockstep_core::Engine;
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_core::step::Phase;
use lockstep_sql::Kind;
use lockstep_sql::postgres::{DomainChange, ObjectChange};

/// Refuses a type that a column has, or that another type is made of.
fn refuse_used(rule: &RuleContext<'_>, name: &Name, refusal: impl Fn(String) -> Refused) -> Result<(), Refused> {
    if !rule.catalog.is_complete {
        return Err(refusal!(UnknownTypeUsers { name }));
    }
    let used = ObjectRef::whole(ObjectKind::Type, &name.key());
    let user = rule.catalog.users(&[ObjectKind::Column, ObjectKind::Type], &used).into_iter().next();
    let user = user.map(|user| match user.relation {
        Some(table) => format!("table {table}"),
        None => format!("type {}", user.name),
    });
    user.map(refusal).map_or(Ok(()), Err)
}

/// ALTER DOMAIN. `forward` is the statement.
pub(crate) fn domain(
    rule: &mut RuleContext<'_>,
    domain: &Object,
    change: &DomainChange,
    forward: String,
) -> Planned {
    let name = &domain.name;
    let back = |change: &str| Some(vec![domain.alter(change)]);
    let revert = match change {
        DomainChange::AddCheck { name: check, not_valid, .. } => {
            if !not_valid {
                refuse_used(rule, name, |user| refusal!(CheckOnUsedDomain { user, name }))?;
            }
            let drafts = one_step(
                format!("add constraint {check} to {domain}"),
                forward,
                back(&format!("DROP CONSTRAINT {}", quote(check))),
                NOTED,
            )?;
            return Ok(drafts.with_hazards(not_valid.then(|| hazard!(ViolationsFail { name: check }))));
        }
        DomainChange::RenameConstraint { from, to } => {
            back(&format!("RENAME CONSTRAINT {} TO {}", quote(to), quote(from)))
        }
        DomainChange::SetNotNull => {
            refuse_used(rule, name, |user| refusal!(NotNullOnUsedDomain { user, name }))?;
            back("DROP NOT NULL")
        }
        DomainChange::DropNotNull if rule.catalog.domain(&name.key()).is_some_and(|known| !known.not_null) => {
            back("DROP NOT NULL")
        }
        DomainChange::DropNotNull if refuse_used(rule, name, |_| Unreadable).is_ok() => back("SET NOT NULL"),
        DomainChange::ValidateConstraint => {
            refuse_used(rule, name, |user| refusal!(ValidateUsedDomain { user, name }))?;
            rule.revert_of("domain", name)?
        }
        DomainChange::DropNotNull | DomainChange::DropConstraint | DomainChange::Default => {
            rule.revert_of("domain", name)?
        }
    };
    one_step(format!("alter {domain}"), forward, revert, NOTED)
}

/// ALTER TYPE. `forward` is the statement.
pub(crate) fn alter(rule: &mut RuleContext<'_>, of: &Object, change: &ObjectChange, forward: String) -> Planned {
    let key = of.key();
    match change {
        ObjectChange::AddValue { value, if_not_exists: true } => Ok(value_added(rule, of, value, forward)),
        ObjectChange::AddValue { value, .. } => Ok(value_added(rule, of, value, with_if_not_exists(&forward))),
        ObjectChange::RenameValue { from, to } => value_renamed(rule, of, from, to),
        ObjectChange::AddAttribute(attribute) => {
            let back = of.alter(format!("DROP ATTRIBUTE {}", quote(attribute)));
            Ok(one_step(format!("add attribute {attribute} to {key}"), forward, back, NOTED)?.with_hazards([
                hazard!(RowNeedsAttribute { name: key }),
                hazard!(RollbackDropsAttribute { attribute }),
            ]))
        }
        ObjectChange::RenameAttribute { from, to } => {
            let back = of.alter(format!("RENAME ATTRIBUTE {} TO {}", quote(to), quote(from)));
            let what = format!("attribute {from} of {key}");
            let step = step(format!("rename {what}"), Phase::Contract, forward, back).restored_at_once();
            Ok(anywhere(vec![removal::do_without(what), step.why("No remaining client uses the old name.")]))
        }
        ObjectChange::DropAttribute(attribute) => {
            Ok(object::dropping(rule, format!("attribute {attribute} of {key}"), forward, None))
        }
        ObjectChange::AlterAttribute => Err(refusal!(AlterAttribute { name: key })),
        _ => Err(Unreadable),
    }
}

/// The server cannot drop a label again. A rollback leaves it, so the same file may find it there.
fn value_added(rule: &mut RuleContext<'_>, of: &Object, value: &str, forward: String) -> Drafts {
    let key = of.key();
    if rule.catalog.labels(&key).is_some_and(|labels| labels.contains(&value)) {
        return nothing_at_all(notice!(HasValue { name: key, value }));
    }
    let revert = rule.statement.directed_revert().map(together);
    let stays = revert.is_none() && !rule.catalog.rollback_needs_reverts;
    let mut draft = Draft::autocommit(format!("add label {value} to {key}"), Phase::Expand, forward, None)
        .why(
            "No client writes the new label yet. It is usable only after its commit, so it has a step of its own.",
        )
        .role(Role::NewLabel)
        .reverted_by(revert);
    draft.step.stays_after_rollback = stays;
    anywhere(vec![draft]).with_hazards(stays.then(|| hazard!(LabelStays { name: key, value })))
}

/// An `ALTER TYPE ... ADD VALUE` that can run twice.
fn with_if_not_exists(statement: &str) -> String {
    let mut pieces = Vec::from_iter(lockstep_sql::pieces(Engine::Postgres, statement));
    let label = pieces.iter().position(|piece| piece.kind == Kind::Text).unwrap_or(pieces.len());
    let keyword = pieces[..label].iter().rposition(|piece| piece.text.eq_ignore_ascii_case("value"));
    keyword.into_iter().for_each(|at| pieces[at].text = "VALUE IF NOT EXISTS");
    pieces.iter().map(|piece| piece.text).collect()
}

/// No client can say both labels at once: the rename waits until older releases have left.
fn value_renamed(rule: &mut RuleContext<'_>, of: &Object, from: &str, to: &str) -> Planned {
    let (key, what) = (of.key(), format!("label {from} of {}", of.key()));
    let rename = |from: &str, to: &str| of.alter(format!("RENAME VALUE {from} TO {to}"));
    let step = step(format!("rename label {from} of {key}"), Phase::Contract, rename(from, to), rename(to, from));
    if of.is_new(rule) {
        return Ok(anywhere(vec![step.at_once()]));
    }
    let step = step.why("No older release remains. Rows keep their values: only the label changes.");
    let functions = rule.catalog.objects("function").filter(|(_, text)| text.contains(from));
    Ok(anywhere(vec![removal::do_without(&what), step, shadow_column::in_effect(&format!("type {key}"))])
        .with_hazards([hazard!(BreaksClients { name: from }), hazard!(LabelChangesLater { name: key, from, to })])
        .with_hazards(functions.map(|(function, _)| hazard!(FunctionUsesOldName { function, table: from }))))
}
