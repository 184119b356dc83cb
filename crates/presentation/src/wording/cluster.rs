//! What to do next with agents, nodes and tokens.

pub const CHECK_AGENTS_RUN: &str =
    "look on the machines whether `lockstep agent` runs, and what its log says last";
pub const CHECK_NETWORK: &str = "check the network between that machine and the other agents; do not run `lockstep cluster recover`: \
     there is a quorum";
pub const INIT_WITHOUT_URLS: &str = "`lockstep init` without URLs starts the agent as it is set up";
pub const JOIN_AFTER_MIGRATION: &str = "hint: once the first agent runs, start this one with cluster.join, a new token (lockstep cluster \
     join-token) and cluster.replace = true";
pub const MARKDOWN_IS_FOR_PLANS: &str = "only `lockstep change check` and `change plan` print markdown";
pub const NAME_DATABASES: &str =
    "name the databases, e.g. lockstep init postgres://lockstep@db1/shop postgres://lockstep@db2/shop";
pub const NEW_JOIN_TOKENS: &str = "join tokens are revoked: make new ones with `lockstep cluster join-token`";
pub const NO_TOKEN: &str = "this call takes a token; `lockstep token create` makes one, and on the first agent's machine its data \
     directory has one of an administrator (admin-token)";
pub const SEE_WHETHER_CLUSTER_DECIDES: &str =
    "`lockstep cluster status` shows whether the cluster can decide anything now";
pub const SEE_WHICH_AGENTS_ANSWER: &str = "`lockstep cluster status` shows which agents answer and what they know";
pub const SESSION_EXPIRES: &str = "it is gone once its lease has expired: lockstep session list";
pub const UNKNOWN_CERTIFICATE: &str = "the cluster does not know this certificate; an administrator registers it with `lockstep token create \
     --certificate`";
pub const USE_ANOTHER_TOKEN: &str = "use another token: --token-file FILE, or LOCKSTEP_TOKEN_FILE in the environment; an administrator \
     makes one with `lockstep token create`";

sentences! {
    AcceptNewTables { name, tables }:
        "{name} has new tables: {tables}\nif the application creates them on every node, accept them: \
         lockstep node accept {name} --reason ...\notherwise drop them, after you have checked their rows";
    AcceptDrift { name }:
        "its agent looks again every few seconds. If your framework's `migrate` has made the change, undo nothing: \
         `lockstep release prepare VERSION` takes it from there. If another change is to stay: make it on every node, then: \
         lockstep node accept {name} --reason ...";
    GateWaitsFor { headline, names, more }: "{headline}\n  waits for {names}{more} (lockstep cluster why)";
    JoinAfterRestore { agents }:
        "hint: then let {agents} join again, each with an empty data directory, a new token (lockstep cluster \
         join-token) and cluster.replace = true";
    MoreNodes { count }: "and {count} more nodes (lockstep node list)";
    MoreTroubledNodes { count, troubled }: "and {count} more, {troubled} of them in trouble: lockstep node list";
    ReleaseNotDeclared { release }:
        "warning: release {release} is not declared, because the applied migrations are not known\nhint: if \
         none of the files is applied: lockstep release add {release} && lockstep release deployed {release}";
    RemoveAgentToo { agent }:
        "agent {agent} stays a member: take the database out of its configuration; to remove the agent: \
         lockstep node remove {agent} --agent --reason ...";
    TemplateNotReady { template }:
        "the template {template} is not an active node without drift; see lockstep cluster status";
    TenantNotActive { name }: "{name} exists, but its node is not active; lockstep cluster status says why";
    TokenExpired { name }:
        "token {name} has expired; an administrator creates another one with `lockstep token create`";
    UnparkNode { name }:
        "keep new releases away from it until it has caught up; then: lockstep node unpark {name}";
    UseInvitation { expires_at, host }:
        "secret; valid until {expires_at}\nhint: on {host}, save this as /etc/lockstep/agent.toml and the \
         database's URL as /etc/lockstep/dsn, for the agent's user only\nhint: then start the agent: lockstep \
         agent --config /etc/lockstep/agent.toml";
}
