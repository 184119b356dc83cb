//! The objects that keep a column, a table or a function from being dropped or replaced, as messages name them.

use crate::catalog::Catalog;
use crate::catalog::dependencies::KINDS;
use crate::catalog::table::{Options, PARTITION_BY};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::references;
use crate::fold::postgres::syntax::literal;
use crate::rules::postgres::dialect::TableInfo;
use lockstep_core::facts::{ObjectKind, ObjectRef};

/// These can read any table, and the server drops none of them along with a column.
const READERS: [ObjectKind; 4] =
    [ObjectKind::Policy, ObjectKind::Relation, ObjectKind::Rule, ObjectKind::Function];

fn column_ref(found: &TableInfo, column: &str) -> ObjectRef {
    ObjectRef::part(ObjectKind::Column, &found.name.key(), column)
}

/// A generated column that is computed from the column.
pub(crate) fn generated_from(catalog: &Catalog, found: &TableInfo, column: &str) -> Option<String> {
    let (table, source) = (found.name.key(), column_ref(found, column));
    let generated = found.table.columns.iter().filter(|other| other.generated.is_some() && other.name != column);
    let mut expressions = generated.map(|other| ObjectRef::part(ObjectKind::Default, &table, &other.name));
    expressions.find(|expression| catalog.uses(expression).contains(&source)).map(|expression| expression.name)
}

/// A trigger that uses the column: in UPDATE OF or WHEN, or as its function finds it that gets the name as an argument.
pub(crate) fn trigger_on<'a>(catalog: &Catalog, found: &'a TableInfo, column: &str) -> Option<&'a str> {
    let (table, used) = (found.name.key(), column_ref(found, column));
    let uses = |name: &str| catalog.uses(&ObjectRef::part(ObjectKind::Trigger, &table, name)).contains(&used);
    let is_argument =
        |text: &str| text.rsplit_once(" EXECUTE ").is_some_and(|(_, call)| call.contains(&literal(column)));
    found.table.triggers.iter().find(|(name, text)| uses(name) || is_argument(text)).map(|(name, _)| name.as_str())
}

/// An object that uses the column and does not go with it. A view of whole rows counts: it would show every helper column.
pub(crate) fn of_column(catalog: &Catalog, found: &TableInfo, column: &str) -> Option<String> {
    let table = found.name.key();
    let partitioning = Options::of(&found.table).partitioning;
    let is_partition_key = partitioning.is_some_and(|by| references::mentions(by.text, column));
    let reader = || {
        let of_rows = || catalog.users(&[ObjectKind::Relation], &ObjectRef::whole(ObjectKind::Type, &table));
        let user = catalog.users(&READERS, &column_ref(found, column)).into_iter().next();
        Some(display_name(catalog, &user.or_else(|| of_rows().into_iter().next())?, Some(&table)))
    };
    generated_from(catalog, found, column)
        .map(|generated| found.display_name(&generated))
        .or_else(|| trigger_on(catalog, found, column).map(|name| format!("trigger {name}")))
        .or_else(|| is_partition_key.then(|| PARTITION_BY.to_owned()))
        .or_else(reader)
}

/// An object that reads the table or view, and is no part of the relations that are `going`.
pub(crate) fn of_relation(catalog: &Catalog, relation: &Name, going: &[Name]) -> Option<String> {
    let as_ref = |name: &Name| ObjectRef::whole(ObjectKind::Relation, &name.key());
    let stays = |user: &ObjectRef| !going.iter().any(|gone| user.is_within(&as_ref(gone)));
    let user = catalog.users(&READERS, &as_ref(relation)).into_iter().find(stays)?;
    Some(display_name(catalog, &user, None))
}

/// An object that calls the function of this key. What a running change alters does not count: it may be gone by then.
pub(crate) fn of_function(catalog: &Catalog, function: &str) -> Option<String> {
    let users = catalog.users(&KINDS, &ObjectRef::whole(ObjectKind::Function, function));
    let stays = |user: &&ObjectRef| {
        let owner = user.relation.as_ref().unwrap_or(&user.name);
        !catalog.coming.iter().any(|altered| altered.owner() == owner)
    };
    Some(display_name(catalog, users.iter().find(stays)?, None))
}

/// Such as `policy own_rows of public.notes`. The relation is left out where the message is `about` it.
fn display_name(catalog: &Catalog, object: &ObjectRef, about: Option<&str>) -> String {
    let noun = match object.kind {
        ObjectKind::Relation if catalog.schema.tables.contains_key(&object.name) => "materialized view",
        ObjectKind::Relation => "view",
        ObjectKind::Column | ObjectKind::Default => "column",
        ObjectKind::Constraint => "constraint",
        ObjectKind::Index => "index",
        ObjectKind::Trigger => "trigger",
        ObjectKind::Policy => "policy",
        ObjectKind::Rule => "rule",
        ObjectKind::Statistics => "statistics object",
        ObjectKind::Function => "function",
        ObjectKind::Type => "type",
    };
    match object.relation.as_deref().filter(|relation| Some(*relation) != about) {
        Some(relation) => format!("{noun} {} of {relation}", object.name),
        None => format!("{noun} {}", object.name),
    }
}
