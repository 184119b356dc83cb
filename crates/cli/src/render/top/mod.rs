//! `lockstep top`: the cluster in one picture, the most urgent part first. Every line fits the width.

mod blockers;
mod lanes;
mod nodes;

use super::look::{Look, Tone};
use super::text::{grouped, hanging, one_line};
use super::{answered, time};
use crate::view::{Freshness, Overview};
use lockstep_core::Timestamp;
use lockstep_presentation::{Verdict, wording};
use lockstep_proto::view::Release;

/// The width where there is no terminal.
const COLUMNS_DEFAULT: u16 = 80;

const RELEASES_MAX: usize = 10;

/// Lines of one picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Picture {
    /// What stays in view: the summary, and whether the rest can be trusted.
    pub(crate) head: Vec<String>,
    pub(crate) body: Vec<String>,
}

/// The picture could not be refreshed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Outage<'a> {
    pub(crate) reason: &'a str,
    /// The time by the clock of this machine.
    pub(crate) now: Timestamp,
}

impl Picture {
    /// The picture of a cluster.
    pub(crate) fn of(overview: &Overview, outage: Option<Outage<'_>>, look: Look) -> Self {
        let look = Look { width: Some(look.width.unwrap_or(COLUMNS_DEFAULT)), ..look };
        let old =
            outage.map(|_| Overview { status: overview.status.clone().without_remedies(), ..overview.clone() });
        let overview = old.as_ref().unwrap_or(overview);
        let status = &overview.status;
        let mut head = Lines::new(look);
        summary(&mut head, overview, outage.is_some());
        if let Some(Outage { reason, now }) = outage {
            let age = time::age(status.asked_at, now);
            head.paragraph(Tone::Bad, "STALE: ", &format!("this picture is {age} old; still trying"));
            head.push(look.paint(Tone::Bad, &format!("       {}", one_line(reason))));
        } else if let Some(banner) = answered::banner(status, Look::PLAIN) {
            head.paragraph(Tone::Bad, "", &banner);
        }
        let mut body = Lines::new(look);
        blockers::blocked(&mut body, &status.gates(), status.asked_at);
        blockers::warnings(&mut body, status);
        lanes::changes(&mut body, overview);
        nodes::nodes(&mut body, status);
        if let Some(live) = &overview.releases {
            releases(&mut body, live, status.asked_at);
        }
        Self { head: head.lines, body: body.lines }
    }

    pub(crate) fn text(&self) -> String {
        [self.head.as_slice(), &self.body].concat().join("\n")
    }
}

fn summary(lines: &mut Lines, overview: &Overview, has_outage: bool) {
    let (look, cluster) = (lines.look, &overview.status.status);
    let is_current = !has_outage && overview.status.freshness != Freshness::Stale;
    let Verdict { tone, text } = Verdict::of(cluster, &overview.status.findings, is_current);
    let (verdict, asked_at) = (look.paint(tone.into(), &text), time::point(overview.status.asked_at));
    lines.spread(&verdict, &look.paint(Tone::Faint, &asked_at));
    let facts = format!("{}, version {}, cluster {}", cluster.engine, cluster.settled, cluster.cluster_id);
    lines.push(look.paint(Tone::Faint, &facts));
}

fn releases(lines: &mut Lines, releases: &[Release], now: Timestamp) {
    let mut shown = releases.to_vec();
    shown.sort_by_key(|release| release.blocks.is_empty());
    shown.truncate(RELEASES_MAX);
    lines.heading(Tone::Strong, "Releases", releases.len());
    lines.push(super::releases(&shown, lines.look, now));
    lines.more(releases.len() - shown.len(), wording::RELEASE_LIST);
}

/// Lines that fit a width, each with its own colours: any of them can be the first one on the screen.
struct Lines {
    look: Look,
    lines: Vec<String>,
}

impl Lines {
    fn new(look: Look) -> Self {
        Self { look, lines: Vec::new() }
    }

    fn columns(&self) -> usize {
        self.look.width.unwrap_or(COLUMNS_DEFAULT).into()
    }

    /// Adds text, and cuts off what does not fit.
    fn push(&mut self, text: String) {
        let columns = self.columns();
        self.lines.extend(text.split('\n').map(|line| console::truncate_str(line, columns, "…").into_owned()));
    }

    /// Adds text, broken between words.
    fn paragraph(&mut self, tone: Tone, before: &str, text: &str) {
        for line in hanging(before, text, self.look.width).lines() {
            self.push(self.look.paint(tone, line));
        }
    }

    /// Adds a line with one text at each end. The right one is left out if there is no room.
    fn spread(&mut self, left: &str, right: &str) {
        let used = console::measure_text_width(left) + console::measure_text_width(right);
        match self.columns().saturating_sub(used) {
            0 | 1 => self.push(left.to_owned()),
            gap => self.push(format!("{left}{}{right}", " ".repeat(gap))),
        }
    }

    fn heading(&mut self, tone: Tone, title: &str, items: usize) {
        let title = format!("{title} ({}) ", grouped(items as u64));
        let rule = "─".repeat(self.columns().saturating_sub(title.len()));
        self.push(format!("\n{}{}", self.look.paint(tone, &title), self.look.paint(Tone::Faint, &rule)));
    }

    /// Says how many items were left out, and which command shows them.
    fn more(&mut self, left_out: usize, command: &str) {
        if left_out > 0 {
            self.paragraph(Tone::Faint, "", &format!("and {} more: {command}", grouped(left_out as u64)));
        }
    }
}

#[cfg(test)]
mod tests;
