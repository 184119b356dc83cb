//! What a rehearsal shows of the [plain schemas](lockstep_core::plain_schema) around an upgrade.

use crate::name::is_helper;
use crate::rules::repair::restoration;
use lockstep_core::plain_schema::{PlainSchemas, Restoration};
use lockstep_core::rehearsal::Schemas;
use lockstep_core::{Engine, Schema};

/// Restorations travel in the upgrade's own entry of the log.
const RESTORATION_BYTES_MAX: usize = 32 * 1024;

/// `template` is set where each tenant has a schema.
#[must_use]
pub fn plain_schemas(engine: Engine, schemas: &Schemas, template: Option<&str>) -> PlainSchemas {
    let (mut restorations, mut bytes) = (Vec::new(), 0);
    for (position, [before, after]) in &schemas.drops {
        let Some(statements) = restoration(engine, after, before) else { continue };
        bytes += statements.iter().map(String::len).sum::<usize>();
        restorations
            .extend((bytes <= RESTORATION_BYTES_MAX).then_some(Restoration { position: *position, statements }));
    }
    let [before, after] =
        schemas.plain.each_ref().map(|schema| without_leftovers(schema).tenant_fingerprint(template));
    PlainSchemas { before, after, restorations }
}

/// Without what finished upgrades keep until their retention ends.
fn without_leftovers(schema: &Schema) -> Schema {
    let is_own = |name: &str, definition: &str| {
        !is_helper(name) && !crate::name::words_in(definition).into_iter().any(is_helper)
    };
    let mut schema = schema.clone();
    schema.tables.retain(|name, _| !is_helper(name));
    for table in schema.tables.values_mut() {
        table.columns.retain(|column| !is_helper(&column.name));
        table.triggers.retain(|name, _| !is_helper(name));
        table.indexes.retain(|name, index| is_own(name, &index.definition));
        table.constraints.retain(|name, constraint| is_own(name, &constraint.describe()));
    }
    schema.objects.values_mut().for_each(|objects| objects.retain(|name, definition| is_own(name, definition)));
    schema
}
