//! The flags for a database with a schema for each tenant.

use lockstep_agent::Config;
use lockstep_database::{HostSchemas, Options};

#[derive(clap::Args, Debug)]
pub(super) struct Schemas {
    /// On PostgreSQL with a schema for each tenant: their template, e.g. tenant_template. All other schemas but public are tenants
    #[arg(long, value_name = "SCHEMA")]
    template_schema: Option<String>,
    /// One more schema that is no tenant
    #[arg(long, value_name = "SCHEMA", requires = "template_schema")]
    shared_schema: Vec<String>,
}

impl Schemas {
    fn of_host(&self) -> Option<HostSchemas> {
        let shared = ["public".to_owned()].into_iter().chain(self.shared_schema.clone()).collect();
        Some(HostSchemas { template: self.template_schema.clone()?, shared })
    }

    pub(super) fn options(&self) -> Options {
        Options { host_schemas: self.of_host(), ..Options::default() }
    }

    /// Further keys of each `[[database]]`.
    pub(super) fn settings(&self) -> toml::Table {
        let keys = |HostSchemas { template, shared }| toml::toml! { tenants = "*" template_schema = template shared_schemas = shared };
        self.of_host().map(keys).unwrap_or_default()
    }

    /// The setting of an earlier run that these flags would change.
    pub(super) fn contradicted_key(&self, config: &Config) -> Option<&'static str> {
        let (given, known) = (self.of_host()?, &config.database[0]);
        if known.template_schema != Some(given.template) {
            return Some("database.template_schema");
        }
        given
            .shared
            .iter()
            .any(|schema| !known.shared_schemas.contains(schema))
            .then_some("database.shared_schemas")
    }
}
