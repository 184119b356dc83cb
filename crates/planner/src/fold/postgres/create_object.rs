//! CREATE of what is no table.

use crate::catalog::Catalog;
use crate::catalog::postgres::Sequence;
use crate::catalog::table::{DEFINITION, FOREIGN};
use crate::fold::postgres::object::{self, Object};
use crate::fold::postgres::syntax::clause;
use crate::fold::postgres::types;
use crate::name::joined;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::Table;
use lockstep_sql::postgres::{self as sql, CreateObject, Definition, ObjectKind, Persistence};

/// `sql` is the statement as written.
pub(crate) fn apply(catalog: &mut Catalog, create: &CreateObject, sql: &str) -> Result<(), Refused> {
    let new = Object::of(catalog, &create.object, create.if_not_exists);
    if create.persistence == Persistence::Temporary || new.name.schema == "pg_temp" {
        return Ok(());
    }
    if new.exists(catalog) && !create.or_replace {
        return match create.definition {
            _ if new.is_optional => Ok(()),
            Definition::Routine { .. } | Definition::View { .. } => {
                Err(refusal!(NeedsReplace { kind: new.catalog_kind(), name: new.key() }))
            }
            _ => Err(refusal!(ObjectExists { kind: new.noun(), name: new.key() })),
        };
    }

    let definition = match &create.definition {
        _ if new.kind == ObjectKind::ForeignTable => FOREIGN.to_owned(),
        Definition::Routine { .. } if create.or_replace => create.sql.clone(),
        Definition::Routine { .. } => format!("CREATE OR REPLACE{}", &create.sql["CREATE".len()..]),
        Definition::View { query, .. } | Definition::MaterializedView { query, .. } => query.clone(),
        Definition::Statistics { .. } => sql.to_owned(),
        Definition::Enum(labels) => format!("enum {}", joined(labels, ", ", ToString::to_string)),
        Definition::Composite(fields) => format!("composite {fields}"),
        Definition::Domain(domain) => printed_domain(catalog, domain),
        // Empty: how it counts is not known.
        Definition::Sequence(options) => Sequence::plain("bigint").altered(options).unwrap_or_default(),
        Definition::Extension { schema } => schema.as_deref().unwrap_or(sql::DEFAULT_SCHEMA).to_owned(),
        Definition::Other if new.kind == ObjectKind::Type => "shell".to_owned(),
        Definition::Schema { .. } | Definition::Other => String::new(),
    };
    if new.is_table() {
        let options = [(DEFINITION.to_owned(), definition)].into();
        catalog.create_table(&new.key(), Table { options, ..Table::default() });
    } else {
        object::put(catalog, new.catalog_kind(), &new.key(), definition);
    }

    let has_query = new.is_view() || matches!(create.definition, Definition::Routine { .. });
    new.reference().filter(|_| has_query).into_iter().for_each(|object| catalog.bind(object));
    Ok(())
}

/// CREATE CAST. `types` has its brackets.
pub(crate) fn cast(catalog: &mut Catalog, types: &str) {
    object::put(catalog, "cast", types, String::new());
}

/// A domain as introspection writes it.
fn printed_domain(catalog: &Catalog, domain: &sql::Domain) -> String {
    let not_null = if domain.not_null { " not null" } else { "" };
    let default = clause("default", domain.default.as_ref());
    let checks = joined(&domain.checks, "", |check| format!(" CHECK ({check})"));
    format!("domain {}{not_null}{default}{checks}", types::printed(catalog, &domain.base))
}
