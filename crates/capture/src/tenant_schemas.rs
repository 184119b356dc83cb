//! A command that migrates the shared schema and the tenants' template. Each part is captured by itself, and a migration's file has both.

use crate::Error;
use crate::draft::{Draft, terminated};
use crate::effect::{Effect, Names};
use crate::job::trial::Candidate;
use crate::sandbox::{Entry, Event};
use crate::syntax::Tokens;
use lockstep_core::Engine::Postgres;
use lockstep_core::Schema;
use lockstep_core::tenant_schema::is_in;
use lockstep_planner::script;
use std::collections::BTreeMap;

/// In a file, the tenants' statements follow it.
pub(crate) const END_OF_SHARED_PART: &str = "RESET search_path;";

/// A part of the database.
#[derive(Clone, Copy)]
pub(crate) enum Part<'a> {
    Whole,
    Shared { template: &'a str },
    Tenants { template: &'a str },
}

impl<'a> Part<'a> {
    pub(crate) fn all(template: Option<&'a str>) -> Vec<Self> {
        template.map_or(vec![Self::Whole], |template| vec![Self::Shared { template }, Self::Tenants { template }])
    }

    pub(crate) fn tables_of(self, schema: &Schema) -> Schema {
        let mut own = schema.clone();
        own.tables.retain(|name, _| match self {
            Self::Whole => true,
            Self::Shared { template } => !is_in(name, template),
            Self::Tenants { template } => is_in(name, template),
        });
        own
    }

    /// The statements that ran under this part's search path, and all transaction control. A connection begins in the template.
    pub(crate) fn entries_of(self, log: &[Entry]) -> Result<Vec<Entry>, Error> {
        let (Self::Shared { template } | Self::Tenants { template }) = self else { return Ok(log.to_vec()) };
        let (mut own, mut are_shared) = (Vec::new(), BTreeMap::new());
        for entry in log {
            let Event::Executed(sql) = &entry.event else {
                own.push(entry.clone());
                continue;
            };
            let is_shared = are_shared.entry(&entry.session).or_default();
            for text in script::split(Postgres, sql).map_err(|error| Error::Unreadable(error.problem))? {
                let effect = Effect::of(Postgres, &Tokens::of(Postgres, &text.sql), &Names::default());
                let says = |word: &str| {
                    text.sql
                        .split(|character: char| !character.is_alphanumeric() && character != '_')
                        .any(|said| said.eq_ignore_ascii_case(word))
                };
                if effect == Effect::Setting && says("search_path") {
                    *is_shared = ![template, "reset", "default"].into_iter().any(says);
                } else if matches!(effect, Effect::Control(_)) || *is_shared == matches!(self, Self::Shared { .. })
                {
                    own.push(Entry {
                        session: entry.session.clone(),
                        event: Event::Executed(terminated(Postgres, &text)),
                    });
                }
            }
        }
        Ok(own)
    }

    /// Statements of this part as a file has them.
    pub(crate) fn enclose(self, statements: &str) -> String {
        match self {
            Self::Shared { .. } => {
                format!("SET search_path = public;\n{}\n{END_OF_SHARED_PART}\n", statements.trim_end())
            }
            Self::Whole | Self::Tenants { .. } => statements.to_owned(),
        }
    }

    /// Adds a migration of this part to those of the parts before it. Only the tenants' part can have a job.
    pub(crate) fn add(self, drafts: &mut Vec<Draft>, draft: Draft) {
        let [body, definitions, records] =
            [&draft.body, &draft.definitions, &draft.records].map(|sql| self.enclose(sql));
        let same = drafts.iter_mut().find(|earlier| earlier.migration == draft.migration);
        match same.filter(|_| matches!(self, Self::Tenants { .. })) {
            Some(shared) => {
                let job = draft.job.filter(|_| shared.is_decided);
                shared.job =
                    job.map(|job| Candidate { before: format!("{}\n{}", shared.body, job.before), ..job });
                shared.is_decided &= draft.is_decided;
                shared.body.extend(["\n", &body]);
                shared.definitions.push_str(&definitions);
                shared.records.push_str(&records);
            }
            None => {
                let job = draft.job.filter(|_| matches!(self, Self::Whole));
                drafts.push(Draft { body, definitions, records, job, ..draft });
            }
        }
    }

    /// The schema in which this part's job is tried.
    pub(crate) fn schema(self) -> Option<&'a str> {
        if let Self::Tenants { template } = self { Some(template) } else { None }
    }
}
