//! Which role may call which method. What is not in the table, nobody may call.

use lockstep_core::command::Role;

/// What a method asks of its caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Right {
    /// Nothing. For load balancers, which have no token.
    Open,
    /// One of these roles, or one that includes it.
    Role(&'static [Role]),
}

const VIEWER: Right = Right::Role(&[Role::Viewer]);
const CLIENT: Right = Right::Role(&[Role::Client]);
const OPERATOR: Right = Right::Role(&[Role::Operator]);
const ADMIN: Right = Right::Role(&[Role::Admin]);

const TABLE: &[(&str, Right)] = &[
    ("/grpc.health.v1.Health/Check", Right::Open),
    ("/grpc.health.v1.Health/Watch", VIEWER),
    ("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", VIEWER),
    ("/lockstep.v1.AccessService/CreateToken", ADMIN),
    ("/lockstep.v1.AccessService/RegisterCertificate", ADMIN),
    ("/lockstep.v1.AccessService/ListTokens", ADMIN),
    ("/lockstep.v1.AccessService/RevokeToken", ADMIN),
    ("/lockstep.v1.AccessService/RequireSecondPerson", ADMIN),
    ("/lockstep.v1.ChangeService/RehearseChanges", OPERATOR),
    ("/lockstep.v1.ChangeService/RecordCode", OPERATOR),
    ("/lockstep.v1.ChangeService/SubmitChange", OPERATOR),
    ("/lockstep.v1.ChangeService/SubmitUpgrade", OPERATOR),
    ("/lockstep.v1.ChangeService/GetChange", VIEWER),
    ("/lockstep.v1.ChangeService/ListChanges", VIEWER),
    ("/lockstep.v1.ChangeService/WatchChange", VIEWER),
    ("/lockstep.v1.ChangeService/ApproveChange", OPERATOR),
    ("/lockstep.v1.ChangeService/HoldChange", OPERATOR),
    ("/lockstep.v1.ChangeService/ReleaseChange", OPERATOR),
    ("/lockstep.v1.ChangeService/CancelChange", OPERATOR),
    ("/lockstep.v1.ChangeService/AcceptChange", OPERATOR),
    ("/lockstep.v1.ChangeService/RollbackChange", OPERATOR),
    ("/lockstep.v1.ChangeService/RetryChange", OPERATOR),
    ("/lockstep.v1.ChangeService/GetJob", OPERATOR),
    ("/lockstep.v1.ChangeService/RecordJob", OPERATOR),
    ("/lockstep.v1.ChangeService/ListVersions", VIEWER),
    ("/lockstep.v1.ChangeService/GetVersion", VIEWER),
    ("/lockstep.v1.ChangeService/ListToolHistories", OPERATOR),
    ("/lockstep.v1.ClusterService/GetStatus", VIEWER),
    ("/lockstep.v1.ClusterService/WatchStatus", VIEWER),
    ("/lockstep.v1.ClusterService/GetGates", VIEWER),
    ("/lockstep.v1.ClusterService/ListNodes", VIEWER),
    ("/lockstep.v1.ClusterService/GetNode", VIEWER),
    ("/lockstep.v1.ClusterService/RemoveNode", ADMIN),
    ("/lockstep.v1.ClusterService/CreateNode", OPERATOR),
    ("/lockstep.v1.ClusterService/ParkNode", OPERATOR),
    ("/lockstep.v1.ClusterService/UnparkNode", OPERATOR),
    ("/lockstep.v1.ClusterService/LabelNode", OPERATOR),
    ("/lockstep.v1.ClusterService/AcceptNode", OPERATOR),
    ("/lockstep.v1.ClusterService/RepairClock", ADMIN),
    ("/lockstep.v1.ClusterService/IssueJoinToken", ADMIN),
    // An agent that may not join because its schema differs compares it with a member's.
    ("/lockstep.v1.ClusterService/GetCatalog", Right::Role(&[Role::Viewer, Role::Agent])),
    ("/lockstep.v1.ClusterService/LookUpUsage", VIEWER),
    ("/lockstep.v1.ClusterService/ListAudit", VIEWER),
    ("/lockstep.v1.ReleaseService/AddRelease", OPERATOR),
    ("/lockstep.v1.ReleaseService/MarkRelease", OPERATOR),
    // An init container asks with the token of its application.
    ("/lockstep.v1.ReleaseService/GetStartBlockers", Right::Role(&[Role::Viewer, Role::Client])),
    ("/lockstep.v1.ReleaseService/ReserveRelease", CLIENT),
    ("/lockstep.v1.ReleaseService/ListReleases", VIEWER),
    ("/lockstep.v1.ReleaseService/ListConnections", VIEWER),
    ("/lockstep.v1.ReleaseService/AssignConnections", OPERATOR),
    ("/lockstep.v1.ReleaseService/OverrideConnections", OPERATOR),
    ("/lockstep.v1.ReleaseService/ListKeptData", VIEWER),
    ("/lockstep.v1.ReleaseService/RestoreKeptData", OPERATOR),
    ("/lockstep.v1.ReleaseService/DiscardKeptData", OPERATOR),
    ("/lockstep.v1.SessionService/OpenSession", CLIENT),
    ("/lockstep.v1.SessionService/Renew", CLIENT),
    ("/lockstep.v1.SessionService/Acknowledge", CLIENT),
    ("/lockstep.v1.SessionService/CloseSession", CLIENT),
    ("/lockstep.v1.SessionService/WatchSession", CLIENT),
    ("/lockstep.v1.SessionService/ListSessions", VIEWER),
    ("/lockstep.v1.SessionService/GetSession", VIEWER),
    ("/lockstep.v1.SessionService/EvictSession", ADMIN),
    ("/lockstep.v1.UpgradeService/PlanUpgrade", OPERATOR),
    ("/lockstep.v1.UpgradeService/SubmitPlan", OPERATOR),
    ("/lockstep.v1.UpgradeService/GetSchemaDump", OPERATOR),
    ("/lockstep.v1.UpgradeService/PlanFiles", VIEWER),
    ("/lockstep.v1.UpgradeService/SubmitReviewedPlan", OPERATOR),
];

/// What the method at this path asks of its caller; `None` for one that nobody may call.
pub(super) fn right(path: &str) -> Option<Right> {
    TABLE.iter().find(|(method, _)| *method == path).map(|(_, right)| *right)
}

/// True when this role may call the method at this path.
pub(crate) fn may_call(role: Role, path: &str) -> bool {
    right(path).is_some_and(|right| right.admits(Some(role)))
}

impl Right {
    /// True when somebody with this role may call the method; `None` is a stranger.
    pub(super) fn admits(self, role: Option<Role>) -> bool {
        match self {
            Self::Open => true,
            Self::Role(roles) => role.is_some_and(|role| roles.iter().any(|needed| role.includes(*needed))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use prost::Message;
    use prost_types::FileDescriptorSet;

    /// Paths of all methods of the services that the client port serves.
    fn served() -> Vec<String> {
        let sets = [
            lockstep_proto::FILE_DESCRIPTOR_SET,
            tonic_health::pb::FILE_DESCRIPTOR_SET,
            tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
        ];
        let files = sets.into_iter().flat_map(|set| FileDescriptorSet::decode(set).unwrap().file);
        let services = files.flat_map(|file| {
            let package = file.package().to_owned();
            file.service.into_iter().map(move |service| (format!("{package}.{}", service.name()), service))
        });
        let public = services.filter(|(name, _)| name != "lockstep.v1.PeerService");
        public
            .flat_map(|(name, service)| {
                service
                    .method
                    .into_iter()
                    .map(move |method| format!("/{name}/{}", method.name()))
                    .collect::<Vec<_>>()
            })
            .collect()
    }

    #[test]
    fn the_table_has_every_method_and_no_other() {
        let served = served();
        let missing: Vec<_> = served.iter().filter(|path| right(path).is_none()).collect();
        let stale: Vec<_> = TABLE.iter().filter(|(path, _)| !served.iter().any(|known| known == path)).collect();
        assert!(missing.is_empty() && stale.is_empty(), "missing: {missing:#?}; stale: {stale:#?}");
    }

    #[test]
    fn a_stranger_may_ask_for_health_only() {
        let open: Vec<_> = TABLE.iter().filter(|(_, right)| right.admits(None)).map(|(path, _)| *path).collect();
        assert_eq!(open, ["/grpc.health.v1.Health/Check"]);
    }
}
