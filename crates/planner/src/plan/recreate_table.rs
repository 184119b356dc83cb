//! When a change creates a table and drops it again, the statements that built the table revert the drop.

use crate::draft::{Draft, Drafts, EVERYTHING, statements_of};
use crate::script::ScriptStatement;
use lockstep_core::step::Action;

/// Gives a revert to the steps that drop a table of the same change, if earlier steps can rebuild it exactly.
pub(super) fn bring_back(before: &[(&ScriptStatement, Drafts)], drafts: &mut Drafts) {
    for draft in drafts.steps.iter_mut().filter(|draft| draft.step.revert.is_none()) {
        let Some(history) = draft.drops.as_ref().and_then(|table| history(before, table)) else { continue };
        let Action::Statements { transactional, .. } = draft.step.forward else { continue };
        history.iter().for_each(|earlier| draft.add_targets(&earlier.step.targets));
        let statements =
            history.iter().flat_map(|earlier| statements_of(&earlier.step.forward)).cloned().collect();
        draft.step.revert = Some(Action::Statements { statements, transactional });
    }
}

/// All steps on the table since it was created. `None` if they involve other tables that remain, or fill it in batches.
fn history<'a>(before: &'a [(&ScriptStatement, Drafts)], table: &str) -> Option<Vec<&'a Draft>> {
    let from = before.iter().rposition(|(_, drafts)| drops(drafts, table)).map_or(0, |at| at + 1);
    let later = &before[from..];
    let (_, first) = later.iter().find(|(_, drafts)| concerns(drafts, table))?;
    first.steps.first().filter(|draft| draft.creates.as_deref() == Some(table))?;
    let mut history: Vec<&Draft> = Vec::new();
    for (at, (_, drafts)) in later.iter().enumerate().filter(|(_, (_, drafts))| concerns(drafts, table)) {
        match drafts.subject()? {
            subject if subject == table || subject == EVERYTHING => history.extend(&drafts.steps),
            // What another table had to do with it was dropped with that table.
            other if later[at..].iter().any(|(_, drafts)| drops(drafts, other)) => {}
            _ => return None,
        }
    }
    history.iter().all(|draft| !matches!(draft.step.forward, Action::Backfill(_))).then_some(history)
}

fn drops(drafts: &Drafts, table: &str) -> bool {
    drafts.steps.iter().any(|draft| draft.drops.as_deref() == Some(table))
}

fn concerns(drafts: &Drafts, table: &str) -> bool {
    let locks = |draft: &Draft| draft.impact.locks.iter().any(|lock| lock.table == table);
    drafts.touches.iter().any(|touched| touched == table) || drafts.steps.iter().any(locks)
}
