//! A PostgreSQL database with one schema for each tenant.
//!
//! The database is a node, the *host*. It has the shared schemas and a *template*, and executes every step. Each tenant's schema is a node
//! too. It executes the template's steps under its own name, and reports its objects under the template's.

use crate::footprint::Footprint;
use crate::ids::Version;
use crate::node::Node;
use crate::schema::Schema;
use crate::state::State;
use crate::step::{Action, Phase, Step};
use crate::version::Entry;
use serde::{Deserialize, Serialize};

/// The definition of the template among the schemas of a [`Schema`]. It is hashed, so all hosts must name the same one.
const TEMPLATE: &str = "template of tenants";

/// The part of such a database that a step changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Part {
    /// The shared schemas. Tenants only record the step, after their host has executed it.
    Shared,
    /// The template and each tenant, with that schema first in the search path.
    Tenants {
        /// In the step's SQL, this word stands for the tenant's schema.
        template: String,
    },
}

impl Part {
    /// The part that has an object, given its name as in [`crate::Objects`].
    #[must_use]
    pub fn of(object: &str, template: &str) -> Self {
        if is_in(object, template) { Self::Tenants { template: template.to_owned() } } else { Self::Shared }
    }

    /// `None` for the shared part.
    #[must_use]
    pub fn template(&self) -> Option<&str> {
        match self {
            Self::Shared => None,
            Self::Tenants { template } => Some(template),
        }
    }
}

/// True for a schema and for its objects. Rules and the triggers of views are called `name of schema.view`.
#[must_use]
pub fn is_in(object: &str, schema: &str) -> bool {
    object.split(" of ").any(|name| name.split('.').next() == Some(schema))
}

/// Where a node belongs that is a tenant's schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantSchema {
    /// Name of the node that is its database.
    pub host: String,
    /// Name of the template schema.
    pub template: String,
}

impl TenantSchema {
    /// A text for people, with a tenant's schema before the names of the template's objects.
    #[must_use]
    pub fn qualify(&self, text: &str, tenant: &str) -> String {
        let qualifier = format!("{}.", self.template);
        let is_of_name = |character: char| character.is_alphanumeric() || matches!(character, '_' | '.');
        let qualified = |piece: &str| match piece.strip_suffix(&qualifier) {
            Some(before) if !before.ends_with(is_of_name) => format!("{before}\"{tenant}\"."),
            _ => piece.to_owned(),
        };
        text.split_inclusive(&qualifier).map(qualified).collect()
    }
}

impl Schema {
    /// The template schema, if the database has a schema for each tenant.
    #[must_use]
    pub fn template(&self) -> Option<&str> {
        let (name, _) = self.objects.get("schema")?.iter().find(|(_, definition)| *definition == TEMPLATE)?;
        Some(name)
    }

    /// See [`Schema::template`].
    pub fn set_template(&mut self, name: &str) {
        self.objects.entry("schema".to_owned()).or_default().insert(name.to_owned(), TEMPLATE.to_owned());
    }
}

impl Node {
    /// False for an object of the expected schema that only this node's host has, and for all objects on a partial subscriber.
    #[must_use]
    pub fn covers(&self, object: &str) -> bool {
        !self.is_partial() && self.tenant_schema.as_ref().is_none_or(|schema| is_in(object, &schema.template))
    }

    /// True when only this node's host executes the step.
    #[must_use]
    pub fn skips(&self, step: &Step) -> bool {
        self.tenant_schema.is_some() && !matches!(step.part, Some(Part::Tenants { .. }))
    }
}

impl State {
    /// The host of a tenant's schema, unless it was removed.
    #[must_use]
    pub fn host_of(&self, node: &Node) -> Option<&Node> {
        self.node_named(&node.tenant_schema.as_ref()?.host)
    }

    /// The nodes that are schemas of this one.
    pub(crate) fn tenants_of<'a>(&'a self, host: &'a Node) -> impl Iterator<Item = &'a Node> {
        self.nodes
            .values()
            .filter(|node| node.tenant_schema.as_ref().is_some_and(|schema| schema.host == host.name))
    }

    /// A tenant that is behind, and a step that it lacks and that may read what a shared step removes or overwrites.
    #[must_use]
    pub fn late_reader<'a>(&'a self, host: &'a Node, shared: Version) -> Option<(&'a Node, &'a Step)> {
        let entry = self.entry(shared)?;
        let (record, footprint) = (self.record_of(entry), &self.changes[&entry.change].footprint);
        let step = &record.step;
        let loses_values = step.phase == Phase::Contract || footprint.as_ref().is_none_or(Footprint::writes_rows);
        if step.part != Some(Part::Shared)
            || step.forward == Action::Nothing
            || record.is_rollback()
            || !loses_values
        {
            return None;
        }
        self.tenants_of(host).filter(|tenant| !tenant.is_active()).find_map(|tenant| {
            let later = self.entries_after(tenant.position.version).iter();
            let mut missing = later.filter(|other| other.is_settled() && !tenant.position.holds(other.version));
            Some((tenant, &self.record_of(missing.find(|other| self.may_read(other, entry))?).step))
        })
    }

    /// By the footprint of its whole change, which also has the tables behind views, functions and triggers.
    fn may_read(&self, reader: &Entry, shared: &Entry) -> bool {
        let (step, tables) = (&self.record_of(reader).step, &self.record_of(shared).step.targets);
        let scope = self.scope_of(reader.change);
        let meets = match tables.is_empty() {
            true => scope.overlaps(&self.scope_of(shared.change)),
            false => tables.iter().any(|table| scope.uses(table)),
        };
        meets && step.part != Some(Part::Shared) && (step.forward != Action::Nothing || step.job.is_some())
    }
}
