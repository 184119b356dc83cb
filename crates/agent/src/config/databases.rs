//! The one section that can be repeated: `[database]` for one database, `[[database]]` for each of several.

use super::sources::Values;
use super::{Database, Error, Section};
use lockstep_core::Engine;
use lockstep_core::node::{NODES_PER_AGENT_MAX, Role, Subscriber};
use std::collections::BTreeSet;
use std::ops::{Deref, DerefMut};

/// The databases of an agent: at least one, all of one engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Databases(Vec<Database>);

impl Databases {
    pub(super) const SECTION: Section = Database::SECTION;

    pub(super) fn read(values: &Values) -> Result<Self, Error> {
        let tables = values.databases()?;
        if tables.len() > NODES_PER_AGENT_MAX {
            let problem =
                format!("an agent looks after {NODES_PER_AGENT_MAX} databases at most; start another one");
            return Err(Error::Contradiction { problem });
        }
        let (mut databases, mut names) = (Vec::<Database>::new(), BTreeSet::new());
        for (table, number) in tables.iter().zip(1..) {
            let lacks = |key: &str| Error::Contradiction {
                problem: format!("`{key}` is not set in `[[database]]` number {number}"),
            };
            let database = match Database::read(table) {
                Err(Error::Missing { key }) if tables.len() > 1 => return Err(lacks(&key)),
                Ok(Database { name: None, .. }) if tables.len() > 1 => return Err(lacks("database.name")),
                read => read?,
            };
            if !names.insert(database.name.clone()) {
                return Err(table.invalid("database.name", "unique"));
            }
            if databases.first().is_some_and(|first| first.engine != database.engine) {
                return Err(table.invalid("database.engine", "the same for all databases"));
            }
            database.check_tenants(table)?;
            database.check_subscription(table)?;
            databases.push(database);
        }
        Ok(Self(databases))
    }

    pub(super) fn write(&self) -> impl Iterator<Item = (&'static str, Option<toml::Value>)> {
        self.iter().flat_map(Database::write)
    }
}

impl Database {
    /// True when the agent looks for more databases on its server.
    pub(crate) fn finds_tenants(&self) -> bool {
        self.tenants.is_some() || self.tenants_query.is_some()
    }

    /// The settings that concern the database itself.
    pub(crate) fn without_tenants(self) -> Self {
        Self { tenants: None, tenants_query: None, tenant_template: None, ..self }
    }

    /// False when it needs connections of its own all the time.
    pub(crate) fn can_share_server(&self) -> bool {
        self.engine != Engine::Sqlite
            && self.role == Role::Primary
            && (self.pooler_dsn.is_none() || self.has_tenant_schemas())
    }

    pub(crate) fn has_tenant_schemas(&self) -> bool {
        self.template_schema.is_some()
    }

    /// The database or schema that new tenants are copies of.
    pub(crate) fn template(&self) -> Option<&str> {
        self.tenant_template.as_deref().or(self.template_schema.as_deref())
    }

    pub(crate) fn subscriber(&self) -> Option<Subscriber> {
        self.subscription.as_ref().map(|_| if self.partial { Subscriber::Partial } else { Subscriber::Full })
    }

    fn check_subscription(&self, values: &Values) -> Result<(), Error> {
        let can_subscribe =
            self.engine == Engine::Postgres && self.role == Role::Replica && !self.has_tenant_schemas();
        match self.subscription {
            Some(_) if !can_subscribe => Err(values.invalid(
                "database.subscription",
                "set only on PostgreSQL, with `role = \"replica\"`, and not beside `template_schema`",
            )),
            None if self.partial => Err(values.invalid("database.partial", "set together with `subscription`")),
            _ => Ok(()),
        }
    }

    fn check_tenants(&self, values: &Values) -> Result<(), Error> {
        if self.finds_tenants() && !self.can_share_server() {
            let key = if self.tenants.is_some() { "database.tenants" } else { "database.tenants_query" };
            return Err(values.invalid(key, "left out on SQLite, for a replica, and beside `pooler_dsn`"));
        }
        if self.has_tenant_schemas() && (self.engine != Engine::Postgres || self.tenant_template.is_some()) {
            return Err(values
                .invalid("database.template_schema", "set only on PostgreSQL, and not beside `tenant_template`"));
        }
        if self.has_tenant_schemas() && self.role == Role::Primary && !self.finds_tenants() {
            return Err(
                values.invalid("database.template_schema", "set together with `tenants` or `tenants_query`")
            );
        }
        if self.tenant_template.is_some() && !self.finds_tenants() {
            return Err(
                values.invalid("database.tenant_template", "set together with `tenants` or `tenants_query`")
            );
        }
        Ok(())
    }
}

impl Deref for Databases {
    type Target = [Database];

    fn deref(&self) -> &[Database] {
        &self.0
    }
}

impl DerefMut for Databases {
    fn deref_mut(&mut self) -> &mut [Database] {
        &mut self.0
    }
}
