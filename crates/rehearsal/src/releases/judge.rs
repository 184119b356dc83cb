//! Decides where the answers of a copy differ from those of a twin.
//!
//! Rows that the files add are no difference for the old release, and neither are the numbers that these rows take from a counter.

use super::answer::{Answer, Rows, contrast, differing_columns, subtract, without_columns};
use super::definition::constraints;
use super::probe::Probe;
use super::rows::is_numbered;
use super::twin::{Answers, Recorded};
use super::{Catalog, Release, redefined};
use lockstep_core::comparison::{self, Difference, Effect};
use lockstep_core::schema::{Column, ConstraintKind};
use std::collections::BTreeSet;

/// Of a statement that is shown.
const STATEMENT_CHARS_MAX: usize = 300;

/// The answers to one script.
pub(super) struct Judge<'a> {
    pub(super) release: Release<'a>,
    pub(super) twins: &'a Recorded,
    /// What the other release's twin has answered for the same relation.
    pub(super) other: Option<&'a Recorded>,
    pub(super) found: &'a Answers,
    /// Of the copy.
    pub(super) catalog: &'a Catalog,
}

/// The rows of the first twin, and the columns in which the others differ from it. `None`: not all have answered with as many rows.
fn agreed<'a>(mut answers: impl Iterator<Item = &'a Answer>) -> Option<(&'a Rows, BTreeSet<usize>)> {
    let Answer::Rows(first) = answers.next()? else { return None };
    let mut unstable = BTreeSet::new();
    for answer in answers {
        match answer {
            Answer::Rows(rows) if rows.len() == first.len() => unstable.extend(differing_columns(first, rows)),
            _ => return None,
        }
    }
    Some((first, unstable))
}

impl Judge<'_> {
    fn is_of_view(&self) -> bool {
        !self.release.schema().tables.contains_key(&self.twins.script.relation)
    }

    /// The name of the table, if the copy has other rows in it than the twins.
    pub(super) fn table_with_other_rows(&self) -> Option<&String> {
        let (expected, unstable) = agreed(self.twins.answers.iter().map(|answers| &answers.read))?;
        let Answer::Rows(found) = &self.found.read else { return None };
        let differs = expected.len() != found.len() || !differing_columns(expected, found).is_subset(&unstable);
        (differs && !self.is_of_view()).then_some(&self.twins.script.relation)
    }

    /// The first difference of each effect and cause. The rows of `skewed_views` differ because those of their tables do.
    pub(super) fn differences(&self, skewed_views: &[&String]) -> Vec<Difference> {
        let script = &self.twins.script;
        let Some((expected, mut ignored)) = agreed(self.twins.answers.iter().map(|answers| &answers.read)) else {
            return Vec::new();
        };
        let found = match &self.found.read {
            Answer::Rejected(message) => return vec![self.failure(&script.query, message)],
            Answer::Rows(found) if !script.writes.is_empty() => found,
            Answer::Rows(found) if self.is_of_view() && !skewed_views.contains(&&script.relation) => found,
            _ => return Vec::new(),
        };

        let mut differences = Vec::new();
        let stable = [expected, found].map(|rows| without_columns(rows, &ignored));
        let has_more_rows =
            found.len() > expected.len() && (self.release.name == comparison::Release::New || self.is_of_view());
        if has_more_rows || !subtract(&stable[0], &stable[1]).is_empty() {
            let answers = contrast(&script.columns, &stable[0], &stable[1]);
            let redefined = if self.is_of_view() {
                redefined::code_of_view(self.release, &script.relation)
            } else {
                Vec::new()
            };
            differences
                .push(Difference { redefined, ..self.difference(Effect::ReadsDiffer, &script.query, answers) });
            ignored.extend(differing_columns(expected, found));
        }
        for (position, probe) in script.writes.iter().enumerate() {
            if expected.len() == found.len() || !probe.needs_stored_rows {
                let difference = self.of_write(position, [expected, found], &ignored);
                let is_first = |new: &Difference| {
                    differences
                        .iter()
                        .all(|known| (known.effect, &known.redefined) != (new.effect, &new.redefined))
                };
                differences.extend(difference.filter(is_first));
            }
        }
        differences
    }

    /// `before`: the rows of the twin and of the copy without the write.
    fn of_write(&self, position: usize, before: [&Rows; 2], ignored: &BTreeSet<usize>) -> Option<Difference> {
        let (probe, found) = (&self.twins.script.writes[position], &self.found.writes[position]);
        let Some((expected, unstable)) =
            agreed(self.twins.answers.iter().map(|answers| &answers.writes[position]))
        else {
            return self.wrongly_accepted(position);
        };
        let table = &self.twins.script.relation;
        let mut redefined = redefined::columns(self.release, self.catalog, table, probe);
        let found = match found {
            Answer::Rows(found) => found,
            Answer::Rejected(message) => {
                return Some(Difference { redefined, ..self.failure(&probe.write, message) });
            }
            Answer::NotSent => return None,
        };
        let ignored = &(ignored | &unstable) | &self.counted_columns(probe);
        let [expected, found, before_expected, before_found] =
            [expected, found, before[0], before[1]].map(|rows| without_columns(rows, &ignored));
        let written = [subtract(&expected, &before_expected), subtract(&found, &before_found)];
        let columns = &self.twins.script.columns;
        let answers = if written[0].len() != written[1].len() || !subtract(&written[0], &written[1]).is_empty() {
            contrast(columns, &written[0], &written[1])
        } else if expected.len() + before_found.len() != found.len() + before_expected.len() {
            contrast(columns, &expected, &found)
        } else {
            return None;
        };
        // A redefined column explains nothing if it has the expected value.
        let differing = differing_columns(&written[0], &written[1]);
        redefined.retain(|name| differing.iter().any(|at| columns[*at] == *name));
        redefined.extend(redefined::code_of_table(self.release, table));
        Some(Difference { redefined, ..self.difference(Effect::WritesDiffer, &probe.write, answers) })
    }

    fn wrongly_accepted(&self, position: usize) -> Option<Difference> {
        let (probe, other) = (&self.twins.script.writes[position], self.other?);
        let twin_position = other.script.writes.iter().position(|same| same.write == probe.write)?;
        // A duplicate of a random value is rejected only by the twin that has drawn it.
        let is_rejected = |twins: &Recorded, at: usize| {
            twins.answers.iter().all(|answers| matches!(answers.writes[at], Answer::Rejected(_)))
        };
        let (Answer::Rejected(message), Answer::Rows(_), true) = (
            &self.twins.answers[0].writes[position],
            &self.found.writes[position],
            is_rejected(self.twins, position) && is_rejected(other, twin_position),
        ) else {
            return None;
        };
        let answers = [format!("an error ({message})"), "success".to_owned()];
        Some(Difference {
            release: comparison::Release::Both,
            ..self.difference(Effect::Accepts, &probe.write, answers)
        })
    }

    /// The columns whose values after this write depend on a counter.
    fn counted_columns(&self, probe: &Probe) -> BTreeSet<usize> {
        let table = &self.release.schema().tables[&self.twins.script.relation];
        // Rows that the files add move a counter. SQLite numbers any integer key.
        let is_key = |column: &Column| {
            constraints(table, ConstraintKind::PrimaryKey).any(|key| key.columns.contains(&column.name))
        };
        let is_counted = |column: &Column| {
            !probe.needs_stored_rows
                && !probe.columns.contains(&column.name)
                && (is_numbered(column) || is_key(column))
        };
        (0..table.columns.len()).filter(|at| is_counted(&table.columns[*at])).collect()
    }

    fn failure(&self, statement: &str, message: &str) -> Difference {
        self.difference(Effect::Fails, statement, ["success".to_owned(), format!("an error ({message})")])
    }

    fn difference(&self, effect: Effect, statement: &str, [expected, found]: [String; 2]) -> Difference {
        Difference {
            release: self.release.name,
            effect,
            object: self.twins.script.relation.clone(),
            statement: lockstep_core::text::cut(statement, STATEMENT_CHARS_MAX),
            expected,
            found,
            is_of_rollback: false,
            redefined: Vec::new(),
        }
    }
}
