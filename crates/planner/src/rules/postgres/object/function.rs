//! Functions and procedures.

use crate::draft::{Drafts, Sql};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::object::{self, expand, trigger};
use crate::rules::postgres::users;
use crate::rules::rule::{Planned, anywhere};
use crate::wording::refusal;
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_sql::postgres::CreateObject;

pub(crate) fn create(rule: &mut RuleContext<'_>, new: &Object, create: &CreateObject) -> Planned {
    let (sql, replaces) = (create.sql.clone(), create.or_replace);
    let revert =
        new.replaced(rule, replaces)?.map_or_else(|| new.unmade(rule, replaces), |old| Ok(Some(vec![old])))?;

    let why =
        "A function is resolved on every call, so both the old and the new definition must work for every client.";
    Ok(anywhere(vec![new.made_by(expand(format!("create {new}"), sql, revert, why))]))
}

pub(crate) fn drop(rule: &mut RuleContext<'_>, old: &Object, cascade: bool) -> Planned {
    let (key, mut all) = (old.key(), Drafts::default());
    for user in rule.catalog.users(&[ObjectKind::Trigger], &ObjectRef::whole(ObjectKind::Function, &key)) {
        let Some(table) = user.relation.as_deref().and_then(Name::from_key) else { continue };
        let found = rule.assumed(table);
        if !cascade {
            return Err(refusal!(FunctionOfTrigger { trigger: user.name, table: found, name: key }));
        } else if found.is_known {
            all.append(trigger::without(rule, &found, &user.name));
        }
    }
    // In a history that is replayed, all functions are new, and CASCADE may have dropped their users unseen.
    if let Some(user) = users::of_function(rule.catalog, &key).filter(|_| !old.is_new(rule)) {
        return Err(refusal!(DropUsed { user, name: key }));
    }
    if !old.is_new(rule) {
        rule.catalog.names_in_use.insert(old.name.key());
    }
    let back = old.definition(rule).map(Sql::statements);
    all.append(object::dropping(rule, old, old.drop(), back).drop_object("function", &key, None));
    Ok(all)
}
