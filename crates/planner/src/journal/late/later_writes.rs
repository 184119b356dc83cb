//! What the later statements of an upgrade have written into the rows of an UPDATE. Its search must not take that for a client's write.

use super::super::Writer;
use super::super::table::{BATCH, Field, Images, Journal, ROW, all, fence, typed_like, update_from};
use super::super::update::Update;
use super::Upgrade;
use crate::name::joined;
use lockstep_core::schema::Column;
use lockstep_sql::kept::is_same;
use lockstep_sql::{Write, quote};

/// Each nests the queries of the search once more.
const REWOUND_MAX: usize = 12;

/// The later statements on which the repetition of an UPDATE relies, by their positions among the drafted ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::journal) struct Reliance {
    /// It reads their journals.
    pub(in crate::journal) journaled: Vec<usize>,
    /// It takes their values out of a late row, so they must be repeated after it.
    pub(in crate::journal) repeated: Vec<usize>,
}

#[derive(Default)]
pub(super) struct LaterWrites<'a> {
    /// Conditions that [`ROW`] has no values of the statements that are not rewound.
    pub(super) excluded: Vec<String>,
    /// The search sees a row as it was before these.
    rewound: Vec<&'a Update>,
    /// Those of them that have written over the UPDATE's columns.
    overwriting: Vec<&'a Update>,
    pub(super) reliance: Reliance,
}

impl<'a> LaterWrites<'a> {
    /// `None` if no journal tells. Unless the UPDATE `names_several_columns`, a row with a later statement's values is not late.
    pub(super) fn of(upgrade: &Upgrade<'a, '_>, update: &Update, names_several_columns: bool) -> Option<Self> {
        let mut writes = Self::default();
        for (later, journaled) in upgrade.later() {
            let other = match &journaled.writer {
                Some(Writer::Update(other, _)) => Some(other),
                _ => None,
            };
            let overwrites = |earlier: &&Update| other.is_some_and(|other| other.overwrites(earlier));
            if !later.affects(upgrade.data()) && !writes.rewound.iter().any(overwrites) {
                continue;
            }
            let (table, write) = later.write().filter(|(table, _)| *table == update.table)?;
            let (journal, assigned) = match (&journaled.writer, write) {
                (_, Write::Delete) if upgrade.data().named.len() == 1 => continue,
                (Some(Writer::Update(other, _)), _) => (&other.journal, other.assigned),
                (Some(Writer::Insert(insert)), _) if journaled.restores() => (&insert.journal, 0),
                _ => return None,
            };
            let stays = |field: &Field| upgrade.stays(table, &field.column);
            (journal.key == update.journal.key && journal.values[..assigned].iter().all(stays)).then_some(())?;
            writes.reliance.journaled.push(later.at);

            let is_overwriting = overwrites(&update) || writes.overwriting.iter().any(overwrites);
            match other.filter(|_| names_several_columns) {
                Some(other) if journal.images == Images::Both => {
                    writes.rewound.push(other);
                    writes.overwriting.extend(is_overwriting.then_some(other));
                    writes.reliance.repeated.extend(is_overwriting.then_some(later.at));
                }
                Some(_) if is_overwriting => return None,
                _ => {
                    let has_its_values = journal.has_in_batch(ROW, &journal.is_intact(ROW, 0..assigned));
                    writes.excluded.push(format!("NOT {has_its_values}"));
                }
            }
        }
        (writes.rewound.len() <= REWOUND_MAX).then_some(writes)
    }

    /// The rewound statements that convert several columns. Their rows are rewound whole or not at all.
    pub(super) fn conversions(&self) -> impl Iterator<Item = &'a Update> {
        self.rewound.iter().copied().filter(|other| other.skips_noted && other.assigned > 1)
    }

    /// The rows of a batch of `table`, as after `FROM`. One that still has a later statement's values has those from before it.
    pub(super) fn rewound_rows(&self, table: &str, columns: &[&Column]) -> String {
        let Some(engine) = self.rewound.first().map(|first| first.journal.engine) else { return table.to_owned() };
        let mut names = Vec::from_iter(columns.iter().map(|column| quote(engine, &column.name)));
        let assigned = self.rewound.iter().flat_map(|other| other.assigned_fields()).map(Field::sql);
        crate::draft::add_missing(&mut names, Vec::from_iter(assigned));

        let mut rows = format!("SELECT {} FROM {table} WHERE {BATCH}", names.join(", "));
        for other in self.rewound.iter().rev() {
            let (values, source) = (joined(&names, ", ", |name| other.earlier_value(name)), other.journal.batch());
            let earlier = format!(
                "SELECT {values} FROM ({rows}) AS {ROW} LEFT JOIN {source} ON {}{}",
                other.has_written(),
                fence(engine)
            );
            rows = typed_like(engine, table, &names, earlier);
        }
        format!("({rows})")
    }

    /// The statements that do the same to the rows of a batch which `list` has, and for which `is_due` holds there. The later statements
    /// then find these rows as late ones.
    pub(super) fn rewind(&self, list: &Journal, is_due: &str) -> Vec<String> {
        let of = |other: &&Update| {
            let Update { journal, table_sql, .. } = other;
            let fields = || other.assigned_fields().iter().enumerate();
            let sets = Vec::from_iter(fields().map(|(at, field)| (field.sql(), other.rewound(at))));
            let condition = format!("{} AND {}", other.has_written(), list.has(ROW, is_due));
            // The journal of a conversion keeps a row that a client has written.
            let has_old = all(fields()
                .filter(|_| other.skips_noted)
                .map(|(at, field)| is_same(journal.engine, &field.of_row(ROW), &journal.old(at))));
            let is_rewound = format!(
                "{} AND EXISTS (SELECT 1 FROM {table_sql} AS {ROW} WHERE {} AND {has_old})",
                list.has(&journal.row(), is_due),
                journal.is_of(ROW)
            );
            [
                update_from(journal.engine, (table_sql, ROW), &sets, &journal.batch(), &condition),
                journal.delete(&is_rewound),
            ]
        };
        self.overwriting.iter().rev().flat_map(of).collect()
    }
}
