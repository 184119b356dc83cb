//! A tenant that a release has [built with its own migrations](lockstep_core::plain_schema): which release that was, and the jobs that
//! bring the tenant into the version log.

use crate::Error;
use lockstep_consensus::Consensus;
use lockstep_core::change::Change;
use lockstep_core::footprint::Scope;
use lockstep_core::node::Fingerprint;
use lockstep_core::plain_schema::Builder;
use lockstep_core::step::Action;
use lockstep_core::tenant_schema::{Part, TenantSchema};
use lockstep_core::version::{Entry, GENESIS_HASH};
use lockstep_core::{Fence, Schema, State, Step, Version};
use lockstep_database::ledger::Row;
use lockstep_database::{Control, Database, Job, Kind, Patience, Subscribers};
use lockstep_planner::bookkeeping::{Recorded, history};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// The step's name in the ledger rows of versions that a database had when it joined.
pub(super) const INHERITED: &str = "(present when it joined)";

/// The same for the temporary rows that count its steps back. They follow the inherited ones, and the first says that all have run.
const STEPPING_BACK: &str = "(stepping back to join)";

/// A build has ended when its schema and history have not changed for this long.
const QUIET: Duration = Duration::from_secs(1);

/// The same while a newer release can run: its builds pass through the schemas of older ones.
const QUIET_OF_OLDER_RELEASE: Duration = Duration::from_secs(5);

/// What the attempts to join have seen of a database.
pub(super) struct Sighting {
    /// Its schema, and the rows of its history tables.
    seen: Option<(Fingerprint, Vec<Vec<Option<String>>>)>,
    /// When that last changed.
    pub(super) since: Instant,
}

impl Sighting {
    pub(super) fn new() -> Self {
        Self { seen: None, since: Instant::now() }
    }
}

/// A release that has a tenant's schema, and what its history would show.
struct Suspect {
    has: Vec<Recorded>,
    lacks: Vec<Recorded>,
    /// True when no history tells it from a later release with the same schema.
    is_ambiguous: bool,
    quiet: Duration,
    versions: Result<BTreeSet<Version>, Error>,
}

/// A database that wants to join.
pub(super) struct Tenant<'a> {
    pub(super) database: &'a dyn Database,
    pub(super) name: &'a str,
    /// Set if it is a schema.
    pub(super) schema_of: Option<&'a TenantSchema>,
    pub(super) consensus: &'a Consensus,
}

impl Tenant<'_> {
    /// The versions that it inherits. `None` if no known release has its schema and its history.
    pub(super) async fn recognise(
        &self,
        schema: &Schema,
        sighting: &mut Sighting,
    ) -> Result<Option<BTreeSet<Version>>, Error> {
        let fingerprint = schema.tenant_fingerprint(self.schema_of.map(|own| own.template.as_str()));
        let suspects = self.consensus.with_state(|state| {
            Vec::from_iter(state.builders_of(&fingerprint).iter().map(|builder| self.suspect(state, builder)))
        });
        let mut rows = Vec::new();
        for query in history::queries(self.database.engine(), schema, &[]).iter().filter(|_| !suspects.is_empty())
        {
            rows.extend(self.rows(&query.sql()).await?);
        }
        let seen = Some((fingerprint, rows));
        if sighting.seen != seen {
            *sighting = Sighting { seen, since: Instant::now() };
        }

        for suspect in suspects {
            if !self.has_history_of(&suspect, schema).await? {
                continue;
            }
            if suspect.is_ambiguous {
                break;
            }
            if sighting.since.elapsed() < suspect.quiet {
                return Err(Error::StillBeingBuilt);
            }
            return suspect.versions.map(Some);
        }
        Ok(None)
    }

    fn runs(&self, step: &Step) -> bool {
        self.schema_of.is_none() || matches!(step.part, Some(Part::Tenants { .. }))
    }

    fn suspect(&self, state: &State, builder: &Builder<'_>) -> Suspect {
        let steps = |change| own_steps(change, |step| self.runs(step));
        let has = Vec::from_iter(builder.newest.and_then(|change| Recorded::by(&steps(change))));
        let later = builder.later.iter().filter_map(|change| Recorded::by(&steps(change)));
        // The files of a release that was rolled back may have been submitted again.
        let lacks = later.filter(|recorded| !has.contains(recorded)).collect();
        // Neither the schema nor the history shows whether a tenant has such a change.
        let is_invisible = |change| {
            let steps = steps(change);
            let same_schema = state.plain_schemas(change.id).is_none_or(|plain| plain.before == plain.after);
            Recorded::by(&steps).is_none() && !steps.is_empty() && same_schema
        };
        let newest_with_plain = builder.newest.filter(|change| state.plain_schemas(change.id).is_some());
        let is_ambiguous = newest_with_plain.into_iter().chain(builder.later.first().copied()).any(is_invisible);
        let quiet =
            if builder.later.iter().any(|change| change.is_usable()) { QUIET_OF_OLDER_RELEASE } else { QUIET };
        let versions = state
            .inheritance(builder)
            .and_then(|versions| state.way_back_to(&versions, |step| self.runs(step)).map(|_| versions));
        Suspect { has, lacks, is_ambiguous, quiet, versions: versions.map_err(Error::from) }
    }

    async fn has_history_of(&self, suspect: &Suspect, schema: &Schema) -> Result<bool, Error> {
        let expected =
            suspect.has.iter().map(|has| (has, true)).chain(suspect.lacks.iter().map(|lacks| (lacks, false)));
        for (recorded, is_expected) in expected {
            let mut found = 0;
            let has_table = recorded.tables.iter().any(|table| schema.tables.contains_key(table));
            for query in recorded.queries.iter().filter(|_| has_table) {
                found += usize::from(!self.rows(query).await?.is_empty());
            }
            if (is_expected && found < recorded.rows_min) || (!is_expected && found > 0) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn rows(&self, query: &str) -> Result<Vec<Vec<Option<String>>>, Error> {
        let own = self.schema_of.map(|schema| schema.qualify(query, self.name));
        Ok(self.database.text_rows(own.as_deref().unwrap_or(query)).await?)
    }

    /// Writes the versions into its ledger, and gives it their schema.
    pub(super) async fn inherit(&self, versions: &BTreeSet<Version>) -> Result<(), Error> {
        let jobs = self.consensus.with_state(|state| {
            Vec::from_iter(versions.iter().filter_map(|version| record(state, state.entry(*version)?)))
        });
        self.execute(jobs).await?;
        self.step_back(versions).await
    }

    /// Completes an interrupted [`Tenant::inherit`]. False if the `rows` of its ledger show none.
    pub(super) async fn resume(&self, rows: &[Row]) -> Result<bool, Error> {
        let (temporary, inherited): (Vec<&Row>, _) = rows.iter().partition(|row| row.step_name == STEPPING_BACK);
        let Some(first) = temporary.first() else { return Ok(false) };
        let versions = BTreeSet::from_iter(inherited.iter().map(|row| row.version));
        match first.version == end_mark(&versions) {
            true => self.forget(temporary.iter().map(|row| row.version)).await?,
            false => self.step_back(&versions).await?,
        }
        Ok(true)
    }

    async fn step_back(&self, versions: &BTreeSet<Version>) -> Result<(), Error> {
        let mark = end_mark(versions);
        let mut jobs = self.consensus.with_state(|state| {
            let mut way = state.way_back_to(versions, |step| self.runs(step))?;
            way.retain(|(.., action)| *action != Action::Nothing);
            let job = |((change, step, action), version): ((&Change, &Step, Action), u64)| Job {
                action,
                targets: step.targets.clone(),
                part: step.part.clone(),
                scope: state.scope_of(change.id),
                ..ledger_only(Version(version), STEPPING_BACK)
            };
            Ok::<_, Error>(Vec::from_iter(way.into_iter().zip(mark.0 + 1..).map(job)))
        })?;
        let Some(last) = jobs.last().map(|job| job.version) else { return Ok(()) };
        jobs.push(ledger_only(mark, STEPPING_BACK));
        self.execute(jobs).await?;
        self.forget((mark.0..=last.0).map(Version)).await
    }

    async fn execute(&self, jobs: Vec<Job>) -> Result<(), Error> {
        for job in jobs {
            self.database.execute(&job, &watch::Sender::default(), &Control::default()).await?;
        }
        Ok(())
    }

    /// The end mark goes last.
    async fn forget(&self, versions: impl DoubleEndedIterator<Item = Version>) -> Result<(), Error> {
        for version in versions.rev() {
            self.database.forget_version(version).await?;
        }
        Ok(())
    }
}

fn own_steps(change: &Change, runs: impl Fn(&Step) -> bool) -> Vec<&Step> {
    change.planned().map(|position| &change.steps[position].step).filter(|step| runs(step)).collect()
}

fn end_mark(inherited: &BTreeSet<Version>) -> Version {
    Version(inherited.last().map_or(0, |last| last.0) + 1)
}

/// The job that only records a settled version.
fn record(state: &State, entry: &Entry) -> Option<Job> {
    Some(Job {
        base: entry.base,
        hash: entry.hash.clone(),
        scope: state.scope_of(entry.change),
        fence: Fence(state.confirmation(entry)?.0),
        ..ledger_only(entry.version, INHERITED)
    })
}

fn ledger_only(version: Version, step_name: &str) -> Job {
    Job {
        version,
        base: Version::BASELINE,
        hash: GENESIS_HASH.to_owned(),
        step_name: step_name.to_owned(),
        kind: Kind::Forward,
        action: Action::Nothing,
        targets: Vec::new(),
        part: None,
        substeps: Vec::new(),
        subscribers: Subscribers::None,
        as_written: None,
        scope: Scope::default(),
        fence: Fence::default(),
        patience: Patience::default(),
    }
}
