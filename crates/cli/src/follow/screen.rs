//! Shows on stderr how far a change is: a bar on a terminal, a line for each step elsewhere.

use super::snapshot::{BlockerLine, Snapshot};
use crate::context::now;
use crate::output::{stderr_look, talk};
use crate::render::{Look, Tone};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use lockstep_core::Timestamp;
use lockstep_presentation::sentence;
use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::time::Duration;

/// How often the spinner moves.
const TICK: Duration = Duration::from_millis(120);

/// A blocker whose reason has changed is said again after so long.
const REPEAT_AFTER_MS: u64 = 30_000;

pub(crate) enum Screen {
    /// Nothing is shown.
    Silent,
    /// A line for each step.
    Lines(Lines),
    /// A bar that moves.
    Bar(Bar),
}

impl Screen {
    /// What fits stderr.
    pub(crate) fn new(is_silent: bool) -> Self {
        if is_silent {
            Self::Silent
        } else if std::io::stderr().is_terminal() {
            Self::Bar(Bar::new(stderr_look()))
        } else {
            Self::Lines(Lines::default())
        }
    }

    /// Shows how far the change is now.
    pub(crate) fn show(&mut self, snapshot: &Snapshot) {
        match self {
            Self::Silent => {}
            Self::Lines(lines) => lines.next(snapshot, now()).into_iter().for_each(|line| talk(&line)),
            Self::Bar(bar) => bar.show(snapshot),
        }
    }

    /// Takes away what moves.
    pub(crate) fn clear(&mut self) {
        if let Self::Bar(bar) = self {
            bar.bar.finish_and_clear();
        }
    }
}

/// Says only what is new. A reason may hold an age or a countdown: the same blocker is said again only now and then.
#[derive(Default)]
pub(crate) struct Lines {
    step: String,
    is_blocked: bool,
    blockers: BTreeMap<String, (Timestamp, String)>,
}

impl Lines {
    /// The lines that have to be said after those that were said before.
    fn next(&mut self, snapshot: &Snapshot, now: Timestamp) -> Vec<String> {
        let mut lines = Vec::new();
        if self.step != snapshot.step {
            self.step.clone_from(&snapshot.step);
            self.blockers.clear();
            lines.push(snapshot.step.clone());
        }
        if snapshot.is_blocked && !self.is_blocked {
            self.blockers.clear();
            lines.push(snapshot.dated_headline(now));
        }
        self.is_blocked = snapshot.is_blocked;
        lines.extend(snapshot.blockers.iter().filter_map(|blocker| self.blocker(blocker, now)));
        lines
    }

    fn blocker(&mut self, blocker: &BlockerLine, now: Timestamp) -> Option<String> {
        let is_said = self
            .blockers
            .get(&blocker.key)
            .is_some_and(|(at, text)| text == &blocker.text || now.since_ms(*at) < REPEAT_AFTER_MS);
        if is_said {
            return None;
        }
        self.blockers.insert(blocker.key.clone(), (now, blocker.text.clone()));
        Some(blocker.text.clone())
    }
}

/// The steps as a bar. Below it stand a node that counts rows, and whom the step waits for.
pub(crate) struct Bar {
    bar: ProgressBar,
    look: Look,
}

impl Bar {
    fn new(look: Look) -> Self {
        let style = ProgressStyle::with_template("{spinner} [{bar:20}] {msg}").expect("a test draws the template");
        let bar = ProgressBar::with_draw_target(Some(1), ProgressDrawTarget::stderr())
            .with_style(style.progress_chars("=> "));
        bar.enable_steady_tick(TICK);
        Self { bar, look }
    }

    fn show(&self, snapshot: &Snapshot) {
        let (done, total) = snapshot.steps;
        self.bar.set_length(total as u64);
        self.bar.set_position(done as u64);
        let headline = match snapshot.is_blocked {
            true => self.look.paint(Tone::Bad, &snapshot.dated_headline(now())),
            false => self.look.paint(Tone::Strong, &snapshot.step),
        };
        // In a fleet, the first line stands for all nodes.
        let counting = snapshot.nodes.iter().filter(|node| !node.is_done).find(|node| node.share.is_some());
        let mut lines = vec![headline];
        lines.extend(counting.map(|node| format!("  {}: {}", node.name, node.text)));
        lines.extend(snapshot.blockers.iter().map(|blocker| blocker.text.clone()));
        if snapshot.blockers_left_out > 0 {
            lines.push(sentence!(MoreBlockers { count: snapshot.blockers_left_out }));
        }
        self.bar.set_message(lines.join("\n"));
    }
}

#[cfg(test)]
mod tests {
    use super::{Bar, BlockerLine, Lines, REPEAT_AFTER_MS, Snapshot};
    use crate::follow::snapshot::NodeLine;
    use crate::render::Look;
    use indicatif::ProgressDrawTarget;
    use lockstep_core::Timestamp;

    fn snapshot(headline: &str, blockers: &[(&str, &str)]) -> Snapshot {
        let line = |(who, text): &(&str, &str)| BlockerLine { key: (*who).to_owned(), text: (*text).to_owned() };
        Snapshot {
            steps: (1, 2),
            headline: headline.to_owned(),
            step: headline.to_owned(),
            since: None,
            is_blocked: false,
            nodes: vec![NodeLine {
                name: "a".to_owned(),
                text: "50%".to_owned(),
                share: Some((1, 2)),
                is_done: false,
            }],
            blockers: blockers.iter().map(line).collect(),
            blockers_left_out: 0,
        }
    }

    #[test]
    fn a_line_is_said_once() {
        let mut lines = Lines::default();
        let mut check = |ms: u64, snapshot: &Snapshot, expected: &[&str]| {
            assert_eq!(lines.next(snapshot, Timestamp(ms)), expected, "at {ms} ms");
        };
        check(0, &snapshot("preparing", &[("a", "a, 9s left")]), &["preparing", "a, 9s left"]);
        check(1, &snapshot("preparing", &[("a", "a, 8s left")]), &[]);
        check(2, &snapshot("preparing", &[("a", "a, 8s left"), ("b", "b")]), &["b"]);
        check(REPEAT_AFTER_MS, &snapshot("preparing", &[("a", "a, 5s left"), ("b", "b")]), &["a, 5s left"]);
        check(REPEAT_AFTER_MS + 1, &snapshot("executing", &[("b", "b")]), &["executing", "b"]);
        let blocked = Snapshot { is_blocked: true, ..snapshot("executing", &[("b", "b")]) };
        check(REPEAT_AFTER_MS + 2, &blocked, &["executing BLOCKED", "b"]);
        check(REPEAT_AFTER_MS + 3, &blocked, &[]);
    }

    #[test]
    fn a_step_has_one_line_whatever_its_stage() {
        let mut lines = Lines::default();
        assert_eq!(lines.next(&snapshot("step 1", &[]), Timestamp(0)), ["step 1"]);
        let executing = Snapshot { headline: "step 1: executing".to_owned(), ..snapshot("step 1", &[]) };
        assert_eq!(lines.next(&executing, Timestamp(1)), [""; 0]);
    }

    #[test]
    fn the_bar_names_the_step_its_progress_and_its_blockers() {
        let bar = Bar::new(Look::PLAIN);
        bar.bar.set_draw_target(ProgressDrawTarget::hidden());
        bar.show(&snapshot("step 1", &[("b", "waits for b")]));
        assert_eq!(bar.bar.message(), "step 1\n  a: 50%\nwaits for b");
    }
}
