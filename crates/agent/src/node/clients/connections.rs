//! Who has come and who has gone, from one look at a database to the next. No I/O.

use lockstep_core::connection::{Attribution, Login, Presence};
use lockstep_core::{LogIndex, NodeId, State, text};
use lockstep_database::census::{Census, Counters};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// How many application names of one user and release are told apart. Some programs put a process id there.
const NAMES_PER_USER_MAX: usize = 16;

/// Characters of a name that are kept.
const NAME_CHARS_MAX: usize = 200;

/// Looks may be this much further apart than their interval. After a longer gap, the agent does not know who was there.
const GAP_MAX: Duration = Duration::from_secs(10);

/// What the cluster believes of a node.
pub(super) fn known(state: &State, node: NodeId) -> BTreeMap<Login, Presence> {
    state.connections().iter().filter_map(|known| Some((known.login.clone(), *known.nodes.get(&node)?))).collect()
}

/// The report of a node that is no longer watched.
pub(super) fn all_gone(state: &State, node: NodeId) -> Vec<(Login, Presence)> {
    known(state, node).into_keys().map(|login| (login, Presence::Gone)).collect()
}

/// When a login counts as gone.
pub(super) struct Rule {
    /// For how long it must not have been seen.
    pub(super) window: Duration,
    /// The releases that it belongs to. If there is one, its user's counter must have stood still as well.
    releases: Vec<LogIndex>,
}

impl Rule {
    pub(super) fn of(state: &State, login: &Login, usual: Duration) -> Self {
        let Attribution::Releases(releases) = state.attribution(login) else {
            return Self { window: usual, releases: Vec::new() };
        };
        let windows =
            releases.iter().map(|release| release.declaration.gone_after_ms.map_or(usual, Duration::from_millis));
        Self {
            window: windows.max().unwrap_or(usual),
            releases: releases.iter().map(|release| release.id).collect(),
        }
    }
}

/// What an agent remembers of its earlier looks. After a restart, everybody whom the cluster knows has just been seen.
pub(super) struct Tracker {
    interval: Duration,
    looked_at: Option<Instant>,
    before: Census,
    seen_at: BTreeMap<Login, Instant>,
    /// By user: since when its counter has stood still.
    still_since: BTreeMap<String, Instant>,
}

impl Tracker {
    pub(super) fn new(interval: Duration) -> Self {
        let (before, seen_at, still_since) = Default::default();
        Self { interval, looked_at: None, before, seen_at, still_since }
    }

    /// Takes a look, and returns the logins of which the cluster believes something else.
    pub(super) fn observe(
        &mut self,
        known: &BTreeMap<Login, Presence>,
        mut census: Census,
        rule: impl Fn(&Login) -> Rule,
        now: Instant,
    ) -> Vec<(Login, Presence)> {
        if self.looked_at.replace(now).is_some_and(|at| now - at > self.interval + GAP_MAX) {
            self.seen_at.clear();
        }
        let elsewhere = std::mem::take(&mut census.logins_elsewhere);
        census.logins.extend(elsewhere.into_iter().filter(|login| !rule(login).releases.is_empty()));
        let mut seen = bounded(&census.logins, known, &rule);
        seen.extend(self.unseen_visitors(known, &census, &rule));
        let counter = |census: &Census, user: &str| census.counters.as_ref()?.of(user);
        self.still_since.retain(|user, _| counter(&census, user) == counter(&self.before, user));
        self.still_since.retain(|user, _| known.keys().any(|login| login.user == *user));
        self.seen_at.retain(|login, _| known.contains_key(login) && !seen.contains(login));
        let mut news: Vec<_> = seen.iter().map(|login| (login.clone(), Presence::Seen)).collect();
        for login in known.keys().filter(|login| !seen.contains(login)) {
            let Rule { window, releases } = rule(login);
            let seen_at = *self.seen_at.entry(login.clone()).or_insert(now);
            let still_since = *self.still_since.entry(login.user.clone()).or_insert(now);
            let is_proved = counter(&census, &login.user).is_some() && now - still_since >= window;
            if now - seen_at >= window {
                news.push((
                    login.clone(),
                    if is_proved || releases.is_empty() { Presence::Gone } else { Presence::Quiet },
                ));
            }
        }
        self.before = census;
        news.retain(|(login, presence)| known.get(login) != Some(presence));
        news
    }

    /// Users whose counters have risen although neither look saw them connected.
    fn unseen_visitors(
        &self,
        known: &BTreeMap<Login, Presence>,
        census: &Census,
        rule: impl Fn(&Login) -> Rule,
    ) -> Vec<Login> {
        let Some((before, now)) = self.before.counters.as_ref().zip(census.counters.as_ref()) else {
            return Vec::new();
        };
        let is_connected =
            |user: &String| self.before.logins.iter().chain(&census.logins).any(|login| login.user == *user);
        let has_risen = |user: &String| now.of(user) > before.of(user);
        let mut visitors = BTreeSet::new();
        for role in now.by_user.keys().filter(|role| has_risen(role) && !is_connected(role)) {
            match now.members.get(role) {
                None => visitors.extend([role]),
                // The role cannot log in, so one of its members has acted as it.
                Some(members) if members.iter().any(|member| is_connected(member) || has_risen(member)) => {}
                Some(members) if members.len() <= 1 => visitors.extend(members),
                Some(_) => visitors.extend([role]),
            }
        }
        visitors.into_iter().flat_map(|user| logins_of(user, known, now, &rule)).collect()
    }
}

/// A counter does not tell the application name: it may have been any that is known of the user.
fn logins_of(
    user: &str,
    known: &BTreeMap<Login, Presence>,
    counters: &Counters,
    rule: impl Fn(&Login) -> Rule,
) -> Vec<Login> {
    let nameless = Login { user: printable(user), application: String::new() };
    let mut logins: Vec<Login> = known.keys().filter(|login| login.user == nameless.user).cloned().collect();
    if logins.is_empty() {
        logins.push(nameless);
    }
    logins.retain(|login| !counters.are_of_server || !rule(login).releases.is_empty());
    logins
}

/// As the log will have it. Remedies offer it as a pattern, so it has no wildcard.
fn printable(name: &str) -> String {
    text::escape(name, false)
        .as_deref()
        .unwrap_or(name)
        .replace('*', r"\u{2a}")
        .chars()
        .take(NAME_CHARS_MAX)
        .collect()
}

/// Anybody who can connect chooses an application name, and every agent keeps it.
fn bounded(
    logins: &BTreeSet<Login>,
    known: &BTreeMap<Login, Presence>,
    rule: impl Fn(&Login) -> Rule,
) -> BTreeSet<Login> {
    let mut groups: BTreeMap<(String, Vec<LogIndex>), Vec<Login>> = BTreeMap::new();
    for login in known.keys() {
        groups.entry((login.user.clone(), rule(login).releases)).or_default().push(login.clone());
    }
    let bound = |login: &Login| {
        let login = Login { user: printable(&login.user), application: printable(&login.application) };
        if known.contains_key(&login) {
            return login;
        }
        let releases = rule(&login).releases;
        let is_of_release = !releases.is_empty();
        let group = groups.entry((login.user.clone(), releases)).or_default();
        if group.len() < NAMES_PER_USER_MAX {
            group.push(login.clone());
            login
        } else if is_of_release {
            // Without its name it might count for another release.
            group[0].clone()
        } else {
            Login { application: String::new(), ..login }
        }
    };
    logins.iter().map(bound).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: Duration = Duration::from_secs(10);

    /// One look every 5 s. A row is who is connected (`USER[/NAME]`) and the counters (`USER=NUMBER`), then what the cluster knows afterwards.
    /// Users that begin with `shop` belong to a release. `restart` and `pause` happen before the look. `members=` lists those of `group`.
    #[track_caller]
    fn check(rows: &[(&str, &str)]) {
        let interval = Duration::from_secs(5);
        let (mut tracker, mut known, mut now) = (Tracker::new(interval), BTreeMap::new(), Instant::now());
        let rule = |login: &Login| Rule {
            window: WINDOW,
            releases: Vec::from_iter(login.user.starts_with("shop").then_some(LogIndex(1))),
        };
        for (number, (look, expected)) in rows.iter().enumerate() {
            let mut census = Census::default();
            for word in look.split_whitespace() {
                match (word, word.split_once('=')) {
                    ("restart", _) => tracker = Tracker::new(interval),
                    ("pause", _) => now += WINDOW * 6,
                    ("of-server", _) => census.counters.get_or_insert_default().are_of_server = true,
                    (_, Some(("members", users))) => {
                        let members = users.split_terminator(',').map(str::to_owned).collect();
                        census.counters.get_or_insert_default().members.insert("group".to_owned(), members);
                    }
                    (_, Some((user, count))) => {
                        census
                            .counters
                            .get_or_insert_default()
                            .by_user
                            .insert(user.into(), count.parse().unwrap());
                    }
                    _ if word.ends_with("@other") => {
                        let user = word.trim_end_matches("@other").to_owned();
                        census.logins_elsewhere.insert(Login { user, application: String::new() });
                    }
                    _ => {
                        let (user, application) = word.split_once('/').unwrap_or((word, ""));
                        census.logins.insert(Login { user: user.into(), application: application.into() });
                    }
                }
            }
            now += interval;
            known.extend(tracker.observe(&known, census, rule, now));
            known.retain(|_, presence| *presence != Presence::Gone);
            let shown = known.iter().map(|(Login { user, application }, presence)| {
                format!("{user}/{application}").trim_end_matches('/').to_owned()
                    + if *presence == Presence::Quiet { "?" } else { "" }
            });
            assert_eq!(shown.collect::<Vec<_>>().join(" "), *expected, "row {number}: {look}");
        }
    }

    #[test]
    fn a_release_is_gone_once_its_counter_has_stood_still() {
        check(&[("shop shop=1", "shop"), ("shop=2", "shop"), ("shop=2", "shop"), ("shop=2", "")]);
    }

    #[test]
    fn without_counters_a_release_stays_until_an_operator_confirms() {
        check(&[
            ("shop ann", "ann shop"),
            ("", "ann shop"),
            ("", "ann shop"),
            ("", "shop?"),
            ("", "shop?"),
            ("shop", "shop"),
        ]);
    }

    #[test]
    fn the_counter_of_a_shared_user_proves_nothing() {
        let both = "shop/new shop/old";
        check(&[
            ("shop/old shop/new shop=1", both),
            ("shop/new shop=2", both),
            ("shop/new shop=3", both),
            ("shop/new shop=4", "shop/new shop/old?"),
        ]);
    }

    #[test]
    fn a_job_that_no_look_sees_shows_in_the_counters() {
        check(&[
            ("job=1", ""),
            ("job=2", "job"),
            ("job=2", "job"),
            ("job=3", "job"),
            ("job=3", "job"),
            ("job=3", "job"),
            ("job=3", ""),
        ]);
        check(&[("job=5", ""), ("job=0", "")]);
        check(&[("of-server job=1 shop=1", ""), ("of-server job=2 shop=2", "shop")]);
    }

    #[test]
    fn work_under_a_role_that_cannot_log_in_is_that_of_its_members() {
        for (look, expected) in [
            ("members=", ""),
            ("members=job", "job"),
            ("members=ann,job ann", "ann"),
            ("members=ann,job job=1", "job"),
            ("members=ann,job", "group"),
        ] {
            check(&[("group=1", ""), (&format!("group=2 {look}"), expected)]);
        }
    }

    #[test]
    fn only_a_release_counts_with_another_default_database() {
        check(&[("shop@other ann@other", "shop")]);
    }

    #[test]
    fn time_in_which_nobody_looked_does_not_count() {
        for gap in ["restart", "pause"] {
            check(&[("job", "job"), ("", "job"), ("", "job"), (gap, "job"), ("", "job"), ("", "")]);
        }
    }

    #[test]
    fn application_names_are_bounded_and_printable() {
        let login = |number| Login { user: "ann".to_owned(), application: format!("\u{1b}*{number}") };
        let rule = |_: &Login| Rule { window: WINDOW, releases: Vec::new() };
        let logins = bounded(&(0..1_000).map(login).collect(), &BTreeMap::new(), rule);
        assert_eq!(logins.len(), NAMES_PER_USER_MAX + 1);
        assert_eq!(text::problem(&logins), None);
        assert!(logins.iter().all(|login| !login.application.contains('*')));
    }

    #[test]
    fn many_names_of_one_release_do_not_hide_another() {
        let login = |application: String| Login { user: "shop".to_owned(), application };
        let old = login("old/1".to_owned());
        let rule = |login: &Login| Rule { window: WINDOW, releases: vec![LogIndex(u64::from(*login == old))] };
        let all = (0..1_000).map(|number| login(number.to_string())).chain([old.clone()]).collect();
        let logins = bounded(&all, &BTreeMap::new(), rule);
        assert!(logins.contains(&old) && logins.len() == NAMES_PER_USER_MAX + 1, "{logins:?}");
    }
}
