//! Views, routines, events and sequences.

use crate::catalog::Catalog;
use crate::fold::mysql::trigger;
use crate::wording::{Refused, refusal};
use lockstep_sql::mysql::object::{CreateObject, ObjectKind};
use lockstep_sql::mysql::text::{quote, tokens};
use lockstep_sql::token::verbatim;

/// The name as the catalog spells it, or as written if the catalog has no such object.
pub(crate) fn resolve(catalog: &Catalog, kind: ObjectKind, written: &str) -> String {
    let mut names = catalog.objects(kind.name()).map(|(name, _)| name.as_str());
    names.find(|name| kind.is_same_name(name, written)).unwrap_or(written).to_owned()
}

pub(crate) fn create(catalog: &mut Catalog, object: &CreateObject) -> Result<(), Refused> {
    let (kind, name) = (object.kind.name(), &resolve(catalog, object.kind, &object.name));
    match catalog.object(kind, name) {
        Some(_) if object.if_not_exists => return Ok(()),
        Some(_) if !object.or_replace => return Err(refusal!(NeedsReplace { kind, name })),
        _ => {}
    }
    catalog.drop_object(kind, name);
    catalog.put_object(kind, &object.name, format!("CREATE {}", object.definition));
    Ok(())
}

/// ALTER VIEW is CREATE OR REPLACE VIEW of a view that exists.
pub(crate) fn require_view(catalog: &Catalog, name: &str) -> Result<(), Refused> {
    let is_absent = catalog.is_complete && catalog.object("view", name).is_none();
    if is_absent { Err(refusal!(NoObject { kind: "view", name })) } else { Ok(()) }
}

/// A missing object is no failure: a history may begin after its creation, and the result is the same.
pub(crate) fn remove(catalog: &mut Catalog, kind: ObjectKind, written: &str) {
    match kind {
        ObjectKind::Trigger => trigger::remove(catalog, written),
        _ => _ = catalog.drop_object(kind.name(), &resolve(catalog, kind, written)),
    }
}

/// The definition has the name too, and a revert runs the definition.
pub(super) fn rename_view(catalog: &mut Catalog, from: &str, to: &str) {
    let mut definition = tokens(&catalog.drop_object("view", from).unwrap_or_default());
    if let Some(name) = definition.iter_mut().skip_while(|token| !token.is_word("view")).nth(1) {
        name.text = quote(to);
    }
    catalog.put_object("view", to, verbatim(&definition));
}
