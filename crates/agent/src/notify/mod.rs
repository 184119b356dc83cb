//! Webhooks and traces. The replicated state keeps an outbox for each ([`lockstep_core::notice`]); the leader empties it.
//!
//! `courier` is the loop that delivers, and `blocked` the one that finds blocked changes. `event` puts a notice into words, `chat`
//! into the format of a chat, and `trace` into spans. `http` sends a request.

mod blocked;
mod chat;
mod courier;
mod event;
mod http;
#[cfg(test)]
mod tests;
mod trace;

use crate::Config;
use crate::config::{Traces, Webhook};
use crate::leases::Leases;
use crate::soft::Teller;
use crate::view::{self, Surroundings};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use courier::Courier;
use event::Event;
use hmac::{Hmac, KeyInit as _, Mac as _};
use lockstep_consensus::{Committed, Consensus, Proposal};
use lockstep_core::notice::{Channel, Notice, Occasion};
use lockstep_core::{Command, Timestamp};
use sha2::{Digest as _, Sha256};
use std::collections::BTreeSet;

/// Runs for as long as the agent, and does nothing while another one leads.
pub(crate) async fn run(config: Config, consensus: Consensus, leases: Leases, teller: Teller) {
    let mut leadership = consensus.leadership();
    loop {
        let Ok(Some(term)) = leadership.wait_for(Option::is_some).await.map(|term| *term) else { return };
        let leader = Leader { consensus: &consensus, leases: &leases, name: &config.name, term };
        let deliver = |channel| Courier::new(&leader, &teller, channel, Receiver::of(&config, channel)).run();
        let work =
            async { tokio::join!(deliver(Channel::Webhook), deliver(Channel::Traces), blocked::watch(&leader)) };
        tokio::select! {
            // Without a receiver the work ends at once; it must not begin again in this term.
            _ = async { (work.await, std::future::pending::<()>().await) } => {}
            _ = leadership.wait_for(|now| *now != Some(term)) => {}
        }
        for channel in [Channel::Webhook, Channel::Traces] {
            teller.tell_delivery(channel, None);
        }
    }
}

/// This agent, in one term in which it leads.
struct Leader<'a> {
    consensus: &'a Consensus,
    leases: &'a Leases,
    name: &'a str,
    term: u64,
}

impl Leader<'_> {
    /// Returns once this agent's state shows the command.
    async fn propose(&self, command: Command) -> Result<Committed, lockstep_consensus::Error> {
        let committed = self.consensus.propose_in_term(self.term, Proposal::of_agent(self.name, command)).await?;
        self.consensus.wait_applied(committed.index).await?;
        Ok(committed)
    }

    fn surroundings(&self) -> Surroundings {
        Surroundings::gather(self.consensus, self.leases)
    }
}

/// The settings of a receiver that has a URL.
#[derive(Clone, Copy)]
enum Receiver<'a> {
    Webhook(&'a Webhook, http::Target<'a>),
    Traces(&'a Traces, http::Target<'a>),
}

impl<'a> Receiver<'a> {
    fn of(Config { webhook, traces, .. }: &'a Config, channel: Channel) -> Option<Self> {
        Some(match channel {
            Channel::Webhook => {
                Self::Webhook(webhook, http::Target::new(webhook.url.as_ref()?, &webhook.headers, webhook.timeout))
            }
            Channel::Traces => {
                Self::Traces(traces, http::Target::new(traces.url.as_ref()?, &traces.headers, traces.timeout))
            }
        })
    }

    fn occasions(self) -> BTreeSet<Occasion> {
        match self {
            Self::Webhook(webhook, _) => webhook.events.clone(),
            Self::Traces(..) => Occasion::ALL.into_iter().filter(|occasion| !occasion.is_wait()).collect(),
        }
    }

    async fn send(self, leader: &Leader<'_>, notice: &Notice) -> Result<(), http::Error> {
        match self {
            Self::Webhook(webhook, target) => {
                let around = leader.surroundings();
                let label = webhook.label.as_deref();
                let event = leader.consensus.with_state(|state| Event::of(state, notice, label, &around));
                let body = chat::body(&event, webhook.format, webhook.template.as_ref()).to_string();
                let seconds = view::now().0 / 1_000;
                let signature = webhook.secret.as_ref().map(|key| signature(&key.0, &event.id, seconds, &body));
                let mut headers = vec![("webhook-id", event.id), ("webhook-timestamp", seconds.to_string())];
                headers.extend(signature.map(|signature| ("webhook-signature", signature)));
                target.post(headers, body).await
            }
            Self::Traces(traces, target) => {
                let run = leader.consensus.with_state(|state| trace::Run::of(state, notice));
                let Some(run) = run else { return Ok(()) };
                target.post(Vec::new(), run.export(&traces.service_name).to_string()).await
            }
        }
    }
}

/// The header `webhook-signature` of the Standard Webhooks specification, with a symmetric key.
fn signature(key: &[u8], id: &str, seconds: u64, body: &str) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    mac.update(format!("{id}.{seconds}.{body}").as_bytes());
    format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes()))
}

/// So many bytes in hexadecimal, the same on every agent for the same name.
fn stable_id(name: &str, bytes: usize) -> String {
    Sha256::digest(name).iter().take(bytes).map(|byte| format!("{byte:02x}")).collect()
}

fn rfc3339(time: Timestamp) -> String {
    let time = std::time::UNIX_EPOCH + std::time::Duration::from_millis(time.0);
    humantime::format_rfc3339_millis(time).to_string()
}
