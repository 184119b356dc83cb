//! No step says CASCADE, so a DROP that needs it to take columns, defaults or heirs along is refused.

use crate::catalog::table::Options;
use crate::fold::postgres::lookup::children;
use crate::fold::postgres::object::Object;
use crate::rules::postgres::dialect::RuleContext;
use crate::wording::{Refused, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::postgres::ObjectKind;
use lockstep_sql::token::{Token, opened};

/// Checks the objects of one `DROP ... CASCADE`. Views, triggers and foreign keys are the matter of the rule for each kind.
pub(crate) fn refuse_needed(rule: &RuleContext<'_>, dropped: &[Object]) -> Result<(), Refused> {
    let has_dependents = |old: &&Object| match old.kind {
        // Partitions go with their table anyway.
        ObjectKind::Table => children(rule.catalog, &old.key())
            .into_iter()
            .any(|(name, heir)| Options::of(heir).bound.is_none() && dropped.iter().all(|one| one.key() != *name)),
        _ => rule.catalog.schema.tables.values().flat_map(|table| &table.columns).any(|column| uses(column, old)),
    };
    dropped.iter().find(has_dependents).map_or(Ok(()), |old| Err(refusal!(Cascade { name: old.key() })))
}

fn uses(column: &Column, object: &Object) -> bool {
    // A sequence is named within a string.
    let computes_with = |is_use: &dyn Fn(&[Token]) -> bool| {
        column
            .default
            .iter()
            .chain(&column.generated)
            .any(|text| opened(Engine::Postgres, text).windows(2).any(is_use))
    };
    match object.kind {
        ObjectKind::Type | ObjectKind::Domain => column.data_type.trim_end_matches("[]") == object.key(),
        ObjectKind::Sequence => computes_with(&|pair| pair[1].names(&object.name.name)),
        ObjectKind::Function | ObjectKind::Routine => {
            computes_with(&|pair| pair[0].names(&object.name.name) && pair[1].is_symbol("("))
        }
        _ => false,
    }
}
