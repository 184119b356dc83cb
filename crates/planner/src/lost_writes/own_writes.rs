//! The files themselves may write the copied columns before they drop them. No digest can tell that from a client's write, so such a
//! copy waits until the old release has left, and needs no comparison.

use super::{Copies, Loss, Source};
use crate::draft::{Drafted, Drafts};
use crate::name;
use crate::rules::outline::Outline;
use crate::rules::strategy::removal;
use crate::script::ScriptStatement;
use crate::wording::Hazard;
use lockstep_core::Engine;
use lockstep_sql::Write;
use lockstep_sql::token::plain_words;
use std::collections::BTreeSet;

impl Copies {
    /// Moves each such copy behind a switch, and returns their positions.
    pub(super) fn await_old_release(&self, drafted: &mut Drafted<'_>) -> BTreeSet<usize> {
        let mut waiting = BTreeSet::new();
        let compared = self.sources.iter().filter(|source| !source.is_repeated);
        for (source, loss) in compared.filter_map(|source| Some((source, source.loss.as_ref()?))) {
            let mut between = drafted[source.copy..loss.drop].iter();
            if !between.any(|(statement, _)| source.is_written_by(self.engine, statement, loss))
                || !waiting.insert(source.copy)
            {
                continue;
            }
            let copy = &mut drafted[source.copy].1;
            // Without declared releases, only the approval says that the old one has left.
            copy.steps[0].step.needs_approval |= loss.needs_approval;
            copy.steps.insert(0, removal::do_without(&source.names[0]));
            copy.hazards
                .retain(|hazard| !matches!(hazard, Hazard::InsertMissesWrites | Hazard::UpdateMissesWrites));
        }
        for (_, Drafts { guarded_copies, hazards, .. }) in drafted {
            for (_, hazard) in guarded_copies.extract_if(.., |(copy, _)| waiting.contains(copy)) {
                if let Some(at) = hazards.iter().position(|own| *own == hazard) {
                    hazards.remove(at);
                }
            }
        }
        waiting
    }
}

impl Source {
    /// True when the statement may write a column that is compared.
    fn is_written_by(&self, engine: Engine, statement: &ScriptStatement, loss: &Loss) -> bool {
        let is_compared = |word: &String| {
            let mut names = loss.columns.iter().chain(loss.columns.iter().filter_map(|old| loss.renamed.get(old)));
            names.any(|column| column.eq_ignore_ascii_case(word))
        };
        let (outline, words) = (Outline::of(engine, statement), plain_words(engine, &statement.sql));
        if outline.is_block {
            let names_table = |word: &String| self.names.iter().any(|table| name::same(name::bare(table), word));
            let sets =
                |three: &[String]| matches!(&*three[0], "set" | ",") && is_compared(&three[1]) && three[2] == "=";
            let is_of_table = |update: &[String]| update.iter().take_while(|word| *word != "set").any(names_table);
            let mut updates = words.split(|word| word == "update").skip(1);
            let is_set = updates.any(|update| {
                let update = update.split(|word| word == ";").next().unwrap_or_default();
                is_of_table(update) && update.windows(3).any(sets)
            });
            if is_set {
                return true;
            }
        }
        let mut writes =
            outline.writes.iter().filter(|one| self.names.iter().any(|table| one.is_of(engine, table)));
        writes.any(|written| match &written.write {
            Write::Update { columns } => columns.iter().any(is_compared),
            Write::Insert { lists_columns } => {
                loss.is_whole_table || !lists_columns || words.iter().any(is_compared)
            }
            Write::Delete | Write::Truncate => false,
        })
    }
}
