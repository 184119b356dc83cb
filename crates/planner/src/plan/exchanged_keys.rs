//! A foreign key that is replaced by the same key accepts the same rows. Only a new `ON DELETE` action is a hazard.

use crate::draft::{Draft, Drafts, Effect, Object};
use crate::script::ScriptStatement;
use crate::wording::hazard;

/// A step, with the position of its statement.
type NumberedStep = (usize, Draft);

/// Corrects the hazards of the steps of one exchange.
pub(super) fn excuse(drafted: &mut [(&ScriptStatement, Drafts)], exchange: &[NumberedStep]) {
    for (at, drop) in exchange.iter().enumerate() {
        let Some(object) = dropped(drop) else { continue };
        if let Some(add) = exchange[at..].iter().find(|(_, draft)| draft.made() == Some(object)) {
            excuse_pair(drafted, drop, add);
        }
    }
}

/// Corrects the hazards of each key that is dropped right after its successor of another name has been added.
pub(super) fn excuse_successors(drafted: &mut [(&ScriptStatement, Drafts)], steps: &[NumberedStep]) {
    for (at, drop) in steps.iter().enumerate() {
        let Some(old) = dropped(drop) else { continue };
        let mut previous = steps[..at].iter().rev().take_while(|(statement, _)| statement + 1 >= drop.0);
        if let Some(add) = previous.find(|(_, draft)| draft.made().is_some_and(|new| new.table == old.table)) {
            excuse_pair(drafted, drop, add);
        }
    }
}

fn dropped((_, draft): &NumberedStep) -> Option<&Object> {
    if let Some(Effect::Drops(object)) = &draft.effect { Some(object) } else { None }
}

fn excuse_pair(drafted: &mut [(&ScriptStatement, Drafts)], drop: &NumberedStep, (adding, add): &NumberedStep) {
    let (Some(former), Some(old)) = (dropped(drop), &drop.1.key_rules) else { return };
    let (Some(object), Some(new)) = (add.made(), add.key_rules.as_ref().filter(|new| new.rest == old.rest)) else {
        return;
    };

    let (name, table) = (&object.name, object.table.as_deref().unwrap_or_default());
    let mut excused = vec![
        hazard!(ViolationsBlockRollback { name: former.name }),
        hazard!(RollbackUnchecked { name: former.name }),
    ];
    let is_same = new.on_delete == old.on_delete;
    if is_same || new.follows_deletes {
        excused.extend([hazard!(KeyActionsStop { name: former.name }), hazard!(ViolationsFail { name })]);
    }
    for statement in [drop.0, *adding] {
        drafted[statement].1.hazards.retain(|hazard| !excused.contains(hazard));
    }
    if !is_same && new.follows_deletes {
        drafted[*adding].1.warn(hazard!(KeyActionStarts {
            name,
            table,
            parent: new.parent,
            action: new.on_delete
        }));
    }
}
