//! One cheap query that tells which of a preflight's costlier queries can find anything. It answers for many tenants at once.

use super::columns::{self, COLUMNS_MAX};
use crate::error::Error;
use crate::postgres::connect::{Reusable, Server, meaning};
use crate::postgres::{commits, rights};
use crate::preflight::statements_of;
use lockstep_core::{Engine, Step};
use std::collections::BTreeMap;
use tokio_postgres::Row;
use tokio_postgres::types::Type;

/// The tables of a step, as SQL.
#[derive(Default)]
pub(in crate::postgres) struct StepTables {
    pub(in crate::postgres) targets: Vec<String>,
    /// By table.
    pub(super) new_columns: BTreeMap<String, Vec<String>>,
}

impl StepTables {
    pub(super) fn of(step: &Step) -> Self {
        Self { targets: step.targets.clone(), new_columns: columns::added_by(&step.forward) }
    }

    /// `None` unless a [clear](Glance::is_clear) glance, under any search path, proves that the step has no obstacle.
    pub(in crate::postgres) fn if_sufficient(step: &Step) -> Option<Self> {
        let is_plain = step.preconditions.is_empty()
            && statements_of(step).all(|statements| commits::passes_by_text(&step.name, statements));
        Some(Self::of(step)).filter(|tables| is_plain && tables.are_qualified())
    }

    pub(super) fn are_qualified(&self) -> bool {
        self.names().all(|name| lockstep_sql::tokens(Engine::Postgres, name).any(|token| token.text == "."))
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        self.targets.iter().chain(self.new_columns.keys()).map(String::as_str)
    }
}

/// The findings for one step.
#[derive(Default, PartialEq)]
pub(in crate::postgres) struct Glance {
    pub(super) is_read_only: bool,
    pub(super) has_prepared: bool,
    pub(super) is_any_held: bool,
    pub(super) may_lack_rights: bool,
    pub(super) may_be_full: bool,
}

impl Glance {
    pub(in crate::postgres) fn is_clear(&self) -> bool {
        *self == Self::default()
    }
}

/// A row for each table, and one without a name for the database.
pub(in crate::postgres) struct Glances(Vec<Row>);

impl Glances {
    /// The query is prepared if it `is_repeated` under the same search path.
    pub(in crate::postgres) async fn read(
        server: &Server,
        Reusable { client, session }: &Reusable,
        steps: &[&StepTables],
        is_repeated: bool,
    ) -> Result<Self, Error> {
        let new_columns = |tables: &&StepTables| tables.new_columns.values().flatten().count() as i64;
        let Some(new_columns_max) = steps.iter().map(new_columns).max() else { return Ok(Self(Vec::new())) };
        let names = Vec::from_iter(steps.iter().flat_map(|tables| tables.names()).map(Some).chain([None]));
        // The subquery hides the number of names from the planner, so that it keeps one plan.
        let sql = format!(
            "SELECT name, pg_is_in_recovery() OR current_setting('default_transaction_read_only')::boolean AS is_read_only,
                EXISTS (SELECT FROM pg_prepared_xact()) AS has_prepared,
                id::oid = ANY (ARRAY(SELECT relation FROM pg_lock_status() WHERE pid IS DISTINCT FROM pg_backend_pid())) AS is_any_held,
                {} AS may_lack_rights,
                (SELECT relhassubclass OR relnatts > $2 FROM pg_catalog.pg_class WHERE oid = id::oid) AS may_be_full
             FROM unnest((SELECT $1)) name, to_regclass(name) id",
            rights::MAY_LACK_ANY
        );
        let failed = |error| meaning(&server.place, "looking for locks", &error);
        if is_repeated {
            session.queries.prepare(client, &sql, &[Type::TEXT_ARRAY, Type::INT8]).await.map_err(failed)?;
        }
        let room = COLUMNS_MAX - new_columns_max;
        let rows = session.queries.query(client, &sql, &[(&names, Type::TEXT_ARRAY), (&room, Type::INT8)]).await;
        rows.map(Self).map_err(failed)
    }

    pub(in crate::postgres) fn of(&self, tables: &StepTables) -> Glance {
        let is_own =
            |row: &&Row| row.get::<_, Option<&str>>(0).is_none_or(|name| tables.names().any(|own| own == name));
        let own = Vec::from_iter(self.0.iter().filter(is_own));
        let any = |column: &str| own.iter().any(|row| row.get::<_, Option<bool>>(column) == Some(true));
        Glance {
            is_read_only: any("is_read_only"),
            has_prepared: any("has_prepared"),
            is_any_held: any("is_any_held"),
            may_lack_rights: any("may_lack_rights"),
            may_be_full: !tables.new_columns.is_empty() && any("may_be_full"),
        }
    }
}
