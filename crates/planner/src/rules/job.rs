//! `-- lockstep: job`: a step that waits for an operator's own command, on any engine.

use crate::catalog::{Catalog, Known};
use crate::draft::{Draft, Drafts};
use crate::name;
use crate::rules::postgres;
use crate::rules::rule::{Planned, anywhere};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::step::{Action, Phase};

/// `tables` are all that the job uses, as written. Empty: it may use any.
pub(super) fn plan(engine: Engine, name: &str, tables: &[String], catalog: &mut Catalog) -> Planned {
    let tables = tables.iter().map(|table| resolved(engine, table, catalog)).collect::<Result<Vec<_>, _>>()?;
    // It may insert any number of rows.
    catalog.sizes.retain(|table, _| !tables.is_empty() && !tables.contains(table));

    let mut draft = Draft::traceless(format!("run job {name}"), Phase::Backfill, Action::Nothing)
        .why("Your own command does this work, once for each database.");
    draft.step.job = Some(name.to_owned());
    Ok(anywhere(vec![draft]).touching(tables).with_hazard(hazard!(Job { name })))
}

impl Drafts {
    /// For a job, the tables that it uses, as the catalog names them. Empty: any.
    pub(crate) fn job_tables(&self) -> Option<&[String]> {
        self.steps.iter().any(|draft| draft.step.job.is_some()).then(|| &self.touches[1..])
    }
}

/// A mistyped name would leave the real table unguarded.
fn resolved(engine: Engine, written: &str, catalog: &Catalog) -> Result<String, Refused> {
    let key = match engine {
        Engine::Postgres => postgres::table_key(written),
        _ => catalog.schema.tables.keys().find(|table| name::is_same(engine, table, written)).cloned(),
    };
    let key = key.unwrap_or_else(|| written.to_owned());
    if catalog.table(&key) == Known::Absent { Err(refusal!(NoTable { table: key })) } else { Ok(key) }
}
