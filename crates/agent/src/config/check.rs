//! Checks of settings, beyond their types. An error completes "it must be ...".

use super::sources::Values;
use super::{Config, Error};
use crate::logging;
use lockstep_core::node;
use lockstep_database::HostSchemas;
use std::time::Duration;

type Check = Result<(), String>;

fn must_be(is_right: bool, wanted: &str) -> Check {
    if is_right { Ok(()) } else { Err(wanted.to_owned()) }
}

pub(super) fn name(name: &str) -> Check {
    must_be(node::is_name(name), node::NAME_RULE)
}

pub(super) fn optional_name(given: &Option<String>) -> Check {
    given.as_deref().map_or(Ok(()), name)
}

pub(super) fn template_schema(given: &Option<String>) -> Check {
    must_be(
        given.as_deref().is_none_or(HostSchemas::is_template_name),
        "a schema of its own whose name needs no quotes, such as tenant_template",
    )
}

pub(super) fn pattern(given: &Option<String>) -> Check {
    let is_valid = given.as_ref().is_none_or(|pattern| node::is_name(&pattern.replace('*', "_")));
    must_be(is_valid, "one name, in which `*` stands for any text")
}

pub(super) fn host_and_port<'a>(addresses: impl IntoIterator<Item = &'a String>) -> Check {
    let is_whole = |text: &String| {
        text.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok())
    };
    must_be(addresses.into_iter().all(is_whole), "host:port")
}

pub(super) fn odd(number: &usize) -> Check {
    must_be(!number.is_multiple_of(2), "odd: one voter more tolerates no more failures")
}

pub(super) fn at_least_1(number: &u32) -> Check {
    must_be(*number >= 1, "at least 1")
}

pub(super) fn percent(number: &u32) -> Check {
    must_be((1..=100).contains(number), "from 1 to 100")
}

/// Databases take zero for "no limit".
pub(super) fn at_least_1ms(duration: &Duration) -> Check {
    must_be(duration.as_millis() >= 1, "at least 1ms")
}

pub(super) fn log_level(level: &str) -> Check {
    logging::filter(level).map(|_| ())
}

/// Refuses settings that contradict each other.
pub(super) fn together(config: &Config, values: &Values) -> Result<(), Error> {
    let Config { listen, cluster, raft, .. } = config;
    let contradiction = |problem: &str| Err(Error::Contradiction { problem: problem.to_owned() });
    if listen.client == listen.peer && listen.client.port() != 0 {
        return contradiction(&format!(
            "`listen.client` and `listen.peer` are both {}; clients and agents need a port each",
            listen.client
        ));
    }
    config.advertised(listen.client, listen.peer)?;
    if cluster.bootstrap && !cluster.join.is_empty() {
        return contradiction(
            "`cluster.bootstrap` and `cluster.join` are both set; the first agent of a new cluster bootstraps, all others join",
        );
    }
    if !cluster.join.is_empty() && cluster.join_token.is_none() && cluster.node_id.is_none() {
        return contradiction(
            "`cluster.join` is set without `cluster.join_token`; get one with `lockstep cluster join-token` at a member",
        );
    }
    if cluster.replace && cluster.join.is_empty() {
        return contradiction(
            "`cluster.replace` is set without `cluster.join`; an agent replaces a lost node by joining in its place",
        );
    }
    if raft.election_timeout_min < raft.heartbeat_interval * 3 {
        let wanted = "at least three heartbeat intervals: one lost heartbeat would unseat the leader";
        return Err(values.invalid("raft.election_timeout_min", wanted));
    }
    if raft.election_timeout_max <= raft.election_timeout_min {
        let wanted = "larger than `raft.election_timeout_min`, or all voters stand for election at once";
        return Err(values.invalid("raft.election_timeout_max", wanted));
    }
    Ok(())
}
