//! Publications: what subscribers get.

use crate::fold::postgres::name::Name;
use crate::name::quote;
use crate::rules::postgres::dialect::{RuleContext, SHARE_UPDATE_EXCLUSIVE};
use crate::rules::postgres::object::{self, expand};
use crate::rules::rule::{Planned, anywhere};
use crate::wording::Hazard;
use lockstep_sql::postgres::{AlterPublication, QualifiedName};

pub(crate) fn create(rule: &mut RuleContext<'_>, name: &str, tables: &[QualifiedName]) -> Planned {
    let revert = format!("DROP PUBLICATION {}", quote(name));
    let step = expand(
        format!("create publication {name}"),
        rule.sql(),
        revert,
        "A new publication has no subscribers yet.",
    );
    let named = tables.iter().map(Name::of);
    Ok(anywhere(vec![step.holds_all(named, SHARE_UPDATE_EXCLUSIVE)]).with_hazard(Hazard::PublishedWithoutKey))
}

pub(crate) fn alter(rule: &mut RuleContext<'_>, alter: &AlterPublication) -> Planned {
    let verb = if alter.is_add { "ADD" } else { "DROP" };
    let change = |verb: &str| format!("ALTER PUBLICATION {} {verb} {}", quote(&alter.name), alter.objects_sql);
    // Which rows and columns of a dropped table were published is not known.
    let is_reversible = alter.is_add && !alter.is_filtered;
    let revert = rule.statement.directed_revert().or(is_reversible.then(|| vec![change("DROP")]));

    let step = expand(
        format!("alter publication {}", alter.name),
        change(verb),
        revert,
        "Subscribers see the change at their next refresh.",
    );
    Ok(anywhere(vec![step.holds_all(alter.tables.iter().map(Name::of), SHARE_UPDATE_EXCLUSIVE)])
        .with_hazards((!alter.is_add).then_some(Hazard::SubscribersMissRows)))
}

pub(crate) fn drop(rule: &mut RuleContext<'_>, name: &str, if_exists: bool) -> Planned {
    let condition = if if_exists { "IF EXISTS " } else { "" };

    let (forward, revert) =
        (format!("DROP PUBLICATION {condition}{}", quote(name)), rule.revert_of("publication", name)?);
    Ok(object::dropping(rule, format!("publication {name}"), forward, revert))
}
