//! Random histories: numbers become commands by looking at the state, so that deep states are reached and a shorter list of
//! numbers is still a history.

use crate::make;
use lockstep_core::canary::Canary;
use lockstep_core::command::{Command, Role, Stamped};
use lockstep_core::in_flight::{InFlight, Preparation, Stage};
use lockstep_core::objects::Delta;
use lockstep_core::session::Compatibility;
use lockstep_core::{Drift, LogIndex, NodeId, RequestId, SessionId, State, Timestamp, Version};

/// One command to be: which kind, and numbers from which its parts are picked.
pub(crate) type Pick = (u8, u16, u16);

/// Who asks, and for what.
type Asked = (Role, Command);

/// Writes a command for the state in front of it.
pub(crate) fn command(state: &State, (kind, first, second): Pick) -> Stamped {
    let numbers = Numbers { state, first: usize::from(first), second: usize::from(second) };
    let (role, command) = if state.cluster().is_none() && !kind.is_multiple_of(8) {
        let node = NodeId(1);
        let candidate = make::candidate("shard-1");
        (
            Role::Agent,
            Command::Bootstrap {
                cluster_id: "c1".to_owned(),
                node,
                candidate,
                admin_token_hash: make::ADMIN.to_owned(),
            },
        )
    } else {
        numbers.asked(kind)
    };
    let stray = usize::from(kind) + numbers.first + numbers.second;
    let role = if stray.is_multiple_of(29) {
        [Role::Viewer, Role::Client, Role::Agent, Role::Operator][numbers.second % 4]
    } else {
        role
    };
    let clock = state.clock().0;
    Stamped {
        at: Timestamp(if stray.is_multiple_of(11) {
            clock.saturating_sub(5_000)
        } else {
            clock + (stray as u64 % 4) * 700
        }),
        actor: make::actor(role),
        request: (stray.is_multiple_of(5)).then(|| RequestId(format!("r{}", stray % 61))),
        command,
    }
}

/// The next command towards a cluster of `size` active nodes; `None` when it is there.
pub(crate) fn beginning(state: &State, size: usize) -> Option<Stamped> {
    let known = state.nodes().len();
    let late = state.nodes().values().find(|node| !node.is_active());
    let (role, command) = match late {
        Some(node) => (
            Role::Agent,
            Command::ReportCaughtUp { node: node.id, position: Default::default(), drift: Drift::default() },
        ),
        None if known >= size => return None,
        None if known == 0 => {
            let (cluster_id, candidate) = ("c1".to_owned(), make::candidate("shard-1"));
            (
                Role::Agent,
                Command::Bootstrap {
                    cluster_id,
                    node: NodeId(1),
                    candidate,
                    admin_token_hash: make::ADMIN.to_owned(),
                },
            )
        }
        None => Numbers { state, first: known, second: 1 }.join(),
    };
    Some(Stamped { at: state.clock(), actor: make::actor(role), request: None, command })
}

struct Numbers<'a> {
    state: &'a State,
    first: usize,
    second: usize,
}

const CHANGES: [&str; 7] = ["c0", "c1", "c2", "c3", "c4", "c5", "c6"];

const FILES: [&str; 5] = ["f0", "f1", "f2", "f3", "f4"];

/// What a change has to do with; nothing: nobody knows.
const OBJECTS: [&[&str]; 7] = [
    &[],
    &["users"],
    &["orders"],
    &["users.mail", "~orders.id"],
    &["users.name"],
    &["orders", "items"],
    &["~users.name"],
];

const STEPS: [&[&str]; 9] = [
    &["expand\""],
    &["expand^", "backfill^", "validate", "switch_writes+", "switch_reads+", "contract?!"],
    &["switch_reads"],
    &["contract!"],
    &["expand", "contract"],
    &["switch_writes+", "contract"],
    &["expand?", "more=expand"],
    &["backfill!", "expand"],
    &["expand!", "more=expand!"],
];

impl Numbers<'_> {
    fn asked(&self, kind: u8) -> Asked {
        let steps_back =
            |flight: &InFlight| matches!(&flight.stage, Stage::Reverting { owing, .. } if !owing.is_empty());
        match kind {
            // Clients step back for a moment only. Left to chance, no node would become active in it.
            0..=80 if self.state.flights().any(steps_back) => self.come_back(),
            81..=100 if self.flight().is_some_and(|flight| flight.stage.name() == "settling") => {
                self.cancel_in_flight()
            }
            // More than half of all help the history along: garbage alone gets nowhere.
            0..=112 => self.helpful().unwrap_or_else(|| self.submit()),
            113..=116 => (Role::Agent, self.failure()),
            117..=119 => self.cancel_in_flight(),
            120..=129 => self.submit(),
            130..=149 => self.open(),
            150..=159 => self.acknowledge(),
            160..=163 => (Role::Client, Command::CloseSession { session: self.session() }),
            164..=169 => self.expire(),
            170..=174 => self.evict(),
            175..=186 => self.join(),
            187..=193 => self.caught_up(),
            194..=196 => {
                let drift = make::drift(["users", "orders", "stray"][self.second % 3], "by hand");
                (Role::Agent, Command::ReportDrift { node: self.node(), drift })
            }
            197 => (Role::Operator, Command::AcceptNode { node: "shard-1".to_owned(), reason: self.reason() }),
            198..=199 => {
                (Role::Agent, Command::ReportLedgerMismatch { node: self.node(), reason: "restored".to_owned() })
            }
            200..=203 => self.remove(),
            204..=226 => (Role::Agent, self.report()),
            227..=231 => self.order(0),
            232..=236 => self.order(1),
            237..=240 => self.order(2),
            241..=244 => self.order(3),
            245..=247 => self.order(4),
            248 => self.order(5),
            249 => self.order(6),
            250 => (
                Role::Agent,
                Command::MoveAgent {
                    agent: lockstep_core::AgentId(self.node().0),
                    addresses: make::addresses("new"),
                },
            ),
            251..=253 => self.token(),
            _ => {
                let candidate = make::candidate("shard-9");
                (
                    Role::Agent,
                    Command::Bootstrap {
                        cluster_id: "c2".to_owned(),
                        node: NodeId(9),
                        candidate,
                        admin_token_hash: make::ADMIN.to_owned(),
                    },
                )
            }
        }
    }

    /// What a well-behaved cluster would do next.
    fn helpful(&self) -> Option<Asked> {
        let answers = crate::helper::answers(self.state);
        answers.get(self.first % answers.len().max(1)).cloned()
    }

    /// One of the steps in flight.
    fn flight(&self) -> Option<&InFlight> {
        self.state.flights().nth(self.first / 5 % self.state.flights().count().max(1))
    }

    /// An announcement of a step in flight, or the number before or after it.
    fn acknowledge(&self) -> Asked {
        let near = self.flight().map_or(self.state.announced_at(), |flight| flight.announced_at);
        let revision = LogIndex((near.0 + self.second as u64 % 3).saturating_sub(1));
        (Role::Client, Command::Acknowledge { session: self.session(), revision })
    }

    /// What goes wrong in the stage that there is.
    fn failure(&self) -> Command {
        let version = self.flight().map_or(self.state.version(), |flight| flight.version);
        let (node, message, changed) = (self.node(), "disk full".to_owned(), self.wrong(version));
        let is_reverting = self.flight().is_some_and(|flight| matches!(flight.stage, Stage::Reverting { .. }));
        if self.second.is_multiple_of(5) {
            return Command::ReportBreach { node, version, breach: make::breach() };
        }
        match (is_reverting, self.second.is_multiple_of(3)) {
            (true, true) => Command::ReportRevertFailed { node, version, message },
            (true, false) => Command::ReportReverted { node, version, changed },
            (false, true) => Command::ReportExecuted { node, version, execution: make::execution(changed) },
            (false, false) => Command::ReportExecuteFailed { node, version, message },
        }
    }

    fn cancel_in_flight(&self) -> Asked {
        let change = self.flight().map(|flight| self.state.changes()[&flight.change].name.clone());
        let change = change.unwrap_or_else(|| self.change());
        let reason = "because".to_owned();
        let is_reverting = self.flight().is_some_and(|flight| flight.stage.name() == "reverting");
        let command = match is_reverting || self.second.is_multiple_of(4) {
            true => Command::AcceptChange { change, reason },
            false => Command::CancelChange { change, reason },
        };
        (Role::Operator, command)
    }

    fn node(&self) -> NodeId {
        let known = self.state.nodes().len();
        let id = self.state.nodes().keys().nth(self.first % (known + 1)).copied();
        id.unwrap_or(NodeId(self.first as u64 % 50))
    }

    fn session(&self) -> SessionId {
        let known = self.state.sessions().len();
        let id = self.state.sessions().keys().nth(self.first % (known + 1)).copied();
        id.unwrap_or(SessionId(self.first as u64 % 50))
    }

    /// One that is in use, or near.
    fn version(&self) -> Version {
        match self.second % 4 {
            0 => self.state.announced(),
            1 => Version(self.state.version_log().len() as u64),
            2 => self.flight().map_or(self.state.version(), |flight| flight.base),
            _ => Version(self.second as u64 / 4 % (self.state.version_log().len() as u64 + 2)),
        }
    }

    fn wrong(&self, version: Version) -> Delta {
        make::delta(make::table_of(self.state, version), "s-other")
    }

    /// Mostly what fits.
    fn mostly(&self, version: Version, right: Delta) -> Delta {
        if self.second % 7 == 6 { self.wrong(version) } else { right }
    }

    fn reason(&self) -> String {
        if self.second % 17 == 16 { String::new() } else { "because".to_owned() }
    }

    fn change(&self) -> String {
        let names = self.state.changes().values().flat_map(|change| self.state.names_of(change));
        let names: Vec<_> = names.map(String::as_str).collect();
        // Mostly one of the newest: older ones are over.
        let name =
            names.iter().rev().nth(self.first % 4).or(CHANGES.get(self.first % 7).filter(|_| names.is_empty()));
        name.copied().unwrap_or("unknown").to_owned()
    }

    fn submit(&self) -> Asked {
        let number = self.state.changes().len();
        let name = if self.first % 9 == 8 { "c0".to_owned() } else { format!("c{number}") };
        let steps = STEPS[self.second % STEPS.len()].iter().map(|step| make::step(step)).collect();
        let mut spec = make::spec(&name, steps);
        spec.retention_ms = self.first.is_multiple_of(3).then_some(3_000);
        spec.canary =
            self.second.is_multiple_of(7).then_some(Canary { node: None, soak_ms: 1_000, pauses: false });
        spec.is_urgent = self.second.is_multiple_of(11);
        let objects = OBJECTS[self.first / 9 % OBJECTS.len()];
        spec.footprint = (!objects.is_empty()).then(|| make::footprint(objects));
        if self.second % 5 != 4 {
            return (Role::Operator, Command::SubmitChange { spec, defaults: Default::default() });
        }
        // Few names, so that files meet names that are taken and names that are free again.
        let files =
            [self.first, self.first + 1].map(|number| make::upgrade_file(FILES[number % FILES.len()])).into();
        let approves_preparation = self.first.is_multiple_of(2);
        (
            Role::Operator,
            Command::SubmitUpgrade {
                spec,
                files,
                approves_preparation,
                defaults: Default::default(),
                plain_schemas: None,
            },
        )
    }

    fn order(&self, which: usize) -> Asked {
        let (change, reason, hold) = (self.change(), self.reason(), ["a", "b"][self.second % 2].to_owned());
        let force = self.second.is_multiple_of(4);
        let role = if force { Role::Admin } else { Role::Operator };
        let command = match which {
            0 => Command::ApproveStep { change, step: None, now: self.second.is_multiple_of(3).then_some(reason) },
            1 => Command::RollbackChange { change, reason, force, drops_data: [].into(), keeps: [].into() },
            2 => Command::HoldChange { change, hold, reason },
            3 => Command::ReleaseChange { change, hold },
            4 => Command::CancelChange { change, reason },
            5 => Command::AcceptChange { change, reason },
            _ => Command::RetryChange { change },
        };
        (role, command)
    }

    fn open(&self) -> Asked {
        let names = self.state.changes().values().flat_map(|change| self.state.names_of(change).last()).cloned();
        let compatibility = Compatibility {
            needs: self.second.is_multiple_of(5).then(|| self.change()).into_iter().collect(),
            knows_up_to: self.first.is_multiple_of(4).then(|| "c1".to_owned()),
            understands: if self.second % 4 == 3 {
                Default::default()
            } else {
                names.chain(["c5", "f0", "f1", "f2"].map(str::to_owned)).collect()
            },
        };
        let ttl_ms = if self.first % 31 == 30 { 1 } else { 5_000 };
        let (app, instance) = ("shop".to_owned(), format!("i{}", self.first % 5));
        let carries_on = self.second.is_multiple_of(3);
        (Role::Client, Command::OpenSession { app, instance, compatibility, ttl_ms, carries_on, release: None })
    }

    fn expire(&self) -> Asked {
        let session = self.session();
        if self.state.silent_since(session).is_some() {
            return (Role::Agent, Command::ResumeSession { session });
        }
        let counter = self.state.sessions().get(&session).map_or(0, |session| session.renew_counter);
        let renew_counter = if self.second % 3 == 2 { counter.saturating_sub(1) } else { counter };
        (Role::Agent, Command::ExpireSession { session, renew_counter })
    }

    fn evict(&self) -> Asked {
        let (session, reason, force) = (self.session(), self.reason(), self.second.is_multiple_of(2));
        (Role::Admin, Command::EvictSession { session, reason, force })
    }

    fn token(&self) -> Asked {
        let expires_at = Timestamp(self.state.clock().0 + 2_000 * (1 + self.first as u64 % 50));
        (Role::Admin, Command::IssueJoinToken { token_hash: make::TOKEN.to_owned(), expires_at })
    }

    fn join(&self) -> Asked {
        let stored = serde_json::to_value(self.state).unwrap_or_default();
        if stored["join_tokens"].get(make::TOKEN).is_none() {
            return self.token();
        }
        let mut candidate = make::candidate(&format!("shard-{}", 1 + self.first % 4));
        candidate.version = if self.second.is_multiple_of(5) { self.version() } else { Version::BASELINE };
        let entry = self.state.entry(candidate.version);
        candidate.version_hash = entry.map(|entry| entry.hash.clone()).unwrap_or_default();
        candidate.objects = self.state.objects_at(&candidate.version.into());
        candidate.objects.apply(&self.mostly(candidate.version, Delta::new()));
        let (token_hash, replace) = (make::TOKEN.to_owned(), self.second.is_multiple_of(3));
        (Role::Agent, Command::JoinNode { candidate, token_hash, replace })
    }

    fn caught_up(&self) -> Asked {
        let position = if self.second.is_multiple_of(3) {
            make::position_to_join_at(self.state)
        } else {
            self.version().into()
        };
        let drift = Drift::new(self.mostly(self.version(), Delta::new()), Vec::new());
        (Role::Agent, Command::ReportCaughtUp { node: self.node(), position, drift })
    }

    /// A node that is not active tries to become so. If there is none, one is restored from a backup first.
    fn come_back(&self) -> Asked {
        let command = match self.state.nodes().values().find(|node| !node.is_active()) {
            Some(node) => Command::ReportCaughtUp {
                node: node.id,
                position: make::position_to_join_at(self.state),
                drift: Drift::default(),
            },
            None => Command::ReportLedgerMismatch { node: self.node(), reason: "restored".to_owned() },
        };
        (Role::Agent, command)
    }

    fn remove(&self) -> Asked {
        let name = self.state.nodes().get(&self.node()).map_or("shard-8", |node| &node.name).to_owned();
        (
            Role::Admin,
            Command::RemoveNode { node: name, reason: self.reason(), force: !self.second.is_multiple_of(4) },
        )
    }

    fn report(&self) -> Command {
        let node = self.node();
        let stale = self.second % 13 == 12;
        let version = match self.flight() {
            Some(flight) if !stale => flight.version,
            _ => self.version(),
        };
        let message = "disk full".to_owned();
        match self.first / 7 % 9 {
            0 | 1 => {
                let preparation = Preparation::Ready;
                Command::ReportPreparation { node, version, preparation }
            }
            2 => Command::ReportPreparation { node, version, preparation: make::not_ready("lag") },
            3 | 4 => Command::ReportExecuted {
                node,
                version,
                execution: make::execution(self.mostly(version, make::effect(self.state, version))),
            },
            5 => Command::ReportExecuteFailed { node, version, message },
            6 | 7 => Command::ReportReverted { node, version, changed: self.mostly(version, Delta::new()) },
            _ => Command::ReportRevertFailed { node, version, message },
        }
    }
}
