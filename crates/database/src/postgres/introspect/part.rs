//! The part of the catalogues that has the objects of a scope. Planning a query in a new session costs more than running it, so queries
//! that would find nothing are left out.

use super::{Catalogue, Visible, classes, meaning};
use crate::error::Error;
use crate::statement::literal;
use lockstep_core::footprint::Scope;

/// Which queries run, and for which tables.
pub(super) struct Part {
    /// True: only those whose ids are in the setting `lockstep.tables`, which keeps the text of the queries the same.
    has_selection: bool,
    pub(super) has_triggers: bool,
    pub(super) has_policies: bool,
    /// True: all objects that belong to no table are read. Otherwise only those whose names have no schema.
    has_other_objects: bool,
}

impl Part {
    pub(super) fn everything() -> Self {
        Self { has_selection: false, has_triggers: true, has_policies: true, has_other_objects: true }
    }

    /// Everything, unless each name of the scope is a plain one that the server folds as the scope does.
    pub(super) async fn of(catalogue: &mut Catalogue<'_>, scope: &Scope) -> Result<Self, Error> {
        let is_plain = |name: &&str| {
            name.matches('.').count() <= 1
                && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.".contains(&byte))
        };
        let Some(names) = scope.names().filter(|names| names.iter().all(is_plain)) else {
            return Ok(Self::everything());
        };
        let bare = Vec::from_iter(names.iter().filter_map(|name| name.rsplit('.').next()).map(literal)).join(", ");
        let is_named = |column: &str| {
            format!("lower(translate(split_part({column}, '(', 1), '\"`', '')) = ANY (ARRAY[{bare}]::text[])")
        };
        let functions = match catalogue.visible.hides_tenants() {
            true => format!(
                "pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE {}",
                catalogue.visible.objects("p.oid")
            ),
            false => "pg_proc WHERE oid >= 16384".to_owned(),
        };
        let sql = format!(
            "SELECT c.oid::text, lower(concat(n.nspname, '.', c.relname)), c.relhastriggers,
                EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid), EXISTS (SELECT FROM {functions} AND {})
             FROM {} AND {}",
            is_named("proname"),
            classes(&catalogue.visible, ""),
            is_named("c.relname"),
        );
        let rows = catalogue.rows(&sql).await?;
        let ids = Vec::from_iter(rows.iter().map(|row| row.get::<_, &str>(0))).join(",");
        let select = format!("SET LOCAL lockstep.tables = '{{{ids}}}'");
        catalogue
            .snapshot
            .batch_execute(&select)
            .await
            .map_err(|error| meaning(catalogue.place, &select, &error))?;

        let is_table = |name: &&str| {
            let own = catalogue.renaming.map(|renaming| renaming.to_tenant(name).replace('"', "").to_lowercase());
            rows.iter().any(|row| row.get::<_, &str>(1) == own.as_deref().unwrap_or(name))
        };
        let any = |column: usize| rows.iter().any(|row| row.get(column));
        Ok(Self {
            has_selection: true,
            has_triggers: any(2),
            has_policies: any(3),
            has_other_objects: any(4) || !names.iter().filter(|name| name.contains('.')).all(is_table),
        })
    }

    pub(super) fn has_objects(&self, kind: &str) -> bool {
        self.has_other_objects || ["schema", "extension"].contains(&kind)
    }

    /// As [`classes`], for its tables.
    pub(super) fn classes(&self, visible: &Visible, joined: &str) -> String {
        match self.has_selection {
            true => format!("pg_class c {joined} WHERE true{}", self.condition()),
            false => classes(visible, joined),
        }
    }

    /// More of a condition for the table `c`.
    pub(super) fn condition(&self) -> &'static str {
        if self.has_selection { " AND c.oid = ANY (current_setting('lockstep.tables')::oid[])" } else { "" }
    }
}
