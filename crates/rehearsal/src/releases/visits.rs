//! Takes a copy with generated rows through the steps. After each one, the releases that may run send their statements, and roll them back.

use super::application::Statements;
use super::catalog::{Catalog, absent_checks};
use super::definition::reads_server_state;
use super::judge::Judge;
use super::route::{Move, Route};
use super::twin::{Answers, Record, Recorded};
use super::{OUT_OF_TIME, ReleaseView, Upgrade};
use crate::Impossible;
use crate::copy::Copy;
use crate::stage::Stage;
use lockstep_core::comparison::{self, Comparison, Difference};
use lockstep_core::text::DETAILS;
use lockstep_database::{Database, Error};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use tokio::time::Instant;

/// What the copy has answered at one moment.
struct Visit<'a> {
    /// `None`: the meeting point.
    after: Option<Move<'a>>,
    is_of_rollback: bool,
    /// Each with the position of its script.
    answers: Vec<(ReleaseView<'a>, usize, Answers)>,
    of_catalog: Vec<Difference>,
}

impl Visit<'_> {
    fn judges<'j>(&'j self, record: &'j Record, catalog: &'j Catalog) -> impl Iterator<Item = Judge<'j>> {
        self.answers.iter().map(move |(release, at, found)| Judge::new(*release, record, *at, found, catalog))
    }
}

/// All that the copies have shown.
pub(super) struct Visits<'a> {
    upgrade: &'a Upgrade<'a>,
    route: Route<'a>,
    /// From then on, only the meeting point is visited.
    deadline: Instant,
    /// At the first meeting point. `None` until that is reached.
    catalog: Option<Catalog>,
    all: Vec<Visit<'a>>,
    /// The moves after which the time did not allow a visit.
    skipped: Vec<Move<'a>>,
}

impl<'a> Visits<'a> {
    /// Goes forward as far as there is a way back, and back. The last steps get a copy of their own, and so does a
    /// preparation that [numbers rows](Upgrade::numbers_rows).
    pub(super) async fn make(
        stage: &Stage,
        original: &dyn Database,
        (upgrade, route): (&'a Upgrade<'a>, Route<'a>),
        record: &Record,
        deadline: Instant,
        comparison: &mut Comparison,
    ) -> Result<Self, Impossible> {
        let mut visits = Self { upgrade, route, deadline, catalog: None, all: Vec::new(), skipped: Vec::new() };
        let copy = record.copy(stage).await?;
        let statements = Statements::find(original, &copy, upgrade, comparison).await?;
        if let Err(reason) = visits.there_and_back(copy, record, statements, comparison).await? {
            comparison.not_tried.push(format!("the releases during the whole upgrade, because {reason}"));
        } else {
            let preparation = if upgrade.numbers_rows() { 0..route.meeting_point.saturating_sub(1) } else { 0..0 };
            for steps in [preparation, route.turn..route.end].into_iter().filter(|steps| !steps.is_empty()) {
                let reason = visits.apart(stage, record, steps).await?.err();
                comparison
                    .not_tried
                    .extend(reason.map(|reason| format!("the releases between some steps, because {reason}")));
            }
        }
        if let [first, others @ ..] = &visits.skipped[..] {
            let others = others.last().map(|last| format!(" and {} more, up to {last}", others.len()));
            let steps = format!("{first}{}", others.unwrap_or_default());
            comparison
                .not_tried
                .push(format!("the releases between some steps, because {OUT_OF_TIME}{DETAILS}after {steps}"));
        }
        Ok(visits)
    }

    pub(super) fn has_met(&self) -> bool {
        self.catalog.is_some()
    }

    /// The inner error says what was not tried.
    async fn there_and_back(
        &mut self,
        mut copy: Copy,
        record: &Record,
        mut statements: Statements,
        comparison: &mut Comparison,
    ) -> Result<Result<(), String>, Impossible> {
        let Route { earliest, meeting_point, turn, .. } = self.route;
        let leaves_meeting_point = self.route.through(&[turn])[meeting_point..].iter().any(|one| one.has_effect());
        let moves = self.route.through(&[if leaves_meeting_point { turn } else { meeting_point }, earliest]);
        let numbers_rows = self.upgrade.numbers_rows();
        if meeting_point == 0 {
            self.meet(&copy, record, false).await?;
        }
        for (at, &next) in moves.iter().enumerate() {
            if next.is_revert && next.position < meeting_point && self.is_late() {
                self.skipped.extend(moves[at..].iter().filter(|one| one.has_effect()));
                break;
            }
            if let Err(reason) = next.execute(&mut copy).await? {
                let when = if self.has_met() { " during a rollback" } else { "" };
                return Ok(Err(format!("both releases{when}: {reason}")));
            }
            let is_meeting = next.position == meeting_point;
            if is_meeting {
                self.meet(&copy, record, next.is_revert).await?;
            } else if self.has_met() || !numbers_rows {
                self.visit(&copy, record, next).await?;
            }
            let old_runs = self.route.releases(next.position).iter().any(|release| release.is_old());
            if old_runs && (is_meeting || next.has_effect()) {
                comparison.differences.extend(statements.broken_by(next, &copy).await?);
            }
        }
        Ok(Ok(()))
    }

    /// Visits some steps on a copy of their own.
    async fn apart(
        &mut self,
        stage: &Stage,
        record: &Record,
        steps: Range<usize>,
    ) -> Result<Result<(), String>, Impossible> {
        let (moves, mut copy) = (self.route.through(&[steps.end]), record.copy(stage).await?);
        for (at, &next) in moves.iter().enumerate() {
            if self.is_late() {
                self.skipped.extend(moves[at.max(steps.start)..].iter().filter(|one| one.has_effect()));
                break;
            }
            if let Err(reason) = next.execute(&mut copy).await? {
                return Ok(Err(reason));
            }
            if steps.contains(&at) {
                self.visit(&copy, record, next).await?;
            }
        }
        Ok(Ok(()))
    }

    fn is_late(&self) -> bool {
        Instant::now() >= self.deadline
    }

    /// Both releases send all their statements, and the whole catalog is compared.
    async fn meet(&mut self, copy: &Copy, record: &Record, is_of_rollback: bool) -> Result<(), Error> {
        let answers = self.ask(copy, record, self.route.meeting_point, None).await?;
        let (catalog, [old, new]) = (Catalog::of(copy).await?, self.upgrade.catalogs);
        self.all.push(Visit {
            after: None,
            is_of_rollback,
            answers,
            of_catalog: catalog.differences(self.upgrade.engine, old, new),
        });
        self.catalog.get_or_insert(catalog);
        Ok(())
    }

    /// Tries the tables and views that depend on what the move has touched.
    async fn visit(&mut self, copy: &Copy, record: &Record, after: Move<'a>) -> Result<(), Error> {
        if self.is_late() {
            self.skipped.extend(Some(after).filter(|one| one.has_effect()));
            return Ok(());
        }
        let words = after.words(self.upgrade.engine);
        let answers = self.ask(copy, record, after.position, Some(&words)).await?;
        let of_catalog = absent_checks(copy, self.upgrade, &words).await?;
        self.all.push(Visit { after: Some(after), is_of_rollback: after.is_revert, answers, of_catalog });
        Ok(())
    }

    /// Sends the scripts that use one of the `words`, or all.
    async fn ask(
        &self,
        copy: &Copy,
        record: &Record,
        position: usize,
        words: Option<&BTreeSet<String>>,
    ) -> Result<Vec<(ReleaseView<'a>, usize, Answers)>, Error> {
        let mut answers = Vec::new();
        for release in self.route.releases(position) {
            for (at, Recorded { script, .. }) in record.of(release).iter().enumerate() {
                let (connection, engine) = (copy.connection(), release.engine());
                let found = match words {
                    None => script.send(connection, engine).await?,
                    Some(words) if script.uses.is_disjoint(words) => continue,
                    Some(words) => script.send_for(connection, engine, words).await?,
                };
                answers.push((release, at, found));
            }
        }
        Ok(answers)
    }

    /// The differences of the meeting points, and then those that only other moments have. Of each kind and cause, the first.
    pub(super) fn differences(&self, record: &Record) -> Vec<Difference> {
        let Some(catalog) = &self.catalog else { return Vec::new() };
        let skewed_views =
            self.skewed_views(record, self.all.iter().flat_map(|visit| visit.judges(record, catalog)));

        let (meetings, others): (Vec<_>, Vec<_>) = self.all.iter().partition(|visit| visit.after.is_none());
        let (mut seen, mut kinds, mut differences) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
        for visit in meetings.into_iter().chain(others) {
            let judges = visit.judges(record, catalog);
            let of_answers = judges.flat_map(|judge| judge.differences(&skewed_views[&judge.release.name]));
            for found in visit.of_catalog.iter().cloned().chain(of_answers) {
                // A step may change how a statement differs, for example when a wider type takes over.
                let effect = visit.after.is_none().then_some(found.effect);
                let is_new = seen.insert((found.release, effect, found.statement.clone()));
                seen.insert((found.release, None, found.statement.clone()));
                let part = (found.effect == comparison::Effect::Definition).then_some(&found.statement);
                let kind =
                    (found.release, found.effect, found.object.clone(), found.redefined.clone(), part.cloned());
                if is_new && kinds.insert((kind, visit.after.is_none(), visit.is_of_rollback)) {
                    let after_step = visit.after.map(|after| after.step.name.clone());
                    differences.push(Difference { is_of_rollback: visit.is_of_rollback, after_step, ..found });
                }
            }
        }
        differences
    }

    /// For each release, the views whose rows differ because those of their tables do, or because they show the server's state.
    fn skewed_views<'j>(
        &self,
        record: &Record,
        judges: impl Iterator<Item = Judge<'j>>,
    ) -> BTreeMap<comparison::Release, Vec<&'a String>> {
        // One twin cannot tell a clock's values from a difference. The views are then compared, so that a second twin is asked.
        let judges = judges.filter(|_| record.is_repeated);
        let skewed =
            Vec::from_iter(judges.filter_map(|judge| Some((judge.release.name, judge.table_with_other_rows()?))));
        let of_release = |release: ReleaseView<'a>| {
            let tables = skewed.iter().filter(|(name, _)| *name == release.name).map(|(_, table)| *table);
            (release.name, release.views_over(tables, |_, query| reads_server_state(release.engine(), query)))
        };
        BTreeMap::from([self.upgrade.old(), self.upgrade.new_release()].map(of_release))
    }
}
