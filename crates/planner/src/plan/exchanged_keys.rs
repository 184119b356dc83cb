//! A foreign key that is exchanged in one step for the same key accepts the same rows. Only a new `ON DELETE` action is a hazard.

use crate::draft::{Draft, Drafts, Effect};
use crate::script::Statement;
use crate::wording::hazard;

/// Corrects the hazards of the steps of one exchange. Each step comes with the position of its statement.
pub(super) fn excuse(drafted: &mut [(&Statement, Drafts)], exchange: &[(usize, Draft)]) {
    for (at, (dropping, drop)) in exchange.iter().enumerate() {
        let (Some(Effect::Drops(object)), Some(old)) = (&drop.effect, &drop.key_rules) else { continue };
        let Some((adding, add)) = exchange[at..].iter().find(|(_, draft)| draft.made() == Some(object)) else {
            continue;
        };
        let Some(new) = add.key_rules.as_ref().filter(|new| new.rest == old.rest) else { continue };

        let (name, table) = (&object.name, object.table.as_deref().unwrap_or_default());
        let mut excused = vec![hazard!(ViolationsBlockRollback { name }), hazard!(RollbackUnchecked { name })];
        let is_same = new.on_delete == old.on_delete;
        if is_same || new.follows_deletes {
            excused.extend([hazard!(KeyActionsStop { name }), hazard!(ViolationsFail { name })]);
        }
        for statement in [*dropping, *adding] {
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
}
