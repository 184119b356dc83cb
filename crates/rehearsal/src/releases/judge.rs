//! Decides where the answers of a copy differ from those of a twin.
//!
//! Rows that the files add are no difference for the old release, and neither are the numbers that these rows take from a counter.

use super::answer::{Answer, Rows, agreed, column, contrast, differing_columns, subtract, without_columns};
use super::definition::{constraints, unique_keys};
use super::probe::{Intent, Probe};
use super::rows::is_numbered;
use super::twin::{Answers, Record, Recorded};
use super::{Catalog, ReleaseView, redefined};
use lockstep_core::comparison::{self, Difference, Effect};
use lockstep_core::schema::{Column, ConstraintKind};
use lockstep_sql::unquoted;
use std::collections::BTreeSet;

/// Of a statement that is shown.
const STATEMENT_CHARS_MAX: usize = 300;

/// The answers to one script.
pub(super) struct Judge<'a> {
    pub(super) release: ReleaseView<'a>,
    twins: &'a Recorded,
    /// What the other release's twin has answered for the same relation.
    other: Option<&'a Recorded>,
    found: &'a Answers,
    /// Of the copy at the meeting point.
    catalog: &'a Catalog,
}

impl<'a> Judge<'a> {
    /// `found` answers the release's script at this `position` of the record.
    pub(super) fn new(
        release: ReleaseView<'a>,
        record: &'a Record,
        position: usize,
        found: &'a Answers,
        catalog: &'a Catalog,
    ) -> Self {
        let twins = &record.of(release)[position];
        let name = release.counterpart_name(&twins.script.relation);
        // A table that the copy has beside it only looks like a renamed one.
        let is_table = |name: &str| catalog.schema.tables.contains_key(name);
        let name = name.filter(|name| {
            *name == twins.script.relation || !(is_table(name) && is_table(&twins.script.relation))
        });
        let other = record.of(release.other()).iter().find(|other| Some(&*other.script.relation) == name);
        Self { release, twins, other, found, catalog }
    }

    fn is_of_view(&self) -> bool {
        !self.release.schema().tables.contains_key(&self.twins.script.relation)
    }

    /// The name of the table, if the copy has other rows in it than the twins.
    pub(super) fn table_with_other_rows(&self) -> Option<&'a String> {
        let (expected, unstable) = agreed(self.twins.answers.iter().map(|answers| &answers.read))?;
        let Answer::Rows(found) = &self.found.read else { return None };
        let differs = expected.len() != found.len() || !differing_columns(expected, found).is_subset(&unstable);
        (differs && !self.is_of_view()).then_some(&self.twins.script.relation)
    }

    /// The rows of `skewed_views` differ because those of their tables do.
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
        let has_more_rows = found.len() > expected.len() && (!self.release.is_old() || self.is_of_view());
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
                differences.extend(self.of_write(position, [expected, found], &ignored));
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
            return self.wrongly_accepted(position, before);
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

    /// A write that the copy accepts, although both twins reject it, or a unique key of the new release does.
    fn wrongly_accepted(&self, position: usize, before: [&Rows; 2]) -> Option<Difference> {
        let probe = &self.twins.script.writes[position];
        // A duplicate of a random value is rejected only by the twin that has drawn it.
        let is_rejected = |twins: &Recorded, at: usize| {
            twins.answers.iter().all(|answers| matches!(answers.writes[at], Answer::Rejected(_)))
        };
        let (Answer::Rejected(message), Answer::Rows(found)) =
            (&self.twins.answers[0].writes[position], &self.found.writes[position])
        else {
            return None;
        };
        // The copy may have other values than those from which the write was made.
        let has_other_values = |at: usize| probe.columns.contains(&self.twins.script.columns[at]);
        let misses_its_aim = match &probe.intent {
            Intent::Ordinary | Intent::Omit(_) | Intent::Value(..) => false,
            Intent::Orphan(_) => differing_columns(before[1], found).is_empty(),
            Intent::Duplicate(_) => {
                differing_columns(before[1], found).is_empty()
                    || differing_columns(before[0], before[1]).into_iter().any(has_other_values)
            }
            Intent::DeleteParent(key) => differing_columns(before[0], before[1])
                .iter()
                .any(|at| key.contains(&self.twins.script.columns[*at])),
        };
        if misses_its_aim || !is_rejected(self.twins, position) {
            return None;
        }

        let both_reject = self.other.is_some_and(|other| {
            let mut writes = other.script.writes.iter().enumerate();
            writes.any(|(at, same)| {
                self.is_same(probe, same, other)
                    && is_rejected(other, at)
                    && !may_collide(self.release.other(), other, same)
            })
        }) && !may_collide(self.release, self.twins, probe);
        let own_keys =
            || unique_keys(self.release.engine(), &self.release.schema().tables[&self.twins.script.relation]);
        let release = match &probe.intent {
            _ if both_reject => comparison::Release::Both,
            Intent::Duplicate(key) if !self.release.is_old() && own_keys().contains(key) => self.release.name,
            _ => return None,
        };
        let answers = [format!("an error ({message})"), "success".to_owned()];
        Some(Difference { release, ..self.difference(Effect::Accepts, &probe.write, answers) })
    }

    /// True when a write of the `other` release tries the same, with the names that its columns have there.
    fn is_same(&self, own: &Probe, theirs: &Probe, other: &Recorded) -> bool {
        let is_same =
            |own: &String, theirs: &String| own == theirs || is_renamed([(self.twins, own), (other, theirs)]);
        match (&own.intent, &theirs.intent) {
            (Intent::Value(own, value), Intent::Value(theirs, same)) => value == same && is_same(own, theirs),
            (Intent::Duplicate(own), Intent::Duplicate(theirs))
            | (Intent::Orphan(own), Intent::Orphan(theirs))
            | (Intent::DeleteParent(own), Intent::DeleteParent(theirs)) => {
                own.len() == theirs.len() && own.iter().zip(theirs).all(|(own, theirs)| is_same(own, theirs))
            }
            _ => own.write == theirs.write,
        }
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
            after_step: None,
            redefined: Vec::new(),
        }
    }
}

/// True when a write gives a column of a unique key a value that a row of the twin has. The twin allows that value, so its rejection
/// may only be due to a row that the files add.
fn may_collide(release: ReleaseView<'_>, twins: &Recorded, probe: &Probe) -> bool {
    let (Intent::Value(name, value), Answer::Rows(rows)) = (&probe.intent, &twins.answers[0].read) else {
        return false;
    };
    let keys = unique_keys(release.engine(), &release.schema().tables[&twins.script.relation]);
    let is_held = |at: usize| rows.iter().any(|row| row[at] == Some(unquoted(value)));
    keys.concat().contains(name) && twins.script.columns.iter().position(|own| own == name).is_some_and(is_held)
}

/// True when each release has one of two columns alone, and their twins hold the same values in them.
fn is_renamed(columns: [(&Recorded, &String); 2]) -> bool {
    let [own, theirs] = columns.map(|(twins, name)| {
        let position = twins.script.columns.iter().position(|column| column == name)?;
        let Answer::Rows(rows) = &twins.answers[0].read else { return None };
        Some(column(rows, position)).filter(|values| values.iter().any(|value| value.is_some()))
    });
    let [(own_twins, own_name), (other_twins, other_name)] = columns;
    let is_shared = own_twins.script.columns.contains(other_name) || other_twins.script.columns.contains(own_name);
    !is_shared && own.is_some() && own == theirs
}
