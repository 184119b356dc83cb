//! Puts the journals among the steps of an upgrade.

use super::late;
use super::table::{BATCH, Journal};
use super::{Journaled, Undo, Writer, scripted, unbatched};
use crate::draft::{Draft, Drafted, Drafts, Role, add_missing, one_by_one, statements_of, together};
use crate::wording::{Hazard, notice};
use lockstep_core::Engine;
use lockstep_core::step::{Action, Backfill, ClientRequirement, Phase, RowWrite};
use lockstep_core::tenant_schema::Part;
use lockstep_sql::is_mysql;
use lockstep_sql::kept::{Call, Fill, Object};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The journals of one part of the database.
#[derive(Default)]
pub(super) struct Tables {
    /// The statements that they are for.
    pub(super) statements: BTreeSet<usize>,
    /// Those from which a rollback restores rows, each with its table.
    restoring: Vec<(Journal, String)>,
    /// The others.
    pub(super) working: Vec<Journal>,
    /// Of these, the ones that have the values of new columns.
    fills: Vec<(Fill, Object)>,
    /// Those for late rows. They are only created after the deployment.
    pub(super) late: Vec<Journal>,
    /// True when a rollback needs one of them, or the steps that run again if it is abandoned.
    pub(super) guards_rollback: bool,
}

impl Tables {
    pub(super) fn early(&self) -> impl Iterator<Item = &Journal> {
        self.restoring.iter().map(|(journal, _)| journal).chain(&self.working)
    }
}

/// Gives each marked step its journal and its revert, and adds the steps that create the journals, migrate late rows, and drop them.
pub(crate) fn add(steps: &mut Vec<Draft>, drafted: &mut Drafted<'_>) {
    let Some(engine) = steps.iter().find_map(|draft| Some(draft.journaled.as_ref()?.engine)) else { return };
    let deployment = |steps: &[Draft]| {
        let waiting = steps.iter().position(|draft| draft.step.requires != ClientRequirement::Nothing);
        waiting.unwrap_or(steps.len() - steps.iter().rev().take_while(|draft| draft.step.is_housekeeping).count())
    };
    let (mut parts, mut followed) = (BTreeMap::<Option<Part>, Tables>::new(), Vec::new());
    let (mut early, mut placed) = (deployment(steps), Vec::<Draft>::new());
    let mut has_own_revert = BTreeSet::new();
    for (position, mut draft) in std::mem::take(steps).into_iter().enumerate() {
        if only_guards_revert(&draft) && draft.statements.is_subset(&has_own_revert) {
            continue;
        }
        let Some(journaled) = draft.journaled.clone() else {
            placed.push(draft);
            continue;
        };
        let (is_early, drafts) = (position < early, &mut drafted[journaled.at].1);
        let tables = parts.entry(draft.step.part.clone()).or_default();
        if journaled.apply(&mut draft, drafts, tables, is_early) {
            has_own_revert.extend(matches!(journaled.writer, Some(Writer::Insert(_))).then_some(journaled.at));
        }
        if let Some(follower) = journaled.follower.as_ref().filter(|_| is_early) {
            tables.statements.insert(journaled.at);
            placed.extend(follower.begin(&mut draft, drafts, tables));
            followed.push((Arc::clone(&journaled), draft.clone()));
        }
        placed.push(draft);
    }

    early = deployment(&placed);
    let catch_up = late::steps(engine, &followed, &parts, &placed[early..]);
    placed.splice(early..early, catch_up);
    let needed =
        placed[..early].iter().rposition(|draft| draft.step.is_needed_by_new_release()).map_or(0, |last| last + 1);
    let followers = followed.iter().filter_map(|(journaled, first)| Some((journaled.follower.as_ref()?, first)));
    placed.splice(needed..needed, followers.flat_map(|(follower, first)| follower.at_end_of_prepare(first)));
    for (part, tables) in parts.iter().filter(|(_, tables)| tables.early().chain(&tables.late).next().is_some()) {
        let mut names = BTreeSet::new();
        debug_assert!(
            tables.early().chain(&tables.late).all(|one| names.insert(&one.name)),
            "a journal is shared"
        );
        // A rollback needs such a journal until it has kept the values of the new column.
        let is_first =
            |draft: &Draft| draft.step.part == *part && (draft.journaled.is_some() || !tables.fills.is_empty());
        let first = placed.iter().position(is_first);
        if let Some(at) = first.filter(|_| tables.early().next().is_some()) {
            let creation = creation(engine, tables, &placed[at]);
            placed.insert(at, creation);
        }
        let mut removal = removal(engine, tables);
        removal.step.part.clone_from(part);
        placed.push(removal);
    }
    crate::plan::settle_names(placed.iter_mut().map(|draft| &mut draft.step));
    *steps = placed;
}

/// True for the step whose revert keeps a rollback from deleting inserted rows that others refer to.
fn only_guards_revert(draft: &Draft) -> bool {
    draft.step.forward == Action::Nothing && matches!(draft.step.revert, Some(Action::Assert { .. }))
}

impl Journaled {
    /// True when the step has got a revert from its journal.
    fn apply(&self, draft: &mut Draft, drafts: &mut Drafts, tables: &mut Tables, is_early: bool) -> bool {
        let mut because = self.undo.as_ref().and_then(|undo| undo.as_ref().err()).map(String::as_str);
        let mut writer = self.writer.as_ref().filter(|_| is_early || self.restores());
        if !is_early && self.needs_old_tables && writer.take().is_some() {
            because = Some("it runs after the old release has left, and the upgrade changes its tables");
        }
        for hazard in drafts.hazards.iter_mut().chain(&mut draft.approves) {
            if let (Hazard::Irreversible { because: shown, .. }, Some(because)) = (hazard, because) {
                *shown = format!(" (no journal: {because})").into();
            }
        }
        let Some((writer, forward)) =
            writer.and_then(|writer| Some((writer, writer.around(&draft.step.forward)?)))
        else {
            return false;
        };
        draft.step.forward = forward;
        if let Writer::Update(update, _) = writer {
            draft.require(update.is_unedited());
        }
        tables.statements.insert(self.at);

        let journals = writer.journals();
        let Some(Ok(undo)) = &self.undo else {
            if let Writer::Update(update, _) = writer {
                tables.fills.extend(update.fills());
            }
            tables.working.extend(journals.into_iter().map(|(journal, _)| journal.clone()));
            return false;
        };
        draft.step.revert = Some(undo.action(journals[0].0));
        tables.restoring.extend(journals.into_iter().map(|(journal, table)| (journal.clone(), table.clone())));
        tables.guards_rollback = true;

        let is_needless = |hazard: &Hazard| matches!(hazard, Hazard::Irreversible { .. });
        if draft.approves.extract_if(.., |hazard| is_needless(hazard)).count() > 0 && draft.approves.is_empty() {
            draft.step.needs_approval = false;
        }
        drafts.hazards.retain(|hazard| !is_needless(hazard));
        let readers =
            if is_mysql(self.engine) { ". Every user with SELECT on the database can read it" } else { "" };
        add_missing(&mut drafts.notices, [notice!(Journal { readers })]);
        true
    }
}

impl Writer {
    /// The action of the statement's step, with the statements that note its rows.
    fn around(&self, forward: &Action) -> Option<Action> {
        let statements = match (self, forward) {
            (
                Self::Update(update, _),
                Action::Backfill(Backfill { write: RowWrite::Set(set), only_where, .. }),
            ) => update.in_batch(set, only_where.as_deref().unwrap_or(super::clauses::Filter::ALL_ROWS)),
            (Self::Update(update, change), Action::Statements { .. }) => update.at_once(change),
            (Self::Insert(insert), Action::Statements { statements, .. }) => insert.around(statements.first()?),
            (Self::Delete(delete, Some(change)), _) => {
                // SQLite has one writer. Its statement may go through a view, for the cascades.
                let own = match forward {
                    _ if delete.journals().next()?.0.engine != Engine::Sqlite => vec![delete.restricted(change)],
                    Action::Backfill(batches) => vec![batches.statement(Some(BATCH))],
                    _ => statements_of(forward).to_vec(),
                };
                [delete.notes(change), own].concat()
            }
            _ => return None,
        };
        Some(match forward {
            Action::Backfill(batches) => scripted(batches.clone(), &statements, false),
            _ => together(unbatched(&statements)),
        })
    }
}

impl Undo {
    /// Goes through the rows of the journal.
    fn action(&self, journal: &Journal) -> Action {
        let [before, after] = &self.triggers.around;
        let write = match &self.described {
            RowWrite::Set(assignments) if self.triggers.must_be_off => RowWrite::Copy(assignments.clone()),
            _ if self.triggers.must_be_off => RowWrite::Copy("each row as it was".to_owned()),
            described => described.clone(),
        };
        scripted(
            journal.batches(write),
            &[before, &self.writes, after, &self.cleanup].map(|part| &part[..]).concat(),
            true,
        )
    }
}

/// Statements that create tables, as the engine can run them.
pub(super) fn creating<'j>(engine: Engine, journals: impl Iterator<Item = &'j Journal>) -> Action {
    let statements = Vec::from_iter(journals.flat_map(Journal::create));
    match is_mysql(engine) {
        _ if statements.is_empty() => Action::Nothing,
        true => one_by_one(statements),
        false => together(statements),
    }
}

pub(super) fn discarding<'j>(engine: Engine, journals: impl Iterator<Item = &'j Journal>) -> Option<String> {
    let names = Vec::from_iter(journals.map(|journal| journal.name.clone()));
    (!names.is_empty()).then(|| Call::Discard(names).sql(engine))
}

/// The step that creates the journals, before the `first` one that writes to them.
fn creation(engine: Engine, tables: &Tables, first: &Draft) -> Draft {
    let restoring = Vec::from_iter(tables.restoring.iter().map(|(one, table)| (one.name.clone(), table.clone())));
    let close = (!restoring.is_empty()).then(|| Call::Close(restoring).sql(engine));
    let forget = (!tables.fills.is_empty()).then(|| Call::Forget(tables.fills.clone()).sql(engine));
    let others = tables.working.iter().filter(|one| tables.fills.iter().all(|(fill, _)| fill.journal != one.name));
    let revert = Vec::from_iter([discarding(engine, others), forget, close].into_iter().flatten());
    let mut draft =
        Draft::new("create the journals", first.step.phase, creating(engine, tables.early()), Some(one_by_one(revert)))
            .role(Role::RowWrite)
            .why("Data statements note there which rows they have written. A rollback keeps the rows that it cannot restore.");
    let step = &mut draft.step;
    (step.part, step.requires) = (first.step.part.clone(), first.step.requires);
    step.can_follow_release = first.step.can_follow_release;
    Draft { statements: tables.statements.clone(), ..draft }
}

/// The last step of the upgrade.
fn removal(engine: Engine, tables: &Tables) -> Draft {
    let forward = one_by_one(Vec::from_iter(discarding(engine, tables.early().chain(&tables.late))));
    let (revert, reason) = match tables.guards_rollback {
        true => (None, "no rollback is possible once they are gone"),
        false => (Some(Action::Nothing), "the release is finished"),
    };
    let mut draft = Draft::new("drop the journals", Phase::Contract, forward, revert)
        .housekeeping()
        .awaits_approval(reason)
        .why("The journals stay for the retention time after the finish, and hold up no other change.");
    (draft.step.drops_journals, draft.step.requires) = (true, ClientRequirement::Nothing);
    Draft { statements: tables.statements.clone(), ..draft }
}
