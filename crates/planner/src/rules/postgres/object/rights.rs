//! GRANT, REVOKE and ALTER DEFAULT PRIVILEGES.

use crate::draft::{Draft, Drafts, Effect, EndedAccess, Role, together};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::fold::postgres::syntax::lex;
use crate::name::joined;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::{object, undo_log};
use crate::rules::rule::{Planned, anywhere};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{Grantees, ObjectKind, ObjectName, PrivilegeScope, Privileges};
use std::slice;

/// The schema of the agents' own tables.
const OWN_SCHEMA: &str = "lockstep";

pub(crate) fn plan(rule: &mut RuleContext<'_>, written: &Privileges) -> Planned {
    refuse_scope(&written.objects.scope)?;
    refuse_cascade(&written.grantees)?;
    let named = if let PrivilegeScope::Named(named) = &written.objects.scope { named.as_slice() } else { &[] };

    // What this change created gets its rights apart from the rest.
    if named.len() > 1 && named.iter().any(|object| new_key(rule, object).is_some()) {
        let alone = |object: &ObjectName| {
            let signature = object.signature.as_ref().map_or("", |signature| &signature.sql);
            on_objects(
                rule,
                written,
                slice::from_ref(object),
                &format!("{} {}{signature}", object.kind.keywords(), object.name),
            )
        };
        return Ok(named.iter().map(alone).collect());
    }
    Ok(on_objects(rule, written, named, &written.objects.sql))
}

/// The plan for the statement with other objects: `named` has those that `objects_sql` names.
fn on_objects(
    rule: &mut RuleContext<'_>,
    written: &Privileges,
    named: &[ObjectName],
    objects_sql: &str,
) -> Drafts {
    let objects = qualified(named).unwrap_or_else(|| objects_sql.to_owned());
    let verb = if written.is_revoke { "REVOKE" } else { "GRANT" };
    let statement = format!("{verb} {} ON {objects} {}", written.privileges, written.grantees_sql);
    let roles = &written.grantees.roles;
    let name = match written.is_revoke {
        true => format!("revoke privileges from {roles}"),
        false => format!("grant privileges to {roles}"),
    };
    let is_wide = matches!(written.objects.scope, PrivilegeScope::AllInSchemas(_));
    let role = if is_wide { Role::SchemaRights } else { Role::Attribute };

    let step = if let Some(new) = named.iter().find_map(|object| new_key(rule, object)) {
        let step = Draft::traceless(name, Phase::Expand, together(statement));
        Draft { effect: Some(Effect::Protects(new)), ..step }
            .why("A new object gets its privileges from the start.")
    } else {
        let (forward, revert) = undo_log::rights(rule, &statement);
        if written.is_revoke {
            let mut drafts =
                object::dropping_by(format!("the privileges of {roles} on {objects}"), forward, Some(revert));
            drafts.steps[1].role = is_wide.then_some(role);
            let what = format!("{} of {roles} on {objects}", written.privileges);
            return drafts.ending_access(EndedAccess { what, roles: role_names(&written.grantees) });
        }
        object::expand(name, forward, revert, "A grant only allows more, so no client fails.")
    };
    let is_for_all = !written.is_revoke && written.grantees.includes_public;
    anywhere(vec![step.role(role)])
        .with_hazards(is_for_all.then(|| hazard!(GrantedToAll { rights: written.privileges, objects })))
}

/// `None` for PUBLIC.
fn role_names(grantees: &Grantees) -> Option<Vec<String>> {
    let names = lex(&grantees.roles).into_iter().filter(|token| token.is_name()).map(|token| token.value);
    (!grantees.includes_public).then(|| names.collect())
}

/// Tables or sequences with their whole names; `None` for other objects, and for what may be the server's.
fn qualified(named: &[ObjectName]) -> Option<String> {
    let keyword = match named.first()?.kind {
        ObjectKind::Table => "",
        ObjectKind::Sequence => "SEQUENCE ",
        _ => return None,
    };
    let names: Vec<Name> = named.iter().map(|object| Name::of(&object.name)).collect();
    (!names.iter().any(Name::may_be_system)).then(|| format!("{keyword}{}", joined(&names, ", ", Name::sql)))
}

/// The key of a table, view, sequence or routine that this change created.
fn new_key(rule: &RuleContext<'_>, written: &ObjectName) -> Option<String> {
    if matches!(written.kind, ObjectKind::Domain | ObjectKind::Schema | ObjectKind::Type) {
        return None;
    }
    let object = Object::of(rule.catalog, written, false);
    (object.is_new(rule) || rule.catalog.is_object_created_here("view", &object.key())).then(|| object.key())
}

/// ALTER DEFAULT PRIVILEGES: rights of objects that are made from here on.
pub(crate) fn defaults(rule: &mut RuleContext<'_>, grantees: &Grantees, statement: &str) -> Planned {
    refuse_cascade(grantees)?;
    let (forward, revert) = undo_log::rights(rule, statement);
    let name = format!("alter the default privileges of {}", grantees.roles);
    let why = "Default privileges apply only to objects that are created later.";
    Ok(object::one_step(name, forward, revert, why)?.with_hazard(Hazard::DefaultRightsOfAgent))
}

fn refuse_scope(scope: &PrivilegeScope) -> Result<(), Refused> {
    let is_ours = |object: &ObjectName| match object.kind {
        ObjectKind::Schema => object.name.name == OWN_SCHEMA,
        _ => object.name.schema_or_default() == OWN_SCHEMA,
    };
    match scope {
        PrivilegeScope::Named(named) if named.iter().any(is_ours) => Err(Refused::OwnSchema),
        PrivilegeScope::AllInSchemas(schemas) if schemas.iter().any(|schema| schema == OWN_SCHEMA) => {
            Err(Refused::OwnSchema)
        }
        // Of these no notes are kept.
        PrivilegeScope::Server => Err(refusal!(OfTheServer { what: "a privilege on this kind of object" })),
        _ => Ok(()),
    }
}

fn refuse_cascade(grantees: &Grantees) -> Result<(), Refused> {
    if grantees.cascade { Err(Refused::CascadeOfRights) } else { Ok(()) }
}
