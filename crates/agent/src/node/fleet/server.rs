//! A server with tenants, and which of them the agent has found there.

use super::Wanted;
use crate::{Config, config};
use lockstep_core::drift::matches;
use lockstep_database::{Error, Host};
use lockstep_executor::Slots;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::timeout;

/// A server that takes longer to answer holds up the others no further.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) struct Server {
    /// Those of its host.
    pub(crate) settings: config::Database,
    pub(crate) host: Arc<Host>,
    pub(in crate::node) slots: Arc<Slots>,
    found: Mutex<Found>,
}

/// The newest answer. It stays while the server is down.
#[derive(Default)]
struct Found {
    /// All databases; see [`Host::databases`].
    databases: BTreeMap<String, u32>,
    /// With their [generations](Wanted::generation).
    tenants: BTreeMap<String, u32>,
    /// All tenants that it has had. A node that only fits the pattern may be on a server that the settings no longer name.
    earlier: BTreeSet<String>,
    problem: Option<String>,
    has_answered: bool,
}

impl PartialEq for Server {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Server {
    pub(super) fn new(config: &Config, settings: config::Database, host: Host) -> Self {
        let slots = Slots::new(config.parallel_databases_max as usize);
        Self { settings, host: host.into(), slots: slots.into(), found: Mutex::default() }
    }

    /// Where its tenants are: the server, or the host's database if they are schemas.
    pub(super) fn address(&self) -> String {
        let (server, database) = self.host.place();
        [server, if self.settings.has_tenant_schemas() { database } else { "" }].concat()
    }

    /// The name of the node that keeps the template up to date, if there is one.
    pub(crate) fn template_node(&self) -> Option<&str> {
        match self.settings.has_tenant_schemas() {
            true => self.settings.name.as_deref(),
            false => self.settings.tenant_template.as_deref().filter(|template| self.has(template)),
        }
    }

    fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Tells which names the settings select now, whether or not their databases exist.
    pub(crate) async fn selection(&self) -> Result<impl Fn(&str) -> bool, Error> {
        let config::Database { tenants, tenants_query, tenant_template, .. } = &self.settings;
        let queried = match tenants_query {
            Some(query) => Some(self.host.names(query).await?),
            None => None,
        };
        Ok(move |name: &str| {
            let fits = tenants.as_ref().is_none_or(|pattern| matches(pattern, name));
            tenant_template.as_deref() == Some(name)
                || (fits && queried.as_ref().is_none_or(|names| names.contains(name)))
        })
    }

    /// Reads the list of tenants. False when that fails.
    pub(super) async fn look(&self) -> bool {
        if !self.settings.finds_tenants() {
            return true;
        }
        let read = async { Ok::<_, Error>((self.host.databases().await?, self.selection().await?)) };
        let answer = timeout(ANSWER_TIMEOUT, read).await;
        let found = &mut *self.found();
        let (databases, is_selected) = match answer {
            Ok(Ok(answer)) => answer,
            // The nodes of a server that is down say so themselves.
            Ok(Err(error)) if error.retryable() && !found.databases.is_empty() => return false,
            failed => {
                let error = failed.ok().and_then(Result::err);
                found.problem = Some(format!(
                    "cannot list them: {}",
                    error.map_or_else(|| "no answer".to_owned(), |error| error.to_string())
                ));
                return false;
            }
        };
        let generation = |(name, id): (&String, &u32)| {
            let known = found
                .tenants
                .get(name)
                .map(|generation| generation + u32::from(found.databases.get(name) != Some(id)));
            (name.clone(), known.unwrap_or(0))
        };
        found.tenants = databases.iter().filter(|(name, _)| is_selected(name)).map(generation).collect();
        found.earlier.extend(found.tenants.keys().cloned());
        let missing = self.settings.tenant_template.as_ref().filter(|template| !databases.contains_key(*template));
        found.problem =
            missing.map(|template| format!("`tenant_template` names {template}, which does not exist"));
        found.databases = databases;
        found.has_answered = true;
        true
    }

    pub(super) fn has_unknown_tenants(&self) -> bool {
        self.settings.finds_tenants() && !self.found().has_answered
    }

    pub(super) fn problem(&self) -> Option<String> {
        self.found().problem.clone()
    }

    pub(crate) fn count(&self) -> usize {
        self.found().tenants.len()
    }

    pub(crate) fn has(&self, tenant: &str) -> bool {
        self.found().tenants.contains_key(tenant)
    }

    pub(super) fn tenants(self: &Arc<Self>) -> Vec<(String, Wanted)> {
        let tenant = |(name, generation): (&String, &u32)| {
            let settings =
                config::Database { name: Some(name.clone()), pooler_dsn: None, ..self.settings.clone() };
            (
                name.clone(),
                Wanted { settings, server: Some(Arc::clone(self)), is_found: true, generation: *generation },
            )
        };
        self.found().tenants.iter().map(tenant).collect()
    }

    /// True when this was one of its tenants, and there is no such database. MariaDB and MySQL also hide one that the agent may not use.
    pub(super) async fn has_dropped(&self, name: &str) -> bool {
        let was_tenant = self.found().earlier.contains(name);
        if !was_tenant || self.found().databases.contains_key(name) {
            return false;
        }
        let Ok(database) = self.host.tenant_named(name) else { return false };
        matches!(timeout(ANSWER_TIMEOUT, database.ledger()).await, Ok(Err(Error::Unreachable { .. })))
    }
}
