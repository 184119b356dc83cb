//! The data that rollbacks have kept.

use super::look::{Look, Tone, cell, finish};
use super::text::{count, hanging};
use lockstep_core::kept::Cause;
use lockstep_core::objects::listed;
use lockstep_planner::kept_data;
use lockstep_presentation::sentence;
use lockstep_proto::view::{KeptData, KeptList};

/// What is kept, why rows could not be restored, and the commands for it.
pub(crate) fn kept(KeptList { kept, silent_nodes }: &KeptList, look: Look) -> String {
    let mut table = look.table(&["ID", "KEPT DATA", "ROWS", "NODES", "FROM"]);
    for one in kept {
        table.add_row([
            cell(Tone::Plain, &one.id),
            cell(Tone::Strong, &one.object),
            cell(Tone::Plain, one.rows),
            cell(Tone::Plain, listed(&one.nodes)),
            cell(Tone::Plain, &one.change),
        ]);
    }
    let mut lines = Vec::from_iter((!kept.is_empty()).then(|| finish(table)));
    let is_journal = |one: &KeptData| kept_data::is_journal(&one.table);
    for one in kept {
        lines.extend(is_journal(one).then(|| sentence!(CompareJournal { object: one.object, table: one.table })));
        lines.extend(
            one.causes.iter().map(|cause| hanging(&format!("{}: ", one.object), &why(*cause, one), look.width)),
        );
    }
    if let Some(KeptData { change, .. }) = kept.first() {
        let name = if kept.iter().all(|one| one.change == *change) { change } else { "ID" };
        let advice = match kept.iter().all(is_journal) {
            true => sentence!(DiscardJournals { name }),
            false => sentence!(RestoreOrDiscard { name }),
        };
        lines.push(look.paint(Tone::Faint, &advice));
    }
    if !silent_nodes.is_empty() {
        lines.push(format!(
            "warning: these nodes did not answer, and may have kept more: {}",
            listed(silent_nodes)
        ));
    }
    lines.join("\n")
}

/// For example `orders (3 rows), users.nick (1 row)`.
pub(crate) fn kept_objects(kept: &[KeptData]) -> String {
    Vec::from_iter(kept.iter().map(|one| format!("{} ({})", one.object, count(one.rows, "row")))).join(", ")
}

fn why(cause: Cause, KeptData { id, table, .. }: &KeptData) -> String {
    let by_hand = |problem: &str| format!("{problem}; see the table {table}, beside the ledger");
    match cause {
        Cause::DefinitionDiffers => {
            by_hand("at the last attempt, the table or column was missing, or its type would have changed values")
        }
        Cause::NoKey => by_hand("the table has no primary key by which its rows can be found"),
        Cause::RowGone => by_hand("rows have been deleted since"),
        Cause::ParentGone => by_hand("a foreign key points at rows that are gone, or still kept"),
        Cause::Rejected => by_hand("a unique key, a check or a type rejects rows"),
        Cause::Triggers => sentence!(RestoreWithTriggers { id }),
        Cause::OtherValues => sentence!(RestoreOverValues { id }),
    }
}
