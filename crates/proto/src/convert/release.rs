//! Releases and connections.

use super::{Error, enumeration, list, optional, required, same_variants};
use crate::v1::assign_connections_request::To;
use crate::{v1, view};
use lockstep_core::Timestamp;
use lockstep_core::connection::{Assignment, Login};
use lockstep_core::release::{Declaration, Liveness, Mark, ReleaseName};

same_variants!(v1::Mark, Mark, Deployed, Released, Retired);
same_variants!(v1::Liveness, Liveness, Running, Deployed, Released, Reserved, Unconfirmed, Kept);

/// The mark in a request.
///
/// # Errors
///
/// When it is not set or not known.
pub fn mark(number: i32) -> Result<Mark, Error> {
    enumeration::<v1::Mark, _>("mark", number)
}

fn all<T, M: From<T>>(values: impl IntoIterator<Item = T>) -> Vec<M> {
    values.into_iter().map(M::from).collect()
}

impl From<ReleaseName> for v1::ReleaseName {
    fn from(ReleaseName { app, version }: ReleaseName) -> Self {
        Self { app, version }
    }
}

impl TryFrom<v1::ReleaseName> for ReleaseName {
    type Error = Error;

    fn try_from(v1::ReleaseName { app, version }: v1::ReleaseName) -> Result<Self, Error> {
        Ok(Self { app, version })
    }
}

impl From<Login> for v1::Login {
    fn from(Login { user, application }: Login) -> Self {
        Self { user, application }
    }
}

impl TryFrom<v1::Login> for Login {
    type Error = Error;

    fn try_from(v1::Login { user, application }: v1::Login) -> Result<Self, Error> {
        Ok(Self { user, application })
    }
}

impl From<Assignment> for To {
    fn from(assignment: Assignment) -> Self {
        match assignment {
            Assignment::Release(name) => Self::Release(name.into()),
            Assignment::Ignored => Self::Ignored(true),
            Assignment::Nobody => Self::Nobody(true),
        }
    }
}

impl TryFrom<To> for Assignment {
    type Error = Error;

    fn try_from(to: To) -> Result<Self, Error> {
        Ok(match to {
            To::Release(name) => Self::Release(name.try_into()?),
            To::Ignored(_) => Self::Ignored,
            To::Nobody(_) => Self::Nobody,
        })
    }
}

impl From<Declaration> for v1::Declaration {
    fn from(Declaration { compatibility, logins, gone_after_ms, keeps, uses }: Declaration) -> Self {
        Self {
            compatibility: Some(compatibility.into()),
            logins: all(logins),
            gone_after_ms,
            keeps: Some(keeps),
            uses: all(uses),
        }
    }
}

impl TryFrom<v1::Declaration> for Declaration {
    type Error = Error;

    fn try_from(message: v1::Declaration) -> Result<Self, Error> {
        let usual = Self::new(required("compatibility", message.compatibility)?);
        Ok(Self {
            logins: list("logins", message.logins)?.into_iter().collect(),
            gone_after_ms: message.gone_after_ms,
            keeps: message.keeps.unwrap_or(usual.keeps),
            uses: message.uses.into_iter().collect(),
            ..usual
        })
    }
}

impl From<view::Release> for v1::Release {
    fn from(release: view::Release) -> Self {
        Self {
            name: Some(release.name.into()),
            declaration: Some(release.declaration.into()),
            mark: release.mark.map(v1::Mark::from).unwrap_or_default().into(),
            liveness: release.liveness.map(v1::Liveness::from).unwrap_or_default().into(),
            since_ms: release.since.0,
            nodes: release.nodes,
            sessions: release.sessions,
            blocks: release.blocks,
            start_revision: release.start_revision,
        }
    }
}

impl TryFrom<v1::Release> for view::Release {
    type Error = Error;

    fn try_from(message: v1::Release) -> Result<Self, Error> {
        Ok(Self {
            mark: message.mark().try_into().ok(),
            liveness: message.liveness().try_into().ok(),
            name: required("name", message.name)?,
            declaration: required("declaration", message.declaration)?,
            since: Timestamp(message.since_ms),
            nodes: message.nodes,
            sessions: message.sessions,
            blocks: message.blocks,
            start_revision: message.start_revision,
        })
    }
}

impl From<view::Start> for v1::GetStartBlockersResponse {
    fn from(start: view::Start) -> Self {
        Self { release: Some(start.release.into()), blockers: all(start.blockers), warnings: all(start.warnings) }
    }
}

impl TryFrom<v1::GetStartBlockersResponse> for view::Start {
    type Error = Error;

    fn try_from(message: v1::GetStartBlockersResponse) -> Result<Self, Error> {
        Ok(Self {
            release: required("release", message.release)?,
            blockers: list("blockers", message.blockers)?,
            warnings: list("warnings", message.warnings)?,
        })
    }
}

impl From<view::Connections> for v1::Connections {
    fn from(view::Connections { login, nodes, since, releases, is_ignored, is_quiet }: view::Connections) -> Self {
        Self { login: Some(login.into()), nodes, since_ms: since.0, releases: all(releases), is_ignored, is_quiet }
    }
}

impl TryFrom<v1::Connections> for view::Connections {
    type Error = Error;

    fn try_from(message: v1::Connections) -> Result<Self, Error> {
        Ok(Self {
            login: required("login", message.login)?,
            nodes: message.nodes,
            since: Timestamp(message.since_ms),
            releases: list("releases", message.releases)?,
            is_ignored: message.is_ignored,
            is_quiet: message.is_quiet,
        })
    }
}

impl From<view::ConnectionRule> for v1::ConnectionRule {
    fn from(rule: view::ConnectionRule) -> Self {
        Self { pattern: Some(rule.pattern.into()), release: rule.release.map(Into::into) }
    }
}

impl TryFrom<v1::ConnectionRule> for view::ConnectionRule {
    type Error = Error;

    fn try_from(message: v1::ConnectionRule) -> Result<Self, Error> {
        Ok(Self { pattern: required("pattern", message.pattern)?, release: optional("release", message.release)? })
    }
}

impl From<view::ConnectionList> for v1::ListConnectionsResponse {
    fn from(found: view::ConnectionList) -> Self {
        Self { connections: all(found.connections), rules: all(found.rules) }
    }
}

impl TryFrom<v1::ListConnectionsResponse> for view::ConnectionList {
    type Error = Error;

    fn try_from(message: v1::ListConnectionsResponse) -> Result<Self, Error> {
        Ok(Self { connections: list("connections", message.connections)?, rules: list("rules", message.rules)? })
    }
}
